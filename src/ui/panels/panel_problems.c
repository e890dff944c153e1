/*
 * panel_problems.c - each problem with its cause and whom it hurts, where the headline cannot hold that.
 *
 * How:   the worst come first. A problem takes two rows if it needs them and all others still have one.
 * Rules: the regions and the quorum have their own panel, and are not repeated.
 * See:   tests/unit/ui/screen/test_service.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "ui/widgets/detail.h"
#include "ui/widgets/screen.h"
#include "ui/widgets/top.h"

#define TEXT_AT 11 /* after the cursor, the severity and the age */
#define GAP 2

struct listed {
    size_t count;
    const struct problem *at[PROBLEMS_MOST];
};

static struct listed list_problems(const struct problem_list *list)
{
    struct listed out = {0};

    for (const struct problem *one = list->at; one < list->at + list->shown; one++) {
        if (!top_has_own_clause(one) && one->kind != &problem_unprotected) {
            out.at[out.count++] = one;
        }
    }
    return out;
}

static void print_title(const struct problem *problem, char out[SEGMENT_BYTES])
{
    problem_print_title(problem, out);
    if (problem->more > 0) {
        size_t used = strlen(out);
        (void)snprintf(out + used, SEGMENT_BYTES - used, " (+%u)", problem->more);
    }
}

/* "Client checkout cannot connect. The servers have reported ..." */
static void print_effects(const struct problem *problem, char out[PROBLEM_DETAIL_BYTES])
{
    bool has_both = problem->hurts[0] != '\0' && problem->cause[0] != '\0';

    (void)snprintf(out, PROBLEM_DETAIL_BYTES, "%s%s%s", problem->hurts, has_both ? ". " : "",
                   problem->cause);
}

static bool needs_two_rows(const struct problem *problem, const struct area *area)
{
    char title[SEGMENT_BYTES], effects[PROBLEM_DETAIL_BYTES];

    print_title(problem, title);
    print_effects(problem, effects);
    return effects[0] != '\0' && TEXT_AT + grid_text_cols(title, area->grid->is_ascii) + GAP +
                                         grid_text_cols(effects, area->grid->is_ascii) >
                                     area->cols;
}

static int problems_want(const struct screen *screen, int cols)
{
    const struct listed listed = list_problems(&screen->facts->problems);
    const struct area nowhere = area_part(&screen->root, 0, 0, cols, 0);
    int rows = 1;

    if (listed.count == 0 ||
        (listed.count == 1 && listed.at[0]->cause[0] == '\0' && listed.at[0]->hurts[0] == '\0')) {
        return 0;
    }
    for (size_t i = 0; i < listed.count; i++) {
        rows += needs_two_rows(listed.at[i], &nowhere) ? 2 : 1;
    }
    return rows;
}

static void identify(const struct problem *problem, struct ui_identity *out)
{
    identity_set(out, problem->subject, problem->kind->id);
}

static void draw_problem(const struct screen *screen, const struct area *area,
                         const struct problem *problem, size_t position)
{
    struct line line = line_begin(area, 0);
    char title[SEGMENT_BYTES], effects[PROBLEM_DETAIL_BYTES];
    struct ui_identity identity;

    identify(problem, &identity);
    if (is_selected(screen, PANEL_PROBLEMS, position, &identity)) {
        line_mark(&line, MARK_SELECTED);
        line_glyph(&line, ROLE_TEXT, GLYPH_CURSOR);
    }
    line_to(&line, 1);
    line_severity(&line, problem->severity);
    line.at++;
    line_clock(&line, ROLE_DIM, problem->for_ns);
    line.at++;
    line_to(&line, TEXT_AT);
    print_title(problem, title);
    print_effects(problem, effects);
    int cols = grid_text_cols(title, area->grid->is_ascii);
    line_words(&line, role_of_severity(problem->severity),
               cols < line_left(&line) ? cols : line_left(&line), title);
    line.at += GAP;
    if (area->rows > 1) {
        line = line_begin(area, 1);
        line_to(&line, TEXT_AT);
    }
    if (line_left(&line) > TEXT_AT) {
        line_words(&line, ROLE_TEXT, line_left(&line), effects);
    }
}

static size_t position_of(const struct listed *listed, const struct ui_identity *wanted)
{
    size_t at = 0;

    while (at < listed->count && !(text_equal(listed->at[at]->kind->id, wanted->name) &&
                                   text_equal(listed->at[at]->subject, wanted->group))) {
        at++;
    }
    return at;
}

static void problems_draw(const struct screen *screen, const struct area *area)
{
    const struct listed listed = list_problems(&screen->facts->problems);
    size_t room = (size_t)area->rows - 1;
    size_t shown = listed.count < room ? listed.count : room;
    size_t selected = position_of(&listed, &screen->state->selected[PANEL_PROBLEMS]);
    size_t first = selected < listed.count && selected >= shown ? selected + 1 - shown : 0;
    size_t spare = room - shown;
    struct line line = header_begin(screen, area, PANEL_PROBLEMS, "PROBLEMS");
    char hint[64];

    line.at += GAP;
    if (shown < listed.count) {
        line_printf(&line, ROLE_WARN, "%zu of %zu", shown, listed.count);
    } else {
        line_tally(&line, ROLE_TEXT, listed.count);
    }
    key_label(screen, ACTION_DETAIL, "what to do", hint, sizeof(hint));
    bool has_keys = screen->state->focus == PANEL_PROBLEMS && !screen->state->has_detail;
    header_end(&line, has_keys ? hint : "");
    int y = 1;
    for (size_t i = first; i < first + shown; i++) {
        int rows = spare > 0 && needs_two_rows(listed.at[i], area) ? 2 : 1;
        struct area part = area_part(area, 0, y, area->cols, rows);
        draw_problem(screen, &part, listed.at[i], i);
        spare -= (size_t)rows - 1;
        y += rows;
    }
}

/* Keys are handled outside a drawing, where the screen has no facts. */
static size_t problems_count(const struct screen *screen)
{
    struct problem_list list;

    view_problems(screen->model, &list);
    return list_problems(&list).count;
}

static void problems_identify(const struct screen *screen, size_t row, struct ui_identity *out)
{
    struct problem_list list;

    view_problems(screen->model, &list);
    const struct listed listed = list_problems(&list);
    if (row < listed.count) {
        identify(listed.at[row], out);
    }
}

static void problems_detail(const struct screen *screen, const struct ui_identity *identity,
                            struct detail *detail)
{
    const struct listed listed = list_problems(&screen->facts->problems);
    size_t at = position_of(&listed, identity);

    if (at == listed.count) {
        detail_gone(detail);
        return;
    }
    const struct problem *problem = listed.at[at];
    detail_state(detail, problem->severity, problem->state, problem->for_ns, problem->since_at_ns);
    detail_wrapped(detail, "problem", ROLE_TEXT,
                   problem->is_clearing ? problem->title : problem->text);
    detail_wrapped(detail, "cause", ROLE_TEXT, problem->cause);
    detail_wrapped(detail, "effect", ROLE_TEXT, problem->hurts);
    detail_text(detail, "moving helps",
                problem->moving_helps == TRI_YES  ? "yes"
                : problem->moving_helps == TRI_NO ? "no"
                                                  : "unknown");
    detail_wrapped(detail, "what to do", ROLE_TEXT, problem->remedy);
}

const struct panel panel_problems = {
    .name = "problems",
    .shrink[SHAPE_WIDE] = {{32, 9}, {70, 5}, {108, 2}, {125, 0}},
    .shrink[SHAPE_NARROW] = {{40, 7}, {88, 4}, {130, 2}, {145, 0}},
    .shrink[SHAPE_TIGHT] = {{25, 0}},
    .want = problems_want,
    .draw = problems_draw,
    .count = problems_count,
    .identify = problems_identify,
    .detail = problems_detail,
    .detail_preposition = "of",
};
