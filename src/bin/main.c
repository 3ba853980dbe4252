// gramme: one program, server and tool.
//
// The first one or two arguments name a command from the table in verb.c. This file finds the
// command, parses its options, runs it, and prints help. Results go to stdout; errors and progress
// go to stderr.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/guess.h"
#include "bin/credentials.h"
#include "bin/reference/reference.h"
#include "bin/verb.h"
#include "redis/admin/redis_compat.h"

static void print_overview(void)
{
    printf("gramme: a highly available key-value store that speaks the Redis protocol.\n\n");
    for (size_t i = 0; i < gr_verb_count; i++)
        printf("    gramme %-17s %s\n", gr_verbs[i].name, gr_verbs[i].summary);
    printf("\nQuick start:\n"
           "    gramme demo                    Start a three-node cluster; leave it running\n"
           "    redis-cli -p 7379 SET a b      Write through the first node\n"
           "    redis-cli -p 7479 GET a        Read through the second node\n"
           "    gramme demo kill 3             Kill a node; reads and writes continue\n"
           "\nMore help:\n"
           "    gramme help COMMAND            Usage and options of one command\n"
           "    gramme help cli                Command-line reference\n"
           "    gramme help configuration      Configuration reference\n"
           "    gramme help metrics            Metrics reference\n"
           "    gramme help redis              Redis compatibility reference\n"
           "    gramme help man | man -l -     Man page\n"
           "\nExit codes:");
    for (int i = 0; i < GR_EXIT_COUNT; i++)
        printf("%s%d %s%s", i == GR_EXIT_UNREACHABLE ? "\n" : " ", i, gr_exits[i].name,
            i + 1 < GR_EXIT_COUNT ? "," : ".\n");
}

static void print_page(const struct gr_verb *verb)
{
    printf("gramme %s: %s\n\n", verb->name, verb->summary);
    char line[256];
    gr_verb_line(verb, line, sizeof(line));
    printf("    %s\n\n%s\n", line, verb->story);
    if (verb->options != 0) {
        printf("\nOptions:\n");
        gr_options_print(verb->options);
    }
}

// Whether `word` is the first of the two words of some verb.
static bool begins_verb(const struct gr_verb *verb, const char *word)
{
    size_t size = strlen(word);
    return strncmp(verb->name, word, size) == 0 && verb->name[size] == ' ';
}

static int no_verb(const char *word)
{
    struct gr_guess guess = gr_guess(word);
    for (size_t i = 0; i < gr_verb_count; i++)
        gr_guess_name(&guess, gr_verbs[i].name);
    if (strcmp(word, "set") == 0)
        guess.name = "put"; // as Redis says it
    bool like = guess.name != NULL;
    return gr_complain(GR_EXIT_USAGE,
        "unknown command '%s'%s%s%s; `gramme help` lists the commands", word,
        like ? " (did you mean " : "", like ? guess.name : "", like ? "?)" : "");
}

static int print_embedded(struct gr_bytes page)
{
    return fwrite(page.data, 1, page.size, stdout) == page.size ? GR_EXIT_OK : GR_EXIT_ERROR;
}

int gr_verb_help(const struct gr_options *options, int argc, char **argv)
{
    (void)options;
    if (argc == 0) {
        print_overview();
        return GR_EXIT_OK;
    }
    if (argc == 1 && strcmp(argv[0], "redis") == 0) {
        struct gr_writer page;
        gr_writer_init(&page, 1 << 20);
        gr_redis_compat(&page);
        fwrite(page.data, 1, page.size, stdout);
        gr_writer_deinit(&page);
        return GR_EXIT_OK;
    }
    if (argc == 1 && strcmp(argv[0], "cli") == 0) {
        gr_reference_cli();
        return GR_EXIT_OK;
    }
    if (argc == 1 && strcmp(argv[0], "metrics") == 0) {
        gr_reference_metrics();
        return GR_EXIT_OK;
    }
    if (argc == 1 && strcmp(argv[0], "configuration") == 0)
        return print_embedded(gr_reference_configuration);
    if (argc == 1 && strcmp(argv[0], "man") == 0)
        return print_embedded(gr_reference_man1);
    if (argc == 1 && strcmp(argv[0], "man5") == 0)
        return print_embedded(gr_reference_man5);
    int words = 0;
    const struct gr_verb *named = gr_verb_find(argc, argv, &words);
    bool found = false;
    for (size_t i = 0; i < gr_verb_count; i++) {
        if ((&gr_verbs[i] == named && words == argc) ||
            (argc == 1 && begins_verb(&gr_verbs[i], argv[0]))) {
            if (found)
                printf("\n");
            print_page(&gr_verbs[i]);
            found = true;
        }
    }
    if (!found)
        return no_verb(argv[0]);
    return GR_EXIT_OK;
}

static int run_verb(const struct gr_verb *verb, int argc, char **argv)
{
    struct gr_options options = {0};
    char why[512];
    if (gr_options_has_help(argc, argv)) {
        print_page(verb);
        return GR_EXIT_OK;
    }
    if (verb->words_max < 0)
        return verb->run(&options, argc, argv);
    if (!gr_options_parse(verb->options, &argc, argv, &options, why, sizeof(why)))
        return gr_complain(GR_EXIT_USAGE, "%s\n  See `gramme help %s`.", why, verb->name);
    if (argc < verb->words_min || argc > verb->words_max)
        return gr_complain(GR_EXIT_USAGE,
            "too %s arguments; usage: gramme %s%s%s\n  See `gramme help %s`.",
            argc < verb->words_min ? "few" : "many", verb->name, verb->usage[0] != 0 ? " " : "",
            verb->usage, verb->name);
    options.verb = strchr(verb->name, ' ') != NULL ? strchr(verb->name, ' ') + 1 : verb->name;
    int code = verb->options & GR_TAKES(AT) ? gr_credentials_load(&options) : GR_EXIT_OK;
    return code != GR_EXIT_OK ? code : verb->run(&options, argc, argv);
}

static int run(int argc, char **argv)
{
    if (argc < 1) {
        print_overview();
        return GR_EXIT_OK;
    }
    if (strcmp(argv[0], "--version") == 0 || strcmp(argv[0], "version") == 0) {
        printf("gramme %s\n", GRAMME_VERSION);
        return GR_EXIT_OK;
    }
    if (gr_options_has_help(1, argv))
        return gr_verb_help(NULL, 0, NULL);
    int words = 0;
    const struct gr_verb *verb = gr_verb_find(argc, argv, &words);
    if (verb != NULL)
        return run_verb(verb, argc - words, argv + words);
    for (size_t i = 0; i < gr_verb_count; i++) {
        if (!begins_verb(&gr_verbs[i], argv[0]))
            continue;
        if (argc == 1)
            return gr_complain(GR_EXIT_USAGE, "'%s' requires a subcommand; see `gramme help %s`",
                argv[0], argv[0]);
        return gr_complain(GR_EXIT_USAGE,
            "unknown command '%s %s'; `gramme help %s` lists the subcommands", argv[0], argv[1],
            argv[0]);
    }
    return no_verb(argv[0]);
}

int main(int argc, char **argv)
{
    int code = run(argc - 1, argv + 1);
    // A full disk or a closed pipe must not look like success.
    if (fflush(stdout) != 0 && code == GR_EXIT_OK)
        return GR_EXIT_ERROR;
    return code;
}
