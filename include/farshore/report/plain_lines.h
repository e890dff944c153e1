/*
 * plain_lines.h - the model's changes as timestamped lines, for `--plain`.
 */
#ifndef FARSHORE_REPORT_PLAIN_LINES_H
#define FARSHORE_REPORT_PLAIN_LINES_H

#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"
#include "farshore/report/plain_verdict.h"

/* What has been printed. When zeroed, the whole log counts as new. */
struct plain_lines {
    uint64_t printed; /* of model_lines() */
    struct plain_verdict said;
    int64_t said_mono_ns;
};

void plain_line_print(struct strbuf *out, int64_t at_ns, enum severity severity, const char *text);

/* Append the new log lines, then any new verdicts and advice. */
void plain_lines_print(struct plain_lines *lines, const struct model *model, struct strbuf *out);

/* Append the current state: regions, links, mirrors by state, DNS and Kubernetes. */
void plain_state_print(const struct model *model, struct strbuf *out);

#endif
