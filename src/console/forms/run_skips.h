/*
 * run_skips.h - the streams that an operator has skipped in the console's form of a stopped run.
 *
 * Each "s" adds the stream at which the run stopped, like one more --skip. "c" retries all of them.
 */
#ifndef FARSHORE_CONSOLE_RUN_SKIPS_H
#define FARSHORE_CONSOLE_RUN_SKIPS_H

#include "farshore/actions/journal.h"
#include "farshore/config/options.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/ui/form.h"
#include "run_form.h"

/* Zero-initialise. */
struct run_skips {
    char run[JOURNAL_RUN_BYTES];
    char streams[OPTIONS_LIST][STREAM_REF_BYTES];
    size_t count;
};

/*
 * Apply the operator's choice for a run that stopped at this stream.
 *
 * out  receives the streams to skip now, borrowed from skips; none unless the choice is to skip.
 */
void run_skips_choose(struct run_skips *skips, const char *run, enum run_key key,
                      const char *stream, struct option_list *out);

/* Add a line to the form for each other stream that stays skipped when this one is skipped. */
void run_skips_show(const struct run_skips *skips, const char *run, const char *stream,
                    struct ui_form *out);

#endif
