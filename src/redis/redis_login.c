// Authentication of Redis connections. The code calls an unauthenticated connection a stranger.
//
//     unauthenticated --AUTH, HELLO AUTH--> host hashes password --valid--> user --deleted--> closed
//        ^                                     | invalid: state unchanged    |
//        '-------------------------------------'------------ RESET ----------'
//
// While `default` needs no password, a new connection starts as that user.
//
//   redis_login-1  An unauthenticated connection may run AUTH, HELLO, QUIT and RESET, within
//       GR_STRANGER_BYTES_MAX bytes.
//   redis_login-2  While a password is being hashed, no input after its command is read. The
//       command then runs again from the start, against the current users.
//   redis_login-3  A node that is not serving yet may not have received the users. A connection
//       admitted as `default` during that time stays authenticated only while a new connection
//       would be admitted too.
//
// Owns: the password hashes of a command, in the command's arena.
#include "redis/pubsub/channels.h"

const struct gr_user gr_redis_stranger = {.name = {(const uint8_t *)"default", 7}};

struct gr_redis_hash {
    struct gr_redis_hash *before;
    struct gr_digest digest, hash;
};

static void become(struct gr_redis *session, const struct gr_user *user)
{
    struct gr_redis_login *login = &session->login;
    session->user = user;
    login->born = user->born;
    login->name_size = user->name.size;
    if (user->name.size > 0)
        memcpy(login->name, user->name.data, user->name.size);
    if (user != &gr_redis_stranger)
        login->bytes = 0;
}

void gr_redis_log_out(struct gr_redis *session)
{
    const struct gr_user *user = gr_users_default(&session->host.shared->users);
    bool admits = gr_user_admits(user, NULL, session->login.far);
    become(session, admits ? user : &gr_redis_stranger);
    session->login.early = admits && !session->host.ready(session->host.host);
}

void gr_redis_users_changed(struct gr_redis *session)
{
    const struct gr_redis_login *login = &session->login;
    if (gr_redis_is_stranger(session))
        return;
    const struct gr_user *user =
        gr_users_find(&session->host.shared->users, gr_bytes(login->name, login->name_size));
    bool gone = user == NULL || user->born != login->born;
    session->ending |= gone;
    gone |= login->early && !gr_user_admits(user, NULL, login->far); // redis_login-3
    become(session, gone ? &gr_redis_stranger : user);
    gr_pubsub_check_user(session);
}

bool gr_redis_act_as(struct gr_redis *session, struct gr_bytes name)
{
    const struct gr_user *user = gr_users_find(&session->host.shared->users, name);
    if (user != NULL)
        become(session, user);
    return user != NULL;
}

struct gr_bytes gr_redis_user_name(const struct gr_redis *session)
{
    return session->user->name;
}

bool gr_redis_is_stranger(const struct gr_redis *session)
{
    return session->user == &gr_redis_stranger;
}

bool gr_redis_needs_loopback(const struct gr_redis *session)
{
    return session->user->nopass && !gr_user_admits(session->user, NULL, true);
}

const struct gr_digest *gr_redis_hash(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_redis_password *password)
{
    for (const struct gr_redis_hash *at = cmd->state; at != NULL; at = at->before)
        if (memcmp(&at->digest, &password->digest, sizeof at->digest) == 0)
            return &at->hash;
    struct gr_redis_hash *made = gr_arena_new(&cmd->arena, struct gr_redis_hash);
    *made = (struct gr_redis_hash){.before = cmd->state, .digest = password->digest};
    cmd->state = made;
    if (session->host.guard->hash(session->host.host, gr_redis_id(session),
            gr_redis_address(session), password, &made->hash))
        return &made->hash;
    gr_redis_keep_words(cmd);
    cmd->waiting = true;
    session->login.hashing = cmd;
    return NULL;
}

// redis_login-2.
void gr_redis_hashed(struct gr_redis *session, const struct gr_digest *hash)
{
    struct gr_redis_command *cmd = session->login.hashing;
    gr_assert(cmd != NULL && cmd->barrier);
    session->login.hashing = NULL;
    GR_REDIS_STATE(cmd, struct gr_redis_hash)->hash = *hash;
    cmd->waiting = false;
    if (gr_redis_permit(session, cmd))
        gr_redis_run(session, cmd);
    else
        gr_redis_finish_with_error(session, cmd);
    gr_redis_pump(session);
}

bool gr_redis_log_in(struct gr_redis *session, struct gr_redis_command *cmd, struct gr_bytes name,
    struct gr_bytes password)
{
    struct gr_redis_password asked = {
        .user = name, .digest = gr_digest_of(password), .logs_in = true, .far = session->login.far};
    const struct gr_digest *hash = gr_redis_hash(session, cmd, &asked);
    if (hash == NULL)
        return false;
    const struct gr_user *user = gr_users_find(&session->host.shared->users, name);
    if (!gr_user_admits(user, hash, asked.far)) {
        gr_redis_note_denial(session,
            &(struct gr_redis_denial){.why = GR_DENIED_AUTH, .object = gr_bytes_text("AUTH")},
            name);
        gr_redis_fail_as(
            cmd, GR_PREFIX_WRONGPASS, "invalid username-password pair or user is disabled.");
        return false;
    }
    become(session, user);
    session->login.early = user->nopass && !session->host.ready(session->host.host);
    return true;
}

GR_REDIS_RUN(auth)
{
    const struct gr_user *usual = gr_users_default(&session->host.shared->users);
    if (cmd->arg_count > 3)
        gr_redis_fail_syntax(cmd);
    else if (cmd->arg_count == 2 && usual->nopass)
        gr_redis_fail(cmd, "ERR AUTH <password> called without any password configured for the "
                           "default user. Are you sure your configuration is correct?");
    else if (gr_redis_log_in(session, cmd, cmd->arg_count == 2 ? usual->name : cmd->arg[1],
                 cmd->arg[cmd->arg_count - 1]))
        gr_redis_run_ok(session, cmd);
}
