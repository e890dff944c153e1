/*
 * plan_rates.h - how fast a deployment is, as far as it was measured. An input of estimate.h.
 *
 * In each struct 0 means "not known".
 */
#ifndef FARSHORE_CORE_PLAN_RATES_H
#define FARSHORE_CORE_PLAN_RATES_H

#include <stdint.h>

#include "farshore/core/formats/plan_names.h"

/* The backlog that copies may cause in a direction. Twice this is below the clients' timeout of 5 s. */
#define LINK_SHORT_BACKLOG_NS INT64_C(2000000000)
#define BYTES_PER_MBIT 125000
#define SERVERS_CATCHUP_BYTES (INT64_C(64) << 20) /* the default of max_outstanding_catchup */
#define RECOMMENDED_CATCHUP "8MB"                 /* in a server's configuration */

/* A value of the first step in the journal of a setup: {"cluster":..., "bytes_per_s":...}. */
#define MEASURED_LINK_VALUE "link"

enum copy_route {
    COPY_WITHIN_REGION,
    COPY_BETWEEN_REGIONS,
    COPY_THROUGH_FARSHORE, /* a snapshot or a restore */
    COPY_ROUTES,
};

/* From the journals of finished runs. */
struct measured_rates {
    int64_t step_ns[PLAN_KINDS]; /* the mean time of a step that copies little or nothing */
    int64_t
        bytes_per_s[COPY_ROUTES]; /* of all copies together; between regions, in one direction */
};

/* From the configuration's `link`. */
struct link_settings {
    int64_t bytes_per_s;
    int64_t catchup_bytes;
};

struct plan_rates {
    struct link_settings link;
    struct measured_rates measured;
    int64_t request_rtt_ns; /* from farshore to the servers of the plan's region `to` */
    int64_t link_rtt_ns;    /* from those servers to the farthest other region */
};

#endif
