/*
 * test_topology.c - the topology that the model recognises, and what the plan, the checks and the advice make of it.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/advice/advice.h"
#include "farshore/core/guards/readiness.h"
#include "farshore/core/plan/plan.h"
#include "farshore/core/views/view_stretch.h"
#include "farshore/core/views/view_topology.h"
#include "support/core/wired_world.h"
#include "support/core/world.h"

static void topology_is_unknown_until_a_gateway_is_reported(void **state)
{
    struct world world;
    (void)state;
    world_begin(&world, 7);
    assert_int_equal(view_topology(world.model), TOPOLOGY_UNKNOWN);
    world_seconds(&world, 2);
    assert_int_equal(view_topology(world.model), TOPOLOGY_SUPER_CLUSTER);
    world_end(&world);
}

static struct wired_world wired;

static int end(void **state)
{
    (void)state;
    world_end(&wired.world);
    return 0;
}

static const struct model *play(unsigned seconds)
{
    wired_begin(&wired);
    wired_seconds(&wired, seconds);
    return wired.world.model;
}

static const char *advice(void)
{
    static struct next_view step;
    view_next(wired.world.model, &step);
    return step.text;
}

/* The check's result; its evidence must contain the part. */
static enum ready_result checked(const char *id, const char *part)
{
    static struct ready_report report;
    static const struct ready_facts facts;
    enum ready_result result = READY_UNKNOWN;
    ready_evaluate(wired.world.model, &facts, alloc_heap(), &report);
    for (size_t i = 0; i < report.count; i++) {
        if (strcmp(report.checks[i].id, id) == 0) {
            assert_non_null(strstr(report.checks[i].evidence.text, part));
            result = report.checks[i].result;
        }
    }
    ready_report_end(&report);
    return result;
}

static struct stream_quorum_view quorum_of(const char *name)
{
    struct stream_quorum_view stream;
    for (uint32_t cursor = 0; view_stream_quorum(wired.world.model, &cursor, &stream);) {
        if (strcmp(stream.stream, name) == 0) {
            return stream;
        }
    }
    fail();
    return (struct stream_quorum_view){0};
}

static void leaf_nodes_refuse_every_verb_about_streams_and_the_check_says_why(void **state)
{
    static const struct plan_facts facts;
    (void)state;
    wired_leaf_pair(&wired);
    wired.streams[0] = (struct wired_stream){"APP", "ORDERS", 0, .last_seq = 5};
    wired.streams[1] =
        (struct wired_stream){"APP", "COPY", 2, "ORDERS", "$JS.hub.API", .last_seq = 5};
    const struct model *model = play(8);
    assert_string_equal(advice(), "nothing to do");
    wired_kill(&wired, "harbor");
    wired_seconds(&wired, 15);
    const char *cause = view_topology_refusal(model);
    assert_non_null(cause);
    for (enum plan_verb verb = 0; verb < VERBS; verb++) {
        struct plan *plan =
            plan_make(model, &facts, &(struct plan_request){.verb = verb}, alloc_heap());
        assert_non_null(plan);
        assert_int_equal(plan->lack != NULL && strcmp(plan->lack, cause) == 0,
                         verb != VERB_FLIP && !verb_has(verb, VERB_ONLY_KUBERNETES));
        plan_destroy(plan);
    }
    assert_int_equal(checked("regions", cause), READY_STOP);
    assert_string_equal(advice(),
                        "restore harbor: farshore cannot promote mirrors across JetStream domains");
}

static const struct model *play_gateways(const char *standby_domain, const char *arbiter_domain)
{
    wired =
        (struct wired_world){.has_gateways = true,
                             .servers = {{"e1", "east", "hub", .is_meta_leader = true},
                                         {"e2", "east", "hub", .is_meta_leader = false},
                                         {"w1", "west", standby_domain, .is_meta_leader = false},
                                         {"w2", "west", standby_domain, .is_meta_leader = false},
                                         {"a1", "north", arbiter_domain, .is_meta_leader = false}}};
    return play(8);
}

static void a_domain_for_each_cluster_is_named_and_only_dead_peers_cost_the_quorum(void **state)
{
    struct meta_view meta;
    struct quorum_advice quorum;
    (void)state;
    const struct model *model = play_gateways("west", "north");
    view_meta(model, &meta);
    view_quorum_advice(model, &quorum);
    assert_int_equal(meta.has_quorum, TRI_YES);
    assert_int_equal(meta.alive.number, 5);
    assert_int_equal(view_topology(model), TOPOLOGY_SUPER_CLUSTER);
    assert_string_equal(quorum.text, MIXED_DOMAINS_CAUSE ": " MIXED_DOMAINS_FIX);
    assert_int_equal(checked("regions", MIXED_DOMAINS_CAUSE), READY_STOP);
    assert_string_equal(advice(), MIXED_DOMAINS_FIX);
    wired_kill(&wired, "west");
    wired_kill(&wired, "north");
    wired_seconds(&wired, 8);
    view_meta(model, &meta);
    assert_int_equal(meta.has_quorum, TRI_NO);
    assert_null(view_topology_refusal(model));
}

static void an_arbiter_with_another_domain_is_named_but_refuses_no_plan(void **state)
{
    (void)state;
    const struct model *model = play_gateways("hub", "north");
    assert_true(view_has_mixed_domains(model));
    assert_null(view_topology_refusal(model));
}

static void a_cluster_without_a_domain_fits_any(void **state)
{
    (void)state;
    assert_false(view_has_mixed_domains(play_gateways("hub", NULL)));
}

static void begin_stretch(void)
{
    wired_stretch(&wired);
    wired.servers[3] = wired.servers[2];
    wired.servers[2] = (struct wired_server){.name = "w2", .region = "west"};
    wired.streams[0] = (struct wired_stream){"APP", "SPREAD", 1, .peers = "w1 e1 n1"};
    wired.streams[1] = (struct wired_stream){"APP", "HEAVY", 1, .peers = "w1 w2 e1"};
    wired.streams[2] = (struct wired_stream){"APP", "SOLO", 0, .peers = "e1"};
}

static void a_stream_survives_a_region_that_holds_a_minority_of_its_replicas(void **state)
{
    (void)state;
    begin_stretch();
    play(8);
    assert_int_equal(quorum_of("SPREAD").severity, SEV_OK);
    assert_int_equal(quorum_of("HEAVY").survives[0], TRI_YES);
    assert_int_equal(quorum_of("HEAVY").survives[1], TRI_NO);
    assert_int_equal(quorum_of("SOLO").survives[0], TRI_NO);
    assert_int_equal(quorum_of("SOLO").survives[1], TRI_YES);
    assert_int_equal(checked("coverage", "1 of 3 streams survive"), READY_WARN);
    assert_int_equal(checked("regions", "regions are OK"), READY_GO);
    assert_non_null(strstr(advice(), "would stop without"));
}

static void dead_replicas_count_for_the_size_of_a_quorum(void **state)
{
    (void)state;
    begin_stretch();
    play(8);
    wired_kill(&wired, "east");
    wired_seconds(&wired, 15);
    assert_int_equal(quorum_of("SPREAD").has_quorum, TRI_YES);
    assert_int_equal(quorum_of("SPREAD").survives[2], TRI_NO);
    assert_int_equal(quorum_of("SOLO").has_quorum, TRI_NO);
    assert_string_equal(advice(), "restore east: 1 of 3 known streams are without a quorum");
}

static void a_replica_that_never_answered_is_unknown_unless_the_meta_leader_misses_it(void **state)
{
    (void)state;
    begin_stretch();
    wired.servers[0].is_dead = true;
    wired.streams[1].peers = "w1 n1 ?";
    play(8);
    assert_int_equal(quorum_of("HEAVY").survives[1], TRI_UNKNOWN);
    assert_int_equal(quorum_of("SPREAD").survives[1], TRI_NO);
}

/* The only region dies, and the probes of its two ports get these results. */
static enum verdict verdict_by_ports(enum probe_result first, enum probe_result second)
{
    wired =
        (struct wired_world){.servers = {{.name = "a", .region = "main", .is_meta_leader = true}}};
    assert_int_equal(view_topology(play(8)), TOPOLOGY_SINGLE_CLUSTER);
    assert_int_equal(checked("regions", "no standby"), READY_STOP);
    wired_kill(&wired, "main");
    for (int i = 0; i < 30; i++) {
        struct evt_probe probe = {.name = i % 2 == 0 ? PORT_PROBE_PREFIX "a:4222"
                                                     : PORT_PROBE_PREFIX "b:4222",
                                  .region = "main",
                                  .result = i % 2 == 0 ? first : second};
        world_post(&wired.world, &(struct event){.type = EVT_PROBE, .u.probe = probe});
        wired_seconds(&wired, (unsigned)i % 2);
    }
    return world_region(&wired.world, "main").verdict;
}

static void a_single_cluster_is_down_when_every_port_refuses(void **state)
{
    (void)state;
    assert_int_equal(verdict_by_ports(PROBE_REFUSED, PROBE_REFUSED), VERDICT_DOWN);
    assert_string_equal(advice(), "restore main: there is no standby");
}

static void a_single_cluster_that_times_out_may_be_our_own_link(void **state)
{
    (void)state;
    assert_int_equal(verdict_by_ports(PROBE_REFUSED, PROBE_TIMEOUT), VERDICT_BLIND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(topology_is_unknown_until_a_gateway_is_reported),
        cmocka_unit_test_teardown(leaf_nodes_refuse_every_verb_about_streams_and_the_check_says_why,
                                  end),
        cmocka_unit_test_teardown(a_stream_survives_a_region_that_holds_a_minority_of_its_replicas,
                                  end),
        cmocka_unit_test_teardown(
            a_domain_for_each_cluster_is_named_and_only_dead_peers_cost_the_quorum, end),
        cmocka_unit_test_teardown(an_arbiter_with_another_domain_is_named_but_refuses_no_plan, end),
        cmocka_unit_test_teardown(a_cluster_without_a_domain_fits_any, end),
        cmocka_unit_test_teardown(dead_replicas_count_for_the_size_of_a_quorum, end),
        cmocka_unit_test_teardown(
            a_replica_that_never_answered_is_unknown_unless_the_meta_leader_misses_it, end),
        cmocka_unit_test_teardown(a_single_cluster_is_down_when_every_port_refuses, end),
        cmocka_unit_test_teardown(a_single_cluster_that_times_out_may_be_our_own_link, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
