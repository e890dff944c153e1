/*
 * canary.c - the names of the canary's streams, the requests that its permit allows, and its result.
 *
 * Rules: the requests are an allowlist, so a new kind of step is refused until it is added here.
 * See:   include/farshore/core/formats/canary.h; tests/unit/core/formats/test_canary.c
 */
#include "farshore/core/formats/canary.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/util/json_out.h"

const char *const canary_subjects[] = {CANARY_SUBJECT,
                                       SUBJECT_PARKING CANARY_STREAM ".>",
                                       SUBJECT_PARKING CANARY_MIRROR ".>",
                                       "_RESTORED." CANARY_STREAM ".>",
                                       "_RESTORED." CANARY_MIRROR ".>",
                                       NULL};

bool canary_is_stream(const char *name)
{
    return text_equal(name, CANARY_STREAM) || text_equal(name, CANARY_MIRROR);
}

bool canary_is_reserved(const char *name)
{
    return js_subject_after(name, CANARY_PREFIX) != NULL;
}

static bool names_stream(struct json_span from, const char *path)
{
    return json_is_text(from, path, CANARY_STREAM) || json_is_text(from, path, CANARY_MIRROR);
}

static bool is_own_subject(struct json_span subject)
{
    for (size_t i = 0; canary_subjects[i] != NULL; i++) {
        if (json_is_text(subject, "", canary_subjects[i])) {
            return true;
        }
    }
    return false;
}

static bool is_set(struct json_span from, const char *path)
{
    return json_has(from, path) && json_type(from, path) != JSON_NULL;
}

static bool is_own_config(struct json_span config)
{
    struct json_list subjects = json_list(config, "subjects");
    while (json_list_next(&subjects)) {
        if (!is_own_subject(subjects.item)) {
            return false;
        }
    }
    struct json_list sources = json_list(config, "sources");
    bool links_to_others = json_list_next(&sources) || is_set(config, "republish") ||
                           is_set(config, "mirror.external");
    bool mirrors_other = is_set(config, "mirror") && !names_stream(config, "mirror.name");
    return names_stream(config, "name") && !links_to_others && !mirrors_other;
}

static bool is_own_restore(struct json_span body)
{
    return is_own_config(json_get(body, "config"));
}

static bool is_pull_consumer(struct json_span body)
{
    return json_is_valid(body) && !is_set(body, "config.deliver_subject");
}

/* The stream's name is the token after the prefix. */
static const struct {
    const char *prefix;
    bool (*is_allowed)(struct json_span body); /* NULL: any body */
} requests[] = {
    {JS_STREAM_CREATE, is_own_config},
    {JS_STREAM_UPDATE, is_own_config},
    {JS_STREAM_RESTORE, is_own_restore},
    {JS_STREAM_DELETE, NULL},
    {JS_STREAM_STEPDOWN, NULL},
    {JS_RESTORE_CHUNK, NULL},
    {JS_CONSUMER_CREATE, is_pull_consumer},
    {JS_DURABLE_CREATE, is_pull_consumer},
    {JS_CONSUMER_DELETE, NULL},
};

static bool is_stream_token(const char *token)
{
    const char *rest = js_subject_after(token, CANARY_MIRROR);
    rest = rest != NULL ? rest : js_subject_after(token, CANARY_STREAM);
    return rest != NULL && (*rest == '\0' || *rest == '.');
}

bool canary_may_send(const char *subject, const char *body)
{
    for (size_t i = 0; i < ARRAY_COUNT(requests); i++) {
        const char *token = js_subject_after(subject, requests[i].prefix);
        if (token != NULL) {
            return is_stream_token(token) &&
                   (requests[i].is_allowed == NULL || requests[i].is_allowed(json_span_text(body)));
        }
    }
    const char *account = js_subject_after(subject, JS_CANCEL_MOVE);
    const char *dot = account != NULL ? strchr(account, '.') : NULL;
    return (dot != NULL && canary_is_stream(dot + 1)) || strcmp(subject, CANARY_SUBJECT) == 0 ||
           strcmp(subject, CANARY_RESULT_SUBJECT) == 0;
}

void canary_result_print(const struct canary_result *result, struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    json_time(&json, "passed_at", result->at_ns);
    json_text(&json, "run", result->run);
    json_text(&json, "operator", result->operator_);
    json_text(&json, "account", result->account);
    json_int(&json, "write_gap_ms", result->gap_ms);
    json_close(&json, '}');
}

bool canary_result_read(struct json_span value, struct canary_result *out)
{
    static const struct json_field fields[] = {
        {"passed_at", JSON_AS_TIME(struct canary_result, at_ns)},
        {"run", JSON_AS_TEXT(struct canary_result, run)},
        {"operator", JSON_AS_TEXT(struct canary_result, operator_)},
        {"account", JSON_AS_TEXT(struct canary_result, account)},
        {"write_gap_ms", JSON_AS_I64(struct canary_result, gap_ms)},
        {0}};
    *out = (struct canary_result){.gap_ms = -1};
    return json_decode(value, fields, out) && out->at_ns > 0 && out->gap_ms >= 0;
}
