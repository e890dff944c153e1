/*
 * ui_keys.c - what keys and `:` commands do.
 *
 * How:   a key is looked up in the table of what is open. Its action changes struct ui_state or
 *        sends a request to the app.
 * Rules: a paste never acts as keys. A danger key only requests a form. In replay the `replay`
 *        table has priority on every page, so the key that returns to live always works.
 * See:   tests/unit/ui/screen/test_sizes.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/suggest.h"
#include "farshore/base/text.h"
#include "farshore/core/util/stream_ref.h"

#include "farshore/core/advice/view_outage.h"
#include "farshore/core/health/view_alarms.h"
#include "ui/widgets/top.h"
#include "ui_impl.h"

enum keymap_table ui_key_table(const struct ui *ui)
{
    const struct ui_state *state = &ui->state;
    bool is_replay_open = ui->is_replay && ui->replay.list != NULL;

    return state->prompt.kind != PROMPT_NONE ? KEYS_PROMPT
           : is_replay_open                  ? KEYS_PAGE
           : state->has_detail               ? KEYS_POPUP
           : state->page != PAGE_MAIN        ? KEYS_PAGE
                                             : KEYS_MAIN;
}

enum action ui_key_action(const struct ui *ui, const char *key)
{
    enum keymap_table table = ui_key_table(ui);
    enum action usual = keymap_lookup(&ui->keymap, table, key);
    enum action action = ACTION_NONE;

    /* Keymaps from before the chapters may use the digits, and keep them. */
    if (ui->is_replay && table != KEYS_PROMPT &&
        keymap_binds(&ui->keymap, KEYS_REPLAY, key, &action) &&
        (action != ACTION_CHAPTER || usual == ACTION_NONE)) {
        return action;
    }
    return usual;
}

/* The focus never stays on a panel that only its page shows. */
void ui_set_page(struct ui_state *state, enum ui_page page)
{
    if (state->scope.is_set) { /* its filter was meant for one stream's consumers */
        state->scope = (struct ui_scope){.is_set = false};
        state->lists[PAGE_CONSUMERS].filter[0] = '\0';
    }
    state->page = page;
    if (page != PAGE_MAIN && page_by_id(page)->draw == NULL) {
        state->focus = page_by_id(page)->panel;
    } else if (panel_by_id(state->focus)->want == NULL) {
        state->focus = PANEL_FIRST_FOCUS;
        state->has_detail = false;
    }
}

void ui_show_page(struct ui *ui, enum ui_page page)
{
    ui_set_page(&ui->state, page);
    ui->state.has_detail = false;
    ui->state.scroll = 0;
    /* An application that was selected earlier may be back by now, far below those that are missing. */
    if (page == PAGE_APPLICATIONS) {
        ui->state.selected[page_list(page)].is_set = false;
    }
}

static void toggle_page(struct ui *ui, enum ui_page page)
{
    ui_show_page(ui, ui->state.page == page && !ui->state.scope.is_set ? PAGE_MAIN : page);
}

static void go_back(struct ui *ui)
{
    struct ui_state *state = &ui->state;

    if (ui_replay_close(ui)) {
        return;
    }
    if (state->has_detail) {
        state->has_detail = false;
        state->scroll = 0;
    } else if (state->page != PAGE_MAIN && state_filter(state)[0] != '\0') {
        list_set_filter(ui, "");
    } else if (state->page != PAGE_MAIN) {
        ui_show_page(ui, state->scope.is_set ? state->scope.from : PAGE_MAIN);
    } else if (state->is_zoomed) {
        state->is_zoomed = false;
    } else if (state->filter[0] != '\0') {
        state->filter[0] = '\0';
    } else if (state->is_unfolded) {
        state->is_unfolded = false;
    } else if (ui_replay_leave(ui)) {
        return;
    } else if (ui->marks.count > 0) {
        list_unmark(ui);
    } else {
        state->selected[state->focus].is_set = false;
    }
}

/* The next panel that is on the screen. */
static void move_focus(struct ui *ui, int step)
{
    int panel = (int)ui->state.focus;

    for (int i = 0; i < UI_PANELS; i++) {
        panel = (panel + step + UI_PANELS) % UI_PANELS;
        if (ui->state.is_zoomed ? panel_by_id((enum ui_panel)panel)->want != NULL
                                : ui->layout.panels[panel].rows > 0) {
            ui->state.focus = (enum ui_panel)panel;
            return;
        }
    }
}

static bool is_scrolled(const struct ui *ui)
{
    const struct ui_state *state = &ui->state;

    return state->has_detail || page_by_id(state->page)->draw != NULL;
}

static void scroll_by(struct ui *ui, int rows)
{
    struct screen screen = ui_screen(ui, ui->model);
    int most = screen_max_scroll(&screen);
    int scroll = ui->state.scroll;

    scroll = rows > most - scroll ? most : scroll + rows;
    ui->state.scroll = scroll < 0 ? 0 : scroll;
}

void ui_select_row(struct ui *ui, const struct screen *screen, size_t row, size_t count)
{
    enum ui_panel focus = ui->state.focus;
    const struct panel *panel = panel_by_id(focus);

    panel->identify(screen, row, &ui->state.selected[focus]);
    if (panel->on_select != NULL) {
        panel->on_select(&ui->state, row, count, ui->layout.panels[focus].rows);
    }
}

/* Move the selection of the focused panel. It is stored as an identity, not a position. */
static void select_by(struct ui *ui, long step)
{
    enum ui_panel focus = ui->state.focus;
    const struct panel *panel = panel_by_id(focus);
    struct screen screen = ui_screen(ui, ui->model);
    size_t count = panel->count == NULL ? 0 : panel->count(&screen);
    long row = (long)selected_row(&screen, focus);

    if (panel->no_rows_hint != NULL) {
        ui_show_message(ui, SEV_INFO, panel->no_rows_hint);
        return;
    }
    if (count == 0) {
        return;
    }
    if (row >= (long)count) {
        row = 0; /* the selected row is gone */
    } else {
        row += step;
    }
    row = row < 0 ? 0 : row >= (long)count ? (long)count - 1 : row;
    ui_select_row(ui, &screen, (size_t)row, count);
}

static void move(struct ui *ui, enum action action)
{
    int page = ui->layout.body.rows > 2 ? ui->layout.body.rows - 2 : 1;
    int panel_rows = ui->layout.panels[ui->state.focus].rows - 3;
    long rows = 0;

    if (!is_scrolled(ui) && panel_rows > 0 && ui->state.page == PAGE_MAIN) {
        page = panel_rows;
    }
    rows = action == ACTION_ROW_UP      ? -1
           : action == ACTION_ROW_DOWN  ? 1
           : action == ACTION_PAGE_UP   ? -page
           : action == ACTION_PAGE_DOWN ? page
           : action == ACTION_FIRST     ? -1000000
                                        : 1000000;
    if (is_scrolled(ui)) {
        scroll_by(ui, (int)rows);
    } else {
        select_by(ui, rows);
    }
}

static void open_detail(struct ui *ui, bool is_enter)
{
    enum ui_panel focus = ui->state.focus;
    const struct panel *panel = panel_by_id(focus);
    struct screen screen = ui_screen(ui, ui->model);
    struct ui_identity *selected = &ui->state.selected[focus];

    if (page_by_id(ui->state.page)->draw != NULL && !is_enter) {
        ui_show_message(ui, SEV_INFO, "no details: this page has no rows");
    } else if (panel->detail == NULL) {
        toggle_page(ui, panel->page);
    } else if (panel->count(&screen) == 0 && !selected->is_set) {
        ui_show_message(ui, SEV_INFO, "no details: this panel has no rows");
    } else {
        if (!selected->is_set) {
            panel->identify(&screen, 0, selected);
        }
        ui->state.has_detail = true;
        ui->state.scroll = 0;
    }
}

static void set_chart_span(struct ui *ui, const char *words)
{
    enum ui_chart_span span = (enum ui_chart_span)((ui->state.chart_span + 1) % UI_CHART_SPANS);
    char text[64];

    if (words[0] != '\0') {
        span = SPAN_MINUTE;
        while (span < UI_CHART_SPANS && strcmp(chart_span_name(span), words) != 0) {
            span++;
        }
    }
    if (span == UI_CHART_SPANS) {
        ui_show_message(ui, SEV_WARN, "the charts can show 1m, 10m or 1h");
        return;
    }
    ui->state.chart_span = span;
    (void)snprintf(text, sizeof(text), "the charts show the last %s", chart_span_name(span));
    ui_show_message(ui, SEV_INFO, text);
}

/* Append a row without trailing spaces, and a line break. */
static void put_row(const struct grid *grid, int y, bool is_marked_only, struct strbuf *out)
{
    size_t start = out->length;
    bool is_marked = false;

    for (int x = 0; x < grid->cols; x++) {
        const struct cell *cell = grid_cell(grid, x, y);
        if (!is_marked_only || cell->marks != 0) {
            strbuf_put(out, cell->text);
            is_marked = true;
        }
    }
    while (out->length > start && out->text[out->length - 1] == ' ') {
        out->text[--out->length] = '\0';
    }
    if (is_marked) {
        strbuf_put_char(out, '\n');
    }
}

bool ui_send_to_clipboard(struct ui *ui, const char *text)
{
    struct err err = {.status = ST_OK};

    if (ui->term == NULL) {
        ui_show_message(ui, SEV_WARN, "cannot copy: there is no terminal");
        return false;
    }
    if (term_yank(ui->term, text, &err) != ST_OK) {
        ui_show_message(ui, SEV_WARN, err.text);
        return false;
    }
    return true;
}

void ui_copy(struct ui *ui, const char *text)
{
    char message[64];

    if (ui_send_to_clipboard(ui, text)) {
        (void)snprintf(message, sizeof(message), "%zu bytes sent to the terminal's clipboard",
                       strlen(text));
        ui_show_message(ui, SEV_INFO, message);
    }
}

/* Copy the headline, and either the selected row or all that is below it. */
static void copy_screen(struct ui *ui, bool is_whole)
{
    TEXT_BUF_IN(text, ui->alloc);
    put_row(&ui->grid, ui->layout.verdict_row, false, &text);
    for (int y = ui->layout.top_rows; y < ui->grid.rows - 1; y++) {
        put_row(&ui->grid, y, !is_whole, &text);
    }
    ui_copy(ui, text.text);
}

/* `:yank screen` copies the screen's text even where the key copies a name. */
static void yank(struct ui *ui, const char *words)
{
    if (strcmp(words, "screen") == 0) {
        copy_screen(ui, true);
    } else if (!list_copy_name(ui)) {
        copy_screen(ui, ui->state.has_detail || ui->state.page != PAGE_MAIN);
    }
}

/* False unless the action is one that lists have. */
static bool act_on_list(struct ui *ui, enum action action, const char *words)
{
    if (action == ACTION_FILTER) {
        list_filter(ui, words);
    } else if (action == ACTION_SORT) {
        list_sort(ui, words);
    } else if (action == ACTION_DETAIL) {
        if (!ui_replay_choose(ui) && !list_open_consumers(ui)) {
            open_detail(ui, true);
        }
    } else if (action == ACTION_DESCRIBE) {
        open_detail(ui, false);
    } else if (action == ACTION_YANK) {
        yank(ui, words);
    } else if (action == ACTION_YANK_COMMAND) {
        list_copy_command(ui);
    } else if (action == ACTION_MARK_ROW) {
        list_mark_row(ui);
    } else if (action == ACTION_MARK_ALL) {
        list_mark_all(ui);
    } else {
        return false;
    }
    return true;
}

static void act_view(struct ui *ui, enum action action, const char *words)
{
    struct ui_state *state = &ui->state;

    if (act_on_list(ui, action, words)) {
        return;
    }
    if (page_of_action(action) != PAGE_MAIN) {
        toggle_page(ui, page_of_action(action));
    } else if (action == ACTION_COMMAND) {
        prompt_open(ui, PROMPT_COMMAND);
    } else if (action == ACTION_BACK) {
        go_back(ui);
    } else if (action == ACTION_ZOOM) {
        ui_set_page(state, PAGE_MAIN);
        state->is_zoomed = !state->is_zoomed;
    } else if (action == ACTION_UNFOLD && state->page == PAGE_LOG) {
        state->is_log_unfolded = !state->is_log_unfolded;
    } else if (action == ACTION_UNFOLD && state->page == PAGE_MAIN) {
        state->is_unfolded = !state->is_unfolded;
    } else if (action == ACTION_CHART_SPAN) {
        set_chart_span(ui, words);
    } else if (action == ACTION_REDRAW && ui->term != NULL) {
        term_invalidate(ui->term);
        ui->is_presented = false;
    } else if (action == ACTION_SUSPEND) {
        ui_suspend(ui);
    } else if (action == ACTION_QUIT && ui->requests.quit != NULL) {
        ui->requests.quit(ui->requests.context);
    }
}

static void open_danger(struct ui *ui, enum action action, const char *words)
{
    char text[UI_LINE_BYTES];

    if (ui->is_replay) {
        ui_replay_refuse(ui, action);
    } else if (ui->requests.danger != NULL) {
        ui->requests.danger(ui->requests.context, action, words);
    } else {
        (void)snprintf(text, sizeof(text), "%s is not available: this screen is read-only",
                       action_name(action));
        ui_show_message(ui, SEV_WARN, text);
    }
}

/* A verb's arguments follow the marked streams and a line feed, which cannot be typed. */
static void open_for_marks(struct ui *ui, enum action action, const char *words)
{
    TEXT_BUF_IN(all, ui->alloc);
    bool is_whole = marks_put(&ui->marks, &all);
    STRBUF_PUT(&all, "\n", words);
    if (is_whole && !all.has_failed && all.length < ACTION_WORDS_BYTES) {
        open_danger(ui, action, all.text);
    } else {
        ui_show_message(ui, SEV_WARN,
                        "cannot open the form: the list of marked streams is too long");
    }
}

static void put_stream_ref(const char *account, const char *stream, struct strbuf *out)
{
    if (account != NULL) {
        stream_ref_put(out, account);
        strbuf_put_char(out, '/');
    }
    stream_ref_put(out, stream);
}

static void put_step_streams(const struct next_view *step, struct strbuf *out)
{
    put_stream_ref(step->account, step->stream, out);
    for (size_t i = 0; i < NEXT_EMPTIES - 1 && step->more[i].stream != NULL; i++) {
        strbuf_put_char(out, ',');
        put_stream_ref(step->more[i].account, step->more[i].stream, out);
    }
}

/* The arguments of the step's form, as they would be typed after its name. */
static void put_step_words(const struct next_view *step, struct strbuf *out)
{
    if (step->creates_empty) {
        strbuf_put(out, "create-empty ");
        put_step_streams(step, out);
        strbuf_put_char(out, ' ');
    }
    if ((step->has_from || step->kind == NEXT_UNFENCE) && step->region != NULL) {
        STRBUF_PUT(out, "from ", step->region, " ");
    }
    if (step->server != NULL) {
        stream_ref_put(out, step->server);
    }
    if (step->stream != NULL && (!step->creates_empty || step->skips_others)) {
        put_step_streams(step, out);
    }
}

/* Open what the NEXT line advises, or else the run that is in progress. */
static void open_next(struct ui *ui)
{
    struct acting_view acting;
    struct next_view step;

    view_acting(ui->model, &acting);
    view_situation(ui->model, &step, &(struct alarms_view){0}, &(struct outage_view){0});
    enum action action = acting.hides_advice ? ACTION_RUN : top_step_action(&step);
    TEXT_BUF(words);
    put_step_words(&step, &words);
    if (action == ACTION_NONE || words.has_failed) {
        char text[ADVICE_BYTES + 32];
        (void)snprintf(text, sizeof(text), "no form for this step: %s", step.text);
        ui_show_message(ui, SEV_INFO, text);
    } else if (page_of_action(action) != PAGE_MAIN) {
        toggle_page(ui, page_of_action(action));
    } else {
        ui_show_page(ui, PAGE_MAIN);
        open_danger(ui, action, action != ACTION_RUN ? words.text : "");
    }
}

void ui_act(struct ui *ui, enum action action, const char *words)
{
    switch (action_describe(action).class) {
    case ACTION_DANGER:
        if (action == ACTION_NEXT && !ui->is_replay && ui->requests.danger != NULL) {
            open_next(ui); /* NEXT advises on the whole deployment, so it ignores the marks */
        } else if (action >= ACTION_FIRST_VERB && action <= ACTION_NATS_FAILOVER &&
                   ui->marks.count > 0 && !ui->is_replay) {
            open_for_marks(ui, action, words);
        } else {
            open_danger(ui, action, words);
        }
        break;
    case ACTION_MARK:
    case ACTION_TIME:
        ui_replay_act(ui, action, words);
        break;
    case ACTION_VIEW:
        act_view(ui, action, words);
        break;
    case ACTION_MOVE:
        if (ui_replay_move(ui, action)) {
            break;
        }
        if (action == ACTION_PANEL_NEXT || action == ACTION_PANEL_PREV) {
            move_focus(ui, action == ACTION_PANEL_NEXT ? 1 : -1);
        } else {
            move(ui, action);
        }
        break;
    case ACTION_TEXT:
        prompt_act(ui, action);
        break;
    }
}

static void show_unknown_command(struct ui *ui, const char *word)
{
    const char *names[ACTIONS + 64];
    size_t count = 0;
    const char *nearest;
    char text[UI_LINE_BYTES];

    for (size_t i = 0; i < ui->command_count && i < 64; i++) {
        names[count++] = ui->commands[i].name;
    }
    for (int i = ACTION_NONE + 1; i < ACTIONS; i++) {
        names[count++] = action_name((enum action)i);
    }
    nearest = suggest_nearest(word, names, count);
    (void)snprintf(text, sizeof(text), "unknown command \"%.60s\"%s%s%s", word,
                   nearest == NULL ? "" : "; did you mean \"", nearest == NULL ? "" : nearest,
                   nearest == NULL ? "; press ? for a list" : "\"?");
    ui_show_message(ui, SEV_WARN, text);
}

void ui_run_line(struct ui *ui, const struct model *model, const char *line)
{
    char word[UI_LINE_BYTES];
    size_t count;
    enum action action;
    const struct model *outer = ui->model;

    line += strspn(line, " ");
    count = strcspn(line, " ");
    if (count == 0) {
        return;
    }
    count = count < sizeof(word) ? count : sizeof(word) - 1;
    memcpy(word, line, count);
    word[count] = '\0';
    for (size_t i = 0; i < ui->command_count; i++) {
        if (strcmp(ui->commands[i].name, word) == 0) {
            if (ui->requests.command != NULL) {
                ui->requests.command(ui->requests.context, line);
            }
            return;
        }
    }
    action = action_by_name(word);
    if (action == ACTION_NONE || action_describe(action).class == ACTION_TEXT) {
        show_unknown_command(ui, word);
        return;
    }
    ui->model = model;
    ui_act(ui, action, line + count + strspn(line + count, " "));
    if (outer ==
        NULL) { /* inside a key handler keep ui->model: ui_set_replay() may have freed `outer` */
        ui->model = NULL;
    }
}
