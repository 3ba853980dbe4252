// A script host without Lua, for tests of the Redis server.
//
// The source of a script is the name of a command. The script calls that command for each of its
// keys in turn, and returns the number of calls. Only one script runs at a time.
#ifndef GR_TEST_SCRIPT_STUB_H
#define GR_TEST_SCRIPT_STUB_H

#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "redis/redis_scripts.h"

struct gr_script {
    struct gr_arena arena;
    char source[GR_SCRIPT_NAME_BYTES], reply[16];
    struct gr_bytes *key, word[2];
    uint32_t key_count, next;
};

static struct gr_script stub_script;

// NOLINTNEXTLINE(readability-non-const-parameter): the signature is that of gr_redis_scripts.
static inline bool stub_load(
    void *host, struct gr_bytes source, enum gr_script_origin origin, char *ret_name, char *why)
{
    (void)host, (void)origin, (void)why;
    snprintf(ret_name, GR_SCRIPT_NAME_BYTES + 1, "%.*s", (int)source.size, source.data);
    return true;
}

static inline struct gr_script *stub_start(void *host, const char *name,
    const struct gr_bytes *word, uint32_t keys, uint32_t count, bool resp3,
    const struct gr_redis *session)
{
    (void)count, (void)resp3, (void)session;
    struct gr_script *script = host;
    *script = (struct gr_script){.key_count = keys};
    snprintf(script->source, sizeof script->source, "%s", name);
    script->key = gr_arena_array(&script->arena, struct gr_bytes, keys);
    for (uint32_t i = 0; i < keys; i++)
        script->key[i] = gr_arena_copy(&script->arena, word[i]);
    return script;
}

static inline struct gr_script_news stub_step(struct gr_script *script, struct gr_bytes reply)
{
    gr_assert((reply.size > 0) == (script->next > 0));
    if (script->next == script->key_count) {
        snprintf(script->reply, sizeof script->reply, ":%u\r\n", script->next);
        return (struct gr_script_news){
            .what = GR_SCRIPT_DONE, .text = gr_bytes_text(script->reply)};
    }
    script->word[0] = gr_bytes_text(script->source);
    script->word[1] = script->key[script->next++];
    return (struct gr_script_news){.what = GR_SCRIPT_CALLS, .word = script->word, .count = 2};
}

static inline void stub_end(struct gr_script *script)
{
    gr_arena_deinit(&script->arena);
}

static const struct gr_redis_scripts stub_scripts = {.host = &stub_script,
    .load = stub_load,
    .start = stub_start,
    .step = stub_step,
    .end = stub_end};

// "EVAL command count k0 k1 ...". Valid until the next call.
static inline const char *stub_eval(const char *command, int count)
{
    static char text[4096];
    size_t size = (size_t)snprintf(text, sizeof text, "EVAL %s %d", command, count);
    for (int i = 0; i < count; i++) {
        size += (size_t)snprintf(text + size, sizeof text - size, " k%d", i);
        gr_assert(size < sizeof text);
    }
    return text;
}

#endif
