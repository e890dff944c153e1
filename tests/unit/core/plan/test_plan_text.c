/*
 * test_plan_text.c - what is confirmed, hashed and sent of a plan.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "support/core/plan_world.h"

static void the_sentence_names_target_count_and_risk(void **state)
{
    (void)state;
    static const struct plan_waiver waivers[] = {{"G23:JOBS"}, {"G14"}, {"G5"}, {"G14"}, {"G4"}};
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    plan_world_begin("2.15.2", 7);
    struct plan *plan = plan_world_make(VERB_FAILOVER, NULL);
    plan_phrase(plan, NULL, 0, &text);
    assert_string_equal(text.text, "failover rg2 2");
    strbuf_reset(&text);
    plan->loss.unknown = 1;
    plan_phrase(plan, waivers, 5, &text);
    assert_string_equal(text.text, "failover rg2 2 accept-unknown waive G4,G5,G14,G23:JOBS");
    plan_destroy(plan);
    strbuf_reset(&text);
    plan = plan_world_make(VERB_FENCE, NULL);
    plan_phrase(plan, NULL, 0, &text);
    assert_string_equal(text.text, "fence rg1 2"); /* what it is done to */
    plan_destroy(plan);
    strbuf_destroy(&text);
}

static char *canonical(void)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    struct plan *plan = plan_world_make(VERB_FAILOVER, NULL);
    plan_canonical(plan, &text);
    plan_destroy(plan);
    char *copy = strdup(text.text);
    assert_non_null(copy);
    strbuf_destroy(&text);
    return copy;
}

static void the_same_plan_has_the_same_text_whatever_ages_are(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    char *before = canonical();
    for (unsigned i = 0; i < 400; i++) { /* the fence window closes meanwhile */
        plan_world_second();
    }
    char *after = canonical();
    assert_string_equal(before, after);
    free(after);
    plan_world_config("EVENTS_MIRROR", "rg2-n1", "EVENTS", NULL,
                      "{\"name\":\"EVENTS_MIRROR\",\"mirror\":{\"name\":\"EVENTS\"}}");
    after = canonical();
    assert_string_not_equal(before, after);
    free(before);
    free(after);
}

static void fills(const char *template, enum fs_status expected, const char *text)
{
    static const struct plan_value values[] = {{"state", "{\"a\":1}"}, {"bad", "}"}};
    static const struct plan_value more[] = {{"inbox", "\"_INBOX.x\""}, {"state", "2"}};
    struct strbuf out;
    struct err err = {0};
    strbuf_init(&out, alloc_heap());
    strbuf_put(&out, ">");
    assert_int_equal(plan_fill(template, values, 2, more, 2, &out, &err), expected);
    assert_string_equal(expected == ST_OK ? out.text + 1 : err.text, text);
    assert_true(expected == ST_OK || out.length == 1);
    strbuf_destroy(&out);
}

static void templates_are_filled_outside_of_texts(void **state)
{
    (void)state;
    fills("{\"state\":{state},\"to\":{inbox}}", ST_OK, "{\"state\":{\"a\":1},\"to\":\"_INBOX.x\"}");
    fills("{\"description\":\"a {state} \\\" {inbox}\",\"b\":{},\"c\":{ }}", ST_OK,
          "{\"description\":\"a {state} \\\" {inbox}\",\"b\":{},\"c\":{ }}");
    fills("{state}", ST_OK, "{\"a\":1}");
    fills("{\"a\":{absent}}", ST_NOT_FOUND, "no value for {absent}");
    fills("{\"a\":{bad}}", ST_INVALID, "the value for {bad} is not valid JSON");
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(the_sentence_names_target_count_and_risk, plan_world_end),
        cmocka_unit_test_teardown(the_same_plan_has_the_same_text_whatever_ages_are,
                                  plan_world_end),
        cmocka_unit_test(templates_are_filled_outside_of_texts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
