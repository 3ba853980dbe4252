// Fuzzes the TLS layer by sending arbitrary bytes to either endpoint, during or after the handshake.
//
// The bytes must never complete a handshake or yield application data, and any error must be printable.
//
// The first input byte selects the handshake stage and the endpoint. The second sets the chunk size. The
// rest either replaces the valid bytes that would come next or is overlaid on them.
#include "test/fuzz/tunnel.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 3)
        return 0;
    int flights = (data[0] & 7) % 5;
    bool over = data[0] & 8;
    struct gr_bytes input = gr_bytes(data + 2, size - 2), honest = gr_bytes_text("PING");
    struct tunnel tunnel = tunnel_open(flights);
    struct gr_tls *from = flights % 2 ? tunnel.node : tunnel.stranger,
                  *to = flights % 2 ? tunnel.stranger : tunnel.node;
    struct gr_writer said;
    bool was_ready = to->ready;
    gr_writer_init(&said, 1 << 20);
    gr_assert(!from->ready || gr_tls_write(from, honest));
    for (size_t i = 0; over && i + 2 < input.size; i += 3)
        from->out.data[(size_t)(input.data[i] << 8 | input.data[i + 1]) % from->out.size] ^=
            input.data[i + 2];
    tunnel_arrive(to, over ? gr_writer_bytes(&from->out) : input, 1u + data[1] * data[1], &said);
    gr_assert(said.size == 0 || (over && gr_bytes_equal(gr_writer_bytes(&said), honest)));
    gr_assert(over || to->ready == was_ready);
    gr_assert(!to->out.bad && (to->ended || to->error[0] == 0));
    tunnel_assert_printable(to->error);
    gr_tls_end(to);
    gr_writer_deinit(&said);
    gr_tls_free(tunnel.stranger);
    gr_tls_free(tunnel.node);
    return 0;
}
