/*
 * section.h - what one data source contributes to `status`: JSON, text, metrics and the exit code.
 *
 * A section is a `const struct status_section section_NAME` in the file of its source, and one line of
 * STATUS_SECTIONS. status_dns.c is a complete example. Sections only read views.
 *
 * JSON     times are integers of milliseconds, counts are exact, unknown is null and never 0.
 * Text     a value whose trust is not OK says so: `~` stale or last known, `-` unknown. A table
 *          has a blank line before it. Without --verbose, only what is wrong has rows.
 * Metrics  are in seconds and bytes; what is unknown has no sample.
 * See      docs/reference/formats.md "Status"; tests/golden/status
 */
#ifndef FARSHORE_REPORT_STATUS_SECTION_H
#define FARSHORE_REPORT_STATUS_SECTION_H

#include "farshore/base/text.h"
#include "farshore/core/problems/problem_list.h"
#include "farshore/report/prometheus_out.h"
#include "farshore/report/status.h"
#include "report/format/json_model.h"
#include "report/format/table.h"

enum rank {
    RANK_OK,
    RANK_WARNING,
    RANK_UNKNOWN,
    RANK_EVENT, /* a warning, too */
    RANK_CRITICAL,
};

/* The exit code so far, and its first reason. */
struct judgement {
    enum status_exit code;
    enum rank rank;
    bool is_blind;       /* an apparent event may be our own link failing */
    int64_t lag_warn_ns; /* a larger mirror lag is a warning */
    const struct problem_list *problems;
    char why[VIEW_REASON_BYTES * 2];
};

struct status_input {
    const struct model *model;
    const struct judgement *result; /* of all judge hooks */
    const char *config_path;        /* as --config gave it; NULL none */
    struct strbuf *healthy; /* counts of the rows that the text leaves out; NULL with --verbose */
};

/* A hook is NULL where the section has nothing for that output. */
struct status_section {
    /* Write members of the top-level object. */
    void (*json)(const struct status_input *in, struct json_out *out);
    void (*text)(const struct status_input *in, struct strbuf *out);
    void (*metrics)(const struct status_input *in, struct strbuf *out);
    /* Raise the exit code. Of reasons with the same rank, the first one is reported. */
    void (*judge)(const struct model *model, struct judgement *out);
};

/* Every section, and its position in each output: lower comes first, 0 is no hook. */
/* clang-format off */
#define STATUS_SECTIONS \
    /*      name      json text metrics judge */ \
    SECTION(summary,   70,  10,    10,   10) \
    SECTION(problems, 220,  12,   210,   20) \
    SECTION(own_link,  10,   0,     0,   40) \
    SECTION(topology, 170,  15,   170,    0) \
    SECTION(regions,   20,  50,    20,   30) \
    SECTION(verdicts,   0,  60,    70,    0) \
    SECTION(account,   55,  85,     0,   45) \
    SECTION(servers,   30,  80,    30,   90) \
    SECTION(watchers, 210,  82,   200,    0) \
    SECTION(links,     40,  90,    40,   60) \
    SECTION(transfer, 190,  95,   190,    0) \
    SECTION(meta,      50, 100,    50,   50) \
    SECTION(survival,   0,   0,     0,  200) \
    SECTION(quorums,    0, 105,   175,    0) \
    SECTION(mirrors,   60, 110,    60,  100) \
    SECTION(sources,  167, 113,   167,  107) \
    SECTION(loss,     110,   0,    90,  110) \
    SECTION(inventory,115, 112,    95,  115) \
    SECTION(alarms,   160, 115,   160,    0) \
    SECTION(moved,    130,   0,   100,    0) \
    SECTION(writes,    90,  70,    80,    0) \
    SECTION(next,     100,  30,   110,    0) \
    SECTION(observer, 120,  40,   120,    0) \
    SECTION(runs,     140,  20,   130,    0) \
    SECTION(dns,      150, 120,   140,    0) \
    SECTION(kube,     180, 125,   180,  120) \
    SECTION(applications, 200, 55, 0,     0) \
    SECTION(overflow,  80, 130,   150,   80)
/* clang-format on */

#define SECTION(name, json, text, metrics, judge) extern const struct status_section section_##name;
STATUS_SECTIONS
#undef SECTION

/* ---- the exit code ---- */

/* The reason is `what`, and `state` after it unless that is empty. */
void status_raise(struct judgement *out, enum status_exit code, const char *what,
                  const char *state);

/* Raise a warning about an observed event. It outranks UNKNOWN. */
void status_raise_event(struct judgement *out, const char *what, const char *state);

/* Raise it as the problem demands, unless that is accepted. */
void status_raise_problem(struct judgement *out, const struct problem *problem);
bool status_counts_problem(const struct problem_list *list, size_t index);

/* Does a server of the region answer? True for NULL. */
bool status_region_answers(const struct model *model, const char *name);

/* ---- metrics with one sample for each row of a view ---- */

struct metric {
    const char *name, *help;
    const struct name_table *words; /* names of its codes; NULL for a plain number */
};

struct metric_row {
    struct prom_labels labels;
    struct prom_sample samples[8]; /* in the order of the metrics */
};

/* metrics ends with {0}. */
void status_metrics(const struct model *model, const struct metric *metrics, size_t rows,
                    struct metric_row (*read)(const struct model *model, size_t row),
                    struct strbuf *out);

/* ---- tables that list only what is wrong, unless --verbose is given ---- */

struct status_rows {
    const struct status_input *in;
    struct table table;
    size_t shown, healthy, cut;
};

bool status_is_verbose(const struct status_input *in);

void rows_begin(struct status_rows *rows, const struct status_input *in, const char *const *heads);

/* Count a row. True if the caller is to add its cells. */
bool rows_take(struct status_rows *rows, bool is_healthy);

/* Print the table if it has rows. The healthy ones are reported as `noun`, unless that is NULL. */
void rows_end(struct status_rows *rows, const char *noun, struct strbuf *out);

/* ---- cells of tables ---- */

#define CELL_BYTES 64

/* print is number_print_grouped() or a duration_print_*(). */
void cell_value(struct table *table, struct value value, size_t (*print)(char *, int64_t));
void cell_age(struct table *table, int64_t age_ns); /* below 0: never */
void cell_clock(struct table *table, int64_t ns);
void cell_ratio(struct table *table, uint32_t up, uint32_t all);

#endif
