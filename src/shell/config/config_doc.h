// Reference documentation for every setting: node settings, cluster-wide settings and the keys of
// the cluster file.
//
// The configuration reference and the man page are printed from these descriptions. Names, ranges
// and defaults come from the tables and constants that the server uses, so they cannot drift. A
// description never depends on the machine.
//
//   config_doc-1  Every setting has an effect and advice on when to change it. A missing text fails
//       an assertion, and therefore the build, which generates the man page.
//
// Owns: nothing. All pointers refer to static strings.
#ifndef GR_SHELL_CONFIG_DOC_H
#define GR_SHELL_CONFIG_DOC_H

#include "base/base.h"

enum gr_config_scope {
    GR_CONFIG_SCOPE_NODE,    // configuration file, environment and flags
    GR_CONFIG_SCOPE_CLUSTER, // `gramme cluster set`
    GR_CONFIG_SCOPE_FILE,    // keys of the cluster file
    GR_CONFIG_SCOPE_COUNT
};

// Texts have code in backticks. An empty line separates paragraphs, a line that starts with "- " is a
// list item, and one that starts with four spaces is preformatted.
struct gr_config_doc {
    const char *name, *type;
    char initial[192]; // the default
    char allowed[192];
    const char *effect;
    const char *when; // when to change it
    const char *page; // a related page, relative to docs/; NULL = none
};

// Describes setting number `index` of a scope, counted from 0. Returns false, with *ret untouched, if
// the scope has no such setting.
bool gr_config_doc(enum gr_config_scope scope, int index, struct gr_config_doc *ret);

// The title of a scope, and the paragraphs that introduce it.
const char *gr_config_doc_title(enum gr_config_scope scope);
const char *gr_config_doc_intro(enum gr_config_scope scope);

#endif
