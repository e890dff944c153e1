/*
 * lock_layout.c - find out whether the lock is one bucket, or a stream in each region.
 *
 * Facts: the subjects of the open bucket overlap those of the regions' streams, so the servers never have
 *        both. One STREAM.NAMES for those subjects therefore shows which it is.
 * See:   lock_impl.h; docs/develop/stored-formats.md "The lock"
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/small_json.h"
#include "lock_impl.h"

struct lock_key lock_key_of(const char *stream)
{
    struct lock_key key = {.stream = LOCK_STREAM, .subject = LOCK_SUBJECT};
    if (own_is_regional_lock(stream)) {
        text_copy(key.stream, sizeof(key.stream), stream);
        (void)own_name(key.subject, OWN_LOCK_SUBJECT, stream + strlen(OWN_LOCK_STREAM));
    }
    return key;
}

const char *lock_region_of(struct api *api, const char *stream)
{
    char name[OWN_NAME_BYTES];
    const struct own_regions regions = own_regions_configured(api);
    for (size_t i = 0; i < regions.count; i++) {
        if (strcmp(own_name(name, OWN_LOCK_STREAM, regions.names[i]), stream) == 0) {
            return regions.names[i];
        }
    }
    return NULL;
}

static enum lock_layout list_through(struct api *api, const char *region, struct lock_streams *out)
{
    char name[OWN_NAME_BYTES];
    API_REPLY(reply);
    const char *body = JSON_BODY(JSON_TEXT("subject", OWN_LOCK_SUBJECT "*"));
    const struct api_request request = {
        .region = region, .subject = JS_STREAM_NAMES, .body = body, .wait_ns = LOCK_WAIT_NS / 2};
    bool is_read = api_read(api, &request, &reply, NULL) == ST_OK && reply.outcome == OUTCOME_OK &&
                   json_has(json_span_buf(&reply.body), "total");
    bool has_bucket = false;
    out->count = 0;
    out->is_listed = is_read;
    for (struct json_list names = json_list(json_span_buf(&reply.body), "streams");
         is_read && json_list_string(&names) &&
         json_get_text(names.item, "", name, sizeof(name));) {
        if (!own_is_regional_lock(name)) {
            has_bucket = true;
        } else if (out->count < LOCK_STREAMS_MOST) {
            text_copy(out->names[out->count++], OWN_NAME_BYTES, name);
        }
    }
    if (!is_read) {
        return LAYOUT_UNKNOWN;
    }
    if (out->count > 0) {
        return LAYOUT_REGIONS;
    }
    return has_bucket ? LAYOUT_BUCKET : LAYOUT_NONE;
}

enum lock_layout lock_list(struct api *api, const char *region, struct lock_streams *out)
{
    const char *first = api_route_to(api, region);
    enum lock_layout layout = list_through(api, first, out);
    const char *second = layout == LAYOUT_UNKNOWN ? api_route_beside(api, first) : NULL;
    return second != NULL ? list_through(api, second, out) : layout;
}

bool lock_key_responds(struct api *api, const struct lock_key *key, const char *region)
{
    API_REPLY(reply);
    return lock_get(api, key, region, LOCK_PROMPT_NS, &reply, NULL) == ST_OK &&
           (reply.outcome == OUTCOME_OK || reply.status == LOCK_NO_KEY);
}

/* Without a meta leader, every configured region may have one. False if none responds. */
static bool guess_streams(struct api *api, struct lock_streams *out)
{
    const struct own_regions regions = own_regions_configured(api);
    bool has_any = false;
    for (out->count = 0; out->count < regions.count; out->count++) {
        const char *region = regions.names[out->count];
        const struct lock_key key =
            lock_key_of(own_name(out->names[out->count], OWN_LOCK_STREAM, region));
        has_any = has_any || lock_key_responds(api, &key, region);
    }
    return has_any;
}

enum lock_layout lock_find(struct api *api, const char *region, const char *run,
                           struct lock_view *bucket, struct lock_streams *out)
{
    const struct lock_key key = lock_key_of(LOCK_STREAM);
    if (lock_read_key(api, &key, region, run, bucket, NULL) != ST_OK) {
        *bucket = (struct lock_view){.state = LOCK_SILENT, .age_ns = -1};
    }
    out->count = 0;
    if (bucket->revision > 0 && !bucket->is_regional) {
        return LAYOUT_BUCKET;
    }
    enum lock_layout layout = lock_list(api, region, out);
    if (layout != LAYOUT_UNKNOWN) {
        return layout;
    }
    return guess_streams(api, out) || bucket->is_regional ? LAYOUT_REGIONS : LAYOUT_BUCKET;
}

void lock_remember(struct api *api, const struct lock_streams *streams)
{
    LOCK_SCOPE(&api->pool->mutex);
    api->pool->locks = *streams;
    api->pool->locks_until_ns = clock_boot_ns() + 2 * LOCK_BEAT_NS;
}

void lock_recall(struct api *api, struct lock_streams *out)
{
    out->count = 0;
    if (api == NULL) {
        return;
    }
    LOCK_SCOPE(&api->pool->mutex);
    *out = api->pool->locks;
    out->count = clock_boot_ns() < api->pool->locks_until_ns ? out->count : 0;
}
