// Reads the configuration file again on SIGHUP, and applies the settings that need no restart.
//
//   reload-1  A file with an error changes nothing.
//   reload-2  The file is compared with the settings as they were loaded. The start derives some of
//       them afterwards, for example from a join token, and those do not count as changed.
//
// Owns: nothing.
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/text.h"
#include "shell/inside.h"
#include "shell/os/log.h"

enum { LIST_BYTES = 2048 };

static bool differs(const struct gr_config *a, const struct gr_config *b, enum gr_setting setting)
{
    if (gr_setting_info(setting)->type != GR_PARAM_TEXT)
        return a->value[setting].number != b->value[setting].number;
    return strcmp(a->value[setting].text, b->value[setting].text) != 0;
}

static enum gr_log_level level_of(const struct gr_config *config)
{
    return gr_log_level_named(gr_config_text(config, GR_SETTING_LOG_LEVEL));
}

static struct gr_timeouts timeouts_of(const struct gr_config *config)
{
    return (struct gr_timeouts){.read = gr_config_span(config, GR_SETTING_READ_TIMEOUT),
        .write = gr_config_span(config, GR_SETTING_WRITE_TIMEOUT),
        .failover = gr_config_span(config, GR_SETTING_FAILOVER_TIMEOUT),
        .queue_wait_max = gr_config_span(config, GR_SETTING_QUEUE_WAIT_MAX),
        .background_target = gr_config_span(config, GR_SETTING_BACKGROUND_TARGET)};
}

static void apply(struct gr_server *server, const struct gr_config *next)
{
    struct gr_writer changed, waiting;
    gr_writer_init(&changed, LIST_BYTES);
    gr_writer_init(&waiting, LIST_BYTES);
    gr_log_level(GR_LOG_INFO); // the operator has asked for the lines below
    for (enum gr_setting setting = 0; setting < GR_SETTING_COUNT; setting++) {
        if (!differs(server->loaded, next, setting)) // reload-2
            continue;
        struct gr_writer *list = gr_setting_reloads(setting) ? &changed : &waiting;
        gr_text_print(list, "%s%s", list->size > 0 ? ", " : "", gr_setting_info(setting)->name);
        if (list == &waiting)
            continue;
        gr_text_print(list, " = %.40s", gr_config_text(next, setting));
        server->config->value[setting] = server->loaded->value[setting] = next->value[setting];
    }
    struct gr_timeouts timeouts = timeouts_of(server->config);
    server->turn.scheduler.queue_wait_max = timeouts.queue_wait_max;
    if (server->node != NULL)
        gr_turn_step(server, &(struct gr_event){.type = GR_EVENT_TIMEOUTS, .timeouts = &timeouts});
    if (changed.size > 0)
        gr_log(GR_LOG_INFO, "SIGHUP: settings changed: %.*s", (int)changed.size, changed.data);
    if (waiting.size > 0)
        gr_log(GR_LOG_WARN, "SIGHUP: these changed settings need a restart: %.*s",
            (int)waiting.size, waiting.data);
    if (changed.size == 0 && waiting.size == 0)
        gr_log(GR_LOG_INFO, "SIGHUP: no setting has changed");
    gr_log_level(level_of(next));
    gr_writer_deinit(&changed);
    gr_writer_deinit(&waiting);
}

void gr_reload_settings(struct gr_server *server)
{
    const struct gr_config *loaded = server->loaded;
    struct stat about;
    if (loaded->file[0] == '\0') // flags and environment variables cannot change
        return;
    if (stat(loaded->file, &about) == 0 && !S_ISREG(about.st_mode)) { // a pipe would seem empty
        gr_log(GR_LOG_WARN, "SIGHUP: %s is not a regular file, so the settings are not reloaded",
            loaded->file);
        return;
    }
    char why[GR_WHY_BYTES];
    struct gr_config *next = gr_hook_memory(NULL, sizeof *next);
    if (gr_config_load(next, loaded->argc, loaded->argv, environ, why, sizeof why) == GR_OK)
        apply(server, next);
    else // reload-1
        gr_log_private(GR_LOG_ERROR, "SIGHUP: %s The current settings remain in use", why);
    gr_hook_memory(next, 0);
}
