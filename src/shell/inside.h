// Declarations shared by the server's files. Private to the shell; other code uses server.h.
//
//   server.c     startup, shutdown, and a new incarnation after a store failure
//   prepare.c    checks before startup
//   listeners.c  the addresses on which the node listens
//   turn.c       one turn of the event loop: events in, effects out, commit, flush
//   hooks.c      the panic and memory hooks of base/base.h
//
//   os/          addresses, files, the log, listeners, TCP streams, the memory limit
//   config/      settings, the cluster file, the data directory
//   storage/     reads, writes and scans of the store; verification and salvage
//   lua/         the script cache, the sandbox and the `redis` library
//   membership/  talk.c      gossip and cluster time
//                talk_scripts.c  script lookups and SCRIPT FLUSH across nodes
//                roster.c    the members, the ring, and the partitions that each member holds
//                card.c      this node's name, labels and addresses
//                facts.c     the FACTS file, which persists cluster metadata
//                recovery.c  waiting for metadata after the loss of that file
//                agreed.c    cluster-wide settings
//                plan.c      staging and committing membership changes
//                replication.c  automatic values of N, R and W
//                removal.c   the data that a removal puts at risk
//                staged.c    merging concurrently staged changes
//                called.c    version-vector pruning
//                strictness.c  the patterns of strict keys
//                switch.c    the upgrade switchover to a new peer protocol version
//   security/    TLS, users, join tokens and the audit log; guard.h lists the files
//   peer/        link.c      connections to the other members
//                link_state.c  queries about those connections
//                frames.c    decoding of received frames
//                broadcast.c published messages, and detection of their loss
//                quiet.c     whether any node has light connections
//                identity.c  this node's identity in a handshake
//                dial.c      which peers this node connects to, and when
//   clients/     the Redis port and the HTTP port; clients.h lists the files
//
// The server runs on one thread. libuv callbacks step the node when bytes arrive and only set flags
// for other events. gr_turn, which runs before and after the event loop waits, does the rest.
#ifndef GR_SHELL_INSIDE_H
#define GR_SHELL_INSIDE_H

#include <uv.h>

#include "base/list.h"
#include "base/map.h"
#include "base/random.h"
#include "core/members/agreed.h"
#include "core/placement/layout.h"
#include "redis/redis.h"
#include "shell/config/cluster.h"
#include "shell/config/config.h"
#include "shell/config/datadir.h"
#include "shell/lua/script.h"
#include "shell/membership/spread.h"
#include "shell/os/io_threads.h"
#include "shell/os/listen.h"
#include "shell/os/machine.h"
#include "shell/os/stream.h"
#include "shell/security/guard.h"
#include "shell/storage/reclaim.h"
#include "shell/storage/salvage.h"
#include "shell/storage/storage.h"
#include "wire/peer/handshake.h"
#include "wire/peer/talk.h"
#include "wire/token.h"

struct gr_server;

// ---- links -----------------------------------------------------------------------------------

struct gr_conn;

enum { GR_RELAY_REQUESTS_MAX = 8 };

// One other member.
struct gr_peer_link {
    struct gr_server *server;
    uint16_t member;
    struct gr_conn *conn;    // handshake done
    struct gr_conn *dialled; // on its way there, when this node is the one that dials
    bool told;               // what the node believes
    bool cut;
    bool down; // the cluster takes it for down, and that was logged
    bool resolving;
    bool is_absent;   // an attempt to connect has failed in this run
    bool plain;       // it has no TLS: the next dial is without (link-5)
    uint8_t secret;   // the number of the cluster secret of its latest link; 0: it had none
    uv_timer_t retry; // the next dial
    uv_getaddrinfo_t lookup;
    uint32_t backoff_ms;
    uint32_t turn;                        // of the addresses at which it may be: dial-2
    char said[GR_HANDSHAKE_REASON_BYTES]; // the last trouble that was logged
    uint64_t heard_run, heard_number;     // of its latest published message (broadcast-1)
    uint64_t heard_run_before;            // broadcast-6
    struct gr_relay_request { // broadcast-5. The members that get its messages through this node.
        uint16_t member;
        uint64_t until_ms;
    } relays_to[GR_RELAY_REQUESTS_MAX];
    uint64_t last_store, last_run; // the latest incarnation that has had a link (called-5)
};

// Published messages (broadcast.c).
struct gr_broadcast {
    // Set by clients/subscribers.c. on_loss returns the number of subscribers that it has disconnected.
    void (*on_message)(struct gr_server *server, const struct gr_publication *publication);
    uint32_t (*on_loss)(struct gr_server *server);
    uint64_t run, number; // of this node's latest message
};

struct gr_count_calls {
    void (*on_link_up)(struct gr_conn *conn);
    void (*on_link_closed)(struct gr_conn *conn); // also one that was never up
    void (*before_flush)(struct gr_server *server);
    void (*on_count)(struct gr_conn *conn, struct gr_bytes contents); // may close the connection
};

struct gr_links {
    const struct gr_count_calls *counts; // set by clients/subscribers.c
    struct gr_listener listener;
    char local[GR_ADDRESS_TEXT_BYTES]; // where it listens first
    struct gr_peer_link **peer;        // one for each place of the ring's table, the own one unused
    uint16_t count;
    struct gr_list conns; // all connections, in whatever state
    struct gr_list dirty; // connections with something to flush
    uint32_t strangers;   // accepted, handshake not done
    bool news;            // a link went down that the node believes up
    char said[GR_HANDSHAKE_REASON_BYTES];
    struct gr_arena arena; // of the frame that is being stepped
    struct gr_broadcast broadcast;
    // The way in, while no link is up: the setting `join`.
    uv_timer_t seek;
    uv_getaddrinfo_t lookup;
    bool plain;             // as of a member
    bool seeking;           // looking up
    struct gr_conn *sought; // on its way there
    uint32_t turn;          // of the addresses
};

// Takes the loop's handles; dials nothing yet.
void gr_links_init(struct gr_server *server);
// There is another ring than `before`: who is new gets a link, and who has a new address is dialled
// there.
void gr_links_grow(struct gr_server *server, const struct gr_ring *before);
// Listens; see gr_listener_open.
const char *gr_links_listen(struct gr_server *server, const struct gr_addresses *addresses,
    char ret_at[GR_ADDRESS_TEXT_BYTES]);
// A run begins: dials whom this node dials.
void gr_links_begin(struct gr_server *server);
// A run ends, or the server: closes all connections and dials no more. Tells the node nothing.
void gr_links_end(struct gr_server *server);
// Closes the listener and the timers; connections must have ended.
void gr_links_close(struct gr_server *server);
void gr_links_deinit(struct gr_server *server);
// A SEND effect. What cannot be sent is dropped: the node learns of the link's end.
void gr_links_send(struct gr_server *server, uint16_t member, const struct gr_message *message);
// Tells the node of links that went down. True if there was one.
bool gr_links_tell(struct gr_server *server);
void gr_links_flush(struct gr_server *server);
// Closes the links that rest on a removed secret. If a secret was added, the other links are
// re-established, one per second.
void gr_links_on_secrets(struct gr_server *server, struct gr_secrets_change change);
// Once a second: keepalives and deadlines.
void gr_links_look(struct gr_server *server);
// quiet.c. Call this a few times per second, and when gr_scheduler_has_light changes.
void gr_quiet_exchange(struct gr_server *server);
void gr_links_cut(struct gr_server *server, uint16_t member, bool cut);
bool gr_links_sent(const struct gr_server *server);   // nothing waits to leave
int gr_links_missing(const struct gr_server *server); // members of the ring without a link
// A member of the ring has no link, and has not turned out to be unreachable.
bool gr_links_are_pending(const struct gr_server *server);
// The node has just started, so a member without a link may yet connect.
bool gr_links_are_awaited(const struct gr_server *server);
uint16_t gr_links_plain(const struct gr_server *server); // links without TLS
// The version of frames that the link to that member speaks, 0: there is none; of itself, the
// highest that this node speaks.
uint8_t gr_links_version(const struct gr_server *server, uint16_t member);

// A frame of talk. False: there is no link.
bool gr_links_talk(struct gr_server *server, uint16_t member, const struct gr_talk *talk);

// Ends the links to those who were removed, and tells them; and to those who speak too old frames.
void gr_links_part(struct gr_server *server);
// Connects to a member, or if that is NULL to one who is not known yet.
void gr_links_connect(
    struct gr_server *server, struct gr_peer_link *peer, const struct sockaddr *address);
bool gr_link_is_up(const struct gr_peer_link *peer);
const char *gr_link_name(const struct gr_peer_link *peer);
// Trouble is logged when it is news: not again and again while the same thing goes wrong.
void gr_link_say(char said[GR_HANDSHAKE_REASON_BYTES], const char *who, const char *what);

// broadcast.c
// Sends a message of this node's clients to all linked members.
void gr_broadcast_send(struct gr_server *server, const struct gr_publication *publication);
void gr_broadcast_greet(struct gr_server *server, uint16_t member); // a link is up
void gr_broadcast_look(struct gr_server *server);                   // once a second

// identity.c
// What a handshake shows of this node, to a member of that id, or to anybody: 0. It has the secret:
// to be wiped.
void gr_identity_fill(
    struct gr_server *server, uint64_t expected, struct gr_handshake_identity *ret);
// The highest version of frames that this node speaks.
uint8_t gr_identity_version(const struct gr_server *server);
// What to do about a refusal.
const char *gr_identity_advice(enum gr_handshake_refusal refusal);

// dial.c
enum { GR_DIAL_BACKOFF_MS_MAX = 2000 };
void gr_dial_init(struct gr_server *server);
void gr_dial_add(struct gr_peer_link *peer);
void gr_dial_begin(struct gr_server *server);
void gr_dial_end(struct gr_server *server);
void gr_dial_close(struct gr_server *server);
// Of the two, this node is the one that dials.
bool gr_dial_is_ours(const struct gr_peer_link *peer);
// After a while, if it may be dialled at all.
void gr_dial_later(struct gr_peer_link *peer);
// It is dialled where it does not say that it is: what goes wrong there is no news.
bool gr_dial_is_aside(const struct gr_peer_link *peer);
// The member says that it is elsewhere: it is dialled there, soon.
void gr_dial_moved(struct gr_peer_link *peer);
// dial-3. The member has visited this node, so it is running.
void gr_dial_now(struct gr_peer_link *peer);

// ---- talk of members -------------------------------------------------------------------------

// Wakes the session with that id, unless its connection has been closed.
typedef void gr_wake_session(struct gr_server *server, uint64_t id);

// Requests to other members about scripts (talk_scripts.c).
struct gr_talk_scripts {
    gr_wake_session *wake_session;
    struct gr_map by_name;
    struct gr_list requests;
    uv_timer_t timer;             // runs while there are requests
    uint64_t last_id, flushed_id; // of the newest request; of the newest one before the last flush
    uint64_t silent_until_ms[GR_MEMBERS_MAX];
};

struct gr_talks {
    struct gr_members members;
    struct gr_talk_scripts scripts;
    // Takes GR_TALK_REPORT_GET and GR_TALK_REPORT (clients/reports.c).
    void (*on_report)(struct gr_server *server, uint16_t member, const struct gr_talk *talk);
    uv_timer_t timer;
    struct gr_arena arena;      // of the talk that is being taken
    bool told[GR_MEMBERS_MAX];  // that member has said what time it is
    bool wrong[GR_MEMBERS_MAX]; // the clock of that member's machine, as was logged
};

void gr_talks_init(struct gr_server *server);
void gr_talks_begin(struct gr_server *server); // a run begins,
void gr_talks_end(struct gr_server *server);   // or ends
void gr_talks_close(struct gr_server *server);
void gr_talks_deinit(struct gr_server *server);
void gr_talks_greet(struct gr_server *server, uint16_t member); // a link is up
// What this node says.
// False: something later is known, or there is no room.
bool gr_talks_say(struct gr_server *server, const struct gr_fact *fact);
// One whom nobody knows yet says who it is. False: it says something else.
bool gr_talks_meet(struct gr_server *server, uint64_t id, struct gr_bytes bytes);
// What a frame of that member says. False: it does not parse.
bool gr_talks_take(struct gr_server *server, uint16_t member, struct gr_bytes bytes);
enum gr_status gr_talks_status(const struct gr_server *server, uint16_t member);
// What time it is in this cluster: whoever asks for the time of day wants this, not a clock.
struct gr_wall gr_talks_time(const struct gr_server *server);
// This node knows what time it is, or nobody will tell (talk-2).
bool gr_talks_know_time(struct gr_server *server);
// A timestamp of that member is later than its recent ones. The node may begin to doubt its time.
void gr_talks_examine_time(
    struct gr_server *server, uint16_t member, struct gr_wall sent, struct gr_instant now);
// How far the clock of a member's machine is ahead of that. False: it was not heard.
bool gr_talks_ahead(const struct gr_server *server, uint16_t member, int64_t *ret_ms);

// talk_scripts.c
void gr_talk_scripts_init(struct gr_server *server, gr_wake_session *wake_session);
void gr_talk_scripts_close(struct gr_server *server);
// Called for all talk of a member. True: it was about scripts and has been handled.
bool gr_talk_scripts_take(struct gr_server *server, uint16_t member, const struct gr_talk *talk);

// ---- roster ----------------------------------------------------------------------------------

// Where a member accepts Redis Cluster clients in one of its runs.
struct gr_announced {
    uint64_t run;                        // not used of this node
    char address[GR_NAME_BYTES_MAX + 1]; // empty: nowhere
};

// roster_file.c.
struct gr_roster_file {
    char path[GR_DATADIR_PATH_BYTES + 8];
    uv_timer_t timer;
    uint64_t due_ms; // of the next write, or 0
    bool has_failed; // The last write has failed, and that was logged.
    uv_work_t work;
    bool has_worker;
    uv_mutex_t mutex;      // for the file and the fields below
    struct gr_writer copy; // that the worker writes
    bool is_superseded;    // The event loop has written a later version.
    enum gr_err err;       // of the worker's write
    char why[GR_WHY_BYTES];
};

struct gr_roster {
    struct gr_ring ring;     // of this node: its table has this node at 0
    struct gr_ring told[2];  // the same as the node was told of it, and the one before; they own
    int told_last;           // nothing
    struct gr_layout layout; // that it follows; version 0: none is known yet
    struct gr_arena arena;   // of the layout
    uint32_t agreed[GR_AGREED_KEYS];   // settings in force: as set, or as the cluster file says
    uint64_t taken;                    // hash of the last layout that was looked at
    struct gr_card card;               // this node's own
    uint64_t held[GR_HOLDS_WORDS_MAX]; // what this node has said that it holds
    uint64_t bare_in;                  // and in which ring it last held nothing (core/node.h)
    uint64_t reported_ring;            // the digest of the ring under which it said so
    struct gr_announced announced[GR_MEMBERS_MAX];
    bool holds_news[GR_MEMBERS_MAX]; // the node is to be told what it holds
    bool is_founding;                // the node is not told what others hold (founding-5)
    bool news, any_holds_news;       // for gr_roster_settle
    bool staged_news;
    bool is_recovering; // recovery-2
    // gr_layout_improve of `layout`, in its arena. Version 0: it needs no plan.
    struct gr_layout planned;
    struct gr_roster_file file;
};

void gr_roster_init(struct gr_server *server);
// Behind gr_talks_init and the data directory: reads what was known. On failure ret_why holds one
// sentence: GR_ERR_NOT_FOUND (no founder, and nobody to join), GR_ERR_INVALID (a setting), or as of
// gr_facts_read.
[[nodiscard]] enum gr_err gr_roster_open(struct gr_server *server, char *ret_why, size_t why_size);
void gr_roster_close(struct gr_server *server);
void gr_roster_deinit(struct gr_server *server);
// This node has begun to serve, and can be listed in slot maps.
void gr_roster_serves(struct gr_server *server);
// A run begins: the node is told what all hold.
void gr_roster_begin(struct gr_server *server);
// Something was heard; gr_roster_settle makes of it what it means.
void gr_roster_learned(struct gr_server *server, const struct gr_fact *fact);
// Steps the node: not within a step. True if there was anything.
bool gr_roster_settle(struct gr_server *server);
// A HOLDS effect.
void gr_roster_holds(struct gr_server *server, const struct gr_holds *holds);
// Appends the frame, of that version, that says that a store was removed.
void gr_roster_tell_banned(
    struct gr_server *server, uint64_t store, uint8_t version, struct gr_writer *out);
// Appends the frame that says what this node is.
void gr_roster_introduce(struct gr_server *server, uint8_t version, struct gr_writer *out);
// The address of the setting `join` whose turn it is, and how many there are.
uint32_t gr_roster_join(
    const struct gr_config *config, uint32_t turn, char ret[GR_CONFIG_TEXT_MAX]);
// The addresses at which peers may find a member, the likeliest first, and how many they are: where
// it says that it is, and where this node's cluster file has it. Valid until the next ring.
enum { GR_WHERE_MAX = 2 };
uint32_t gr_roster_where(
    const struct gr_server *server, uint16_t place, const char *ret[GR_WHERE_MAX]);
// Writes the file FACTS within that time.
void gr_roster_save(struct gr_server *server, uint64_t within_ms);
// Performs a pending write of that file now. A failure is logged, and the write is retried.
void gr_roster_flush(struct gr_server *server);
bool gr_roster_is_unsaved(const struct gr_server *server);
// Writes those facts to that file now. They include all that this node knows.
[[nodiscard]] enum gr_err gr_roster_write(
    struct gr_server *server, const struct gr_facts *facts, char *ret_why, size_t why_size);

// Writes that file now. On failure ret_why holds one sentence.
[[nodiscard]] enum gr_err gr_roster_save_now(
    struct gr_server *server, char *ret_why, size_t why_size);
// A setting of the cluster as it is in force, and who has set it (agreed.c).
void gr_roster_agreed(
    const struct gr_server *server, enum gr_agreed_key key, struct gr_agreed *ret);
// What is in force may be another one by now: whoever goes by it is told.
void gr_roster_take_agreed(struct gr_server *server);
// News of a setting.
void gr_roster_learned_agreed(const struct gr_fact *fact);
// It was removed, and is refused for ever.
bool gr_roster_is_banned(const struct gr_server *server, uint64_t store);
// What a name, a host, a rack or a site may be: printable, without spaces, not too long.
bool gr_roster_is_word(const char *text);

// The store of that member, as it says; 0: it is not known.
uint64_t gr_roster_store(const struct gr_server *server, uint16_t member);
// roster-5: the member is outside the ring, holds nothing and is down.
bool gr_roster_has_left(const struct gr_server *server, uint16_t member);
// What the member says that it holds, in `arena`. False: nothing is known.
bool gr_roster_holdings(const struct gr_server *server, uint16_t place, struct gr_arena *arena,
    struct gr_holdings *ret);
// card.c. Fills roster.card. GR_ERR_INVALID: an address cannot be announced.
[[nodiscard]] enum gr_err gr_card_make(struct gr_server *server, char *ret_why, size_t why_size);
// founding.c. Commits the planned ring of a new cluster when it can. True: the node must not serve yet.
bool gr_founding_look(struct gr_server *server);
// The last run of that store that any member told; 0: none.
uint64_t gr_roster_run(const struct gr_server *server, uint64_t store);
// This node says that of itself, if that is news.
void gr_roster_say(struct gr_server *server, enum gr_fact_kind kind, struct gr_bytes value);

// ---- recovery.c ------------------------------------------------------------------------------

// After the FACTS file has been read. Sets roster.is_recovering.
[[nodiscard]] enum gr_err gr_recovery_open(
    struct gr_server *server, bool has_ring, char *ret_why, size_t why_size);
// Ends the recovery if the metadata has arrived. True: the store must not be opened yet.
bool gr_recovery_waits(struct gr_server *server);
// Tells the operator why the node waits.
void gr_recovery_log(const struct gr_server *server);

// ---- replication.c, removal.c ----------------------------------------------------------------

struct gr_plan;
// Adds a warning to the plan that is being examined (plan.c).
[[gnu::format(printf, 2, 3)]] void gr_plan_note(struct gr_plan *plan, const char *format, ...);
// A cluster of replication-5 has an N that is neither automatic nor chosen.
bool gr_replication_is_n_automatic(const struct gr_server *server);
bool gr_replication_is_n_chosen(const struct gr_server *server);
// Whether the commit of these changes must add the entry GR_AGREED_CHOSEN_N.
bool gr_replication_records_n(const struct gr_server *server, const struct gr_staged *staged);
// Sets staged->n if N is automatic.
void gr_replication_follow(const struct gr_server *server, struct gr_staged *staged);
// The value of an automatic R or W. 0: the setting is another one, or is not automatic.
uint8_t gr_replication_quorum(const struct gr_server *server, enum gr_agreed_key key);
// W with that replication factor. A quorum by site counts as a majority.
uint8_t gr_replication_copies(const struct gr_server *server, uint8_t n);
// The name of a chosen quorum that exceeds n, or NULL. `r` and `w` are the staged values, or 0.
const char *gr_replication_exceeding(
    const struct gr_server *server, uint8_t n, uint8_t r, uint8_t w);
// These add notes to server->plan. After a refusal, the first note has the reason.
bool gr_replication_is_refused(struct gr_server *server);
void gr_replication_note(struct gr_server *server);
// For each partition, the number of holders that the changes do not remove. The array is in `arena`.
const uint16_t *gr_removal_count_holders(
    const struct gr_server *server, const struct gr_staged *staged, struct gr_arena *arena);
void gr_removal_note(struct gr_server *server, const struct gr_layout_member *gone);
// True: the changes can lose data that the operator has not given up, and ret_loss describes it.
bool gr_removal_is_refused(const struct gr_server *server, const struct gr_staged *staged,
    char ret_loss[GR_PLAN_WHY_BYTES]);

// ---- actors that are over --------------------------------------------------------------------

struct gr_called {
    uint64_t
        number; // actors numbered up to this are over, and the node was told; 0: none was called
    uint64_t at_ms;                      // since when that is so, or the run
    uint64_t greeted_ms;                 // when the last link came up
    bool knows, met[GR_MEMBERS_MAX];     // called-2
    bool is_old_copy;                    // called-5: the node has been told
    bool said;                           // that it cannot be written down was logged
    struct gr_word word;                 // of this node; life 0: it has said none
    bool news[GR_MEMBERS_MAX], any_news; // whose words the node is to be told
};

// A run begins: as which actor this node signs.
void gr_called_begin(struct gr_server *server);
// A link is up: what that member knows of these, and of this node's store.
void gr_called_greeted(
    struct gr_server *server, uint16_t member, const struct gr_handshake_peer *other);
uint64_t gr_called_known(const struct gr_server *server); // what this node says in its HELLO
void gr_called_look(struct gr_server *server);            // once a second
// Starts a round for the actors up to that number, unless one has been started.
void gr_called_retire(struct gr_server *server, uint64_t number);
// A WORD effect.
void gr_called_word(struct gr_server *server, const struct gr_word *word);
// The store of that member was put back, or two processes run from it.
bool gr_called_is_twice(const struct gr_server *server, uint16_t member);
void gr_called_learned(struct gr_server *server, const struct gr_fact *fact);
void gr_called_settle(struct gr_server *server); // for gr_roster_settle

// ---- strict keys -----------------------------------------------------------------------------

// What this process has seen of a pattern.
struct gr_strictness_history {
    uint64_t since_ms; // it has had its version
    uint64_t horizon;  // the highest
};

struct gr_strictness {
    struct gr_arena arena;                 // of clients.shared.patterns and `history`
    struct gr_strictness_history *history; // of each entry
    uv_timer_t timer;
    bool news;           // for gr_roster_settle
    bool is_unsaved;     // the facts have changes that the table lacks
    bool is_untold;      // the table has changes that the node lacks
    bool has_complained; // that they cannot be saved
    bool accepts_loss;   // the node is to be told
};

extern const struct gr_redis_strict gr_strictness_face;
void gr_strictness_init(struct gr_server *server);
void gr_strictness_open(struct gr_server *server); // the FACTS file has been read
void gr_strictness_load(struct gr_server *server, struct gr_node *node); // a run begins
void gr_strictness_close(struct gr_server *server);
void gr_strictness_deinit(struct gr_server *server);
void gr_strictness_learned(struct gr_server *server);
void gr_strictness_greet(
    struct gr_server *server, uint16_t member); // before anything else on its link
// For gr_roster_settle: the first before the node hears other news, the second afterwards.
void gr_strictness_settle(struct gr_server *server);
void gr_strictness_look(struct gr_server *server);
bool gr_strictness_is_closed(const struct gr_server *server);     // any pattern
bool gr_strictness_is_uninformed(const struct gr_server *server); // strictness-4

// ---- plans -----------------------------------------------------------------------------------

struct gr_plan {
    struct gr_arena arena; // of the last look
    struct gr_cluster_view view;
    const char **note;
    struct gr_writer kept; // staged.c: what this node knew to be staged, and its version
    uint64_t kept_version;
    bool answers; // somebody was told here that it is so
};

const struct gr_cluster_view *gr_plan_look(struct gr_server *server);
// Adds the keys, bytes and seconds to a view that has a next ring, unless this node holds nothing.
void gr_plan_estimate(struct gr_server *server, struct gr_cluster_view *view);
const char *gr_plan_ask(struct gr_server *server, const struct gr_stage_ask *ask, char *why);
// The node goes by another layout from now on: was the plan of the old one lost?
void gr_plan_replaced(
    struct gr_server *server, const struct gr_layout *old, const struct gr_layout *new);
// It is staged that this member owns something.
bool gr_plan_has(const struct gr_server *server, uint64_t member);
void gr_plan_deinit(struct gr_server *server);
// staged.c: GR_FACT_STAGED may be another one by now. Does not step the node.
void gr_staged_learned(struct gr_server *server);
// It was said here just now, and is about to be answered with OK.
void gr_staged_said(struct gr_server *server);

// ---- clients ---------------------------------------------------------------------------------

struct gr_client;

struct gr_client_listener {
    uv_tcp_t tcp;               // first: callbacks get it
    const struct gr_port *port; // NULL: it does not listen
    bool is_loopback;
    char local[GR_ADDRESS_TEXT_BYTES];
};

struct gr_reports {
    struct gr_list requests;
    uv_timer_t timer; // runs while there are requests
    uint64_t last_id;
    bool is_closed;
};

struct gr_clients {
    struct gr_redis_shared shared;
    struct gr_scripts scripts;
    struct gr_client_listener redis, cluster, http;
    struct gr_io_threads io;
    char http_host[GR_ADDRESS_HOST_BYTES]; // the name by which that listener was configured
    struct gr_reports reports;
    struct gr_list demo_calls;
    struct gr_redis_host host;
    struct gr_map by_id;
    struct gr_list all;     // in order of ids
    struct gr_list dirty;   // touched since the last flush
    struct gr_list flushed; // within a flush: sent, and not yet told so
    uint64_t last_id;
    struct gr_list strangers;         // that have yet to log in, oldest first
    uv_timer_t patience;              // with them
    uint32_t max, spare, near, plain; // connections at most; over that; of loopback; without TLS
    uint32_t ended, ended_max;        // client-8
    uint64_t accepted, refused, commands_gone, reads;
    size_t held, held_max; // bytes of commands and replies on their way: clients.c, client-4
    size_t overrun_min;    // over held_max, before large replies fail (redis_budget-5)
    size_t input;          // the commands among `held`
    int pressure;          // 0: room; 1: over held_max; 2: commands alone exceed it by a quarter
    struct gr_client *favoured; // under pressure the only one that may go on with a long command
    // For the metrics (face.c).
    struct gr_pace load;
    uint64_t load_seen;
    uint64_t commands_seen, commands_per_s; // of the last look, which runs once per second
    struct gr_histogram syncs;
};

void gr_clients_init(struct gr_server *server);
// Opens the listener of GR_SETTING_RESP, GR_SETTING_RESP_CLUSTER or GR_SETTING_HTTP. NULL, or why not.
const char *gr_clients_listen(
    struct gr_server *server, enum gr_setting setting, const struct sockaddr *address);
void gr_clients_stop_listening(struct gr_server *server);
void gr_face_note_slots(struct gr_server *server); // slots-8
void gr_clients_close(struct gr_server *server);   // all handles; connections must have ended
// What is under way is answered, and nothing more is read; each closes when it is done.
void gr_clients_drain(struct gr_server *server);
void gr_clients_end(struct gr_server *server); // closes all connections
void gr_clients_deinit(struct gr_server *server);
// A REPLY or an ACKED effect.
void gr_clients_result(struct gr_server *server, const struct gr_result *result);
void gr_clients_ordered(struct gr_server *server, uint64_t ticket);
void gr_clients_offer(struct gr_server *server, uint64_t key_hash, uint32_t elements);
void gr_clients_acked(struct gr_server *server, uint64_t ticket, uint8_t acks, uint8_t durable);
// True if sessions have more to send at once, or there is something to step.
bool gr_clients_flush(struct gr_server *server);
void gr_clients_look(struct gr_server *server);
uint64_t gr_clients_commands(const struct gr_server *server);

// ---- turn.c ----------------------------------------------------------------------------------

// Steps the node, filling in the time, and how long a message may have lain in its socket. Never
// inside a step.
void gr_turn_step(struct gr_server *server, struct gr_event *event);
// Steps a request; or copies it and steps it in a turn, when it came in the middle of a step, or
// when others wait, the loop is late or enough is under way. The account is charged for it.
void gr_turn_submit(
    struct gr_server *server, struct gr_account *account, const struct gr_request *request);
// What an operator asks of self-repair: stepped in the next turn. False: too much waits.
bool gr_turn_ask(struct gr_server *server, const struct gr_repair_ask *ask);
void gr_turn_init(struct gr_server *server);
// Drops what is deferred; the node is going away.
void gr_turn_end(struct gr_server *server);
void gr_turn_close(struct gr_server *server);
// The turn itself; runs by itself before and after each wait.
void gr_turn(struct gr_server *server);

enum { GR_TURN_ASKS_MAX = 16 };

struct gr_turn_state {
    uv_prepare_t prepare;
    uv_check_t check;
    uv_timer_t tick;
    uv_async_t again;
    struct gr_instant began;  // the turn under way
    struct gr_instant now;    // when the last step began
    struct gr_span slept;     // by the machine, until the last wait ended
    struct gr_instant armed;  // what `tick` is set for
    struct gr_instant asleep; // when the last wait began
    struct gr_instant woken;  // when the last wait but for the present one ended
    struct gr_scheduler scheduler;
    struct gr_instant measures_at; // the base latency, next
    bool had_light;                // at the latest gr_quiet_exchange
    bool has_had_batch;            // of a wide command, which ends the turn (turn-7)
    size_t deferred_bytes;         // of the requests that wait for their step
    struct gr_repair_ask ask[GR_TURN_ASKS_MAX];
    uint32_t ask_count; // of them, to be stepped
    bool stepping;
    bool inside; // gr_turn does not call itself
    uint64_t turns, steps;
};

// ---- space.c ---------------------------------------------------------------------------------

struct gr_space {
    uv_timer_t timer;
    uint64_t reserve;      // bytes, in this run; 0: there is none
    bool warns, low;       // space-4, space-2
    bool refuses_rewrites; // space-6
    bool is_narrow;        // space-7
    uint64_t written;      // gr_storage_written when the free space was last read
    struct gr_store_usage usage;
    uint64_t usage_ms;
    uint32_t table_files; // that the store may keep open
    bool lacks_files;     // the store has had more tables, and that was logged
    struct gr_reclaim reclaim;
    uint64_t key_began_ms, key_due_ms; // space-5: of the running compaction, or 0; of the next one
    bool wrote;                        // since gr_space_check
};

// The reserve for a run that begins now.
uint64_t gr_space_reserve(const struct gr_server *server);
bool gr_space_is_narrow(const struct gr_server *server); // with that reserve (space-7)
// The run has its store and its node.
void gr_space_begin(struct gr_server *server);
// In each round of a turn, outside a step.
void gr_space_check(struct gr_server *server);

// ---- restored.c ------------------------------------------------------------------------------

struct gr_restored_store {
    bool was_in_sync; // at some time since the process started
    bool may_change;  // the store was known to be a copy then
    bool is_due;      // the next run begins with a new ID
};

// Once a second. True: the store is to be reopened.
bool gr_restored_look(struct gr_server *server);
// Between two runs. It does nothing unless a new ID is due.
void gr_restored_change_id(struct gr_server *server);

// ---- memory.c --------------------------------------------------------------------------------

// Once a second.
void gr_memory_look(struct gr_server *server);

// ---- reload.c --------------------------------------------------------------------------------

// SIGHUP. Logs the outcome.
void gr_reload_settings(struct gr_server *server);

// ---- the server ------------------------------------------------------------------------------

struct gr_server {
    struct gr_config *config;
    struct gr_config *loaded; // reload-2
    const char *commit;
    // The file. Core dumps lack its pages (crash-4), so the padding keeps other fields off them.
    uint8_t before_cluster[4096];
    struct gr_cluster cluster;
    uint8_t after_cluster[4096];
    struct gr_datadir datadir;
    struct gr_secrets_state secrets;
    uv_loop_t loop;
    uv_signal_t signal[3];
    uv_timer_t second; // once a second
    uv_timer_t run;    // the next attempt at a new run
    uv_timer_t grace;  // until then the node waits for the links to come up
    bool grace_said;   // what it waits for
    uv_timer_t stop;   // while stopping: looks whether all is done
    uint64_t started_ms, stop_ms, drain_ms, looked_ms;
    uint64_t memtable_bytes;
    uint64_t cache_withheld; // memory-2
    uint64_t moved;          // MOVED replies so far, at the last look (shutdown-3)
    bool stopping, stopped;
    bool unsynced; // the final sync has failed, or the store had failed before
    bool removed;  // from the cluster: it stops

    // The run; node and storage are NULL between two runs.
    struct gr_storage *storage;
    struct gr_node *node;
    uint64_t this_run; // its number in the high 32 bits, random in the low 32; 0: there was none
    struct gr_actor actor; // called.c
    uint64_t run_started_ms;
    uint32_t run_wait_ms; // before the next new run
    bool run_ending;      // the store has failed, and `run` is set
    bool run_said;        // that a new run cannot begin was logged
    enum gr_err run_why;  // why there is no run, or none that takes writes; GR_OK
    uint64_t learning_ms; // since when the node is told what the others hold
    struct gr_restored_store restored;
    uint64_t outrun; // a run of this store that peers know and that is not in it; 0: none
    bool waiting;    // there is no run before it is told of a ring
    bool serving;    // requests are taken: see gr_server_look
    bool announced;  // the line "ready" was printed

    // Between two runs, on a thread: see salvage.h.
    uv_work_t salvage;
    bool salvaging;
    atomic_bool salvage_stop;
    enum gr_err salvage_err;
    char salvage_why[GR_WHY_BYTES];
    struct gr_salvage_done salvaged; // the last one; `aside` is "" if there was none
    uint32_t salvages;               // of this process

    struct gr_random random; // of the backoff
    struct gr_stream_pool pool;
    struct gr_turn_state turn;
    struct gr_space space;
    struct gr_links links;
    struct gr_talks talks;
    struct gr_spread spread;
    uint64_t metadata_actor; // of this process's changes of catalogs
    struct gr_roster roster;
    struct gr_called called;
    struct gr_strictness strict;
    struct gr_plan plan;
    struct gr_clients clients;
    struct gr_guard_clients guard_clients;
    struct gr_trust trust;
    struct gr_logins logins;
    struct gr_audit audit;
    struct gr_tokens tokens;
};

// Links may be: there is a node, or it waits to be told of a ring. server.c
bool gr_server_talks(const struct gr_server *server);
// This node's store was removed from the cluster: it says so and stops.
void gr_server_removed(struct gr_server *server);
// There may be a ring now, which it waited for.
void gr_server_told(struct gr_server *server);
// prepare.c: each returns an exit code, having said why.
int gr_prepare_complain(int code, const char *why);
int gr_prepare_settings(struct gr_config *config); // and completes them
int gr_prepare_cluster(struct gr_server *server);
// The address of a listener: the setting, or where the others are told that this member is.
int gr_prepare_address(const struct gr_server *server, enum gr_setting setting,
    const char *member_address, struct gr_addresses *ret);
// Whether the others can reach this node where its card says that it is, as far as can be told from
// here. GR_ERR_INVALID: they cannot, and ret_why says why.
[[nodiscard]] enum gr_err gr_prepare_reach(
    const struct gr_server *server, char *ret_why, size_t why_size);
// Refuses a join token if the data directory belongs to a single-node cluster.
int gr_prepare_join(const struct gr_server *server);
// Raises the limit of open files as far as needed; serves fewer clients where that is not allowed.
int gr_prepare_files(struct gr_server *server);
int gr_prepare_io_threads(struct gr_server *server);

// listeners.c. Returns an exit code, having said why.
int gr_server_listen(struct gr_server *server);
// The store has failed: a new run is wanted.
void gr_server_run_failed(struct gr_server *server);
// Closes everything at once.
void gr_server_finish(struct gr_server *server);
// shutdown.c: begins an orderly shutdown.
void gr_server_stop(struct gr_server *server);
// The node begins to coordinate commands, unless it is draining.
void gr_server_coordinate(struct gr_server *server);
// Begins or continues to drain the node. True: it has drained, or has tried for `limit_ms`.
enum { GR_DRAIN_LOOK_MS = 10, GR_REOPEN_DRAIN_MS = 2000 };
bool gr_server_drain(struct gr_server *server, uint64_t limit_ms);
// A link came up, or time has passed: is the node ready to serve?
void gr_server_look(struct gr_server *server);

#endif
