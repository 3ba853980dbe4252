// Writes entries to a cluster with GR.LOAD.
//
//   loader-1  Entries are sent in batches. Each is sent again until it is acknowledged, which is harmless
//       (restore-1).
//   loader-2  The parts of a large key are sent together as far as they fit one write (redis_backup-3). Those
//       commands are sent one at a time, so the last part never overtakes another.
//   loader-3  A checkpoint is saved only when everything before it was acknowledged.
//   loader-4  An entry that expires on its way replaces nothing, so a mirror deletes the old value.
//   loader-5  A write of a strict key is limited, so its parts are sent singly, with at most GR_PART_BYTES or one
//       element.
//   loader-6  A key that is present is compared with its entry, unless --replace or --keep has decided (existing.c).
//
// Owns: one batch. Limits: BATCH_ENTRIES entries, or about BATCH_BYTES.
#include "bin/backup/transfer.h"

enum { BATCH_ENTRIES = 4096, BATCH_BYTES = 1 << 20, PIECES_MAX = 8 };

struct gr_queued {
    size_t at, size; // in loader->entries
    bool replaces, continues, has_more;
    uint32_t elements;
};

void gr_loader_init(struct gr_loader *loader, struct gr_target *target)
{
    *loader = (struct gr_loader){
        .target = target, .queued = gr_hook_memory(NULL, BATCH_ENTRIES * sizeof *loader->queued)};
    gr_writer_init(&loader->entries, (size_t)PIECES_MAX * GR_VALUE_BYTES_MAX);
    gr_existing_init(&loader->existing, target);
}

int gr_loader_prepare(struct gr_loader *loader)
{
    struct gr_target *target = loader->target;
    const struct gr_options *options = target->options;
    int up = 0;
    if (options->replace && options->keep)
        return gr_report(GR_EXIT_USAGE, "--replace and --keep exclude each other");
    loader->is_dry = options->dry_run;
    loader->compares = !options->replace && !options->keep && !options->follow;
    for (int i = 0; i < target->member_count; i++)
        up += target->member[i].up;
    if (loader->is_dry && up < target->w) // a real run waits for them
        return gr_report(GR_EXIT_QUORUM,
            "writes need %d members, and %d are up. `gramme status` shows which nodes are down.",
            (int)target->w, up);
    return gr_target_permits(target, GR_WORDS(GR_WORD("GR.LOAD"), GR_WORD("NEW"), GR_WORD("")));
}

int gr_loader_verdict(const struct gr_loader *loader, const char *source)
{
    if (loader->totals.different > 0)
        return gr_report(GR_EXIT_ERROR,
            "keys that have another value in the cluster than in %s: %llu\n  --replace overwrites them. "
            "--keep accepts the values of the cluster.",
            source, (unsigned long long)loader->totals.different);
    return loader->totals.refused > 0 ? GR_EXIT_ERROR : GR_EXIT_OK;
}

void gr_loader_deinit(struct gr_loader *loader)
{
    gr_writer_deinit(&loader->entries);
    gr_arena_deinit(&loader->arena);
    gr_existing_deinit(&loader->existing);
    loader->queued = gr_hook_memory(loader->queued, 0);
}

static void refuse(struct gr_loader *loader, const struct gr_backup_entry *entry, const char *why)
{
    loader->totals.refused++;
    loader->drops_parts = entry->has_more;
    loader->compares_parts = false;
    gr_report(0, "refused %s: %s", gr_report_key(entry->bucket, entry->key), why);
}

// Valid until the next call, or until an entry is added.
static struct gr_backup_entry entry_of(struct gr_loader *loader, const struct gr_queued *queued)
{
    struct gr_backup_entry entry;
    struct gr_reader in = gr_reader_of(gr_bytes(loader->entries.data + queued->at, queued->size));
    gr_arena_clear(&loader->arena);
    gr_assert(gr_backup_entry_read(&in, &loader->arena, &entry));
    return entry;
}

// loader-4.
static void turn_into_delete(struct gr_loader *loader, struct gr_queued *queued)
{
    struct gr_backup_entry entry = entry_of(loader, queued);
    struct gr_backup_entry none = {.bucket = gr_arena_copy(&loader->arena, entry.bucket),
        .key = gr_arena_copy(&loader->arena, entry.key)};
    queued->at = loader->entries.size;
    gr_backup_entry_write(&loader->entries, &none);
    gr_assert(!loader->entries.bad);
    queued->size = loader->entries.size - queued->at;
}

// loader-6. A command can have several parts.
static void remember_present(struct gr_loader *loader, const struct gr_queued *queued)
{
    struct gr_reader in = gr_reader_of(gr_bytes(loader->entries.data + queued->at, queued->size));
    while (gr_reader_left(&in) > 0) {
        struct gr_backup_entry entry;
        gr_arena_clear(&loader->arena);
        gr_assert(gr_backup_entry_read(&in, &loader->arena, &entry));
        gr_existing_add(&loader->existing, &entry);
    }
    loader->compares_parts = queued->has_more;
}

static void count(struct gr_loader *loader, const struct gr_queued *queued, struct gr_bytes outcome)
{
    struct gr_load_totals *totals = &loader->totals;
    bool is_present = gr_bytes_equal(outcome, GR_WORD("present"));
    loader->drops_parts = queued->has_more;
    loader->compares_parts = false;
    if (gr_bytes_equal(outcome, GR_WORD("restored"))) {
        totals->written += !queued->has_more;
        loader->drops_parts = false;
    } else if (gr_bytes_equal(outcome, GR_WORD("deleted"))) {
        totals->deleted++;
    } else if (gr_bytes_equal(outcome, GR_WORD("expired"))) {
        totals->expired++;
    } else if (is_present && !queued->continues) {
        totals->present++;
        if (loader->compares)
            remember_present(loader, queued);
    } else {
        struct gr_backup_entry entry = entry_of(loader, queued);
        refuse(loader, &entry,
            queued->continues
                ? "a client deleted it or changed its TTL while it was being loaded"
                : "an interrupted run with another source left it incomplete; use --replace");
    }
}

static void send_batch(struct gr_loader *loader)
{
    struct gr_pipe *lane = loader->target->lane;
    for (uint32_t i = 0; i < GR_MIN(loader->count, (uint32_t)GR_TARGET_LANES); i++)
        (void)gr_pipe_connect(&lane[i]);
    for (uint32_t i = 0; i < loader->count; i++) {
        const struct gr_queued *queued = &loader->queued[i];
        struct gr_bytes word[2 + PIECES_MAX] = {
            GR_WORD("GR.LOAD"), GR_WORD(queued->replaces ? "REPLACE" : "NEW")};
        size_t count = 2;
        for (size_t at = 0; at < queued->size; at += GR_VALUE_BYTES_MAX)
            word[count++] = gr_bytes(loader->entries.data + queued->at + at,
                GR_MIN(queued->size - at, (size_t)GR_VALUE_BYTES_MAX));
        gr_pipe_add(&lane[i % GR_TARGET_LANES], word, count);
    }
    for (int i = 0; i < GR_TARGET_LANES; i++)
        (void)gr_pipe_flush(&lane[i]);
}

// Leaves in the batch what must be sent again. Returns the lane of the last entry that has failed.
static const struct gr_pipe *take_replies(struct gr_loader *loader)
{
    const struct gr_pipe *failed = NULL;
    uint32_t left = 0;
    for (uint32_t i = 0; i < loader->count; i++) {
        struct gr_pipe *lane = &loader->target->lane[i % GR_TARGET_LANES];
        const struct gr_reply *reply = gr_pipe_reply(lane);
        loader->target->has_lost_replies |= reply == NULL;
        struct gr_queued *queued = &loader->queued[i];
        if (reply == NULL || reply->type == GR_REPLY_ERROR) {
            loader->queued[left++] = *queued;
            failed = lane;
            continue;
        }
        count(loader, queued, reply->text);
        loader->target->failing_since_ms = 0;
        if (loader->mirrors && queued->replaces &&
            gr_bytes_equal(reply->text, GR_WORD("expired"))) {
            turn_into_delete(loader, queued);
            loader->queued[left++] = *queued;
        }
    }
    loader->count = left;
    return failed;
}

int gr_loader_flush(struct gr_loader *loader)
{
    while (loader->count > 0) { // loader-1
        send_batch(loader);
        const struct gr_pipe *failed = take_replies(loader);
        int code = failed == NULL ? GR_EXIT_OK : gr_target_recover(loader->target, failed);
        if (code != GR_EXIT_OK)
            return code;
    }
    gr_writer_clear(&loader->entries);
    return gr_existing_compare(&loader->existing, &loader->totals.different);
}

void gr_loader_discard(struct gr_loader *loader)
{
    loader->count = 0;
    gr_writer_clear(&loader->entries);
}

// loader-2. The entry is the next part of the last command, and both fit one write.
static bool fits_last(const struct gr_loader *loader, const struct gr_backup_entry *entry)
{
    const struct gr_queued *last = loader->count == 1 ? loader->queued : NULL;
    if (!entry->continues || last == NULL || !last->has_more ||
        gr_target_is_strict(loader->target, entry))
        return false;
    size_t bytes = last->size;
    for (uint32_t i = 0; i < entry->count; i++)
        bytes += entry->item[i].name.size + entry->item[i].value.size;
    return last->elements + entry->count <= loader->target->load_elements &&
           bytes <= GR_WRITE_BYTES;
}

static int add_entry(struct gr_loader *loader, const struct gr_backup_entry *entry, bool replaces)
{
    bool is_part = entry->continues || entry->has_more, joins = fits_last(loader, entry);
    int code = is_part && !joins ? gr_loader_flush(loader) : GR_EXIT_OK; // loader-2
    if (code == GR_EXIT_OK && entry->continues && loader->compares_parts)
        gr_existing_add(&loader->existing, entry);
    if (code != GR_EXIT_OK || (entry->continues && loader->drops_parts))
        return code;
    const char *why = gr_target_refuses(loader->target, entry);
    if (why != NULL) {
        refuse(loader, entry, why);
        return GR_EXIT_OK;
    }
    size_t at = loader->entries.size;
    gr_backup_entry_write(&loader->entries, entry);
    gr_assert(!loader->entries.bad);
    if (!joins)
        loader->queued[loader->count++] =
            (struct gr_queued){.at = at, .replaces = replaces, .continues = entry->continues};
    struct gr_queued *queued = &loader->queued[loader->count - 1];
    queued->size = loader->entries.size - queued->at;
    queued->has_more = entry->has_more;
    queued->elements += entry->count;
    bool is_full = loader->count == BATCH_ENTRIES || loader->entries.size >= BATCH_BYTES;
    return !entry->has_more && (is_part || is_full) ? gr_loader_flush(loader) : GR_EXIT_OK;
}

// loader-6.
static int add_dry(struct gr_loader *loader, const struct gr_backup_entry *entry)
{
    if (loader->compares && entry->type != GR_TYPE_NONE)
        gr_existing_add(&loader->existing, entry);
    return loader->existing.keys.order.count >= BATCH_ENTRIES ? gr_loader_flush(loader)
                                                              : GR_EXIT_OK;
}

// loader-5.
int gr_loader_add(struct gr_loader *loader, const struct gr_backup_entry *entry, bool replaces)
{
    if (loader->is_dry)
        return add_dry(loader, entry);
    if (!gr_type_is_collection(entry->type) || !gr_target_is_strict(loader->target, entry))
        return add_entry(loader, entry, replaces);
    struct gr_backup_entry part = *entry;
    uint32_t left = entry->count;
    int code = GR_EXIT_OK;
    do {
        size_t bytes = 0;
        for (part.count = 0; part.count < left; part.count++) {
            bytes += part.item[part.count].name.size + part.item[part.count].value.size;
            if (bytes > GR_PART_BYTES && part.count > 0)
                break;
        }
        left -= part.count;
        part.has_more = entry->has_more || left > 0;
        code = add_entry(loader, &part, replaces);
        part.item += part.count;
        part.continues = true;
    } while (left > 0 && code == GR_EXIT_OK);
    return code;
}

int gr_loader_save(struct gr_loader *loader, struct gr_checkpoint *checkpoint, uint64_t keys)
{
    int code = gr_loader_flush(loader); // loader-3
    if (code != GR_EXIT_OK)
        return code;
    checkpoint->number[0] = keys;
    memcpy(&checkpoint->number[1], &loader->totals, sizeof loader->totals);
    gr_checkpoint_save(checkpoint);
    return GR_EXIT_OK;
}

uint64_t gr_loader_resume(struct gr_loader *loader, const struct gr_checkpoint *checkpoint)
{
    static_assert(sizeof loader->totals < sizeof checkpoint->number, "the totals fit");
    memcpy(&loader->totals, &checkpoint->number[1], sizeof loader->totals);
    return checkpoint->number[0];
}
