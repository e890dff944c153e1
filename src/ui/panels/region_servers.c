/*
 * region_servers.c - the servers of the regions, a row each, and their popups.
 */
#include "region_servers.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_account_api.h"
#include "farshore/core/views/view_storage.h"
#include "farshore/core/views/view_stream_writes.h"

#include "ui/widgets/place_names.h"

#define NAME_LEAST_COLS 7
#define BAR_COLS 8
#define LIMIT_COLS 13
#define META_LEADER "  meta leader"
#define FACTS_COLS 29 /* beside a name: the cursor, the state, and the storage or the silence */

size_t region_servers_count(const struct model *model, const char *region)
{
    struct server_view view;
    size_t count = 0;

    for (size_t i = 0; i < view_servers(model); i++) {
        view_server(model, i, &view);
        count += text_equal(view.region, region) ? 1 : 0;
    }
    return count;
}

/* "slow conns 3", "lame duck", "indirect": what is wrong with a server that responds. Returns the role. */
static enum theme_role marks_text(const struct model *model, const struct server_view *server,
                                  char out[SEGMENT_BYTES])
{
    int64_t late_ns = view_server_slowness(model, server->name);
    bool has_slow =
        server->slow_consumers.trust != TRUST_UNKNOWN && server->slow_consumers.number > 0;
    char late[DURATION_TEXT_BYTES] = "", slow[VALUE_TEXT_BYTES] = "";

    if (late_ns > 0) {
        (void)duration_print_lag(late, late_ns);
    }
    if (has_slow) {
        (void)value_text(slow, FORM_SHORT, &server->slow_consumers);
    }
    (void)snprintf(out, SEGMENT_BYTES, "%s%s%s%s%s%s", late_ns > 0 ? " late " : "", late,
                   server->is_lameduck ? " lame duck" : "", server->is_via_other ? " indirect" : "",
                   has_slow ? " slow conns " : "", slow);
    return late_ns > 0 ? ROLE_WARN : ROLE_TEXT;
}

/* A gauge of JetStream's storage, low enough not to touch that of the row above. */
static void put_storage(struct line *line, const struct fill_view *fill)
{
    enum theme_role role = fill->is_full                ? ROLE_CRIT
                           : fill->pct >= FILL_WARN_PCT ? ROLE_WARN
                                                        : ROLE_SPARK;

    line_put(line, ROLE_HEAD, fill->is_in_memory ? "mem   " : "store ");
    if (fill->limit == 0) {
        line_field(line, ROLE_NO_VALUE, BAR_COLS + (int)strlen(" 100%"), "-");
        return;
    }
    for (int i = 0; i < BAR_COLS; i++) {
        bool is_used = i * 100 < fill->pct * BAR_COLS;
        line_glyph(line, is_used ? role : ROLE_RULE, is_used ? GLYPH_SPARK_6 : GLYPH_SPARK_0);
    }
    line_printf(line, role == ROLE_SPARK ? ROLE_TEXT : role, " %3d%%", fill->pct);
}

/* The figures that fit before the marks follow in a fixed order, so that the rows stay aligned. */
static void put_load(struct line *line, const struct model *model, const struct server_view *server)
{
    const struct fill_view fill = view_server_fill(model, server->name);
    const struct {
        const char *label;
        enum value_form form;
        int cols;
        const struct value *value;
    } figures[] = {{"  rtt", FORM_RTT, 7, &server->rtt_ns},
                   {"  conns", FORM_SHORT, 6, &server->connections},
                   {"  cpu", FORM_CPU, 7, &server->cpu_milli_pct}};
    char marks[SEGMENT_BYTES], limit[NUMBER_TEXT_BYTES];
    enum theme_role role = marks_text(model, server, marks);
    int reserved = (int)strlen(marks) + 1;

    put_storage(line, &fill);
    if (fill.limit > 0 && line_left(line) >= LIMIT_COLS + reserved) {
        (void)number_print_bytes(limit, fill.limit);
        line_printf(line, ROLE_DIM, " of %-*s", LIMIT_COLS - (int)strlen(" of "), limit);
    }
    for (size_t i = 0;
         i < ARRAY_COUNT(figures) &&
         line_left(line) >= (int)strlen(figures[i].label) + figures[i].cols + reserved;
         i++) {
        line_put(line, ROLE_HEAD, figures[i].label);
        line_value(line, figures[i].form, figures[i].cols, figures[i].value);
    }
    if (server->is_meta_leader && line_left(line) >= (int)strlen(META_LEADER) + reserved) {
        line_put(line, ROLE_TEXT, META_LEADER);
    }
    if (marks[0] != '\0') {
        line->at += line_left(line) > reserved ? 2 : 1;
        line_words(line, role, line_left(line), marks + 1);
    }
}

static void draw_server(const struct screen *screen, const struct area *area, int row,
                        const struct server_view *server, int name_cols,
                        const struct name_set *names, size_t position)
{
    struct line line = line_begin(area, row);
    struct ui_identity identity = {.is_set = false};

    identity_set(&identity, server->region, server->name);
    if (screen->state->is_zoomed && is_selected(screen, PANEL_REGIONS, position, &identity)) {
        line_mark(&line, MARK_SELECTED);
        line_glyph(&line, ROLE_TEXT, GLYPH_CURSOR);
    }
    line_to(&line, 1);
    line_name(&line, ROLE_TEXT, name_cols, server->name, names);
    line.at += 2;
    line_state(&line, severity_of_server(server->state), server_word(server->state));
    line_to(&line, 1 + name_cols + 2 + 5);
    line.at++;
    if (server->state == SERVER_UP || server->state == SERVER_STALE) {
        put_load(&line, screen->model, server);
    } else if (server->age_ns >= 0) {
        line_put(&line, ROLE_TEXT, "no response for ");
        line_age(&line, ROLE_TEXT, 0, server->age_ns);
    } else {
        line_put(&line, ROLE_TEXT, "never responded");
    }
}

static int name_width(const struct screen *screen, const char *region, int area_cols)
{
    struct server_view view;
    int most = area_cols - FACTS_COLS > area_cols / 4 ? area_cols - FACTS_COLS : area_cols / 4;
    int width = NAME_LEAST_COLS;

    for (size_t i = 0; i < view_servers(screen->model); i++) {
        view_server(screen->model, i, &view);
        if (region == NULL || text_equal(view.region, region)) {
            int cols = grid_text_cols(view.name, screen->root.grid->is_ascii);
            width = cols > width ? cols : width;
        }
    }
    return width > most ? most : width;
}

void region_servers_draw(const struct screen *screen, const struct area *area, int y, int rows,
                         const struct region_view *region)
{
    size_t count = region_servers_count(screen->model, region->name);
    bool is_cut = (int)count > rows;
    int room = is_cut ? rows - 1 : rows;
    int name_cols = name_width(screen, region->name, area->cols);
    struct place_names servers;
    const struct name_set *names = server_names(screen->model, &servers);
    int shown = 0;
    struct server_view view;

    for (int pass = is_cut ? 0 : 2; pass < 3 && pass != (is_cut ? 2 : 3); pass++) {
        for (size_t i = 0; i < view_servers(screen->model) && shown < room; i++) {
            view_server(screen->model, i, &view);
            bool is_trouble = view.state != SERVER_UP;
            if (text_equal(view.region, region->name) && (pass == 2 || is_trouble == (pass == 0))) {
                draw_server(screen, area, y + shown, &view, name_cols, names, i);
                shown++;
            }
        }
    }
    if (is_cut && rows > 0) {
        struct line line = line_begin(area, y + room);
        line_to(&line, 2);
        line_tally(&line, ROLE_DIM, count - (size_t)shown);
        line_put(&line, ROLE_DIM, " more servers");
    }
    if (count == 0 && rows > 0) {
        struct line line = line_begin(area, y);
        line_to(&line, 1);
        line_put(&line, ROLE_UNKNOWN,
                 view_has_system_account(screen->model) ? "no server has responded yet"
                                                        : "servers " NO_SYSTEM_ACCOUNT_TEXT);
    }
}

/* "REGION rg1  primary --- DOWN --" */
static void draw_title(const struct screen *screen, const struct area *area,
                       const struct region_view *region)
{
    const char *word = verdict_word(region->verdict);
    char title[UI_NAME_BYTES + 64];

    (void)snprintf(title, sizeof(title), "REGION %s  %s", region->name,
                   name_of(&names_region_role, region->role));
    struct line line = header_begin(screen, area, PANEL_REGIONS, title);
    line.at += 2;
    line_state(&line, severity_of_verdict(region->verdict), word);
    header_end(&line, "");
}

/* The selected server's row when zoomed. Each region adds a title row and a blank row. */
static int zoomed_row(const struct screen *screen)
{
    struct server_view server;
    struct region_view region;
    size_t selected = selected_row(screen, PANEL_REGIONS);
    int row = 0;

    for (size_t i = 0; i < view_regions(screen->model); i++) {
        view_region(screen->model, i, &region);
        row++;
        for (size_t k = 0; k < view_servers(screen->model); k++) {
            view_server(screen->model, k, &server);
            if (text_equal(server.region, region.name)) {
                if (k == selected) {
                    return row;
                }
                row++;
            }
        }
        row++;
    }
    return 0;
}

void region_servers_draw_all(const struct screen *screen, const struct area *area)
{
    struct region_view view;
    int total = (int)view_servers(screen->model) + 2 * (int)view_regions(screen->model);
    int selected = zoomed_row(screen);
    int skip = selected - area->rows / 2;

    skip = skip > total - area->rows ? total - area->rows : skip;
    int y = skip > 0 ? -skip : 0;

    for (size_t i = 0; i < view_regions(screen->model); i++) {
        view_region(screen->model, i, &view);
        int rows = (int)region_servers_count(screen->model, view.name);
        if (y >= 0 && y < area->rows) {
            struct area title = area_part(area, 0, y, area->cols, 1);
            draw_title(screen, &title, &view);
        }
        region_servers_draw(screen, area, y + 1, rows < 1 ? 1 : rows, &view);
        y += 2 + (rows < 1 ? 1 : rows);
    }
}

static void server_detail(const struct screen *screen, const struct ui_identity *identity,
                          struct detail *detail)
{
    struct server_view view;
    bool is_found = false;

    for (size_t i = 0; i < view_servers(screen->model) && !is_found; i++) {
        view_server(screen->model, i, &view);
        is_found =
            text_equal(view.name, identity->name) && text_equal(view.region, identity->group);
    }
    if (!is_found) {
        detail_gone(detail);
        return;
    }
    detail_state(detail, severity_of_server(view.state), server_word(view.state), view.for_ns,
                 view.since_at_ns);
    detail_ago(detail, "last response", view.age_ns);
    detail_text(detail, "region", view.region);
    detail_text(detail, "version", view.version);
    detail_text(detail, "host", view.host);
    detail_value(detail, "round trip", FORM_RTT, &view.rtt_ns);
    detail_value(detail, "connections", FORM_COUNT, &view.connections);
    detail_value(detail, "slow consumers", FORM_COUNT, &view.slow_consumers);
    detail_value(detail, "cpu", FORM_CPU, &view.cpu_milli_pct);
    detail_value(detail, "memory", FORM_BYTES, &view.mem_bytes);
    detail_text(detail, "meta leader", view.is_meta_leader ? "yes" : "no");
    detail_text(detail, "lame duck", view.is_lameduck ? "yes: the server is shutting down" : "no");
    detail_text(detail, "reached", view.is_via_other ? "only through another region" : "directly");
}

static void region_detail(const struct screen *screen, const struct region_view *region,
                          struct detail *detail)
{
    size_t count = region_servers_count(screen->model, region->name);
    int rows = count < 1 ? 1 : (int)count;

    detail_state(detail, severity_of_verdict(region->verdict), verdict_word(region->verdict),
                 region->for_ns, region->since_at_ns);
    detail_text(detail, "role", name_of(&names_region_role, region->role));
    struct line line = detail_next(detail, "reason");
    int y = detail->rows - 1 - detail->scroll;
    detail->rows +=
        line_wrapped(detail->area, y, line.at, ROLE_TEXT, region->reason, &line) - y - 1;
    detail_value(detail, region->shows_own_clients ? "connections" : "clients", FORM_COUNT,
                 &region->shown_clients);
    detail->rows++;
    region_servers_draw(screen, detail->area, detail->rows - detail->scroll, rows, region);
    detail->rows += rows;
}

void region_servers_detail(const struct screen *screen, const struct ui_identity *identity,
                           struct detail *detail)
{
    struct region_view view;

    if (identity->group[0] != '\0') {
        server_detail(screen, identity, detail);
        return;
    }
    for (size_t i = 0; i < view_regions(screen->model); i++) {
        view_region(screen->model, i, &view);
        if (text_equal(view.name, identity->name)) {
            region_detail(screen, &view, detail);
            return;
        }
    }
    detail_gone(detail);
}
