// Golden script syntax for the peer messages of a put: DRAW and DRAWN, and the forwarded puts of release
// 0.1.0 with their responses.
#include <ctype.h>
#include <string.h>

#include "test/script/play.h"

static const char *word_at(const struct line *line, int at)
{
    return at < line->count ? line->word[at] : NULL;
}

static bool is(const char *word, const char *name)
{
    return word != NULL && strcmp(word, name) == 0;
}

static void read_forward(struct words *words, const struct line *line, struct gr_message *m)
{
    bool remove = is(word_at(line, 5), "-");
    gr_hybrid time = words_hybrid(words, words_option(line, "origin", "0"));
    const char *touch = words_option(line, "touch", NULL);
    const char *dot = words_option(line, "dot", "1:9"); // they draw it themselves
    m->write = (struct gr_write){
        .dot = words_dot(words, dot),
        .id = {1, time},
        .origin = {time, {1, time}},
        .touch = touch == NULL ? 0 : words_hybrid(words, touch),
        .expires = words_wall(words, words_option(line, "expires", "-")),
        .remove = remove,
        .plain = words_flag(line, "plain"),
        .value = remove ? gr_bytes(NULL, 0) : words_bytes(words, word_at(line, 5)),
        .context = words_context(words, words_option(line, "context", "{}")),
        .w = words_quorum(words, line, "w", "2"),
        .pw = (uint8_t)words_number(words, words_option(line, "pw", "0")),
        .dw = (uint8_t)words_number(words, words_option(line, "dw", "0")),
    };
}

// All of them durable unless `synced=` says otherwise.
static void read_acks(struct words *words, const struct line *line, struct gr_message *m)
{
    const char *acks = words_option(line, "acks", "0");
    m->acks = (uint8_t)words_number(words, acks);
    m->durable_acks = (uint8_t)words_number(words, words_option(line, "synced", acks));
    m->settled = words_flag(line, "settled");
}

static void read_draw(struct words *words, const struct line *line, struct gr_message *m)
{
    m->key = words_key(words, word_at(line, 4));
    m->draw = (struct gr_draw){.plain = words_flag(line, "plain"),
        .remove = words_flag(line, "delete"),
        .bytes = (uint64_t)words_number(words, words_option(line, "bytes", "0")),
        .seen = words_context(words, words_option(line, "context", "{}"))};
    struct gr_increment *count = gr_arena_new(words->arena, struct gr_increment);
    count->add = GR_ADD_WHOLE;
    count->amount = words_number(words, words_option(line, "add", "0")) * GR_NUMBER_ONE;
    m->draw.count = count->amount != 0 ? count : NULL;
}

static void read_drawn(struct words *words, const struct line *line, struct gr_message *m)
{
    const char *what = word_at(line, 5);
    m->key = words_key(words, word_at(line, 4));
    if (what == NULL || !isdigit((unsigned char)what[0])) {
        m->status = words_err(words, what);
        return;
    }
    m->dot = words_dot(words, what);
    m->context = words_context(words, words_option(line, "context", "{}"));
    m->above = words_hybrid(words, words_option(line, "above", "0"));
    m->shown = words_bytes(words, words_option(line, "shown", ""));
    for (int at = 6; at < line->count; at++)
        if (line->word[at][0] == '[')
            m->record = words_record(words, line, at);
}

static void read_forwarded(struct words *words, const struct line *line, struct gr_message *m)
{
    m->outcome = is(word_at(line, 4), "done")       ? GR_DONE
                 : is(word_at(line, 4), "rejected") ? GR_REJECTED
                                                    : GR_INDETERMINATE;
    m->status = m->outcome == GR_DONE ? GR_OK : words_err(words, word_at(line, 5));
    read_acks(words, line, m);
    m->reached = (uint8_t)words_number(words, words_option(line, "reached", "0"));
    m->primaries = (uint8_t)words_number(
        words, words_option(line, "primaries", words_option(line, "acks", "0")));
    m->record.context = words_context(words, words_option(line, "context", "{}"));
    m->above = words_hybrid(words, words_option(line, "needed", "0"));
}

bool puts_read(struct words *words, const struct line *line, struct gr_message *m)
{
    switch (m->type) {
    case GR_MSG_FORWARD:
        m->key = words_key(words, word_at(line, 4));
        read_forward(words, line, m);
        return true;
    case GR_MSG_FORWARDED:
        read_forwarded(words, line, m);
        return true;
    case GR_MSG_ACKED:
        read_acks(words, line, m);
        return true;
    case GR_MSG_DRAW:
        read_draw(words, line, m);
        return true;
    case GR_MSG_DRAWN:
        read_drawn(words, line, m);
        return true;
    default:
        return false;
    }
}
