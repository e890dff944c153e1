/*
 * test_plan_unseen.c - plans, guards and waiting when the origins were never seen.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/guards/guard.h"
#include "farshore/core/plan/plan_pending.h"
#include "support/core/unseen_world.h"

#define DOWN_S 20

static struct plan *plan;
static struct guard_report report;

static void make(const struct plan_facts *facts, const struct plan_request *request)
{
    plan_destroy(plan);
    guard_report_end(&report);
    plan = plan_make(world.model, facts, request, alloc_heap());
    assert_non_null(plan);
    guard_evaluate(world.model, facts, plan, GUARD_ALL, alloc_heap(), &report);
}

static void make_failover(const struct plan_facts *facts, const struct plan_config_file *files,
                          size_t file_count)
{
    make(facts,
         &(struct plan_request){.verb = VERB_FAILOVER, .files = files, .file_count = file_count});
}

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    guard_report_end(&report);
    return plan_world_end(state);
}

static const struct guard_finding *finding(const char *id)
{
    for (uint32_t i = 0; i < report.count; i++) {
        if (strcmp(report.rows[i].id, id) == 0) {
            return &report.rows[i];
        }
    }
    fail_msg("no finding %s", id);
    return &report.rows[0];
}

static void assert_has(const char *text, const char *part)
{
    if (text == NULL || strstr(text, part) == NULL) {
        fail_msg("no \"%s\" in \"%s\"", part, text != NULL ? text : "(none)");
    }
}

static struct plan_pending pending(void)
{
    struct plan_pending out;
    plan_find_pending(world.model, plan, &out);
    return out;
}

static const struct plan_origin assigned[] = {
    {.account = "APP", .stream = "JOBS", .is_assigned = true},
    {.account = "APP", .stream = "ORDERS", .is_assigned = true}};

static struct plan_facts unlisted(const struct plan_origin *rows)
{
    struct plan_facts facts = unseen_world_listed;
    facts.origins = rows;
    facts.origin_count = 2;
    return facts;
}

static const struct plan_config_file orders_file = {
    .path = "o.json",
    .stream = "ORDERS",
    .raw = "{\"name\":\"ORDERS\",\"subjects\":[\"from.file\"]}",
    .servers = "[]"};

static void listed_configs_make_a_whole_plan(void **state)
{
    (void)state;
    unseen_world_begin(DOWN_S);
    make_failover(&unseen_world_listed, NULL, 0);
    assert_string_equal(plan_world_ids(plan),
                        "setup announce.rg1-n1 announce.rg1-n2 announce.rg1-n3 fence.JOBS "
                        "fence.ORDERS withdraw.rg1-n1 withdraw.rg1-n2 withdraw.rg1-n3 keep "
                        "promote.JOBS promote.ORDERS consumer.ORDERS.live consumer.ORDERS.worker "
                        "verify.JOBS verify.ORDERS");
    assert_string_equal(plan_world_step(plan, "fence.ORDERS")->undo_body, UNSEEN_ORDERS);
    assert_string_equal(plan_world_step(plan, "promote.ORDERS")->values[0].json, "100");
    assert_string_equal(guard_first_obstacle(&report)->id, "G23:JOBS");
    assert_has(finding("G23:JOBS")->remedy, "--waive G23:JOBS");
    assert_has(finding("G4")->text, "AUDIT");
    assert_int_equal(plan->loss.bare, 1);
    assert_int_equal(pending().unlisted, 0);
}

static void a_missing_lock_bucket_is_created_only_where_that_is_possible(void **state)
{
    struct plan_facts facts = unseen_world_listed;
    (void)state;
    unseen_world_begin(DOWN_S);
    make_failover(&facts, NULL, 0);
    assert_int_equal(finding("G6")->state, GUARD_GO);
    facts.lock.region = "rg1";
    make_failover(&facts, NULL, 0);
    assert_int_equal(finding("G6")->state, GUARD_STOP);
    assert_has(finding("G6")->remedy, "lock.region");
    facts.lock = (struct plan_lock){.state = LOCK_SILENT};
    make_failover(&facts, NULL, 0);
    assert_int_equal(finding("G6")->state, GUARD_STOP);
    assert_int_equal(plan_find_step(plan, "setup"), SIZE_MAX);
}

static void a_lock_bucket_in_another_account_is_not_created_twice(void **state)
{
    (void)state;
    unseen_world_begin(DOWN_S);
    struct event event = world_stream("OTHER", "KV_FARSHORE_LOCK", 3, 1);
    event.u.stream.created_ns = world.at_ns;
    world_post(&world, &event);
    make_failover(&unseen_world_listed, NULL, 0);
    assert_int_equal(finding("G6")->state, GUARD_STOP);
}

static void unknown_floors_are_a_stated_choice(void **state)
{
    (void)state;
    unseen_world_begin(DOWN_S);
    make_failover(&unseen_world_listed, NULL, 0);
    assert_int_equal(finding("G25")->state, GUARD_WARN);
    assert_has(finding("G25")->text, "--unknown-floors redeliver");
    assert_has(finding("G25")->remedy, "--unknown-floors skip");
    assert_has(plan_world_step(plan, "consumer.ORDERS.worker")->body, "\"opt_start_seq\":7}");
    assert_has(plan_world_step(plan, "consumer.ORDERS.live")->body, "\"deliver_policy\":\"all\"");
    make(&unseen_world_listed,
         &(struct plan_request){.verb = VERB_FAILOVER, .floors = FLOORS_SKIP});
    const struct plan_step *step = plan_world_step(plan, "consumer.ORDERS.worker");
    assert_has(step->body, "\"opt_start_seq\":{start_seq}");
    assert_string_equal(step->values[1].json, "101");
    assert_has(finding("G25")->text, "--unknown-floors skip");
}

static void the_hold_and_the_configs_are_waited_for(void **state)
{
    const struct plan_facts facts = unlisted(assigned);
    (void)state;
    unseen_world_begin(6);
    make_failover(&facts, NULL, 0);
    assert_true(pending().needs_verdict && pending().hold_left_ns > 0);
    assert_int_equal(pending().unlisted, 2);
    assert_string_equal(plan->streams[0].lack, "config never seen");
    assert_has(finding("G7")->remedy, "Wait");
    assert_has(finding("G7")->remedy, "--stream-config FILE");
    make_failover(&facts, &orders_file, 1);
    assert_int_equal(pending().unlisted, 1);
}

static void a_stall_is_waited_out_until_the_verdict_is_back(void **state)
{
    unsigned seconds = 0;
    (void)state;
    unseen_world_begin(DOWN_S);
    make_failover(&unseen_world_listed, NULL, 0);
    assert_false(plan_awaits_samples(world.model, plan, true));
    world_pass(&world, 8 * NS_PER_S);
    world_tick(&world);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_BLIND);
    assert_true(plan_awaits_samples(world.model, plan, false));
    for (; plan_awaits_samples(world.model, plan, false); seconds++) {
        world_second(&world);
    }
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_SUSPECT);
    for (; plan_awaits_samples(world.model, plan, true); seconds++) {
        world_second(&world);
    }
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN);
    assert_in_range(seconds, 1, DOWN_S);
}

static void every_verb_waits_for_the_reports_of_a_region_that_responds(void **state)
{
    const struct plan_request request = {.verb = VERB_SWITCHOVER, .from = "rg1", .to = "rg2"};
    (void)state;
    plan_world_begin("2.15.2", 7);
    make(&plan_world_told, &request);
    for (unsigned server = 3; server < 6; server++) {
        assert_string_equal(pending().unreported, "rg2");
        world_post(&world, &(struct event){.type = EVT_STREAMS,
                                           .u.streams = {.server = world_server_name(server),
                                                         .cluster = "rg2",
                                                         .is_leaders_only = true,
                                                         .is_complete = true}});
        make(&plan_world_told, &request);
    }
    assert_null(pending().unreported);
    /* The origin was listed before its mirror, so its config was not kept. */
    struct event event = world_stream("APP", "LATE", 0, 1);
    world_post(&world, &event);
    unseen_world_mirror("APP", "LATE_MIRROR", "LATE");
    make(&plan_world_told, &request);
    assert_string_equal(pending().unreported, "rg1");
    plan_world_config("LATE", "rg1-n1", NULL, "late",
                      "{\"name\":\"LATE\",\"subjects\":[\"late\"]}");
    make(&plan_world_told, &request);
    assert_null(pending().unreported);
    /* The origin of this mirror does not exist, so waiting would not help. */
    unseen_world_mirror("APP", "ORPHAN_MIRROR", "ORPHAN");
    make(&plan_world_told, &request);
    assert_null(pending().unreported);
    /* A dead observer has stored a stream that may no longer exist. */
    world_post(&world, &(struct event){.type = EVT_PAST_STREAM,
                                       .u.past_stream = {.account = "APP",
                                                         .stream = "STORED",
                                                         .cluster = "rg1",
                                                         .age_ns = 60 * NS_PER_S}});
    assert_string_equal(pending().unreported, "rg1");
    event = world_stream("APP", "STORED", 0, 1);
    world_post(&world, &event);
    assert_null(pending().unreported);
}

static void observe(unsigned seconds, int64_t unheard_s)
{
    for (unsigned i = 0; i < seconds; i++) {
        world.unheard_ns[0] = (unheard_s - 1) * NS_PER_S; /* the world adds a second */
        world_second(&world);
    }
    make_failover(&unseen_world_listed, NULL, 0);
}

static void the_meta_leader_serves_the_hold_only_of_a_region_without_urls(void **state)
{
    struct event conn = {.type = EVT_CONN,
                         .u.conn = {.region = "rg1", .state = CONN_NONE, .reason = "no URLs"}};
    (void)state;
    unseen_world_begin(1);
    world_settings(&world, NS_PER_S, 60 * NS_PER_S);
    observe(15, 100);
    assert_true(finding("G1")->state == GUARD_STOP && pending().needs_verdict);
    world_post(&world, &conn);
    observe(10, 59);
    assert_true(finding("G2")->state == GUARD_STOP && pending().needs_verdict);
    observe(1, 0); /* never heard, and not flagged offline */
    assert_int_equal(finding("G2")->state, GUARD_STOP);
    observe(1, 60);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_SUSPECT);
    assert_true(finding("G1")->state == GUARD_GO && finding("G2")->state == GUARD_GO);
    assert_false(pending().needs_verdict);
}

static void a_healthy_region_is_not_waited_for(void **state)
{
    (void)state;
    plan_world_begin("2.12.15", 7);
    unseen_world_mirror("APP", "ORDERS_MIRROR", "ORDERS");
    make_failover(&(struct plan_facts){0}, NULL, 0);
    assert_false(pending().needs_verdict);
    assert_int_equal(pending().unlisted, 0);
}

static void a_deleted_origin_is_not_waited_for(void **state)
{
    static const struct plan_origin deleted[] = {{.account = "APP", .stream = "JOBS"},
                                                 {.account = "APP", .stream = "ORDERS"}};
    const struct plan_facts facts = unlisted(deleted);
    (void)state;
    unseen_world_begin(DOWN_S);
    make_failover(&facts, NULL, 0);
    assert_int_equal(pending().unlisted, 0);
    assert_has(finding("G7")->remedy, "no stream JOBS");
}

static void a_file_stands_in_until_the_servers_list_the_config(void **state)
{
    const struct plan_facts facts = unlisted(assigned);
    (void)state;
    unseen_world_begin(DOWN_S);
    make_failover(&facts, &orders_file, 1);
    assert_has(plan_world_step(plan, "promote.ORDERS")->body, "from.file");
    assert_has(finding("G25")->remedy, "farshore plan consumers");
    make_failover(&unseen_world_listed, &orders_file, 1);
    assert_has(plan_world_step(plan, "promote.ORDERS")->body, "orders.");
}

static void a_file_must_fit_one_mirror(void **state)
{
    struct plan_config_file files[] = {orders_file, orders_file};
    const struct plan_facts facts = unlisted(assigned);
    (void)state;
    unseen_world_begin(DOWN_S);
    make_failover(&facts, files, 2);
    assert_has(plan->lack, "another file");
    files[1].stream = "NOTHING";
    make_failover(&facts, files + 1, 1);
    assert_has(plan->lack, "no mirror has the origin NOTHING");
    files[0].cluster = "rg2";
    make_failover(&facts, files, 1);
    assert_has(plan->lack, "in rg2, not in rg1");
    files[0].cluster = NULL;
    unseen_world_mirror("OTHER", "ORDERS_MIRROR", "ORDERS");
    make_failover(&facts, files, 1);
    assert_has(plan->lack, "ACCOUNT=FILE");
    files[0].account = "OTHER";
    make_failover(&facts, files, 1);
    assert_null(plan->lack);
    assert_int_equal(plan_find_step(plan, "fence.APP/ORDERS"), SIZE_MAX);
    assert_has(plan_world_step(plan, "promote.OTHER/ORDERS")->body, "from.file");
}

static void peers_without_names_stop_the_fence_until_a_file_names_them(void **state)
{
    struct plan_config_file file = orders_file;
    (void)state;
    unseen_world_begin(DOWN_S);
    world.is_removed[0] = world.is_removed[1] = world.is_removed[2] = true;
    world_second(&world);
    make_failover(&unseen_world_listed, NULL, 0);
    assert_int_equal(finding("G5")->state, GUARD_STOP);
    assert_has(finding("G5")->remedy, "--stream-config");
    file.servers = "[\"rg1-n2\",\"rg2-n1\"]";
    make_failover(&unseen_world_listed, &file, 1);
    assert_int_equal(finding("G5")->state, GUARD_GO);
    assert_has(plan_world_ids(plan), "setup announce.rg1-n2 fence.JOBS");
}

static void a_guard_with_two_findings_is_waived_once(void **state)
{
    static const struct plan_origin mixed[] = {
        {"APP", "JOBS", true, "{\"subjects\":[\"j\"]}", NULL, NULL, NULL},
        {"APP", "ORDERS", true, UNSEEN_ORDERS, "[{\"durable_name\":\"a\"}]", NULL, NULL}};
    const struct plan_facts facts = unlisted(mixed);
    struct plan_waiver waivers[4];
    (void)state;
    unseen_world_begin(DOWN_S);
    make_failover(&facts, NULL, 0);
    assert_string_equal(finding("G25")[1].id, "G25");
    assert_int_equal(guard_waivable(&report, waivers, 4), 2);
    assert_string_equal(waivers[1].id, "G25");
}

static const struct plan_request offline = {.verb = VERB_OFFLINE};

static void offline_flags_each_server_of_the_dead_region(void **state)
{
    const struct plan_facts facts = unlisted(assigned);
    struct strbuf phrase;
    (void)state;
    unseen_world_begin(DOWN_S);
    make_failover(&facts, NULL, 0);
    assert_has(finding("G7")->remedy, "farshore plan offline");
    assert_null(strstr(plan_world_ids(plan), "offline"));
    make(&facts, &offline);
    assert_string_equal(plan_world_ids(plan), "setup offline.rg1-n1 offline.rg1-n2 offline.rg1-n3");
    assert_int_equal(report.worst, GUARD_GO);
    strbuf_init(&phrase, alloc_heap());
    plan_phrase(plan, NULL, 0, &phrase);
    assert_string_equal(phrase.text, "offline rg1 3");
    strbuf_destroy(&phrase);
}

static void offline_waits_for_the_hold(void **state)
{
    (void)state;
    unseen_world_begin(6);
    make(&unseen_world_listed, &offline);
    assert_string_equal(guard_first_obstacle(&report)->id, "G1");
    assert_true(pending().needs_verdict);
}

static void offline_leaves_the_fence_window_open_if_the_configs_are_known(void **state)
{
    (void)state;
    plan_world_begin("2.12.15", 7);
    plan_world_kill(false);
    make(&unseen_world_listed, &offline);
    assert_has(plan->lack, "nothing to do");
}

static void a_survivor_that_falls_silent_is_waited_for_until_it_is_down(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    make_failover(&plan_world_told, NULL, 0);
    assert_null(pending().slow_server);
    world.is_alive[5] = false;
    world_seconds(&world, 5);
    assert_has(pending().slow_server, "rg2-n3");
    world_seconds(&world, 6);
    assert_null(pending().slow_server);
}

static void a_plan_between_live_regions_waits_for_a_slow_server_of_either(void **state)
{
    static const enum plan_verb verbs[] = {VERB_SWITCHOVER, VERB_RECONCILE, VERB_FAILBACK};
    (void)state;
    plan_world_begin("2.15.2", 7);
    world.is_alive[2] = false;
    world_seconds(&world, 5);
    for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++) {
        make(&plan_world_told,
             &(struct plan_request){.verb = verbs[i], .from = "rg1", .to = "rg2"});
        assert_has(pending().slow_server, "rg1-n3");
    }
    world_seconds(&world, 6);
    assert_null(pending().slow_server);
}

static void a_region_is_waited_for_until_its_first_connection_fails(void **state)
{
    static const enum plan_verb verbs[] = {VERB_SWITCHOVER, VERB_RECONCILE, VERB_FAILBACK};
    struct event conn = {.type = EVT_CONN, .u.conn = {.region = "rg2", .state = CONN_CONNECTING}};
    (void)state;
    world_begin(&world, 7);
    world_post(&world, &conn);
    world_conn(&world, "rg1", CONN_LOST);
    for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++) {
        make(&plan_world_told,
             &(struct plan_request){.verb = verbs[i], .from = "rg1", .to = "rg2"});
        assert_has(pending().unreported, "rg2");
    }
    conn.u.conn.reason = "connection refused";
    world_post(&world, &conn);
    assert_null(pending().unreported);
}

static void a_survivor_that_only_the_observer_has_just_seen_is_waited_for(void **state)
{
    (void)state;
    struct event saved = {.type = EVT_PAST_SERVER,
                          .u.past_server = {.server = "rg2-n4",
                                            .cluster = "rg2",
                                            .has_jetstream = true,
                                            .age_ns = 60 * NS_PER_S,
                                            .push_age_ns = -1}};
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    world_post(&world, &saved);
    make_failover(&plan_world_told, NULL, 0);
    assert_null(pending().slow_server);
    saved.u.past_server.age_ns = 5 * NS_PER_S;
    world_post(&world, &saved);
    assert_has(pending().slow_server, "rg2-n4");
}

static void a_late_verdict_of_the_observer_is_waited_for(void **state)
{
    struct event heartbeat = {.type = EVT_OBSERVER,
                              .u.observer = {.host = "watch1", .age_ns = 5 * NS_PER_S}};
    struct event verdict = {.type = EVT_PAST,
                            .u.past = {.region = "rg1",
                                       .verdict = VERDICT_DOWN,
                                       .age_ns = 5 * NS_PER_S,
                                       .for_ns = 60 * NS_PER_S,
                                       .silent_ns = 120 * NS_PER_S,
                                       .watched_ns = 120 * NS_PER_S,
                                       .trouble_ns = -1}};
    (void)state;
    world_begin_unconnected(&world);
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
        world.unheard_ns[i] = 120 * NS_PER_S;
    }
    world.leader = 6;
    world_conn(&world, "rg1", CONN_LOST);
    world_conn(&world, "rg2", CONN_UP);
    world_conn(&world, "rg3", CONN_UP);
    world_seconds(&world, 6);
    unseen_world_mirror("APP", "ORDERS_MIRROR", "ORDERS");
    world_post(&world, &heartbeat);
    world_post(&world, &verdict);
    make_failover(&(struct plan_facts){0}, NULL, 0);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_SUSPECT);
    assert_true(pending().needs_handover && !pending().needs_verdict);
    heartbeat.u.observer.age_ns = 0;
    verdict.u.past.age_ns = 0;
    world_post(&world, &heartbeat);
    world_post(&world, &verdict);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN);
    assert_false(pending().needs_handover);
}

static void a_refused_login_does_not_get_the_advice_for_a_held_lock(void **state)
{
    struct plan_facts facts = unseen_world_listed;
    (void)state;
    unseen_world_begin(DOWN_S);
    facts.lock =
        (struct plan_lock){.state = LOCK_SILENT, .why = "not connected: Authorization Violation"};
    make_failover(&facts, NULL, 0);
    assert_has(finding("G6")->remedy, "nats.operator.app");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(listed_configs_make_a_whole_plan, end),
        cmocka_unit_test_teardown(a_refused_login_does_not_get_the_advice_for_a_held_lock, end),
        cmocka_unit_test_teardown(a_missing_lock_bucket_is_created_only_where_that_is_possible,
                                  end),
        cmocka_unit_test_teardown(a_lock_bucket_in_another_account_is_not_created_twice, end),
        cmocka_unit_test_teardown(unknown_floors_are_a_stated_choice, end),
        cmocka_unit_test_teardown(the_hold_and_the_configs_are_waited_for, end),
        cmocka_unit_test_teardown(a_stall_is_waited_out_until_the_verdict_is_back, end),
        cmocka_unit_test_teardown(every_verb_waits_for_the_reports_of_a_region_that_responds, end),
        cmocka_unit_test_teardown(the_meta_leader_serves_the_hold_only_of_a_region_without_urls,
                                  end),
        cmocka_unit_test_teardown(a_survivor_that_falls_silent_is_waited_for_until_it_is_down, end),
        cmocka_unit_test_teardown(a_plan_between_live_regions_waits_for_a_slow_server_of_either,
                                  end),
        cmocka_unit_test_teardown(a_survivor_that_only_the_observer_has_just_seen_is_waited_for,
                                  end),
        cmocka_unit_test_teardown(a_region_is_waited_for_until_its_first_connection_fails, end),
        cmocka_unit_test_teardown(a_late_verdict_of_the_observer_is_waited_for, end),
        cmocka_unit_test_teardown(a_healthy_region_is_not_waited_for, end),
        cmocka_unit_test_teardown(a_deleted_origin_is_not_waited_for, end),
        cmocka_unit_test_teardown(a_file_stands_in_until_the_servers_list_the_config, end),
        cmocka_unit_test_teardown(a_file_must_fit_one_mirror, end),
        cmocka_unit_test_teardown(peers_without_names_stop_the_fence_until_a_file_names_them, end),
        cmocka_unit_test_teardown(a_guard_with_two_findings_is_waived_once, end),
        cmocka_unit_test_teardown(offline_flags_each_server_of_the_dead_region, end),
        cmocka_unit_test_teardown(offline_waits_for_the_hold, end),
        cmocka_unit_test_teardown(offline_leaves_the_fence_window_open_if_the_configs_are_known,
                                  end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
