// Redis-style updates, which present one value per key (§5 for the underlying gets and puts).
//
// A plain SET is a single put that replaces everything known to the owner that assigns its dot. A
// command whose reply or effect depends on the old value takes three steps: read at quorum R,
// compute on this node, and put with the context that was read. The put carries the computed value,
// so the replicas only have to store it.
//
//   update-1  A command writes with the context of exactly what it read. A write that it did not
//       see survives as a sibling. Among siblings, clients see the one with the largest origin
//       (timestamp, then request id): last-write-wins.
//   update-2  A TTL update (`touch`: EXPIRE, PERSIST, GETEX) writes the existing value, with its
//       dot and origin, and a new expiry time. It never revives a value that was replaced or
//       deleted, in whichever order the writes arrive. The exception is a cluster in which some
//       member's peer protocol version lacks such updates (GR_SPOKEN_ENDS). There the value gets a
//       new dot, and survives a concurrent delete.
//   update-3  A command that acts on an existing value writes nothing if the value is absent or
//       expired.
//   update-4  A command that only adds to a key stays available without a read quorum: it is
//       written on top of whatever could be read. An increment is preceded by a read only if the
//       owner asks for one (count-2).
//   update-5  The condition of a conditional write is tested against the state of R replicas, so
//       two concurrent writes can both find it true. Neither replaces the other (update-1). Such
//       writes are marked (GR_ORIGIN_CONDITIONAL), and a replica counts a conflict when one of them
//       becomes a sibling of another value.
#include "core/request/coordinate.h"

#include <string.h>

struct gr_update {
    struct gr_call call;
    struct gr_request request; // key and value copied
    bool writing;              // the read is done, the put is under way
    struct gr_result result;   // what will be answered if the put succeeds
};

static void on_result(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled);
static void start_add(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, const struct gr_record *read);

static struct gr_asker asker_of(const struct gr_update *update)
{
    gr_assert(update->call.asker.kind == GR_ASKER_CLIENT);
    return (struct gr_asker){.kind = GR_ASKER_HERE,
        .told = on_result,
        .ticket = update->call.asker.ticket,
        .call = update->call.id,
        .timed = update->call.asker.timed};
}

static struct gr_span timeout_or(struct gr_span asked, struct gr_span standard)
{
    return asked.ns > 0 ? asked : standard;
}

static void finish(struct gr_node *node, struct gr_update *update, struct gr_result *result)
{
    gr_asker_tell(node, &update->call.asker, result, true);
    gr_call_free(node, &update->call);
}

static bool condition_holds(
    enum gr_expire_condition condition, struct gr_wall old, struct gr_wall new)
{
    switch (condition) {
    case GR_EXPIRE_ALWAYS:
        return true;
    case GR_EXPIRE_NX:
        return old.ms == 0;
    case GR_EXPIRE_XX:
        return old.ms != 0;
    case GR_EXPIRE_GT:
        return old.ms != 0 && new.ms > old.ms;
    case GR_EXPIRE_LT:
        return old.ms == 0 || new.ms < old.ms;
    case GR_EXPIRE_XX_LT:
        return old.ms != 0 && new.ms < old.ms;
    }
    gr_unreachable("a condition is one of these");
}

// What a command does to the value that it sees.
struct effect {
    bool write, remove, touch;
    enum gr_err err;
    struct gr_bytes value;
    struct gr_wall expires;
    int64_t integer;
};

static struct effect append(struct gr_update *update, const struct gr_sibling *old)
{
    struct gr_bytes add = update->request.value;
    size_t old_size = old == NULL ? 0 : old->value.size;
    bool patch = update->request.verb == GR_VERB_PATCH;
    size_t at = patch ? update->request.limit : old_size, size = GR_MAX(old_size, at + add.size);
    if (patch && add.size == 0)
        return (struct effect){.integer = (int64_t)old_size};
    if (size > GR_VALUE_BYTES_MAX)
        return (struct effect){.err = GR_ERR_LIMIT_VALUE};
    uint8_t *bytes = gr_arena_take_zero(&update->call.arena, size);
    if (old_size > 0)
        memcpy(bytes, old->value.data, old_size);
    if (add.size > 0)
        memcpy(bytes + at, add.data, add.size);
    return (struct effect){
        .write = true,
        .value = gr_bytes(bytes, size),
        .expires = old == NULL ? (struct gr_wall){0} : old->expires,
        .integer = (int64_t)size,
    };
}

// `old` is the value that the command sees, or NULL (update-3).
static struct effect compute(struct gr_update *update, const struct gr_sibling *old)
{
    gr_assert(old == NULL || !old->bare);
    const struct gr_request *request = &update->request;
    struct gr_wall expires = request->expires;
    struct effect none = {0};
    switch (request->verb) {
    case GR_VERB_SET:
        if (old == NULL ? request->xx : request->nx)
            return none;
        if (request->keep_ttl && old != NULL)
            expires = old->expires;
        return (struct effect){.write = true, .value = request->value, .expires = expires};
    case GR_VERB_APPEND:
    case GR_VERB_PATCH:
        return append(update, old);
    case GR_VERB_DELETE:
    case GR_VERB_GETDEL:
        return old == NULL ? none : (struct effect){.write = true, .remove = true, .integer = 1};
    case GR_VERB_EXPIRE:
        if (old == NULL || !condition_holds(request->condition, old->expires, expires))
            return none;
        break;
    case GR_VERB_PERSIST:
        if (old == NULL || old->expires.ms == 0)
            return none;
        expires.ms = 0;
        break;
    case GR_VERB_ADD:
    case GR_VERB_INSERT:
    case GR_VERB_REMOVE:
    case GR_VERB_POP:
        return none; // edit.c
    case GR_VERB_GETEX:
        if (old == NULL || (request->persist && old->expires.ms == 0))
            return none;
        if (request->persist)
            expires.ms = 0;
        break;
    }
    return (struct effect){
        .write = true, .touch = true, .value = old->value, .expires = expires, .integer = 1};
}

// update-2. Of a counter that nobody has SET the shares alone get another end.
static void touch(
    struct gr_node *node, struct gr_write *write, const struct gr_record *raw, gr_hybrid above)
{
    const struct gr_sibling *text = gr_record_winner(raw);
    write->touch = gr_node_hybrid(node, above);
    write->remove = text == NULL;
    write->value = text == NULL ? gr_bytes(NULL, 0) : text->value;
    if (text == NULL)
        return;
    write->origin = text->origin;
    if (node->config.spoken >= GR_SPOKEN_ENDS && GR_RULE(node, TOUCH_WRITES))
        write->touched = text->dot;
    if (!GR_RULE(node, THIN_TOUCH))
        write->context = gr_context_make(&node->scratch, NULL, 0, &text->dot, 1);
}

static bool is_edit(enum gr_verb verb)
{
    return verb == GR_VERB_INSERT || verb == GR_VERB_REMOVE || verb == GR_VERB_POP;
}

static bool needs_string(const struct gr_request *request)
{
    return request->want_old || request->verb == GR_VERB_APPEND || request->verb == GR_VERB_PATCH ||
           request->verb == GR_VERB_GETEX || request->verb == GR_VERB_GETDEL;
}

static struct gr_write write_of(struct gr_node *node, const struct gr_request *request)
{
    struct gr_request_id id = gr_node_request_id(node, request->id);
    uint64_t mark = request->nx || request->over != NULL ? GR_ORIGIN_CONDITIONAL : 0; // update-5
    return (struct gr_write){.id = id,
        .origin.id = {id.run, id.number | mark},
        .w = request->w,
        .pw = request->pw,
        .dw = request->dw};
}

static void put(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, const struct gr_write *write)
{
    gr_put_start(node, asker, &request->key, write,
        timeout_or(request->timeout, node->config.write_timeout));
}

// update-1. False: nothing is written; update->result says why.
static bool decide(struct gr_node *node, struct gr_update *update, const struct gr_result *read,
    struct gr_write *ret)
{
    const struct gr_request *request = &update->request;
    struct gr_result *result = &update->result;
    bool folder = read->value.type == GR_TYPE_HASH || read->value.type == GR_TYPE_SET;
    const struct gr_sibling whole = {.expires = read->value.expires}; // to commands for any key
    const struct gr_sibling *old = folder            ? &whole
                                   : result->existed ? gr_record_winner(&read->record)
                                                     : NULL;
    struct effect effect = folder && needs_string(request)
                               ? (struct effect){.err = GR_ERR_WRONG_TYPE}
                               : compute(update, old);
    gr_assert(old != NULL || !(effect.touch || effect.remove)); // update-3
    gr_assert(effect.err == GR_OK || !effect.write);
    result->err = effect.err;
    result->integer = effect.integer;
    result->expires = effect.write ? effect.expires : read->value.expires;
    if (old != NULL)
        result->old_value = gr_arena_copy(&update->call.arena, old->value);
    if (!effect.write && !is_edit(request->verb))
        return false;
    *ret = write_of(node, request);
    if (is_edit(request->verb) || (folder && effect.touch)) {
        result->err = gr_edit(node, request, read, &update->call.arena, ret, result);
        return ret->inserts != NULL;
    }
    ret->expires = effect.expires;
    ret->remove = effect.remove;
    ret->value = effect.value;
    ret->context = read->record.context;
    ret->shares = gr_change_remains(&node->scratch, read->merged);
    gr_hybrid above = gr_record_time_max(read->merged);
    if (effect.touch)
        touch(node, ret, read->merged, above);
    else
        ret->origin.time = gr_node_hybrid(node, above);
    return true;
}

static void on_read(struct gr_node *node, struct gr_update *update, const struct gr_result *read)
{
    gr_assert(!update->writing);
    if (read->err != GR_OK) {
        struct gr_result failed = *read;
        failed.record = GR_RECORD_NOTHING;
        finish(node, update, &failed);
        return;
    }
    const struct gr_request *request = &update->request;
    if (request->verb == GR_VERB_ADD) {
        start_add(node, &update->call.asker, request, read->merged);
        gr_call_free(node, &update->call);
        return;
    }
    gr_node_emit(node,
        &(struct gr_effect){.type = GR_EFFECT_SAW, .ticket = request->ticket, .result = read});
    update->result = (struct gr_result){
        .acks = read->acks,
        .primaries = read->primaries,
        .needed = read->needed,
        .quorum = read->quorum,
        .reached = read->reached,
        .timeout = read->timeout,
        .existed = read->value.type != GR_TYPE_NONE,
        .now = node->wall,
    };
    struct gr_write write;
    update->writing = decide(node, update, read, &write);
    update->result.outcome = update->result.err == GR_OK ? GR_DONE : GR_REJECTED;
    struct gr_asker asker = asker_of(update);
    if (update->writing)
        put(node, &asker, request, &write);
    else
        finish(node, update, &update->result);
}

static void on_result(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    struct gr_update *update = gr_call_find(node, GR_CALL_UPDATE, asker->call);
    gr_assert(update != NULL);
    if (!update->writing) {
        on_read(node, update, result);
        return;
    }
    struct gr_result *answer = &update->result;
    gr_assert(answer->err == GR_OK && answer->outcome == GR_DONE);
    answer->outcome = result->outcome;
    answer->err = result->err;
    answer->acks = result->acks;
    answer->primaries = result->primaries;
    answer->durable = result->durable;
    answer->durable_needed = result->durable_needed;
    answer->needed = result->needed;
    answer->quorum = result->quorum;
    answer->reached = result->reached;
    answer->timeout = result->timeout;
    answer->written = result->written;
    finish(node, update, answer);
}

static void refuse(struct gr_node *node, const struct gr_asker *asker, enum gr_err err)
{
    struct gr_result refusal = {.outcome = GR_REJECTED, .err = err, .now = node->wall};
    gr_asker_tell(node, asker, &refusal, true);
}

// `all`: of the key, whatever the request names.
static void start_read(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request, bool all)
{
    if (!gr_node_has_room(node, gr_request_bytes(request))) {
        refuse(node, asker, GR_ERR_BUSY);
        return;
    }
    struct gr_update *update =
        gr_call_new(node, GR_CALL_UPDATE, sizeof *update, asker, (struct gr_span){INT64_MAX / 4});
    update->request = gr_request_copy(&update->call.arena, request);
    gr_call_account(node, &update->call);
    struct gr_get_options options = {
        .r = request->r,
        .pr = request->pr,
        .scope = all ? GR_SCOPE_ALL : request->scope,
        .anyhow = request->verb == GR_VERB_ADD ||
                  (request->verb == GR_VERB_INSERT && !request->nx), // update-4
        .timeout = timeout_or(request->timeout, node->config.read_timeout),
    };
    struct gr_asker inner = asker_of(update);
    gr_get_start(node, &inner, &update->request.key, &options);
}

// update-4. Of a hash the field, and if that was not enough, all.
static bool read_first(struct gr_node *node, const struct gr_put *put)
{
    const struct gr_write *write = &put->write;
    const struct gr_increment *count = write->count;
    if (count->read && !gr_record_is_part(&write->shares))
        return false;
    gr_probe(&node->probes, GR_PROBE_COUNT_READ);
    struct gr_request request = {.op = GR_OP_UPDATE,
        .verb = GR_VERB_ADD,
        .id = write->id,
        .key = put->key,
        .scope = {.type = GR_TYPE_HASH, .name = &count->field, .count = count->of_field},
        .add = count->add,
        .amount = count->amount,
        .once = count->once,
        .r = node->config.r,
        .w = write->w,
        .pw = write->pw,
        .dw = write->dw,
        .timeout.ns = put->call.asker.timed ? put->timeout.ns : 0};
    start_read(node, &put->call.asker, &request, count->read || !count->of_field);
    return true;
}

// `read`: what R replicas show, or NULL.
static void start_add(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, const struct gr_record *read)
{
    gr_assert(request->scope.count <= (request->once.counter == 0));
    struct gr_increment count = {.add = request->add,
        .amount = request->amount,
        .once = request->once,
        .of_field = request->scope.count == 1,
        .field = request->scope.count == 1 ? request->scope.name[0] : gr_bytes(NULL, 0),
        .read = read != NULL,
        .read_first = read_first};
    struct gr_write write = write_of(node, request);
    write.count = &count;
    write.shares = read == NULL ? GR_RECORD_NOTHING : *read;
    put(node, asker, request, &write);
}

void gr_update_start(struct gr_node *node, const struct gr_request *request)
{
    gr_assert(request->op == GR_OP_UPDATE);
    struct gr_asker asker = gr_asker_client(node, request);
    enum gr_verb verb = request->verb;
    const struct gr_record *over = GR_RULE(node, OVER_UNSEEN) ? request->over : NULL;
    bool asks = request->nx || request->xx || request->keep_ttl || request->want_old;
    if ((verb == GR_VERB_SET && !asks) || (verb == GR_VERB_DELETE && over != NULL)) {
        struct gr_write write = write_of(node, request);
        write.origin.time = gr_node_hybrid(node, over == NULL ? 0 : gr_record_time_max(over));
        write.expires = request->expires;
        write.plain = over == NULL;
        write.remove = verb == GR_VERB_DELETE;
        write.value = request->value;
        if (over != NULL) {
            write.shares = *over;
            write.context = over->context;
        }
        put(node, &asker, request, &write);
    } else if ((verb == GR_VERB_ADD || is_edit(verb)) && node->config.spoken < GR_SPOKEN_COUNTS) {
        refuse(node, &asker, GR_ERR_OLD_MEMBER);
    } else if (verb == GR_VERB_ADD) {
        start_add(node, &asker, request, NULL);
    } else {
        start_read(node, &asker, request,
            verb == GR_VERB_SET || verb == GR_VERB_DELETE || verb == GR_VERB_POP);
    }
}
