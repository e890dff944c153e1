/*
 * moved.c - has a failed-over or fenced region returned, and does it accept writes?
 *
 * Why:   a returning server starts with the subjects that it had when it died. Its streams may
 *        elect a leader before the fence reaches them. Some versions lose a fence, and others never
 *        apply it although they report healthy.
 * How:   in each server's own list of configs, count the streams that have a successor or a parking
 *        subject. A stream's last sequence on its return is its end; later messages are split-brain
 *        writes.
 * Rules: any sign of life raises the alarm; FENCED needs a report from every responding server.
 *        Timestamps are compared with the middle of the outage, which tolerates clock skew.
 * See:   include/farshore/core/health/view_moved.h; tests/unit/core/health/test_moved.c, test_strays.c
 */
#include "moved.h"

#include <string.h>

#include "core/health/regions/witness_impl.h"
#include "core/health/run_effects.h"
#include "core/model/model_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/home_marker.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/health/view_gap.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_topology.h"
#include "unrecovered.h"

#define HANDOVER_AGE_MAX_NS (30 * NS_PER_S) /* of a healthy observer's numbers */
#define START_NS (30 * NS_PER_S)            /* time for all servers of a region to return */
#define ROUND_NS (12 * NS_PER_S) /* by then a poll of the configs shows a run's changes */

uint32_t moved_successor_of(const struct model *model, const struct stream_row *origin)
{
    uint32_t successor = model_find_successor(model, origin);
    bool is_there = successor != ROW_NONE && model->streams[successor].gone_mono_ns == NEVER &&
                    model->streams[successor].mirror == ROW_NONE;
    return is_there ? successor : ROW_NONE;
}

uint32_t moved_former_region(const struct model *model, const struct stream_row *row)
{
    uint32_t region = row->former_region != NULL && row->gone_mono_ns == NEVER
                          ? model_find_region(model, row->former_region)
                          : ROW_NONE;
    return region != row->region ? region : ROW_NONE;
}

uint32_t moved_marker_of(const struct model *model, const struct stream_row *row)
{
    char name[STREAM_NAME_BYTES];
    uint32_t at = home_marker_name(row->stream, name)
                      ? model_find_stream_in(model, row->region, row->account, name)
                      : ROW_NONE;
    return at != ROW_NONE && model->streams[at].gone_mono_ns == NEVER ? at : ROW_NONE;
}

bool moved_stays(const struct stream_row *row)
{
    return (stream_is_bucket(row->stream) || stream_cannot_move(row)) && row->successor == NULL;
}

bool moved_is_left_behind(const struct model *model, const struct stream_row *row)
{
    uint32_t home = stream_home(model, row);
    return home != ROW_NONE && model->regions[home].successors > 0 && moved_stays(row);
}

/* ---- input ---- */

/*
 * Handle the first write since the return. A replica that had not applied its whole log reported
 * too low an end, so raise it to what a mirror or an earlier sample had; the real end may be higher
 * still. Only the leader's report is certain, because the stream may also have lost messages.
 */
static void note_first_stray(const struct model *model, struct stream_row *row,
                             const struct evt_stream *event)
{
    bool has_leader_reported = row->is_from_leader && row->region != ROW_NONE &&
                               row->sample_mono_ns >= model->regions[row->region].back_mono_ns;
    uint64_t had = row->last_seq > row->successor_seq ? row->last_seq : row->successor_seq;
    if (has_leader_reported || row->end.seq == 0) {
        return;
    }
    row->end.is_unsure = true;
    if (had > row->end.seq && had < event->last_seq) {
        row->end.seq = had;
    }
}

void moved_note_sample(const struct model *model, struct stream_row *row,
                       const struct evt_stream *event)
{
    int64_t age_ns = row->seen_mono_ns == NEVER ? 0 : model->mono_ns - row->seen_mono_ns;
    int64_t interval_ns = judge_streams_interval(model, row->region);
    bool is_back = age_ns > MISSES * interval_ns && (!row->is_past || age_ns > HANDOVER_AGE_MAX_NS);
    bool is_known = row->successor != NULL && row->end.away_at_ns != 0;
    if (is_back && !is_known) {
        row->end.away_at_ns = wide_add(model->at_ns, -age_ns / 2);
        row->end.seq = 0;
        row->end.is_unsure = false;
    }
    if (event->last_ts_ns < row->end.away_at_ns && event->last_seq > row->end.seq) {
        row->end.seq = event->last_seq;
    }
    if (event->last_ts_ns >= row->end.away_at_ns && row->last_ts_ns < row->end.away_at_ns) {
        note_first_stray(model, row, event);
    }
    moved_settle_end(row);
}

void moved_settle_end(struct stream_row *row)
{
    struct moved_end *end = &row->end;
    if (end->before_ns >= end->away_at_ns || end->away_at_ns > end->after_ns) {
        return; /* no report, or one about another outage */
    }
    if (end->after_seq == end->before_seq + 1) {
        end->seq = end->before_seq;
        end->is_unsure = false;
    } else if (end->is_unsure || end->seq == 0) { /* the messages in between are gone */
        end->seq = end->seq > end->before_seq ? end->seq : end->before_seq;
        end->seq = end->seq < end->after_seq ? end->seq : end->after_seq - 1;
        end->is_unsure = true;
    }
}

uint32_t moved_find_origin(const struct model *model, const char *account, const char *stream)
{
    uint32_t found = model_find_stream(model, account, stream);
    bool may_be_other = found != ROW_NONE && model->streams[found].successor == NULL;
    uint32_t other =
        may_be_other ? model_find_across(model, &model->streams[found], stream) : ROW_NONE;
    return other != ROW_NONE && model->streams[other].successor != NULL ? other : found;
}

bool view_knows_end(const struct model *model, const struct evt_stream_end *event)
{
    const char *key = event->account_key != NULL ? event->account_key : event->account;
    uint32_t stream = moved_find_origin(model, view_account_name(model, key), event->stream);
    const struct moved_end *end = stream != ROW_NONE ? &model->streams[stream].end : NULL;
    return end != NULL && end->before_seq == event->before_seq &&
           end->after_seq == event->after_seq && end->before_ns == event->before_ns &&
           end->after_ns == event->after_ns;
}

void moved_note_successor(const struct model *model, struct stream_row *origin,
                          const char *successor)
{
    bool is_silent = model_age(model, origin->seen_mono_ns) >
                     MISSES * judge_streams_interval(model, origin->region);
    if (is_silent &&
        !text_equal(origin->successor, successor)) { /* an earlier return is not this one */
        origin->end.away_at_ns = 0;
        origin->end.seq = 0;
        origin->end.is_unsure = false;
    }
    origin->successor_at_ns =
        text_equal(origin->successor, successor) ? origin->successor_at_ns : model->at_ns;
}

void moved_note_mirror(struct model *model, const struct mirror_row *mirror)
{
    struct stream_row *origin = &model->streams[mirror->origin];
    if (text_equal(origin->successor, model->streams[mirror->stream].stream)) {
        model_free_text(model, &origin->successor);
    }
}

void moved_note_config(struct model *model, struct stream_row *row,
                       const struct evt_stream_config *event)
{
    uint32_t server = model_find_server(model, event->server);
    row->replicas = (uint8_t)wide_clamp(event->replicas, 0, UINT8_MAX);
    row->is_restored = event->subjects != NULL &&
                       strncmp(event->subjects, PLAN_RESTORED, sizeof(PLAN_RESTORED) - 1) == 0;
    bool has_handed_on = row->is_interim && row->first_mirror == ROW_NONE;
    if (server == ROW_NONE || event->subjects == NULL || has_handed_on) {
        return;
    }
    struct moved_words *reports = &model->servers[server].moved_taken;
    bool is_parked = subjects_are_fenced(event->subjects);
    reports->fenced += is_parked ? 1 : 0;
    reports->split += !is_parked && stream_is_failed_over(row) ? 1 : 0;
    reports->unserved +=
        is_parked && row->successor == NULL && row->first_mirror != ROW_NONE ? 1 : 0;
}

void moved_note_list(struct model *model, uint32_t server, const struct evt_streams *event)
{
    struct server_row *row = &model->servers[server];
    if (event->has_config && event->is_complete) {
        row->moved = row->moved_taken;
        row->moved_mono_ns = model->mono_ns;
    }
    row->moved_taken = (struct moved_words){0};
}

/* ---- evaluation ---- */

/* Has the server reported its configs since its region returned? */
static bool has_reported_configs(const struct model *model, const struct server_row *row)
{
    return row->moved_mono_ns != NEVER &&
           row->moved_mono_ns >= model->regions[row->region].back_mono_ns;
}

/* The sum of the reports of a region's responding servers. */
struct reports {
    struct moved_words all;
    uint32_t servers, known, reported, fenced, split;
    uint32_t stale, current; /* that list a deleted stream; that follow the meta leader */
    const char *server;      /* a split one */
    const struct server_row *stale_server;
};

static struct reports sum_reports(const struct model *model, uint32_t region)
{
    struct reports reports = {0};
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name == NULL || row->region != region || !row->has_jetstream) {
            continue;
        }
        reports.known++;
        if (row->state != SERVER_UP) {
            continue;
        }
        reports.servers++;
        enum tri is_current =
            model_has_system_account(model) ? judge_is_current(model, i) : model->meta.has_quorum;
        /* A removed server cannot follow the leader yet, but it has passed its gate. */
        bool is_awaited = row->removed_in != NULL && row->has_gate == TRI_YES;
        reports.current += is_current == TRI_YES || is_awaited ? 1 : 0;
        if (!has_reported_configs(model, row)) {
            continue;
        }
        reports.reported++;
        reports.stale_server = row->stale > 0 && reports.stale++ == 0 ? row : reports.stale_server;
        reports.all.fenced += row->moved.fenced;
        reports.all.split += row->moved.split;
        reports.all.unserved += row->moved.unserved;
        reports.fenced += row->moved.fenced > 0 && row->moved.split == 0 ? 1 : 0;
        reports.server = row->moved.split > 0 && reports.split == 0 ? row->name : reports.server;
        reports.split += row->moved.split > 0 ? 1 : 0;
    }
    return reports;
}

bool view_has_failed_over(const struct model *model, size_t region_index)
{
    return model->regions[region_index].successors + model->regions[region_index].displaced > 0;
}

bool moved_was_drained(const struct model *model, uint32_t region)
{
    if (model->regions[region].successors > 0 || model->regions[region].displaced == 0) {
        return false;
    }
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (moved_former_region(model, row) == region && !unrecovered_was_drained(model, row)) {
            return false;
        }
    }
    return true;
}

/* A server deletes its replicas when it learns of its removal, and gets them back only as a member. */
static bool has_dropped_replicas(const struct model *model, uint32_t region)
{
    uint32_t server = judge_awaited_server(model);
    const struct server_row *row = server != ROW_NONE ? &model->servers[server] : NULL;
    return row != NULL && row->region == region && row->state == SERVER_UP &&
           row->moved.fenced == 0;
}

static enum moved_state state_of(const struct model *model, uint32_t region)
{
    const struct region_row *row = &model->regions[region];
    struct reports reports = sum_reports(model, region);
    bool is_alive =
        judge_answers(model, region) || (row->conn == CONN_UP && !witness_is_login_wrong(row));
    if (!is_alive) {
        bool has_left =
            row->successors > 0 || (row->displaced > 0 && row->verdict != VERDICT_UNKNOWN);
        return has_left ? MOVED_AWAY : MOVED_NOTHING;
    }
    bool has_fences = row->successors > 0 || reports.all.fenced > 0;
    if (has_fences && reports.all.split > 0) {
        return MOVED_SPLIT;
    }
    if (reports.stale > 0) {
        return MOVED_STALE;
    }
    /* A server that is starting lists no streams at first. */
    bool is_starting =
        reports.servers < reports.known && model_age(model, row->back_mono_ns) < START_NS;
    if (!has_fences) { /* a deleted stream shows no fence: a server must have caught up instead */
        /* The servers that replace a retired region have empty disks. */
        bool is_returning = row->displaced > 0 && row->moved != MOVED_NOTHING && !row->is_retired;
        bool is_clean = reports.servers > 0 && reports.reported == reports.servers &&
                        reports.current == reports.servers && !is_starting;
        return is_returning && !is_clean && !moved_was_drained(model, region) ? MOVED_UNREPORTED
                                                                              : MOVED_NOTHING;
    }
    bool is_leaders_only = row->is_slowed || !model_has_system_account(model);
    uint32_t wanted = is_leaders_only ? row->successors : row->successor_replicas;
    if (!is_leaders_only && has_dropped_replicas(model, region)) {
        wanted -= wanted > row->successors ? row->successors : 0;
    }
    if (reports.reported < reports.servers || reports.servers == 0 || is_starting ||
        reports.all.fenced < wanted) {
        return MOVED_UNREPORTED;
    }
    return reports.all.unserved > 0 ? MOVED_UNSERVED : MOVED_FENCED;
}

/* The region that a failed-over stream left, else ROW_NONE. */
static uint32_t home_of(const struct model *model, const struct stream_row *row)
{
    return stream_is_failed_over(row) && row->gone_mono_ns == NEVER ? stream_home(model, row)
                                                                    : ROW_NONE;
}

/* True for a probed stream that is not a mirror and has no successor. */
static bool is_writer(const struct stream_row *row)
{
    return row->account != NULL && row->region != ROW_NONE && row->gone_mono_ns == NEVER &&
           row->mirror == ROW_NONE && row->successor == NULL && row->wants_probe;
}

/* Probe the successor. A process that only read of the promotion did not see the mirror change. */
static void probe_successor(struct model *model, const struct stream_row *row)
{
    uint32_t successor = model_find_successor(model, row);
    if (successor != ROW_NONE) {
        subject_want(model, &model->streams[successor]);
    }
}

/* The stream's mirror or marker that `retire` has marked; NULL none. */
static const struct stream_row *find_retired_home(const struct model *model,
                                                  const struct stream_row *row)
{
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *mirror = &model->streams[model->mirrors[m].stream];
        if (mirror->is_home_retired && mirror->gone_mono_ns == NEVER) {
            return mirror;
        }
    }
    uint32_t marker = moved_marker_of(model, row);
    return marker != ROW_NONE && model->streams[marker].is_home_retired ? &model->streams[marker]
                                                                        : NULL;
}

static bool has_local_mirror(const struct model *model, const struct stream_row *row)
{
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        if (model->streams[model->mirrors[m].stream].region == row->region) {
            return true;
        }
    }
    return false;
}

/* A stream stays displaced until its former region is back, and it or its mirror has moved there. */
static bool is_displaced(const struct model *model, const struct stream_row *row)
{
    uint32_t former = moved_former_region(model, row);
    bool is_back = former != ROW_NONE && model->regions[former].moved == MOVED_NOTHING &&
                   judge_answers(model, former);
    return former != ROW_NONE &&
           (!is_back || row->mirror != ROW_NONE || has_local_mirror(model, row) ||
            moved_marker_of(model, row) != ROW_NONE);
}

static void count_displaced(struct model *model, struct stream_row *row)
{
    if (is_displaced(model, row)) {
        model->regions[moved_former_region(model, row)].displaced++;
    } else {
        model_free_text(model, &row->former_region);
    }
}

enum tri moved_left_with_names(const struct model *model)
{
    enum tri found = TRI_UNKNOWN;
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (is_displaced(model, row)) {
            return TRI_YES;
        }
        found = moved_successor_of(model, row) != ROW_NONE ? TRI_NO : found;
    }
    return found;
}

/* Does this stream show that the region is not retired, whatever the marked stream's metadata says? */
static bool contradicts_retirement(const struct model *model, const struct stream_row *row,
                                   const struct stream_row *marked, uint32_t region)
{
    if (row->account == NULL || row->gone_mono_ns != NEVER ||
        text_equal(row->account, marked->account)) {
        return false;
    }
    if (moved_former_region(model, row) == region) {
        return (has_local_mirror(model, row) || moved_marker_of(model, row) != ROW_NONE) &&
               find_retired_home(model, row) == NULL;
    }
    bool has_outlived =
        row->seen_mono_ns != NEVER && row->created_ns != 0 && marked->created_ns != 0 &&
        wide_add(model->at_ns, -model_age(model, row->seen_mono_ns)) > marked->created_ns;
    return row->region == region && row->first_mirror != ROW_NONE && row->mirror == ROW_NONE &&
           row->successor == NULL && has_outlived;
}

/*
 * Any account can write farshore.home into its own streams. So the mark retires no region in which
 * another account's mirrored origin was seen after the marked stream's creation, or from which
 * another account's stream was failed over and is not marked.
 */
static bool is_retired(const struct model *model, uint32_t region)
{
    const struct stream_row *marked = NULL;
    for (uint32_t i = 0; marked == NULL && (i = stream_next_marked(model, i)) < model->stream_count;
         i++) {
        const struct stream_row *row = &model->streams[i];
        marked = moved_former_region(model, row) == region ? find_retired_home(model, row) : NULL;
    }
    for (uint32_t i = 0; marked != NULL && i < model->stream_count; i++) {
        if (contradicts_retirement(model, &model->streams[i], marked, region)) {
            return false;
        }
    }
    return marked != NULL;
}

/* Count each region's failed-over streams, their replicas, and the streams that accept writes
 * there. */
void moved_count(struct model *model)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        model->regions[i].successors = 0;
        model->regions[i].successor_replicas = 0;
        model->regions[i].writers = 0;
        model->regions[i].displaced = 0;
    }
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        struct stream_row *row = &model->streams[i];
        uint32_t home = home_of(model, row);
        count_displaced(model, row);
        if (home != ROW_NONE) {
            struct region_row *region = &model->regions[home];
            region->successors++;
            region->successor_replicas += row->replicas > 0 ? row->replicas : 1;
            probe_successor(model, row);
        }
    }
    for (uint32_t i = 0; i < model->region_count; i++) {
        model->regions[i].is_retired = model->regions[i].displaced > 0 && is_retired(model, i);
    }
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (is_writer(row) && !moved_is_left_behind(model, row)) {
            model->regions[row->region].writers++;
        }
    }
}

bool moved_has_gates(const struct model *model, size_t region)
{
    bool has_any = false;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        /* A server without an id never replied: only the meta leader has named it. */
        if (row->name != NULL && row->region == region && (row->has_jetstream || row->id == NULL)) {
            if (row->has_gate != TRI_YES) {
                return false;
            }
            has_any = true;
        }
    }
    return has_any && !model_is_across_domains(model); /* else a gate does nothing */
}

bool moved_is_gated(const struct model *model, uint32_t region)
{
    const struct region_row *row = &model->regions[region];
    return row->successors == 0 && row->displaced > 0 && moved_has_gates(model, region);
}

static void log_state_change(struct model *model, const struct region_row *row,
                             enum moved_state before)
{
    bool is_gated = moved_is_gated(model, (uint32_t)(row - model->regions));
    bool is_news = before == MOVED_AWAY || before == MOVED_NOTHING;
    switch (row->moved) {
    case MOVED_UNREPORTED:
        if (is_news && is_gated) {
            CHANGE(model, SEV_WARN, row->name,
                   " is back: checking that its gates have set the old streams aside");
        } else if (is_news) {
            CHANGE(model, SEV_CRIT, row->name, " is back after a failover: keep clients away",
                   row->successors > 0 || row->displaced == 0
                       ? " until each server shows the fence"
                       : " until each server has erased the deleted streams");
        }
        break;
    case MOVED_SPLIT:
        CHANGE(model, SEV_CRIT, "SPLIT BRAIN: ", row->name,
               " is back, and still has subjects that were failed over");
        break;
    case MOVED_UNSERVED:
        CHANGE(
            model, SEV_CRIT, row->name,
            row->successors == 0
                ? " is up but fenced, and no mirror was promoted: writes are failing"
                : " is up, but some fenced streams were not failed over: their writes are failing");
        break;
    case MOVED_FENCED:
        run_effect_note(
            model,
            CHANGE(model, SEV_WARN,
                   model_has_system_account(model) ? "each server of " : "each stream leader of ",
                   row->name, " shows the fence"),
            EFFECT_FENCE, (uint32_t)(row - model->regions));
        break;
    case MOVED_STALE:
        CHANGE(model, SEV_CRIT, "STALE COPY: ", row->name,
               " still serves streams that were deleted there: keep clients away");
        break;
    case MOVED_NOTHING:
        if (model_has_system_account(model) &&
            (before == MOVED_STALE || (before == MOVED_UNREPORTED && row->displaced > 0))) {
            CHANGE(model, SEV_INFO, is_gated ? "no server of " : "each server of ", row->name,
                   is_gated ? " serves the old streams" : " has erased the deleted streams");
        }
        break;
    case MOVED_AWAY:
        break;
    }
}

static bool is_recent(const struct model *model, const struct run_row *run)
{
    return (run->state == ACT_RUNNING || run->state == ACT_DONE) &&
           model_age(model, run->received_mono_ns) < ROUND_NS;
}

static bool is_reclaim_in(const struct model *model, const struct run_row *run, uint32_t region)
{
    return (run->traits & RUN_RECLAIMS_NAMES) != 0 &&
           (region == ROW_NONE || text_equal(run->to, model->regions[region].name));
}

bool moved_is_reclaiming(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        const struct run_row *run = &model->runs[i];
        if (is_reclaim_in(model, run, region) &&
            (run->state == ACT_RUNNING || is_recent(model, run))) {
            return true;
        }
    }
    return false;
}

static bool is_evacuation_of(const struct model *model, const struct run_row *run, uint32_t region)
{
    return region != ROW_NONE && text_equal(run->from, model->regions[region].name) &&
           text_equal(run->verb, name_of(&names_plan_verb, VERB_EVACUATE));
}

/* The run's own steps report those fences, and the configs lag. A run suppresses no alarm if it has
 * stopped, no longer reports, or leaves a stream without a writer for long. */
bool moved_is_run_moving(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        const struct run_row *run = &model->runs[i];
        struct gap_view gap;
        bool pauses_writes = (run->traits & (RUN_MOVES_LIVE | RUN_ONLY_RECLAIMS)) != 0 ||
                             is_reclaim_in(model, run, region) ||
                             is_evacuation_of(model, run, region);
        enum run_place place = run->is_here ? RUN_HERE : RUN_ELSEWHERE;
        if (!pauses_writes || !is_recent(model, run) || run_is_overdue(model, run)) {
            continue;
        }
        if (!view_gap(model, place, &gap) || gap.open == 0 || gap.open_ns <= ROUND_NS) {
            return true;
        }
    }
    return false;
}

/* An evacuation has checked the fences of the servers that respond, and the others count as dead. But
 * an origin that it does not delete still needs its fence on those. */
static bool is_covered_by_evacuation(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        const struct run_row *run = &model->runs[i];
        if (is_evacuation_of(model, run, region) &&
            (run->state != ACT_DONE || is_recent(model, run) ||
             model->regions[region].successors == 0)) {
            return true;
        }
    }
    return false;
}

/* A region that has responded all through its evacuation is not back. */
static enum moved_state suppress_false_return(const struct model *model, uint32_t region,
                                              enum moved_state now)
{
    enum moved_state before = model->regions[region].moved;
    bool has_left = before == MOVED_AWAY || before == MOVED_UNREPORTED;
    return now == MOVED_UNREPORTED && !has_left && is_covered_by_evacuation(model, region)
               ? MOVED_NOTHING
               : now;
}

/* While a run moves streams there is no new alarm, except for two writers and for a region that returns. */
static enum moved_state suppress_during_run(const struct model *model, uint32_t region,
                                            enum moved_state now)
{
    enum moved_state before = model->regions[region].moved;
    bool is_alarm = now != MOVED_SPLIT && before != MOVED_AWAY &&
                    severity_of_moved(now) == SEV_CRIT && severity_of_moved(before) != SEV_CRIT;
    bool is_interim =
        now == MOVED_FENCED && before == MOVED_NOTHING && moved_is_reclaiming(model, region);
    return (is_alarm || is_interim) && moved_is_run_moving(model, region) ? before : now;
}

void moved_evaluate(struct model *model)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        struct region_row *row = &model->regions[i];
        enum moved_state state = suppress_false_return(model, i, state_of(model, i));
        state = suppress_during_run(model, i, state);
        if (state != row->moved) {
            enum moved_state before = row->moved;
            row->moved = state;
            model_begin_since(model, &row->moved_since);
            log_state_change(model, row, before);
        }
    }
}

/* ---- views ---- */

bool view_moved_stream(const struct model *model, size_t *at, struct moved_stream_view *out)
{
    for (; (*at = stream_next_marked(model, *at)) < model->stream_count; (*at)++) {
        const struct stream_row *row = &model->streams[*at];
        uint32_t home = home_of(model, row);
        if (home == ROW_NONE) {
            continue;
        }
        bool is_known = row->end.seq > 0;
        bool has_more = is_known && row->last_seq > row->end.seq &&
                        row->last_ts_ns >= row->end.away_at_ns; /* else nothing was written since */
        uint64_t tail = row->end.seq > row->successor_seq ? row->end.seq - row->successor_seq : 0;
        *out = (struct moved_stream_view){
            .region = model->regions[home].name,
            .account = row->account,
            .stream = row->stream,
            .successor = row->successor,
            .successor_seq = wide_signed(row->successor_seq),
            .end_seq = is_known ? wide_signed(row->end.seq) : -1,
            .last_seq = wide_signed(row->last_seq),
            .strays = !is_known  ? -1
                      : has_more ? wide_signed(row->last_seq - row->end.seq)
                                 : 0,
            .tail = !is_known || row->end.is_unsure ? -1 : wide_signed(tail)};
        (*at)++;
        return true;
    }
    return false;
}

static void add_up(int64_t *sum, int64_t number)
{
    *sum = *sum < 0 || number < 0 ? -1 : wide_add(*sum, number);
}

void view_moved(const struct model *model, size_t region_index, struct moved_view *out)
{
    const struct region_row *row = &model->regions[region_index];
    struct reports reports = sum_reports(model, (uint32_t)region_index);
    struct moved_stream_view stream;
    *out = (struct moved_view){.state = row->moved,
                               .for_ns = wide_count(model->mono_ns - row->moved_since.mono_ns),
                               .since_at_ns = row->moved_since.at_ns,
                               .streams = row->successors,
                               .servers = reports.servers,
                               .fenced = reports.fenced,
                               .split = reports.split,
                               .server = reports.server,
                               .displaced = row->displaced,
                               .stale = reports.stale};
    if (!model_has_system_account(model)) {
        out->servers = out->fenced = out->split = out->stale = 0;
        out->server = NULL;
    } else if (reports.stale_server != NULL) {
        out->stale_server = reports.stale_server->name;
        out->stale_stream = reports.stale_server->stale_stream;
    }
    for (size_t at = 0; row->successors > 0 && view_moved_stream(model, &at, &stream);) {
        if (strcmp(stream.region, row->name) != 0) {
            continue;
        }
        out->stream = out->stream == NULL ? stream.stream : out->stream;
        out->successor = out->successor == NULL ? stream.successor : out->successor;
        add_up(&out->strays, stream.strays);
        add_up(&out->tail, stream.tail);
    }
}

enum severity severity_of_moved(enum moved_state state)
{
    switch (state) {
    case MOVED_NOTHING:
    case MOVED_AWAY: /* the region's verdict covers this */
        return SEV_OK;
    case MOVED_UNREPORTED:
    case MOVED_SPLIT:
    case MOVED_UNSERVED:
    case MOVED_STALE:
        return SEV_CRIT;
    case MOVED_FENCED:
        return SEV_WARN;
    }
    return SEV_CRIT;
}

void view_moved_problem(const struct model *model, struct moved_problem *out)
{
    static const enum moved_state worst_first[] = {MOVED_SPLIT, MOVED_STALE, MOVED_UNSERVED,
                                                   MOVED_UNREPORTED, MOVED_FENCED};
    *out = (struct moved_problem){.severity = SEV_OK};
    for (size_t s = 0; s < ARRAY_COUNT(worst_first); s++) {
        for (uint32_t i = 0; i < model->region_count; i++) {
            const struct region_row *row = &model->regions[i];
            if (row->moved == worst_first[s]) {
                *out = (struct moved_problem){
                    .region = row->name,
                    .state = row->moved,
                    .severity = severity_of_moved(row->moved),
                    .for_ns = wide_count(model->mono_ns - row->moved_since.mono_ns)};
                return;
            }
        }
    }
}

void view_moved_server(const struct model *model, size_t index, struct moved_server_view *out)
{
    const struct server_row *row = &model->servers[model->server_order[index]];
    bool is_reported = has_reported_configs(model, row);
    *out = (struct moved_server_view){.fenced = is_reported ? row->moved.fenced : 0,
                                      .split = is_reported ? row->moved.split : 0,
                                      .stale = is_reported ? row->stale : 0,
                                      .age_ns =
                                          is_reported ? model_age(model, row->moved_mono_ns) : -1};
}
