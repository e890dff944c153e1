/*
 * test_redact.c - what a credential helper printed is quoted without its secrets.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/redact.h"
#include "farshore/base/text.h"

static void expect(const char *text, const char *known, const char *wanted)
{
    char out[REDACT_BYTES];
    redact_text(out, text, strlen(text), (const char *const[]){known, NULL});
    assert_string_equal(out, wanted);
}

static void an_ordinary_error_becomes_one_line(void **state)
{
    (void)state;
    expect("", "", "");
    expect("\nAssumeRoleWithWebIdentity failed:\n  see team1/.aws/config\a\n", "",
           "AssumeRoleWithWebIdentity failed: see team1/.aws/config\\x07");
}

static void secrets_are_masked(void **state)
{
    (void)state;
    expect("secret=abcdEFGHijkl/MNOPqrst+UVWXyzabCDEFghijKL.", "", "secret=***.");
    expect("token 0123456789abcdef0123 expired", "", "token *** expired");
    expect("bad: hunter2", "{\"Secret\":\"hunter2\"}", "bad: ***");
    expect("via http://anna:p@s/s@proxy:3128 now", "", "via http://***@proxy:3128 now");
    setenv("TEST_PASSWORD", "a b!c d", 1);
    setenv("test_proxy", "anna:p!w@proxy", 1);
    expect("+ login a b!c d anna:p!w@proxy", "", "+ login *** ***@proxy");
}

static void the_end_of_a_long_text_is_kept(void **state)
{
    (void)state;
    char text[2000];
    char out[REDACT_BYTES];
    memset(text, '\x1b', sizeof(text));
    memcpy(text + sizeof(text) - 8, "expired", 8);
    redact_text(out, text, strlen(text), (const char *const[]){NULL});
    assert_true(text_is_clean(out, strlen(out)));
    assert_memory_equal(out, "...\\x1b", 7);
    assert_string_equal(out + strlen(out) - 7, "expired");
}

int main(void)
{
    clearenv();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_ordinary_error_becomes_one_line),
        cmocka_unit_test(secrets_are_masked),
        cmocka_unit_test(the_end_of_a_long_text_is_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
