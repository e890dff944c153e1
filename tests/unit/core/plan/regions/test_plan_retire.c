/*
 * test_plan_retire.c - the plan and the guards of `retire`, the verdict RETIRED, and the region that
 * replaces a retired one.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/guards/guard.h"
#include "farshore/core/health/view_alarms.h"
#include "support/core/plan_world.h"

#define RG1 0 /* a server of each region */
#define RG2 3
#define IN_RG2 "\"placement\":{\"cluster\":\"rg2\"}"
#define HOME(members) "\"farshore.home\":\"{\\\"cluster\\\":\\\"rg1\\\"," members "}\""
#define TAGGED HOME("\\\"tags\\\":[\\\"ssd\\\"]")
#define RETIRED HOME("\\\"survivor\\\":\\\"rg2\\\"")
#define NOTED HOME("\\\"origin\\\":\\\"JOBS\\\"")
#define TAIL                                                                                       \
    "\"farshore.tail\":\"{\\\"after_seq\\\":10,\\\"lost_at_least\\\":3,\\\"gates\\\":true}\""
#define JOBS "{\"name\":\"JOBS\",\"subjects\":[\"jobs.>\"]," IN_RG2 "}"
#define COPY(metadata)                                                                             \
    "{\"name\":\"COPY\",\"mirror\":{\"name\":\"JOBS\"}," IN_RG2 ",\"metadata\":{" metadata "}}"
#define PROMOTED(metadata)                                                                         \
    "{\"name\":\"COPY\",\"subjects\":[\"jobs.>\"]," IN_RG2 ",\"metadata\":{" metadata "}}"
#define PEER(name, id, active) "{\"name\":\"" name "\",\"peer\":\"" id "\",\"active\":" active "}"
#define LIVING                                                                                     \
    PEER("rg2-n2", "e", "1000") "," PEER("rg2-n3", "f", "1000") "," PEER("rg3-n1", "g", "1000")
#define DEAD(name, id) PEER(name, id, "60000000000") ","
#define META(size, dead) "{\"cluster_size\":" size ",\"replicas\":[" dead LIVING "]}"
#define ALL_PEERS META("7", DEAD("rg1-n3", "c") DEAD("rg1-n1", "a") DEAD("rg1-n2", "b"))
#define REMOVALS "remove-peer.a remove-peer.b remove-peer.c"

static struct plan *plan;
static struct plan_facts facts;
static struct plan_assigned assigned;

static void put_stream(const char *name, unsigned server, const char *origin, const char *raw)
{
    struct event event = world_stream("APP", name, server, 10);
    world_post(&world, &event);
    if (origin != NULL) {
        event = world_mirror("APP", name, origin, WORLD_MS);
        world_post(&world, &event);
    }
    plan_world_config(name, world_server_name(server), origin, NULL, raw);
}

static void put_failed_over(const char *mirror)
{
    put_stream("JOBS", RG2, NULL, JOBS);
    put_stream("COPY", RG2, "JOBS", mirror);
    put_stream("JOBS", RG2, NULL, JOBS);
    world_seconds(&world, 2);
}

static void set_rg1(bool is_alive, bool is_removed, unsigned seconds)
{
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = is_alive;
        world.is_removed[i] = is_removed;
    }
    world_conn(&world, "rg1", is_alive ? CONN_UP : CONN_LOST);
    world_seconds(&world, seconds);
}

static void make(const struct plan_request *request)
{
    plan_destroy(plan);
    plan = plan_make(world.model, &facts, request, alloc_heap());
    assert_false(plan->has_failed);
}

static void retire(const char *meta, const char *names)
{
    assigned = (struct plan_assigned){"APP", names};
    facts.membership = (struct plan_membership){true, NULL, meta, &assigned, 1};
    make(&(struct plan_request){.verb = VERB_RETIRE});
}

static void assert_finding(const char *id, enum guard_state state, const char *part)
{
    struct guard_report report;
    bool is_found = false;
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        const struct guard_finding *row = &report.rows[i];
        is_found = is_found || (strcmp(row->id, id) == 0 && row->state == state &&
                                strstr(row->text, part) != NULL);
    }
    guard_report_end(&report);
    if (!is_found) {
        fail_msg("%s has no such finding: %s", id, part);
    }
}

static int begin(void **state)
{
    (void)state;
    facts = (struct plan_facts){.is_dry = true};
    world_begin(&world, 7);
    world.leader = RG2;
    world_seconds(&world, 5);
    return 0;
}

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    return plan_world_end(state);
}

static void streams_go_before_peers_and_the_mark_comes_last(void **state)
{
    (void)state;
    struct strbuf phrase;
    set_rg1(false, false, 20);
    put_failed_over(COPY(TAGGED "," TAIL));
    retire(ALL_PEERS, "[\"COPY\",\"FARSHORE_TAIL_JOBS\",\"JOBS\"]");
    assert_string_equal(plan_world_ids(plan),
                        "discard.APP/FARSHORE_TAIL_JOBS " REMOVALS " retire.JOBS");
    assert_string_equal(plan_world_step(plan, "remove-peer.a")->body,
                        "{\"peer\":\"\",\"peer_id\":\"a\"}");
    assert_string_equal(plan_world_step(plan, "retire.JOBS")->body, "{\"metadata\":{" RETIRED "}}");
    assert_finding("G1", GUARD_GO, "DOWN");
    assert_finding("G50", GUARD_GO, "1 stream was failed over");
    assert_finding("G51", GUARD_GO, "4 of the remaining 4");
    assert_finding("G52", GUARD_GO, "3 or more messages");
    strbuf_init(&phrase, alloc_heap());
    plan_phrase(plan, NULL, 0, &phrase);
    assert_string_equal(phrase.text, "retire rg1 1 accept-data-loss");
    strbuf_destroy(&phrase);
}

static void without_a_record_the_loss_is_unknown(void **state)
{
    (void)state;
    set_rg1(false, false, 20);
    put_failed_over(COPY(TAGGED));
    retire(ALL_PEERS, "[\"COPY\",\"JOBS\"]");
    assert_non_null(strstr(plan->retirement.loss, "an unknown number of messages"));
}

static void each_stream_that_was_left_behind_is_named(void **state)
{
    (void)state;
    put_stream("BARE", RG1, NULL, "{\"name\":\"BARE\"}");
    put_stream("LEFT", RG1, NULL, "{\"name\":\"LEFT\"}");
    put_stream("LEFT_COPY", RG2, "LEFT", "{\"name\":\"LEFT_COPY\",\"mirror\":{\"name\":\"LEFT\"}}");
    set_rg1(false, false, 20);
    put_failed_over(COPY(TAGGED));
    retire(ALL_PEERS,
           "[\"BARE\",\"JOBS\",\"KV_FARSHORE_STATE\",\"LEFT\",\"LEFT_COPY\",\"UNSEEN\"]");
    assert_finding("G52", GUARD_WARN, "APP/BARE was not failed over");
    assert_finding("G52", GUARD_WARN,
                   "APP/UNSEEN was not failed over, and is deleted with an unknown");
    assert_finding("G50", GUARD_STOP, "LEFT has a mirror");
    assert_finding("G50", GUARD_STOP, "own stream KV_FARSHORE_STATE");
    assert_int_equal(plan_find_step(plan, "discard.APP/LEFT_COPY"), SIZE_MAX);
}

static void a_living_region_or_an_unfinished_move_stops_it(void **state)
{
    (void)state;
    const struct plan_move move = {.head = {.verb = VERB_FAILOVER, .stream = "JOBS"}};
    put_failed_over(COPY(TAGGED));
    facts.moves = (struct plan_moves){.rows = &move, .count = 1};
    retire(ALL_PEERS, "[\"COPY\",\"JOBS\"]");
    assert_finding("G1", GUARD_STOP, "it is running");
    assert_finding("G50", GUARD_STOP, "the failover of JOBS is unfinished");
    make(&(struct plan_request){
        .verb = VERB_RETIRE, .streams = (const char *[]){"JOBS"}, .stream_count = 1});
    assert_non_null(strstr(plan->lack, "--streams"));
}

static void only_silent_peers_of_the_region_are_removed(void **state)
{
    (void)state;
    world.is_alive[4] = false;
    set_rg1(false, false, 20);
    put_failed_over(COPY(TAGGED));
    retire("{\"cluster_size\":5,\"replicas\":[" DEAD(
               "Server name unknown at this time (peerID: Xy12)", "Xy12") DEAD("rg2-n2", "e")
               DEAD("rg1-n1", "a") PEER("rg3-n1", "g", "1000") "]}",
           "[]");
    assert_string_equal(plan_world_ids(plan), "remove-peer.Xy12 remove-peer.a retire.JOBS");
    assert_finding("G51", GUARD_WARN, "the silent server Xy12");
    assert_finding("G51", GUARD_STOP, "rg2-n2 of another region");
    assert_finding("G51", GUARD_STOP, "2 of 5 peers");
    facts.membership.error = "no meta leader";
    make(&(struct plan_request){.verb = VERB_RETIRE});
    assert_int_equal(plan->step_count, 0);
    assert_finding("G51", GUARD_STOP, "no meta leader");
}

static void a_promoted_stream_gets_a_mirror_even_after_an_interruption(void **state)
{
    (void)state;
    set_rg1(false, true, 20);
    put_stream("COPY", RG2, NULL, PROMOTED(NOTED));
    retire(META("4", ""), "[\"COPY\"]");
    assert_string_equal(plan_world_ids(plan), "note-origin.JOBS mirror.JOBS clear-origin.JOBS");
    const char *body = plan_world_step(plan, "mirror.JOBS")->body;
    assert_non_null(strstr(body, "\"name\":\"JOBS\""));
    assert_non_null(strstr(body, "\"mirror\":{\"name\":\"COPY\"}"));
    assert_non_null(strstr(body, RETIRED));
    assert_null(strstr(body, "jobs.>"));
}

static void a_retired_region_is_no_outage(void **state)
{
    (void)state;
    struct next_view step;
    struct alarms_view alarms;
    put_stream("BARE", RG1, NULL, "{\"name\":\"BARE\"}");
    set_rg1(false, false, 20);
    put_failed_over(COPY(RETIRED));
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN); /* its peers remain */
    set_rg1(false, true, 5);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_RETIRED);
    assert_int_equal(world_region(&world, "rg1").servers, 0);
    assert_int_equal(view_links(world.model), 2); /* between rg2 and rg3 */
    view_next(world.model, &step);
    assert_non_null(strstr(step.text, "farshore plan demote"));
    view_alarms(world.model, &alarms);
    assert_int_equal(alarms.counts[ALARM_UNPROTECTED], 1);
    retire(META("4", ""), "[\"COPY\",\"JOBS\"]");
    assert_non_null(strstr(plan->lack, "already retired"));
}

static void its_replacement_needs_neither_the_clear_time_nor_the_old_tags(void **state)
{
    (void)state;
    set_rg1(false, true, 20);
    put_failed_over(COPY(RETIRED "," TAIL));
    world.leader = 6; /* G53 must not wait until a leader has been watched for long */
    set_rg1(true, true, 2);
    make(&(struct plan_request){.verb = VERB_DEMOTE});
    assert_false(plan->streams[0].recovery.awaits_import); /* its loss was accepted */
    assert_finding("G26", GUARD_GO, "3 of 3");
    assert_finding("G53", GUARD_WARN, "rg1-n1 is not a peer");
    assert_string_equal(plan_world_step(plan, "move-mirror.JOBS")->body,
                        "{\"placement\":{\"cluster\":\"rg1\"}}");
    make(&(struct plan_request){.verb = VERB_FAILBACK, .from = "rg3", .to = "rg2"});
    assert_string_equal(plan_world_step(plan, "move.JOBS")->body,
                        "{\"placement\":{\"cluster\":\"rg3\"}}");
    set_rg1(true, false, 4);
    set_rg1(false, false, 20);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN);
}

/* In the account GUEST: JOBS in rg2, beside a mirror that says that it came from a retired rg1. */
static void forge_retirement(void)
{
    struct event events[] = {world_stream("GUEST", "JOBS", RG2, 10),
                             world_stream("GUEST", "COPY", RG2, 10),
                             world_mirror("GUEST", "COPY", "JOBS", WORLD_MS),
                             {.type = EVT_STREAM_CONFIG,
                              .u.stream_config = {.server = "rg2-n1",
                                                  .cluster = "rg2",
                                                  .account = "GUEST",
                                                  .stream = "COPY",
                                                  .origin = "JOBS",
                                                  .raw = COPY(RETIRED)}}};
    for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++) {
        world_post(&world, &events[i]);
    }
}

static void another_account_does_not_retire_a_region_with_origins(void **state)
{
    (void)state;
    put_stream("JOBS", RG1, NULL, "{\"name\":\"JOBS\"}");
    put_stream("COPY", RG2, "JOBS", COPY(""));
    forge_retirement();
    set_rg1(false, true, 20);
    assert_int_not_equal(world_region(&world, "rg1").verdict, VERDICT_RETIRED);
}

static void nor_one_whose_streams_were_failed_over(void **state)
{
    (void)state;
    set_rg1(false, true, 20);
    forge_retirement();
    put_failed_over(COPY(TAGGED));
    assert_int_not_equal(world_region(&world, "rg1").verdict, VERDICT_RETIRED);
    put_failed_over(COPY(RETIRED));
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_RETIRED);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(streams_go_before_peers_and_the_mark_comes_last),
        TEST(without_a_record_the_loss_is_unknown),
        TEST(each_stream_that_was_left_behind_is_named),
        TEST(a_living_region_or_an_unfinished_move_stops_it),
        TEST(only_silent_peers_of_the_region_are_removed),
        TEST(a_promoted_stream_gets_a_mirror_even_after_an_interruption),
        TEST(a_retired_region_is_no_outage),
        TEST(another_account_does_not_retire_a_region_with_origins),
        TEST(nor_one_whose_streams_were_failed_over),
        TEST(its_replacement_needs_neither_the_clear_time_nor_the_old_tags),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
