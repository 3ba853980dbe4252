// Encoding and decoding of the messages for commands, transactions and pings. The rules
// of frame.c apply.
//
// Owns nothing.
#include "wire/peer/frame_command.h"

#include "core/data/hll.h"
#include "core/data/pages.h"
#include "wire/backup/entry.h"
#include "wire/ballot.h"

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
    HAS_TTL_FROM = 1 << 7,
    // RESTORE
    CONTINUES = 1 << 0,
    HAS_MORE = 1 << 1,
    // LOCK
    HAS_LOCK = 1 << 1,
    HAS_OTHERS = 1 << 2,
    ANYHOW = 1 << 3,
    COUNTED = 1 << 4,
    BARE = 1 << 5,
    ONLY_READS = 1 << 6, // Protocol 8 asks for a shared lock with it, and gets an exclusive one.
    IGNORES_STRING = 1 << 7,
    // COMMIT
    KEEPS_LOCK = 1 << 0,
    CONFIRMS = 1 << 1,
    FOLLOWS = 1 << 2,
    HAS_COMMIT = 1 << 3,
    // Added to the kind of a COMMAND
    KIND_MASK = 3,
    KIND_DEGRADED = 1 << 2,
    KIND_ACCEPTS_FULL = 1 << 3,
    KIND_FAILS_OVER = 1 << 4,
    KIND_HAS_TIME = 1 << 5,
    KIND_INSISTS = 1 << 6,
    KIND_HAS_MODE = 1 << 7, // It is not GR_MODE_CLAIM. A byte follows, with these fields:
    MODE_PREFERRED = 1,
    MODE_URGENT = 1 << 1,
    MODE_PEEKS = 1 << 2,
    MODE_PUT = 1 << 3,
    MODE_SHIFT = 4,            // two bits: GR_MODE_STRICT minus the mode
    MODE_CONDITIONAL = 1 << 6, // Strict keys imply it.
    MODE_STAMP = 1 << 7,       // It follows.
    // Added to the number of keys in a MATCH
    MATCH_FOR_EXPIRY = 1 << 7,
};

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
                      bit(request->renews_ttl, RENEWS_TTL) |
                      bit(request->ttl_from.ms != 0, HAS_TTL_FROM);
    gr_write_u8(w, (uint8_t)request->verb);
    gr_write_u8(w, bit(has_scope(request), HAS_SCOPE) | bit(request->nx, NX) |
                       bit(request->xx, XX) | bit(request->keep_ttl, KEEP_TTL) |
                       bit(request->want_old, WANT_OLD) | bit(request->persist, PERSIST) |
                       bit(request->values != NULL, HAS_VALUES) | bit(options != 0, HAS_OPTIONS));
    if (options != 0)
        gr_write_u8(w, options);
    if (options & HAS_DEFAULT_TTL)
        gr_write_varint(w, request->default_ttl_s);
    if (options & HAS_TTL_FROM)
        gr_write_varint(w, (uint64_t)request->ttl_from.ms);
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
    request->verb = (enum gr_verb)gr_field_read_u8(in, GR_VERB_RAISE);
    require(in, request->verb <= GR_VERB_MARK ||
                    (request->verb >= GR_VERB_AWAIT && in->version >= GR_SPOKEN_TERMS));
    uint8_t flags = gr_read_u8(&in->reader);
    uint8_t options = flags & HAS_OPTIONS ? gr_read_u8(&in->reader) : 0;
    require(in, (options != 0) == ((flags & HAS_OPTIONS) != 0));
    request->options = options & (HAS_METADATA - 1);
    request->has_metadata = options & HAS_METADATA;
    request->renews_ttl = options & RENEWS_TTL;
    if (options & HAS_DEFAULT_TTL) {
        request->default_ttl_s = (uint32_t)gr_field_read_varint(in, UINT32_MAX);
        require(in, request->default_ttl_s != 0 &&
                        (request->verb == GR_VERB_EXPIRE || gr_verb_may_create(request->verb)));
    }
    if (options & HAS_TTL_FROM) {
        request->ttl_from.ms = (int64_t)gr_field_read_varint(in, INT64_MAX);
        require(in, request->ttl_from.ms != 0);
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
    require(in, request->verb != GR_VERB_RAISE || gr_hll_raises_are_valid(request->value));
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

static void write_mode(struct gr_field_out *out, const struct gr_command *command)
{
    struct gr_writer *w = out->writer;
    gr_write_u8(w,
        (uint8_t)(bit(command->is_preferred, MODE_PREFERRED) |
                  bit(command->is_urgent, MODE_URGENT) | bit(command->peeks, MODE_PEEKS) |
                  bit(command->is_put, MODE_PUT) | (GR_MODE_STRICT - command->mode) << MODE_SHIFT |
                  bit(command->is_conditional && command->mode != GR_MODE_STRICT,
                      MODE_CONDITIONAL) |
                  bit(command->stamp != 0, MODE_STAMP)));
    gr_write_u8(w, command->avoided);
    gr_write_varint(w, command->parts);
    if (command->stamp != 0)
        gr_write_u64(w, command->stamp);
    if (command->is_put)
        gr_field_write_context(out, &command->request.context);
}

// Protocol 8 has neither mode.
static bool may_announce(const struct gr_command *command)
{
    return command->mode == GR_MODE_ORDERED || command->mode == GR_MODE_AGREED;
}

// Only the primary needs the other partitions.
static void write_step(struct gr_field_out *out, const struct gr_command *command)
{
    struct gr_commit commit = *command->commit;
    commit.other_count = command->step == GR_STEP_RECORD ? commit.other_count : 0;
    gr_write_u8(out->writer, command->step);
    gr_field_write_commit(out, &commit);
}

static void read_step(struct gr_field_in *in, struct gr_command *command)
{
    struct gr_commit *commit = gr_arena_new(in->arena, struct gr_commit);
    command->step = gr_field_read_u8(in, GR_STEP_REVOKE);
    *commit = gr_field_read_commit(in);
    command->commit = commit;
    require(in,
        commit->write_count == 0 && (commit->other_count == 0 || command->step == GR_STEP_RECORD));
    require(in, command->kind == GR_COMMAND_COMMIT
                    ? command->parts > 0 && command->step <= GR_STEP_APPLY
                    : command->parts == 0 && command->step >= GR_STEP_APPLY &&
                          command->mode == GR_MODE_AGREED && command->is_conditional);
}

GR_FRAME_WRITE(command)
{
    const struct gr_command *command = m->command;
    struct gr_writer *w = out->writer;
    const struct gr_request *request = &command->request;
    gr_assert(!command->local && (command->replica == NULL || command->kind != GR_COMMAND_COMMIT));
    gr_field_write_key(out, &request->key);
    uint64_t time = command->kind == GR_COMMAND_RUN      ? request->sent
                    : command->kind == GR_COMMAND_COMMIT ? (uint64_t)command->time_us
                                                         : 0;
    uint8_t kind = (uint8_t)command->kind | bit(time != 0, KIND_HAS_TIME) |
                   bit(command->degraded, KIND_DEGRADED) |
                   bit(command->accepts_full, KIND_ACCEPTS_FULL) |
                   bit(command->fails_over, KIND_FAILS_OVER) | bit(command->insists, KIND_INSISTS) |
                   bit(command->mode != GR_MODE_CLAIM, KIND_HAS_MODE);
    const uint8_t head[] = {kind, request->r, request->pr, request->w, request->pw, request->dw};
    gr_write_bytes(w, gr_bytes(head, sizeof head));
    if (command->mode != GR_MODE_CLAIM)
        write_mode(out, command);
    if (command->kind != GR_COMMAND_RUN)
        gr_write_varint(w, command->transaction);
    if (command->kind == GR_COMMAND_RESOLVE) {
        write_step(out, command);
        return;
    }
    if (command->kind == GR_COMMAND_LOCK) {
        if (command->mode == GR_MODE_AGREED)
            gr_write_varint(w, (uint64_t)request->transaction.time.ms);
        gr_write_u64(w, command->age);
        gr_write_u8(w, bit(has_scope(request), HAS_SCOPE) | bit(command->has_lock, HAS_LOCK) |
                           bit(command->has_others, HAS_OTHERS) | bit(command->anyhow, ANYHOW) |
                           bit(command->counted, COUNTED) | bit(command->bare, BARE) |
                           bit(command->ignores_string, IGNORES_STRING) |
                           bit(command->only_reads, ONLY_READS));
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
        gr_write_u8(w, bit(command->keeps_lock, KEEPS_LOCK) | bit(command->confirms, CONFIRMS) |
                           bit(command->follows, FOLLOWS) |
                           bit(command->commit != NULL, HAS_COMMIT));
        if (command->commit != NULL)
            write_step(out, command);
        gr_frame_write_piece(out, m, &command->draft);
        return;
    }
    write_span(w, request->timeout);
    if (may_announce(command))
        gr_write_u8(w, request->announces);
    write_run(out, request);
    write_replica(out, command->replica);
}

static void read_lock(struct gr_field_in *in, struct gr_command *command)
{
    command->age = gr_read_u64(&in->reader);
    uint8_t flags = gr_read_u8(&in->reader);
    command->ignores_string = flags & IGNORES_STRING;
    command->only_reads = flags & ONLY_READS;
    command->bare = flags & BARE;
    command->has_lock = flags & HAS_LOCK;
    command->has_others = flags & HAS_OTHERS;
    command->anyhow = flags & ANYHOW;
    command->counted = flags & COUNTED;
    if (flags & HAS_SCOPE)
        read_scope(in, &command->request);
    command->replica = read_replica(in);
}

static void read_mode(struct gr_field_in *in, struct gr_command *command)
{
    uint8_t flags = gr_read_u8(&in->reader);
    command->mode = (enum gr_command_mode)(GR_MODE_STRICT - (flags >> MODE_SHIFT & 3));
    bool is_strict = command->mode == GR_MODE_STRICT;
    command->is_conditional = is_strict || (flags & MODE_CONDITIONAL);
    command->is_preferred = flags & MODE_PREFERRED;
    command->is_urgent = flags & MODE_URGENT;
    command->peeks = flags & MODE_PEEKS;
    command->is_put = flags & MODE_PUT;
    command->avoided = gr_field_read_u8(in, UINT8_MAX);
    command->parts = (uint32_t)gr_field_read_varint(in, UINT32_MAX);
    command->stamp = read_time(in, flags & MODE_STAMP);
    if (command->is_put)
        command->request.context = gr_field_read_context(in);
    require(in, !(flags & MODE_CONDITIONAL) || command->mode == GR_MODE_AGREED);
    require(in, command->parts == 0 || command->mode >= GR_MODE_AGREED);
    require(in,
        !command->peeks || (command->is_conditional &&
                               command->kind == (is_strict ? GR_COMMAND_LOCK : GR_COMMAND_RUN)));
}

GR_FRAME_READ(command)
{
    struct gr_command *command = gr_arena_new(in->arena, struct gr_command);
    struct gr_request *request = &command->request;
    m->command = command;
    m->key = request->key = gr_field_read_key(in);
    uint8_t kind = gr_read_u8(&in->reader);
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
    if (kind & KIND_HAS_MODE)
        read_mode(in, command);
    if (command->kind != GR_COMMAND_RUN) {
        command->transaction = gr_read_varint(&in->reader);
        require(in, command->transaction != 0);
    }
    if (command->kind == GR_COMMAND_RESOLVE) {
        require(in, !(kind & KIND_HAS_TIME));
        read_step(in, command);
        return;
    }
    if (command->kind == GR_COMMAND_LOCK) {
        require(in, !(kind & KIND_HAS_TIME));
        if (command->mode == GR_MODE_AGREED)
            request->transaction.time = read_wall(in);
        read_lock(in, command);
        return;
    }
    uint64_t time = read_time(in, kind & KIND_HAS_TIME);
    request->ticket = gr_read_varint(&in->reader);
    request->id.run = gr_read_u64(&in->reader);
    request->id.number = gr_read_varint(&in->reader);
    if (command->kind == GR_COMMAND_COMMIT) {
        command->time_us = (int64_t)time;
        uint8_t flags = gr_field_read_u8(in, KEEPS_LOCK | CONFIRMS | FOLLOWS | HAS_COMMIT);
        if (flags & HAS_COMMIT)
            read_step(in, command);
        command->follows = flags & FOLLOWS;
        command->keeps_lock = flags & KEEPS_LOCK;
        command->confirms = flags & CONFIRMS;
        command->draft = gr_frame_read_piece(
            in, m, command->mode == GR_MODE_STRICT ? GR_FIELD_VALUES_ALL : GR_FIELD_VALUES_ANY);
        return;
    }
    request->sent = time;
    request->timeout = read_span(in);
    request->announces = may_announce(command) && gr_field_read_u8(in, 1);
    read_run(in, request);
    command->replica = read_replica(in);
}

GR_FRAME_WRITE(wake)
{
    gr_write_u64(out->writer, m->wake.key_hash);
    gr_write_varint(out->writer, m->wake.elements);
}

GR_FRAME_READ(wake)
{
    m->wake.key_hash = gr_read_u64(&in->reader);
    m->wake.elements = (uint32_t)gr_field_read_varint(in, UINT32_MAX);
}

// ---- MATCH and MATCHED -----------------------------------------------------------------------

GR_FRAME_WRITE(match)
{
    gr_assert(m->match.key_count > 0 && m->match.key_count <= GR_MATCH_KEYS_MAX);
    gr_write_u8(
        out->writer, (uint8_t)m->match.key_count | bit(m->match.is_for_expiry, MATCH_FOR_EXPIRY));
    for (uint32_t i = 0; i < m->match.key_count; i++) {
        gr_field_write_key(out, &m->match.key_list[i]);
        gr_write_u64(out->writer, m->match.fingerprint_list[i]);
    }
    if (out->version >= GR_SPOKEN_ORDER)
        gr_write_varint(out->writer, m->match.ordered);
}

GR_FRAME_READ(match)
{
    uint8_t count = gr_read_u8(&in->reader);
    m->match.is_for_expiry = count & MATCH_FOR_EXPIRY;
    m->match.key_count = count & ~MATCH_FOR_EXPIRY;
    require(in, m->match.key_count > 0 && m->match.key_count <= GR_MATCH_KEYS_MAX);
    struct gr_key *key = gr_arena_array(in->arena, struct gr_key, m->match.key_count);
    uint64_t *fingerprint = gr_arena_array(in->arena, uint64_t, m->match.key_count);
    for (uint32_t i = 0; i < m->match.key_count; i++) {
        key[i] = gr_field_read_key(in);
        fingerprint[i] = gr_read_u64(&in->reader);
    }
    m->match.key_list = key;
    m->match.fingerprint_list = fingerprint;
    m->match.ordered = in->version >= GR_SPOKEN_ORDER ? gr_read_varint(&in->reader) : 0;
}

GR_FRAME_WRITE(matched)
{
    gr_write_u64(out->writer, m->matched.bits);
    if (out->version < GR_SPOKEN_ORDER)
        return;
    gr_write_u8(out->writer, (uint8_t)m->matched.age_count);
    for (uint32_t i = 0; i < m->matched.age_count; i++)
        gr_write_u32(out->writer, m->matched.age_list[i]);
}

GR_FRAME_READ(matched)
{
    m->matched.bits = gr_read_u64(&in->reader);
    if (in->version < GR_SPOKEN_ORDER)
        return;
    m->matched.age_count = gr_field_read_u8(in, GR_MATCH_KEYS_MAX);
    uint32_t *age_us = gr_arena_array(in->arena, uint32_t, m->matched.age_count);
    for (uint32_t i = 0; i < m->matched.age_count; i++)
        age_us[i] = gr_read_u32(&in->reader);
    m->matched.age_list = age_us;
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
