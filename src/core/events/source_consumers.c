/*
 * source_consumers.c - the configs and positions of the origins' consumers.
 *
 * Why:   a consumer dies with its region, and must then be recreated at the right sequence.
 * How:   a consumer that the stream's leader omits from two lists in a row was deleted. One with
 *        fewer replicas than its stream is kept until every server of the region has omitted it.
 *        An ephemeral one needs only its own server for that, and expires if that stays silent.
 * Rules: the ack floor must never be too high. It comes from the consumer's leader, or from a
 *        lagging follower after three rounds without a leader's report.
 * See:   include/farshore/core/views/view_kept.h; tests/unit/core/snapshot/test_handover.c
 */

#include <string.h>

#include "core/health/consumers/applications.h"
#include "core/health/consumers/consumer_trouble.h"
#include "core/health/judge.h"
#include "core/health/mirrors/taken_jobs.h"
#include "core/health/recovery/harm.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/formats/pair_notes.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/util/wide.h"
#include "source.h"
#include "stream_identity.h"

#define LISTS_MOST 3                     /* the one that named it, and two that did not */
#define ROUND_NS (10 * NS_PER_S)         /* a console's polling interval of configs */
#define SAMPLE_LEAST_NS (8 * NS_PER_S)   /* between two samples for the rates */
#define EXPIRY_MARGIN_NS (30 * NS_PER_S) /* after a silent ephemeral consumer's threshold */

static bool is_accepted(const struct model *model, const struct consumer_row *row,
                        const struct evt_consumer *event, int64_t at_ns)
{
    int64_t round_ns =
        wide_later(ROUND_NS, judge_streams_interval(model, model->streams[row->stream].region));
    if (row->mono_ns == NEVER) {
        return true;
    }
    if (event->server == NULL) {
        return at_ns > row->mono_ns;
    }
    bool is_leader_silent =
        !row->is_from_leader || model->mono_ns - row->mono_ns > MISSES * round_ns;
    return event->is_leader || (is_leader_silent && event->ack_seq >= row->ack_seq);
}

/* Was it handed over from a region that the stream is no longer in? */
static bool is_outdated(const struct model *model, const struct stream_row *stream,
                        const struct evt_consumer *event)
{
    return event->server == NULL && event->cluster != NULL && stream->region != ROW_NONE &&
           !text_equal(event->cluster, model->regions[stream->region].name);
}

/*
 * How many messages it has delivered; -1 unknown. Recordings of 0.4.0 and before have that number only
 * until the first acknowledgement. The stream's sequence is used instead, unless a filter skips some.
 */
static int64_t count_delivered(const struct consumer_row *row, const struct evt_consumer *event)
{
    if (event->deliveries > 0) {
        return event->deliveries;
    }
    if (!consumer_has_filter(row)) {
        return wide_signed(event->delivered_seq);
    }
    return event->ack_seq == 0 && event->unacked == 0 ? 0 : -1;
}

/* Keep the last samples of an unbroken series from the consumer's leader, about a round apart. */
static void add_sample(const struct model *model, struct consumer_row *row,
                       const struct evt_consumer *event)
{
    struct consumer_sample sample = {row->mono_ns, count_delivered(row, event), row->pending};
    int64_t round_ns =
        wide_later(ROUND_NS, judge_streams_interval(model, model->streams[row->stream].region));
    int64_t age_ns = row->sample_count > 0 ? model_age(model, row->samples[0].mono_ns) : 0;

    if (!event->is_leader || event->server == NULL) {
        row->sample_count = 0;
        return;
    }
    if (age_ns > MISSES * round_ns || sample.delivered < row->samples[0].delivered) {
        row->sample_count = 0;
    }
    if (row->sample_count == 0 || age_ns >= SAMPLE_LEAST_NS) {
        memmove(&row->samples[1], &row->samples[0], sizeof(row->samples) - sizeof(sample));
        row->samples[0] = sample;
        if (row->sample_count < CONSUMER_SAMPLES) {
            row->sample_count++;
        }
    }
}

/* It raises no alarm, because it also falls idle when its client restarts and takes a new one. */
static void note_ephemeral_use(const struct model *model, struct consumer_row *row,
                               const struct evt_consumer *event)
{
    bool has_moved = row->mono_ns != NEVER && event->delivered_seq > row->delivered_seq;
    if (event->server == NULL) {
        row->pulls.at_ns = wide_later(row->pulls.at_ns, event->pulled_at_ns);
    } else if (event->has_pull_request || event->is_push_bound || has_moved) {
        row->pulls.at_ns = model->at_ns;
    }
}

static void apply_consumer(struct model *model, const struct event *any)
{
    const struct evt_consumer *event = &any->u.consumer;
    uint32_t stream = event->server == NULL
                          ? stream_take(model, event->account, event->stream)
                          : model_find_stream(model, event->account, event->stream);
    if (stream == ROW_NONE || !model_is_name(event->consumer) ||
        text_equal(event->stream, PAIR_NOTES) ||
        is_outdated(model, &model->streams[stream], event) ||
        identity_is_foreign(model, event->server, event->account, event->stream)) {
        return;
    }
    if (text_equal(event->clients, JSZ_CLIENTS_OF_MIRROR)) {
        applications_note_mirror_reader(model, &model->streams[stream], event->consumer);
        return;
    }
    if (text_equal(event->consumer, QUEUE_HOLD)) { /* in a recording of 0.8.0 */
        return;
    }
    uint32_t consumer = consumer_take(model, stream, event->consumer);
    if (consumer == ROW_NONE) {
        return;
    }
    struct consumer_row *row = &model->consumers[consumer];
    int64_t at_ns = model->mono_ns - wide_clamp(event->age_ns, 0, MONO_MAX_NS);
    row->lists = 0;
    if (consumer_is_ephemeral(json_span_text(event->raw))) {
        note_ephemeral_use(model, row, event);
    } else {
        harm_note_consumer(model, row, event);
        applications_note_consumer(model, row, event);
    }
    consumer_trouble_note(model, row, event);
    if (!is_accepted(model, row, event, at_ns)) {
        return;
    }
    if (row->created_ns != event->created_ns) {
        taken_jobs_note_consumer(model, row, event->created_ns);
        row->sample_count = 0;
    }
    row->mono_ns = at_ns;
    row->is_from_leader = event->is_leader;
    row->created_ns = event->created_ns;
    row->ack_seq = event->ack_seq;
    row->delivered_seq = event->delivered_seq;
    row->unacked = wide_count(event->unacked);
    row->pending = wide_count(event->pending);
    row->redelivered = wide_count(event->redelivered);
    row->deliveries = event->ack_seq == 0 ? wide_count(event->deliveries) : 0;
    row->open_deliveries = wide_count(event->open_deliveries);
    row->has_redelivered = event->has_redelivered;
    row->has_clients = event->clients != NULL;
    if (event->raw != NULL) {
        model_set_raw(model, &row->raw, event->raw);
    }
    add_sample(model, row, event);
}

/* Does it run on only some of its stream's servers? Then the stream's leader need not know it. */
static bool has_fewer_replicas(const struct consumer_row *row, const struct stream_row *stream)
{
    struct json_span config = json_span_text(row->raw);
    uint64_t replicas = json_u64(config, "num_replicas");
    return stream->replicas != 1 &&
           (replicas > 0 ? replicas != stream->replicas : !json_has(config, "durable_name"));
}

/* Has a server of the region listed its consumers last between these times? */
static bool has_last_list_in(const struct model *model, uint32_t region, int64_t from_ns,
                             int64_t until_ns)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region == region && row->has_jetstream && row->consumers_mono_ns >= from_ns &&
            row->consumers_mono_ns < until_ns) {
            return true;
        }
    }
    return false;
}

/* The stream's leader has omitted the consumer. May it still run on another server? */
static bool may_run_elsewhere(const struct model *model, const struct consumer_row *row,
                              uint32_t region)
{
    const struct stream_row *stream = &model->streams[row->stream];
    struct json_span config = json_span_text(row->raw);
    int64_t from_ns = INT64_MIN;
    if (!has_fewer_replicas(row, stream)) {
        return false;
    }
    /* Without a leader the region may be failing, and a failover needs the last list. */
    if (consumer_is_ephemeral(config) && model_age(model, stream->sample_mono_ns) < ROUND_NS) {
        int64_t threshold_ns = wide_signed(json_u64(config, "inactive_threshold"));
        if (model_age(model, row->mono_ns) > wide_add(threshold_ns, EXPIRY_MARGIN_NS)) {
            return false;
        }
        /* If this process took the last sample, no server that was silent by then has reported it. */
        from_ns = row->sample_count > 0 ? row->mono_ns : from_ns;
    }
    /* Half a round: the list that named it ended a moment after its report. */
    return has_last_list_in(model, region, from_ns, row->mono_ns + ROUND_NS / 2);
}

void consumers_note_list(struct model *model, uint32_t server, const struct evt_streams *event)
{
    struct server_row *lister = &model->servers[server];
    if (!event->has_consumers) {
        return;
    }
    struct json_span limits = json_span_text(event->limits);
    lister->max_ack_pending = wide_signed(json_u64(limits, "max_ack_pending"));
    lister->max_batch = wide_signed(json_u64(limits, "max_request_batch"));
    lister->max_consumers = wide_signed(json_u64(limits, "default_max_consumers"));
    lister->consumers_mono_ns = model->mono_ns;
    model_set_raw(model, &lister->sole_durables, event->sole_durables);
    applications_note_server(model, lister->name);
    applications_note_list(model, lister->region, APPLICATION_CONSUMER, false);
    for (uint32_t i = model->consumer_count; i-- > 0;) {
        struct consumer_row *row = &model->consumers[i];
        const struct stream_row *stream = &model->streams[row->stream];
        if (stream->sample_server != server || !stream->is_from_leader) {
            continue;
        }
        if (row->lists > 0 && may_run_elsewhere(model, row, lister->region)) {
            continue;
        }
        row->lists++;
        if (row->lists >= LISTS_MOST) {
            consumer_forget(model, i); /* the last row, already visited, moves here */
        }
    }
}

static const struct event_field consumer_fields[] = {
    TELLER("server", consumer.server),
    TEXT("cluster", consumer.cluster),
    KEY_TEXT("account", consumer.account),
    KEY_TEXT("stream", consumer.stream),
    KEY_TEXT("consumer", consumer.consumer),
    BOOL("is_leader", consumer.is_leader),
    I64("age_ns", consumer.age_ns, UNIT_NS),
    SHARED_I64("created_ns", consumer.created_ns, UNIT_UTC_NS),
    SHARED_MOVES_U64("ack_seq", consumer.ack_seq, UNIT_SEQ),
    SHARED_MOVES_U64("delivered_seq", consumer.delivered_seq, UNIT_SEQ),
    SHARED_MOVES("unacked", consumer.unacked, UNIT_MSGS, 1),
    SHARED_MOVES("pending", consumer.pending, UNIT_MSGS, 1),
    SHARED_TEXT("raw", consumer.raw),
    TEXT("account_key", consumer.account_key),
    TEXT("clients", consumer.clients),
    I64("redelivered", consumer.redelivered, UNIT_MSGS),
    BOOL("has_redelivered", consumer.has_redelivered),
    BOOL("has_pull_request", consumer.has_pull_request),
    I64("pulled_at_ns", consumer.pulled_at_ns, UNIT_UTC_NS),
    I64("pull_pause_ns", consumer.pull_pause_ns, UNIT_NS),
    I64("deliveries", consumer.deliveries, UNIT_MSGS),
    BOOL("is_push_bound", consumer.is_push_bound),
    I64("open_deliveries", consumer.open_deliveries, UNIT_MSGS),
    BOOL("is_leaderless", consumer.is_leaderless),
};

static const struct event_info events[] = {
    {.type = EVT_CONSUMER,
     .name = "consumer",
     BODY(consumer),
     FIELDS(consumer_fields),
     .apply = apply_consumer,
     HAS_ACCOUNT(consumer)},
};

#define ROW struct consumer_row
#define SAMPLE_COLUMNS(n)                                                                          \
    COLUMN_ADDED("sample_" #n "_mono_ns", samples[n].mono_ns, STATE_TIME),                         \
        COLUMN_ADDED("sample_" #n "_delivered", samples[n].delivered, STATE_I64),                  \
        COLUMN_ADDED("sample_" #n "_pending", samples[n].pending, STATE_I64)
static const struct state_field consumer_columns[] = {
    COLUMN("name", name, STATE_TEXT),
    COLUMN_REF("stream", stream, stream_table),
    COLUMN("is_from_leader", is_from_leader, STATE_BOOL),
    COLUMN_BELOW("lists", lists, STATE_BYTE, 256),
    COLUMN("created_ns", created_ns, STATE_I64),
    COLUMN("unacked", unacked, STATE_I64),
    COLUMN("pending", pending, STATE_I64),
    COLUMN("sample_mono_ns", mono_ns, STATE_TIME),
    COLUMN("ack_seq", ack_seq, STATE_U64),
    COLUMN("delivered_seq", delivered_seq, STATE_U64),
    COLUMN("raw", raw, STATE_RAW),
    COLUMN_ADDED("has_clients", has_clients, STATE_BOOL),
    COLUMN_ADDED("is_stranded", is_stranded, STATE_BOOL),
    COLUMN_ADDED("redelivered", redelivered, STATE_I64),
    COLUMN_ADDED("has_redelivered", has_redelivered, STATE_BOOL),
    COLUMN_ADDED("pulled_at_ns", pulls.at_ns, STATE_I64),
    COLUMN_ADDED("pull_pause_ns", pulls.pause_ns, STATE_I64),
    COLUMN_ADDED("was_waiting", pulls.was_waiting, STATE_BOOL),
    COLUMN_ADDED("is_stopped", pulls.is_stopped, STATE_BOOL),
    COLUMN_ADDED("deliveries", deliveries, STATE_I64),
    COLUMN_OF("samples", sample_count, STATE_BYTE, .count = 1, .limit = CONSUMER_SAMPLES + 1,
              .is_added = true),
    SAMPLE_COLUMNS(0),
    SAMPLE_COLUMNS(1),
    SAMPLE_COLUMNS(2),
    COLUMN_ADDED("open_deliveries", open_deliveries, STATE_I64),
    COLUMN_DERIVED("leaderless_mono_ns", trouble.leaderless_mono_ns, STATE_TIME),
    COLUMN_DERIVED("worker_mono_ns", trouble.worker_mono_ns, STATE_TIME),
    COLUMN_DERIVED("worker_pending", trouble.worker_pending, STATE_I64),
    COLUMN_DERIVED("read_seq", trouble.read_seq, STATE_U64),
    COLUMN_DERIVED("read_deliveries", trouble.deliveries, STATE_I64),
    COLUMN_DERIVED("discarded", trouble.discarded, STATE_I64),
    COLUMN_DERIVED("discarded_mono_ns", trouble.discarded_mono_ns, STATE_TIME),
};
#undef ROW

static const struct state_table consumer_table = {
    .id = 14,
    .name = "consumer",
    FIELDS(consumer_columns),
    ARRAY(struct model, consumers, consumer_count, consumer_capacity),
    .most = CONSUMERS_MOST,
    .adopt = consumer_adopt,
};

static void destroy(struct model *model)
{
    index_destroy(&model->consumer_index, model->alloc);
}

const struct source source_consumers = {
    EVENTS(events),
    TABLES(&consumer_table),
    .destroy = destroy,
};
