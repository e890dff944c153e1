/*
 * panel_links.c - gateway links, every ordered pair of regions.
 *
 * Why:   a region that cannot be reached and a link that is down look alike from one end.
 * How:   a page with one row a link: round trip, backlog, traffic and the last minute.
 * Rules: a link that was seen once stays on the screen as DOWN.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_account_api.h"
#include "farshore/core/views/view_topology.h"

#include "links_transfer.h"
#include "ui/widgets/detail.h"
#include "ui/widgets/place_names.h"
#include "ui/widgets/screen.h"

#define STATE_COLS 21 /* DEGRADED for 1:02:33 */
#define SERVERS_COLS 9
#define VALUE_COLS 9
#define THROUGHPUT_COLS 12

static int pair_cols(const struct screen *screen, const struct area *area, int most)
{
    int width = 8;
    char text[LINK_NAME_BYTES];
    struct link_view view;

    for (size_t i = 0; i < view_links(screen->model); i++) {
        view_link(screen->model, i, &view);
        (void)link_name(area, screen->model, view.from, view.to, LINK_NAME_BYTES, text);
        int cols = grid_text_cols(text, area->grid->is_ascii);
        width = cols > width ? cols : width;
    }
    return width > most ? most : width;
}

/* Which optional columns fit beside name, state and round trip. */
struct link_columns {
    int name_cols;
    bool has_history, has_backlog, has_servers, has_traffic, has_throughput;
};

static struct link_columns columns_of(const struct screen *screen, const struct area *area)
{
    int most = area->cols - 4 - STATE_COLS - VALUE_COLS;
    struct link_columns at = {
        .name_cols = pair_cols(screen, area, most > area->cols / 3 ? most : area->cols / 3)};
    int left = area->cols - 3 - at.name_cols - STATE_COLS - VALUE_COLS;

    at.has_history = left >= VIEW_HISTORY + 3;
    left -= VIEW_HISTORY + 3;
    at.has_backlog = left >= VALUE_COLS;
    at.has_servers = left >= VALUE_COLS + SERVERS_COLS;
    at.has_traffic = left >= 3 * VALUE_COLS + SERVERS_COLS;
    at.has_throughput = left >= 3 * VALUE_COLS + SERVERS_COLS + THROUGHPUT_COLS;
    return at;
}

static void draw_heads(const struct area *area, const struct link_columns *at)
{
    struct line line = line_begin(area, 0);

    line_to(&line, 1);
    line_field(&line, ROLE_HEAD, at->name_cols + 2, "LINK");
    line_field(&line, ROLE_HEAD, STATE_COLS, "STATE");
    line_field_right(&line, ROLE_HEAD, VALUE_COLS, "RTT");
    if (at->has_servers) {
        line_field_right(&line, ROLE_HEAD, SERVERS_COLS, "SERVERS");
    }
    if (at->has_backlog) {
        line_field_right(&line, ROLE_HEAD, VALUE_COLS, "BACKLOG");
    }
    if (at->has_traffic) {
        line_field_right(&line, ROLE_HEAD, VALUE_COLS, "PENDING");
        line_field_right(&line, ROLE_HEAD, VALUE_COLS, "SENT");
    }
    if (at->has_throughput) {
        line_field_right(&line, ROLE_HEAD, THROUGHPUT_COLS, "THROUGHPUT");
    }
    line_put(&line, ROLE_HEAD, at->has_history ? "   LAST 60s" : "");
}

static void draw_row(const struct screen *screen, const struct area *area, int y, size_t index,
                     const struct link_columns *at)
{
    struct line line = line_begin(area, y);
    struct link_view view;
    struct ui_identity identity = {.is_set = false};
    char text[LINK_NAME_BYTES];

    view_link(screen->model, index, &view);
    identity_set(&identity, view.from, view.to);
    if (is_selected(screen, PANEL_LINKS, index, &identity)) {
        line_mark(&line, MARK_SELECTED);
        line_glyph(&line, ROLE_TEXT, GLYPH_CURSOR);
    }
    line_to(&line, 1);
    line_field(&line, ROLE_TEXT, at->name_cols,
               link_name(area, screen->model, view.from, view.to, at->name_cols, text));
    line.at += 2;
    if (view_link_is_indirect(screen->model, index)) {
        line_put(&line, ROLE_DIM, "no direct link is known");
        return;
    }
    line_state(&line, link_severity(&view), link_word(&view));
    if (link_severity(&view) != SEV_OK) {
        line_put(&line, ROLE_TEXT, " for ");
        line_clock(&line, ROLE_TEXT, view.shown_for_ns);
    }
    line_to(&line, 3 + at->name_cols + STATE_COLS);
    line_value(&line, FORM_RTT, VALUE_COLS, &view.rtt_ns);
    if (at->has_servers) {
        (void)snprintf(text, sizeof(text), "%u/%u", view.servers_up, view.servers_known);
        line_field_right(&line, ROLE_TEXT, SERVERS_COLS, text);
    }
    if (at->has_backlog) {
        line_value(&line, FORM_LAG, VALUE_COLS, &view.backlog_ns);
    }
    if (at->has_traffic) {
        line_value(&line, FORM_SHORT, VALUE_COLS, &view.pending_bytes);
        line_value(&line, FORM_RATE, VALUE_COLS, &view.msgs_per_s);
    }
    if (at->has_throughput) {
        line_value(&line, FORM_THROUGHPUT, THROUGHPUT_COLS, &view.bytes_per_s);
    }
    if (at->has_history) {
        line.at += 3;
        line_history(&line, view.history);
    }
}

static void put_legend(struct line *line)
{
    static const char *const keys[][2] = {
        {"#", " up  "}, {"+", " degraded  "}, {".", " down  "}, {"?", " unknown"}};

    line_put(line, ROLE_DIM, "5s a cell, oldest first:  ");
    for (size_t i = 0; i < ARRAY_COUNT(keys); i++) {
        line_history(line, keys[i][0]);
        line_put(line, ROLE_DIM, keys[i][1]);
    }
}

/* `bad` is the number of hidden links that are not OK. */
static void put_more(const struct area *area, int y, size_t more, size_t bad)
{
    struct line line = line_begin(area, y);

    area_fill(area, 0, y, area->cols, 1, ROLE_TEXT);
    line_to(&line, 2);
    line_tally(&line, ROLE_DIM, more);
    line_put(&line, ROLE_DIM, " more links");
    if (bad > 0) {
        line_put(&line, ROLE_WARN, ", ");
        line_tally(&line, ROLE_WARN, bad);
        line_put(&line, ROLE_WARN, " not OK");
    }
}

static size_t count_bad(const struct model *model, size_t from, size_t to)
{
    struct link_view view;
    size_t count = 0;

    for (size_t i = from; i < to; i++) {
        view_link(model, i, &view);
        count += link_severity(&view) != SEV_OK ? 1 : 0;
    }
    return count;
}

/* The legend and the data transfer; blank lines separate them only if everything fits. */
static void draw_below(const struct model *model, const struct area *area, int y,
                       const struct link_columns *at)
{
    int transfer_rows = links_transfer_rows(model);
    int gap = transfer_rows == 0 || y + 3 + transfer_rows <= area->rows ? 1 : 0;

    y += gap;
    if (at->has_history && y < area->rows) {
        struct line line = line_begin(area, y);
        line_to(&line, 1);
        put_legend(&line);
        y += 1 + gap;
    }
    links_transfer_draw(model, area, y, at->name_cols);
}

static void draw_list(const struct screen *screen, const struct area *body)
{
    struct link_columns at = columns_of(screen, body);
    struct area list = page_body(body);
    const struct area *area = &list;
    size_t all = view_links(screen->model);
    size_t rows = (size_t)area->rows;
    size_t first = 0;

    draw_heads(body, &at);
    if (all < rows) {
        draw_below(screen->model, area, (int)all, &at);
    }
    if (all > rows) {
        size_t selected = selected_row(screen, PANEL_LINKS);
        first = selected < all && selected > rows / 2 ? selected - rows / 2 : 0;
        first = first > all - rows ? all - rows : first;
    }
    for (size_t i = first; i < all && i < first + rows; i++) {
        draw_row(screen, area, (int)(i - first), i, &at);
    }
    if (all > rows && rows > 1 && first + rows < all) {
        put_more(area, area->rows - 1, all - first - rows + 1,
                 count_bad(screen->model, first + rows - 1, all));
    }
}

static const char *long_title(const struct model *model)
{
    enum topology topology = view_topology(model);

    return topology == TOPOLOGY_LEAF_NODES        ? "LEAF NODE LINKS"
           : topology == TOPOLOGY_STRETCH_CLUSTER ? "CLUSTER ROUTES"
           : topology == TOPOLOGY_SINGLE_CLUSTER  ? "LINKS"
                                                  : "GATEWAY LINKS";
}

static void links_draw(const struct screen *screen, const struct area *area)
{
    struct area body = page_body(area);
    struct line line = line_begin(&body, 0);

    page_header(screen, area, long_title(screen->model));
    if (view_topology(screen->model) == TOPOLOGY_SINGLE_CLUSTER) {
        line_put(&line, ROLE_DIM, " none: there is only one region");
    } else if (view_links(screen->model) > 0) {
        draw_list(screen, &body);
    } else {
        line_put(&line, ROLE_UNKNOWN,
                 view_has_system_account(screen->model) ? " no server has reported its links yet"
                                                        : " links are " NO_SYSTEM_ACCOUNT_TEXT);
    }
}

static size_t links_count(const struct screen *screen)
{
    return view_links(screen->model);
}

static void links_identify(const struct screen *screen, size_t row, struct ui_identity *out)
{
    struct link_view view;

    view_link(screen->model, row, &view);
    identity_set(out, view.from, view.to);
}

static void links_refer(const struct screen *screen, size_t row, struct row_ref *out)
{
    struct link_view view;

    view_link(screen->model, row, &view);
    (void)snprintf(out->name, sizeof(out->name), "%s->%s", view.from, view.to);
}

static void link_detail(const struct screen *screen, const struct ui_identity *identity,
                        struct detail *detail)
{
    struct link_view view;
    struct line line;
    bool is_found = false;

    for (size_t i = 0; i < view_links(screen->model) && !is_found; i++) {
        view_link(screen->model, i, &view);
        is_found = text_equal(view.from, identity->group) && text_equal(view.to, identity->name);
    }
    if (!is_found) {
        detail_gone(detail);
        return;
    }
    detail_state(detail, link_severity(&view), link_word(&view), view.shown_for_ns,
                 view.shown_since_at_ns);
    line = detail_next(detail, "connected");
    line_tally_of(&line, ROLE_TEXT, view.servers_up, view.servers);
    line_put(&line, ROLE_TEXT, " responding servers; ");
    line_tally(&line, ROLE_TEXT, view.servers_known);
    line_put(&line, ROLE_TEXT, " known");
    detail_value(detail, "round trip", FORM_RTT, &view.rtt_ns);
    detail_value(detail, "sent", FORM_RATE, &view.msgs_per_s);
    detail_value(detail, "pending", FORM_BYTES, &view.pending_bytes);
    detail_value(detail, "backlog", FORM_LAG, &view.backlog_ns);
    detail_value(detail, "throughput", FORM_THROUGHPUT, &view.bytes_per_s);
    links_transfer_detail(screen->model, view.from, view.to, detail);
    line = detail_next(detail, "last 60s");
    line_history(&line, view.history);
    line = detail_next(detail, "");
    put_legend(&line);
}

const struct panel panel_links = {
    .name = "links",
    .draw = links_draw,
    .count = links_count,
    .identify = links_identify,
    .refer = links_refer,
    .detail = link_detail,
    .detail_preposition = "from",
};

const struct page page_links = {
    .name = "links",
    .help = "page: every link between regions",
    .key = "l",
    .key_rank = 8,
    .panel = PANEL_LINKS,
};
