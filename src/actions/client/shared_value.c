/*
 * shared_value.c - publish farshore's shared state, and update its keys by compare-and-set.
 *
 * Why:   several processes may write the same key, and none may overwrite another's update.
 * How:   a write names the sequence that was read; on a conflict, the writer reads again.
 * See:   include/farshore/actions/shared_value.h; tests/unit/actions/executor/test_run_copy.c
 */
#include "farshore/actions/shared_value.h"

#include <string.h>

#include "api_impl.h"
#include "farshore/actions/own_regions.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"

#define ANSWER_NS NS_PER_S
#define NOT_FOUND 404

#define SUBJECT "$KV.FARSHORE_STATE."
static const struct {
    const char *subject, *get_subject;
} keys[] = {
    [SHARED_KEY_RUN] = {SUBJECT "run", JS_KV_GET("FARSHORE_STATE") "run"},
    [SHARED_KEY_ENDS] = {SUBJECT "ends", JS_KV_GET("FARSHORE_STATE") "ends"},
    [SHARED_KEY_MOVES] = {SUBJECT "moves", JS_KV_GET("FARSHORE_STATE") "moves"},
    [SHARED_KEY_REMOVED] = {SUBJECT "removed", JS_KV_GET("FARSHORE_STATE") "removed"},
    [SHARED_KEY_HOLES] = {SUBJECT "holes", JS_KV_GET("FARSHORE_STATE") "holes"},
    [SHARED_KEY_DNS] = {JOURNAL_SUBJECT_PREFIX "dns",
                        JS_DIRECT_GET "FARSHORE_JOURNAL." JOURNAL_SUBJECT_PREFIX "dns"},
    [SHARED_KEY_APPROVAL] = {"$KV.FARSHORE_LOCK.approval", JS_KV_GET("FARSHORE_LOCK") "approval"}};

const char *shared_subject(enum shared_key key)
{
    return keys[key].subject;
}

static bool is_shared_subject(const char *subject)
{
    size_t length = strlen(JOURNAL_SUBJECT_PREFIX);
    for (size_t i = 0; i < ARRAY_COUNT(keys); i++) {
        if (strcmp(subject, keys[i].subject) == 0) {
            return true;
        }
    }
    return strncmp(subject, JOURNAL_SUBJECT_PREFIX, length) == 0 && subject[length] != '\0' &&
           strpbrk(subject + length, ".*> ") == NULL;
}

enum fs_status api_publish(struct api *api, const struct permit *permit,
                           const struct api_request *request, struct api_reply *reply,
                           struct err *err)
{
    if (!is_shared_subject(request->subject)) {
        return err_set(err, ST_INVALID, "%s is not a subject for farshore's shared state",
                       request->subject);
    }
    TRY(permit_check(permit, err));
    return api_send(api, request, reply, err);
}

/* ST_AGAIN: another process wrote the key first. */
static enum fs_status write_over(const struct shared_value *value, const char *text, uint64_t seq,
                                 struct err *err)
{
    char revision[NUMBER_TEXT_BYTES];
    API_REPLY(reply);
    number_print_u64(revision, seq);
    const struct nats_header header = {"Nats-Expected-Last-Subject-Sequence", revision};
    const struct api_request request = {.region = api_route_to(value->api, value->region),
                                        .subject = keys[value->key].subject,
                                        .body = text,
                                        .headers = &header,
                                        .header_count = 1,
                                        .wait_ns = ANSWER_NS};
    TRY(api_publish(value->api, value->permit, &request, &reply, err));
    if (reply.outcome != OUTCOME_OK) {
        bool is_overtaken =
            reply.code == JS_ERR_WRONG_LAST_SEQ || reply.code == JS_ERR_WRITE_IN_FLIGHT;
        TRY(err_set(err, is_overtaken ? ST_AGAIN : ST_TIMEOUT, "%s", reply.text));
    }
    return ST_OK;
}

static enum fs_status change_once(const struct shared_value *value, struct err *err)
{
    API_REPLY(reply);
    const struct api_request request = {.region = api_route_to(value->api, value->region),
                                        .subject = keys[value->key].get_subject,
                                        .wait_ns = ANSWER_NS};
    TEXT_BUF(text);
    TRY(api_read(value->api, &request, &reply, err));
    bool is_there = reply.outcome == OUTCOME_OK;
    if (!is_there && reply.status != NOT_FOUND) {
        return err_set(err, ST_TIMEOUT, "%s", reply.text);
    }
    if (value->make(value->context, is_there ? reply.body.text : "",
                    is_there ? reply.body.length : 0, &text)) {
        TRY(strbuf_check(&text, err));
        TRY(write_over(value, text.text, is_there ? reply.stored_seq : 0, err));
    }
    return ST_OK;
}

static enum fs_status change(const struct shared_value *value, struct err *err)
{
    TRY(permit_check(value->permit, err));
    struct wait wait = wait_begin(WAIT_VALUE_CONFLICT);
    enum fs_status status = ST_OK;
    do {
        status = change_once(value, err);
    } while (status == ST_AGAIN && wait_retry(&wait));
    return status == ST_AGAIN ? ST_TIMEOUT : status;
}

/* Succeeds if it does in any region. */
static enum fs_status in_each_region(const struct shared_value *value,
                                     enum fs_status (*act)(const struct shared_value *value,
                                                           struct err *err),
                                     struct err *err)
{
    const struct own_regions regions = own_regions_responding(value->api, value->region);
    struct shared_value one = *value;
    enum fs_status status = ST_TIMEOUT;
    for (size_t i = 0; i < regions.count; i++) {
        one.region = regions.names[i];
        enum fs_status own = act(&one, i + 1 == regions.count && status != ST_OK ? err : NULL);
        status = status == ST_OK ? ST_OK : own;
    }
    return status;
}

enum fs_status shared_value_read(const struct shared_value *value, struct err *err)
{
    return in_each_region(value, change_once, err);
}

enum fs_status shared_value_change(const struct shared_value *value, struct err *err)
{
    return in_each_region(value, change, err);
}
