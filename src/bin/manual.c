// The man page, printed from the tables of verbs, options, settings and exit codes.
//
// `gramme help man` prints it, and the build installs what that says. The macros are those of
// man(7).
#include <stdio.h>
#include <string.h>

#include "bin/verb.h"
#include "shell/config/config.h"

static const char description[] =
    "Gramme keeps keys and values on several nodes. Any node takes any request, reads and writes go\n"
    "on while nodes are down, and an acknowledged write is only ever replaced by one that had seen\n"
    "it. Redis clients talk to it as to a Redis server; this program is the server, and a tool for\n"
    "people. What a program wants goes to standard output, what is said to a person about it to\n"
    "standard error.\n"
    "\n"
    "NODE is a node's name; of `gramme repair` it may be HOST:PORT too.\n";

static const char settings[] =
    "Of `gramme server`, from the file that --config or GRAMME_CONFIG names (lines `key = value`),\n"
    "from variables GRAMME_KEY, and from flags --key; the later wins. In brackets is what holds if\n"
    "nothing is said.\n";

static const char files[] =
    "    $XDG_RUNTIME_DIR/gramme-demo, or ${TMPDIR:-/tmp}/gramme-demo-UID\n"
    "\n"
    "There a demo keeps its cluster file, the nodes' data and their logs, unless --dir names another\n"
    "place.\n"
    "\n"
    "    ${XDG_CONFIG_HOME:-~/.config}/gramme/credentials, or $GRAMME_CREDENTIALS\n"
    "\n"
    "Lines `key = value` for at, user, password and tls_ca; mode 600. GRAMME_USER, GRAMME_PASSWORD and\n"
    "GRAMME_TLS_CA win over it, and options over both.\n";

static const char examples[] = "    gramme demo &\n"
                               "    redis-cli -p 7379 SET cart milk\n"
                               "    redis-cli -p 7479 GET cart\n"
                               "    gramme put cart 'milk and eggs' && gramme get cart\n"
                               "    gramme demo kill 2\n"
                               "    gramme status\n";

static const char see_also[] =
    "redis-cli(1)\n"
    "\n"
    "G. DeCandia et al., Dynamo: Amazon's Highly Available Key-value Store, SOSP 2007.\n";

// Text in which nothing is a macro, and what is copied from the page is what was written.
static void print_text(const char *text, size_t size)
{
    static const struct {
        char letter;
        const char *escape;
    } escapes[] = {{'\\', "\\e"}, {'-', "\\-"}, {'\'', "\\(aq"}, {'`', "\\(ga"}, {'^', "\\(ha"},
        {'~', "\\(ti"}};
    if (size > 0 && text[0] == '.')
        printf("\\&");
    for (size_t i = 0; i < size; i++) {
        size_t at = 0;
        while (at < GR_COUNT(escapes) && escapes[at].letter != text[i])
            at++;
        if (at < GR_COUNT(escapes))
            printf("%s", escapes[at].escape);
        else
            putchar(text[i]);
    }
}

// Paragraphs, which are filled, and lines that begin with spaces, which stay as they are.
static void print_story(const char *text)
{
    bool as_is = false;
    while (text[0] != 0) {
        size_t size = strcspn(text, "\n");
        bool indented = text[0] == ' ';
        if (indented != as_is && size > 0) {
            printf(indented ? ".nf\n" : ".fi\n");
            as_is = indented;
        }
        if (size == 0)
            printf(".PP");
        print_text(text, size);
        putchar('\n');
        text += text[size] == 0 ? size : size + 1;
    }
    if (as_is)
        printf(".fi\n");
}

static void print_term(const char *term, const char *more, const char *story)
{
    printf(".TP\n.B ");
    print_text(term, strlen(term));
    printf("%s", more[0] != 0 ? " " : "");
    print_text(more, strlen(more));
    putchar('\n');
    print_text(story, strlen(story));
    putchar('\n');
}

static void print_verbs(void)
{
    printf(".SH VERBS\n");
    for (size_t i = 0; i < gr_verb_count; i++) {
        char line[256];
        gr_verb_line(&gr_verbs[i], line, sizeof(line));
        printf(".SS ");
        print_text(line, strlen(line));
        printf("\n.I ");
        print_text(gr_verbs[i].summary, strlen(gr_verbs[i].summary));
        printf("\n.PP\n");
        print_story(gr_verbs[i].story);
        char options[512];
        gr_options_names(gr_verbs[i].options, options, sizeof(options));
        if (options[0] != 0) {
            printf(".PP\nOptions: ");
            print_text(options, strlen(options));
            putchar('\n');
        }
    }
}

static void print_settings(void)
{
    printf(".SH SETTINGS\n");
    print_story(settings);
    for (int i = 0; i < GR_SETTING_COUNT; i++) {
        const struct gr_setting_info *info = gr_setting_info((enum gr_setting)i);
        char initial[64] = "";
        if (info->initial[0] != 0)
            snprintf(initial, sizeof(initial), "(%s)", info->initial);
        print_term(info->name, initial, info->help);
    }
}

void gr_manual_print(void)
{
    printf(".TH GRAMME 1 \"\" \"gramme " GRAMME_VERSION "\"\n.SH NAME\n"
           "gramme \\- an always\\-writable key\\-value store\n.SH SYNOPSIS\n.nf\n");
    for (size_t i = 0; i < gr_verb_count; i++) {
        char line[256];
        gr_verb_line(&gr_verbs[i], line, sizeof(line));
        print_text(line, strlen(line));
        putchar('\n');
    }
    printf(".fi\n.SH DESCRIPTION\n");
    print_story(description);
    print_verbs();
    printf(".SH OPTIONS\n");
    for (int i = 0; i < GR_OPTION_COUNT; i++) {
        char name[64];
        const char *help = gr_options_row((enum gr_option)i, name, sizeof(name));
        print_term(name, "", help);
    }
    print_settings();
    printf(".SH FILES\n");
    print_story(files);
    printf(".SH EXIT STATUS\n");
    for (int i = 0; i < GR_EXIT_COUNT; i++) {
        char code[16];
        snprintf(code, sizeof(code), "%d", i);
        print_term(code, gr_exits[i].name, gr_exits[i].story);
    }
    printf(".SH EXAMPLES\n");
    print_story(examples);
    printf(".SH SEE ALSO\n");
    print_story(see_also);
}
