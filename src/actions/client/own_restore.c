/*
 * own_restore.c - create farshore's own streams again, from the copies in the region that is left.
 *
 * How:   the copy stops sourcing, the lost stream is deleted, and a new one sources the copy. That one gets
 *        its subjects once it is complete, and then all copies are deleted, because its sequences may differ.
 * Rules: a state bucket or journal stream is deleted only if this region has its copy.
 * See:   include/farshore/actions/own_spread.h; tests/integration/keep_names/either_region.py
 */
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/actions/own_spread.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/wide.h"
#include "lock_impl.h"
#include "own_impl.h"

#define DELETE_REPLY_NS (250 * NS_PER_MS)

struct restore {
    const struct own_streams_options *region;
    const struct permit *permit;
    struct lock *lock;
    enum own_stream which;
    const char *stream;
    char copy[OWN_NAME_BYTES];
    struct strbuf info, copy_info;
};

static bool has_sources(const struct strbuf *info)
{
    return stream_info_of(json_span_buf(info)).config.has_sources;
}

/* A replica answers a direct get without a leader. */
static bool has_replica(const struct restore *restore)
{
    static const char *const keys[OWN_STREAM_COUNT] = {[OWN_LOCK] = LOCK_SUBJECT,
                                                       [OWN_STATE] = "$KV.FARSHORE_STATE.run",
                                                       [OWN_JOURNAL] = "farshore.journal.none"};
    struct lock_key key;
    text_copy(key.stream, sizeof(key.stream), restore->stream);
    text_copy(key.subject, sizeof(key.subject), keys[restore->which]);
    return lock_key_responds(restore->region->api, &key, restore->region->region);
}

/* OWN_EXISTS only with a leader, and then with restore->info. OWN_UNKNOWN: it has none. */
static enum own_stream_state read_stream(struct restore *restore)
{
    struct own_stream_report report;
    struct wait wait = wait_begin(WAIT_OWN_LEADER);
    while (!own_read(restore->region, restore->stream, &report, &restore->info)) {
        if (report.state == OWN_MISSING) {
            return OWN_MISSING;
        }
        if (wait_is_over(&wait) || !has_replica(restore)) {
            return OWN_UNKNOWN;
        }
        (void)wait_pause(&wait);
    }
    return OWN_EXISTS;
}

/* A request about a dead stream commits without a reply. */
static enum fs_status delete_stream(const struct restore *restore, const char *stream,
                                    struct err *err)
{
    API_REPLY(reply);
    struct own_stream_report report = {0};
    struct api *api = restore->region->api;
    const struct api_request request = {.region = api_route_to(api, restore->region->region),
                                        .subject = JS_SUBJECT(JS_STREAM_DELETE, stream),
                                        .wait_ns = DELETE_REPLY_NS};
    TRY(permit_check(restore->permit, err));
    TRY(lock_check(restore->lock, err));
    TRY(api_send(api, &request, &reply, err));
    struct wait wait = wait_begin(WAIT_OWN_DELETED);
    bool is_confirmed = reply.outcome == OUTCOME_OK || reply.code == JS_ERR_NO_STREAM;
    while (!is_confirmed &&
           (own_read(restore->region, stream, &report, NULL) || report.state != OWN_MISSING)) {
        if (reply.is_unsent || !wait_retry(&wait)) {
            return err_set(err, ST_TIMEOUT, "cannot confirm that %.100s is deleted: %.300s", stream,
                           reply.text);
        }
    }
    return ST_OK;
}

static enum fs_status restore_bucket(const struct restore *restore, enum own_stream_state state,
                                     struct err *err)
{
    struct own_streams_options like;
    struct own_stream_report report;
    TEXT_BUF(metadata);
    enum fs_status status = own_read_deployment(restore->region, &metadata, &like)
                                ? ST_OK
                                : err_set(err, ST_TIMEOUT, "cannot read the lock's streams");
    if (status == ST_OK && state != OWN_MISSING) {
        status = delete_stream(restore, restore->stream, err);
    }
    const struct own_variant closed = own_closed_bucket(metadata.text);
    TRY(status);
    return own_create(&like, restore->permit, &closed, &report, err);
}

static enum fs_status recreate(struct restore *restore, enum own_stream_state state,
                               struct err *err)
{
    const struct stream_info copy = stream_info_of(json_span_buf(&restore->copy_info));
    struct own_streams_options like = *restore->region;
    struct own_stream_report report;
    struct own_source_texts texts;
    enum fs_status status = ST_OK;
    if (copy.config.has_sources) { /* the servers refuse a cycle */
        status = own_update(restore->region, restore->permit, copy.raw,
                            &(struct own_variant){.edits = {{"sources", NULL}}}, err);
    }
    /* The copy in this region is all that the new stream needs. It has no source by now, so if the
     * process dies, the next one sees that a restore has begun, and continues it. */
    if (status == ST_OK && state != OWN_MISSING) {
        status = delete_stream(restore, restore->stream, err);
    }
    struct own_variant variant = own_sourcing(restore->which, NULL, copy.raw, &texts);
    /* Until it is complete, readers must get no answer from it. */
    variant.edits[own_edit_count(&variant)] = (struct edit){"allow_direct", "false"};
    like.servers = (unsigned)copy.config.num_replicas;
    like.most_bytes = wide_signed(copy.config.max_bytes);
    TRY(status);
    return own_create(&like, restore->permit, &variant, &report, err);
}

static enum fs_status await_messages(struct restore *restore, struct err *err)
{
    struct own_stream_report report;
    uint64_t wanted = stream_info_of(json_span_buf(&restore->copy_info)).state.messages, had = 0;
    struct wait wait = wait_begin(WAIT_OWN_REFILLED);
    do {
        if (own_read(restore->region, restore->stream, &report, &restore->info)) {
            const struct stream_info info = stream_info_of(json_span_buf(&restore->info));
            /* With a max_bytes it may keep fewer than its copy, so the sequences count too. */
            uint64_t first_seq = info.config.first_seq, last_seq = info.state.last_seq;
            if (info.state.messages >= wanted ||
                last_seq >= wanted + (first_seq > 0 ? first_seq - 1 : 0)) {
                return ST_OK;
            }
            if (last_seq > had) {
                wait_restart(&wait);
            }
            had = last_seq;
        }
    } while (wait_pause(&wait));
    return err_set(err, ST_TIMEOUT, "%.100s does not receive the messages of %.100s",
                   restore->stream, restore->copy);
}

static enum fs_status open_stream(struct restore *restore, struct err *err)
{
    char subjects[OWN_NAME_BYTES];
    (void)snprintf(subjects, sizeof(subjects), "[\"%s\"]",
                   own_stream_table[restore->which].subject);
    const struct own_variant open = {
        .edits = {{"sources", NULL}, {"subjects", subjects}, {"allow_direct", "true"}}};
    TRY(await_messages(restore, err));
    TRY(lock_check(restore->lock, err));
    return own_update(restore->region, restore->permit, json_span_buf(&restore->info), &open, err);
}

/* This region's goes last, because it marks the restore as unfinished. */
static enum fs_status delete_copies(const struct restore *restore, struct err *err)
{
    char name[OWN_NAME_BYTES];
    const struct own_regions regions = own_regions_configured(restore->region->api);
    for (size_t i = 0; i < regions.count; i++) {
        if (strcmp(own_name(name, own_copy_prefix(restore->which), regions.names[i]),
                   restore->copy) != 0) {
            TRY(delete_stream(restore, name, err));
        }
    }
    return delete_stream(restore, restore->copy, err);
}

/* ST_END if there is nothing to do, or no copy to do it with. */
static enum fs_status restore_stream(struct restore *restore, bool is_other_dead, struct err *err)
{
    struct own_stream_report report;
    enum own_stream_state state = read_stream(restore);
    bool is_lost = state == OWN_MISSING || (state == OWN_UNKNOWN && is_other_dead);
    if (restore->which == OWN_LOCK) {
        return is_lost ? restore_bucket(restore, state, err) : ST_END;
    }
    (void)own_name(restore->copy, own_copy_prefix(restore->which), restore->region->region);
    if (!own_read(restore->region, restore->copy, &report, &restore->copy_info)) {
        return !is_lost || report.state == OWN_MISSING
                   ? ST_END
                   : err_set(err, ST_TIMEOUT, "%.100s has no leader", restore->copy);
    }
    bool was_begun = !has_sources(&restore->copy_info);
    if (!is_lost && (state != OWN_EXISTS || !was_begun)) {
        return ST_END;
    }
    if (is_lost) {
        TRY(recreate(restore, state, err));
    }
    if (is_lost || has_sources(&restore->info)) {
        TRY(open_stream(restore, err));
    }
    return delete_copies(restore, err);
}

struct survey {
    const struct own_streams_options *region;
    atomic_bool needs_restore;
};

/* Each stream has two indexes: the even one reads the stream, and the odd one its copy. */
static void survey_stream(void *context, size_t index)
{
    struct survey *survey = context;
    enum own_stream which = (enum own_stream)(index / 2);
    const char *prefix = own_copy_prefix(which);
    char copy[OWN_NAME_BYTES];
    struct own_stream_report report;
    if (survey->needs_restore) {
        return;
    }
    TEXT_BUF(info);
    bool is_needed = false;
    if (index % 2 == 0) {
        is_needed = !own_read(survey->region, own_stream_table[which].stream, &report, NULL);
    } else if (prefix != NULL) {
        (void)own_name(copy, prefix, survey->region->region);
        is_needed = own_read(survey->region, copy, &report, &info) && !has_sources(&info);
    }
    if (is_needed) {
        survey->needs_restore = true;
    }
}

bool own_needs_restore(const struct own_streams_options *region)
{
    struct survey survey = {.region = region};
    api_together(region->api, 2 * (size_t)OWN_STREAM_COUNT, survey_stream, &survey);
    return survey.needs_restore;
}

enum fs_status own_restore(const struct own_streams_options *region, const struct permit *permit,
                           struct lock *lock, bool is_other_dead, size_t *restored, struct err *err)
{
    struct restore restore = {.region = region, .permit = permit, .lock = lock};
    enum fs_status status = ST_OK;
    strbuf_init(&restore.info, alloc_heap());
    strbuf_init(&restore.copy_info, alloc_heap());
    for (; restore.which < OWN_STREAM_COUNT && status == ST_OK; restore.which++) {
        restore.stream = own_stream_table[restore.which].stream;
        status = restore_stream(&restore, is_other_dead, err);
        *restored += status == ST_OK ? 1 : 0;
        status = status == ST_END ? ST_OK : status;
    }
    strbuf_destroy(&restore.copy_info);
    strbuf_destroy(&restore.info);
    return status;
}
