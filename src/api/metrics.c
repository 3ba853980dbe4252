// Prints the metrics of the table (metric_table.c) for INFO and for Prometheus.
//
//   metrics-1  Names and paths stay text. A line end cannot add a field to INFO, and the value of a
//       label is escaped.
//   metrics-2  The bounds of a Prometheus histogram are fixed. A value counts toward a bound if it is
//       at most 0.8 % above it (base/histogram.h).
//
// Owns: the histograms of a struct gr_traffic.
#include "api/metrics.h"

#include <inttypes.h>

#include "api/text.h"
#include "wire/resp.h"

static struct gr_histogram *new_histogram(void)
{
    return memset(
        gr_hook_memory(NULL, sizeof(struct gr_histogram)), 0, sizeof(struct gr_histogram));
}

void gr_traffic_prepare(struct gr_traffic *traffic)
{
    if (traffic->siblings != NULL)
        return;
    for (int protocol = 0; protocol < GR_CLIENT_PROTOCOLS; protocol++)
        for (int operation = 0; operation < GR_OPERATIONS; operation++)
            traffic->latency[protocol][operation] = new_histogram();
    traffic->siblings = new_histogram();
}

void gr_traffic_deinit(struct gr_traffic *traffic)
{
    for (int protocol = 0; protocol < GR_CLIENT_PROTOCOLS; protocol++)
        for (int operation = 0; operation < GR_OPERATIONS; operation++)
            gr_hook_memory(traffic->latency[protocol][operation], 0);
    gr_hook_memory(traffic->siblings, 0);
    *traffic = (struct gr_traffic){0};
}

// ---- values ----------------------------------------------------------------------------------

static const void *place_of(const void *base, struct gr_metric_field field)
{
    return (const uint8_t *)base + field.offset;
}

// Of a text, whether there is one.
static int64_t number_of(const void *base, struct gr_metric_field field)
{
    const void *at = place_of(base, field);
    switch (field.storage) {
    case GR_FIELD_U8:
        return *(const uint8_t *)at;
    case GR_FIELD_U16:
        return *(const uint16_t *)at;
    case GR_FIELD_U32:
        return *(const uint32_t *)at;
    case GR_FIELD_U64:
    case GR_FIELD_I64:
        return *(const int64_t *)at;
    case GR_FIELD_STRING:
        return *(const char *const *)at != NULL;
    default:
        gr_unreachable("the field has no whole number");
    }
}

static const char *text_of(const void *base, const struct gr_metric *metric)
{
    const char *text = *(const char *const *)place_of(base, metric->field);
    return text != NULL ? text : "";
}

static const struct gr_histogram *histogram_of(const void *base, const struct gr_metric *metric)
{
    static const struct gr_histogram empty;
    const struct gr_histogram *histogram =
        *(const struct gr_histogram *const *)place_of(base, metric->field);
    return histogram != NULL ? histogram : &empty;
}

static bool is_present(const void *base, const struct gr_metric *metric, bool sees_all)
{
    return (sees_all || !metric->is_private) &&
           (metric->when.storage == GR_FIELD_ABSENT || number_of(base, metric->when) != 0);
}

static void write_number(struct gr_writer *to, int64_t number)
{
    char digits[GR_DECIMAL_BYTES];
    gr_write_bytes(to, gr_bytes(digits, gr_decimal(number, digits)));
}

static const struct gr_metric_lines *lines_of(
    const struct gr_metrics *metrics, const struct gr_metric_section *section)
{
    static const struct gr_metric_lines none;
    return section->column_count == 0
               ? &none
               : (const void *)((const uint8_t *)metrics + section->lines_offset);
}

static const struct gr_metric_line *line_at(
    const struct gr_metric_lines *lines, const struct gr_metric_section *section, uint32_t index)
{
    return (const void *)((const uint8_t *)lines->first + index * section->line_size);
}

// ---- INFO ------------------------------------------------------------------------------------

static void write_info_value(struct gr_writer *to, const void *base, const struct gr_metric *metric)
{
    if (metric->constant != NULL) {
        gr_text_add(to, metric->constant);
    } else if (metric->field.storage == GR_FIELD_STRING) {
        for (const char *at = text_of(base, metric); *at != 0; at++) // metrics-1
            gr_write_u8(to, *at == '\r' || *at == '\n' ? ' ' : (uint8_t)*at);
    } else if (metric->type == GR_METRIC_HISTOGRAM) {
        const struct gr_histogram *histogram = histogram_of(base, metric);
        gr_text_print(to,
            "count=%" PRIu64 ",p50=%" PRIu64 ",p99=%" PRIu64 ",p99.9=%" PRIu64 ",max=%" PRIu64,
            histogram->count, gr_histogram_at(histogram, 500), gr_histogram_at(histogram, 990),
            gr_histogram_at(histogram, 999), histogram->max_us);
    } else if (metric->field.storage == GR_FIELD_DOUBLE) {
        gr_text_print(to, "%.2f", *(const double *)place_of(base, metric->field));
    } else if (metric->unit == GR_UNIT_CPU) {
        gr_text_print(to, "%.6f", (double)number_of(base, metric->field) / 1e6);
    } else {
        write_number(to, number_of(base, metric->field));
    }
}

static void write_info_line(struct gr_writer *to, const struct gr_metric_section *section,
    const struct gr_metric_line *line)
{
    char separator = ':';
    gr_text_add(to, line->name);
    for (size_t i = 0; i < section->column_count; i++) {
        const struct gr_metric *column = &section->column[i];
        if (column->info == NULL || !is_present(line, column, true))
            continue;
        gr_write_u8(to, (uint8_t)separator);
        separator = ',';
        if (column->type != GR_METRIC_HISTOGRAM) {
            gr_text_add(to, column->info);
            gr_write_u8(to, '=');
        }
        write_info_value(to, line, column);
    }
    gr_text_add(to, "\r\n");
}

void gr_metrics_write_info(struct gr_writer *to, const struct gr_metrics *metrics,
    const struct gr_metric_section *section, bool sees_all)
{
    if (section->is_private && !sees_all)
        return;
    gr_text_print(to, "%s# %s\r\n", to->size > 0 ? "\r\n" : "", section->title);
    for (size_t i = 0; i < section->metric_count; i++) {
        const struct gr_metric *metric = &section->metric[i];
        if (metric->info == NULL || !is_present(metrics, metric, sees_all))
            continue;
        gr_text_add(to, metric->info);
        gr_write_u8(to, ':');
        write_info_value(to, metrics, metric);
        gr_text_add(to, "\r\n");
    }
    const struct gr_metric_lines *lines = lines_of(metrics, section);
    for (uint32_t i = 0; i < lines->count; i++)
        write_info_line(to, section, line_at(lines, section, i));
}

// ---- Prometheus ------------------------------------------------------------------------------

// One time series, or for a histogram several.
struct series {
    const struct gr_metric *metric;
    const struct gr_metric_section *section;
    const struct gr_metric_line *line; // NULL: it has no labels
};

// metrics-1. `opened`: a label precedes this one.
static void write_label(struct gr_writer *to, bool opened, const char *name, const char *value)
{
    gr_write_u8(to, opened ? ',' : '{');
    gr_text_add(to, name);
    gr_text_add(to, "=\"");
    for (const char *at = value; *at != 0; at++) {
        if (*at == '"' || *at == '\\' || *at == '\n')
            gr_write_u8(to, '\\');
        gr_write_u8(to, *at == '\n' ? 'n' : (uint8_t)*at);
    }
    gr_write_u8(to, '"');
}

// Everything before the value. `bound` is NULL, or that of a histogram's bucket.
static void write_name(
    struct gr_writer *to, const struct series *series, const char *suffix, const char *bound)
{
    size_t labels = 0;
    gr_text_add(to, series->metric->prometheus);
    gr_text_add(to, suffix);
    for (; series->line != NULL && labels < 2 && series->section->label[labels] != NULL; labels++)
        write_label(to, labels > 0, series->section->label[labels], series->line->label[labels]);
    if (bound != NULL)
        write_label(to, labels++ > 0, "le", bound);
    gr_text_add(to, labels > 0 ? "} " : " ");
}

static void write_value(struct gr_writer *to, enum gr_metric_unit unit, int64_t number)
{
    if (unit == GR_UNIT_MS)
        gr_text_print(to, "%.3f", (double)number / 1e3);
    else if (unit == GR_UNIT_US || unit == GR_UNIT_CPU)
        gr_text_print(to, "%.6f", (double)number / 1e6);
    else
        write_number(to, number);
    gr_write_u8(to, '\n');
}

// metrics-2.
static void write_histogram(
    struct gr_writer *to, const struct series *series, const struct gr_histogram *histogram)
{
    static const struct bound {
        uint64_t value;
        const char *text;
    } times[] = {{100, "0.0001"}, {250, "0.00025"}, {500, "0.0005"}, {1000, "0.001"},
        {2500, "0.0025"}, {5000, "0.005"}, {10000, "0.01"}, {25000, "0.025"}, {50000, "0.05"},
        {100000, "0.1"}, {200000, "0.2"}, {300000, "0.3"}, {500000, "0.5"}, {1000000, "1"},
        {2500000, "2.5"}, {10000000, "10"}, {UINT64_MAX, "+Inf"}},
      counts[] = {{1, "1"}, {2, "2"}, {3, "3"}, {4, "4"}, {10, "10"}, {25, "25"}, {50, "50"},
          {UINT64_MAX, "+Inf"}};
    bool is_time = series->metric->unit == GR_UNIT_US;
    const struct bound *bound = is_time ? times : counts;
    for (size_t i = 0; i < (is_time ? GR_COUNT(times) : GR_COUNT(counts)); i++) {
        write_name(to, series, "_bucket", bound[i].text);
        write_value(to, GR_UNIT_NONE, (int64_t)gr_histogram_up_to(histogram, bound[i].value));
    }
    write_name(to, series, "_sum", NULL);
    write_value(to, series->metric->unit, (int64_t)histogram->sum_us);
    write_name(to, series, "_count", NULL);
    write_value(to, GR_UNIT_NONE, (int64_t)histogram->count);
}

static void write_series(struct gr_writer *to, const struct series *series, const void *base)
{
    const struct gr_metric *metric = series->metric;
    if (metric->type == GR_METRIC_HISTOGRAM) {
        write_histogram(to, series, histogram_of(base, metric));
        return;
    }
    write_name(to, series, "", NULL);
    write_value(to, metric->unit, number_of(base, metric->field));
}

// The help is the first sentence of the description.
static void write_head(struct gr_writer *to, const struct gr_metric *metric)
{
    static const char *const type[] = {"", "gauge", "counter", "histogram"};
    const char *end = strstr(metric->help, ". ");
    int size = end != NULL ? (int)(end - metric->help) + 1 : (int)strlen(metric->help);
    gr_text_print(to, "# HELP %s %.*s\n# TYPE %s %s\n", metric->prometheus, size, metric->help,
        metric->prometheus, type[metric->type]);
}

static void write_section(struct gr_writer *to, const struct gr_metrics *metrics,
    const struct gr_metric_section *section, bool sees_all)
{
    for (size_t i = 0; i < section->metric_count; i++) {
        const struct gr_metric *metric = &section->metric[i];
        if (metric->prometheus == NULL || metric->type == GR_METRIC_TEXT ||
            !is_present(metrics, metric, sees_all))
            continue;
        write_head(to, metric);
        write_series(to, &(struct series){metric, section, NULL}, metrics);
    }
    const struct gr_metric_lines *lines = lines_of(metrics, section);
    for (size_t i = 0; i < section->column_count && lines->count > 0; i++) {
        const struct gr_metric *column = &section->column[i];
        if (column->prometheus == NULL)
            continue;
        write_head(to, column);
        for (uint32_t k = 0; k < lines->count; k++) {
            const struct gr_metric_line *line = line_at(lines, section, k);
            if (is_present(line, column, sees_all))
                write_series(to, &(struct series){column, section, line}, line);
        }
    }
}

static void write_node_info(struct gr_writer *to, const struct gr_metrics *metrics)
{
    size_t labels = 0;
    gr_text_add(to, "# HELP gramme_node_info Always 1. The labels describe the node.\n"
                    "# TYPE gramme_node_info gauge\ngramme_node_info");
    for (size_t i = 0; i < gr_metric_section_count; i++) {
        for (size_t k = 0; k < gr_metric_sections[i].metric_count; k++) {
            const struct gr_metric *metric = &gr_metric_sections[i].metric[k];
            if (metric->type == GR_METRIC_TEXT && metric->prometheus != NULL)
                write_label(to, labels++ > 0, metric->prometheus, text_of(metrics, metric));
        }
    }
    gr_text_add(to, "} 1\n");
}

void gr_metrics_write_prometheus(
    struct gr_writer *to, const struct gr_metrics *metrics, bool sees_all)
{
    write_node_info(to, metrics);
    for (size_t i = 0; i < gr_metric_section_count; i++)
        if (sees_all || !gr_metric_sections[i].is_private)
            write_section(to, metrics, &gr_metric_sections[i], sees_all);
}
