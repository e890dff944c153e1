/*
 * grid.c - a Markdown table whose columns are aligned.
 */
#include "grid.h"

#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/report/markdown.h"

void grid_begin(struct grid *grid, const char *alignment)
{
    FS_ASSERT(alignment[0] != '\0' && strlen(alignment) <= DRILL_COLUMNS);
    *grid = (struct grid){.alignment = alignment};
    strbuf_init(&grid->cells, alloc_heap());
}

void grid_add(struct grid *grid, const char *text)
{
    size_t *width = &grid->widths[grid->cell_count++ % strlen(grid->alignment)];
    size_t start = grid->cells.length;
    markdown_text(&grid->cells, text);
    size_t length = grid->cells.length - start;
    *width = length > *width ? length : *width;
    strbuf_put_char(&grid->cells, '\n');
}

void grid_add_all(struct grid *grid, const char *const *texts)
{
    for (; *texts != NULL; texts++) {
        grid_add(grid, *texts);
    }
}

static void put_rule(const struct grid *grid, struct strbuf *out)
{
    for (size_t i = 0; grid->alignment[i] != '\0'; i++) {
        strbuf_put_char(out, '|');
        for (size_t k = 0; k <= grid->widths[i]; k++) {
            strbuf_put_char(out, '-');
        }
        strbuf_put_char(out, grid->alignment[i] == 'r' ? ':' : '-');
    }
    strbuf_put(out, "|\n");
}

void grid_end(struct grid *grid, struct strbuf *out)
{
    size_t columns = strlen(grid->alignment);
    char *next = grid->cells.text;
    out->has_failed = out->has_failed || grid->cells.has_failed;
    strbuf_put_char(out, '\n');
    for (size_t i = 0; i < grid->cell_count && !grid->cells.has_failed; i++) {
        size_t column = i % columns;
        int width = (int)grid->widths[column];
        strbuf_printf(out, "| %*s %s", grid->alignment[column] == 'r' ? width : -width,
                      strsep(&next, "\n"), column + 1 == columns ? "|\n" : "");
        if (i + 1 == columns) {
            put_rule(grid, out);
        }
    }
    strbuf_destroy(&grid->cells);
}
