/*
 * mirror_direct.c - which new mirrors copy with one replica, and the wait for that copy.
 *
 * See: include/farshore/actions/mirror_direct.h; tests/integration/keep_names/setup_large.py
 */
#include "farshore/actions/mirror_direct.h"

#include <stdio.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/stream_limits.h"

#define CAUGHT_UP_LAG 100
#define STALLED_NS (30 * NS_PER_S)
#define POLL_NS (100 * NS_PER_MS)

bool mirror_direct_copies_alone(struct json_span origin_config, uint64_t messages)
{
    return json_is_true(origin_config, "allow_direct") && messages > 0;
}

bool mirror_direct_fails_alone(struct json_span origin_config)
{
    char name[STREAM_NAME_BYTES];
    return json_get_text(origin_config, "name", name, sizeof(name)) && stream_is_kv(name) &&
           json_member(json_get(origin_config, "metadata"), "_nats.level").length == 0;
}

bool mirror_direct_await(struct api *api, const char *region, const char *mirror,
                         bool (*goes_on)(void *context, struct json_span info), void *context)
{
    char subject[NATS_SUBJECT_BYTES];
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.INFO.%s", mirror);
    const struct api_request request = {.region = region, .subject = subject};
    struct api_reply reply = {0};
    uint64_t copied = 0;
    bool is_wanted = true;
    for (int64_t until_ns = clock_mono_ns() + STALLED_NS; is_wanted && clock_mono_ns() < until_ns;
         clock_sleep_ns(POLL_NS)) {
        bool is_read =
            api_read(api, &request, &reply, NULL) == ST_OK && reply.outcome == OUTCOME_OK;
        struct json_span info = is_read ? json_span_buf(&reply.body) : json_span_text("");
        if (is_read && (!json_is_true(info, "config.mirror_direct") ||
                        json_u64(info, "mirror.lag") < CAUGHT_UP_LAG)) {
            break;
        }
        if (json_u64(info, "state.last_seq") > copied) {
            copied = json_u64(info, "state.last_seq");
            until_ns = clock_mono_ns() + STALLED_NS;
        }
        is_wanted = goes_on(context, info);
    }
    api_reply_end(&reply);
    return is_wanted;
}
