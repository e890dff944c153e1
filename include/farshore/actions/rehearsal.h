/*
 * rehearsal.h - compare and remove the streams of `farshore drill streams`, and store its result.
 *
 * Thread  any but the loop's: calls wait. Each api is the root handle.
 * Source  docs/tasks/drills.md "streams"
 */
#ifndef FARSHORE_ACTIONS_REHEARSAL_H
#define FARSHORE_ACTIONS_REHEARSAL_H

#include "farshore/actions/api.h"
#include "farshore/core/plan/rehearsal_plan.h"

/*
 * Compare a stream's config and consumers with its steps, and a sample of its messages with the real
 * mirror. It only reads.
 *
 * steps    from rehearsal_plan_failover(), after they ran.
 * Returns  ST_OK; ST_REFUSED with the difference; ST_TIMEOUT without a response.
 */
enum fs_status rehearsal_compare(struct api *api, struct rehearsal_stream *stream,
                                 const struct plan *steps, struct err *err);

/* Delete the streams of every rehearsal in every account that has a login, and wait until they are gone.
 * The right's lock must be the rehearsals' own. Adds their number to *count. */
enum fs_status rehearsal_remove(struct api *api, const struct api_right *right, const char *region,
                                size_t *count, struct err *err);

#endif
