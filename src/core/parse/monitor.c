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

static void read_limit(const char *text, bool is_time, int64_t *out, bool *is_bad)
{
    int64_t value = 0;
    bool is_read = is_time ? duration_parse(text, strlen(text), &value)
                           : number_parse_i64(text, strlen(text), &value) && value >= 0;
    if (is_read) {
        *out = value;
    }
    *is_bad = *is_bad || !is_read;
}

void monitor_read_metadata(struct json_reader *in, struct monitor_limits *out)
{
    bool is_enabled = true;
    monitor_clear(out);
    if (!json_enter_object(in)) {
        return;
    }
    while (json_key(in)) {
        char text[64] = "";
        bool is_lag = json_key_is(in, "io.nats.monitor.lag-critical");
        bool is_seen = json_key_is(in, "io.nats.monitor.seen-critical");
        bool is_peers = json_key_is(in, "io.nats.monitor.peer-expect");
        bool is_switch = json_key_is(in, "io.nats.monitor.enabled");
        if (!is_lag && !is_seen && !is_peers && !is_switch) {
            json_skip(in);
            continue;
        }
        json_read_text(in, text, sizeof(text));
        if (is_lag) {
            read_limit(text, false, &out->lag_critical, &out->is_bad);
        } else if (is_seen) {
            read_limit(text, true, &out->seen_critical_ns, &out->is_bad);
        } else if (is_peers) {
            read_limit(text, false, &out->peer_expect, &out->is_bad);
        } else {
            is_enabled = strchr("0fF", text[0]) == NULL || text[0] == '\0';
        }
    }
    if (!is_enabled) {
        monitor_clear(out);
    }
}

void monitor_read_config(const char *raw, struct monitor_limits *out)
{
    struct json_reader in;
    monitor_clear(out);
    if (raw == NULL) {
        return;
    }
    json_begin(&in, raw, strlen(raw));
    if (!json_enter_object(&in)) {
        return;
    }
    while (json_key(&in)) {
        if (json_key_is(&in, "metadata")) {
            monitor_read_metadata(&in, out);
        } else {
            json_skip(&in);
        }
    }
}
