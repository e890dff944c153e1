/*
 * drill_kube.c - find out when a region's pods were Ready.
 *
 * See: docs/tasks/drills.md "With Kubernetes"; tests/e2e/test_drill_kubernetes.py
 */
#include "drill_kube.h"

#include <stdio.h>

#include "drill_journal.h"
#include "farshore/base/clock.h"

#define PODS_NS (300 * NS_PER_S)

struct pods_wait {
    const char *region;
    int64_t since_ns; /* UTC */
};

/* The counts of a cluster that does not respond keep their last values, so their age matters. */
static bool are_pods_ready(void *context, struct json_span status)
{
    const struct pods_wait *wait = context;
    struct json_span row = drill_find_row(json_list(status, "kubernetes"), "region", wait->region);
    int64_t now_ns = 0, age_ms = 0;
    uint64_t workloads = json_u64(row, "workloads.of");
    return json_is_text(row, "api", "OK") && json_get_time(status, "time", &now_ns) &&
           json_get_i64(row, "age_ms", &age_ms) &&
           age_ms <= (now_ns - wait->since_ns) / NS_PER_MS && workloads > 0 &&
           json_u64(row, "workloads.ready") == workloads;
}

enum fs_status drill_kube_await_pods(struct drill *drill, const char *region, struct err *err)
{
    struct pods_wait wait = {.region = region, .since_ns = clock_wall_ns()};
    char what[DRILL_TEXT_BYTES];
    (void)snprintf(what, sizeof(what),
                   "the Kubernetes API server of %s does not respond, or its pods are not Ready",
                   region);
    return drill_await(&drill->runner, what, are_pods_ready, &wait, PODS_NS, err);
}

enum fs_status drill_kube_read_ready_time(const struct drill *drill, int64_t *at_ns,
                                          struct err *err)
{
    const struct drill_run *run = &drill->report->runs[drill->report->run_count - 1];
    TEXT_BUF(journal);
    enum fs_status status = drill_journal_read(run->journal, &journal, err);
    *at_ns = status == ST_OK ? drill_journal_done(journal.text, DRILL_STEP_READY, 0).last.at_ns : 0;
    TRY(status);
    return *at_ns == 0 ? err_set(err, ST_CORRUPT, "the run %s did not wait for any pods", run->run)
                       : ST_OK;
}
