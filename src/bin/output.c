// How verbs print: a table keeps its cells until it knows how wide each column must be; JSON is
// written as it comes.
#include "bin/output.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "api/json.h"
#include "api/text.h"
#include "wire/param.h"

void gr_table_init(struct gr_table *table, int columns)
{
    gr_assert(columns > 0 && columns <= GR_TABLE_COLUMNS_MAX);
    *table = (struct gr_table){.columns = columns};
    size_t cells = (size_t)GR_TABLE_ROWS_MAX * (size_t)columns;
    table->cell = gr_arena_array(&table->arena, const char *, cells);
}

void gr_table_deinit(struct gr_table *table)
{
    gr_arena_deinit(&table->arena);
}

const char *gr_table_format(struct gr_table *table, const char *format, ...)
{
    char text[1024];
    va_list list;
    va_start(list, format);
    vsnprintf(text, sizeof(text), format, list);
    va_end(list);
    return (const char *)gr_arena_copy(&table->arena, gr_bytes(text, strlen(text) + 1)).data;
}

void gr_table_row(struct gr_table *table, const char *const *cells)
{
    int row = table->rows++;
    if (row >= GR_TABLE_ROWS_MAX)
        return;
    for (int i = 0; i < table->columns; i++)
        table->cell[row * table->columns + i] = gr_table_format(table, "%s", cells[i]);
}

void gr_table_print(const struct gr_table *table)
{
    int rows = GR_MIN(table->rows, GR_TABLE_ROWS_MAX);
    int width[GR_TABLE_COLUMNS_MAX] = {0};
    for (int i = 0; i < rows * table->columns; i++)
        width[i % table->columns] = GR_MAX(width[i % table->columns], (int)strlen(table->cell[i]));
    for (int row = 0; row < rows; row++) {
        for (int i = 0; i + 1 < table->columns; i++)
            printf("%-*s  ", width[i], table->cell[row * table->columns + i]);
        printf("%s\n", table->cell[(row + 1) * table->columns - 1]);
    }
    if (table->rows > rows)
        printf("... and %d more\n", table->rows - rows);
}

const char *gr_table_number(struct gr_table *table, int64_t number)
{
    char digits[24], text[32];
    int size = snprintf(digits, sizeof(digits), "%lld", (long long)number), used = 0;
    for (int i = 0; i < size; i++) {
        text[used++] = digits[i];
        if (digits[i] != '-' && i + 1 < size && (size - i - 1) % 3 == 0)
            text[used++] = ',';
    }
    text[used] = 0;
    return gr_table_format(table, "%s", text);
}

const char *gr_table_seconds(struct gr_table *table, int64_t seconds)
{
    return gr_table_format(
        table, "%s", gr_param_two_units(1000 * GR_MIN(seconds, INT64_MAX / 1000)).text);
}

const char *gr_table_backlog(
    struct gr_table *table, const struct gr_backlog_info *info, const struct gr_backlog *backlog)
{
    bool is_fast = backlog->per_minute >= 600;
    const char *remaining = "time left unknown";
    if (backlog->awaits[0] != '\0')
        remaining = gr_table_format(table, "waits for %s, which is unreachable", backlog->awaits);
    else if (backlog->left_s >= 0)
        remaining =
            gr_table_format(table, "about %s left", gr_table_seconds(table, backlog->left_s));
    return gr_table_format(table, "%s: %s %s, %s %s/%s, %s", info->name,
        gr_table_number(table, backlog->left), info->unit,
        gr_table_number(table, backlog->per_minute / (is_fast ? 60 : 1)), info->rate_unit,
        is_fast ? "s" : "min", remaining);
}

// ---- JSON ----------------------------------------------------------------------------------

// The size of a C1 control or a bidirectional control at the start of valid UTF-8, or 0.
static size_t control_size(const uint8_t *at)
{
    if ((at[0] == 0xc2 && at[1] < 0xa0) || (at[0] == 0xd8 && at[1] == 0x9c))
        return 2;
    if (at[0] != 0xe2)
        return 0;
    unsigned code = 0x2000U | (at[1] & 0x3fU) << 6 | (at[2] & 0x3fU);
    bool is_control = code == 0x200e || code == 0x200f || (code >= 0x2028 && code <= 0x202e) ||
                      (code >= 0x2066 && code <= 0x2069);
    return is_control ? 3 : 0;
}

const char *gr_text_shown(struct gr_arena *arena, struct gr_bytes bytes)
{
    bool text = gr_text_is_utf8(bytes);
    char *shown = gr_arena_take_zero(arena, 4 * bytes.size + 1), *at = shown;
    for (size_t i = 0, control_end = 0; i < bytes.size; i++) {
        uint8_t byte = bytes.data[i];
        if (text && i >= control_end)
            control_end = i + control_size(bytes.data + i);
        if (byte < ' ' || byte == 0x7f || (byte > 0x7f && !text) || i < control_end)
            at += snprintf(at, 5, "\\x%02x", byte);
        else
            *at++ = (char)byte;
    }
    return bytes.size == 0 ? "\"\"" : shown;
}

void gr_output_flush(struct gr_writer *text)
{
    if (text->size > 0)
        fwrite(text->data, 1, text->size, stdout);
    gr_writer_deinit(text);
}

void gr_output_flush_progress(struct gr_writer *text)
{
    fflush(stdout);
    if (text->size > 0)
        fwrite(text->data, 1, text->size, stderr);
    gr_writer_deinit(text);
}

void gr_json_bytes(struct gr_bytes bytes)
{
    struct gr_writer text;
    gr_writer_init(&text, GR_OUTPUT_BYTES_MAX);
    gr_json_write_bytes(&text, bytes);
    gr_output_flush(&text);
}

void gr_json_text(const char *text)
{
    gr_json_bytes(gr_bytes_text(text));
}
