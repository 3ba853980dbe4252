// The part of gramme top that lists the connections with the highest cost, from CLIENT LIST of each node.
#include "bin/top_clients.h"

#include <stdio.h>
#include <string.h>

#include "api/text.h"
#include "bin/output.h"
#include "wire/resp.h"

// A long list takes a node some milliseconds, so it is fetched only if that node slows somebody.
enum { SHOWN = 5, RATE_MIN = 1000, CHEAP_LIST = 1000 };

struct heavy_clients {
    struct gr_arena arena;
    struct heavy_client {
        int64_t rate; // 0: this place is empty
        const char *node;
        struct gr_bytes line;
    } client[SHOWN + 1]; // the heaviest first
};

static struct gr_bytes field_of(struct gr_bytes line, const char *name)
{
    while (line.size > 0) {
        struct gr_bytes value = gr_text_cut(&line, ' ');
        if (gr_text_is(gr_text_cut(&value, '='), name))
            return value;
    }
    return line;
}

static int64_t number_of(struct gr_bytes line, const char *name)
{
    int64_t number;
    return gr_decimal_read(field_of(line, name), &number) ? number : 0;
}

static void add_client(struct heavy_clients *all, const char *node, struct gr_bytes line)
{
    int64_t rate = number_of(line, "cost-rate");
    if (rate < RATE_MIN || rate <= all->client[SHOWN - 1].rate)
        return;
    size_t at = SHOWN;
    for (; at > 0 && all->client[at - 1].rate < rate; at--)
        all->client[at] = all->client[at - 1];
    all->client[at] = (struct heavy_client){rate, node, gr_arena_copy(&all->arena, line)};
}

// False: the user may not list clients.
static bool ask_node(
    const struct gr_options *options, const struct gr_status_node *node, struct heavy_clients *all)
{
    struct gramme *client = gr_ask_open_at(options, node->member.address);
    const struct gramme_reply *reply;
    if (gr_ask(client, &reply, "CLIENT", "LIST", NULL) == GRAMME_OK)
        for (struct gr_bytes lines = gr_ask_bytes(reply->text); lines.size > 0;)
            add_client(all, node->member.name, gr_text_cut(&lines, '\n'));
    bool is_refused = strcmp(gramme_error_word(client), "NOPERM") == 0;
    gramme_close(client);
    return !is_refused;
}

static const char *cell(struct heavy_clients *all, struct gr_bytes line, const char *name)
{
    struct gr_bytes value = field_of(line, name);
    return value.size == 0 ? "-" : gr_text_shown(&all->arena, value);
}

static void print_clients(struct heavy_clients *all)
{
    struct gr_table table;
    gr_table_init(&table, 7);
    gr_table_row(&table,
        (const char *const[]){"COST/S", "WAITED", "NODE", "CLIENT", "USER", "NAME", "COMMAND"});
    for (const struct heavy_client *c = all->client; c < all->client + SHOWN && c->rate > 0; c++)
        gr_table_row(&table,
            (const char *const[]){gr_table_number(&table, c->rate),
                gr_table_format(&table, "%.1f s", (double)number_of(c->line, "slowed-ms") / 1000),
                c->node, cell(all, c->line, "addr"), cell(all, c->line, "user"),
                cell(all, c->line, "name"), cell(all, c->line, "cmd")});
    putchar('\n');
    gr_table_print(&table);
    gr_table_deinit(&table);
}

bool gr_top_print_clients(
    const struct gr_options *options, const struct gr_status_node *node, int count)
{
    struct heavy_clients all = {0};
    bool is_allowed = true;
    for (int i = 0; i < count && is_allowed; i++) {
        bool has_costs = gr_info_field(node[i].info, "gramme_clients_slowed").size > 0;
        if (has_costs && (gr_info_number(node[i].info, "connected_clients") <= CHEAP_LIST ||
                             gr_info_number(node[i].info, "gramme_clients_slowed") > 0))
            is_allowed = ask_node(options, &node[i], &all);
    }
    if (all.client[0].rate > 0)
        print_clients(&all);
    gr_arena_deinit(&all.arena);
    return is_allowed;
}
