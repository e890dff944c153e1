/*
 * evidence.c - the rows of health signals, which show whether the region or our own link failed.
 *
 * How:   a row per signal: id, name, result, age and detail, which is wrapped and never cut. A
 *        signal that contradicts the verdict is marked.
 * Rules: pure functions of what evidence_read() filled in.
 */
#include "evidence.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "screen.h"
#include "top.h"

#define RESULT_COLS 18 /* "SILENT  disagrees" */
#define RESULT_COLS_NARROW 11
#define AGE_COLS 5
#define BRIEF_NS (3 * NS_PER_S) /* a reconnect after a server's restart takes less */
#define LONG_COLS 100           /* minimum width for the LAST UP and CLASS columns */
#define DETAIL_COLS_LEAST 20
#define LONG_FACTS_COLS 50        /* of all columns except the name and the finding */
#define KUBE_PREFIX "kubernetes " /* of the API server's signal */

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

/* Widths of the columns before the finding. */
struct columns {
    int name, result;
    bool is_long;
};

/* Long names take their width from the finding, which can be wrapped. */
static struct columns columns_for(const struct area *area, const struct witness_view *signals,
                                  size_t count)
{
    bool is_long = area->cols >= LONG_COLS;
    int name = is_long ? 30 : area->cols >= 72 ? 24 : area->cols - 23;
    int most = area->cols - (is_long ? LONG_FACTS_COLS : 23) - 2 - DETAIL_COLS_LEAST;

    for (size_t i = 0; i < count; i++) {
        int cols = grid_text_cols(signals[i].name, area->grid->is_ascii);
        cols = cols < most ? cols : most;
        name = cols > name ? cols : name;
    }
    return (struct columns){.name = name > 4 ? name : 4,
                            .result = is_long ? RESULT_COLS : RESULT_COLS_NARROW,
                            .is_long = is_long};
}

int evidence_columns_draw(const struct evidence *evidence, const struct area *area, int y)
{
    struct columns at = columns_for(area, evidence->witnesses, evidence->count);
    struct line line = line_begin(area, y);

    line_to(&line, 2);
    line_field(&line, ROLE_HEAD, 5 + at.name, "SIGNAL");
    line_field(&line, ROLE_HEAD, at.result, "RESULT");
    line_field_right(&line, ROLE_HEAD, AGE_COLS, "AGE");
    line_put(&line, ROLE_HEAD, at.is_long ? "  LAST UP  CLASS" : "");
    line_put(&line, ROLE_HEAD, line_left(&line) >= DETAIL_COLS_LEAST + 2 ? "  DETAIL" : "");
    return y + 1;
}

static enum severity severity_of_signal(const struct witness_view *view)
{
    bool is_brief = view->life_age_ns >= 0 && view->life_age_ns < BRIEF_NS;
    return view->says == SAYS_SILENT && is_brief ? SEV_WARN : severity_of_says(view->says);
}

int evidence_signal_draw(const struct witness_view *signals, size_t count, size_t index,
                         const struct area *area, int y)
{
    const struct witness_view *view = &signals[index];
    struct columns at = columns_for(area, signals, count);
    const char *names[WITNESSES_MOST];
    struct name_set others = {names, 0, sizeof(names[0])};
    struct line line = line_begin(area, y);

    for (; others.count < count && others.count < WITNESSES_MOST; others.count++) {
        names[others.count] = signals[others.count].name;
    }
    line_to(&line, 2);
    line_field(&line, view->is_dissent ? ROLE_WARN : ROLE_DIM, 4, view->id);
    line_name(&line, ROLE_TEXT, at.name, view->name, &others);
    line.at++;
    int end = line.at + at.result;
    line_state(&line, severity_of_signal(view), name_of(&names_witness_says, view->says));
    line_put(&line, ROLE_WARN, !view->is_dissent ? "" : at.is_long ? "  disagrees" : " (!)");
    line_to(&line, end);
    line_age(&line, ROLE_DIM, AGE_COLS, view->age_ns);
    if (at.is_long) {
        /* Some signals keep no such time, and the API server never counts as a sign of life. */
        if (view->life_age_ns < 0 || strncmp(view->name, KUBE_PREFIX, strlen(KUBE_PREFIX)) == 0) {
            line_field_right(&line, ROLE_NO_VALUE, 9, "-");
        } else {
            line_age(&line, ROLE_DIM, 9, view->life_age_ns);
        }
        line.at += 2;
        line_field(&line, ROLE_DIM, 5,
                   view->class == CLASS_CONTROL ? "" : name_of(&names_witness_class, view->class));
    }
    line.at += 2;
    return line_left(&line) >= DETAIL_COLS_LEAST
               ? line_wrapped(area, y, line.at, ROLE_TEXT, view->detail, &line)
               : line_wrapped(area, y + 1, 6, ROLE_DIM, view->detail, NULL);
}

bool evidence_disagrees(const struct evidence *evidence)
{
    bool has_up = false;
    bool has_silent = false;

    for (size_t i = 0; i < evidence->count; i++) {
        has_up = has_up || evidence->witnesses[i].says == SAYS_UP;
        has_silent = has_silent || evidence->witnesses[i].says == SAYS_SILENT;
    }
    return evidence->verdict.dissent[0] != '\0' ||
           (has_up && has_silent && evidence->region.verdict != VERDICT_OK);
}

static int signal_rows(const struct evidence *evidence, size_t index, const struct area *area)
{
    struct area nowhere = area_part(area, 0, 0, area->cols, 0);

    return evidence_signal_draw(evidence->witnesses, evidence->count, index, &nowhere, 0);
}

int evidence_rows_want(const struct evidence *evidence, const struct area *area)
{
    int rows = 0;

    for (size_t i = 0; i < evidence->count; i++) {
        rows += signal_rows(evidence, i, area);
    }
    return rows;
}

/* When not all signals fit, the lowest priority is dropped first. */
static int priority_of(const struct witness_view *view)
{
    return view->is_dissent ? 3 : view->says == SAYS_NOTHING ? 0 : view->says == SAYS_UP ? 1 : 2;
}

size_t evidence_rows_draw(const struct evidence *evidence, const struct area *area)
{
    bool is_shown[WITNESSES_MOST] = {false};
    int left = area->rows;
    size_t hidden = 0;
    int y = 0;

    for (int value = 3; value >= 0; value--) {
        for (size_t i = 0; i < evidence->count; i++) {
            if (priority_of(&evidence->witnesses[i]) == value) {
                int rows = signal_rows(evidence, i, area);
                is_shown[i] = rows <= left;
                left -= is_shown[i] ? rows : 0;
            }
        }
    }
    for (size_t i = 0; i < evidence->count; i++) {
        y = is_shown[i] ? evidence_signal_draw(evidence->witnesses, evidence->count, i, area, y)
                        : y;
        hidden += is_shown[i] ? 0 : 1;
    }
    return hidden;
}
