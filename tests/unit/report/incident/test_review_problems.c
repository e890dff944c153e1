/*
 * test_review_problems.c - incidents that begin with a problem: their start, end, grouping and post-mortem.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/base/duration.h"
#include "farshore/core/problems/harms.h"
#include "farshore/core/problems/problem.h"
#include "farshore/report/incident_list.h"
#include "report/incident/review_impl.h"
#include "report/incident/review_times.h"
#include "support/report/story.h"

static struct logged story;

static int begin(void **state)
{
    (void)state;
    story_begin(&story);
    return 0;
}

static int end(void **state)
{
    (void)state;
    story_end(&story);
    return 0;
}

static void put(void *context, const struct event *event)
{
    world_put(context, *event);
}

/* As a session does, ask for the harms once a second. */
static void watch(int seconds, bool refuses_logins)
{
    for (int i = 0; i < seconds; i++) {
        if (refuses_logins) {
            world_put(&story.world,
                      (struct event){.type = EVT_CLOSED_CLIENT,
                                     .u.closed_client = {.name = "checkout",
                                                         .reason = "Authentication Failure",
                                                         .count = 3}});
        }
        story_run(&story, 1);
        harms_emit(story.world.model, &(struct event_sink){&story.world, put});
    }
}

static void put_failure(const char *kind, enum tri moving_helps, int age_s, bool is_over)
{
    world_put(&story.world, (struct event){.type = EVT_HARM,
                                           .u.harm = {.kind = kind,
                                                      .text = "writes | fail",
                                                      .region = "rg1",
                                                      .age_ns = age_s * NS_PER_S,
                                                      .moving_helps = moving_helps,
                                                      .is_failing = true,
                                                      .is_over = is_over,
                                                      .is_any_failing = !is_over}});
}

static const struct review_incident *finish(size_t incidents)
{
    review_end(&story.review, story.world.model);
    assert_int_equal(review_count_incidents(&story.review), incidents);
    return review_worst(&story.review);
}

static void assert_near(struct instant when, int64_t at_ns)
{
    assert_in_range(when.at_ns, at_ns - 2 * NS_PER_S, at_ns + 2 * NS_PER_S);
}

static void assert_post_mortem_has(const char *part)
{
    static const struct recording_report report;
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    export_markdown(&(struct export_source){.file = "x.frec", .report = &report}, &story.review,
                    &text);
    if (strstr(text.text, part) == NULL) {
        print_error("no \"%s\" in:\n%s", part, text.text);
    }
    assert_non_null(strstr(text.text, part));
    strbuf_destroy(&text);
}

static void a_warning_of_the_list_is_an_incident_with_its_client_and_error(void **state)
{
    (void)state;
    watch(5, false);
    int64_t began_at_ns = story.world.at_ns;
    watch(20, true);
    int64_t gone_at_ns = story.world.at_ns + 30 * NS_PER_S; /* the kind waits this long */
    watch(300, false);
    const struct review_incident *incident = finish(1);
    assert_int_equal(incident->problem_tally.count, 1);
    assert_string_equal(incident->lead->kind, "login-refused");
    assert_near(incident->fault, began_at_ns);
    assert_near(incident->end, gone_at_ns - NS_PER_S);
    assert_post_mortem_has("# Post-mortem: the login of client checkout is refused");
    assert_post_mortem_has("Authentication Failure");
}

static void a_lasting_warning_does_not_swallow_a_later_outage(void **state)
{
    (void)state;
    watch(60, true);
    int64_t died_at_ns = story.world.at_ns;
    story_kill(&story);
    watch(20, true);
    const struct review_incident *outage = finish(2);
    assert_null(outage->lead);
    assert_near(outage->fault, died_at_ns);
    assert_int_equal(story.review.incidents[0].end.at_ns, 0);
    review_choose(&story.review, story.review.incidents[0].fault.at_ns);
    assert_ptr_equal(review_worst(&story.review), &story.review.incidents[0]);
}

static void a_failure_counts_from_its_start_and_can_miss_the_objective(void **state)
{
    struct review_time stages[REVIEW_TIMES];
    (void)state;
    int64_t began_at_ns = story.world.at_ns - 4 * NS_PER_S;
    put_failure("stream-full", TRI_NO, 4, false);
    story_run(&story, 2);
    world_put(&story.world,
              (struct event){.type = EVT_NOTE,
                             .u.note = {SEV_INFO, "notified", "pager (critical): it is full"}});
    story_run(&story, 700);
    assert_false(review_is_calm(&story.review));
    put_failure("stream-full", TRI_NO, 10, true);
    const struct review_incident *incident = finish(1);
    assert_near(incident->fault, began_at_ns);
    assert_int_equal(review_stages(&story.review, incident, stages), 4);
    assert_string_equal(stages[1].after, "0:04");
    assert_string_equal(stages[2].after, "0:06");
    assert_string_equal(stages[3].after, "11:36");
    assert_int_equal(stages[3].result, OBJECTIVE_MISSED);
    assert_post_mortem_has("pager (critical): it is full");
    assert_post_mortem_has("| writes \\| fail |");
}

static void the_next_failure_is_another_incident(void **state)
{
    (void)state;
    put_failure("stream-full", TRI_NO, 0, false);
    story_run(&story, 20);
    put_failure("stream-full", TRI_NO, 15, true);
    story_run(&story, 2);
    put_failure("account-full", TRI_NO, 0, false);
    (void)finish(2);
}

/* The observer's heartbeats have this problem for so long, or none with SEV_OK. */
static void share(int seconds, const char *kind, enum severity severity)
{
    const struct evt_problem problem = {.kind = kind,
                                        .subject = "x",
                                        .text = kind,
                                        .brief = kind,
                                        .region = "rg1",
                                        .severity = severity,
                                        .harms = HARMS_SERVICE};
    story.world.model->clear_ns = 120 * NS_PER_S;
    for (int i = 0; i < seconds; i++) {
        world_put(&story.world, (struct event){.type = EVT_OBSERVER, .u.observer.host = "o"});
        world_put(&story.world, (struct event){.type = EVT_PROBLEM, .u.problem = problem});
        watch(1, false);
    }
}

static void a_failure_that_is_only_clearing_does_not_swallow_an_outage(void **state)
{
    char row[128], clock[DURATION_TEXT_BYTES], offset[DURATION_TEXT_BYTES];
    (void)state;
    int64_t full_at_ns = story.world.at_ns;
    share(30, "stream-full", SEV_CRIT);
    share(60, "stream-full", SEV_OK);
    int64_t died_at_ns = story.world.at_ns;
    story_kill(&story);
    share(30, "stream-full", SEV_OK); /* the recording ends within verdict.clear */
    assert_near(finish(2)->fault, died_at_ns);
    assert_post_mortem_has("These servers were down: `rg1-n1` from ");
    assert_post_mortem_has("| server rg1-n1 STALE -> DOWN");

    const struct review_incident *full = story.review.incidents;
    assert_near(full->fault, full_at_ns);
    assert_near(full->end, full_at_ns + 30 * NS_PER_S);
    review_choose(&story.review, full_at_ns);
    (void)time_print_clock(clock, full->problems->end.at_ns);
    (void)snprintf(row, sizeof(row), "| %s | %s | OK | ended: stream-full |", clock,
                   offset_text(offset, full->end.mono_ns - full->fault.mono_ns));
    assert_post_mortem_has(row);
}

static void a_failure_that_returns_is_the_same_incident(void **state)
{
    (void)state;
    int64_t began_at_ns = story.world.at_ns;
    share(10, "stream-full", SEV_CRIT);
    share(60, "stream-full", SEV_OK);
    share(700, "stream-full", SEV_CRIT);
    share(130, "stream-full", SEV_OK);
    assert_near(finish(1)->end, began_at_ns + 770 * NS_PER_S);
}

static void a_failure_that_goes_on_as_a_warning_joins_no_later_ones(void **state)
{
    (void)state;
    int64_t slow_at_ns = story.world.at_ns;
    share(20, "server-slow", SEV_CRIT);
    share(200, "server-slow", SEV_WARN);
    int64_t died_at_ns = story.world.at_ns;
    story_kill(&story);
    share(20, "server-slow", SEV_WARN);
    assert_near(finish(2)->fault, died_at_ns);
    assert_near(story.review.incidents->end, slow_at_ns + 20 * NS_PER_S);
    assert_int_equal(story.review.incidents->problem_tally.count, 1);
}

static void a_failure_that_ended_before_the_death_does_not_date_the_outage(void **state)
{
    (void)state;
    share(60, "server-slow", SEV_CRIT);
    share(22, "server-slow", SEV_OK);
    int64_t died_at_ns = story.world.at_ns;
    story_kill(&story);
    share(130, "server-slow", SEV_OK);
    assert_near(finish(1)->fault, died_at_ns);
}

static void a_region_that_stays_degraded_does_not_join_its_later_troubles(void **state)
{
    (void)state;
    story.world.dead_server = "rg1-n3";
    story_run(&story, 700);
    int64_t full_at_ns = story.world.at_ns;
    share(30, "stream-full", SEV_CRIT);
    share(200, "stream-full", SEV_OK);
    int64_t died_at_ns = story.world.at_ns;
    story_kill(&story);
    story_run(&story, 20);
    assert_near(finish(3)->fault, died_at_ns);
    const struct review_incident *degraded = story.review.incidents, *full = degraded + 1;
    assert_null(degraded->lead);
    assert_in_range(degraded->end.at_ns, died_at_ns, died_at_ns + 5 * NS_PER_S);
    assert_near(full->fault, full_at_ns);
    assert_near(full->end, full_at_ns + 30 * NS_PER_S);
}

static void its_own_incident_lasts_until_it_is_ok(void **state)
{
    (void)state;
    story.world.dead_server = "rg1-n3";
    story_run(&story, 1300);
    story.world.dead_server = NULL;
    int64_t back_at_ns = story.world.at_ns;
    story_run(&story, 20);
    const struct review_incident *incident = finish(1);
    assert_near(incident->end, back_at_ns);
    assert_int_equal(incident->changes[incident->change_tally.count - 1].after, VERDICT_OK);
}

static void also_after_another_incident(void **state)
{
    (void)state;
    story.world.dead_server = "rg1-n3";
    story_run(&story, 700);
    share(30, "stream-full", SEV_CRIT);
    share(200, "stream-full", SEV_OK);
    review_take_present(&story.review, story.world.model);
    assert_true(is_set(finish(2)->end));
    assert_false(is_set(story.review.incidents->end));
}

/* How long before its region's death the incident's clocks start. */
static int64_t lead_s(enum tri moving_helps, int recovered_s)
{
    struct review_time stages[REVIEW_TIMES];
    put_failure("stream-leaderless", moving_helps, 0, false);
    for (int i = 0; i < 4; i++) { /* without its problem, a harm is last seen at its event */
        story_run(&story, 10);
        put_failure("stream-leaderless", moving_helps, 10, false);
    }
    story_run(&story, recovered_s);
    int64_t died_at_ns = story.world.at_ns;
    story_kill(&story);
    story_run(&story, 20);
    const struct review_incident *incident = finish(1);
    assert_null(incident->lead);
    (void)review_stages(&story.review, incident, stages);
    return (died_at_ns - stages[0].when.at_ns) / NS_PER_S;
}

static void an_outage_starts_with_the_failures_before_the_death(void **state)
{
    (void)state;
    assert_in_range(lead_s(TRI_YES, 0), 39, 41);
    assert_int_equal(review_worst(&story.review)->basis, FAULT_HARM);
    assert_post_mortem_has("the first lasting harm");
}

static void but_not_with_those_that_a_move_would_not_end(void **state)
{
    (void)state;
    assert_in_range(lead_s(TRI_NO, 0), 0, 2);
}

static void nor_with_those_that_had_ended(void **state)
{
    (void)state;
    assert_in_range(lead_s(TRI_YES, 25), 0, 2);
}

static void the_list_has_each_incident_once_from_the_best_recording(void **state)
{
    static struct listed_incident rows[] = {
        {.start_ns = 900 * NS_PER_S,
         .end_ns = 950 * NS_PER_S,
         .mode_rank = 1,
         .path = "live",
         .region = "rg2"},
        {.start_ns = 102 * NS_PER_S,
         .end_ns = 300 * NS_PER_S,
         .mode_rank = 1,
         .path = "live",
         .region = "rg1"},
        {.start_ns = 100 * NS_PER_S,
         .end_ns = 200 * NS_PER_S,
         .is_open = true,
         .path = "observe",
         .region = "rg1"},
        {.start_ns = 101 * NS_PER_S,
         .end_ns = 200 * NS_PER_S,
         .path = "other",
         .deployment = "lab"},
    };
    struct incident_list list = {rows, {.count = 4}};
    (void)state;
    incident_list_finish(&list);
    assert_int_equal(list.tally.count, 3);
    assert_string_equal(rows[0].path, "observe");
    assert_true(!rows[0].is_open && rows[0].end_ns == 300 * NS_PER_S);
    assert_ptr_equal(incident_list_find(&list, 100 * NS_PER_S), &rows[0]);
    assert_ptr_equal(incident_list_find(&list, 920 * NS_PER_S), &rows[2]);
    assert_null(incident_list_find(&list, 500 * NS_PER_S));
}

#define SPAN(start, end) .start_ns = (start) * NS_PER_S, .end_ns = (end) * NS_PER_S
#define RECORDED(start, end)                                                                       \
    .recording_start_ns = (start) * NS_PER_S, .recording_end_ns = (end) * NS_PER_S

static void recordings_that_begin_during_an_outage_add_no_incident(void **state)
{
    static struct listed_incident rows[] = {
        {SPAN(30, 400), RECORDED(397, 400), .path = "run", .mode_rank = 4, .is_open = true,
         .problem = "mirrors", .move = "evacuation"},
        {SPAN(350, 500), RECORDED(350, 900), .path = "observe", .problem = "peers",
         .is_warning = true},
        {SPAN(100, 500), RECORDED(0, 900), .path = "live", .mode_rank = 1, .move = "evacuation"},
        {SPAN(200, 900), RECORDED(0, 900), .path = "live", .mode_rank = 1, .problem = "no-worker",
         .is_warning = true},
    };
    struct incident_list list = {rows, {.count = 4}};
    struct strbuf text;
    (void)state;
    incident_list_finish(&list);
    assert_int_equal(list.tally.count, 2);
    assert_string_equal(rows[0].path, "live");
    assert_ptr_equal(incident_list_find(&list, 398 * NS_PER_S), &rows[0]);
    assert_ptr_equal(incident_list_find(&list, 600 * NS_PER_S), &rows[1]);
    strbuf_init(&text, alloc_heap());
    incident_list_text(&list, &text);
    assert_non_null(strstr(text.text, "6:40              , evacuation\n"));
    strbuf_destroy(&text);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_warning_of_the_list_is_an_incident_with_its_client_and_error),
        TEST(a_lasting_warning_does_not_swallow_a_later_outage),
        TEST(a_failure_counts_from_its_start_and_can_miss_the_objective),
        TEST(the_next_failure_is_another_incident),
        TEST(a_failure_that_is_only_clearing_does_not_swallow_an_outage),
        TEST(a_failure_that_returns_is_the_same_incident),
        TEST(a_failure_that_goes_on_as_a_warning_joins_no_later_ones),
        TEST(a_failure_that_ended_before_the_death_does_not_date_the_outage),
        cmocka_unit_test(recordings_that_begin_during_an_outage_add_no_incident),
        TEST(a_region_that_stays_degraded_does_not_join_its_later_troubles),
        TEST(its_own_incident_lasts_until_it_is_ok),
        TEST(also_after_another_incident),
        TEST(an_outage_starts_with_the_failures_before_the_death),
        TEST(but_not_with_those_that_a_move_would_not_end),
        TEST(nor_with_those_that_had_ended),
        cmocka_unit_test(the_list_has_each_incident_once_from_the_best_recording),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
