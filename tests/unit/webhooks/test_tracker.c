/*
 * test_tracker.c - what Slack and PagerDuty get, with their default filters, as verdicts and runs change.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/alloc.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/report/check_history.h"
#include "farshore/webhooks/tracker.h"
#include "webhooks/payload.h"

#define HOLD_S 60
#define START_NS (1000000000 * NS_PER_S) /* 2001-09-09T01:46:40Z */

struct scene {
    struct tracker *tracker;
    struct tracker_input input;
    struct region_view regions[2];
    struct run_view run;
    struct problem_list problems;
    bool is_bucket_away;
    struct notice last;
    int json_posts;
    struct strbuf chat;  /* "rg1=DOWN " */
    struct strbuf pager; /* "+rg1 " for a trigger, "-rg1 " for a resolve */
};

static void on_notice(void *context, const struct notice *notice)
{
    static const struct config_webhook chat = {.type = WEBHOOK_SLACK,
                                               .min_severity = NOTICE_WARNING};
    static const struct config_webhook pager = {.type = WEBHOOK_PAGERDUTY,
                                                .min_severity = NOTICE_CRITICAL};
    struct scene *scene = context;
    const char *name = notice->kind == NOTICE_RUN     ? "run"
                       : notice->kind == NOTICE_BLIND ? "blind"
                                                      : notice->subject;
    scene->last = *notice;
    scene->json_posts += payload_is_wanted(&(struct config_webhook){.type = WEBHOOK_JSON}, notice);
    if (payload_is_wanted(&chat, notice)) {
        strbuf_printf(&scene->chat, "%s=%s ", name, notice->state);
    }
    if (payload_is_wanted(&pager, notice)) {
        strbuf_printf(&scene->pager, "%c%s ", notice->is_resolved ? '-' : '+', name);
    }
}

static int create(void **state)
{
    struct scene *scene = calloc(1, sizeof(*scene));
    assert_non_null(scene);
    scene->tracker = tracker_new(HOLD_S * NS_PER_S, (struct notice_sink){scene, on_notice});
    scene->regions[0].name = "rg1";
    scene->regions[1].name = "rg2";
    scene->input = (struct tracker_input){.at_ns = START_NS,
                                          .problems = &scene->problems,
                                          .regions = scene->regions,
                                          .region_count = 2,
                                          .has_bucket = true};
    strbuf_init(&scene->chat, alloc_heap());
    strbuf_init(&scene->pager, alloc_heap());
    *state = scene;
    return 0;
}

static int destroy(void **state)
{
    struct scene *scene = *state;
    tracker_free(scene->tracker);
    strbuf_destroy(&scene->chat);
    strbuf_destroy(&scene->pager);
    free(scene);
    return 0;
}

static void pass(struct scene *scene, int seconds)
{
    for (int i = 0; i < seconds; i++) {
        bool is_waiting = tracker_update(scene->tracker, &scene->input);
        scene->input.mono_ns += NS_PER_S;
        scene->input.at_ns += NS_PER_S;
        scene->regions[0].for_ns += NS_PER_S;
        scene->regions[1].for_ns += NS_PER_S;
        if (is_waiting && !scene->is_bucket_away && !scene->input.is_standing_by) {
            scene->input.confirmed_at_ns = scene->input.at_ns;
        }
    }
}

/* Let time pass, and compare what was posted since the last comparison. */
#define EXPECT(scene, seconds, chat_text, pager_text)                                              \
    do {                                                                                           \
        pass(scene, seconds);                                                                      \
        assert_string_equal((scene)->chat.text, chat_text);                                        \
        assert_string_equal((scene)->pager.text, pager_text);                                      \
        strbuf_reset(&(scene)->chat);                                                              \
        strbuf_reset(&(scene)->pager);                                                             \
    } while (0)

static void set(struct scene *scene, size_t region, enum verdict verdict)
{
    scene->regions[region].verdict = verdict;
    scene->regions[region].for_ns = 0;
}

/* Make it the only problem; NULL leaves none. */
static struct problem *set_problem(struct scene *scene, const struct problem_kind *kind,
                                   enum severity severity)
{
    struct problem *problem = &scene->problems.at[0];
    scene->problems.shown = scene->problems.count = kind != NULL ? 1 : 0;
    *problem =
        (struct problem){.kind = kind, .severity = severity, .region = "rg1", .text = "the text"};
    text_copy(problem->state, sizeof(problem->state), kind != NULL ? kind->state : "");
    return problem;
}

static void set_clearing(struct scene *scene)
{
    scene->problems.at[0].is_clearing = true;
    scene->problems.shown = 0;
}

static void set_run(struct scene *scene, const char *id, enum act_state state)
{
    scene->run = (struct run_view){.run = id, .state = state, .since_at_ns = scene->input.at_ns};
    scene->input.run = &scene->run;
}

/* The predecessor saw a congestion. Of the other kinds nothing is known yet, so their incidents stay. */
static void inherit(struct scene *scene, enum verdict verdict, int64_t age_s)
{
    scene->problems.in_doubt = ~problem_kind_bit(&problem_link_congested);
    int64_t at_ns = scene->input.at_ns;
    tracker_inherit(scene->tracker, &(struct event){.type = EVT_OBSERVER,
                                                    .at_ns = at_ns,
                                                    .u.observer.age_ns = age_s * NS_PER_S});
    tracker_inherit(scene->tracker, &(struct event){.type = EVT_PAST,
                                                    .at_ns = at_ns,
                                                    .u.past = {.region = "rg1",
                                                               .verdict = verdict,
                                                               .age_ns = age_s * NS_PER_S}});
    tracker_inherit(scene->tracker, &(struct event){.type = EVT_PROBLEM,
                                                    .u.problem.kind = problem_link_congested.id});
}

static struct scene *settled(void **state)
{
    struct scene *scene = *state;
    EXPECT(scene, 10, "", "-blind -rg1 -rg2 ");
    return scene;
}

static void a_degraded_that_a_run_intends_is_posted_only_once_it_is_news(void **state)
{
    struct scene *scene = settled(state);
    set(scene, 1, VERDICT_DEGRADED);
    scene->regions[1].blip = BLIP_INTENDED;
    EXPECT(scene, 5, "", "");
    set(scene, 1, VERDICT_OK);
    EXPECT(scene, 5, "", "");
    set(scene, 1, VERDICT_DEGRADED);
    EXPECT(scene, 5, "", "");
    scene->regions[1].blip = BLIP_NONE;
    EXPECT(scene, 5, "rg2=DEGRADED ", "");
}

static void a_brief_degraded_reaches_only_programs(void **state)
{
    struct scene *scene = settled(state);
    scene->regions[1].blip = BLIP_BRIEF;
    set(scene, 1, VERDICT_DEGRADED);
    EXPECT(scene, 5, "", "");
    set(scene, 1, VERDICT_OK);
    EXPECT(scene, 5, "", "");
    set(scene, 1, VERDICT_DEGRADED);
    EXPECT(scene, 5, "", "");
    scene->regions[1].blip = BLIP_NONE;
    EXPECT(scene, 5, "rg2=DEGRADED ", "");
    assert_int_equal(scene->json_posts, 3);
}

static void an_outage_pages_once_and_only_ok_resolves_it(void **state)
{
    struct scene *scene = settled(state);
    set(scene, 0, VERDICT_SUSPECT);
    EXPECT(scene, 2, "rg1=SUSPECT ", "");
    set(scene, 0, VERDICT_DOWN);
    EXPECT(scene, 600, "rg1=DOWN ", "+rg1 ");
    set(scene, 0, VERDICT_BLIND);
    EXPECT(scene, 2, "", "");
    set(scene, 0, VERDICT_UNKNOWN);
    EXPECT(scene, HOLD_S, "", "");
    EXPECT(scene, 2, "rg1=UNKNOWN ", "");
    set(scene, 0, VERDICT_DEGRADED);
    EXPECT(scene, 2, "rg1=DEGRADED ", "");
    set(scene, 0, VERDICT_OK);
    EXPECT(scene, 2, "rg1=OK ", "-rg1 ");
}

static void a_partition_pages_after_the_hold(void **state)
{
    struct scene *scene = settled(state);
    set(scene, 0, VERDICT_PARTITION);
    EXPECT(scene, HOLD_S, "rg1=PARTITION ", "");
    EXPECT(scene, 600, "rg1=PARTITION ", "+rg1 ");
}

static void a_degraded_region_pages_once_it_refuses_writes(void **state)
{
    struct scene *scene = settled(state);
    set(scene, 0, VERDICT_DEGRADED);
    EXPECT(scene, 600, "rg1=DEGRADED ", "");
    set_problem(scene, &problem_no_writes, SEV_CRIT);
    EXPECT(scene, 600, "rg1=DEGRADED ", "+rg1 ");
    assert_string_equal(scene->last.detail, "the text");
    set(scene, 0, VERDICT_OK);
    EXPECT(scene, 600, "rg1=OK ", "-rg1 ");
}

static void people_get_no_recovery_until_it_has_lasted(void **state)
{
    struct scene *scene = settled(state);
    scene->input.clear_ns = 100 * NS_PER_S; /* the list may never have had so brief a problem */
    set(scene, 0, VERDICT_DEGRADED);
    EXPECT(scene, 7, "rg1=DEGRADED ", "");
    for (int i = 0; i < 8; i++) {
        set(scene, 0, VERDICT_OK);
        EXPECT(scene, 3, "", "");
        set(scene, 0, VERDICT_DEGRADED);
        EXPECT(scene, 7, "", "");
    }
    set(scene, 0, VERDICT_OK);
    EXPECT(scene, 100, "", "");
    EXPECT(scene, 2, "rg1=OK ", "");
}

static void a_new_observer_ends_only_the_problems_that_are_gone(void **state)
{
    struct scene *scene = *state;
    static const char *const kinds[] = {"mirrors", "peers", "of-a-later-release"};
    for (size_t i = 0; i < 3; i++) {
        tracker_inherit(scene->tracker,
                        &(struct event){.type = EVT_PROBLEM, .u.problem.kind = kinds[i]});
    }
    set_problem(scene, &problem_mirrors, SEV_WARN);
    EXPECT(scene, 20, "", "-blind -rg1 -rg2 ");
    EXPECT(scene, 20, "", "-peers ");
    EXPECT(scene, 60, "mirrors=STALLED ", "");
}

static void a_new_observer_ends_no_problem_that_its_predecessor_did_not_list(void **state)
{
    struct scene *scene = *state;
    tracker_inherit(scene->tracker,
                    &(struct event){.type = EVT_OBSERVER, .at_ns = scene->input.at_ns});
    EXPECT(scene, 60, "", "-blind -rg1 -rg2 ");
}

static void congestion_is_a_warning_unless_a_region_is_silent(void **state)
{
    struct scene *scene = settled(state);
    set_problem(scene, &problem_link_congested, SEV_WARN);
    EXPECT(scene, 600, "congested=CONGESTED ", "");
    set_clearing(scene);
    EXPECT(scene, 100, "", "");
    set_problem(scene, NULL, SEV_OK);
    EXPECT(scene, 5, "congested=ENDED ", "");
    set(scene, 0, VERDICT_SUSPECT);
    set_problem(scene, &problem_link_congested, SEV_WARN)->hidden_by = &problem_region;
    scene->problems.shown = 0;
    EXPECT(scene, 5, "rg1=SUSPECT ", "");
}

static void an_effect_is_posted_only_if_it_outlasts_its_cause(void **state)
{
    struct scene *scene = settled(state);
    struct problem *effect = &scene->problems.at[1];
    set_problem(scene, &problem_account_full, SEV_CRIT);
    EXPECT(scene, 30, "account-full=FULL ", "+account-full ");
    set_clearing(scene);
    set(scene, 0, VERDICT_DEGRADED);
    *effect = (struct problem){.kind = &problem_region, .severity = SEV_WARN, .subject = "rg1"};
    scene->problems.count = 2;
    EXPECT(scene, 10, "", "");
    EXPECT(scene, 10, "rg1=DEGRADED ", "");
}

static void a_verdict_is_not_held_back_for_a_cause_that_has_to_last(void **state)
{
    struct scene *scene = settled(state);
    set_problem(scene, &problem_endpoint, SEV_CRIT);
    set(scene, 0, VERDICT_DEGRADED);
    scene->problems.at[scene->problems.count++] = (struct problem){.kind = &problem_region,
                                                                   .severity = SEV_WARN,
                                                                   .subject = "rg1",
                                                                   .hidden_by = &problem_endpoint};
    EXPECT(scene, 20, "rg1=DEGRADED ", "");
    EXPECT(scene, 50, "endpoint=ENDPOINT ", "+endpoint ");
}

static void streams_that_a_failover_left_down_page_until_they_work(void **state)
{
    struct scene *scene = settled(state);
    set_problem(scene, &problem_streams_down, SEV_CRIT);
    scene->input.is_acting = true;
    EXPECT(scene, 600, "", "");
    scene->input.is_acting = false;
    EXPECT(scene, 10, "", "");
    EXPECT(scene, 600, "down=DOWN ", "+down ");
    set_problem(scene, NULL, SEV_OK);
    scene->problems.in_doubt = problem_kind_bit(&problem_streams_down);
    set(scene, 0, VERDICT_SUSPECT);
    EXPECT(scene, 5, "rg1=SUSPECT ", "");
    scene->problems.in_doubt = 0;
    set(scene, 0, VERDICT_OK);
    EXPECT(scene, 5, "rg1=OK down=ENDED ", "-down ");
}

static void a_check_that_is_paused_for_an_hour_is_a_warning(void **state)
{
    static const struct check_history history;
    struct scene *scene = settled(state);
    scene->input.readiness = &history;
    scene->input.check_paused_at_ns = scene->input.at_ns;
    EXPECT(scene, 3590, "", "");
    EXPECT(scene, 600, "paused=PAUSED ", "");
    scene->input.check_paused_at_ns = 0;
    EXPECT(scene, 5, "paused=ENDED ", "");
}

static void a_restart_in_an_outage_does_not_resolve_it(void **state)
{
    struct scene *scene = *state;
    inherit(scene, VERDICT_DOWN, 20);
    inherit(scene, VERDICT_OK, 500); /* an older recording */
    set(scene, 0, VERDICT_SUSPECT);
    EXPECT(scene, HOLD_S, "", "-blind -rg2 -congested ");
    set(scene, 0, VERDICT_DOWN);
    EXPECT(scene, 2, "rg1=DOWN ", "+rg1 ");
}

static void a_restart_after_an_outage_reports_the_recovery(void **state)
{
    struct scene *scene = *state;
    inherit(scene, VERDICT_DOWN, 600);
    EXPECT(scene, 10, "rg1=OK ", "-blind -rg1 -rg2 -congested ");
}

static void a_restart_in_the_clear_time_resolves_without_any_history(void **state)
{
    struct scene *scene = *state;
    set(scene, 0, VERDICT_DEGRADED);
    EXPECT(scene, 10, "rg1=DEGRADED ", "-blind -rg2 ");
    set(scene, 0, VERDICT_OK);
    EXPECT(scene, 2, "rg1=OK ", "-rg1 ");
}

static void a_replaced_observer_is_silent_until_it_takes_over(void **state)
{
    struct scene *scene = settled(state);
    scene->is_bucket_away = true;
    set(scene, 0, VERDICT_DOWN);
    EXPECT(scene, 2, "", "");
    scene->input.is_standing_by = true; /* its write was refused */
    EXPECT(scene, 100, "", "");
    inherit(scene, VERDICT_DOWN, 0);
    set(scene, 0, VERDICT_OK);
    EXPECT(scene, 30, "", "");
    scene->input.is_standing_by = false;
    EXPECT(scene, 10, "rg1=OK ", "-blind -rg1 -rg2 -congested ");
}

static void a_blind_observer_pages_for_itself_and_resolves_that_on_standby(void **state)
{
    struct scene *scene = settled(state);
    scene->is_bucket_away = true;
    set(scene, 0, VERDICT_BLIND);
    set(scene, 1, VERDICT_BLIND);
    EXPECT(scene, HOLD_S, "", "");
    EXPECT(scene, 600, "blind=BLIND ", "+blind ");
    scene->input.is_standing_by = true;
    EXPECT(scene, 1, "", "");
    set(scene, 0, VERDICT_OK);
    set(scene, 1, VERDICT_DOWN);
    EXPECT(scene, 100, "blind=OK ", "-blind ");
}

static void a_blind_observer_ends_no_problem(void **state)
{
    struct scene *scene = settled(state);
    set_problem(scene, &problem_jobs_taken, SEV_CRIT);
    EXPECT(scene, 5, "jobs-taken=JOBS TAKEN ", "+jobs-taken ");
    set(scene, 0, VERDICT_BLIND);
    set(scene, 1, VERDICT_BLIND);
    set_problem(scene, NULL, SEV_OK);
    EXPECT(scene, 600, "blind=BLIND ", "+blind ");
}

static void regions_that_all_stay_suspect_page_too(void **state)
{
    struct scene *scene = settled(state);
    scene->is_bucket_away = true;
    set(scene, 0, VERDICT_SUSPECT);
    set(scene, 1, VERDICT_SUSPECT);
    EXPECT(scene, HOLD_S + 10, "rg1=SUSPECT rg2=SUSPECT blind=BLIND ", "+blind ");
}

static void short_runs_have_a_start_and_an_end(void **state)
{
    struct scene *scene = settled(state);
    set_run(scene, "20010909T014650Z-nudge-0001", ACT_DONE);
    EXPECT(scene, 5, "run=RUNNING run=DONE ", "-run ");
    set_run(scene, "20010909T014655Z-fence-0002", ACT_RUNNING);
    EXPECT(scene, 5, "run=RUNNING ", "");
    set_run(scene, "20010909T014700Z-promote-0003", ACT_STOPPED);
    EXPECT(scene, 5, "run=UNKNOWN run=RUNNING run=STOPPED ", "+run ");
}

static void a_run_that_is_done_names_the_streams_left_out(void **state)
{
    struct scene *scene = settled(state);
    set_run(scene, "20010909T014650Z-failover-0001", ACT_DONE);
    scene->run.counts = "{\"left_out\":1,\"left_out_names\":\"APP/BULK\"}";
    EXPECT(scene, 5, "run=RUNNING run=DONE ", "-run ");
    assert_non_null(strstr(scene->last.summary, " is DONE, except APP/BULK"));
}

static void a_stalled_stream_pages_at_once_except_in_a_failover(void **state)
{
    struct scene *scene = settled(state);
    set_run(scene, "20010909T014650Z-failback-0001", ACT_RUNNING);
    EXPECT(scene, 5, "run=RUNNING ", "");
    set_problem(scene, &problem_no_writes, SEV_CRIT);
    EXPECT(scene, 2, "run=NO_WRITES ", "+run ");
    assert_string_equal(scene->last.detail, "the text");
    EXPECT(scene, 100, "", "");
    scene->input.approval = &(struct run_step_view){.id = "approve.dns", .text = "type this"};
    EXPECT(scene, 100, "run=WAITING run=NO_WRITES ", "+run ");
    scene->input.approval = NULL;
    set_problem(scene, NULL, SEV_OK);
    EXPECT(scene, 2, "run=RUNNING ", "");
    scene->run.state = ACT_DONE;
    EXPECT(scene, 2, "run=DONE ", "-run ");
    set_run(scene, "20010909T015650Z-failover-0002", ACT_RUNNING);
    scene->run.traits = run_traits_of("failover");
    set_problem(scene, &problem_no_writes, SEV_CRIT);
    EXPECT(scene, 100, "run=RUNNING ", "");
}

static void a_failed_step_pages_before_its_run_stops(void **state)
{
    struct scene *scene = settled(state);
    struct run_step_view step = {.id = "move.ORDERS", .text = "timed out"};
    set_run(scene, "20010909T014650Z-failback-0001", ACT_RUNNING);
    scene->input.failed_step = &step;
    EXPECT(scene, 2, "run=RUNNING ", "");
    step.for_ns = TRACKER_STEP_NS;
    EXPECT(scene, 100, "run=STEP_FAILED ", "+run ");
    assert_string_equal(scene->last.detail, "move.ORDERS: timed out");
    set_run(scene, "20010909T015650Z-failback-0002", ACT_DONE);
    EXPECT(scene, 2, "run=UNKNOWN run=RUNNING run=DONE ", "-run -run ");
}

static void a_dead_run_pages_until_it_is_done(void **state)
{
    struct scene *scene = settled(state);
    set_run(scene, "20010909T014650Z-failover-0001", ACT_RUNNING);
    EXPECT(scene, 5, "run=RUNNING ", "");
    scene->run.is_lost = true;
    EXPECT(scene, 2, "", "");
    EXPECT(scene, 100, "run=LOST ", "+run ");
    scene->run.is_lost = false;
    EXPECT(scene, 2, "run=RUNNING ", "");
    scene->run.state = ACT_DONE;
    EXPECT(scene, 2, "run=DONE ", "-run ");
}

static void each_approval_request_is_posted_once(void **state)
{
    struct scene *scene = settled(state);
    struct run_step_view step = {.id = "approval.db", .title = "check it", .text = "type a"};
    set_run(scene, "20010909T014650Z-failover-0001", ACT_RUNNING);
    scene->input.approval = &step;
    EXPECT(scene, 100, "run=RUNNING run=WAITING ", "");
    assert_string_equal(scene->last.detail, "type a (check it)");
    step.text = "type b";
    EXPECT(scene, 100, "run=RUNNING run=WAITING ", "");
    scene->input.approval = NULL;
    EXPECT(scene, 5, "run=RUNNING ", "");
}

static void a_run_that_the_previous_observer_saw_is_not_repeated(void **state)
{
    struct scene *scene = *state;
    inherit(scene, VERDICT_OK, 20);
    set_run(scene, "20010909T014000Z-failover-0001", ACT_STOPPED);
    scene->run.since_at_ns -= 30 * NS_PER_S;
    EXPECT(scene, 10, "", "-blind -rg1 -rg2 -congested ");
    scene->run.state = ACT_GIVEN_UP;
    EXPECT(scene, 2, "run=GIVEN_UP ", "-run ");
}

static void a_run_that_ended_between_two_observers_is_reported(void **state)
{
    struct scene *scene = *state;
    inherit(scene, VERDICT_OK, 20);
    set_run(scene, "20010909T014000Z-failover-0001", ACT_DONE);
    scene->run.since_at_ns -= 10 * NS_PER_S;
    EXPECT(scene, 10, "run=DONE ", "-blind -rg1 -rg2 -congested -run ");
}

static void each_harm_of_a_return_is_posted_once_and_two_writers_page(void **state)
{
    struct scene *scene = settled(state);
    set_problem(scene, &problem_two_writers, SEV_CRIT);
    EXPECT(scene, 10, "two-writers=TWO WRITERS ", "+two-writers ");
    assert_int_equal(scene->last.kind, NOTICE_RETURN);
    scene->problems.at[1] = (struct problem){
        .kind = &problem_consumer_stopped, .severity = SEV_WARN, .state = "CONSUMER STOPPED"};
    scene->problems.shown = scene->problems.count = 2;
    EXPECT(scene, 10, "consumer-stopped=CONSUMER STOPPED ", "");
    set_problem(scene, NULL, SEV_OK);
    EXPECT(scene, 10, "two-writers=ENDED consumer-stopped=ENDED ", "-two-writers ");
}

static void misdirected_clients_page_until_that_is_known_to_have_ended(void **state)
{
    struct scene *scene = settled(state);
    set_problem(scene, &problem_dns_misdirected, SEV_CRIT);
    scene->input.is_acting = true;
    EXPECT(scene, 60, "", "");
    scene->input.is_acting = false;
    EXPECT(scene, 10, "", "");
    EXPECT(scene, 60, "no-writes=DNS NO WRITES ", "+no-writes ");
    set_problem(scene, NULL, SEV_OK);
    scene->problems.in_doubt = problem_kind_bit(&problem_dns_misdirected);
    EXPECT(scene, 60, "", "");
    scene->problems.in_doubt = 0;
    EXPECT(scene, 10, "no-writes=ENDED ", "-no-writes ");
    struct problem *detour = set_problem(scene, &problem_dns_misdirected, SEV_WARN);
    text_copy(detour->state, sizeof(detour->state), "DNS STANDBY");
    EXPECT(scene, 60, "no-writes=DNS STANDBY ", "");
    assert_int_equal(scene->last.severity, NOTICE_WARNING);
    set_problem(scene, &problem_dns_misdirected, SEV_CRIT);
    EXPECT(scene, 60, "no-writes=DNS NO WRITES ", "+no-writes ");
}

static void the_end_of_a_rescue_pages_until_the_quorum_lasts(void **state)
{
    struct scene *scene = settled(state);
    set_problem(scene, &problem_quorum_ending, SEV_CRIT);
    EXPECT(scene, 60, "meta=QUORUM ENDING ", "+meta ");
    set_problem(scene, NULL, SEV_OK);
    scene->problems.in_doubt = problem_kind_bit(&problem_quorum);
    EXPECT(scene, 60, "", "");
    set_problem(scene, &problem_quorum, SEV_CRIT);
    EXPECT(scene, 60, "meta=NO QUORUM ", "+meta ");
    set_problem(scene, NULL, SEV_OK);
    scene->problems.in_doubt = 0;
    EXPECT(scene, 10, "meta=ENDED ", "-meta ");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, create, destroy)

/* A report in which `coverage` has this result for one stream. */
static void add_report(struct check_history *history, enum ready_result coverage,
                       const char *stream, enum ready_result expiry)
{
    struct ready_report report = {.alloc = alloc_heap(), .count = 2};
    struct ready_item *item = alloc_zeroed(report.alloc, 1, sizeof(*item));
    assert_non_null(item);
    *item = (struct ready_item){.result = coverage,
                                .name = alloc_text(report.alloc, stream),
                                .text = alloc_text(report.alloc, "has no mirror")};
    report.checks[0] = (struct ready_check){
        .id = "coverage", .result = coverage, .items = item, .item_count = 1, .item_capacity = 1};
    report.checks[1] = (struct ready_check){.id = "expiry", .result = expiry};
    for (size_t i = 0; i < report.count; i++) {
        strbuf_init(&report.checks[i].evidence, report.alloc);
        strbuf_init(&report.checks[i].remedy, report.alloc);
    }
    (void)check_history_add(history, &report);
}

static void lost_readiness_pages_once_it_is_confirmed_for_one_stream(void **state)
{
    static struct check_history history;
    struct scene *scene = *state;
    scene->input.readiness = &history;
    add_report(&history, READY_STOP, "A", READY_GO);
    EXPECT(scene, 10, "", "-blind -rg1 -rg2 "); /* a restart must not resolve an open page */
    add_report(&history, READY_STOP, "B", READY_GO);
    EXPECT(scene, 3, "", "-not-ready -at-risk ");
    add_report(&history, READY_STOP, "B", READY_WARN);
    EXPECT(scene, 3, "not-ready=NOT READY ", "+not-ready ");
    assert_non_null(strstr(scene->last.detail, "B: has no mirror"));
    add_report(&history, READY_UNKNOWN, "B", READY_WARN);
    EXPECT(scene, 3, "", "");
    add_report(&history, READY_GO, "B", READY_WARN);
    EXPECT(scene, 3, "not-ready=ENDED at-risk=AT RISK ", "-not-ready ");
    add_report(&history, READY_WARN, "B", READY_WARN);
    add_report(&history, READY_WARN, "B", READY_WARN);
    EXPECT(scene, 3, "at-risk=AT RISK ", ""); /* a known warning hides no new one */
    add_report(&history, READY_WARN, "B", READY_GO);
    add_report(&history, READY_GO, "B", READY_WARN);
    EXPECT(scene, 3, "", "");
    add_report(&history, READY_GO, "B", READY_GO);
    EXPECT(scene, 3, "at-risk=ENDED ", "");
    ready_report_end(&history.last);
}

static void an_observer_without_a_connection_is_blind_whatever_its_probes_show(void **state)
{
    struct scene *scene = *state;
    EXPECT(scene, 10, "", "-blind -rg1 -rg2 ");
    scene->regions[0].conn = CONN_LOST;
    set(scene, 0, VERDICT_DEGRADED);
    pass(scene, 1);
    scene->input.has_no_connection = true;
    set(scene, 1, VERDICT_BLIND);
    EXPECT(scene, HOLD_S + 3, "blind=BLIND ", "+blind ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_outage_pages_once_and_only_ok_resolves_it),
        TEST(a_brief_degraded_reaches_only_programs),
        TEST(the_end_of_a_rescue_pages_until_the_quorum_lasts),
        TEST(a_degraded_that_a_run_intends_is_posted_only_once_it_is_news),
        TEST(each_harm_of_a_return_is_posted_once_and_two_writers_page),
        TEST(misdirected_clients_page_until_that_is_known_to_have_ended),
        TEST(lost_readiness_pages_once_it_is_confirmed_for_one_stream),
        TEST(an_observer_without_a_connection_is_blind_whatever_its_probes_show),
        TEST(an_effect_is_posted_only_if_it_outlasts_its_cause),
        TEST(a_verdict_is_not_held_back_for_a_cause_that_has_to_last),
        TEST(streams_that_a_failover_left_down_page_until_they_work),
        TEST(a_check_that_is_paused_for_an_hour_is_a_warning),
        TEST(a_partition_pages_after_the_hold),
        TEST(a_blind_observer_ends_no_problem),
        TEST(people_get_no_recovery_until_it_has_lasted),
        TEST(a_new_observer_ends_only_the_problems_that_are_gone),
        TEST(a_new_observer_ends_no_problem_that_its_predecessor_did_not_list),
        TEST(a_degraded_region_pages_once_it_refuses_writes),
        TEST(a_restart_in_an_outage_does_not_resolve_it),
        TEST(a_restart_after_an_outage_reports_the_recovery),
        TEST(a_restart_in_the_clear_time_resolves_without_any_history),
        TEST(a_replaced_observer_is_silent_until_it_takes_over),
        TEST(a_blind_observer_pages_for_itself_and_resolves_that_on_standby),
        TEST(regions_that_all_stay_suspect_page_too),
        TEST(congestion_is_a_warning_unless_a_region_is_silent),
        TEST(short_runs_have_a_start_and_an_end),
        TEST(a_run_that_is_done_names_the_streams_left_out),
        TEST(a_stalled_stream_pages_at_once_except_in_a_failover),
        TEST(a_failed_step_pages_before_its_run_stops),
        TEST(a_dead_run_pages_until_it_is_done),
        TEST(each_approval_request_is_posted_once),
        TEST(a_run_that_the_previous_observer_saw_is_not_repeated),
        TEST(a_run_that_ended_between_two_observers_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
