/*
 * links_transfer.h - the data transfer and its cost, on the links page and in a link's detail.
 */
#ifndef FARSHORE_UI_LINKS_TRANSFER_H
#define FARSHORE_UI_LINKS_TRANSFER_H

#include "ui/widgets/detail.h"
#include "ui/widgets/screen.h"

/* The rows that the table and its notes need; 0 if there is nothing to show. */
int links_transfer_rows(const struct model *model);

/* Draw the table from row y on. With too few rows it keeps the total; the detail has the rest. */
void links_transfer_draw(const struct model *model, const struct area *area, int y, int name_cols);

void links_transfer_detail(const struct model *model, const char *from, const char *to,
                           struct detail *detail);

#endif
