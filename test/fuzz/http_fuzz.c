// A whole HTTP session: any bytes from the client, in pieces of any size, while the host answers late,
// with successes and errors, and time passes. The output must be a sequence of valid responses, the
// session's memory must stay bounded, and it must close after the end of its input.
#define HOST_KEYS_MAX  64
#define HOST_ASKED_MAX 256

#include <llhttp.h>

#include "base/hash.h"
#include "base/random.h"
#include "test/http_host.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { INPUT_BYTES_MAX = 8192, ROUNDS_MAX = 1 << 20, HELD_BYTES_MAX = 1 << 20 };

static struct http_host host;
static llhttp_t responses;
static bool checks_responses;

// A stored header must not be able to add another one.
static int on_header_name(llhttp_t *parser, const char *at, size_t size)
{
    (void)parser;
    gr_assert(size != strlen("Set-Cookie") || memcmp(at, "Set-Cookie", size) != 0);
    return 0;
}

static void drain(void)
{
    struct gr_writer *output = gr_http_output(host.http);
    gr_assert(!output->bad && gr_http_state(host.http).held < HELD_BYTES_MAX);
    if (checks_responses && output->size > 0)
        gr_assert(llhttp_execute(&responses, (const char *)output->data, output->size) == HPE_OK);
    gr_writer_clear(output);
    gr_redis_flushed(host.host.session);
    gr_http_flushed(host.http);
}

static void answer_one(struct gr_random *random)
{
    struct gr_request request = *host_take(&host.host);
    if (gr_random_chance(random, 100)) {
        struct gr_result result = {.ticket = request.ticket,
            .op = request.op,
            .outcome = gr_random_chance(random, 500) ? GR_INDETERMINATE : GR_REJECTED,
            .err = (enum gr_err)(1 + gr_random_below(random, GR_ERR_COUNT - 1)),
            .needed = 2,
            .now = host.host.wall};
        gr_redis_result(host.host.session, &result);
    } else {
        host_answer(&host.host, &request);
    }
    if (host_waiting(&host.host) == 0)
        host_forget(&host.host);
    gr_http_flushed(host.http);
}

static void run(struct gr_bytes input, struct gr_random *random)
{
    size_t piece_max = gr_random_chance(random, 500) ? 16 : INPUT_BYTES_MAX;
    for (uint32_t round = 0; !gr_http_state(host.http).closing; round++) {
        gr_assert(round < ROUNDS_MAX);
        if (input.size > 0 && gr_random_chance(random, 500)) {
            size_t size = 1 + (size_t)gr_random_below(random, piece_max);
            size = GR_MIN(size, input.size);
            gr_http_input(host.http, gr_bytes(input.data, size));
            input = gr_bytes(input.data + size, input.size - size);
            if (input.size == 0)
                gr_http_input_end(host.http);
        } else if (host_waiting(&host.host) > 0) {
            answer_one(random);
        } else if (gr_random_chance(random, 50)) {
            gr_redis_timer(host.host.session);
            host.host.wall.ms += 1000;
            (void)gr_http_look(host.http, 0, true);
        } else if (!http_host_answer(&host)) {
            drain();
        }
    }
    drain();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const llhttp_settings_t settings = {.on_header_field = on_header_name};
    struct gr_bytes input = gr_bytes(data, size);
    struct gr_random random;
    if (size == 0 || size > INPUT_BYTES_MAX)
        return 0;
    gr_random_init(&random, gr_hash64(input, 0));
    // The response to HEAD has a length but no body, which only its request would tell the parser.
    checks_responses = memmem(data, size, "HEAD", 4) == NULL;
    llhttp_init(&responses, HTTP_RESPONSE, &settings);
    http_host_open(&host);
    host.host.slow = gr_random_chance(&random, 500);
    host.host.loading = gr_random_chance(&random, 30);
    run(input, &random);
    http_host_close(&host);
    return 0;
}
