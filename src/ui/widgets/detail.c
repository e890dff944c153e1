/*
 * detail.c - the lines of the popup that ENTER opens on a row.
 */
#include "detail.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "screen.h"

#define DETAIL_PART_BYTES 768

struct line detail_next(struct detail *detail, const char *label)
{
    int row = detail->rows++ - detail->scroll;
    struct line line = line_begin(detail->area, row < 0 ? -1 : row);

    line_to(&line, 1);
    line_field(&line, ROLE_HEAD, 16, label);
    line_to(&line, 18);
    return line;
}

void detail_text(struct detail *detail, const char *label, const char *text)
{
    struct line line = detail_next(detail, label);

    line_put(&line, text == NULL ? ROLE_NO_VALUE : ROLE_TEXT, text == NULL ? "-" : text);
}

void detail_wrapped(struct detail *detail, const char *label, enum theme_role role,
                    const char *text)
{
    while (text[0] != '\0') {
        struct line line = detail_next(detail, label);
        char part[DETAIL_PART_BYTES];
        size_t length =
            words_that_fit(text, detail->area->cols - line.at - 1, detail->area->grid->is_ascii);
        length = length > 0 ? length : strcspn(text, " ");
        text_copy(part, length < sizeof(part) ? length + 1 : sizeof(part), text);
        line_put(&line, role, part);
        text += length;
        text += strspn(text, " ");
        label = "";
    }
}

void detail_value(struct detail *detail, const char *label, enum value_form form,
                  const struct value *value)
{
    struct line line = detail_next(detail, label);

    line_value(&line, form, 16, value);
    if (value->trust != TRUST_UNKNOWN) {
        line_put(&line, ROLE_DIM, "   ");
        line_age(&line, ROLE_DIM, 0, value->age_ns);
        line_put(&line, ROLE_DIM, " old");
    }
    if (value->trust != TRUST_OK) {
        line_printf(&line, ROLE_STALE, "  %s", name_of(&names_trust, value->trust));
    }
}

void detail_age(struct detail *detail, const char *label, int64_t age_ns)
{
    struct line line = detail_next(detail, label);

    line_age(&line, ROLE_TEXT, 0, age_ns);
}

void detail_ago(struct detail *detail, const char *label, int64_t age_ns)
{
    struct line line = detail_next(detail, label);

    line_age(&line, ROLE_TEXT, 0, age_ns);
    line_put(&line, ROLE_TEXT, age_ns >= 0 ? " ago" : "");
}

void detail_state(struct detail *detail, enum severity severity, const char *word, int64_t for_ns,
                  int64_t since_at_ns)
{
    struct line line = detail_next(detail, "state");
    char since[DURATION_TEXT_BYTES];

    line_state(&line, severity, word);
    line_put(&line, ROLE_TEXT, " for ");
    line_clock(&line, ROLE_TEXT, for_ns);
    if (since_at_ns > 0) {
        (void)time_print_iso(since, since_at_ns);
        line_printf(&line, ROLE_DIM, "  since %s", since);
    }
}

void detail_gone(struct detail *detail)
{
    struct line line = detail_next(detail, "");

    line.at = 1;
    line_put(&line, ROLE_UNKNOWN, "this row no longer exists (ESC closes)");
}
