// gramme import. A function that returns an int returns an exit code, and has printed the reason unless
// it is 0.
#ifndef GR_BIN_IMPORT_IMPORT_H
#define GR_BIN_IMPORT_IMPORT_H

#include "bin/backup/keyset.h"
#include "bin/backup/transfer.h"
#include "wire/backup/rdb.h"

// ---- importer.c: Redis keys become entries ---------------------------------------------------

struct gr_importer {
    const struct gr_options *options;
    struct gr_filter filter;
    struct gr_target target;
    struct gr_loader loader;
    struct gr_rdb_sink sink; // its functions put the reason for a failure into `code`
    int code;
    unsigned skips;  // a bit for each enum gr_obstacle
    uint64_t source; // restore-5
    uint64_t keys;   // that the sink has got in this pass
    uint64_t skipped, stopped, expired;
    bool has_selected; // the filter has accepted a key
    struct gr_keyset reported;
    // databases.c
    struct gr_checkpoint filled; // its numbers have a bit for each database of the cluster
    bool has_all_databases;
    // How the sink treats the next key.
    bool only_checks;
    bool replaces;
    bool has_digest; // a key is not written if it has
    uint64_t digest; // this digest
    // Of a file.
    const struct gr_infile *in;
    struct gr_checkpoint *checkpoint; // may be NULL
    uint64_t resumed;                 // keys that an earlier run has handled
    struct gr_writer obstacles;       // the numbers of the keys that have one, as uint64_t
    size_t next_obstacle;
    // The current key.
    struct gr_parts parts;
    struct gr_backup_entry head;
    char room[GR_BUCKET_NAME_BYTES];
    struct gr_bytes bucket; // at the source
    enum gr_obstacle obstacle;
    const char *limit; // that it exceeds
    bool is_wanted, is_expired;
    uint64_t count, bytes;
};

// gr_importer_close must follow, also after a failure. The struct must not move.
int gr_importer_open(struct gr_importer *importer, const struct gr_options *options);
void gr_importer_close(struct gr_importer *importer);
// The key does not exist at the source.
int gr_importer_delete(struct gr_importer *importer, struct gr_bytes bucket, struct gr_bytes key);
// Checks an RDB file completely, and then loads it unless --dry-run is given.
int gr_importer_load_file(struct gr_importer *importer, struct gr_infile *in, bool may_resume);
// A walk over the keys of the cluster that the options select. It uses *filter.
static inline struct gr_walk gr_importer_walk(
    struct gr_importer *importer, struct gr_filter *filter, struct gr_visitor to)
{
    *filter =
        (struct gr_filter){.bucket = gr_filter_target(&importer->filter, importer->filter.bucket),
            .match = importer->filter.match};
    return (struct gr_walk){.target = &importer->target, .filter = filter, .to = to};
}
void gr_importer_warn_of_eviction(void);
// Prints the summary. `code` is the outcome so far.
int gr_importer_report(const struct gr_importer *importer, int code);

// ---- databases.c: where a live import may replace and delete keys -----------------------------

// `keys` are those of each database of the source. `identity` is that of the checkpoint.
int gr_databases_begin(struct gr_importer *importer, const int64_t keys[GR_DATABASES_MAX],
    uint64_t identity, bool is_resumed);
// The import is responsible for that bucket of the cluster.
bool gr_databases_has(const struct gr_importer *importer, struct gr_bytes bucket);
// Before a key is written there. It fails if somebody else has filled that database.
int gr_databases_take(struct gr_importer *importer, struct gr_bytes bucket);

// ---- source.c: a live Redis ------------------------------------------------------------------

enum { GR_REPLICATION_ID_BYTES = 41 };

// A position in the replication stream.
struct gr_stream_position {
    uint64_t offset, database;
};

// One primary.
struct gr_shard {
    char address[GR_CLIENT_ADDRESS_BYTES];
    struct gr_pipe reads;  // pipelines
    struct gr_pipe extra;  // single commands, also while `reads` has replies outstanding
    struct gr_pipe lookup; // those of stream.c, which can run during any of the others
    struct gr_pipe stream; // of replication, or of notifications
    // stream.c
    struct gr_resp_parser parser;
    char replication_id[GR_REPLICATION_ID_BYTES]; // empty: unknown
    struct gr_stream_position read, loaded, safe;
    int64_t acknowledged_ms, heard_ms;
    struct gr_keyset dirty; // the numbers of a key are the position of its first unloaded change
    struct gr_checkpoint checkpoint;
    // health.c
    uint64_t history; // that of the data in the cluster
    int64_t evicted;  // when the import began
};

struct gr_source {
    struct gr_importer *importer;
    char address[GR_CLIENT_ADDRESS_BYTES];
    struct gr_arena arena;
    const char *user, *password;
    const char *database; // in the URL, or NULL
    bool uses_tls, has_expiry_times, has_field_ttls;
    struct gr_shard *shard;
    uint16_t shard_count;
    uint16_t *owner; // of each slot; NULL unless it is a Redis Cluster
    uint64_t slot_digest;
    bool has_lost_data; // follow-6
    // stream.c
    bool scans;                  // it has no replication stream
    bool needs_comparison;       // changes were missed
    bool needs_final_comparison; // changes may be missed at any time
    uint64_t writes;             // commands other than deletes that have marked a key
    struct gr_keyset commands;   // the numbers of a name are its first key and last key
};

bool gr_source_is_url(const char *text);
// Sets only the address, the database, the login and `uses_tls`.
int gr_source_parse(struct gr_source *source, const char *url);
// gr_source_close must follow, also after a failure.
int gr_source_open(struct gr_source *source, struct gr_importer *importer, const char *url);
void gr_source_close(struct gr_source *source);
int gr_source_failed(const struct gr_pipe *pipe);
// On `extra`.
int gr_source_select(struct gr_shard *shard, uint64_t database);
// Its data is valid until the end of the enclosing block.
#define GR_NUMBER_WORD(number) gr_number_word((int64_t)(number), (char[GR_DECIMAL_BYTES]){0})
static inline struct gr_bytes gr_number_word(int64_t number, char digits[GR_DECIMAL_BYTES])
{
    return gr_bytes(digits, gr_decimal(number, digits));
}
// The commands for a type of collection. A list has only the first.
struct gr_type_commands {
    const char *length, *scan, *get, *add, *remove;
};
extern const struct gr_type_commands gr_type_commands[GR_TYPE_COUNT];
// Fails if slots have moved between the primaries of a Redis Cluster.
int gr_source_check_slots(struct gr_source *source);
struct gr_shard *gr_source_shard_of(const struct gr_source *source, struct gr_bytes key);

// ---- health.c: what a live Redis says of itself -----------------------------------------------

struct gr_health {
    uint64_t history; // changes when the server restarts, or when a replica gets another data set
    int64_t offset, evicted, expired;
    int64_t changes;                          // by commands since the last snapshot; -1: unknown
    bool is_loading, is_replica, is_detached; // the last: a replica without a link to its primary
    bool is_writable_replica;
};

// False: `extra` has the error, and nothing was printed.
bool gr_health_read(struct gr_shard *shard, struct gr_health *ret);
// Reads it, and fails if the history is not that of the shard.
int gr_health_check_history(struct gr_shard *shard, struct gr_health *ret);
// Sets the history of all shards. It fails for a detached replica.
int gr_health_begin(struct gr_source *source);
// Fails if a shard has another history, or is a detached replica.
int gr_health_check(struct gr_source *source);
void gr_health_report_evictions(struct gr_source *source);

// Of the databases that the filter selects, by their numbers at the source.
struct gr_key_counts {
    int64_t keys[GR_DATABASES_MAX], with_ttl[GR_DATABASES_MAX], total;
};

int gr_health_count_keys(struct gr_source *source, struct gr_key_counts *ret);

// ---- scan.c: the names of all keys of a live Redis --------------------------------------------

struct gr_source_scan {
    // Gets the keys of one page that the filter accepts. It may empty the set.
    int (*visit)(void *host, struct gr_shard *shard, struct gr_keyset *keys);
    void *host;
    uint64_t limit; // it stops in a database of a shard after about so many keys; 0: never
};

int gr_source_scan(struct gr_source *source, const struct gr_source_scan *scan);

// ---- copy.c: keys of a live Redis go to the importer -----------------------------------------

enum { GR_COPY_KEYS_MAX = 500, GR_SOURCE_BYTES_MAX = 1 << 20 };
enum gr_copy_flag {
    GR_COPY_IF_DIFFERENT = 1, // the first number is the digest of the key in the cluster
    GR_COPY_IF_ABSENT = 2,
    GR_COPY_WHOLE = 4,
    GR_COPY_ELEMENTS =
        8, // stream-5. Its data has the names, each after its size as a 32-bit number.
};

// Copies the keys, whose buckets name the source's databases, and empties the set. On success the cluster
// has acknowledged them all.
int gr_copy_keys(struct gr_source *source, struct gr_shard *shard, struct gr_keyset *keys);
// Copies all keys of the source with that flag. `between` runs after each batch, and may be NULL.
int gr_copy_all(struct gr_source *source, uint8_t flag, int (*between)(struct gr_source *source));

// ---- stream.c: which keys have changed -------------------------------------------------------

// Starts or continues replication, or falls back to notifications. `snapshot` gets a file if the source
// has sent one.
int gr_stream_start(struct gr_source *source, struct gr_shard *shard, struct gr_infile *snapshot);
// Reads what all streams have, and acknowledges. It never fails; a broken stream is disconnected.
void gr_stream_poll(void *source);

// ---- follow.c, finish.c ----------------------------------------------------------------------

int gr_follow(struct gr_source *source);

enum { GR_FINISH_NOTES_BYTES_MAX = 64 << 10 };

// The socket through which `gramme import --finish` ends a running import.
struct gr_finish {
    int directory, lock, listener, client; // -1: none
    char name[64];
};
// gr_finish_close must follow, also after a failure.
int gr_finish_listen(struct gr_finish *finish, const char *cluster, const char *address);
bool gr_finish_is_asked(struct gr_finish *finish);
// Sends the outcome to the process that has asked.
void gr_finish_close(struct gr_finish *finish, int code, const char *text, struct gr_bytes notes);
// `address` is NULL for the only import into that cluster.
int gr_finish_ask(const char *cluster, const char *address);

#endif
