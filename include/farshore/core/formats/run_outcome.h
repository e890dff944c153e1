/*
 * run_outcome.h - the final text of a completed run: its outcome, then any remarks, each after "; ".
 *
 * "5 streams reconciled, 2,109 messages recovered, 0 lost; NO FENCE WATCHDOG: run ..."
 */
#ifndef FARSHORE_CORE_RUN_OUTCOME_H
#define FARSHORE_CORE_RUN_OUTCOME_H

#include <stddef.h>
#include <stdint.h>

#define RUN_OUTCOME_BYTES 256
#define OUTCOME_QUORUM_ENDS "THE META QUORUM ENDS WITH THE RESCUE, so follow NEXT"
#define OUTCOME_ALSO_FAILED "; also failed: " /* in the text of a stopped run; streams follow */

/* The outcome of a run that has nothing to count, and of every run before version 0.5.0. */
#define RUN_OUTCOME_PLAIN "every step is done"

/* Write the outcome, or "" for RUN_OUTCOME_PLAIN. Returns the remarks; "" if none. text may be NULL. */
const char *run_outcome_split(const char *text, char outcome[RUN_OUTCOME_BYTES]);

/* Bounds for a number of messages. */
struct message_range {
    int64_t low;
    int64_t high; /* negative: unknown */
};

/* A negative `high` makes the sum's unknown. */
void message_range_add(struct message_range *sum, int64_t low, int64_t high);

/* Append "12 messages", "3-12 messages", "3 or more messages" or "an unknown number of messages". */
void message_range_print(struct message_range range, char *line, size_t line_bytes);

#endif
