/*
 * http_server.h - a small HTTP/1.1 server on an event loop: one request for each connection, no TLS.
 *
 * It never blocks, and its memory and each client's time are bounded. Thread: the loop's only.
 */
#ifndef FARSHORE_NET_HTTP_SERVER_H
#define FARSHORE_NET_HTTP_SERVER_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/net/http_request.h"
#include "farshore/net/listen_address.h"

#define HTTP_SERVER_CLIENTS 64

struct ev_loop;
struct http_server;

/* A body that several responses share. Do not change its text once a response has it. */
struct http_body {
    struct strbuf text;
    unsigned references;
};

/* An empty body with one reference, the caller's; NULL without memory. */
struct http_body *http_body_new(void);

/* Drop a reference; the last one frees the body. NULL is fine. */
void http_body_release(struct http_body *body);

/* Every string is a literal. */
struct http_response {
    const char *status;       /* "200 OK" */
    const char *content_type; /* NULL: text/plain */
    const char *allow;        /* the Allow field of a 405; NULL: none */
    const char *text;         /* the body, unless `body` is set */
    struct http_body *body;   /* the server takes a reference of its own */
};

struct http_server_options {
    struct ev_loop *loop; /* outlives the server */
    struct listen_address address;
    int64_t timeout_ns; /* for a whole exchange, from the accept on */
    /* With HTTP_SERVER_CLIENTS connections open, a new one replaces the oldest instead of waiting. */
    bool evicts_oldest;
    /* The body of a response to HEAD is not sent. NULL: each connection is accepted and closed. */
    struct http_response (*respond)(void *context, const struct http_request_head *request);
    void *context;
};

/*
 * Start to listen.
 *
 * Returns  ST_OK, ST_NO_MEMORY, or ST_IO with the address, the reason and a remedy. err may be NULL.
 */
enum fs_status http_server_open(const struct http_server_options *options, struct http_server **out,
                                struct err *err);

/* The address that is bound, with the kernel's choice in place of port 0. */
const struct listen_address *http_server_address(const struct http_server *server);

/* A paused server acts like a stopped process: connects succeed, and nothing else happens. */
void http_server_pause(struct http_server *server, bool is_paused);

/* Close the listener and every connection. NULL is fine. */
void http_server_close(struct http_server *server);

#endif
