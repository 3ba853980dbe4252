// The bucket property `strict`: reads it, has the host change the patterns, and waits for all members.
//
//   redis_strict-1  A command that is refused changes neither a pattern nor another property.
//   redis_strict-2  The reply is OK only when every member has saved the requested state. An error names that
//       state as this node knows it, and the awaited member.
//   redis_strict-3  A transaction cannot change the property, because the change waits for transactions to end.
//
// Owns: the state of GR.BUCKET SET. Limits: GR_PATTERN_REPLY_MS_MAX.
#include "redis/data/redis_strict.h"

#include "api/pattern.h"

enum { POLL_MS = 5 };

struct change {
    struct gr_bytes *glob; // each once; none, unless patterns are added
    uint32_t count;
    bool turns_off;
    struct gr_instant deadline;
    uint16_t awaited; // the member that was last awaited while a pattern was closed
};

static struct change *change_of(struct gr_redis_command *cmd)
{
    return GR_REDIS_STATE(cmd, struct change);
}

// ---- changing --------------------------------------------------------------------------------

void gr_redis_strict_read(struct gr_redis_command *cmd, struct gr_bytes value)
{
    struct change *change = change_of(cmd);
    struct gr_bytes glob;
    const char *allowed = gr_pattern_read(value, &glob);
    if (allowed != NULL) {
        gr_redis_fail(cmd, "ERR strict must be %s", allowed);
        return;
    }
    change->turns_off |= glob.size == 0;
    if (change->glob == NULL)
        change->glob = gr_arena_array(&cmd->arena, struct gr_bytes, GR_PATTERNS_MAX + 1);
    bool is_new = glob.size > 0 && change->count <= GR_PATTERNS_MAX; // one more shows the excess
    for (uint32_t i = 0; i < change->count && is_new; i++)
        is_new = !gr_bytes_equal(change->glob[i], glob);
    if (is_new)
        change->glob[change->count++] = gr_arena_copy(&cmd->arena, glob);
}

// The entries that the command changes, with their new versions. They borrow from the table.
static struct gr_patterns changes_of(const struct gr_patterns *all, struct gr_redis_command *cmd)
{
    const struct change *change = change_of(cmd);
    struct gr_pattern *next =
        gr_arena_array(&cmd->arena, struct gr_pattern, all->count + change->count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < change->count; i++) {
        const struct gr_pattern none = {.bucket = cmd->arg[2], .glob = change->glob[i]};
        const struct gr_pattern *now = gr_pattern_find(all, none.bucket, none.glob);
        if (now == NULL || gr_pattern_state(now) == GR_PATTERN_OFF)
            next[count++] = gr_pattern_advance(now != NULL ? now : &none, GR_PATTERN_CLOSED);
    }
    for (uint32_t i = 0; i < all->count && change->turns_off; i++)
        if (gr_pattern_state(&all->entry[i]) != GR_PATTERN_OFF &&
            gr_bytes_equal(all->entry[i].bucket, cmd->arg[2]))
            next[count++] = gr_pattern_advance(&all->entry[i], GR_PATTERN_OFF);
    return (struct gr_patterns){next, count};
}

// redis_strict-1.
void gr_redis_strict_check(struct gr_redis *session, struct gr_redis_command *cmd)
{
    const struct gr_redis_host *host = &session->host;
    const struct gr_patterns *all = &host->shared->patterns;
    if (cmd->state == NULL)
        return;
    const struct change *change = change_of(cmd);
    struct gr_patterns changes = changes_of(all, cmd);
    uint32_t added = 0;
    for (uint32_t i = 0; i < changes.count; i++)
        added += changes.entry[i].version == GR_PATTERN_CLOSED; // the first version
    char why[GR_GUARD_WHY_BYTES];
    if (change->turns_off && change->count > 0)
        gr_redis_fail(cmd, "ERR strict false cannot be combined with a pattern; send two commands");
    else if (cmd->inner) // redis_strict-3
        gr_redis_fail(
            cmd, "ERR the strict property cannot be set in a MULTI/EXEC block or a script");
    else if (added > 0 && all->count + added > GR_PATTERNS_MAX)
        gr_redis_fail(cmd,
            "ERR the cluster has reached the limit of %d patterns that have ever been strict; reuse "
            "one of them",
            GR_PATTERNS_MAX);
    else if (changes.count > 0 &&
             !host->strict->admits(
                 host->host, change->turns_off ? GR_STRICT_TURN_OFF : GR_STRICT_CLOSE, why))
        gr_redis_fail_foreign(cmd, gr_bytes_text(why));
}

// The lowest state among the command's patterns; for `false`, the highest among those of the bucket.
static enum gr_pattern_state state_of(const struct gr_patterns *all, struct gr_redis_command *cmd)
{
    const struct change *change = change_of(cmd);
    enum gr_pattern_state state = GR_PATTERN_STRICT;
    for (uint32_t i = 0; i < change->count; i++)
        state = GR_MIN(state, gr_pattern_state(gr_pattern_find(all, cmd->arg[2], change->glob[i])));
    while (change->turns_off && state > GR_PATTERN_OFF &&
           gr_pattern_count(all, cmd->arg[2], state) == 0)
        state--;
    return state;
}

// redis_strict-2. False: the command must wait.
static bool conclude(struct gr_redis *session, struct gr_redis_command *cmd)
{
    const struct gr_redis_host *host = &session->host;
    const struct gr_member *member = host->ring(host->host)->member;
    struct change *change = change_of(cmd);
    enum gr_pattern_state state = state_of(&host->shared->patterns, cmd);
    struct gr_closing_view view = host->strict->progress(host->host);
    uint16_t awaited = view.awaits != GR_AWAITS_NOBODY ? view.awaits : host->self(host->host);
    bool is_late = gr_instant_reached(host->now(host->host), change->deadline);
    if (state == GR_PATTERN_CLOSED && awaited != host->self(host->host))
        change->awaited = awaited;
    if (change->turns_off && state != GR_PATTERN_OFF)
        gr_redis_fail(cmd, "ERR another command has made keys of this bucket strict again");
    else if (!change->turns_off && state == GR_PATTERN_OFF)
        gr_redis_fail(cmd,
            "ERR the pattern is off again, and its keys are ordinary: %s did not finish the change "
            "within %d s, a partition refuses strict keys, or another command set strict false. "
            "See `gramme status`",
            member[change->awaited].name, GR_PATTERN_CLOSED_MS_MAX / 1000);
    else if (state != GR_PATTERN_CLOSED && view.is_known)
        gr_redis_run_ok(session, cmd);
    else if (state == GR_PATTERN_CLOSED && is_late)
        gr_redis_fail_as(cmd, GR_PREFIX_INCOMPLETE,
            "the pattern is waiting for %s, and its keys refuse writes until it becomes strict or "
            "is turned off; see GR.BUCKET GET",
            member[awaited].name);
    else if (state != GR_PATTERN_CLOSED && (is_late || !host->peer_up(host->host, awaited)))
        gr_redis_fail_as(cmd, GR_PREFIX_INCOMPLETE,
            "the %s, but %s has not confirmed that; repeat the command when it is reachable",
            change->turns_off ? "patterns are off" : "pattern is strict", member[awaited].name);
    else
        return false;
    return true;
}

void gr_redis_strict_change(struct gr_redis *session, struct gr_redis_command *cmd)
{
    const struct gr_redis_host *host = &session->host;
    const struct gr_patterns *all = &host->shared->patterns;
    if (cmd->state == NULL || (change_of(cmd)->turns_off && all->count == 0)) {
        gr_redis_run_ok(session, cmd);
        return;
    }
    char why[GR_GUARD_WHY_BYTES];
    struct gr_patterns changes = changes_of(all, cmd);
    if (changes.count > 0 && !host->strict->keep(host->host, &changes, why)) {
        gr_redis_fail_foreign(cmd, gr_bytes_text(why));
        return;
    }
    change_of(cmd)->awaited = host->self(host->host);
    change_of(cmd)->deadline =
        gr_instant_after(host->now(host->host), gr_span_ms(GR_PATTERN_REPLY_MS_MAX));
    if (conclude(session, cmd))
        return;
    gr_redis_keep_words(cmd);
    cmd->waiting = true;
    session->waiting = cmd;
    host->timer(host->host, session, gr_span_ms(POLL_MS));
}

void gr_redis_strict_continue(struct gr_redis *session, struct gr_redis_command *cmd)
{
    bool ends = conclude(session, cmd);
    session->host.timer(session->host.host, session, gr_span_ms(ends ? 0 : POLL_MS));
    if (!ends)
        return;
    session->waiting = NULL;
    (cmd->failed ? gr_redis_finish_with_error : gr_redis_finish)(session, cmd);
}

// ---- showing ---------------------------------------------------------------------------------

uint32_t gr_redis_strict_entries(const struct gr_patterns *all, struct gr_bytes bucket)
{
    return (gr_pattern_count(all, bucket, GR_PATTERN_STRICT) > 0) +
           (gr_pattern_count(all, bucket, GR_PATTERN_CLOSED) > 0);
}

// Sorted, because each node has its own order.
static void reply_globs(const struct gr_resp *resp, const char *name, const struct gr_patterns *all,
    struct gr_bytes bucket, enum gr_pattern_state state)
{
    uint32_t count = gr_pattern_count(all, bucket, state);
    if (count == 0)
        return;
    gr_resp_text(resp, name);
    gr_resp_array(resp, count);
    for (struct gr_bytes last = gr_bytes("", 0); count > 0; count--) {
        struct gr_bytes next = {0};
        for (const struct gr_pattern *at = all->entry; at < all->entry + all->count; at++)
            if (gr_pattern_state(at) == state && gr_bytes_equal(at->bucket, bucket) &&
                gr_bytes_compare(at->glob, last) > 0 &&
                (next.size == 0 || gr_bytes_compare(at->glob, next) < 0))
                next = at->glob;
        gr_resp_bulk(resp, next);
        last = next;
    }
}

void gr_redis_strict_reply(
    const struct gr_resp *resp, const struct gr_patterns *all, struct gr_bytes bucket)
{
    reply_globs(resp, GR_PROP_STRICT, all, bucket, GR_PATTERN_STRICT);
    reply_globs(resp, GR_PROP_STRICT "_pending", all, bucket, GR_PATTERN_CLOSED);
}
