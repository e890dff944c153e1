/*
 * plain_lines.h - what a model says that is new, as lines with their times.
 */
#ifndef FARSHORE_REPORT_PLAIN_LINES_H
#define FARSHORE_REPORT_PLAIN_LINES_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/model.h"
#include "farshore/core/names.h"
#include "plain_verdict.h"

/* What was said last. Zeroed at the start: then all that the log holds is new. */
struct plain_lines {
    uint64_t printed; /* of model_lines() */
    struct plain_verdict said;
    int64_t said_mono_ns;
};

void plain_line_print(struct strbuf *out, int64_t at_ns, enum severity severity, const char *text);

/* Add the log's new lines, then what is concluded from them. */
void plain_lines_print(struct plain_lines *lines, const struct model *model, struct strbuf *out);

/* What is so, whether it is new or not: regions, links, mirrors by state, DNS, Kubernetes. */
void plain_state_print(const struct model *model, struct strbuf *out);

#endif
