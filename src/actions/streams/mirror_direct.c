/*
 * mirror_direct.c - which new mirrors copy with one replica, and the wait for that copy.
 *
 * See: include/farshore/actions/mirror_direct.h;
 *      tests/unit/actions/steps/names/test_step_clone_slow.c
 */
#include "farshore/actions/mirror_direct.h"

#include "farshore/base/clock.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"

#define CAUGHT_UP_LAG 100
#define ROUND_NS (5 * NS_PER_S)   /* outlasts a burst of writes */
#define REST_NS (500 * NS_PER_MS) /* longer than any disk takes for one message */
#define GAIN_LEAST 10 /* the backlog must lose one in so many of the messages that were copied */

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

/* The view is empty without a response, and ends when the reply is reused. */
static struct stream_info read_info(const struct mirror_direct_wait *options, const char *stream,
                                    struct api_reply *reply)
{
    const struct api_request request = {.region = options->region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, stream)};
    bool is_read =
        api_read(options->api, &request, reply, NULL) == ST_OK && reply->outcome == OUTCOME_OK;
    return stream_info_of(is_read ? json_span_buf(&reply->body) : json_span_text(""));
}

/* A mirror reports the lag of the time at which its newest message was sent to it. Megabytes can wait
 * between there and a slow disk, so only the origin shows the backlog. */
static uint64_t read_backlog(const struct mirror_direct_wait *options,
                             const struct stream_info *mirror)
{
    API_REPLY(reply);
    const struct stream_info origin = read_info(options, options->origin, &reply);
    uint64_t last = origin.state.last_seq, copied = mirror->state.last_seq;
    return !origin.has_state ? mirror->mirror.lag : last > copied ? last - copied : 0;
}

struct round {
    int64_t begun_ns; /* 0 before the first */
    uint64_t copied, backlog;
};

/* Begin the next round. False if the mirror has copied in the last one, and has gained too little. */
static bool is_gaining(struct round *round, uint64_t copied, uint64_t backlog)
{
    const struct round last = *round;
    *round = (struct round){clock_mono_ns(), copied, backlog};
    return last.begun_ns == 0 || copied <= last.copied ||
           (backlog < last.backlog &&
            last.backlog - backlog >= (copied - last.copied) / GAIN_LEAST);
}

/* False while the wait goes on. */
static bool find_end(const struct mirror_direct_wait *options, const struct stream_info *info,
                     int64_t rested_ns, struct round *round, enum mirror_direct_end *end)
{
    bool is_first = round->begun_ns == 0, seems_caught_up = info->mirror.lag < CAUGHT_UP_LAG;
    bool is_round_over = is_first || clock_mono_ns() - round->begun_ns >= ROUND_NS;
    /* The lag of a mirror that has only just begun is recent. */
    if (!info->config.mirror_direct || (is_first && seems_caught_up && !options->is_brief)) {
        *end = MIRROR_DIRECT_SAFE;
        return true;
    }
    if (!seems_caught_up && !is_round_over) {
        return false;
    }
    uint64_t backlog = read_backlog(options, info);
    /* An origin stays ahead if it ends with a gap, or its newest messages were removed. */
    bool is_at_rest = seems_caught_up && rested_ns >= REST_NS;
    if (backlog < CAUGHT_UP_LAG || is_at_rest) {
        *end = MIRROR_DIRECT_SAFE;
        return true;
    }
    return (options->is_brief && !seems_caught_up) ||
           (is_round_over && !is_gaining(round, info->state.last_seq, backlog));
}

enum mirror_direct_end mirror_direct_await(const struct mirror_direct_wait *options)
{
    enum mirror_direct_end end = MIRROR_DIRECT_BEHIND;
    API_REPLY(reply);
    struct round round = {0};
    uint64_t copied = 0;
    for (struct wait wait = wait_begin(WAIT_MIRROR_DIRECT); !wait_is_over(&wait);
         wait_pause(&wait)) {
        const struct stream_info info = read_info(options, options->mirror, &reply);
        if (info.state.last_seq > copied) {
            copied = info.state.last_seq;
            wait_restart(&wait);
        }
        if (info.has_config && find_end(options, &info, wait_elapsed_ns(&wait), &round, &end)) {
            break;
        }
        if (!options->goes_on(options->context, info.raw)) {
            end = MIRROR_DIRECT_INTERRUPTED;
            break;
        }
    }
    return end;
}
