/*
 * test_consumer_set.c - from sampled consumers to a plan's steps and G25's findings.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "core/model/model_impl.h"
#include "core/plan/consumers/consumer_set.h"
#include "farshore/base/text.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/views/view_kept.h"
#include "support/core/plan_world.h"

#define MIRROR_WITH(members)                                                                       \
    "{\"name\":\"AGENTESE_MIRROR\",\"storage\":\"file\",\"mirror\":{\"name\":\"AGENTESE\"}"        \
    "," members "}"

static struct guard_report report;
static struct plan *plan;
static const char *guard_id;

static int begin(void **state)
{
    (void)state;
    guard_id = "G25";
    plan_world_begin("2.15.2", 7);
    return 0;
}

static int end(void **state)
{
    guard_report_end(&report);
    plan_destroy(plan);
    plan = NULL;
    return plan_world_end(state);
}

static void set_mirror(const char *raw)
{
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", "AGENTESE", NULL, raw);
}

static void post_list(unsigned server, const char *limits)
{
    struct event event = {.type = EVT_STREAMS,
                          .u.streams = {.server = world_server_name(server),
                                        .cluster = world_region_name(server),
                                        .is_leaders_only = true,
                                        .is_complete = true,
                                        .has_consumers = true,
                                        .limits = limits}};
    world_post(&world, &event);
}

static void plan_failover(void)
{
    static const struct plan_facts facts;
    plan_world_kill(false);
    plan = plan_world_make(VERB_FAILOVER, &facts);
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
}

/* The guard's finding of this kind about AGENTESE; with NULL, its summary. NULL: it has none. */
static const struct guard_finding *find(const char *kind)
{
    for (uint32_t i = 0; i < report.count; i++) {
        const struct guard_finding *row = &report.rows[i];
        if (strcmp(row->id, guard_id) == 0 && text_equal(row->reason.kind, kind) &&
            (kind == NULL || text_equal(row->reason.subject, "AGENTESE"))) {
            return row;
        }
    }
    return NULL;
}

static void expect(const char *kind, const char *result, const char *part)
{
    const struct guard_finding *row = find(kind);
    if (row == NULL || strcmp(guard_result_name(row), result) != 0 ||
        strstr(row->text, part) == NULL) {
        fail_msg("%s: %s", kind, row != NULL ? row->text : "no finding");
    }
}

static const char *body_of(const char *id)
{
    return plan_world_step(plan, id)->body;
}

static void without_names_kept_an_ephemeral_consumer_is_only_named(void **state)
{
    (void)state;
    plan_world_consumer("x7Kq2", 5, 5, "{\"ack_policy\":\"explicit\"}");
    plan_failover();
    assert_non_null(strstr(find("ephemeral")->text, "such as x7Kq2 are not recreated"));
    for (uint32_t i = 0; i < plan->step_count; i++) {
        assert_false(text_equal(plan->steps[i].consumer, "x7Kq2"));
    }
}

static void post_ephemeral(const char *name, bool is_waiting)
{
    const struct evt_consumer consumer = {.server = "rg1-n1",
                                          .cluster = "rg1",
                                          .account = "APP",
                                          .stream = "AGENTESE",
                                          .consumer = name,
                                          .is_leader = true,
                                          .has_pull_request = is_waiting,
                                          .raw = "{\"ack_policy\":\"explicit\"}"};
    world_post(&world, &(struct event){.type = EVT_CONSUMER, .u.consumer = consumer});
}

static void the_ephemeral_consumer_that_was_last_in_use_gets_the_slot(void **state)
{
    (void)state;
    const struct consumer_pair pair = {
        .account = "APP", .origin = "AGENTESE", .mirror = "AGENTESE_MIRROR", .keeps_name = true};
    struct consumer_set set;
    int64_t durables = world.model->consumer_count;
    post_ephemeral("x-idle", false);
    post_ephemeral("x-never-used", false);
    post_ephemeral("y-earlier", true);
    world_seconds(&world, 2);
    post_ephemeral("z-service", true);
    consumer_set_begin(&set, world.model, &pair, alloc_heap());
    set.target.account_consumers = durables + 3;
    consumer_set_add_sampled(&set);
    consumer_set_fit(&set);
    assert_string_equal(set.rows[set.count - 1].name, "z-service");
    for (uint32_t i = 0; i < set.count; i++) {
        assert_int_equal(consumer_is_left_out(&set.rows[i]), i >= durables && i < set.count - 1);
    }
    consumer_set_end(&set);
}

static void the_age_of_the_positions_ends_at_the_outage(void **state)
{
    (void)state;
    plan_failover();
    int64_t fresh_ns = plan->positions_age_ns;
    assert_true(fresh_ns > 0);
    assert_true(fresh_ns < model_age(world.model, world.model->consumers[0].mono_ns));
    for (uint32_t i = 0; i < world.model->consumer_count; i++) {
        world.model->consumers[i].mono_ns -= 90 * NS_PER_S;
    }
    plan_destroy(plan);
    plan = plan_world_make(VERB_FAILOVER, &(const struct plan_facts){0});
    assert_int_equal(plan->positions_age_ns, fresh_ns + 90 * NS_PER_S);
}

static void the_repeats_include_what_a_held_floor_brings_back(void **state)
{
    (void)state;
    plan_failover();
    int64_t before = plan->repeats;
    assert_true(before > 0); /* what was delivered since the sample */
    for (uint32_t i = 0; i < world.model->consumer_count; i++) {
        struct consumer_row *row = &world.model->consumers[i];
        row->ack_seq -= text_equal(row->name, "tasks") ? 500 : 0;
        row->open_deliveries += text_equal(row->name, "tasks") ? 500 : 0;
    }
    plan_destroy(plan);
    plan = plan_world_make(VERB_FAILOVER, &(const struct plan_facts){0});
    assert_int_equal(plan->repeats, before + 500);
}

static void an_adapted_consumer_needs_no_waiver(void **state)
{
    (void)state;
    set_mirror(MIRROR_WITH("\"num_replicas\":1"));
    post_list(4, "{\"max_ack_pending\":100}");
    plan_world_consumer("wide", 5, 5,
                        "{\"durable_name\":\"wide\",\"num_replicas\":3,\"max_ack_pending\":1000}");
    plan_failover();
    assert_non_null(
        strstr(body_of("consumer.AGENTESE.wide"), "\"num_replicas\":0,\"max_ack_pending\":100,"));
    assert_non_null(
        strstr(plan_world_step(plan, "consumer.AGENTESE.wide")->title, "num_replicas 0"));
    expect("replicas", "NOTE", "consumer wide: num_replicas");
    expect("max-ack-pending", "NOTE", "limit 100");
    expect("floor-ahead", "GO",
           "consumer agents: the ack floor is beyond the end of AGENTESE_MIRROR");
    expect(NULL, "GO", "3 consumers");
}

static void every_reason_has_its_finding_and_the_others_are_planned(void **state)
{
    (void)state;
    set_mirror(MIRROR_WITH("\"retention\":\"workqueue\""));
    plan_world_consumer("first", 5, 5, "{\"durable_name\":\"first\",\"ack_policy\":\"explicit\"}");
    plan_world_consumer("second", 5, 5,
                        "{\"durable_name\":\"second\",\"ack_policy\":\"explicit\"}");
    plan_world_consumer("odd\\x1b", 5, 5, "{\"durable_name\":\"odd\\u001b\"}");
    plan_failover();
    expect("needs-acks", "WARN", "AGENTESE: consumers agents, tasks: left out");
    expect("overlaps", "WARN", "consumer second: left out");
    expect("bad-name", "WARN", "consumer odd");
    expect("starts-over", "WARN", "consumer first: every message");
    assert_null(find(NULL));
    assert_non_null(strstr(plan_world_ids(plan), "promote.EVENTS consumer.AGENTESE.first verify."));
    assert_non_null(strstr(body_of("consumer.AGENTESE.first"), "\"deliver_policy\":\"all\""));
    assert_null(strstr(body_of("consumer.AGENTESE.first"), "opt_start"));
}

static void a_named_consumer_is_created_without_becoming_durable(void **state)
{
    (void)state;
    plan_world_consumer("w", 5, 5, "{\"name\":\"w\",\"inactive_threshold\":604800000000000}");
    plan_failover();
    assert_string_equal(plan_world_step(plan, "consumer.AGENTESE.w")->subject,
                        "$JS.API.CONSUMER.CREATE.AGENTESE_MIRROR.w");
}

static void a_switchover_refuses_a_stream_whose_consumer_would_be_lost(void **state)
{
    (void)state;
    set_mirror(MIRROR_WITH("\"max_consumers\":1"));
    plan = plan_world_make(VERB_SWITCHOVER, &plan_world_told);
    assert_non_null(strstr(plan->streams[0].lack, "consumer tasks: left out"));
    assert_null(plan->streams[1].lack);
}

/* ---- sampling ---- */

static void forget_lists(unsigned first, unsigned last)
{
    for (unsigned i = first; i <= last; i++) {
        world.model->servers[model_find_server(world.model, world_server_name(i))]
            .consumers_mono_ns = 0;
    }
}

static void a_server_that_never_listed_its_consumers_is_named(void **state)
{
    (void)state;
    forget_lists(1, 1);
    plan_failover();
    expect("not-sampled", "NOT CHECKED", "its consumers on rg1-n2 were not sampled");
    assert_null(find(NULL));
}

static void consumers_that_were_counted_and_not_sampled_are_a_warning(void **state)
{
    (void)state;
    struct event event = world_stream("APP", "AGENTESE", 0, 1050);
    event.u.stream.consumers = 3;
    world_post(&world, &event);
    forget_lists(0, 2);
    plan_failover();
    expect("not-sampled", "WARN", "its consumers were not sampled");
}

static void pass_rounds(unsigned servers)
{
    for (unsigned round = 0; round < 4; round++) {
        for (unsigned second = 0; second < 10; second++) {
            plan_world_second();
        }
        for (unsigned i = 0; i < servers; i++) {
            post_list(i, NULL);
        }
    }
}

static void a_consumer_with_one_replica_is_kept_while_any_server_is_silent(void **state)
{
    (void)state;
    struct kept_consumer row;
    plan_world_consumer("alone", 5, 5, "{\"durable_name\":\"alone\",\"num_replicas\":1}");
    pass_rounds(2);
    assert_int_equal(view_kept_consumers(world.model), 1);
    view_kept_consumer(world.model, 0, &row);
    assert_string_equal(row.consumer, "alone");
    pass_rounds(3);
    assert_int_equal(view_kept_consumers(world.model), 0);
}

static void plan_with_features(const char *version, const char *level)
{
    char config[512];
    (void)plan_world_end(NULL);
    plan_world_begin(version, 7);
    guard_id = "G57";
    (void)snprintf(config, sizeof(config),
                   "{\"name\":\"AGENTESE\",\"subjects\":[\"agentese.>\"],\"allow_msg_ttl\":true,"
                   "\"allow_atomic\":true,\"allow_msg_counter\":false,\"compression\":\"s2\","
                   "\"metadata\":{\"_nats.req.level\":\"%s\"}}",
                   level);
    plan_world_config("AGENTESE", "rg1-n1", NULL, "agentese.>", config);
    plan_world_consumer("resting", 5, 5,
                        "{\"durable_name\":\"resting\",\"pause_until\":\"2200-01-01T00:00:00Z\"}");
    plan_world_consumer("rested", 5, 5,
                        "{\"durable_name\":\"rested\",\"pause_until\":\"2001-01-01T00:00:00Z\","
                        "\"metadata\":{\"_nats.req.level\":\"1\"}}");
    plan_world_consumer("single", 5, 5,
                        "{\"durable_name\":\"single\",\"priority_policy\":\"pinned_client\"}");
    plan_failover();
}

static void features_that_the_standby_lacks_are_named(void **state)
{
    (void)state;
    plan_with_features("2.10.27", "2");
    expect("ttl", "WARN", "the stream would lose per-message TTLs (allow_msg_ttl)");
    expect("atomic", "WARN", "needs nats-server 2.12.0 or later");
    expect("pause", "WARN", ": consumer resting would lose a pause");
    expect("pinning", "WARN", "consumer single");
    assert_null(find("compression"));
    assert_null(find("counters"));
    assert_null(find("level"));
    assert_null(find("consumer-level"));
}

static void the_api_level_reveals_an_unknown_feature(void **state)
{
    (void)state;
    plan_with_features("2.15.2", "99");
    expect("level", "WARN", "_nats.req.level");
    assert_null(find("ttl"));
}

static void a_standby_with_every_feature_is_go(void **state)
{
    (void)state;
    plan_with_features("2.12.0", "2");
    expect(NULL, "GO", "has every feature");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_adapted_consumer_needs_no_waiver),
        TEST(every_reason_has_its_finding_and_the_others_are_planned),
        TEST(features_that_the_standby_lacks_are_named),
        TEST(the_api_level_reveals_an_unknown_feature),
        TEST(a_standby_with_every_feature_is_go),
        TEST(a_named_consumer_is_created_without_becoming_durable),
        TEST(a_switchover_refuses_a_stream_whose_consumer_would_be_lost),
        TEST(a_server_that_never_listed_its_consumers_is_named),
        TEST(consumers_that_were_counted_and_not_sampled_are_a_warning),
        TEST(a_consumer_with_one_replica_is_kept_while_any_server_is_silent),
        TEST(without_names_kept_an_ephemeral_consumer_is_only_named),
        TEST(the_ephemeral_consumer_that_was_last_in_use_gets_the_slot),
        TEST(the_age_of_the_positions_ends_at_the_outage),
        TEST(the_repeats_include_what_a_held_floor_brings_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
