/*
 * test_readiness_rto.c - `check` compares the time until consumers work with the RTO, and the plan
 * names what waits for a copy (G67).
 *
 * The rates are given as measured, so that no test depends on a built-in one.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "support/core/ready_world.h"

#define GB INT64_C(1000000000)
#define CONSUMER(name, members) "{\"durable_name\":\"" name "\"," members "}"
#define EXPLICIT "\"ack_policy\":\"explicit\",\"deliver_policy\":\"all\""

/* With three replicas, a gigabyte takes 10 s. */
static const struct measured_rates rates = {.bytes_per_s[COPY_WITHIN_REGION] = 3 * GB / 10};

static int begin(void **state)
{
    (void)state;
    ready_world_begin(7);
    facts.keeps_names = true;
    night_facts.measured = &rates;
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_world_end();
    return 0;
}

static void set_size(const char *name, int64_t bytes)
{
    char mirror[64];
    (void)snprintf(mirror, sizeof(mirror), "%s_MIRROR", name);
    struct event event = world_stream("APP", mirror, 3, 1014);
    event.u.stream.bytes = stream(name)->bytes = stream(mirror)->bytes = bytes;
    world_post(&world, &event);
}

static void set_versions(const char *version)
{
    static const char *const servers[] = {"rg2-n1", "rg2-n2", "rg2-n3"};
    for (size_t i = 0; i < 3; i++) {
        post_version(servers[i], "rg2", version);
    }
}

static void add_bucket(const char *name, const char *mirror, int64_t bytes)
{
    add_stream(name, "rg1", name, NULL)->bytes = bytes;
    add_stream(mirror, "rg2", NULL, name)->bytes = bytes;
}

/* The plan's first finding of this kind, or NULL. */
static const struct ready_finding *find_note(const char *kind)
{
    (void)judge("plan");
    for (uint32_t i = 0; i < facts.plan.count; i++) {
        const struct ready_finding *finding = &facts.plan.findings[i];
        if (text_equal(finding->guard, "G67") && text_equal(finding->kind, kind)) {
            return finding;
        }
    }
    return NULL;
}

static void expect_note(const char *kind, const char *part)
{
    const struct ready_finding *note = find_note(kind);
    if (note == NULL || strstr(note->text, part) == NULL) {
        fail_msg("no note %s with \"%s\": %s", kind, part, note != NULL ? note->text : "none");
    }
}

static void consumers_that_wait_for_a_long_copy_miss_the_rto(void **state)
{
    (void)state;
    set_versions("2.12.15");
    post_consumer("worker", 5, CONSUMER("worker", EXPLICIT));
    expect("rto", READY_GO);
    assert_null(find_note("waiting"));
    set_size("AGENTESE", 100 * GB);
    expect_text("rto", READY_WARN, "1 stream misses objectives.stream_rto 15m00s");
    expect_text("rto", READY_WARN, "about 17m10s (hold 10.0s + run 17m00s)");
    expect_text("rto", READY_WARN,
                "waiting for its copy: consumer worker (the servers are older than 2.14)");
    expect_text("rto", READY_WARN, "upgrade all servers to nats-server 2.14");
    assert_null(strstr(judge("rto")->remedy.text, "domains"));
    assert_null(find_note("bridge"));
    assert_int_equal(judge("rto")->items[0].estimate_ns, 1030 * NS_PER_S);
    assert_null(strstr(judge("rto")->remedy.text, "verdict.hold"));
    expect("promotion", READY_GO);
    expect_note("waiting", "AGENTESE: for about 17m, its copy delays consumer worker (the");
}

static void bridged_consumers_meet_the_rto_at_any_size(void **state)
{
    (void)state;
    post_consumer("worker", 5, CONSUMER("worker", EXPLICIT));
    set_size("AGENTESE", 100 * GB);
    expect_text("rto", READY_GO, "another account imports would need 17m10s");
    assert_true(judge("rto")->items[0].estimate_ns < 20 * NS_PER_S);
    expect_note("waiting", "delays ordered consumers, consumers that another account imports");
    expect_note("bridge", "delivered again to 1 consumer that this process serves");
    expect_note("bridge", "after the oldest unacknowledged one");
    stream("AGENTESE")->has_ephemerals = true;
    expect_text("rto", READY_WARN, "waiting for its copy: ordered consumers");
}

static void an_upgrade_is_no_remedy_for_a_consumer_that_no_version_bridges(void **state)
{
    (void)state;
    set_versions("2.12.15");
    set_size("AGENTESE", 100 * GB);
    post_consumer("audit", 5, CONSUMER("audit", "\"ack_policy\":\"none\""));
    expect_text("rto", READY_WARN, "waiting for its copy: consumer audit (it takes no acks)");
    expect_text("rto", READY_WARN, "JetStream domains");
    assert_null(strstr(judge("rto")->remedy.text, "upgrade"));
    post_consumer("a", 5, CONSUMER("a", EXPLICIT));
    post_consumer("b", 5, CONSUMER("b", EXPLICIT));
    expect_text("rto", READY_WARN, "than 2.14), consumer audit (it takes no acks), consumer b (");
    expect_text("rto", READY_WARN, "upgrade");
    post_consumer("c", 5, CONSUMER("c", EXPLICIT));
    expect_text("rto", READY_WARN,
                "3 consumers such as a (the servers are older than 2.14), consumer audit (it");
}

static void the_hold_counts(void **state)
{
    (void)state;
    facts.keeps_names = false;
    set_size("AGENTESE", 100 * GB); /* is not copied */
    post_consumer("worker", 5, CONSUMER("worker", EXPLICIT));
    facts.stream_rto_ns = 11 * NS_PER_S;
    expect("rto", READY_GO);
    facts.stream_rto_ns = 10 * NS_PER_S;
    expect_text("rto", READY_WARN, "lower verdict.hold");
    assert_null(strstr(judge("rto")->remedy.text, "domains"));
}

static void only_the_clients_that_exist_count(void **state)
{
    (void)state;
    set_size("AGENTESE", 100 * GB);
    expect("rto", READY_GO);
    stream("AGENTESE")->has_ephemerals = true;
    expect_text("rto", READY_WARN, "waiting for its copy: ordered consumers");
    expect_text("rto", READY_WARN, "JetStream domains");
    stream("AGENTESE")->has_ephemerals = false;
    stream("AGENTESE")->consumers_known = 0; /* as without the system account */
    expect("rto", READY_WARN);
}

static void an_unknown_time_is_not_checked(void **state)
{
    (void)state;
    post_consumer("worker", 5, CONSUMER("worker", "\"ack_policy\":\"none\""));
    assert_false(judge("rto")->is_unchecked);
    stream("AGENTESE")->planned.recovery.is_partial = true;
    ready_report_end(&report);
    ready_evaluate(world.model, &facts, alloc_heap(), &report);
    for (size_t i = 0; i < report.count; i++) {
        if (text_equal(report.checks[i].id, "rto")) {
            assert_string_equal(ready_check_word(&report.checks[i]), "NOT CHECKED");
            assert_non_null(strstr(report.checks[i].evidence.text, "at least"));
        }
    }
}

static void the_plan_names_the_time_of_incomplete_listings_and_check_a_long_one(void **state)
{
    (void)state;
    assert_null(find_note("copy"));
    add_bucket("KV_USERS", "KV_USERS_MIRROR", 30);
    expect_note("watchers", "can end, unless of nats.go or nats.py; listings and new watches fail");
    assert_null(find_note("copy"));
    set_versions("2.14.9"); /* which cannot close the copy */
    expect_note("copy", "listings miss keys without an error, and so do new watches and gets");
    assert_null(strstr(judge("names")->remedy.text, "smaller"));
    stream("KV_USERS_MIRROR")->bytes = 10 * GB;
    expect_text("names", READY_GO, "KV_USERS: for about 110s");
    expect_text("names", READY_GO, "smaller");
    add_bucket("OBJ_FILES", "OBJ_FILES_MIRROR", 40 * GB); /* shares the bandwidth */
    expect_text("names", READY_GO, "KV_USERS: for about 210s");
    expect_note("long-copy", "OBJ_FILES: for about 9m"); /* the longest comes first */
    expect_note("long-copy", "miss objects");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(consumers_that_wait_for_a_long_copy_miss_the_rto),
        TEST(bridged_consumers_meet_the_rto_at_any_size),
        TEST(an_upgrade_is_no_remedy_for_a_consumer_that_no_version_bridges),
        TEST(the_hold_counts),
        TEST(only_the_clients_that_exist_count),
        TEST(an_unknown_time_is_not_checked),
        TEST(the_plan_names_the_time_of_incomplete_listings_and_check_a_long_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
