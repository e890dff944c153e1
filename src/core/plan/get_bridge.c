/*
 * get_bridge.c - decide from the copy's STREAM.INFO whether direct gets may be repeated.
 *
 * See:   include/farshore/core/get_bridge.h; tests/unit/core/consumer/test_get_bridge.c
 */
#include "farshore/core/get_bridge.h"

#include "farshore/base/duration.h"

#define LOOK_NS (250 * NS_PER_MS)
#define LAG_MOST 100
#define SILENT_NS (1500 * NS_PER_MS) /* an idle stream sends its mirror a heartbeat each second */
#define NO_STREAM 10059

bool get_bridge_asks(struct get_bridge *bridge, int64_t now_ns)
{
    if (now_ns - bridge->asked_ns < LOOK_NS) {
        return false;
    }
    bridge->asked_ns = now_ns;
    return true;
}

void get_bridge_take_info(struct get_bridge *bridge, struct json_span info)
{
    int64_t silent_ns = -1;
    if (!json_has(info, "config") && json_u64(info, "error.err_code") != NO_STREAM) {
        return;
    }
    (void)json_get_i64(info, "mirror.active", &silent_ns);
    bridge->waits_until_ns = 0;
    bridge->is_behind = silent_ns < 0 || silent_ns > SILENT_NS ||
                        json_u64(info, "mirror.lag") > LAG_MOST ||
                        json_u64(info, "state.messages") == 0;
    bridge->may_answer =
        json_is_true(info, "config.mirror_direct") &&
        (bridge->may_answer || !bridge->is_behind || json_u64(info, "config.num_replicas") > 1);
}

bool get_bridge_is_open(const struct get_bridge *bridge, int64_t now_ns)
{
    return now_ns >= bridge->waits_until_ns && !(bridge->may_answer && bridge->is_behind);
}
