/*
 * running_judge.c - plan and guards of a run: made on the loop, with what was asked a moment ago.
 *
 * Why:   a guard that held when the plan was made says nothing of the moment of its step.
 * How:   the run's thread reads disk and servers: who has the subjects and the lock; the loop judges
 *        that together with the live model, and waits for nothing.
 * See:   running.h; core/guard.h
 */
#include <string.h>
#include <time.h>

#include "failover/prepare/plan_wait.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/view.h"
#include "running_impl.h"

#define WAIVE " waive " /* of the sentence: ids with commas follow, and nothing else */
#define CONNECT_NS (10 * INT64_C(1000000000))
#define WRITERS_NS (12 * INT64_C(1000000000)) /* configs are told every 10 s */
#define AGAIN_NS (200 * INT64_C(1000000))
#define BEHIND_NS (3 * INT64_C(1000000000))
#define ARMED_NS (1800 * INT64_C(1000000000))

struct judging {
    size_t step; /* GUARD_ALL: the whole plan, made anew */
    enum fs_status status;
    struct err *err;
};

/* Does anybody see it alive? What is only not known may be known in a minute. */
static bool is_alive(const struct model *model, const char *name)
{
    struct region_view region;
    for (size_t i = 0; i < view_regions(model); i++) {
        view_region(model, i, &region);
        if (strcmp(region.name, name) == 0) {
            return region.verdict == VERDICT_OK || region.verdict == VERDICT_DEGRADED ||
                   region.verdict == VERDICT_PARTITION || region.verdict == VERDICT_UNREACHABLE;
        }
    }
    return false;
}

/* What a stand-still or a lost answer takes away, and time alone brings back. */
static bool may_pass(const struct running *running, enum guard_retry retry)
{
    switch (retry) {
    case GUARD_RETRY_NEVER:
        break;
    case GUARD_RETRY_ALWAYS:
        return true;
    case GUARD_RETRY_WHILE_REGION_SILENT:
        return !is_alive(session_model(running->order.session), running->plan->from);
    case GUARD_RETRY_WHILE_LOCK_SILENT:
        return running->heard.lock.state == LOCK_SILENT;
    case GUARD_RETRY_WHILE_SUBJECTS_UNKNOWN:
        return running->heard.is_silent;
    }
    return false;
}

static void say_obstacle(struct running *running, struct judging *judging,
                         const struct guard_report *report)
{
    const struct guard_finding *row = guard_first_obstacle(report);
    text_copy(running->remedy, sizeof(running->remedy), row != NULL ? row->remedy : "");
    if (row != NULL) {
        enum fs_status status = may_pass(running, row->retry) ? ST_TIMEOUT : ST_REFUSED;
        judging->status = err_set(judging->err, status, "%s %s: %s%s", row->id, row->title,
                                  row->text, row->is_waivable ? " (--waive accepts it)" : "");
    } else if (report->has_failed || report->worst == GUARD_STOP) {
        judging->status = err_set(judging->err, ST_REFUSED, "the guards could not be judged");
    }
}

/* What was heard, and what only the loop can say. */
static void take_facts(struct running *running)
{
    struct plan_facts *facts = &running->facts;
    plan_take_heard(&running->heard, facts);
    dns_take_told(&running->told, facts);
    bool is_kept = session_keeps_record(running->order.session, running->unrecorded,
                                        sizeof(running->unrecorded));
    facts->journal.is_recorded = is_kept ? TRI_YES : TRI_NO;
    facts->journal.unrecorded = running->unrecorded;
}

/* What it lacks is asked for behind it. */
static void draft_plan(struct running *running, void *context)
{
    (void)context;
    take_facts(running);
    running->plan = plan_make(session_model(running->order.session), &running->facts,
                              &running->order.asked->request, alloc_heap());
}

static void make_plan(struct running *running, void *context)
{
    struct judging *judging = context;
    const struct model *model = session_model(running->order.session);
    struct guard_report report;
    if (running->plan == NULL) {
        draft_plan(running, NULL);
    } else {
        take_facts(running); /* something was heard since it was drafted */
    }
    if (running->plan == NULL || running->plan->has_failed) {
        judging->status = err_set(judging->err, ST_NO_MEMORY, "the plan: no memory");
        return;
    }
    if (running->order.story != NULL) {
        return; /* its steps are the journal's, each judged at its turn */
    }
    if (running->plan->lack != NULL) {
        judging->status = err_set(judging->err, ST_REFUSED, "%s", running->plan->lack);
        return;
    }
    plan_hash(running->plan, running->hash);
    running->facts.hash = running->hash;
    guard_judge(model, &running->facts, running->plan, GUARD_ALL, alloc_heap(), &report);
    say_obstacle(running, judging, &report);
    guard_report_end(&report);
}

/* What was accepted when an interrupted run was confirmed is accepted still; --waive adds to it. */
static void take_confirmed(struct running *running)
{
    const struct journal_head *head = &running->order.story->head;
    const struct option_list *more = &running->order.options->waive;
    const char *waived = strstr(head->sentence, WAIVE);
    size_t count = 0;
    for (; count < more->count; count++) {
        running->waivers[count].id = more->rows[count];
    }
    running->waived = waived != NULL ? strdup(waived + strlen(WAIVE)) : NULL;
    char *rest = running->waived;
    while (rest != NULL && count < OPTIONS_LIST) {
        running->waivers[count++].id = run_next_waiver(running->order.story, &rest);
    }
    running->facts.waivers = running->waivers;
    running->facts.waiver_count = count;
    if (running->facts.death_reason == NULL) {
        running->facts.death_reason = head->death;
    }
}

/* Connections as young as these may need a moment before anybody answers. */
static void hear_first(struct running *running)
{
    static const struct plan nothing = {0};
    const struct timespec pause = {0, AGAIN_NS};
    int64_t until_ns = clock_mono_ns() + CONNECT_NS;
    plan_hear(running->api, &nothing, running->lock_region, running->run, NULL, &running->heard);
    while (running->heard.lock.state == LOCK_SILENT && clock_mono_ns() < until_ns &&
           !atomic_load(&running->is_stopping)) {
        (void)nanosleep(&pause, NULL);
        plan_hear(running->api, &nothing, running->lock_region, running->run, NULL,
                  &running->heard);
    }
}

/* Who was promoted may be told a moment after the connections: a flip goes where the writes are. */
static void draft_first(struct running *running)
{
    const struct timespec pause = {0, AGAIN_NS};
    int64_t until_ns = clock_mono_ns() + WRITERS_NS;
    running_on_loop(running, draft_plan, NULL);
    while (running->plan != NULL && running->order.story == NULL &&
           verb_has(running->plan->verb, VERB_ONLY_DNS) && running->plan->lack == NULL &&
           running->plan->stream_count == 0 && clock_mono_ns() < until_ns &&
           !atomic_load(&running->is_stopping)) {
        (void)nanosleep(&pause, NULL);
        plan_destroy(running->plan);
        running_on_loop(running, draft_plan, NULL);
    }
}

/*
 * As `farshore plan` does, so that both judge alike. Who has the subjects of a plan that fences first
 * is asked at its steps: thousands of streams would hold up the fence.
 */
static void hear_plan(struct running *running)
{
    const struct plan *plan = running->plan;
    bool is_fencing = false;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        is_fencing = is_fencing || plan->steps[i].kind == DO_FENCE;
    }
    if (is_fencing) {
        plan_hear_configs(running->api, plan, &running->heard);
        plan_hear_consumers(running->api, plan, &running->heard);
        plan_hear_origins(running->api, plan, &running->heard);
    } else {
        plan_hear(running->api, plan, running->lock_region, running->run, NULL, &running->heard);
    }
}

static void publish_heirs(struct running *running, void *context)
{
    (void)context;
    plan_past_publish_heirs(&running->here.past, session_bus(running->order.session));
}

static void check_wait(struct running *running, void *context)
{
    struct plan_wait *wait = context;
    const struct running_hooks *hooks = &running->order.hooks;
    plan_wait_check(wait, session_model(running->order.session));
    if (wait->news[0] != '\0') {
        hooks->waiting(hooks->context, wait->news);
    }
}

/* An interrupted run has its steps, and waits for its guards at each of them. */
static enum fs_status wait_for_facts(struct running *running, struct err *err)
{
    const struct running_order *order = &running->order;
    struct plan_wait wait;
    if (order->hooks.waiting == NULL || order->story != NULL) {
        return ST_OK;
    }
    plan_wait_begin(&wait, order->options, order->config, &order->asked->request, running->api);
    running_on_loop(running, check_wait, &wait);
    while (!wait.is_over && !atomic_load(&running->is_stopping)) {
        plan_wait_poll(&wait);
        running_on_loop(running, check_wait, &wait);
    }
    bool is_over = wait.is_over;
    plan_wait_end(&wait);
    return is_over ? ST_OK : err_set(err, ST_REFUSED, "the run was interrupted while it waited");
}

enum fs_status running_plan(struct running *running, struct err *err)
{
    const struct options *options = running->order.options;
    struct judging judging = {.step = GUARD_ALL, .err = err};
    plan_take_facts(options, running->order.asked, clock_wall_ns(), &running->here,
                    &running->facts);
    if (running->order.story != NULL) {
        take_confirmed(running);
    }
    running->facts.is_armed = true;
    running->facts.armed_left_ns = ARMED_NS;
    running->facts.reason = options->reason;
    running->facts.typed = options->confirm;
    running->facts.expected_hash = options->hash;
    running_on_loop(running, publish_heirs, NULL);
    if (wait_for_facts(running, err) != ST_OK) {
        return ST_REFUSED;
    }
    hear_first(running);
    dns_records_read(running->records, dns_wait_ns(running->order.asked->request.verb),
                     &running->told);
    if (verb_has(running->order.asked->request.verb, VERB_ONLY_DNS)) {
        dns_records_doubt(running->records, &running->told);
    }
    draft_first(running);
    if (running->plan != NULL && running->order.story == NULL) {
        hear_plan(running);
    }
    if (plan_heard_more(&running->heard)) {
        plan_destroy(running->plan);
        running->plan = NULL;
    }
    running_on_loop(running, make_plan, &judging);
    return judging.status;
}

/* ---- before each step ---- */

static void judge_step(struct running *running, void *context)
{
    struct judging *judging = context;
    struct guard_report report;
    take_facts(running);
    running->facts.hash = running->hash;
    guard_judge(session_model(running->order.session), &running->facts, &running->judged,
                judging->step, alloc_heap(), &report);
    say_obstacle(running, judging, &report);
    guard_report_end(&report);
}

/* That the step is about; NULL: no subject is asked for. */
static const struct plan_stream *stream_of(const struct plan *plan, const struct plan_step *step)
{
    for (uint32_t i = 0; i < plan->stream_count && !step->is_read; i++) {
        if (plan_is_about(step, &plan->streams[i])) {
            return &plan->streams[i];
        }
    }
    return NULL;
}

/* Any replica answers for the lock, and one that follows learns of our writing with the next heartbeat. */
static bool may_be_behind(const struct running *running)
{
    return running->heard.lock.state == LOCK_FREE && !atomic_load(&running->is_stopping);
}

enum fs_status running_judge(void *context, size_t step, struct err *err)
{
    static const struct plan nothing = {0};
    const struct timespec pause = {0, AGAIN_NS};
    struct running *running = context;
    struct judging judging = {.step = step, .err = err};
    const struct plan_stream *stream = stream_of(running->plan, &running->judged.steps[step]);
    int64_t until_ns = clock_mono_ns() + BEHIND_NS;
    do {
        plan_hear(running->api, stream != NULL ? running->plan : &nothing, running->lock_region,
                  running->run, stream, &running->heard);
    } while (may_be_behind(running) && clock_mono_ns() < until_ns && nanosleep(&pause, NULL) == 0);
    running_on_loop(running, judge_step, &judging);
    return judging.status;
}
