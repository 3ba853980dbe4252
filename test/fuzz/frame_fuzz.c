// A frame's body, in either version: whatever decodes must encode, and that must decode to the same
// again. The same bytes are also tried as a stream.
//
// What a frame of the older version says can be said in the newer one too, and there means the
// same: that is what lets a node pass on what it heard from a node that is not upgraded yet.
#include <string.h>

#include "core/data/draft.h"
#include "wire/peer/frame.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void encode(struct gr_writer *out, uint8_t version, const struct gr_message *m)
{
    gr_writer_init(out, GR_FRAME_BYTES_MAX);
    gr_frame_encode(out, version, m);
    gr_assert(!out->bad);
}

// Says it in that version, hears it, and says it again: the same bytes.
static void check(struct gr_arena *arena, uint8_t version, const struct gr_message *m)
{
    struct gr_bytes body;
    size_t consumed;
    struct gr_message again;
    struct gr_writer one, two;
    encode(&one, version, m);
    gr_assert(gr_frame_split(gr_writer_bytes(&one), GR_FRAME_BYTES_MAX, &body, &consumed) == GR_OK);
    gr_assert(consumed == one.size);
    gr_assert(gr_frame_decode(body, version, arena, &again) == GR_OK);
    encode(&two, version, &again);
    gr_assert(gr_bytes_equal(gr_writer_bytes(&one), gr_writer_bytes(&two)));
    gr_writer_deinit(&one);
    gr_writer_deinit(&two);
}

// A draft that a coordinator accepts becomes a valid write.
static void check_draft(struct gr_arena *arena, const struct gr_record *draft)
{
    struct gr_dot dot = {{1, 1}, (uint64_t)1 << 61};
    if (!gr_draft_is_sound(draft, dot.actor))
        return;
    uint32_t count = gr_draft_shares(draft);
    struct gr_dot *share = gr_arena_array(arena, struct gr_dot, count);
    for (uint32_t i = 0; i < count; i++)
        share[i] = (struct gr_dot){dot.actor, dot.counter + 1 + i};
    struct gr_record write = gr_draft_seal(arena, draft, &dot, share, count);
    gr_assert(gr_record_is_write(&write, &dot));
}

// All messages of a body, said again in one turn, are heard as they were.
static void check_turn(struct gr_arena *arena, struct gr_bytes body)
{
    struct gr_frame_messages from = {.left = body, .version = GR_FRAME_VERSION};
    struct gr_frame_open frame = {0};
    struct gr_message m;
    struct gr_writer one, two;
    gr_writer_init(&one, GR_FRAME_BYTES_MAX);
    gr_writer_init(&two, GR_FRAME_BYTES_MAX);
    while (gr_frame_next(&from, arena, &m) == GR_OK)
        gr_frame_add(&one, &frame, GR_FRAME_VERSION, &m);
    gr_frame_close(&one, &frame);
    size_t consumed;
    from = (struct gr_frame_messages){.version = GR_FRAME_VERSION};
    for (struct gr_bytes left = gr_writer_bytes(&one); left.size > 0;
        left = gr_bytes(left.data + consumed, left.size - consumed)) {
        from = (struct gr_frame_messages){.version = GR_FRAME_VERSION};
        gr_assert(gr_frame_split(left, GR_FRAME_BYTES_MAX, &from.left, &consumed) == GR_OK);
        while (gr_frame_next(&from, arena, &m) == GR_OK)
            gr_frame_add(&two, &frame, GR_FRAME_VERSION, &m);
        gr_assert(from.left.size == 0);
    }
    gr_frame_close(&two, &frame);
    gr_assert(gr_bytes_equal(gr_writer_bytes(&one), gr_writer_bytes(&two)));
    gr_writer_deinit(&one);
    gr_writer_deinit(&two);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct gr_bytes body;
    size_t consumed;
    if (gr_frame_split(gr_bytes(data, size), GR_FRAME_BYTES_MAX, &body, &consumed) == GR_OK)
        gr_assert(consumed <= size);
    struct gr_arena arena = {0};
    check_turn(&arena, gr_bytes(data, size));
    gr_arena_clear(&arena);
    for (uint8_t version = GR_FRAME_VERSION_MIN; version <= GR_FRAME_VERSION; version++) {
        struct gr_message m;
        if (gr_frame_decode(gr_bytes(data, size), version, &arena, &m) != GR_OK)
            continue;
        for (uint8_t said = version; said <= GR_FRAME_VERSION; said++)
            check(&arena, said, &m);
        if (m.type == GR_MSG_COMMAND)
            check_draft(&arena, &m.command->draft);
        gr_arena_clear(&arena);
    }
    gr_arena_deinit(&arena);
    return 0;
}
