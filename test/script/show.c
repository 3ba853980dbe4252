// Effects as lines of a golden script; see play.h.
#include <string.h>

#include "test/script/play.h"

static void show_page(struct text *text, struct words *words, const struct gr_key_page *page)
{
    text_add(text, " ");
    text_context(text, &page->fill);
    text_add(text, " end=");
    text_cursor(text, words, page->end);
    for (uint32_t i = 0; i < page->entry_count; i++) {
        text_add(text, " ");
        text_bytes(text, page->entry[i].key.key);
        text_add(text, " ");
        text_record(text, &page->entry[i].record);
    }
}

static void show_outcome(struct text *text, enum gr_outcome outcome, enum gr_err err)
{
    static const char *const name[] = {"done", "rejected", "indeterminate"};
    text_add(text, " %s", name[outcome]);
    if (outcome != GR_DONE || err != GR_OK) {
        text_add(text, " ");
        text_err(text, err);
    }
}

const char *show_type_name(enum gr_message_type type)
{
#define NAME(symbol, number, name, ...) [number] = #name,
    static const char *const names[GR_MSG_TYPE_COUNT] = {GR_MESSAGE_TABLE(NAME)};
    return names[type];
}

static void show_ack(struct text *text, const struct gr_msg_ack *ack)
{
    text_add(text, "%s", ack->durable ? " durable" : "");
    for (uint32_t i = 0; i < ack->further_count; i++)
        text_add(text, " and #%llu", (unsigned long long)ack->further_list[i]);
}

static void show_answer(struct text *text, struct words *words, const struct gr_message *m)
{
    text_add(text, " #%llu", (unsigned long long)m->id);
    if (m->type == GR_MSG_DRAWN) {
        text_add(text, " ");
        text_bytes(text, m->key.key);
    }
    text_add(text, " ");
    if (m->type == GR_MSG_DRAWN && m->status == GR_OK) {
        text_dot(text, &m->drawn.dot);
        text_add(text, " ");
        text_context(text, &m->drawn.context);
        if (m->drawn.above != 0)
            text_add(text, " above=");
        if (m->drawn.above != 0)
            text_hybrid(text, m->drawn.above);
        if (m->drawn.record.count > 0) {
            text_add(text, " ");
            text_record(text, &m->drawn.record);
        }
        if (m->drawn.shown.size > 0) {
            text_add(text, " shown=");
            text_bytes(text, m->drawn.shown);
        }
        return;
    }
    text_err(text, m->status);
    if (m->status != GR_OK)
        return;
    if (m->type == GR_MSG_ACK)
        show_ack(text, &m->ack);
    else if (m->type == GR_MSG_PAGE)
        show_page(text, words, &m->page.keys);
    else if (m->type == GR_MSG_COUNTED)
        text_add(text, " %lld", (long long)m->counted.keys);
    else {
        text_add(text, " ");
        text_record(text, &m->state.record);
    }
}

static void show_delta(struct text *text, const struct gr_msg_delta *delta)
{
    text_add(text, " ");
    text_dot(text, &delta->dot);
    text_add(text, " ");
    text_record(text, &delta->record);
    text_add(text, "%s", delta->must_sync ? " durable" : "");
    for (uint32_t i = 0; i < delta->relay_count; i++)
        text_add(text, "%s%d", i == 0 ? " relay=" : ",", words_place(delta->relay_list[i]));
    if (delta->asked_by != 0)
        text_add(text, " by=%d", words_place(delta->asked_by));
    if (delta->owed_to != 0)
        text_add(text, " for=%d", words_place(delta->owed_to));
}

static void show_message(struct text *text, struct words *words, const struct gr_message *m)
{
    bool answers = m->type == GR_MSG_ACK || m->type == GR_MSG_STATE || m->type == GR_MSG_PAGE ||
                   m->type == GR_MSG_COUNTED || m->type == GR_MSG_DRAWN;
    if (answers) {
        show_answer(text, words, m);
        return;
    }
    text_add(text, " ");
    text_name(text, &words->calls, 'c', m->id);
    if (m->type == GR_MSG_COUNT) {
        for (uint32_t i = 0; i < m->count.partition_count; i++)
            text_add(text, " p%d", m->count.partition_list[i]);
        return;
    }
    if (m->type == GR_MSG_MATCH) {
        for (uint32_t i = 0; i < m->match.key_count; i++) {
            text_add(text, " ");
            text_bytes(text, m->match.key_list[i].key);
        }
        return;
    }
    if (m->type == GR_MSG_SCAN) {
        text_add(text, " p%u from=", m->scan.partition);
        text_cursor(text, words, m->scan.cursor);
        text_add(text, " limit=%u", m->scan.limit);
        return;
    }
    text_add(text, " ");
    text_bytes(text, m->key.key);
    if (m->type == GR_MSG_DRAW) {
        if (m->draw.count != NULL)
            text_add(text, " add=%lld", (long long)(m->draw.count->amount / GR_NUMBER_ONE));
        text_add(text, "%s bytes=%d ", m->draw.remove ? " delete" : "", (int)m->draw.bytes);
        if (m->draw.plain)
            text_add(text, "plain");
        else
            text_context(text, &m->draw.seen);
    } else if (m->type == GR_MSG_READ) {
        text_add(text, "%s", m->read.without_values ? " bare" : "");
        if (m->read.owed_to != 0)
            text_add(text, " for=%d", words_place(m->read.owed_to));
    } else if (m->type == GR_MSG_DELTA) {
        show_delta(text, &m->delta);
    } else {
        text_add(text, " ");
        text_record(text, m->type == GR_MSG_REPAIR ? &m->repair.record : &GR_RECORD_NOTHING);
    }
    if (m->type != GR_MSG_REPAIR)
        text_add(text, " within=%ums", m->deadline_ms);
}

static void show_send(struct text *text, struct words *words, const struct gr_effect *effect)
{
    const struct gr_message *m = effect->message;
    text_add(text, "send %d %s", effect->peer, show_type_name(m->type));
    if (entropy_has(m->type))
        entropy_show(text, words, m);
    else if (!commands_show(text, words, m))
        show_message(text, words, m);
    if (m->to != 1000u + effect->peer)
        text_add(text, " to=%llu", (unsigned long long)m->to);
}

static void show_due(struct text *text, const char *name, const struct gr_wall *due, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        text_add(
            text, " %s=%lld", name, (long long)(gr_wall_minute(due[i]) - SCRIPT_WALL_MS / 60000));
}

// The owners, and the write that is kept for each of them.
static void show_hints(struct text *text, const struct gr_store_write *write)
{
    if (write->hint_count == 0)
        return;
    const struct gr_hint *hint = write->hint;
    text_add(text, write->hint_remove ? " unhint" : " hint");
    for (uint32_t i = 0; i < write->hint_count; i++)
        text_add(text, "%s%d", i == 0 ? " for=" : ",", words_place(hint[i].owner));
    text_add(text, " ");
    text_bytes(text, hint->key.key);
    text_add(text, " ");
    text_dot(text, &hint->dot);
    if (write->hint_remove)
        return;
    text_add(text, " ");
    text_record(text, &hint->record);
    text_add(text, " since=%lld", (long long)(hint->since.ms - SCRIPT_WALL_MS));
}

static void show_store_write(struct text *text, const struct gr_store_write *write)
{
    text_add(text, "write w%llu ", (unsigned long long)write->number);
    text_bytes(text, write->key.key);
    bool keyed = write->key.key.size > 0;
    if (!keyed && write->hint_count == 0 && write->copy_count == 0)
        text_add(text, "clocks");
    else if (write->index_only) {
        text_add(text, " index");
    } else if (keyed && write->record == NULL) {
        text_add(text, " gone");
    } else if (keyed) {
        text_add(text, " ");
        text_record(text, write->record);
    }
    show_hints(text, write);
    for (uint32_t i = 0; i < write->copy_count; i++) {
        text_add(text, i == 0 ? "copies " : " ");
        text_bytes(text, write->copy[i].key.key);
        text_add(text, " ");
        text_record(text, &write->copy[i].record);
    }
    for (uint32_t i = 0; i < write->row_count; i++) {
        const struct gr_clock_row *row = write->row[i];
        text_add(text, "%s%c:%llu", i == 0 ? " clock=" : ",", words_letter(row->actor),
            (unsigned long long)row->base);
        for (uint32_t k = 0; k < row->interval_count; k++)
            text_add(text, "+%llu..%llu", (unsigned long long)row->interval[k].first,
                (unsigned long long)row->interval[k].last);
    }
    if (!write->index_only && (keyed || write->hint_count == 0))
        text_add(text, " keys=%lld", (long long)write->count);
    for (uint32_t p = 0; write->holds != NULL && p < write->holds->words * 64; p++) {
        if (write->holds->held[p / 64] >> (p % 64) & 1)
            text_add(text, " held=p%u", p);
        if (write->holds->parting != NULL && write->holds->parting[p / 64] >> (p % 64) & 1)
            text_add(text, " parting=p%u", p);
        if (write->holds->dropping[p / 64] >> (p % 64) & 1)
            text_add(text, " dropping=p%u", p);
    }
    if (write->owed_changed)
        text_add(text, write->owed == NULL ? " owes-nothing" : " owes=");
    for (uint32_t i = 0; write->owed != NULL && i < write->owed->count; i++)
        text_add(text, "%s%c:%llu", i == 0 ? "" : ",", words_letter(write->owed->row[i].actor),
            (unsigned long long)write->owed->row[i].base);
    show_due(text, "due", write->due_add, write->due_add_count);
    show_due(text, "undue", write->due_remove, write->due_remove_count);
    if (write->leftover != 0)
        text_add(text, write->leftover > 0 ? " leftover" : " stripped");
    if (!write->sync)
        text_add(text, " lazy");
}

static void show_scan(struct text *text, struct words *words, const struct gr_effect *effect)
{
    static const char *const kind[] = {"records", "due", "leftover", "hints"};
    text_add(text, "scan ");
    text_name(text, &words->scans, 's', effect->ticket);
    text_add(text, " %s", kind[effect->scan]);
    if (effect->scan == GR_SCAN_DUE) {
        text_add(text, " until=%lld", (long long)(effect->wall.ms - SCRIPT_WALL_MS));
    } else if (effect->scan == GR_SCAN_HINTS) {
        text_add(text, " for=%d ", words_place(effect->owner));
        text_bytes(text, effect->key.key);
        if (effect->key.key.size == 0) {
            text_add(text, "from=");
            text_cursor(text, words, effect->cursor);
        }
    } else {
        text_add(text, " p%u", effect->partition);
        if (effect->scan == GR_SCAN_RECORDS) {
            text_add(text, " from=");
            text_cursor(text, words, effect->cursor);
        }
    }
    if (effect->scan != GR_SCAN_HINTS && effect->key.key.size > 0) {
        text_add(text, " after=");
        text_bytes(text, effect->key.key);
    }
    text_add(text, " limit=%u", effect->limit);
}

static void show_update(struct text *text, const struct gr_result *r)
{
    text_add(text, "%s%s integer=%lld", r->existed ? " existed" : "", r->written ? " written" : "",
        (long long)r->integer);
    if (r->existed && r->old_value.size > 0) {
        text_add(text, " old=");
        text_bytes(text, r->old_value);
    }
    if (r->expires.ms != 0)
        text_add(text, " expires=%lld", (long long)(r->expires.ms - SCRIPT_WALL_MS));
}

void show_result(struct text *text, struct words *words, const struct gr_result *r)
{
    show_outcome(text, r->outcome, r->err);
    if (r->op != GR_OP_COUNT)
        text_add(text, " %d/%d", r->acks, r->needed);
    if (r->err == GR_ERR_READ_QUORUM)
        text_add(text, r->timeout.ns > 0 ? " waited" : " at-once");
    bool votes = r->op == GR_OP_GET || r->op == GR_OP_PUT || r->op == GR_OP_UPDATE;
    if (gr_quorum_by_site(r->quorum))
        text_add(text, " reached=%d", r->reached);
    if (votes && r->primaries != r->acks && r->outcome != GR_REJECTED)
        text_add(text, " primaries=%d", r->primaries);
    if (r->op == GR_OP_GET && r->degraded)
        text_add(text, " degraded");
    if ((r->written || r->outcome == GR_INDETERMINATE) && r->durable != r->acks)
        text_add(text, " synced=%d", r->durable);
    if (r->aborted)
        text_add(text, " aborted");
    if (r->outcome != GR_DONE)
        return;
    switch (r->op) {
    case GR_OP_GET:
        text_add(text, " ");
        text_record(text, &r->record);
        break;
    case GR_OP_PUT:
        text_add(text, " ");
        text_context(text, &r->record.context);
        break;
    case GR_OP_UPDATE:
        show_update(text, r);
        break;
    case GR_OP_DUMP:
    case GR_OP_SCAN:
        for (uint32_t i = 0; i < r->key_count; i++) {
            text_add(text, " ");
            text_bytes(text, r->key[i].key);
        }
        text_add(text, " next=");
        text_cursor(text, words, r->cursor);
        break;
    case GR_OP_COMMIT:
        text_add(text, "%s", r->written ? " written" : "");
        break;
    case GR_OP_ABORT:
    case GR_OP_FLUSH:
    case GR_OP_MOVES:
        break;
    case GR_OP_COUNT:
        text_add(text, " %lld", (long long)r->count);
        break;
    case GR_OP_EXPLAIN:
        for (uint32_t i = 0; i < r->view_count; i++) {
            text_add(text, " | %d ", r->view[i].member);
            if (r->view[i].err != GR_OK)
                text_err(text, r->view[i].err);
            else
                text_record(text, &r->view[i].record);
        }
        break;
    }
}

void show_effect(struct words *words, struct effects *effects, const struct gr_effect *effect)
{
    struct text text = {.size = 0};
    switch (effect->type) {
    case GR_EFFECT_SEND:
        show_send(&text, words, effect);
        break;
    case GR_EFFECT_WRITE:
        show_store_write(&text, effect->write);
        break;
    case GR_EFFECT_READ:
        text_add(&text, "read ");
        text_name(&text, &words->reads, 't', effect->ticket);
        text_add(&text, " ");
        text_bytes(&text, effect->key.key);
        text_add(&text, "%s", effect->bare ? " bare" : "");
        break;
    case GR_EFFECT_SCAN:
        show_scan(&text, words, effect);
        break;
    case GR_EFFECT_REPLY:
        text_add(&text, "reply %llu", (unsigned long long)effect->result->ticket);
        show_result(&text, words, effect->result);
        break;
    case GR_EFFECT_ACKED:
        text_add(&text, "acked %llu %d", (unsigned long long)effect->ticket, effect->acks);
        if (effect->durable != effect->acks)
            text_add(&text, " synced=%d", effect->durable);
        break;
    case GR_EFFECT_HOLDS:
        text_add(&text, "holds");
        for (uint32_t p = 0; p < effect->holds->words * 64; p++)
            if (effect->holds->held[p / 64] >> (p % 64) & 1)
                text_add(&text, " p%u", p);
        if (effect->holds->bare_in != 0)
            text_add(&text, " bare-in=%llu", (unsigned long long)effect->holds->bare_in);
        break;
    case GR_EFFECT_WORD:
        words->view = effect->word->view;
        text_add(&text, "word done=%llu", (unsigned long long)effect->word->done);
        if (effect->word->has != 0)
            text_add(&text, " has=%llu", (unsigned long long)effect->word->has);
        break;
    case GR_EFFECT_ORDERED:
    case GR_EFFECT_WAKE:
    case GR_EFFECT_NAMED:
    case GR_EFFECT_SAW:
        return;
    case GR_EFFECT_LOG:
        text_add(&text, "log %s", effect->text);
        break;
    }
    gr_assert(effects->count < EFFECTS_MAX);
    struct gr_bytes copy = gr_arena_copy(words->arena, gr_bytes(text.data, text.size + 1));
    effects->text[effects->count++] = (const char *)copy.data;
}
