/*
 * agreement.c - compare the observer's verdicts and streams with one round of this process's replies.
 *
 * Rules: whatever is missing, old or different is a reason to keep observing. Only OK and DOWN can be
 *        confirmed, because every other verdict describes something that is changing.
 * See:   include/farshore/core/views/agreement.h; tests/unit/core/views/test_agreement.c
 */
#include "farshore/core/views/agreement.h"

#include "core/health/domains/domain_pairs.h"
#include "core/health/judge.h"
#include "core/health/regions/witness_impl.h"
#include "core/health/sourcing/sourcing_rows.h"
#include "core/util/versions.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/health/fate.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/health/view_two_regions.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_run.h"
#include "farshore/core/views/view_topology.h"

#define DOWN_FRESH_NS (3 * NS_PER_S) /* during an outage the observer saves every second */
#define OK_FRESH_NS (12 * NS_PER_S)  /* otherwise every 10 s, and at once after a change */
#define RUN_SAVED_NS (15 * NS_PER_S) /* it reads configs every 10 s, and saves within 2 s */
#define CONFIRM_INTERVALS 6
#define CONFIRM_MOST_NS (15 * NS_PER_S)

void agreement_note(struct agreement *agreement, const struct model *model,
                    const struct event *event)
{
    if (event->type != EVT_PAST || event->u.past.region == NULL || event->u.past.age_ns < 0) {
        return;
    }
    uint32_t region = model_find_region(model, event->u.past.region);
    if (region < AGREEMENT_REGIONS) {
        agreement->observed[region].verdict = event->u.past.verdict;
        agreement->observed[region].mono_ns =
            model->mono_ns - wide_clamp(event->u.past.age_ns, 0, MONO_MAX_NS);
    }
}

static bool is_live(const struct agreement *agreement, uint32_t region)
{
    return region < AGREEMENT_REGIONS && agreement->observed[region].verdict == VERDICT_OK;
}

/* ---- the observer ---- */

static enum agreement_gap check_observer(const struct agreement *agreement,
                                         const struct model *model)
{
    if (model->observer.host == NULL || model->region_count > AGREEMENT_REGIONS) {
        return AGREE_GAP_NO_OBSERVER;
    }
    for (uint32_t i = 0; i < model->region_count; i++) {
        enum verdict verdict = agreement->observed[i].verdict;
        if (verdict == VERDICT_UNKNOWN) {
            return AGREE_GAP_NO_OBSERVER;
        }
        if (model->mono_ns - agreement->observed[i].mono_ns >
            (verdict == VERDICT_OK ? OK_FRESH_NS : DOWN_FRESH_NS)) {
            return AGREE_GAP_STALE_OBSERVER;
        }
        if (verdict != VERDICT_OK && verdict != VERDICT_DOWN) {
            return AGREE_GAP_UNSETTLED;
        }
    }
    return AGREE_GAP_NONE;
}

static bool lock_is(const struct model *model, enum lock_state state)
{
    struct holder_view holder;
    view_holder(model, &holder);
    return holder.state == state;
}

/* The observer's streams may be those from before such a run. */
static bool has_recent_run(const struct model *model)
{
    struct run_view run;
    if (lock_is(model, LOCK_OTHERS)) {
        return true;
    }
    return view_run(model, RUN_ELSEWHERE, &run) &&
           (run.for_ns < RUN_SAVED_NS || (run.state == ACT_RUNNING && !run.is_lost));
}

/* ---- one round of replies ---- */

static bool has_listed(const struct server_row *row)
{
    return !row->has_jetstream || row->moved_mono_ns != NEVER;
}

static bool has_reported_size(const struct server_row *row)
{
    return !row->has_jetstream || row->meta_mono_ns != NEVER;
}

/* The servers include those that only the observer has seen. */
static bool have_all_servers(const struct model *model, uint32_t region,
                             bool (*has)(const struct server_row *row))
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region == region && (row->last_mono_ns == NEVER || !has(row))) {
            return false;
        }
        count += row->region == region ? 1 : 0;
    }
    return count > 0;
}

static bool has_origins(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account != NULL && row->region == region && row->history.count > 0) {
            return true;
        }
    }
    return false;
}

bool agreement_may_list(const struct agreement *agreement, const struct model *model,
                        size_t region_index)
{
    uint32_t region = (uint32_t)region_index;
    if (!is_live(agreement, region) || !have_all_servers(model, region, has_reported_size)) {
        return false;
    }
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (i != region && is_live(agreement, i) && !have_all_servers(model, i, has_listed) &&
            !has_origins(model, i) && has_origins(model, region)) {
            return false;
        }
    }
    return true;
}

static bool has_consumers(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region == region && row->has_jetstream &&
            row->consumers_mono_ns < model->begun_mono_ns) {
            return false;
        }
    }
    return true;
}

/* A pending connection may still reach a region that all other witnesses have lost. */
static bool has_replies(const struct agreement *agreement, const struct model *model,
                        enum agreement_use use)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        const struct region_row *row = &model->regions[i];
        if (witness_is_direct(row) && row->conn != CONN_UP && !witness_has_failed(row)) {
            return false;
        }
        if (is_live(agreement, i) && (!have_all_servers(model, i, has_listed) ||
                                      (use == AGREE_FOR_PLAN && !has_consumers(model, i)))) {
            return false;
        }
    }
    for (uint32_t i = 0; i < model->probe_count; i++) {
        if (model->probes[i].mono_ns == NEVER) {
            return false;
        }
    }
    return lock_is(model, LOCK_FREE);
}

/* ---- verdicts ---- */

/* The verdict may be the observer's, taken over; `said` is what this process's own signals show. */
static bool confirms_death(const struct model *model, const struct region_row *row)
{
    return row->verdict == VERDICT_DOWN && row->said.verdict == VERDICT_SUSPECT &&
           judge_is_downable(model, row, &row->said) && row->conn != CONN_UP &&
           row->last_mono_ns == NEVER && judge_hold_left_ns(model, row) == 0;
}

/* A gateway shows traffic only from its second sample on, so a connected one must count as life. */
static bool confirms_verdicts(const struct agreement *agreement, const struct model *model)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        const struct region_row *row = &model->regions[i];
        if (is_live(agreement, i) ? row->verdict != VERDICT_OK || row->said.verdict != VERDICT_OK
                                  : !confirms_death(model, row)) {
            return false;
        }
    }
    for (uint32_t i = 0; i < model->link_count; i++) {
        const struct link_row *link = &model->links[i];
        if (is_live(agreement, link->from) &&
            link->state != (is_live(agreement, link->to) ? LINK_UP : LINK_DOWN)) {
            return false;
        }
    }
    return true;
}

/* ---- the meta group ---- */

/* Are the servers outside a dead region too few to elect a leader, and able to be rescued? */
static bool awaits_rescue(const struct agreement *agreement, const struct model *model)
{
    int64_t survivors = 0;
    uint32_t dead = ROW_NONE;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name == NULL || !row->has_jetstream) {
            continue;
        }
        if (!is_live(agreement, row->region)) {
            dead = row->region;
        } else if (!has_reported_size(row) || row->meta.is_rescued) {
            return false;
        } else {
            survivors++;
        }
    }
    return dead != ROW_NONE && !model_is_across_domains(model) && !model->meta.is_size_guessed &&
           2 * survivors <= model->meta.size && versions_all_from(model, dead, 2, 15, 0) == TRI_YES;
}

/* A plan that begins with a rescue has no leader to wait for. */
static bool confirms_meta(const struct agreement *agreement, const struct model *model,
                          enum agreement_use use)
{
    return (model->meta.has_quorum == TRI_YES && model->meta.leader != ROW_NONE) ||
           (use == AGREE_FOR_PLAN && awaits_rescue(agreement, model));
}

/* ---- streams ---- */

static bool confirms_mirror(const struct agreement *agreement, const struct model *model,
                            const struct mirror_row *row)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    if (!mirror->is_from_leader || row->report_mono_ns == NEVER) {
        return false;
    }
    if (origin->region == ROW_NONE) {
        return mirror_is_foreign(model, row); /* such an origin is never sampled */
    }
    if (origin->region == mirror->region && !coverage_is_own(mirror->stream)) {
        return false; /* the alarm for an unprotected stream is raised at an interval */
    }
    if (origin->raw_config == NULL || !history_has_rate(&origin->history)) {
        return false; /* the plan would lack the stream, or the range of its loss */
    }
    return is_live(agreement, origin->region)
               ? row->state == MIRROR_CAUGHT_UP && origin->config_mono_ns >= model->begun_mono_ns
               : row->state == MIRROR_LAST_KNOWN;
}

/* The observer saves a history only of origins. If the mirror is gone, it may just have been promoted. */
static bool has_lost_mirror(const struct stream_row *row)
{
    return row->history.count > 0 && row->first_mirror == ROW_NONE && row->successor == NULL &&
           row->sourcer == 0 && tail_mirror_origin(row->stream) == NULL;
}

static bool confirms_stream(const struct agreement *agreement, const struct model *model,
                            const struct stream_row *row)
{
    if (row->mirror != ROW_NONE) {
        return confirms_mirror(agreement, model, &model->mirrors[row->mirror]);
    }
    if (row->region == ROW_NONE || row->gone_mono_ns != NEVER || coverage_is_own(row->stream)) {
        return true;
    }
    /* After a failover, the state of the old region and of its clients shows only over time. */
    if (has_lost_mirror(row) || row->successor != NULL || row->replaced_from != NULL ||
        row->moved_from != NULL || pairs_may_have_two_writers(model, row)) {
        return false;
    }
    return !is_live(agreement, row->region) ||
           (!row->is_past && row->is_from_leader && !config_is_parked(row->raw_config) &&
            (row->prev_mono_ns != NEVER || row->history.count > 0));
}

static bool is_plain_in(const struct stream_row *row, uint32_t region)
{
    return row->account != NULL && row->region == region && row->mirror == ROW_NONE &&
           row->successor == NULL && row->gone_mono_ns == NEVER && !coverage_is_own(row->stream);
}

/* Copies other than plain mirrors are looked for once an interval (fate_link_copies()). */
static bool are_copies_linked(const struct model *model)
{
    uint32_t primary = model_roles(model).primary;
    bool has_others = model->sourcing.count > 0;
    for (uint32_t i = 0; i < model->shown_count; i++) {
        has_others = has_others || mirror_is_foreign(model, &model->mirrors[model->shown[i]]);
    }
    for (uint32_t i = 0; i < model->stream_count && primary != ROW_NONE; i++) {
        const struct stream_row *row = &model->streams[i];
        if (is_plain_in(row, primary) && (has_others || row->first_mirror == ROW_NONE) &&
            !row->is_copied && row->bare_mono_ns == NEVER) {
            return false;
        }
    }
    return true;
}

static bool confirms_streams(const struct agreement *agreement, const struct model *model)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account != NULL && !confirms_stream(agreement, model, row)) {
            return false;
        }
    }
    for (uint32_t i = 0; i < model->sourcing.count; i++) {
        const struct sourcing_row *row = &model->sourcing.rows[i];
        if (row->state == MIRROR_UNKNOWN || row->reached.mono_ns == NEVER ||
            (!row->has_contact && !row->is_lag_settled)) {
            return false;
        }
    }
    return model->split_count == 0 && !sourcing_is_virtual(model) && are_copies_linked(model);
}

/* ---- what only `status` shows ---- */

static bool has_listed_consumers(const struct server_row *row)
{
    return !row->has_jetstream || row->sole_durables != NULL;
}

static bool has_report(const struct agreement *agreement, const struct model *model)
{
    for (uint32_t i = 0; i < model->dns_count; i++) {
        for (uint32_t k = 0; k < model->dns[i].answer_count; k++) {
            if (model->dns[i].answers[k].mono_ns == NEVER) {
                return false;
            }
        }
        if (model->dns[i].verdict == DNS_UNKNOWN) {
            return false;
        }
    }
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        /* The observer's rates are up to 10 s old, so the current one takes a second sample. */
        if (row->account != NULL && row->first_mirror != ROW_NONE &&
            is_live(agreement, row->region) &&
            history_rate(&row->history, model->interval_ns) < 0) {
            return false;
        }
        /* A missing mirror is reported once it has been missing for an interval. */
        if (row->account != NULL && row->bare_mono_ns != NEVER && !coverage_is_own(row->stream) &&
            model_age(model, row->bare_mono_ns) < model->interval_ns) {
            return false;
        }
    }
    /* Whether two regions are accepted depends on where the primary's consumers are. */
    return two_regions_reason(model) == NULL || !two_regions_are_acceptable(model, true) ||
           have_all_servers(model, model_roles(model).primary, has_listed_consumers);
}

/* ---- a reconcile ---- */

static bool have_all_regions(const struct model *model, bool (*has)(const struct server_row *row))
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (!have_all_servers(model, i, has)) {
            return false;
        }
    }
    return model->region_count > 0;
}

unsigned agreement_lists_due(const struct model *model)
{
    if (!have_all_regions(model, has_reported_size)) {
        return 0;
    }
    return have_all_regions(model, has_listed) ? 2 : 1;
}

/* A config is related to other streams when it arrives, so each must arrive again after all are known. */
static bool has_listed_again(const struct server_row *row)
{
    return !row->has_jetstream ||
           (row->streams_prev_mono_ns != NEVER && row->moved_mono_ns > row->streams_prev_mono_ns);
}

/* Without an observer, only the size of the meta group shows that no server is missing. */
static bool has_all_peers(const struct model *model)
{
    int64_t count = 0;
    for (uint32_t i = 0; i < model->server_count; i++) {
        count += model->servers[i].has_jetstream ? 1 : 0;
    }
    return model->meta.has_quorum == TRI_YES && model->meta.leader != ROW_NONE &&
           count == model->meta.size;
}

static bool have_all_leaders_reported(const struct model *model)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account != NULL && row->gone_mono_ns == NEVER &&
            (row->is_past || !row->is_from_leader)) {
            return false;
        }
    }
    return true;
}

static enum agreement_gap find_gap_for_reconcile(const struct model *model)
{
    struct agreement healthy = {0};
    for (size_t i = 0; i < AGREEMENT_REGIONS; i++) {
        healthy.observed[i].verdict = VERDICT_OK;
    }
    if (!model_has_system_account(model) || !has_replies(&healthy, model, AGREE_FOR_PLAN) ||
        !have_all_regions(model, has_listed_again)) {
        return AGREE_GAP_REPLIES;
    }
    if (!confirms_verdicts(&healthy, model)) {
        return AGREE_GAP_VERDICT;
    }
    if (model_is_across_domains(model) || !has_all_peers(model)) {
        return AGREE_GAP_META;
    }
    return have_all_leaders_reported(model) ? AGREE_GAP_NONE : AGREE_GAP_STREAMS;
}

enum agreement_gap agreement_find_gap(const struct agreement *agreement, const struct model *model,
                                      enum agreement_use use)
{
    if (use == AGREE_FOR_RECONCILE) {
        return find_gap_for_reconcile(model);
    }
    enum agreement_gap gap = check_observer(agreement, model);
    if (gap != AGREE_GAP_NONE) {
        return gap;
    }
    if (has_recent_run(model)) {
        return AGREE_GAP_RECENT_RUN;
    }
    if (!model_has_system_account(model) || !has_replies(agreement, model, use)) {
        return AGREE_GAP_REPLIES;
    }
    if (!confirms_verdicts(agreement, model)) {
        return AGREE_GAP_VERDICT;
    }
    if (!confirms_meta(agreement, model, use)) {
        return AGREE_GAP_META;
    }
    if (!confirms_streams(agreement, model)) {
        return AGREE_GAP_STREAMS;
    }
    return use == AGREE_FOR_STATUS && !has_report(agreement, model) ? AGREE_GAP_REPORT
                                                                    : AGREE_GAP_NONE;
}

/* ---- faults that count only once they have lasted ---- */

static bool is_confirming_no_mirror(const struct model *model)
{
    const struct fate_options options = fate_as_configured(model);
    uint32_t primary = model_roles(model).primary;
    struct stream_fate fate;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        bool is_early =
            row->bare_mono_ns == NEVER || model_age(model, row->bare_mono_ns) < model->interval_ns;
        if (is_early && is_plain_in(row, primary) && !row->is_copied &&
            stream_fate(model, i, &options, &fate) && fate.action == FATE_LOSE &&
            !fate.is_loss_accepted) {
            return true;
        }
    }
    return false;
}

/* A loss is estimated from the origin's rate, for which its leader must reply twice in a row. */
static bool is_measuring_rate(const struct model *model)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->first_mirror != ROW_NONE && row->is_from_leader && !row->is_past &&
            model_age(model, row->sample_mono_ns) <= MISSES * model->interval_ns &&
            !history_has_rate(&row->history)) {
            return true;
        }
    }
    return false;
}

bool agreement_is_confirming(const struct model *model, enum agreement_use use)
{
    if (model_age(model, model->begun_mono_ns) >=
        wide_least(CONFIRM_INTERVALS * model->interval_ns, CONFIRM_MOST_NS)) {
        return false;
    }
    for (uint32_t i = 0; i < model->region_count; i++) {
        const struct region_row *row = &model->regions[i];
        if (row->said.is_apart && row->verdict <= VERDICT_DEGRADED) {
            return true;
        }
    }
    return (use != AGREE_FOR_RECONCILE && is_measuring_rate(model)) ||
           (use == AGREE_FOR_STATUS && is_confirming_no_mirror(model));
}

const char *agreement_gap_text(enum agreement_gap gap)
{
    switch (gap) {
    case AGREE_GAP_NO_OBSERVER:
        return "there is no verdict from an observer";
    case AGREE_GAP_STALE_OBSERVER:
        return "the observer's verdict is stale";
    case AGREE_GAP_UNSETTLED:
        return "the observer reports a region that is neither OK nor DOWN";
    case AGREE_GAP_RECENT_RUN:
        return "a run is in progress or has just ended";
    case AGREE_GAP_REPLIES:
        return "a server, a probe or the lock bucket has not responded";
    case AGREE_GAP_VERDICT:
        return "the replies do not confirm the observer's verdict";
    case AGREE_GAP_META:
        return "no meta leader with a quorum has responded";
    case AGREE_GAP_STREAMS:
        return "the replies do not confirm the observer's streams, or a mirror is not caught up";
    case AGREE_GAP_REPORT:
        return "rates, DNS answers, write probes or a stream without a mirror need more time";
    case AGREE_GAP_NONE:
        break;
    }
    return "the replies confirm the observer's verdicts";
}
