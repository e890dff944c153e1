/*
 * plan_rates.h - how fast a deployment is, as far as it was measured. An input of estimate.h.
 *
 * In both structs 0 means "not measured".
 */
#ifndef FARSHORE_CORE_PLAN_RATES_H
#define FARSHORE_CORE_PLAN_RATES_H

#include <stdint.h>

#include "farshore/core/formats/plan_names.h"

enum copy_route {
    COPY_WITHIN_REGION,
    COPY_BETWEEN_REGIONS,
    COPY_THROUGH_FARSHORE, /* a snapshot or a restore */
    COPY_ROUTES,
};

/* From the journals of finished runs. */
struct measured_rates {
    int64_t step_ns[PLAN_KINDS];      /* the mean time of a step that copies little or nothing */
    int64_t bytes_per_s[COPY_ROUTES]; /* of all copies and their replicas together */
};

struct plan_rates {
    struct measured_rates measured;
    int64_t request_rtt_ns; /* from farshore to the servers of the plan's region `to` */
    int64_t link_rtt_ns;    /* from those servers to the farthest other region */
};

#endif
