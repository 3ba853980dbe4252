// The reference texts of the node settings; see config_text.h.
#include "shell/config/config_text.h"

const struct gr_config_text gr_config_node_texts[GR_SETTING_COUNT] = {
    [GR_SETTING_NAME] =
        {
            .initial = "none (required)",
            .effect = "Identifies the node. The name must be unique in the cluster. An initial "
                      "member uses the name on its `member` line in the cluster file.",
            .when = "Set it before the first start. The data directory records the name, and the "
                    "node refuses to start under another.",
        },
    [GR_SETTING_DATA] =
        {
            .initial = "none (required)",
            .effect = "The directory for the node's store, cluster metadata and audit events. It "
                      "is created if necessary, and must not contain unrelated files at the first "
                      "start. Only one process can use it at a time.",
            .when = "Set it before the first start. To move the directory, stop the node first.",
            .page = "deployment.md",
        },
    [GR_SETTING_CLUSTER] =
        {
            .initial = "the file `cluster` in the data directory",
            .effect = "The path of the cluster file. `gramme tls init` and a join token create "
                      "the file if it does not exist.",
            .when = "Set it if you write the cluster file yourself or keep it outside the data "
                    "directory.",
        },
    [GR_SETTING_RESP] =
        {
            .effect = "The address on which the node accepts Redis clients and `gramme` commands. "
                      "When this is not set, the node listens on its advertised address "
                      "(`announce_resp`) and uses the default only if it has none. A new node "
                      "that joins with a token uses the local address from which it reached the "
                      "cluster, with the default port.\n\n"
                      "A node that listens beyond loopback needs a certificate and a user with a "
                      "password, unless `insecure` is set.",
            .when = "Set it to use another interface or port. A wildcard address such as "
                    "`0.0.0.0:7379` needs an advertised address, from `announce_resp` or the "
                    "cluster file.",
            .page = "deployment.md",
        },
    [GR_SETTING_HTTP] =
        {
            .effect = "The address of the HTTP API, the metrics and the console. `off` disables "
                      "them. The port has the TLS rules and the users of the Redis port.\n\n"
                      "When this is not set, the node listens on the address of its Redis port, "
                      "with port 7370. It skips that port with a warning if the port is in use, "
                      "or if an address of any member has it. An address that is set must be "
                      "available, or the node does not start.",
            .when =
                "Set it when several nodes share a host, or to serve HTTP on another interface.",
            .page = "reference/http-api.md",
        },
    [GR_SETTING_RESP_CLUSTER] =
        {
            .effect = "The address on which the node accepts Redis Cluster clients. `off` disables "
                      "it. The port has the TLS rules and the users of the Redis port.\n\n"
                      "When this is not set, the node listens on the address of its Redis port, "
                      "with port 7380. It skips that port with a warning if the port is in use, "
                      "or if an address of any member has it. An address that is set must be "
                      "available, or the node does not start.",
            .when = "Set it when several nodes share a host.",
            .page = "clients.md",
        },
    [GR_SETTING_PEER] =
        {
            .effect = "The address on which the node accepts connections from other nodes. When "
                      "this is not set, the address is chosen as for `resp`, starting with "
                      "`announce_peer`.",
            .when = "Set it to use another interface or port. A wildcard address such as "
                    "`0.0.0.0:7390` needs an advertised address, from `announce_peer` or the "
                    "cluster file.",
            .page = "deployment.md",
        },
    [GR_SETTING_JOIN] =
        {
            .effect = "Connects the node to a running cluster. A token from `gramme token create` "
                      "fetches the cluster file, the CA and the users. A node that already has "
                      "the cluster file can instead list the peer addresses of any members, and "
                      "authenticates with the cluster secret. A new node serves requests "
                      "immediately, but owns no data until `gramme cluster join` is committed.",
            .when = "Set it for the first start of a new node. Later starts use the cluster "
                    "metadata in the data directory, and a used token may stay in the "
                    "configuration.\n\n"
                    "Set it again when a node that is not in the cluster file starts with an "
                    "empty data directory, or when a node has missed a complete CA rotation.",
            .page = "membership.md",
        },
    [GR_SETTING_HOST] =
        {
            .initial = "the node's `member` line in the cluster file, else the value from its last "
                       "start, else the hostname",
            .effect = "Names the machine that the node runs on. The replicas of a key are spread "
                      "over sites, then racks, then hosts. Nodes with the same `host` count as "
                      "one clock when the cluster computes its time. The name is also included in "
                      "the certificate that the cluster CA issues.",
            .when = "Set it before the node joins if the hostname does not identify the physical "
                    "machine, as in a container.",
            .page = "expiry.md",
        },
    [GR_SETTING_RACK] =
        {
            .initial = "the node's `member` line in the cluster file, else the value from its last "
                       "start, else none",
            .effect = "Names the rack of the node's host. Within a site, the replicas of a key "
                      "are spread over as many racks as possible.",
            .when = "Set it before the node joins if several hosts share a power supply or "
                    "switch. For a node that is already in the ring, use `gramme cluster "
                    "move-site`.",
            .page = "data-centers.md",
        },
    [GR_SETTING_SITE] =
        {
            .initial = "the node's `member` line in the cluster file, else the value from its last "
                       "start, else none",
            .effect = "Names the node's site (data center or availability zone). The replicas of "
                      "a key are spread over as many sites as possible. The quorums `local` and "
                      "`each` count replicas per site.",
            .when = "Set it before the node joins if the cluster spans several sites. For a node "
                    "that is already in the ring, use `gramme cluster move-site`.",
            .page = "data-centers.md",
        },
    [GR_SETTING_WEIGHT] =
        {
            .effect = "The weight that the node gets when `gramme cluster join` is run without "
                      "one. A node owns partitions in proportion to its weight. An initial member "
                      "takes its weight from the cluster file.",
            .when = "Set it before the node joins if nodes differ in capacity. For a node that is "
                    "already in the ring, use `gramme cluster weight`.",
            .page = "membership.md",
        },
    [GR_SETTING_ANNOUNCE_PEER] =
        {
            .initial =
                "the node's `member` line in the cluster file, else `peer` if that is set, else "
                "the value from its last start, else the default of `peer`",
            .effect = "The address that other nodes use to connect to this node. It has at most "
                      "63 bytes and cannot be a wildcard address.",
            .when = "Set it together with `peer` if the node is behind address translation (NAT "
                    "or container port mapping) or listens on a wildcard address.",
            .page = "deployment.md",
        },
    [GR_SETTING_ANNOUNCE_RESP] =
        {
            .initial =
                "the node's `member` line in the cluster file, else `resp` if that is set, else "
                "the value from its last start, else the default of `resp`",
            .effect = "The client address that the cluster reports for this node. Commands that "
                      "query every node, such as `gramme status`, connect to it. It has at most "
                      "63 bytes and cannot be a wildcard address.",
            .when = "Set it together with `resp` if the node is behind address translation (NAT "
                    "or container port mapping) or listens on a wildcard address.",
            .page = "deployment.md",
        },
    [GR_SETTING_ANNOUNCE_RESP_CLUSTER] =
        {
            .initial =
                "the port of `resp_cluster`, on the host of the advertised client address. If "
                "`resp_cluster` names a host and `announce_resp` is not set, that host",
            .effect =
                "The address that the slot map and `MOVED` replies give for this node. It has "
                "at most 63 bytes and cannot be a wildcard address.",
            .when = "Set it if Redis Cluster clients reach the node through address translation "
                    "(NAT or container port mapping).",
            .page = "clients.md",
        },
    [GR_SETTING_ENGINE] =
        {
            .effect = "Selects the storage engine. `rocksdb` stores data on disk. `memory` keeps "
                      "data only in the process, so the node starts with an empty store after "
                      "every restart.",
            .when = "Use `memory` for tests only. The data directory records the engine, and the "
                    "node refuses to start with another.",
        },
    [GR_SETTING_INSECURE] =
        {
            .effect = "Allows the node to listen beyond loopback without a certificate and "
                      "without a user that has a password. Remote hosts can then connect in "
                      "plaintext, unless `tls` is `required`. They can also use the `default` "
                      "user while it has no password. `gramme status` prints a warning for such a "
                      "node.",
            .when = "Enable it only on a network where you trust every host.",
            .page = "security.md",
        },
    [GR_SETTING_TLS] =
        {
            .effect = "Controls where plaintext connections are accepted. The client port and the "
                      "peer port both detect TLS from the first byte of a connection. Two nodes "
                      "that both have a certificate always use TLS.\n\n"
                      "- `auto`: plaintext is accepted from loopback, or from anywhere with "
                      "`insecure = yes`.\n"
                      "- `optional`: plaintext is accepted from anywhere. Remote clients can use "
                      "the `default` user while it has no password.\n"
                      "- `required`: plaintext is refused, even from loopback.\n"
                      "- `off`: TLS is disabled. Listening beyond loopback requires `insecure = "
                      "yes`.",
            .when = "Use `optional` while you migrate a running cluster to TLS. Use `required` if "
                    "local connections must be encrypted too.",
            .page = "security.md",
        },
    [GR_SETTING_TLS_CERT] =
        {
            .effect =
                "A PEM certificate from your own CA, used instead of one from the cluster "
                "CA. It requires `tls_key` and `tls_ca`. The certificate must be valid for "
                "`serverAuth` and `clientAuth`. It must contain the node's name or the host "
                "of its peer address, and every name that clients connect to.\n\n"
                "The node reloads the three files when they change and on SIGHUP, without closing connections. If they are "
                "invalid, the node logs the error and keeps the current certificate. Gramme "
                "does not renew this certificate, and warns before it expires.",
            .when = "Set it if your organization issues its own certificates. `gramme tls init` "
                    "then creates only the first user.",
            .page = "security.md",
        },
    [GR_SETTING_TLS_KEY] =
        {
            .effect = "The PEM private key for `tls_cert`.",
            .when = "Set it together with `tls_cert`.",
            .page = "security.md",
        },
    [GR_SETTING_TLS_CA] =
        {
            .effect = "The PEM certificates of the CAs that this node trusts when it verifies "
                      "other nodes.",
            .when = "Set it together with `tls_cert`. To change CAs, first put both the old and "
                    "the new CA in this file on every node. The cluster CA can be one of the two.",
            .page = "security.md",
        },
    [GR_SETTING_TLS_CLIENT_PORT_CERT] =
        {
            .effect =
                "A PEM certificate, followed by its chain, that the node presents to clients. "
                "Other nodes still receive the certificate from the cluster CA or from `tls_cert`. "
                "It requires `tls_client_port_key`. It must be valid for `serverAuth`, and needs neither "
                "`clientAuth` nor `tls_ca`. It is reloaded like `tls_cert`.",
            .when = "Set it to serve clients with a certificate from a public CA.",
            .page = "security.md",
        },
    [GR_SETTING_TLS_CLIENT_PORT_KEY] =
        {
            .effect = "The PEM private key for `tls_client_port_cert`.",
            .when = "Set it together with `tls_client_port_cert`.",
            .page = "security.md",
        },
    [GR_SETTING_TLS_MIN_VERSION] =
        {
            .effect = "The oldest TLS version on the Redis, Redis Cluster and HTTP ports. TLS 1.2 "
                      "uses only ECDHE with AES-GCM or ChaCha20, and keeps one key for the whole "
                      "connection. Nodes always use TLS 1.3 with each other.",
            .when = "Set it to 1.2 for a client or proxy that does not offer TLS 1.3.",
            .page = "security.md",
        },
    [GR_SETTING_TLS_NAMES] =
        {
            .effect = "Additional names for the certificate that the cluster CA issues to this "
                      "node. The certificate always contains the node's name, its `host`, its two "
                      "addresses and loopback. A certificate from `tls_cert` is not changed. "
                      "An HTTP listener on loopback also accepts these names as the `Host`.",
            .when = "Add the name of a load balancer, or any other name that clients connect to.",
            .page = "security.md",
        },
    [GR_SETTING_TLS_LIFETIME] =
        {
            .effect = "The lifetime of the certificate that the cluster CA issues to this node. "
                      "The node generates a new key and certificate at startup and after each "
                      "third of the lifetime. Neither is written to disk. The certificate "
                      "tolerates up to 30 days of clock skew.",
            .when = "Lower it if your security policy requires more frequent key rotation.",
            .page = "security.md",
        },
    [GR_SETTING_AUDIT_LOG] =
        {
            .effect = "A file to which the node appends each audit event as a line of JSON. The "
                      "file is reopened for every event, so logrotate can rename it. The node "
                      "does not start if the file is not writable. `gramme audit` works without "
                      "this setting.",
            .when = "Set it to ship audit events to a log collector, or to keep more than the "
                    "recent events that the node retains.",
            .page = "security.md",
        },
    [GR_SETTING_MAXCLIENTS] =
        {
            .effect = "The maximum number of client connections. Further connections get `ERR max "
                      "number of clients reached`. Loopback clients can always use 16 "
                      "connections, regardless of the number of remote clients. If the open-file "
                      "limit is too low and cannot be raised, the node uses a lower maximum and "
                      "logs a warning.",
            .when = "Raise it if the connection pools of your applications need more. Raise the "
                    "open-file limit (`ulimit -n`) with it.",
        },
    [GR_SETTING_CACHE] =
        {
            .initial = "or a 64th of the memory if that is more; proportionally less with under "
                       "1 GiB of memory",
            .effect = "The size of the storage engine's block cache, which holds data recently "
                      "read from disk.",
            .when = "Raise it if frequently used values are read from disk.",
            .page = "sizing.md",
        },
    [GR_SETTING_HEADER_CACHE] =
        {
            .initial = "for each GiB of memory of the machine, container or service",
            .effect = "The memory of the record cache. It holds the metadata of keys, and values "
                      "and collections of up to 4 KiB. When it is full, values are evicted before "
                      "metadata. A hit avoids a read from the store.",
            .when = "Raise it if the keys in active use do not fit. Lower it if several nodes "
                    "share a machine, because each computes its default from the whole memory.",
            .page = "sizing.md",
        },
    [GR_SETTING_READ_TIMEOUT] =
        {
            .effect = "How long a read waits for its quorum while none of the awaited replicas "
                      "sends anything. The read then fails with `TRYAGAIN`. While those replicas "
                      "remain active, it waits for up to ten times as long. The `TIMEOUT` option "
                      "of a GR command replaces this setting with a strict limit.",
            .when = "Raise it if replicas are far apart, for example in different regions.",
            .page = "errors.md",
        },
    [GR_SETTING_WRITE_TIMEOUT] =
        {
            .effect = "How long a write waits for its quorum while none of the awaited replicas "
                      "sends anything. The write then fails with `INCOMPLETE` or `NOREPLICAS`, "
                      "and may still take effect. While those replicas remain active, it waits "
                      "for up to ten times as long. The `TIMEOUT` option of a GR command replaces "
                      "this setting with a strict limit. Hinted handoff and anti-entropy derive "
                      "their timeouts from this setting.",
            .when = "Raise it if replicas are far apart, for example in different regions.",
            .page = "errors.md",
        },
    [GR_SETTING_HTTP_TIMEOUT] =
        {
            .effect = "A request must arrive within this time, plus one second for every 16 KiB "
                      "of it, or it gets status 408. A client that reads nothing of a response "
                      "for this time is disconnected. Idle connections stay open.",
            .when = "Raise it for clients on very slow networks, or that pause during a listing.",
        },
    [GR_SETTING_FAILOVER_TIMEOUT] =
        {
            .effect =
                "How long a peer may leave a ping unanswered before this node treats it as "
                "unreachable and routes commands to the key's next owner. The time is "
                "doubled for peers at another site. While the other peers answer late too, up "
                "to twice this time is added. It is also how long a plain write waits "
                "for a locked key, and how long an unacknowledged write waits for a slow "
                "owner before it uses a fallback node. Routine pings to a peer that has "
                "recovered from a silence do not count.",
            .when = "Raise it if healthy nodes pause for longer, or if the round-trip time "
                    "between nodes is close to it: after a needless failover, two nodes can "
                    "coordinate the same key. Lower it to shorten the delay that a frozen node "
                    "causes.",
            .page = "consistency.md",
        },
    [GR_SETTING_EXCHANGE_INTERVAL] =
        {
            .effect = "The interval at which anti-entropy checks each peer. A check compares one "
                      "hash of the version vectors of all shared partitions, so it is cheap when "
                      "the replicas are in sync.",
            .when = "Lower it, together with `exchange_grace`, to detect differences between "
                    "replicas sooner.",
        },
    [GR_SETTING_EXCHANGE_GRACE] =
        {
            .effect =
                "How long anti-entropy waits after it detects a difference, because the "
                "cause is usually a write in flight. Keys are compared and repaired only if "
                "the peer is still behind after this time. Partition transfers, and the comparison with a peer that has just reconnected, do not wait.",
            .when = "Lower it, together with `exchange_interval`, to repair differences sooner. A "
                    "value below the replication delay causes unnecessary comparisons.",
        },
    [GR_SETTING_SCRUB_INTERVAL] =
        {
            .effect = "The time over which the node reads its whole store to detect silent "
                      "corruption, and compares every partition with the other owners. The work "
                      "is spread over the interval.",
            .when = "Lower it to detect silent corruption sooner. Raise it to reduce background "
                    "disk reads. `gramme repair scrub` starts a scan immediately.",
            .page = "troubleshooting.md",
        },
    [GR_SETTING_HORIZON_INTERVAL] =
        {
            .effect = "The interval between rounds of version-vector pruning. Each restart of a "
                      "node creates an incarnation, which lengthens causal contexts. Pruning "
                      "removes old incarnations, and needs an answer from every member.",
            .when = "Lower it if nodes restart often and contexts should shrink sooner.",
        },
    [GR_SETTING_REQUESTS_MAX] =
        {
            .effect = "The maximum number of requests in flight. Client requests can use half of "
                      "it; the rest is reserved for requests from other nodes. Further client "
                      "requests wait in a queue, for at most `queue_wait_max`.",
            .when = "Raise it if requests queue while the CPU and disk are not saturated, as can "
                    "happen with distant replicas.",
        },
    [GR_SETTING_MEMORY_MAX] =
        {
            .initial = "or proportionally less with under 1 GiB of memory",
            .effect = "The memory for requests in flight. Client requests can use half of it; the "
                      "rest is reserved for requests from other nodes. Up to 128 small client "
                      "requests can use another quarter, so that one large write does not stop "
                      "them. Further client requests "
                      "wait in a queue, for at most `queue_wait_max`. This does not limit the "
                      "stored data or the total memory of the process.",
            .when = "Raise it, together with `client_memory`, if many large requests run "
                    "concurrently.",
            .page = "sizing.md",
        },
    [GR_SETTING_HINT_BYTES_MAX] =
        {
            .effect = "The maximum total size of the hints that this node stores for unreachable "
                      "nodes. At the limit, the node refuses new hints and the coordinator tries "
                      "other fallback nodes. Stored hints are never dropped and do not expire.",
            .when = "Raise it if `hints_refused` in `INFO` grows during outages and the disk has "
                    "space.",
            .page = "monitoring.md",
        },
    [GR_SETTING_DISK_RESERVE] =
        {
            .initial =
                "and up to 2gb with more than 8 GiB of memory; at most a tenth of the volume",
            .effect =
                "The free disk space that the node keeps for deletes and compactions. Below "
                "it, the node refuses writes that add data, and other nodes take them. "
                "Reads, deletes, flushes and expiry continue, and writes resume when space "
                "returns. A reserve below 2 GiB also limits the storage engine's memtables and "
                "files. `0b` turns the reserve off; a full disk then also stops deletes.",
            .when = "Raise it if other programs write to the same volume.",
            .page = "sizing.md",
        },
    [GR_SETTING_CLIENT_MEMORY] =
        {
            .initial = "or proportionally less with under 1 GiB of memory",
            .effect = "The memory for buffered commands, queued requests, and partial or unsent "
                      "replies, across all client connections. A pipeline that a client sends "
                      "before it reads any reply must fit in it. Above the limit, the node pauses "
                      "the connections that hold buffers, and serves the others. A client that "
                      "then leaves its replies unread, or blocks the long commands of others, for "
                      "5 seconds is disconnected.",
            .when = "Raise it, together with `memory_max`, if many large requests run "
                    "concurrently.",
            .page = "sizing.md",
        },
    [GR_SETTING_IO_THREADS] =
        {
            .initial = "or 0 with fewer than four available cores",
            .effect =
                "The number of threads that read, write and encrypt client connections. With 0, the event loop does this itself. Commands and connections between nodes always run on the event loop. The default takes the CPU affinity and cgroup CPU quotas into account.",
            .when =
                "Raise it if a thread named `gramme-io` uses a whole core, which is most likely with TLS. Set it to 0 if other programs keep the cores busy.",
            .page = "sizing.md",
        },
    [GR_SETTING_QUEUE_WAIT_MAX] =
        {
            .effect =
                "How long a request may wait before it starts. A request that has waited "
                "longer fails with `BUSY` and has no effect. A request with a `TIMEOUT` "
                "option waits for at most half of that timeout. Without that option, a pipeline "
                "or a command with several keys is not refused for its time in the queue.",
            .when = "Lower it if clients time out sooner: for example, use `250ms` for clients "
                    "that give up after one second. Keep it well below the timeout of a library "
                    "that retries commands (3 seconds in go-redis and Redisson) if a command such "
                    "as `APPEND` must not run twice. Lowering it does not help with small cached "
                    "reads, because rejecting one costs as much as answering it.",
            .page = "errors.md",
        },
    [GR_SETTING_BACKGROUND_TARGET] =
        {
            .effect =
                "Scales the delay that background work, such as repair and rebalancing, may add to "
                "requests. On a busy node it may raise their mean latency by an eightieth of this time, and under "
                "a light load by up to a fifth. An eighth of the latency without background work is added to that.",
            .when = "Lower it if background work slows down requests. Raise it if repair or "
                    "rebalancing takes too long.",
            .page = "monitoring.md",
        },
    [GR_SETTING_FRAME_VERSION] =
        {
            .effect =
                "The highest peer protocol version that this node offers. When all members "
                "support a newer version, the cluster switches to it permanently, and "
                "releases without that version can no longer open the data. The values 3 to 6 are "
                "accepted with a warning and treated as 7.",
            .when = "During a rolling upgrade, set the previous version on one upgraded node to "
                    "keep a downgrade possible. Remove the setting "
                    "to complete the upgrade.",
            .page = "upgrade.md",
        },
    [GR_SETTING_LOG_LEVEL] =
        {
            .effect = "The lowest severity that the node writes to its log on standard error.",
            .when = "Use `debug` to diagnose a problem, or `warn` to log only problems.",
        },
    [GR_SETTING_LOG_FORMAT] =
        {
            .effect = "With `text`, a line has the local time, the level and the message. With "
                      "`json`, it is an object with the fields `time`, `level`, `node` and "
                      "`message`.",
            .when = "Use `json` if a log collector parses the lines.",
            .page = "monitoring.md",
        },
    [GR_SETTING_SLOWLOG_THRESHOLD] =
        {
            .effect =
                "Commands that take at least this long appear in `SLOWLOG GET`. The time "
                "includes the wait for replicas and for the disk. `0ms` disables the slow log.",
            .when = "Set it above the usual latency of a write, which is higher across sites.",
            .page = "monitoring.md",
        },
    [GR_SETTING_DEMO_CONTROL] =
        {
            .effect = "The socket through which the console kills and starts nodes, and creates "
                      "network partitions. With this setting, the default HTTP port is the Redis "
                      "port minus 9, and the default Redis Cluster port is the Redis port plus 1.",
            .when = "`gramme demo` sets it. Do not set it yourself.",
        },
    [GR_SETTING_DEMO] =
        {
            .effect = "Enables the `GR.LINK` command, which cuts and restores this node's "
                      "connections to other nodes. `gramme demo` uses it to simulate network "
                      "partitions.",
            .when = "Enable it only in test clusters.",
        },
};
