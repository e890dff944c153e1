/*
 * test_review_story.c - which outage a run belongs to, and how the post-mortem tells it.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/advice/advice.h"
#include "support/report/story.h"

static struct logged story;
static struct strbuf page;

static int begin(void **state)
{
    (void)state;
    story_begin(&story);
    strbuf_init(&page, alloc_heap());
    return 0;
}

static int end(void **state)
{
    (void)state;
    strbuf_destroy(&page);
    story_end(&story);
    return 0;
}

static void put_run(const char *verb, enum act_state state, int64_t age_ns)
{
    char run[64];
    (void)snprintf(run, sizeof(run), "20261123T031244Z-%s-9f3a", verb);
    world_put(&story.world, (struct event){.type = EVT_RUN,
                                           .u.run = {.run = run,
                                                     .verb = verb,
                                                     .from = "rg1",
                                                     .to = "rg2",
                                                     .state = state,
                                                     .age_ns = age_ns}});
}

static void put_step(const char *verb, int64_t index, const char *id, const char *text)
{
    char run[64];
    (void)snprintf(run, sizeof(run), "20261123T031244Z-%s-9f3a", verb);
    world_put(&story.world, (struct event){.type = EVT_STEP,
                                           .u.step = {.run = run,
                                                      .id = id,
                                                      .index = index,
                                                      .title = id,
                                                      .state = ACT_STEP_DONE,
                                                      .took_ns = NS_PER_S,
                                                      .text = text}});
}

/* A run of one step, which takes two seconds. */
static void run(const char *verb, const char *id, const char *text)
{
    put_run(verb, ACT_RUNNING, 0);
    story_run(&story, 2);
    put_step(verb, 0, id, text);
    put_run(verb, ACT_DONE, 0);
}

static void outage(int dead_s, bool fails_over, int healthy_s)
{
    story_kill(&story);
    story_run(&story, dead_s);
    if (fails_over) {
        run("failover", "promote.AGENTESE", NULL);
    }
    story_return(&story);
    story_run(&story, 10 + healthy_s); /* the verdict is OK after 10 s */
}

static const struct review_incident *finish(void)
{
    static const struct recording_report report;
    review_end(&story.review, story.world.model);
    story.has_review = false;
    export_markdown(&(struct export_source){.file = "a.frec", .report = &report}, &story.review,
                    &page);
    return story.review.incidents;
}

static void expect_text(const char *text)
{
    if (strstr(page.text, text) == NULL) {
        fail_msg("\"%s\" is not in:\n%.3000s", text, page.text);
    }
}

static size_t count_lines(const struct review_incident *incident, const char *text)
{
    size_t count = 0;
    for (size_t i = 0; i < incident->line_tally.count; i++) {
        count += strstr(incident->lines[i].text, text) != NULL ? 1 : 0;
    }
    return count;
}

static void a_recording_that_could_not_see_runs_says_so(void **state)
{
    (void)state;
    world_put(&story.world,
              (struct event){.type = EVT_LOCK,
                             .u.lock = {.state = LOCK_UNASKED, .age_ns = -1, .text = "denied"}});
    outage(90, false, 20);
    (void)finish();
    expect_text("**This recording could not see farshore runs**");
    assert_null(strstr(page.text, "No stream was failed over"));
    assert_null(strstr(page.text, "No run was recorded"));
}

/* The story's own probe goes through rg2, and so does not count for the verdict of rg1. */
static void probe_in_rg1(int seconds, const char *writer)
{
    story.writer = writer;
    for (int i = 0; i < seconds; i++) {
        world_put(&story.world,
                  (struct event){.type = EVT_WRITE,
                                 .u.write = {.via = "rg1",
                                             .subject = "agentese.farshore-probe",
                                             .result = writer != NULL ? WRITE_TAKEN : WRITE_TIMEOUT,
                                             .stream = writer}});
        story_run(&story, 1);
    }
}

static void the_stall_and_the_failed_step_of_a_failback_are_in_its_outages_post_mortem(void **state)
{
    (void)state;
    outage(90, true, 600);
    put_run("failback", ACT_RUNNING, 0);
    probe_in_rg1(2, "AGENTESE");
    probe_in_rg1(40, NULL);
    world_put(&story.world, (struct event){.type = EVT_STEP,
                                           .u.step = {.run = "20261123T031244Z-failback-9f3a",
                                                      .id = "move.AGENTESE",
                                                      .state = ACT_STEP_REFUSED,
                                                      .text = "timed out"}});
    probe_in_rg1(2, "AGENTESE");
    put_step("failback", 0, "move.AGENTESE", NULL);
    put_run("failback", ACT_DONE, 0);
    (void)finish();
    const char *stall =
        strstr(page.text, "- During the failback, `AGENTESE` accepted **no writes for 39.");
    assert_true(stall != NULL && stall < strstr(page.text, "## Times and objectives"));
    expect_text("The first step of the failback that **failed** was `move.AGENTESE`, at ");
    expect_text("| **critical** | stream AGENTESE in rg1 accepts no writes");
}

static void a_healthy_minute_separates_two_outages(void **state)
{
    (void)state;
    outage(90, false, 60);
    outage(15, true, 20);
    const struct review_incident *incidents = finish();
    assert_int_equal(story.review.incident_tally.count, 2);
    assert_ptr_equal(review_worst(&story.review), &incidents[1]); /* shorter, but failed over */
    assert_false(review_is_of(&story.review.actions[0], &incidents[0]));
    assert_true(review_is_of(&story.review.actions[0], &incidents[1]));
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(count_lines(&incidents[i], "rg1 OK -> "), 1);
        assert_int_equal(count_lines(&incidents[i], "-> OK"), 1);
        assert_true(incidents[i].losses_at.at_ns > incidents[i].begin.at_ns);
    }
    assert_in_range(incidents[1].outages[0].out_ns / NS_PER_S, 15, 20);
    expect_text("1 other incident");
}

static void a_region_that_fails_again_within_seconds_has_one_outage(void **state)
{
    (void)state;
    outage(15, false, 20);
    story_mark(&story, "between");
    outage(15, false, 40);
    outage(15, false, 5);
    const struct review_incident *incidents = finish();
    assert_int_equal(story.review.incident_tally.count, 2);
    assert_int_equal(count_lines(&incidents[0], "between"), 1);
    assert_int_equal(count_lines(&incidents[0], "-> OK"), 2);
}

/* Harm shows only after the return, and a failback may make a region DEGRADED for a second. */
static void a_later_incident_leaves_an_outage_its_aftermath(void **state)
{
    (void)state;
    outage(15, true, 60);
    story_mark(&story, "a consumer has stopped");
    story_run(&story, 45);
    outage(12, false, 5);
    const struct review_incident *incidents = finish();
    assert_int_equal(story.review.incident_tally.count, 2);
    assert_int_equal(count_lines(&incidents[0], "a consumer has stopped"), 1);
    assert_int_equal(count_lines(&incidents[1], "a consumer has stopped"), 1);
}

static void later_recovery_runs_belong_to_their_failover(void **state)
{
    (void)state;
    outage(15, true, 700);
    outage(12, false, 20);
    run("reconcile", "copy.AGENTESE",
        "AGENTESE has all 1,204 unreplicated messages: 1,200 copied now");
    run("failback", "move.AGENTESE", NULL);
    story_run(&story, 700);
    run("demote", "move.AGENTESE", NULL); /* the failback has ended that story */
    const struct review_incident *incidents = finish();
    for (size_t i = 0; i < 3; i++) {
        assert_true(review_is_of(&story.review.actions[i], &incidents[0]));
        assert_false(review_is_of(&story.review.actions[i], &incidents[1]));
    }
    assert_true(review_is_of(&story.review.actions[3], NULL));
    expect_text("| 1,204 | 1,200 | 4 | **0** |");
    expect_text("| 1 stream | 1,204 | 1,200 | `AGENTESE` |");
}

static void the_loss_is_that_of_the_moment_of_the_failover(void **state)
{
    struct total_loss_view shown;
    char text[64];
    (void)state;
    story_kill(&story);
    story_run(&story, 40);
    view_total_loss(story.world.model, 0, &shown);
    int64_t at_ns = model_at_ns(story.world.model);
    run("failover", "promote.AGENTESE", NULL);
    story_run(&story, 5);
    run("promote", "promote.OTHER", NULL); /* it sees only what the first has left */
    assert_int_equal(finish()->failover_loss.at.at_ns, at_ns);
    assert_true(shown.high > 0);
    (void)snprintf(text, sizeof(text), "\n| %lld-%lld | 0 | 0 | unknown |", (long long)shown.low,
                   (long long)shown.high);
    expect_text(text);
    expect_text("No reconcile was recorded");
}

/* Another process's run is read from the state bucket, a moment after its promotions. */
static void the_loss_is_that_before_the_first_promotion(void **state)
{
    struct total_loss_view shown;
    (void)state;
    story_kill(&story);
    story_run(&story, 40);
    view_total_loss(story.world.model, 0, &shown);
    int64_t at_ns = model_at_ns(story.world.model);
    story.writer = "AGENTESE_MIRROR";
    story.world.is_name_kept = true;
    story_run(&story, 3);
    put_run("failover", ACT_RUNNING, 3 * NS_PER_S);
    const struct review_incident *incident = finish();
    assert_int_equal(incident->failover_loss.high, shown.high);
    assert_int_equal(incident->failover_loss.rows[0].high, shown.high);
    assert_in_range(at_ns - incident->failover_loss.at.at_ns, 0, NS_PER_S);
}

static void a_failover_that_is_reported_afterwards_has_no_figure(void **state)
{
    (void)state;
    story_kill(&story);
    story_run(&story, 40);
    put_run("failover", ACT_DONE, 20 * NS_PER_S);
    (void)finish();
    expect_text("The recording has neither the failover's start nor its outcome.");
}

static void a_recovery_without_a_count_is_not_called_complete(void **state)
{
    (void)state;
    outage(15, true, 5);
    put_run("reconcile", ACT_RUNNING, 0);
    put_step("reconcile", 0, "import.A",
             "A has the 7 unreplicated messages that were found: 7 copied now");
    put_step("reconcile", 1, "copy.A", "A has 4 of the 5 unreplicated messages: 1 copied now");
    put_step("reconcile", 2, "copy.B", NULL);
    put_step("reconcile", 3, "copy.C", "nothing was missing from C");
    put_step("reconcile", 4, "copy.D", "nothing was found to copy to D; BUT 3 messages are lost");
    put_run("reconcile", ACT_DONE, 0);
    (void)finish();
    expect_text("| 8 or more | 8 or more | unknown | **unknown** |");
    expect_text("- `D`: nothing was found to copy to D; BUT 3 messages are lost");
    expect_text("| reconcile 4 streams | DONE | 4 of 4 |");
}

static void a_reconcile_that_finds_nothing_says_so(void **state)
{
    (void)state;
    outage(15, true, 5);
    run("reconcile", "copy.A", "nothing was missing from A");
    (void)finish();
    expect_text("| 0 | 0 | 0 | **0** |");
}

static size_t count_text(const char *text, const char *end, const char *what)
{
    size_t count = 0;
    for (const char *at = strstr(text, what); at != NULL && at < end; at = strstr(at + 1, what)) {
        count++;
    }
    return count;
}

static size_t count_unfolded_lines(void)
{
    size_t count = 0;
    const char *at = page.text;
    for (const char *fold = NULL; (fold = strstr(at, "\n<details>")) != NULL;) {
        count += count_text(at, fold, "\n") + 1;
        at = strstr(fold, "\n</details>");
        assert_non_null(at);
    }
    return count + count_text(at, page.text + page.length, "\n");
}

static void no_number_of_streams_runs_or_marks_makes_it_long(void **state)
{
    char id[64], text[64];
    (void)state;
    story_kill(&story);
    story_run(&story, 15);
    put_run("failover", ACT_RUNNING, 0);
    for (int i = 0; i < 200; i++) {
        (void)snprintf(id, sizeof(id), "promote.ORDERS%d", i);
        put_step("failover", i, id, id);
        (void)snprintf(text, sizeof(text), "call %d", i);
        story_mark(&story, text);
    }
    put_run("failover", ACT_DONE, 0);
    for (int i = 0; i < 60; i++) {
        (void)snprintf(id, sizeof(id), "verb%d", i);
        run(id, "x", NULL);
    }
    (void)finish();
    assert_in_range(count_text(page.text, strstr(page.text, "\n---\n"), "\n"), 30, 60);
    assert_in_range(count_unfolded_lines(), 100, 300);
    assert_in_range(count_text(page.text, page.text + page.length, "ORDERS"), 1, 2);
    expect_text("| `promote.ORDERS0` | 200 of 200 |");
    expect_text("call 199");
}

static void outside_text_stays_text(void **state)
{
    static const char text[] = "</details> | <b> [a](b)";
    (void)state;
    story_kill(&story);
    story_run(&story, 15);
    struct evt_run event = {.run = "1", .verb = "failover", .from = "rg1", .state = ACT_DONE};
    event.to = event.operator_name = event.host = event.reason = event.text = text;
    world_put(&story.world, (struct event){.type = EVT_RUN, .u.run = event});
    run("reconcile", "copy.</details>|<b>", "nothing was found; BUT </details> | <b> [a](b)");
    (void)finish();
    const char *last = page.text + page.length;
    const char *prose = strstr(page.text, "## Impact"); /* the chart is a code block */
    assert_int_equal(count_text(prose, last, "<b>"), count_text(prose, last, "\\<b>"));
    assert_int_equal(count_text(prose, last, "[a]"), 0);
    assert_int_equal(count_text(prose, last, "</details>") -
                         count_text(prose, last, "\\</details>"),
                     count_text(prose, last, "<details>"));
    expect_text("\\</details> \\| \\<b>");
}

static void put_verdict(const char *region, enum verdict before, enum verdict after,
                        int64_t before_for_ns)
{
    world_put(&story.world, (struct event){.type = EVT_VERDICT,
                                           .u.verdict = {.region = region,
                                                         .before = before,
                                                         .after = after,
                                                         .before_for_ns = before_for_ns}});
}

static void a_brief_verdict_does_not_name_the_incident(void **state)
{
    (void)state;
    put_verdict("rg1", VERDICT_OK, VERDICT_DEGRADED, 0);
    put_verdict("rg1", VERDICT_DEGRADED, VERDICT_UNREACHABLE, 200 * NS_PER_MS);
    put_verdict("rg1", VERDICT_UNREACHABLE, VERDICT_DEGRADED, 300 * NS_PER_MS);
    put_verdict("rg2", VERDICT_OK, VERDICT_PARTITION, 0);
    put_verdict("rg2", VERDICT_PARTITION, VERDICT_OK, 300 * NS_PER_MS);
    story_run(&story, 60);
    put_verdict("rg1", VERDICT_DEGRADED, VERDICT_OK, 60 * NS_PER_S);
    (void)finish();
    expect_text("# Post-mortem: region rg1 DEGRADED,");
    expect_text("Region `rg1` (primary) was DEGRADED");
    expect_text("the worst verdict was UNREACHABLE-FROM-HERE");
}

static void a_brief_verdict_names_an_incident_that_has_no_other(void **state)
{
    (void)state;
    put_verdict("rg1", VERDICT_OK, VERDICT_UNREACHABLE, 0);
    story_run(&story, 2);
    put_verdict("rg1", VERDICT_UNREACHABLE, VERDICT_OK, 2 * NS_PER_S);
    (void)finish();
    expect_text("# Post-mortem: region rg1 UNREACHABLE-FROM-HERE,");
}

static void each_server_that_was_down_has_the_time_of_its_return(void **state)
{
    char clock[DURATION_TEXT_BYTES], part[64];
    (void)state;
    outage(30, false, 5);
    story_kill(&story);
    story_run(&story, 30);
    story_return(&story);
    (void)time_print_clock(clock, story.world.at_ns);
    story_run(&story, 30);
    (void)finish();
    expect_text("These servers were down: `rg1-n1` 2 times from ");
    (void)snprintf(part, sizeof(part), "Z to %s, `rg1-n2`", clock);
    expect_text(part);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    static const struct CMUnitTest tests[] = {
        TEST(a_brief_verdict_does_not_name_the_incident),
        TEST(a_brief_verdict_names_an_incident_that_has_no_other),
        TEST(each_server_that_was_down_has_the_time_of_its_return),
        TEST(a_healthy_minute_separates_two_outages),
        TEST(the_stall_and_the_failed_step_of_a_failback_are_in_its_outages_post_mortem),
        TEST(a_recording_that_could_not_see_runs_says_so),
        TEST(a_region_that_fails_again_within_seconds_has_one_outage),
        TEST(a_later_incident_leaves_an_outage_its_aftermath),
        TEST(later_recovery_runs_belong_to_their_failover),
        TEST(the_loss_is_that_of_the_moment_of_the_failover),
        TEST(the_loss_is_that_before_the_first_promotion),
        TEST(a_failover_that_is_reported_afterwards_has_no_figure),
        TEST(a_recovery_without_a_count_is_not_called_complete),
        TEST(a_reconcile_that_finds_nothing_says_so),
        TEST(no_number_of_streams_runs_or_marks_makes_it_long),
        TEST(outside_text_stays_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
