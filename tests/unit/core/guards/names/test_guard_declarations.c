/*
 * test_guard_declarations.c - `check` and the plan name the applications' calls that a failover breaks.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/text.h"
#include "support/core/ready_world.h"

#define CONFIG(members) "{\"name\":\"AGENTESE\",\"subjects\":[\"agentese.>\"]," members "}"

static int begin(void **state)
{
    (void)state;
    ready_world_begin(7);
    facts.keeps_names = true;
    stream("AGENTESE")->bytes = stream("AGENTESE_MIRROR")->bytes = 30;
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_world_end();
    return 0;
}

/* The item of this kind that people read in a check; NULL if there is none. */
static const struct ready_item *shown(const char *id, const char *kind)
{
    const struct ready_check *check = judge(id);
    for (uint32_t i = 0; i < check->item_count; i++) {
        if (text_equal(check->items[i].kind, kind) && ready_is_shown(check, i)) {
            return &check->items[i];
        }
    }
    return NULL;
}

static void expect_note(const char *id, const char *kind, const char *part, const char *remedy)
{
    const struct ready_item *item = shown(id, kind);
    if (item == NULL || !item->is_note || strstr(item->text, part) == NULL) {
        fail_msg("no note %s with \"%s\": %s", kind, part, item != NULL ? item->text : "none");
    }
    assert_null(shown("plan", kind));
    expect_text(id, READY_GO, remedy);
}

static void a_placement_in_the_primary_is_named_and_changes_no_phrase(void **state)
{
    char phrase[256];
    (void)state;
    post_config("AGENTESE", NULL, CONFIG("\"placement\":{\"cluster\":\"rg2\"}"));
    assert_null(shown("names", "placement"));
    text_copy(phrase, sizeof(phrase), report.confirm);
    post_config("AGENTESE", NULL, CONFIG("\"placement\":{\"cluster\":\"rg1\"}"));
    expect_note("names", "placement",
                "AGENTESE cannot keep its placement in rg1: an application's CreateStream then "
                "fails with 10058, and its CreateOrUpdateStream",
                "remove placement.cluster");
    assert_string_equal(report.confirm, phrase);
}

static void tags_are_kept_if_enough_servers_of_the_standby_have_them(void **state)
{
    (void)state;
    post_config("AGENTESE", NULL, CONFIG("\"num_replicas\":3,\"placement\":{\"tags\":[\"ssd\"]}"));
    for (unsigned i = 0; i < 5; i++) {
        facts.servers[i].tags = "[\"ssd\"]";
    }
    expect_note("names", "placement-tags", "too few servers of rg2 match", "give the standby's");
    facts.servers[5].tags = "[\"ssd\"]";
    assert_null(shown("names", "placement-tags"));
}

static void fewer_replicas_are_named(void **state)
{
    (void)state;
    post_config("AGENTESE", NULL, CONFIG("\"num_replicas\":3"));
    assert_null(shown("names", "replicas"));
    post_config("AGENTESE", NULL, CONFIG("\"num_replicas\":5"));
    expect_note("names", "replicas", "gets 3 of its 5 replicas in rg2", "as many servers");
}

static void a_stream_above_its_own_limit_warns(void **state)
{
    (void)state;
    post_config("AGENTESE", NULL, CONFIG("\"discard\":\"new\",\"max_bytes\":30"));
    assert_null(shown("names", "raises-limits"));
    stream("AGENTESE_MIRROR")->bytes = 31;
    expect_note("names", "raises-limits", "may get a higher max_bytes", "raise the limits");
    stream("AGENTESE")->bytes = 31;
    expect_text("names", READY_WARN, "a failover raises them");
    const struct ready_item *item = shown("names", "raises-limits");
    assert_true(item != NULL && item->effect_count == 1);
    assert_null(strstr(report.confirm, "G66"));
}

static void a_stream_with_only_sources_can_stop_the_run(void **state)
{
    (void)state;
    post_config("AGENTESE", NULL, CONFIG("\"sources\":[{\"name\":\"A\"}]"));
    expect_note("names", "source-start", "may get an opt_start_seq", "bind to the stream");
    assert_null(shown("names", "no-subjects"));
    post_config("AGENTESE", NULL, "{\"name\":\"AGENTESE\",\"sources\":[{\"name\":\"A\"}]}");
    expect_note("names", "no-subjects", "which stops the run", "a subject of its own");
}

static void before_2_12_any_declaration_can_stop_the_run(void **state)
{
    (void)state;
    assert_null(shown("names", "restore-gap"));
    post_version("rg2-n1", "rg2", "2.11.17");
    expect_note("names", "restore-gap", "can create it empty", "upgrade to nats-server 2.12");
}

static void on_2_12_a_declaration_can_reset_a_consumer(void **)
{
    post_config("AGENTESE", NULL, CONFIG("\"num_replicas\":3"));
    post_consumer("worker", 1014, "{\"durable_name\":\"worker\"}");
    assert_null(shown("names", "scaling"));
    post_version("rg2-n1", "rg2", "2.12.15");
    expect_note("names", "scaling", "back to the first message", "upgrade to nats-server 2.14");
    post_config("AGENTESE", NULL, CONFIG("\"num_replicas\":1"));
    assert_null(shown("names", "scaling"));
}

static void an_adapted_consumer_is_named_once(void **state)
{
    (void)state;
    post_consumer("worker", 1014, "{\"durable_name\":\"worker\",\"num_replicas\":5}");
    expect_note("fit", "replicas", "consumer worker: num_replicas is reset",
                "without num_replicas");
    expect_text("fit", READY_GO, "CreateOrUpdateConsumer with the old value fails");
    assert_int_equal(judge("fit")->item_count, 1);
}

static void add_bucket(const char *name, const char *mirror, int64_t bytes)
{
    add_stream(name, "rg1", name, NULL)->bytes = bytes;
    add_stream(mirror, "rg2", NULL, name)->bytes = bytes;
}

static void a_bucket_is_declared_by_its_own_calls(void **state)
{
    (void)state;
    add_bucket("KV_USERS", "KV_USERS_MIRROR", 30);
    add_bucket("OBJ_FILES", "OBJ_FILES_MIRROR", 30);
    stream("KV_USERS")->replicas = stream("OBJ_FILES")->replicas = 5;
    expect_text("names", READY_GO, "CreateKeyValue then fails with 10058");
    expect_text("names", READY_GO, "CreateObjectStore then fails with 10058");
}

static void before_2_11_a_bucket_with_one_replica_may_not_be_copied(void **state)
{
    (void)state;
    add_bucket("KV_USERS", "KV_USERS_MIRROR", 30);
    stream("KV_USERS")->replicas = 1;
    assert_null(shown("versions", "single-bucket"));
    world.version = "2.10.27";
    world_second(&world);
    expect_note("versions", "single-bucket", "KV_USERS has one replica", "three replicas");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_placement_in_the_primary_is_named_and_changes_no_phrase),
        TEST(tags_are_kept_if_enough_servers_of_the_standby_have_them),
        TEST(fewer_replicas_are_named),
        TEST(a_stream_above_its_own_limit_warns),
        TEST(a_stream_with_only_sources_can_stop_the_run),
        TEST(before_2_12_any_declaration_can_stop_the_run),
        TEST(on_2_12_a_declaration_can_reset_a_consumer),
        TEST(an_adapted_consumer_is_named_once),
        TEST(a_bucket_is_declared_by_its_own_calls),
        TEST(before_2_11_a_bucket_with_one_replica_may_not_be_copied),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
