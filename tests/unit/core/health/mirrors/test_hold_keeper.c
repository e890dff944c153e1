/*
 * test_hold_keeper.c - when the observer arms and parks a queue's hold.
 */
#include "support/cmocka_all.h"

#include "farshore/base/duration.h"
#include "farshore/core/health/hold_keeper.h"

#define MS(count) (1000 * NS_PER_S + (count) * NS_PER_MS) /* on both clocks */

static struct hold_keeper keeper;

static int end(void **state)
{
    (void)state;
    hold_keeper_destroy(&keeper);
    return 0;
}

static void begin_with(struct held_queue queue)
{
    hold_keeper_destroy(&keeper);
    hold_keeper_init(&keeper, alloc_heap());
    queue.first_seq = 11;
    hold_keeper_note_model(&keeper, &queue, MS(0));
}

/* The audit's requests get no reply. */
static struct hold_request expect(enum hold_request_kind kind, int64_t at_ns)
{
    struct hold_request request = hold_keeper_next(&keeper, at_ns);
    if (request.kind != kind && request.kind >= HOLD_SEND_INFO) {
        request = hold_keeper_next(&keeper, at_ns);
    }
    assert_int_equal(request.kind, kind);
    return request;
}

static void answer_audit(uint64_t first_seq, int64_t at_ns)
{
    const struct stream_info info = {.state = {.first_seq = first_seq},
                                     .created_ns = 1,
                                     .has_state = true,
                                     .has_created = true,
                                     .is_led = true};
    job_audit_note_info(&keeper.audit, expect(HOLD_SEND_INFO, at_ns).turn, &info, at_ns);
    at_ns += NS_PER_S;
    hold_keeper_note_audit_list(&keeper, expect(HOLD_SEND_AUDIT_LIST, at_ns).turn,
                                &(struct hold_list){.at_ns = at_ns, .is_covered = true}, at_ns);
}

static int begin(void **state)
{
    (void)state;
    begin_with((struct held_queue){.has_workers = true});
    answer_audit(11, MS(0));
    expect(HOLD_SEND_NOTHING, MS(0));
    return 0;
}

static void answer_arming(int64_t at_ns)
{
    const struct hold_request reset = expect(HOLD_SEND_RESET, at_ns);
    assert_int_equal(reset.seq, QUEUE_HOLD_ARMED_SEQ);
    hold_keeper_note_reset(&keeper, reset.turn, at_ns);
}

static void answer_list(int64_t at_ns, bool is_covered)
{
    const struct hold_list list = {.at_ns = at_ns,
                                   .delivered_seq = 130,
                                   .newest_ns = is_covered ? at_ns : 0,
                                   .is_covered = is_covered};
    hold_keeper_note_list(&keeper, expect(HOLD_SEND_LIST, at_ns).turn, &list, at_ns);
}

static struct hold_position answer_parking(int64_t at_ns)
{
    const struct hold_request reset = expect(HOLD_SEND_RESET, at_ns);
    hold_keeper_note_reset(&keeper, reset.turn, at_ns);
    assert_false(queue_hold_position(reset.seq - 1).is_armed);
    return queue_hold_position(reset.seq - 1);
}

/* No job is finished meanwhile. */
static struct hold_position release(int64_t at_ns)
{
    hold_keeper_note_deleted(&keeper, at_ns);
    answer_arming(at_ns);
    answer_list(at_ns, true);
    const struct hold_position parked = answer_parking(at_ns);
    answer_list(at_ns, true);
    expect(HOLD_SEND_NOTHING, at_ns);
    return parked;
}

static void a_release_arms_at_the_request_and_sweeps_only_finished_jobs(void **state)
{
    (void)state;
    hold_keeper_note_request(&keeper, MS(10));
    answer_arming(MS(10));
    answer_list(MS(20), true); /* the old consumer is still there */
    expect(HOLD_SEND_NOTHING, MS(30));
    hold_keeper_note_deleted(&keeper, MS(80));
    answer_list(MS(80), false);
    hold_keeper_note_created(&keeper, MS(500));
    answer_list(MS(500), true);
    const struct hold_position parked = answer_parking(MS(500));
    assert_true(!parked.may_have_missed && parked.parked_ns >= MS(500));
    for (uint64_t seq = 12; seq <= 130; seq++) { /* job 11 is postponed */
        job_audit_note_ack(&keeper.audit, seq, "", 0);
    }
    answer_list(MS(510), true);
    for (uint64_t seq = 12; seq <= 111; seq++) {
        assert_int_equal(expect(HOLD_SEND_ACK, MS(510)).seq, seq);
    }
    expect(HOLD_SEND_NOTHING, MS(510));
    for (uint64_t seq = 112; seq <= 130; seq++) {
        assert_int_equal(expect(HOLD_SEND_ACK, MS(530)).seq, seq);
    }
    expect(HOLD_SEND_NOTHING, MS(530));
    assert_int_equal(keeper.phase, HOLD_PARKED);
}

static void the_hold_is_parked_again_with_the_result_of_the_audit(void **state)
{
    for (uint64_t taken = 0; taken < 2; taken++) {
        (void)begin(state);
        const struct hold_position first = release(MS(2000));
        assert_true(first.is_unaudited && !first.may_have_missed);
        answer_audit(11 + taken, MS(8000));
        const struct hold_position second = answer_parking(MS(9000));
        assert_false(second.is_unaudited);
        assert_int_equal(second.may_have_missed, taken);
        assert_int_equal(second.parked_ns > first.parked_ns, taken);
    }
}

/* A run creates the hold armed, and parks it with its next request. */
static void a_new_hold_is_no_release_unless_it_stays_armed(void **state)
{
    const struct held_queue armed = {.has_workers = true, .hold = {.is_armed = true}};
    for (int stays = 0; stays < 2; stays++) {
        (void)begin(state);
        hold_keeper_note_new_hold(&keeper, MS(0));
        hold_keeper_note_model(&keeper, &armed, MS(1000));
        assert_int_equal(keeper.phase, HOLD_PARKED);
        hold_keeper_note_model(&keeper, stays ? &armed : &(struct held_queue){.has_workers = true},
                               MS(31000));
        assert_int_equal(keeper.phase, stays ? HOLD_ARMING : HOLD_PARKED);
    }
}

/* They stay in the queue until its mirror has them, which for a new mirror takes a while. */
static void jobs_that_were_finished_before_the_audit_began_are_not_taken(void **state)
{
    const struct stream_info info = {.state = {.first_seq = 11},
                                     .created_ns = 1,
                                     .has_state = true,
                                     .has_created = true,
                                     .is_led = true};
    const struct hold_list list = {.at_ns = MS(0), .floor_seq = 13, .is_covered = true};
    (void)state;
    for (uint64_t taken = 0; taken < 2; taken++) {
        begin_with((struct held_queue){.has_workers = true});
        job_audit_note_info(&keeper.audit, expect(HOLD_SEND_INFO, MS(0)).turn, &info, MS(0));
        hold_keeper_note_audit_list(&keeper, expect(HOLD_SEND_AUDIT_LIST, MS(0)).turn, &list,
                                    MS(0));
        job_audit_suspect(&keeper.audit, MS(100));
        answer_audit(14 + taken, MS(8000));
        assert_int_equal(keeper.parking.may_have_missed, taken);
    }
}

static void the_position_keeps_an_alarm_until_it_is_acknowledged(void **state)
{
    (void)state;
    begin_with((struct held_queue){.hold = {.may_have_missed = true, .parked_ns = MS(-10)}});
    assert_true(release(MS(10)).may_have_missed);
    hold_keeper_note_model(&keeper, &(struct held_queue){.acknowledged_ns = MS(20)}, MS(20));
    assert_false(release(MS(30)).may_have_missed);
}

static void a_list_from_before_the_last_delete_parks_nothing(void **state)
{
    (void)state;
    hold_keeper_note_deleted(&keeper, MS(10));
    answer_arming(MS(10));
    uint32_t turn = expect(HOLD_SEND_LIST, MS(20)).turn;
    hold_keeper_note_deleted(&keeper, MS(30));
    hold_keeper_note_list(&keeper, turn, &(struct hold_list){.is_covered = true}, MS(40));
    assert_int_equal(keeper.phase, HOLD_ARMED);
}

static void a_hold_that_a_late_reset_has_parked_is_armed_again(void **state)
{
    (void)state;
    hold_keeper_note_deleted(&keeper, MS(10));
    answer_arming(MS(10));
    hold_keeper_note_list(&keeper, expect(HOLD_SEND_LIST, MS(20)).turn,
                          &(struct hold_list){.is_parked = true}, MS(20));
    answer_arming(MS(20));
}

static void a_delete_that_fails_ends_without_an_alarm(void **state)
{
    (void)state;
    hold_keeper_note_request(&keeper, MS(10));
    answer_arming(MS(10));
    answer_list(MS(6000), true);
    assert_false(answer_parking(MS(6000)).may_have_missed);
}

static void only_a_queue_without_any_worker_stays_armed(void **state)
{
    (void)state;
    hold_keeper_note_deleted(&keeper, MS(10));
    answer_arming(MS(10));
    answer_list(MS(1000000), false);
    assert_int_equal(keeper.phase, HOLD_ARMED);
    hold_keeper_note_list(&keeper, expect(HOLD_SEND_LIST, MS(1100000)).turn,
                          &(struct hold_list){.newest_ns = MS(0)}, MS(1100000));
    const struct held_queue partial = {
        .hold = answer_parking(MS(1100000)), .has_workers = true, .is_uncovered = true};
    assert_true(partial.hold.may_have_missed);
    hold_keeper_note_model(&keeper, &partial, MS(2000000));
    expect(HOLD_SEND_NOTHING, MS(2000000));
    begin_with(partial);
    expect(HOLD_SEND_NOTHING, MS(0));
}

static void a_new_observer_cannot_clear_a_release_that_it_has_not_audited(void **state)
{
    static const struct held_queue left[] = {
        {.hold = {.is_armed = true}}, {.hold = {.is_unaudited = true}}, {.is_uncovered = true}};
    (void)state;
    for (size_t i = 0; i < 3; i++) {
        begin_with(left[i]);
        answer_arming(MS(0));
        answer_list(MS(10), true);
        assert_true(answer_parking(MS(10)).may_have_missed);
    }
}

static void a_new_observer_sweeps_out_all_that_was_finished_under_an_armed_hold(void **state)
{
    const struct hold_list list = {
        .delivered_seq = 200000, .newest_ns = MS(0), .hold_created_ns = MS(1), .is_covered = true};
    (void)state;
    begin_with((struct held_queue){.hold = {.is_armed = true}});
    answer_arming(MS(0));
    hold_keeper_note_list(&keeper, expect(HOLD_SEND_LIST, MS(10)).turn, &list, MS(10));
    assert_false(answer_parking(MS(10)).may_have_missed); /* no worker is younger than the hold */
    hold_keeper_note_list(&keeper, expect(HOLD_SEND_LIST, MS(10)).turn, &list, MS(10));
    for (int64_t seq = 11; seq <= 200000; seq++) {
        assert_int_equal(expect(HOLD_SEND_ACK, MS(20 * seq)).seq, seq);
    }
}

#define ROW(name, config, more)                                                                    \
    "{\"name\":\"" name "\",\"ts\":\"2027-01-01T00:00:09Z\",\"config\":{\"durable_name\":\"" name  \
    "\"," config "}" more "}"
#define OWN_ROWS                                                                                   \
    ROW("FARSHORE_HOLD", "\"ack_policy\":\"explicit\"", ",\"delivered\":{\"stream_seq\":999}")     \
    "," ROW("FARSHORE_MIRROR_1", "\"ack_policy\":\"flow_control\"", "")

static void a_list_counts_only_the_workers_as_cover(void **state)
{
    const struct json_span config = json_span_text("{\"subjects\":[\"jobs.>\"]}");
    struct hold_list list;
    (void)state;
    assert_false(hold_list_read(json_span_text("{\"error\":{},\"consumers\":[]}"), config, &list));
    assert_true(hold_list_read(json_span_text("{\"consumers\":[" OWN_ROWS "]}"), config, &list));
    assert_true(!list.is_covered && !list.is_parked);
    assert_true(hold_list_read(json_span_text("{\"consumers\":[" OWN_ROWS
                                              "," ROW("w", "\"ack_policy\":\"explicit\"",
                                                      ",\"delivered\":{\"stream_seq\":5}") "]}"),
                               config, &list));
    assert_true(list.is_covered && list.delivered_seq == 5);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_release_arms_at_the_request_and_sweeps_only_finished_jobs),
        TEST(the_hold_is_parked_again_with_the_result_of_the_audit),
        TEST(a_new_hold_is_no_release_unless_it_stays_armed),
        TEST(jobs_that_were_finished_before_the_audit_began_are_not_taken),
        TEST(the_position_keeps_an_alarm_until_it_is_acknowledged),
        TEST(a_list_from_before_the_last_delete_parks_nothing),
        TEST(a_hold_that_a_late_reset_has_parked_is_armed_again),
        TEST(a_delete_that_fails_ends_without_an_alarm),
        TEST(only_a_queue_without_any_worker_stays_armed),
        TEST(a_new_observer_cannot_clear_a_release_that_it_has_not_audited),
        TEST(a_new_observer_sweeps_out_all_that_was_finished_under_an_armed_hold),
        TEST(a_list_counts_only_the_workers_as_cover),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
