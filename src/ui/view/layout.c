/*
 * layout.c - place the panels of the main page.
 *
 * Why:   from 300x100 to 1x1 the screen must show something useful, and always the verdict.
 * How:   the page is a stack of panels, which shrink by their steps until they fit.
 * Rules: this file does not draw, read the model, or refer to a specific panel.
 * See:   tests/unit/ui/screen/test_panels.c
 */
#include "layout.h"

#include <string.h>

#define PANEL_ROWS 10 /* the least that the incident line leaves to the panels */
#define FORM_ROWS 20  /* and to a form, which needs all of an 80x24 screen */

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
    out->body = (struct rect){0, out->top_rows, cols,
                              larger(rows - out->top_rows - (out->has_keys ? 1 : 0), 0)};
}

void layout_add_incident(struct layout *layout, bool has_form)
{
    if (layout->body.rows > (has_form ? FORM_ROWS : PANEL_ROWS)) {
        layout->top_rows++;
        layout->body.y++;
        layout->body.rows--;
    }
}

/* Apply shrink steps, the lowest order first, until the panels fit. Returns the rows left over. */
static int shrink(const struct layout *layout, int heights[UI_PANELS])
{
    enum screen_shape shape = layout->is_tight  ? SHAPE_TIGHT
                              : layout->is_wide ? SHAPE_WIDE
                                                : SHAPE_NARROW;
    int excess = -layout->body.rows;
    int applied[UI_PANELS] = {0};

    for (enum ui_panel panel = 0; panel < UI_PANELS; panel++) {
        excess += heights[panel];
    }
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
        int taken = larger(smaller(excess, heights[owner] - next->min_rows), 0);
        heights[owner] -= taken;
        excess -= taken;
        applied[owner]++;
    }
    return -excess;
}

void layout_place(struct layout *layout, const int wanted[UI_PANELS])
{
    int heights[UI_PANELS];
    int y = layout->body.y;

    memcpy(heights, wanted, sizeof(heights));
    int spare = shrink(layout, heights);
    for (enum ui_panel panel = 0; panel < UI_PANELS; panel++) {
        if (panel_by_id(panel)->takes_spare_rows && heights[panel] > 0 && spare > 0) {
            heights[panel] += spare;
            spare = 0;
        }
        layout->panels[panel] = (struct rect){0, y, layout->body.cols, heights[panel]};
        y += heights[panel];
    }
}

void layout_zoom(struct layout *layout, enum ui_panel panel)
{
    memset(layout->panels, 0, sizeof(layout->panels));
    layout->panels[panel] = layout->body;
}
