// Updates a large collection in the cluster without copying it whole.
#ifndef GR_BIN_IMPORT_PATCH_H
#define GR_BIN_IMPORT_PATCH_H

#include "bin/import/import.h"

struct gr_patch {
    struct gr_source *source;
    struct gr_shard *shard;
    const struct gr_keyset_item *item; // with GR_COPY_ELEMENTS
    struct gr_rdb_key key;             // as the source has it
    int64_t page_items;                // that may be requested at a time
    struct gr_pipe *from, *to;         // set by gr_patch; both have selected the key's database
};

// False: the key must be copied whole. Nothing is printed, because that copy meets any lasting failure again.
bool gr_patch(struct gr_patch *patch);
// patch_list.c. Likewise, for the elements of a list.
bool gr_patch_list(const struct gr_patch *patch);

// One command on a pipe of the patch, which never reconnects. NULL: it has failed.
static inline const struct gr_reply *gr_patch_call(
    struct gr_pipe *pipe, const struct gr_bytes *word, size_t count)
{
    gr_pipe_add(pipe, word, count);
    const struct gr_reply *reply = gr_pipe_flush(pipe) ? gr_pipe_reply(pipe) : NULL;
    return reply != NULL && reply->type != GR_REPLY_ERROR ? reply : NULL;
}

#endif
