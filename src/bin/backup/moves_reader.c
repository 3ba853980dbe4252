// Finds the keys that a walk must read again, because a transaction has moved data into them.
//
// Each member logs the moves of its own clients (core/command/moves.c). A member is covered while its whole log since
// the beginning of the walk has been read.
//
//   moves_reader-1  The walk begins, and each round of reading ends, only after the transactions that had changes at
//       that time have ended. A move that is logged later has therefore not affected those reads.
//   moves_reader-2  The destinations of all moves during the walk are read again. That of a later move is read again
//       only if another key that is its source was. The rounds end when no key is left.
//   moves_reader-3  Keys that exchange data all the time would never settle. From round FREE_ROUNDS on, the members
//       are asked to hold their moves.
//   moves_reader-4  A member that is not covered makes the walk incomplete, unless it has written no move. That is known
//       if fewer than W members have failed to listen all the time, and no other has heard of one (moves-4).
//   moves_reader-5  A node of 0.5.0 has no log. It is covered if it has neither restarted nor committed a transaction.
//   moves_reader-6  The walk also waits for the prepared writes of earlier commits (core/command/resolve.c). One that
//       outlasts the target's patience makes it incomplete. Commits on several keys during the walk are counted.
//
// Owns: one connection to each member. Limits: BYTES_MAX for the keys, and the target's patience for all holds.
#include <poll.h>

#include "base/hash.h"
#include "bin/backup/transfer.h"
#include "core/moves.h"

enum {
    POLL_MS = 100,
    REPLY_MS = 5000,
    RETRY_MS = 10000,
    FREE_ROUNDS = 8,
    BATCH_KEYS = 256,
    BYTES_MAX = 512 << 20
};

struct gr_move_log {
    const struct gr_status_member *member;
    struct gr_pipe pipe;
    int64_t run, position;
    int64_t retry_ms; // it is not polled earlier
    bool is_covered;
    bool is_old;     // moves_reader-5
    int64_t commits; // so far; at other nodes, those on several keys
};

// A key of a move that has followed the walk.
struct part {
    struct gr_keyset_item *item; // its first number is the last round that has read it
    uint8_t roles;
    bool is_last;
};

static const struct gr_reply *ask(struct gr_move_log *log, const char *option)
{
    char digits[GR_DECIMAL_BYTES];
    const struct gr_bytes word[] = {GR_WORD("GR.DUMP"), GR_WORD("MOVES"),
        gr_bytes(digits, gr_decimal(log->position, digits)), GR_WORD(option)};
    const struct gr_reply *reply = gr_pipe_call(&log->pipe, word, GR_COUNT(word) - (*option == 0));
    bool is_valid = reply != NULL && gr_reply_field(reply, "moves") != NULL &&
                    gr_reply_field(reply, "moved-ms") != NULL;
    return is_valid ? reply : NULL;
}

// moves_reader-5. False: the node has not answered, or has changed since the previous call.
static bool is_unchanged(struct gr_move_log *log)
{
    const struct gr_reply *info = gr_pipe_call(&log->pipe, GR_WORDS(GR_WORD("INFO")));
    if (info == NULL)
        return false;
    int64_t run = (int64_t)gr_hash64(gr_info_field(info->text, "run_id"), 0);
    int64_t commits = gr_info_number(info->text, "gramme_transactions_total");
    bool is_same = log->run == run && log->commits == commits;
    log->run = run;
    log->commits = commits;
    return is_same;
}

// ---- reading the logs --------------------------------------------------------------------------

static void mark(struct gr_moves_reader *moves, struct gr_keyset_item *item)
{
    if (!item->flags)
        gr_write_bytes(
            &moves->marked, gr_bytes((const void *)&item, sizeof(struct gr_keyset_item *)));
    item->flags = true;
}

// moves_reader-2.
static void take_move(struct gr_moves_reader *moves, const struct gr_reply *move)
{
    size_t start = moves->later.size;
    moves->has_overflowed |= moves->keys.bytes + moves->later.size > BYTES_MAX;
    for (uint32_t i = 0; i + 2 < move->count && !moves->has_overflowed; i += 3) {
        struct gr_bytes bucket = move->value[i + 1].text, key = move->value[i + 2].text;
        uint8_t roles = (uint8_t)move->value[i].integer;
        if (bucket.size == 0 || !gr_filter_accepts(moves->filter, bucket, key))
            continue;
        if (moves->round > 0) {
            struct part part = {gr_keyset_add(&moves->keys, bucket, key), roles, false};
            gr_write_bytes(&moves->later, gr_bytes(&part, sizeof part));
        } else if (roles & GR_MOVE_DESTINATION) {
            mark(moves, gr_keyset_add(&moves->keys, bucket, key));
        }
    }
    if (moves->later.size > start)
        ((struct part *)(moves->later.data + moves->later.size))[-1].is_last = true;
}

// NULL: the member has not answered, or is not covered any more.
static const struct gr_reply *read_log(
    struct gr_moves_reader *moves, struct gr_move_log *log, const char *option)
{
    const struct gr_reply *reply = ask(log, option);
    if (reply == NULL)
        return NULL;
    log->is_covered = gr_reply_number(reply, "run") == log->run && !gr_reply_number(reply, "gap");
    log->position = gr_reply_number(reply, "position");
    moves->commits += log->is_covered ? gr_reply_number(reply, "commits") - log->commits : 0;
    log->commits = gr_reply_number(reply, "commits");
    const struct gr_reply *list = gr_reply_field(reply, "moves");
    for (uint32_t i = 0; i < list->count && log->is_covered; i++)
        take_move(moves, &list->value[i]);
    return log->is_covered ? reply : NULL;
}

void gr_moves_poll(void *host)
{
    struct gr_moves_reader *moves = host;
    if (gr_report_now_ms() < moves->next_poll_ms)
        return;
    for (struct gr_move_log *log = moves->log; log < moves->log + moves->count; log++)
        if (log->is_covered && !log->is_old && gr_report_now_ms() >= log->retry_ms &&
            read_log(moves, log, "") == NULL)
            log->retry_ms = gr_report_now_ms() + RETRY_MS;
    moves->next_poll_ms = gr_report_now_ms() + POLL_MS;
}

// moves_reader-6.
static void await_prepared_writes(struct gr_moves_reader *moves)
{
    int64_t began_ms = gr_report_now_ms();
    for (struct gr_move_log *log = moves->log; log < moves->log + moves->count; log++) {
        while (log->is_covered && !log->is_old && moves->has_prepared == NULL) {
            int64_t waited_ms = gr_report_now_ms() - began_ms;
            const struct gr_reply *reply = read_log(moves, log, "");
            if (reply == NULL || gr_reply_number(reply, "prepared-ms") < waited_ms)
                break;
            if (waited_ms >= moves->target->patience_ms)
                moves->has_prepared = log->member->name;
            (void)poll(NULL, 0, 10);
        }
    }
}

// moves_reader-1.
static void settle(struct gr_moves_reader *moves, const char *option)
{
    int64_t end_ms = gr_report_now_ms() + moves->target->patience_ms;
    for (struct gr_move_log *log = moves->log; log < moves->log + moves->count; log++) {
        for (int64_t newest = -1; log->is_covered && !log->is_old;) {
            const struct gr_reply *reply = read_log(moves, log, option);
            int64_t oldest = reply != NULL ? gr_reply_number(reply, "oldest") : 0;
            newest = newest < 0 && reply != NULL ? gr_reply_number(reply, "newest") : newest;
            bool is_settled = oldest == 0 || oldest > newest;
            log->is_covered = reply != NULL && (is_settled || gr_report_now_ms() < end_ms);
            if (is_settled)
                break;
            (void)poll(NULL, 0, 1);
        }
    }
}

void gr_moves_open(
    struct gr_moves_reader *moves, struct gr_target *target, const struct gr_filter *filter)
{
    struct gr_options options = *target->options;
    options.timeout_ms = GR_MIN(target->patience_ms / 2, (int64_t)REPLY_MS);
    *moves = (struct gr_moves_reader){.target = target,
        .filter = filter,
        .log = gr_hook_memory(NULL, (size_t)target->member_count * sizeof *moves->log),
        .count = target->member_count,
        .are_announced = true};
    gr_writer_init(&moves->marked, SIZE_MAX / 2);
    gr_writer_init(&moves->later, SIZE_MAX / 2);
    for (int i = 0; i < moves->count; i++) {
        struct gr_move_log *log = &moves->log[i];
        *log = (struct gr_move_log){.member = &target->member[i], .position = INT64_MAX - 1};
        gr_pipe_init(&log->pipe, gr_ask_open_at(&options, log->member->address));
        const struct gr_reply *reply = ask(log, "");
        const char *word = reply == NULL ? gramme_error_word(log->pipe.client) : "";
        log->is_old = strcmp(word, "ERR") == 0 || strcmp(word, "NOPERM") == 0;
        log->is_covered = reply != NULL || log->is_old;
        if (reply != NULL) {
            log->run = gr_reply_number(reply, "run");
            log->position = gr_reply_number(reply, "position");
            log->commits = gr_reply_number(reply, "commits");
            moves->are_announced &= gr_reply_number(reply, "heard-ms") >= 0;
        } else if (log->is_old) {
            (void)is_unchanged(log);
        }
    }
    settle(moves, "");
    await_prepared_writes(moves);
    gr_keyset_clear(&moves->keys);
    gr_writer_clear(&moves->marked);
    moves->commits = 0;
    moves->began_ms = gr_report_now_ms();
    target->on_wait = gr_moves_poll;
    target->host = moves;
}

void gr_moves_close(struct gr_moves_reader *moves)
{
    for (int i = 0; i < moves->count; i++)
        gr_pipe_deinit(&moves->log[i].pipe);
    moves->log = gr_hook_memory(moves->log, 0);
    gr_keyset_clear(&moves->keys);
    gr_writer_deinit(&moves->marked);
    gr_writer_deinit(&moves->later);
}

// ---- rounds ------------------------------------------------------------------------------------

size_t gr_moves_end_walk(struct gr_moves_reader *moves)
{
    settle(moves, "");
    await_prepared_writes(moves);
    moves->round = 1;
    return moves->marked.size / sizeof(struct gr_keyset_item *);
}

static bool was_read(const struct gr_moves_reader *moves, const struct part *part)
{
    return (part->roles & GR_MOVE_SOURCE) && part->item->number[0] == moves->round;
}

// moves_reader-2. False: the move has no destination left that a later round could need.
static bool follow(struct gr_moves_reader *moves, struct part *part, size_t count)
{
    const struct gr_keyset_item *source = NULL;
    bool has_several = false, is_needed = false;
    for (size_t i = 0; i < count; i++) {
        has_several |= was_read(moves, &part[i]) && source != NULL && source != part[i].item;
        source = was_read(moves, &part[i]) ? part[i].item : source;
    }
    for (size_t i = 0; i < count; i++) {
        if ((part[i].roles & GR_MOVE_DESTINATION) && source != NULL &&
            (has_several || source != part[i].item)) {
            mark(moves, part[i].item);
            part[i].roles &= (uint8_t)~GR_MOVE_DESTINATION;
        }
        is_needed |= part[i].roles & GR_MOVE_DESTINATION;
    }
    return is_needed;
}

static void follow_all(struct gr_moves_reader *moves)
{
    struct part *part = (struct part *)moves->later.data;
    size_t kept = 0;
    for (size_t at = 0, first = 0; at < moves->later.size / sizeof *part; at++) {
        if (!part[at].is_last)
            continue;
        size_t count = at + 1 - first;
        if (follow(moves, part + first, count)) {
            memmove(part + kept, part + first, count * sizeof *part);
            kept += count;
        }
        first = at + 1;
    }
    moves->later.size = kept * sizeof *part;
}

static int read_marked(struct gr_moves_reader *moves, struct gr_walk *walk)
{
    struct gr_keyset_item **item = (struct gr_keyset_item **)moves->marked.data;
    size_t count = moves->marked.size / sizeof(struct gr_keyset_item *);
    int code = GR_EXIT_OK;
    for (size_t at = 0; at < count && code == GR_EXIT_OK;) {
        struct gr_key key[BATCH_KEYS];
        uint32_t taken = 0;
        for (; taken < BATCH_KEYS && at < count; at++) {
            item[at]->flags = false;
            item[at]->number[0] = moves->round;
            key[taken++] = item[at]->key;
        }
        gr_progress_text("reading %zu keys again that transactions have moved data into", count);
        code = gr_walk_keys(walk, key, taken);
        gr_moves_poll(moves); // it marks nothing after the walk
    }
    gr_writer_clear(&moves->marked);
    return code;
}

int gr_moves_read_again(struct gr_moves_reader *moves, struct gr_walk *walk)
{
    int code = GR_EXIT_OK;
    int64_t end_ms = INT64_MAX;
    for (; code == GR_EXIT_OK && moves->marked.size > 0 && !moves->has_overflowed &&
           gr_report_now_ms() < end_ms;
        moves->round++) {
        if (moves->round == FREE_ROUNDS)
            end_ms = gr_report_now_ms() + moves->target->patience_ms;
        code = read_marked(moves, walk);
        settle(moves, end_ms != INT64_MAX ? "HOLD" : ""); // moves_reader-3
        follow_all(moves);
    }
    for (int i = 0; i < moves->count && end_ms != INT64_MAX; i++)
        if (moves->log[i].is_covered && !moves->log[i].is_old)
            (void)ask(&moves->log[i], "RELEASE");
    return code;
}

// ---- the verdict -------------------------------------------------------------------------------

static bool is_covered(const struct gr_moves_reader *moves, struct gr_bytes name)
{
    for (int i = 0; i < moves->count; i++)
        if (gr_bytes_equal(name, GR_WORD(moves->log[i].member->name)))
            return moves->log[i].is_covered;
    return false;
}

// moves_reader-4. The name of a member that may have written an unknown move since then, or NULL. With
// `ignores_logs`, no member counts as covered.
static const char *find_doubt(struct gr_moves_reader *moves, int64_t since_ms, bool ignores_logs)
{
    const char *uncovered = NULL;
    int deaf = 0;
    for (struct gr_move_log *log = moves->log; log < moves->log + moves->count; log++) {
        uncovered = log->is_covered && !ignores_logs ? uncovered : log->member->name;
        int64_t before_ms = gr_report_now_ms() - since_ms;
        const struct gr_reply *reply = log->is_old ? NULL : ask(log, "");
        deaf += reply == NULL || gr_reply_number(reply, "heard-ms") < before_ms - 1;
        const struct gr_reply *moved = reply == NULL ? NULL : gr_reply_field(reply, "moved-ms");
        for (uint32_t i = 0; moved != NULL && i + 1 < moved->count; i += 2) {
            struct gr_bytes name = moved->value[i].text;
            if (moved->value[i + 1].integer > gr_report_now_ms() - since_ms ||
                (!ignores_logs && is_covered(moves, name)))
                continue;
            snprintf(
                moves->name, sizeof moves->name, "%.*s", (int)name.size, (const char *)name.data);
            return moves->name;
        }
    }
    return deaf < moves->target->w && moves->are_announced ? NULL : uncovered;
}

bool gr_moves_ran_since(struct gr_moves_reader *moves, struct gr_wall time)
{
    return find_doubt(moves, time.ms - moves->target->clock_ms, true) != NULL;
}

const char *gr_moves_why_incomplete(struct gr_moves_reader *moves)
{
    const char *name = NULL;
    if (moves->has_overflowed)
        return "transactions have moved data between more keys than the backup can track; try again under less load";
    if (moves->has_prepared != NULL) {
        snprintf(moves->why, sizeof moves->why,
            "a transaction may be half applied, because %s has prepared writes that wait for its outcome; "
            "try again when a majority of each partition's owners is up",
            moves->has_prepared);
        return moves->why;
    }
    for (struct gr_move_log *log = moves->log; log < moves->log + moves->count; log++) {
        if (!log->is_old || is_unchanged(log))
            continue;
        snprintf(moves->why, sizeof moves->why,
            "%s has restarted or run transactions, and cannot say whether they have moved data between keys; "
            "upgrade that node, and allow the user all of GR.DUMP",
            log->member->name);
        return moves->why;
    }
    if ((name = find_doubt(moves, moves->began_ms, false)) != NULL)
        snprintf(moves->why, sizeof moves->why,
            "transactions of %s may have moved data between keys, and its list of those keys is not "
            "available; try again while that member is up and reachable",
            name);
    else if (moves->marked.size > 0)
        snprintf(moves->why, sizeof moves->why,
            "transactions kept moving data into the %.300s; try again while they are paused",
            gr_report_key((*(struct gr_keyset_item **)moves->marked.data)->key.bucket,
                (*(struct gr_keyset_item **)moves->marked.data)->key.key));
    return name != NULL || moves->marked.size > 0 ? moves->why : NULL;
}
