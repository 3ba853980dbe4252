// A host for one HTTP session, on the command session of redis_host.h. For test/unit/http_test.c and
// test/fuzz/http_fuzz.c.
#ifndef GR_TEST_HTTP_HOST_H
#define GR_TEST_HTTP_HOST_H

#include "http/http.h"
#include "test/redis_host.h"

struct http_host {
    struct host host; // first
    struct gr_http *http;
    bool reports, asks_demo; // the session waits for that
    char demo_line[256];
};

static inline struct gr_http_node http_host_node(void *arg)
{
    const struct host *host = arg;
    return (struct gr_http_node){3, 2, 2, &host->token, host->shared.users.version, false};
}

static inline const char *http_host_unready(void *arg, bool complete)
{
    (void)complete;
    return host_ready(arg) ? NULL : "the node is starting";
}

static inline void http_host_random(void *arg, uint8_t *ret, size_t size)
{
    memset(ret, (int)++((struct host *)arg)->counter, size);
}

static inline void http_host_call(void *arg, const struct gr_api_call *call)
{
    gr_redis_call(((struct host *)arg)->session, call);
}

static inline const struct gr_reply *http_host_reply(
    void *arg, struct gr_arena *arena, struct gr_api_failure *ret_failure)
{
    return gr_redis_call_reply(((struct host *)arg)->session, arena, ret_failure);
}

static inline const struct gr_reply *http_host_authorize(void *arg, const struct gr_api_call *call,
    struct gr_arena *arena, struct gr_api_failure *ret_failure)
{
    return gr_redis_authorize(((struct host *)arg)->session, call, arena, ret_failure);
}

static inline bool http_host_log_out(void *arg)
{
    gr_redis_log_out(((struct host *)arg)->session);
    return !gr_redis_is_stranger(((struct host *)arg)->session);
}

static inline bool http_host_needs_loopback(void *arg)
{
    return gr_redis_needs_loopback(((struct host *)arg)->session);
}

static inline void http_host_report(void *arg, enum gr_report report)
{
    gr_assert(report < GR_REPORTS);
    ((struct http_host *)arg)->reports = true;
}

static inline void http_host_demo(void *arg, const char *line)
{
    struct http_host *host = arg;
    gr_assert(strchr(line, '\n') == NULL);
    snprintf(host->demo_line, sizeof host->demo_line, "%s", line);
    host->asks_demo = true;
}

// Answers what the session waits for, but for key operations. False: it waits for no such thing.
static inline bool http_host_answer(struct http_host *host)
{
    const struct gr_member_report report[] = {{"n1", gr_bytes_text("$9\r\nloading:0\r\n"), NULL},
        {"n2", gr_bytes_text("-NOPERM no\r\n"), NULL}, {"n3", {0}, "the node is unreachable"}};
    bool reports = host->reports, asks_demo = host->asks_demo, hashes = host->host.hashing;
    host->reports = host->asks_demo = false;
    host_hashed(&host->host);
    if (reports)
        gr_http_reported(host->http, report, GR_COUNT(report));
    else if (asks_demo)
        gr_http_demo_answered(host->http, gr_bytes_text("NODE\nn1 up 7 a b -\ndirectory d\nok\n"));
    return reports || asks_demo || hashes;
}

// A new connection, on the same command session.
static inline void http_host_connect(struct http_host *host)
{
    struct gr_redis_shared *shared = &host->host.shared;
    if (host->http != NULL)
        gr_http_free(host->http);
    host->http = gr_http_new(
        &(struct gr_http_host){host, &shared->buckets, &shared->patterns, &shared->traffic,
            &shared->now, host_wall, http_host_node, http_host_unready, http_host_random,
            http_host_call, http_host_reply, http_host_authorize, http_host_log_out,
            http_host_needs_loopback, http_host_report, http_host_demo},
        &(struct gr_http_config){
            .hosts = GR_HTTP_HOSTS_LOCAL, .own_host = "node.example", .timeout_s = 30});
}

static inline void http_host_open(struct http_host *host)
{
    *host = (struct http_host){0};
    host_open(&host->host);
    host->host.shared.now.ns = 1;
    http_host_connect(host);
}

static inline void http_host_close(struct http_host *host)
{
    host_close(&host->host);
    gr_http_free(host->http);
}

#endif
