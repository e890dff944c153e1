/*
 * test_orphans.c - mirrors of deleted and recreated streams, and jobs that a mirror takes.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/events/handover.h"
#include "farshore/core/formats/orphan.h"
#include "farshore/core/formats/queue_floors.h"
#include "farshore/core/health/fate.h"
#include "farshore/core/health/view_orphans.h"
#include "farshore/core/plan/plan.h"
#include "farshore/core/problems/problem.h"
#include "farshore/core/views/view_copies.h"
#include "farshore/core/views/view_kept.h"
#include "support/core/names_world.h"

#define DAY_NS (24 * 60 * NS_PER_MINUTE)
#define AT(day) "\"2026-03-" day "T00:00:00Z\""

/* ---- the proof ---- */

#define INFO(created, config, state)                                                               \
    "{\"created\":" AT(created) ",\"ts\":" AT("20") ",\"cluster\":{\"leader\":\"n1\"},"            \
                                                    "\"config\":{" config "},\"state\":" state "}"
#define STATE(count, first, last, first_day, last_day)                                             \
    "{\"messages\":" #count ",\"first_seq\":" #first ",\"last_seq\":" #last                        \
    ",\"first_ts\":" AT(first_day) ",\"last_ts\":" AT(last_day) "}"
#define NOTES(version, more) "\"metadata\":{\"_nats.ver\":\"" version "\"" more "}"
#define MARK ",\"farshore.auto\":\"true\""
#define KEPT(day) MARK ",\"farshore.deleted\":" AT(day)
#define OLD STATE(5, 1, 5, "01", "03")
#define MIRROR_WITH(members, notes)                                                                \
    INFO("02", "\"name\":\"M\",\"mirror\":{\"name\":\"A\"}," members notes, OLD)
#define DIRECT "\"mirror_direct\":true,"
#define OURS MIRROR_WITH(DIRECT, NOTES("2.15.3", MARK))
#define TAIL(members, more)                                                                        \
    INFO("02", "\"name\":\"FARSHORE_TAIL_A\"," members NOTES("2.15.3", more), OLD)
#define HELD "\"subjects\":[\"_HELD.FARSHORE_TAIL_A.5\"],"
#define ORIGIN_OF(created, version, state)                                                         \
    INFO(created, "\"subjects\":[\"a\"]," NOTES(version, ""), state)
#define NEW ORIGIN_OF("10", "2.15.3", STATE(9, 1, 9, "11", "12"))

static void only_a_proof_changes_a_copy_of_the_observer(void **state)
{
    static const struct {
        const char *copy, *origin;
        enum orphan_action expected, of_mirror;
        bool has_older_message;
    } rows[] = {
        {OURS, NULL, .expected = ORPHAN_KEEP},
        {MIRROR_WITH(DIRECT, NOTES("2.15.3", "")), NULL, .expected = ORPHAN_NONE},
        {MIRROR_WITH(DIRECT, NOTES("2.15.3", "")), NEW, .expected = ORPHAN_NONE},
        {MIRROR_WITH(DIRECT, NOTES("2.11.17", MARK)), NULL, .expected = ORPHAN_ARCHIVE},
        {MIRROR_WITH("", NOTES("2.11.17", MARK)), NULL, .expected = ORPHAN_KEEP},
        {INFO("02", "\"mirror\":{\"external\":{}}," NOTES("2.15.3", MARK), OLD), NULL,
         .expected = ORPHAN_ARCHIVE},
        {MIRROR_WITH("", NOTES("2.15.3", KEPT("14"))), NULL, .expected = ORPHAN_WAIT},
        {MIRROR_WITH("", NOTES("2.15.3", KEPT("13"))), NULL, .expected = ORPHAN_EXPIRE},
        {MIRROR_WITH(DIRECT, NOTES("2.15.3", KEPT("13"))), NULL, .expected = ORPHAN_KEEP},
        {MIRROR_WITH("", NOTES("2.15.3", KEPT("13"))), NEW, .expected = ORPHAN_ARCHIVE},
        /* The note is older than the mirror, or than its newest message. */
        {MIRROR_WITH("", NOTES("2.15.3", KEPT("01"))), ORIGIN_OF("01", "2.15.3", OLD),
         .expected = ORPHAN_NONE},
        {INFO("02", "\"mirror\":{}," NOTES("2.15.3", KEPT("04")), STATE(5, 1, 5, "01", "09")), NULL,
         .expected = ORPHAN_KEEP},
        /* A failover has promoted it. */
        {INFO("02", "\"name\":\"M\"," NOTES("2.15.3", MARK), OLD), NULL, .expected = ORPHAN_NONE},
        {OURS, ORIGIN_OF("01", "2.15.3", OLD), .expected = ORPHAN_NONE},
        {OURS, NEW, .expected = ORPHAN_ARCHIVE},
        /* It was restored or failed over with its messages, or has lost some. */
        {OURS, ORIGIN_OF("10", "2.15.3", STATE(9, 1, 9, "01", "12")), .expected = ORPHAN_NONE},
        {OURS, ORIGIN_OF("01", "2.15.3", STATE(2, 1, 2, "01", "01")), .expected = ORPHAN_NONE},
        /* Before 2.15 a restart may look like this, so the messages decide. */
        {OURS, ORIGIN_OF("10", "2.12.15", STATE(2, 8, 9, "11", "12")), .expected = ORPHAN_NONE},
        {OURS, ORIGIN_OF("10", "2.12.15", STATE(9, 1, 9, "11", "12")), .expected = ORPHAN_ARCHIVE,
         .has_older_message = true},
        {OURS, ORIGIN_OF("10", "2.12.15", STATE(0, 0, 0, "01", "01")), .expected = ORPHAN_ARCHIVE},
        {OURS, INFO("10", "\"subjects\":[\"_FENCED.A.>\"]", STATE(1, 1, 1, "11", "11")),
         .expected = ORPHAN_NONE},
        {OURS,
         "{\"created\":" AT("10") ",\"ts\":" AT(
             "20") ",\"cluster\":{},\"config\":{},\"state\":" STATE(0, 0, 0, "01", "01") "}",
         .expected = ORPHAN_NONE},
        {TAIL("", MARK), NULL, .expected = ORPHAN_KEEP},
        {TAIL("", MARK), NEW, .expected = ORPHAN_NONE},
        {TAIL("", MARK), NEW, .expected = ORPHAN_ARCHIVE, .of_mirror = ORPHAN_ARCHIVE},
        {TAIL("", KEPT("14")), NEW, .expected = ORPHAN_ARCHIVE},
        {TAIL(HELD, MARK), NULL, .expected = ORPHAN_NONE},
        {TAIL(HELD, MARK), NULL, .expected = ORPHAN_KEEP, .of_mirror = ORPHAN_KEEP},
        {TAIL(HELD, KEPT("14")), NEW, .expected = ORPHAN_NONE},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        const struct orphan_evidence evidence = {.copy = json_span_text(rows[i].copy),
                                                 .origin = json_span_text(rows[i].origin),
                                                 .shared_ns = rows[i].has_older_message ? 1 : 0,
                                                 .of_mirror = rows[i].of_mirror,
                                                 .keep_ns = 7 * DAY_NS};
        if (orphan_judge(&evidence) != rows[i].expected) {
            fail_msg("row %zu gives %d", i, orphan_judge(&evidence));
        }
    }
}

/* ---- the model ---- */

static void keep_mirror(void)
{
    static char more[160];
    char time[DURATION_TEXT_BYTES];
    time_print_iso(time, world.at_ns);
    (void)snprintf(
        more, sizeof(more),
        ",\"mirror\":{},\"metadata\":{\"farshore.auto\":\"true\",\"farshore.deleted\":\"%s\"}",
        time);
    streams[MIRROR].more = more;
}

static bool has_fate(void)
{
    const struct fate_options options = {.from = "rg1", .to = "rg2", .keeps_names = true};
    struct stream_fate fate;
    return fate_next(world.model, &options, &(size_t){0}, &fate);
}

static bool is_planned(void)
{
    const struct plan_request request = {.verb = VERB_FAILOVER, .from = "rg1", .to = "rg2"};
    struct plan *plan = plan_make(world.model, &(struct plan_facts){0}, &request, alloc_heap());
    bool has_stream = plan->stream_count > 0;
    plan_destroy(plan);
    return has_stream;
}

static void a_mirror_that_answers_for_a_deleted_stream_is_an_alarm(void **state)
{
    (void)state;
    streams[MIRROR].more = ",\"mirror\":{},\"mirror_direct\":true";
    pass(3);
    assert_int_equal(alarms().all, 0);
    streams[ORIGIN].name = NULL;
    pass(5);
    assert_int_equal(alarms().worst, ALARM_WRONG_READS);
    assert_non_null(strstr(step().text, "ORDERS was deleted"));
    assert_non_null(strstr(step().text, "still answers direct gets"));
    assert_non_null(strstr(step().cost, "to restore it"));
    assert_non_null(strstr(step().cost, "`nats stream rm ORDERS_MIRROR`"));
    assert_int_equal(view_orphan_work(world.model, DAY_NS), 0);
    start_later();
    pass(5);
    assert_int_equal(alarms().counts[ALARM_WRONG_READS], 1);
}

static void an_outage_is_no_deletion(void **state)
{
    (void)state;
    streams[MIRROR].more =
        ",\"mirror\":{},\"mirror_direct\":true,\"metadata\":{\"farshore.auto\":\"true\"}";
    pass(2);
    kill_rg1();
    assert_int_equal(alarms().counts[ALARM_WRONG_READS], 0);
    assert_int_equal(view_orphan_work(world.model, DAY_NS), 0);
    start_later();
    pass(20);
    assert_int_equal(alarms().counts[ALARM_WRONG_READS], 0);
    assert_true(has_fate());
    assert_true(is_planned());
}

static bool has_surplus(const char *archive)
{
    const struct stream_priority archives = {&archive, archive != NULL ? 1 : 0};
    return view_surplus(world.model, &archives, &(size_t){0}, &(struct surplus_view){0});
}

static void only_a_marked_mirror_in_healthy_regions_is_offered_for_erasing(void **state)
{
    (void)state;
    streams[MIRROR].more = ",\"mirror\":{},\"metadata\":{\"farshore.auto\":\"true\"}";
    pass(5);
    assert_false(has_surplus(NULL));
    streams[ORIGIN].name = NULL;
    pass(5);
    assert_true(has_surplus(NULL));
    assert_false(has_surplus("APP/ORDERS_*"));
    streams[MIRROR].more = ",\"mirror\":{}";
    pass(15);
    assert_false(has_surplus(NULL));
    streams[MIRROR].more = ",\"mirror\":{},\"metadata\":{\"farshore.auto\":\"true\"}";
    pass(15);
    kill_rg1();
    assert_false(has_surplus(NULL));
}

/* NULL unless people are shown it. */
static const char *remedy_of_lower_limit(void)
{
    static struct problem_list list;
    view_problems(world.model, &list);
    for (size_t i = 0; i < list.shown; i++) {
        if (strcmp(list.at[i].kind->id, "mirror-limit") == 0) {
            return list.at[i].remedy;
        }
    }
    return NULL;
}

#define MARKED ",\"mirror\":{},\"metadata\":{\"farshore.auto\":\"true\"}"

static void a_mirror_with_a_lower_limit_is_a_problem_with_its_command(void **)
{
    streams[ORIGIN].more = ",\"max_msgs\":100";
    streams[MIRROR].more = MARKED ",\"max_msgs\":200";
    pass(20);
    assert_null(remedy_of_lower_limit());
    streams[ORIGIN].more = ",\"max_msgs\":100000";
    pass(20);
    assert_string_equal(remedy_of_lower_limit(), "Run `farshore plan repair --streams ORDERS`");
    streams[MIRROR].more = ",\"mirror\":{},\"max_msgs\":200"; /* a team's own */
    pass(20);
    assert_non_null(remedy_of_lower_limit());
    streams[MIRROR].more = MARKED ",\"max_msgs\":100000";
    pass(5);
    assert_null(remedy_of_lower_limit());
}

static void a_queues_mirror_has_a_size_of_its_own_but_shares_the_age(void **)
{
    streams[ORIGIN].more = ",\"retention\":\"interest\",\"max_age\":2000000000000";
    streams[MIRROR].more = MARKED ",\"max_bytes\":1000000";
    pass(20);
    assert_null(remedy_of_lower_limit());
    streams[MIRROR].more = MARKED ",\"max_age\":1000000000000";
    pass(20);
    assert_string_equal(remedy_of_lower_limit(),
                        "Give it the max_age of ORDERS with `nats stream edit ORDERS_MIRROR`");
}

static void a_kept_mirror_is_no_problem_until_its_stream_is_created_again(void **state)
{
    struct kept_mirror_view kept;
    (void)state;
    streams[MIRROR].more = ",\"mirror\":{},\"metadata\":{\"farshore.auto\":\"true\"}";
    streams[ORIGIN].name = NULL;
    pass(5);
    assert_int_not_equal(view_orphan_work(world.model, DAY_NS), 0);
    keep_mirror();
    pass(30);
    assert_int_equal(step().kind, NEXT_NOTHING);
    assert_int_equal(view_mirrors(world.model), 0);
    assert_true(view_kept_mirror(world.model, &(size_t){0}, &kept));
    assert_string_equal(kept.origin, "ORDERS");
    assert_int_equal(view_orphan_work(world.model, DAY_NS), 0);
    assert_int_not_equal(view_orphan_work(world.model, 20 * NS_PER_S), 0);
    streams[ORIGIN].name = "ORDERS";
    streams[ORIGIN].created_ns = world.at_ns;
    start_later();
    pass(5);
    assert_int_equal(world_mirror_view(&world, "APP", "ORDERS_MIRROR").origin_break,
                     ORIGIN_RECREATED);
    assert_int_not_equal(view_orphan_work(world.model, DAY_NS), 0);
}

static void a_process_that_starts_in_an_outage_does_not_promote_a_kept_mirror(void **state)
{
    (void)state;
    streams[ORIGIN].name = NULL;
    keep_mirror();
    kill_rg1();
    start_later();
    pass(5);
    assert_false(has_fate());
    assert_false(is_planned());
}

/* ---- jobs ---- */

static void begin_queue(const char *consumer)
{
    streams[ORIGIN].more = ",\"retention\":\"workqueue\"";
    streams[ORIGIN].consumer_raw = consumer;
    pass(5);
}

static void a_wider_filter_covers_a_subject_and_a_narrower_one_does_not(void **state)
{
    (void)state;
    begin_queue("{\"ack_policy\":\"explicit\",\"filter_subjects\":[\"a\",\"*.>\"]}");
    assert_int_equal(alarms().all, 0);
    begin_queue("{\"ack_policy\":\"explicit\",\"filter_subject\":\"orders.a\"}");
    assert_int_equal(alarms().worst, ALARM_JOBS_TAKEN);
    assert_string_equal(alarms().first[ALARM_JOBS_TAKEN].subject, "orders.>");
    streams[MIRROR].name = NULL;
    pass(5);
    assert_int_equal(alarms().counts[ALARM_JOBS_TAKEN], 0);
}

static void acknowledge(void)
{
    struct event event = {.type = EVT_ACKNOWLEDGED, .u.acknowledged.until_ns = world.at_ns};
    world_post(&world, &event);
    pass(2);
}

static void taken_jobs_are_critical_until_they_are_acknowledged(void **state)
{
    (void)state;
    begin_queue("{\"ack_policy\":\"explicit\"}");
    streams[ORIGIN].consumer = NULL;
    streams[ORIGIN].seq = streams[MIRROR].seq = 127;
    pass(6);
    acknowledge();
    assert_int_equal(step().severity, SEV_CRIT);
    assert_non_null(strstr(step().text, "create a consumer on ORDERS"));
    streams[ORIGIN].consumer = "new";
    pass(30);
    assert_non_null(strstr(step().text, "requeue the jobs of ORDERS"));
    assert_non_null(strstr(step().cost, "`farshore requeue APP/ORDERS --from-seq 108`"));
    acknowledge();
    assert_int_equal(alarms().all, 0);
}

static void nothing_is_erased_from_the_mirror_of_a_queue_that_could_have_a_copy(void **)
{
    streams[MIRROR].more = ",\"mirror\":{},\"metadata\":{\"farshore.auto\":\"true\"}";
    streams[ORIGIN].removed = 100;
    pass(5);
    assert_true(has_surplus(NULL));
    begin_queue("{\"ack_policy\":\"explicit\"}");
    assert_int_equal(alarms().all, 0);
    assert_false(has_surplus(NULL));
}

/* The consumers of orders.a and orders.b. One that was never created does not exist. */
static struct worker {
    int64_t created_ns;
    uint64_t ack_seq;
} workers[2];

static void pass_with_workers(unsigned seconds)
{
    static const char *const configs[] = {
        "{\"ack_policy\":\"explicit\",\"durable_name\":\"a\",\"filter_subject\":\"orders.a\"}",
        "{\"ack_policy\":\"explicit\",\"durable_name\":\"b\",\"filter_subjects\":[\"orders.b\"]}"};
    for (; seconds > 0; seconds--) {
        for (size_t i = 0; i < 2; i++) {
            struct event event = {.type = EVT_CONSUMER,
                                  .u.consumer = {.server = "rg1-n1",
                                                 .cluster = "rg1",
                                                 .account = "APP",
                                                 .stream = "ORDERS",
                                                 .consumer = i == 0 ? "a" : "b",
                                                 .is_leader = true,
                                                 .created_ns = workers[i].created_ns,
                                                 .ack_seq = workers[i].ack_seq,
                                                 .raw = configs[i]}};
            if (workers[i].created_ns != 0) {
                world_post(&world, &event);
            }
        }
        pass(1);
    }
}

/* The queue's last job is 107. */
static void begin_workers(uint64_t floor_a, uint64_t floor_b)
{
    streams[ORIGIN].consumer = NULL;
    streams[ORIGIN].subjects = "orders.a\",\"orders.b";
    workers[0] = (struct worker){world.at_ns, floor_a};
    workers[1] = (struct worker){world.at_ns, floor_b};
    pass_with_workers(20);
    streams[ORIGIN].more = ",\"retention\":\"workqueue\"";
    pass_with_workers(3);
    assert_int_equal(alarms().all, 0);
}

static void recreate_worker(size_t index, uint64_t floor)
{
    workers[index] = (struct worker){world.at_ns, floor};
    pass_with_workers(3);
}

static void assert_floors(uint64_t from_seq, uint64_t floor_a, uint64_t floor_b)
{
    const struct alarm_view alarm = alarms().first[ALARM_JOBS_TAKEN];
    uint64_t a = 0, b = 0;
    assert_true(queue_floors_find(json_span_text(alarm.floors), "orders.a", &a));
    assert_true(queue_floors_find(json_span_text(alarm.floors), "orders.b", &b));
    assert_int_equal(a, floor_a);
    assert_int_equal(b, floor_b);
    assert_int_equal(alarm.from_seq, from_seq);
}

static void each_subject_keeps_the_floor_of_its_first_deleted_consumer(void **state)
{
    (void)state;
    begin_workers(1, 50);
    recreate_worker(0, 105);
    workers[1].ack_seq = 100;
    pass_with_workers(3);
    recreate_worker(1, 106);
    assert_floors(2, 1, 100);
    recreate_worker(0, 0);
    recreate_worker(1, 0);
    assert_floors(2, 1, 100);
}

static void a_consumer_that_finished_no_job_gets_all_its_jobs_back(void **state)
{
    (void)state;
    begin_workers(0, 100);
    workers[0].created_ns = workers[1].created_ns = 0;
    pass_with_workers(20);
    assert_floors(1, 0, 100);
}

static void a_consumer_that_was_recreated_without_a_loss_keeps_its_floor(void **state)
{
    (void)state;
    begin_workers(1, 107);
    recreate_worker(1, 0);
    assert_int_equal(alarms().all, 0);
    recreate_worker(0, 0);
    assert_floors(2, 1, 107);
}

static void a_subject_that_never_had_a_consumer_has_no_floor(void **state)
{
    (void)state;
    uint64_t floor = 0;
    begin_workers(90, 100);
    recreate_worker(0, 0);
    streams[ORIGIN].subjects = "orders.a\",\"orders.b\",\"orders.c";
    pass_with_workers(3);
    assert_floors(1, 90, 100);
    assert_false(queue_floors_find(json_span_text(alarms().first[ALARM_JOBS_TAKEN].floors),
                                   "orders.c", &floor));
}

static void a_run_may_delete_a_queues_consumers(void **state)
{
    (void)state;
    begin_queue("{\"ack_policy\":\"explicit\"}");
    post_run("switchover", ACT_RUNNING, (const char *const[]){"move.APP/ORDERS", NULL});
    streams[ORIGIN].consumer = NULL;
    pass(6);
    assert_int_equal(alarms().counts[ALARM_JOBS_TAKEN], 0);
}

#define DURABLE "{\"ack_policy\":\"explicit\",\"durable_name\":\"worker\"}"

/* The lists of the streams come every second, and those of the consumers only now and then. */
static void list_consumers_once(unsigned seconds)
{
    is_polling_configs = true;
    pass(1);
    is_polling_configs = false;
    pass(seconds - 1);
}

static void create_queue_again(unsigned servers, int leader, const char *consumer)
{
    streams[ORIGIN].name = "ORDERS";
    streams[ORIGIN].servers = servers;
    streams[ORIGIN].leader = leader;
    streams[ORIGIN].created_ns = world.at_ns + NS_PER_S;
    streams[ORIGIN].consumer = consumer;
    streams[ORIGIN].seq = 0;
}

/* A queue counts as deleted only once every server of its region has left it out twice. */
static void a_list_that_lacks_the_queue_too_is_no_alarm(void **state)
{
    (void)state;
    streams[ORIGIN].servers = 1; /* only its leader lists it */
    begin_queue(DURABLE);
    int64_t deleted_at_ns = world.at_ns;
    streams[ORIGIN].name = NULL;
    list_consumers_once(1);
    world_seconds(&world, 2); /* the next lists are late */
    assert_int_equal(alarms().counts[ALARM_JOBS_TAKEN], 0);
    assert_string_equal(logged(deleted_at_ns, SEV_CRIT), "");
}

static void lose_jobs(void)
{
    begin_queue(DURABLE);
    streams[ORIGIN].consumer = NULL;
    streams[ORIGIN].seq = streams[MIRROR].seq = 127;
    pass(6);
    assert_int_equal(alarms().counts[ALARM_JOBS_TAKEN], 1);
}

static void a_new_queue_does_not_inherit_the_alarm_of_a_deleted_one(void **state)
{
    (void)state;
    lose_jobs();
    streams[ORIGIN].name = NULL;
    pass(5);
    create_queue_again(RG2, 4, "new");
    for (unsigned second = 0; second < 10; second++) {
        pass(1);
        assert_int_equal(alarms().counts[ALARM_JOBS_TAKEN], 0);
    }
}

static void the_alarm_also_ends_if_no_poll_saw_the_deletion(void **state)
{
    (void)state;
    lose_jobs();
    create_queue_again(RG1, 0, "new");
    pass(2);
    assert_int_equal(alarms().counts[ALARM_JOBS_TAKEN], 0);
    streams[MIRROR].created_ns = world.at_ns;
    streams[MIRROR].seq = 0;
    pass(5);
    assert_int_equal(alarms().counts[ALARM_JOBS_TAKEN], 0);
}

static void the_alarm_outlasts_a_failover(void **state)
{
    (void)state;
    lose_jobs();
    kill_rg1();
    promote_mirror(2);
    reclaim_name(2);
    streams[RECLAIMED].more = streams[ORIGIN].more;
    streams[RECLAIMED].consumer_raw = DURABLE;
    pass(10);
    assert_int_equal(alarms().counts[ALARM_JOBS_TAKEN], 1);
    assert_null(alarms().first[ALARM_JOBS_TAKEN].subject);
}

static void a_new_queue_has_a_moment_to_get_its_consumers(void **state)
{
    (void)state;
    begin_queue(DURABLE);
    create_queue_again(RG2, 4, NULL);
    list_consumers_once(1);
    streams[ORIGIN].consumer = "new";
    streams[ORIGIN].seq = 5;
    pass(9);
    list_consumers_once(10);
    assert_int_equal(alarms().counts[ALARM_JOBS_TAKEN], 0);
}

/* The old mirror connects to the new queue, and the old consumer's floor says nothing about that. */
static void an_old_mirror_takes_the_jobs_of_a_new_queue_without_consumers(void **state)
{
    (void)state;
    begin_queue(DURABLE);
    create_queue_again(RG1, 0, NULL);
    streams[ORIGIN].seq = 5;
    pass(10);
    assert_string_equal(alarms().first[ALARM_JOBS_TAKEN].subject, "orders.>");
    streams[ORIGIN].consumer = "new";
    pass(10);
    assert_int_equal(alarms().counts[ALARM_JOBS_TAKEN], 1);
    assert_int_equal(alarms().first[ALARM_JOBS_TAKEN].from_seq, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, names_begin, names_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_proof_changes_a_copy_of_the_observer),
        TEST(a_mirror_that_answers_for_a_deleted_stream_is_an_alarm),
        TEST(an_outage_is_no_deletion),
        TEST(only_a_marked_mirror_in_healthy_regions_is_offered_for_erasing),
        TEST(a_mirror_with_a_lower_limit_is_a_problem_with_its_command),
        TEST(a_queues_mirror_has_a_size_of_its_own_but_shares_the_age),
        TEST(a_kept_mirror_is_no_problem_until_its_stream_is_created_again),
        TEST(a_process_that_starts_in_an_outage_does_not_promote_a_kept_mirror),
        TEST(a_wider_filter_covers_a_subject_and_a_narrower_one_does_not),
        TEST(taken_jobs_are_critical_until_they_are_acknowledged),
        TEST(nothing_is_erased_from_the_mirror_of_a_queue_that_could_have_a_copy),
        TEST(each_subject_keeps_the_floor_of_its_first_deleted_consumer),
        TEST(a_consumer_that_finished_no_job_gets_all_its_jobs_back),
        TEST(a_consumer_that_was_recreated_without_a_loss_keeps_its_floor),
        TEST(a_subject_that_never_had_a_consumer_has_no_floor),
        TEST(a_run_may_delete_a_queues_consumers),
        TEST(a_list_that_lacks_the_queue_too_is_no_alarm),
        TEST(a_new_queue_does_not_inherit_the_alarm_of_a_deleted_one),
        TEST(the_alarm_also_ends_if_no_poll_saw_the_deletion),
        TEST(the_alarm_outlasts_a_failover),
        TEST(a_new_queue_has_a_moment_to_get_its_consumers),
        TEST(an_old_mirror_takes_the_jobs_of_a_new_queue_without_consumers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
