/*
 * gate_service.h - a watcher's NATS service, in the system account of its own region.
 *
 * Source  docs/develop/stored-formats.md "The watchers' subjects"
 * Thread  call everything on the watcher's main thread. Nothing here waits for the network.
 */
#ifndef FARSHORE_GATE_GATE_SERVICE_H
#define FARSHORE_GATE_GATE_SERVICE_H

#include <stdio.h>

#include "farshore/config/config_types.h"
#include "farshore/core/formats/watcher_report.h"

/* Everything is borrowed until gate_service_close(). */
struct gate_service_options {
    const struct config *config;
    const char *region, *server;
    const char *store; /* as --store gives it */
    const char *key;   /* of an encrypted store; or NULL */
    FILE *out;         /* the watcher's log; may be NULL */
};

struct gate_service;

/* NULL without memory. */
struct gate_service *gate_service_open(const struct gate_service_options *options);

/* Call it about once a second. It copies the report, and retries a login that could not be fetched. */
void gate_service_tend(struct gate_service *service, const struct watcher_report *report);

/* Why requests cannot be served; else "". Valid until the next call. */
const char *gate_service_problem(struct gate_service *service);

void gate_service_close(struct gate_service *service); /* NULL is fine */

#endif
