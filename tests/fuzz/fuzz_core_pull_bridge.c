/*
 * fuzz_core_pull_bridge.c - any bytes as a client's pull request and as a consumer's or stream's info.
 *
 * Rules: a repeated request is valid JSON, and ends soon.
 */
#include <stdint.h>
#include <stdlib.h>

#include "farshore/base/assert.h"
#include "farshore/core/plan/get_bridge.h"
#include "farshore/core/plan/pull_bridge.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_span all = json_span((const char *)data, size);
    struct pull_bridge *bridge = calloc(1, sizeof(*bridge));
    struct bridged_pull pull;
    struct strbuf body;
    char inbox[PULL_INBOX_BYTES];
    size_t fillers = 0;
    FS_ASSERT(bridge != NULL);
    bridge->stage = BRIDGE_SERVING;
    strbuf_init(&body, alloc_heap());
    if (bridged_pull_parse("_INBOX.a", all, NS_PER_S, &pull)) {
        pull_bridge_add(bridge, &pull);
    }
    pull_bridge_take_info(bridge, BRIDGE_INTERIM, all, NS_PER_S);
    pull_bridge_take_info(bridge, BRIDGE_COPY, all, NS_PER_S);
    if (pull_bridge_next(bridge, NS_PER_S, 20 * NS_PER_MS, inbox, &body)) {
        FS_ASSERT(json_is_valid(json_span_buf(&body)));
        FS_ASSERT(json_u64(json_span_buf(&body), "expires") <= (uint64_t)BRIDGE_EXPIRES_NS);
    }
    while (pull_bridge_fills(bridge)) {
        FS_ASSERT(++fillers <= BRIDGE_WAITING_MOST);
    }
    get_bridge_take_info(&(struct get_bridge){0}, all);
    strbuf_destroy(&body);
    free(bridge);
    return 0;
}
