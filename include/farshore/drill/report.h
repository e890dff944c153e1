/*
 * report.h - what a drill found, as plain data. All drills share it, and the printers see nothing else.
 *
 * Times are nanoseconds, and count from the start of the first phase; -1 is unknown.
 * See: docs/tasks/drills.md "The report"; docs/reference/formats.md "Drill report"
 */
#ifndef FARSHORE_DRILL_REPORT_H
#define FARSHORE_DRILL_REPORT_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/number.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_out.h"

#define DRILL_PHASES 16
#define DRILL_MEASUREMENTS 64
#define DRILL_TABLES 4
#define DRILL_COLUMNS 10
#define DRILL_ROWS 24
#define DRILL_CELL_BYTES 320
#define DRILL_GAPS 18 /* two moves of the nine origins of a lab with eight accounts */
#define DRILL_RUNS 8
#define DRILL_WAIVERS 48
#define DRILL_CLIENT_KINDS 5
#define DRILL_OUTAGES 10 /* each kind in the failover and in the failback */
#define DRILL_TEXT_BYTES 320
#define DRILL_CONCLUSION_BYTES 1024
#define DRILL_NAME_BYTES 64
#define DRILL_PATH_BYTES 4096

#define DRILL_UNKNOWN INT64_C(-1)

/* ---- phases ---- */

enum drill_state {
    DRILL_NOT_REACHED,
    DRILL_DONE,
    DRILL_FAILED,
    DRILL_UNMEASURED, /* this machine could not produce the conditions that the phase needs */
};

struct drill_phase {
    const char *name;
    enum drill_state state;
    int64_t begin_ns, took_ns;
    char text[DRILL_TEXT_BYTES]; /* what was found, or why it failed */
};

/* ---- measurements ---- */

enum drill_unit {
    DRILL_TIME,        /* nanoseconds; milliseconds in JSON */
    DRILL_COUNT,       /* messages, guards, alarms and so on */
    DRILL_PER_S,       /* messages per second */
    DRILL_BYTES,       /* a size */
    DRILL_BYTES_PER_S, /* a bandwidth */
    DRILL_TEXT,        /* only for a table's column */
};

enum drill_better {
    DRILL_LOWER,
    DRILL_HIGHER,
    DRILL_NEITHER, /* describes the run; a comparison shows it without rating it */
};

/* The worst value that still passes. */
struct drill_limit {
    bool is_set;
    int64_t value;
};

#define DRILL_LIMIT(worst) ((struct drill_limit){.is_set = true, .value = (worst)})

/* A comparison matches measurements by phase and name, so both must be the same in every run. */
struct drill_measurement {
    char name[DRILL_NAME_BYTES];
    int64_t value; /* or DRILL_UNKNOWN, which misses any objective */
    enum drill_unit unit;
    enum drill_better better;
    struct drill_limit objective;
    int64_t noise;     /* a change up to this size is no change; 0: the default of compare.c */
    const char *phase; /* set by drill_measure() */
};

/* ---- tables ---- */

struct drill_column {
    const char *key;   /* in JSON; a time's key ends in _ms. NULL ends the list. */
    const char *title; /* in Markdown */
    enum drill_unit unit;
};

struct drill_cell {
    int64_t value; /* or DRILL_UNKNOWN */
    char text[DRILL_CELL_BYTES];
};

struct drill_table {
    const char *key, *title;
    const struct drill_column *columns;
    struct drill_cell rows[DRILL_ROWS][DRILL_COLUMNS];
    struct drill_cell (*more)[DRILL_COLUMNS]; /* further rows, from drill_table_reserve() */
    size_t row_count, more_capacity, dropped_rows;
};

/* ---- what drills that move streams add ---- */

/* A subject whose writes moved to another stream, with the acknowledgements around the gap. */
struct drill_gap {
    const char *phase;
    char subject[DRILL_NAME_BYTES], before[DRILL_NAME_BYTES], after[DRILL_NAME_BYTES];
    int64_t until_ns, since_ns;
};

struct drill_client_kind {
    const char *key; /* in `lab status` and in the JSON report */
    const char *title;
};

extern const struct drill_client_kind drill_client_kinds[DRILL_CLIENT_KINDS];

/* What a phase did to all clients of one kind. The times are those of the clients that work. */
struct drill_outage {
    const char *phase;
    const struct drill_client_kind *kind;
    int64_t clients, down; /* down: did not work again */
    int64_t since_ns;      /* when the last of them worked again; -1: none was interrupted */
    int64_t pause_ns;      /* the longest time between two successes of one; 0: likewise */
};

struct drill_run {
    const char *phase;
    char run[DRILL_NAME_BYTES];
    char journal[DRILL_PATH_BYTES];
};

/* A WARN that the plan called waivable, and that was accepted. */
struct drill_waiver {
    const char *phase;
    char id[DRILL_NAME_BYTES], text[DRILL_TEXT_BYTES];
};

struct drill_messages {
    bool is_predicted;
    int64_t low, high;             /* the failover plan's predicted loss; high -1: unknown */
    int64_t missing;               /* after the failover; -1: not audited */
    int64_t acked, missing_at_end; /* -1: not audited */
    int64_t twice;                 /* resent by the client after a timeout */
};

/* The last audit of the work queue and the buckets. */
struct drill_apps {
    bool is_audited;
    int64_t jobs, jobs_lost, jobs_repeated;
    struct drill_bucket {
        int64_t entries, lost, stale_reads, corrupt_reads;
    } kv, objects;
};

enum drill_names {
    DRILL_NAMES_UNUSED,     /* the drill does not ask for them */
    DRILL_NAMES_NOT_WANTED, /* --no-keep-names */
    DRILL_NAMES_OLD_SERVER,
    DRILL_NAMES_KEPT,
};

/* ---- the report ---- */

enum drill_result {
    DRILL_RESULT_PASSED,
    DRILL_RESULT_FAILED,       /* a phase failed or missed an objective */
    DRILL_RESULT_INCONCLUSIVE, /* nothing failed, but a phase could not measure */
};

/* It is large: keep it in static or heap memory, and start it with drill_report_init(). */
struct drill_report {
    const char *scenario; /* the drill's name */
    const char *title;    /* completes "Drill: " */
    char from[DRILL_NAME_BYTES], to[DRILL_NAME_BYTES];
    char server[DRILL_NAME_BYTES]; /* its version */
    char setup[DRILL_TEXT_BYTES];  /* the lab's options beside the rate, for comparisons */
    int64_t at_ns;                 /* UTC, when the first phase began; 0: it never did */
    int64_t killed_ns;             /* UTC, when the primary region was killed; 0: it never was */
    int64_t rate_per_s;
    enum drill_names names;
    struct drill_phase phases[DRILL_PHASES];
    size_t phase_count;
    struct drill_measurement measurements[DRILL_MEASUREMENTS];
    size_t measurement_count;
    struct drill_table tables[DRILL_TABLES];
    size_t table_count;
    char conclusion[DRILL_CONCLUSION_BYTES];
    struct drill_gap gaps[DRILL_GAPS];
    size_t gap_count;
    struct drill_outage outages[DRILL_OUTAGES]; /* only where names are kept */
    size_t outage_count;
    struct drill_run runs[DRILL_RUNS];
    size_t run_count;
    struct drill_waiver waivers[DRILL_WAIVERS];
    size_t waiver_count;
    struct drill_messages messages;
    struct drill_apps apps;
    char folder[DRILL_PATH_BYTES]; /* the retained files; "" if none */
};

void drill_report_init(struct drill_report *report, const char *scenario, const char *title);

/*
 * Add a measurement to a phase:
 *
 *   drill_measure(report, phase, (struct drill_measurement){
 *       .name = "RPO", .value = rpo_ns, .objective = drill_objective(drill, "rpo")});
 */
void drill_measure(struct drill_report *report, const struct drill_phase *phase,
                   struct drill_measurement measurement);

/* The table with this key; the first call adds it. All arguments must outlive the report. */
struct drill_table *drill_table(struct drill_report *report, const char *key, const char *title,
                                const struct drill_column *columns);

/* Make room for this many rows in an empty table. Then the report needs drill_report_end(). */
void drill_table_reserve(struct drill_table *table, size_t rows);
void drill_report_end(struct drill_report *report);

const struct drill_cell *drill_table_row(const struct drill_table *table, size_t row);

/* Add a row, with one cell for each column. A row that does not fit is counted in the report. */
void drill_table_add(struct drill_table *table, const struct drill_cell *cells);

/* A cell of a DRILL_TEXT column. Other cells are {.value = N}. */
struct drill_cell drill_text_cell(const char *text);

/* Append plain text to the conclusion. */
void drill_conclude(struct drill_report *report, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* "13.9s", "84ms", "1,204", "500/s" or "1.2 MiB"; "?" for DRILL_UNKNOWN. Returns out. */
#define DRILL_VALUE_BYTES (NUMBER_TEXT_BYTES + 4)
const char *drill_value_text(char out[DRILL_VALUE_BYTES], enum drill_unit unit, int64_t value);

/* The names of a unit and a direction in JSON. */
const char *drill_unit_name(enum drill_unit unit);
const char *drill_better_name(enum drill_better better);

/* A value in the unit that drill_unit_name() names; null for DRILL_UNKNOWN. */
void drill_json_value(struct json_out *out, const char *key, enum drill_unit unit, int64_t value);

/* Is a measurement within its objective? True where it has none. */
bool drill_is_met(const struct drill_measurement *measurement);

/* The first measurement of a phase that missed its objective, or NULL. */
const struct drill_measurement *drill_missed(const struct drill_report *report,
                                             const struct drill_phase *phase);

/* The first phase that failed or missed an objective, else the first that is not done, else NULL. */
const struct drill_phase *drill_first_problem(const struct drill_report *report);

enum drill_result drill_result(const struct drill_report *report);

/* "passed", "failed" or "inconclusive"; the same in capitals. */
const char *drill_result_name(enum drill_result result);
const char *drill_result_heading(enum drill_result result);

/* 0, 2 or 3. */
int drill_exit_code(enum drill_result result);

/* The longest pause of any client in a phase; -1 if it was not measured, or a client stayed down. */
int64_t drill_longest_pause(const struct drill_report *report, const char *phase);

/* Explains whether the streams keep their names, and why not. */
const char *drill_names_text(enum drill_names names);

/* Why the drill did not pass, as plain text, or "". Returns out. */
#define DRILL_REASON_BYTES (2 * DRILL_TEXT_BYTES)
const char *drill_reason(const struct drill_report *report, char out[DRILL_REASON_BYTES]);

void drill_markdown(const struct drill_report *report, struct strbuf *out);

/* The report's members, into an object that the caller opens and closes. */
void drill_json_members(const struct drill_report *report, struct json_out *out);

#endif
