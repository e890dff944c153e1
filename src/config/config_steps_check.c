/*
 * config_steps_check.c - checks between the keys of the team's own steps.
 *
 * Rules: pure. Whether a program exists depends on the machine, so plans and `check` ask that.
 * See:   docs/tasks/custom-steps.md; tests/unit/config/test_config_steps.c
 */
#include <string.h>
#include <strings.h>

#include "config_mask.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/config/config_schema.h"
#include "farshore/config/config_steps.h"

#define ERROR(place, ...) config_problem_add(problems, CONFIG_ERROR, place, __VA_ARGS__)

static void check_value(const struct config *config, const struct config_step_value *row,
                        struct config_problems *problems)
{
    bool has_secret = row->secret.source != SECRET_NONE;
    if ((row->value != NULL) == has_secret) {
        ERROR(row->place,
              "%.64s needs exactly one of value, value_file, value_env and value_command",
              row->name);
    } else if (row->scheme != NULL && !has_secret) {
        ERROR(row->place, "%.64s: \"scheme\" is only for a secret value", row->name);
    } else if (!has_secret && config_mask_is_secret_name(row->name, strlen(row->name)) &&
               config_written(config, row->value) == NULL) {
        ERROR(row->place,
              "%.64s is named like a secret, and \"value\" is not for secrets: use value_file, "
              "value_env or value_command",
              row->name);
    }
}

static void check_values(const struct config *config, const struct config_list *list, bool is_env,
                         struct config_problems *problems)
{
    const struct config_step_value *rows = list->rows;
    for (size_t i = 0; i < list->count; i++) {
        if (rows[i].name == NULL) {
            continue;
        }
        check_value(config, &rows[i], problems);
        if (i == CONFIG_MAX_STEP_VALUES) {
            ERROR(rows[i].place, "\"%s\" has %zu entries; the limit is %d",
                  is_env ? "env" : "headers", list->count, CONFIG_MAX_STEP_VALUES);
        }
        if (is_env && strncmp(rows[i].name, "FARSHORE_", 9) == 0) {
            ERROR(rows[i].place, "%.64s: variables that begin with FARSHORE_ are set by farshore",
                  rows[i].name);
        }
        for (size_t k = 0; is_env && k < i; k++) {
            if (text_equal(rows[k].name, rows[i].name)) {
                ERROR(rows[i].place, "the variable %.64s is given twice", rows[i].name);
            }
        }
    }
}

static void check_http(const struct config *config, const struct config_step_http *http,
                       struct config_problems *problems)
{
    if ((http->url_place.line != 0) == (http->secret_url.source != SECRET_NONE)) {
        ERROR(http->place, "\"http\" needs exactly one of url, url_file, url_env and url_command");
    }
    if (http->body != NULL && text_equal(name_of(&config_http_methods, http->method), "GET")) {
        ERROR(http->place, "a GET request has no body: remove \"body\", or change \"method\"");
    }
    check_values(config, &http->headers, false, problems);
}

static void check_command(const struct config_list *command, struct config_place place,
                          const char *key, struct config_problems *problems)
{
    const char *const *rows = command->rows;
    if (place.line != 0 && command->count == 0 && problems->errors == 0) {
        ERROR(place, "\"%s\" is empty: write [program, argument]", key);
    } else if (command->count > 0 && strchr(rows[0], '{') != NULL) {
        ERROR(place, "\"%s\": placeholders are for the arguments, not for the program", key);
    }
}

static bool is_boolean(const char *text)
{
    static const char *const words[] = {"true", "false", "yes", "no", "on", "off"};
    for (size_t i = 0; text != NULL && i < ARRAY_COUNT(words); i++) {
        if (strcasecmp(text, words[i]) == 0) {
            return true;
        }
    }
    return false;
}

static void check_step(const struct config *config, const struct config_step *step,
                       struct config_problems *problems)
{
    bool is_approval = step->approval_place.line != 0, is_http = step->http.place.line != 0;
    if ((step->command_place.line != 0) + is_http + is_approval != 1) {
        ERROR(step->place, "step %.64s needs exactly one of command, http and approval",
              step->name);
        return;
    }
    if (strlen(step->name) > CONFIG_MAX_STEP_NAME) {
        ERROR(step->place, "a step's name has at most %d characters", CONFIG_MAX_STEP_NAME);
    }
    if (is_approval &&
        (step->verify_place.line != 0 || step->env.count > 0 || step->undo != NULL)) {
        ERROR(step->place, "step %.64s is an approval, which takes no verify, env or undo",
              step->name);
    } else if (is_http && step->env.count > 0 && step->verify_place.line == 0) {
        ERROR(step->place, "step %.64s has \"env\", but no command or verify that could read it",
              step->name);
    }
    if (is_boolean(step->approval)) {
        ERROR(step->approval_place,
              "\"approval\" is a text, not a switch: write what the second person should check, "
              "such as \"Is the database promoted?\"");
    }
    if (is_http) {
        check_http(config, &step->http, problems);
    }
    check_command(&step->command, step->command_place, "command", problems);
    check_command(&step->verify, step->verify_place, "verify", problems);
    check_values(config, &step->env, true, problems);
    config_check_placeholders(config, step, problems);
    config_check_literals(config, step, problems);
}

void config_check_steps(const struct config *config, struct config_problems *problems)
{
    for (enum plan_verb verb = 0; verb < VERBS; verb++) {
        const struct config_list *list = &config_steps_of(config, verb)->list;
        const struct config_step *rows = list->rows;
        for (size_t i = 0; i < list->count; i++) {
            if (i == CUSTOM_STEPS_MOST) {
                ERROR(rows[i].place, "\"steps\" has %zu entries; the limit is %d", list->count,
                      CUSTOM_STEPS_MOST);
            }
            if (rows[i].name == NULL) {
                continue;
            }
            check_step(config, &rows[i], problems);
            for (size_t k = 0; k < i; k++) {
                if (text_equal(rows[k].name, rows[i].name)) {
                    ERROR(rows[i].place, "%s.steps has two steps named %.64s",
                          name_of(&names_plan_verb, verb), rows[i].name);
                }
            }
        }
    }
}
