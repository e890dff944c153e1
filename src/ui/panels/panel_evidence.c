/*
 * panel_evidence.c - what a region's verdict rests on: the panel of the main page.
 *
 * How:   the chosen region's witnesses and our own controls (evidence.c), by default of the worst
 *        region; the other regions below in a row each when there is room.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"

#include "ui/widgets/evidence.h"
#include "ui/widgets/screen.h"
#include "ui/widgets/top.h"

/* The region that was selected, else the one that is shown by default. */
static size_t shown_region(const struct screen *screen)
{
    size_t count = view_regions(screen->model);
    size_t row = selected_row(screen, PANEL_EVIDENCE);

    return row < count ? row : evidence_default(screen->model);
}

static int evidence_want(const struct screen *screen, int cols)
{
    struct evidence evidence;
    struct own_evidence own;
    struct evidence_rows rows = {&evidence, &own};

    if (view_regions(screen->model) == 0) {
        return 2;
    }
    evidence_read(screen->model, shown_region(screen), &evidence);
    own_evidence_read(screen->model, &own);
    return 1 + evidence_rows_want(&rows, cols);
}

/* Another region in one row: its verdict, and who agrees. */
static void draw_other(const struct screen *screen, const struct area *area, int y, size_t index)
{
    struct line line = line_begin(area, y);
    struct region_view view;
    struct verdict_view verdict;
    char text[128];

    view_region(screen->model, index, &view);
    view_verdict(screen->model, index, &verdict);
    line_to(&line, 1);
    line_field(&line, ROLE_TITLE, 10, view.name);
    line.at++;
    line_state(&line, severity_of_verdict(view.verdict), verdict_word(view.verdict));
    agreement_text(&verdict, false, text, sizeof(text));
    line.at += 2;
    line_words(&line, ROLE_DIM, line_left(&line) - 1, text[0] != '\0' ? text : view.reason);
}

static void draw_header(const struct screen *screen, const struct area *area, const char *region,
                        size_t hidden)
{
    bool is_narrow = area->cols < 50;
    char text[UI_NAME_BYTES + 64];
    char hint[64];
    struct line line;

    (void)snprintf(text, sizeof(text), "EVIDENCE %s%s", region,
                   is_narrow ? "" : "  is it the region or my link?");
    line = header_begin(screen, area, PANEL_EVIDENCE, text);
    (void)snprintf(hint, sizeof(hint), hidden > 0 ? "%s %zu more" : "%s more",
                   key_hint(screen, ACTION_EVIDENCE), hidden);
    header_end(&line, hint);
}

static void evidence_draw(const struct screen *screen, const struct area *area)
{
    struct evidence evidence;
    struct own_evidence own;
    struct evidence_rows rows = {&evidence, &own};
    size_t shown = shown_region(screen);
    size_t hidden = 0;

    if (view_regions(screen->model) == 0) {
        struct line line = line_begin(area, 1);
        draw_header(screen, area, "", 0);
        line_put(&line, ROLE_UNKNOWN, " ?  no region is known yet");
        return;
    }
    evidence_read(screen->model, shown, &evidence);
    own_evidence_read(screen->model, &own);
    int y = 1 + evidence_rows_draw(&rows, area, 1, area->rows - 1, &hidden);
    for (size_t i = 0; i < view_regions(screen->model) && y < area->rows; i++) {
        if (i != shown) {
            draw_other(screen, area, y++, i);
        }
    }
    draw_header(screen, area, evidence.region.name, hidden);
}

static size_t evidence_count(const struct screen *screen)
{
    return view_regions(screen->model);
}

static void evidence_identify(const struct screen *screen, size_t row, struct ui_identity *out)
{
    struct region_view view;

    view_region(screen->model, row, &view);
    identity_set(out, "", view.name);
}

static size_t evidence_selected(const struct screen *screen)
{
    return screen->state->selected[PANEL_EVIDENCE].is_set
               ? find_selected_row(screen, PANEL_EVIDENCE)
               : evidence_default(screen->model);
}

const struct panel panel_evidence = {
    .name = "evidence",
    .column = COLUMN_LEFT,
    .shrink[SHAPE_WIDE] = {{40, 6}, {70, 0}},
    .shrink[SHAPE_NARROW] = {{10, 0}},
    .shrink[SHAPE_TIGHT] = {{10, 0}},
    .want = evidence_want,
    .draw = evidence_draw,
    .count = evidence_count,
    .identify = evidence_identify,
    .selected = evidence_selected,
    .page = PAGE_EVIDENCE,
};
