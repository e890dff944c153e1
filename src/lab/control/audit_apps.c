/*
 * audit_apps.c - the audit of the work queue, the KV bucket and the object store.
 *
 * How:   an acknowledged job must be finished, or stored above the consumer's ack floor. The worker
 *        records a job before it acknowledges it, so the queue is read first and that record last.
 *        Each key and object is read as an application reads it, and compared with the last
 *        acknowledged version.
 * Rules: a request without a response is an error, never a count.
 * See:   docs/tasks/lab.md "Applications that bind by name"
 */
#include "audit_apps.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/file.h"
#include "lab/env/accounts.h"
#include "lab/workload/bucket_client.h"
#include "lab/workload/bucket_ledger.h"
#include "lab/workload/worker_ledger.h"

#define FINISHED_BYTES_MAX ((size_t)256 << 20)
#define RETRY_MS 100
#define SILENCE_MS 20000

/* ---- the work queue ---- */

static void see_lines(struct audit_run *runs, size_t count, const char *ids)
{
    for (const char *end = strchr(ids, '\n'); end != NULL; ids = end + 1, end = strchr(ids, '\n')) {
        char id[2 * WORKER_RUN_BYTES];
        (void)snprintf(id, sizeof id, "%.*s", (int)(end - ids), ids);
        audit_see(runs, count, id);
    }
}

void audit_jobs_add_up(struct audit_run *runs, size_t count, const char *finished,
                       const char *queued, struct audit_jobs *out)
{
    struct audit_sum unfinished, lost;
    see_lines(runs, count, finished);
    audit_add_up(runs, count, &unfinished);
    see_lines(runs, count, queued);
    audit_add_up(runs, count, &lost);
    *out = (struct audit_jobs){.acked = lost.acked,
                               .finished = lost.acked - unfinished.missing,
                               .waiting = unfinished.missing - lost.missing,
                               .lost = lost.missing,
                               .lost_ranges = lost.ranges,
                               .repeated = unfinished.twice};
}

/* Append the id of each job that the consumer will still deliver, one a line. */
static natsStatus read_queue(jsCtx *js, struct strbuf *ids)
{
    const struct lab_durable *worker = &lab_work_queue.durables[0];
    jsConsumerInfo *consumer = NULL;
    jsStreamInfo *stream = NULL;
    natsStatus status = js_GetConsumerInfo(&consumer, js, worker->stream, worker->name, NULL, NULL);
    if (status == NATS_OK) {
        status = js_GetStreamInfo(&stream, js, worker->stream, NULL, NULL);
    }
    uint64_t seq = status == NATS_OK ? consumer->AckFloor.Stream + 1 : 0;
    if (status == NATS_OK && seq < stream->State.FirstSeq) {
        seq = stream->State.FirstSeq;
    }
    for (; status == NATS_OK && seq <= stream->State.LastSeq; seq++) {
        natsMsg *msg = NULL;
        const char *id = NULL;
        status = js_GetMsg(&msg, js, worker->stream, seq, NULL, NULL);
        if (status == NATS_OK && natsMsgHeader_Get(msg, "Nats-Msg-Id", &id) == NATS_OK) {
            strbuf_printf(ids, "%s\n", id);
        }
        natsMsg_Destroy(msg);
        status = status == NATS_NOT_FOUND ? NATS_OK : status; /* a finished job is removed */
    }
    jsStreamInfo_Destroy(stream);
    jsConsumerInfo_Destroy(consumer);
    RETURN_UNLESS(natsStatus, NATS_OK, status);
    return ids->has_failed ? NATS_NO_MEMORY : NATS_OK;
}

static enum fs_status audit_jobs(jsCtx *js, const char *apps_dir, struct audit_jobs *out,
                                 struct err *err)
{
    struct audit_run runs[AUDIT_RUNS];
    char path[FILE_PATH_BYTES];
    size_t count = 0;
    TEXT_BUF(queued);
    TEXT_BUF(finished);
    enum fs_status status = path_join(path, sizeof path, apps_dir, WORKER_JOBS_ACKED, err);
    if (status == ST_OK) {
        status = audit_runs_read(path, runs, &count, err);
    }
    natsStatus read = status == ST_OK ? read_queue(js, &queued) : NATS_OK;
    if (read != NATS_OK) {
        status = err_set(err, ST_IO, "cannot read the work queue %s: %s",
                         lab_work_queue.origins[0].stream, natsStatus_GetText(read));
    }
    if (status == ST_OK) {
        status = path_join(path, sizeof path, apps_dir, WORKER_JOBS_FINISHED, err);
    }
    if (status == ST_OK && count > 0 &&
        file_read(path, FILE_REGULAR, FINISHED_BYTES_MAX, &finished, NULL) != ST_OK) {
        status = err_set_errno(err, ST_IO, errno, "cannot read %s", path);
    }
    if (status == ST_OK) {
        audit_jobs_add_up(runs, count, finished.text, queued.text, out);
    }
    audit_runs_free(runs, count);
    return status;
}

/* ---- buckets ---- */

/* Read an entry until it has at least the wanted version. *lag_budget_ms is how long all entries
 * together may still wait for a replica that lags. */
static enum bucket_read read_entry(natsConnection *nc, const struct bucket_client *client,
                                   unsigned entry, uint64_t wanted, uint64_t *version,
                                   int *lag_budget_ms)
{
    int64_t silent_mono_ms = clock_mono_ms() + SILENCE_MS;
    for (bool is_first = true;; is_first = false) {
        enum bucket_read result = client->get(nc, entry, version);
        if (result == BUCKET_READ && *version >= wanted) {
            return result;
        }
        if (result == BUCKET_NO_RESPONSE ? clock_mono_ms() >= silent_mono_ms
                                         : *lag_budget_ms <= 0 && !is_first) {
            return result;
        }
        if (result == BUCKET_NO_RESPONSE || *lag_budget_ms > 0) {
            nats_Sleep(RETRY_MS);
            *lag_budget_ms -= result == BUCKET_NO_RESPONSE ? 0 : RETRY_MS;
        }
    }
}

static enum fs_status audit_bucket(natsConnection *nc, const struct bucket_client *client,
                                   const char *apps_dir, struct audit_bucket *out, struct err *err)
{
    struct bucket_ledger ledger;
    char path[FILE_PATH_BYTES];
    int lag_budget_ms = BUCKET_SETTLE_MS;
    if (path_join(path, sizeof path, apps_dir, client->kind, NULL) != ST_OK ||
        !bucket_ledger_read(path, &ledger)) {
        return err_set(err, ST_IO, "cannot read %s/%s", apps_dir, client->kind);
    }
    *out = (struct audit_bucket){.stale_reads = ledger.stale_reads,
                                 .corrupt_reads = ledger.corrupt_reads};
    for (unsigned entry = 0; entry < BUCKET_ENTRIES; entry++) {
        uint64_t version = 0, wanted = ledger.versions[entry];
        if (wanted == 0) {
            continue;
        }
        enum bucket_read result = read_entry(nc, client, entry, wanted, &version, &lag_budget_ms);
        if (result == BUCKET_NO_RESPONSE) {
            return err_set(err, ST_TIMEOUT, "%s does not respond to reads", client->stream);
        }
        out->entries++;
        out->lost += result != BUCKET_READ || version < wanted ? 1 : 0;
    }
    return ST_OK;
}

/* ---- all three ---- */

enum fs_status audit_apps_read(natsConnection *nc, jsCtx *js, const char *lab_dir,
                               struct audit_apps *out, struct err *err)
{
    char dir[FILE_PATH_BYTES];
    *out = (struct audit_apps){.is_present = true};
    TRY(path_join(dir, sizeof dir, lab_dir, WORKER_APPS_FOLDER, err));
    TRY(audit_jobs(js, dir, &out->jobs, err));
    TRY(audit_bucket(nc, &bucket_client_kv, dir, &out->kv, err));
    return audit_bucket(nc, &bucket_client_objects, dir, &out->objects, err);
}

static uint64_t count_bucket_failures(const struct audit_bucket *bucket)
{
    return bucket->lost + bucket->stale_reads + bucket->corrupt_reads;
}

uint64_t audit_apps_failures(const struct audit_apps *apps)
{
    return apps->jobs.lost + count_bucket_failures(&apps->kv) +
           count_bucket_failures(&apps->objects);
}

static void put_bucket(struct json_out *out, const char *key, const struct audit_bucket *bucket)
{
    json_open(out, key, '{');
    json_uint(out, "entries", bucket->entries);
    json_uint(out, "lost", bucket->lost);
    json_uint(out, "stale_reads", bucket->stale_reads);
    json_uint(out, "corrupt_reads", bucket->corrupt_reads);
    json_close(out, '}');
}

void audit_apps_put(struct json_out *out, const struct audit_apps *apps)
{
    if (!apps->is_present) {
        return;
    }
    json_open(out, "work_queue", '{');
    json_uint(out, "acked", apps->jobs.acked);
    json_uint(out, "finished", apps->jobs.finished);
    json_uint(out, "waiting", apps->jobs.waiting);
    json_uint(out, "lost", apps->jobs.lost);
    json_uint(out, "repeated", apps->jobs.repeated);
    audit_put_ranges(out, &apps->jobs.lost_ranges, &lab_work_queue);
    json_close(out, '}');
    put_bucket(out, bucket_client_kv.kind, &apps->kv);
    put_bucket(out, bucket_client_objects.kind, &apps->objects);
}

static void print_bucket(const char *title, const char *entries, const struct audit_bucket *bucket)
{
    (void)printf("%s: %" PRIu64 " %s, %" PRIu64 " lost or outdated; %" PRIu64
                 " stale reads, %" PRIu64 " corrupt reads\n",
                 title, bucket->entries, entries, bucket->lost, bucket->stale_reads,
                 bucket->corrupt_reads);
}

void audit_apps_print(const struct audit_apps *apps)
{
    const struct audit_jobs *jobs = &apps->jobs;
    if (!apps->is_present) {
        return;
    }
    (void)printf("work queue: %" PRIu64 " jobs acknowledged, %" PRIu64 " finished (%" PRIu64
                 " of them more than once), %" PRIu64 " waiting, %" PRIu64 " lost\n",
                 jobs->acked, jobs->finished, jobs->repeated, jobs->waiting, jobs->lost);
    print_bucket("KV bucket", "keys", &apps->kv);
    print_bucket("object store", "objects", &apps->objects);
}
