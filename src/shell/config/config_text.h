// The prose in the description of a setting. config_doc.c combines it with the setting's name, range
// and default; config_doc.h describes the text format.
#ifndef GR_SHELL_CONFIG_TEXT_H
#define GR_SHELL_CONFIG_TEXT_H

#include "shell/config/config.h"

struct gr_config_text {
    const char *name, *type; // only where no table of the server has them
    const char *initial;     // describes a default that is not a constant
    const char *effect, *when, *page;
};

extern const struct gr_config_text gr_config_node_texts[GR_SETTING_COUNT];

#endif
