/*
 * approval_value.c - read and write an approval request.
 *
 * See: include/farshore/core/formats/approval_value.h; tests/fuzz/fuzz_actions_approval.c
 */
#include "farshore/core/formats/approval_value.h"

#include <string.h>

#include "core/util/line.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/util/json_out.h"

#define FORMAT 1
#define CODE_DIGITS 4 /* of the id, in a phrase */

static const char *const state_words[] = {
    [APPROVAL_WAITING] = "WAITING",       [APPROVAL_APPROVED] = "APPROVED",
    [APPROVAL_OVERRIDDEN] = "OVERRIDDEN", [APPROVAL_REJECTED] = "REJECTED",
    [APPROVAL_CLOSED] = "CLOSED",
};
const struct name_table names_approval_state = {state_words, ARRAY_COUNT(state_words)};

/* ---- operators ---- */

void approval_operators_add(struct approval_operators *operators, const char *name)
{
    if (name == NULL || name[0] == '\0') {
        return;
    }
    operators->count += operators->count < APPROVAL_OPERATORS_MOST ? 1 : 0;
    text_copy(operators->names[operators->count - 1], APPROVAL_NAME_BYTES, name);
}

/* ---- the stored value ---- */

static void read_lists(struct json_span value, struct approval_value *out)
{
    char name[APPROVAL_NAME_BYTES];
    for (struct json_list list = json_list(value, "operators"); json_list_string(&list);) {
        (void)json_get_text(list.item, "", name, sizeof(name));
        approval_operators_add(&out->operators, name);
    }
    struct json_list list = json_list(value, "next");
    while (out->next_count < APPROVAL_NEXT_MOST && json_list_string(&list)) {
        (void)json_get_text(list.item, "", out->next[out->next_count++], APPROVAL_TEXT_BYTES);
    }
}

static bool is_id(const char *text)
{
    size_t digits = 0;
    while (text[digits] != '\0' && strchr("0123456789abcdef", text[digits]) != NULL) {
        digits++;
    }
    return digits == APPROVAL_ID_DIGITS;
}

#define TEXT(key, member) {key, JSON_AS_TEXT(struct approval_value, member)}

static const struct json_field decision_fields[] = {
    TEXT("by", decision.by),
    TEXT("host", decision.host),
    TEXT("reason", decision.reason),
    {"at", JSON_AS_TIME(struct approval_value, decision.at_ns)},
    {"acknowledged", JSON_AS_BOOL(struct approval_value, is_acknowledged)},
    {0},
};

static const struct json_field value_fields[] = {
    TEXT("run", run),
    TEXT("step", step),
    TEXT("hash", hash),
    TEXT("verb", verb),
    TEXT("from", from),
    TEXT("to", to),
    TEXT("host", host),
    TEXT("reason", reason),
    TEXT("confirmed", confirmed),
    TEXT("death", death),
    TEXT("prompt", prompt),
    TEXT("done", done),
    TEXT("remaining", remaining),
    {"done_steps", JSON_AS_U64(struct approval_value, done_count)},
    {"remaining_steps", JSON_AS_U64(struct approval_value, remaining_count)},
    {"irreversible_steps", JSON_AS_U64(struct approval_value, irreversible_count)},
    {"at", JSON_AS_TIME(struct approval_value, at_ns)},
    {"expires", JSON_AS_TIME(struct approval_value, expires_at_ns)},
    {"decision", JSON_AS_OBJECT(decision_fields)},
    {0},
};

/* False unless the value has an id, and names a run and its approval step. */
static bool read_request(struct json_span value, struct approval_value *out)
{
    if (!json_get_text(value, "id", out->id, sizeof(out->id)) || !is_id(out->id)) {
        return false;
    }
    return json_decode(value, value_fields, out) && out->run[0] != '\0' &&
           step_class_of(out->step).role == STEP_ROLE_AWAITS_APPROVAL;
}

bool approval_value_read(const char *text, size_t length, struct approval_value *out)
{
    struct json_span value = json_span(text, length);
    char state[16];
    unsigned number = 0;
    memset(out, 0, sizeof(*out));
    bool is_known = json_is_valid(value) && json_u64(value, "format") == FORMAT &&
                    json_get_text(value, "state", state, sizeof(state)) &&
                    name_value(&names_approval_state, state, &number);
    if (!is_known || !read_request(value, out)) {
        memset(out, 0, sizeof(*out));
        return false;
    }
    out->decision.state = (enum approval_state)number;
    read_lists(value, out);
    return true;
}

static void print_summary(const struct approval_value *value, struct json_out *json)
{
    json_text(json, "verb", value->verb);
    json_text(json, "from", value->from);
    json_text(json, "to", value->to);
    json_text(json, "host", value->host);
    json_text(json, "reason", value->reason);
    json_text(json, "confirmed", value->confirmed);
    json_text_if_any(json, "death", value->death);
    json_text(json, "prompt", value->prompt);
    json_text(json, "done", value->done);
    json_text(json, "remaining", value->remaining);
    json_uint(json, "done_steps", value->done_count);
    json_uint(json, "remaining_steps", value->remaining_count);
    json_uint(json, "irreversible_steps", value->irreversible_count);
    json_open(json, "next", '[');
    for (size_t i = 0; i < value->next_count; i++) {
        json_text(json, NULL, value->next[i]);
    }
    json_close(json, ']');
    json_time(json, "at", value->at_ns);
    json_time(json, "expires", value->expires_at_ns);
}

void approval_value_print(const struct approval_value *value, struct strbuf *out)
{
    const struct approval_decision *decision = &value->decision;
    struct json_out json = json_out_object(out);
    json_int(&json, "format", FORMAT);
    json_text(&json, "state", name_of(&names_approval_state, decision->state));
    json_text(&json, "id", value->id);
    json_text(&json, "run", value->run);
    json_text(&json, "step", value->step);
    json_text(&json, "hash", value->hash);
    json_open(&json, "operators", '[');
    for (size_t i = 0; i < value->operators.count; i++) {
        json_text(&json, NULL, value->operators.names[i]);
    }
    json_close(&json, ']');
    print_summary(value, &json);
    if (decision->state != APPROVAL_WAITING && decision->state != APPROVAL_CLOSED) {
        json_open(&json, "decision", '{');
        json_text(&json, "by", decision->by);
        json_text(&json, "host", decision->host);
        json_text(&json, "reason", decision->reason);
        json_time(&json, "at", decision->at_ns);
        json_bool(&json, "acknowledged", value->is_acknowledged);
        json_close(&json, '}');
    }
    json_close(&json, '}');
}

/* ---- decisions ---- */

bool approval_is_same_request(const struct approval_value *a, const struct approval_value *b)
{
    return strcmp(a->id, b->id) == 0 && strcmp(a->run, b->run) == 0 &&
           strcmp(a->step, b->step) == 0 && strcmp(a->hash, b->hash) == 0;
}

void approval_phrase(const struct approval_value *request, enum approval_state decision,
                     char out[APPROVAL_PHRASE_BYTES])
{
    char code[CODE_DIGITS + 1];
    text_copy(code, sizeof(code), request->id);
    line_set(out, APPROVAL_PHRASE_BYTES,
             decision == APPROVAL_OVERRIDDEN ? "override "
             : decision == APPROVAL_REJECTED ? "reject "
                                             : "approve ");
    line_add(out, APPROVAL_PHRASE_BYTES, request->step + step_class_of(request->step).object_at);
    line_add(out, APPROVAL_PHRASE_BYTES, " ");
    line_add(out, APPROVAL_PHRASE_BYTES, code);
}

void approval_put_decision(const struct approval_decision *decision, struct strbuf *out)
{
    strbuf_put(out, decision->state == APPROVAL_OVERRIDDEN ? "OVERRIDDEN without approval by "
                    : decision->state == APPROVAL_REJECTED ? "rejected by "
                                                           : "approved by ");
    strbuf_put(out, decision->by);
    strbuf_put(out, " on ");
    strbuf_put(out, decision->host[0] != '\0' ? decision->host : "?");
    strbuf_put(out, ": ");
    strbuf_put(out, decision->reason);
}
