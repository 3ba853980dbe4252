// Selects the keys of a backup, restore, import or export, and the database that they go to.
#include <inttypes.h>

#include "api/text.h"
#include "base/glob.h"
#include "base/hash.h"
#include "bin/backup/transfer.h"

struct gr_bytes gr_database_bucket(uint64_t database, char room[GR_BUCKET_NAME_BYTES])
{
    snprintf(room, GR_BUCKET_NAME_BYTES, "db%" PRIu64, database);
    return gr_bytes_text(database == 0 ? GR_BUCKET_FIRST : room);
}

static int read_database(
    const char *option, const char *text, char room[GR_BUCKET_NAME_BYTES], struct gr_bytes *ret)
{
    int64_t number = 0;
    if (text == NULL)
        return GR_EXIT_OK;
    if (!gr_decimal_read(gr_bytes_text(text), &number) || number < 0 || number >= GR_DATABASES_MAX)
        return gr_report(GR_EXIT_USAGE, "%s must be a number from 0 to %d, not '%s'", option,
            GR_DATABASES_MAX - 1, text);
    *ret = gr_database_bucket((uint64_t)number, room);
    return GR_EXIT_OK;
}

int gr_filter_init(struct gr_filter *filter, const struct gr_options *options)
{
    *filter = (struct gr_filter){.match = options->match};
    if (options->db != NULL && options->bucket != NULL)
        return gr_report(GR_EXIT_USAGE, "--db and --bucket cannot be combined");
    if (options->into_db != NULL && options->db == NULL && options->bucket == NULL)
        return gr_report(
            GR_EXIT_USAGE, "--into-db needs --db, because keys of several databases could collide");
    if (options->bucket != NULL) {
        filter->bucket = gr_bytes_text(options->bucket);
        if (filter->bucket.size == 0 || strcmp(options->bucket, "db0") == 0)
            return gr_report(GR_EXIT_USAGE,
                "no bucket has the name '%s'; database 0 is the bucket 'default'", options->bucket);
    }
    int code = read_database("--db", options->db, filter->room[0], &filter->bucket);
    return code != GR_EXIT_OK
               ? code
               : read_database("--into-db", options->into_db, filter->room[1], &filter->into);
}

bool gr_filter_accepts(const struct gr_filter *filter, struct gr_bytes bucket, struct gr_bytes key)
{
    return (filter->bucket.size == 0 || gr_bytes_equal(filter->bucket, bucket)) &&
           (filter->match == NULL || gr_glob(gr_bytes_text(filter->match), key, false));
}

struct gr_bytes gr_filter_target(const struct gr_filter *filter, struct gr_bytes bucket)
{
    return filter->into.size > 0 ? filter->into : bucket;
}

static int refuse_kind(const char *const *kinds, struct gr_bytes word)
{
    struct gr_writer names;
    gr_writer_init(&names, 1024);
    for (size_t i = 0; kinds[i] != NULL; i++)
        gr_text_print(&names, "%s%s", i == 0 ? "" : kinds[i + 1] != NULL ? ", " : " or ", kinds[i]);
    gr_report(0, "--skip takes %.*s, not '%.*s'", (int)names.size, (const char *)names.data,
        GR_TEXT_SHOWN(word));
    gr_writer_deinit(&names);
    return GR_EXIT_USAGE;
}

int gr_filter_skips(const struct gr_options *options, const char *const *kinds, unsigned *ret)
{
    for (size_t i = 0; options->skip[i] != NULL; i++) {
        for (struct gr_bytes rest = gr_bytes_text(options->skip[i]); rest.size > 0;) {
            struct gr_bytes word = gr_text_strip(gr_text_cut(&rest, ','));
            size_t kind = 0;
            while (kinds[kind] != NULL && !gr_text_is(word, kinds[kind]))
                kind++;
            if (kinds[kind] == NULL)
                return refuse_kind(kinds, word);
            *ret |= 1U << kind;
        }
    }
    return GR_EXIT_OK;
}

int gr_filter_refuse(const struct gr_filter *filter, const char *source)
{
    if (filter->match == NULL && filter->bucket.size == 0)
        return gr_report(GR_EXIT_ERROR, "%s has no keys; check that it is the right one", source);
    bool has_brackets = filter->match != NULL && strpbrk(filter->match, "[\\") != NULL;
    return gr_report(GR_EXIT_ERROR,
        "the options select no key of %s; check --match, --db and --bucket%s", source,
        has_brackets
            ? "\n  --match takes a glob. Put a backslash before a literal `[`, `*`, `?` or backslash."
            : "");
}

uint64_t gr_filter_hash(const struct gr_filter *filter, uint64_t seed)
{
    uint64_t hash = gr_hash64(filter->into, gr_hash64(filter->bucket, seed));
    return filter->match == NULL ? hash : gr_hash64(gr_bytes_text(filter->match), hash);
}
