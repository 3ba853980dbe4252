// Staged membership changes, and the merge of changes staged concurrently. See stage.h.
//
// The staged changes are gossiped as one versioned value (struct gr_sheet). It has the intended
// members, the intended replication factor, and a description (`what`) with one entry per change,
// such as "join n4, N to 5".
//
//   stage-1  Members are sorted by ascending id. A member that is decommissioned or removed stays
//       in the list, marked `out`, so that the resulting layout can name it as a previous owner.
//   stage-2  A change without effect is rejected, so the staged changes list only real differences.
//   stage-3  The replication factor N is at most the number of members that own data. A
//       decommission that is staged later can violate this. Planning then fails (gr_layout_plan).
//   stage-4  Each change appends one entry to the description and increments the version. The
//       version minus the number of entries is therefore the version of the empty sheet on which
//       the changes were staged: the sheet's base. Two sheets conflict if they have the same base
//       and neither has all entries of the other. Every node that sees both computes the same
//       merge: it takes the sheet whose description sorts first and appends the missing changes, as
//       if they had been staged later.
//   stage-5  A cancel or a commit produces an empty sheet with the next version, which is the base
//       of later changes. Of the changes on older bases, it has seen those up to the preceding
//       version and no later ones. The later ones are staged again, on top of the current state, by
//       the node that acknowledged them to the operator (`answers`).
//
// Source: §4.8.1. Owns: nothing. Limits: GR_MEMBERS_MAX members, and a description of
// GR_LAYOUT_WHAT_BYTES.
#include "core/placement/stage.h"

#include <string.h>

struct gr_staged gr_stage_begin(struct gr_arena *arena, const struct gr_layout *layout)
{
    gr_assert(layout->step_count > 0);
    struct gr_staged staged = {.parent = layout->step[layout->step_count - 1].hash, .n = layout->n};
    struct gr_layout_member *member =
        gr_arena_array(arena, struct gr_layout_member, layout->member_count);
    for (uint16_t i = 0; i < layout->member_count; i++)
        if (!layout->member[i].out)
            member[staged.member_count++] = layout->member[i];
    staged.member = member;
    gr_assert(staged.member_count >= staged.n);
    return staged;
}

// ---- words -----------------------------------------------------------------------------------

static bool add_text(char what[GR_LAYOUT_WHAT_BYTES], const char *text)
{
    size_t had = strlen(what), size = strlen(text);
    gr_assert(had < GR_LAYOUT_WHAT_BYTES);
    if (had + size >= GR_LAYOUT_WHAT_BYTES)
        return false;
    memcpy(what + had, text, size + 1);
    return true;
}

static bool add_number(char what[GR_LAYOUT_WHAT_BYTES], uint32_t number)
{
    char digits[11] = {0};
    int at = 10;
    do {
        digits[--at] = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    return add_text(what, digits + at);
}

static const char *const verb[] = {[GR_CHANGE_JOIN] = "join ",
    [GR_CHANGE_LEAVE] = "leave ",
    [GR_CHANGE_REMOVE] = "remove ",
    [GR_CHANGE_WEIGHT] = "weight ",
    [GR_CHANGE_MOVE] = "move "};

static bool add_words(char what[GR_LAYOUT_WHAT_BYTES], const struct gr_change *change)
{
    gr_assert((size_t)change->op < GR_COUNT(verb));
    bool fits = (what[0] == '\0' || add_text(what, ", ")) && add_text(what, verb[change->op]) &&
                add_text(what, change->card->name);
    if (change->accepts_loss)
        fits = fits && add_text(what, GR_STAGE_ACCEPTS_LOSS);
    if (change->op == GR_CHANGE_WEIGHT)
        fits = fits && add_text(what, " to ") && add_number(what, change->weight);
    if (change->op == GR_CHANGE_MOVE)
        fits =
            fits && add_text(what, " to site ") && add_text(what, change->site) &&
            (change->rack[0] == '\0' || (add_text(what, " rack ") && add_text(what, change->rack)));
    return fits;
}

// ---- members ---------------------------------------------------------------------------------

static void set_text(char ret[GR_NAME_BYTES_MAX + 1], const char *text)
{
    size_t size = strlen(text);
    gr_assert(size <= GR_NAME_BYTES_MAX);
    memset(ret, 0, GR_NAME_BYTES_MAX + 1);
    memcpy(ret, text, size + 1);
}

static bool is_text(const char *a, const char *b)
{
    return gr_bytes_equal(gr_bytes_text(a), gr_bytes_text(b));
}

// What joins is as its card says.
static enum gr_stage_fault join(struct gr_layout_member *member, const struct gr_change *change)
{
    const struct gr_card *card = change->card;
    if (!member->out && member->id != 0)
        return GR_STAGE_IN;
    *member = (struct gr_layout_member){.id = gr_member_id(gr_bytes_text(card->name)),
        .weight = change->weight != 0 ? change->weight : card->weight};
    gr_assert(member->weight > 0 && member->weight <= GR_WEIGHT_MAX);
    set_text(member->name, card->name);
    set_text(member->host, card->host);
    set_text(member->rack, card->rack);
    set_text(member->site, card->site);
    return GR_STAGE_OK;
}

static enum gr_stage_fault alter(struct gr_layout_member *member, const struct gr_change *change)
{
    switch (change->op) {
    case GR_CHANGE_JOIN:
        return join(member, change);
    case GR_CHANGE_LEAVE:
    case GR_CHANGE_REMOVE:
        member->out = true;
        member->gone = change->op == GR_CHANGE_REMOVE;
        member->store = member->gone ? change->store : 0;
        return GR_STAGE_OK;
    case GR_CHANGE_WEIGHT:
        gr_assert(change->weight > 0 && change->weight <= GR_WEIGHT_MAX);
        if (member->weight == change->weight)
            return GR_STAGE_UNCHANGED;
        member->weight = change->weight;
        return GR_STAGE_OK;
    case GR_CHANGE_MOVE:
        if (is_text(member->site, change->site) && is_text(member->rack, change->rack))
            return GR_STAGE_UNCHANGED;
        set_text(member->site, change->site);
        set_text(member->rack, change->rack);
        return GR_STAGE_OK;
    }
    gr_unreachable("a change");
}

enum gr_stage_fault gr_stage_change(struct gr_arena *arena, const struct gr_staged *staged,
    const struct gr_change *change, struct gr_staged *ret)
{
    uint64_t id = gr_member_id(gr_bytes_text(change->card->name));
    uint16_t count = staged->member_count, at = 0;
    while (at < count && staged->member[at].id < id)
        at++;
    bool known = at < count && staged->member[at].id == id;
    bool joins = change->op == GR_CHANGE_JOIN;
    // Who has left before, or was never in the ring, may be removed all the same.
    bool removed = change->op == GR_CHANGE_REMOVE && !(known && staged->member[at].gone);
    if (!joins && !removed && (!known || staged->member[at].out))
        return GR_STAGE_OUT;
    if (!known && count == GR_MEMBERS_MAX)
        return GR_STAGE_TOO_MANY;
    struct gr_staged next = *staged;
    if (!add_words(next.what, change))
        return GR_STAGE_TOO_LONG;
    struct gr_layout_member *member = gr_arena_array(arena, struct gr_layout_member, count + 1u);
    memcpy(member, staged->member, at * sizeof *member);
    memcpy(member + at + !known, staged->member + at, (size_t)(count - at) * sizeof *member);
    if (!known)
        member[at] = (struct gr_layout_member){.id = 0};
    if (!known && !joins) {
        (void)join(&member[at], &(struct gr_change){.card = change->card});
        member[at].out = true;
    }
    enum gr_stage_fault fault = alter(&member[at], change);
    gr_assert(member[at].id == id);
    gr_assert(at == 0 || member[at - 1].id < id); // stage-1
    gr_assert(at + known == count || id < member[at + 1].id);
    next.member = member;
    next.member_count = (uint16_t)(count + !known);
    gr_assert(next.member_count <= GR_MEMBERS_MAX);
    if (fault == GR_STAGE_OK)
        *ret = next;
    return fault;
}

// ---- N ---------------------------------------------------------------------------------------

uint16_t gr_stage_owners(const struct gr_staged *staged)
{
    uint16_t owners = 0;
    for (uint16_t i = 0; i < staged->member_count; i++)
        owners += !staged->member[i].out && staged->member[i].weight > 0;
    return owners;
}

static const char words_of_n[] = "N to ";

enum gr_stage_fault gr_stage_n(
    const struct gr_staged *staged, uint8_t n, uint8_t r, uint8_t w, struct gr_staged *ret)
{
    gr_assert(n > 0 && n <= GR_REPLICAS_MAX && r <= n && w <= n);
    if (n == staged->n && r == staged->r && w == staged->w)
        return GR_STAGE_UNCHANGED; // stage-2
    if (n > gr_stage_owners(staged))
        return GR_STAGE_TOO_FEW;
    struct gr_staged next = *staged;
    next.n = n;
    next.r = r;
    next.w = w;
    if ((next.what[0] != '\0' && !add_text(next.what, ", ")) || !add_text(next.what, words_of_n) ||
        !add_number(next.what, n) ||
        (r != 0 && (!add_text(next.what, " and R to ") || !add_number(next.what, r))) ||
        (w != 0 && (!add_text(next.what, " and W to ") || !add_number(next.what, w))))
        return GR_STAGE_TOO_LONG;
    *ret = next;
    return GR_STAGE_OK;
}

// At the beginning of a change: a member may be called N.
bool gr_stage_says_n(const char *what)
{
    size_t size = sizeof words_of_n - 1;
    for (size_t i = 0; what[i] != '\0'; i++) {
        size_t same = 0;
        while (same < size && what[i + same] == words_of_n[same])
            same++;
        if (same == size && (i == 0 || (i > 1 && what[i - 1] == ' ' && what[i - 2] == ',')))
            return true;
    }
    return false;
}

// ---- two at once -----------------------------------------------------------------------------

// Takes the first change, "join n4", from *rest. False: there is none.
static bool next_words(const char **rest, struct gr_bytes *ret)
{
    const char *text = *rest;
    size_t size = 0;
    while (text[size] != '\0' && !(text[size] == ',' && text[size + 1] == ' '))
        size++;
    *ret = gr_bytes(text, size);
    *rest = text + size + (text[size] != '\0' ? 2 : 0);
    return size > 0;
}

// How many changes there are; with `words`, how many of them are those.
static uint32_t count_words(const char *what, const struct gr_bytes *words)
{
    struct gr_bytes other;
    uint32_t count = 0;
    while (next_words(&what, &other))
        count += words == NULL || gr_bytes_equal(other, *words);
    return count;
}

static bool has_all(const char *what, const char *of)
{
    struct gr_bytes words;
    for (const char *rest = of; next_words(&rest, &words);)
        if (count_words(what, &words) < count_words(of, &words))
            return false;
    return true;
}

static const struct gr_layout_member *find_member(const struct gr_staged *staged, uint64_t id)
{
    for (uint16_t i = 0; i < staged->member_count; i++)
        if (staged->member[i].id == id)
            return &staged->member[i];
    return NULL;
}

// stage-1. The entry for `like`, which is as that one says if it is new; NULL: there are too many.
static struct gr_layout_member *take_member(
    struct gr_layout_member *member, uint16_t *count, const struct gr_layout_member *like)
{
    uint16_t at = 0;
    while (at < *count && member[at].id < like->id)
        at++;
    if (at < *count && member[at].id == like->id)
        return &member[at];
    if (*count == GR_MEMBERS_MAX)
        return NULL;
    gr_assert(*count < GR_MEMBERS_MAX);
    memmove(member + at + 1, member + at, (size_t)(*count - at) * sizeof *member);
    (*count)++;
    member[at] = *like;
    return &member[at];
}

static bool begins_with(struct gr_bytes words, const char *text)
{
    size_t size = strlen(text);
    return words.size > size && memcmp(words.data, text, size) == 0;
}

// Makes of `member` what a change did to it elsewhere, where it is `like` by now.
static void repeat(
    struct gr_layout_member *member, enum gr_change_op op, const struct gr_layout_member *like)
{
    gr_assert(member->id == like->id);
    switch (op) {
    case GR_CHANGE_JOIN:
        *member = *like;
        break;
    case GR_CHANGE_LEAVE:
    case GR_CHANGE_REMOVE:
        member->out = like->out;
        member->gone = like->gone;
        member->store = like->store;
        break;
    case GR_CHANGE_WEIGHT:
        member->weight = like->weight;
        break;
    case GR_CHANGE_MOVE:
        set_text(member->site, like->site);
        set_text(member->rack, like->rack);
        break;
    }
}

// `words` say what was changed in `from`: that is changed in *staged too, whose members there is
// room for.
static bool repeat_words(struct gr_staged *staged, struct gr_layout_member *member,
    struct gr_bytes words, const struct gr_staged *from)
{
    if (begins_with(words, words_of_n)) {
        gr_assert(from->n > 0 && from->n <= GR_REPLICAS_MAX);
        staged->n = from->n;
        staged->r = from->r;
        staged->w = from->w;
        return true;
    }
    for (size_t op = 0; op < GR_COUNT(verb); op++) {
        if (!begins_with(words, verb[op]))
            continue;
        struct gr_bytes name = gr_bytes(words.data + strlen(verb[op]), 0);
        while (name.data + name.size < words.data + words.size && name.data[name.size] != ' ')
            name.size++;
        const struct gr_layout_member *like = find_member(from, gr_member_id(name));
        struct gr_layout_member *own =
            like != NULL ? take_member(member, &staged->member_count, like) : NULL;
        if (own != NULL)
            repeat(own, (enum gr_change_op)op, like);
        return own != NULL || like == NULL;
    }
    return true; // a later program's
}

// Adds to *staged what it lacks of the changes in `from`, but for the first `seen`.
static enum gr_stage_fault repeat_from(
    struct gr_arena *arena, struct gr_staged *staged, const struct gr_staged *from, uint64_t seen)
{
    size_t room = GR_MIN((size_t)staged->member_count + from->member_count, (size_t)GR_MEMBERS_MAX);
    gr_assert(staged->member_count <= room);
    struct gr_layout_member *member = gr_arena_array(arena, struct gr_layout_member, room);
    memcpy(member, staged->member, staged->member_count * sizeof *member);
    staged->member = member;
    struct gr_staged had = *staged, gone = {.n = 0}; // gone: the changes of `from` before
    struct gr_bytes words;
    for (const char *rest = from->what; next_words(&rest, &words);) {
        char text[GR_LAYOUT_WHAT_BYTES] = {0};
        bool has = count_words(gone.what, &words) < count_words(had.what, &words);
        gr_assert(words.size < sizeof text);
        memcpy(text, words.data, words.size);
        (void)((gone.what[0] == '\0' || add_text(gone.what, ", ")) && add_text(gone.what, text));
        if (seen > 0 || has) {
            seen -= seen > 0;
            continue;
        }
        if ((staged->what[0] != '\0' && !add_text(staged->what, ", ")) ||
            !add_text(staged->what, text))
            return GR_STAGE_TOO_LONG;
        if (!repeat_words(staged, member, words, from))
            return GR_STAGE_TOO_MANY;
        gr_assert(staged->member_count <= room);
    }
    return GR_STAGE_OK;
}

static uint64_t base_of(const struct gr_sheet *sheet)
{
    uint32_t count = count_words(sheet->staged.what, NULL);
    return sheet->version > count ? sheet->version - count : 0;
}

enum gr_stage_fault gr_stage_meet(struct gr_arena *arena, const struct gr_layout *now,
    const struct gr_sheet *was, bool answers, const struct gr_sheet *is, struct gr_sheet *ret)
{
    gr_assert(now->step_count > 0);
    uint64_t was_base = base_of(was), is_base = base_of(is);
    const struct gr_sheet *first = was, *second = is;
    uint64_t seen = 0;
    bool apart = was_base != is_base;
    if (!apart) { // stage-4
        if (has_all(is->staged.what, was->staged.what) || was->staged.parent != is->staged.parent)
            return GR_STAGE_UNCHANGED;
        if (memcmp(was->staged.what, is->staged.what, sizeof was->staged.what) > 0)
            first = is, second = was;
    } else { // stage-5
        if (was_base < is_base)
            first = is, second = was;
        uint64_t base = base_of(first);
        if (!answers || second->version < base)
            return GR_STAGE_UNCHANGED;
        gr_assert(base > base_of(second));
        seen = base - 1 - base_of(second);
    }
    struct gr_staged next = first->staged;
    if (next.what[0] == '\0' || (apart && next.parent != now->step[now->step_count - 1].hash))
        next = gr_stage_begin(arena, now);
    enum gr_stage_fault fault = repeat_from(arena, &next, &second->staged, seen);
    if (fault != GR_STAGE_OK)
        return fault;
    if (first == is && memcmp(next.what, is->staged.what, sizeof next.what) == 0)
        return GR_STAGE_UNCHANGED;
    uint64_t version = base_of(first) + count_words(next.what, NULL);
    *ret = (struct gr_sheet){
        .version = GR_MAX(version, GR_MAX(was->version, is->version) + 1), .staged = next};
    return GR_STAGE_OK;
}
