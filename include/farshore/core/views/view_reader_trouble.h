/*
 * view_reader_trouble.h - consumers and clients that do not get their messages.
 *
 * Rules and lifetimes: view.h.
 */
#ifndef FARSHORE_CORE_VIEW_READER_TROUBLE_H
#define FARSHORE_CORE_VIEW_READER_TROUBLE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/model/model.h"

/* Worst last. */
enum reader_trouble {
    READER_OK,
    READER_BEHIND,    /* view_consumer_is_slow() */
    READER_NO_WORKER, /* its backlog has grown, and no client fetches */
    READER_DISCARDED, /* the stream's limits remove messages before it has read them */
    READER_NO_LEADER, /* for longer than an election takes */
};

struct reader_trouble_view {
    enum reader_trouble trouble;
    const char *consumer;
    int64_t count; /* of pending messages; for READER_DISCARDED an estimate of the discarded ones */
    int64_t for_ns; /* without a worker or a leader; else 0 */
};

/* index is that of view_consumer(). */
struct reader_trouble_view view_consumer_trouble(const struct model *model, size_t index);

/* That of the worst consumer of the stream with this index of view_stream(). */
struct reader_trouble_view view_stream_reader_trouble(const struct model *model, size_t index);

struct closed_client_view {
    const char *account; /* NULL: the login was refused before it had one */
    const char *name;    /* of its connections, as in client_census.h */
    const char *reason;  /* in the server's words */
    bool is_slow;        /* it was disconnected as a slow consumer; else its login was refused */
    int64_t count;       /* of connections */
    int64_t age_ns;      /* of the last one */
};

/* False for an index whose client has been left alone for 30 s. */
size_t view_closed_clients(const struct model *model);
bool view_closed_client(const struct model *model, size_t index, struct closed_client_view *out);

#endif
