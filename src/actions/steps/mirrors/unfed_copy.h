/*
 * unfed_copy.h - feed a queue's copy for which a step waits, if no observer does (core/formats/queue_copy.h).
 */
#ifndef FARSHORE_ACTIONS_UNFED_COPY_H
#define FARSHORE_ACTIONS_UNFED_COPY_H

#include "actions/steps/step.h"

/* Zero it first. */
struct unfed_copy {
    uint64_t last_seq; /* of the copy */
    int64_t since_ns;  /* when it was first seen there; monotonic */
    bool is_taken_over;
};

/*
 * Call it at each check that finds the copy behind. Once that has not advanced for delay_ns, each call feeds it
 * for about a second. A failure becomes the step's note.
 */
void unfed_copy_attend(struct step_ctx *ctx, struct unfed_copy *self, const char *queue,
                       const struct stream_info *copy, int64_t delay_ns);

#endif
