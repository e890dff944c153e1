/*
 * test_nats_login.c - creds, seeds and TLS files are validated, and no message quotes a secret.
 */
#include "farshore/net/nats_login.h"

#include <string.h>

#include "farshore/net/nats_secret.h"
#include "net/login/nats_reason.h"
#include "support/cmocka_all.h"
#include "support/net/sample_login.h"

#define NOW_S 2000

static void is_user(struct nats_login login)
{
    char key[NATS_USER_KEY_BYTES];
    assert_int_equal(nats_login_check_keys(&login, NOW_S, key, NULL), ST_OK);
    assert_string_equal(key, PUBLIC);
}

static void fails(struct nats_login login, enum fs_status status, const char *part)
{
    struct err err = {0};
    (void)nats_login_check_keys(&login, NOW_S, NULL, &err);
    (void)nats_login_check_tls(&login, NOW_S, &err);
    assert_int_equal(err.status, status);
    if (strstr(err.text, part) == NULL || strstr(err.text, "CSSL3UAHUDXK") != NULL ||
        strstr(err.text, "eyJ") != NULL) {
        fail_msg("%s", err.text);
    }
}

static void keys_are_found_whatever_surrounds_them(void **state)
{
    (void)state;
    is_user((struct nats_login){.creds = CREDS(JWT, "\n")});
    is_user((struct nats_login){.creds = "  " JWT " \r\n\t" SEED " "});
    is_user((struct nats_login){.creds = JWT_BEARER});
    is_user((struct nats_login){.nkey = SEED});
    sample_write("a", "\xef\xbb\xbf" CREDS(JWT, "\r\n"));
    is_user((struct nats_login){.creds_file = "a"});
    is_user((struct nats_login){.nkey_file = "a"});
}

static void bad_keys_are_explained(void **state)
{
    (void)state;
    fails((struct nats_login){.creds = SEED}, ST_INVALID, "no user JWT");
    fails((struct nats_login){.creds = JWT}, ST_INVALID, "no valid user seed");
    fails((struct nats_login){.creds = CREDS("eyJ0.eyJ0.x", "\n")}, ST_INVALID, "damaged");
    fails((struct nats_login){.creds = CREDS(JWT_OTHER, "\n")}, ST_INVALID, "another user");
    fails((struct nats_login){.creds = CREDS(JWT_EXPIRED, "\n")}, ST_INVALID, "expired");
    fails((struct nats_login){.nkey = PUBLIC}, ST_INVALID, "no valid user seed");
    fails((struct nats_login){.nkey_file = "none.nk"}, ST_NOT_FOUND, "nkey file none.nk: No such");
    fails((struct nats_login){.creds_file = "nats"}, ST_REFUSED, "not a regular file");
}

static void a_connection_leaves_expiry_to_the_server(void **state)
{
    const struct nats_login login = {.creds = CREDS(JWT_EXPIRED, "\n")};
    (void)state;
    assert_int_equal(nats_login_check_keys(&login, 0, NULL, NULL), ST_OK);
}

static void bad_tls_files_are_explained(void **state)
{
    (void)state;
    sample_write("a", "no certificate\n");
    fails((struct nats_login){.ca_file = "none.pem"}, ST_NOT_FOUND, "CA file none.pem");
    fails((struct nats_login){.ca_file = "a"}, ST_INVALID, "PEM");
    fails((struct nats_login){.cert_file = "a", .key_file = "a"}, ST_INVALID, "PEM");
    fails((struct nats_login){.cert_file = "a"}, ST_INVALID, "no key");
}

static void a_secret_in_place_of_a_path_is_not_shown(void **state)
{
    static const char nsc_path[] = "nsc/keys/U/DX/" PUBLIC ".nk";
    (void)state;
    fails((struct nats_login){.nkey_file = SEED}, ST_NOT_FOUND, "not shown");
    fails((struct nats_login){.creds_file = "x/" CREDS(JWT, "\n")}, ST_NOT_FOUND, "not shown");
    fails((struct nats_login){.ca_file = "/none/" SEED_BASE64}, ST_NOT_FOUND, "not shown");
    assert_string_equal(nats_secret_name(nsc_path), nsc_path);
}

static void an_echoed_login_is_cut_from_a_reason(void **state)
{
    const struct nats_login login = {.password = "correct horse battery", .token = "app"};
    char connect[] = "Expected 'PONG', got 'CONNECT {\"pass\":\"x\"}'";
    char cut_short[] = "unknown word correct horse ba";
    char plain[] = "app: Authorization Violation";
    (void)state;
    nats_reason_redact(connect, &login);
    nats_reason_redact(cut_short, &login);
    nats_reason_redact(plain, &login);
    assert_string_equal(connect, "Expected 'PONG', got 'CONNECT ***");
    assert_string_equal(cut_short, "unknown word ***");
    assert_string_equal(plain, "app: Authorization Violation");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_are_found_whatever_surrounds_them),
        cmocka_unit_test(bad_keys_are_explained),
        cmocka_unit_test(a_connection_leaves_expiry_to_the_server),
        cmocka_unit_test(bad_tls_files_are_explained),
        cmocka_unit_test(a_secret_in_place_of_a_path_is_not_shown),
        cmocka_unit_test(an_echoed_login_is_cut_from_a_reason),
    };
    return cmocka_run_group_tests_name("nats_login", tests, sample_begin, sample_end);
}
