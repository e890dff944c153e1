/*
 * step_each.h - do the same work for many items side by side, on threads that a run shares.
 *
 * Requests block, and from afar each costs a round trip. So the threads mostly wait.
 */
#ifndef FARSHORE_ACTIONS_STEP_EACH_H
#define FARSHORE_ACTIONS_STEP_EACH_H

#include "step.h"

#define STEP_SPARE_THREADS 128 /* of a run, for all calls together */

/*
 * Call work() for the items 0 to count - 1, which begin in that order. After one has returned
 * false, no further item begins. Returns the number of items that began; all of them have ended.
 *
 * Fewer items run at a time while they are slow, so none may wait for a later one.
 *
 * spare    the threads that are left. NULL: one item after another, on the calling thread.
 */
size_t step_each(atomic_int *spare, size_t count, bool (*work)(void *context, size_t item),
                 void *context);

/* The work for one object of a JSON array. ctx is a copy for this call alone. */
struct step_rows {
    struct json_span rows;
    enum fs_status (*work)(struct step_ctx *ctx, struct json_span row, void *context,
                           struct err *err);
    void *context;
    bool tries_all; /* else no row begins after one has failed */
};

/* step_each() for the objects of an array. Returns the failure of the first row that has one. */
enum fs_status step_each_row(struct step_ctx *ctx, const struct step_rows *rows, struct err *err);

#endif
