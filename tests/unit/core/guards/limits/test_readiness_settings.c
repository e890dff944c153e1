/*
 * test_readiness_settings.c - the check `settings`, login services in `logins`, and connections in `limits`.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/guards/readiness_impl.h"
#include "farshore/core/guards/readiness_settings.h"
#include "support/core/ready_world.h"

#define PLAIN "{}"
#define MIRROR(retention, more)                                                                    \
    "{\"name\":\"AGENTESE_MIRROR\",\"retention\":\"" retention                                     \
    "\",\"max_msgs\":5,\"mirror\":{\"name\":\"AGENTESE\"" more "}}"
#define CLIENTS(count, limits)                                                                     \
    "{\"client_connections\":" #count ",\"decoded_jwt\":{\"nats\":{\"limits\":{" limits "}}}}"

static int begin(void **state)
{
    (void)state;
    ready_world_begin(7);
    facts.settings = (struct ready_settings){.is_surveyed = true,
                                             .servers = READY_ALL_REPLIED,
                                             .accounts = READY_ALL_REPLIED,
                                             .services = READY_ALL_REPLIED};
    facts.keeps_names = true;
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_world_end();
    return 0;
}

/* Servers 0 to 2 are the primary's, and 3 to 5 the standby's. */
static void add_reply(const char *account, unsigned server, const char *reply)
{
    const struct ready_values where = {account[0] != '\0' ? SETTINGS_OF_ACCOUNTZ : SETTINGS_OF_VARZ,
                                       account,
                                       world_region_name(server),
                                       world_server_name(server),
                                       NULL,
                                       false};
    ready_add_values(&facts, &where, json_span_text(reply));
    ready_settle_values(&facts);
}

static void set_servers(const char *first, const char *second, const char *third,
                        const char *fourth)
{
    facts.settings.value_count = 0;
    add_reply("", 0, first);
    add_reply("", 1, second);
    add_reply("", 3, third);
    add_reply("", 4, fourth);
}

static void set_config(const char *name, const char *config)
{
    *ready_add_replica(&facts) = (struct ready_replica){
        .account = "APP", .stream = name, .server = "n1", .is_leader = true, .config = config};
}

static void every_check_that_the_table_names_exists(void **state)
{
    (void)state;
    for (enum setting_source source = 0; source < SETTING_SOURCES; source++) {
        for (struct setting at = setting_first(source); at.field != NULL; setting_next(&at)) {
            const struct ready_check_def *check = NULL;
            for (size_t i = 0;
                 (check = ready_check_def_at(i)) != NULL && !text_equal(check->id, at.rule->check);
                 i++) {
            }
            assert_int_equal(check != NULL, at.rule->match == SETTING_ELSEWHERE);
        }
    }
}

static void servers_may_differ_within_a_region_if_the_other_has_their_like(void **state)
{
    static const char small[] = "{\"max_payload\":1024}", large[] = "{\"max_payload\":2048}";
    (void)state;
    set_servers(small, large, large, small);
    expect_text("settings", READY_GO, "no differences");
    assert_string_equal(ready_check_word(judge("settings")), "GO");
    set_servers(small, small, large, large);
    expect("settings", READY_GO);
    set_servers(small, large, small, small);
    expect_text("settings", READY_WARN, "on rg2-n1, and 2");
    set_servers(large, large, large, small);
    expect_text("settings", READY_WARN, "on rg2-n2, and 2");
    assert_int_equal(judge("settings")->item_count, 1);
    assert_string_equal(judge("settings")->consequence,
                        "After a failover, clients that publish large messages are refused.");
}

static void a_difference_that_stops_no_application_is_a_note(void **state)
{
    static const char strict[] = "{\"jetstream\":{\"config\":{\"strict\":true},\"limits\":{}}}";
    static const char old[] = "{\"jetstream\":{\"config\":{}}}";
    (void)state;
    set_servers(old, old, strict, strict);
    expect_text("settings", READY_GO, "refuses requests that have an unknown field");
    assert_true(judge("settings")->items[0].is_note);
    expect_text("settings", READY_GO, "before 2.11 do not report");
    assert_true(judge("settings")->is_unchecked);
}

static void missing_reports_are_never_go(void **state)
{
    (void)state;
    add_reply("", 0, PLAIN);
    expect("settings", READY_UNKNOWN);
    facts.settings.servers = facts.settings.services = READY_NOT_ALLOWED;
    assert_string_equal(ready_check_word(judge("settings")), "NOT CHECKED");
    assert_string_equal(ready_check_word(judge("logins")), "NOT CHECKED");
    assert_string_equal(ready_check_word(judge("limits")), "NOT CHECKED");
}

static void an_account_in_use_must_exist_in_the_standby(void **state)
{
    static const char operator_mode[] = "{\"trusted_operators_claim\":[{\"sub\":\"O\"}]}";
    (void)state;
    set_servers(PLAIN, PLAIN, PLAIN, PLAIN);
    add_reply("IDLE", 0, "{\"client_connections\":0}");
    expect("settings", READY_GO);
    add_reply("WEB", 0, "{\"client_connections\":2}");
    expect_text("settings", READY_WARN, "no server of rg2 has it");
    set_servers(operator_mode, operator_mode, operator_mode, operator_mode);
    add_reply("WEB", 0, "{\"client_connections\":2}");
    expect_text("settings", READY_GO, "has not loaded 1 of the accounts");
    assert_true(judge("settings")->is_unchecked);
}

static void a_mirror_is_compared_in_full_only_if_it_keeps_its_own_config(void **state)
{
    (void)state;
    set_servers(PLAIN, PLAIN, PLAIN, PLAIN);
    set_config("AGENTESE", "{\"allow_direct\":true,\"storage\":\"file\",\"republish\":{\"a\":1}}");
    set_config("AGENTESE_MIRROR", "{\"storage\":\"memory\"}");
    expect_text("settings", READY_WARN, "storage is memory instead of file");
    assert_int_equal(judge("settings")->item_count, 1);
    facts.keeps_names = false;
    expect_text("settings", READY_WARN, "allow_direct is not set in AGENTESE_MIRROR");
    expect_text("settings", READY_WARN, "storage is memory instead of file");
    assert_int_equal(judge("settings")->item_count, 2);
}

static void a_mirrors_fault_is_named_unless_a_repair_corrects_it(void **state)
{
    (void)state;
    set_servers(PLAIN, PLAIN, PLAIN, PLAIN);
    set_config("AGENTESE", "{\"retention\":\"limits\"}");
    set_config("AGENTESE_MIRROR", MIRROR("limits", ""));
    expect("settings", READY_GO);
    expect_text("copies", READY_WARN, "max_msgs 5 instead of unlimited");
    facts.replicas.rows[1].config = MIRROR("limits", ",\"filter_subject\":\"a.>\"");
    expect_text("settings", READY_WARN, "max_msgs is 5 instead of unlimited");
    expect_text("settings", READY_WARN, "nats stream edit");
    facts.replicas.rows[1].config = MIRROR("interest", "");
    expect_text("settings", READY_WARN, "retention is interest instead of limits");
    expect_text("settings", READY_WARN, "farshore setup --mirrors");
    assert_int_equal(judge("settings")->item_count, 2);
}

static void a_mirror_needs_its_origins_replicas_as_far_as_the_standby_has_servers(void **state)
{
    (void)state;
    set_servers(PLAIN, PLAIN, PLAIN, PLAIN);
    for (uint32_t i = 0; i < facts.stream_count; i++) {
        facts.streams[i].replicas = facts.streams[i].origin != NULL ? 3 : 5;
    }
    expect("settings", READY_GO);
    for (uint32_t i = 0; i < facts.stream_count; i++) {
        facts.streams[i].replicas = facts.streams[i].origin != NULL ? 1 : 3;
    }
    expect_text("settings", READY_WARN, "has 1 replica, and AGENTESE has 3");
}

static void a_duplicate_window_above_the_standbys_limit_is_a_stop(void **state)
{
    static const char limited[] =
        "{\"jetstream\":{\"limits\":{\"max_duplicate_window\":60000000000}}}";
    (void)state;
    set_servers(PLAIN, PLAIN, PLAIN, limited);
    set_config("AGENTESE", "{\"duplicate_window\":60000000000}");
    expect("limits", READY_GO);
    facts.replicas.rows[0].config = "{\"duplicate_window\":120000000000}";
    expect_text("limits", READY_STOP, "rg2-n2 allows 1m");
}

static void a_consumer_above_the_accounts_max_ack_pending_is_a_warning(void **state)
{
    (void)state;
    post_consumer("packer", 5, "{\"durable_name\":\"packer\",\"max_ack_pending\":500}");
    facts.accounts[0].info = "{\"limits\":{\"max_ack_pending\":500}}";
    expect("limits", READY_GO);
    facts.accounts[0].info = "{\"limits\":{\"max_ack_pending\":499}}";
    expect_text("limits", READY_WARN, "packer of AGENTESE has max_ack_pending 500");
}

static void the_primarys_connections_count_twice_against_an_accounts_limit(void **state)
{
    (void)state;
    add_reply("APP", 0, CLIENTS(36, "\"conn\":78"));
    add_reply("APP", 3, CLIENTS(6, "\"conn\":78"));
    expect("limits", READY_GO);
    assert_false(judge("limits")->is_unchecked);
    add_reply("APP", 6, CLIENTS(1, "\"conn\":78"));
    expect_text("limits", READY_WARN, "needs room for 79 connections");
    facts.settings.value_count = 0;
    add_reply("APP", 0, "{\"client_connections\":36}");
    add_reply("APP", 3, "{\"client_connections\":6}");
    expect_text("limits", READY_GO, "needs room for 78 connections");
    assert_true(judge("limits")->is_unchecked);
}

static void the_standbys_servers_need_room_for_both_regions_clients(void **state)
{
    static const char busy[] = "{\"connections\":40,\"max_connections\":50}";
    (void)state;
    set_servers(busy, busy, "{\"connections\":20,\"max_connections\":50}",
                "{\"max_connections\":50}");
    expect("limits", READY_GO);
    set_servers(busy, busy, "{\"connections\":21,\"max_connections\":50}",
                "{\"max_connections\":50}");
    expect_text("limits", READY_WARN, "would get 80 from rg1");
}

static void add_responder(enum ready_service service, const char *account, const char *region)
{
    ready_add_responder(&facts, &(struct ready_responder){service, account, region});
}

static void each_auth_callout_needs_a_responder_outside_the_primary(void **state)
{
    (void)state;
    add_responder(READY_SERVICE_CALLOUT, "AUTH", "rg1");
    add_responder(READY_SERVICE_CALLOUT, "OTHER", "rg2");
    expect_text("logins", READY_STOP, "callout service is connected only to rg1");
    add_responder(READY_SERVICE_CALLOUT, "AUTH", "rg3");
    expect("logins", READY_GO);
}

static void a_cache_resolver_needs_a_full_one_outside_the_primary(void **state)
{
    (void)state;
    add_responder(READY_SERVICE_LOOKUP, "SYS", "rg1");
    expect("logins", READY_GO);
    add_responder(READY_SERVICE_RESOLVER, "SYS", "rg2");
    expect_text("logins", READY_WARN, "only rg1 has a full account resolver");
    add_responder(READY_SERVICE_LOOKUP, "SYS", "rg2");
    expect("logins", READY_GO);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_check_that_the_table_names_exists),
        TEST(servers_may_differ_within_a_region_if_the_other_has_their_like),
        TEST(a_difference_that_stops_no_application_is_a_note),
        TEST(missing_reports_are_never_go),
        TEST(an_account_in_use_must_exist_in_the_standby),
        TEST(a_mirror_is_compared_in_full_only_if_it_keeps_its_own_config),
        TEST(a_mirrors_fault_is_named_unless_a_repair_corrects_it),
        TEST(a_mirror_needs_its_origins_replicas_as_far_as_the_standby_has_servers),
        TEST(a_duplicate_window_above_the_standbys_limit_is_a_stop),
        TEST(a_consumer_above_the_accounts_max_ack_pending_is_a_warning),
        TEST(the_primarys_connections_count_twice_against_an_accounts_limit),
        TEST(the_standbys_servers_need_room_for_both_regions_clients),
        TEST(each_auth_callout_needs_a_responder_outside_the_primary),
        TEST(a_cache_resolver_needs_a_full_one_outside_the_primary),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
