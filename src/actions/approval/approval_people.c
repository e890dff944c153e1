/*
 * approval_people.c - the names that distinguish a run's operators from the second person.
 *
 * Rules: a run is known by all of its operator's names, and a decision by the most specific one. So
 *        a person who uses sudo or FARSHORE_OPERATOR on only one side is still recognised.
 * See:   docs/APPROVALS.md
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "approval_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/json_out.h"

#define OPERATORS_VALUE "operators" /* in the journal */

/* Most specific first. */
static const char *const name_variables[] = {"FARSHORE_OPERATOR", "SUDO_USER"};
#define NAME_VARIABLES ARRAY_COUNT(name_variables)

/* False when there is no name. */
static bool clean_name(const char *name, char out[APPROVAL_NAME_BYTES])
{
    name = name != NULL && strcmp(name, "?") != 0 ? name + strspn(name, " ") : "";
    size_t length = strlen(name);
    while (length > 0 && name[length - 1] == ' ') {
        length--;
    }
    (void)text_clean(out, APPROVAL_NAME_BYTES, name, length);
    return out[0] != '\0';
}

void approval_sign(struct approval_decision *out, enum approval_state state, const char *user)
{
    char host[APPROVAL_NAME_BYTES] = "";
    bool has_name = false;
    *out = (struct approval_decision){.state = state, .at_ns = clock_wall_ns()};
    for (size_t i = 0; i < NAME_VARIABLES && !has_name; i++) {
        has_name = clean_name(getenv(name_variables[i]), out->by);
    }
    if (!has_name) {
        (void)clean_name(user, out->by);
    }
    (void)gethostname(host, sizeof(host) - 1);
    (void)clean_name(host, out->host);
}

void approval_list_operators(const struct run_options *options, const struct journal_step *step,
                             struct approval_operators *out)
{
    char name[APPROVAL_NAME_BYTES];
    out->count = 0;
    for (size_t i = 0; step != NULL && i < step->value_count; i++) {
        struct json_list list = json_list(json_span_text(step->values[i].json), "");
        while (strcmp(step->values[i].name, OPERATORS_VALUE) == 0 && json_list_string(&list)) {
            (void)json_get_text(list.item, "", name, sizeof(name));
            approval_operators_add(out, name);
        }
    }
    for (size_t i = 0; i <= NAME_VARIABLES; i++) {
        if (clean_name(i < NAME_VARIABLES ? getenv(name_variables[i]) : options->operator_, name)) {
            approval_operators_add(out, name);
        }
    }
}

/* Errors are ignored: if this write fails, so does the next intent, which stops the run. */
static void journal_operators(const struct run_options *options, size_t index)
{
    const struct journal_step *step =
        options->logged != NULL ? &options->logged->steps[index] : NULL;
    struct approval_operators operators;
    struct strbuf text;
    if (step != NULL && step->state == STEP_DONE) {
        return;
    }
    approval_list_operators(options, step, &operators);
    strbuf_init(&text, alloc_heap());
    struct json_out json = json_out(&text);
    json_open(&json, NULL, '[');
    for (size_t i = 0; i < operators.count; i++) {
        json_text(&json, NULL, operators.names[i]);
    }
    json_close(&json, ']');
    if (!text.has_failed) {
        (void)journal_value(options->journal, options->steps[index].id, OPERATORS_VALUE, text.text,
                            NULL);
    }
    strbuf_destroy(&text);
}

void approval_journal_operators(const struct run_options *options)
{
    for (size_t i = 0; i < options->step_count; i++) {
        if (options->steps[i].kind == DO_APPROVAL) {
            journal_operators(options, i);
        }
    }
}
