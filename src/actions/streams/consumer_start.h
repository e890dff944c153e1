/*
 * consumer_start.h - find where a consumer with the deliver policy `new` or `last` started.
 *
 * Servers report an ack floor of 0 until the consumer's first message is acknowledged, wherever
 * that message is. Its creation time and its number of deliveries show the place.
 *
 * Thread  one run's; no stream_reader of the region may be open.
 */
#ifndef FARSHORE_ACTIONS_CONSUMER_START_H
#define FARSHORE_ACTIONS_CONSUMER_START_H

#include "stream_reader.h"

struct consumer_start {
    const char *region, *stream;
    struct json_span config;
    int64_t created_ns;     /* UTC */
    bool may_be_older;      /* a restore of its stream may have reset that time */
    uint64_t delivered_seq; /* of the stream */
    uint64_t deliveries;    /* including redeliveries; 0 if unknown */
};

/* The messages that match the consumer's filters, in a range that ends at its last delivery. */
struct start_counts {
    uint64_t all;
    uint64_t before;      /* stored before the consumer was created */
    uint64_t long_before; /* so long before that clock skew cannot explain it */
};

/* How many of those messages precede the consumer's first one. Never too many. */
uint64_t consumer_start_skips(const struct consumer_start *start, struct start_counts counts);

/* The sequence before the consumer's first message. Returns as stream_reader_next(), but no ST_END. */
enum fs_status consumer_start_find(struct api *api, const struct consumer_start *start,
                                   uint64_t *floor, struct err *err);

#endif
