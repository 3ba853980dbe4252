// Applies the counter, hash and set operations that replay_types.py recorded from the model, and compares
// the results with the model's.
//
//     replay_types CANARY <steps
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/data/change.h"

static struct gr_arena arena;
static enum gr_canary canary;

static const char *word(void)
{
    char *text = gr_arena_take_zero(&arena, 32);
    return scanf("%31s", text) == 1 ? text : "";
}

static int64_t number(void)
{
    return strtoll(word(), NULL, 10);
}

static struct gr_bytes text(void)
{
    const char *marked = word();
    gr_assert(marked[0] == '=');
    return gr_bytes_text(marked + 1);
}

static struct gr_actor actor(void)
{
    struct gr_actor read = {.store = (uint64_t)number()};
    read.run = (uint64_t)number();
    return read;
}

static struct gr_dot dot(void)
{
    struct gr_dot read = {.actor = actor()};
    read.counter = (uint64_t)number();
    return read;
}

static struct gr_context context(void)
{
    uint32_t count[2];
    struct gr_dot *dots[2];
    for (int k = 0; k < 2; k++) {
        count[k] = (uint32_t)number();
        dots[k] = gr_arena_array(&arena, struct gr_dot, count[k]);
        for (uint32_t i = 0; i < count[k]; i++)
            dots[k][i] = dot();
    }
    return gr_context_make(&arena, dots[0], count[0], dots[1], count[1]);
}

static void read_value(struct gr_sibling *sibling, enum gr_type type)
{
    sibling->value = text();
    if (type == GR_TYPE_END && sibling->value.data != NULL)
        sibling->expires.ms = strtoll((const char *)sibling->value.data, NULL, 10);
}

static struct gr_record row(enum gr_type type)
{
    uint32_t count = (uint32_t)number();
    struct gr_sibling *sibling = gr_arena_array(&arena, struct gr_sibling, count);
    for (struct gr_sibling *at = sibling; at < sibling + count; at++) {
        *at = (struct gr_sibling){.dot = dot()};
        at->origin.time = (gr_hybrid)number();
        at->origin.id.run = (uint64_t)number();
        at->share = at->origin.id.run != 0;
        if (!at->share) {
            read_value(at, type);
            continue;
        }
        at->origin.id.number = (uint64_t)number();
        struct gr_share share = {.sum = number() * GR_NUMBER_ONE};
        share.seen_at = (gr_hybrid)number();
        share.seen = number() * GR_NUMBER_ONE;
        at->value = gr_share_write(&arena, &share);
    }
    return (struct gr_record){.sibling = sibling, .count = count, .context = context()};
}

static struct gr_record state(void)
{
    struct gr_record read = row(GR_TYPE_STRING);
    uint32_t count = (uint32_t)number();
    struct gr_element *element = gr_arena_array(&arena, struct gr_element, count);
    for (uint32_t i = 0; i < count; i++) {
        element[i].type = (enum gr_type)number();
        element[i].name = text();
        element[i].record = row(element[i].type);
    }
    read.folder = gr_folder_make(&arena, element, count, NULL);
    return read;
}

// The model says of each element again what its key has seen.
static bool same(struct gr_record here, struct gr_record there)
{
    here = gr_record_strip(&arena, &here, &(struct gr_clock){0});
    there = gr_record_strip(&arena, &there, &(struct gr_clock){0});
    return gr_record_equal(&here, &there);
}

static bool play_merge(void)
{
    struct gr_record a = state(), b = state(), both = state();
    return same(gr_record_merge(&arena, &a, &b), both) &&
           same(gr_record_merge(&arena, &b, &a), both);
}

static bool play_count(void)
{
    struct gr_record had = row(GR_TYPE_HASH);
    struct gr_pen pen = {.actor = actor(), .canary = canary};
    pen.member = pen.actor.store;
    pen.over = (uint64_t)number();
    struct gr_dot opens = dot();
    gr_hybrid time = (gr_hybrid)number();
    gr_number amount = number() * GR_NUMBER_ONE;
    bool takes;
    return same(
        gr_counter_add(&arena, &had, &pen, &opens, time, amount, &takes), row(GR_TYPE_HASH));
}

static bool play_show(void)
{
    struct gr_record seen = state();
    struct gr_value value = gr_value_of(&arena, &seen, (struct gr_wall){number()});
    struct gr_item *item;
    (void)gr_value_items(&arena, &seen, value.type, &item);
    if (value.type == GR_TYPE_STRING)
        item[0] = (struct gr_item){.value = gr_value_shown(&arena, &seen)->value};
    bool good = value.type == number() && value.count == number();
    for (uint32_t i = 0; i < value.count && good; i++)
        good = gr_bytes_equal(item[i].name, text()) && gr_bytes_equal(item[i].value, text());
    return good;
}

static bool play_clear(void)
{
    struct gr_record seen = state(), clears = gr_change_clear(&arena, &seen, 0);
    struct gr_dot own = dot();
    clears.context = gr_context_with(&arena, &clears.context, &own);
    return same(clears, state());
}

// Time 0: it inserts nothing, and the model has its dot in the context all the same.
static bool play_write(void)
{
    struct gr_record seen = state(), inserts = GR_RECORD_NOTHING;
    enum gr_type type = (enum gr_type)number();
    struct gr_bytes name = text();
    struct gr_scope names = {.type = (uint8_t)type, .name = &name, .count = 1};
    struct gr_dot own = dot();
    struct gr_sibling like = {.origin.time = (gr_hybrid)number()};
    read_value(&like, type);
    if (like.origin.time != 0)
        inserts = gr_change_insert(&arena, &names, &like.value, &like);
    struct gr_record removes = gr_change_remove(&arena, &seen, &names, canary);
    struct gr_record write = gr_change_sign(&arena, &removes, &inserts, &own);
    struct gr_record said = *gr_folder_find(&write, type, name);
    if (like.origin.time == 0)
        said.context = gr_context_with(&arena, &said.context, &own);
    return gr_context_empty(&write.context) && same(said, row(type));
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        bool (*play)(void);
    } kinds[] = {{"merge", play_merge}, {"count", play_count}, {"show", play_show},
        {"clear", play_clear}, {"write", play_write}};
    while (argc == 2 && strcmp(gr_canary_name(canary), argv[1]) != 0)
        canary++;
    unsigned played[GR_COUNT(kinds)] = {0}, steps = 0;
    bool good = true;
    for (const char *name; good && (name = word())[0] != 0; gr_arena_clear(&arena)) {
        size_t kind = 0;
        while (kind + 1 < GR_COUNT(kinds) && strcmp(kinds[kind].name, name) != 0)
            kind++;
        played[kind]++, steps++;
        good = kinds[kind].play();
        if (!good)
            printf("step %u, a %s: the model says otherwise\n", steps, name);
    }
    for (size_t kind = 0; kind < GR_COUNT(kinds) && good; kind++) {
        printf("%u %ss ", played[kind], kinds[kind].name);
        good = played[kind] > 0;
    }
    gr_arena_deinit(&arena);
    return !good;
}
