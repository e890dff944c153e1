/*
 * job_pages.c - see job_pages.h.
 *
 * See: tests/integration/keep_names/queue_copy.py
 */
#include "job_pages.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/info_lists.h"
#include "farshore/core/formats/queue_copy.h"
#include "message_gets.h"
#include "stored_message.h"
#include "subject_list.h"

constexpr size_t PART_BYTES = 256 << 10;
constexpr size_t HEADER_BYTES = 256; /* of max_payload */
constexpr size_t PARTS_AT_ONCE = 16;
constexpr size_t PAGE_SUBJECT_BYTES = STREAM_NAME_BYTES + 64;
constexpr int64_t ANSWER_NS = 5 * NS_PER_S;

static void put_subject(const struct job_pages *pages, struct page_id id,
                        char out[PAGE_SUBJECT_BYTES])
{
    (void)snprintf(out, PAGE_SUBJECT_BYTES, PAGES_SUBJECT "%.255s.%" PRIu64 ".%" PRIu64,
                   pages->copy, id.key, id.part);
}

/* ---- reading ---- */

struct reading {
    const struct page_id *ids;
    struct page_visitor visitor;
};

static enum fs_status visit_message(void *context, size_t index, struct json_span message,
                                    struct err *err)
{
    const struct reading *reading = context;
    TEXT_BUF(text);
    if (!stored_message_put_bytes(json_get(message, "data"), &text)) {
        return err_set(err, ST_CORRUPT, "a page of jobs cannot be decoded");
    }
    TRY(strbuf_check(&text, err));
    return reading->visitor.visit(reading->visitor.context, reading->ids[index],
                                  json_span_buf(&text), err);
}

enum fs_status job_pages_read(const struct job_pages *pages, const struct page_id *ids,
                              size_t count, struct page_visitor visitor, struct err *err)
{
    char stream[STREAM_NAME_BYTES], subjects[PARTS_AT_ONCE][PAGE_SUBJECT_BYTES];
    (void)queue_copy_pages_name(pages->copy, stream);
    for (size_t done = 0, now = 0; done < count; done += now) {
        struct message_get rows[PARTS_AT_ONCE];
        struct reading reading = {ids + done, visitor};
        const struct message_gets gets = {pages->api, pages->region, stream, visit_message,
                                          &reading};
        for (now = 0; now < PARTS_AT_ONCE && done + now < count; now++) {
            put_subject(pages, ids[done + now], subjects[now]);
            rows[now] = (struct message_get){subjects[now], BULK_LAST};
        }
        TRY(message_gets_send(&gets, rows, now, err));
    }
    return ST_OK;
}

/* False for a subject that no page has. */
static bool read_id(const struct job_pages *pages, const char *subject, struct page_id *out)
{
    size_t start = strlen(PAGES_SUBJECT) + strlen(pages->copy) + 1;
    const char *dot = strlen(subject) > start ? strchr(subject + start, '.') : NULL;
    return dot != NULL &&
           number_parse_u64(subject + start, (size_t)(dot - subject) - start, &out->key) &&
           number_parse_u64(dot + 1, strlen(dot + 1), &out->part);
}

static int compare_ids(const void *a, const void *b)
{
    const struct page_id *one = a, *other = b;
    return one->key != other->key ? (one->key > other->key) - (one->key < other->key)
                                  : (one->part > other->part) - (one->part < other->part);
}

static enum fs_status read_last(struct job_pages *pages, size_t most, struct page_visitor visitor,
                                struct err *err)
{
    char stream[STREAM_NAME_BYTES];
    (void)queue_copy_pages_name(pages->copy, stream);
    AUTO(subject_list_end) struct subject_list list = {0};
    const struct subject_query query = {pages->api, pages->region, stream, ">"};
    TRY(subject_list_query(&query, &list, err));
    const struct stream_info info = stream_info_of(json_span_buf(&list.info.body));
    if (!info.is_led) {
        return err_set(err, ST_TIMEOUT, "%.255s has no leader", stream);
    }
    pages->last_seq = info.state.last_seq;
    AUTO_FREE struct page_id *ids = calloc(list.count + 1, sizeof(*ids));
    if (ids == NULL) {
        return err_no_memory(err);
    }
    size_t count = 0;
    for (size_t i = 0; i < list.count; i++) {
        count += read_id(pages, list.rows[i].subject, &ids[count]) ? 1 : 0;
    }
    qsort(ids, count, sizeof(*ids), compare_ids);
    size_t skipped = count > most ? count - most : 0;
    return job_pages_read(pages, ids + skipped, count - skipped, visitor, err);
}

enum fs_status job_pages_read_all(struct job_pages *pages, struct page_visitor visitor,
                                  struct err *err)
{
    return read_last(pages, SIZE_MAX, visitor, err);
}

enum fs_status job_pages_read_newest(struct job_pages *pages, struct page_visitor visitor,
                                     struct err *err)
{
    return read_last(pages, PARTS_AT_ONCE, visitor, err);
}

/* ---- writing ---- */

size_t job_pages_part_bytes(const struct job_pages *pages)
{
    size_t payload = bulk_payload(pages->api, pages->region);
    return payload > 2 * HEADER_BYTES && payload < PART_BYTES + HEADER_BYTES
               ? payload - HEADER_BYTES
               : PART_BYTES;
}

/* Removed pages are listed for another second, so half of the list is left to them. */
bool job_pages_can_list(const struct job_pages *pages, size_t count)
{
    char subject[PAGE_SUBJECT_BYTES];
    put_subject(pages, (struct page_id){UINT64_MAX, 0}, subject);
    return info_list_fits(2 * count, strlen(subject), bulk_payload(pages->api, pages->region));
}

enum fs_status job_pages_write(struct job_pages *pages, struct page_id id, struct json_span text,
                               struct err *err)
{
    char subject[PAGE_SUBJECT_BYTES], expected[NUMBER_TEXT_BYTES];
    if (pages->pending == PARTS_AT_ONCE) {
        TRY(job_pages_settle(pages, err));
    }
    pages->is_unsure = true;
    if (pages->writer == NULL) {
        TRY(bulk_open_writer(pages->api, pages->region, PARTS_AT_ONCE, &pages->writer, err));
    }
    put_subject(pages, id, subject);
    number_print_u64(expected, pages->last_seq++);
    const struct nats_header headers[] = {{"Nats-Expected-Last-Sequence", expected},
                                          {"Nats-TTL", "1s"}};
    const struct nats_outgoing page = {.subject = subject,
                                       .body = text.length > 0 ? text.text : "",
                                       .body_bytes = text.length,
                                       .headers = headers,
                                       .header_count = text.length > 0 ? 1 : 2,
                                       .packed = ""};
    return bulk_publish(pages->writer, &page, pages->pending++, err);
}

static enum fs_status check_ack(const struct job_pages *pages, const struct nats_event *reply,
                                struct err *err)
{
    char why[ERR_TEXT_BYTES / 2] = "";
    struct json_span ack = json_span(reply->bytes, reply->length);
    uint64_t code = json_u64(ack, "error.err_code");
    if (!json_has(ack, "error")) {
        return json_u64(ack, "seq") > 0
                   ? ST_OK
                   : err_set(err, ST_TIMEOUT, "the pages of %.255s do not respond", pages->copy);
    }
    (void)json_get_text(ack, "error.description", why, sizeof(why));
    return code == JS_ERR_WRONG_LAST_SEQ || code == JS_ERR_WRITE_IN_FLIGHT
               ? err_set(err, ST_AGAIN, "another observer writes the pages")
               : err_set(err, ST_FULL, "the servers refuse a page: %s", why);
}

enum fs_status job_pages_settle(struct job_pages *pages, struct err *err)
{
    for (; pages->pending > 0; pages->pending--) {
        AUTO_FREE struct nats_event *reply = NULL;
        TRY(bulk_take(pages->writer, ANSWER_NS, &reply, err));
        TRY(check_ack(pages, reply, err));
    }
    job_pages_end(pages);
    return ST_OK;
}

void job_pages_end(struct job_pages *pages)
{
    bulk_close(TAKE(pages->writer));
    pages->pending = 0;
    pages->is_unsure = false;
}
