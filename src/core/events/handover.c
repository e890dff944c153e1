/*
 * handover.c - export a model's state as events for another process.
 *
 * Why:   a process that starts during an outage has never seen the dead region.
 * Rules: export only what cannot be queried when it is needed: streams other than mirrors, the
 *        consumers of origins, the accounts' usage, servers and verdicts.
 * See:   source_handover.c applies them; tests/unit/core/snapshot/test_handover.c
 */
#include "farshore/core/events/handover.h"

#include <string.h>

#include "core/health/mirrors/origin_break.h"
#include "core/health/mirrors/taken_jobs.h"
#include "core/model/model_impl.h"
#include "core/model/wiring.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/pair_notes.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/formats/watcher_report.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/health/view_still_down.h"
#include "farshore/core/health/witness.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "handover_applications.h"
#include "handover_kube.h"
#include "handover_problems.h"
#include "handover_sourcing.h"

#define BARE_NS NS_PER_MINUTE
#define AHEAD_NS NS_PER_S /* tolerated clock skew */
#define SAMPLE_BYTES 44   /* two numbers, their sign and a mark */

/* Beyond these sizes the interval grows in proportion, so that the servers' cost stays the same. */
#define POSITIONS_NS (2 * NS_PER_S)
#define POSITIONS_CONSUMERS 1000
#define POSITIONS_STREAMS 4000

static void emit(const struct model *model, const struct event_sink *out, struct event *event)
{
    event->at_ns = model->at_ns;
    out->put(out->context, event);
}

static void emit_regions(const struct model *model, const struct event_sink *out)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        struct event event = {.type = EVT_PAST};
        view_past(model, i, &event.u.past);
        if (event.u.past.verdict != VERDICT_UNKNOWN) {
            emit(model, out, &event);
        }
    }
}

static void emit_incident(const struct model *model, const struct event_sink *out)
{
    const struct incident_row *row = incident_shown(model);
    if (row == NULL) {
        return;
    }
    struct event event = {
        .type = EVT_PAST_INCIDENT,
        .u.past_incident = {.region = row->region,
                            .elapsed_ns = incident_after_ns(row, model->at_ns),
                            .over_ns = model_age_or_none(model, row->ended.mono_ns),
                            .has_moved = row->has_moved,
                            .is_from_harm = row->is_from_harm}};
    for (enum stage stage = 0; stage < STAGES; stage++) {
        int64_t after_ns = incident_after_ns(row, row->stages[stage].at_ns);
        event.u.past_incident.after_ns[stage] = row->stages[stage].state != STAGE_DONE ? -1
                                                : after_ns < 0                         ? -2
                                                                                       : after_ns;
    }
    emit(model, out, &event);
}

/* Newest first, with times in ms before the stream's last sample. */
static void print_samples(const struct stream_row *row, char out[HAND_OVER_SAMPLES * SAMPLE_BYTES])
{
    const struct history *history = &row->history;
    uint16_t oldest = history->count > HAND_OVER_SAMPLES ? history->count - HAND_OVER_SAMPLES : 0;
    size_t used = 0;
    for (uint16_t i = history->count; i-- > oldest;) {
        int64_t before_ns = wide_count(row->sample_mono_ns - history->samples[i].mono_ns);
        if (used > 0) {
            out[used++] = ' ';
        }
        used += number_print_u64(out + used, history->samples[i].seq);
        out[used++] = '@';
        used += number_print_i64(out + used, before_ns / NS_PER_MS);
        if (i > oldest && (history->breaks >> i & 1) != 0) {
            out[used++] = ' ';
            out[used++] = '|';
        }
    }
    out[used] = '\0';
}

/* NULL where it is the account's name. */
static const char *key_of(const struct model *model, const struct stream_row *row)
{
    const char *key = view_account_key(model, row->account);
    return key != row->account ? key : NULL;
}

/* Only origins keep a history. A handed-over origin whose mirrors are not yet known
 * counts as one until nothing has copied it for BARE_NS. */
static bool is_origin(const struct model *model, const struct stream_row *row)
{
    bool is_kept = row->raw_config != NULL || row->history.count > 0;
    bool is_bare = row->bare_mono_ns != NEVER && model_age(model, row->bare_mono_ns) > BARE_NS;
    bool may_be = row->account != NULL && row->mirror == ROW_NONE && is_kept && !is_bare &&
                  strcmp(row->stream, PAIR_NOTES) != 0 && !own_is_lock(row->stream);
    return row->first_mirror != ROW_NONE || row->successor != NULL || may_be;
}

/* A stream without a mirror too: once its region is dead, nothing else would show that it is lost. */
static bool is_handed_on(const struct model *model, const struct stream_row *row)
{
    bool is_plain = row->mirror == ROW_NONE && row->gone_mono_ns == NEVER;
    if (tail_mirror_origin(row->stream) != NULL) {
        return true;
    }
    return is_plain ? is_origin(model, row) || !coverage_is_own(row->stream)
                    : row->first_mirror != ROW_NONE || row->successor != NULL;
}

static void emit_return(const struct model *model, const struct stream_row *row,
                        const struct event_sink *out)
{
    const struct return_harm *harm = &row->harm;
    uint64_t writes = (uint64_t)harm_writes(harm);
    struct event event = {
        .type = EVT_PAST_RETURN,
        .u.past_return = {.account = row->account,
                          .account_key = key_of(model, row),
                          .stream = row->stream,
                          .cluster = model->regions[row->region].name,
                          .region = harm->region,
                          .back_at_ns = harm->back_at_ns,
                          .stale_since_ns = harm->stale_since_ns,
                          .stale_at_ns = harm->stale_at_ns,
                          .first_seq = writes > 0 ? harm->last_seq - writes + 1 : 0,
                          .last_seq = writes > 0 ? harm->last_seq : 0,
                          .past_region = row->past_harm.region,
                          .past_first_ns = row->past_harm.first_ns,
                          .past_last_ns = row->past_harm.last_ns,
                          .past_writes = row->past_harm.writes,
                          .past_written_ns = row->past_harm.written_ns}};
    emit(model, out, &event);
}

/* Only the name, so that a failover does not take a dead region's mirror for a stream that is down. */
static void emit_mirror_names(const struct model *model, const struct event_sink *out)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->mirror == ROW_NONE || row->region == ROW_NONE || row->gone_mono_ns != NEVER ||
            is_handed_on(model, row) || coverage_is_own(row->stream) ||
            model_is_across_domains(model)) {
            continue;
        }
        const char *region = model->regions[row->region].name;
        if (!view_is_named_as_mirror(model, row->account, row->stream, region)) {
            emit(model, out,
                 &(struct event){.type = EVT_PAST_STREAM,
                                 .u.past_stream = {.account = row->account,
                                                   .account_key = key_of(model, row),
                                                   .stream = row->stream,
                                                   .cluster = region,
                                                   .age_ns = -1,
                                                   .config_age_ns = -1}});
        }
    }
}

static void add_taken_jobs(const struct model *model, const struct stream_row *row,
                           struct evt_past_stream *out)
{
    if (taken_jobs_holder(model, row) != NULL) {
        out->taken_at_ns = row->taken.at_ns;
        out->taken_after_seq = row->taken.after_seq;
        out->taken_floors = row->taken.floors;
    }
}

static void emit_streams(const struct model *model, const struct event_sink *out)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        char samples[HAND_OVER_SAMPLES * SAMPLE_BYTES];
        bool is_known = row->sample_mono_ns != NEVER && row->region != ROW_NONE;
        if (!is_known || !is_handed_on(model, row)) {
            continue;
        }
        print_samples(row, samples);
        struct event event = {
            .type = EVT_PAST_STREAM,
            .u.past_stream = {.account = row->account,
                              .account_key = key_of(model, row),
                              .stream = row->stream,
                              .cluster = model->regions[row->region].name,
                              .age_ns = model_age_or_none(model, row->sample_mono_ns),
                              .created_ns = row->created_ns,
                              .msgs = row->msgs,
                              .bytes = row->bytes,
                              .first_seq = row->first_seq,
                              .last_seq = row->last_seq,
                              .last_ts_ns = row->last_ts_ns,
                              .deleted = row->deleted,
                              .oldest_seq = row->oldest_seq,
                              .oldest_ts_ns = row->oldest_ts_ns,
                              .is_gone = row->gone_mono_ns != NEVER,
                              .peak_per_s = row->history.count > 0
                                                ? row->peak_per_s
                                                : wide_later(row->peak_per_s, row->bare_peak_per_s),
                              .sole_server = row->sole_server,
                              .samples = samples[0] != '\0' ? samples : NULL,
                              .config_age_ns = model_age_or_none(model, row->config_mono_ns),
                              .raw = row->raw_config,
                              .before = row->raw_before,
                              .successor = row->successor,
                              .successor_seq = row->successor_seq,
                              .skipped = row->skipped,
                              .skipped_at_ns = row->skipped_at_ns,
                              .mirrored_at_ns = row->pair.mirrored_at_ns,
                              .end_seq = row->end.seq,
                              .away_at_ns = row->end.away_at_ns,
                              .is_end_unsure = row->end.is_unsure}};
        origin_report_break(model, row, &event.u.past_stream);
        add_taken_jobs(model, row, &event.u.past_stream);
        if (row->is_move_raised) {
            event.u.past_stream.moved_from = row->moved_from;
            event.u.past_stream.moved_at_ns = row->moved_at_ns;
        }
        emit(model, out, &event);
    }
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->region != ROW_NONE &&
            (row->harm.region != NULL || row->past_harm.region != NULL)) {
            emit_return(model, row, out);
        }
    }
}

int64_t hand_over_positions_interval_ns(int64_t consumers, int64_t streams)
{
    int64_t interval_ns = wide_later(wide_scale(consumers, POSITIONS_NS, POSITIONS_CONSUMERS),
                                     wide_scale(streams, POSITIONS_NS, POSITIONS_STREAMS));
    return wide_later(interval_ns, POSITIONS_NS);
}

static void emit_consumers(const struct model *model, bool has_ephemerals,
                           const struct event_sink *out)
{
    for (uint32_t i = 0; i < model->consumer_count; i++) {
        const struct consumer_row *row = &model->consumers[i];
        const struct stream_row *stream = &model->streams[row->stream];
        if (!is_origin(model, stream) &&
            (stream->raw_config == NULL || stream->mirror != ROW_NONE)) {
            continue;
        }
        if (!has_ephemerals && consumer_is_ephemeral(json_span_text(row->raw))) {
            continue;
        }
        struct event event = {.type = EVT_CONSUMER,
                              .u.consumer = {.cluster = stream->region != ROW_NONE
                                                            ? model->regions[stream->region].name
                                                            : NULL,
                                             .account = stream->account,
                                             .account_key = key_of(model, stream),
                                             .stream = stream->stream,
                                             .consumer = row->name,
                                             .is_leader = row->is_from_leader,
                                             .age_ns = model_age_or_none(model, row->mono_ns),
                                             .created_ns = row->created_ns,
                                             .ack_seq = row->ack_seq,
                                             .delivered_seq = row->delivered_seq,
                                             .unacked = row->unacked,
                                             .pending = row->pending,
                                             .redelivered = row->redelivered,
                                             .has_redelivered = row->has_redelivered,
                                             .deliveries = row->deliveries,
                                             .open_deliveries = row->open_deliveries,
                                             .has_pull_request = row->pulls.was_waiting,
                                             .pulled_at_ns = row->pulls.at_ns,
                                             .pull_pause_ns = row->pulls.pause_ns,
                                             .raw = row->raw}};
        emit(model, out, &event);
    }
}

static void emit_usages(const struct model *model, const struct event_sink *out)
{
    for (uint32_t i = 0; i < model->accounts.usage_count; i++) {
        const struct usage_row *row = &model->accounts.usages[i];
        if (row->raw == NULL) {
            continue; /* it has only the servers' figures, which every process polls itself */
        }
        struct event event = {.type = EVT_ACCOUNT_USAGE,
                              .u.account_usage = {.account_key = row->key,
                                                  .age_ns = model_age_or_none(model, row->mono_ns),
                                                  .raw = row->raw}};
        emit(model, out, &event);
    }
}

static void emit_servers(const struct model *model, const struct event_sink *out)
{
    for (uint32_t i = 0; i < model->server_order_count; i++) {
        const struct server_row *row = &model->servers[model->server_order[i]];
        if (row->id == NULL) {
            continue; /* named by its peers, but it never replied */
        }
        bool has_responded = row->last_mono_ns != NEVER;
        int64_t contact_ns = has_responded ? row->last_mono_ns : row->past_mono_ns;
        struct event event = {
            .type = EVT_PAST_SERVER,
            .u.past_server = {.server = row->name,
                              .cluster = model->regions[row->region].name,
                              .id = row->id,
                              .version = row->version,
                              .host = row->host,
                              .has_jetstream = row->has_jetstream,
                              .has_gate = row->has_gate,
                              .has_shut_down = row->has_shut_down,
                              .age_ns = model_age_or_none(model, contact_ns),
                              .push_age_ns = model_age_or_none(model, row->push_mono_ns),
                              .raw = row->raw_stats,
                              .sole_durables = row->sole_durables,
                              .lacks_consumers = row->consumers_mono_ns == 0}};
        emit(model, out, &event);
        /* Plans need this when the watcher can no longer be asked. */
        const struct watcher_row *watcher = row->state != SERVER_UP ? watcher_of(model, row) : NULL;
        if (watcher != NULL &&
            (watcher_is_gate_fault(watcher->problem) || watcher_is_broken(model, row))) {
            event = (struct event){.type = EVT_WATCHER,
                                   .u.watcher = {.server = watcher->server,
                                                 .region = watcher->region,
                                                 .problem = watcher->problem,
                                                 .is_stalled = watcher->is_stalled,
                                                 .free_bytes = -1,
                                                 .was_silent = watcher->misses >= WATCHER_MISSES}};
            emit(model, out, &event);
        }
    }
}

void hand_over_emit(const struct model *model, enum hand_over_part part,
                    const struct event_sink *out)
{
    switch (part) {
    case HAND_OVER_REGIONS:
        emit_regions(model, out);
        emit_incident(model, out);
        hand_over_problems(model, out);
        return;
    case HAND_OVER_STREAMS:
        emit_streams(model, out);
        emit_mirror_names(model, out);
        hand_over_sources(model, out);
        return;
    case HAND_OVER_CONSUMERS:
        emit_consumers(model, false, out);
        return;
    case HAND_OVER_POSITIONS: /* every console reads this part again when a region goes silent */
        emit_consumers(model, true, out);
        emit_usages(model, out);
        return;
    case HAND_OVER_SERVERS:
        emit_servers(model, out);
        return;
    case HAND_OVER_WORKLOADS:
        hand_over_workloads(model, out);
        return;
    case HAND_OVER_APPLICATIONS:
        hand_over_applications(model, out);
        return;
    case HAND_OVER_PARTS:
        return;
    }
}

/* The types that are handed over, and the offsets of their ages; 0 is none. */
#define AGE(type, member) offsetof(struct event, u.type.member)
static const struct {
    enum event_type type;
    size_t ages[2];
} handed_on[] = {
    {EVT_PAST, {AGE(past, age_ns)}},
    {EVT_PAST_INCIDENT, {AGE(past_incident, age_ns)}},
    {EVT_PAST_STREAM, {AGE(past_stream, age_ns), AGE(past_stream, config_age_ns)}},
    {EVT_PAST_SERVER, {AGE(past_server, age_ns), AGE(past_server, push_age_ns)}},
    {EVT_PAST_SOURCE, {AGE(past_source, age_ns), AGE(past_source, reached_age_ns)}},
    {EVT_CONSUMER, {AGE(consumer, age_ns)}},
    {EVT_ACCOUNT_USAGE, {AGE(account_usage, age_ns)}},
    {EVT_OBSERVER, {AGE(observer, age_ns)}},
    {EVT_PROBLEM, {AGE(problem, for_ns)}},
    {EVT_RUN, {AGE(run, age_ns)}},
    {EVT_STEP, {AGE(step, age_ns)}},
    {EVT_RUN_TOTALS, {0}},
    {EVT_UNSEEN_STREAM, {0}},
    {EVT_STREAM_END, {0}},
    {EVT_OUTAGE, {AGE(outage, age_ns)}},
    {EVT_OUTAGE_LOSS, {0}},
    {EVT_PAST_RETURN, {0}},
    {EVT_ACKNOWLEDGED, {0}},
    {EVT_KUBE_LIST, {AGE(kube_list, age_ns)}},
    {EVT_KUBE_WORKLOAD, {0}},
    {EVT_APPLICATIONS, {0}},
    {EVT_APPLICATION_LIST, {0}},
    {EVT_PAST_APPLICATION, {0}},
    {EVT_EDGE_LIST, {0}},
    {EVT_PAST_EDGE, {0}},
    {EVT_WATCHER, {0}},
};

static void add_age(struct event *event, size_t offset, int64_t passed_ns)
{
    int64_t age_ns = 0;
    if (offset == 0) {
        return;
    }
    memcpy(&age_ns, (char *)event + offset, sizeof(age_ns));
    if (age_ns >= 0) {
        age_ns = wide_add(age_ns, wide_count(passed_ns));
        memcpy((char *)event + offset, &age_ns, sizeof(age_ns));
    }
}

bool hand_over_age(struct event *event, int64_t passed_ns)
{
    if (event->type == EVT_PAST && passed_ns < -AHEAD_NS) {
        return false;
    }
    if ((event->type == EVT_KUBE_LIST && !event->u.kube_list.is_inherited) ||
        (event->type == EVT_KUBE_WORKLOAD && !event->u.kube_workload.is_inherited) ||
        (event->type == EVT_APPLICATION_LIST && event->u.application_list.listed_at_ns <= 0) ||
        (event->type == EVT_EDGE_LIST && event->u.edge_list.list.listed_at_ns <= 0)) {
        return false; /* it would pass for this process's own observation */
    }
    for (size_t i = 0; i < ARRAY_COUNT(handed_on); i++) {
        if (handed_on[i].type == event->type) {
            add_age(event, handed_on[i].ages[0], passed_ns);
            add_age(event, handed_on[i].ages[1], passed_ns);
            return true;
        }
    }
    return false;
}
