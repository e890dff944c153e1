/*
 * test_agreement.c - when a new process may stop observing, and each reason why it may not.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/core/events/event_codec.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/views/agreement.h"
#include "support/core/plan_world.h"

#define MIRROR_OF(origin) "{\"name\":\"" origin "_MIRROR\",\"mirror\":{\"name\":\"" origin "\"}}"

static struct strbuf saved; /* the observer's state, as lines */
static struct agreement agreement;
static uint64_t origin_seq;

/* How the new process's first round differs from what the observer saved. */
struct round {
    int64_t age_ns; /* of the observer's state */
    bool has_no_observer, is_connecting, is_promoted, is_leaderless, has_no_consumers;
    unsigned unlisted; /* a server, counted from 1, that has not listed its streams */
};

static void save(void *context, const struct event *event)
{
    (void)context;
    event_encode(event, &saved);
    strbuf_put_char(&saved, '\n');
}

static void observer_saves(void)
{
    origin_seq = world.model->streams[model_find_stream(world.model, "APP", "EVENTS")].last_seq;
    strbuf_init(&saved, alloc_heap());
    save(NULL, &(struct event){.type = EVT_OBSERVER, .u.observer = {.host = "watch1"}});
    for (unsigned part = 0; part < HAND_OVER_PARTS; part++) {
        hand_over_emit(world.model, (enum hand_over_part)part, &(struct event_sink){NULL, save});
    }
}

static void post(struct event event)
{
    world_post(&world, &event);
    agreement_note(&agreement, world.model, &event);
}

static void start_process(const struct round *round)
{
    static struct event_texts texts;
    struct event event;
    world_pass(&world, round->age_ns);
    model_destroy(world.model);
    world.model = model_create(alloc_heap(), NULL);
    agreement = (struct agreement){0};
    world_settings(&world, NS_PER_S, 10 * NS_PER_S);
    for (unsigned i = 0; 3 * i < world.servers; i++) {
        post((struct event){
            .type = EVT_REGION,
            .u.region = {.region = world_region_name(3 * i), .role = (enum region_role)i}});
    }
    world_pass(&world, WORLD_MS);
    world_conn(&world, "rg2", CONN_UP);
    if (world.servers == WORLD_SERVERS) {
        world_conn(&world, "rg3", CONN_UP);
    }
    if (!round->is_connecting) {
        world_conn(&world, "rg1", world.is_alive[0] ? CONN_UP : CONN_LOST);
    }
    for (const char *line = saved.text, *end = NULL;
         !round->has_no_observer && (end = strchr(line, '\n')) != NULL; line = end + 1) {
        assert_int_equal(event_decode(line, (size_t)(end - line), &event, &texts, NULL), ST_OK);
        assert_true(hand_over_age(&event, round->age_ns));
        post(event);
    }
    post((struct event){.type = EVT_LOCK, .u.lock = {.state = LOCK_FREE, .age_ns = -1}});
    world_pass(&world, 10 * WORLD_MS);
    world_round(&world);
}

static void list_pair(const struct round *round, const char *origin, const char *mirror,
                      const char *mirror_config)
{
    struct event state = world_stream("APP", mirror, 3, origin_seq);
    state.u.stream.is_leader = !round->is_leaderless;
    post(state);
    if (round->is_promoted) {
        plan_world_config(mirror, "rg2-n1", NULL, "promoted", "{\"subjects\":[\"promoted\"]}");
    } else {
        plan_world_config(mirror, "rg2-n1", origin, NULL, mirror_config);
        post(world_mirror("APP", mirror, origin, world.is_alive[0] ? WORLD_MS : 20 * NS_PER_S));
    }
    if (world.is_alive[0]) {
        post(world_stream("APP", origin, 0, origin_seq));
        plan_world_config(origin, "rg1-n1", NULL, origin, "{\"subjects\":[\"s\"]}");
    }
}

static void list_servers(const struct round *round, unsigned begin, unsigned end)
{
    for (unsigned i = begin; i < end; i++) {
        if (world.is_alive[i] && round->unlisted != i + 1) {
            post((struct event){.type = EVT_STREAMS,
                                .u.streams = {.server = world_server_name(i),
                                              .cluster = world_region_name(i),
                                              .has_config = true,
                                              .is_complete = true,
                                              .has_consumers = !round->has_no_consumers}});
        }
    }
}

static enum agreement_gap gap_for(enum agreement_use use)
{
    world_tick(&world);
    return agreement_find_gap(&agreement, world.model, use);
}

static enum agreement_gap first_round(struct round round)
{
    start_process(&round);
    list_pair(&round, "AGENTESE", "AGENTESE_MIRROR", MIRROR_OF("AGENTESE"));
    list_pair(&round, "EVENTS", "EVENTS_MIRROR", MIRROR_OF("EVENTS"));
    list_servers(&round, 0, WORLD_SERVERS);
    return gap_for(AGREE_FOR_PLAN);
}

static int healthy(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    observer_saves();
    return 0;
}

static int outage(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    observer_saves();
    return 0;
}

static int end(void **state)
{
    strbuf_destroy(&saved);
    return plan_world_end(state);
}

static void sample_origins_again(void)
{
    world_pass(&world, NS_PER_S);
    world_round(&world);
    list_pair(&(struct round){0}, "AGENTESE", "AGENTESE_MIRROR", MIRROR_OF("AGENTESE"));
    list_pair(&(struct round){0}, "EVENTS", "EVENTS_MIRROR", MIRROR_OF("EVENTS"));
}

static void one_round_confirms_a_healthy_deployment_and_status_waits_for_rates(void **state)
{
    (void)state;
    assert_int_equal(first_round((struct round){.age_ns = 9 * NS_PER_S}), AGREE_GAP_NONE);
    assert_int_equal(gap_for(AGREE_FOR_STATUS), AGREE_GAP_REPORT);
    sample_origins_again();
    assert_int_equal(gap_for(AGREE_FOR_STATUS), AGREE_GAP_NONE);
}

static void one_round_confirms_an_outage_and_the_loss_has_a_range(void **state)
{
    (void)state;
    assert_int_equal(first_round((struct round){.age_ns = NS_PER_S}), AGREE_GAP_NONE);
    assert_true(world_mirror_view(&world, "APP", "EVENTS_MIRROR").loss.is_known);
}

static void without_an_observer_nothing_is_confirmed(void **state)
{
    (void)state;
    assert_int_equal(first_round((struct round){.has_no_observer = true}), AGREE_GAP_NO_OBSERVER);
}

static void ok_is_stale_once_the_observer_has_missed_a_save(void **state)
{
    (void)state;
    assert_int_equal(first_round((struct round){.age_ns = 13 * NS_PER_S}),
                     AGREE_GAP_STALE_OBSERVER);
}

static void down_is_stale_after_three_seconds(void **state)
{
    (void)state;
    assert_int_equal(first_round((struct round){.age_ns = 4 * NS_PER_S}), AGREE_GAP_STALE_OBSERVER);
}

static void a_running_hold_is_not_confirmed(void **state)
{
    (void)state;
    memset(world.is_alive, 0, 3 * sizeof(world.is_alive[0]));
    world_conn(&world, "rg1", CONN_LOST);
    for (unsigned i = 0; i < 5; i++) {
        plan_world_second();
    }
    strbuf_destroy(&saved);
    observer_saves();
    assert_int_equal(first_round((struct round){0}), AGREE_GAP_UNSETTLED);
}

static void a_region_that_has_just_come_back_contradicts_down(void **state)
{
    (void)state;
    world.is_alive[0] = true;
    assert_int_equal(first_round((struct round){0}), AGREE_GAP_VERDICT);
}

static void a_region_that_has_just_died_contradicts_ok(void **state)
{
    (void)state;
    memset(world.is_alive, 0, 3 * sizeof(world.is_alive[0]));
    assert_int_equal(first_round((struct round){0}), AGREE_GAP_REPLIES);
}

static void a_gateway_that_has_just_broken_contradicts_ok(void **state)
{
    (void)state;
    world.is_cut[1][0] = true;
    assert_int_equal(first_round((struct round){0}), AGREE_GAP_VERDICT);
}

static void a_connection_attempt_to_the_dead_region_must_fail_first(void **state)
{
    (void)state;
    assert_int_equal(first_round((struct round){.is_connecting = true}), AGREE_GAP_REPLIES);
    world_conn(&world, "rg1", CONN_LOST);
    assert_int_equal(gap_for(AGREE_FOR_PLAN), AGREE_GAP_NONE);
}

static void every_probe_must_end_and_a_response_contradicts_down(void **state)
{
    (void)state;
    assert_int_equal(first_round((struct round){0}), AGREE_GAP_NONE);
    post((struct event){.type = EVT_PROBE_CONFIG,
                        .u.probe_config = {.region = "rg1",
                                           .name = "api",
                                           .kind = PROBE_HTTP,
                                           .target = "http://192.0.2.1/",
                                           .interval_ns = NS_PER_S}});
    assert_int_equal(gap_for(AGREE_FOR_PLAN), AGREE_GAP_REPLIES);
    post((struct event){.type = EVT_PROBE,
                        .u.probe = {.region = "rg1", .name = "api", .result = PROBE_REFUSED}});
    assert_int_equal(gap_for(AGREE_FOR_PLAN), AGREE_GAP_NONE);
    post((struct event){.type = EVT_PROBE,
                        .u.probe = {.region = "rg1", .name = "api", .result = PROBE_OK}});
    assert_int_equal(gap_for(AGREE_FOR_PLAN), AGREE_GAP_VERDICT);
}

static void every_server_must_list_its_streams(void **state)
{
    (void)state;
    assert_int_equal(first_round((struct round){.unlisted = 6}), AGREE_GAP_REPLIES);
}

static void only_a_plan_waits_for_the_consumers(void **state)
{
    (void)state;
    assert_int_equal(first_round((struct round){.has_no_consumers = true}), AGREE_GAP_REPLIES);
    assert_int_equal(gap_for(AGREE_FOR_STATUS), AGREE_GAP_NONE);
}

static void a_meta_leader_must_respond(void **state)
{
    (void)state;
    world.leader = -1;
    assert_int_equal(first_round((struct round){0}), AGREE_GAP_META);
}

static void lose_one_of_two_regions(const char *version)
{
    plan_world_begin(version, 6);
    plan_world_kill(false);
    world.leader = -1;
    observer_saves();
}

static void a_plan_with_a_rescue_waits_for_no_meta_leader(void **state)
{
    (void)state;
    lose_one_of_two_regions("2.15.2");
    assert_int_equal(first_round((struct round){0}), AGREE_GAP_NONE);
    assert_int_equal(gap_for(AGREE_FOR_STATUS), AGREE_GAP_META);
    assert_int_equal(first_round((struct round){.is_connecting = true}), AGREE_GAP_REPLIES);
    world_conn(&world, "rg1", CONN_LOST);
    assert_int_equal(gap_for(AGREE_FOR_PLAN), AGREE_GAP_NONE);
    world.model->servers[model_find_server(world.model, "rg2-n2")].meta.is_rescued = true;
    assert_int_equal(gap_for(AGREE_FOR_PLAN), AGREE_GAP_META); /* a leader is about to be elected */
    world.is_alive[0] = true;
    assert_int_equal(first_round((struct round){0}), AGREE_GAP_VERDICT);
}

static void servers_without_a_rescue_are_observed_for_the_full_time(void **state)
{
    (void)state;
    lose_one_of_two_regions("2.12.15");
    assert_int_equal(first_round((struct round){0}), AGREE_GAP_META);
}

static void a_mirror_must_have_a_leader(void **state)
{
    (void)state;
    assert_int_equal(first_round((struct round){.is_leaderless = true}), AGREE_GAP_STREAMS);
}

static void a_promotion_that_the_observer_has_not_saved_is_noticed(void **state)
{
    (void)state;
    assert_int_equal(first_round((struct round){.is_promoted = true}), AGREE_GAP_STREAMS);
}

static void post_run(enum act_state state, int64_t age_ns)
{
    post((struct event){.type = EVT_RUN,
                        .u.run = {.run = "r", .verb = "fence", .state = state, .age_ns = age_ns}});
}

static void a_run_counts_until_the_observer_can_have_saved_its_result(void **state)
{
    (void)state;
    assert_int_equal(first_round((struct round){0}), AGREE_GAP_NONE);
    post_run(ACT_DONE, 2 * NS_PER_S);
    assert_int_equal(gap_for(AGREE_FOR_PLAN), AGREE_GAP_RECENT_RUN);
    assert_int_equal(first_round((struct round){0}), AGREE_GAP_NONE);
    post_run(ACT_DONE, 16 * NS_PER_S);
    assert_int_equal(gap_for(AGREE_FOR_PLAN), AGREE_GAP_NONE);
    post((struct event){.type = EVT_LOCK, .u.lock = {.state = LOCK_OTHERS, .run = "next"}});
    assert_int_equal(gap_for(AGREE_FOR_PLAN), AGREE_GAP_RECENT_RUN);
}

static void status_waits_until_a_missing_mirror_is_reported(void **state)
{
    (void)state;
    post(world_stream("APP", "SCRATCH", 0, 5));
    strbuf_destroy(&saved);
    observer_saves();
    assert_int_equal(first_round((struct round){.age_ns = NS_PER_S}), AGREE_GAP_STREAMS);
    sample_origins_again();
    post(world_stream("APP", "SCRATCH", 0, 5));
    assert_int_equal(gap_for(AGREE_FOR_PLAN), AGREE_GAP_NONE);
    assert_int_equal(gap_for(AGREE_FOR_STATUS), AGREE_GAP_REPORT);
    sample_origins_again();
    assert_int_equal(gap_for(AGREE_FOR_STATUS), AGREE_GAP_NONE);
}

static void the_mirrors_are_listed_before_their_origins(void **state)
{
    const struct round round = {0};
    (void)state;
    start_process(&round);
    assert_false(agreement_may_list(&agreement, world.model, 0));
    assert_true(agreement_may_list(&agreement, world.model, 1));
    list_servers(&round, 3, WORLD_SERVERS);
    assert_true(agreement_may_list(&agreement, world.model, 0));
}

static enum agreement_gap list_again(struct round round)
{
    world_pass(&world, 100 * WORLD_MS);
    world_round(&world);
    list_pair(&round, "AGENTESE", "AGENTESE_MIRROR", MIRROR_OF("AGENTESE"));
    list_pair(&round, "EVENTS", "EVENTS_MIRROR", MIRROR_OF("EVENTS"));
    list_servers(&round, 0, WORLD_SERVERS);
    return gap_for(AGREE_FOR_RECONCILE);
}

static void a_reconcile_needs_no_observer_but_two_lists_of_every_server(void **state)
{
    (void)state;
    (void)first_round((struct round){.has_no_observer = true, .unlisted = 2});
    assert_int_equal(agreement_lists_due(world.model), 1);
    assert_int_equal(list_again((struct round){0}), AGREE_GAP_REPLIES);
    assert_int_equal(agreement_lists_due(world.model), 2);
    assert_int_equal(list_again((struct round){0}), AGREE_GAP_NONE);
}

static void a_reconcile_waits_for_a_peer_that_it_has_never_seen(void **state)
{
    (void)state;
    world.is_alive[1] = false;
    (void)first_round((struct round){.has_no_observer = true});
    assert_int_not_equal(list_again((struct round){0}), AGREE_GAP_NONE);
}

static void a_reconcile_waits_for_the_leader_of_every_stream(void **state)
{
    (void)state;
    (void)first_round((struct round){.has_no_observer = true, .is_leaderless = true});
    assert_int_equal(list_again((struct round){.is_leaderless = true}), AGREE_GAP_STREAMS);
}

static void a_new_process_observes_a_partition_until_it_is_the_verdict(void **state)
{
    (void)state;
    for (unsigned other = 1; other < 3; other++) {
        world.is_cut[0][other] = world.is_cut[other][0] = true;
    }
    world.leader = -1;
    start_process(&(struct round){.has_no_observer = true});
    world_second(&world);
    assert_int_not_equal(world_region(&world, "rg1").verdict, VERDICT_PARTITION);
    while (agreement_is_confirming(world.model, AGREE_FOR_PLAN)) {
        world_second(&world);
    }
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_PARTITION);
}

static void status_observes_a_stream_without_a_mirror_until_it_counts(void **state)
{
    struct event unmirrored = world_stream("APP", "MAIL", 0, 5);
    struct coverage_view coverage;
    (void)state;
    (void)first_round((struct round){0});
    assert_false(agreement_is_confirming(world.model, AGREE_FOR_STATUS));
    unmirrored.u.stream.created_ns = world.at_ns - NS_PER_MINUTE;
    post(unmirrored);
    assert_false(agreement_is_confirming(world.model, AGREE_FOR_PLAN));
    while (agreement_is_confirming(world.model, AGREE_FOR_STATUS)) {
        sample_origins_again();
        post(unmirrored);
    }
    view_coverage(world.model, &coverage);
    assert_int_equal(coverage.bare, 1);
}

static void a_new_process_observes_a_living_origin_until_its_loss_is_known(void **state)
{
    (void)state;
    (void)first_round((struct round){.has_no_observer = true});
    assert_false(world_mirror_view(&world, "APP", "EVENTS_MIRROR").loss.is_known);
    assert_true(agreement_is_confirming(world.model, AGREE_FOR_PLAN));
    sample_origins_again();
    assert_true(world_mirror_view(&world, "APP", "EVENTS_MIRROR").loss.is_known);
    assert_false(agreement_is_confirming(world.model, AGREE_FOR_PLAN));
}

static void it_does_not_wait_for_the_rate_of_a_dead_origin(void **state)
{
    (void)state;
    (void)first_round((struct round){.has_no_observer = true});
    assert_false(agreement_is_confirming(world.model, AGREE_FOR_PLAN));
}

#define HEALTHY(test) cmocka_unit_test_setup_teardown(test, healthy, end)
#define OUTAGE(test) cmocka_unit_test_setup_teardown(test, outage, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        HEALTHY(one_round_confirms_a_healthy_deployment_and_status_waits_for_rates),
        HEALTHY(status_observes_a_stream_without_a_mirror_until_it_counts),
        HEALTHY(a_new_process_observes_a_partition_until_it_is_the_verdict),
        OUTAGE(one_round_confirms_an_outage_and_the_loss_has_a_range),
        HEALTHY(a_new_process_observes_a_living_origin_until_its_loss_is_known),
        OUTAGE(it_does_not_wait_for_the_rate_of_a_dead_origin),
        HEALTHY(without_an_observer_nothing_is_confirmed),
        HEALTHY(ok_is_stale_once_the_observer_has_missed_a_save),
        OUTAGE(down_is_stale_after_three_seconds),
        HEALTHY(a_running_hold_is_not_confirmed),
        OUTAGE(a_region_that_has_just_come_back_contradicts_down),
        HEALTHY(a_region_that_has_just_died_contradicts_ok),
        HEALTHY(a_gateway_that_has_just_broken_contradicts_ok),
        OUTAGE(a_connection_attempt_to_the_dead_region_must_fail_first),
        OUTAGE(every_probe_must_end_and_a_response_contradicts_down),
        OUTAGE(every_server_must_list_its_streams),
        OUTAGE(only_a_plan_waits_for_the_consumers),
        OUTAGE(a_meta_leader_must_respond),
        cmocka_unit_test_teardown(a_plan_with_a_rescue_waits_for_no_meta_leader, end),
        cmocka_unit_test_teardown(servers_without_a_rescue_are_observed_for_the_full_time, end),
        OUTAGE(a_mirror_must_have_a_leader),
        OUTAGE(a_promotion_that_the_observer_has_not_saved_is_noticed),
        OUTAGE(a_run_counts_until_the_observer_can_have_saved_its_result),
        HEALTHY(status_waits_until_a_missing_mirror_is_reported),
        HEALTHY(the_mirrors_are_listed_before_their_origins),
        HEALTHY(a_reconcile_needs_no_observer_but_two_lists_of_every_server),
        HEALTHY(a_reconcile_waits_for_a_peer_that_it_has_never_seen),
        HEALTHY(a_reconcile_waits_for_the_leader_of_every_stream),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
