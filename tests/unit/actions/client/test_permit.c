/*
 * test_permit.c - who did not type the sentence changes nothing.
 */
#include "farshore/actions/permit.h"
#include "support/cmocka_all.h"

static void only_the_sentence_and_a_reason_give_one(void **state)
{
    struct permit *permit = NULL;
    struct permit_grounds grounds = {"fence rg2 12", "fence rg2 12", "INC-7", 0};
    (void)state;
    grounds.typed = "fence rg2 1";
    assert_int_equal(permit_make(&permit, &grounds, NULL), ST_REFUSED);
    grounds.typed = NULL;
    assert_int_equal(permit_make(&permit, &grounds, NULL), ST_REFUSED);
    grounds = (struct permit_grounds){"", "", "INC-7", 0};
    assert_int_equal(permit_make(&permit, &grounds, NULL), ST_REFUSED);
    grounds = (struct permit_grounds){"a", "a", "  ", 0};
    assert_int_equal(permit_make(&permit, &grounds, NULL), ST_REFUSED);
    assert_null(permit);
    assert_int_equal(permit_check(NULL, NULL), ST_REFUSED);
}

static void it_ends_when_it_is_revoked_or_old(void **state)
{
    struct permit *permit = NULL;
    struct permit_grounds grounds = {"a", "a", "r", 0};
    (void)state;
    assert_int_equal(permit_make(&permit, &grounds, NULL), ST_OK);
    assert_int_equal(permit_check(permit, NULL), ST_OK);
    permit_revoke(permit);
    assert_int_equal(permit_check(permit, NULL), ST_REFUSED);
    permit_free(permit);
    grounds.lasts_ns = 1;
    assert_int_equal(permit_make(&permit, &grounds, NULL), ST_OK);
    while (permit_check(permit, NULL) == ST_OK) { /* a nanosecond */
    }
    permit_free(permit);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_sentence_and_a_reason_give_one),
        cmocka_unit_test(it_ends_when_it_is_revoked_or_old),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
