// Learns which keys change at a live Redis, from its replication stream or from keyspace notifications.
//
//   stream-1  The stream is read and acknowledged every ACK_MS, also while the snapshot is loaded.
//       Otherwise Redis drops the link. Only loaded offsets are acknowledged, because WAIT counts them.
//   stream-2  A command marks its keys as dirty, and is never replayed. The source's command table says
//       which arguments are keys. MOVE and COPY also mark the other database.
//   stream-3  Whatever cannot be expressed as dirty keys demands a comparison: a flush, SWAPDB, a command
//       that is too large, a full dirty set, and a stream that could not be continued.
//   stream-4  Scripts that are replicated verbatim may write keys that they do not declare, and
//       notifications omit flushes. Both demand a comparison at the cut-over.
//   stream-5  A command that changes only some elements, or the TTL, records the names that it has. A large key is
//       then not copied whole (patch.c). Names may take half of DIRTY_BYTES_MAX.
//
// Limits: DIRTY_BYTES_MAX for the dirty keys of all shards.
#include <ctype.h>
#include <inttypes.h>
#include <strings.h>

#include "api/text.h"
#include "bin/import/import.h"

enum {
    ACK_MS = 1000,
    SILENCE_MS = 120000,
    DIRTY_BYTES_MAX = 32 << 20,
    READS_PER_POLL = 64,
    MARK_BYTES = 40
};

// ---- marking ---------------------------------------------------------------------------------

// NULL: the key is not in the set.
static struct gr_keyset_item *add_dirty(struct gr_source *source, struct gr_shard *shard,
    uint64_t database, struct gr_bytes key, uint8_t flag)
{
    char room[GR_BUCKET_NAME_BYTES];
    struct gr_bytes bucket = gr_database_bucket(database, room);
    if (!gr_filter_accepts(&source->importer->filter, bucket, key))
        return NULL;
    source->writes++;
    if (shard->dirty.bytes > DIRTY_BYTES_MAX / source->shard_count ||
        database >= GR_DATABASES_MAX) {
        source->needs_comparison = true; // stream-3
        return NULL;
    }
    struct gr_keyset_item *item = gr_keyset_add(&shard->dirty, bucket, key);
    if (item->flags == 0) {
        item->number[0] = shard->read.offset;
        item->number[1] = shard->read.database;
    }
    item->flags |= flag;
    return item;
}

static void mark(
    struct gr_source *source, struct gr_shard *shard, uint64_t database, struct gr_bytes key)
{
    (void)add_dirty(source, shard, database, key, GR_COPY_WHOLE);
}

static struct gr_keyset_item *command_named(struct gr_source *source, struct gr_bytes name)
{
    char lower[64];
    size_t size = GR_MIN(name.size, sizeof lower);
    for (size_t i = 0; i < size; i++)
        lower[i] = (char)tolower(name.data[i]);
    return gr_keyset_add(&source->commands, GR_WORD("-"), gr_bytes(lower, size));
}

// stream-2. The flags of an item are the step between keys, or 0 if the source must be asked.
static void read_command_table(struct gr_source *source, struct gr_pipe *pipe)
{
    const struct gr_reply *table = gr_pipe_call(pipe, GR_WORDS(GR_WORD("COMMAND")));
    for (uint32_t i = 0; table != NULL && i < table->count; i++) {
        const struct gr_reply *field = table->value[i].value;
        bool is_fixed = table->value[i].count >= 6 && field[3].integer > 0;
        for (uint32_t k = 0; is_fixed && k < field[2].count; k++)
            is_fixed = !gr_text_is(field[2].value[k].text, "movablekeys");
        if (!is_fixed)
            continue;
        struct gr_keyset_item *item = command_named(source, field[0].text);
        item->number[0] = (uint64_t)field[3].integer;
        item->number[1] = (uint64_t)field[4].integer;
        item->flags = (uint8_t)field[5].integer;
    }
}

static bool is_one_of(struct gr_bytes name, const char *list)
{
    for (struct gr_bytes rest = gr_bytes_text(list); rest.size > 0;) {
        struct gr_bytes word = gr_text_cut(&rest, ' ');
        if (word.size == name.size &&
            strncasecmp((const char *)word.data, (const char *)name.data, word.size) == 0)
            return true;
    }
    return false;
}

// `word` has two free places before it.
static void mark_by_asking(
    struct gr_source *source, struct gr_shard *shard, struct gr_bytes *word, uint32_t count)
{
    word[-2] = GR_WORD("COMMAND");
    word[-1] = GR_WORD("GETKEYS");
    const struct gr_reply *keys = gr_pipe_call(&shard->lookup, word - 2, count + 2);
    for (uint32_t i = 0; keys != NULL && i < keys->count; i++)
        mark(source, shard, shard->read.database, keys->value[i].text);
    if (keys == NULL && strstr(gramme_error(shard->lookup.client), "no key arguments") == NULL)
        source->needs_final_comparison = true;
}

// stream-2.
static void mark_keys(
    struct gr_source *source, struct gr_shard *shard, struct gr_bytes *word, uint32_t count)
{
    const struct gr_keyset_item *spec = command_named(source, word[0]);
    int64_t last = (int64_t)spec->number[1], other = 0;
    last = last < 0 ? last + count : GR_MIN(last, (int64_t)count - 1);
    if (spec->flags == 0)
        mark_by_asking(source, shard, word, count);
    for (int64_t at = (int64_t)spec->number[0]; spec->flags > 0 && at <= last; at += spec->flags)
        mark(source, shard, shard->read.database, word[at]);
    if (gr_text_is(word[0], "move") && count == 3 && gr_decimal_read(word[2], &other))
        mark(source, shard, (uint64_t)other, word[1]);
    for (uint32_t at = 3; at + 1 < count && gr_text_is(word[0], "copy"); at++)
        if (gr_text_is(word[at], "db") && gr_decimal_read(word[at + 1], &other))
            mark(source, shard, (uint64_t)other, word[2]);
}

// stream-5. These commands and events need no names.
static bool changes_ends_or_ttl(struct gr_bytes name)
{
    return is_one_of(name,
        "lpush rpush lpushx rpushx lpop rpop ltrim lset linsert lrem zpopmin zpopmax zremrangebyrank zremrangebyscore zremrangebylex expire pexpire expireat pexpireat persist");
}

// stream-5. Every `step`th word from `first` on is a name. One too many does no harm.
static void mark_names(struct gr_source *source, struct gr_shard *shard, struct gr_bytes key,
    const struct gr_bytes *first, const struct gr_bytes *end, int step)
{
    struct gr_keyset_item *item =
        add_dirty(source, shard, shard->read.database, key, GR_COPY_ELEMENTS);
    for (ptrdiff_t i = 0; item != NULL && item->flags == GR_COPY_ELEMENTS && i < end - first;
        i += step) {
        uint32_t size = htole32((uint32_t)first[i].size);
        gr_keyset_append(&shard->dirty, item, gr_bytes(&size, sizeof size));
        gr_keyset_append(&shard->dirty, item, first[i]);
        if (shard->dirty.bytes > DIRTY_BYTES_MAX / 2 / source->shard_count)
            item->flags |= GR_COPY_WHOLE;
    }
}

// stream-5. False: the command may change anything in its keys.
static bool mark_elements(
    struct gr_source *source, struct gr_shard *shard, const struct gr_bytes *word, uint32_t count)
{
    const struct gr_bytes *end = word + count;
    if (count < 2)
        return false;
    if (is_one_of(word[0], "hset hmset hsetnx hincrby")) {
        mark_names(source, shard, word[1], word + 2, end, 2);
    } else if (is_one_of(word[0], "hdel sadd srem zrem")) {
        mark_names(source, shard, word[1], word + 2, end, 1);
    } else if (count > 3 && is_one_of(word[0], "zadd zincrby")) { // the last word is a member
        mark_names(source, shard, word[1], word + 3 + count % 2, end, 2);
    } else if (count > 2 && is_one_of(word[0], "smove lmove rpoplpush")) {
        mark_names(source, shard, word[1], end - 1, end, 1);
        mark_names(source, shard, word[2], end - 1, end, 1);
    } else if (changes_ends_or_ttl(word[0])) {
        mark_names(source, shard, word[1], end, end, 1);
    } else {
        return false;
    }
    return true;
}

static void on_command(
    struct gr_source *source, struct gr_shard *shard, struct gr_bytes *word, uint32_t count)
{
    int64_t database = 0;
    if (gr_text_is(word[0], "select") && count == 2 && gr_decimal_read(word[1], &database)) {
        shard->read.database = (uint64_t)database;
    } else if (is_one_of(word[0], "flushall flushdb swapdb")) {
        source->needs_comparison = true; // stream-3
        source->writes++;
    } else if (gr_text_is(word[0], "function")) {
        source->needs_comparison = true; // which reports the libraries
    } else if (gr_text_is(word[0], "replconf")) {
        shard->acknowledged_ms = 0;
    } else if (!is_one_of(word[0], "ping multi exec publish spublish script")) {
        source->needs_final_comparison |= is_one_of(word[0], "eval evalsha"); // stream-4
        source->writes += is_one_of(word[0], "eval evalsha");
        uint64_t writes = source->writes;
        if (!mark_elements(source, shard, word, count))
            mark_keys(source, shard, word, count);
        if (is_one_of(word[0], "del unlink")) // these may be expiry
            source->writes = writes;
    }
}

// pmessage PATTERN __keyspace@DB__:KEY EVENT, or pmessage PATTERN __keyevent@DB__:EVENT KEY
static void on_notification(
    struct gr_source *source, struct gr_shard *shard, const struct gr_bytes *word, uint32_t count)
{
    int64_t database = 0;
    if (count != 4)
        return;
    struct gr_bytes rest = word[2], kind = gr_text_cut(&rest, '@');
    if (!gr_decimal_read(gr_text_cut(&rest, '_'), &database))
        return;
    (void)gr_text_cut(&rest, ':');
    bool is_by_key = gr_text_is(kind, "__keyspace");
    struct gr_bytes event = is_by_key ? word[3] : rest;
    if (gr_text_is(event, "keymiss")) // the import's own reads cause it
        return;
    uint64_t writes = source->writes;
    (void)add_dirty(source, shard, (uint64_t)database, is_by_key ? rest : word[3],
        changes_ends_or_ttl(event) ? GR_COPY_ELEMENTS : GR_COPY_WHOLE);
    if (is_one_of(event, "expired evicted del")) // a replica reports expiry as a delete
        source->writes = writes;
}

// ---- reading ---------------------------------------------------------------------------------

static void take_command(struct gr_source *source, struct gr_shard *shard, struct gr_bytes input)
{
    uint32_t count = shard->parser.count;
    struct gr_bytes *room = gr_hook_memory(NULL, (count + 2) * sizeof *room), *word = room + 2;
    for (uint32_t i = 0; i < count; i++)
        word[i] = gr_resp_argument(&shard->parser, input, i);
    if (source->scans)
        on_notification(source, shard, word, count);
    else if (count > 0)
        on_command(source, shard, word, count);
    gr_hook_memory(room, 0);
}

static void take_input(struct gr_source *source, struct gr_shard *shard)
{
    struct gr_pipe *pipe = &shard->stream;
    while (gr_pipe_input(pipe).size > 0) {
        enum gr_resp_parsed parsed = gr_resp_parse(&shard->parser, gr_pipe_input(pipe));
        if (parsed == GR_RESP_MORE)
            return;
        if (parsed == GR_RESP_BROKEN) {
            shard->replication_id[0] = 0;
            gr_pipe_disconnect(pipe);
            return;
        }
        if (parsed == GR_RESP_COMMAND)
            take_command(source, shard, gr_pipe_input(pipe));
        else
            source->needs_comparison = true; // stream-3
        pipe->taken += shard->parser.at;
        shard->read.offset += shard->parser.at;
        gr_resp_parser_next(&shard->parser);
    }
}

void gr_stream_poll(void *host)
{
    struct gr_source *source = host;
    int64_t now = gr_report_now_ms();
    for (struct gr_shard *shard = source->shard; shard < source->shard + source->shard_count;
        shard++) {
        char digits[GR_DECIMAL_BYTES];
        if (shard->heard_ms == 0 || !gr_pipe_is_connected(&shard->stream))
            continue;
        take_input(source, shard);
        for (int i = 0; i < READS_PER_POLL && gr_pipe_receive(&shard->stream, false); i++) {
            shard->heard_ms = now;
            take_input(source, shard);
        }
        if (source->scans || now - shard->acknowledged_ms < ACK_MS)
            continue;
        shard->acknowledged_ms = now; // stream-1
        gr_pipe_add(&shard->stream,
            GR_WORDS(GR_WORD("REPLCONF"), GR_WORD("ACK"),
                gr_bytes(digits, gr_decimal((int64_t)shard->loaded.offset, digits))));
        if (gr_pipe_flush(&shard->stream) &&
            now - shard->heard_ms > SILENCE_MS) // Redis sends PINGs
            gr_pipe_disconnect(&shard->stream);
    }
}

// ---- starting --------------------------------------------------------------------------------

// While the source prepares a snapshot it sends empty lines. False: a failure.
static bool read_line(struct gr_source *source, struct gr_pipe *pipe, char *line, size_t room)
{
    for (line[0] = 0; line[0] == 0;) {
        struct gr_bytes input = gr_pipe_input(pipe);
        if (input.size == 0 || memchr(input.data, '\n', input.size) == NULL) {
            gr_stream_poll(source);
            gr_progress_text("waiting for the snapshot of %s", pipe->client->address);
            if (!gr_pipe_receive(pipe, true))
                return false;
            continue;
        }
        struct gr_bytes text = gr_text_cut(&input, '\n');
        pipe->taken += text.size + 1;
        snprintf(line, room, "%.*s", (int)GR_MIN(text.size, room), (const char *)text.data);
        line[strcspn(line, "\r")] = 0;
    }
    return true;
}

// stream-1. The snapshot has a length, or ends with the mark that its first line announces.
static int receive_snapshot(struct gr_source *source, struct gr_pipe *pipe, struct gr_infile *file)
{
    char line[64];
    int64_t size = 0;
    if (!read_line(source, pipe, line, sizeof line))
        return gr_source_failed(pipe);
    bool has_mark = strncmp(line, "$EOF:", 5) == 0 && strlen(line) == 5 + MARK_BYTES;
    if (!has_mark && (line[0] != '$' || !gr_decimal_read(GR_WORD(line + 1), &size) || size <= 0))
        return gr_report(GR_EXIT_ERROR, "the source has sent no snapshot; try --scan");
    int code = gr_infile_temporary(file, "the snapshot");
    for (bool has_ended = false; code == GR_EXIT_OK && !has_ended;) {
        struct gr_bytes input = gr_pipe_input(pipe);
        const uint8_t *end = has_mark && input.size > 0
                                 ? memmem(input.data, input.size, line + 5, MARK_BYTES)
                                 : NULL;
        if (has_mark)
            input.size = end != NULL ? (size_t)(end - input.data)
                                     : input.size - GR_MIN(input.size, (size_t)MARK_BYTES);
        else
            input.size = GR_MIN(input.size, (uint64_t)size - file->size);
        code = gr_infile_append(file, input);
        pipe->taken += input.size + (end != NULL ? MARK_BYTES : 0);
        has_ended = has_mark ? end != NULL : file->size == (uint64_t)size;
        gr_stream_poll(source);
        if (code == GR_EXIT_OK)
            gr_progress_text("receiving the snapshot: %" PRIu64 " MiB", file->size >> 20);
        if (code == GR_EXIT_OK && !has_ended && !gr_pipe_receive(pipe, true))
            code = gr_source_failed(pipe);
    }
    return code;
}

static bool stop_at_key(void *host, const struct gr_rdb_key *key)
{
    (void)host, (void)key;
    return false;
}

static bool stop_at_other(void *host, enum gr_obstacle obstacle, struct gr_bytes name)
{
    (void)host, (void)obstacle, (void)name;
    return false;
}

// A replica passes on the stream of its primary, without a SELECT. The head of the snapshot has the database.
static int read_stream_database(struct gr_shard *shard, struct gr_infile *snapshot)
{
    struct gr_rdb_outcome head = {0};
    int code = gr_infile_rewind(snapshot);
    if (code == GR_EXIT_OK)
        (void)gr_rdb_read(&snapshot->input,
            &(struct gr_rdb_sink){.begin = stop_at_key, .other = stop_at_other}, &head);
    shard->read.database = head.stream_database;
    shard->safe = shard->read;
    return snapshot->error != 0 ? gr_infile_refuse(snapshot, "") : code;
}

static int subscribe(struct gr_source *source, struct gr_shard *shard)
{
    const struct gr_reply *setting = gr_pipe_call(&shard->lookup,
        GR_WORDS(GR_WORD("CONFIG"), GR_WORD("GET"), GR_WORD("notify-keyspace-events")));
    source->needs_comparison = source->needs_final_comparison = true; // stream-3, stream-4
    if (setting != NULL && setting->count == 2 && setting->value[1].text.size == 0)
        gr_report(0,
            "warning: %s has keyspace notifications off, so changes are copied only at the "
            "cut-over; set notify-keyspace-events to EA",
            shard->address);
    gr_pipe_disconnect(&shard->stream);
    if (gr_pipe_call(&shard->stream, GR_WORDS(GR_WORD("PSUBSCRIBE"), GR_WORD("__key*@*__:*"))) !=
        NULL)
        return GR_EXIT_OK;
    if (!gr_pipe_is_connected(&shard->stream))
        return gr_source_failed(&shard->stream);
    return gr_report(0,
        "warning: %s refuses PSUBSCRIBE, so changes are copied only at the cut-over",
        shard->address);
}

// Sets source->scans if the source refuses.
static int replicate(struct gr_source *source, struct gr_shard *shard, struct gr_infile *snapshot)
{
    struct gr_pipe *pipe = &shard->stream;
    char line[256], digits[GR_DECIMAL_BYTES];
    bool continues = shard->replication_id[0] != 0;
    if (!gr_pipe_connect(pipe))
        return gr_source_failed(pipe);
    (void)gr_pipe_call(pipe, GR_WORDS(GR_WORD("REPLCONF"), GR_WORD("capa"), GR_WORD("eof"),
                                 GR_WORD("capa"), GR_WORD("psync2")));
    // Valkey 9 otherwise chooses an older RDB version, in which it cannot write field TTLs.
    (void)gr_pipe_call(pipe, GR_WORDS(GR_WORD("REPLCONF"), GR_WORD("version"), GR_WORD("9.0.0")));
    gr_pipe_add(
        pipe, GR_WORDS(GR_WORD("PSYNC"), GR_WORD(continues ? shard->replication_id : "?"),
                  gr_bytes(digits,
                      gr_decimal(continues ? (int64_t)shard->read.offset + 1 : -1, digits))));
    if (!gr_pipe_flush(pipe) || !read_line(source, pipe, line, sizeof line))
        return gr_source_failed(pipe);
    struct gr_bytes rest = GR_WORD(line), answer = gr_text_cut(&rest, ' '),
                    id = gr_text_cut(&rest, ' ');
    int64_t offset = 0;
    bool is_full = gr_text_is(answer, "+fullresync") && gr_decimal_read(rest, &offset);
    if (!is_full && !gr_text_is(answer, "+continue")) {
        if (shard != source->shard || is_one_of(answer, "-loading -nomasterlink"))
            return gr_report(GR_EXIT_ERROR, "%s refuses PSYNC: %s", shard->address, line + 1);
        source->scans = true;
        return gr_report(
            0, "%s refuses PSYNC, so it is read with SCAN: %s", shard->address, line + 1);
    }
    if (id.size > 0)
        snprintf(shard->replication_id, sizeof shard->replication_id, "%.*s", (int)id.size,
            (const char *)id.data);
    if (!is_full)
        return GR_EXIT_OK;
    shard->read = (struct gr_stream_position){(uint64_t)offset, 0};
    shard->loaded.offset = 0;
    gr_keyset_clear(&shard->dirty);
    int code = receive_snapshot(source, pipe, snapshot);
    code = code != GR_EXIT_OK ? code : read_stream_database(shard, snapshot);
    if (code != GR_EXIT_OK)
        shard->replication_id[0] = 0;
    return code;
}

int gr_stream_start(struct gr_source *source, struct gr_shard *shard, struct gr_infile *snapshot)
{
    bool follows = source->importer->options->follow;
    size_t command_max = shard->parser.command_max;
    *snapshot = (struct gr_infile){0};
    shard->heard_ms = shard->acknowledged_ms = 0;
    gr_resp_parser_deinit(&shard->parser);
    gr_resp_parser_init(&shard->parser, command_max, command_max);
    if (follows && !source->scans && source->commands.order.count == 0)
        read_command_table(source, &shard->lookup);
    int code = source->scans ? GR_EXIT_OK : replicate(source, shard, snapshot);
    if (code == GR_EXIT_OK && follows && source->scans)
        code = subscribe(source, shard);
    if (code == GR_EXIT_OK && follows)
        shard->heard_ms = gr_report_now_ms();
    else
        gr_pipe_disconnect(&shard->stream);
    return code;
}
