/*
 * job_batch.c - see job_batch.h.
 *
 * Facts: any replica may answer, and so may a mirror, under its own name. A replica that lags lacks only the newest
 *        jobs. The servers append their headers to the job's, which may have the same names.
 * See:   tests/integration/keep_names/queue_copy.py
 */
#include "job_batch.h"

#include <stdlib.h>
#include <string.h>

#include "actions/client/bulk.h"
#include "farshore/base/base64.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/util/small_json.h"

constexpr uint64_t JOBS_MOST = 4096;
constexpr int64_t ANSWER_NS = 2 * NS_PER_S; /* for the next reply */

enum added_header {
    STREAM,
    SUBJECT,
    SEQUENCE,
    TIME,
    PENDING,
    PREVIOUS,
    ADDED_HEADERS
};

static const char *const added_names[ADDED_HEADERS] = {"Nats-Stream",      "Nats-Subject",
                                                       "Nats-Sequence",    "Nats-Time-Stamp",
                                                       "Nats-Num-Pending", "Nats-Last-Sequence"};

static const char *text_after(const char *text)
{
    return text + strlen(text) + 1;
}

/* Each value points into the reply, and is NULL if that lacks the header. */
static void find_added(const struct nats_event *reply, const char *values[ADDED_HEADERS])
{
    for (const char *name = reply->headers; name < reply->headers + reply->header_bytes;
         name = text_after(text_after(name))) {
        for (size_t i = 0; i < ADDED_HEADERS; i++) {
            values[i] = strcmp(name, added_names[i]) == 0 ? text_after(name) : values[i];
        }
    }
}

static void put_own_headers(const struct nats_event *reply, const char *const added[ADDED_HEADERS],
                            struct strbuf *out)
{
    for (const char *name = reply->headers; name < reply->headers + reply->header_bytes;
         name = text_after(text_after(name))) {
        bool is_added = false;
        for (size_t i = 0; i < ADDED_HEADERS; i++) {
            is_added = is_added || added[i] == text_after(name);
        }
        if (!is_added) {
            STRBUF_PUT(out, out->length == 0 ? "NATS/1.0\r\n" : "", name, ": ", text_after(name),
                       "\r\n");
        }
    }
    strbuf_put(out, out->length > 0 ? "\r\n" : "");
}

static enum fs_status put_job(const struct nats_event *reply,
                              const char *const added[ADDED_HEADERS], uint64_t seq,
                              struct strbuf *out, struct err *err)
{
    TEXT_BUF(headers);
    TEXT_BUF(hdrs);
    TEXT_BUF(data);
    put_own_headers(reply, added, &headers);
    base64_put(&hdrs, headers.text, headers.length, BASE64_STANDARD);
    base64_put(&data, reply->bytes, reply->length, BASE64_STANDARD);
    if (headers.has_failed || hdrs.has_failed || data.has_failed) {
        return err_no_memory(err);
    }
    JSON_PUT(out, JSON_TEXT("subject", added[SUBJECT]), JSON_UINT("seq", seq),
             JSON_IF(hdrs.length > 0, JSON_TEXT("hdrs", hdrs.text)),
             JSON_IF(data.length > 0, JSON_TEXT("data", data.text)),
             JSON_TEXT("time", added[TIME]));
    strbuf_put_char(out, '\n');
    return strbuf_check(out, err);
}

static bool read_number(const char *text, uint64_t *out)
{
    return text != NULL && number_parse_u64(text, strlen(text), out);
}

enum fs_status job_batch_get(const struct job_batch *batch, struct strbuf *out, uint64_t *covered,
                             struct err *err)
{
    AUTO(bulk_close_at) struct bulk *bulk = NULL;
    TRY(bulk_open_batch(batch->api, batch->region, &bulk, err));
    TRY(bulk_get_batch(bulk, batch->queue, batch->first, JOBS_MOST, batch->bytes, err));
    for (*covered = 0;;) {
        AUTO_FREE struct nats_event *reply = NULL;
        const char *added[ADDED_HEADERS] = {0};
        uint64_t seq = 0, previous = 0;
        TRY(bulk_take(bulk, ANSWER_NS, &reply, err));
        if (reply->header_bytes == SIZE_MAX) {
            return err_set(err, ST_CORRUPT, "a job's headers are damaged");
        }
        find_added(reply, added);
        if (!read_number(added[SEQUENCE], &seq) || seq > batch->last) { /* the end, or no job */
            return ST_OK;
        }
        if (!text_equal(added[STREAM], batch->queue) || !read_number(added[PREVIOUS], &previous) ||
            previous != *covered || added[SUBJECT] == NULL || added[TIME] == NULL) {
            return err_set(err, ST_CORRUPT, "a reply is missing, or is another stream's");
        }
        TRY(put_job(reply, added, seq, out, err));
        *covered = seq;
    }
}
