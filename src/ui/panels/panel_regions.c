/*
 * panel_regions.c - the two regions that matter as boxes, with the link between them.
 *
 * Why:   the first question is which side is broken, and whether the other one can take over.
 * How:   the primary and the standby side by side (region_box.c); below them one line for the arbiter and the
 *        quorum. Where there is no room for boxes, a region is one row. Zoomed, the rows are the servers.
 * Rules: when not all regions fit, the worst come first.
 * See:   tests/unit/ui/screen/test_main_screen.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_account_api.h"

#include "region_box.h"
#include "region_servers.h"
#include "ui/view/nats_command.h"
#include "ui/widgets/kube_line.h"
#include "ui/widgets/place_names.h"
#include "ui/widgets/top.h"

#define BOXES_COLS_LEAST 72
#define HINTS 3
#define NAME_LEAST_COLS 16
#define FACTS_COLS 44 /* beside a name: the role, a verdict with its time, and a little more */

/* Pick the regions for the two boxes: primary and standby, otherwise in configured order. */
static void pick_pair(const struct model *model, size_t pair[2])
{
    struct region_view view;
    size_t count = view_regions(model);

    pair[0] = pair[1] = count;
    for (size_t i = 0; i < count; i++) {
        view_region(model, i, &view);
        if (view.role == ROLE_PRIMARY && pair[0] == count) {
            pair[0] = i;
        } else if (view.role == ROLE_STANDBY && pair[1] == count) {
            pair[1] = i;
        }
    }
    for (size_t side = 0; side < 2; side++) {
        for (size_t i = 0; i < count && pair[side] == count; i++) {
            if (i != pair[1 - side]) {
                pair[side] = i;
            }
        }
    }
}

/* The boxes' regions come first among the selectable rows, then the others as configured. */
static size_t region_of_row(const struct model *model, size_t row)
{
    size_t pair[2];
    size_t index = 0;

    pick_pair(model, pair);
    if (row < 2) {
        return pair[row] < view_regions(model) ? pair[row] : 0;
    }
    for (size_t seen = 2;; index++) {
        if (index != pair[0] && index != pair[1] && seen++ == row) {
            return index;
        }
    }
}

static bool is_row_selected(const struct screen *screen, size_t row, const char *name)
{
    struct ui_identity identity = {.is_set = false};

    identity_set(&identity, "", name);
    return is_selected(screen, PANEL_REGIONS, row, &identity);
}

static bool may_have_boxes(const struct screen *screen, int cols)
{
    return cols >= BOXES_COLS_LEAST && !screen->layout.is_tight && view_regions(screen->model) > 0;
}

/* A third region shares the quorum's line; more than one further region get a row each. */
static int rows_below_boxes(const struct model *model)
{
    return view_regions(model) > 3 ? (int)view_regions(model) - 1 : 1;
}

static void boxes_of(const struct screen *screen, struct region_boxes *out)
{
    struct region_view view;

    *out = (struct region_boxes){.count = view_regions(screen->model) < 2 ? 1 : 2};
    for (size_t side = 0; side < out->count; side++) {
        out->region[side] = region_of_row(screen->model, side);
        view_region(screen->model, out->region[side], &view);
        out->is_selected[side] = is_row_selected(screen, side, view.name);
    }
}

static int regions_want(const struct screen *screen, int cols)
{
    struct region_boxes boxes;

    if (!may_have_boxes(screen, cols)) {
        return (int)view_regions(screen->model) + 1;
    }
    boxes_of(screen, &boxes);
    return region_boxes_rows(screen, &boxes, cols) + rows_below_boxes(screen->model);
}

static int name_cols_within(int cols, int line_cols)
{
    int most = line_cols - FACTS_COLS > NAME_LEAST_COLS ? line_cols - FACTS_COLS : NAME_LEAST_COLS;

    return cols < most ? cols : most;
}

/* "rg3 arbiter  DOWN 00:28", from the start of the line. name_cols 0: as wide as it is. */
static void put_region(const struct screen *screen, struct line *line, size_t row,
                       const struct region_view *view, int name_cols)
{
    enum severity severity = severity_of_verdict(view->verdict);
    const char *role = name_of(&names_region_role, view->role);
    int whole = grid_text_cols(view->name, line->area.grid->is_ascii);
    int cols = name_cols > 0 ? name_cols : name_cols_within(whole, line->area.cols);
    struct place_names regions;

    if (is_row_selected(screen, row, view->name)) {
        line->marks = MARK_SELECTED;
        line_glyph(line, ROLE_TEXT, GLYPH_CURSOR);
    }
    line_to(line, 1);
    line_name(line, ROLE_TITLE, cols, view->name,
              whole <= cols ? NULL : region_names(screen->model, &regions));
    line->marks = 0;
    if (line->area.cols >= 40 && !text_equal(role, view->name)) {
        line->at++;
        line_field(line, ROLE_DIM, name_cols > 0 ? 7 : (int)strlen(role), role);
    }
    line->at += 2;
    line_state(line, severity, verdict_word(view->verdict));
    if (severity != SEV_OK) {
        line_put(line, ROLE_TEXT, " for ");
        line_clock(line, ROLE_TEXT, view->for_ns);
    }
}

static int region_cols(const struct screen *screen, int line_cols)
{
    struct place_names regions;
    int widest = name_set_cols(region_names(screen->model, &regions), screen->root.grid->is_ascii);

    return name_cols_within(widest > 3 ? widest : 3, line_cols);
}

/* "K8s NOT READY". When space is short, it outranks the server count only if it is a problem. */
static void kube_segment(const struct screen *screen, size_t region, struct segment *out)
{
    struct segment line;

    segment_set(out, ROLE_TEXT, 2, "");
    if (kube_line_read(screen->model, screen->kube, region, &line)) {
        kube_line_shorten(line.text, 0, screen->root.grid->is_ascii);
        segment_set(out, line.role, line.role == ROLE_TEXT || line.role == ROLE_OK ? 2 : 0, "");
        (void)snprintf(out->text, sizeof(out->text), "K8s %.200s",
                       line.brief[0] != '\0' ? line.brief : line.text);
    }
}

/* A region in one row. */
static void draw_row(const struct screen *screen, const struct area *area, int y, size_t row,
                     const struct region_view *view)
{
    struct line line = line_begin(area, y);
    int name_cols = region_cols(screen, area->cols);
    struct segment parts[3];
    char text[64] = "";

    put_region(screen, &line, row, view, name_cols);
    line.at += 2;
    line_to(&line, name_cols + (area->cols >= 40 ? 23 : 15));
    if (view_has_system_account(screen->model)) {
        (void)snprintf(text, sizeof(text), "%u/%u servers", view->servers_up, view->servers);
    }
    segment_set(&parts[0], ROLE_TEXT, 1, text);
    segment_set(&parts[1], ROLE_DIM, 2, view->verdict != VERDICT_OK ? view->reason : "");
    kube_segment(screen, region_of_row(screen->model, row), &parts[2]);
    line_segments(&line, parts, 3, 3);
}

/* The regions from selectable row `first` on, from y to before `end`. Returns the next y. */
static int draw_rows(const struct screen *screen, const struct area *area, size_t first, int y,
                     int end)
{
    size_t count = view_regions(screen->model);
    bool is_cut = (int)(count - first) > end - y;
    struct region_view view;

    for (int severity = is_cut ? SEV_CRIT : SEV_OK; severity >= SEV_OK; severity--) {
        for (size_t row = first; row < count && y < end; row++) {
            view_region(screen->model, region_of_row(screen->model, row), &view);
            if (!is_cut || severity_of_verdict(view.verdict) == (enum severity)severity) {
                draw_row(screen, area, y++, row, &view);
            }
        }
    }
    return y;
}

/* The keys of the related pages. The boxes show only two links, so broken ones are counted. */
static void hint_segments(const struct screen *screen, struct segment out[HINTS])
{
    struct link_view link;
    size_t broken = 0;
    char word[48] = "links";

    for (size_t i = 0; i < view_links(screen->model); i++) {
        view_link(screen->model, i, &link);
        bool is_broken = link_severity(&link) >= SEV_WARN;
        broken += is_broken && !view_link_is_indirect(screen->model, i) ? 1 : 0;
    }
    bool needs_warning = broken > 0 && screen->facts->trouble == 0;
    if (needs_warning) {
        (void)snprintf(word, sizeof(word), "links: %zu not OK", broken);
    }
    segment_set(&out[0], ROLE_HEAD, 6, "");
    segment_set(&out[1], needs_warning ? ROLE_WARN : ROLE_HEAD, needs_warning ? 2 : 7, "");
    key_label(screen, ACTION_EVIDENCE, "evidence", out[0].text, sizeof(out[0].text));
    if (view_links(screen->model) > 0) {
        key_label(screen, ACTION_LINKS, word, out[1].text, sizeof(out[1].text));
    }
    segment_set(&out[2], ROLE_HEAD, 5, "");
    if (screen->kube != NULL) {
        key_label(screen, ACTION_KUBERNETES, "Kubernetes", out[2].text, sizeof(out[2].text));
    }
}

static void draw_quorum(const struct screen *screen, const struct area *area, int y,
                        bool has_third_region)
{
    bool is_ascii = area->grid->is_ascii;
    struct line line = line_begin(area, y);
    struct segment parts[QUORUM_SEGMENTS + HINTS];
    struct segment *hints = parts + QUORUM_SEGMENTS;
    struct region_view view;

    if (has_third_region) {
        view_region(screen->model, region_of_row(screen->model, 2), &view);
        put_region(screen, &line, 2, &view, 0);
        line.at += 3;
    }
    line_to(&line, 1);
    top_quorum_segments(screen->facts, parts);
    hint_segments(screen, hints);
    (void)segments_fit(parts, QUORUM_SEGMENTS + HINTS, 2, 2, line_left(&line) - 1, is_ascii);
    line_segments(&line, parts, QUORUM_SEGMENTS, 2);
    line_to(&line, area->cols - 1 - segments_cols(hints, HINTS, 2, is_ascii));
    line_segments(&line, hints, HINTS, 2);
}

static void regions_draw(const struct screen *screen, const struct area *area)
{
    int count = (int)view_regions(screen->model);
    int box_rows = area->rows - rows_below_boxes(screen->model);
    struct region_boxes boxes;

    if (screen->state->is_zoomed) {
        region_servers_draw_all(screen, area);
    } else if (may_have_boxes(screen, area->cols) && box_rows >= REGION_BOX_ROWS_LEAST) {
        struct area top = area_part(area, 0, 0, area->cols, box_rows);
        boxes_of(screen, &boxes);
        region_boxes_draw(screen, &boxes, &top);
        if (count > 3) {
            (void)draw_rows(screen, area, 2, box_rows, area->rows - 1);
        }
        draw_quorum(screen, area, area->rows - 1, count == 3);
    } else {
        draw_quorum(screen, area, draw_rows(screen, area, 0, 0, area->rows), false);
    }
}

static size_t regions_count(const struct screen *screen)
{
    return screen->state->is_zoomed ? view_servers(screen->model) : view_regions(screen->model);
}

static void regions_identify(const struct screen *screen, size_t row, struct ui_identity *out)
{
    struct server_view server;
    struct region_view region;

    if (screen->state->is_zoomed) {
        view_server(screen->model, row, &server);
        identity_set(out, server.region, server.name);
    } else {
        view_region(screen->model, region_of_row(screen->model, row), &region);
        identity_set(out, "", region.name);
    }
}

static void regions_refer(const struct screen *screen, size_t row, struct row_ref *out)
{
    struct ui_identity identity;

    regions_identify(screen, row, &identity);
    text_copy(out->name, sizeof(out->name), identity.name);
}

static void regions_command(const struct screen *screen, size_t row, struct strbuf *out)
{
    struct ui_identity identity;

    regions_identify(screen, row, &identity);
    nats_command(out, NULL, screen->state->is_zoomed ? "server info" : "server list",
                 TEXT_PARTS(screen->state->is_zoomed ? identity.name : NULL));
}

const struct panel panel_regions = {
    .name = "regions",
    .shrink[SHAPE_WIDE] = {{35, 8}, {80, 5}, {110, 2}, {130, 0}},
    .shrink[SHAPE_NARROW] = {{45, 7}, {85, 5}, {140, 3}, {160, 0}},
    .shrink[SHAPE_TIGHT] = {{35, 3}, {80, 2}, {110, 0}},
    .want = regions_want,
    .draw = regions_draw,
    .count = regions_count,
    .identify = regions_identify,
    .refer = regions_refer,
    .command = regions_command,
    .detail = region_servers_detail,
};
