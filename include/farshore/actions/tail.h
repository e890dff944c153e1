/*
 * tail.h - read the tail: the messages of a fenced stream that the promoted stream lacks.
 *
 * A plan's COPY step names both streams. Nothing changes, apart from a temporary consumer.
 *
 * Thread  any but that of a running event loop: calls block, for minutes on long streams.
 * Source  docs/guide/reconcile.md "Reconcile"
 */
#ifndef FARSHORE_ACTIONS_TAIL_H
#define FARSHORE_ACTIONS_TAIL_H

#include <stdatomic.h>

#include "farshore/actions/api.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/plan/plan_tail.h"

/* Count the tail. out is always filled, with `why` on failure; free it with tail_end(). */
enum fs_status tail_count(struct api *api, const struct plan_step *step, struct plan_tail *out);

/* How far tail_count_all() is, for any thread to read. Zero-initialise. */
struct tail_progress {
    atomic_size_t streams, counted;
    atomic_uint_fast64_t read; /* messages */
};

/* The same for each COPY step, as if the earlier ones had run. Returns their number. Streams are
 * counted side by side. */
size_t tail_count_all(struct api *api, const struct plan_step *steps, size_t count,
                      struct plan_tail *out, struct tail_progress *progress);
/* Describe the progress, as in "3 of 31 streams done, 12,000 messages read". */
void tail_progress_print(const struct tail_progress *progress, char *out, size_t out_bytes);
void tail_end(struct plan_tail *tail);

/*
 * Call put for each message of the tail, in order, with one line of JSON including its line feed.
 *
 * count    receives the number of messages passed to put.
 * Returns  ST_OK; an error from put; or another error, described in err.
 */
enum fs_status tail_export(struct api *api, const struct plan_step *step,
                           enum fs_status (*put)(void *context, const char *line, size_t length,
                                                 struct err *err),
                           void *context, uint64_t *count, struct err *err);

/* The stream of a COPY step as its id names it: with the account where a plan has several. */
const char *tail_name(const struct plan_step *step);

#endif
