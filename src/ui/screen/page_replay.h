/*
 * page_replay.h - lists and the operator's own screen over the body, while one looks at another time.
 */
#ifndef FARSHORE_UI_PAGE_REPLAY_H
#define FARSHORE_UI_PAGE_REPLAY_H

#include "ui/widgets/screen.h"

/* Does any line lead to an event? Else the list is only read. */
bool replay_list_has_places(const struct ui_replay_list *list);

/* The list that is open, in place of the body. */
void replay_list_draw(const struct screen *screen, const struct area *area);

/* Is the operator's screen shown, and where? With the timeline below when there is room for both. */
bool has_operator_view(const struct screen *screen);
struct area operator_area(const struct screen *screen);

/* What the operator saw, framed or clipped. */
void operator_draw(const struct screen *screen, const struct area *area);

/* Move the part of it that is seen in an area so large. */
void operator_move(struct replay_view *view, const struct grid *grid, int cols, int rows, int by_x,
                   int by_y);

#endif
