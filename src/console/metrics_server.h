/*
 * metrics_server.h - the observer's /metrics and /healthz. Thread: the loop's only.
 */
#ifndef FARSHORE_CONSOLE_METRICS_SERVER_H
#define FARSHORE_CONSOLE_METRICS_SERVER_H

#include <stdint.h>

#include "farshore/core/model/model.h"
#include "farshore/net/http_server.h"

/* Zero-initialise. */
struct metrics_server {
    struct http_server *http;
    const struct model *model; /* the caller sets these three before the loop runs */
    int64_t lag_warn_ns;
    const struct observer_check *check;
    struct webhooks *webhooks; /* NULL: none is configured */
    struct http_body *page;    /* the metrics that were rendered last; NULL none */
    int64_t page_expires_ns;
};

/* Start to listen. Returns what http_server_open() does. */
enum fs_status metrics_server_open(struct metrics_server *server, struct ev_loop *loop,
                                   const struct listen_address *address, struct err *err);

/* Safe to call on a server that was never opened. */
void metrics_server_close(struct metrics_server *server);

#endif
