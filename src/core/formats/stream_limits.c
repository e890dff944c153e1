/*
 * stream_limits.c - classify streams and consumers, and compare the limits of two streams.
 *
 * See:   include/farshore/core/formats/stream_limits.h; tests/unit/core/plan/names/test_plan_reclaim.c
 */
#include "farshore/core/formats/stream_limits.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/setting_rules.h"

#define VALUE_BYTES 64
#define EPHEMERAL_MOST_NS (5 * NS_PER_MINUTE)

bool stream_is_kv(const char *stream)
{
    return strncmp(stream, "KV_", 3) == 0;
}

bool stream_is_bucket(const char *stream)
{
    return stream_is_kv(stream) || strncmp(stream, "OBJ_", 4) == 0;
}

bool consumer_is_of_mirror(struct json_span config)
{
    /* A bridge's consumer has `sourcing` too (core/formats/closed_mirror.h). */
    bool takes_acks =
        json_is_text(config, "ack_policy", "explicit") || json_is_text(config, "ack_policy", "all");
    return json_is_text(config, "ack_policy", "flow_control") ||
           json_is_text(config, "durable_name", QUEUE_HOLD) ||
           (json_is_true(config, "sourcing") && !takes_acks);
}

static bool has_text(struct json_span config, const char *name)
{
    struct json_span value = json_get(config, name);
    return json_type(value, "") == JSON_STRING && value.length > strlen("\"\"");
}

bool consumer_outlives_client(struct json_span config)
{
    /* A server follows the retained MQTT messages through a consumer that it creates only once. */
    char start[sizeof(MQTT_RETAINED "_")] = "";
    (void)json_get_text(config, "name", start, sizeof(start));
    if (has_text(config, "durable_name") || strcmp(start, MQTT_RETAINED "_") == 0) {
        return true;
    }
    int64_t threshold_ns = 0;
    bool is_ordered =
        json_is_text(config, "ack_policy", "none") && json_is_true(config, "mem_storage");
    return has_text(config, "name") && !is_ordered && !ephemeral_is_recreated(config) &&
           json_get_i64(config, "inactive_threshold", &threshold_ns) &&
           threshold_ns > EPHEMERAL_MOST_NS;
}

const char *consumer_create_prefix(struct json_span config)
{
    return has_text(config, "durable_name") ? JS_DURABLE_CREATE : JS_CONSUMER_CREATE;
}

bool consumer_read_name(struct json_span config, char *out, size_t out_bytes)
{
    const char *member = has_text(config, "durable_name") ? "durable_name" : "name";
    return json_get_text(config, member, out, out_bytes) && out[0] != '\0';
}

static void put_difference(const char *name, const char *has, const char *had, size_t begin,
                           struct strbuf *out)
{
    strbuf_put_parts(out, (const char *const[]){out->length > begin ? ", " : "", name, " ", has,
                                                " instead of ", had, NULL});
}

static const char *print_limit(char out[VALUE_BYTES], const char *name, int64_t limit)
{
    if (limit == 0) {
        return "unlimited";
    }
    if (strcmp(name, "max_age") == 0) {
        duration_print_age(out, limit);
    } else {
        number_print_grouped(out, limit);
    }
    return out;
}

void stream_limits_put_differences(struct json_span origin, struct json_span mirror,
                                   struct strbuf *out)
{
    static const char *const words[] = {"retention", "discard"};
    size_t begin = out->length;
    char has[VALUE_BYTES], had[VALUE_BYTES];
    for (size_t i = 0; i < ARRAY_COUNT(words); i++) {
        if (json_get_text(mirror, words[i], has, sizeof(has)) &&
            json_get_text(origin, words[i], had, sizeof(had)) && strcmp(has, had) != 0) {
            put_difference(words[i], has, had, begin, out);
        }
    }
    for (struct setting at = setting_first(SETTINGS_OF_STREAM);
         at.field != NULL && mirror.length > 0; setting_next(&at)) {
        bool is_limit = at.rule->copy == SETTING_COPY_LIMIT || at.rule->copy == SETTING_COPY_SIZE;
        int64_t now = is_limit ? stream_limit_read(mirror, at.field) : 0;
        int64_t before = is_limit ? stream_limit_read(origin, at.field) : 0;
        if (now != before) {
            put_difference(at.field, print_limit(has, at.field, now),
                           print_limit(had, at.field, before), begin, out);
        }
    }
}

int64_t stream_limit_read(struct json_span config, const char *name)
{
    int64_t limit = 0;
    return json_get_i64(config, name, &limit) && limit > 0 ? limit : 0;
}
