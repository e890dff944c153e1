/*
 * test_replayed.c - what a stream has once more is told from what it got since.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "actions/reconcile/replayed.h"

static bool take(struct replayed *replayed, int64_t at_ns, const char *subject, const char *body)
{
    const struct stream_message message = {
        .at_ns = at_ns, .subject = subject, .headers = "", .body = body, .length = strlen(body)};
    return replayed_take(replayed, &message);
}

static void the_same_once_more_is_found_by_its_own_time(void **state)
{
    struct replayed *replayed = replayed_new();
    (void)state;
    for (int64_t i = 1; i <= REPLAYED_MOST + 50; i++) {
        assert_false(take(replayed, i * 1000, "a", "beat"));
    }
    assert_true(take(replayed, 100 * 1000, "a", "beat")); /* its log, once more */
    assert_true(take(replayed, 101 * 1000, "a", "beat"));
    assert_false(take(replayed, 102 * 1000, "b", "beat"));
    assert_false(take(replayed, 102 * 1000 + 1, "a", "beat")); /* by a clock that is behind */
    assert_false(take(replayed, 10 * 1000, "a", "beat"));      /* too long ago */
    assert_false(take(replayed, (REPLAYED_MOST + 51) * INT64_C(1000), "a", "beat"));
    assert_true(take(replayed, (REPLAYED_MOST + 51) * INT64_C(1000), "a", "beat"));
    replayed_free(replayed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_same_once_more_is_found_by_its_own_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
