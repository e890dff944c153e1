/*
 * saved.c - saves and loads the view state as JSON, so a recording can reproduce the screen.
 *
 * How:   ui_save() and the table `fields` name each member; false, 0 and "" are omitted. Glyphs,
 *        keys and commands are saved only as a hash, to detect a mismatch.
 * Rules: every member of struct ui that drawing reads must be in both; test_saved.c compares
 *        frames.
 * See:   include/farshore/ui/saved.h
 */
#include "farshore/ui/saved.h"

#include <stddef.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_out.h"

#include "ui/widgets/list_page.h"
#include "ui_impl.h"

#define SIDE_MOST 2000 /* limits on the screen size in an untrusted file */
#define CELLS_MOST 400000

static const char *const prompt_words[] = {
    [PROMPT_NONE] = "none",   [PROMPT_COMMAND] = "command",   [PROMPT_FILTER] = "filter",
    [PROMPT_GO_TO] = "go-to", [PROMPT_DIFFER] = "difference", [PROMPT_FIND] = "find",
    [PROMPT_MARK] = "mark",
};

static_assert(ARRAY_COUNT(prompt_words) == UI_PROMPTS, "a word is missing");

/* ---- theme, keymap and commands: saved by name and hash ---- */

static uint64_t hash_assets(const struct ui *ui)
{
    uint64_t hash = HASH_SEED;

    for (size_t i = 0; i < GLYPHS; i++) {
        hash = hash_text(hash_text(hash, ui->theme.glyphs[i][0]), ui->theme.glyphs[i][1]);
    }
    for (size_t i = 0; i < ui->keymap.count; i++) {
        const struct key_binding *binding = &ui->keymap.bindings[i];
        hash = hash_u64(hash_u64(hash, binding->table), binding->action);
        hash = hash_text(hash, binding->key);
    }
    for (size_t i = 0; i < ui->command_count; i++) {
        hash = hash_text(hash_text(hash, ui->commands[i].name), ui->commands[i].help);
    }
    return hash_finish(hash);
}

const char *ui_saved_theme(const struct ui *ui)
{
    return ui->origin.theme;
}

const char *ui_saved_keymap(const struct ui *ui)
{
    return ui->origin.keymap;
}

const char *ui_saved_gap(const struct ui *ui)
{
    const char *not_recorded = page_by_id(ui->state.page)->not_recorded;

    return ui->origin.is_replay   ? "the operator was looking back in time"
           : not_recorded != NULL ? not_recorded
           : ui->origin.given != hash_assets(ui)
               ? "recorded with different glyphs, keys or commands"
               : NULL;
}

/* ---- writing ---- */

static void put_flag(struct json_out *out, const char *key, bool flag)
{
    if (flag) {
        json_bool(out, key, true);
    }
}

/* Selections are saved by identity, not position: {"mirrors":["APP","EVENTS_MIRROR"]}. */
static void put_selected(struct json_out *out, const struct ui_state *state)
{
    json_open(out, "selected", '{');
    for (enum ui_panel panel = 0; panel < UI_PANELS; panel++) {
        if (state->selected[panel].is_set) {
            json_open(out, panel_by_id(panel)->name, '[');
            json_text(out, NULL, state->selected[panel].group);
            json_text(out, NULL, state->selected[panel].name);
            json_close(out, ']');
        }
    }
    json_close(out, '}');
}

/* The pages whose filter or sort order is not the default: {"raft":{"sort":"name"}}. */
static void put_lists(struct json_out *out, const struct ui_state *state)
{
    json_open(out, "lists", '{');
    for (enum ui_page page = 0; page < UI_PAGES; page++) {
        const struct ui_list *list = &state->lists[page];
        if (list->filter[0] != '\0' || list->sort != 0) {
            json_open(out, page_by_id(page)->name, '{');
            json_text_if_any(out, "filter", list->filter);
            json_text_if_any(out, "sort", list_sort_name(page, list->sort));
            json_close(out, '}');
        }
    }
    json_close(out, '}');
    if (state->scope.is_set) {
        json_open(out, "scope", '{');
        json_text(out, "from", page_by_id(state->scope.from)->name);
        json_text(out, "account", state->scope.account);
        json_text(out, "stream", state->scope.stream);
        json_close(out, '}');
    }
}

/* Only their keys, which are short, because the state is written again after each key press. */
static void put_marks(struct json_out *out, const struct stream_marks *marks)
{
    if (marks->count > 0) {
        json_open(out, "marks", '[');
        for (size_t i = 0; i < marks->count; i++) {
            json_uint(out, NULL, marks->rows[i].key);
        }
        json_close(out, ']');
    }
}

/* The keys of its lines are one letter long, because an open form is written each second. */
static void put_form(struct json_out *out, const struct ui_form *form, const struct form_view *view)
{
    json_open(out, "form", '{');
    json_int(out, "left", form->left_ns);
    json_int(out, "scroll", view->scroll);
    json_bool(out, "on_act", view->has_act_focus);
    if (form->pinned > 0 || form->follow > 0) {
        json_uint(out, "pinned", form->pinned);
        json_uint(out, "follow", view->has_scrolled ? 0 : form->follow);
    }
    if (form->footer > 0) {
        json_uint(out, "footer", form->footer);
    }
    json_text_if_any(out, "typed", view->typed);
    json_text_if_any(out, "title", form->title);
    json_text_if_any(out, "label", form->label);
    json_text_if_any(out, "wanted", form->wanted);
    json_text_if_any(out, "cancel", form->cancel);
    json_text_if_any(out, "act", form->act);
    json_text_if_any(out, "locked", form->locked);
    json_text_if_any(out, "keys", form->keys);
    json_open(out, "choices", '[');
    for (size_t i = 0; i < form->choice_count; i++) {
        char text[sizeof(form->choices[0].text) + 1] = {form->choices[i].key, '\0'};
        json_text(out, NULL, strcat(text, form->choices[i].text));
    }
    json_close(out, ']');
    json_open(out, "lines", '[');
    for (size_t i = 0; i < form->line_count; i++) {
        const struct ui_form_line *line = &form->lines[i];
        json_open(out, NULL, '{');
        json_int(out, "s", line->severity);
        json_int(out, "a", line->age_ns);
        json_text_if_any(out, "m", line->mark);
        json_text_if_any(out, "n", line->name);
        json_text_if_any(out, "h", line->title);
        json_text_if_any(out, "t", line->text);
        put_flag(out, "b", line->is_minor);
        put_flag(out, "p", line->is_optional);
        if (line->total > 0) {
            json_uint(out, "d", line->done);
            json_uint(out, "o", line->total);
        }
        json_close(out, '}');
    }
    json_close(out, ']');
    json_close(out, '}');
}

void ui_save(const struct ui *ui, struct strbuf *out)
{
    const struct ui_state *state = &ui->state;
    struct json_out json = json_out_object(out);

    json_int(&json, "cols", ui->cols);
    json_int(&json, "rows", ui->rows);
    put_flag(&json, "ascii", ui->grid.is_ascii);
    put_flag(&json, "wall", ui->is_wall);
    json_text_if_any(&json, "mode", ui->mode);
    json_text_if_any(&json, "on_call", ui->on_call);
    put_flag(&json, "writable", ui->top.is_writable);
    json_text(&json, "page", page_by_id(state->page)->name);
    json_text(&json, "focus", panel_by_id(state->focus)->name);
    put_flag(&json, "zoomed", state->is_zoomed);
    put_flag(&json, "unfolded", state->is_unfolded);
    put_flag(&json, "log_unfolded", state->is_log_unfolded);
    json_text(&json, "sort", sort_name(state->sort));
    json_text_if_any(&json, "filter", state->filter);
    put_lists(&json, state);
    put_marks(&json, &ui->marks);
    if (state->chart_span != SPAN_MINUTE) {
        json_text(&json, "span", chart_span_name(state->chart_span));
    }
    put_flag(&json, "detail", state->has_detail);
    if (state->scroll != 0) {
        json_int(&json, "scroll", state->scroll);
    }
    json_text(&json, "prompt", prompt_words[state->prompt.kind]);
    json_text_if_any(&json, "typed", state->prompt.text);
    json_text(&json, "severity", name_of(&names_severity, state->flash_severity));
    json_text_if_any(&json, "flash", state->flash);
    put_flag(&json, "raised", state->is_flash_raised && state->flash[0] != '\0');
    if (state->prompt.kind != PROMPT_NONE) {
        json_uint(&json, "cursor", state->prompt.cursor);
    }
    put_selected(&json, state);
    json_uint(&json, "commands", ui->command_count);
    json_text_if_any(&json, "theme", ui->theme.name);
    json_text_if_any(&json, "keymap", ui->keymap.name);
    json_uint(&json, "given", hash_assets(ui));
    put_flag(&json, "past", ui->is_replay);
    if (ui->has_form) {
        put_form(&json, &ui->form, &ui->form_view);
    }
    json_close(&json, '}');
}

/* ---- reading a form: a value of the wrong type or out of range keeps its default ---- */

static void read_choice(struct json_reader *in, void *target)
{
    struct ui_form *form = target;
    char text[sizeof(form->choices[0].text) + 1];

    if (json_read_text(in, text, sizeof(text)) && text[0] != '\0' &&
        form->choice_count < FORM_CHOICES) {
        struct ui_form_choice *choice = &form->choices[form->choice_count++];
        choice->key = text[0];
        text_copy(choice->text, sizeof(choice->text), text + 1);
    }
}

static void read_line(struct json_reader *in, void *target)
{
    struct row {
        struct ui_form_line line;
        int64_t severity;
    } row = {.line.age_ns = -1, .severity = SEV_INFO};
    static const struct json_field line_fields[] = {
        {"s", JSON_AS_I64(struct row, severity)},
        {"a", JSON_AS_I64(struct row, line.age_ns)},
        {"m", JSON_AS_TEXT(struct row, line.mark)},
        {"n", JSON_AS_TEXT(struct row, line.name)},
        {"t", JSON_AS_TEXT(struct row, line.text)},
        {"h", JSON_AS_TEXT(struct row, line.title)},
        {"b", JSON_AS_BOOL(struct row, line.is_minor)},
        {"d", JSON_AS_U64(struct row, line.done)},
        {"o", JSON_AS_U64(struct row, line.total)},
        {"p", JSON_AS_BOOL(struct row, line.is_optional)},
        {0},
    };
    struct ui_form *form = target;

    if (json_read_object(in, line_fields, &row) && form->line_count < FORM_LINES) {
        bool is_known = row.severity >= SEV_OK && row.severity <= SEV_CRIT;
        row.line.severity = is_known ? (enum severity)row.severity : SEV_UNKNOWN;
        form->lines[form->line_count++] = row.line;
    }
}

static const struct json_field form_fields[] = {
    {"left", JSON_AS_I64(struct ui, form.left_ns)},
    {"on_act", JSON_AS_BOOL(struct ui, form_view.has_act_focus)},
    {"typed", JSON_AS_TEXT(struct ui, form_view.typed)},
    {"title", JSON_AS_TEXT(struct ui, form.title)},
    {"label", JSON_AS_TEXT(struct ui, form.label)},
    {"wanted", JSON_AS_TEXT(struct ui, form.wanted)},
    {"cancel", JSON_AS_TEXT(struct ui, form.cancel)},
    {"act", JSON_AS_TEXT(struct ui, form.act)},
    {"locked", JSON_AS_TEXT(struct ui, form.locked)},
    {"keys", JSON_AS_TEXT(struct ui, form.keys)},
    {"choices", JSON_AS_EACH(read_choice), JSON_IN(struct ui, form)},
    {"lines", JSON_AS_EACH(read_line), JSON_IN(struct ui, form)},
    {0},
};

static size_t number_below(struct json_span object, const char *key, size_t limit)
{
    uint64_t number = json_u64(object, key);

    return number < limit ? (size_t)number : 0;
}

static void read_form(struct json_reader *in, void *target)
{
    struct ui *ui = target;
    struct json_span form = json_read_span(in);

    memset(&ui->form, 0, sizeof(ui->form));
    ui->form.left_ns = -1;
    ui->form.pinned = number_below(form, "pinned", FORM_LINES + 1);
    ui->form.follow = number_below(form, "follow", FORM_LINES + 1);
    ui->form_view = (struct form_view){.scroll = (int)number_below(form, "scroll", 100000)};
    ui->has_form = json_decode(form, form_fields, ui);
    ui->form.footer = number_below(form, "footer", ui->form.line_count + 1);
    in->has_failed = in->has_failed || !ui->has_form;
}

/* ---- reading the rest: a bad value fails the whole state ---- */

/* A number up to `most`; after a failure, 0. */
static uint64_t read_up_to(struct json_reader *in, uint64_t most)
{
    uint64_t number = 0;

    if (!json_read_u64(in, &number) || number > most) {
        in->has_failed = true;
        return 0;
    }
    return number;
}

static void read_int(struct json_reader *in, void *target)
{
    int number = (int)read_up_to(in, INT32_MAX / 2);

    if (!in->has_failed) {
        *(int *)target = number;
    }
}

static void read_cursor(struct json_reader *in, void *target)
{
    ((struct ui *)target)->state.prompt.cursor = (size_t)read_up_to(in, UI_LINE_BYTES - 1);
}

static void read_commands(struct json_reader *in, void *target)
{
    struct ui *ui = target;
    uint64_t count = read_up_to(in, UINT64_MAX);

    ui->command_count = count < ui->command_most ? (size_t)count : ui->command_most;
}

/* The value of an enumeration whose name is the next string. */
#define READ_ENUM(function, type, count, name)                                                     \
    static void function(struct json_reader *in, void *target)                                     \
    {                                                                                              \
        struct json_span text = json_read_span(in);                                                \
        enum type value = 0;                                                                       \
        while (value < (count) && !json_is_text(text, "", (name))) {                               \
            value++;                                                                               \
        }                                                                                          \
        *(enum type *)target = value < (count) ? value : *(enum type *)target;                     \
        in->has_failed = in->has_failed || value == (count);                                       \
    }
READ_ENUM(read_page, ui_page, UI_PAGES, page_by_id(value)->name)
READ_ENUM(read_focus, ui_panel, UI_PANELS, panel_by_id(value)->name)
READ_ENUM(read_sort, ui_sort, UI_SORTS, sort_name(value))
READ_ENUM(read_span, ui_chart_span, UI_CHART_SPANS, chart_span_name(value))
READ_ENUM(read_prompt, ui_prompt_kind, UI_PROMPTS, prompt_words[value])
READ_ENUM(read_severity, severity, names_severity.count, name_of(&names_severity, value))

/* Unknown panels are ignored, because a newer version may have written them. */
static void read_selected(struct json_reader *in, void *target)
{
    struct json_span all = json_read_span(in);
    bool is_good = json_type(all, "") == JSON_OBJECT;

    for (enum ui_panel panel = 0; panel < UI_PANELS && is_good; panel++) {
        struct ui_identity *row = &((struct ui *)target)->state.selected[panel];
        struct json_span value = json_member(all, panel_by_id(panel)->name);
        struct json_list pair = json_list(value, "");
        size_t count = 0;
        while (json_list_string(&pair)) {
            (void)json_get_text(pair.item, "", count++ == 0 ? row->group : row->name,
                                UI_NAME_BYTES);
        }
        row->is_set = count == 2;
        is_good = row->is_set || value.text == NULL;
    }
    in->has_failed = in->has_failed || !is_good;
}

/* Unknown pages and sort orders are ignored, because a newer version may have written them. */
static void read_lists(struct json_reader *in, void *target)
{
    struct ui_list *lists = ((struct ui *)target)->state.lists;
    struct json_span all = json_read_span(in);

    in->has_failed = in->has_failed || json_type(all, "") != JSON_OBJECT;
    for (enum ui_page page = PAGE_MAIN + 1; page < UI_PAGES && !in->has_failed; page++) {
        struct json_span list = json_member(all, page_by_id(page)->name);
        char sort[32] = "";
        (void)json_get_text(list, "filter", lists[page].filter, sizeof(lists[page].filter));
        (void)json_get_text(list, "sort", sort, sizeof(sort));
        (void)list_sort_find(page, sort, &lists[page].sort);
    }
}

static void read_mark(struct json_reader *in, void *target)
{
    uint64_t key = read_up_to(in, UINT64_MAX);

    in->has_failed = in->has_failed || !marks_set_key(target, key);
}

static const struct json_field scope_fields[] = {
    {"from", JSON_AS_CALL(read_page), JSON_IN(struct ui_scope, from)},
    {"account", JSON_AS_TEXT(struct ui_scope, account)},
    {"stream", JSON_AS_TEXT(struct ui_scope, stream), JSON_SEEN(struct ui_scope, is_set)},
    {0},
};

static const struct json_field fields[] = {
    {"cols", JSON_AS_CALL(read_int), JSON_IN(struct ui, cols)},
    {"rows", JSON_AS_CALL(read_int), JSON_IN(struct ui, rows)},
    {"ascii", JSON_AS_BOOL(struct ui, grid.is_ascii)},
    {"wall", JSON_AS_BOOL(struct ui, is_wall)},
    {"mode", JSON_AS_TEXT(struct ui, mode)},
    {"on_call", JSON_AS_TEXT(struct ui, on_call)},
    {"writable", JSON_AS_BOOL(struct ui, top.is_writable)},
    {"page", JSON_AS_CALL(read_page), JSON_IN(struct ui, state.page)},
    {"focus", JSON_AS_CALL(read_focus), JSON_IN(struct ui, state.focus)},
    {"zoomed", JSON_AS_BOOL(struct ui, state.is_zoomed)},
    {"unfolded", JSON_AS_BOOL(struct ui, state.is_unfolded)},
    {"log_unfolded", JSON_AS_BOOL(struct ui, state.is_log_unfolded)},
    {"sort", JSON_AS_CALL(read_sort), JSON_IN(struct ui, state.sort)},
    {"filter", JSON_AS_TEXT(struct ui, state.filter)},
    {"lists", JSON_AS_CALL(read_lists)},
    {"scope", JSON_AS_OBJECT(scope_fields), JSON_IN(struct ui, state.scope)},
    {"marks", JSON_AS_EACH(read_mark), JSON_IN(struct ui, marks)},
    {"span", JSON_AS_CALL(read_span), JSON_IN(struct ui, state.chart_span)},
    {"detail", JSON_AS_BOOL(struct ui, state.has_detail)},
    {"scroll", JSON_AS_CALL(read_int), JSON_IN(struct ui, state.scroll)},
    {"prompt", JSON_AS_CALL(read_prompt), JSON_IN(struct ui, state.prompt.kind)},
    {"typed", JSON_AS_TEXT(struct ui, state.prompt.text)},
    {"severity", JSON_AS_CALL(read_severity), JSON_IN(struct ui, state.flash_severity)},
    {"flash", JSON_AS_TEXT(struct ui, state.flash)},
    {"raised", JSON_AS_BOOL(struct ui, state.is_flash_raised)},
    {"cursor", JSON_AS_CALL(read_cursor)},
    {"selected", JSON_AS_CALL(read_selected)},
    {"commands", JSON_AS_CALL(read_commands)},
    {"theme", JSON_AS_TEXT(struct ui, origin.theme)},
    {"keymap", JSON_AS_TEXT(struct ui, origin.keymap)},
    {"given", JSON_AS_U64(struct ui, origin.given)},
    {"past", JSON_AS_BOOL(struct ui, origin.is_replay)},
    {"form", JSON_AS_CALL(read_form)},
    {0},
};

/* Move the cursor to a character boundary inside the text. */
static void clamp_cursor(struct ui_prompt *prompt)
{
    prompt->count = strlen(prompt->text);
    if (prompt->cursor > prompt->count) {
        prompt->cursor = prompt->count;
    }
    while (prompt->cursor > 0 && ((unsigned char)prompt->text[prompt->cursor] & 0xc0) == 0x80) {
        prompt->cursor--;
    }
}

/* A state without "lists" has a single filter, which applied to the open page too. */
static void share_old_filter(struct ui_state *state, const char *text)
{
    if (text != NULL && state->page != PAGE_MAIN && page_list(state->page) != UI_PANELS &&
        !json_has(json_span_text(text), "lists")) {
        text_copy(state->lists[state->page].filter, UI_LINE_BYTES, state->filter);
    }
}

static void reset_state(struct ui *ui)
{
    memset(&ui->state, 0, sizeof(ui->state));
    marks_clear(&ui->marks);
    ui->state.focus = PANEL_MIRRORS;
    ui->grid.is_ascii = ui->is_wall = ui->top.is_writable = ui->has_form = false;
    ui->mode[0] = ui->on_call[0] = '\0';
    ui->top.mode = ui->mode;
    ui->top.on_call = ui->on_call;
    ui->origin = (struct ui_origin){.theme = "default", .keymap = "default"};
}

enum fs_status ui_load(struct ui *ui, const char *state, struct err *err)
{
    reset_state(ui);
    bool is_good = state == NULL || json_decode_strict(json_span_text(state), fields, ui);
    clamp_cursor(&ui->state.prompt);
    share_old_filter(&ui->state, state);
    bool is_size = ui->cols >= 1 && ui->rows >= 1 && ui->cols <= SIDE_MOST &&
                   ui->rows <= SIDE_MOST && ui->cols * ui->rows <= CELLS_MOST;
    int cols = is_size ? ui->cols : 80;
    int rows = is_size ? ui->rows : 24;
    ui_resize(ui, cols, rows);
    if (ui->cols != cols || ui->rows != rows) {
        return err_set(err, ST_NO_MEMORY, "cannot create a %dx%d screen: out of memory", cols,
                       rows);
    }
    return is_good && is_size ? ST_OK
                              : err_set(err, ST_INVALID, "the recorded screen state is invalid");
}
