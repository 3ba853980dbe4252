// What members say to each other (core/members/members.h) as bytes and back.
#ifndef GR_WIRE_TALK_H
#define GR_WIRE_TALK_H

#include "base/arena.h"
#include "base/bytes.h"
#include "base/error.h"
#include "core/members/members.h"

enum { GR_TALK_FACTS_MAX = GR_FACTS_MAX }; // of either list
#define GR_TALK_MS_MAX ((uint64_t)1 << 47) // of a time: what hybrid time has room for

enum { GR_TALK_REPORT_BYTES_MAX = 1 << 20 };
enum { GR_TALK_SCRIPT_NAME_BYTES = 40, GR_TALK_SCRIPT_BYTES_MAX = 256 << 10 };

// Appends one talk. Only the fields that members.h names at the type are looked at. When it does
// not fit, `out` is bad and keeps only what it held before.
void gr_talk_encode(struct gr_writer *out, const struct gr_talk *talk);

// Parses all of `bytes`. Values are borrowed from them, lists are in `arena`; every field that the
// type does not use is zero. Checked: versions from 1 to GR_FACT_VERSION_MAX, of a status one that
// there is; values of at most gr_fact_bytes_max, lists of at most GR_TALK_FACTS_MAX; times from 0
// to GR_TALK_MS_MAX, of a machine that is not 0; nothing left over. A kind may be any but 0
// (core/members/facts.h). GR_ERR_FORMAT: a type of talk that this program does not know; whoever
// was sent it does as if it had not come. GR_ERR_MALFORMED: it is none. *ret is untouched by both.
[[nodiscard]] enum gr_err gr_talk_decode(
    struct gr_bytes bytes, struct gr_arena *arena, struct gr_talk *ret);

#endif
