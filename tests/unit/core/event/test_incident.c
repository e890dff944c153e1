/*
 * test_incident.c - which events a review stops at.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/formats/incident.h"

static void expect(const struct event *event, const char *kind, const char *text)
{
    struct incident incident;
    assert_true(incident_of(event, &incident));
    assert_string_equal(incident.kind, kind);
    assert_string_equal(incident.text, text);
}

static void verdicts_faults_marks_and_alarms_are_incidents(void **state)
{
    (void)state;
    expect(&(struct event){.type = EVT_VERDICT,
                           .u.verdict = {.region = "rg1", .after = VERDICT_SUSPECT}},
           "verdict", "rg1 OK -> SUSPECT");
    expect(&(struct event){.type = EVT_FAULT, .u.fault = {"kill rg1", "done", true}}, "fault",
           "kill rg1");
    expect(&(struct event){.type = EVT_MARK, .u.mark = {"called the provider"}}, "mark",
           "called the provider");
    expect(&(struct event){.type = EVT_MARK}, "mark", "");
    expect(&(struct event){.type = EVT_NOTE, .u.note = {SEV_CRIT, "config", "no password"}}, "note",
           "no password");
}

static void runs_and_steps_that_fail_are_incidents_of_actions(void **state)
{
    (void)state;
    struct event run = {
        .type = EVT_RUN,
        .u.run = {.run = "r", .verb = "failover", .to = "rg2", .operator_name = "ana"}};
    expect(&run, "action", "failover rg2 RUNNING by ana");
    run.u.run.state = ACT_STOPPED;
    run.u.run.text = "fence.A: no answer";
    expect(&run, "action", "failover rg2 STOPPED by ana: fence.A: no answer");
    struct event step = {.type = EVT_STEP, .u.step = {.run = "r", .id = "fence.A"}};
    struct incident incident;
    assert_false(incident_of(&step, &incident));
    step.u.step.state = ACT_STEP_DONE;
    assert_false(incident_of(&step, &incident));
    step.u.step.state = ACT_STEP_UNSURE;
    step.u.step.text = "no answer";
    expect(&step, "action", "fence.A UNSURE: no answer");
    step.u.step.age_ns = -1;
    assert_false(incident_of(&step, &incident));
    run.u.run.age_ns = INT64_C(3600000000000);
    assert_false(incident_of(&run, &incident));
}

static void all_else_is_none(void **state)
{
    struct incident incident;
    (void)state;
    assert_false(incident_of(&(struct event){.type = EVT_TICK}, &incident));
    assert_false(incident_of(
        &(struct event){.type = EVT_NOTE, .u.note = {SEV_WARN, "config", "old"}}, &incident));
}

static void a_long_text_is_cut_and_stays_a_text(void **state)
{
    char text[500];
    struct incident incident;
    (void)state;
    memset(text, 'x', sizeof(text));
    text[sizeof(text) - 1] = '\0';
    assert_true(
        incident_of(&(struct event){.type = EVT_MARK, .u.mark = {.text = text}}, &incident));
    assert_int_equal(strlen(incident.text), INCIDENT_TEXT_BYTES - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(verdicts_faults_marks_and_alarms_are_incidents),
        cmocka_unit_test(runs_and_steps_that_fail_are_incidents_of_actions),
        cmocka_unit_test(all_else_is_none),
        cmocka_unit_test(a_long_text_is_cut_and_stays_a_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
