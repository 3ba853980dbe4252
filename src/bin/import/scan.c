// Lists the keys of a live Redis with SCAN. Database 0, or the one of --db, is scanned even if it seems empty.
#include "api/text.h"
#include "bin/import/import.h"

struct progress {
    uint64_t seen, total;
};

static int scan_database(struct gr_source *source, const struct gr_source_scan *scan,
    struct gr_shard *shard, uint16_t database, struct progress *progress)
{
    char room[GR_BUCKET_NAME_BYTES], cursor[32] = "0";
    struct gr_bytes bucket = gr_database_bucket(database, room);
    uint64_t end = scan->limit > 0 ? progress->seen + scan->limit : UINT64_MAX;
    int code;
    do {
        struct gr_keyset keys = {0};
        if ((code = gr_source_select(shard, database)) != GR_EXIT_OK)
            return code;
        gr_pipe_add(&shard->extra, GR_WORDS(GR_WORD("SCAN"), GR_WORD(cursor), GR_WORD("COUNT"),
                                       GR_NUMBER_WORD(GR_COPY_KEYS_MAX)));
        const struct gr_reply *page =
            gr_pipe_flush(&shard->extra) ? gr_pipe_reply(&shard->extra) : NULL;
        if (page == NULL || page->count != 2)
            return gr_source_failed(&shard->extra);
        snprintf(cursor, sizeof cursor, "%.*s", GR_TEXT_SHOWN(page->value[0].text));
        for (uint32_t i = 0; i < page->value[1].count; i++)
            if (gr_filter_accepts(&source->importer->filter, bucket, page->value[1].value[i].text))
                (void)gr_keyset_add(&keys, bucket, page->value[1].value[i].text);
        progress->seen += page->value[1].count;
        code = scan->visit(scan->host, shard, &keys);
        gr_keyset_clear(&keys);
        if (code == GR_EXIT_OK)
            gr_progress(
                (double)progress->seen / (double)GR_MAX(progress->total, progress->seen + 1),
                progress->seen);
    } while (code == GR_EXIT_OK && strcmp(cursor, "0") != 0 && progress->seen < end);
    return code;
}

int gr_source_scan(struct gr_source *source, const struct gr_source_scan *scan)
{
    struct gr_bytes only = source->importer->filter.bucket;
    uint16_t always = only.size > 0 ? gr_bucket_database(only) : 0;
    struct gr_key_counts counts;
    int code = gr_health_count_keys(source, &counts);
    struct progress progress = {0, (uint64_t)counts.total};
    for (uint16_t i = 0; i < source->shard_count; i++)
        for (uint16_t database = 0; database < GR_DATABASES_MAX && code == GR_EXIT_OK; database++)
            if (counts.keys[database] > 0 || database == always)
                code = scan_database(source, scan, &source->shard[i], database, &progress);
    return code != GR_EXIT_OK ? code : gr_source_check_slots(source);
}
