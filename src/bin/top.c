// gramme top: the load of every node, the heaviest clients and the busiest keys, refreshed once per second.
//
// The member list comes from any member that has answered, so the view survives the failure of the
// node that was named first.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/sort.h"
#include "bin/ask.h"
#include "bin/output.h"
#include "bin/top_clients.h"
#include "wire/resp.h"

// The answers of one refresh.
struct sample {
    struct gr_arena arena;
    struct gr_status_node *node;
    double *at_s; // when each node answered
    int count;
};

static double now_s(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static struct sample take_sample(
    const struct gr_options *options, const struct gr_status_member *member, int count)
{
    struct sample sample = {.count = count};
    sample.node = gr_arena_array(&sample.arena, struct gr_status_node, (size_t)count);
    sample.at_s = gr_arena_array(&sample.arena, double, (size_t)count);
    for (int i = 0; i < count; i++) {
        gr_ask_status(options, &member[i], 1, &sample.arena, &sample.node[i]);
        sample.at_s[i] = now_s();
    }
    return sample;
}

// Returns the number of members.
static int update_members(const struct sample *sample, struct gr_status_member *member)
{
    for (int i = 0; i < sample->count; i++) {
        int count = 0;
        while (
            count < GR_MEMBERS_MAX && gr_info_member(sample->node[i].info, count, &member[count]))
            count++;
        if (count > 0)
            return count;
    }
    return sample->count;
}

// ---- cells: "-" stands for what a node has not reported ----------------------------------------

static bool has(const struct gr_status_node *node, const char *field)
{
    return gr_info_field(node->info, field).size > 0;
}

static const char *number(
    struct gr_table *table, const struct gr_status_node *node, const char *field)
{
    return has(node, field) ? gr_table_number(table, gr_info_number(node->info, field)) : "-";
}

static const char *scaled(struct gr_table *table, const struct gr_status_node *node,
    const char *field, double divisor, const char *unit)
{
    double value = (double)gr_info_number(node->info, field) / divisor;
    return has(node, field) ? gr_table_format(table, "%.1f %s", value, unit) : "-";
}

static const char *rate(
    struct gr_table *table, const struct sample *before, const struct sample *now, int index)
{
    static const char field[] = "gramme_client_requests_total";
    const struct gr_status_node *node = &now->node[index];
    for (int i = 0; i < before->count && has(node, field); i++) {
        const struct gr_status_node *old = &before->node[i];
        int64_t requests = gr_info_number(node->info, field) - gr_info_number(old->info, field);
        if (strcmp(old->member.name, node->member.name) == 0 && has(old, field) && requests >= 0)
            return gr_table_number(
                table, (int64_t)((double)requests / (now->at_s[index] - before->at_s[i]) + 0.5));
    }
    return "-";
}

static const char *transfers(struct gr_table *table, const struct gr_status_node *node)
{
    int64_t count = gr_info_number(node->info, "gramme_transfers_incoming") +
                    gr_info_number(node->info, "gramme_transfers_outgoing");
    return has(node, "gramme_transfers_incoming") ? gr_table_number(table, count) : "-";
}

static const char *balance(struct gr_table *table, const struct sample *now, int index)
{
    int percent = gr_status_imbalance(now->node, now->count, index);
    if (!has(&now->node[index], "gramme_request_load"))
        return "-";
    return percent == 0 ? "ok" : gr_table_format(table, "%+d%%", percent);
}

static void print_table(const struct sample *before, const struct sample *now)
{
    struct gr_table table;
    gr_table_init(&table, 10);
    gr_table_row(&table, (const char *const[]){"NODE", "STATE", "REQ/S", "P99", "CLIENTS", "KEYS",
                             "MEMORY", "HINTS", "TRANSFERS", "BALANCE"});
    for (int i = 0; i < now->count; i++) {
        const struct gr_status_node *node = &now->node[i];
        gr_table_row(&table,
            (const char *const[]){node->member.name, gr_status_state(node),
                rate(&table, before, now, i),
                scaled(&table, node, "gramme_foreground_p99_us", 1000, "ms"),
                number(&table, node, "connected_clients"), number(&table, node, "gramme_keys"),
                scaled(&table, node, "used_memory", 1 << 20, "MiB"), number(&table, node, "hints"),
                transfers(&table, node), balance(&table, now, i)});
    }
    gr_table_print(&table);
    gr_table_deinit(&table);
}

// Only while a node makes somebody wait.
static void print_queues(const struct sample *now)
{
    struct gr_table table;
    int64_t waiting = 0;
    gr_table_init(&table, 4);
    gr_table_row(&table, (const char *const[]){"DELAY", "SLOWED", "OVERDUE", "NODE"});
    for (const struct gr_status_node *node = now->node; node < now->node + now->count; node++) {
        waiting += gr_info_number(node->info, "gramme_clients_slowed") +
                   gr_info_number(node->info, "gramme_requests_overdue");
        gr_table_row(
            &table, (const char *const[]){scaled(&table, node, "gramme_queue_delay_us", 1000, "ms"),
                        number(&table, node, "gramme_clients_slowed"),
                        number(&table, node, "gramme_requests_overdue"), node->member.name});
    }
    if (waiting > 0) {
        putchar('\n');
        gr_table_print(&table);
    }
    gr_table_deinit(&table);
}

// ---- the busiest keys --------------------------------------------------------------------------

enum { KEYS_KEPT = 1024, KEYS_SHOWN = 10 };

struct hot_keys {
    struct gr_arena arena;
    struct hot_key {
        const char *bucket, *key; // as they are shown
        int64_t rate;
    } key[KEYS_KEPT];
    size_t count;
};

static void add_hot_key(struct hot_keys *all, const struct gramme_reply *row)
{
    const char *bucket = gr_text_shown(&all->arena, gr_ask_bytes(row->item[0].text));
    const char *key = gr_text_shown(&all->arena, gr_ask_bytes(row->item[1].text));
    size_t at = 0;
    while (at < all->count &&
           (strcmp(all->key[at].key, key) != 0 || strcmp(all->key[at].bucket, bucket) != 0))
        at++;
    if (at < all->count)
        all->key[at].rate += row->item[2].integer;
    else if (at < KEYS_KEPT)
        all->key[all->count++] = (struct hot_key){bucket, key, row->item[2].integer};
}

// False: the user may not see keys, or the node is too old. A node logs or counts each such refusal.
static bool ask_hot_keys(
    const struct gr_options *options, const char *address, struct hot_keys *all)
{
    struct gramme *client = gr_ask_open_at(options, address);
    const struct gramme_reply *reply;
    bool is_answered = gr_ask(client, &reply, "GR.HOTKEYS", NULL) == GRAMME_OK;
    for (size_t i = 0; is_answered && i < reply->count; i++)
        if (reply->item[i].count >= 3)
            add_hot_key(all, &reply->item[i]);
    const char *word = gramme_error_word(client);
    bool is_refused = strcmp(word, "NOPERM") == 0 || strcmp(word, "ERR") == 0;
    gramme_close(client);
    return !is_refused;
}

static int busiest_first(const void *a, const void *b)
{
    int64_t first = ((const struct hot_key *)a)->rate, second = ((const struct hot_key *)b)->rate;
    return (first < second) - (first > second);
}

// False: a node has refused, and nothing was printed.
static bool print_hot_keys(const struct gr_options *options, const struct sample *now)
{
    struct hot_keys all = {.count = 0};
    bool is_allowed = true;
    for (int i = 0; i < now->count && is_allowed; i++)
        if (has(&now->node[i], "connected_clients"))
            is_allowed = ask_hot_keys(options, now->node[i].member.address, &all);
    gr_sort(all.key, all.count, sizeof *all.key, busiest_first);
    if (is_allowed && all.count > 0) {
        struct gr_table table;
        gr_table_init(&table, 3);
        gr_table_row(&table, (const char *const[]){"REQ/S", "BUCKET", "KEY"});
        for (size_t i = 0; i < all.count && i < KEYS_SHOWN; i++)
            gr_table_row(&table, (const char *const[]){gr_table_number(&table, all.key[i].rate),
                                     all.key[i].bucket, all.key[i].key});
        putchar('\n');
        gr_table_print(&table);
        gr_table_deinit(&table);
    }
    gr_arena_deinit(&all.arena);
    return is_allowed;
}

// ---- refreshing --------------------------------------------------------------------------------

static void print_sample(
    const struct gr_options *options, const struct sample *before, const struct sample *now)
{
    if (options->output == GR_OUTPUT_JSON) {
        struct gr_writer text;
        gr_writer_init(&text, GR_OUTPUT_BYTES_MAX);
        gr_status_write_json(&text, now->node, now->count);
        gr_output_flush(&text);
        return;
    }
    printf("%s", isatty(STDOUT_FILENO) ? "\033[H\033[J" : before->count > 0 ? "\n" : "");
    print_table(before, now);
    print_queues(now);
}

int gr_verb_top(const struct gr_options *options, int argc, char **argv)
{
    static struct gr_status_member member[GR_MEMBERS_MAX];
    struct sample before = {0};
    int64_t left = INT64_MAX;
    int count = 0;
    if (argc > 0 && (!gr_decimal_read(gr_bytes_text(argv[0]), &left) || left < 1))
        return gr_complain(GR_EXIT_USAGE, "COUNT must be a positive whole number");
    bool shows_keys = options->output != GR_OUTPUT_JSON, shows_clients = shows_keys;
    int code = gr_ask_cluster(options, member, GR_MEMBERS_MAX, &count);
    while (code == GR_EXIT_OK && left-- > 0) {
        struct sample now = take_sample(options, member, count);
        print_sample(options, &before, &now);
        shows_clients = shows_clients && gr_top_print_clients(options, now.node, now.count);
        shows_keys = shows_keys && print_hot_keys(options, &now);
        count = update_members(&now, member);
        gr_arena_deinit(&before.arena);
        before = now;
        if (fflush(stdout) != 0)
            code = GR_EXIT_ERROR;
        else if (left > 0)
            nanosleep(&(struct timespec){.tv_sec = 1}, NULL);
    }
    gr_arena_deinit(&before.arena);
    return code;
}
