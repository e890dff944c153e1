/*
 * consumer_lists.c - read a stream's consumers once, and look them up by name.
 *
 * See: consumer_lists.h; tests/unit/actions/executor/test_run_consumers.c
 */
#include "consumer_lists.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/stream_ref.h"

#define NAME_BYTES (4 * STREAM_NAME_BYTES) /* each byte may be shown as \xNN */

struct listed_consumer {
    char *name;
    struct json_span info; /* empty if the consumer did not respond */
};

static int compare_rows(const void *left, const void *right)
{
    const struct listed_consumer *a = left, *b = right;
    return strcmp(a->name, b->name);
}

static int compare_name(const void *name, const void *row)
{
    return strcmp(name, ((const struct listed_consumer *)row)->name);
}

/* False without memory. */
static bool index_rows(struct consumer_list *list)
{
    struct json_span text = json_span_buf(&list->text);
    size_t count = 0;
    for (struct json_list rows = json_list(text, ""); json_list_object(&rows);) {
        count++;
    }
    list->rows = calloc(count + 1, sizeof(*list->rows));
    if (list->rows == NULL) {
        return false;
    }
    for (struct json_list rows = json_list(text, ""); json_list_object(&rows);) {
        char name[NAME_BYTES] = "";
        /* The row of a consumer that is silent or offline has its name only in its config. */
        bool has_responded =
            json_get_text(rows.item, "name", name, sizeof(name)) && name[0] != '\0';
        if (!has_responded) {
            (void)consumer_read_name(json_get(rows.item, "config"), name, sizeof(name));
        }
        list->rows[list->count] = (struct listed_consumer){
            .name = strdup(name), .info = has_responded ? rows.item : json_span_text(NULL)};
        if (list->rows[list->count++].name == NULL) {
            return false;
        }
    }
    qsort(list->rows, list->count, sizeof(*list->rows), compare_rows);
    return true;
}

void consumer_list_read(struct consumer_list *list, struct api *api, const char *region,
                        const char *stream)
{
    LOCK_SCOPE(&list->mutex);
    if (!list->is_read) {
        list->is_read = true;
        strbuf_init(&list->text, alloc_heap());
        enum fs_status status =
            api_list_consumers(api, region, stream, &list->text, &list->has_silent, &list->err);
        if (status == ST_OK && !index_rows(list)) {
            status = err_no_memory(&list->err);
        }
        list->err.status = status;
    }
}

enum step_check consumer_list_find(const struct consumer_list *list, const char *name,
                                   struct json_span *info)
{
    *info = json_span_text(NULL);
    if (list->err.status != ST_OK) {
        return STEP_CHECK_NO_RESPONSE;
    }
    const struct listed_consumer *row =
        bsearch(name, list->rows, list->count, sizeof(*row), compare_name);
    if (row == NULL) {
        return STEP_CHECK_NO;
    }
    *info = row->info;
    return info->length > 0 ? STEP_CHECK_YES : STEP_CHECK_NO_RESPONSE;
}

void consumer_list_end(struct consumer_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        free(list->rows[i].name);
    }
    free(list->rows);
    if (list->is_read) {
        strbuf_destroy(&list->text);
    }
    pthread_mutex_destroy(&list->mutex);
}

/* ---- the lists of one stream and its interim stream ---- */

struct json_span consumer_lists_stream(struct consumer_lists *lists, struct step_ctx *ctx)
{
    pthread_mutex_lock(&lists->mutex);
    if (!lists->has_stream &&
        step_query_stream(ctx, ctx->step->stream, &lists->stream) != STEP_CHECK_YES) {
        api_reply_end(&lists->stream);
    }
    lists->has_stream = true;
    pthread_mutex_unlock(&lists->mutex);
    return json_span_buf(&lists->stream.body);
}

const struct consumer_list *consumer_lists_of(struct consumer_lists *lists,
                                              const struct step_ctx *ctx, const char *stream)
{
    struct consumer_list *list =
        text_equal(stream, ctx->step->stream) ? &lists->own : &lists->interim;
    consumer_list_read(list, ctx->api, ctx->step->region, stream);
    return list;
}

void consumer_lists_prefetch(struct consumer_lists *lists, struct step_ctx *ctx, size_t part)
{
    char interim[STREAM_NAME_BYTES];
    bool has_interim = ctx->step->kind == DO_ADOPT &&
                       step_planned_text(ctx, PLAN_INTERIM, interim, sizeof(interim));
    if (part == 0) {
        (void)consumer_lists_of(lists, ctx, ctx->step->stream);
    } else if (has_interim && part == 1) {
        (void)consumer_lists_of(lists, ctx, interim);
    } else if (has_interim) {
        (void)consumer_lists_stream(lists, ctx);
    }
}

void consumer_lists_end(struct consumer_lists *lists)
{
    consumer_list_end(&lists->own);
    consumer_list_end(&lists->interim);
    api_reply_end(&lists->stream);
    pthread_mutex_destroy(&lists->mutex);
    pthread_rwlock_destroy(&lists->turn);
}
