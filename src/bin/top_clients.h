// The heaviest clients, for gramme top.
#ifndef GR_BIN_TOP_CLIENTS_H
#define GR_BIN_TOP_CLIENTS_H

#include "bin/ask.h"

// Prints nothing if no client is heavy. False: a node has refused, and would log each further attempt.
bool gr_top_print_clients(
    const struct gr_options *options, const struct gr_status_node *node, int count);

#endif
