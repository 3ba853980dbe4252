// Assembles the descriptions of all settings; see config_doc.h. The texts of the node settings are in
// config_text.c.
#include "shell/config/config_doc.h"

#include <stdio.h>
#include <string.h>

#include "shell/config/cluster.h"
#include "shell/config/config_text.h"
#include "wire/peer/agreed.h"

static const struct {
    const char *title, *intro;
} scopes[GR_CONFIG_SCOPE_COUNT] = {
    [GR_CONFIG_SCOPE_NODE] = {"Node settings",
        "Node settings apply to one node and are read at startup. Most changes require a "
        "restart; SIGHUP [reloads some](../installation.md#reloading-settings). They come from three sources. Each source overrides those before it:\n\n"
        "- The configuration file that `--config` or `GRAMME_CONFIG` names. There is no "
        "default file. Example: `read_timeout = 1s`.\n"
        "- Environment variables: `GRAMME_` followed by the name in upper case. Example: "
        "`GRAMME_READ_TIMEOUT=1s`.\n"
        "- Flags of `gramme server`. Example: `--read-timeout 1s` or `--read_timeout=1s`.\n\n"
        "`gramme config show`, given the same file, variables and flags, prints every value "
        "and its origin. An unknown name in the file or in a flag is an error. An unknown "
        "`GRAMME_` variable is ignored with a warning, because Kubernetes and Docker define "
        "such variables for a service named `gramme`.\n\n"
        "The file has one `key = value` line per setting, and a key can appear only once. "
        "Empty lines and lines that start with `#` are ignored. Do not quote a value or put a "
        "comment after it; both are errors. Keys are case-insensitive, and `-` is equivalent "
        "to `_`. For example:\n\n"
        "    # /etc/gramme/node.conf\n"
        "    name = n1\n"
        "    data = /var/lib/gramme\n"
        "    cluster = /etc/gramme/cluster.conf\n\n"
        "Values have the following syntax. Units, booleans and choices are case-insensitive.\n\n"
        "- A size is an integer with the unit `b`, `kb`, `mb`, `gb` or `tb`. Each unit is "
        "1024 times the previous one. Forms such as `64m` and `64MiB` are also accepted.\n"
        "- A duration is an integer with the unit `ms`, `s`, `m` or `h`.\n"
        "- A boolean is `yes` or `no`, `true` or `false`, `on` or `off`, or `1` or `0`. A "
        "boolean flag without a value, such as `--insecure`, means `yes`.\n"
        "- An address is `HOST:PORT`, with an IPv6 address in brackets. The port cannot be 0."},
    [GR_CONFIG_SCOPE_CLUSTER] = {"Cluster-wide settings",
        "Cluster-wide settings have the same value on every node. Change them through any "
        "node:\n\n"
        "    gramme cluster set durability interval\n"
        "    gramme cluster settings\n\n"
        "A change reaches all connected nodes within about a second, without a restart, and "
        "is persistent. The exception is `n`, which is staged and needs a commit. A value set "
        "this way overrides the cluster file, and the cluster file overrides the built-in "
        "default. `gramme cluster settings` prints every value and its origin.\n\n"
        "Sizes take the unit `b`, `kb` or `mb`, and durations `ms` or `s`, with no space "
        "before the unit."},
    [GR_CONFIG_SCOPE_FILE] = {"Cluster file",
        "The cluster file defines the identity of the cluster, its initial members and its "
        "initial settings. It must be the same on every node. It contains the cluster secret, "
        "so give it mode 600. `gramme tls init` creates a file for a single-node cluster if "
        "none exists, and a join token copies the file to a new node.\n\n"
        "The syntax is the same as in the configuration file. Every key except `member` can "
        "appear only once. This command creates the file for a three-node cluster:\n\n"
        "    (umask 077; cat >/etc/gramme/cluster.conf) <<END\n"
        "    format = 1\n"
        "    cluster = $(openssl rand -hex 16)\n"
        "    secret = $(openssl rand -hex 32)\n"
        "    partitions = 1024\n"
        "    n = 3\n"
        "    r = 2\n"
        "    w = 2\n"
        "    member = n1 host1 10.0.0.1:7390 10.0.0.1:7379\n"
        "    member = n2 host2 10.0.0.2:7390 10.0.0.2:7379\n"
        "    member = n3 host3 10.0.0.3:7390 10.0.0.3:7379\n"
        "    END"},
};

// ---- node settings ---------------------------------------------------------------------------

static const char *type_of(enum gr_config_kind kind)
{
    switch (kind) {
    case GR_CONFIG_PATH:
        return "path";
    case GR_CONFIG_WORD:
        return "string";
    case GR_CONFIG_LISTEN:
        return "address";
    case GR_CONFIG_PLACES:
        return "token or address list";
    case GR_CONFIG_HOSTS:
        return "host list";
    case GR_CONFIG_CHOICE:
        return "choice";
    case GR_CONFIG_FLAG:
        return "boolean";
    case GR_CONFIG_COUNT:
        return "integer";
    case GR_CONFIG_SIZE:
        return "size";
    case GR_CONFIG_SPAN:
        return "duration";
    }
    gr_unreachable("kind of setting");
}

static struct gr_config_doc doc_of(const struct gr_config_text *text)
{
    struct gr_config_doc doc = {.name = text->name,
        .type = text->type,
        .effect = text->effect,
        .when = text->when,
        .page = text->page};
    snprintf(doc.initial, sizeof doc.initial, "%s", text->initial != NULL ? text->initial : "none");
    return doc;
}

// "a b c" becomes "`a`, `b`, `c`".
static void list_choices(const char *choices, char *ret, size_t size)
{
    for (size_t used = 0; choices[0] != '\0' && used < size;) {
        int length = (int)strcspn(choices, " ");
        used += (size_t)snprintf(
            ret + used, size - used, "%s`%.*s`", used > 0 ? ", " : "", length, choices);
        choices += length + (choices[length] == ' ');
    }
}

static struct gr_config_doc describe_node(enum gr_setting setting)
{
    const struct gr_setting_info *info = gr_setting_info(setting);
    const char *computed = gr_config_node_texts[setting].initial;
    struct gr_config_doc doc = doc_of(&gr_config_node_texts[setting]);
    doc.name = info->name;
    doc.type = type_of(info->kind);
    if (info->initial[0] != '\0')
        snprintf(doc.initial, sizeof doc.initial, "`%s`%s%s", info->initial,
            computed != NULL ? ", " : "", computed != NULL ? computed : "");
    if (info->kind == GR_CONFIG_COUNT || info->kind == GR_CONFIG_SIZE ||
        info->kind == GR_CONFIG_SPAN) {
        char least[32], most[32];
        gr_config_format(info->least, info->kind, least, sizeof least);
        gr_config_format(info->most, info->kind, most, sizeof most);
        snprintf(doc.allowed, sizeof doc.allowed, "`%s` to `%s`", least, most);
    } else if (info->kind == GR_CONFIG_CHOICE) {
        list_choices(info->choices, doc.allowed, sizeof doc.allowed);
    } else {
        gr_config_allowed(info, doc.allowed, sizeof doc.allowed);
    }
    return doc;
}

// ---- cluster-wide settings -------------------------------------------------------------------

// N belongs to the ring and has no gr_agreed_key. It takes the index that no key uses.
enum { REPLICATION_FACTOR = 0 };
_Static_assert(GR_AGREED_R == REPLICATION_FACTOR + 1, "the keys follow N");

static const struct gr_config_text cluster_texts[GR_AGREED_KEYS] = {
    [REPLICATION_FACTOR] =
        {
            .type = "integer",
            .initial = "the value in the cluster file",
            .effect = "The replication factor: the number of nodes that own each key. It cannot "
                      "exceed the number of nodes that own data, and cannot be lower than `r` or "
                      "`w`. Changing it moves data, so `gramme cluster set n` only stages the "
                      "change. Apply it with `gramme cluster commit`.",
            .when =
                "Raise it to tolerate more failures, and after adding nodes to a single-node "
                "cluster. Stage `r` and `w` with it, as in `gramme cluster set n 5 r 3 w 3`, so "
                "that R + W stays greater than N.\n\n"
                "After lowering it, lower `r` and `w` only when `gramme transfers` shows that "
                "rebalancing is complete. A large reduction therefore takes several steps: to "
                "go from 5 to 1, go to 3 first.",
            .page = "membership.md",
        },
    [GR_AGREED_R] =
        {
            .initial = "the value in the cluster file",
            .effect = "The read quorum: the number of replicas that must answer a read, unless "
                      "the request specifies its own. `local` requires a majority of the key's "
                      "owners at the site of the node that received the request. `each` requires "
                      "a majority at every site that has owners.\n\n"
                      "If R + W is greater than N, a read overlaps every acknowledged write as "
                      "long as only owners take part. Quorums are sloppy: fallback nodes count "
                      "when an owner is unreachable or slow, so a read can miss an acknowledged "
                      "write even if no node has failed.",
            .when = "Lower it for lower read latency and higher availability, at the cost of "
                    "stale reads. Use `local` to avoid waiting for other sites. A `local` read "
                    "tolerates a node failure only with at least three replicas per site.\n\n"
                    "If you raise `w` and lower `r`, reads can miss older writes until `gramme "
                    "repair status` shows all partitions as whole.",
            .page = "consistency.md",
        },
    [GR_AGREED_W] =
        {
            .initial = "the value in the cluster file",
            .effect = "The write quorum: the number of replicas that must acknowledge a write, "
                      "unless the request specifies its own. Fallback nodes count toward it. "
                      "`local` and `each` have the same meaning as for `r`; a fallback node then "
                      "counts only at the site of the owner it replaces.",
            .when = "Raise it to have more copies of a write before it is acknowledged. Lower it "
                    "for lower write latency and higher availability.\n\n"
                    "With `local`, both sides keep accepting writes when a site is cut off. With "
                    "`each`, writes then fail. For either, give each site one more node than it "
                    "has replicas, so that a local fallback node exists.",
            .page = "consistency.md",
        },
    [GR_AGREED_DURABILITY] =
        {
            .effect = "Determines when a replica acknowledges a write.\n\n"
                      "- `commit`: after it has synced the write to disk. An acknowledged write "
                      "is on the disks of W replicas.\n"
                      "- `interval`: after it has applied the write in memory. Replicas sync "
                      "every `sync_interval`. An acknowledged write is lost if all replicas that "
                      "have it crash within that time.\n"
                      "- `buffered`: like `interval`, but one replica syncs the write immediately. "
                      "The reply does not wait for that sync.\n\n"
                      "A change applies to writes that are acknowledged after `gramme_durability` "
                      "in `INFO` shows it on every node. A single write can require more, with "
                      "the `DW` option of `GR.PUT` or a following `WAITAOF`.",
            .when = "Use `interval` or `buffered` if write latency matters more than the most "
                    "recent writes, as for a cache.",
            .page = "consistency.md",
        },
    [GR_AGREED_SYNC_INTERVAL] =
        {
            .effect = "The longest time that a write waits for a disk sync when `durability` is "
                      "`interval` or `buffered`. It has no effect with `commit`.",
            .when = "Lower it to lose fewer writes in a crash. Raise it to sync less often.",
            .page = "consistency.md",
        },
    [GR_AGREED_VALUE_MAX] =
        {
            .effect = "The largest value that a client may write. Larger values that are already "
                      "stored remain readable.",
            .when = "Lower it to protect the cluster from applications that write unexpectedly "
                    "large values.",
            .page = "reference/limits.md",
        },
    [GR_AGREED_SIBLINGS_MAX] =
        {
            .effect = "The maximum number of siblings that a client's write may leave on a key. A "
                      "write that would exceed it is rejected. Replication and repair never drop "
                      "siblings, so a key can have more. Siblings that are already stored remain.",
            .when = "Lower it to detect applications that write without a causal context and "
                    "never resolve conflicts.",
            .page = "conflicts.md",
        },
    [GR_AGREED_CONDITIONAL] =
        {
            .effect =
                "Controls conditional writes: `SET NX`, `SETNX`, `MSETNX`, `HSETNX`, "
                "`ZADD NX`, `RENAMENX`, `COPY` without `REPLACE`, `WATCH`, Lua scripts "
                "and a compare-and-set over HTTP, including `If-Unmodified-Since`. It does not "
                "apply to a command whose keys are all strict.\n\n"
                "- `best-effort`: the condition is tested at the key's coordinator. Two "
                "concurrent conditional writes can both succeed during a node failure "
                "or a network partition.\n"
                "- `refuse`: these commands return an error and have no effect.\n"
                "- `available`: like `best-effort`, but commands also proceed after a degraded read, which can be stale. Removals by rank do not.",
            .when =
                "Use `available` for sessions and caches, which should work while a key has one reachable owner. Do not use it for one-time tokens. Use `refuse` to prevent applications from relying on these commands for "
                "locks or uniqueness. Check your frameworks first: Django and redis-rack need "
                "them for sessions, and Laravel with phpredis treats the error as a rate "
                "limit that has not been reached.",
            .page = "transactions.md",
        },
    [GR_AGREED_DATABASES] =
        {
            .effect = "The number of databases that `SELECT` accepts, numbered from 0. If you "
                      "lower it, the keys in the higher databases remain stored until `FLUSHALL`.",
            .when = "Raise it if applications use higher database numbers.",
            .page = "buckets.md",
        },
    [GR_AGREED_WRITE_ORDER] =
        {
            .effect = "The order in which the writes of one connection take effect.\n\n"
                      "- `key`: commands on the same key run in order, and so do all blocks and "
                      "scripts. Other pipelined commands on different keys may overtake each "
                      "other. A transaction commits its keys in parallel.\n"
                      "- `connection`: a write starts only when the connection's earlier writes "
                      "are acknowledged. A transaction commits its keys one after the other, in "
                      "the order of their last change.\n"
                      "- `overlap`: like `key`, but pipelined blocks and scripts on different keys "
                      "may also become visible in any order.",
            .when = "Use `connection` if an application pipelines a value and then a reference to "
                    "it, and readers must not see the reference first. Pipelined writes are then "
                    "slower, because each waits for the quorum of the previous one. Use `overlap` "
                    "to speed up pipelines of independent scripts, such as rate limiters. It is "
                    "unsafe if a pipelined script releases a lock.",
            .page = "transactions.md",
        },
    [GR_AGREED_PW] =
        {
            .effect = "The number of a key's owners that must acknowledge every write. Fallback "
                      "nodes do not count. A request or a bucket can raise it, but not lower it. "
                      "With 0, any W nodes can accept a write.",
            .when = "Use 1 if the bound of `max_age` must count from the acknowledgement of every "
                    "write. A write then fails while no owner of its key is reachable.",
            .page = "bounded-reads.md",
        },
    [GR_AGREED_PR] =
        {
            .effect =
                "The number of a key's owners that must answer every quorum read. Fallback nodes do not count. A request or a bucket can raise it, but not lower it. Any value above 0 turns degraded reads off.",
            .when =
                "Use it with `pw`, so that `pr` + `pw` > N, if a read must fail rather than miss an acknowledged write. Leave `max_age` off then, because a bounded read asks one replica.",
            .page = "consistency.md",
        },
    [GR_AGREED_HTTP_DIALECT] =
        {
            .effect =
                "With `riak`, a plus sign in the name of a bucket or key is a space, `/stats` reports a version of Riak, and a streamed listing reports every timeout in its body.",
            .when =
                "Set it to `riak` before you use Riak's Python client. Other clients must then write a plus sign in a name as `%2B`.",
            .page = "reference/http-api.md",
        },
    [GR_AGREED_FULL_ERROR] =
        {
            .effect =
                "The prefix of the error when a write is refused because the disks are full, or because a collection has reached its size limit: `ERR` or `OOM`.",
            .when =
                "Set it to `oom` for PHP applications. phpredis throws an exception for `OOM`, but returns `false` for `ERR`, which frameworks often ignore.",
            .page = "errors.md",
        },
    [GR_AGREED_MAX_AGE] =
        {
            .effect = "The staleness that a bounded read accepts. One replica answers such a read "
                      "alone while its replication lag is within this bound. Otherwise R replicas "
                      "are read. With `off`, every read asks R replicas.",
            .when =
                "Set it if applications accept slightly stale data, for cheaper reads that stay "
                "in their data center. A healthy cluster has a lag of about one second, so use "
                "at least `2s`.",
            .page = "bounded-reads.md",
        },
    [GR_AGREED_READS] =
        {
            .effect = "The connections to which `max_age` applies.\n\n"
                      "- `quorum`: only those that have sent `READONLY`.\n"
                      "- `bounded`: all, including HTTP, except those that have sent `READWRITE`.",
            .when =
                "Use `bounded` if all applications accept `max_age`, and you cannot change them "
                "to send `READONLY`.",
            .page = "bounded-reads.md",
        },
    [GR_AGREED_BACKGROUND_BANDWIDTH] =
        {
            .effect = "Limits the bytes per second that each node sends plus receives for repair, "
                      "partition transfers, hint delivery and backups. Client requests and their "
                      "replication do not count.",
            .when = "Set it if background work fills a slow or metered link. A limit prolongs the "
                    "time during which data has fewer than N replicas.",
            .page = "monitoring.md",
        },
};

static struct gr_config_doc describe_cluster(int index)
{
    static const char *const types[] = {[GR_AGREED_QUORUM] = "quorum",
        [GR_AGREED_OWNERS] = "integer",
        [GR_AGREED_CHOICE] = "choice",
        [GR_AGREED_INTEGER] = "integer",
        [GR_AGREED_SIZE] = "size",
        [GR_AGREED_DURATION] = "duration"};
    struct gr_config_doc doc = doc_of(&cluster_texts[index]);
    if (index == REPLICATION_FACTOR) {
        doc.name = "n";
        snprintf(doc.allowed, sizeof doc.allowed, "`1` to `%d`", GR_REPLICAS_MAX);
        return doc;
    }
    enum gr_agreed_key key = (enum gr_agreed_key)index;
    doc.name = gr_agreed_name(key);
    doc.type = types[gr_agreed_info(key)->kind];
    snprintf(doc.allowed, sizeof doc.allowed, "%.190s", gr_agreed_possible(key).text);
    if (cluster_texts[index].initial == NULL) {
        char value[GR_AGREED_TEXT];
        gr_agreed_print(key, gr_agreed_info(key)->initial, value);
        snprintf(doc.initial, sizeof doc.initial, "`%s`", value);
    }
    return doc;
}

// ---- keys of the cluster file ----------------------------------------------------------------

// These keys are followed by the cluster-wide settings from N to sync_interval.
enum {
    KEY_FORMAT,
    KEY_CLUSTER,
    KEY_SECRET,
    KEY_LATER_SECRET,
    KEY_PEPPER,
    KEY_PARTITIONS,
    KEY_MEMBER,
    KEY_COUNT
};
enum { FILE_KEYS = KEY_COUNT + GR_AGREED_SYNC_INTERVAL + 1 };

static const struct gr_config_text file_texts[KEY_COUNT] = {
    [KEY_FORMAT] =
        {
            .name = "format",
            .type = "integer",
            .initial = "none (required)",
            .effect = "The version of the file format. A node refuses a file with a newer format "
                      "than it supports.",
            .when = "Never.",
        },
    [KEY_CLUSTER] =
        {
            .name = "cluster",
            .type = "hexadecimal string",
            .initial = "none (required)",
            .effect = "The cluster ID. Generate it with `openssl rand -hex 16`. Nodes with "
                      "different IDs do not connect to each other.",
            .when = "Never. The data directory records the ID.",
        },
    [KEY_SECRET] =
        {
            .name = "secret",
            .type = "hexadecimal string",
            .initial = "none (required)",
            .effect = "The shared secret with which nodes authenticate each other and sign causal "
                      "contexts. Generate it with `openssl rand -hex 32`. Anyone who knows it can "
                      "join the cluster.",
            .when = "Choose it when you create the cluster. Never change its value: to rotate the "
                    "secret, add `secret_2`. Nodes without a common secret do not connect.",
            .page = "security.md",
        },
    [KEY_LATER_SECRET] =
        {
            .name = "secret_N",
            .type = "hexadecimal string",
            .initial = "none",
            .effect =
                "A later cluster secret, with N from 2 to 255. A file has at most two secrets, "
                "and the node accepts both. It reads them at startup and on SIGHUP.",
            .when = "Add it to rotate the secret. Remove the older secret to finish the rotation.",
            .page = "security.md",
        },
    [KEY_PEPPER] =
        {
            .name = "pepper",
            .type = "hexadecimal string",
            .initial = "the value of `secret`",
            .effect = "The first cluster secret after it has been retired. It only salts the "
                      "password hashes, and gives no access.",
            .when = "Rename the line `secret` to `pepper` to retire the first secret. Never change "
                    "its value, because all passwords would stop working.",
            .page = "security.md",
        },
    [KEY_PARTITIONS] =
        {
            .name = "partitions",
            .type = "integer",
            .initial = "none (required)",
            .effect = "The number of partitions into which the key space is divided. A partition "
                      "is the unit of placement, rebalancing and repair. `gramme tls init` and "
                      "`gramme demo` use 1024.",
            .when = "Choose it when you create the cluster; it cannot be changed later. More "
                    "partitions per node spread the data more evenly.",
            .page = "sizing.md",
        },
    [KEY_MEMBER] =
        {
            .name = "member",
            .type = "list of fields",
            .initial = "none (required)",
            .effect =
                "Declares an initial member, with one line per node. The fields are the "
                "node's name, its host, its peer address and its client address. Names and "
                "peer addresses must be unique. There must be at least `n` members. The "
                "order of the lines must be the same on every node. A new cluster places replicas by site, rack, host and weight before it serves requests. Nodes that join later are not listed.",
            .when = "Update the line if the address of an initial member changes. Do not add, "
                    "remove or reorder lines; change the membership with `gramme cluster` "
                    "commands.",
            .page = "membership.md",
        },
};

static struct gr_config_doc describe_initial_value(int index)
{
    struct gr_config_doc doc = describe_cluster(index);
    if (cluster_texts[index].initial != NULL)
        snprintf(doc.initial, sizeof doc.initial, "none (required)");
    doc.effect = "The initial value of the cluster-wide setting with the same name.";
    if (index == GR_AGREED_DURABILITY)
        doc.effect = "The initial value of the cluster-wide setting with the same name. Nodes "
                     "whose files differ in this value do not connect to each other, unless it has "
                     "been set with `gramme cluster set`.";
    doc.when = "Choose it when you create the cluster. Afterwards, use `gramme cluster set`.";
    doc.page = NULL;
    return doc;
}

static struct gr_config_doc describe_file(int index)
{
    if (index >= KEY_COUNT)
        return describe_initial_value(index - KEY_COUNT);
    struct gr_config_doc doc = doc_of(&file_texts[index]);
    size_t size = sizeof doc.allowed;
    if (index == KEY_FORMAT)
        snprintf(doc.allowed, size, "`1`");
    else if (index == KEY_CLUSTER)
        snprintf(doc.allowed, size, "%d hexadecimal digits", 2 * GR_CLUSTER_ID_BYTES);
    else if (index >= KEY_SECRET && index <= KEY_PEPPER)
        snprintf(doc.allowed, size, "%d hexadecimal digits", 2 * GR_CLUSTER_SECRET_BYTES);
    else if (index == KEY_PARTITIONS)
        snprintf(doc.allowed, size, "a power of two from `1` to `%d`", GR_PARTITIONS_MAX);
    else if (index == KEY_MEMBER)
        snprintf(doc.allowed, size,
            "`NAME HOST PEER_ADDRESS CLIENT_ADDRESS [site=SITE] [rack=RACK] [weight=WEIGHT]`; "
            "up to %d lines, %d bytes per name or address, and a weight from 1 to %d",
            GR_MEMBERS_MAX, GR_NAME_BYTES_MAX, GR_WEIGHT_MAX);
    return doc;
}

// ---- all scopes ------------------------------------------------------------------------------

bool gr_config_doc(enum gr_config_scope scope, int index, struct gr_config_doc *ret)
{
    gr_assert(index >= 0);
    if (scope == GR_CONFIG_SCOPE_NODE && index < GR_SETTING_COUNT)
        *ret = describe_node((enum gr_setting)index);
    else if (scope == GR_CONFIG_SCOPE_CLUSTER && index < GR_AGREED_KEYS)
        *ret = describe_cluster(index);
    else if (scope == GR_CONFIG_SCOPE_FILE && index < FILE_KEYS)
        *ret = describe_file(index);
    else
        return false;
    gr_assert(ret->name != NULL && ret->type != NULL && ret->allowed[0] != '\0');
    gr_assert(ret->effect != NULL && ret->when != NULL); // config_doc-1
    // A text that fills its buffer may have been truncated.
    gr_assert(strlen(ret->initial) + 1 < sizeof ret->initial);
    gr_assert(strlen(ret->allowed) + 1 < sizeof ret->allowed);
    return true;
}

const char *gr_config_doc_title(enum gr_config_scope scope)
{
    gr_assert((unsigned)scope < GR_CONFIG_SCOPE_COUNT);
    return scopes[scope].title;
}

const char *gr_config_doc_intro(enum gr_config_scope scope)
{
    gr_assert((unsigned)scope < GR_CONFIG_SCOPE_COUNT);
    return scopes[scope].intro;
}
