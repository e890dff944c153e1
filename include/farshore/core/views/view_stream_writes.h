/*
 * view_stream_writes.h - whether a stream accepts writes, and why not. This needs no write probe.
 *
 * Rules and lifetimes: view.h.
 */
#ifndef FARSHORE_CORE_VIEW_STREAM_WRITES_H
#define FARSHORE_CORE_VIEW_STREAM_WRITES_H

#include <stddef.h>

#include "farshore/core/model/model.h"

/* Worst last. From WRITES_FAILING on, writes are refused; a later cause hides an earlier one. */
enum stream_writes {
    WRITES_NONE, /* by design: it is a mirror, sealed or deleted, or has only sources */
    WRITES_OK,
    WRITES_UNKNOWN,   /* its region does not respond, or has not reported it yet */
    WRITES_FENCED,    /* by a run */
    WRITES_SLOW,      /* its leader is on a slow server */
    WRITES_FAILING,   /* its write probes fail, and the cause is unknown */
    WRITES_NO_LEADER, /* also for a few seconds during an election */
    WRITES_STREAM_FULL,
    WRITES_ACCOUNT_FULL,
    WRITES_SERVER_FULL, /* most of its servers are */
    WRITES_ACCOUNT_EXPIRED,
};

struct stream_writes_view {
    enum stream_writes state;
    const char *server; /* one that is slow, full, or missing from its quorum; NULL none */
    const char *error;  /* of WRITES_FAILING: what the server replied to a probe; NULL nothing */
};

/* index is that of view_stream(). */
struct stream_writes_view view_stream_writes(const struct model *model, size_t index);

/* The longest recent reply time of a server that keeps replying late; 0 for any other. */
int64_t view_server_slowness(const struct model *model, const char *server);

#endif
