/*
 * endpoint.h - a simulated application and control target on loopback, which fail on demand.
 *
 * APP serves `GET /healthz` for a region. CONTROL tests the console's own network.
 */
#ifndef FARSHORE_LAB_ENDPOINT_H
#define FARSHORE_LAB_ENDPOINT_H

#include <ev.h>

#include "farshore/base/err.h"

enum lab_endpoint_kind {
    LAB_ENDPOINT_APP,     /* HTTP/1.1: GET /healthz */
    LAB_ENDPOINT_CONTROL, /* TCP: accept, then close */
};

enum lab_endpoint_mode {
    LAB_ENDPOINT_OK,     /* 200 "ok\n" */
    LAB_ENDPOINT_503,    /* 503; a CONTROL behaves as with OK */
    LAB_ENDPOINT_DOWN,   /* no listener: connects are refused, open connections are closed */
    LAB_ENDPOINT_FROZEN, /* like a stopped process: connects succeed, no response */
};

struct lab_endpoint;

/*
 * Listen on 127.0.0.1, in mode OK. Port 0 takes any free port, which then stays the same. The loop
 * must outlive the endpoint, and only its thread may call the functions here.
 *
 * Returns NULL, and sets err unless that is NULL, if the port cannot be bound.
 */
struct lab_endpoint *lab_endpoint_open(struct ev_loop *loop, int port, enum lab_endpoint_kind kind,
                                       struct err *err);

/*
 * Change the mode at once. Coming back from DOWN on a port that another process took meanwhile is
 * tried again every 200 ms until it works.
 */
void lab_endpoint_set(struct lab_endpoint *endpoint, enum lab_endpoint_mode mode);

/* The port on 127.0.0.1, also while DOWN. */
int lab_endpoint_port(const struct lab_endpoint *endpoint);

/* Close the listener and every connection and free it; NULL is fine. */
void lab_endpoint_close(struct lab_endpoint *endpoint);

#endif
