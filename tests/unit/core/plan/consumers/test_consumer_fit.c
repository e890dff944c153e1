/*
 * test_consumer_fit.c - one consumer against one stream: what is adapted, what changes, what is left out.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/plan/consumers/consumer_fit.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/formats/stream_limits.h"

#define HAS(issue) (1U << CONSUMER_##issue)
#define PLAIN "{\"durable_name\":\"a\",\"ack_policy\":\"explicit\"}"
#define WITH(members) "{\"durable_name\":\"a\",\"ack_policy\":\"explicit\"," members "}"
#define ORIGIN "{\"subjects\":[\"o.\\u003e\"],\"retention\":\"limits\"}"
#define MIRROR(source) "{\"retention\":\"limits\",\"mirror\":{\"name\":\"O\"" source "}}"

static struct consumer_target target;
static struct consumer_fit row;

/* A whole R1 mirror with the messages 1 to 100, and a consumer that is done with 40 of them. */
static int begin(void **state)
{
    (void)state;
    target = (struct consumer_target){.origin_config = ORIGIN,
                                      .mirror_config = MIRROR(""),
                                      .replicas = 1,
                                      .origin_first_seq = 1,
                                      .first_seq = 1,
                                      .last_seq = 100,
                                      .msgs = 100};
    row = (struct consumer_fit){.name = "a",
                                .has_position = true,
                                .done_seq = 40,
                                .has_backlog = true,
                                .is_from_leader = true};
    return 0;
}

/* Without CONSUMER_POLICY, which has a test of its own. */
static uint32_t issues_of(const char *config)
{
    row.config = config;
    assert_true(consumer_fit(&target, &row, 1, alloc_heap()));
    return row.issues & ~HAS(POLICY);
}

static void expect_adapted(const char *expected)
{
    struct consumer_edits changes;
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    consumer_adapt(&target, &row, &changes);
    assert_int_equal(
        edit_object(row.config, strlen(row.config), changes.edits, changes.count, &out, NULL),
        ST_OK);
    assert_string_equal(out.text, expected);
    strbuf_destroy(&out);
}

static void replicas_follow_the_stream_where_servers_would_refuse_them(void **state)
{
    (void)state;
    assert_int_equal(issues_of(WITH("\"num_replicas\":1")), 0);
    expect_adapted(WITH("\"num_replicas\":1"));
    assert_int_equal(issues_of(WITH("\"num_replicas\":3,\"later\":9007199254740993")),
                     HAS(REPLICAS));
    expect_adapted(WITH("\"num_replicas\":0,\"later\":9007199254740993"));
    target.replicas = 3;
    assert_int_equal(issues_of(WITH("\"num_replicas\":1")), 0);
    target.mirror_config = "{\"retention\":\"interest\"}";
    assert_int_equal(issues_of(WITH("\"num_replicas\":1")), HAS(REPLICAS));
    assert_int_equal(issues_of(WITH("\"num_replicas\":3")), 0);
}

static void the_lowest_limit_of_stream_and_servers_applies(void **state)
{
    (void)state;
    const char *config = WITH("\"max_ack_pending\":500,\"max_batch\":200");
    target.max_ack_pending = 500;
    target.max_batch = 200;
    assert_int_equal(issues_of(config), 0);
    target.max_ack_pending = 300;
    target.max_batch = 20;
    assert_int_equal(issues_of(config), HAS(MAX_ACK_PENDING) | HAS(MAX_BATCH));
    expect_adapted(WITH("\"max_ack_pending\":300,\"max_batch\":20"));
    target.mirror_config = "{\"consumer_limits\":{\"max_ack_pending\":50}}";
    issues_of(config);
    expect_adapted(WITH("\"max_ack_pending\":50,\"max_batch\":20"));
    assert_int_equal(issues_of(WITH("\"max_ack_pending\":-1")), 0);
}

static void a_durable_inherits_the_mirrors_inactive_threshold(void **state)
{
    (void)state;
    target.mirror_config = "{\"consumer_limits\":{\"inactive_threshold\":1000}}";
    assert_int_equal(issues_of(PLAIN), HAS(EXPIRES));
    assert_int_equal(issues_of(WITH("\"inactive_threshold\":1000")), 0);
    assert_int_equal(issues_of(WITH("\"inactive_threshold\":1001")), HAS(EXPIRES));
    expect_adapted(WITH("\"inactive_threshold\":1000"));
    target.keeps_name = true;
    assert_int_equal(issues_of(PLAIN), 0);
}

static void a_work_queue_takes_one_acknowledging_consumer_for_each_subject(void **state)
{
    (void)state;
    struct consumer_fit rows[] = {
        {.name = "a", .config = "{\"ack_policy\":\"all\"}"},
        {.name = "b", .config = WITH("\"filter_subject\":\"o.*.x\"")},
        {.name = "c", .config = WITH("\"filter_subjects\":[\"o.z\",\"o.y.\\u003e\"]")},
        {.name = "d", .config = WITH("\"filter_subject\":\"o.z\"")},
        {.name = "e", .config = PLAIN}};
    target.mirror_config = "{\"retention\":\"workqueue\"}";
    assert_true(consumer_fit(&target, rows, 5, alloc_heap()));
    assert_int_equal(rows[0].issues, HAS(NEEDS_ACKS));
    assert_int_equal(rows[1].issues, HAS(STARTS_OVER));
    assert_int_equal(rows[2].issues, HAS(OVERLAPS));
    assert_int_equal(rows[3].issues, HAS(STARTS_OVER)); /* c is not there to overlap with */
    assert_int_equal(rows[4].issues, HAS(OVERLAPS));
}

static void only_the_streams_own_consumer_limit_leaves_one_out(void **state)
{
    (void)state;
    struct consumer_fit rows[] = {{.name = "a\\x1b", .config = PLAIN},
                                  {.name = "b"},
                                  {.name = "c", .config = PLAIN},
                                  {.name = "d", .config = PLAIN}};
    target.own_consumers = 1;
    target.max_consumers = 2;
    assert_true(consumer_fit(&target, rows, 4, alloc_heap()));
    assert_int_equal(rows[0].issues, HAS(BAD_NAME));
    assert_int_equal(rows[1].issues, HAS(NO_CONFIG));
    assert_int_equal(rows[2].issues, 0);
    assert_int_equal(rows[3].issues, HAS(OVER_DEFAULT));
    assert_false(consumer_is_left_out(&rows[3]));
    target.mirror_config = "{\"max_consumers\":2}";
    assert_true(consumer_fit(&target, rows, 4, alloc_heap()));
    assert_int_equal(rows[3].issues, HAS(OVER_LIMIT));
    target.mirror_config = "{\"max_consumers\":3}";
    assert_true(consumer_fit(&target, rows, 4, alloc_heap()));
    assert_int_equal(rows[3].issues, 0);
}

static void a_filtered_mirror_matters_only_beyond_its_filter(void **state)
{
    (void)state;
    target.mirror_config = MIRROR(",\"filter_subject\":\"o.eu.>\"");
    assert_int_equal(issues_of(PLAIN), HAS(FILTERED));
    assert_int_equal(issues_of(WITH("\"filter_subject\":\"o.eu.*\"")), 0);
    assert_int_equal(issues_of(WITH("\"filter_subjects\":[\"o.eu.a\",\"o.us.a\"]")), HAS(FILTERED));
    target.mirror_config = MIRROR(",\"filter_subject\":\"o.>\"");
    assert_int_equal(issues_of(PLAIN), 0);
    target.mirror_config = MIRROR(",\"subject_transforms\":[{\"src\":\"o.>\",\"dest\":\"dr.>\"}]");
    assert_int_equal(issues_of(WITH("\"filter_subject\":\"o.eu.*\"")), HAS(RENAMED));
}

static void a_backlog_before_the_mirrors_first_message_is_missed(void **state)
{
    (void)state;
    target.first_seq = 42;
    assert_int_equal(issues_of(PLAIN), 0); /* with the same limits, the origin drops them too */
    target.mirror_config = "{\"max_msgs\":59}";
    assert_int_equal(issues_of(PLAIN), HAS(MISSES_OLD));
    target.mirror_config = MIRROR(",\"opt_start_seq\":42");
    assert_int_equal(issues_of(PLAIN), HAS(MISSES_OLD));
    row.done_seq = 41;
    assert_int_equal(issues_of(PLAIN), 0);
    row.done_seq = 40;
    row.has_backlog = false;
    assert_int_equal(issues_of(PLAIN), 0);
    row.has_backlog = true;
    target.origin_first_seq = 42;
    assert_int_equal(issues_of(PLAIN), 0);
    target.mirror_config = "{\"max_msgs_per_subject\":1}";
    assert_int_equal(issues_of(PLAIN), HAS(MISSES_SOME));
}

static void a_position_is_judged_only_where_it_is_known(void **state)
{
    (void)state;
    row.done_seq = 100;
    assert_int_equal(issues_of(PLAIN), 0);
    row.done_seq = 101;
    row.is_from_leader = false;
    target.has_other_history = true;
    assert_int_equal(issues_of(PLAIN), HAS(FLOOR_AHEAD) | HAS(STALE_FLOOR) | HAS(OTHER_HISTORY));
    row.has_position = false;
    assert_int_equal(issues_of(PLAIN), 0);
}

static bool keeps_policy(const char *config)
{
    issues_of(config);
    return !consumer_has(&row, CONSUMER_POLICY);
}

static bool is_preset(const char *config)
{
    assert_true(keeps_policy(config));
    return row.is_preset;
}

#define NEW "\"deliver_policy\":\"new\""
#define PUSH "\"deliver_subject\":\"d\""
#define IN_MEMORY ",\"mem_storage\":true"

static void the_deliver_policy_is_kept_only_with_the_streams_name(void **state)
{
    (void)state;
    assert_false(keeps_policy(PLAIN));
    target.keeps_name = true;
    assert_false(is_preset(PLAIN));
    assert_true(is_preset(WITH(NEW)));
    assert_true(is_preset(WITH("\"deliver_policy\":\"last\"")));
    assert_true(is_preset(WITH("\"deliver_policy\":\"last_per_subject\"")));
    assert_true(is_preset(WITH("\"opt_start_seq\":102")));
    assert_true(is_preset(WITH(PUSH)));
    assert_false(is_preset(WITH(PUSH ",\"opt_start_seq\":41")));
    assert_true(is_preset(WITH("\"priority_groups\":[\"a\"]")));
    assert_true(is_preset(WITH("\"replay_policy\":\"original\"")));
    target.last_seq = 400000;
    target.msgs = 400000;
    row.done_seq = SKIP_MOST_MSGS;
    assert_true(is_preset(PLAIN));
    target.can_reset = true;
    assert_false(is_preset(WITH(PUSH)));
    assert_true(is_preset(WITH(NEW)));
    target.origin_config = "{\"max_consumers\":1}";
    assert_false(keeps_policy(WITH(NEW)));
}

static void a_consumer_in_memory_must_be_fetched_up_to_its_floor(void **state)
{
    (void)state;
    target.keeps_name = true;
    assert_false(keeps_policy(WITH(NEW IN_MEMORY)));
    target.can_promote = true;
    assert_true(is_preset(WITH(NEW IN_MEMORY)));
    assert_false(keeps_policy(WITH(PUSH IN_MEMORY)));
    assert_false(keeps_policy(WITH(NEW IN_MEMORY ",\"pause_until\":\"2030-01-01T00:00:00Z\"")));
    target.origin_config = "{\"storage\":\"memory\"}";
    target.last_seq = 400000;
    target.msgs = 400000;
    row.done_seq = SKIP_MOST_MSGS;
    assert_false(is_preset(PLAIN));
    row.done_seq++;
    assert_false(keeps_policy(PLAIN));
    row.done_seq--;
    target.bytes = INT64_C(600) << 20;
    assert_false(keeps_policy(PLAIN));
    target.can_reset = true;
    assert_false(is_preset(WITH(PUSH)));
    assert_false(keeps_policy(WITH(NEW "," PUSH)));
}

static void replicas_of_last_per_subject_cannot_be_restored_before_2_12(void **state)
{
    const char *config = WITH("\"deliver_policy\":\"last_per_subject\"");
    (void)state;
    target.keeps_name = true;
    target.origin_config = "{\"num_replicas\":3}";
    assert_false(keeps_policy(config));
    target.can_promote = true;
    assert_true(is_preset(config));
}

static void a_start_that_cannot_be_found_is_reported(void **state)
{
    (void)state;
    row.done_seq = 0;
    row.delivered_seq = 25;
    row.created_ns = 1;
    assert_int_equal(issues_of(PLAIN), 0);
    assert_int_equal(issues_of(WITH(NEW)), HAS(REPLAYS_HISTORY));
    target.keeps_name = true;
    assert_int_equal(issues_of(WITH(NEW)), 0);
    target.mirror_config = "{\"retention\":\"interest\"}";
    assert_int_equal(issues_of(WITH(NEW)), HAS(REPLAYS_HISTORY));
}

static bool outlives(const char *config)
{
    return consumer_outlives_client(json_span_text(config));
}

static void a_named_consumer_lasts_if_its_threshold_is_long(void **state)
{
    (void)state;
    assert_true(outlives(PLAIN));
    assert_true(outlives("{\"name\":\"w\",\"inactive_threshold\":300000000001}"));
    assert_false(outlives("{\"name\":\"w\",\"inactive_threshold\":300000000000}"));
    assert_false(outlives("{\"name\":\"w\",\"durable_name\":\"\"}"));
    assert_false(outlives("{\"inactive_threshold\":900000000000}"));
    assert_false(outlives("{\"name\":\"w\",\"inactive_threshold\":900000000000,"
                          "\"ack_policy\":\"none\",\"mem_storage\":true}"));
}

#define EPHEMERAL "{\"ack_policy\":\"explicit\",\"inactive_threshold\":5000000000}"

static bool is_ephemeral(const char *config)
{
    return consumer_is_ephemeral(json_span_text(config));
}

static void only_consumers_that_no_client_recreates_are_ephemeral(void **state)
{
    (void)state;
    assert_true(is_ephemeral(EPHEMERAL));
    assert_true(is_ephemeral("{\"name\":\"x\",\"ack_policy\":\"none\",\"max_deliver\":-1}"));
    assert_true(is_ephemeral("{\"name\":\"x\",\"inactive_threshold\":600000000000,"
                             "\"metadata\":{\"" EPHEMERAL_NOTE "\":\"5000000000\"}}"));
    assert_false(is_ephemeral("{\"name\":\"x\",\"inactive_threshold\":600000000000}"));
    assert_false(is_ephemeral(PLAIN));
    assert_false(is_ephemeral("{\"ack_policy\":\"none\",\"mem_storage\":true}"));
    assert_false(is_ephemeral("{\"ack_policy\":\"none\",\"max_deliver\":1}"));
    assert_false(is_ephemeral("{\"ack_policy\":\"none\",\"num_replicas\":1}"));
    assert_false(is_ephemeral("{\"ack_policy\":\"none\",\"direct\":true}"));
    assert_false(is_ephemeral(NULL));
}

static void an_ephemeral_consumer_leaves_room_for_its_restarted_client(void **state)
{
    (void)state;
    target.keeps_name = true;
    assert_int_equal(issues_of(EPHEMERAL), 0);
    target.account_consumers = 1;
    assert_int_equal(issues_of(EPHEMERAL), HAS(TAKES_SLOT));
    target.account_consumers = 0;
    target.origin_config = "{\"retention\":\"workqueue\"}";
    assert_int_equal(issues_of(EPHEMERAL), HAS(BLOCKS_QUEUE));
    assert_int_equal(issues_of(PLAIN), 0);

    struct consumer_fit rows[] = {{.name = "a", .config = EPHEMERAL},
                                  {.name = "b", .config = EPHEMERAL},
                                  {.name = "c", .config = PLAIN}};
    target.origin_config = "{\"max_consumers\":4}";
    assert_true(consumer_fit(&target, rows, 3, alloc_heap()));
    assert_false(consumer_is_left_out(&rows[0]));
    assert_true(consumer_is_left_out(&rows[1]));
    assert_false(consumer_is_left_out(&rows[2]));
}

static void an_ephemeral_consumer_outlasts_the_ttl_unless_its_stream_forbids_it(void **state)
{
    (void)state;
    target.keeps_name = true;
    target.ttl_s = 60;
    assert_int_equal(consumer_limit(&target, CONSUMER_SHORT_GRACE), 10 * NS_PER_MINUTE);
    target.ttl_s = 3600;
    assert_int_equal(consumer_limit(&target, CONSUMER_SHORT_GRACE), 120 * NS_PER_MINUTE);
    target.origin_config = "{\"consumer_limits\":{\"inactive_threshold\":30000000000}}";
    assert_int_equal(consumer_limit(&target, CONSUMER_SHORT_GRACE), 30 * NS_PER_S);
    assert_int_equal(issues_of(EPHEMERAL), HAS(SHORT_GRACE));
}

#define TEST(name) cmocka_unit_test_setup(name, begin)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(replicas_follow_the_stream_where_servers_would_refuse_them),
        TEST(a_consumer_in_memory_must_be_fetched_up_to_its_floor),
        TEST(replicas_of_last_per_subject_cannot_be_restored_before_2_12),
        TEST(a_start_that_cannot_be_found_is_reported),
        TEST(the_lowest_limit_of_stream_and_servers_applies),
        TEST(a_durable_inherits_the_mirrors_inactive_threshold),
        TEST(a_work_queue_takes_one_acknowledging_consumer_for_each_subject),
        TEST(only_the_streams_own_consumer_limit_leaves_one_out),
        TEST(a_filtered_mirror_matters_only_beyond_its_filter),
        TEST(a_backlog_before_the_mirrors_first_message_is_missed),
        TEST(a_position_is_judged_only_where_it_is_known),
        TEST(the_deliver_policy_is_kept_only_with_the_streams_name),
        TEST(a_named_consumer_lasts_if_its_threshold_is_long),
        TEST(only_consumers_that_no_client_recreates_are_ephemeral),
        TEST(an_ephemeral_consumer_leaves_room_for_its_restarted_client),
        TEST(an_ephemeral_consumer_outlasts_the_ttl_unless_its_stream_forbids_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
