/*
 * panel_topology.c - what losing a region would mean, for topologies other than a super-cluster.
 *
 * When rows run out, the summary is dropped before the table. The evidence page has both in full.
 */
#include <stdio.h>

#include "farshore/core/views/view_topology.h"

#include "ui/widgets/screen.h"
#include "ui/widgets/topology.h"

#define TABLE_ROWS_MOST 10 /* unless it is zoomed */

/* Measures the summary by drawing it into an area without rows. */
static int summary_rows(const struct screen *screen, int cols)
{
    struct area nowhere = area_part(&screen->root, 0, 0, cols, 0);

    return topology_summary_draw(screen->model, &nowhere, 0);
}

static int topology_want(const struct screen *screen, int cols)
{
    enum topology topology = view_topology(screen->model);
    int table = topology_table_rows(screen->model);

    if (table == 0 &&
        (topology == TOPOLOGY_UNKNOWN || view_topology_refusal(screen->model) == NULL)) {
        return 0;
    }
    return 1 + summary_rows(screen, cols) + (table < TABLE_ROWS_MOST ? table : TABLE_ROWS_MOST);
}

static void topology_draw(const struct screen *screen, const struct area *area)
{
    char text[96];
    int table = topology_table_rows(screen->model);
    int least = table < TABLE_ROWS_MOST / 2 ? table : TABLE_ROWS_MOST / 2;
    int y = 1;

    (void)snprintf(text, sizeof(text), "TOPOLOGY  %s", topology_name(view_topology(screen->model)));
    struct line line = header_begin(screen, area, PANEL_TOPOLOGY, text);
    key_label(screen, ACTION_EVIDENCE, "more", text, sizeof(text));
    header_end(&line, text);
    if (table == 0 || y + summary_rows(screen, area->cols) + least <= area->rows) {
        y = topology_summary_draw(screen->model, area, y);
    }
    (void)topology_table_draw(screen->model, area, y, area->rows - y);
}

const struct panel panel_topology = {
    .name = "topology",
    .shrink[SHAPE_WIDE] = {{45, 8}, {85, 4}, {115, 0}},
    .shrink[SHAPE_NARROW] = {{65, 6}, {105, 4}, {135, 0}},
    .shrink[SHAPE_TIGHT] = {{15, 4}, {65, 0}},
    .want = topology_want,
    .draw = topology_draw,
    .no_rows_hint = "ENTER opens the evidence page, which lists every stream",
    .page = PAGE_EVIDENCE,
};
