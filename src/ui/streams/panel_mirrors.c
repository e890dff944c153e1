/*
 * panel_mirrors.c - the table of streams: each copy's lag, and what a failover would lose.
 *
 * How:   columns are dropped by rank as the width shrinks. Unhealthy rows come first. Rows that do
 *        not fit are folded, healthy ones first, and the last row counts them.
 * Rules: the lag is origin minus mirror, never the server's figure. Every number shows its trust.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/core/view_moved.h"

#include "columns.h"
#include "spark.h"
#include "stream_detail.h"
#include "ui/widgets/row_view.h"
#include "ui/widgets/screen.h"

#define ROWS_MOST 512
#define MOVED_MOST 8 /* lines for failed-over streams */
#define SOURCE_MARK " (source)"

enum {
    COL_ACCOUNT,
    COL_STREAM,
    COL_MIRROR,
    COL_STATE,
    COL_LAG,
    COL_LAG_TIME,
    COL_SPARK,
    COL_WRITES,
    COL_CONTACT,
    COL_CONSUMERS,
    COL_LOSS,
    COLS
};

struct table {
    struct column at[COLS];
    int64_t scale; /* of all sparklines, so that rows can be compared */
    char spark_head[VALUE_TEXT_BYTES + 16];
};

static void widen_for_names(const struct screen *screen, struct column *at)
{
    const struct mirror_rows *rows = screen->mirrors;
    bool is_ascii = screen->root.grid->is_ascii;

    for (size_t i = 0; i < rows->count && i < ROWS_MOST; i++) {
        const struct mirror_row *row = &rows->rows[i];
        int mark = row->kind == ROW_OF_SOURCE ? (int)strlen(SOURCE_MARK) : 0;
        column_widen(&at[COL_ACCOUNT], grid_text_cols(row->account, is_ascii), 8, 20);
        column_widen(&at[COL_STREAM], grid_text_cols(mirror_row_origin(row), is_ascii), 16, 48);
        if (row->kind != ROW_OF_STREAM) {
            column_widen(&at[COL_MIRROR], grid_text_cols(row->stream, is_ascii) + mark, 17, 48);
        }
    }
}

static int64_t scale_of(const struct screen *screen, const size_t *shown, size_t count)
{
    int64_t scale = 0;

    for (size_t i = 0; i < count; i++) {
        const struct mirror_row *row = &screen->mirrors->rows[shown[i]];
        struct mirror_view view;
        struct minute lag;
        if (row->kind == ROW_OF_MIRROR) {
            view_mirror_lag(screen->model, row->index, &view);
            view_lag_minute(screen->model, row->index, &lag);
            int64_t own = spark_lag_scale(&lag, &view.rate_per_s);
            scale = own > scale ? own : scale;
        }
    }
    return scale;
}

static void table_place(const struct screen *screen, int cols, int64_t scale, struct table *out)
{
    const char *account = screen->mirrors->has_accounts ? "ACCOUNT" : NULL;
    char top[VALUE_TEXT_BYTES];

    *out = (struct table){
        .scale = scale,
        .at = {
            [COL_ACCOUNT] = {.head = account, .rank = 2},
            [COL_STREAM] = {.head = "STREAM"},
            [COL_MIRROR] = {.head = "MIRROR", .rank = 4},
            [COL_STATE] = {.head = "STATE", .least = 10},
            [COL_LAG] = {.head = "LAG", .rank = 3, .least = 7, .is_right = true},
            [COL_LAG_TIME] = {.head = "LAG TIME", .rank = RANK_EXTRA, .is_right = true},
            [COL_SPARK] = {.head = scale > 0 ? out->spark_head : NULL, .rank = 5, .least = 16},
            [COL_WRITES] = {.head = "WRITE RATE", .rank = RANK_EXTRA + 1, .is_right = true},
            [COL_CONTACT] = {.head = "LAST CONTACT", .rank = RANK_EXTRA + 2, .is_right = true},
            [COL_CONSUMERS] = {.head = "CONSUMERS", .rank = 6, .is_right = true},
            [COL_LOSS] = {.head = "LOSS IF PROMOTED", .rank = 1, .least = 18, .want = 32},
        }};
    spark_scale_text(top, scale);
    (void)snprintf(out->spark_head, sizeof(out->spark_head), "LAG 60s (0-%s)", top);
    widen_for_names(screen, out->at);
    columns_place(out->at, COLS, cols);
}

static void draw_names(const struct line *line, const struct mirror_row *row,
                       const struct row_view *view, const struct column *at)
{
    char name[UI_NAME_BYTES + sizeof(SOURCE_MARK)];

    column_text(line, &at[COL_ACCOUNT], ROLE_TEXT, row->account);
    column_text(line, &at[COL_STREAM], ROLE_TEXT, row_stream_name(mirror_row_origin(row), name));
    if (row->kind == ROW_OF_STREAM) {
        column_text(line, &at[COL_MIRROR], ROLE_NO_VALUE,
                    view->fate.action == FATE_UNKNOWN ? "?" : "none");
    } else {
        (void)snprintf(name, sizeof(name), "%s%s", row->stream,
                       row->kind == ROW_OF_SOURCE ? SOURCE_MARK : "");
        column_text(line, &at[COL_MIRROR], ROLE_TEXT, name);
    }
}

static void draw_numbers(const struct line *line, const struct row_view *row,
                         const struct column *at)
{
    const struct mirror_view *view = &row->numbers;
    char text[VALUE_TEXT_BYTES + 1] = ">";
    enum theme_role role = value_text(text + 1, FORM_LAG, &view->lag_ns);

    column_value(line, &at[COL_LAG], FORM_COUNT, &view->lag_msgs);
    column_text(line, &at[COL_LAG_TIME], role, view->is_lag_at_least ? text : text + 1);
    column_value(line, &at[COL_WRITES], FORM_RATE, &view->rate_per_s);
    if (view->contact_ns.trust == TRUST_UNKNOWN && row->kind != ROW_OF_STREAM) {
        column_text(line, &at[COL_CONTACT], ROLE_NO_VALUE, "never");
    } else {
        column_value(line, &at[COL_CONTACT], FORM_AGE, &view->contact_ns);
    }
}

/* Of the origin. */
static struct value consumers_of(const struct model *model, const struct mirror_row *row)
{
    size_t index = row->kind == ROW_OF_MIRROR ? view_mirror_origin(model, row->index) : row->index;
    struct stream_view origin;

    if (row->kind == ROW_OF_SOURCE || !view_stream(model, index, &origin)) {
        return (struct value){.age_ns = -1, .trust = TRUST_UNKNOWN};
    }
    return origin.consumers;
}

static void draw_row(const struct screen *screen, const struct area *area, int y, size_t position,
                     const struct table *table)
{
    const struct mirror_row *row = &screen->mirrors->rows[position];
    const struct column *at = table->at;
    struct line line = line_begin(area, y);
    struct ui_identity identity = {.is_set = false};
    struct value consumers = consumers_of(screen->model, row);
    struct row_view view;
    char loss[UI_NAME_BYTES];

    row_view_read(screen->mirrors, screen->model, position, &view);
    mirror_rows_identify(screen->mirrors, position, &identity);
    if (is_selected(screen, PANEL_MIRRORS, position, &identity)) {
        line_mark(&line, MARK_SELECTED);
        line_glyph(&line, ROLE_TEXT, GLYPH_CURSOR);
    }
    draw_names(&line, row, &view, at);
    column_text(&line, &at[COL_STATE], role_of_severity(view.severity), view.state);
    draw_numbers(&line, &view, at);
    if (row->kind == ROW_OF_MIRROR) {
        struct line cell = column_cell(&line, &at[COL_SPARK]);
        struct minute lag;
        view_lag_minute(screen->model, row->index, &lag);
        /* The selection makes a severity the background, which would turn the bars upside down. */
        line_spark(&cell, line.marks != 0 ? ROLE_SPARK : row_spark_role(&view), &lag, table->scale);
    }
    column_value(&line, &at[COL_CONSUMERS], FORM_COUNT, &consumers);
    enum theme_role role = row_loss_text(&view, at[COL_LOSS].cols, loss, sizeof(loss));
    column_text(&line, &at[COL_LOSS], role, loss);
}

/* Choose the rows to show: positions in the order; returns how many. */
static size_t choose_rows(const struct screen *screen, size_t room, size_t *out)
{
    const struct mirror_rows *rows = screen->mirrors;
    size_t selected = rows->selected;
    bool is_chosen = screen->state->selected[PANEL_MIRRORS].is_set && selected < rows->count;
    size_t trouble = rows->trouble < room ? rows->trouble : room;
    size_t fine = room - trouble;
    size_t count = 0;
    bool has_selected = false;

    for (size_t i = 0; i < rows->count && count < room; i++) {
        size_t *left = rows->rows[i].is_trouble ? &trouble : &fine;
        if (*left > 0) {
            (*left)--;
            has_selected = has_selected || i == selected;
            out[count++] = i;
        }
    }
    if (is_chosen && !has_selected && count > 0) {
        out[count - 1] = selected;
    }
    return count;
}

static size_t choose_window(const struct screen *screen, size_t room, size_t *out)
{
    const struct mirror_rows *rows = screen->mirrors;
    size_t selected = rows->selected;
    size_t first = selected < rows->count && selected > room / 2 ? selected - room / 2 : 0;

    first = first + room > rows->count ? rows->count - room : first;
    for (size_t i = 0; i < room; i++) {
        out[i] = first + i;
    }
    return room;
}

/* Append "[s] sort". */
static void hint_add(const struct screen *screen, enum action action, const char *word, char *out,
                     size_t out_bytes)
{
    size_t used = strlen(out);
    char label[64];

    key_label(screen, action, word, label, sizeof(label));
    (void)snprintf(out + used, out_bytes - used, "%s%s", used > 0 ? "  " : "", label);
}

static void draw_fold(const struct screen *screen, const struct area *area, int y,
                      const size_t *shown, size_t count)
{
    const struct mirror_rows *rows = screen->mirrors;
    size_t hidden = rows->count - count;
    size_t trouble = rows->trouble;
    struct line line = line_begin(area, y);
    char hint[96] = "";

    for (size_t i = 0; i < count; i++) {
        trouble -= rows->rows[shown[i]].is_trouble ? 1 : 0;
    }
    line_to(&line, 1);
    line_tally(&line, ROLE_TEXT, hidden);
    line_put(&line, ROLE_TEXT, " more, ");
    if (trouble > 0) {
        line_tally(&line, ROLE_WARN, trouble);
        line_put(&line, ROLE_WARN, trouble == 1 ? " needs attention" : " need attention");
    } else {
        line_put(&line, ROLE_OK, hidden == 1 ? "OK" : "all OK");
    }
    hint_add(screen, ACTION_UNFOLD, "scroll through all", hint, sizeof(hint));
    line.at += 3;
    line_put(&line, ROLE_DIM, hint);
}

static int count_moved(const struct screen *screen)
{
    struct moved_stream_view moved;
    int count = 0;

    for (size_t at = 0;
         screen->state->filter[0] == '\0' && view_moved_stream(screen->model, &at, &moved);) {
        count++;
    }
    return count;
}

/*
 * A promoted stream is not a mirror, so it has no row. These lines use the space that rows leave.
 */
static void draw_moved(const struct screen *screen, const struct area *area, int y)
{
    struct moved_stream_view moved;
    char name[UI_NAME_BYTES];
    size_t at = 0;

    for (int left = count_moved(screen); left > 0 && y < area->rows; left--, y++) {
        struct line line = line_begin(area, y);
        line_to(&line, 1);
        if (left > 1 && y + 1 == area->rows) {
            line_printf(&line, ROLE_WARN, "%d %sstreams failed over", left, at > 0 ? "more " : "");
        } else if (view_moved_stream(screen->model, &at, &moved)) {
            line_printf(&line, ROLE_TEXT, "%s in %s ", row_stream_name(moved.stream, name),
                        moved.region);
            line_put(&line, ROLE_WARN, "failed over");
            line_printf(&line, ROLE_TEXT, " to %s", moved.successor);
            line_printf(&line, ROLE_DIM, "  (account %s)", moved.account);
        }
    }
}

static void draw_rows(const struct screen *screen, const struct area *area)
{
    const struct mirror_rows *rows = screen->mirrors;
    size_t shown[ROWS_MOST];
    size_t room = area->rows > ROWS_MOST ? ROWS_MOST : (size_t)area->rows;
    bool has_heads = rows->count > 0 && (area->rows >= 3 || room > rows->count);
    struct table table;
    size_t count;
    int y = 0;

    room -= has_heads ? 1 : 0;
    bool is_cut = rows->count > room;
    bool has_fold = is_cut && !screen->state->is_unfolded && room > 1;
    if (!is_cut) {
        count = choose_rows(screen, rows->count, shown);
    } else if (has_fold) {
        count = choose_rows(screen, room - 1, shown);
    } else {
        count = choose_window(screen, room, shown);
    }
    table_place(screen, area->cols, scale_of(screen, shown, count), &table);
    if (has_heads) {
        columns_draw_heads(table.at, COLS, area, y++);
    }
    for (size_t i = 0; i < count; i++) {
        draw_row(screen, area, y++, shown[i], &table);
    }
    if (has_fold) {
        draw_fold(screen, area, y++, shown, count);
    }
    if (rows->count == 0) {
        const char *why = mirror_rows_none(rows, screen->model);
        struct line line = line_begin(area, y++);
        line.at++;
        line_put(&line, why[0] == '!' ? ROLE_WARN : ROLE_UNKNOWN, why + strspn(why, "!?= "));
    }
    draw_moved(screen, area, y);
}

/* The longest polling interval among throttled regions; 0 if none is throttled. */
static int64_t slowest_ns(const struct model *model)
{
    struct region_view view;
    int64_t slowest = 0;

    for (size_t i = 0; i < view_regions(model); i++) {
        view_region(model, i, &view);
        if (view.is_slowed && view.streams_interval_ns > slowest) {
            slowest = view.streams_interval_ns;
        }
    }
    return slowest;
}

static void draw_title(const struct screen *screen, const struct area *area)
{
    const struct mirror_rows *rows = screen->mirrors;
    struct line line = header_begin(screen, area, PANEL_MIRRORS, "STREAMS");
    int64_t slowest = slowest_ns(screen->model);
    enum ui_sort sort = screen->state->sort;
    char hint[160] = "";

    if (rows->all > 0) {
        line.at += 2;
        if (rows->count != rows->all) {
            line_tally(&line, ROLE_TEXT, rows->count);
            line_put(&line, ROLE_TEXT, " of ");
        }
        line_tally(&line, ROLE_TEXT, rows->all);
        line_printf(&line, ROLE_TEXT, ", %s%s", sort == SORT_TROUBLE ? "" : "by ",
                    sort == SORT_TROUBLE ? "worst first" : sort_name(sort));
    }
    if (screen->state->filter[0] != '\0') {
        line_printf(&line, ROLE_WARN, "  filter: %.40s", screen->state->filter);
    }
    if (slowest > 0) {
        line_put(&line, ROLE_WARN, "  polled every ");
        line_age(&line, ROLE_WARN, 0, slowest);
    }
    if (rows->states[MIRROR_LAST_KNOWN] > 0) {
        line_put(&line, ROLE_DIM, "  (~ last known)");
    }
    hint_add(screen, ACTION_FILTER, "filter", hint, sizeof(hint));
    hint_add(screen, ACTION_SORT, "sort", hint, sizeof(hint));
    if (line_left(&line) > (int)strlen(hint) + 40) {
        hint_add(screen, ACTION_STREAMS, "all streams", hint, sizeof(hint));
        hint_add(screen, ACTION_CONSUMERS, "consumers", hint, sizeof(hint));
    }
    header_end(&line, hint);
}

static int mirrors_want(const struct screen *screen, int cols)
{
    int count = screen->mirrors->count > ROWS_MOST ? ROWS_MOST : (int)screen->mirrors->count;
    int moved = count_moved(screen);

    (void)cols;
    return 2 + count + (moved > MOVED_MOST ? MOVED_MOST : moved > 0 || count > 0 ? moved : 1);
}

static void mirrors_draw(const struct screen *screen, const struct area *area)
{
    struct area list = area_part(area, 0, 1, area->cols, area->rows - 1);

    draw_title(screen, area);
    if (list.rows > 0) {
        draw_rows(screen, &list);
    }
}

static size_t mirrors_count(const struct screen *screen)
{
    return screen->mirrors->count;
}

static void mirrors_identify(const struct screen *screen, size_t row, struct ui_identity *out)
{
    mirror_rows_identify(screen->mirrors, row, out);
}

static size_t mirrors_selected(const struct screen *screen)
{
    return screen->mirrors->selected;
}

/* Moving below the fold opens it, or the cursor would vanish. */
static void mirrors_on_select(struct ui_state *state, size_t row, size_t count, int rows)
{
    if ((int)count > rows - 2 && (int)row >= rows - 3) {
        state->is_unfolded = true;
    }
}

const struct panel panel_mirrors = {
    .name = "mirrors",
    .shrink[SHAPE_WIDE] = {{20, 8}, {50, 5}, {90, 3}, {120, 0}},
    .shrink[SHAPE_NARROW] = {{30, 8}, {70, 5}, {110, 3}, {150, 0}},
    .shrink[SHAPE_TIGHT] = {{40, 3}, {90, 2}, {100, 0}},
    .want = mirrors_want,
    .draw = mirrors_draw,
    .count = mirrors_count,
    .identify = mirrors_identify,
    .selected = mirrors_selected,
    .on_select = mirrors_on_select,
    .detail = stream_detail,
};
