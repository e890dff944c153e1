/*
 * worker_bucket.h - a thread that writes to a KV bucket or an object store, and reads back.
 */
#ifndef FARSHORE_LAB_WORKER_BUCKET_H
#define FARSHORE_LAB_WORKER_BUCKET_H

#include <stdint.h>

#include "bucket_client.h"
#include "worker_link.h"
#include "worker_pauses.h"

struct worker_bucket;

/*
 * Start one round every period_ms. The link outlives the thread.
 *
 * apps_dir  an existing folder, for the ledger (bucket_ledger.h).
 *
 * Returns NULL when the ledger cannot be opened, or when out of resources.
 */
struct worker_bucket *worker_bucket_open(struct worker_link *link,
                                         const struct bucket_client *client, int period_ms,
                                         const char *apps_dir);

/* Write its element of the worker's `clients`. Nothing for NULL. */
void worker_bucket_put(struct worker_bucket *bucket, struct json_out *out);

/* Ask the thread to end. NULL is fine. */
void worker_bucket_stop(struct worker_bucket *bucket);

/* Wait until limit_mono_ms and free it; false when the thread does not end, and it is leaked. */
bool worker_bucket_close(struct worker_bucket *bucket, int64_t limit_mono_ms);

#endif
