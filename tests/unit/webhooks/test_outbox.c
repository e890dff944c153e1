/*
 * test_outbox.c - a webhook's queue: order, backoff, and what it drops.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/webhooks/outbox.h"

static const struct post_result failed = {.outcome = POST_FAILED};

static int create(void **state)
{
    *state = calloc(1, sizeof(struct outbox));
    return *state != NULL ? 0 : -1;
}

static int destroy(void **state)
{
    free(*state);
    return 0;
}

static void add(struct outbox *outbox, const char *region, int64_t number)
{
    struct notice notice = {.at_ns = number};
    text_copy(notice.subject, sizeof(notice.subject), region);
    outbox_add(outbox, &notice, 0);
}

static void a_failed_notice_stays_first_and_its_backoff_doubles(void **state)
{
    static const int64_t waits_s[] = {1, 2, 4, 8, 16, 32, 60, 60};
    struct outbox *outbox = *state;
    add(outbox, "rg1", 1);
    add(outbox, "rg1", 2);
    for (size_t i = 0; i < sizeof(waits_s) / sizeof(waits_s[0]); i++) {
        outbox_record(outbox, &failed, 0, 0);
        assert_int_equal(outbox->due_mono_ns, waits_s[i] * NS_PER_S);
        assert_int_equal(outbox->entries[0].notice.at_ns, 1);
    }
    outbox_record(outbox, &(struct post_result){.outcome = POST_DELIVERED}, 0, 0);
    assert_int_equal(outbox->entries[0].notice.at_ns, 2);
    assert_int_equal(outbox->due_mono_ns, 0);
    outbox_record(outbox, &failed, 0, UINT64_MAX);
    assert_in_range(outbox->due_mono_ns, NS_PER_S * 3 / 4, NS_PER_S - 1);
}

static void retry_after_extends_the_wait_and_a_rejection_ends_it(void **state)
{
    struct outbox *outbox = *state;
    add(outbox, "rg1", 1);
    outbox_record(outbox,
                  &(struct post_result){.outcome = POST_FAILED, .retry_after_ns = 90 * NS_PER_S},
                  NS_PER_S, 0);
    assert_int_equal(outbox->due_mono_ns, 91 * NS_PER_S);
    outbox_record(outbox, &(struct post_result){.outcome = POST_REJECTED}, 0, 0);
    assert_int_equal(outbox->status.queued, 0);
    assert_int_equal(outbox->status.rejected, 1);
    assert_int_equal(outbox->status.failures, 2);
}

static void a_full_queue_keeps_the_first_notice_and_each_regions_newest(void **state)
{
    struct outbox *outbox = *state;
    add(outbox, "rg2", 1);
    add(outbox, "rg1", 2);
    for (int64_t i = 3; i <= OUTBOX_CAPACITY + 10; i++) {
        add(outbox, "rg2", i);
    }
    assert_int_equal(outbox->status.dropped, 10);
    assert_int_equal(outbox->status.queued, OUTBOX_CAPACITY);
    for (int64_t i = 0; i < OUTBOX_CAPACITY; i++) {
        assert_int_equal(outbox->entries[i].notice.at_ns, i < 2 ? i + 1 : i + 11);
    }
}

static void add_problem(struct outbox *outbox, int number, enum notice_severity severity)
{
    struct notice notice = {.kind = NOTICE_PROBLEM, .severity = severity, .at_ns = number};
    (void)snprintf(notice.subject, sizeof(notice.subject), "stream-full/S%d", number);
    outbox_add(outbox, &notice, 0);
}

static void a_queue_full_of_distinct_incidents_drops_the_oldest_of_the_least_severe(void **state)
{
    struct outbox *outbox = *state;
    add_problem(outbox, 1, NOTICE_INFO);
    add(outbox, "rg1", 2);
    add_problem(outbox, 3, NOTICE_CRITICAL);
    for (int i = 4; i <= OUTBOX_CAPACITY + 10; i++) {
        add_problem(outbox, i, NOTICE_WARNING);
    }
    add_problem(outbox, 1000, NOTICE_INFO);
    assert_int_equal(outbox->status.dropped, 11);
    assert_int_equal(outbox->status.queued, OUTBOX_CAPACITY);
    for (int64_t i = 0; i < OUTBOX_CAPACITY; i++) {
        assert_int_equal(outbox->entries[i].notice.at_ns, i < 3 ? i + 1 : i + 11);
    }
}

static void a_new_notice_takes_the_place_of_the_one_that_it_outdates(void **state)
{
    struct outbox *outbox = *state;
    for (int i = 0; i < OUTBOX_CAPACITY; i++) {
        add_problem(outbox, i, NOTICE_WARNING);
    }
    add_problem(outbox, 5, NOTICE_INFO);
    assert_int_equal(outbox->entries[1].notice.at_ns, 1);
    assert_int_equal(outbox->entries[5].notice.at_ns, 6);
    assert_int_equal(outbox->entries[OUTBOX_CAPACITY - 1].notice.at_ns, 5);
}

static void only_outdated_notices_expire(void **state)
{
    struct outbox *outbox = *state;
    add(outbox, "rg1", 1);
    add(outbox, "rg2", 2);
    add(outbox, "rg1", 3);
    outbox_record(outbox, &failed, OUTBOX_EXPIRY_NS - 1, 0);
    assert_int_equal(outbox->status.dropped, 0);
    outbox_record(outbox, &failed, OUTBOX_EXPIRY_NS, 0);
    assert_int_equal(outbox->status.dropped, 1);
    assert_int_equal(outbox->entries[0].notice.at_ns, 2);
    assert_int_equal(outbox->entries[1].notice.at_ns, 3);
}

static void failures_and_rejections_count_from_the_last_delivery(void **state)
{
    struct outbox *outbox = *state;
    const struct outbox_status *status = &outbox->status;
    for (int i = 0; i < 3; i++) {
        add(outbox, "rg1", i);
    }
    assert_false(outbox_keeps_failing(status, OUTBOX_FAILING_NS));
    outbox_record(outbox, &failed, NS_PER_S, 0);
    outbox_record(outbox, &(struct post_result){.outcome = POST_REJECTED}, 9 * NS_PER_S, 0);
    assert_false(outbox_keeps_failing(status, OUTBOX_FAILING_NS));
    assert_true(outbox_keeps_failing(status, OUTBOX_FAILING_NS + NS_PER_S));
    outbox_record(outbox, &(struct post_result){.outcome = POST_DELIVERED}, 70 * NS_PER_S, 0);
    assert_false(outbox_keeps_failing(status, 200 * NS_PER_S));
    outbox_record(outbox, &failed, 200 * NS_PER_S, 0);
    assert_false(outbox_keeps_failing(status, 201 * NS_PER_S));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, create, destroy)

static void a_warning_does_not_outdate_a_critical_notice_with_another_key(void **state)
{
    struct outbox *outbox = *state;
    outbox->has_warning_keys = true;
    outbox_add(outbox, &(struct notice){.severity = NOTICE_CRITICAL}, 0);
    add(outbox, "", 1);
    add(outbox, "", 2);
    outbox_record(outbox, &failed, OUTBOX_EXPIRY_NS, 0);
    assert_int_equal(outbox->status.queued, 2);
    assert_int_equal(outbox->entries[0].notice.severity, NOTICE_CRITICAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            a_warning_does_not_outdate_a_critical_notice_with_another_key, create, destroy),
        TEST(a_failed_notice_stays_first_and_its_backoff_doubles),
        TEST(retry_after_extends_the_wait_and_a_rejection_ends_it),
        TEST(a_full_queue_keeps_the_first_notice_and_each_regions_newest),
        TEST(failures_and_rejections_count_from_the_last_delivery),
        TEST(a_queue_full_of_distinct_incidents_drops_the_oldest_of_the_least_severe),
        TEST(a_new_notice_takes_the_place_of_the_one_that_it_outdates),
        TEST(only_outdated_notices_expire),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
