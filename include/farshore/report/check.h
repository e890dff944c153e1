/*
 * check.h - the report of the readiness check as text, JSON and Prometheus.
 *
 * Source: docs/guide/check.md "Check readiness" defines names, units and codes; golden tests check them.
 */
#ifndef FARSHORE_REPORT_CHECK_H
#define FARSHORE_REPORT_CHECK_H

#include "farshore/base/strbuf.h"
#include "farshore/core/guards/readiness.h"

struct check_style {
    const char *config_path; /* of --config, which the printed commands repeat; NULL none */
    size_t columns;          /* 0: lines are not wrapped */
    bool has_color;
};

/* What to fix, and one line for the rest; ends with a line feed. */
void check_text(const struct ready_report *report, const char *context,
                const struct check_style *style, struct strbuf *out);

/* One line per check, then the details of each that is not GO; ends with a line feed. */
void check_table(const struct ready_report *report, const char *context, struct strbuf *out);

/* One object on one line, without a line feed. */
void check_json(const struct ready_report *report, const char *context, struct strbuf *out);

/* The text exposition format; ends with a line feed. */
void check_prometheus(const struct ready_report *report, const char *context, struct strbuf *out);

/* One line: the worst result and the first check that has it. */
void check_summary(const struct ready_report *report, struct strbuf *out);

#endif
