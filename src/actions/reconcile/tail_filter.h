/*
 * tail_filter.h - which messages of a held tail mirror are the deleted origin's unreplicated ones?
 *
 * A tail mirror numbers and dates its messages itself. It also has those that were replicated, and in
 * the seconds after its region's return it may have copied some from the new stream of the same name.
 *
 * Thread  one run's.
 */
#ifndef FARSHORE_ACTIONS_TAIL_FILTER_H
#define FARSHORE_ACTIONS_TAIL_FILTER_H

#include "actions/stream/stream_reader.h"

struct tail_filter {
    struct api *api;
    const char *stream, *region; /* the new one */
    int64_t created_ns;          /* of the new one; UTC */
    uint64_t last_seq;           /* its last message */
    bool keeps_newest;           /* it is a bucket */
    uint64_t after_seq;          /* the origin's messages up to this one are settled */

    /* Zero at first. */
    uint64_t first_seq;  /* in the origin, of the first message that was seen */
    int64_t last_old_ns; /* the time of the last one from before created_ns */
    uint64_t copies;     /* from the new stream: once one is, so are all later ones */
};

/*
 * Take the tail mirror's messages in order.
 *
 * at_ns    receives the time by which it is compared with the new stream's messages.
 * Returns  ST_OK: it is the origin's; ST_AGAIN: leave it out; ST_TIMEOUT: the new stream is silent.
 */
enum fs_status tail_filter_take(struct tail_filter *filter, const struct stream_message *message,
                                int64_t *at_ns, struct err *err);

#endif
