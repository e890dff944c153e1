/*
 * suite.h - the drills of one command line, and the document that reports them.
 */
#ifndef FARSHORE_DRILL_SUITE_H
#define FARSHORE_DRILL_SUITE_H

#include "farshore/drill/baseline.h"

struct drill_entry {
    struct drill_report report;
    char skipped[ERR_TEXT_BYTES]; /* why the drill did not start; "": it did */
};

struct drill_suite {
    bool is_all; /* `drill all`; else there is one entry, and the document is its report */
    struct drill_entry *entries;
    size_t count;
    const struct baselines *baselines; /* of --compare, or NULL */
};

/* Failed if any drill failed; else inconclusive unless every drill ran and passed. */
enum drill_result drill_suite_result(const struct drill_suite *suite);

void drill_suite_markdown(const struct drill_suite *suite, struct strbuf *out);
void drill_suite_json(const struct drill_suite *suite, struct strbuf *buf);

#endif
