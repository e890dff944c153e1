/*
 * test_plan_config.c - configs that are read again: the same text as before, or the limits of now.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/quiet_mirror.h"
#include "farshore/core/views/view_kept.h"
#include "support/core/plan_world.h"

static struct strbuf out;

static int begin(void **state)
{
    (void)state;
    strbuf_init(&out, alloc_heap());
    return 0;
}

static int end(void **state)
{
    (void)state;
    strbuf_destroy(&out);
    return 0;
}

static void assert_read(const char *told, const char *wanted)
{
    strbuf_reset(&out);
    assert_int_equal(plan_read_config(told, strlen(told), &out, NULL), ST_OK);
    assert_string_equal(out.text, wanted);
}

static void what_an_answer_adds_of_its_own_is_no_part_of_a_config(void **state)
{
    (void)state;
    assert_read("{\"name\":\"A\",\"metadata\":{\"_nats.level\":\"5\",\"_nats.req.level\":\"0\","
                "\"_nats.ver\":\"2.15.3\",\"team\":\"a\"},\"max_age\":1}",
                "{\"name\":\"A\",\"metadata\":{\"_nats.req.level\":\"0\",\"team\":\"a\"},"
                "\"max_age\":1}");
    assert_read("{\"name\":\"A\",\"metadata\":{\"_nats.level\":\"5\",\"_nats.ver\":\"2.15.3\"}}",
                "{\"name\":\"A\"}");
    assert_read("{\"name\": \"A\"}", "{\"name\": \"A\"}");
    assert_int_equal(plan_read_config("[]", 2, &out, NULL), ST_INVALID);
}

/* All that a promotion changes is in the step's body, and all else is the mirror's own of then. */
static void a_promotion_hours_later_keeps_the_limits_of_then(void **state)
{
    static const char raised[] = "{\"name\":\"AGENTESE_MIRROR\", \"max_age\":31536000000000001,"
                                 "\"mirror\":{\"name\":\"AGENTESE\"},\"mirror_direct\":true,"
                                 "\"metadata\":{\"_nats.ver\":\"2.15.2\"},\"future\":1e3}";
    struct kept_config mirror;
    (void)state;
    plan_world_begin("2.15.2", 7);
    struct plan *plan = plan_world_make(VERB_PROMOTE, NULL);
    const char *body = plan_world_step(plan, "promote.AGENTESE")->body;
    assert_true(view_kept_config(world.model, "APP", "AGENTESE_MIRROR", &mirror));
    assert_int_equal(plan_renew(mirror.raw, strlen(mirror.raw), body, strlen(body), &out, NULL),
                     ST_OK);
    assert_string_equal(out.text, body);
    strbuf_reset(&out);
    assert_int_equal(plan_renew(raised, strlen(raised), body, strlen(body), &out, NULL), ST_OK);
    assert_string_equal(out.text, "{\"name\":\"AGENTESE_MIRROR\", \"max_age\":31536000000000001,"
                                  "\"mirror_direct\":false,\"future\":1e3,"
                                  "\"subjects\":[\"agentese.\\u003e\"],"
                                  "\"duplicate_window\":300000000000}");
    plan_destroy(plan);
    world_end(&world);
}

static void a_promotion_removes_the_mark_and_only_such_a_mirror_gets_it_back(void **state)
{
    static const char mirror[] = "{\"name\":\"M\",\"mirror\":{\"name\":\"A\"},"
                                 "\"metadata\":{\"farshore.auto\":\"true\",\"team\":\"a\"}}";
    static const char promoted[] =
        "{\"name\":\"M\",\"metadata\":{\"team\":\"a\",\"farshore.was_auto\":\"true\"}}";
    static const char plain[] = "{\"name\":\"M\",\"mirror\":{\"name\":\"A\"}}";
    (void)state;
    assert_int_equal(plan_renew(mirror, strlen(mirror), promoted, strlen(promoted), &out, NULL),
                     ST_OK);
    assert_string_equal(out.text, promoted);
    strbuf_reset(&out);
    assert_int_equal(
        plan_renew_mirror(promoted, strlen(promoted), plain, strlen(plain), &out, NULL), ST_OK);
    assert_true(auto_mark_is_set(json_span_buf(&out)));
    assert_null(strstr(out.text, AUTO_MARK_FORMER_KEY));
    strbuf_reset(&out);
    assert_int_equal(plan_renew_mirror(plain, strlen(plain), plain, strlen(plain), &out, NULL),
                     ST_OK);
    assert_string_equal(out.text, plain);
}

/* A team can create such a mirror by hand, without the note that `setup` gives it. */
static void a_promotion_notes_that_the_mirror_answered_no_gets(void **state)
{
    static const char mirror[] = "{\"name\":\"A_MIRROR\",\"mirror\":{\"name\":\"A\","
                                 "\"external\":{\"api\":\"" SHARE_MIRROR_API "\"}}}";
    static const char planned[] = "{\"name\":\"A_MIRROR\",\"subjects\":[\"a\"]}";
    (void)state;
    assert_int_equal(plan_renew(mirror, strlen(mirror), planned, strlen(planned), &out, NULL),
                     ST_OK);
    assert_false(stream_config_of(json_span_buf(&out)).is_mirror);
    assert_true(quiet_mirror_is_or_was(json_span_buf(&out)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(what_an_answer_adds_of_its_own_is_no_part_of_a_config,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_promotion_hours_later_keeps_the_limits_of_then, begin,
                                        end),
        cmocka_unit_test_setup_teardown(
            a_promotion_removes_the_mark_and_only_such_a_mirror_gets_it_back, begin, end),
        cmocka_unit_test_setup_teardown(a_promotion_notes_that_the_mirror_answered_no_gets, begin,
                                        end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
