/*
 * tail.h - what a fenced stream has that its successor lacks, looked at without changing anything.
 *
 * A plan's step COPY names the two. The servers keep a consumer for it while it is read.
 *
 * Thread  any but the loop's, unless it does not run: calls wait, for minutes where streams are long.
 * Source  docs/OPERATIONS.md "Reconcile"
 */
#ifndef FARSHORE_ACTIONS_TAIL_H
#define FARSHORE_ACTIONS_TAIL_H

#include "farshore/actions/api.h"
#include "farshore/core/plan_step.h"
#include "farshore/core/plan_tail.h"

/* Count it. out is filled in any case, with `why` unless ST_OK; tail_end() frees it. */
enum fs_status tail_count(struct api *api, const struct plan_step *step, struct plan_tail *out);
void tail_end(struct plan_tail *tail);

/*
 * Give each message that the successor lacks to put, in order, as one line of JSON with its line feed.
 *
 * count    of those that were given.
 * Returns  ST_OK; what put returned; else err says what went wrong.
 */
enum fs_status tail_export(struct api *api, const struct plan_step *step,
                           enum fs_status (*put)(void *context, const char *line, size_t length,
                                                 struct err *err),
                           void *context, uint64_t *count, struct err *err);

/* The stream of a COPY step as its id names it: with the account where a plan has several. */
const char *tail_name(const struct plan_step *step);

#endif
