/*
 * panel_dns.c - the DNS panel, with one line per record, worst first.
 *
 * How:   the name and its target region, then TTL, name servers and resolvers as space allows.
 *        While old answers are cached, the progress of the change replaces those.
 * Rules: with a single row, only the worst record is shown. The DNS page has the rest.
 * See:   dns.c, page_dns.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"

#include "ui/widgets/dns.h"
#include "ui/widgets/screen.h"

#define GAP 3
#define ROWS_MOST 8 /* records that the panel requests rows for */
#define ROWS_MOST_NARROW 4

struct dns_columns {
    int name, target; /* widths */
};

static int dns_want(const struct screen *screen, int)
{
    uint32_t count = view_dns_count(screen->model);
    uint32_t most = screen->layout.is_wide ? ROWS_MOST : ROWS_MOST_NARROW;

    return screen->layout.is_tight ? 0 : 1 + (int)(count < most ? count : most);
}

/* "-> rg1 (DOWN)"; without a single region, what is wrong: "EMPTY (no such record)". */
static void target_text(const struct screen *screen, const struct dns_record_view *record,
                        char out[DNS_TEXT_BYTES])
{
    const char *region = record->region != NULL ? record->region : record->to;
    const char *word = dns_state_word(screen->model, record);

    if (region != NULL) {
        (void)snprintf(out, DNS_TEXT_BYTES, "%s %.60s (%s)", glyph_text(&screen->root, GLYPH_ARROW),
                       region, word);
    } else {
        (void)snprintf(out, DNS_TEXT_BYTES, "%s%s", word,
                       record->verdict == DNS_EMPTY     ? " (no record)"
                       : record->verdict == DNS_FOREIGN ? " address"
                       : record->verdict == DNS_MIXED   ? " regions"
                                                        : "");
    }
}

/* Widths are taken over all records, so that columns do not shift when records are reordered. */
static struct dns_columns columns_of(const struct screen *screen, const struct area *area,
                                     const struct dns_rows *rows)
{
    struct dns_columns most = {0};
    struct dns_record_view record;
    char text[DNS_TEXT_BYTES];

    for (uint32_t i = 0; i < rows->count; i++) {
        view_dns_record(screen->model, rows->order[i], &record);
        dns_name_text(&record, text, sizeof(text));
        int cols = grid_text_cols(text, area->grid->is_ascii);
        most.name = cols > most.name ? cols : most.name;
        target_text(screen, &record, text);
        cols = grid_text_cols(text, area->grid->is_ascii);
        most.target = cols > most.target ? cols : most.target;
    }
    int room = area->cols - 2 - GAP - most.target;
    room = room > area->cols / 2 ? area->cols / 2 : room < area->cols / 4 ? area->cols / 4 : room;
    most.name = most.name < room ? most.name : room;
    return most;
}

static void tally_segment(struct segment *out, int rank, const char *label, uint32_t agree,
                          uint32_t of)
{
    segment_set(out, of == 0 ? ROLE_UNKNOWN : agree < of ? ROLE_WARN : ROLE_TEXT, rank, "");
    (void)snprintf(out->text, sizeof(out->text), "%s %u/%u", label, agree, of);
}

static void put_values(struct line *line, const struct dns_record_view *record)
{
    struct segment parts[4];
    char age[DURATION_TEXT_BYTES];

    segment_set(&parts[0], record->trust == TRUST_OK ? ROLE_TEXT : ROLE_STALE, 3, "TTL unknown");
    if (record->ttl_s >= 0) {
        (void)snprintf(parts[0].text, sizeof(parts[0].text), "TTL %llds", (long long)record->ttl_s);
    }
    tally_segment(&parts[1], 4, "name servers", record->auth_agree, record->auth_of);
    tally_segment(&parts[2], 2, "resolvers", record->cache_agree, record->cache_of);
    if (record->remark != NULL) {
        bool is_from_api = record->basis == DNS_BASIS_API;
        segment_set(&parts[1], is_from_api ? ROLE_TEXT : ROLE_UNKNOWN, 4,
                    is_from_api ? "from the API" : "not visible in DNS");
        segment_set(&parts[2], ROLE_TEXT, 2, "");
    }
    if (record->answering == DNS_PAIR_SECONDARY || record->answering == DNS_PAIR_PINNED) {
        segment_set(&parts[2], record->is_diverted ? ROLE_WARN : ROLE_TEXT, 1,
                    record->answering == DNS_PAIR_PINNED ? "pinned" : "SECONDARY answers");
    }
    segment_set(&parts[3], ROLE_STALE, 1, "");
    if (record->trust != TRUST_OK && record->age_ns >= 0) {
        (void)duration_print_age(age, record->age_ns);
        (void)snprintf(parts[3].text, sizeof(parts[3].text), "%s old", age);
    }
    line_segments(line, parts, 4, GAP);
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
    if (is_selected(screen, PANEL_DNS, row, &identity)) {
        line_mark(&line, MARK_SELECTED);
        line_glyph(&line, ROLE_TEXT, GLYPH_CURSOR);
    }
    line_to(&line, 1);
    dns_name_text(&record, text, sizeof(text));
    line_field(&line, ROLE_TEXT, at->name, text);
    line.at += GAP - 1;
    target_text(screen, &record, text);
    line_field(&line, role_of_severity(record.severity), at->target, text);
    line.at += GAP;
    if (record.to != NULL) {
        dns_progress_text(&record, line_left(&line), text, sizeof(text));
        line_words(&line, ROLE_TEXT, line_left(&line), text);
    } else {
        put_values(&line, &record);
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
    if (area->rows > 1 || rows.count == 0) {
        struct line line = header_begin(screen, area, PANEL_DNS, "DNS");
        char hint[48] = "";
        if (rows.count == 0) {
            line_put(&line, ROLE_DIM, "  not monitored: no `dns.records` are configured");
        } else {
            key_label(screen, ACTION_DNS, "more", hint, sizeof(hint));
        }
        header_end(&line, hint);
        list = page_body(area);
    }
    if (rows.count > 0) {
        draw_records(screen, &list, &rows);
    }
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
    .shrink[SHAPE_WIDE] = {{55, 4}, {105, 2}, {118, 0}},
    .shrink[SHAPE_NARROW] = {{60, 3}, {115, 2}, {138, 0}},
    .shrink[SHAPE_TIGHT] = {{20, 0}},
    .want = dns_want,
    .draw = dns_draw,
    .count = dns_count,
    .identify = dns_identify,
    .page = PAGE_DNS,
};
