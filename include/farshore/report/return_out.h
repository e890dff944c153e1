/*
 * return_out.h - what `plan return` and `run return` print.
 */
#ifndef FARSHORE_REPORT_RETURN_OUT_H
#define FARSHORE_REPORT_RETURN_OUT_H

#include <stddef.h>
#include <stdint.h>

struct model;

/* Print the result for one server, formatted like a step of a run. */
void return_print_step(bool is_json, const char *step, bool is_done, int64_t took_ns,
                       const char *text);

/* The last line; result is DONE, STOPPED or REFUSED. */
void return_print_end(bool is_json, const char *result, const char *text);

/*
 * What to do for a region of the model, and what its servers show.
 *
 * Returns  the exit code of `plan return`.
 */
int return_print_plan(bool is_json, const struct model *model, size_t region);

#endif
