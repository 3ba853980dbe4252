// Hashes that are written to disk and sent to peers; see hash.h.
#include "base/hash.h"

#include "base/bytes.h"

#define XXH_INLINE_ALL
#define XXH_NO_STREAM
#include <xxhash.h>

uint64_t gr_hash64(struct gr_bytes bytes, uint64_t seed)
{
    return XXH3_64bits_withSeed(bytes.data, bytes.size, seed);
}

struct gr_hash128 gr_hash128(struct gr_bytes bytes)
{
    XXH128_hash_t hash = XXH3_128bits(bytes.data, bytes.size);
    return (struct gr_hash128){hash.low64, hash.high64};
}

uint16_t gr_crc16(struct gr_bytes bytes)
{
    // The polynomial x^16 + x^12 + x^5 + 1 is sparse, so shifts divide 64 bits at a time. The first loop
    // multiplies by its inverse, squaring the lower terms at each step.
    uint64_t crc = 0;
    size_t i = 0;
    for (; i + sizeof crc <= bytes.size; i += sizeof crc) {
        uint64_t quotient;
        memcpy(&quotient, bytes.data + i, sizeof quotient);
        quotient = be64toh(quotient) ^ crc << 48;
        quotient ^= quotient >> 4 ^ quotient >> 11 ^ quotient >> 16;
        quotient ^= quotient >> 8 ^ quotient >> 22 ^ quotient >> 32;
        quotient ^= quotient >> 16 ^ quotient >> 44;
        quotient ^= quotient >> 32;
        crc = quotient << 12 ^ quotient << 5 ^ quotient;
    }
    for (; i < bytes.size; i++) {
        uint64_t quotient = (uint8_t)(crc >> 8 ^ bytes.data[i]);
        quotient ^= quotient >> 4;
        crc = crc << 8 ^ quotient << 12 ^ quotient << 5 ^ quotient;
    }
    return (uint16_t)crc;
}
