/*
 * events_account_api.h - bodies of events of a deployment that is watched without the system account.
 *
 * An account sees its streams, but no servers. Each region's JetStream API therefore reports in the
 * events of servers and streams as one endpoint, whose name is the region's plus ACCOUNT_API_SUFFIX.
 * A server's name cannot contain a space.
 *
 * Rules and lifetimes: event.h.
 */
#ifndef FARSHORE_CORE_EVENTS_ACCOUNT_API_H
#define FARSHORE_CORE_EVENTS_ACCOUNT_API_H

#include <stdint.h>

#define ACCOUNT_API_SUFFIX " (account API)"

/*
 * The state of the account's JetStream API. The first such event switches the model to this mode.
 */
struct evt_account_api {
    bool has_leader;     /* the meta leader has just listed the streams */
    bool is_leaderless;  /* a server has just reported that there is no meta leader */
    const char *problem; /* why some streams may be unknown; NULL none */
};

/* Whether streams of a region responded to STREAM.INFO. */
struct evt_reach {
    const char *region;
    const char *via; /* one stream, through this other region; NULL: a poll of all, by any route */
    int64_t requests;
    int64_t responses;
    int64_t offline; /* streams all of whose servers the meta leader has flagged offline */
};

#endif
