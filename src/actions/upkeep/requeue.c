/*
 * requeue.c - publish the jobs that only a work queue's mirror has to the queue again.
 *
 * How:   a job counts as taken if the queue no longer has it, and the consumer for its subject is younger
 *        than the job, unless it is at or below its subject's ack floor. The mirror also stores each copy,
 *        whose id names the job's sequence, so a second run leaves that job out.
 * Rules: nothing is published while a subject is uncovered, because the mirror would take the copies too.
 * See:   core/health/mirrors/taken_jobs.h; tests/integration/setup/orphans.py
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "actions/reconcile/copy_message.h"
#include "actions/reconcile/subject_route.h"
#include "actions/streams/stored_message.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/permission.h"
#include "farshore/core/formats/queue_floors.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/small_json.h"
#include "upkeep_impl.h"

struct job {
    uint64_t seq;
    int64_t at_ns;
    bool is_requeued;
};

struct requeue {
    const struct upkeep *upkeep;
    const struct requeue_options *options;
    struct api *api;
    struct stream_list lists[2];
    const char *region, *mirror_region, *mirror;
    struct stream_info queue_info, mirror_info;
    struct strbuf consumers;
    char id_stream[STREAM_NAME_BYTES + 16]; /* the stream's part of a copy's id */
    struct job *jobs;                       /* by sequence */
    size_t count, capacity, sent, finished;
    struct json_span floors; /* missing if they are unknown */
    uint64_t waiting_seq;    /* the queue's next job, as last read */
};

/* ---- the queue, its mirror and its consumers ---- */

static void find_mirror(struct requeue *self, const struct stream_list *list, const char *region)
{
    for (size_t i = 0; i < list->count; i++) {
        const struct stream_info info = stream_info_of(json_span_text(list->rows[i].info));
        bool is_of_queue = stream_config_mirrors(&info.config, self->options->queue) &&
                           info.config.mirror.is_external == (region != self->region);
        if (is_of_queue &&
            (self->mirror == NULL || info.state.last_seq > self->mirror_info.state.last_seq)) {
            self->mirror = list->rows[i].name;
            self->mirror_info = info;
            self->mirror_region = region;
        }
    }
}

static enum fs_status find_streams(struct requeue *self, struct err *err)
{
    const char *const *regions = self->upkeep->regions;
    for (size_t i = 0; i < 2 && regions[i] != NULL; i++) {
        TRY(upkeep_list(self->api, regions[i], &self->lists[i], err));
        const struct stream_info info =
            stream_info_of(upkeep_list_find(&self->lists[i], self->options->queue));
        if (info.config.is_queue && !info.config.is_mirror) {
            self->queue_info = info;
            self->region = regions[i];
        }
    }
    for (size_t i = 0; i < 2 && self->region != NULL; i++) {
        find_mirror(self, &self->lists[i], regions[i]);
    }
    return self->mirror != NULL
               ? ST_OK
               : err_set(err, ST_REFUSED, "%s named %.255s responds in account %.100s",
                         self->region == NULL ? "no work queue" : "no mirror of the work queue",
                         self->options->queue, self->options->account);
}

/* Missing if no consumer covers the subject. */
static struct json_span find_consumer(const struct requeue *self, const char *subject)
{
    for (struct json_list list = json_list(json_span_buf(&self->consumers), "");
         json_list_object(&list);) {
        if (queue_consumer_covers(json_get(list.item, "config"), subject)) {
            return list.item;
        }
    }
    return (struct json_span){0};
}

static bool is_covered(void *context, const char *subject)
{
    return find_consumer(context, subject).length > 0;
}

static enum fs_status read_consumers(struct requeue *self, struct err *err)
{
    char subject[QUEUE_SUBJECT_BYTES];
    TRY(api_list_consumers(self->api, self->region, self->options->queue, &self->consumers, NULL,
                           err));
    if (queue_find_uncovered(self->queue_info.config.raw, is_covered, self, subject)) {
        return err_set(err, ST_REFUSED,
                       "no consumer of %.150s covers %.150s, so the mirror would take the jobs "
                       "again. Create that consumer first",
                       self->options->queue, subject);
    }
    return ST_OK;
}

/* ---- the jobs ---- */

static int compare_jobs(const void *a, const void *b)
{
    uint64_t left = ((const struct job *)a)->seq, right = ((const struct job *)b)->seq;
    return (left > right) - (left < right);
}

static struct job *find_job(const struct requeue *self, uint64_t seq)
{
    const struct job key = {.seq = seq};
    return self->count > 0 ? bsearch(&key, self->jobs, self->count, sizeof(key), compare_jobs)
                           : NULL;
}

static void note_copy(const struct requeue *self, const struct stream_message *message)
{
    char expected[COPY_ID_BYTES];
    const char *id = stream_message_header(message, COPY_ID);
    const char *number = id != NULL ? strrchr(id, ':') : NULL;
    uint64_t seq = 0;
    if (number != NULL && number_parse_u64(number + 1, strlen(number + 1), &seq)) {
        struct job *job = find_job(self, seq);
        copy_make_id(self->id_stream, seq, expected);
        if (job != NULL && strcmp(id, expected) == 0) {
            job->is_requeued = true;
        }
    }
}

/* An old mirror also has the jobs of a deleted queue of this name. */
static bool had_no_worker(const struct requeue *self, const struct stream_message *message)
{
    int64_t consumer_ns = 0;
    (void)json_get_time(find_consumer(self, message->subject), "created", &consumer_ns);
    return message->at_ns >= self->queue_info.created_ns &&
           (self->options->subject != NULL
                ? permission_covers(self->options->subject, message->subject)
                : message->at_ns < consumer_ns);
}

static enum fs_status add_unless_waiting(struct requeue *self, const struct stream_message *message,
                                         struct err *err)
{
    if (self->waiting_seq < message->seq) {
        API_REPLY(reply);
        struct stored_message next;
        enum fs_status status = stored_message_query(self->api, self->region, self->options->queue,
                                                     message->seq, &reply, &next, err);
        if (status != ST_OK && status != ST_END) {
            return status;
        }
        self->waiting_seq = status == ST_OK ? next.seq : UINT64_MAX;
    }
    if (self->waiting_seq == message->seq) {
        return ST_OK;
    }
    if (self->count == self->capacity) {
        struct job *jobs = reallocarray(self->jobs, 2 * self->capacity + 64, sizeof(*jobs));
        if (jobs == NULL) {
            return err_no_memory(err);
        }
        self->jobs = jobs;
        self->capacity = 2 * self->capacity + 64;
    }
    self->jobs[self->count++] = (struct job){.seq = message->seq, .at_ns = message->at_ns};
    return ST_OK;
}

static enum fs_status open_reader(const struct requeue *self, uint64_t first, uint64_t last,
                                  bool is_bare, struct stream_reader **out, struct err *err)
{
    const struct stream_range range = {.region = self->mirror_region,
                                       .stream = self->mirror,
                                       .first = first,
                                       .last = last,
                                       .is_bare = is_bare,
                                       .is_queue =
                                           self->mirror_info.config.retention != RETENTION_LIMITS};
    return first <= last ? stream_reader_open(out, self->api, &range, err) : ST_END;
}

static enum fs_status find_jobs(struct requeue *self, struct err *err)
{
    AUTO(stream_reader_close_at) struct stream_reader *reader = NULL;
    struct stream_message message;
    enum fs_status status = find_streams(self, err);
    if (status == ST_OK) {
        status = read_consumers(self, err);
    }
    struct json_span floors = json_span_text(self->options->floors);
    if (queue_floors_since_ns(floors) >= self->queue_info.created_ns) {
        self->floors = floors; /* an earlier queue of this name had other sequences */
    }
    if (status == ST_OK) {
        status = open_reader(self, self->options->from_seq, self->mirror_info.state.last_seq, true,
                             &reader, err);
    }
    while (status == ST_OK && (status = stream_reader_next(reader, &message, err)) == ST_OK) {
        note_copy(self, &message);
        if (!had_no_worker(self, &message)) {
            continue;
        }
        uint64_t floor = 0;
        if (queue_floors_find(self->floors, message.subject, &floor) && message.seq <= floor) {
            self->finished++;
        } else {
            status = add_unless_waiting(self, &message, err);
        }
    }
    size_t count = 0;
    for (size_t i = 0; i < self->count; i++) {
        self->jobs[count] = self->jobs[i];
        count += self->jobs[i].is_requeued ? 0 : 1;
    }
    self->count = count;
    return status == ST_END ? ST_OK : status;
}

/* ---- publishing ---- */

static enum fs_status await_ack(const struct requeue *self, struct bulk *bulk, uint64_t seq,
                                struct err *err)
{
    struct nats_event *ack = NULL;
    API_REPLY(reply);
    TRY(bulk_take(bulk, API_WAIT_NS, &ack, err));
    api_parse_reply(&reply, ack->bytes, ack->length);
    enum fs_status status = ST_OK;
    if (ack->status != 0 || reply.outcome != OUTCOME_OK ||
        !json_is_text(json_span(ack->bytes, ack->length), "stream", self->options->queue)) {
        status = err_set(err, ST_REFUSED, "the queue did not store job %" PRIu64 ": %.300s", seq,
                         ack->status != 0 ? "no stream accepts its subject" : reply.text);
    }
    free(ack);
    return status;
}

/* One job at a time keeps their order. */
static enum fs_status publish(struct requeue *self, struct bulk *bulk,
                              const struct stream_message *job, struct err *err)
{
    struct json_span config = self->queue_info.config.raw;
    TEXT_BUF(subject);
    TEXT_BUF(headers);
    copy_put_headers(job, self->id_stream, 0, true, &headers);
    copy_put_header(&headers, "Nats-Expected-Stream", self->options->queue);
    if (subject_route(config, job->subject, &subject) == ROUTE_NONE) {
        return err_set(err, ST_REFUSED, "the queue no longer accepts %.300s, of job %" PRIu64,
                       job->subject, job->seq);
    } else if (subject.has_failed || headers.has_failed) {
        return err_no_memory(err);
    }
    const struct nats_outgoing message = {.subject = subject.text,
                                          .body = job->length > 0 ? job->body : NULL,
                                          .body_bytes = job->length,
                                          .packed = headers.text,
                                          .packed_bytes = headers.length};
    TRY(bulk_publish(bulk, &message, 0, err));
    TRY(await_ack(self, bulk, job->seq, err));
    self->sent++;
    return ST_OK;
}

static enum fs_status publish_all(struct requeue *self, const struct api_right *right,
                                  struct err *err)
{
    struct stream_reader *reader = NULL;
    struct stream_message message;
    struct bulk *bulk = NULL;
    uint64_t number = 0, first = self->jobs[0].seq, last = self->jobs[self->count - 1].seq;
    const struct journal_request intent = {.step = right->step,
                                           .region = self->region,
                                           .subject = self->options->queue,
                                           .body = JSON_BODY(JSON_UINT("jobs", self->count),
                                                             JSON_UINT("first", first),
                                                             JSON_UINT("last", last)),
                                           .epoch = lock_epoch(right->lock)};
    TRY(journal_intent(right->journal, &intent, &number, err));
    enum fs_status status = bulk_open_writer(self->api, self->region, 1, &bulk, err);
    if (status == ST_OK) {
        status = open_reader(self, first, last, false, &reader, err);
    }
    while (status == ST_OK && (status = stream_reader_next(reader, &message, err)) == ST_OK) {
        if (find_job(self, message.seq) != NULL &&
            (status = api_check_right(right, err)) == ST_OK) {
            status = publish(self, bulk, &message, err);
        }
    }
    stream_reader_close(reader);
    bulk_close(bulk);
    if (status == ST_END) {
        status = self->sent == self->count
                     ? ST_OK
                     : err_set(err, ST_REFUSED, "the mirror's limits have dropped the other jobs");
    }
    const struct journal_answer answer = {.outcome = status == ST_OK ? OUTCOME_OK : OUTCOME_UNKNOWN,
                                          .text = err->text};
    (void)journal_answer(right->journal, number, &answer, NULL);
    return status;
}

static void report(const struct requeue *self)
{
    char first[DURATION_TEXT_BYTES], last[DURATION_TEXT_BYTES];
    struct strbuf *out = self->upkeep->out;
    if (self->finished > 0) {
        strbuf_printf(out,
                      "Finished jobs that are left out, by their consumers' ack floors: %zu.\n",
                      self->finished);
    } else if (self->count > 0 && self->floors.length == 0) {
        strbuf_put(out,
                   "No ack floors from an observer are used, so finished jobs may be included.\n");
    }
    if (self->count == 0) {
        strbuf_printf(out, "The mirror %s has no job that is missing from %s.\n", self->mirror,
                      self->options->queue);
        return;
    }
    const struct job *oldest = &self->jobs[0], *newest = &self->jobs[self->count - 1];
    time_print_iso(first, oldest->at_ns);
    time_print_iso(last, newest->at_ns);
    strbuf_printf(out,
                  "Jobs that only the mirror %s has: %zu, from sequence %" PRIu64
                  " (%s) to %" PRIu64 " (%s).\n",
                  self->mirror, self->count, oldest->seq, first, newest->seq, last);
    if (self->upkeep->permit == NULL) {
        strbuf_put(out, "A worker may have finished the oldest of them; --from-seq leaves those "
                        "out.\nAdd --yes to publish them to the queue again.\n");
    } else {
        strbuf_printf(out, "Published to %s again: %zu.\n", self->options->queue, self->sent);
    }
}

enum upkeep_result upkeep_requeue(const struct upkeep *upkeep,
                                  const struct requeue_options *options, struct err *err)
{
    struct requeue self = {
        .upkeep = upkeep, .options = options, .api = api_in_account(upkeep->api, options->account)};
    const struct plan_step step = {.kind = DO_SETUP,
                                   .id = "requeue",
                                   .title = "publish the jobs that only the mirror has",
                                   .account = options->account,
                                   .stream = options->queue,
                                   .region = upkeep->lock_region};
    struct upkeep_hold hold = {0};
    (void)snprintf(self.id_stream, sizeof(self.id_stream), "%.255s:requeued", options->queue);
    strbuf_init(&self.consumers, alloc_heap());
    /* The lock comes first, so that two operators do not find the same jobs. */
    enum fs_status status = upkeep->permit != NULL ? upkeep_hold(upkeep, &step, &hold, err) : ST_OK;
    if (status == ST_OK) {
        status = find_jobs(&self, err);
    }
    if (status == ST_OK) {
        status =
            self.count > 0 && upkeep->permit != NULL ? publish_all(&self, &hold.right, err) : ST_OK;
        report(&self);
    }
    upkeep_release(&hold, status == ST_OK, err->text);
    upkeep_list_end(&self.lists[0]);
    upkeep_list_end(&self.lists[1]);
    strbuf_destroy(&self.consumers);
    free(self.jobs);
    if (status != ST_OK) {
        return status == ST_REFUSED ? UPKEEP_FAILED : UPKEEP_UNKNOWN;
    }
    return self.sent < self.count ? UPKEEP_PENDING : UPKEEP_DONE;
}
