// Lets a command use another member when the node of the credentials file does not answer.
#ifndef GR_BIN_FALLBACK_H
#define GR_BIN_FALLBACK_H

#include "bin/options.h"

// Returns the text for options->at. gr_fallback_choose can later change it in place.
const char *gr_fallback_allow(const char *address);
// Call it before the first request. It does nothing for any other address, or a second time.
void gr_fallback_choose(const struct gr_options *options);

#endif
