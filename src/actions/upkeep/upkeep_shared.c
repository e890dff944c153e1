/*
 * upkeep_shared.c - the lock, the journal and the stream lists of `farshore orphans` and `requeue`.
 *
 * Rules: the journal names no cluster, so that plans do not take it for a run that moved streams.
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/util/small_json.h"
#include "upkeep_impl.h"

#define LIST_WAIT_NS (10 * NS_PER_S) /* the meta leader waits 4 s for silent streams */
#define LIST_PAGE 256                /* JSApiListLimit */

enum fs_status upkeep_hold(const struct upkeep *upkeep, const struct plan_step *step,
                           struct upkeep_hold *out, struct err *err)
{
    const struct lock_options locking = {.api = upkeep->api,
                                         .region = upkeep->lock_region,
                                         .operator_ = upkeep->head.operator_,
                                         .host = upkeep->head.host,
                                         .run = upkeep->head.run,
                                         .permit = upkeep->permit};
    struct api_right *right = &out->right;
    right->permit = upkeep->permit;
    right->step = step->id;
    TRY(lock_take(&right->lock, &locking, err));
    TRY(journal_begin(&right->journal, upkeep->runs_folder, &upkeep->head, step, 1, err));
    const struct run_copy_options copying = {.api = upkeep->api,
                                             .permit = upkeep->permit,
                                             .region = locking.region,
                                             .run = locking.run,
                                             .path = journal_path(right->journal)};
    (void)run_copy_begin(&out->copy, &copying, NULL); /* the local file is authoritative */
    return ST_OK;
}

void upkeep_release(struct upkeep_hold *hold, bool is_done, const char *text)
{
    if (hold->right.journal != NULL) {
        const struct journal_answer outcome = {.outcome = is_done ? OUTCOME_OK : OUTCOME_REFUSED,
                                               .text = text};
        (void)journal_outcome(hold->right.journal, hold->right.step, &outcome, NULL);
        (void)journal_end(hold->right.journal, is_done, text, NULL, NULL);
    }
    (void)run_copy_end(hold->copy, NULL);
    lock_give(hold->right.lock);
    journal_close(hold->right.journal);
    *hold = (struct upkeep_hold){0};
}

/* ---- reading ---- */

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b); /* a row begins with its name */
}

/* *count gets the number of streams on the page, with the silent ones. */
static bool take_page(struct json_span page, struct stream_list *out, size_t *count)
{
    char name[STREAM_NAME_BYTES];
    *count = 0;
    for (struct json_list list = json_list(page, "missing"); json_list_string(&list); ++*count) {
        (void)json_get_text(list.item, "", name, sizeof(name));
        out->lacks_lock = out->lacks_lock || own_is_lock(name);
    }
    for (struct json_list list = json_list(page, "streams"); json_list_object(&list); ++*count) {
        if (out->count % LIST_PAGE == 0) {
            struct listed_stream *rows =
                reallocarray(out->rows, out->count + LIST_PAGE, sizeof(*rows));
            if (rows == NULL) {
                return false;
            }
            out->rows = rows;
        }
        struct listed_stream *row = &out->rows[out->count];
        /* A backslash can only come from text_clean(), and farshore sends no such name. */
        if (json_get_text(list.item, "config.name", row->name, sizeof(row->name)) &&
            strchr(row->name, '\\') == NULL) {
            if ((row->info = strndup(list.item.text, list.item.length)) == NULL) {
                return false;
            }
            out->count++;
        }
    }
    return true;
}

enum fs_status upkeep_list(struct api *api, const char *region, struct stream_list *out,
                           struct err *err)
{
    char body[48];
    API_REPLY(reply);
    const struct api_request request = {
        .region = region, .subject = JS_STREAM_LIST, .body = body, .wait_ns = LIST_WAIT_NS};
    enum fs_status status = ST_OK;
    /* `total` is only the size of the page on older servers: a page that is not full is the last. */
    for (size_t offset = 0, count = LIST_PAGE; status == ST_OK && count >= LIST_PAGE;
         offset += LIST_PAGE) {
        (void)JSON_PRINT(body, JSON_UINT("offset", offset));
        status = api_read(api, &request, &reply, err);
        if (status == ST_OK && reply.outcome != OUTCOME_OK) {
            status = err_set(err, ST_TIMEOUT, "cannot list the streams: %.400s", reply.text);
        } else if (status == ST_OK && !take_page(json_span_buf(&reply.body), out, &count)) {
            status = err_no_memory(err);
        }
    }
    if (out->count > 0) {
        qsort(out->rows, out->count, sizeof(*out->rows), compare_names);
    }
    return status;
}

void upkeep_list_end(struct stream_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        free(list->rows[i].info);
    }
    free(list->rows);
    *list = (struct stream_list){0};
}

struct json_span upkeep_list_find(const struct stream_list *list, const char *name)
{
    const struct listed_stream *row =
        list->count > 0 ? bsearch(name, list->rows, list->count, sizeof(*row), compare_names)
                        : NULL;
    return json_span_text(row != NULL ? row->info : NULL);
}

enum fs_status upkeep_read(struct api *api, const char *region, const char *stream,
                           struct api_reply *reply, struct json_span *info, struct err *err)
{
    const struct api_request request = {.region = region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, stream)};
    enum fs_status status = api_read(api, &request, reply, err);
    *info = (struct json_span){0};
    if (status != ST_OK || reply->code == JS_ERR_NO_STREAM) {
        return status;
    }
    if (reply->outcome != OUTCOME_OK || !json_has(json_span_buf(&reply->body), "config")) {
        return err_set(err, ST_TIMEOUT, "cannot read %.200s: %.280s", stream, reply->text);
    }
    *info = json_span_buf(&reply->body);
    return ST_OK;
}
