// Keeps track of the databases that a live import has filled. It deletes keys only there.
//
//   databases-1  A database must be empty before the import writes its first key there, also if the source begins
//       to use it later. That is saved before the write.
//   databases-2  A new import with --replace takes all databases. With --resume, --replace takes only those
//       that the source uses, because other applications may have moved in since.
#include "bin/import/import.h"

static_assert(GR_DATABASES_MAX <= 64 * GR_CHECKPOINT_NUMBERS, "a checkpoint has a bit for each");

static bool is_filled(const struct gr_importer *importer, uint16_t database)
{
    return importer->filled.number[database / 64] >> database % 64 & 1;
}

bool gr_databases_has(const struct gr_importer *importer, struct gr_bytes bucket)
{
    uint16_t database = gr_bucket_database(bucket);
    return database != GR_DATABASE_NAMED &&
           (!importer->options->follow || importer->has_all_databases ||
               is_filled(importer, database));
}

static int on_existing(void *host, const struct gr_backup_entry *entry)
{
    const bool *is_wanted = host;
    if (!is_wanted[gr_bucket_database(entry->bucket)])
        return GR_EXIT_OK;
    return gr_report(GR_EXIT_ERROR,
        "--follow needs empty databases, but the cluster has the %s\n  --resume continues an earlier "
        "import. --replace makes the databases equal to the source, and deletes their other keys.",
        gr_report_key(entry->bucket, entry->key));
}

// databases-1.
static int take(struct gr_importer *importer, bool is_wanted[GR_DATABASES_MAX + 1], bool checks)
{
    struct gr_filter filter;
    struct gr_walk walk =
        gr_importer_walk(importer, &filter, (struct gr_visitor){on_existing, is_wanted});
    while (checks && walk.cursor < GR_CURSOR_END) {
        int code = gr_walk_page(&walk);
        if (code != GR_EXIT_OK)
            return code;
        importer->target.on_wait(importer->target.host);
    }
    for (int database = 0; database < GR_DATABASES_MAX; database++)
        importer->filled.number[database / 64] |= (uint64_t)is_wanted[database] << database % 64;
    gr_checkpoint_save(&importer->filled);
    return GR_EXIT_OK;
}

int gr_databases_take(struct gr_importer *importer, struct gr_bytes bucket)
{
    if (!importer->options->follow || is_filled(importer, gr_bucket_database(bucket)))
        return GR_EXIT_OK;
    bool is_wanted[GR_DATABASES_MAX + 1] = {false};
    is_wanted[gr_bucket_database(bucket)] = true;
    return take(importer, is_wanted, !importer->has_all_databases);
}

int gr_databases_begin(struct gr_importer *importer, const int64_t keys[GR_DATABASES_MAX],
    uint64_t identity, bool is_resumed)
{
    bool is_wanted[GR_DATABASES_MAX + 1] = {false}, has_new = false;
    bool replaces = importer->options->replace;
    // Release 0.3.0 saved no databases.
    bool is_unknown =
        !gr_checkpoint_open(&importer->filled, "database-list", identity, is_resumed) && is_resumed;
    importer->has_all_databases = replaces && !importer->options->resume; // databases-2
    for (uint16_t from = 0; from < GR_DATABASES_MAX; from++) {
        uint16_t to =
            importer->filter.into.size > 0 ? gr_bucket_database(importer->filter.into) : from;
        if (keys[from] > 0 && !is_filled(importer, to))
            is_wanted[to] = has_new = true;
    }
    return take(importer, is_wanted, has_new && !replaces && !is_unknown);
}
