// Encoding and decoding of the messages for commands, transactions and pings. The rules
// of frame.c apply.
//
// Owns nothing.
#include "core/data/pages.h"
#include "wire/backup/entry.h"
#include "wire/peer/frame_inside.h"

enum {
    HAS_SCOPE = 1 << 0, // of both kinds of request
    // RUN
    NX = 1 << 1,
    XX = 1 << 2,
    KEEP_TTL = 1 << 3,
    WANT_OLD = 1 << 4,
    PERSIST = 1 << 5,
    HAS_VALUES = 1 << 6,
    HAS_OPTIONS = 1 << 7, // a byte follows: enum gr_option, and
    HAS_METADATA = 1 << 4,
    HAS_DEFAULT_TTL = 1 << 5,
    RENEWS_TTL = 1 << 6,
    // RESTORE
    CONTINUES = 1 << 0,
    HAS_MORE = 1 << 1,
    // LOCK
    HAS_LOCK = 1 << 1,
    HAS_OTHERS = 1 << 2,
    ANYHOW = 1 << 3,
    COUNTED = 1 << 4,
    BARE = 1 << 5,
    SHARES = 1 << 6, // likewise
    IGNORES_STRING = 1 << 7,
    // COMMIT
    KEEPS_LOCK = 1 << 0,
    CONFIRMS = 1 << 1,
    // RESULT
    EXISTED = 1 << 0,
    WRITTEN = 1 << 1,
    GRANTED = 1 << 2,
    DISK_FULL = 1 << 3,
    MORE = 1 << 4,
    KEEPS_VALUE = 1 << 4, // with GRANTED
    DIFFER = 1 << 5,
    DEGRADED = 1 << 6,
    HAS_TIME = 1 << 7,
    // Added to the kind of a COMMAND
    KIND_MASK = 3,
    KIND_DEGRADED = 1 << 2,
    KIND_ACCEPTS_FULL = 1 << 3,
    KIND_FAILS_OVER = 1 << 4,
    KIND_HAS_TIME = 1 << 5,
    KIND_INSISTS = 1 << 6, // likewise
    KIND_STRICT = 1 << 7,  // likewise; a byte follows, with these flags:
    STRICT_PREFERRED = 1,
    STRICT_URGENT = 1 << 1,
    STRICT_PEEKS = 1 << 2,
    STRICT_PUT = 1 << 3,
    TIMEOUT_MS_MAX = 3600 * 1000,
};

static uint8_t bit(bool set, unsigned flag)
{
    return set ? (uint8_t)flag : 0;
}

static void require(struct gr_field_in *in, bool condition)
{
    if (!condition)
        gr_reader_fail(&in->reader);
}

// Rounded up to whole milliseconds.
static void write_span(struct gr_writer *w, struct gr_span span)
{
    gr_write_varint(w, (uint64_t)GR_MIN((span.ns + 999999) / 1000000, TIMEOUT_MS_MAX));
}

static struct gr_span read_span(struct gr_field_in *in)
{
    return gr_span_ms((int64_t)gr_field_read_varint(in, TIMEOUT_MS_MAX));
}

// A client may name a time before 1970, so every value is valid.
static struct gr_wall read_wall(struct gr_field_in *in)
{
    return (struct gr_wall){(int64_t)gr_read_varint(&in->reader)};
}

// A time that a flag has announced is not 0.
static uint64_t read_time(struct gr_field_in *in, bool is_present)
{
    uint64_t time = is_present ? gr_read_u64(&in->reader) : 0;
    require(in, (time != 0) == is_present);
    return time;
}

// ---- COMMAND ---------------------------------------------------------------------------------

static bool has_scope(const struct gr_request *request)
{
    return !gr_scope_is_empty(&request->scope);
}

// A scope that a flag has announced is not empty.
static void read_scope(struct gr_field_in *in, struct gr_request *request)
{
    request->scope = gr_field_read_scope(in);
    require(in, has_scope(request));
}

static void write_restore(struct gr_writer *w, const struct gr_restore *restore)
{
    gr_write_u8(w, bit(restore->continues, CONTINUES) | bit(restore->has_more, HAS_MORE));
    gr_write_varint(w, restore->count);
    gr_write_varint(w, restore->at);
    for (const struct gr_origin *at = restore->origin; at < restore->origin + restore->count;
        at++) {
        gr_write_u64(w, at->time);
        gr_write_u64(w, at->id.run);
        gr_write_varint(w, at->id.number);
    }
}

static struct gr_restore read_restore(struct gr_field_in *in)
{
    uint8_t flags = gr_field_read_u8(in, CONTINUES | HAS_MORE);
    struct gr_restore restore = {.continues = flags & CONTINUES, .has_more = flags & HAS_MORE};
    restore.count = (uint16_t)gr_field_read_varint(in, GR_BACKUP_SIBLINGS_MAX);
    restore.at = (uint16_t)gr_field_read_varint(in, GR_BACKUP_SIBLINGS_MAX);
    require(in, restore.at < restore.count);
    struct gr_origin *origin = gr_arena_array(in->arena, struct gr_origin, restore.count);
    for (uint16_t i = 0; i < restore.count; i++) {
        origin[i].time = gr_read_u64(&in->reader);
        origin[i].id.run = gr_read_u64(&in->reader);
        origin[i].id.number = gr_read_varint(&in->reader);
    }
    restore.origin = origin;
    return restore;
}

static void write_run(struct gr_field_out *out, const struct gr_request *request)
{
    struct gr_writer *w = out->writer;
    uint8_t options = request->options | bit(request->has_metadata, HAS_METADATA) |
                      bit(request->default_ttl_s != 0, HAS_DEFAULT_TTL) |
                      bit(request->renews_ttl, RENEWS_TTL);
    gr_write_u8(w, (uint8_t)request->verb);
    gr_write_u8(w, bit(has_scope(request), HAS_SCOPE) | bit(request->nx, NX) |
                       bit(request->xx, XX) | bit(request->keep_ttl, KEEP_TTL) |
                       bit(request->want_old, WANT_OLD) | bit(request->persist, PERSIST) |
                       bit(request->values != NULL, HAS_VALUES) | bit(options != 0, HAS_OPTIONS));
    if (options != 0)
        gr_write_u8(w, options);
    if (options & HAS_DEFAULT_TTL)
        gr_write_varint(w, request->default_ttl_s);
    if (has_scope(request))
        gr_field_write_scope(out, &request->scope);
    for (uint32_t i = 0; request->values != NULL && i < request->scope.count; i++)
        gr_write_block(w, request->values[i]);
    if (request->verb == GR_VERB_ADD) {
        gr_write_u8(w, (uint8_t)request->add);
        gr_write_u64(w, (uint64_t)request->amount);
        gr_write_u64(w, (uint64_t)(request->amount >> 64));
        return;
    }
    gr_write_block(w, request->value);
    gr_write_varint(w, (uint64_t)request->expires.ms);
    gr_write_u8(w, (uint8_t)request->condition);
    gr_write_varint(w, request->limit);
    if (request->verb == GR_VERB_RESTORE)
        write_restore(w, &request->restore);
}

// The scope is one that the verb can be used with.
static bool fits_verb(const struct gr_request *request)
{
    const struct gr_scope *scope = &request->scope;
    bool values = request->values != NULL;
    const struct gr_collection *kind = &gr_collections[scope->type];
    if (scope->all || scope->flags != 0)
        return false;
    if (request->verb == GR_VERB_RESTORE && has_scope(request))
        return scope->count > 0 && gr_type_is_collection(scope->type) &&
               values == kind->has_values && scope->section == NULL;
    if (request->verb == GR_VERB_INSERT)
        return scope->count > 0 && values == kind->has_values &&
               (scope->section != NULL) == (scope->type == GR_TYPE_LIST);
    if (request->verb == GR_VERB_POP)
        return scope->count == 0 && !values && gr_scope_selects(scope);
    if (request->verb == GR_VERB_REMOVE)
        return scope->count > 0 && !values && scope->section == NULL;
    bool field = request->verb == GR_VERB_ADD && scope->count == 1 && kind->is_counted &&
                 scope->section == NULL;
    return !values && (field || !has_scope(request));
}

static void read_run(struct gr_field_in *in, struct gr_request *request)
{
    request->op = GR_OP_UPDATE;
    request->verb = (enum gr_verb)gr_field_read_u8(in, GR_VERB_MARK);
    uint8_t flags = gr_read_u8(&in->reader);
    uint8_t options = flags & HAS_OPTIONS ? gr_field_read_u8(in, 2 * RENEWS_TTL - 1) : 0;
    require(in, (options != 0) == ((flags & HAS_OPTIONS) != 0));
    request->options = options & (HAS_METADATA - 1);
    request->has_metadata = options & HAS_METADATA;
    request->renews_ttl = options & RENEWS_TTL;
    if (options & HAS_DEFAULT_TTL) {
        request->default_ttl_s = (uint32_t)gr_field_read_varint(in, UINT32_MAX);
        require(in, request->default_ttl_s != 0 &&
                        (request->verb == GR_VERB_EXPIRE || gr_verb_may_create(request->verb)));
    }
    request->nx = flags & NX;
    request->xx = flags & XX;
    request->keep_ttl = flags & KEEP_TTL;
    request->want_old = flags & WANT_OLD;
    request->persist = flags & PERSIST;
    if (flags & HAS_SCOPE)
        read_scope(in, request);
    if (flags & HAS_VALUES) {
        struct gr_bytes *values = gr_arena_array(in->arena, struct gr_bytes, request->scope.count);
        for (uint32_t i = 0; i < request->scope.count; i++)
            values[i] = gr_read_block(&in->reader, GR_VALUE_BYTES_MAX);
        request->values = values;
    }
    require(in, fits_verb(request));
    if (request->verb == GR_VERB_ADD) {
        request->add = (enum gr_add)gr_field_read_u8(in, GR_ADD_DECIMAL);
        uint64_t low = gr_read_u64(&in->reader), high = gr_read_u64(&in->reader);
        request->amount = (gr_number)((unsigned __int128)high << 64 | low);
        require(in, request->add != GR_ADD_NOTHING &&
                        gr_number_fits(request->amount, request->add == GR_ADD_WHOLE));
        return;
    }
    request->value = request->has_metadata ? gr_field_read_with_metadata(in)
                                           : gr_read_block(&in->reader, GR_VALUE_BYTES_MAX);
    require(in,
        !request->has_metadata || request->verb == GR_VERB_SET || request->verb == GR_VERB_RESTORE);
    request->expires = read_wall(in);
    request->condition = (enum gr_expire_condition)gr_field_read_u8(in, GR_EXPIRE_XX_LT);
    request->limit = (uint32_t)gr_field_read_varint(in, UINT32_MAX);
    if (request->verb == GR_VERB_RESTORE)
        request->restore = read_restore(in);
}

static void write_replica(struct gr_field_out *out, const struct gr_record *replica)
{
    gr_write_u8(out->writer, replica != NULL);
    if (replica != NULL)
        gr_field_write_record(out, replica, true);
}

static const struct gr_record *read_replica(struct gr_field_in *in)
{
    if (!gr_field_read_u8(in, 1))
        return NULL;
    struct gr_record *replica = gr_arena_array(in->arena, struct gr_record, 1);
    in->parts = true;
    *replica = gr_field_read_record(in, GR_FIELD_VALUES_NONE);
    return replica;
}

GR_FRAME_WRITE(command)
{
    const struct gr_command *command = m->command;
    struct gr_writer *w = out->writer;
    const struct gr_request *request = &command->request;
    gr_assert(!command->local && (command->replica == NULL || command->kind != GR_COMMAND_COMMIT));
    gr_field_write_key(out, &request->key);
    uint64_t time = command->kind == GR_COMMAND_RUN ? request->sent : (uint64_t)command->time_us;
    uint8_t kind = (uint8_t)command->kind | bit(time != 0, KIND_HAS_TIME) |
                   bit(command->degraded, KIND_DEGRADED) |
                   bit(command->accepts_full, KIND_ACCEPTS_FULL) |
                   bit(command->fails_over, KIND_FAILS_OVER) | bit(command->insists, KIND_INSISTS) |
                   bit(command->linearizable, KIND_STRICT);
    const uint8_t head[] = {kind, request->r, request->pr, request->w, request->pw, request->dw};
    gr_write_bytes(w, gr_bytes(head, sizeof head));
    if (command->linearizable) {
        gr_write_u8(
            w, (uint8_t)(bit(command->is_preferred, STRICT_PREFERRED) |
                         bit(command->is_urgent, STRICT_URGENT) |
                         bit(command->peeks, STRICT_PEEKS) | bit(command->is_put, STRICT_PUT)));
        gr_write_u8(w, command->avoided);
        gr_write_varint(w, command->parts);
        if (command->is_put)
            gr_field_write_context(out, &request->context);
    }
    if (command->kind != GR_COMMAND_RUN)
        gr_write_varint(w, command->transaction);
    if (command->kind == GR_COMMAND_LOCK) {
        gr_write_u64(w, command->age);
        gr_write_u8(w, bit(has_scope(request), HAS_SCOPE) | bit(command->has_lock, HAS_LOCK) |
                           bit(command->has_others, HAS_OTHERS) | bit(command->anyhow, ANYHOW) |
                           bit(command->counted, COUNTED) | bit(command->bare, BARE) |
                           bit(command->shares, SHARES) |
                           bit(command->ignores_string, IGNORES_STRING));
        if (has_scope(request))
            gr_field_write_scope(out, &request->scope);
        write_replica(out, command->replica);
        return;
    }
    if (time != 0)
        gr_write_u64(w, time);
    gr_write_varint(w, request->ticket);
    gr_write_u64(w, request->id.run);
    gr_write_varint(w, request->id.number);
    if (command->kind == GR_COMMAND_COMMIT) {
        gr_write_u8(w, bit(command->keeps_lock, KEEPS_LOCK) | bit(command->confirms, CONFIRMS));
        gr_frame_write_piece(out, m, &command->draft);
        return;
    }
    write_span(w, request->timeout);
    write_run(out, request);
    write_replica(out, command->replica);
}

static void read_lock(struct gr_field_in *in, struct gr_command *command)
{
    command->age = gr_read_u64(&in->reader);
    uint8_t flags = gr_read_u8(&in->reader);
    command->ignores_string = flags & IGNORES_STRING;
    command->shares = flags & SHARES;
    command->bare = flags & BARE;
    command->has_lock = flags & HAS_LOCK;
    command->has_others = flags & HAS_OTHERS;
    command->anyhow = flags & ANYHOW;
    command->counted = flags & COUNTED;
    if (flags & HAS_SCOPE)
        read_scope(in, &command->request);
    command->replica = read_replica(in);
}

static void read_strict(struct gr_field_in *in, struct gr_command *command)
{
    uint8_t flags = gr_field_read_u8(in, 2 * STRICT_PUT - 1);
    command->linearizable = true;
    command->is_preferred = flags & STRICT_PREFERRED;
    command->is_urgent = flags & STRICT_URGENT;
    command->peeks = flags & STRICT_PEEKS;
    command->is_put = flags & STRICT_PUT;
    command->avoided = gr_field_read_u8(in, UINT8_MAX);
    command->parts = (uint32_t)gr_field_read_varint(in, UINT32_MAX);
    if (command->is_put)
        command->request.context = gr_field_read_context(in);
    require(in, !command->peeks || command->kind == GR_COMMAND_LOCK);
}

GR_FRAME_READ(command)
{
    struct gr_command *command = gr_arena_new(in->arena, struct gr_command);
    struct gr_request *request = &command->request;
    m->command = command;
    m->key = request->key = gr_field_read_key(in);
    uint8_t kind = gr_read_u8(&in->reader);
    require(in, (kind & KIND_MASK) <= GR_COMMAND_COMMIT);
    command->kind = (enum gr_command_kind)(kind & KIND_MASK);
    command->degraded = kind & KIND_DEGRADED;
    command->accepts_full = kind & KIND_ACCEPTS_FULL;
    command->fails_over = kind & KIND_FAILS_OVER;
    command->insists = kind & KIND_INSISTS;
    request->r = gr_read_u8(&in->reader);
    request->pr = gr_field_read_u8(in, GR_REPLICAS_MAX);
    request->w = gr_read_u8(&in->reader);
    request->pw = gr_field_read_u8(in, GR_REPLICAS_MAX);
    request->dw = gr_field_read_u8(in, GR_REPLICAS_MAX);
    require(in,
        gr_quorum_fits(request->r, GR_REPLICAS_MAX) && gr_quorum_fits(request->w, GR_REPLICAS_MAX));
    if (kind & KIND_STRICT)
        read_strict(in, command);
    if (command->kind != GR_COMMAND_RUN) {
        command->transaction = gr_read_varint(&in->reader);
        require(in, command->transaction != 0);
    }
    if (command->kind == GR_COMMAND_LOCK) {
        require(in, !(kind & KIND_HAS_TIME));
        read_lock(in, command);
        return;
    }
    uint64_t time = read_time(in, kind & KIND_HAS_TIME);
    request->ticket = gr_read_varint(&in->reader);
    request->id.run = gr_read_u64(&in->reader);
    request->id.number = gr_read_varint(&in->reader);
    if (command->kind == GR_COMMAND_COMMIT) {
        command->time_us = (int64_t)time;
        uint8_t flags = gr_field_read_u8(in, KEEPS_LOCK | CONFIRMS);
        command->keeps_lock = flags & KEEPS_LOCK;
        command->confirms = flags & CONFIRMS;
        command->draft = gr_frame_read_piece(
            in, m, command->linearizable ? GR_FIELD_VALUES_ALL : GR_FIELD_VALUES_ANY);
        return;
    }
    request->sent = time;
    request->timeout = read_span(in);
    read_run(in, request);
    command->replica = read_replica(in);
}

// ---- RESULT ----------------------------------------------------------------------------------

GR_FRAME_WRITE(result)
{
    const struct gr_result *result = m->result;
    struct gr_writer *w = out->writer;
    const struct gr_lock_grant *grant = result->grant;
    gr_write_u8(w, (uint8_t)result->err);
    gr_write_u8(w, (uint8_t)result->outcome);
    gr_write_u8(w, bit(result->existed, EXISTED) | bit(result->written, WRITTEN) |
                       bit(result->disk_full, DISK_FULL) | bit(grant != NULL, GRANTED) |
                       bit(result->more != NULL, MORE) |
                       bit(grant != NULL && grant->keeps_value, KEEPS_VALUE) |
                       bit(grant != NULL && result->replicas_differ, DIFFER) |
                       bit(result->degraded, DEGRADED) | bit(result->time_us != 0, HAS_TIME));
    if (result->time_us != 0)
        gr_write_u64(w, (uint64_t)result->time_us);
    if (grant != NULL) {
        gr_write_u64(w, grant->pen.actor.store);
        gr_write_u64(w, grant->pen.actor.run);
        gr_write_varint(w, grant->pen.member);
        gr_write_varint(w, grant->pen.over);
        if (gr_actor_is_strict(grant->pen.actor)) {
            gr_write_u64(w, grant->term);
            gr_write_varint(w, (uint64_t)grant->now.ms);
        }
        gr_field_write_record(out, &grant->state, false);
        return;
    }
    const uint8_t counts[] = {result->acks, result->needed, result->quorum, result->reached,
        result->primaries, result->durable, result->durable_needed};
    gr_write_bytes(w, gr_bytes(counts, sizeof counts));
    write_span(w, result->timeout);
    gr_write_u64(w, (uint64_t)result->integer);
    gr_write_varint(w, (uint64_t)result->expires.ms);
    gr_write_block(w, result->old_value);
    gr_field_spend(out, result->item_count);
    gr_write_varint(w, result->item_count);
    for (uint32_t i = 0; i < result->item_count; i++) {
        gr_write_block(w, result->item[i].name);
        gr_write_block(w, result->item[i].value);
        gr_write_varint(w, result->item[i].rank);
    }
    if (result->more != NULL)
        gr_field_write_section(out, result->more);
}

static const struct gr_lock_grant *read_grant(struct gr_field_in *in, bool keeps_value)
{
    struct gr_lock_grant *grant = gr_arena_new(in->arena, struct gr_lock_grant);
    grant->pen.actor.store = gr_read_u64(&in->reader);
    grant->pen.actor.run = gr_read_u64(&in->reader);
    grant->pen.member = gr_field_read_varint(in, GR_MEMBER_ID_MAX);
    grant->pen.over = gr_field_read_varint(in, UINT32_MAX);
    if (gr_actor_is_strict(grant->pen.actor)) {
        grant->term = read_time(in, true);
        grant->now = read_wall(in);
    }
    in->parts = true;
    grant->state = gr_field_read_record(in, GR_FIELD_VALUES_ANY);
    grant->keeps_value = keeps_value;
    require(in, keeps_value ? grant->state.count == 1 && grant->state.folder == NULL
                            : gr_record_has_needed_values(&grant->state));
    return grant;
}

GR_FRAME_READ(result)
{
    struct gr_result *result = gr_arena_new(in->arena, struct gr_result);
    m->result = result;
    result->err = (enum gr_err)gr_field_read_u8(in, GR_ERR_COUNT - 1);
    result->outcome = (enum gr_outcome)gr_field_read_u8(in, GR_INDETERMINATE);
    require(in, (result->err == GR_OK) == (result->outcome == GR_DONE));
    uint8_t flags = gr_read_u8(&in->reader);
    result->time_us = (int64_t)read_time(in, flags & HAS_TIME);
    result->degraded = flags & DEGRADED;
    require(in, (flags & GRANTED) || !(flags & (DIFFER | HAS_TIME)));
    result->replicas_differ = flags & DIFFER;
    result->existed = flags & EXISTED;
    result->written = flags & WRITTEN;
    result->disk_full = flags & DISK_FULL;
    if (flags & GRANTED) {
        require(in, result->err == GR_OK);
        result->grant = read_grant(in, flags & KEEPS_VALUE);
        return;
    }
    uint8_t *const counts[] = {&result->acks, &result->needed, &result->quorum, &result->reached,
        &result->primaries, &result->durable, &result->durable_needed};
    for (size_t i = 0; i < GR_COUNT(counts); i++)
        *counts[i] = gr_read_u8(&in->reader);
    result->timeout = read_span(in);
    result->integer = (int64_t)gr_read_u64(&in->reader);
    result->expires = read_wall(in);
    result->old_value = gr_read_block(&in->reader, GR_VALUE_BYTES_MAX);
    result->item_count = gr_field_read_count(in, 1);
    struct gr_item *item = gr_arena_array(in->arena, struct gr_item, result->item_count);
    for (uint32_t i = 0; i < result->item_count; i++) {
        item[i].name = gr_read_block(&in->reader, GR_ELEMENT_NAME_BYTES_MAX);
        item[i].value = gr_read_block(&in->reader, GR_VALUE_BYTES_MAX);
        item[i].rank = gr_read_varint(&in->reader);
    }
    result->item = item;
    result->more = flags & MORE ? gr_field_read_section(in) : NULL;
}

// ---- MATCH and MATCHED -----------------------------------------------------------------------

GR_FRAME_WRITE(match)
{
    gr_assert(m->match.key_count > 0 && m->match.key_count <= GR_MATCH_KEYS_MAX);
    gr_write_u8(out->writer, (uint8_t)m->match.key_count);
    for (uint32_t i = 0; i < m->match.key_count; i++) {
        gr_field_write_key(out, &m->match.key_list[i]);
        gr_write_u64(out->writer, m->match.fingerprint_list[i]);
    }
}

GR_FRAME_READ(match)
{
    m->match.key_count = gr_field_read_u8(in, GR_MATCH_KEYS_MAX);
    require(in, m->match.key_count > 0);
    struct gr_key *key = gr_arena_array(in->arena, struct gr_key, m->match.key_count);
    uint64_t *fingerprint = gr_arena_array(in->arena, uint64_t, m->match.key_count);
    for (uint32_t i = 0; i < m->match.key_count; i++) {
        key[i] = gr_field_read_key(in);
        fingerprint[i] = gr_read_u64(&in->reader);
    }
    m->match.key_list = key;
    m->match.fingerprint_list = fingerprint;
}

GR_FRAME_WRITE(matched)
{
    gr_write_u64(out->writer, m->matched.bits);
}

GR_FRAME_READ(matched)
{
    m->matched.bits = gr_read_u64(&in->reader);
}

// ---- ACKED, PING and PONG --------------------------------------------------------------------

GR_FRAME_WRITE(acked)
{
    gr_write_varint(out->writer, m->acked.ticket);
    gr_write_u8(out->writer, m->acked.acks);
    gr_write_u8(out->writer, m->acked.durable_acks);
}

GR_FRAME_READ(acked)
{
    m->acked.ticket = gr_read_varint(&in->reader);
    m->acked.acks = gr_field_read_u8(in, GR_REPLICAS_MAX);
    m->acked.durable_acks = gr_field_read_u8(in, m->acked.acks);
}

GR_FRAME_WRITE(ping)
{
    gr_write_u8(out->writer, m->ping.draining);
}

GR_FRAME_READ(ping)
{
    m->ping.draining = gr_field_read_u8(in, 1);
}

GR_FRAME_WRITE(pong)
{
    gr_write_u8(out->writer, m->pong.confirms_draining);
}

GR_FRAME_READ(pong)
{
    m->pong.confirms_draining = gr_field_read_u8(in, 1);
}

// ---- CLAIM, BID and CLAIMED --------------------------------------------------------------------

GR_FRAME_WRITE(claim)
{
    gr_write_u64(out->writer, m->claim.ticket);
}

GR_FRAME_READ(claim)
{
    m->claim.ticket = gr_read_u64(&in->reader);
}

static void write_members(struct gr_field_out *out, const uint64_t *id, uint32_t count)
{
    gr_assert(count <= UINT8_MAX);
    gr_write_u8(out->writer, (uint8_t)count);
    for (uint32_t i = 0; i < count; i++)
        gr_write_u64(out->writer, id[i]);
}

static const uint64_t *read_members(struct gr_field_in *in, uint32_t *ret_count)
{
    *ret_count = gr_read_u8(&in->reader);
    uint64_t *id = gr_arena_array(in->arena, uint64_t, *ret_count);
    for (uint32_t i = 0; i < *ret_count; i++)
        id[i] = gr_read_u64(&in->reader);
    return id;
}

GR_FRAME_WRITE(bid)
{
    gr_write_u64(out->writer, m->bid.ticket);
    write_members(out, m->bid.avoided_list, m->bid.avoided_count);
}

GR_FRAME_READ(bid)
{
    m->bid.ticket = gr_read_u64(&in->reader);
    m->bid.avoided_list = read_members(in, &m->bid.avoided_count);
}

GR_FRAME_WRITE(claimed)
{
    gr_write_u8(out->writer, m->claimed.is_idle);
    gr_write_u32(out->writer, m->claimed.idle_ms);
}

GR_FRAME_READ(claimed)
{
    m->claimed.is_idle = gr_field_read_u8(in, 1);
    m->claimed.idle_ms = gr_read_u32(&in->reader);
}

// ---- CHECK and CHECKED -------------------------------------------------------------------------

GR_FRAME_WRITE(check)
{
    gr_assert(m->check.is_demoted || !m->check.is_overdue);
    gr_write_u8(out->writer, (uint8_t)(m->check.is_demoted + m->check.is_overdue));
    write_members(out, m->check.late_list, m->check.late_count);
}

GR_FRAME_READ(check)
{
    uint8_t verdict = gr_field_read_u8(in, 2);
    m->check.is_demoted = verdict >= 1;
    m->check.is_overdue = verdict == 2;
    m->check.late_list = read_members(in, &m->check.late_count);
}

GR_FRAME_WRITE(checked)
{
    gr_write_u32(out->writer, m->checked.store_us);
}

GR_FRAME_READ(checked)
{
    m->checked.store_us = gr_read_u32(&in->reader);
}
