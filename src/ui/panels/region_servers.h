/*
 * region_servers.h - the servers of the regions, a row each: in a tall box, a popup and the zoomed panel.
 */
#ifndef FARSHORE_UI_PRIVATE_REGION_SERVERS_H
#define FARSHORE_UI_PRIVATE_REGION_SERVERS_H

#include "ui/widgets/detail.h"
#include "ui/widgets/screen.h"

size_t region_servers_count(const struct model *model, const char *region);

/* From row y, in at most `rows` rows. When not all fit, unhealthy ones come first and the rest is counted. */
void region_servers_draw(const struct screen *screen, const struct area *area, int y, int rows,
                         const struct region_view *region);

/* Every region with all its servers, scrolled to the selected one. */
void region_servers_draw_all(const struct screen *screen, const struct area *area);

/* The popup of a region, or of a server: its identity has the region as its group. */
void region_servers_detail(const struct screen *screen, const struct ui_identity *identity,
                           struct detail *detail);

#endif
