// Golden script syntax for the peer messages of a put: DRAW and DRAWN.
#include <ctype.h>

#include "test/script/play.h"

static const char *word_at(const struct line *line, int at)
{
    return at < line->count ? line->word[at] : NULL;
}

static void read_draw(struct words *words, const struct line *line, struct gr_message *m)
{
    m->key = words_key(words, word_at(line, 4));
    m->draw = (struct gr_draw){.plain = words_flag(line, "plain"),
        .remove = words_flag(line, "delete"),
        .bytes = (uint64_t)words_number(words, words_option(line, "bytes", "0")),
        .seen = words_context(words, words_option(line, "context", "{}"))};
    struct gr_increment *count = gr_arena_new(words->arena, struct gr_increment);
    count->add = words_flag(line, "token") ? GR_ADD_TICKET : GR_ADD_WHOLE;
    count->amount = words_number(words, words_option(line, "add", "0")) * GR_NUMBER_ONE;
    m->draw.count = count->amount != 0 || count->add == GR_ADD_TICKET ? count : NULL;
}

static void read_drawn(struct words *words, const struct line *line, struct gr_message *m)
{
    const char *what = word_at(line, 5);
    m->key = words_key(words, word_at(line, 4));
    if (what == NULL || !isdigit((unsigned char)what[0])) {
        m->status = words_err(words, what);
        return;
    }
    m->drawn.dot = words_dot(words, what);
    m->drawn.context = words_context(words, words_option(line, "context", "{}"));
    m->drawn.above = words_hybrid(words, words_option(line, "above", "0"));
    m->drawn.shown = words_bytes(words, words_option(line, "shown", ""));
    for (int at = 6; at < line->count; at++)
        if (line->word[at][0] == '[')
            m->drawn.record = words_record(words, line, at);
}

bool puts_read(struct words *words, const struct line *line, struct gr_message *m)
{
    switch (m->type) {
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
