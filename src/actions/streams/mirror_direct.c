/*
 * mirror_direct.c - which new mirrors copy with one replica, and the wait for that copy.
 *
 * See: include/farshore/actions/mirror_direct.h; tests/integration/keep_names/setup_large.py
 */
#include "farshore/actions/mirror_direct.h"

#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"

#define CAUGHT_UP_LAG 100

bool mirror_direct_copies_alone(struct json_span origin_config, uint64_t messages)
{
    return stream_config_of(origin_config).allow_direct && messages > 0;
}

bool mirror_direct_fails_alone(struct json_span origin_config)
{
    char name[STREAM_NAME_BYTES];
    const struct stream_config origin = stream_config_of(origin_config);
    return json_get_text(origin.name, "", name, sizeof(name)) && stream_is_kv(name) &&
           json_member(origin.metadata, "_nats.level").length == 0;
}

bool mirror_direct_await(struct api *api, const char *region, const char *mirror,
                         bool (*goes_on)(void *context, struct json_span info), void *context)
{
    const struct api_request request = {.region = region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, mirror)};
    struct api_reply reply = {0};
    uint64_t copied = 0;
    bool is_wanted = true;
    for (struct wait wait = wait_begin(WAIT_MIRROR_DIRECT); is_wanted && !wait_is_over(&wait);
         wait_pause(&wait)) {
        bool is_read =
            api_read(api, &request, &reply, NULL) == ST_OK && reply.outcome == OUTCOME_OK;
        const struct stream_info info =
            stream_info_of(is_read ? json_span_buf(&reply.body) : json_span_text(""));
        if (is_read && (!info.config.mirror_direct || info.mirror.lag < CAUGHT_UP_LAG)) {
            break;
        }
        if (info.state.last_seq > copied) {
            copied = info.state.last_seq;
            wait_restart(&wait);
        }
        is_wanted = goes_on(context, info.raw);
    }
    api_reply_end(&reply);
    return is_wanted;
}
