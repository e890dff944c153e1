/*
 * status.c - walk the sections for JSON, text, metrics and the exit code.
 *
 * Why:   scripts act on the exit code; it must never be 0 while something is wrong or not known.
 * How:   each section may raise it. Critical outranks unknown, which outranks warning, except that
 *        an observed event (a silent region, a stalled mirror) outranks unknown.
 * See:   section.h; docs/reference/formats.md "Status"
 */
#include "farshore/report/status.h"

#include <stdio.h>

#include "farshore/base/array.h"
#include "farshore/base/assert.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_account_api.h"
#include "section.h"

enum output {
    OUTPUT_JSON,
    OUTPUT_TEXT,
    OUTPUT_METRICS,
    OUTPUT_JUDGE,
    OUTPUTS,
};

static const struct {
    const struct status_section *section;
    unsigned positions[OUTPUTS];
} sections[] = {
#define SECTION(name, json, text, metrics, judge) {&section_##name, {json, text, metrics, judge}},
    STATUS_SECTIONS
#undef SECTION
};

/* The section that follows *position in an output, which begins at 0; NULL after the last. */
static const struct status_section *next_section(enum output output, unsigned *position)
{
    const struct status_section *next = NULL;
    unsigned after = *position;
    for (size_t i = 0; i < ARRAY_COUNT(sections); i++) {
        unsigned own = sections[i].positions[output];
        if (own > after && (next == NULL || own < *position)) {
            next = sections[i].section;
            *position = own;
        }
    }
    return next;
}

/* ---- the exit code ---- */

static enum rank rank_of(enum status_exit code)
{
    switch (code) {
    case STATUS_OK:
        return RANK_OK;
    case STATUS_WARNING:
        return RANK_WARNING;
    case STATUS_UNKNOWN:
        return RANK_UNKNOWN;
    case STATUS_CRITICAL:
        return RANK_CRITICAL;
    }
    return RANK_CRITICAL;
}

static void raise_by(struct judgement *out, enum rank rank, enum status_exit code, const char *what,
                     const char *state)
{
    if (rank > out->rank) {
        out->code = code;
        out->rank = rank;
        snprintf(out->why, sizeof(out->why), "%s%s%s", what, state[0] != '\0' ? " " : "", state);
    }
}

void status_raise(struct judgement *out, enum status_exit code, const char *what, const char *state)
{
    raise_by(out, rank_of(code), code, what, state);
}

void status_raise_event(struct judgement *out, const char *what, const char *state)
{
    raise_by(out, out->is_blind ? RANK_WARNING : RANK_EVENT, STATUS_WARNING, what, state);
}

bool status_region_answers(const struct model *model, const char *name)
{
    for (size_t i = 0; name != NULL && i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (text_equal(region.name, name)) {
            return view_region_responds(model, i);
        }
    }
    return name == NULL;
}

static struct judgement evaluate_sections(const struct model *model, int64_t lag_warn_ns,
                                          struct problem_list *problems)
{
    struct session_view session;
    const struct status_section *section = NULL;
    view_session(model, &session);
    view_problems(model, problems);
    struct judgement out = {.code = STATUS_OK,
                            .problems = problems,
                            .is_blind = session.own_link == VERDICT_BLIND,
                            .lag_warn_ns = lag_warn_ns,
                            .why = "no problems found"};
    for (unsigned at = 0; (section = next_section(OUTPUT_JUDGE, &at)) != NULL;) {
        section->judge(model, &out);
    }
    return out;
}

enum status_exit status_evaluate(const struct model *model, int64_t lag_warn_ns, char *why,
                                 size_t why_bytes)
{
    struct problem_list problems;
    struct judgement result = evaluate_sections(model, lag_warn_ns, &problems);
    (void)snprintf(why, why_bytes, "%s", result.why);
    return result.code;
}

/* ---- the three formats ---- */

void status_json(const struct model *model, int64_t lag_warn_ns, const char *config_path,
                 struct json_out *out)
{
    struct problem_list problems;
    const struct judgement result = evaluate_sections(model, lag_warn_ns, &problems);
    const struct status_section *section = NULL;
    struct session_view session;
    view_session(model, &session);
    json_time(out, "time", model_at_ns(model));
    json_text(out, "config", session.context);
    for (unsigned at = 0; (section = next_section(OUTPUT_JSON, &at)) != NULL;) {
        section->json(&(struct status_input){model, &result, config_path, NULL}, out);
    }
}

static void put_also(const struct judgement *result, const struct judgement *own,
                     struct strbuf *out)
{
    if (own->rank > RANK_OK && !text_equal(own->why, result->why)) {
        strbuf_printf(out, "also: %s\n", own->why);
    }
}

/* The worst reason, the other problems, and then the worst reason of each other section. */
static void put_problems(const struct model *model, const struct judgement *result,
                         struct strbuf *out)
{
    static const char *const codes[] = {"OK", "WARNING", "CRITICAL", "UNKNOWN"};
    const struct problem_list *list = result->problems;
    const struct status_section *section = NULL;
    strbuf_printf(out, "%s: %s\n", codes[result->code], result->why);
    if (result->is_blind) {
        return;
    }
    for (size_t i = 0; i < list->count; i++) {
        struct judgement own = {0};
        if (status_counts_problem(list, i)) {
            status_raise_problem(&own, &list->at[i]);
            put_also(result, &own, out);
        }
    }
    for (unsigned at = 0; (section = next_section(OUTPUT_JUDGE, &at)) != NULL;) {
        struct judgement own = {.lag_warn_ns = result->lag_warn_ns, .problems = list};
        if (section != &section_problems) {
            section->judge(model, &own);
            put_also(result, &own, out);
        }
    }
}

void status_text(const struct model *model, int64_t lag_warn_ns, const char *config_path,
                 bool is_verbose, struct strbuf *out)
{
    struct problem_list problems;
    const struct judgement result = evaluate_sections(model, lag_warn_ns, &problems);
    const struct status_section *section = NULL;
    TEXT_BUF(healthy);
    const struct status_input in = {model, &result, config_path, is_verbose ? NULL : &healthy};
    put_problems(model, &result, out);
    for (unsigned at = 0; (section = next_section(OUTPUT_TEXT, &at)) != NULL;) {
        section->text(&in, out);
    }
    if (!is_verbose) {
        strbuf_put(out, "\n");
        if (healthy.length > 0) {
            strbuf_printf(out, "healthy: %s\n", healthy.text);
        }
        strbuf_put(out, "Add --verbose for every signal, server, link and stream.\n");
    }
    out->has_failed = out->has_failed || healthy.has_failed;
}

void status_prometheus(const struct model *model, int64_t lag_warn_ns, struct strbuf *out)
{
    struct problem_list problems;
    const struct judgement result = evaluate_sections(model, lag_warn_ns, &problems);
    const struct status_section *section = NULL;
    for (unsigned at = 0; (section = next_section(OUTPUT_METRICS, &at)) != NULL;) {
        section->metrics(&(struct status_input){model, &result, NULL, NULL}, out);
    }
}

/* The samples of a metric must be adjacent, so the rows are read once for each metric. */
void status_metrics(const struct model *model, const struct metric *metrics, size_t rows,
                    struct metric_row (*read)(const struct model *model, size_t row),
                    struct strbuf *out)
{
    for (size_t m = 0; metrics[m].name != NULL; m++) {
        prom_head(out, metrics[m].name, metrics[m].help, metrics[m].words);
        for (size_t i = 0; i < rows; i++) {
            struct metric_row row = read(model, i);
            FS_ASSERT(m < ARRAY_COUNT(row.samples));
            prom_sample(out, metrics[m].name, &row.labels, row.samples[m]);
        }
    }
}

/* ---- cells ---- */

void cell_value(struct table *table, struct value value, size_t (*print)(char *, int64_t))
{
    char text[CELL_BYTES] = "-";
    if (value.trust != TRUST_UNKNOWN) {
        size_t length = print(text, value.number);
        if (value.trust != TRUST_OK) {
            snprintf(text + length, sizeof(text) - length, "~");
        }
    }
    table_cell(table, text);
}

void cell_age(struct table *table, int64_t age_ns)
{
    char text[CELL_BYTES] = "never";
    if (age_ns >= 0) {
        duration_print_age(text, age_ns);
    }
    table_cell(table, text);
}

void cell_clock(struct table *table, int64_t ns)
{
    char text[CELL_BYTES];
    duration_print_clock(text, ns);
    table_cell(table, text);
}

void cell_ratio(struct table *table, uint32_t up, uint32_t all)
{
    char text[CELL_BYTES];
    snprintf(text, sizeof(text), "%u/%u", up, all);
    table_cell(table, text);
}
