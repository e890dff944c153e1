/*
 * worker_bucket.c - the workload of a KV bucket or an object store.
 *
 * How:   each round overwrites entry 0 and reads it back, which finds stale reads. It also writes one
 *        of the other entries in turn. Those stay unchanged for minutes, so that the audit finds a
 *        write that a failover lost.
 * Rules: a version is the time of its put, so it also increases across restarts of the worker.
 * See:   docs/tasks/lab.md "Applications that bind by name"
 */
#include "worker_bucket.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "bucket_ledger.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/thread.h"

#define READ_ATTEMPTS 5
#define NAP_MS 50

struct worker_bucket {
    struct worker_link *link;
    const struct bucket_client *client;
    int period_ms;
    pthread_t thread;
    atomic_bool should_stop;
    pthread_mutex_t mutex; /* over pauses */
    struct worker_pauses pauses;
    /* The rest is the thread's own. */
    int ledger_fd;
    struct bucket_ledger ledger;
    struct bucket_floor floor; /* of entry 0 */
    uint64_t version;
    unsigned rounds;
};

static bool put_entry(struct worker_bucket *bucket, natsConnection *nc, unsigned entry)
{
    if (!bucket->client->put(nc, entry, bucket->version)) {
        return false;
    }
    bucket_ledger_set(bucket->ledger_fd, &bucket->ledger, &bucket->ledger.versions[entry],
                      bucket->version);
    return true;
}

static void count_bad_read(struct worker_bucket *bucket, uint64_t *count, const char *what,
                           uint64_t version)
{
    bucket_ledger_set(bucket->ledger_fd, &bucket->ledger, count, *count + 1);
    (void)fprintf(stderr, "%s: %s read: wrote version %" PRIu64 ", read version %" PRIu64 "\n",
                  bucket->client->stream, what, bucket->version, version);
}

/* Does a read of entry 0 return what was just written? */
static bool read_back(struct worker_bucket *bucket, natsConnection *nc)
{
    for (int attempt = 0; attempt < READ_ATTEMPTS; attempt++) {
        uint64_t version = 0;
        enum bucket_read result = bucket->client->get(nc, 0, &version);
        if (result == BUCKET_NO_RESPONSE) {
            return false;
        }
        if (result == BUCKET_CORRUPT) {
            count_bad_read(bucket, &bucket->ledger.corrupt_reads, "corrupt", version);
            return false;
        }
        if (version < bucket->floor.version) {
            count_bad_read(bucket, &bucket->ledger.stale_reads, "stale", version);
            return false;
        }
        if (result == BUCKET_READ && version == bucket->version) {
            return true;
        }
        nats_Sleep(NAP_MS);
    }
    return false;
}

static void run_round(struct worker_bucket *bucket, natsConnection *nc)
{
    uint64_t now_ms = (uint64_t)(clock_wall_ns() / NS_PER_MS);
    bucket->version = now_ms > bucket->version ? now_ms : bucket->version + 1;
    if (nc == NULL || !put_entry(bucket, nc, 1 + bucket->rounds % (bucket->client->entries - 1)) ||
        !put_entry(bucket, nc, 0)) {
        bucket->floor = (struct bucket_floor){.version = 0};
        return;
    }
    bucket->rounds++;
    bucket_floor_raise(&bucket->floor, bucket->version, clock_mono_ms());
    if (read_back(bucket, nc)) {
        pthread_mutex_lock(&bucket->mutex);
        worker_pauses_add(&bucket->pauses, clock_wall_ns() / NS_PER_MS, bucket->period_ms);
        pthread_mutex_unlock(&bucket->mutex);
    }
}

static void *run_bucket(void *argument)
{
    struct worker_bucket *bucket = argument;
    while (!atomic_load(&bucket->should_stop)) {
        uint64_t generation = 0;
        int64_t next_mono_ms = clock_mono_ms() + bucket->period_ms;
        natsConnection *nc = worker_link_borrow(bucket->link, &generation);
        run_round(bucket, nc);
        if (nc != NULL) {
            worker_link_return(bucket->link);
        }
        while (!atomic_load(&bucket->should_stop) && clock_mono_ms() < next_mono_ms) {
            nats_Sleep(NAP_MS);
        }
    }
    nats_ReleaseThreadMemory();
    return NULL;
}

static void free_bucket(struct worker_bucket *bucket)
{
    file_close(bucket->ledger_fd);
    pthread_mutex_destroy(&bucket->mutex);
    free(bucket);
}

struct worker_bucket *worker_bucket_open(struct worker_link *link,
                                         const struct bucket_client *client, int period_ms,
                                         const char *apps_dir)
{
    char path[FILE_PATH_BYTES];
    struct worker_bucket *bucket = calloc(1, sizeof *bucket);
    if (bucket == NULL) {
        return NULL;
    }
    bucket->link = link;
    bucket->client = client;
    bucket->period_ms = period_ms;
    bucket->ledger_fd = -1;
    pthread_mutex_init(&bucket->mutex, NULL);
    if (path_join(path, sizeof path, apps_dir, client->kind, NULL) == ST_OK &&
        bucket_ledger_read(path, &bucket->ledger)) {
        bucket->ledger_fd = file_create(path, O_WRONLY | O_NOFOLLOW);
    }
    if (bucket->ledger_fd < 0 || pthread_create(&bucket->thread, NULL, run_bucket, bucket) != 0) {
        free_bucket(bucket);
        return NULL;
    }
    return bucket;
}

void worker_bucket_put(struct worker_bucket *bucket, struct json_out *out)
{
    if (bucket != NULL) {
        pthread_mutex_lock(&bucket->mutex);
        worker_pauses_put(out, bucket->client->kind, bucket->client->stream, &bucket->pauses);
        pthread_mutex_unlock(&bucket->mutex);
    }
}

void worker_bucket_stop(struct worker_bucket *bucket)
{
    if (bucket != NULL) {
        atomic_store(&bucket->should_stop, true);
    }
}

bool worker_bucket_close(struct worker_bucket *bucket, int64_t limit_mono_ms)
{
    if (bucket == NULL) {
        return true;
    }
    worker_bucket_stop(bucket);
    if (!thread_join_until(bucket->thread, limit_mono_ms * NS_PER_MS)) {
        pthread_detach(bucket->thread);
        return false;
    }
    free_bucket(bucket);
    return true;
}
