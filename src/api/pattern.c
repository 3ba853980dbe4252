// The patterns of strict keys as cluster metadata, and as the bucket property `strict`.
//
//     key    a hash of the bucket and the glob
//     value  block bucket | block glob | varint horizon
//
//   pattern-1  Each pattern is a metadata entry of its own, because concurrent changes of one entry replace each
//       other. The version of that entry is the version of the pattern.
//   pattern-2  A later release may append to the value.
//   pattern-3  A word that looks like a boolean, such as `none`, is never taken for a glob.
//
// Owns: nothing.
#include "api/pattern.h"

#include "api/text.h"
#include "base/hash.h"

enum { VALUE_BYTES_MAX = GR_BUCKET_BYTES_MAX + GR_PATTERN_GLOB_BYTES_MAX + 32 };

const struct gr_pattern *gr_pattern_find(
    const struct gr_patterns *all, struct gr_bytes bucket, struct gr_bytes glob)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (gr_bytes_equal(all->entry[i].bucket, bucket) &&
            gr_bytes_equal(all->entry[i].glob, glob))
            return &all->entry[i];
    return NULL;
}

uint32_t gr_pattern_count(
    const struct gr_patterns *all, struct gr_bytes bucket, enum gr_pattern_state state)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < all->count; i++)
        count += gr_pattern_state(&all->entry[i]) == state &&
                 gr_bytes_equal(all->entry[i].bucket, bucket);
    return count;
}

struct gr_pattern gr_pattern_advance(const struct gr_pattern *pattern, enum gr_pattern_state state)
{
    struct gr_pattern next = *pattern;
    do
        next.version++;
    while (gr_pattern_state(&next) != state);
    return next;
}

const char *gr_pattern_read(struct gr_bytes text, struct gr_bytes *ret_glob)
{
    static const char *const booleans[] = {
        "", "yes", "no", "on", "off", "0", "1", "none", "null", "all"};
    static_assert(GR_PATTERN_GLOB_BYTES_MAX == 255, "the message names the limit");
    for (size_t i = 0; i < GR_COUNT(booleans); i++) // pattern-3
        if (gr_text_is(text, booleans[i]))
            return "true, false or a key pattern such as 'lock:*'";
    if (text.size > GR_PATTERN_GLOB_BYTES_MAX)
        return "true, false or a key pattern of at most 255 bytes";
    if (gr_text_is(text, "false") || gr_text_is(text, "default"))
        *ret_glob = gr_bytes(NULL, 0);
    else
        *ret_glob = gr_text_is(text, "true") ? gr_bytes_text(GR_PATTERN_ALL) : text;
    return NULL;
}

static uint64_t key_of(const struct gr_pattern *pattern)
{
    return gr_hash64(pattern->glob, gr_hash64(pattern->bucket, 0));
}

// pattern-1.
struct gr_fact gr_pattern_encode(struct gr_arena *arena, const struct gr_pattern *pattern)
{
    struct gr_writer out;
    gr_writer_init(&out, VALUE_BYTES_MAX);
    gr_write_block(&out, pattern->bucket);
    gr_write_block(&out, pattern->glob);
    gr_write_varint(&out, pattern->horizon);
    gr_assert(!out.bad);
    struct gr_bytes value = gr_arena_copy(arena, gr_writer_bytes(&out));
    gr_writer_deinit(&out);
    return gr_fact_make(GR_FACT_PATTERN, key_of(pattern), pattern->version, value);
}

bool gr_pattern_decode(const struct gr_fact *fact, struct gr_pattern *ret)
{
    struct gr_reader in = gr_reader_of(fact->value);
    struct gr_pattern pattern = {
        .bucket = gr_read_block(&in, GR_BUCKET_BYTES_MAX), .version = fact->version};
    pattern.glob = gr_read_block(&in, GR_PATTERN_GLOB_BYTES_MAX);
    pattern.horizon = gr_read_varint(&in); // pattern-2
    if (in.bad || pattern.bucket.size == 0 || pattern.glob.size == 0 ||
        pattern.horizon > UINT32_MAX || key_of(&pattern) != fact->key)
        return false;
    *ret = pattern;
    return true;
}
