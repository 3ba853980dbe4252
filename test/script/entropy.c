// What peers say to each other in anti-entropy, in the language of golden scripts; see play.c.
//
//   from 1 probe #7, probed c1 equal|differ, cover #7 p=0 clock=.., covered c1 none|all
//   from 1 begin #7 p=0, begun c1 ok|ERROR p=0 clock=1:1-3 [with foo RECORD ..], branch #7,
//          leaves c1 ok p=0 [with foo RECORD ..], range #7,
//          offer #7 INDEX foo RECORD [verified], offered c1 INDEX RECORD|ERROR [verified],
//          join #7 p=0 clock=.., joined c1 ok|ERROR, end #7
//
// A clock is written actor:first-last, with commas between rows. Sums are never written: `with`
// names the records that they are the sums of. A probe never equals; a range is of a whole
// partition.
#include <stdlib.h>
#include <string.h>

#include "test/script/words.h"

bool entropy_has(enum gr_message_type type)
{
    static const bool has[GR_MSG_TYPE_COUNT] = {[GR_MSG_PROBE] = true,
        [GR_MSG_PROBED] = true,
        [GR_MSG_COVER] = true,
        [GR_MSG_COVERED] = true,
        [GR_MSG_BEGIN] = true,
        [GR_MSG_BEGUN] = true,
        [GR_MSG_BRANCH] = true,
        [GR_MSG_LEAVES] = true,
        [GR_MSG_RANGE] = true,
        [GR_MSG_OFFER] = true,
        [GR_MSG_OFFERED] = true,
        [GR_MSG_JOIN] = true,
        [GR_MSG_JOINED] = true,
        [GR_MSG_END] = true,
        [GR_MSG_VERIFY] = true};
    return has[type];
}

// ---- reading ---------------------------------------------------------------------------------

static bool is(const char *a, const char *b)
{
    return a != NULL && strcmp(a, b) == 0;
}

static const char *word(const struct line *line, int at)
{
    return at < line->count ? line->word[at] : NULL;
}

static const struct gr_clock *read_clock(struct words *words, const struct line *line)
{
    enum { ROWS_MAX = 4 };
    struct gr_clock *clock = gr_arena_new(words->arena, struct gr_clock);
    clock->row = gr_arena_array(words->arena, struct gr_clock_row, ROWS_MAX);
    const char *text = words_option(line, "clock", "");
    while (*text != 0 && clock->count < ROWS_MAX) {
        struct gr_clock_row *row = &clock->row[clock->count++];
        *row = (struct gr_clock_row){.actor = words_actor(text[0])};
        char *dash, *end;
        struct gr_interval interval = {.first = strtoull(text + 2, &dash, 10)};
        interval.last = strtoull(dash + 1, &end, 10);
        if (text[1] != ':' || *dash != '-' || interval.first == 0) {
            words->wrong = text;
            return clock;
        }
        if (interval.first == 1) {
            row->base = interval.last;
        } else {
            row->interval = gr_arena_new(words->arena, struct gr_interval);
            *row->interval = interval;
            row->interval_count = 1;
        }
        text = *end == ',' ? end + 1 : end;
    }
    return clock;
}

// The sums of the records behind `with`: branches, or the leaves of the branches asked for last.
static const struct gr_sum *read_sums(
    struct words *words, const struct line *line, uint32_t partition, bool leaves, uint32_t *count)
{
    struct gr_sum *leaf = gr_arena_array(words->arena, struct gr_sum, GR_MERKLE_LEAVES_MAX);
    struct gr_sum *sum = gr_arena_array(words->arena, struct gr_sum, GR_MERKLE_LEAVES_MAX);
    memset(leaf, 0, GR_MERKLE_LEAVES_MAX * sizeof *leaf);
    int at = 0;
    while (at < line->count && !is(line->word[at], "with"))
        at++;
    for (at++; at < line->count && words->wrong == NULL; at++) {
        struct gr_key key = words_key(words, line->word[at]);
        struct gr_record record = words_record(words, line, ++at);
        at += at + 1 < line->count && words_is_context(line->word[at + 1]);
        uint32_t i = gr_merkle_leaf(words->ring, partition, gr_cursor_of(key.slot, key.hash));
        leaf[i] = gr_sum_add(leaf[i], gr_merkle_hash(words->arena, &key, &record));
    }
    uint32_t width = gr_merkle_leaves(words->ring) / GR_MERKLE_BRANCHES;
    for (uint32_t i = 0; i < GR_MERKLE_BRANCHES; i++) {
        if (!leaves)
            sum[(*count)++] = gr_merkle_sum(leaf, i * width, (i + 1) * width);
        for (uint32_t k = i * width; leaves && k < (i + 1) * width; k++)
            if (words->branches >> i & 1)
                sum[(*count)++] = leaf[k];
    }
    return sum;
}

static void read_hashes(
    struct words *words, uint16_t self, uint16_t peer, struct gr_msg_probed *ret)
{
    uint16_t *list = gr_arena_array(words->arena, uint16_t, words->ring->partitions);
    uint64_t *hash = gr_arena_array(words->arena, uint64_t, words->ring->partitions);
    for (uint32_t p = 0; p < words->ring->partitions; p++)
        if (gr_ring_position(words->ring, p, self) >= 0 &&
            gr_ring_position(words->ring, p, peer) >= 0) {
            list[ret->partition_count] = (uint16_t)p;
            hash[ret->partition_count++] =
                UINT64_MAX; // 1 is that of an empty clock that is damaged
        }
    ret->partition_list = list;
    ret->hash_list = hash;
}

static void read_record(struct words *words, const struct line *line, int at, struct gr_message *m)
{
    struct gr_offer *offer = m->type == GR_MSG_OFFER ? &m->offer : &m->offered.offer;
    offer->verified = words_flag(line, "verified");
    offer->index = (uint32_t)words_number(words, word(line, 4));
    const char *what = word(line, at);
    if (what != NULL && (what[0] == '[' || is(what, "nothing")))
        offer->record = words_record(words, line, at);
    else
        m->status = words_err(words, what);
}

void entropy_read(struct words *words, const struct line *line, uint16_t self, uint16_t peer,
    struct gr_message *m)
{
    uint32_t partition = (uint32_t)words_number(words, words_option(line, "p", "0"));
    struct gr_partition_history history = {.doubtful = words_flag(line, "doubtful"),
        .lacking = words_flag(line, "lacking"),
        .passed = words_flag(line, "passed")};
    struct gr_pruning pruning = {.view = words->view,
        .done = (uint64_t)words_number(words, words_option(line, "done", "0"))};
    uint16_t *all = gr_arena_array(words->arena, uint16_t, words->ring->partitions);
    for (uint32_t p = 0; p < words->ring->partitions; p++)
        all[p] = (uint16_t)p;
    if (m->type == GR_MSG_BEGUN || m->type == GR_MSG_LEAVES || m->type == GR_MSG_JOINED)
        m->status = words_err(words, word(line, 4));
    if (m->type == GR_MSG_PROBE) {
        m->probe.pruning = pruning;
    } else if (m->type == GR_MSG_PROBED) {
        m->probed.pruning = pruning;
        if (is(word(line, 4), "differ"))
            read_hashes(words, self, peer, &m->probed);
    } else if (m->type == GR_MSG_COVER) {
        all[0] = (uint16_t)partition;
        m->cover = (struct gr_msg_cover){
            all, read_clock(words, line), 1, pruning, words_flag(line, "durable")};
    } else if (m->type == GR_MSG_COVERED) {
        m->covered =
            (struct gr_msg_covered){all, is(word(line, 4), "all") ? words->ring->partitions : 0};
    } else if (m->type == GR_MSG_BEGIN) {
        m->begin = (struct gr_msg_begin){partition, history, pruning};
    } else if (m->type == GR_MSG_BEGUN) {
        m->begun = (struct gr_msg_begun){
            .history = history, .pruning = pruning, .clock = read_clock(words, line)};
        m->begun.sum_list = read_sums(words, line, partition, false, &m->begun.sum_count);
    } else if (m->type == GR_MSG_BRANCH) {
        m->branch.branches = 0xffff;
    } else if (m->type == GR_MSG_LEAVES) {
        m->leaves.sum_list = read_sums(words, line, partition, true, &m->leaves.sum_count);
    } else if (m->type == GR_MSG_RANGE) {
        m->range.cursor = gr_merkle_first(words->ring, partition, 0);
        m->range.end = gr_merkle_first(words->ring, partition, gr_merkle_leaves(words->ring));
        m->range.limit = 100;
    } else if (m->type == GR_MSG_OFFER) {
        m->key = words_key(words, word(line, 5));
        read_record(words, line, 6, m);
    } else if (m->type == GR_MSG_OFFERED) {
        read_record(words, line, 5, m);
    } else if (m->type == GR_MSG_JOIN) {
        m->join = (struct gr_msg_join){partition, read_clock(words, line)};
    } else if (m->type == GR_MSG_VERIFY) {
        m->key = words_key(words, word(line, 5));
        m->verify.member = words_member(words, word(line, 4));
    }
}

// ---- showing ---------------------------------------------------------------------------------

static void show_clock(struct text *text, const struct gr_clock *clock)
{
    for (uint32_t i = 0; i < clock->count; i++) {
        const struct gr_clock_row *row = &clock->row[i];
        text_add(text, "%s%c:%llu", i == 0 ? " clock=" : ",", words_letter(row->actor),
            (unsigned long long)row->base);
        for (uint32_t k = 0; k < row->interval_count; k++)
            text_add(text, "+%llu..%llu", (unsigned long long)row->interval[k].first,
                (unsigned long long)row->interval[k].last);
    }
}

static void show_partitions(struct text *text, const uint16_t *list, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        text_add(text, " p%u", list[i]);
}

static void show_history(struct text *text, struct gr_partition_history history)
{
    text_add(text, "%s%s%s", history.doubtful ? " doubtful" : "", history.lacking ? " lacking" : "",
        history.passed ? " passed" : "");
}

static void show_pruning(struct text *text, struct gr_pruning pruning)
{
    if (pruning.done != 0)
        text_add(text, " done=%llu", (unsigned long long)pruning.done);
}

void entropy_show(struct text *text, struct words *words, const struct gr_message *m)
{
    bool answers = m->type == GR_MSG_PROBED || m->type == GR_MSG_COVERED ||
                   m->type == GR_MSG_BEGUN || m->type == GR_MSG_LEAVES ||
                   m->type == GR_MSG_OFFERED || m->type == GR_MSG_JOINED;
    text_add(text, " ");
    if (answers)
        text_add(text, "#%llu", (unsigned long long)m->id);
    else
        text_name(text, &words->calls, 'c', m->id);
    if (m->type == GR_MSG_BEGUN || m->type == GR_MSG_LEAVES || m->type == GR_MSG_OFFERED ||
        m->type == GR_MSG_JOINED) {
        text_add(text, " ");
        text_err(text, m->status);
    }
    if (m->type == GR_MSG_PROBE) {
        show_pruning(text, m->probe.pruning);
    } else if (m->type == GR_MSG_PROBED) {
        text_add(text, m->probed.partition_count == 0 ? " equal" : " differ");
        show_pruning(text, m->probed.pruning);
    } else if (m->type == GR_MSG_COVER) {
        show_partitions(text, m->cover.partition_list, m->cover.partition_count);
        show_pruning(text, m->cover.pruning);
        text_add(text, m->cover.must_hold ? " durable" : "");
        for (uint32_t i = 0; i < m->cover.partition_count; i++)
            show_clock(text, &m->cover.clock_list[i]);
    } else if (m->type == GR_MSG_COVERED) {
        show_partitions(text, m->covered.partition_list, m->covered.partition_count);
    } else if (m->type == GR_MSG_BEGIN) {
        text_add(text, " p%u", m->begin.partition);
        show_history(text, m->begin.history);
        show_pruning(text, m->begin.pruning);
    } else if (m->type == GR_MSG_BEGUN) {
        show_history(text, m->begun.history);
        show_pruning(text, m->begun.pruning);
        if (m->begun.clock != NULL)
            show_clock(text, m->begun.clock);
    } else if (m->type == GR_MSG_BRANCH) {
        words->branches = m->branch.branches;
    } else if (m->type == GR_MSG_JOIN) {
        show_clock(text, m->join.clock);
    } else if (m->type == GR_MSG_VERIFY) {
        text_add(text, " %d ", words_place(m->verify.member));
        text_bytes(text, m->key.key);
    }
    const struct gr_offer *offer = gr_message_offer(m);
    if (offer != NULL) {
        text_add(text, " %u ", offer->index);
        if (m->type == GR_MSG_OFFER) {
            text_bytes(text, m->key.key);
            text_add(text, " ");
        }
        text_record(text, &offer->record);
        text_add(text, offer->verified ? " verified" : "");
    }
}
