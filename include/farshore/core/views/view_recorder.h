/*
 * view_recorder.h - the state of the recording, and the operator's marks and screen.
 *
 * Rules and lifetimes: view.h, which includes this.
 */
#ifndef FARSHORE_CORE_VIEW_RECORDER_H
#define FARSHORE_CORE_VIEW_RECORDER_H

#include <stdint.h>

#include "farshore/core/formats/names_recorder.h"

struct model;

struct recorder_view {
    enum recorder_health health; /* OFF before the first report */
    int64_t for_ns, since_at_ns;
    const char *file;   /* its name without the folder; NULL none */
    const char *reason; /* of FAILING; NULL none */
    int64_t lost;       /* events that are in no file */
    const char *mark;   /* the last note that the operator left; NULL none */
    int64_t mark_age_ns, mark_at_ns;
    const char *screen; /* the screen's state, for ui_load(); NULL unknown */
};

void view_recorder(const struct model *model, struct recorder_view *out);

#endif
