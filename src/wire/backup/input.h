// Where the readers of backups and RDB files get their bytes.
#ifndef GR_WIRE_BACKUP_INPUT_H
#define GR_WIRE_BACKUP_INPUT_H

#include "base/bytes.h"

struct gr_input {
    // Fills `to`. It returns fewer bytes only at the end of the input or after an error.
    size_t (*read)(void *host, uint8_t *to, size_t room);
    void *host;
};

static inline size_t gr_input_read_memory(void *host, uint8_t *to, size_t room)
{
    struct gr_reader *reader = host;
    size_t size = GR_MIN(room, gr_reader_left(reader));
    if (size > 0)
        memcpy(to, gr_reader_take(reader, size), size);
    return size;
}

static inline struct gr_input gr_input_of(struct gr_reader *memory)
{
    return (struct gr_input){gr_input_read_memory, memory};
}

#endif
