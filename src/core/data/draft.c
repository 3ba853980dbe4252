// Provisional dots, and their replacement when a draft becomes a write (§4.4).
//
// A command's effect is a delta (change.c). A dot that is assigned and never written leaves a gap
// in every clock, so a delta is first built with a provisional dot. The deltas of a transaction on
// one key are merged into one draft. Sealing it replaces the provisional dots with real ones.
//
//   draft-1  Changes are numbered from 1 under an actor that no node has. A context therefore covers
//       all earlier changes with one entry.
//   draft-2  All changes of a draft get the same real dot. Each change replaces the siblings of its
//       row that it has seen, so no element has two siblings with a provisional dot of that kind. A copied
//       string can have several. Each further one gets a dot of its own.
//   draft-3  Each new share gets a dot of its own, because it is later sent without the write that
//       created it (folder-3). Its provisional dot has the actor that will hold it, and a counter
//       that no actor reaches.
//   draft-4  A provisional dot is never stored, and never leaves the core except in a draft.
//
// Owns: nothing. Results live in the caller's arena, and borrow from the draft.
#include "core/data/draft.h"

#include "core/data/folder.h"

static const struct gr_actor provisional = {UINT64_MAX, UINT64_MAX};
static const uint64_t share_base = (uint64_t)1 << 62;

struct gr_dot gr_draft_dot(uint64_t n)
{
    gr_assert(n > 0 && n < share_base);
    return (struct gr_dot){provisional, n};
}

struct gr_dot gr_draft_share_dot(struct gr_actor actor, uint32_t n)
{
    gr_assert(n > 0);
    return (struct gr_dot){actor, share_base + n};
}

static bool is_change(const struct gr_dot *dot)
{
    return gr_actor_compare(dot->actor, provisional) == 0;
}

static bool is_new_share(const struct gr_dot *dot)
{
    return !is_change(dot) && dot->counter > share_base;
}

bool gr_dot_is_provisional(const struct gr_dot *dot)
{
    return is_change(dot) || is_new_share(dot);
}

uint32_t gr_draft_shares(const struct gr_record *draft)
{
    uint32_t count = 0;
    for (struct gr_siblings all = {.of = draft}; gr_siblings_next(&all);)
        count += is_new_share(&all.at->dot);
    return count;
}

uint32_t gr_draft_further_siblings(const struct gr_record *draft)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i + 1 < draft->count; i++) // provisional dots sort last
        count += is_change(&draft->sibling[i].dot);
    return count;
}

bool gr_draft_is_sound(const struct gr_record *draft, struct gr_actor actor)
{
    uint32_t shares = gr_draft_shares(draft);
    for (struct gr_siblings all = {.of = draft}; gr_siblings_next(&all);) {
        const struct gr_dot *dot = &all.at->dot;
        if (all.in != NULL && is_change(dot) && all.next > 1 &&
            is_change(&all.at[-1].dot)) // draft-2
            return false;
        if (is_new_share(dot) && (!all.at->share || dot->counter - share_base > shares ||
                                     dot->actor.store != actor.store)) // locks-3
            return false;
    }
    const struct gr_context *context = &draft->context;
    bool named = (context->vv_count > 0 && is_change(&context->vv[context->vv_count - 1])) ||
                 (context->cloud_count > 0 && is_change(&context->cloud[context->cloud_count - 1]));
    bool only_shares = draft->count > 0 && gr_record_winner(draft) == NULL;
    return gr_record_is_sound(draft) && (named || only_shares || draft->folder != NULL);
}

// The real dots. Without `dot`, everything provisional is left out.
struct names {
    const struct gr_dot *dot, *share;
    uint32_t share_count;
};

// NULL: it is left out.
static const struct gr_dot *name_of(const struct names *names, const struct gr_dot *dot)
{
    if (is_change(dot))
        return names->dot;
    if (!is_new_share(dot))
        return dot;
    uint64_t n = dot->counter - share_base;
    return n <= names->share_count ? &names->share[n - 1] : NULL;
}

static bool is_sealed(const struct gr_context *context)
{
    for (uint32_t i = 0; i < context->cloud_count; i++)
        if (gr_dot_is_provisional(&context->cloud[i]))
            return false;
    return context->vv_count == 0 || !is_change(&context->vv[context->vv_count - 1]);
}

static struct gr_context seal_context(
    struct gr_arena *arena, const struct gr_context *context, const struct names *names)
{
    if (is_sealed(context))
        return *context;
    struct gr_dot *vv = gr_arena_array(arena, struct gr_dot, context->vv_count);
    struct gr_dot *cloud =
        gr_arena_array(arena, struct gr_dot, context->vv_count + context->cloud_count);
    uint32_t vv_count = 0, cloud_count = 0;
    for (uint32_t i = 0; i < context->vv_count; i++) {
        if (!is_change(&context->vv[i]))
            vv[vv_count++] = context->vv[i];
        else if (names->dot != NULL)
            cloud[cloud_count++] = *names->dot;
    }
    for (uint32_t i = 0; i < context->cloud_count; i++) {
        const struct gr_dot *dot = name_of(names, &context->cloud[i]);
        if (dot != NULL)
            cloud[cloud_count++] = *dot;
    }
    return gr_context_make(arena, vv, vv_count, cloud, cloud_count);
}

static struct gr_record seal_row(
    struct gr_arena *arena, const struct gr_record *row, const struct names *names)
{
    struct gr_sibling *sibling = gr_arena_array(arena, struct gr_sibling, row->count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < row->count; i++) {
        const struct gr_dot *dot = name_of(names, &row->sibling[i].dot);
        if (dot == NULL)
            continue;
        uint32_t at = count++;
        for (; at > 0 && gr_dot_compare(dot, &sibling[at - 1].dot) < 0; at--) // record-1
            sibling[at] = sibling[at - 1];
        sibling[at] = row->sibling[i];
        sibling[at].dot = *dot;
    }
    return (struct gr_record){.sibling = count > 0 ? sibling : NULL,
        .count = count,
        .context = seal_context(arena, &row->context, names)};
}

// wide_write-1. The shared elements themselves get their dots. Most have the context of the one before.
static void seal_in_place(const struct gr_folder *folder, const struct names *names)
{
    struct gr_arena spare = {0};
    struct gr_context before = GR_CONTEXT_NOTHING, sealed_before = GR_CONTEXT_NOTHING;
    for (uint32_t i = 0; i < folder->count; i++) {
        struct gr_record *row = (struct gr_record *)&folder->element[i].record;
        struct gr_record sealed = seal_row(
            &spare, &(struct gr_record){.sibling = row->sibling, .count = row->count}, names);
        gr_assert(sealed.count == row->count);
        for (uint32_t k = 0; k < row->count; k++)
            ((struct gr_sibling *)row->sibling)[k] = sealed.sibling[k];
        if (!gr_context_equal(&row->context, &before)) {
            before = row->context;
            sealed_before = seal_context(&spare, &before, names);
            sealed_before = gr_context_copy(&folder->shared->arena, &sealed_before);
        }
        row->context = sealed_before;
        gr_arena_clear(&spare);
    }
    gr_arena_deinit(&spare);
}

static struct gr_record seal(
    struct gr_arena *arena, const struct gr_record *draft, const struct names *names)
{
    gr_assert(!gr_record_is_part(draft)); // folder-3
    struct gr_record sealed = seal_row(arena, draft, names);
    uint32_t count = gr_record_elements(draft);
    if (count == 0)
        return sealed;
    if (draft->folder->shared != NULL && names->dot != NULL) {
        seal_in_place(draft->folder, names);
        sealed.folder = draft->folder;
        return sealed;
    }
    struct gr_element *element = gr_arena_array(arena, struct gr_element, count);
    for (uint32_t i = 0; i < count; i++) {
        element[i] = draft->folder->element[i];
        element[i].record = seal_row(arena, &element[i].record, names);
    }
    sealed.folder = gr_folder_make(arena, element, count, NULL);
    return sealed;
}

struct gr_record gr_draft_seal(struct gr_arena *arena, const struct gr_record *draft,
    const struct gr_dot *dot, const struct gr_dot *share, uint32_t share_count)
{
    gr_assert(!gr_dot_is_provisional(dot)); // draft-4
    return seal(arena, draft, &(struct names){dot, share, share_count});
}

struct gr_record gr_draft_name_siblings(
    struct gr_arena *arena, const struct gr_record *draft, const struct gr_dot *dot)
{
    struct gr_record named = *draft;
    struct gr_sibling *sibling = gr_arena_array(arena, struct gr_sibling, draft->count);
    for (uint32_t i = 0; i < draft->count; i++) {
        sibling[i] = draft->sibling[i];
        if (i + 1 == draft->count || !is_change(&sibling[i].dot))
            continue;
        named.context = gr_context_with(arena, &named.context, dot);
        sibling[i].dot = *dot++;
    }
    named.sibling = sibling;
    return named;
}

struct gr_record gr_draft_known(struct gr_arena *arena, const struct gr_record *draft)
{
    return seal(arena, draft, &(struct names){0});
}
