/*
 * run_form.c - a run as a form: its progress step by step, and where it stopped.
 *
 * Why:   while it runs one thing is asked: how far is it? Once it stopped another one: what is true now?
 * How:   the model's own account, so that a recording shows the same. What runs, is unsure or refused
 *        comes first, then the steps in their order; done ones far behind are counted.
 * See:   core/view_run.h; plan_form.c
 */
#include "run_form.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "farshore/actions/run.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/verb.h"
#include "farshore/core/view_gap.h"

#define BEFORE_SHOWN 60 /* steps before the present one that are listed */

static enum severity severity_of(enum act_step_state state)
{
    switch (state) {
    case ACT_STEP_DONE:
        return SEV_OK;
    case ACT_STEP_UNSURE:
        return SEV_WARN;
    case ACT_STEP_REFUSED:
        return SEV_CRIT;
    case ACT_STEP_NOT_STARTED:
    case ACT_STEP_RUNNING:
        break;
    }
    return SEV_INFO;
}

/* gap_ns: how long nobody took the writes of its stream; -1 it has nothing to do with that. */
static void add_step(const struct run_step_view *step, uint32_t index, int64_t gap_ns,
                     struct ui_form *out)
{
    char gap[DURATION_TEXT_BYTES + 32] = "";
    char number[16];
    char took[DURATION_TEXT_BYTES] = "";
    char text[sizeof(out->lines[0].text)];
    bool is_open = step->state == ACT_STEP_NOT_STARTED;
    bool has_took = step->took_ns > 0 && !is_open;
    bool has_text = step->text != NULL && step->text[0] != '\0';

    if (has_took) {
        (void)duration_print_rtt(took, step->took_ns);
    }
    if (gap_ns >= 0) {
        size_t digits = duration_print_rtt(gap, gap_ns);
        text_copy(gap + digits, sizeof(gap) - digits, " without writes");
    }
    (void)snprintf(number, sizeof(number), "%u", index + 1);
    int length =
        snprintf(text, sizeof(text), "%.100s%s%s%s%s%s%s", step->title, has_took ? " (" : "", took,
                 has_took ? ")" : "", has_text || gap_ns >= 0 ? ": " : "", gap,
                 has_text && gap_ns >= 0 ? "; " : "");
    text_copy(text + length, sizeof(text) - (size_t)length, step->text);
    ui_form_add(out, severity_of(step->state), name_of(&names_act_step_state, step->state), number,
                is_open ? -1 : step->for_ns, text);
}

/* The one that is made, or with which it goes on; `known`: all are done. */
static uint32_t present_step(const struct model *model, enum run_place place,
                             const struct run_view *run)
{
    struct run_step_view step = {.state = ACT_STEP_DONE};
    uint32_t at = run->current < run->known ? run->current : 0;

    for (; at < run->known; at++) {
        view_run_step(model, place, at, &step);
        if (step.state != ACT_STEP_DONE) {
            break;
        }
    }
    return at;
}

static void add_steps(const struct model *model, enum run_place place, const struct run_view *run,
                      uint32_t present, struct ui_form *out)
{
    uint32_t first = present > BEFORE_SHOWN ? present - BEFORE_SHOWN : 0;
    struct run_step_view step;
    char text[64];

    if (present == run->known) { /* the last ones are as good as any */
        first = run->known > FORM_LINES - 4 ? run->known - (FORM_LINES - 4) : 0;
    }
    if (first > 0) {
        (void)snprintf(text, sizeof(text), "%u steps before", first);
        ui_form_add(out, SEV_INFO, "", "", -1, text);
    }
    for (uint32_t i = first; i < run->known && out->line_count < FORM_LINES; i++) {
        out->follow = i == present ? out->line_count : out->follow;
        bool is_open = false;
        view_run_step(model, place, i, &step);
        add_step(&step, i, view_step_gap(model, place, i, &is_open), out);
    }
}

/* Where it is, also for who sees nothing but the title. */
static void set_title(const struct run_view *run, uint32_t present, struct ui_form *out)
{
    char verb[24] = "RUN";
    char at[48] = "";

    for (size_t i = 0; run->verb != NULL && run->verb[i] != '\0' && i + 1 < sizeof(verb); i++) {
        verb[i] = (char)toupper((unsigned char)run->verb[i]);
        verb[i + 1] = '\0';
    }
    if (present < run->known) {
        (void)snprintf(at, sizeof(at), " at step %u of %u", present + 1, run->steps);
    }
    (void)snprintf(out->title, sizeof(out->title), "%.12s %.16s -> %.16s  %.14s%.28s", verb,
                   run->from != NULL ? run->from : "?", run->to != NULL ? run->to : "?",
                   run->is_lost ? "LOST SIGHT OF" : name_of(&names_act_state, run->state), at);
}

/* What is left to say of a run that is done; "" nothing. */
static const char *rest_of(const char *text)
{
    static const char all[] = "every step is done";

    if (text != NULL && strncmp(text, all, sizeof(all) - 1) == 0) {
        text += sizeof(all) - 1;
        text += strspn(text, "; ");
    }
    return text != NULL ? text : "";
}

static void add_state(const struct run_view *run, struct ui_form *out)
{
    static const enum severity severities[] = {[ACT_RUNNING] = SEV_INFO,
                                               [ACT_DONE] = SEV_OK,
                                               [ACT_STOPPED] = SEV_WARN,
                                               [ACT_REFUSED] = SEV_CRIT,
                                               [ACT_GIVEN_UP] = SEV_INFO};
    char text[sizeof(out->lines[0].text)];
    int length = snprintf(text, sizeof(text), "%u of %u steps done", run->done, run->steps);
    const char *rest = run->state == ACT_DONE ? rest_of(run->text)
                       : run->text != NULL    ? run->text
                                              : "";

    if (run->unsure > 0) {
        length +=
            snprintf(text + length, sizeof(text) - (size_t)length, ", %u UNSURE", run->unsure);
    }
    if (run->refused > 0) {
        length +=
            snprintf(text + length, sizeof(text) - (size_t)length, ", %u refused", run->refused);
    }
    if (rest[0] != '\0') {
        (void)snprintf(text + length, sizeof(text) - (size_t)length, ": %.180s", rest);
    }
    ui_form_add(out, run->state == ACT_DONE && rest[0] != '\0' ? SEV_WARN : severities[run->state],
                name_of(&names_act_state, run->state), "", run->for_ns, text);
}

static void add_gap(const struct model *model, enum run_place place, struct ui_form *out)
{
    struct gap_view gap;
    char text[GAP_TEXT_BYTES];
    if (view_gap(model, place, &gap)) {
        gap_print(text, &gap);
        ui_form_add(out, gap.open > 0 ? SEV_WARN : SEV_INFO, "WRITES", "", -1, text);
    }
}

/* Of a run that moved streams: clients stay where they are, unless a step led them along. */
static void add_clients(const struct model *model, enum run_place place, const struct run_view *run,
                        struct ui_form *out)
{
    struct run_step_view step;
    bool has_moved =
        verb_name_has(run->verb, VERB_CHANGES_DNS) && !verb_name_has(run->verb, VERB_ONLY_DNS);
    for (uint32_t i = 0; has_moved && i < run->known; i++) {
        view_run_step(model, place, i, &step);
        has_moved = strncmp(step.id, "flip.", 5) != 0;
    }
    if (has_moved) {
        ui_form_add(out, SEV_INFO, "DNS", "", -1, "not changed: lead the clients over yourself");
    }
}

static void add_names(const struct model *model, enum run_place place, const struct run_view *run,
                      struct ui_form *out)
{
    struct run_step_view step;
    for (uint32_t i = 0; i < run->known; i++) {
        view_run_step(model, place, i, &step);
        if (strncmp(step.id, "erase.", strlen("erase.")) == 0) {
            ui_form_add(out, SEV_WARN, "NAMES", "", -1,
                        "kept; the old origins are deleted, and the streams are unprotected until "
                        "a failback or demote");
            return;
        }
    }
}

bool run_form(const struct model *model, enum run_place place, struct ui_form *out)
{
    struct run_view run;

    memset(out, 0, sizeof(*out));
    out->left_ns = -1;
    text_copy(out->cancel, sizeof(out->cancel), "Hide");
    if (!view_run(model, place, &run)) {
        text_copy(out->title, sizeof(out->title), "RUN");
        ui_form_add(out, SEV_INFO, "", "", -1, "nothing is run, and nothing was");
        return false;
    }
    uint32_t present = present_step(model, place, &run);
    set_title(&run, present, out);
    add_state(&run, out);
    add_gap(model, place, out);
    ui_form_add(out, SEV_INFO, "JOURNAL", "", -1, run.run != NULL ? run.run : "?");
    if (run.state == ACT_STOPPED) {
        ui_form_add(out, SEV_INFO, "", "", -1, "nothing more is sent until somebody lets it go on");
    }
    if (run.state == ACT_DONE) {
        add_names(model, place, &run, out);
        add_clients(model, place, &run, out);
    }
    out->pinned = out->line_count;
    add_steps(model, place, &run, present, out);
    return true;
}

void run_form_report(const struct model *model, enum run_place place, struct strbuf *out)
{
    static struct ui_form form; /* large, and one thread draws */
    struct run_view run;
    struct run_step_view step;

    if (!run_form(model, place, &form) || !view_run(model, place, &run)) {
        return;
    }
    strbuf_printf(out, "%s\nrun %s\n", form.title, run.run != NULL ? run.run : "?");
    if (run.text != NULL) {
        strbuf_printf(out, "%s\n", run.text);
    }
    for (uint32_t i = 0; i < run.known; i++) {
        view_run_step(model, place, i, &step);
        bool has_text = step.text != NULL && step.text[0] != '\0';
        strbuf_printf(out, "%3u %-11s  %s%s%s\n", i + 1, name_of(&names_act_step_state, step.state),
                      step.title, has_text ? ": " : "", has_text ? step.text : "");
    }
}

void run_form_stream(const struct model *model, enum run_place place, char *out, size_t out_bytes)
{
    struct run_view run;
    struct run_step_view step;

    out[0] = '\0';
    if (!view_run(model, place, &run) || run.state != ACT_STOPPED) {
        return;
    }
    uint32_t at = present_step(model, place, &run);
    if (at < run.known) {
        view_run_step(model, place, at, &step);
        size_t length = 0;
        const char *name = run_stream_of(step.id, &length);
        if (name != NULL && length < out_bytes) {
            text_copy(out, length + 1, name);
        }
    }
}

static void add_choice(struct ui_form *form, char key, const char *text)
{
    if (form->choice_count == FORM_CHOICES) {
        return;
    }
    struct ui_form_choice *choice = &form->choices[form->choice_count++];
    choice->key = key;
    text_copy(choice->text, sizeof(choice->text), text);
}

void run_form_begin(bool is_reading, bool is_stopping, struct ui_form *out)
{
    memset(out, 0, sizeof(*out));
    text_copy(out->title, sizeof(out->title), "BEGINNING");
    text_copy(out->cancel, sizeof(out->cancel), "Hide");
    out->left_ns = -1;
    ui_form_add(
        out, SEV_INFO, "", "", -1,
        is_reading ? "Opening the logins, to read what became of the UNSURE steps. Nothing is sent."
                   : "Opening the logins, judging the guards once more, taking the lock. Nothing "
                     "was sent yet.");
    add_choice(out, 's',
               is_stopping ? "stopping: no step will be made" : "stop before the first step");
}

void run_form_choices(const struct run_view *run, const char *stream, bool is_made,
                      bool is_stopping, struct ui_form *out)
{
    char text[sizeof(out->choices[0].text)];

    if (is_made) {
        add_choice(out, 's',
                   is_stopping ? "stopping: the step that is being made ends first"
                               : "stop behind the present step; it can go on later");
        return;
    }
    if (run->state != ACT_STOPPED) {
        return;
    }
    if (run->unsure > 0) {
        add_choice(out, 'r', "read again what became of the UNSURE steps; nothing is sent");
    }
    add_choice(out, 'c', "continue: reads what is not DONE, and makes only what is not so yet");
    if (stream[0] != '\0') {
        (void)snprintf(text, sizeof(text), "skip %.40s and continue with the others", stream);
        add_choice(out, 's', text);
    }
    add_choice(out, 'x', "end it here for good: what is done stays");
    add_choice(out, 'o', "what this means, and when to do which; again for the steps");
    add_choice(out, 'y', "copy this as text");
}

void run_form_place(const char *folder, struct ui_form *out)
{
    for (size_t i = 0; i < out->line_count && folder[0] != '\0'; i++) {
        struct ui_form_line *line = &out->lines[i];
        if (strcmp(line->mark, "JOURNAL") == 0) {
            size_t length = strlen(line->text);
            (void)snprintf(line->text + length, sizeof(line->text) - length, ".jsonl in %.180s",
                           folder);
        }
    }
}

void run_form_explain(struct ui_form *out)
{
    static const struct {
        const char *mark, *text;
    } rows[] = {
        {"UNSURE", "a request left, and no answer came: it may be made, or may still be made. Read "
                   "again (r) before you decide; continuing reads it first, too."},
        {"REFUSED", "the servers said no, and nothing changed. Its text says why: mend that, then "
                    "continue (c)."},
        {"r", "reads only: at any time, as often as you like."},
        {"c", "the way on: what is done already is not sent again."},
        {"s",
         "when one stream holds up the others. It stays as it is, perhaps fenced and taking no "
         "writes: come back to it by c."},
        {"x", "only when the old region lives again and nothing was promoted, or when another plan "
              "shall take over. Fenced streams stay fenced: unfence gives their subjects back."},
        {"",
         "Nothing is urgent here but the streams that take no writes: those that are fenced and "
         "not promoted. RUNBOOK.md, \"A run stopped\", has the whole of it."},
    };

    out->line_count = out->pinned;
    out->follow = 0;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        ui_form_add(out, SEV_INFO, rows[i].mark, "", -1, rows[i].text);
    }
}

void run_form_ask(const struct run_view *run, char how, const char *stream, struct ui_form *out)
{
    const char *tail = strrchr(run->run != NULL ? run->run : "", '-'); /* "-9f3a" */
    const char *confirmed = run->sentence != NULL ? run->sentence : "";

    text_copy(out->label, sizeof(out->label), "TYPE");
    text_copy(out->cancel, sizeof(out->cancel), "Back");
    if (how == 'x') {
        (void)snprintf(out->wanted, sizeof(out->wanted), "give up %s",
                       tail != NULL ? tail + 1 : "");
        text_copy(out->act, sizeof(out->act), "Give up");
    } else if (how == 's') {
        (void)snprintf(out->wanted, sizeof(out->wanted), "%s skip %s", confirmed, stream);
        text_copy(out->act, sizeof(out->act), "Skip and continue");
    } else {
        text_copy(out->wanted, sizeof(out->wanted), confirmed);
        text_copy(out->act, sizeof(out->act), "Continue");
    }
    if (how != 'x' && (confirmed[0] == '\0' || (how == 's' && stream[0] == '\0'))) {
        text_copy(out->locked, sizeof(out->locked),
                  confirmed[0] == '\0' ? "its journal does not say what confirmed it"
                                       : "it did not stop at a stream");
    }
}
