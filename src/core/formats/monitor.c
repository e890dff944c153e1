/*
 * monitor.c - the limits that operators gave a stream for the nats CLI's checks.
 *
 * See: docs/reference/checks.md "Checks"; tests/unit/core/parse/test_monitor.c
 */
#include "farshore/core/formats/monitor.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"

void monitor_clear(struct monitor_limits *limits)
{
    *limits = (struct monitor_limits){
        .lag_critical = -1, .seen_critical_ns = -1, .peer_expect = -1, .is_bad = false};
}

struct metadata {
    struct monitor_limits limits;
    char enabled[8];
};

static void read_limit(struct json_reader *in, bool is_time, int64_t *out, bool *is_bad)
{
    char text[64] = "";
    int64_t limit = 0;
    (void)json_read_text(in, text, sizeof(text));
    bool is_read = is_time ? duration_parse(text, strlen(text), &limit)
                           : number_parse_i64(text, strlen(text), &limit) && limit >= 0;
    if (is_read) {
        *out = limit;
    }
    *is_bad = *is_bad || !is_read;
}

static void read_lag(struct json_reader *in, void *target)
{
    struct monitor_limits *limits = target;
    read_limit(in, false, &limits->lag_critical, &limits->is_bad);
}

static void read_seen(struct json_reader *in, void *target)
{
    struct monitor_limits *limits = target;
    read_limit(in, true, &limits->seen_critical_ns, &limits->is_bad);
}

static void read_peers(struct json_reader *in, void *target)
{
    struct monitor_limits *limits = target;
    read_limit(in, false, &limits->peer_expect, &limits->is_bad);
}

static const struct json_field metadata_fields[] = {
    {"io.nats.monitor.lag-critical", JSON_AS_CALL(read_lag), JSON_IN(struct metadata, limits)},
    {"io.nats.monitor.seen-critical", JSON_AS_CALL(read_seen), JSON_IN(struct metadata, limits)},
    {"io.nats.monitor.peer-expect", JSON_AS_CALL(read_peers), JSON_IN(struct metadata, limits)},
    {"io.nats.monitor.enabled", JSON_AS_TEXT(struct metadata, enabled)},
    {0},
};

static void decode(struct json_span text, const struct json_field *fields,
                   struct monitor_limits *out)
{
    struct metadata given = {0};
    monitor_clear(&given.limits);
    (void)json_decode(text, fields, &given);
    *out = given.limits;
    if (given.enabled[0] != '\0' && strchr("0fF", given.enabled[0]) != NULL) {
        monitor_clear(out);
    }
}

void monitor_read_metadata(struct json_span metadata, struct monitor_limits *out)
{
    decode(metadata, metadata_fields, out);
}

void monitor_read_config(const char *raw, struct monitor_limits *out)
{
    static const struct json_field fields[] = {{"metadata", JSON_AS_OBJECT(metadata_fields)}, {0}};
    decode(json_span_text(raw), fields, out);
}
