/*
 * lock_read.c - who holds the lock, by one direct get: any replica answers, without a meta leader.
 *
 * See:   include/farshore/actions/lock.h
 */
#include <stdio.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/actions/lock.h"
#include "farshore/actions/own_regions.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "lock_impl.h"

void lock_decode(struct lock_view *out, const char *text, size_t length, const char *run)
{
    struct lock_value value;
    lock_value_read(text, length, &value);
    out->is_held = value.is_held;
    memcpy(out->operator_, value.operator_, sizeof(out->operator_));
    memcpy(out->host, value.host, sizeof(out->host));
    memcpy(out->run, value.run, sizeof(out->run));
    memcpy(out->holding, value.holding, sizeof(out->holding));
    out->epoch = value.epoch;
    out->mark = value.mark;
    out->is_regional = value.is_regional;
    if (value.at_ns != 0) {
        out->age_ns = clock_wall_ns() - value.at_ns;
        out->age_ns = out->age_ns < 0 ? 0 : out->age_ns;
    }
    out->epoch = out->epoch == 0 ? out->revision : out->epoch;
    if (!out->is_held) {
        out->state = LOCK_FREE;
    } else if (run != NULL && strcmp(out->run, run) == 0) {
        out->state = LOCK_OURS;
    } else {
        out->state = out->age_ns > LOCK_SILENCE_NS ? LOCK_FREE : LOCK_OTHERS;
    }
}

/* Query the meta leader whether the bucket exists. A direct get cannot show that: "no responders"
 * also comes from a server that has just started and has no peers yet, and 2.9 does not reply at
 * all. */
static bool is_missing(struct api *api, const char *region)
{
    API_REPLY(reply);
    const struct api_request request = {
        .region = region, .subject = JS_STREAM_INFO LOCK_STREAM, .wait_ns = LOCK_WAIT_NS / 2};
    return api_read(api, &request, &reply, NULL) == ST_OK && reply.code == JS_ERR_NO_STREAM;
}

/* Of several regions' locks, the one with the highest rank decides. */
static int rank(const struct lock_view *view)
{
    static const enum lock_state order[] = {LOCK_FREE, LOCK_MISSING, LOCK_OURS, LOCK_OTHERS};
    for (int i = 0; i < 4; i++) {
        if (view->state == order[i]) {
            return i + 1;
        }
    }
    return 0;
}

static bool is_among(const struct own_regions *regions, const char *name)
{
    for (size_t i = 0; i < regions->count; i++) {
        if (text_equal(regions->names[i], name)) {
            return true;
        }
    }
    return false;
}

static enum fs_status read_domains(struct api *api, const char *run, struct lock_view *out,
                                   struct err *err)
{
    const struct own_regions all = own_regions_all(api, NULL);
    const struct own_regions responding = own_regions_responding(api, NULL);
    struct lock_mark marks[OWN_REGIONS_MOST];
    char silent[ERR_TEXT_BYTES] = "", names[ERR_TEXT_BYTES] = "";
    enum fs_status status = ST_OK;
    *out = (struct lock_view){.state = LOCK_SILENT, .age_ns = -1};
    for (size_t i = 0; i < all.count && status == ST_OK; i++) {
        const char *name = all.names[i];
        struct lock_view view = {.state = LOCK_SILENT};
        if (is_among(&responding, name)) {
            const struct lock_key key = lock_key_of(LOCK_STREAM);
            status = lock_read_key(api, &key, name, run, &view, err);
        }
        marks[i] = view.mark;
        if (view.state == LOCK_SILENT) {
            size_t length = strlen(silent), used = strlen(names);
            if (name != NULL) {
                (void)snprintf(names + used, sizeof(names) - used, "%.64s ", name);
            }
            (void)snprintf(silent + length, sizeof(silent) - length,
                           "%sthe lock in %.64s does not respond%s%.150s", length > 0 ? "; " : "",
                           name != NULL ? name : "each region", view.why[0] != '\0' ? ": " : "",
                           view.why);
        } else if (rank(&view) > rank(out)) {
            *out = view;
            text_copy(out->region, sizeof(out->region), name);
        }
    }
    if (all.count == 1 && silent[0] == '\0') {
        text_copy(silent, sizeof(silent), "the other region has no nats.operator.app login");
    }
    out->is_across_domains = true;
    text_copy(out->silent_regions, sizeof(out->silent_regions), names);
    TRY(status);
    if (out->state != LOCK_MISSING) {
        char split[LOCK_SPLIT_BYTES];
        bool is_split = lock_marks_split(marks, all.names, all.count, split);
        text_copy(out->why, sizeof(out->why), is_split ? split : silent);
        if (is_split || silent[0] == '\0') {
            out->region[0] = '\0';
        }
    }
    return ST_OK;
}

/* A holder has the key of every stream, so the first that responds is enough. That of `region` is tried first. */
static bool read_streams(struct api *api, const struct lock_streams *streams, const char *region,
                         const char *run, struct lock_view *out)
{
    for (size_t turn = 0; turn < 2 * streams->count; turn++) {
        const char *stream = streams->names[turn < streams->count ? turn : turn - streams->count];
        const char *own = lock_region_of(api, stream);
        const struct lock_key key = lock_key_of(stream);
        if (text_equal(own, region) == (turn < streams->count) &&
            lock_read_key(api, &key, own, run, out, NULL) == ST_OK && out->state != LOCK_SILENT) {
            out->is_regional = true;
            return true;
        }
    }
    return false;
}

static void read_super_cluster(struct api *api, const char *region, const char *run,
                               struct lock_view *out)
{
    struct lock_streams streams;
    lock_recall(api, &streams);
    if (read_streams(api, &streams, region, run, out)) {
        return;
    }
    enum lock_layout layout = lock_find(api, region, run, out, &streams);
    bool is_bucket_silent = out->state == LOCK_SILENT || out->state == LOCK_MISSING;
    if (layout == LAYOUT_REGIONS) {
        (void)read_streams(api, &streams, region, run, out);
    } else if (layout == LAYOUT_NONE && out->state != LOCK_MISSING) {
        *out = (struct lock_view){.state = LOCK_MISSING, .age_ns = -1, .why = LOCK_NO_STREAMS};
    } else {
        out->is_regional = false;
        return;
    }
    out->is_regional = true;
    out->is_bucket_silent = is_bucket_silent;
}

void lock_read_ahead(struct api *api, const char *region)
{
    struct lock_streams streams = {0};
    struct lock_view bucket;
    if (!own_regions_are_many(api) &&
        lock_find(api, region, NULL, &bucket, &streams) == LAYOUT_REGIONS && streams.is_listed &&
        bucket.revision > 0) {
        lock_remember(api, &streams);
    }
}

enum fs_status lock_read(struct api *api, const char *region, const char *run,
                         struct lock_view *out, struct err *err)
{
    if (own_regions_are_many(api)) {
        return read_domains(api, run, out, err);
    }
    read_super_cluster(api, region, run, out);
    return ST_OK;
}

enum fs_status lock_get(struct api *api, const struct lock_key *key, const char *region,
                        int64_t wait_ns, struct api_reply *reply, struct err *err)
{
    const char *get = JS_SUBJECT(JS_DIRECT_GET, key->stream, key->subject);
    const struct api_request request = {
        .region = api_route_to(api, region), .subject = get, .is_shared = true, .wait_ns = wait_ns};
    return api_read(api, &request, reply, err);
}

enum fs_status lock_read_key(struct api *api, const struct lock_key *key, const char *region,
                             const char *run, struct lock_view *out, struct err *err)
{
    API_REPLY(reply);
    region = api_route_to(api, region);
    int64_t begin_ns = clock_mono_ns();
    *out = (struct lock_view){.state = LOCK_SILENT, .age_ns = -1};
    enum fs_status status = lock_get(api, key, region, LOCK_WAIT_NS, &reply, err);
    if (status == ST_OK && reply.outcome == OUTCOME_OK) {
        out->revision = reply.stored_seq;
        lock_decode(out, reply.body.text, reply.body.length, run);
    } else if (reply.status == LOCK_NO_KEY) { /* the bucket exists, but the key was never written */
        out->state = LOCK_FREE;
    } else {
        bool is_gone =
            (reply.status == NATS_STATUS_NO_RESPONDERS || reply.outcome == OUTCOME_UNKNOWN) &&
            !own_is_regional_lock(key->stream) && is_missing(api, region);
        out->state = is_gone ? LOCK_MISSING : LOCK_SILENT;
        text_copy(out->why, sizeof(out->why), reply.text);
        if (!is_gone && clock_mono_ns() - begin_ns >= LOCK_PROMPT_NS) {
            own_region_note(api, region, true);
        }
    }
    return status;
}
