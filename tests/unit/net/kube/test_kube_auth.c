/*
 * test_kube_auth.c - when credentials are refreshed. The test gives the time; `cat` is the plugin.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "net/kube/kube_auth.h"

#define V1 "client.authentication.k8s.io/v1"
#define HOUR_NS (60 * NS_PER_MINUTE)

static char path[] = "/tmp/farshore-kube-auth-XXXXXX";
static const struct kubeconfig with_plugin = {.exec = {.argv = {"cat", path}, .api_version = V1}};
static struct kube_auth *auth;
static uint64_t generation;

static void write_text(const char *text)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    assert_int_equal(fclose(file), 0);
}

static void issue(const char *token, int64_t life_ns)
{
    char expiry[DURATION_TEXT_BYTES];
    char text[256];
    (void)time_print_iso(expiry, clock_wall_ns() + life_ns);
    (void)snprintf(text, sizeof(text),
                   "{\"kind\":\"ExecCredential\",\"apiVersion\":\"" V1
                   "\",\"status\":{\"token\":\"%s\",\"expirationTimestamp\":\"%s\"}}",
                   token, expiry);
    write_text(text);
}

/* The Authorization header or the error at that time, once no wait is needed. */
static const char *get_at(int64_t now_ns)
{
    static char text[ERR_TEXT_BYTES];
    struct kube_credentials credentials;
    struct err err = {0};
    kube_credentials_init(&credentials);
    while (kube_auth_get(auth, now_ns, &credentials, &generation, &err) == ST_AGAIN) {
        (void)usleep(1000);
    }
    (void)snprintf(text, sizeof(text), "%s",
                   err.status == ST_OK ? credentials.authorization.text : err.text);
    kube_credentials_destroy(&credentials);
    return text;
}

static void a_token_is_cached_and_replaced_before_it_expires(void **state)
{
    (void)state;
    issue("one", HOUR_NS);
    int64_t expiry_ns = clock_boot_ns() + HOUR_NS;
    assert_int_equal(kube_auth_open(&auth, &with_plugin, "", NULL), ST_OK);
    assert_string_equal(get_at(clock_boot_ns()), "Bearer one");
    issue("two", 3 * HOUR_NS);
    assert_string_equal(get_at(expiry_ns - 10 * NS_PER_MINUTE), "Bearer one");
    assert_string_equal(get_at(expiry_ns - 30 * NS_PER_S), "Bearer one"); /* without a wait */
    while (strcmp(get_at(expiry_ns - 10 * NS_PER_MINUTE), "Bearer two") != 0) {
        (void)usleep(1000);
    }
    assert_int_equal(generation, 2);
    kube_auth_close(auth);
}

static void an_expired_token_is_not_used(void **state)
{
    (void)state;
    issue("one", HOUR_NS);
    assert_int_equal(kube_auth_open(&auth, &with_plugin, "", NULL), ST_OK);
    assert_string_equal(get_at(clock_boot_ns()), "Bearer one");
    issue("two", 3 * HOUR_NS);
    assert_string_equal(get_at(clock_boot_ns() + 2 * HOUR_NS), "Bearer two");
    kube_auth_close(auth);
}

static void a_failed_refresh_keeps_the_old_token_and_backs_off(void **state)
{
    (void)state;
    issue("one", HOUR_NS);
    assert_int_equal(kube_auth_open(&auth, &with_plugin, "", NULL), ST_OK);
    int64_t now_ns = clock_boot_ns();
    assert_string_equal(get_at(now_ns), "Bearer one");
    write_text("the identity provider is down");
    assert_true(kube_auth_reject(auth, now_ns, generation));
    assert_string_equal(get_at(now_ns), "Bearer one");
    assert_int_equal(kube_auth_last_error(auth).status, ST_INVALID);
    issue("two", HOUR_NS);
    assert_false(kube_auth_reject(auth, now_ns, generation));
    now_ns = clock_boot_ns() + NS_PER_MINUTE;
    assert_true(kube_auth_reject(auth, now_ns, generation));
    assert_string_equal(get_at(now_ns), "Bearer two");
    assert_false(kube_auth_reject(auth, now_ns, generation)); /* too soon after the last 401 */
    assert_true(kube_auth_reject(auth, now_ns, generation - 1));
    kube_auth_close(auth);
}

static void a_token_file_is_read_again_every_minute(void **state)
{
    const struct kubeconfig config = {.token_path = path};
    (void)state;
    write_text("one\n");
    assert_int_equal(kube_auth_open(&auth, &config, "", NULL), ST_OK);
    int64_t later_ns = clock_boot_ns() + NS_PER_MINUTE;
    write_text(" two\r\n");
    assert_string_equal(get_at(later_ns), "Bearer one");
    while (strcmp(get_at(0), "Bearer two") != 0) {
        (void)usleep(1000);
    }
    kube_auth_close(auth);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_token_is_cached_and_replaced_before_it_expires),
        cmocka_unit_test(an_expired_token_is_not_used),
        cmocka_unit_test(a_failed_refresh_keeps_the_old_token_and_backs_off),
        cmocka_unit_test(a_token_file_is_read_again_every_minute),
    };
    (void)close(mkstemp(path));
    int failures = cmocka_run_group_tests(tests, NULL, NULL);
    (void)unlink(path);
    return failures;
}
