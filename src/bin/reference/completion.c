// `gramme completion`: tab completion for bash, zsh and fish.
//
// The three scripts only call `gramme completion --`, which takes the candidates from the tables of
// commands, options and settings. A script completes file names if there is no candidate.
#include <stdio.h>
#include <string.h>

#include "bin/verb.h"
#include "shell/config/config.h"
#include "wire/peer/agreed.h"

enum { WORD_BYTES = 64, OFFERED_MAX = 128 };

static const struct {
    const char *shell, *script;
} scripts[] = {
    {"bash", "# Tab completion of the gramme command for bash.\n"
             "_gramme() {\n"
             "    mapfile -t COMPREPLY < <(\"$1\" completion -- \"${COMP_WORDS[@]:1:COMP_CWORD}\" "
             "2>/dev/null | cut -f1)\n"
             "}\n"
             "complete -o default -F _gramme gramme\n"},
    {"zsh",
        "#compdef gramme\n"
        "_gramme() {\n"
        "    local -a found\n"
        "    found=(${(f)\"$(\"$words[1]\" completion -- \"${(@)words[2,CURRENT]}\" 2>/dev/null)\"})\n"
        "    found=(\"${(@)found/$'\\t'/:}\")\n"
        "    if [[ -n $found[1] ]]; then _describe gramme found; else _files; fi\n"
        "}\n"
        "if [[ $funcstack[1] == _gramme ]]; then _gramme \"$@\"; else compdef _gramme gramme; fi\n"},
    {"fish",
        "# Tab completion of the gramme command for fish.\n"
        "function __gramme_candidates\n"
        "    set -l words (commandline -opc)\n"
        "    set -l current (commandline -ct)\n"
        "    $words[1] completion -- $words[2..] \"$current\" 2>/dev/null | string match '*'\n"
        "end\n"
        "complete -c gramme -f -n '__gramme_candidates >/dev/null' -a '(__gramme_candidates)'\n"},
};

struct offers {
    const char *prefix; // what has been typed of the word
    char word[OFFERED_MAX][WORD_BYTES];
    int count;
};

// Prints the first word of `text` and the first line of `help`, once.
static void offer(struct offers *offers, const char *text, const char *help)
{
    gr_assert(offers->count < OFFERED_MAX);
    char *word = offers->word[offers->count];
    snprintf(word, WORD_BYTES, "%.*s", (int)strcspn(text, " \n"), text);
    if (strncmp(word, offers->prefix, strlen(offers->prefix)) != 0)
        return;
    for (int i = 0; i < offers->count; i++)
        if (strcmp(offers->word[i], word) == 0)
            return;
    offers->count++;
    printf("%s%s%.*s\n", word, help[0] != '\0' ? "\t" : "", (int)strcspn(help, "\n"), help);
}

static void offer_each(struct offers *offers, const char *words)
{
    for (; *words != '\0'; words += strspn(words, " ")) {
        offer(offers, words, "");
        words += strcspn(words, " ");
    }
}

// The first words of all commands, or the second words of those that start with `first`.
static void offer_commands(struct offers *offers, const char *first)
{
    size_t size = first != NULL ? strlen(first) : 0;
    for (const struct gr_verb *verb = gr_verbs; verb < gr_verbs + gr_verb_count; verb++)
        if (first == NULL && strchr(verb->name, ' ') == NULL)
            offer(offers, verb->name, verb->summary);
        else if (first != NULL && strncmp(verb->name, first, size) == 0 && verb->name[size] == ' ')
            offer(offers, verb->name + size + 1, verb->summary);
    for (size_t i = 0; first == NULL && i < gr_verb_count; i++)
        offer(offers, gr_verbs[i].name, "");
}

// Subcommands such as the actions of `gramme demo` are known only from the examples in the help.
static void offer_examples(struct offers *offers, const struct gr_verb *verb)
{
    char example[WORD_BYTES];
    int size = snprintf(example, sizeof example, "\n    gramme %s ", verb->name);
    for (const char *at = verb->story; (at = strstr(at, example)) != NULL; at += size)
        offer(offers, at + size, "");
}

static void offer_arguments(struct offers *offers, const struct gr_verb *verb)
{
    offer_examples(offers, verb);
    if (verb->run == gr_verb_help)
        offer_commands(offers, NULL);
    if (verb->run != gr_verb_cluster_set)
        return;
    offer(offers, "n", "");
    for (enum gr_agreed_key key = 1; key < GR_AGREED_KEYS; key++)
        offer(offers, gr_agreed_param(key)->name, "");
}

// Offers the flag of a parameter, or its values if `previous` is that flag. Returns true in the
// second case.
static bool offer_flag(struct offers *offers, const struct gr_param *param, const char *previous)
{
    char flag[WORD_BYTES], brief[] = {'-', param->letter, '\0'};
    snprintf(flag, sizeof flag, "--%s", param->name);
    for (char *at = flag; (at = strchr(at, '_')) != NULL;)
        *at = '-';
    if (offers->prefix[0] == '-') {
        offer(offers, flag, param->help);
        return false;
    }
    bool is_previous =
        strcmp(flag, previous) == 0 || (param->letter != 0 && strcmp(brief, previous) == 0);
    if (!is_previous || param->type == GR_PARAM_BOOLEAN)
        return false;
    if (param->type == GR_PARAM_CHOICE)
        offer_each(offers, param->choices);
    if (param->type == GR_PARAM_QUORUM)
        offer_each(offers, "1 2 3 quorum all local each");
    if (param->has_off)
        offer(offers, "off", "");
    return true;
}

// The same for all node settings, or all options of a command.
static bool offer_flags(struct offers *offers, const struct gr_verb *verb, const char *previous)
{
    static const struct gr_param file = {.name = "config", .help = "configuration file"};
    bool has_settings = strstr(verb->usage, "--KEY") != NULL;
    for (int i = 0; has_settings && i < GR_SETTING_COUNT; i++)
        if (offer_flag(offers, gr_setting_info((enum gr_setting)i), previous))
            return true;
    for (int i = 0; i < GR_OPTION_COUNT; i++)
        if ((verb->options >> i & 1) != 0 &&
            offer_flag(offers, gr_options_param((enum gr_option)i), previous))
            return true;
    return has_settings && offer_flag(offers, &file, previous);
}

// argv[count] is the word that is being typed.
static void complete(int count, char **argv)
{
    static struct offers offers;
    int words = 0;
    const struct gr_verb *verb = gr_verb_find(count, argv, &words);
    offers.prefix = argv[count];
    // After `gramme backup`, a file name is more likely than `verify`.
    if (count == 0 || (count == 1 && (verb == NULL || offers.prefix[0] != '\0')))
        offer_commands(&offers, count == 1 ? argv[0] : NULL);
    if (verb == NULL)
        return;
    const char *previous = argv[count - 1];
    if (offer_flags(&offers, verb, previous))
        return;
    if (offers.prefix[0] == '-')
        offer(&offers, "--help", "Describe this command");
    else if (count == words)
        offer_arguments(&offers, verb);
    else if (verb->run == gr_verb_help && count == 2)
        offer_commands(&offers, previous);
}

int gr_verb_completion(const struct gr_options *options, int argc, char **argv)
{
    (void)options;
    if (argc >= 2 && strcmp(argv[0], "--") == 0) {
        complete(argc - 2, argv + 1);
        return GR_EXIT_OK;
    }
    for (size_t i = 0; argc == 1 && i < GR_COUNT(scripts); i++)
        if (strcmp(argv[0], scripts[i].shell) == 0) {
            fputs(scripts[i].script, stdout);
            return GR_EXIT_OK;
        }
    return gr_complain(GR_EXIT_USAGE, "usage: gramme completion bash|zsh|fish");
}
