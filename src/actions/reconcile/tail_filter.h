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

#include "actions/streams/stream_reader.h"
#include "farshore/core/formats/stream_info.h"

struct tail_filter {
    struct api *api;
    const char *tail, *tail_region; /* the tail mirror */
    const char *stream, *region;    /* the new stream of the origin's name */
    int64_t created_ns;             /* when the new stream was created; UTC */
    uint64_t last_seq;              /* of the new stream */
    bool keeps_newest;              /* the new stream is a bucket */
    uint64_t after_seq;             /* the origin's messages up to this sequence need no copy */
    uint64_t gap_seq; /* the new stream's own messages come after this sequence; 0 if unknown */

    /* The members below start as zero. */
    uint64_t first_seq;  /* the origin's sequence of the first message seen */
    int64_t last_old_ns; /* the time of the last message before created_ns */
    uint64_t taken_seq;  /* the origin's sequence of the last message that was the origin's own */
    uint64_t copies;     /* messages copied from the new stream; after the first, all are */
};

/* The origin's sequence of a tail mirror's message; 0 if it does not say. */
uint64_t tail_origin_seq(const struct stream_message *message);

/* The tail mirror's sequence before which all messages were replicated; 0 if that is not known. */
uint64_t tail_filter_start(const struct tail_filter *filter, const struct stream_state *state);

/*
 * Take the tail mirror's messages in order. A NULL body is fetched if it is needed.
 *
 * at_ns    receives the time by which it is compared with the new stream's messages.
 * Returns  ST_OK: it is the origin's; ST_AGAIN: leave it out; ST_TIMEOUT: the new stream is silent.
 */
enum fs_status tail_filter_take(struct tail_filter *filter, const struct stream_message *message,
                                int64_t *at_ns, struct err *err);

#endif
