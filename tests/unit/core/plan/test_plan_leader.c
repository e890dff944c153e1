/*
 * test_plan_leader.c - whom a nudge wakes, and where the meta leader may go.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/guards/guard.h"
#include "support/core/plan_world.h"

static struct plan *make(enum plan_verb verb, const char *to, const char *stream)
{
    static const struct plan_facts nothing;
    const struct plan_request request = {
        .verb = verb, .to = to, .streams = &stream, .stream_count = stream != NULL ? 1 : 0};
    struct plan *plan = plan_make(world.model, &nothing, &request, alloc_heap());
    assert_non_null(plan);
    assert_false(plan->has_failed);
    return plan;
}

static const char *sentence(const struct plan *plan)
{
    static char text[128];
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    plan_phrase(plan, NULL, 0, &out);
    (void)strcpy(text, out.text);
    strbuf_destroy(&out);
    return text;
}

/* What the mirrors' leaders say: how long ago they heard their origins. */
static void hear(const char *mirror, const char *origin, int64_t active_ns)
{
    struct event event = world_mirror("APP", mirror, origin, active_ns);
    world_post(&world, &event);
}

static void a_mirror_that_copies_nothing_is_nudged(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    hear("EVENTS_MIRROR", "EVENTS", 30 * NS_PER_S);
    struct plan *plan = make(VERB_NUDGE, NULL, NULL);
    assert_null(plan->lack);
    assert_int_equal(plan->step_count, 2);
    assert_string_equal(plan->steps[0].id, "nudge.EVENTS_MIRROR");
    assert_string_equal(plan->steps[0].subject, "$JS.API.STREAM.LEADER.STEPDOWN.EVENTS_MIRROR");
    assert_string_equal(plan->steps[0].account, "APP");
    assert_string_equal(plan->steps[0].region, "rg2");
    assert_false(plan->steps[0].is_read);
    assert_string_equal(plan->steps[1].id, "woken.EVENTS_MIRROR");
    assert_string_equal(plan->steps[1].expect, "EVENTS");
    assert_true(plan->steps[1].is_read);
    assert_null(plan->steps[1].subject);
    plan_destroy(plan);
}

/* One that wakes while somebody reads or types changes neither sentence nor hash. */
static void its_sentence_and_its_canonical_text_hold_while_mirrors_wake(void **state)
{
    (void)state;
    struct strbuf before;
    struct strbuf after;
    plan_world_begin("2.15.2", 7);
    hear("EVENTS_MIRROR", "EVENTS", 30 * NS_PER_S);
    hear("AGENTESE_MIRROR", "AGENTESE", 30 * NS_PER_S);
    struct plan *plan = make(VERB_NUDGE, "rg2", NULL);
    assert_int_equal(plan->step_count, 4);
    assert_string_equal(plan->steps[1].id, "nudge.EVENTS_MIRROR");
    assert_string_equal(sentence(plan), "nudge rg2 2");
    strbuf_init(&before, alloc_heap());
    plan_canonical(plan, &before);
    plan_destroy(plan);
    hear("AGENTESE_MIRROR", "AGENTESE", 100 * WORLD_MS);
    plan = make(VERB_NUDGE, "rg2", NULL);
    assert_int_equal(plan->step_count, 2);
    assert_string_equal(plan->streams[0].note, "the mirror is connected to its origin");
    assert_null(plan->streams[1].note);
    assert_string_equal(sentence(plan), "nudge rg2 2");
    strbuf_init(&after, alloc_heap());
    plan_canonical(plan, &after);
    plan_destroy(plan);
    assert_string_equal(before.text, after.text);
    strbuf_destroy(&before);
    strbuf_destroy(&after);
}

static void where_no_nudge_helps_it_says_why(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    struct plan *plan = make(VERB_NUDGE, NULL, NULL);
    assert_string_equal(plan->lack,
                        "nothing to nudge: every mirror in rg2 is connected to its origin");
    plan_destroy(plan);
    plan = make(VERB_NUDGE, "rg1", NULL);
    assert_string_equal(plan->lack, "there is no mirror in rg1");
    plan_destroy(plan);
    plan = make(VERB_NUDGE, NULL, "EVENT");
    assert_string_equal(plan->lack, "no mirror in rg2 is named or mirrors EVENT");
    plan_destroy(plan);
    plan_world_config("EVENTS_MIRROR", "rg2-n1", "EVENTS", NULL,
                      "{\"name\":\"EVENTS_MIRROR\",\"num_replicas\":1}");
    hear("EVENTS_MIRROR", "EVENTS", 30 * NS_PER_S);
    plan = make(VERB_NUDGE, NULL, "EVENTS");
    assert_string_equal(plan->lack, "EVENTS_MIRROR: a nudge cannot help: the mirror has one "
                                    "replica, and reconnects within a minute");
    plan_destroy(plan);
    plan_world_kill(false);
    plan = make(VERB_NUDGE, NULL, "APP/AGENTESE_MIRROR");
    assert_string_equal(
        plan->lack,
        "AGENTESE_MIRROR: a nudge cannot help: the mirror or its origin does not respond");
    assert_int_equal(plan->stream_count, 1);
    plan_destroy(plan);
}

/* After a switchover the mirrors lie in the primary. */
static void without_a_region_it_goes_where_mirrors_sleep(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    struct event event = world_stream("APP", "HOME", 3, 100);
    world_post(&world, &event);
    event = world_stream("APP", "HOME_MIRROR", 0, 90);
    world_post(&world, &event);
    hear("HOME_MIRROR", "HOME", 30 * NS_PER_S);
    struct plan *plan = make(VERB_NUDGE, NULL, NULL);
    assert_null(plan->lack);
    assert_string_equal(sentence(plan), "nudge rg1 1");
    assert_string_equal(plan->from, "rg2");
    assert_string_equal(plan->steps[0].id, "nudge.HOME_MIRROR");
    plan_destroy(plan);
    plan = make(VERB_NUDGE, "rg2", NULL);
    assert_string_equal(plan->lack,
                        "nothing to nudge: every mirror in rg2 is connected to its origin");
    plan_destroy(plan);

    /* A mirror in rg2 that no nudge can help does not hide it. */
    plan_world_config("EVENTS_MIRROR", "rg2-n1", "EVENTS", NULL,
                      "{\"name\":\"EVENTS_MIRROR\",\"num_replicas\":1}");
    hear("EVENTS_MIRROR", "EVENTS", 30 * NS_PER_S);
    plan = make(VERB_NUDGE, NULL, NULL);
    assert_null(plan->lack);
    assert_string_equal(sentence(plan), "nudge rg1 1");
    plan_destroy(plan);
}

static void the_meta_leader_goes_to_a_region_without_streams(void **state)
{
    (void)state;
    plan_world_begin("2.9.10", 7);
    struct plan *plan = make(VERB_LEADER, NULL, NULL);
    assert_null(plan->lack);
    assert_int_equal(plan->step_count, 1);
    assert_string_equal(plan->steps[0].id, "leader");
    assert_string_equal(plan->steps[0].subject, "$JS.API.META.LEADER.STEPDOWN");
    assert_string_equal(plan->steps[0].body, "{\"placement\":{\"cluster\":\"rg2\"}}");
    assert_null(plan->steps[0].account);
    assert_string_equal(sentence(plan), "leader rg2 0");
    plan_destroy(plan);
    plan = make(VERB_LEADER, "rg3", NULL);
    assert_string_equal(sentence(plan), "leader rg3 0");
    assert_string_equal(plan->from, "rg1");
    plan_destroy(plan);
    plan = make(VERB_LEADER, NULL, "rg9");
    assert_string_equal(plan->lack, "there is no region named rg9");
    plan_destroy(plan);
    plan_world_kill(false);
    plan = make(VERB_LEADER, "rg1", NULL);
    assert_string_equal(plan->lack,
                        "no JetStream server of rg1 responds, so none can become the meta leader");
    plan_destroy(plan);
}

/* Neither death, nor a standby, nor what was done before matters: nothing moves. */
static void both_need_quorum_lock_and_arming_alone(void **state)
{
    static const enum plan_verb verbs[] = {VERB_NUDGE, VERB_LEADER};
    (void)state;
    plan_world_begin("2.15.2", 7);
    hear("EVENTS_MIRROR", "EVENTS", 30 * NS_PER_S);
    for (size_t v = 0; v < 2; v++) {
        struct guard_report report;
        char ids[256] = "";
        struct plan_facts facts = {.is_dry = true,
                                   .lock = {.state = LOCK_FREE, .age_ns = -1},
                                   .journal = {.is_writable = TRI_YES, .free_bytes = -1},
                                   .last_run = {.run = "r", .to = "rg1", .is_unfinished = true}};
        struct plan *plan = make(verbs[v], NULL, NULL);
        guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
        for (uint32_t i = 0; i < report.count; i++) {
            (void)strcat(strcat(ids, report.rows[i].id), " ");
        }
        assert_string_equal(ids, "G6 G9 G10 G11 G12 G15 G20 G21 G38 ");
        assert_int_equal(report.worst, GUARD_GO);
        guard_report_end(&report);
        guard_evaluate(world.model, &facts, plan, 0, alloc_heap(), &report);
        assert_int_equal(report.count, 3); /* lock, journal, quorum */
        guard_report_end(&report);
        plan_destroy(plan);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_mirror_that_copies_nothing_is_nudged, plan_world_end),
        cmocka_unit_test_teardown(its_sentence_and_its_canonical_text_hold_while_mirrors_wake,
                                  plan_world_end),
        cmocka_unit_test_teardown(where_no_nudge_helps_it_says_why, plan_world_end),
        cmocka_unit_test_teardown(without_a_region_it_goes_where_mirrors_sleep, plan_world_end),
        cmocka_unit_test_teardown(the_meta_leader_goes_to_a_region_without_streams, plan_world_end),
        cmocka_unit_test_teardown(both_need_quorum_lock_and_arming_alone, plan_world_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
