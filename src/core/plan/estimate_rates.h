/*
 * estimate_rates.h - what a step costs.
 */
#ifndef FARSHORE_CORE_ESTIMATE_RATES_H
#define FARSHORE_CORE_ESTIMATE_RATES_H

#include "farshore/core/plan/estimate.h"

/* What one step takes. */
struct step_cost {
    int64_t own_ns;     /* by itself, without its copy; the steps of other streams overlap that */
    int64_t servers_ns; /* of the meta group, which applies one change after another */
    int64_t copy_ns;    /* with all of the bandwidth */
    int64_t link_bytes; /* that cross the link; -1 unknown */
    bool is_unknown;    /* it also waits for something that farshore cannot predict */
    bool uses_measured, uses_built_in;
};

struct step_cost rates_price(const struct plan *plan, const struct plan_step *step);

/* The time to republish this many messages. */
int64_t rates_republish_ns(uint64_t messages);

enum copy_route rates_route_of(enum plan_kind kind);

/* True if the step's copy takes its turn on a link of known bandwidth, and not in its route's queue. */
bool rates_is_on_link(const struct plan *plan, const struct plan_step *step);

/* True if the copy's size matters more than the step's fixed time. */
bool rates_is_large(const struct copy_size *copy);

#endif
