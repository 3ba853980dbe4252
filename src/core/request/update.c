// Redis-style updates that the receiving node coordinates: plain SET, and some increments (§5).
//
// A plain SET is a single put that replaces everything known to the owner that assigns its dot.
// Most other updates are commands, which run at the key's coordinator (command/command.h).
//
// Two kinds of increments are puts too, which the first owner executes when it assigns the dot
// (replica/count.c): those with an idempotency token, and single increments under `w local`.
//
//   update-1  Such an increment follows a read at quorum R, so that it sees every acknowledged
//       write.
//   update-2  An increment stays available without a read quorum. It is added to whatever could be
//       read.
//   update-3  An owner refuses an increment of an expired paged key. That key is cleared by a command, and
//       the increment is sent once more. If the command has read a longer TTL instead, the increment includes
//       it. Its own read may miss that TTL again.
//   update-4  An owner that may have missed writes (missed-1) has the key read before it assigns the dot of a
//       plain SET. The SET also replaces what was read. It proceeds if the read fails or its time ends.
#include "core/request/coordinate.h"

// An update that waits for its read.
struct gr_update {
    struct gr_call call;
    struct gr_request request;
    gr_as_command as_command;
    struct gr_record ttl; // update-3
};

static void start_add(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, const struct gr_record *read, gr_as_command as_command);

static void read_before_set(struct gr_node *node, const struct gr_put *put);

static struct gr_span timeout_or(struct gr_span asked, struct gr_span standard)
{
    return asked.ns > 0 ? asked : standard;
}

struct gr_write gr_update_write(struct gr_node *node, const struct gr_request *request)
{
    struct gr_request_id id = gr_node_request_id(node, request->id);
    return (struct gr_write){
        .id = id, .origin.id = id, .w = request->w, .pw = request->pw, .dw = request->dw};
}

struct gr_increment gr_update_increment(const struct gr_request *request)
{
    gr_assert(request->scope.count <= (request->once.counter == 0));
    return (struct gr_increment){.add = request->add,
        .amount = request->amount,
        .once = request->once,
        .of_field = request->scope.count == 1,
        .field = request->scope.count == 1 ? request->scope.name[0] : gr_bytes(NULL, 0)};
}

static void put(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, const struct gr_write *write)
{
    gr_put_start(node, asker, &request->key, write,
        timeout_or(request->timeout, node->config.write_timeout));
}

// update-4. `read` is NULL if no read has been tried.
static void start_set(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, const struct gr_record *read, gr_as_command as_command)
{
    struct gr_write write = gr_update_write(node, request);
    write.origin.time = gr_node_hybrid(
        node, read == NULL ? 0 : GR_MAX(gr_record_time_max(read), gr_folder_census(read).written));
    write.expires = request->expires;
    write.default_ttl_s = request->default_ttl_s;
    write.plain = true;
    write.is_repeat = read != NULL;
    write.as_command = as_command;
    write.value = request->value;
    write.has_metadata = request->has_metadata;
    if (read != NULL && !gr_record_is_part(read)) {
        write.context = read->context;
        write.shares = gr_change_remains(&node->scratch, read);
    }
    if (read == NULL && !gr_instant_reached(node->now, asker->waits_until))
        write.read_first = read_before_set;
    put(node, asker, request, &write);
}

static void on_read(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_result *read, bool settled)
{
    (void)settled;
    struct gr_update *update = gr_call_find(node, GR_CALL_UPDATE, asker->call);
    gr_assert(update != NULL);
    struct gr_result failed = *read;
    if (update->request.verb == GR_VERB_SET) {
        const struct gr_record *seen = read->err == GR_OK ? read->merged : &GR_RECORD_NOTHING;
        gr_node_emit_read(node, &(struct gr_command){.request = update->request}, &seen->context,
            read->primaries);
        start_set(node, &update->call.asker, &update->request, seen, update->as_command);
    } else if (read->err == GR_OK) {
        struct gr_record seen = *read->merged;
        if (update->ttl.folder != NULL && gr_record_is_paged(&seen))
            seen = gr_record_merge(&node->scratch, &seen, &update->ttl);
        start_add(node, &update->call.asker, &update->request, &seen, update->as_command);
    } else {
        gr_asker_tell(node, &update->call.asker, &failed, true);
    }
    gr_call_free(node, &update->call);
}

// `all`: of the key, whatever the request names.
static void start_read(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, bool all, gr_as_command as_command,
    const struct gr_record *ttl)
{
    gr_assert(asker->kind == GR_ASKER_CLIENT);
    if (!gr_node_has_room(node, gr_request_bytes(request))) {
        gr_asker_refuse(node, asker, GR_ERR_BUSY);
        return;
    }
    struct gr_update *update =
        gr_call_new(node, GR_CALL_UPDATE, sizeof *update, asker, (struct gr_span){INT64_MAX / 4});
    update->request = gr_request_copy(&update->call.arena, request);
    update->as_command = as_command;
    if (ttl != NULL)
        update->ttl = gr_record_copy(&update->call.arena, ttl, false);
    gr_call_account(node, &update->call);
    struct gr_get_options options = {
        .r = request->r,
        .pr = request->pr,
        .scope = request->scope,
        .anyhow = true, // update-2
        .timeout = timeout_or(request->timeout, node->config.read_timeout),
    };
    options.scope.all = all;
    struct gr_asker inner = {.kind = GR_ASKER_HERE,
        .told = on_read,
        .call = update->call.id,
        .waits_until = asker->waits_until,
        .timed = asker->timed};
    if (request->verb == GR_VERB_SET) { // missed-4
        options.timeout.ns = asker->waits_until.ns - node->now.ns;
        options.bare = options.background = inner.timed = true;
    }
    gr_get_start(node, &inner, &update->request.key, &options);
}

struct gr_request gr_update_request(const struct gr_node *node, const struct gr_put *put)
{
    const struct gr_write *write = &put->write;
    const struct gr_increment *count = write->count;
    struct gr_request request = {.ticket = put->call.asker.ticket,
        .op = GR_OP_UPDATE,
        .verb = count == NULL ? GR_VERB_SET : GR_VERB_ADD,
        .id = write->id,
        .key = put->key,
        .value = write->value,
        .has_metadata = write->has_metadata,
        .expires = write->expires,
        .default_ttl_s = write->default_ttl_s,
        .r = node->config.r,
        .w = write->w,
        .pw = write->pw,
        .dw = write->dw,
        .timeout.ns = put->call.asker.timed ? put->timeout.ns : 0};
    if (count == NULL)
        return request;
    request.scope =
        (struct gr_scope){.type = GR_TYPE_HASH, .name = &count->field, .count = count->of_field};
    request.add = count->add;
    request.amount = count->amount;
    request.once = count->once;
    return request;
}

// update-4. The read quorum is the smallest that overlaps the write's.
static void read_before_set(struct gr_node *node, const struct gr_put *put)
{
    const struct gr_asker *asker = &put->call.asker;
    struct gr_request request = gr_update_request(node, put);
    gr_assert(put->write.plain && request.w <= put->list.n);
    request.r = (uint8_t)(put->list.n - request.w + 1);
    if (gr_instant_reached(node->now, asker->waits_until) ||
        !gr_node_has_room(node, gr_request_bytes(&request)))
        start_set(node, asker, &request, &GR_RECORD_NOTHING, put->write.as_command);
    else
        start_read(node, asker, &request, true, put->write.as_command, NULL);
}

// update-1. Of a hash the field, and if that was not enough, all.
static bool read_first(struct gr_node *node, const struct gr_put *put)
{
    if (!gr_record_is_part(&put->write.shares))
        return false;
    gr_probe(&node->probes, GR_PROBE_COUNT_READ);
    struct gr_request request = gr_update_request(node, put);
    start_read(node, &put->call.asker, &request, true, put->write.as_command, NULL);
    return true;
}

// `read`: what R replicas show, or NULL.
static void start_add(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, const struct gr_record *read, gr_as_command as_command)
{
    struct gr_increment count = gr_update_increment(request);
    count.read = read != NULL;
    count.read_first = read_first;
    struct gr_write write = gr_update_write(node, request);
    write.count = &count;
    write.as_command = as_command; // update-3
    write.shares = read == NULL ? GR_RECORD_NOTHING : *read;
    put(node, asker, request, &write);
}

void gr_update_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, gr_as_command as_command)
{
    gr_assert(request->op == GR_OP_UPDATE);
    if (gr_update_is_plain(request)) {
        start_set(node, asker, request, NULL, as_command);
        return;
    }
    gr_assert(request->verb == GR_VERB_ADD);
    if (request->add == GR_ADD_TICKET)
        start_add(node, asker, request, NULL, NULL);
    else
        start_read(node, asker, request, request->scope.count == 0, as_command, NULL); // update-1
}

void gr_update_again(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, const struct gr_record *ttl)
{
    gr_assert(request->verb == GR_VERB_ADD && request->add != GR_ADD_TICKET);
    start_read(node, asker, request, request->scope.count == 0, NULL, ttl);
}
