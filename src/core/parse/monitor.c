/*
 * monitor.c - the limits that operators gave a stream for the nats CLI's checks.
 *
 * See: docs/CHECK.md "Checks"; tests/unit/core/parse/test_monitor.c
 */
#include "farshore/core/monitor.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"

void monitor_clear(struct monitor_limits *limits)
{
    *limits = (struct monitor_limits){
        .lag_critical = -1, .seen_critical_ns = -1, .peer_expect = -1, .is_bad = false};
}

static void read_limit(struct json_span value, bool is_time, int64_t *out, bool *is_bad)
{
    char text[64] = "";
    int64_t limit = 0;
    if (value.length == 0) {
        return;
    }
    (void)json_get_text(value, "", text, sizeof(text));
    bool is_read = is_time ? duration_parse(text, strlen(text), &limit)
                           : number_parse_i64(text, strlen(text), &limit) && limit >= 0;
    if (is_read) {
        *out = limit;
    }
    *is_bad = *is_bad || !is_read;
}

struct metadata {
    struct json_span lag, seen, peers;
    char enabled[8];
};

void monitor_read_metadata(struct json_span metadata, struct monitor_limits *out)
{
    static const struct json_field fields[] = {
        {"io.nats.monitor.lag-critical", JSON_AS_SPAN(struct metadata, lag)},
        {"io.nats.monitor.seen-critical", JSON_AS_SPAN(struct metadata, seen)},
        {"io.nats.monitor.peer-expect", JSON_AS_SPAN(struct metadata, peers)},
        {"io.nats.monitor.enabled", JSON_AS_TEXT(struct metadata, enabled)},
        {0},
    };
    struct metadata given = {0};
    monitor_clear(out);
    (void)json_decode(metadata, fields, &given);
    if (given.enabled[0] != '\0' && strchr("0fF", given.enabled[0]) != NULL) {
        return;
    }
    read_limit(given.lag, false, &out->lag_critical, &out->is_bad);
    read_limit(given.seen, true, &out->seen_critical_ns, &out->is_bad);
    read_limit(given.peers, false, &out->peer_expect, &out->is_bad);
}

void monitor_read_config(const char *raw, struct monitor_limits *out)
{
    monitor_read_metadata(json_get(json_span_text(raw), "metadata"), out);
}
