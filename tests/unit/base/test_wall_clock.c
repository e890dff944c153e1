/*
 * test_wall_clock.c - which time a process uses when its machine or some servers have a wrong clock.
 *
 * The linker gives us the system's clocks (CMakeLists.txt). The estimate belongs to the process, so
 * the tests run in order, and each one reports the time of every server that it relies on.
 */
#include "support/cmocka_all.h"

#include <stdio.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/wall_clock.h"

#define HOUR_NS (60 * NS_PER_MINUTE)
#define LATENCY_NS (10 * NS_PER_MS)

static int64_t mono_ns = HOUR_NS, slept_ns, local_error_ns;

static int64_t true_ns(void)
{
    return 1800000000 * NS_PER_S + mono_ns + slept_ns;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int __wrap_clock_gettime(clockid_t clock, struct timespec *now);

int __wrap_clock_gettime(clockid_t clock, struct timespec *now)
{
    int64_t ns = clock == CLOCK_REALTIME    ? true_ns() + local_error_ns
                 : clock == CLOCK_MONOTONIC ? mono_ns
                                            : mono_ns + slept_ns;
    *now = (struct timespec){ns / NS_PER_S, ns % NS_PER_S};
    return 0;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

/* Each letter is a server, whose clock is fast by error_ns. */
static void reply(const char *servers, int64_t error_ns)
{
    for (; *servers != '\0'; servers++) {
        mono_ns += 2 * LATENCY_NS;
        wall_clock_note((char[]){*servers, '\0'}, true_ns() - LATENCY_NS + error_ns,
                        mono_ns - 2 * LATENCY_NS, mono_ns);
    }
}

static void without_a_servers_time_no_message_has_expired(void **state)
{
    (void)state;
    local_error_ns = 2 * HOUR_NS;
    wall_clock_note("a", 0, mono_ns, mono_ns);
    wall_clock_note("a", INT64_MAX, mono_ns, mono_ns);
    assert_false(wall_clock_is_settled());
    assert_int_equal(clock_wall_ns(), true_ns() + 2 * HOUR_NS);
    assert_int_equal(wall_clock_earliest_ns(), 0);
}

static void the_first_reply_corrects_a_wrong_clock(void **state)
{
    (void)state;
    reply("a", 0);
    assert_int_equal(clock_wall_ns(), true_ns());
    assert_int_equal(wall_clock_local_ns(), true_ns() + 2 * HOUR_NS);
    assert_int_equal(wall_clock_local_lag_ns(), 0);
    assert_false(wall_clock_is_settled());
    mono_ns += NS_PER_S;
    assert_true(wall_clock_is_settled());
}

static void setting_the_local_clock_changes_nothing(void **state)
{
    (void)state;
    local_error_ns = -HOUR_NS;
    assert_int_equal(clock_wall_ns(), true_ns());
    reply("abc", 0);
    assert_int_equal(clock_wall_ns(), true_ns());
    assert_int_equal(wall_clock_local_lag_ns(), HOUR_NS);
}

static void neither_a_slow_reply_nor_a_small_difference_moves_the_time(void **state)
{
    (void)state;
    reply("abc", 100 * NS_PER_MS);
    wall_clock_note("a", true_ns() - 9 * NS_PER_S, mono_ns - 10 * NS_PER_S, mono_ns);
    wall_clock_note("b", true_ns() - 9 * NS_PER_S, mono_ns - 10 * NS_PER_S, mono_ns);
    assert_int_equal(clock_wall_ns(), true_ns());
    assert_true(wall_clock_earliest_ns() > true_ns());
}

static void a_minority_moves_only_the_earliest_and_the_latest_time(void **state)
{
    (void)state;
    reply("a", 0);
    reply("b", -3 * HOUR_NS);
    reply("c", HOUR_NS);
    assert_int_equal(clock_wall_ns(), true_ns());
    assert_int_equal(wall_clock_earliest_ns(), true_ns() - 3 * HOUR_NS - LATENCY_NS);
    assert_int_equal(wall_clock_latest_ns(), true_ns() + HOUR_NS - LATENCY_NS);
}

static void a_silent_server_has_no_vote_but_its_messages_are_kept(void **state)
{
    (void)state;
    reply("bc", -3 * HOUR_NS);
    mono_ns += NS_PER_MINUTE;
    reply("a", 0);
    assert_int_equal(clock_wall_ns(), true_ns());
    assert_int_equal(wall_clock_earliest_ns(), true_ns() - 3 * HOUR_NS - LATENCY_NS);
}

static void the_local_clock_decides_between_two_equal_groups(void **state)
{
    (void)state;
    local_error_ns = 0;
    reply("abcd", HOUR_NS);
    assert_int_equal(clock_wall_ns(), true_ns() + HOUR_NS);
    reply("cd", 0);
    assert_int_equal(clock_wall_ns(), true_ns());
}

static void a_reply_that_waited_during_a_suspend_is_ignored(void **state)
{
    (void)state;
    mono_ns += NS_PER_MINUTE;
    int64_t sent_ns = mono_ns, at_ns = true_ns();
    slept_ns += HOUR_NS;
    mono_ns += LATENCY_NS;
    wall_clock_note("a", at_ns, sent_ns, mono_ns);
    assert_int_equal(clock_wall_ns(), true_ns());
    reply("a", NS_PER_MINUTE);
    assert_int_equal(clock_wall_ns(), true_ns() + NS_PER_MINUTE);
}

static void new_servers_replace_the_oldest(void **state)
{
    (void)state;
    reply("a", -HOUR_NS);
    for (int i = 0; i < 600; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "n%d", i);
        mono_ns++;
        wall_clock_note(name, true_ns(), mono_ns, mono_ns);
    }
    assert_int_equal(wall_clock_earliest_ns(), true_ns());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_a_servers_time_no_message_has_expired),
        cmocka_unit_test(the_first_reply_corrects_a_wrong_clock),
        cmocka_unit_test(setting_the_local_clock_changes_nothing),
        cmocka_unit_test(neither_a_slow_reply_nor_a_small_difference_moves_the_time),
        cmocka_unit_test(a_minority_moves_only_the_earliest_and_the_latest_time),
        cmocka_unit_test(a_silent_server_has_no_vote_but_its_messages_are_kept),
        cmocka_unit_test(the_local_clock_decides_between_two_equal_groups),
        cmocka_unit_test(a_reply_that_waited_during_a_suspend_is_ignored),
        cmocka_unit_test(new_servers_replace_the_oldest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
