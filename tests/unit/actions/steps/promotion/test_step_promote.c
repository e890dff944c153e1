/*
 * test_step_promote.c - when a restored stream has the contents of its snapshot, and what a
 * promotion corrects.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "actions/steps/step.h"

#define STATE(messages, subjects)                                                                  \
    "{\"messages\":" #messages ",\"bytes\":9,\"first_seq\":1,\"last_seq\":30,"                     \
    "\"num_subjects\":" #subjects "}"

static enum step_check judge(int per_subject, const char *state)
{
    const struct plan_step step = {.kind = DO_RESTORE, .id = "restore.KV_A", .stream = "KV_A"};
    struct step_value *values = NULL;
    struct step_ctx ctx = {
        .step = &step, .values = &values, .body = "{\"config\":{\"subjects\":[\"a\"]}}"};
    char info[256];
    (void)snprintf(info, sizeof(info),
                   "{\"config\":{\"subjects\":[\"a\"],\"max_msgs_per_subject\":%d},\"state\":%s}",
                   per_subject, state);
    assert_true(step_values_add(&values, &step, "state", STATE(30, 5)));
    enum step_check truth = step_evaluate_info(&ctx, json_span_text(info));
    step_values_free(&values);
    return truth;
}

static void a_bucket_may_lose_old_revisions_but_no_key(void **state)
{
    (void)state;
    assert_int_equal(judge(-1, STATE(30, 5)), STEP_CHECK_YES);
    assert_int_equal(judge(1, STATE(5, 5)), STEP_CHECK_YES);
    assert_int_equal(judge(1, STATE(4, 4)), STEP_CHECK_NO);
    assert_int_equal(judge(-1, STATE(5, 5)), STEP_CHECK_NO);
}

static void a_correction_lowers_no_limit_that_was_raised_since_the_plan(void **state)
{
    const struct plan_step step = {
        .kind = DO_PROMOTE, .values = {{PLAN_CORRECTS, "true"}}, .value_count = 1};
    const struct step_ctx ctx = {.step = &step}, plain = {.step = &(struct plan_step){0}};
    struct json_span planned = json_span_text("{\"max_msgs\":10,\"max_age\":10}");
    struct json_span present = json_span_text("{\"max_msgs\":5,\"max_age\":20}");
    struct strbuf room;
    (void)state;
    strbuf_init(&room, alloc_heap());
    assert_string_equal(step_correct(&plain, planned, present, &room).text, present.text);
    assert_string_equal(step_correct(&ctx, planned, present, &room).text,
                        "{\"max_msgs\":10,\"max_age\":20}");
    strbuf_destroy(&room);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bucket_may_lose_old_revisions_but_no_key),
        cmocka_unit_test(a_correction_lowers_no_limit_that_was_raised_since_the_plan),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
