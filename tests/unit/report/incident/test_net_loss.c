/*
 * test_net_loss.c - the outcomes of an incident's runs add up, or the post-mortem says what is unknown.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/outcome_counts.h"
#include "report/incident/export_markdown.h"
#include "report/incident/review_net_loss.h"
#include "support/report/story.h"

#define FAILED_OVER "2 streams failed over, 2,321-2,659 messages stranded in rg1, 0 lost"
#define NOTHING_IN_B "copy.B=nothing was missing from B"

static struct logged story;
static struct strbuf page;
static int runs;

static int begin(void **state)
{
    (void)state;
    story_begin(&story);
    story_kill(&story);
    story_run(&story, 15);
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

/* A result that is a JSON object stands for counts beside a text in other words. */
static void set_result(const char *result, const char **text, const char **counts)
{
    bool is_json = result != NULL && result[0] == '{';
    *text = is_json ? "9 streams reconciled, 9 messages recovered, 9 copied now" : result;
    *counts = is_json ? result : NULL;
}

/* Each step is "ID=RESULT", or only an id. All of them are done. */
static void put_run(const char *verb, enum act_state state, const char *text,
                    const char *const *steps)
{
    char run[64], id[64];
    (void)snprintf(run, sizeof(run), "20261123T03%04dZ-%s-9f3a", ++runs % 60, verb);
    struct evt_run event = {.run = run, .verb = verb, .from = "rg1", .to = "rg2"};
    event.state = ACT_RUNNING;
    world_put(&story.world, (struct event){.type = EVT_RUN, .u.run = event});
    for (int64_t i = 0; steps[i] != NULL; i++) {
        const char *result = strchr(steps[i], '=');
        (void)snprintf(id, sizeof(id), "%.*s", (int)strcspn(steps[i], "="), steps[i]);
        struct evt_step step = {.run = run, .id = id, .index = i, .state = ACT_STEP_DONE};
        set_result(result != NULL ? result + 1 : NULL, &step.text, &step.counts);
        world_put(&story.world, (struct event){.type = EVT_STEP, .u.step = step});
    }
    event.state = state;
    set_result(text, &event.text, &event.counts);
    world_put(&story.world, (struct event){.type = EVT_RUN, .u.run = event});
    story_run(&story, 1);
}
#define DONE(verb, text, ...) put_run((verb), ACT_DONE, (text), TEXT_PARTS(__VA_ARGS__))

static void fail_over(const char *text)
{
    DONE("failover", text, "promote.A", "promote.B");
}

static void expect_text(const char *text)
{
    if (strstr(page.text, text) == NULL) {
        fail_msg("\"%s\" is not in:\n%.4000s", text, page.text);
    }
}

/* Stranded, recovered, not needed, still stranded and lost; then the caveats. */
static void expect(const char *expected)
{
    static const struct recording_report report;
    struct net_loss loss;
    review_end(&story.review, story.world.model);
    story.has_review = false;
    assert_true(review_net_loss(&story.review, story.review.incidents, &loss));
    for (enum net_part part = 0; part < NET_PARTS; part++) {
        strbuf_put(&page, part == 0 ? "" : part == NET_RECOVERED ? " = " : " + ");
        markdown_range(&page, loss.parts[part]);
    }
    for (enum loss_caveat caveat = 0; caveat < LOSS_CAVEATS; caveat++) {
        if (loss.has[caveat]) {
            STRBUF_PUT(&page, "; ", name_of(&names_loss_caveat, caveat));
        }
    }
    assert_string_equal(page.text, expected);
    strbuf_reset(&page);
    export_markdown(&(struct export_source){.file = "a.frec", .report = &report}, &story.review,
                    &page);
}

static void a_tally_is_read_as_it_was_printed(void **state)
{
    static const struct copy_tally tallies[] = {
        {0},
        {.recovered = 1},
        {.recovered = 1234567, .present = 1, .not_needed = 1000, .refused = 3, .conflicting = 4},
        {.is_open = true},
        {.lost = 17, .is_open = true},
        {.has_unread = true},
        {.has_unread = true, .is_open = true},
        {.stranded = 5, .has_unread = true},
        {.stranded = 5, .lost = 2, .has_unread = true, .is_open = true},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(tallies); i++) {
        strbuf_reset(&page);
        strbuf_put(&page, "1,200 streams reconciled, ");
        copy_tally_print(&tallies[i], &page);
        strbuf_put(&page, "; 9 refused, 0 lost");
        const struct outcome_counts read = outcome_counts_read(NULL, page.text);
        assert_true(read.has_tally && read.streams == 1200 && !read.has_estimate);
        assert_memory_equal(&read.tally, &tallies[i], offsetof(struct copy_tally, is_open) + 1);
    }
    assert_true(
        outcome_counts_read(NULL, "1 stream reconciled, 5 messages recovered, 0 l").tally.is_open);
}

static void a_reconcile_replaces_the_estimate(void **state)
{
    (void)state;
    fail_over(FAILED_OVER);
    DONE("reconcile",
         "2 streams reconciled, 2,109 messages recovered, 12 already present, 250 not needed, "
         "0 lost",
         "copy.A", "copy.B");
    DONE("failback", "2 streams failed back",
         "copy.A=A has 2,121 of the 2,371 unreplicated messages: 0 copied now", NOTHING_IN_B);
    expect("2,371 = 2,109 + 262 + 0 + 0");
    expect_text("**No message was lost.**");
    expect_text("| Stranded | Recovered | Not needed | Lost |\n|---|---|---|---|\n"
                "| 2,371 | 2,109 | 262 | **0** |\n");
}

static void counts_are_read_from_their_fields_and_not_from_the_text(void **state)
{
    char json[COUNTS_BYTES];
    const struct outcome_counts failover = {
        .streams = 2, .has_estimate = true, .stranded = {90, 200}};
    const struct outcome_counts reconcile = {.streams = 2,
                                             .streams_read = 2,
                                             .has_tally = true,
                                             .tally = {.recovered = 100, .not_needed = 20}};
    (void)state;
    fail_over(outcome_counts_json(&failover, json));
    DONE("reconcile", outcome_counts_json(&reconcile, json),
         "copy.A={\"found\":120,\"copied\":100}", "copy.B={\"found\":0,\"copied\":0}");
    expect("120 = 100 + 20 + 0 + 0");
    expect_text(" | 120 | 100 | `A`");
}

static void without_a_reconcile_the_loss_is_open(void **state)
{
    (void)state;
    fail_over("2 streams failed over, 140-265 messages stranded in rg1, 3-30 messages lost, "
              "1 stream without a mirror left behind");
    expect("143-295 = 0 + 0 + 140-265 + 3-30; no_reconcile; no_copy; streams_without_mirror");
    expect_text("**The net loss is not known yet, but is at least 3 messages.**");
    expect_text("No figure includes the messages of 1 stream without a mirror.");
}

static void a_failover_without_copies_is_final_at_once(void **state)
{
    (void)state;
    fail_over("2 streams failed over, 0-918 messages lost");
    expect("0-918 = 0 + 0 + 0 + 0-918; no_copy");
    expect_text("**The failover lost 0-918 messages.**");
}

static void a_reconcile_of_some_streams_does_not_speak_for_the_others(void **state)
{
    (void)state;
    fail_over(FAILED_OVER);
    DONE("reconcile", "1 stream reconciled, 9 messages recovered, 0 lost", "copy.A");
    expect("9 or more = 9 + 0 + unknown + 0; streams_not_reconciled");
    expect_text("No reconcile has read 1 of the 2 streams.");
}

static void reconciles_of_different_streams_add_up(void **state)
{
    (void)state;
    fail_over(FAILED_OVER);
    DONE("reconcile", "1 stream reconciled, 9 messages recovered, 2 not needed, 17 or more lost",
         "copy.A");
    DONE("reconcile", "1 stream reconciled, 1 message recovered, 3 not needed, 0 lost", "copy.B");
    expect("32 or more = 10 + 5 + 0 + 17 or more; not_found");
    expect_text("**The failover lost 17 or more messages.**");
}

static void a_loss_that_the_failback_repeats_counts_once(void **state)
{
    (void)state;
    fail_over("2 streams failed over, 0-40 messages stranded in rg1, 0-30 messages lost");
    DONE("reconcile", "2 streams reconciled, 9 messages recovered, 17 or more lost", "copy.A",
         NOTHING_IN_B);
    DONE("failback", "2 streams failed back, 0 messages recovered, 17 or more lost", "copy.A");
    expect("26 or more = 9 + 0 + 0 + 17 or more; not_found; no_copy");
}

static void what_the_failover_lost_stays_lost(void **state)
{
    (void)state;
    fail_over("2 streams failed over, 5-40 messages stranded in rg1, 3-30 messages lost");
    DONE("reconcile",
         "1 of 2 streams reconciled (the others have no tail mirror or folder to read), "
         "9 messages recovered, 0 lost",
         "copy.A");
    expect("12-39 = 9 + 0 + 0 + 3-30; no_copy");
}

static void fail_over_and_find_no_loss(const char *first, const char *second)
{
    fail_over("2 streams failed over, 0-1 messages stranded in rg1, 0-993 messages lost");
    DONE("reconcile", "2 streams reconciled, 11 messages recovered, 0 lost", first, second);
}

static void the_folders_of_all_streams_disprove_the_estimated_loss(void **state)
{
    (void)state;
    fail_over_and_find_no_loss("import.A", "import.B");
    expect("11 = 11 + 0 + 0 + 0");
    expect_text("**No message was lost.**");
}

static void but_not_that_of_messages_which_the_mirror_had_skipped(void **state)
{
    (void)state;
    fail_over_and_find_no_loss("import.A", "import.B");
    story.review.incidents->failover_loss.rows->lacks_older = true;
    expect("11-1,004 = 11 + 0 + 0 + 0-993; no_copy");
}

static void a_tail_mirror_may_have_ended_before_its_origin(void **state)
{
    (void)state;
    fail_over_and_find_no_loss("import.A", "copy.B");
    expect("11-1,004 = 11 + 0 + 0 + 0-993; no_copy");
    expect_text("**The reconcile found no message lost.** It cannot count");
}

static void an_evacuation_is_called_so(void **state)
{
    (void)state;
    DONE("evacuate", "2 streams evacuated, 3 messages lost", "promote.A", "promote.B");
    expect("3 = 0 + 0 + 0 + 3; no_copy");
    expect_text(", and was evacuated to `rg2`");
    expect_text("**The evacuation lost 3 messages.**");
}

static void leave_folders_unread(void)
{
    fail_over(FAILED_OVER);
    DONE("reconcile",
         "2 streams reconciled, 100 messages recovered, 7 not needed, 5 or more still stranded",
         "copy.A=A has 100 of the 107 unreplicated messages that were found: 100 copied now; BUT "
         "5 or more messages are only in the gates' folders",
         NOTHING_IN_B);
}

static void unread_folders_are_not_a_loss(void **state)
{
    (void)state;
    leave_folders_unread();
    expect("112 or more = 100 + 7 + 5 or more + 0; folders_unread");
    expect_text("**The net loss is not known yet.**");
    expect_text("- `A`: A has 100 of the 107");
}

static void a_second_reconcile_counts_no_message_twice(void **state)
{
    (void)state;
    leave_folders_unread();
    DONE("reconcile",
         "1 stream reconciled, 5 messages recovered, 100 already present, 7 not needed, 0 lost",
         "import.A=A has 105 of the 112 unreplicated messages: 5 copied now");
    expect("112 or more = 105 + 7 or more + 0 + 0; read_twice");
    expect_text("**No message was lost.**");
}

static void a_retired_region_loses_what_waited(void **state)
{
    (void)state;
    fail_over(FAILED_OVER);
    DONE("retire", "the region is retired, and the messages that only it had are lost", "retire");
    expect("2,321-2,659 = 0 + 0 + 0 + 2,321-2,659; region_retired");
}

static void leave_conflicts(void)
{
    fail_over(FAILED_OVER);
    DONE("reconcile", "2 streams reconciled, 6 messages recovered, 3 conflicting, 0 lost",
         "import.A=A has 6 of the 9 unreplicated messages: 6 copied now; 3 NOT APPENDED because",
         "copy.A=nothing was missing from A", NOTHING_IN_B);
    DONE("failback", "2 streams failed back", "copy.A=nothing was missing from A", NOTHING_IN_B);
}

static void conflicts_still_wait_after_the_failback(void **state)
{
    (void)state;
    leave_conflicts();
    expect("9 = 6 + 0 + 3 + 0; refused_or_conflicting");
    expect_text("| 9 | 6 | 0 | 3 | **0** so far |");
}

static void appended_conflicts_are_recovered(void **state)
{
    (void)state;
    leave_conflicts();
    DONE("reconcile", "1 stream reconciled, 3 messages recovered, 0 lost",
         "deliver.A=A has all 3 unreplicated messages: 3 copied now");
    expect("9 = 9 + 0 + 0 + 0");
}

static void a_stopped_reconcile_counts_its_finished_steps(void **state)
{
    (void)state;
    fail_over(FAILED_OVER);
    put_run("reconcile", ACT_STOPPED, "interrupted",
            TEXT_PARTS("copy.A=A has all 4 unreplicated messages: 4 copied now", NOTHING_IN_B));
    expect("4 or more = 4 + 0 + unknown + 0; reconcile_unfinished");
}

static void a_region_that_responded_was_reconciled_by_the_failover(void **state)
{
    (void)state;
    DONE("failover", "1 stream failed over, 0 messages lost, 1 stream reconciled during the run",
         "promote.A",
         "erase.A=the region responded: 8 messages were copied to A, then the origin was deleted");
    expect("8 or more = 8 + unknown + 0 + 0; steps_uncounted");
}

static void an_older_version_is_counted_by_its_steps(void **state)
{
    (void)state;
    fail_over(RUN_OUTCOME_PLAIN);
    DONE(
        "reconcile", RUN_OUTCOME_PLAIN,
        "import.A=A has 2,109 of the 2,371 unreplicated messages that were found: 2,109 copied now",
        "copy.A=A has 20 of the 25 unreplicated messages: 0 copied now", NOTHING_IN_B);
    expect("2,371 = 2,109 + 262 + 0 + 0");
}

static void an_older_step_without_a_result_is_not_called_complete(void **state)
{
    (void)state;
    fail_over(RUN_OUTCOME_PLAIN);
    DONE("reconcile", RUN_OUTCOME_PLAIN, "copy.A", NOTHING_IN_B);
    expect("unknown = unknown + unknown + 0 + unknown; not_found; steps_uncounted");
}

static void a_failover_that_stopped_has_only_an_upper_bound(void **state)
{
    char expected[128];
    (void)state;
    put_run("failover", ACT_STOPPED, "interrupted", TEXT_PARTS("promote.A"));
    story.review.incidents->failover_loss.low = 50;
    (void)snprintf(expected, sizeof(expected),
                   "0-%lld = 0 + 0 + unknown + unknown; no_reconcile; no_outcome; partial_failover",
                   (long long)story.review.incidents->failover_loss.high);
    expect(expected);
}

static void a_count_below_the_estimate_is_explained(void **state)
{
    (void)state;
    fail_over(FAILED_OVER);
    DONE("reconcile", "2 streams reconciled, 1,605 messages recovered, 636 not needed, 0 lost",
         "copy.A", "copy.B");
    expect("2,241 = 1,605 + 636 + 0 + 0");
    expect_text("had estimated 2,321-2,659 messages, which is 80 messages too many: ");
}

static void a_count_above_the_estimate_is_explained(void **state)
{
    (void)state;
    fail_over(FAILED_OVER);
    DONE("reconcile", "2 streams reconciled, 2,660 messages recovered, 0 lost", "copy.A", "copy.B");
    expect("2,660 = 2,660 + 0 + 0 + 0");
    expect_text("which is 1 message too few: ");
}

static void a_full_timeline_still_has_the_end_of_the_failback(void **state)
{
    (void)state;
    fail_over("2 streams failed over, 0-918 messages lost");
    for (int i = 0; i < 400; i++) {
        char note[32];
        (void)snprintf(note, sizeof(note), "note %d", i);
        world_put(&story.world, (struct event){.type = EVT_MARK, .u.mark.text = note});
    }
    DONE("failback", "2 streams failed back", "move.A");
    expect("0-918 = 0 + 0 + 0 + 0-918; no_copy");
    expect_text("| OK | failback by ? is DONE |");
    assert_null(strstr(page.text, "| OK | failover by ?")); /* that run has its own line */
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    static const struct CMUnitTest tests[] = {
        TEST(a_count_below_the_estimate_is_explained),
        TEST(a_count_above_the_estimate_is_explained),
        TEST(a_full_timeline_still_has_the_end_of_the_failback),
        TEST(a_tally_is_read_as_it_was_printed),
        TEST(a_reconcile_replaces_the_estimate),
        TEST(counts_are_read_from_their_fields_and_not_from_the_text),
        TEST(without_a_reconcile_the_loss_is_open),
        TEST(a_failover_without_copies_is_final_at_once),
        TEST(a_reconcile_of_some_streams_does_not_speak_for_the_others),
        TEST(reconciles_of_different_streams_add_up),
        TEST(a_loss_that_the_failback_repeats_counts_once),
        TEST(what_the_failover_lost_stays_lost),
        TEST(the_folders_of_all_streams_disprove_the_estimated_loss),
        TEST(but_not_that_of_messages_which_the_mirror_had_skipped),
        TEST(a_tail_mirror_may_have_ended_before_its_origin),
        TEST(an_evacuation_is_called_so),
        TEST(unread_folders_are_not_a_loss),
        TEST(a_second_reconcile_counts_no_message_twice),
        TEST(a_retired_region_loses_what_waited),
        TEST(conflicts_still_wait_after_the_failback),
        TEST(appended_conflicts_are_recovered),
        TEST(a_stopped_reconcile_counts_its_finished_steps),
        TEST(a_region_that_responded_was_reconciled_by_the_failover),
        TEST(an_older_version_is_counted_by_its_steps),
        TEST(an_older_step_without_a_result_is_not_called_complete),
        TEST(a_failover_that_stopped_has_only_an_upper_bound),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
