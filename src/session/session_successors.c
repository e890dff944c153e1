/*
 * session_successors.c - read this machine's journals on a worker, and publish their promotions.
 *
 * Why:   after a failover without an observer, only the journals say which stream replaced which
 *        origin. Without them a session would assume that the dead region can restart normally.
 * See:   run_history_successors.c; tests/integration/failover/night.py
 */
#include <stdlib.h>

#include "farshore/base/duration.h"
#include "farshore/base/log.h"
#include "farshore/config/disk_check.h"
#include "farshore/config/state_folder.h"
#include "farshore/net/worker.h"
#include "farshore/session/feed.h"
#include "farshore/session/run_history.h"

#define PUBLISH_NS (5 * NS_PER_S) /* keep publishing: a promoted stream may be reported late */

struct session_successors {
    struct loop_queue *loop_queue;
    struct bus *bus;
    struct worker *worker;
    bool has_begun, has_read;
    int64_t until_ns; /* 0: the journals are not read yet, or are released */
    char folder[PLACE_BYTES], cluster[PAST_CLUSTER_BYTES];
    struct plan_past past; /* the worker's until it is done */
};

static void read_journals(void *context)
{
    struct session_successors *successors = context;
    plan_past_read(successors->folder, successors->cluster, &successors->past);
}

static void journals_read(void *context)
{
    struct session_successors *successors = context;
    successors->has_read = true;
    successors->until_ns = model_mono_ns(successors->bus->model) + PUBLISH_NS;
    plan_past_publish_successors(&successors->past, successors->bus);
}

static enum fs_status open_successors(const struct feed_env *env, void **out, struct err *err)
{
    if (env->options->is_view_only) {
        return ST_OK;
    }
    struct session_successors *successors = calloc(1, sizeof(*successors));
    if (successors == NULL) {
        return err_no_memory(err);
    }
    successors->loop_queue = env->loop_queue;
    successors->bus = env->bus;
    *out = successors;
    return ST_OK;
}

static void begin(struct session_successors *successors)
{
    struct err err = {0};
    const struct worker_job job = {read_journals, journals_read, successors};
    plan_past_cluster(successors->bus->model, successors->cluster);
    successors->has_begun = successors->cluster[0] != '\0';
    if (successors->has_begun &&
        state_folder("runs", successors->folder, sizeof(successors->folder)) &&
        worker_start(&successors->worker, successors->loop_queue, &job, &err) != ST_OK) {
        log_write(LOG_LEVEL_WARN, "session", "cannot read the journals: %s", err.text);
    }
}

/* Once the lock bucket identifies the servers, a worker reads the journals. */
static void tick_successors(void *context, const struct feed_env *env)
{
    struct session_successors *successors = context;
    if (!session_is_ready(env->session)) {
        return;
    }
    if (!successors->has_begun) {
        begin(successors);
    } else if (successors->until_ns > model_mono_ns(successors->bus->model)) {
        plan_past_publish_successors(&successors->past, successors->bus);
    } else if (successors->until_ns != 0) {
        successors->until_ns = 0;
        plan_past_end(&successors->past);
    }
}

/* `plan` and `run` read the journals themselves. */
static bool hurry_successors(void *context, const struct agreement *, enum agreement_use use)
{
    struct session_successors *successors = context;
    if (use != AGREE_FOR_STATUS) {
        return true;
    }
    if (!successors->has_begun) {
        begin(successors);
    } else if (successors->until_ns != 0) {
        plan_past_publish_successors(&successors->past, successors->bus);
    }
    return successors->has_read || (successors->has_begun && successors->worker == NULL);
}

static enum fs_status join_successors(void *context, int wait_ms)
{
    struct session_successors *successors = context;
    return worker_leave(successors->worker, wait_ms);
}

static void close_successors(void *context)
{
    AUTO_FREE struct session_successors *successors = context;
    plan_past_end(&successors->past);
}

const struct session_feed feed_successors = {
    .open = open_successors,
    .hurry = hurry_successors,
    .tick = tick_successors,
    .join = join_successors,
    .close = close_successors,
};
