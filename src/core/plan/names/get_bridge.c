/*
 * get_bridge.c - decide from the copy's STREAM.INFO whether direct gets may be repeated.
 *
 * See:   include/farshore/core/plan/get_bridge.h; tests/unit/core/plan/names/test_get_bridge.c
 */
#include "farshore/core/plan/get_bridge.h"

#include "farshore/base/duration.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/stream_info.h"

#define LOOK_NS (250 * NS_PER_MS)
#define LAG_MOST 100
#define SILENT_NS (1500 * NS_PER_MS) /* an idle stream sends its mirror a heartbeat each second */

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
    const struct stream_info copy = stream_info_of(info);
    if (!copy.has_config && json_u64(info, "error.err_code") != JS_ERR_NO_STREAM) {
        return;
    }
    bool is_silent = copy.mirror.active_ns < 0 || copy.mirror.active_ns > SILENT_NS;
    bridge->waits_until_ns = 0;
    bridge->is_behind = is_silent || copy.mirror.lag > LAG_MOST || copy.state.messages == 0;
    bridge->may_answer = copy.config.mirror_direct &&
                         (bridge->may_answer || !bridge->is_behind || copy.config.num_replicas > 1);
}

bool get_bridge_is_open(const struct get_bridge *bridge, int64_t now_ns)
{
    return now_ns >= bridge->waits_until_ns && !(bridge->may_answer && bridge->is_behind);
}
