/*
 * screen.c - composes a whole screen.
 *
 * Why:   the same model, view state, size and theme must give the same cells, live or replayed.
 * How:   the panels (placed by layout.c) or one page, then popup and form, then the top lines and
 *        the key bar. Nothing covers the top lines.
 * Rules: nothing here changes the model or the state. The only clock is the model's.
 * See:   tests/golden, tests/unit/ui/screen/test_sizes.c
 */
#include <stdio.h>

#include "farshore/core/advice/kube_overview.h"

#include "page_replay.h"
#include "ui/widgets/detail.h"
#include "ui/widgets/timeline.h"
#include "ui/widgets/top.h"
#include "ui_impl.h"

static struct area area_of(const struct screen *screen, const struct rect *rect)
{
    return area_part(&screen->root, rect->x, rect->y, rect->cols, rect->rows);
}

static void draw_main(const struct screen *screen)
{
    for (enum ui_panel panel = 0; panel < UI_PANELS; panel++) {
        struct area area = area_of(screen, &screen->layout.panels[panel]);
        if (area.rows > 0 && area.cols > 0) {
            panel_by_id(panel)->draw(screen, &area);
        }
    }
}

/* Returns the rows that the page has, shown or not. */
static int draw_page(const struct screen *screen, const struct area *area, int scroll)
{
    const struct page *page = page_by_id(screen->state->page);
    struct area body = page_body(area);

    if (page->draw == NULL) {
        panel_by_id(page->panel)->draw(screen, area);
        return area->rows;
    }
    page_header(screen, area, page->title);
    return 1 + scroll + page->draw(screen, &body, -scroll);
}

static void make_layout(struct screen *screen)
{
    int wanted[UI_PANELS] = {0};

    layout_begin(&screen->layout, screen->root.cols, screen->root.rows - timeline_rows(screen));
    if (screen->facts->incident.region != NULL) {
        layout_add_incident(&screen->layout, screen->form != NULL);
    }
    for (enum ui_panel panel = 0; panel < UI_PANELS; panel++) {
        if (panel_by_id(panel)->want != NULL) {
            wanted[panel] = panel_by_id(panel)->want(screen, screen->layout.body.cols);
        }
    }
    layout_place(&screen->layout, wanted);
    if (screen->state->is_zoomed) {
        layout_zoom(&screen->layout, screen->state->focus);
    }
}

/* The box of the detail popup, inside the body; its content area is returned. */
static struct area popup_area(const struct screen *screen)
{
    struct area body = area_of(screen, &screen->layout.body);
    int margin_x = body.cols >= 60 ? body.cols / 12 : 0;
    int margin_y = body.rows >= 14 ? 1 : 0;

    return area_part(&body, margin_x, margin_y, body.cols - 2 * margin_x, body.rows - 2 * margin_y);
}

/* The popup's lines; returns how many there are beyond what fits. */
static int draw_detail(const struct screen *screen, int scroll)
{
    enum ui_panel panel = screen->state->focus;
    const struct panel *shown = panel_by_id(panel);
    const struct ui_identity *identity = &screen->state->selected[panel];
    struct area box = popup_area(screen);
    char title[2 * UI_NAME_BYTES + 16];
    struct area inside;
    struct detail detail = {.area = &inside, .scroll = scroll};

    if (shown->detail == NULL || box.rows < 1) {
        return 0;
    }
    if (identity->group[0] == '\0') {
        (void)snprintf(title, sizeof(title), "%s", identity->name);
    } else {
        (void)snprintf(title, sizeof(title), "%s %s %s", identity->name,
                       shown->detail_preposition != NULL ? shown->detail_preposition : "in",
                       identity->group);
    }
    if (box.rows < 4 || box.cols < 12) {
        area_fill(&box, 0, 0, box.cols, box.rows, ROLE_POPUP);
        inside = box;
    } else {
        box_draw(&box, title);
        inside = area_part(&box, 1, 1, box.cols - 2, box.rows - 2);
    }
    shown->detail(screen, identity, &detail);
    return detail.rows > inside.rows ? detail.rows - inside.rows : 0;
}

static int draw_body(struct screen *screen, int scroll)
{
    struct area body = area_of(screen, &screen->layout.body);
    int rows = 0;

    if (body.rows < 1) {
        return 0;
    }
    if (screen->replay != NULL && screen->replay->list != NULL) {
        replay_list_draw(screen, &body);
        return 0;
    }
    if (screen->state->page == PAGE_MAIN) {
        draw_main(screen);
    } else {
        rows = draw_page(screen, &body, scroll);
    }
    if (screen->state->has_detail) {
        return draw_detail(screen, scroll);
    }
    return rows > body.rows ? rows - body.rows : 0;
}

/* The strip above the last row. */
static void draw_strip(const struct screen *screen)
{
    int rows = timeline_rows(screen);
    struct area area =
        area_part(&screen->root, 0, screen->root.rows - 1 - rows, screen->root.cols, rows);

    if (rows > 0) {
        timeline_draw(screen, &area);
    }
}

/*
 * The operator's screen has its own top lines, so only the replay bar and the NOW line are added.
 */
static void draw_operator(struct screen *screen)
{
    struct area area = operator_area(screen);

    operator_draw(screen, &area);
    top_replay_session(screen, 0);
    if (area.y > 1) {
        top_replay_now(screen, 1);
    }
    if (area.y + area.rows < screen->root.rows - 1) {
        draw_strip(screen);
    }
    keys_draw(screen);
}

/* What the top lines, the regions and the key bar all need is read from the model once. */
static void prepare(struct screen *screen, struct top_facts *facts, struct kube_overview *kube)
{
    view_session(screen->model, &screen->session);
    top_facts_read(screen->model, facts);
    top_keys_read(screen, facts);
    screen->facts = facts;
    screen->kube = kube_overview_read(screen->model, kube) ? kube : NULL;
    facts->kube = screen->kube;
    make_layout(screen);
}

static void draw_all(struct screen *screen)
{
    int beyond;

    grid_blank(screen->root.grid);
    if (has_operator_view(screen)) {
        draw_operator(screen);
        return;
    }
    beyond = draw_body(screen, screen->state->scroll);
    if (beyond < screen->state->scroll) { /* scrolled past the end: show the end */
        grid_blank(screen->root.grid);
        (void)draw_body(screen, beyond);
    }
    if (screen->form != NULL) {
        struct area body = area_of(screen, &screen->layout.body);
        (void)form_draw(screen->form, screen->form_view, &body);
    }
    top_draw(screen);
    draw_strip(screen);
    keys_draw(screen);
}

void screen_draw(struct screen *screen)
{
    struct top_facts facts;
    struct kube_overview kube;

    prepare(screen, &facts, &kube);
    draw_all(screen);
    screen->facts = NULL;
    screen->kube = NULL;
}

int screen_max_scroll(struct screen *screen)
{
    struct top_facts facts;
    struct kube_overview kube;

    prepare(screen, &facts, &kube);
    int beyond = draw_body(screen, 0);
    screen->facts = NULL;
    screen->kube = NULL;
    return beyond;
}
