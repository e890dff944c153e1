/*
 * metrics_server.h - the observer's /metrics and /healthz. Thread: the loop's only.
 */
#ifndef FARSHORE_OBSERVER_METRICS_SERVER_H
#define FARSHORE_OBSERVER_METRICS_SERVER_H

#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/net/http_server.h"

/* Zero-initialise, and set render and context. */
struct metrics_server {
    struct http_server *http;
    void (*render)(void *context, struct strbuf *out); /* appends the metrics */
    void *context;
    struct http_body *page; /* the metrics that were rendered last; NULL none */
    int64_t page_expires_ns;
};

/* Start to listen. Returns what http_server_open() does. */
enum fs_status metrics_server_open(struct metrics_server *server, struct ev_loop *loop,
                                   const struct listen_address *address, struct err *err);

/* Safe to call on a server that was never opened. */
void metrics_server_close(struct metrics_server *server);

#endif
