/*
 * config_steps_placeholders.c - warn about a word in braces that looks like a placeholder and is none.
 *
 * Rules: braces are also the syntax of JSON, shells, awk, jq and templates, and those get no warning.
 * See:   tests/unit/config/test_config_steps.c
 */
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/config/config.h"
#include "farshore/config/config_schema.h"
#include "farshore/config/config_steps.h"
#include "farshore/core/plan/custom_placeholders.h"

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define WORD_BYTES_MOST 24

/* The length of "{word}" at `at`. 0 for a placeholder, and for ${a}, %{a}, @{a}, {{a}} and the like. */
static size_t unknown_length(const char *text, const char *at)
{
    size_t length = strspn(at + 1, LETTERS "0123456789_-");
    bool is_word = length > 1 && length <= WORD_BYTES_MOST && strspn(at + 1, LETTERS) > 0 &&
                   at[length + 1] == '}';
    if (!is_word || at[length + 2] == '}' || (at > text && strchr("$%@^\\{", at[-1]) != NULL)) {
        return 0;
    }
    return placeholder_at(at) == PLACEHOLDERS ? length + 2 : 0;
}

static void check_text(const struct config *config, const struct config_step *step,
                       const char *value, struct config_problems *problems)
{
    const char *text = value != NULL ? config_shown(config, value) : "";
    for (const char *at = strchr(text, '{'); at != NULL; at = strchr(at + 1, '{')) {
        size_t length = unknown_length(text, at);
        if (length > 0) {
            config_problem_add(problems, CONFIG_WARNING, step->place,
                               "step %.48s: %.*s is not a placeholder, and is taken literally; the "
                               "placeholders are {run}, {verb}, {from}, {to} and {step}",
                               step->name, (int)length, at);
            return;
        }
    }
}

/* In awk and jq, {print} or {name} is a program. */
static bool names_awk_or_jq(const char *text)
{
    static const char *const programs[] = {"awk", "gawk", "mawk", "jq", "yq"};
    while (*text != '\0') {
        size_t length = strcspn(text, " /|(;");
        for (size_t i = 0; i < ARRAY_COUNT(programs); i++) {
            if (strlen(programs[i]) == length && strncmp(text, programs[i], length) == 0) {
                return true;
            }
        }
        text += length > 0 ? length : 1;
    }
    return false;
}

static void check_arguments(const struct config *config, const struct config_step *step,
                            const struct config_list *command, struct config_problems *problems)
{
    const char *const *rows = command->rows;
    for (size_t i = 0; i < command->count && !names_awk_or_jq(rows[i]); i++) {
        check_text(config, step, i > 0 ? rows[i] : NULL, problems);
    }
}

static void check_values(const struct config *config, const struct config_step *step,
                         const struct config_list *list, struct config_problems *problems)
{
    const struct config_step_value *rows = list->rows;
    for (size_t i = 0; i < list->count; i++) {
        check_text(config, step, rows[i].value, problems);
    }
}

void config_check_placeholders(const struct config *config, const struct config_step *step,
                               struct config_problems *problems)
{
    const char *const texts[] = {step->http.url, step->http.body, step->approval, step->undo};
    if (problems->errors > 0) {
        return; /* a list may be incomplete */
    }
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        check_text(config, step, texts[i], problems);
    }
    check_arguments(config, step, &step->command, problems);
    check_arguments(config, step, &step->verify, problems);
    check_values(config, step, &step->http.headers, problems);
    check_values(config, step, &step->env, problems);
}
