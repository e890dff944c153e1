/*
 * state.h - what the operator chose to see. Plain data, so that a replay can redraw any moment.
 *
 * screen = f(model, state, top, size, theme). Nothing here points into the model; a selection is an
 * identity, so that rows may move under it.
 */
#ifndef FARSHORE_UI_PRIVATE_STATE_H
#define FARSHORE_UI_PRIVATE_STATE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/ui/keymap.h"
#include "farshore/ui/panel_list.h"

#define UI_NAME_BYTES 256
#define UI_LINE_BYTES 512
#define UI_HISTORY 32

#define PAGE_ID(NAME, descriptor) PAGE_##NAME,
#define PANEL_ID(NAME, descriptor) PANEL_##NAME,

enum ui_page {
    PAGE_MAIN,
    UI_PAGE_LIST(PAGE_ID) /* each with an action of its own */
    PAGE_CHECK,           /* opened by the program: ui_open_check() */
    PAGE_HELP,
    UI_PAGES
};

enum ui_panel {
    UI_PANEL_LIST(PANEL_ID) /* from 0 */
    UI_PANELS
};

#define PANEL_FIRST_FOCUS PANEL_MIRRORS

enum ui_sort {
    SORT_TROUBLE,
    SORT_LOSS,
    SORT_LAG,
    SORT_NAME,
    UI_SORTS
};

/* How much history the charts show. */
enum ui_chart_span {
    SPAN_MINUTE,
    SPAN_TEN_MINUTES,
    SPAN_HOUR,
    UI_CHART_SPANS
};

/* Identifies a row: (region, server), (from, to) or (account, stream). */
struct ui_identity {
    bool is_set;
    char group[UI_NAME_BYTES];
    char name[UI_NAME_BYTES];
};

enum ui_prompt_kind {
    PROMPT_NONE,
    PROMPT_COMMAND,
    PROMPT_FILTER,
    PROMPT_GO_TO,
    PROMPT_DIFFER,
    PROMPT_FIND,
    PROMPT_MARK,
    UI_PROMPTS
};

struct ui_prompt {
    enum ui_prompt_kind kind;
    char text[UI_LINE_BYTES];
    size_t count;
    size_t cursor;                     /* byte offset, always between characters */
    size_t complete_from;              /* where the word being completed begins */
    size_t complete_index;             /* which candidate is shown, from 1; 0 none */
    char complete_stem[UI_LINE_BYTES]; /* the word as it was typed */
    size_t history_at;                 /* 0 is the new line, 1 the newest history entry */
    char pending[UI_LINE_BYTES];       /* the new line, while browsing the history */
};

/* How a page shows its list. */
struct ui_list {
    char filter[UI_LINE_BYTES];
    size_t sort; /* an index into its panel's sorts */
};

/* Set while the page of consumers shows only those of the stream that ENTER opened. */
struct ui_scope {
    bool is_set;
    enum ui_page from; /* where that stream's row is selected */
    char account[UI_NAME_BYTES], stream[UI_NAME_BYTES];
};

struct ui_state {
    enum ui_page page;
    enum ui_panel focus;
    bool is_zoomed;
    bool is_unfolded;
    bool is_log_unfolded;
    enum ui_sort sort;              /* of the main page's table */
    char filter[UI_LINE_BYTES];     /* the same */
    struct ui_list lists[UI_PAGES]; /* of the other pages */
    struct ui_scope scope;
    enum ui_chart_span chart_span;
    struct ui_identity selected[UI_PANELS];
    bool has_detail; /* the popup of the selected row is open */
    int scroll;      /* of a page or popup: rows above the top; drawing clamps it */
    struct ui_prompt prompt;
    enum severity flash_severity;
    char flash[UI_LINE_BYTES]; /* the message line; "" none */
    bool is_flash_raised;      /* it has moved above the key bar */
};

/* The filter and the sort order of the open page. */
const char *state_filter(const struct ui_state *state);
size_t state_sort(const struct ui_state *state);

const char *chart_span_name(enum ui_chart_span span); /* "10m"; also in recordings */

#endif
