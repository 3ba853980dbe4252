// A plain SET, which the receiving node coordinates (§5).
//
// It is a single put that replaces everything known to the owner that assigns its dot. All other
// updates are commands, which run at the key's coordinator (command/command.h).
//
//   update-1  An owner that may have missed writes (missed-1) has the key read before it assigns the dot of a
//       plain SET. The SET also replaces what was read. It proceeds if the read fails or its time ends.
//
// Owns: the request of a SET that waits for its read, in the call's arena.
#include "core/request/coordinate.h"

// An update that waits for its read.
struct gr_update {
    struct gr_call call;
    struct gr_request request;
    gr_as_command as_command;
};

static void read_before_set(struct gr_node *node, const struct gr_put *put);

struct gr_write gr_update_write(struct gr_node *node, const struct gr_request *request)
{
    struct gr_request_id id = gr_node_request_id(node, request->id);
    return (struct gr_write){
        .id = id, .origin.id = id, .w = request->w, .pw = request->pw, .dw = request->dw};
}

// update-1. `read` is NULL if no read has been tried.
static void start_set(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, const struct gr_record *read, gr_as_command as_command)
{
    struct gr_write write = gr_update_write(node, request);
    write.origin.time = gr_node_hybrid(
        node, read == NULL ? 0 : GR_MAX(gr_record_time_max(read), gr_folder_census(read).written));
    write.expires = request->expires;
    write.ttl_from = request->ttl_from;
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
    gr_held_put_start(node, asker, &request->key, &write,
        request->timeout.ns > 0 ? request->timeout : node->config.write_timeout);
}

static void on_read(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_result *read, bool settled)
{
    (void)settled;
    struct gr_update *update = gr_call_find(node, GR_CALL_UPDATE, asker->call);
    gr_assert(update != NULL);
    const struct gr_record *seen = read->err == GR_OK ? read->merged : &GR_RECORD_NOTHING;
    gr_node_emit_read(
        node, &(struct gr_command){.request = update->request}, &seen->context, read->primaries);
    start_set(node, &update->call.asker, &update->request, seen, update->as_command);
    gr_call_free(node, &update->call);
}

static void start_read(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, gr_as_command as_command)
{
    gr_assert(asker->kind == GR_ASKER_CLIENT);
    struct gr_update *update =
        gr_call_new(node, GR_CALL_UPDATE, sizeof *update, asker, (struct gr_span){INT64_MAX / 4});
    update->request = gr_request_copy(&update->call.arena, request);
    update->as_command = as_command;
    gr_call_account(node, &update->call);
    struct gr_get_options options = {
        .r = request->r,
        .pr = request->pr,
        .scope = GR_SCOPE_ALL,
        .anyhow = true,
        .bare = true,
        .background = true,
        .timeout.ns = asker->waits_until.ns - node->now.ns, // missed-4
    };
    struct gr_asker inner = {.kind = GR_ASKER_HERE,
        .told = on_read,
        .call = update->call.id,
        .waits_until = asker->waits_until,
        .timed = true};
    gr_get_start(node, &inner, &update->request.key, &options);
}

struct gr_request gr_update_request(const struct gr_node *node, const struct gr_put *put)
{
    const struct gr_write *write = &put->write;
    return (struct gr_request){.ticket = put->call.asker.ticket,
        .op = GR_OP_UPDATE,
        .verb = GR_VERB_SET,
        .id = write->id,
        .key = put->key,
        .value = write->value,
        .has_metadata = write->has_metadata,
        .expires = write->expires,
        .ttl_from = write->ttl_from,
        .default_ttl_s = write->default_ttl_s,
        .r = node->config.r,
        .w = write->w,
        .pw = write->pw,
        .dw = write->dw,
        .timeout.ns = put->call.asker.timed ? put->timeout.ns : 0};
}

// update-1. The read quorum is the smallest that overlaps the write's.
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
        start_read(node, asker, &request, put->write.as_command);
}

void gr_update_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, gr_as_command as_command)
{
    gr_assert(request->op == GR_OP_UPDATE && gr_update_is_plain(request));
    start_set(node, asker, request, NULL, as_command);
}
