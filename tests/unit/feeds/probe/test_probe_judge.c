/*
 * test_probe_judge.c - an answer's meaning: any status is life, silence and refusals are told
 * apart.
 */
#include "feeds/probe/probe_judge.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "support/cmocka_all.h"

static struct probe_expect wish_of(int64_t status, const char *text)
{
    return (struct probe_expect){
        .status = status, .text = text, .timeout_ns = 1500 * NS_PER_MS, .slow_ns = NS_PER_S};
}

static struct http_answer answer_of(enum http_outcome outcome, int status, const char *body)
{
    return (struct http_answer){.outcome = outcome,
                                .status = status,
                                .body = body,
                                .body_bytes = strlen(body),
                                .elapsed_ns = 20 * NS_PER_MS,
                                .reason = ""};
}

static struct probe_finding judge(struct probe_expect wish, struct http_answer answer)
{
    struct probe_finding word;
    probe_evaluate(&wish, &answer, &word);
    return word;
}

static void assert_word(struct probe_finding word, enum probe_result result, const char *detail)
{
    assert_int_equal(word.result, result);
    assert_string_equal(word.detail, detail);
}

static void a_status_that_was_expected_is_ok(void **state)
{
    (void)state;
    assert_word(judge(wish_of(0, NULL), answer_of(HTTP_ANSWERED, 200, "")), PROBE_OK, "");
    assert_word(judge(wish_of(0, NULL), answer_of(HTTP_ANSWERED, 302, "")), PROBE_OK, "");
    assert_word(judge(wish_of(401, NULL), answer_of(HTTP_ANSWERED, 401, "")), PROBE_OK, "");
    assert_word(judge(wish_of(503, NULL), answer_of(HTTP_ANSWERED, 503, "")), PROBE_OK, "");
    assert_word(judge(wish_of(-1, NULL), answer_of(HTTP_ANSWERED, 503, "")), PROBE_OK, "");
    struct probe_finding word = judge(wish_of(0, NULL), answer_of(HTTP_ANSWERED, 204, ""));
    assert_int_equal(word.status, 204);
    assert_int_equal(word.rtt_ns, 20 * NS_PER_MS);
}

static void another_status_says_which_and_what_was_expected(void **state)
{
    (void)state;
    assert_word(judge(wish_of(0, NULL), answer_of(HTTP_ANSWERED, 404, "")), PROBE_UNEXPECTED,
                "404 Not Found");
    assert_word(judge(wish_of(204, NULL), answer_of(HTTP_ANSWERED, 200, "")), PROBE_UNEXPECTED,
                "200 OK, expected 204");
    assert_word(judge(wish_of(200, NULL), answer_of(HTTP_ANSWERED, 503, "")), PROBE_HTTP5XX,
                "503 Service Unavailable, expected 200");
    assert_word(judge(wish_of(0, NULL), answer_of(HTTP_ANSWERED, 599, "")), PROBE_HTTP5XX, "599");
}

static void the_expected_text_must_be_in_the_body(void **state)
{
    (void)state;
    assert_word(judge(wish_of(0, "ready"), answer_of(HTTP_ANSWERED, 200, "all ready\n")), PROBE_OK,
                "");
    assert_word(judge(wish_of(0, "ready"), answer_of(HTTP_ANSWERED, 200, "starting")),
                PROBE_UNEXPECTED, "200 OK without the expected text");
    struct http_answer answer = answer_of(HTTP_ANSWERED, 200, "x\0ready");
    answer.body_bytes = 7;
    assert_word(judge(wish_of(0, "ready"), answer), PROBE_OK, "");
    answer = answer_of(HTTP_ANSWERED, 200, "");
    answer.body_dropped_bytes = 1;
    assert_word(judge(wish_of(0, "ready"), answer), PROBE_UNEXPECTED,
                "200 OK without the expected text in its first 64 KiB");
}

static void an_answer_that_took_long_is_slow(void **state)
{
    (void)state;
    struct http_answer answer = answer_of(HTTP_ANSWERED, 200, "");
    answer.elapsed_ns = 1200 * NS_PER_MS;
    assert_word(judge(wish_of(0, NULL), answer), PROBE_SLOW, "200 OK after 1.2s");
    answer = answer_of(HTTP_CONNECTED, 0, "");
    answer.elapsed_ns = 1200 * NS_PER_MS;
    assert_word(judge(wish_of(0, NULL), answer), PROBE_SLOW, "connected after 1.2s");
    answer.elapsed_ns = NS_PER_MS;
    assert_word(judge(wish_of(0, NULL), answer), PROBE_OK, "");
}

static void a_status_whose_body_never_ends_is_life(void **state)
{
    (void)state;
    struct http_answer answer = answer_of(HTTP_TIMEOUT, 200, "part");
    answer.elapsed_ns = 1500 * NS_PER_MS;
    assert_word(judge(wish_of(0, "ready"), answer), PROBE_SLOW,
                "200 OK, but its body did not end in 1.5s");
    answer.status = 503;
    assert_word(judge(wish_of(0, NULL), answer), PROBE_HTTP5XX, "503 Service Unavailable");
    answer = answer_of(HTTP_RESET, 200, "part");
    answer.reason = "connection reset by peer";
    assert_word(judge(wish_of(0, NULL), answer), PROBE_UNEXPECTED,
                "200 OK, then: connection reset by peer");
}

static void without_a_status_the_end_tells(void **state)
{
    (void)state;
    static const struct {
        enum http_outcome outcome;
        enum probe_result result;
        bool has_rtt;
    } rows[] = {
        {HTTP_REFUSED, PROBE_REFUSED, true},        {HTTP_RESET, PROBE_RESET, true},
        {HTTP_TIMEOUT, PROBE_TIMEOUT, false},       {HTTP_TLS, PROBE_TLS, true},
        {HTTP_UNRESOLVED, PROBE_UNRESOLVED, false}, {HTTP_FAILED, PROBE_ERROR, false},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct http_answer answer = answer_of(rows[i].outcome, 0, "");
        answer.reason = "why";
        struct probe_finding word = judge(wish_of(0, NULL), answer);
        assert_word(word, rows[i].result, "why");
        assert_int_equal(word.status, 0);
        assert_int_equal(word.rtt_ns, rows[i].has_rtt ? 20 * NS_PER_MS : -1);
    }
}

static void our_own_standstill_says_nothing_of_the_peer(void **state)
{
    (void)state;
    struct http_answer answer = answer_of(HTTP_TIMEOUT, 0, "");
    answer.elapsed_ns = 31500 * NS_PER_MS;
    assert_word(judge(wish_of(0, NULL), answer), PROBE_ERROR, "farshore was paused for 30.0s");
    answer = answer_of(HTTP_ANSWERED, 200, "");
    answer.elapsed_ns = 31500 * NS_PER_MS;
    assert_int_equal(judge(wish_of(0, NULL), answer).result, PROBE_ERROR);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_status_that_was_expected_is_ok),
        cmocka_unit_test(another_status_says_which_and_what_was_expected),
        cmocka_unit_test(the_expected_text_must_be_in_the_body),
        cmocka_unit_test(an_answer_that_took_long_is_slow),
        cmocka_unit_test(a_status_whose_body_never_ends_is_life),
        cmocka_unit_test(without_a_status_the_end_tells),
        cmocka_unit_test(our_own_standstill_says_nothing_of_the_peer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
