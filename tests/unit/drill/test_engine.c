/*
 * test_engine.c - the order and outcome of phases, the list of drills, and --objective.
 */
#include "support/cmocka_all.h"

#include <signal.h>
#include <string.h>

#include "farshore/drill/drill_list.h"

static struct drill_report report;

static enum fs_status succeed(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    (void)drill;
    (void)phase;
    return drill_signal() == 0 ? ST_OK : err_set(err, ST_END, "interrupted");
}

static enum fs_status go_wrong(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    (void)drill;
    (void)phase;
    return err_set(err, ST_IO, "broken");
}

static enum fs_status be_slow(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    (void)phase;
    return drill_cannot_measure(drill, err, "too slow");
}

static enum fs_status miss(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    (void)err;
    drill_measure(
        drill->report, phase,
        (struct drill_measurement){
            .name = "lost", .value = 1, .unit = DRILL_COUNT, .objective = DRILL_LIMIT(0)});
    return ST_OK;
}

#define PHASE(name) enum fs_status (*(name))(struct drill *, struct drill_phase *, struct err *)

/* Returns the exit code. */
static int play(PHASE(first), PHASE(second), PHASE(cleanup))
{
    const struct drill_step steps[] = {{"first", "", .run = first},
                                       {"second", "", .run = second},
                                       {"cleanup", "", .run = cleanup, .is_cleanup = true},
                                       {0}};
    drill_report_init(&report, "test", "a test");
    drill_run_phases(
        &(struct drill){.kind = &(struct drill_kind){.phases = steps}, .report = &report});
    return drill_exit_code(drill_result(&report));
}

static void a_failed_phase_ends_the_drill_but_for_its_cleanup(void **state)
{
    char reason[DRILL_REASON_BYTES];
    (void)state;
    assert_int_equal(play(succeed, succeed, succeed), 0);
    assert_int_equal(play(go_wrong, succeed, succeed), 2);
    assert_int_equal(report.phases[1].state, DRILL_NOT_REACHED);
    assert_int_equal(report.phases[2].state, DRILL_DONE);
    assert_string_equal(drill_reason(&report, reason), "first failed: broken");
}

static void a_missed_objective_fails_the_drill_and_does_not_end_it(void **state)
{
    char reason[DRILL_REASON_BYTES];
    (void)state;
    assert_int_equal(play(miss, succeed, succeed), 2);
    assert_int_equal(report.phases[1].state, DRILL_DONE);
    assert_string_equal(drill_reason(&report, reason),
                        "first missed its objective: lost is 1, and must be at most 0");
}

static void a_phase_that_cannot_measure_is_inconclusive_unless_another_fails(void **state)
{
    (void)state;
    assert_int_equal(play(be_slow, succeed, succeed), 3);
    assert_int_equal(play(miss, be_slow, succeed), 2);
    assert_int_equal(play(be_slow, succeed, go_wrong), 2);
    assert_string_equal(drill_first_problem(&report)->name, "cleanup");
}

static void missing_messages_are_named_with_their_phase(void **state)
{
    static const char audit[] =
        "{\"accounts\":[{\"account\":\"APP\",\"missing_ranges\":["
        "{\"stream\":\"EVENTS\",\"first_seq\":0,\"count\":5,\"acked_ms\":2500},"
        "{\"stream\":\"AGENTESE\",\"first_seq\":871,\"count\":4,\"acked_ms\":990}]}],"
        "\"work_queue\":{\"missing_ranges\":["
        "{\"stream\":\"JOBS\",\"first_seq\":9,\"count\":1,\"acked_ms\":3500}]}}";
    struct strbuf text;
    (void)state;
    drill_report_init(&report, "test", "a test");
    report.at_ns = NS_PER_S;
    report.phases[0] = (struct drill_phase){"kill", DRILL_DONE, .took_ns = NS_PER_S};
    report.phases[1] =
        (struct drill_phase){"failback", DRILL_DONE, .begin_ns = NS_PER_S, .took_ns = NS_PER_S};
    report.phases[2].name = "count";
    report.phase_count = 3;
    strbuf_init(&text, alloc_heap());
    drill_describe_missing(&report, json_span_text(audit), &text);
    assert_string_equal(text.text,
                        "APP/EVENTS never stored 5 that it acknowledged during failback with "
                        "sequence 0 (a defect of nats-server 2.10: use a newer server); "
                        "APP/AGENTESE 871 to 874, acknowledged before the first phase; "
                        "JOBS 9, acknowledged during count");
    strbuf_destroy(&text);
}

static void all_is_every_drill_that_has_a_lab(void **state)
{
    struct drill_session session = {.dir = NULL};
    size_t count = 0;
    (void)state;
    assert_int_equal(drill_choose(&session, "all", NULL), ST_OK);
    for (const struct drill_kind *const *kind = drill_list; *kind != NULL; kind++) {
        if (!(*kind)->is_live) {
            assert_ptr_equal(session.kinds[count++], *kind);
        }
    }
    assert_int_equal(session.suite.count, count);
}

static enum fs_status choose(struct drill_session *session, const char *name, const char *topology)
{
    *session = (struct drill_session){.dir = NULL};
    assert_int_equal(drill_choose(session, name, NULL), ST_OK);
    return drill_choose_topology(session, topology, NULL);
}

static void two_drills_run_across_domains(void **state)
{
    struct drill_session session;
    (void)state;
    assert_int_equal(choose(&session, "all", "domains-reversed"), ST_OK);
    assert_int_equal(session.suite.count, 2);
    assert_string_equal(session.kinds[0]->name, "region-loss");
    assert_string_equal(session.kinds[0]->phases[6].name, "fence");
    assert_string_equal(session.kinds[1]->name, "split-brain");
    assert_string_equal(session.settings.domains, "domains-reversed");
    assert_int_equal(choose(&session, "mirror-lag", "domains"), ST_INVALID);
    assert_int_equal(choose(&session, "region-loss", "3+3"), ST_OK);
    assert_int_equal(choose(&session, "split-brain", "3+3"), ST_INVALID);
    assert_int_equal(choose(&session, "region-loss", "2+2"), ST_INVALID);
    assert_int_equal(choose(&session, "mirror-lag", "3+3+1"), ST_OK);
    assert_null(session.settings.domains);
}

static void the_command_line_overrides_an_objective(void **state)
{
    struct drill_session session = {.dir = NULL};
    (void)state;
    assert_int_equal(drill_choose(&session, "split-brain", NULL), ST_OK);
    const struct drill drill = {.kind = session.kinds[0], .settings = &session.settings};
    assert_int_equal(drill_objective(&drill, "rpo").value, 5 * NS_PER_MINUTE);
    drill_set_objective(&session.settings, "rpo", NS_PER_MINUTE);
    assert_int_equal(drill_objective(&drill, "rpo").value, NS_PER_MINUTE);
    assert_int_equal(drill_parse_objective(&session, "rpo=0", NULL), ST_OK);
    assert_true(drill_objective(&drill, "rpo").is_set);
    assert_int_equal(drill_objective(&drill, "rpo").value, 0);

    static const char *const wrong[] = {"rpo", "rpo=", "rpo=5", "rpo=-1s", "=1s", "api_rto=1s"};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_int_equal(drill_parse_objective(&session, wrong[i], NULL), ST_INVALID);
    }
}

/* The signal stays recorded, so this test is the last. */
static void a_cleanup_runs_after_a_signal(void **state)
{
    (void)state;
    drill_catch_signals();
    assert_int_equal(raise(SIGTERM), 0);
    assert_int_equal(play(succeed, succeed, succeed), 2);
    assert_int_equal(report.phases[2].state, DRILL_DONE);
    assert_int_equal(drill_signal(), SIGTERM);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failed_phase_ends_the_drill_but_for_its_cleanup),
        cmocka_unit_test(a_missed_objective_fails_the_drill_and_does_not_end_it),
        cmocka_unit_test(a_phase_that_cannot_measure_is_inconclusive_unless_another_fails),
        cmocka_unit_test(missing_messages_are_named_with_their_phase),
        cmocka_unit_test(all_is_every_drill_that_has_a_lab),
        cmocka_unit_test(two_drills_run_across_domains),
        cmocka_unit_test(the_command_line_overrides_an_objective),
        cmocka_unit_test(a_cleanup_runs_after_a_signal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
