/*
 * wall_regions.c - the wallboard's primary and standby as boxes, with the link between them.
 *
 * Rules: a silent region has no numbers. The link has the state of its worse direction.
 * See:   the screens in tests/golden/ui
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"

#include "ui/widgets/big.h"
#include "ui/widgets/kube_line.h"
#include "wall.h"

struct wall_link {
    const char *kind, *state;
    enum severity severity;
    enum theme_glyph glyph;
    struct value rtt_ns;
};

static void read_link(const struct wall *wall, struct wall_link *out)
{
    static const enum theme_glyph glyphs[] = {[LINK_UNKNOWN] = GLYPH_SPARK_NONE,
                                              [LINK_UP] = GLYPH_LINK_UP,
                                              [LINK_DEGRADED] = GLYPH_LINK_DEGRADED,
                                              [LINK_DOWN] = GLYPH_LINK_DOWN};
    const struct model *model = wall->screen->model;
    const char *a = wall->facts.pair[0]->view.name, *b = wall->facts.pair[1]->view.name;
    struct link_view link, worst = {.state = LINK_UNKNOWN, .rtt_ns.trust = TRUST_UNKNOWN};

    out->kind = "link";
    for (size_t i = 0; i < view_links(model); i++) {
        view_link(model, i, &link);
        if ((text_equal(link.from, a) && text_equal(link.to, b)) ||
            (text_equal(link.from, b) && text_equal(link.to, a))) {
            bool is_worse = worst.from == NULL || link_severity(&link) > link_severity(&worst);
            worst = is_worse && wall->facts.has_data ? link : worst;
            out->kind = name_of(&names_link_kind, view_link_kind(model, i));
        }
    }
    out->state = link_word(&worst);
    out->severity = link_severity(&worst);
    out->glyph = glyphs[worst.state];
    out->rtt_ns = worst.rtt_ns;
    if (worst.state == LINK_DOWN || worst.state == LINK_UNKNOWN || link_shows_congestion(&worst)) {
        out->rtt_ns.trust = TRUST_UNKNOWN;
    }
}

static void put_centred(const struct area *area, int y, enum theme_role role, const char *text)
{
    int cols = grid_text_cols(text, area->grid->is_ascii);

    (void)area_put(area, (area->cols - cols) / 2, y, role, 0, text);
}

static void draw_link(const struct wall *wall, const struct area *area)
{
    int y = (area->rows - 1) / 2;
    char text[VALUE_TEXT_BYTES];
    struct wall_link link;

    read_link(wall, &link);
    enum theme_role role = role_of_severity(link.severity);
    put_centred(area, y - 1, ROLE_HEAD, link.kind);
    area_repeat(area, 0, y, role, 0, glyph_text(area, link.glyph), area->cols);
    (void)snprintf(text, sizeof(text), " %s ", link.state);
    put_centred(area, y, role, text);
    if (link.rtt_ns.trust != TRUST_UNKNOWN) {
        (void)value_text(text, FORM_RTT, &link.rtt_ns);
        put_centred(area, y + 1, ROLE_HEAD, text);
    }
}

/* What follows the state: for how long, and how sure it is; or the servers and clients. */
static void read_summary(const struct wall *wall, const struct wall_region *region,
                         struct wall_text *out)
{
    const struct region_view *view = &region->view;
    struct verdict_view verdict;
    char text[SEGMENT_BYTES];

    if (region->severity != SEV_OK && wall->facts.has_data) {
        (void)duration_print_clock(text, view->verdict == VERDICT_OK ? region->moved.for_ns
                                                                     : view->for_ns);
        wall_text_add(out, ROLE_TEXT, 1, "for %s", text);
    }
    if (view->verdict != VERDICT_OK) {
        view_verdict(wall->screen->model, region->index, &verdict);
        countdown_text(&verdict, text, sizeof(text));
        wall_text_add(out, ROLE_TEXT, 2, "%s", text);
    }
    if (view->verdict >= VERDICT_SUSPECT && view->verdict <= VERDICT_DOWN && verdict.of > 0) {
        agreement_text(&verdict, false, text, sizeof(text));
        wall_text_add(out, verdict.dissent[0] != '\0' ? ROLE_WARN : ROLE_TEXT, 3, "%s", text);
        agreement_text(&verdict, true, text, sizeof(text));
        wall_text_brief(out, "%s", text);
    }
    if (region->has_responded) {
        wall_text_add(out, view->servers_up < view->servers ? ROLE_WARN : ROLE_TEXT, 4,
                      "servers %u/%u", view->servers_up, view->servers);
    }
}

static void add_kube(const struct wall *wall, const struct wall_region *region,
                     const struct area *area, struct wall_text *out)
{
    struct segment kube;

    if (!kube_line_read(wall->screen->model, wall->facts.top.kube, region->index, &kube)) {
        return;
    }
    kube_line_shorten(kube.text, area->cols - (int)strlen("Kubernetes "), area->grid->is_ascii);
    wall_text_add(out, kube.role, 1, "Kubernetes %s", kube.text);
    kube_line_shorten(kube.text, 0, area->grid->is_ascii);
    wall_text_brief(out, "K8s %s", kube.brief[0] != '\0' ? kube.brief : kube.text);
}

static void read_details(const struct wall *wall, const struct wall_region *region,
                         const struct area *area, struct wall_text *out)
{
    const struct wall_facts *facts = &wall->facts;
    const struct region_view *view = &region->view;
    char count[NUMBER_TEXT_BYTES], delta[NUMBER_TEXT_BYTES];

    if (facts->top.outage.failing_over_to != NULL || facts->top.outage.failing_back_to != NULL) {
        wall_text_add(out, ROLE_TEXT, 5, "%s",
                      text_equal(facts->run.to, view->name) ? "is taking over the streams" : "");
    } else if (facts->has_failed_over && region != facts->home) {
        const char *partly = facts->top.outage.is_partial ? "partly " : "";
        wall_text_add(out, ROLE_TEXT, 2, "%sfailed over to %s", partly, facts->home->view.name);
        wall_text_brief(out, "%sfailed over", partly);
    } else if (facts->has_failed_over) {
        wall_text_add(out, ROLE_TEXT, 5, "has the streams now");
    }
    if (view->verdict != VERDICT_OK && view->reason[0] != '\0') {
        wall_text_add(out, ROLE_TEXT, 3, "%s", view->reason);
        wall_text_brief_clause(out, ";");
    }
    if (region->has_responded && view->shown_clients.trust == TRUST_OK) {
        (void)number_print_grouped(count, view->shown_clients.number);
        (void)number_print_grouped(delta, view->shown_delta_60s);
        wall_text_add(out, ROLE_TEXT, 4,
                      view->shown_delta_60s == 0 ? "%s %s%s" : "%s %s%s, %s%s in 60s", count,
                      view->shows_own_clients ? "connection" : "client",
                      view->shown_clients.number == 1 ? "" : "s",
                      view->shown_delta_60s > 0 ? "+" : "", delta);
        wall_text_brief_clause(out, ",");
    }
    add_kube(wall, region, area, out);
}

static void draw_frame(const struct area *box, const struct wall_region *region)
{
    const struct region_view *view = &region->view;
    struct area top = area_part(box, 2, 0, box->cols - 4, 1);
    struct line line = line_begin(&top, 0);
    const char *role = view->role != ROLE_NONE ? name_of(&names_region_role, view->role) : "";
    char name[NAME_FIT_BYTES];

    box_draw(box, name_in_cols(box, view->name, NULL, top.cols - 2, name));
    line_to(&line, grid_text_cols(name, box->grid->is_ascii) + 2);
    if (role[0] != '\0' && (int)strlen(role) < line_left(&line)) {
        line_printf(&line, ROLE_HEAD, "%s ", role);
    }
}

static void draw_box(const struct wall *wall, const struct area *box,
                     const struct wall_region *region)
{
    struct area inside = area_part(box, 2, 1, box->cols - 4, box->rows - 2);
    struct area letters = area_part(&inside, 0, 1, inside.cols, BIG_ROWS);
    struct wall_text summary = {0}, details = {0};
    bool has_letters = inside.rows > BIG_ROWS + 3;

    draw_frame(box, region);
    has_letters = has_letters && wall_put_big(&letters, region->severity, region->state);
    struct line line = line_begin(&inside, has_letters ? BIG_ROWS + 2 : 0);
    struct area rest = area_part(&inside, 0, line.row + 1, inside.cols, inside.rows - line.row - 1);
    wall_put_chip(&line, region->severity, region->state);
    read_summary(wall, region, &summary);
    wall_text_put(&line, &summary, false);
    read_details(wall, region, &rest, &details);
    wall_text_draw(&rest, &details);
}

static void draw_row(const struct wall *wall, const struct area *area)
{
    struct wall_text text = {0};
    struct wall_link link;

    for (int side = 0; side < 2 && wall->facts.pair[side] != NULL; side++) {
        const struct wall_region *region = wall->facts.pair[side];
        if (side == 1) {
            read_link(wall, &link);
            wall_text_add(&text, role_of_severity(link.severity), 3, "%s %s", link.kind,
                          link.state);
        }
        wall_text_add(&text, role_of_severity(region->severity), region->severity == SEV_OK ? 2 : 1,
                      "%s %s", region->view.name, region->state);
    }
    wall_text_draw(area, &text);
}

void wall_draw_regions(const struct wall *wall)
{
    const struct wall_facts *facts = &wall->facts;
    struct area area = wall_area(wall, BAND_REGIONS);
    int cols = wall_box_cols(area.cols);

    if (area.rows < WALL_BOX_ROWS || facts->pair[0] == NULL) {
        draw_row(wall, &area);
    } else if (facts->pair[1] == NULL) {
        draw_box(wall, &area, facts->pair[0]);
    } else {
        struct area left = area_part(&area, 0, 0, cols, area.rows);
        struct area link = area_part(&area, cols, 0, area.cols - 2 * cols, area.rows);
        struct area right = area_part(&area, area.cols - cols, 0, cols, area.rows);
        draw_box(wall, &left, facts->pair[0]);
        draw_link(wall, &link);
        draw_box(wall, &right, facts->pair[1]);
    }
}
