/*
 * test_applications.c - which consumers and clients count as back, missing or unknown after a move.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/advice/view_incident.h"
#include "support/core/applications_world.h"

#define API 0
#define BILLING 1

static void assert_text(enum severity severity, const char *expected)
{
    char text[APPLICATIONS_TEXT_BYTES];
    enum severity found = view_applications_text(world.model, 3, text);
    assert_string_equal(text, expected);
    assert_int_equal(found, severity);
}

static struct application_view first(enum application_state state)
{
    struct application_view view;
    size_t at = 0;
    do {
        assert_true(view_application_next(world.model, &at, &view));
    } while (view.state != state);
    return view;
}

static void bring_all_back(void)
{
    clients[API].counts[1] = 3;
    clients[BILLING].counts[1] = 1;
    streams[RECLAIMED].has_pull_request = true;
    pass_with_clients(2);
}

/* The servers move ORDERS to the other region, with its consumer and without a client. */
static void move_live(const char *verb, unsigned minute, unsigned servers, int leader)
{
    post_move(verb, minute, "rg1", "rg2", ACT_RUNNING);
    pass_with_clients(2);
    streams[ORIGIN].servers = servers;
    streams[ORIGIN].leader = leader;
    streams[ORIGIN].has_pull_request = false;
    pass_with_clients(2);
    post_move(verb, minute, "rg1", "rg2", ACT_DONE);
    pass_with_clients(2);
}

static void a_long_name_keeps_its_end_and_shows_where_it_is_cut(void **state)
{
    char text[APPLICATIONS_TEXT_BYTES];
    (void)state;
    streams[ORIGIN].consumer =
        "customer-identity-verification-events-fraud-scoring-pipeline-worker-pool-blue";
    pass_with_clients(120);
    kill_rg1();
    fail_over_to_rg2();
    pass_with_clients(4);
    (void)view_applications_text(world.model, 4, text);
    assert_non_null(strstr(text, "ORDERS/customer-"));
    assert_non_null(strstr(text, "…"));
    assert_non_null(strstr(text, "-blue"));
}

static void those_that_have_not_returned_are_named(void **state)
{
    (void)state;
    kill_rg1();
    assert_false(applications().has_move);
    fail_over_to_rg2();
    clients[API].counts[1] = 2;
    pass_with_clients(4);
    assert_text(SEV_WARN, "0 of 1 consumer and 1 of 2 clients back in rg2; missing: "
                          "ORDERS/billing, billing; 1 with fewer connections");
    assert_int_equal(first(APPLICATION_MISSING).pending, 42);
    assert_int_equal(first(APPLICATION_FEWER).before, 3);
    assert_int_equal(first(APPLICATION_FEWER).now, 2);
    assert_false(applications().is_working);
    assert_false(world_has_change(&world, "not back"));
    pass_with_clients(60);
    assert_true(world_has_change(&world, "not back in rg2: ORDERS/billing, billing"));
    bring_all_back();
    int64_t back_at_ns = world.at_ns;
    pass_with_clients(10);
    assert_text(SEV_OK, "1 of 1 consumer and 2 of 2 clients back in rg2");
    assert_int_equal(applications().working_at_ns, back_at_ns);
    assert_true(applications().is_recent);
    world_pass(&world, 61 * NS_PER_MINUTE);
    world_tick(&world);
    assert_true(applications().is_working);
    assert_false(applications().is_recent);
}

static void without_a_baseline_it_is_unknown(void **state)
{
    (void)state;
    kill_rg1();
    start_later();
    start_tracking();
    pass_with_clients(20);
    fail_over_to_rg2();
    bring_all_back();
    start_rg1();
    pass_with_clients(40);
    assert_text(SEV_UNKNOWN, "unknown: there is no sample of rg1 from before the move");
    assert_false(applications().is_working);
}

static void the_baseline_reaches_a_process_that_starts_in_the_outage(void **state)
{
    (void)state;
    kill_rg1();
    restart_with_handover();
    fail_over_to_rg2();
    pass_with_clients(2);
    assert_int_equal(applications().consumers.missing, 1);
    assert_int_equal(applications().clients.missing, 2);
}

static void a_process_that_starts_after_the_move_has_the_same_times(void **state)
{
    (void)state;
    kill_rg1();
    fail_over_to_rg2();
    bring_all_back();
    pass_with_clients(30);
    const struct applications_view before = applications();
    restart_with_handover();
    assert_true(applications().is_working);
    pass_with_clients(4);
    assert_int_equal(applications().working_at_ns, before.working_at_ns);
    assert_int_equal(applications().clients.back, 2);
}

static void the_times_of_the_observer_take_precedence(void **state)
{
    (void)state;
    kill_rg1();
    fail_over_to_rg2();
    bring_all_back();
    int64_t later_ns = applications().working_at_ns + NS_PER_S;
    world_post(&world, &(struct event){.type = EVT_PAST_APPLICATION,
                                       .u.past_application = {.cluster = "rg1",
                                                              .account_key = "APP",
                                                              .name = "billing",
                                                              .run = applications().run,
                                                              .before = 1,
                                                              .back_at_ns = later_ns}});
    pass_with_clients(2);
    assert_int_equal(applications().working_at_ns, later_ns);
}

static int64_t stage_time_after(unsigned seconds)
{
    struct incident_view incident;
    for (unsigned i = 0; i < seconds; i++) {
        world_post(&world, &(struct event){.type = EVT_OBSERVER, .u.observer = {.host = "ops-1"}});
        pass_with_clients(1);
    }
    assert_true(view_incident(world.model, &incident));
    assert_int_equal(incident.stages[STAGE_APPLICATIONS].state, STAGE_DONE);
    return incident.stages[STAGE_APPLICATIONS].after_ns;
}

/* The observer reports the incident, but not yet the applications' stage. */
static void report_detection(void)
{
    struct incident_view incident;
    assert_true(view_incident(world.model, &incident));
    world_post(&world, &(struct event){
                           .type = EVT_PAST_INCIDENT,
                           .u.past_incident = {.region = "rg1",
                                               .elapsed_ns = incident.elapsed_ns,
                                               .over_ns = -1,
                                               .after_ns = {10 * NS_PER_S, -1, -1, -1, -1, -1}}});
}

static void the_stage_shows_no_time_that_the_observer_is_about_to_replace(void **state)
{
    (void)state;
    kill_rg1();
    fail_over_to_rg2();
    world_post(&world, &(struct event){.type = EVT_OBSERVER, .u.observer = {.host = "ops-1"}});
    report_detection();
    bring_all_back();
    assert_int_equal(stage_time_after(2), -1);
    assert_true(stage_time_after(30) > 0); /* the observer has reported none */
}

static void what_a_dead_observer_saw_long_ago_is_no_baseline(void **state)
{
    (void)state;
    int64_t then_ns = world.at_ns - 60 * NS_PER_MINUTE;
    world_post(&world, &(struct event){.type = EVT_PAST_APPLICATION,
                                       .u.past_application = {.cluster = "rg1",
                                                              .account_key = "APP",
                                                              .name = "retired",
                                                              .usual = 1,
                                                              .usual_at_ns = then_ns}});
    move_live("switchover", 10, RG2, 3);
    assert_int_equal(applications().clients.before, 2);
}

static void idle_stopped_and_short_lived_ones_are_not_missing(void **state)
{
    (void)state;
    streams[ORIGIN].has_pull_request = false;
    clients[BILLING].counts[0] = 0;
    clients[API].counts[0] = 2;
    clients[2] = (struct named_clients){"cron", {1, 0}, true};
    pass_with_clients(330);
    kill_rg1();
    fail_over_to_rg2();
    clients[API].counts[1] = 2;
    pass_with_clients(2);
    assert_text(SEV_OK, "0 of 0 consumers and 1 of 1 client back in rg2");
}

static void clients_that_leave_just_before_the_outage_still_count(void **state)
{
    (void)state;
    pass_with_clients(120);
    clients[API].counts[0] = clients[BILLING].counts[0] = 0;
    pass_with_clients(30);
    kill_rg1();
    pass_with_clients(600);
    fail_over_to_rg2();
    pass_with_clients(2);
    assert_int_equal(applications().clients.missing, 2);
    assert_int_equal(applications().consumers.missing, 1);
}

static void pulls_during_the_run_do_not_count(void **state)
{
    (void)state;
    kill_rg1();
    post_move("failover", 10, "rg1", "rg2", ACT_RUNNING);
    promote_mirror(2);
    reclaim_name(2);
    streams[RECLAIMED].consumer = "billing";
    streams[RECLAIMED].has_pull_request = true;
    pass(2);
    assert_false(applications().has_move);
    streams[RECLAIMED].has_pull_request = false;
    streams[RECLAIMED].seq += 5; /* the run has acknowledged old messages */
    world_pass(&world, NS_PER_MS);
    post_move("failover", 10, "rg1", "rg2", ACT_DONE);
    pass(4);
    assert_int_equal(applications().consumers.missing, 1);
    streams[RECLAIMED].seq += 5;
    pass(2);
    assert_int_equal(applications().consumers.back, 1);
}

static void a_consumer_that_never_waits_is_missing_only_with_messages(void **state)
{
    (void)state;
    streams[ORIGIN].has_pull_request = false;
    pass(330);
    streams[ORIGIN].seq++;
    pass(2);
    kill_rg1();
    fail_over_to_rg2();
    streams[RECLAIMED].pending = 0;
    pass(2);
    assert_string_equal(first(APPLICATION_NO_WORK).name, "billing");
    streams[RECLAIMED].pending = 1;
    pass(2);
    assert_int_equal(applications().consumers.missing, 1);
}

static void a_consumer_is_followed_to_a_stream_of_another_name(void **state)
{
    (void)state;
    kill_rg1();
    post_move("failover", 10, "rg1", "rg2", ACT_RUNNING);
    promote_mirror(2);
    post_move("failover", 10, "rg1", "rg2", ACT_DONE);
    pass(2);
    assert_string_equal(first(APPLICATION_MISSING).reason, "the consumer does not exist");
    streams[MIRROR].consumer = "billing";
    streams[MIRROR].has_pull_request = true;
    pass(2);
    assert_int_equal(applications().consumers.back, 1);
}

static void a_switchover_and_a_failback_each_have_their_own_baseline(void **state)
{
    (void)state;
    move_live("switchover", 10, RG2, 3);
    assert_text(SEV_WARN, "0 of 1 consumer back in rg2; missing: ORDERS/billing; "
                          "2 clients work through rg1");
    streams[ORIGIN].has_pull_request = true;
    clients[API] = (struct named_clients){.name = "orders-api", .counts = {0, 3}};
    pass_with_clients(4);
    assert_true(applications().is_working);
    move_live("failback", 20, RG1, 0);
    clients[API].counts[1] = 0;
    pass_with_clients(2);
    assert_text(
        SEV_WARN,
        "0 of 1 consumer and 0 of 1 client back in rg1; missing: ORDERS/billing, orders-api");
}

static void a_stream_that_stayed_is_not_compared(void **state)
{
    (void)state;
    post_move("switchover", 10, "rg1", "rg2", ACT_RUNNING);
    pass_with_clients(2);
    post_move("switchover", 10, "rg1", "rg2", ACT_STOPPED);
    pass_with_clients(2);
    assert_false(applications().has_move);
    post_move("switchover", 10, "rg1", "rg2", ACT_DONE);
    pass_with_clients(2);
    assert_true(applications().has_move);
    assert_int_equal(applications().consumers.before, 0);
}

static void the_screens_count_only_the_applications_connections(void **state)
{
    (void)state;
    world_post(&world, &(struct event){.type = EVT_STATS,
                                       .u.stats = {.server = world_server_name(3),
                                                   .cluster = "rg2",
                                                   .connections = 30}});
    assert_int_equal(world_region(&world, "rg2").clients.number, 30);
    assert_int_equal(world_region(&world, "rg2").shown_clients.number, 0);
    assert_int_equal(world_region(&world, "rg1").shown_clients.number, 4);
    pass_with_clients(60);
    clients[API].counts[0] = 1;
    pass_with_clients(4);
    assert_int_equal(world_region(&world, "rg1").shown_delta_60s, -2);
    assert_false(world_region(&world, "rg1").shows_own_clients);
    kill_rg1();
    assert_int_equal(world_region(&world, "rg1").shown_clients.number, 2);
    assert_int_equal(world_region(&world, "rg1").shown_clients.trust, TRUST_LAST_KNOWN);
    is_list_partial = true;
    pass_with_clients(4);
    assert_int_equal(world_region(&world, "rg2").shown_clients.number, 30);
    assert_true(world_region(&world, "rg2").shows_own_clients);
}

static void a_process_that_lists_no_clients_counts_those_of_the_observer(void **state)
{
    (void)state;
    restart_with_handover();
    pass(2);
    world_post(&world, &(struct event){.type = EVT_STATS,
                                       .u.stats = {.server = world_server_name(0),
                                                   .cluster = "rg1",
                                                   .connections = 30}});
    assert_int_equal(world_region(&world, "rg1").shown_clients.number, 4);
    assert_false(world_region(&world, "rg1").shows_own_clients);
    pass(40); /* the observer has died */
    assert_int_equal(world_region(&world, "rg1").shown_clients.number, 30);
    assert_true(world_region(&world, "rg1").shows_own_clients);
}

static void a_partial_list_proves_no_absence(void **state)
{
    (void)state;
    kill_rg1();
    fail_over_to_rg2();
    is_list_partial = true;
    streams[RECLAIMED].has_pull_request = true;
    clients[API].counts[1] = 3;
    pass_with_clients(2);
    assert_text(SEV_UNKNOWN, "1 of 1 consumer and 1 of 2 clients back in rg2; 1 unknown");
}

static void report_readers(unsigned server, const char *source, int64_t count)
{
    world_post(&world, &(struct event){.type = EVT_READERS,
                                       .u.readers = {.server = world_server_name(server),
                                                     .account = "APP",
                                                     .stream = "ORDERS",
                                                     .source = source,
                                                     .count = count,
                                                     .settled = count}});
}

static void ordered_consumers_are_counted_over_all_servers_of_a_region(void **state)
{
    (void)state;
    char detail[APPLICATION_DETAIL_BYTES];
    report_readers(0, NULL, 2);
    report_readers(1, NULL, 1);
    report_readers(0, NULL, 2);
    kill_rg1();
    fail_over_to_rg2();
    bring_all_back();
    report_readers(3, NULL, 2);
    pass_with_clients(2);
    assert_text(
        SEV_WARN,
        "1 of 2 consumers and 2 of 2 clients back in rg2; missing: ORDERS/ordered consumers");
    struct application_view missing = first(APPLICATION_MISSING);
    application_print_detail(detail, &missing);
    assert_string_equal(detail, "fewer are in use: 2 of 3");
    report_readers(4, NULL, 1); /* server 3 has since listed none */
    pass_with_clients(2);
    assert_false(applications().is_working);
    report_readers(3, NULL, 2);
    report_readers(4, NULL, 1);
    pass_with_clients(2);
    assert_true(applications().is_working);
}

static void fewer_ordered_consumers_are_not_missing_for_ever(void **state)
{
    (void)state;
    report_readers(0, NULL, 2);
    kill_rg1();
    fail_over_to_rg2();
    bring_all_back();
    for (int minute = 0; minute < 6; minute++) {
        report_readers(3, NULL, 1);
        pass_with_clients(60);
    }
    assert_text(SEV_OK,
                "2 of 2 consumers and 2 of 2 clients back in rg2; 1 with fewer ordered consumers");
}

static void a_source_whose_origin_has_not_moved_is_not_compared(void **state)
{
    (void)state;
    report_readers(0, "PRICES", 1);
    kill_rg1();
    fail_over_to_rg2();
    bring_all_back();
    assert_text(SEV_OK, "1 of 1 consumer and 2 of 2 clients back in rg2");
    report_readers(3, "PRICES", 1);
    pass_with_clients(2);
    assert_text(SEV_OK, "2 of 2 consumers and 2 of 2 clients back in rg2");
}

static void a_run_whose_first_step_waits_has_a_baseline(void **state)
{
    (void)state;
    const struct evt_run run = {.run = "20261123T031044Z-switchover-9f3a",
                                .verb = "switchover",
                                .from = "rg1",
                                .to = "rg2",
                                .state = ACT_RUNNING,
                                .steps = 1};
    for (int round = 0; round < 20; round++) {
        world_post(&world, &(struct event){.type = EVT_RUN, .u.run = run});
        pass_with_clients(2);
    }
    post_move("switchover", 10, "rg1", "rg2", ACT_RUNNING);
    pass_with_clients(2);
    post_move("switchover", 10, "rg1", "rg2", ACT_DONE);
    pass_with_clients(2);
    assert_string_equal(first(APPLICATION_STAYED).reason, "still in the former region");
}

static void use_ephemerals(unsigned server, int64_t count, unsigned seconds)
{
    const struct evt_readers readers = {.server = world_server_name(server),
                                        .account = "APP",
                                        .stream = "ORDERS",
                                        .count = count,
                                        .settled = count,
                                        .are_ephemeral = true};
    for (unsigned second = 0; second < seconds; second += 2) {
        world_post(&world, &(struct event){.type = EVT_READERS, .u.readers = readers});
        pass_with_clients(2);
    }
}

static void ephemeral_consumers_are_compared_with_those_of_the_last_minute(void **state)
{
    (void)state;
    use_ephemerals(0, 3, 10);
    use_ephemerals(0, 2, 70);
    kill_rg1();
    fail_over_to_rg2();
    bring_all_back();
    use_ephemerals(3, 1, 360);
    assert_text(
        SEV_WARN,
        "1 of 2 consumers and 2 of 2 clients back in rg2; missing: ORDERS/ephemeral consumers");
    use_ephemerals(3, 2, 2);
    assert_true(applications().is_working);
}

static void the_reader_of_a_mirror_that_stays_behind_is_missing(void **state)
{
    (void)state;
    struct event mirror = world_stream("APP", "LOCAL", 0, 100);
    const struct evt_consumer reader = {.server = "rg1-n1",
                                        .cluster = "rg1",
                                        .account = "APP",
                                        .stream = "LOCAL",
                                        .consumer = "audit",
                                        .clients = "mirror"};
    world_post(&world, &mirror);
    world_post(&world, &(struct event){.type = EVT_CONSUMER, .u.consumer = reader});
    pass_with_clients(2);
    kill_rg1();
    fail_over_to_rg2();
    bring_all_back();
    assert_text(SEV_WARN, "1 of 2 consumers and 2 of 2 clients back in rg2; missing: LOCAL/audit");
}

static void a_client_that_returns_to_the_former_region_is_not_back(void **state)
{
    (void)state;
    move_live("switchover", 10, RG2, 3);
    clients[API].counts[1] = 1;
    pass_with_clients(4);
    assert_int_equal(applications().clients.back, 1);
    clients[API].counts[1] = 0;
    pass_with_clients(4);
    assert_int_equal(applications().clients.back, 0);
    assert_int_equal(applications().clients.excused, 2);
}

static void a_failback_still_expects_the_applications_that_were_missing(void **state)
{
    (void)state;
    clients[BILLING].counts[0] = 0;
    move_live("switchover", 10, RG2, 3);
    pass_with_clients(400);
    assert_int_equal(applications().missing, 2);
    move_live("failback", 20, RG1, 0);
    assert_text(SEV_WARN,
                "0 of 1 consumer and 0 of 1 client back in rg1; missing: ORDERS/billing, billing");
    restart_with_handover();
    streams[ORIGIN].has_pull_request = true;
    pass_with_clients(4);
    assert_text(SEV_WARN, "1 of 1 consumer and 0 of 1 client back in rg1; missing: billing");
    move_live("switchover", 30, RG2, 3);
    assert_int_equal(applications().clients.missing, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, applications_begin, names_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(those_that_have_not_returned_are_named),
        TEST(a_failback_still_expects_the_applications_that_were_missing),
        TEST(a_client_that_returns_to_the_former_region_is_not_back),
        TEST(a_long_name_keeps_its_end_and_shows_where_it_is_cut),
        TEST(without_a_baseline_it_is_unknown),
        TEST(ephemeral_consumers_are_compared_with_those_of_the_last_minute),
        TEST(the_reader_of_a_mirror_that_stays_behind_is_missing),
        TEST(a_run_whose_first_step_waits_has_a_baseline),
        TEST(the_baseline_reaches_a_process_that_starts_in_the_outage),
        TEST(a_process_that_starts_after_the_move_has_the_same_times),
        TEST(the_times_of_the_observer_take_precedence),
        TEST(the_stage_shows_no_time_that_the_observer_is_about_to_replace),
        TEST(what_a_dead_observer_saw_long_ago_is_no_baseline),
        TEST(idle_stopped_and_short_lived_ones_are_not_missing),
        TEST(clients_that_leave_just_before_the_outage_still_count),
        TEST(pulls_during_the_run_do_not_count),
        TEST(a_consumer_that_never_waits_is_missing_only_with_messages),
        TEST(a_consumer_is_followed_to_a_stream_of_another_name),
        TEST(a_switchover_and_a_failback_each_have_their_own_baseline),
        TEST(a_stream_that_stayed_is_not_compared),
        TEST(the_screens_count_only_the_applications_connections),
        TEST(a_process_that_lists_no_clients_counts_those_of_the_observer),
        TEST(a_partial_list_proves_no_absence),
        TEST(ordered_consumers_are_counted_over_all_servers_of_a_region),
        TEST(fewer_ordered_consumers_are_not_missing_for_ever),
        TEST(a_source_whose_origin_has_not_moved_is_not_compared),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
