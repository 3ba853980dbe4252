// A command of the load generator that is neither its SET nor its GET; see command.h.
#include "bench/command.h"

#include <stdio.h>
#include <string.h>

static const char key_mark[] = "__key__", value_mark[] = "__value__";

static void write_size(struct gr_writer *out, char kind, size_t size)
{
    char line[32];
    snprintf(line, sizeof line, "%c%zu\r\n", kind, size);
    gr_write_bytes(out, gr_bytes_text(line));
}

bool gr_load_command_init(
    struct gr_load_command *ret, char *const *word, uint32_t count, uint32_t value_bytes)
{
    *ret = (struct gr_load_command){0};
    struct gr_writer *out = &ret->bytes;
    gr_writer_init(out, UINT32_MAX);
    write_size(out, '*', count);
    for (uint32_t i = 0; i < count; i++) {
        struct gr_bytes text = gr_bytes_text(word[i]);
        size_t mark = sizeof key_mark - 1, gap = 0;
        bool is_key = text.size >= mark && strcmp(word[i] + text.size - mark, key_mark) == 0;
        bool is_value = strcmp(word[i], value_mark) == 0;
        if ((is_key && ret->key_count == GR_COMMAND_KEYS_MAX) || (is_value && ret->value_at != 0))
            return false;
        if (is_key || is_value) {
            text.size = is_key ? text.size - mark : 0;
            gap = is_key ? GR_COMMAND_KEY_DIGITS : value_bytes;
        }
        write_size(out, '$', text.size + gap);
        gr_write_bytes(out, text);
        if (is_key)
            ret->key_at[ret->key_count++] = out->size;
        if (is_value)
            ret->value_at = out->size;
        for (; gap > 0; gap--)
            gr_write_u8(out, '0');
        gr_write_bytes(out, gr_bytes_text("\r\n"));
    }
    return !out->bad;
}
