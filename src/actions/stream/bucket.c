/*
 * bucket.c - buckets by their subjects; others by how few messages they keep of one.
 *
 * See: bucket.h; docs/RECONCILE.md
 */
#include "bucket.h"

#include <stdint.h>
#include <string.h>

#include "farshore/core/edit.h"
#include "farshore/core/json.h"

#define HISTORY_MOST 64 /* of a key: clients make no bucket with more */

static bool begins_with(const char *config, size_t length, const char *subjects)
{
    const char *value = NULL;
    size_t bytes = 0;
    return edit_find(config, length, "subjects", &value, &bytes) && bytes > strlen(subjects) &&
           memcmp(value, subjects, strlen(subjects)) == 0;
}

bool config_is_objects(const char *config, size_t length)
{
    return begins_with(config, length, "[\"$O.");
}

bool config_is_bucket(const char *config, size_t length)
{
    uint64_t most = json_member_u64(config, length, "max_msgs_per_subject");
    return begins_with(config, length, "[\"$KV.") || config_is_objects(config, length) ||
           (most > 0 && most <= HISTORY_MOST);
}
