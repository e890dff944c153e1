/*
 * drill_lab.c - a drill's lab: start it, query it and inject faults, all through `farshore lab`.
 *
 * See: docs/tasks/lab.md
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/drill/drill.h"

#define UP_NS (600 * NS_PER_S) /* with Kubernetes it takes minutes; `lab up` has its own limits */
#define HEALTHY_NS (120 * NS_PER_S)
#define FAULT_NS (30 * NS_PER_S)
#define QUERY_NS (180 * NS_PER_S) /* an audit reads every message, key and object */
#define DEFAULT_RATE 100
#define ARGUMENTS 48

struct arguments {
    const char *rows[ARGUMENTS + 1];
    size_t count;
};

static void add(struct arguments *line, const char *argument)
{
    FS_ASSERT(line->count < ARGUMENTS);
    line->rows[line->count++] = argument;
}

/* Nothing is added when value is NULL. */
static void add_option(struct arguments *line, const char *name, const char *value)
{
    if (value != NULL) {
        add(line, name);
        add(line, value);
    }
}

enum fs_status drill_succeed(struct drill *drill, const char *const *words, int64_t limit_ns,
                             struct err *err)
{
    char last[DRILL_TEXT_BYTES];
    int code = 0;
    TRY(drill_command(&drill->runner, words, limit_ns, &code, err));
    if (code != 0) {
        drill_last_error_line(&drill->runner, last, sizeof(last));
        return err_set(err, ST_REFUSED, "%s", last);
    }
    return ST_OK;
}

enum fs_status drill_fault(struct drill *drill, struct err *err, ...)
{
    struct arguments line = {.rows = {"lab", "fault", "--dir", drill->lab}, .count = 4};
    va_list args;
    va_start(args, err);
    for (const char *word = va_arg(args, const char *); word != NULL;
         word = va_arg(args, const char *)) {
        add(&line, word);
    }
    va_end(args);
    return drill_succeed(drill, line.rows, FAULT_NS, err);
}

enum fs_status drill_lab(struct drill *drill, const char *word, struct json_span *json,
                         struct err *err)
{
    const char *const words[] = {"lab", word, "--dir", drill->lab, "--json", NULL};
    int code = 0;
    return drill_command_json(&drill->runner, words, QUERY_NS, json, &code, err);
}

/* ---- the start ---- */

void drill_lab_option(struct drill *drill, const char *argument)
{
    FS_ASSERT(drill->lab_option_count < ARRAY_COUNT(drill->lab_options));
    drill->lab_options[drill->lab_option_count++] = argument;
}

/* The arguments that make two runs of a drill differ, beside the server, the rate and the names. */
static void add_setup(struct drill *drill, struct arguments *line, char accounts[NUMBER_TEXT_BYTES])
{
    const struct drill_settings *settings = drill->settings;
    const char *const *needed = drill->kind->lab.options;
    char *setup = drill->report->setup;
    size_t first = line->count;
    (void)number_print_i64(accounts, settings->accounts.value);
    add_option(line, "--topology", settings->domains);
    add_option(line, "--auth", text_equal(settings->auth, "password") ? NULL : settings->auth);
    add_option(line, "--accounts", settings->accounts.value > 1 ? accounts : NULL);
    if (settings->has_tls) {
        add(line, "--tls");
    }
    if (settings->has_no_gate) {
        add(line, "--no-gate");
    }
    for (size_t i = 0; i < DRILL_LAB_OPTIONS && needed[i] != NULL; i++) {
        add(line, needed[i]);
    }
    for (size_t i = 0; i < drill->lab_option_count; i++) {
        add(line, drill->lab_options[i]);
    }
    for (size_t i = first; i < line->count; i++) {
        size_t length = strlen(setup);
        (void)snprintf(setup + length, sizeof(drill->report->setup) - length, "%s%s",
                       i > first ? " " : "", line->rows[i]);
    }
}

/* NULL: the lab's default. Without names or gates it is not the main deployment anyway. */
static const char *choose_sites(const struct drill *drill)
{
    const struct drill_settings *settings = drill->settings;
    bool is_variant = settings->has_no_names || settings->has_no_gate;
    return drill->kind->lab.needs_arbiter || (is_variant && settings->sites == NULL)
               ? "3+3+1"
               : settings->sites;
}

static enum fs_status run_lab_up(struct drill *drill, struct err *err)
{
    const struct drill_lab_needs *needs = &drill->kind->lab;
    struct drill_report *report = drill->report;
    struct arguments line = {.rows = {"lab", "up", "--dir", drill->lab}, .count = 4};
    char rate[NUMBER_TEXT_BYTES], accounts[NUMBER_TEXT_BYTES];
    text_copy(report->from, sizeof(report->from), "rg1");
    text_copy(report->to, sizeof(report->to), "rg2");
    report->rate_per_s = needs->rate_per_s > 0 ? needs->rate_per_s : DEFAULT_RATE;
    (void)number_print_i64(rate, report->rate_per_s);
    add_option(&line, "--rate", rate);
    add_option(&line, "--nats-server", drill->settings->nats_server);
    bool keeps_names = needs->keeps_names && !drill->settings->has_no_names;
    if (drill->settings->domains == NULL) {
        add_option(&line, "--topology", choose_sites(drill));
        if (!keeps_names || needs->has_single_replica) {
            add(&line, keeps_names ? "--single-replica" : "--no-keep-names");
        }
    }
    if (drill->kind->choose_lab != NULL) {
        drill->kind->choose_lab(drill);
    }
    add_setup(drill, &line, accounts);
    drill_log(drill, "start a lab for %s, under load", drill->kind->name);
    return drill_succeed(drill, line.rows, UP_NS, err);
}

/* The lab's defaults depend on its server, so its status has the answers. */
static enum fs_status read_layout(struct drill *drill, struct err *err)
{
    struct json_span lab;
    char *setup = drill->report->setup;
    TRY(drill_lab(drill, "status", &lab, err));
    drill->has_arbiter = json_is_text(lab, "topology", "3+3+1");
    if (json_is_text(lab, "topology", "3+3")) { /* a report that names no topology had an arbiter */
        size_t length = strlen(setup);
        (void)snprintf(setup + length, sizeof(drill->report->setup) - length, "%s--topology 3+3",
                       length > 0 ? " " : "");
    }
    if (!drill->kind->lab.keeps_names) {
        return ST_OK;
    }
    drill->report->names = json_is_true(lab, "keep_names") ? DRILL_NAMES_KEPT
                           : drill->settings->has_no_names ? DRILL_NAMES_NOT_WANTED
                                                           : DRILL_NAMES_OLD_SERVER;
    drill_log(drill, "%s", drill_names_text(drill->report->names));
    return ST_OK;
}

enum fs_status drill_start_lab(struct drill *drill, struct err *err)
{
    struct json_span audit;
    TRY(run_lab_up(drill, err));
    TRY(read_layout(drill, err));
    TRY(drill_watch(&drill->runner, drill->config, err));
    TRY(drill_await_healthy(drill, HEALTHY_NS, err));
    if (drill->report->names == DRILL_NAMES_KEPT) {
        TRY(drill_await_clients(drill, NULL, 0, err));
    }
    TRY(drill_lab(drill, "audit", &audit, err));
    struct json_list servers = json_list(json_span_buf(&drill->runner.seen), "servers");
    if (json_list_object(&servers)) {
        (void)json_get_text(servers.item, "version", drill->report->server,
                            sizeof(drill->report->server));
    }
    strbuf_put_bytes(&drill->before, audit.text, audit.length);
    return ST_OK;
}
