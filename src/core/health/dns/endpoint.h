/*
 * endpoint.h - does a region's own endpoint serve clients, by its probes?
 *
 * An unpinned probe of a configured DNS name goes wherever that name points, so it does not count.
 */
#ifndef FARSHORE_CORE_ENDPOINT_H
#define FARSHORE_CORE_ENDPOINT_H

#include "core/model/model_impl.h"

#define ENDPOINT_FAULT_BYTES 96

/* The worst comes last. */
enum endpoint_state {
    ENDPOINT_UNPROBED,
    ENDPOINT_WORKS,
    ENDPOINT_UNKNOWN, /* a probe has no recent result */
    ENDPOINT_SILENT,  /* a timeout or a TLS error, which the path from here may have caused */
    ENDPOINT_FAILS,
};

struct endpoint {
    enum endpoint_state state;
    char fault[ENDPOINT_FAULT_BYTES]; /* "probe api: 503 Service Unavailable"; "" none */
};

/* By one probe. That of a third party or of a NATS port gives ENDPOINT_UNPROBED. */
enum endpoint_state endpoint_state_of(const struct model *model, const struct probe_row *probe);

struct endpoint endpoint_of(const struct model *model, uint32_t region);

static inline bool endpoint_is_failing(const struct endpoint *endpoint)
{
    return endpoint->state >= ENDPOINT_SILENT;
}

#endif
