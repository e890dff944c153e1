/*
 * help_text.c - wrap the texts of --help.
 *
 * See:   scripts/man.py, which joins the lines of an entry again
 */
#include "help_text.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/strbuf.h"

#define OPTION_COLUMN 21

void help_print_wrapped(const char *text, int column, int indent)
{
    for (bool is_first = true; *text != '\0'; is_first = false) {
        int length = (int)strcspn(text, " \n");
        if (!is_first && column + 1 + length > HELP_COLUMNS) {
            printf("\n%*s", indent, "");
            column = indent;
        } else if (!is_first) {
            putchar(' ');
            column++;
        }
        printf("%.*s", length, text);
        column += length;
        text += length;
        text += strspn(text, " \n");
    }
    putchar('\n');
}

void help_print_entry(const char *name, int width, const char *text)
{
    help_print_wrapped(text, printf("  %-*s  ", width, name), width + 4);
}

void help_print_option(const struct option_spec *option, const char *prefix)
{
    char name[64];
    (void)snprintf(name, sizeof(name), "%s%s%s", option->name, option->value != NULL ? " " : "",
                   option->value != NULL ? option->value : "");
    TEXT_BUF(text);
    strbuf_printf(&text, "%s%s", prefix, option->help);
    help_print_entry(name, OPTION_COLUMN, text.text);
}
