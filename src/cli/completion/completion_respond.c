/*
 * completion_respond.c - the candidates for the word at the cursor.
 *
 * How:   a command's usage line ("check [FILE] | init") gives its operands: a lower-case word is a
 *        subcommand, and an upper-case one names a kind of value, as an option's "FILE" does.
 * Rules: a name that a shell would interpret is not offered, so the scripts need not quote.
 * See:   tests/e2e/test_completion.py
 */
#include <ctype.h>
#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/verb_help.h"
#include "cli/verb_options.h"
#include "completion.h"
#include "farshore/base/array.h"
#include "farshore/base/file.h"
#include "farshore/config/state_folder.h"
#include "farshore/core/formats/plan_names.h"
#include "farshore/core/plan/plan_origin.h"
#include "farshore/core/plan/verb.h"
#include "farshore/drill/drill_list.h"
#include "farshore/replay/assets.h"
#include "farshore/report/export.h"

#define NAME_BYTES 256

struct candidates {
    const struct completion_line *line;
    struct strbuf words;
    const char *paths; /* "files" or "dirs": what to complete when no word matches; may be NULL */
};

static bool is_shell_safe(const char *word)
{
    while (isalnum((unsigned char)*word) || (*word != '\0' && strchr("-_.+@", *word) != NULL)) {
        word++;
    }
    return *word == '\0';
}

/* help may be NULL; its first line is used. */
static void offer(struct candidates *found, const char *word, const char *help)
{
    const char *typed = found->line->typed;
    if (word[0] == '\0' || strncmp(word, typed, strlen(typed)) != 0 || !is_shell_safe(word)) {
        return;
    }
    strbuf_put(&found->words, word);
    if (help != NULL) {
        strbuf_printf(&found->words, "\t%.*s", (int)strcspn(help, "\n"), help);
    }
    strbuf_put(&found->words, "\n");
}

/* ---- values from the program's tables ---- */

static void offer_commands(struct candidates *found)
{
    for (const struct command *const *command = command_list; *command != NULL; command++) {
        offer(found, (*command)->name, (*command)->summary);
    }
}

static void offer_verbs(struct candidates *found)
{
    for (enum plan_verb verb = 0; verb < VERBS; verb++) {
        offer(found, name_of(&names_plan_verb, verb), verb_of(verb)->help);
    }
    offer(found, "return", RETURN_SUMMARY);
}

static void offer_drills(struct candidates *found)
{
    for (const struct drill_kind *const *kind = drill_list; *kind != NULL; kind++) {
        offer(found, (*kind)->name, (*kind)->summary);
    }
}

static void offer_recipes(struct candidates *found)
{
    for (size_t i = RECIPE_BY_VERSION + 1; i < names_plan_recipe.count; i++) {
        offer(found, names_plan_recipe.words[i], NULL);
    }
}

static void offer_floors(struct candidates *found)
{
    for (size_t i = 0; i < names_plan_floors.count; i++) {
        offer(found, names_plan_floors.words[i], NULL);
    }
}

static void offer_formats(struct candidates *found)
{
    for (size_t i = 0; i < export_format_count; i++) {
        offer(found, export_formats[i].name, export_formats[i].help);
    }
}

/* ---- values from this machine ---- */

static void offer_assets(struct candidates *found, enum asset_kind kind)
{
    char name[NAME_BYTES];
    for (size_t i = 0; asset_name(kind, i, name, sizeof(name)); i++) {
        offer(found, name, NULL);
    }
}

static void offer_themes(struct candidates *found)
{
    offer_assets(found, ASSET_THEME);
}

static void offer_keymaps(struct candidates *found)
{
    offer_assets(found, ASSET_KEYMAP);
}

/* The names of a folder's files that have this suffix, without it. */
static void offer_stems(struct candidates *found, const char *folder, const char *suffix)
{
    AUTO(closedir_at) DIR *dir = opendir(folder);
    if (dir == NULL) {
        return;
    }
    for (const struct dirent *entry = readdir(dir); entry != NULL; entry = readdir(dir)) {
        char stem[NAME_BYTES];
        const char *dot = strrchr(entry->d_name, '.');
        if (dot != NULL && strcmp(dot, suffix) == 0) {
            (void)snprintf(stem, sizeof(stem), "%.*s", (int)(dot - entry->d_name), entry->d_name);
            offer(found, stem, NULL);
        }
    }
}

static void offer_runs(struct candidates *found)
{
    char folder[FILE_PATH_BYTES];
    if (state_folder("runs", folder, sizeof(folder))) {
        offer_stems(found, folder, ".jsonl");
    }
}

static void offer_contexts(struct candidates *found)
{
    char folder[FILE_PATH_BYTES];
    const char *xdg = getenv("XDG_CONFIG_HOME");
    bool has_xdg = xdg != NULL && xdg[0] != '\0';
    const char *base = has_xdg ? xdg : getenv("HOME");
    if (base != NULL &&
        path_join(folder, sizeof(folder), base, has_xdg ? "nats/context" : ".config/nats/context",
                  NULL) == ST_OK) {
        offer_stems(found, folder, ".json");
    }
}

static void offer_variables(struct candidates *found)
{
    for (char **entry = environ; *entry != NULL; entry++) {
        char name[NAME_BYTES];
        option_name_of(*entry, name, sizeof(name));
        offer(found, name, NULL);
    }
}

static void offer_regions(struct candidates *found)
{
    char expanded[FILE_PATH_BYTES];
    char path[FILE_PATH_BYTES];
    const char *named = found->line->config;
    const char *home = getenv("HOME");
    /* Shells pass the words as they were typed. */
    if (named != NULL && home != NULL && strncmp(named, "~/", 2) == 0 &&
        path_join(expanded, sizeof(expanded), home, named + 2, NULL) == ST_OK) {
        named = expanded;
    }
    AUTO_FREE struct config_problems *problems = calloc(1, sizeof(*problems));
    if (problems != NULL && config_find(named, path, sizeof(path))) {
        AUTO(config_destroy) struct config config = {0};
        size_t count = config_load(path, &config, problems) == ST_OK ? config.regions.count : 0;
        const struct config_region *regions = config.regions.rows;
        for (size_t i = 0; i < count; i++) {
            offer(found, regions[i].name, NULL);
        }
    }
}

/* ---- from an option or an operand to its values ---- */

struct value_source {
    const char *name; /* of an option, of a kind of value, or "COMMAND KIND" */
    void (*offer)(struct candidates *found);
    const char *words[4];
    const char *paths;
};

static const struct value_source value_sources[] = {
    {"--auth", .words = {"password", "operator"}},
    {"--cast-version", .words = {"2", "3"}},
    {"--context", .offer = offer_contexts, .paths = "files"},
    {"--format", .offer = offer_formats},
    {"--incident", .words = {"last"}},
    {"--keymap", .offer = offer_keymaps, .paths = "files"},
    {"--recipe", .offer = offer_recipes},
    {"--theme", .offer = offer_themes, .paths = "files"},
    {"--topology", .words = {"3+3+1", "3+3", "domains", "domains-reversed"}},
    {"--unknown-floors", .offer = offer_floors},
    {"COMMAND", .offer = offer_commands},
    {"DIR", .paths = "dirs"},
    {"DRILL", .offer = offer_drills},
    {"FILE", .paths = "files"},
    {"PATH", .paths = "files"},
    {"REGION", .offer = offer_regions},
    {"REPORT", .paths = "files"},
    {"RUN", .offer = offer_runs},
    {"VAR", .offer = offer_variables},
    {"VERB", .offer = offer_verbs},
    {"keymap NAME", .offer = offer_keymaps},
    {"theme NAME", .offer = offer_themes},
};

/* False when no source has that name. */
static bool offer_values(struct candidates *found, const char *name)
{
    for (size_t i = 0; i < ARRAY_COUNT(value_sources); i++) {
        const struct value_source *source = &value_sources[i];
        if (strcmp(source->name, name) != 0) {
            continue;
        }
        if (source->offer != NULL) {
            source->offer(found);
        }
        for (size_t k = 0; k < ARRAY_COUNT(source->words) && source->words[k] != NULL; k++) {
            offer(found, source->words[k], NULL);
        }
        found->paths = source->paths != NULL ? source->paths : found->paths;
        return true;
    }
    return false;
}

/* One operand of a usage line, such as "[NAME|FILE]". Splits it in place. */
static void offer_alternatives(struct candidates *found, char *operand)
{
    for (const char *word = strsep(&operand, "[|]."); word != NULL;
         word = strsep(&operand, "[|].")) {
        char qualified[NAME_BYTES];
        (void)snprintf(qualified, sizeof(qualified), "%s %s", found->line->command->name, word);
        if (islower((unsigned char)word[0])) {
            offer(found, word, NULL);
        } else if (!offer_values(found, qualified)) {
            (void)offer_values(found, word);
        }
    }
}

static void offer_operands(struct candidates *found)
{
    const struct completion_line *line = found->line;
    char usage[NAME_BYTES];
    char *rest = usage;
    size_t position = 0;
    bool is_this_form = true;
    (void)snprintf(usage, sizeof(usage), "%s", line->command->arguments);
    for (char *operand = strsep(&rest, " "); operand != NULL; operand = strsep(&rest, " ")) {
        if (strcmp(operand, "|") == 0) {
            position = 0;
            continue;
        }
        if (position == 0) {
            is_this_form = line->first_operand == NULL || isupper((unsigned char)operand[0]) ||
                           strcmp(operand, line->first_operand) == 0;
        }
        bool is_repeated = position < line->operand_count && strstr(operand, "...") != NULL;
        if (is_this_form && (position == line->operand_count || is_repeated)) {
            offer_alternatives(found, operand);
        }
        position++;
    }
}

static void offer_options(struct candidates *found)
{
    const struct completion_line *line = found->line;
    bool has_verb = line->command->has_verbs && verb_is_known(line->first_operand);
    for (const struct option_spec *const *table = line->tables; *table != NULL; table++) {
        for (const struct option_spec *option = *table; option->name != NULL; option++) {
            if (!has_verb || *table == global_options.table ||
                verb_uses_option(line->first_operand, option->name)) {
                offer(found, option->name, option->help);
            }
        }
    }
}

static void offer_next_word(struct candidates *found)
{
    const struct completion_line *line = found->line;
    if (line->is_lab_subcommand) {
        for (const char *const *word = line->lab_operands;
             line->operand_count == 1 && word != NULL && *word != NULL; word++) {
            offer(found, *word, NULL);
        }
    } else if (line->command->name[0] == '\0') {
        offer_commands(found);
    } else if (line->command == command_find("help") && line->operand_count == 1) {
        const struct command *topic = command_find(line->first_operand);
        if (topic != NULL && topic->has_verbs) {
            offer_verbs(found);
        }
    } else if (line->command->arguments != NULL) {
        offer_operands(found);
    }
    bool has_operands = found->words.length > 0 || found->paths != NULL;
    if (!line->has_only_operands && (line->typed[0] == '-' || !has_operands)) {
        offer_options(found);
    }
}

void completion_respond(const struct completion_line *line, struct strbuf *out)
{
    struct candidates found = {.line = line};
    strbuf_init(&found.words, alloc_heap());
    if (line->option != NULL) {
        if (!offer_values(&found, line->option->name)) {
            (void)offer_values(&found, line->option->value);
        }
    } else if (line->command != NULL) {
        offer_next_word(&found);
    }
    bool is_path = found.words.length == 0 && found.paths != NULL;
    strbuf_printf(out, "%s\n%s", is_path ? found.paths : "words", found.words.text);
    strbuf_destroy(&found.words);
}
