/*
 * test_plain_pace.c - how soon `--plain` prints NEXT in a large deployment.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/report/plain_verdict.h"
#include "support/core/sized_world.h"

static struct sized_world sized;
static struct plain_verdict printed;

static bool prints_advice(void)
{
    enum severity severity;
    char text[PLAIN_LINE_BYTES];
    bool has_advice = false;
    while (plain_verdict_next(&printed, sized.world.model, &severity, text)) {
        has_advice = has_advice || strncmp(text, "next: ", strlen("next: ")) == 0;
    }
    return has_advice;
}

static void begin(unsigned mirrors)
{
    printed = (struct plain_verdict){0};
    sized_begin(&sized, mirrors, false, alloc_heap());
    assert_true(prints_advice());
}

static int end(void **state)
{
    (void)state;
    sized_end(&sized);
    return 0;
}

static void a_small_deployment_has_no_pause(void **state)
{
    (void)state;
    begin(10);
    printed.has_step = false; /* as if the advice had changed */
    assert_true(prints_advice());
}

static void a_large_deployment_prints_a_change_within_a_second(void **state)
{
    (void)state;
    begin(100);
    printed.has_step = false;
    assert_false(prints_advice());
    sized_seconds(&sized, 1);
    assert_true(prints_advice());
}

static void a_new_verdict_ends_the_pause(void **state)
{
    (void)state;
    begin(100);
    sized_kill(&sized);
    printed.step_due_mono_ns = model_mono_ns(sized.world.model) + NS_PER_S;
    assert_true(prints_advice());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_small_deployment_has_no_pause, end),
        cmocka_unit_test_teardown(a_large_deployment_prints_a_change_within_a_second, end),
        cmocka_unit_test_teardown(a_new_verdict_ends_the_pause, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
