/*
 * panel_dns.c - what DNS tells the world, a line a record.
 *
 * Why:   where users go is a region's other half; a failover is not over before they follow.
 * How:   the worst records first. Columns come in the order of their use as long as there is room; while
 *        old answers live, how many have gone and when the last one will stands in their place.
 * Rules: all that has no room is on the page behind `d`. In a single row the worst record stands for all.
 * See:   dns.c, page_dns.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/number.h"

#include "ui/widgets/dns.h"
#include "ui/widgets/screen.h"

#define NAME_LEAST 20
#define AGE_COLS 5
#define GAP 2
#define ROWS_MOST 8 /* that it asks for; the worst stand first */
#define ROWS_MOST_NARROW 4

/* Widths; 0: there is no room for it. */
struct dns_columns {
    int name, region, state, ttl, resolvers, auth, age;
    bool is_full; /* "resolvers 5/5", not "res 5/5" */
};

static int dns_want(const struct screen *screen, int cols)
{
    uint32_t count = view_dns_count(screen->model);
    uint32_t most = screen->layout.is_wide ? ROWS_MOST : ROWS_MOST_NARROW;

    (void)cols;
    return screen->layout.is_tight ? 0 : 1 + (int)(count < 1 ? 1 : count < most ? count : most);
}

static int larger(int a, int b)
{
    return a > b ? a : b;
}

static int digits(uint64_t number)
{
    char text[NUMBER_TEXT_BYTES];

    return (int)number_print_grouped(text, (int64_t)number);
}

static bool is_ok(const struct dns_record_view *record)
{
    return record->severity == SEV_OK;
}

/* Take columns for something if they are there, with the gap before it. */
static int take(int *left, int cols)
{
    if (cols + GAP > *left) {
        return 0;
    }
    *left -= cols + GAP;
    return cols;
}

/* The widest of each column, over all records, so that nothing moves when one of them changes its place. */
static struct dns_columns columns_of(const struct screen *screen, const struct area *area,
                                     const struct dns_rows *rows)
{
    struct dns_columns most = {.region = 1, .state = 2, .age = AGE_COLS};
    struct dns_columns out = {0};
    struct dns_record_view record;
    char name[DNS_TEXT_BYTES];

    for (uint32_t i = 0; i < rows->count; i++) {
        view_dns_record(screen->model, rows->order[i], &record);
        dns_name_text(&record, name, sizeof(name));
        most.name = larger(most.name, grid_text_cols(name, area->grid->is_ascii));
        if (record.region != NULL || record.to != NULL) {
            most.region = larger(most.region,
                                 grid_text_cols(record.region != NULL ? record.region : record.to,
                                                area->grid->is_ascii));
        }
        most.state = larger(most.state, (is_ok(&record) ? 0 : 3) +
                                            (int)strlen(dns_state_word(screen->model, &record)));
        most.ttl = larger(most.ttl, 4 + (record.ttl_s >= 0 ? digits((uint64_t)record.ttl_s) : 1));
        most.resolvers =
            larger(most.resolvers, 5 + digits(record.cache_agree) + digits(record.cache_of));
        most.auth = larger(most.auth, 6 + digits(record.auth_agree) + digits(record.auth_of));
    }
    int least = most.name < NAME_LEAST ? most.name : NAME_LEAST;
    int left = area->cols - 2 - least;
    out.region = take(&left, most.region > 12 ? 12 : most.region);
    out.state = take(&left, most.state);
    out.resolvers = take(&left, most.resolvers);
    out.age = take(&left, most.age);
    out.ttl = take(&left, most.ttl);
    int more = most.name - least < left ? most.name - least : left;
    out.name = least + larger(more, 0);
    left -= larger(more, 0);
    out.auth = take(&left, most.auth);
    out.is_full = out.resolvers > 0 && left >= 6;
    out.resolvers += out.is_full ? 6 : 0;
    return out;
}

static void put_tally(struct line *line, const char *label, int cols, uint32_t agree, uint32_t of)
{
    int end = line->at + cols;

    line_put(line, ROLE_LABEL, label);
    line_tally_of(line, of == 0 ? ROLE_UNKNOWN : agree < of ? ROLE_WARN : ROLE_TEXT, agree, of);
    line->at = end + GAP;
}

static void put_state(struct line *line, const struct screen *screen,
                      const struct dns_record_view *record, const struct dns_columns *at)
{
    int start = line->at;

    if (at->state == 0) {
        return;
    }
    line_state(line, record->severity, dns_state_word(screen->model, record));
    line->at = start + at->state + GAP;
}

static void put_values(struct line *line, const struct dns_record_view *record,
                       const struct dns_columns *at)
{
    struct value ttl = {.number = record->ttl_s,
                        .age_ns = record->age_ns,
                        .trust = record->ttl_s < 0 ? TRUST_UNKNOWN : record->trust};
    int end = line->at + at->ttl;

    if (at->ttl > 0) {
        line_put(line, ROLE_LABEL, "ttl ");
        line_value(line, FORM_COUNT, 0, &ttl);
        line->at = end + GAP;
    }
    if (at->resolvers > 0) {
        put_tally(line, at->is_full ? "resolvers " : "res ", at->resolvers, record->cache_agree,
                  record->cache_of);
    }
    if (at->auth > 0) {
        put_tally(line, "AUTH ", at->auth, record->auth_agree, record->auth_of);
    }
}

/* How far a change is, in the place of the state and of what will hold only behind it. */
static void put_progress(struct line *line, const struct dns_record_view *record,
                         const struct dns_columns *at)
{
    char text[DNS_TEXT_BYTES];

    line_severity(line, record->severity);
    line->at++;
    int room = line_left(line) - (at->age > 0 ? at->age + 1 + GAP : 1);
    room = room > 0 ? room : 0;
    dns_progress_text(record, room, text, sizeof(text));
    line_field(line, ROLE_TEXT, room, text);
}

static void identify(const struct dns_record_view *record, struct ui_identity *out)
{
    identity_set(out, record->type, record->name);
}

static void draw_record(const struct screen *screen, const struct area *area, int y, uint32_t row,
                        const struct dns_rows *rows, const struct dns_columns *at)
{
    struct line line = line_begin(area, y);
    struct ui_identity identity = {.is_set = false};
    struct dns_record_view record;
    char text[DNS_TEXT_BYTES];

    view_dns_record(screen->model, rows->order[row], &record);
    identify(&record, &identity);
    const char *region = record.region != NULL ? record.region : record.to;
    if (is_selected(screen, PANEL_DNS, row, &identity)) {
        line_mark(&line, MARK_SELECTED);
        line_glyph(&line, ROLE_TEXT, GLYPH_CURSOR);
    }
    line_to(&line, 1);
    dns_name_text(&record, text, sizeof(text));
    line_field(&line, ROLE_TEXT, at->name, text);
    line.at += GAP;
    if (at->region > 0) {
        line_field(&line, region != NULL ? ROLE_TITLE : ROLE_NO_VALUE, at->region,
                   region != NULL ? region : "-");
        line.at += GAP;
    }
    if (record.to != NULL) {
        put_progress(&line, &record, at);
    } else {
        put_state(&line, screen, &record, at);
        put_values(&line, &record, at);
    }
    if (at->age > 0) {
        line.at = area->cols - at->age - 1;
        line_age(&line, record.trust == TRUST_OK ? ROLE_DIM : ROLE_STALE, at->age, record.age_ns);
    }
}

static void put_more(const struct area *area, int y, uint32_t more)
{
    struct line line = line_begin(area, y);

    area_fill(area, 0, y, area->cols, 1, ROLE_TEXT);
    line_to(&line, 2);
    line_tally(&line, ROLE_DIM, more);
    line_put(&line, ROLE_DIM, " more records");
}

static void draw_records(const struct screen *screen, const struct area *area,
                         const struct dns_rows *rows)
{
    struct dns_columns at = columns_of(screen, area, rows);
    uint32_t room = (uint32_t)area->rows;
    uint32_t first = 0;

    if (rows->count > room) {
        size_t selected = selected_row(screen, PANEL_DNS);
        first = selected < rows->count && selected > room / 2 ? (uint32_t)selected - room / 2 : 0;
        first = first > rows->count - room ? rows->count - room : first;
    }
    for (uint32_t i = first; i < rows->count && i < first + room; i++) {
        draw_record(screen, area, (int)(i - first), i, rows, &at);
    }
    if (room > 1 && first + room < rows->all) {
        put_more(area, area->rows - 1, rows->all - first - room + 1);
    }
}

static void dns_draw(const struct screen *screen, const struct area *area)
{
    struct area list = *area;
    struct dns_rows rows;

    dns_rows_read(screen->model, &rows);
    if (area->rows > 1) {
        struct line line = header_begin(screen, area, PANEL_DNS, "DNS  who serves users now");
        char hint[32];
        (void)snprintf(hint, sizeof(hint), "%s more", key_hint(screen, ACTION_DNS));
        header_end(&line, hint);
        list = area_part(area, 0, 1, area->cols, area->rows - 1);
    }
    if (rows.count > 0) {
        draw_records(screen, &list, &rows);
        return;
    }
    struct line line = line_begin(&list, 0);
    line_to(&line, 1);
    line_put(&line, ROLE_UNKNOWN, "?");
    line_put(&line, ROLE_DIM, "  unknown: the configuration names no `dns.records`");
}

static size_t dns_count(const struct screen *screen)
{
    uint32_t count = view_dns_count(screen->model);

    return count < DNS_ROWS ? count : DNS_ROWS;
}

static void dns_identify(const struct screen *screen, size_t row, struct ui_identity *out)
{
    struct dns_record_view record;
    struct dns_rows rows;

    dns_rows_read(screen->model, &rows);
    view_dns_record(screen->model, rows.order[row], &record);
    identify(&record, out);
}

const struct panel panel_dns = {
    .name = "dns",
    .column = COLUMN_RIGHT,
    .shrink[SHAPE_NARROW] = {{60, 3}, {80, 0}},
    .shrink[SHAPE_TIGHT] = {{20, 0}},
    .want = dns_want,
    .draw = dns_draw,
    .count = dns_count,
    .identify = dns_identify,
    .page = PAGE_DNS,
};
