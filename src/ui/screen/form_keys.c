/*
 * form_keys.c - what keys and pastes do to an open form, the last safeguard before an operation.
 *
 * How:   characters always go into the text field, and ENTER presses the focused button. That is
 *        Cancel until TAB is pressed, or until a free-text field is typed in. The first TAB after
 *        typing always selects the action button.
 * Rules: keymaps cannot rebind these keys. A confirmation phrase rejects pastes, whether bracketed
 *        or detected by speed. ENTER and choice keys are ignored during such a burst in every form.
 *        A form too small to read confirms nothing. ENTER on a wrong text shows why and keeps the
 *        text.
 * See:   farshore/ui/form.h; tests/unit/ui/widgets/test_form.c
 */
#include "ui/widgets/form_view.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "ui_impl.h"

/* Fast typists reach 15 characters a second, and occasionally 5 in 250 ms. */
#define BURST_NS (250 * NS_PER_MS)
#define BURST_MOST 6
#define QUICK_NS (20 * NS_PER_MS) /* a key this soon after another is not deliberate */

#define NO_PASTE "pasting is not accepted: type the confirmation phrase"

/* Beyond FORM_LINES the last line says that there are more. */
static void add_line(struct ui_form *form, const struct ui_form_line *line)
{
    static const struct ui_form_line more = {
        .severity = SEV_INFO, .mark = "MORE", .text = "the rest does not fit here", .age_ns = -1};

    if (form->line_count == FORM_LINES) {
        form->lines[FORM_LINES - 1] = more;
    } else {
        form->lines[form->line_count++] = *line;
    }
}

void ui_form_add_text(struct ui_form *form, const struct ui_form_line *head, const char *text)
{
    struct ui_form_line line = *head;

    text = text != NULL ? text : "";
    do {
        text_copy(line.text, sizeof(line.text), text);
        char *space = strrchr(line.text, ' ');
        if (text[strlen(line.text)] != '\0' && space != NULL && space > line.text) {
            *space = '\0';
        }
        add_line(form, &line);
        text += line.text[0] != '\0' ? strlen(line.text) : strlen(text);
        text += strspn(text, " ");
        line = (struct ui_form_line){.severity = head->severity, .age_ns = -1};
    } while (text[0] != '\0');
}

void ui_form_add(struct ui_form *form, enum severity severity, const char *mark, const char *name,
                 int64_t age_ns, const char *text)
{
    struct ui_form_line head = {.severity = severity, .age_ns = age_ns};

    text_copy(head.mark, sizeof(head.mark), mark);
    text_copy(head.name, sizeof(head.name), name);
    ui_form_add_text(form, &head, text);
}

void ui_form_report(const struct ui_form *form, struct strbuf *out)
{
    strbuf_printf(out, "%s\n", form->title);
    for (size_t i = 0; i < form->line_count; i++) {
        const struct ui_form_line *line = &form->lines[i];
        if (line->mark[0] != '\0' || line->name[0] != '\0' || line->text[0] != '\0') {
            strbuf_printf(out, "%-12s %s%s%s%s%s", line->mark, line->name,
                          line->name[0] != '\0' ? " " : "", line->title,
                          line->title[0] != '\0' ? ": " : "", line->text);
        }
        strbuf_put_char(out, '\n');
    }
    if (form->locked[0] != '\0') {
        strbuf_printf(out, "Blocked: %s\n", form->locked);
    }
}

void ui_open_form(struct ui *ui, const struct ui_form *form, const char *text)
{
    ui->has_form = true;
    ui->form = *form;
    memset(&ui->form_view, 0, sizeof(ui->form_view));
    text_copy(ui->form_view.typed, sizeof(ui->form_view.typed), text);
    ui->form_view.has_act_focus = text[0] != '\0' && form->wanted[0] == '\0';
    ui->form_view.has_just_typed = text[0] != '\0';
    memset(&ui->state.prompt, 0, sizeof(ui->state.prompt));
}

void ui_set_form(struct ui *ui, const struct ui_form *form)
{
    if (ui->has_form) {
        ui->form = *form;
    }
}

void ui_close_form(struct ui *ui)
{
    ui->has_form = false;
    memset(&ui->form_view, 0, sizeof(ui->form_view));
}

bool ui_has_form(const struct ui *ui)
{
    return ui->has_form;
}

bool ui_is_typing(const struct ui *ui)
{
    return ui->state.prompt.kind != PROMPT_NONE;
}

static void answer(struct ui *ui, enum ui_form_answer answer, const char *text)
{
    char copy[FORM_TEXT_BYTES]; /* the callback may open another form */

    text_copy(copy, sizeof(copy), text);
    if (ui->requests.form != NULL) {
        ui->requests.form(ui->requests.context, answer, copy);
    } else {
        ui_close_form(ui);
    }
}

/* ---- the text ---- */

static void insert(struct ui *ui, const char *text)
{
    struct form_view *view = &ui->form_view;
    size_t used = strlen(view->typed);

    if (used + strlen(text) >= sizeof(view->typed)) {
        ui_show_message(ui, SEV_WARN, "the line is full");
        return;
    }
    strcpy(view->typed + used, text);
    view->has_act_focus = view->has_act_focus || ui->form.wanted[0] == '\0';
    view->has_just_typed = true;
}

/* The character that a key types; "" if it types none. */
static void text_of(const char *key, char *out, size_t out_bytes)
{
    size_t count = strlen(key);
    uint32_t codepoint;

    out[0] = '\0';
    if (strcmp(key, "<Space>") == 0) {
        text_copy(out, out_bytes, " ");
    } else if (strcmp(key, "<Hash>") == 0 || strcmp(key, "<Lt>") == 0) {
        text_copy(out, out_bytes, key[1] == 'H' ? "#" : "<");
    } else if (count > 0 && text_decode(key, count, &codepoint) == count) {
        (void)text_clean(out, out_bytes, key, count);
    }
}

void ui_input_waited(struct ui *ui, int64_t waited_ns, size_t count)
{
    ui->pace.age_ns = waited_ns;
    ui->pace.spacing_ns = count > 0 ? waited_ns / (int64_t)count : 0;
}

/* When the key was pressed. Keys that waited together are spread evenly over their wait. */
static int64_t take_key_time(struct ui *ui)
{
    struct form_pace *pace = &ui->pace;
    int64_t now = model_mono_ns(ui->model);

    pace->age_ns = pace->age_ns > pace->spacing_ns ? pace->age_ns - pace->spacing_ns : 0;
    bool is_before_last = now >= pace->last_mono_ns && now - pace->age_ns < pace->last_mono_ns;
    return is_before_last ? pace->last_mono_ns : now - pace->age_ns;
}

void form_pace_key(struct ui *ui, const char *key)
{
    struct form_pace *pace = &ui->pace;
    int64_t now = take_key_time(ui);
    char text[32];

    text_of(key, text, sizeof(text));
    if (now - pace->begun_mono_ns >= BURST_NS || now < pace->begun_mono_ns) {
        pace->begun_mono_ns = now;
        pace->count = 0;
        pace->is_burst = false;
    }
    pace->is_quick = now >= pace->last_mono_ns && now - pace->last_mono_ns < QUICK_NS;
    pace->last_mono_ns = now;
    pace->count += text[0] != '\0' ? 1 : 0;
    if (pace->count > BURST_MOST || pace->is_burst) {
        pace->is_burst = true;
        pace->begun_mono_ns = now; /* the burst lasts until the input pauses */
    }
}

static bool is_choice(const struct ui_form *form, const char *key)
{
    for (size_t i = 0; i < form->choice_count && form->label[0] == '\0'; i++) {
        if (key[0] == form->choices[i].key && key[1] == '\0') {
            return true;
        }
    }
    return false;
}

/* True if the key looks like part of an unbracketed paste. A burst also clears a typed phrase. */
static bool is_pasted(struct ui *ui, const char *key)
{
    bool is_answer = strcmp(key, "<Enter>") == 0 || is_choice(&ui->form, key);

    if (ui->pace.is_burst && ui->form.wanted[0] != '\0') {
        ui->form_view.typed[0] = '\0';
        ui_show_message(ui, SEV_WARN, "that looked like a paste: type the confirmation phrase");
        return true;
    }
    if (is_answer && (ui->pace.is_burst || ui->pace.is_quick)) {
        ui_show_message(ui, SEV_WARN, "that key looked like part of a paste: press it again");
        return true;
    }
    return false;
}

static void delete_last(char *typed, bool is_word)
{
    size_t at = strlen(typed);

    while (is_word && at > 0 && typed[at - 1] == ' ') {
        at--;
    }
    do {
        at -= at > 0 ? 1 : 0;
    } while (at > 0 &&
             (((unsigned char)typed[at] & 0xc0) == 0x80 || (is_word && typed[at - 1] != ' ')));
    typed[at] = '\0';
}

void form_paste(struct ui *ui, const char *text)
{
    if (ui->form.label[0] == '\0') {
        ui_show_message(ui, SEV_WARN, "pasted text is ignored in this form");
    } else if (ui->form.wanted[0] != '\0') {
        ui->form_view.typed[0] = '\0';
        ui_show_message(ui, SEV_WARN, NO_PASTE);
    } else {
        insert(ui, text);
    }
}

/* ---- the buttons ---- */

static bool is_legible(struct ui *ui)
{
    const struct rect *body = &ui->layout.body;
    struct area root = grid_area(&ui->grid, &ui->theme);
    struct area area = area_part(&root, body->x, body->y, body->cols, body->rows);

    return form_is_legible(&ui->form, &area);
}

static void press_button(struct ui *ui)
{
    const struct form_view *view = &ui->form_view;
    char locked[FORM_TEXT_BYTES];
    char text[UI_LINE_BYTES];

    form_locked(&ui->form, view, locked, sizeof(locked));
    if (!view->has_act_focus && view->typed[0] == '\0') {
        answer(ui, FORM_CANCEL, "");
    } else if (locked[0] != '\0' || !is_legible(ui)) {
        (void)snprintf(text, sizeof(text), "nothing was done: %.400s",
                       locked[0] != '\0' ? locked : "the window is too small for this form");
        ui_show_message(ui, SEV_WARN, text);
    } else if (!view->has_act_focus) {
        (void)snprintf(text, sizeof(text), "TAB to [ %s ], then ENTER; ESC closes the form",
                       ui->form.act);
        ui_show_message(ui, SEV_INFO, text);
    } else {
        answer(ui, FORM_ACT, view->typed);
    }
}

static void scroll(struct ui *ui, int rows)
{
    const struct rect *body = &ui->layout.body;
    struct area root = grid_area(&ui->grid, &ui->theme);
    struct area area = area_part(&root, body->x, body->y, body->cols, body->rows);
    struct form_scroll now = form_draw(&ui->form, &ui->form_view, &area);
    int at = now.at + rows;

    ui->form_view.has_scrolled = true;
    ui->form_view.scroll = at < 0 ? 0 : at > now.most ? now.most : at;
}

/* Keys that move in the form; false for others. */
static bool handle_move_key(struct ui *ui, const char *key)
{
    struct form_view *view = &ui->form_view;

    if (strcmp(key, "<Tab>") == 0 || strcmp(key, "<S-Tab>") == 0 || strcmp(key, "<Left>") == 0 ||
        strcmp(key, "<Right>") == 0) {
        bool is_first_tab = view->has_just_typed && strcmp(key, "<Tab>") == 0;
        view->has_act_focus = ui->form.act[0] != '\0' && (is_first_tab || !view->has_act_focus);
        view->has_just_typed = false;
    } else if (strcmp(key, "<PgDn>") == 0 || strcmp(key, "<PgUp>") == 0) {
        scroll(ui, key[3] == 'D' ? 8 : -8);
    } else if (strcmp(key, "<Down>") == 0 || strcmp(key, "<Up>") == 0) {
        scroll(ui, key[1] == 'D' ? 1 : -1);
    } else {
        return false;
    }
    return true;
}

static void send_choice(struct ui *ui, const char *key)
{
    if (is_legible(ui)) {
        answer(ui, FORM_CHOICE, key);
    } else {
        ui_show_message(ui, SEV_WARN, "nothing was done: the window is too small for this form");
    }
}

/* Pass a control key to the form's owner; false for other keys. */
static bool handle_control_key(struct ui *ui, const char *key)
{
    static const struct {
        const char *key;
        char answer[2];
        bool resets_scroll; /* replaces the lines, so scroll to the top */
    } keys[] = {{"<Ctrl-y>", {FORM_KEY_COPY}, false},
                {"<Ctrl-n>", {FORM_KEY_NAMES}, false},
                {"<Ctrl-o>", {FORM_KEY_OTHERS}, false},
                {"<Ctrl-g>", {FORM_KEY_CHECKS}, true},
                {"<Ctrl-r>", {FORM_KEY_STEPS}, true}};

    for (size_t i = 0; i < ARRAY_COUNT(keys); i++) {
        if (strcmp(key, keys[i].key) == 0) {
            if (keys[i].resets_scroll) {
                ui->form_view.scroll = 0;
                ui->form_view.has_scrolled = false;
            }
            answer(ui, FORM_CHOICE, keys[i].answer);
            return true;
        }
    }
    return false;
}

void form_key(struct ui *ui, const char *key)
{
    struct form_view *view = &ui->form_view;
    char text[32];

    text_of(key, text, sizeof(text));
    if (strcmp(key, "<Esc>") == 0 || strcmp(key, "<Ctrl-c>") == 0) {
        answer(ui, FORM_CANCEL, "");
    } else if (handle_control_key(ui, key) || is_pasted(ui, key)) {
        return;
    } else if (strcmp(key, "<Enter>") == 0) {
        press_button(ui);
    } else if (strcmp(key, "<Ctrl-l>") == 0) {
        ui_act(ui, ACTION_REDRAW, "");
    } else if (strcmp(key, "<Backspace>") == 0 || strcmp(key, "<Ctrl-w>") == 0) {
        delete_last(view->typed, key[1] == 'C');
    } else if (strcmp(key, "<Ctrl-u>") == 0) {
        view->typed[0] = '\0';
    } else if (is_choice(&ui->form, key)) {
        send_choice(ui, key);
    } else if (!handle_move_key(ui, key) && text[0] != '\0') {
        if (ui->form.label[0] != '\0') {
            insert(ui, text);
        } else {
            ui_show_message(ui, SEV_INFO, "a form is open: ESC closes it");
        }
    }
}
