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

// Writes at least `least` digits, which end before `end`. Returns the first.
static char *print_digits(char *end, uint64_t value, int least)
{
    for (; value > 0 || least > 0; value /= 10, least--)
        *--end = (char)('0' + value % 10);
    return end;
}

// Dividing 128-bit numbers is slow, so the digits come from 64-bit parts.
size_t gr_number_print(gr_number number, char ret[GR_NUMBER_TEXT_BYTES])
{
    const uint64_t one = (uint64_t)GR_NUMBER_ONE;
    unsigned __int128 left = number < 0 ? -(unsigned __int128)number : (unsigned __int128)number;
    unsigned __int128 whole = left / one;
    uint64_t fraction = (uint64_t)left - (uint64_t)whole * one;
    char text[GR_NUMBER_TEXT_BYTES], *end = text + sizeof text, *first = end;
    if (fraction != 0) {
        first = print_digits(first, fraction, DECIMALS);
        *--first = '.';
        while (end[-1] == '0')
            end--;
    }
    if (whole > UINT64_MAX) {
        unsigned __int128 high = whole / one;
        first = print_digits(first, (uint64_t)whole - (uint64_t)high * one, DECIMALS);
        whole = high;
    }
    first = print_digits(first, (uint64_t)whole, 1);
    if (number < 0)
        *--first = '-';
    memcpy(ret, first, (size_t)(end - first));
    return (size_t)(end - first);
}

// Only the form that gr_number_print gives an integer: no plus sign, no leading zero, and not "-0".
bool gr_number_read_whole(struct gr_bytes text, gr_number *ret)
{
    enum { DIGITS_MAX = 19 };
    bool minus = text.size > 0 && text.data[0] == '-';
    size_t digits = text.size - minus;
    if (digits == 0 || digits > DIGITS_MAX || (text.data[minus] == '0' && text.size > 1))
        return false;
    uint64_t value = 0;
    for (size_t i = minus; i < text.size; i++) {
        if (text.data[i] < '0' || text.data[i] > '9')
            return false;
        value = value * 10 + (uint64_t)(text.data[i] - '0');
    }
    if (value > (uint64_t)INT64_MAX + minus)
        return false;
    *ret = (minus ? -(gr_number)value : (gr_number)value) * GR_NUMBER_ONE;
    return true;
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
