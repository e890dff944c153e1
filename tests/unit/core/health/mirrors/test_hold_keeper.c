/*
 * test_hold_keeper.c - when the observer arms and parks a queue's hold.
 */
#include "support/cmocka_all.h"

#include "farshore/base/duration.h"
#include "farshore/core/health/hold_keeper.h"

#define MS(count) (1000 * NS_PER_S + (count)*NS_PER_MS) /* on both clocks */

static struct hold_keeper keeper;

static int begin(void **state)
{
    (void)state;
    keeper = (struct hold_keeper){0};
    hold_keeper_note_model(&keeper, &(struct held_queue){.first_seq = 11, .has_workers = true},
                           MS(0));
    assert_int_equal(hold_keeper_next(&keeper, MS(0)).kind, HOLD_SEND_NOTHING);
    return 0;
}

static struct hold_request expect(enum hold_request_kind kind, int64_t at_ns)
{
    const struct hold_request request = hold_keeper_next(&keeper, at_ns);
    assert_int_equal(request.kind, kind);
    return request;
}

static void answer_arming(int64_t at_ns)
{
    const struct hold_request reset = expect(HOLD_SEND_RESET, at_ns);
    assert_int_equal(reset.seq, QUEUE_HOLD_ARMED_SEQ);
    hold_keeper_note_reset(&keeper, reset.turn, at_ns, at_ns);
}

/* The mirror has last acknowledged at acked_ns. */
static void answer_list(int64_t at_ns, bool is_covered, int64_t acked_ns)
{
    const struct hold_list list = {.at_ns = at_ns,
                                   .delivered_seq = 130,
                                   .quiet = {acked_ns, at_ns},
                                   .newest_ns = is_covered ? at_ns : 0,
                                   .is_covered = is_covered};
    hold_keeper_note_list(&keeper, expect(HOLD_SEND_LIST, at_ns).turn, &list, at_ns);
}

static struct hold_position answer_parking(int64_t at_ns)
{
    const struct hold_request reset = expect(HOLD_SEND_RESET, at_ns);
    hold_keeper_note_reset(&keeper, reset.turn, at_ns, at_ns);
    assert_false(queue_hold_position(reset.seq - 1).is_armed);
    return queue_hold_position(reset.seq - 1);
}

static void a_release_arms_at_the_request_and_sweeps_afterwards(void **state)
{
    (void)state;
    hold_keeper_note_request(&keeper, MS(10));
    answer_arming(MS(10));
    answer_list(MS(20), true, 0); /* the old consumer is still there */
    expect(HOLD_SEND_NOTHING, MS(30));
    hold_keeper_note_deleted(&keeper, MS(80), MS(80));
    answer_list(MS(80), false, MS(79));
    hold_keeper_note_created(&keeper, MS(500));
    answer_list(MS(500), true, MS(400));
    const struct hold_position parked = answer_parking(MS(500));
    assert_true(!parked.may_have_missed && parked.parked_ns >= MS(500));
    answer_list(MS(510), true, 0);
    struct hold_request acks = expect(HOLD_SEND_ACKS, MS(510));
    assert_true(acks.seq == 11 && acks.last_seq == 110);
    expect(HOLD_SEND_NOTHING, MS(510));
    acks = expect(HOLD_SEND_ACKS, MS(530));
    assert_true(acks.seq == 111 && acks.last_seq == 130);
    expect(HOLD_SEND_NOTHING, MS(9000));
}

static bool misses_with_ack_at(int64_t acked_ns)
{
    (void)begin(NULL);
    hold_keeper_note_deleted(&keeper, MS(100), MS(130));
    answer_arming(MS(160));
    answer_list(MS(170), false, acked_ns);
    answer_list(MS(2000), true, MS(1900));
    return answer_parking(MS(2000)).may_have_missed;
}

static void a_late_hold_has_missed_jobs_only_if_the_mirror_acknowledged(void **state)
{
    (void)state;
    assert_false(misses_with_ack_at(MS(50)));
    assert_true(misses_with_ack_at(MS(140)));
}

static void a_list_from_before_the_last_delete_parks_nothing(void **state)
{
    (void)state;
    hold_keeper_note_deleted(&keeper, MS(10), MS(10));
    answer_arming(MS(10));
    uint32_t turn = expect(HOLD_SEND_LIST, MS(20)).turn;
    hold_keeper_note_deleted(&keeper, MS(30), MS(30));
    hold_keeper_note_list(&keeper, turn, &(struct hold_list){.is_covered = true}, MS(40));
    assert_int_equal(keeper.phase, HOLD_ARMED);
}

static void a_delete_that_fails_ends_without_an_alarm(void **state)
{
    (void)state;
    hold_keeper_note_request(&keeper, MS(10));
    answer_arming(MS(10));
    const struct hold_list list = {.at_ns = MS(6000),
                                   .quiet = {MS(5900), MS(6000)},
                                   .newest_ns = MS(-9000),
                                   .is_covered = true};
    hold_keeper_note_list(&keeper, expect(HOLD_SEND_LIST, MS(6000)).turn, &list, MS(6000));
    assert_false(answer_parking(MS(6000)).may_have_missed);
}

static void only_a_queue_without_any_worker_stays_armed(void **state)
{
    (void)state;
    hold_keeper_note_deleted(&keeper, MS(10), MS(10));
    answer_arming(MS(10));
    answer_list(MS(1000000), false, 0);
    assert_int_equal(keeper.phase, HOLD_ARMED);
    hold_keeper_note_list(&keeper, expect(HOLD_SEND_LIST, MS(1100000)).turn,
                          &(struct hold_list){.newest_ns = MS(0)}, MS(1100000));
    assert_true(answer_parking(MS(1100000)).may_have_missed);
    hold_keeper_note_model(&keeper, &(struct held_queue){.has_workers = true, .is_uncovered = true},
                           MS(2000000));
    expect(HOLD_SEND_NOTHING, MS(2000000));
}

static void a_new_observer_finishes_or_catches_up_on_a_release(void **state)
{
    (void)state;
    for (int was_armed = 0; was_armed < 2; was_armed++) {
        keeper = (struct hold_keeper){0};
        hold_keeper_note_model(
            &keeper, &(struct held_queue){.is_armed = was_armed, .is_uncovered = true}, MS(0));
        answer_arming(MS(0));
        answer_list(MS(10), true, MS(5));
        assert_int_equal(answer_parking(MS(10)).may_have_missed, !was_armed);
    }
}

#define ROW(name, config, more)                                                                    \
    "{\"name\":\"" name "\",\"ts\":\"2027-01-01T00:00:09Z\",\"config\":{\"durable_name\":\"" name  \
    "\"," config "}" more "}"
#define OWN_ROWS                                                                                   \
    ROW("FARSHORE_HOLD", "\"ack_policy\":\"explicit\"", ",\"delivered\":{\"stream_seq\":999}")     \
    "," ROW("FARSHORE_MIRROR_1", "\"ack_policy\":\"flow_control\"",                                \
            ",\"ack_floor\":{\"last_active\":\"2027-01-01T00:00:07Z\"}")

static void a_list_counts_only_the_workers_as_cover(void **state)
{
    const struct json_span config = json_span_text("{\"subjects\":[\"jobs.>\"]}");
    struct hold_list list;
    (void)state;
    assert_false(hold_list_read(json_span_text("{\"error\":{},\"consumers\":[]}"), config, &list));
    assert_true(hold_list_read(json_span_text("{\"consumers\":[" OWN_ROWS "]}"), config, &list));
    assert_true(!list.is_covered && list.quiet.until_ns - list.quiet.from_ns == 2 * NS_PER_S);
    assert_true(hold_list_read(json_span_text("{\"consumers\":[" OWN_ROWS
                                              "," ROW("w", "\"ack_policy\":\"explicit\"",
                                                      ",\"delivered\":{\"stream_seq\":5}") "]}"),
                               config, &list));
    assert_true(list.is_covered && list.delivered_seq == 5);
}

#define TEST(name) cmocka_unit_test_setup(name, begin)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_release_arms_at_the_request_and_sweeps_afterwards),
        TEST(a_late_hold_has_missed_jobs_only_if_the_mirror_acknowledged),
        TEST(a_list_from_before_the_last_delete_parks_nothing),
        TEST(a_delete_that_fails_ends_without_an_alarm),
        TEST(only_a_queue_without_any_worker_stays_armed),
        TEST(a_new_observer_finishes_or_catches_up_on_a_release),
        TEST(a_list_counts_only_the_workers_as_cover),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
