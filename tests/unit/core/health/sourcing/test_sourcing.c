/*
 * test_sourcing.c - the lag of sources, and the range of messages that have not arrived.
 *
 * WEST in rg2 sources EAST in rg1 and the other way round. The test plays the servers, and so knows the truth.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/health/sourcing/sourcing.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/health/fate.h"
#include "farshore/core/views/view_sourcing.h"
#include "farshore/core/views/view_topology.h"
#include "support/core/world.h"

#define EAST_CONFIG "{\"subjects\":[\"v.east.>\"],\"sources\":[{\"name\":\"WEST\"}]}"
#define WEST_CONFIG "{\"subjects\":[\"v.west.>\"],\"sources\":[{\"name\":\"EAST\"}]}"

static struct world world;
static struct {
    const char *filter, *west_config;
    uint64_t stored, arrived; /* of EAST's messages */
    int64_t created_ns, lag, active_ns;
    bool is_dead, is_removed;
} play;

static void put_config(const char *stream, unsigned server, const char *sources, const char *raw)
{
    world_post(&world,
               &(struct event){
                   .type = EVT_STREAM_CONFIG,
                   .u.stream_config = {.server = world_server_name(server),
                                       .cluster = world_region_name(server),
                                       .account = "APP",
                                       .stream = stream,
                                       .sources = sources,
                                       .subjects = strcmp(stream, "WEST") == 0 ? "v.west.>" : NULL,
                                       .raw = raw}});
}

static void put_source(const char *stream, const char *origin, const char *filter, int64_t lag,
                       int64_t active_ns)
{
    world_post(&world, &(struct event){.type = EVT_SOURCE,
                                       .u.source = {.account = "APP",
                                                    .stream = stream,
                                                    .origin = origin,
                                                    .filter = filter,
                                                    .lag = lag,
                                                    .active_ns = active_ns}});
}

static void report(void)
{
    world_second(&world);
    if (!play.is_dead) {
        struct event east = world_stream("APP", "EAST", 0, play.stored);
        east.u.stream.created_ns = play.created_ns;
        world_post(&world, &east);
        put_source("EAST", "WEST", "v.west.>", 0, 0);
        put_config("EAST", 0, "WEST", EAST_CONFIG);
    }
    struct event west = world_stream("APP", "WEST", 3, play.arrived);
    world_post(&world, &west);
    if (!play.is_removed) {
        put_source("WEST", "EAST", play.filter, play.lag, play.active_ns);
    }
    put_config("WEST", 3, "EAST", play.west_config);
}

/* A second in which EAST stores `writes`, and the link carries up to `capacity`; below 0 it is cut. */
static void second(uint64_t writes, int64_t capacity)
{
    uint64_t sendable = play.stored - play.arrived; /* a message takes a second to arrive */
    if (capacity < 0) {
        play.active_ns += NS_PER_S;
    } else {
        uint64_t sent = sendable < (uint64_t)capacity ? sendable : (uint64_t)capacity;
        play.arrived += sent;
        play.active_ns = 200 * WORLD_MS;
        play.lag = sendable - sent > 0 ? (int64_t)(sendable - sent) - 1 : 0;
    }
    play.stored += writes;
    report();
}

static void seconds(unsigned count, uint64_t writes, int64_t capacity)
{
    while (count-- > 0) {
        second(writes, capacity);
    }
}

static void begin(const char *filter)
{
    memset(&play, 0, sizeof(play));
    play.filter = filter;
    play.west_config = WEST_CONFIG;
    play.created_ns = 77;
    play.stored = play.arrived = 100000;
    world_begin(&world, 7);
}

static void kill_east(void)
{
    play.is_dead = true;
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    seconds(8, 0, -1);
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static struct source_view west_source(void)
{
    struct source_view view;
    view_source(world.model, 0, &view);
    assert_string_equal(view.origin, "EAST");
    return view;
}

static const struct stream_row *stream_of(const char *name)
{
    return &world.model->streams[model_find_stream(world.model, "APP", name)];
}

static struct loss_view loss_of_east(void)
{
    struct loss_view loss;
    assert_true(sourcing_loss(world.model, stream_of("EAST"), model_find_region(world.model, "rg2"),
                              &loss));
    return loss;
}

static struct stream_fate fate_of(const char *name)
{
    const struct fate_options options = {.from = "rg1", .to = "rg2"};
    struct stream_fate fate;
    assert_true(
        stream_fate(world.model, model_find_stream(world.model, "APP", name), &options, &fate));
    return fate;
}

static void streams_that_source_one_another_are_virtual(void **state)
{
    struct loss_view loss;
    (void)state;
    begin("v.east.>");
    seconds(8, 0, 100);
    assert_int_equal(view_topology(world.model), TOPOLOGY_VIRTUAL_STREAMS);
    assert_int_equal(west_source().state, MIRROR_CAUGHT_UP);
    assert_int_equal(west_source().lag_msgs.trust, TRUST_OK);
    assert_true(loss_of_east().is_known && loss_of_east().low == 0 && loss_of_east().high < 10);
    assert_false(sourcing_loss(world.model, stream_of("EAST"),
                               model_find_region(world.model, "rg3"), &loss));
    struct event state_of_mirror = world_stream("APP", "COPY", 3, 1),
                 mirror = world_mirror("APP", "COPY", "EAST", 0);
    world_post(&world, &state_of_mirror);
    world_post(&world, &mirror);
    assert_int_equal(view_topology(world.model), TOPOLOGY_SUPER_CLUSTER);
}

static void a_frozen_lag_is_stale_and_hides_no_loss(void **state)
{
    (void)state;
    begin(NULL);
    seconds(8, 0, 100);
    seconds(3, 0, -1);
    seconds(3, 10, -1);
    assert_int_equal(west_source().state, MIRROR_STALLED);
    assert_int_equal(west_source().server_lag.number, 0);
    assert_int_equal(west_source().lag_msgs.number, 30);
    assert_int_equal(west_source().lag_msgs.trust, TRUST_STALE);
    kill_east();
    assert_int_equal(west_source().state, MIRROR_LAST_KNOWN);
    assert_int_equal(west_source().lag_msgs.trust, TRUST_LAST_KNOWN);
    assert_int_equal(loss_of_east().low, 30);
    assert_in_range(loss_of_east().high, 30, 200);
    assert_int_equal(loss_of_east().may_grow_per_s, 10); /* no reset proves that it died */
}

static void a_lasting_lag_is_behind(void **state)
{
    (void)state;
    begin(NULL);
    seconds(6, 50, 10);
    assert_int_equal(west_source().state, MIRROR_BEHIND);
    assert_true(west_source().behind_ns.number >= 3 * NS_PER_S);
}

static void the_old_lag_after_a_reconnect_proves_nothing(void **state)
{
    (void)state;
    begin(NULL);
    seconds(8, 0, 100);
    seconds(5, 1000, -1);
    seconds(70, 0, -1);
    play.active_ns = 0; /* the consumer was just created, and has delivered nothing yet */
    report();
    kill_east();
    assert_true(loss_of_east().is_known && loss_of_east().high >= 5000);
}

static void a_filter_or_a_start_that_leaves_messages_out_is_partial(void **state)
{
    (void)state;
    begin("v.east.orders.>");
    seconds(8, 0, 100);
    assert_true(loss_of_east().is_partial && !loss_of_east().is_known);
    assert_int_equal(fate_of("EAST").reasons, 1u << FATE_VIRTUAL | 1u << FATE_SOURCE_PARTIAL);
    assert_int_equal(fate_of("EAST").level, FATE_LOSS);
    world_end(&world);
    begin(NULL);
    play.west_config = "{\"sources\":[{\"name\":\"EAST\",\"opt_start_seq\":500}]}";
    seconds(8, 0, 100);
    assert_true(loss_of_east().is_partial && !loss_of_east().is_known);
    assert_int_equal(fate_of("EAST").reasons, 1u << FATE_VIRTUAL | 1u << FATE_SOURCE_PARTIAL);
    assert_int_equal(fate_of("EAST").level, FATE_LOSS);
}

static void a_recreated_origin_may_be_missing_entirely(void **state)
{
    (void)state;
    begin(NULL);
    seconds(8, 0, 100);
    play.created_ns = world.at_ns;
    play.stored = play.arrived = 40;
    seconds(8, 0, 100);
    assert_true(west_source().is_origin_replaced);
    assert_true(loss_of_east().is_known && loss_of_east().high >= 40);
    assert_int_equal(fate_of("EAST").reasons, 1u << FATE_VIRTUAL | 1u << FATE_SOURCE_SKIPS);
}

static void a_removed_source_is_forgotten(void **state)
{
    (void)state;
    begin(NULL);
    seconds(3, 0, 100);
    assert_int_equal(view_sources(world.model), 2);
    play.is_removed = true;
    seconds(6, 0, 100);
    assert_int_equal(view_sources(world.model), 1);
    assert_false(sourcing_is_virtual(world.model));
}

static void a_read_stream_holds_nothing_of_its_own(void **state)
{
    (void)state;
    begin(NULL);
    seconds(3, 0, 100);
    uint32_t west = model_find_region(world.model, "rg2");
    struct event read = world_stream("APP", "READ", 0, 5), lone = world_stream("APP", "LONE", 0, 5);
    world_post(&world, &read);
    world_post(&world, &lone);
    put_config("READ", 0, "EAST WEST", "{\"sources\":[{\"name\":\"EAST\"},{\"name\":\"WEST\"}]}");
    put_source("READ", "EAST", NULL, 0, 0);
    put_source("READ", "WEST", NULL, 0, 0);
    assert_true(sourcing_is_derived(world.model, stream_of("READ"), west));
    assert_false(sourcing_is_derived(world.model, stream_of("EAST"), west));
    assert_int_equal(fate_of("READ").reasons, 1u << FATE_DERIVED);
    assert_true(fate_of("READ").loss.is_known && fate_of("READ").loss.high == 0);
    put_source("READ", "LONE", NULL, 0, 0);
    assert_int_not_equal(fate_of("READ").action, FATE_SOURCED);
    assert_false(sourcing_is_derived(world.model, stream_of("READ"), west));
}

static void sourcing_is_a_warning_only_beside_mirrors(void **state)
{
    (void)state;
    begin(NULL);
    seconds(8, 0, 100);
    assert_int_equal(fate_of("EAST").action, FATE_SOURCED);
    assert_int_equal(fate_of("EAST").level, FATE_NOTE);
    struct event copy = world_stream("APP", "COPY", 3, 1),
                 other = world_stream("APP", "OTHER", 0, 1),
                 mirror = world_mirror("APP", "COPY", "OTHER", 0);
    world_post(&world, &other);
    world_post(&world, &copy);
    world_post(&world, &mirror);
    assert_int_equal(fate_of("EAST").reasons, 1u << FATE_ONLY_SOURCED);
    assert_int_equal(fate_of("EAST").level, FATE_LOSS);
    assert_true(fate_of("EAST").loss.is_known);
}

static void a_failover_changes_no_stream_and_states_the_loss(void **state)
{
    static const struct plan_facts facts;
    struct plan_request request = {
        .verb = VERB_FAILOVER, .from = "rg1", .to = "rg2", .keeps_names = true};
    struct guard_report report;
    (void)state;
    begin(NULL);
    seconds(8, 0, 100);
    seconds(3, 0, -1);
    seconds(3, 10, -1);
    kill_east();
    struct plan *plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_null(plan->lack);
    assert_int_equal(plan->step_count, 1);
    assert_string_equal(plan->steps[0].id, "verify.WEST");
    assert_int_equal(plan->loss.low, 30);
    assert_int_equal(plan->loss.high, loss_of_east().high);
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    unsigned judged = 0;
    for (uint32_t i = 0; i < report.count; i++) {
        const struct guard_finding *row = &report.rows[i];
        assert_string_not_equal(row->id, "G5");
        judged += strcmp(row->id, "G2") == 0 ? 1 : 0;
        judged += strcmp(row->id, "G4") == 0 && strstr(row->text, "30-") == row->text ? 1 : 0;
    }
    assert_int_equal(judged, 2);
    guard_report_end(&report);
    plan_destroy(plan);
    request.streams = (const char *const[]){"EAST"};
    request.stream_count = 1;
    plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_non_null(strstr(plan->lack, "only flips DNS"));
    plan_destroy(plan);
}

static void take_over(void *context, const struct event *event)
{
    struct event copy = *event;
    (void)context;
    assert_true(hand_over_age(&copy, NS_PER_S));
    world_post(&world, &copy);
}

static void a_new_process_gets_the_range_from_the_observer(void **state)
{
    (void)state;
    begin("v.east.>");
    seconds(8, 0, 100);
    seconds(3, 10, -1);
    struct world observer = world;
    world_begin(&world, 7);
    kill_east();
    assert_int_equal(view_topology(world.model), TOPOLOGY_SUPER_CLUSTER);
    hand_over_emit(observer.model, HAND_OVER_STREAMS, &(struct event_sink){NULL, take_over});
    seconds(6, 0, -1);
    assert_int_equal(view_topology(world.model), TOPOLOGY_VIRTUAL_STREAMS);
    assert_true(loss_of_east().is_known);
    assert_in_range(loss_of_east().high, 30, 1000);
    world_end(&observer);
}

static void a_new_process_learns_how_long_a_source_has_been_behind(void **state)
{
    (void)state;
    begin(NULL);
    seconds(1, 50, 0);
    seconds(40, 0, 0);
    struct world observer = world;
    world_begin(&world, 7);
    seconds(2, 0, 0);
    assert_true(west_source().behind_ns.number < 5 * NS_PER_S);
    hand_over_emit(observer.model, HAND_OVER_STREAMS, &(struct event_sink){NULL, take_over});
    seconds(1, 0, 0);
    assert_in_range(west_source().behind_ns.number, 38 * NS_PER_S, 45 * NS_PER_S);
    world_end(&observer);
}

static uint64_t next_random(uint64_t *seed, uint64_t below)
{
    *seed = *seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return (*seed >> 33) % below;
}

static void assert_contains_truth(uint64_t round)
{
    const struct loss_view loss = loss_of_east();
    int64_t truth = (int64_t)(play.stored - play.arrived);
    if (loss.low > truth || (loss.is_known && loss.high < truth)) {
        fail_msg("round %d: %lld is not in %lld..%lld", (int)round, (long long)truth,
                 (long long)loss.low, (long long)loss.high);
    }
}

static void the_range_contains_the_truth(void **state)
{
    unsigned known = 0, with_low = 0;
    (void)state;
    for (uint64_t round = 0; round < 200; round++) {
        uint64_t seed = round;
        begin(round % 2 == 0 ? NULL : "v.east.>");
        for (uint64_t phases = 1 + next_random(&seed, 6); phases > 0; phases--) {
            const int64_t capacities[] = {-1, 5, 60, 100000};
            uint64_t writes = next_random(&seed, 3) * next_random(&seed, 100);
            int64_t capacity = capacities[next_random(&seed, 4)];
            for (uint64_t left = 1 + next_random(&seed, 8); left > 0; left--) {
                second(writes, capacity);
                assert_contains_truth(round);
            }
        }
        kill_east();
        assert_contains_truth(round);
        known += loss_of_east().is_known ? 1 : 0;
        with_low += loss_of_east().low > 0 ? 1 : 0;
        world_end(&world);
    }
    assert_true(known > 180 && with_low > 30);
}

static void a_tail_mirror_is_not_listed_among_the_sources(void **state)
{
    (void)state;
    begin(NULL);
    size_t before = view_sources(world.model);
    put_source("FARSHORE_TAIL_EAST", "EAST", NULL, 0, 0);
    assert_int_equal(view_sources(world.model), before);
    put_source("OTHER", "EAST", NULL, 0, 0);
    assert_int_equal(view_sources(world.model), before + 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(streams_that_source_one_another_are_virtual, end),
        cmocka_unit_test_teardown(a_frozen_lag_is_stale_and_hides_no_loss, end),
        cmocka_unit_test_teardown(a_tail_mirror_is_not_listed_among_the_sources, end),
        cmocka_unit_test_teardown(a_lasting_lag_is_behind, end),
        cmocka_unit_test_teardown(the_old_lag_after_a_reconnect_proves_nothing, end),
        cmocka_unit_test_teardown(a_filter_or_a_start_that_leaves_messages_out_is_partial, end),
        cmocka_unit_test_teardown(a_recreated_origin_may_be_missing_entirely, end),
        cmocka_unit_test_teardown(a_removed_source_is_forgotten, end),
        cmocka_unit_test_teardown(a_read_stream_holds_nothing_of_its_own, end),
        cmocka_unit_test_teardown(a_new_process_gets_the_range_from_the_observer, end),
        cmocka_unit_test_teardown(sourcing_is_a_warning_only_beside_mirrors, end),
        cmocka_unit_test_teardown(a_failover_changes_no_stream_and_states_the_loss, end),
        cmocka_unit_test_teardown(a_new_process_learns_how_long_a_source_has_been_behind, end),
        cmocka_unit_test(the_range_contains_the_truth),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
