/*
 * test_nats_options.c - a URL that is shown holds no login.
 */
#include "net/login/nats_url.h"

#include <string.h>

#include "support/cmocka_all.h"

static void expect(const char *url, const char *wanted)
{
    char out[64];
    nats_url_strip(out, sizeof(out), url);
    assert_string_equal(out, wanted);
}

static void a_url_is_shown_without_its_login(void **state)
{
    (void)state;
    expect("nats://h:4222", "nats://h:4222");
    expect("nats://u:p@h:4222", "nats://h:4222");
    expect("tls://token@h", "tls://h");
    expect("u:p@h:4222", "h:4222");
}

/* nats.c takes all up to the last @ for the login. */
static void a_password_may_hold_anything(void **state)
{
    (void)state;
    expect("nats://u:p/w@h:4222", "nats://h:4222");
    expect("nats://u:p@w@h:4222", "nats://h:4222");
    expect("nats://u:p?w#@h:4222", "nats://h:4222");
}

static void a_short_buffer_holds_no_login_either(void **state)
{
    (void)state;
    char out[9];
    nats_url_strip(out, sizeof(out), "nats://u:p/w@h:4222");
    assert_string_equal(out, "nats://h");
    nats_url_strip(out, 4, "nats://u:p/w@h:4222");
    assert_string_equal(out, "nat");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_url_is_shown_without_its_login),
        cmocka_unit_test(a_password_may_hold_anything),
        cmocka_unit_test(a_short_buffer_holds_no_login_either),
    };
    return cmocka_run_group_tests_name("nats_options", tests, NULL, NULL);
}
