/*
 * test_check_reads.c - the check `reads`.
 */
#include "support/cmocka_all.h"

#include "farshore/core/guards/readiness_settings.h"
#include "support/core/ready_world.h"

#define DIRECT "{\"retention\":\"limits\",\"allow_direct\":true}"
#define PLAIN(members) "{\"mirror\":{\"name\":\"AGENTESE\"}" members "}"
#define MARK ",\"metadata\":{\"farshore.auto\":\"true\"}"
#define QUIET "{\"mirror\":{\"name\":\"AGENTESE\",\"external\":{\"api\":\"$NRG.FARSHORE\"}}}"

static void put_configs(const char *origin, const char *mirror)
{
    *ready_add_replica(&facts) = (struct ready_replica){
        .account = "APP", .stream = "AGENTESE", .server = "a", .config = origin, .is_leader = true};
    *ready_add_replica(&facts) = (struct ready_replica){.account = "APP",
                                                        .stream = "AGENTESE_MIRROR",
                                                        .server = "b",
                                                        .config = mirror,
                                                        .is_leader = true};
    ready_facts_settle(&facts);
    facts.settings.system_account = "SYS";
}

static void put_import(const char *server, bool has_import)
{
    const struct ready_values where = {
        SETTINGS_OF_ACCOUNTZ, "APP", "any", server, NULL, has_import};
    ready_add_values(&facts, &where, json_span_text("{}"));
}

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

static void a_quiet_mirror_needs_the_import_on_every_server(void **state)
{
    (void)state;
    put_configs(DIRECT, QUIET);
    expect("reads", READY_UNKNOWN);
    put_import("a", true);
    expect("reads", READY_GO);
    put_import("b", false);
    expect_text("reads", READY_WARN, "which its account lacks on b");
}

static void a_plain_mirror_of_farshore_warns_unless_the_team_reads_from_it(void **state)
{
    (void)state;
    put_configs(DIRECT, PLAIN(MARK));
    put_import("a", true);
    expect_text("reads", READY_WARN, "run `farshore setup --mirrors`");
    put_import("b", false);
    expect_text("reads", READY_WARN, "`farshore setup logins`");
    facts.read_from_mirrors = (struct stream_priority){(const char *const[]){"APP/AGENT*"}, 1};
    (void)judge("copies");
    for (uint32_t i = 0; i < report.count; i++) {
        assert_string_not_equal(report.checks[i].id, "reads");
    }
}

static void an_unmarked_mirror_gets_a_note(void **state)
{
    (void)state;
    put_configs(DIRECT, PLAIN(""));
    expect_text("reads", READY_GO, "answers the direct gets of AGENTESE");
    assert_true(judge("reads")->items[0].is_note);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_quiet_mirror_needs_the_import_on_every_server, begin,
                                        end),
        cmocka_unit_test_setup_teardown(
            a_plain_mirror_of_farshore_warns_unless_the_team_reads_from_it, begin, end),
        cmocka_unit_test_setup_teardown(an_unmarked_mirror_gets_a_note, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
