// The connections of a long operation to a cluster.
//
//   target-1  A command that failed for a temporary reason is repeated until it has failed for twice the
//       reply timeout. Only commands that can be repeated are sent this way.
//   target-2  After such a failure the next member is used, if it belongs to the same cluster.
#include <poll.h>
#include <unistd.h>

#include "bin/backup/transfer.h"
#include "core/data/ballot.h"

enum { REPLY_MS = 30000, PAUSE_MS = 100 };

int64_t gr_reply_number(const struct gr_reply *map, const char *name)
{
    const struct gr_reply *field = gr_reply_field(map, name);
    return field != NULL ? field->integer : 0;
}

static void use_node(struct gr_target *target, const char *address)
{
    struct gr_options options = *target->options;
    options.timeout_ms = target->patience_ms / 2;
    for (int i = 0; i < GR_TARGET_LANES; i++) {
        gr_pipe_deinit(&target->lane[i]);
        gr_pipe_init(&target->lane[i], gr_ask_open_at(&options, address));
        target->lane[i].name = target->client_name;
    }
    gr_pipe_deinit(&target->pages);
    gr_pipe_init(&target->pages, gr_ask_open_at(&options, address));
    target->pages.name = target->client_name;
    target->requested = GR_CURSOR_END;
}

// The reply, if the node is ready and belongs to the cluster. The first node defines the cluster.
static const struct gr_reply *identify(struct gr_target *target)
{
    const struct gr_reply *info =
        gr_pipe_call(&target->lane[0], GR_WORDS(GR_WORD("GR.DUMP"), GR_WORD("INFO")));
    const struct gr_reply *id = info == NULL ? NULL : gr_reply_field(info, "cluster");
    if (id == NULL || id->text.size != sizeof target->id - 1)
        return NULL;
    if (target->id[0] == 0)
        memcpy(target->id, id->text.data, id->text.size);
    return gr_bytes_equal(id->text, gr_bytes_text(target->id)) ? info : NULL;
}

// Buckets and globs alternate. The list is NULL if the cluster has no strict keys.
static void read_patterns(struct gr_target *target, const struct gr_reply *list)
{
    uint32_t count = list != NULL ? list->count / 2 : 0;
    struct gr_pattern *entry = gr_arena_array(&target->arena, struct gr_pattern, count);
    for (size_t i = 0; i < count; i++)
        entry[i] =
            (struct gr_pattern){.bucket = gr_arena_copy(&target->arena, list->value[2 * i].text),
                .glob = gr_arena_copy(&target->arena, list->value[2 * i + 1].text),
                .version = GR_PATTERN_STRICT};
    target->strict = (struct gr_patterns){entry, count};
}

int gr_target_open(struct gr_target *target, const struct gr_options *options)
{
    *target = (struct gr_target){.options = options,
        .member = gr_hook_memory(NULL, GR_MEMBERS_MAX * sizeof *target->member),
        .patience_ms = 2 * (options->timeout_ms > 0 ? options->timeout_ms : REPLY_MS)};
    snprintf(target->client_name, sizeof target->client_name, "gramme-%s-%d", options->verb,
        (int)getpid());
    int code = gr_ask_cluster(options, target->member, GR_MEMBERS_MAX, &target->member_count);
    if (code != GR_EXIT_OK)
        return code;
    use_node(target, options->at);
    const struct gr_reply *info = identify(target);
    if (info == NULL)
        return gr_ask_failed(options, target->lane[0].client, GRAMME_REJECTED);
    target->w = gr_reply_number(info, "w");
    target->databases = gr_reply_number(info, "databases");
    target->value_max = gr_reply_number(info, "value_max");
    target->load_elements = gr_reply_number(info, "load_elements");
    target->pepper_id = gr_reply_number(info, "pepper_id");
    read_patterns(target, gr_reply_field(info, "strict"));
    target->clock_ms = gr_reply_number(info, "time") - gr_report_now_ms();
    return GR_EXIT_OK;
}

void gr_target_close(struct gr_target *target)
{
    for (int i = 0; i < GR_TARGET_LANES; i++)
        gr_pipe_deinit(&target->lane[i]);
    gr_pipe_deinit(&target->pages);
    target->member = gr_hook_memory(target->member, 0);
    gr_arena_deinit(&target->arena);
}

struct gr_wall gr_target_now(const struct gr_target *target)
{
    return (struct gr_wall){target->clock_ms + gr_report_now_ms()};
}

static bool is_among(const char *word, const char *list)
{
    char padded[GR_CLIENT_WORD_BYTES + 2];
    snprintf(padded, sizeof padded, " %s ", word);
    return strstr(list, padded) != NULL;
}

int gr_target_recover(struct gr_target *target, const struct gr_pipe *lane)
{
    char error[GR_CLIENT_ERROR_BYTES], denial[GR_CLIENT_ERROR_BYTES] = "";
    const char *word = gramme_error_word(lane->client);
    bool is_gone = is_among(word, " LOST UNREACHABLE "), is_busy = is_among(word, " BUSY ");
    if (!is_gone && !is_among(word, " BUSY LOADING TRYAGAIN NOTDONE INCOMPLETE NOREPLICAS "))
        return gr_report(GR_EXIT_ERROR, "%s", gramme_error(lane->client));
    snprintf(error, sizeof error, "%s", gramme_error(lane->client));
    target->has_lost_replies |= is_among(word, " LOST INCOMPLETE NOREPLICAS ");
    if (target->failing_since_ms == 0)
        target->failing_since_ms = gr_report_now_ms();
    while (gr_report_now_ms() - target->failing_since_ms < target->patience_ms) { // target-1
        gr_progress_text("retrying: %.140s", error);
        (void)poll(NULL, 0, PAUSE_MS);
        if (target->on_wait != NULL)
            target->on_wait(target->host);
        if (is_busy)
            return GR_EXIT_OK;
        int next = target->next_member++ % (target->member_count + 1); // target-2
        use_node(target,
            next < target->member_count ? target->member[next].address : target->options->at);
        if (identify(target) != NULL)
            return GR_EXIT_OK;
        if (is_among(gramme_error_word(target->lane[0].client), " WRONGPASS NOAUTH NOPERM "))
            snprintf(denial, sizeof denial, "%s", gramme_error(target->lane[0].client));
    }
    if (denial[0] != 0)
        return gr_report(GR_EXIT_ERROR, "%s\n  A new connection was refused: %s", error, denial);
    return gr_report(is_gone ? GR_EXIT_UNREACHABLE : GR_EXIT_QUORUM,
        "%s\n  Gave up after %lld s. `gramme status` shows which nodes are down.", error,
        (long long)target->patience_ms / 1000);
}

int gr_target_call(struct gr_target *target, const struct gr_bytes *word, size_t count,
    const struct gr_reply **ret)
{
    while ((*ret = gr_pipe_call(&target->lane[0], word, count)) == NULL) {
        int code = gr_target_recover(target, &target->lane[0]);
        if (code != GR_EXIT_OK)
            return code;
    }
    target->failing_since_ms = 0;
    return GR_EXIT_OK;
}

int gr_target_permits(struct gr_target *target, const struct gr_bytes *word, size_t count)
{
    struct gr_pipe *lane = &target->lane[0];
    while (gr_pipe_call(lane, word, count) == NULL &&
           strcmp(gramme_error_word(lane->client), "ERR") != 0) {
        int code = gr_target_recover(target, lane);
        if (code != GR_EXIT_OK)
            return code;
    }
    target->failing_since_ms = 0;
    return GR_EXIT_OK;
}

bool gr_target_is_strict(const struct gr_target *target, const struct gr_backup_entry *entry)
{
    struct gr_key key = {.bucket = entry->bucket, .key = entry->key};
    return gr_patterns_state(&target->strict, &key) == GR_PATTERN_STRICT;
}

const char *gr_target_refuses(const struct gr_target *target, const struct gr_backup_entry *entry)
{
    uint16_t database = gr_bucket_database(entry->bucket);
    size_t largest = 0;
    if (database != GR_DATABASE_NAMED && database >= target->databases)
        return "its database is beyond the cluster setting `databases`";
    for (uint32_t i = 0; i < entry->count; i++)
        largest = GR_MAX(
            largest, entry->type == GR_TYPE_STRING
                         ? gr_value_size(entry->sibling[i].value, entry->sibling[i].has_metadata)
                         : entry->item[i].value.size);
    return (int64_t)largest > target->value_max ? "a value exceeds the cluster setting `value_max`"
                                                : NULL;
}
