/*
 * test_plan_remove_peer.c - which dead server a failover removes from the meta group, and the wait for its return.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/formats/meta_members.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/plan/plan_outcome.h"
#include "support/core/plan_world.h"

#define RECORD(server) "{\"server\":\"" server "\",\"region\":\"rg1\",\"members\":3}"

static struct plan *plan;
static char durables[3][SOLE_DURABLES_BYTES];

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    return plan_world_end(state);
}

static void list_durables(void)
{
    for (unsigned i = 0; i < 3; i++) {
        struct event event = {.type = EVT_STREAMS,
                              .u.streams = {.server = world_server_name(i),
                                            .cluster = "rg1",
                                            .is_complete = true,
                                            .is_leaders_only = true,
                                            .has_consumers = true,
                                            .sole_durables = durables[i]}};
        world_post(&world, &event);
    }
}

static void begin(unsigned servers)
{
    plan_world_begin("2.15.2", servers);
    for (unsigned i = 0; i < 3; i++) {
        strcpy(durables[i], SOLE_DURABLES_NONE);
    }
    list_durables();
}

static void put_stream(const char *name, unsigned server, bool is_sole)
{
    struct event event = world_stream("APP", name, server, 10);
    event.u.stream.is_sole = is_sole;
    world_post(&world, &event);
}

static void fail_over(const char *removed_server)
{
    const struct plan_request request = {.verb = VERB_FAILOVER, .removed_server = removed_server};
    plan_destroy(plan);
    plan = plan_make(world.model, &plan_world_told, &request, alloc_heap());
    assert_false(plan->has_failed);
}

static const char *removed(void)
{
    size_t index = plan_find_step(plan, "remove-peer");
    return index != SIZE_MAX ? plan->steps[index].expect : "none";
}

static void assert_note(const char *part)
{
    struct guard_report report;
    bool is_found = false;
    guard_evaluate(world.model, &plan_world_told, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        const struct guard_finding *row = &report.rows[i];
        is_found = is_found || (strcmp(row->id, "G71") == 0 && row->state == GUARD_GO &&
                                row->is_note && strstr(row->text, part) != NULL);
    }
    guard_report_end(&report);
    if (!is_found) {
        fail_msg("G71 has no such note: %s", part);
    }
}

static void the_last_step_removes_a_server_without_anything_of_its_own(void **state)
{
    (void)state;
    begin(6);
    put_stream("SCRATCH", 0, true);
    put_stream("SHARED", 0, false);
    sole_durables_add(durables[1], "APP", "SHARED");
    list_durables();
    plan_world_kill(false);
    fail_over(NULL);
    assert_string_equal(plan->steps[plan->step_count - 1].id, "remove-peer");
    assert_string_equal(removed(), "rg1-n3");
    assert_string_equal(plan_step_value(plan_world_step(plan, "remove-peer"), PLAN_REMOVED),
                        RECORD("rg1-n3"));
}

static void only_the_option_removes_a_server_that_has_something_at_risk(void **state)
{
    (void)state;
    struct strbuf without, with;
    begin(6);
    put_stream("A", 0, true);
    put_stream("B", 0, true);
    put_stream("C", 1, true);
    put_stream("FARSHORE_TAIL_EVENTS", 2, true);
    plan_world_kill(false);
    strbuf_init(&without, alloc_heap());
    strbuf_init(&with, alloc_heap());
    fail_over(NULL);
    assert_string_equal(removed(), "none");
    assert_note("Removing rg1-n2 could erase APP/C (10 messages)");
    char outcome[RUN_OUTCOME_BYTES];
    plan_outcome_print(plan, outcome);
    assert_non_null(strstr(outcome, OUTCOME_QUORUM_ENDS));
    plan_phrase(plan, NULL, 0, &without);
    strbuf_put(&without, " accept-data-loss");
    plan_canonical(plan, &without);
    fail_over("rg1-n1");
    assert_string_equal(removed(), "rg1-n1");
    assert_note("removing rg1-n1 can erase APP/A (10 messages), APP/B");
    plan_phrase(plan, NULL, 0, &with);
    plan_canonical(plan, &with);
    assert_string_equal(with.text, without.text);
    strbuf_destroy(&without);
    strbuf_destroy(&with);
    fail_over("rg2-n1");
    assert_non_null(strstr(plan->lack, "no known member of that name in rg1"));
}

static void a_listed_stream_without_a_row_is_at_risk(void **state)
{
    (void)state;
    begin(6);
    sole_durables_add(durables[0], "APP", "ARCHIVE");
    sole_durables_add(durables[1], "APP", "SHARED");
    sole_durables_add(durables[1], "APP", "SECOND_ARCHIVE");
    sole_durables_add(durables[1], "TENANT", "ARCHIVE");
    put_stream("SHARED", 0, false);
    list_durables();
    plan_world_kill(false);
    fail_over(NULL);
    assert_string_equal(removed(), "rg1-n3");
    fail_over("rg1-n2");
    assert_note("a consumer of APP/SHARED, and the messages or a consumer of 2 mirrors");
}

static void gates_make_a_tail_mirror_needless(void **state)
{
    (void)state;
    begin(6);
    world.has_gate[0] = world.has_gate[1] = world.has_gate[2] = TRI_YES;
    plan_world_second();
    put_stream("A", 0, true);
    put_stream("C", 1, true);
    put_stream("FARSHORE_TAIL_EVENTS", 2, true);
    plan_world_kill(false);
    fail_over(NULL);
    assert_string_equal(removed(), "rg1-n3");
}

static void an_unknown_placement_is_at_risk(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 6);
    plan_world_kill(false);
    fail_over(NULL);
    assert_string_equal(removed(), "none");
    assert_true(plan->peer_removal.is_unknown);
    assert_note("no observer has saved where they were at the outage");
}

static void no_server_is_removed_with_a_quorum_or_with_less_than_half(void **state)
{
    begin(7);
    plan_world_kill(false);
    fail_over(NULL);
    assert_string_equal(removed(), "none");
    fail_over("rg1-n1");
    assert_non_null(strstr(plan->lack, "needs no rescue"));
    end(state);
    begin(6);
    world.is_alive[5] = false;
    plan_world_kill(false);
    fail_over(NULL);
    assert_string_equal(removed(), "none");
    assert_note("2 of 6 members remain");
}

static void put_record(const char *account, const char *record)
{
    struct event event = {.type = EVT_STREAM_CONFIG,
                          .u.stream_config = {.server = "rg2-n1",
                                              .cluster = "rg2",
                                              .account = account,
                                              .stream = "FARSHORE_JOURNAL",
                                              .removed = record}};
    world_post(&world, &event);
}

static void a_removed_server_is_expected_until_its_record_is_deleted(void **state)
{
    (void)state;
    begin(6);
    put_record("APP", RECORD("rg1-n3"));
    world.is_alive[2] = false;
    world.is_removed[2] = true;
    world_seconds(&world, 120);
    assert_int_equal(view_servers(world.model), 6);
    plan = plan_world_make(VERB_SWITCHOVER, &plan_world_told);
    assert_string_equal(plan->steps[0].id, "rejoin");
    assert_string_equal(plan->steps[0].expect, "rg1-n3");
    put_record("APP", NULL);
    world_seconds(&world, 5);
    assert_int_equal(view_servers(world.model), 5);
}

static void only_the_only_journal_adds_an_unknown_server(void **state)
{
    (void)state;
    begin(6);
    put_record("APP", RECORD("rg1-n4"));
    assert_int_equal(view_servers(world.model), 7);
    put_record("TENANT", RECORD("rg1-n5"));
    put_record("TENANT", "{\"server\":7}");
    assert_int_equal(view_servers(world.model), 7);
}

static void a_full_list_of_sole_durables_has_every_stream(void **state)
{
    (void)state;
    char list[SOLE_DURABLES_BYTES] = SOLE_DURABLES_NONE, name[16];
    for (int i = 0; i < 1000; i++) {
        assert_true(i > 500 || !sole_durables_have(list, "APP", "OTHER"));
        (void)snprintf(name, sizeof(name), "S%d", i);
        sole_durables_add(list, "APP", name);
        assert_true(sole_durables_have(list, "APP", name));
    }
    assert_true(sole_durables_have(list, "APP", "OTHER"));
    assert_true(sole_durables_count(list) == SIZE_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(the_last_step_removes_a_server_without_anything_of_its_own, end),
        cmocka_unit_test_teardown(only_the_option_removes_a_server_that_has_something_at_risk, end),
        cmocka_unit_test_teardown(a_listed_stream_without_a_row_is_at_risk, end),
        cmocka_unit_test_teardown(gates_make_a_tail_mirror_needless, end),
        cmocka_unit_test_teardown(an_unknown_placement_is_at_risk, end),
        cmocka_unit_test_teardown(no_server_is_removed_with_a_quorum_or_with_less_than_half, end),
        cmocka_unit_test_teardown(a_removed_server_is_expected_until_its_record_is_deleted, end),
        cmocka_unit_test_teardown(only_the_only_journal_adds_an_unknown_server, end),
        cmocka_unit_test(a_full_list_of_sole_durables_has_every_stream),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
