/*
 * region_box.h - one or two regions as boxes, with the link between them.
 */
#ifndef FARSHORE_UI_PRIVATE_REGION_BOX_H
#define FARSHORE_UI_PRIVATE_REGION_BOX_H

#include "ui/widgets/screen.h"

#define REGION_BOX_ROWS_LEAST 4 /* the frame, and a row for each direction of the link */

struct region_boxes {
    size_t count;     /* 1 or 2 */
    size_t region[2]; /* indexes of view_region(), the left one first */
    bool is_selected[2];
};

/* The rows that show everything at that width. */
int region_boxes_rows(const struct screen *screen, const struct region_boxes *boxes, int cols);

/* Fill the area. In fewer rows than wanted, the last facts are left out. */
void region_boxes_draw(const struct screen *screen, const struct region_boxes *boxes,
                       const struct area *area);

#endif
