/*
 * report.c - fill a drill's report, and decide whether the drill passed.
 *
 * See: docs/tasks/drills.md "The report"; tests/unit/drill/test_drill.c
 */
#include "farshore/drill/report.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/lab/lab_programs.h"

const struct drill_client_kind drill_client_kinds[DRILL_CLIENT_KINDS] = {
    {"publisher", "publishers"}, {"consumer", "consumers"},        {"work_queue", "work queue"},
    {"kv", "KV bucket"},         {"object_store", "object store"},
};

const char *drill_names_text(enum drill_names names)
{
    switch (names) {
    case DRILL_NAMES_UNUSED:
        break;
    case DRILL_NAMES_NOT_WANTED:
        return "Streams do not keep their names, because of --no-keep-names. Only publishers are "
               "measured.";
    case DRILL_NAMES_OLD_SERVER:
        return "Streams do not keep their names, because that needs nats-server 2.10 or later. "
               "Only publishers are measured, and no consumer, work queue, KV bucket or object "
               "store. " LAB_SERVER_ADVICE ".";
    case DRILL_NAMES_KEPT:
        return "Streams keep their names, and the applications bind to them by name.";
    }
    return "";
}

int64_t drill_longest_pause(const struct drill_report *report, const char *phase)
{
    int64_t longest_ns = -1;
    for (size_t i = 0; i < report->outage_count; i++) {
        const struct drill_outage *outage = &report->outages[i];
        if (strcmp(outage->phase, phase) != 0) {
            continue;
        }
        if (outage->down > 0) {
            return -1;
        }
        longest_ns = outage->pause_ns > longest_ns ? outage->pause_ns : longest_ns;
    }
    return longest_ns;
}

/* ---- filling ---- */

void drill_report_init(struct drill_report *report, const char *scenario, const char *title)
{
    memset(report, 0, sizeof(*report));
    report->scenario = scenario;
    report->title = title;
    report->messages =
        (struct drill_messages){.high = -1, .missing = -1, .acked = -1, .missing_at_end = -1};
}

void drill_measure(struct drill_report *report, const struct drill_phase *phase,
                   struct drill_measurement measurement)
{
    FS_ASSERT(report->measurement_count < DRILL_MEASUREMENTS);
    measurement.phase = phase->name;
    report->measurements[report->measurement_count++] = measurement;
}

struct drill_table *drill_table(struct drill_report *report, const char *key, const char *title,
                                const struct drill_column *columns)
{
    for (size_t i = 0; i < report->table_count; i++) {
        if (strcmp(report->tables[i].key, key) == 0) {
            return &report->tables[i];
        }
    }
    FS_ASSERT(report->table_count < DRILL_TABLES);
    struct drill_table *table = &report->tables[report->table_count++];
    table->key = key;
    table->title = title;
    table->columns = columns;
    return table;
}

void drill_table_reserve(struct drill_table *table, size_t rows)
{
    table->more = rows > DRILL_ROWS ? calloc(rows - DRILL_ROWS, sizeof(*table->more)) : NULL;
    table->more_capacity = table->more != NULL ? rows - DRILL_ROWS : 0;
}

void drill_report_end(struct drill_report *report)
{
    for (size_t i = 0; i < report->table_count; i++) {
        free(report->tables[i].more);
    }
    report->table_count = 0;
}

const struct drill_cell *drill_table_row(const struct drill_table *table, size_t row)
{
    return row < DRILL_ROWS ? table->rows[row] : table->more[row - DRILL_ROWS];
}

void drill_table_add(struct drill_table *table, const struct drill_cell *cells)
{
    size_t at = table->row_count;
    if (at == DRILL_ROWS + table->more_capacity) {
        table->dropped_rows++;
        return;
    }
    struct drill_cell *row = at < DRILL_ROWS ? table->rows[at] : table->more[at - DRILL_ROWS];
    for (size_t i = 0; table->columns[i].key != NULL; i++) {
        FS_ASSERT(i < DRILL_COLUMNS);
        row[i] = cells[i];
    }
    table->row_count++;
}

struct drill_cell drill_text_cell(const char *text)
{
    struct drill_cell cell = {.value = 0};
    text_copy(cell.text, sizeof(cell.text), text);
    return cell;
}

void drill_conclude(struct drill_report *report, const char *format, ...)
{
    size_t length = strlen(report->conclusion);
    if (length > 0 && length + 1 < sizeof(report->conclusion)) {
        report->conclusion[length++] = ' ';
    }
    va_list args;
    va_start(args, format);
    (void)vsnprintf(report->conclusion + length, sizeof(report->conclusion) - length, format, args);
    va_end(args);
    (void)text_drop_partial(report->conclusion);
}

/* ---- values ---- */

const char *drill_value_text(char out[DRILL_VALUE_BYTES], enum drill_unit unit, int64_t value)
{
    size_t length = 0;
    if (value < 0) {
        text_copy(out, DRILL_VALUE_BYTES, "?");
        return out;
    }
    switch (unit) {
    case DRILL_TIME:
        length = value > 0 ? duration_print_rtt(out, value) : duration_print_lag(out, value);
        break;
    case DRILL_BYTES:
    case DRILL_BYTES_PER_S:
        length = number_print_bytes(out, value);
        break;
    case DRILL_COUNT:
    case DRILL_PER_S:
    case DRILL_TEXT:
        length = number_print_grouped(out, value);
        break;
    }
    if (unit == DRILL_PER_S || unit == DRILL_BYTES_PER_S) {
        text_copy(out + length, DRILL_VALUE_BYTES - length, "/s");
    }
    return out;
}

const char *drill_unit_name(enum drill_unit unit)
{
    static const char *const names[] = {
        [DRILL_TIME] = "ms",
        [DRILL_COUNT] = "count",
        [DRILL_PER_S] = "per_s",
        [DRILL_BYTES] = "bytes",
        [DRILL_BYTES_PER_S] = "bytes_per_s",
        [DRILL_TEXT] = "text",
    };
    return names[unit];
}

void drill_json_value(struct json_out *out, const char *key, enum drill_unit unit, int64_t value)
{
    json_int_or_null(out, key, value >= 0, unit == DRILL_TIME ? value / NS_PER_MS : value);
}

const char *drill_better_name(enum drill_better better)
{
    static const char *const names[] = {
        [DRILL_LOWER] = "lower", [DRILL_HIGHER] = "higher", [DRILL_NEITHER] = "neither"};
    return names[better];
}

/* ---- the result ---- */

bool drill_is_met(const struct drill_measurement *measurement)
{
    int64_t value = measurement->value, limit = measurement->objective.value;
    return !measurement->objective.is_set ||
           (value >= 0 && (measurement->better == DRILL_HIGHER ? value >= limit : value <= limit));
}

const struct drill_measurement *drill_missed(const struct drill_report *report,
                                             const struct drill_phase *phase)
{
    for (size_t i = 0; i < report->measurement_count; i++) {
        const struct drill_measurement *measurement = &report->measurements[i];
        if (strcmp(measurement->phase, phase->name) == 0 && !drill_is_met(measurement)) {
            return measurement;
        }
    }
    return NULL;
}

static bool has_failed(const struct drill_report *report, const struct drill_phase *phase)
{
    return phase->state == DRILL_FAILED ||
           (phase->state == DRILL_DONE && drill_missed(report, phase) != NULL);
}

const struct drill_phase *drill_first_problem(const struct drill_report *report)
{
    const struct drill_phase *unfinished = NULL;
    for (size_t i = 0; i < report->phase_count; i++) {
        const struct drill_phase *phase = &report->phases[i];
        if (has_failed(report, phase)) {
            return phase;
        }
        if (unfinished == NULL && phase->state != DRILL_DONE) {
            unfinished = phase;
        }
    }
    return unfinished;
}

enum drill_result drill_result(const struct drill_report *report)
{
    const struct drill_phase *problem = drill_first_problem(report);
    return problem == NULL                      ? DRILL_RESULT_PASSED
           : problem->state == DRILL_UNMEASURED ? DRILL_RESULT_INCONCLUSIVE
                                                : DRILL_RESULT_FAILED;
}

const char *drill_reason(const struct drill_report *report, char out[DRILL_REASON_BYTES])
{
    char value[DRILL_VALUE_BYTES], limit[DRILL_VALUE_BYTES];
    const struct drill_phase *phase = drill_first_problem(report);
    const struct drill_measurement *missed =
        phase != NULL && phase->state == DRILL_DONE ? drill_missed(report, phase) : NULL;
    out[0] = '\0';
    if (missed != NULL) {
        (void)snprintf(out, DRILL_REASON_BYTES,
                       "%s missed its objective: %s is %s, and must be %s %s", phase->name,
                       missed->name, drill_value_text(value, missed->unit, missed->value),
                       missed->better == DRILL_HIGHER ? "at least" : "at most",
                       drill_value_text(limit, missed->unit, missed->objective.value));
    } else if (phase != NULL) {
        (void)snprintf(out, DRILL_REASON_BYTES, "%s %s%s", phase->name,
                       phase->state == DRILL_FAILED       ? "failed: "
                       : phase->state == DRILL_UNMEASURED ? "could not measure: "
                                                          : "was not reached",
                       phase->text);
    }
    return out;
}

const char *drill_result_name(enum drill_result result)
{
    static const char *const names[] = {[DRILL_RESULT_PASSED] = "passed",
                                        [DRILL_RESULT_FAILED] = "failed",
                                        [DRILL_RESULT_INCONCLUSIVE] = "inconclusive"};
    return names[result];
}

const char *drill_result_heading(enum drill_result result)
{
    static const char *const names[] = {[DRILL_RESULT_PASSED] = "PASSED",
                                        [DRILL_RESULT_FAILED] = "FAILED",
                                        [DRILL_RESULT_INCONCLUSIVE] = "INCONCLUSIVE"};
    return names[result];
}

int drill_exit_code(enum drill_result result)
{
    static const int codes[] = {
        [DRILL_RESULT_PASSED] = 0, [DRILL_RESULT_FAILED] = 2, [DRILL_RESULT_INCONCLUSIVE] = 3};
    return codes[result];
}
