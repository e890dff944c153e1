/*
 * report_json.c - a drill's report for programs: one object, the fields of docs/reference/formats.md "Drill report".
 *
 * Rules: times are whole milliseconds from the first phase on, counts exact, unknown is null.
 */
#include <string.h>

#include "farshore/drill/report.h"

static int64_t objective_of(const struct drill_measurement *measurement)
{
    return measurement->objective.is_set ? measurement->objective.value : DRILL_UNKNOWN;
}

/* "figures" are the phase's times, in the form of the first release. */
static void put_phase(struct json_out *out, const struct drill_report *report,
                      const struct drill_phase *phase)
{
    static const char *const states[] = {"not reached", "done", "failed", "not measured"};
    bool is_reached = phase->state != DRILL_NOT_REACHED;
    json_open(out, NULL, '{');
    json_text(out, "phase", phase->name);
    json_text(out, "state", states[phase->state]);
    json_age(out, "begin_ms", is_reached ? phase->begin_ns : -1);
    json_age(out, "took_ms", is_reached ? phase->took_ns : -1);
    json_text(out, "text", phase->text[0] != '\0' ? phase->text : NULL);
    json_open(out, "figures", '[');
    for (size_t i = 0; i < report->measurement_count; i++) {
        const struct drill_measurement *figure = &report->measurements[i];
        if (figure->unit == DRILL_TIME && strcmp(figure->phase, phase->name) == 0) {
            json_open(out, NULL, '{');
            json_text(out, "name", figure->name);
            json_age(out, "ms", figure->value);
            json_age(out, "objective_ms", objective_of(figure));
            json_bool(out, "met", drill_is_met(figure));
            json_close(out, '}');
        }
    }
    json_close(out, ']');
    json_close(out, '}');
}

static void put_measurements(struct json_out *out, const struct drill_report *report)
{
    json_open(out, "measurements", '[');
    for (size_t i = 0; i < report->measurement_count; i++) {
        const struct drill_measurement *measurement = &report->measurements[i];
        json_open(out, NULL, '{');
        json_text(out, "phase", measurement->phase);
        json_text(out, "name", measurement->name);
        json_text(out, "unit", drill_unit_name(measurement->unit));
        drill_json_value(out, "value", measurement->unit, measurement->value);
        drill_json_value(out, "objective", measurement->unit, objective_of(measurement));
        json_text(out, "better", drill_better_name(measurement->better));
        json_bool(out, "met", drill_is_met(measurement));
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_table(struct json_out *out, const struct drill_table *table)
{
    json_open(out, NULL, '{');
    json_text(out, "table", table->key);
    json_text(out, "title", table->title);
    json_open(out, "rows", '[');
    for (size_t row = 0; row < table->row_count; row++) {
        const struct drill_cell *cell = drill_table_row(table, row);
        json_open(out, NULL, '{');
        for (const struct drill_column *column = table->columns; column->key != NULL;
             column++, cell++) {
            if (column->unit == DRILL_TEXT) {
                json_text(out, column->key, cell->text);
            } else {
                drill_json_value(out, column->key, column->unit, cell->value);
            }
        }
        json_close(out, '}');
    }
    json_close(out, ']');
    json_uint(out, "dropped_rows", table->dropped_rows);
    json_close(out, '}');
}

static void put_gaps(struct json_out *out, const struct drill_report *report)
{
    json_open(out, "writes", '[');
    for (size_t i = 0; i < report->gap_count; i++) {
        const struct drill_gap *gap = &report->gaps[i];
        json_open(out, NULL, '{');
        json_text(out, "phase", gap->phase);
        json_text(out, "subject", gap->subject);
        json_text(out, "before", gap->before);
        json_int(out, "until_ms", gap->until_ns / INT64_C(1000000));
        json_text(out, "after", gap->after);
        json_int(out, "since_ms", gap->since_ns / INT64_C(1000000));
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_messages(struct json_out *out, const struct drill_messages *messages)
{
    json_open(out, "messages", '{');
    json_int_or_null(out, "predicted_low", messages->is_predicted, messages->low);
    json_int_or_null(out, "predicted_high", messages->is_predicted && messages->high >= 0,
                     messages->high);
    json_int_or_null(out, "missing", messages->missing >= 0, messages->missing);
    json_int_or_null(out, "acknowledged", messages->acked >= 0, messages->acked);
    json_int_or_null(out, "missing_at_end", messages->missing_at_end >= 0,
                     messages->missing_at_end);
    json_int_or_null(out, "twice", messages->missing_at_end >= 0, messages->twice);
    json_close(out, '}');
}

static void put_outages(struct json_out *out, const struct drill_report *report)
{
    json_open(out, "clients", '[');
    for (size_t i = 0; i < report->outage_count; i++) {
        const struct drill_outage *outage = &report->outages[i];
        json_open(out, NULL, '{');
        json_text(out, "phase", outage->phase);
        json_text(out, "kind", outage->kind->key);
        json_int(out, "count", outage->clients);
        json_int(out, "down", outage->down);
        json_age(out, "since_ms", outage->down > 0 ? -1 : outage->since_ns);
        json_age(out, "pause_ms", outage->down > 0 ? -1 : outage->pause_ns);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_bucket(struct json_out *out, const char *key, const struct drill_bucket *bucket)
{
    json_open(out, key, '{');
    json_int(out, "entries", bucket->entries);
    json_int(out, "lost", bucket->lost);
    json_int(out, "stale_reads", bucket->stale_reads);
    json_int(out, "corrupt_reads", bucket->corrupt_reads);
    json_close(out, '}');
}

static void put_apps(struct json_out *out, const struct drill_apps *apps)
{
    if (!apps->is_audited) {
        json_text(out, "applications", NULL);
        return;
    }
    json_open(out, "applications", '{');
    json_open(out, "work_queue", '{');
    json_int(out, "acked", apps->jobs);
    json_int(out, "lost", apps->jobs_lost);
    json_int(out, "repeated", apps->jobs_repeated);
    json_close(out, '}');
    put_bucket(out, "kv", &apps->kv);
    put_bucket(out, "object_store", &apps->objects);
    json_close(out, '}');
}

static void put_runs(struct json_out *out, const struct drill_report *report)
{
    json_open(out, "runs", '[');
    for (size_t i = 0; i < report->run_count; i++) {
        json_open(out, NULL, '{');
        json_text(out, "phase", report->runs[i].phase);
        json_text(out, "run", report->runs[i].run);
        json_text(out, "journal", report->folder[0] != '\0' ? report->runs[i].journal : NULL);
        json_close(out, '}');
    }
    json_close(out, ']');
    json_open(out, "waived", '[');
    for (size_t i = 0; i < report->waiver_count; i++) {
        json_open(out, NULL, '{');
        json_text(out, "phase", report->waivers[i].phase);
        json_text(out, "id", report->waivers[i].id);
        json_text(out, "text", report->waivers[i].text);
        json_close(out, '}');
    }
    json_close(out, ']');
}

void drill_json_members(const struct drill_report *report, struct json_out *out)
{
    char reason[DRILL_REASON_BYTES];
    const struct drill_phase *problem = drill_first_problem(report);
    json_text(out, "scenario", report->scenario);
    json_bool(out, "passed", problem == NULL);
    json_text(out, "trouble", problem != NULL ? problem->name : NULL);
    json_text(out, "from", report->from);
    json_text(out, "to", report->to);
    json_text(out, "nats_server", report->server);
    json_int(out, "rate_per_s", report->rate_per_s);
    json_bool(out, "keep_names", report->names == DRILL_NAMES_KEPT);
    json_time(out, "killed", report->killed_ns);
    json_open(out, "phases", '[');
    for (size_t i = 0; i < report->phase_count; i++) {
        put_phase(out, report, &report->phases[i]);
    }
    json_close(out, ']');
    put_gaps(out, report);
    put_outages(out, report);
    put_messages(out, &report->messages);
    put_apps(out, &report->apps);
    put_runs(out, report);
    json_text(out, "folder", report->folder[0] != '\0' ? report->folder : NULL);
    json_text(out, "result", drill_result_name(drill_result(report)));
    json_text(out, "reason", problem != NULL ? drill_reason(report, reason) : NULL);
    json_time(out, "started", report->at_ns);
    json_text(out, "setup", report->setup);
    json_text(out, "conclusion", report->conclusion);
    put_measurements(out, report);
    json_open(out, "tables", '[');
    for (size_t i = 0; i < report->table_count; i++) {
        put_table(out, &report->tables[i]);
    }
    json_close(out, ']');
}
