/*
 * test_live_run_end.c - the last line of a run claims that nothing was sent only where that is true.
 */
#include "support/cmocka_all.h"

#include "farshore/failover/live_run.h"

static void only_a_refusal_that_created_no_stream_sent_nothing(void **state)
{
    (void)state;
    struct live_run_end end = {.result = RESULT_REFUSED};
    assert_string_equal(live_run_end_suffix(&end), "; nothing was sent");
    end.has_created = true;
    assert_string_equal(live_run_end_suffix(&end), "");
    end = (struct live_run_end){.result = RESULT_DONE};
    assert_string_equal(live_run_end_suffix(&end), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_refusal_that_created_no_stream_sent_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
