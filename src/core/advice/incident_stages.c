/*
 * incident_stages.c - follow an incident through its stages, and remember when each was reached.
 *
 * Why:   the model keeps only the newest run and the present verdicts, so the times need a row of their own.
 * How:   once an interval, each stage is read from the same situation as the next step. A stage that a run
 *        completes takes that run's time, which every console gets. Others take the time at which they were seen.
 *        The observer's times replace a process's own, so that all screens show the same.
 * Rules: a stage that was complete before this process watched has no time. A region that goes down again while
 *        its streams are still elsewhere continues the incident. A run with --except completes its stage, which
 *        then counts the streams that were left out.
 * See:   include/farshore/core/advice/view_incident.h; tests/unit/core/advice/test_incident_stages.c
 */
#include "core/events/source.h"
#include "core/health/consumers/applications.h"
#include "core/health/recovery/unrecovered.h"
#include "core/health/run_effects.h"
#include "core/model/rows_problem.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/events/outage_record.h"
#include "farshore/core/formats/outcome_counts.h"
#include "farshore/core/problems/harms.h"
#include "farshore/core/problems/problem_list.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_applications.h"
#include "farshore/core/views/view_kept.h"
#include "farshore/core/views/view_topology.h"
#include "next_step.h"

#define SETTLED_NS (15 * NS_PER_S) /* by then a new process has read all configs and the last run */
#define FRESH_NS (30 * NS_PER_S)   /* an older report is from an observer that has died */
#define SAME_NS                                                                                    \
    (30 * NS_PER_S) /* by so much two processes may differ about the start of one outage */

#define HARM_LEAD_NS (5 * NS_PER_S) /* a harm that began less before a death is part of that */
#define JITTER_NS (100 * NS_PER_MS) /* between two conversions of one time of death to UTC */
#define RECORDS_NS (3 * NS_PER_S)   /* by then the records that a run has changed are polled */

struct stage_ctx {
    const struct model *model;
    const struct situation *now;
    const struct next_region *region;
    struct incident_row *row;
    int64_t seen_at_ns; /* the time for a change that is seen now; 0 if it may be old */
};

static bool has_settled(const struct model *model)
{
    return model->begun_mono_ns != NEVER && model->mono_ns - model->begun_mono_ns > SETTLED_NS;
}

static void set_stage(struct incident_row *row, enum stage stage, enum stage_state state,
                      int64_t at_ns)
{
    if (row->stages[stage].state != state) {
        row->stages[stage].state = state;
        row->stages[stage].at_ns = state == STAGE_DONE ? at_ns : 0;
        row->stages[stage].is_shared = false;
    }
}

static bool is_done(const struct incident_row *row, enum stage stage)
{
    return row->stages[stage].state == STAGE_DONE;
}

/* The newest run since the outage began that has one of these traits, and was not refused. */
static bool find_run(const struct stage_ctx *ctx, unsigned traits, struct run_view *out)
{
    bool is_found = false;
    *out = (struct run_view){0};
    for (enum run_place place = RUN_HERE; place < RUN_PLACES; place++) {
        struct run_view run;
        if (view_run(ctx->model, place, &run) && (run.traits & traits) != 0 &&
            run.state != ACT_REFUSED && run.since_at_ns >= ctx->row->began_at_ns &&
            (!is_found || run.since_at_ns > out->since_at_ns)) {
            *out = run;
            is_found = true;
        }
    }
    return is_found;
}

static bool is_failing_over(const struct model *model, const char *region)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        const struct run_row *run = &model->runs[i];
        if ((run->traits & RUN_FAILS_OVER) != 0 && run->state == ACT_RUNNING &&
            text_equal(run->from, region)) {
            return true;
        }
    }
    return false;
}

/* The problem of a region that responds, while no stream accepts writes for want of a leader; NULL none. */
static const struct problem_row *find_leaderless(const struct model *model, const char *region)
{
    for (uint32_t i = 0; i < model->problem_count; i++) {
        const struct problem_row *row = &model->problems[i];
        if (row->last.kind == &problem_stream_leaderless && row->last.is_total &&
            text_equal(row->last.region, region) &&
            row->seen_mono_ns - row->since.mono_ns >= row->last.kind->lasting_ns &&
            model_age(model, row->seen_mono_ns) <= MISSES * model->interval_ns) {
            return row;
        }
    }
    return NULL;
}

static bool has_stopped(const struct run_view *run)
{
    return run->state == ACT_STOPPED || run->is_lost;
}

/* The streams that a completed run has left out on request. */
static int64_t count_left_out(const struct run_view *run)
{
    return run->state == ACT_DONE ? outcome_counts_read(run->counts, run->text).left_out : 0;
}

/* ---- the stages ---- */

/* The shared time of death replaces this process's own. A death after a return is not the start. */
static void follow_death(const struct stage_ctx *ctx, uint32_t region)
{
    struct incident_row *row = ctx->row;
    struct death_view death;
    if (row->is_from_harm || !view_death(ctx->model, region, &death)) {
        return;
    }
    int64_t at_ns = wide_count(wide_add(ctx->model->at_ns, -death.age_ns));
    int64_t moved_at_ns = ctx->region->successor_at_ns;
    bool is_other = wide_minus(at_ns, row->began_at_ns) > JITTER_NS ||
                    wide_minus(row->began_at_ns, at_ns) > JITTER_NS;
    if (row->began_at_ns == 0
            ? moved_at_ns == 0 || at_ns < moved_at_ns
            : is_other && death.host != NULL && at_ns < row->stages[STAGE_DETECTED].at_ns) {
        row->began_at_ns = at_ns;
    }
}

static void begin_at_harm(struct incident_row *row, int64_t at_ns)
{
    if (at_ns > 0 && wide_minus(wide_count(row->began_at_ns), at_ns) > HARM_LEAD_NS) {
        row->began_at_ns = at_ns;
        row->is_from_harm = true;
    }
}

/* A region that is evacuated has no time of death, so the clock starts when its applications began to fail. */
static void follow_harms(const struct stage_ctx *ctx)
{
    const struct model *model = ctx->model;
    struct incident_row *row = ctx->row;
    if (row->began_at_ns == 0 && next_region_is_up(ctx->region) &&
        is_failing_over(model, row->region)) {
        int64_t at_ns = harms_before_death(model, row->region, model->at_ns);
        row->is_from_harm = at_ns < model->at_ns;
        row->began_at_ns = row->is_from_harm ? at_ns : 0;
    }
    begin_at_harm(row, harms_before_death(model, row->region, row->began_at_ns));
}

static void follow_failover(const struct stage_ctx *ctx)
{
    const struct next_region *region = ctx->region;
    struct incident_row *row = ctx->row;
    struct run_view run;
    bool has_run = find_run(ctx, RUN_FAILS_OVER, &run) && text_equal(run.from, region->name);
    int64_t left_out = has_run ? count_left_out(&run) : 0;

    if (has_run) {
        row->is_evacuation = text_equal(run.verb, name_of(&names_plan_verb, VERB_EVACUATE));
    } else if (!row->has_moved && region->successor == NULL) {
        row->is_evacuation = row->is_evacuation && region->verdict != VERDICT_DOWN;
    }
    row->has_moved = row->has_moved || region->successor != NULL;
    if (left_out > 0) { /* the observer may have reported the stage as done already */
        row->failover_left_out = left_out;
    }
    if (is_done(row, STAGE_FAILED_OVER) ||
        (next_region_is_up(region) && region->successor == NULL)) {
        return;
    }
    if (has_run && (has_stopped(&run) || run.state == ACT_RUNNING)) {
        set_stage(row, STAGE_FAILED_OVER, has_stopped(&run) ? STAGE_STOPPED : STAGE_PENDING, 0);
    } else if (region->successor != NULL) {
        set_stage(row, STAGE_FAILED_OVER,
                  region->has_origins && left_out == 0 ? STAGE_PARTIAL : STAGE_DONE,
                  has_run && run.state == ACT_DONE ? run.since_at_ns : ctx->seen_at_ns);
    } else {
        bool is_standby =
            !region->has_origins && region->serves == 0 && region->role != ROLE_PRIMARY;
        bool is_needed = !is_standby && view_topology_refusal(ctx->model) == NULL;
        set_stage(row, STAGE_FAILED_OVER, is_needed ? STAGE_PENDING : STAGE_NOT_NEEDED, 0);
    }
}

/* The view is about the latest move. Once that is the failback, the failover's result stays as it was. */
static void follow_applications(const struct stage_ctx *ctx)
{
    struct incident_row *row = ctx->row;
    struct applications_view view;

    view_applications(ctx->model, &view);
    bool is_ours =
        view.has_move && text_equal(view.from, row->region) && view.moved_at_ns >= row->began_at_ns;
    if (is_done(row, STAGE_APPLICATIONS) && row->stages[STAGE_APPLICATIONS].at_ns == 0 && is_ours) {
        row->stages[STAGE_APPLICATIONS].at_ns = view.working_at_ns;
    }
    if (is_ours && ctx->now->service.left_behind > 0) { /* even if it was found only later */
        set_stage(row, STAGE_APPLICATIONS, STAGE_PARTIAL, 0);
        return;
    }
    if (is_done(row, STAGE_APPLICATIONS) || !is_done(row, STAGE_FAILED_OVER) ||
        (!is_ours && row->stages[STAGE_APPLICATIONS].state != STAGE_PENDING)) {
        return;
    }
    enum stage_state state = view.back > 0 ? STAGE_PARTIAL : STAGE_PENDING;
    state = view.is_working ? STAGE_DONE : state;
    set_stage(row, STAGE_APPLICATIONS, is_ours && view.is_known ? state : STAGE_UNKNOWN,
              view.working_at_ns);
}

/*
 * A region is back once no server there can accept writes for a stream that has moved. If its streams have
 * left or are leaving, the reconcile needs all its servers.
 */
static void follow_return(const struct stage_ctx *ctx)
{
    const struct next_region *region = ctx->region;
    bool is_safe = region->moved.state == MOVED_NOTHING || region->moved.state == MOVED_FENCED;
    bool awaits_servers = region->servers_up < region->servers && !ctx->now->is_reconciled &&
                          (ctx->row->has_moved || is_failing_over(ctx->model, region->name));
    bool is_leaderless = find_leaderless(ctx->model, region->name) != NULL;

    if (next_region_is_up(region) && is_safe && !awaits_servers && !is_leaderless) {
        set_stage(ctx->row, STAGE_BACK, STAGE_DONE, ctx->seen_at_ns);
    } else if (region->verdict == VERDICT_DOWN || region->moved.state == MOVED_AWAY ||
               is_leaderless) {
        set_stage(ctx->row, STAGE_BACK, STAGE_PENDING, 0);
    }
}

/* The origins are deleted, and the returned region has neither their folders nor tail mirrors. */
static bool has_nothing_to_reconcile(const struct stage_ctx *ctx)
{
    const struct next_region *region = ctx->region;
    return is_done(ctx->row, STAGE_BACK) && region->displaced.count > 0 &&
           region->moved.streams == 0 &&
           region->held.count + region->set_aside.count + region->unread.count == 0;
}

/* A failback and a demote begin with a reconcile. The run may be DONE without having read everything. */
static void follow_reconcile(const struct stage_ctx *ctx)
{
    struct run_view run = {0};

    enum stage_state state = ctx->row->stages[STAGE_RECONCILED].state;
    if (!ctx->row->has_moved) {
        return;
    }
    if (!find_run(ctx, RUN_RECONCILES | RUN_RELOCATES_STREAMS, &run)) {
        if (ctx->region != NULL && (state == STAGE_PENDING || state == STAGE_NOT_NEEDED)) {
            set_stage(ctx->row, STAGE_RECONCILED,
                      has_nothing_to_reconcile(ctx) ? STAGE_NOT_NEEDED : STAGE_PENDING, 0);
        }
        return;
    }
    if (run.state == ACT_DONE || state == STAGE_DONE || state == STAGE_PARTIAL) {
        state = unrecovered_since(ctx->model, ctx->row->began_at_ns) ? STAGE_PARTIAL : STAGE_DONE;
        if (state == STAGE_PARTIAL && run.for_ns < RECORDS_NS) {
            return;
        }
    } else if (ctx->row->ended.mono_ns == NEVER &&
               (state != STAGE_NOT_NEEDED || (run.traits & RUN_RECONCILES) != 0)) {
        state =
            has_stopped(&run) && (run.traits & RUN_RECONCILES) != 0 ? STAGE_STOPPED : STAGE_PENDING;
    }
    set_stage(ctx->row, STAGE_RECONCILED, state, run.since_at_ns);
}

static void follow_protection(const struct stage_ctx *ctx)
{
    const struct situation *now = ctx->now;
    struct run_view run;
    bool has_run = find_run(ctx, RUN_RELOCATES_STREAMS, &run);
    bool has_ended = has_run && run.state == ACT_DONE;
    int64_t left_out = has_run ? count_left_out(&run) : 0;

    if (has_run && (has_stopped(&run) || run.state == ACT_RUNNING)) {
        set_stage(ctx->row, STAGE_PROTECTED, has_stopped(&run) ? STAGE_STOPPED : STAGE_PENDING, 0);
    } else if (left_out > 0) {
        set_stage(ctx->row, STAGE_PROTECTED, STAGE_DONE, run.since_at_ns);
        ctx->row->protection_left_out = left_out;
    } else if (ctx->region->successor != NULL || !now->coverage.is_known ||
               !(has_ended || is_done(ctx->row, STAGE_BACK))) {
        set_stage(ctx->row, STAGE_PROTECTED, STAGE_PENDING, 0);
    } else {
        /* A completed run has mirrored all its streams, so one without a mirror was never failed over. */
        bool has_gaps =
            (!has_ended && now->coverage.bare > 0) || now->alarms.counts[ALARM_UNPROTECTED] > 0;
        if (has_gaps && has_ended && run.for_ns < RECORDS_NS) {
            return; /* the run's last move may not have been sampled yet */
        }
        set_stage(ctx->row, STAGE_PROTECTED, has_gaps ? STAGE_PARTIAL : STAGE_DONE,
                  has_ended ? run.since_at_ns : ctx->seen_at_ns);
    }
}

/* ---- the incident ---- */

static void close_stages(struct incident_row *row, enum stage_state rest)
{
    for (enum stage stage = 0; stage < STAGES; stage++) {
        if (row->stages[stage].state == STAGE_PENDING ||
            row->stages[stage].state == STAGE_STOPPED) {
            set_stage(row, stage, rest, 0);
        }
    }
}

/* What is still open gets the state `rest`, and the clock stops at the last stage. */
static void end_incident(const struct stage_ctx *ctx, enum stage last, enum stage_state rest)
{
    struct incident_row *row = ctx->row;
    struct run_view run;
    if (find_run(ctx, RUN_RELOCATES_STREAMS, &run)) {
        row->has_failed_back = (run.traits & RUN_RETURNS_HOME) != 0;
        row->has_demoted = text_equal(run.verb, name_of(&names_plan_verb, VERB_DEMOTE));
    }
    close_stages(row, rest);
    row->ended.mono_ns = ctx->model->mono_ns;
    row->ended.at_ns = is_done(row, last) ? row->stages[last].at_ns : ctx->seen_at_ns;
}

static void follow(struct model *model, const struct situation *now, uint32_t region)
{
    struct incident_row *row = &model->incidents[0];
    bool is_settled = has_settled(model);
    bool was_watching = is_settled && row->seen_mono_ns != NEVER &&
                        model->mono_ns - row->seen_mono_ns <= MISSES * model->interval_ns;
    const struct stage_ctx ctx = {model, now, &now->regions[region], row,
                                  was_watching ? model->at_ns : 0};

    row->seen_mono_ns = model->mono_ns;
    follow_death(&ctx, region);
    follow_harms(&ctx);
    follow_failover(&ctx);
    follow_applications(&ctx);
    follow_return(&ctx);
    if (row->has_moved && !is_settled && ctx.region->successor == NULL) {
        return; /* the observer knows of a failover that this process has not read yet */
    }
    if (row->has_moved) {
        follow_reconcile(&ctx);
        follow_protection(&ctx);
        if (is_done(row, STAGE_PROTECTED) || row->stages[STAGE_PROTECTED].state == STAGE_PARTIAL) {
            end_incident(&ctx, STAGE_PROTECTED, STAGE_UNKNOWN);
        }
    } else if (is_done(row, STAGE_BACK) && next_region_is_up(ctx.region) &&
               ctx.region->clear_left_ns < 0 && now->acting[0] == '\0') {
        end_incident(&ctx, STAGE_BACK, STAGE_NOT_NEEDED);
    }
}

/* Neither streams without leaders, nor a failover on an operator's word, need a DOWN verdict. */
static bool is_dead(const struct model *model, const struct region_row *region)
{
    return region->verdict == VERDICT_DOWN ||
           (region->verdict == VERDICT_DEGRADED && find_leaderless(model, region->name) != NULL) ||
           (region->verdict != VERDICT_OK && is_failing_over(model, region->name));
}

/* For a process that starts after the region's return. A switchover leaves the same traces for a moment. */
static bool was_failed_over(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        unsigned traits = model->runs[i].traits;
        if ((traits & RUN_MOVES_LIVE) != 0 && (traits & RUN_RETURNS_HOME) == 0) {
            return false;
        }
    }
    return model->incident_count == 0 && view_has_failed_over(model, region);
}

/* Replace the row by an empty one; NULL if out of memory. */
static struct incident_row *new_incident(struct model *model, const char *region)
{
    if (model->incident_count == 0 &&
        !model_make_room(model, (void **)&model->incidents, 0, &model->incident_capacity,
                         sizeof(*model->incidents))) {
        return NULL;
    }
    struct incident_row *row = &model->incidents[0];
    if (model->incident_count > 0) {
        model_free_text(model, &row->region);
    }
    model->incident_count = 1;
    *row = (struct incident_row){.seen_mono_ns = NEVER, .ended = {NEVER, 0}};
    model_set_text(model, &row->region, region);
    return row;
}

static void begin_incident(struct model *model, const struct region_row *region)
{
    struct incident_row *row = new_incident(model, region->name);
    if (row == NULL) {
        return;
    }
    /* Without a handover, a late process reaches the verdict later than those that saw the region die. */
    bool is_first_verdict = region->verdict == VERDICT_DOWN &&
                            (region->life_mono_ns != NEVER || region->past_mono_ns != NEVER);
    set_stage(row, STAGE_DETECTED, STAGE_DONE, is_first_verdict ? region->since.at_ns : 0);
    const struct problem_row *leaderless = find_leaderless(model, region->name);
    if (leaderless != NULL && region->verdict == VERDICT_DEGRADED) {
        row->is_evacuation = row->is_from_harm = true;
        row->began_at_ns = wide_count(leaderless->since.at_ns);
        row->stages[STAGE_DETECTED].at_ns =
            wide_add(row->began_at_ns, problem_stream_leaderless.lasting_ns);
    }
}

/* The region of the incident that is not over; ROW_NONE. */
static uint32_t open_region(const struct model *model)
{
    const struct incident_row *row = model->incident_count > 0 ? &model->incidents[0] : NULL;
    return row != NULL && row->region != NULL && row->ended.mono_ns == NEVER
               ? model_find_region(model, row->region)
               : ROW_NONE;
}

/* A dead region replaces an open incident unless that one's region is dead too. */
static bool may_begin(const struct model *model, uint32_t index, uint32_t open)
{
    const struct region_row *region = &model->regions[index];
    return index != open && region->role != ROLE_ARBITER &&
           (open == ROW_NONE || !is_dead(model, &model->regions[open])) &&
           (is_dead(model, region) || was_failed_over(model, index));
}

static void sweep(struct model *model)
{
    uint32_t open = open_region(model);
    bool has_work = open != ROW_NONE;
    struct situation now;

    if (!has_work && model->incident_count > 0 && has_settled(model) &&
        model->incidents[0].ended.mono_ns != NEVER &&
        model_age(model, model->incidents[0].ended.mono_ns) < INCIDENT_SHOWN_NS) {
        /* The rest can be recovered after the incident's end. */
        follow_reconcile(&(struct stage_ctx){.model = model, .row = &model->incidents[0]});
    }
    for (uint32_t i = 0; i < model->region_count && !has_work; i++) {
        has_work = may_begin(model, i, open);
    }
    if (!has_work) {
        return;
    }
    if (model->incident_count == 0 && run_has_restored(model)) {
        (void)new_incident(model, NULL); /* its traces outlive the run, and are not an outage's */
    }
    situation_read(model, &now);
    if (now.is_blind) {
        return;
    }
    for (uint32_t i = 0; i < now.region_count; i++) {
        const struct next_region *region = &now.regions[i];
        /* A restore looks like a failover until its run is reported. */
        bool is_early = has_settled(model) && model->regions[i].verdict == VERDICT_OK &&
                        wide_minus(model->at_ns, region->successor_at_ns) < RUN_REPORT_NS;
        bool has_left = region->successor != NULL && !is_early;
        if (may_begin(model, i, open) && (has_left || (is_dead(model, &model->regions[i]) &&
                                                       next_region_is_concerned(region)))) {
            begin_incident(model, &model->regions[i]);
            open = open_region(model);
        }
    }
    if (open < now.region_count) {
        follow(model, &now, open);
    }
}

/* A run's form shows its end at once, and the incident line must not contradict it until the next sweep. */
static void tick(struct model *model)
{
    for (uint32_t i = 0; i < model->run_count && open_region(model) != ROW_NONE; i++) {
        if (model->runs[i].since.mono_ns > model->incidents[0].seen_mono_ns) {
            applications_evaluate(model);
            sweep(model);
        }
    }
}

/* ---- from the observer ---- */

static bool is_same_outage(const struct incident_row *row, const char *region, int64_t began_at_ns)
{
    bool is_near =
        row->began_at_ns <= 0 || began_at_ns <= 0 ||
        (row->began_at_ns - began_at_ns < SAME_NS && began_at_ns - row->began_at_ns < SAME_NS);
    return text_equal(row->region, region) && is_near;
}

/* A process that has just started takes the whole incident. Later it takes only the times of what it sees as done. */
static void apply_past_incident(struct model *model, const struct event *any)
{
    const struct evt_past_incident *event = &any->u.past_incident;
    bool is_young = !has_settled(model);
    if (event->age_ns < 0 || event->age_ns > FRESH_NS || !model_is_name(event->region) ||
        (!is_young && text_equal(model->mode, "observe"))) {
        return; /* an observer reads its own heartbeats */
    }
    int64_t sent_at_ns = wide_add(model->at_ns, -event->age_ns);
    int64_t began_at_ns =
        event->elapsed_ns >= 0 ? wide_count(wide_add(sent_at_ns, -event->elapsed_ns)) : 0;
    bool has_row = model->incident_count > 0 && model->incidents[0].region != NULL;
    struct incident_row *row = has_row    ? &model->incidents[0]
                               : is_young ? new_incident(model, event->region)
                                          : NULL;
    /* A process that started between the first harm and the verdict knows only of the death. */
    if (row != NULL && event->is_from_harm && text_equal(row->region, event->region) &&
        wide_add(began_at_ns, event->after_ns[STAGE_DETECTED]) >= row->began_at_ns) {
        begin_at_harm(row, began_at_ns);
    }
    if (row == NULL || !is_same_outage(row, event->region, began_at_ns)) {
        return;
    }
    if (is_young && event->over_ns >= 0 && row->ended.mono_ns == NEVER) {
        int64_t over_ns = wide_clamp(event->over_ns, 0, INCIDENT_SHOWN_NS);
        row->ended = (struct since){model->mono_ns - over_ns, wide_add(sent_at_ns, -over_ns)};
        close_stages(row, event->has_moved ? STAGE_UNKNOWN : STAGE_NOT_NEEDED);
    }
    if ((row->ended.mono_ns != NEVER) != (event->over_ns >= 0)) {
        return; /* one of the two is a heartbeat behind */
    }
    row->began_at_ns = row->began_at_ns > 0 ? row->began_at_ns : began_at_ns;
    row->is_from_harm = row->is_from_harm || event->is_from_harm;
    row->has_moved = row->has_moved || (is_young && event->has_moved);
    for (enum stage stage = 0; stage < STAGES; stage++) {
        int64_t after_ns = event->after_ns[stage];
        /* This process may have ended the incident on samples from before the last move. */
        bool is_taken = is_young || row->stages[stage].state == STAGE_UNKNOWN ||
                        (stage == STAGE_PROTECTED && row->stages[stage].state == STAGE_PARTIAL);
        if (after_ns != -1 && is_taken) {
            set_stage(row, stage, STAGE_DONE, 0);
        }
        if (after_ns >= 0 && is_done(row, stage) && row->began_at_ns > 0) {
            row->stages[stage].at_ns = wide_add(row->began_at_ns, after_ns);
            row->stages[stage].is_shared = true;
        }
    }
}

static_assert(ARRAY_COUNT(((struct evt_past_incident *)NULL)->after_ns) == STAGES,
              "a time for each stage");

static const struct event_field past_incident_fields[] = {
    KEY_TEXT("region", past_incident.region),
    I64("age_ns", past_incident.age_ns, UNIT_NS),
    I64("elapsed_ns", past_incident.elapsed_ns, UNIT_NS),
    I64("over_ns", past_incident.over_ns, UNIT_NS),
    BOOL("has_moved", past_incident.has_moved),
    I64("detected_ns", past_incident.after_ns[STAGE_DETECTED], UNIT_NS),
    I64("failed_over_ns", past_incident.after_ns[STAGE_FAILED_OVER], UNIT_NS),
    I64("applications_ns", past_incident.after_ns[STAGE_APPLICATIONS], UNIT_NS),
    I64("back_ns", past_incident.after_ns[STAGE_BACK], UNIT_NS),
    I64("reconciled_ns", past_incident.after_ns[STAGE_RECONCILED], UNIT_NS),
    I64("protected_ns", past_incident.after_ns[STAGE_PROTECTED], UNIT_NS),
    BOOL("is_from_harm", past_incident.is_from_harm),
};

static const struct event_info events[] = {
    {.type = EVT_PAST_INCIDENT,
     .name = "past_incident",
     BODY(past_incident),
     FIELDS(past_incident_fields),
     .apply = apply_past_incident,
     .is_apart = true},
};

/* ---- the table ---- */

static const char *const state_words[] = {
    [STAGE_PENDING] = "pending", [STAGE_DONE] = "done",       [STAGE_NOT_NEEDED] = "not needed",
    [STAGE_PARTIAL] = "partial", [STAGE_STOPPED] = "stopped", [STAGE_UNKNOWN] = "unknown",
};
static const struct name_table names_stage_state = {state_words, ARRAY_COUNT(state_words)};

#define ROW struct incident_row
#define COLUMN_STAGE(key, stage)                                                                   \
    COLUMN_ENUM(key, stages[stage].state, names_stage_state),                                      \
        COLUMN(key "_at_ns", stages[stage].at_ns, STATE_I64)
static const struct state_field columns[] = {
    COLUMN("region", region, STATE_TEXT),
    COLUMN("began_at_ns", began_at_ns, STATE_I64),
    COLUMN("seen_mono_ns", seen_mono_ns, STATE_TIME),
    COLUMN("has_moved", has_moved, STATE_BOOL),
    COLUMN_SINCE("ended", ended),
    COLUMN_STAGE("detected", STAGE_DETECTED),
    COLUMN_STAGE("failed_over", STAGE_FAILED_OVER),
    COLUMN_STAGE("applications", STAGE_APPLICATIONS),
    COLUMN_STAGE("back", STAGE_BACK),
    COLUMN_STAGE("reconciled", STAGE_RECONCILED),
    COLUMN_STAGE("protected", STAGE_PROTECTED),
    COLUMN_ADDED("detected_is_shared", stages[STAGE_DETECTED].is_shared, STATE_BOOL),
    COLUMN_ADDED("failed_over_is_shared", stages[STAGE_FAILED_OVER].is_shared, STATE_BOOL),
    COLUMN_ADDED("applications_is_shared", stages[STAGE_APPLICATIONS].is_shared, STATE_BOOL),
    COLUMN_ADDED("back_is_shared", stages[STAGE_BACK].is_shared, STATE_BOOL),
    COLUMN_ADDED("reconciled_is_shared", stages[STAGE_RECONCILED].is_shared, STATE_BOOL),
    COLUMN_ADDED("protected_is_shared", stages[STAGE_PROTECTED].is_shared, STATE_BOOL),
    COLUMN_ADDED("has_failed_back", has_failed_back, STATE_BOOL),
    COLUMN_ADDED("has_demoted", has_demoted, STATE_BOOL),
    COLUMN_ADDED("failed_over_left_out", failover_left_out, STATE_I64),
    COLUMN_ADDED("protected_left_out", protection_left_out, STATE_I64),
    COLUMN_ADDED("is_from_harm", is_from_harm, STATE_BOOL),
    COLUMN_ADDED("is_evacuation", is_evacuation, STATE_BOOL),
};
#undef ROW

static const struct state_table incident_table = {
    .id = 47,
    .name = "incident",
    FIELDS(columns),
    ARRAY(struct model, incidents, incident_count, incident_capacity),
    .most = 1,
};

const struct source source_incident = {
    EVENTS(events),
    TABLES(&incident_table),
    .tick = tick,
    .sweep = sweep,
};
