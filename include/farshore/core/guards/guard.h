/*
 * guard.h - the safety checks that must pass before a step of a plan runs.
 *
 * Each guard is a descriptor (src/core/guards/guard_impl.h), from which docs/reference/guards.md is generated.
 * A guard reports GO, WARN or STOP, with its evidence and the age of that evidence. The operator
 * may waive a WARN by giving its id and a reason. A STOP can be waived only if is_waivable is set,
 * which it never is for the lock, the quorum, stale data, the hash, or a recent sign of life.
 *
 * The console's form and `farshore plan` evaluate all guards of the verb (GUARD_ALL). Before each
 * step, a run evaluates that step's guards again, with the live model and fresh facts.
 *
 * Call these functions on the model's thread. guard_evaluate() is pure.
 */
#ifndef FARSHORE_CORE_GUARD_H
#define FARSHORE_CORE_GUARD_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/plan/plan.h"

enum guard_state {
    GUARD_GO,
    GUARD_WARN,
    GUARD_STOP,
};
extern const struct name_table names_guard_state;

/* Whether the check was performed. A finding that was not checked has the state GUARD_GO. */
enum guard_check {
    GUARD_CHECKED,
    GUARD_NOT_CHECKED,    /* could not be checked; the finding's text says why */
    GUARD_NOT_APPLICABLE, /* irrelevant to this plan; listed only in JSON output */
};

/* When a finding may clear by itself. A run that has sent a change then waits for that. */
enum guard_retry {
    GUARD_RETRY_NEVER,
    GUARD_RETRY_ALWAYS,
    GUARD_RETRY_WHILE_REGION_SILENT,    /* the old region is not known to be alive */
    GUARD_RETRY_WHILE_LOCK_SILENT,      /* the lock's bucket did not respond */
    GUARD_RETRY_WHILE_SUBJECTS_UNKNOWN, /* STREAM.NAMES did not respond */
};

/* What a finding means by day, in a plan that assumes the region's death (forecast.h). */
enum guard_outlook {
    OUTLOOK_HOLDS,       /* the plan would have it in an outage */
    OUTLOOK_MOMENTARY,   /* the guard is about the outage or the operator, and is not evaluated */
    OUTLOOK_UNOBSERVED,  /* it only says that farshore lacks data now */
    OUTLOOK_UNAVOIDABLE, /* it needs a waiver, and no preparation removes it */
    OUTLOOK_WARNS,       /* a note that `check` reports as a WARN */
};

/* How `check` reports a finding. The strings are static. */
struct guard_day {
    enum guard_outlook outlook;
    const char *check;  /* id of the readiness check that takes its result; NULL: only `plan` */
    const char *remedy; /* a clause that says what to do before an outage; it names no waiver */
};

#define GUARD_ID_BYTES 520 /* fits an id such as "G23:ACCOUNT/STREAM" */
#define GUARD_REMEDY_BYTES 256

/* Distinguishes findings that share an id, independently of the numbers and ages in their text. */
struct guard_reason {
    const char *kind;    /* e.g. "no-mirror"; journaled. NULL if the guard has only one kind */
    const char *account; /* the stream's account, or NULL */
    const char *subject; /* the stream or DNS record; NULL: it is about the whole plan */
};

/* The streams that a finding concerns. All zero: the whole plan. */
struct guard_scope {
    const char *account; /* NULL: any */
    const char *stream;  /* an origin or its mirror; NULL: any */
    bool is_of_largest;  /* it is about their space, so it may end without the largest of them */
};

/* One result of a guard; several may share an id. The strings live as long as the report. */
struct guard_finding {
    char id[GUARD_ID_BYTES]; /* "G4", or "G23:JOBS" if streams are waived one by one */
    const char *title;       /* static string from the guard's descriptor */
    enum guard_state state;
    enum guard_check check;
    struct guard_reason reason;
    struct guard_scope scope;
    enum guard_retry retry;
    struct guard_day day;
    bool is_root_cause;
    bool advises_other_names; /* a failover without the streams' names is among its remedies */
    bool awaits_hold;         /* a STOP that ends with the hold, unless the region responds */
    bool is_uncheckable;      /* NOT_CHECKED, and no plan could: only --verbose and JSON list it */
    bool is_note;             /* a GO that people should read, with a remedy; it needs no waiver */
    bool is_waivable;         /* not GO, and the operator may waive it */
    bool is_waived;           /* the operator waived it (plan_facts.waivers, short_phrase.h) */
    bool is_waived_by_phrase; /* with is_waived: only the short phrase did, as a WARN */
    bool is_new;              /* the guard was waived, but for another reason (guard_accepted.h) */
    bool has_risk;            /* failover.accept can accept it, as `risk` */
    enum accept_risk risk;
    int64_t amount;                      /* of a counted risk, in messages; -1 if unknown */
    const struct accept_entry *accepted; /* the entry that has made it a GO, or NULL */
    const char *step;                /* id of the next step that evaluates this guard, or NULL */
    const char *text;                /* the evidence, one line of any length */
    char remedy[GUARD_REMEDY_BYTES]; /* what the operator can do; "" for a plain GO */
    /* Static; replaces `remedy` in a form unless it is NULL. It may be "", or have {verb} and {from}. */
    const char *console_remedy;
    int64_t age_ns; /* age of the oldest evidence, or -1 if there is none */
};

struct text_chunk;

/* A failover that no STOP prevents, because the streams that the STOPs concern stay behind. */
struct guard_offer {
    const char *except; /* those streams, as a value of --except; NULL if there is no offer */
    uint32_t staying, moving;
};

struct guard_report {
    const struct fs_alloc *alloc;
    struct guard_finding *rows; /* in the table's order */
    uint32_t count, capacity;
    struct text_chunk *texts;
    struct guard_offer offer; /* set by guard_find_offer() */
    enum guard_state worst;   /* among the findings that are not waived */
    bool has_failed;          /* memory ran out: worst is STOP */
};

#define GUARD_ALL SIZE_MAX

/* Evaluate a plan's guards and overwrite *out. step is an index below plan->step_count, or
 * GUARD_ALL. Read-only steps have few guards. Free the report with guard_report_end(). */
void guard_evaluate(const struct model *model, const struct plan_facts *facts,
                    const struct plan *plan, size_t step, const struct fs_alloc *alloc,
                    struct guard_report *out);
/* Check that the region is dead, before deleting an origin that does not respond. */
void guard_evaluate_death(const struct model *model, const struct plan_facts *facts,
                          const struct plan *plan, size_t step, const struct fs_alloc *alloc,
                          struct guard_report *out);
/* Set report->offer, for a report on the whole plan that was made of these facts and this request. */
void guard_find_offer(const struct model *model, const struct plan_facts *facts,
                      const struct plan_request *request, const struct plan *plan,
                      struct guard_report *report);
/* True if the guards of this step need plan_facts.owners for the step's stream. */
bool guard_needs_owners(const struct plan *plan, size_t step);
/* True if a guard of the whole plan reads plan_facts.owners. */
bool guard_plan_needs_owners(const struct plan *plan);

void guard_report_end(struct guard_report *report);

/* The result as people read it: "GO", "WARN", "STOP", "ACCEPTED", "NOTE" or "NOT CHECKED".
 * NULL: the guard does not apply. */
const char *guard_result_name(const struct guard_finding *finding);

/* What waiving the guard with a number such as "G23" accepts; NULL if it cannot be waived. */
const char *guard_waiver_accepts(const char *number, size_t length);

/* The worst finding that is neither GO nor waived, or NULL. Among equals, root causes come first,
 * then the table's order. */
const struct guard_finding *guard_first_obstacle(const struct guard_report *report);

/* List the ids of all waivable WARNs, and return their number. `out` borrows from report. */
size_t guard_waivable(const struct guard_report *report, struct plan_waiver *out, size_t most);

/* The exit code of `plan`: 0 would run, 1 needs waivers, 2 a STOP, 3 cannot be planned. */
int guard_exit_code(const struct plan *plan, const struct guard_report *report);

#endif
