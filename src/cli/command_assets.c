/*
 * command_assets.c - `farshore keymap check` and `farshore theme check|list`.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "commands.h"
#include "farshore/replay/assets.h"

int check_assets(const struct options *options)
{
    struct problems problems = {0};
    struct err err = {0};
    char path[ASSET_PATH_BYTES];
    struct theme theme;
    enum fs_status status = ST_OK;
    if (options->theme != NULL) {
        status = asset_load_theme(options->theme, &theme, path, &problems, &err);
    }
    AUTO_FREE struct keymap *keymap = calloc(1, sizeof(*keymap));
    if (keymap != NULL && options->keymap != NULL && (status == ST_OK || status == ST_INVALID)) {
        status = asset_load_keymap(options->keymap, keymap, path, &problems, &err);
    }
    return status == ST_OK || status == ST_INVALID ? 0 : usage_error("%s", err.text);
}

static int print_problems(const struct problems *problems, const char *path)
{
    for (size_t i = 0; i < problems_kept(problems); i++) {
        fprintf(stderr, "%s\n", problems->text[i]);
    }
    if (problems->count > problems_kept(problems)) {
        fprintf(stderr, "and %zu more\n", problems->count - problems_kept(problems));
    }
    if (problems->count == 0) {
        printf("%s: OK\n", path);
    }
    return problems->count == 0 ? 0 : 1;
}

/* One column for each background that the theme supports. Low contrast is only a warning. */
static void print_contrast(const struct theme *theme)
{
    static const char *const names[] = {[BACKGROUND_DARK] = "dark", [BACKGROUND_LIGHT] = "light"};
    enum theme_background first = theme->pinned == BACKGROUND_ANY ? BACKGROUND_DARK : theme->pinned;
    enum theme_background last = theme->pinned == BACKGROUND_ANY ? BACKGROUND_LIGHT : theme->pinned;
    size_t low = 0;

    printf("\n%-18s%7s", "role", "minimum");
    for (enum theme_background on = first; on <= last; on++) {
        printf("%*s", on == first ? 8 : 12, names[on]);
    }
    for (enum theme_role role = 0; role < ROLES; role++) {
        bool is_low = false;
        printf("\n%-18s%7.1f", theme_role_name(role), theme_contrast(theme, first, role).minimum);
        for (enum theme_background on = first; on <= last; on++) {
            struct theme_contrast contrast = theme_contrast(theme, on, role);
            bool is_below = contrast.ratio < contrast.minimum;
            /* WCAG does not round up: 4.49 fails. */
            printf("%8.1f%s", (double)(int)(contrast.ratio * 10) / 10,
                   is_below     ? " LOW"
                   : on == last ? ""
                                : "    ");
            is_low = is_low || is_below;
        }
        low += is_low ? 1 : 0;
    }
    printf("\n\nWCAG contrast ratios, assuming xterm's palette on #1e1e1e (dark) or #ffffff "
           "(light).\n");
    if (low == 0) {
        printf("All %d roles meet WCAG AA.\n", ROLES);
    } else {
        printf("WARNING: %zu of %d roles %s below WCAG AA and may be hard to read.\n", low, ROLES,
               low == 1 ? "is" : "are");
    }
}

static int check(const struct options *options, enum asset_kind kind, const char *given)
{
    struct problems problems;
    char path[ASSET_PATH_BYTES];
    const char *name = options->operand_count > 1 ? options->operands[1]
                       : given != NULL            ? given
                                                  : "default";
    struct err err = {0};
    memset(&problems, 0, sizeof(problems));
    enum fs_status status;
    struct theme theme;
    if (kind == ASSET_THEME) {
        status = asset_load_theme(name, &theme, path, &problems, &err);
    } else {
        AUTO_FREE struct keymap *keymap = calloc(1, sizeof(*keymap));
        status = keymap != NULL ? asset_load_keymap(name, keymap, path, &problems, &err)
                                : err_no_memory(&err);
    }
    if (status != ST_OK && problems.count == 0) {
        return command_fail(1, "%s", err.text);
    }
    int code = print_problems(&problems, path);
    if (kind == ASSET_THEME && code == 0) {
        print_contrast(&theme);
    }
    return code;
}

static int run_keymap(const struct options *options)
{
    const char *word = options->operand_count > 0 ? options->operands[0] : "";
    if (strcmp(word, "check") != 0 || options->operand_count > 2) {
        return usage_error("keymap needs a subcommand: check [NAME|FILE]");
    }
    return check(options, ASSET_KEYMAP, options->keymap);
}

static int list_themes(void)
{
    char name[NAME_MAX + 1];
    char path[ASSET_PATH_BYTES];
    struct theme theme;
    for (size_t i = 0; asset_name(ASSET_THEME, i, name, sizeof(name)); i++) {
        (void)asset_load_theme(name, &theme, path, NULL, NULL);
        printf("%-16s  %s\n", name, path);
    }
    return 0;
}

static int run_theme(const struct options *options)
{
    static const char *const words[] = {"check", "list"};
    const char *word = options->operand_count > 0 ? options->operands[0] : "";
    if (strcmp(word, "check") == 0 && options->operand_count <= 2) {
        return check(options, ASSET_THEME, options->theme);
    }
    if (strcmp(word, "list") == 0 && options->operand_count == 1) {
        return list_themes();
    }
    return word[0] == '\0' || options->operand_count > 1
               ? usage_error("theme needs a subcommand: check [NAME|FILE], or list")
               : unknown_word("theme", word, words, 2);
}

const struct command cmd_keymap = {
    .name = "keymap",
    .arguments = "check [NAME|FILE]",
    .summary = "check a keymap",
    .details = "Prints each problem as file:line: message, and exits with 1 if there is one.\n",
    .run = run_keymap,
};

const struct command cmd_theme = {
    .name = "theme",
    .arguments = "check [NAME|FILE] | list",
    .summary = "check a theme, or list them",
    .details =
        "check  prints each problem as file:line: message and exits with 1; for a valid theme,\n"
        "       prints the WCAG contrast of each role\n"
        "list   prints the themes that --theme finds by name, and where they are\n",
    .run = run_theme,
};
