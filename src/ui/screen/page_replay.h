/*
 * page_replay.h - the overlays of a replay: result lists and the operator's recorded screen.
 */
#ifndef FARSHORE_UI_PAGE_REPLAY_H
#define FARSHORE_UI_PAGE_REPLAY_H

#include "ui/widgets/screen.h"

/* True if any line links to an event; otherwise the list only scrolls. */
bool replay_list_has_links(const struct ui_replay_list *list);

/* The list that is open, in place of the body. */
void replay_list_draw(const struct screen *screen, const struct area *area);

/* Whether and where the operator's screen is shown. The timeline stays below it if both fit. */
bool has_operator_view(const struct screen *screen);
struct area operator_area(const struct screen *screen);

/* What the operator saw, framed or clipped. */
void operator_draw(const struct screen *screen, const struct area *area);

/* Pan the operator's screen within a viewport of cols by rows. */
void operator_move(struct replay_view *view, const struct grid *grid, int cols, int rows, int by_x,
                   int by_y);

#endif
