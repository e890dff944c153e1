/*
 * situation.c - read the facts for next_step() from the model.
 *
 * See:   next_step.c
 */
#include <string.h>

#include "core/health/dns/writers.h"
#include "core/health/mirrors/origin_break.h"
#include "core/health/promotion/subject_drift.h"
#include "core/health/recovery/moved.h"
#include "core/health/recovery/unrecovered.h"
#include "core/health/regions/witness_impl.h"
#include "core/health/stream_life.h"
#include "core/health/stream_quorum.h"
#include "core/model/model_impl.h"
#include "core/plan/mirrors/plan_leader.h"
#include "core/util/versions.h"
#include "core/views/saved_config.h"
#include "farshore/base/text.h"
#include "farshore/core/advice/preview.h"
#include "farshore/core/formats/counters.h"
#include "farshore/core/formats/move_copy.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/plan_names.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/problems/problem_list.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_dns.h"
#include "farshore/core/views/view_kept.h"
#include "farshore/core/views/view_kube.h"
#include "farshore/core/views/view_return.h"
#include "farshore/core/views/view_run.h"
#include "farshore/core/views/view_topology.h"
#include "next_step.h"
#include "service.h"
#include "topology_advice.h"
#include "ways.h"

#define OPEN_NS (24 * 60 * NS_PER_MINUTE) /* a stopped run is ignored after this */
#define RETRY_NS (30 * NS_PER_S)          /* after a resume that failed again */
#define START_NS (30 * NS_PER_S)          /* time for all servers of a region to return */

static enum link_state worse_link_state(enum link_state a, enum link_state b)
{
    static const int order[] = {
        [LINK_UNKNOWN] = 0, [LINK_UP] = 1, [LINK_DEGRADED] = 2, [LINK_DOWN] = 3};
    return order[a] >= order[b] ? a : b;
}

static enum link_state link_between(const struct model *model, uint32_t a, uint32_t b)
{
    const struct link_row *there = model_find_link(model, a, b);
    const struct link_row *back = model_find_link(model, b, a);
    return worse_link_state(there != NULL ? there->state : LINK_UNKNOWN,
                            back != NULL ? back->state : LINK_UNKNOWN);
}

/* True if the origin is reported, but its mirror is not. */
static bool is_mirror_unreported(const struct model *model, const struct mirror_row *mirror)
{
    const struct stream_row *origin = &model->streams[mirror->origin];
    int64_t interval_ns = judge_streams_interval(model, origin->region);
    return mirror->state == MIRROR_LAST_KNOWN &&
           model->streams[mirror->stream].gone_mono_ns == NEVER &&
           model_age(model, origin->sample_mono_ns) <= MISSES * interval_ns;
}

/* True for an origin's first mirror in another region, so that each origin counts once. */
static bool is_first_away(const struct model *model, const struct mirror_row *mirror, uint32_t home)
{
    uint32_t at = model->streams[mirror->origin].first_mirror;
    while (at != ROW_NONE && (model->mirrors[at].is_gone ||
                              model->streams[model->mirrors[at].stream].region == home)) {
        at = model->mirrors[at].sibling;
    }
    return at != ROW_NONE && &model->mirrors[at] == mirror;
}

/* True if the lag exceeds the mirror's own limit, or else the objective. */
#define STUCK_NS (10 * NS_PER_S)

static bool is_late(const struct model *model, const struct mirror_row *mirror)
{
    bool is_at_least;
    int64_t lag_ns;
    if (mirror->state != MIRROR_BEHIND) {
        return false;
    }
    int64_t lag_msgs = judge_lag(model, mirror, &lag_ns, &is_at_least);
    return mirror->limits.lag_critical > 0 ? lag_msgs >= mirror->limits.lag_critical
                                           : model->lag_warn_ns > 0 && lag_ns > model->lag_warn_ns;
}

/* A mirror that refuses a message stays in contact, and seems only a few messages behind. */
static bool is_stuck(const struct model *model, const struct mirror_row *mirror)
{
    const struct stream_row *copy = &model->streams[mirror->stream];
    const struct stream_row *origin = &model->streams[mirror->origin];
    bool is_at_least = false;
    int64_t lag_ns = 0;
    if (mirror->state == MIRROR_LAST_KNOWN || mirror->state == MIRROR_ASLEEP ||
        mirror->is_partial || copy->traits.is_queue_copy || origin->msgs <= 0 ||
        judge_lag(model, mirror, &lag_ns, &is_at_least) <= 0) {
        return false;
    }
    bool is_idle =
        origin->last_ts_ns > 0 && wide_minus(model_at_ns(model), origin->last_ts_ns) > STUCK_NS;
    int64_t moved_ns = history_time_of(&copy->history, copy->last_seq, &is_at_least);
    return (lag_ns > STUCK_NS || is_idle) &&
           copy->sample_mono_ns - moved_ns >= (is_at_least ? model->interval_ns : STUCK_NS);
}

static bool is_full(const struct stream_row *copy, int64_t max_msgs, int64_t max_bytes)
{
    bool has_all_messages = max_msgs > 0 && copy->msgs >= max_msgs;
    bool has_most_bytes = max_bytes > 0 && copy->bytes > max_bytes - max_bytes / 4;
    return has_all_messages || has_most_bytes;
}

/* False only if find_refusal() would find nothing. Thousands of mirrors can be stuck at once, so this parses nothing. */
static bool may_refuse(const struct stream_row *copy, const struct stream_row *origin)
{
    const struct stream_traits *own = &copy->traits, *its = &origin->traits;
    if (copy->raw_config == NULL || origin->raw_config == NULL) {
        return false;
    }
    if (!own->is_known || !its->is_known || is_full(copy, own->max_msgs, own->max_bytes)) {
        return true;
    }
    bool takes_smaller_messages =
        own->max_msg_bytes > 0 &&
        (its->max_msg_bytes == 0 || its->max_msg_bytes > own->max_msg_bytes);
    bool lacks_rollups = its->has_rollups && !own->has_rollups;
    bool lacks_ttls = its->has_ttls && !own->has_ttls;
    if (takes_smaller_messages || lacks_rollups || lacks_ttls) {
        return true;
    }
    return strstr(origin->raw_config, "allow_msg_schedules") != NULL;
}

/* What in a stuck mirror's config refuses a message of its origin; NULL if nothing is known to. */
static const char *find_refusal(const struct model *model, const struct mirror_row *mirror)
{
    const struct stream_row *row = &model->streams[mirror->stream];
    const struct stream_config copy = stream_config_of_text(row->raw_config);
    const struct stream_config origin =
        stream_config_of_text(model->streams[mirror->origin].raw_config);
    if (copy.raw.length == 0 || origin.raw.length == 0) {
        return NULL;
    }
    if (copy.discards_new &&
        is_full(row, wide_signed(copy.max_msgs), wide_signed(copy.max_bytes))) {
        return "it is stuck, and full with discard new: delete it, and create it with higher "
               "limits";
    }
    if (origin.allow_rollup_hdrs && !copy.allow_rollup_hdrs) {
        return "it is stuck, probably on a roll-up: set its allow_rollup_hdrs";
    }
    if (copy.max_msg_size > 0 &&
        (origin.max_msg_size == 0 || origin.max_msg_size > copy.max_msg_size)) {
        return "it is stuck, probably on a large message: raise its max_msg_size";
    }
    if (origin.allow_msg_schedules) {
        return "it is stuck, probably on a schedule, which mirrors before nats-server 2.15 refuse";
    }
    if (origin.allow_msg_ttl && !copy.allow_msg_ttl) {
        return "it is stuck, probably on a message with a TTL: set its allow_msg_ttl";
    }
    return NULL;
}

/* A problem that needs an operator; NULL none. */
static const char *mirror_problem(const struct model *model, const struct mirror_row *mirror,
                                  bool is_waking)
{
    bool is_deleted = model->streams[mirror->stream].gone_mono_ns != NEVER;
    if (mirror->error != NULL && (is_deleted || !is_waking)) {
        return mirror->error;
    }
    switch (is_deleted ? ORIGIN_WHOLE : origin_break_of(model, mirror)) {
    case ORIGIN_RECREATED:
        return "its origin was recreated, and the mirror still has the old stream's messages";
    case ORIGIN_THROWN_BACK:
        return "its origin lost its newest messages, and only the mirror still has them";
    case ORIGIN_WHOLE:
    case ORIGIN_PURGED:
        break;
    }
    const struct stream_row *copy = &model->streams[mirror->stream];
    bool is_suspect = !is_deleted && copy->raw_config != NULL && is_stuck(model, mirror) &&
                      may_refuse(copy, &model->streams[mirror->origin]);
    return is_suspect ? find_refusal(model, mirror) : NULL;
}

static void count_stream(struct stream_count *streams, const char *name)
{
    streams->first = streams->count++ == 0 ? name : streams->first;
}

static bool is_led(const struct stream_row *row)
{
    return row->gone_mono_ns == NEVER && row->is_from_leader && !row->is_past;
}

static bool is_leaderless(const struct model *model, const struct stream_row *row)
{
    return row->region != ROW_NONE && row->gone_mono_ns == NEVER &&
           judge_answers(model, row->region) && judge_has_reported(model, row->region) &&
           !is_led(row);
}

/* A mirror without messages comes first, because its stream can have its writes back at no cost. */
static void count_broken(const struct stream_row *mirror, const struct stream_row *origin,
                         const char *server, struct next_region *region)
{
    if (region->broken.count++ == 0 || (mirror->msgs == 0 && !region->is_broken_empty)) {
        region->broken.first = mirror->stream;
        region->broken_server = server;
        region->broken_origin = (struct next_stream_name){origin->account, origin->stream};
        region->is_broken_empty = mirror->msgs == 0;
        region->is_broken_origin_up = is_led(origin);
    }
}

/* A mirror that a nudge can help comes first. Only the origin's leader shows that the origin is back:
 * followers and the observer's saved state still list a stream that was just deleted. */
static void count_asleep(const struct model *model, const struct mirror_row *mirror,
                         struct next_region *region)
{
    bool is_first = region->asleep++ == 0;
    if (!is_first && !region->is_nudge_futile) {
        return;
    }
    region->is_nudge_futile =
        !is_led(&model->streams[mirror->origin]) || plan_obstacle_of_nudge(model, mirror) != NULL;
    if (is_first || !region->is_nudge_futile) {
        region->asleep_name = model->streams[mirror->stream].stream;
    }
}

/* Keep the first deleted origin, and the first mirror that needs an operator. */
static void note_problem(const struct model *model, const struct mirror_row *mirror,
                         const struct next_region *region, struct situation *out)
{
    const struct stream_row *stream = &model->streams[mirror->stream];
    const struct stream_row *origin = &model->streams[mirror->origin];
    if (origin->gone_mono_ns != NEVER && out->orphaned == NULL &&
        stream_life(model, origin) == LIFE_ORPHANED) {
        out->orphaned = origin->stream;
        out->orphaned_region = region;
        out->is_orphan_marked = stream->traits.is_auto;
    }
    /* The advice for a stream without a mirror says more than that one was deleted. */
    bool is_missing = stream->gone_mono_ns != NEVER && out->coverage.bare > 0;
    const char *sickness =
        out->sick == NULL && !is_missing ? mirror_problem(model, mirror, region->asleep > 0) : NULL;
    if (sickness != NULL) {
        out->sick = stream->stream;
        out->sickness = sickness;
        out->is_sick_replaced =
            stream->gone_mono_ns == NEVER && origin_break_of(model, mirror) == ORIGIN_RECREATED;
    }
}

/* Count an origin that has not been failed over. */
static void count_remaining(const struct model *model, uint32_t stream, struct next_region *region)
{
    const struct stream_row *origin = &model->streams[stream];
    if (region->remaining.count == 0) {
        region->remaining_account = origin->account;
    }
    count_stream(&region->remaining, origin->stream);
    if (!saved_config_counts(model, stream)) {
        region->outdated += origin->raw_config != NULL ? 1 : 0;
        region->unconfigured_name =
            region->unconfigured++ == 0 ? origin->stream : region->unconfigured_name;
    }
}

/* Count a mirror for its origin's region. The configured standby is preferred as the target. */
static void count_mirror(const struct model *model, const struct mirror_row *mirror, uint32_t home,
                         uint32_t standby, uint32_t targets[SITUATION_REGIONS],
                         struct situation *out)
{
    const struct stream_row *stream = &model->streams[mirror->stream];
    struct next_region *region = &out->regions[home];
    uint32_t at = stream->region;
    const struct stream_row *origin = &model->streams[mirror->origin];
    if (stream_is_deleted(origin)) { /* no failover brings it back */
        note_problem(model, mirror, region, out);
        return;
    }
    /* Once one mirror was promoted, the origin's other mirrors need no promotion. */
    uint32_t successor = moved_successor_of(model, origin);
    bool is_left_behind =
        (strategy_has_verb(out->strategy, VERB_RECLAIM) || stream_cannot_move(origin)) &&
        (moved_is_left_behind(model, origin) || (region->successor != NULL && moved_stays(origin)));
    bool has_moved =
        is_left_behind || (successor != ROW_NONE && model->streams[successor].region != home);
    if (is_left_behind && !stream_cannot_move(origin) && at == standby && !mirror->is_partial &&
        versions_all_from(model, home, 2, 10, 0) == TRI_YES) {
        count_stream(&region->buckets, origin->stream);
    }
    const char *stopped_on = has_moved ? NULL : stream_broken_by(model, stream);
    if (stopped_on != NULL) {
        count_broken(stream, origin, stopped_on, region);
    }
    if (!has_moved) {
        region->is_only_broken =
            stopped_on != NULL && (region->is_only_broken || !region->has_origins);
        region->has_origins = true;
    }
    if (!has_moved && is_first_away(model, mirror, home)) {
        count_remaining(model, mirror->origin, region);
    }
    if (at < SITUATION_REGIONS) {
        out->regions[at].is_target = true;
        if (targets[home] == ROW_NONE || at == standby) {
            targets[home] = at;
        }
    }
    if (move_copy_origin(stream->stream) != NULL) {
        return; /* a queue's temporary mirror pauses on purpose, and a run deletes it */
    }
    if (out->ignores_blips && mirror->state != MIRROR_CAUGHT_UP && mirror->attention.is_quiet) {
        return;
    }
    if (mirror->state == MIRROR_ASLEEP && !stream->traits.is_queue_copy) {
        count_asleep(model, mirror, region);
    } else if (mirror->state == MIRROR_STALLED || is_mirror_unreported(model, mirror)) {
        region->is_stalled_copy =
            region->stalled == 0 ? stream->traits.is_queue_copy : region->is_stalled_copy;
        region->stalled_name = region->stalled++ == 0 ? stream->stream : region->stalled_name;
    } else if (mirror->state == MIRROR_UNKNOWN && is_leaderless(model, stream) && is_led(origin)) {
        count_stream(&region->leaderless, stream->stream);
    } else if (mirror->state == MIRROR_UNKNOWN &&
               model_age(model, mirror->since.mono_ns) > 2 * MISSES * model->interval_ns) {
        region->unreported_name =
            region->unreported++ == 0 ? stream->stream : region->unreported_name;
    }
    if (is_late(model, mirror)) {
        region->late_name = region->late++ == 0 ? stream->stream : region->late_name;
    }
    note_problem(model, mirror, region, out);
}

static void read_mirrors(const struct model *model, uint32_t standby, struct situation *out)
{
    uint32_t targets[SITUATION_REGIONS];
    for (uint32_t i = 0; i < SITUATION_REGIONS; i++) {
        targets[i] = ROW_NONE;
    }
    for (uint32_t i = 0; i < model->shown_count; i++) {
        const struct mirror_row *mirror = &model->mirrors[model->shown[i]];
        mirrors_read_ahead(model, i);
        const struct stream_row *origin = &model->streams[mirror->origin];
        uint32_t home = stream_stranded_by(model, origin);
        home = home != ROW_NONE && !stream_needs_cancel(model, origin) ? home
                                                                       : stream_home(model, origin);
        if (home < out->region_count && model->streams[mirror->stream].region != home) {
            count_mirror(model, mirror, home, standby, targets, out);
        } else if (home < out->region_count &&
                   (stream_is_deleted(origin) ||
                    origin_break_of(model, mirror) == ORIGIN_RECREATED)) {
            note_problem(model, mirror, &out->regions[home], out); /* no failback takes it along */
        }
    }
    for (uint32_t i = 0; i < out->region_count; i++) {
        struct next_region *region = &out->regions[i];
        region->target_verdict = VERDICT_UNKNOWN;
        region->target_link = LINK_UNKNOWN;
        if (targets[i] < out->region_count) {
            region->target = model->regions[targets[i]].name;
            region->target_link = link_between(model, i, targets[i]);
            region->is_way_quiet = judge_is_link_quiet(model, i, targets[i]);
            region->target_verdict = judge_answers(model, targets[i])
                                         ? model->regions[targets[i]].verdict
                                         : VERDICT_UNKNOWN;
        }
    }
}

/* True unless the servers' versions or a known config rule it out. The plan checks in full. */
static bool can_reclaim(const struct stream_config *config, bool is_from_2_10, bool is_from_2_12)
{
    bool has_sources = config->sources.length > strlen("null"); /* or [] */
    if (has_sources || counters_are_in_memory(config->raw)) {
        return false;
    }
    return is_from_2_10 && (is_from_2_12 || !config->is_in_memory);
}

/* What can still be done about the promoted streams of one region. */
static void read_renamed(const struct model *model, uint32_t region, struct next_region *out)
{
    bool is_from_2_10 = versions_all_from(model, region, 2, 10, 0) == TRI_YES;
    bool is_from_2_12 = versions_all_from(model, region, 2, 12, 0) == TRI_YES;
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->region != region || row->gone_mono_ns != NEVER ||
            moved_successor_of(model, row) == ROW_NONE) {
            continue;
        }
        const struct stream_config config = stream_config_of_text(row->raw_config);
        if (config.removes_acked) {
            count_stream(&out->queues, row->stream);
        }
        if (can_reclaim(&config, is_from_2_10, is_from_2_12)) {
            count_stream(&out->renamed, row->stream);
            out->renamed_queue = config.removes_acked ? row->stream : out->renamed_queue;
        }
    }
}

/* Would the gates of that region set the stream's files aside? */
static bool is_gated(const struct model *model, const struct stream_row *row, uint32_t region)
{
    return view_has_gates(model, region) &&
           !json_is_text(json_span_text(row->raw_config), "storage", "memory");
}

/* An evacuation that drains a stream leaves a whole record, so no folder has anything to add. */
static bool is_whole(const struct model *model, const struct stream_row *row)
{
    struct tail_record record;
    return unrecovered_read_record(model, row, &record) && record.is_reconciled &&
           record.is_imported && tail_record_state(&record) == TAIL_WHOLE;
}

/*
 * No run reconciles the tail mirror of a stream that its owner has deleted. `check` reports it. That of a
 * drained origin was purged before the delete.
 */
static bool awaits_reconcile(const struct model *model, const struct stream_row *tail)
{
    uint32_t at = model_find_stream(model, tail->account, tail_mirror_origin(tail->stream));
    return at != ROW_NONE && !stream_is_deleted(&model->streams[at]) &&
           !unrecovered_was_drained(model, &model->streams[at]);
}

/* Streams that kept their names through a failover, and the tail mirrors that it left. */
static void read_displaced(const struct model *model, struct situation *out)
{
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        uint32_t former = moved_former_region(model, row);
        if (row->stream == NULL || row->region >= out->region_count) {
            continue;
        }
        struct next_region *here = &out->regions[row->region];
        if (row->is_held_tail && row->gone_mono_ns == NEVER && awaits_reconcile(model, row)) {
            count_stream(&here->held, tail_mirror_origin(row->stream));
        }
        if (former >= out->region_count) {
            continue;
        }
        struct next_region *home = &out->regions[former];
        home->successor = here;
        home->successor_at_ns = wide_later(home->successor_at_ns, row->created_ns);
        count_stream(&home->displaced, row->stream);
        if (is_gated(model, row, former) && !is_whole(model, row)) {
            count_stream(&home->set_aside, row->stream);
        }
        uint32_t holder = unrecovered_holder(model, row);
        const struct stream_row *mirror = holder != ROW_NONE ? &model->streams[holder] : NULL;
        /* A mirror that has left was part of a failback or demote, which has waived G48. */
        if (mirror != NULL && mirror->tail_state == TAIL_AWAITS_FOLDERS &&
            !mirror->is_home_retired && mirror->region == row->region) {
            home->unread_config =
                home->unread.count == 0 ? mirror->raw_config : home->unread_config;
            count_stream(&home->unread, row->stream);
        }
        if (stream_copies(model, row) < COPY_ELSEWHERE) {
            here->served = here->serves++ == 0 ? row->stream : here->served;
        }
    }
}

static bool can_have_tail(const struct model *model, const struct stream_row *origin)
{
    TEXT_BUF_IN(consumers, model->alloc);
    strbuf_put_char(&consumers, '[');
    for (uint32_t at = origin->first_consumer; at != ROW_NONE; at = model->consumers[at].next) {
        if (model->consumers[at].raw != NULL) {
            strbuf_put(&consumers, consumers.length > 1 ? "," : "");
            JSON_PUT(&consumers, JSON_RAW("config", model->consumers[at].raw));
        }
    }
    strbuf_put_char(&consumers, ']');
    bool is_from_2_15 = versions_all_from(model, ROW_NONE, 2, 15, 0) == TRI_YES;
    return !consumers.has_failed &&
           tail_mirror_obstacle(json_span_text(origin->raw_config), json_span_buf(&consumers),
                                is_from_2_15 ? "2.15.0" : "2.10.0") == NULL;
}

static bool lacks_tail(const struct model *model, const struct stream_row *origin)
{
    char name[STREAM_NAME_BYTES];
    if (origin->raw_config == NULL || !is_led(origin) || coverage_is_own(origin->stream) ||
        !tail_mirror_name(origin->stream, name)) {
        return false;
    }
    uint32_t tail = model_find_stream(model, origin->account, name);
    return (tail == ROW_NONE || model->streams[tail].gone_mono_ns != NEVER) &&
           !is_gated(model, origin, origin->region) &&
           stream_life(model, origin) == LIFE_PROTECTED && can_have_tail(model, origin);
}

/* Tail mirrors are optional, so one counts as missing only where the deployment uses them. */
static void read_tailless(const struct model *model, struct situation *out)
{
    uint32_t tails = 0;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->sources != NULL && row->gone_mono_ns == NEVER &&
            tail_mirror_origin(row->stream) != NULL) {
            tails++;
        }
    }
    for (uint32_t i = 0; tails > 0 && tails < model->shown_count && i < model->shown_count; i++) {
        const struct mirror_row *mirror = &model->mirrors[model->shown[i]];
        const struct stream_row *origin = &model->streams[mirror->origin];
        if (origin->region < out->region_count && is_first_away(model, mirror, origin->region) &&
            judge_has_reported(model, origin->region) && lacks_tail(model, origin)) {
            count_stream(&out->regions[origin->region].tailless, origin->stream);
        }
    }
}

/* Where the promoted streams are now, and whether they have a copy elsewhere. */
static void read_successors(const struct model *model, struct situation *out)
{
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->stream == NULL || row->successor == NULL || row->gone_mono_ns != NEVER) {
            continue;
        }
        uint32_t promoted = moved_successor_of(model, row);
        uint32_t at = promoted != ROW_NONE ? model->streams[promoted].region : ROW_NONE;
        uint32_t from = stream_region(model, row);
        if (at >= out->region_count || from >= out->region_count || at == from) {
            continue;
        }
        struct next_region *home = &out->regions[from];
        const struct next_stream_name name = {row->account, row->stream};
        if (row->pair.is_accident) {
            home->fenced_accident = row->pair.is_fenced ? name : home->fenced_accident;
            continue;
        }
        home->open_loser = row->pair.subjects_hash != 0 ? name : home->open_loser;
        out->unopened = model->streams[promoted].is_restored ? row->successor : out->unopened;
        struct next_region *successor = &out->regions[at];
        home->successor = successor;
        home->successor_at_ns = wide_later(home->successor_at_ns, row->successor_at_ns);
        if (stream_copies(model, &model->streams[promoted]) < COPY_ELSEWHERE) {
            successor->served = successor->serves++ == 0 ? row->stream : successor->served;
        }
    }
    for (uint32_t i = 0; i < out->region_count; i++) {
        if (out->regions[i].successor != NULL && strategy_has_verb(out->strategy, VERB_RECLAIM)) {
            read_renamed(model, i, &out->regions[i]);
        }
    }
}

/* Count each region's servers: responding, with JetStream, and with JetStream disabled. */
static void read_servers(const struct model *model, struct situation *out)
{
    uint32_t able[SITUATION_REGIONS] = {0};
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name == NULL || row->region >= out->region_count) {
            continue;
        }
        struct next_region *region = &out->regions[row->region];
        region->servers++;
        if (row->state != SERVER_UP) {
            continue;
        }
        region->servers_up++;

        able[row->region] += row->has_jetstream && !row->is_disabled ? 1 : 0;
        if (row->is_disabled) {
            region->disabled_name = region->disabled++ == 0 ? row->name : region->disabled_name;
        }
    }
    for (uint32_t i = 0; i < out->region_count; i++) {
        for (uint32_t t = 0; out->regions[i].target != NULL && t < out->region_count; t++) {
            bool is_it = text_equal(out->regions[i].target, out->regions[t].name);
            bool is_off = is_it && able[t] == 0 && out->regions[t].disabled > 0;
            out->regions[i].is_target_off = out->regions[i].is_target_off || is_off;
            uint32_t servers = out->regions[t].servers;
            bool is_weak = servers >= 3 && able[t] < servers / 2 + 1;
            out->regions[i].is_target_weak = out->regions[i].is_target_weak || (is_it && is_weak);
        }
    }
}

/*
 * Does the record point to no configured region? A change that is still propagating counts, because
 * waiting would not help. For a proxied name only the verdict, which is based on HTTP, shows the
 * target.
 */
static bool is_foreign(const struct model *model, uint32_t index,
                       const struct dns_record_view *view)
{
    const struct dns_row *record = &model->dns[index];
    bool is_spreading = view->verdict == DNS_MIXED && view->basis == DNS_BASIS_DNS &&
                        record->values != NULL && dns_place(record, record->values) == ROW_NONE;
    return view->verdict == DNS_FOREIGN || is_spreading;
}

/* The test of G29. It scans all streams, so it runs only if a record points elsewhere. */
static void read_flip_blocker(const struct model *model, uint32_t home, struct situation *out)
{
    bool is_guessed = writers_are_guessed(model, home);
    for (uint32_t i = 0; i < model->stream_count && out->flip_blocker == NULL; i++) {
        enum writer_state state = writer_state_of(model, i, home, is_guessed);
        if (state == WRITER_MIRROR || state == WRITER_FENCED) {
            out->flip_blocker = model->streams[i].stream;
            out->is_blocker_mirror = state == WRITER_MIRROR;
        }
    }
}

/* Where DNS points, and where it should point. */
static void read_dns(const struct model *model, struct situation *out)
{
    uint32_t home = dns_home(model);
    uint32_t count = view_dns_count(model);
    out->has_dns = count > 0;
    out->dns_home = count > 0 && home < out->region_count ? &out->regions[home] : NULL;
    out->are_users_home = out->dns_home != NULL;
    out->home_endpoint = endpoint_of(model, home);
    view_flip(model, &out->flip);
    for (uint32_t i = 0; i < count; i++) {
        struct dns_record_view record;
        view_dns_record(model, i, &record);
        if (record.verdict == DNS_EMPTY && out->dns_empty == NULL) {
            out->dns_empty = record.name;
        }
        if (is_foreign(model, i, &record) && !record.is_diverted && out->dns_foreign == NULL) {
            out->dns_foreign = record.name;
            out->dns_foreign_values = record.values;
        }
        if (record.is_diverted && out->dns_diverted == NULL) {
            out->dns_diverted = record.name;
        }
        out->dns_unpinned = record.is_unpinned ? record.name : out->dns_unpinned;
        out->is_diversion_guessed = out->is_diversion_guessed || record.may_be_diverted;
        out->has_no_writes = out->has_no_writes || record.has_no_writes == TRI_YES;
        if (record.is_diverted) {
            out->are_users_home = false;
            continue; /* a flip would not change this record */
        }
        out->are_users_home = out->are_users_home && text_equal(out->dns_home->name, record.region);
        /* If the answers disagree, the authoritative servers decide. */
        const char *leads = record.region != NULL ? record.region : record.to;
        bool is_coming = out->dns_home == NULL || text_equal(out->dns_home->name, record.to);
        if (record.to != NULL && is_coming) {
            out->dns_left_ns = wide_later(out->dns_left_ns, record.old_gone_ns);
        }
        for (uint32_t r = 0; leads != NULL && r < out->region_count; r++) {
            struct next_region *region = &out->regions[r];
            if (r != home && !record.is_moving && text_equal(region->name, leads)) {
                region->dns_ttl_s = region->dns_names > 0
                                        ? wide_later(region->dns_ttl_s, record.ttl_s)
                                        : record.ttl_s;
                region->dns_name = region->dns_names++ == 0 ? record.name : region->dns_name;
            }
        }
    }
    if (out->dns_home != NULL && (!out->are_users_home || out->dns_unpinned != NULL)) {
        read_flip_blocker(model, home, out);
    }
}

static void read_region(const struct model *model, uint32_t index, struct role_pair roles,
                        struct next_region *out)
{
    const struct region_row *row = &model->regions[index];
    struct verdict_view verdict;
    uint32_t stream = ROW_NONE;
    out->name = row->name;
    out->role = model_role_of(model, roles, index);
    out->verdict = row->verdict;
    out->reason = row->reason;
    out->is_draining = witness_is_draining(model, index);
    out->login_fault = witness_login_fault(row);
    out->conn_fault = row->conn_mono_ns == NEVER ? row->conn_reason : NULL;
    view_verdict(model, index, &verdict);
    out->hold_left_ns = verdict.hold_left_ns;
    out->clear_left_ns = verdict.clear_left_ns;
    out->was_apart =
        (row->verdict == VERDICT_SUSPECT || row->verdict == VERDICT_UNREACHABLE) && row->was_apart;
    out->has_failed_over = view_has_failed_over(model, index);
    out->is_starting = row->verdict == VERDICT_DEGRADED && row->back_mono_ns != NEVER &&
                       model_age(model, row->back_mono_ns) < START_NS;
    view_fence(model, index, &out->fence);
    view_moved(model, index, &out->moved);
    out->is_gated = moved_is_gated(model, index);
    out->was_drained = moved_was_drained(model, index);
    out->has_only_empty_logs = judge_has_only_empty_logs(model, index);
    out->is_lost = row->is_lost;
    out->is_unseen = row->last_mono_ns == NEVER;
    if (out->moved.displaced > 0 && row->verdict != VERDICT_OK) {
        struct return_view back;
        view_return(model, index, &back);
        out->misplaced = back.misplaced;
    }
    out->keeper = subjects_dissenter(model, index, &stream);
    out->kept = out->keeper != NULL ? model->streams[stream].stream : NULL;
}

/* Is the lock's bucket in a region that responds? Not TRI_NO until all servers have listed their
 * streams. */
static enum tri has_lock(const struct model *model, const char **home)
{
    uint32_t reported = 0;
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (!own_is_lock(row->stream) || row->gone_mono_ns != NEVER || row->region == ROW_NONE) {
            continue;
        }
        if (judge_answers(model, row->region)) {
            return TRI_YES;
        }
        *home = model->regions[row->region].name;
    }
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name == NULL || row->state != SERVER_UP || !row->has_jetstream ||
            row->is_disabled) {
            continue;
        }
        if (row->streams_mono_ns == NEVER) {
            return TRI_UNKNOWN;
        }
        reported++;
    }
    return reported > 0 ? TRI_NO : TRI_UNKNOWN;
}

static void read_fence_run(const struct run_view *run, struct next_region *region)
{
    bool has_fenced = (run->traits & RUN_FENCES_FROM) != 0 && run->state != ACT_REFUSED &&
                      text_equal(run->from, region->name);
    if (has_fenced && (region->fence_run == NULL || strcmp(run->run, region->fence_run) > 0)) {
        region->fence_run = run->run;
    }
}

static const struct next_region *find_region(const struct situation *now, const char *name)
{
    for (uint32_t i = 0; i < now->region_count; i++) {
        if (text_equal(now->regions[i].name, name)) {
            return &now->regions[i];
        }
    }
    return NULL;
}

/* After read_runs(). A failover is finished without its old region, or by a reclaim once that is back. */
static void read_unfinished(struct situation *out)
{
    const struct alarm_view *alarm = &out->alarms.first[ALARM_UNFINISHED];
    const struct next_region *from = find_region(out, alarm->from);
    const struct next_region *to = find_region(out, alarm->region);
    unsigned verb = 0;
    if (from == NULL || !next_region_is_up(to) ||
        !name_value(&names_plan_verb, alarm->verb, &verb)) {
        return;
    }
    bool is_silent = from->verdict == VERDICT_DOWN || from->verdict == VERDICT_SUSPECT ||
                     from->verdict == VERDICT_UNKNOWN;
    verb = verb == VERB_EVACUATE && is_silent ? VERB_FAILOVER : verb;
    if (verb != VERB_FAILOVER && verb != VERB_RECLAIM) {
        out->unfinished.region = next_region_is_up(from) ? to : NULL;
        out->unfinished.run = out->obstacle.text == NULL ? out->open_run : NULL;
        out->unfinished.verb = name_of(&names_plan_verb, verb);
    } else if (is_silent || (next_region_is_up(from) && from->moved.state != MOVED_UNSERVED)) {
        out->unfinished.region = to;
        out->unfinished.run = is_silent && out->obstacle.text == NULL ? out->open_failover : NULL;
        out->unfinished.verb = is_silent ? name_of(&names_plan_verb, verb) : "reclaim";
    }
}

/* Only a run's record shows that a fenced origin's mirror is gone, and was not promoted. */
static void read_snapshots(const struct model *model, struct situation *out)
{
    for (uint32_t i = 0; i < model->move_count; i++) {
        const struct move_row *move = &model->moves[i];
        const char *account = view_account_name(model, move->account_key);
        uint32_t from = model_find_region(model, move->from);
        uint32_t to = model_find_region(model, move->to);
        if (account == NULL || !model_is_name(move->mirror) || from >= out->region_count ||
            to == ROW_NONE || !judge_answers(model, to) || !judge_has_reported(model, to)) {
            continue;
        }
        uint32_t origin = model_find_stream_in(model, from, account, move->stream);
        uint32_t mirror = model_find_stream_in(model, to, account, move->mirror);
        if (origin == ROW_NONE || model->streams[origin].region != from) {
            continue;
        }
        const struct stream_row *row = &model->streams[origin];
        const struct life_evidence evidence = {
            stream_last_role(model, row),
            mirror != ROW_NONE ? stream_last_role(model, &model->streams[mirror])
                               : STREAM_IS_ABSENT,
            0};
        if (life_state_of(&evidence) == LIFE_IN_SNAPSHOT &&
            life_next(out->strategy, VERB_UNFENCE, LIFE_IN_SNAPSHOT) != NULL) {
            out->regions[from].in_snapshot = (struct next_stream_name){row->account, row->stream};
        }
    }
}

static void read_obstacle(const struct model *model, enum run_place place,
                          const struct run_view *run, struct situation *out)
{
    for (uint32_t i = 0; run->has_failed_again && run->for_ns < RETRY_NS && i < run->known; i++) {
        struct run_step_view step;
        view_run_step(model, place, i, &step);
        if (step.state != ACT_STEP_DONE && step.text != NULL && step.text[0] != '\0') {
            out->obstacle.step = step.id;
            out->obstacle.text = step.text;
            out->obstacle.left_ns = RETRY_NS - run->for_ns;
            return;
        }
    }
}

static bool is_reconciled(const struct model *model)
{
    struct run_view last;
    struct incident_view incident;
    if (view_last_run(model, &last) && last.state == ACT_DONE &&
        (last.traits & RUN_RECONCILES) != 0) {
        return true;
    }
    return view_incident(model, &incident) &&
           (incident.stages[STAGE_RECONCILED].state == STAGE_DONE ||
            incident.stages[STAGE_RECONCILED].state == STAGE_PARTIAL);
}

static void read_run(const struct model *model, const struct run_view *run, struct situation *out)
{
    bool has_fenced = (run->traits & RUN_ONLY_FENCES) != 0 && run->state == ACT_DONE;
    for (uint32_t i = 0; i < out->region_count; i++) {
        struct next_region *region = &out->regions[i];
        bool is_in_outage = run->for_ns < model_age(model, model->regions[i].last_mono_ns);
        if (has_fenced && is_in_outage && text_equal(run->from, region->name)) {
            region->is_fenced = true;
        }
        read_fence_run(run, region);
    }
    if (run->is_overdue && !run->is_lost) {
        out->overdue_verb = run->verb != NULL ? run->verb : "run";
        out->overdue_left_ns = RUN_LOST_NS - run->contact_ns;
    }
}

static void read_stopped_run(const struct model *model, enum run_place place,
                             const struct run_view *run, struct situation *out)
{
    const struct next_region *from = find_region(out, run->from), *to = find_region(out, run->to);
    bool is_live_move = (run->traits & RUN_MOVES_LIVE) != 0;
    bool is_back_with_streams = next_region_is_up(from) && from->successor == NULL;
    /* A move needs both regions. While either is lost, a failover is the way on. */
    bool can_move =
        (from == NULL || next_region_is_up(from)) && (to == NULL || next_region_is_up(to));
    out->open_run = is_live_move && can_move ? run->run : NULL;
    out->stopped = *run;
    if (run->except == NULL) {
        read_obstacle(model, place, run, out);
    }
    /* An evacuation's plan has no rescue, and waits for its origins. */
    bool has_lost_region = text_equal(run->verb, name_of(&names_plan_verb, VERB_EVACUATE)) &&
                           from != NULL && from->verdict == VERDICT_DOWN;
    out->open_failover = is_live_move || is_back_with_streams || has_lost_region ? NULL : run->run;
}

/* Only the newest run that changes the writer can be resumed, if it stopped. A later run makes the
 * plans of earlier ones obsolete. */
static void read_runs(const struct model *model, struct situation *out)
{
    struct run_view runs[RUN_PLACES];
    const struct run_view *newest = NULL;
    out->is_reconciled = is_reconciled(model);
    view_runs(model, runs);
    for (const struct run_view *run = runs; run < runs + RUN_PLACES; run++) {
        if (run->run == NULL) {
            continue;
        }
        read_run(model, run, out);
        bool is_newer = newest == NULL || run->begun_at_ns > newest->begun_at_ns;
        newest = is_newer && (run->traits & RUN_CHANGES_WRITER) != 0 ? run : newest;
    }
    if (newest == NULL) {
        return;
    }
    if (newest->state == ACT_DONE &&
        text_equal(newest->verb, name_of(&names_plan_verb, VERB_SWITCHOVER))) {
        out->switched_to = newest->to;
    }
    if ((newest->state == ACT_STOPPED || newest->is_lost) && newest->for_ns < OPEN_NS) {
        read_stopped_run(model, (enum run_place)(newest - runs), newest, out);
    }
}

/* This parses every config, so it waits for an outage. */
static void read_misplaced(const struct model *model, uint32_t region, struct next_region *out)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (stream_sent_to(model, row) == region && stream_needs_cancel(model, row) &&
            !coverage_is_own(row->stream)) {
            count_stream(&out->misplaced_moves, row->stream);
        }
    }
}

static void read_unmirrored(const struct model *model, uint32_t region, struct next_region *out)
{
    bool has_accounts = out->successor != NULL && view_has_several_accounts(model);
    for (uint32_t i = 0; out->successor != NULL && i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (!service_depends_on(row, region) ||
            !service_can_create_empty(model, i, out->successor->name)) {
            continue;
        }
        if (out->unmirrored < NEXT_EMPTIES) {
            out->unmirrored_names[out->unmirrored] =
                (struct next_stream_name){has_accounts ? row->account : NULL, row->stream};
        }
        out->unmirrored++;
    }
}

static void read_paused(const struct model *model, uint32_t region, struct next_region *out)
{
    const struct evt_kube_managed *nack = view_kube_nack(model, region);
    const struct evt_kube_app *app = NULL;
    bool is_in_sync = true;
    for (size_t at = 0; (app = view_kube_next_gitops(model, &at)) != NULL;) {
        if (app->is_paused && !app->is_automated && app->ref.kind != KUBE_APPLICATION_SET &&
            view_kube_destination(model, app) == region) {
            out->paused++;
            is_in_sync =
                is_in_sync && app->ref.kind == KUBE_APPLICATION && text_equal(app->sync, "Synced");
        }
    }
    bool has_nack = nack != NULL && nack->is_paused;
    out->paused += has_nack ? 1 : 0;
    out->may_resume = !has_nack && (is_in_sync || out->role == ROLE_STANDBY);
}

static void read_quorum(const struct model *model, struct role_pair roles, struct situation *out)
{
    struct quorum_advice advice;
    view_quorum_advice(model, &advice);
    out->is_account_only = !model_has_system_account(model);
    out->has_rescue = out->is_account_only ? TRI_UNKNOWN : advice.has_rescue;
    out->has_quorum = model->meta.has_quorum;
    view_rescue(model, &out->rescue);
    out->has_lock = has_lock(model, &out->lock_home);
    out->alive = model->meta.alive;
    out->size = model->meta.size;
    out->quorum = model->meta.quorum;
    out->silent_peers = model->meta.is_alive_counted ? 0 : out->size - out->alive;
    uint32_t leader = model->meta.leader;
    out->leader_region =
        leader != ROW_NONE ? model->regions[model->servers[leader].region].name : NULL;
    out->survives_primary =
        roles.primary != ROW_NONE ? judge_survives(model, roles.primary) : TRI_UNKNOWN;
}

static const char *find_awaited(const struct model *model, uint32_t region)
{
    uint32_t server = judge_awaited_server(model);
    return server != ROW_NONE && model->servers[server].region == region
               ? model->servers[server].name
               : NULL;
}

/* The rules read the states behind the instant kinds themselves, unless only the observer has found one. */
static void read_problem(const struct model *model, struct situation *out)
{
    struct problem_list list;
    if (model->problem_count == 0) {
        return;
    }
    view_problems(model, &list);
    ways_read(&list, out);
    for (size_t i = 0; i < list.count && out->dns_home != NULL; i++) {
        out->is_home_clearing |= list.at[i].kind == &problem_endpoint &&
                                 text_equal(list.at[i].subject, out->dns_home->name);
    }
    for (const struct problem *one = list.at; one < list.at + list.shown; one++) {
        if ((!one->kind->is_instant || one->is_shared) &&
            (one->severity == SEV_CRIT || one->remedy[0] != '\0')) {
            out->problem = *one;
            return;
        }
    }
}

static void read_situation(const struct model *model, struct situation *out)
{
    out->model = model;
    out->strategy = model_strategy(model);
    out->region_count =
        model->region_count < SITUATION_REGIONS ? model->region_count : SITUATION_REGIONS;
    struct session_view session;
    view_session(model, &session);
    struct observer_view observer;
    view_observer(model, &observer);
    out->is_unobserved = observer.state != OBSERVER_ALIVE || observer.age_ns > OBSERVER_LATE_NS;
    out->dead_observer = observer.state == OBSERVER_OLD ? observer.host : NULL;
    out->is_refilling = witness_is_refilling(model);
    out->is_link_blind = session.own_link == VERDICT_BLIND;
    out->is_blind = out->is_link_blind || judge_is_deaf(model);
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        out->has_jetstream = out->has_jetstream || (row->name != NULL && row->has_jetstream);
    }
    const struct role_pair roles = model_roles(model);
    for (uint32_t i = 0; i < out->region_count; i++) {
        read_region(model, i, roles, &out->regions[i]);
        out->regions[i].awaited = find_awaited(model, i);
        out->is_blind = out->is_blind || out->regions[i].verdict == VERDICT_BLIND;
    }
    read_successors(model, out);
    view_coverage(model, &out->coverage);
    out->stranded = pairs_find_stranded(model);
    read_mirrors(model, roles.standby, out);
    read_displaced(model, out);
    if (strategy_erases_origins(out->strategy)) {
        read_tailless(model, out);
    }
    view_alarms(model, &out->alarms);
    view_service(model, &out->alarms, &out->service);
    view_last_check(model, &out->check);
    (void)view_congested_link(model, &out->congested);
    read_dns(model, out);
    read_runs(model, out);
    read_unfinished(out);
    read_snapshots(model, out);
    struct acting_view acting;
    view_acting(model, &acting);
    text_copy(out->acting, sizeof(out->acting), acting.is_acting ? acting.brief : "");
    out->is_acting_briefly = acting.is_acting && !acting.hides_advice;
    read_servers(model, out);
    for (uint32_t i = 0; i < out->region_count; i++) {
        /* This scans all mirrors. For other regions, it is computed only if the step names them. */
        if (out->regions[i].has_origins && out->regions[i].verdict == VERDICT_DOWN) {
            view_total_loss(model, i, &out->regions[i].loss);
        }
        if (out->regions[i].verdict == VERDICT_DOWN) {
            read_misplaced(model, i, &out->regions[i]);
            read_unmirrored(model, i, &out->regions[i]);
        } else if (view_kube_config(model) != NULL) {
            read_paused(model, i, &out->regions[i]);
        }
    }
    read_quorum(model, roles, out);
    read_problem(model, out);
}

void situation_read(const struct model *model, struct situation *out)
{
    memset(out, 0, sizeof(*out));
    read_situation(model, out);
}

void situation_read_news(const struct model *model, struct situation *out)
{
    memset(out, 0, sizeof(*out));
    out->ignores_blips = true;
    read_situation(model, out);
    for (uint32_t i = 0; i < out->region_count; i++) {
        if (view_blip(model, out->regions[i].name) != BLIP_NONE) {
            out->regions[i].verdict = VERDICT_OK;
        }
    }
    out->silent_peers = model->meta.attention.is_quiet ? 0 : out->silent_peers;
}

void preview_choose(const struct model *model, struct next_view *out)
{
    struct situation now;
    situation_read(model, &now);
    topology_next_step(model, &now, out);
}

void view_next(const struct model *model, struct next_view *out)
{
    preview_choose(model, out);
    next_apply_preview(model, out);
}
