// Redis-compatible ACL users: credentials, and permissions for commands, keys and channels.
#ifndef GR_WIRE_USER_H
#define GR_WIRE_USER_H

#include "api/registry.h"
#include "base/arena.h"
#include "base/bytes.h"
#include "base/list.h"

enum {
    GR_USERS_MAX = 2000,
    GR_USER_NAME_BYTES_MAX = 255,
    GR_USER_BYTES_MAX = 16 << 10, // encoded
    GR_USER_PASSWORDS_MAX = 16,
    GR_USER_SELECTORS_MAX = 16,
};

// The SHA-256 of a password, or the slow hash that the host makes of that (shell/security/password.h).
struct gr_digest {
    uint8_t byte[32];
};
struct gr_digest gr_digest_of(struct gr_bytes password);

enum gr_access { GR_ACCESS_READ = 1, GR_ACCESS_WRITE = 2, GR_ACCESS_BOTH = 3 };
enum gr_grant { GR_GRANT_KEYS, GR_GRANT_CHANNELS, GR_GRANT_COMMANDS, GR_GRANTS };

// One set of permissions (selector.c). Zeroed, it allows nothing.
struct gr_selector {
    bool all[GR_GRANTS];
    struct gr_list rules[GR_GRANTS];
    struct gr_list buckets; // patterns; none: every bucket
};

// The parts of a user in which rules have taken something away.
enum gr_revoked {
    GR_REVOKED_ON = 1 << 0,
    GR_REVOKED_NOPASS = 1 << 1,
    GR_REVOKED_KEYS = 1 << 2,
    GR_REVOKED_BUCKETS = 1 << 3,
    GR_REVOKED_CHANNELS = 1 << 4,
    GR_REVOKED_COMMANDS = 1 << 5,
    GR_REVOKED_SELECTORS = 1 << 6,
    GR_REVOKED_ALL = (1 << 7) - 1,
};

struct gr_user {
    struct gr_arena arena; // has the name and the rules
    struct gr_bytes name;
    uint64_t born; // tells it from a deleted one of that name
    bool on, nopass;
    uint8_t revoked; // enum gr_revoked, by gr_user_apply and gr_user_set_password; not encoded
    bool unlimited;  // nothing needs to be looked at
    bool lacks_only_channels; // likewise, except for the commands of publish/subscribe
    enum { GR_SANITIZE_UNSAID, GR_SANITIZE, GR_SANITIZE_SKIP } sanitize; // only shown
    uint8_t password_count, selector_count;           // the first selector is always there
    struct gr_digest password[GR_USER_PASSWORDS_MAX]; // slow hashes
    struct gr_selector selector[GR_USER_SELECTORS_MAX];
};

// ---- selector.c ------------------------------------------------------------------------------

// A command, as far as rules look at it.
struct gr_redis_spec;
struct gr_attempt {
    const struct gr_redis_spec *spec, *top; // the same but for a subcommand
    const struct gr_bytes *word;
    uint32_t count;
    struct gr_bytes bucket; // of its session
};

// "+@read", "~app:*". NULL, or why not, in the words of Redis. If it was `kept`, it may name a later program's command.
const char *gr_selector_apply(
    struct gr_selector *selector, struct gr_arena *arena, struct gr_bytes rule, bool kept);
// Rules with spaces between.
const char *gr_selector_read(
    struct gr_selector *selector, struct gr_arena *arena, struct gr_bytes rules, bool kept);
// Appends the rules of one kind, or of all, each behind a space.
void gr_selector_print_part(
    struct gr_writer *to, const struct gr_selector *selector, enum gr_grant grant);
void gr_selector_print(struct gr_writer *to, const struct gr_selector *selector);
bool gr_selector_runs(const struct gr_selector *selector, const struct gr_attempt *attempt);
void gr_selector_print_buckets(struct gr_writer *to, const struct gr_selector *selector);
// `bucket` NULL: every bucket there may be.
bool gr_selector_enters(const struct gr_selector *selector, const struct gr_bytes *bucket);
// `access` 0: either will do. `key` NULL: every key there may be.
bool gr_selector_reaches(
    const struct gr_selector *selector, const struct gr_bytes *key, unsigned access);
// True if it allows the channel, or a subscription to the pattern.
bool gr_selector_hears(const struct gr_selector *selector, struct gr_bytes name, bool is_pattern);

// ---- user.c ----------------------------------------------------------------------------------

// One who is off and may do nothing.
void gr_user_init(struct gr_user *user, struct gr_bytes name, uint64_t born);
void gr_user_deinit(struct gr_user *user);
// Any rule of ACL SETUSER but those with a password, and these. NULL, or why not.
const char *gr_user_apply(struct gr_user *user, struct gr_bytes rule);
// Likewise for a rule that was stored. It may name a command of a later release.
const char *gr_user_apply_stored(struct gr_user *user, struct gr_bytes rule);
const char *gr_user_set_password(struct gr_user *user, const struct gr_digest *hash, bool wanted);
bool gr_user_has_password(const struct gr_user *user, const struct gr_digest *hash);
// user-1. `user` may be NULL, and `hash`, for no password.
bool gr_user_admits(const struct gr_user *user, const struct gr_digest *hash, bool far);

// As an entry of the cluster metadata. `stated` of a change is enum gr_revoked.
extern const struct gr_registry_type gr_user_registry;
#define GR_FIRST_USER "admin" // the user that `gramme tls init` creates
uint64_t gr_user_id(struct gr_bytes name);
void gr_user_encode(struct gr_writer *out, const struct gr_user *user);
// False: there is nothing to free.
bool gr_user_decode(struct gr_bytes value, struct gr_user *ret);
// Likewise, with user-2.
bool gr_user_decode_entry(uint64_t id, struct gr_bytes value, struct gr_user *ret);

// All users. Zeroed, there is only `default`, who needs no password and may do everything.
struct gr_users {
    struct gr_user *sorted; // by name; without a `default` that nobody has changed
    uint32_t count;
    uint64_t version; // counts the changes
};
// What was found before is not valid afterwards.
void gr_users_take(struct gr_users *users, uint64_t id, struct gr_bytes value);
void gr_users_reload(struct gr_users *users, const struct gr_facts *facts, uint32_t shard);
void gr_users_load(struct gr_users *users, const struct gr_facts *facts); // takes all
void gr_users_deinit(struct gr_users *users);
// NULL: there is none. There is always a `default`.
const struct gr_user *gr_users_find(const struct gr_users *users, struct gr_bytes name);
const struct gr_user *gr_users_default(const struct gr_users *users);
bool gr_users_have_password(const struct gr_users *users); // one who is on

#endif
