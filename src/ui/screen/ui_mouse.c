/*
 * ui_mouse.c - the wheel scrolls, and a click selects.
 *
 * How:   panels do not report where they draw a row, so a click tries the rows around the selection
 *        and takes the one whose selection bar has the clicked text.
 * Rules: the mouse only moves the focus, the selection and the scroll position. It opens nothing,
 *        only scrolls a form, and does nothing in a prompt or on the wallboard.
 * See:   tests/unit/ui/screen/test_mouse.c
 */
#include <string.h>

#include "ui_impl.h"

#define WHEEL_ROWS 3

struct click {
    int x, y;
    struct rect area; /* of the panel */
    struct grid seen; /* the screen that was clicked */
};

static bool is_inside(const struct rect *rect, int x, int y)
{
    return x >= rect->x && x < rect->x + rect->cols && y >= rect->y && y < rect->y + rect->rows;
}

/* Give the focus to the panel at that cell, and return its area. False: no panel is there. */
static bool focus_panel_at(struct ui *ui, int x, int y, struct rect *area)
{
    if (ui->state.has_detail || (ui->is_replay && ui->replay.list != NULL) ||
        page_by_id(ui->state.page)->draw != NULL) {
        return false;
    }
    if (ui->state.page != PAGE_MAIN) {
        *area = ui->layout.body;
        return is_inside(area, x, y);
    }
    for (enum ui_panel panel = 0; panel < UI_PANELS; panel++) {
        if (is_inside(&ui->layout.panels[panel], x, y)) {
            ui->state.focus = panel;
            *area = ui->layout.panels[panel];
            return true;
        }
    }
    return false;
}

/* Does the selection bar in row y show what was clicked? Its first cell is the cursor. */
static bool is_clicked_bar(const struct grid *grid, const struct click *click, int y)
{
    bool is_first = true;

    if ((grid_cell(grid, click->x, y)->marks & MARK_SELECTED) == 0) {
        return false;
    }
    for (int x = click->area.x; x < click->area.x + click->area.cols && x < grid->cols; x++) {
        const struct cell *cell = grid_cell(grid, x, y);
        if ((cell->marks & MARK_SELECTED) != 0) {
            if (!is_first && strcmp(cell->text, grid_cell(&click->seen, x, click->y)->text) != 0) {
                return false;
            }
            is_first = false;
        }
    }
    return true;
}

/* Select a row, and keep it if it is the one that was clicked. It may scroll when it is selected. */
static bool try_row(struct ui *ui, const struct click *click, size_t row, size_t count)
{
    struct ui_state before = ui->state;
    struct screen screen = ui_screen(ui, ui->model);

    ui_select_row(ui, &screen, row, count);
    screen_draw(&screen);
    for (int y = click->area.y; y < click->area.y + click->area.rows && y < ui->grid.rows; y++) {
        if (is_clicked_bar(&ui->grid, click, y)) {
            return true;
        }
    }
    ui->state = before;
    return false;
}

static void select_clicked(struct ui *ui, struct click *click)
{
    const struct panel *panel = panel_by_id(ui->state.focus);
    struct screen screen = ui_screen(ui, ui->model);
    size_t count = panel->count == NULL ? 0 : panel->count(&screen);
    size_t from = count == 0 ? 0 : selected_row(&screen, ui->state.focus);
    size_t reach = 4 * (size_t)click->area.rows; /* a line may hold several rows side by side */

    from = from < count ? from : 0;
    screen_draw(&screen);
    grid_init(&click->seen, ui->alloc);
    bool is_done = count == 0 || !grid_copy(&click->seen, &ui->grid);
    for (size_t step = 0; step <= reach && !is_done; step++) {
        is_done = (from + step < count && try_row(ui, click, from + step, count)) ||
                  (step > 0 && step <= from && try_row(ui, click, from - step, count));
    }
    grid_destroy(&click->seen);
}

void ui_mouse(struct ui *ui, enum input_mouse what, int x, int y)
{
    struct click click = {.x = x, .y = y};

    if (ui->is_wall || ui->state.prompt.kind != PROMPT_NONE || x >= ui->cols || y >= ui->rows) {
        return;
    }
    bool is_on_panel = !ui->has_form && focus_panel_at(ui, x, y, &click.area);
    if (what == MOUSE_CLICK && is_on_panel) {
        select_clicked(ui, &click);
        (void)ui_draw(ui, ui->model); /* replace the frame of the last trial */
    }
    for (int i = 0; what != MOUSE_CLICK && i < WHEEL_ROWS; i++) {
        if (ui->has_form) {
            form_key(ui, what == MOUSE_WHEEL_UP ? "<Up>" : "<Down>");
        } else {
            ui_act(ui, what == MOUSE_WHEEL_UP ? ACTION_ROW_UP : ACTION_ROW_DOWN, "");
        }
    }
}
