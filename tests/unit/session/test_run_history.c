/*
 * test_run_history.c - what the journals of this machine tell the next plan.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/session/run_history.h"

#define HERE "2026-11-01T12:00:00.000Z" /* when the lock's bucket was made */

static char folder[] = "/tmp/farshore-past-XXXXXX";

/* A run that fenced ORDERS, whose own subject was another one each time; refused where nothing is sent. */
static void write_run_of(const char *cluster, const char *run, const char *to, const char *subject,
                         bool is_sent, bool is_done)
{
    char body[128];
    uint64_t number = 0;
    struct journal *journal = NULL;
    (void)snprintf(body, sizeof(body), "{\"name\":\"ORDERS\",\"subjects\":[\"%s\"]}", subject);
    const struct plan_step step = {.kind = DO_FENCE,
                                   .id = "fence.ORDERS",
                                   .title = "move ORDERS aside",
                                   .account = "APP",
                                   .stream = "ORDERS",
                                   .region = to,
                                   .subject = "$JS.API.STREAM.UPDATE.ORDERS",
                                   .body = "{}",
                                   .undo = "unfence",
                                   .undo_subject = "$JS.API.STREAM.UPDATE.ORDERS",
                                   .undo_body = body};
    const struct journal_head head = {
        .run = run, .verb = "fence", .from = "rg1", .to = to, .cluster = cluster};
    const struct journal_request request = {
        .step = step.id, .region = to, .subject = step.subject, .body = "{}"};
    const struct journal_answer answer = {.outcome = OUTCOME_OK};
    assert_int_equal(journal_begin(&journal, folder, &head, &step, 1, NULL), ST_OK);
    if (is_sent) {
        assert_int_equal(journal_intent(journal, &request, &number, NULL), ST_OK);
        assert_int_equal(journal_answer(journal, number, &answer, NULL), ST_OK);
        assert_int_equal(journal_outcome(journal, step.id, &answer, NULL), ST_OK);
    }
    if (is_done) {
        assert_int_equal(journal_end(journal, is_sent, "it has ended", NULL, NULL), ST_OK);
    }
    journal_close(journal);
}

static void write_run(const char *run, const char *to, const char *subject, bool is_sent,
                      bool is_done)
{
    write_run_of(HERE, run, to, subject, is_sent, is_done);
}

static void the_newest_run_and_fence_count(void **state)
{
    (void)state;
    struct plan_past past;
    struct plan_facts facts = {0};
    write_run("20261123T010000Z-fence-0001", "rg2", "old.>", true, true);
    write_run("20261123T020000Z-fence-0002", "rg2", "orders.>", true, true);
    write_run("20261123T030000Z-fence-0003", "rg3", "never.>", false, false);
    write_run("20261123T033000Z-fence-0009", "rg1", "refused.>", false, true);
    plan_past_read(folder, HERE, &past);
    assert_int_equal(past.run_count, 4);
    plan_take_past(&past, past.runs[1]->last_at_ns + 5 * NS_PER_S, &facts);
    assert_string_equal(facts.last_run.run, "20261123T030000Z-fence-0003");
    assert_string_equal(facts.last_run.to, "rg3");
    assert_true(facts.last_run.is_unfinished);
    assert_int_equal(facts.last_run.age_ns, 5 * NS_PER_S);
    assert_int_equal(facts.original_count, 1);
    assert_non_null(strstr(facts.originals[0].raw, "orders.>")); /* of the last one that was sent */
    plan_past_end(&past);
}

/* A failback's words name its home first. */
static void the_last_run_went_where_the_writes_went(void **state)
{
    (void)state;
    struct journal_state story = {
        .head = {.run = "R1", .verb = "failback", .from = "rg1", .to = "rg2"},
        .state = RUN_UNFINISHED};
    struct plan_past past = {.run_count = 1};
    struct plan_facts facts = {0};
    past.runs[0] = &story;
    plan_take_past(&past, 1, &facts);
    assert_string_equal(facts.last_run.from, "rg2");
    assert_string_equal(facts.last_run.to, "rg1");
}

/* Regions have the same names in many places, and journals are per user. */
static void runs_on_other_servers_are_passed_over(void **state)
{
    (void)state;
    struct plan_past past;
    write_run_of("2026-11-20T00:00:00.000Z", "20261123T040000Z-fence-0004", "rg2", "other.>", true,
                 false);
    write_run_of(NULL, "20261123T050000Z-fence-0005", "rg2", "older.>", true, false);
    plan_past_read(folder, HERE, &past);
    assert_int_equal(past.run_count, 4);
    assert_string_equal(past.runs[0]->head.run, "20261123T033000Z-fence-0009");
    assert_non_null(strstr(past.originals[0].raw, "orders.>"));
    plan_past_end(&past);
    plan_past_read(folder, "", &past); /* which servers these are is not known */
    assert_int_equal(past.run_count, 0);
    plan_past_end(&past);
}

static void without_a_folder_nothing_is_known(void **state)
{
    (void)state;
    struct plan_past past;
    struct plan_facts facts = {0};
    plan_past_read("/nonexistent", HERE, &past);
    plan_take_past(&past, 1, &facts);
    assert_null(facts.last_run.run);
    assert_int_equal(facts.original_count, 0);
    plan_past_end(&past);
}

static int begin(void **state)
{
    (void)state;
    return mkdtemp(folder) != NULL ? 0 : -1;
}

static int end(void **state)
{
    char line[128];
    (void)state;
    (void)snprintf(line, sizeof(line), "rm -r %s", folder);
    return system(line);
}

static void write_timed_run(const char *cluster, const char *run, int64_t fence_ns, bool is_done)
{
    const struct plan_step steps[] = {
        {.kind = DO_FENCE, .id = "fence.A", .title = "", .subject = "a"},
        {.kind = DO_MOVE, .id = "move.A", .title = "", .subject = "a", .copy = {2, 500000000, 0}},
        {.kind = DO_FENCE, .id = "fence.FOUND_DONE", .title = ""}};
    const int64_t took_ns[] = {fence_ns, 1000 * NS_PER_S, 0};
    const struct journal_head head = {.run = run, .verb = "switchover", .cluster = cluster};
    struct journal *journal = NULL;
    assert_int_equal(journal_begin(&journal, folder, &head, steps, 3, NULL), ST_OK);
    for (size_t i = 0; i < 3; i++) {
        const struct journal_request request = {.step = steps[i].id, .subject = "a"};
        const struct journal_answer answer = {.outcome = OUTCOME_OK, .took_ns = took_ns[i]};
        uint64_t number = 0;
        if (steps[i].subject != NULL) {
            assert_int_equal(journal_intent(journal, &request, &number, NULL), ST_OK);
        }
        assert_int_equal(journal_outcome(journal, steps[i].id, &answer, NULL), ST_OK);
    }
    assert_int_equal(is_done ? journal_end(journal, true, "", NULL, NULL) : ST_OK, ST_OK);
    journal_close(journal);
}

static void rates_come_from_the_deployments_newest_finished_run(void **state)
{
    static const char cluster[] = "2026-10-01T00:00:00.000Z";
    struct plan_past past;
    struct plan_facts facts = {0};
    (void)state;
    write_timed_run(cluster, "20261001T010000Z-switchover-0001", 1 * NS_PER_S, true);
    write_timed_run(cluster, "20261001T020000Z-switchover-0002", 2 * NS_PER_S, true);
    write_timed_run(cluster, "20261001T030000Z-switchover-0003", 3 * NS_PER_S, false);
    write_timed_run("other", "20261001T040000Z-switchover-0004", 4 * NS_PER_S, true);
    plan_past_read(folder, cluster, &past);
    plan_take_past(&past, 1, &facts);
    assert_int_equal(facts.measured->step_ns[DO_FENCE], 2 * NS_PER_S);
    assert_in_range(facts.measured->bytes_per_s[COPY_BETWEEN_REGIONS], 1000000, 1020000);
    plan_past_end(&past);
}

/* After a restart, each replica of the lock bucket reports when its own store was created. */
static void a_deployment_is_the_same_when_another_replica_reports_its_time(void **state)
{
    struct plan_past past;
    (void)state;
    write_run_of("2026-11-01T00:00:59.990Z", "20261101T010000Z-fence-0001", "rg2", "a", true, true);
    plan_past_read(folder, "2026-11-01T00:01:00.020Z", &past);
    assert_int_equal(past.original_count, 1);
    plan_past_end(&past);
    plan_past_read(folder, "2026-11-01T00:01:03.000Z", &past);
    assert_int_equal(past.original_count, 0);
    plan_past_end(&past);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_newest_run_and_fence_count),
        cmocka_unit_test(the_last_run_went_where_the_writes_went),
        cmocka_unit_test(runs_on_other_servers_are_passed_over),
        cmocka_unit_test(rates_come_from_the_deployments_newest_finished_run),
        cmocka_unit_test(a_deployment_is_the_same_when_another_replica_reports_its_time),
        cmocka_unit_test(without_a_folder_nothing_is_known),
    };
    return cmocka_run_group_tests(tests, begin, end);
}
