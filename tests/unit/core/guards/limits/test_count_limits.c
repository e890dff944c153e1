/*
 * test_count_limits.c - the check `limits`: numbers of streams, consumers and Raft groups.
 */
#include "support/cmocka_all.h"

#include "support/core/ready_world.h"

/* AGENTESE has three replicas and two durable consumers. */
static int begin(void **state)
{
    (void)state;
    ready_world_begin(7);
    for (size_t i = 0; i < 2; i++) {
        *ready_add_consumer(&facts) = (struct ready_consumer){.account = "APP",
                                                              .stream = "AGENTESE",
                                                              .name = i == 0 ? "a" : "b",
                                                              .deliver_policy = "all"};
    }
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_world_end();
    return 0;
}

static void max_consumers_applies_to_each_stream(void **state)
{
    (void)state;
    facts.accounts[0].info = "{\"consumers\":50,\"limits\":{\"max_consumers\":2}}";
    expect("limits", READY_GO);
    stream("AGENTESE_MIRROR")->consumers = 1;
    expect_text("limits", READY_WARN, "AGENTESE_MIRROR would have 3 consumers");
}

static void a_mirror_falls_under_the_tier_of_its_replicas(void **state)
{
    (void)state;
    facts.accounts[0].info = "{\"limits\":{\"max_consumers\":0},\"tiers\":{"
                             "\"R1\":{\"limits\":{\"max_consumers\":-1}},"
                             "\"R3\":{\"limits\":{\"max_consumers\":1}}}}";
    expect_text("limits", READY_WARN, "max_consumers allows 1");
    stream("AGENTESE_MIRROR")->replicas = 1;
    expect("limits", READY_GO);
}

static void room_for_the_recipe_sources_matters_where_it_is_advised(void **state)
{
    (void)state;
    stream("AGENTESE_MIRROR")->limits.bytes = 100;
    stream("AGENTESE")->limits.bytes = 100;
    stream("AGENTESE")->replicas = 1;
    facts.accounts[0].info = "{\"reserved_storage\":200,\"limits\":{\"max_storage\":699}}";
    expect_text("limits", READY_GO, "--recipe sources would reserve 700");
    /* The same account on 2.15.4, which includes the replicas. */
    facts.accounts[0].info = "{\"reserved_storage\":400,\"limits\":{\"max_storage\":699}}";
    expect_text("limits", READY_GO, "--recipe sources would reserve 700");
    stream("AGENTESE")->replicas = 3;
    facts.accounts[0].info = "{\"reserved_storage\":600,\"limits\":{\"max_storage\":899}}";
    expect_text("limits", READY_GO, "--recipe sources would reserve 900");
    facts.accounts[0].info = "{\"streams\":5,\"limits\":{\"max_streams\":5}}";
    expect_text("limits", READY_GO, "--recipe sources would need 6 streams");
    stream("AGENTESE_MIRROR")->storage = "memory";
    post_version("rg2-n1", "rg2", "2.10.27");
    expect_text("limits", READY_WARN, "max_streams allows 5");
}

static void replicated_consumers_count_against_max_ha_assets(void **state)
{
    (void)state;
    facts.servers[3].ha_assets = 5;
    facts.servers[3].ha_assets_limit = 6;
    expect("limits", READY_GO);
    facts.servers[3].ha_assets_limit = 5;
    expect_text("limits", READY_WARN, "adds up to 2, and max_ha_assets allows 5");
    stream("AGENTESE_MIRROR")->replicas = 1;
    expect("limits", READY_GO);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(max_consumers_applies_to_each_stream),
        TEST(a_mirror_falls_under_the_tier_of_its_replicas),
        TEST(room_for_the_recipe_sources_matters_where_it_is_advised),
        TEST(replicated_consumers_count_against_max_ha_assets),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
