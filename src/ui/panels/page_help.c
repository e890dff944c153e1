/*
 * page_help.c - the help page: keys (generated from the active keymap), legend and commands.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "ui/widgets/screen.h"
#include "ui/widgets/timeline.h"

/* These have a section of their own, with the keys that they have on the main page. */
static const enum action list_actions[] = {
    ACTION_FILTER, ACTION_SORT,         ACTION_DETAIL,   ACTION_DESCRIBE,
    ACTION_YANK,   ACTION_YANK_COMMAND, ACTION_MARK_ROW, ACTION_MARK_ALL,
};

static bool is_list_action(enum action action)
{
    for (size_t i = 0; i < ARRAY_COUNT(list_actions); i++) {
        if (list_actions[i] == action) {
            return true;
        }
    }
    return false;
}

/* Is the binding in the table? With KEYMAP_TABLES: does it work on the main page? */
static bool is_in_table(const struct keymap *keymap, const struct key_binding *binding,
                        enum keymap_table table)
{
    if (table != KEYMAP_TABLES) {
        return binding->table == table;
    }
    return (binding->table == KEYS_MAIN || binding->table == KEYS_GENERIC) &&
           keymap_lookup(keymap, KEYS_MAIN, binding->key) == binding->action;
}

/* All keys of an action in a table, joined by blanks. */
static void keys_of(const struct keymap *keymap, enum keymap_table table, enum action action,
                    char *out, size_t out_bytes)
{
    size_t used = 0;

    out[0] = '\0';
    for (size_t i = 0; i < keymap->count; i++) {
        const struct key_binding *binding = &keymap->bindings[i];
        if (binding->action == action && is_in_table(keymap, binding, table) && used < out_bytes) {
            char key[KEY_NAME_BYTES];
            key_pretty(binding->key, key, sizeof(key));
            int more = snprintf(out + used, out_bytes - used, "%s%s", used == 0 ? "" : " ", key);
            used += more > 0 ? (size_t)more : 0;
        }
    }
}

static void help_action(const struct area *area, int y, const char *keys, enum action action)
{
    struct action_info info = action_describe(action);
    struct line line = line_begin(area, y);

    line_to(&line, 2);
    line_field(&line, ROLE_KEY, 18, keys);
    line.at++;
    line_field(&line, ROLE_TEXT, 14, info.name);
    line_put(&line, ROLE_TEXT, info.help);
}

static int help_lists(const struct screen *screen, const struct area *area, int y)
{
    static const char *const examples[][2] = {
        {"/pay nl", "rows with both words; pay|nl: either; pay*nl: in this order"},
        {"/!test", "rows without the word"},
        {"/PROD/orders", "a part of the account, and a part of the name"},
        {"/stalled", "a state; state:ok matches no names"},
    };
    struct line line = line_begin(area, y++);
    char keys[96];

    line_to(&line, 1);
    line_put(&line, ROLE_TITLE, "ON EVERY LIST");
    for (size_t i = 0; i < ARRAY_COUNT(list_actions); i++) {
        keys_of(screen->keymap, KEYMAP_TABLES, list_actions[i], keys, sizeof(keys));
        if (keys[0] == '\0' || key_hint(screen, list_actions[i])[0] == '\0') {
            (void)snprintf(keys, sizeof(keys), ":%s", action_name(list_actions[i]));
        }
        help_action(area, y++, keys, list_actions[i]);
    }
    for (size_t i = 0; i < ARRAY_COUNT(examples); i++) {
        line = line_begin(area, y++);
        line_to(&line, 2);
        line_field(&line, ROLE_DIM, 19, examples[i][0]);
        line_put(&line, ROLE_DIM, examples[i][1]);
    }
    return y + 1;
}

static int help_table(const struct screen *screen, const struct area *area, int y,
                      enum keymap_table table)
{
    static const char *const titles[KEYMAP_TABLES] = {
        [KEYS_GENERIC] = "EVERYWHERE",
        [KEYS_MAIN] = "ON THE MAIN PAGE  (arm and the forms: on every page)",
        [KEYS_PAGE] = "ON OTHER PAGES",
        [KEYS_POPUP] = "IN POPUPS",
        [KEYS_PROMPT] = "WHILE TYPING AFTER : OR /",
        [KEYS_REPLAY] = "IN A REPLAY OR LOOKING BACK  (these keys take priority)",
    };
    struct line line = line_begin(area, y++);
    char keys[96];

    line_to(&line, 1);
    line_put(&line, ROLE_TITLE, titles[table]);
    for (int i = 0; i < ACTIONS; i++) {
        /* Begin with arm and the verbs: in an incident, those are the keys that people look for. */
        enum action action = (enum action)((ACTION_ARM + i) % ACTIONS);
        bool is_above = is_list_action(action) && (table == KEYS_MAIN || table == KEYS_GENERIC);
        keys_of(screen->keymap, table, action, keys, sizeof(keys));
        if (keys[0] == '\0' || action == ACTION_NONE || is_above ||
            !page_is_offered(page_of_action(action), screen)) {
            continue;
        }
        help_action(area, y++, keys, action);
    }
    return y + 1;
}

static int help_commands(const struct screen *screen, const struct area *area, int y)
{
    if (screen->command_count == 0) {
        return y;
    }
    struct line line = line_begin(area, y++);
    line_to(&line, 1);
    line_put(&line, ROLE_TITLE, "COMMANDS");
    line_put(&line, ROLE_DIM, "  type : and the name; the action names above work too");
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
        {SEV_CRIT, "critical: act now"},
        {SEV_WARN, "warning: keep watching"},
        {SEV_UNKNOWN, "unknown: no data, so do not assume that it is healthy"},
        {SEV_INFO, "information"},
        {SEV_OK, "OK: checked and healthy"},
    };
    static const char *const lines[] = {
        "~1,204   stale: the last known value, no longer measured",
        "-        unknown: never measured",
        "LAG      the origin's last sequence minus the mirror's, measured by farshore",
        "3-312    AT RISK: a failover now would lose at least 3 messages, at most 312",
        "         \"in flight\": only the messages that are on their way to the mirror",
        "FULL     how much of its limit a stream uses",
        "READERS  how many consumers a stream has, or which one is in trouble",
        "signal   one health check of a region; a verdict is based on all of them",
        "hold     how long a region must be silent before SUSPECT becomes DOWN",
        "fence    remove a stream's subjects, so that it accepts no more writes",
        "promote  turn a mirror into a stream that accepts the origin's writes",
        "W1 C1    a signal of a region; a check of this console's own connection",
        "SICK     responds, but is unhealthy; SILENT: no response; ?: no sample",
        "(!)      this signal contradicts the verdict",
    };
    struct line line = line_begin(area, y++);

    line_to(&line, 1);
    line_put(&line, ROLE_TITLE, "LEGEND");
    for (size_t i = 0; i < ARRAY_COUNT(glyphs); i++) {
        line = line_begin(area, y++);
        line_to(&line, 2);
        line_severity(&line, glyphs[i].severity);
        line_to(&line, 11);
        line_put(&line, ROLE_TEXT, glyphs[i].text);
    }
    for (size_t i = 0; i < ARRAY_COUNT(lines); i++) {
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
    y = help_lists(screen, body, y);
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
    .title = "HELP  keys, legend and commands",
    .draw = help_draw,
};
