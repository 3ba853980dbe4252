// The options of all verbs: one table, so that --at means the same everywhere and help cannot
// forget one.
#ifndef GR_BIN_OPTIONS_H
#define GR_BIN_OPTIONS_H

#include "base/base.h"

enum gr_output {
    GR_OUTPUT_TABLE, // for people
    GR_OUTPUT_JSON,  // for programs: one JSON value
    GR_OUTPUT_RAW,   // the value's bytes and nothing else
};

enum { GR_OPTION_LIST_MAX = 8 };

// Texts are borrowed from argv. A number that was not given is 0.
struct gr_options {
    const char *verb;                                   // its last word
    const char *at;                                     // host:port of the node to ask
    const char *user, *password, *tls_ca, *credentials; // NULL = none; see credentials.h
    bool tls;
    enum gr_output output;
    int64_t timeout_ms;
    int64_t r, pr, w, pw, dw;
    int64_t ttl_ms;
    const char *context; // NULL = not given
    bool blind;
    bool no_wait, wait, check, accept_loss;
    bool watch;
    const char *match; // NULL = not given
    int64_t nodes, port_base;
    const char *dir;    // NULL = not given
    const char *engine; // NULL = not given
    // Backup, restore, import and export. NULL = not given.
    const char *db, *bucket, *into_db, *source_ca, *source_cert, *source_key, *from, *format;
    const char *skip[GR_OPTION_LIST_MAX + 1];
    bool replace, dry_run, resume, users, passwords, against_cluster, follow, scan, finish, verify;
};

enum gr_option {
    GR_OPTION_AT,
    GR_OPTION_OUTPUT,
    GR_OPTION_TIMEOUT,
    GR_OPTION_R,
    GR_OPTION_PR,
    GR_OPTION_W,
    GR_OPTION_PW,
    GR_OPTION_DW,
    GR_OPTION_TTL,
    GR_OPTION_CONTEXT,
    GR_OPTION_BLIND,
    GR_OPTION_MATCH,
    GR_OPTION_NODES,
    GR_OPTION_DIR,
    GR_OPTION_PORT_BASE,
    GR_OPTION_ENGINE,
    GR_OPTION_NO_WAIT,
    GR_OPTION_WATCH,
    GR_OPTION_USER,
    GR_OPTION_TLS,
    GR_OPTION_TLS_CA,
    GR_OPTION_CREDENTIALS,
    GR_OPTION_DB,
    GR_OPTION_BUCKET,
    GR_OPTION_INTO_DB,
    GR_OPTION_REPLACE,
    GR_OPTION_DRY_RUN,
    GR_OPTION_RESUME,
    GR_OPTION_USERS,
    GR_OPTION_PASSWORDS,
    GR_OPTION_AGAINST_CLUSTER,
    GR_OPTION_SKIP,
    GR_OPTION_FOLLOW,
    GR_OPTION_SCAN,
    GR_OPTION_FINISH,
    GR_OPTION_VERIFY,
    GR_OPTION_SOURCE_CA,
    GR_OPTION_SOURCE_CERT,
    GR_OPTION_SOURCE_KEY,
    GR_OPTION_FROM,
    GR_OPTION_FORMAT,
    GR_OPTION_CHECK,
    GR_OPTION_WAIT,
    GR_OPTION_ACCEPT_LOSS,
    GR_OPTION_COUNT
};

#define GR_TAKES(option) (UINT64_C(1) << GR_OPTION_##option)
// No option: words may begin with one dash, as rules of users do.
#define GR_TAKES_DASHES GR_TAKES(COUNT)
// The options of every command that connects to a node.
#define GR_TAKES_COMMON                                                                            \
    (GR_TAKES(AT) | GR_TAKES(OUTPUT) | GR_TAKES(TIMEOUT) | GR_TAKES(USER) | GR_TAKES(TLS) |        \
        GR_TAKES(TLS_CA) | GR_TAKES(CREDENTIALS))

// Sorts argv[0..*argc) into options, which fill *ret_options, and words, which stay in argv in
// their order while *argc becomes their number. `--key value`, `--key=value` and, where there is
// one, `-k value`; after `--` everything is a word. Only the options of the set `allowed` are
// known. False when something is wrong; ret_why (why_size bytes) then holds one sentence.
bool gr_options_parse(uint64_t allowed, int *argc, char **argv, struct gr_options *ret_options,
    char *ret_why, size_t why_size);

// For verbs whose other words are settings: takes "-o json" and its kin out of argv. False if the
// form is unknown.
bool gr_options_take_output(int *argc, char **argv, bool *ret_json);

// Prints one line per option of the set, for help.
void gr_options_print(uint64_t allowed);
// One of them: "-o, --output FORMAT"; returns what it does.
const char *gr_options_row(enum gr_option option, char *ret_name, size_t size);
struct gr_option_info {
    const char *name, *brief, *help;
    const char *choices; // separated by spaces; empty if the value is free, NULL if it takes none
};
struct gr_option_info gr_options_info(enum gr_option option);
// "--at --output": the names of the set.
void gr_options_names(uint64_t allowed, char *ret, size_t size);

#endif
