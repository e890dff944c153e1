/*
 * live_run_guards.c - build a run's plan, and evaluate its guards at the start and before each
 * step.
 *
 * Why:   a guard that passed when the plan was built may fail by the time its step runs.
 * How:   the run's thread does the blocking reads (disk, lock, subject owners), and builds and evaluates the
 *        whole plan on a copy of the model. The event loop evaluates a step's guards with the live model.
 * See:   live_run.h; core/guards/guard.h
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/config/config.h"
#include "farshore/core/plan/plan_pending.h"
#include "farshore/core/views/view.h"
#include "farshore/failover/plan_kube_query.h"
#include "farshore/failover/plan_wait.h"
#include "live_run_impl.h"

#define ARMED_NS (1800 * INT64_C(1000000000))

struct guard_ctx {
    size_t step;      /* a step's index, or GUARD_ALL for the whole plan */
    bool needs_death; /* use guard_evaluate_death() instead of guard_evaluate() */
    const struct plan_live_facts *received;
    const struct guard_finding *lack; /* of space, for report_lack_of_space() */
    enum fs_status status;
    bool is_of_stream; /* every blocking finding concerns only the step's stream */
    struct err *err;
};

/* True if the region's verdict shows that it is alive. An unknown state gives false. */
static bool is_alive(const struct live_run *live, const char *name)
{
    enum verdict verdict = live_run_verdict_of(live, name);
    return verdict == VERDICT_OK || verdict == VERDICT_DEGRADED || verdict == VERDICT_PARTITION ||
           verdict == VERDICT_UNREACHABLE;
}

/* True if a guard failure may clear by itself, as after a process stall or a lost reply. */
static bool may_clear_by_itself(const struct live_run *live, const struct plan_live_facts *received,
                                enum guard_retry retry)
{
    switch (retry) {
    case GUARD_RETRY_NEVER:
        break;
    case GUARD_RETRY_ALWAYS:
        return true;
    case GUARD_RETRY_WHILE_REGION_SILENT:
        return !is_alive(live, live->plan->from);
    case GUARD_RETRY_WHILE_LOCK_SILENT:
        return received->lock.state == LOCK_SILENT;
    case GUARD_RETRY_WHILE_SUBJECTS_UNKNOWN:
        return received->is_silent;
    }
    return false;
}

static void set_remedy(struct live_run *live, const struct guard_ctx *guard_ctx,
                       const struct guard_finding *row)
{
    if (row == NULL || !row->is_new) {
        text_copy(live->remedy, sizeof(live->remedy), row != NULL ? row->remedy : "");
    } else if (guard_ctx->step == GUARD_ALL) {
        text_copy(live->remedy, sizeof(live->remedy),
                  "Open the form again, and review the new reason.");
    } else {
        TEXT_BUF(id);
        strbuf_put_shell(&id, row->id);
        (void)snprintf(live->remedy, sizeof(live->remedy),
                       "Remove the cause, or accept the new reason by giving --waive %.160s again.",
                       id.text);
    }
}

static bool is_about(const struct guard_finding *row, const struct plan_stream *stream)
{
    return text_equal(row->reason.account, stream->account) &&
           text_equal(row->reason.subject, stream->origin);
}

/* True if every finding that blocks the step concerns the step's own stream. */
static bool is_own_obstacle(const struct live_run *live, size_t step,
                            const struct guard_report *report)
{
    const struct plan_stream *stream =
        step != GUARD_ALL ? plan_find_stream_of(live->plan, &live->judged.steps[step]) : NULL;
    bool is_it = stream != NULL;
    for (uint32_t i = 0; i < report->count && is_it; i++) {
        const struct guard_finding *row = &report->rows[i];
        is_it = row->state == GUARD_GO || row->is_waived || is_about(row, stream);
    }
    return is_it;
}

static void report_obstacle(struct live_run *live, struct guard_ctx *guard_ctx,
                            struct guard_report *report)
{
    live_run_limit_waivers(live, guard_ctx->step, report);
    const struct guard_finding *row = guard_first_obstacle(report);
    set_remedy(live, guard_ctx, row);
    if (row != NULL) {
        enum fs_status status =
            may_clear_by_itself(live, guard_ctx->received, row->retry) ? ST_TIMEOUT : ST_REFUSED;
        guard_ctx->status =
            err_set(guard_ctx->err, status, "%s %s: %s%s", row->id, row->title, row->text,
                    row->is_new        ? " (new since the confirmation: it needs --waive again)"
                    : row->is_waivable ? " (--waive accepts it)"
                                       : "");
        guard_ctx->is_of_stream = is_own_obstacle(live, guard_ctx->step, report);
        /* List the findings of only one step, since parallel steps would repeat them. */
        if (guard_ctx->step == GUARD_ALL || (status == ST_REFUSED && !live->has_listed)) {
            live->has_listed = true;
            live_run_list_obstacles(live, report);
        }
    } else if (report->has_failed || report->worst == GUARD_STOP) {
        guard_ctx->status = err_set(guard_ctx->err, ST_REFUSED, "cannot evaluate the guards");
    }
}

/* Only the loop may read the recorder's state. */
static void take_recorder(struct live_run *live, void *)
{
    bool is_kept =
        session_keeps_record(live->order.session, live->unrecorded, sizeof(live->unrecorded));
    live->facts.journal.is_recorded = is_kept ? TRI_YES : TRI_NO;
    live->facts.journal.unrecorded = live->unrecorded;
}

static void take_facts(struct live_run *live, const struct plan_live_facts *received)
{
    plan_take_live_facts(received, &live->facts);
    dns_take_readings(&live->reported, &live->facts);
    live_run_on_loop(live, take_recorder, NULL);
}

static void make_plan(struct live_run *live, void *is_draft)
{
    struct plan_request request = live->order.asked->request;
    request.is_draft = *(const bool *)is_draft;
    take_facts(live, &live->received);
    live->plan = plan_make(live_run_model(live), &live->facts, &request, alloc_heap());
}

/* Build the plan from the facts known so far. A draft shows which facts must still be fetched. The plan is
 * NULL if memory ran out. */
static void build_plan(struct live_run *live, bool is_draft)
{
    plan_destroy(live->plan);
    live->plan = NULL;
    (void)live_run_on_copy(live, make_plan, &is_draft, NULL);
}

/* Evaluate the guards for a canary move. The drill's confirmation covers both of its moves, so the
 * phrase is filled in here, and neither move counts as reversing an earlier run. */
static void evaluate_canary(const struct model *model, const struct plan_facts *facts,
                            const struct plan *plan, size_t step, const struct fs_alloc *alloc,
                            struct guard_report *report)
{
    struct plan_facts confirmed = *facts;
    TEXT_BUF_IN(phrase, alloc);
    plan_phrase(plan, facts->waivers, facts->waiver_count, &phrase);
    confirmed.typed = phrase.text;
    confirmed.last_run.to = NULL;
    guard_evaluate(model, &confirmed, plan, step, alloc, report);
}

static void evaluate_plan(struct live_run *live, void *context)
{
    struct guard_ctx *guard_ctx = context;
    const struct model *model = live_run_model(live);
    struct guard_report report;
    take_facts(live, &live->received); /* facts were fetched after the draft */
    if (live->plan == NULL || live->plan->has_failed) {
        guard_ctx->status = err_set(guard_ctx->err, ST_NO_MEMORY, "out of memory for the plan");
        return;
    }
    if (live->order.logged != NULL) {
        return; /* a resumed run uses the journal's steps, and evaluates guards at each step */
    }
    if (live->plan->lack != NULL) {
        guard_ctx->status = err_set(guard_ctx->err, ST_REFUSED, "%s", live->plan->lack);
        return;
    }
    plan_hash(live->plan, live->hash);
    live->facts.hash = live->hash;
    live_run_accept(live, live->plan, GUARD_ALL);
    (live->order.canary != NULL ? evaluate_canary : guard_evaluate)(
        model, &live->facts, live->plan, GUARD_ALL, alloc_heap(), &report);
    live_run_accept_phrase(live, &report);
    report_obstacle(live, guard_ctx, &report);
    if (report.worst == GUARD_GO) {
        live_run_record_risks(live, &report);
    }
    guard_report_end(&report);
}

/* The first fetch is repeated while the lock is silent, because the connections are still new. */
static void fetch_facts(struct live_run *live, const struct plan *plan)
{
    struct wait wait = wait_begin_stoppable(WAIT_CONNECTED, &live->is_stopping);
    bool is_first = !live->received.logins.is_asked;
    do {
        plan_fetch(live->api, plan, live->lock_region, live->run, NULL, &live->received);
    } while (is_first && live->received.lock.state == LOCK_SILENT && wait_retry(&wait));
}

/* A new reconcile fences nothing, so fetch_plan_facts() reads everything. Its draft needs only the moves. */
static void fetch_draft_facts(struct live_run *live)
{
    const struct plan nothing = {.strategy = config_strategy(live->order.config),
                                 .verb = live->order.asked->request.verb};
    if (nothing.verb == VERB_RECONCILE && live->order.logged == NULL) {
        ready_facts_begin(&live->received.texts, alloc_heap());
        plan_fetch_moves(live->api, nothing.verb, live->lock_region, &live->received);
    } else {
        fetch_facts(live, &nothing);
    }
}

/* A new DNS-only plan must point to the region with the promoted streams, which the servers may not
 * have reported yet. */
static bool lacks_writers(const struct live_run *live)
{
    const struct plan *plan = live->plan;
    if (plan == NULL || plan->lack != NULL || live->order.logged != NULL) {
        return false;
    }
    return verb_has(plan->verb, VERB_ONLY_DNS) && plan->stream_count == 0;
}

static void build_first(struct live_run *live, bool is_draft)
{
    struct wait wait = wait_begin_stoppable(WAIT_WRITERS, &live->is_stopping);
    do {
        build_plan(live, is_draft);
    } while (lacks_writers(live) && wait_retry(&wait));
}

/* The consumers have their own storage. */
static void fetch_part(void *context, size_t part)
{
    struct live_run *live = context;
    if (part == 0) {
        plan_fetch_consumers(live->api, live->plan, &live->received);
    } else {
        plan_fetch_origins(live->api, live->plan, &live->received);
        plan_fetch_capacity(live->api, live->plan, &live->received);
        plan_fetch_watched(live->api, live->plan, &live->received);
    }
}

/*
 * Fetch the same facts as `farshore plan`, so that both reach the same result. If the plan fences,
 * subject owners are queried at each step instead, as thousands of queries would delay the fence.
 */
static void fetch_plan_facts(struct live_run *live)
{
    const struct plan *plan = live->plan;
    struct plan_kube_query *kube = plan_kube_begin(live->order.config, plan);
    bool is_fencing = false;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        is_fencing = is_fencing || step_kind_has(plan->steps[i].kind, STEP_FENCES);
    }
    if (is_fencing && !plan_promotes_only_orphans(plan)) { /* that fences only the former mirror */
        plan_fetch_configs(live->api, plan, &live->received);
        api_together(live->api, 2, fetch_part, live);
    } else {
        fetch_facts(live, plan);
    }
    live->received.kube = plan_kube_finish(kube);
}

static void publish_successors(struct live_run *live, void *)
{
    plan_past_publish_successors(&live->here.past, session_bus(live->order.session));
}

static void check_wait(struct live_run *live, void *context)
{
    struct plan_wait *wait = context;
    plan_wait_check(wait, live_run_model(live), live->is_copy_partial);
    if (wait->news[0] != '\0') {
        live_run_say_waiting(live, wait->news);
    }
}

/* A resumed run skips this wait: its steps are fixed, and each step waits for its own guards. */
static enum fs_status wait_for_facts(struct live_run *live, struct err *err)
{
    const struct live_run_order *order = &live->order;
    struct plan_wait wait;
    if (order->hooks.waiting == NULL || order->logged != NULL) {
        return ST_OK;
    }
    plan_wait_begin(&wait, order->options, order->config, &order->asked->request, live->api);
    enum fs_status status = live_run_on_copy(live, check_wait, &wait, err);
    while (status == ST_OK && !wait.is_over && !atomic_load(&live->is_stopping)) {
        plan_wait_poll(&wait);
        status = live_run_on_copy(live, check_wait, &wait, err);
    }
    if (status == ST_OK && !wait.is_over) {
        status = err_set(err, ST_REFUSED, "the run was interrupted while it waited");
    }
    plan_wait_end(&wait);
    TRY(status);
    return plan_wait_result(&wait, err);
}

struct samples_query {
    bool is_behind; /* the loop has yet to notice how much time has passed */
    bool is_awaited;
};

static void check_samples(struct live_run *live, void *context)
{
    struct samples_query *query = context;
    const struct model *model = session_model(live->order.session);
    query->is_behind = model_age_of_clock(model, clock_mono_ns() - NS_PER_S) == 0;
    query->is_awaited = plan_awaits_samples(model, live->plan, live->facts.death_reason == NULL);
}

/* After a suspension, the guards would find this process BLIND. Wait
 * until it has samples again. Returns true if there was such a stall. */
static bool await_samples(struct live_run *live)
{
    struct wait wait = wait_begin_stoppable(WAIT_SAMPLES, &live->is_stopping);
    bool has_stalled = false;
    wait.time.limit_ns += live->order.config->verdict.hold_ns;
    for (; live->plan != NULL && !wait_is_over(&wait); (void)wait_pause(&wait)) {
        struct samples_query query;
        live_run_on_loop(live, check_samples, &query);
        if (!query.is_behind && !query.is_awaited) {
            break;
        }
        if (query.is_awaited && !has_stalled) {
            has_stalled = true;
            live_run_say_waiting(live, PLAN_WAIT_STALLED);
        }
    }
    return has_stalled;
}

static void check_servers(struct live_run *live, void *context)
{
    *(bool *)context = plan_was_made_on(live_run_model(live), live->order.options->planned_on);
}

/* This precedes all that a run sends, also the release of a dead region's connections. */
static enum fs_status check_deployment(struct live_run *live, struct err *err)
{
    bool is_here = true;
    if (live->order.options->planned_on != NULL) {
        live_run_on_loop(live, check_servers, &is_here);
    }
    if (!is_here) {
        return err_set(err, ST_REFUSED,
                       "none of the servers in --planned-on is in %.100s: the command was planned "
                       "on another deployment, or they have restarted since. Plan again here",
                       live->order.config->name);
    }
    return ST_OK;
}

enum fs_status live_run_plan(struct live_run *live, struct err *err)
{
    const struct options *options = live->order.options;
    struct guard_ctx guard_ctx = {.step = GUARD_ALL, .received = &live->received, .err = err};
    plan_take_facts(options, live->order.asked, clock_wall_ns(), &live->here, &live->facts);
    live_run_take_waivers(live);
    if (live->order.logged != NULL && live->facts.death_reason == NULL) {
        live->facts.death_reason = live->order.logged->head.death;
    }
    live->facts.is_armed = true;
    live->facts.armed_left_ns = ARMED_NS;
    live->facts.reason = options->reason;
    live->facts.typed = options->confirm;
    live->facts.expected_hash = options->hash;
    live_run_on_loop(live, publish_successors, NULL);
    if (wait_for_facts(live, err) != ST_OK) {
        return ST_REFUSED;
    }
    TRY(check_deployment(live, err));
    live_run_end_lockout(live);
    fetch_draft_facts(live);
    dns_records_read(live->records, dns_wait_ns(live->order.asked->request.verb), &live->reported);
    dns_records_recall(live->records, live->api, live->lock_region, live->here.past.runs,
                       live->here.past.run_count, &live->reported);
    if (dns_wants_warnings(live->order.asked->request.verb)) {
        dns_records_warning(live->records, &live->reported);
    }
    /* Refuse if a stop cancelled the DNS reads: the plan would omit records. */
    if (atomic_exchange(&live->is_dns_settled, true) && live->records != NULL) {
        return err_set(err, ST_REFUSED, "the run was interrupted while it read the DNS records");
    }
    bool is_draft = plan_live_facts_more(&live->received); /* then it is planned again anyway */
    build_first(live, is_draft);
    if (live->plan != NULL && live->order.logged == NULL) {
        fetch_plan_facts(live);
    }
    if (await_samples(live) || is_draft || plan_live_facts_more(&live->received) ||
        live->plan == NULL) {
        build_plan(live, false);
        (void)await_samples(live);
    }
    TRY(live_run_on_copy(live, evaluate_plan, &guard_ctx, err));
    return guard_ctx.status;
}

/* ---- before each step ---- */

/* Save the remedy of the latest guard evaluation as this step's remedy. */
static void save_step_remedy(struct live_run *live, size_t step)
{
    if (live->remedies == NULL && live->remedy[0] != '\0') {
        live->remedies = (char **)calloc(live->judged.step_count, sizeof(*live->remedies));
    }
    if (live->remedies != NULL) {
        free(live->remedies[step]);
        live->remedies[step] = live->remedy[0] != '\0' ? strdup(live->remedy) : NULL;
    }
}

void live_run_take_remedy(struct live_run *live)
{
    live->remedy[0] = '\0';
    for (size_t i = 0; live->remedies != NULL && i < live->judged.step_count; i++) {
        if (i == live->report.step && live->report.result != RESULT_DONE) {
            text_copy(live->remedy, sizeof(live->remedy), live->remedies[i]);
        }
        free(live->remedies[i]);
    }
    free((void *)live->remedies);
    live->remedies = NULL;
}

static void evaluate_step(struct live_run *live, void *context)
{
    struct guard_ctx *guard_ctx = context;
    struct guard_report report;
    take_facts(live, guard_ctx->received);
    live->facts.hash = live->hash;
    live_run_accept(live, &live->judged, guard_ctx->step);
    (guard_ctx->needs_death ? guard_evaluate_death : guard_evaluate)(
        session_model(live->order.session), &live->facts, &live->judged, guard_ctx->step,
        alloc_heap(), &report);
    report_obstacle(live, guard_ctx, &report);
    guard_report_end(&report);
    save_step_remedy(live, guard_ctx->step);
    plan_take_live_facts(&live->received, &live->facts); /* drop pointers to step facts */
}

/* Fetch the lock's holder and, if `stream` is not NULL, the owners of its subjects. */
static void fetch_step_facts(const struct live_run *live, const struct plan_stream *stream,
                             struct plan_live_facts *received)
{
    if (stream == NULL && lock_view_own(live->own.lock, &received->lock)) {
        return;
    }
    lock_await_extension(live->own.lock); /* a new lock stream may show an old holder */
    if (stream != NULL) {
        plan_fetch(live->api, live->plan, live->lock_region, live->run, stream, received);
    } else if (lock_read(live->api, live->lock_region, live->run, &received->lock, NULL) != ST_OK) {
        received->lock = (struct lock_view){.state = LOCK_SILENT, .age_ns = -1};
    }
}

static void evaluate_usage(struct live_run *live, void *context)
{
    const struct guard_ctx *guard_ctx = context;
    take_facts(live, guard_ctx->received);
    guard_evaluate(session_model(live->order.session), &live->facts, &live->judged, guard_ctx->step,
                   alloc_heap(), &live->usage);
    plan_take_live_facts(&live->received, &live->facts);
}

/*
 * Only a meta leader reports an account's present usage, so the first stream after a rescue reads that of all
 * accounts. That happens once, because later the run's own copies would count twice.
 */
static void read_usage_once(struct live_run *live, size_t step)
{
    pthread_mutex_lock(&live->usage_mutex);
    if (!live->has_checked_usage && step > plan_find_step(&live->judged, "rescue")) {
        AUTO(plan_live_facts_end) struct plan_live_facts received = {.lock_region =
                                                                         live->lock_region};
        ready_facts_begin(&received.texts, alloc_heap());
        plan_fetch_usage_after_rescue(live->api, live->plan, &live->received, &received);
        if (received.is_after_rescue) {
            live_run_on_loop(live, evaluate_usage,
                             &(struct guard_ctx){.step = step, .received = &received});
        }
    }
    live->has_checked_usage = true;
    pthread_mutex_unlock(&live->usage_mutex);
}

static void report_lack_of_space(struct live_run *live, void *context)
{
    struct guard_ctx *guard_ctx = context;
    const struct guard_finding *row = guard_ctx->lack;
    guard_ctx->status =
        err_set(guard_ctx->err, ST_REFUSED, "%s %s: %s", row->id, row->title, row->text);
    guard_ctx->is_of_stream = true;
    text_copy(live->remedy, sizeof(live->remedy),
              "Raise the account's limit, or free space in it.");
    save_step_remedy(live, guard_ctx->step);
}

/* Refuse a stream that does not fit, before its fence or its promotion changes it. */
static void check_usage(struct live_run *live, struct guard_ctx *guard_ctx)
{
    const struct plan_step *step = &live->judged.steps[guard_ctx->step];
    const struct plan_stream *stream = plan_find_stream_of(live->plan, step);
    if (stream == NULL || !step_kind_has(step->kind, STEP_FENCES | STEP_COMMITS_PROMOTION) ||
        plan_step_value(step, PLAN_INTERIM) != NULL) {
        return;
    }
    read_usage_once(live, guard_ctx->step);
    for (uint32_t i = 0; i < live->usage.count && guard_ctx->status == ST_OK; i++) {
        guard_ctx->lack = &live->usage.rows[i];
        if (guard_ctx->lack->state == GUARD_STOP && is_about(guard_ctx->lack, stream)) {
            live_run_on_loop(live, report_lack_of_space, guard_ctx);
        }
    }
}

static enum fs_status fetch_and_evaluate(struct live_run *live, struct guard_ctx *guard_ctx)
{
    const struct plan_step *step = &live->judged.steps[guard_ctx->step];
    /* A resumed run needs subject owners for any write step, because its first evaluation may waive
     * findings of the whole plan. */
    bool needs_owners = !step->is_read && (guard_needs_owners(&live->judged, guard_ctx->step) ||
                                           live->logged != NULL);
    const struct plan_stream *stream = needs_owners ? plan_find_stream_of(live->plan, step) : NULL;
    AUTO(plan_live_facts_end) struct plan_live_facts received = {.lock_region = live->lock_region};
    /* Any replica can answer, and a follower learns of our lock write only with the next heartbeat. */
    struct wait wait = wait_begin_stoppable(WAIT_STALE_READ, &live->is_stopping);
    do {
        fetch_step_facts(live, stream, &received);
    } while (received.lock.state == LOCK_FREE && wait_retry(&wait));
    guard_ctx->received = &received;
    live_run_on_loop(live, evaluate_step, guard_ctx);
    if (guard_ctx->status == ST_OK && !guard_ctx->needs_death) {
        check_usage(live, guard_ctx);
    }
    guard_ctx->received = NULL;
    return guard_ctx->status;
}

enum fs_status live_run_evaluate(void *context, size_t step, bool *is_of_stream, struct err *err)
{
    struct guard_ctx guard_ctx = {.step = step, .err = err};
    live_run_own_prepare(context, step);
    enum fs_status status = fetch_and_evaluate(context, &guard_ctx);
    if (status == ST_TIMEOUT && await_samples(context)) {
        err_reset(err);
        guard_ctx = (struct guard_ctx){.step = step, .err = err};
        status = fetch_and_evaluate(context, &guard_ctx);
    }
    *is_of_stream = guard_ctx.is_of_stream;
    return status;
}

enum fs_status live_run_evaluate_death(void *context, size_t step, struct err *err)
{
    return fetch_and_evaluate(context,
                              &(struct guard_ctx){.step = step, .needs_death = true, .err = err});
}

/* ---- the number of bytes that a step copies ---- */

struct size_query {
    const struct plan_step *step;
    int64_t bytes;
};

static void get_step_bytes(struct live_run *live, void *context)
{
    struct size_query *size_query = context;
    const struct plan_stream *stream = plan_find_stream_of(live->plan, size_query->step);
    size_query->bytes =
        stream != NULL ? plan_stream_bytes(session_model(live->order.session), stream) : -1;
}

int64_t live_run_bytes(void *context, size_t step)
{
    struct live_run *live = context;
    struct size_query size_query = {.step = &live->judged.steps[step]};
    live_run_on_loop(live, get_step_bytes, &size_query);
    return size_query.bytes;
}

uint32_t live_run_rank(void *context, size_t step)
{
    const struct live_run *live = context;
    const struct plan_stream *stream = plan_find_stream_of(live->plan, &live->judged.steps[step]);
    return stream != NULL ? stream->rank : UINT32_MAX;
}
