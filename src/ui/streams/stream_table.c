/*
 * stream_table.c - the columns and cells of the table of streams.
 *
 * How:   the name, the mirror's state and the lag always stay. Other columns are dropped by rank to make
 *        room, those that show trouble last.
 * Rules: the lag is origin minus mirror, never the server's figure. Every number shows its trust.
 * See:   tests/unit/ui/screen/test_streams.c; tests/golden/large
 */
#include "stream_table.h"

#include <stdio.h>
#include <string.h>

#include "columns.h"
#include "service_cells.h"
#include "spark.h"
#include "ui/view/marks.h"
#include "ui/widgets/list_page.h"
#include "ui/widgets/row_view.h"

#define GAP 2
#define STATE_COLS 9
#define RATE_COLS 5
#define SIZE_COLS 9
#define READERS_WANTED_COLS 36
#define CONSUMER_LEAST_COLS 10
#define WRITES_WANTED_COLS 24
#define PROGRESS_COLS 16
#define LAG_COLS 6
#define IN_FLIGHT "in flight"
#define LOSS_COLS 16
#define LOSS_WANTED_COLS 32
#define SPARK_COLS 8
#define SPARK_WANTED_COLS 15
#define SPARK_MOST_COLS TREND_STEPS
#define STREAM_LEAST_COLS 16
#define ACCOUNT_LEAST_COLS 8
#define COPY_LEAST_COLS 24
#define RANK_TROUBLE 3 /* at most, of a column that shows trouble */
#define RANK_ACCOUNT 6

enum {
    COL_ACCOUNT,
    COL_STREAM,
    COL_WRITES,
    COL_RATE,
    COL_RATE_SPARK,
    COL_SIZE,
    COL_FULL,
    COL_READERS,
    COL_STATE,
    COL_PROGRESS,
    COL_LAG,
    COL_LAG_TIME,
    COL_SPARK,
    COL_CONTACT,
    COL_COPY,
    COL_LOSS,
    COLS
};

struct table {
    const struct screen *screen;
    const size_t *shown;
    size_t count;
    struct column at[COLS];
    int64_t scale; /* of all sparklines, so that rows can be compared; 0: there are none */
    char spark_head[VALUE_TEXT_BYTES + 16], rate_head[16];
};

bool stream_table_is_marked(const struct screen *screen, const struct mirror_row *row)
{
    return screen->marks != NULL && screen->marks->count > 0 &&
           marks_has(screen->marks, row->account, row->stream);
}

static const struct mirror_row *shown_row(const struct table *table, size_t i)
{
    return &table->screen->mirrors->rows[table->shown[i]];
}

/* False if the stream has no history of its lag. */
static bool read_lag(const struct screen *screen, const struct mirror_row *row,
                     struct trend_view *out)
{
    if (row->stream_index == VIEW_NO_STREAM) {
        return false;
    }
    spark_read(screen->model, screen->state, row->stream_index, out);
    return spark_peak(&out->lag) >= 0;
}

/* What follows the name of a row's copy: " (source)", " +2". False if the copy needs no mention. */
static bool copy_suffix(const struct mirror_rows *rows, const struct mirror_row *row, char out[32])
{
    int used = snprintf(out, 32, "%s", row->kind == ROW_OF_SOURCE ? " (source)" : "");

    if (row->copies > 1) {
        (void)snprintf(out + used, (size_t)(32 - used), " +%u", row->copies - 1);
    }
    return row->kind != ROW_OF_STREAM && (row->copies > 1 || !mirror_rows_is_copy_usual(rows, row));
}

/*
 * A mirror that keeps up always lacks the messages that are on their way. Their number is no news, so it is
 * left to the popup and to the order by loss.
 */
static bool is_only_in_flight(const struct screen *screen, const struct row_view *view)
{
    return view->row->severity == SEV_OK && !view->row->is_trouble && view->numbers.loss.is_known &&
           view->numbers.origin_break == ORIGIN_WHOLE && screen->state->sort != SORT_LOSS;
}

/* ---- columns ---- */

/* A cell that shows trouble lowers its column's rank, so that others are dropped first. */
static void widen_for_cell(struct column *column, const struct segment *cell, int most, int rank,
                           bool is_ascii)
{
    int cols = grid_text_cols(cell->text, is_ascii);

    column_widen(column, cols, cell->brief[0] != '\0' ? (int)strlen(cell->brief) : cols, most);
    if (cell->role == ROLE_WARN || cell->role == ROLE_CRIT) {
        column->rank = rank;
    }
}

static void widen_for_service(struct table *table, const struct mirror_row *row)
{
    bool is_ascii = table->screen->root.grid->is_ascii;
    struct service_cells cells;

    service_cells_read(table->screen, row, &cells);
    widen_for_cell(&table->at[COL_WRITES], &cells.writes, WRITES_WANTED_COLS, 1, is_ascii);
    widen_for_cell(&table->at[COL_READERS], &cells.readers, READERS_WANTED_COLS, RANK_TROUBLE,
                   is_ascii);
    if (cells.full.role != ROLE_NO_VALUE) {
        table->at[COL_FULL].head = "FULL";
        widen_for_cell(&table->at[COL_FULL], &cells.full, RATE_COLS, 4, is_ascii);
    }
}

static void widen_for_row(struct table *table, size_t position)
{
    const struct mirror_row *row = &table->screen->mirrors->rows[position];
    bool is_ascii = table->screen->root.grid->is_ascii;
    int state = (int)strlen(row->state);
    struct trend_view trend;
    char suffix[32];

    widen_for_service(table, row);
    column_widen(&table->at[COL_STATE], state, state, state);
    if (copy_suffix(table->screen->mirrors, row, suffix)) {
        int cols = grid_text_cols(row->copy, is_ascii) + (int)strlen(suffix);
        table->at[COL_COPY].head = "MIRROR NAME";
        column_widen(&table->at[COL_COPY], cols, COPY_LEAST_COLS, cols);
    }
    if (row->is_trouble || row->severity != SEV_OK || table->screen->state->sort == SORT_LOSS) {
        struct row_view view;
        char loss[UI_NAME_BYTES];
        row_view_read(table->screen->mirrors, table->screen->model, position, &view);
        (void)row_loss_text(&view, LOSS_WANTED_COLS, loss, sizeof(loss));
        column_widen(&table->at[COL_LOSS], (int)strlen(loss), LOSS_WANTED_COLS, LOSS_WANTED_COLS);
        column_widen(&table->at[COL_LOSS], LOSS_COLS, LOSS_COLS, LOSS_COLS);
        table->at[COL_LOSS].rank = table->screen->mirrors->in_run > 0 ? 3 : 2;
    }
    if (read_lag(table->screen, row, &trend) && spark_lag_scale(&trend) > table->scale) {
        table->scale = spark_lag_scale(&trend);
    }
}

static int clamp(int value, int least, int most)
{
    return value > most ? most : value < least ? (least < most ? least : most) : value;
}

/* The width of a column with its gap, if one of its cells shows trouble. */
static int trouble_cols(const struct column *column)
{
    int head_cols = (int)strlen(column->head);
    int cols = column->least > head_cols ? column->least : head_cols;

    return column->rank <= RANK_TROUBLE ? cols + GAP : 0;
}

/* A name needs all the width that the state, the lag and any trouble leave, the stream's first. */
static void widen_for_names(struct table *table, int cols)
{
    const struct mirror_rows *rows = table->screen->mirrors;
    bool is_ascii = table->screen->root.grid->is_ascii;
    struct column *account = &table->at[COL_ACCOUNT], *stream = &table->at[COL_STREAM];
    size_t first = rows->count < STREAM_TABLE_ROWS ? rows->count : STREAM_TABLE_ROWS;
    struct column *loss = &table->at[COL_LOSS];
    int loss_cols = loss->least < LOSS_COLS ? loss->least : LOSS_COLS;
    int left =
        cols - GAP - (table->at[COL_STATE].least + GAP) - (LAG_COLS + GAP) - (loss_cols + GAP);

    left -= trouble_cols(&table->at[COL_WRITES]) + trouble_cols(&table->at[COL_READERS]);
    account->want = name_set_cols(&NAME_SET(rows->rows, first, account), is_ascii);
    stream->want = name_set_cols(&NAME_SET(rows->rows, first, stream), is_ascii);
    for (size_t i = 0; i < table->count; i++) {
        column_widen_for(account, &NAME_SET(shown_row(table, i), 1, account), 0, is_ascii);
        column_widen_for(stream, &NAME_SET(shown_row(table, i), 1, stream), 0, is_ascii);
    }
    left -= account->rank == 0 ? ACCOUNT_LEAST_COLS + GAP : 0;
    stream->least = clamp(left, STREAM_LEAST_COLS, stream->want);
    left -= stream->least + GAP;
    account->least = clamp(left, ACCOUNT_LEAST_COLS, account->want);
    left -= account->head != NULL ? account->least + GAP : 0;
    loss->least = clamp(loss_cols + left, loss_cols, loss->least);
}

/* True if a visible row differs from another row only by its account. */
static bool needs_account(const struct table *table)
{
    const struct mirror_rows *rows = table->screen->mirrors;

    for (size_t i = 0; i < table->count; i++) {
        const struct mirror_row *row = shown_row(table, i);
        for (size_t other = 0; other < rows->count; other++) {
            if (other != table->shown[i] && strcmp(rows->rows[other].stream, row->stream) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* The sparklines take the width that the last column does not want. */
static void stretch_spark(struct table *table)
{
    struct column *spark = &table->at[COL_SPARK], *loss = &table->at[COL_LOSS];
    int spare = loss->cols - (loss->want > loss->least ? loss->want : loss->least);
    int more = spark->cols > 0 ? clamp(spare, 0, SPARK_MOST_COLS - spark->cols) : 0;
    const char *span = chart_span_name(table->screen->state->chart_span);
    char top[VALUE_TEXT_BYTES], *head = table->spark_head;
    size_t bytes = sizeof(table->spark_head);

    spark->cols += more;
    loss->cols -= more;
    for (int i = COL_SPARK + 1; i < COLS; i++) {
        table->at[i].x += more;
    }
    spark_scale_text(top, table->scale);
    if (snprintf(head, bytes, "LAG %s (0-%s)", span, top) > spark->cols &&
        snprintf(head, bytes, "%s: 0-%s", span, top) > spark->cols) {
        (void)snprintf(head, bytes, "%s", span);
    }
}

static void place(struct table *table, int cols, int account_rank)
{
    const struct mirror_rows *rows = table->screen->mirrors;
    const struct column columns[COLS] = {
        [COL_ACCOUNT] = {.head = rows->has_accounts ? "ACCOUNT" : NULL, .rank = account_rank},
        [COL_STREAM] = {.head = "STREAM"},
        [COL_WRITES] = {.head = "WRITES", .rank = 4},
        [COL_RATE] = {.head = "IN/s", .rank = 5, .least = RATE_COLS, .is_right = true},
        [COL_RATE_SPARK] = {.head = table->rate_head,
                            .rank = RANK_EXTRA + 2,
                            .least = SPARK_WANTED_COLS},
        [COL_SIZE] = {.head = "SIZE", .rank = RANK_EXTRA + 1, .least = SIZE_COLS, .is_right = true},
        [COL_FULL] = {.rank = 8, .is_right = true},
        [COL_READERS] = {.head = "READERS", .rank = 8},
        [COL_STATE] = {.head = "MIRROR", .least = STATE_COLS},
        [COL_PROGRESS] = {.head = rows->in_run > 0 ? "STEPS DONE" : NULL,
                          .rank = 1,
                          .least = PROGRESS_COLS},
        [COL_LAG] = {.head = "LAG", .least = LAG_COLS, .is_right = true},
        [COL_LAG_TIME] = {.head = "LAG TIME", .rank = RANK_EXTRA, .is_right = true},
        [COL_SPARK] = {.rank = 7, .least = SPARK_COLS, .want = SPARK_WANTED_COLS},
        [COL_CONTACT] = {.head = "LAST CONTACT", .rank = RANK_EXTRA + 3, .is_right = true},
        [COL_COPY] = {.rank = 9},
        [COL_LOSS] = {.head = "AT RISK", .rank = 5, .least = (int)strlen(IN_FLIGHT)},
    };

    memcpy(table->at, columns, sizeof(columns));
    (void)snprintf(table->rate_head, sizeof(table->rate_head), "IN %s",
                   chart_span_name(table->screen->state->chart_span));
    for (size_t i = 0; i < table->count; i++) {
        widen_for_row(table, table->shown[i]);
    }
    table->spark_head[0] = '\0';
    table->at[COL_SPARK].head = table->scale > 0 ? table->spark_head : NULL;
    widen_for_names(table, cols);
    columns_place(table->at, COLS, cols);
    stretch_spark(table);
}

/* ---- cells ---- */

static void draw_names(const struct table *table, const struct line *line,
                       const struct mirror_row *row)
{
    const struct mirror_rows *rows = table->screen->mirrors;
    const struct column *copy = &table->at[COL_COPY];
    char name[NAME_FIT_BYTES], suffix[32];

    column_name(line, &table->at[COL_ACCOUNT], ROLE_TEXT, row->account,
                &NAME_SET(rows->rows, rows->count, account));
    column_text(line, &table->at[COL_STREAM], ROLE_TEXT,
                row_fitted_name(&line->area, rows, row, table->at[COL_STREAM].cols, name));
    if (copy->cols > 0 && copy_suffix(rows, row, suffix)) {
        struct line cell = column_cell(line, copy);
        line_put(&cell, ROLE_TEXT,
                 name_in_cols(&line->area, row->copy, &NAME_SET(row, 1, stream),
                              copy->cols - (int)strlen(suffix), name));
        line_put(&cell, ROLE_DIM, suffix);
    }
}

static void draw_numbers(const struct table *table, const struct line *line,
                         const struct row_view *row)
{
    const struct column *at = table->at;
    const struct mirror_view *view = &row->numbers;
    char text[VALUE_TEXT_BYTES + 1] = ">";
    enum theme_role role = value_text(text + 1, FORM_LAG, &view->lag_ns);

    if (view->is_unprotected) { /* a lag of 0 would suggest a copy in the other region */
        column_text(line, &at[COL_LAG], ROLE_NO_VALUE, "-");
        column_text(line, &at[COL_LAG_TIME], ROLE_NO_VALUE, "-");
    } else {
        column_value(line, &at[COL_LAG], FORM_COUNT, &view->lag_msgs);
        column_text(line, &at[COL_LAG_TIME], role, view->is_lag_at_least ? text : text + 1);
    }
    if (view->contact_ns.trust == TRUST_UNKNOWN && row->row->kind != ROW_OF_STREAM) {
        column_text(line, &at[COL_CONTACT], ROLE_NO_VALUE, "never");
    } else {
        column_value(line, &at[COL_CONTACT], FORM_AGE, &view->contact_ns);
    }
}

static void draw_cell(const struct line *line, const struct column *column,
                      const struct segment *cell)
{
    bool is_long = grid_text_cols(cell->text, line->area.grid->is_ascii) > column->cols;

    column_text(line, column, cell->role,
                is_long && cell->brief[0] != '\0' ? cell->brief : cell->text);
}

/* A consumer's name is shortened before it is left out. */
static void draw_readers(const struct line *line, const struct column *column,
                         const struct service_cells *cells)
{
    int name_cols = column->cols - (int)strlen(cells->readers.brief) - (int)strlen(": ");
    char name[NAME_FIT_BYTES];

    if (cells->consumer == NULL || name_cols < CONSUMER_LEAST_COLS) {
        draw_cell(line, column, &cells->readers);
        return;
    }
    struct line cell = column_cell(line, column);
    line_put(&cell, cells->readers.role,
             name_in_cols(&line->area, cells->consumer, NULL, name_cols, name));
    line_printf(&cell, cells->readers.role, ": %s", cells->readers.brief);
}

static void draw_service(const struct table *table, const struct line *line,
                         const struct mirror_row *row)
{
    const struct column *at = table->at;
    struct service_cells cells;

    service_cells_read(table->screen, row, &cells);
    draw_cell(line, &at[COL_WRITES], &cells.writes);
    column_value(line, &at[COL_RATE], FORM_SHORT, &cells.rate_per_s);
    column_value(line, &at[COL_SIZE], FORM_BYTES, &cells.bytes);
    draw_cell(line, &at[COL_FULL], &cells.full);
    draw_readers(line, &at[COL_READERS], &cells);
}

/* The selection swaps the colours, which would turn the bars upside down, so it leaves them out. */
static struct line spark_cell(const struct line *line, const struct column *column)
{
    struct line cell = column_cell(line, column);

    line_mark(&cell, 0);
    return cell;
}

static void draw_row(const struct table *table, const struct area *area, int y, size_t position)
{
    const struct screen *screen = table->screen;
    const struct mirror_row *row = &screen->mirrors->rows[position];
    const struct column *at = table->at;
    struct line line = line_begin(area, y);
    struct ui_identity identity = {.is_set = false};
    struct trend_view trend;
    struct row_view view;
    char text[UI_NAME_BYTES];

    row_view_read(screen->mirrors, screen->model, position, &view);
    mirror_rows_identify(screen->mirrors, position, &identity);
    if (is_selected(screen, PANEL_MIRRORS, position, &identity)) {
        line_mark(&line, MARK_SELECTED);
        line_glyph(&line, ROLE_TEXT, GLYPH_CURSOR);
    }
    if (stream_table_is_marked(screen, row)) {
        list_mark(&line);
    }
    draw_names(table, &line, row);
    draw_service(table, &line, row);
    column_text(&line, &at[COL_STATE], role_of_severity(row->severity), row->state);
    enum theme_role role = row_progress_text(row, text, sizeof(text));
    column_text(&line, &at[COL_PROGRESS], role, text);
    draw_numbers(table, &line, &view);
    if (read_lag(screen, row, &trend)) {
        struct line cell = spark_cell(&line, &at[COL_SPARK]);
        line_spark(&cell, row_spark_role(&view), at[COL_SPARK].cols, &trend.lag, &trend,
                   table->scale);
        cell = spark_cell(&line, &at[COL_RATE_SPARK]);
        line_spark(&cell, ROLE_SPARK, at[COL_RATE_SPARK].cols, &trend.writes, &trend,
                   spark_scale(2 * spark_peak(&trend.writes)));
    }
    if (is_only_in_flight(screen, &view)) {
        bool is_quiet = view.numbers.rate_per_s.number == 0 && view.numbers.lag_msgs.number == 0;
        column_text(&line, &at[COL_LOSS], ROLE_DIM, is_quiet ? "0" : IN_FLIGHT);
    } else {
        role = row_loss_text(&view, at[COL_LOSS].cols, text, sizeof(text));
        column_text(&line, &at[COL_LOSS], role, text);
    }
}

int stream_table_draw(const struct screen *screen, const struct area *area, bool has_heads,
                      const size_t *shown, size_t count)
{
    struct table table = {.screen = screen, .shown = shown, .count = count};
    int y = 0;

    place(&table, area->cols, RANK_ACCOUNT);
    if (screen->mirrors->has_accounts && table.at[COL_ACCOUNT].cols == 0 && needs_account(&table)) {
        place(&table, area->cols, 0);
    }
    if (has_heads) {
        columns_draw_heads(table.at, COLS, area, y++);
    }
    for (size_t i = 0; i < count; i++) {
        draw_row(&table, area, y++, shown[i]);
    }
    return y;
}
