/*
 * mirror_link.c - see mirror_link.h.
 *
 * Facts: `mirror.active` is the time since the last message or heartbeat, and an idle origin sends a
 *        heartbeat each second (2.9: every two). The message that disconnects a mirror counts too.
 */
#include "farshore/actions/mirror_link.h"

#include <stdio.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/json_decode.h"
#include "farshore/core/stream_ref.h"

#define SUBJECT_BYTES 320
#define PAUSE_NS (50 * NS_PER_MS)
#define SETTLE_NS (700 * NS_PER_MS) /* contact this long after an election proves the link */
#define SILENT_NS (3 * NS_PER_S)
#define FIRST_SILENT_NS (1200 * NS_PER_MS) /* one step-down too many costs less than the wait */
#define MOST_NS (30 * NS_PER_S)

struct link {
    bool is_elected;    /* it has several replicas, and a leader */
    bool is_current;    /* every replica is current */
    uint64_t lag;       /* the sum of the replicas' lags */
    int64_t contact_ns; /* lower bound of its last contact; monotonic, 0 never */
    int64_t created_ns;
    char origin[STREAM_NAME_BYTES]; /* "" if it is in another account or domain */
};

static struct link read_link(struct api *api, const char *region, const char *mirror)
{
    char subject[SUBJECT_BYTES];
    struct api_reply reply = {0};
    struct link link = {.is_current = true};
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.INFO.%.255s", mirror);
    const struct api_request request = {.region = region, .subject = subject};
    int64_t asked_ns = clock_mono_ns(), active_ns = -1;
    if (api_read(api, &request, &reply, NULL) == ST_OK && reply.outcome == OUTCOME_OK) {
        struct json_span info = json_span_buf(&reply.body);
        for (struct json_list peers = json_list(info, "cluster.replicas");
             json_list_object(&peers);) {
            link.is_elected = json_has(info, "cluster.leader");
            link.is_current = link.is_current && json_is_true(peers.item, "current");
            link.lag += json_u64(peers.item, "lag") & UINT32_MAX;
        }
        if (json_get_i64(info, "mirror.active", &active_ns) && active_ns >= 0) {
            link.contact_ns = asked_ns - active_ns;
        }
        if (json_get_time(info, "created", &link.created_ns) &&
            !json_has(info, "config.mirror.external")) {
            (void)json_get_text(info, "config.mirror.name", link.origin, sizeof(link.origin));
        }
    }
    api_reply_end(&reply);
    return link;
}

/* Has the origin's owner deleted it since the mirror was created, and perhaps created it again? */
static bool is_origin_gone(struct api *api, const char *region, const struct link *link)
{
    char subject[SUBJECT_BYTES];
    struct api_reply reply = {0};
    int64_t created_ns = 0;
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.INFO.%.255s", link->origin);
    const struct api_request request = {.region = region, .subject = subject};
    bool is_gone = link->origin[0] != '\0' && api_read(api, &request, &reply, NULL) == ST_OK &&
                   (reply.code == API_NO_STREAM ||
                    (json_get_time(json_span_buf(&reply.body), "created", &created_ns) &&
                     created_ns > link->created_ns));
    api_reply_end(&reply);
    return is_gone;
}

static enum fs_status step_down(struct api *api, const struct api_right *right, const char *region,
                                const char *mirror, struct err *err)
{
    char subject[SUBJECT_BYTES];
    struct api_reply reply = {0};
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.LEADER.STEPDOWN.%.255s", mirror);
    const struct api_request request = {.region = region, .subject = subject};
    enum fs_status status = api_change(api, right, &request, &reply, err);
    api_reply_end(&reply);
    return status;
}

enum fs_status mirror_link_restore(struct api *api, const struct api_right *right,
                                   const char *region, const char *mirror, struct err *err)
{
    int64_t elected_ns = 0, patience_ns = FIRST_SILENT_NS;
    uint64_t lag = 0;
    for (int64_t until_ns = clock_mono_ns() + MOST_NS; clock_mono_ns() < until_ns;) {
        struct link link = read_link(api, region, mirror);
        int64_t now_ns = clock_mono_ns();
        if (!link.is_current && link.lag < lag) { /* the followers of a large mirror take long */
            until_ns = now_ns + MOST_NS;
        }
        lag = link.lag;
        if (!link.is_elected) {
            elected_ns = 0;
        } else if (elected_ns == 0) {
            elected_ns = now_ns;
        } else if (link.contact_ns > elected_ns + SETTLE_NS) {
            return ST_OK;
        } else if (link.is_current &&
                   now_ns - (link.contact_ns > elected_ns ? link.contact_ns : elected_ns) >
                       patience_ns) {
            if (patience_ns == SILENT_NS && is_origin_gone(api, region, &link)) {
                return ST_OK;
            }
            enum fs_status status = step_down(api, right, region, mirror, err);
            if (status != ST_OK) {
                return status;
            }
            elected_ns = 0;
            patience_ns = SILENT_NS;
        }
        clock_sleep_ns(PAUSE_NS);
    }
    return err_set(err, ST_TIMEOUT,
                   "%.255s has not reconnected to its origin since it got its replicas; run "
                   "`farshore plan nudge`",
                   mirror);
}
