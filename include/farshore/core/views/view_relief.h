/*
 * view_relief.h - whether the leader of a stream can move off a server.
 *
 * The plan of `relieve` and NEXT use the same rule. Rules and lifetimes: view.h.
 */
#ifndef FARSHORE_CORE_VIEW_RELIEF_H
#define FARSHORE_CORE_VIEW_RELIEF_H

#include <stddef.h>

#include "farshore/core/model/model.h"
#include "farshore/core/views/view_raft.h"

enum relief {
    RELIEF_NO_REPLICA,  /* the stream is not on that server */
    RELIEF_POSSIBLE,    /* it has a replica there, and another can lead */
    RELIEF_ONE_REPLICA, /* its only replica is there */
    RELIEF_NO_QUORUM,   /* no other replica can be elected */
};

/* index is that of view_stream(). */
enum relief view_relief(const struct model *model, size_t index, const char *server);

/* A healthy replica of the stream on another server. False if none is known. */
bool view_relief_successor(const struct model *model, size_t index, const char *server,
                           char out[RAFT_NAME_BYTES]);

/* Does the server lead a stream that another server can take over? server is its row. */
bool view_relief_helps(const struct model *model, uint32_t server);

#endif
