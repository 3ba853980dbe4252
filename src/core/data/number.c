// Fixed-point decimal numbers: parsing and formatting.
//
// Redis parses and adds with the processor's long double, so the last digit of a sum depends on the
// order of the additions. A gr_number is an integer multiple of 10^-17, so every order gives the
// same sum.
//
//   number-1  Parsing a formatted number returns the same number.
//
// Limits: the magnitude of a number that clients see is below number_max (10^20). That leaves
// enough headroom for the sum of all shares of a counter.
#include "core/data/number.h"

#include <string.h>

enum { DECIMALS = 17, EXPONENT_MAX = 100 };

// 10^20: above all 64-bit integers, and a tenth of what there is room for.
static const gr_number number_max = GR_NUMBER_ONE * 1000000000 * 1000000000 * 100;

bool gr_number_fits(gr_number number, bool whole)
{
    if (!whole)
        return number < number_max && number > -number_max;
    return number <= INT64_MAX * GR_NUMBER_ONE && number >= INT64_MIN * GR_NUMBER_ONE;
}

size_t gr_number_print(gr_number number, char ret[GR_NUMBER_TEXT_BYTES])
{
    char digits[GR_NUMBER_TEXT_BYTES];
    size_t count = 0, size = 0;
    unsigned __int128 left = number < 0 ? -(unsigned __int128)number : (unsigned __int128)number;
    for (; left > 0 || count <= DECIMALS; left /= 10)
        digits[count++] = (char)('0' + (int)(left % 10));
    size_t least = 0; // the last digit that is shown
    while (least < DECIMALS && digits[least] == '0')
        least++;
    if (number < 0)
        ret[size++] = '-';
    for (size_t i = count; i > least; i--) {
        if (i == DECIMALS)
            ret[size++] = '.';
        ret[size++] = digits[i - 1];
    }
    gr_assert(size <= GR_NUMBER_TEXT_BYTES);
    return size;
}

bool gr_number_read_whole(struct gr_bytes text, gr_number *ret)
{
    char again[GR_NUMBER_TEXT_BYTES];
    gr_number number;
    if (!gr_number_read(text, &number) || !gr_number_fits(number, true) ||
        number % GR_NUMBER_ONE != 0)
        return false;
    *ret = number;
    return gr_bytes_equal(text, gr_bytes(again, gr_number_print(number, again)));
}

// Digits, of which `ret_whole` stand before a point; moves *at behind them.
static bool read_digits(struct gr_bytes text, size_t *at, struct gr_bytes *ret, size_t *ret_whole)
{
    size_t from = *at, points = 0, digits = 0;
    *ret_whole = 0;
    for (; *at < text.size; ++*at) {
        uint8_t byte = text.data[*at];
        if (byte == '.' && points == 0)
            points++;
        else if (byte >= '0' && byte <= '9')
            digits++;
        else
            break;
        *ret_whole += points == 0;
    }
    *ret = gr_bytes(text.data + from, *at - from);
    return digits > 0;
}

static bool read_exponent(struct gr_bytes text, size_t *at, int *ret)
{
    *ret = 0;
    if (*at == text.size)
        return true;
    if (text.data[*at] != 'e' && text.data[*at] != 'E')
        return false;
    ++*at;
    bool minus = *at < text.size && text.data[*at] == '-';
    *at += minus || (*at < text.size && text.data[*at] == '+');
    size_t from = *at;
    for (; *at < text.size && text.data[*at] >= '0' && text.data[*at] <= '9'; ++*at)
        *ret = GR_MIN(*ret * 10 + (text.data[*at] - '0'), EXPONENT_MAX);
    *ret = minus ? -*ret : *ret;
    return *at > from && *at == text.size;
}

static bool split(
    struct gr_bytes text, struct gr_bytes *ret_digits, size_t *ret_whole, int *ret_exponent)
{
    size_t at = text.size > 0 && (text.data[0] == '-' || text.data[0] == '+');
    return text.size > 0 && read_digits(text, &at, ret_digits, ret_whole) &&
           read_exponent(text, &at, ret_exponent);
}

bool gr_number_is_decimal(struct gr_bytes text)
{
    struct gr_bytes digits;
    size_t whole;
    int exponent;
    return split(text, &digits, &whole, &exponent);
}

bool gr_number_read(struct gr_bytes text, gr_number *ret)
{
    struct gr_bytes digits;
    size_t whole;
    int exponent;
    if (!split(text, &digits, &whole, &exponent))
        return false;
    bool minus = text.data[0] == '-';
    gr_number number = 0;
    // How many places the next digit stands above the last that counts.
    int64_t place = (int64_t)GR_MIN(whole, (size_t)INT32_MAX) + exponent + DECIMALS;
    for (size_t i = 0; i < digits.size; i++) {
        if (digits.data[i] == '.')
            continue;
        if (--place < 0)
            break;
        number = number * 10 + (digits.data[i] - '0');
        if (!gr_number_fits(number, false))
            return false;
    }
    for (; place > 0 && number != 0; place--) {
        number *= 10;
        if (!gr_number_fits(number, false))
            return false;
    }
    *ret = minus ? -number : number;
    return true;
}
