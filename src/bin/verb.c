// The tables that describe the `gramme` command line: commands, exit codes, environment variables
// and files.
//
// main.c dispatches on the command table. `gramme help`, the CLI reference and the shell
// completions (reference/) all come from these tables. verb.h describes the text format.
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "bin/verb.h"
#include "core/members/agreed_table.h"

#define ASKING    GR_TAKES_COMMON
#define KEYED     (ASKING | GR_TAKES(DB) | GR_TAKES(BUCKET))
#define SELECTING (ASKING | GR_TAKES(DB) | GR_TAKES(MATCH) | GR_TAKES(RESUME))
#define LOADING                                                                                    \
    (SELECTING | GR_TAKES(INTO_DB) | GR_TAKES(REPLACE) | GR_TAKES(KEEP) | GR_TAKES(DRY_RUN))
#define WRITING                                                                                    \
    (KEYED | GR_TAKES(W) | GR_TAKES(PW) | GR_TAKES(DW) | GR_TAKES(CONTEXT) | GR_TAKES(BLIND))

#define SETTING_HELP(symbol, number, name, type, initial, since, summary)                          \
    "- `" name "`: " summary "\n"

const struct gr_verb gr_verbs[] = {
    {"demo", "Run a demo cluster on this machine", "[ACTION]",
        "Starts a cluster on the loopback interface and runs until Ctrl-C, which stops\n"
        "every node cleanly. The next demo in the same directory reuses the data. With\n"
        "`--tls`, the demo creates a CA and a user, and requires TLS and a password from\n"
        "every client.\n"
        "\n"
        "From another terminal, these actions control the running demo:\n"
        "\n"
        "    gramme demo kill 2          Kill node 2 with SIGKILL\n"
        "    gramme demo stop 2          Stop node 2 cleanly\n"
        "    gramme demo start 2         Start node 2 again\n"
        "    gramme demo add             Start an additional node\n"
        "    gramme demo split '1|2,3'   Cut the network between node 1 and nodes 2, 3\n"
        "    gramme demo heal            End the network partition\n"
        "    gramme demo status          List the nodes, their addresses and process IDs\n"
        "    gramme demo end             Stop the demo, like Ctrl-C\n"
        "\n"
        "Each action returns after it has taken effect. An added node owns no data until\n"
        "you run `gramme cluster join` and `gramme cluster commit`.",
        GR_TAKES(NODES) | GR_TAKES(DIR) | GR_TAKES(PORT_BASE) | GR_TAKES(ENGINE) | GR_TAKES(TLS), 0,
        2, gr_verb_demo},
    {"server", "Run a node", "[--config FILE] [--KEY VALUE]...",
        "Runs one node in the foreground until it receives SIGTERM. SIGHUP reloads the\n"
        "TLS certificates, the cluster secrets and some settings of the configuration\n"
        "file.\n"
        "\n"
        "Settings come from the configuration file (`--config`), from environment\n"
        "variables (`GRAMME_KEY`) and from flags (`--key`). Flags override variables, and\n"
        "variables override the file. `gramme help configuration` describes every\n"
        "setting.\n"
        "\n"
        "A node needs a unique name (`--name`), a data directory (`--data`) and a cluster\n"
        "file. The cluster file is the one that `--cluster` names, or the one that\n"
        "`gramme tls init` or a join token placed in the data directory.\n"
        "\n"
        "To add a node to a running cluster, pass a join token to `--join`. If the node\n"
        "already has the cluster file, you can instead pass the peer addresses of one or\n"
        "more members, separated by commas.",
        0, 0, -1, gr_verb_server},
    {"tls init", "Create the cluster CA and the first user", "[--config FILE] [--KEY VALUE]...",
        "Run this once per cluster, on one node. Use the same settings as that node's\n"
        "server, and run it as the server's account or as root.\n"
        "\n"
        "Creates the cluster's certificate authority (CA), unless `tls_cert` is set.\n"
        "Creates the user `admin` and writes its password to your credentials file. If\n"
        "there is no cluster file, also creates a single-node cluster. The node loads the\n"
        "CA and the user at startup or on SIGHUP, and distributes them to the other\n"
        "nodes.\n"
        "\n"
        "If `GRAMME_PASSWORD` is set, it becomes the password of `admin` and is not\n"
        "written to a file. Use this to reset a lost password.",
        0, 0, -1, gr_verb_tls_init},
    {"tls ca", "Print the CA certificates that clients must trust", "",
        "Prints the certificates in PEM format. Every node also stores them as `ca.pem`\n"
        "in its data directory.",
        ASKING, 0, 0, gr_verb_tls},
    {"tls rotate", "Start rotating the cluster CA", "",
        "Creates a new CA and prints its certificate together with the previous one.\n"
        "Nodes switch to new certificates immediately. Clients that trust either CA\n"
        "accept them, and no connection is closed. When all clients have the new CA, run\n"
        "`gramme tls retire`.",
        ASKING, 0, 0, gr_verb_tls},
    {"tls retire", "Stop trusting the previous CA", "",
        "Completes a CA rotation and prints the certificate of the remaining CA. All\n"
        "nodes must be up.",
        ASKING, 0, 0, gr_verb_tls},
    {"token create", "Create a join token for one node", "",
        "Prints a token for `gramme server --join TOKEN`. The joining node uses it to\n"
        "fetch the cluster file, the CA and the users.\n"
        "\n"
        "A token can be used once. It expires after one hour, or after `--ttl` (at most\n"
        "7d). It also becomes invalid if the node that issued it restarts. Keep it secret\n"
        "until it has been used.",
        ASKING | GR_TAKES(TTL), 0, 0, gr_verb_token_create},
    {"acl", "Show and change users and their permissions", "SUBCOMMAND [ARGUMENT]...",
        "Sends the Redis `ACL` command. Changes apply to the whole cluster. For example:\n"
        "\n"
        "    gramme acl setuser shop on '>PASSWORD' '~shop:*' +@all -@dangerous\n"
        "    gramme acl list\n"
        "    gramme acl deluser shop\n"
        "    gramme acl help",
        ASKING | GR_TAKES_DASHES, 1, INT_MAX, gr_verb_acl},
    {"audit", "Show the audit log", "[COUNT]",
        "Prints the last COUNT events (default 100) across all nodes: logins, rejected\n"
        "connections, and changes to members, settings, users and the CA. `-o json`\n"
        "prints one object per line. Exits with status 1 if a node could not be queried.",
        ASKING, 0, 1, gr_verb_audit},
    {"get", "Print the value of a key", "KEY",
        "Prints the value, followed by a newline. A collection is printed with one\n"
        "element per line. Exits with status 3 if the key does not exist.\n"
        "\n"
        "Concurrent writes can leave a key with several values, called siblings. The\n"
        "siblings are printed as a numbered list, and standard error explains how to\n"
        "resolve the conflict.",
        KEYED | GR_TAKES(R) | GR_TAKES(PR), 1, 1, gr_verb_get},
    {"put", "Write the value of a key", "KEY VALUE",
        "Reads the key's causal context, then writes VALUE in place of the values that\n"
        "the read returned. A concurrent write is kept as a sibling. If VALUE is `-`, the\n"
        "value is read from standard input.\n"
        "\n"
        "With `--context`, the write replaces only the values returned by the read that\n"
        "produced that context. With `--blind`, it replaces nothing, and existing values\n"
        "become its siblings.\n"
        "\n"
        "A counter or a collection has no such context and is overwritten with a plain\n"
        "`SET`. For these types, the command fails if you pass `--blind`, `--context`,\n"
        "`--ttl` or a quorum option, or read the value from standard input.",
        WRITING | GR_TAKES(TTL), 2, 2, gr_verb_put},
    {"del", "Delete a key", "KEY",
        "Reads the key's causal context, then deletes the values that the read returned.\n"
        "A concurrent write survives the delete. Exits with status 3 if the key does not\n"
        "exist.\n"
        "\n"
        "With `--context`, deletes only the values returned by the read that produced\n"
        "that context.",
        WRITING & ~GR_TAKES(BLIND), 1, 1, gr_verb_del},
    {"keys", "List keys", "",
        "Prints every key in database 0, one per line, in no particular order. A key that\n"
        "is created or deleted during the scan may or may not be listed. `--db` and\n"
        "`--bucket` select other keys.",
        KEYED | GR_TAKES(MATCH), 0, 0, gr_verb_keys},
    {"bucket", "List, configure and drop buckets", "SUBCOMMAND [ARGUMENT]...",
        "Sends the command `GR.BUCKET`. Changes apply to the whole cluster. For example:\n"
        "\n"
        "    gramme bucket list                      List the buckets that have keys\n"
        "    gramme bucket get carts                 Show the properties of a bucket\n"
        "    gramme bucket set carts w 3 ttl 86400   Set properties\n"
        "    gramme bucket set db1 strict 'lock:*'   Make these keys linearizable\n"
        "    gramme bucket reset carts               Unset all properties\n"
        "    gramme bucket drop carts                Delete all keys and properties",
        ASKING, 1, INT_MAX, gr_verb_bucket},
    {"status", "Show the health of every node", "",
        "Gets the member list from one node, then queries every member directly. Three\n"
        "columns report whether a member is available:\n"
        "\n"
        "    SEEN      Whether the first node can reach the member\n"
        "    CLUSTER   The member's status according to the whole cluster\n"
        "    ASKED     The result of querying the member directly\n"
        "\n"
        "If the columns disagree, there is a network partition, or a recent change has\n"
        "not yet reached every node. Warnings are printed below the table.\n"
        "\n"
        "Standard error has a verdict if the cluster is `degraded` or has `no quorum`.\n"
        "With `--check`, the exit status is then 1 or 5.",
        ASKING | GR_TAKES(CHECK), 0, 0, gr_verb_status},
    {"top", "Show the load of every node, live", "[COUNT]",
        "Queries every member once per second, until Ctrl-C or COUNT times. A terminal is\n"
        "redrawn each time. Other output gets one table after another. `-o json` prints\n"
        "the array of `gramme status` each time.\n"
        "\n"
        "    REQ/S       Client requests per second that the node has completed\n"
        "    P99         99th percentile of its recent request latency\n"
        "    HINTS       Writes that it stores for other nodes\n"
        "    TRANSFERS   Partitions that it still has to receive or send\n"
        "    BALANCE     Deviation of its request load from its share, if above 15%\n"
        "\n"
        "Further tables appear when they have rows. They are not part of the JSON.\n"
        "\n"
        "    DELAY       Each node's queueing delay, slowed clients and overdue requests\n"
        "    COST/S      The five heaviest clients. This needs `CLIENT LIST`.\n"
        "    REQ/S       The ten busiest keys that the user may read, with their rates on\n"
        "                all nodes together. This needs `GR.HOTKEYS`.",
        ASKING, 0, 1, gr_verb_top},
    {"wait ready", "Wait until a node serves requests", "",
        "Polls the node until it has started and reaches enough members for the cluster's\n"
        "R and W. The node does not have to be running yet.\n"
        "\n"
        "`--timeout` limits the whole wait, which has no limit by default. After a\n"
        "timeout, the exit status is 4 if the node did not answer, and otherwise 1. A\n"
        "refused login ends the wait immediately.",
        ASKING, 0, 0, gr_verb_wait},
    {"wait settled", "Wait until no data is left to move or repair", "",
        "Polls all nodes until each is ready, reaches every member of the same ring and\n"
        "accepts writes, and has no transfers, no hints and no partitions out of sync.\n"
        "Run it after a commit, and between the steps of a rolling restart. A node that\n"
        "is down does not count if it has been decommissioned. Neither do hints that\n"
        "client writes create after everything else has settled.\n"
        "\n"
        "It also waits until every partition has its voters, which conditional commands\n"
        "need. Once all running nodes are upgraded, it waits for the switchover.\n"
        "\n"
        "Progress goes to stderr: the node that is not settled, and the size, rate and\n"
        "remaining time of its backlogs.\n"
        "\n"
        "The user needs the ACL rules `+info` and `%R~*`. `--timeout` and the exit status\n"
        "are those of `gramme wait ready`.",
        ASKING, 0, 0, gr_verb_wait},
    {"cluster init", "Create a single-node cluster without TLS", "[--config FILE] [--KEY VALUE]...",
        "Writes a cluster file with this node as the only member. The node serves\n"
        "loopback clients without a password. Run `gramme tls init` before it listens on\n"
        "another address.\n"
        "\n"
        "If the node has a cluster file, the command only checks it and lists its members.",
        0, 0, -1, gr_verb_cluster_init},
    {"cluster show", "Show the members and their partitions", "",
        "Prints the node's current ring: each member, the number of partitions it owns,\n"
        "and any staged changes. FIRST counts the partitions for which the member is\n"
        "first in the preference list. A node started with `--join` is listed, but owns\n"
        "no partitions until its join is committed.\n"
        "\n"
        "A membership change takes three steps:\n"
        "\n"
        "    gramme cluster join n4   Stage one or more changes\n"
        "    gramme cluster plan      Review their effect\n"
        "    gramme cluster commit    Apply them\n"
        "\n"
        "You can run each step on any node, because staged changes are shared across the\n"
        "cluster. `gramme transfers` shows the progress of rebalancing.",
        ASKING, 0, 0, gr_verb_cluster_show},
    {"cluster join", "Stage adding a node to the ring", "NODE [WEIGHT]",
        "NODE must have been started with `--join`. After the commit, it owns a share of\n"
        "the partitions in proportion to its weight. WEIGHT defaults to the node's\n"
        "`weight` setting.\n"
        "\n"
        "Unless you have set them, the replication factor follows the number of nodes up\n"
        "to 3, and R and W are majorities of it. The plan shows any change.",
        ASKING, 1, 2, gr_verb_cluster_stage},
    {"cluster leave", "Stage decommissioning a node", "NODE",
        "After the commit, NODE transfers all its data to the other nodes. It must be up\n"
        "to do so. Stop it when `gramme wait settled` returns. For a node that is\n"
        "permanently lost, use `gramme cluster remove`.",
        ASKING, 1, 1, gr_verb_cluster_stage},
    {"cluster remove", "Stage removing a permanently lost node", "NODE",
        "After the commit, the other nodes take over the partitions of NODE and rebuild\n"
        "them from the remaining replicas. If the remaining replicas may lack\n"
        "acknowledged writes, the command stages nothing without `--accept-loss`.\n"
        "\n"
        "The cluster rejects the removed node's store from then on. The node can join\n"
        "again with an empty data directory.",
        ASKING | GR_TAKES(ACCEPT_LOSS), 1, 1, gr_verb_cluster_stage},
    {"cluster weight", "Stage changing a node's weight", "NODE WEIGHT",
        "A node with weight 2 owns twice as many partitions as a node with weight 1.", ASKING, 2, 2,
        gr_verb_cluster_stage},
    {"cluster move-site", "Stage moving a node to another site or rack", "NODE SITE [RACK]",
        "A site is a data center or availability zone. The replicas of a key are spread\n"
        "over as many sites as possible, then over racks, then over hosts.",
        ASKING, 2, 3, gr_verb_cluster_stage},
    {"cluster plan", "Show the effect of the staged changes", "",
        "Prints the number of partitions that each node owns before (NOW) and after\n"
        "(THEN) the commit, and the number it receives (COMES) and gives up (GOES). Also\n"
        "prints an estimate of the keys and bytes to transfer, any warnings, and the plan\n"
        "ID.",
        ASKING, 0, 0, gr_verb_cluster_plan},
    {"cluster commit", "Apply the staged changes", "[PLAN]",
        "Creates the next version of the ring and starts rebalancing. PLAN is the plan ID\n"
        "that `gramme cluster plan` prints. If you pass it, the commit fails when the\n"
        "staged changes no longer match that plan.\n"
        "\n"
        "The cluster keeps serving requests. The previous holder of a partition serves it\n"
        "until the new owner has all of its data.\n"
        "\n"
        "If both sides of a network partition commit a plan, all nodes later keep the\n"
        "same one of the two. `gramme cluster history` marks the other as LOST.",
        ASKING, 0, 1, gr_verb_cluster_commit},
    {"cluster cancel", "Discard the staged changes", "",
        "Discards all staged changes. The ring is not modified.", ASKING, 0, 0,
        gr_verb_cluster_cancel},
    {"cluster history", "Show recent ring versions", "",
        "Prints the recent commits, oldest first. A plan that was discarded in favor of a\n"
        "concurrent commit is marked LOST.",
        ASKING, 0, 0, gr_verb_cluster_history},
    {"cluster settings", "Show cluster-wide configuration", "",
        "Prints each cluster-wide setting with its value, origin and version. The origin\n"
        "is the cluster file, the built-in default, or `gramme cluster set`. For a\n"
        "changed setting, the output includes the node and the time of the change.",
        ASKING, 0, 0, gr_verb_cluster_settings},
    {"cluster set", "Change a cluster-wide setting", "NAME VALUE",
        "The new value reaches all connected nodes without a restart. It is persistent\n"
        "and overrides the cluster file. NAME is one of:\n"
        "\n"
        "- `n`: Replication factor\n" GR_AGREED_TABLE(SETTING_HELP) //
        "\n"
        "Changing `n` moves data, so it is only staged. Apply it with\n"
        "`gramme cluster commit`. `r` and `w` can follow `n`, and then change with it:\n"
        "\n"
        "    gramme cluster set n 5 r 3 w 3\n"
        "\n"
        "Once you set `n`, `r` or `w`, it no longer follows the size of the cluster.\n"
        "`gramme help configuration` lists the allowed values of each setting.",
        ASKING, 2, 6, gr_verb_cluster_set},
    {"transfers", "Show rebalancing progress", "",
        "Queries every node for the partitions it still has to receive (TAKES OVER) and\n"
        "to transfer to other nodes (HANDS OVER). With `--watch`, refreshes every second\n"
        "until rebalancing is complete. The size, rate and remaining time of the backlogs\n"
        "of these nodes follow on stderr.",
        ASKING | GR_TAKES(WATCH), 0, 0, gr_verb_transfers},
    {"hints", "Show pending hinted handoffs", "[NODE]",
        "When an owner of a key is down, a fallback node stores the write as a hint. It\n"
        "keeps the hint until the owner is back and has the write on disk.\n"
        "\n"
        "Queries every node, or only NODE. For each target node, prints the number of\n"
        "hints, their size in bytes and the age of the oldest. A node that does not\n"
        "answer may hold further hints.",
        ASKING, 0, 1, gr_verb_hints},
    {"repair status", "Show anti-entropy repair progress", "[NODE [PARTITION]]",
        "Replicas continuously compare their data and repair differences (anti-entropy).\n"
        "Without arguments, prints one row per node. The size, rate and remaining time of\n"
        "each backlog, such as hints or expiry, follow on stderr.\n"
        "\n"
        "With NODE (a name or HOST:PORT), prints that node's details: the partitions in\n"
        "sync, the state of each peer, the repair rate, the estimated time remaining, and\n"
        "any corrupt partitions with the number of writes they are missing. With\n"
        "PARTITION, prints only that partition. `gramme key where KEY` shows the\n"
        "partition of a key.\n"
        "\n"
        "The output uses these states for partitions:\n"
        "\n"
        "    whole     In sync: scanned since startup, and has every write that the\n"
        "              other owners had at the last comparison\n"
        "    behind    Missing writes that another owner has, or corrupt\n"
        "    unknown   Not yet compared with every other owner since startup\n"
        "    damaged   Corrupt and not yet repaired; also counted as behind",
        ASKING, 0, 2, gr_verb_repair_status},
    {"repair run", "Repair a node's partitions now", "NODE [PARTITION]",
        "Makes NODE compare all its partitions, or only PARTITION, with every other owner\n"
        "immediately, even where their version vectors match. Keys that differ are copied\n"
        "in both directions. One exchange covers one partition and one other owner.\n"
        "\n"
        "Repair is throttled in favor of client requests. The command shows progress\n"
        "until the repair finishes. Interrupting the command does not cancel the repair.\n"
        "\n"
        "Exits with status 0 if every exchange completed. Otherwise it prints the peer\n"
        "and the cause, and exits with status 1. With `--wait`, it tries again instead,\n"
        "also while NODE is starting.",
        ASKING | GR_TAKES(NO_WAIT) | GR_TAKES(WAIT), 1, 2, gr_verb_repair_run},
    {"repair scrub", "Check a node's store for corruption and repair it", "NODE [PARTITION]",
        "Makes NODE scan its whole store, or only PARTITION, immediately instead of once\n"
        "per `scrub_interval`. The scan verifies checksums, key counts and Merkle trees.\n"
        "Each scanned partition is then compared with every other owner, as in\n"
        "`gramme repair run`. Missing or corrupt data is reported and restored from the\n"
        "other replicas. `gramme verify` runs a more thorough check on a stopped node.\n"
        "\n"
        "Exits with status 0 if no corruption was found and every exchange completed.\n"
        "Exits with status 1 if corruption was found, even if it has been repaired, or if\n"
        "an exchange failed. With `--wait`, failed exchanges are repeated.",
        ASKING | GR_TAKES(NO_WAIT) | GR_TAKES(WAIT), 1, 2, gr_verb_repair_scrub},
    {"repair strict", "Restart partitions that refuse strict keys", "",
        "A partition refuses strict keys and conditional commands when half or more of\n"
        "its owners have lost their disks. `gramme status` names such partitions. This\n"
        "command restarts them from the remaining replicas, and waits until no partition\n"
        "refuses. Every member must be up. If no bucket has strict keys, partitions\n"
        "restart without this command.\n"
        "\n"
        "Writes that were only on the lost disks are undone, so a lock or a token can be\n"
        "granted twice. The command therefore does nothing without `--accept-loss`.",
        ASKING | GR_TAKES(ACCEPT_LOSS), 0, 0, gr_verb_repair_strict},
    {"key where", "Show which nodes own a key", "KEY",
        "Prints the key's hash slot, its partition and its preference list: the nodes\n"
        "that own the key, in the order in which they are contacted.",
        KEYED, 1, 1, gr_verb_key_where},
    {"key explain", "Show the state of a key on each replica", "KEY",
        "Queries every owner of the key. For each value, prints its version (dot), write\n"
        "time and expiry time. A replica that differs from the others is behind or could\n"
        "not be queried.",
        KEYED, 1, 1, gr_verb_key_explain},
    {"backup verify", "Check a backup file", "FILE|-",
        "Verifies every chunk and entry of a backup, without a cluster. Exits with status\n"
        "1 if the file is corrupt, truncated or marked incomplete.\n"
        "\n"
        "With `--against-cluster`, also lists the keys that are missing from the cluster,\n"
        "extra in it or different, and exits with status 1 if there are any.",
        ASKING | GR_TAKES(AGAINST_CLUSTER), 1, 1, gr_verb_backup_verify},
    {"backup", "Back up a running cluster", "FILE|-",
        "Writes all keys with their types, TTLs, siblings and metadata to FILE or to\n"
        "standard output. The backup contains every write that was acknowledged before it\n"
        "began, or the write that replaced it, also if a transaction moves the data to\n"
        "another key. It is not a snapshot of one moment.\n"
        "\n"
        "It also contains the bucket properties, the users and the cluster-wide settings.\n"
        "`--skip users` and `--skip settings` leave those out.\n"
        "\n"
        "If it may lack an acknowledged write, the file is named FILE.incomplete, the\n"
        "reason is printed, and the exit status is 1.\n"
        "\n"
        "A reply may take 30s by default. A failing command is retried for twice the\n"
        "`--timeout`, on other members too.",
        SELECTING | GR_TAKES(BUCKET) | GR_TAKES(USERS) | GR_TAKES(PASSWORDS) | GR_TAKES(SKIP), 1, 1,
        gr_verb_backup},
    {"restore", "Write the keys of a backup to a cluster", "FILE|-",
        "Writes each key of the backup that the cluster does not have, as a new write.\n"
        "The cluster can have any size, and can be in use. Keys that are not in the\n"
        "backup are never changed. Users and cluster-wide settings are applied only with\n"
        "`--users` and `--settings`.\n"
        "\n"
        "The exit status is 1 if the options select nothing, or if a key exists with\n"
        "another value. `--replace` overwrites such keys, and `--keep` accepts them.\n"
        "\n"
        "A file is verified before the first write. Repeating a restore is harmless.\n"
        "Keys that were deleted on purpose since the backup come back too.",
        LOADING | GR_TAKES(BUCKET) | GR_TAKES(USERS) | GR_TAKES(SETTINGS), 1, 1, gr_verb_restore},
    {"import", "Copy keys from Redis or Valkey", "[FILE|-|URL]",
        "Loads an RDB file, or the server or Redis Cluster at a URL such as\n"
        "`redis://USER@HOST:PORT`. `rediss://` uses TLS. The password comes from\n"
        "`GRAMME_SOURCE_PASSWORD`.\n"
        "\n"
        "The exit status is 1 if a key exists with another value. `--replace` overwrites\n"
        "such keys, and `--keep` accepts them.\n"
        "\n"
        "Data that Gramme cannot store stops the import, unless `--skip` names its kind:\n"
        "stream, module, function, field-ttl, empty-key or limit. Each skipped key is\n"
        "listed on standard error. The base of an append-only file needs `--skip aof`.\n"
        "\n"
        "With `--follow`, the import keeps copying changes. To cut over, stop the writes\n"
        "to Redis, run `gramme import --finish` as the same user on the same host, and\n"
        "then switch the clients.\n"
        "\n"
        "`--verify` compares types, values and TTLs with ordinary reads. It lists the keys\n"
        "that differ, and exits with status 1 if there are any.",
        LOADING | GR_TAKES(SKIP) | GR_TAKES(FOLLOW) | GR_TAKES(SCAN) | GR_TAKES(FINISH) |
            GR_TAKES(VERIFY) | GR_TAKES(SOURCE_CA) | GR_TAKES(SOURCE_CERT) | GR_TAKES(SOURCE_KEY),
        0, 1, gr_verb_import},
    {"export", "Write keys in a format for Redis", "FILE|-",
        "Writes an RDB file, or with `--format resp` commands for `redis-cli --pipe`.\n"
        "Siblings and HTTP metadata stop the export, unless `--skip siblings` and\n"
        "`--skip metadata` leave them out. The value that GET returns is then written.\n"
        "\n"
        "Redis has no named buckets. Export one with `--bucket NAME --into-db N`, or\n"
        "leave them out with `--skip bucket`.\n"
        "\n"
        "If the file may lack an acknowledged write, it is named FILE.incomplete, the\n"
        "reason is printed, and the exit status is 1. `--check` has no effect.",
        SELECTING | GR_TAKES(BUCKET) | GR_TAKES(INTO_DB) | GR_TAKES(SKIP) | GR_TAKES(FROM) |
            GR_TAKES(FORMAT) | GR_TAKES(CHECK),
        1, 1, gr_verb_export},
    {"verify", "Check the store of a stopped node for corruption", "[--data DIR] [-o json]",
        "Reads every row of the store in the data directory DIR. Reports corrupt rows and\n"
        "inconsistent partition counts, checksums, version vectors and indexes. The node\n"
        "must be stopped. The store is not modified. DIR can also come from the node\n"
        "settings, as for `gramme server`.\n"
        "\n"
        "Exits with status 0 if the store is intact (`sound`), 1 if it is corrupt\n"
        "(`damaged`), and 2 if it could not be checked.",
        0, 0, -1, gr_verb_verify},
    {"config show", "Show the node settings and their origins", "[--config FILE] [--KEY VALUE]...",
        "Prints the settings that `gramme server` would use with the same configuration\n"
        "file, environment variables and flags, and the origin of each value. It does not\n"
        "contact a running node. `-o json` prints JSON.",
        0, 0, -1, gr_verb_config_show},
    {"debug bundle", "Collect diagnostics of all nodes for a bug report", "[FILE|-]",
        "Writes the metrics, settings, ring, hints, repair state and recent log lines of\n"
        "every node to one JSON file. The default is `gramme-debug-TIME.json`.\n"
        "\n"
        "The bundle contains no key, value, password, token or cluster secret. It does\n"
        "contain node names, paths and the addresses of nodes and clients. A node that\n"
        "does not answer is reported, and the exit status is still 0.",
        ASKING, 0, 1, gr_verb_debug_bundle},
    {"completion", "Print a script for tab completion", "SHELL",
        "The Debian package and `make install` install these scripts:\n"
        "\n"
        "    gramme completion bash\n"
        "    gramme completion zsh\n"
        "    gramme completion fish",
        0, 0, -1, gr_verb_completion},
    {"help", "Show help for a command, or print a reference", "[COMMAND | TOPIC]",
        "Without arguments, lists all commands. With COMMAND, describes that command.\n"
        "These topics print a complete reference:\n"
        "\n"
        "    gramme help cli             Command-line reference, in Markdown\n"
        "    gramme help configuration   Configuration reference, in Markdown\n"
        "    gramme help metrics         Metrics reference, in Markdown\n"
        "    gramme help redis           Redis compatibility reference, in Markdown\n"
        "    gramme help man             Man page gramme(1), in roff format\n"
        "    gramme help man5            Man page gramme.conf(5), in roff format",
        0, 0, 2, gr_verb_help},
};
const size_t gr_verb_count = GR_COUNT(gr_verbs);

const struct gr_exit_info gr_exits[GR_EXIT_COUNT] = {
    [GR_EXIT_OK] = {"ok", "The command succeeded."},
    [GR_EXIT_ERROR] = {"error", "The command failed. Standard error gives the cause."},
    [GR_EXIT_USAGE] = {"usage", "The command line, a setting or the cluster file is invalid."},
    [GR_EXIT_NOT_FOUND] = {"not found",
        "The key, or the user given to `gramme acl`, does not exist."},
    [GR_EXIT_UNREACHABLE] = {"unreachable",
        "The node did not answer. Standard error says if a write may have been applied."},
    [GR_EXIT_QUORUM] = {"quorum missed",
        "Too few replicas answered. Standard error says if a write may have been applied."},
    [GR_EXIT_REMOVED] = {"removed",
        "`gramme server` only: the node was removed from the cluster, which rejects its store."},
};

const struct gr_term gr_variables[] = {
    {"GRAMME_USER", "User to log in as. `--user` overrides it."},
    {"GRAMME_PASSWORD",
        "Password to log in with. For `gramme tls init`, the new password of `admin`."},
    {"GRAMME_SOURCE_PASSWORD", "Password of the Redis server that `gramme import` reads."},
    {"GRAMME_TLS_CA",
        "CA certificates to trust. `--tls-ca` overrides it. A node reads it as `tls_ca`."},
    {"GRAMME_CREDENTIALS",
        "Path of the credentials file; empty for none. `--credentials` overrides it."},
    {"GRAMME_CONFIG", "Path of the node's configuration file. `--config` overrides it."},
    {"GRAMME_KEY", "The node setting KEY, in upper case: for example, `GRAMME_DATA` sets `data`."},
    {"XDG_CONFIG_HOME",
        "Base directory of the default credentials file (default `$HOME/.config`)."},
    {"XDG_STATE_HOME",
        "Base directory of the checkpoints for `--resume` and of the known members (default `$HOME/.local/state`)."},
    {"XDG_RUNTIME_DIR", "Base directory of the default demo directory."},
    {"TMPDIR",
        "Replaces `XDG_RUNTIME_DIR` if that is unset or not writable (default `/tmp`). Also the place for temporary files of an import or export (default `/var/tmp`)."},
    {"NO_COLOR", "If set, `gramme status` and the log use no color on a terminal."},
    {"MALLOC_CONF", "Options of the jemalloc allocator. `thp:default` turns huge pages off."},
};
const size_t gr_variable_count = GR_COUNT(gr_variables);

const char gr_about_program[] =
    "Gramme is a highly available, replicated key-value store that speaks the\n"
    "Redis protocol and HTTP. Any node accepts any request. Reads and writes continue\n"
    "while nodes are down, as long as a quorum is reachable.\n"
    "\n"
    "Concurrent writes to a string key are kept as siblings. `GR.GET` and\n"
    "`gramme get` return all siblings, and `GR.PUT` and `gramme put` replace only the\n"
    "values that were read. A plain `GET` returns one sibling, and a plain `SET`\n"
    "discards all siblings that one owner of the key holds.\n"
    "\n"
    "The `gramme` program is both the server and the command-line client. It writes\n"
    "results to standard output, and errors and progress to standard error.\n"
    "`gramme --version` prints the version, and `--help` after a command describes\n"
    "that command.\n"
    "\n"
    "An option is written as `--name value` or `--name=value`. Arguments after `--`\n"
    "are not treated as options. Names cannot be abbreviated. Values have the same\n"
    "syntax as settings. A DURATION is an integer with the unit `ms`, `s`, `m`, `h`\n"
    "or `d`. NODE is the name of a node; the `gramme repair` commands also accept\n"
    "HOST:PORT.";

const char gr_about_credentials[] =
    "Commands that connect to a node read their defaults from the credentials file,\n"
    "`~/.config/gramme/credentials`. `gramme tls init` creates it. `--credentials` or\n"
    "`GRAMME_CREDENTIALS` selects another file, and an empty path selects none. The\n"
    "file consists of `key = value` lines, all optional:\n"
    "\n"
    "    at = 10.0.0.1:7379\n"
    "    user = admin\n"
    "    password = PASSWORD\n"
    "    tls_ca = /var/lib/gramme/ca.pem\n"
    "\n"
    "The syntax is that of the configuration file, so a value can be quoted.\n"
    "Options override environment variables, and variables override the file. The\n"
    "password in the file is sent only for the user in the file. There is no password\n"
    "option, because other accounts can see a command line. The file is rejected if\n"
    "its group or other users have any access to it; use mode 600.\n"
    "\n"
    "If the node of the file does not answer, a command uses another member that an\n"
    "earlier command has seen, and says so on standard error. It never does this with\n"
    "`--at`, or for a command about one node, such as `gramme wait ready`. The user\n"
    "needs the permission to run `INFO`.\n"
    "\n"
    "A CA file from any of the three sources enables TLS. `--tls` without a CA file\n"
    "trusts the system's CAs.";

const char gr_about_demo[] =
    "`gramme demo` keeps its cluster file and each node's data and log in\n"
    "`$XDG_RUNTIME_DIR/gramme-demo`. If that variable is unset or its directory is\n"
    "not writable, the demo uses `${TMPDIR:-/tmp}/gramme-demo-UID`. `--dir` selects\n"
    "another directory.";

// How many words of argv name this verb; 0 = another verb is meant.
static int words_matched(const struct gr_verb *verb, int argc, char **argv)
{
    const char *space = strchr(verb->name, ' ');
    if (space == NULL)
        return argc >= 1 && strcmp(argv[0], verb->name) == 0;
    size_t first = (size_t)(space - verb->name);
    bool same = argc >= 2 && strlen(argv[0]) == first && strncmp(argv[0], verb->name, first) == 0 &&
                strcmp(argv[1], space + 1) == 0;
    return same ? 2 : 0;
}

const struct gr_verb *gr_verb_find(int argc, char **argv, int *ret_words)
{
    for (size_t i = 0; i < gr_verb_count; i++) {
        int words = words_matched(&gr_verbs[i], argc, argv);
        if (words > 0) {
            *ret_words = words;
            return &gr_verbs[i];
        }
    }
    return NULL;
}

void gr_verb_line(const struct gr_verb *verb, char *ret, size_t size)
{
    snprintf(ret, size, "gramme %s%s%s%s", verb->name, verb->options != 0 ? " [OPTION]..." : "",
        verb->usage[0] != 0 ? " " : "", verb->usage);
}
