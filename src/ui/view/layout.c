/*
 * layout.c - place the panels of the main page.
 *
 * Why:   from 300x100 to 1x1 the screen must show something useful, and always the verdict.
 * How:   the page is a stack of bands. A band is one panel, or on a wide screen a left panel with
 *        the right ones beside it. Bands shrink by their first panel's steps until they fit.
 * Rules: no drawing, no model, and no panel by name; any size is fine.
 * See:   tests/unit/ui/screen/test_panels.c
 */
#include "layout.h"

#include <string.h>

#define PANEL_MIN_ROWS 2 /* a header and one row */

static int larger(int a, int b)
{
    return a > b ? a : b;
}

static int smaller(int a, int b)
{
    return a < b ? a : b;
}

void layout_begin(struct layout *out, int cols, int rows)
{
    memset(out, 0, sizeof(*out));
    out->is_tight = rows < LAYOUT_TIGHT_ROWS;
    out->is_wide = cols >= LAYOUT_WIDE_COLS && !out->is_tight;
    out->top_rows = smaller(rows, 3);
    out->verdict_row = rows >= 2 ? 1 : 0;
    out->has_keys = rows >= 8;
    out->split = out->is_wide ? cols / 2 - 1 : cols;
    out->body = (struct rect){0, out->top_rows, cols,
                              larger(rows - out->top_rows - (out->has_keys ? 1 : 0), 0)};
}

static enum panel_column column_of(const struct layout *layout, enum ui_panel panel)
{
    return layout->is_wide ? panel_by_id(panel)->column : COLUMN_FULL;
}

int layout_panel_cols(const struct layout *layout, enum ui_panel panel)
{
    enum panel_column column = column_of(layout, panel);

    return column == COLUMN_LEFT    ? layout->split
           : column == COLUMN_RIGHT ? layout->body.cols - layout->split - 1
                                    : layout->body.cols;
}

enum ui_panel layout_band_end(const struct layout *layout, enum ui_panel first)
{
    enum ui_panel end = first + 1;

    while (end < UI_PANELS && column_of(layout, end) == COLUMN_RIGHT) {
        end++;
    }
    return end;
}

static int sum(const int rows[UI_PANELS], enum ui_panel first, enum ui_panel end)
{
    int total = 0;

    for (enum ui_panel panel = first; panel < end; panel++) {
        total += rows[panel];
    }
    return total;
}

/* Apply shrink steps, the lowest order first, until the bands fit. Returns the rows left over. */
static int shrink(const struct layout *layout, int bands[UI_PANELS])
{
    enum screen_shape shape = layout->is_tight  ? SHAPE_TIGHT
                              : layout->is_wide ? SHAPE_WIDE
                                                : SHAPE_NARROW;
    int excess = sum(bands, 0, UI_PANELS) - layout->body.rows;
    int applied[UI_PANELS] = {0};

    while (excess > 0) {
        const struct shrink_step *next = NULL;
        enum ui_panel owner = 0;
        for (enum ui_panel panel = 0; panel < UI_PANELS; panel++) {
            const struct shrink_step *step = panel_by_id(panel)->shrink[shape] + applied[panel];
            if (applied[panel] < SHRINK_STEPS && step->order > 0 &&
                (next == NULL || step->order < next->order)) {
                next = step;
                owner = panel;
            }
        }
        if (next == NULL) {
            break;
        }
        int taken = larger(smaller(excess, bands[owner] - next->min_rows), 0);
        bands[owner] -= taken;
        excess -= taken;
        applied[owner]++;
    }
    return -excess;
}

/*
 * Divide a band's rows among its right panels, from the last one up. Each gets what those above do
 * not want, but its minimum while more than that stays for them. The first takes the rest.
 */
static void place_right(struct layout *layout, enum ui_panel left, const int wanted[UI_PANELS])
{
    enum ui_panel first = left + 1;
    int free_rows = layout->panels[left].rows;

    for (enum ui_panel panel = layout_band_end(layout, left) - 1; panel >= first; panel--) {
        int rows = smaller(wanted[panel], free_rows - sum(wanted, first, panel));
        if (panel == first) {
            rows = free_rows;
        } else if (rows < PANEL_MIN_ROWS) {
            rows = wanted[panel] > 0 && free_rows > 2 * PANEL_MIN_ROWS ? PANEL_MIN_ROWS : 0;
        }
        free_rows -= rows;
        layout->panels[panel] = (struct rect){layout->split + 1, layout->panels[left].y + free_rows,
                                              layout_panel_cols(layout, panel), rows};
    }
}

void layout_place(struct layout *layout, const int wanted[UI_PANELS])
{
    int bands[UI_PANELS] = {0}; /* rows, by a band's first panel */
    int y = layout->body.y;

    for (enum ui_panel panel = 0; panel < UI_PANELS; panel = layout_band_end(layout, panel)) {
        bands[panel] =
            larger(wanted[panel], sum(wanted, panel + 1, layout_band_end(layout, panel)));
    }
    int spare = shrink(layout, bands);
    for (enum ui_panel panel = 0; panel < UI_PANELS; panel = layout_band_end(layout, panel)) {
        if (panel_by_id(panel)->takes_spare_rows && bands[panel] > 0 && spare > 0) {
            bands[panel] += spare;
            spare = 0;
        }
        layout->panels[panel] = (struct rect){0, y, layout_panel_cols(layout, panel), bands[panel]};
        place_right(layout, panel, wanted);
        y += bands[panel];
    }
}

void layout_zoom(struct layout *layout, enum ui_panel panel)
{
    memset(layout->panels, 0, sizeof(layout->panels));
    layout->panels[panel] = layout->body;
}
