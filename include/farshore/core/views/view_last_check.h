/*
 * view_last_check.h - would a failover work now? The observer's last scheduled check says so.
 *
 * Every screen and report takes that answer from here. Texts are borrowed from the model until its next event.
 */
#ifndef FARSHORE_CORE_VIEW_LAST_CHECK_H
#define FARSHORE_CORE_VIEW_LAST_CHECK_H

#include <stdint.h>

struct model;

#define LAST_CHECK_TEXT_BYTES 96

struct last_check_view {
    const char *result;  /* "GO", "WARN" or "STOP"; NULL if no check is known */
    bool is_stop;        /* a failover would not work */
    const char *problem; /* the worst one; NULL none */
    int64_t age_ns;      /* -1 if no check is known */
    int64_t paused_ns;   /* for how long an outage or a run has postponed the next one; -1 not */
    bool is_overdue;     /* that pause is longer than CHECK_PAUSE_MOST_NS */
    /* "a failover would not work (checked 2m ago)"; "" if there is nothing to report. */
    char text[LAST_CHECK_TEXT_BYTES];
};

/* The result outlives an observer that stops, because nothing newer is known. Its age shows that. */
void view_last_check(const struct model *model, struct last_check_view *out);

#endif
