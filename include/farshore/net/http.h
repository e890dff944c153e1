/*
 * http.h - non-blocking HTTP(S) requests and bare TCP connects on the loop.
 *
 * One client carries any number of calls. A call ends exactly once: by its `done`, http_cancel() or
 * http_close(). Certificates are always verified, and no redirect is followed. The environment's
 * proxy is not used, because its answer would be mistaken for the peer's.
 *
 * Each call opens and closes its own connection: a reused one would not prove that name, route,
 * listener and certificate work for new users. Names are resolved on threads; a hung lookup is
 * abandoned at the deadline.
 *
 * Thread: the loop's. The process must ignore SIGPIPE.
 */
#ifndef FARSHORE_NET_HTTP_H
#define FARSHORE_NET_HTTP_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"

#define HTTP_BODY_KEPT_BYTES ((size_t)65536)     /* the rest is thrown away and counted */
#define HTTP_BODY_READ_BYTES ((size_t)1048576)   /* the call ends after this much */
#define HTTP_HEADERS_READ_BYTES ((size_t)262144) /* of one answer; more is a failure */
#define HTTP_REASON_BYTES 96

struct ev_loop;
struct http_client;
struct http_call;

enum http_outcome {
    HTTP_ANSWERED,  /* the whole answer, or as much of it as is read */
    HTTP_CONNECTED, /* is_connect_only: the connection was made */
    HTTP_REFUSED,
    HTTP_RESET, /* it ended before the whole answer had come */
    HTTP_TIMEOUT,
    HTTP_TLS,        /* handshake or certificate */
    HTTP_UNRESOLVED, /* the name has no address, or not in time */
    HTTP_FAILED,     /* a local or unexpected error */
};

/* The result of a call; valid during `done`. */
struct http_answer {
    enum http_outcome outcome;
    int status;       /* HTTP; 0 none. May be set although the body is incomplete */
    const char *body; /* its first bytes; never NULL, may hold zero bytes */
    size_t body_bytes;
    size_t body_dropped_bytes; /* received and discarded */
    bool is_body_cut;          /* the body exceeds HTTP_BODY_READ_BYTES */
    int64_t elapsed_ns;        /* from http_start() to the end */
    const char *reason;        /* clean text if neither answered nor connected; else "" */
};

/* A GET request. Optional members may be zero. */
struct http_request {
    const char *url;      /* http://… or https://…, without user info */
    const char *pin;      /* connect here instead of resolving the name; may be NULL */
    const char *ca_file;  /* PEM with the CAs to trust; NULL the system's */
    int64_t timeout_ns;   /* of the whole call, DNS included */
    bool is_connect_only; /* only connect to the URL's host and port, then close */
    /*
     * Called once, from the loop, never from within http_start(). May start and cancel calls, and
     * may not close the client.
     */
    void (*done)(void *context, const struct http_answer *answer);
    void *context;
};

/* ST_OK; ST_NO_MEMORY or ST_UNSUPPORTED when libcurl cannot do what is needed. */
enum fs_status http_open(struct http_client **out, struct ev_loop *loop, struct err *err);

/*
 * Start a call; the request and its strings are copied. `out` may be NULL, and is valid until done
 * returns or http_cancel(). Returns ST_OK (done will be called), ST_INVALID for a malformed URL or
 * address, or ST_NO_MEMORY.
 */
enum fs_status http_start(struct http_client *client, const struct http_request *request,
                          struct http_call **out, struct err *err);

/* End a call without its done. NULL is fine. */
void http_cancel(struct http_call *call);

/* Calls under way. */
size_t http_calls(const struct http_client *client);

/* Cancel all calls and free the client. Accepts NULL. */
void http_close(struct http_client *client);

#endif
