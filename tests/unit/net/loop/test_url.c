/*
 * test_url.c - what of a URL others may see.
 */
#include "farshore/net/url.h"

#include "support/cmocka_all.h"

static void an_address_is_public_without_login_and_query(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"https://api.example.org/healthz", "https://api.example.org/healthz"},
        {"https://api.example.org/h?token=hunter2#x", "https://api.example.org/h?..."},
        {"https://u:hunter2@api.example.org:8443/h", "https://api.example.org:8443/h"},
        {"https://u:hun@ter2@api.example.org?x", "https://api.example.org?..."},
        {"https://api.example.org/a@b", "https://api.example.org/a@b"},
        {"https://api.example.org/#hunter2", "https://api.example.org/"},
        {"192.0.2.53:53", "192.0.2.53:53"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        char out[128];
        url_public(out, sizeof(out), rows[i][0]);
        assert_string_equal(out, rows[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_address_is_public_without_login_and_query),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
