// The commands whose instructions bench/lean.c counts: those of bench/workloads, and some for hashes.
#include "bench/lean_workloads.h"

#include <stdio.h>
#include <string.h>

#define SET       "SET,key:@,#"
#define SESSION   "SET,t:@,##,EX,3600"
#define CART      "HSET,h:@,f0,1,f1,1,f2,1,f3,1,f4,1,f5,1,f6,1,f7,1,f8,1,f9,1"
#define FIVE_KEYS ",key:?,key:?,key:?,key:?,key:?"

enum { OK = 5, DIGIT = 4, NIL = 5, VALUE = 108, SESSION_VALUE = 1009 }; // bytes of replies

static const struct lean_workload workloads[] = {
    {"set", SET, SET, 1, OK, false},
    {"set-16", SET, SET, 16, OK, false},
    {"get", SET, "GET,key:@", 1, VALUE, false},
    {"get-16", SET, "GET,key:@", 16, VALUE, false},
    {"miss", SET, "GET,none:@", 1, NIL, false},
    {"mget-20", SET, "MGET" FIVE_KEYS FIVE_KEYS FIVE_KEYS FIVE_KEYS, 1, 5 + 20 * VALUE, false},
    {"session-write", SESSION, SESSION, 1, OK, false},
    {"session-read", SESSION, "GET,t:@", 1, SESSION_VALUE, false},
    {"session-touch", SESSION, "EXPIRE,t:@,3600", 1, DIGIT, false},
    {"incr", "INCR,key:@", "INCR,key:@", 1, DIGIT, false},
    {"incr-16", "INCR,key:@", "INCR,key:@", 16, DIGIT, false},
    {"incr-hot", "INCR,hot", "INCR,hot", 1, sizeof ":1001\r\n" - 1, true},
    {"cart-add", CART, "HINCRBY,h:@,f3,1", 1, DIGIT, false},
    {"cart-read", CART, "HGETALL,h:@", 1, 5 + 10 * (8 + 7), false},
    // Each partition elects its coordinator once, which is no cost of an operation.
    {"limiter", "DEL,none:@", "EVAL,LIMITER,1,l:@", 1, DIGIT, false},
    {"hset10", "HSET,h:%,f:@,#", "HSET,h:%,f:@,#", 1, DIGIT, false},
    {"hset1000", "HSET,h:00010,f:@,#", "HSET,h:00010,f:@,#", 1, DIGIT, false},
};

const struct lean_workload *lean_workload_named(const char *name)
{
    for (size_t i = 0; i < GR_COUNT(workloads); i++)
        if (strcmp(workloads[i].name, name) == 0)
            return &workloads[i];
    return NULL;
}

static void write_size(struct gr_writer *out, char kind, size_t size)
{
    char line[32];
    snprintf(line, sizeof line, "%c%zu\r\n", kind, size);
    gr_write_bytes(out, gr_bytes_text(line));
}

void lean_command(
    struct gr_writer *out, const char *pattern, uint32_t key, uint32_t (*random_key)(void))
{
    size_t count = 1;
    for (const char *at = pattern; *at != '\0'; at++)
        count += *at == ',';
    write_size(out, '*', count);
    for (const char *at = pattern; count > 0; count--) {
        char word[1024];
        int size = (int)strcspn(at, ",");
        char last = at[size - 1];
        uint32_t number = 10000 + (last == '?' ? random_key() : key);
        if (last == '#')
            snprintf(word, sizeof word, "%0*u", size == 1 ? 100 : 1000, key);
        else if (strchr("@%?", last) != NULL)
            snprintf(
                word, sizeof word, "%.*s%05u", size - 1, at, last == '%' ? number / 10 : number);
        else if (strncmp(at, "LIMITER", (size_t)size) == 0)
            snprintf(word, sizeof word,
                "local n=redis.call('INCR',KEYS[1]) "
                "if n==1 then redis.call('EXPIRE',KEYS[1],60) end return n");
        else
            snprintf(word, sizeof word, "%.*s", size, at);
        write_size(out, '$', strlen(word));
        gr_write_bytes(out, gr_bytes_text(word));
        gr_write_bytes(out, gr_bytes_text("\r\n"));
        at += size + 1;
    }
}
