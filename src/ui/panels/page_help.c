/*
 * page_help.c - the help page: keys, signs and commands.
 *
 * Rules: help is generated from the live key tables, so that it cannot lie.
 */
#include <stdio.h>
#include <string.h>

#include "ui/widgets/screen.h"
#include "ui/widgets/timeline.h"

/* All keys of an action in a table, joined by blanks. */
static void keys_of(const struct keymap *keymap, enum keymap_table table, enum action action,
                    char *out, size_t out_bytes)
{
    size_t used = 0;

    out[0] = '\0';
    for (size_t i = 0; i < keymap->count; i++) {
        const struct key_binding *binding = &keymap->bindings[i];
        if (binding->table == table && binding->action == action && used < out_bytes) {
            bool is_lt = strcmp(binding->key, "<Lt>") == 0;
            int more = snprintf(out + used, out_bytes - used, "%s%s", used == 0 ? "" : " ",
                                is_lt ? "<" : binding->key);
            used += more > 0 ? (size_t)more : 0;
        }
    }
}

static int help_table(const struct screen *screen, const struct area *area, int y,
                      enum keymap_table table)
{
    static const char *const titles[KEYMAP_TABLES] = {
        [KEYS_GENERIC] = "EVERYWHERE",
        [KEYS_MAIN] = "ON THE MAIN PAGE",
        [KEYS_PAGE] = "ON OTHER PAGES",
        [KEYS_POPUP] = "IN POPUPS",
        [KEYS_PROMPT] = "WHILE TYPING AFTER : OR /",
        [KEYS_REPLAY] = "LOOKING BACK, AND IN A REPLAY  (before all others)",
    };
    struct line line = line_begin(area, y++);
    char keys[96];

    line_to(&line, 1);
    line_put(&line, ROLE_TITLE, titles[table]);
    for (int i = ACTION_NONE + 1; i < ACTIONS; i++) {
        struct action_info info = action_describe((enum action)i);
        keys_of(screen->keymap, table, (enum action)i, keys, sizeof(keys));
        if (keys[0] == '\0') {
            continue;
        }
        line = line_begin(area, y++);
        line_to(&line, 2);
        line_field(&line, ROLE_KEY, 18, keys);
        line.at++;
        line_field(&line, ROLE_TEXT, 14, info.name);
        line_put(&line, ROLE_TEXT, info.help);
    }
    return y + 1;
}

static int help_commands(const struct screen *screen, const struct area *area, int y)
{
    struct line line = line_begin(area, y++);

    line_to(&line, 1);
    line_put(&line, ROLE_TITLE, "COMMANDS");
    line_put(&line, ROLE_DIM, "  after : ; every action above is one too, by its name");
    for (size_t i = 0; i < screen->command_count; i++) {
        line = line_begin(area, y++);
        line_to(&line, 2);
        line_field(&line, ROLE_KEY, 18, screen->commands[i].name);
        line.at++;
        line_put(&line, ROLE_TEXT, screen->commands[i].help);
    }
    return y + 1;
}

static int help_legend(const struct area *area, int y)
{
    static const struct {
        enum severity severity;
        const char *text;
    } glyphs[] = {
        {SEV_CRIT, "act now"},
        {SEV_WARN, "watch"},
        {SEV_UNKNOWN, "unknown: nothing is known, which is not the same as well"},
        {SEV_INFO, "news"},
        {SEV_OK, "checked and well (also as the word OK)"},
    };
    static const char *const lines[] = {
        "~1,204   stale or last known: no longer measured, see its age",
        "-        unknown: never measured",
        "LAG      origin's last sequence minus the mirror's; never the server's own figure",
        "lose a..b  at least a messages, at most b, if promoted now",
        "HOLES    messages the mirror lacks beside its lag",
        "W1 C1    a witness of a region; a control of our own link",
        "SICK     lives, but is not well; SILENT no sign of life; ? no sample: neither",
        "(!)      this witness contradicts the verdict",
    };
    struct line line = line_begin(area, y++);

    line_to(&line, 1);
    line_put(&line, ROLE_TITLE, "SIGNS");
    for (size_t i = 0; i < sizeof(glyphs) / sizeof(glyphs[0]); i++) {
        line = line_begin(area, y++);
        line_to(&line, 2);
        line_severity(&line, glyphs[i].severity);
        line_to(&line, 11);
        line_put(&line, ROLE_TEXT, glyphs[i].text);
    }
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        line = line_begin(area, y++);
        line_to(&line, 2);
        line_put(&line, ROLE_TEXT, lines[i]);
    }
    return y + 1;
}

static int help_draw(const struct screen *screen, const struct area *body, int y)
{
    if (screen->replay != NULL) {
        y = help_table(screen, body, y, KEYS_REPLAY);
    }
    y = help_table(screen, body, y, KEYS_MAIN);
    y = help_table(screen, body, y, KEYS_GENERIC);
    if (screen->replay != NULL) {
        y = timeline_help(body, y);
    }
    y = help_legend(body, y);
    y = help_commands(screen, body, y);
    if (screen->replay == NULL) {
        y = help_table(screen, body, y, KEYS_REPLAY);
    }
    y = help_table(screen, body, y, KEYS_PAGE);
    y = help_table(screen, body, y, KEYS_POPUP);
    y = help_table(screen, body, y, KEYS_PROMPT);
    return y - 1; /* without the blank line after the last table */
}

const struct page page_help = {
    .name = "help",
    .title = "HELP  from the keys that are bound now",
    .draw = help_draw,
};
