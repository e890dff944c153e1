/*
 * test_job_audit.c - which jobs that have left a queue count as taken.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/health/job_audit.h"

static struct job_audit audit;
static int64_t now_ns, created_s, worker_ns;

static void answer_info(unsigned first_seq, unsigned gaps, const char *deleted)
{
    char text[512];
    (void)snprintf(text, sizeof(text),
                   "{\"created\":\"2027-01-01T00:00:0%dZ\",\"config\":{},\"state\":{\"messages\":1,"
                   "\"bytes\":1,\"first_seq\":%u,\"last_seq\":99999999,\"num_deleted\":%u,"
                   "\"deleted\":[%s]}}",
                   (int)created_s, first_seq, gaps, deleted);
    const struct stream_info info = stream_info_of(json_span_text(text));
    job_audit_note_info(&audit, audit.turn, &info, now_ns);
}

/* The first half of a round. The audit must ask for the gaps if, and only if, `deleted` has any. */
static void show_queue(unsigned first_seq, unsigned gaps, const char *deleted)
{
    audit.is_wanted = true;
    now_ns = audit.due_mono_ns > now_ns ? audit.due_mono_ns : now_ns;
    assert_int_equal(job_audit_next(&audit, now_ns), AUDIT_INFO);
    answer_info(first_seq, gaps, "");
    if (deleted[0] != '\0') {
        assert_int_equal(job_audit_next(&audit, now_ns), AUDIT_DETAILS);
        answer_info(first_seq, gaps, deleted);
    }
}

static bool show_workers(bool is_covered)
{
    now_ns += NS_PER_S;
    assert_int_equal(job_audit_next(&audit, now_ns), AUDIT_LIST);
    return job_audit_note_list(&audit, audit.turn, worker_ns, is_covered, now_ns);
}

static bool finds_taken(unsigned first_seq, unsigned gaps, const char *deleted)
{
    show_queue(first_seq, gaps, deleted);
    return show_workers(true);
}

static void acknowledge(uint64_t seq, const char *payload)
{
    job_audit_note_ack(&audit, seq, payload, strlen(payload));
}

/* The queue begins at job 100, and lacks 102. */
static int begin(void **state)
{
    (void)state;
    now_ns = worker_ns = NS_PER_S;
    created_s = 1;
    job_audit_init(&audit, alloc_heap());
    assert_false(finds_taken(100, 1, "102"));
    return 0;
}

static int end(void **state)
{
    (void)state;
    job_audit_destroy(&audit);
    return 0;
}

static void finished_jobs_may_leave_during_a_release(void **state)
{
    (void)state;
    acknowledge(100, "");
    acknowledge(101, "+ACK");
    acknowledge(104, "+TERM poison");
    acknowledge(105, "+NXT 1");
    job_audit_suspect(&audit, now_ns);
    assert_true(job_audit_is_lingering(&audit, 104));
    assert_false(finds_taken(103, 2, "104,105"));
    assert_false(job_audit_is_lingering(&audit, 104));
}

static void a_postponed_job_that_leaves_is_taken_and_reported_once(void **state)
{
    (void)state;
    acknowledge(100, "-NAK");
    acknowledge(104, "+WPI");
    job_audit_suspect(&audit, now_ns);
    assert_true(finds_taken(101, 1, "102"));
    job_audit_suspect(&audit, now_ns);
    assert_true(finds_taken(101, 2, "102,104"));
    job_audit_suspect(&audit, now_ns);
    assert_false(finds_taken(101, 2, ""));
}

static void an_acknowledgement_may_arrive_after_the_removal(void **state)
{
    (void)state;
    job_audit_suspect(&audit, now_ns);
    show_queue(101, 2, "102,104");
    assert_int_equal(job_audit_next(&audit, now_ns), AUDIT_IDLE);
    acknowledge(100, "");
    acknowledge(104, "");
    assert_false(show_workers(true));
}

static void a_purge_between_releases_is_no_loss(void **state)
{
    (void)state;
    assert_false(finds_taken(5000, 1, "5001"));
    job_audit_suspect(&audit, now_ns);
    assert_false(finds_taken(5000, 1, ""));
}

static void the_list_shows_a_release_that_no_advisory_has_reported(void **state)
{
    (void)state;
    show_queue(101, 0, "");
    assert_true(show_workers(false));
    while (audit.is_suspect) {
        assert_false(finds_taken(101, 0, ""));
    }
    worker_ns++;
    assert_true(finds_taken(200, 0, ""));
}

static void a_removal_that_shows_only_in_a_later_round_is_found(void **state)
{
    (void)state;
    job_audit_suspect(&audit, now_ns);
    assert_false(finds_taken(100, 1, ""));
    assert_true(finds_taken(101, 1, "102"));
}

static void a_slow_reply_does_not_end_the_suspicion(void **state)
{
    (void)state;
    job_audit_suspect(&audit, now_ns);
    show_queue(100, 1, "");
    now_ns += 60 * NS_PER_S;
    assert_false(show_workers(true));
    assert_true(finds_taken(101, 1, "102"));
}

static void too_many_gaps_are_not_requested_and_prove_nothing(void **state)
{
    (void)state;
    assert_false(finds_taken(100, 120000, ""));
    job_audit_suspect(&audit, now_ns);
    assert_true(finds_taken(100, 120000, ""));
}

static void the_first_round_is_a_baseline_only_if_it_has_begun_before_a_release(void **state)
{
    for (int is_late = 0; is_late < 2; is_late++) {
        (void)end(state);
        job_audit_init(&audit, alloc_heap());
        audit.is_suspect = is_late;
        assert_int_equal(job_audit_next(&audit, now_ns), AUDIT_INFO);
        job_audit_suspect(&audit, now_ns);
        answer_info(50000000, 1, "");
        answer_info(50000000, 1, "50000001");
        assert_int_equal(show_workers(true), is_late);
    }
}

static void a_recreated_queue_does_not_inherit_finished_jobs(void **state)
{
    (void)state;
    created_s = 2;
    job_audit_suspect(&audit, now_ns);
    assert_true(finds_taken(2, 0, ""));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(finished_jobs_may_leave_during_a_release),
        TEST(a_postponed_job_that_leaves_is_taken_and_reported_once),
        TEST(an_acknowledgement_may_arrive_after_the_removal),
        TEST(a_purge_between_releases_is_no_loss),
        TEST(the_list_shows_a_release_that_no_advisory_has_reported),
        TEST(a_removal_that_shows_only_in_a_later_round_is_found),
        TEST(a_slow_reply_does_not_end_the_suspicion),
        TEST(too_many_gaps_are_not_requested_and_prove_nothing),
        TEST(the_first_round_is_a_baseline_only_if_it_has_begun_before_a_release),
        TEST(a_recreated_queue_does_not_inherit_finished_jobs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
