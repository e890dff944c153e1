/*
 * readiness_plan.h - the plan for the primary's death, as the readiness checks read it.
 *
 * forecast_make() fills it in. Its strings are static, or live as long as the facts.
 */
#ifndef FARSHORE_CORE_READINESS_PLAN_H
#define FARSHORE_CORE_READINESS_PLAN_H

#include <stdint.h>

#include "farshore/core/formats/names.h"

enum ready_result {
    READY_GO,
    READY_WARN,
    READY_UNKNOWN,
    READY_STOP
}; /* in ascending precedence */

extern const struct name_table names_ready_result;

struct ready_finding {
    const char *guard, *title, *kind; /* "G23", "Redelivery", "after-floor"; kind may be NULL */
    const char *check;                /* that takes its result, or NULL */
    const char *account_key;          /* NULL unless it is about a stream or another part of one */
    const char *subject;              /* the stream, record or region; NULL: the whole plan */
    enum ready_result result;
    const char *text;
    const char *remedy; /* NULL none */
    const char *accept; /* the entry of failover.accept that would cover it, as YAML; or NULL */
    bool is_accepted, is_waivable, is_note;
    bool is_listed; /* it is not GO, is accepted or a note, or its waiver cannot be avoided */
    uint32_t next;  /* the stream's next finding: a 1-based row, 0 ends */
};

/* When the clients that a stream has now would work again, counted from the run's first step. */
struct ready_recovery {
    int64_t writes_ns, consumers_ns; /* rounded up; 0 if the plan does not fail it over */
    int64_t unbridged_ns; /* for clients that the bridge cannot serve; 0 unless it serves all */
    bool is_partial;      /* a part of the time is unknown */
    const char *waiting;  /* the clients that wait for the stream's copy; NULL none */
    bool needs_upgrade;   /* newer servers would let farshore bridge some of those */
    bool needs_domains;   /* no version lets it bridge some of them */
};

/* What the plan says about one stream. */
struct ready_planned {
    bool is_judged;            /* the guards have looked at it */
    bool is_left_out;          /* no step could be planned for it */
    const char *name_obstacle; /* why it does not keep its name, or NULL */
    uint32_t first_finding;    /* a 1-based row; 0 none */
    int64_t sequence_gap;      /* the sequences after its mirror's last one that stay unused */
    struct ready_recovery recovery;
};

enum ready_plan_state {
    READY_PLAN_UNKNOWN,  /* too little is known of the regions */
    READY_PLAN_NEEDLESS, /* the primary is dead or has no streams, or the topology has no failover */
    READY_PLAN_IMPOSSIBLE, /* the primary has streams, and the planner refuses */
    READY_PLAN_MADE,
};

struct ready_plan {
    enum ready_plan_state state;
    const char *why;        /* there is no plan; may be NULL if the state is UNKNOWN */
    const char *confirm;    /* the confirmation phrase; NULL if a guard refuses the plan */
    bool has_logins;        /* the operator's logins have fetched its live facts */
    bool removes_server;    /* from the meta group, so that the quorum outlasts the rescue */
    int64_t writes_ns;      /* estimated time until the last stream accepts writes; 0 if unknown */
    bool is_writes_partial; /* a part of that time is unknown */
    struct ready_finding *findings;
    uint32_t count, capacity;
};

#endif
