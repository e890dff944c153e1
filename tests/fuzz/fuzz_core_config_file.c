/*
 * fuzz_core_config_file.c - any bytes as a --stream-config file: refused with a reason, or a config that
 * is one clean line and parses to itself.
 */
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/core/plan/plan_origin.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void begin(struct plan_config_parts *parts)
{
    strbuf_init(&parts->stream, alloc_heap());
    strbuf_init(&parts->raw, alloc_heap());
    strbuf_init(&parts->cluster, alloc_heap());
    strbuf_init(&parts->servers, alloc_heap());
}

static void end(struct plan_config_parts *parts)
{
    strbuf_destroy(&parts->stream);
    strbuf_destroy(&parts->raw);
    strbuf_destroy(&parts->cluster);
    strbuf_destroy(&parts->servers);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct plan_config_parts parts, again;
    struct strbuf info;
    struct err err = {0};
    begin(&parts);
    begin(&again);
    strbuf_init(&info, alloc_heap());
    if (plan_parse_config_file((const char *)data, size, &parts, &err) == ST_OK) {
        FS_ASSERT(parts.stream.length > 0 && text_is_clean(parts.raw.text, parts.raw.length));
        strbuf_printf(&info, "{\"config\":%s}", parts.raw.text);
        FS_ASSERT(plan_parse_config_file(info.text, info.length, &again, &err) == ST_OK);
        FS_ASSERT(strcmp(parts.raw.text, again.raw.text) == 0);
    } else {
        FS_ASSERT(err.text[0] != '\0');
    }
    strbuf_destroy(&info);
    end(&again);
    end(&parts);
    return 0;
}
