/*
 * custom_steps.c - make the call of a custom step from this machine's configuration.
 *
 * Rules: a step only selects its entry in the configuration. Of a journal's text, nothing but the run's id and its
 *        regions reaches a program or a URL, and those only if they are plain names.
 * See:   tests/unit/connect/test_custom_steps.c
 */
#include "farshore/connect/custom_steps.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/config/config_schema.h"
#include "farshore/config/secret.h"
#include "farshore/core/plan/custom_placeholders.h"

#define PATH_BYTES 4096
#define FETCHED_MOST (2 * CONFIG_MAX_STEP_VALUES + 1) /* headers, variables and the URL */

static const char *const variables[PLACEHOLDERS] = {
    "FARSHORE_RUN", "FARSHORE_VERB", "FARSHORE_FROM", "FARSHORE_TO", "FARSHORE_STEP"};

/* Memory that is wiped when the call is closed. */
struct block {
    struct block *next;
    size_t bytes;
    max_align_t data[];
};

struct owned_call {
    struct custom_call call; /* first, so that custom_call_close() finds the rest */
    const struct config *config;
    const char *values[PLACEHOLDERS];
    struct http_header headers[CONFIG_MAX_STEP_VALUES];
    const char **secrets;
    size_t secret_count;
    struct block *blocks;
    enum fs_status status; /* of the first failure */
    struct err *err;
};

/* NULL without memory. */
static void *allocate(struct owned_call *own, size_t bytes)
{
    struct block *block = calloc(1, sizeof(*block) + bytes);
    if (block == NULL) {
        own->status = err_no_memory(own->err);
        return NULL;
    }
    *block = (struct block){.next = own->blocks, .bytes = bytes};
    own->blocks = block;
    return block->data;
}

/* Joins three texts; "" without memory. */
static const char *join(struct owned_call *own, const char *first, const char *second,
                        const char *third)
{
    char *text = allocate(own, strlen(first) + strlen(second) + strlen(third) + 1);
    if (text != NULL) {
        (void)stpcpy(stpcpy(stpcpy(text, first), second), third);
    }
    return text != NULL ? text : "";
}

static const char *fill(struct owned_call *own, const char *template)
{
    SECRET_BUF(text);
    placeholders_fill(template, own->values, &text);
    if (text.has_failed) {
        own->status = err_no_memory(own->err);
    }
    return join(own, text.text, "", "");
}

static const char *path_of(struct owned_call *own, const char *written)
{
    char path[PATH_BYTES] = "";
    if (!secret_path(written, own->config->path, path, sizeof(path))) {
        own->status = err_set(own->err, ST_INVALID, "a path is too long");
    }
    return join(own, path, "", "");
}

static const char *fetch(struct owned_call *own, const struct config_secret *secret,
                         const char *name, bool is_one_line)
{
    struct err why = {0};
    char *text = NULL;
    if (own->status != ST_OK) {
        return "";
    }
    enum fs_status status = secret_fetch(secret, own->config->path, -1, &text, &why);
    if (status != ST_OK) {
        own->status = err_set(own->err, status, "cannot fetch %.64s: %.400s", name, why.text);
        return "";
    }
    if (is_one_line && strpbrk(text, "\r\n") != NULL) {
        own->status = err_set(own->err, ST_INVALID, "%.64s has more than one line", name);
    }
    const char *copy = own->secrets[own->secret_count++] = join(own, text, "", "");
    secret_forget(text);
    return copy;
}

static const char *value_of(struct owned_call *own, const struct config_step_value *row,
                            bool is_one_line)
{
    if (row->value != NULL) {
        const char *value = fill(own, row->value);
        if (config_written(own->config, row->value) != NULL) {
            own->secrets[own->secret_count++] = value; /* ${NAME} may be one */
        }
        return value;
    }
    const char *secret = fetch(own, &row->secret, row->name, is_one_line);
    return row->scheme != NULL ? join(own, row->scheme, " ", secret) : secret;
}

static const char *const *make_argv(struct owned_call *own, const struct config_list *command)
{
    const char *const *rows = command->rows;
    const char **argv = command->count > 0
                            ? (const char **)allocate(own, (command->count + 1) * sizeof(*argv))
                            : NULL;
    for (size_t i = 0; argv != NULL && i < command->count; i++) {
        argv[i] =
            i == 0 && strncmp(rows[0], "~/", 2) == 0 ? path_of(own, rows[0]) : fill(own, rows[i]);
    }
    return argv;
}

static bool is_among(const char *variable, const char *const *rows, size_t count)
{
    size_t length = strcspn(variable, "=") + 1;
    for (size_t i = 0; i < count; i++) {
        if (strncmp(rows[i], variable, length) == 0) {
            return true;
        }
    }
    return false;
}

static const char *const *make_environment(struct owned_call *own, const struct config_list *list)
{
    const struct config_step_value *rows = list->rows;
    size_t inherited = 0, count = 0;
    while (environ[inherited] != NULL) {
        inherited++;
    }
    const char **all =
        (const char **)allocate(own, (PLACEHOLDERS + list->count + inherited + 1) * sizeof(*all));
    if (all == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < PLACEHOLDERS; i++) {
        all[count++] = join(own, variables[i], "=", own->values[i]);
    }
    for (size_t i = 0; i < list->count; i++) {
        all[count++] = join(own, rows[i].name, "=", value_of(own, &rows[i], false));
    }
    for (size_t i = 0; i < inherited; i++) {
        if (!is_among(environ[i], all, PLACEHOLDERS + list->count)) {
            all[count++] = environ[i];
        }
    }
    return all;
}

static void make_request(struct owned_call *own, const struct config_step_http *http)
{
    const struct config_step_value *rows = http->headers.rows;
    struct http_call_request *request = &own->call.http;
    request->method = name_of(&config_http_methods, http->method);
    request->url =
        http->url != NULL ? fill(own, http->url) : fetch(own, &http->secret_url, "the URL", true);
    if (http->url != NULL && config_written(own->config, http->url) != NULL) {
        own->secrets[own->secret_count++] = request->url;
    }
    request->ca_file = http->ca_file != NULL ? path_of(own, http->ca_file) : NULL;
    request->headers = own->headers;
    request->header_count = http->headers.count;
    for (size_t i = 0; i < http->headers.count; i++) {
        own->headers[i] = (struct http_header){rows[i].name, value_of(own, &rows[i], true)};
    }
    if (http->body != NULL || strcmp(request->method, "GET") != 0) {
        request->body = fill(own, http->body != NULL ? http->body : "");
        request->body_bytes = strlen(request->body);
    }
    own->call.expect = (int)http->expect;
}

/* Begin the list of secrets with the literals that plans hide. False without memory. */
static bool list_secrets(struct owned_call *own, const struct config_step *entry)
{
    size_t count = 0;
    SECRET_BUF(literals);
    if (!config_step_secrets(own->config, entry, &literals)) {
        own->status = err_no_memory(own->err);
    }
    for (size_t at = 0; at < literals.length; at++) {
        count += literals.text[at] == '\0';
    }
    own->call.secrets = own->secrets =
        (const char **)allocate(own, (count + FETCHED_MOST + 1) * sizeof(*own->secrets));
    for (const char *at = literals.text; own->status == ST_OK && count-- > 0;
         at += strlen(at) + 1) {
        own->secrets[own->secret_count++] = join(own, at, "", "");
    }
    return own->status == ST_OK;
}

static bool is_plain_name(const char *text)
{
    return text != NULL && text[0] != '-' && text[0] != '.' &&
           config_value_problem(KIND_NAME, text, strlen(text)) == NULL;
}

enum fs_status custom_call_open(const struct config *config, const struct custom_run *run,
                                const struct plan_step *step, struct custom_call **out,
                                struct err *err)
{
    const struct config_step *entry = config_find_step(config, run->verb, step);
    if (entry == NULL) {
        return err_set(err, ST_REFUSED,
                       "%s.steps of this configuration lacks the step or differs from the journal, "
                       "so nothing was run: use the "
                       "configuration that the run began with, or do the step by hand and resume "
                       "with --take-as-done %.48s",
                       name_of(&names_plan_verb, run->verb), custom_step_name(step));
    }
    if (!is_plain_name(run->run) || !is_plain_name(run->from) || !is_plain_name(run->to)) {
        return err_set(err, ST_INVALID, "the run's id or one of its regions is not a plain name");
    }
    struct owned_call *own = malloc(sizeof(*own));
    if (own == NULL) {
        return err_no_memory(err);
    }
    *own = (struct owned_call){
        .call = {.timeout_ns = entry->timeout_ns},
        .config = config,
        .values = {run->run, name_of(&names_plan_verb, run->verb), run->from, run->to, entry->name},
        .err = err};
    if (!list_secrets(own, entry)) {
        custom_call_close(&own->call);
        return ST_NO_MEMORY;
    }
    own->call.command = make_argv(own, &entry->command);
    own->call.verify = make_argv(own, &entry->verify);
    own->call.environment = make_environment(own, &entry->env);
    own->call.directory = path_of(own, ".");
    if (entry->http.place.line != 0) {
        make_request(own, &entry->http);
    }
    enum fs_status status = own->status;
    if (status == ST_OK) {
        *out = &own->call;
    } else {
        custom_call_close(&own->call);
    }
    return status;
}

void custom_call_close(struct custom_call *call)
{
    AUTO_FREE struct owned_call *own = (struct owned_call *)call;
    while (own->blocks != NULL) {
        struct block *next = own->blocks->next;
        explicit_bzero(own->blocks->data, own->blocks->bytes);
        free(own->blocks);
        own->blocks = next;
    }
}
