// The options of all verbs: one table, so that --at means the same everywhere and help cannot
// forget one.
#ifndef GR_BIN_OPTIONS_H
#define GR_BIN_OPTIONS_H

#include "wire/param.h"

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
    bool keep, settings;
    bool replace, dry_run, resume, users, passwords, against_cluster, follow, scan, finish, verify;
};

// X(symbol, name, member of struct gr_options, type, name of the value in help, summary). options.c
// defines the types.
#define GR_OPTIONS(X)                                                                              \
    X(AT, "at", at, TEXT, "HOST:PORT", "Node to connect to (default 127.0.0.1:7379)")              \
    X(OUTPUT, "output", output, OUTPUT_FORMAT, "FORMAT",                                           \
        "table (default), json, or raw (only the value's bytes)")                                  \
    X(TIMEOUT, "timeout", timeout_ms, DURATION(86400000), "DURATION",                              \
        "Time to wait for each reply (default 5s)")                                                \
    X(R, "r", r, RANGE(QUORUM, 1, GR_REPLICAS_MAX), "N",                                           \
        "Read quorum: a number, quorum, all, local or each")                                       \
    X(PR, "pr", pr, RANGE(REPLICAS, 1, GR_REPLICAS_MAX), "N",                                      \
        "Replies required from owners, not fallback nodes")                                        \
    X(W, "w", w, RANGE(QUORUM, 1, GR_REPLICAS_MAX), "N",                                           \
        "Write quorum: a number, quorum, all, local or each")                                      \
    X(PW, "pw", pw, RANGE(REPLICAS, 1, GR_REPLICAS_MAX), "N",                                      \
        "Acknowledgements required from owners of the key")                                        \
    X(DW, "dw", dw, RANGE(REPLICAS, 1, GR_REPLICAS_MAX), "N",                                      \
        "Replicas that must sync the write to disk")                                               \
    X(TTL, "ttl", ttl_ms, DURATION(INT64_C(3155760000000)), "DURATION",                            \
        "Time to live, such as 30s, 5m, 2h or 7d")                                                 \
    X(CONTEXT, "context", context, TEXT, "CONTEXT", "Causal context from `gramme get -o json`")    \
    X(BLIND, "blind", blind, BOOLEAN, "", "Write without a context; keep existing siblings")       \
    X(MATCH, "match", match, TEXT, "PATTERN", "Only keys that match a glob: `*`, `?`, `[a-z]`")    \
    X(NODES, "nodes", nodes, RANGE(INTEGER, 1, 32), "N", "Number of nodes (default 3)")            \
    X(DIR, "dir", dir, TEXT, "DIR", "Directory for the demo's data and logs")                      \
    X(PORT_BASE, "port-base", port_base, RANGE(INTEGER, 1024, 65000), "PORT",                      \
        "Client port of node 1 (default 7379); +100 per node")                                     \
    X(ENGINE, "engine", engine, TEXT, "NAME", "Storage engine: rocksdb (default) or memory")       \
    X(NO_WAIT, "no-wait", no_wait, BOOLEAN, "", "Start the operation and return immediately")      \
    X(WATCH, "watch", watch, BOOLEAN, "", "Refresh every second until complete")                   \
    X(USER, "user", user, TEXT, "NAME", "User to log in as; set `GRAMME_PASSWORD` too")            \
    X(TLS, "tls", tls, BOOLEAN, "", "Use TLS")                                                     \
    X(TLS_CA, "tls-ca", tls_ca, TEXT, "FILE",                                                      \
        "Use TLS and trust these CAs instead of the system's")                                     \
    X(CREDENTIALS, "credentials", credentials, TEXT, "FILE",                                       \
        "Read instead of `~/.config/gramme/credentials`")                                          \
    X(DB, "db", db, TEXT, "N", "The Redis database to use")                                        \
    X(BUCKET, "bucket", bucket, TEXT, "NAME", "The bucket to use")                                 \
    X(INTO_DB, "into-db", into_db, TEXT, "N", "Write the keys to this database instead")           \
    X(REPLACE, "replace", replace, BOOLEAN, "", "Overwrite keys that exist")                       \
    X(KEEP, "keep", keep, BOOLEAN, "", "Accept keys that exist with another value")                \
    X(DRY_RUN, "dry-run", dry_run, BOOLEAN, "", "Make all checks and write nothing")               \
    X(RESUME, "resume", resume, BOOLEAN, "", "Continue an interrupted run")                        \
    X(USERS, "users", users, BOOLEAN, "", "Include users and their rules")                         \
    X(SETTINGS, "settings", settings, BOOLEAN, "", "Apply the cluster-wide settings")              \
    X(PASSWORDS, "passwords", passwords, BOOLEAN, "", "Include the password hashes")               \
    X(AGAINST_CLUSTER, "against-cluster", against_cluster, BOOLEAN, "",                            \
        "List keys that differ from the cluster")                                                  \
    X(SKIP, "skip", skip, TEXT, "KIND", "Leave out this kind of data; can be repeated")            \
    X(FOLLOW, "follow", follow, BOOLEAN, "", "Keep copying changes until the cut-over")            \
    X(SCAN, "scan", scan, BOOLEAN, "", "Read with SCAN instead of replication")                    \
    X(FINISH, "finish", finish, BOOLEAN, "", "Drain and end a running `--follow`")                 \
    X(VERIFY, "verify", verify, BOOLEAN, "",                                                       \
        "Compare the source with the cluster, and write nothing")                                  \
    X(SOURCE_CA, "source-ca", source_ca, TEXT, "FILE", "CAs to trust for a `rediss://` source")    \
    X(SOURCE_CERT, "source-cert", source_cert, TEXT, "FILE",                                       \
        "Client certificate for a `rediss://` source")                                             \
    X(SOURCE_KEY, "source-key", source_key, TEXT, "FILE",                                          \
        "Its private key, unless that file has it too")                                            \
    X(FROM, "from", from, TEXT, "BACKUP", "Read this backup instead of the cluster")               \
    X(FORMAT, "format", format, TEXT, "NAME", "rdb (default) or resp")                             \
    X(CHECK, "check", check, BOOLEAN, "", "Exit with an error if the verdict is bad")              \
    X(WAIT, "wait", wait, BOOLEAN, "", "Repeat until every exchange has completed")                \
    X(ACCEPT_LOSS, "accept-loss", accept_loss, BOOLEAN, "",                                        \
        "Accept that acknowledged writes may be lost")

#define GR_OPTION_SYMBOL(symbol, ...) GR_OPTION_##symbol,
enum gr_option { GR_OPTIONS(GR_OPTION_SYMBOL) GR_OPTION_COUNT };
#undef GR_OPTION_SYMBOL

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

// True if there is a --help or -h before any `--`.
bool gr_options_has_help(int argc, char **argv);

// Prints one line per option of the set, for help.
void gr_options_print(uint64_t allowed);
// One of them: "-o, --output FORMAT"; returns what it does.
const char *gr_options_row(enum gr_option option, char *ret_name, size_t size);
const struct gr_param *gr_options_param(enum gr_option option);
// "--at --output": the names of the set.
void gr_options_names(uint64_t allowed, char *ret, size_t size);

#endif
