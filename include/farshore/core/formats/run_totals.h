/*
 * run_totals.h - a run's totals, as the process that runs it counts them.
 *
 * Other processes receive only some steps of a long plan, so they show these totals instead of counting.
 * Times are UTC, and 0 if they are unknown. See docs/develop/stored-formats.md "State bucket".
 */
#ifndef FARSHORE_CORE_RUN_TOTALS_H
#define FARSHORE_CORE_RUN_TOTALS_H

#include "farshore/core/formats/names_run.h"
#include "farshore/core/formats/plan_phase.h"

#define PHASE_FAILED_MOST 3

struct phase_total {
    char label[64]; /* "fence 4 origins" */
    int64_t steps, done, running, unsure, refused;
    int64_t begun_at_ns, ended_at_ns; /* of the steps whose times are known */
    int64_t active; /* the first step that is RUNNING, and if possible does not await the link */
    int64_t failed[PHASE_FAILED_MOST]; /* the first steps that are UNSURE or REFUSED */
};

/* All zero before the first step. */
struct run_phases {
    struct phase_total rows[PHASES]; /* in the order of their first steps */
    uint32_t count;
    struct phases counted;
    bool is_active_waiting[PHASES]; /* of each row, while steps are added */
};

#define STEP_AWAITS_LINK "waiting for its turn on the link, behind other copies" /* as its text */

struct counted_step {
    const char *id;
    int64_t index;
    enum act_step_state state;
    int64_t since_at_ns, took_ns;
    const char *text;
};

/* Add the steps in the order of their plan, and then label the phases. */
void run_phases_add(struct run_phases *phases, struct counted_step step);
void run_phases_label(struct run_phases *phases, const struct fs_alloc *alloc);

struct run_totals {
    int64_t streams, streams_done;
    int64_t ends_at_ns;
    /* The pause of writes, as in view_gap.h. */
    int64_t paused, paused_at_ns, resumed, median_ns, worst_ns;
    char worst[256];
};

void run_totals_print(const struct run_totals *totals, const struct run_phases *phases,
                      struct strbuf *out);

/* text is from another process, or NULL. What it lacks is 0. Step indexes are not checked. */
void run_totals_read(const char *text, struct run_totals *out);
void run_phases_read(const char *text, struct run_phases *out);

#endif
