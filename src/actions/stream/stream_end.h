/*
 * stream_end.h - where a stream stood when its region went away, by its messages' own times.
 */
#ifndef FARSHORE_SRC_ACTIONS_STREAM_END_H
#define FARSHORE_SRC_ACTIONS_STREAM_END_H

#include "farshore/actions/api.h"
#include "farshore/core/event.h"

struct stream_end_query {
    const char *region; /* by whose connection */
    const char *account, *account_key, *stream;
    uint64_t last_seq;              /* of it */
    int64_t away_ns;                /* UTC: a moment while it was away */
    bool (*is_over)(void *context); /* asked before each question: true ends it */
    void *context;
};

/*
 * Look for the first message since that moment, of a stream that has one: some 20 questions.
 *
 * out      borrows the texts of ask.
 * Returns  ST_OK; ST_TIMEOUT: its leader did not tell, or does not have it yet.
 */
enum fs_status stream_end_find(struct api *api, const struct stream_end_query *ask,
                               struct evt_stream_end *out, struct err *err);

#endif
