/*
 * split_brain.h - how the drill split-brain decides that a failover was refused. Exposed for tests.
 */
#ifndef FARSHORE_DRILL_SPLIT_BRAIN_H
#define FARSHORE_DRILL_SPLIT_BRAIN_H

#include "farshore/drill/drill.h"

/* Add a plan's STOPs to the report. It fails unless the verdict's guard is one of them. */
enum fs_status split_brain_check_plan(struct drill_report *report, const char *attempt,
                                      struct json_span plan, int code, struct err *err);

/* output is that of `farshore run --json`. It fails unless that guard refused it before any step. */
enum fs_status split_brain_check_run(const char *attempt, const char *output, int code,
                                     struct err *err);

#endif
