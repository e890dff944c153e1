/*
 * rows_account_api.h - the rows of a deployment that is watched without the system account.
 */
#ifndef FARSHORE_CORE_ROWS_ACCOUNT_API_H
#define FARSHORE_CORE_ROWS_ACCOUNT_API_H

#include "rows.h"

struct account_api_row {
    int64_t leader_mono_ns;     /* when the meta leader last responded; NEVER */
    int64_t leaderless_mono_ns; /* the first report of no leader after that; NEVER */
    int64_t refused_mono_ns;    /* the last such report; NEVER */
    char *problem;
};

/* The last EVT_REACH of a region and a route. */
struct reach_row {
    uint32_t region;
    uint32_t via; /* ROW_NONE: any route */
    int64_t requests, responses, offline;
    int64_t mono_ns;
    int64_t response_mono_ns; /* of the last report with a response; NEVER */
    int64_t failing_mono_ns;  /* since when each report has missed a response; NEVER */
};

struct account_api_tables {
    struct account_api_row *state; /* one row without the system account, else none */
    uint32_t state_count, state_capacity;
    struct reach_row *reaches;
    uint32_t reach_count, reach_capacity;
};

bool model_has_system_account(const struct model *model);

/* Is this the name under which a region's account API reports, and not that of a server? */
bool model_is_api_endpoint(const char *server);

/* How many servers a region has at least: the most replicas that one of its streams has. */
int64_t model_most_replicas(const struct model *model, uint32_t region);

/* NULL when there is no such report. */
const struct reach_row *model_find_reach(const struct model *model, uint32_t region, uint32_t via);

#endif
