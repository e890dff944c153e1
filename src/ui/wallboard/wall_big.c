/*
 * wall_big.c - a word of the wallboard as large as its place allows.
 *
 * How:   the whole word with its glyph, else a shorter one, else only the glyph in big letters with
 *        the word beside it, else plain words. The margin shrinks before the letters do.
 * Rules: a word that is shortened here stands in full in the line below it (wall_verdict.c).
 */
#include <stdio.h>
#include <string.h>

#include "ui/widgets/big.h"
#include "wall.h"

#define WORD_BYTES 64

static bool put_big(const struct wall *wall, const struct area *area, int indent, const char *text,
                    enum theme_role role)
{
    struct big_way way;
    int cols;

    if (!big_fit(text, area->cols - 1, area->rows, wall->layout.most_x, area->rows / BIG_ROWS,
                 &way)) {
        return false;
    }
    cols = big_cols(text, &way);
    indent = indent + cols < area->cols ? indent : area->cols - 1 - cols;
    big_draw(area, indent, 0, role, text, &way);
    return true;
}

static void put_plain(const struct area *area, int indent, int row, const struct wall_word *word)
{
    struct line line = line_begin(area, row);
    bool has_glyphs = word->glyphs[0] != '\0';

    line_to(&line, indent);
    if (has_glyphs) {
        line_put(&line, word->plain, word->glyphs);
        line.at++;
    }
    line_put(&line, has_glyphs ? word->plain : ROLE_TITLE, word->word);
}

void wall_put_word(const struct wall *wall, const struct area *area, int indent,
                   const struct wall_word *word)
{
    const char *texts[] = {word->word, word->brief};
    char text[WORD_BYTES];

    if (area->rows < BIG_ROWS) {
        put_plain(area, area->cols > indent + 24 ? indent : area->cols > 24 ? 1 : 0, 0, word);
        return;
    }
    for (size_t i = 0; i < 2; i++) {
        if (texts[i] == NULL) {
            continue;
        }
        (void)snprintf(text, sizeof(text), "%s%s%s", word->glyphs,
                       word->glyphs[0] != '\0' ? " " : "", texts[i]);
        if (put_big(wall, area, indent, text, word->big)) {
            return;
        }
    }
    struct big_way way = {true, 1, 1, 1};
    int cols = big_cols(word->glyphs, &way);
    struct area rest = area_part(area, cols + 3, 0, area->cols - cols - 3, area->rows);
    if (word->glyphs[0] == '\0' || rest.cols < 6) {
        put_plain(area, area->cols > 24 ? 1 : 0, area->rows / 2, word);
        return;
    }
    big_draw(area, 1, 0, word->big, word->glyphs, &way);
    struct line line = line_begin(&rest, 2);
    line_field(&line, word->plain, rest.cols, word->word);
}
