/*
 * wall_big.c - draws a wallboard word as large as its area allows.
 *
 * Tries block letters, then the brief form, then plain text. The margin shrinks before the letters
 * do. wall_verdict.c repeats a shortened word in full on a nearby line.
 */
#include "ui/widgets/big.h"
#include "wall.h"

static bool put_big(const struct wall *wall, const struct area *area, int indent, const char *text,
                    enum theme_role role)
{
    struct big_style style;
    int cols;

    if (!big_fit(text, area->cols - 2, area->rows, wall->layout.most_x, area->rows / BIG_ROWS,
                 &style)) {
        return false;
    }
    cols = big_cols(text, &style);
    indent = indent + cols < area->cols ? indent : area->cols - 1 - cols;
    big_draw(area, indent, 0, role, text, &style);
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
