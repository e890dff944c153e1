/*
 * test_consumer_text.c - what `check` says about consumers by day.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "core/model/model_impl.h"
#include "core/plan/consumers/consumer_text.h"
#include "support/core/ready_world.h"

static int begin(void **state)
{
    (void)state;
    ready_world_begin(7);
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_world_end();
    return 0;
}

static void set_mirror(const char *raw)
{
    post_config("AGENTESE_MIRROR", "AGENTESE", raw);
}

static void every_issue_has_an_id_of_its_own_and_every_harmful_one_a_remedy(void **state)
{
    (void)state;
    for (enum consumer_issue issue = 0; issue < CONSUMER_ISSUES; issue++) {
        assert_int_equal(consumer_issue_remedy(issue) != NULL,
                         issue != CONSUMER_FLOOR_AHEAD && issue != CONSUMER_REPLACED_VALUES);
        for (enum consumer_issue other = 0; other < issue; other++) {
            assert_string_not_equal(consumer_issue_id(issue), consumer_issue_id(other));
        }
    }
}

static void an_adaptation_is_go_and_a_lost_consumer_a_warning(void **state)
{
    (void)state;
    post_consumer("wide", 2000, "{\"durable_name\":\"wide\",\"num_replicas\":3}");
    post_consumer("worker", 5, "{\"durable_name\":\"worker\"}");
    set_mirror("{\"mirror\":{\"name\":\"AGENTESE\"},\"num_replicas\":1}");
    expect_text("consumers", READY_GO, "2 definitions on 1 stream");
    expect_text("fit", READY_GO, "2 of 2 consumers would resume at their position, 1 of them");
    assert_int_equal(judge("fit")->item_count, 1);
    set_mirror("{\"mirror\":{\"name\":\"AGENTESE\"},\"max_consumers\":1}");
    expect_text("fit", READY_WARN,
                "consumer worker: left out, because AGENTESE_MIRROR has max_consumers 1");
    expect_text("fit", READY_WARN, "raise max_consumers of the mirror");
}

static void replaced_values_are_a_warning_with_an_amount(void **state)
{
    (void)state;
    world_post(
        &world,
        &(struct event){
            .type = EVT_CONSUMER,
            .u.consumer = {
                .server = "rg1-n1",
                .cluster = "rg1",
                .account = "APP",
                .stream = "AGENTESE",
                .consumer = "cache",
                .is_leader = true,
                .ack_seq = 1004,
                .pending = 2,
                .raw = "{\"durable_name\":\"cache\",\"deliver_policy\":\"last_per_subject\"}"}});
    set_mirror("{\"mirror\":{\"name\":\"AGENTESE\"}}");
    expect_text("fit", READY_WARN, "would pass over (at most 10)");
    assert_int_equal(judge("fit")->items[0].effects[0].messages, 10);
}

static void all_that_are_left_out_are_named_and_ten_of_the_others(void **state)
{
    (void)state;
    for (int i = 10; i < 40; i++) {
        char name[8];
        (void)snprintf(name, sizeof(name), "c%d", i);
        post_consumer(name, 5, "{\"durable_name\":\"c\"}");
    }
    set_mirror("{\"mirror\":{\"name\":\"AGENTESE\"},\"max_consumers\":15,"
               "\"consumer_limits\":{\"inactive_threshold\":60000000000}}");
    expect_text("fit", READY_WARN, "c38, c39: left out");
    expect_text("fit", READY_WARN, "c19 and 5 more: deleted after");
}

static void consumers_that_were_not_sampled_are_unknown(void **state)
{
    (void)state;
    world.model->servers[model_find_server(world.model, "rg1-n3")].consumers_mono_ns = 0;
    expect_text("consumers", READY_UNKNOWN, "its consumers on rg1-n3 were not sampled");
    expect_text("fit", READY_UNKNOWN, "max_pending");
    facts.regions[0].servers = 0;
    expect_text("consumers", READY_UNKNOWN, "rg1");
}

static void consumers_beyond_the_models_limit_are_unknown(void **state)
{
    (void)state;
    for (int i = 0; i <= CONSUMERS_MOST; i++) {
        char name[8];
        (void)snprintf(name, sizeof(name), "c%d", i);
        post_consumer(name, 5, "{\"durable_name\":\"c\"}");
    }
    expect_text("consumers", READY_UNKNOWN, "its consumers were not sampled");
}

static void the_reader_of_a_mirror_in_the_primary_is_named(void **state)
{
    (void)state;
    const struct accept_entry entry = {"APP/LOCAL", RISK_CONSUMERS, -1, "only for reports"};
    struct event local = world_stream("APP", "LOCAL", 0, 100);
    struct event link = world_mirror("APP", "LOCAL", "AGENTESE", WORLD_MS);
    struct event reader = {.type = EVT_CONSUMER,
                           .u.consumer = {.server = "rg2-n1",
                                          .account = "APP",
                                          .stream = "AGENTESE_MIRROR",
                                          .consumer = "audit",
                                          .clients = "mirror"}};
    world_post(&world, &(struct event){.type = EVT_APPLICATIONS});
    world_post(&world, &reader);
    expect("fit", READY_GO);
    link.u.mirror.server = reader.u.consumer.server = "rg1-n1";
    reader.u.consumer.stream = "LOCAL";
    world_post(&world, &local);
    world_post(&world, &link);
    world_post(&world, &reader);
    assert_int_equal(world.model->consumer_count, 0);
    expect_text("fit", READY_WARN, "leaves audit behind, because LOCAL is a mirror in rg1");
    facts.accept = (struct accept_list){&entry, 1, sizeof(entry)};
    expect_text("fit", READY_GO, "1 on mirrors would be left behind");
    expect("accept", READY_GO);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_issue_has_an_id_of_its_own_and_every_harmful_one_a_remedy),
        TEST(an_adaptation_is_go_and_a_lost_consumer_a_warning),
        TEST(replaced_values_are_a_warning_with_an_amount),
        TEST(all_that_are_left_out_are_named_and_ten_of_the_others),
        TEST(consumers_that_were_not_sampled_are_unknown),
        TEST(consumers_beyond_the_models_limit_are_unknown),
        TEST(the_reader_of_a_mirror_in_the_primary_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
