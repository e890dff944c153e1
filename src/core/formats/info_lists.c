/*
 * info_lists.c - see include/farshore/core/formats/info_lists.h.
 *
 * See:   tests/unit/core/formats/test_info_lists.c
 */
#include "farshore/core/formats/info_lists.h"

constexpr size_t DEFAULT_PAYLOAD_BYTES = (size_t)1 << 20;
/* For the stream's config, the advisory's own fields, and what the list gains until the request arrives. */
constexpr size_t RESERVE_PART = 16;
constexpr size_t RESERVE_LEAST_BYTES = 4096;

bool info_list_fits(uint64_t count, size_t each_bytes, size_t max_payload)
{
    bool is_lowered = max_payload > 0 && max_payload < DEFAULT_PAYLOAD_BYTES;
    size_t most = is_lowered ? max_payload : DEFAULT_PAYLOAD_BYTES;
    size_t reserve = RESERVE_LEAST_BYTES + most / RESERVE_PART;
    size_t space = most > reserve ? most - reserve : 0;
    return each_bytes == 0 || count <= space / each_bytes;
}

bool info_gaps_fit(uint64_t gaps, uint64_t last_seq, size_t max_payload)
{
    size_t digits = 1;
    for (; last_seq >= 10; last_seq /= 10) {
        digits++;
    }
    return info_list_fits(gaps, digits + 1, max_payload);
}
