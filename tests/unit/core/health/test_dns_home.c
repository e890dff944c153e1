/*
 * test_dns_home.c - users belong where all streams take their writes: a part here and a part there is neither.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/view_dns.h"
#include "support/core/moved_world.h"

#define IN_RG1 "192.0.2.10"
#define IN_RG2 "198.51.100.10"

static void put_pair(const char *stream, const char *copy, unsigned origin, unsigned mirror)
{
    struct event event = world_stream("APP", stream, origin, 100);
    world_post(&world, &event);
    event = world_stream("APP", copy, mirror, 100);
    world_post(&world, &event);
    event = world_mirror("APP", copy, stream, 100 * WORLD_MS);
    world_post(&world, &event);
}

/* AGENTESE and EVENTS live in rg1, and rg2 has their mirrors. */
static int setup(void **state)
{
    static const char *const targets[][2] = {{"rg1", IN_RG1}, {"rg2", IN_RG2}};
    uint64_t seq = 0;
    (void)state;
    begin(&seq);
    put_pair("EVENTS", "EVENTS_MIRROR", 0, 3);
    for (size_t i = 0; i < 2; i++) {
        world_post(&world, &(struct event){.type = EVT_DNS_RECORD,
                                           .u.dns_record = {.name = "api.example.org.",
                                                            .kind = "A",
                                                            .region = targets[i][0],
                                                            .values = targets[i][1],
                                                            .provider = "main"}});
    }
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
    assert_int_equal(severity_at(IN_RG2), SEV_WARN);
    put_config("AGENTESE_MIRROR", 3, NULL, OWN);
    put_config("EVENTS_MIRROR", 3, NULL, "events.*");
    assert_int_equal(severity_at(IN_RG1), SEV_WARN);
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
    assert_int_equal(step().kind, STEP_FLIP);
    struct event event = world_stream("APP", "ORDERS_MIRROR", 3, 100);
    world_post(&world, &event);
    event = world_mirror("APP", "ORDERS_MIRROR", "ORDERS", 100 * WORLD_MS);
    world_post(&world, &event);
    (void)severity_at(IN_RG1);
    assert_int_not_equal(step().kind, STEP_FLIP);
    (void)severity_at("203.0.113.9");
    assert_string_equal(step().text, "do not flip DNS to rg2 yet: ORDERS_MIRROR is still a mirror "
                                     "there, and accepts no writes");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(users_belong_where_all_streams_write),
        TEST(one_promoted_stream_leads_nobody_away),
        TEST(nor_does_one_that_has_changed_places),
        TEST(no_flip_is_advised_while_a_stream_there_is_a_mirror),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
