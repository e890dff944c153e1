/*
 * test_guard_permissions.c - guard G38: a plan against the permissions of the operator's logins.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/guards/guard.h"
#include "farshore/core/plan/plan_permissions.h"
#include "support/core/plan_world.h"

#define DENY(subject) "{\"deny\":[\"" subject "\"]}"

/* Of a failover on these servers, with these permissions in the standby. */
static void expect(const char *version, const char *app, const char *system, enum guard_state state,
                   const char *part)
{
    const struct login_permissions logins[] = {{"rg1", "APP", true, DENY(">"), NULL},
                                               {"rg2", "APP", true, app, NULL},
                                               {"rg2", NULL, false, system, NULL}};
    struct plan_facts facts = {.is_dry = true};
    struct guard_report report;
    size_t count = 0;
    plan_world_begin(version, 7);
    plan_world_kill(false);
    struct plan *plan = plan_world_make(VERB_FAILOVER, &facts);
    facts.lock.region = "rg2";
    facts.logins.permissions = logins;
    facts.logins.permission_count = 3;
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    for (const struct guard_finding *row = report.rows; row < report.rows + report.count; row++) {
        if (strcmp(row->id, "G38") != 0) {
            continue;
        }
        if (row->state != state || strstr(row->text, part) == NULL) {
            fail_msg("%s: %s", name_of(&names_guard_state, row->state), row->text);
        }
        assert_int_equal(row->check == GUARD_NOT_CHECKED, app == NULL);
        count++;
    }
    assert_int_equal(count, 1);
    guard_report_end(&report);
    plan_destroy(plan);
    plan_world_end(NULL);
}

static void a_subject_that_a_step_needs_stops_the_plan(void **state)
{
    (void)state;
    expect("2.15.2", DENY("$JS.API.CONSUMER.DURABLE.*.*.agents"), "{}", GUARD_STOP,
           "operator.app in rg2 may not publish to "
           "$JS.API.CONSUMER.DURABLE.CREATE.AGENTESE_MIRROR.agents");
    expect("2.10.27", DENY("$JS.SNAPSHOT.RESTORE.AGENTESE_MIRROR.*"), "{}", GUARD_STOP,
           "restore.AGENTESE needs");
    expect("2.15.2", DENY("$KV.FARSHORE_LOCK.*"), "{}", GUARD_STOP, "every run needs");
}

static void a_subject_that_only_some_situations_need_is_a_warning(void **state)
{
    (void)state;
    expect("2.15.2", DENY("$JS.API.CONSUMER.DELETE.*.agents"), "{}", GUARD_WARN, "may need");
    expect("2.10.27", DENY("$JS.API.STREAM.CREATE.AGENTESE_MIRROR"), "{}", GUARD_WARN,
           "delete.AGENTESE");
}

static void what_the_plan_does_not_send_is_not_required(void **state)
{
    (void)state;
    expect("2.15.2", DENY("$JS.SNAPSHOT.>"), DENY("$JS.API.META.>"), GUARD_GO, "permitted");
    expect("2.15.2", DENY("$JS.API.CONSUMER.CREATE.>"), "{}", GUARD_GO, "permitted");
    expect("2.15.2", DENY("$JS.API.STREAM.UPDATE.OTHER"), "{}", GUARD_GO, "permitted");
}

static void a_denied_write_probe_stops_nothing(void **state)
{
    (void)state;
    expect("2.15.2", DENY("agentese.>"), "{}", GUARD_GO, "permitted");
}

static void permissions_that_are_not_reported_are_not_checked(void **state)
{
    (void)state;
    expect("2.15.2", NULL, "{}", GUARD_GO, "operator.app in rg2 are unknown");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_subject_that_a_step_needs_stops_the_plan),
        cmocka_unit_test(a_subject_that_only_some_situations_need_is_a_warning),
        cmocka_unit_test(what_the_plan_does_not_send_is_not_required),
        cmocka_unit_test(a_denied_write_probe_stops_nothing),
        cmocka_unit_test(permissions_that_are_not_reported_are_not_checked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
