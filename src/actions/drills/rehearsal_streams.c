/*
 * rehearsal_streams.c - compare and delete a rehearsal's streams, and store its result.
 *
 * Rules: a real mirror is only read with STREAM.MSG.GET. A stream is gone when the meta leader no longer
 *        lists it.
 * See:   include/farshore/actions/rehearsal.h; tests/integration/keep_names/rehearsal.py
 */
#include "farshore/actions/rehearsal.h"

#include <inttypes.h>
#include <string.h>

#include "actions/streams/stored_message.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/stream_ref.h"

#define SAMPLES 16

/* Read until the servers respond. ST_REFUSED for an error that will not pass. */
static enum fs_status query(struct api *api, const struct api_request *request,
                            struct api_reply *reply, struct err *err)
{
    for (struct wait wait = wait_begin(WAIT_REHEARSAL_READ);;) {
        TRY(api_read(api, request, reply, err));
        if (reply->outcome == OUTCOME_OK) {
            return ST_OK;
        }
        bool is_final = reply->is_denied || (reply->status >= 400 && reply->status < 500);
        if (is_final || !wait_retry(&wait)) {
            return err_set(err, is_final ? ST_REFUSED : ST_TIMEOUT, "%.200s: %.250s",
                           request->subject, reply->text);
        }
    }
}

/* ---- comparing ---- */

struct comparison {
    struct api *api;
    const char *region;
    struct rehearsal_stream *stream;
    const char *name; /* of the stream that has taken over */
    struct stream_info info;
    struct err *err;
};

/* True if the stream may lack a message that the mirror has, although it has older ones. */
static bool may_drop(const struct stream_config *config)
{
    bool expires = config->allow_msg_ttl || config->max_age_ns > 0;
    return config->retention != RETENTION_LIMITS || expires || config->replaces_messages;
}

static bool is_same(const struct stream_message *a, const struct stream_message *b)
{
    return a->at_ns == b->at_ns && strcmp(a->subject, b->subject) == 0 && a->length == b->length &&
           (a->length == 0 || memcmp(a->body, b->body, a->length) == 0);
}

/* Compare the mirror's first message from this sequence on. */
static enum fs_status compare_message(const struct comparison *with, uint64_t from, uint64_t last)
{
    struct strbuf storage[2];
    struct stream_message real = {0}, copy = {0};
    strbuf_init(&storage[0], alloc_heap());
    strbuf_init(&storage[1], alloc_heap());
    enum fs_status status = stored_message_fetch(
        with->api, with->region, with->stream->real->mirror, from, &storage[0], &real, with->err);
    if (status == ST_OK && real.seq <= last) {
        status = stored_message_fetch(with->api, with->region, with->name, real.seq, &storage[1],
                                      &copy, with->err);
        bool is_there = status == ST_OK && copy.seq == real.seq;
        if ((status == ST_OK || status == ST_END) &&
            (is_there ? !is_same(&real, &copy) : !may_drop(&with->info.config))) {
            status = err_set(with->err, ST_REFUSED, "the mirror's message %" PRIu64 " %s the copy",
                             real.seq, is_there ? "differs in" : "is missing from");
        }
    }
    strbuf_destroy(&storage[0]);
    strbuf_destroy(&storage[1]);
    return status == ST_END ? ST_OK : status;
}

/* The steps have counted the messages. This compares the first, the last and some between them. */
static enum fs_status compare_messages(const struct comparison *with)
{
    uint64_t first = with->info.state.first_seq, last = with->info.state.last_seq;
    if (first == 0 || first > last) {
        return ST_OK;
    }
    uint64_t stride = (last - first) / SAMPLES + 1;
    for (uint64_t i = 0; i < SAMPLES && i * stride < last - first; i++) {
        TRY(compare_message(with, first + i * stride, last));
    }
    return compare_message(with, last, last);
}

static enum fs_status compare_consumer(const struct comparison *with, const struct plan_step *step)
{
    API_REPLY(reply);
    const struct api_request request = {
        .region = with->region,
        .subject = JS_SUBJECT(JS_CONSUMER_INFO, step->stream, step->consumer)};
    TRY(query(with->api, &request, &reply, with->err));
    return rehearsal_compare_consumer(with->stream, step, json_span_buf(&reply.body),
                                      with->info.raw_state, with->err);
}

enum fs_status rehearsal_compare(struct api *api, struct rehearsal_stream *stream,
                                 const struct plan *steps, struct err *err)
{
    API_REPLY(reply);
    const char *config = NULL;
    struct comparison with = {.api = api_in_account(api, stream->real->account_key),
                              .region = steps->to,
                              .stream = stream,
                              .name = plan_has_steps(stream->real, STEPS_COPY) ? stream->copy
                                                                               : stream->stand_in,
                              .err = err};
    const struct api_request request = {.region = with.region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, with.name)};
    TRY(query(with.api, &request, &reply, err));
    with.info = stream_info_of(json_span_buf(&reply.body));
    for (uint32_t i = 0; i < steps->step_count; i++) {
        const struct plan_step *step = &steps->steps[i];
        if (text_equal(step->stream, with.name)) {
            config = step->kind == DO_PROMOTE || step->kind == DO_CONFIGURE ? step->body : config;
            if (step->consumer != NULL) {
                TRY(compare_consumer(&with, step));
            }
        }
    }
    if (config == NULL) {
        return err_set(err, ST_REFUSED, "no step promoted the copy");
    }
    TRY(rehearsal_compare_config(json_span_text(config), with.info.config.raw, err));
    return compare_messages(&with);
}

/* ---- removing ---- */

/* Append the names of the account's rehearsal streams, each with its NUL. */
static enum fs_status list_streams(struct api *api, const char *region, struct strbuf *out,
                                   struct err *err)
{
    API_REPLY(reply);
    for (uint64_t offset = 0, total = 1; offset < total;) {
        char name[STREAM_NAME_BYTES];
        const struct api_request request = {.region = region,
                                            .subject = JS_STREAM_NAMES,
                                            .body = JSON_BODY(JSON_UINT("offset", offset))};
        TRY(query(api, &request, &reply, err));
        struct json_span page = json_span_buf(&reply.body);
        for (struct json_list names = json_list(page, "streams"); json_list_string(&names);) {
            if (json_get_text(names.item, "", name, sizeof(name)) && rehearsal_is_stream(name)) {
                strbuf_put_bytes(out, name, strlen(name) + 1);
            }
        }
        uint64_t limit = json_u64(page, "limit");
        total = limit > 0 ? json_u64(page, "total") : 0;
        offset += limit;
    }
    return strbuf_check(out, err);
}

static enum fs_status remove_in_account(struct api *api, const struct api_right *right,
                                        const char *region, size_t *count, struct err *err)
{
    API_REPLY(reply);
    struct wait wait = wait_begin(WAIT_CANARY_STREAM);
    TEXT_BUF(names);
    TRY(list_streams(api, region, &names, err));
    enum fs_status status = ST_OK;
    for (bool is_first = true; names.length > 0; is_first = false) {
        if (!is_first && (reply.is_denied || wait_is_over(&wait))) {
            status = err_set(err, ST_TIMEOUT, "cannot delete %s: %.300s", names.text, reply.text);
        }
        for (size_t at = 0; status == ST_OK && at < names.length;
             at += strlen(names.text + at) + 1) {
            const struct api_request request = {
                .region = region, .subject = JS_SUBJECT(JS_STREAM_DELETE, names.text + at)};
            status = api_change(api, right, &request, &reply, err);
            *count += is_first ? 1 : 0;
        }
        if (is_first) {
            wait_restart(&wait);
        }
        (void)wait_pause(&wait);
        strbuf_reset(&names);
        TRY(status);
        TRY(list_streams(api, region, &names, err));
    }
    return ST_OK;
}

enum fs_status rehearsal_remove(struct api *api, const struct api_right *right, const char *region,
                                size_t *count, struct err *err)
{
    struct api_accounts accounts;
    enum fs_status status = ST_OK;
    api_accounts(api, region, &accounts);
    const char *key = accounts.keys.text;
    for (size_t i = 0; i < accounts.count; i++, key += strlen(key) + 1) {
        enum fs_status removed = remove_in_account(api_in_account(api, key), right, region, count,
                                                   status == ST_OK ? err : NULL);
        status = status_first(status, removed);
    }
    if (status == ST_OK && accounts.unknown[0] != '\0') {
        status = err_set(err, ST_TIMEOUT, "an account was not searched: %.400s", accounts.unknown);
    }
    strbuf_destroy(&accounts.keys);
    return status;
}
