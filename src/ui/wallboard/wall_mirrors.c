/*
 * wall_mirrors.c - the worst mirrors of the wallboard, worst first, and the rest in one row.
 *
 * How:   a table with a head; in few rows a line of words. The rows are those of the console's
 *        panel, in its order of trouble.
 * Rules: numbers of a mirror whose own region does not answer are "?", and so are all while no data
 *        comes; what is older is marked as everywhere ("~").
 * See:   rows.c; panel_mirrors.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"

#include "wall.h"

#define ADDED_MOST 512 /* mirrors whose loss the last row adds up */
#define NAME_BYTES (2 * UI_NAME_BYTES)
#define STATE_COLS 11 /* CAUGHT UP, LAST KNOWN */
#define LAG_COLS 10
#define TAIL_COLS 14 /* of what follows the last mirror that is named */

/* Where the columns stand; 0: not shown. */
struct columns {
    int glyph, name, state, lag_end, time_end, loss;
};

/* "ORDERS", "APP/ORDERS" where there are several accounts. */
static void name_text(const struct wall *wall, size_t row, char *out, size_t out_bytes)
{
    const struct mirror_rows *rows = wall->screen->mirrors;

    (void)snprintf(out, out_bytes, "%s%s%s", rows->has_accounts ? rows->rows[row].account : "",
                   rows->has_accounts ? "/" : "", rows->rows[row].stream);
}

static int widest_name(const struct wall *wall, size_t shown)
{
    char name[NAME_BYTES];
    int width = 0;

    for (size_t i = 0; i < shown; i++) {
        name_text(wall, i, name, sizeof(name));
        int cols = grid_text_cols(name, wall->screen->root.grid->is_ascii);
        width = cols > width ? cols : width;
    }
    return width;
}

/* The numbers stand fast; the state moves right for long names, as far as there is room. */
static struct columns columns_for(const struct wall *wall, int cols, size_t shown)
{
    int spare = (cols - 120) / 2;
    struct columns at = {1, 4, 20, 43, 51, 54};
    int after_name;

    if (wall->layout.is_wide) {
        at = (struct columns){3, 6, 18, 67 + spare, 76 + spare, 80 + spare};
    } else if (cols < 72) {
        at = cols >= 36 ? (struct columns){1, 4, 17, cols >= 46 ? 40 : 0, 0, 0}
                        : (struct columns){0, 3, cols >= 24 ? 14 : 0, 0, 0, 0};
    }
    after_name = at.name + widest_name(wall, shown) + 2;
    if (at.lag_end > 0 && after_name > at.state) {
        int most = at.lag_end - STATE_COLS - LAG_COLS;
        at.state = after_name < most ? after_name : at.state > most ? at.state : most;
    }
    return at;
}

/* Do this mirror's numbers hold? */
static bool is_current(const struct wall *wall, const struct mirror_view *view)
{
    for (size_t i = 0; i < wall->facts.regions; i++) {
        const struct wall_region *region = &wall->facts.region[i];
        if (text_equal(region->view.name, view->region)) {
            return region->is_heard;
        }
    }
    return wall->facts.has_data;
}

static void put_value(struct line *line, int end, enum value_form form, const struct value *value,
                      bool is_held)
{
    int width = form == FORM_COUNT ? LAG_COLS : 8;

    if (end == 0) {
        return;
    }
    line->at = end - width;
    if (is_held) {
        line_value(line, form, width, value);
    } else {
        line_field_right(line, ROLE_UNKNOWN, width, "?");
    }
}

static void draw_row(const struct wall *wall, const struct area *area, int y, size_t row,
                     const struct columns *at)
{
    struct line line = line_begin(area, y);
    struct mirror_view view;
    char text[NAME_BYTES];

    view_mirror(wall->screen->model, wall->screen->mirrors->rows[row].index, &view);
    bool is_held = is_current(wall, &view);
    enum severity severity = is_held ? severity_of_mirror(view.state) : SEV_UNKNOWN;
    line_to(&line, at->glyph);
    line_severity(&line, severity);
    line.at = at->name;
    int name_end = at->state > 0 ? at->state - 1 : area->cols;
    name_text(wall, row, text, sizeof(text));
    line_field(&line, ROLE_TEXT, name_end - at->name, text);
    if (at->state > 0) {
        line.at = at->state;
        line_put(&line, role_of_severity(severity),
                 is_held ? name_of(&names_mirror_state, view.state) : "UNKNOWN");
    }
    put_value(&line, at->lag_end, FORM_COUNT, &view.lag_msgs, is_held);
    put_value(&line, at->time_end, FORM_LAG, &view.lag_ns, is_held);
    if (at->loss > 0) {
        enum theme_role role = loss_text(&view, area->cols - at->loss, text, sizeof(text));
        line.at = at->loss;
        line_field(&line, is_held ? role : ROLE_UNKNOWN, area->cols - at->loss,
                   is_held ? text : "loss UNKNOWN");
    }
}

/* What stands in the last row: mirrors from `first` on, together. */
struct rest {
    size_t count, trouble;
    bool is_same;            /* all in the first one's state */
    enum mirror_state state; /* of the first, which is the worst */
    enum trust trust;        /* the worst; unknown when not all are looked at */
    int64_t lag, lag_ns, low, high;
};

static void add_up(const struct wall *wall, size_t first, struct rest *out)
{
    const struct mirror_rows *rows = wall->screen->mirrors;
    const struct model *model = wall->screen->model;
    struct mirror_view view;

    memset(out, 0, sizeof(*out));
    out->count = rows->count - first;
    out->is_same = true;
    out->state = view_mirror_state(model, rows->rows[first].index);
    out->trust = out->count <= ADDED_MOST ? TRUST_OK : TRUST_UNKNOWN;
    for (size_t i = first; i < rows->count; i++) {
        out->trouble += rows->rows[i].is_trouble ? 1 : 0;
        out->is_same = out->is_same && view_mirror_state(model, rows->rows[i].index) == out->state;
        if (out->trust == TRUST_UNKNOWN) {
            continue;
        }
        view_mirror(model, rows->rows[i].index, &view);
        bool is_known = view.loss.is_known && view.loss.high >= 0 && !view.is_unprotected &&
                        is_current(wall, &view);
        out->trust = !is_known                          ? TRUST_UNKNOWN
                     : view.lag_msgs.trust > out->trust ? view.lag_msgs.trust
                                                        : out->trust;
        out->lag = view.lag_msgs.number > out->lag ? view.lag_msgs.number : out->lag;
        out->lag_ns = view.lag_ns.number > out->lag_ns ? view.lag_ns.number : out->lag_ns;
        out->low += view.loss.low;
        out->high += view.loss.high;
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
    line_printf(line, ROLE_TEXT, "lose %s..%s", low, high);
}

static void draw_rest(const struct wall *wall, const struct area *area, int y, size_t first,
                      const struct columns *at)
{
    struct line line = line_begin(area, y);
    struct rest rest;

    add_up(wall, first, &rest);
    bool has_data = wall->facts.has_data && wall->facts.loss_silent == NULL;
    enum severity severity = has_data ? severity_of_mirror(rest.state) : SEV_UNKNOWN;
    line_to(&line, at->glyph);
    line_severity(&line, severity);
    line.at = at->name;
    if (!has_data) {
        line_put(&line, ROLE_UNKNOWN, "all others: UNKNOWN");
        return;
    }
    line_tally(&line, ROLE_TEXT, rest.count);
    line_put(&line, ROLE_TEXT, rest.count == 1 ? " other" : " others");
    line_to(&line, at->state > 0 ? at->state : line.at + 1);
    if (rest.is_same) {
        line_put(&line, role_of_severity(severity), name_of(&names_mirror_state, rest.state));
    } else {
        line_tally(&line, ROLE_WARN, rest.trouble);
        line_put(&line, ROLE_WARN, " not well");
    }
    put_rest_numbers(&line, &rest, at);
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
    struct line line = line_begin(area, 0);
    char age[DURATION_TEXT_BYTES];

    line_to(&line, at->glyph);
    line_put(&line, ROLE_TITLE, area->cols >= 24 ? "WORST MIRRORS" : "MIRRORS");
    if (at->time_end > 0 && wall->facts.contact_ns >= 0 && wall->facts.has_data) {
        (void)duration_print_age(age, wall->facts.contact_ns);
        line_printf(&line, ROLE_TEXT,
                    at->glyph > 1 ? " (last known, contact lost %s ago)" : " (%s ago)", age);
    }
    put_ending(area, at->lag_end > 0 ? at->lag_end - 1 : 0, at->glyph > 1 ? "LAG msgs" : "LAG");
    put_ending(area, at->time_end > 0 ? at->time_end - 1 : 0, "TIME");
    if (at->loss > 0) {
        line = line_begin(area, 0);
        line_to(&line, at->loss - 1);
        line_put(&line, ROLE_HEAD, "IF PROMOTED NOW");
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

/* "!! ORDERS BEHIND 1,204" */
static enum severity words_of(const struct wall *wall, const struct area *area, size_t row,
                              char *out, size_t out_bytes)
{
    static const enum theme_glyph glyphs[] = {
        [SEV_OK] = GLYPH_OK,     [SEV_INFO] = GLYPH_INFO, [SEV_UNKNOWN] = GLYPH_UNKNOWN,
        [SEV_WARN] = GLYPH_WARN, [SEV_CRIT] = GLYPH_CRIT,
    };
    struct mirror_view view;
    char lag[VALUE_TEXT_BYTES];
    char name[NAME_BYTES];

    view_mirror(wall->screen->model, wall->screen->mirrors->rows[row].index, &view);
    bool is_held = is_current(wall, &view);
    enum severity severity = is_held ? severity_of_mirror(view.state) : SEV_UNKNOWN;
    (void)value_text(lag, FORM_COUNT, &view.lag_msgs);
    name_text(wall, row, name, sizeof(name));
    (void)snprintf(out, out_bytes, "%s %.40s %s %s", glyph_text(area, glyphs[severity]), name,
                   is_held ? name_of(&names_mirror_state, view.state) : "UNKNOWN",
                   is_held ? lag : "?");
    return severity;
}

/* "!! ORDERS BEHIND 1,204  ! PAYMENTS BEHIND 80  = 9 CAUGHT UP", as many as fit. */
static void draw_words(const struct wall *wall, const struct area *area)
{
    const struct mirror_rows *rows = wall->screen->mirrors;
    size_t well = rows->count - rows->trouble;
    struct line line = line_begin(area, 0);
    char text[160];
    size_t left = rows->trouble;

    line_to(&line, area->cols > 20 ? 1 : 0);
    if (!wall->facts.has_data) {
        line_put(&line, ROLE_UNKNOWN, "? no mirror's state is known");
        return;
    }
    for (size_t i = 0; i < rows->count && left > 0; i++) {
        if (!rows->rows[i].is_trouble) {
            continue;
        }
        enum severity severity = words_of(wall, area, i, text, sizeof(text));
        if (grid_text_cols(text, area->grid->is_ascii) + TAIL_COLS > line_left(&line)) {
            break;
        }
        line_put(&line, role_of_severity(severity), text);
        line.at += 2;
        left--;
    }
    if (left > 0) {
        line_printf(&line, ROLE_WARN,
                    left < rows->trouble ? "! %zu more" : "! %zu mirrors not well", left);
        line.at += 2;
    }
    if (well > 0 && line_left(&line) >= TAIL_COLS) {
        line_printf(&line, ROLE_OK, "= %zu CAUGHT UP", well);
    }
}

void wall_draw_mirrors(const struct wall *wall)
{
    const struct mirror_rows *rows = wall->screen->mirrors;
    struct area area = wall_area(wall, BAND_MIRRORS, -1);
    struct line line = line_begin(&area, 0);

    if (rows->count == 0) {
        const char *why = mirror_rows_none(rows, wall->screen->model);
        line_to(&line, wall->layout.is_wide ? 3 : 1);
        line_put(&line, why[0] == '!' ? ROLE_WARN : ROLE_UNKNOWN, why);
    } else if (area.rows >= WALL_TABLE_ROWS) {
        draw_table(wall, &area);
    } else {
        draw_words(wall, &area);
    }
}
