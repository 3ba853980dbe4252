// Prints the records that nodes store and send, for --verbose.
//
// A dot is printed as STORE.RUN:COUNTER, with the low 16 bits of the store's id. A context lists its version
// vector, and then its single dots after a slash.
#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>

#include "core/data/ballot.h"
#include "sim/world.h"

struct line {
    char text[2000];
    size_t size;
};

[[gnu::format(printf, 2, 3)]] static void add(struct line *line, const char *format, ...)
{
    size_t room = sizeof line->text - line->size;
    va_list arguments;
    va_start(arguments, format);
    size_t size = (size_t)vsnprintf(line->text + line->size, room, format, arguments);
    va_end(arguments);
    line->size += GR_MIN(size, room - 1);
}

// Internal keys are binary.
static void add_key(struct line *line, struct gr_bytes key)
{
    add(line, " key ");
    for (size_t i = 0; i < key.size; i++)
        add(line, isprint(key.data[i]) ? "%c" : "\\x%02x", key.data[i]);
    add(line, ":");
}

static void add_dot(struct line *line, const struct gr_dot *dot)
{
    unsigned long long counter = dot->counter;
    if (gr_actor_is_horizon(dot->actor))
        add(line, " horizon:%llu", counter);
    else if (gr_actor_is_strict(dot->actor))
        add(line, " agreed:%llu", counter);
    else
        add(line, " %04x.%u:%llu", (uint16_t)dot->actor.store,
            (unsigned)gr_actor_number(dot->actor), counter);
}

static void add_row(struct line *line, const struct gr_record *row)
{
    for (const struct gr_sibling *at = row->sibling; at < row->sibling + row->count; at++) {
        add_dot(line, &at->dot);
        if (at->share)
            add(line, " (share)");
        if (at->expires.ms != 0)
            add(line, " (expires %lld, touched %llx)", (long long)at->expires.ms,
                (unsigned long long)at->touch);
    }
    add(line, " [");
    for (uint32_t i = 0; i < row->context.vv_count; i++)
        add_dot(line, &row->context.vv[i]);
    for (uint32_t i = 0; i < row->context.cloud_count; i++) {
        if (i == 0)
            add(line, " /");
        add_dot(line, &row->context.cloud[i]);
    }
    add(line, " ]");
}

// `key` and `record` may be NULL.
static void describe(
    const struct sim *sim, const struct gr_key *key, const struct gr_record *record)
{
    struct line line = {0};
    if (key != NULL)
        add_key(&line, key->key);
    if (record != NULL)
        add_row(&line, record);
    for (uint32_t i = 0; record != NULL && i < gr_record_elements(record); i++) {
        const struct gr_element *element = &record->folder->element[i];
        add(&line, ", element %u/", element->type);
        for (size_t k = 0; k < GR_MIN(element->name.size, 8U); k++)
            add(&line, "%02x", element->name.data[k]);
        add_row(&line, &element->record);
    }
    sim_tell(sim, "   %s", line.text);
}

void sim_describe_write(const struct sim *sim, int node, const struct gr_store_write *write)
{
    if (!sim_verbose(sim) || write->key.key.size == 0 || write->index_only)
        return;
    sim_tell(sim, "node %d %s a row of partition %u", node,
        write->record != NULL ? "stores" : "deletes", write->partition);
    describe(sim, &write->key, write->record);
}

void sim_describe_replica(struct sim *sim, int node, uint32_t partition)
{
    struct gr_arena arena = {0};
    struct gr_effect all = {.scan = GR_SCAN_RECORDS, .partition = partition, .limit = UINT32_MAX};
    struct gr_event page;
    sim_disk_scan(&sim->node[node].disk, sim->ring.partitions, &all, &arena, &page);
    for (uint32_t i = 0; i < page.entry_count; i++) {
        sim_tell(sim, "node %d has a row of partition %u", node, partition);
        describe(sim, &page.entry[i].key, &page.entry[i].record);
    }
    gr_arena_deinit(&arena);
}

static void describe_ballot(const struct sim *sim, const struct gr_msg_ballot *ballot)
{
    static const char *const kinds[] = {
        "poll", "prepare", "propose", "confirm", "accept-loss", "site poll"};
    sim_tell(sim, "    partition %u: %s, epoch %llu, bid %d", ballot->partition,
        kinds[ballot->request->kind], (unsigned long long)ballot->request->epoch.number,
        ballot->request->bid);
}

void sim_describe_message(const struct sim *sim, const struct gr_message *message)
{
    if (!sim_verbose(sim))
        return;
    const struct gr_offer *offer = gr_message_offer(message);
    const struct gr_key *key = message->key.key.size > 0 ? &message->key : NULL;
    if (message->type == GR_MSG_DELTA)
        describe(sim, key, &message->delta.record);
    else if (message->type == GR_MSG_STATE)
        describe(sim, key, &message->state.record);
    else if (message->type == GR_MSG_REPAIR)
        describe(sim, key, &message->repair.record);
    else if (offer != NULL)
        describe(sim, key, &offer->record);
    else if (message->type == GR_MSG_RESULT)
        sim_tell(sim, "    %s", gr_err_info(message->result->err)->name);
    else if (message->type == GR_MSG_BALLOT)
        describe_ballot(sim, &message->ballot);
    else if (key != NULL)
        describe(sim, key, NULL);
}
