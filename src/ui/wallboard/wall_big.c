/*
 * wall_big.c - a word of the wallboard as large as its place allows.
 *
 * How:   the whole word in big letters, else a shorter one, else plain text. The margin shrinks before
 *        the letters do.
 * Rules: a word that is shortened here stands in full in the line below it (wall_verdict.c).
 */
#include "ui/widgets/big.h"
#include "wall.h"

static bool put_big(const struct wall *wall, const struct area *area, int indent, const char *text,
                    enum theme_role role)
{
    struct big_way way;
    int cols;

    if (!big_fit(text, area->cols - 2, area->rows, wall->layout.most_x, area->rows / BIG_ROWS,
                 &way)) {
        return false;
    }
    cols = big_cols(text, &way);
    indent = indent + cols < area->cols ? indent : area->cols - 1 - cols;
    big_draw(area, indent, 0, role, text, &way);
    return true;
}

void wall_put_word(const struct wall *wall, const struct area *area, int indent,
                   const struct wall_word *word)
{
    struct line line = line_begin(area, area->rows / 2);

    if (area->rows >= BIG_ROWS &&
        (put_big(wall, area, indent, word->word, word->big) ||
         (word->brief != NULL && put_big(wall, area, indent, word->brief, word->big)))) {
        return;
    }
    line_to(&line, area->cols > indent + 24 ? indent : area->cols > 24 ? 1 : 0);
    line_put(&line, word->plain, word->word);
}
