/*
 * pull_bridge.h - which pull requests of one consumer the bridge repeats, and when.
 *
 * A client's request reaches the paused consumer of the copy, and the bridge repeats it to the interim
 * consumer. Both would answer, and a client pulls again for each "408 Request Timeout", so its requests
 * would multiply until it held far more messages than it asked for. There are two remedies:
 *
 * - A consumer whose queue of waiting requests is full drops a request with heartbeats silently. So the
 *   bridge fills the paused consumer's queue, and only the interim consumer answers.
 * - A request without heartbeats would get an error instead. For such clients the queue stays open,
 *   and the bridge repeats at most one request for each client, and none while the queue is half full.
 *
 * Source  nats-server server/consumer.go, processNextMsgRequest() and processWaiting()
 */
#ifndef FARSHORE_CORE_PULL_BRIDGE_H
#define FARSHORE_CORE_PULL_BRIDGE_H

#include <stdint.h>

#include "farshore/base/duration.h"
#include "farshore/core/plan/pull_log.h"

#define BRIDGE_CONSUMERS_MOST 128 /* of one stream */
#define BRIDGE_WAITING_LEAST 16   /* the range of max_waiting that can be bridged */
#define BRIDGE_WAITING_MOST 1024
/* A repeated request ends after this time, so that its client soon pulls again after the bridge. */
#define BRIDGE_EXPIRES_NS (2 * NS_PER_S)
#define BRIDGE_STUCK_NS (10 * NS_PER_S) /* for this long the ack floor may stand still */
/* The copy's consumers are paused until this time, which distinguishes that pause from an owner's. */
#define BRIDGE_PAUSED_UNTIL "2200-01-02T00:00:00Z"
/* A request that fills the queue. It never expires, and no message fits it. */
#define BRIDGE_FILLER "{\"batch\":1,\"max_bytes\":1}"
#define BRIDGE_CLIENTS 64

struct bridged_pull {
    char inbox[PULL_INBOX_BYTES];
    uint64_t batch, max_bytes;
    int64_t at_ns, expires_ns, heartbeat_ns;
    bool is_no_wait;
};

/* The stages only advance. */
enum bridge_stage {
    BRIDGE_CLOSED, /* the interim consumer does not exist yet, so requests wait */
    BRIDGE_SERVING,
    BRIDGE_PAUSED,    /* the interim consumer only answers the requests that the other one drops */
    BRIDGE_RELEASING, /* and the filled queue is being emptied */
    BRIDGE_ENDED,
};

enum bridge_side {
    BRIDGE_INTERIM,
    BRIDGE_COPY,
};

/* Zero it, then set `stage` as the steps go on. */
struct pull_bridge {
    enum bridge_stage stage;
    const char *fault; /* why the consumer must leave the bridge; NULL if it need not */
    bool has_heartbeats, lacks_heartbeats; /* some request has had them; some has not */

    /* Private. */
    struct bridged_pull held[BRIDGE_CLIENTS]; /* oldest first */
    size_t held_count;
    struct {
        uint64_t inbox_hash;
        int64_t until_ns;
    } repeated[BRIDGE_CLIENTS];
    struct {
        int64_t asked_ns;
        bool is_asked, is_seen;
        uint64_t waiting; /* as reported, plus the requests since */
        uint64_t since;   /* requests since asked_ns */
    } sides[2];
    uint64_t max_waiting; /* of the copy's consumer; 0 while it does not exist */
    uint64_t fillers;     /* that have yet to be sent */
    uint64_t floor;
    int64_t floor_ns; /* since when messages have been pending above it; 0 if none are */
};

/* Read a client's request. False if repeating it could lose a delivery, or if it is farshore's own. */
bool bridged_pull_parse(const char *reply, struct json_span body, int64_t now_ns,
                        struct bridged_pull *out);

void pull_bridge_add(struct pull_bridge *bridge, const struct bridged_pull *pull);

/* Take a request that is to be repeated now, and append its new body. False if there is none. */
bool pull_bridge_next(struct pull_bridge *bridge, int64_t now_ns, int64_t rtt_ns,
                      char inbox[PULL_INBOX_BYTES], struct strbuf *body);

/* True if that side's CONSUMER.INFO is to be requested now. */
bool pull_bridge_asks(struct pull_bridge *bridge, enum bridge_side side, int64_t now_ns);
void pull_bridge_take_info(struct pull_bridge *bridge, enum bridge_side side, struct json_span info,
                           int64_t now_ns);

/* True if a BRIDGE_FILLER is to be sent to the copy's consumer now. */
bool pull_bridge_fills(struct pull_bridge *bridge);
/* True once the fillers must go, for good. */
bool pull_bridge_is_unfilled(const struct pull_bridge *bridge);

/* Is the consumer of this CONSUMER.INFO paused for a bridge? */
bool bridge_has_paused(struct json_span info);

#endif
