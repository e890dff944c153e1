/*
 * approval_people.c - the names that distinguish a run's operators from the second person.
 *
 * Rules: a run is known by all of its operator's names, and a decision by the most specific one. So
 *        a person who uses sudo or FARSHORE_OPERATOR on only one side is still recognised.
 * See:   docs/tasks/custom-steps.md
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <utf8proc.h>

#include "approval_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_out.h"

#define OPERATORS_VALUE "operators"           /* in the journal */
#define FOLDED_MOST (6 * APPROVAL_NAME_BYTES) /* 3 bytes can decompose into 18 code points */
#define DOTLESS_I 0x131
#define DOT_ABOVE 0x307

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

/*
 * NFKC_Casefold, with the Turkish dotless and dotted i folded to i: their capitals depend on the language.
 * Returns the number of code points, or -1 if the name is not UTF-8.
 */
static ptrdiff_t fold_name(const char *name, utf8proc_int32_t out[FOLDED_MOST])
{
    ptrdiff_t count = utf8proc_decompose((const utf8proc_uint8_t *)name, 0, out, FOLDED_MOST,
                                         UTF8PROC_NULLTERM | UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT |
                                             UTF8PROC_CASEFOLD | UTF8PROC_IGNORE);
    ptrdiff_t kept = 0;
    if (count < 0 || count > FOLDED_MOST) {
        return -1;
    }
    for (ptrdiff_t i = 0; i < count; i++) {
        if (out[i] != DOT_ABOVE || kept == 0 || out[kept - 1] != 'i') {
            out[kept++] = out[i] == DOTLESS_I ? 'i' : out[i];
        }
    }
    return kept;
}

bool approval_operators_have(const struct approval_operators *operators, const char *name)
{
    char stored[APPROVAL_NAME_BYTES];
    utf8proc_int32_t wanted[FOLDED_MOST], other[FOLDED_MOST];
    text_copy(stored, sizeof(stored), name);
    ptrdiff_t count = fold_name(stored, wanted);
    for (size_t i = 0; i < operators->count; i++) {
        if (strcmp(operators->names[i], stored) == 0 ||
            (count >= 0 && fold_name(operators->names[i], other) == count &&
             memcmp(wanted, other, (size_t)count * sizeof(wanted[0])) == 0)) {
            return true;
        }
    }
    return false;
}

static bool is_blank(const char *text)
{
    return text[strspn(text, " ")] == '\0';
}

enum fs_status approval_check_decision(const struct approval_value *request,
                                       const struct approval_decision *decision, struct err *err)
{
    if (decision->state == APPROVAL_WAITING || decision->state == APPROVAL_CLOSED) {
        return err_set(err, ST_REFUSED, "a decision must approve, reject or override");
    }
    if (is_blank(decision->by)) {
        return err_set(err, ST_REFUSED,
                       "the user's name is unknown: set FARSHORE_OPERATOR to your name");
    }
    if (decision->state == APPROVAL_APPROVED &&
        approval_operators_have(&request->operators, decision->by)) {
        return err_set(err, ST_REFUSED, "%s started or resumed this run, and cannot approve it",
                       decision->by);
    }
    return is_blank(decision->reason) ? err_set(err, ST_REFUSED, "a decision needs a reason")
                                      : ST_OK;
}

static void add_operator(struct approval_operators *operators, const char *name)
{
    if (!approval_operators_have(operators, name)) {
        approval_operators_add(operators, name);
    }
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
            add_operator(out, name);
        }
    }
    for (size_t i = 0; i <= NAME_VARIABLES; i++) {
        if (clean_name(i < NAME_VARIABLES ? getenv(name_variables[i]) : options->operator_, name)) {
            add_operator(out, name);
        }
    }
}

/* Errors are ignored: if this write fails, so does the next intent, which stops the run. */
static void journal_operators(const struct run_options *options, size_t index)
{
    const struct journal_step *step =
        options->logged != NULL ? &options->logged->steps[index] : NULL;
    struct approval_operators operators;
    if (step != NULL && step->state == STEP_DONE) {
        return;
    }
    approval_list_operators(options, step, &operators);
    TEXT_BUF(text);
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
}

void approval_journal_operators(const struct run_options *options)
{
    for (size_t i = 0; i < options->step_count; i++) {
        if (options->steps[i].kind == DO_APPROVAL) {
            journal_operators(options, i);
        }
    }
}
