// Writes the cluster metadata to the file FACTS (roster-3).
//
//   roster_file-1  A write that nobody waits for runs on a worker thread, so a disk that hangs does not stop
//       the event loop. It is dropped if the event loop has written a later version first.
//
// Owns: the file FACTS, and the encoded copy that the worker writes.
#include "shell/inside.h"
#include "shell/membership/facts.h"
#include "shell/os/log.h"

enum { RETRY_MS = 10000 };

static void on_due(uv_timer_t *timer);

bool gr_roster_is_unsaved(const struct gr_server *server)
{
    const struct gr_roster_file *file = &server->roster.file;
    return file->due_ms != 0 || (file->has_worker && !file->is_superseded);
}

enum gr_err gr_roster_write(
    struct gr_server *server, const struct gr_facts *facts, char *ret_why, size_t why_size)
{
    struct gr_roster_file *file = &server->roster.file;
    uv_mutex_lock(&file->mutex);
    enum gr_err err = gr_facts_write(file->path, facts, ret_why, why_size);
    file->is_superseded |= err == GR_OK;
    uv_mutex_unlock(&file->mutex);
    return err;
}

enum gr_err gr_roster_save_now(struct gr_server *server, char *ret_why, size_t why_size)
{
    uv_timer_stop(&server->roster.file.timer);
    server->roster.file.due_ms = 0;
    return gr_roster_write(server, &server->talks.members.facts, ret_why, why_size);
}

void gr_roster_save(struct gr_server *server, uint64_t within_ms)
{
    struct gr_roster_file *file = &server->roster.file;
    uint64_t at = uv_now(&server->loop) + within_ms;
    if (file->due_ms != 0 && file->due_ms <= at)
        return;
    file->due_ms = at;
    uv_timer_start(&file->timer, on_due, within_ms, 0);
}

static void note_result(struct gr_server *server, enum gr_err err, const char *why)
{
    if (err != GR_OK && !server->roster.file.has_failed)
        gr_log(GR_LOG_ERROR, "%s Retrying every 10 seconds.", why);
    server->roster.file.has_failed = err != GR_OK;
    if (err != GR_OK)
        gr_roster_save(server, RETRY_MS);
}

void gr_roster_flush(struct gr_server *server)
{
    char why[GR_WHY_BYTES];
    if (gr_roster_is_unsaved(server))
        note_result(server, gr_roster_save_now(server, why, sizeof why), why);
}

// Runs on a worker thread.
static void write_copy(uv_work_t *work)
{
    struct gr_roster_file *file = GR_CONTAINER(work, struct gr_roster_file, work);
    uv_mutex_lock(&file->mutex);
    if (!file->is_superseded)
        file->err = gr_facts_write_encoded(file->path, &file->copy, file->why, sizeof file->why);
    uv_mutex_unlock(&file->mutex);
}

static void on_written(uv_work_t *work, int status)
{
    (void)status;
    struct gr_server *server = work->data;
    struct gr_roster_file *file = &server->roster.file;
    file->has_worker = false;
    gr_writer_deinit(&file->copy);
    if (uv_is_closing((uv_handle_t *)&file->timer))
        return;
    if (!file->is_superseded)
        note_result(server, file->err, file->why);
    if (file->due_ms != 0 && !uv_is_active((uv_handle_t *)&file->timer))
        on_due(&file->timer);
}

static void on_due(uv_timer_t *timer)
{
    struct gr_server *server = timer->data;
    struct gr_roster_file *file = &server->roster.file;
    if (file->has_worker) // on_written continues.
        return;
    file->due_ms = 0;
    file->has_worker = true;
    file->is_superseded = false;
    gr_facts_encode(&server->talks.members.facts, &file->copy);
    gr_assert(uv_queue_work(&server->loop, &file->work, write_copy, on_written) == 0);
}

void gr_roster_init(struct gr_server *server)
{
    struct gr_roster_file *file = &server->roster.file;
    gr_assert(uv_timer_init(&server->loop, &file->timer) == 0);
    gr_assert(uv_mutex_init(&file->mutex) == 0);
    file->timer.data = file->work.data = server;
}

void gr_roster_close(struct gr_server *server)
{
    char why[GR_WHY_BYTES];
    if (gr_roster_is_unsaved(server) && gr_roster_save_now(server, why, sizeof why) != GR_OK)
        gr_log(GR_LOG_ERROR, "%s", why);
    uv_close((uv_handle_t *)&server->roster.file.timer, NULL);
}
