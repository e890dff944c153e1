/*
 * links_transfer.c - the data transfer and its cost, on the links page and in a link's detail.
 */
#include "links_transfer.h"

#include "farshore/base/text.h"
#include "farshore/core/views/view_transfer.h"

#include "ui/widgets/place_names.h"

#define FIGURE_COLS 11 /* ~>=12.3 GB */
#define COST_COLS 12
#define WINDOW_COLS 10
#define NOTE_COLS 11

static void draw_cells(const struct area *area, int y, int name_cols, enum theme_role role,
                       const char *name, const struct transfer_texts *texts)
{
    struct line line = line_begin(area, y);

    line_to(&line, 1);
    line_field(&line, role, name_cols, name);
    line_field_right(&line, role, FIGURE_COLS, texts->day);
    line_field_right(&line, role, FIGURE_COLS, texts->month);
    line_field_right(&line, role, COST_COLS, texts->cost);
    line_field_right(&line, role, WINDOW_COLS, texts->window);
    line.at += 2;
    line_put(&line, role == ROLE_HEAD ? ROLE_HEAD : ROLE_DIM, texts->accuracy);
}

static void draw_row(const struct model *model, const struct area *area, int y, int name_cols,
                     const struct transfer_view *view)
{
    struct transfer_texts texts;
    char name[LINK_NAME_BYTES] = "total";

    if (view->from != NULL) {
        (void)link_name(area, model, view->from, view->to, name_cols, name);
    }
    transfer_texts(view, &texts);
    draw_cells(area, y, name_cols, view->trust == TRUST_OK ? ROLE_TEXT : ROLE_UNKNOWN, name,
               &texts);
}

int links_transfer_rows(const struct model *model)
{
    char notes[TRANSFER_NOTES][TRANSFER_NOTE_BYTES];
    size_t count = view_transfers(model);

    return count > 0 ? (int)(count + 2 + transfer_notes(model, notes)) : 0;
}

void links_transfer_draw(const struct model *model, const struct area *area, int y, int name_cols)
{
    static const struct transfer_texts heads = {"PER DAY", "PER MONTH", "COST/MONTH", "MEASURED",
                                                "NOTE"};
    char notes[TRANSFER_NOTES][TRANSFER_NOTE_BYTES];
    struct transfer_view view;
    size_t count = view_transfers(model);
    int most = area->cols - 1 - 2 * FIGURE_COLS - COST_COLS - WINDOW_COLS - NOTE_COLS;

    if (count == 0 || area->rows - y < 2) {
        return;
    }
    name_cols = name_cols < most || most < 8 ? name_cols : most;
    draw_cells(area, y++, name_cols, ROLE_HEAD, "TRANSFER", &heads);
    bool has_directions = (size_t)(area->rows - y) > count;
    for (size_t i = 0; i < count && has_directions; i++) {
        view_transfer(model, i, &view);
        draw_row(model, area, y++, name_cols, &view);
    }
    view_transfer_total(model, &view);
    draw_row(model, area, y++, name_cols, &view);
    size_t note_count = transfer_notes(model, notes);
    for (size_t i = 0; i < note_count && y < area->rows; i++) {
        struct line line = line_begin(area, y++);
        line_to(&line, 1);
        line_put(&line, ROLE_DIM, notes[i]);
    }
}

void links_transfer_detail(const struct model *model, const char *from, const char *to,
                           struct detail *detail)
{
    struct transfer_view view;
    struct transfer_texts texts;

    for (size_t i = 0; i < view_transfers(model); i++) {
        view_transfer(model, i, &view);
        if (!text_equal(view.from, from) || !text_equal(view.to, to)) {
            continue;
        }
        transfer_texts(&view, &texts);
        struct line line = detail_next(detail, "transfer");
        line_printf(&line, ROLE_TEXT, "%s a day, %s a month", texts.day, texts.month);
        line = detail_next(detail, "measured over");
        line_printf(&line, ROLE_TEXT, "%s  ", texts.window);
        line_put(&line, ROLE_DIM, texts.accuracy);
        if (view.month_micros >= 0) {
            const char *currency = view_transfer_price(model).currency;
            line = detail_next(detail, "cost");
            line_printf(&line, ROLE_TEXT, "%s%s%s a month", texts.cost, currency != NULL ? " " : "",
                        currency != NULL ? currency : "");
        }
    }
}
