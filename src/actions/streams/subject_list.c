/*
 * subject_list.c - see subject_list.h.
 *
 * How:   a request can name the offset of its page, but not its length, which is 100,000 subjects. So only a
 *        list's end can be asked for in a small reply. Ever longer ends are requested, and the size of each
 *        one predicts that of the next, until the whole list has come or would not fit.
 * See:   tests/unit/actions/streams/test_subject_list.c
 */
#include "subject_list.h"

#include <stdlib.h>
#include <string.h>

#include "actions/client/bulk.h"
#include "farshore/core/formats/info_lists.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/small_json.h"
#include "stream_reader.h"

constexpr uint64_t PAGE_SUBJECTS = 100000; /* JSMaxSubjectDetails */
constexpr uint64_t PAST_THE_END = INT32_MAX;
constexpr uint64_t FIRST_SUBJECTS = 64; /* these fit even if each fills a protocol line */
constexpr uint64_t GROWTH = 8;
constexpr size_t ESCAPES_BYTES = 2; /* an advisory escapes the quotes */

static int compare_rows(const void *a, const void *b)
{
    const struct subject_count *left = a, *right = b;
    return strcmp(left->subject, right->subject);
}

/* Sort the rows, and add up those of the same subject. */
static void merge_rows(struct subject_list *list)
{
    size_t kept = 0;
    if (list->count > 0) {
        qsort(list->rows, list->count, sizeof(*list->rows), compare_rows);
    }
    for (size_t i = 0; i < list->count; i++) {
        if (kept > 0 && compare_rows(&list->rows[kept - 1], &list->rows[i]) == 0) {
            list->rows[kept - 1].messages += list->rows[i].messages;
            free(list->rows[i].subject);
        } else {
            list->rows[kept++] = list->rows[i];
        }
    }
    list->count = kept;
}

/* Full rows are merged first, so the memory grows with the subjects and not with the messages. */
static enum fs_status add_row(struct subject_list *list, const char *subject, uint64_t messages,
                              struct err *err)
{
    if (list->count == list->capacity) {
        merge_rows(list);
        size_t capacity = 2 * list->count + 64;
        struct subject_count *rows = reallocarray(list->rows, capacity, sizeof(*rows));
        if (rows == NULL) {
            return err_no_memory(err);
        }
        list->rows = rows;
        list->capacity = capacity;
    }
    list->rows[list->count] = (struct subject_count){strdup(subject), messages};
    if (list->rows[list->count].subject == NULL) {
        return err_no_memory(err);
    }
    list->count++;
    return ST_OK;
}

static enum fs_status query_page(const struct subject_query *query, uint64_t offset,
                                 struct subject_list *list, struct err *err)
{
    const struct api_request request = {
        .region = query->region,
        .subject = JS_SUBJECT(JS_STREAM_INFO, query->stream),
        .body =
            JSON_BODY(JSON_TEXT("subjects_filter", query->filter), JSON_UINT("offset", offset))};
    TRY(api_read(query->api, &request, &list->info, err));
    list->reply_bytes += list->info.body.length;
    if (list->info.outcome != OUTCOME_OK) {
        return err_set(err, list->info.is_denied ? ST_REFUSED : ST_TIMEOUT,
                       "the subjects of %.200s cannot be listed: %.200s", query->stream,
                       list->info.text);
    }
    return ST_OK;
}

static enum fs_status take_page(struct json_span page, struct subject_list *list, struct err *err)
{
    AUTO_FREE char *subject = malloc(page.length + 1);
    struct json_reader in = json_reader(page);
    if (subject == NULL) {
        return err_no_memory(err);
    }
    for (bool is_open = json_enter_object(&in); is_open && json_key(&in);) {
        uint64_t messages = 0;
        (void)json_token_exact(&in, subject);
        is_open = json_read_u64(&in, &messages);
        TRY(add_row(list, subject, messages, err));
    }
    merge_rows(list);
    return ST_OK;
}

enum fs_status subject_list_query(const struct subject_query *query, struct subject_list *out,
                                  struct err *err)
{
    subject_list_end(out);
    TRY(query_page(query, PAST_THE_END, out, err));
    uint64_t total = json_u64(json_span_buf(&out->info.body), "total");
    for (uint64_t wanted = FIRST_SUBJECTS; total <= PAGE_SUBJECTS; wanted *= GROWTH) {
        uint64_t offset = total > wanted ? total - wanted : 0;
        TRY(query_page(query, offset, out, err));
        struct json_span page = json_get(json_span_buf(&out->info.body), "state.subjects");
        total = json_u64(json_span_buf(&out->info.body), "total");
        if (offset == 0 && total <= PAGE_SUBJECTS) {
            return take_page(page, out, err);
        }
        size_t mean_bytes = total > offset ? page.length / (total - offset) : 0;
        if (!info_list_fits(total, mean_bytes + mean_bytes / 4 + ESCAPES_BYTES,
                            bulk_payload(query->api, query->region))) {
            break;
        }
    }
    return err_set(err, ST_FULL, "%.255s has too many subjects to list", query->stream);
}

enum fs_status subject_list_read(const struct subject_query *query, struct subject_list *out,
                                 struct err *err)
{
    AUTO(stream_reader_close_at) struct stream_reader *reader = NULL;
    struct stream_message message;
    enum fs_status status = subject_list_query(query, out, err);
    if (status != ST_FULL) {
        return status;
    }
    err_reset(err);
    const struct stream_info info = stream_info_of(json_span_buf(&out->info.body));
    const struct stream_range range = {
        .region = query->region,
        .stream = query->stream,
        .first = info.state.first_seq,
        .last = info.state.last_seq,
        .is_bare = true,
        .is_queue = info.config.removes_acked,
        .filters_of = strcmp(query->filter, ">") != 0
                          ? json_span_text(JSON_BODY(JSON_TEXT("filter_subject", query->filter)))
                          : (struct json_span){0}};
    TRY(stream_reader_open(&reader, query->api, &range, err));
    while ((status = stream_reader_next(reader, &message, err)) == ST_OK) {
        TRY(add_row(out, message.subject, 1, err));
    }
    merge_rows(out);
    return status == ST_END ? ST_OK : status == ST_IO ? ST_TIMEOUT : status;
}

static int compare_with_row(const void *subject, const void *row)
{
    return strcmp(subject, ((const struct subject_count *)row)->subject);
}

uint64_t subject_list_find(const struct subject_list *list, const char *subject)
{
    const struct subject_count *row =
        list->count > 0
            ? bsearch(subject, list->rows, list->count, sizeof(*list->rows), compare_with_row)
            : NULL;
    return row != NULL ? row->messages : 0;
}

void subject_list_end(struct subject_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        free(list->rows[i].subject);
    }
    free(list->rows);
    api_reply_end(&list->info);
    *list = (struct subject_list){0};
}
