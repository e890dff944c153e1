/*
 * forms.c - the forms that the console has, and somebody who types into them.
 */
#include "forms.h"

#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

struct reported told;
struct world world;

static void on_form(void *context, enum ui_form_answer answer, const char *text)
{
    (void)context;
    told.cancelled += answer == FORM_CANCEL;
    told.acted += answer == FORM_ACT;
    told.chosen += answer == FORM_CHOICE;
    (void)snprintf(told.text, sizeof(told.text), "%s", text);
}

static void on_danger(void *context, enum action action, const char *words)
{
    (void)context;
    told.danger = action;
    (void)snprintf(told.words, sizeof(told.words), "%s", words);
}

struct ui *forms_open_ui(bool is_ascii, bool is_mono, int cols, int rows)
{
    struct ui_options options = {.is_ascii = is_ascii,
                                 .requests = {.form = on_form, .danger = on_danger}};
    struct theme theme;
    struct ui *ui;

    theme_init(&theme);
    theme_make_mono(&theme);
    options.theme = is_mono ? &theme : NULL;
    memset(&told, 0, sizeof(told));
    assert_int_equal(ui_create(&options, &ui, NULL), ST_OK);
    ui_resize(ui, cols, rows);
    (void)ui_draw(ui, world.model);
    return ui;
}

void forms_plan(struct ui_form *form)
{
    *form = (struct ui_form){.title = "FAILOVER rg1 -> rg2",
                             .label = "Type",
                             .wanted = SENTENCE,
                             .cancel = "Cancel",
                             .act = "Fail over",
                             .left_ns = INT64_C(52000000000)};
    ui_form_add(form, SEV_WARN, "WARN", "G4", 4000000000,
                "20-58 messages and 1 stream unknown, the oldest 2.0s before the last contact");
    ui_form_add(form, SEV_INFO, "You lose", "", 4000000000,
                "20-58 messages, 1 of 2 streams UNKNOWN");
    ui_form_add(form, SEV_OK, "", "AGENTESE", -1, "20-58, in place by AGENTESE_MIRROR");
    ui_form_add(form, SEV_OK, "", "EVENTS", -1, "UNKNOWN, in place by EVENTS_MIRROR");
    ui_form_add(form, SEV_OK, "GO", "G1", 0, "rg1 is DOWN, 5 of 5 signals agree");
    ui_form_add(form, SEV_OK, "GO", "G2", 0, "silent for 20.0s, the hold is 10.0s");
    for (int i = 3; i < 22; i++) {
        char name[8];
        (void)snprintf(name, sizeof(name), "G%d", i);
        ui_form_add(form, SEV_OK, "GO", name, 0, "leader rg3-n1 in rg3, 4 of 7 peers");
    }
    for (int i = 1; i < 10; i++) {
        char name[8];
        (void)snprintf(name, sizeof(name), "%d", i);
        ui_form_add(form, SEV_OK, "STEP", name, -1, "fence AGENTESE");
    }
}

void forms_refused(struct ui_form *form)
{
    forms_plan(form);
    (void)snprintf(form->locked, sizeof(form->locked), "%s", "G3 (Last sign of life) says STOP");
    form->lines[0].severity = SEV_CRIT;
    (void)snprintf(form->lines[0].mark, sizeof(form->lines[0].mark), "STOP");
}

void forms_arm(struct ui_form *form)
{
    *form = (struct ui_form){.title = "ARM this console for 30 minutes",
                             .label = "Incident, reason",
                             .cancel = "Cancel",
                             .act = "Arm",
                             .left_ns = INT64_C(60000000000)};
    ui_form_add(form, SEV_INFO, "You are", "", -1, "ana on bastion-2");
    ui_form_add(form, SEV_INFO, "Credentials", "", -1, "rg2: user ops");
    ui_form_add(form, SEV_INFO, "Note", "", -1, "Arming changes nothing on the servers.");
}

void forms_stopped(struct ui_form *form)
{
    *form = (struct ui_form){.title = "FAILOVER rg1 -> rg2  STOPPED",
                             .cancel = "Hide",
                             .left_ns = -1,
                             .choice_count = 4};
    ui_form_add(form, SEV_CRIT, "STOPPED", "", -1, "at step 3 of 5: no answer for 5 s");
    ui_form_add(form, SEV_OK, "DONE", "1", 9000000000, "fence AGENTESE");
    ui_form_add(form, SEV_OK, "DONE", "2", 8000000000, "fence EVENTS");
    ui_form_add(form, SEV_WARN, "UNSURE", "3", 6000000000, "promote AGENTESE_MIRROR");
    ui_form_add(form, SEV_INFO, "NOT STARTED", "4", -1, "promote EVENTS_MIRROR");
    ui_form_add(form, SEV_INFO, "NOT STARTED", "5", -1, "verify AGENTESE_MIRROR");
    form->choices[0] = (struct ui_form_choice){'r', "recheck the result of step 3"};
    form->choices[1] = (struct ui_form_choice){'c', "continue: recheck step 3 first"};
    form->choices[2] = (struct ui_form_choice){'s', "skip step 3 and continue"};
    form->choices[3] =
        (struct ui_form_choice){'x', "give up this run; completed steps stay in effect"};
}

void forms_press(struct ui *ui, const char *bytes)
{
    ui_input_bytes(ui, world.model, bytes, strlen(bytes));
    if (ui_input_timeout_ms(ui) > 0) {
        ui_input_timeout(ui, world.model);
    }
}

void forms_wait(int64_t ns)
{
    world.mono_ns += ns;
    world_put(&world, (struct event){.type = EVT_TICK});
}

/* As a person does: one character after the other. */
void forms_type(struct ui *ui, const char *text)
{
    for (; *text != '\0'; text++) {
        char one[2] = {*text, '\0'};
        forms_wait(KEY_NS);
        forms_press(ui, one);
    }
    forms_wait(KEY_NS);
}

struct ui *forms_open_plan(void)
{
    static struct ui_form form;
    struct ui *ui = forms_open_ui(false, false, 80, 24);

    forms_plan(&form);
    ui_open_form(ui, &form, "");
    (void)ui_draw(ui, world.model);
    return ui;
}

int forms_begin(void **state)
{
    (void)state;
    world_init(&world, 3);
    world_start(&world);
    world_run(&world, 60);
    world_kill(&world, 0);
    world_run(&world, 30);
    return 0;
}

int forms_end(void **state)
{
    (void)state;
    world_destroy(&world);
    return 0;
}
