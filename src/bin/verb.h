// The verbs of `gramme` and its exit codes: two tables, which main.c runs, and from which help and
// the CLI reference are printed.
#ifndef GR_BIN_VERB_H
#define GR_BIN_VERB_H

#include "bin/options.h"

// What the program's exit code says; gr_exits explains each. `gramme server` ends with one of
// shell/server.h, which are among them.
enum gr_exit {
    GR_EXIT_OK = 0,
    GR_EXIT_ERROR = 1,
    GR_EXIT_USAGE = 2,
    GR_EXIT_NOT_FOUND = 3,
    GR_EXIT_UNREACHABLE = 4,
    GR_EXIT_QUORUM = 5,
    GR_EXIT_REMOVED = 6,
    GR_EXIT_COUNT
};

struct gr_exit_info {
    const char *name, *story;
};
extern const struct gr_exit_info gr_exits[GR_EXIT_COUNT];

// Descriptions are plain text with code in backticks. An empty line separates paragraphs. A line that
// starts with four spaces is preformatted, and a line that starts with "- " is a list item.
struct gr_verb {
    const char *name;         // one word, or two: "key where"
    const char *summary;      // half a line for the list of verbs
    const char *usage;        // what follows the name on the command line
    const char *story;        // the page of `gramme help VERB`, without usage and options
    uint64_t options;         // GR_TAKES(...) of the options that it takes, joined by |
    int words_min, words_max; // how many arguments that are no options; -1 = it parses argv itself
    int (*run)(const struct gr_options *options, int argc, char **argv);
};

// The table and its length.
extern const struct gr_verb gr_verbs[];
extern const size_t gr_verb_count;

// Environment variables, and the other sections of the CLI reference.
struct gr_term {
    const char *name, *story;
};
extern const struct gr_term gr_variables[];
extern const size_t gr_variable_count;
extern const char gr_about_program[], gr_about_credentials[], gr_about_demo[];

// "gramme put [OPTION]... KEY VALUE".
void gr_verb_line(const struct gr_verb *verb, char *ret, size_t size);
// The command that the first one or two words name, and the number of those words; or NULL.
const struct gr_verb *gr_verb_find(int argc, char **argv, int *ret_words);

// Each runs one verb and returns an exit code. argv[0..argc) are the words after the verb; of
// server and config show, the flags too.
int gr_verb_help(const struct gr_options *options, int argc, char **argv);
int gr_verb_server(const struct gr_options *options, int argc, char **argv);
int gr_verb_config_show(const struct gr_options *options, int argc, char **argv);
int gr_verb_demo(const struct gr_options *options, int argc, char **argv);
int gr_verb_get(const struct gr_options *options, int argc, char **argv);
int gr_verb_put(const struct gr_options *options, int argc, char **argv);
int gr_verb_del(const struct gr_options *options, int argc, char **argv);
int gr_verb_keys(const struct gr_options *options, int argc, char **argv);
int gr_verb_verify(const struct gr_options *options, int argc, char **argv);
int gr_verb_status(const struct gr_options *options, int argc, char **argv);
int gr_verb_cluster_show(const struct gr_options *options, int argc, char **argv);
int gr_verb_cluster_stage(const struct gr_options *options, int argc, char **argv);
int gr_verb_cluster_plan(const struct gr_options *options, int argc, char **argv);
int gr_verb_cluster_commit(const struct gr_options *options, int argc, char **argv);
int gr_verb_cluster_cancel(const struct gr_options *options, int argc, char **argv);
int gr_verb_cluster_history(const struct gr_options *options, int argc, char **argv);
int gr_verb_cluster_set(const struct gr_options *options, int argc, char **argv);
int gr_verb_cluster_settings(const struct gr_options *options, int argc, char **argv);
int gr_verb_transfers(const struct gr_options *options, int argc, char **argv);
int gr_verb_hints(const struct gr_options *options, int argc, char **argv);
int gr_verb_repair_status(const struct gr_options *options, int argc, char **argv);
int gr_verb_repair_run(const struct gr_options *options, int argc, char **argv);
int gr_verb_repair_scrub(const struct gr_options *options, int argc, char **argv);
int gr_verb_repair_strict(const struct gr_options *options, int argc, char **argv);
int gr_verb_key_where(const struct gr_options *options, int argc, char **argv);
int gr_verb_key_explain(const struct gr_options *options, int argc, char **argv);
int gr_verb_wait(const struct gr_options *options, int argc, char **argv);
int gr_verb_debug_bundle(const struct gr_options *options, int argc, char **argv);
int gr_verb_completion(const struct gr_options *options, int argc, char **argv);
int gr_verb_cluster_init(const struct gr_options *options, int argc, char **argv);
int gr_verb_tls_init(const struct gr_options *options, int argc, char **argv);
int gr_verb_tls(const struct gr_options *options, int argc, char **argv);
int gr_verb_token_create(const struct gr_options *options, int argc, char **argv);
int gr_verb_acl(const struct gr_options *options, int argc, char **argv);
int gr_verb_bucket(const struct gr_options *options, int argc, char **argv);
int gr_verb_top(const struct gr_options *options, int argc, char **argv);
int gr_verb_audit(const struct gr_options *options, int argc, char **argv);
int gr_verb_backup(const struct gr_options *options, int argc, char **argv);
int gr_verb_backup_verify(const struct gr_options *options, int argc, char **argv);
int gr_verb_restore(const struct gr_options *options, int argc, char **argv);
int gr_verb_import(const struct gr_options *options, int argc, char **argv);
int gr_verb_export(const struct gr_options *options, int argc, char **argv);

// The settings of a server, from these flags, its file and the environment. Returns an exit code, having said why.
struct gr_config;
int gr_verb_settings(struct gr_config *ret, int argc, char **argv);

// Prints "gramme: " and one sentence to stderr, and returns `code`.
__attribute__((format(printf, 2, 3))) int gr_complain(int code, const char *format, ...);

#endif
