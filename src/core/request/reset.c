// Resets the increments that a plain SET has missed (§4.4).
//
// A plain SET resets the shares on the owner that assigns its dot (counter-2). That owner may not
// have received an increment that was already acknowledged. The increment would then count on top
// of the new value. The SET reaches W replicas, and one of them has the increment.
//
//   reset-1  A replica that stores a value reports the shares that still count and were last
//       incremented before that value's timestamp (replica/answer.c). An increment that has seen the
//       value has a later timestamp (put-3), so it is never reported.
//   reset-2  The node that coordinates a plain SET resets the reported shares with a second write.
//       It replies to the client when that write has ended.
//   reset-3  The outcome of the SET does not depend on the second write. If that fails, the
//       increments count as concurrent with the SET.
//   reset-4  If fewer than W owners have acknowledged the SET, and no majority, the others can report after the
//       reply. The put is kept until they have answered, or until its timeout.
//   reset-5  The report is sent before the replica syncs, and each acknowledgement repeats it. No vote can
//       therefore count whose report was lost.
//
// Owns: nothing. The second write is a put of its own.
#include "core/data/draft.h"
#include "core/request/sloppy_send.h"

static void on_reset(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_result *reset, bool settled)
{
    (void)reset, (void)settled; // reset-3
    struct gr_put *put = gr_call_find(node, GR_CALL_PUT, asker->call);
    if (put == NULL)
        return;
    gr_assert(put->resets > 0);
    put->resets--;
    gr_put_count_votes(node, put);
}

static void ignore_acks(
    struct gr_node *node, const struct gr_asker *asker, uint8_t acks, uint8_t durable, bool settled)
{
    (void)node, (void)asker, (void)acks, (void)durable, (void)settled;
}

// reset-2.
void gr_reset_on_report(
    struct gr_node *node, struct gr_put *put, uint16_t peer, const struct gr_record *reported)
{
    if (!put->write.plain || put->state != GR_PUT_SENT || put->released ||
        !GR_RULE(node, SET_MISSES))
        return;
    struct gr_asked *asked = gr_sloppy_find(put, peer);
    if (asked == NULL || asked->has_reported) // reset-5
        return;
    asked->has_reported = true;
    struct gr_arena *arena = &node->scratch;
    struct gr_record shares = gr_counter_before(arena, reported, put->write.origin.time);
    if (shares.count == 0)
        return;
    gr_probe(&node->probes, GR_PROBE_PUT_RESET);
    struct gr_write write = {.w = put->write.w,
        .pw = put->write.pw,
        .dw = put->write.dw,
        .draft = gr_counter_reset(arena, &shares, put->write.origin.time)};
    struct gr_dot own = gr_draft_dot(1);
    write.draft.context = gr_context_make(arena, NULL, 0, &own, 1);
    for (uint32_t i = 0; i < shares.count; i++)
        write.draft.context = gr_context_with(arena, &write.draft.context, &shares.sibling[i].dot);
    struct gr_asker asker = {
        .kind = GR_ASKER_HERE, .told = on_reset, .later = ignore_acks, .call = put->call.id};
    put->resets++;
    gr_put_start(node, &asker, &put->key, &write, put->timeout);
}
