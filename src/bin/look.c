// gramme status, hints: the state of the cluster.
//
// Nothing here is computed: what a node says is shown. `status` asks twice, one node about all and
// each for itself, because the two may differ, and then the difference is what one wants to see.
// What all of them together take a node for is between the two.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "api/text.h"
#include "bin/ask.h"
#include "bin/output.h"
#include "core/data/spoken.h"
#include "core/members/time.h"

// ---- status ----------------------------------------------------------------------------------

enum { WAITS_BYTES = 4096 };

// What a member said of itself.
struct asked {
    bool answered;
    const char *state;
    char error[128];
    char version[32], keys[24], clients[24], uptime[24];
    char set_aside[512];
    char clock_ahead[24]; // in ms, of the time that the node goes by
    char store[24], run_seen[16], disk_free[24];
    char disk_reserve[24], disk_low[4];
    int64_t prepared_waiting;
    // Actors that clocks name, and who keeps old names there, for how long, and because its store
    // was put back.
    char names[16], horizon[64], horizon_s[24], horizon_restored[4];
    char tls[12], insecure[4], tls_left_s[24], tls_soon[4], tls_rotating[4];
    char secret[4], secret_next[4], secret_awaits[64], metadata_isolated[4];
    char lag_ms[24], lag_unknown[12], lag_awaits[64], lag_partition[12], hint_s[24];
    bool offers_newest;      // peer protocol version
    char waits[WAITS_BYTES]; // names, with a space between
};

static void copy_info(struct gr_bytes info, const char *name, char *ret_text, size_t size)
{
    struct gr_bytes value = gr_info_field(info, name);
    snprintf(
        ret_text, size, "%.*s", (int)value.size, value.size > 0 ? (const char *)value.data : "");
}

static void copy_security(struct gr_bytes info, struct asked *ret)
{
    copy_info(info, "gramme_tls", ret->tls, sizeof(ret->tls));
    copy_info(info, "gramme_insecure", ret->insecure, sizeof(ret->insecure));
    copy_info(info, "gramme_tls_expires_in_seconds", ret->tls_left_s, sizeof(ret->tls_left_s));
    copy_info(info, "gramme_tls_expires_soon", ret->tls_soon, sizeof(ret->tls_soon));
    copy_info(info, "gramme_tls_rotating", ret->tls_rotating, sizeof(ret->tls_rotating));
    copy_info(info, "gramme_secret", ret->secret, sizeof(ret->secret));
    copy_info(info, "gramme_secret_next", ret->secret_next, sizeof(ret->secret_next));
    copy_info(info, "gramme_secret_awaits", ret->secret_awaits, sizeof(ret->secret_awaits));
    copy_info(
        info, "gramme_metadata_isolated", ret->metadata_isolated, sizeof(ret->metadata_isolated));
}

static void copy_disk(struct gr_bytes info, struct asked *ret)
{
    copy_info(info, "gramme_disk_free_bytes", ret->disk_free, sizeof(ret->disk_free));
    copy_info(info, "gramme_disk_reserve_bytes", ret->disk_reserve, sizeof(ret->disk_reserve));
    copy_info(info, "gramme_disk_low", ret->disk_low, sizeof(ret->disk_low));
}

static void copy_lag(struct gr_bytes info, struct asked *ret)
{
    copy_info(info, "gramme_lag_ms", ret->lag_ms, sizeof(ret->lag_ms));
    copy_info(info, "gramme_lag_unknown_partitions", ret->lag_unknown, sizeof(ret->lag_unknown));
    copy_info(info, "gramme_lag_awaits", ret->lag_awaits, sizeof(ret->lag_awaits));
    copy_info(info, "gramme_lag_partition", ret->lag_partition, sizeof(ret->lag_partition));
    copy_info(info, "hint_oldest_seconds", ret->hint_s, sizeof(ret->hint_s));
}

static void read_answer(const struct gr_status_node *node, struct asked *ret)
{
    struct gr_bytes info = node->info, keys = gr_info_field(info, "gramme_keys");
    *ret = (struct asked){.answered = node->error == NULL, .state = gr_status_state(node)};
    snprintf(ret->error, sizeof(ret->error), "%s", ret->answered ? "" : node->error);
    snprintf(ret->keys, sizeof(ret->keys), "%.*s", GR_TEXT_SHOWN(keys));
    copy_info(info, "gramme_version", ret->version, sizeof(ret->version));
    copy_info(info, "connected_clients", ret->clients, sizeof(ret->clients));
    copy_info(info, "uptime_in_seconds", ret->uptime, sizeof(ret->uptime));
    copy_info(info, "gramme_set_aside", ret->set_aside, sizeof(ret->set_aside));
    copy_info(info, "gramme_store", ret->store, sizeof(ret->store));
    copy_info(info, "gramme_store_run_seen", ret->run_seen, sizeof(ret->run_seen));
    copy_info(info, "gramme_clock_ahead_ms", ret->clock_ahead, sizeof(ret->clock_ahead));
    copy_info(info, "gramme_clock_names", ret->names, sizeof(ret->names));
    copy_info(info, "gramme_horizon_awaits", ret->horizon, sizeof(ret->horizon));
    copy_info(info, "gramme_horizon_awaits_s", ret->horizon_s, sizeof(ret->horizon_s));
    copy_info(
        info, "gramme_horizon_restored", ret->horizon_restored, sizeof(ret->horizon_restored));
    ret->offers_newest = gr_info_number(info, "gramme_frame_version") >= GR_SPOKEN_NEWEST;
    copy_info(info, "gramme_frame_version_awaits", ret->waits, sizeof(ret->waits));
    copy_disk(info, ret);
    ret->prepared_waiting = gr_info_number(info, "gramme_prepared_waiting");
    copy_lag(info, ret);
    copy_security(info, ret);
}

// "ok", why it takes no writes, or that it is older than what it wrote before.
static const char *store_of(const struct asked *asked)
{
    if (!asked->answered || asked->store[0] == 0)
        return "-";
    bool restored = strcmp(asked->store, "ok") == 0 && asked->run_seen[0] != 0;
    return restored ? "restored" : asked->store;
}

static const char *lag_of(struct gr_table *table, const struct asked *asked)
{
    int64_t ms = strtoll(asked->lag_ms, NULL, 10);
    if (strtol(asked->lag_unknown, NULL, 10) > 0)
        return "unknown";
    if (asked->lag_ms[0] == 0)
        return "-";
    return ms < 10000 ? gr_table_format(table, "%.1fs", (double)ms / 1000)
                      : gr_table_seconds(table, ms / 1000);
}

static void add_member_row(
    struct gr_table *table, const struct gr_status_member *member, const struct asked *asked)
{
    const char *uptime = "-";
    if (asked->answered)
        uptime = gr_table_seconds(table, strtoll(asked->uptime, NULL, 10));
    gr_table_row(table,
        (const char *const[]){member->name, member->address, member->up ? "up" : "down",
            member->has_left ? "left" : member->status, asked->state,
            asked->answered ? asked->version : "-", asked->keys[0] != 0 ? asked->keys : "-",
            asked->answered ? asked->clients : "-", store_of(asked), uptime, lag_of(table, asked)});
}

// What a person should know beside the table.
static void add_note(
    struct gr_table *note, const struct gr_status_member *member, const struct asked *asked)
{
    if (asked->set_aside[0] != 0)
        gr_table_row(note, (const char *const[]){gr_table_format(note,
                               "%s: the store was corrupt and is quarantined in %s; "
                               "its readable data was copied to a new store. "
                               "Delete that directory when you no longer need it for diagnosis.",
                               member->name, asked->set_aside)});
    int64_t ahead = strtoll(asked->clock_ahead, NULL, 10), off = ahead < 0 ? -ahead : ahead;
    if (off > GR_TIME_NEAR_MS)
        gr_table_row(note, (const char *const[]){gr_table_format(note,
                               "%s: clock skew: the host's clock is %s %s. "
                               "The node uses cluster time instead; correct the clock (NTP).",
                               member->name, gr_table_seconds(note, (off + 500) / 1000),
                               ahead < 0 ? "behind" : "ahead")});
}

// In red on a terminal.
static void add_alarm(struct gr_table *note, const char *name, const char *text)
{
    bool red = isatty(STDOUT_FILENO) && getenv("NO_COLOR") == NULL;
    gr_table_row(note, (const char *const[]){gr_table_format(note, "%s%s: %s%s",
                           red ? "\033[31m" : "", name, text, red ? "\033[0m" : "")});
}

static void add_disk_note(struct gr_table *note, const char *name, const struct asked *asked)
{
    long long free_mib = strtoll(asked->disk_free, NULL, 10) >> 20;
    long long reserve_mib = strtoll(asked->disk_reserve, NULL, 10) >> 20;
    if (strcmp(asked->store, "NO_SPACE") == 0 && asked->disk_free[0] != 0)
        add_alarm(note, name,
            gr_table_format(note,
                "disk full: %lld MiB are free, and the node stores no new data. "
                "Delete keys or add disk space.",
                free_mib));
    else if (asked->disk_low[0] == '1')
        add_alarm(note, name,
            gr_table_format(note,
                "low disk space: %lld MiB are free. "
                "Below %lld MiB (disk_reserve) the node stores no new data.",
                free_mib, reserve_mib));
}

static void add_lag_note(struct gr_table *note, const char *name, const struct asked *asked)
{
    int64_t hint_s = strtoll(asked->hint_s, NULL, 10);
    if (asked->lag_awaits[0] == 0)
        return;
    const char *cause = strcmp(asked->lag_awaits, name) == 0
                            ? "is still being transferred, scrubbed or repaired"
                            : gr_table_format(note, "waits for %s", asked->lag_awaits);
    const char *hints = hint_s > 0 ? gr_table_format(note, " Its oldest hint is %s old.",
                                         gr_table_seconds(note, hint_s))
                                   : "";
    gr_table_row(note,
        (const char *const[]){gr_table_format(note, "%s: replication lag %s: partition %s %s.%s",
            name, lag_of(note, asked), asked->lag_partition, cause, hints)});
}

static void add_prepared_note(struct gr_table *note, const char *name, const struct asked *asked)
{
    if (asked->prepared_waiting > 0)
        add_alarm(note, name,
            gr_table_format(note,
                "prepared writes wait for the outcome of a transaction: %lld. "
                "They need a majority of the owners of each partition in that transaction.",
                (long long)asked->prepared_waiting));
}

static void add_security_notes(struct gr_table *note, const char *name, const struct asked *asked)
{
    int64_t left = strtoll(asked->tls_left_s, NULL, 10);
    if (asked->insecure[0] == '1')
        add_alarm(
            note, name, "insecure = yes: remote hosts may connect without TLS or a password.");
    else if (strcmp(asked->tls, "optional") == 0)
        add_alarm(
            note, name, "tls = optional: remote hosts may connect without TLS or a password.");
    if (asked->tls_soon[0] == '1')
        add_alarm(note, name,
            gr_table_format(note, "a certificate %s %s; the node's log names it.",
                left > 0 ? "expires in" : "has been expired for",
                gr_table_seconds(note, llabs(left))));
    if (asked->tls_rotating[0] == '1')
        gr_table_row(
            note, (const char *const[]){gr_table_format(note,
                      "%s: the previous CA is trusted until you run `gramme tls retire`.", name)});
    if (asked->secret_next[0] != 0)
        gr_table_row(
            note, (const char *const[]){gr_table_format(note,
                      "%s: cluster secrets %s and %s are both accepted; %s%s secret %s.", name,
                      asked->secret, asked->secret_next, asked->secret_awaits,
                      asked->secret_awaits[0] != 0 ? " is not linked by" : "all members have",
                      asked->secret_next)});
    if (asked->metadata_isolated[0] == '1')
        add_alarm(note, name,
            "it reaches no other member, and uses its stored users, bucket properties and settings, "
            "which may be outdated.");
    if (strstr(asked->error, "TLS: ") != NULL)
        add_alarm(note, name, asked->error);
}

// For whom the cluster waits: one node that waits for nobody is enough, so the shortest list
// counts.
struct waits {
    bool known;
    char names[WAITS_BYTES];
};

static void add_waits(struct waits *waits, const struct asked *asked)
{
    if (!asked->offers_newest && asked->waits[0] == 0)
        return; // It has not answered, or its release does not know of the pending switchover.
    if (!waits->known || strlen(asked->waits) < strlen(waits->names))
        memcpy(waits->names, asked->waits, sizeof(waits->names));
    waits->known = true;
}

static void add_waits_note(struct gr_table *note, const struct waits *waits)
{
    if (waits->names[0] != 0)
        gr_table_row(
            note, (const char *const[]){gr_table_format(note,
                      "The cluster uses the previous peer protocol version until all nodes "
                      "support the newest. Nodes can still be downgraded. Waiting for: %s.",
                      waits->names)});
}

// Of the one whose clocks name the most: the others say the same, or less.
enum { HORIZON_PATIENCE_S = 60 };
static void add_horizon_note(struct gr_table *note, const struct asked *most)
{
    long long waits = strtoll(most->horizon_s, NULL, 10);
    if (strcmp(most->horizon_restored, "1") == 0)
        gr_table_row(
            note, (const char *const[]){gr_table_format(note,
                      "%s: its data directory was restored from a backup or is used by "
                      "two processes. Causal contexts grow with every node restart "
                      "until %s has a new store ID. It takes one when it is in sync. If two "
                      "processes have run, stop one and restart the other.",
                      most->horizon, most->horizon)});
    else if (most->horizon[0] != 0 && waits >= HORIZON_PATIENCE_S)
        gr_table_row(note, (const char *const[]){gr_table_format(note,
                               "Version-vector pruning is paused until %s has been up for a while. "
                               "Causal contexts grow with every node restart "
                               "and now list %s incarnations.",
                               most->horizon, most->names)});
}

static void add_ring_note(struct gr_table *note, const struct gr_status_node *node, int count)
{
    for (int i = 0; i < count; i++) {
        if (gr_info_number(node[i].info, "gramme_ring_unplanned") == 0)
            continue;
        add_alarm(note, "ring",
            gr_table_format(note,
                "replicas share a site, rack or host needlessly, or weights are ignored. Run `gramme cluster set n %lld` and `gramme cluster commit` to rebalance.",
                (long long)gr_info_number(node[i].info, "gramme_replicas_per_key")));
        return;
    }
}

// As the node with the newest ring reports it.
static struct gr_status_replication replication_of(const struct gr_status_node *node, int count)
{
    struct gr_bytes newest = {0};
    for (int i = 0; i < count; i++)
        if (gr_info_number(node[i].info, "gramme_ring_version") >
            gr_info_number(newest, "gramme_ring_version"))
            newest = node[i].info;
    return gr_status_replication(newest);
}

static void add_replication_notes(struct gr_table *note, struct gr_status_replication found)
{
    if (found.has_too_few_copies)
        add_alarm(note, "replication",
            gr_table_format(note,
                "too few copies: the replication factor is %d on %d nodes. Run `gramme cluster set n %d r 2 w 2` and `gramme cluster commit`.",
                found.n, found.members, GR_MIN(found.members, 3)));
    else if (found.n == 1)
        gr_table_row(note,
            (const char *const[]){
                "replication: a single node keeps one copy of each key. See `gramme help cluster join`."});
    if (found.lacks_overlap)
        add_alarm(note, "replication",
            gr_table_format(note,
                "quorums do not overlap: with N = %d, R = %d and W = %d, a read can miss an acknowledged write. Raise r or w with `gramme cluster set`.",
                found.n, found.r, found.w));
}

static void add_strict_note(struct gr_table *note, const struct gr_status_node *node, int count)
{
    struct gr_writer list;
    gr_writer_init(&list, GR_OUTPUT_BYTES_MAX);
    if (gr_status_refusing(&list, node, count) > 0)
        add_alarm(note, "lost disks",
            gr_table_format(note,
                "these partitions refuse conditional commands and strict keys: %.*s. "
                "If no bucket has strict keys, they recover by themselves once all members are up. "
                "Otherwise see `gramme repair strict --help`.",
                (int)list.size, (const char *)list.data));
    gr_writer_deinit(&list);
}

// upkeep-1.
static void add_voters_note(struct gr_table *note, const struct gr_status_node *node, int count)
{
    bool is_waiting = false;
    for (int i = 0; i < count; i++)
        is_waiting |= gr_info_number(node[i].info, "gramme_transfers_voting") > 0 &&
                      gr_info_number(node[i].info, "gramme_members_up") <
                          gr_info_number(node[i].info, "gramme_members");
    if (is_waiting)
        add_alarm(note, "voters",
            "some partitions cannot set up or change their voters while members are down. One that has "
            "no voters yet refuses conditional commands. Start the missing members, or remove them with "
            "`gramme cluster remove`.");
}

static void add_balance_note(
    struct gr_table *note, const struct gr_status_node *node, int count, int index)
{
    int percent = gr_status_imbalance(node, count, index);
    if (percent != 0)
        gr_table_row(note,
            (const char *const[]){gr_table_format(note,
                "%s: out of balance: its request load of %s per second is %d%% %s its share.",
                node[index].member.name,
                gr_table_number(note, gr_info_number(node[index].info, "gramme_request_load")),
                abs(percent), percent > 0 ? "above" : "below")});
}

// One note for each running member that any node lists in that field of its INFO.
static void add_health_notes(struct gr_table *note, const struct gr_status_node *node, int count,
    const char *field, const char *text)
{
    static struct gr_bytes names[GR_MEMBERS_MAX];
    for (int i = 0; i < count; i++)
        names[i] = gr_info_field(node[i].info, field);
    for (int subject = 0; subject < count; subject++) {
        const char *name = node[subject].member.name, *reporters = NULL;
        for (int i = 0; i < count; i++)
            if (gr_info_lists(names[i], name))
                reporters = reporters == NULL
                                ? node[i].member.name
                                : gr_table_format(note, "%s, %s", reporters, node[i].member.name);
        if (reporters != NULL && node[subject].error == NULL)
            add_alarm(note, name, gr_table_format(note, "%s %s.", text, reporters));
    }
}

static void print_status(const struct gr_status_node *node, int count)
{
    struct gr_table table;
    struct gr_table note;
    struct waits waits = {.known = false};
    struct asked most = {.answered = false};
    gr_table_init(&table, 11);
    gr_table_init(&note, 1);
    gr_table_row(&table, (const char *const[]){"NODE", "REDIS", "SEEN", "CLUSTER", "ASKED",
                             "VERSION", "KEYS", "CLIENTS", "STORE", "UPTIME", "LAG"});
    for (int i = 0; i < count; i++) {
        const struct gr_status_member *member = &node[i].member;
        struct asked asked;
        read_answer(&node[i], &asked);
        add_member_row(&table, member, &asked);
        add_note(&note, member, &asked);
        add_disk_note(&note, member->name, &asked);
        add_lag_note(&note, member->name, &asked);
        add_prepared_note(&note, member->name, &asked);
        add_security_notes(&note, member->name, &asked);
        add_balance_note(&note, node, count, i);
        add_waits(&waits, &asked);
        if (strtol(asked.names, NULL, 10) > strtol(most.names, NULL, 10))
            most = asked;
    }
    add_health_notes(&note, node, count, "gramme_slow_disks",
        "slow disk: its reads or syncs take much longer than those of other nodes. Reported by");
    add_health_notes(&note, node, count, "gramme_slow_links",
        "slow link or lack of CPU time: it answers much later than other nodes. Reported by");
    add_health_notes(&note, node, count, "gramme_broken_links",
        "broken link: it is running, but cannot be reached by");
    add_strict_note(&note, node, count);
    add_voters_note(&note, node, count);
    add_ring_note(&note, node, count);
    add_replication_notes(&note, replication_of(node, count));
    add_waits_note(&note, &waits);
    add_horizon_note(&note, &most);
    gr_table_print(&table);
    gr_table_print(&note);
    gr_table_deinit(&table);
    gr_table_deinit(&note);
}

// The verdict follows from what the members say about themselves. A member that has left does not count.
enum finding { NO_QUORUM, DOWN, STARTING, NO_WRITES, REFUSING, CUT_OFF, FINDINGS, NONE = FINDINGS };

static bool says_other(struct gr_bytes info, const char *field, const char *value)
{
    struct gr_bytes said = gr_info_field(info, field);
    return said.size > 0 && !gr_text_is(said, value);
}

static enum finding examine(const struct gr_status_node *node, bool is_any_down)
{
    struct gr_bytes info = node->info;
    if (node->member.has_left)
        return NONE;
    if (node->error != NULL)
        return DOWN;
    if (gr_info_number(info, "loading") != 0)
        return STARTING;
    if (says_other(info, "role", "master"))
        return NO_QUORUM;
    if (says_other(info, "gramme_store", "ok"))
        return NO_WRITES;
    if (gr_info_number(info, "gramme_strict_refusing") > 0)
        return REFUSING;
    bool reaches_all =
        gr_info_number(info, "gramme_members_up") >= gr_info_number(info, "gramme_members");
    return reaches_all || is_any_down ? NONE : CUT_OFF;
}

static int verdict_of(const struct gr_status_node *node, int count)
{
    static const char *const label[FINDINGS] = {[NO_QUORUM] = "too few members for R and W on",
        [DOWN] = "no answer from",
        [STARTING] = "still starting:",
        [NO_WRITES] = "the store rejects writes on",
        [REFUSING] = "partitions refuse conditional commands on",
        [CUT_OFF] = "members are unreachable from"};
    bool is_any_down = false, has_quorum = true;
    for (int i = 0; i < count; i++)
        is_any_down |= examine(&node[i], true) == DOWN;
    struct gr_writer text;
    gr_writer_init(&text, GR_OUTPUT_BYTES_MAX);
    for (enum finding finding = 0; finding < FINDINGS; finding++) {
        for (int i = 0, found = 0; i < count; i++) {
            if (examine(&node[i], is_any_down) != finding)
                continue;
            if (found++ == 0)
                gr_text_print(&text, "%s%s", text.size > 0 ? "; " : "", label[finding]);
            gr_text_print(&text, "%s %s", found > 1 ? "," : "", node[i].member.name);
            has_quorum &= finding != NO_QUORUM;
        }
    }
    int code = GR_EXIT_OK;
    if (text.size > 0)
        code = gr_complain(has_quorum ? GR_EXIT_ERROR : GR_EXIT_QUORUM, "%s: %.*s",
            has_quorum ? "degraded" : "no quorum", (int)text.size, (const char *)text.data);
    gr_writer_deinit(&text);
    return code;
}

int gr_verb_status(const struct gr_options *options, int argc, char **argv)
{
    (void)argc;
    (void)argv;
    static struct gr_status_member member[GR_MEMBERS_MAX];
    static struct gr_status_node node[GR_MEMBERS_MAX];
    struct gr_arena arena = {0};
    int count = 0;
    int code = gr_ask_listed(options, member, GR_MEMBERS_MAX, &count);
    if (code != GR_EXIT_OK)
        return code;
    gr_ask_status(options, member, count, &arena, node);
    if (options->output == GR_OUTPUT_JSON) {
        struct gr_writer text;
        gr_writer_init(&text, GR_OUTPUT_BYTES_MAX);
        gr_status_write_json(&text, node, count);
        gr_output_flush(&text);
    } else {
        print_status(node, count);
    }
    code = verdict_of(node, count);
    struct gr_status_replication replication = replication_of(node, count);
    gr_arena_deinit(&arena);
    if (options->check && code == GR_EXIT_OK)
        gr_complain(code, "%s: every member is up and accepts writes",
            replication.has_too_few_copies ? "too few copies"
            : replication.lacks_overlap    ? "quorums do not overlap"
                                           : "healthy");
    return options->check ? code : GR_EXIT_OK;
}

// ---- hints -----------------------------------------------------------------------------------

static void print_hints_json(const char *name, const struct gramme_reply *reply, const char *error)
{
    printf("{\"node\": ");
    gr_json_text(name);
    printf(", \"%s\": ", reply != NULL ? "owes" : "error");
    if (reply != NULL)
        gr_ask_print_json(reply);
    else
        gr_json_text(error);
    printf("}");
}

static void add_hint_rows(
    struct gr_table *table, const char *name, const struct gramme_reply *reply)
{
    if (reply == NULL) {
        gr_table_row(table, (const char *const[]){name, "no answer", "-", "-", "-"});
        return;
    }
    for (size_t i = 0; i < reply->count; i++) {
        const struct gramme_reply *owed = &reply->item[i];
        gr_table_row(
            table, (const char *const[]){name, gr_ask_text(owed, "node"),
                       gr_table_format(table, "%lld", (long long)gr_ask_number(owed, "hints")),
                       gr_table_format(table, "%lld", (long long)gr_ask_number(owed, "bytes")),
                       gr_table_seconds(table, gr_ask_number(owed, "oldest-seconds"))});
    }
}

// Asks each of the members, or the one of that name.
static int show_hints(const struct gr_options *options, const struct gr_status_member *member,
    int count, const char *name)
{
    bool json = options->output == GR_OUTPUT_JSON;
    int asked = 0, silent = 0;
    struct gr_table table;
    gr_table_init(&table, 5);
    gr_table_row(&table, (const char *const[]){"NODE", "KEEPS FOR", "HINTS", "BYTES", "OLDEST"});
    for (int i = 0; i < count; i++) {
        if (name != NULL && strcmp(name, member[i].name) != 0)
            continue;
        struct gramme *client = gr_ask_open_at(options, member[i].address);
        const struct gramme_reply *reply = NULL;
        if (gr_ask(client, &reply, "HELLO", "3", NULL) != GRAMME_OK ||
            gr_ask(client, &reply, "GR.HINTS", NULL) != GRAMME_OK)
            reply = NULL;
        if (json)
            printf(asked == 0 ? "[" : ",\n ");
        if (json)
            print_hints_json(member[i].name, reply, gramme_error(client));
        else
            add_hint_rows(&table, member[i].name, reply);
        asked++;
        silent += reply == NULL;
        gramme_close(client);
    }
    if (json && asked > 0)
        printf("]\n");
    else if (asked > 0 && table.rows > 1)
        gr_table_print(&table);
    else if (asked > 0)
        printf("No pending hints.\n");
    gr_table_deinit(&table);
    if (asked == 0)
        return gr_complain(
            GR_EXIT_ERROR, "unknown node '%s'; `gramme status` lists the nodes", name);
    return silent == asked ? GR_EXIT_UNREACHABLE : GR_EXIT_OK;
}

int gr_verb_hints(const struct gr_options *options, int argc, char **argv)
{
    static struct gr_status_member member[GR_MEMBERS_MAX];
    int count = 0;
    int code = (argc > 0 ? gr_ask_listed : gr_ask_cluster)(options, member, GR_MEMBERS_MAX, &count);
    if (code == GR_EXIT_OK)
        code = gr_ask_may(options, "GR.HINTS", NULL);
    return code != GR_EXIT_OK ? code
                              : show_hints(options, member, count, argc > 0 ? argv[0] : NULL);
}
