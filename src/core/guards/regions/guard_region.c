/*
 * guard_region.c - guards for region health: is the old region dead, and can the new one take over?
 *
 * Rules: --assert-death applies only while the verdict is uncertain, and never overrides a sign of
 *        life from NATS. A live region may be fenced if its streams were already promoted, because
 *        that ends a split brain.
 * See:   guard_impl.h; docs/reference/guards.md; tests/unit/core/guard/test_guard.c
 */
#include <string.h>

#include "core/guards/guard_impl.h"
#include "core/health/regions/hold_served.h"
#include "core/health/regions/outside_life.h"
#include "core/health/regions/slow_servers.h"
#include "core/health/regions/witness_impl.h"
#include "core/util/versions.h"
#include "farshore/base/text.h"
#include "farshore/core/guards/short_phrase.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/health/view_moved.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account_api.h"
#include "farshore/core/views/view_topology.h"

#define FRESH_NS (5 * NS_PER_S)
#define PAUSE_NS (20 * NS_PER_S) /* a server that is silent for longer is not merely paused */

static const char *from_name(const struct guard_ctx *ctx)
{
    return ctx->plan->from;
}

/* A retired region is as dead as one that is DOWN, and one that only the observer reaches is partitioned. */
static enum verdict verdict_of(const struct guard_ctx *ctx)
{
    const struct region_row *row = &ctx->model->regions[ctx->from];
    if (row->verdict == VERDICT_UNREACHABLE && row->was_apart) {
        return VERDICT_PARTITION;
    }
    return row->verdict == VERDICT_RETIRED ? VERDICT_DOWN : row->verdict;
}

/* True if the plan only fences, and all its origins were replaced by promoted mirrors. */
static bool ends_split_brain(const struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    bool is_all = plan->stream_count > 0 && verb_has(plan->verb, VERB_ONLY_FENCES);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        is_all = is_all && plan->streams[i].is_promoted;
    }
    return is_all;
}

/* A server with an empty meta log refuses a rescue, so it cannot become a second meta leader. */
static bool report_empty_logs(struct guard_ctx *ctx)
{
    if (!judge_has_only_empty_logs(ctx->model, ctx->from)) {
        return false;
    }
    FIND(ctx, GUARD_GO, 0, "every server of ", from_name(ctx),
         " that responds has an empty meta log, so it cannot elect a second meta leader");
    return true;
}

static bool report_needless_death(struct guard_ctx *ctx)
{
    if (verb_has(ctx->plan->verb, VERB_ONLY_RESCUES)) {
        return report_empty_logs(ctx);
    }
    if (plan_promotes_only_orphans(ctx->plan)) {
        FIND(ctx, GUARD_GO, 0, "the origins were deleted, so ", from_name(ctx), " may be up");
        return true;
    }
    if (guard_is_returned(ctx)) {
        FIND(ctx, GUARD_GO, 0, from_name(ctx), " is back, and its streams are already failed over");
        return true;
    }
    if (!ends_split_brain(ctx)) {
        return false;
    }
    FIND(ctx, GUARD_GO, 0, "the streams of ", from_name(ctx),
         " are already failed over, so it can be fenced while it is up");
    return true;
}

/* G2 and G3 require a dead region. They do not apply if its streams are failed over or deleted. */
static bool skip_for_split(struct guard_ctx *ctx)
{
    bool is_split = report_needless_death(ctx);
    if (is_split) {
        guard_set_check(ctx, GUARD_NOT_APPLICABLE);
    }
    return is_split;
}

static bool may_assert(enum verdict verdict)
{
    switch (verdict) {
    case VERDICT_SUSPECT:
    case VERDICT_FLAPPING:
    case VERDICT_BLIND:
    case VERDICT_UNKNOWN:
        return true;
    case VERDICT_OK:
    case VERDICT_DEGRADED:
    case VERDICT_PARTITION:
    case VERDICT_UNREACHABLE:
    case VERDICT_DOWN:
    case VERDICT_RETIRED:
        break;
    }
    return false;
}

static bool is_asserted(const struct guard_ctx *ctx)
{
    const char *reason = ctx->facts->death_reason;
    return reason != NULL && reason[0] != '\0' && may_assert(verdict_of(ctx));
}

/* Why a region that NATS has lost may only be cut off; NULL if nothing suggests that. */
static const char *outside_life(const struct guard_ctx *ctx)
{
    const struct region_row *row = &ctx->model->regions[ctx->from];
    return judge_is_dying(row) ? outside_life_of(ctx->model, row) : NULL;
}

/* An API whose clients reach the promoted streams recovers in mid-run, which must not stop the run. */
static bool is_revived_by_run(const struct guard_ctx *ctx)
{
    const struct region_row *row = &ctx->model->regions[ctx->from];
    if (ctx->step == GUARD_ALL || row->verdict != VERDICT_SUSPECT || !row->said.is_downable ||
        row->was_apart || !view_has_failed_over(ctx->model, ctx->from)) {
        return false;
    }
    int64_t age_ns = hold_nats_life_age_ns(ctx->model, ctx->from);
    return age_ns != ctx->life_age_ns && (age_ns < 0 || age_ns >= ctx->model->hold_ns);
}

static bool has_hold_elapsed(const struct guard_ctx *ctx)
{
    return hold_is_served(ctx->model, ctx->from, ctx->step != GUARD_ALL) || is_revived_by_run(ctx);
}

/* True if only a minority of servers is up, which allows neither failover nor switchover. */
static bool has_lost_most(const struct guard_ctx *ctx)
{
    struct region_view view;
    view_region(ctx->model, ctx->from, &view);
    return view.verdict == VERDICT_DEGRADED && view.servers_up > 0 &&
           2 * view.servers_up <= view.servers;
}

/* A switchover needs the streams of the region to work. */
static bool can_switch_over(const struct guard_ctx *ctx)
{
    struct alarms_view alarms;
    view_alarms(ctx->model, &alarms);
    return !has_lost_most(ctx) &&
           (alarms.counts[ALARM_NO_WRITES] == 0 ||
            !text_equal(alarms.first[ALARM_NO_WRITES].region, from_name(ctx)));
}

static bool can_evacuate(const struct guard_ctx *ctx)
{
    return strategy_has_verb(ctx->plan->strategy, VERB_EVACUATE) &&
           model_has_system_account(ctx->model) && ctx->model->meta.has_quorum != TRI_NO;
}

static const char *explain_not_dead(const struct guard_ctx *ctx)
{
    switch (verdict_of(ctx)) {
    case VERDICT_PARTITION:
        return ": it is running, but cut off from the other regions; a failover now causes split "
               "brain";
    case VERDICT_UNREACHABLE:
        return ": other regions still reach it; a failover now causes split brain";
    case VERDICT_OK:
    case VERDICT_DEGRADED:
        return has_lost_most(ctx) ? ": most of its servers are down, and its streams have no quorum"
               : can_switch_over(ctx) ? ": it is running; use a switchover to move a live region"
                                      : ": its servers respond, although writes are failing";
    case VERDICT_SUSPECT:
    case VERDICT_FLAPPING:
    case VERDICT_BLIND:
    case VERDICT_UNKNOWN:
        return ", and not yet known to be dead";
    case VERDICT_DOWN:
    case VERDICT_RETIRED:
        break;
    }
    return "";
}

/* For G1 to G3: neither waiting nor --assert-death helps with a region that is known to be alive. */
static void remedy_life(struct guard_ctx *ctx)
{
    enum verdict verdict = verdict_of(ctx);
    bool is_up = verdict == VERDICT_OK || verdict == VERDICT_DEGRADED;
    if (is_up && !can_switch_over(ctx) && can_evacuate(ctx)) {
        SET_REMEDY(ctx, "Repair ", from_name(ctx), ", or leave it with `farshore plan evacuate`.");
        guard_set_console_remedy(ctx, "Repair {from}, or press ESC and type :evacuate.");
    } else if (is_up && !can_switch_over(ctx)) {
        SET_REMEDY(ctx, "Repair ", from_name(ctx),
                   ", or stop all of its servers and fail over after the hold.");
    } else if (is_up) {
        SET_REMEDY(ctx, "Move a region that is alive with `farshore plan switchover`, or stop ",
                   "all of its servers first.");
        guard_set_console_remedy(
            ctx, "To move a live region, press ESC and type :switchover. Or stop all servers of "
                 "{from} first.");
    } else if (verdict == VERDICT_PARTITION) {
        SET_REMEDY(ctx, ctx->plan->strategy->words->repair_link, from_name(ctx),
                   ", or stop all of its servers, so that it accepts no more writes.");
    } else if (verdict == VERDICT_SUSPECT && strategy_is_across_domains(ctx->plan->strategy) &&
               ctx->model->regions[ctx->from].was_apart) {
        SET_REMEDY(ctx,
                   "A JetStream domain that is only cut off goes on accepting writes. Confirm from "
                   "outside the link, such as in the provider's console, that the servers of ",
                   from_name(ctx), " are stopped. Then add --assert-death REASON.");
        guard_set_console_remedy(
            ctx, "A cut-off domain goes on accepting writes. Confirm with your provider that the "
                 "servers of {from} are stopped. Then press ESC and type :{verb} dead REASON.");
    } else if (outside_life(ctx) != NULL && !is_asserted(ctx)) {
        SET_REMEDY(ctx, "Confirm that the NATS servers of ", from_name(ctx),
                   " are stopped, or stop them. Then add --assert-death REASON.");
        guard_set_console_remedy(ctx, "Confirm that the NATS servers of {from} are stopped. Then "
                                      "press ESC and type :{verb} dead REASON.");
    } else if (witness_is_draining(ctx->model, ctx->from)) {
        SET_REMEDY(ctx, "The servers of ", from_name(ctx), " seem to be in lame duck mode. ",
                   "Restart them, or stop them so that the region becomes DOWN.");
    } else if (verdict == VERDICT_UNREACHABLE) {
        SET_REMEDY(ctx, "Repair this machine's connection to ", from_name(ctx),
                   ": the other regions reach it.");
    }
}

static void check_death(struct guard_ctx *ctx)
{
    const struct verdict_view *view = &ctx->verdict;
    enum verdict verdict = verdict_of(ctx);
    const char *verdict_name = name_of(&names_verdict, verdict);
    struct ready_number agree;
    struct ready_number of;
    if (report_needless_death(ctx)) {
        return;
    }
    if (is_asserted(ctx)) {
        FIND(ctx, GUARD_GO, 0, from_name(ctx), " is ", verdict_name,
             ", and the operator asserts that it is dead: ", ctx->facts->death_reason);
        return;
    }
    if (has_hold_elapsed(ctx)) {
        FIND(ctx, GUARD_GO, 0, from_name(ctx), " is ", verdict_name, ", ",
             ready_print(&agree, view->agree), " of ", ready_print(&of, view->of),
             " signals agree, and the meta leader has had no contact with it for the whole hold");
        return;
    }
    if (verdict != VERDICT_DOWN) {
        const char *life = outside_life(ctx);
        FIND(ctx, GUARD_STOP, 0, from_name(ctx), " is ", verdict_name,
             life != NULL ? ", and may only be cut off: " : explain_not_dead(ctx),
             life != NULL ? life : "");
        remedy_life(ctx);
        return;
    }
    FIND(ctx, GUARD_GO, 0, from_name(ctx), " is DOWN, ", ready_print(&agree, view->agree), " of ",
         ready_print(&of, view->of), " signals agree",
         view->dissent[0] != '\0' ? "; disagreeing: " : "", view->dissent);
}

const struct guard guard_death = {
    .id = "G1",
    .title = "Region verdict",
    .judge = check_death,
    .day = {.outlook = OUTLOOK_MOMENTARY},
    .verbs = VERB_NEEDS_DEATH,
    .before = STEP_ASSUMES_DEATH | STEP_FENCES | STEP_COMMITS_PROMOTION,
    .retry = GUARD_RETRY_WHILE_REGION_SILENT,
    .is_about_origins = true,
    .remedy = "If the region is alive, move it with `farshore plan switchover`, or stop its "
              "servers first. If you know that it is dead and its verdict is SUSPECT, FLAPPING, "
              "BLIND or UNKNOWN, add --assert-death REASON.",
    .console_remedy = "Wait until {from} is DOWN; this form updates itself. If you know that "
                      "{from} is dead, press ESC and type :{verb} dead REASON.",
    .go = "The verdict is DOWN; or it is SUSPECT and the meta leader has had no contact for the "
          "hold (G2); or death is asserted; or the region is fenced again after its streams were "
          "failed over; or `--streams` names only deleted origins; or, for a rescue, every server "
          "of the region that responds has an empty meta log.",
    .stop = "Any other verdict. `--assert-death REASON` overrides SUSPECT, FLAPPING, BLIND and "
            "UNKNOWN. Nothing overrides PARTITION and UNREACHABLE-FROM-HERE.",
};

/* A wait is never printed in microseconds, however short it is. */
static const char *print_seconds(struct ready_number *room, int64_t ns)
{
    (void)duration_print_lag(room->text, ns);
    return room->text;
}

static void check_hold(struct guard_ctx *ctx)
{
    const struct verdict_view *view = &ctx->verdict;
    enum verdict verdict = verdict_of(ctx);
    struct ready_number time;
    struct ready_number hold;
    ready_print_time(&hold, ctx->model->hold_ns);
    if (skip_for_split(ctx)) {
        return;
    }
    if (is_asserted(ctx)) {
        FIND(ctx, GUARD_GO, 0, "the hold is skipped: the operator asserts that the region is dead");
        guard_set_check(ctx, GUARD_NOT_CHECKED);
    } else if (verdict == VERDICT_DOWN) {
        bool is_known = view->silent_ns >= 0;
        FIND(ctx, GUARD_GO, 0, from_name(ctx), " has been silent for ",
             is_known ? ready_print_time(&time, view->silent_ns)
                      : "longer than farshore has observed",
             "; the hold is ", hold.text);
    } else if (has_hold_elapsed(ctx)) {
        FIND(ctx, GUARD_GO, 0, "the meta leader has had no contact with ", from_name(ctx),
             " for the hold of ", hold.text);
    } else if (view->hold_left_ns >= 0) {
        FIND(ctx, GUARD_STOP, 0, print_seconds(&time, view->hold_left_ns),
             " of the hold left: ", from_name(ctx), " may still recover");
    } else {
        FIND(ctx, GUARD_STOP, 0, "the hold of ", hold.text, " has not elapsed: ", from_name(ctx),
             " is ", name_of(&names_verdict, verdict));
        remedy_life(ctx);
    }
}

const struct guard guard_hold = {
    .id = "G2",
    .title = "Hold time",
    .judge = check_hold,
    .day = {.outlook = OUTLOOK_MOMENTARY},
    .verbs = VERB_NEEDS_DEATH,
    .before = STEP_ASSUMES_DEATH | STEP_FENCES | STEP_COMMITS_PROMOTION,
    .retry = GUARD_RETRY_WHILE_REGION_SILENT,
    .is_about_origins = true,
    .remedy = "Wait until the region has been silent for the hold: without --for and without an "
              "observer, farshore waits by itself. If you know that the region is dead, add "
              "--assert-death REASON.",
    .console_remedy = "Wait; this form updates itself. If you know that {from} is dead, press ESC"
                      " and type :{verb} dead REASON.",
    .not_checked = "Death is asserted.",
    .go = "The hold has passed. For a region without URLs and probes, the "
          "time since the meta leader's last contact with its servers counts.",
    .stop = "The hold is still running, or the region is flapping.",
};

/* How long farshore has been observing since it started or was last suspended. */
static int64_t observed_ns(const struct model *model)
{
    int64_t since_ns = wide_later(model->begun_mono_ns, model->refill_mono_ns);
    return since_ns == NEVER ? 0 : wide_count(model->mono_ns - since_ns);
}

static void check_life(struct guard_ctx *ctx)
{
    int64_t hold_ns = ctx->model->hold_ns;
    int64_t fresh_ns = hold_ns > 0 && hold_ns < HOLD_LOOK_NS ? hold_ns : HOLD_LOOK_NS;
    int64_t age_ns = is_asserted(ctx) || is_revived_by_run(ctx)
                         ? hold_nats_life_age_ns(ctx->model, ctx->from)
                         : ctx->life_age_ns;
    struct ready_number age;
    struct ready_number least;
    if (skip_for_split(ctx)) {
        return;
    }
    bool is_fresh = age_ns >= 0 && age_ns < fresh_ns;
    if (!is_fresh && verdict_of(ctx) != VERDICT_DOWN && observed_ns(ctx->model) < fresh_ns) {
        FIND(ctx, GUARD_STOP, age_ns, from_name(ctx), " has been observed for only ",
             print_seconds(&age, observed_ns(ctx->model)), "; it must show no sign of life for ",
             ready_print_time(&least, fresh_ns));
        return;
    }
    if (age_ns < 0) {
        FIND(ctx, GUARD_GO, -1, "farshore has never seen ", from_name(ctx), " alive");
        return;
    }
    FIND(ctx, is_fresh ? GUARD_STOP : GUARD_GO, age_ns, from_name(ctx), " was seen alive ",
         age_ns >= NS_PER_S ? ready_print_time(&age, age_ns) : "within the last second",
         age_ns >= NS_PER_S ? " ago" : "",
         is_fresh ? ": it is still running, or has only just failed" : "");
    remedy_life(ctx);
}

const struct guard guard_life = {
    .id = "G3",
    .title = "Last sign of life",
    .judge = check_life,
    .day = {.outlook = OUTLOOK_MOMENTARY},
    .verbs = VERB_NEEDS_DEATH,
    .before = STEP_ASSUMES_DEATH | STEP_FENCES | STEP_COMMITS_PROMOTION,
    .retry = GUARD_RETRY_WHILE_REGION_SILENT,
    .is_about_origins = true,
    .remedy = "If the region has just died, try again in 10 s, and leave out a shorter --for. If "
              "it is alive, move it with `farshore plan switchover`.",
    .console_remedy = "If {from} has just died, wait 10 s. If it is alive, press ESC and type "
                      ":switchover.",
    .go = "The last sign of life is older than the hold or 10 s, whichever is shorter. If death "
          "is asserted, a healthy probe does not count.",
    .stop = "There is a more recent sign of life, or farshore has not observed for that long. A "
            "live region needs a switchover.",
};

/* ---- the old region's return ---- */

/* True if the origin has reported its config since its region came back. */
static bool has_fresh_config(const struct guard_ctx *ctx, const struct stream_row *origin)
{
    int64_t back_ns = ctx->model->regions[ctx->from].back_mono_ns;
    return origin->config_mono_ns != NEVER && origin->config_mono_ns > back_ns;
}

/*
 * Stop an old run that is resumed after the streams were failed back: its changes to the mirrors
 * would obstruct the next failover. The plan may predate its own promotions, so both streams are
 * read from the live model. Returns true if it reported a STOP.
 */
static bool find_obsolete_run(struct guard_ctx *ctx, const struct plan_stream *stream,
                              const struct stream_row *origin)
{
    const struct model *model = ctx->model;
    uint32_t copy = plan_mirror_row(model, stream);
    bool is_copy = copy != ROW_NONE && model->streams[copy].mirror != ROW_NONE;
    if (ctx->step == GUARD_ALL || !guard_is_about(ctx, stream) || !is_copy ||
        plan_promotes_orphan(stream) || !has_fresh_config(ctx, origin) ||
        config_is_parked(origin->raw_config)) {
        return false;
    }
    FIND(ctx, GUARD_STOP, 0, from_name(ctx), " is back, and ", stream->origin,
         " accepts writes again: this run is obsolete, give it up");
    return true;
}

/* Report a STOP, and return true, if the origin of a promoted mirror may accept writes. */
static bool find_split_brain(struct guard_ctx *ctx, const struct plan_stream *stream,
                             const struct stream_row *origin)
{
    if (!stream->is_promoted) {
        return false;
    }
    if (!has_fresh_config(ctx, origin)) {
        FIND(ctx, GUARD_STOP, 0, from_name(ctx), " is back, and has not reported whether ",
             stream->origin, " is fenced");
        return true;
    }
    if (!config_is_parked(origin->raw_config)) {
        FIND(ctx, GUARD_STOP, 0, "split brain: ", from_name(ctx), " is back and ", stream->origin,
             " accepts writes as well as ", stream->mirror, ": fence the origin");
        return true;
    }
    return false;
}

static void check_return(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct model *model = ctx->model;
    bool is_found = false;
    if (!judge_answers(model, ctx->from)) {
        FIND(ctx, GUARD_GO, ctx->life_age_ns, from_name(ctx), " still does not respond");
        return;
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        uint32_t row = plan_origin_row(model, stream);
        if (row != ROW_NONE && !plan_is_past_origin(stream) &&
            (find_obsolete_run(ctx, stream, &model->streams[row]) ||
             find_split_brain(ctx, stream, &model->streams[row]))) {
            is_found = true;
        }
    }
    if (!is_found) {
        FIND(ctx, GUARD_GO, 0, from_name(ctx),
             " responds, and no origin accepts writes for a promoted stream");
    }
}

const struct guard guard_return = {
    .id = "G17",
    .title = "Split-brain risk",
    .judge = check_return,
    .day = {.outlook = OUTLOOK_MOMENTARY},
    .verbs = VERB_LOSES_MESSAGES | VERB_RECREATES_CONSUMERS,
    .before = STEP_COMMITS_PROMOTION | STEP_CREATES_CONSUMER,
    .is_about_origins = true,
    .remedy = "Fence the returned region with `farshore plan fence`, then resume. If its streams "
              "have been failed back, give up this run in the console (:run).",
    .console_remedy = "Press ESC, and type :fence to block writes in the returned region. :run "
                      "then continues the run, or gives it up.",
    .go = "The old primary is silent, or its servers show the fence.",
    .stop = "The old primary is back, and an origin has the same subjects as its promoted stream.",
};

/* ---- meta quorum and standby ---- */

/* Without the system account, quorum is unproven: a leader responds for seconds after losing it. */
static void check_meta_leader(struct guard_ctx *ctx)
{
    if (ctx->model->meta.has_quorum == TRI_YES) {
        NOT_CHECKED(ctx, "the meta leader responds, but its peers are " NO_SYSTEM_ACCOUNT_TEXT);
        return;
    }
    FIND(ctx, GUARD_STOP, -1, "no meta leader responds to STREAM.NAMES; a request sent now may be ",
         "executed much later");
    SET_REMEDY(ctx, "During an election, try again in 20 s. Otherwise ask the operator of the ",
               "servers to restore the quorum: a rescue needs the system account.");
}

/* Without the system account, only stream leaders show whether enough servers are up. */
static void check_stream_leaders(struct guard_ctx *ctx, uint32_t region)
{
    const struct reach_row *poll = model_find_reach(ctx->model, region, ROW_NONE);
    const char *name = ctx->model->regions[region].name;
    struct ready_number led, all;
    /* Check only before a run: during it, new and moved streams are briefly leaderless. */
    if (ctx->step != GUARD_ALL || poll == NULL || poll->responses >= poll->requests) {
        NOT_CHECKED(ctx, name, " responds, but its servers are " NO_SYSTEM_ACCOUNT_TEXT);
        return;
    }
    FIND_REASON(ctx, "leaderless", NULL, NULL, poll->responses == 0 ? GUARD_STOP : GUARD_WARN,
                model_age(ctx->model, poll->mono_ns), ready_print(&led, poll->responses), " of ",
                ready_print(&all, poll->requests), " streams in ", name, " have a leader");
}

/* Report a quorum that exists now, and may not outlive the region. True if it was reported. */
static bool forecast_quorum(struct guard_ctx *ctx, const struct meta_view *meta)
{
    enum tri survives = view_meta_survives(ctx->model, ctx->from);
    if (meta->has_quorum == TRI_NO || (survives == TRI_YES && meta->leader != NULL)) {
        return false;
    }
    if (survives == TRI_NO && plan_find_step(ctx->plan, "rescue") != SIZE_MAX) {
        NOT_CHECKED(ctx, "no meta quorum without ", from_name(ctx),
                    ": the plan begins with a rescue");
    } else if (survives == TRI_NO) {
        FIND_REASON(ctx, NULL, NULL, from_name(ctx), GUARD_STOP, meta->leader_age_ns,
                    "the meta group has no quorum without ", from_name(ctx),
                    ", and a rescue needs nats-server 2.15");
    } else {
        FIND_REASON(ctx, NULL, NULL, from_name(ctx), GUARD_STOP, -1,
                    "unknown whether the meta group has a leader without ", from_name(ctx));
        guard_day(ctx)->outlook = OUTLOOK_UNOBSERVED;
    }
    return true;
}

static bool changes_meta_in(const struct guard_ctx *ctx, const char *region)
{
    const struct plan *plan = ctx->plan;
    size_t end = ctx->step == GUARD_ALL ? plan->step_count : ctx->step + 1;
    for (size_t i = ctx->step == GUARD_ALL ? 0 : ctx->step; i < end; i++) {
        if (step_kind_has(plan->steps[i].kind, STEP_CHANGES_META) &&
            text_equal(plan->steps[i].region, region)) {
            return true;
        }
    }
    return false;
}

static void check_domain_quorum(struct guard_ctx *ctx, uint32_t region)
{
    const char *name = ctx->model->regions[region].name;
    struct domain_view domain = {0};
    struct ready_number alive, size;
    for (size_t i = 0; i < view_domains(ctx->model) && !text_equal(domain.region, name); i++) {
        view_domain(ctx->model, i, &domain);
    }
    if (domain.is_standalone) {
        FIND(ctx, GUARD_GO, 0, name, " is a single server, which needs no quorum");
    } else if (domain.has_quorum == TRI_YES && !model_has_system_account(ctx->model)) {
        NOT_CHECKED(ctx, "the meta leader of ", name,
                    " responds, but its peers are " NO_SYSTEM_ACCOUNT_TEXT);
    } else if (domain.has_quorum == TRI_YES && domain.leader != NULL) {
        FIND(ctx, GUARD_GO, 0, "the meta leader of ", name, " is ", domain.leader, ", ",
             ready_print(&alive, domain.alive), " of ", ready_print(&size, domain.size),
             " peers are up");
    } else {
        FIND_REASON(ctx, NULL, NULL, name, GUARD_STOP, -1,
                    "no meta leader with a quorum is known in ", name,
                    "; a request sent now may be executed much later");
        SET_REMEDY(ctx, "Start the JetStream servers of ", name,
                   " until more than half of them are up. During an election, try again in 20 s.");
        guard_day(ctx)->remedy = "start the standby's JetStream servers";
    }
}

/* Each domain has its own meta group, which matters only if a step changes it. */
static void check_domain_quorums(struct guard_ctx *ctx)
{
    if (changes_meta_in(ctx, ctx->plan->from)) {
        check_domain_quorum(ctx, ctx->from);
    }
    if (changes_meta_in(ctx, ctx->plan->to) || !guard_has_found(ctx)) {
        check_domain_quorum(ctx, ctx->to);
    }
}

/* A standby server that has only just gone silent may be paused, so a rescue is not advised yet. */
static bool report_silent_member(struct guard_ctx *ctx, const struct meta_view *meta)
{
    const struct model *model = ctx->model;
    if (meta->has_quorum != TRI_NO || !judge_answers(model, ctx->to)) {
        return false;
    }
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name == NULL || row->region != ctx->to || !row->has_jetstream ||
            row->state == SERVER_UP || row->has_shut_down || judge_is_member(model, i) == TRI_NO ||
            model_age(model, row->since.mono_ns) > PAUSE_NS) {
            continue;
        }
        FIND(ctx, GUARD_STOP, meta->leader_age_ns, "no meta quorum while ", row->name,
             " does not respond; a request sent now may be executed much later");
        SET_REMEDY(ctx, "Try again in 20 s: ", row->name, " may only be paused. If it stays ",
                   "silent, start it; from nats-server 2.15 on, a rescue also restores a quorum.");
        return true;
    }
    return false;
}

static void check_quorum(struct guard_ctx *ctx)
{
    struct meta_view meta;
    struct ready_number alive;
    struct ready_number size;

    if (!model_has_system_account(ctx->model)) {
        check_meta_leader(ctx);
        return;
    }
    view_meta(ctx->model, &meta);
    if (ctx->plan->assumes_death && forecast_quorum(ctx, &meta)) {
        return;
    }
    if (meta.has_quorum == TRI_YES && meta.leader != NULL) {
        FIND(ctx, GUARD_GO, meta.leader_age_ns, "the meta leader is ", meta.leader, " in ",
             meta.leader_region, ", ", ready_print(&alive, meta.alive.number), " of ",
             ready_print(&size, meta.size.number), " peers are up");
        return;
    }
    if (ctx->step == GUARD_ALL && plan_find_step(ctx->plan, "rescue") != SIZE_MAX) {
        FIND(ctx, GUARD_GO, meta.leader_age_ns, "no meta quorum without ", from_name(ctx),
             ": the plan begins with a rescue");
        guard_set_check(ctx, GUARD_NOT_CHECKED);
        return;
    }
    if (report_silent_member(ctx, &meta)) {
        return;
    }
    struct quorum_advice advice;
    view_quorum_advice(ctx->model, &advice);
    bool is_final = meta.has_quorum != TRI_NO && /* otherwise the advice text covers it */
                    versions_all_from(ctx->model, ctx->from, 2, 15, 0) == TRI_NO;
    FIND(ctx, GUARD_STOP, meta.leader_age_ns,
         advice.text[0] != '\0' ? advice.text : "no meta leader is known yet",
         is_final ? "; if the quorum is lost, there is no rescue before 2.15" : "",
         "; a request sent now may be executed much later");
}

const struct guard guard_quorum = {
    .id = "G21",
    .title = "JetStream meta quorum",
    .judge = check_quorum,
    .variant = {&strategy_domains, .judge = check_domain_quorums},
    .day = {.check = "quorum",
            .remedy = "add an arbiter in a third region, or upgrade to nats-server 2.15, whose "
                      "quorum a failover can rescue"},
    .except =
        VERB_ONLY_RESCUES | VERB_ONLY_KUBERNETES | VERB_NAMES_SERVER, /* it may be the leader */
    .before = STEP_CHANGES_META,
    .retry = GUARD_RETRY_ALWAYS,
    .remedy = "Start JetStream servers until more than half of the meta group is up. From "
              "nats-server 2.15 on, `farshore plan rescue` restores a quorum without them. During "
              "an election, try again in 20 s.",
    .console_remedy = "Start JetStream servers until more than half of the meta group is up, or "
                      "wait 20 s for an election. From nats-server 2.15 on, :rescue restores a "
                      "quorum without them.",
    .go = "A meta leader reports a quorum. Across JetStream domains: in each region that the plan "
          "changes, unless it is a single server.",
    .not_checked =
        "The plan begins with a rescue; or there is no system account, and a meta leader responds.",
    .stop = "The quorum is lost or unknown: a request sent now could be executed much later.",
};

/* A server that comes and goes must not change the phrase while the operator types it. A slow one
 * stalls a move out of its region, whereas a standby's quorum does not wait for it. */
static bool is_unsteady(const struct guard_ctx *ctx, uint32_t region, const struct guard *guard)
{
    const struct model *model = ctx->model;
    for (uint32_t i = 0; guard == &guard_both && i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region == region && row->name != NULL && server_is_slow(model, row)) {
            return true;
        }
    }
    return short_phrase_accepts(ctx->facts->typed, guard->risk);
}

/* Any silent server is a warning, but only the JetStream servers decide the streams' quorum. */
static void check_servers(struct guard_ctx *ctx, uint32_t region, int64_t age_ns,
                          const struct guard *guard)
{
    const struct model *model = ctx->model;
    struct region_view view;
    struct ready_number up, all;
    uint32_t peers = 0, peers_up = 0;
    view_region(model, region, &view);
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region == region &&
            (row->has_jetstream || row->id == NULL || judge_is_member(model, i) == TRI_YES)) {
            peers++;
            peers_up += row->state == SERVER_UP ? 1 : 0;
        }
    }
    if (2 * peers_up <= peers) {
        FIND(ctx, GUARD_STOP, age_ns, ready_print(&up, peers_up), " of ", ready_print(&all, peers),
             peers < view.servers ? " JetStream servers of " : " servers of ", view.name,
             " respond: its streams have no quorum");
    } else if (view.servers_up == view.servers && ctx->step == GUARD_ALL &&
               is_unsteady(ctx, region, guard)) {
        FIND(ctx, GUARD_WARN, age_ns, "all servers of ", view.name,
             " respond now, but one has just been slow or silent");
    } else {
        FIND(ctx, view.servers_up < view.servers ? GUARD_WARN : GUARD_GO, age_ns,
             ready_print(&up, view.servers_up), " of ", ready_print(&all, view.servers),
             " servers of ", view.name, " respond",
             peers_up < peers && verb_has(ctx->plan->verb, VERB_LOSES_MESSAGES)
                 ? ": the streams lack a replica until all are back"
                 : "");
    }
}

static void check_standby(struct guard_ctx *ctx)
{
    const struct model *model = ctx->model;
    /* An unfence needs only the fenced region, so check that region instead of the standby. */
    uint32_t region = verb_has(ctx->plan->verb, VERB_ONLY_UNFENCES) ? ctx->from : ctx->to;
    const struct region_row *row = &model->regions[region];
    struct region_view view;
    struct ready_number age;
    view_region(model, region, &view);
    /* The age includes time when this process was suspended: data goes stale then too. */
    int64_t age_ns = row->last_mono_ns == NEVER ? -1 : model->mono_ns - row->last_mono_ns;
    if (age_ns < 0 || age_ns > FRESH_NS || !view_region_responds(model, region)) {
        FIND(ctx, GUARD_STOP, age_ns, view.name, age_ns < 0 ? " has " : " last responded ",
             age_ns < 0 ? "never responded" : ready_print_time(&age, age_ns),
             age_ns < 0 ? "" : " ago");
        return;
    }
    if (!model_has_system_account(model)) {
        check_stream_leaders(ctx, region);
        return;
    }
    check_servers(ctx, region, age_ns, &guard_standby);
}

const struct guard guard_standby = {
    .id = "G22",
    .risk = "standby",
    .title = "Standby server health",
    .judge = check_standby,
    .day = {.check = "regions",
            .remedy = "start the standby's servers, or repair the connection to them"},
    .except = VERB_ONLY_ELECTS | VERB_ONLY_KUBERNETES,
    .before = STEP_SENDS,
    .waiver = WAIVE_WARN,
    .accepts = "that the standby is not fully healthy",
    .retry = GUARD_RETRY_ALWAYS,
    .remedy = "Start the region's servers, or repair your connection to them (`farshore status`). "
              "While most of them respond, you can accept it with --waive G22.",
    .console_remedy = "Start the region's servers, or repair your connection to them.",
    .go = "All servers of the standby responded recently. For unfence: those of the fenced region.",
    .not_checked = "There is no system account, and every stream of the region has a leader.",
    .warn = "Some of these servers are silent. Without the system account: some streams have no "
            "leader.",
    .stop = "At most half of those with JetStream respond, or none did in the last 5 s.",
};

/* ---- plans that need both regions ---- */

static void check_both(struct guard_ctx *ctx)
{
    struct region_view view;
    struct ready_number left;
    view_region(ctx->model, ctx->from, &view);
    if (view.verdict != VERDICT_OK && view.verdict != VERDICT_DEGRADED) {
        FIND(ctx, GUARD_STOP, ctx->life_age_ns, view.name, " is ",
             name_of(&names_verdict, view.verdict), ": this plan needs both regions to be healthy");
        return;
    }
    /* Wait for verdict.clear only before a run starts. After that, it is safer to finish. */
    bool is_home = ctx->step == GUARD_ALL && verb_has(ctx->plan->verb, VERB_DEMOTES);
    if (is_home && ctx->verdict.clear_left_ns >= 0) {
        FIND(ctx, GUARD_STOP, ctx->life_age_ns, view.name,
             " is back, but may fail again: it must stay healthy for another ",
             ready_print_time(&left, ctx->verdict.clear_left_ns));
        return;
    }
    if (!model_has_system_account(ctx->model)) {
        check_stream_leaders(ctx, ctx->from);
        return;
    }
    check_servers(ctx, ctx->from, ctx->life_age_ns, &guard_both);
    if (ctx->plan->verb == VERB_SWITCHOVER && has_lost_most(ctx)) {
        remedy_life(ctx);
    }
}

const struct guard guard_both = {
    .id = "G26",
    .risk = "health",
    .title = "Health of both regions",
    .judge = check_both,
    .verbs = VERB_MOVES_LIVE | VERB_AFTER_FAILOVER,
    .before = STEP_FENCES | STEP_NEEDS_OLD_REGION,
    .waiver = WAIVE_WARN,
    .accepts = "that a region is not fully healthy",
    .retry = GUARD_RETRY_ALWAYS,
    .is_root_cause = true, /* explains unknown configs, consumers and mirrors */
    .remedy =
        "Wait until `farshore status` shows the region as OK. If the region is dead, use `farshore "
        "plan failover`. While most of its servers respond, you can accept it with --waive G26.",
    .console_remedy = "Wait until the region is OK; this form updates itself. If it is dead, "
                      "press ESC and type :failover.",
    .go = "The old region is OK, and all of its servers respond.",
    .not_checked = "There is no system account, and every stream of the region has a leader.",
    .warn = "One of its servers is silent or slow. Without the system account: some streams have "
            "no leader.",
    .stop = "The old region is neither OK nor DEGRADED: a dead region needs a failover. Demote and "
            "failback also wait for `verdict.clear`.",
};
