/*
 * test_witness.c - who testifies, and what follows over time: hold, clear time, flapping,
 * blindness.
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

static size_t index_of(const char *name)
{
    struct region_view view;
    for (size_t i = 0; i < view_regions(world.model); i++) {
        view_region(world.model, i, &view);
        if (strcmp(view.name, name) == 0) {
            return i;
        }
    }
    fail_msg("no region %s", name);
    return 0;
}

static struct verdict_view conclusion_of(const char *name)
{
    struct verdict_view view;
    view_verdict(world.model, index_of(name), &view);
    return view;
}

static struct witness_view witness_of(const char *region, const char *name)
{
    struct witness_view rows[WITNESSES_MOST];
    size_t count = view_witnesses(world.model, index_of(region), rows);
    for (size_t i = 0; i < count; i++) {
        if (strcmp(rows[i].name, name) == 0) {
            return rows[i];
        }
    }
    fail_msg("%s has no witness %s", region, name);
    return (struct witness_view){0};
}

static void set_alive(unsigned region, bool is_alive)
{
    for (unsigned i = region * 3; i < region * 3 + 3 && i < world.servers; i++) {
        world.is_alive[i] = is_alive;
        world.run[i] += is_alive ? 1 : 0;
        world.unheard_ns[i] = 0;
    }
}

static void put_probe_config(const char *name, const char *region, bool is_third_party)
{
    struct event event = {.type = EVT_PROBE_CONFIG};
    event.u.probe_config = (struct evt_probe_config){.name = name,
                                                     .region = region,
                                                     .kind = PROBE_HTTP,
                                                     .target = "http://192.0.2.7/healthz",
                                                     .is_third_party = is_third_party,
                                                     .interval_ns = NS_PER_S};
    world_post(&world, &event);
}

static void put_probe(const char *name, const char *region, enum probe_result result,
                      int64_t status)
{
    struct event event = {.type = EVT_PROBE};
    event.u.probe = (struct evt_probe){
        .name = name, .region = region, .result = result, .status = status, .rtt_ns = 1000};
    world_post(&world, &event);
}

/* A second in which each of the probes says the same. */
static void second_with(const char *name, const char *region, enum probe_result result,
                        int64_t status)
{
    world_second(&world);
    put_probe(name, region, result, status);
    world_tick(&world);
}

static void an_application_error_is_degraded_and_never_down(void **state)
{
    (void)state;
    world_begin(&world, 7);
    put_probe_config("api", "rg1", false);
    world_seconds(&world, 3);
    second_with("api", "rg1", PROBE_OK, 200);
    assert_int_equal(verdict_of("rg1"), VERDICT_OK);
    for (unsigned i = 0; i < 30; i++) {
        second_with("api", "rg1", PROBE_HTTP5XX, 503);
        assert_int_equal(verdict_of("rg1"), VERDICT_DEGRADED);
    }
    assert_non_null(strstr(world_region(&world, "rg1").reason, "probe api http5xx 503"));
    assert_int_equal(witness_of("rg1", "probe api").says, SAYS_SICK);
    world_end(&world);
}

static void an_application_that_answers_keeps_a_region_without_nats_from_down(void **state)
{
    (void)state;
    world_begin(&world, 7);
    put_probe_config("api", "rg1", false);
    world_seconds(&world, 3);
    second_with("api", "rg1", PROBE_OK, 200);
    set_alive(0, false);
    world_conn(&world, "rg1", CONN_LOST);
    for (unsigned i = 0; i < 30; i++) {
        second_with("api", "rg1", PROBE_OK, 200);
        assert_int_not_equal(verdict_of("rg1"), VERDICT_DOWN);
        assert_int_not_equal(verdict_of("rg1"), VERDICT_OK);
    }
    assert_int_equal(verdict_of("rg1"), VERDICT_SUSPECT);
    for (unsigned i = 0; i < 11; i++) {
        second_with("api", "rg1", PROBE_REFUSED, 0);
    }
    assert_int_equal(verdict_of("rg1"), VERDICT_DOWN);
    world_end(&world);
}

static void a_probe_without_a_result_is_neither_success_nor_failure(void **state)
{
    (void)state;
    world_begin(&world, 7);
    put_probe_config("api", "rg1", false);
    world_seconds(&world, 5);
    assert_int_equal(verdict_of("rg1"), VERDICT_OK);
    assert_int_equal(witness_of("rg1", "probe api").says, SAYS_NOTHING);
    put_probe("api", "rg1", PROBE_REFUSED, 0);
    world_tick(&world);
    assert_int_equal(verdict_of("rg1"), VERDICT_DEGRADED);
    world_seconds(&world, 8); /* it said nothing more */
    assert_int_equal(witness_of("rg1", "probe api").says, SAYS_NOTHING);
    assert_int_equal(verdict_of("rg1"), VERDICT_OK);
    world_end(&world);
}

static void a_region_that_others_reach_is_unreachable_from_here(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_seconds(&world, 5);
    world.is_deaf[0] = true;
    world_conn(&world, "rg1", CONN_LOST);
    for (unsigned i = 0; i < 30; i++) {
        world_second(&world);
        for (unsigned server = 0; server < 3; server++) {
            world_answer(&world, server, "rg2"); /* asked through rg2 */
        }
        world_tick(&world);
        assert_int_not_equal(verdict_of("rg1"), VERDICT_DOWN);
        assert_int_not_equal(verdict_of("rg1"), VERDICT_SUSPECT);
    }
    assert_int_equal(verdict_of("rg1"), VERDICT_UNREACHABLE);
    assert_int_equal(witness_of("rg1", "servers rg1 by another region").says, SAYS_UP);
    assert_non_null(strstr(world_region(&world, "rg1").reason, "rg2"));
    assert_int_equal(verdict_of("rg2"), VERDICT_OK);
    world_end(&world);
}

static void a_region_cut_from_all_others_is_a_partition(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_seconds(&world, 5);
    world.is_cut[0][1] = world.is_cut[1][0] = world.is_cut[0][2] = world.is_cut[2][0] = true;
    for (unsigned i = 0; i < 20; i++) {
        world_second(&world);
        assert_int_not_equal(verdict_of("rg1"), VERDICT_DOWN);
        assert_int_equal(verdict_of("rg2"), VERDICT_OK);
        assert_int_equal(verdict_of("rg3"), VERDICT_OK);
    }
    assert_int_equal(verdict_of("rg1"), VERDICT_PARTITION);
    assert_non_null(strstr(world_region(&world, "rg1").reason, "split-brain"));
    world_end(&world);
}

static void links_that_come_and_go_are_flapping(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_seconds(&world, 5);
    for (unsigned cycle = 0; cycle < 8; cycle++) {
        world.is_cut[0][1] = world.is_cut[1][0] = cycle % 2 == 0;
        world.is_cut[0][2] = world.is_cut[2][0] = cycle % 2 == 0;
        world_seconds(&world, 4);
        assert_int_not_equal(verdict_of("rg1"), VERDICT_DOWN);
    }
    assert_int_equal(verdict_of("rg1"), VERDICT_FLAPPING);
    assert_non_null(strstr(world_region(&world, "rg1").reason, "lost 4 times"));
    world_seconds(&world, 4);
    assert_int_not_equal(verdict_of("rg1"), VERDICT_OK); /* calm, but not for the clear time */
    struct evt_past past;
    view_past(world.model, 0, &past);
    assert_true(past.trouble_ns >= 6 * NS_PER_S); /* another process counts down from here */
    for (unsigned i = 0; i < 12 && verdict_of("rg1") == VERDICT_FLAPPING; i++) {
        world_second(&world);
    }
    world_second(&world);
    assert_int_equal(verdict_of("rg1"), VERDICT_OK); /* no second clear time follows */
    world_end(&world);
}

static void a_death_after_flapping_is_down_at_the_hold(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_seconds(&world, 5);
    for (unsigned cycle = 0; cycle < 6; cycle++) {
        world.is_cut[0][1] = world.is_cut[1][0] = cycle % 2 == 0;
        world.is_cut[0][2] = world.is_cut[2][0] = cycle % 2 == 0;
        world_seconds(&world, 4);
    }
    set_alive(0, false);
    world_seconds(&world, 9);
    assert_int_equal(verdict_of("rg1"), VERDICT_FLAPPING);
    world_seconds(&world, 2);
    assert_int_equal(verdict_of("rg1"), VERDICT_DOWN);
    world_end(&world);
}

static void without_our_own_link_nothing_is_concluded(void **state)
{
    (void)state;
    struct session_view session;
    world_begin(&world, 7);
    put_probe_config("dns1", NULL, false);
    world_seconds(&world, 5);
    second_with("dns1", NULL, PROBE_OK, 0);
    view_session(world.model, &session);
    assert_int_equal(session.own_link, VERDICT_OK);
    second_with("dns1", NULL, PROBE_TIMEOUT, 0);
    view_session(world.model, &session);
    assert_int_equal(session.own_link, VERDICT_DEGRADED); /* the control alone */
    assert_int_equal(verdict_of("rg1"), VERDICT_OK);
    world.is_deaf[0] = world.is_deaf[1] = world.is_deaf[2] = true;
    for (unsigned i = 0; i < 3; i++) {
        world_conn(&world, world_region_name(i * 3), CONN_LOST);
    }
    for (unsigned i = 0; i < 20; i++) {
        second_with("dns1", NULL, PROBE_TIMEOUT, 0);
        for (unsigned r = 0; r < 3; r++) {
            enum verdict verdict = verdict_of(world_region_name(r * 3));
            assert_true(i < 2 || verdict == VERDICT_BLIND);
            assert_true(verdict == VERDICT_BLIND || verdict == VERDICT_DEGRADED);
        }
    }
    view_session(world.model, &session);
    assert_int_equal(session.own_link, VERDICT_BLIND);
    world_end(&world);
}

static void a_dead_region_is_no_trouble_of_our_own_link(void **state)
{
    (void)state;
    struct session_view session;
    world_begin(&world, 7);
    world_seconds(&world, 5);
    set_alive(0, false);
    world_conn(&world, "rg1", CONN_LOST);
    world_seconds(&world, 5);
    view_session(world.model, &session);
    assert_int_equal(session.own_link, VERDICT_OK);
    world_end(&world);
}

/* Silent to us; its gateways look connected for half a minute, so nobody confirms it yet. */
static void a_suspect_region_is_no_trouble_of_our_own_link(void **state)
{
    (void)state;
    struct session_view session;
    bool was_suspect = false;
    world_begin(&world, 7);
    world_seconds(&world, 5);
    world.is_deaf[0] = true;
    for (unsigned i = 0; i < 6; i++) {
        world_second(&world);
        view_session(world.model, &session);
        if (verdict_of("rg1") == VERDICT_SUSPECT) {
            was_suspect = true;
            assert_int_equal(session.own_link, VERDICT_OK);
        }
    }
    assert_true(was_suspect);
    world_end(&world);
}

/* All regions are cut off from us, and the control answers: no word of both must contradict. */
static void a_control_that_answers_alone_makes_no_region_known(void **state)
{
    (void)state;
    struct session_view session;
    struct region_view region;
    world_begin(&world, 7);
    put_probe_config("dns1", NULL, false);
    world_seconds(&world, 5);
    world.is_deaf[0] = world.is_deaf[1] = world.is_deaf[2] = true;
    for (unsigned i = 0; i < 3; i++) {
        world_conn(&world, world_region_name(i * 3), CONN_LOST);
    }
    for (unsigned i = 0; i < 5; i++) {
        second_with("dns1", NULL, PROBE_OK, 0);
    }
    view_session(world.model, &session);
    view_region(world.model, 0, &region);
    assert_int_equal(session.own_link, VERDICT_DEGRADED);
    assert_int_equal(region.verdict, VERDICT_BLIND);
    assert_string_equal(region.reason, "most control probes fail: the region's state is unknown");
    world_end(&world);
}

static void a_start_in_the_middle_of_an_outage_holds_anew(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_conn(&world, "rg1", CONN_LOST);
    set_alive(0, false);
    for (unsigned i = 0; i < 9; i++) {
        world_second(&world);
        assert_true(verdict_of("rg1") == VERDICT_UNKNOWN || verdict_of("rg1") == VERDICT_SUSPECT);
    }
    world_seconds(&world, 4);
    assert_int_equal(verdict_of("rg1"), VERDICT_DOWN);
    world_end(&world);
}

static void put_mirror_in_rg2(const char *stream, const char *origin, int64_t active_ns)
{
    struct event events[] = {world_stream("APP", stream, 3, 10),
                             world_mirror("APP", stream, origin, active_ns)};
    world_post(&world, &events[0]);
    world_post(&world, &events[1]);
}

static void a_copy_that_reads_through_a_mirror_is_no_sign_of_the_origins_life(void **state)
{
    (void)state;
    for (int is_mirror_known = 0; is_mirror_known < 2; is_mirror_known++) {
        world_begin(&world, 7);
        for (int64_t second = -5; second < 30; second++) {
            if (second == 0) {
                set_alive(0, false);
            }
            world_second(&world);
            if (second < 0) {
                struct event origin = world_stream("APP", "JOBS", 0, 10);
                world_post(&world, &origin);
            }
            put_mirror_in_rg2("FARSHORE_COPY_rg2_JOBS", "JOBS_MIRROR", 0);
            if (is_mirror_known) {
                put_mirror_in_rg2("JOBS_MIRROR", "JOBS", second < 0 ? 0 : second * NS_PER_S);
            }
        }
        assert_int_equal(verdict_of("rg1"), VERDICT_DOWN);
        world_end(&world);
    }
}

static void a_past_that_is_handed_on_spares_the_hold(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_seconds(&world, 5);
    set_alive(0, false);
    world_conn(&world, "rg1", CONN_LOST);
    world_seconds(&world, 20);
    assert_int_equal(verdict_of("rg1"), VERDICT_DOWN);
    struct event past = {.type = EVT_PAST};
    view_past(world.model, index_of("rg1"), &past.u.past);
    past.u.past.region = "rg1";
    past.u.past.age_ns = 2 * NS_PER_S;
    world_end(&world);

    world_begin_unconnected(&world);
    world_post(&world, &past);
    assert_int_equal(verdict_of("rg1"), VERDICT_DOWN);
    assert_true(world_region(&world, "rg1").for_ns >= 10 * NS_PER_S);
    set_alive(0, false);
    world_conn(&world, "rg1", CONN_LOST);
    world_conn(&world, "rg2", CONN_UP);
    world_conn(&world, "rg3", CONN_UP);
    for (unsigned i = 0; i < 12; i++) {
        world_second(&world);
        assert_int_equal(verdict_of("rg1"), VERDICT_DOWN);
    }
    world_end(&world);

    world_begin(&world,
                7); /* it lives again, as who has just begun sees; the other one knows since when */
    world_seconds(&world, 2);
    assert_int_equal(verdict_of("rg1"), VERDICT_OK);
    world_post(&world, &past);
    world_second(&world);
    assert_int_equal(verdict_of("rg1"), VERDICT_DEGRADED);
    world_seconds(&world, 60);
    assert_int_equal(verdict_of("rg1"), VERDICT_OK);
    world_end(&world);

    world_begin_unconnected(&world); /* older than three seconds: for nothing */
    past.u.past.age_ns = 4 * NS_PER_S;
    world_post(&world, &past);
    assert_int_equal(verdict_of("rg1"), VERDICT_UNKNOWN);
    world_end(&world);
}

static void a_suspended_machine_empties_the_window(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_seconds(&world, 5);
    world_pass(&world, WORLD_MS);
    struct event tick = {.type = EVT_TICK, .u.tick = {.suspended_ns = 30 * NS_PER_S}};
    world_post(&world, &tick); /* monotonic time did not move */
    assert_int_equal(verdict_of("rg1"), VERDICT_BLIND);
    assert_true(world_server(&world, "rg1-n1").age_ns >= 30 * NS_PER_S); /* no younger for that */
    world_second(&world);
    assert_true(world_server(&world, "rg1-n1").age_ns < NS_PER_S);
    assert_int_equal(verdict_of("rg1"), VERDICT_OK);
    world_end(&world);
}

static void confidence_names_who_disagrees(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_seconds(&world, 5);
    assert_int_equal(conclusion_of("rg1").hold_left_ns, -1);
    set_alive(0, false);
    world_conn(&world, "rg1", CONN_LOST);
    world_seconds(&world, 4);
    struct verdict_view view = conclusion_of("rg1");
    assert_int_equal(view.confidence, CONFIDENCE_HIGH);
    assert_int_equal(view.agree, view.of);
    assert_string_equal(view.dissent, "");
    assert_true(view.hold_left_ns > 0 && view.hold_left_ns <= 7 * NS_PER_S);
    assert_non_null(strstr(view.change, "DOWN in"));
    world_end(&world);
}

static void each_change_of_a_verdict_is_written_down_with_its_inputs(void **state)
{
    (void)state;
    struct transition_view last = {0};
    world_begin(&world, 7);
    world_seconds(&world, 5);
    uint64_t before = view_transitions(world.model);
    set_alive(0, false);
    world_conn(&world, "rg1", CONN_LOST);
    world_seconds(&world, 20);
    uint64_t after = view_transitions(world.model);
    assert_true(after >= before + 2);
    assert_true(view_transition(world.model, after - 1, &last));
    assert_string_equal(last.region, "rg1");
    assert_int_equal(last.before, VERDICT_SUSPECT);
    assert_int_equal(last.after, VERDICT_DOWN);
    assert_non_null(strstr(last.inputs, "W1 A connection rg1 SILENT"));
    assert_non_null(strstr(last.inputs, "B gateway rg2->rg1 SILENT"));
    world_end(&world);
}

static void a_third_party_tells_but_gives_no_sign_of_life(void **state)
{
    (void)state;
    world_begin(&world, 7);
    put_probe_config("pager", "rg1", true);
    world_seconds(&world, 5);
    second_with("pager", "rg1", PROBE_HTTP5XX, 503); /* it reports the region down */
    assert_int_equal(witness_of("rg1", "probe pager").says, SAYS_SILENT);
    assert_int_equal(witness_of("rg1", "probe pager").class, CLASS_C);
    set_alive(0, false);
    world_conn(&world, "rg1", CONN_LOST);
    for (unsigned i = 0; i < 12; i++) {
        second_with("pager", "rg1", PROBE_HTTP5XX, 503);
    }
    assert_int_equal(verdict_of("rg1"), VERDICT_DOWN);
    world_end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_application_error_is_degraded_and_never_down),
        cmocka_unit_test(an_application_that_answers_keeps_a_region_without_nats_from_down),
        cmocka_unit_test(a_probe_without_a_result_is_neither_success_nor_failure),
        cmocka_unit_test(a_region_that_others_reach_is_unreachable_from_here),
        cmocka_unit_test(a_region_cut_from_all_others_is_a_partition),
        cmocka_unit_test(links_that_come_and_go_are_flapping),
        cmocka_unit_test(a_death_after_flapping_is_down_at_the_hold),
        cmocka_unit_test(without_our_own_link_nothing_is_concluded),
        cmocka_unit_test(a_dead_region_is_no_trouble_of_our_own_link),
        cmocka_unit_test(a_suspect_region_is_no_trouble_of_our_own_link),
        cmocka_unit_test(a_control_that_answers_alone_makes_no_region_known),
        cmocka_unit_test(a_start_in_the_middle_of_an_outage_holds_anew),
        cmocka_unit_test(a_copy_that_reads_through_a_mirror_is_no_sign_of_the_origins_life),
        cmocka_unit_test(a_past_that_is_handed_on_spares_the_hold),
        cmocka_unit_test(a_suspended_machine_empties_the_window),
        cmocka_unit_test(confidence_names_who_disagrees),
        cmocka_unit_test(each_change_of_a_verdict_is_written_down_with_its_inputs),
        cmocka_unit_test(a_third_party_tells_but_gives_no_sign_of_life),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
