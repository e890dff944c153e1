/*
 * test_custom_plan.c - the team's own steps in plans: their places, the hash, G46 and G47.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/actions/plan_hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/guards/guard.h"
#include "support/core/dns_world.h"

#define ROW(step_kind, step_phase, step_name)                                                      \
    {.kind = (step_kind),                                                                          \
     .phase = (step_phase),                                                                        \
     .name = (step_name),                                                                          \
     .title = "t",                                                                                 \
     .body = "{}",                                                                                 \
     .request = "r"}

static struct custom_step rows[] = {
    ROW(DO_HTTP, CUSTOM_AFTER_DNS, "page"), ROW(DO_COMMAND, CUSTOM_BEFORE_DNS, "db"),
    ROW(DO_APPROVAL, CUSTOM_BEFORE_DNS, "ok"), ROW(DO_COMMAND, CUSTOM_BEFORE_FENCE, "stop")};
static const char *problems[4];
static struct plan_request request;
static struct plan *plan;

static void make(void)
{
    plan_destroy(plan);
    plan = plan_make(world.model, &dns_facts, &request, alloc_heap());
}

static void begin(enum plan_verb verb)
{
    request = (struct plan_request){.verb = verb, .custom = {rows, 4, problems}};
    make();
}

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    problems[1] = NULL;
    return plan_world_end(state);
}

/* result NULL: the guard reports nothing. */
static void expect_finding(const char *id, const char *result, const char *part)
{
    struct guard_report report;
    const struct guard_finding *found = NULL;
    assert_null(plan->lack);
    guard_evaluate(world.model, &dns_facts, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        found = text_equal(report.rows[i].id, id) ? &report.rows[i] : found;
    }
    assert_int_equal(found == NULL, result == NULL);
    if (found != NULL) {
        assert_string_equal(guard_result_name(found), result);
        assert_non_null(strstr(found->text, part));
    }
    guard_report_end(&report);
}

static void expect_places(void)
{
    size_t db = plan_find_step(plan, "custom.db");
    struct phases phases = {0};
    assert_int_equal(plan_find_step(plan, "custom.stop"), 0);
    assert_in_range(db, plan_find_step(plan, "verify.EVENTS") + 1, plan->step_count);
    assert_int_equal(plan->steps[db + 1].kind, DO_APPROVAL);
    assert_int_equal(plan->steps[db + 2].kind, DO_FLIP);
    assert_int_equal(plan_find_step(plan, "custom.page"), plan->step_count - 1);
    for (uint32_t i = 0; i < plan->step_count; i++) {
        (void)phases_add(&phases, plan->steps[i].id);
    }
    assert_int_equal(phases.order[0], PHASE_CUSTOM_FIRST);
    assert_int_equal(phases.order[phases.count - 1], PHASE_CUSTOM_THIRD);
}

static void steps_are_placed_by_their_phase(void **state)
{
    (void)state;
    dns_world_begin_mirrored();
    begin(VERB_SWITCHOVER);
    expect_places();
    plan_world_kill(true);
    begin(VERB_FAILOVER);
    expect_places();
    expect_finding("G46", "GO", "failover.steps");
    expect_finding("G47", "GO", "no earlier run");
    problems[1] = "the program p is not in PATH";
    make();
    expect_finding("G46", "STOP", "db: the program p is not in PATH");
}

static void the_hash_covers_them_unless_they_are_left_out(void **state)
{
    char with[PLAN_HASH_BYTES], other[PLAN_HASH_BYTES], without[PLAN_HASH_BYTES];
    (void)state;
    dns_world_begin_mirrored();
    begin(VERB_SWITCHOVER);
    plan_hash(plan, with);
    rows[1].body = "{\"command\":[\"other\"]}";
    make();
    plan_hash(plan, other);
    assert_string_not_equal(with, other);
    request.is_without_steps = true;
    make();
    plan_hash(plan, without);
    expect_finding("G46", "NOT CHECKED", "--without-steps");
    request = (struct plan_request){.verb = VERB_SWITCHOVER};
    make();
    plan_hash(plan, other);
    assert_string_equal(without, other);
    expect_finding("G46", NULL, NULL);
    expect_finding("G47", NULL, NULL);
    request.custom = (struct custom_steps){rows, 4, problems};
    request.streams = (const char *const[]){"EVENTS"};
    request.stream_count = 1;
    make();
    assert_null(strstr(plan_world_ids(plan), "custom."));
    expect_finding("G46", "NOT CHECKED", "only some streams move");
}

static void the_plan_shows_the_known_placeholders(void **state)
{
    const char *text = "{verb} {step} {from} db.{to} {run} {other}";
    const char *filled = "switchover db rg1 db.rg2 {run} {other}";
    struct custom_step row = ROW(DO_COMMAND, CUSTOM_BEFORE_DNS, "db");
    (void)state;
    row.title = row.request = row.undo = row.body = text;
    dns_world_begin_mirrored();
    request = (struct plan_request){.verb = VERB_SWITCHOVER, .custom = {&row, 1, problems}};
    make();
    const struct plan_step *step = &plan->steps[plan_find_step(plan, "custom.db")];
    assert_string_equal(step->title, filled);
    assert_string_equal(step->request, filled);
    assert_string_equal(step->undo, filled);
    assert_string_equal(step->body, text); /* a run compares it with the configuration */
}

static void a_repetition_needs_a_waiver(void **state)
{
    (void)state;
    dns_world_begin_mirrored();
    dns_facts.last_run =
        (struct plan_last_run){.run = "R", .to = "rg1", .custom_step = "custom.db"};
    begin(VERB_SWITCHOVER);
    expect_finding("G47", "GO", "no earlier run");
    dns_facts.last_run.to = "rg2";
    expect_finding("G47", "WARN", "has started custom.db");
    plan_world_end(NULL);
    dns_world_begin();
    begin(VERB_FAILOVER);
    expect_finding("G47", "WARN", "already failed over");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(steps_are_placed_by_their_phase, end),
        cmocka_unit_test_teardown(the_hash_covers_them_unless_they_are_left_out, end),
        cmocka_unit_test_teardown(the_plan_shows_the_known_placeholders, end),
        cmocka_unit_test_teardown(a_repetition_needs_a_waiver, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
