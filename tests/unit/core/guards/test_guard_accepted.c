/*
 * test_guard_accepted.c - a waiver covers the reasons that were shown, and no others.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/guards/guard_accepted.h"
#include "support/core/dns_world.h"

static struct guard_report report;
static struct guard_accepted accepted;

static int end(void **state)
{
    guard_report_end(&report);
    guard_accepted_end(&accepted);
    return plan_world_end(state);
}

/* A dry flip with G18 and G31 waived. */
static void judge(void)
{
    static const struct plan_waiver waivers[] = {{"G18"}, {"G31"}};
    const struct plan_request request = {.verb = VERB_FLIP, .to = "rg2"};
    struct plan_facts facts = dns_facts;
    facts.is_dry = true;
    facts.lock.state = LOCK_FREE;
    facts.journal = (struct plan_journal){.is_writable = TRI_YES, .free_bytes = -1};
    facts.waivers = waivers;
    facts.waiver_count = 2;
    struct plan *plan = plan_make(world.model, &facts, &request, alloc_heap());
    guard_report_end(&report);
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    plan_destroy(plan);
    assert_int_equal(report.worst, GUARD_GO);
}

/* Confirm with one long TTL and one steered record, and pass the reasons through their stored form. */
static void confirm(void)
{
    struct strbuf text;
    dns_world_begin();
    dns_records[0].ttl_s = 3600;
    dns_records[0].how = "pool";
    judge();
    accepted.alloc = alloc_heap();
    guard_accepted_add(&accepted, world.model, &report);
    guard_accepted_add(&accepted, world.model, &report);
    strbuf_init(&text, alloc_heap());
    guard_accepted_print(&accepted, &text);
    assert_string_equal(text.text,
                        "G18 steered - api.example.org.\nG31 long-ttl - api.example.org.\n");
    guard_accepted_end(&accepted);
    guard_accepted_parse(&accepted, text.text);
    strbuf_destroy(&text);
}

static void assert_stopped_by(const char *id, const char *text)
{
    judge();
    assert_int_equal(guard_accepted_apply(&accepted, world.model, &report), 1);
    assert_int_equal(report.worst, GUARD_WARN);
    const struct guard_finding *row = guard_first_obstacle(&report);
    assert_true(row != NULL && row->is_new && strcmp(row->id, id) == 0 &&
                strstr(row->text, text) != NULL);
}

static void a_number_that_changes_stays_waived(void **state)
{
    (void)state;
    confirm();
    dns_records[0].ttl_s = 7200;
    judge();
    assert_int_equal(guard_accepted_apply(&accepted, world.model, &report), 0);
    assert_null(guard_first_obstacle(&report));
}

static void a_further_subject_is_not_waived(void **state)
{
    (void)state;
    confirm();
    dns_records[1].ttl_s = 3600;
    assert_stopped_by("G31", "www.example.org.");
}

static void another_kind_of_reason_is_not_waived(void **state)
{
    static const struct plan_warning unhealthy[] = {{.text = ""},
                                                    {.is_unwell = true, .text = "unhealthy"}};
    (void)state;
    confirm();
    dns_records[0].doubts = unhealthy;
    assert_stopped_by("G18", "api.example.org.: unhealthy");
}

/* A stream's name in an id gains its account once a second account has such a stream. */
static void a_stream_is_identified_by_account_and_name(void **state)
{
    struct guard_finding rows[] = {{.id = "G23:APP/JOBS",
                                    .state = GUARD_STOP,
                                    .is_waived = true,
                                    .reason = {"acknowledged", "APP", "JOBS"}},
                                   {.id = "G23:OTHER/JOBS",
                                    .state = GUARD_STOP,
                                    .is_waived = true,
                                    .reason = {"acknowledged", "OTHER", "JOBS"}}};
    struct guard_report both = {.rows = rows, .count = 2};
    (void)state;
    dns_world_begin();
    accepted.alloc = alloc_heap();
    guard_accepted_parse(&accepted,
                         "\nno key\nG23 acknowledged APP JOBS\nG23 acknowledged OTHER JOBS");
    assert_int_equal(guard_accepted_apply(&accepted, world.model, &both), 1);
    assert_true(rows[0].is_waived && !rows[1].is_waived);
    assert_int_equal(both.worst, GUARD_STOP);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_number_that_changes_stays_waived, end),
        cmocka_unit_test_teardown(a_further_subject_is_not_waived, end),
        cmocka_unit_test_teardown(another_kind_of_reason_is_not_waived, end),
        cmocka_unit_test_teardown(a_stream_is_identified_by_account_and_name, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
