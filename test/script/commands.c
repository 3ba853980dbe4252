// Golden script syntax for commands: client requests, and the peer messages of core/command.
//
//   client 7 VERB foo [ARGUMENT] [OPTIONS] [tx=1 age=5 began=10 last]
//   client 7 commit|abort tx=1
//   from 1 command #7 foo VERB [ARGUMENT] [OPTIONS] [r= w= dw= timeout= ticket= sent= fails-over]
//          command #7 foo lock tx=#3 [age= has-lock has-others shares]
//            (both may end with `replica RECORD`)
//          command #7 foo commit RECORD tx=#3 [keeps-lock ticket=]
//          result c1 done|rejected ERROR|indeterminate ERROR [acks= existed written integer= timeout=]
//          result c1 granted RECORD
//          acked #0|c1 ticket=7 acks=3 [synced=]
//          ping #0|c1 [draining], pong #0 [draining], unlock #3
//
// A transaction has the name of a call: c1 at this node, #3 at a peer.
#include <string.h>

#include "test/script/play.h"

static const char *const verb_name[] = {
    [GR_VERB_SET] = "set",
    [GR_VERB_DELETE] = "del",
    [GR_VERB_APPEND] = "append",
    [GR_VERB_EXPIRE] = "expire",
    [GR_VERB_PERSIST] = "persist",
    [GR_VERB_GETEX] = "getex",
    [GR_VERB_GETDEL] = "getdel",
    [GR_VERB_ADD] = "incr",
    [GR_VERB_MARK] = "mark",
};

static const char *word_at(const struct line *line, int at)
{
    return at < line->count ? line->word[at] : NULL;
}

static bool is(const char *word, const char *name)
{
    return word != NULL && name != NULL && strcmp(word, name) == 0;
}

static int64_t option(struct words *words, const struct line *line, const char *name)
{
    return words_number(words, words_option(line, name, "0"));
}

// ---- reading ---------------------------------------------------------------------------------

bool commands_read_verb(struct words *words, const struct line *line, const char *verb,
    const char *argument, struct gr_request *request)
{
    size_t found = 0;
    while (found < GR_COUNT(verb_name) && !is(verb, verb_name[found]))
        found++;
    if (found == GR_COUNT(verb_name))
        return false;
    request->op = GR_OP_UPDATE;
    request->verb = (enum gr_verb)found;
    if (request->verb == GR_VERB_SET || request->verb == GR_VERB_APPEND)
        request->value = words_bytes(words, argument);
    if (request->verb == GR_VERB_ADD) {
        request->add = GR_ADD_WHOLE;
        request->amount = words_number(words, argument) * GR_NUMBER_ONE;
    }
    if (request->verb == GR_VERB_EXPIRE)
        request->expires = words_wall(words, argument);
    static const char *const condition[] = {"nx", "xx", "gt", "lt", "xx-lt"}; // as in request.h
    for (size_t c = 0; c < GR_COUNT(condition); c++)
        request->condition += words_flag(line, condition[c]) ? GR_EXPIRE_NX + c : 0;
    request->nx = request->verb == GR_VERB_SET && words_flag(line, "nx");
    request->xx = words_flag(line, "xx");
    request->keep_ttl = words_flag(line, "keepttl");
    request->want_old = words_flag(line, "get");
    request->persist = words_flag(line, "persist");
    request->last = words_flag(line, "last");
    return true;
}

static void read_command(struct words *words, const struct line *line, struct gr_message *m)
{
    struct gr_command *command = gr_arena_new(words->arena, struct gr_command);
    const char *verb = word_at(line, 5);
    m->key = words_key(words, word_at(line, 4));
    m->command = command;
    *command = (struct gr_command){.request = {.ticket = (uint64_t)option(words, line, "ticket"),
                                       .id = {m->run, m->sequence},
                                       .key = m->key,
                                       .r = words_quorum(words, line, "r", "2"),
                                       .w = words_quorum(words, line, "w", "2"),
                                       .dw = (uint8_t)option(words, line, "dw"),
                                       .timeout = gr_span_ms(option(words, line, "timeout"))},
        .transaction = words_name(words, &words->calls, words_option(line, "tx", "#0")),
        .age = (uint64_t)option(words, line, "age"),
        .has_lock = words_flag(line, "has-lock"),
        .has_others = words_flag(line, "has-others"),
        .fails_over = words_flag(line, "fails-over"),
        .keeps_lock = words_flag(line, "keeps-lock")};
    if (option(words, line, "sent") != 0)
        command->request.sent = gr_hybrid_from(words_wall(words, words_option(line, "sent", "0")));
    for (int at = 6; at < line->count; at++) {
        if (!is(line->word[at], "replica"))
            continue;
        struct gr_record *replica = gr_arena_new(words->arena, struct gr_record);
        *replica = words_record(words, line, at + 1);
        command->replica = replica;
    }
    if (is(verb, "lock")) {
        command->kind = GR_COMMAND_LOCK;
    } else if (is(verb, "commit")) {
        command->kind = GR_COMMAND_COMMIT;
        command->draft = words_record(words, line, 6);
    } else if (!commands_read_verb(words, line, verb, word_at(line, 6), &command->request)) {
        words->wrong = "a command has no such verb";
    }
}

static void read_result(
    struct words *words, const struct line *line, uint16_t peer, struct gr_message *m)
{
    struct gr_result *result = gr_arena_new(words->arena, struct gr_result);
    const char *what = word_at(line, 4), *acks = words_option(line, "acks", "0");
    m->result = result;
    if (is(what, "granted")) {
        struct gr_lock_grant *grant = gr_arena_new(words->arena, struct gr_lock_grant);
        grant->state = words_record(words, line, 5);
        grant->pen = (struct gr_pen){.actor = words_actor((char)('0' + peer)), .member = peer + 1u};
        result->grant = grant;
        return;
    }
    if (!is(what, "done")) {
        result->outcome = is(what, "rejected") ? GR_REJECTED : GR_INDETERMINATE;
        result->err = words_err(words, word_at(line, 5));
    }
    result->acks = result->needed = result->primaries = (uint8_t)words_number(words, acks);
    result->durable = (uint8_t)words_number(words, words_option(line, "synced", acks));
    result->existed = words_flag(line, "existed");
    result->written = words_flag(line, "written");
    result->integer = option(words, line, "integer");
    result->timeout = gr_span_ms(option(words, line, "timeout"));
}

bool commands_read(
    struct words *words, const struct line *line, uint16_t peer, struct gr_message *m)
{
    const char *acks = words_option(line, "acks", "0");
    switch (m->type) {
    case GR_MSG_COMMAND:
        read_command(words, line, m);
        return true;
    case GR_MSG_RESULT:
        read_result(words, line, peer, m);
        return true;
    case GR_MSG_ACKED:
        m->acked.ticket = (uint64_t)option(words, line, "ticket");
        m->acked.acks = (uint8_t)words_number(words, acks);
        m->acked.durable_acks = (uint8_t)words_number(words, words_option(line, "synced", acks));
        return true;
    case GR_MSG_PING:
        m->ping.draining = words_flag(line, "draining");
        return true;
    case GR_MSG_PONG:
        m->pong.confirms_draining = words_flag(line, "draining");
        return true;
    case GR_MSG_UNLOCK:
        return true;
    default:
        return false;
    }
}

// ---- showing ---------------------------------------------------------------------------------

static void show_flag(struct text *text, bool set, const char *name)
{
    if (set)
        text_add(text, " %s", name);
}

static void show_run(struct text *text, const struct gr_request *request)
{
    text_add(text, " %s%s", verb_name[request->verb], request->value.size > 0 ? " " : "");
    text_bytes(text, request->value);
    if (request->verb == GR_VERB_ADD)
        text_add(text, " %lld", (long long)(request->amount / GR_NUMBER_ONE));
    if (request->expires.ms != 0)
        text_add(text, " expires=%lld", (long long)(request->expires.ms - SCRIPT_WALL_MS));
    show_flag(text, request->nx, "nx");
    show_flag(text, request->xx, "xx");
    show_flag(text, request->keep_ttl, "keepttl");
    show_flag(text, request->want_old, "get");
    show_flag(text, request->persist, "persist");
}

static void show_command(struct text *text, struct words *words, const struct gr_message *m)
{
    const struct gr_command *command = m->command;
    text_add(text, " ");
    text_name(text, &words->calls, 'c', m->id);
    text_add(text, " ");
    text_bytes(text, m->key.key);
    if (command->kind == GR_COMMAND_RUN) {
        show_run(text, &command->request);
    } else if (command->kind == GR_COMMAND_LOCK) {
        text_add(text, " lock age=%llu", (unsigned long long)command->age);
    } else {
        text_add(text, " commit ");
        text_record(text, &command->draft);
    }
    if (command->kind != GR_COMMAND_RUN) {
        text_add(text, " tx=");
        text_name(text, &words->calls, 'c', command->transaction);
    }
    show_flag(text, command->has_lock, "has-lock");
    show_flag(text, command->has_others, "has-others");
    show_flag(text, command->keeps_lock, "keeps-lock");
    text_add(text, " within=%ums", m->deadline_ms);
    if (command->replica != NULL) {
        text_add(text, " replica ");
        text_record(text, command->replica);
    }
}

bool commands_show(struct text *text, struct words *words, const struct gr_message *m)
{
    if (m->type == GR_MSG_COMMAND) {
        show_command(text, words, m);
    } else if (m->type == GR_MSG_RESULT) {
        struct gr_result result = *m->result;
        result.op = GR_OP_UPDATE;
        text_add(text, " #%llu%s", (unsigned long long)m->id, result.grant ? " granted " : "");
        if (result.grant != NULL)
            text_record(text, &result.grant->state);
        else
            show_result(text, words, &result);
    } else if (m->type == GR_MSG_UNLOCK) {
        text_add(text, " ");
        text_name(text, &words->calls, 'c', m->id);
    } else if (m->type == GR_MSG_ACKED || m->type == GR_MSG_PING || m->type == GR_MSG_PONG) {
        if (m->id != 0)
            text_add(text, " #%llu", (unsigned long long)m->id);
        if (m->type == GR_MSG_ACKED)
            text_add(
                text, " ticket=%llu acks=%d", (unsigned long long)m->acked.ticket, m->acked.acks);
        if (m->type == GR_MSG_ACKED && m->acked.durable_acks != m->acked.acks)
            text_add(text, " synced=%d", m->acked.durable_acks);
        show_flag(text,
            (m->type == GR_MSG_PING && m->ping.draining) ||
                (m->type == GR_MSG_PONG && m->pong.confirms_draining),
            "draining");
    } else {
        return false;
    }
    return true;
}
