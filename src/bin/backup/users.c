// Saves the users of a cluster in the notes of a backup, and restores them.
//
//   users-1  Password hashes are saved only with --passwords. They are restored only into a cluster that salts
//       its hashes with the same secret.
//   users-2  An existing user is kept, and named if it differs from the backup.
//   users-3  The exception is an unrestricted `default`, as a new cluster has it. It gets its rules last,
//       because the restore may run as that user. It does not get them if nobody could log in afterwards.
//   users-4  `gramme tls init` turns `default` off. That user is restored only with a password, so the cluster stays closed.
#include "api/text.h"
#include "bin/backup/transfer.h"
#include "bin/output.h"

// Each note has its kind, the name of the user, and then rules.
struct user {
    struct gr_archive_note rules, hashes;
};

// A line of ACL LIST. A selector in parentheses is one word.
static struct user parse_user(struct gr_arena *arena, struct gr_bytes line)
{
    struct gr_bytes *word = gr_arena_array(arena, struct gr_bytes, line.size + 2);
    struct gr_bytes *hash = gr_arena_array(arena, struct gr_bytes, line.size + 2);
    uint32_t count = 2, hashes = 2;
    word[0] = gr_text_cut(&line, ' ');
    hash[0] = GR_WORD("passwords");
    word[1] = hash[1] = gr_text_cut(&line, ' ');
    for (bool is_open = false; line.size > 0;) {
        struct gr_bytes next = gr_text_cut(&line, ' ');
        if (is_open)
            word[count - 1].size += 1 + next.size;
        else if (gr_text_begins(next, "#"))
            hash[hashes++] = gr_bytes(next.data + 1, next.size - 1);
        else
            word[count++] = next;
        struct gr_bytes last = word[count - 1];
        is_open =
            count > 2 && last.size > 0 && last.data[0] == '(' && last.data[last.size - 1] != ')';
    }
    return (struct user){{.word = word, .count = count}, {.word = hash, .count = hashes}};
}

static int list_users(struct gr_target *target, const struct gr_reply **ret)
{
    return gr_target_call(target, GR_WORDS(GR_WORD("ACL"), GR_WORD("LIST")), ret);
}

int gr_users_back_up(struct gr_target *target, struct gr_writer *notes)
{
    bool has_passwords = target->options->passwords;
    char digits[GR_DECIMAL_BYTES];
    const struct gr_reply *list = NULL;
    if (has_passwords)
        gr_archive_note_write(notes, GR_WORDS(GR_WORD("pepper_id"),
                                         gr_bytes(digits, gr_decimal(target->pepper_id, digits))));
    int code = list_users(target, &list);
    for (uint32_t i = 0; code == GR_EXIT_OK && i < list->count; i++) {
        struct gr_arena arena = {0};
        struct user user = parse_user(&arena, list->value[i].text);
        if (has_passwords && user.hashes.count > 2) // users-1
            gr_archive_note_write(notes, user.hashes.word, user.hashes.count);
        gr_archive_note_write(notes, user.rules.word, user.rules.count);
        gr_arena_deinit(&arena);
    }
    return code;
}

// ---- restoring ---------------------------------------------------------------------------------

struct restore {
    struct gr_target *target;
    struct gr_arena arena;
    bool has_passwords; // which work in this cluster
    uint64_t refused;
};

static bool is_same_note(const struct gr_archive_note *a, const struct gr_archive_note *b)
{
    bool is_same = a->count == b->count;
    for (uint32_t i = 2; is_same && i < a->count; i++)
        is_same = gr_bytes_equal(a->word[i], b->word[i]);
    return is_same;
}

static void set_user(struct restore *restore, const struct user *user, bool exists)
{
    static const char *const resets[] = {"resetpass", "resetkeys", "resetchannels", "-@all"};
    enum { HASH_RULE_BYTES = 160 };
    struct gr_bytes *word = gr_arena_array(&restore->arena, struct gr_bytes,
        GR_COUNT(resets) + user->rules.count + user->hashes.count);
    const char *shown = gr_text_shown(&restore->arena, user->rules.word[1]);
    const struct gr_reply *reply = NULL;
    size_t count = 0;
    word[count++] = GR_WORD("ACL");
    word[count++] = GR_WORD("SETUSER");
    word[count++] = user->rules.word[1];
    for (size_t i = 0; exists && i < GR_COUNT(resets); i++)
        word[count++] = GR_WORD(resets[i]);
    for (uint32_t i = 2; i < user->rules.count; i++)
        word[count++] = user->rules.word[i];
    for (uint32_t i = 2; restore->has_passwords && i < user->hashes.count; i++) {
        char *rule = gr_arena_take(&restore->arena, HASH_RULE_BYTES);
        snprintf(rule, HASH_RULE_BYTES, "#argon2id:%.*s", GR_TEXT_SHOWN(user->hashes.word[i]));
        word[count++] = GR_WORD(rule);
    }
    if (restore->target->options->dry_run) {
        gr_report(0, "would restore the user '%s'%s", shown,
            restore->has_passwords ? "" : " without passwords");
    } else if (gr_target_call(restore->target, word, count, &reply) != GR_EXIT_OK) {
        restore->refused++;
        gr_report(0, "refused the user '%s'", shown);
    } else if (restore->has_passwords) {
        gr_report(0, "restored the user '%s'", shown);
    } else {
        gr_report(0, "restored the user '%s' without passwords; add one with `gramme acl setuser`",
            shown);
    }
}

// users-3.
static void restrict_default(struct restore *restore, const struct user *saved)
{
    const struct gr_reply *self =
        gr_pipe_call(&restore->target->lane[0], GR_WORDS(GR_WORD("ACL"), GR_WORD("WHOAMI")));
    if (restore->has_passwords ||
        (self != NULL && !gr_bytes_equal(self->text, GR_WORD("default")))) {
        set_user(restore, saved, true);
        return;
    }
    restore->refused++;
    gr_report(0,
        "the user 'default' is still unrestricted, because its saved rules could lock you out\n"
        "  Give an administrator a password, and repeat the restore as that user.");
}

static int restore_user(struct restore *restore, const struct user *saved)
{
    const struct gr_reply *list = NULL;
    int code = list_users(restore->target, &list);
    gr_arena_clear(&restore->arena);
    for (uint32_t i = 0; code == GR_EXIT_OK && i < list->count; i++) {
        struct gr_bytes line = list->value[i].text, rest = line;
        (void)gr_text_cut(&rest, ' ');
        if (!gr_bytes_equal(gr_text_cut(&rest, ' '), saved->rules.word[1]))
            continue;
        struct user now = parse_user(&restore->arena, line);
        bool has_same_rules = is_same_note(&now.rules, &saved->rules);
        if (!has_same_rules && gr_bytes_equal(line, GR_WORD("user default on nopass ~* &* +@all")))
            restrict_default(restore, saved);
        else if (restore->has_passwords && saved->hashes.count > 2 &&
                 gr_bytes_equal(line, GR_WORD("user default off ~* &* +@all")))
            set_user(restore, saved, true); // users-4
        else if (!has_same_rules ||
                 (restore->has_passwords && !is_same_note(&now.hashes, &saved->hashes)))
            gr_report(0, "kept the existing user '%s', whose %s differ from the backup", // users-2
                gr_text_shown(&restore->arena, saved->rules.word[1]),
                has_same_rules ? "passwords" : "rules");
        return GR_EXIT_OK;
    }
    if (code == GR_EXIT_OK)
        set_user(restore, saved, false);
    return code;
}

int gr_users_check(struct gr_target *target)
{
    const struct gr_reply *list = NULL;
    int code = gr_target_permits(
        target, GR_WORDS(GR_WORD("ACL"), GR_WORD("SETUSER"), GR_WORD("default"), GR_WORD("?")));
    return code != GR_EXIT_OK ? code : list_users(target, &list);
}

int gr_users_restore(struct gr_target *target, const struct gr_archive *archive, uint64_t *refused)
{
    struct gr_arena notes = {0};
    struct gr_reader in = gr_reader_of(gr_writer_bytes(&archive->notes));
    int64_t pepper_id = 0;
    bool has_hashes = gr_decimal_read(gr_backup_note(archive, "pepper_id"), &pepper_id);
    struct restore restore = {
        .target = target, .has_passwords = has_hashes && pepper_id == target->pepper_id};
    if (has_hashes && !restore.has_passwords) { // users-1
        restore.refused++;
        gr_report(0,
            "the passwords were not restored: they need the line `secret` or `pepper` of the old cluster file");
    }
    struct user user = {.hashes.count = 2}, last = {0};
    int code = GR_EXIT_OK;
    while (code == GR_EXIT_OK && gr_archive_note_read(&in, &notes, &user.rules)) {
        if (user.rules.count > 1 && gr_text_is(user.rules.word[0], "passwords"))
            user.hashes = user.rules;
        if (user.rules.count < 2 || !gr_text_is(user.rules.word[0], "user"))
            continue;
        if (gr_bytes_equal(user.rules.word[1], GR_WORD("default")))
            last = user;
        else
            code = restore_user(&restore, &user);
        user.hashes.count = 2;
    }
    restore.has_passwords &= restore.refused == 0; // the administrator may be among those
    if (code == GR_EXIT_OK && last.rules.count > 0)
        code = restore_user(&restore, &last);
    *refused += restore.refused;
    gr_arena_deinit(&restore.arena);
    gr_arena_deinit(&notes);
    return code;
}
