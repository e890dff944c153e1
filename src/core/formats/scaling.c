/*
 * scaling.c - see include/farshore/core/formats/scaling.h.
 *
 * Source: nats-server server/jetstream_cluster.go, jsClusteredStreamUpdateRequest
 * See:    tests/integration/keep_names/versions.py
 */
#include "farshore/core/formats/scaling.h"

#include "core/util/versions.h"

bool scaling_is_ignored(const char *oldest_in_region, const char *newest)
{
    static const struct version records_only = {2, 15, 0};
    struct version replica, leader;
    return version_parse(oldest_in_region, &replica) && version_parse(newest, &leader) &&
           version_compare(&replica, &records_only) < 0 &&
           version_compare(&leader, &records_only) >= 0;
}

bool scaling_is_mixed(const char *oldest, const char *newest)
{
    struct version first, last;
    return version_parse(oldest, &first) && version_parse(newest, &last) &&
           !version_is_same_minor(&first, &last);
}
