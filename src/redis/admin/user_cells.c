// A user as cells of a catalog, so that concurrent changes of its parts merge (api/registry.h).
//
//     USER --+-- ON, NOPASS, SANITIZE         one value each
//            +-- PASSWORD                     one cell for each
//            '-- EPOCH + list -- RULES + list   for keys, buckets, channels, commands and selectors
//
//   user_cells-1  Every cell descends from the cell USER. A deletion removes that, and with it all
//       concurrent changes (catalog-2).
//   user_cells-2  A password is added once and removed by its hash. No other change adds it again.
//   user_cells-3  A user is on, or needs no password, only if all concurrent changes of that flag say so.
//   user_cells-4  A change that revokes anything in a list of rules replaces the list's epoch. That
//       removes concurrent grants in this list. Lists of one epoch differ only by grants, and are united.
//   user_cells-5  Concurrent revocations leave several epochs. Their lists allow only what all allow.
//   user_cells-6  A user whose merged rules exceed the limits is off, and has no rules.
//   user_cells-7  If a user is created twice concurrently, the later one counts, and the next change removes
//       the other. Their cells never mix, because a deletion may have seen only one of them.
//
// Owns nothing.
#include "base/sort.h"
#include "redis/redis_inside.h"

// The numbers are stored.
enum list { KEYS, BUCKETS, CHANNELS, COMMANDS, SELECTORS, LISTS };
enum field { USER, ON, NOPASS, SANITIZE, PASSWORD, EPOCH = 16, RULES = 32 };

static const struct {
    const char *all; // the rule that grants everything
    enum gr_revoked revoked;
} lists[LISTS] = {
    [KEYS] = {"~*", GR_REVOKED_KEYS},
    [BUCKETS] = {"allbuckets", GR_REVOKED_BUCKETS},
    [CHANNELS] = {"&*", GR_REVOKED_CHANNELS},
    [COMMANDS] = {"+@all", GR_REVOKED_COMMANDS},
    [SELECTORS] = {"", GR_REVOKED_SELECTORS},
};

// ---- lists of rules --------------------------------------------------------------------------

// Rules as ACL SETUSER takes them. Only those that begin with a dash deny something.
struct rules {
    struct gr_bytes *rule;
    uint32_t count;
};

static struct rules rules_new(struct gr_arena *arena, size_t capacity)
{
    return (struct rules){.rule = gr_arena_array(arena, struct gr_bytes, capacity)};
}

static struct rules rules_decode(struct gr_arena *arena, struct gr_bytes value)
{
    struct rules rules = rules_new(arena, value.size / 2);
    for (struct gr_reader in = gr_reader_of(value); gr_reader_left(&in) > 0 && !in.bad;) {
        struct gr_bytes rule = gr_read_block(&in, GR_USER_BYTES_MAX);
        if (rule.size > 0)
            rules.rule[rules.count++] = rule;
    }
    return rules;
}

static void rules_encode(struct gr_writer *out, const struct gr_user *user, enum list list)
{
    static const enum gr_grant grant[LISTS] = {
        [KEYS] = GR_GRANT_KEYS, [CHANNELS] = GR_GRANT_CHANNELS, [COMMANDS] = GR_GRANT_COMMANDS};
    struct gr_writer text;
    gr_writer_init(&text, GR_FACT_BYTES_MAX);
    if (list == SELECTORS) {
        for (uint8_t i = 1; i < user->selector_count; i++) {
            gr_write_u8(&text, '(');
            gr_selector_print(&text, &user->selector[i]);
            gr_write_u8(&text, ')');
            gr_write_block(out, gr_writer_bytes(&text));
            gr_writer_clear(&text);
        }
    } else if (list != BUCKETS) {
        gr_selector_print_part(&text, &user->selector[0], grant[list]);
    } else if (user->selector[0].buckets.count > 0) {
        gr_selector_print_buckets(&text, &user->selector[0]);
    } else {
        gr_write_bytes(&text, gr_bytes_text(lists[list].all));
    }
    for (struct gr_bytes words = gr_writer_bytes(&text); words.size > 0;) {
        struct gr_bytes word = gr_text_cut(&words, ' ');
        if (word.size > 0 && !gr_redis_is(word, "-@all")) // A list begins with nothing allowed.
            gr_write_block(out, word);
    }
    gr_writer_deinit(&text);
}

static bool has(struct rules rules, struct gr_bytes rule)
{
    for (uint32_t i = 0; i < rules.count; i++)
        if (gr_bytes_equal(rules.rule[i], rule))
            return true;
    return false;
}

static bool is_denial(struct gr_bytes rule)
{
    return rule.data[0] == '-';
}

// user_cells-4. A denial that one list lacks was covered there by a later grant.
static struct rules unite(struct gr_arena *arena, enum list list, struct rules a, struct rules b)
{
    struct gr_bytes all = gr_bytes_text(lists[list].all);
    if (has(a, all) != has(b, all))
        return has(a, all) ? a : b;
    struct rules both = rules_new(arena, a.count + b.count);
    for (uint32_t i = 0; i < a.count; i++)
        if (!is_denial(a.rule[i]) || has(b, a.rule[i]))
            both.rule[both.count++] = a.rule[i];
    for (uint32_t i = 0; i < b.count; i++)
        if (!is_denial(b.rule[i]) && !has(a, b.rule[i]))
            both.rule[both.count++] = b.rule[i];
    return both;
}

// user_cells-5. The last rule that matches decides, so the result is: the rules with which both lists
// begin, the later grants that both make, and the later denials of either.
static struct rules intersect(
    struct gr_arena *arena, enum list list, struct rules a, struct rules b)
{
    struct rules both = rules_new(arena, a.count + b.count);
    while (a.count > 0 && b.count > 0 && gr_bytes_equal(a.rule[0], b.rule[0])) {
        both.rule[both.count++] = a.rule[0];
        a = (struct rules){a.rule + 1, a.count - 1};
        b = (struct rules){b.rule + 1, b.count - 1};
    }
    struct gr_bytes all = gr_bytes_text(lists[list].all);
    struct rules narrow = has(a, all) ? b : a, wide = has(a, all) ? a : b;
    for (uint32_t i = 0; i < narrow.count; i++)
        if (!is_denial(narrow.rule[i]) && (has(wide, all) || has(wide, narrow.rule[i])))
            both.rule[both.count++] = narrow.rule[i];
    for (uint32_t i = 0; i < a.count + b.count; i++) {
        struct gr_bytes rule = i < a.count ? a.rule[i] : b.rule[i - a.count];
        if (is_denial(rule))
            both.rule[both.count++] = rule;
    }
    return both;
}

static struct rules merged_rules(struct gr_arena *arena, struct gr_cells cells, enum list list)
{
    struct gr_cells epochs = gr_cells_of_field(cells, EPOCH + list);
    struct gr_cells versions = gr_cells_of_field(cells, RULES + list);
    struct rules merged = {};
    for (uint32_t e = 0; e < epochs.count; e++) {
        struct rules of_epoch = {};
        for (uint32_t v = 0, found = 0; v < versions.count; v++) {
            if (!gr_cells_are_related(&versions.cell[v], &epochs.cell[e]))
                continue;
            struct rules version = rules_decode(arena, versions.cell[v].value);
            of_epoch = found++ == 0 ? version : unite(arena, list, of_epoch, version);
        }
        merged = e == 0 ? of_epoch : intersect(arena, list, merged, of_epoch);
    }
    return merged;
}

// ---- reading ---------------------------------------------------------------------------------

// The value of a USER cell.
struct root {
    uint64_t time_ms, born;
    struct gr_bytes name;
};

static struct root root_of(const struct gr_cell *cell)
{
    struct gr_reader in = gr_reader_of(cell->value);
    struct root root = {.time_ms = gr_read_varint(&in)};
    root.born = gr_read_u64(&in);
    root.name = gr_read_block(&in, GR_USER_NAME_BYTES_MAX);
    return root;
}

// user_cells-7. A copy of the cells that count. The first is their USER, unless there are none.
static struct gr_cells valid_cells(struct gr_arena *arena, struct gr_cells all)
{
    struct gr_cells roots = gr_cells_of_field(all, USER);
    struct gr_cells valid = {gr_arena_array(arena, struct gr_cell, all.count), 0};
    for (uint32_t i = 0; i < roots.count; i++) {
        if (i == 0 || root_of(&roots.cell[i]).time_ms >= root_of(&valid.cell[0]).time_ms)
            valid.cell[0] = roots.cell[i];
        valid.count = 1;
    }
    for (uint32_t i = roots.count; roots.count > 0 && i < all.count; i++)
        if (all.cell[i].field >= RULES || gr_cells_are_related(&all.cell[i], &valid.cell[0]))
            valid.cell[valid.count++] = all.cell[i];
    return valid;
}

// The lowest of the concurrent values (user_cells-3).
static uint8_t read_flag(struct gr_cells cells, enum field field)
{
    struct gr_cells values = gr_cells_of_field(cells, field);
    uint8_t lowest = values.count > 0 ? UINT8_MAX : 0;
    for (uint32_t i = 0; i < values.count; i++) {
        struct gr_reader in = gr_reader_of(values.cell[i].value);
        uint8_t value = gr_read_u8(&in);
        lowest = GR_MIN(lowest, value);
    }
    return lowest;
}

// The value of a PASSWORD cell. Passwords are shown in the order of their ranks.
struct password {
    uint64_t rank;
    struct gr_digest hash;
};

static struct password password_of(const struct gr_cell *cell)
{
    struct gr_reader in = gr_reader_of(cell->value);
    struct password password = {.rank = gr_read_varint(&in)};
    const uint8_t *hash = gr_reader_take(&in, sizeof password.hash);
    if (!in.bad)
        memcpy(&password.hash, hash, sizeof password.hash);
    return password;
}

static int compare_passwords(const void *left, const void *right)
{
    const struct password *a = left, *b = right;
    return a->rank != b->rank ? (a->rank < b->rank ? -1 : 1)
                              : memcmp(&a->hash, &b->hash, sizeof a->hash);
}

// Passwords beyond the limit are not valid, and the next change removes them.
static void read_passwords(struct gr_cells cells, struct gr_user *user)
{
    struct gr_cells found = gr_cells_of_field(cells, PASSWORD);
    struct password *list = gr_arena_array(&user->arena, struct password, found.count);
    for (uint32_t i = 0; i < found.count; i++)
        list[i] = password_of(&found.cell[i]);
    gr_sort(list, found.count, sizeof *list, compare_passwords);
    for (uint32_t i = 0; i < found.count; i++)
        (void)gr_user_set_password(user, &list[i].hash, true);
}

// False: they exceed a limit.
static bool read_rules(struct gr_cells cells, struct gr_user *user)
{
    bool fits = true;
    for (enum list list = 0; list < LISTS; list++) {
        struct rules rules = merged_rules(&user->arena, cells, list);
        // Without a pattern, all buckets would be allowed. No bucket can have this name.
        if (list == BUCKETS && rules.count == 0)
            fits &= gr_user_apply(user, gr_bytes_text("bucket:db0")) == NULL;
        for (uint32_t i = 0; i < rules.count; i++) {
            bool is_redundant = (list == KEYS && user->selector[0].all[GR_GRANT_KEYS]) ||
                                (list == CHANNELS && user->selector[0].all[GR_GRANT_CHANNELS]);
            fits &= is_redundant || gr_user_apply_stored(user, rules.rule[i]) == NULL;
        }
    }
    return fits;
}

// Appends the user that these valid cells stand for. False: user_cells-6 applies.
static bool encode(struct gr_cells cells, struct gr_writer *out)
{
    if (cells.count == 0)
        return true;
    struct root root = root_of(&cells.cell[0]);
    struct gr_user user;
    gr_user_init(&user, root.name, root.born);
    read_passwords(cells, &user);
    user.on = read_flag(cells, ON) == 1;
    user.nopass = read_flag(cells, NOPASS) == 1 && user.password_count == 0;
    user.sanitize = GR_MIN(read_flag(cells, SANITIZE), (uint8_t)GR_SANITIZE_SKIP);
    bool fits = read_rules(cells, &user);
    gr_user_encode(out, &user);
    gr_user_deinit(&user);
    if (fits && !out->bad && out->size <= GR_USER_BYTES_MAX)
        return true;
    gr_writer_clear(out);
    gr_user_init(&user, root.name, root.born);
    gr_user_encode(out, &user);
    gr_user_deinit(&user);
    return false;
}

static void read_user(struct gr_cells cells, struct gr_writer *out)
{
    struct gr_arena arena = {};
    (void)encode(valid_cells(&arena, cells), out);
    gr_arena_deinit(&arena);
}

// ---- writing ---------------------------------------------------------------------------------

struct writing {
    struct gr_catalog_change *cells;
    struct gr_cells valid;
    const struct gr_cell *root; // USER
    const struct gr_user *before, *after;
    uint32_t revoked;
    struct gr_writer value;
};

static const struct gr_cell *add(struct writing *w, uint8_t field, const struct gr_cell *parent)
{
    gr_assert(!w->value.bad);
    const struct gr_cell *cell =
        gr_catalog_add(w->cells, field, gr_writer_bytes(&w->value), parent);
    gr_writer_clear(&w->value);
    return cell;
}

static void write_flag(struct writing *w, enum field field, uint8_t value, bool changes)
{
    if (!changes)
        return;
    gr_catalog_remove(w->cells, gr_cells_of_field(w->cells->before, field));
    gr_write_u8(&w->value, value);
    (void)add(w, field, w->root);
}

// user_cells-2.
static void write_passwords(struct writing *w)
{
    struct gr_cells found = gr_cells_of_field(w->cells->before, PASSWORD);
    uint64_t rank = 0;
    for (uint32_t i = 0; i < found.count; i++) {
        struct password old = password_of(&found.cell[i]);
        rank = GR_MAX(rank, old.rank);
        if (!gr_user_has_password(w->after, &old.hash))
            gr_catalog_remove(w->cells, (struct gr_cells){&found.cell[i], 1});
    }
    for (uint8_t i = 0; i < w->after->password_count; i++) {
        if (gr_user_has_password(w->before, &w->after->password[i]))
            continue;
        gr_write_varint(&w->value, ++rank);
        gr_write_bytes(&w->value, gr_bytes(&w->after->password[i], sizeof(struct gr_digest)));
        (void)add(w, PASSWORD, w->root);
    }
}

// user_cells-4.
static void write_rules(struct writing *w, enum list list)
{
    struct gr_cells epochs = gr_cells_of_field(w->valid, EPOCH + list);
    rules_encode(&w->value, w->before, list);
    struct gr_bytes before = gr_arena_copy(w->cells->arena, gr_writer_bytes(&w->value));
    gr_writer_clear(&w->value);
    rules_encode(&w->value, w->after, list);
    bool revokes = w->revoked & lists[list].revoked;
    if (!revokes && gr_bytes_equal(before, gr_writer_bytes(&w->value))) {
        gr_writer_clear(&w->value);
        return;
    }
    const struct gr_cell *epoch = epochs.cell;
    if (revokes || epochs.count != 1) {
        gr_catalog_remove(w->cells, gr_cells_of_field(w->cells->before, EPOCH + list));
        epoch = gr_catalog_add(w->cells, EPOCH + list, gr_bytes(NULL, 0), w->root);
    }
    gr_catalog_remove(w->cells, gr_cells_of_field(w->cells->before, RULES + list));
    (void)add(w, RULES + list, epoch);
}

static void write_parts(struct writing *w)
{
    const struct gr_user *before = w->before, *after = w->after;
    write_flag(w, ON, after->on, after->on != before->on || w->revoked & GR_REVOKED_ON);
    write_flag(w, NOPASS, after->nopass,
        after->nopass != before->nopass || w->revoked & GR_REVOKED_NOPASS);
    write_flag(w, SANITIZE, after->sanitize, after->sanitize != before->sanitize);
    write_passwords(w);
    for (enum list list = 0; list < LISTS; list++)
        write_rules(w, list);
}

static void write_user(struct gr_catalog_change *cells, const struct gr_registry_change *change)
{
    struct gr_cells roots = gr_cells_of_field(cells->before, USER);
    struct gr_user before, after;
    if (!gr_user_decode_entry(change->id, change->value, &after)) {
        gr_catalog_remove(cells, roots); // user_cells-1
        return;
    }
    struct gr_cells valid = valid_cells(cells->arena, cells->before);
    struct writing w = {cells, valid, valid.cell, &before, &after, change->stated, {}};
    gr_writer_init(&w.value, GR_FACT_BYTES_MAX);
    if (!encode(valid, &w.value) || roots.count == 0)
        w.revoked = GR_REVOKED_ALL; // Every part is written.
    if (!gr_user_decode(gr_writer_bytes(&w.value), &before))
        gr_user_init(&before, after.name, after.born);
    gr_writer_clear(&w.value);
    for (uint32_t i = 0; i < roots.count; i++)
        if (roots.cell[i].value.data != w.root->value.data) // user_cells-7
            gr_catalog_remove(cells, (struct gr_cells){&roots.cell[i], 1});
    if (roots.count == 0) {
        gr_write_varint(&w.value, change->time_ms);
        gr_write_u64(&w.value, after.born);
        gr_write_block(&w.value, after.name);
        w.root = add(&w, USER, NULL);
    }
    write_parts(&w);
    gr_writer_deinit(&w.value);
    gr_user_deinit(&before);
    gr_user_deinit(&after);
}

static void preset_user(uint64_t id, struct gr_writer *out)
{
    const struct gr_user *user = gr_users_default(&(struct gr_users){});
    if (id == gr_user_id(user->name))
        gr_user_encode(out, user);
}

static bool is_first_user(uint64_t id)
{
    return id == gr_user_id(gr_bytes_text(GR_FIRST_USER));
}

const struct gr_registry_type gr_user_registry = {
    GR_FACT_USER, read_user, write_user, preset_user, is_first_user};
