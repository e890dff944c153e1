/*
 * rows_kept.h - the rows of what is kept for a failover, and of who keeps it beside us.
 */
#ifndef FARSHORE_CORE_ROWS_KEPT_H
#define FARSHORE_CORE_ROWS_KEPT_H

#include "farshore/core/names_recorder.h"
#include "rows.h"

#define CONSUMERS_MOST 50000

/* A durable consumer of an origin. Rows lie close together: the last one fills a hole. */
struct consumer_row {
    char *name;
    uint32_t stream;
    uint32_t next; /* of the same stream, or ROW_NONE; follows from the rows */
    bool is_from_leader;
    uint8_t lists; /* of its stream's leader since one named it, that one too */
    int64_t created_ns, unacked, pending;
    int64_t mono_ns; /* of the numbers */
    uint64_t ack_seq, delivered_seq;
    char *raw;
};

/* What the observer said of itself last. */
struct observer_row {
    char *host, *version, *also, *trouble; /* host NULL: nobody is known */
    int64_t started_ns;
    int64_t mono_ns; /* when it wrote; NEVER */
    uint32_t bucket; /* the stream that it writes to, or ROW_NONE */
    enum recorder_health recording;
    bool is_asked; /* something was said, be it that there is nobody */
};

#endif
