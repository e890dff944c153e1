/*
 * test_witness_apart.c - a region that others lost while it lived: when we lose it too, their
 * silence proves no death, whatever came in between.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/advice/advice.h"
#include "farshore/core/health/witness.h"

#include "core/model/model_impl.h"
#include "support/core/world.h"

static struct world world;

static enum verdict verdict_of(const char *name)
{
    return world_region(&world, name).verdict;
}

static void configure(void)
{
    for (unsigned i = 0; i < 3; i++) {
        struct event event = {.type = EVT_REGION};
        event.u.region.region = world_region_name(i * 3);
        event.u.region.role = (enum region_role)i;
        world_post(&world, &event);
    }
    world_settings(&world, NS_PER_S, 10 * NS_PER_S);
}

static void set_cut(bool is_cut)
{
    for (unsigned other = 1; other < 3; other++) {
        world.is_cut[0][other] = world.is_cut[other][0] = is_cut;
    }
    world.leader = is_cut ? -1 : 6;
}

/* rg1 is cut off from rg2 and rg3, and we reach it: PARTITION. */
static int begin_apart(void **state)
{
    (void)state;
    world_begin(&world, 7);
    configure();
    world.leader = 6;
    world_seconds(&world, 5);
    set_cut(true);
    world_seconds(&world, 10);
    assert_int_equal(verdict_of("rg1"), VERDICT_PARTITION);
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static void lose_it_too(void)
{
    world.is_deaf[0] = true;
    world_conn(&world, "rg1", CONN_LOST);
}

static void never_down_for(unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        world_second(&world);
        assert_int_not_equal(verdict_of("rg1"), VERDICT_DOWN);
    }
}

static void a_partition_that_we_lose_sight_of_is_no_death(void **state)
{
    (void)state;
    lose_it_too();
    never_down_for(30);
    assert_int_equal(verdict_of("rg1"), VERDICT_SUSPECT);
    struct verdict_view verdict;
    struct next_view step;
    view_verdict(world.model, 0, &verdict);
    assert_non_null(strstr(verdict.change, "the region was cut off while up"));
    assert_non_null(
        strstr(world_region(&world, "rg1").reason, "cut off from the other regions before"));
    view_next(world.model, &step);
    assert_non_null(strstr(step.text, "the region was cut off while up"));
}

static void nor_is_it_after_we_stood_still_ourselves(void **state)
{
    (void)state;
    lose_it_too();
    never_down_for(5);
    world_pass(&world, 60 * NS_PER_S);
    world_tick(&world);
    assert_int_equal(verdict_of("rg1"), VERDICT_BLIND);
    never_down_for(30);
    assert_int_equal(verdict_of("rg1"), VERDICT_SUSPECT);
}

static void nor_is_it_after_our_own_link_failed_and_came_back(void **state)
{
    (void)state;
    lose_it_too();
    for (unsigned other = 1; other < 3; other++) {
        world.is_deaf[other] = true;
        world_conn(&world, world_region_name(other * 3), CONN_LOST);
    }
    world_seconds(&world, 15);
    assert_int_equal(verdict_of("rg1"), VERDICT_BLIND);
    for (unsigned other = 1; other < 3; other++) {
        world.is_deaf[other] = false;
        world_conn(&world, world_region_name(other * 3), CONN_UP);
    }
    never_down_for(30);
    assert_int_equal(verdict_of("rg1"), VERDICT_SUSPECT);
}

static void nor_is_it_when_it_was_called_flapping_then(void **state)
{
    (void)state;
    for (unsigned cycle = 0; cycle < 4; cycle++) {
        set_cut(false);
        world_seconds(&world, 4);
        set_cut(true);
        world_seconds(&world, 4);
    }
    assert_int_equal(verdict_of("rg1"), VERDICT_FLAPPING);
    lose_it_too();
    never_down_for(40);
}

static void nor_is_it_for_who_takes_over_from_us(void **state)
{
    (void)state;
    lose_it_too();
    never_down_for(15);
    struct event past = {.type = EVT_PAST};
    view_past(world.model, 0, &past.u.past);
    past.u.past.region = "rg1";
    past.u.past.age_ns = NS_PER_S;
    model_destroy(world.model);
    world.model = model_create(alloc_heap(), NULL);
    assert_non_null(world.model);
    configure();
    world_post(&world, &past);
    lose_it_too();
    world_conn(&world, "rg2", CONN_UP);
    world_conn(&world, "rg3", CONN_UP);
    never_down_for(30);
}

/* ---- only the observer reaches it ---- */

/* The partition has cut this process off from rg1 too, so by its own signals rg1 has died. */
static int begin_on_the_far_side(void **state)
{
    (void)state;
    world_begin(&world, 7);
    configure();
    world.leader = 6;
    world_seconds(&world, 5);
    set_cut(true);
    lose_it_too();
    world_seconds(&world, 6);
    assert_int_equal(verdict_of("rg1"), VERDICT_SUSPECT);
    return 0;
}

static void observer_reports(enum verdict verdict, int64_t age_ns)
{
    struct event past = {.type = EVT_PAST};
    past.u.past = (struct evt_past){.region = "rg1",
                                    .verdict = verdict,
                                    .age_ns = age_ns,
                                    .silent_ns = verdict == VERDICT_SUSPECT ? 0 : -1,
                                    .watched_ns = -1,
                                    .was_apart = true};
    world_post(&world, &past);
}

/* A console reads the observer's heartbeat every 10 s. */
static void observer_keeps_reporting(enum verdict verdict)
{
    observer_reports(verdict, NS_PER_S);
    never_down_for(3);
    for (unsigned second = 3; second < 40; second++) {
        if (second % 10 == 0) {
            observer_reports(verdict, NS_PER_S);
        }
        world_second(&world);
        assert_int_equal(verdict_of("rg1"), VERDICT_UNREACHABLE);
    }
}

static void a_region_that_the_observer_reaches_is_alive(void **state)
{
    (void)state;
    struct next_view step;
    observer_keeps_reporting(VERDICT_PARTITION);
    assert_non_null(strstr(world_region(&world, "rg1").reason, "reachable from the observer"));
    view_next(world.model, &step);
    assert_non_null(strstr(step.text, "cut off from the others"));
    observer_keeps_reporting(VERDICT_FLAPPING);
}

static void it_is_suspect_once_the_observer_has_lost_it_too(void **state)
{
    (void)state;
    observer_keeps_reporting(VERDICT_PARTITION);
    observer_reports(VERDICT_SUSPECT, NS_PER_S);
    world_second(&world);
    assert_int_equal(verdict_of("rg1"), VERDICT_SUSPECT);
    never_down_for(30);
}

static void it_is_suspect_once_the_observer_has_stopped(void **state)
{
    (void)state;
    observer_keeps_reporting(VERDICT_PARTITION);
    never_down_for(30);
    assert_int_equal(verdict_of("rg1"), VERDICT_SUSPECT);
}

/* Across JetStream domains, each region has a bucket of its own. */
static void an_older_report_does_not_replace_a_newer_one(void **state)
{
    (void)state;
    observer_keeps_reporting(VERDICT_PARTITION);
    observer_reports(VERDICT_PARTITION, NS_PER_S);
    observer_reports(VERDICT_OK, 60 * NS_PER_S);
    world_seconds(&world, 5);
    assert_int_equal(verdict_of("rg1"), VERDICT_UNREACHABLE);
}

static void a_report_from_before_the_death_does_not_delay_down(void **state)
{
    (void)state;
    observer_reports(VERDICT_PARTITION, 7 * NS_PER_S);
    world_seconds(&world, 8);
    assert_int_equal(verdict_of("rg1"), VERDICT_DOWN);
}

/* ---- deaths and probes ---- */

static void a_death_after_the_others_had_it_back_is_one(void **state)
{
    (void)state;
    set_cut(false);
    world_seconds(&world, 5);
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
    }
    world_conn(&world, "rg1", CONN_LOST);
    world_seconds(&world, 14);
    assert_int_equal(verdict_of("rg1"), VERDICT_DOWN);
}

static void write_is(const char *subject, enum write_result result, const char *stream)
{
    struct event event = {.type = EVT_WRITE};
    event.u.write = (struct evt_write){
        .via = "rg1", .subject = subject, .result = result, .stream = stream, .rtt_ns = WORLD_MS};
    world_post(&world, &event);
}

/* One write probe ends before the other: what the other saw before is no life after. */
static void nor_does_it_live_while_its_write_probes_end_one_by_one(void **state)
{
    (void)state;
    static const char *const streams[] = {"AGENTESE", "EVENTS"};
    static const char *const mirrors[] = {"AGENTESE_MIRROR", "EVENTS_MIRROR"};
    static const char *const subjects[] = {"agentese.farshore-probe", "events.farshore-probe"};
    for (unsigned i = 0; i < 2; i++) {
        struct event stream = world_stream("APP", streams[i], 0, 100);
        struct event mirror = world_mirror("APP", mirrors[i], streams[i], 100 * WORLD_MS);
        world_post(&world, &stream);
        world_post(&world, &mirror);
        write_is(subjects[i], WRITE_TAKEN, streams[i]);
    }
    lose_it_too();
    assert_int_equal(verdict_of("rg1"), VERDICT_SUSPECT);
    world_pass(&world, NS_PER_S);
    for (unsigned i = 0; i < 2; i++) {
        write_is(subjects[i], WRITE_TIMEOUT, NULL);
        world_tick(&world);
        assert_int_equal(verdict_of("rg1"), VERDICT_SUSPECT);
    }
}

static void the_probe_of_a_deleted_stream_does_not_degrade_its_region(void **state)
{
    (void)state;
    world_begin(&world, 7);
    configure();
    world_seconds(&world, 15);
    struct event stream = world_stream("APP", "TENANT", 0, 100);
    struct event mirror = world_mirror("APP", "TENANT_MIRROR", "TENANT", 100 * WORLD_MS);
    world_post(&world, &stream);
    world_post(&world, &mirror);
    struct stream_row *row = &world.model->streams[model_find_stream(world.model, "APP", "TENANT")];
    model_set_text(world.model, &row->subject, "tenant.farshore-probe");
    /* A failover has promoted the mirror for a while, and has left it in the stream's region. */
    struct event copy = world_stream("APP", "TENANT_MIRROR", 0, 100);
    world_post(&world, &copy);
    struct stream_row *former =
        &world.model->streams[model_find_stream(world.model, "APP", "TENANT_MIRROR")];
    model_set_text(world.model, &former->subject, "tenant.farshore-probe");
    write_is("tenant.farshore-probe", WRITE_TAKEN, "TENANT");
    for (unsigned i = 0; i < 5; i++) {
        world_post(&world, &copy);
        world_post(&world, &stream);
        write_is("tenant.farshore-probe", WRITE_NO_RESPONDERS, NULL);
        world_second(&world);
    }
    assert_int_equal(verdict_of("rg1"), VERDICT_DEGRADED);
    row->gone_mono_ns = world.model->mono_ns;
    for (unsigned i = 0; i < 40; i++) {
        world_post(&world, &copy);
        world_post(&world, &mirror);
        write_is("tenant.farshore-probe", WRITE_NO_RESPONDERS, NULL);
        world_second(&world);
    }
    assert_int_equal(verdict_of("rg1"), VERDICT_OK);
    world_end(&world);
}

/* rg3 died before: it says nothing of rg1, and so does not see it either. */
static void who_is_silent_itself_is_no_witness_against_it(void **state)
{
    (void)state;
    world_begin(&world, 7);
    configure();
    world.leader = 3;
    world_seconds(&world, 5);
    world.is_alive[6] = false;
    world_seconds(&world, 15);
    world.is_cut[0][1] = world.is_cut[1][0] = true;
    world.leader = -1;
    world_seconds(&world, 10);
    assert_int_equal(verdict_of("rg1"), VERDICT_DEGRADED);
    lose_it_too();
    never_down_for(30);
    assert_int_equal(verdict_of("rg1"), VERDICT_SUSPECT);
    world_end(&world);
}

#define APART(test) cmocka_unit_test_setup_teardown(test, begin_apart, end)
#define FAR_SIDE(test) cmocka_unit_test_setup_teardown(test, begin_on_the_far_side, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        APART(a_partition_that_we_lose_sight_of_is_no_death),
        APART(nor_is_it_after_we_stood_still_ourselves),
        APART(nor_is_it_after_our_own_link_failed_and_came_back),
        APART(nor_is_it_when_it_was_called_flapping_then),
        APART(nor_is_it_for_who_takes_over_from_us),
        APART(nor_does_it_live_while_its_write_probes_end_one_by_one),
        cmocka_unit_test(who_is_silent_itself_is_no_witness_against_it),
        cmocka_unit_test(the_probe_of_a_deleted_stream_does_not_degrade_its_region),
        APART(a_death_after_the_others_had_it_back_is_one),
        FAR_SIDE(a_region_that_the_observer_reaches_is_alive),
        FAR_SIDE(it_is_suspect_once_the_observer_has_lost_it_too),
        FAR_SIDE(it_is_suspect_once_the_observer_has_stopped),
        FAR_SIDE(an_older_report_does_not_replace_a_newer_one),
        FAR_SIDE(a_report_from_before_the_death_does_not_delay_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
