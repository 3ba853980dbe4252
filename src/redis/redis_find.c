// Looks up a command in the table by its name, in any case (redis_table-1).
//
// Owns nothing.
#include <string.h>

#include "redis/redis_inside.h"

enum { NAME_BYTES_MAX = 16 };

const struct gr_redis_spec *gr_redis_find(struct gr_bytes name)
{
    char word[NAME_BYTES_MAX + 1] = {0};
    if (name.size > NAME_BYTES_MAX)
        return NULL;
    for (size_t i = 0; i < name.size; i++) {
        char byte = (char)name.data[i];
        word[i] = byte >= 'A' && byte <= 'Z' ? (char)(byte + ('a' - 'A')) : byte;
    }
    uint32_t low = 0, high = gr_redis_table_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        const char *other = gr_redis_table[middle].name;
        int order = word[0] != other[0] ? word[0] - other[0] : strcmp(word, other);
        if (order == 0) // a name with a zero byte in it is longer than what strcmp saw
            return strlen(word) == name.size ? &gr_redis_table[middle] : NULL;
        if (order < 0)
            high = middle;
        else
            low = middle + 1;
    }
    return NULL;
}

const struct gr_redis_spec *gr_redis_find_sub(
    const struct gr_redis_spec *spec, struct gr_bytes name)
{
    for (uint32_t i = 0; i < spec->sub_count; i++) {
        if (gr_redis_is(name, strchr(spec->sub[i].name, '|') + 1))
            return &spec->sub[i];
    }
    return NULL;
}

const struct gr_redis_spec *gr_redis_find_full(struct gr_bytes name)
{
    const uint8_t *bar = name.size == 0 ? NULL : memchr(name.data, '|', name.size);
    if (bar == NULL)
        return gr_redis_find(name);
    size_t before = (size_t)(bar - name.data);
    const struct gr_redis_spec *spec = gr_redis_find(gr_bytes(name.data, before));
    return spec == NULL ? NULL : gr_redis_find_sub(spec, gr_bytes(bar + 1, name.size - before - 1));
}
