/*
 * peer.h - a server on 127.0.0.1 that behaves as told, on the test's own loop.
 */
#ifndef FARSHORE_TESTS_NET_PEER_H
#define FARSHORE_TESTS_NET_PEER_H

#include <stddef.h>

#include <ev.h>

#define PEER_CLIENTS 32

enum peer_mode {
    PEER_REPLIES, /* with `reply` to each request, then closes */
    PEER_HOLDS,   /* sends `reply` and keeps the connection open */
    PEER_CLOSES,  /* reads the request and says nothing */
    PEER_RESETS,  /* at once */
    PEER_SILENT,  /* reads and keeps the connection open */
    PEER_ENDLESS, /* a body without an end */
};

struct peer;

struct peer_client {
    struct peer *peer;
    int fd; /* -1 free */
    ev_io io;
    size_t request_bytes;
    char request[4096];
};

struct peer {
    struct ev_loop *loop;
    enum peer_mode mode;
    const char *reply;
    size_t reply_bytes; /* 0: its strlen() */
    int fd, port;
    ev_io accept;
    unsigned accepted, open;
    char last_request[4096];
    struct peer_client clients[PEER_CLIENTS];
};

void peer_open(struct peer *peer, struct ev_loop *loop, enum peer_mode mode, const char *reply);
void peer_close(struct peer *peer);

/* A port on which nobody listens. */
int peer_free_port(void);

/* Open file descriptors of this process. */
int peer_count_fds(void);

#endif
