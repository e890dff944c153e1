/*
 * plain_verdict.h - the `--plain` lines for verdicts, the next step and farshore's own connection.
 */
#ifndef FARSHORE_REPORT_PLAIN_VERDICT_H
#define FARSHORE_REPORT_PLAIN_VERDICT_H

#include <stdint.h>

#include "farshore/core/advice/advice.h"
#include "farshore/core/advice/kube_overview.h"
#include "farshore/core/advice/view_incident.h"
#include "farshore/core/health/witness.h"
#include "farshore/core/model/model.h"

#define PLAIN_LINE_BYTES 512

/* What was last printed. When zeroed, the first calls report the current state. */
struct plain_verdict {
    bool has_begun;
    uint64_t transitions;
    enum verdict own_link;
    enum next_kind step;
    enum severity step_severity;
    char step_region[WITNESS_NAME_BYTES];
    bool has_step;
    int64_t step_due_mono_ns;
    char stages[STAGES * STAGE_TEXT_BYTES]; /* of the incident */
    bool has_readiness;                     /* of the standby's Kubernetes cluster */
    enum kube_readiness readiness;
    size_t standby;
    int64_t kube_due_mono_ns;
};

/* Write the next pending line to text (PLAIN_LINE_BYTES). Call after each event, or before the loop
 * sleeps, until it returns false. */
bool plain_verdict_next(struct plain_verdict *printed, const struct model *model,
                        enum severity *severity, char *text);

#endif
