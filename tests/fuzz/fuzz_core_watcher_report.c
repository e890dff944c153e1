/*
 * fuzz_core_watcher_report.c - a watcher's reply, which any user of the system account can forge.
 */
#include <string.h>

#include "farshore/base/alloc.h"
#include "farshore/base/assert.h"
#include "farshore/core/formats/watcher_report.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct watcher_report report, again;
    struct strbuf text;
    if (!watcher_report_parse(json_span((const char *)data, size), &report)) {
        FS_ASSERT(report.server[0] == '\0');
        return 0;
    }
    const char *const texts[] = {report.server,        report.region,         report.store_problem,
                                 report.login_problem, report.server_problem, report.lock_account,
                                 report.disk.streams};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        FS_ASSERT(strpbrk(texts[i], "\033\n") == NULL);
    }
    strbuf_init(&text, alloc_heap());
    watcher_report_put(&report, &text);
    FS_ASSERT(watcher_report_parse(json_span_buf(&text), &again));
    FS_ASSERT(again.self_fence_ns == report.self_fence_ns && again.streams == report.streams);
    FS_ASSERT(again.disk.is_known == report.disk.is_known);
    strbuf_destroy(&text);
    return 0;
}
