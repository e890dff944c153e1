/*
 * worker.c - run a blocking job on its own thread, and its completion on the loop.
 *
 * The thread posts the completion through the bridge, and owns the job's context until then.
 *
 * See:   tests/unit/net/loop/test_bridge.c
 */
#include "farshore/net/worker.h"
#include "farshore/base/clock.h"

#include <stdlib.h>
#include <time.h>

#include "farshore/base/duration.h"
#include "farshore/base/thread.h"

struct worker {
    struct bridge_writer writer; /* reserves memory, so that the completion is not lost */
    struct worker_job job;
    pthread_t thread;
};

static void on_done(void *context, const struct bridge_message *message)
{
    (void)message;
    const struct worker *worker = context;
    worker->job.done(worker->job.context);
}

static void *run_job(void *context)
{
    struct worker *worker = context;
    worker->job.run(worker->job.context);
    bridge_call(&worker->writer, &(struct bridge_message){.call = on_done, .context = worker});
    bridge_writer_end(&worker->writer);
    return NULL;
}

enum fs_status worker_start(struct worker **out, struct bridge *bridge,
                            const struct worker_job *job, struct err *err)
{
    struct worker *worker = calloc(1, sizeof(*worker));
    if (worker == NULL) {
        return err_set(err, ST_NO_MEMORY, "worker: no memory");
    }
    worker->job = *job;
    bridge_writer_begin(&worker->writer, bridge);
    enum fs_status status = bridge_writer_reserve_call(&worker->writer);
    status = status == ST_OK ? thread_start(&worker->thread, run_job, worker, err)
                             : err_set(err, status, "worker: no memory");
    if (status != ST_OK) {
        bridge_writer_drop(&worker->writer);
        free(worker);
        return status;
    }
    *out = worker;
    return ST_OK;
}

enum fs_status worker_leave(struct worker *worker, int wait_ms)
{
    if (worker == NULL) {
        return ST_OK;
    }
    if (!thread_join_until(worker->thread, clock_mono_ns() + wait_ms * NS_PER_MS)) {
        return ST_TIMEOUT;
    }
    free(worker);
    return ST_OK;
}

void worker_join(struct worker *worker)
{
    if (worker == NULL) {
        return;
    }
    pthread_join(worker->thread, NULL);
    free(worker);
}
