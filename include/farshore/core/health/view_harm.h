/*
 * view_harm.h - what is known of a region's return after a failover that kept names.
 *
 * Stale copies are only sampled, so a number is a lower bound, and no state means "no harm".
 * Texts are borrowed from the model until its next event.
 * Source  docs/on-call/symptoms.md "The harm of a return"
 */
#ifndef FARSHORE_CORE_VIEW_HARM_H
#define FARSHORE_CORE_VIEW_HARM_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"

/* Up to HARM_WRITES, each is worse than the one before. Snapshots store the names. */
enum harm_state {
    HARM_NONE,          /* the stream was not failed over, or its old region is still away */
    HARM_NO_STALE_COPY, /* the return was watched, and no server listed the old stream */
    HARM_NO_WRITE,      /* the stale copy had accepted no write when it was last sampled */
    HARM_NOT_WATCHED,   /* neither this process nor the observer saw the return */
    HARM_UNKNOWN,       /* the stale copy was seen too briefly */
    HARM_AMBIGUOUS,     /* the stale copy grew, but the server itself writes to such a stream */
    HARM_WRITES,        /* the stale copy accepted writes */
    HARM_RECOVERED,     /* it accepted writes, and a reconcile has copied them from its folders */
    HARM_STATES,
};
extern const struct name_table names_harm_state; /* "NOT WATCHED" */

struct harm_view {
    enum harm_state state;
    const char *account, *stream;
    const char *region; /* that returned */
    int64_t writes;     /* at least so many; -1 unless HARM_WRITES or HARM_RECOVERED */
    int64_t back_at_ns; /* UTC; 0 unknown */
};

/* Walk the failed-over streams whose old region is back: *at begins with 0; false at the end. */
bool view_harm(const struct model *model, size_t *at, struct harm_view *out);

#endif
