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

// The value of a GR_FACT_SETTING.
struct gr_agreed {
    uint32_t value; // as gr_agreed_fits
    struct gr_wall at;
    char by[GR_NAME_BYTES_MAX + 1]; // the node where it was set
    uint64_t version;               // of the fact, which says so; 0: there is none
    bool is_in_file;                // the cluster file has a value for it
};

#endif
