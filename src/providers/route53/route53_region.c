/*
 * route53_region.c - see route53_region.h. Requests are signed for the region of the control plane.
 */
#include "farshore/providers/route53_region.h"

#include "aws.h"

const char *route53_control_plane_region(const char *url, const char *aws_region)
{
    const struct provider_options options = {.url = url, .aws_region = aws_region};
    return aws_partition_of(&options)->route53_region;
}
