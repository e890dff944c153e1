/*
 * test_witness_silence.c - what nobody says proves nothing: no death by one word, none by a lost
 * link of our own, and no life by an old one.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/health/witness.h"

#include "support/core/world.h"

static struct world world;

static enum verdict verdict_of(const char *name)
{
    return world_region(&world, name).verdict;
}

static void set_alive(unsigned region, bool is_alive)
{
    for (unsigned i = region * 3; i < region * 3 + 3 && i < world.servers; i++) {
        world.is_alive[i] = is_alive;
    }
}

static void put_probe(const char *name, const char *region, bool is_third_party,
                      enum probe_result result)
{
    struct event event = {.type = EVT_PROBE_CONFIG};
    event.u.probe_config = (struct evt_probe_config){.name = name,
                                                     .region = region,
                                                     .target = "http://192.0.2.1/",
                                                     .is_third_party = is_third_party,
                                                     .interval_ns = NS_PER_S};
    world_post(&world, &event);
    event = (struct event){.type = EVT_PROBE};
    event.u.probe = (struct evt_probe){.name = name, .region = region, .result = result};
    world_post(&world, &event);
}

static void configure(unsigned regions)
{
    static const char *const names[] = {"rg1", "rg2", "rg3"};
    static const enum region_role roles[] = {ROLE_PRIMARY, ROLE_STANDBY, ROLE_ARBITER};
    for (unsigned i = 0; i < regions; i++) {
        struct event event = {.type = EVT_REGION};
        event.u.region = (struct evt_region){.region = names[i], .role = roles[i]};
        world_post(&world, &event);
    }
    world_settings(&world, NS_PER_S, 10 * NS_PER_S);
}

/* Two regions of three servers, or three: rg3 of one. All connections are up. */
static void begin(unsigned regions)
{
    world_begin(&world, regions == 3 ? 7 : 6);
    configure(regions);
}

/* A second in which probes answer: our own link's controls, and a third party about rg1. */
static void probed_second(enum probe_result pager, unsigned controls)
{
    static const char *const names[] = {"dns1", "dns2", "dns3"};
    put_probe("pager", "rg1", true, pager);
    for (unsigned i = 0; i < controls; i++) {
        put_probe(names[i], NULL, false, PROBE_OK);
    }
    world_second(&world);
}

static void say_goodbye(unsigned region)
{
    static const char *const ids[] = {"NA1", "NA2", "NA3"};
    for (unsigned i = 0; i < 3; i++) {
        struct event event = {.type = EVT_BYE};
        event.u.bye = (struct evt_bye){.server = world_server_name(region * 3 + i),
                                       .id = ids[i],
                                       .cluster = world_region_name(region * 3),
                                       .kind = BYE_SHUTDOWN};
        world_post(&world, &event);
    }
    set_alive(region, false);
}

static void a_dead_region_is_not_degraded_when_the_witness_falls_silent(void **state)
{
    (void)state;
    begin(2);
    set_alive(0, false);
    world_conn(&world, "rg1", CONN_LOST);
    world_conn(&world, "rg2", CONN_UP);
    for (unsigned i = 0; i < 20; i++) {
        put_probe("dns1", NULL, false, PROBE_OK);
        world_second(&world);
    }
    assert_int_not_equal(verdict_of("rg1"), VERDICT_OK);
    world.is_deaf[1] = true; /* rg2 does not answer us either, our link is good */
    for (unsigned i = 0; i < 8; i++) {
        put_probe("dns1", NULL, false, PROBE_OK);
        world_second(&world);
        assert_int_not_equal(verdict_of("rg1"), VERDICT_DEGRADED);
        assert_int_not_equal(verdict_of("rg1"), VERDICT_OK);
    }
    world_end(&world);
}

static void a_goodbye_does_not_make_up_for_a_lost_link_of_our_own(void **state)
{
    (void)state;
    begin(3);
    world_seconds(&world, 5);
    say_goodbye(0);
    world_conn(&world, "rg1", CONN_LOST);
    world_seconds(&world, 3);
    assert_int_equal(verdict_of("rg1"), VERDICT_SUSPECT);
    world.is_deaf[1] = world.is_deaf[2] = true;
    world_conn(&world, "rg2", CONN_LOST);
    world_conn(&world, "rg3", CONN_LOST);
    world_seconds(&world, 4);
    for (unsigned i = 0; i < 20; i++) {
        world_second(&world);
        assert_int_equal(verdict_of("rg1"), VERDICT_BLIND);
    }
    world_end(&world);
}

/* Our way to rg1 is broken and its neighbours do not speak; then one of them says one word. */
static void one_word_after_a_long_silence_is_no_hold(void **state)
{
    (void)state;
    begin(2);
    for (unsigned i = 0; i < 5; i++) {
        probed_second(PROBE_UNRESOLVED, 2);
    }
    world.is_deaf[0] = world.is_deaf[1] = true; /* rg2 does not answer us: it says nothing */
    world_conn(&world, "rg1", CONN_LOST);
    world_conn(&world, "rg2", CONN_LOST);
    for (unsigned i = 0; i < 70; i++) {
        probed_second(PROBE_UNRESOLVED, 3);
        assert_int_not_equal(verdict_of("rg1"), VERDICT_DOWN);
    }
    for (unsigned i = 0; i < 8; i++) {
        probed_second(PROBE_HTTP5XX, 3);
        assert_int_not_equal(verdict_of("rg1"), VERDICT_DOWN);
    }
    for (unsigned i = 0; i < 4; i++) {
        probed_second(PROBE_HTTP5XX, 3);
    }
    assert_int_equal(verdict_of("rg1"), VERDICT_DOWN); /* it said so for the hold */
    world_end(&world);
}

static void a_third_party_does_not_hide_a_partition(void **state)
{
    (void)state;
    static const enum probe_result results[] = {PROBE_OK, PROBE_UNRESOLVED};
    for (unsigned r = 0; r < 2; r++) {
        begin(3);
        world_seconds(&world, 5);
        for (unsigned other = 1; other < 3; other++) {
            world.is_cut[0][other] = world.is_cut[other][0] = true;
        }
        for (unsigned i = 0; i < 10; i++) {
            put_probe("status page", "rg1", true, results[r]);
            world_second(&world);
        }
        assert_int_equal(verdict_of("rg1"), VERDICT_PARTITION);
        world_end(&world);
    }
}

static void a_past_that_was_well_proves_nothing_now(void **state)
{
    (void)state;
    begin(3);
    struct event past = {.type = EVT_PAST};
    past.u.past = (struct evt_past){.region = "rg1",
                                    .verdict = VERDICT_OK,
                                    .for_ns = 100 * NS_PER_S,
                                    .age_ns = 2 * NS_PER_S,
                                    .silent_ns = -1,
                                    .trouble_ns = -1};
    world_post(&world, &past);
    assert_int_equal(verdict_of("rg1"), VERDICT_UNKNOWN);
    set_alive(0, false);
    world_conn(&world, "rg1", CONN_LOST);
    for (unsigned i = 0; i < 8; i++) {
        world_second(&world);
        assert_int_not_equal(verdict_of("rg1"), VERDICT_OK);
    }
    world_end(&world);
}

/* What a name leads to may be another region by now. */
static void a_name_that_leads_elsewhere_keeps_no_dead_region_alive(void **state)
{
    (void)state;
    static const struct {
        const char *target, *pin;
        bool is_third_party, is_life;
    } rows[] = {{"https://api.example.org/healthz", NULL, false, false},
                {"https://api.example.org/healthz", "192.0.2.1", false, true},
                {"http://192.0.2.1:8080/healthz", NULL, false, true},
                {"http://[2001:db8::1]/healthz", NULL, false, true},
                {"https://status.example.org/", NULL, true, false}};
    for (size_t r = 0; r < sizeof(rows) / sizeof(rows[0]); r++) {
        begin(3);
        struct event event = {.type = EVT_PROBE_CONFIG};
        event.u.probe_config = (struct evt_probe_config){.name = "api",
                                                         .region = "rg1",
                                                         .target = rows[r].target,
                                                         .pin = rows[r].pin,
                                                         .is_third_party = rows[r].is_third_party,
                                                         .interval_ns = NS_PER_S};
        world_post(&world, &event);
        world_seconds(&world, 5);
        set_alive(0, false);
        world_conn(&world, "rg1", CONN_LOST);
        for (unsigned i = 0; i < 15; i++) {
            world_second(&world);
            event = (struct event){.type = EVT_PROBE};
            event.u.probe = (struct evt_probe){
                .name = "api", .region = "rg1", .result = PROBE_OK, .status = 200};
            world_post(&world, &event);
        }
        assert_int_equal(verdict_of("rg1"), rows[r].is_life ? VERDICT_SUSPECT : VERDICT_DOWN);
        world_end(&world);
    }
}

static void put_write_after(const char *stream, int64_t rtt_ns);

static void an_answer_that_waited_while_we_stood_still_is_no_life_now(void **state)
{
    (void)state;
    begin(3);
    world_seconds(&world, 5);
    set_alive(0, false);
    world_pass(&world, 30 * NS_PER_S);
    put_write_after("AGENTESE", 30 * NS_PER_S);
    world_tick(&world);
    assert_int_equal(verdict_of("rg1"), VERDICT_BLIND);
    world_end(&world);
}

static void hear_through_rg2(void)
{
    world_second(&world);
    for (unsigned server = 0; server < 3; server++) {
        world_answer(&world, server, "rg2");
    }
    world_tick(&world);
}

/* The others' answers come a moment before those of the region itself. */
static void a_region_that_returns_is_not_called_unreachable_in_passing(void **state)
{
    (void)state;
    begin(3);
    world_seconds(&world, 5);
    set_alive(0, false);
    world_seconds(&world, 20);
    assert_int_equal(verdict_of("rg1"), VERDICT_DOWN);
    set_alive(0, true);
    world.is_deaf[0] = true; /* its own answers are on their way */
    hear_through_rg2();
    assert_int_equal(verdict_of("rg1"), VERDICT_SUSPECT);
    for (unsigned i = 0; i < 3; i++) {
        hear_through_rg2();
    }
    assert_int_equal(verdict_of("rg1"), VERDICT_UNREACHABLE); /* they never came */
    world_end(&world);
}

static void two_regions_that_lost_each_other_are_both_a_partition(void **state)
{
    (void)state;
    begin(2);
    world.leader = -1;
    world_seconds(&world, 5);
    world.is_cut[0][1] = world.is_cut[1][0] = true;
    world_seconds(&world, 10);
    assert_int_equal(verdict_of("rg1"), VERDICT_PARTITION);
    assert_int_equal(verdict_of("rg2"), VERDICT_PARTITION);
    world_end(&world);
}

static void flaps_that_are_handed_on_make_no_calm_region_flap(void **state)
{
    (void)state;
    begin(3);
    struct event past = {.type = EVT_PAST};
    past.u.past = (struct evt_past){.region = "rg1",
                                    .verdict = VERDICT_OK,
                                    .for_ns = 180 * NS_PER_S,
                                    .age_ns = NS_PER_S,
                                    .silent_ns = -1,
                                    .trouble_ns = 180 * NS_PER_S,
                                    .flaps = 3};
    world_post(&world, &past);
    for (unsigned i = 0; i < 3; i++) {
        world_conn(&world, world_region_name(i * 3), CONN_UP);
    }
    for (unsigned i = 0; i < 8; i++) {
        world_second(&world);
        assert_int_not_equal(verdict_of("rg1"), VERDICT_FLAPPING);
    }
    assert_int_equal(verdict_of("rg1"), VERDICT_OK);
    world_end(&world);
}

static void a_loss_that_is_handed_on_is_no_further_flap(void **state)
{
    (void)state;
    begin(2);
    world.leader = -1;
    world.is_cut[0][1] = world.is_cut[1][0] = true;
    struct event past = {.type = EVT_PAST};
    past.u.past = (struct evt_past){.region = "rg1",
                                    .verdict = VERDICT_PARTITION,
                                    .for_ns = 100 * NS_PER_S,
                                    .age_ns = NS_PER_S,
                                    .silent_ns = -1,
                                    .flaps = 3};
    world_post(&world, &past);
    for (unsigned i = 0; i < 8; i++) {
        world_second(&world);
        assert_int_not_equal(verdict_of("rg1"), VERDICT_FLAPPING);
    }
    assert_int_equal(verdict_of("rg1"), VERDICT_PARTITION);
    world_end(&world);
}

/* A login that is refused everywhere: only the applications answer. */
static void a_region_whose_servers_were_never_seen_is_not_called_degraded(void **state)
{
    (void)state;
    struct session_view session;
    world_begin(&world, 7);
    model_destroy(world.model);
    world.model = model_create(alloc_heap(), NULL);
    configure(3);
    for (unsigned i = 0; i < 3; i++) {
        world.is_deaf[i] = true;
        world_conn(&world, world_region_name(i * 3), CONN_LOST);
    }
    for (unsigned i = 0; i < 10; i++) {
        put_probe("api", "rg1", false, PROBE_OK);
        put_probe("dns1", NULL, false, PROBE_OK);
        world_second(&world);
        assert_int_not_equal(verdict_of("rg1"), VERDICT_DEGRADED);
        assert_int_not_equal(verdict_of("rg1"), VERDICT_OK);
    }
    view_session(world.model, &session);
    assert_int_equal(session.own_link, VERDICT_DEGRADED);
    world_end(&world);
}

static void put_write(const char *stream)
{
    put_write_after(stream, WORLD_MS);
}

static void put_write_after(const char *stream, int64_t rtt_ns)
{
    struct event event = {.type = EVT_WRITE};
    event.u.write = (struct evt_write){.via = "rg2",
                                       .subject = "agentese.farshore-probe",
                                       .result = WRITE_TAKEN,
                                       .stream = stream,
                                       .rtt_ns = rtt_ns};
    world_post(&world, &event);
}

static void put_streams(unsigned origin_server)
{
    struct event origin = world_stream("APP", "AGENTESE", origin_server, 100);
    struct event copy = world_stream("APP", "AGENTESE_MIRROR", 4, 100);
    struct event mirror = world_mirror("APP", "AGENTESE_MIRROR", "AGENTESE", 100 * WORLD_MS);
    world_post(&world, &origin);
    world_post(&world, &copy);
    world_post(&world, &mirror);
}

static void a_stream_that_moved_keeps_no_dead_region_alive(void **state)
{
    (void)state;
    begin(3);
    for (unsigned i = 0; i < 5; i++) {
        world_second(&world);
        put_streams(0);
        put_write("AGENTESE");
    }
    for (unsigned i = 0; i < 5; i++) { /* placed in rg2 now, under the same name */
        world_second(&world);
        put_streams(3);
        put_write("AGENTESE");
    }
    set_alive(0, false);
    world_conn(&world, "rg1", CONN_LOST);
    for (unsigned i = 0; i < 15; i++) {
        world_second(&world);
        put_streams(3);
        put_write("AGENTESE");
        assert_int_not_equal(verdict_of("rg1"), VERDICT_UNREACHABLE);
    }
    assert_int_equal(verdict_of("rg1"), VERDICT_DOWN);
    world_end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_dead_region_is_not_degraded_when_the_witness_falls_silent),
        cmocka_unit_test(a_goodbye_does_not_make_up_for_a_lost_link_of_our_own),
        cmocka_unit_test(one_word_after_a_long_silence_is_no_hold),
        cmocka_unit_test(a_third_party_does_not_hide_a_partition),
        cmocka_unit_test(a_past_that_was_well_proves_nothing_now),
        cmocka_unit_test(a_stream_that_moved_keeps_no_dead_region_alive),
        cmocka_unit_test(a_name_that_leads_elsewhere_keeps_no_dead_region_alive),
        cmocka_unit_test(an_answer_that_waited_while_we_stood_still_is_no_life_now),
        cmocka_unit_test(a_region_that_returns_is_not_called_unreachable_in_passing),
        cmocka_unit_test(two_regions_that_lost_each_other_are_both_a_partition),
        cmocka_unit_test(a_region_whose_servers_were_never_seen_is_not_called_degraded),
        cmocka_unit_test(a_loss_that_is_handed_on_is_no_further_flap),
        cmocka_unit_test(flaps_that_are_handed_on_make_no_calm_region_flap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
