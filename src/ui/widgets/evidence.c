/*
 * evidence.c - who says what about a region: the rows of the main page's panel.
 *
 * Why:   "is it the region or my link?" is the question that decides everything after it.
 * How:   a row a witness: its id, what it is, what it found, what it says, how old that is; one
 *        that contradicts the verdict is marked (!). Then what would change the verdict, then the
 *        controls of our own link.
 * Rules: pure functions of what evidence_read() filled in.
 */
#include "evidence.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "screen.h"
#include "top.h"

#define NAME_COLS_MOST 30
#define SAYS_COLS 6       /* "SILENT" */
#define SAYS_LONG_COLS 70 /* from here on "says SILENT" */

void evidence_read(const struct model *model, size_t region_index, struct evidence *out)
{
    memset(out, 0, sizeof(*out));
    view_region(model, region_index, &out->region);
    view_verdict(model, region_index, &out->verdict);
    out->count = view_witnesses(model, region_index, out->witnesses);
}

void evidence_read_more(const struct model *model, size_t region_index, struct evidence *out)
{
    view_fence(model, region_index, &out->fence);
    view_total_loss(model, region_index, &out->loss);
}

void own_evidence_read(const struct model *model, struct own_evidence *out)
{
    struct session_view session;

    memset(out, 0, sizeof(*out));
    view_session(model, &session);
    out->own_link = session.own_link;
    out->count = view_controls(model, out->controls);
}

size_t evidence_default(const struct model *model)
{
    size_t worst = worst_region(model);
    struct region_view view;

    for (size_t i = 0; worst == SIZE_MAX && i < view_regions(model); i++) {
        view_region(model, i, &view);
        worst = view.role == ROLE_PRIMARY ? i : worst;
    }
    return worst == SIZE_MAX ? 0 : worst;
}

/* Where the columns of a row stand; the area is at least as wide as the id. */
struct columns {
    int name, name_cols, detail, detail_cols, says, mark, age;
};

static int widest_name(const struct evidence_rows *rows, bool is_ascii)
{
    int most = 0;

    for (size_t i = 0; i < rows->evidence->count + rows->own->count; i++) {
        const struct witness_view *view = i < rows->evidence->count
                                              ? &rows->evidence->witnesses[i]
                                              : &rows->own->controls[i - rows->evidence->count];
        int cols = grid_text_cols(view->name, is_ascii);
        most = cols > most ? cols : most;
    }
    return most > NAME_COLS_MOST ? NAME_COLS_MOST : most;
}

/* "W10" is wider than "W1". */
static struct columns columns_for(const struct area *area, int name_cols, size_t rows)
{
    struct columns at = {.name = rows > 9 ? 5 : 4};

    at.age = area->cols - 5;
    at.mark = at.age - 3;
    at.says = at.mark - SAYS_COLS - (area->cols >= SAYS_LONG_COLS ? 5 : 0);
    /* Of what the name and the finding share, at most three fifths are the name's. */
    int most = area->cols < 44 ? at.says - 1 - at.name : (at.says - 1 - at.name) * 3 / 5;
    at.name_cols = name_cols < most ? name_cols : most;
    at.detail = at.name + at.name_cols + 1;
    at.detail_cols = at.says - 1 - at.detail;
    return at;
}

static void draw_witness(const struct witness_view *view, const struct area *area, int y,
                         const struct columns *at)
{
    struct line line = line_begin(area, y);
    enum theme_role role = role_of_severity(severity_of_says(view->says));
    const char *word = name_of(&names_witness_says, view->says);

    line_to(&line, 1);
    line_field(&line, view->is_dissent ? ROLE_WARN : ROLE_TITLE, 3, view->id);
    if (at->name_cols > 0) {
        line.at = at->name;
        line_words(&line, ROLE_TEXT, at->name_cols, view->name);
    }
    if (at->detail_cols >= 4) {
        line.at = at->detail;
        line_words(&line, ROLE_DIM, at->detail_cols, view->detail);
    }
    line.at = at->says;
    if (area->cols >= SAYS_LONG_COLS) {
        line_put(&line, ROLE_DIM, view->class == CLASS_CONTROL ? "link " : "says ");
    }
    if (view->says == SAYS_NOTHING) {
        word = "?";
    } else if (view->class == CLASS_CONTROL && view->says == SAYS_UP) {
        word = "OK";
    }
    line_field(&line, role, at->mark - line.at, word);
    line.at = at->mark;
    line_field(&line, ROLE_WARN, 3, view->is_dissent ? "(!)" : "");
    line.at = at->age;
    if (view->age_ns >= 0) {
        line_age(&line, ROLE_DIM, 0, view->age_ns);
    } else {
        line_put(&line, ROLE_NO_VALUE, "-");
    }
}

static int change_rows(const struct evidence *evidence, int cols)
{
    int length = 15 + (int)strlen(evidence->verdict.change);

    return evidence->verdict.change[0] == '\0' ? 0 : length > cols - 2 ? 2 : 1;
}

/* "changes with: …" in whole words, in a second row when there is room for one. */
static int draw_change(const struct evidence *evidence, const struct area *area, int y, int room)
{
    char text[VERDICT_CHANGE_BYTES + 32];
    char part[VERDICT_CHANGE_BYTES + 32];
    int cols = area->cols - 2;
    bool is_ascii = area->grid->is_ascii;
    struct line line = line_begin(area, y);

    (void)snprintf(text, sizeof(text), "changes with: %s", evidence->verdict.change);
    size_t first = words_that_fit(text, cols, is_ascii);
    line_to(&line, 1);
    if (room < 2 || text[first] == '\0' || first == 0) {
        line_words(&line, ROLE_TEXT, cols, text);
        return 1;
    }
    memcpy(part, text, first);
    part[first] = '\0';
    line_put(&line, ROLE_TEXT, part);
    line = line_begin(area, y + 1);
    line_to(&line, 3);
    line_words(&line, ROLE_TEXT, cols - 2, text + first + 1);
    return 2;
}

int evidence_rows_want(const struct evidence_rows *rows, int cols)
{
    int count = (int)(rows->evidence->count + rows->own->count);

    return (count < 1 ? 1 : count) + change_rows(rows->evidence, cols);
}

/* The lower, the sooner it goes when not all fit. */
static int worth(const struct witness_view *view)
{
    if (view->class == CLASS_CONTROL) {
        return view->says == SAYS_UP ? 1 : 3;
    }
    return view->is_dissent ? 4 : view->says == SAYS_NOTHING ? 0 : view->says == SAYS_UP ? 2 : 3;
}

/* Mark the rows that stay, the worthiest first, in their order among equals. */
static void choose(const struct witness_view *rows, size_t count, size_t room, bool *is_shown)
{
    size_t left = room;

    for (int value = 4; value >= 0; value--) {
        for (size_t i = 0; i < count; i++) {
            if (worth(&rows[i]) == value) {
                is_shown[i] = left > 0;
                left -= left > 0 ? 1 : 0;
            }
        }
    }
}

static int draw_chosen(const struct witness_view *rows, size_t count, size_t room,
                       const struct area *area, int y, const struct columns *at)
{
    bool is_shown[WITNESSES_MOST + CONTROLS_MOST] = {false};

    choose(rows, count, room, is_shown);
    for (size_t i = 0; i < count; i++) {
        if (is_shown[i]) {
            draw_witness(&rows[i], area, y++, at);
        }
    }
    return y;
}

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

int evidence_rows_draw(const struct evidence_rows *rows, const struct area *area, int y, int room,
                       size_t *hidden)
{
    const struct evidence *evidence = rows->evidence;
    const struct own_evidence *own = rows->own;
    struct columns at = columns_for(area, widest_name(rows, area->grid->is_ascii), evidence->count);
    int change = change_rows(evidence, area->cols);
    int begun = y;

    *hidden = 0;
    if (room < 1) {
        return 0;
    }
    change = change > room / 3 ? room / 3 : change;
    size_t left = (size_t)(room - change);
    size_t controls = smaller(own->count, left);
    if (evidence->count + own->count > left) { /* a quarter of the room at least is the link's */
        size_t least = smaller(own->count, left / 4);
        controls = left > evidence->count ? left - evidence->count : 0;
        controls = controls < least ? least : smaller(controls, own->count);
    }
    size_t witnesses = smaller(evidence->count, left - controls);
    *hidden = evidence->count - witnesses + own->count - controls;
    if (evidence->count == 0) {
        struct line line = line_begin(area, y);
        line_to(&line, 1);
        line_put(&line, ROLE_UNKNOWN, "?");
        line_words(&line, ROLE_DIM, line_left(&line), "  no witness has said anything yet");
        y++;
        controls = smaller(controls, left - 1);
    }
    y = draw_chosen(evidence->witnesses, evidence->count, witnesses, area, y, &at);
    if (change > 0) {
        y += draw_change(evidence, area, y, change);
    }
    y = draw_chosen(own->controls, own->count, controls, area, y, &at);
    return y - begun;
}
