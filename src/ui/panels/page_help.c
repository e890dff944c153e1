/*
 * pages.c - what fills the whole body: help, the full log, links, and the way to the others.
 *
 * How:   each page draws its lines from the scroll on and returns how many it has.
 * Rules: help is generated from the live key tables, so that it cannot lie.
 */
#include <stdio.h>
#include <string.h>

#include "panel_events.h"
#include "ui/widgets/screen.h"
#include "ui/widgets/timeline.h"

void page_header(const struct screen *screen, const struct area *area, const char *title)
{
    struct line line = line_begin(area, 0);
    const char *key = keymap_key_for(screen->keymap, KEYS_PAGE, ACTION_BACK);
    char pretty[KEY_NAME_BYTES];
    char hint[48];

    line_rule_to(&line, 2);
    line_to(&line, 3);
    line_put(&line, ROLE_TITLE, title);
    key_pretty(key == NULL ? "" : key, pretty, sizeof(pretty));
    (void)snprintf(hint, sizeof(hint), "%s back", pretty);
    header_end(&line, hint);
}

struct area page_body(const struct area *area)
{
    return area_part(area, 0, 1, area->cols, area->rows - 1);
}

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
        const struct action_info *info = action_info((enum action)i);
        keys_of(screen->keymap, table, (enum action)i, keys, sizeof(keys));
        if (keys[0] == '\0') {
            continue;
        }
        line = line_begin(area, y++);
        line_to(&line, 2);
        line_field(&line, ROLE_KEY, 18, keys);
        line.at++;
        line_field(&line, info->is_there ? ROLE_TEXT : ROLE_DIM, 14, info->name);
        line_put(&line, info->is_there ? ROLE_TEXT : ROLE_DIM, info->help);
        if (!info->is_there) {
            line_put(&line, ROLE_DIM, " (not in this version)");
        }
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

int help_draw(const struct screen *screen, const struct area *area, int scroll)
{
    struct area body = page_body(area);
    int y = -scroll;

    page_header(screen, area, "HELP  from the keys that are bound now");
    if (screen->replay != NULL) {
        y = help_table(screen, &body, y, KEYS_REPLAY);
    }
    y = help_table(screen, &body, y, KEYS_MAIN);
    y = help_table(screen, &body, y, KEYS_GENERIC);
    if (screen->replay != NULL) {
        y = timeline_help(&body, y);
    }
    y = help_legend(&body, y);
    y = help_commands(screen, &body, y);
    if (screen->replay == NULL) {
        y = help_table(screen, &body, y, KEYS_REPLAY);
    }
    y = help_table(screen, &body, y, KEYS_PAGE);
    y = help_table(screen, &body, y, KEYS_POPUP);
    y = help_table(screen, &body, y, KEYS_PROMPT);
    return y + scroll;
}

static int log_draw(const struct screen *screen, const struct area *area, int scroll)
{
    struct area body = page_body(area);
    size_t count = view_changes(screen->model);
    struct change_view change;

    page_header(screen, area, "LOG  every change of state, the newest first");
    for (int y = 0; y < body.rows && (size_t)y + (size_t)scroll < count; y++) {
        view_change(screen->model, (size_t)y + (size_t)scroll, &change);
        event_row(&body, y, &change);
    }
    return (int)count + 1;
}

int page_draw(const struct screen *screen, const struct area *area, int scroll)
{
    switch (screen->state->page) {
    case PAGE_MAIN:
    case PAGE_HELP:
    case UI_PAGES:
        break;
    case PAGE_EVIDENCE:
        return evidence_page_draw(screen, area, scroll);
    case PAGE_LINKS:
        panel_links.draw(screen, area);
        return area->rows;
    case PAGE_DNS:
        return dns_page_draw(screen, area, scroll);
    case PAGE_LOG:
        return log_draw(screen, area, scroll);
    case PAGE_CHECK:
        return check_draw(screen, area, scroll);
    }
    return 0;
}
