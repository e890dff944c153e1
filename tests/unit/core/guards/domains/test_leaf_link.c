/*
 * test_leaf_link.c - the test of the link, its stored result, guard G60, and the checks across domains.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "core/guards/guard_impl.h"
#include "farshore/core/guards/leaf_link.h"
#include "support/core/ready_world.h"

#define CONTROL "\"$JS.M.farshore-probe.aaaaaaaaaaaaaaaa\""
#define API "\"$JS.W.API.CONSUMER.>\""
#define ANYTHING "\"farshore-probe\""
#define AT_LEAF(subjects) "{\"is_spoke\":true,\"subscriptions_list\":[" subjects "]}"
#define AT_HUB(subjects) "{\"subscriptions_list\":[" subjects "]}"
#define DAY_NS (INT64_C(24) * 3600 * NS_PER_S)

static int begin(void **state)
{
    (void)state;
    ready_world_begin(6);
    for (size_t i = 0; i < 2; i++) {
        struct ready_region *region = &facts.regions[i];
        region->domain = i == 0 ? "E" : "W";
        world_post(&world, &(struct event){.type = EVT_REGION,
                                           .u.region = {.region = region->name,
                                                        .role = region->role,
                                                        .domain = region->domain}});
    }
    stream("AGENTESE_MIRROR")->external = "$JS.E.API";
    stream("AGENTESE")->subjects = "agentese.> one a.*.b $KV.B.>";
    ready_facts_settle(&facts);
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_world_end();
    return 0;
}

static bool subscribes(size_t region, const char *subject)
{
    struct leaf_test test;
    struct strbuf all;
    char line[200];
    strbuf_init(&all, alloc_heap());
    strbuf_put(&all, "\n");
    leaf_test_begin(&test, &facts, "APP", &facts.regions[region], 0);
    leaf_test_put_subjects(&test, &all);
    (void)snprintf(line, sizeof(line), "\n%s", subject);
    bool is_found = strstr(all.text, line) != NULL;
    leaf_test_end(&test);
    strbuf_destroy(&all);
    return is_found;
}

static void the_test_takes_no_traffic_and_asks_for_nothing_that_a_hub_denies(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        assert_true(subscribes(i, "agentese.farshore-probe\n") &&
                    subscribes(i, "agentese.farshore-probe.1.1.1") &&
                    subscribes(i, "a.farshore-probe.b\n") &&
                    subscribes(i, "$JS.ACK.AGENTESE.farshore-probe\n"));
        assert_int_equal(subscribes(i, "agentese.>\n"), i == 1);
        assert_int_equal(subscribes(i, "one\n"), i == 1);
        assert_int_equal(subscribes(i, "$JS.ACK.AGENTESE.>\n"), i == 1);
        assert_int_equal(subscribes(i, "$JS.W.API.$KV.farshore-probe\n"), i == 1);
        assert_int_equal(subscribes(i, "$JS.W.API.$KV.B.farshore-probe\n"), i == 1);
        assert_false(subscribes(i, "$KV.") || subscribes(i, "farshore.journal"));
    }
}

static struct leaf_sighting see(const char *links)
{
    struct leaf_test test;
    struct leaf_sighting seen = {0};
    char reply[1000];
    (void)snprintf(reply, sizeof(reply), "{\"data\":{\"leafs\":[%s]}}", links);
    leaf_test_begin(&test, &facts, "APP", &facts.regions[1], 0);
    leaf_test_take(&test, json_span_text(reply), &seen);
    leaf_test_end(&test);
    return seen;
}

static void a_wildcard_crosses_unless_a_deny_list_may_stop_it(void **state)
{
    static const char *const rows[][2] = {
        {AT_LEAF(CONTROL "," API ",\">\",\"other.x\",\"a.b\""), ""},
        {AT_LEAF(CONTROL ",\"agentese.>\""), "agentese.>"},
        {AT_LEAF(CONTROL "," ANYTHING ",\"agentese.>\""), ""},
        {AT_LEAF(CONTROL "," ANYTHING ",\"agentese.x.y\""), "agentese.>"},
        {AT_LEAF(CONTROL "," ANYTHING ",\"one\""), "one"},
        {AT_LEAF(CONTROL ",\"$JS.W.API.$KV.>\""), ""}, /* the hub's own mapping */
        {AT_LEAF(CONTROL ",\"$JS.W.API.$KV.B.farshore-probe\""), "$JS.W.API.$KV.>"},
        {AT_LEAF(CONTROL ",\"a.x.b\""), "a.*.b"},
        {AT_LEAF(CONTROL ",\"$JS.ACK.AGENTESE.w.*.*\""), "$JS.ACK.AGENTESE.>"},
        {AT_HUB(CONTROL "," ANYTHING) "," AT_HUB("\"$JS.W.API.$KV.>\""), "$JS.W.API.$KV.>"},
        {AT_HUB(CONTROL) "," AT_HUB("\"agentese.>\""), ""}, /* a leaf node at the edge */
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct leaf_sighting seen = see(rows[i][0]);
        assert_true(seen.has_control && !seen.is_awaited);
        assert_string_equal(seen.crossing, rows[i][1]);
    }
}

static void silence_proves_nothing_until_each_leaf_has_the_control(void **state)
{
    (void)state;
    assert_false(see("").has_link);
    assert_false(see(AT_HUB(API ",\"$JS.M.farshore-probe.bbbbbbbbbbbbbbbb\"")).has_control);
    assert_true(see(AT_LEAF(CONTROL) "," AT_LEAF(API)).is_awaited);
}

static void cross(enum leaf_state there, enum leaf_state back)
{
    facts.leaf.crossing_count = 0;
    *ready_add_crossing(&facts) = (struct ready_crossing){"APP", "rg1", "rg2", there, "agentese.>"};
    *ready_add_crossing(&facts) = (struct ready_crossing){"APP", "rg2", "rg1", back, "agentese.>"};
}

/* G60 for a stream with these subjects, by the facts' result of that age; -1: none is stored. */
static void expect_guard(int64_t age_ns, const char *subjects, enum guard_state wanted,
                         const char *part)
{
    struct strbuf value;
    struct guard_report found = {.alloc = alloc_heap()};
    struct plan_stream row = {
        .account_key = "APP", .name = "AGENTESE", .mirror = "AGENTESE", .subjects = subjects};
    const struct plan plan = {.from = "rg1",
                              .to = "rg2",
                              .strategy = &strategy_domains,
                              .streams = &row,
                              .stream_count = 1};
    strbuf_init(&value, alloc_heap());
    leaf_result_print(&facts, model_at_ns(world.model) - age_ns, &value);
    const struct plan_facts night = {.logins.is_asked = true,
                                     .link_result = age_ns >= 0 ? value.text : NULL};
    guard_closed_link.variant.judge(&(struct guard_ctx){.model = world.model,
                                                        .facts = &night,
                                                        .plan = &plan,
                                                        .step = GUARD_ALL,
                                                        .report = &found,
                                                        .guard = &guard_closed_link});
    assert_true(found.count == 1 && found.rows[0].state == wanted);
    assert_non_null(strstr(found.rows[0].text, part));
    assert_true(wanted == GUARD_GO || found.rows[0].is_waivable);
    guard_report_end(&found);
    strbuf_destroy(&value);
}

static void only_a_recent_test_of_all_subjects_needs_no_waiver(void **state)
{
    (void)state;
    cross(LEAF_CLOSED, LEAF_CLOSED);
    expect_guard(DAY_NS, "[\"one\",\"$KV.B.>\",\"agentese.>\",\"a.*.b\"]", GUARD_GO, "was closed");
    expect_guard(DAY_NS, "[\"one\",\"two\"]", GUARD_WARN, "not for the subjects of AGENTESE");
    expect_guard(31 * DAY_NS, "[\"one\"]", GUARD_WARN, "last verified");
    expect_guard(-1, "[\"one\"]", GUARD_WARN, "no test of the link");
    cross(LEAF_UNKNOWN, LEAF_OPEN);
    expect_guard(DAY_NS, "[\"one\"]", GUARD_WARN, "was open for agentese.>");
}

static void the_check_is_go_only_if_both_directions_are_closed(void **state)
{
    (void)state;
    expect("link", READY_UNKNOWN);
    cross(LEAF_CLOSED, LEAF_UNKNOWN);
    expect("link", READY_UNKNOWN);
    cross(LEAF_UNKNOWN, LEAF_OPEN);
    expect_text("link", READY_STOP, "agentese.> cross from rg2 to rg1");
    cross(LEAF_CLOSED, LEAF_CLOSED);
    expect("link", READY_GO);
    facts.leaf.unstored = "rg2";
    expect_text("link", READY_WARN, "could not be stored in rg2");
}

static void users_that_may_update_a_pair_are_named(void **state)
{
    (void)state;
    *ready_add_user(&facts) =
        (struct ready_user){"APP", "rg2", "safe", "{\"deny\":[\"$JS.API.STREAM.UPDATE.>\"]}", true};
    assert_string_equal(ready_check_word(judge("updaters")), "GO");
    *ready_add_user(&facts) = (struct ready_user){"APP", "rg1", "hidden", NULL, false};
    assert_string_equal(ready_check_word(judge("updaters")), "NOT CHECKED");
    expect_text("updaters", READY_GO, "permissions of hidden in rg1");
    *ready_add_user(&facts) = (struct ready_user){"APP", "rg2", "web", "{}", true};
    expect_text("updaters", READY_WARN, "may update AGENTESE_MIRROR, which would promote");
    expect_text("updaters", READY_WARN, "--name web --deny-pub");
}

static void each_domain_has_its_own_buckets_peers_and_versions(void **state)
{
    (void)state;
    expect_text("buckets", READY_WARN, "missing in rg1");
    post_version("rg1-n1", "rg1", "2.11.9");
    expect_text("versions", READY_WARN, "a failback across domains needs 2.12");
    post_version("rg2-n1", "rg2", "2.11.9");
    expect_text("versions", READY_STOP, "a failover across domains needs 2.12");
    expect("promotion", READY_STOP);
    facts.servers[3].meta_size = 5;
    expect_text("limits", READY_UNKNOWN, "2 peers of the meta group did not respond");
    for (size_t i = 0; i < report.count; i++) {
        assert_null(strstr("tails gate reclaim", report.checks[i].id));
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_test_takes_no_traffic_and_asks_for_nothing_that_a_hub_denies),
        TEST(a_wildcard_crosses_unless_a_deny_list_may_stop_it),
        TEST(silence_proves_nothing_until_each_leaf_has_the_control),
        TEST(only_a_recent_test_of_all_subjects_needs_no_waiver),
        TEST(the_check_is_go_only_if_both_directions_are_closed),
        TEST(users_that_may_update_a_pair_are_named),
        TEST(each_domain_has_its_own_buckets_peers_and_versions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
