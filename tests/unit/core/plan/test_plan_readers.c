/*
 * test_plan_readers.c - consumers of a stream that moves, and those that read its mirror.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/guards/guard.h"
#include "support/core/plan_world.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define MADE_NS INT64_C(1790000000123456789)
#define MARK "\"farshore.readers\":\"2026-09-21T14:13:20.124Z\""
#define REPORT "{\"durable_name\":\"report\",\"deliver_policy\":\"all\"}"

static int begin(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    return 0;
}

/* A plan for one stream alone. */
static struct plan *make(const char *stream, const char *from, const char *to,
                         const struct plan_consumer *consumers, size_t count)
{
    const struct plan_facts facts = {.consumers = consumers, .consumer_count = count};
    const struct plan_request request = {
        .verb = VERB_SWITCHOVER, .from = from, .to = to, .streams = &stream, .stream_count = 1};
    struct plan *plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_non_null(plan);
    assert_false(plan->has_failed);
    return plan;
}

static void nothing_moves_whose_consumers_nobody_told(void **state)
{
    static const struct plan_consumer half[] = {ASKED("AGENTESE")};
    (void)state;
    for (size_t count = 0; count <= COUNT(half); count++) {
        struct plan *plan = make("AGENTESE", "rg1", "rg2", half, count);
        assert_true(plan->streams[0].has_unreported_consumers);
        assert_string_equal(plan->streams[0].lack, "its consumers were not reported yet");
        assert_int_equal(plan->step_count, 0);
        plan_destroy(plan);
    }
}

static void a_promoted_mirror_remembers_who_read_it(void **state)
{
    static const struct plan_consumer consumers[] = {
        ASKED("AGENTESE"),
        {"APP", "AGENTESE", "work", "{\"durable_name\":\"work\"}", MADE_NS, NULL},
        ASKED("AGENTESE_MIRROR"),
        {"APP", "AGENTESE_MIRROR", "older", REPORT, MADE_NS - NS_PER_S, NULL},
        {"APP", "AGENTESE_MIRROR", "report", REPORT, MADE_NS, NULL}};
    (void)state;
    struct plan *plan = make("AGENTESE", "rg1", "rg2", consumers, COUNT(consumers));
    assert_string_equal(plan->streams[0].readers, "older, report");
    assert_non_null(
        strstr(plan_world_step(plan, "promote.AGENTESE")->body, "\"metadata\":{" MARK "}"));
    assert_null(strstr(plan_world_step(plan, "mirror.AGENTESE")->body, "metadata"));
    assert_int_equal(plan_world_step(plan, "remove.AGENTESE")->value_count, 0);
    assert_int_equal(plan_find_step(plan, "consumer.AGENTESE.report"), SIZE_MAX);
    plan_destroy(plan);
}

static void one_stream_cannot_have_two_consumers_of_a_name(void **state)
{
    static const struct plan_consumer consumers[] = {
        ASKED("AGENTESE"),
        {"APP", "AGENTESE", "a", REPORT, MADE_NS, NULL},
        {"APP", "AGENTESE", "report", REPORT, MADE_NS, NULL},
        ASKED("AGENTESE_MIRROR"),
        {"APP", "AGENTESE_MIRROR", "report", REPORT, 1, NULL}};
    (void)state;
    struct plan *plan = make("AGENTESE", "rg1", "rg2", consumers, COUNT(consumers));
    assert_string_equal(plan->streams[0].lack, "the stream and its mirror both have a consumer "
                                               "report: consumer names must be unique on a stream");
    plan_destroy(plan);
}

/* The other way round, as it is after a switchover. */
static void on_the_way_home_readers_stay(void **state)
{
    static const struct plan_consumer consumers[] = {
        ASKED("AGENTESE"),
        ASKED("AGENTESE_MIRROR"),
        {"APP", "AGENTESE_MIRROR", "late", "{\"durable_name\":\"late\"}", MADE_NS + NS_PER_S, NULL},
        {"APP", "AGENTESE_MIRROR", "report", REPORT, MADE_NS, NULL}};
    (void)state;
    static const char heir[] = "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"],"
                               "\"metadata\":{\"team\":\"a\"," MARK "}}";
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", heir);
    plan_world_config("AGENTESE", "rg1-n1", "AGENTESE_MIRROR", NULL,
                      "{\"name\":\"AGENTESE\",\"mirror\":{\"name\":\"AGENTESE_MIRROR\"}}");
    struct event event = world_mirror("APP", "AGENTESE", "AGENTESE_MIRROR", WORLD_MS);
    event.u.mirror.server = "rg1-n1";
    event.u.mirror.cluster = "rg1";
    world_post(&world, &event);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", heir); /* kept of origins */
    struct plan *plan = make("AGENTESE_MIRROR", "rg2", "rg1", consumers, COUNT(consumers));
    assert_null(plan->lack);
    assert_null(plan->streams[0].lack);
    assert_string_equal(plan_world_step(plan, "consumer.AGENTESE_MIRROR.late")->stream, "AGENTESE");
    const struct plan_step *step = plan_world_step(plan, "remove.AGENTESE_MIRROR");
    assert_string_equal(step->values[0].name, PLAN_READERS_OF);
    assert_string_equal(step->values[0].json, "[\"report\"]");
    step = plan_world_step(plan, "consumer.AGENTESE_MIRROR.report");
    assert_string_equal(step->stream, "AGENTESE_MIRROR");
    assert_string_equal(step->values[0].name, PLAN_READER);
    assert_true(step > plan_world_step(plan, "mirror.AGENTESE_MIRROR"));
    assert_non_null(strstr(plan_world_step(plan, "mirror.AGENTESE_MIRROR")->body,
                           "\"metadata\":{\"team\":\"a\"}"));
    assert_null(strstr(plan_world_step(plan, "promote.AGENTESE_MIRROR")->body, "metadata"));
    assert_non_null(strstr(plan_world_step(plan, "fence.AGENTESE_MIRROR")->body, MARK));
    plan_destroy(plan);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(nothing_moves_whose_consumers_nobody_told, begin,
                                        plan_world_end),
        cmocka_unit_test_setup_teardown(a_promoted_mirror_remembers_who_read_it, begin,
                                        plan_world_end),
        cmocka_unit_test_setup_teardown(one_stream_cannot_have_two_consumers_of_a_name, begin,
                                        plan_world_end),
        cmocka_unit_test_setup_teardown(on_the_way_home_readers_stay, begin, plan_world_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
