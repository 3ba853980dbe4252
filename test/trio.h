// Three nodes in one process, each with a Redis client, for test scenarios that are written as commands.
//
// All three nodes own every key, and node A is the first owner. Messages are lost or delayed only where the
// test says so. Time advances only when the test advances it. trio_open starts any larger number of nodes.
#ifndef GR_TEST_TRIO_H
#define GR_TEST_TRIO_H

#include "core/members/agreed.h"
#include "core/node.h"
#include "wire/disk/disk.h"

enum { A, B, C, TRIO };
// Further clients of node B. Wherever a client is meant, one of these can stand for a node.
enum { B2 = B + TRIO, B3 = B + 2 * TRIO, TRIO_CLIENTS = 3 * TRIO };

// The reply, until the story ends, in short: "OK", "12", "nil", "[a 1 b 2]", "-WRONGTYPE".
__attribute__((format(printf, 2, 3))) const char *trio_ask(int node, const char *format, ...);
// For binary words. The reply is RESP2, and is valid as long.
struct gr_bytes trio_ask_raw(int node, const struct gr_bytes *word, size_t count);
void trio_expect(int node, const char *command, const char *reply);
void trio_everywhere(const char *command, const char *reply);
// It runs beside what is asked next. Ask "" for its reply.
void trio_begin(int node, const char *command);
const char *trio_replies(int client, int count); // of a pipeline, separated by spaces
void trio_nothing_is_left(const char *key);      // on any disk, when they have mended
void trio_check(bool good, const char *what);
const char *trio_take_failure(void); // the first one since the previous call, or ""

void trio_link(int a, int b, bool up);
// The link stays up, and loses all messages.
void trio_mute_link(int a, int b, bool mutes);
void trio_cut(int node); // off from both others
void trio_heal(void);    // all links are up, and nothing is compared yet
void trio_pass(int64_t ms);
void trio_jump(int64_t ms);      // in one step: all timers that expire meanwhile fire at its end
void trio_deliver_delayed(void); // without advancing the time
void trio_mend(void);            // heals, and lets time pass until all have compared
void trio_restart(int node);
void trio_replace_disk(int node);     // it restarts with an empty one
void trio_copy_disk(int node);        // there is one copy at a time
void trio_restore_disk(int node);     // it restarts with that copy, and the copy is freed
void trio_mute(int node, bool mutes); // its links stay up, and lose all messages
void trio_skew(int node, int64_t ms); // its clock is so far ahead
// Its clock falls behind by `ms`. The next message whose time is ahead begins a doubt, which corrects the
// clock after TRIO_DOUBT_MS.
enum { TRIO_DOUBT_MS = 20 };
void trio_pause(int node, int64_t ms);
void trio_skip_claims(int node);    // it restarts, and its commands do not wait for delayed rivals
void trio_share_host(int a, int b); // those nodes get the same host label
void trio_share_site(int a, int b); // likewise the same site
void trio_leave_gap(int node, const char *key); // it assigns a dot whose write never arrives
void trio_lose(int node, const char *key);      // its disk loses that record silently
// All nodes use over half of memory_max, so repair stores each page when it arrives (page_changes-3).
// The shortage must end before a node stops.
void trio_short_of_memory(bool is_short);
// It restarts without the record of that key, or with all records if `key` is NULL. Its first scrub
// is slow: a page takes TRIO_SCRUB_PAGE_MS.
enum { TRIO_SCRUB_PAGE_MS = 100 };
void trio_restart_without(int node, const char *key);
void trio_restart_with_old_key(int node, const char *key); // paged as by release 0.3.0 (bound-3)
enum { TRIO_DELAY_MS = TRIO_SCRUB_PAGE_MS };
void trio_delay(int node, bool delays); // messages that are sent to it from now on take so long
void trio_hold_syncs(bool holds);       // likewise all syncs, and scans that list keys
// What makes a node slow from now on. A field of 0 has no effect.
struct trio_slowness {
    int64_t read_ms, sync_ms;
    int64_t bytes_in_per_s, bytes_out_per_s; // of each of its links
    int64_t distance_ms;                     // in each direction
    int64_t period_ms;                       // it runs only in the first tenth of each
};
void trio_slow(int node, struct trio_slowness slowness);
int64_t trio_queued_ms(int from, int to); // until a narrow link has carried all that was sent
void trio_low_space(int node, bool low);  // its disk is below the reserve, or not any more
void trio_event(int node, struct gr_event event); // it takes that step now
void trio_anew_with(uint8_t owners); // all begin again, and only the first so many own keys
void trio_anew_with_partitions(uint32_t partitions, uint8_t owners); // instead of four
void trio_skip_terms(void); // all begin again, and use claims until the story ends
// A transaction of node C, which is younger than all others, takes or releases a lock.
void trio_hold_lock(const char *key, bool holds);
void trio_reconnect(int node); // its client's session is freed, and a new one begins
void trio_drop(enum gr_message_type type, bool drops); // all such messages are lost
void trio_repair(int node); // an operator asks it to exchange all partitions
void trio_props(const char *bucket, const char *name, const char *value); // its only property
void trio_add_prop(const char *bucket, const char *name, const char *value);
// On all nodes: pr, pw, conditional, max_age or reads.
void trio_set(enum gr_agreed_key key, uint32_t value);
// Makes the next ring, in which these nodes own all keys, such as "BC". The nodes in `known_to` adopt it.
// The partitions take turns among several lists, such as "AB BA".
void trio_ring(const char *owners, const char *known_to);
void trio_withhold_reports(int node); // it does not learn any more what the others hold
void trio_horizon(void);              // it comes to stand for all actors so far
void trio_begin_round(void);          // the same, without waiting
// Those nodes, such as "BC", save this as their only pattern of strict keys.
void trio_pattern(const char *glob, uint64_t version, uint64_t horizon, const char *known_to);
void trio_strict(const char *glob); // closes the pattern, and makes it strict

const struct gr_node *trio_node(int node);
struct gr_node_config *trio_config(int node); // for its next restart
struct gr_store *trio_store(int node);
uint64_t trio_reached(int node, enum gr_probe probe);
uint64_t trio_sent(enum gr_message_type type); // by all nodes
uint64_t trio_expiry_changes(void); // rows that all nodes have added to or removed from that index
uint32_t trio_rows(int node, enum gr_disk_kind kind);
struct gr_sum trio_sum(int node); // of the Merkle trees of all partitions
int trio_nodes(void);
int64_t trio_ms(void);
// What its disk has of a key; likewise.
struct gr_record trio_stored(int node, const char *key);

// One that passes, and fails with each of the rules left out that it names.
struct trio_story {
    const char *name;
    void (*tell)(void);
    uint8_t quorum; // R and W
    enum gr_canary notices[4];
};
// Prints TAP; the exit code.
int trio_tell(const struct trio_story *story, size_t count);

// Sees each message that is sent, with the size of its frame. True delays it by TRIO_DELAY_MS.
typedef bool trio_watcher(int from, int to, const struct gr_message *message, size_t frame_bytes);
void trio_watch(trio_watcher *watcher);
// Instead of trio_tell: starts and links one node for each member of the ring. Only the first three
// have clients. `watcher` can be NULL. trio_close frees the ring.
void trio_open(struct gr_ring first_ring, struct gr_node_config config, trio_watcher *watcher);
void trio_open_story(uint8_t quorum, enum gr_canary canary); // with the ring of a story
void trio_close(void);

#endif
