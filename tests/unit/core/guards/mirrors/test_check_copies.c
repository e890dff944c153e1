/*
 * test_check_copies.c - the checks `copies` and `replicas`.
 */
#include "support/cmocka_all.h"

#include "farshore/base/text.h"
#include "farshore/core/health/fate.h"
#include "support/core/ready_world.h"

#define PLAIN "{\"retention\":\"limits\"}"
#define QUEUE "{\"retention\":\"workqueue\"}"
#define MIRROR(members) "{\"retention\":\"limits\",\"mirror\":{\"name\":\"AGENTESE\"}" members "}"
#define HOUR_NS (3600 * INT64_C(1000000000))

/* Two samples of one server, each as messages and last sequence. Only a leader has a config. */
static void put(const char *name, const char *server, const char *config, const uint64_t numbers[4])
{
    for (size_t i = 0; i < 2; i++) {
        *ready_add_replica(&facts) =
            (struct ready_replica){.account = "APP",
                                   .stream = name,
                                   .server = server,
                                   .config = i == 0 ? config : NULL,
                                   .is_second = i == 1,
                                   .is_leader = config != NULL,
                                   .are_peers_current = true,
                                   .state = {.msgs = numbers[2 * i],
                                             .first_seq = 1,
                                             .last_seq = numbers[2 * i + 1],
                                             .last_ns = HOUR_NS,
                                             .at_ns = 2 * HOUR_NS}};
    }
    facts.replicas.is_second = true;
    ready_facts_settle(&facts);
}
#define PUT(name, server, config, ...) put(name, server, config, (const uint64_t[]){__VA_ARGS__})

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

static void limits_and_removed_messages_warn_unless_it_is_an_archive(void **state)
{
    (void)state;
    PUT("AGENTESE", "a", PLAIN, 97, 100, 107, 110);
    PUT("AGENTESE_MIRROR", "b", MIRROR(",\"max_msgs\":500"), 99, 99, 109, 109);
    expect_text("copies", READY_WARN,
                "max_msgs 500 instead of unlimited; the mirror still has at least 3 messages");
    facts.archives = (struct stream_priority){(const char *const[]){"APP/AGENTESE_*"}, 1};
    expect("copies", READY_GO);
}

static void a_mirror_is_compared_with_the_stream_of_its_name_in_the_other_domain(void **state)
{
    (void)state;
    PUT("AGENTESE", "a", PLAIN, 99, 100, 99, 100);
    PUT("AGENTESE", "b",
        "{\"retention\":\"limits\",\"mirror\":{\"name\":\"AGENTESE\",\"external\":{\"api\":"
        "\"$JS.A.API\"}}}",
        100, 100, 100, 100);
    stream("AGENTESE_MIRROR")->external = "$JS.A.API";
    stream("AGENTESE_MIRROR")->name = "AGENTESE";
    facts.regions[0].domain = "A";
    facts.regions[1].domain = "B";
    for (uint32_t i = 0; i < facts.stream_count; i++) {
        facts.streams[i].scope = facts.streams[i].region;
    }
    for (uint32_t i = 0; i < facts.replicas.count; i++) {
        struct ready_replica *row = &facts.replicas.rows[i];
        row->scope = facts.regions[row->server[0] == 'a' ? 0 : 1].name;
    }
    ready_facts_settle(&facts);
    expect_text("copies", READY_WARN, "at least 1 message that");
}

static void a_broken_origin_has_the_remedy_of_its_fate_and_no_other(void **state)
{
    (void)state;
    PUT("AGENTESE", "a", PLAIN, 5, 5, 5, 5);
    PUT("AGENTESE_MIRROR", "b", MIRROR(""), 9, 9, 9, 9);
    expect_text("copies", READY_WARN, fate_remedy(FATE_ROLLED_BACK));
    for (uint32_t i = 0; i < facts.replicas.count; i++) {
        struct ready_replica *row = &facts.replicas.rows[i];
        row->state.first_ns = HOUR_NS;
        row->state.created_ns = row->server[0] == 'a' ? 2 * HOUR_NS : 1;
    }
    expect_text("copies", READY_WARN, fate_remedy(FATE_RECREATED));
}

static void a_delete_shows_in_a_busy_stream_with_limits(void **state)
{
    (void)state;
    PUT("AGENTESE", "a", "{\"retention\":\"limits\",\"max_age\":5}", 99, 100, 199, 200);
    PUT("AGENTESE_MIRROR", "b", MIRROR(",\"max_age\":5"), 100, 100, 200, 200);
    expect_text("copies", READY_WARN, "at least 1 message that");
}

static void replaced_objects_warn_only_if_a_failover_keeps_their_chunks(void **state)
{
    (void)state;
    stream("AGENTESE_MIRROR")->origin = "OBJ_FILES";
    stream("AGENTESE")->name = "OBJ_FILES";
    ready_facts_settle(&facts);
    PUT("OBJ_FILES", "a", PLAIN, 2, 100, 2, 110);
    PUT("AGENTESE_MIRROR", "b", MIRROR(""), 51, 100, 56, 110);
    expect("copies", READY_WARN);
    facts.keeps_names = true;
    expect_text("copies", READY_GO, "chunks of replaced or deleted objects");
    facts.replicas.count = 0;
    PUT("OBJ_FILES", "a", PLAIN, 0, 110, 0, 110);
    PUT("AGENTESE_MIRROR", "b", MIRROR(""), 56, 110, 56, 110);
    expect("copies", READY_WARN);
}

static void removed_messages_that_a_failover_erases_are_go(void **state)
{
    (void)state;
    PUT("AGENTESE", "a", PLAIN, 97, 100, 97, 100);
    PUT("AGENTESE_MIRROR", "b", MIRROR(",\"metadata\":{\"farshore.auto\":\"true\"}"), 100, 100, 100,
        100);
    expect("copies", READY_WARN);
    facts.keeps_names = true;
    expect_text("copies", READY_GO, "a failover erases the removed messages");
    facts.replicas.count = 0;
    PUT("AGENTESE", "a", PLAIN, 97, 100, 97, 100);
    PUT("AGENTESE_MIRROR", "b", MIRROR(""), 100, 100, 100, 100);
    expect("copies", READY_WARN);
}

static void a_changed_age_is_printed_exactly(void **state)
{
    (void)state;
    PUT("AGENTESE", "a", "{\"retention\":\"limits\",\"max_age\":169200000000000}", 9, 9, 9, 9);
    PUT("AGENTESE_MIRROR", "b", MIRROR(",\"max_age\":165600000000000"), 9, 9, 9, 9);
    expect_text("copies", READY_WARN, "max_age 46h instead of 47h");
}

static void a_mirror_that_only_lags_is_go(void **state)
{
    (void)state;
    PUT("AGENTESE", "a", PLAIN, 100, 100, 200, 200);
    expect("copies", READY_UNKNOWN);
    PUT("AGENTESE_MIRROR", "b", MIRROR(""), 50, 50, 150, 150);
    expect("copies", READY_GO);
}

static void replicas_disagree_only_if_no_lag_explains_it(void **state)
{
    (void)state;
    static const struct {
        const char *config;
        uint64_t leader[4], follower[4];
        enum ready_result result;
    } cases[] = {
        {PLAIN, {100, 100, 200, 200}, {90, 90, 190, 190}, READY_GO},
        {PLAIN, {100, 100, 200, 200}, {110, 110, 210, 210}, READY_GO},
        {PLAIN,
         {100, 100, 10, 100},
         {100, 100, 10, 100},
         READY_GO}, /* a purge between the samples */
        {QUEUE, {5, 100, 5, 200}, {9, 100, 109, 200}, READY_GO},
        {PLAIN, {100, 100, 200, 200}, {87, 90, 187, 190}, READY_WARN},
        {PLAIN, {97, 100, 197, 200}, {90, 90, 190, 190}, READY_WARN},
        {QUEUE, {5, 100, 5, 100}, {9, 100, 9, 100}, READY_WARN},
        {PLAIN, {100, 100, 100, 100}, {0, 0, 0, 0}, READY_WARN},
        {PLAIN, {100, 100, 100, 100}, {120, 120, 120, 120}, READY_WARN},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        facts.replicas.count = 0;
        put("AGENTESE", "a", cases[i].config, cases[i].leader);
        put("AGENTESE", "b", NULL, cases[i].follower);
        expect("replicas", cases[i].result);
    }
}

static void a_consumer_is_ahead_only_of_the_later_sample(void **state)
{
    (void)state;
    *ready_add_consumer(&facts) = (struct ready_consumer){.account = "APP",
                                                          .stream = "AGENTESE",
                                                          .name = "fast",
                                                          .deliver_policy = "all",
                                                          .delivered_seq = 105};
    PUT("AGENTESE", "a", PLAIN, 100, 100, 110, 110);
    expect("replicas", READY_GO);
    facts.replicas.rows[1].state.last_seq = 104;
    expect_text("replicas", READY_WARN, "the consumer fast is at sequence 105");
}

static void a_mirror_that_the_observer_may_not_erase_from_is_named(void **state)
{
    (void)state;
    PUT("AGENTESE", "a", QUEUE, 9, 9, 9, 9);
    PUT("AGENTESE_MIRROR", "b", MIRROR(",\"metadata\":{\"farshore.auto\":\"true\"}"), 9, 9, 9, 9);
    struct ready_login *login = ready_add_login(&facts);
    *login =
        (struct ready_login){.region = "rg2",
                             .kind = READY_LOGIN_OBSERVE,
                             .state = READY_LOGIN_WORKS,
                             .account = "APP",
                             .publish = "{\"allow\":[\"$JS.API.STREAM.PURGE.AGENTESE_MIRROR\"]}"};
    expect_text("copies", READY_WARN, "the observe login may not purge it");
    facts.has_auto_mirror = true;
    expect("copies", READY_GO);
    facts.has_auto_mirror = false;
    login->publish = "{\"allow\":[\"$JS.API.STREAM.PURGE.*\",\"$JS.API.STREAM.MSG.DELETE.*\"]}";
    expect("copies", READY_GO);

    for (uint32_t i = 0; i < facts.stream_count; i++) {
        facts.streams[i].is_queue_copy = text_equal(facts.streams[i].name, "AGENTESE_MIRROR");
    }
    expect_text("copies", READY_STOP, "the observe login may not read AGENTESE");
    login->publish =
        "{\"allow\":[\"$JS.API.STREAM.PURGE.*\",\"$JS.API.STREAM.MSG.GET.*\",\"_PAGES.>\"]}";
    expect("copies", READY_GO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            a_mirror_is_compared_with_the_stream_of_its_name_in_the_other_domain, begin, end),
        cmocka_unit_test_setup_teardown(limits_and_removed_messages_warn_unless_it_is_an_archive,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_broken_origin_has_the_remedy_of_its_fate_and_no_other,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_delete_shows_in_a_busy_stream_with_limits, begin, end),
        cmocka_unit_test_setup_teardown(replaced_objects_warn_only_if_a_failover_keeps_their_chunks,
                                        begin, end),
        cmocka_unit_test_setup_teardown(removed_messages_that_a_failover_erases_are_go, begin, end),
        cmocka_unit_test_setup_teardown(a_changed_age_is_printed_exactly, begin, end),
        cmocka_unit_test_setup_teardown(a_mirror_that_only_lags_is_go, begin, end),
        cmocka_unit_test_setup_teardown(replicas_disagree_only_if_no_lag_explains_it, begin, end),
        cmocka_unit_test_setup_teardown(a_consumer_is_ahead_only_of_the_later_sample, begin, end),
        cmocka_unit_test_setup_teardown(a_mirror_that_the_observer_may_not_erase_from_is_named,
                                        begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
