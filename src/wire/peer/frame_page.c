// Encoding and decoding of a page of keys, in PAGE and DUMPED, and of its filter. The rules of frame.c apply.
//
// Owns nothing.
#include "wire/peer/frame_inside.h"

enum {
    ENTRY_BYTES_MIN = 7, // bucket, key: a length and a byte each; no siblings, no context
    // Precedes the filter of a SCAN, and the skipped keys of a PAGE. No context begins with it.
    LISTING = (1 << 21) - 7,
};

static bool read_mark(struct gr_field_in *in)
{
    struct gr_reader ahead = in->reader;
    if (gr_read_varint(&ahead) != LISTING)
        return false;
    in->reader = ahead;
    return true;
}

static void write_text(struct gr_field_out *out, struct gr_bytes text)
{
    gr_write_varint(out->writer, text.size);
    gr_write_bytes(out->writer, text);
}

void gr_frame_write_listing(struct gr_field_out *out, const struct gr_listing *listing)
{
    gr_write_varint(out->writer, LISTING);
    gr_write_u8(out->writer, listing->summarizes);
    write_text(out, listing->bucket);
    write_text(out, listing->pattern);
}

void gr_frame_read_listing(struct gr_field_in *in, struct gr_listing *ret)
{
    if (!read_mark(in))
        gr_reader_fail(&in->reader);
    ret->summarizes = gr_field_read_u8(in, 1);
    ret->bucket = gr_read_bytes(&in->reader, gr_field_read_varint(in, GR_BUCKET_BYTES_MAX));
    ret->pattern = gr_read_bytes(&in->reader, gr_field_read_varint(in, GR_PATTERN_BYTES_MAX));
}

GR_FRAME_WRITE(page)
{
    if (m->bare) {
        gr_write_varint(out->writer, LISTING);
        gr_write_varint(out->writer, m->skipped.keys);
        gr_write_varint(out->writer, m->skipped.unmatched);
    }
    gr_field_write_context(out, &m->context);
    gr_write_varint(out->writer, m->cursor);
    gr_field_spend(out, m->entry_count);
    gr_write_varint(out->writer, m->entry_count);
    for (uint32_t i = 0; i < m->entry_count && !out->writer->bad; i++) {
        gr_field_write_key(out, &m->entry[i].key);
        gr_field_write_record(out, &m->entry[i].record, false);
    }
}

GR_FRAME_READ(page)
{
    m->bare = m->type == GR_MSG_PAGE && read_mark(in);
    if (m->bare) {
        m->skipped.keys = (uint32_t)gr_field_read_varint(in, GR_FRAME_ITEMS_MAX);
        m->skipped.unmatched = (uint32_t)gr_field_read_varint(in, m->skipped.keys);
    }
    m->context = gr_field_read_context(in);
    m->cursor = gr_field_read_varint(in, GR_CURSOR_END);
    m->entry_count = gr_field_read_count(in, ENTRY_BYTES_MIN);
    if (m->entry_count == 0)
        return;
    struct gr_entry *entry = gr_arena_array(in->arena, struct gr_entry, m->entry_count);
    for (uint32_t i = 0; i < m->entry_count && !in->reader.bad; i++) {
        entry[i].key = gr_field_read_key(in);
        in->parts = true;
        entry[i].record = gr_field_read_record(in, GR_FIELD_VALUES_ANY);
        if (!m->bare && gr_listing_is_summary(&entry[i].record))
            gr_reader_fail(&in->reader);
    }
    m->entry = entry;
}
