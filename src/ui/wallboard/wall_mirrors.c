/*
 * wall_mirrors.c - the wallboard's worst mirrors, with the rest summed up in one row.
 *
 * How:   a table or, in few rows, one line of text. Rows and order are those of the console's
 *        panel.
 * Rules: numbers are "?" if the mirror's region, or every server, is silent. Stale ones get "~".
 * See:   rows.c; panel_mirrors.c
 */
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"

#include "ui/widgets/row_view.h"
#include "wall.h"

#define ADDED_MOST 512 /* mirrors whose loss the last row adds up */
#define NAME_BYTES (2 * NAME_FIT_BYTES)
#define ACCOUNT_COLS 8 /* that an account keeps beside a long name */
#define NAME_LEAST_COLS 16
#define LOSS_COLS 20
#define STATE_COLS 11 /* LAST KNOWN, UNPROTECTED */
#define LAG_COLS 10
#define HEALTHY_COLS 22 /* "100 mirrors CAUGHT UP" */
#define TAIL_COLS 14    /* reserved for the text after the last named mirror */

/* Column positions; 0 if not shown. */
struct columns {
    int name, state, lag_end, time_end, loss;
};

/* "ORDERS", or "APP/ORDERS" where there are several accounts. The account is shortened first. */
static void name_text(const struct wall *wall, size_t position, int cols, char out[NAME_BYTES])
{
    const struct area *root = &wall->screen->root;
    const struct mirror_rows *rows = wall->screen->mirrors;
    const struct mirror_row *row = &rows->rows[position];
    const struct name_set accounts = NAME_SET(rows->rows, rows->count, account);
    char account[NAME_FIT_BYTES] = "", stream[NAME_FIT_BYTES];

    if (rows->has_accounts) {
        int left = cols - 1 - grid_text_cols(row->stream, root->grid->is_ascii);
        int least = cols / 3 < ACCOUNT_COLS ? cols / 3 : ACCOUNT_COLS;
        (void)name_in_cols(root, row->account, &accounts, left > least ? left : least, account);
        cols -= 1 + grid_text_cols(account, root->grid->is_ascii);
    }
    (void)name_in_cols(root, row->stream, &NAME_SET(rows->rows, rows->count, stream), cols, stream);
    (void)snprintf(out, NAME_BYTES, "%s%s%s", account, rows->has_accounts ? "/" : "", stream);
}

static int name_cols_of(const struct wall *wall, size_t position)
{
    char name[NAME_BYTES];

    name_text(wall, position, NAME_BYTES, name);
    return grid_text_cols(name, wall->screen->root.grid->is_ascii);
}

static int widest_name(const struct wall *wall, size_t shown)
{
    int width = 0;

    for (size_t i = 0; i < shown; i++) {
        int cols = name_cols_of(wall, i);
        width = cols > width ? cols : width;
    }
    return width;
}

/* Long names push the other columns to the right, for as long as the loss keeps its room. */
static struct columns columns_for(const struct wall *wall, int cols, size_t shown)
{
    int spare = (cols - 120) / 2;
    struct columns at = {1, 20, 43, 51, 54};

    if (wall->layout.is_wide) {
        at = (struct columns){3, 18, 67 + spare, 76 + spare, 80 + spare};
    } else if (cols < 72) {
        at = cols >= 36 ? (struct columns){1, 17, cols >= 46 ? 40 : 0, 0, 0}
                        : (struct columns){0, cols >= 24 ? 14 : 0, 0, 0, 0};
    }
    int wanted = at.name + widest_name(wall, shown) + 2;
    if (wanted <= at.state || at.state == 0) {
        return at;
    }
    int end = at.loss > 0      ? at.loss + LOSS_COLS
              : at.lag_end > 0 ? at.lag_end
                               : at.state + STATE_COLS;
    int most = at.lag_end > 0 ? at.lag_end - STATE_COLS - LAG_COLS : at.state;
    int shift = wanted - most;
    if (at.time_end > 0 && shift > cols - end) { /* whole names matter more than the lag's time */
        at.loss -= at.time_end - at.lag_end;
        end -= at.time_end - at.lag_end;
        at.time_end = 0;
    }
    shift = shift < cols - end ? shift : cols - end;
    shift = shift > 0 ? shift : 0;
    at.state = wanted < most + shift ? wanted : at.state > most + shift ? at.state : most + shift;
    at.lag_end += at.lag_end > 0 ? shift : 0;
    at.time_end += at.time_end > 0 ? shift : 0;
    at.loss += at.loss > 0 ? shift : 0;
    return at;
}

/* True if the mirror's region responds, so that its numbers are valid. */
static bool is_current(const struct wall *wall, const struct mirror_view *view)
{
    for (size_t i = 0; i < wall->facts.regions; i++) {
        const struct wall_region *region = &wall->facts.region[i];
        if (text_equal(region->view.name, view->region)) {
            return region->has_responded;
        }
    }
    return wall->facts.has_data;
}

static void put_value(struct line *line, int end, enum value_form form, const struct value *value,
                      bool is_valid)
{
    int width = form == FORM_COUNT ? LAG_COLS : 8;

    if (end == 0) {
        return;
    }
    line->at = end - width;
    if (is_valid) {
        line_value(line, form, width, value);
    } else {
        line_field_right(line, ROLE_UNKNOWN, width, "?");
    }
}

static void draw_row(const struct wall *wall, const struct area *area, int y, size_t row,
                     const struct columns *at)
{
    struct line line = line_begin(area, y);
    struct row_view view;
    char text[NAME_BYTES];

    row_view_read(wall->screen->mirrors, wall->screen->model, row, &view);
    bool is_valid = is_current(wall, &view.numbers);
    enum severity severity = is_valid ? view.row->severity : SEV_UNKNOWN;
    line.at = at->name;
    name_text(wall, row, (at->state > 0 ? at->state - 1 : area->cols) - at->name, text);
    line_put(&line, ROLE_TEXT, text);
    if (at->state > 0) {
        line.at = at->state;
        line_put(&line, role_of_severity(severity), is_valid ? view.row->state : "UNKNOWN");
    }
    if (view.row->kind != ROW_OF_STREAM) {
        put_value(&line, at->lag_end, FORM_COUNT, &view.numbers.lag_msgs, is_valid);
        put_value(&line, at->time_end, FORM_LAG, &view.numbers.lag_ns, is_valid);
    }
    if (at->loss > 0) {
        enum theme_role role =
            view.row->progress.steps > 0
                ? row_progress_text(view.row, text, sizeof(text))
                : row_fate_text(&view, area->cols - at->loss, text, sizeof(text));
        line.at = at->loss;
        line_field(&line, is_valid ? role : ROLE_UNKNOWN, area->cols - at->loss,
                   is_valid ? text : "loss UNKNOWN");
    }
}

/* The totals in the last row, of the mirrors from `first` on. */
struct rest {
    size_t count, trouble;
    bool is_same;      /* all in the first one's state */
    const char *state; /* of the first, which is the worst */
    enum severity severity;
    size_t at_risk;   /* rows that a failover would still move */
    enum trust trust; /* the worst; unknown beyond ADDED_MOST mirrors */
    int64_t lag, lag_ns, low, high;
};

static void add_numbers(const struct wall *wall, const struct row_view *view, struct rest *out)
{
    const struct mirror_view *numbers = &view->numbers;
    const struct mirror_row *row = view->row;
    bool has_loss = row->note == NULL && (row->kind == ROW_OF_MIRROR ||
                                          (view->has_fate && !view->fate.is_loss_accepted));
    bool is_bounded = numbers->loss.is_known && numbers->loss.high >= 0;
    enum trust trust = row->kind == ROW_OF_STREAM ? TRUST_OK : numbers->lag_msgs.trust;

    if ((has_loss && !is_bounded) || !is_current(wall, numbers)) {
        trust = TRUST_UNKNOWN;
    }
    out->trust = trust > out->trust ? trust : out->trust;
    out->lag = numbers->lag_msgs.number > out->lag ? numbers->lag_msgs.number : out->lag;
    out->lag_ns = numbers->lag_ns.number > out->lag_ns ? numbers->lag_ns.number : out->lag_ns;
    out->low += has_loss ? numbers->loss.low : 0;
    out->high += has_loss ? numbers->loss.high : 0;
}

static void add_up(const struct wall *wall, size_t first, struct rest *out)
{
    const struct mirror_rows *rows = wall->screen->mirrors;
    const struct model *model = wall->screen->model;
    struct row_view view;

    *out = (struct rest){.count = rows->count - first,
                         .is_same = true,
                         .state = rows->rows[first].state,
                         .severity = rows->rows[first].severity};
    out->trust = out->count <= ADDED_MOST ? TRUST_OK : TRUST_UNKNOWN;
    for (size_t i = first; i < rows->count; i++) {
        const struct mirror_row *row = &rows->rows[i];
        out->trouble += row->is_trouble ? 1 : 0;
        out->at_risk += row->note == NULL ? 1 : 0;
        out->is_same = out->is_same && strcmp(row->state, out->state) == 0;
        if (out->trust != TRUST_UNKNOWN) {
            row_view_read(rows, model, i, &view);
            add_numbers(wall, &view, out);
        }
    }
}

static void put_rest_numbers(struct line *line, const struct rest *rest, const struct columns *at)
{
    struct value lag = {.number = rest->lag, .trust = rest->trust};
    struct value lag_ns = {.number = rest->lag_ns, .trust = rest->trust};
    char low[NUMBER_TEXT_BYTES];
    char high[NUMBER_TEXT_BYTES];

    put_value(line, at->lag_end, FORM_COUNT, &lag, true);
    put_value(line, at->time_end, FORM_LAG, &lag_ns, true);
    if (at->loss == 0) {
        return;
    }
    line->at = at->loss;
    if (rest->trust == TRUST_UNKNOWN) {
        line_put(line, ROLE_UNKNOWN, "loss UNKNOWN");
        return;
    }
    (void)number_print_grouped(low, rest->low);
    (void)number_print_grouped(high, rest->high);
    line_printf(line, ROLE_TEXT, "lose %s-%s", low, high);
}

static void draw_rest(const struct wall *wall, const struct area *area, int y, size_t first,
                      const struct columns *at)
{
    struct line line = line_begin(area, y);
    struct rest rest;

    add_up(wall, first, &rest);
    bool has_data = wall->facts.has_data && wall->facts.loss_silent == NULL;
    enum severity severity = has_data ? rest.severity : SEV_UNKNOWN;
    line.at = at->name;
    if (!has_data) {
        line_put(&line, ROLE_UNKNOWN, "all others: UNKNOWN");
        return;
    }
    line_tally(&line, ROLE_TEXT, rest.count);
    line_put(&line, ROLE_TEXT, rest.count == 1 ? " other" : " others");
    line_to(&line, at->state > 0 ? at->state : line.at + 1);
    if (rest.is_same) {
        line_put(&line, role_of_severity(severity), rest.state);
    } else if (rest.trouble > 0) {
        line_tally(&line, ROLE_WARN, rest.trouble);
        line_put(&line, ROLE_WARN, " unhealthy");
    }
    if (rest.at_risk > 0 && wall->screen->mirrors->in_run == 0) {
        put_rest_numbers(&line, &rest, at);
    }
}

static void put_ending(const struct area *area, int end, const char *text)
{
    struct line line = line_begin(area, 0);

    if (end > 0) {
        line_to(&line, end - (int)strlen(text));
        line_put(&line, ROLE_HEAD, text);
    }
}

static void draw_head(const struct wall *wall, const struct area *area, const struct columns *at)
{
    const struct mirror_rows *rows = wall->screen->mirrors;
    struct line line = line_begin(area, 0);
    char age[DURATION_TEXT_BYTES];

    line_to(&line, at->name);
    line_put(&line, ROLE_TITLE, area->cols >= 24 ? "WORST " : "");
    line_put(&line, ROLE_TITLE, rows->has_only_mirrors ? "MIRRORS" : "STREAMS");
    if (at->loss > 0 && wall->facts.contact_ns >= 0 && wall->facts.has_data) {
        (void)duration_print_age(age, wall->facts.contact_ns);
        line_printf(&line, ROLE_TEXT,
                    at->name > 1 ? " (last known, contact lost %s ago)" : " (%s ago)", age);
    }
    put_ending(area, at->lag_end, at->name > 1 ? "LAG msgs" : "LAG");
    put_ending(area, at->time_end, at->name > 1 ? "LAG time" : "BEHIND");
    if (at->loss > 0) {
        line = line_begin(area, 0);
        line_to(&line, at->loss);
        if (rows->in_run > 0) {
            line_printf(&line, ROLE_HEAD, "STEPS, %zu/%zu done", rows->done, rows->in_run);
        } else {
            line_put(&line, ROLE_HEAD, "LOSS IF PROMOTED");
        }
    }
}

static void draw_table(const struct wall *wall, const struct area *area)
{
    const struct mirror_rows *rows = wall->screen->mirrors;
    size_t room = (size_t)area->rows - 1;
    bool has_rest = rows->count > room;
    size_t shown = has_rest ? room - 1 : rows->count;
    struct columns at = columns_for(wall, area->cols, shown);

    draw_head(wall, area, &at);
    for (size_t i = 0; i < shown; i++) {
        draw_row(wall, area, (int)i + 1, i, &at);
    }
    if (has_rest) {
        draw_rest(wall, area, (int)shown + 1, shown, &at);
    }
}

/* "ORDERS BEHIND 1,204" */
static enum severity words_of(const struct wall *wall, size_t row, int name_cols, char *out,
                              size_t out_bytes)
{
    struct row_view view;
    char lag[VALUE_TEXT_BYTES];
    char name[NAME_BYTES];

    row_view_read(wall->screen->mirrors, wall->screen->model, row, &view);
    bool is_valid = is_current(wall, &view.numbers);
    bool has_lag = view.row->kind != ROW_OF_STREAM;
    enum severity severity = is_valid ? view.row->severity : SEV_UNKNOWN;
    (void)value_text(lag, FORM_COUNT, &view.numbers.lag_msgs);
    name_text(wall, row, name_cols, name);
    if (is_valid && has_lag && view.numbers.state == MIRROR_CAUGHT_UP && view.has_fate &&
        view.fate.level > FATE_NOTE) {
        (void)snprintf(out, out_bytes, "%s %s", name, fate_label(fate_main_reason(&view.fate)));
        return severity;
    }
    (void)snprintf(out, out_bytes, "%s %s%s%s", name, is_valid ? view.row->state : "UNKNOWN",
                   has_lag ? " " : "",
                   !has_lag   ? ""
                   : is_valid ? lag
                              : "?");
    return severity;
}

/* "ORDERS BEHIND 1,204  PAYMENTS BEHIND 80  9 CAUGHT UP", as many as fit. */
static void draw_words(const struct wall *wall, const struct area *area)
{
    const struct mirror_rows *rows = wall->screen->mirrors;
    size_t healthy = rows->count - rows->trouble;
    struct line line = line_begin(area, 0);
    char text[NAME_BYTES + 2 * VALUE_TEXT_BYTES];
    size_t left = rows->trouble;

    line_to(&line, area->cols > 20 ? 1 : 0);
    if (!wall->facts.has_data) {
        line_put(&line, ROLE_UNKNOWN, "the state of every mirror is unknown");
        return;
    }
    for (size_t i = 0; i < rows->count && left > 0; i++) {
        if (!rows->rows[i].is_trouble) {
            continue;
        }
        enum severity severity = words_of(wall, i, NAME_BYTES, text, sizeof(text));
        int over = grid_text_cols(text, area->grid->is_ascii) + TAIL_COLS - line_left(&line);
        int name_cols = over > 0 && left == rows->trouble ? name_cols_of(wall, i) - over : 0;
        if (name_cols >= NAME_LEAST_COLS) { /* the worst stream is named, if only in part */
            (void)words_of(wall, i, name_cols, text, sizeof(text));
        }
        if (grid_text_cols(text, area->grid->is_ascii) + TAIL_COLS > line_left(&line)) {
            break;
        }
        line_put(&line, role_of_severity(severity), text);
        line.at += 2;
        left--;
    }
    if (left > 0) {
        line_printf(&line, ROLE_WARN, left < rows->trouble ? "and %zu more" : "%zu unhealthy",
                    left);
        line.at += 2;
    }
    if (healthy > 0 && line_left(&line) >= HEALTHY_COLS) {
        line_printf(&line, ROLE_OK,
                    rows->has_only_mirrors ? "%zu mirror%s CAUGHT UP" : "%zu stream%s OK", healthy,
                    healthy == 1 ? "" : "s");
    }
}

void wall_draw_mirrors(const struct wall *wall)
{
    const struct mirror_rows *rows = wall->screen->mirrors;
    struct area area = wall_area(wall, BAND_MIRRORS, -1);
    struct line line = line_begin(&area, 0);

    if (rows->count == 0 && !rows->has_failed && wall->facts.failover.to != NULL) {
        /* Without an observer, a board that started afterwards cannot identify these streams. */
        line_to(&line, wall->layout.is_wide ? 3 : 1);
        line_printf(&line, ROLE_TEXT, "The mirrors in %.60s were promoted.",
                    wall->facts.failover.to);
    } else if (rows->count == 0) {
        const char *why = mirror_rows_none(rows);
        line_to(&line, wall->layout.is_wide ? 3 : 1);
        line_put(&line, rows->has_failed ? ROLE_WARN : ROLE_UNKNOWN, why + strspn(why, "!?= "));
    } else if (area.rows >= WALL_TABLE_ROWS) {
        draw_table(wall, &area);
    } else {
        draw_words(wall, &area);
    }
}
