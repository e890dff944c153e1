/*
 * list_keys.c - the keys that every list has: filter, sort, open, copy and mark.
 *
 * How:   a list takes part through its descriptors (panel.h). Each has its own filter and sort.
 * Rules: only marks narrow a plan. A filter or a selection never does.
 * See:   tests/unit/ui/screen/test_list_keys.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/views/view_streams.h"

#include "ui/view/nats_command.h"
#include "ui/widgets/list_page.h"
#include "ui_impl.h"

/* ---- filter and sort ---- */

void list_set_filter(struct ui *ui, const char *text)
{
    struct ui_state *state = &ui->state;
    enum ui_panel panel = page_list(state->page);

    text_copy(state->page == PAGE_MAIN ? state->filter : state->lists[state->page].filter,
              UI_LINE_BYTES, text);
    state->scroll = 0;
    if (panel == UI_PANELS || !state->selected[panel].is_set) {
        return;
    }
    /* If the filter hides the selected row, the keys act on the first one that it shows. */
    struct screen screen = ui_screen(ui, ui->model);
    state->selected[panel].is_set =
        selected_row(&screen, panel) < panel_by_id(panel)->count(&screen);
}

void list_filter(struct ui *ui, const char *words)
{
    if (page_by_id(ui->state.page)->filter_hint == NULL) {
        ui_show_message(ui, SEV_INFO, "this page has no list to filter");
        return;
    }
    ui->state.has_detail = false;
    if (words[0] != '\0') {
        list_set_filter(ui, words);
    } else {
        prompt_open(ui, PROMPT_FILTER);
    }
}

static void show_sorts(struct ui *ui, size_t count)
{
    char text[UI_LINE_BYTES] = "sort by";

    for (size_t i = 0; i < count; i++) {
        size_t used = strlen(text);
        (void)snprintf(text + used, sizeof(text) - used, "%s %s",
                       i == 0          ? ""
                       : i + 1 < count ? ","
                                       : " or",
                       list_sort_name(ui->state.page, i));
    }
    ui_show_message(ui, SEV_WARN, text);
}

void list_sort(struct ui *ui, const char *words)
{
    struct ui_state *state = &ui->state;
    size_t count = 0;
    char text[64];

    while (list_sort_name(state->page, count) != NULL) {
        count++;
    }
    if (count == 0) {
        ui_show_message(ui, SEV_INFO, "this page has no list to sort");
        return;
    }
    size_t sort = (state_sort(state) + 1) % count;
    if (words[0] != '\0' && !list_sort_find(state->page, words, &sort)) {
        show_sorts(ui, count);
        return;
    }
    if (state->page == PAGE_MAIN) {
        state->sort = (enum ui_sort)sort;
    } else {
        state->lists[state->page].sort = sort;
    }
    (void)snprintf(text, sizeof(text), "%s sorted by %s",
                   state->page == PAGE_MAIN ? "streams" : "rows",
                   list_sort_name(state->page, sort));
    ui_show_message(ui, SEV_INFO, text);
}

/* ---- the selected row ---- */

/* The panel whose selected row the keys act on; NULL on a page of text. */
static const struct panel *focused(const struct ui *ui)
{
    bool is_replay_cover =
        ui->is_replay && (ui->replay.list != NULL || ui->replay.operator_ui != NULL);

    return is_replay_cover || page_by_id(ui->state.page)->draw != NULL
               ? NULL
               : panel_by_id(ui->state.focus);
}

/* False if the list is empty, its selected row is gone, or its rows have no names. */
static bool read_selected(struct ui *ui, const struct screen *screen, size_t *row,
                          struct row_ref *out)
{
    const struct panel *panel = focused(ui);

    *out = (struct row_ref){.stream = NULL};
    if (panel == NULL || panel->refer == NULL) {
        return false;
    }
    *row = selected_row(screen, ui->state.focus);
    if (*row >= panel->count(screen)) {
        return false;
    }
    panel->refer(screen, *row, out);
    return true;
}

/* ---- from a stream to its consumers ---- */

static bool has_consumers(const struct model *model, const char *account, const char *stream)
{
    struct consumer_view view;

    for (size_t i = 0; i < view_consumers(model); i++) {
        view_consumer(model, i, &view);
        if (text_equal(view.stream, stream) && text_equal(view.account, account)) {
            return true;
        }
    }
    return false;
}

bool list_open_consumers(struct ui *ui)
{
    struct ui_state *state = &ui->state;
    struct screen screen = ui_screen(ui, ui->model);
    struct ui_scope scope = {.is_set = true, .from = state->page};
    struct row_ref ref;
    size_t row;

    if (state->has_detail || !read_selected(ui, &screen, &row, &ref) || ref.stream == NULL) {
        return false;
    }
    /* A row of the main table represents both the origin and its promoted mirror. */
    const char *stream = ref.name;
    if (!has_consumers(ui->model, ref.account, stream)) {
        stream = ref.stream;
        if (state->page != PAGE_MAIN || !has_consumers(ui->model, ref.account, stream)) {
            return false;
        }
    }
    text_copy(scope.account, sizeof(scope.account), ref.account);
    text_copy(scope.stream, sizeof(scope.stream), stream);
    panel_by_id(state->focus)->identify(&screen, row, &state->selected[state->focus]);
    ui_show_page(ui, PAGE_CONSUMERS);
    state->scope = scope;
    state->selected[PANEL_CONSUMERS].is_set = false;
    state->lists[PAGE_CONSUMERS].filter[0] = '\0';
    return true;
}

/* ---- copy ---- */

bool list_copy_name(struct ui *ui)
{
    struct screen screen = ui_screen(ui, ui->model);
    const struct panel *panel = focused(ui);
    char message[UI_LINE_BYTES];
    struct row_ref ref;
    size_t row;

    if (panel == NULL || panel->refer == NULL) {
        return false;
    }
    if (!read_selected(ui, &screen, &row, &ref)) {
        ui_show_message(ui, SEV_INFO, "nothing to copy: no row is selected");
    } else if (ui_send_to_clipboard(ui, ref.name)) {
        (void)snprintf(message, sizeof(message), "copied %.400s", ref.name);
        (void)text_drop_partial(message);
        ui_show_message(ui, SEV_INFO, message);
    }
    return true;
}

/* The model does not know the nats CLI's contexts, so the message names the account to use. */
static void copy_command(struct ui *ui, const char *command, const char *account)
{
    char message[UI_LINE_BYTES];

    if (strncmp(command, "nats server ", strlen("nats server ")) == 0) {
        account = NULL; /* these need the system account, as the nats CLI's help says */
    }
    if (ui_send_to_clipboard(ui, command)) {
        (void)snprintf(message, sizeof(message), "copied%s%.100s: %.380s",
                       account != NULL ? ", for account " : "", account != NULL ? account : "",
                       command);
        (void)text_drop_partial(message);
        ui_show_message(ui, SEV_INFO, message);
    }
}

void list_copy_command(struct ui *ui)
{
    struct screen screen = ui_screen(ui, ui->model);
    struct row_ref ref;
    size_t row;

    if (!read_selected(ui, &screen, &row, &ref)) {
        ui_show_message(ui, SEV_INFO, "no command to copy: select a row of a list first");
        return;
    }
    const struct panel *panel = panel_by_id(ui->state.focus);
    TEXT_BUF_IN(command, ui->alloc);
    if (panel->command != NULL) {
        panel->command(&screen, row, &command);
    } else if (ref.stream != NULL) {
        nats_command(&command, nats_domain_of(ui->model, ref.region), "stream info",
                     TEXT_PARTS(ref.name));
    }
    if (command.has_failed) {
        ui_show_message(ui, SEV_WARN, "cannot copy the command: out of memory");
    } else if (command.length == 0) {
        ui_show_message(ui, SEV_INFO, "there is no command for this row");
    } else {
        copy_command(ui, command.text, ref.account);
    }
}

/* ---- marks ---- */

static void show_marks(struct ui *ui, size_t refused)
{
    size_t count = ui->marks.count;
    char text[UI_LINE_BYTES];

    if (refused > 0) {
        (void)snprintf(text, sizeof(text),
                       "%zu marked, and %zu NOT marked: a form takes no more streams", count,
                       refused);
    } else if (count > 0) {
        (void)snprintf(text, sizeof(text), "%zu marked: a verb's form covers only %s", count,
                       count == 1 ? "that stream" : "those streams");
    } else {
        text_copy(text, sizeof(text), "no marks: a verb's form covers all streams");
    }
    ui_show_message(ui, refused > 0 ? SEV_WARN : SEV_INFO, text);
}

void list_mark_row(struct ui *ui)
{
    struct screen screen = ui_screen(ui, ui->model);
    struct row_ref ref;
    size_t row;
    bool is_done = true;

    if (!read_selected(ui, &screen, &row, &ref) || ref.stream == NULL) {
        ui_show_message(ui, SEV_INFO, "nothing to mark: select a stream first");
        return;
    }
    if (marks_has(&ui->marks, ref.account, ref.stream)) {
        marks_remove(&ui->marks, ref.account, ref.stream);
    } else {
        is_done = marks_set(&ui->marks, ref.account, ref.stream);
    }
    panel_by_id(ui->state.focus)->identify(&screen, row, &ui->state.selected[ui->state.focus]);
    show_marks(ui, is_done ? 0 : 1);
}

struct mark_ctx {
    struct stream_marks *marks;
    size_t streams, unmarked, refused;
};

static void mark_one(void *context, const struct row_ref *ref)
{
    struct mark_ctx *ctx = context;

    if (ref->stream != NULL) {
        ctx->streams++;
        ctx->unmarked += marks_has(ctx->marks, ref->account, ref->stream) ? 0 : 1;
        ctx->refused += marks_set(ctx->marks, ref->account, ref->stream) ? 0 : 1;
    }
}

static void unmark_one(void *context, const struct row_ref *ref)
{
    if (ref->stream != NULL) {
        marks_remove(((struct mark_ctx *)context)->marks, ref->account, ref->stream);
    }
}

static void visit_rows(const struct panel *panel, const struct screen *screen,
                       void (*visit)(void *context, const struct row_ref *ref), void *context)
{
    if (panel->refer_all != NULL) {
        panel->refer_all(screen, visit, context);
        return;
    }
    for (size_t row = 0, count = panel->count(screen); row < count; row++) {
        struct row_ref ref = {.stream = NULL};
        panel->refer(screen, row, &ref);
        visit(context, &ref);
    }
}

void list_mark_all(struct ui *ui)
{
    struct screen screen = ui_screen(ui, ui->model);
    const struct panel *panel = focused(ui);
    struct mark_ctx ctx = {.marks = &ui->marks};

    if (panel != NULL && panel->refer != NULL && panel_lists_streams(ui->state.focus)) {
        visit_rows(panel, &screen, mark_one, &ctx);
        if (ctx.streams > 0 && ctx.unmarked == 0) {
            visit_rows(panel, &screen, unmark_one, &ctx);
        }
    }
    if (ctx.streams == 0) {
        ui_show_message(ui, SEV_INFO, "nothing to mark: this list shows no streams");
    } else {
        show_marks(ui, ctx.refused);
    }
}

void list_unmark(struct ui *ui)
{
    marks_clear(&ui->marks);
    show_marks(ui, 0);
}
