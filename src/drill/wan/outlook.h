/*
 * outlook.h - whether the RPO objective holds at a write rate, and at which rate it breaks. Pure.
 */
#ifndef FARSHORE_DRILL_OUTLOOK_H
#define FARSHORE_DRILL_OUTLOOK_H

#include "window.h"

enum outlook_kind {
    OUTLOOK_UNKNOWN,          /* the lag was not current for enough of the time */
    OUTLOOK_RATE_NOT_REACHED, /* the objective held, but at much less than the requested rate */
    OUTLOOK_HOLDS,
    OUTLOOK_WILL_BREAK, /* projected: the lag grew steadily */
    OUTLOOK_BROKE,      /* measured */
};

struct outlook {
    enum outlook_kind kind;
    int64_t requested_per_s, achieved_per_s;
    int64_t growth_msgs_per_s, growth_ns_per_s; /* 0 unless the lag grew steadily */
    int64_t breaks_after_ns; /* from an empty backlog; DRILL_UNKNOWN unless OUTLOOK_WILL_BREAK */
};

/* True from 80 % of the requested rate. */
bool outlook_is_rate_reached(int64_t requested_per_s, int64_t achieved_per_s);

/* The window covers a time of constant rate. achieved_per_s may be DRILL_UNKNOWN. */
struct outlook outlook_evaluate(const struct window *window, int64_t requested_per_s,
                                int64_t achieved_per_s, int64_t objective_ns);

/* The rate that the report names: the requested one, or the achieved one if that fell short. */
int64_t outlook_rate_per_s(const struct outlook *outlook);

/* For the report's table, such as "breaks (projected)". */
const char *outlook_text(enum outlook_kind kind);

/* These three take the outlooks of one link, in the order of rising rates. */

/* The first at which the objective breaks, or NULL. */
const struct outlook *outlook_first_break(const struct outlook *rates, size_t count);

/* The last before the first break at which the objective held, or NULL. */
const struct outlook *outlook_last_held(const struct outlook *rates, size_t count);

/* Completes "The RPO objective ": "held up to 1,600/s, the highest rate tried". */
void outlook_summarize(const struct outlook *rates, size_t count, char out[DRILL_TEXT_BYTES]);

#endif
