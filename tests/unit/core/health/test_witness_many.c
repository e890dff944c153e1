/*
 * test_witness_many.c - as many witnesses as the limits allow, and answers that come a long way.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/health/witness.h"
#include "support/core/world.h"

static struct world world;

#define MANY 16

static void put_name(char out[8], char letter, unsigned number)
{
    out[0] = letter;
    out[1] = (char)('0' + number / 10);
    out[2] = (char)('0' + number % 10);
    out[3] = '\0';
}

/* One server of a region: it answers, and has a gateway to the first region. */
static void put_many_server(unsigned number, bool is_mirroring)
{
    char name[8];
    char region[8];
    char mirror[8];
    put_name(name, 's', number);
    put_name(region, 'r', number);
    put_name(mirror, 'm', number);
    struct event answer = {.type = EVT_SERVER};
    answer.u.server = (struct evt_server){.server = name,
                                          .id = name,
                                          .cluster = region,
                                          .version = "2.15.2",
                                          .via = region,
                                          .kind = ASK_STREAMS,
                                          .rtt_ns = WORLD_MS,
                                          .has_jetstream = true};
    world_post(&world, &answer);
    struct event stream = {.type = EVT_STREAM};
    stream.u.stream = (struct evt_stream){.server = name,
                                          .cluster = region,
                                          .account = "APP",
                                          .stream = is_mirroring ? mirror : "ORIGIN",
                                          .leader = name,
                                          .is_leader = true,
                                          .msgs = 10,
                                          .first_seq = 1,
                                          .last_seq = 10,
                                          .created_ns = 77};
    world_post(&world, &stream);
    if (is_mirroring) {
        struct event copy = {.type = EVT_MIRROR};
        copy.u.mirror = (struct evt_mirror){.server = name,
                                            .cluster = region,
                                            .account = "APP",
                                            .stream = mirror,
                                            .origin = "ORIGIN",
                                            .active_ns = 100 * WORLD_MS};
        world_post(&world, &copy);
        struct event write = {.type = EVT_WRITE};
        write.u.write = (struct evt_write){.via = region,
                                           .subject = "origin.farshore-probe",
                                           .result = WRITE_TAKEN,
                                           .stream = "ORIGIN",
                                           .rtt_ns = WORLD_MS};
        world_post(&world, &write);
    }
}

static void no_witness_is_lost_among_sixteen_regions(void **state)
{
    (void)state;
    char name[8];
    struct witness_view rows[WITNESSES_MOST];
    size_t seen = 0;
    world_begin(&world, 7);
    model_destroy(world.model);
    world.model = model_create(alloc_heap(), NULL);
    assert_non_null(world.model);
    for (unsigned i = 0; i < MANY; i++) {
        struct event region = {.type = EVT_REGION};
        put_name(name, 'r', i);
        region.u.region.region = name;
        region.u.region.role = i == 0 ? ROLE_PRIMARY : ROLE_STANDBY;
        world_post(&world, &region);
        world_conn(&world, name, CONN_UP);
    }
    for (unsigned i = 0; i < 2 * MANY; i++) {
        put_many_server(i % MANY, i % MANY > 0);
    }
    world_tick(&world);
    size_t count = view_witnesses(world.model, 0, rows);
    for (size_t i = 0; i < count; i++) {
        seen += strstr(rows[i].name, "r15") != NULL ? 1 : 0;
    }
    assert_int_equal(seen, 3); /* its gateway, its mirrors, its write probe */
    assert_true(count >= 2 + 3 * (MANY - 1));
    world_conn(&world, "r00", CONN_LOST); /* DEGRADED: written down with all that was said */
    struct transition_view last;
    assert_true(view_transition(world.model, view_transitions(world.model) - 1, &last));
    assert_string_equal(last.region, "r00");
    size_t told = 1;
    for (const char *at = strstr(last.inputs, "; W"); at != NULL; at = strstr(at + 1, "; W")) {
        told++;
    }
    const char *more = strstr(last.inputs, "; and ");
    size_t left_out = more != NULL ? strtoul(more + 6, NULL, 10) : 0;
    assert_int_equal(told + left_out, view_witnesses(world.model, 0, rows));
    world_end(&world);
}

/* A way of 0.8 s, asked four times a second: late answers are not silence. */
static void a_long_way_asked_often_is_heard(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_settings(&world, 250 * WORLD_MS, 10 * NS_PER_S);
    for (unsigned i = 0; i < 24; i++) {
        world_pass(&world, 250 * WORLD_MS);
        for (unsigned server = 0; server < 7; server++) {
            struct event event = {.type = EVT_SERVER};
            event.u.server = (struct evt_server){.server = world_server_name(server),
                                                 .id = world_server_name(server),
                                                 .cluster = world_region_name(server),
                                                 .version = "2.15.2",
                                                 .via = world_region_name(server),
                                                 .kind = ASK_STREAMS,
                                                 .rtt_ns = 800 * WORLD_MS,
                                                 .has_jetstream = true};
            world_post(&world, &event);
        }
        world_tick(&world);
    }
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_OK);
    world_end(&world);
}

/* What waited in queues is delivered before the first tick. */
static void a_stand_still_is_known_before_the_tick_that_ends_it(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_seconds(&world, 5);
    world_pass(&world, 30 * NS_PER_S);
    world_conn(&world, "rg1", CONN_LOST);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_BLIND);
    assert_int_equal(world_region(&world, "rg2").verdict, VERDICT_BLIND);
    assert_true(world_has_change(&world, "suspended for 30"));
    world_end(&world);
}

/* All gateways may have led to the one server that died; they reconnect after about a second. */
static void a_dead_server_with_all_gateways_is_no_partition(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_seconds(&world, 5);
    world.is_alive[0] = false;
    world.is_cut[1][0] = world.is_cut[2][0] = true;
    world_conn(&world, "rg1", CONN_LOST); /* ours led there, too */
    for (unsigned i = 0; i < 4; i++) {
        world_second(&world);
        assert_int_not_equal(world_region(&world, "rg1").verdict, VERDICT_PARTITION);
        world.is_cut[1][0] = world.is_cut[2][0] = i < 1; /* seen cut for one answer, then back */
        world_tick(&world);
        assert_int_not_equal(world_region(&world, "rg1").verdict, VERDICT_PARTITION);
        assert_int_equal(world_region(&world, "rg2").verdict, VERDICT_OK);
    }
    world_end(&world);
}

/* Ages leave a stand-still out: the connection would look a second old. */
static void a_connection_from_before_a_stand_still_is_no_life_after_it(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_second(&world);
    world_pass(&world, 10 * NS_PER_S);
    world_tick(&world);
    for (unsigned r = 0; r < 3; r++) {
        assert_int_equal(world_region(&world, world_region_name(r * 3)).verdict, VERDICT_BLIND);
    }
    world_second(&world);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_OK);
    world_end(&world);
}

/* The leader of a stream answers a write probe before it knows that it lost its quorum. */
static void a_lonely_leader_proves_no_quorum(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_seconds(&world, 3);
    struct event origin = world_stream("APP", "ORIGIN", 0, 10);
    world_post(&world, &origin);
    struct event copy = world_stream("APP", "COPY", 3, 10);
    world_post(&world, &copy);
    struct event mirror = world_mirror("APP", "COPY", "ORIGIN", 100 * WORLD_MS);
    world_post(&world, &mirror);
    struct event write = {.type = EVT_WRITE};
    write.u.write = (struct evt_write){.via = "rg1",
                                       .subject = "origin.farshore-probe",
                                       .result = WRITE_TAKEN,
                                       .stream = "ORIGIN",
                                       .rtt_ns = WORLD_MS};
    world.is_alive[1] = world.is_alive[2] = false;
    for (unsigned i = 0; i < 5; i++) {
        world_second(&world);
        world_post(&world, &write);
        world_tick(&world);
    }
    struct witness_view rows[WITNESSES_MOST];
    size_t count = view_witnesses(world.model, 0, rows);
    for (size_t i = 0; i < count; i++) {
        bool is_it = strcmp(rows[i].name, "writes rg1") == 0;
        assert_true(!is_it || rows[i].says == SAYS_SICK);
        assert_true(!is_it || strstr(rows[i].detail, "no quorum") != NULL);
    }
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DEGRADED);
    assert_non_null(strstr(world_region(&world, "rg1").reason, "quorum"));
    world_end(&world);
}

/* A new process, in which rg1's first two servers have not replied, but a stream names them. */
static void begin_with_one_server_of_three(void)
{
    world_begin(&world, 6);
    world.is_alive[0] = world.is_alive[1] = false;
    world.leader = -1;
    for (unsigned i = 0; i < 2; i++) {
        world_post(&world, &(struct event){.type = EVT_REPLICA,
                                           .u.replica = {.server = world_server_name(2),
                                                         .cluster = "rg1",
                                                         .peer = world_server_name(i)}});
    }
}

static void hand_over_server(unsigned server, int64_t age_ns)
{
    world_post(&world, &(struct event){.type = EVT_PAST_SERVER,
                                       .u.past_server = {.server = world_server_name(server),
                                                         .cluster = "rg1",
                                                         .age_ns = age_ns,
                                                         .push_age_ns = -1}});
}

static void expect_one_server_of_three(void)
{
    world_round(&world);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DEGRADED);
    assert_non_null(strstr(world_region(&world, "rg1").reason, "1/3 servers respond"));
    assert_int_equal(world_region(&world, "rg2").verdict, VERDICT_OK);
    world_end(&world);
}

static void a_new_process_counts_the_servers_that_the_observer_has_lost(void **state)
{
    (void)state;
    begin_with_one_server_of_three();
    hand_over_server(0, 30 * NS_PER_S);
    hand_over_server(1, 30 * NS_PER_S);
    hand_over_server(2, NS_PER_S);
    expect_one_server_of_three();
}

static void a_new_process_counts_the_servers_that_the_meta_leader_has_lost(void **state)
{
    const int64_t active_ns[] = {30 * NS_PER_S, 0 /* a leader that was elected since */};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        begin_with_one_server_of_three();
        world.leader = 3;
        for (unsigned server = 0; server < 6; server++) {
            world.unheard_ns[server] = world.is_alive[server] ? 100 * WORLD_MS : active_ns[i];
        }
        expect_one_server_of_three();
    }
}

static void replies_in_flight_do_not_degrade_a_region_with_an_old_handover(void **state)
{
    (void)state;
    begin_with_one_server_of_three();
    world.leader = 3;
    for (unsigned server = 0; server < 6; server++) {
        world.unheard_ns[server] = 100 * WORLD_MS;
    }
    for (unsigned server = 0; server < 3; server++) {
        hand_over_server(server, 60 * NS_PER_S);
    }
    world_round(&world);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_OK);
    world_end(&world);
}

static void expect_no_ok_until_one_server_of_three(void)
{
    for (int second = 0; second < 4; second++) {
        world_second(&world);
        assert_int_not_equal(world_region(&world, "rg1").verdict, VERDICT_OK);
    }
    expect_one_server_of_three();
}

static void a_region_is_not_ok_while_nothing_vouches_for_its_named_servers(void **state)
{
    (void)state;
    begin_with_one_server_of_three();
    expect_no_ok_until_one_server_of_three();
}

static void a_lone_server_is_not_the_whole_region_of_a_replicated_stream(void **state)
{
    struct event config = {.type = EVT_STREAM_CONFIG,
                           .u.stream_config = {.server = world_server_name(2),
                                               .cluster = "rg1",
                                               .account = "APP",
                                               .stream = "ORDERS",
                                               .replicas = 3,
                                               .raw = "{\"num_replicas\":3}"}};
    struct event report = world_stream("APP", "ORDERS", 2, 10);
    (void)state;
    world_begin(&world, 6);
    world.is_alive[0] = world.is_alive[1] = false;
    world.leader = -1;
    for (unsigned server = 2; server < 6; server++) {
        world_answer(&world, server, world_region_name(server));
        world_meta(&world, server);
    }
    world_post(&world, &report);
    world_post(&world, &config);
    expect_no_ok_until_one_server_of_three();
}

static void the_first_reply_does_not_stand_for_its_region(void **state)
{
    (void)state;
    world_begin(&world, 6);
    for (unsigned server = 0; server < 3; server++) {
        assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_UNKNOWN);
        world_answer(&world, server, "rg1");
        world_meta(&world, server);
        world_pass(&world, 10 * WORLD_MS);
    }
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_OK);
    assert_string_equal(world_region(&world, "rg1").reason, "3/3 servers respond");
    world_end(&world);
}

static void a_region_of_one_server_is_ok_once_no_other_has_replied(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_answer(&world, 6, "rg3");
    world_pass(&world, 300 * WORLD_MS);
    world_tick(&world);
    assert_int_equal(world_region(&world, "rg3").verdict, VERDICT_OK);
    world_end(&world);
}

static void a_reconnect_does_not_make_dead_servers_look_healthy(void **state)
{
    (void)state;
    world_begin(&world, 6);
    world_seconds(&world, 10);
    world_pass(&world, 100 * WORLD_MS);
    world.is_alive[0] = world.is_alive[1] = false;
    world_conn(&world, "rg1", CONN_LOST);
    world_tick(&world);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DEGRADED);
    world_pass(&world, 200 * WORLD_MS);
    world_conn(&world, "rg1", CONN_UP);
    expect_no_ok_until_one_server_of_three();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_witness_is_lost_among_sixteen_regions),
        cmocka_unit_test(a_long_way_asked_often_is_heard),
        cmocka_unit_test(a_stand_still_is_known_before_the_tick_that_ends_it),
        cmocka_unit_test(a_dead_server_with_all_gateways_is_no_partition),
        cmocka_unit_test(a_connection_from_before_a_stand_still_is_no_life_after_it),
        cmocka_unit_test(a_lonely_leader_proves_no_quorum),
        cmocka_unit_test(a_region_is_not_ok_while_nothing_vouches_for_its_named_servers),
        cmocka_unit_test(a_lone_server_is_not_the_whole_region_of_a_replicated_stream),
        cmocka_unit_test(the_first_reply_does_not_stand_for_its_region),
        cmocka_unit_test(a_region_of_one_server_is_ok_once_no_other_has_replied),
        cmocka_unit_test(a_reconnect_does_not_make_dead_servers_look_healthy),
        cmocka_unit_test(a_new_process_counts_the_servers_that_the_observer_has_lost),
        cmocka_unit_test(a_new_process_counts_the_servers_that_the_meta_leader_has_lost),
        cmocka_unit_test(replies_in_flight_do_not_degrade_a_region_with_an_old_handover),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
