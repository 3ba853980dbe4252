// Finds the commands that can run in a group of transactions, and declares their keys to the core.
//
//   redis_gather-1  Only scripts and Redis commands on a few keys qualify, and PUBLISH in a block. None of
//       them changes the state of the connection, and none would be refused or redirected.
//   redis_gather-2  Alone, a unit that writes would make the next one wait for its commit. Gathering ends with the last
//       such unit, or after GAP_MAX reads in a row. Those are cheaper without a lock.
//   redis_gather-3  A plain write is no unit, because it must not fail with the key's coordinator. Nor is a pop that may block.
//   redis_gather-4  Fewer than WRITES_MIN commands that write are cheaper one after the other, unless two in a row have
//       the same key, or a block or script is among the units.
//   redis_gather-5  An SPOP loads its key again for each window, and holds the lock meanwhile. Fewer than DRAWS_MIN units
//       with one are cheaper without a lock.
//
// Owns: nothing. Everything is in the transaction's arena. Limits: the constants below.
#include "redis/cluster/slots.h"

enum {
    UNIT_KEYS_MAX = 15,
    BLOCK_COMMANDS_MAX = 32,
    NAMES_MAX = 16,
    KEYS_MAX = 256,
    INPUT_BYTES_MAX = 256 << 10,
    GAP_MAX = 4,
    DRAWS_MIN = 4,
    WRITES_MIN = 4
};

static bool is_script(const struct gr_redis_command *cmd)
{
    return cmd->spec->run == gr_redis_run_eval;
}

// redis_gather-1.
static bool qualifies(const struct gr_redis_command *cmd, bool is_queued)
{
    if (cmd->failed || cmd->key_count > UNIT_KEYS_MAX)
        return false;
    if (is_script(cmd) || (is_queued && cmd->spec->run == gr_redis_run_publish))
        return true;
    bool is_short =
        cmd->spec->flags & (GR_REDIS_TAKES | GR_REDIS_BITMAP); // although it is a transaction
    return cmd->key_count > 0 && (!cmd->barrier || cmd->is_atomic || is_short) &&
           (cmd->spec->flags & (GR_REDIS_READ | GR_REDIS_WRITE)) &&
           strncmp(cmd->spec->name, "gr.", 3) != 0;
}

// The array doubles whenever its count is a power of two.
static void declare_keys(struct gr_redis_transaction *tx, const struct gr_redis_command *cmd)
{
    struct gr_declaration *declared = &tx->declared;
    const struct gr_scope *scope = &cmd->ask.scope;
    struct gr_scope names = {.name = scope->name,
        .count = scope->count <= NAMES_MAX ? scope->count : 0,
        .type = scope->type};
    for (uint32_t i = 0; i < cmd->key_count; i++) {
        struct gr_declared_key *key = (struct gr_declared_key *)declared->key;
        if ((declared->count & (declared->count - 1)) == 0) {
            key =
                gr_arena_array(&tx->arena, struct gr_declared_key, GR_MAX(2 * declared->count, 1U));
            for (uint32_t k = 0; k < declared->count; k++)
                key[k] = declared->key[k];
            declared->key = key;
        }
        key[declared->count++] = (struct gr_declared_key){gr_key_copy(&tx->arena, &cmd->key[i]),
            gr_scope_copy(&tx->arena, &names), gr_request_ignores_string(&cmd->ask)};
    }
}

void gr_redis_declare(struct gr_redis *session, const struct gr_redis_command *cmd)
{
    struct gr_redis_transaction *tx = &session->transaction;
    if (tx->key_count > 0 || (cmd->is_atomic && !cmd->writes && cmd->key_count == 1) ||
        session->caller.active)
        return;
    bool fits =
        tx->block ? tx->left <= BLOCK_COMMANDS_MAX && session->batch.arena.bytes <= INPUT_BYTES_MAX
                  : qualifies(cmd, false);
    if (fits && !tx->block)
        declare_keys(tx, cmd);
    for (const struct gr_list_node *at = tx->first; at != NULL && fits && tx->block;
        at = at->after) {
        const struct gr_redis_queued *queued = (const struct gr_redis_queued *)at;
        struct gr_redis_command *inner =
            gr_redis_command_of(session, queued->word, queued->count, true);
        fits = qualifies(inner, true);
        if (fits)
            declare_keys(tx, inner);
        gr_redis_command_free(session, inner);
    }
    tx->declared.units = fits;
}

// ---- reading ahead -----------------------------------------------------------------------------

struct reader {
    struct gr_redis *session;
    struct gr_resp_parser parser;
    struct gr_bytes input;
    size_t at;
    struct gr_redis_queued *words; // of the latest command,
    struct gr_redis_command *cmd;  // and the command, prepared
};

// False: no whole command follows, or it would be refused.
static bool read_command(struct reader *reader)
{
    struct gr_redis *session = reader->session;
    struct gr_resp_parser *parser = &reader->parser;
    struct gr_bytes rest =
        gr_bytes(reader->input.data + reader->at, reader->input.size - reader->at);
    if (gr_resp_parse(parser, rest) != GR_RESP_COMMAND || parser->count == 0)
        return false;
    struct gr_arena *arena = &session->transaction.arena;
    struct gr_redis_queued *words = reader->words =
        gr_arena_take_zero(arena, sizeof *words + parser->count * sizeof *words->word);
    for (; words->count < parser->count; words->count++)
        words->word[words->count] =
            gr_arena_copy(arena, gr_resp_argument(parser, rest, words->count));
    reader->at += parser->at;
    gr_resp_parser_next(parser);
    if (reader->cmd != NULL)
        gr_redis_command_free(session, reader->cmd);
    reader->cmd = gr_redis_command_of(session, words->word, words->count, true);
    return !reader->cmd->failed && (!session->cluster || gr_slots_is_direct(session, reader->cmd));
}

static bool add_command(struct reader *reader, struct gr_redis_unit *unit)
{
    if (!qualifies(reader->cmd, unit->is_block) || unit->commands.count == BLOCK_COMMANDS_MAX)
        return false;
    gr_list_append(&unit->commands, &reader->words->link);
    declare_keys(&reader->session->transaction, reader->cmd);
    return true;
}

static bool read_block(struct reader *reader, struct gr_redis_unit *unit)
{
    while (read_command(reader)) {
        if (reader->cmd->spec->run == gr_redis_run_exec)
            return true;
        if (!add_command(reader, unit))
            break;
    }
    return false;
}

// NULL: the next commands are no unit.
static struct gr_redis_unit *read_unit(struct reader *reader)
{
    const struct gr_redis_host *host = &reader->session->host;
    if (!read_command(reader) || reader->cmd->turn.kind == GR_REDIS_PLAIN_WRITE || // redis_gather-3
        (reader->cmd->spec->flags & GR_REDIS_BLOCKS))
        return NULL;
    struct gr_redis_unit *unit =
        gr_arena_new(&reader->session->transaction.arena, struct gr_redis_unit);
    unit->is_block = reader->cmd->spec->run == gr_redis_run_multi;
    if (!(unit->is_block ? read_block(reader, unit) : add_command(reader, unit)))
        return NULL;
    const struct gr_redis_command *cmd = reader->cmd;
    unit->input_end = reader->at;
    unit->sample = (struct gr_redis_sample){
        .spec = cmd->spec, .top = cmd->top, .began = host->shared->now, .words = cmd->arg_count};
    if (!unit->is_block && cmd->spec == cmd->top) { // redis_stats-3
        unit->sample.first = reader->words->word[1].data;
        unit->sample.first_size = (uint32_t)reader->words->word[1].size;
    }
    return unit;
}

// redis_gather-4. `cmd` is the last command of its unit.
static bool needs_group(const struct gr_declaration *declared, const struct gr_redis_command *cmd)
{
    uint32_t earlier = declared->count - cmd->key_count;
    return cmd->barrier || cmd->key_count > 1 ||
           (earlier > 0 && declared->key[earlier - 1].key.hash == cmd->key[0].hash);
}

bool gr_redis_gather_units(struct gr_redis *session, uint8_t units_max)
{
    struct gr_redis_transaction *tx = &session->transaction;
    struct gr_redis_combined *all = tx->combined =
        gr_arena_new(&tx->arena, struct gr_redis_combined);
    struct reader reader = {.session = session, .input = gr_redis_peek(session)};
    reader.input.size = GR_MIN(reader.input.size, (size_t)INPUT_BYTES_MAX);
    gr_resp_parser_init(&reader.parser, session->parser.command_max, session->parser.bulk_max);
    uint32_t keys = 0, writes = 0;
    bool draws = false, is_needed = false;
    for (uint8_t count = 0;
        count < units_max && count <= all->count + GAP_MAX && keys < KEYS_MAX;) {
        if ((all->unit[count++] = read_unit(&reader)) == NULL)
            break;
        draws |= reader.cmd->spec->take == gr_redis_take_spop;
        if (!reader.cmd->barrier && !reader.cmd->writes) // redis_gather-2
            continue;
        is_needed |= needs_group(&tx->declared, reader.cmd) || ++writes == WRITES_MIN;
        all->count = count;
        keys = tx->declared.count;
    }
    if (reader.cmd != NULL)
        gr_redis_command_free(session, reader.cmd);
    gr_resp_parser_deinit(&reader.parser);
    tx->declared.count = keys;
    tx->declared.units = all->count;
    return is_needed && all->count >= (draws ? DRAWS_MIN : 2); // redis_gather-5
}
