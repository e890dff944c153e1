/*
 * guard.h - what must hold before a step is made: one table of named guards, judged again and again.
 *
 * A guard is one descriptor (src/core/guard/guard_impl.h); docs/GUARDS.md is printed from it. Each says
 * GO, WARN or STOP with its evidence and the evidence's age. A WARN may be waived by its id with a
 * reason; a STOP only where the row says so (is_waivable), and never lock, quorum, stale data,
 * hash, or a fresh sign of life.
 *
 * When: a plan's form and `farshore plan` judge all guards of the verb (GUARD_ALL). The run judges,
 * before step n, those that belong to it, on the live model with facts read a moment ago.
 *
 * Thread  the model's. guard_evaluate() is pure.
 * Source  GUARDS.md
 */
#ifndef FARSHORE_CORE_GUARD_H
#define FARSHORE_CORE_GUARD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/plan.h"

enum guard_state {
    GUARD_GO,
    GUARD_WARN,
    GUARD_STOP,
};
extern const struct name_table names_guard_state;

/* Whether a finding is the result of a check. The state of the other two is GUARD_GO: they stop nothing. */
enum guard_check {
    GUARD_CHECKED,
    GUARD_NOT_CHECKED,    /* its text says why */
    GUARD_NOT_APPLICABLE, /* only the JSON lists it */
};

/* When time alone can clear a guard's finding: a run that has sent something then waits for it. */
enum guard_retry {
    GUARD_RETRY_NEVER,
    GUARD_RETRY_ALWAYS,
    GUARD_RETRY_WHILE_REGION_SILENT,    /* the old region is not known to be alive */
    GUARD_RETRY_WHILE_LOCK_SILENT,      /* the lock's bucket did not respond */
    GUARD_RETRY_WHILE_SUBJECTS_UNKNOWN, /* STREAM.NAMES did not respond */
};

#define GUARD_ID_BYTES 520 /* "G23:", an account, a slash and a stream */
#define GUARD_REMEDY_BYTES 256

/* What identifies a finding among those of its id, whatever numbers and ages its text has. */
struct guard_reason {
    const char *kind; /* "no-mirror"; journals store it. NULL: the guard has one kind of reason */
    const char *account; /* of a stream; NULL none */
    const char *subject; /* the stream or DNS record; NULL: it is about the whole plan */
};

/* A guard may give several, with the same id. Texts live as long as the report. */
struct guard_finding {
    char id[GUARD_ID_BYTES]; /* "G4"; "G23:JOBS" where each stream is judged and waived by itself */
    const char *title;       /* of the table; lives for ever */
    enum guard_state state;
    enum guard_check check;
    struct guard_reason reason;
    enum guard_retry retry;
    bool is_root_cause;
    bool is_waivable; /* it is no GO, and an operator may accept it */
    bool is_waived;   /* facts->waivers names it */
    bool is_new;      /* its guard is waived, but not for this reason: guard_accepted.h */
    const char *step; /* before which it is judged next: an id of the plan; NULL none */
    const char *text; /* the evidence, one line of any length */
    char remedy[GUARD_REMEDY_BYTES]; /* what the operator can do; "" for a GO */
    int64_t age_ns;                  /* of the oldest thing it rests on; -1 nothing was seen */
};

struct text_chunk;

struct guard_report {
    const struct fs_alloc *alloc;
    struct guard_finding *rows; /* in the table's order */
    uint32_t count, capacity;
    struct text_chunk *texts;
    enum guard_state worst; /* of those not waived */
    bool has_failed;        /* memory ran out: worst is STOP */
};

#define GUARD_ALL SIZE_MAX

/*
 * Judge the guards of a plan, all or those of one step.
 *
 * step    index below plan->step_count, or GUARD_ALL. A step that only reads has few.
 * alloc   of the report's rows; given back by guard_report_end(). The report is filled anew.
 */
void guard_evaluate(const struct model *model, const struct plan_facts *facts,
                    const struct plan *plan, size_t step, const struct fs_alloc *alloc,
                    struct guard_report *out);
/* For a step that deletes an origin, once it has found the region silent: is that region dead? */
void guard_evaluate_death(const struct model *model, const struct plan_facts *facts,
                          const struct plan *plan, size_t step, const struct fs_alloc *alloc,
                          struct guard_report *out);
/* Do the guards of such a step read plan_facts.owners of its stream? */
bool guard_needs_owners(enum plan_kind kind);

void guard_report_end(struct guard_report *report);

/* The result as people read it: "GO", "WARN", "STOP" or "NOT CHECKED". NULL: the guard does not apply. */
const char *guard_result_name(const struct guard_finding *finding);

/*
 * Every finding that still stands in the way: no GO, and not waived. NULL when there is none. The
 * worst comes first, then the table's order.
 */
const struct guard_finding *guard_first_obstacle(const struct guard_report *report);

/* Ids of all waivable WARNs, for the sentence; returns how many. `out` borrows from the report. */
size_t guard_waivable(const struct guard_report *report, struct plan_waiver *out, size_t most);
/* The same; with GUARD_STOP also the STOPs that can be waived. */
size_t guard_waivable_up_to(const struct guard_report *report, enum guard_state worst,
                            struct plan_waiver *out, size_t most);

/* FORMATS.md "Status" for `plan`: 0 would run, 1 needs waivers, 2 a STOP, 3 could not be made. */
int guard_exit_code(const struct plan *plan, const struct guard_report *report);

/* docs/GUARDS.md as the table has it. */
void guard_print_docs(struct strbuf *out);

#endif
