// ACL selectors: the commands that a user may run and the keys and channels that it may access.
// See user.h.
//
// Source: redis.io/docs (ACL). Error texts match redis-server 7.0.
//
//   selector-1  The last rule that matches a command decides. Rules are stored as given, so a
//       category also covers commands that a later release adds.
//   selector-2  A single pattern must grant all the access that a command needs to a key.
//   selector-3  Rules for unsupported commands are stored but have no effect, so ACLs written for
//       Redis are accepted unchanged.
//   selector-4  A selector with bucket patterns applies only in the buckets that match one. Its key
//       patterns apply in each of them.
//   selector-5  A subscription to a pattern needs a rule with exactly that pattern, or all channels.
//
// Owns nothing: rules are in their user's arena. Limits: RULES_MAX rules of each kind.
#include "redis/redis_inside.h"

enum { RULES_MAX = 1024 };

static const char syntax[] = "Syntax error", unknown[] = "Unknown command or category name in ACL";

struct rule {
    struct gr_list_node link;
    struct gr_bytes text;             // a pattern; "@read", "get", "config|get"
    unsigned access;                  // of a pattern
    bool allows;                      // of commands: those of
    uint32_t category;                // this, or
    const struct gr_redis_spec *spec; // this one,
    struct gr_bytes first;            // with that first argument, if there is any
};

static struct gr_bytes behind(struct gr_bytes text, size_t size)
{
    return gr_bytes(text.data + size, text.size - size);
}

static const char *add(struct gr_list *rules, struct gr_arena *arena, const struct rule *rule)
{
    if (rules->count == RULES_MAX)
        return "Too many rules";
    struct rule *copy = gr_arena_new(arena, struct rule);
    *copy = *rule;
    gr_list_append(rules, &copy->link);
    return NULL;
}

// ---- keys and channels -----------------------------------------------------------------------

static const char *add_pattern(struct gr_selector *selector, struct gr_arena *arena,
    enum gr_grant grant, struct gr_bytes pattern, unsigned access)
{
    if (selector->all[grant])
        return grant == GR_GRANT_KEYS
                   ? "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. Try 'resetkeys' to start with an empty list of patterns"
                   : "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any effect. Try 'resetchannels' to start with an empty list of channels";
    struct rule *same = (struct rule *)selector->rules[grant].first;
    while (same != NULL && !gr_bytes_equal(same->text, pattern))
        same = (struct rule *)same->link.after;
    if (same != NULL)
        access = same->access |= access;
    if (access == GR_ACCESS_BOTH && gr_redis_is(pattern, "*")) {
        selector->all[grant] = true;
        selector->rules[grant] = (struct gr_list){0};
    } else if (same == NULL) {
        return add(&selector->rules[grant], arena,
            &(struct rule){.text = gr_arena_copy(arena, pattern), .access = access});
    }
    return NULL;
}

// "%R~pattern"
static const char *add_access(
    struct gr_selector *selector, struct gr_arena *arena, struct gr_bytes rule)
{
    unsigned access = 0;
    size_t at = 1;
    for (; at < rule.size && rule.data[at] != '~'; at++) {
        struct gr_bytes letter = gr_bytes(rule.data + at, 1);
        if (!gr_redis_is(letter, "r") && !gr_redis_is(letter, "w"))
            return syntax;
        access |= gr_redis_is(letter, "r") ? GR_ACCESS_READ : GR_ACCESS_WRITE;
    }
    return access == 0 ? syntax
                       : add_pattern(selector, arena, GR_GRANT_KEYS,
                             behind(rule, GR_MIN(at + 1, rule.size)), access);
}

// selector-2.
bool gr_selector_reaches(
    const struct gr_selector *selector, const struct gr_bytes *key, unsigned access)
{
    for (const struct gr_list_node *at = selector->rules[GR_GRANT_KEYS].first; at != NULL;
        at = at->after) {
        const struct rule *rule = (const struct rule *)at;
        if ((rule->access & access) == access &&
            (key != NULL ? gr_glob(rule->text, *key, false) : gr_redis_is(rule->text, "*")))
            return true;
    }
    return selector->all[GR_GRANT_KEYS];
}

bool gr_selector_hears(const struct gr_selector *selector, struct gr_bytes name, bool is_pattern)
{
    for (const struct gr_list_node *at = selector->rules[GR_GRANT_CHANNELS].first; at != NULL;
        at = at->after) {
        struct gr_bytes rule = ((const struct rule *)at)->text;
        if (is_pattern ? gr_bytes_equal(rule, name) : gr_glob(rule, name, false)) // selector-5
            return true;
    }
    return selector->all[GR_GRANT_CHANNELS];
}

// ---- buckets (selector-4) --------------------------------------------------------------------

static const char bucket_mark[] = "bucket:";

static const char *add_bucket(
    struct gr_selector *selector, struct gr_arena *arena, struct gr_bytes pattern)
{
    for (const struct gr_list_node *at = selector->buckets.first; at != NULL; at = at->after)
        if (gr_bytes_equal(((const struct rule *)at)->text, pattern))
            return NULL;
    return pattern.size == 0 ? syntax
                             : add(&selector->buckets, arena,
                                   &(struct rule){.text = gr_arena_copy(arena, pattern)});
}

bool gr_selector_enters(const struct gr_selector *selector, const struct gr_bytes *bucket)
{
    for (const struct gr_list_node *at = selector->buckets.first; at != NULL; at = at->after) {
        const struct rule *rule = (const struct rule *)at;
        if (bucket != NULL ? gr_glob(rule->text, *bucket, false) : gr_redis_is(rule->text, "*"))
            return true;
    }
    return selector->buckets.count == 0;
}

void gr_selector_print_buckets(struct gr_writer *to, const struct gr_selector *selector)
{
    for (const struct gr_list_node *at = selector->buckets.first; at != NULL; at = at->after) {
        gr_redis_print(to, " %s", bucket_mark);
        gr_write_bytes(to, ((const struct rule *)at)->text);
    }
}

// ---- commands --------------------------------------------------------------------------------

// `name` is the name of `top`, a bar and more.
static bool is_subcommand(const struct gr_redis_spec *top, struct gr_bytes name)
{
    return top->sub_count > 0 &&
           (gr_redis_find_full(name) != NULL || gr_redis_refusal(name) != NULL ||
               gr_redis_is(behind(name, strlen(top->name) + 1), "help"));
}

// What rule->text names.
static const char *resolve(struct rule *rule)
{
    struct gr_bytes text = rule->text;
    if (text.data[0] == '@') {
        rule->category = gr_redis_category(behind(text, 1));
        return rule->category != 0 ? NULL : unknown;
    }
    const uint8_t *bar = memchr(text.data, '|', text.size);
    struct gr_bytes name = bar == NULL ? text : gr_bytes(text.data, (size_t)(bar - text.data));
    rule->spec = gr_redis_find_full(text);
    if (rule->spec != NULL || gr_redis_refusal(text) != NULL || gr_redis_refusal(name) != NULL)
        return NULL; // selector-3
    const struct gr_redis_spec *top = gr_redis_find(name);
    if (top == NULL)
        return unknown;
    struct gr_bytes first = behind(text, name.size + 1);
    if (first.size == 0)
        return syntax;
    const uint8_t *last = memrchr(text.data, '|', text.size);
    if (last != bar)
        return rule->allows && is_subcommand(top, gr_bytes(text.data, (size_t)(last - text.data)))
                   ? "Allowing first-arg of a subcommand is not supported"
                   : unknown;
    if (top->sub_count > 0 ? !gr_redis_is(first, "help") : !rule->allows)
        return unknown;
    rule->spec = top;
    rule->first = first;
    return NULL;
}

// "client" says all that "client" and "client|id" said.
static bool covers(struct gr_bytes later, struct gr_bytes earlier)
{
    return earlier.size >= later.size && memcmp(later.data, earlier.data, later.size) == 0 &&
           (earlier.size == later.size || earlier.data[later.size] == '|');
}

static const char *add_command(
    struct gr_selector *selector, struct gr_arena *arena, struct gr_bytes said, bool kept)
{
    uint8_t *text = gr_arena_take_zero(arena, said.size); // in lower case, and with an end
    for (size_t i = 1; i < said.size; i++)
        text[i - 1] =
            said.data[i] >= 'A' && said.data[i] <= 'Z' ? said.data[i] + ('a' - 'A') : said.data[i];
    struct rule rule = {.text = gr_bytes(text, said.size - 1), .allows = said.data[0] == '+'};
    const char *why = resolve(&rule);
    if (why != NULL && !kept)
        return why;
    struct gr_list *rules = &selector->rules[GR_GRANT_COMMANDS];
    bool changes = rule.allows != selector->all[GR_GRANT_COMMANDS];
    for (struct gr_list_node *at = rules->first, *after; at != NULL; at = after) {
        after = at->after;
        if (covers(rule.text, ((struct rule *)at)->text))
            gr_list_remove(rules, at);
        else
            changes |= ((struct rule *)at)->allows != rule.allows;
    }
    return changes ? add(rules, arena, &rule) : NULL;
}

// selector-1.
bool gr_selector_runs(const struct gr_selector *selector, const struct gr_attempt *attempt)
{
    uint32_t categories = gr_redis_categories(attempt->spec);
    uint32_t granted_by = gr_redis_granted_by(attempt->spec);
    bool runs = selector->all[GR_GRANT_COMMANDS];
    for (const struct gr_list_node *at = selector->rules[GR_GRANT_COMMANDS].first; at != NULL;
        at = at->after) {
        const struct rule *rule = (const struct rule *)at;
        bool named = rule->spec == attempt->spec || rule->spec == attempt->top;
        if (named && rule->first.size > 0)
            named =
                attempt->count > 1 && gr_redis_is(attempt->word[1], (const char *)rule->first.data);
        if (named || (rule->category & (rule->allows ? granted_by : categories)))
            runs = rule->allows;
    }
    return runs;
}

// ---- as words --------------------------------------------------------------------------------

const char *gr_selector_apply(
    struct gr_selector *selector, struct gr_arena *arena, struct gr_bytes rule, bool kept)
{
    static const struct gr_redis_group anew[GR_GRANTS][2] = {
        {{.names = " resetkeys "}, {.names = " allkeys ~* "}},
        {{.names = " resetchannels "}, {.names = " allchannels &* "}},
        {{.names = " nocommands -@all "}, {.names = " allcommands +@all "}},
    };
    for (int grant = 0; grant < GR_GRANTS; grant++)
        for (int all = 0; all < 2; all++)
            if (gr_redis_group_has(&anew[grant][all], rule)) {
                selector->all[grant] = all;
                selector->rules[grant] = (struct gr_list){0};
                return NULL;
            }
    if (rule.size == 0)
        return NULL;
    if (gr_redis_has_space(rule))
        return syntax;
    if (gr_redis_is(rule, "allbuckets")) {
        selector->buckets = (struct gr_list){0};
        return NULL;
    }
    if (gr_text_begins(rule, bucket_mark))
        return add_bucket(selector, arena, behind(rule, sizeof bucket_mark - 1));
    uint8_t mark = rule.data[0];
    if (mark == '~' || mark == '&')
        return add_pattern(selector, arena, mark == '~' ? GR_GRANT_KEYS : GR_GRANT_CHANNELS,
            behind(rule, 1), GR_ACCESS_BOTH);
    if (mark == '%')
        return add_access(selector, arena, rule);
    return mark == '+' || mark == '-' ? add_command(selector, arena, rule, kept) : syntax;
}

const char *gr_selector_read(
    struct gr_selector *selector, struct gr_arena *arena, struct gr_bytes rules, bool kept)
{
    const char *why = NULL;
    while (rules.size > 0 && why == NULL) {
        const uint8_t *space = memchr(rules.data, ' ', rules.size);
        size_t size = space != NULL ? (size_t)(space - rules.data) : rules.size;
        why = gr_selector_apply(selector, arena, gr_bytes(rules.data, size), kept);
        rules = behind(rules, size + (space != NULL));
    }
    return why;
}

void gr_selector_print_part(
    struct gr_writer *to, const struct gr_selector *selector, enum gr_grant grant)
{
    static const char *const anew[GR_GRANTS][2] = {{"", " ~*"}, {"", " &*"}, {" -@all", " +@all"}};
    static const char *const keys[] = {"", " %R~", " %W~", " ~"};
    gr_write_bytes(to, gr_bytes_text(anew[grant][selector->all[grant]]));
    for (const struct gr_list_node *at = selector->rules[grant].first; at != NULL; at = at->after) {
        const struct rule *rule = (const struct rule *)at;
        const char *mark[GR_GRANTS] = {keys[rule->access], " &", rule->allows ? " +" : " -"};
        gr_write_bytes(to, gr_bytes_text(mark[grant]));
        gr_write_bytes(to, rule->text);
    }
}

void gr_selector_print(struct gr_writer *to, const struct gr_selector *selector)
{
    gr_selector_print_part(to, selector, GR_GRANT_KEYS);
    gr_selector_print_buckets(to, selector);
    if (!selector->all[GR_GRANT_CHANNELS])
        gr_redis_print(to, " resetchannels");
    gr_selector_print_part(to, selector, GR_GRANT_CHANNELS);
    gr_selector_print_part(to, selector, GR_GRANT_COMMANDS);
}
