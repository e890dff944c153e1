/*
 * wall_signs.c - draws the wallboard's two answers as large as the screen allows.
 *
 * How:   the banner is a field in the service's colour with the letters cut out, above the headline in its own.
 *        It tries the whole
 *        sign in one line and in two, then the word alone, and without room for letters plain text.
 * Rules: whatever the letters leave out is in the text beside them.
 * See:   the screens in tests/golden/ui
 */
#include <string.h>

#include "farshore/base/text.h"

#include "ui/widgets/big.h"
#include "wall.h"

static bool fit_letters(const char *text, int cols, int rows, struct big_style *out)
{
    int most_y = rows / BIG_ROWS;

    return most_y > 0 && big_has_letters(text) &&
           big_fit(text, cols, rows, 2 * most_y, most_y, out);
}

void wall_put_chip(struct line *line, enum severity severity, const char *word)
{
    line_printf(line, headline_role(severity), " %s ", word);
    line->at += 2;
}

bool wall_put_big(const struct area *area, enum severity severity, const char *word)
{
    enum theme_role role = severity == SEV_CRIT   ? ROLE_BIG_CRIT
                           : severity == SEV_WARN ? ROLE_BIG_WARN
                           : severity == SEV_OK   ? ROLE_BIG_OK
                                                  : ROLE_BIG_UNKNOWN;
    struct big_style style;

    if (word[0] == '\0' || !fit_letters(word, area->cols, area->rows, &style)) {
        return false;
    }
    big_draw(area, 0, (area->rows - BIG_ROWS * style.scale_y) / 2, role, word, &style);
    return true;
}

static void put_centred(const struct area *area, int y, enum theme_role role, const char *text,
                        const struct big_style *style)
{
    big_draw(area, (area->cols - big_cols(text, style)) / 2, y, role, text, style);
}

/* "SERVING FROM" above a long region's name, if that gives larger letters than `single`. */
static bool put_two_lines(const struct area *area, enum theme_role role, const char *sign,
                          const struct big_style *single)
{
    static const struct big_style plain = {.gap = 1, .scale_x = 1, .scale_y = 1};
    const char *blank = strrchr(sign, ' ');
    char first[2 * UI_NAME_BYTES];
    struct big_style style;

    if (blank == NULL) {
        return false;
    }
    text_copy(first, (size_t)(blank - sign) + 1, sign);
    const char *wider = big_cols(first, &plain) > big_cols(blank + 1, &plain) ? first : blank + 1;
    if (!big_has_letters(sign) || !fit_letters(wider, area->cols, (area->rows - 2) / 2, &style) ||
        big_cols(first, &style) > area->cols || big_cols(blank + 1, &style) > area->cols ||
        style.scale_x * style.scale_y <= single->scale_x * single->scale_y) {
        return false;
    }
    int rows = BIG_ROWS * style.scale_y;
    int y = (area->rows - 2 * rows) / 2;
    put_centred(area, y, role, first, &style);
    put_centred(area, y + rows + 1, role, blank + 1, &style);
    return true;
}

/* The area's first row stays free, so that the letters do not touch the field's edge. */
static bool put_letters(const struct area *area, enum theme_role role,
                        const struct wall_answer *answer)
{
    struct big_style style;
    bool has_sign =
        answer->sign[0] != '\0' && fit_letters(answer->sign, area->cols, area->rows - 1, &style);

    if (answer->has_place &&
        put_two_lines(area, role, answer->sign, has_sign ? &style : &(struct big_style){0})) {
        return true;
    }
    if (!has_sign && !fit_letters(answer->word, area->cols, area->rows - 1, &style)) {
        return false;
    }
    put_centred(area, (area->rows + 1 - BIG_ROWS * style.scale_y) / 2, role,
                has_sign ? answer->sign : answer->word, &style);
    return true;
}

void wall_draw_banner(const struct wall *wall)
{
    const struct wall_answer *service = &wall->service;
    const struct wall_layout *layout = &wall->layout;
    const struct area *root = &wall->screen->root;
    enum theme_role role = headline_role(service->severity);
    struct area letters = wall_area(wall, BAND_LETTERS);
    struct area caption = wall_area(wall, BAND_CAPTION);
    struct area headline = wall_area(wall, BAND_HEADLINE);
    struct line line = line_begin(&caption, 0);
    struct wall_text text = service->text;

    area_fill(root, 0, layout->y[BAND_LETTERS], root->cols,
              layout->y[BAND_INCIDENT] - layout->y[BAND_LETTERS], role);
    if (!put_letters(&letters, role, service)) {
        text.count = 0;
        wall_text_add(&text, role, 0, "%s", service->has_place ? service->sign : service->word);
        wall_text_brief(&text, "%s", service->word);
        if (service->text.count > 0 && service->severity != SEV_OK) {
            text.parts[text.count] = service->text.parts[0];
            text.parts[text.count++].rank = 1;
        }
    }
    for (int i = 0; i < text.count; i++) {
        text.parts[i].role = role;
    }
    wall_text_put(&line, &text, true);
    /* For a moment after the data has ended, the verdicts are still OK. */
    enum severity severity = top_verdict_severity(&wall->facts.top, root);
    if (wall->facts.has_data || severity > SEV_OK) {
        area_fill(root, 0, layout->y[BAND_HEADLINE], root->cols, headline.rows,
                  headline_role(severity));
        top_verdict_centre(&wall->facts.top, &headline);
    }
}

void wall_draw_protection(const struct wall *wall)
{
    const struct wall_answer *answer = &wall->protection;
    struct area area = wall_area(wall, BAND_PROTECTION);
    struct area sign = area_part(&area, 0, 0, area.cols - wall_box_cols(area.cols) - 1, area.rows);
    struct line line = line_begin(&area, 0);

    if (wall_put_big(&sign, answer->severity, answer->sign) ||
        wall_put_big(&sign, answer->severity, answer->word)) {
        line_to(&line, sign.cols + WALL_GAP); /* above the standby's text */
        line.row = (area.rows - BIG_ROWS) / 2 + 1;
        (void)area_put(&area, line.at, line.row - 1, ROLE_HEAD, 0, "PROTECTION");
    } else {
        wall_put_chip(&line, answer->severity, answer->word);
    }
    struct area text = area_part(&area, line.at, line.row, line_left(&line), area.rows - line.row);
    wall_text_draw(&text, &answer->text);
}
