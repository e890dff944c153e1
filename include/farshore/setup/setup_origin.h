/*
 * setup_origin.h - recognise the streams that a failover or a move has left, and that get no new mirror.
 */
#ifndef FARSHORE_SETUP_SETUP_ORIGIN_H
#define FARSHORE_SETUP_SETUP_ORIGIN_H

#include "farshore/setup/setup_facts.h"

/* One account's origins in one region, and the place of their mirrors. */
struct setup_direction {
    const struct setup_facts *from_facts, *to_facts; /* they differ only across domains */
    const struct setup_account *account, *twin;      /* in those; twin NULL: it has no login */
    const char *from, *to;
    const struct ready_stream *fenced; /* set by setup_direction_settle() */
};

/* Find an old origin in `to` whose promoted mirror has neither a usual name nor a note. */
void setup_direction_settle(struct setup_direction *direction);

/*
 * Is the stream a part of a pair that a run has to finish? Then `why` completes "it is ", and names
 * the verb. direction->twin must not be NULL.
 */
bool setup_is_in_failover(const struct setup_direction *direction,
                          const struct ready_stream *stream, char why[ERR_TEXT_BYTES]);

/* Has a run begun to move the stream, and not finished? */
bool setup_is_in_move(const struct setup_facts *facts, const struct ready_stream *stream);

#endif
