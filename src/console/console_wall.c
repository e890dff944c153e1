/*
 * console_wall.c - what the wallboard asks of the app: the next theme.
 *
 * How:   the names that can be loaded are walked for the next one in order; after the last comes
 *        the first. Nothing is kept but the name.
 */
#include <string.h>

#include "console_impl.h"
#include "farshore/base/text.h"

/* The built-in one is there without a file. */
static bool nth_name(size_t n, char *out, size_t out_bytes)
{
    if (n == 0) {
        text_copy(out, out_bytes, "default");
        return true;
    }
    return asset_name(ASSET_THEME, n - 1, out, out_bytes);
}

/* The smallest name after `after`; "" when there is none. */
static void next_name(const char *after, char *out, size_t out_bytes)
{
    char name[WALL_THEME_BYTES];

    out[0] = '\0';
    for (size_t i = 0; nth_name(i, name, sizeof(name)); i++) {
        if (strcmp(name, after) > 0 && (out[0] == '\0' || strcmp(name, out) < 0)) {
            text_copy(out, out_bytes, name);
        }
    }
}

void console_wall_command(void *context, const char *line)
{
    struct console *console = context;
    const char *asked = console->options->options->theme;
    char name[WALL_THEME_BYTES];

    if (strcmp(line, UI_NEXT_THEME) != 0) {
        return;
    }
    if (console->theme_name[0] == '\0') {
        text_copy(console->theme_name, sizeof(console->theme_name),
                  asked != NULL ? asked : "default");
    }
    next_name(console->theme_name, name, sizeof(name));
    if (name[0] == '\0') {
        next_name("", name, sizeof(name));
    }
    text_copy(console->theme_name, sizeof(console->theme_name), name);
    console_load_theme(console, name);
}
