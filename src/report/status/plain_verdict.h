/*
 * plain_verdict.h - what `--plain` says beside the log's lines: verdicts, the next step, own link.
 */
#ifndef FARSHORE_REPORT_PLAIN_VERDICT_H
#define FARSHORE_REPORT_PLAIN_VERDICT_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/core/advice.h"
#include "farshore/core/kube_overview.h"
#include "farshore/core/model.h"
#include "farshore/core/witness.h"

#define PLAIN_LINE_BYTES 512

/* What was said last. Zeroed at the start: the first call says what is so then. */
struct plain_verdict {
    bool has_begun;
    uint64_t transitions;
    enum verdict own_link;
    enum step_kind step;
    enum severity step_severity;
    char step_region[WITNESS_NAME_BYTES];
    bool has_step;
    bool has_readiness; /* of the standby's Kubernetes cluster */
    enum kube_readiness readiness;
    size_t standby;
    int64_t kube_due_mono_ns;
};

/*
 * A line that has become due, written into text (PLAIN_LINE_BYTES); false when there is none more.
 * To be called until it says so, after each event or before the loop sleeps.
 */
bool plain_verdict_next(struct plain_verdict *said, const struct model *model,
                        enum severity *severity, char *text);

#endif
