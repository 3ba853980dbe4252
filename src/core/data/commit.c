// Copies a commit.
//
// Owns: nothing.
#include "core/data/commit.h"

struct gr_commit gr_commit_copy(struct gr_arena *arena, const struct gr_commit *commit)
{
    struct gr_commit copy = *commit;
    uint32_t *other =
        commit->other_count == 0 ? nullptr : gr_arena_array(arena, uint32_t, commit->other_count);
    for (uint32_t i = 0; i < commit->other_count; i++)
        other[i] = commit->other[i];
    struct gr_prepared_write *write =
        commit->write_count == 0
            ? nullptr
            : gr_arena_array(arena, struct gr_prepared_write, commit->write_count);
    for (uint32_t i = 0; i < commit->write_count; i++) {
        write[i] = commit->write[i];
        write[i].key = gr_key_copy(arena, &write[i].key);
        write[i].draft = gr_record_copy(arena, &write[i].draft, false);
    }
    copy.other = other;
    copy.write = write;
    return copy;
}
