/*
 * test_run_look.c - how long a run looks whether a step is so, on a clock of its own (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <time.h>

#include "actions/executor/executor.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"

static int64_t now_ns;
static atomic_bool is_stopping;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int __wrap_nanosleep(const struct timespec *time, struct timespec *rest);

int64_t __wrap_clock_mono_ns(void)
{
    return now_ns;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *rest)
{
    (void)rest;
    now_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    return 0;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

/* There is more each time; the run is told to stop after 3 s. */
static enum step_check look(struct step_ctx *ctx)
{
    ctx->progress++;
    atomic_store(&is_stopping, now_ns > 3 * NS_PER_S);
    return now_ns > 60 * NS_PER_S ? STEP_CHECK_YES : STEP_CHECK_NO;
}

static enum step_check look_for(bool is_read)
{
    const struct plan_step step = {.kind = DO_DRAIN, .is_read = is_read};
    const struct step_ops ops = {.check = look};
    struct step_ctx ctx = {.step = &step, .is_stopping = &is_stopping};
    now_ns = 0;
    return run_find(&ctx, &ops, 5 * NS_PER_S, false);
}

/* Behind a fence nobody takes the writes meanwhile. */
static void who_only_looks_leaves_when_it_is_to_stop(void **state)
{
    (void)state;
    assert_int_equal(look_for(true), STEP_CHECK_NO);
    assert_true(now_ns < 4 * NS_PER_S);
}

static void what_was_sent_is_read_back_all_the_same(void **state)
{
    (void)state;
    assert_int_equal(look_for(false), STEP_CHECK_YES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_only_looks_leaves_when_it_is_to_stop),
        cmocka_unit_test(what_was_sent_is_read_back_all_the_same),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
