// Password checks, hashed off the event loop and rate-limited against guessing; see guard.h.
//
// A hash takes tens of milliseconds, and some clients reconnect for every page that they serve, so
// password hashes are cached. With a cache alone, any reply slower than a millisecond would reveal
// a wrong password, and a guessing client would not need to wait for it. The rules below prevent
// that.
//
//   logins-1  Passwords from one address are checked one at a time, in order. A wrong password
//       pauses the checks for that address, and the pause doubles up to PAUSE_MS_MAX. Opening more
//       connections, disconnecting or sending a correct password does not shorten the pause.
//   logins-2  A repeat of the same wrong password is not a guess. It is delayed on its own and does
//       not delay other logins from its address.
//   logins-3  One hash is computed at a time, for the address with the fewest failures.
//   logins-4  A login takes the same time for an unknown user as for an existing one.
//
// Limits: one login per connection; an address is forgotten FORGET_MS after its last failure.
#include <stdio.h>

#include "shell/inside.h"
#include "shell/security/password.h"

enum { PAUSE_MS_MIN = 16, PAUSE_MS_MAX = 1024, FORGET_MS = 60000 };

struct source {
    struct gr_list_node link;
    struct gr_map_node by_address;
    uint32_t logins, failures; // that wait
    uint64_t free_ms;          // from when on
    bool held;                 // within go_on: an earlier login of it waits
};

struct gr_login {
    struct gr_list_node link;
    struct source *source; // NULL: logins-2, or a password that is being set
    uint64_t client, due_ms;
    char address[GR_ADDRESS_TEXT_BYTES];
    struct gr_redis_password password;
    uint8_t name[GR_USER_NAME_BYTES_MAX + 1]; // a longer one is nobody's either
    struct gr_digest salt, mark, hash;
    bool has_hash;
};

static uint64_t pause_ms(uint32_t failures)
{
    return GR_MIN((uint64_t)PAUSE_MS_MIN << GR_MIN(failures, 16u), (uint64_t)PAUSE_MS_MAX);
}

static struct source *source_of(struct gr_logins *logins, const char *address)
{
    uint64_t id = gr_address_source(address);
    struct gr_map_node *link = gr_map_first(&logins->by_address, id);
    if (link != NULL)
        return GR_CONTAINER(link, struct source, by_address);
    struct source *source = gr_hook_memory(NULL, sizeof *source);
    *source = (struct source){0};
    gr_list_append(&logins->sources, &source->link);
    gr_map_insert(&logins->by_address, &source->by_address, id);
    return source;
}

static void forget_sources(struct gr_logins *logins, uint64_t now_ms)
{
    for (struct gr_list_node *at = logins->sources.first, *after; at != NULL; at = after) {
        struct source *source = (struct source *)at;
        after = at->after;
        if (source->logins > 0 || (source->failures > 0 && now_ms < source->free_ms + FORGET_MS))
            continue;
        gr_list_remove(&logins->sources, at);
        gr_map_remove(&logins->by_address, &source->by_address);
        gr_hook_memory(source, 0);
    }
}

// ---- one login -------------------------------------------------------------------------------

static const struct gr_user *user_of(const struct gr_server *server, const struct gr_login *login)
{
    return gr_users_find(&server->clients.shared.users, login->password.user);
}

// NULL: it is not remembered.
static struct gr_login_known *recall(struct gr_logins *logins, struct gr_login *login)
{
    struct gr_login_known *known = gr_login_cache_find(&logins->cache, &login->mark);
    if (known != NULL) {
        login->hash = known->hash;
        login->has_hash = true;
    }
    return known;
}

static bool is_right(const struct gr_server *server, const struct gr_login *login)
{
    return !login->password.logs_in ||
           gr_user_admits(
               user_of(server, login), login->has_hash ? &login->hash : NULL, login->password.far);
}

// Nothing has to be hashed for it.
static bool is_known(struct gr_server *server, struct gr_login *login)
{
    return login->has_hash || recall(&server->logins, login) != NULL ||
           (login->password.logs_in && is_right(server, login));
}

static void drop(struct gr_logins *logins, struct gr_login *login)
{
    if (login->source != NULL)
        login->source->logins--;
    gr_list_remove(&logins->waiting, &login->link);
    explicit_bzero(login, sizeof *login);
    gr_hook_memory(login, 0);
}

static void conclude(struct gr_server *server, struct gr_login *login)
{
    bool right = is_right(server, login);
    struct gr_login_known known = {login->mark, login->hash, 0};
    if (login->has_hash && right) {
        gr_login_cache_add_verified(&server->logins.cache, &known, login->password.user);
    } else if (login->has_hash && recall(&server->logins, login) == NULL) {
        gr_login_cache_add_wrong(&server->logins.cache, &known);
        if (login->source != NULL) // logins-1
            login->source->free_ms = uv_now(&server->loop) + pause_ms(++login->source->failures);
    }
    if (login->password.logs_in)
        gr_audit_login(server, login->password.user, login->address, right);
    drop(&server->logins, login);
}

// ---- all that wait ---------------------------------------------------------------------------

static void go_on(uv_timer_t *timer);

static void hash(uv_work_t *work)
{
    struct gr_login *login = ((struct gr_server *)work->data)->logins.hashed;
    login->hash = gr_password_hash(&login->salt, &login->password.digest);
}

static void on_hashed(uv_work_t *work, int status)
{
    struct gr_server *server = work->data;
    gr_assert(status == 0);
    server->logins.hashed->has_hash = true;
    server->logins.hashed = NULL;
    if (!server->stopped)
        go_on(&server->logins.timer);
}

static uint32_t failures_of(const struct gr_login *login)
{
    return login->source != NULL ? login->source->failures : 0;
}

// It has its turn. False: it needs a hash.
static bool answer(struct gr_server *server, struct gr_login *login)
{
    if (!is_known(server, login))
        return false;
    struct gr_digest made = login->hash;
    uint64_t client = login->client;
    conclude(server, login);
    server->guard_clients.hashed(server, client, &made);
    return true;
}

static void go_on(uv_timer_t *timer)
{
    struct gr_server *server = timer->data;
    struct gr_logins *logins = &server->logins;
    struct gr_login *next = NULL;
    bool is_caught_up = server->spread.is_caught_up; // spread-5
    uint64_t now = uv_now(&server->loop);
    for (struct gr_list_node *at = logins->sources.first; at != NULL; at = at->after)
        ((struct source *)at)->held = now < ((struct source *)at)->free_ms;
    for (struct gr_list_node *at = logins->waiting.first, *after; at != NULL; at = after) {
        struct gr_login *login = (struct gr_login *)at;
        struct source *source = login->source;
        bool waits = true;
        after = at->after;
        if (login != logins->hashed && !login->has_hash &&
            !server->guard_clients.is_open(server, login->client)) {
            drop(logins, login);
            continue;
        }
        if (is_caught_up && login != logins->hashed && now >= login->due_ms &&
            (source == NULL || !source->held)) {
            waits = !answer(server, login);
            if (waits && (next == NULL || failures_of(login) < failures_of(next)))
                next = login; // logins-3
        }
        if (source != NULL)
            source->held = waits || now < source->free_ms;
    }
    if (next != NULL && logins->hashed == NULL) {
        logins->hashed = next;
        gr_assert(uv_queue_work(&server->loop, &logins->work, hash, on_hashed) == 0);
    }
    if (logins->waiting.count > 0)
        uv_timer_start(timer, go_on, PAUSE_MS_MIN, 0);
}

bool gr_logins_hash(void *host, uint64_t id, const char *address,
    const struct gr_redis_password *password, struct gr_digest *ret_hash)
{
    struct gr_server *server = host;
    struct gr_logins *logins = &server->logins;
    struct gr_login *login = gr_hook_memory(NULL, sizeof *login);
    uint64_t now = uv_now(&server->loop);
    *login = (struct gr_login){.client = id,
        .password = *password,
        .salt = gr_password_salt(&server->cluster, password->user)};
    snprintf(login->address, sizeof login->address, "%s", address);
    login->password.user = gr_bytes(login->name, GR_MIN(password->user.size, sizeof login->name));
    if (password->user.size > 0)
        memcpy(login->name, password->user.data, login->password.user.size);
    gr_mac(login->salt.byte, "gramme logins", gr_bytes(&password->digest, sizeof password->digest),
        login->mark.byte);
    gr_list_append(&logins->waiting, &login->link);
    struct gr_login_known *known = recall(logins, login);
    bool waits = !is_known(server, login) || !server->spread.is_caught_up;
    if (known != NULL && !is_right(server, login)) { // logins-2
        login->due_ms = now + pause_ms(++known->failures);
        waits = true;
    } else if (password->logs_in) {
        login->source = source_of(logins, login->address);
        waits |= login->source->logins++ > 0 || now < login->source->free_ms;
    }
    if (!waits) {
        *ret_hash = login->hash;
        conclude(server, login);
    } else if (!uv_is_active((uv_handle_t *)&logins->timer)) {
        uv_timer_start(&logins->timer, go_on, 0, 0);
    }
    return !waits;
}

void gr_logins_look(struct gr_server *server)
{
    forget_sources(&server->logins, uv_now(&server->loop));
    gr_login_cache_trim(&server->logins.cache, &server->clients.shared.users);
}

void gr_logins_init(struct gr_server *server)
{
    gr_assert(uv_timer_init(&server->loop, &server->logins.timer) == 0);
    server->logins.timer.data = server->logins.work.data = server;
}

void gr_logins_close(struct gr_server *server)
{
    uv_close((uv_handle_t *)&server->logins.timer, NULL);
}

void gr_logins_deinit(struct gr_logins *logins)
{
    while (logins->waiting.first != NULL)
        drop(logins, (struct gr_login *)logins->waiting.first);
    forget_sources(logins, UINT64_MAX);
    gr_map_deinit(&logins->by_address);
    gr_login_cache_deinit(&logins->cache);
}
