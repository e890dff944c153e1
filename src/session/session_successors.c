/*
 * session_successors.c - read this machine's journals off the loop, and publish their promotions.
 *
 * See:   session_successors.h; run_history_successors.c; tests/integration/failover/night.py
 */
#include "session_successors.h"

#include <stdlib.h>

#include "config/disk_check.h"
#include "config/state_folder.h"
#include "farshore/base/duration.h"
#include "farshore/base/log.h"
#include "farshore/net/worker.h"
#include "run_history.h"

#define PUBLISH_NS (5 * NS_PER_S) /* other servers may report a promoted stream after the bucket */

struct session_heirs {
    struct bridge *bridge;
    struct bus *bus;
    struct worker *worker;
    bool has_begun;
    int64_t until_ns; /* 0: the journals are not read yet, or are released */
    char folder[PLACE_BYTES], cluster[PAST_CLUSTER_BYTES];
    struct plan_past past; /* the worker's until it is done */
};

static void read_journals(void *context)
{
    struct session_heirs *heirs = context;
    plan_past_read(heirs->folder, heirs->cluster, &heirs->past);
}

static void journals_read(void *context)
{
    struct session_heirs *heirs = context;
    heirs->until_ns = model_mono_ns(heirs->bus->model) + PUBLISH_NS;
    plan_past_publish_heirs(&heirs->past, heirs->bus);
}

enum fs_status session_heirs_start(struct session_heirs **out, struct bridge *bridge,
                                   struct bus *bus, struct err *err)
{
    *out = calloc(1, sizeof(**out));
    if (*out == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    (*out)->bridge = bridge;
    (*out)->bus = bus;
    return ST_OK;
}

static void begin(struct session_heirs *heirs)
{
    struct err err = {0};
    const struct worker_job job = {read_journals, journals_read, heirs};
    plan_past_cluster(heirs->bus->model, heirs->cluster);
    heirs->has_begun = heirs->cluster[0] != '\0';
    if (heirs->has_begun && state_folder("runs", heirs->folder, sizeof(heirs->folder)) &&
        worker_start(&heirs->worker, heirs->bridge, &job, &err) != ST_OK) {
        log_write(LOG_LEVEL_WARN, "session", "cannot read the journals: %s", err.text);
    }
}

void session_heirs_look(struct session_heirs *heirs)
{
    if (heirs == NULL) {
        return;
    }
    if (!heirs->has_begun) {
        begin(heirs);
    } else if (heirs->until_ns > model_mono_ns(heirs->bus->model)) {
        plan_past_publish_heirs(&heirs->past, heirs->bus);
    } else if (heirs->until_ns != 0) {
        heirs->until_ns = 0;
        plan_past_end(&heirs->past);
    }
}

enum fs_status session_heirs_close(struct session_heirs *heirs, int wait_ms)
{
    if (heirs != NULL) {
        if (worker_leave(heirs->worker, wait_ms) != ST_OK) {
            return ST_TIMEOUT;
        }
        plan_past_end(&heirs->past);
        free(heirs);
    }
    return ST_OK;
}
