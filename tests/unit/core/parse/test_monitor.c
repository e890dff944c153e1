/*
 * test_monitor.c - the limits in a stream's metadata, as the nats CLI writes them.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/monitor.h"

struct row {
    const char *raw;
    struct monitor_limits want;
};

static const struct row rows[] = {
    {NULL, {-1, -1, -1, false}},
    {"", {-1, -1, -1, false}},
    {"{\"name\":\"A\"}", {-1, -1, -1, false}},
    {"{\"metadata\":null}", {-1, -1, -1, false}},
    {"{\"metadata\":{\"owner\":\"ana\"}}", {-1, -1, -1, false}},
    {"{\"metadata\":{\"io.nats.monitor.lag-critical\":\"500\"}}", {500, -1, -1, false}},
    {"{\"metadata\":{\"io.nats.monitor.seen-critical\":\"5m\","
     "\"io.nats.monitor.peer-expect\":\"3\"}}",
     {-1, 5 * NS_PER_MINUTE, 3, false}},
    {"{\"metadata\":{\"io.nats.monitor.lag-critical\":\"many\"}}", {-1, -1, -1, true}},
    {"{\"metadata\":{\"io.nats.monitor.lag-critical\":\"-1\"}}", {-1, -1, -1, true}},
    {"{\"metadata\":{\"io.nats.monitor.lag-critical\":500}}", {-1, -1, -1, true}},
    {"{\"metadata\":{\"io.nats.monitor.enabled\":\"false\","
     "\"io.nats.monitor.lag-critical\":\"500\"}}",
     {-1, -1, -1, false}},
    {"{\"metadata\":{\"io.nats.monitor.lag-critical\":\"500\","
     "\"io.nats.monitor.enabled\":\"true\"}}",
     {500, -1, -1, false}},
    {"{\"metadata\":{\"io.nats.monitor.lag-critical\":\"50", {-1, -1, -1, true}}, /* cut off */
};

static void limits_are_read_as_the_cli_writes_them(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct monitor_limits limits;
        monitor_read_config(rows[i].raw, &limits);
        if (limits.lag_critical != rows[i].want.lag_critical ||
            limits.seen_critical_ns != rows[i].want.seen_critical_ns ||
            limits.peer_expect != rows[i].want.peer_expect ||
            limits.is_bad != rows[i].want.is_bad) {
            fail_msg("row %zu: %s", i, rows[i].raw);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(limits_are_read_as_the_cli_writes_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
