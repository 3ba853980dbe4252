// The reference pages that `gramme help` prints.
//
// The generated Markdown is committed under docs/reference/, so it depends on neither the machine
// nor the version number.
#ifndef GR_BIN_REFERENCE_H
#define GR_BIN_REFERENCE_H

#include "base/base.h"

// Prints docs/reference/cli.md to stdout.
void gr_reference_cli(void);
// Prints docs/reference/metrics.md to stdout.
void gr_reference_metrics(void);

// docs/reference/configuration.md, gramme(1) and gramme.conf(5). The build embeds them with embed.py.
extern const struct gr_bytes gr_reference_configuration, gr_reference_man1, gr_reference_man5;

#endif
