/*
 * form.c - a form over the screen, drawn from a plain struct.
 *
 * Why:   whoever confirms something at 3 a.m. reads from the top: what stands in the way, what it
 *        costs, what to type. So lines come in the order of their weight, and what must be typed is
 *        never scrolled away.
 * How:   the lower part takes its rows first; the lines above it scroll, and wrap rather than lose
 *        their end.
 * Rules: f(form, what was typed, size, theme). A sentence that does not fit cannot be confirmed.
 * See:   farshore/ui/form.h; tests/unit/ui/widgets/test_form.c
 */
#include "farshore/ui/form.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "form_view.h"
#include "screen.h"

#define AGE_COLS 6
#define WIDE_COLS 60

/* Text in rows of `cols` from column x on; rows outside the area only count. Returns how many. */
static int put_wrapped(const struct area *area, int row, int x, int cols, enum theme_role role,
                       const char *text)
{
    bool is_ascii = area->grid->is_ascii;
    int rows = 0;

    while (text[0] != '\0' || rows == 0) {
        struct line line = line_begin(area, row + rows);
        size_t length = words_that_fit(text, cols, is_ascii);
        char part[FORM_TEXT_BYTES];
        if (length == 0 || length >= sizeof(part)) { /* one long word, or room for none */
            length = strlen(text);
        }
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
    int mark, name, text, age; /* where each begins; name == text: there is none */
    int text_cols;
};

static int widest(const struct ui_form *form, bool is_name, bool is_ascii)
{
    int most = 0;

    for (size_t i = 0; i < form->line_count; i++) {
        const struct ui_form_line *line = &form->lines[i];
        int cols = grid_text_cols(is_name ? line->name : line->mark, is_ascii);
        most = cols > most ? cols : most;
    }
    return most;
}

static struct columns columns_of(const struct ui_form *form, const struct area *area)
{
    bool is_ascii = area->grid->is_ascii;
    int mark = widest(form, false, is_ascii);
    int name = widest(form, true, is_ascii);
    struct columns out = {.mark = area->cols >= WIDE_COLS ? 4 : 1, .age = area->cols - AGE_COLS};
    bool has_age = false;

    for (size_t i = 0; i < form->line_count; i++) {
        has_age = has_age || form->lines[i].age_ns >= 0;
    }
    out.age = has_age && area->cols >= WIDE_COLS ? out.age : area->cols;
    name = name > area->cols / 4 ? area->cols / 4 : name;
    out.name = out.mark + (mark > 0 ? mark + 1 : 0);
    out.text = out.name + (name > 0 ? name + 1 : 0);
    out.text_cols = out.age - out.text - 1;
    return out;
}

static int put_line(const struct ui_form_line *line, const struct columns *columns,
                    const struct area *area, int row)
{
    enum theme_role role = role_of_severity(line->severity);
    bool has_state = line->severity != SEV_OK && line->severity != SEV_INFO;
    struct line out = line_begin(area, row);

    if (row >= 0 && row < area->rows) {
        if (columns->mark >= 4 && has_state && line->mark[0] != '\0') {
            out.at = 1;
            line_severity(&out, line->severity);
        }
        out.at = columns->mark;
        line_put(&out, line->severity == SEV_INFO ? ROLE_HEAD : role, line->mark);
        if (columns->text > columns->name) {
            out.at = columns->name;
            line_field(&out, ROLE_HEAD, columns->text - columns->name - 1, line->name);
        }
        if (line->age_ns >= 0 && columns->age < area->cols) {
            out.at = columns->age;
            line_age(&out, ROLE_DIM, AGE_COLS - 1, line->age_ns);
        }
    }
    return put_wrapped(area, row, columns->text, columns->text_cols,
                       has_state && line->mark[0] != '\0' ? role : ROLE_TEXT, line->text);
}

/* Lines from `first` up to `end`, from a row on; returns their rows. */
static int put_lines(const struct ui_form *form, size_t first, size_t end, const struct area *area,
                     int row)
{
    struct columns columns = columns_of(form, area);
    int rows = 0;

    for (size_t i = first; i < end && i < form->line_count; i++) {
        rows += put_line(&form->lines[i], &columns, area, row + rows);
    }
    return rows;
}

/* ... above and below what is seen. */
static void put_more(const struct area *area, int row, const struct form_scroll *scroll)
{
    struct line line = line_begin(area, row);

    line.at = 1;
    if (scroll->at > 0) {
        line_printf(&line, ROLE_DIM, "%d lines above, %d below: PgUp PgDn", scroll->at,
                    scroll->most - scroll->at);
    } else if (scroll->most > 0) {
        line_printf(&line, ROLE_DIM, "%d more lines: PgDn", scroll->most);
    }
}

/* Rows to scroll so that the line that matters is seen, with some before it; none is cut in two. */
static int rows_to_follow(const struct ui_form *form, size_t first, const struct area *area,
                          int rows)
{
    size_t begin = form->follow;

    while (begin > first && put_lines(form, begin - 1, form->follow, area, 0) <= rows / 2) {
        begin--;
    }
    return put_lines(form, first, begin, area, 0);
}

/* What is above the lower part: its first lines stay, the others scroll. */
static struct form_scroll put_upper(const struct ui_form *form, const struct form_view *view,
                                    const struct area *area)
{
    struct area none = area_part(area, 0, 0, area->cols, 0);
    int pinned = put_lines(form, 0, form->pinned, &none, 0);
    size_t first = pinned <= area->rows / 2 ? form->pinned : 0;
    int top = first > 0 ? put_lines(form, 0, first, area, 0) : 0;
    int rows = area->rows - top - (area->rows > 1 ? 1 : 0);
    struct area lines = area_part(area, 0, top, area->cols, rows);
    struct form_scroll out = {.most = put_lines(form, first, form->line_count, &none, 0) - rows};

    out.at = view->scroll;
    if (!view->has_scrolled && form->follow > first) {
        out.at = rows_to_follow(form, first, &none, rows);
    }
    out.most = out.most > 0 ? out.most : 0;
    out.at = out.at < 0 ? 0 : out.at > out.most ? out.most : out.at;
    (void)put_lines(form, first, form->line_count, &lines, -out.at);
    if (area->rows > 1) {
        put_more(area, area->rows - 1, &out);
    }
    return out;
}

/* ---- the lower part ---- */

/* How many bytes of what was typed are right so far. */
static size_t right_bytes(const char *typed, const char *wanted)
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
    size_t right = right_bytes(view->typed, form->wanted);

    out[0] = '\0';
    if (form->locked[0] != '\0') {
        text_copy(out, out_bytes, form->locked);
    } else if (form->label[0] == '\0') {
        return;
    } else if (form->wanted[0] == '\0') {
        text_copy(out, out_bytes,
                  view->typed[strspn(view->typed, " ")] == '\0' ? "nothing is typed yet" : "");
    } else if (view->typed[0] == '\0') {
        text_copy(out, out_bytes, "the sentence is not typed yet");
    } else if (view->typed[right] != '\0') {
        (void)snprintf(out, out_bytes, "wrong from \"%.24s\" on: Backspace, or ^U for all",
                       view->typed + right);
    } else if (form->wanted[right] != '\0') {
        text_copy(out, out_bytes, "the sentence is not complete");
    }
}

/* The end of what was typed, its wrong part marked, and a cursor. */
static void put_typed(const struct ui_form *form, const struct form_view *view,
                      const struct area *area, int row, int x)
{
    size_t right =
        form->wanted[0] == '\0' ? strlen(view->typed) : right_bytes(view->typed, form->wanted);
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

/* "[[ Cancel ]]  [ Fail over ]  ...  closes in 0:52" */
static void put_buttons(const struct ui_form *form, const struct form_view *view,
                        const struct area *area, int row, bool is_locked)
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

/* From a row on; rows outside the area only count. Returns how many there are. */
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
    if (form->act[0] != '\0') {
        enum theme_role role = form->locked[0] != '\0' ? ROLE_CRIT : ROLE_DIM;
        (void)area_put(area, 1, at, role, 0, locked[0] != '\0' ? "locked:" : "ready:");
        at += put_wrapped(area, at, 9, area->cols - 10, role,
                          locked[0] != '\0'     ? locked
                          : view->has_act_focus ? "ENTER does it, ESC does not"
                                                : "TAB to the button, then ENTER");
    }
    put_buttons(form, view, area, at++, locked[0] != '\0');
    return at - row;
}

/* ---- the whole ---- */

/* Is there room for one on the screen, however small the form itself is? */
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

/* No higher than what it holds. */
static struct area box_of(const struct ui_form *form, const struct form_view *view,
                          const struct area *body)
{
    int margin = body->cols >= 78 ? 1 : 0;
    struct area box = area_part(body, margin, 0, body->cols - 2 * margin, body->rows);
    struct area inside = inside_of(&box, has_frame(body));
    struct area none = area_part(&inside, 0, 0, inside.cols, 0);
    int rows;

    rows = put_lines(form, 0, form->line_count, &none, 0) + put_lower(form, view, &none, 0) + 1 +
           box.rows - inside.rows;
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
