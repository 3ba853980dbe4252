// The macros for a row of the metric table. BASE names the struct that has the row's field.
#ifndef GR_API_METRIC_ROW_H
#define GR_API_METRIC_ROW_H

#include <stddef.h>

#include "api/metrics.h"

// clang-format off
#define FIELD(member) {offsetof(BASE, member), _Generic(((BASE *)0)->member, \
    bool: GR_FIELD_U8, uint8_t: GR_FIELD_U8, uint16_t: GR_FIELD_U16, uint32_t: GR_FIELD_U32, \
    uint64_t: GR_FIELD_U64, int64_t: GR_FIELD_I64, double: GR_FIELD_DOUBLE, \
    const char *: GR_FIELD_STRING, const struct gr_histogram *: GR_FIELD_HISTOGRAM)}
#define ROW(kind, info_name, prometheus_name, in_unit, member, ...) {.info = (info_name), \
    .prometheus = (prometheus_name), .type = (kind), .unit = GR_UNIT_##in_unit, \
    .field = FIELD(member), .help = __VA_ARGS__}
#define TEXT(...) ROW(GR_METRIC_TEXT, __VA_ARGS__)
#define GAUGE(...) ROW(GR_METRIC_GAUGE, __VA_ARGS__)
#define COUNTER(...) ROW(GR_METRIC_COUNTER, __VA_ARGS__)
#define HISTOGRAM(...) ROW(GR_METRIC_HISTOGRAM, __VA_ARGS__)
#define PLACEHOLDER(name, value, text) {.info = (name), .constant = (value), .help = (text)}
#define WHEN(member) .when = FIELD(member)
#define PRIVATE .is_private = true
// clang-format on

#endif
