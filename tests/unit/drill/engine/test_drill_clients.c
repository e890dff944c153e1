/*
 * test_drill_clients.c - from the pauses in `lab status` to the outages in a drill's report.
 */
#include "support/cmocka_all.h"

#include "farshore/base/duration.h"
#include "farshore/drill/drill.h"

#define KILLED_MS 100000

/* The publisher's longest pause ends at the interim stream; one consumer last worked at 125000. */
static const char lab_status[] =
    "{\"accounts\":[{\"workload\":{\"worker\":{"
    "\"taken\":[{\"subject\":\"events.>\",\"stream\":\"EVENTS\",\"since_ms\":118000,"
    "\"before\":\"EVENTS_MIRROR\"}],\"clients\":["
    "{\"kind\":\"publisher\",\"name\":\"EVENTS\",\"last_ok_ms\":130000,"
    "\"pauses\":[[90000,30000],[115000,15010],[118000,700]]},"
    "{\"kind\":\"consumer\",\"last_ok_ms\":130000,\"pauses\":[[121000,21000]]},"
    "{\"kind\":\"kv\",\"last_ok_ms\":130000,\"pauses\":[]}]}}},"
    "{\"workload\":{\"worker\":{\"clients\":["
    "{\"kind\":\"consumer\",\"last_ok_ms\":125000,\"pauses\":[[123000,22900]]}]}}}]}";

static const struct drill_report *take(int64_t done_ms)
{
    static struct drill_report report;
    report = (struct drill_report){.at_ns = KILLED_MS * NS_PER_MS};
    drill_record_clients(&report, "failover", json_span_text(lab_status), KILLED_MS, done_ms);
    assert_int_equal(report.outage_count, DRILL_CLIENT_KINDS);
    return &report;
}

static void a_kind_works_again_with_its_last_client(void **state)
{
    const struct drill_report *report = take(120000);
    (void)state;
    assert_string_equal(report->outages[1].kind->key, "consumer");
    assert_int_equal(report->outages[1].clients, 2);
    assert_int_equal(report->outages[1].since_ns, 23000 * NS_PER_MS);
    assert_int_equal(drill_longest_pause(report, "failover"), 22900 * NS_PER_MS);
    assert_int_equal(drill_longest_pause(report, "failback"), -1);
    assert_string_equal(report->outages[3].kind->key, "kv");
    assert_int_equal(report->outages[3].since_ns, -1);
    assert_int_equal(report->outages[3].pause_ns, 0);
}

static void a_write_gap_is_the_longest_pause_of_the_phase(void **state)
{
    const struct drill_report *report = take(120000);
    (void)state;
    assert_int_equal(report->gap_count, 1);
    assert_string_equal(report->gaps[0].subject, "events.>");
    assert_string_equal(report->gaps[0].before, "EVENTS");
    assert_string_equal(report->gaps[0].after, "EVENTS_MIRROR");
    assert_int_equal(report->gaps[0].until_ns, -10 * NS_PER_MS);
    assert_int_equal(report->gaps[0].since_ns, 15000 * NS_PER_MS);
}

static void a_client_without_a_success_after_the_run_is_down(void **state)
{
    const struct drill_report *report = take(126000);
    (void)state;
    assert_int_equal(report->outages[0].down, 0);
    assert_int_equal(report->outages[1].down, 1);
    assert_int_equal(drill_longest_pause(report, "failover"), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_kind_works_again_with_its_last_client),
        cmocka_unit_test(a_write_gap_is_the_longest_pause_of_the_phase),
        cmocka_unit_test(a_client_without_a_success_after_the_run_is_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
