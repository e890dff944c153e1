/*
 * list_page.h - what lists share: rows that follow the selection, marks, and sort orders.
 */
#ifndef FARSHORE_UI_PRIVATE_LIST_PAGE_H
#define FARSHORE_UI_PRIVATE_LIST_PAGE_H

#include "screen.h"

/* The rows first to end - 1 are visible; `selected` is the row count when the selection is gone. */
struct list_window {
    size_t first, end, selected;
};

struct list_window list_window(size_t count, size_t selected, int rows);

/* Start a row, as one bar when it is the selected one. */
struct line list_row(const struct area *area, int y, bool is_selected_row);

/* Show that a row is marked, in its first column. */
void list_mark(const struct line *row);

/* The name of one of a page's sort orders; NULL after the last. */
const char *list_sort_name(enum ui_page page, size_t sort);
bool list_sort_find(enum ui_page page, const char *name, size_t *sort);

/*
 * After a list's title: "  3 of 200, worst first  filter: pay  2 marked". order describes the open
 * page's first sort order; NULL is "worst first".
 */
void list_summary(struct line *line, const struct screen *screen, size_t count, size_t all,
                  const char *order);

/* Write how the last line begins, such as "1-17 of 72.  ", and return its length. */
int list_range_text(char *out, size_t bytes, const struct list_window *window, size_t count);

/* The last line of the area: which rows are visible, and a note. */
void list_footer(const struct area *area, const struct list_window *window, size_t count,
                 const char *note);

#endif
