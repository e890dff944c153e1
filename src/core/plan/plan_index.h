/*
 * plan_index.h - look-ups that a plan would otherwise repeat over all streams, for each stream.
 */
#ifndef FARSHORE_CORE_PLAN_INDEX_H
#define FARSHORE_CORE_PLAN_INDEX_H

#include "plan_impl.h"

/* Index the plan's streams by the names of their origins and mirrors, once those are final. */
void plan_index_streams(struct plan *plan);

/* Call before the names of indexed streams change. Look-ups then search all streams. */
void plan_index_drop(struct plan *plan);

typedef bool plan_stream_test(const struct plan_stream *stream, const void *context);

/* The first stream that passes the test, or NULL. The test may pass only streams whose origin or mirror has
 * this name. */
const struct plan_stream *plan_find_named(const struct plan *plan, const char *name,
                                          plan_stream_test *test, const void *context);

/* Does the account have MQTT's streams? */
bool plan_has_mqtt(struct plan_ctx *ctx, const char *account);

/*
 * The model's rows of the streams that have sources, or that only a saved config shows to be mirrors. They
 * leave out farshore's own, and last as long as the plan.
 */
const uint32_t *plan_sourcing_rows(struct plan_ctx *ctx, uint32_t *count);

void plan_index_destroy(struct plan *plan);

/* Indexes of a plan's streams, without `end`. */
struct plan_range {
    uint32_t begin, end;
};

/* The shortest range that has all streams for which plan_is_about() is true. */
struct plan_range plan_range_of(const struct plan *plan, const struct plan_step *step);

#endif
