/*
 * test_plan_relieve.c - which leaders `relieve` moves off a server, and what it names as staying.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/plan/plan_outcome.h"
#include "farshore/core/plan/plan_permissions.h"
#include "support/core/plan_world.h"

static struct plan *make(const char *server, const struct plan_facts *facts)
{
    const struct plan_request request = {
        .verb = VERB_RELIEVE, .streams = &server, .stream_count = server != NULL ? 1 : 0};
    struct plan *plan = plan_make(world.model, facts, &request, alloc_heap());
    assert_non_null(plan);
    assert_false(plan->has_failed);
    return plan;
}

/* The report of a stream's leader. Without `raft`, the stream has one replica. */
static void report(const char *stream, const char *leader, const char *raft, int64_t consumers)
{
    world_post(&world, &(struct event){.type = EVT_STREAM,
                                       .u.stream = {.account = "APP",
                                                    .stream = stream,
                                                    .server = leader,
                                                    .cluster = "rg1",
                                                    .is_leader = true,
                                                    .is_sole = raft == NULL,
                                                    .consumers = consumers,
                                                    .raft = raft}});
}

static void begin(void)
{
    plan_world_begin("2.15.2", 7);
    report("ORDERS", "rg1-n2", "leader:rg1-n2 current:rg1-n1 current:rg1-n3", 2);
    report("LOGS", "rg1-n1", "leader:rg1-n1 current:rg1-n2 current:rg1-n3", 0);
}

static void every_stream_with_a_replica_on_the_server_has_steps(void **state)
{
    (void)state;
    begin();
    report("ELSEWHERE", "rg1-n1", "leader:rg1-n1 current:rg1-n3", 1);
    struct plan *plan = make("rg1-n2", &plan_world_told);
    assert_null(plan->lack);
    assert_null(plan->relief.stays);
    assert_string_equal(plan_world_ids(plan),
                        "relieve relieve.APP/ORDERS relieve-consumers.APP/ORDERS relieve.APP/LOGS");
    assert_string_equal(plan->steps[0].body, "{\"placement\":{\"cluster\":\"rg1\"}}");
    assert_string_equal(plan->steps[1].subject, "$JS.API.STREAM.LEADER.STEPDOWN.ORDERS");
    assert_string_equal(plan->steps[2].subject, "$JS.API.CONSUMER.LEADER.STEPDOWN.ORDERS.*");
    plan_destroy(plan);
}

/* Otherwise a repeated step-down can hand the group back to the relieved server. */
static void a_step_down_names_a_healthy_successor_where_servers_take_one(void **state)
{
    (void)state;
    begin();
    report("ORDERS", "rg1-n2", "leader:rg1-n2 offline:rg1-n1 current:rg1-n3", 2);
    struct plan *plan = make("rg1-n2", &plan_world_told);
    assert_non_null(plan->steps[1].body);
    assert_string_equal(plan->steps[1].body, "{\"placement\":{\"preferred\":\"rg1-n3\"}}");
    assert_string_equal(plan->steps[2].body, plan->steps[1].body);
    plan_destroy(plan);
}

static void a_step_down_before_2_11_has_no_body(void **state)
{
    (void)state;
    plan_world_begin("2.10.29", 7);
    report("ORDERS", "rg1-n2", "leader:rg1-n2 current:rg1-n1 current:rg1-n3", 0);
    struct plan *plan = make("rg1-n2", &plan_world_told);
    assert_null(plan->steps[1].body);
    plan_destroy(plan);
}

static void the_plan_names_what_cannot_move(void **state)
{
    (void)state;
    begin();
    report("AUDIT", "rg1-n2", NULL, 0);
    report("PAIR", "rg1-n2", "leader:rg1-n2 offline:rg1-n3", 0);
    struct plan *plan = make("rg1-n2", &plan_world_told);
    assert_string_equal(plan->relief.stays, "AUDIT (one replica); PAIR (no quorum)");
    assert_int_equal(plan->step_count, 4);
    char outcome[RUN_OUTCOME_BYTES];
    (void)plan_outcome_print(plan, outcome);
    assert_string_equal(
        outcome, "the leaders have moved off rg1-n2, except AUDIT (one replica); PAIR (no quorum)");
    plan_destroy(plan);
}

/* The permissions that 0.7.0 printed have no such subject. */
static void a_login_that_may_not_step_consumers_down_still_moves_the_streams(void **state)
{
    (void)state;
    const struct login_permissions login = {"rg1", "APP", true,
                                            "{\"deny\":[\"$JS.API.CONSUMER.LEADER.>\"]}", NULL};
    const struct plan_facts facts = {.logins = {.permissions = &login, .permission_count = 1}};
    begin();
    struct plan *plan = make("rg1-n2", &facts);
    assert_string_equal(plan_world_ids(plan), "relieve relieve.APP/ORDERS relieve.APP/LOGS");
    assert_string_equal(plan->relief.stays, "the consumers of ORDERS (operator.app may not publish "
                                            "to $JS.API.CONSUMER.LEADER.STEPDOWN.*.*)");
    plan_destroy(plan);
}

static void describe(const char *server, char out[256])
{
    struct plan *plan = make(server, &plan_world_told);
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    plan_phrase(plan, NULL, 0, &text);
    strbuf_put_char(&text, '\n');
    plan_canonical(plan, &text);
    text_copy(out, 256, text.text);
    strbuf_destroy(&text);
    plan_destroy(plan);
}

static void the_phrase_and_the_hash_depend_only_on_the_server(void **state)
{
    (void)state;
    char before[256], after[256], other[256];
    begin();
    describe("rg1-n2", before);
    report("ORDERS", "rg1-n3", "leader:rg1-n3 silent:rg1-n2 current:rg1-n1", 0);
    describe("rg1-n2", after);
    describe("rg1-n3", other);
    assert_memory_equal(before, "relieve rg1-n2\n", strlen("relieve rg1-n2\n"));
    assert_string_equal(before, after);
    assert_string_not_equal(strchr(before, '\n'), strchr(other, '\n'));
}

static void it_needs_the_name_of_a_server(void **state)
{
    (void)state;
    begin();
    struct plan *plan = make(NULL, &plan_world_told);
    assert_string_equal(plan->lack, "relieve needs the name of one server");
    plan_destroy(plan);
    plan = make("rg1-n9", &plan_world_told);
    assert_string_equal(plan->lack, "there is no server named rg1-n9");
    plan_destroy(plan);
}

#define TEST(name) cmocka_unit_test_teardown(name, plan_world_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_stream_with_a_replica_on_the_server_has_steps),
        TEST(a_step_down_names_a_healthy_successor_where_servers_take_one),
        TEST(a_step_down_before_2_11_has_no_body),
        TEST(the_plan_names_what_cannot_move),
        TEST(a_login_that_may_not_step_consumers_down_still_moves_the_streams),
        TEST(the_phrase_and_the_hash_depend_only_on_the_server),
        TEST(it_needs_the_name_of_a_server),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
