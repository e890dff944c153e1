/*
 * test_advice_moved.c - the step after a failover: what lies in the old region alone is never called
 * nothing.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "support/core/steps_world.h"

static struct situation situation;

static struct next_view step_of(struct situation *now)
{
    struct next_view step;
    next_step(now, &step);
    assert_true(strlen(step.text) < ADVICE_BYTES - 1 && strlen(step.cost) < ADVICE_BYTES - 1);
    return step;
}

/* After a failover of AGENTESE and EVENTS to rg2: rg1 is back. */
static struct situation *rg1_is_back(enum moved_state state)
{
    struct situation *now = &situation;
    steps_make_well(now);
    RG1.has_origins = false;
    RG1.target = NULL;
    RG1.loss = (struct total_loss_view){.high = -1};
    RG1.moved = (struct moved_view){.state = state, .streams = 2, .servers = 3, .fenced = 3};
    RG1.has_failed_over = true;
    RG2.is_target = false;
    return now;
}

static void what_lies_there_alone_is_the_tail_and_the_strays(void **state)
{
    static const struct {
        int64_t tail, strays;
        const char *text;
    } rows[] = {
        {0, 3538, "fail back to rg1: 3,538 messages may exist only there"},
        {10, 7, "fail back to rg1: 17 messages may exist only there"},
        {10, 0, "fail back to rg1: 10 messages may exist only there"},
        {1, 0, "fail back to rg1: 1 message may exist only there"},
        {-1, -1, "fail back to rg1: an unknown number of messages may exist only there"},
        {0, -1, "fail back to rg1: an unknown number of messages may exist only there"},
        {-1, 0, "fail back to rg1: an unknown number of messages may exist only there"},
        {-1, 7, "fail back to rg1: 7 or more messages may exist only there"},
        {0, 0,
         "fail back to rg1, or demote it to standby: its old streams have no messages to recover"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct situation *now = rg1_is_back(MOVED_FENCED);
        RG1.moved.tail = rows[i].tail;
        RG1.moved.strays = rows[i].strays;
        struct next_view step = step_of(now);
        assert_int_equal(step.kind, NEXT_RECONCILE);
        assert_string_equal(step.text, rows[i].text);
        bool is_nothing = rows[i].tail == 0 && rows[i].strays == 0;
        assert_true((strstr(step.cost, "delete nothing there") == NULL) == is_nothing);
    }
}

/* Its news may be late, and the region back before them. */
static void no_run_hides_a_split_brain(void **state)
{
    (void)state;
    struct situation *now = rg1_is_back(MOVED_SPLIT);
    text_copy(now->acting, sizeof(now->acting), "root: failover 8/13");
    assert_int_equal(step_of(now).severity, SEV_CRIT);
    assert_int_equal(step_of(now).kind, NEXT_FENCE);
    now = rg1_is_back(MOVED_FENCED);
    text_copy(now->acting, sizeof(now->acting), "root: failover 8/13");
    assert_int_equal(step_of(now).kind, NEXT_WAIT);
}

static void a_split_brain_without_a_known_server_is_a_whole_sentence(void **state)
{
    (void)state;
    struct situation *now = rg1_is_back(MOVED_SPLIT);
    RG1.moved.server = "rg1-n2";
    assert_string_equal(
        step_of(now).text,
        "fence rg1 again: SPLIT BRAIN, rg1-n2 still has subjects that were failed over");
    RG1.moved.server = NULL;
    assert_string_equal(
        step_of(now).text,
        "fence rg1 again: SPLIT BRAIN, a server still has subjects that were failed over");
    RG1.moved.server = "";
    assert_string_equal(
        step_of(now).text,
        "fence rg1 again: SPLIT BRAIN, a server still has subjects that were failed over");
}

static void the_death_of_the_one_that_took_over_comes_before_housekeeping(void **state)
{
    (void)state;
    struct situation *now = rg1_is_back(MOVED_FENCED);
    RG2.serves = 2;
    RG2.served = "AGENTESE";
    RG2.verdict = VERDICT_SUSPECT;
    RG2.hold_left_ns = 5 * NS_PER_S;
    assert_string_equal(step_of(now).text, "wait 5s: rg2 will be declared DOWN unless it responds");
    RG2.is_unseen = now->is_unobserved = true; /* then each `status` would start the hold again */
    assert_non_null(
        strstr(step_of(now).text, "run `farshore plan failover`, which waits for the hold"));
    RG2.is_unseen = now->is_unobserved = false;
    RG2.verdict = VERDICT_DOWN;
    assert_int_equal(step_of(now).severity, SEV_CRIT);
    assert_string_equal(step_of(now).region, "rg2");
    assert_string_equal(
        step_of(now).text,
        "repair rg2: the region is DOWN, and has the only copy of AGENTESE and 1 more");
}

static void after_a_failover_clients_are_led_to_the_one_that_took_over(void **state)
{
    (void)state;
    struct situation *now = rg1_is_back(MOVED_AWAY);
    RG1.verdict = VERDICT_DOWN;
    RG1.successor = &RG2;
    RG1.successor_at_ns = (13 * 3600 + 5 * 60 + 59) * NS_PER_S;
    assert_string_equal(
        step_of(now).text,
        "point clients and DNS to rg2; `farshore plan return` shows how to start rg1");
    assert_string_equal(step_of(now).cost, "rg2 serves the streams since 13:05Z; repair rg1 next; "
                                           "stop frozen or cut-off servers that have no watcher");
    RG1.successor_at_ns = 0;
    assert_non_null(strstr(step_of(now).cost, "rg2 serves the streams; repair"));
}

static void a_return_is_finished_before_anything_is_reconciled(void **state)
{
    (void)state;
    struct situation *now = rg1_is_back(MOVED_NOTHING);
    RG1.moved = (struct moved_view){.displaced = 2};
    RG1.held = (struct stream_count){2, "ORDERS"};
    RG1.servers = 3;
    RG1.servers_up = 1;
    RG1.verdict = VERDICT_DEGRADED;
    assert_string_equal(step_of(now).text, "finish the return of rg1: 1 of 3 servers are up");
    RG1.moved.state = MOVED_UNREPORTED;
    assert_non_null(strstr(step_of(now).text, "away from rg1, and finish its return: "));
    RG1.moved.state = MOVED_NOTHING;
    RG1.verdict = VERDICT_FLAPPING;
    RG1.clear_left_ns = 95 * NS_PER_S;
    assert_true(step_of(now).is_returning);
    RG1.servers_up = 3;
    assert_string_equal(step_of(now).text, "wait 95s: the stops and starts of a return count as "
                                           "flapping; then rg1 will be OK if it stays up");
    RG1.is_lost = true;
    assert_non_null(strstr(step_of(now).text, "keeps failing and recovering"));
}

static void a_region_that_comes_back_is_waited_for(void **state)
{
    (void)state;
    struct situation *now = rg1_is_back(MOVED_NOTHING);
    RG1.verdict = VERDICT_DEGRADED;
    RG1.is_starting = true;
    assert_int_equal(step_of(now).kind, NEXT_WAIT);
    assert_string_equal(step_of(now).text, "wait: rg1 is coming back: 1/3 servers respond");
}

static void after_a_reconcile_no_messages_are_said_to_be_only_there(void **state)
{
    (void)state;
    struct situation *now = rg1_is_back(MOVED_FENCED);
    RG1.moved.tail = 16;
    now->is_reconciled = true;
    assert_string_equal(step_of(now).text,
                        "fail back to rg1, or demote it to standby: a reconcile is done");
    assert_non_null(strstr(step_of(now).cost, "delete nothing there"));
}

static void during_an_outage_a_deleted_streams_mirror_is_named_if_it_takes_the_name(void **state)
{
    (void)state;
    struct situation *now = rg1_is_back(MOVED_AWAY);
    RG1.verdict = VERDICT_DOWN;
    RG1.successor = &RG2;
    now->orphaned = "OLD";
    now->orphaned_region = &RG1;
    now->strategy = &strategy_names_not_kept;
    assert_string_equal(step_of(now).plan, "return");
    assert_null(strstr(step_of(now).text, "OLD"));
    now->strategy = &strategy_domains;
    assert_string_equal(step_of(now).plan, "return");
    assert_non_null(strstr(step_of(now).text, "to create OLD again, first delete its mirror"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_return_is_finished_before_anything_is_reconciled),
        cmocka_unit_test(what_lies_there_alone_is_the_tail_and_the_strays),
        cmocka_unit_test(no_run_hides_a_split_brain),
        cmocka_unit_test(a_split_brain_without_a_known_server_is_a_whole_sentence),
        cmocka_unit_test(the_death_of_the_one_that_took_over_comes_before_housekeeping),
        cmocka_unit_test(after_a_failover_clients_are_led_to_the_one_that_took_over),
        cmocka_unit_test(a_region_that_comes_back_is_waited_for),
        cmocka_unit_test(after_a_reconcile_no_messages_are_said_to_be_only_there),
        cmocka_unit_test(during_an_outage_a_deleted_streams_mirror_is_named_if_it_takes_the_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
