// What the verbs that ask a node share: one client, one way to say why it failed, and the answers
// that more than one verb reads.
#ifndef GR_BIN_ASK_H
#define GR_BIN_ASK_H

#include "api/status.h"
#include "base/arena.h"
#include "bin/verb.h"
#include "core/data/ring.h"
#include "gramme/gramme.h"

// A client of the node that --at names. Close it with gramme_close.
struct gramme *gr_ask_open(const struct gr_options *options);
struct gramme *gr_ask_open_at(
    const struct gr_options *options, const char *address); // or of another
// A client for the keys that --db or --bucket selects. NULL: a usage error has been printed.
struct gramme *gr_ask_open_keys(const struct gr_options *options);

// Says on stderr why the last call of `client` did not end well and what to do about it, and
// returns the exit code for it.
int gr_ask_failed(
    const struct gr_options *options, const struct gramme *client, enum gramme_outcome outcome);

static inline struct gr_bytes gr_ask_bytes(struct gramme_bytes bytes)
{
    return gr_bytes(bytes.data, bytes.size);
}

// Sends a command of up to 8 words, the last one NULL.
enum gramme_outcome gr_ask(struct gramme *client, const struct gramme_reply **ret_reply,
    const char *word, ...) __attribute__((sentinel));

// The value behind a name in a map, also in RESP2's flat list of one; NULL if there is none.
const struct gramme_reply *gr_ask_field(const struct gramme_reply *map, const char *name);
// The same as text; "" if there is none, or it is no text.
const char *gr_ask_text(const struct gramme_reply *map, const char *name);

// The same as a number; 0 if there is none.
int64_t gr_ask_number(const struct gramme_reply *map, const char *name);
// Sends `command` with these words, prints the reply, and returns an exit code.
int gr_ask_relay(
    const struct gr_options *options, const char *command, int argc, const char *const *argv);
void gr_ask_write_json(struct gr_writer *to, const struct gramme_reply *reply);
// The reply to stdout.
void gr_ask_print_json(const struct gramme_reply *reply);
// Appends a line for each backlog in a reply of GR.REPAIR STATUS or GR.CLUSTER TRANSFERS, behind `prefix`
// and a space. Returns their number. `reply` may be NULL.
int gr_ask_write_backlogs(
    struct gr_writer *to, const char *prefix, const struct gramme_reply *reply);

// ---- INFO ------------------------------------------------------------------------------------

// The members of the cluster, as the node of --at knows them: at least one. 0, or an exit code
// after it was said why not.
int gr_ask_listed(
    const struct gr_options *options, struct gr_status_member *ret_member, int max, int *ret_count);
// The same without the members that have left.
int gr_ask_cluster(
    const struct gr_options *options, struct gr_status_member *ret_member, int max, int *ret_count);
// Before each member is asked for that (`sub` may be NULL): may this user? 0, or an exit code after it was said that not.
int gr_ask_may(const struct gr_options *options, const char *command, const char *sub);
// The members of the cluster, in the order of the ring; at most `max` of them.
enum gramme_outcome gr_ask_members(
    struct gramme *client, struct gr_status_member *ret_member, int max, int *ret_count);

// Asks each of these members for its INFO. The texts of ret_node are in `arena`.
void gr_ask_status(const struct gr_options *options, const struct gr_status_member *member,
    int count, struct gr_arena *arena, struct gr_status_node *ret_node);
// True: waiting cannot cure the client's last error.
bool gr_ask_is_permanent(const struct gramme *client);

#endif
