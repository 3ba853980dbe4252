// Encoding and decoding of a page of keys, and of the requests for one. The rules of frame.c apply.
//
// Owns nothing.
#include "wire/peer/frame_inside.h"

enum {
    ENTRY_BYTES_MIN = 7, // bucket, key: a length and a byte each; no siblings, no context
    // Precedes the filter of a SCAN, and the skipped keys of a PAGE. No context begins with it.
    LISTING = (1 << 21) - 7,
    SUMMARIZES = 1, // flags of a SCAN
    HAS_SUM = 2,
    SAME = GR_FRAME_ITEMS_MAX + 1, // in place of the skipped keys of a PAGE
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

GR_FRAME_WRITE(scan)
{
    const struct gr_msg_scan *scan = &m->scan;
    gr_write_varint(out->writer, LISTING);
    gr_write_u8(out->writer, scan->listing.summarizes * SUMMARIZES | scan->has_sum * HAS_SUM);
    if (scan->has_sum) {
        gr_write_u64(out->writer, scan->sum.low);
        gr_write_u64(out->writer, scan->sum.high);
    }
    write_text(out, scan->listing.bucket);
    write_text(out, scan->listing.pattern);
    gr_write_varint(out->writer, scan->partition);
    gr_write_varint(out->writer, scan->cursor);
    gr_write_varint(out->writer, scan->limit);
}

GR_FRAME_READ(scan)
{
    struct gr_msg_scan *scan = &m->scan;
    if (!read_mark(in))
        gr_reader_fail(&in->reader);
    uint8_t flags = gr_field_read_u8(in, SUMMARIZES | HAS_SUM);
    scan->listing.summarizes = flags & SUMMARIZES;
    scan->has_sum = flags & HAS_SUM;
    if (scan->has_sum) {
        scan->sum.low = gr_read_u64(&in->reader);
        scan->sum.high = gr_read_u64(&in->reader);
    }
    scan->listing.bucket =
        gr_read_bytes(&in->reader, gr_field_read_varint(in, GR_BUCKET_BYTES_MAX));
    scan->listing.pattern =
        gr_read_bytes(&in->reader, gr_field_read_varint(in, GR_PATTERN_BYTES_MAX));
    scan->partition = (uint32_t)gr_field_read_varint(in, GR_PARTITIONS_MAX - 1);
    scan->cursor = gr_field_read_varint(in, GR_CURSOR_END);
    scan->limit = (uint32_t)gr_field_read_varint(in, UINT32_MAX);
}

// Its third field is a limit, which no node uses.
GR_FRAME_WRITE(dump)
{
    gr_write_varint(out->writer, m->dump.partition);
    gr_write_varint(out->writer, m->dump.cursor);
    gr_write_varint(out->writer, 0);
}

GR_FRAME_READ(dump)
{
    m->dump.partition = (uint32_t)gr_field_read_varint(in, GR_PARTITIONS_MAX - 1);
    m->dump.cursor = gr_field_read_varint(in, GR_CURSOR_END);
    (void)gr_field_read_varint(in, UINT32_MAX);
}

static void write_keys(struct gr_field_out *out, const struct gr_key_page *page)
{
    gr_field_write_context(out, &page->fill);
    gr_write_varint(out->writer, page->end);
    gr_field_spend(out, page->entry_count);
    gr_write_varint(out->writer, page->entry_count);
    for (uint32_t i = 0; i < page->entry_count && !out->writer->bad; i++) {
        gr_field_write_key(out, &page->entry[i].key);
        gr_field_write_record(out, &page->entry[i].record, false);
    }
}

static void read_keys(struct gr_field_in *in, bool allows_summaries, struct gr_key_page *ret)
{
    ret->fill = gr_field_read_context(in);
    ret->end = gr_field_read_varint(in, GR_CURSOR_END);
    ret->entry_count = gr_field_read_count(in, ENTRY_BYTES_MIN);
    if (ret->entry_count == 0)
        return;
    struct gr_entry *entry = gr_arena_array(in->arena, struct gr_entry, ret->entry_count);
    for (uint32_t i = 0; i < ret->entry_count && !in->reader.bad; i++) {
        entry[i].key = gr_field_read_key(in);
        in->parts = true;
        entry[i].record = gr_field_read_record(in, GR_FIELD_VALUES_ANY);
        if (!allows_summaries && gr_listing_is_summary(&entry[i].record))
            gr_reader_fail(&in->reader);
    }
    ret->entry = entry;
}

GR_FRAME_WRITE(page)
{
    if (m->page.has_skipped) {
        gr_write_varint(out->writer, LISTING);
        gr_write_varint(out->writer, m->page.is_same ? SAME : m->page.skipped.keys);
        gr_write_varint(out->writer, m->page.skipped.unmatched);
    }
    write_keys(out, &m->page.keys);
}

GR_FRAME_READ(page)
{
    struct gr_msg_page *page = &m->page;
    page->has_skipped = read_mark(in);
    if (page->has_skipped) {
        uint32_t keys = (uint32_t)gr_field_read_varint(in, SAME);
        page->is_same = keys == SAME;
        page->skipped.keys = page->is_same ? 0 : keys;
        page->skipped.unmatched = (uint32_t)gr_field_read_varint(in, page->skipped.keys);
    }
    read_keys(in, page->has_skipped, &page->keys);
}

GR_FRAME_WRITE(dumped)
{
    write_keys(out, &m->dumped);
}

GR_FRAME_READ(dumped)
{
    read_keys(in, false, &m->dumped);
}
