/*
 * bucket_watch.c - recognize a watcher's retry, and derive the consumers that hold and serve it.
 *
 * Source: resetOrderedConsumer() in nats.go 1.56, and reset_ordered_consumer() in nats.py 2.17. nats.js 3.4
 *         retries on a timer whether it gets heartbeats or not.
 * See:    include/farshore/core/formats/bucket_watch.h; tests/unit/core/formats/test_bucket_watch.c
 */
#include "farshore/core/formats/bucket_watch.h"

#include <string.h>

#include "core/util/line.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/edit.h"

#define HEARTBEAT "5000000000" /* of both libraries, in nanoseconds */
#define HOLDING_HEARTBEAT "250000000"
#define ACK_WAIT_NS (22 * 3600 * NS_PER_S)
#define PAUSED_UNTIL "\"2200-01-03T00:00:00Z\""
#define GO_NAME_LENGTH 8

/* A request does not name its library, but the others differ in one of these. */
static bool is_of_tested_library(struct json_span config)
{
    char name[STREAM_NAME_BYTES] = "";
    (void)json_get_text(config, "name", name, sizeof(name));
    return (name[0] == '\0' || strlen(name) == GO_NAME_LENGTH) &&
           json_u64(config, "idle_heartbeat") == json_u64(json_span_text(HEARTBEAT), "") &&
           json_u64(config, "ack_wait") == ACK_WAIT_NS && json_u64(config, "max_deliver") == 1 &&
           json_is_true(config, "mem_storage") && !json_has(config, "description") &&
           !json_has(config, "durable_name") && !json_has(config, "sourcing");
}

/* Permissions can limit a client to the filter in its request's subject, which the run must not widen. */
static bool keeps_to_subject(const char *after_stream, struct json_span config)
{
    const char *filter = after_stream[0] == '.' ? strchr(after_stream + 1, '.') : NULL;
    return filter == NULL || (json_is_text(config, "filter_subject", filter + 1) &&
                              !json_has(config, "filter_subjects"));
}

static bool is_pushed_without_acks(struct json_span config)
{
    return json_is_text(config, "ack_policy", "none") &&
           json_type(config, "deliver_subject") == JSON_STRING;
}

enum watch_retry watch_retry_of(const char *subject, struct json_span body,
                                char stream[STREAM_NAME_BYTES])
{
    struct json_span config = json_get(body, "config");
    const char *rest = js_subject_after(subject, JS_CONSUMER_CREATE);
    size_t length = rest != NULL ? strcspn(rest, ".") : 0;
    if (length == 0 || length >= STREAM_NAME_BYTES) {
        return WATCH_NO_RETRY;
    }
    memcpy(stream, rest, length);
    stream[length] = '\0';
    bool is_retry = stream_is_bucket(stream) && json_is_text(body, "stream_name", stream) &&
                    json_is_text(config, "deliver_policy", "by_start_sequence") &&
                    is_pushed_without_acks(config) && !json_is_true(config, "direct") &&
                    keeps_to_subject(rest + length, config);
    return !is_retry                      ? WATCH_NO_RETRY
           : is_of_tested_library(config) ? WATCH_CAN_BE_HELD
                                          : WATCH_CANNOT_BE_HELD;
}

enum watch_retry watch_kind_of(struct json_span info)
{
    struct json_span config = json_get(info, "config");
    if (!is_pushed_without_acks(config) || json_has(config, "durable_name") ||
        !json_is_true(info, "push_bound")) {
        return WATCH_NO_RETRY;
    }
    return is_of_tested_library(config) ? WATCH_CAN_BE_HELD : WATCH_CANNOT_BE_HELD;
}

enum fs_status watch_put_retry(struct json_span info, struct strbuf *out, struct err *err)
{
    struct json_span config = json_get(info, "config");
    char next[NUMBER_TEXT_BYTES];
    number_print_u64(next, json_u64(info, "delivered.stream_seq") + 1);
    const struct edit edits[] = {{"deliver_policy", "\"by_start_sequence\""},
                                 {"opt_start_seq", next},
                                 {"opt_start_time", NULL},
                                 {"metadata", NULL}};
    return edit_object(config.text, config.length, edits, ARRAY_COUNT(edits), out, err);
}

enum fs_status watch_put_holding(struct json_span config, struct strbuf *out, struct err *err)
{
    struct json_span inbox = json_get(config, "deliver_subject");
    char number[NUMBER_TEXT_BYTES], name[2 * NUMBER_TEXT_BYTES] = "";
    number_print_u64(number, hash_finish(hash_bytes(HASH_SEED, inbox.text, inbox.length)));
    LINE_ADD(name, sizeof(name), "\"watch_", number, "\"");
    const struct edit edits[] = {{"name", name},
                                 {"description", "\"" WATCH_MARK "\""},
                                 {"pause_until", PAUSED_UNTIL},
                                 {"idle_heartbeat", HOLDING_HEARTBEAT}};
    return edit_object(config.text, config.length, edits, ARRAY_COUNT(edits), out, err);
}

enum fs_status watch_put_serving(struct json_span holding, struct strbuf *out, struct err *err)
{
    const struct edit edits[] = {
        {"description", NULL}, {"pause_until", NULL}, {"idle_heartbeat", HEARTBEAT}};
    return edit_object(holding.text, holding.length, edits, ARRAY_COUNT(edits), out, err);
}
