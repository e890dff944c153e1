/*
 * test_plan_priority.c - failover.priority orders a plan's streams, and changes nothing else.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/actions/plan_hash.h"
#include "support/core/plan_world.h"

static struct plan *plan;

static void make(enum plan_verb verb, const char *first, const char *second)
{
    const char *entries[] = {first, second};
    size_t count = second != NULL ? 2 : first != NULL ? 1 : 0;
    const struct plan_request request = {.verb = verb, .priority = {entries, count}};
    plan_destroy(plan);
    plan = plan_make(world.model, &plan_world_told, &request, alloc_heap());
    assert_non_null(plan);
    assert_int_equal(plan->stream_count, 2);
}

static int begin(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    return 0;
}

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    return plan_world_end(state);
}

static bool precedes(const char *first, const char *second)
{
    return plan_world_step(plan, first) < plan_world_step(plan, second);
}

static void a_listed_stream_is_fenced_and_promoted_first(void **state)
{
    (void)state;
    plan_world_kill(false);
    make(VERB_FAILOVER, NULL, NULL);
    assert_true(precedes("promote.AGENTESE", "promote.EVENTS"));
    make(VERB_FAILOVER, "APP/EVENTS", NULL);
    assert_true(precedes("fence.EVENTS", "fence.AGENTESE"));
    assert_true(precedes("fence.EVENTS", "keep") && precedes("keep", "promote.EVENTS"));
    assert_true(precedes("promote.EVENTS", "fence.AGENTESE"));
    assert_true(precedes("announce", "fence.EVENTS") && precedes("fence.AGENTESE", "withdraw"));
    assert_null(plan->unmatched);
}

static void add_pair(unsigned number)
{
    char name[16], mirror[32], subject[32], raw[256];
    (void)snprintf(name, sizeof(name), "X%02u", number);
    (void)snprintf(mirror, sizeof(mirror), "%s_MIRROR", name);
    (void)snprintf(subject, sizeof(subject), "x%02u", number);
    struct event event = world_stream("APP", name, 0, 5);
    world_post(&world, &event);
    event = world_stream("APP", mirror, 3, 5);
    world_post(&world, &event);
    event = world_mirror("APP", mirror, name, WORLD_MS);
    world_post(&world, &event);
    (void)snprintf(raw, sizeof(raw), "{\"name\":\"%s\",\"subjects\":[\"%s\"]}", name, subject);
    plan_world_config(name, "rg1-n1", NULL, subject, raw);
    (void)snprintf(raw, sizeof(raw), "{\"name\":\"%s\",\"mirror\":{\"name\":\"%s\"}}", mirror,
                   name);
    plan_world_config(mirror, "rg2-n1", name, NULL, raw);
}

static void the_first_stream_does_not_wait_for_the_last(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 40; i++) {
        add_pair(i);
    }
    plan_world_kill(false);
    plan = plan_world_make(VERB_FAILOVER, &plan_world_told);
    assert_true(precedes("fence.AGENTESE", "keep") && precedes("keep", "promote.AGENTESE"));
    assert_true(precedes("promote.AGENTESE", "fence.X38"));
    assert_non_null(
        strstr(plan_world_ids(plan), " fence.X38 promote.X38 fence.X39 promote.X39 withdraw"));
}

static void other_verbs_follow_the_list_too(void **state)
{
    (void)state;
    make(VERB_SWITCHOVER, "APP/EVENTS", NULL);
    assert_true(precedes("fence.EVENTS", "fence.AGENTESE"));
    make(VERB_NUDGE, "APP/EVENTS", NULL);
    assert_string_equal(plan->streams[0].origin, "EVENTS");
}

static void the_first_matching_entry_decides(void **state)
{
    (void)state;
    make(VERB_SWITCHOVER, "APP/EV*", "APP/*");
    assert_string_equal(plan->streams[0].origin, "EVENTS");
    make(VERB_SWITCHOVER, "APP/*", "APP/EVENTS");
    assert_string_equal(plan->streams[0].origin, "AGENTESE");
    make(VERB_SWITCHOVER, "APP/EVENTS_MIRROR", "APP/AGENTESE");
    assert_string_equal(plan->streams[0].origin, "EVENTS");
}

static void unmatched_entries_are_named_and_leave_the_hash_alone(void **state)
{
    char plain[PLAN_HASH_BYTES], hash[PLAN_HASH_BYTES];
    (void)state;
    plan_world_kill(false);
    make(VERB_FAILOVER, NULL, NULL);
    plan_hash(plan, plain);
    make(VERB_FAILOVER, "OTHER/EVENTS", "APP/EVENT");
    plan_hash(plan, hash);
    assert_string_equal(plan->unmatched, "OTHER/EVENTS, APP/EVENT");
    assert_string_equal(hash, plain);
    make(VERB_FAILOVER, "APP/EVENTS", NULL);
    plan_hash(plan, hash);
    assert_string_not_equal(hash, plain);
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_listed_stream_is_fenced_and_promoted_first),
        TEST(the_first_stream_does_not_wait_for_the_last),
        TEST(other_verbs_follow_the_list_too),
        TEST(the_first_matching_entry_decides),
        TEST(unmatched_entries_are_named_and_leave_the_hash_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
