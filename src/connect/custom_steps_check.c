/*
 * custom_steps_check.c - find what this machine lacks for a custom step, without running anything.
 *
 * How:   a program is looked for as it will be started: in PATH, and from the configuration's folder.
 * See:   tests/unit/connect/test_custom_steps.c
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "farshore/base/text.h"
#include "farshore/config/config_schema.h"
#include "farshore/config/secret.h"
#include "farshore/connect/custom_steps.h"
#include "farshore/net/nats_secret.h"

#define PATH_BYTES 4096
#define MORE_BYTES 24 /* "; and 12 more" */

enum program_state {
    PROGRAM_MISSING,
    PROGRAM_NOT_EXECUTABLE,
    PROGRAM_FOUND,
};

static enum program_state check_path(const struct config *config, const char *written)
{
    char path[PATH_BYTES];
    struct stat info;
    if (!secret_path(written, config->path, path, sizeof(path)) || stat(path, &info) != 0) {
        return PROGRAM_MISSING;
    }
    return S_ISREG(info.st_mode) && access(path, X_OK) == 0 ? PROGRAM_FOUND
                                                            : PROGRAM_NOT_EXECUTABLE;
}

static enum program_state search_path(const struct config *config, const char *program)
{
    const char *at = getenv("PATH");
    enum program_state best = PROGRAM_MISSING;
    for (at = at != NULL ? at : "/bin:/usr/bin"; at != NULL && best != PROGRAM_FOUND;) {
        char path[PATH_BYTES];
        int length = (int)strcspn(at, ":");
        (void)snprintf(path, sizeof(path), "%.*s%s%s", length, at, length > 0 ? "/" : "", program);
        enum program_state state = check_path(config, path);
        best = state > best ? state : best;
        at = at[length] == ':' ? at + length + 1 : NULL;
    }
    return best;
}

static enum fs_status check_program(const struct config *config, const struct config_list *command,
                                    struct err *err)
{
    if (command->count == 0) {
        return ST_OK;
    }
    const char *program = *(const char *const *)command->rows;
    bool is_path = strchr(program, '/') != NULL;
    enum program_state state = (is_path ? check_path : search_path)(config, program);
    return state == PROGRAM_FOUND ? ST_OK
                                  : err_set(err, ST_NOT_FOUND, "the program %.150s %s", program,
                                            state == PROGRAM_NOT_EXECUTABLE ? "is not executable"
                                            : is_path                       ? "does not exist"
                                                                            : "is not in PATH");
}

static bool is_readable(const struct config *config, const char *written)
{
    char path[PATH_BYTES];
    return secret_path(written, config->path, path, sizeof(path)) && access(path, R_OK) == 0;
}

/* The source is not quoted verbatim, in case the user pasted the secret itself there. */
static enum fs_status check_secret(const struct config *config, const struct config_secret *secret,
                                   const char *name, struct err *err)
{
    const char *value = secret->source == SECRET_ENV ? getenv(secret->text) : "?";
    if (value == NULL || value[0] == '\0') {
        bool is_named = secret_has_public_name(secret, config->path);
        return err_set(err, ST_NOT_FOUND, "the variable%s%.64s for %.64s (line %u) is not set",
                       is_named ? " $" : "", is_named ? secret->text : "", name,
                       secret->place.line);
    }
    return secret->source != SECRET_FILE || is_readable(config, secret->text)
               ? ST_OK
               : err_set(err, ST_NOT_FOUND, "the file for %.64s (line %u) cannot be read", name,
                         secret->place.line);
}

static enum fs_status check_values(const struct config *config, const struct config_list *list,
                                   struct err *err)
{
    const struct config_step_value *rows = list->rows;
    for (size_t i = 0; i < list->count; i++) {
        TRY(check_secret(config, &rows[i].secret, rows[i].name, err));
    }
    return ST_OK;
}

static enum fs_status check_step(const struct config *config, const struct config_step *step,
                                 struct err *err)
{
    const char *ca_file = step->http.ca_file;
    if (ca_file != NULL && !is_readable(config, ca_file)) {
        return err_set(err, ST_NOT_FOUND, "the CA file %.150s cannot be read",
                       config_shown(config, ca_file));
    }
    TRY(check_program(config, &step->command, err));
    TRY(check_program(config, &step->verify, err));
    TRY(check_secret(config, &step->http.secret_url, "the URL", err));
    TRY(check_values(config, &step->http.headers, err));
    return check_values(config, &step->env, err);
}

struct custom_steps custom_steps_check(const struct config *config, enum plan_verb verb,
                                       struct custom_problems *problems)
{
    struct custom_steps steps = config_custom_steps(config, verb);
    const struct config_step *rows = config_steps_of(config, verb)->list.rows;
    for (size_t i = 0; i < steps.count; i++) {
        struct err err = {0};
        bool is_fine = check_step(config, &rows[i], &err) == ST_OK;
        text_copy(problems->texts[i], sizeof(problems->texts[i]), err.text);
        problems->rows[i] = is_fine ? NULL : problems->texts[i];
    }
    steps.problems = problems->rows;
    return steps;
}

/* Append a step's problem. False if it does not fit, with room left for the number of the others. */
static bool list_problem(struct ready_custom_steps *out, enum plan_verb verb, const char *name,
                         const char *problem)
{
    size_t used = strlen(out->problem), room = sizeof(out->problem) - MORE_BYTES - used;
    int length = snprintf(out->problem + used, room, "%s%s.steps: %s: %s", used > 0 ? "; " : "",
                          name_of(&names_plan_verb, verb), name, problem);
    bool fits = length >= 0 && (size_t)length < room;
    if (!fits) {
        out->problem[used] = '\0';
    }
    return fits;
}

void custom_steps_survey(const struct config *config, struct ready_custom_steps *out)
{
    int unlisted = 0;
    struct custom_problems problems;
    *out = (struct ready_custom_steps){0};
    for (enum plan_verb verb = 0; verb < VERBS; verb++) {
        if (verb == VERB_EVACUATE) {
            continue; /* it runs the failover's steps */
        }
        const struct custom_steps steps = custom_steps_check(config, verb, &problems);
        out->configured += (int64_t)steps.count;
        for (size_t i = 0; i < steps.count; i++) {
            if (steps.problems[i] != NULL) {
                out->failing++;
                out->fails_failover = out->fails_failover || verb == VERB_FAILOVER;
                unlisted += list_problem(out, verb, steps.rows[i].name, steps.problems[i]) ? 0 : 1;
            }
        }
    }
    if (unlisted > 0) {
        (void)snprintf(out->problem + strlen(out->problem), MORE_BYTES, "; and %d more", unlisted);
    }
}
