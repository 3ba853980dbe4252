// Settings: flat `key = value`, from a file, then GRAMME_KEY variables, then --key flags; the later
// wins, and each value remembers where it came from.
//
// A size is a number with b, kb, mb, gb or tb (1024 each); a span is a number with ms, s, m or h; a
// flag is yes or no. Words and units may be in capitals. Of a file see lines.h. Every error is one
// sentence that begins with the place ("gramme.conf:7: ") and says what is allowed.
#ifndef GR_SHELL_CONFIG_H
#define GR_SHELL_CONFIG_H

#include "base/base.h"
#include "base/error.h"

enum gr_config_kind {
    GR_CONFIG_PATH,   // a file or directory
    GR_CONFIG_WORD,   // a name: up to GR_NAME_BYTES_MAX printable letters, without spaces
    GR_CONFIG_LISTEN, // host:port, a host with colons in brackets; port 0 is not allowed
    GR_CONFIG_PLACES, // several of these, with commas between; or a token
    GR_CONFIG_HOSTS,  // names and addresses without a port, with commas between
    GR_CONFIG_CHOICE, // one of the words in `choices`
    GR_CONFIG_FLAG,   // yes or no; or true, on, 1, false, off, 0
    GR_CONFIG_COUNT,  // a whole number
    GR_CONFIG_SIZE,   // bytes
    GR_CONFIG_SPAN,   // milliseconds
};

// symbol, name, kind, default, least, most, choices, help. Each needs a section in configuration.md.
#define GR_SETTINGS(X)                                                                             \
    X(NAME, "name", WORD, "", 0, 0, "", "name of this node, unique in the cluster")                \
    X(DATA, "data", PATH, "", 0, 0, "", "data directory of this node")                             \
    X(CLUSTER, "cluster", PATH, "", 0, 0, "",                                                      \
        "path of the cluster file (default: in the data directory)")                               \
    X(RESP, "resp", LISTEN, "127.0.0.1:7379", 0, 0, "", "listen address for Redis clients")        \
    X(PEER, "peer", LISTEN, "127.0.0.1:7390", 0, 0, "", "listen address for other nodes")          \
    X(HTTP, "http", LISTEN, "127.0.0.1:7370", 0, 0, "off",                                         \
        "listen address for HTTP clients, or off")                                                 \
    X(RESP_CLUSTER, "resp_cluster", LISTEN, "127.0.0.1:7380", 0, 0, "off",                         \
        "listen address for Redis Cluster clients, or off")                                        \
    X(JOIN, "join", PLACES, "", 0, 0, "",                                                          \
        "join token, or comma-separated peer addresses of members")                                \
    X(HOST, "host", WORD, "", 0, 0, "",                                                            \
        "host label for replica placement (default: the hostname)")                                \
    X(RACK, "rack", WORD, "", 0, 0, "", "rack label for replica placement")                        \
    X(SITE, "site", WORD, "", 0, 0, "", "data center or availability zone")                        \
    X(WEIGHT, "weight", COUNT, "1", 1, 1000, "", "relative share of the partitions")               \
    X(ANNOUNCE_PEER, "announce_peer", LISTEN, "", 0, 0, "",                                        \
        "peer address advertised to other nodes")                                                  \
    X(ANNOUNCE_RESP, "announce_resp", LISTEN, "", 0, 0, "",                                        \
        "client address advertised to other nodes and tools")                                      \
    X(ANNOUNCE_RESP_CLUSTER, "announce_resp_cluster", LISTEN, "", 0, 0, "",                        \
        "address advertised to Redis Cluster clients")                                             \
    X(ENGINE, "engine", CHOICE, "rocksdb", 0, 0, "rocksdb memory", "storage engine")               \
    X(INSECURE, "insecure", FLAG, "no", 0, 1, "",                                                  \
        "allow remote connections without TLS or a password")                                      \
    X(TLS, "tls", CHOICE, "auto", 0, 0, "auto optional required off",                              \
        "TLS mode: where plaintext connections are accepted")                                      \
    X(TLS_CERT, "tls_cert", PATH, "", 0, 0, "", "node certificate from an external CA")            \
    X(TLS_KEY, "tls_key", PATH, "", 0, 0, "", "private key for tls_cert")                          \
    X(TLS_CA, "tls_ca", PATH, "", 0, 0, "", "CAs that issued the other nodes' certificates")       \
    X(TLS_CLIENT_PORT_CERT, "tls_client_port_cert", PATH, "", 0, 0, "",                            \
        "separate certificate for clients")                                                        \
    X(TLS_CLIENT_PORT_KEY, "tls_client_port_key", PATH, "", 0, 0, "",                              \
        "private key for tls_client_port_cert")                                                    \
    X(TLS_MIN_VERSION, "tls_min_version", CHOICE, "1.3", 0, 0, "1.2 1.3",                          \
        "oldest TLS version that the client ports accept")                                         \
    X(TLS_NAMES, "tls_names", HOSTS, "", 0, 0, "",                                                 \
        "additional names in the certificate issued by the cluster CA")                            \
    X(TLS_LIFETIME, "tls_lifetime", SPAN, "2160h", 5000, 31536000000, "",                          \
        "lifetime of the certificate issued by the cluster CA")                                    \
    X(AUDIT_LOG, "audit_log", PATH, "", 0, 0, "", "file that receives audit events as JSON lines") \
    X(MAXCLIENTS, "maxclients", COUNT, "10000", 1, 1000000, "",                                    \
        "maximum number of client connections")                                                    \
    X(CACHE, "cache", SIZE, "64mb", 1 << 20, (int64_t)1 << 40, "",                                 \
        "size of the storage engine's block cache")                                                \
    X(HEADER_CACHE, "header_cache", SIZE, "128mb", 0, (int64_t)1 << 40, "",                        \
        "size of the record cache")                                                                \
    X(READ_TIMEOUT, "read_timeout", SPAN, "500ms", 1, 60000, "",                                   \
        "time a read waits for unresponsive replicas")                                             \
    X(WRITE_TIMEOUT, "write_timeout", SPAN, "2s", 1, 60000, "",                                    \
        "time a write waits for unresponsive replicas")                                            \
    X(HTTP_TIMEOUT, "http_timeout", SPAN, "30s", 1000, 3600000, "",                                \
        "time for an HTTP request to arrive, and for its response to be read")                     \
    X(FAILOVER_TIMEOUT, "failover_timeout", SPAN, "250ms", 10, 60000, "",                          \
        "time after which a silent peer is treated as unreachable")                                \
    X(EXCHANGE_INTERVAL, "exchange_interval", SPAN, "10s", 10, 86400000, "",                       \
        "interval between anti-entropy checks of each peer")                                       \
    X(EXCHANGE_GRACE, "exchange_grace", SPAN, "10s", 1, 86400000, "",                              \
        "time replicas may differ before anti-entropy repairs them")                               \
    X(SCRUB_INTERVAL, "scrub_interval", SPAN, "24h", 1000, 8640000000, "",                         \
        "duration of one full background scan for corruption")                                     \
    X(HORIZON_INTERVAL, "horizon_interval", SPAN, "10m", 1000, 86400000, "",                       \
        "interval between prunings of old node incarnations from causal contexts")                 \
    X(REQUESTS_MAX, "requests_max", COUNT, "10000", 16, 1000000, "",                               \
        "maximum number of requests in flight")                                                    \
    X(MEMORY_MAX, "memory_max", SIZE, "256mb", 32 << 20, (int64_t)1 << 40, "",                     \
        "memory limit for requests in flight")                                                     \
    X(HINT_BYTES_MAX, "hint_bytes_max", SIZE, "1gb", 0, (int64_t)1 << 50, "",                      \
        "maximum size of the hints stored for unreachable nodes")                                  \
    X(DISK_RESERVE, "disk_reserve", SIZE, "1gb", 0, (int64_t)1 << 40, "",                          \
        "free disk space below which the node stores no new data")                                 \
    X(CLIENT_MEMORY, "client_memory", SIZE, "256mb", 64 << 20, (int64_t)1 << 40, "",               \
        "memory limit for the command and reply buffers of all clients")                           \
    X(IO_THREADS, "io_threads", COUNT, "1", 0, GR_IO_THREADS_MAX, "",                              \
        "number of threads for client sockets and their TLS")                                      \
    X(QUEUE_WAIT_MAX, "queue_wait_max", SPAN, "5s", 1, 60000, "",                                  \
        "maximum queueing time before a request fails with BUSY")                                  \
    X(BACKGROUND_TARGET, "background_target", SPAN, "50ms", 1, 60000, "",                          \
        "scale of the delay that background work may add to requests")                             \
    X(FRAME_VERSION, "frame_version", COUNT, "8", GR_FRAME_VERSION_MIN, GR_FRAME_VERSION, "",      \
        "highest peer protocol version that this node uses")                                       \
    X(LOG_LEVEL, "log_level", CHOICE, "info", 0, 0, "error warn info debug",                       \
        "minimum severity of log messages")                                                        \
    X(LOG_FORMAT, "log_format", CHOICE, "text", 0, 0, "text json", "format of log lines")          \
    X(SLOWLOG_THRESHOLD, "slowlog_threshold", SPAN, "50ms", 0, 3600000, "",                        \
        "duration from which a command enters the slow log")                                       \
    X(DEMO, "demo", FLAG, "no", 0, 1, "", "enable GR.LINK, which simulates network partitions")    \
    X(DEMO_CONTROL, "demo_control", PATH, "", 0, 0, "",                                            \
        "control socket of the demo that runs this node")

enum gr_setting {
#define X(symbol, name, kind, initial, least, most, choices, help) GR_SETTING_##symbol,
    GR_SETTINGS(X)
#undef X
        GR_SETTING_COUNT
};

struct gr_setting_info {
    const char *name;
    enum gr_config_kind kind;
    const char *initial; // the default, as it would be written in a file
    int64_t least, most; // of COUNT, SIZE (bytes) and SPAN (milliseconds)
    const char *choices; // of CHOICE, with spaces between; of LISTEN, a word instead of an address
    const char *help;
};

enum { GR_CONFIG_TEXT_MAX = 1024, GR_CONFIG_ORIGIN_MAX = 256, GR_WHY_BYTES = 512 };
enum { GR_CONFIG_HOSTS_BYTES_MAX = 700 };

// The origin of the settings that a join token has determined.
#define GR_ORIGIN_TOKEN "the token"

struct gr_config_value {
    char text[GR_CONFIG_TEXT_MAX];     // as written; a CHOICE in small letters
    int64_t number;                    // FLAG (0, 1), COUNT, SIZE (bytes), SPAN (milliseconds)
    char origin[GR_CONFIG_ORIGIN_MAX]; // "default", "gramme.conf:7", "GRAMME_CACHE", "--cache"
};

// About 20 KB; owns nothing else.
struct gr_config {
    char file[GR_CONFIG_TEXT_MAX]; // the last file that was read, or ""
    char strange[GR_WHY_BYTES];    // variables GRAMME_... that are no settings, or ""
    char raised[GR_WHY_BYTES];     // one sentence if frame_version was too low, or ""
    int argc;                      // with argv: the flags of gr_config_load, borrowed
    char *const *argv;
    struct gr_config_value value[GR_SETTING_COUNT];
};

const struct gr_setting_info *gr_setting_info(enum gr_setting setting);
// True: SIGHUP applies a change of the setting.
bool gr_setting_reloads(enum gr_setting setting);
// Describes the values that a setting accepts, such as "an integer from 1 to 1000".
void gr_config_allowed(const struct gr_setting_info *info, char *ret, size_t size);
// Formats a COUNT, SIZE or SPAN in the largest unit that divides it, such as "64mb".
void gr_config_format(int64_t number, enum gr_config_kind kind, char *ret, size_t size);

// Every setting at its default.
void gr_config_init(struct gr_config *config);
// The same for a machine or container with that many bytes of memory.
void gr_config_init_for(struct gr_config *config, uint64_t memory);

// Each of these changes the settings that it finds; on failure those before the fault are changed
// and ret_why (why_size bytes; GR_WHY_BYTES is enough) holds the sentence. GR_ERR_INVALID, or
// GR_ERR_NOT_FOUND and GR_ERR_IO when a file cannot be read. A frame_version that a release took
// and this program speaks no more is taken as the lowest that it does: see config->raised.
GR_MUST_USE enum gr_err gr_config_set(struct gr_config *config, const char *name, const char *text,
    const char *origin, char *ret_why, size_t why_size);
// Settings from a file. A key that stands there twice is an error that names both lines.
GR_MUST_USE enum gr_err gr_config_read_file(
    struct gr_config *config, const char *path, char *ret_why, size_t why_size);
// GRAMME_KEY variables of `environment` (NULL at its end). GRAMME_CONFIG is not a setting and is
// skipped. Others write into that name space too: Kubernetes and Docker's links name variables
// after every service, so that one called `gramme` brings GRAMME_PORT and more. What is no setting
// is left out and named in config->strange.
GR_MUST_USE enum gr_err gr_config_read_environment(
    struct gr_config *config, char *const *environment, char *ret_why, size_t why_size);
// `--key value` and `--key=value`; a flag may stand alone (`--insecure`). Underscores may be
// written as dashes. Everything in argv[0..argc) must be a setting; --config FILE is skipped.
GR_MUST_USE enum gr_err gr_config_read_flags(
    struct gr_config *config, int argc, char *const *argv, char *ret_why, size_t why_size);
// All of it in rising order: defaults, the file that --config or GRAMME_CONFIG names (if any), the
// environment, the flags. argv[0] is the first flag, not the program.
GR_MUST_USE enum gr_err gr_config_load(struct gr_config *config, int argc, char *const *argv,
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
GR_MUST_USE enum gr_err gr_config_check_address(
    enum gr_setting setting, const char *text, char *ret_why, size_t why_size);
// Names the cluster file in the data directory, if no other is named.
void gr_config_find_cluster(struct gr_config *config);
// A span as a span.
struct gr_span gr_config_span(const struct gr_config *config, enum gr_setting setting);
const char *gr_config_origin(const struct gr_config *config, enum gr_setting setting);

#endif
