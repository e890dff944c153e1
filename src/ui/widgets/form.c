/*
 * form.c - draws a form from a plain struct.
 *
 * How:   the lower part (phrase and buttons) gets its rows first and never scrolls. The lines above
 *        it scroll, and wrap rather than being cut.
 * Rules: a pure function of form, typed text, size and theme. A phrase that does not fit cannot be
 *        confirmed.
 * See:   farshore/ui/form.h; tests/unit/ui/widgets/test_form.c
 */
#include "farshore/ui/form.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "form_view.h"
#include "screen.h"

#define AGE_COLS 9 /* " 59s old " */
#define WIDE_COLS 60
#define TEXT_COLS_LEAST 36   /* beside a column of titles */
#define TITLES_KEPT_COLS 100 /* from this width on, that column stays even if rows are short */
#define BAR_COLS_MOST 60
#define BAR_TEXT_COLS 62 /* what a bar leaves for the mark and the text, if it can */
#define BAR_COLS_LEAST 10
#define HINT_BESIDE_COLS 76 /* from this width on, the hint shares the row of the buttons */

/* The bytes of a text that go into one row. A word that is longer than the row is broken. */
static size_t row_bytes(const char *text, int cols, bool is_ascii)
{
    size_t length = words_that_fit(text, cols, is_ascii);
    size_t count = strlen(text);
    uint32_t codepoint;

    if (length > 0) {
        return length;
    }
    while (length < count) {
        char one[8];
        size_t step = text_decode(text + length, count - length, &codepoint);
        step = step > 0 ? step : 1;
        text_copy(one, step + 1, text + length);
        cols -= grid_text_cols(one, is_ascii);
        if (cols < 0 && length > 0) {
            break;
        }
        length += step;
    }
    return length;
}

/* Wrap text to `cols` from column x. Returns the row count, including rows outside the area. */
static int put_wrapped(const struct area *area, int row, int x, int cols, enum theme_role role,
                       const char *text)
{
    int rows = 0;

    while (text[0] != '\0' || rows == 0) {
        struct line line = line_begin(area, row + rows);
        size_t length = row_bytes(text, cols, area->grid->is_ascii);
        char part[FORM_TEXT_BYTES];
        text_copy(part, length + 1 < sizeof(part) ? length + 1 : sizeof(part), text);
        if (row + rows >= 0 && row + rows < area->rows) {
            line_to(&line, x);
            line_field(&line, role, cols, part);
        }
        text += length;
        text += strspn(text, " ");
        rows++;
    }
    return rows;
}

/* ---- the lines ---- */

struct columns {
    int name, title, text, age; /* where each begins; title == text: titles have no column */
    bool is_tight;              /* blank lines take no row */
    size_t drop_from;           /* optional lines from this one on take no row */
    size_t cut_end;             /* minor lines before this one take one row */
};

static int wider(int cols, const char *text, const struct area *area)
{
    int own = grid_text_cols(text, area->grid->is_ascii);
    return own > cols ? own : cols;
}

static struct columns columns_of(const struct ui_form *form, const struct area *area)
{
    int gap = area->cols >= WIDE_COLS ? 2 : 1;
    int mark = 0, name = 0, title = 0;
    bool has_age = false;
    struct columns out = {.drop_from = FORM_LINES};

    for (size_t i = 0; i < form->line_count; i++) {
        const struct ui_form_line *line = &form->lines[i];
        mark = wider(mark, line->mark, area);
        name = wider(name, line->name, area);
        title = wider(title, line->title, area);
        has_age = has_age || line->age_ns >= 0;
    }
    name = name > area->cols / 4 ? area->cols / 4 : name;
    out.age = has_age && area->cols >= WIDE_COLS ? area->cols - AGE_COLS : area->cols;
    out.name = 1 + (mark > 0 ? mark + gap : 0);
    out.title = out.name + (name > 0 ? name + 1 : 0);
    bool has_column = title > 0 && out.age - out.title - title - gap >= TEXT_COLS_LEAST;
    out.text = has_column ? out.title + title + gap : out.title;
    return out;
}

static bool is_blank(const struct ui_form_line *line)
{
    return line->mark[0] == '\0' && line->name[0] == '\0' && line->title[0] == '\0' &&
           line->text[0] == '\0';
}

/* Where a line's text begins: after its last field, or under the text that it continues. */
static int text_column(const struct ui_form *form, size_t index, const struct columns *columns)
{
    const struct ui_form_line *line = &form->lines[index];

    while (line > form->lines && line->mark[0] == '\0' && line->name[0] == '\0' &&
           line->title[0] == '\0' && !is_blank(line - 1)) {
        line--;
    }
    return line->title[0] != '\0'  ? columns->text
           : line->name[0] != '\0' ? columns->title
                                   : columns->name;
}

/* Returns the column after it. */
static int put_bar(const struct ui_form_line *line, struct line *out, int x)
{
    int cols = out->area.cols / 3 < BAR_COLS_MOST ? out->area.cols / 3 : BAR_COLS_MOST;
    int spare = out->area.cols - BAR_TEXT_COLS;
    double part = line->done < line->total ? (double)line->done / (double)line->total : 1.;

    cols = spare >= cols ? cols : spare > BAR_COLS_LEAST ? spare : BAR_COLS_LEAST;
    out->at = x;
    for (int i = 0; i < cols; i++) {
        bool is_done = i < (int)(part * cols);
        line_glyph(out, is_done ? ROLE_OK : ROLE_DIM,
                   is_done ? GLYPH_PROGRESS_DONE : GLYPH_PROGRESS_LEFT);
    }
    return x + cols + 2;
}

static void put_fields(const struct ui_form_line *line, const struct columns *columns,
                       struct line *out)
{
    bool is_pending = line->is_minor && line->title[0] != '\0'; /* a phase that has not begun */
    enum theme_role plain = is_pending ? ROLE_DIM : ROLE_TITLE;

    out->at = 1;
    line_put(out, line->severity == SEV_INFO ? plain : role_of_severity(line->severity),
             line->mark);
    if (line->name[0] != '\0') {
        out->at = columns->name;
        line_field(out, ROLE_HEAD, columns->title - columns->name - 1, line->name);
    }
    if (line->age_ns >= 0 && columns->age < out->area.cols) {
        out->at = columns->age;
        line_age(out, ROLE_DIM, AGE_COLS - 5, line->age_ns);
        line_put(out, ROLE_DIM, " old");
    }
}

/* A row outside the area draws nothing. Returns the line's rows. */
static int put_line(const struct ui_form *form, size_t index, const struct columns *columns,
                    const struct area *area, int row)
{
    const struct ui_form_line *line = &form->lines[index];
    struct area one = area_part(area, 0, row >= 0 ? row : area->rows, area->cols, 1);
    struct line out = line_begin(&one, 0);
    bool is_inline = line->title[0] != '\0' && columns->text == columns->title;
    enum theme_role role = line->severity >= SEV_WARN && line->title[0] == '\0'
                               ? role_of_severity(line->severity)
                               : ROLE_TEXT;
    char text[sizeof(line->title) + sizeof(line->text) + 2];
    int x = text_column(form, index, columns);
    int rows = 1;

    if ((columns->is_tight && is_blank(line)) ||
        (index >= columns->drop_from && line->is_optional)) {
        return 0;
    }
    (void)snprintf(text, sizeof(text), "%s%s%s", is_inline ? line->title : "",
                   is_inline ? ": " : "", line->text);
    x = line->total > 0 ? put_bar(line, &out, x) : x;
    if (index < columns->cut_end && line->is_minor) {
        out.at = x;
        line_field(&out, role, columns->age - x - 1, text);
    } else {
        struct area right = area_part(area, x, 0, area->cols - x, area->rows);
        rows = put_wrapped(&right, row, 0, columns->age - x - 1, role, text);
    }
    put_fields(line, columns, &out);
    out.at = columns->title;
    if (!is_inline || grid_text_cols(line->title, area->grid->is_ascii) < columns->age - x - 1) {
        line_put(&out, ROLE_TITLE, line->title);
    }
    return rows;
}

/* Lines from `first` up to `end`, from a row on; returns their rows. */
static int put_lines(const struct ui_form *form, const struct columns *columns, size_t first,
                     size_t end, const struct area *area, int row)
{
    int rows = 0;

    for (size_t i = first; i < end && i < form->line_count; i++) {
        rows += put_line(form, i, columns, area, row + rows);
    }
    return rows;
}

/* Show how many lines are scrolled out of view. */
static void put_more(const struct area *area, int row, const struct form_scroll *scroll)
{
    struct line line = line_begin(area, row);

    line.at = 1;
    if (scroll->at > 0) {
        line_printf(&line, ROLE_DIM, "lines: %d above, %d below (PgUp, PgDn)", scroll->at,
                    scroll->most - scroll->at);
    } else if (scroll->most > 0) {
        line_printf(&line, ROLE_TITLE, "%d more line%s: PgDn", scroll->most,
                    scroll->most == 1 ? "" : "s");
    }
}

/* The scroll offset that shows the followed line, with some whole lines before it. */
static int rows_to_follow(const struct ui_form *form, const struct columns *columns, size_t first,
                          const struct area *area, int rows)
{
    size_t begin = form->follow;

    while (begin > first &&
           put_lines(form, columns, begin - 1, form->follow, area, 0) <= rows / 2) {
        begin--;
    }
    return put_lines(form, columns, first, begin, area, 0);
}

/* Save rows until the lines fit: drop blank lines, then the column of titles, then optional lines
 * from the last one on, then cut minor ones. */
static struct columns fit_columns(const struct ui_form *form, const struct area *area)
{
    struct area none = area_part(area, 0, 0, area->cols, 0);
    struct columns columns = columns_of(form, area);

    columns.is_tight = put_lines(form, &columns, 0, FORM_LINES, &none, 0) > area->rows;
    struct columns packed = columns;
    int rows = put_lines(form, &columns, 0, FORM_LINES, &none, 0);
    packed.text = packed.title;
    if (rows > area->rows && area->cols < TITLES_KEPT_COLS &&
        put_lines(form, &packed, 0, FORM_LINES, &none, 0) < rows) {
        columns = packed;
    }
    for (size_t i = form->line_count; columns.is_tight && i-- > 0;) {
        if (form->lines[i].is_optional &&
            put_lines(form, &columns, 0, FORM_LINES, &none, 0) > area->rows) {
            columns.drop_from = i;
        }
    }
    for (size_t i = 0; columns.is_tight && i < form->line_count; i++) {
        if (form->lines[i].is_minor &&
            put_lines(form, &columns, 0, FORM_LINES, &none, 0) > area->rows) {
            columns.cut_end = i + 1;
        }
    }
    return columns;
}

/* Draw the lines above the lower part. Pinned lines and the footer stay, if they leave enough rows
 * for the others to scroll. */
static struct form_scroll put_upper(const struct ui_form *form, const struct form_view *view,
                                    const struct area *area)
{
    struct area none = area_part(area, 0, 0, area->cols, 0);
    struct columns columns = fit_columns(form, area);

    if (put_lines(form, &columns, 0, FORM_LINES, &none, 0) <= area->rows) {
        (void)put_lines(form, &columns, 0, FORM_LINES, area, 0);
        return (struct form_scroll){0};
    }
    int pinned = put_lines(form, &columns, 0, form->pinned, &none, 0);
    size_t first = pinned <= area->rows / 2 ? form->pinned : 0;
    int top = put_lines(form, &columns, 0, first, area, 0);
    size_t end = form->line_count - form->footer;
    int bottom = put_lines(form, &columns, end, FORM_LINES, &none, 0);
    if (top + bottom > area->rows / 2) {
        end = form->line_count;
        bottom = 0;
    }
    (void)put_lines(form, &columns, end, FORM_LINES, area, area->rows - bottom);
    int rows = area->rows - top - bottom - (area->rows > 1 ? 1 : 0);
    struct area lines = area_part(area, 0, top, area->cols, rows);
    struct form_scroll out = {.most = put_lines(form, &columns, first, end, &none, 0) - rows};

    out.at = view->scroll;
    if (!view->has_scrolled && form->follow > first) {
        out.at = rows_to_follow(form, &columns, first, &none, rows);
    }
    out.at = out.at < 0 ? 0 : out.at > out.most ? out.most : out.at;
    (void)put_lines(form, &columns, first, end, &lines, -out.at);
    if (area->rows > 1) {
        put_more(area, top + rows, &out);
    }
    return out;
}

/* ---- the lower part ---- */

/* The length of the typed prefix that matches the phrase. */
static size_t matching_bytes(const char *typed, const char *wanted)
{
    size_t count = 0;

    while (typed[count] != '\0' && typed[count] == wanted[count]) {
        count++;
    }
    return count;
}

void form_locked(const struct ui_form *form, const struct form_view *view, char *out,
                 size_t out_bytes)
{
    size_t right = matching_bytes(view->typed, form->wanted);

    out[0] = '\0';
    if (form->locked[0] != '\0') {
        text_copy(out, out_bytes, form->locked);
    } else if (form->label[0] == '\0') {
        return;
    } else if (form->wanted[0] == '\0') {
        text_copy(out, out_bytes,
                  view->typed[strspn(view->typed, " ")] == '\0' ? "type a reason first" : "");
    } else if (view->typed[0] == '\0') {
        text_copy(out, out_bytes, "type the phrase first");
    } else if (view->typed[right] != '\0') {
        (void)snprintf(out, out_bytes, "typo at \"%.8s\": ^U clears", view->typed + right);
    } else if (form->wanted[right] != '\0') {
        text_copy(out, out_bytes, "the phrase is incomplete");
    }
}

/* The end of what was typed, its wrong part marked, and a cursor. */
static void put_typed(const struct ui_form *form, const struct form_view *view,
                      const struct area *area, int row, int x)
{
    size_t right =
        form->wanted[0] == '\0' ? strlen(view->typed) : matching_bytes(view->typed, form->wanted);
    int room = area->cols - x - 3;
    int cols = grid_text_cols(view->typed, area->grid->is_ascii);
    struct area part = area_part(area, x, row, area->cols - x - 1, 1);
    struct line line = line_begin(&part, 0);
    char good[FORM_TEXT_BYTES];

    text_copy(good, right + 1, view->typed);
    line.at = cols > room ? room - cols : 0;
    line_put(&line, ROLE_TEXT, good);
    line_put(&line, ROLE_CRIT, view->typed + right);
    line.marks = MARK_SELECTED;
    line_put(&line, ROLE_TEXT, " ");
}

/* "[[ Cancel ]]  [ Fail over ]  TAB, then ENTER  ...  closes in 0:52" */
static void put_buttons(const struct ui_form *form, const struct form_view *view,
                        const struct area *area, int row, bool is_locked, const char *hint)
{
    struct line line = line_begin(area, row);
    char clock[DURATION_TEXT_BYTES];
    char text[64];

    line.at = 1;
    line_printf(&line, view->has_act_focus ? ROLE_TEXT : ROLE_FOCUS,
                view->has_act_focus ? "[ %s ]" : "[[ %s ]]", form->cancel);
    if (form->act[0] != '\0') {
        line.at += 2;
        line_printf(&line,
                    is_locked             ? ROLE_DIM
                    : view->has_act_focus ? ROLE_FOCUS
                                          : ROLE_TEXT,
                    view->has_act_focus ? "[[ %s ]]" : "[ %s ]", form->act);
        line.at += 2;
        line_put(&line, is_locked ? ROLE_DIM : ROLE_OK, hint);
    }
    if (form->left_ns >= 0) {
        (void)duration_print_clock(clock, form->left_ns);
        (void)snprintf(text, sizeof(text), "closes in %s", clock);
        int at = area->cols - 1 - grid_text_cols(text, area->grid->is_ascii);
        if (at > line.at) {
            line.at = at;
            line_put(&line, form->left_ns < 15 * NS_PER_S ? ROLE_WARN : ROLE_DIM, text);
        }
    }
}

/* Draw choices, text field and buttons. Returns the row count, including rows outside the area. */
static int put_lower(const struct ui_form *form, const struct form_view *view,
                     const struct area *area, int row)
{
    int label = grid_text_cols(form->label, area->grid->is_ascii) + 2;
    char locked[FORM_TEXT_BYTES];
    int at = row;

    form_locked(form, view, locked, sizeof(locked));
    for (size_t i = 0; i < form->choice_count; i++) {
        char key[4] = {form->choices[i].key, '\0'};
        (void)area_put(area, 2, at, ROLE_FOCUS, 0, key);
        at += put_wrapped(area, at, 5, area->cols - 6, ROLE_TEXT, form->choices[i].text);
    }
    if (form->label[0] != '\0') {
        (void)area_put(area, 1, at, ROLE_HEAD, 0, form->label);
        if (form->wanted[0] != '\0') {
            at += put_wrapped(area, at, label, area->cols - label - 1,
                              form->locked[0] != '\0' ? ROLE_DIM : ROLE_TITLE, form->wanted);
        }
        (void)area_put(area, label - 2, at, ROLE_PROMPT, 0, form->wanted[0] != '\0' ? ">" : "");
        put_typed(form, view, area, at++, label);
    }
    const char *hint = locked[0] != '\0'     ? locked
                       : view->has_act_focus ? "ENTER confirms"
                                             : "TAB, then ENTER";
    if (form->act[0] != '\0' && form->locked[0] != '\0') {
        (void)area_put(area, 1, at, ROLE_CRIT, 0, "Blocked:");
        at += put_wrapped(area, at, 10, area->cols - 11, ROLE_CRIT, locked);
        hint = "";
    } else if (form->act[0] != '\0' && area->cols < HINT_BESIDE_COLS) {
        at += put_wrapped(area, at, 1, area->cols - 2, ROLE_DIM, hint);
        hint = "";
    }
    put_buttons(form, view, area, at++, locked[0] != '\0', hint);
    return at - row;
}

/* ---- the whole ---- */

/* True if the body is large enough for a frame, regardless of the form's size. */
static bool has_frame(const struct area *body)
{
    return body->rows >= 8 && body->cols >= 30;
}

static struct area inside_of(const struct area *box, bool is_framed)
{
    return is_framed ? area_part(box, 1, 1, box->cols - 2, box->rows - 2) : *box;
}

bool form_is_legible(const struct ui_form *form, const struct area *body)
{
    static const struct form_view nothing;
    struct area inside = inside_of(body, has_frame(body));
    struct area none = area_part(&inside, 0, 0, inside.cols, 0);
    int label = grid_text_cols(form->label, body->grid->is_ascii) + 2;

    return inside.cols >= label + 12 && put_lower(form, &nothing, &none, 0) <= inside.rows;
}

/* The form's box, no taller than its content. */
static struct area box_of(const struct ui_form *form, const struct form_view *view,
                          const struct area *body)
{
    struct area box = *body;
    struct area inside = inside_of(&box, has_frame(body));
    struct area none = area_part(&inside, 0, 0, inside.cols, 0);
    struct columns columns = columns_of(form, &none);
    int rows;

    rows = put_lines(form, &columns, 0, FORM_LINES, &none, 0) + put_lower(form, view, &none, 0) +
           1 + box.rows - inside.rows;
    return area_part(&box, 0, 0, box.cols, rows < box.rows ? rows : box.rows);
}

struct form_scroll form_draw(const struct ui_form *form, const struct form_view *view,
                             const struct area *body)
{
    struct area box = box_of(form, view, body);
    struct area inside = inside_of(&box, has_frame(body));
    struct area none = area_part(&inside, 0, 0, inside.cols, 0);

    if (has_frame(body)) {
        box_draw(&box, form->title);
    } else {
        area_fill(&box, 0, 0, box.cols, box.rows, ROLE_POPUP);
    }
    if (!form_is_legible(form, body)) {
        (void)put_wrapped(&inside, 0, 0, inside.cols, ROLE_WARN,
                          "This form needs a larger window. ESC closes it.");
        return (struct form_scroll){0};
    }
    int room = inside.rows - put_lower(form, view, &none, 0);
    struct area upper = area_part(&inside, 0, 0, inside.cols, room);
    struct form_scroll scroll = put_upper(form, view, &upper);
    (void)put_lower(form, view, &inside, room);
    return scroll;
}
