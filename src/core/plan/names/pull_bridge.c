/*
 * pull_bridge.c - decide which pull requests the bridge repeats.
 *
 * Rules: a request is repeated only while its client still listens. With gateways, servers deliver to
 *        the inbox of a young request without checking that anyone is subscribed.
 * See:   include/farshore/core/plan/pull_bridge.h; tests/unit/core/plan/names/test_pull_bridge.c
 */
#include "farshore/core/plan/pull_bridge.h"

#include <string.h>

#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

/* A new inbox must be known on the interim consumer's server before the request arrives there. */
#define SPREAD_NS (10 * NS_PER_MS)
#define MARGIN_NS (20 * NS_PER_MS) /* a repeated request ends this long before its client's */
#define LOOK_NS NS_PER_S
#define SOON_NS (100 * NS_PER_MS) /* between two looks while a request waits for one */
#define NEW_COPY_NS (250 * NS_PER_MS)

static int64_t read_ns(struct json_span body, const char *name)
{
    return wide_clamp(wide_signed(json_u64(body, name)), 0, INT64_MAX / 4);
}

bool bridged_pull_parse(const char *reply, struct json_span body, int64_t now_ns,
                        struct bridged_pull *out)
{
    /* Servers refuse another account's reply subject from a client. */
    if (reply == NULL || reply[0] == '$' || strncmp(reply, "_R_", 3) == 0 ||
        strlen(reply) >= sizeof(out->inbox) || pull_is_own_inbox(reply)) {
        return false;
    }
    *out = (struct bridged_pull){.batch = json_u64(body, "batch"),
                                 .max_bytes = json_u64(body, "max_bytes"),
                                 .at_ns = now_ns,
                                 .expires_ns = read_ns(body, "expires"),
                                 .heartbeat_ns = read_ns(body, "idle_heartbeat"),
                                 .is_no_wait = json_is_true(body, "no_wait")};
    text_copy(out->inbox, sizeof(out->inbox), reply);
    return out->expires_ns > MARGIN_NS;
}

static void drop_held(struct pull_bridge *bridge, size_t at)
{
    bridge->held_count--;
    memmove(&bridge->held[at], &bridge->held[at + 1],
            (bridge->held_count - at) * sizeof(bridge->held[0]));
}

static void count_request(struct pull_bridge *bridge, enum bridge_side side)
{
    bridge->sides[side].waiting++;
    bridge->sides[side].since++;
}

void pull_bridge_add(struct pull_bridge *bridge, const struct bridged_pull *pull)
{
    bool has_heartbeats = pull->heartbeat_ns > 0;
    bool was_refused = !has_heartbeats && bridge->max_waiting > 0 &&
                       bridge->sides[BRIDGE_COPY].waiting >= bridge->max_waiting;
    bridge->has_heartbeats = bridge->has_heartbeats || has_heartbeats;
    bridge->lacks_heartbeats = bridge->lacks_heartbeats || !has_heartbeats;
    count_request(bridge, BRIDGE_COPY);
    /* A client with heartbeats counts its requests, which an open queue would confuse. */
    if (was_refused || (has_heartbeats && bridge->lacks_heartbeats)) {
        return;
    }
    for (size_t i = 0; !has_heartbeats && i < bridge->held_count; i++) {
        if (strcmp(bridge->held[i].inbox, pull->inbox) == 0) {
            drop_held(bridge, i);
            break;
        }
    }
    if (bridge->held_count == BRIDGE_CLIENTS) {
        drop_held(bridge, 0);
    }
    bridge->held[bridge->held_count++] = *pull;
}

/* Decide on a request without heartbeats, and note it if it is repeated. */
static bool admit(struct pull_bridge *bridge, const struct bridged_pull *pull, int64_t now_ns,
                  int64_t until_ns)
{
    uint64_t hash = hash_text(0, pull->inbox), clients = 0;
    size_t slot = 0;
    bool is_known = false;
    if (bridge->max_waiting > 0 && 2 * bridge->sides[BRIDGE_COPY].waiting > bridge->max_waiting) {
        return false;
    }
    for (size_t i = 0; i < BRIDGE_CLIENTS; i++) {
        bool may_wait = bridge->repeated[i].until_ns > now_ns;
        bool is_own = may_wait && bridge->repeated[i].inbox_hash == hash;
        clients += may_wait ? 1 : 0;
        if (is_own ||
            (!is_known && bridge->repeated[i].until_ns < bridge->repeated[slot].until_ns)) {
            slot = i;
        }
        is_known = is_known || is_own;
    }
    /* Its last request may still wait, unless the interim consumer has fewer requests than clients. */
    if (is_known && bridge->sides[BRIDGE_INTERIM].waiting >= clients) {
        return false;
    }
    bridge->repeated[slot].inbox_hash = hash;
    bridge->repeated[slot].until_ns = until_ns;
    return true;
}

static void put_body(const struct bridged_pull *pull, int64_t expires_ns, struct strbuf *body)
{
    JSON_PUT(body, JSON_BOOL(PULL_REPEATED_KEY, true), JSON_UINT("batch", pull->batch),
             JSON_UINT("max_bytes", pull->max_bytes), JSON_INT("expires", expires_ns),
             JSON_INT("idle_heartbeat", wide_clamp(pull->heartbeat_ns, 0, expires_ns / 2)),
             JSON_BOOL("no_wait", pull->is_no_wait));
}

bool pull_bridge_next(struct pull_bridge *bridge, int64_t now_ns, int64_t rtt_ns,
                      char inbox[PULL_INBOX_BYTES], struct strbuf *body)
{
    for (size_t i = 0; i < bridge->held_count;) {
        const struct bridged_pull *pull = &bridge->held[i];
        int64_t age_ns = now_ns - pull->at_ns + rtt_ns;
        int64_t left_ns = wide_clamp(pull->expires_ns - age_ns - MARGIN_NS, 0, BRIDGE_EXPIRES_NS);
        enum bridge_stage last = pull->heartbeat_ns > 0 ? BRIDGE_RELEASING : BRIDGE_SERVING;
        if (left_ns < MARGIN_NS || bridge->stage > last) {
            drop_held(bridge, i);
        } else if (bridge->stage == BRIDGE_CLOSED || age_ns < SPREAD_NS ||
                   (pull->heartbeat_ns == 0 && !admit(bridge, pull, now_ns, now_ns + left_ns))) {
            i++;
        } else {
            text_copy(inbox, PULL_INBOX_BYTES, pull->inbox);
            put_body(pull, left_ns, body);
            count_request(bridge, BRIDGE_INTERIM);
            drop_held(bridge, i);
            return true;
        }
    }
    return false;
}

/* ---- what the two consumers report ---- */

static int64_t pause_between_looks(const struct pull_bridge *bridge, enum bridge_side side)
{
    if (bridge->sides[side].is_asked) { /* a dead origin's consumer never responds */
        return side == BRIDGE_COPY && !bridge->sides[side].is_seen ? NEW_COPY_NS : LOOK_NS;
    }
    if (bridge->lacks_heartbeats && bridge->held_count > 0) {
        return side == BRIDGE_INTERIM && bridge->sides[side].since > 0 ? 0 : SOON_NS;
    }
    return side == BRIDGE_COPY && bridge->max_waiting == 0 && bridge->has_heartbeats ? NEW_COPY_NS
                                                                                     : LOOK_NS;
}

bool pull_bridge_asks(struct pull_bridge *bridge, enum bridge_side side, int64_t now_ns)
{
    if (bridge->stage != BRIDGE_SERVING ||
        now_ns - bridge->sides[side].asked_ns < pause_between_looks(bridge, side)) {
        return false;
    }
    bridge->sides[side].asked_ns = now_ns;
    bridge->sides[side].is_asked = true;
    bridge->sides[side].since = 0;
    return true;
}

bool bridge_has_paused(struct json_span info)
{
    int64_t until_ns = 0, own_ns = 0;
    return json_get_time(info, "config.pause_until", &until_ns) &&
           json_get_time(json_span_text("\"" BRIDGE_PAUSED_UNTIL "\""), "", &own_ns) &&
           until_ns == own_ns;
}

static void take_interim(struct pull_bridge *bridge, struct json_span info, int64_t now_ns)
{
    uint64_t floor = json_u64(info, "ack_floor.stream_seq");
    if (json_u64(info, "num_ack_pending") == 0) {
        bridge->floor_ns = 0;
    } else if (bridge->floor_ns == 0 || floor != bridge->floor) {
        bridge->floor_ns = now_ns;
    } else if (now_ns - bridge->floor_ns >= BRIDGE_STUCK_NS) {
        bridge->fault = "its oldest message was not acknowledged";
    }
    bridge->floor = floor;
}

static void take_copy(struct pull_bridge *bridge, struct json_span info)
{
    uint64_t most = json_u64(info, "config.max_waiting"), waiting = json_u64(info, "num_waiting");
    bridge->max_waiting = most < BRIDGE_WAITING_MOST ? most : BRIDGE_WAITING_MOST;
    if (!bridge_has_paused(info)) {
        bridge->fault = "the stream's own consumer is not paused";
    } else if (bridge->has_heartbeats && waiting < bridge->max_waiting) {
        bridge->fillers = bridge->max_waiting - waiting;
    }
}

void pull_bridge_take_info(struct pull_bridge *bridge, enum bridge_side side, struct json_span info,
                           int64_t now_ns)
{
    uint64_t code = json_u64(info, "error.err_code");
    bridge->sides[side].is_asked = false;
    if (side == BRIDGE_COPY && (code == JS_ERR_NO_CONSUMER || code == JS_ERR_NO_STREAM)) {
        bridge->max_waiting = 0;
    }
    if (bridge->stage != BRIDGE_SERVING || json_type(info, "config") != JSON_OBJECT) {
        return;
    }
    bridge->sides[side].is_seen = true;
    bridge->sides[side].waiting =
        (uint64_t)wide_clamp(wide_signed(json_u64(info, "num_waiting")), 0, INT32_MAX) +
        bridge->sides[side].since;
    if (side == BRIDGE_INTERIM) {
        take_interim(bridge, info, now_ns);
    } else {
        take_copy(bridge, info);
    }
}

bool pull_bridge_is_unfilled(const struct pull_bridge *bridge)
{
    return bridge->lacks_heartbeats || bridge->stage >= BRIDGE_RELEASING;
}

bool pull_bridge_fills(struct pull_bridge *bridge)
{
    if (bridge->fillers == 0 || pull_bridge_is_unfilled(bridge)) {
        return false;
    }
    bridge->fillers--;
    count_request(bridge, BRIDGE_COPY);
    return true;
}
