/*
 * wall.c - composes the wallboard, a read-only screen to be read from across a room.
 *
 * How:   read the facts, compute the layout, then draw the bands, rules and the dividing bar.
 * Rules: nothing here changes the model or the state. Help never covers the verdict.
 * See:   wall_layout.c; tests/golden/ui/wall-*
 */
#include "wall.h"

#include <string.h>

#include "farshore/base/array.h"
#include "ui/advice/incident_line.h"

#define MIRRORS_MOST 64

struct area wall_area(const struct wall *wall, enum wall_band band, int half)
{
    const struct wall_layout *layout = &wall->layout;
    const struct area *root = &wall->screen->root;
    int x = half == 1 ? layout->split + 1 : 0;
    int cols = half == 0 ? layout->split : root->cols - x;

    return area_part(root, x, layout->y[band], cols, layout->rows[band]);
}

static struct wall_wants wants_of(const struct wall *wall)
{
    const struct wall_facts *facts = &wall->facts;
    const struct area *root = &wall->screen->root;
    bool is_split = root->cols >= WALL_SPLIT_COLS && root->rows >= WALL_SPLIT_ROWS;
    size_t others = facts->regions;
    size_t mirrors = wall->screen->mirrors->count;

    if (is_split) {
        others -= facts->pair[0] < facts->regions ? 1u : 0u;
        others -= facts->pair[1] < facts->regions ? 1u : 0u;
    } else if (facts->has_data && facts->worst != SIZE_MAX) {
        others--;
    }
    return (struct wall_wants){.others = (int)others,
                               .notices = facts->notice[0] != '\0' ? 1 : 0,
                               .mirrors = (int)(mirrors < MIRRORS_MOST ? mirrors : MIRRORS_MOST),
                               .has_users = facts->users.is_watched,
                               .has_kube = facts->has_kube,
                               .has_incident = wall->incident.region != NULL};
}

static void draw_rule(const struct wall *wall, enum wall_band band)
{
    struct area area = wall_area(wall, band, -1);
    struct line line = line_begin(&area, 0);

    if (band == BAND_RULE_TOP && area.grid->is_ascii) {
        area_repeat(&area, 0, 0, ROLE_RULE, 0, "=", area.cols);
    } else {
        line_rule_to(&line, area.cols);
    }
}

static void draw_bar(const struct wall *wall, enum wall_band first, enum wall_band last)
{
    const struct wall_layout *layout = &wall->layout;
    const struct area *root = &wall->screen->root;

    for (int y = layout->y[first]; y < layout->y[last] + layout->rows[last]; y++) {
        (void)area_put(root, layout->split, y, ROLE_RULE, 0, glyph_text(root, GLYPH_BAR));
    }
}

static void draw_bars(const struct wall *wall)
{
    const struct wall_layout *layout = &wall->layout;
    bool has_numbers = layout->rows[BAND_NUMBERS] > 0;

    if (!layout->is_split) {
        return;
    }
    if (wall->facts.has_data && !wall_has_headline(&wall->facts)) {
        draw_bar(wall, BAND_NAMES, BAND_KUBERNETES);
        if (layout->rows[BAND_OTHERS] + layout->rows[BAND_NOTICE] == 0) {
            draw_bar(wall, BAND_PAD_DETAIL, BAND_PAD_DETAIL);
        }
    } else {
        draw_bar(wall, BAND_DETAIL, BAND_KUBERNETES);
    }
    if (layout->has_users) {
        draw_bar(wall, has_numbers ? BAND_TITLES : BAND_NOTES,
                 has_numbers ? BAND_PAD_NOTES : BAND_NOTES);
    }
}

static void draw_incident(const struct wall *wall)
{
    struct area area = wall_area(wall, BAND_INCIDENT, -1);
    struct line line = line_begin(&area, 0);

    if (area.rows > 0) {
        line_to(&line, 1);
        incident_line_draw(&line, &wall->incident);
    }
}

void wall_draw(struct screen *screen)
{
    static const enum wall_band rules[] = {BAND_RULE_TOP, BAND_RULE_LOSS, BAND_RULE_MIRRORS,
                                           BAND_RULE_ACTIONS};
    struct wall wall = {.screen = screen};

    view_session(screen->model, &screen->session);
    grid_blank(screen->root.grid);
    wall_facts_read(screen, &wall.facts);
    (void)view_incident(screen->model, &wall.incident);
    struct wall_wants wants = wants_of(&wall);
    wall_layout_compute(&wall.layout, screen->root.cols, screen->root.rows, &wants);
    draw_bars(&wall);
    for (size_t i = 0; i < ARRAY_COUNT(rules); i++) {
        draw_rule(&wall, rules[i]);
    }
    wall_draw_header(&wall);
    draw_incident(&wall);
    wall_draw_verdicts(&wall);
    wall_draw_kube(&wall);
    wall_draw_loss(&wall);
    wall_draw_mirrors(&wall);
    wall_draw_foot(&wall);
    if (screen->state->page == PAGE_HELP) {
        wall_draw_help(&wall);
    }
}
