/*
 * rehearsal.c - the names of a rehearsal's streams, the requests that its permit allows, and its result.
 *
 * Rules: the requests are an allowlist, so a new kind of request is refused until it is added here.
 * See:   include/farshore/core/formats/rehearsal.h; tests/unit/core/formats/test_rehearsal.c
 */
#include "farshore/core/formats/rehearsal.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/core/formats/canary.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/util/json_out.h"

#define RUN_DIGITS 8

static const char *after_optional(const char *text, const char *prefix)
{
    const char *rest = js_subject_after(text, prefix);
    return rest != NULL ? rest : text;
}

/* The text after a rehearsal stream's name, or NULL. */
static const char *after_name(const char *text)
{
    const char *run = js_subject_after(after_optional(text, MOVE_TRIAL_PREFIX), REHEARSAL_PREFIX);
    size_t length = 0;
    while (run != NULL && length < RUN_DIGITS &&
           ((run[length] >= '0' && run[length] <= '9') ||
            (run[length] >= 'a' && run[length] <= 'f'))) {
        length++;
    }
    const char *number = length == RUN_DIGITS ? js_subject_after(run + length, "_") : NULL;
    const char *rest = number;
    while (rest != NULL && *rest >= '0' && *rest <= '9') {
        rest++;
    }
    return rest != number ? after_optional(rest, REHEARSAL_SUFFIX) : NULL;
}

bool rehearsal_is_stream(const char *name)
{
    const char *rest = after_name(name);
    return rest != NULL && *rest == '\0';
}

bool rehearsal_hides(const char *name)
{
    return canary_is_stream(name) || rehearsal_is_stream(name);
}

/* ---- requests ---- */

static bool is_set(struct json_span from, const char *path)
{
    return json_has(from, path) && json_type(from, path) != JSON_NULL;
}

static bool is_own_subject(const char *subject)
{
    static const char *const prefixes[] = {REHEARSAL_SUBJECTS, "$O.", SUBJECT_PARKING, "_TRIAL."};
    for (size_t i = 0; i < ARRAY_COUNT(prefixes); i++) {
        if (js_subject_after(after_name(js_subject_after(subject, prefixes[i])), ".") != NULL) {
            return true;
        }
    }
    return false;
}

static bool may_mirror(const char *const *readable, const struct stream_config *config)
{
    char name[STREAM_NAME_BYTES];
    for (; *readable != NULL; readable++) {
        if (stream_config_mirrors(config, *readable)) {
            return true;
        }
    }
    return json_get_text(config->mirror.name, "", name, sizeof(name)) &&
           (rehearsal_is_stream(name) || strcmp(name, MOVE_TRIAL_PREFIX) == 0);
}

static bool has_only_own_subjects(struct json_span config)
{
    char text[STREAM_NAME_BYTES];
    for (struct json_list subjects = json_list(config, "subjects"); json_list_next(&subjects);) {
        if (!json_get_text(subjects.item, "", text, sizeof(text)) || !is_own_subject(text)) {
            return false;
        }
    }
    return true;
}

static bool is_own_config(const char *const *readable, struct json_span raw)
{
    const struct stream_config config = stream_config_of(raw);
    char name[STREAM_NAME_BYTES];
    if (!json_get_text(config.name, "", name, sizeof(name)) || !rehearsal_is_stream(name) ||
        !has_only_own_subjects(raw)) {
        return false;
    }
    struct json_list sources = json_list(config.sources, "");
    bool publishes = is_set(config.republish, "") || config.allow_msg_schedules;
    bool answers_gets = config.allow_direct || config.mirror_direct;
    bool reads_others = json_list_next(&sources) || is_set(config.mirror.external, "");
    if (publishes || answers_gets || reads_others) {
        return false;
    }
    return !is_set(config.mirror.raw, "") || may_mirror(readable, &config);
}

/* A wildcard subscriber behind a gateway counts as interest, so a push consumer must also be paused. */
static bool is_silent_consumer(const char *const *, struct json_span body)
{
    struct json_span target = json_get(body, "config.deliver_subject");
    bool is_pull = !is_set(target, "");
    bool has_own_target =
        json_is_text(target, "", REHEARSAL_DELIVERY) || json_is_text(target, "", "_HELD.consumer");
    return json_is_valid(body) &&
           (is_pull || (has_own_target && is_set(body, "config.pause_until")));
}

/* The stream's name is the token after the prefix. */
static const struct {
    const char *prefix;
    bool (*is_allowed)(const char *const *readable, struct json_span body); /* NULL: any body */
} requests[] = {
    {JS_STREAM_CREATE, is_own_config},
    {JS_STREAM_UPDATE, is_own_config},
    {JS_STREAM_DELETE, NULL},
    {JS_STREAM_PURGE, NULL},
    {JS_STREAM_STEPDOWN, NULL},
    {JS_CONSUMER_CREATE, is_silent_consumer},
    {JS_DURABLE_CREATE, is_silent_consumer},
    {JS_CONSUMER_DELETE, NULL},
    {JS_CONSUMER_RESET, NULL},
    {JS_CONSUMER_PAUSE, NULL},
    {JS_CONSUMER_NEXT, NULL},
    {SUBJECT_PARKING, NULL},
};

bool rehearsal_may_send(const char *const *readable, const char *subject, const char *body)
{
    for (size_t i = 0; i < ARRAY_COUNT(requests); i++) {
        const char *rest = after_name(js_subject_after(subject, requests[i].prefix));
        if (rest != NULL) {
            return (*rest == '\0' || *rest == '.') &&
                   (requests[i].is_allowed == NULL ||
                    requests[i].is_allowed(readable, json_span_text(body)));
        }
    }
    return strcmp(subject, REHEARSAL_RESULT_SUBJECT) == 0;
}

/* ---- the result ---- */

void rehearsal_result_print(const struct rehearsal_result *result, struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    json_time(&json, "ended_at", result->at_ns);
    json_text(&json, "run", result->run);
    json_text(&json, "operator", result->operator_);
    json_int(&json, "passed", result->passed);
    json_int(&json, "failed", result->failed);
    json_int(&json, "skipped", result->skipped);
    json_int(&json, "estimate_ms", result->estimate_ms);
    json_open(&json, "problems", '[');
    for (size_t i = 0; i < result->problem_count; i++) {
        json_open(&json, NULL, '{');
        json_text(&json, "stream", result->problems[i].stream);
        json_bool(&json, "failed", result->problems[i].has_failed);
        json_text(&json, "text", result->problems[i].text);
        json_close(&json, '}');
    }
    json_close(&json, ']');
    json_close(&json, '}');
}

static void read_problem(struct json_reader *in, void *target)
{
    static const struct json_field fields[] = {
        {"stream", JSON_AS_TEXT(struct rehearsal_problem, stream)},
        {"failed", JSON_AS_BOOL(struct rehearsal_problem, has_failed)},
        {"text", JSON_AS_TEXT(struct rehearsal_problem, text)},
        {0}};
    struct rehearsal_result *result = target;
    if (result->problem_count < REHEARSAL_PROBLEMS &&
        json_read_object(in, fields, &result->problems[result->problem_count])) {
        result->problem_count++;
    }
}

static bool is_count(int64_t number)
{
    return number >= 0 && number <= INT32_MAX;
}

bool rehearsal_result_read(struct json_span value, struct rehearsal_result *out)
{
    static const struct json_field fields[] = {
        {"ended_at", JSON_AS_TIME(struct rehearsal_result, at_ns)},
        {"run", JSON_AS_TEXT(struct rehearsal_result, run)},
        {"operator", JSON_AS_TEXT(struct rehearsal_result, operator_)},
        {"passed", JSON_AS_I64(struct rehearsal_result, passed)},
        {"failed", JSON_AS_I64(struct rehearsal_result, failed)},
        {"skipped", JSON_AS_I64(struct rehearsal_result, skipped)},
        {"estimate_ms", JSON_AS_I64(struct rehearsal_result, estimate_ms)},
        {"problems", JSON_AS_EACH(read_problem)},
        {0}};
    *out = (struct rehearsal_result){.passed = -1, .failed = -1, .skipped = -1, .estimate_ms = -1};
    return json_decode(value, fields, out) && out->at_ns > 0 && is_count(out->passed) &&
           is_count(out->failed) && is_count(out->skipped) && is_count(out->estimate_ms);
}
