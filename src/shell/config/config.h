// Node settings. They come from a file (lines.h), then from GRAMME_KEY variables, then from flags. The
// later source wins, and each value records its origin.
//
// wire/param.h parses the values. Every error is one sentence that begins with the origin, such as
// "gramme.conf:7: ", and says what is allowed.
#ifndef GR_SHELL_CONFIG_H
#define GR_SHELL_CONFIG_H

#include "base/base.h"
#include "base/error.h"
#include "wire/param.h"

// X(symbol, name, type, default, summary). config.c defines the types. Each setting needs a section
// in docs/reference/configuration.md.
#define GR_SETTINGS(X)                                                                             \
    X(NAME, "name", LABEL, "", "name of this node, unique in the cluster")                         \
    X(DATA, "data", PATH, "", "data directory of this node")                                       \
    X(CLUSTER, "cluster", FILE_PATH, "",                                                           \
        "path of the cluster file (default: in the data directory)")                               \
    X(RESP, "resp", ADDRESS, "127.0.0.1:7379", "listen address for Redis clients")                 \
    X(PEER, "peer", ADDRESS, "127.0.0.1:7390", "listen address for other nodes")                   \
    X(HTTP, "http", ADDRESS_OR_OFF, "127.0.0.1:7370", "listen address for HTTP clients, or off")   \
    X(RESP_CLUSTER, "resp_cluster", ADDRESS_OR_OFF, "127.0.0.1:7380",                              \
        "listen address for Redis Cluster clients, or off")                                        \
    X(JOIN, "join", JOIN_LIST, "", "join token, or comma-separated peer addresses of members")     \
    X(HOST, "host", LABEL, "", "host label for replica placement (default: the hostname)")         \
    X(RACK, "rack", LABEL, "", "rack label for replica placement")                                 \
    X(SITE, "site", LABEL, "", "data center or availability zone")                                 \
    X(WEIGHT, "weight", RANGE(INTEGER, 1, 1000), "1", "relative share of the partitions")          \
    X(ANNOUNCE_PEER, "announce_peer", ADDRESS, "", "peer address advertised to other nodes")       \
    X(ANNOUNCE_RESP, "announce_resp", ADDRESS, "",                                                 \
        "client address advertised to other nodes and tools")                                      \
    X(ANNOUNCE_RESP_CLUSTER, "announce_resp_cluster", ADDRESS, "",                                 \
        "address advertised to Redis Cluster clients")                                             \
    X(ENGINE, "engine", CHOICE("rocksdb memory"), "rocksdb", "storage engine")                     \
    X(INSECURE, "insecure", BOOLEAN, "no", "allow remote connections without TLS or a password")   \
    X(TLS, "tls", CHOICE("auto optional required off"), "auto",                                    \
        "TLS mode: where plaintext connections are accepted")                                      \
    X(TLS_CERT, "tls_cert", FILE_PATH, "", "node certificate from an external CA")                 \
    X(TLS_KEY, "tls_key", FILE_PATH, "", "private key for tls_cert")                               \
    X(TLS_CA, "tls_ca", FILE_PATH, "", "CAs that issued the other nodes' certificates")            \
    X(TLS_CLIENT_PORT_CERT, "tls_client_port_cert", FILE_PATH, "",                                 \
        "separate certificate for clients")                                                        \
    X(TLS_CLIENT_PORT_KEY, "tls_client_port_key", FILE_PATH, "",                                   \
        "private key for tls_client_port_cert")                                                    \
    X(TLS_MIN_VERSION, "tls_min_version", CHOICE("1.2 1.3"), "1.3",                                \
        "oldest TLS version that the client ports accept")                                         \
    X(TLS_NAMES, "tls_names", HOST_LIST, "",                                                       \
        "additional names in the certificate issued by the cluster CA")                            \
    X(TLS_LIFETIME, "tls_lifetime", RANGE(DURATION, 5000, 31536000000), "2160h",                   \
        "lifetime of the certificate issued by the cluster CA")                                    \
    X(AUDIT_LOG, "audit_log", FILE_OR_OFF, "", "file that receives audit events as JSON lines")    \
    X(MAXCLIENTS, "maxclients", RANGE(INTEGER, 1, 1000000), "10000",                               \
        "maximum number of client connections")                                                    \
    X(CACHE, "cache", RANGE(SIZE, 1 << 20, (int64_t)1 << 40), "64mb",                              \
        "size of the storage engine's block cache")                                                \
    X(HEADER_CACHE, "header_cache", OFF_OR(SIZE, 1, (int64_t)1 << 40), "128mb",                    \
        "size of the record cache")                                                                \
    X(READ_TIMEOUT, "read_timeout", RANGE(DURATION, 1, 60000), "500ms",                            \
        "time a read waits for unresponsive replicas")                                             \
    X(WRITE_TIMEOUT, "write_timeout", RANGE(DURATION, 1, 60000), "2s",                             \
        "time a write waits for unresponsive replicas")                                            \
    X(HTTP_TIMEOUT, "http_timeout", RANGE(DURATION, 1000, 3600000), "30s",                         \
        "time for an HTTP request to arrive, and for its response to be read")                     \
    X(FAILOVER_TIMEOUT, "failover_timeout", RANGE(DURATION, 10, 60000), "250ms",                   \
        "time after which a silent peer is treated as unreachable")                                \
    X(EXCHANGE_INTERVAL, "exchange_interval", RANGE(DURATION, 10, 86400000), "10s",                \
        "interval between anti-entropy checks of each peer")                                       \
    X(EXCHANGE_GRACE, "exchange_grace", RANGE(DURATION, 1, 86400000), "10s",                       \
        "time replicas may differ before anti-entropy repairs them")                               \
    X(SCRUB_INTERVAL, "scrub_interval", RANGE(DURATION, 1000, 8640000000), "24h",                  \
        "duration of one full background scan for corruption")                                     \
    X(HORIZON_INTERVAL, "horizon_interval", RANGE(DURATION, 1000, 86400000), "10m",                \
        "interval between prunings of old node incarnations from causal contexts")                 \
    X(REQUESTS_MAX, "requests_max", RANGE(INTEGER, 16, 1000000), "10000",                          \
        "maximum number of requests in flight")                                                    \
    X(MEMORY_MAX, "memory_max", RANGE(SIZE, 32 << 20, (int64_t)1 << 40), "256mb",                  \
        "memory limit for requests in flight")                                                     \
    X(HINT_BYTES_MAX, "hint_bytes_max", RANGE(SIZE, 0, (int64_t)1 << 50), "1gb",                   \
        "maximum size of the hints stored for unreachable nodes")                                  \
    X(DISK_RESERVE, "disk_reserve", OFF_OR(SIZE, 1, (int64_t)1 << 40), "1gb",                      \
        "free disk space below which the node stores no new data")                                 \
    X(CLIENT_MEMORY, "client_memory", RANGE(SIZE, 64 << 20, (int64_t)1 << 40), "256mb",            \
        "memory limit for the command and reply buffers of all clients")                           \
    X(IO_THREADS, "io_threads", RANGE(INTEGER, 0, GR_IO_THREADS_MAX), "1",                         \
        "number of threads for client sockets and their TLS")                                      \
    X(QUEUE_WAIT_MAX, "queue_wait_max", RANGE(DURATION, 1, 60000), "2s",                           \
        "maximum queueing time before a request fails with BUSY")                                  \
    X(BACKGROUND_TARGET, "background_target", RANGE(DURATION, 1, 60000), "50ms",                   \
        "scale of the delay that background work may add to requests")                             \
    X(FRAME_VERSION, "frame_version", RANGE(INTEGER, GR_FRAME_VERSION_MIN, GR_FRAME_VERSION), "9", \
        "highest peer protocol version that this node uses")                                       \
    X(LOG_LEVEL, "log_level", CHOICE("error warn info debug"), "info",                             \
        "minimum severity of log messages")                                                        \
    X(LOG_FORMAT, "log_format", CHOICE("text json"), "text", "format of log lines")                \
    X(SLOWLOG_THRESHOLD, "slowlog_threshold", OFF_OR(DURATION, 1, 3600000), "50ms",                \
        "duration from which a command enters the slow log")                                       \
    X(DEMO, "demo", BOOLEAN, "no", "enable GR.LINK, which simulates network partitions")           \
    X(DEMO_CONTROL, "demo_control", FILE_PATH, "", "control socket of the demo that runs this node")

enum gr_setting {
#define X(symbol, ...) GR_SETTING_##symbol,
    GR_SETTINGS(X)
#undef X
        GR_SETTING_COUNT
};

enum { GR_CONFIG_TEXT_MAX = 1024, GR_CONFIG_ORIGIN_MAX = 256, GR_WHY_BYTES = 512 };
enum { GR_CONFIG_HOSTS_BYTES_MAX = 700 };

// The origin of the settings that a join token has determined.
#define GR_ORIGIN_TOKEN "the token"

struct gr_config_value {
    char text[GR_CONFIG_TEXT_MAX];     // as written; a choice and `off` in their usual spelling
    int64_t number;                    // see enum gr_param_type
    char origin[GR_CONFIG_ORIGIN_MAX]; // "default", "gramme.conf:7", "GRAMME_CACHE", "--cache"
};

// About 20 KB; owns nothing else.
struct gr_config {
    char file[GR_CONFIG_TEXT_MAX]; // the last file that was read, or ""
    char strange[GR_WHY_BYTES];    // variables GRAMME_... that are no settings, or ""
    int argc;                      // with argv: the flags of gr_config_load, borrowed
    char *const *argv;
    struct gr_config_value value[GR_SETTING_COUNT];
};

const struct gr_param *gr_setting_info(enum gr_setting setting);
// True: SIGHUP applies a change of the setting.
bool gr_setting_reloads(enum gr_setting setting);

// Every setting at its default.
void gr_config_init(struct gr_config *config);
// The same for a machine or container with that many bytes of memory.
void gr_config_init_for(struct gr_config *config, uint64_t memory);

// Each of these changes the settings that it finds; on failure those before the fault are changed
// and ret_why (why_size bytes; GR_WHY_BYTES is enough) holds the sentence. GR_ERR_INVALID, or
// GR_ERR_NOT_FOUND and GR_ERR_IO when a file cannot be read.
[[nodiscard]] enum gr_err gr_config_set(struct gr_config *config, const char *name,
    const char *text, const char *origin, char *ret_why, size_t why_size);
// Settings from a file. A key that stands there twice is an error that names both lines.
[[nodiscard]] enum gr_err gr_config_read_file(
    struct gr_config *config, const char *path, char *ret_why, size_t why_size);
// GRAMME_KEY variables of `environment` (NULL at its end). GRAMME_CONFIG is not a setting and is
// skipped. Others write into that name space too: Kubernetes and Docker's links name variables
// after every service, so that one called `gramme` brings GRAMME_PORT and more. What is no setting
// is left out and named in config->strange.
[[nodiscard]] enum gr_err gr_config_read_environment(
    struct gr_config *config, char *const *environment, char *ret_why, size_t why_size);
// The flags of flags.h. A boolean may also have its value in the next word, and means yes without
// one. Everything in argv[0..argc) must be a setting; --config FILE is skipped.
[[nodiscard]] enum gr_err gr_config_read_flags(
    struct gr_config *config, int argc, char *const *argv, char *ret_why, size_t why_size);
// All of it in rising order: defaults, the file that --config or GRAMME_CONFIG names (if any), the
// environment, the flags. argv[0] is the first flag, not the program.
[[nodiscard]] enum gr_err gr_config_load(struct gr_config *config, int argc, char *const *argv,
    char *const *environment, char *ret_why, size_t why_size);

// The address of a PLACES list whose turn it is, from 0. False: there are not so many.
bool gr_config_place(const char *list, uint32_t turn, char ret[GR_CONFIG_TEXT_MAX]);

const char *gr_config_text(const struct gr_config *config, enum gr_setting setting);
int64_t gr_config_number(const struct gr_config *config, enum gr_setting setting);
bool gr_config_flag(const struct gr_config *config, enum gr_setting setting);
bool gr_config_is(const struct gr_config *config, enum gr_setting setting, const char *text);
// Other machines are treated as this one is (guard-1).
bool gr_config_is_lenient(const struct gr_config *config);
// It has the letters of a name of the DNS, or of an address.
bool gr_config_is_host(const char *text);
// Others could reach a node there: it does not mean all addresses of its machine. Else GR_ERR_INVALID, and what to set.
[[nodiscard]] enum gr_err gr_config_check_address(
    enum gr_setting setting, const char *text, char *ret_why, size_t why_size);
// Names the cluster file in the data directory, if no other is named.
void gr_config_find_cluster(struct gr_config *config);
// A span as a span.
struct gr_span gr_config_span(const struct gr_config *config, enum gr_setting setting);
const char *gr_config_origin(const struct gr_config *config, enum gr_setting setting);

#endif
