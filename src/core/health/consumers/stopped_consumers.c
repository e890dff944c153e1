/*
 * stopped_consumers.c - pull consumers whose application stopped when the old region returned.
 *
 * Why:   when a stale copy is erased, its waiting pull requests get "409 Consumer Deleted". That ends
 *        Consume() of nats.go for good, although the consumer of that name lives on in the standby.
 * How:   a consumer is pulled if a request waits or its position moves. It has stopped if it was last
 *        pulled around the return, and has been quiet since for much longer than it used to be.
 * See:   tests/unit/core/health/recovery/test_harm.c
 */
#include "core/health/judge.h"
#include "core/health/recovery/harm.h"
#include "core/health/stream_alarms.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"

#define ROUND_NS (10 * NS_PER_S)          /* the shortest polling interval of consumers */
#define PAUSE_MOST_NS (5 * NS_PER_MINUTE) /* a longer pause between two batches is not learned */
#define PAUSE_DECAY 16                    /* a pause is forgotten by this fraction in each sample */
#define BLAMED_NS NS_PER_MINUTE           /* a later stop is not due to the return */
#define OUTDATED_NS (5 * NS_PER_MINUTE)   /* of a handed-over sample that is never renewed */

static int64_t time_between(int64_t from_ns, int64_t to_ns)
{
    return wide_add(to_ns, -wide_count(from_ns));
}

static int64_t sampled_at(const struct model *model, const struct consumer_row *row)
{
    return wide_add(model->at_ns, row->mono_ns - model->mono_ns);
}

static void take_handover(const struct model *model, struct consumer_row *row,
                          const struct evt_consumer *event)
{
    struct consumer_pulls *pulls = &row->pulls;
    bool has_moved_since = row->mono_ns != NEVER && row->delivered_seq > event->delivered_seq;
    if (event->pulled_at_ns > pulls->at_ns) {
        pulls->at_ns = has_moved_since ? sampled_at(model, row) : event->pulled_at_ns;
        pulls->pause_ns = wide_clamp(event->pull_pause_ns, 0, PAUSE_MOST_NS);
        pulls->was_waiting = event->has_pull_request;
    }
}

void harm_note_consumer(const struct model *model, struct consumer_row *row,
                        const struct evt_consumer *event)
{
    const struct stream_row *stream = &model->streams[row->stream];
    struct consumer_pulls *pulls = &row->pulls;
    if (event->server == NULL) {
        take_handover(model, row, event);
        return;
    }
    if (stream->former_region == NULL && harm_last_return(stream).region == NULL &&
        pulls->at_ns == 0) {
        return;
    }
    bool has_moved = row->mono_ns != NEVER &&
                     (event->delivered_seq > row->delivered_seq || event->ack_seq > row->ack_seq);
    if (!event->is_leader || (!event->has_pull_request && !has_moved)) {
        return;
    }
    bool was_quiet = pulls->at_ns > 0 && row->mono_ns != NEVER &&
                     time_between(pulls->at_ns, sampled_at(model, row)) > NS_PER_S / 2;
    int64_t pause_ns = was_quiet ? time_between(pulls->at_ns, model->at_ns) : 0;
    pulls->pause_ns = wide_clamp(
        wide_later(pause_ns, pulls->pause_ns - pulls->pause_ns / PAUSE_DECAY), 0, PAUSE_MOST_NS);
    pulls->at_ns = model->at_ns;
    pulls->was_waiting = event->has_pull_request;
}

static bool expects_pulls(const struct model *model, const struct consumer_row *row)
{
    int64_t pause_until_ns = 0;
    struct json_span raw = json_span_text(row->raw);
    (void)json_get_time(raw, "pause_until", &pause_until_ns);
    /* An application that never leaves a request waiting shows nothing while there is no message. */
    return !json_has(raw, "deliver_subject") && !consumer_is_ephemeral(raw) &&
           pause_until_ns <= model->at_ns && (row->pulls.was_waiting || row->pending > 0);
}

static bool has_stopped(const struct model *model, const struct consumer_row *row)
{
    const struct stream_row *stream = &model->streams[row->stream];
    const struct past_harm back = harm_last_return(stream);
    const struct consumer_pulls *pulls = &row->pulls;
    if (back.region == NULL || pulls->at_ns <= 0 || row->mono_ns == NEVER || !row->is_from_leader) {
        return false;
    }
    int64_t round_ns = wide_later(ROUND_NS, judge_streams_interval(model, stream->region));
    int64_t pause_ns = wide_clamp(pulls->pause_ns, 0, PAUSE_MOST_NS);

    bool is_at_return = time_between(pulls->at_ns, back.first_ns) <= round_ns * 3 / 2 + pause_ns &&
                        time_between(back.last_ns, pulls->at_ns) <= BLAMED_NS;
    int64_t quiet_ns = time_between(pulls->at_ns, sampled_at(model, row));
    int64_t alarm_ns = wide_later(round_ns * 5 / 2, 2 * pause_ns);
    /* An acknowledgement counts only if the alarm was raised by then. */
    return is_at_return && quiet_ns >= alarm_ns &&
           time_between(pulls->at_ns, model->acknowledged_ns) < alarm_ns &&
           model_age(model, row->mono_ns) <= wide_later(OUTDATED_NS, MISSES * round_ns) &&
           expects_pulls(model, row);
}

void harm_evaluate_consumers(struct model *model)
{
    struct alarm_log log = {0};
    for (uint32_t i = 0; i < model->consumer_count; i++) {
        struct consumer_row *row = &model->consumers[i];
        const struct stream_row *stream = &model->streams[row->stream];
        bool was_stopped = row->pulls.is_stopped;
        row->pulls.is_stopped = has_stopped(model, row);
        if (row->pulls.is_stopped && !was_stopped) {
            alarms_log_each(model, &log, ALARM_STOPPED, i);
        } else if (was_stopped && !row->pulls.is_stopped && row->mono_ns != NEVER &&
                   time_between(row->pulls.at_ns, sampled_at(model, row)) < NS_PER_S) {
            CHANGE(model, SEV_INFO, "consumer ", row->name, " of stream ", stream->stream,
                   " is pulled again");
        }
    }
    alarms_log_rest(model, &log);
}
