/*
 * return_shown.c - check whether a restarted server knows which of its streams were failed over.
 *
 * Rules: a stream with fewer replicas than the region has servers may be on other servers, so it
 *        counts only if this server lists it.
 * See:   include/farshore/core/advice/return_shown.h; tests/unit/core/advice/test_return_shown.c
 */
#include "farshore/core/advice/return_shown.h"

#include <string.h>

#include "core/util/versions.h"
#include "farshore/core/formats/listed.h"

struct scan {
    struct return_stream *streams;
    size_t count;
};

static void mark_listed(void *context, const struct listed_config *row)
{
    const struct scan *scan = context;
    for (size_t i = 0; i < scan->count; i++) {
        struct return_stream *stream = &scan->streams[i];
        /* An account that shares its name with another one is shown by its key. */
        if (listed_is_stream(row, NULL, stream->account, stream->stream) ||
            listed_is_stream(row, stream->account, NULL, stream->stream)) {
            stream->is_listed = true;
            stream->is_fenced = config_is_fenced(row->config, row->length);
        }
    }
}

void return_read_shown(const char *jsz, size_t length, struct return_stream *streams, size_t count,
                       uint32_t servers, struct return_shown *out)
{
    struct scan scan = {.streams = streams, .count = count};
    *out = (struct return_shown){0};
    for (size_t i = 0; i < count; i++) {
        streams[i].is_listed = streams[i].is_fenced = false;
    }
    listed_configs(jsz, length, mark_listed, &scan);
    for (size_t i = 0; i < count; i++) {
        if (streams[i].is_fenced && !streams[i].is_deleted) {
            out->fenced++;
        } else if (streams[i].is_listed) {
            out->example = i;
            out->open++;
        } else if (streams[i].replicas >= servers && !streams[i].is_deleted) {
            out->example = out->open == 0 ? i : out->example;
            out->missing++;
        }
    }
}

bool return_is_shown(const struct return_shown *shown)
{
    return shown->open == 0 && shown->missing == 0;
}

const char *return_health_path(const char *version)
{
    static const struct version first = {2, 11, 0};
    struct version own;
    bool is_old = version_parse(version, &own) && version_compare(&own, &first) < 0;
    return is_old ? "/healthz?js-server-only=true" : "/healthz?js-meta-only=true";
}
