/*
 * test_evidence.c - each cause is named from its evidence, and healthy look-alikes raise nothing.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/problems/problem.h"
#include "farshore/core/views/view_reader_trouble.h"
#include "farshore/core/views/view_storage.h"
#include "farshore/core/views/view_stream_writes.h"
#include "farshore/core/views/view_streams.h"
#include "support/core/world.h"

#define MIB (INT64_C(1) << 20)
#define ORDERS 0 /* its index */

static struct world world;
static struct problem_list list;

/* What the servers report each second. */
static struct {
    const char *settings; /* more members of the config of ORDERS */
    struct evt_stream stream;
    struct evt_consumer consumer; /* every 10 s, if it has a name */
    int64_t stored[6];            /* of 100 MiB */
    bool is_disabled[6];
    int64_t late_ns[6];
    unsigned second;
} now;

static void post_server(unsigned server)
{
    const char *name = world_server_name(server), *region = world_region_name(server);
    if (now.late_ns[server] > 0) {
        world_post(&world, &(struct event){.type = EVT_SERVER,
                                           .u.server = {.server = name,
                                                        .cluster = region,
                                                        .via = region,
                                                        .kind = ASK_STREAMS,
                                                        .rtt_ns = now.late_ns[server],
                                                        .has_jetstream = true}});
    }
    world_post(&world, &(struct event){.type = EVT_STREAMS,
                                       .u.streams = {.server = name,
                                                     .cluster = region,
                                                     .is_complete = !now.is_disabled[server],
                                                     .is_disabled = now.is_disabled[server],
                                                     .file_bytes = now.stored[server],
                                                     .file_limit_bytes = 100 * MIB}});
}

static void pass(unsigned seconds)
{
    char raw[256];
    (void)snprintf(raw, sizeof(raw), "{\"name\":\"ORDERS\",\"num_replicas\":3%s}", now.settings);
    for (unsigned i = 0; i < seconds; i++) {
        world_second(&world);
        world_post(&world, &(struct event){.type = EVT_STREAM, .u.stream = now.stream});
        world_post(&world, &(struct event){.type = EVT_STREAM_CONFIG,
                                           .u.stream_config = {.server = now.stream.server,
                                                               .cluster = "rg1",
                                                               .account = "APP",
                                                               .stream = "ORDERS",
                                                               .subjects = "orders.>",
                                                               .replicas = 3,
                                                               .raw = raw}});
        if (now.consumer.consumer != NULL && now.second++ % 10 == 0) {
            world_post(&world, &(struct event){.type = EVT_CONSUMER, .u.consumer = now.consumer});
        }
        for (unsigned server = 0; server < 6; server++) {
            if (world.is_alive[server] || now.late_ns[server] > 0) {
                post_server(server);
            }
        }
    }
}

static int begin(void **state)
{
    static char raft[128];
    (void)state;
    world_begin(&world, 6);
    memset(&now, 0, sizeof(now));
    (void)snprintf(raft, sizeof(raft), "leader:%s current:%s current:%s", world_server_name(0),
                   world_server_name(1), world_server_name(2));
    now.settings = "";
    now.stream = world_stream("APP", "ORDERS", 0, 100).u.stream;
    now.stream.raft = raft;
    now.stream.account_key = "AKEY";
    pass(5);
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static void add_consumer(const char *raw)
{
    now.consumer = (struct evt_consumer){.server = world_server_name(0),
                                         .cluster = "rg1",
                                         .account = "APP",
                                         .stream = "ORDERS",
                                         .consumer = "mailer",
                                         .is_leader = true,
                                         .created_ns = 1,
                                         .ack_seq = 100,
                                         .delivered_seq = 100,
                                         .deliveries = 100,
                                         .has_pull_request = true,
                                         .raw = raw};
    pass(10);
}

/* NULL unless people are shown a problem of this kind. */
static const struct problem *shown(const char *id)
{
    view_problems(world.model, &list);
    for (size_t i = 0; i < list.shown; i++) {
        if (strcmp(list.at[i].kind->id, id) == 0) {
            return &list.at[i];
        }
    }
    return NULL;
}

static const struct problem *expect(const char *id, enum severity severity, const char *text)
{
    const struct problem *problem = shown(id);
    assert_non_null(problem);
    assert_string_equal(problem->text, text);
    assert_int_equal(problem->severity, severity);
    assert_true(problem->hurts[0] != '\0' && problem->remedy[0] != '\0');
    return problem;
}

static enum stream_writes writes(void)
{
    return view_stream_writes(world.model, ORDERS).state;
}

/* ---- limits ---- */

static void a_stream_that_discards_new_messages_warns_and_then_refuses(void **state)
{
    (void)state;
    now.settings = ",\"discard\":\"new\",\"max_msgs\":110";
    pass(12);
    expect("storage-low", SEV_WARN, "stream ORDERS is 90 % full: 100 of 110 messages");
    assert_int_equal(writes(), WRITES_OK);
    now.stream.msgs = 110;
    pass(5);
    assert_int_equal(
        expect("stream-full", SEV_CRIT, "stream ORDERS is full: 110 of 110 messages")->moving_helps,
        TRI_NO);
    assert_null(shown("storage-low"));
    assert_int_equal(writes(), WRITES_STREAM_FULL);
}

static void the_remedy_for_a_limit_deletes_nothing_and_includes_the_mirror(void **state)
{
    struct event copy = world_stream("APP", "ORDERS_MIRROR", 3, 100);
    struct event mirror = world_mirror("APP", "ORDERS_MIRROR", "ORDERS", 100 * WORLD_MS);
    (void)state;
    now.settings = ",\"discard\":\"new\",\"max_msgs\":110";
    pass(12);
    assert_string_equal(shown("storage-low")->remedy, "Raise max_msgs of ORDERS");
    now.stream.msgs = 110;
    pass(5);
    world_post(&world, &copy);
    world_post(&world, &mirror);
    pass(1);
    assert_string_equal(shown("stream-full")->remedy,
                        "Raise max_msgs of ORDERS, then `farshore run repair` for its mirror");
}

static void the_log_has_the_cause_without_its_effects(void **state)
{
    (void)state;
    now.settings = ",\"discard\":\"new\",\"max_msgs\":100";
    pass(20);
    assert_true(world_has_change(&world, "stream ORDERS is full"));
    assert_false(world_has_change(&world, "100 % full"));
}

static void a_full_queue_names_the_missing_worker_although_its_backlog_cannot_grow(void **state)
{
    (void)state;
    now.settings = ",\"retention\":\"workqueue\",\"discard\":\"new\",\"max_msgs\":100";
    add_consumer("{\"durable_name\":\"mailer\"}");
    now.consumer.pending = 100;
    pass(10);
    assert_null(strstr(shown("stream-full")->title, "has no worker"));
    now.consumer.has_pull_request = false;
    pass(10);
    assert_non_null(strstr(shown("stream-full")->title, "mailer has no worker"));
}

static void max_bytes_refuses_once_a_usual_message_does_not_fit(void **state)
{
    (void)state;
    now.stream.bytes = 100 * 1000;
    now.settings = ",\"discard\":\"new\",\"max_bytes\":101000";
    pass(1);
    assert_int_equal(writes(), WRITES_OK);
    now.settings = ",\"discard\":\"new\",\"max_bytes\":100999";
    pass(1);
    assert_int_equal(writes(), WRITES_STREAM_FULL);
}

static void a_stream_that_discards_old_messages_may_stay_at_its_limit(void **state)
{
    (void)state;
    now.settings = ",\"discard\":\"old\",\"max_msgs\":100";
    pass(20);
    assert_int_equal(view_stream_fill(world.model, ORDERS).pct, 100);
    assert_int_equal(writes(), WRITES_OK);
    assert_null(shown("stream-full"));
    assert_null(shown("storage-low"));
}

static void report_account(int64_t bytes)
{
    world_post(&world, &(struct event){.type = EVT_ACCOUNT_STORAGE,
                                       .u.account_storage = {.account_key = "AKEY",
                                                             .file_bytes = bytes,
                                                             .file_limit_bytes = 300 * MIB}});
}

static void a_full_account_names_what_fills_it(void **state)
{
    (void)state;
    report_account(280 * MIB);
    pass(12);
    expect("storage-low", SEV_WARN, "account APP is 93 % full: 280 of 300 MiB");
    report_account(301 * MIB);
    report_account(0); /* by a server that has just started */
    pass(2);
    const struct problem *problem =
        expect("account-full", SEV_CRIT, "account APP is full: 301 of 300 MiB");
    assert_string_equal(problem->cause, "Stream ORDERS takes 100 % of that storage");
    assert_non_null(strstr(problem->title, " MiB, 100 % in ORDERS"));
    assert_string_equal(problem->hurts, "ORDERS refuses writes");
    report_account(10 * MIB);
    pass(2);
    assert_null(shown("account-full"));
    assert_int_equal(writes(), WRITES_OK);
}

static void report_tiers(int one_replica, int three_replicas)
{
    char raw[256];
    (void)snprintf(raw, sizeof(raw),
                   "{\"tiers\":{\"R1\":{\"storage\":%d,\"limits\":{\"max_storage\":10000}},"
                   "\"R3\":{\"storage\":%d,\"limits\":{\"max_storage\":10000}}}}",
                   one_replica, three_replicas);
    world_post(&world,
               &(struct event){.type = EVT_ACCOUNT_USAGE, .u.account_usage = {"AKEY", 0, raw}});
}

static void a_tier_refuses_only_its_own_streams_and_only_while_that_is_recent(void **state)
{
    (void)state;
    report_tiers(10000, 20000);
    assert_int_equal(writes(), WRITES_OK);
    report_tiers(0, 30000);
    assert_int_equal(writes(), WRITES_ACCOUNT_FULL);
    pass(61);
    assert_int_equal(writes(), WRITES_OK);
}

static void full_servers_are_critical_once_they_cost_a_stream_its_quorum(void **state)
{
    char text[PROBLEM_TEXT_BYTES];
    (void)state;
    now.stored[3] = now.stored[0] = 101 * MIB;
    pass(2);
    (void)snprintf(text, sizeof(text), "server %s and 1 more are full: 101 of 100 MiB",
                   world_server_name(0));
    expect("server-full", SEV_WARN, text);
    now.stored[1] = 101 * MIB;
    now.stored[3] = 0;
    pass(12);
    const struct problem *problem = expect("server-full", SEV_CRIT, text);
    assert_int_equal(problem->moving_helps, TRI_NO);
    assert_non_null(strstr(problem->remedy, "max_file_store"));
    assert_null(shown("storage-low"));
}

static void an_account_expires_by_its_newest_jwt(void **state)
{
    struct event event = {.type = EVT_ACCOUNT_EXPIRY,
                          .u.account_expiry = {"AKEY", 1, world.at_ns + 5 * NS_PER_S}};
    (void)state;
    world_post(&world, &event);
    pass(3);
    assert_null(shown("account-expired"));
    pass(4);
    expect("account-expired", SEV_CRIT, "account APP has expired");
    world_post(&world,
               &(struct event){.type = EVT_ACCOUNT_EXPIRY, .u.account_expiry = {"AKEY", 2, 0}});
    world_post(&world, &event);
    assert_int_equal(writes(), WRITES_OK);
}

/* ---- leaders and servers ---- */

static void a_stream_without_a_leader_is_a_problem_after_an_election(void **state)
{
    (void)state;
    now.stream.is_leader = false;
    pass(12);
    assert_int_equal(writes(), WRITES_NO_LEADER);
    assert_null(shown("stream-leaderless"));
    pass(10);
    assert_non_null(
        strstr(expect("stream-leaderless", SEV_CRIT, "stream ORDERS in rg1 has no leader")->cause,
               "unknown"));
    world.is_alive[1] = world.is_alive[2] = false;
    pass(5);
    assert_non_null(strstr(shown("stream-leaderless")->cause, "1/3 servers respond"));
    assert_string_equal(shown("stream-leaderless")->brief, "NO LEADER: stream ORDERS");
}

static void a_reason_that_is_too_long_ends_with_a_whole_clause(void **state)
{
    struct region_view region;
    struct event copy = world_stream("APP", "ORDERS_MIRROR", 3, 100);
    struct event mirror = world_mirror("APP", "ORDERS_MIRROR", "ORDERS", 0);
    struct event write = {.type = EVT_WRITE,
                          .u.write = {.via = "rg1",
                                      .subject = "orders.farshore-probe",
                                      .result = WRITE_TAKEN,
                                      .stream = "ORDERS"}};
    (void)state;
    world_post(&world, &copy);
    world_post(&world, &mirror);
    world_post(&world, &write);
    world.is_alive[1] = world.is_alive[2] = false;
    write.u.write.result = WRITE_ERROR;
    write.u.write.stream = NULL;
    for (int i = 0; i < 10; i++) {
        world_post(&world, &write);
        pass(1);
    }
    view_region(world.model, 0, &region);
    assert_string_equal(region.reason, "1/3 servers respond; R3 streams have no quorum: rg1-n2, "
                                       "rg1-n3 not responding; write probes: 0/1 accept writes");
}

static void run_nudge(unsigned number)
{
    char id[64];
    (void)snprintf(id, sizeof(id), "20261123T03124%uZ-nudge-9f3a", number);
    struct event run = {.type = EVT_RUN,
                        .u.run = {.run = id, .verb = "nudge", .state = ACT_RUNNING}};
    world_post(&world, &run);
    pass(2);
    run.u.run.state = ACT_STOPPED;
    world_post(&world, &run);
    pass(2);
}

static void an_outage_does_not_come_and_go_with_the_runs_that_hide_it(void **state)
{
    (void)state;
    now.stream.is_leader = false;
    pass(22);
    run_nudge(1);
    run_nudge(2);
    assert_int_equal(shown("stream-leaderless")->returns, 0);
    now.stream.is_leader = true;
    pass(2);
    assert_null(shown("stream-leaderless"));
}

static void no_application_is_served_only_if_no_stream_has_a_leader(void **state)
{
    struct event other = world_stream("APP", "INVOICES", 0, 100);
    (void)state;
    now.stream.is_leader = false;
    pass(22);
    assert_true(shown("stream-leaderless")->is_total);
    world_post(&world, &other);
    pass(1);
    assert_false(shown("stream-leaderless")->is_total);
}

/* A server that has restarted does not know the names of its peers until they respond. */
static void restart_the_third_replica(uint64_t seq)
{
    world.is_alive[0] = world.is_alive[1] = false;
    world.run[2]++;
    now.stream = world_stream("APP", "ORDERS", 2, seq).u.stream;
    now.stream.is_sole = true; /* until it has read its assignments, it leads on its own */
    for (unsigned i = 0; i < 15; i++) {
        world_second(&world);
    }
    pass(1);
    now.stream.is_sole = now.stream.is_leader = false;
    now.stream.leader = NULL;
    now.stream.raft = "unknown:rg1-n3 unknown:? unknown:?";
    pass(20);
}

static void a_restarted_replica_without_its_raft_group_is_no_leader(void **state)
{
    (void)state;
    now.stream.group = "S-R3F-a";
    now.stream.is_leader = false;
    pass(22);
    now.stream.is_leader = now.stream.is_sole = true;
    now.stream.group = now.stream.raft = NULL;
    pass(6);
    assert_int_equal(writes(), WRITES_NO_LEADER);
    now.stream.group = "S-R3F-a"; /* its peers were removed */
    pass(1);
    assert_int_equal(writes(), WRITES_OK);
}

static void a_replica_with_unnamed_peers_lacks_the_dead_servers_of_its_region(void **state)
{
    (void)state;
    restart_the_third_replica(100);
    assert_string_equal(shown("stream-leaderless")->remedy, "Start rg1-n1");
}

static void an_outdated_replica_that_restarts_alone_is_no_rollback(void **state)
{
    struct event copy = world_stream("APP", "ORDERS_MIRROR", 3, 90);
    struct event mirror = world_mirror("APP", "ORDERS_MIRROR", "ORDERS", 100 * WORLD_MS);
    struct stream_view origin;
    (void)state;
    world_post(&world, &copy);
    world_post(&world, &mirror);
    pass(1);
    restart_the_third_replica(80);
    assert_false(world_has_change(&world, "went backwards"));
    assert_true(view_stream(world.model, ORDERS, &origin));
    assert_int_equal(origin.last_seq, 100);
    assert_string_equal(shown("stream-leaderless")->remedy, "Start rg1-n1");

    now.stream = world_stream("APP", "ORDERS", 2, 80).u.stream; /* it is really elected */
    now.stream.raft = "leader:rg1-n3 current:rg1-n1 current:rg1-n2";
    pass(15);
    assert_true(world_has_change(&world, "went backwards"));
}

static void a_consumer_without_a_leader_has_no_count(void **state)
{
    struct consumer_view view;
    (void)state;
    add_consumer("{\"durable_name\":\"mailer\"}");
    struct event follower = {.type = EVT_CONSUMER, .u.consumer = now.consumer};
    follower.u.consumer.is_leader = false;
    follower.u.consumer.is_leaderless = true;
    pass(1);
    world_post(&world, &follower); /* only this replica is cut off */
    view_consumer(world.model, 0, &view);
    assert_int_equal(view.state, CONSUMER_CAUGHT_UP);
    now.consumer = follower.u.consumer;
    pass(40);
    view_consumer(world.model, 0, &view);
    assert_int_equal(view.state, CONSUMER_NO_LEADER);
    assert_int_equal(view.pending.trust, TRUST_UNKNOWN);
    assert_string_equal(
        expect("consumer-leaderless", SEV_WARN, "consumer mailer of ORDERS has no leader")->brief,
        "NO LEADER: consumer mailer");
}

/* For so long, the first `count` servers take 2 s to reply. */
static void reply_late(unsigned count, unsigned seconds)
{
    for (unsigned i = 0; i < count; i++) {
        now.late_ns[i] = 2 * NS_PER_S;
        world.is_alive[i] = false;
    }
    pass(seconds);
    for (unsigned i = 0; i < count; i++) {
        now.late_ns[i] = 0;
        world.is_alive[i] = true;
    }
}

static void a_server_is_slow_only_repeatedly_and_beside_a_fast_one(void **state)
{
    (void)state;
    reply_late(1, 2);
    assert_null(shown("server-slow"));
    pass(20);
    reply_late(1, 6);
    assert_string_equal(shown("server-slow")->hurts, "ORDERS has slow writes");
    assert_in_range(shown("server-slow")->for_ns, 6 * NS_PER_S, 10 * NS_PER_S);
    assert_int_equal(view_server_slowness(world.model, world_server_name(0)), 2 * NS_PER_S);
    pass(17);
    reply_late(3, 8);
    assert_null(shown("server-slow"));
}

/* As when farshore's connection goes through a server that stalls. */
static void replies_that_are_late_together_blame_no_server(void **state)
{
    (void)state;
    reply_late(1, 1);
    for (unsigned second = 0; second < 30; second++) {
        reply_late(second < 8 ? 3 : second == 8 ? 1 : 0, 1);
        assert_true(view_server_slowness(world.model, world_server_name(0)) <= 0);
    }
}

/* A server's place among the meta leader's peers does not depend on our connection. */
static void reply_late_while_missed(int leader, unsigned first, unsigned last)
{
    world.leader = leader;
    for (unsigned second = 0; second < 8; second++) {
        reply_late(3, 1);
        for (unsigned i = 0; i < world.servers; i++) {
            world.unheard_ns[i] = i >= first && i <= last ? 2 * NS_PER_S : 100 * WORLD_MS;
        }
        world_meta(&world, (unsigned)leader);
    }
}

static void expect_only_slow(int server)
{
    for (int i = 0; i < 3; i++) {
        assert_int_equal(view_server_slowness(world.model, world_server_name((unsigned)i)) > 0,
                         i == server);
    }
}

static void the_meta_leader_shows_which_server_delays_all_replies(void **state)
{
    (void)state;
    reply_late_while_missed(3, 1, 1);
    expect_only_slow(1);
}

static void a_meta_leader_that_misses_everyone_has_stalled_itself(void **state)
{
    (void)state;
    reply_late_while_missed(0, 1, 5);
    expect_only_slow(0);
}

static void a_region_that_is_missed_as_a_whole_has_no_slow_server(void **state)
{
    (void)state;
    reply_late_while_missed(3, 0, 2);
    expect_only_slow(-1);
}

static void a_reply_that_was_overtaken_blames_no_server(void **state)
{
    (void)state;
    now.late_ns[0] = 2 * NS_PER_S;
    pass(10);
    assert_null(shown("server-slow"));
}

static void a_disabled_server_is_called_removed_only_if_the_meta_group_lacks_it(void **state)
{
    (void)state;
    now.is_disabled[2] = true;
    pass(3);
    assert_null(shown("server-removed"));
    world.is_removed[2] = true;
    pass(3);
    assert_string_equal(shown("server-removed")->subject, world_server_name(2));
}

static void a_stalled_source_quotes_the_server(void **state)
{
    struct event source = {.type = EVT_SOURCE,
                           .u.source = {.server = world_server_name(0),
                                        .account = "APP",
                                        .account_key = "AKEY",
                                        .stream = "ORDERS",
                                        .origin = "SHOP",
                                        .external = "$JS.hub.API",
                                        .active_ns = -1,
                                        .error = "stream not found"}};
    (void)state;
    for (int second = 0; second < 18; second++) {
        assert_true(second > 14 || shown("source-stalled") == NULL);
        world_post(&world, &source);
        pass(1);
    }
    assert_string_equal(
        expect("source-stalled", SEV_WARN, "source SHOP of ORDERS is STALLED")->cause,
        "The server reports \"stream not found\"");
}

/* ---- readers ---- */

static void a_backlog_without_a_worker_explains_its_full_queue(void **state)
{
    (void)state;
    now.settings = ",\"retention\":\"workqueue\",\"discard\":\"new\",\"max_msgs\":200";
    add_consumer("{\"durable_name\":\"mailer\"}");
    now.consumer.has_pull_request = false;
    now.consumer.pending = 100;
    pass(10);
    assert_null(shown("no-worker"));
    pass(10);
    assert_string_equal(
        expect("no-worker", SEV_WARN, "consumer mailer of ORDERS has no worker")->hurts,
        "100 messages are waiting");
    now.stream.msgs = 200;
    pass(5);
    assert_string_equal(shown("stream-full")->cause, "Its consumer mailer has no worker");
    assert_string_equal(shown("stream-full")->remedy,
                        "Start workers for consumer mailer, or raise max_msgs of ORDERS");
    assert_null(shown("no-worker"));
}

/* One sample, as `status` takes it, cannot show that the workers are missing. */
static void a_full_queue_needs_workers_before_that_is_seen(void **state)
{
    (void)state;
    now.settings = ",\"retention\":\"workqueue\",\"discard\":\"new\",\"max_msgs\":200";
    now.stream.msgs = 200;
    pass(5);
    assert_string_equal(shown("stream-full")->remedy,
                        "Start more workers for the queue ORDERS, or raise its max_msgs");
}

static void a_worker_with_a_long_job_and_a_paused_consumer_are_not_missed(void **state)
{
    (void)state;
    add_consumer("{\"durable_name\":\"mailer\",\"ack_wait\":600000000000}");
    now.consumer.has_pull_request = false;
    now.consumer.pending = 100;
    now.consumer.unacked = 1;
    pass(60);
    assert_null(shown("no-worker"));
    now.consumer.raw = "{\"durable_name\":\"mailer\",\"pause_until\":\"2200-01-01T00:00:00Z\"}";
    pass(20);
    assert_null(shown("no-worker"));
}

/* 10,000 messages pass through a stream that keeps 1,000, and the consumer gets 500. */
static void flood(int64_t pending)
{
    now.settings = ",\"max_msgs\":1000";
    now.stream.last_seq += 10000;
    now.stream.first_seq = now.stream.last_seq - 999;
    now.stream.msgs = 1000;
    now.consumer.delivered_seq = now.stream.last_seq - (uint64_t)pending;
    now.consumer.deliveries += 500;
    now.consumer.pending = pending;
    pass(10);
}

static void messages_that_a_limit_removes_unread_are_counted(void **state)
{
    (void)state;
    add_consumer("{\"durable_name\":\"mailer\"}");
    flood(1000);
    flood(1000);
    assert_int_equal(view_stream_reader_trouble(world.model, ORDERS).count, 20000 - 1000 - 1000);
    expect("messages-discarded", SEV_WARN,
           "ORDERS discards messages before consumer mailer reads them");
    pass(30);
    assert_null(shown("messages-discarded"));
}

static void what_a_filter_skips_is_not_discarded(void **state)
{
    (void)state;
    add_consumer("{\"durable_name\":\"mailer\",\"filter_subject\":\"orders.eu\"}");
    flood(50);
    flood(50);
    assert_null(shown("messages-discarded"));
}

static void a_recording_without_deliveries_blames_no_consumer(void **state)
{
    (void)state;
    add_consumer("{\"durable_name\":\"mailer\"}");
    now.consumer.has_pull_request = false;
    for (int round = 0; round < 3; round++) {
        now.consumer.deliveries = -500; /* so that 0 is reported */
        flood(998 + round);
    }
    assert_null(shown("messages-discarded"));
    assert_null(shown("no-worker"));
}

static void close_clients(const char *name, bool is_slow, int64_t count)
{
    world_post(&world, &(struct event){.type = EVT_CLOSED_CLIENT,
                                       .u.closed_client = {is_slow ? "AKEY" : NULL, name, is_slow,
                                                           "Some Reason", count}});
    pass(2);
}

static void clients_are_named_with_the_reason_of_the_servers(void **state)
{
    (void)state;
    close_clients("checkout", false, 2);
    assert_null(shown("login-refused"));
    pass(300);
    close_clients("checkout", false, 1);
    assert_string_equal(
        expect("login-refused", SEV_WARN, "the login of client checkout is refused")->cause,
        "The servers have reported \"Some Reason\" 3 times");
    close_clients("ticker", true, 1);
    assert_string_equal(
        expect("slow-consumer", SEV_WARN, "client ticker was disconnected as a slow consumer")
            ->subject,
        "APP/ticker");
    pass(31);
    assert_null(shown("login-refused"));
    assert_null(shown("slow-consumer"));
}

static void a_new_client_replaces_the_one_that_was_quiet_longest(void **state)
{
    char name[16];
    struct closed_client_view view;
    (void)state;
    for (int i = 0; i <= 64; i++) {
        (void)snprintf(name, sizeof(name), "pod%d", i);
        close_clients(name, false, 5);
    }
    assert_int_equal(view_closed_clients(world.model), 64);
    assert_true(view_closed_client(world.model, 0, &view));
    assert_string_equal(view.name, "pod64");
    assert_int_equal(view.count, 5);
}

int main(void)
{
#define ONE(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        ONE(a_stream_that_discards_new_messages_warns_and_then_refuses),
        ONE(the_remedy_for_a_limit_deletes_nothing_and_includes_the_mirror),
        ONE(the_log_has_the_cause_without_its_effects),
        ONE(a_full_queue_names_the_missing_worker_although_its_backlog_cannot_grow),
        ONE(max_bytes_refuses_once_a_usual_message_does_not_fit),
        ONE(a_stream_that_discards_old_messages_may_stay_at_its_limit),
        ONE(a_full_account_names_what_fills_it),
        ONE(a_tier_refuses_only_its_own_streams_and_only_while_that_is_recent),
        ONE(full_servers_are_critical_once_they_cost_a_stream_its_quorum),
        ONE(an_account_expires_by_its_newest_jwt),
        ONE(a_stream_without_a_leader_is_a_problem_after_an_election),
        ONE(an_outage_does_not_come_and_go_with_the_runs_that_hide_it),
        ONE(a_reason_that_is_too_long_ends_with_a_whole_clause),
        ONE(no_application_is_served_only_if_no_stream_has_a_leader),
        ONE(a_restarted_replica_without_its_raft_group_is_no_leader),
        ONE(a_replica_with_unnamed_peers_lacks_the_dead_servers_of_its_region),
        ONE(an_outdated_replica_that_restarts_alone_is_no_rollback),
        ONE(a_consumer_without_a_leader_has_no_count),
        ONE(a_server_is_slow_only_repeatedly_and_beside_a_fast_one),
        ONE(replies_that_are_late_together_blame_no_server),
        ONE(the_meta_leader_shows_which_server_delays_all_replies),
        ONE(a_meta_leader_that_misses_everyone_has_stalled_itself),
        ONE(a_region_that_is_missed_as_a_whole_has_no_slow_server),
        ONE(a_reply_that_was_overtaken_blames_no_server),
        ONE(a_disabled_server_is_called_removed_only_if_the_meta_group_lacks_it),
        ONE(a_stalled_source_quotes_the_server),
        ONE(a_backlog_without_a_worker_explains_its_full_queue),
        ONE(a_full_queue_needs_workers_before_that_is_seen),
        ONE(a_worker_with_a_long_job_and_a_paused_consumer_are_not_missed),
        ONE(messages_that_a_limit_removes_unread_are_counted),
        ONE(what_a_filter_skips_is_not_discarded),
        ONE(a_recording_without_deliveries_blames_no_consumer),
        ONE(clients_are_named_with_the_reason_of_the_servers),
        ONE(a_new_client_replaces_the_one_that_was_quiet_longest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
