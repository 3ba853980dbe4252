// What `load` is asked to do.
#ifndef GR_BENCH_OPTIONS_H
#define GR_BENCH_OPTIONS_H

#include <netinet/in.h>

#include "base/base.h"

enum {
    GR_LOAD_ADDRESSES_MAX = 16,
    GR_LOAD_CONNECTIONS_MAX = 20000, // The caller raises the limit of open files.
    GR_LOAD_PIPELINE_MAX = 1024,
    GR_LOAD_VALUE_BYTES_MAX = 2 << 20,   // It also limits a reply, such as that of HGETALL.
    GR_LOAD_WINDOW_BYTES_MAX = 64 << 20, // values in flight on one connection
    GR_LOAD_SECONDS_MAX = 3600,
};

struct gr_load_options {
    struct sockaddr_in address[GR_LOAD_ADDRESSES_MAX];
    uint32_t addresses;
    uint32_t connections;
    uint32_t pipeline;
    uint64_t operations;
    uint32_t value_bytes, other_bytes;
    uint32_t first, keys; // keys first to first + keys - 1
    uint32_t ttl;         // seconds until what a SET wrote expires; 0 = never
    uint32_t seed;        // of the keys at random
    uint32_t wait;        // replicas that WAIT asks for after each SET; 0 = no WAIT
    uint32_t rate;        // operations due per second; 0 = the next when one is answered
    uint32_t drop_ms;     // load-7; 0 = never
    uint32_t seconds_max;
    uint32_t ready_fd;        // 0: nobody asks
    const char *seconds_file; // what each second was like (seconds.h); NULL: nobody asks
    const char *text_file;    // fills the values; NULL: random bytes do
    const char *done_file;    // keys of SETs that were answered OK; NULL: nobody asks
    const char *tls_ca;       // NULL: plain text
    const uint8_t *route;     // for each key, the index of its address; NULL: any. Never freed
    char *const *word;        // a command in place of SET or GET (command.h)
    uint32_t word_count;
    bool get;  // else set
    bool fill; // keys one after the other instead of at random
    bool json;
};

// Fills *ret_options from the command line. False, having said on stderr what is wrong, when it
// means nothing or would leave this machine; *ret_options is then not for use.
bool gr_load_options_parse(int argc, char **argv, struct gr_load_options *ret_options);

void gr_load_options_help(void);

#endif
