// Peer frames: struct gr_message as bytes and back (docs/internals/peer-protocol.md, "Frames").
//
// A connection carries, after the handshake, one frame after the other. The reader keeps what it
// has received in one buffer, asks gr_frame_split for the next whole frame, decodes its body, and
// drops what was consumed. A malformed frame ends the connection: nothing after it can be trusted.
// What is said to a peer in one turn goes into one frame, message behind message.
//
// A cluster is upgraded node by node, so for a while its nodes are of two versions. A link speaks
// the highest version that both sides know (wire/peer/handshake.h), and every frame of it is of that
// version. A version says all that the one before it says. What it adds is used only when every
// member speaks it for good (gr_node_config.spoken).
//
// A new version: GR_FRAME_VERSION goes up by one. After its release GR_FRAME_VERSION_MIN follows; what
// only the older version needed goes, and the first byte of the frames in test/fuzz/corpus
// goes up too. For each field that the new one adds, and each new status or type,
// docs/internals/peer-protocol.md says what becomes of it on the way to n - 1. What would
// mean another thing without that field, or may not be lost, waits for gr_node_config.spoken; a
// type that may be lost like any other need not, since a receiver drops one that he does not know,
// and what stands behind it in its frame: that type has a frame of its own.
#ifndef GR_WIRE_FRAME_H
#define GR_WIRE_FRAME_H

#include "base/arena.h"
#include "base/bytes.h"
#include "base/error.h"
#include "core/members/members.h"
#include "core/message.h"
#include "wire/peer/publish.h"

enum {
    GR_FRAME_VERSION = GR_SPOKEN_NEWEST,
    GR_FRAME_VERSION_MIN = GR_SPOKEN_OLDEST,
    GR_FRAME_HEAD_BYTES = 8,        // length and checksum, before the body
    GR_FRAME_BYTES_MAX = 128 << 20, // of one frame with its head
    GR_FRAME_ITEMS_MAX = 1 << 20,   // actors, dots, siblings, entries and partitions of one frame
};

// All of these take the version of the link, from GR_FRAME_VERSION_MIN to GR_FRAME_VERSION.

// Appends one frame. Only the fields that message_table.h names at the type are looked at. When the frame
// does not fit into `out`, or would pass GR_FRAME_BYTES_MAX or GR_FRAME_ITEMS_MAX, `out` keeps only
// what it held before and is bad: the caller answers the call that wanted it, clears out->bad and
// goes on. The record's siblings in DELTA, REPAIR and OFFER must not be bare; those in PAGE are
// sent bare.
void gr_frame_encode(struct gr_writer *out, uint8_t version, const struct gr_message *m);

// The same, but the frame stays open for the next message, until gr_frame_close. Before anything else
// is written to `out`, or it is read, that has to be called; a zeroed struct is no open frame.
struct gr_frame_open {
    bool open;
    size_t start;               // in `out`
    uint64_t run, to, sequence; // of its last message
    gr_hybrid hybrid;
};
void gr_frame_add(struct gr_writer *out, struct gr_frame_open *frame, uint8_t version,
    const struct gr_message *m);
void gr_frame_close(struct gr_writer *out, struct gr_frame_open *frame);

// Appends a frame without a message, which says only that the sender lives; split gives it an empty
// body, which is not for gr_frame_decode. `out` is bad, and holds what it held, when it is full.
void gr_frame_keepalive(struct gr_writer *out);

// A frame with talk of members (wire/peer/talk.h) in place of a message; `out` as above. For a body:
// whether it is one; gr_frame_decode does not take those, gr_talk_decode takes what is in them.
void gr_frame_talk(struct gr_writer *out, uint8_t version, const struct gr_talk *talk);
bool gr_frame_is_talk(struct gr_bytes frame_body, uint8_t version, struct gr_bytes *ret_talk);

// Likewise for a PUBLISH frame. gr_publish_decode takes its contents.
void gr_frame_publish(struct gr_writer *out, uint8_t version, const struct gr_publish *publish);
bool gr_frame_is_publish(struct gr_bytes frame_body, uint8_t version, struct gr_bytes *ret_publish);
// Likewise for a SUBSCRIBERS frame and gr_topic_count_decode.
void gr_frame_subscribers(
    struct gr_writer *out, uint8_t version, const struct gr_topic_count *count);
bool gr_frame_is_subscribers(
    struct gr_bytes frame_body, uint8_t version, struct gr_bytes *ret_count);
// Likewise for a RENEWAL frame, which carries the result of gr_handshake_renewal.
void gr_frame_renewal(struct gr_writer *out, uint8_t version, struct gr_bytes proof);
bool gr_frame_is_renewal(struct gr_bytes frame_body, uint8_t version, struct gr_bytes *ret_proof);
// Likewise for a RELAY frame.
void gr_frame_relay(struct gr_writer *out, uint8_t version, const struct gr_relayed *relay);
bool gr_frame_is_relay(struct gr_bytes frame_body, uint8_t version, struct gr_bytes *ret_relay);
// Likewise for a QUIET frame, which says whether its sender is without light connections (share-4).
void gr_frame_quiet(struct gr_writer *out, uint8_t version, bool is_quiet);
bool gr_frame_is_quiet(struct gr_bytes frame_body, uint8_t version, bool *ret_is_quiet);

// Finds the first frame in `input`. GR_OK: *ret_body is its body (borrowed from input), and
// *ret_consumed the bytes that it took with its head. GR_ERR_NOT_FOUND: it is not all there yet;
// for progress, *ret_consumed is the size that the whole frame will have, or 0 if that is not known
// yet. GR_ERR_MALFORMED: the length is impossible or above frame_bytes_max (head included), or the
// checksum is wrong.
[[nodiscard]] enum gr_err gr_frame_split(
    struct gr_bytes input, size_t frame_bytes_max, struct gr_bytes *ret_body, size_t *ret_consumed);

// Parses a body with one message. On success every field of *ret that the type does not use is zero; bytes are
// borrowed from the body, arrays are in `arena`. Checked here, whatever a peer sends: siblings
// sorted and unique; counters from 1 to 2^63 - 1; contexts brought into normal form; slot and hash
// computed anew; bucket, key and value limits; partition below GR_PARTITIONS_MAX (not the cluster's
// Q: that is the node's to check); cursor at most GR_CURSOR_END; w, pw and dw at most
// GR_REPLICAS_MAX; count between -2^53 and 2^53, so that sums cannot overflow; clocks
// sorted and sound, as many as partitions in COVER; at most GR_MERKLE_LEAVES_MAX sums; no value in
// a delete; no bare sibling in DELTA, REPAIR and OFFER, only bare ones in PAGE; nothing left over.
// Memory taken is at most a few hundred bytes for each of GR_FRAME_ITEMS_MAX items. Errors:
// GR_ERR_FORMAT: of that version, and a type that this program does not know; whoever was sent it
// drops it, as if it had been lost on the way, and the link goes on. GR_ERR_MALFORMED: anything
// else, another version too. *ret is untouched by both.
[[nodiscard]] enum gr_err gr_frame_decode(
    struct gr_bytes frame_body, uint8_t version, struct gr_arena *arena, struct gr_message *ret);

// The messages of a body, one after the other; GR_ERR_NOT_FOUND: that was all. Set `left` to the body,
// which is not empty, and `version`, and the rest to zero. After another error nothing is left,
// and *ret says nothing.
struct gr_frame_messages {
    struct gr_bytes left;
    uint8_t version;
    bool begun;
    uint64_t run, to, sequence; // of the message before
    gr_hybrid hybrid;
};
[[nodiscard]] enum gr_err gr_frame_next(
    struct gr_frame_messages *from, struct gr_arena *arena, struct gr_message *ret);

#endif
