/*
 * test_readiness_names.c - the checks with and without keep_names.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "support/core/ready_world.h"

#define ORIGIN stream("AGENTESE")
#define MIRROR stream("AGENTESE_MIRROR")
#define TAIL stream("FARSHORE_TAIL_AGENTESE")

static int without(void **state)
{
    (void)state;
    ready_world_begin(7);
    return 0;
}

static int with(void **state)
{
    without(state);
    facts.keeps_names = true;
    add_stream("FARSHORE_TAIL_AGENTESE", "rg1", NULL, NULL)->sources = "AGENTESE";
    MIRROR->bytes = 30;
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_world_end();
    return 0;
}

#define WORKER(members) "{\"durable_name\":\"worker\"" members "}"

static void add_bucket(void)
{
    add_stream("KV_CONFIG", "rg1", "$KV.CONFIG.>", NULL);
    add_stream("KV_CONFIG_MIRROR", "rg2", NULL, "KV_CONFIG");
}

static void consumers_are_only_evidence_and_buckets_a_warning(void **state)
{
    (void)state;
    post_consumer("worker", 5, WORKER(""));
    expect_text("names", READY_GO,
                "consumers bound by name stay down after a failover (1 durable)");
    expect_text("names", READY_GO, "keep_names: true");
    assert_int_equal(ready_exit_code(&report), 0);
    add_bucket();
    expect_text("names", READY_WARN, "the KV bucket stays down");
    expect_text("promotion", READY_GO, "1 mirror in place");
    facts.keeps_names = true;
    expect_text("names", READY_GO, "2 of 2 mirrored streams of rg1 keep their names");
    expect_text("promotion", READY_GO, "2 mirrors in place");
}

static void an_absent_key_warns_only_where_names_are_not_kept(void **state)
{
    (void)state;
    expect("names", READY_GO);
    facts.lacks_keep_names = true;
    expect_text("names", READY_WARN, "is known to have a gate, so a failover leaves each stream");
    expect_text("names", READY_WARN, "or set it to false");
    facts.keeps_names = true;
    expect("names", READY_GO);
}

static void other_limits_and_retention_matter_only_under_the_mirrors_name(void **state)
{
    (void)state;
    ORIGIN->limits = (struct ready_limits){.age_ns = 7200 * NS_PER_S, .discards_new = true};
    MIRROR->limits.msgs = 5000;
    expect_text("retention", READY_GO,
                "max_age unlimited instead of 2h00m, max_msgs 5,000 instead of unlimited, discard "
                "old instead of new");
    facts.keeps_names = true;
    assert_null(strstr(judge("retention")->evidence.text, "other limits"));
    ORIGIN->hazard = (struct queue_hazard){.why = "an odd queue"};
    expect_text("retention", READY_GO, "1 mirror can restrict an origin: ");
    ORIGIN->hazard.loses_messages = true;
    expect_text("retention", READY_WARN, " is an odd queue");
    ORIGIN->hazard.fix = "run a cluster";
    assert_non_null(strstr(judge("retention")->remedy.text, "run a cluster, or delete the mirror"));
    ORIGIN->hazard.why = NULL;
    ORIGIN->retention = "workqueue";
    post_consumer("worker", 0, WORKER(""));
    expect_text("retention", READY_GO, "keeps its retention workqueue");
    ORIGIN->sources = "OTHER";
    expect_text("retention", READY_GO, "keeps its retention workqueue");
    ORIGIN->has_counters = true;
    ORIGIN->storage = "memory";
    expect_text("retention", READY_STOP, "once promoted, it has the retention limits");
}

static void a_max_bytes_that_the_promotion_cannot_set_is_a_warning(void **state)
{
    (void)state;
    ORIGIN->limits.bytes = 3000;
    MIRROR->bytes = 3001;
    expect("retention", READY_GO); /* the stream is created again, with its origin's limits */
    facts.regions[0].domain = "one";
    facts.regions[1].domain = "two";
    MIRROR->external = "$JS.one.API";
    MIRROR->name = "AGENTESE";
    expect_text("retention", READY_WARN, "max_bytes unlimited instead of");
}

static void a_prepared_deployment_is_go(void **state)
{
    (void)state;
    struct ready_stream *other = add_stream("FARSHORE_TAIL_GONE", "rg1", NULL, NULL);
    other->account = "OTHER";
    post_consumer("worker", 900, WORKER(",\"deliver_subject\":\"d\""));
    for (size_t i = 0; ready_check_id(i) != NULL; i++) {
        expect(ready_check_id(i), READY_GO);
    }
    expect_text("coverage", READY_GO, "1 stream in rg1");
    expect_text("tails", READY_GO, "1 of 1 origins");
}

static void each_obstacle_to_a_name_is_reported(void **state)
{
    (void)state;
    ORIGIN->storage = "memory";
    expect("names", READY_GO);
    ORIGIN->retention = "workqueue";
    expect_text("names", READY_WARN, "a work queue without a known consumer");
    ORIGIN->has_schedules = true;
    post_version("rg2-n1", "rg2", "2.14.1");
    expect_text("names", READY_WARN, "stalls before nats-server 2.15; it cannot");
    ORIGIN->has_schedules = false;
    ORIGIN->limits.msgs = 5;
    expect_text("names", READY_WARN, "cannot fail back while its mirror holds more");
    ORIGIN->limits.msgs = 0;
    ORIGIN->limits.msg_bytes = 512;
    expect_text("names", READY_WARN, "restores its max_msg_size");
    ORIGIN->config_first_seq = 500;
    expect_text("names", READY_WARN, "restores its first_seq");
    post_version("rg2-n1", "rg2", "2.11.9");
    expect_text("names", READY_WARN, "becomes AGENTESE_MIRROR, because it is stored in memory");
    expect_text("names", READY_WARN, "cannot fail back");
    MIRROR->storage = "memory";
    expect_text("coverage", READY_STOP, "its mirror uses memory storage");
    MIRROR->storage = "file";
    ORIGIN->has_counters = true;
    expect_text("names", READY_WARN, "counters");
    MIRROR->is_filtered = true;
    expect_text("names", READY_WARN, "filtered");
    post_version("rg2-n1", "rg2", "2.9.25");
    expect_text("names", READY_WARN, "2.10 or later");
    remove_stream("FARSHORE_TAIL_AGENTESE");
    expect("tails", READY_GO);
}

static void before_2_12_a_stream_at_its_max_consumers_gets_no_new_mirror(void **state)
{
    (void)state;
    ORIGIN->consumers = ORIGIN->max_consumers = 3;
    expect("names", READY_GO);
    post_version("rg1-n1", "rg1", "2.11.9");
    expect_text("names", READY_WARN, "refuses a new mirror");
}

static void consumers_that_change_their_deliver_policy_are_named(void **state)
{
    (void)state;
    post_consumer("worker", 0, WORKER(",\"deliver_policy\":\"last_per_subject\""));
    expect("names", READY_GO);
    post_consumer(
        "worker", 900,
        WORKER(",\"deliver_policy\":\"new\",\"deliver_subject\":\"d\",\"mem_storage\":true"));
    expect_text("names", READY_WARN, "CreateOrUpdateConsumer would be refused");
    assert_string_equal(judge("names")->items[1].name, "APP/AGENTESE/worker");
    post_consumer("worker", 900, WORKER(",\"deliver_subject\":\"d\",\"mem_storage\":true"));
    expect("names", READY_GO);
    post_version("rg2-n1", "rg2", "2.12.15");
    expect_text("names", READY_WARN, "a push consumer");
}

static void a_missing_tail_mirror_is_a_warning_once_the_region_is_known(void **state)
{
    (void)state;
    remove_stream("FARSHORE_TAIL_AGENTESE");
    expect_text("tails", READY_WARN, "`farshore setup --tail-mirrors`");
    facts.regions[0].listed = 2;
    assert_int_equal(judge("tails")->items[0].result, READY_UNKNOWN);
    facts.regions[0].listed = 3;
    ORIGIN->tail_obstacle = "it is odd";
    expect_text("tails", READY_WARN, "cannot have a tail mirror: it is odd");
    assert_null(strstr(judge("tails")->remedy.text, "setup"));
}

static void a_tail_mirror_that_does_not_follow_is_a_warning(void **state)
{
    (void)state;
    TAIL->created_ns = NS_PER_S;
    TAIL->last_seq = 0;
    TAIL->tail.after_seq = 1000;
    ORIGIN->last_ns = 61 * NS_PER_S;
    expect("tails", READY_GO);
    ORIGIN->last_seq = 1001;
    expect_text("tails", READY_WARN, "60.0s newer than its own");
    TAIL->last_ns = 60 * NS_PER_S;
    expect("tails", READY_GO);
    TAIL->tail.active_ns = 11 * NS_PER_S;
    expect_text("tails", READY_WARN, "11.0s ago");
    TAIL->tail.active_ns = -1;
    expect_text("tails", READY_WARN, "no contact");
    TAIL->tail.error = "stream not found";
    expect_text("tails", READY_WARN, "stream not found");
    TAIL->region = "rg2";
    expect_text("tails", READY_WARN, "is in rg2, but the origin is in rg1");
    remove_stream("AGENTESE_MIRROR");
    expect_text("coverage", READY_STOP, "no mirror in rg2");
}

static void counters_need_their_name_to_go_on_counting(void **state)
{
    (void)state;
    ORIGIN->has_counters = true;
    expect_text("names", READY_GO, "keeps its name");
    facts.keeps_names = false;
    expect_text("names", READY_WARN, "it will refuse every increment");
}

static void a_held_tail_mirror_waits_for_reconcile_with_any_setting(void **state)
{
    (void)state;
    TAIL->tail = (struct ready_tail){.is_held = true, .after_seq = 1200};
    expect_text("tails", READY_WARN, "of AGENTESE after sequence 1,200 wait for reconcile");
    assert_int_equal(judge("tails")->item_count, 1);
    facts.keeps_names = false;
    expect_text("tails", READY_WARN, "farshore plan failback");

    remove_stream("AGENTESE"); /* a stopped run can still restore it from its mirror */
    expect_text("tails", READY_WARN, "farshore plan failback");
    remove_stream("AGENTESE_MIRROR");
    expect_text("tails", READY_WARN, "deleting it discards up to 1,000 unreplicated messages");
    assert_null(strstr(judge("tails")->remedy.text, "failback"));
    facts.regions[1].listed = 2;
    assert_non_null(strstr(judge("tails")->remedy.text, "failback"));
}

static void a_stream_beside_its_only_mirror_is_unprotected(void **state)
{
    (void)state;
    ORIGIN->region = "rg2";
    expect_text("coverage", READY_WARN,
                "unprotected: the stream and its mirror AGENTESE_MIRROR are both in rg2");
    facts.regions[0].listed = 0;
    expect_text("coverage", READY_UNKNOWN, "1 unprotected");
    facts.regions[0].listed = 3;
    ORIGIN->region = MIRROR->region = "rg1";
    expect_text("coverage", READY_STOP, "no mirror in rg2 (AGENTESE_MIRROR is in rg1)");
}

static void each_origin_of_the_standby_needs_a_mirror(void **state)
{
    (void)state;
    add_stream("LOCAL", "rg2", "local.>", NULL);
    expect_text("coverage", READY_WARN, "1 in rg2 without a mirror");
    add_stream("WEST", "rg2", "west.>", NULL);
    add_stream("WEST_MIRROR", "rg1", NULL, "WEST");
    expect_text("coverage", READY_WARN, "LOCAL has no mirror in rg1");
    accept_loss("APP/LOCAL");
    expect("coverage", READY_GO);
    accept_loss("APP/OTHER");
    add_stream("LOCAL_MIRROR", "rg1", NULL, "LOCAL");
    expect("coverage", READY_GO);
}

static void the_second_copy_must_fit_each_server_and_the_account(void **state)
{
    (void)state;
    expect_text("reclaim", READY_GO, "second copies need 90 B");
    MIRROR->bytes = 31;
    expect_text("reclaim", READY_STOP, "need 93 B, and account APP has 90 B free");
    facts.accounts[0].info = "{\"tiers\":{\"R1\":{\"storage\":9,\"limits\":{\"max_storage\":9}},"
                             "\"R3\":{\"storage\":27,\"limits\":{\"max_storage\":40}}}}";
    expect("reclaim", READY_GO); /* the full tier is not this stream's */
    MIRROR->bytes = 32;
    expect_text("reclaim", READY_STOP, "need 96 B, and account APP has 93 B free");
    facts.accounts[0].info = "{\"tiers\":{\"R1\":{\"limits\":{\"max_storage\":-1}}}}";
    expect_text("reclaim", READY_STOP, "does not exist");
    facts.accounts[0].info = "{\"limits\":{\"max_storage\":-1}}";
    ORIGIN->limits.bytes = 900;
    expect("reclaim", READY_GO);
    facts.servers[3].space[0].reserved_bytes = 101;
    facts.servers[4].space[0].limit_bytes = 9000;
    expect_text("reclaim", READY_STOP, "need 900 B, and the fullest server of rg2 has 899 B");
    ORIGIN->replicas = 1;
    expect("reclaim", READY_GO);
    facts.account_count = 0;
    expect("reclaim", READY_UNKNOWN);
    facts.logins[1].state = READY_LOGIN_UNTESTED;
    expect_text("reclaim", READY_GO, "need the operator's logins");
    assert_true(judge("reclaim")->is_unchecked);
    assert_null(strstr(judge("plan")->evidence.text, "unknown"));
    facts.logins[1].state = READY_LOGIN_WORKS;
    facts.account_count = 1;
    ORIGIN->storage = "memory";
    for (size_t i = 0; i < facts.server_count; i++) {
        facts.servers[i].space[1].limit_bytes = 200;
    }
    expect_text("reclaim", READY_STOP, "need 900 B, and rg2 has 600 B free");
}

static void install_gates(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        facts.servers[i].has_gate = true;
        world.model->servers[model_find_server(world.model, facts.servers[i].name)].has_gate =
            TRI_YES;
    }
}

static void run_watchers(enum tri is_running)
{
    for (unsigned i = 0; i < 6; i++) {
        facts.servers[i].watcher =
            (struct ready_watcher){.is_running = is_running, .region = facts.servers[i].region};
    }
}

static void one_replica_without_gates_is_a_warning_where_the_name_is_kept(void **state)
{
    (void)state;
    ORIGIN->replicas = 3;
    expect_text("gate", READY_GO, "no server has a gate; after a failover, rg1 must not restart");
    ORIGIN->replicas = 1;
    expect_text("gate", READY_WARN, "the stream has one replica");
    expect_text("gate", READY_WARN, "`farshore setup gate`");
    install_gates(1);
    expect_text("gate", READY_WARN, "1 of 3 in rg1 (not rg1-n2 and 1 more), 0 of 3 in rg2");
    install_gates(2);
    expect_text("gate", READY_WARN, "2 of 3 in rg1 (not rg1-n3)");
    facts.keeps_names = false;
    expect("gate", READY_GO);
    facts.keeps_names = true;
    install_gates(3);
    expect_text("gate", READY_GO, "3 of 3 in rg1");
}

static void a_tag_without_a_watcher_protects_from_no_network_outage(void **state)
{
    (void)state;
    remove_stream("FARSHORE_TAIL_AGENTESE");
    install_gates(6);
    run_watchers(TRI_YES);
    facts.servers[1].watcher.is_running = TRI_NO;
    expect_text("watchers", READY_WARN, "5 of 6 servers have a working watcher");
    expect_text("watchers", READY_WARN, "in a network outage or on a frozen machine");
    expect_text("tails", READY_WARN, "not every server of rg1 has a working watcher");
    run_watchers(TRI_UNKNOWN);
    expect_text("watchers", READY_GO, "`farshore setup users`");
    assert_true(judge("watchers")->is_unchecked);
    assert_true(judge("tails")->is_unchecked);
}

static void configure_arbiter(void)
{
    *ready_add_region(&facts) =
        (struct ready_region){.name = "rg3", .role = ROLE_ARBITER, .servers = 1, .listed = 1};
}

static void each_problem_of_a_watcher_is_named(void **state)
{
    struct ready_watcher *watcher = &facts.servers[4].watcher;
    (void)state;
    configure_arbiter();
    install_gates(6);
    run_watchers(TRI_YES);
    expect_text("watchers", READY_GO, "without self-fencing, a network outage can give a lock two");
    watcher->store_problem = "no links";
    watcher->login_problem = "no login";
    watcher->server_problem = "no process";
    watcher->released_early_bytes = 1;
    watcher->region = "rg1";
    watcher->self_fence_ns = 10 * NS_PER_S;
    facts.servers[4].has_gate = false;
    expect_text("watchers", READY_WARN, "cannot preserve the store: no links");
    expect_text("watchers", READY_WARN, "cannot query the other regions: no login");
    expect_text("watchers", READY_WARN, "cannot stop the server: no process");
    expect_text("watchers", READY_WARN, "of removed files early");
    expect_text("watchers", READY_WARN, "runs for region rg1, but the server is in rg2");
    expect_text("watchers", READY_WARN, "in its watcher, but off in this configuration");
    expect_text("watchers", READY_WARN, "has a watcher, but not the tag");
}

static void self_fencing_without_an_arbiter_is_a_stop(void **state)
{
    (void)state;
    install_gates(6);
    run_watchers(TRI_YES);
    expect("watchers", READY_GO);
    facts.self_fence_ns = 10 * NS_PER_S;
    expect_text("watchers", READY_STOP, "no watcher will fence its server");
    expect_text("watchers", READY_STOP, "; without self-fencing");
    configure_arbiter();
    for (unsigned i = 0; i < 6; i++) {
        facts.servers[i].watcher.self_fence_ns = facts.self_fence_ns;
    }
    expect_text("watchers", READY_GO, "self-fencing after 10");
}

static void a_watcher_must_know_the_lock_account_once_it_matters(void **state)
{
    (void)state;
    install_gates(6);
    run_watchers(TRI_YES);
    expect("watchers", READY_GO);
    facts.servers[0].watcher.lock_account = "OLD";
    expect_text("watchers", READY_WARN, "has gate.lock_account OLD, but the lock is in APP");
    add_stream("FARSHORE_JOURNAL", "rg2", NULL, NULL)->account = "GUEST";
    expect_text("watchers", READY_WARN, "the account GUEST has a stream FARSHORE_JOURNAL too");
    for (unsigned i = 0; i < 6; i++) {
        facts.servers[i].watcher.lock_account = "APP";
    }
    expect("watchers", READY_GO);
}

static void a_tail_mirror_must_cover_lag_warn_unless_watchers_do(void **state)
{
    (void)state;
    facts.lag_warn_ns = 180 * NS_PER_S;
    TAIL->msgs = 1000;
    TAIL->bytes = 60000000; /* 1 MB/s */
    TAIL->first_ns = world.model->at_ns - 60 * NS_PER_S;
    TAIL->limits.bytes = 64000000;
    expect_text("tails", READY_WARN, "s of writes at today's rate, so a lag or an outage of 3m");
    expect_text("tails", READY_WARN, "--max-bytes");
    TAIL->limits.bytes *= 1000;
    expect_text("tails", READY_GO, "the shortest cover is ");
    TAIL->limits.bytes /= 1000;
    install_gates(6);
    run_watchers(TRI_YES);
    expect("tails", READY_GO);
}

static void a_consumer_with_one_replica_is_named(void **state)
{
    (void)state;
    ORIGIN->replicas = 3;
    *ready_add_consumer(&facts) = (struct ready_consumer){.account = ORIGIN->account,
                                                          .stream = "AGENTESE",
                                                          .name = "solo",
                                                          .deliver_policy = "all",
                                                          .replicas = 1};
    expect_text("gate", READY_WARN, "the consumer solo has one replica");
}

static void with_gates_only_a_stream_in_memory_needs_a_tail_mirror(void **state)
{
    (void)state;
    remove_stream("FARSHORE_TAIL_AGENTESE");
    install_gates(6);
    run_watchers(TRI_YES);
    expect_text("tails", READY_GO, "needs no tail mirror");
    ORIGIN->storage = "memory";
    expect_text("tails", READY_WARN, "--tail-mirrors");
    expect_text("watchers", READY_GO, "not saved, in memory without a tail mirror: AGENTESE");
}

static void a_counter_that_drops_increments_needs_a_tail_mirror_despite_gates(void **state)
{
    (void)state;
    remove_stream("FARSHORE_TAIL_AGENTESE");
    install_gates(6);
    run_watchers(TRI_YES);
    ORIGIN->has_counters = true;
    expect_text("tails", READY_GO, "needs no tail mirror");
    ORIGIN->limits.msgs_per_subject = 1;
    expect_text("tails", READY_WARN, "--tail-mirrors");
}

#define WITHOUT(name) cmocka_unit_test_setup_teardown(name, without, end)
#define WITH(name) cmocka_unit_test_setup_teardown(name, with, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITHOUT(consumers_are_only_evidence_and_buckets_a_warning),
        WITHOUT(an_absent_key_warns_only_where_names_are_not_kept),
        WITHOUT(other_limits_and_retention_matter_only_under_the_mirrors_name),
        WITH(a_max_bytes_that_the_promotion_cannot_set_is_a_warning),
        WITH(a_prepared_deployment_is_go),
        WITH(each_obstacle_to_a_name_is_reported),
        WITH(before_2_12_a_stream_at_its_max_consumers_gets_no_new_mirror),
        WITH(consumers_that_change_their_deliver_policy_are_named),
        WITH(a_missing_tail_mirror_is_a_warning_once_the_region_is_known),
        WITH(a_tail_mirror_that_does_not_follow_is_a_warning),
        WITH(a_held_tail_mirror_waits_for_reconcile_with_any_setting),
        WITH(counters_need_their_name_to_go_on_counting),
        WITH(a_stream_beside_its_only_mirror_is_unprotected),
        WITH(each_origin_of_the_standby_needs_a_mirror),
        WITH(the_second_copy_must_fit_each_server_and_the_account),
        WITH(one_replica_without_gates_is_a_warning_where_the_name_is_kept),
        WITH(a_tag_without_a_watcher_protects_from_no_network_outage),
        WITH(each_problem_of_a_watcher_is_named),
        WITH(self_fencing_without_an_arbiter_is_a_stop),
        WITH(a_watcher_must_know_the_lock_account_once_it_matters),
        WITH(a_tail_mirror_must_cover_lag_warn_unless_watchers_do),
        WITH(a_consumer_with_one_replica_is_named),
        WITH(with_gates_only_a_stream_in_memory_needs_a_tail_mirror),
        WITH(a_counter_that_drops_increments_needs_a_tail_mirror_despite_gates),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
