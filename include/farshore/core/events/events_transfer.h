/*
 * events_transfer.h - bodies of events for the data transfer between regions, and its price.
 *
 * The counters themselves are in EVT_GATEWAY. Rules and lifetimes: event.h.
 */
#ifndef FARSHORE_CORE_EVENTS_TRANSFER_H
#define FARSHORE_CORE_EVENTS_TRANSFER_H

#include <stdint.h>

/* Starts the counting. Recordings of earlier releases lack it, so their state stays as it was. */
struct evt_cost {
    int64_t per_gb_micros; /* millionths of the currency for 10^9 bytes; -1: no price */
    const char *currency;  /* a label; NULL none */
};

/* The outbound connection of the preceding EVT_GATEWAY uses TLS. */
struct evt_gateway_tls {
    const char *server;
    const char *cluster; /* of that server */
    const char *remote;
    const char *version; /* "1.3" */
};

#endif
