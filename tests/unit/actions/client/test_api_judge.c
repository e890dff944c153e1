/*
 * test_api_judge.c - what answers mean, and that every known refusal has a sentence of its own.
 */
#include <string.h>

#include "actions/client/api_impl.h"
#include "support/cmocka_all.h"

/* What a console can meet: nats-server 2.9 to 2.15. */
static const int64_t codes[] = {
    10005, 10008, 10023, 10025, 10026, 10034, 10044, 10052, 10055, 10059, 10060, 10062, 10065,
    10071, 10075, 10118, 10123, 10124, 10129, 10130, 10145, 10146, 10151, 10154, 10155, 10156,
    10157, 10158, 10163, 10164, 10165, 10166, 10167, 10173, 10174, 10180, 10185, 10186, 10187,
    10188, 10194, 10195, 10198, 10202, 10204, 10205, 10209, 10213, 10214, 10215, 10216, 10217,
    10218, 10219, 10220, 10221, 10222, 10224, 10225, 10226, 10227, 10228,
};

static void every_code_has_its_own_sentence(void **state)
{
    size_t count = sizeof(codes) / sizeof(codes[0]);
    (void)state;
    for (size_t i = 0; i < count; i++) {
        assert_non_null(api_error_text(codes[i]));
        for (size_t k = 0; k < i; k++) {
            assert_string_not_equal(api_error_text(codes[i]), api_error_text(codes[k]));
        }
    }
    assert_null(api_error_text(1));
}

static void judge(struct api_reply *reply, const char *body)
{
    *reply = (struct api_reply){0};
    api_parse_reply(reply, body, strlen(body));
}

static void answers_are_told_from_refusals(void **state)
{
    struct api_reply reply;
    (void)state;
    judge(&reply, "{\"type\":\"x\",\"config\":{\"error\":1}}");
    assert_int_equal(reply.outcome, OUTCOME_OK);
    judge(&reply, "");
    assert_int_equal(reply.outcome, OUTCOME_OK);
    judge(&reply, "{\"error\":{\"code\":500,\"err_code\":10118,\"description\":\"stream is "
                  "offline\"},\"type\":\"x\"}");
    assert_int_equal(reply.outcome, OUTCOME_REFUSED);
    assert_int_equal(reply.code, 10118);
    assert_int_equal(reply.status, 500);
    assert_non_null(strstr(reply.text, "reopen"));
    assert_non_null(strstr(reply.text, "(stream is offline)"));
    judge(&reply, "{\"error\":{\"code\":400,\"err_code\":19999,\"description\":\"\\u001bnew\"}}");
    assert_string_equal(reply.text, "the server refused: \\x1bnew");
}

/* The reply is nats-server 2.10.27's, to a resent message that a new leader had dropped. */
static void a_duplicate_without_a_sequence_is_not_stored(void **state)
{
    struct api_reply reply;
    (void)state;
    judge(&reply, "{\"stream\":\"JOBS\", \"seq\":0,\"duplicate\": true}");
    assert_int_equal(reply.outcome, OUTCOME_REFUSED);
    assert_int_equal(reply.code, 10158);
    assert_string_equal(reply.text, api_error_text(10158));
    judge(&reply, "{\"stream\":\"JOBS\", \"seq\":7,\"duplicate\": true}");
    assert_int_equal(reply.outcome, OUTCOME_OK);
}

static void only_questions_are_reading(void **state)
{
    (void)state;
    assert_true(api_is_reading("$JS.API.STREAM.NAMES"));
    assert_true(api_is_reading("$JS.API.STREAM.INFO.A"));
    assert_false(api_is_reading("$JS.API.STREAM.INFO."));
    assert_false(api_is_reading("$JS.API.STREAM.NAMES.A"));
    assert_false(api_is_reading("$JS.API.STREAM.UPDATE.A"));
    assert_false(api_is_reading("$JS.API.STREAM.SNAPSHOT.A"));
    assert_false(api_is_reading("$SYS.SERVER.X.STATSZ"));
    assert_false(api_is_reading("orders.x"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_code_has_its_own_sentence),
        cmocka_unit_test(answers_are_told_from_refusals),
        cmocka_unit_test(a_duplicate_without_a_sequence_is_not_stored),
        cmocka_unit_test(only_questions_are_reading),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
