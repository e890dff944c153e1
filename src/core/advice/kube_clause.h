/*
 * kube_clause.h - build the texts of farshore/core/advice/kube_overview.h, clause by clause.
 */
#ifndef FARSHORE_CORE_KUBE_CLAUSE_H
#define FARSHORE_CORE_KUBE_CLAUSE_H

#include "core/util/line.h"
#include "farshore/base/duration.h"

struct clauses {
    char *text;
    size_t bytes;
};

/* Continue the last clause. */
static inline void clause_append(struct clauses out, const char *text)
{
    line_add(out.text, out.bytes, text);
}

static inline void clause_append_age(struct clauses out, int64_t age_ns)
{
    char age[DURATION_TEXT_BYTES];

    (void)duration_print_age(age, age_ns);
    clause_append(out, age);
}

static inline void clause_add(struct clauses out, const char *text)
{
    clause_append(out, out.text[0] != '\0' ? ", " : "");
    clause_append(out, text);
}

/* "2 workloads missing", or without a noun "2 stale". Nothing for a count below 1. */
static inline void clause_count(struct clauses out, int64_t count, const char *noun,
                                const char *rest)
{
    if (count > 0) {
        clause_add(out, "");
        line_count(out.text, out.bytes, count);
        clause_append(out, noun[0] != '\0' ? " " : "");
        clause_append(out, noun);
        clause_append(out, noun[0] != '\0' && count > 1 ? "s" : "");
        clause_append(out, rest[0] != '\0' ? " " : "");
        clause_append(out, rest);
    }
}

/* "2/3 ready" */
static inline void clause_ratio(struct clauses out, int64_t part, int64_t whole, const char *rest)
{
    clause_add(out, "");
    line_count(out.text, out.bytes, part);
    clause_append(out, "/");
    line_count(out.text, out.bytes, whole);
    clause_append(out, " ");
    clause_append(out, rest);
}

/* In hours up to four days: a daily backup has an objective such as 25h, which is not "1d". */
static inline void clause_append_backup_age(struct clauses out, int64_t age_ns)
{
    int64_t hours = age_ns / (60 * NS_PER_MINUTE);

    if (hours >= 24 && hours < 96) {
        line_count(out.text, out.bytes, hours);
        clause_append(out, "h");
    } else {
        clause_append_age(out, age_ns);
    }
}

/* "backup 14m old" */
static inline void clause_backup_age(struct clauses out, int64_t age_ns)
{
    clause_add(out, "backup ");
    clause_append_backup_age(out, age_ns);
    clause_append(out, " old");
}

#endif
