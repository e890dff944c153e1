/*
 * copied_jobs.c - see copied_jobs.h.
 *
 * Facts: a consumer's ack floor passes the jobs that it has given up, and it counts those as redelivered.
 * See:   adopt_presets.c; tests/integration/keep_names/queue_copy.py
 */
#include "copied_jobs.h"

#include <inttypes.h>

#include "actions/steps/mirrors/repair_impl.h"
#include "actions/streams/job_pages.h"
#include "actions/streams/stored_message.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/util/json_lines.h"
#include "marker_pause.h"

constexpr size_t JOB_SUBJECT_BYTES = 4096; /* a server's default max_control_line */

struct reading {
    struct copied_jobs *jobs;
    struct strbuf page; /* the parts so far */
    struct page_id next;
};

/* A page lacks a part only while it is written or removed, so its job is not copied yet, or finished. */
static enum fs_status take_part(void *context, struct page_id id, struct json_span text,
                                struct err *err)
{
    struct reading *reading = context;
    struct copied_jobs *jobs = reading->jobs;
    if (id.part == 0) {
        strbuf_reset(&reading->page);
    } else if (id.key != reading->next.key || id.part != reading->next.part) {
        return ST_OK;
    }
    if (text.length == 0) {
        return ST_OK;
    }
    reading->next = (struct page_id){id.key, id.part + 1};
    strbuf_put_bytes(&reading->page, text.text, text.length);
    TRY(strbuf_check(&reading->page, err));
    if (text.text[text.length - 1] != '\n') {
        return ST_OK;
    }
    for (struct json_lines lines = json_lines(json_span_buf(&reading->page));
         json_lines_next(&lines);) {
        uint64_t seq = json_u64(lines.item, "seq");
        if (seq == 0) {
            return err_set(err, ST_CORRUPT, "the page of job %" PRIu64 " is damaged", id.key);
        }
        if (seq > jobs->last_seq && seq < jobs->next_seq) {
            strbuf_put_bytes(&jobs->lines, lines.item.text, lines.item.length + 1);
            jobs->first_seq = jobs->first_seq > 0 ? jobs->first_seq : seq;
            jobs->last_seq = seq;
        }
    }
    return strbuf_check(&jobs->lines, err);
}

enum fs_status copied_jobs_read(struct step_ctx *ctx, struct copied_jobs *out, struct err *err)
{
    struct stream_state copy = {0};
    strbuf_init(&out->lines, alloc_heap());
    if (step_query_expected_state(ctx, &copy) != STEP_CHECK_YES) {
        return err_set(err, ST_TIMEOUT, "%s", ctx->text);
    }
    out->next_seq = copy.messages > 0 ? copy.first_seq : copy.last_seq + 1;
    struct job_pages pages = {
        .api = ctx->api, .region = ctx->step->region, .copy = ctx->step->expect};
    struct reading reading = {.jobs = out};
    strbuf_init(&reading.page, alloc_heap());
    enum fs_status status =
        job_pages_read_all(&pages, (struct page_visitor){take_part, &reading}, err);
    strbuf_destroy(&reading.page);
    return status;
}

void copied_jobs_end(struct copied_jobs *jobs)
{
    strbuf_destroy(&jobs->lines);
}

/* The pages may still have the jobs that were finished in the last second, and those are the newest. */
void copied_jobs_find_given_up(const struct copied_jobs *jobs, struct json_span consumer,
                               struct snapshot_position *position)
{
    char subject[JOB_SUBJECT_BYTES];
    uint64_t left = json_u64(consumer, COPY_GIVEN_UP_MOST);
    for (struct json_lines lines = json_lines(json_span_buf(&jobs->lines));
         left > 0 && json_lines_next(&lines);) {
        uint64_t seq = json_u64(lines.item, "seq");
        if (seq > position->floor) {
            return;
        }
        if (json_get_text(lines.item, "subject", subject, sizeof(subject)) &&
            marker_is_for(consumer, subject)) {
            seq_set_add(&position->given_up, (struct seq_range){seq, seq, seq});
            left--;
        }
    }
}

enum fs_status copied_jobs_put(const struct copied_jobs *jobs, struct strbuf *archive,
                               struct err *err)
{
    char subject[JOB_SUBJECT_BYTES];
    TEXT_BUF(headers);
    TEXT_BUF(body);
    for (struct json_lines lines = json_lines(json_span_buf(&jobs->lines));
         json_lines_next(&lines);) {
        struct archive_message job = {.subject = subject, .seq = json_u64(lines.item, "seq")};
        strbuf_reset(&headers);
        strbuf_reset(&body);
        if (!json_get_text(lines.item, "subject", subject, sizeof(subject)) ||
            !json_get_time(lines.item, "time", &job.at_ns) || job.at_ns < 0 ||
            !stored_message_put_bytes(json_get(lines.item, "hdrs"), &headers) ||
            !stored_message_put_bytes(json_get(lines.item, "data"), &body)) {
            return err_set(err, ST_CORRUPT, "job %" PRIu64 " cannot be decoded", job.seq);
        }
        TRY(strbuf_check(&headers, err));
        TRY(strbuf_check(&body, err));
        job.headers = json_span_buf(&headers);
        job.body = json_span_buf(&body);
        empty_archive_add_message(archive, &job);
    }
    return strbuf_check(archive, err);
}
