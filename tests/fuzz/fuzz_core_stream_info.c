/*
 * fuzz_core_stream_info.c - any text as a STREAM.INFO, and as a stream's config.
 *
 * Rules: each span is one value inside the input, and a config reads the same alone as in its info.
 */
#include <stdint.h>

#include "farshore/base/array.h"
#include "farshore/base/assert.h"
#include "farshore/core/formats/stream_info.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_span(struct json_span input, struct json_span span)
{
    FS_ASSERT(span.length == 0 ||
              (span.text >= input.text && span.text + span.length <= input.text + input.length &&
               json_is_valid(span)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_span input = json_span((const char *)data, size);
    const struct stream_info info = stream_info_of(input);
    const struct stream_config config = stream_config_of(info.config.raw);
    const struct stream_config bare = stream_config_of(input);
    const struct json_span spans[] = {info.config.raw, info.raw_state,     info.cluster.raw,
                                      info.mirror.raw, config.mirror.raw,  config.placement.raw,
                                      bare.mirror.raw, bare.placement.raw, bare.subjects};
    for (size_t i = 0; i < ARRAY_COUNT(spans); i++) {
        check_span(input, spans[i]);
    }
    FS_ASSERT(config.retention == info.config.retention && config.is_open == info.config.is_open &&
              config.max_bytes == info.config.max_bytes);
    (void)stream_config_api_level(&config);
    for (struct stream_peers peer = stream_peers_of(info.cluster.replicas);
         stream_peers_next(&peer);) {
        check_span(input, peer.name);
    }
    return 0;
}
