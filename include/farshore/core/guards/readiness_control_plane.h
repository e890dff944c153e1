/*
 * readiness_control_plane.h - what the configuration says about a DNS flip's dependency on Route 53's control plane.
 *
 * Texts are borrowed from the configuration, or static.
 */
#ifndef FARSHORE_CORE_READINESS_CONTROL_PLANE_H
#define FARSHORE_CORE_READINESS_CONTROL_PLANE_H

#define READY_AWS_REGION_BYTES 32

struct ready_control_plane {
    const char *provider;   /* of type route53, with records; NULL: there is none */
    const char *aws_region; /* where that provider's control plane runs */
    /* Where the primary runs; "none": not in AWS; "": unknown. */
    char primary[READY_AWS_REGION_BYTES];
    const char *source; /* how `primary` was derived: "its name" */
};

#endif
