/*
 * test_http_outcome.c - libcurl's codes and words, sorted into ours.
 */
#include "net/http/http_outcome.h"

#include <errno.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "support/cmocka_all.h"

static void assert_ends(struct http_ending ending, enum http_outcome outcome, const char *words)
{
    char reason[HTTP_REASON_BYTES];
    ending.text = ending.text != NULL ? ending.text : "";
    ending.timeout_ns = 1500 * NS_PER_MS;
    assert_int_equal(http_outcome_of(&ending, reason), outcome);
    assert_string_equal(reason, words);
}

static void errors_of_a_connect_are_sorted_by_who_made_them(void **state)
{
    (void)state;
    struct http_ending ending = {.code = CURLE_COULDNT_CONNECT, .error_number = ECONNREFUSED};
    assert_ends(ending, HTTP_REFUSED, "connection refused");
    ending.error_number = EHOSTUNREACH;
    assert_ends(ending, HTTP_TIMEOUT, "no route to host");
    ending.error_number = ETIMEDOUT;
    assert_ends(ending, HTTP_TIMEOUT, "connection timed out");
    ending.error_number = ENETUNREACH; /* our own way out */
    assert_ends(ending, HTTP_FAILED, "network is unreachable");
    ending.error_number = EMFILE;
    assert_ends(ending, HTTP_FAILED, "too many open files");
    ending.error_number = 0;
    assert_ends(ending, HTTP_FAILED, "no connection");
}

static void a_timeout_says_how_far_it_came(void **state)
{
    (void)state;
    struct http_ending ending = {.code = CURLE_OPERATION_TIMEDOUT};
    assert_ends(ending, HTTP_UNRESOLVED, "name not resolved in 1.5s");
    ending.is_resolved = true;
    assert_ends(ending, HTTP_TIMEOUT, "no connection in 1.5s");
    ending.is_connected = true;
    assert_ends(ending, HTTP_TIMEOUT, "no answer in 1.5s");
}

static void a_certificate_is_told_from_a_broken_handshake(void **state)
{
    (void)state;
    struct http_ending ending = {.code = CURLE_PEER_FAILED_VERIFICATION,
                                 .text = "SSL certificate problem: certificate has expired"};
    assert_ends(ending, HTTP_TLS, "certificate has expired");
    ending.text = "SSL: no alternative certificate subject name matches target host name 'a.test'";
    assert_ends(ending, HTTP_TLS,
                "no alternative certificate subject name matches target host name 'a.test'");
    ending.code = CURLE_SSL_CONNECT_ERROR;
    ending.text = "error:0A00010B:SSL routines::wrong version number";
    assert_ends(ending, HTTP_TLS, "wrong version number");
    ending.text = "OpenSSL SSL_connect: Connection reset by peer in connection to 192.0.2.1:443 ";
    assert_ends(ending, HTTP_RESET, "connection ended during the TLS handshake");
    ending.text = "";
    assert_ends(ending, HTTP_TLS, "TLS handshake failed");
}

static void what_is_not_foreseen_says_nothing_of_the_peer(void **state)
{
    (void)state;
    struct http_ending ending = {.code = CURLE_OUT_OF_MEMORY};
    assert_ends(ending, HTTP_FAILED, "Out of memory");
    ending.code = CURLE_WRITE_ERROR;
    ending.text = "Failed writing received data to disk/application";
    assert_ends(ending, HTTP_FAILED, "Failed writing received data to disk/application");
    ending.is_body_cut = true;
    assert_ends(ending, HTTP_ANSWERED, "");
}

static void hostile_words_are_cleaned_and_cut(void **state)
{
    (void)state;
    char text[600];
    char reason[HTTP_REASON_BYTES];
    memset(text, 'x', sizeof(text) - 1);
    text[sizeof(text) - 1] = '\0';
    memcpy(text, "\x1b[2J\xff", 5);
    for (int code = 0; code < CURL_LAST; code++) {
        struct http_ending ending = {.code = (CURLcode)code, .text = text};
        (void)http_outcome_of(&ending, reason);
        assert_true(strlen(reason) < sizeof(reason));
        assert_true(text_is_clean(reason, strlen(reason)));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(errors_of_a_connect_are_sorted_by_who_made_them),
        cmocka_unit_test(a_timeout_says_how_far_it_came),
        cmocka_unit_test(a_certificate_is_told_from_a_broken_handshake),
        cmocka_unit_test(what_is_not_foreseen_says_nothing_of_the_peer),
        cmocka_unit_test(hostile_words_are_cleaned_and_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
