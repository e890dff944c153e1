/*
 * test_plan_evacuate.c - which origins an evacuation drains, and when silent replicas count as dead.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/health/origin_quorum.h"
#include "core/plan/plan_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/guards/guard.h"
#include "support/core/plan_world.h"

#define CONFIG(name, subject)                                                                      \
    "{\"name\":\"" name "\",\"subjects\":[\"" subject "\"],\"retention\":\"limits\","              \
    "\"num_replicas\":3,\"duplicate_window\":120000000000}"

static struct plan *plan;
static struct guard_report report;
static struct plan_facts facts;

static void pass(unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        plan_world_second();
    }
}

static int begin(void **state)
{
    (void)state;
    facts = plan_world_told;
    plan_world_begin("2.15.2", 6);
    plan_world_config("AGENTESE", "rg1-n1", NULL, "agentese.>", CONFIG("AGENTESE", "agentese.>"));
    plan_world_config("EVENTS", "rg1-n1", NULL, "events.*", CONFIG("EVENTS", "events.*"));
    return 0;
}

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    guard_report_end(&report);
    return plan_world_end(state);
}

/* `empty` is the value of --create-empty, or NULL. */
static void try_plan(enum plan_verb verb, const char *empty)
{
    const struct plan_request request = {.verb = verb,
                                         .keeps_names = true,
                                         .max_sequence_gap = 1000000,
                                         .empties = &empty,
                                         .empty_count = empty != NULL ? 1 : 0};
    plan_destroy(plan);
    guard_report_end(&report);
    plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_false(plan->has_failed);
    if (plan->lack == NULL) {
        guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    }
}

static void make(enum plan_verb verb)
{
    try_plan(verb, NULL);
    assert_null(plan->lack);
}

static const struct guard_finding *finding(const char *id)
{
    for (uint32_t i = 0; i < report.count; i++) {
        if (strcmp(report.rows[i].id, id) == 0) {
            return &report.rows[i];
        }
    }
    return NULL;
}

static void expect(const char *id, enum guard_state state, const char *words)
{
    const struct guard_finding *row = finding(id);
    if (row == NULL || row->state != state || strstr(row->text, words) == NULL) {
        fail_msg("%s: %s", id, row != NULL ? row->text : "no finding");
    }
}

static bool has_step(const char *id)
{
    return plan_find_step(plan, id) != SIZE_MAX;
}

static void expect_order(const char *const *ids)
{
    for (size_t i = 1; ids[i] != NULL; i++) {
        if (!has_step(ids[i]) || plan_find_step(plan, ids[i - 1]) > plan_find_step(plan, ids[i])) {
            fail_msg("%s does not precede %s in %s", ids[i - 1], ids[i], plan_world_ids(plan));
        }
    }
}

static void lose_two_servers(unsigned seconds)
{
    world.is_alive[1] = world.is_alive[2] = false;
    for (unsigned i = 1; i <= seconds; i++) {
        world.unheard_ns[1] = world.unheard_ns[2] = i * NS_PER_S;
        plan_world_second();
    }
}

static void a_working_origin_is_drained_and_loses_nothing(void **state)
{
    (void)state;
    make(VERB_EVACUATE);
    expect_order(TEXT_PARTS("leader", "fence.AGENTESE", "drain-origin.AGENTESE", "promote.AGENTESE",
                            "fence.EVENTS", "keep", "close-pulls.EVENTS", "await-pulls.AGENTESE",
                            "erase.AGENTESE"));
    expect_order(TEXT_PARTS("mirror.AGENTESE", "wake-early.AGENTESE", "fence.AGENTESE_MIRROR"));
    assert_false(has_step("rescue") || has_step("announce") || has_step("newest.AGENTESE"));
    assert_int_equal(plan->loss.high, 0);
    assert_int_equal(plan->streams[0].naming.gap.sequences, 0);
    assert_true(has_step("carry.AGENTESE_MIRROR"));
    assert_null(finding("G1"));
    expect("G75", GUARD_GO, "no hold");
    expect("G33", GUARD_GO, "drained");
}

static void a_failover_still_refuses_a_living_region(void **state)
{
    (void)state;
    make(VERB_FAILOVER);
    expect("G1", GUARD_STOP, "rg1 is OK");
    assert_null(finding("G75"));
}

static void one_dead_server_needs_no_hold(void **state)
{
    (void)state;
    world.is_alive[2] = false;
    pass(8);
    make(VERB_EVACUATE);
    assert_true(plan->streams[0].naming.is_drained);
    expect("G75", GUARD_GO, "no hold");
}

static void a_silent_quorum_waits_for_the_hold(void **state)
{
    (void)state;
    world_settings(&world, NS_PER_S, 60 * NS_PER_S);
    lose_two_servers(20);
    make(VERB_EVACUATE);
    expect("G75", GUARD_STOP, "of the hold left: most replicas of 2 streams");
    facts.death_reason = "seen in the provider's console";
    make(VERB_EVACUATE);
    expect("G75", GUARD_GO, "may only be cut off");
    facts.death_reason = NULL;
    lose_two_servers(61);
    make(VERB_EVACUATE);
    expect("G75", GUARD_GO, "may only be cut off");
    expect_order(TEXT_PARTS("fence.AGENTESE", "quiesce.AGENTESE", "promote.AGENTESE"));
    assert_true(plan->loss.high > 0 && plan->streams[0].naming.gap.sequences > 0);
    assert_false(has_step("leader") || has_step("rescue"));
    world_post(&world, &(struct event){.type = EVT_GATEWAY,
                                       .u.gateway = {.server = "rg2-n2",
                                                     .cluster = "rg2",
                                                     .remote = "rg1",
                                                     .direction = GATEWAY_OUTBOUND,
                                                     .peer_id = "NUNSEEN"}});
    make(VERB_EVACUATE);
    expect("G75", GUARD_STOP, "still has a gateway");
}

static void an_outdated_replica_that_restarts_alone_does_not_lower_the_loss(void **state)
{
    struct event replica = world_stream("APP", "AGENTESE", 2, 900);
    (void)state;
    world.is_alive[0] = world.is_alive[1] = false;
    pass(20);
    world.run[2]++;
    replica.u.stream.is_sole = true;
    for (unsigned i = 0; i < 15; i++) {
        plan_world_second();
        world_post(&world, &replica);
        replica.u.stream.is_sole = replica.u.stream.is_leader = false;
        replica.u.stream.raft = "unknown:rg1-n3 unknown:? unknown:?";
    }
    make(VERB_EVACUATE);
    assert_true(has_step("quiesce.AGENTESE") && has_step("promote.AGENTESE"));
    assert_true(plan->streams[0].loss.is_known && plan->streams[0].loss.high >= 10);
}

static void a_cut_before_the_regions_death_still_counts_in_the_loss(void **)
{
    struct event replica = world_stream("APP", "AGENTESE", 2, 1050);
    replica.u.stream.is_sole = replica.u.stream.is_leader = false;
    replica.u.stream.raft = "unknown:rg1-n3 unknown:? unknown:?";
    world.is_alive[0] = world.is_alive[1] = false;
    for (unsigned i = 0; i < 30; i++) {
        plan_world_second();
        world_post(&world, &replica);
    }
    plan_world_kill(false);
    make(VERB_FAILOVER);
    const struct loss_view *loss = &plan->streams[0].loss;
    assert_true(loss->is_known);
    assert_in_range(loss->high - loss->in_silence, 30 * 10, 40 * 10); /* at 10 messages a second */
}

static void servers_that_the_meta_leader_hears_are_not_dead(void **state)
{
    (void)state;
    lose_two_servers(30);
    assert_int_equal(servers_hold_left_ns(world.model, 0, false), 0);
    world.unheard_ns[2] = 100 * WORLD_MS;
    world.is_alive[2] = true;
    world_meta(&world, (unsigned)world.leader);
    world.is_alive[2] = false;
    assert_true(servers_hold_left_ns(world.model, 0, false) > 0);
}

/* The withdrawal would flag it offline. */
static void a_running_server_is_never_announced(void **state)
{
    (void)state;
    lose_two_servers(30);
    make(VERB_EVACUATE);
    unsigned count = 0;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        if (step_kind_has(plan->steps[i].kind, STEP_ANNOUNCES)) {
            assert_null(strstr(plan->steps[i].title, "rg1-n1"));
            count++;
        }
    }
    assert_true(count > 0);
}

static void replicas_that_only_farshore_reaches_stop_the_run(void **state)
{
    (void)state;
    lose_two_servers(30);
    make(VERB_EVACUATE);
    world.is_alive[1] = world.is_alive[2] = true;
    pass(3);
    guard_report_end(&report);
    guard_evaluate_death(world.model, &facts, plan, plan_find_step(plan, "quiesce.AGENTESE"),
                         alloc_heap(), &report);
    expect("G75", GUARD_STOP, "their servers are running");
}

static void the_loss_is_unrecoverable_without_the_living_servers_watcher(void **state)
{
    (void)state;
    world.has_gate[0] = world.has_gate[1] = world.has_gate[2] = TRI_YES;
    pass(2);
    lose_two_servers(30);
    make(VERB_EVACUATE);
    expect("G33:AGENTESE", GUARD_WARN, "rg1-n1 has no working watcher");
    world_post(&world, &(struct event){.type = EVT_WATCHER,
                                       .u.watcher = {.server = "rg1-n1", .region = "rg1"}});
    make(VERB_EVACUATE);
    expect("G33", GUARD_GO, "the gates of rg1");
    const char *origin = plan_step_value(plan_world_step(plan, "erase.AGENTESE"), PLAN_ORIGIN);
    assert_true(json_is_true(json_span_text(origin), "needs_watchers"));
}

/* The mirrors of this world are always ten messages behind. */
static void the_plan_after_a_stalled_drain_states_only_that_loss(void **state)
{
    (void)state;
    plan_world_config("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>",
                      CONFIG("AGENTESE", "_FENCED.AGENTESE.>"));
    make(VERB_EVACUATE);
    assert_true(has_step("quiesce.AGENTESE") && has_step("drain-origin.EVENTS"));
    assert_true(plan->streams[0].loss.high >= 10);
    assert_int_equal(plan->streams[1].loss.high, 0);
}

static void the_plan_names_the_pull_consumers_whose_requests_cannot_be_dropped(void **state)
{
    (void)state;
    make(VERB_EVACUATE);
    expect("G77", GUARD_GO, "js_PullSubscribeAsync");
    expect("G77", GUARD_GO, "another account's import");
    assert_null(strstr(finding("G77")->text, "agents"));
    plan_world_config("AGENTESE", "rg1-n1", NULL, "agentese.>",
                      "{\"name\":\"AGENTESE\",\"subjects\":[\"agentese.>\"],\"num_replicas\":1}");
    make(VERB_EVACUATE);
    expect("G77", GUARD_GO, "AGENTESE has one replica");
    expect("G77", GUARD_GO, "agents");
    assert_true(finding("G77")->is_note);
}

static void a_source_is_deleted_after_the_promotion_of_what_sources_it(void **)
{
    struct event sourcing = {
        .type = EVT_STREAM_CONFIG,
        .u.stream_config = {.server = "rg1-n1",
                            .cluster = "rg1",
                            .account = "APP",
                            .stream = "EVENTS",
                            .subjects = "events.*",
                            .sources = "[{\"name\":\"AGENTESE\"}]",
                            .raw = "{\"name\":\"EVENTS\",\"subjects\":[\"events.*\"],"
                                   "\"sources\":[{\"name\":\"AGENTESE\"}]}"}};
    world_post(&world, &sourcing);
    make(VERB_EVACUATE);
    expect_order(TEXT_PARTS("promote.EVENTS", "await-sourcing.AGENTESE.EVENTS",
                            "await-pulls.AGENTESE", "erase.AGENTESE"));
    assert_null(strstr(plan_world_ids(plan), "await-sourcing.EVENTS"));
}

static void a_working_origin_whose_mirror_has_stalled_is_a_stop_with_its_loss(void **state)
{
    (void)state;
    struct event stalled = world_mirror("APP", "AGENTESE_MIRROR", "AGENTESE", 30 * NS_PER_S);
    make(VERB_EVACUATE);
    expect("G76", GUARD_GO, "caught up or advancing");
    pass(40);
    world_post(&world, &stalled);
    guard_report_end(&report); /* the earlier plan meets it before its fence */
    guard_evaluate(world.model, &facts, plan, plan_find_step(plan, "fence.AGENTESE"), alloc_heap(),
                   &report);
    expect("G76", GUARD_STOP, "so it is not fenced");
    make(VERB_EVACUATE);
    expect("G76:AGENTESE", GUARD_STOP, "has lost contact");
    assert_true(finding("G76:AGENTESE")->is_waivable);
    assert_true(has_step("quiesce.AGENTESE") && has_step("drain-origin.EVENTS"));
    assert_true(plan->streams[0].loss.high >= 10);
}

static void a_running_server_that_the_leader_does_not_hear_is_a_stop(void **)
{
    struct event origin = world_stream("APP", "AGENTESE", 0, 0);
    pass(40);
    make(VERB_EVACUATE);
    origin.u.stream.last_seq = plan_origin_of(world.model, &plan->streams[0])->last_seq;
    origin.u.stream.raft = "leader:rg1-n1 current:rg1-n2 silent:rg1-n3";
    world_post(&world, &origin);
    make(VERB_EVACUATE);
    expect("G76:AGENTESE", GUARD_STOP, "rg1-n3 is connected");
}

/* The world writes 10 messages a second. The third replica keeps reporting what it had at the cut. */
static void the_loss_of_a_silent_quorum_grows_while_its_region_responds(void **state)
{
    (void)state;
    struct event replica = world_stream("APP", "AGENTESE", 2, 5000);
    replica.u.stream.is_leader = false;
    replica.u.stream.raft = "unknown:rg1-n3 unknown:? unknown:?";
    make(VERB_EVACUATE);
    replica.u.stream.last_seq = plan_origin_of(world.model, &plan->streams[0])->last_seq;
    world.is_alive[0] = world.is_alive[1] = false;
    for (unsigned i = 0; i < 90; i++) {
        plan_world_second();
        world_post(&world, &replica);
    }
    make(VERB_EVACUATE);
    assert_in_range(plan->streams[0].loss.high, 900, 1000);
    assert_true(plan->streams[0].loss.may_grow_per_s > 0);
}

#define QUEUE(limits)                                                                              \
    "{\"name\":\"LOCAL\",\"subjects\":[\"local\"],\"retention\":\"workqueue\"," limits             \
    "\"num_replicas\":3}"
#define SMALL_QUEUE QUEUE("\"max_msgs\":60,\"discard\":\"new\",")

static void add_unmirrored(const char *config)
{
    struct event event = world_stream("APP", "LOCAL", 0, 500);
    world_post(&world, &(struct event){.type = EVT_SETTINGS,
                                       .u.settings = {.interval_ns = NS_PER_S,
                                                      .hold_ns = 60 * NS_PER_S,
                                                      .keeps_names = true}});
    world_post(&world, &event);
    plan_world_config("LOCAL", "rg1-n1", NULL, "local", config);
    for (unsigned i = 3; i < 6; i++) {
        world_post(&world, &(struct event){.type = EVT_STREAMS,
                                           .u.streams = {.server = world_server_name(i),
                                                         .cluster = "rg2",
                                                         .is_complete = true}});
    }
}

static void a_stream_without_a_mirror_stays_and_is_no_loss(void **state)
{
    (void)state;
    add_unmirrored(SMALL_QUEUE);
    make(VERB_EVACUATE);
    assert_int_equal(plan->stay_count, 1);
    assert_string_equal(plan->stays[0].stream, "LOCAL");
    assert_int_equal(plan->loss.high, 0);
    assert_false(has_step("fence.LOCAL"));
    try_plan(VERB_EVACUATE, "LOCAL");
    assert_non_null(plan->lack);
    assert_non_null(strstr(plan->lack, "still has a quorum in rg1"));
}

static void a_small_queue_without_a_quorum_is_created_empty_after_the_hold(void **state)
{
    (void)state;
    world.version = "2.14.3"; /* later servers give a queue a copy */
    world_round(&world);
    world.has_gate[0] = world.has_gate[1] = world.has_gate[2] = TRI_YES;
    pass(2);
    lose_two_servers(20);
    add_unmirrored(SMALL_QUEUE);
    make(VERB_EVACUATE);
    expect("G75", GUARD_STOP, "of the hold left: most replicas of 3 streams");
    expect("G54:LOCAL", GUARD_WARN, "cannot be recovered"); /* rg1-n1 has no watcher */
    world_post(&world, &(struct event){.type = EVT_WATCHER,
                                       .u.watcher = {.server = "rg1-n1", .region = "rg1"}});
    make(VERB_EVACUATE);
    expect("G54:LOCAL", GUARD_GO, "the gates set them aside");
    expect_order(TEXT_PARTS("fence.LOCAL", "quiesce.LOCAL", "empty-trial.LOCAL",
                            "await-pulls.LOCAL", "empty-erase.LOCAL", "empty-open.LOCAL"));
    const char *origin = plan_step_value(plan_world_step(plan, "empty-erase.LOCAL"), PLAN_ORIGIN);
    assert_true(json_is_true(json_span_text(origin), "needs_watchers"));
}

static void another_stream_without_a_quorum_is_created_empty_on_request(void **state)
{
    (void)state;
    lose_two_servers(30);
    add_unmirrored(QUEUE(""));
    make(VERB_EVACUATE);
    assert_false(has_step("empty-erase.LOCAL"));
    expect("G4", GUARD_WARN, "messages would be lost, unless they were consumed");
    assert_non_null(strstr(finding("G4")->console_remedy, ":evacuate create-empty"));
    try_plan(VERB_EVACUATE, "LOCAL");
    assert_null(plan->lack);
    assert_true(has_step("empty-erase.LOCAL"));
}

static void a_silent_region_gets_the_guards_and_the_rescue_of_a_failover(void **state)
{
    (void)state;
    plan_world_kill(false);
    make(VERB_EVACUATE);
    expect("G1", GUARD_GO, "rg1 is DOWN");
    assert_true(has_step("rescue") && has_step("quiesce.AGENTESE"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_working_origin_is_drained_and_loses_nothing),
        TEST(a_failover_still_refuses_a_living_region),
        TEST(one_dead_server_needs_no_hold),
        TEST(a_silent_quorum_waits_for_the_hold),
        TEST(an_outdated_replica_that_restarts_alone_does_not_lower_the_loss),
        TEST(a_cut_before_the_regions_death_still_counts_in_the_loss),
        TEST(servers_that_the_meta_leader_hears_are_not_dead),
        TEST(a_running_server_is_never_announced),
        TEST(replicas_that_only_farshore_reaches_stop_the_run),
        TEST(the_loss_is_unrecoverable_without_the_living_servers_watcher),
        TEST(the_plan_after_a_stalled_drain_states_only_that_loss),
        TEST(a_source_is_deleted_after_the_promotion_of_what_sources_it),
        TEST(a_working_origin_whose_mirror_has_stalled_is_a_stop_with_its_loss),
        TEST(a_running_server_that_the_leader_does_not_hear_is_a_stop),
        TEST(the_loss_of_a_silent_quorum_grows_while_its_region_responds),
        TEST(the_plan_names_the_pull_consumers_whose_requests_cannot_be_dropped),
        TEST(a_stream_without_a_mirror_stays_and_is_no_loss),
        TEST(a_small_queue_without_a_quorum_is_created_empty_after_the_hold),
        TEST(another_stream_without_a_quorum_is_created_empty_on_request),
        TEST(a_silent_region_gets_the_guards_and_the_rescue_of_a_failover),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
