/*
 * preview.h - build the plan of the command that NEXT would name, and find what stops it.
 *
 * A session puts the result on its bus as EVT_PREVIEW. While NEXT's rules choose that command,
 * view_next() then names the obstacle instead. All functions are pure.
 */
#ifndef FARSHORE_CORE_PREVIEW_H
#define FARSHORE_CORE_PREVIEW_H

#include "farshore/core/advice/advice.h"
#include "farshore/core/plan/plan.h"

struct preview {
    char command[ADVICE_BYTES]; /* as next_command() writes it; "": no obstacle is known */
    char obstacle[ADVICE_BYTES], remedy[ADVICE_BYTES];
    const char *instead; /* a verb that can run, and leads to the same state; static, or NULL */
    bool removes_server; /* the result of preview_removes_server() */
};

/* The step that the rules choose, whatever an earlier preview has found. */
void preview_choose(const struct model *model, struct next_view *out);

/* False if the deployment is too large for any step to be checked. */
bool preview_is_affordable(const struct model *model);

/* False if preview_make() would find nothing, because the step has no plan that can be checked. */
bool preview_has_plan(const struct model *model, const struct next_view *step);

/* accept is failover.accept. This takes as long as building the plan. */
void preview_make(const struct model *model, const struct next_view *step,
                  struct accept_list accept, const struct fs_alloc *alloc, struct preview *out);

/* True if failover.accept_two_regions is set, and only a failover's plan shows whether it applies. */
bool preview_needs_failover(const struct model *model);

/* Would a failover remove a server if the primary died now? False unless preview_needs_failover(). */
bool preview_removes_server(const struct model *model, struct accept_list accept,
                            const struct fs_alloc *alloc);

/* The event borrows from the preview. */
struct event preview_event(const struct preview *preview);

#endif
