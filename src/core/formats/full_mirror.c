/*
 * full_mirror.c - see include/farshore/core/formats/full_mirror.h.
 */
#include "farshore/core/formats/full_mirror.h"

#include "farshore/core/util/wide.h"

bool full_mirror_has_refused(const struct stream_config *config, const struct stream_state *mirror,
                             const struct stream_state *origin)
{
    uint64_t next_bytes = wide_mul_div(origin->bytes, 1, origin->messages, 0);
    return config->num_replicas <= 1 && origin->messages > 0 &&
           mirror->last_seq < origin->last_seq &&
           stream_config_refuses(config, mirror->messages + 1, mirror->bytes + next_bytes);
}
