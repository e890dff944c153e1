/*
 * bucket.c - recognise a bucket by its subjects, or by a small per-subject limit.
 *
 * See:   bucket.h; docs/guide/reconcile.md "Reconcile"
 */
#include "bucket.h"

#include <stdint.h>
#include <string.h>

#include "farshore/core/util/json_decode.h"

#define HISTORY_MOST 64 /* the largest KV history that clients allow */

static bool begins_with(const char *config, size_t length, const char *subjects)
{
    struct json_span list = json_get(json_span(config, length), "subjects");
    return list.length > strlen(subjects) && memcmp(list.text, subjects, strlen(subjects)) == 0;
}

bool config_is_objects(const char *config, size_t length)
{
    return begins_with(config, length, "[\"$O.");
}

bool config_is_bucket(const char *config, size_t length)
{
    uint64_t most = json_u64(json_span(config, length), "max_msgs_per_subject");
    return begins_with(config, length, "[\"$KV.") || config_is_objects(config, length) ||
           (most > 0 && most <= HISTORY_MOST);
}
