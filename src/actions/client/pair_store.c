/*
 * pair_store.c - see pair_store.h.
 *
 * Why:   all notes of an account are in one config, and a failover changes its streams in parallel.
 * How:   one caller reads the config, applies every change that is waiting, and sends one update. If the
 *        servers refuse it, each change is tried alone.
 * Rules: the lock keeps other runs from changing the config in between.
 * See:   tests/integration/domains/declaring.py
 */
#include "farshore/actions/pair_store.h"

#include <stdio.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/permission.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/json_out.h"

/* The changes of one call. Guarded by the pool's mutex. */
struct pair_request {
    struct pair_request *next;  /* in the pool */
    struct pair_request *joint; /* the next one that its sender has taken */
    const struct api *api;
    const char *region;
    struct pair_change *changes;
    size_t count;
    bool is_taken, is_done;
};

struct update {
    struct api *api;
    const struct api_right *right;
    const char *region;
    struct api_reply reply;
    struct err err;
};

/* ---- reading ---- */

/* A handle that may send this file's subjects, whatever the caller's step. */
static struct api *widen(struct api *api)
{
    return api_for_step(api, DO_UNMIRROR);
}

enum fs_status pair_store_read(struct api *api, const char *region, struct api_reply *reply,
                               struct json_span *notes, struct err *err)
{
    const struct api_request request = {.region = region, .subject = JS_STREAM_INFO PAIR_NOTES};
    enum fs_status status = api_read(widen(api), &request, reply, err);
    *notes = json_get(json_span_buf(&reply->body), "config");
    TRY(status);
    return notes->length > 0 || reply->code == JS_ERR_NO_STREAM
               ? ST_OK
               : err_set(err, ST_TIMEOUT, "cannot read the stream " PAIR_NOTES " in %.64s: %.300s",
                         region, reply->text);
}

enum fs_status pair_store_find_promotion(struct api *api, const char *region, struct json_span info,
                                         struct promoted *out, struct err *err)
{
    API_REPLY(reply);
    struct json_span notes = {0};
    TRY(pair_store_read(api, region, &reply, &notes, err));
    return !promoted_find(notes, info, out) ? ST_END : ST_OK;
}

/* ---- editing ---- */

/* edit_object() or edit_metadata() in place. */
static void edit_in_place(struct strbuf *config, struct edit edit, bool is_metadata)
{
    AUTO(strbuf_destroy) struct strbuf before = *config;
    strbuf_init(config, before.alloc);
    config->has_failed = (is_metadata ? edit_metadata : edit_object)(
                             before.text, before.length, &edit, 1, config, NULL) != ST_OK;
}

static void edit_subjects(struct strbuf *config, struct json_span released, const char *reserved)
{
    TEXT_BUF(subjects);
    struct json_out out = json_out(&subjects);
    json_open(&out, NULL, '[');
    for (struct json_list list = json_list(json_span_buf(config), "subjects");
         json_list_string(&list);) {
        char literal[PERMISSION_SUBJECT_BYTES] = "";
        (void)json_get_text(list.item, "", literal, sizeof(literal));
        if (!pair_subjects_match(released, literal)) {
            json_raw_span(&out, NULL, list.item);
        }
    }
    json_text_if_any(&out, NULL, reserved);
    json_close(&out, ']');
    edit_in_place(config, (struct edit){"subjects", subjects.text}, false);
}

/* Returns true if the config has changed. */
static bool apply(const struct pair_change *change, struct strbuf *config)
{
    struct json_span subjects = change->subjects;
    struct promoted record;
    if (pair_subjects_match(subjects, PAIR_NOTES_SUBJECT)) {
        return false; /* farshore's stream would keep this one from getting its subjects */
    }
    TEXT_BUF(text);
    bool is_reserved = pair_is_reserved(json_span_buf(config), subjects);
    bool is_changed =
        is_reserved ? change->reservation == PAIR_RELEASE
                    : change->reservation == PAIR_RESERVE && pair_put_reservation(subjects, &text);
    if (is_changed) {
        edit_subjects(config, subjects, is_reserved ? NULL : text.text);
    }
    if (change->note != NULL &&
        (change->unless_recorded.length == 0 ||
         !promoted_find(json_span_buf(config), change->unless_recorded, &record))) {
        strbuf_reset(&text);
        STRBUF_PUT(&text, change->kind, change->stream);
        edit_in_place(config, (struct edit){text.text, change->note}, true);
        is_changed = true;
    }
    return is_changed;
}

/* ---- sending ---- */

static enum fs_status send_request(struct update *update, const char *subject, const char *body)
{
    const struct api_request request = {.region = update->region, .subject = subject, .body = body};
    const struct api_reply *reply = &update->reply;
    TRY(api_change(update->api, update->right, &request, &update->reply, &update->err));
    if (reply->outcome == OUTCOME_OK) {
        return ST_OK;
    }
    enum fs_status status =
        api_may_pass(reply) || reply->code == JS_ERR_NAME_IN_USE ? ST_TIMEOUT : ST_REFUSED;
    return err_set(&update->err, reply->code == JS_ERR_SUBJECTS_OVERLAP ? ST_AGAIN : status,
                   "cannot change the stream " PAIR_NOTES ": %.200s", reply->text);
}

/* Every publish exceeds max_bytes. The stream is as available as the servers allow, since a promotion
 * needs it. */
static const char first_config[] =
    "{\"name\":\"" PAIR_NOTES
    "\",\"description\":\"farshore's notes, and subjects that it reserves "
    "for streams of the other region\",\"subjects\":[\"" PAIR_NOTES_SUBJECT
    "\"],\"discard\":\"new\","
    "\"max_bytes\":1,\"max_consumers\":1,\"storage\":\"file\",\"num_replicas\":3}";

/* The region or the account may allow fewer replicas, or only memory. A client that looks its stream up
 * by subject may find this one, and must not be able to wait there, so the only consumer is taken. */
static enum fs_status create(struct update *update, struct strbuf *config, bool is_in_memory)
{
    static const char subject[] = JS_STREAM_CREATE PAIR_NOTES;
    const struct edit retries[] = {{"num_replicas", "2"},
                                   {"num_replicas", "1"},
                                   {"storage", is_in_memory ? "\"memory\"" : NULL}};
    enum fs_status status = send_request(update, subject, config->text);
    for (size_t i = 0; status == ST_REFUSED && i < ARRAY_COUNT(retries) && retries[i].value != NULL;
         i++) {
        edit_in_place(config, retries[i], false);
        status = send_request(update, subject, config->text);
    }
    TRY(status);
    (void)send_request(update, JS_DURABLE_CREATE PAIR_NOTES ".unused",
                       "{\"stream_name\":\"" PAIR_NOTES "\",\"config\":{\"durable_name\":"
                       "\"unused\",\"ack_policy\":\"explicit\"}}");
    return ST_OK;
}

/* Make the changes of `first` and of its joint requests in one update. */
static enum fs_status try_update(struct update *update, const struct pair_request *first)
{
    struct json_span notes = {0};
    TRY(pair_store_read(update->api, update->region, &update->reply, &notes, &update->err));
    bool exists = notes.length > 0, is_changed = false;
    notes = exists ? notes : json_span_text(first_config);
    TEXT_BUF(config);
    TRY(plan_read_config(notes.text, notes.length, &config, &update->err));
    for (const struct pair_request *at = first; at != NULL; at = at->joint) {
        for (size_t i = 0; i < at->count; i++) {
            is_changed = apply(&at->changes[i], &config) || is_changed;
        }
    }
    if (is_changed) {
        if (config.has_failed) {
            return err_no_memory(&update->err);
        }
        TRY(exists ? send_request(update, JS_STREAM_UPDATE PAIR_NOTES, config.text)
                   : create(update, &config, first->changes[0].is_in_memory));
    }
    return ST_OK;
}

/* Each try begins with a read, which settles the unknown outcome of the one before. */
static enum fs_status send_update(struct update *update, const struct pair_request *first)
{
    struct wait wait = wait_begin(WAIT_RECORD_LEADER);
    enum fs_status status = ST_OK;
    do {
        err_reset(&update->err);
        status = try_update(update, first);
    } while (status == ST_TIMEOUT && !update->reply.is_denied && wait_retry(&wait));
    return status;
}

static void send_joint(struct update *update, const struct pair_request *first)
{
    enum fs_status status = send_update(update, first);
    bool is_split =
        (status == ST_AGAIN || status == ST_REFUSED) && (first->joint != NULL || first->count > 1);
    for (const struct pair_request *at = first; at != NULL; at = at->joint) {
        for (size_t i = 0; i < at->count; i++) {
            struct pair_change *change = &at->changes[i];
            const struct pair_request alone = {.changes = change, .count = 1};
            change->status = is_split ? send_update(update, &alone) : status;
            text_copy(change->why, sizeof(change->why),
                      change->status != ST_OK ? update->err.text : "");
        }
    }
}

/* ---- waiting ---- */

static bool is_same_stream(const struct pair_request *one, const struct pair_request *other)
{
    return one->api == other->api && text_equal(one->region, other->region);
}

static bool must_wait(const struct api_pool *pool, const struct pair_request *own)
{
    const struct pair_request *at = pool->pair_requests;
    while (at != NULL && !(at->is_taken && !at->is_done && is_same_stream(at, own))) {
        at = at->next;
    }
    return !own->is_done && at != NULL;
}

/* Returns the requests that wait for the same stream as `own`, including it. */
static struct pair_request *take_waiting(struct api_pool *pool, const struct pair_request *own)
{
    struct pair_request *first = NULL;
    for (struct pair_request *at = pool->pair_requests; at != NULL; at = at->next) {
        if (!at->is_taken && is_same_stream(at, own)) {
            at->is_taken = true;
            at->joint = first;
            first = at;
        }
    }
    return first;
}

void pair_store_change(struct api *api, const struct api_right *right, const char *region,
                       struct pair_change *changes, size_t count)
{
    struct update update = {.api = widen(api), .right = right, .region = region};
    struct api_pool *pool = update.api->pool;
    struct pair_request own = {
        .api = update.api, .region = region, .changes = changes, .count = count};
    pthread_mutex_lock(&pool->mutex);
    own.next = pool->pair_requests;
    pool->pair_requests = &own;
    while (must_wait(pool, &own)) {
        pthread_cond_wait(&pool->changed, &pool->mutex);
    }
    struct pair_request *first = own.is_done ? NULL : take_waiting(pool, &own);
    if (first != NULL) {
        pthread_mutex_unlock(&pool->mutex);
        send_joint(&update, first);
        pthread_mutex_lock(&pool->mutex);
        for (; first != NULL; first = first->joint) {
            first->is_done = true;
        }
        pthread_cond_broadcast(&pool->changed);
    }
    struct pair_request **at = &pool->pair_requests;
    while (*at != NULL && *at != &own) {
        at = &(*at)->next;
    }
    *at = own.next;
    pthread_mutex_unlock(&pool->mutex);
    api_reply_end(&update.reply);
}
