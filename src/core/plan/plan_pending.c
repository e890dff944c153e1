/*
 * plan_pending.c - the facts that a plan is still waiting for.
 *
 * See:   include/farshore/core/plan/plan_pending.h; tests/unit/core/plan/promotion/test_plan_unseen.c
 */
#include "farshore/core/plan/plan_pending.h"

#include "core/health/dns/standby_service.h"
#include "core/health/judge.h"
#include "core/health/origin_quorum.h"
#include "core/health/regions/hold_served.h"
#include "core/health/regions/witness_impl.h"
#include "core/model/wiring.h"
#include "core/plan/promotion/plan_evacuate.h"
#include "core/plan/promotion/plan_unseen.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_account_api.h"
#include "farshore/core/views/view_watchers.h"

#define SKEW_NS (60 * NS_PER_S)    /* between the journal's clock and the servers' */
#define VERDICT_NS (15 * NS_PER_S) /* beyond the hold, for a verdict after a stall */
#define RECENT_NS (25 * NS_PER_S) /* the observer saves the servers every 10 s; a plan waits 10 s */

static bool is_silent(enum verdict verdict)
{
    return verdict == VERDICT_SUSPECT || verdict == VERDICT_DOWN || verdict == VERDICT_UNKNOWN;
}

/* With a file the operator has chosen not to wait, except when the consumers are all that is wanted. */
static bool is_unlisted(const struct plan *plan, const struct plan_stream *stream)
{
    const struct plan_unseen *unseen = &stream->unseen;
    if (!unseen->is_unseen || !strategy_has_verb(plan->strategy, VERB_OFFLINE) ||
        unseen->is_assigned == TRI_NO || verb_has(plan->verb, VERB_ONLY_RESCUES)) {
        return false;
    }
    if (unseen->outdated_ns > 0 && !plan->has_offline_peer) {
        return false; /* G7 stops the plan at once, says why, and names `offline` */
    }
    bool wants_consumers = verb_has(plan->verb, VERB_RECREATES_CONSUMERS) &&
                           !(verb_has(plan->verb, VERB_PROMOTES) && unseen->has_file);
    return plan_is_never_seen(stream) ||
           (wants_consumers && stream->lack == NULL && unseen->consumers == NULL);
}

static bool has_rescue(const struct plan *plan)
{
    return verb_has(plan->verb, VERB_ONLY_RESCUES) || plan_find_step(plan, "rescue") != SIZE_MAX;
}

static bool has_state_bucket(const struct model *model)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (text_equal(row->stream, STATE_BUCKET) && row->gone_mono_ns == NEVER &&
            row->region != ROW_NONE && judge_answers(model, row->region)) {
            return true;
        }
    }
    return false;
}

/* An origin's config is kept only once its mirror is known. */
static bool awaits_report(const struct model *model, const struct plan_stream *stream)
{
    uint32_t origin = plan_origin_row(model, stream);
    bool exists = origin != ROW_NONE && model->streams[origin].seen_mono_ns != NEVER &&
                  model->streams[origin].gone_mono_ns == NEVER;
    return plan_is_never_seen(stream) && (exists || stream->is_promoted);
}

/* A stream that only the stored state has may have been deleted since. Its servers' next lists say so. */
static bool has_unconfirmed_stream(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account != NULL && row->region == region && row->is_past &&
            row->gone_mono_ns == NEVER && row->seen_mono_ns < row->past_mono_ns) {
            return model->regions[region].verdict == VERDICT_OK;
        }
    }
    return false;
}

/* A slow first connection is worth waiting for only if there is no plan without it. */
static bool may_report(const struct model *model, const struct plan *plan, uint32_t region)
{
    const struct region_row *row = &model->regions[region];
    if (row->conn == CONN_CONNECTING && row->conn_reason == NULL && plan->lack != NULL) {
        return true;
    }
    return (row->last_mono_ns == NEVER && row->conn == CONN_UP) || judge_answers(model, region);
}

/* An evacuation does not wait for the one slow server that it leaves. */
static bool have_most_listed(const struct model *model, uint32_t region)
{
    int64_t listed = 0;
    for (uint32_t i = 0; i < model->server_count; i++) {
        listed +=
            model->servers[i].region == region && server_has_listed(&model->servers[i]) ? 1 : 0;
    }
    return 2 * listed > plan_count_servers(model, region);
}

/* A plan from a part of the reports would leave streams out, or stop for a lack that is none. */
static const char *find_unreported(const struct model *model, const struct plan *plan,
                                   uint32_t from)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        const struct region_row *row = &model->regions[i];
        bool is_dying = i == from && verb_has(plan->verb, VERB_NEEDS_DEATH) &&
                        (!plan_leaves_living(plan, model, from) || have_most_listed(model, from));
        bool is_needed =
            from != ROW_NONE ? i == from || text_equal(row->name, plan->to) : row->is_configured;
        if (is_needed && !is_dying && may_report(model, plan, i) &&
            (!judge_has_reported(model, i) || (i == from && has_unconfirmed_stream(model, i)))) {
            return row->name;
        }
    }
    for (uint32_t i = 0; i < plan->stream_count && from != ROW_NONE; i++) {
        if (judge_answers(model, from) && awaits_report(model, &plan->streams[i])) {
            return plan->from;
        }
    }
    bool may_list =
        plan->unlisted != NULL && judge_answers(model, model_find_region(model, plan->unlisted));
    return may_list ? plan->unlisted : NULL;
}

/* Counting such a server as lost would add a rescue and a waiver that the next plan does not have,
 * or leave out a stream that only this server reports. */
static const char *find_slow_server(const struct model *model, uint32_t from)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name == NULL || !row->has_jetstream || row->region == from ||
            !view_region_responds(model, row->region)) {
            continue;
        }
        bool was_just_seen =
            row->past_mono_ns != NEVER && model_age(model, row->past_mono_ns) < RECENT_NS;
        if (row->state == SERVER_STALE || (row->state == SERVER_UNKNOWN && was_just_seen)) {
            return row->name;
        }
    }
    return NULL;
}

void plan_find_pending(const struct model *model, const struct plan *plan, struct plan_pending *out)
{
    struct observer_view observer;
    struct verdict_view verdict;
    struct meta_view meta;
    uint32_t region = plan->from != NULL ? model_find_region(model, plan->from) : ROW_NONE;
    *out = (struct plan_pending){.hold_left_ns = -1, .silent_ns = -1};
    out->unreported = find_unreported(model, plan, region);
    out->needs_probes = verb_has(plan->verb, VERB_ONLY_DNS) && plan->to != NULL &&
                        standby_check(model, model_find_region(model, plan->to)) == TRI_UNKNOWN;
    if (verb_has(plan->verb, VERB_MOVES_LIVE | VERB_AFTER_FAILOVER)) {
        out->slow_server = find_slow_server(model, ROW_NONE);
    }
    if (region == ROW_NONE || !verb_has(plan->verb, VERB_NEEDS_DEATH | VERB_RECREATES_CONSUMERS)) {
        return;
    }
    out->needs_streams = !judge_has_reported(model, model_find_region(model, plan->to));
    if (plan_leaves_living(plan, model, region)) {
        out->needs_watchers = view_awaits_watchers(model, false);
        out->slow_server = find_slow_server(model, region);
        out->needs_verdict =
            plan_has_cut_off(plan, model) && servers_hold_left_ns(model, region, false) > 0;
        out->hold_left_ns = out->needs_verdict ? servers_hold_left_ns(model, region, false) : -1;
        return;
    }
    bool is_refused = plan->lack != NULL && !text_equal(plan->lack, PLAN_NO_META_LEADER);
    if (is_refused || plan_is_past_origins(plan) || !is_silent(model->regions[region].verdict)) {
        return;
    }
    out->slow_server = find_slow_server(model, region);
    view_observer(model, &observer);
    view_verdict(model, region, &verdict);
    view_meta(model, &meta);
    /* An observer whose bucket died with the region still runs, but can report nothing. */
    bool is_alone = observer.state != OBSERVER_ALIVE ||
                    (observer.age_ns > OBSERVER_LATE_NS && !has_state_bucket(model));
    out->has_quorum =
        meta.has_quorum == TRI_YES && (meta.leader != NULL || !model_has_system_account(model));
    out->needs_verdict = is_alone && verb_has(plan->verb, VERB_NEEDS_DEATH) &&
                         model->regions[region].verdict != VERDICT_DOWN;
    out->needs_handover =
        !is_alone && verb_has(plan->verb, VERB_NEEDS_DEATH) && judge_awaits_past(model, region);
    out->needs_leader =
        is_alone && !out->has_quorum && meta.has_quorum != TRI_NO && !has_rescue(plan);
    out->hold_left_ns = verdict.hold_left_ns;
    if (hold_is_served(model, region, false) && hold_look_left_ns(model) < out->hold_left_ns) {
        out->hold_left_ns = hold_look_left_ns(model);
        out->needs_verdict = out->needs_verdict && out->hold_left_ns > 0;
    }
    out->silent_ns = hold_life_age_ns(model, region);
    /* Once dead streams are listed, only the system account can still get their fence accepted. */
    for (uint32_t i = 0; i < plan->stream_count && model_has_system_account(model); i++) {
        out->unlisted += is_unlisted(plan, &plan->streams[i]) ? 1 : 0;
    }
}

bool plan_awaits_samples(const struct model *model, const struct plan *plan, bool needs_verdict)
{
    uint32_t region = plan->from != NULL ? model_find_region(model, plan->from) : ROW_NONE;
    if (model->refill_mono_ns == NEVER || witness_is_refilling(model)) {
        return model->refill_mono_ns != NEVER;
    }
    if (!needs_verdict || region == ROW_NONE || !verb_has(plan->verb, VERB_NEEDS_DEATH) ||
        plan_is_past_origins(plan) ||
        model_age(model, model->refill_mono_ns) - VERDICT_NS > model->hold_ns) {
        return false;
    }
    enum verdict verdict = model->regions[region].verdict;
    bool is_served = hold_is_served(model, region, false) && hold_look_left_ns(model) == 0;
    return verdict == VERDICT_BLIND || verdict == VERDICT_UNKNOWN ||
           (verdict == VERDICT_SUSPECT && !is_served);
}

bool plan_lacks_successor(const struct model *model, const char *region, const char *account,
                          const char *origin, const char *successor, int64_t ended_ns)
{
    uint32_t from = model_find_region(model, region);
    uint32_t old = model_find_stream_in(model, from, account, origin);
    uint32_t new = model_find_stream_in(model, wiring_partner(model, from), account, successor);
    if (new == ROW_NONE || (old != ROW_NONE && (model->streams[old].successor != NULL ||
                                                model->streams[old].mirror != ROW_NONE))) {
        return false;
    }
    const struct stream_row *row = &model->streams[new];
    return row->mirror == ROW_NONE && row->gone_mono_ns == NEVER && row->created_ns > 0 &&
           row->created_ns - SKEW_NS < ended_ns;
}

bool plan_has_origin(const struct model *model, const char *account, const char *origin,
                     const char *region, int64_t begun_ns)
{
    uint32_t at = model_find_stream_in(model, model_find_region(model, region), account, origin);
    const struct stream_row *row = at != ROW_NONE ? &model->streams[at] : NULL;
    return row != NULL && row->region != ROW_NONE && row->gone_mono_ns == NEVER &&
           row->region == model_find_region(model, region) && row->created_ns - SKEW_NS < begun_ns;
}

int64_t plan_stream_bytes(const struct model *model, const struct plan_stream *stream)
{
    const uint32_t rows[] = {plan_origin_row(model, stream), plan_mirror_row(model, stream)};
    int64_t most = -1;
    for (size_t i = 0; i < 2; i++) {
        uint32_t row = rows[i];
        most =
            row != ROW_NONE && model->streams[row].bytes > most ? model->streams[row].bytes : most;
    }
    return most;
}
