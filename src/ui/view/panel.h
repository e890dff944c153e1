/*
 * panel.h - the descriptors of panels and pages.
 *
 * A panel is a part of the main page; a page fills everything between the top lines and the key bar.
 * Each is one constant struct beside its drawing code, and one line in farshore/ui/panel_list.h.
 * Layout, focus, keys, help, completion and recordings all follow from the descriptor.
 *
 * A hook reads the screen that it is given and the model's views. It keeps nothing between calls.
 */
#ifndef FARSHORE_UI_PRIVATE_PANEL_H
#define FARSHORE_UI_PRIVATE_PANEL_H

#include <stddef.h>

#include "state.h"

struct area;
struct detail;
struct screen;
struct strbuf;

enum screen_shape {
    SHAPE_WIDE,
    SHAPE_NARROW,
    SHAPE_TIGHT, /* few rows, whatever the width */
    SHAPES
};

/*
 * When the panels want more rows than there are, the steps of all panels are applied in ascending
 * order until they fit. A panel's last step goes down to 0 rows, which hides it.
 */
struct shrink_step {
    int order;    /* from 1; the numbers in use are 10 apart, to leave room between them */
    int min_rows; /* the step shrinks the panel to no less than this */
};
#define SHRINK_STEPS 4

#define ROW_NAME_BYTES (2 * UI_NAME_BYTES)

/* The object that a row shows. The pointers are borrowed from the model, and may be NULL. */
struct row_ref {
    char name[ROW_NAME_BYTES]; /* whole */
    const char *account;
    const char *stream; /* the name that plans use: a mirror's origin. NULL: the row is no stream */
    const char *region; /* of the stream called `name` */
};

struct panel {
    const char *name; /* in recordings; never renamed */

    struct shrink_step shrink[SHAPES][SHRINK_STEPS];
    bool takes_spare_rows;
    /* Rows that it would like at that width, header included. NULL: it appears only as a page. */
    int (*want)(const struct screen *screen, int cols);
    void (*draw)(const struct screen *screen, const struct area *area);

    /* Selectable rows in the order shown. Both NULL: it has none, and the arrows show no_rows_hint. */
    size_t (*count)(const struct screen *screen);
    void (*identify)(const struct screen *screen, size_t row, struct ui_identity *out);
    const char *no_rows_hint;
    /* The selected row, or count() when it is gone. NULL: find_selected_row(). */
    size_t (*selected)(const struct screen *screen);
    /* Called after a key selected a row; rows is the panel's height. May be NULL. */
    void (*on_select)(struct ui_state *state, size_t row, size_t count, int rows);

    /* The names of its sort orders, the default first, ending with NULL. Only for a page's panel. */
    const char *const *sorts;
    bool lists_streams; /* a page whose rows can be marked, like those of the main table */
    /* For copying a row's name, marking it and opening its consumers. *out is zeroed. May be NULL. */
    void (*refer)(const struct screen *screen, size_t row, struct row_ref *out);
    /* The same for all rows, in any order. NULL: refer() is cheap enough to call for each. */
    void (*refer_all)(const struct screen *screen,
                      void (*visit)(void *context, const struct row_ref *ref), void *context);
    /* Append the shell command that shows a row, if it has one. NULL: `nats stream info`. */
    void (*command)(const struct screen *screen, size_t row, struct strbuf *out);

    /* ENTER opens a popup with the lines that this writes for the selected row... */
    void (*detail)(const struct screen *screen, const struct ui_identity *row, struct detail *out);
    const char *detail_preposition; /* of its title, "NAME in GROUP"; NULL: "in" */
    /* ...or else this page. PAGE_MAIN: nothing. */
    enum ui_page page;
};

struct page {
    const char *name; /* in recordings, keymaps, the key bar and after `:`; never renamed */
    const char *help; /* one line; NULL unless the page is in UI_PAGE_LIST */
    const char *key;  /* its default key, as keymaps write it; NULL: none */
    int key_rank;     /* a narrow key bar drops the highest ranks first; 0 to 9 */

    /* Draw the body from row y, which is negative when scrolled. Returns the row after the last. */
    int (*draw)(const struct screen *screen, const struct area *body, int y);
    const char *title;
    /* Without draw the page is this panel at full size, and the arrows select its rows. */
    enum ui_panel panel;

    /* False leaves it out of the key bar and the help; it still opens. NULL: always offered. */
    bool (*is_offered)(const struct screen *screen);
    /* What its filter matches, for the prompt's hint. NULL: the page has no filter. */
    const char *filter_hint;

    /* Set when it shows what no event carries: why a recording cannot reproduce it. */
    const char *not_recorded;
};

const struct panel *panel_by_id(enum ui_panel panel);
const struct page *page_by_id(enum ui_page page);

/* Can its rows be marked? */
bool panel_lists_streams(enum ui_panel panel);

/* The panel that a page's filter and sort order apply to; UI_PANELS for a page of text. */
enum ui_panel page_list(enum ui_page page);

bool page_is_offered(enum ui_page page, const struct screen *screen);

/* The action that opens a page, or ACTION_NONE; the page that an action opens, or PAGE_MAIN. */
enum action page_action(enum ui_page page);
enum ui_page page_of_action(enum action action);

#endif
