/*
 * readiness.h - would a failover work now? One row per check, from the model and the survey.
 *
 * ready_evaluate() is pure. Each check is a struct ready_check_def, with the results of a guard: GO;
 * WARN works, at a cost or risk; STOP would fail, or lose data that is not accepted as lost;
 * UNKNOWN could not be determined, and never counts as GO.
 *
 * Source  docs/guide/check.md "Check readiness" defines the ids, names and exit codes.
 */
#ifndef FARSHORE_CORE_READINESS_H
#define FARSHORE_CORE_READINESS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/names.h"
#include "farshore/core/guards/readiness_facts.h"
#include "farshore/core/model/model.h"

/* Something that an item warns of, for programs. docs/reference/formats.md "Check" lists the ids. */
struct ready_effect {
    const char *id;   /* static */
    int64_t messages; /* the number that the item's text states; -1 none */
};

/*
 * How a result is explained to people, where the descriptor of its check says too little. The texts
 * are static, and NULL for the default. They may contain {primary}, {standby}, {account}, and a
 * plural such as {streams}, which becomes the item's name, or "3 streams" for several.
 */
struct ready_cause {
    const char *consequence; /* a sentence; results that share it are one problem */
    const char *fix;         /* default: the check's remedy */
    const char *follows;     /* id of a check; if that is as bad, people see only its result */
    const char *list;        /* introduces the items' names, which replace their texts */
    const char *section; /* the YAML keys above the item's `entry`; each ends with a line feed */
    const char *setting; /* lines of YAML that accept the whole problem; or NULL */
    bool is_first;       /* among the problems with the same result */
};

/* One stream, region, server or login within a check. */
struct ready_item {
    struct ready_cause cause;
    char *entry;       /* with cause.section: a list entry for the configuration, as YAML */
    char *consequence; /* a sentence; NULL for GO */
    enum ready_result result;
    char *name, *text;
    char *account, *account_key; /* name and key of the account that it concerns; NULL none */
    struct ready_effect *effects;
    uint32_t effect_count;
    int64_t estimate_ns; /* the time that the item's text states; 0 none */
    /* If it is a finding of the plan's guards; else NULL. The first three are static. */
    const char *guard_title, *kind, *remedy;
    char *guard;       /* "G23" */
    char *accept;      /* the entry of failover.accept that would cover it, as YAML; or NULL */
    bool is_accepted;  /* failover.accept covers it */
    bool is_note;      /* a GO that people should read */
    bool is_elsewhere; /* in the check `plan`: another check shows it */
};

/* The item's result as people read it: also "NOTE". */
const char *ready_item_word(const struct ready_item *item);

struct ready_check {
    const char *id, *title; /* of its descriptor; static */
    bool affects_promotion; /* a plan's guards repeat its WARN or STOP */
    enum ready_result result;
    bool is_unchecked;      /* a part could not be verified; a GO is then shown as NOT CHECKED */
    bool is_waivable;       /* a STOP that an operator may waive by naming the streams */
    int64_t age_ns;         /* of its oldest input; -1 if it has none */
    struct strbuf evidence; /* one line */
    struct strbuf remedy;   /* one line; empty when there is nothing to do */
    char *consequence;      /* of its result, as a sentence; NULL for GO */
    struct ready_item *items;
    uint32_t item_count, item_capacity;
};

#define READY_CHECKS_MOST 56

enum ready_line_kind {
    READY_LINE_PROBLEM, /* the consequence, with which each problem begins */
    READY_LINE_DETAIL,  /* a stream or server that it concerns */
    READY_LINE_FIX,
    READY_LINE_OR,    /* an alternative to the fix */
    READY_LINE_PASTE, /* a line of YAML; never wrap it */
};

struct ready_line {
    enum ready_line_kind kind;
    enum ready_result result;
    char *text;
};

struct ready_report {
    const struct fs_alloc *alloc;
    int64_t at_ns; /* UTC, when this was true */
    struct ready_check checks[READY_CHECKS_MOST];
    size_t count;
    enum ready_result worst;
    struct ready_line *lines; /* what to fix: each problem once, the worst first */
    uint32_t line_count, line_capacity;
    char
        *confirm; /* the phrase that a failover would need; NULL if it has no plan, or is refused */
    bool has_failed; /* out of memory: the report is unreliable */
};

/*
 * Run all checks. Overwrites out; free it with ready_report_end().
 *
 * facts  after ready_facts_settle(); facts->mono_ns is on the model's clock.
 */
void ready_evaluate(const struct model *model, const struct ready_facts *facts,
                    const struct fs_alloc *alloc, struct ready_report *out);
void ready_report_end(struct ready_report *report);

/* The id of the n-th check that every report has, or NULL after the last. */
const char *ready_check_id(size_t n);

/* The result for people: its name, or "NOT CHECKED". */
const char *ready_check_word(const struct ready_check *check);

/* Do people need to see the item? JSON has all. */
bool ready_is_notable(const struct ready_item *item);

/* Is the item among the first few notable ones of its guard, or of those without a guard? */
bool ready_is_shown(const struct ready_check *check, uint32_t index);

/* Append "APP/JOBS: TEXT", or for a finding "G23 Redelivery, APP/JOBS: TEXT". */
void ready_put_item_line(const struct ready_item *item, struct strbuf *out);

/* 0 GO, 1 WARN, 2 STOP, 3 UNKNOWN. */
int ready_exit_code(const struct ready_report *report);

#endif
