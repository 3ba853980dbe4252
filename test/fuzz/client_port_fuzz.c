// Fuzzes the client port as an unauthenticated connection: RESP, AUTH and HELLO.
//
// Each input is sent with and without TLS and must get the same replies. Without the password, no login
// may succeed, no request may reach the node, and the number of accepted bytes must stay within its limit.
//
// The first input byte sets the chunk size. The second sets how often the rest is repeated, and whether
// password hashing is deferred.
#define HOST_KEYS_MAX  1
#define HOST_ASKED_MAX 1

#include "test/fuzz/tunnel.h"
#include "test/redis_host.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct host host;

static void open_guarded(void)
{
    host_open(&host);
    gr_redis_input(host.session,
        gr_bytes_text(
            "ACL SETUSER idle off nopass ~* +@all\r\nACL SETUSER default #0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\r\nRESET\r\n"));
    gr_writer_clear(gr_redis_output(host.session));
}

static void visit(bool tls, const uint8_t *data, size_t size, struct gr_writer *answers)
{
    struct gr_writer heard;
    size_t sent = 0, piece = GR_MAX(1u + data[0] * data[0], size / 16);
    gr_writer_init(&heard, GR_TLS_PIECE_BYTES);
    open_guarded();
    host.slow = data[1] & 1;
    for (int times = data[1] < 248 ? 1 : 8; times > 0; times--)
        for (size_t at = 2; at < size && gr_redis_wants_input(host.session); at += piece) {
            tunnel_send(tls, gr_bytes(data + at, GR_MIN(piece, size - at)), &heard);
            gr_redis_input(host.session, gr_writer_bytes(&heard));
            host_hashed(&host);
            sent += heard.size;
            gr_writer_clear(&heard);
            gr_assert(gr_redis_is_stranger(host.session) && host_waiting(&host) == 0);
            gr_assert(sent <= GR_STRANGER_BYTES_MAX || gr_redis_closing(host.session));
        }
    gr_writer_init(answers, 8 << 20);
    gr_write_bytes(answers, gr_writer_bytes(gr_redis_output(host.session)));
    gr_writer_deinit(&heard);
    host_close(&host);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 3 || size > GR_TLS_PIECE_BYTES)
        return 0;
    struct gr_writer off, on;
    visit(false, data, size, &off);
    visit(true, data, size, &on);
    gr_assert(!off.bad && gr_bytes_equal(gr_writer_bytes(&off), gr_writer_bytes(&on)));
    for (size_t at = 0; at < off.size; at++) // errors, and the words of QUIT and RESET
        if (at == 0 || off.data[at - 1] == '\n')
            gr_assert(off.data[at] == '-' || memcmp(off.data + at, "+OK", 3) == 0 ||
                      memcmp(off.data + at, "+RE", 3) == 0);
    gr_writer_deinit(&off);
    gr_writer_deinit(&on);
    return 0;
}
