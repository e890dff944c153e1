/*
 * test_http_retry.c - the two forms of Retry-After, and its limit.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/net/http_retry.h"

static void seconds_and_dates_are_read_and_limited(void **state)
{
    static const struct {
        const char *value;
        int64_t seconds;
    } rows[] = {
        {"30", 30},
        {"0", 0},
        {"18446744073709551615", HTTP_RETRY_AFTER_MAX_S},
        {"Sun, 09 Sep 2001 01:48:40 GMT", 120},
        {"Sun, 09 Sep 2001 01:00:00 GMT", 0},
        {"Mon, 09 Sep 2030 01:00:00 GMT", HTTP_RETRY_AFTER_MAX_S},
        {"-5", 0},
        {"soon", 0},
        {"", 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        assert_int_equal(
            http_retry_after_ns(rows[i].value, strlen(rows[i].value), 1000000000 * NS_PER_S),
            rows[i].seconds * NS_PER_S);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(seconds_and_dates_are_read_and_limited)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
