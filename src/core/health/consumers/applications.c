/*
 * applications.c - which consumers and clients were in use before a move, and which are again.
 *
 * Usage:    each region's rows hold the highest recent count. It falls only while the region is healthy,
 *           so applications that leave a failing region still count as its own.
 * Baseline: when a run begins to move streams, the usage of the region that they leave is copied.
 * Back:     a consumer or client of the baseline is back once it is seen in the new region after the run.
 *           That lasts. Nothing counts earlier, because a run itself pulls from some consumers.
 * Readers:  ordered consumers get new names, and so do the ephemeral consumers of a client that restarts.
 *           So each kind is counted, in one row for each stream. A source behind an API prefix is a row
 *           of the sourcing stream, in whichever region that is.
 * Edges:    each is a site of its own, so it is missing until all its connections or copies are back.
 * See:      edges.c; include/farshore/core/views/view_applications.h; tests/unit/core/health/consumers/test_applications.c
 */
#include "applications.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/health/regions/edges.h"
#include "core/util/line.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/health/view_still_down.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"

#define CLIENT_IDLE_NS NS_PER_MINUTE           /* gone for longer: it was stopped on purpose */
#define CONSUMER_IDLE_NS (5 * NS_PER_MINUTE)   /* unused for longer: it is idle */
#define EDGE_IDLE_NS (15 * NS_PER_MINUTE)      /* an edge's network may be down for a while */
#define CONSUMER_IDLE_INTERVALS 16             /* of streams: about three samples of consumers */
#define OUTDATED_NS (30 * NS_PER_MINUTE)       /* a list this long before the move is no baseline */
#define UNSEEN_OUTAGE_NS (360 * NS_PER_MINUTE) /* assumed, if this process never saw the region */
#define LATE_NS (30 * NS_PER_S)                /* a list this long after its start is none either */
#define RECONNECT_NS NS_PER_MINUTE
#define RECREATE_NS                                                                                \
    (5 * NS_PER_MINUTE)          /* every library creates an ordered consumer again in this time */
#define SHARE_NS (25 * NS_PER_S) /* more than two of the shortest rounds of consumers */
#define ORDERED_SHARE "ordered consumers of a server"
#define EPHEMERAL_SHARE "ephemeral consumers of a server"
#define SOURCE "source "
#define SAME_LIST_NS NS_PER_S /* from a row's event to the end of its list */

static int64_t time_between(int64_t from_ns, int64_t to_ns)
{
    return wide_add(to_ns, -wide_count(from_ns));
}

static bool is_tracking(const struct model *model)
{
    return model->applications.move_count > 0;
}

/* Only while is_tracking(). */
static struct application_move_row *move_of(const struct model *model)
{
    return model->applications.moves;
}

/* The name of the stream that the row's stream sources; NULL for any other row. */
static const char *source_of(const struct application_row *row)
{
    return row->stream != NULL && strncmp(row->name, SOURCE, strlen(SOURCE)) == 0
               ? row->name + strlen(SOURCE)
               : NULL;
}

static bool is_ordered(const struct application_row *row)
{
    return row->stream != NULL && strcmp(row->name, APPLICATION_ORDERED) == 0;
}

static bool is_ephemeral(const struct application_row *row)
{
    return row->stream != NULL && text_equal(row->name, APPLICATION_EPHEMERAL);
}

static bool is_counted(const struct application_row *row)
{
    return is_ordered(row) || is_ephemeral(row);
}

static bool is_share(const struct application_row *row)
{
    return row->stream != NULL &&
           (text_equal(row->name, ORDERED_SHARE) || text_equal(row->name, EPHEMERAL_SHARE));
}

/* ---- usage ---- */

void applications_note_use(struct model *model, struct application_row *row, int64_t count,
                           int64_t settled)
{
    row->count = (uint32_t)wide_clamp(count, 0, INT32_MAX);
    row->seen_at_ns = model->at_ns;
    if (settled >= row->usual) {
        row->usual = (uint32_t)wide_clamp(settled, 0, row->count);
        row->usual_at_ns = model->at_ns;
    }
}

static bool has_progressed(const struct model *model, const struct consumer_row *before,
                           const struct evt_consumer *event)
{
    const struct application_move_row *move = move_of(model);
    if (before->mono_ns == NEVER || before->created_ns != event->created_ns ||
        !before->is_from_leader) {
        return false;
    }
    /* The run may have ended just now, and progress from before its end must not count. */
    const char *region = model->regions[model->streams[before->stream].region].name;
    if (move->ended_at_ns == 0 && text_equal(move->to, region)) {
        return false;
    }
    int64_t before_at_ns = wide_add(model->at_ns, before->mono_ns - model->mono_ns);
    return before_at_ns >= move->ended_at_ns &&
           (event->delivered_seq > before->delivered_seq || event->ack_seq > before->ack_seq);
}

static void note_consumer_use(struct model *model, const struct stream_row *stream,
                              const char *consumer, bool is_waiting)
{
    if (stream->region == ROW_NONE || coverage_is_own(stream->stream)) {
        return;
    }
    struct application_row *row =
        application_take(model, (struct application_key){model->regions[stream->region].name,
                                                         view_account_key(model, stream->account),
                                                         stream->stream, consumer});
    if (row != NULL) {
        applications_note_use(model, row, 1, 1);
        row->has_waited = row->has_waited || is_waiting;
    }
}

void applications_note_consumer(struct model *model, const struct consumer_row *consumer,
                                const struct evt_consumer *event)
{
    const struct stream_row *stream = &model->streams[consumer->stream];
    bool is_waiting = event->has_pull_request || event->is_push_bound;
    if (is_tracking(model) && event->server != NULL && event->is_leader &&
        stream->region != ROW_NONE && (is_waiting || has_progressed(model, consumer, event))) {
        note_consumer_use(model, stream, consumer->name, is_waiting);
    }
}

void applications_note_mirror_reader(struct model *model, const struct stream_row *mirror,
                                     const char *consumer)
{
    if (is_tracking(model)) {
        note_consumer_use(model, mirror, consumer, false);
    }
}

void applications_note_client(struct model *model, const struct evt_client *event)
{
    const struct application_key key = {event->cluster, event->account_key, NULL, event->name};
    struct application_row *row = is_tracking(model) ? application_take(model, key) : NULL;
    if (row != NULL) {
        row->may_lack_timer = event->may_lack_timer;
        applications_note_use(model, row, event->count, event->settled);
    }
}

/* Each server's share is a row with the server in place of the region, and `usual` as its settled count. */
static void note_share(struct model *model, uint32_t region, struct application_key key,
                       const struct evt_readers *event)
{
    struct application_key share_key = {event->server, key.account_key, key.stream,
                                        event->are_ephemeral ? EPHEMERAL_SHARE : ORDERED_SHARE};
    struct application_row *share = application_take(model, share_key);
    int64_t count = 0, settled = 0;
    int64_t recent_ns = wide_later(
        SHARE_NS, wide_scale(judge_streams_interval(model, region), CONSUMER_IDLE_INTERVALS, 2));
    if (share == NULL) {
        return;
    }
    share->usual = 0;
    applications_note_use(model, share, event->count, event->settled);
    for (uint32_t i = 0; i < model->server_count; i++) {
        share_key.region = model->servers[i].name;
        share = model->servers[i].region == region ? application_find(model, share_key) : NULL;
        if (share != NULL && time_between(share->seen_at_ns, model->at_ns) <=
                                 recent_ns) { /* else its server is down */
            count += share->count;
            settled += share->usual;
        }
    }
    struct application_row *row = application_take(model, key);
    if (row != NULL) {
        applications_note_use(model, row, count, settled);
    }
}

void applications_note_readers(struct model *model, const struct evt_readers *event)
{
    /* Across domains, a mirror has its origin's name, and the event names no region. */
    uint32_t server =
        model_is_name(event->server) ? model_find_server(model, event->server) : ROW_NONE;
    uint32_t region = server != ROW_NONE ? model->servers[server].region : ROW_NONE;
    uint32_t at = region != ROW_NONE
                      ? model_find_stream_in(model, region, event->account, event->stream)
                      : model_find_stream(model, event->account, event->stream);
    if (!is_tracking(model) || at == ROW_NONE || model->streams[at].region == ROW_NONE ||
        !model_is_name(event->server) || coverage_is_own(event->stream)) {
        return;
    }
    const struct stream_row *stream = &model->streams[at];
    char name[NAME_MAX_BYTES + 1] = "";
    if (event->source != NULL) {
        LINE_ADD(name, sizeof(name), SOURCE, event->source);
    } else {
        LINE_ADD(name, sizeof(name),
                 event->are_ephemeral ? APPLICATION_EPHEMERAL : APPLICATION_ORDERED);
    }
    const struct application_key key = {model->regions[stream->region].name,
                                        view_account_key(model, stream->account), stream->stream,
                                        name};
    if (event->source == NULL) {
        note_share(model, stream->region, key, event);
        return;
    }
    /* A source that has worked stays in the baseline, however long its origin is away. */
    struct application_row *row =
        event->count > 0 ? application_take(model, key) : application_find(model, key);
    if (row != NULL) {
        applications_note_use(model, row, event->count, event->settled);
        row->usual_at_ns = model->at_ns;
    }
}

void applications_note_server(struct model *model, const char *server)
{
    for (uint32_t i = 0; i < model->applications.count; i++) {
        struct application_row *row = &model->applications.rows[i];
        if (time_between(row->seen_at_ns, model->at_ns) > SAME_LIST_NS && is_share(row) &&
            text_equal(row->region, server)) {
            row->count = row->usual = 0;
        }
    }
}

/* For how long a row's last report still counts. A client's ephemeral consumer ends with it. */
static int64_t report_lasts_ns(const struct model *model, uint32_t region,
                               const struct application_row *row)
{
    int64_t samples_ns =
        wide_scale(judge_streams_interval(model, region), CONSUMER_IDLE_INTERVALS, 1);
    return wide_later(is_ephemeral(row) ? CLIENT_IDLE_NS : CONSUMER_IDLE_NS, samples_ns);
}

const struct stream_row *applications_mirror_of(const struct model *model,
                                                const struct application_row *row)
{
    if (application_kind_of(row) != APPLICATION_CONSUMER || row->usual == 0 || is_share(row)) {
        return NULL;
    }
    uint32_t region = model_find_region(model, row->region);
    uint32_t at = model_find_stream_in(model, region, view_account_name(model, row->account_key),
                                       row->stream);
    const struct stream_row *stream = at != ROW_NONE ? &model->streams[at] : NULL;
    return stream != NULL && stream->region == region && stream->mirror != ROW_NONE &&
                   stream->gone_mono_ns == NEVER
               ? stream
               : NULL;
}

/* Lower the counts of the region's rows that were not seen lately. */
static void age_rows(struct model *model, uint32_t region, enum application_kind kind)
{
    const struct region_row *home = &model->regions[region];
    bool is_sampled = kind == APPLICATION_CONSUMER || kind == APPLICATION_EDGE_COPY;
    bool is_healthy = home->verdict <= VERDICT_DEGRADED && home->since.mono_ns != NEVER;
    for (uint32_t i = 0; i < model->applications.count; i++) {
        struct application_row *row = &model->applications.rows[i];
        if (strcmp(row->region, home->name) != 0 || application_kind_of(row) != kind) {
            continue;
        }
        int64_t sampled_ns = report_lasts_ns(model, region, row);
        int64_t idle_ns = kind == APPLICATION_CLIENT     ? CLIENT_IDLE_NS
                          : kind == APPLICATION_CONSUMER ? sampled_ns
                                                         : wide_later(EDGE_IDLE_NS, sampled_ns);
        if (time_between(row->seen_at_ns, model->at_ns) >
            (is_sampled ? sampled_ns : SAME_LIST_NS)) {
            row->count = 0;
        }
        bool may_fall = is_healthy && model_age(model, home->since.mono_ns) > idle_ns;
        if (may_fall && time_between(row->usual_at_ns, model->at_ns) > idle_ns) {
            row->usual = row->count < row->usual ? row->count : row->usual;
        }
    }
}

int64_t applications_count_clients(const struct model *model, const struct region_row *home)
{
    int64_t total = 0;
    for (uint32_t i = 0; i < model->applications.count; i++) {
        const struct application_row *row = &model->applications.rows[i];
        if (application_kind_of(row) == APPLICATION_CLIENT && text_equal(row->region, home->name)) {
            total += row->count;
        }
    }
    return total;
}

/* Add the region's connections, which a whole list has just counted, to its series. */
static void sum_clients(struct model *model, struct region_row *home, bool is_partial)
{
    if (is_partial) {
        home->census = (struct series){0};
        return;
    }
    series_add(&home->census, model->mono_ns, applications_count_clients(model, home));
    home->census_mono_ns = model->mono_ns;
}

void applications_note_list(struct model *model, uint32_t region, enum application_kind kind,
                            bool is_partial)
{
    if (!is_tracking(model) || region == ROW_NONE) {
        return;
    }
    struct region_row *home = &model->regions[region];
    struct application_list_row *list = application_list_take(model, home->name, kind);
    /* A server that fails in the middle of a round must not spoil the baseline. */
    if (list == NULL || (is_partial && !list->is_partial && list->at_ns > 0 &&
                         time_between(list->at_ns, model->at_ns) < CLIENT_IDLE_NS)) {
        return;
    }
    bool is_healthy = home->verdict <= VERDICT_DEGRADED;
    age_rows(model, region, kind);
    if (kind == APPLICATION_EDGE) {
        age_rows(model, region, APPLICATION_EDGE_COPY);
    } else if (kind == APPLICATION_CLIENT) {
        sum_clients(model, home, is_partial);
    }
    list->at_ns = model->at_ns;
    list->first_at_ns = list->first_at_ns == 0 && is_healthy ? model->at_ns : list->first_at_ns;
    list->is_partial = is_partial;
    applications_compact(model);
}

/* ---- the baseline ---- */

uint64_t applications_move_id(const char *run)
{
    return hash_finish(hash_text(HASH_SEED, run)) | 1;
}

bool applications_begin_move(struct model *model, const char *run, const char *from, const char *to,
                             int64_t begun_at_ns)
{
    struct application_move_row *move = move_of(model);
    if (!model_is_name(run) || !model_is_name(from) || !model_is_name(to)) {
        return false;
    }
    int order = move->run != NULL ? strcmp(run, move->run) : 1; /* ids begin with their time */
    if (order <= 0) {
        return order == 0;
    }
    /* A run that finishes what another began keeps its baseline. */
    bool continues = !move->is_done && text_equal(move->from, from) && text_equal(move->to, to) &&
                     time_between(move->begun_at_ns, begun_at_ns) < OUTDATED_NS;
    uint64_t id = applications_move_id(run);
    for (uint32_t i = 0; i < model->applications.count; i++) {
        struct application_row *row = &model->applications.rows[i];
        if (row->move != id && !(continues && row->move == move->id)) {
            row->before = 0;
            row->back_at_ns = 0;
        }
        row->move = row->before > 0 ? id : 0;
    }
    const struct application_move_row earlier = *move;
    *move = (struct application_move_row){.run = move->run,
                                          .from = move->from,
                                          .to = move->to,
                                          .id = id,
                                          .begun_at_ns = begun_at_ns,
                                          .edge_at_ns = move->edge_at_ns};
    if (continues) {
        memcpy(move->counts, earlier.counts, sizeof(move->counts));
    }
    model_set_text(model, &move->run, run);
    model_set_text(model, &move->from, from);
    model_set_text(model, &move->to, to);
    return true;
}

/* Does the list show the region as it was before the move, or before the outage that led to it? */
static bool is_baseline(const struct model *model, const struct application_list_row *list)
{
    const struct application_move_row *move = move_of(model);
    uint32_t region = model_find_region(model, move->from);
    int64_t life_ns = region != ROW_NONE ? model->regions[region].last_mono_ns : NEVER;
    int64_t life_at_ns = life_ns != NEVER ? wide_add(model->at_ns, life_ns - model->mono_ns)
                                          : move->begun_at_ns - UNSEEN_OUTAGE_NS;
    int64_t until_ns = life_at_ns < move->begun_at_ns ? life_at_ns : move->begun_at_ns;
    if (list == NULL || list->first_at_ns <= 0 || list->first_at_ns > move->begun_at_ns) {
        return false;
    }
    /* A run is followed from its first finished step on, which may wait for minutes. */
    bool is_running = move->ended_at_ns == 0;
    return (is_running || time_between(move->begun_at_ns, list->at_ns) <= LATE_NS) &&
           time_between(list->at_ns, until_ns) <= OUTDATED_NS;
}

/* Tried until it succeeds, because the observer's usage may arrive after the run's report. */
static void take_baseline(struct model *model, enum application_kind kind)
{
    struct application_move_row *move = move_of(model);
    struct application_counts *counts = &move->counts[kind];
    const struct application_list_row *list = application_list_find(model, move->from, kind);
    if (counts->is_known || !is_baseline(model, list)) {
        return;
    }
    *counts = (struct application_counts){
        .is_known = true, .before_at_ns = list->at_ns, .is_partial = list->is_partial};
    for (uint32_t i = 0; i < model->applications.count; i++) {
        struct application_row *row = &model->applications.rows[i];
        if (application_kind_of(row) == kind && row->usual > 0 && row->move != move->id &&
            (kind != APPLICATION_EDGE || edges_is_shown(model, row)) &&
            ((kind == APPLICATION_CONSUMER && source_of(row) != NULL) ||
             (text_equal(row->region, move->from) && !is_share(row)))) {
            row->move = move->id;
            row->before = row->usual;
            row->back_at_ns = 0;
        }
    }
}

/* ---- the comparison ---- */

/* The stream that has the messages of the row's stream in the new region; NULL none. */
static const struct stream_row *new_stream(const struct model *model,
                                           const struct application_row *row)
{
    const char *account = view_account_name(model, row->account_key);
    uint32_t to = model_find_region(model, move_of(model)->to);
    uint32_t old =
        model_find_stream_in(model, model_find_region(model, row->region), account, row->stream);
    const uint32_t candidates[] = {
        model_find_stream_in(model, to, account, row->stream),
        old != ROW_NONE ? model_find_successor(model, &model->streams[old]) : ROW_NONE};
    for (size_t i = 0; i < 2 && to != ROW_NONE; i++) {
        const struct stream_row *stream =
            candidates[i] != ROW_NONE ? &model->streams[candidates[i]] : NULL;
        if (stream != NULL && stream->region == to && stream->mirror == ROW_NONE &&
            stream->gone_mono_ns == NEVER) {
            return stream;
        }
    }
    return NULL;
}

/* The row in the new region, if it was seen in use there after the run. */
static const struct application_row *new_row(const struct model *model,
                                             const struct application_row *row, const char *stream)
{
    const struct application_move_row *move = move_of(model);
    const struct application_row *found = application_find(
        model, (struct application_key){move->to, row->account_key, stream, row->name});
    return found != NULL && found->count > 0 && found->seen_at_ns > move->ended_at_ns ? found
                                                                                      : NULL;
}

/* NULL if the region has not listed them since the run. */
static const struct application_list_row *
list_since_run(const struct model *model, const char *region, enum application_kind kind)
{
    const struct application_list_row *list = application_list_find(model, region, kind);
    return list != NULL && list->at_ns > move_of(model)->ended_at_ns ? list : NULL;
}

static void conclude(struct application_view *out, enum application_state state, const char *reason)
{
    out->state = state;
    out->reason = reason;
}

static void judge_unmoved(const struct model *model, const struct application_row *row,
                          struct application_view *out)
{
    uint32_t from = model_find_region(model, row->region);
    uint32_t old =
        model_find_stream_in(model, from, view_account_name(model, row->account_key), row->stream);
    const struct stream_row *stream = old != ROW_NONE ? &model->streams[old] : NULL;
    bool is_served = stream != NULL && stream->region == from && stream->is_from_leader &&
                     stream->raw_before == NULL && stream->successor == NULL &&
                     stream->gone_mono_ns == NEVER && stream->sample_mono_ns != NEVER &&
                     wide_add(model->at_ns, stream->sample_mono_ns - model->mono_ns) >
                         move_of(model)->ended_at_ns;
    if (is_served) {
        conclude(out, APPLICATION_NOT_COMPARED, "");
    } else {
        conclude(out, APPLICATION_MISSING, "its stream has not moved");
    }
}

/* Returns when it was seen in the new region; 0 not. */
static int64_t judge_consumer(const struct model *model, const struct application_row *row,
                              struct application_view *out)
{
    const struct stream_row *stream = new_stream(model, row);
    const struct application_row *found =
        stream != NULL ? new_row(model, row, stream->stream) : NULL;
    uint32_t at = stream != NULL
                      ? consumer_find(model, (uint32_t)(stream - model->streams), row->name)
                      : ROW_NONE;
    const struct consumer_row *consumer = at != ROW_NONE ? &model->consumers[at] : NULL;
    if (found != NULL) {
        conclude(out, APPLICATION_BACK, "");
        return found->seen_at_ns;
    }
    out->pending = consumer != NULL ? wide_add(consumer->pending, consumer->unacked) : -1;
    if (list_since_run(model, move_of(model)->to, APPLICATION_CONSUMER) == NULL) {
        conclude(out, APPLICATION_UNKNOWN, "not sampled since the move");
    } else if (stream == NULL) {
        judge_unmoved(model, row, out);
    } else if (consumer == NULL) {
        conclude(out, APPLICATION_MISSING, "the consumer does not exist");
    } else if (out->pending == 0 && !row->has_waited) {
        conclude(out, APPLICATION_NO_WORK, "no messages to pull");
    } else {
        conclude(out, APPLICATION_MISSING, "not in use");
    }
    return 0;
}

static int64_t judge_counted(const struct model *model, const struct application_row *row,
                             struct application_view *out)
{
    const struct stream_row *stream = new_stream(model, row);
    const struct application_row *found =
        stream != NULL ? new_row(model, row, stream->stream) : NULL;
    out->now = found != NULL ? found->count : 0;
    if (found != NULL && found->count >= row->before) {
        conclude(out, APPLICATION_BACK, "");
        return found->seen_at_ns;
    }
    if (list_since_run(model, move_of(model)->to, APPLICATION_CONSUMER) == NULL) {
        conclude(out, APPLICATION_UNKNOWN, "not sampled since the move");
    } else if (stream == NULL) {
        judge_unmoved(model, row, out);
    } else if (found != NULL && is_ordered(row) &&
               time_between(move_of(model)->ended_at_ns, model->at_ns) > RECREATE_NS) {
        conclude(out, APPLICATION_FEWER, "fewer are in use");
    } else {
        conclude(out, APPLICATION_MISSING, found != NULL ? "fewer are in use" : "not in use");
    }
    return 0;
}

/* Has another account a stream of the source's name in the new region? */
static bool is_source_here(const struct model *model, const struct application_row *row)
{
    uint32_t to = model_find_region(model, move_of(model)->to);
    const char *account = view_account_name(model, row->account_key);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *stream = &model->streams[i];
        if (stream->region == to && stream->gone_mono_ns == NEVER &&
            text_equal(stream->stream, source_of(row)) && !text_equal(stream->account, account)) {
            return true;
        }
    }
    return false;
}

static int64_t judge_source(const struct model *model, const struct application_row *row,
                            struct application_view *out)
{
    const struct application_move_row *move = move_of(model);
    bool has_left = text_equal(row->region, move->from);
    const struct stream_row *stream = has_left ? new_stream(model, row) : NULL;
    const struct application_row *now =
        stream != NULL
            ? application_find(model, (struct application_key){move->to, row->account_key,
                                                               stream->stream, row->name})
            : row;
    if (now != NULL && now->count > 0 && now->seen_at_ns > move->ended_at_ns) {
        conclude(out, APPLICATION_BACK, "");
        return now->seen_at_ns;
    }
    if (!is_source_here(model, row)) {
        conclude(out, APPLICATION_NOT_COMPARED, "");
    } else if (list_since_run(model, move->to, APPLICATION_CONSUMER) == NULL) {
        conclude(out, APPLICATION_UNKNOWN, "not sampled since the move");
    } else {
        conclude(out, APPLICATION_MISSING, "the source has no contact");
    }
    return 0;
}

/* Can what is connected to the row's region reach the streams in the new one? */
static bool shares_jetstream(const struct model *model, const struct application_row *row)
{
    return model_domain(model, model_find_region(model, row->region)) ==
           model_domain(model, model_find_region(model, move_of(model)->to));
}

static int64_t judge_client(const struct model *model, const struct application_row *row,
                            struct application_view *out)
{
    const struct application_move_row *move = move_of(model);
    const struct application_row *found = new_row(model, row, NULL);
    const struct application_list_row *list = list_since_run(model, move->to, APPLICATION_CLIENT);
    bool has_stayed = row->count > 0 && row->seen_at_ns > move->ended_at_ns;
    out->now = found != NULL ? found->count : 0;
    uint32_t working_there = has_stayed && shares_jetstream(model, row) ? row->count : 0;
    if (found != NULL || (row->back_at_ns > 0 && working_there == 0)) {
        bool is_fewer = (uint64_t)out->now + working_there < row->before;
        conclude(out, is_fewer ? APPLICATION_FEWER : APPLICATION_BACK,
                 is_fewer ? "has fewer connections" : "");
        return found != NULL ? found->seen_at_ns : 0;
    }
    if (working_there > 0) {
        conclude(out, APPLICATION_STAYED, "still in the former region");
    } else if (list == NULL || list->is_partial) {
        conclude(out, APPLICATION_UNKNOWN,
                 list == NULL ? "not sampled since the move" : "the client list is partial");
    } else {
        conclude(out, APPLICATION_MISSING, has_stayed ? "still in the former region" : "");
    }
    return 0;
}

static int64_t judge_edge(const struct model *model, const struct application_row *row,
                          struct application_view *out)
{
    const struct application_move_row *move = move_of(model);
    const struct application_row *found = new_row(model, row, APPLICATION_OF_EDGE);
    const struct application_list_row *list = list_since_run(model, move->to, APPLICATION_EDGE);
    uint32_t stayed = row->seen_at_ns > move->ended_at_ns ? row->count : 0;
    out->now = found != NULL ? found->count : 0;
    if (row->back_at_ns > 0 || (found != NULL && found->count >= row->before)) {
        conclude(out, APPLICATION_BACK, "");
        return found != NULL ? found->seen_at_ns : 0;
    }
    if ((uint64_t)out->now + stayed >= row->before && shares_jetstream(model, row)) {
        conclude(out, APPLICATION_STAYED, "still in the former region");
    } else if (list == NULL || list->is_partial || !edges_would_be_listed(model, move->to, row)) {
        conclude(out, APPLICATION_UNKNOWN,
                 list == NULL ? "not sampled since the move" : "the list of edges is partial");
    } else {
        conclude(out, APPLICATION_MISSING,
                 stayed > 0 && out->now == 0 ? "still in the former region" : "");
    }
    return 0;
}

/* Copies are not polled while no edge is connected. */
static int64_t judge_copies(const struct model *model, const struct application_row *row,
                            struct application_view *out)
{
    const struct application_move_row *move = move_of(model);
    const struct stream_row *stream = new_stream(model, row);
    const struct application_row *found =
        stream != NULL ? new_row(model, row, stream->stream) : NULL;
    bool has_edge = edges_are_connected(model);
    out->now = found != NULL ? found->count : 0;
    if (found != NULL && found->count >= row->before) {
        conclude(out, APPLICATION_BACK, "");
        return found->seen_at_ns;
    }
    if (list_since_run(model, move->to, has_edge ? APPLICATION_EDGE_COPY : APPLICATION_EDGE) ==
        NULL) {
        conclude(out, APPLICATION_UNKNOWN, "not sampled since the move");
    } else if (stream == NULL) {
        judge_unmoved(model, row, out);
    } else {
        conclude(out, APPLICATION_MISSING, found != NULL ? "fewer have resumed" : "not resumed");
    }
    return 0;
}

static int64_t judge(const struct model *model, const struct application_row *row,
                     struct application_view *out)
{
    const struct application_move_row *move = move_of(model);
    *out =
        (struct application_view){.state = APPLICATION_NOT_COMPARED, .reason = "", .pending = -1};
    if (row->before == 0 || row->move != move->id) {
        return 0;
    }
    enum application_kind kind = out->kind = application_kind_of(row);
    if (!move->counts[kind].is_known) {
        return 0;
    }
    if (kind == APPLICATION_EDGE) {
        return judge_edge(model, row, out);
    }
    if (row->stream != NULL && row->back_at_ns > 0) {
        out->state = APPLICATION_BACK;
        return 0;
    }
    return row->stream == NULL             ? judge_client(model, row, out)
           : kind == APPLICATION_EDGE_COPY ? judge_copies(model, row, out)
           : is_counted(row)               ? judge_counted(model, row, out)
           : source_of(row) != NULL        ? judge_source(model, row, out)
                                           : judge_consumer(model, row, out);
}

void applications_judge(const struct model *model, const struct application_row *row,
                        struct application_view *out)
{
    (void)judge(model, row, out);
}

static void count_row(struct application_counts *counts, const struct application_row *row,
                      enum application_state state)
{
    counts->before += state != APPLICATION_NOT_COMPARED;
    counts->back += state == APPLICATION_BACK || state == APPLICATION_FEWER;
    counts->fewer += state == APPLICATION_FEWER;
    counts->missing += state == APPLICATION_MISSING;
    counts->unknown += state == APPLICATION_UNKNOWN;
    counts->excused += state == APPLICATION_STAYED || state == APPLICATION_NO_WORK;
    counts->last_at_ns = wide_later(counts->last_at_ns, row->back_at_ns);
}

static struct application_counts cleared(const struct application_counts *counts)
{
    return (struct application_counts){.is_known = counts->is_known,
                                       .before_at_ns = counts->before_at_ns,
                                       .is_partial = counts->is_partial};
}

static void compare(struct model *model, struct application_move_row *move)
{
    for (size_t kind = 0; kind < APPLICATION_KINDS; kind++) {
        move->counts[kind] = cleared(&move->counts[kind]);
    }
    move->is_shown = move->is_done;
    for (uint32_t i = 0; move->ended_at_ns > 0 && i < model->applications.count; i++) {
        struct application_row *row = &model->applications.rows[i];
        struct application_view view;
        int64_t seen_at_ns = judge(model, row, &view);
        if (view.state == APPLICATION_NOT_COMPARED) {
            continue;
        }
        row->back_at_ns = row->back_at_ns > 0 ? row->back_at_ns : seen_at_ns;
        count_row(&move->counts[view.kind], row, view.state);
        move->is_shown =
            move->is_shown || (row->stream != NULL && text_equal(row->region, move->from) &&
                               new_stream(model, row) != NULL);
    }
}

bool applications_are_known(const struct application_move_row *move)
{
    const struct application_counts *consumers = &move->counts[APPLICATION_CONSUMER];
    return consumers->is_known &&
           (consumers->before > 0 || move->counts[APPLICATION_CLIENT].is_known);
}

struct application_counts applications_total(const struct application_move_row *move)
{
    struct application_counts total = {0};
    for (size_t kind = 0; kind < APPLICATION_KINDS; kind++) {
        const struct application_counts *counts = &move->counts[kind];
        total.before += counts->before;
        total.back += counts->back;
        total.missing += counts->missing;
        total.unknown += counts->unknown;
        total.last_at_ns = wide_later(total.last_at_ns, counts->last_at_ns);
    }
    return total;
}

/* Once, when clients have had time to reconnect. */
static void log_missing(struct model *model, struct application_move_row *move)
{
    int64_t missing = applications_total(move).missing;
    int64_t age_ns = time_between(move->ended_at_ns, model->at_ns);
    if (!move->is_shown || move->is_logged || missing == 0 || age_ns < RECONNECT_NS) {
        return;
    }
    char text[CHANGE_TEXT_BYTES] = "";
    for (uint32_t i = 0; i < model->applications.count; i++) {
        const struct application_row *row = &model->applications.rows[i];
        struct application_view view;
        (void)judge(model, row, &view);
        if (view.state == APPLICATION_MISSING) {
            bool has_stream = row->stream != NULL && view.kind != APPLICATION_EDGE;
            LINE_ADD(text, sizeof(text), text[0] != '\0' ? ", " : "", has_stream ? row->stream : "",
                     has_stream ? "/" : "", row->name);
        }
    }
    move->is_logged = true;
    CHANGE(model, SEV_WARN, "applications that are not back in ", move->to, ": ", text);
}

/*
 * A client or consumer that never came back is no part of the usage that a failback leaves, so add it to
 * that baseline. No other move does this, or an application that was retired would be missing for ever.
 */
static void carry_missing(struct model *model, const struct run_row *failback)
{
    const struct application_move_row *move = move_of(model);
    if (!move->is_done || move->run == NULL || !model_is_name(failback->run) ||
        strcmp(failback->run, move->run) <= 0 || !text_equal(move->to, failback->to)) {
        return;
    }
    for (uint32_t i = 0, count = model->applications.count; i < count; i++) {
        const struct application_row row = model->applications.rows[i]; /* the table may grow */
        struct application_view view;
        (void)judge(model, &row, &view);
        bool has_moved = view.kind == APPLICATION_CONSUMER && source_of(&row) == NULL &&
                         new_stream(model, &row) != NULL;
        if (view.state != APPLICATION_MISSING || view.now > 0 ||
            (view.kind != APPLICATION_CLIENT && !has_moved)) {
            continue;
        }
        struct application_row *carried = application_take(
            model, (struct application_key){move->to, row.account_key, row.stream, row.name});
        if (carried != NULL) {
            carried->move = applications_move_id(failback->run);
            carried->before = row.before;
            carried->has_waited = row.has_waited;
        }
    }
}

static void follow_run(struct model *model, const struct run_row *run)
{
    if (run == NULL || (run->traits & (RUN_FAILS_OVER | RUN_MOVES_LIVE)) == 0 ||
        run->state == ACT_REFUSED) {
        return;
    }
    bool is_home = (run->traits & RUN_RETURNS_HOME) != 0;
    bool has_acted = run->state != ACT_RUNNING || run->counts[ACT_STEP_DONE] > 0;
    int64_t since_at_ns = run->since.at_ns > 0 ? run->since.at_ns : model->at_ns;
    if (has_acted && is_home) {
        carry_missing(model, run);
    }
    if (!has_acted || !applications_begin_move(model, run->run, is_home ? run->to : run->from,
                                               is_home ? run->from : run->to, since_at_ns)) {
        return;
    }
    /* Both places may have the run, and one of them an old report. */
    struct application_move_row *move = move_of(model);
    if (!move->is_done && (since_at_ns > move->ended_at_ns || run->state == ACT_DONE)) {
        move->ended_at_ns = run->state == ACT_RUNNING ? 0 : since_at_ns;
        move->is_done = run->state == ACT_DONE;
    }
}

void applications_evaluate(struct model *model)
{
    struct application_move_row *move = move_of(model);
    if (!is_tracking(model)) {
        return;
    }
    follow_run(model, run_at(model, false));
    follow_run(model, run_at(model, true));
    if (move->run == NULL || move->from == NULL || move->to == NULL) {
        return;
    }
    for (enum application_kind kind = 0; kind < APPLICATION_KINDS; kind++) {
        take_baseline(model, kind);
    }
    compare(model, move);
    log_missing(model, move);
    const struct application_counts total = applications_total(move);
    bool are_streams_up = view_still_down_is_over(model);
    bool is_working = move->is_shown && applications_are_known(move) &&
                      total.missing + total.unknown == 0 && are_streams_up;
    bool was_working = move->working_at_ns > 0;
    move->down_at_ns = are_streams_up ? move->down_at_ns : model->at_ns;
    int64_t since_at_ns = wide_later(move->ended_at_ns, move->down_at_ns);
    move->working_at_ns = is_working ? wide_later(total.last_at_ns, since_at_ns) : 0;
    if (is_working && !was_working && total.before > 0) {
        CHANGE(model, SEV_INFO, "no application is missing after the move to ", move->to);
    }
}
