/*
 * route53_region.h - where the API of Route 53 runs.
 */
#ifndef FARSHORE_PROVIDERS_ROUTE53_REGION_H
#define FARSHORE_PROVIDERS_ROUTE53_REGION_H

/* The AWS region of the control plane for a provider's `url` and `aws_region`, which may be NULL. The text is static. */
const char *route53_control_plane_region(const char *url, const char *aws_region);

#endif
