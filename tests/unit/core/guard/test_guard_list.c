/*
 * test_guard_remedy.c - every guard of the table has a remedy.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/guard/guard_impl.h"

static void every_guard_has_a_remedy_that_is_printed_whole(void **state)
{
    (void)state;
    for (size_t i = 0; i < guard_count; i++) {
        const char *remedy = guard_default_remedy(guard_table[i].id);
        size_t length = remedy != NULL ? strlen(remedy) : 0;
        if (length == 0 || length >= GUARD_REMEDY_BYTES || remedy[length - 1] != '.') {
            fail_msg("%s needs a remedy of whole sentences in guard_remedy.c", guard_table[i].id);
        }
    }
}

static void no_remedy_suggests_a_waiver_that_is_refused(void **state)
{
    (void)state;
    for (size_t i = 0; i < guard_count; i++) {
        if (guard_table[i].waiver == WAIVE_NEVER) {
            assert_null(strstr(guard_default_remedy(guard_table[i].id), "--waive"));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_guard_has_a_remedy_that_is_printed_whole),
        cmocka_unit_test(no_remedy_suggests_a_waiver_that_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
