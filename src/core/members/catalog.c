// Catalogs: observed-remove sets without tombstones. See catalog.h.
//
//   catalog-1  The clock covers every change that the catalog has seen. A cell that the clock covers
//       and the catalog lacks has been removed. A merge never takes it back, however old the other
//       copy is, so a removal needs no marker.
//   catalog-2  A cell whose parent has been removed is removed too, even if it was added
//       concurrently.
//   catalog-3  Merging is commutative, associative and idempotent. Equal catalogs have equal bytes.
//
//     catalog  count:varint (actor:u64 counter:varint)... cell...
//     cell     id:u64 field:u8 dot value:block has_parent:u8 [parent_field:u8 dot]
//     dot      actor:u64 counter:varint
//
// Owns nothing. Limits: GR_CATALOG_BYTES_MAX.
#include "core/members/catalog.h"

#include "base/sort.h"

enum { DOT_BYTES_MIN = 8 + 1, CELL_BYTES_MIN = 8 + 1 + DOT_BYTES_MIN + 1 + 1 };

// ---- order -----------------------------------------------------------------------------------

static int compare_numbers(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static int compare_dots(struct gr_catalog_dot a, struct gr_catalog_dot b)
{
    return a.actor != b.actor ? compare_numbers(a.actor, b.actor)
                              : compare_numbers(a.counter, b.counter);
}

static int compare_cells(const void *left, const void *right)
{
    const struct gr_cell *a = left, *b = right;
    int order = compare_numbers(a->id, b->id);
    order = order != 0 ? order : compare_numbers(a->field, b->field);
    order = order != 0 ? order : compare_dots(a->dot, b->dot);
    order = order != 0 ? order : gr_bytes_compare(a->value, b->value);
    order = order != 0 ? order : compare_dots(a->parent, b->parent);
    return order != 0 ? order : compare_numbers(a->parent_field, b->parent_field);
}

// ---- looking up ------------------------------------------------------------------------------

// The cells of one entry whose fields lie between these two, inclusive.
static struct gr_cells select_cells(struct gr_cells cells, uint64_t id, uint8_t first, uint8_t last)
{
    uint32_t low = 0, high = cells.count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        const struct gr_cell *cell = &cells.cell[middle];
        if (cell->id < id || (cell->id == id && cell->field < first))
            low = middle + 1;
        else
            high = middle;
    }
    while (high < cells.count && cells.cell[high].id == id && cells.cell[high].field <= last)
        high++;
    return high > low ? (struct gr_cells){cells.cell + low, high - low} : (struct gr_cells){};
}

struct gr_cells gr_catalog_entry(const struct gr_catalog *catalog, uint64_t id)
{
    return select_cells(catalog->cells, id, 0, UINT8_MAX);
}

struct gr_cells gr_cells_of_field(struct gr_cells entry, uint8_t field)
{
    return entry.count > 0 ? select_cells(entry, entry.cell[0].id, field, field) : entry;
}

bool gr_cells_are_related(const struct gr_cell *child, const struct gr_cell *parent)
{
    return child->id == parent->id && child->parent_field == parent->field &&
           compare_dots(child->parent, parent->dot) == 0;
}

uint64_t gr_catalog_counter(const struct gr_catalog *catalog, uint64_t actor)
{
    uint32_t low = 0, high = catalog->actor_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (catalog->clock[middle].actor == actor)
            return catalog->clock[middle].counter;
        if (catalog->clock[middle].actor < actor)
            low = middle + 1;
        else
            high = middle;
    }
    return 0;
}

static bool has_seen(const struct gr_catalog *catalog, struct gr_catalog_dot dot)
{
    return dot.counter <= gr_catalog_counter(catalog, dot.actor);
}

// catalog-2. A parent sorts before its children, so `earlier` has it if it exists.
static bool is_orphan(struct gr_cells earlier, const struct gr_cell *cell)
{
    struct gr_cells parents =
        select_cells(earlier, cell->id, cell->parent_field, cell->parent_field);
    for (uint32_t i = 0; i < parents.count; i++)
        if (gr_cells_are_related(cell, &parents.cell[i]))
            return false;
    return cell->parent.counter != 0;
}

// Cells are appended in ascending order.
static void append(struct gr_cells *cells, const struct gr_cell *cell)
{
    gr_assert(cells->count == 0 || compare_cells(&cells->cell[cells->count - 1], cell) < 0);
    if (!is_orphan(*cells, cell))
        cells->cell[cells->count++] = *cell;
}

// ---- merging ---------------------------------------------------------------------------------

static void merge_clocks(struct gr_arena *arena, const struct gr_catalog *a,
    const struct gr_catalog *b, struct gr_catalog *ret)
{
    ret->clock = gr_arena_array(arena, struct gr_catalog_dot, a->actor_count + b->actor_count);
    for (uint32_t i = 0, k = 0; i < a->actor_count || k < b->actor_count;) {
        bool is_from_a = k == b->actor_count ||
                         (i < a->actor_count && compare_dots(a->clock[i], b->clock[k]) < 0);
        struct gr_catalog_dot next = is_from_a ? a->clock[i++] : b->clock[k++];
        if (ret->actor_count > 0 && ret->clock[ret->actor_count - 1].actor == next.actor)
            ret->actor_count--;
        ret->clock[ret->actor_count++] = next;
    }
}

struct gr_catalog gr_catalog_merge(
    struct gr_arena *arena, const struct gr_catalog *a, const struct gr_catalog *b)
{
    struct gr_catalog merged = {
        .cells.cell = gr_arena_array(arena, struct gr_cell, a->cells.count + b->cells.count)};
    merge_clocks(arena, a, b, &merged);
    for (uint32_t i = 0, k = 0; i < a->cells.count || k < b->cells.count;) {
        int order = i == a->cells.count   ? 1
                    : k == b->cells.count ? -1
                                          : compare_cells(&a->cells.cell[i], &b->cells.cell[k]);
        const struct gr_cell *cell = order <= 0 ? &a->cells.cell[i] : &b->cells.cell[k];
        i += order <= 0;
        k += order >= 0;
        if (order == 0 || !has_seen(order < 0 ? b : a, cell->dot)) // catalog-1
            append(&merged.cells, cell);
    }
    return merged;
}

// ---- changing --------------------------------------------------------------------------------

struct gr_catalog_change gr_catalog_begin(struct gr_arena *arena, const struct gr_catalog *catalog,
    uint64_t id, struct gr_catalog_dot dot)
{
    gr_assert(!has_seen(catalog, dot));
    struct gr_cells before = gr_catalog_entry(catalog, id);
    return (struct gr_catalog_change){.arena = arena,
        .before = before,
        .catalog = catalog,
        .id = id,
        .dot = dot,
        .is_removed = gr_arena_take_zero(arena, before.count),
        .added.cell = gr_arena_array(arena, struct gr_cell, GR_CATALOG_ADDITIONS_MAX)};
}

void gr_catalog_remove(struct gr_catalog_change *change, struct gr_cells cells)
{
    for (uint32_t i = 0; i < cells.count; i++) {
        size_t index = (size_t)(&cells.cell[i] - change->before.cell);
        gr_assert(index < change->before.count);
        change->is_removed[index] = true;
    }
}

const struct gr_cell *gr_catalog_add(struct gr_catalog_change *change, uint8_t field,
    struct gr_bytes value, const struct gr_cell *parent)
{
    gr_assert(change->added.count < GR_CATALOG_ADDITIONS_MAX);
    gr_assert(parent == NULL || (parent->id == change->id && parent->field < field));
    struct gr_cell *cell = &change->added.cell[change->added.count++];
    *cell = (struct gr_cell){.id = change->id,
        .dot = change->dot,
        .value = gr_arena_copy(change->arena, value),
        .parent = parent != NULL ? parent->dot : (struct gr_catalog_dot){},
        .field = field,
        .parent_field = parent != NULL ? parent->field : 0};
    return cell;
}

struct gr_catalog gr_catalog_end(struct gr_catalog_change *change)
{
    struct gr_cells old = change->catalog->cells;
    struct gr_cell *all =
        gr_arena_array(change->arena, struct gr_cell, old.count + change->added.count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < old.count; i++)
        if (old.cell[i].id != change->id || !change->is_removed[&old.cell[i] - change->before.cell])
            all[count++] = old.cell[i];
    for (uint32_t i = 0; i < change->added.count; i++)
        all[count++] = change->added.cell[i];
    gr_sort(all, count, sizeof *all, compare_cells);
    struct gr_catalog changed = {.cells.cell = all};
    for (uint32_t i = 0; i < count; i++)
        append(&changed.cells, &all[i]);
    merge_clocks(change->arena, change->catalog,
        &(struct gr_catalog){.clock = &change->dot, .actor_count = 1}, &changed);
    return changed;
}

// ---- bytes -----------------------------------------------------------------------------------

static void write_dot(struct gr_writer *out, struct gr_catalog_dot dot)
{
    gr_write_u64(out, dot.actor);
    gr_write_varint(out, dot.counter);
}

void gr_catalog_encode(struct gr_writer *out, const struct gr_catalog *catalog)
{
    gr_write_varint(out, catalog->actor_count);
    for (uint32_t i = 0; i < catalog->actor_count; i++)
        write_dot(out, catalog->clock[i]);
    for (uint32_t i = 0; i < catalog->cells.count; i++) {
        const struct gr_cell *cell = &catalog->cells.cell[i];
        gr_write_u64(out, cell->id);
        gr_write_u8(out, cell->field);
        write_dot(out, cell->dot);
        gr_write_block(out, cell->value);
        gr_write_u8(out, cell->parent.counter != 0);
        if (cell->parent.counter != 0) {
            gr_write_u8(out, cell->parent_field);
            write_dot(out, cell->parent);
        }
    }
}

static struct gr_catalog_dot read_dot(struct gr_reader *in)
{
    struct gr_catalog_dot dot = {.actor = gr_read_u64(in)};
    dot.counter = gr_read_varint(in);
    if (dot.counter == 0 || dot.counter > INT64_MAX)
        gr_reader_fail(in);
    return dot;
}

static struct gr_cell read_cell(struct gr_reader *in)
{
    struct gr_cell cell = {.id = gr_read_u64(in)};
    cell.field = gr_read_u8(in);
    cell.dot = read_dot(in);
    cell.value = gr_read_block(in, GR_CATALOG_BYTES_MAX);
    uint8_t has_parent = gr_read_u8(in);
    if (has_parent == 1) {
        cell.parent_field = gr_read_u8(in);
        cell.parent = read_dot(in);
    }
    if (has_parent > 1 || (has_parent == 1 && cell.parent_field >= cell.field))
        gr_reader_fail(in);
    return cell;
}

bool gr_catalog_decode(struct gr_bytes bytes, struct gr_arena *arena, struct gr_catalog *ret)
{
    struct gr_reader in = gr_reader_of(bytes);
    uint64_t actor_count = gr_read_varint(&in);
    if (bytes.size > GR_CATALOG_BYTES_MAX || actor_count > gr_reader_left(&in) / DOT_BYTES_MIN)
        return false;
    struct gr_catalog catalog = {.clock = gr_arena_array(arena, struct gr_catalog_dot, actor_count),
        .actor_count = (uint32_t)actor_count};
    for (uint32_t i = 0; i < actor_count; i++) {
        catalog.clock[i] = read_dot(&in);
        if (i > 0 && catalog.clock[i - 1].actor >= catalog.clock[i].actor)
            return false;
    }
    struct gr_cells *cells = &catalog.cells;
    cells->cell = gr_arena_array(arena, struct gr_cell, gr_reader_left(&in) / CELL_BYTES_MIN);
    while (!in.bad && gr_reader_left(&in) > 0) {
        struct gr_cell cell = read_cell(&in);
        if (in.bad || !has_seen(&catalog, cell.dot) || is_orphan(*cells, &cell) ||
            (cells->count > 0 && compare_cells(&cells->cell[cells->count - 1], &cell) >= 0))
            return false;
        cells->cell[cells->count++] = cell;
    }
    if (in.bad)
        return false;
    *ret = catalog;
    return true;
}
