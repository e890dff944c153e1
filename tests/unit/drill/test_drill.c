/*
 * test_drill.c - the printed report of a drill that passed, and of one that did not, byte for byte.
 *
 * FS_GOLDEN_UPDATE=1 writes the files anew; say in the commit what a reader now sees.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include <cjson/cJSON.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/drill/drill_list.h"
#include "support/ui/golden.h"

#define MS NS_PER_MS

static struct drill_phase *add_phase(struct drill_report *report, const char *name,
                                     int64_t begin_ms, int64_t took_ms, const char *text)
{
    struct drill_phase *phase = &report->phases[report->phase_count++];
    phase->name = name;
    phase->state = DRILL_DONE;
    phase->begin_ns = begin_ms * MS;
    phase->took_ns = took_ms * MS;
    text_copy(phase->text, sizeof(phase->text), text);
    return phase;
}

static void add_gap(struct drill_report *report, const char *subject, const char *before,
                    int64_t until_ms, const char *after, int64_t since_ms)
{
    struct drill_gap *gap = &report->gaps[report->gap_count++];
    gap->phase = "failover";
    text_copy(gap->subject, sizeof(gap->subject), subject);
    text_copy(gap->before, sizeof(gap->before), before);
    text_copy(gap->after, sizeof(gap->after), after);
    gap->until_ns = until_ms * MS;
    gap->since_ns = since_ms * MS;
}

/* A region that died at 03:12:44 and whose streams moved. */
static void begin(struct drill_report *report)
{
    drill_report_init(report, "region-loss", "the loss of rg1");
    report->names = DRILL_NAMES_NOT_WANTED;
    text_copy(report->from, sizeof(report->from), "rg1");
    text_copy(report->to, sizeof(report->to), "rg2");
    text_copy(report->server, sizeof(report->server), "2.15.3");
    report->at_ns = report->killed_ns = INT64_C(1795403564) * NS_PER_S;
    report->rate_per_s = 100;
    add_phase(report, "kill", 0, 140, "SIGKILL to every server of rg1");
    drill_measure(report,
                  add_phase(report, "verdict", 140, 10200, "SUSPECT after 0.6s, DOWN after 10.3s"),
                  (struct drill_measurement){.name = "DOWN", .value = 10340 * MS});
}

static void compare(const char *name, const struct drill_report *report)
{
    static struct drill_entry entry;
    const struct drill_suite suite = {.entries = &entry, .count = 1};
    struct strbuf out;
    entry.report = *report;
    drill_list[0]->finish(&(struct drill){.report = &entry.report});
    strbuf_init(&out, alloc_heap());
    drill_suite_json(&suite, &out);
    cJSON *tree = cJSON_Parse(out.text);
    assert_int_equal(cJSON_GetArraySize(cJSON_GetObjectItem(tree, "phases")),
                     (int)report->phase_count);
    cJSON_Delete(tree);
    char file[64];
    (void)snprintf(file, sizeof(file), "%s.json", name);
    golden_compare(file, &out);
    strbuf_reset(&out);
    drill_suite_markdown(&suite, &out);
    for (const char *line = out.text; *line != '\0'; line += strcspn(line, "\n") + 1) {
        bool is_table = line[0] == '|';
        assert_true(!is_table || strcspn(line, "\n") <= 80);
    }
    golden_compare(name, &out);
    strbuf_destroy(&out);
}

static void a_drill_that_passed_says_so_first(void **state)
{
    static struct drill_report report;
    (void)state;
    begin(&report);
    struct drill_phase *phase =
        add_phase(&report, "failover", 10340, 7900, "12 of 12 steps are done");
    drill_measure(&report, phase,
                  (struct drill_measurement){.name = "streams RTO",
                                             .value = 16420 * MS,
                                             .objective = DRILL_LIMIT(15 * NS_PER_MINUTE)});
    phase = add_phase(&report, "verify", 18240, 810, "rg2 is OK");
    drill_measure(&report, phase,
                  (struct drill_measurement){.name = "API RTO",
                                             .value = 16410 * MS,
                                             .objective = DRILL_LIMIT(5 * NS_PER_MINUTE)});
    drill_measure(&report, phase,
                  (struct drill_measurement){.name = "RPO",
                                             .value = 60 * MS,
                                             .objective = DRILL_LIMIT(5 * NS_PER_MINUTE)});
    add_gap(&report, "agentese.>", "AGENTESE", -8, "AGENTESE_MIRROR", 16300);
    add_gap(&report, "events.>", "EVENTS", -10, "EVENTS_MIRROR", 16410);
    report.messages = (struct drill_messages){
        .is_predicted = true, .low = 0, .high = 204, .missing = 3, .acked = 12345, .twice = 2};
    text_copy(report.runs[0].run, DRILL_NAME_BYTES, "20261123T031254Z-failover-9f3a");
    text_copy(report.runs[0].journal, DRILL_PATH_BYTES, "/tmp/d/state/farshore/runs/x.jsonl");
    report.runs[0].phase = "failover";
    report.run_count = 1;
    text_copy(report.waivers[0].id, DRILL_NAME_BYTES, "G25");
    text_copy(report.waivers[0].text, DRILL_TEXT_BYTES,
              "every consumer | goes on: *audit* was not seen");
    report.waivers[0].phase = "failover";
    report.waiver_count = 1;
    assert_null(drill_first_problem(&report));
    compare("passed", &report);
}

static void a_drill_that_failed_names_the_phase(void **state)
{
    static struct drill_report report;
    (void)state;
    begin(&report);
    text_copy(report.server, sizeof(report.server), "2.9.10");
    report.names = DRILL_NAMES_OLD_SERVER;
    add_phase(&report, "failover", 10340, 90000, "G21 JetStream meta quorum: 3 of 7 peers answer")
        ->state = DRILL_FAILED;
    report.phases[report.phase_count++] = (struct drill_phase){.name = "verify"};
    text_copy(report.folder, sizeof(report.folder), "/tmp/farshore-drill-x");
    assert_string_equal(drill_first_problem(&report)->name, "failover");
    compare("failed", &report);
}

static void add_outages(struct drill_report *report, const char *phase, const int64_t *since_ms,
                        const int64_t *pause_ms)
{
    static const int64_t clients[DRILL_CLIENT_KINDS] = {2, 3, 1, 1, 1};
    for (size_t i = 0; i < DRILL_CLIENT_KINDS; i++) {
        report->outages[report->outage_count++] =
            (struct drill_outage){.phase = phase,
                                  .kind = &drill_client_kinds[i],
                                  .clients = clients[i],
                                  .since_ns = since_ms[i] * MS,
                                  .pause_ns = pause_ms[i] * MS};
    }
}

static void a_drill_that_keeps_names_reports_each_kind_of_client(void **state)
{
    static struct drill_report report;
    (void)state;
    begin(&report);
    report.names = DRILL_NAMES_KEPT;
    add_phase(&report, "failover", 10340, 15000, "60 of 60 steps are done");
    add_phase(&report, "failback", 60000, 99000, "the kv client of APP/KV_CONFIG does not work")
        ->state = DRILL_FAILED;
    add_gap(&report, "events.>", "EVENTS", -10, "EVENTS", 16410);
    add_outages(&report, "failover", (const int64_t[]){16410, 21000, 22000, 19000, 24000},
                (const int64_t[]){16420, 21010, 22100, 19200, 24800});
    add_outages(&report, "failback", (const int64_t[]){-1, 66000, 67000, -1, 68000},
                (const int64_t[]){0, 4000, 4100, 0, 2000});
    report.outages[8].down = 1;
    report.messages = (struct drill_messages){.missing = 3, .acked = 12345};
    report.apps = (struct drill_apps){.is_audited = true,
                                      .jobs = 1200,
                                      .jobs_repeated = 40,
                                      .kv = {.entries = 400, .stale_reads = 5},
                                      .objects = {.entries = 100, .lost = 1}};
    compare("names", &report);
}

static void a_missed_objective_fails_a_drill(void **state)
{
    static struct drill_report report;
    (void)state;
    begin(&report);
    assert_null(drill_first_problem(&report));
    report.measurements[0].objective = DRILL_LIMIT(10 * NS_PER_S);
    assert_string_equal(drill_first_problem(&report)->name, "verdict");
    report.measurements[0].value = DRILL_UNKNOWN; /* unknown is not met */
    assert_string_equal(drill_first_problem(&report)->name, "verdict");
}

static void a_time_below_a_second_is_in_milliseconds(void **state)
{
    char text[DRILL_VALUE_BYTES];
    (void)state;
    assert_string_equal(drill_value_text(text, DRILL_TIME, 84 * NS_PER_MS), "84ms");
    assert_string_equal(drill_value_text(text, DRILL_TIME, 999 * NS_PER_MS), "999ms");
    assert_string_equal(drill_value_text(text, DRILL_TIME, NS_PER_S), "1.0s");
    assert_string_equal(drill_value_text(text, DRILL_TIME, 0), "0.0s");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_drill_that_passed_says_so_first),
        cmocka_unit_test(a_drill_that_failed_names_the_phase),
        cmocka_unit_test(a_drill_that_keeps_names_reports_each_kind_of_client),
        cmocka_unit_test(a_missed_objective_fails_a_drill),
        cmocka_unit_test(a_time_below_a_second_is_in_milliseconds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
