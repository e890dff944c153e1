/*
 * own_spread.c - close the lock bucket, and give each region a lock stream and its copies.
 *
 * Why:   the copies source their streams, because a mirror would also answer the direct gets for them, with
 *        older values. Both regions have one, so that moving the original streams changes nothing else.
 * Rules: the bucket is closed while its lock is held, and before the first lock stream exists. A lock stream
 *        is created only by the lock's holder, unless there is none at all.
 * See:   include/farshore/actions/own_spread.h; tests/integration/keep_names/either_region.py
 */
#include "farshore/actions/own_spread.h"

#include <stdio.h>

#include "api_impl.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/rehearsal.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"
#include "lock_impl.h"
#include "own_impl.h"

struct own_variant own_closed_bucket(const char *metadata)
{
    return (struct own_variant){
        .like = OWN_LOCK,
        .edits = {{"subjects", "[\"" OWN_HOLDER_SUBJECT "\",\"$KV.FARSHORE_LOCK.approval\","
                               "\"" REHEARSAL_LOCK_SUBJECT "\"]"},
                  {"subject_transform",
                   "{\"src\":\"" OWN_HOLDER_SUBJECT "\",\"dest\":\"" LOCK_SUBJECT "\"}"},
                  {"metadata", metadata}}};
}

void own_put_deployment(struct json_span info, struct strbuf *out)
{
    const struct stream_info stream = stream_info_of(info);
    int64_t inherited_ns = own_read_deployment_time(stream.config.raw);
    struct json_out json = json_out_object(out);
    json_time(&json, OWN_DEPLOYMENT_KEY, inherited_ns != 0 ? inherited_ns : stream.created_ns);
    json_close(&json, '}');
}

/* Give new streams the replicas and the size that the account has accepted for an existing one. */
static void take_limits(struct json_span info, struct own_streams_options *like)
{
    const struct stream_config config = stream_info_of(info).config;
    unsigned replicas = (unsigned)config.num_replicas;
    like->servers = replicas > 0 && replicas < like->servers ? replicas : like->servers;
    like->most_bytes = wide_signed(config.max_bytes);
}

bool own_read_deployment(const struct own_streams_options *region, struct strbuf *out,
                         struct own_streams_options *like)
{
    struct own_stream_report report;
    struct lock_streams held;
    bool is_read = false;
    TEXT_BUF(info);
    lock_recall(region->api, &held);
    for (size_t i = 0; i <= held.count && !is_read; i++) {
        is_read = own_read(region, i < held.count ? held.names[i] : LOCK_STREAM, &report, &info);
    }
    *like = *region;
    if (is_read) {
        own_put_deployment(json_span_buf(&info), out);
        take_limits(json_span_buf(&info), like);
    }
    return is_read && !out->has_failed;
}

enum fs_status own_create_lock(const struct own_streams_options *region,
                               const struct permit *permit, const char *metadata, struct err *err)
{
    char name[OWN_NAME_BYTES], subject[OWN_NAME_BYTES], subjects[OWN_NAME_BYTES + 4];
    struct own_stream_report report;
    (void)snprintf(subjects, sizeof(subjects), "[\"%s\"]",
                   own_name(subject, OWN_LOCK_SUBJECT, region->region));
    const struct own_variant variant = {.like = OWN_LOCK,
                                        .name = own_name(name, OWN_LOCK_STREAM, region->region),
                                        .edits = {{"subjects", subjects}, {"metadata", metadata}}};
    return own_create(region, permit, &variant, &report, err);
}

struct own_variant own_sourcing(enum own_stream like, const char *name, struct json_span info,
                                struct own_source_texts *texts)
{
    char source[OWN_NAME_BYTES] = "";
    const struct stream_info stream = stream_info_of(info);
    uint64_t first_seq = stream.state.first_seq;
    (void)json_get_text(stream.config.name, "", source, sizeof(source));
    (void)snprintf(texts->sources, sizeof(texts->sources), "[%s]",
                   JSON_BODY(JSON_TEXT("name", source)));
    number_print_u64(texts->first_seq, first_seq);
    /* The journal's messages refer to each other by sequence. */
    bool keeps_sequences = like == OWN_JOURNAL && first_seq > 1;
    return (struct own_variant){
        .like = like,
        .name = name,
        .edits = {{"subjects", NULL},
                  {"sources", texts->sources},
                  {"first_seq", keeps_sequences ? texts->first_seq : NULL}}};
}

enum fs_status own_update(const struct own_streams_options *options, const struct permit *permit,
                          struct json_span info, const struct own_variant *changes, struct err *err)
{
    char name[OWN_NAME_BYTES] = "";
    struct json_span config = json_get(info, "config");
    API_REPLY(reply);
    TEXT_BUF(body);
    (void)json_get_text(config, "name", name, sizeof(name));
    TRY(permit_check(permit, err));
    TRY(edit_object(config.text, config.length, changes->edits, own_edit_count(changes), &body,
                    err));
    const struct api_request request = {.region = api_route_to(options->api, options->region),
                                        .subject = JS_SUBJECT(JS_STREAM_UPDATE, name),
                                        .body = body.text};
    TRY(api_send(options->api, &request, &reply, err));
    if (reply.outcome != OUTCOME_OK) {
        bool is_refused = reply.outcome == OUTCOME_REFUSED;
        TRY(err_set(err, is_refused ? ST_REFUSED : ST_TIMEOUT, "%s %.100s: %.300s",
                    is_refused ? "cannot update" : "cannot confirm the update of", name,
                    reply.text));
    }
    return ST_OK;
}

/* ---- reading ---- */

/* which OWN_LOCK: its lock stream. */
static const char *name_in(char out[OWN_NAME_BYTES], enum own_stream which, const char *region)
{
    return own_name(out, which == OWN_LOCK ? OWN_LOCK_STREAM : own_copy_prefix(which), region);
}

/* Which of its three streams a region has. */
struct presence {
    const struct own_streams_options *region;
    enum own_stream_state states[OWN_STREAM_COUNT];
};

static void read_state(void *context, size_t which)
{
    struct presence *presence = context;
    char name[OWN_NAME_BYTES];
    struct own_stream_report report;
    (void)name_in(name, (enum own_stream)which, presence->region->region);
    (void)own_read(presence->region, name, &report, NULL);
    presence->states[which] = report.state;
}

int own_spread_missing(const struct own_streams_options *region)
{
    struct presence presence = {.region = region};
    int missing = 0;
    for (enum own_stream which = 0; which < OWN_STREAM_COUNT && missing >= 0; which++) {
        read_state(&presence, which);
        enum own_stream_state state = presence.states[which];
        missing = state == OWN_UNKNOWN ? -1 : missing + (state == OWN_MISSING ? 1 : 0);
    }
    return missing;
}

bool own_spread_is_denied(const struct own_streams_options *region)
{
    char name[OWN_NAME_BYTES];
    API_REPLY(reply);
    const struct lock_key key = lock_key_of(name_in(name, OWN_LOCK, region->region));
    const char *route = api_route_to(region->api, region->region);
    return (api_probe(region->api, route, key.subject, &reply, NULL) == ST_OK && reply.is_denied) ||
           (lock_get(region->api, &key, route, LOCK_PROMPT_NS, &reply, NULL) == ST_OK &&
            reply.is_denied);
}

/* ---- creating ---- */

static enum fs_status add_lock(const struct own_streams_options *region,
                               const struct permit *permit, struct lock *lock, struct err *err)
{
    char name[OWN_NAME_BYTES];
    struct own_streams_options like;
    TEXT_BUF(metadata);
    if (!own_read_deployment(region, &metadata, &like)) {
        return err_set(err, ST_TIMEOUT, "cannot read the lock's streams");
    }
    TRY(lock_check(lock, err));
    lock_expect_stream(lock);
    TRY(own_create_lock(&like, permit, metadata.text, err));
    return lock_adopt_stream(lock, name_in(name, OWN_LOCK, region->region), err);
}

static enum fs_status add_copy(const struct own_streams_options *region,
                               const struct permit *permit, enum own_stream which, struct err *err)
{
    char name[OWN_NAME_BYTES];
    struct own_streams_options like = *region;
    struct own_stream_report report;
    struct own_source_texts texts;
    TEXT_BUF(info);
    if (own_read(region, own_stream_table[which].stream, &report, &info)) {
        const struct own_variant copy =
            own_sourcing(which, name_in(name, which, region->region), json_span_buf(&info), &texts);
        take_limits(json_span_buf(&info), &like);
        TRY(own_create(&like, permit, &copy, &report, err));
    } else if (report.state != OWN_MISSING) {
        return err_set(err, ST_TIMEOUT, "cannot read the %s: %.300s", own_stream_table[which].title,
                       report.why);
    }
    return ST_OK;
}

enum fs_status own_spread_to(const struct own_streams_options *region, const struct permit *permit,
                             struct lock *lock, struct err *err)
{
    struct presence presence = {.region = region};
    api_together(region->api, OWN_STREAM_COUNT, read_state, &presence);
    for (enum own_stream which = 0; which < OWN_STREAM_COUNT; which++) {
        if (presence.states[which] == OWN_MISSING) {
            TRY(which == OWN_LOCK ? add_lock(region, permit, lock, err)
                                  : add_copy(region, permit, which, err));
        }
    }
    return ST_OK;
}

/* If the servers refuse the first lock stream, the bucket is opened again. */
static enum fs_status close_bucket(const struct own_streams_options *home,
                                   const struct permit *permit, struct lock *lock, struct err *err)
{
    struct own_streams_options like = *home;
    struct own_stream_report report;
    TEXT_BUF(info);
    TEXT_BUF(metadata);
    enum fs_status status =
        own_read(home, LOCK_STREAM, &report, &info)
            ? lock_announce_regions(lock, err)
            : err_set(err, ST_TIMEOUT, "cannot read the bucket FARSHORE_LOCK: %.300s", report.why);
    own_put_deployment(json_span_buf(&info), &metadata);
    take_limits(json_span_buf(&info), &like);
    const struct own_variant closed = own_closed_bucket(metadata.text);
    TRY(status);
    TRY(own_update(home, permit, json_span_buf(&info), &closed, err));
    if (status == ST_OK &&
        (status = own_create_lock(&like, permit, metadata.text, err)) == ST_REFUSED) {
        (void)own_update(home, permit, json_span_buf(&info), &(struct own_variant){0}, NULL);
    }
    return status;
}

static enum fs_status spread_once(const struct own_streams_options regions[OWN_SPREAD_REGIONS],
                                  const struct lock_options *locking, struct err *err)
{
    struct lock *lock = NULL;
    size_t restored = 0;
    enum fs_status status = lock_take(&lock, locking, err);
    if (status == ST_OK && !lock_is_regional(lock)) {
        status = close_bucket(&regions[0], locking->permit, lock, err);
        (status == ST_OK ? lock_leave : lock_give)(lock);
        lock = NULL;
        if (status == ST_OK) {
            status = lock_take(&lock, locking, err);
        }
    }
    if (status == ST_OK && !lock_is_regional(lock)) {
        status = err_set(err, ST_TIMEOUT, "the servers do not list the new lock stream yet");
    }
    if (status == ST_OK) {
        status = own_restore(&regions[0], locking->permit, lock, false, &restored, err);
    }
    for (size_t i = 0; i < OWN_SPREAD_REGIONS && status == ST_OK; i++) {
        status =
            regions[i].servers > 0 ? own_spread_to(&regions[i], locking->permit, lock, err) : ST_OK;
    }
    lock_give(lock);
    return status;
}

/* Another `setup` may hold the lock, or be replacing it. */
enum fs_status own_spread(const struct own_streams_options regions[OWN_SPREAD_REGIONS],
                          const struct lock_options *locking, struct err *err)
{
    for (struct wait wait = wait_begin(WAIT_LOCK_SETUP);;) {
        struct err why = {0};
        char rival[LOCK_WORD_BYTES] = "";
        struct lock_options options = *locking;
        options.rival = rival;
        enum fs_status status = spread_once(regions, &options, &why);
        bool may_pass = status == ST_TIMEOUT || status == ST_NOT_FOUND ||
                        (status == ST_REFUSED && lock_run_has_verb(rival, "setup"));
        if (!may_pass || !wait_retry(&wait)) {
            return status == ST_OK ? ST_OK : err_set(err, status, "%s", why.text);
        }
    }
}
