/*
 * worker.c - run a blocking job on its own thread, and its completion on the loop.
 *
 * The thread posts the completion through the loop queue, and owns the job's context until then.
 *
 * See:   tests/unit/net/loop/test_loop_queue.c
 */
#include "farshore/net/worker.h"
#include "farshore/base/clock.h"

#include <stdlib.h>
#include <time.h>

#include "farshore/base/duration.h"
#include "farshore/base/thread.h"

struct worker {
    struct loop_queue_writer writer; /* reserves memory, so that the completion is not lost */
    struct worker_job job;
    pthread_t thread;
};

static void on_done(void *context, const struct loop_queue_message *)
{
    const struct worker *worker = context;
    worker->job.done(worker->job.context);
}

static void *run_job(void *context)
{
    struct worker *worker = context;
    worker->job.run(worker->job.context);
    loop_queue_call(&worker->writer,
                    &(struct loop_queue_message){.call = on_done, .context = worker});
    loop_queue_writer_end(&worker->writer);
    return NULL;
}

enum fs_status worker_start(struct worker **out, struct loop_queue *loop_queue,
                            const struct worker_job *job, struct err *err)
{
    struct worker *worker = calloc(1, sizeof(*worker));
    if (worker == NULL) {
        return err_set(err, ST_NO_MEMORY, "worker: no memory");
    }
    worker->job = *job;
    loop_queue_writer_begin(&worker->writer, loop_queue);
    enum fs_status status = loop_queue_writer_reserve_call(&worker->writer);
    status = status == ST_OK ? thread_start(&worker->thread, run_job, worker, err)
                             : err_set(err, status, "worker: no memory");
    if (status != ST_OK) {
        loop_queue_writer_drop(&worker->writer);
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
