/*
 * page_return.c - the `:return` page: what `farshore plan return` prints, kept up to date.
 *
 * How:   the text is wrapped for a wide terminal, so the lines of a paragraph are joined and wrapped again.
 *        The commands at its end are for the servers' hosts, and keep their lines;
 *        a line that is too long continues in the next row.
 */
#include <ctype.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/advice/return_text.h"
#include "ui/advice/advice_words.h"
#include "ui/widgets/screen.h"

#define PARAGRAPH_BYTES 1024
#define FULL_LINE_BYTES 60 /* a shorter line ends its paragraph */
#define COPY_NOTE                                                                                  \
    "To copy the commands, run `farshore plan return` in a shell. Long lines are broken here."

/* Move the next paragraph of *text to `out`. */
static void take_paragraph(const char **text, bool is_command, struct strbuf *out)
{
    strbuf_reset(out);
    for (;;) {
        size_t length = strcspn(*text, "\n");
        const char *gap = strstr(*text + strspn(*text, " "), "   ");
        bool is_table_row = gap != NULL && gap < *text + length;
        strbuf_printf(out, "%.*s", (int)length, *text);
        *text += length + ((*text)[length] != '\0' ? 1 : 0);
        const char *next = *text + strspn(*text, " ");
        if (is_command || is_table_row || length < FULL_LINE_BYTES ||
            !(islower((unsigned char)next[0]) || next[0] == '`')) {
            return;
        }
        strbuf_put_char(out, ' ');
        *text = next;
    }
}

/* Unlike line_wrapped(), this also breaks inside a word, such as a URL. */
static int draw_command(const struct area *area, int y, const char *text)
{
    char row[PARAGRAPH_BYTES];

    do {
        struct line line = line_begin(area, y++);
        line_to(&line, 1);
        size_t room = line_left(&line) > 0 ? (size_t)line_left(&line) : 1;
        /* A character is never wider than its bytes, and text_copy() does not split one. */
        text_copy(row, room < sizeof(row) ? room + 1 : sizeof(row), text);
        line_put(&line, ROLE_TEXT, row);
        text += strlen(row);
    } while (text[0] != '\0' && row[0] != '\0');
    return y;
}

static int draw_region(const struct screen *screen, size_t region, const struct area *area, int y)
{
    char shown[PARAGRAPH_BYTES];
    bool is_command = false;

    TEXT_BUF(text);
    TEXT_BUF(paragraph);
    return_text(screen->model, region, &text);
    const char *at = text.has_failed ? "out of memory" : text.text;
    for (int count = 0; at[0] != '\0'; count++) {
        bool is_request = at[0] == '$'; /* a single command amid the text */
        bool is_heading = count == 0 || at[0] == '#';
        if (!is_command && at[0] == '#') {
            y = 1 + line_wrapped(area, y, 1, ROLE_WARN, COPY_NOTE, NULL);
        }
        is_command = is_command || at[0] == '#';
        take_paragraph(&at, is_command || is_request, &paragraph);
        (void)advice_for_console(paragraph.text, NULL, NULL, shown, sizeof(shown));
        y = is_request || (is_command && !is_heading)
                ? draw_command(area, y, paragraph.text)
                : line_wrapped(area, y, 1, is_heading ? ROLE_TITLE : ROLE_TEXT, shown, NULL);
    }
    return y + 1;
}

static bool has_left(const struct model *model, size_t region)
{
    struct return_view view;
    view_return(model, region, &view);
    return view.moment != RETURN_AS_ALWAYS;
}

static int return_draw(const struct screen *screen, const struct area *body, int y)
{
    int first = y;

    for (size_t i = 0; i < view_regions(screen->model); i++) {
        y = has_left(screen->model, i) ? draw_region(screen, i, body, y) : y;
    }
    return y != first
               ? y
               : line_wrapped(
                     body, y, 1, ROLE_TEXT,
                     "No stream is known to have been failed over. Start servers as usual.", NULL);
}

/* The next-step key opens it when it is due, so the key bar and the help need no entry. */
static bool is_offered(const struct screen *)
{
    return false;
}

const struct page page_return = {
    .name = "return",
    .help = "how to start a region again after a failover",
    .title = "RETURN  starting a region again after a failover",
    .draw = return_draw,
    .is_offered = is_offered,
};
