/*
 * api_drop.c - read the servers again before a request that can remove messages.
 *
 * How:   core/formats/drop.h decides. This file gets it the stream and its holder as they are now. An update
 *        usually follows its step's own STREAM.INFO, which then serves, so that a failover needs no
 *        further round trip.
 * Rules: a stream that does not respond proves nothing, so the request waits. Only the steps for a
 *        dead region go ahead: the plan has accepted their deletes, and their updates have no limits.
 * See:   tests/integration/actions/test_actions.c
 */
#include "api_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/wall_clock.h"
#include "farshore/core/formats/canary.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/formats/rehearsal.h"

#define FRESH_NS NS_PER_S

struct recent_read {
    const struct api_pool *pool; /* NULL if there is none */
    char key[ACCOUNT_BYTES], region[STREAM_NAME_BYTES], name[STREAM_NAME_BYTES];
    int64_t boot_ns;
    struct drop_stream stream;
};

/* This thread's last two STREAM.INFO, the newest first: a step often reads both streams of a pair. */
static thread_local struct recent_read recent[2];

static const char *region_of(const struct api *api, const char *region)
{
    const char *scope = api_strategy(api)->scope(region);
    return scope != NULL ? scope : "";
}

void api_note_stream(struct api *api, const struct api_request *request,
                     const struct api_reply *reply)
{
    char name[STREAM_NAME_BYTES];
    const char *stream = js_subject_after(request->subject, JS_STREAM_INFO);
    if (stream != NULL) {
        struct recent_read last = {0};
        bool is_read = reply->outcome == OUTCOME_OK &&
                       drop_read_stream(json_span_buf(&reply->body), &last.stream);
        last.pool = is_read ? api->pool : NULL;
        last.boot_ns = clock_boot_ns();
        text_copy(last.key, sizeof(last.key), api->key);
        text_copy(last.region, sizeof(last.region), region_of(api, request->region));
        text_copy(last.name, sizeof(last.name), stream);
        recent[1] = recent[0];
        recent[0] = last;
    } else if (drop_request_of(request->subject, name) != DROP_BY_NONE) {
        recent[0].pool = recent[1].pool = NULL;
    }
}

static bool was_just_read(const struct api *api, const char *region, const char *name,
                          struct drop_stream *out)
{
    const struct recent_read *last = &recent[text_equal(recent[0].name, name) ? 0 : 1];
    *out = last->stream;
    return last->pool == api->pool && text_equal(last->name, name) &&
           text_equal(last->key, api->key) && text_equal(last->region, region_of(api, region)) &&
           clock_boot_ns() - last->boot_ns < FRESH_NS;
}

/* ST_NOT_FOUND, without an error text, if the stream does not exist. */
static enum fs_status read_stream(struct api *api, const char *region, const char *name,
                                  struct drop_stream *out, struct err *err)
{
    API_REPLY(reply);
    const struct api_request request = {.region = region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, name)};
    TRY(api_send(api, &request, &reply, err));
    if (reply.code == JS_ERR_NO_STREAM) {
        return ST_NOT_FOUND;
    } else if (!drop_read_stream(json_span_buf(&reply.body), out)) {
        TRY(err_set(err, reply.is_denied ? ST_REFUSED : ST_TIMEOUT,
                    "nothing was sent, because %.200s cannot be read first: %.250s", name,
                    reply.text));
    }
    return ST_OK;
}

static enum fs_status prove_delete(struct api *api, const struct drop *drop, const char *name,
                                   const struct drop_stream *stream, struct err *err)
{
    struct drop_stream holder;
    bool needs_holder = drop->holder != NULL && stream->messages > 0 && drop->claim != DROP_SAVED;
    enum fs_status status = needs_holder
                                ? read_stream(api, drop->holder_region, drop->holder, &holder, err)
                                : ST_NOT_FOUND;
    if (status != ST_OK && status != ST_NOT_FOUND) {
        return status;
    }
    return drop_check_delete(drop, name, stream, status == ST_OK ? &holder : NULL, err);
}

enum fs_status api_prove_drop(struct api *api, const struct drop *drop,
                              const struct api_request *request, struct err *err)
{
    char name[STREAM_NAME_BYTES];
    struct drop_stream stream = {0};
    struct json_span body = json_span_text(request->body);
    enum drop_request by = drop_request_of(request->subject, name);
    /* These streams hold only what farshore has put there for a test. */
    if (by == DROP_BY_NONE || move_is_trial(name) || canary_is_stream(name) ||
        rehearsal_hides(name)) {
        return ST_OK;
    }
    /* A purge that is allowed even for a stream in full use needs no read. */
    if (by == DROP_BY_PURGE && !json_has(body, "seq") &&
        drop_check_purge(drop, name, &(struct drop_stream){.accepts_writes = true}, by, body,
                         NULL) == ST_OK) {
        return ST_OK;
    }
    bool may_be_dead = request->is_seen != NULL || request->is_unanswered;
    bool is_read = by == DROP_BY_UPDATE && was_just_read(api, request->region, name, &stream);
    if (may_be_dead && (by == DROP_BY_UPDATE ? !is_read : drop->claim == DROP_ACCEPTED)) {
        return ST_OK;
    }
    enum fs_status status = is_read ? ST_OK : read_stream(api, request->region, name, &stream, err);
    if (status != ST_OK) {
        return status == ST_NOT_FOUND ? ST_OK : status;
    }
    if (by == DROP_BY_DELETE) {
        return prove_delete(api, drop, name, &stream, err);
    }
    return by == DROP_BY_UPDATE
               ? drop_check_update(drop, name, &stream, body, wall_clock_latest_ns(), err)
               : drop_check_purge(drop, name, &stream, by, body, err);
}
