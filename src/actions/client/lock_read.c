/*
 * lock_read.c - who holds the lock, by one direct get: any replica answers, without a meta leader.
 *
 * See:   include/farshore/actions/lock.h
 */
#include <stdio.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/actions/lock.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "lock_impl.h"

void lock_decode(struct lock_view *out, const char *text, size_t length, const char *run)
{
    struct lock_value value;
    lock_value_read(text, length, &value);
    out->is_held = value.is_held;
    memcpy(out->operator_, value.operator_, sizeof(out->operator_));
    memcpy(out->host, value.host, sizeof(out->host));
    memcpy(out->run, value.run, sizeof(out->run));
    memcpy(out->holding, value.holding, sizeof(out->holding));
    out->epoch = value.epoch;
    if (value.at_ns != 0) {
        out->age_ns = clock_wall_ns() - value.at_ns;
        out->age_ns = out->age_ns < 0 ? 0 : out->age_ns;
    }
    out->epoch = out->epoch == 0 ? out->revision : out->epoch;
    if (!out->is_held) {
        out->state = LOCK_FREE;
    } else if (run != NULL && strcmp(out->run, run) == 0) {
        out->state = LOCK_OURS;
    } else {
        out->state = out->age_ns > LOCK_SILENCE_NS ? LOCK_FREE : LOCK_OTHERS;
    }
}

/* Query the meta leader whether the bucket exists. A direct get cannot show that: "no responders"
 * also comes from a server that has just started and has no peers yet, and 2.9 does not reply at
 * all. */
static bool is_missing(struct api *api, const char *region)
{
    struct api_reply reply = {0};
    const struct api_request request = {.region = region,
                                        .subject = "$JS.API.STREAM.INFO." LOCK_STREAM,
                                        .wait_ns = LOCK_WAIT_NS / 2};
    bool is_missing = api_read(api, &request, &reply, NULL) == ST_OK && reply.code == 10059;
    api_reply_end(&reply);
    return is_missing;
}

enum fs_status lock_read(struct api *api, const char *region, const char *run,
                         struct lock_view *out, struct err *err)
{
    return lock_read_key(api, LOCK_SUBJECT, region, run, out, err);
}

enum fs_status lock_read_key(struct api *api, const char *subject, const char *region,
                             const char *run, struct lock_view *out, struct err *err)
{
    char get[NATS_SUBJECT_BYTES];
    (void)snprintf(get, sizeof(get), "$JS.API.DIRECT.GET." LOCK_STREAM ".%s", subject);
    struct api_reply reply = {0};
    region = api_route_to(api, region);
    const struct api_request request = {
        .region = region,
        .subject = get,
        .is_shared = true,
        .wait_ns = LOCK_WAIT_NS,
    };
    *out = (struct lock_view){.state = LOCK_SILENT, .age_ns = -1};
    enum fs_status status = api_read(api, &request, &reply, err);
    if (status == ST_OK && reply.outcome == OUTCOME_OK) {
        out->revision = reply.stored_seq;
        lock_decode(out, reply.body.text, reply.body.length, run);
    } else if (reply.status == 404) { /* the bucket exists, but the key was never written */
        out->state = LOCK_FREE;
    } else {
        bool is_gone =
            (reply.status == NATS_STATUS_NO_RESPONDERS || reply.outcome == OUTCOME_UNKNOWN) &&
            is_missing(api, region);
        out->state = is_gone ? LOCK_MISSING : LOCK_SILENT;
        text_copy(out->why, sizeof(out->why), reply.text);
    }
    api_reply_end(&reply);
    return status;
}
