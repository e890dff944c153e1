/*
 * film.c - encodes a ui's frames as terminal output in memory.
 *
 * It shares term_ncurses.c with term.c, so that an export shows exactly what the console showed.
 * See:   farshore/ui/film.h; tests/unit/ui/screen/test_film.c
 */
#include "farshore/ui/film.h"

#include <locale.h>
#include <string.h>

#include "ui/term/grid.h"
#include "ui/term/term_ncurses.h"
#include "ui_impl.h"

struct film {
    struct term_ncurses *ncurses;
    struct grid shown;
    bool needs_full;
};

enum fs_status film_create(const struct theme *theme, bool is_mono, struct film **out,
                           struct err *err)
{
    struct err reason = {.status = ST_OK};
    struct film *film = alloc_zeroed(alloc_heap(), 1, sizeof(*film));

    *out = NULL;
    if (film == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory for a film");
    }
    (void)setlocale(LC_CTYPE, "C.UTF-8"); /* ncurses encodes characters according to the locale */
    grid_init(&film->shown, alloc_heap());
    film->ncurses = term_ncurses_create(FILM_TERMINAL, theme, is_mono, 80, 24, &reason);
    if (film->ncurses == NULL) {
        film_destroy(film);
        return err_set(err, reason.status, "%s", reason.text);
    }
    film->needs_full = true;
    *out = film;
    return ST_OK;
}

void film_destroy(struct film *film)
{
    if (film != NULL) {
        term_ncurses_destroy(film->ncurses);
        grid_destroy(&film->shown);
        alloc_release(alloc_heap(), film, sizeof(*film));
    }
}

void film_set_theme(struct film *film, const struct theme *theme)
{
    term_ncurses_set_theme(film->ncurses, theme);
    film->needs_full = true;
}

/* Avoids the alternate screen, where a player that is stopped half-way would leave the terminal. */
void film_begin(const struct film *, struct strbuf *out)
{
    strbuf_put(out, "\033[?25l");
}

/* Clears the key bar, so that a shell prompt can use the last line. */
void film_end(const struct film *film, struct strbuf *out)
{
    strbuf_printf(out, "\033[0m\033[%d;1H\033[K\033[?25h", film->shown.rows);
}

size_t film_put(struct film *film, const struct ui *ui, struct strbuf *out)
{
    const struct grid *grid = &ui->grid;

    if (film->shown.cols != grid->cols || film->shown.rows != grid->rows) {
        term_ncurses_resize(film->ncurses, grid->cols, grid->rows);
        film->needs_full = true;
    }
    if (!film->needs_full && grid_equal(grid, &film->shown)) {
        return 0;
    }
    size_t count = term_ncurses_draw(film->ncurses, grid, &film->shown, film->needs_full, out);
    film->needs_full = !grid_copy(&film->shown, grid);
    return count;
}
