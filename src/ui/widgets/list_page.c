/*
 * list_page.c - the visible rows of a long list, and the line below them.
 */
#include "list_page.h"

#include <stdio.h>

#include <string.h>

struct list_window list_window(size_t count, size_t selected, int rows)
{
    size_t most = rows > 1 ? (size_t)rows : 1;
    size_t first = selected < count ? selected / most * most : 0;

    return (struct list_window){first, count - first > most ? first + most : count, selected};
}

struct line list_row(const struct area *area, int y, bool is_selected_row)
{
    struct line line = line_begin(area, y);

    if (is_selected_row) {
        line_mark(&line, MARK_SELECTED);
    }
    line_to(&line, 1);
    return line;
}

void list_mark(const struct line *row)
{
    struct line cell = *row;

    cell.at = 0;
    line_put(&cell, ROLE_KEY, "*");
}

const char *list_sort_name(enum ui_page page, size_t sort)
{
    if (page == PAGE_MAIN) {
        return sort < UI_SORTS ? sort_name((enum ui_sort)sort) : NULL;
    }
    const char *const *names =
        page_list(page) != UI_PANELS ? panel_by_id(page_list(page))->sorts : NULL;
    for (size_t i = 0; names != NULL && names[i] != NULL; i++) {
        if (i == sort) {
            return names[i];
        }
    }
    return NULL;
}

bool list_sort_find(enum ui_page page, const char *name, size_t *sort)
{
    const char *each;

    for (size_t i = 0; (each = list_sort_name(page, i)) != NULL; i++) {
        if (strcmp(each, name) == 0) {
            *sort = i;
            return true;
        }
    }
    return false;
}

void list_summary(struct line *line, const struct screen *screen, size_t count, size_t all,
                  const char *order)
{
    const struct ui_state *state = screen->state;

    line_put(line, ROLE_TITLE, "  ");
    if (count != all) {
        line_printf(line, ROLE_TITLE, "%zu of ", count);
    }
    if (state_sort(state) == 0) {
        line_printf(line, ROLE_TITLE, "%zu, %s", all, order != NULL ? order : "worst first");
    } else {
        line_printf(line, ROLE_TITLE, "%zu, by %s", all,
                    list_sort_name(state->page, state_sort(state)));
    }
    if (screen->marks->count > 0 && panel_lists_streams(page_list(state->page))) {
        line_printf(line, ROLE_WARN, "  %zu marked", screen->marks->count);
    }
    header_filter(line, screen);
}

int list_range_text(char *out, size_t bytes, const struct list_window *window, size_t count)
{
    out[0] = '\0';
    return window->end - window->first < count
               ? snprintf(out, bytes, "%zu-%zu of %zu.  ", window->first + 1, window->end, count)
               : 0;
}

void list_footer(const struct area *area, const struct list_window *window, size_t count,
                 const char *note)
{
    struct line line = list_row(area, area->rows - 1, false);

    if (area->rows < 4) {
        return;
    }
    char range[80];
    (void)list_range_text(range, sizeof(range), window, count);
    line_put(&line, ROLE_TEXT, range);
    line_words(&line, ROLE_DIM, line_left(&line), note);
}
