// What the whole cluster agrees on and may change while it runs, besides the ring: its settings.
//
// Each is a register that every member knows (core/members/facts.h): the last one who set it is
// heard by all. What nobody has set is as the cluster file says, or as is built in. N is no such
// setting: it belongs to the ring, since data move when it changes (core/placement/stage.h).
#ifndef GR_CORE_MEMBERS_AGREED_H
#define GR_CORE_MEMBERS_AGREED_H

#include "core/members/agreed_table.h"
#include "core/members/facts.h"

#define GR_AGREED_KEY(symbol, ...) GR_AGREED_##symbol,
enum gr_agreed_key { GR_AGREED_NONE, GR_AGREED_TABLE(GR_AGREED_KEY) GR_AGREED_KEYS };
#undef GR_AGREED_KEY

// A row of the table.
struct gr_agreed_info {
    const char *name;
    enum gr_agreed_kind kind;
    uint32_t least, most;       // a choice has the values from 0 to `most`
    uint32_t least_useful;      // an operator cannot set a value between 0 and this
    const char *const *choices; // of GR_AGREED_CHOICE
    uint32_t initial;
    uint8_t number; // the key of its fact
    uint8_t since;  // the first peer protocol version that has it
};

// The value of a GR_FACT_SETTING.
struct gr_agreed {
    uint32_t value; // as gr_agreed_fits
    struct gr_wall at;
    char by[GR_NAME_BYTES_MAX + 1]; // the node where it was set
    uint64_t version;               // of the fact, which says so; 0: there is none
};

const struct gr_agreed_info *gr_agreed_info(enum gr_agreed_key key);
// "r", "w", "durability", ...
const char *gr_agreed_name(enum gr_agreed_key key);
// It may be that, whatever N is.
bool gr_agreed_fits(enum gr_agreed_key key, uint32_t value);

#endif
