/*
 * log_parts.h - the words by which a line of the log is recognised. Snapshots store only its text and topic.
 *
 * The further parts of an event that is too long for one line are lines of the same time, "SUBJECT: ... PART".
 * That reads well where the oldest line is first, and screens that put the newest first join the parts again.
 */
#ifndef FARSHORE_CORE_LOG_PARTS_H
#define FARSHORE_CORE_LOG_PARTS_H

#include <string.h>

#define LOG_CONTINUED ": ... "
#define LOG_MARK "mark"
#define LOG_LAB_FAULT "lab fault "
#define LOG_NOTIFIED "notified"
#define LOG_ENDED "ended: "
#define LOG_RUN_DONE " is DONE"

static inline bool log_is_mark(const char *line)
{
    return strncmp(line, LOG_MARK, strlen(LOG_MARK)) == 0;
}

/* Is it a mark, or a fault that was injected into the lab? */
static inline bool log_is_by_hand(const char *line)
{
    return log_is_mark(line) || strncmp(line, LOG_LAB_FAULT, strlen(LOG_LAB_FAULT)) == 0;
}

static inline bool log_is_notification(const char *line)
{
    return strncmp(line, LOG_NOTIFIED ":", strlen(LOG_NOTIFIED ":")) == 0;
}

static inline bool log_is_problem_end(const char *line)
{
    return strncmp(line, LOG_ENDED, strlen(LOG_ENDED)) == 0;
}

static inline bool log_is_run_done(const char *line)
{
    return strstr(line, LOG_RUN_DONE) != NULL;
}

#endif
