// Connects to a live Redis or Valkey, and to all primaries of a Redis Cluster.
#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

#include "api/text.h"
#include "base/hash.h"
#include "bin/import/import.h"
#include "shell/os/file.h"

enum { REPLY_MS = 60000, COMMAND_BYTES_MAX = 32 << 20 };

#define USER_RULES                                                                                 \
    "~* &* +@read +@connection +info +psync +replconf +psubscribe +cluster|slots +cluster|nodes"

const struct gr_type_commands gr_type_commands[GR_TYPE_COUNT] = {
    [GR_TYPE_HASH] = {"HLEN", "HSCAN", "HGET", "HSET", "HDEL"},
    [GR_TYPE_SET] = {"SCARD", "SSCAN", "SISMEMBER", "SADD", "SREM"},
    [GR_TYPE_ZSET] = {"ZCARD", "ZSCAN", "ZSCORE", "ZADD", "ZREM"},
    [GR_TYPE_LIST] = {.length = "LLEN"},
};

bool gr_source_is_url(const char *text)
{
    size_t scheme = strcspn(text, ":/");
    return strncmp(text + scheme, "://", 3) == 0;
}

static const char *decode(struct gr_arena *arena, const char *from, const char *end)
{
    char *text = gr_arena_take_zero(arena, (size_t)(end - from) + 1), *to = text;
    while (from < end) {
        const char digits[3] = {end - from > 2 ? from[1] : 0, end - from > 2 ? from[2] : 0};
        bool is_escape = *from == '%' && gr_text_parse_hex(digits, (uint8_t *)to, 1);
        if (!is_escape)
            *to = *from;
        to++;
        from += is_escape ? 3 : 1;
    }
    return text;
}

// (redis|valkey)[s]://[[USER]:PASSWORD@]HOST[:PORT][/[DATABASE]]. No message repeats the password.
int gr_source_parse(struct gr_source *source, const char *url)
{
    const char *rest = strstr(url, "://") + 3, *at = strrchr(rest, '@');
    struct gr_bytes scheme = gr_bytes(url, strcspn(url, ":"));
    source->uses_tls = gr_text_is(scheme, "rediss") || gr_text_is(scheme, "valkeys");
    if (!source->uses_tls && !gr_text_is(scheme, "redis") && !gr_text_is(scheme, "valkey"))
        return gr_report(
            GR_EXIT_USAGE, "the URL must begin with redis://, rediss://, valkey:// or valkeys://");
    source->password = getenv("GRAMME_SOURCE_PASSWORD");
    if (source->password != NULL && source->password[0] == 0)
        source->password = NULL;
    if (at != NULL) {
        const char *colon = memchr(rest, ':', (size_t)(at - rest));
        if (colon != rest && (colon != NULL || source->password != NULL))
            source->user = decode(&source->arena, rest, colon != NULL ? colon : at);
        if (colon != NULL || source->password == NULL)
            source->password = decode(&source->arena, colon != NULL ? colon + 1 : rest, at);
        rest = at + 1;
    }
    size_t size = strcspn(rest, "/?");
    const char *path = rest + size + (rest[size] == '/');
    if (path[strspn(path, "0123456789")] != 0)
        return gr_report(
            GR_EXIT_USAGE, "the URL must end with the host, the port or the number of a database");
    source->database = path[0] != 0 ? path : NULL;
    if (size == 0 || size > GR_CLIENT_ADDRESS_BYTES - 8)
        return gr_report(GR_EXIT_USAGE, "the URL has no valid host name");
    bool has_port = rest[size - 1] != ']' && memchr(rest, ':', size) != NULL;
    snprintf(source->address, sizeof source->address, "%.*s%s", (int)size, rest,
        has_port ? "" : ":6379");
    return GR_EXIT_OK;
}

int gr_source_failed(const struct gr_pipe *pipe)
{
    const char *word = gramme_error_word(pipe->client), *error = gramme_error(pipe->client);
    if (strcmp(word, "MOVED") == 0 || strcmp(word, "ASK") == 0)
        return gr_report(GR_EXIT_ERROR,
            "slots of the Redis Cluster have moved; when resharding has "
            "ended, start the import again");
    if (strcmp(word, "NOAUTH") == 0 || strcmp(word, "WRONGPASS") == 0)
        return gr_report(GR_EXIT_ERROR,
            "the source %s refuses the login: %s\n  Put the password into GRAMME_SOURCE_PASSWORD, and "
            "a user into the URL: redis://USER@HOST.",
            pipe->client->address, error);
    bool is_gone = strcmp(word, "UNREACHABLE") == 0 || strcmp(word, "LOST") == 0;
    const char *advice = "";
    if (strcmp(word, "NOPERM") == 0)
        advice = "\n  Its user needs: " USER_RULES;
    else if (strcmp(word, "TLS") == 0)
        advice = "\n  --source-ca FILE names the CAs to trust.";
    bool lacks_certificate = pipe->client->context != NULL &&
                             SSL_CTX_get0_certificate(pipe->client->context) == NULL &&
                             (is_gone || strcmp(word, "TLS") == 0) &&
                             strstr(error, "cannot") == NULL; // it has connected
    return gr_report(is_gone ? GR_EXIT_UNREACHABLE : GR_EXIT_ERROR,
        "cannot read the source: %s%s%s", error, advice,
        lacks_certificate
            ? "\n  If it requires a client certificate, use --source-cert FILE and --source-key FILE."
            : "");
}

static int use_tls(const struct gr_options *options, struct gramme *client)
{
    const char *key = options->source_key != NULL ? options->source_key : options->source_cert;
    if (gramme_use_tls(client, options->source_ca) != GRAMME_OK)
        return gr_report(GR_EXIT_ERROR, "%s", gramme_error(client));
    gr_assert(SSL_CTX_set_min_proto_version(client->context, TLS1_2_VERSION));
    if (options->source_cert == NULL)
        return GR_EXIT_OK;
    if (!SSL_CTX_use_certificate_chain_file(client->context, options->source_cert))
        return gr_report(GR_EXIT_ERROR, "cannot load a PEM certificate from %s: %s",
            options->source_cert, gr_tls_reason());
    if (!SSL_CTX_use_PrivateKey_file(client->context, key, SSL_FILETYPE_PEM) ||
        !SSL_CTX_check_private_key(client->context))
        return gr_report(GR_EXIT_ERROR, "cannot load the certificate's private key from %s: %s",
            key, gr_tls_reason());
    return GR_EXIT_OK;
}

static int open_pipe(const struct gr_source *source, const char *address, struct gr_pipe *pipe)
{
    struct gramme *client = gramme_open(address, REPLY_MS);
    if (source->password != NULL) {
        struct gr_resp login = {&client->login, false}; // before Redis 6, AUTH takes no user
        gr_writer_init(&client->login, GR_CLIENT_BYTES_MAX);
        gr_resp_array(&login, 2 + (source->user != NULL));
        gr_resp_text(&login, "AUTH");
        if (source->user != NULL)
            gr_resp_text(&login, source->user);
        gr_resp_text(&login, source->password);
    }
    gr_pipe_init(pipe, client);
    return source->uses_tls ? use_tls(source->importer->options, client) : GR_EXIT_OK;
}

// The certificate of a cluster's primary may have its address, its announced host name, or the URL's host.
static void choose_certified_name(struct gr_source *source, struct gr_shard *shard,
    const struct gr_reply *node, const char *url_host)
{
    const struct gr_reply *announced =
        node->count > 3 ? gr_reply_field(&node->value[3], "hostname") : NULL;
    const struct gr_bytes names[] = {
        announced != NULL ? announced->text : GR_WORD(""), GR_WORD(url_host)};
    for (size_t i = 0; i < GR_COUNT(names) && !gr_pipe_connect(&shard->extra) &&
                       strcmp(gramme_error_word(shard->extra.client), "TLS") == 0;
        i++) {
        if (names[i].size == 0 ||
            names[i].data[0] == 0) // an empty name would match every certificate
            continue;
        const char *name = memcpy(
            gr_arena_take_zero(&source->arena, names[i].size + 1), names[i].data, names[i].size);
        shard->reads.client->certified = shard->extra.client->certified = name;
        shard->lookup.client->certified = shard->stream.client->certified = name;
    }
}

// Returns the number of the shard, which is added if it is new.
static uint16_t shard_at(struct gr_source *source, const char *address)
{
    for (uint16_t i = 0; i < source->shard_count; i++)
        if (strcmp(source->shard[i].address, address) == 0)
            return i;
    source->shard =
        gr_hook_memory(source->shard, (source->shard_count + 1U) * sizeof *source->shard);
    struct gr_shard *shard = &source->shard[source->shard_count];
    *shard = (struct gr_shard){0};
    snprintf(shard->address, sizeof shard->address, "%s", address);
    (void)open_pipe(source, address, &shard->reads);
    (void)open_pipe(source, address, &shard->extra);
    (void)open_pipe(source, address, &shard->lookup);
    (void)open_pipe(source, address, &shard->stream);
    gr_resp_parser_init(&shard->parser, COMMAND_BYTES_MAX, COMMAND_BYTES_MAX);
    return source->shard_count++;
}

int gr_source_select(struct gr_shard *shard, uint64_t database)
{
    bool is_done =
        gr_pipe_call(&shard->extra, GR_WORDS(GR_WORD("SELECT"), GR_NUMBER_WORD(database))) != NULL;
    return is_done ? GR_EXIT_OK : gr_source_failed(&shard->extra);
}

// Reads CLUSTER SLOTS. With `adds` it also sets up the shards.
static int read_slots(
    struct gr_source *source, struct gr_pipe *pipe, bool adds, uint64_t *ret_digest)
{
    const struct gr_reply *slots =
        gr_pipe_call(pipe, GR_WORDS(GR_WORD("CLUSTER"), GR_WORD("SLOTS")));
    int64_t covered = 0;
    *ret_digest = 0;
    if (slots == NULL)
        return gr_source_failed(pipe);
    for (const struct gr_reply *range = slots->value; range < slots->value + slots->count;
        range++) {
        char address[GR_CLIENT_ADDRESS_BYTES];
        if (range->count < 3 || range->value[2].count < 2 || range->value[0].integer < 0 ||
            range->value[1].integer >= GR_SLOTS)
            continue;
        struct gr_bytes host = range->value[2].value[0].text;
        host = host.size > 0 ? host : GR_WORD(pipe->client->host);
        snprintf(address, sizeof address,
            memchr(host.data, ':', host.size) ? "[%.*s]:%d" : "%.*s:%d",
            (int)GR_MIN(host.size, (size_t)255), (const char *)host.data,
            (uint16_t)range->value[2].value[1].integer);
        uint16_t known = source->shard_count, shard = adds ? shard_at(source, address) : 0;
        if (source->uses_tls && source->shard_count > known)
            choose_certified_name(
                source, &source->shard[shard], &range->value[2], pipe->client->host);
        for (int64_t slot = range->value[0].integer; slot <= range->value[1].integer;
            slot++, covered++) {
            *ret_digest += gr_hash64(GR_WORD(address), (uint64_t)slot);
            if (adds)
                source->owner[slot] = shard;
        }
    }
    return covered == GR_SLOTS
               ? GR_EXIT_OK
               : gr_report(GR_EXIT_ERROR, "some slots of the Redis Cluster have no primary");
}

int gr_source_check_slots(struct gr_source *source)
{
    uint64_t digest = source->slot_digest;
    int code = source->owner == NULL ? GR_EXIT_OK
                                     : read_slots(source, &source->shard->extra, false, &digest);
    for (uint16_t i = 0; source->owner != NULL && code == GR_EXIT_OK && i < source->shard_count;
        i++) {
        struct gr_pipe *pipe = &source->shard[i].extra;
        const struct gr_reply *nodes =
            gr_pipe_call(pipe, GR_WORDS(GR_WORD("CLUSTER"), GR_WORD("NODES")));
        if (nodes == NULL)
            return gr_source_failed(pipe);
        digest +=
            memmem(nodes->text.data, nodes->text.size, "->-", 3) != NULL; // a slot is migrating
    }
    if (code != GR_EXIT_OK || digest == source->slot_digest)
        return code;
    return gr_report(GR_EXIT_ERROR,
        "slots of the Redis Cluster are moving, or a primary has changed; "
        "when that has ended, start the import again");
}

struct gr_shard *gr_source_shard_of(const struct gr_source *source, struct gr_bytes key)
{
    return &source->shard[source->owner == NULL ? 0 : source->owner[gr_key_slot(key)]];
}

// An unknown command and a wrong number of arguments have different errors.
static bool knows(struct gr_pipe *pipe, const char *command)
{
    return gr_pipe_call(pipe, GR_WORDS(GR_WORD(command))) == NULL &&
           strstr(gramme_error(pipe->client), "wrong number of arguments") != NULL;
}

// A live import needs these commands only when a key changes, which may be after hours.
static int check_permissions(struct gr_pipe *pipe)
{
    enum { WORDS_MAX = 4 };
    static const char *const probes[] = {"SELECT 0", "SCAN 0", "TYPE ?", "PTTL ?", "STRLEN ?",
        "GET ?", "HSCAN ? 0", "SSCAN ? 0", "ZSCAN ? 0", "LRANGE ? 0 0"};
    for (size_t i = 0; i < GR_COUNT(probes); i++) {
        struct gr_bytes word[WORDS_MAX], rest = GR_WORD(probes[i]);
        size_t count = 0;
        while (rest.size > 0 && count < WORDS_MAX)
            word[count++] = gr_text_cut(&rest, ' ');
        if (gr_pipe_call(pipe, word, count) == NULL &&
            strstr(gramme_error(pipe->client), "no permissions to run") != NULL)
            return gr_source_failed(pipe);
    }
    return GR_EXIT_OK;
}

static int survey(struct gr_source *source, struct gr_pipe *first)
{
    const struct gr_reply *info = gr_pipe_call(first, GR_WORDS(GR_WORD("INFO")));
    if (info == NULL)
        return gr_source_failed(first);
    struct gr_bytes policy = gr_info_field(info->text, "maxmemory_policy");
    if (policy.data != NULL && !gr_text_is(policy, "noeviction") &&
        !source->importer->options->verify)
        gr_importer_warn_of_eviction();
    bool is_cluster = gr_info_number(info->text, "cluster_enabled") == 1;
    source->has_expiry_times = knows(first, "PEXPIRETIME");
    source->has_field_ttls = knows(first, "HPTTL");
    if (!is_cluster) {
        (void)shard_at(source, source->address);
        return GR_EXIT_OK;
    }
    source->owner = gr_arena_take_zero(&source->arena, GR_SLOTS * sizeof *source->owner);
    int code = read_slots(source, first, true, &source->slot_digest);
    return code != GR_EXIT_OK ? code : gr_source_check_slots(source);
}

int gr_source_open(struct gr_source *source, struct gr_importer *importer, const char *url)
{
    struct gr_pipe first;
    *source = (struct gr_source){.importer = importer, .scans = importer->options->scan};
    int code = gr_source_parse(source, url);
    if (code != GR_EXIT_OK)
        return code;
    const struct gr_options *options = importer->options;
    if (options->source_cert != NULL ? !source->uses_tls : options->source_key != NULL)
        return gr_report(
            GR_EXIT_USAGE, "a client certificate needs --source-cert and a rediss:// URL");
    code = open_pipe(source, source->address, &first);
    code = code != GR_EXIT_OK ? code : survey(source, &first);
    code = code != GR_EXIT_OK || !options->follow ? code : check_permissions(&first);
    gr_pipe_deinit(&first);
    return code;
}

void gr_source_close(struct gr_source *source)
{
    for (uint16_t i = 0; i < source->shard_count; i++) {
        struct gr_shard *shard = &source->shard[i];
        gr_pipe_deinit(&shard->reads);
        gr_pipe_deinit(&shard->extra);
        gr_pipe_deinit(&shard->lookup);
        gr_pipe_deinit(&shard->stream);
        gr_resp_parser_deinit(&shard->parser);
        gr_keyset_clear(&shard->dirty);
    }
    gr_hook_memory(source->shard, 0);
    gr_keyset_clear(&source->commands);
    gr_arena_deinit(&source->arena);
}
