/*
 * approval_lines.h - an approval request for people: the same lines in `farshore approve` and in the form.
 */
#ifndef FARSHORE_REPORT_APPROVAL_LINES_H
#define FARSHORE_REPORT_APPROVAL_LINES_H

#include "farshore/core/formats/approval_value.h"

struct approval_line_sink {
    void *context;
    /* label "" continues the line above. */
    void (*put)(void *context, enum severity severity, const char *label, const char *text);
};

/* The most important lines come first. */
void approval_lines(const struct approval_value *request, const struct approval_line_sink *sink);

/* The effect of a decision, as one line of text. */
const char *approval_effect(enum approval_state decision);

#endif
