/*
 * judge_mirror.c - a mirror's state and true lag.
 *
 * Why:   the server's `lag` is the one at the last message received: 0 while the link is cut,
 *        stalled or the origin is dead. The true lag is the origin's last_seq minus the mirror's,
 *        and in time the age of the oldest message that the mirror lacks.
 * Rules: docs/develop/architecture.md, in this order: UNKNOWN never both sampled; LAST KNOWN no origin sample for
 *        three intervals; STALLED contact > 1.5 s; ASLEEP the same while the server's retry backs
 *        off after the origin's return, a restart or a run's step; BEHIND time lag > 1 s; else CAUGHT UP.
 *        What is not known yet is UNKNOWN, never CAUGHT UP. Contact is judged as sampled: its age
 *        between samples is ours, not the mirror's.
 * See:   tests/unit/core/sources/test_model_mirrors.c
 */
#include "core/health/recovery/moved.h"
#include "core/health/regions/witness_impl.h"
#include "core/health/restarts.h"
#include "core/health/run_effects.h"
#include "core/health/stream_life.h"
#include "core/model/model_impl.h"
#include "farshore/core/util/wide.h"
#include "mirror_severity.h"
#include "shortfall.h"

#define CONNECTING_NS (10 * NS_PER_S) /* for a new mirror to reach its origin */
#define RESTART_NS (30 * NS_PER_S)

/* Interpolate a mirror's sequence between its last two samples. It is rounded up, or each message
 * of a slow stream would count as missing for one round. */
static uint64_t seq_between(const struct stream_row *row, int64_t mono_ns)
{
    bool is_between = row->prev_mono_ns != NEVER && mono_ns < row->sample_mono_ns &&
                      row->prev_seq <= row->last_seq;
    if (!is_between) {
        return row->last_seq;
    }
    if (mono_ns <= row->prev_mono_ns) {
        return row->prev_seq;
    }
    uint64_t span = (uint64_t)(row->sample_mono_ns - row->prev_mono_ns);
    return row->prev_seq + wide_mul_div((uint64_t)(mono_ns - row->prev_mono_ns),
                                        row->last_seq - row->prev_seq, span, span - 1);
}

/*
 * The true lag in messages and in time, at the older of the two samples.
 *
 * The newer sample is interpolated back to that time. Otherwise the gap between the two responses
 * would make a fast stream look behind, or caught up.
 */
int64_t judge_lag(const struct model *model, const struct mirror_row *row, int64_t *lag_ns,
                  bool *is_at_least)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    *lag_ns = 0;
    *is_at_least = false;
    if (row->is_partial && (row->report_mono_ns == NEVER || row->lag <= 0)) {
        return 0; /* a filtered mirror advances only on a matching message */
    }
    int64_t then = mirror->sample_mono_ns < origin->sample_mono_ns ? mirror->sample_mono_ns
                                                                   : origin->sample_mono_ns;
    bool has_history = origin->history.count > 0;
    /* A follower's sample is not in the history. It is used only while the origin has no leader. */
    uint64_t target = has_history && origin->is_from_leader && then < origin->sample_mono_ns
                          ? history_seq_at(&origin->history, then)
                          : origin->last_seq;
    uint64_t reached = seq_between(mirror, then);
    if (reached >= target || shortfall_reached_seq(model, row) > mirror->last_seq) {
        return 0;
    }
    if (!has_history) {
        *is_at_least = true;
    } else {
        int64_t passed = history_time_of_next(&origin->history, reached, is_at_least);
        *lag_ns = then > passed ? then - passed : 0;
    }
    if (*is_at_least && origin->last_ts_ns > 0 && mirror->last_ts_ns > 0) {
        /* A mirror preserves its origin's timestamps, so the two are comparable. */
        int64_t apart_ns = wide_add(origin->last_ts_ns, -mirror->last_ts_ns);
        *lag_ns = apart_ns > *lag_ns ? apart_ns : *lag_ns;
    }
    if (*is_at_least && mirror->traits.is_queue_copy && origin->last_ts_ns > 0) {
        /* It has no timestamps, but it lacks the origin's last job. */
        *lag_ns = wide_later(*lag_ns,
                             wide_minus(model->at_ns - model_age(model, then), origin->last_ts_ns));
    }
    /* It has caught up since. A jump over a gap of sequences would otherwise look like a long lag. */
    if (mirror->last_seq >= target && *lag_ns > mirror->sample_mono_ns - then) {
        *lag_ns = mirror->sample_mono_ns - then;
        *is_at_least = false;
    }
    return row->is_partial ? row->lag : wide_signed(target - reached);
}

static bool is_origin_silent(const struct model *model, const struct stream_row *origin)
{
    int64_t interval = judge_streams_interval(model, origin->region);
    return !witness_is_within(model, witness_since_refill(model, origin->sample_mono_ns),
                              MISSES * interval);
}

/* When a server of either region came back from a restart with which the mirror's contact ended; NEVER. */
static int64_t find_restart(const struct model *model, const struct mirror_row *row)
{
    int64_t back_mono_ns = NEVER;
    if (row->contact_mono_ns <= model->begun_mono_ns) {
        return NEVER;
    }
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        bool is_on_route = server->region == model->streams[row->origin].region ||
                           server->region == model->streams[row->stream].region;
        if (server->name != NULL && server->state == SERVER_UP && is_on_route &&
            server->since.mono_ns < row->contact_mono_ns + RESTART_NS) {
            back_mono_ns = wide_later(back_mono_ns, server->since.mono_ns);
        }
    }
    return back_mono_ns;
}

/* True if the mirror may still be in back-off: no contact since the origin, its link or a server returned. */
static bool is_just_back(const struct model *model, const struct mirror_row *row)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    const struct link_row *links[] = {model_find_link(model, origin->region, mirror->region),
                                      model_find_link(model, mirror->region, origin->region)};
    for (size_t i = 0; i < 2; i++) {
        if (links[i] != NULL && links[i]->state != LINK_UP) {
            return false;
        }
    }
    int64_t back_mono_ns =
        wide_later(row->gap_end_mono_ns, judge_back_ns(model, origin->region, mirror->region));
    back_mono_ns = wide_later(back_mono_ns, find_restart(model, row));
    return model_age(model, back_mono_ns) < ASLEEP_NS && row->contact_mono_ns < back_mono_ns &&
           !judge_is_link_quiet(model, origin->region, mirror->region);
}

static bool is_silent_too_long(const struct model *model, const struct mirror_row *row)
{
    int64_t since_ns = row->contact_mono_ns != NEVER ? row->contact_mono_ns : row->since.mono_ns;
    return model_age(model, since_ns) > RUN_STALL_MOST_NS;
}

/* True if a rolling restart or a run explains why the mirror, which was not STALLED before, has no contact. */
static bool is_interrupted(const struct model *model, const struct mirror_row *row)
{
    uint32_t region = model->streams[row->stream].region;
    uint32_t origin_region = model->streams[row->origin].region;
    const struct link_row *link = model_find_link(model, region, origin_region);
    if (row->state == MIRROR_STALLED || (link != NULL && link->state == LINK_DOWN) ||
        is_silent_too_long(model, row)) {
        return false;
    }
    return region_is_restarting(model, region, ASLEEP_NS) ||
           region_is_restarting(model, origin_region, ASLEEP_NS) ||
           run_explains(model, EFFECT_MIRROR_STATE, row->stream);
}

/* True if the origin's numbers were just handed over and our first sample is still due. */
static bool awaits_first_sample(const struct model *model, const struct stream_row *origin)
{
    const struct region_row *region =
        origin->region != ROW_NONE ? &model->regions[origin->region] : NULL;
    return origin->is_past && origin->gone_mono_ns == NEVER &&
           (region == NULL || !judge_is_dying(region)) &&
           model_age(model, origin->past_mono_ns) <= MISSES * model->interval_ns;
}

/* Time without contact to the origin, at the last report. A new leader resets `active`. */
static int64_t silence_of(const struct mirror_row *row)
{
    if (row->active_ns >= 0) {
        return row->active_ns;
    }
    return row->contact_mono_ns != NEVER ? row->report_mono_ns - row->contact_mono_ns : INT64_MAX;
}

/* *lag is set only if the state depends on it. */
/* A run that reclaims a name has just created this mirror, and the servers set up many at a time. */
static bool is_connecting(const struct model *model, const struct mirror_row *row, int64_t interval)
{
    const struct stream_row *origin = &model->streams[row->origin];
    bool is_of_run = origin->former_region != NULL && moved_is_reclaiming(model, origin->region);
    int64_t grace_ns = is_of_run ? wide_later(CONNECTING_NS, MISSES * interval) : MISSES * interval;
    return (origin->is_interim || is_of_run) && row->contact_mono_ns == NEVER &&
           row->state == MIRROR_UNKNOWN && model_age(model, row->since.mono_ns) <= grace_ns;
}

static enum mirror_state state_of_mirror(const struct model *model, const struct mirror_row *row)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    int64_t lag_ns = 0;
    bool is_at_least = false;
    if (mirror->gone_mono_ns != NEVER) {
        return MIRROR_LAST_KNOWN; /* deleted: what it held is all that is known */
    }
    if (mirror->sample_mono_ns == NEVER || origin->sample_mono_ns == NEVER ||
        awaits_first_sample(model, origin)) {
        return MIRROR_UNKNOWN;
    }
    int64_t interval = judge_streams_interval(model, mirror->region);
    if (is_origin_silent(model, origin) ||
        !witness_is_within(model, witness_since_refill(model, mirror->sample_mono_ns),
                           MISSES * interval)) {
        return MIRROR_LAST_KNOWN;
    }
    if (row->report_mono_ns == NEVER) {
        return MIRROR_UNKNOWN; /* its leader has not reported on contact yet */
    }
    if (is_connecting(model, row, interval)) {
        return MIRROR_UNKNOWN;
    }
    /* If the leader stops reporting while replicas continue, assume that it has no contact. */
    bool is_unreported = model_age(model, row->report_mono_ns) > MISSES * interval;
    if (silence_of(row) > CONTACT_STALLED_NS || is_unreported) {
        bool backs_off = !mirror->traits.is_queue_copy && is_just_back(model, row);
        return backs_off || is_interrupted(model, row) ? MIRROR_ASLEEP : MIRROR_STALLED;
    }
    int64_t lag = judge_lag(model, row, &lag_ns, &is_at_least);
    /* The observer learns of an idle queue's new job only from a poll. */
    int64_t usual_ns = LAG_BEHIND_NS + (mirror->traits.is_queue_copy ? 2 * interval : 0);
    if (lag > 0 && is_at_least && lag_ns <= usual_ns) {
        return MIRROR_UNKNOWN; /* behind since before we started; the time lag is not known yet */
    }
    return lag_ns > usual_ns ? MIRROR_BEHIND : MIRROR_CAUGHT_UP;
}

/*
 * A mirror stalls when its origin is deleted, and is then only last known. Two polls show the deletion, and one line
 * reports it. So either state is logged once the origin was seen again, or the polls have had the time to miss it.
 */
static bool is_withheld(const struct model *model, const struct mirror_row *row)
{
    const struct stream_row *origin = &model->streams[row->origin];
    if (origin->region == ROW_NONE) {
        return false;
    }
    int64_t interval = judge_streams_interval(model, origin->region);
    return row->is_hidden || stream_is_deleted(origin) ||
           ((row->state == MIRROR_STALLED || row->state == MIRROR_LAST_KNOWN) &&
            origin->seen_mono_ns < row->since.mono_ns - interval / 2 &&
            model->regions[origin->region].verdict == VERDICT_OK &&
            model_age(model, row->since.mono_ns) < MISSES * interval);
}

static bool is_in_dying_region(const struct model *model, uint32_t stream)
{
    uint32_t region = model->streams[stream].region;
    return region != ROW_NONE && judge_is_dying(&model->regions[region]);
}

enum severity mirror_severity(const struct model *model, const struct mirror_row *row)
{
    enum severity severity = severity_of_mirror(row->state);
    bool is_brief = severity == SEV_CRIT && row->attention.is_quiet &&
                    !is_in_dying_region(model, row->origin) &&
                    !is_in_dying_region(model, row->stream);
    return is_brief ? SEV_WARN : severity;
}

/* A warning that a process finds at its start may be hours old, but not after such a first report. */
static bool starts_in_contact(const struct mirror_row *row, enum mirror_state state)
{
    return state == MIRROR_CAUGHT_UP ||
           (state == MIRROR_STALLED && silence_of(row) <= 2 * CONTACT_STALLED_NS);
}

void judge_mirror(struct model *model, uint32_t mirror)
{
    struct mirror_row *row = &model->mirrors[mirror];
    if (row->is_gone) {
        return; /* it is not shown, so its changes are not logged */
    }
    shortfall_remember(model, row);
    enum mirror_state state = state_of_mirror(model, row);
    enum mirror_state logged =
        row->logged_state != 0 ? (enum mirror_state)(row->logged_state - 1) : row->state;
    bool has_changed = state != row->state;
    if (has_changed) {
        row->attention.is_quiet |= row->state == MIRROR_UNKNOWN && starts_in_contact(row, state);
        row->state = state;
        model_begin_since(model, &row->since);
    }
    row->logged_state = state != logged && is_withheld(model, row) ? (uint8_t)(logged + 1) : 0;
    if (state == logged || row->logged_state != 0) {
        model->changes += has_changed ? 1 : 0;
        model->revision += has_changed ? 1 : 0;
        return;
    }
    struct change_row *line =
        CHANGE_OF(model, TOPIC_MIRROR_STATE, mirror_severity(model, row), "mirror ",
                  model->streams[row->stream].stream, "  ", name_of(&names_mirror_state, logged),
                  " -> ", name_of(&names_mirror_state, state));
    run_effect_note(model, line, EFFECT_MIRROR_STATE, row->stream);
}

void judge_mirror_attention(struct model *model, uint32_t mirror)
{
    struct mirror_row *row = &model->mirrors[mirror];
    bool has_warning = !row->is_gone && !row->is_hidden && row->state != MIRROR_CAUGHT_UP;
    bool is_intended = has_warning && model_age(model, row->since.mono_ns) <= RUN_STALL_MOST_NS &&
                       !is_silent_too_long(model, row) &&
                       run_explains(model, EFFECT_MIRROR_STATE, row->stream);
    enum severity before = mirror_severity(model, row);
    attention_update(&row->attention, model->mono_ns, has_warning && !is_intended);
    bool is_logged = row->logged_state == 0 && model->streams[row->stream].gone_mono_ns == NEVER;
    if (is_logged && mirror_severity(model, row) > before) {
        (void)CHANGE_OF(model, TOPIC_MIRROR, SEV_CRIT, "mirror ",
                        model->streams[row->stream].stream, "  is still ",
                        name_of(&names_mirror_state, row->state));
    }
}
