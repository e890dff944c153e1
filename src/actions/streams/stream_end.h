/*
 * stream_end.h - find a stream's last message before its region's outage, by message timestamps.
 */
#ifndef FARSHORE_SRC_ACTIONS_STREAM_END_H
#define FARSHORE_SRC_ACTIONS_STREAM_END_H

#include "farshore/actions/api.h"
#include "farshore/core/events/event.h"

struct stream_end_query {
    const char *region; /* whose connection to use */
    const char *account, *account_key, *stream;
    uint64_t last_seq;              /* of the stream, now */
    int64_t away_ns;                /* a UTC time during the outage */
    bool (*is_over)(void *context); /* polled before each request; true stops the search */
    void *context;
};

/*
 * Find the last message before away_ns and the first after it, in about 20 requests. The stream
 * must have a message after that time.
 *
 * out      borrows the strings of query.
 * Returns  ST_OK; ST_TIMEOUT if the leader does not respond, or does not have that message yet.
 */
enum fs_status stream_end_find(struct api *api, const struct stream_end_query *query,
                               struct evt_stream_end *out, struct err *err);

#endif
