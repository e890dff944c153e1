/*
 * view_streams.c - every stream and sampled consumer.
 *
 * See: tests/unit/ui/screen/test_streams.c
 */
#include "farshore/core/views/view_streams.h"

#include "core/health/judge.h"
#include "core/health/loss/fate_impl.h"
#include "core/health/mirrors/trends.h"
#include "core/health/stream_quorum.h"
#include "core/health/stream_states.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_raft.h"
#include "farshore/core/views/view_stream_traffic.h"

#define CONSUMERS_EVERY_NS (10 * NS_PER_S) /* they come with the configs */

static bool is_recent(const struct model *model, const struct stream_row *row, int64_t mono_ns)
{
    return mono_ns != NEVER &&
           model_age(model, mono_ns) <= MISSES * judge_streams_interval(model, row->region);
}

#define RATE_WINDOW_NS (5 * NS_PER_S)
#define IDLE_NS (10 * NS_PER_MINUTE)

static struct value value_at(const struct model *model, int64_t number, int64_t mono_ns,
                             bool is_live)
{
    if (mono_ns == NEVER) {
        return (struct value){.age_ns = -1, .trust = TRUST_UNKNOWN};
    }
    return (struct value){number, model->mono_ns - mono_ns, is_live ? TRUST_OK : TRUST_LAST_KNOWN};
}

/* ---- streams ---- */

size_t view_stream_slots(const struct model *model)
{
    return model->stream_count;
}

int64_t view_stream_replicas(const struct model *model, size_t index)
{
    const struct stream_row *row = &model->streams[index];
    return row->mirror == ROW_NONE
               ? row->replicas
               : wide_signed(json_u64(json_span_text(row->raw_config), "num_replicas"));
}

uint32_t view_stream_group(const struct model *model, size_t index)
{
    return view_raft_ids(model) - model->stream_count + (uint32_t)index;
}

size_t view_mirror_origin(const struct model *model, size_t mirror_index)
{
    return model->mirrors[model->shown[mirror_index]].origin;
}

uint64_t view_streams_revision(const struct model *model)
{
    return model->streams_revision;
}

bool view_fate_brief(const struct model *model, size_t index, const struct fate_options *options,
                     struct stream_fate *out)
{
    return fate_with_writes(model, index, options, NULL, out);
}

/* The consumers that a failover moves. The server's own count includes those that feed an origin's copies. */
static struct value count_consumers(const struct model *model, const struct stream_row *row,
                                    bool is_live)
{
    bool is_listed =
        row->is_past || row->first_mirror != ROW_NONE || row->first_consumer != ROW_NONE;
    int64_t count = is_listed ? 0 : row->consumers;
    for (uint32_t i = row->first_consumer; i != ROW_NONE; i = model->consumers[i].next) {
        count++;
    }
    bool is_unread = row->is_past || (row->consumers > 0 && row->config_mono_ns == NEVER);
    return value_at(model, count, is_unread && count == 0 ? NEVER : row->sample_mono_ns, is_live);
}

bool view_stream(const struct model *model, size_t index, struct stream_view *out)
{
    const struct stream_row *row = &model->streams[index];
    if (row->account == NULL || row->region == ROW_NONE || row->gone_mono_ns != NEVER) {
        return false;
    }
    bool is_live = !row->is_past && is_recent(model, row, row->sample_mono_ns);
    bool knows_leader = row->is_from_leader && row->sample_server != ROW_NONE;
    *out = (struct stream_view){
        .account = row->account,
        .stream = row->stream,
        .region = model->regions[row->region].name,
        .leader = knows_leader ? model->servers[row->sample_server].name : NULL,
        .origin = row->mirror != ROW_NONE
                      ? model->streams[model->mirrors[row->mirror].origin].stream
                      : NULL,
        .sources = row->sources,
        .is_reported = !row->is_past && is_recent(model, row, row->seen_mono_ns),
        .has_leader = is_live && row->is_from_leader,
        .msgs = value_at(model, row->msgs, row->sample_mono_ns, is_live),
        .bytes = value_at(model, row->bytes, row->sample_mono_ns, is_live),
        .consumers = count_consumers(model, row, is_live),
        .first_seq = wide_signed(row->first_seq),
        .last_seq = wide_signed(row->last_seq),
        .created_ns = row->created_ns,
        .last_ts_ns = row->last_ts_ns,
    };
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        out->mirrors++;
    }
    return true;
}

/* The mean of the last step can still fall, so it counts only while there is no other. */
static int64_t peak_of(const struct trend_series *series)
{
    uint32_t stored = 0;

    for (size_t i = 0; i < TREND_STEPS - 1; i++) {
        stored = series->writes[i] > stored ? series->writes[i] : stored;
    }
    return wide_count((int64_t)(stored > 0 ? stored : series->writes[TREND_STEPS - 1]) - 1);
}

struct stream_traffic_view view_stream_traffic(const struct model *model, size_t index)
{
    uint32_t stand_in = stream_stand_in(model, &model->streams[index]);
    size_t writer = stand_in != ROW_NONE ? stand_in : index;
    const struct stream_row *row = &model->streams[writer];
    const struct trend_row *trend = trend_of(model, index);
    int64_t rate = history_rate(&row->history, RATE_WINDOW_NS);
    int64_t peak = trend != NULL ? peak_of(&trend->spans[TREND_TEN_MINUTES]) : row->peak_per_s;

    return (struct stream_traffic_view){
        .writer = writer,
        .rate_per_s = value_at(model, rate, rate >= 0 ? row->sample_mono_ns : NEVER,
                               row->region != ROW_NONE && stream_has_leader(model, row)),
        .peak_per_s = peak,
        .is_idle = rate == 0 && peak <= 0 && wide_minus(model->at_ns, row->last_ts_ns) >= IDLE_NS};
}

/* ---- consumers ---- */

size_t view_consumers(const struct model *model)
{
    return model->consumer_count;
}

static enum consumer_state state_of(const struct consumer_row *row, bool is_live, int64_t limit)
{
    if (!is_live) {
        return CONSUMER_LAST_KNOWN;
    }
    if (row->is_stranded) {
        return CONSUMER_STRANDED;
    }
    if (limit > 0 && row->unacked >= limit && row->pending > 0) {
        return CONSUMER_AT_ACK_LIMIT;
    }
    if (row->redelivered > 0) {
        return CONSUMER_REDELIVERING;
    }
    return row->pending > 0 ? CONSUMER_PENDING : CONSUMER_CAUGHT_UP;
}

void view_consumer(const struct model *model, size_t index, struct consumer_view *out)
{
    const struct consumer_row *row = &model->consumers[index];
    const struct stream_row *stream = &model->streams[row->stream];
    int64_t round_ns =
        wide_later(CONSUMERS_EVERY_NS, judge_streams_interval(model, stream->region));
    bool is_listed = !stream->is_past && is_recent(model, stream, stream->seen_mono_ns);
    bool is_live =
        is_listed && row->mono_ns != NEVER && model_age(model, row->mono_ns) <= MISSES * round_ns;
    bool is_leaderless = is_listed && row->trouble.leaderless_mono_ns != 0;
    int64_t limit = wide_signed(json_u64(json_span_text(row->raw), "max_ack_pending"));

    *out = (struct consumer_view){
        .account = stream->account,
        .stream = stream->stream,
        .consumer = row->name,
        .region = stream->region != ROW_NONE ? model->regions[stream->region].name : NULL,
        .state = is_leaderless ? CONSUMER_NO_LEADER : state_of(row, is_live, limit),
        .is_from_leader = row->is_from_leader,
        .pending = value_at(model, row->pending, is_leaderless ? NEVER : row->mono_ns, is_live),
        .unacked = value_at(model, row->unacked, row->mono_ns, is_live),
        .redelivered =
            value_at(model, row->redelivered, row->has_redelivered ? row->mono_ns : NEVER, is_live),
        .ack_floor = value_at(model, wide_signed(row->ack_seq), row->mono_ns, is_live),
        .delivered = value_at(model, wide_signed(row->delivered_seq), row->mono_ns, is_live),
        .max_ack_pending = limit,
        .created_ns = row->created_ns,
    };
}
