/*
 * events_source.h - events about the sources of a stream (`sources` in its config).
 *
 * Rules for texts and times: event.h.
 */
#ifndef FARSHORE_CORE_EVENTS_SOURCE_H
#define FARSHORE_CORE_EVENTS_SOURCE_H

#include <stdint.h>

/* One source of a stream, as that stream's leader reports it. An origin can be listed once for each filter. */
struct evt_source {
    const char *server, *account;
    const char *stream;     /* that receives the messages */
    const char *origin;     /* the stream that they come from */
    const char *external;   /* API prefix of an origin in another account or domain; NULL none */
    const char *filter;     /* subjects, joined by blanks; NULL: all */
    const char *transforms; /* their destinations, joined by blanks; NULL none */
    int64_t lag;            /* as of the last message received, so it freezes without contact */
    int64_t active_ns;      /* since the last message or heartbeat; -1 never */
    const char *error, *account_key;
};

/* The same from another process, with what it had concluded. Ages are -1 for never. */
struct evt_past_source {
    struct evt_source source; /* its `server` is NULL */
    int64_t age_ns;
    int64_t reached_age_ns; /* of the origin's sample that had reached_seq */
    uint64_t reached_seq;   /* the origin's messages up to this one had arrived */
    int64_t origin_created_ns, stream_created_ns;
    bool is_origin_replaced;
    int64_t behind_ns; /* for how long every report had shown a lag */
};

#endif
