// `gramme wait ready` and `gramme wait settled`: poll until a node serves, or until the cluster has
// nothing left to move or repair.
//
//   wait-1  A condition counts only if the node has reported it. A user who cannot read the metrics
//       gets an error, never success.
//   wait-2  An error that waiting cannot cure, such as a wrong password, ends the wait immediately.
//   wait-3  Under load, a slow reply creates a hint at any time. Hints therefore do not count if they are
//       NEW_HINT_MS newer than the moment since which everything else has been settled.
//   wait-4  The switchover counts only if every running member offers the newest peer protocol version. A rolling
//       upgrade can therefore wait between its steps.
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "bin/ask.h"
#include "bin/fallback.h"
#include "bin/output.h"
#include "core/data/spoken.h"

enum { POLL_MS = 200, REPLY_MS = 5000, PROGRESS_MS = 5000, REPEAT_MS = 30000, REASON_BYTES = 400 };
enum { NEW_HINT_MS = 3000 };

struct waiting {
    struct gr_options options; // with the timeout of one reply
    char reason[REASON_BYTES]; // why the condition does not hold; empty if it does
    bool unreachable;          // the node of --at did not answer
    int code;                  // wait-2: the exit code, if the wait has to end
    struct gr_arena arena;     // for the replies of one poll
    const char *node;          // the member that is not settled, or NULL; in the arena
    struct gr_bytes info;      // its INFO
    int64_t settled_ms;        // wait-3; 0: more than hints is pending
    const char *hint_node;     // a member with hints that count, or NULL; in the arena
    struct gr_bytes hint_info;
};

static int64_t now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

// Always returns false.
__attribute__((format(printf, 2, 3))) static bool pending(
    struct waiting *waiting, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    vsnprintf(waiting->reason, sizeof waiting->reason, format, list);
    va_end(list);
    return false;
}

// Always returns false.
static bool failed(struct waiting *waiting, struct gramme *client, enum gramme_outcome outcome)
{
    if (gr_ask_is_permanent(client)) // wait-2
        waiting->code = gr_ask_failed(&waiting->options, client, outcome);
    return pending(waiting, "%s", gramme_error(client));
}

static bool fetch_info(struct waiting *waiting, const char *address, struct gr_bytes *ret)
{
    struct gramme *client = gr_ask_open_at(&waiting->options, address);
    const struct gramme_reply *reply = NULL;
    enum gramme_outcome outcome = gr_ask(client, &reply, "INFO", NULL);
    if (outcome == GRAMME_OK)
        *ret = gr_arena_copy(&waiting->arena, gr_ask_bytes(reply->text));
    bool good = outcome == GRAMME_OK || failed(waiting, client, outcome);
    gramme_close(client);
    return good;
}

static bool has_value(struct gr_bytes info, const char *field, const char *value)
{
    return gr_bytes_equal(gr_info_field(info, field), gr_bytes_text(value));
}

static bool is_ready(struct waiting *waiting, const char *node, struct gr_bytes info)
{
    if (!has_value(info, "loading", "0"))
        return pending(waiting, "%s is starting", node);
    return has_value(info, "role", "master") ||
           pending(waiting, "%s reaches too few members for the cluster's R and W", node);
}

// ---- settled ---------------------------------------------------------------------------------

static bool has_no_backlog(struct waiting *waiting, const char *node, struct gr_bytes info)
{
    static const struct {
        const char *field, *what;
    } backlogs[] = {
        {"partitions_damaged", "corrupt partitions"},
        {"partitions_lacking", "partitions that are behind another replica"},
        {"partitions_unknown", "partitions that have not been compared yet"},
    };
    for (size_t i = 0; i < GR_COUNT(backlogs); i++) {
        long long count = gr_info_number(info, backlogs[i].field);
        if (gr_info_field(info, backlogs[i].field).data == NULL) { // wait-1
            waiting->code = gr_complain(GR_EXIT_ERROR,
                "this user has no permissions to read the hint and repair metrics; it needs "
                "the ACL rules +info and %%R~*");
            return false;
        }
        if (count > 0)
            return pending(waiting, "%s has %s: %lld", node, backlogs[i].what, count);
    }
    return true;
}

static bool is_member_settled(
    struct waiting *waiting, const struct gr_status_member *member, int64_t ring)
{
    const char *node = member->name;
    struct gr_bytes info = {0};
    bool answered = fetch_info(waiting, member->address, &info);
    waiting->node =
        (const char *)gr_arena_copy(&waiting->arena, gr_bytes(node, strlen(node) + 1)).data;
    waiting->info = info;
    if (!answered || !is_ready(waiting, node, info))
        return false;
    if (gr_info_number(info, "gramme_members_up") < gr_info_number(info, "gramme_members"))
        return pending(waiting, "%s cannot reach every member of the ring", node);
    if (gr_info_number(info, "gramme_ring_version") != ring)
        return pending(waiting, "%s does not use ring %lld", node, (long long)ring);
    if (!has_value(info, "gramme_store", "ok"))
        return pending(waiting, "the store of %s does not accept writes", node);
    int64_t transfers = gr_info_number(info, "gramme_transfers_incoming") +
                        gr_info_number(info, "gramme_transfers_outgoing");
    for (enum gr_backlog_kind kind = 0; transfers > 0 && kind < GR_BACKLOG_KINDS; kind++) {
        struct gr_backlog backlog;
        if (gr_info_backlog(info, kind, &backlog) && backlog.awaits[0] != '\0')
            return pending(waiting,
                "%s has partitions to transfer: %lld; they wait for %s, which is unreachable. Start it, or remove it with `gramme cluster remove`",
                node, (long long)transfers, backlog.awaits);
    }
    if (transfers > 0)
        return pending(waiting, "%s has partitions to transfer: %lld", node, (long long)transfers);
    int64_t oldest_ms = now_ms() - 1000 * gr_info_number(info, "hint_oldest_seconds");
    bool are_new = waiting->settled_ms != 0 && oldest_ms >= waiting->settled_ms + NEW_HINT_MS;
    if (gr_info_number(info, "hints") > 0 && !are_new && waiting->hint_node == NULL) {
        waiting->hint_node = waiting->node;
        waiting->hint_info = info;
    }
    return has_no_backlog(waiting, node, info);
}

static bool has_voters(struct waiting *waiting, const char *node, struct gr_bytes info)
{
    if (gr_info_number(info, "gramme_strict_refusing") > 0)
        return pending(waiting,
            "%s has partitions that refuse conditional commands; see `gramme status`", node);
    long long voting = gr_info_number(info, "gramme_transfers_voting");
    return voting == 0 ||
           pending(
               waiting, "%s has partitions whose voters are not set up yet: %lld", node, voting);
}

// A member that is down and outside the ring has been decommissioned, or has never been added.
static bool is_settled(struct waiting *waiting, struct gr_bytes info)
{
    bool ring_is_up =
        gr_info_number(info, "gramme_members_up") == gr_info_number(info, "gramme_members");
    struct gr_status_member member;
    for (int i = 0; !ring_is_up && gr_info_member(info, i, &member); i++)
        if (!member.up)
            return pending(waiting, "%s is down", member.name);
    bool are_upgraded = true; // wait-4
    bool have_voters =
        true; // They may wait for another member's transfers, which are reported first.
    struct gr_bytes awaited = {0};
    for (int i = 0; gr_info_member(info, i, &member); i++) {
        if (!member.up)
            continue;
        if (!is_member_settled(waiting, &member, gr_info_number(info, "gramme_ring_version")))
            return false;
        have_voters = have_voters && has_voters(waiting, member.name, waiting->info);
        are_upgraded &= gr_info_number(waiting->info, "gramme_frame_version") >= GR_SPOKEN_NEWEST;
        if (awaited.size == 0)
            awaited = gr_info_field(waiting->info, "gramme_frame_version_awaits");
    }
    waiting->node = NULL;
    if (!have_voters)
        return false;
    return !are_upgraded || awaited.size == 0 ||
           pending(waiting, "the switchover to the new peer protocol waits for %.*s",
               (int)awaited.size, (const char *)awaited.data);
}

// ---- polling ---------------------------------------------------------------------------------

static bool holds_apart_from_hints(struct waiting *waiting, bool settled)
{
    const char *at = waiting->options.at;
    struct gr_bytes info = {0};
    gr_arena_clear(&waiting->arena);
    waiting->node = waiting->hint_node = NULL;
    waiting->unreachable = !fetch_info(waiting, at, &info);
    if (waiting->unreachable)
        return false;
    if (!gr_info_member(info, 0, &(struct gr_status_member){.up = false})) {
        waiting->code = gr_complain(
            GR_EXIT_ERROR, "%s is not a Gramme node: its INFO reply lists no members", at);
        return false;
    }
    return is_ready(waiting, at, info) && (!settled || is_settled(waiting, info));
}

// wait-3.
static bool holds(struct waiting *waiting, bool settled)
{
    if (!holds_apart_from_hints(waiting, settled)) {
        waiting->settled_ms = 0;
        return false;
    }
    if (waiting->settled_ms == 0)
        waiting->settled_ms = now_ms();
    waiting->node = waiting->hint_node;
    waiting->info = waiting->hint_info;
    return waiting->node == NULL || pending(waiting, "%s has pending hints: %lld", waiting->node,
                                        (long long)gr_info_number(waiting->info, "hints"));
}

static void print_backlogs(const struct waiting *waiting)
{
    struct gr_table texts;
    gr_table_init(&texts, 1);
    for (enum gr_backlog_kind kind = 0; waiting->node != NULL && kind < GR_BACKLOG_KINDS; kind++) {
        struct gr_backlog backlog;
        if (gr_info_backlog(waiting->info, kind, &backlog))
            fprintf(stderr, "    %s backlog %s\n", waiting->node,
                gr_table_backlog(&texts, &gr_backlog_info[kind], &backlog));
    }
    gr_table_deinit(&texts);
}

static int poll_until(struct waiting *waiting, const char *condition, int64_t limit_ms)
{
    char shown[REASON_BYTES] = "";
    int64_t began = now_ms(), shown_ms = began;
    while (!holds(waiting, strcmp(condition, "settled") == 0)) {
        int64_t now = now_ms();
        if (waiting->code != GR_EXIT_OK)
            return waiting->code;
        if (limit_ms > 0 && now - began >= limit_ms)
            return gr_complain(waiting->unreachable ? GR_EXIT_UNREACHABLE : GR_EXIT_ERROR,
                "timed out; not %s: %s", condition, waiting->reason);
        if (now - shown_ms >= (strcmp(shown, waiting->reason) != 0 ? PROGRESS_MS : REPEAT_MS)) {
            fprintf(stderr, "waiting: %s\n", waiting->reason);
            print_backlogs(waiting);
            memcpy(shown, waiting->reason, sizeof shown);
            shown_ms = now;
        }
        nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000L}, NULL);
    }
    return GR_EXIT_OK;
}

int gr_verb_wait(const struct gr_options *options, int argc, char **argv)
{
    (void)argc, (void)argv;
    struct waiting waiting = {.options = *options};
    int64_t limit_ms = options->timeout_ms;
    waiting.options.timeout_ms = limit_ms > 0 ? GR_MIN(limit_ms, REPLY_MS) : REPLY_MS;
    if (strcmp(options->verb, "settled") == 0) // `wait ready` is about one node
        gr_fallback_choose(&waiting.options);
    int code = poll_until(&waiting, options->verb, limit_ms);
    gr_arena_deinit(&waiting.arena);
    if (code == GR_EXIT_OK)
        printf("%s\n", options->output == GR_OUTPUT_JSON ? "{\"ok\": true}" : options->verb);
    return code;
}
