/*
 * rows_run.h - the rows of runs, their steps, the lock's holder and the incident.
 *
 * These tables are empty after a snapshot from a version without runs.
 */
#ifndef FARSHORE_CORE_ROWS_RUN_H
#define FARSHORE_CORE_ROWS_RUN_H

#include "farshore/core/advice/view_incident.h"
#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/formats/run_totals.h"
#include "farshore/core/views/view_run.h"
#include "rows.h"

#define ACT_STEP_STATES (ACT_STEP_REFUSED + 1)

struct run_step_row {
    char *id, *title, *text, *counts; /* id NULL: unknown */
    enum act_step_state state;
    bool has_state; /* its id is unknown, but another step's event had its state */
    int64_t code, took_ns;
    struct since since;      /* NEVER unknown */
    struct step_class class; /* derived from the id */
    uint32_t sibling;        /* the next step of run_first_step_of(), or ROW_NONE; derived */
};

/* The newest run of one enum run_place. */
struct run_row {
    char *run, *verb, *from, *to, *operator_name, *host, *text, *reason, *sentence;
    enum act_state state;
    bool is_here, has_failed_again, is_lasting;
    char *except;
    int64_t steps_all;
    char *raw_counts;         /* the numbers of `text`; NULL none */
    char *raw_totals;         /* of another process's run; NULL if it has reported none */
    struct run_totals totals; /* derived from that */
    int64_t link_ns;          /* as in evt_run */
    int64_t ends_at_ns;       /* of our own run, by its progress; 0 unknown */
    struct since since;
    int64_t received_mono_ns; /* of its last report, also by this process */
    struct run_step_row *steps;
    uint32_t step_count, step_capacity;
    unsigned traits; /* enum run_trait; derived from the verb */
    /* Derived from the steps by run_rows.c, and not stored. */
    uint32_t counts[ACT_STEP_STATES]; /* by run_step_state() */
    uint32_t named;                   /* steps whose id is known */
    uint32_t first_open;              /* RUNNING, UNSURE or REFUSED; only valid if there is one */
    uint64_t begun_phases;            /* a bit for each phase with a step that has started */
    struct index by_role, by_stream;
};

/* There is no row until the lock's state was first reported. */
struct holder_row {
    enum lock_state state;
    char *operator_name, *host, *run, *text;
    int64_t beat_mono_ns; /* NEVER unknown */
};

/* The newest incident (incident_stages.c). Times are UTC; 0 unknown. */
struct incident_row {
    char *region;
    int64_t began_at_ns;
    bool is_from_harm;    /* applications failed before the region died, and that is its start */
    int64_t seen_mono_ns; /* when its stages were last evaluated; NEVER */
    struct since ended;   /* NEVER while it lasts */
    bool has_moved;       /* a stream was failed over */
    bool is_evacuation;   /* its streams leave, or have left, a region that responds */
    bool has_failed_back, has_demoted; /* which run ended it; neither if that was not seen */
    struct {
        enum stage_state state;
        int64_t at_ns;
        bool is_shared; /* the time is the observer's */
    } stages[STAGES];
    int64_t failover_left_out, protection_left_out; /* streams that those stages' runs excepted */
};

#define MOVE_ROWS_MOST 500

struct move_row {
    char *verb, *from, *to, *account, *account_key, *stream, *mirror;
    unsigned traits; /* enum run_trait; derived from the verb */
};

/* The latest evt_preview. */
struct preview_row {
    char *command, *obstacle, *remedy, *instead;
    bool removes_server;
};

/* Older versions run steps in order, and leave out only steps that are done. */
static inline enum act_step_state run_step_state(const struct run_step_row *step)
{
    return step->id != NULL || step->has_state ? step->state : ACT_STEP_DONE;
}

/* Of a long plan, another process reports only the ids around the current step. */
static inline bool run_has_unknown_steps(const struct run_row *run)
{
    return run->named < run->step_count || run->steps_all > run->step_count;
}

/* The incident, unless there is none or it ended long ago. */
const struct incident_row *incident_shown(const struct model *model);
/* From the start of its outage to this time; -1 if either is unknown. */
int64_t incident_after_ns(const struct incident_row *row, int64_t at_ns);

/* ---- run_rows.c: the only writer of a step's id and state ---- */

/* Add rows up to this step; false if it is out of range or memory is out. */
bool run_reach_step(struct model *model, struct run_row *run, int64_t step);
void run_set_step(struct model *model, struct run_row *run, uint32_t step, const char *id,
                  enum act_step_state state);
void run_set_step_state(struct run_row *run, uint32_t step, enum act_step_state state);

/* The first step that has this role for the object, or ROW_NONE. */
uint32_t run_find_step(const struct run_row *run, enum step_role role, const char *object);
/* The first of the known steps about a stream of this name, in any account; ROW_NONE. */
uint32_t run_first_step_of(const struct run_row *run, const char *stream);

/* When the run will end at its pace so far, in UTC; 0 if that is not known yet. */
int64_t run_extrapolate_end(const struct run_row *run);

void run_derive(struct model *model, struct run_row *run);
void run_drop_derived(struct model *model, struct run_row *run);

#endif
