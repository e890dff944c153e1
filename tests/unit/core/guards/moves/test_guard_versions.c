/*
 * test_guard_versions.c - plans for servers of different minor versions, and G70.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/formats/scaling.h"
#include "farshore/core/guards/guard.h"
#include "support/core/plan_world.h"

#define CONTAINS(text, part) assert_non_null(strstr((text), (part)))
#define OLD "2.12.15"
#define NEW "2.15.3"

static struct plan *plan;
static struct guard_report report;

static void run_versions(const char *primary, const char *standby, const char *arbiter)
{
    for (unsigned server = 0; server < 7; server++) {
        world.versions[server] = server < 3 ? primary : server < 6 ? standby : arbiter;
    }
    plan_world_second();
}

static void make(enum plan_verb verb, bool keeps_names)
{
    const struct plan_request request = {.verb = verb, .keeps_names = keeps_names};
    plan_destroy(plan);
    plan = plan_make(world.model, &plan_world_told, &request, alloc_heap());
    assert_null(plan->lack);
}

/* The guard's first finding before that step, or for the whole plan with NULL. NULL if it has none. */
static const struct guard_finding *find(const char *id, const char *step)
{
    guard_report_end(&report);
    guard_evaluate(world.model, &plan_world_told, plan,
                   step != NULL ? plan_find_step(plan, step) : GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        if (strcmp(report.rows[i].id, id) == 0) {
            return &report.rows[i];
        }
    }
    return NULL;
}

static void expect_stop(const char *step, const char *text)
{
    const struct guard_finding *found = find("G70", step);
    assert_non_null(found);
    assert_int_equal(found->state, GUARD_STOP);
    assert_false(found->is_waivable);
    CONTAINS(found->text, text);
}

static bool starts_whole(const char *step)
{
    return plan_step_value(plan_world_step(plan, step), PLAN_STARTS_WHOLE) != NULL;
}

static int begin(void **state)
{
    (void)state;
    plan_world_begin(NEW, 7);
    return 0;
}

static int end(void **state)
{
    guard_report_end(&report);
    plan_destroy(plan);
    plan = NULL;
    return plan_world_end(state);
}

static void a_move_between_minor_versions_is_refused_in_both_directions(void **state)
{
    (void)state;
    run_versions(OLD, NEW, NEW);
    make(VERB_SWITCHOVER, true);
    expect_stop(NULL, "upgrade rg1 to nats-server 2.15 first");
    expect_stop(NULL, "between " OLD " and " NEW);
    run_versions(NEW, OLD, OLD);
    expect_stop(NULL, "upgrade rg2 and rg3 to nats-server 2.15 first");
}

static void one_server_that_may_lead_the_meta_group_is_enough(void **state)
{
    (void)state;
    run_versions(NEW, NEW, "2.14.10");
    make(VERB_SWITCHOVER, true);
    expect_stop(NULL, "upgrade rg3 to");
    run_versions(OLD, OLD, NEW);
    expect_stop(NULL, "upgrade rg1 and rg2 to");
}

static void patch_releases_may_differ(void **state)
{
    (void)state;
    run_versions("2.15.0", NEW, "2.15.1");
    make(VERB_SWITCHOVER, true);
    assert_null(find("G70", NULL));
    CONTAINS(plan_world_ids(plan), "follow.");
}

static void an_upgrade_during_a_run_stops_its_next_move(void **state)
{
    (void)state;
    make(VERB_SWITCHOVER, true);
    assert_null(find("G70", "move.EVENTS"));
    run_versions(NEW, "2.16.0", NEW);
    expect_stop("move.EVENTS", "to nats-server 2.16");
    expect_stop("follow.KV_FARSHORE_LOCK", "to nats-server 2.16");
}

static void a_switchover_by_promotion_leaves_the_own_streams(void **state)
{
    (void)state;
    run_versions(OLD, NEW, NEW);
    make(VERB_SWITCHOVER, false);
    assert_null(strstr(plan_world_ids(plan), "follow."));
    const struct guard_finding *found = find("G70", NULL);
    assert_true(found != NULL && found->state == GUARD_GO && found->is_note);
    assert_true(starts_whole("mirror.EVENTS"));
    run_versions(NEW, OLD, NEW);
    make(VERB_SWITCHOVER, false);
    assert_false(starts_whole("mirror.EVENTS"));
}

static void a_copy_starts_whole_only_below_a_newer_survivor(void **state)
{
    (void)state;
    run_versions(NEW, OLD, NEW);
    plan_world_kill(false);
    make(VERB_FAILOVER, true);
    assert_true(starts_whole("mirror.EVENTS"));
    assert_null(find("G70", NULL));
    run_versions(NEW, OLD, OLD);
    make(VERB_FAILOVER, true);
    assert_false(starts_whole("mirror.EVENTS"));
    run_versions(NEW, NEW, OLD);
    make(VERB_FAILOVER, true);
    assert_false(starts_whole("mirror.EVENTS"));
}

static void a_feature_that_a_survivor_would_refuse_is_named_and_not_sent(void **state)
{
    (void)state;
    run_versions(NEW, OLD, NEW);
    plan_world_config("AGENTESE", "rg1-n1", NULL, "agentese.>",
                      "{\"name\":\"AGENTESE\",\"subjects\":[\"agentese.>\"],\"allow_atomic\":true,"
                      "\"allow_batched\":true,\"metadata\":{\"_nats.req.level\":\"4\"}}");
    plan_world_kill(false);
    make(VERB_FAILOVER, true);
    CONTAINS(find("G57", NULL)->text, "AGENTESE: the stream would lose fast batch publishing");
    for (uint32_t i = 0; i < plan->step_count; i++) {
        assert_true(plan->steps[i].body == NULL || !strstr(plan->steps[i].body, "allow_batched"));
    }
    CONTAINS(plan_world_step(plan, "promote.AGENTESE_MIRROR")->body, "allow_atomic");
    run_versions(NEW, "2.14.10", NEW);
    make(VERB_FAILOVER, true);
    CONTAINS(plan_world_step(plan, "promote.AGENTESE_MIRROR")->body, "allow_batched");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_move_between_minor_versions_is_refused_in_both_directions),
        TEST(one_server_that_may_lead_the_meta_group_is_enough),
        TEST(patch_releases_may_differ),
        TEST(an_upgrade_during_a_run_stops_its_next_move),
        TEST(a_switchover_by_promotion_leaves_the_own_streams),
        TEST(a_copy_starts_whole_only_below_a_newer_survivor),
        TEST(a_feature_that_a_survivor_would_refuse_is_named_and_not_sent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
