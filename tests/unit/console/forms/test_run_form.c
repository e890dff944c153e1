/*
 * test_run_form.c - a run as its operator sees it: on its way, stopped, done; at each size and look.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/ui/ui.h"

#include "console/forms/run_form.h"
#include "support/ui/frame.h"
#include "support/ui/golden.h"
#include "support/ui/world.h"
#include "ui/screen/ui_impl.h"

#define RUN "20261124T030031Z-failover-9f3a"
#define STEPS 11

static struct world world;
static const char *verb = "failover";
static const char *except;

static const struct {
    const char *id, *title, *text;
} steps[STEPS] = {
    {"announce", "where servers refuse the fence: say for rg1-n1 that it is there",
     "not needed by now: a fence that is refused asks for it"},
    {"fence.AGENTESE", "move AGENTESE's subjects aside", "AGENTESE has not agentese.>"},
    {"fence.EVENTS", "move EVENTS's subjects aside", "EVENTS has not events.>"},
    {"withdraw", "say for rg1-n1 that it is gone again", ""},
    {"keep", "leave a keeper behind: it fences again until each server of rg1 shows it",
     "it keeps the fence"},
    {"promote.AGENTESE", "make AGENTESE_MIRROR a stream with the subjects of AGENTESE",
     "it has its subjects and a leader"},
    {"promote.EVENTS", "make EVENTS_MIRROR a stream with the subjects of EVENTS",
     "it has its subjects and a leader"},
    {"consumer.AGENTESE.agents",
     "make consumer agents on AGENTESE_MIRROR, behind what it acknowledged", "it is there"},
    {"consumer.AGENTESE.tasks",
     "make consumer tasks on AGENTESE_MIRROR, behind what it acknowledged", "it is there"},
    {"verify.AGENTESE", "see AGENTESE_MIRROR take the writes of AGENTESE, storing nothing",
     "AGENTESE_MIRROR takes the writes"},
    {"verify.EVENTS", "see EVENTS_MIRROR take the writes of EVENTS, storing nothing",
     "EVENTS_MIRROR takes the writes"},
};

static void tell_run(enum act_state state, const char *text)
{
    struct event event = {.type = EVT_RUN,
                          .u.run = {.run = RUN,
                                    .verb = verb,
                                    .from = "rg1",
                                    .to = "rg2",
                                    .operator_name = "ana",
                                    .host = "bastion-2",
                                    .state = state,
                                    .is_here = true,
                                    .steps = STEPS,
                                    .text = text,
                                    .is_lasting = except != NULL,
                                    .except = except,
                                    .sentence = "failover rg2 2 accept-unknown"}};
    world_put(&world, event);
}

static void tell_step(int index, enum act_step_state state, const char *text)
{
    struct event event = {.type = EVT_STEP,
                          .u.step = {.run = RUN,
                                     .id = steps[index].id,
                                     .index = index,
                                     .title = steps[index].title,
                                     .state = state,
                                     .took_ns = state == ACT_STEP_DONE ? 152 * NS_PER_MS : 0,
                                     .text = text}};
    world_put(&world, event);
}

/* The first `done` are made, a second each; the next one is in this state. */
static void run_until(int done, enum act_step_state state, const char *text)
{
    tell_run(ACT_RUNNING, NULL);
    for (int i = 0; i < STEPS; i++) {
        tell_step(i, ACT_STEP_NOT_STARTED, NULL);
    }
    for (int i = 0; i < done; i++) {
        tell_step(i, ACT_STEP_DONE, steps[i].text);
        world_run(&world, 1);
    }
    if (done < STEPS) {
        tell_step(done, state, text);
    }
}

static void shoot_form(const char *name, const struct ui_form *form, int cols, int rows,
                       bool is_mono)
{
    struct theme theme;
    struct ui_options options = {.is_ascii = true};
    struct ui *ui;
    struct strbuf text;
    char file[128];

    theme_init(&theme);
    theme_make_mono(&theme);
    options.theme = is_mono ? &theme : NULL;
    assert_int_equal(ui_create(&options, &ui, NULL), ST_OK);
    ui_resize(ui, cols, rows);
    ui_open_form(ui, form, "");
    (void)ui_draw(ui, world.model);
    frame_check(&ui->grid);
    strbuf_init(&text, alloc_heap());
    if (is_mono) {
        grid_dump_roles(&ui->grid, &text);
    } else {
        ui_dump(ui, &text);
    }
    (void)snprintf(file, sizeof(file), "form-run-%s-%dx%d-%s", name, cols, rows,
                   is_mono ? "mono" : "ascii");
    golden_compare(file, &text);
    strbuf_destroy(&text);
    ui_destroy(ui);
}

/* how: what was chosen, and its sentence is asked for; 0 nothing. */
static void shoot(const char *name, bool is_made, char how, int cols, int rows, bool is_mono)
{
    static struct ui_form form;
    struct run_view run;
    char stream[256];

    assert_true(run_form(world.model, RUN_HERE, false, &form));
    assert_true(view_run(world.model, RUN_HERE, &run));
    run_form_stream(world.model, RUN_HERE, stream, sizeof(stream));
    if (how != '\0') {
        run_form_confirm(&run, (enum run_key)how, stream, &form);
    } else {
        run_form_choices(&run, stream, is_made, false, &form);
    }
    shoot_form(name, &form, cols, rows, is_mono);
}

static void shoot_all(const char *name, bool is_made)
{
    shoot(name, is_made, '\0', 120, 36, false);
    shoot(name, is_made, '\0', 120, 36, true);
    shoot(name, is_made, '\0', 80, 24, false);
    shoot(name, is_made, '\0', 80, 24, true);
}

static int begin(void **state)
{
    (void)state;
    world_init(&world, 3);
    (void)world_add_mirror(&world, "AGENTESE", "AGENTESE_MIRROR");
    (void)world_add_mirror(&world, "EVENTS", "EVENTS_MIRROR");
    world_start(&world);
    world_run(&world, 10);
    world_kill(&world, 0);
    world_run(&world, 20);
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_destroy(&world);
    return 0;
}

static void the_step_that_is_made_is_in_view(void **state)
{
    (void)state;
    run_until(7, ACT_STEP_RUNNING, NULL);
    world_run(&world, 2);
    shoot_all("on", true);
}

static void where_it_stopped_is_in_view_with_what_may_be_done(void **state)
{
    (void)state;
    run_until(6, ACT_STEP_UNSURE, "no answer for 5 s: it may still be made");
    tell_run(ACT_STOPPED, "promote.EVENTS: no answer for 5 s");
    shoot_all("stopped", false);
}

static void what_was_chosen_is_asked_for_by_a_sentence(void **state)
{
    static struct ui_form form;
    struct run_view run;
    (void)state;
    run_until(6, ACT_STEP_UNSURE, "no answer for 5 s: it may still be made");
    tell_run(ACT_STOPPED, "promote.EVENTS: no answer for 5 s");
    shoot("continue", false, 'c', 80, 24, false);
    shoot("skip", false, 's', 80, 24, false);
    shoot("give-up", false, 'x', 80, 24, false);
    assert_true(view_run(world.model, RUN_HERE, &run));
    run.sentence = NULL; /* a journal that does not say it */
    for (const char *how = "cs"; *how != '\0'; how++) {
        memset(&form, 0, sizeof(form));
        run_form_confirm(&run, (enum run_key) * how, "EVENTS", &form);
        assert_string_not_equal(form.locked, "");
    }
}

static void it_can_be_stopped_before_its_first_step(void **state)
{
    static struct ui_form form;
    (void)state;
    run_form_begin(false, false, &form);
    assert_int_equal(form.choice_count, 1);
    assert_int_equal(form.choices[0].key, 's');
    run_form_begin(false, true, &form);
    assert_non_null(strstr(form.choices[0].text, "stopping"));
    run_form_begin(true, false, &form);
    assert_non_null(strstr(form.lines[0].text, "Nothing is sent"));
}

static void what_the_choices_mean_stands_in_the_form(void **state)
{
    static struct ui_form form;
    struct run_view run;
    (void)state;
    run_until(6, ACT_STEP_UNSURE, "no answer for 5 s: it may still be made");
    tell_run(ACT_STOPPED, "promote.EVENTS: no answer for 5 s");
    assert_true(run_form(world.model, RUN_HERE, true, &form));
    assert_true(view_run(world.model, RUN_HERE, &run));
    run_form_place("~/.local/state/farshore/runs", &form);
    assert_string_equal(form.lines[form.line_count - 1].text,
                        RUN ".jsonl in ~/.local/state/farshore/runs");
    run_form_choices(&run, "EVENTS", false, false, &form);
    run_form_explain(&form);
    for (size_t i = 0; i < form.choice_count; i++) { /* each that is more than a copy */
        bool is_there = strchr("oy", form.choices[i].key) != NULL;
        for (size_t k = form.pinned; k < form.line_count; k++) {
            is_there = is_there || form.lines[k].mark[0] == form.choices[i].key;
        }
        assert_true(is_there);
    }
    shoot_form("explained", &form, 80, 24, false);
}

static void its_report_is_plain_text(void **state)
{
    struct strbuf text;
    (void)state;
    run_until(6, ACT_STEP_UNSURE, "no answer for 5 s: it may still be made");
    tell_run(ACT_STOPPED, "promote.EVENTS: no answer for 5 s");
    strbuf_init(&text, alloc_heap());
    run_form_report(world.model, RUN_HERE, &text);
    golden_compare("run-report", &text);
    strbuf_destroy(&text);
}

static void between_two_steps_the_next_one_is_in_view(void **state)
{
    static struct ui_form form;
    (void)state;
    run_until(7, ACT_STEP_NOT_STARTED, NULL);
    assert_true(run_form(world.model, RUN_HERE, false, &form));
    assert_string_equal(form.lines[form.follow].title, "recreate 2 consumers");
    tell_run(ACT_STOPPED, "stopped before consumer.AGENTESE.agents");
    assert_true(run_form(world.model, RUN_HERE, true, &form));
    assert_string_equal(form.title, "FAILOVER rg1 -> rg2  STOPPED at step 8 of 11");
    assert_string_equal(form.lines[form.follow].name, "8");
}

static void a_failover_that_is_done_says_what_is_left_to_do(void **state)
{
    (void)state;
    run_until(STEPS, ACT_STEP_DONE, NULL);
    tell_run(ACT_DONE, "2 streams failed over, 140-265 messages stranded in rg1, 0 lost");
    shoot_all("done", false);
}

static void a_run_about_one_server_names_no_regions(void **state)
{
    static struct ui_form form;
    (void)state;
    verb = "relieve";
    run_until(STEPS, ACT_STEP_DONE, NULL);
    tell_run(ACT_DONE, "the leaders have moved off rg1-n1");
    verb = "failover";
    assert_true(run_form(world.model, RUN_HERE, false, &form));
    assert_string_equal(form.title, "RELIEVE  DONE");
}

static void expect_progress(const char *text)
{
    static struct ui_form form;
    assert_true(run_form(world.model, RUN_HERE, false, &form));
    assert_string_equal(strchr(form.lines[0].text, ';'), text);
    assert_int_equal(form.lines[0].age_ns, -1);
}

/* The time since the end once stood there without a word, and read as the run's length. */
static void the_time_beside_the_bar_says_what_it_measures(void **state)
{
    (void)state;
    run_until(STEPS, ACT_STEP_DONE, NULL);
    expect_progress("; started 11s ago");
    world_run(&world, 12);
    tell_run(ACT_STOPPED, "by the operator");
    world_run(&world, 4);
    expect_progress("; stopped 4s ago");
    tell_run(ACT_DONE, "every step is done");
    world_run(&world, 4);
    expect_progress("; took 27s");
}

static bool has_dns_line(void)
{
    static struct ui_form form;
    assert_true(run_form(world.model, RUN_HERE, false, &form));
    for (size_t i = 0; i < form.line_count; i++) {
        if (strcmp(form.lines[i].mark, "DNS") == 0) {
            return true;
        }
    }
    return false;
}

static void who_led_the_clients_over_is_not_told_to_do_it(void **state)
{
    struct event event = {
        .type = EVT_STEP,
        .u.step = {.run = RUN,
                   .id = "flip.main",
                   .index = STEPS - 1,
                   .title = "lead the users of api.example.org. A to rg2, by main",
                   .state = ACT_STEP_DONE}};
    (void)state;
    run_until(STEPS, ACT_STEP_DONE, NULL);
    tell_run(ACT_DONE, "every step is done");
    assert_true(has_dns_line());
    world_put(&world, event);
    assert_false(has_dns_line());
}

static void a_run_without_its_keeper_is_done_with_a_warning(void **state)
{
    static struct ui_form form;
    (void)state;
    run_until(STEPS, ACT_STEP_DONE, NULL);
    tell_run(ACT_DONE, "every step is done");
    assert_true(run_form(world.model, RUN_HERE, false, &form));
    assert_int_equal(form.lines[0].severity, SEV_OK);
    tell_run(ACT_DONE, "every step is done; NO FENCE WATCHDOG: run `farshore keep " RUN "`");
    assert_true(run_form(world.model, RUN_HERE, false, &form));
    assert_int_equal(form.lines[0].severity, SEV_WARN);
    assert_string_equal(form.lines[1].text, "NO FENCE WATCHDOG: run `farshore keep " RUN "`");
}

static size_t count_words(const char *text)
{
    size_t count = 0;
    for (text += strspn(text, " \n"); *text != '\0'; text += strspn(text, " \n")) {
        text += strcspn(text, " \n");
        count++;
    }
    return count;
}

static void a_stopped_run_has_one_cause_and_one_recommended_key(void **state)
{
    static struct ui_form form;
    char cause[200] = "G34", text[512];
    struct run_view run;
    struct strbuf shown;
    (void)state;
    for (size_t at = strlen(cause); at + 3 < sizeof(cause); at += 3) {
        memcpy(cause + at, " no", 4);
    }
    run_until(1, ACT_STEP_REFUSED, cause);
    tell_step(2, ACT_STEP_REFUSED, cause);
    (void)snprintf(text, sizeof(text), "fence.AGENTESE: %s; also failed: EVENTS; %s", cause,
                   cause + 4);
    except = "AGENTESE,EVENTS";
    tell_run(ACT_STOPPED, text);
    except = NULL;
    assert_true(run_form(world.model, RUN_HERE, false, &form));
    assert_true(view_run(world.model, RUN_HERE, &run));
    run_form_next(&run, &(struct next_view){.run = RUN}, &form);
    run_form_choices(&run, "AGENTESE", false, false, &form);
    assert_string_equal(form.lines[1].mark, "Cause");
    assert_string_equal(form.lines[2].text, "AGENTESE, EVENTS");
    assert_string_equal(form.choices[0].text,
                        "plan the rest without AGENTESE,EVENTS (recommended)");
    strbuf_init(&shown, alloc_heap());
    ui_form_report(&form, &shown);
    for (size_t i = 0; i < form.choice_count; i++) {
        assert_int_equal(strstr(form.choices[i].text, "(recommended)") != NULL,
                         form.choices[i].key == RUN_KEY_NEXT);
        strbuf_printf(&shown, "%c %s\n", form.choices[i].key, form.choices[i].text);
    }
    assert_null(strstr(shown.text, "also failed"));
    assert_in_range(count_words(shown.text), 1, 119); /* and the button */
    strbuf_destroy(&shown);
}

static void a_switchover_says_how_long_nobody_takes_writes(void **state)
{
    static struct ui_form form;
    (void)state;
    verb = "switchover";
    run_until(6, ACT_STEP_RUNNING, NULL);
    assert_true(run_form(world.model, RUN_HERE, true, &form));
    verb = "failover";
    assert_string_equal(form.lines[1].mark, "Writes");
    assert_non_null(strstr(form.lines[1].text, "1 stream has accepted no writes for "));
    size_t told = 0;
    for (size_t i = 2; i < form.line_count; i++) {
        told += strstr(form.lines[i].text, " without writes") != NULL ? 1 : 0;
    }
    assert_int_equal(told, 2); /* the fence of the one, and the promotion of the other */
}

static void a_failed_step_is_not_hidden_by_those_that_run(void **state)
{
    static struct ui_form form;
    (void)state;
    tell_run(ACT_RUNNING, NULL);
    for (int i = 0; i < 7; i++) {
        char id[16];
        (void)snprintf(id, sizeof(id), "fence.S%d", i);
        world_put(&world, (struct event){.type = EVT_STEP,
                                         .u.step = {.run = RUN,
                                                    .id = id,
                                                    .index = i,
                                                    .title = id,
                                                    .state = i < 5    ? ACT_STEP_RUNNING
                                                             : i == 5 ? ACT_STEP_DONE
                                                                      : ACT_STEP_REFUSED}});
    }
    assert_true(run_form(world.model, RUN_HERE, false, &form));
    assert_string_equal(form.title, "FAILOVER rg1 -> rg2  RUNNING, 1 of 11 done");
    assert_string_equal(form.lines[0].text,
                        "1 of 11 steps done, 5 running, 1 refused; started 0s ago");
    assert_string_equal(form.lines[form.follow].text, "1 of 7 steps; 5 running");
    assert_string_equal(form.lines[form.follow + 1].text, "REFUSED: fence.S6");
    assert_string_equal(form.lines[form.follow + 2].text, "fence.S0");
    assert_string_equal(form.lines[form.follow + 3].text, ""); /* the other four are only counted */
}

static void a_run_that_is_done_names_the_missing_applications(void **state)
{
    static struct ui_form form;
    (void)state;
    world_put(&world, (struct event){.type = EVT_APPLICATIONS});
    world_put(&world,
              (struct event){.type = EVT_CLIENT, .u.client = {"rg2", "APP", "billing", 2, 2}});
    for (int round = 0; round < 2; round++) {
        world_put(&world,
                  (struct event){.type = EVT_APPLICATION_LIST,
                                 .u.application_list = {.cluster = round == 0 ? "rg2" : "rg3"}});
        world_put(&world, (struct event){.type = EVT_RUN,
                                         .u.run = {.run = "20991124T030031Z-failover-9f3a",
                                                   .verb = "failover",
                                                   .from = "rg2",
                                                   .to = "rg3",
                                                   .state = ACT_DONE}});
        world_run(&world, 2);
    }
    assert_true(run_form(world.model, RUN_ELSEWHERE, false, &form));
    assert_string_equal(form.lines[1].mark, "Apps");
    assert_non_null(strstr(form.lines[1].text, "0 of 1 client back in rg3; missing: billing"));
}

static void expect_waiting(const char *text)
{
    static struct ui_form form;
    assert_true(run_form(world.model, RUN_HERE, false, &form));
    assert_string_equal(form.lines[1].mark, text[0] != '\0' ? "Waiting" : "");
    assert_string_equal(form.lines[1].text, text);
}

static void the_wait_for_a_removed_server_has_a_countdown(void **state)
{
    char record[128];
    struct event step = {
        .type = EVT_STEP,
        .u.step = {.run = RUN, .id = "rejoin", .title = "wait", .state = ACT_STEP_RUNNING}};
    (void)state;
    run_until(0, ACT_STEP_RUNNING, NULL);
    (void)snprintf(record, sizeof(record),
                   "{\"server\":\"rg1-n9\",\"region\":\"rg1\",\"members\":3,\"at\":%lld}",
                   (long long)model_at_ns(world.model));
    world_put(&world, (struct event){.type = EVT_STREAM_CONFIG,
                                     .u.stream_config = {.server = "rg2-n1",
                                                         .cluster = "rg2",
                                                         .account = "APP",
                                                         .stream = "FARSHORE_JOURNAL",
                                                         .removed = record}});
    expect_waiting(""); /* another step does not wait for it */
    world_put(&world, step);
    expect_waiting("rg1-n9 rejoins the meta group in about 05:00");
    world_run(&world, 78);
    expect_waiting("rg1-n9 rejoins the meta group in about 03:42");
    world_run(&world, 230);
    expect_waiting("rg1-n9 rejoins the meta group any moment now");
}

static void the_time_left_leaves_out_the_wait_for_a_removed_server(void **state)
{
    struct run_view run;
    (void)state;
    run_until(0, ACT_STEP_RUNNING, NULL);
    world_run(&world, 240);
    world_put(&world,
              (struct event){.type = EVT_STEP,
                             .u.step = {.run = RUN, .id = "rejoin", .state = ACT_STEP_DONE}});
    for (int i = 1; i <= 5; i++) {
        world_run(&world, 4);
        tell_step(i, ACT_STEP_DONE, NULL);
    }
    world_run(&world, 1);
    assert_true(view_run(world.model, RUN_HERE, &run));
    assert_in_range(run.left_ns, 18 * NS_PER_S, 20 * NS_PER_S); /* five more steps of 4 s */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_step_that_is_made_is_in_view, begin, end),
        cmocka_unit_test_setup_teardown(where_it_stopped_is_in_view_with_what_may_be_done, begin,
                                        end),
        cmocka_unit_test_setup_teardown(what_was_chosen_is_asked_for_by_a_sentence, begin, end),
        cmocka_unit_test_setup_teardown(a_run_that_is_done_names_the_missing_applications, begin,
                                        end),
        cmocka_unit_test_setup_teardown(the_wait_for_a_removed_server_has_a_countdown, begin, end),
        cmocka_unit_test_setup_teardown(the_time_left_leaves_out_the_wait_for_a_removed_server,
                                        begin, end),
        cmocka_unit_test(it_can_be_stopped_before_its_first_step),
        cmocka_unit_test_setup_teardown(what_the_choices_mean_stands_in_the_form, begin, end),
        cmocka_unit_test_setup_teardown(its_report_is_plain_text, begin, end),
        cmocka_unit_test_setup_teardown(between_two_steps_the_next_one_is_in_view, begin, end),
        cmocka_unit_test_setup_teardown(a_run_about_one_server_names_no_regions, begin, end),
        cmocka_unit_test_setup_teardown(a_failover_that_is_done_says_what_is_left_to_do, begin,
                                        end),
        cmocka_unit_test_setup_teardown(the_time_beside_the_bar_says_what_it_measures, begin, end),
        cmocka_unit_test_setup_teardown(who_led_the_clients_over_is_not_told_to_do_it, begin, end),
        cmocka_unit_test_setup_teardown(a_stopped_run_has_one_cause_and_one_recommended_key, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_switchover_says_how_long_nobody_takes_writes, begin, end),
        cmocka_unit_test_setup_teardown(a_run_without_its_keeper_is_done_with_a_warning, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_failed_step_is_not_hidden_by_those_that_run, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
