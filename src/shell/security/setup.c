// Creates the first CA and the first user; see setup.h.
//
//   setup-1  An entry that is created where none was known loses against any entry that the cluster
//       already has. Its version is below every timestamp in milliseconds (guard-3), and a later
//       creation gets a lower version.
//   setup-2  After the switchover, a user is deleted and created again. That removes all concurrent changes
//       of it (user_cells-1), and only the later of two resets counts (user_cells-7).
#include "shell/security/setup.h"

#include <stdio.h>
#include <sys/random.h>
#include <time.h>

#include "core/data/spoken.h"
#include "shell/config/config.h"
#include "shell/config/datadir.h"
#include "shell/membership/facts.h"
#include "shell/os/file.h"
#include "shell/security/authority.h"
#include "shell/security/password.h"
#include "wire/peer/join.h"

static bool read_file(struct gr_setup *setup, const char *data, const char *name, char *why)
{
    char path[GR_DATADIR_PATH_BYTES];
    struct gr_arena arena = {0};
    struct gr_fact *fact = NULL;
    uint32_t count = 0;
    gr_datadir_file(data, name, path);
    enum gr_err err = gr_facts_read(path, &arena, &fact, &count, why, GR_WHY_BYTES);
    for (uint32_t i = 0; i < count; i++)
        if (gr_join_carries(fact[i].kind))
            (void)gr_facts_take(&setup->facts, &fact[i], false);
        else if (fact[i].kind == GR_FACT_SPOKEN)
            setup->uses_catalogs = fact[i].version >= GR_SPOKEN_METADATA;
    gr_arena_deinit(&arena);
    return err == GR_OK || err == GR_ERR_NOT_FOUND;
}

bool gr_setup_open(
    struct gr_setup *setup, const char *data, const struct gr_cluster *cluster, char *why)
{
    struct gr_users users = {0};
    *setup = (struct gr_setup){.cluster = cluster};
    bool good = read_file(setup, data, GR_FILE_ACCESS, why) && read_file(setup, data, "FACTS", why);
    gr_users_load(&users, &setup->facts);
    setup->has_password = gr_users_have_password(&users);
    setup->has_ca = gr_facts_find(&setup->facts, GR_FACT_AUTHORITY, 0) != NULL;
    gr_users_deinit(&users);
    return good;
}

void gr_setup_close(struct gr_setup *setup)
{
    gr_facts_deinit(&setup->facts);
}

// Frees the value.
static void add(
    struct gr_setup *setup, enum gr_fact_kind kind, uint64_t key, struct gr_writer *value)
{
    const struct gr_known *known = gr_facts_find(&setup->facts, kind, key);
    uint64_t now_s = (uint64_t)time(NULL);
    uint64_t version = known != NULL ? GR_MAX(known->version + 1, now_s * 1000)
                                     : GR_REGISTRY_PROVISIONAL_MAX - now_s; // setup-1
    struct gr_fact fact = gr_fact_make(kind, key, version, gr_writer_bytes(value));
    gr_assert(!value->bad && gr_facts_take(&setup->facts, &fact, false));
    gr_writer_deinit(value);
}

void gr_setup_ca(struct gr_setup *setup)
{
    struct gr_authority authority = {0};
    struct gr_writer value;
    gr_writer_init(&value, GR_FACT_BYTES_MAX);
    gr_authority_advance(&authority, setup->cluster, (struct gr_wall){time(NULL) * 1000});
    gr_authority_encode(&value, &authority);
    gr_authority_deinit(&authority);
    add(setup, GR_FACT_AUTHORITY, 0, &value);
}

static void change_catalog(struct gr_setup *setup, const struct gr_registry_change *change)
{
    struct gr_arena arena = {};
    struct gr_registry_facts made =
        gr_registry_change(&gr_user_registry, &setup->facts, change, &arena);
    setup->is_full |= made.count == 0;
    for (uint32_t i = 0; i < made.count; i++)
        (void)gr_facts_take(&setup->facts, &made.fact[i], false);
    gr_arena_deinit(&arena);
}

// setup-2. Frees the value.
static void recreate_user(struct gr_setup *setup, uint64_t id, struct gr_writer *value)
{
    struct timespec now;
    gr_assert(timespec_get(&now, TIME_UTC) == TIME_UTC);
    struct gr_registry_change change = {
        .id = id, .time_ms = (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000};
    gr_assert(getrandom(&change.actor, sizeof change.actor, 0) == (ssize_t)sizeof change.actor);
    change.actor |= 1;
    change_catalog(setup, &change);
    change.value = gr_writer_bytes(value);
    change_catalog(setup, &change);
    gr_writer_deinit(value);
}

// One who may do everything; without a password it is off.
static void add_user(struct gr_setup *setup, const char *name, const char *password)
{
    struct gr_user user;
    struct gr_writer value;
    gr_user_init(&user, gr_bytes_text(name), 0);
    user.selector[0] = (struct gr_selector){.all = {true, true, true}};
    if (password != NULL) {
        struct gr_digest salt = gr_password_salt(setup->cluster, user.name),
                         digest = gr_digest_of(gr_bytes_text(password));
        user.password[user.password_count++] = gr_password_hash(&salt, &digest);
        user.on = true;
    }
    gr_writer_init(&value, GR_USER_BYTES_MAX);
    gr_user_encode(&value, &user);
    if (setup->uses_catalogs)
        recreate_user(setup, gr_user_id(user.name), &value);
    else
        add(setup, GR_FACT_USER, gr_user_id(user.name), &value);
    gr_user_deinit(&user);
}

void gr_setup_admin(struct gr_setup *setup, const char *password)
{
    add_user(setup, GR_FIRST_USER, password);
}

void gr_setup_shut(struct gr_setup *setup)
{
    add_user(setup, "default", NULL);
}

bool gr_setup_write(const struct gr_setup *setup, const char *data, char *why)
{
    const struct gr_known *known = gr_facts_find(&setup->facts, GR_FACT_AUTHORITY, 0);
    struct gr_authority authority = {0};
    char path[GR_DATADIR_PATH_BYTES];
    if (setup->is_full) {
        snprintf(why, GR_WHY_BYTES, "The cluster metadata has no room for the user.");
        return false;
    }
    bool good = gr_datadir_prepare(data, why, GR_WHY_BYTES) == GR_OK;
    if (good && known != NULL &&
        gr_authority_decode(gr_bytes(known->value, known->size), setup->cluster, &authority))
        good = gr_authority_save(&authority, data, why);
    gr_authority_deinit(&authority);
    gr_datadir_file(data, GR_FILE_ACCESS, path);
    return good && gr_facts_write(path, &setup->facts, why, GR_WHY_BYTES) == GR_OK;
}
