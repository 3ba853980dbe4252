// Encoding and decoding of a page of keys, in PAGE and DUMPED. The rules of frame.c apply.
//
// Owns nothing.
#include "wire/peer/frame_inside.h"

enum {
    ENTRY_BYTES_MIN = 7, // bucket, key: a length and a byte each; no siblings, no context
};

GR_FRAME_WRITE(page)
{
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
        if (gr_record_is_part(&entry[i].record) && !entry[i].record.folder->rest.paged)
            gr_reader_fail(&in->reader);
    }
    m->entry = entry;
}
