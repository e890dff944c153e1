/*
 * plan_text.c - a plan's canonical text for hashing, its confirmation phrase, and its request
 * templates.
 *
 * Rules: the canonical text quotes every part, so that different plans never give the same text. It
 *        excludes named values.
 * See:   include/farshore/core/plan/plan.h, plan_step.h; tests/unit/core/plan/test_plan_text.c
 */
#include <string.h>

#include "core/plan/recovery/plan_clear.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/guards/short_phrase.h"
#include "farshore/core/plan/plan.h"
#include "farshore/core/plan/plan_kube_facts.h"
#include "farshore/core/util/json_decode.h"
#include "plan_phrase.h"
#include "plan_waivers.h"

static void put_part(struct strbuf *out, const char *text)
{
    strbuf_put_char(out, ' ');
    strbuf_put_json(out, text);
}

void plan_canonical(const struct plan *plan, struct strbuf *out)
{
    strbuf_put(out, "farshore plan 1\n");
    strbuf_put(out, name_of(&names_plan_verb, plan->verb));
    if (plan->relief.server != NULL) { /* its steps follow the elections */
        put_part(out, plan->relief.server);
        return;
    }
    put_part(out, plan->from);
    put_part(out, plan->to);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        strbuf_put(out, "\nstream");
        put_part(out, stream->account);
        put_part(out, stream->origin);
        put_part(out, stream->mirror);
    }
    /* A nudge's steps are not hashed, because mirrors may reconnect by themselves while the
     * operator reads the plan. */
    uint32_t steps = plan->verb != VERB_NUDGE ? plan->step_count : 0;
    for (uint32_t i = 0; i < steps; i++) {
        const struct plan_step *step = &plan->steps[i];
        if (step->kind ==
            DO_REMOVE_PEER_FOR_QUORUM) { /* it comes and goes with the observer's state */
            continue;
        }
        strbuf_put(out, "\nstep");
        put_part(out, step->id);
        put_part(out, step->subject);
        put_part(out, step->body);
    }
    strbuf_put_char(out, '\n');
}

/* The number in the confirmation phrase: streams, changed DNS records, or Kubernetes objects,
 * depending on the verb. */
static uint64_t count_of(const struct plan *plan)
{
    uint64_t moving = 0;
    if (verb_has(plan->verb, VERB_ONLY_KUBERNETES)) {
        return plan->kube != NULL ? plan->kube->object_count : 0;
    }
    if (verb_has(plan->verb, VERB_ONLY_CLEARS)) {
        return (uint64_t)plan_count_cleared(plan);
    }
    if (verb_has(plan->verb, VERB_ONLY_FLAGS)) {
        for (uint32_t i = 0; i < plan->step_count; i++) {
            moving += plan->steps[i].kind == DO_OFFLINE ? 1 : 0;
        }
        return moving;
    }
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        moving += plan->leads[i].is_there ? 0 : 1;
    }
    uint64_t streams = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        streams += plan->streams[i].is_uncounted ? 0 : 1;
    }
    return plan_is_only_dns(plan) ? moving : streams;
}

static bool deletes_origins(const struct plan *plan)
{
    for (uint32_t i = 0; i < plan->step_count; i++) {
        if (step_kind_has(plan->steps[i].kind, STEP_DELETES_ORIGIN)) {
            return true;
        }
    }
    return false;
}

bool plan_may_lose_unknown(const struct plan *plan)
{
    return verb_has(plan->verb, VERB_LOSES_MESSAGES) && plan->loss.unknown > 0;
}

void plan_phrase_start(const struct plan *plan, struct plan_phrase_omits omits, struct strbuf *out)
{
    const char *target = verb_has(plan->verb, VERB_NAMES_FROM) ? plan->from : plan->to;
    strbuf_put(out, name_of(&names_plan_verb, plan->verb));
    strbuf_put_char(out, ' ');
    if (plan->deployment != NULL) {
        STRBUF_PUT(out, plan->deployment, " ");
    }
    if (plan->relief.server != NULL) {
        strbuf_put(out, plan->relief.server);
        return;
    }
    strbuf_put(out, target != NULL ? target : "");
    strbuf_put_char(out, ' ');
    strbuf_put_u64(out, count_of(plan));
    strbuf_put(out, !omits.unknown && plan_may_lose_unknown(plan) ? " accept-unknown" : "");
    strbuf_put(out, !omits.deletion && deletes_origins(plan) ? " delete-origins" : "");
    bool may_erase = plan->peer_removal.is_planned && plan->peer_removal.at_risk != NULL;
    strbuf_put(out, verb_has(plan->verb, VERB_RETIRES) || may_erase ? " accept-data-loss" : "");
    if (plan->repair.limit > 0) {
        strbuf_put(out, " erase-up-to ");
        strbuf_put_i64(out, plan->repair.limit);
    }
    if (plan->skipped > 0) {
        strbuf_put(out, " skip-up-to ");
        strbuf_put_i64(out, plan->skipped);
    }
}

void plan_phrase(const struct plan *plan, const struct plan_waiver *waivers, size_t waiver_count,
                 struct strbuf *out)
{
    AUTO(waiver_ids_end) struct waiver_ids waived = {0};
    plan_phrase_start(plan, (struct plan_phrase_omits){0}, out);
    waiver_ids_begin(&waived, plan, waivers, waiver_count, out->alloc);
    for (uint32_t i = 0; i < waived.count; i++) {
        STRBUF_PUT(out, i == 0 ? PHRASE_WAIVE : ",", waived.ids[i]);
    }
    out->has_failed = out->has_failed || waived.has_failed;
}

static bool is_name_char(char c)
{
    return (c >= 'a' && c <= 'z') || c == '_';
}

/* The length of the name if a {name} placeholder starts here, else 0. JSON objects cannot match:
 * their keys are quoted. */
static size_t name_at(const char *text)
{
    size_t length = 0;
    while (text[0] == '{' && is_name_char(text[length + 1])) {
        length++;
    }
    return length > 0 && text[length + 1] == '}' ? length : 0;
}

static const char *find_value(const struct plan_value *values, size_t count, const char *name,
                              size_t length)
{
    for (size_t i = 0; i < count; i++) {
        if (strlen(values[i].name) == length && memcmp(values[i].name, name, length) == 0) {
            return values[i].json;
        }
    }
    return NULL;
}

/* Skip the JSON string that starts at this quote. */
static const char *skip_text(const char *at)
{
    at++;
    while (*at != '\0' && *at != '"') {
        at += at[0] == '\\' && at[1] != '\0' ? 2 : 1;
    }
    return *at == '"' ? at + 1 : at;
}

static enum fs_status put_value(const char *name, size_t length, const char *json,
                                struct strbuf *out, struct err *err)
{
    if (json == NULL) {
        return err_set(err, ST_NOT_FOUND, "no value for {%.*s}", (int)length, name);
    }
    if (!json_is_valid(json_span_text(json))) {
        return err_set(err, ST_INVALID, "the value for {%.*s} is not valid JSON", (int)length,
                       name);
    }
    strbuf_put(out, json);
    return ST_OK;
}

enum fs_status plan_fill(const char *template, const struct plan_value *values, size_t value_count,
                         const struct plan_value *more, size_t more_count, struct strbuf *out,
                         struct err *err)
{
    size_t before = out->length;
    enum fs_status status = ST_OK;
    const char *from = template;
    for (const char *at = template; *at != '\0' && status == ST_OK;) {
        size_t length = name_at(at);
        if (length == 0) {
            at = *at == '"' ? skip_text(at) : at + 1;
            continue;
        }
        const char *json = find_value(values, value_count, at + 1, length);
        json = json != NULL ? json : find_value(more, more_count, at + 1, length);
        strbuf_put_bytes(out, from, (size_t)(at - from));
        status = put_value(at + 1, length, json, out, err);
        at += length + 2;
        from = at;
    }
    strbuf_put(out, from);
    if (status == ST_OK && out->has_failed) {
        status = err_no_memory(err);
    }
    if (status != ST_OK && out->length > before) {
        out->length = before;
        out->text[before] = '\0';
    }
    return status;
}
