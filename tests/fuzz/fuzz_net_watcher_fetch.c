/*
 * fuzz_net_watcher_fetch.c - any bytes as a request to a watcher, a mirror's config, and a chunk.
 */
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/core/formats/watcher_fetch.h"
#include "farshore/net/sealing.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct sealing_keys keys = {{1}, {2}};
    struct watcher_fetch fetch;
    struct strbuf chunk, plain;
    strbuf_init(&chunk, alloc_heap());
    strbuf_init(&plain, alloc_heap());
    strbuf_put_bytes(&chunk, size > 0 ? (const char *)data : "", size);
    if (watcher_fetch_parse(json_span_buf(&chunk), &fetch)) {
        FS_ASSERT(strchr(fetch.stamp, '/') == NULL && strcmp(fetch.stream, "..") != 0);
    }
    struct watcher_folder folder;
    if (watcher_folder_parse(json_span_buf(&chunk), &folder)) {
        FS_ASSERT(strchr(folder.stream, '/') == NULL && folder.stamp[0] != '.');
    }
    (void)watcher_key_is_granted(json_span_buf(&chunk), "ORDERS", fetch.key);
    FS_ASSERT(!sealing_open(&(struct sealing){0}, &keys, "label", &chunk, &plain));
    strbuf_destroy(&plain);
    strbuf_destroy(&chunk);
    return 0;
}
