/*
 * list_page.c - the visible rows of a long list, and the line below them.
 */
#include "list_page.h"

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
    size_t length = strcspn(name, " "); /* completion adds a blank */
    const char *each;

    for (size_t i = 0; (each = list_sort_name(page, i)) != NULL; i++) {
        if (strlen(each) == length && strncmp(each, name, length) == 0) {
            *sort = i;
            return true;
        }
    }
    return false;
}

void list_text(struct line *line, enum theme_role role, int cols, const char *text)
{
    bool has_text = text != NULL && text[0] != '\0';

    if (cols > 0) {
        line_field(line, has_text ? role : ROLE_NO_VALUE, cols - 1, has_text ? text : "-");
        line->at++;
    }
}

void list_footer(const struct area *area, const struct list_window *window, size_t count,
                 const char *note)
{
    struct line line = list_row(area, area->rows - 1, false);

    if (area->rows < 4) {
        return;
    }
    if (window->end - window->first < count) {
        line_printf(&line, ROLE_TEXT, "%zu-%zu of %zu.  ", window->first + 1, window->end, count);
    }
    line_words(&line, ROLE_DIM, line_left(&line), note);
}
