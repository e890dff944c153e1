/*
 * test_dns_home.c - users belong where all streams take their writes: a part here and a part there is neither.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/problems/problem_list.h"
#include "farshore/core/views/view_dns.h"
#include "farshore/core/views/view_flip.h"
#include "support/core/moved_world.h"

#define IN_RG1 "192.0.2.10"
#define IN_RG2 "198.51.100.10"

static void put_pair(const char *stream, const char *copy, unsigned origin, unsigned mirror)
{
    struct event event = world_stream("APP", stream, origin, 5000);
    world_post(&world, &event);
    event = world_stream("APP", copy, mirror, 5000);
    world_post(&world, &event);
    event = world_mirror("APP", copy, stream, 100 * WORLD_MS);
    world_post(&world, &event);
}

static void put_record(void)
{
    static const char *const targets[][2] = {{"rg1", IN_RG1}, {"rg2", IN_RG2}};
    for (size_t i = 0; i < 2; i++) {
        world_post(&world, &(struct event){.type = EVT_DNS_RECORD,
                                           .u.dns_record = {.name = "api.example.org.",
                                                            .kind = "A",
                                                            .region = targets[i][0],
                                                            .values = targets[i][1],
                                                            .provider = "main"}});
    }
}

/* AGENTESE and EVENTS live in rg1, and rg2 has their mirrors. */
static int setup(void **state)
{
    uint64_t seq = 0;
    (void)state;
    begin(&seq);
    put_pair("EVENTS", "EVENTS_MIRROR", 0, 3);
    put_record();
    return 0;
}

/* A process that starts while rg1 is dead, and has seen only a mirror in rg2. */
static int setup_in_outage(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world.leader = 6;
    lose_rg1();
    struct event event = world_stream("APP", "EVENTS_MIRROR", 3, 100);
    world_post(&world, &event);
    event = world_mirror("APP", "EVENTS_MIRROR", "EVENTS", 100 * WORLD_MS);
    world_post(&world, &event);
    put_record();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

/* What is said of a record whose users are led there. */
static enum severity severity_at(const char *values)
{
    struct dns_record_view view;
    world_post(&world, &(struct event){.type = EVT_DNS_ANSWER,
                                       .u.dns_answer = {.name = "api.example.org.",
                                                        .kind = "A",
                                                        .role = DNS_ROLE_AUTH,
                                                        .server = "ns1.example.org 192.0.2.53",
                                                        .outcome = DNS_ANSWER_OK,
                                                        .values = values,
                                                        .ttl_s = 1}});
    world_seconds(&world, 2);
    view_dns_record(world.model, 0, &view);
    return view.severity;
}

static void users_belong_where_all_streams_write(void **state)
{
    (void)state;
    assert_int_equal(severity_at(IN_RG1), SEV_OK);
    assert_int_equal(severity_at(IN_RG2), SEV_CRIT);
    put_config("AGENTESE_MIRROR", 3, NULL, OWN);
    put_config("EVENTS_MIRROR", 3, NULL, "events.*");
    assert_int_equal(severity_at(IN_RG1), SEV_CRIT);
    assert_int_equal(severity_at(IN_RG2), SEV_OK);
}

static void one_promoted_stream_leads_nobody_away(void **state)
{
    (void)state;
    put_config("AGENTESE_MIRROR", 3, NULL, OWN);
    assert_int_equal(severity_at(IN_RG1), SEV_OK);
    assert_int_equal(severity_at(IN_RG2), SEV_OK);
}

static void nor_does_one_that_has_changed_places(void **state)
{
    (void)state;
    put_pair("ORDERS", "ORDERS_MIRROR", 3, 0);
    assert_int_equal(severity_at(IN_RG1), SEV_OK);
    assert_int_equal(severity_at(IN_RG2), SEV_OK);
}

/* ORDERS was not failed over, and its origin was never seen: G29 would refuse a flip. */
static void no_flip_is_advised_while_a_stream_there_is_a_mirror(void **state)
{
    (void)state;
    put_config("AGENTESE_MIRROR", 3, NULL, OWN);
    put_config("EVENTS_MIRROR", 3, NULL, "events.*");
    (void)severity_at(IN_RG1);
    for (unsigned i = 0; i < 3; i++) {
        put_config("EVENTS", i, NULL, "_FENCED.EVENTS.>");
        list(i, PARKED);
    }
    (void)severity_at(IN_RG1);
    assert_int_equal(step().kind, NEXT_FLIP);
    struct event event = world_stream("APP", "ORDERS_MIRROR", 3, 100);
    world_post(&world, &event);
    event = world_mirror("APP", "ORDERS_MIRROR", "ORDERS", 100 * WORLD_MS);
    world_post(&world, &event);
    (void)severity_at(IN_RG1);
    assert_int_not_equal(step().kind, NEXT_FLIP);
    (void)severity_at("203.0.113.9");
    assert_string_equal(step().text, "do not flip DNS to rg2 yet: ORDERS_MIRROR is still a mirror "
                                     "there, and accepts no writes");
}

static void put_api(const char *values, struct dns_pair pair, bool is_private)
{
    world_post(&world, &(struct event){.type = EVT_DNS_ANSWER,
                                       .u.dns_answer = {.name = "api.example.org.",
                                                        .kind = "A",
                                                        .role = DNS_ROLE_PROVIDER,
                                                        .server = "main",
                                                        .outcome = DNS_ANSWER_OK,
                                                        .values = values,
                                                        .ttl_s = 1,
                                                        .is_private = is_private,
                                                        .pair = pair}});
}

static struct dns_record_view record(void)
{
    struct dns_record_view view;
    view_dns_record(world.model, 0, &view);
    return view;
}

static void no_flip_is_advised_when_health_checks_moved_the_clients(void **state)
{
    struct dns_alarm_view alarm;
    (void)state;
    put_api(IN_RG1, (struct dns_pair){IN_RG1, IN_RG2, "c1 fails", DNS_PAIR_SECONDARY}, false);
    assert_int_equal(severity_at(IN_RG2), SEV_CRIT);
    assert_string_equal(record().failover, "the SECONDARY failover record answers: c1 fails");
    assert_string_equal(record().note, "");
    assert_int_equal(step().kind, NEXT_WATCH);
    assert_non_null(strstr(step().text, "repair the DNS health check of rg1"));
    view_dns_alarm(world.model, &alarm);
    assert_int_equal(alarm.is_raised, TRI_YES);
    assert_string_equal(alarm.region, "rg2");
    assert_string_equal(alarm.home, "rg1");
    put_api(IN_RG2, (struct dns_pair){IN_RG2, IN_RG2, NULL, DNS_PAIR_PINNED}, false);
    assert_int_equal(step().kind, NEXT_FLIP);
    assert_int_equal(step().severity, SEV_CRIT);
}

static void dns_answers_show_which_record_answers_when_health_is_unknown_or_old(void **state)
{
    (void)state;
    put_api(IN_RG1, (struct dns_pair){IN_RG1, IN_RG2, "no status", DNS_PAIR_UNKNOWN}, false);
    assert_string_equal(record().failover, "unknown which failover record answers: no status");
    assert_int_equal(record().has_no_writes, TRI_UNKNOWN);
    (void)severity_at(IN_RG2);
    assert_string_equal(record().failover, "the SECONDARY failover record answers: no status");
    put_api(IN_RG1, (struct dns_pair){IN_RG1, IN_RG2, "c1 passes", DNS_PAIR_PRIMARY}, false);
    assert_string_equal(
        record().failover,
        "the SECONDARY failover record answers, although at the last reading c1 passes");
    assert_true(record().is_diverted);
}

static void a_flip_is_advised_while_only_a_failing_check_keeps_clients_in_the_standby(void **state)
{
    (void)state;
    put_config("AGENTESE_MIRROR", 3, NULL, OWN);
    put_config("EVENTS_MIRROR", 3, NULL, "events.*");
    (void)severity_at(IN_RG2);
    for (unsigned i = 0; i < 3; i++) {
        put_config("EVENTS", i, NULL, "_FENCED.EVENTS.>");
        list(i, PARKED);
    }
    put_api(IN_RG1, (struct dns_pair){IN_RG1, IN_RG2, "c1 fails", DNS_PAIR_SECONDARY}, false);
    assert_int_equal(severity_at(IN_RG2), SEV_WARN);
    assert_string_equal(step().text,
                        "flip DNS to rg2: only a failing health check keeps api.example.org there");
    put_api(IN_RG2, (struct dns_pair){IN_RG2, IN_RG2, NULL, DNS_PAIR_PINNED}, false);
    assert_int_equal(severity_at(IN_RG2), SEV_OK);
    assert_int_not_equal(step().kind, NEXT_FLIP);
}

static void health_checks_show_where_a_private_zone_points(void **state)
{
    (void)state;
    world_seconds(&world, 2);
    put_api(IN_RG1, (struct dns_pair){IN_RG1, IN_RG2, "c1 fails", DNS_PAIR_SECONDARY}, true);
    assert_string_equal(record().region, "rg2");
    assert_int_equal(record().has_no_writes, TRI_YES);
    assert_true(record().is_diverted);
    put_api(IN_RG1, (struct dns_pair){IN_RG1, IN_RG2, "no status", DNS_PAIR_UNKNOWN}, true);
    assert_int_equal(record().has_no_writes, TRI_UNKNOWN);
}

static void list_rg2(void)
{
    for (unsigned i = 3; i < 6; i++) {
        list(i, NULL);
    }
}

static void an_unseen_origin_is_elsewhere_once_the_region_has_listed_its_streams(void **state)
{
    (void)state;
    list(3, NULL);
    assert_int_not_equal(severity_at(IN_RG2), SEV_CRIT);
    assert_int_equal(record().has_no_writes, TRI_UNKNOWN);
    list_rg2();
    assert_int_equal(severity_at(IN_RG2), SEV_CRIT);
    assert_int_equal(record().has_no_writes, TRI_YES);
}

static void a_dead_server_of_the_standby_does_not_delay_the_alarm(void **state)
{
    (void)state;
    world.is_alive[5] = false;
    world_seconds(&world, 5);
    list(3, NULL);
    list(4, NULL);
    (void)severity_at(IN_RG2);
    assert_int_equal(record().has_no_writes, TRI_YES);
}

static void a_mirror_beside_its_origin_raises_no_alarm(void **state)
{
    (void)state;
    (void)severity_at(IN_RG2);
    struct event event = world_stream("APP", "EVENTS", 4, 100);
    world_post(&world, &event);
    list_rg2();
    assert_int_equal(record().has_no_writes, TRI_UNKNOWN); /* writers are not counted yet */
    assert_int_equal(severity_at(IN_RG2), SEV_OK);
    assert_int_equal(record().has_no_writes, TRI_NO);
}

static void a_mirror_that_a_failover_has_marked_raises_no_alarm(void **state)
{
    (void)state;
    struct event event = {
        .type = EVT_STREAM_CONFIG,
        .u.stream_config = {.server = world_server_name(3),
                            .cluster = "rg2",
                            .account = "APP",
                            .stream = "EVENTS_MIRROR",
                            .origin = "EVENTS",
                            .raw = "{\"mirror\":{\"name\":\"EVENTS\"},\"metadata\":"
                                   "{\"farshore.home\":\"{\\\"cluster\\\":\\\"rg1\\\"}\"}}"}};
    world_post(&world, &event);
    list_rg2();
    assert_int_not_equal(severity_at(IN_RG2), SEV_CRIT);
    assert_int_equal(record().has_no_writes, TRI_UNKNOWN);
}

static void old_origins_that_are_listed_first_raise_no_alarm(void **state)
{
    (void)state;
    world_begin(&world, 7);
    put_pair("EVENTS", "EVENTS_TAIL", 0, 1);
    put_record();
    assert_int_not_equal(severity_at(IN_RG2), SEV_CRIT);
    list_rg2();
    assert_int_equal(severity_at(IN_RG2), SEV_CRIT);
}

/* ---- a healthy standby ---- */

static void probe_through_rg2(enum write_result result)
{
    world_post(&world,
               &(struct event){.type = EVT_WRITE,
                               .u.write = {.via = "rg2",
                                           .subject = "events.farshore-probe",
                                           .result = result,
                                           .stream = result == WRITE_TAKEN ? "EVENTS" : NULL}});
}

static void a_standby_is_a_warning_while_a_fresh_probe_through_it_works(void **state)
{
    struct dns_alarm_view alarm;
    (void)state;
    assert_int_equal(severity_at(IN_RG2), SEV_CRIT);
    probe_through_rg2(WRITE_TAKEN);
    assert_int_equal(severity_at(IN_RG2), SEV_WARN);
    view_dns_alarm(world.model, &alarm);
    assert_true(alarm.is_raised == TRI_NO && alarm.is_detour);
    assert_string_equal(view_dns_serving_standby(world.model), "rg2");
    probe_through_rg2(WRITE_TIMEOUT);
    assert_int_equal(severity_at(IN_RG2), SEV_CRIT);
    assert_true(world_has_change(&world, "is still STANDBY"));
    probe_through_rg2(WRITE_TAKEN);
    world_seconds(&world, 60);
    assert_int_equal(severity_at(IN_RG2), SEV_CRIT);
}

static void a_standby_is_critical_while_the_primary_lacks_most_servers(void **state)
{
    (void)state;
    world.is_alive[2] = false;
    world_seconds(&world, 10);
    probe_through_rg2(WRITE_TAKEN);
    assert_int_equal(severity_at(IN_RG2), SEV_WARN);
    world.is_alive[1] = false;
    world_seconds(&world, 10);
    probe_through_rg2(WRITE_TAKEN);
    assert_int_equal(severity_at(IN_RG2), SEV_CRIT);
}

static void a_failover_by_the_provider_stays_critical(void **state)
{
    (void)state;
    put_api(IN_RG1, (struct dns_pair){IN_RG1, IN_RG2, "c1 fails", DNS_PAIR_SECONDARY}, false);
    probe_through_rg2(WRITE_TAKEN);
    assert_int_equal(severity_at(IN_RG2), SEV_CRIT);
    put_api(IN_RG2, (struct dns_pair){IN_RG2, IN_RG2, NULL, DNS_PAIR_PINNED}, false);
    assert_int_equal(record().severity, SEV_WARN);
}

static void a_process_without_probes_relies_on_a_live_observer(void **state)
{
    (void)state;
    world_post(&world, &(struct event){.type = EVT_OBSERVER,
                                       .u.observer = {.host = "ops", .serving_standby = "rg2"}});
    assert_int_equal(severity_at(IN_RG2), SEV_WARN);
    assert_null(view_dns_serving_standby(world.model));
    world_seconds(&world, 30);
    assert_int_equal(severity_at(IN_RG2), SEV_CRIT);
}

/* ---- a failing endpoint ---- */

static void add_probe(const char *region, const char *pin)
{
    world_post(&world, &(struct event){.type = EVT_PROBE_CONFIG,
                                       .u.probe_config = {.name = "api",
                                                          .region = region,
                                                          .kind = PROBE_HTTP,
                                                          .target = "https://api.example.org/ok",
                                                          .pin = pin,
                                                          .interval_ns = NS_PER_S}});
}

struct day {
    const char *clients;
    enum probe_result rg1, rg2;
    enum write_result write;
};

static void play(unsigned seconds, struct day day)
{
    for (unsigned i = 0; i < seconds; i += 2) {
        const struct evt_probe probes[] = {{.name = "api", .region = "rg1", .result = day.rg1},
                                           {.name = "api", .region = "rg2", .result = day.rg2}};
        world_post(&world, &(struct event){.type = EVT_PROBE, .u.probe = probes[0]});
        world_post(&world, &(struct event){.type = EVT_PROBE, .u.probe = probes[1]});
        probe_through_rg2(day.write);
        put_pair("AGENTESE", "AGENTESE_MIRROR", 0, 3);
        put_pair("EVENTS", "EVENTS_MIRROR", 0, 3);
        (void)severity_at(day.clients);
    }
}

static enum severity endpoint_severity(void)
{
    static struct problem_list list;
    view_problems(world.model, &list);
    const struct problem *found = problems_find(&list, &problem_endpoint);
    return found != NULL ? found->severity : SEV_OK;
}

static void expect_step(enum next_kind kind, enum severity severity, const char *part)
{
    const struct next_view next = step();
    if (next.kind != kind || next.severity != severity || strstr(next.text, part) == NULL) {
        fail_msg("NEXT is \"%s\" with severity %d, and not \"%s\"", next.text, next.severity, part);
    }
}

static void a_failing_endpoint_is_left_by_a_flip_and_returned_to_once_it_is_calm(void **state)
{
    (void)state;
    add_probe("rg1", IN_RG1);
    add_probe("rg2", IN_RG2);
    play(20, (struct day){IN_RG1, PROBE_HTTP5XX, PROBE_OK, WRITE_TAKEN});
    expect_step(NEXT_FLIP, SEV_CRIT, "flip DNS to rg2: the endpoint of rg1 fails");
    assert_int_equal(endpoint_severity(), SEV_CRIT);
    play(20, (struct day){IN_RG2, PROBE_HTTP5XX, PROBE_OK, WRITE_TAKEN});
    expect_step(NEXT_WATCH, SEV_WARN, "repair the endpoint of rg1");
    assert_int_equal(endpoint_severity(), SEV_WARN);
    assert_int_equal(record().severity, SEV_WARN);
    play(2, (struct day){IN_RG2, PROBE_OK, PROBE_OK, WRITE_TAKEN});
    expect_step(NEXT_WAIT, SEV_WARN, "has only just recovered");
    play(200, (struct day){IN_RG2, PROBE_OK, PROBE_OK, WRITE_TAKEN});
    expect_step(NEXT_FLIP, SEV_WARN, "flip DNS to rg1");
    play(20, (struct day){IN_RG2, PROBE_OK, PROBE_HTTP5XX, WRITE_TAKEN});
    expect_step(NEXT_FLIP, SEV_CRIT, "flip DNS to rg1: the endpoint of rg2 fails");
}

static void no_flip_is_advised_unless_the_standby_is_known_to_serve(void **state)
{
    static const struct day days[] = {{IN_RG1, PROBE_HTTP5XX, PROBE_HTTP5XX, WRITE_TAKEN},
                                      {IN_RG1, PROBE_HTTP5XX, PROBE_TIMEOUT, WRITE_TAKEN},
                                      {IN_RG1, PROBE_HTTP5XX, PROBE_ERROR, WRITE_TAKEN},
                                      {IN_RG2, PROBE_HTTP5XX, PROBE_HTTP5XX, WRITE_TAKEN},
                                      {IN_RG1, PROBE_HTTP5XX, PROBE_OK, WRITE_TIMEOUT}};
    (void)state;
    add_probe("rg1", IN_RG1);
    add_probe("rg2", IN_RG2);
    for (size_t i = 0; i < sizeof(days) / sizeof(days[0]); i++) {
        struct flip_view flip;
        play(20, days[i]);
        view_flip(world.model, &flip);
        assert_int_not_equal(flip.helps, TRI_YES);
        assert_int_not_equal(step().kind, NEXT_FLIP);
        assert_int_equal(endpoint_severity(), SEV_CRIT);
    }
}

static void no_flip_follows_the_streams_to_a_failing_endpoint(void **state)
{
    (void)state;
    add_probe("rg1", IN_RG1);
    add_probe("rg2", IN_RG2);
    play(20, (struct day){IN_RG2, PROBE_HTTP5XX, PROBE_OK, WRITE_TIMEOUT});
    assert_int_equal(record().has_no_writes, TRI_YES);
    assert_int_not_equal(step().kind, NEXT_FLIP);
    assert_int_equal(step().severity, SEV_CRIT);
    play(20, (struct day){"203.0.113.9", PROBE_HTTP5XX, PROBE_OK, WRITE_TAKEN});
    assert_int_not_equal(step().kind, NEXT_FLIP);
}

/* It would pass as soon as DNS had moved, and so advise the flip back. */
static void a_probe_that_follows_dns_is_of_no_region(void **state)
{
    (void)state;
    add_probe("rg1", NULL);
    add_probe("rg2", IN_RG2);
    play(20, (struct day){IN_RG1, PROBE_HTTP5XX, PROBE_OK, WRITE_TAKEN});
    assert_int_not_equal(step().kind, NEXT_FLIP);
}

/* ---- a colleague's run, of whose steps nothing is known ---- */

static void report_switchover(enum act_state state)
{
    world_post(&world, &(struct event){.type = EVT_RUN,
                                       .u.run = {.run = "20261123T031244Z-switchover-9f3a",
                                                 .verb = "switchover",
                                                 .from = "rg1",
                                                 .to = "rg2",
                                                 .state = state}});
}

static void a_flip_that_is_seen_before_the_streams_move_is_no_alarm(void **state)
{
    (void)state;
    (void)severity_at(IN_RG1);
    report_switchover(ACT_RUNNING);
    assert_int_equal(severity_at(IN_RG2), SEV_INFO);
    report_switchover(ACT_STOPPED);
    assert_int_equal(record().severity, SEV_CRIT);
}

static void a_record_that_has_not_moved_is_an_alarm_only_after_the_run(void **state)
{
    (void)state;
    report_switchover(ACT_RUNNING);
    put_config("AGENTESE_MIRROR", 3, NULL, OWN);
    put_config("EVENTS_MIRROR", 3, NULL, "events.*");
    assert_int_equal(severity_at(IN_RG1), SEV_INFO);
    report_switchover(ACT_DONE);
    world_second(&world);
    assert_int_equal(record().severity, SEV_INFO); /* the answer is from before the run's end */
    assert_int_equal(severity_at(IN_RG1), SEV_CRIT);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
#define IN_OUTAGE(name) cmocka_unit_test_setup_teardown(name, setup_in_outage, teardown)
    const struct CMUnitTest tests[] = {
        IN_OUTAGE(an_unseen_origin_is_elsewhere_once_the_region_has_listed_its_streams),
        IN_OUTAGE(a_dead_server_of_the_standby_does_not_delay_the_alarm),
        IN_OUTAGE(a_mirror_beside_its_origin_raises_no_alarm),
        IN_OUTAGE(a_mirror_that_a_failover_has_marked_raises_no_alarm),
        cmocka_unit_test_teardown(old_origins_that_are_listed_first_raise_no_alarm, teardown),
        TEST(users_belong_where_all_streams_write),
        TEST(no_flip_is_advised_when_health_checks_moved_the_clients),
        TEST(dns_answers_show_which_record_answers_when_health_is_unknown_or_old),
        TEST(health_checks_show_where_a_private_zone_points),
        TEST(a_flip_is_advised_while_only_a_failing_check_keeps_clients_in_the_standby),
        TEST(one_promoted_stream_leads_nobody_away),
        TEST(nor_does_one_that_has_changed_places),
        TEST(a_standby_is_a_warning_while_a_fresh_probe_through_it_works),
        TEST(a_standby_is_critical_while_the_primary_lacks_most_servers),
        TEST(a_failing_endpoint_is_left_by_a_flip_and_returned_to_once_it_is_calm),
        TEST(no_flip_is_advised_unless_the_standby_is_known_to_serve),
        TEST(no_flip_follows_the_streams_to_a_failing_endpoint),
        TEST(a_probe_that_follows_dns_is_of_no_region),
        TEST(a_failover_by_the_provider_stays_critical),
        TEST(a_process_without_probes_relies_on_a_live_observer),
        TEST(a_flip_that_is_seen_before_the_streams_move_is_no_alarm),
        TEST(a_record_that_has_not_moved_is_an_alarm_only_after_the_run),
        TEST(no_flip_is_advised_while_a_stream_there_is_a_mirror),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
