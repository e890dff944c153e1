/*
 * compare.h - what got better or worse since an earlier report of the same drill.
 */
#ifndef FARSHORE_DRILL_COMPARE_H
#define FARSHORE_DRILL_COMPARE_H

#include "farshore/drill/baseline.h"

/* A section of the report. */
void compare_markdown(const struct drill_report *report, const struct baseline *baseline,
                      struct strbuf *out);

/* The member "comparison". */
void compare_json(const struct drill_report *report, const struct baseline *baseline,
                  struct json_out *out);

#endif
