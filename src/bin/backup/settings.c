// Saves the cluster-wide settings in the notes of a backup, and restores them.
//
//   settings-1  A setting that differs from the backup is named, whether or not it is applied.
//   settings-2  N is never applied, because it needs a plan. R and W are applied only under the backup's N.
//   settings-3  A limit that the keys need is raised before them, and is awaited on every member that is up. All other
//       settings follow the keys, so that they cannot refuse the restore's own writes.
//   settings-4  A quorum is raised before another is lowered, so that reads and writes overlap in between.
#include <poll.h>

#include "api/text.h"
#include "bin/backup/transfer.h"
#include "bin/output.h"
#include "wire/peer/agreed.h"

enum { POLL_MS = 20 };

static int list_settings(struct gr_target *target, const struct gr_reply **ret)
{
    return gr_target_call(target, GR_WORDS(GR_WORD("GR.CLUSTER"), GR_WORD("SETTINGS")), ret);
}

int gr_settings_back_up(struct gr_target *target, struct gr_writer *notes)
{
    const struct gr_reply *all = NULL;
    int code = list_settings(target, &all);
    for (uint32_t i = 0; code == GR_EXIT_OK && i < all->count; i++) {
        const struct gr_reply *name = gr_reply_field(&all->value[i], "name");
        const struct gr_reply *value = gr_reply_field(&all->value[i], "value");
        if (name != NULL && value != NULL)
            gr_archive_note_write(notes, GR_WORDS(GR_WORD("setting"), name->text, value->text));
    }
    return code;
}

// ---- restoring ---------------------------------------------------------------------------------

// Its data is NULL if the cluster has no such setting.
static struct gr_bytes value_in(const struct gr_reply *all, struct gr_bytes wanted)
{
    for (uint32_t i = 0; i < all->count; i++) {
        const struct gr_reply *name = gr_reply_field(&all->value[i], "name");
        const struct gr_reply *value = gr_reply_field(&all->value[i], "value");
        if (name != NULL && value != NULL && gr_bytes_equal(name->text, wanted))
            return value->text;
    }
    return (struct gr_bytes){0};
}

// One note. False: the cluster has that value.
static bool plan_one(struct gr_settings *settings, const struct gr_archive_note *note,
    const struct gr_reply *all, struct gr_setting_change *ret)
{
    struct gr_bytes now = value_in(all, note->word[1]);
    enum gr_agreed_key key = gr_agreed_find(note->word[1]);
    int64_t old = 0, n = 0;
    *ret = (struct gr_setting_change){.key = key,
        .name = note->word[1],
        .saved = note->word[2],
        .now = gr_arena_copy(&settings->arena, now.data != NULL ? now : GR_WORD("nothing"))};
    if (gr_bytes_equal(now, ret->saved))
        return false;
    if (gr_text_is(ret->name, "n")) { // settings-2
        settings->has_other_n = true;
        ret->why_kept = "change it with `gramme cluster set n`";
        return true;
    }
    if (key == GR_AGREED_NONE || now.data == NULL) {
        ret->why_kept = "this cluster has no such setting";
        return true;
    }
    const struct gr_param *param = gr_agreed_param(key);
    bool is_valid = gr_param_parse_bytes(param, ret->saved, &ret->value);
    if (is_valid && gr_param_parse_bytes(param, now, &old) && old == ret->value)
        return false;
    ret->rises = ret->value > old;
    (void)gr_decimal_read(value_in(all, GR_WORD("n")), &n);
    if ((key == GR_AGREED_R || key == GR_AGREED_W) && settings->has_other_n)
        ret->why_kept = "it belongs to another replication factor";
    else if (!is_valid ||
             (gr_agreed_is_quorum(key) && ret->value <= GR_REPLICAS_MAX && ret->value > n))
        ret->is_refused = true;
    return true;
}

static bool is_limit_to_raise(const struct gr_setting_change *change)
{
    return (change->key == GR_AGREED_VALUE_MAX || change->key == GR_AGREED_DATABASES) &&
           change->rises && change->why_kept == NULL && !change->is_refused;
}

int gr_settings_plan(
    struct gr_settings *settings, struct gr_target *target, const struct gr_archive *archive)
{
    bool applies = target->options->settings;
    struct gr_reader in =
        gr_reader_of(gr_arena_copy(&settings->arena, gr_writer_bytes(&archive->notes)));
    const struct gr_reply *all = NULL;
    settings->target = target;
    int code = applies ? gr_target_permits(target, GR_WORDS(GR_WORD("GR.CLUSTER"), GR_WORD("SET"),
                                                       GR_WORD(""), GR_WORD("")))
                       : GR_EXIT_OK;
    if (applies && code == GR_EXIT_OK)
        code = list_settings(target, &all);
    else if (!applies) // a user who may not read the settings can still restore keys
        all = gr_pipe_call(&target->lane[0], GR_WORDS(GR_WORD("GR.CLUSTER"), GR_WORD("SETTINGS")));
    if (!applies && all == NULL && gr_backup_note(archive, "setting").data != NULL)
        gr_report(0, "the backup also has cluster settings, which only --settings restores");
    for (struct gr_archive_note note; code == GR_EXIT_OK && all != NULL &&
                                      settings->count < GR_COUNT(settings->change) &&
                                      gr_archive_note_read(&in, &settings->arena, &note);) {
        struct gr_setting_change *change = &settings->change[settings->count];
        if (note.count != 3 || !gr_text_is(note.word[0], "setting") ||
            !plan_one(settings, &note, all, change))
            continue;
        settings->count++;
        if (!applies && change->why_kept == NULL)
            change->why_kept = "--settings applies it";
        if (is_limit_to_raise(change))
            *(change->key == GR_AGREED_VALUE_MAX ? &target->value_max : &target->databases) =
                change->value;
    }
    return code;
}

// settings-1. False: it was refused.
static bool apply(struct gr_settings *settings, const struct gr_setting_change *change)
{
    struct gr_arena *arena = &settings->arena;
    const char *name = gr_text_shown(arena, change->name), *now = gr_text_shown(arena, change->now);
    const char *saved = gr_text_shown(arena, change->saved);
    const struct gr_reply *reply = NULL;
    bool is_dry = settings->target->options->dry_run;
    if (change->why_kept != NULL)
        return !gr_report(0, "kept the cluster setting %s = %s; the backup has %s, and %s%s", name,
            now, saved, gr_text_is(change->name, "n") ? "you can " : "", change->why_kept);
    if (change->is_refused || (!is_dry && gr_target_call(settings->target,
                                              GR_WORDS(GR_WORD("GR.CLUSTER"), GR_WORD("SET"),
                                                  change->name, change->saved),
                                              &reply) != GR_EXIT_OK))
        return gr_report(0,
            "refused the cluster setting %s = %s, which does not fit this cluster; choose a value with `gramme cluster set`",
            name, saved);
    return !gr_report(0, "%s the cluster setting %s from %s to %s",
        is_dry ? "would change" : "changed", name, now, saved);
}

// settings-3.
static int await_limits(struct gr_target *target)
{
    int64_t end_ms = gr_report_now_ms() + target->patience_ms;
    for (int i = 0; i < target->member_count;) {
        struct gramme *client = gr_ask_open_at(target->options, target->member[i].address);
        const struct gramme_reply *info = NULL;
        bool lags = gr_ask(client, &info, "GR.DUMP", "INFO", NULL) == GRAMME_OK &&
                    (gr_ask_number(info, "value_max") < target->value_max ||
                        gr_ask_number(info, "databases") < target->databases);
        gramme_close(client);
        if (lags && gr_report_now_ms() >= end_ms)
            return gr_report(GR_EXIT_QUORUM,
                "%s has not received the new settings; check it with `gramme status`, and restore again",
                target->member[i].name);
        (void)poll(NULL, 0, lags ? POLL_MS : 0);
        i += !lags;
    }
    return GR_EXIT_OK;
}

int gr_settings_raise_limits(struct gr_settings *settings)
{
    bool has_raised = false;
    for (uint32_t i = 0; i < settings->count; i++) {
        if (!is_limit_to_raise(&settings->change[i]))
            continue;
        if (!apply(settings, &settings->change[i]))
            return GR_EXIT_ERROR;
        has_raised = !settings->target->options->dry_run;
    }
    return has_raised ? await_limits(settings->target) : GR_EXIT_OK;
}

void gr_settings_apply(struct gr_settings *settings, uint64_t *refused)
{
    for (int rises = 1; rises >= 0; rises--) // settings-4
        for (uint32_t i = 0; i < settings->count; i++)
            if (settings->change[i].rises == rises && !is_limit_to_raise(&settings->change[i]))
                *refused += !apply(settings, &settings->change[i]);
}
