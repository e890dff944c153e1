/*
 * mirror_link.c - see mirror_link.h.
 *
 * Facts: `mirror.active` is the time since the last message or heartbeat, and an idle origin sends a
 *        heartbeat each second (2.9: every two). The message that disconnects a mirror counts too.
 */
#include "farshore/actions/mirror_link.h"
#include "actions/streams/stream_peer.h"

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/stream_ref.h"

#define SETTLE_NS (700 * NS_PER_MS) /* contact this long after an election proves the link */
#define SILENT_NS (3 * NS_PER_S)
#define FIRST_SILENT_NS (1200 * NS_PER_MS) /* one step-down too many costs less than the wait */

struct link {
    bool is_elected;    /* it has several replicas, and a leader */
    bool is_current;    /* every replica is current, or away */
    bool is_queue_copy; /* which has no link */
    uint64_t lag;       /* the sum of the replicas' lags */
    int64_t contact_ns; /* lower bound of its last contact; monotonic, 0 never */
    int64_t created_ns;
    char origin[STREAM_NAME_BYTES]; /* "" if it is in another account or domain */
};

static struct link read_link(struct api *api, const char *region, const char *mirror,
                             bool is_settled)
{
    API_REPLY(reply);
    struct link link = {.is_current = true};
    const struct api_request request = {.region = region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, mirror)};
    int64_t asked_ns = clock_mono_ns();
    if (api_read(api, &request, &reply, NULL) == ST_OK && reply.outcome == OUTCOME_OK) {
        const struct stream_info info = stream_info_of(json_span_buf(&reply.body));
        for (struct stream_peers peer = stream_peers_of(info.cluster.replicas);
             stream_peers_next(&peer);) {
            link.is_elected = info.cluster.has_leader;
            link.is_current =
                link.is_current && (peer.is_current || peer_is_away(&peer, is_settled));
            link.lag += peer.lag & UINT32_MAX;
        }
        link.contact_ns = info.mirror.active_ns >= 0 ? asked_ns - info.mirror.active_ns : 0;
        link.created_ns = info.created_ns;
        link.is_queue_copy = info.config.is_queue_copy;
        if (info.has_created && !info.config.mirror.is_external) {
            (void)json_get_text(info.config.mirror.name, "", link.origin, sizeof(link.origin));
        }
    }
    return link;
}

/* Has the origin's owner deleted it since the mirror was created, and perhaps created it again? */
static bool is_origin_gone(struct api *api, const char *region, const struct link *link)
{
    API_REPLY(reply);
    const struct api_request request = {.region = region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, link->origin)};
    return link->origin[0] != '\0' && api_read(api, &request, &reply, NULL) == ST_OK &&
           (reply.code == JS_ERR_NO_STREAM ||
            stream_info_of(json_span_buf(&reply.body)).created_ns > link->created_ns);
}

static enum fs_status step_down(struct api *api, const struct api_right *right, const char *region,
                                const char *mirror, struct err *err)
{
    API_REPLY(reply);
    const struct api_request request = {.region = region,
                                        .subject = JS_SUBJECT(JS_STREAM_STEPDOWN, mirror)};
    return api_change(api, right, &request, &reply, err);
}

enum fs_status mirror_link_restore(struct api *api, const struct api_right *right,
                                   const char *region, const char *mirror, struct err *err)
{
    int64_t elected_ns = 0, patience_ns = FIRST_SILENT_NS;
    int64_t settled_ns = clock_mono_ns() + PEER_SILENT_NS;
    uint64_t lag = 0;
    for (struct wait wait = wait_begin(WAIT_MIRROR_LINK); !wait_is_over(&wait); wait_pause(&wait)) {
        struct link link = read_link(api, region, mirror, clock_mono_ns() > settled_ns);
        int64_t now_ns = clock_mono_ns();
        if (link.is_queue_copy) {
            return ST_OK;
        }
        if (!link.is_current && link.lag < lag) { /* the followers of a large mirror take long */
            wait_restart(&wait);
        }
        lag = link.lag;
        int64_t silent_ns = now_ns - (link.contact_ns > elected_ns ? link.contact_ns : elected_ns);
        if (!link.is_elected) {
            elected_ns = 0;
        } else if (elected_ns == 0) {
            elected_ns = now_ns;
        } else if (link.contact_ns > elected_ns + SETTLE_NS) {
            return ST_OK;
        } else if (link.is_current && silent_ns > patience_ns) {
            if (patience_ns == SILENT_NS && is_origin_gone(api, region, &link)) {
                return ST_OK;
            }
            TRY(step_down(api, right, region, mirror, err));
            elected_ns = 0;
            patience_ns = SILENT_NS;
        }
    }
    return err_set(err, ST_TIMEOUT,
                   "%.255s has not reconnected to its origin since it got its replicas; run "
                   "`farshore plan nudge`",
                   mirror);
}
