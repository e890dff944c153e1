/*
 * arc_setup.h - the settings of a provider of type arc: the Route 53 ARC cluster, its routing
 * controls, and the DNS values that each control selects.
 *
 * The cluster knows only On and Off. The records are in Route 53's control plane, which this
 * provider never uses, so their values come from the configuration.
 *
 * See:   docs/reference/dns-providers.md "Route 53 ARC"
 */
#ifndef FARSHORE_PROVIDERS_ARC_SETUP_H
#define FARSHORE_PROVIDERS_ARC_SETUP_H

#include <stddef.h>

struct arc_endpoint {
    const char *url, *aws_region;
};

struct arc_control {
    const char *region, *arn;
};

/* What DNS answers for a record while the region's control is the one that is On. Spelled as in record_set.h. */
struct arc_target {
    const char *name, *type, *region;
    const char *const *values;
    size_t value_count;
};

struct arc_setup {
    struct arc_endpoint *endpoints;
    struct arc_control *controls;
    struct arc_target *targets;
    size_t endpoint_count, control_count, target_count;
};

#endif
