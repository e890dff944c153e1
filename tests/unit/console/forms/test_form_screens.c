/*
 * test_form_screens.c - the form of a real plan, and the progress of its run, at each size.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/guards/short_phrase.h"
#include "farshore/ui/saved.h"
#include "farshore/ui/ui.h"

#include "console/forms/plan_form.h"
#include "console/forms/run_form.h"
#include "support/core/dns_world.h"
#include "support/ui/frame.h"
#include "support/ui/golden.h"
#include "ui/screen/ui_impl.h"

#define RUN "20260921T141345Z-failover-9f3a"

static struct ui_form form;
static struct plan *plan;
static struct plan_facts facts;

static struct ui *open_ui(int cols, int rows)
{
    const struct ui_options options = {.is_ascii = true};
    struct ui *ui;
    assert_int_equal(ui_create(&options, &ui, NULL), ST_OK);
    ui_resize(ui, cols, rows);
    return ui;
}

/* `words` end with NULL, and must all be in view. A recording shows the same cells. */
static void shoot(const char *name, int cols, int rows, const char *const *words)
{
    struct ui *ui = open_ui(cols, rows);
    struct ui *again = open_ui(80, 24);
    struct strbuf text;
    char file[128];

    ui_open_form(ui, &form, "");
    (void)ui_draw(ui, world.model);
    frame_check(&ui->grid);
    strbuf_init(&text, alloc_heap());
    ui_save(ui, &text);
    assert_int_equal(ui_load(again, text.text, NULL), ST_OK);
    (void)ui_draw(again, world.model);
    assert_int_equal(ui_hash(again), ui_hash(ui));
    strbuf_reset(&text);
    ui_dump(ui, &text);
    (void)snprintf(file, sizeof(file), "form-%s-%dx%d-ascii", name, cols, rows);
    golden_compare(file, &text);
    for (; *words != NULL; words++) {
        if (strstr(text.text, *words) == NULL) {
            fail_msg("\"%s\" is not in view in %s", *words, file);
        }
    }
    strbuf_destroy(&text);
    ui_destroy(again);
    ui_destroy(ui);
}

#define IN_VIEW(...) ((const char *const[]){__VA_ARGS__, NULL})

static void shoot_sizes(const char *name, const char *const *words)
{
    shoot(name, 200, 50, words);
    shoot(name, 120, 36, words);
    shoot(name, 80, 24, words);
}

static void plan_failover(bool keeps_names)
{
    const struct plan_request request = {
        .verb = VERB_FAILOVER, .keeps_names = keeps_names, .max_sequence_gap = 100000};
    facts = (struct plan_facts){
        .is_armed = true,
        .armed_left_ns = 30 * NS_PER_MINUTE,
        .reason = "INC-1042",
        .lock = {.state = LOCK_FREE},
        .journal = {.is_writable = TRI_YES, .is_recorded = TRI_YES, .free_bytes = 1 << 30},
        .last_run = {.age_ns = -1},
        .records = dns_facts.records,
        .record_count = dns_facts.record_count};
    plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_non_null(plan);
}

static void make_plan(bool is_dead, bool keeps_names)
{
    dns_world_begin_mirrored();
    if (is_dead) {
        plan_world_kill(false);
    }
    plan_failover(keeps_names);
}

/* As the console does: what can be waived is part of the phrase. */
static void fill_plan_form(enum plan_page page)
{
    struct guard_report report;
    struct strbuf phrase;

    strbuf_init(&phrase, alloc_heap());
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    short_phrase(plan, &report, GUARD_WARN, &phrase);
    short_phrase_confirm(plan, &report, phrase.text, NULL);
    plan_form(plan, &report, phrase.text, page, &form);
    guard_report_end(&report);
    strbuf_destroy(&phrase);
}

static int end(void **state)
{
    plan_destroy(plan);
    return plan_world_end(state);
}

static void a_failover_fits_at_every_size(void **state)
{
    (void)state;
    make_plan(true, false);
    fill_plan_form(PLAN_PAGE_SUMMARY);
    shoot_sizes("failover", IN_VIEW("This will", "20 messages (up to 28", "[ ] not kept", "Undo",
                                    "most in AGENTESE", "unchecked", "2 DNS records", "Takes",
                                    "^N keep names", "^G", "^R"));
    fill_plan_form(PLAN_PAGE_CHECKS);
    shoot("failover-checks", 120, 36, IN_VIEW("signals agree (G1)", "^G summary"));
    fill_plan_form(PLAN_PAGE_STEPS);
    shoot("failover-steps", 120, 36,
          IN_VIEW("192.0.2.10 -> 198.51.100.10", "$JS.API.STREAM.UPDATE.AGENTESE",
                  "\"_FENCED.AGENTESE.>\""));
}

static void a_form_without_a_plan_has_only_the_reason(void **state)
{
    (void)state;
    make_plan(true, true);
    plan->lack = "APP/AUDIT has no mirror in rg2";
    fill_plan_form(PLAN_PAGE_SUMMARY);
    shoot("no-plan", 80, 24, IN_VIEW("has no mirror in rg2", "there is no plan", "Cancel"));
}

static void a_failover_that_keeps_names_says_what_is_deleted(void **state)
{
    (void)state;
    make_plan(true, true);
    fill_plan_form(PLAN_PAGE_SUMMARY);
    shoot_sizes("failover-names", IN_VIEW("[x] kept", "are DELETED", "PERMANENTLY",
                                          "AGENTESE, EVENTS: up to 28", "free space"));
}

static void a_failover_of_a_large_stream_says_what_waits_for_its_copy(void **state)
{
    const struct plan_request request = {
        .verb = VERB_FAILOVER, .keeps_names = true, .max_sequence_gap = 100000};
    (void)state;
    make_plan(false, true);
    plan_destroy(plan);
    plan_world_consumer("agents", 1000, 1000,
                        "{\"durable_name\":\"agents\",\"ack_policy\":\"explicit\"}");
    plan_world_kill(false);
    struct event large = world_stream("APP", "AGENTESE_MIRROR", 3, 1040);
    large.u.stream.bytes = 3000000000;
    world_post(&world, &large);
    plan = plan_make(world.model, &facts, &request, alloc_heap());
    fill_plan_form(PLAN_PAGE_SUMMARY);
    shoot("failover-large", 80, 24, IN_VIEW("keep farshore running"));
    fill_plan_form(PLAN_PAGE_CHECKS);
    shoot("failover-large", 120, 36, IN_VIEW("ordered consumers", "delivered again"));
}

static void a_refused_failover_says_what_to_do(void **state)
{
    (void)state;
    make_plan(false, false);
    fill_plan_form(PLAN_PAGE_SUMMARY);
    shoot("failover-blocked", 80, 24,
          IN_VIEW("STOP", "What to do", "Blocked: the check \"Region verdict\""));
}

static void post_run(enum act_state state, const char *text)
{
    struct event event = {.type = EVT_RUN,
                          .u.run = {.run = RUN,
                                    .verb = "failover",
                                    .from = "rg1",
                                    .to = "rg2",
                                    .operator_name = "ana",
                                    .host = "bastion-2",
                                    .state = state,
                                    .is_here = true,
                                    .steps = plan->step_count,
                                    .text = text}};
    world_post(&world, &event);
}

/* The steps before `id` are done, and that one is in this state. */
static void run_until(const char *id, enum act_step_state state, const char *text)
{
    size_t at = plan_find_step(plan, id);
    assert_true(at < plan->step_count);
    post_run(ACT_RUNNING, NULL);
    for (uint32_t i = 0; i < plan->step_count; i++) {
        struct event event = {.type = EVT_STEP,
                              .u.step = {.run = RUN,
                                         .id = plan->steps[i].id,
                                         .index = i,
                                         .title = plan->steps[i].title,
                                         .state = i < at    ? ACT_STEP_DONE
                                                  : i == at ? state
                                                            : ACT_STEP_NOT_STARTED,
                                         .text = i == at ? text : NULL}};
        world_post(&world, &event);
    }
}

static void fill_run_form(bool lists_steps)
{
    struct run_view run;
    char stream[256];
    assert_true(run_form(world.model, RUN_HERE, lists_steps, &form));
    assert_true(view_run(world.model, RUN_HERE, &run));
    run_form_stream(world.model, RUN_HERE, stream, sizeof(stream));
    run_form_choices(&run, stream, run.state == ACT_RUNNING, false, &form);
}

static void progress_has_a_line_for_each_phase(void **state)
{
    (void)state;
    make_plan(true, true);
    run_until("erase.AGENTESE", ACT_STEP_RUNNING, NULL);
    fill_run_form(false);
    shoot_sizes("progress",
                IN_VIEW("steps done", "fence 2 origins", "promote 2 mirrors", "update DNS",
                        "reclaim 2 names", "recreate 2 consumers", "^R all steps"));
    fill_run_form(true);
    shoot("progress-steps", 120, 36, IN_VIEW("^R phases"));
}

static void a_failover_is_done_except_the_streams_left_out(void **state)
{
    (void)state;
    make_plan(true, false);
    world_post(
        &world,
        &(struct event){
            .type = EVT_RUN,
            .u.run = {.run = RUN,
                      .verb = "failover",
                      .from = "rg1",
                      .to = "rg2",
                      .is_here = true,
                      .state = ACT_DONE,
                      .text =
                          "1 stream failed over, 0 messages lost, 1 stream left out (APP/EVENTS)",
                      .counts = "{\"left_out\":1,\"was_dns_there\":true}"}});
    fill_run_form(false);
    assert_int_equal(form.lines[0].severity, SEV_WARN);
    shoot_sizes("done-except",
                IN_VIEW("DONE", "(APP/EVENTS)", "already pointed to the new region"));
}

static void a_step_that_failed_is_shown_in_full(void **state)
{
    (void)state;
    make_plan(true, false);
    run_until("promote.EVENTS", ACT_STEP_REFUSED, "insufficient resources (10023)");
    post_run(ACT_STOPPED, "promote.EVENTS: insufficient resources (10023)");
    fill_run_form(false);
    shoot_sizes("progress-stopped", IN_VIEW("1 refused", "step 7", "(10023)", "skip EVENTS"));
}

static void a_failover_of_two_regions_shows_its_rescue_and_its_removal(void **state)
{
    (void)state;
    dns_world_reset_records();
    plan_world_begin_two_regions();
    world.leader = -1;
    plan_world_kill(false);
    plan_failover(true);
    fill_plan_form(PLAN_PAGE_SUMMARY);
    shoot("two-regions-failover", 120, 36, IN_VIEW("meta quorum", "remove 1 dead server"));
    shoot("two-regions-failover", 80, 24, IN_VIEW("meta quorum", "remove 1 dead server"));
    run_until("rescue", ACT_STEP_RUNNING, NULL);
    fill_run_form(false);
    shoot("two-regions-progress", 120, 36, IN_VIEW("meta quorum", "remove 1 dead server"));
    shoot("two-regions-progress", 80, 24, IN_VIEW("meta quorum", "remove 1 dead server"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_failover_fits_at_every_size, end),
        cmocka_unit_test_teardown(a_failover_that_keeps_names_says_what_is_deleted, end),
        cmocka_unit_test_teardown(a_failover_of_a_large_stream_says_what_waits_for_its_copy, end),
        cmocka_unit_test_teardown(a_form_without_a_plan_has_only_the_reason, end),
        cmocka_unit_test_teardown(a_refused_failover_says_what_to_do, end),
        cmocka_unit_test_teardown(progress_has_a_line_for_each_phase, end),
        cmocka_unit_test_teardown(a_failover_is_done_except_the_streams_left_out, end),
        cmocka_unit_test_teardown(a_step_that_failed_is_shown_in_full, end),
        cmocka_unit_test_teardown(a_failover_of_two_regions_shows_its_rescue_and_its_removal, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
