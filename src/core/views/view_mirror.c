/*
 * view_mirror.c - a mirror's lag, contact, holes and limits.
 *
 * See:   loss.c for what a promotion would lose
 */
#include "farshore/core/views/view_mirror.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/health/loss/loss.h"
#include "core/health/mirrors/mirror_severity.h"
#include "core/health/mirrors/origin_break.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_stream_state.h"
#include "farshore/core/views/view_streams.h"

#define RATE_WINDOW_NS (5 * NS_PER_S)

size_t view_mirrors(const struct model *model)
{
    return model->shown_count;
}

enum mirror_state view_mirror_state(const struct model *model, size_t index)
{
    return model->mirrors[model->shown[index]].state;
}

static struct value value_at(const struct model *model, int64_t number, int64_t mono_ns,
                             bool is_live)
{
    if (mono_ns == NEVER) {
        return (struct value){.number = 0, .age_ns = -1, .trust = TRUST_UNKNOWN};
    }
    return (struct value){.number = number,
                          .age_ns = model->mono_ns - mono_ns,
                          .trust = is_live ? TRUST_OK : TRUST_LAST_KNOWN};
}

static bool is_measured(const struct mirror_row *row)
{
    return row->state != MIRROR_LAST_KNOWN && row->state != MIRROR_UNKNOWN;
}

/* The older of the two samples; NEVER unless both exist. */
static int64_t sampled_mono_ns(const struct model *model, const struct mirror_row *row)
{
    int64_t mirror_ns = model->streams[row->stream].sample_mono_ns;
    int64_t origin_ns = model->streams[row->origin].sample_mono_ns;
    return mirror_ns == NEVER || origin_ns == NEVER ? NEVER
           : origin_ns < mirror_ns                  ? origin_ns
                                                    : mirror_ns;
}

void view_mirror_brief(const struct model *model, size_t mirror_index, struct mirror_brief *out)
{
    const struct mirror_row *row = &model->mirrors[model->shown[mirror_index]];
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    *out = (struct mirror_brief){
        .account = mirror->account,
        .stream = mirror->stream,
        .origin = origin->stream,
        .region = mirror->region != ROW_NONE ? model->regions[mirror->region].name : NULL,
        .stream_index = row->stream,
        .state = row->state,
        .severity = mirror_severity(model, row),
        .is_healthy = row->state == MIRROR_CAUGHT_UP && !origin->is_unprotected &&
                      loss_of_holes(model, row) <= 0};
}

static void view_lag(const struct model *model, const struct mirror_row *row,
                     struct mirror_view *out)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    bool is_live = is_measured(row);
    int64_t older = sampled_mono_ns(model, row);
    int64_t lag_ns = 0;
    int64_t lag = older != NEVER ? judge_lag(model, row, &lag_ns, &out->is_lag_at_least) : 0;
    out->lag_msgs = value_at(model, lag, older, is_live);
    out->lag_ns = value_at(model, lag_ns, older, is_live);
    int64_t holes = loss_of_holes(model, row);
    out->holes = value_at(model, holes, holes >= 0 ? older : NEVER, is_live);
    int64_t copied = wide_minus(
        origin->msgs, wide_minus(wide_signed(origin->last_seq), wide_signed(mirror->last_seq)));
    out->msgs = value_at(model, mirror->traits.is_queue_copy ? copied : mirror->msgs,
                         mirror->sample_mono_ns, is_live);
    out->last_seq = value_at(model, wide_signed(mirror->last_seq), mirror->sample_mono_ns, is_live);
    out->origin_last_seq =
        value_at(model, wide_signed(origin->last_seq), origin->sample_mono_ns, is_live);
    int64_t rate = history_rate(&origin->history, RATE_WINDOW_NS);
    out->rate_per_s = value_at(model, rate, rate >= 0 ? origin->sample_mono_ns : NEVER,
                               is_live && origin->is_from_leader);
}

/* No reply reports a full disk: the mirror just stalls, or its server disables JetStream. */
static const char *hint_of(const struct model *model, const struct mirror_row *row)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    uint32_t up = 0;
    uint32_t disabled = 0;
    if (row->is_partial) {
        return "its filter matches only a part of its origin";
    }
    if (row->state != MIRROR_STALLED && row->state != MIRROR_LAST_KNOWN) {
        return NULL;
    }
    for (uint32_t i = 0; mirror->region != ROW_NONE && i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        bool is_there = server->region == mirror->region && server->state == SERVER_UP;
        up += is_there && !server->is_disabled ? 1 : 0;
        disabled += is_there && server->is_disabled ? 1 : 0;
    }
    if (disabled > 0) {
        return up > 0 ? "JetStream is disabled on some of its servers: disk full?"
                      : "JetStream is disabled on its servers: disk full?";
    }
    const struct link_row *link = model_find_link(model, origin->region, mirror->region);
    bool is_fresh = row->state == MIRROR_STALLED && link != NULL && link->state == LINK_UP;
    if (is_fresh && mirror->traits.is_queue_copy) {
        return "no observer copies the jobs; if one runs, its log says why";
    }
    return is_fresh ? "its origin and the gateway are up: disk full?" : NULL;
}

void view_mirror_lag(const struct model *model, size_t index, struct mirror_view *out)
{
    const struct mirror_row *row = &model->mirrors[model->shown[index]];
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    memset(out, 0, sizeof(*out));
    out->account = mirror->account;
    out->stream = mirror->stream;
    out->origin = origin->stream;
    out->region = mirror->region != ROW_NONE ? model->regions[mirror->region].name : NULL;
    out->origin_region = origin->region != ROW_NONE ? model->regions[origin->region].name : NULL;
    out->state = row->state;
    out->for_ns = wide_later(model->mono_ns - row->since.mono_ns, 0);
    out->since_at_ns = row->since.at_ns;
    out->error = row->error;
    out->origin_break = origin_break_of(model, row);
    out->rewritten = out->origin_break == ORIGIN_THROWN_BACK ? origin_rewritten(origin, row) : 0;
    out->ahead = origin_ahead(model, row);
    out->lag_limit_msgs = row->limits.lag_critical;
    out->seen_limit_ns = row->limits.seen_critical_ns;
    out->is_queue_copy = mirror->traits.is_queue_copy;
    out->is_unprotected = origin->is_unprotected;
    out->has_bad_limit = row->limits.is_bad;
    view_lag(model, row, out);
    bool has_mirror_sample = mirror->region != ROW_NONE && row->report_mono_ns != NEVER;
    bool is_reporting =
        has_mirror_sample && model_age(model, row->report_mono_ns) <=
                                 MISSES * judge_streams_interval(model, mirror->region);
    int64_t since_report = has_mirror_sample ? model->mono_ns - row->report_mono_ns : 0;
    bool has_contact = has_mirror_sample && row->active_ns >= 0;
    out->contact_ns = value_at(model, wide_add(row->active_ns, since_report),
                               has_contact ? row->report_mono_ns : NEVER, is_reporting);
    out->server_lag =
        value_at(model, row->lag, has_mirror_sample ? row->report_mono_ns : NEVER, is_reporting);
}

void view_mirror(const struct model *model, size_t index, struct mirror_view *out)
{
    const struct mirror_row *row = &model->mirrors[model->shown[index]];
    struct loss_writes writes;
    view_mirror_lag(model, index, out);
    loss_writes_read(model, &writes);
    out->hint = hint_of(model, row);
    loss_of_mirror(model, row, &writes, &out->loss);
}

/* True if the mirror copies nothing, or its state is unknown. */
static bool is_idle(enum mirror_state state)
{
    return state == MIRROR_UNKNOWN || state == MIRROR_STALLED || state == MIRROR_ASLEEP;
}

static bool is_beyond(const struct value *value, int64_t limit, bool is_inclusive)
{
    return value->trust != TRUST_UNKNOWN &&
           (is_inclusive ? value->number >= limit : value->number > limit);
}

enum mirror_limit view_mirror_limit(const struct mirror_view *mirror, int64_t lag_warn_ns)
{
    if (is_idle(mirror->state)) {
        return LIMIT_STATE; /* unhealthy, however small its lag */
    }
    if (mirror->origin_break == ORIGIN_THROWN_BACK || mirror->origin_break == ORIGIN_RECREATED) {
        return LIMIT_BREAK;
    }
    if (mirror->lag_limit_msgs > 0 && is_beyond(&mirror->lag_msgs, mirror->lag_limit_msgs, true)) {
        return LIMIT_MESSAGES;
    }
    if (mirror->seen_limit_ns > 0 && is_beyond(&mirror->contact_ns, mirror->seen_limit_ns, true)) {
        return LIMIT_SEEN;
    }
    if (mirror->has_bad_limit) {
        return LIMIT_BAD;
    }
    if (mirror->lag_limit_msgs <= 0 && is_beyond(&mirror->lag_ns, lag_warn_ns, false)) {
        return LIMIT_TIME;
    }
    if (mirror->state == MIRROR_BEHIND && mirror->is_lag_at_least && mirror->lag_limit_msgs <= 0) {
        return LIMIT_UNDETERMINED;
    }
    /* If the lag is no longer known, use the time since the last contact with the origin. */
    bool is_reported = mirror->state == MIRROR_CAUGHT_UP || mirror->state == MIRROR_BEHIND;
    bool is_silent = !is_reported && is_beyond(&mirror->contact_ns, lag_warn_ns, false);
    return is_silent && mirror->seen_limit_ns <= 0 ? LIMIT_TIME : LIMIT_KEPT;
}

size_t view_mirror_warning(const struct model *model, enum mirror_state *state)
{
    static const enum mirror_state worst_first[] = {MIRROR_STALLED, MIRROR_LAST_KNOWN,
                                                    MIRROR_BEHIND, MIRROR_UNKNOWN, MIRROR_ASLEEP};
    size_t counts[MIRROR_CAUGHT_UP + 1] = {0}, count = 0;
    for (uint32_t i = 0; i < model->shown_count; i++) {
        const struct mirror_row *row = &model->mirrors[model->shown[i]];
        if (!row->attention.is_quiet && model->streams[row->stream].gone_mono_ns == NEVER &&
            !view_stream_is_interim(model, row->stream)) {
            counts[row->state]++;
        }
    }
    for (size_t i = 0; i < ARRAY_COUNT(worst_first) && count == 0; i++) {
        *state = worst_first[i];
        count = counts[*state];
    }
    return count;
}
