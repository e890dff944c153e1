/*
 * plan_custom.h - the team's own steps in a plan: commands, HTTP calls and approvals.
 *
 * Such a step has the trait STEP_CUSTOM, an id of one of the prefixes below and its name, and no account or stream.
 * Its `body` is a JSON object that describes the configured step without any secret (docs/reference/formats.md "Custom
 * steps"). It is hashed and journaled, but never executed: a run takes the command from this machine's
 * configuration, and only if that gives the same body.
 *
 * Custom steps run one at a time, in the order of the configuration within each phase.
 */
#ifndef FARSHORE_CORE_PLAN_CUSTOM_H
#define FARSHORE_CORE_PLAN_CUSTOM_H

#include <stddef.h>

#include "farshore/core/plan/plan_step.h"

#define CUSTOM_STEP_PREFIX "custom."
#define APPROVAL_STEP_PREFIX "approval."
#define CUSTOM_STEPS_MOST 32 /* the limit for each verb */

/* A named value of every custom step: its phase, as a JSON string. */
#define CUSTOM_STEP_PHASE "phase"

enum custom_phase {
    CUSTOM_BEFORE_DNS, /* the default: after the streams and the workloads */
    CUSTOM_BEFORE_FENCE,
    CUSTOM_AFTER_DNS,
};
extern const struct name_table names_custom_phase; /* names such as "before-dns" */

/* A configured step, as input to planning. */
struct custom_step {
    enum plan_kind kind; /* DO_COMMAND, DO_HTTP or DO_APPROVAL */
    enum custom_phase phase;
    const char *name, *title, *body;
    const char *request; /* the command or HTTP request, for display */
    const char *undo;    /* how to undo the step; NULL if that is impossible */
};

struct custom_steps {
    const struct custom_step *rows;
    size_t count;
    /* For each row, why its program cannot be started on this machine, or NULL. The array is NULL
     * if the programs were not checked. */
    const char *const *problems;
};

/* A plan's summary of the custom steps that are configured for its verb. */
struct custom_plan {
    size_t configured;
    const char *left_out; /* why they are omitted, e.g. "--streams was given"; or NULL */
    const char *problem;  /* the first step that cannot be started, and why; NULL if none */
    bool is_checked;      /* the programs were checked for existence */
    bool is_without;      /* --without-steps */
    bool has_moved;       /* an earlier run has moved streams, and may have run the steps */
};

/* Is it a custom step of this phase? */
bool custom_step_is_in(const struct plan_step *step, enum custom_phase phase);

/* The configured name of a custom step. */
const char *custom_step_name(const struct plan_step *step);

#endif
