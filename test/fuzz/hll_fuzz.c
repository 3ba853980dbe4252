// HyperLogLog strings: any input is refused or keeps its registers through the encoder and through an addition.
#include <string.h>

#include "core/data/hll.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool has_registers(struct gr_bytes text, const struct gr_hll *expected)
{
    struct gr_hll hll = {};
    return gr_hll_has_header(text) && gr_hll_merge(&hll, text) &&
           memcmp(hll.value, expected->value, sizeof hll.value) == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct gr_bytes text = gr_bytes(data, size);
    if (!gr_hll_has_header(text))
        return 0;
    struct gr_arena arena = {};
    struct gr_hll hll = {};
    struct gr_bytes raised;
    uint32_t index = (uint32_t)(size * data[size - 1]) % GR_HLL_REGISTERS;
    const uint8_t raise[GR_HLL_RAISE_BYTES] = {
        (uint8_t)(index >> 8), (uint8_t)index, (uint8_t)(1 + (data[size - 1] % 50))};
    bool is_raised = gr_hll_raise(&arena, text, gr_bytes(raise, sizeof raise), &raised);
    if (gr_hll_merge(&hll, text)) {
        gr_assert(has_registers(gr_hll_encode(&arena, &hll), &hll));
        hll.value[index] = GR_MAX(hll.value[index], raise[2]);
        gr_assert(is_raised && has_registers(raised, &hll));
    }
    gr_arena_deinit(&arena);
    return 0;
}
