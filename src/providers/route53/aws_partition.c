/*
 * aws_partition.c - where Route 53 is in each AWS partition, and which region signs for it.
 *
 * Source: botocore's data/endpoints.json, and its endpoint rules for Route 53
 */
#include <string.h>
#include <strings.h>

#include "aws.h"
#include "farshore/base/array.h"

static const struct aws_partition partitions[] = {
    {"us-gov-", "amazonaws.com", "https://route53.us-gov.amazonaws.com", "us-gov-west-1"},
    {"cn-", "amazonaws.com.cn", "https://route53.amazonaws.com.cn", "cn-northwest-1"},
    {"eusc-", "amazonaws.eu", "https://route53.amazonaws.eu", "eusc-de-east-1"},
    {"us-iso-", "c2s.ic.gov", "https://route53.c2s.ic.gov", "us-iso-east-1"},
    {"us-isob-", "sc2s.sgov.gov", "https://route53.sc2s.sgov.gov", "us-isob-east-1"},
    {"eu-isoe-", "cloud.adc-e.uk", "https://route53.cloud.adc-e.uk", "eu-isoe-west-1"},
    {"us-isof-", "csp.hci.ic.gov", "https://route53.csp.hci.ic.gov", "us-isof-south-1"},
    {"", "amazonaws.com", "https://route53.amazonaws.com", "us-east-1"}, /* matches every region */
};

const struct aws_partition *aws_partition_of_region(const char *region)
{
    const struct aws_partition *row = partitions;
    while (strncmp(region, row->region_prefix, strlen(row->region_prefix)) != 0) {
        row++;
    }
    return row;
}

const struct aws_partition *aws_partition_of(const struct provider_options *options)
{
    const char *url = options->url != NULL ? options->url : "";
    for (size_t i = 0; i < ARRAY_COUNT(partitions); i++) {
        size_t length = strlen(partitions[i].route53_url);
        if (strncasecmp(url, partitions[i].route53_url, length) == 0 &&
            (url[length] == '\0' || url[length] == ':' || url[length] == '/')) {
            return &partitions[i];
        }
    }
    return aws_partition_of_region(options->aws_region != NULL ? options->aws_region : "");
}
