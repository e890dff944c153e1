/*
 * test_drill_journal.c - what a drill accepts as proof that secrets were refreshed before DNS moved.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "drill/kube/drill_journal.h"
#include "farshore/base/duration.h"

#define LINE(n, kind, step, more)                                                                  \
    "{\"n\":" #n ",\"at\":\"1970-01-01T00:00:0" #n ".000Z\",\"kind\":\"" kind                      \
    "\",\"step\":\"" step "\"" more "}\n"
#define SENT(n, step) LINE(n, "intent", step, "")
#define ENDED(n, step, outcome) LINE(n, "outcome", step, ",\"outcome\":\"" outcome "\"")
#define SECRET "kube-refresh.rg2/shop/database"
#define FIRST_REFRESH SENT(1, SECRET) ENDED(2, SECRET, "OK")

static void assert_rejected(const char *journal, uint64_t secrets, const char *text)
{
    struct err err = {0};
    assert_int_equal(drill_journal_check_refresh(journal, 2, secrets, &err), ST_CORRUPT);
    assert_non_null(strstr(err.text, text));
}

static void lines_are_found_by_step_and_an_incomplete_one_is_ignored(void **state)
{
    static const char journal[] = FIRST_REFRESH ENDED(3, SECRET, "REFUSED") ENDED(4, SECRET, "OK")
        ENDED(5, "flip.a", "OK") "{\"n\":6,\"kind\":\"outcome\"";
    (void)state;
    const struct drill_lines done = drill_journal_done(journal, DRILL_STEP_REFRESH, 0);
    assert_int_equal(done.count, 2);
    assert_int_equal(done.first.number, 2);
    assert_int_equal(done.last.at_ns, 4 * NS_PER_S);
    assert_int_equal(drill_journal_done(journal, DRILL_STEP_REFRESH, 2).count, 1);
    assert_int_equal(drill_journal_length(journal), 5);
}

static void a_refresh_between_the_rotation_and_the_flip_is_proof(void **state)
{
    (void)state;
    assert_int_equal(drill_journal_check_refresh(FIRST_REFRESH SENT(3, SECRET)
                                                     ENDED(4, SECRET, "OK") SENT(5, "flip.a"),
                                                 2, 1, NULL),
                     ST_OK);
}

static void any_other_order_is_not(void **state)
{
    (void)state;
    assert_rejected(FIRST_REFRESH SENT(3, "flip.a"), 1, "only 0 of 1");
    assert_rejected(FIRST_REFRESH ENDED(3, SECRET, "OK") SENT(4, "flip.a"), 1, "only 0 of 1");
    assert_rejected(FIRST_REFRESH SENT(3, SECRET) ENDED(4, SECRET, "UNKNOWN") SENT(5, "flip.a"), 1,
                    "only 0 of 1");
    assert_rejected(FIRST_REFRESH SENT(3, SECRET) ENDED(4, SECRET, "OK") SENT(5, "flip.a"), 2,
                    "only 1 of 2");
    assert_rejected(FIRST_REFRESH SENT(3, SECRET) SENT(4, "flip.a") ENDED(5, SECRET, "OK"), 1,
                    "DNS moved at line 4");
    assert_rejected(FIRST_REFRESH SENT(3, SECRET) ENDED(4, SECRET, "OK"), 1, "no request");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lines_are_found_by_step_and_an_incomplete_one_is_ignored),
        cmocka_unit_test(a_refresh_between_the_rotation_and_the_flip_is_proof),
        cmocka_unit_test(any_other_order_is_not),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
