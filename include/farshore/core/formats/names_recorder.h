/*
 * names_recorder.h - the health of the recorder.
 */
#ifndef FARSHORE_CORE_NAMES_RECORDER_H
#define FARSHORE_CORE_NAMES_RECORDER_H

#include "farshore/core/formats/names.h"

enum recorder_health {
    RECORDER_OFF,
    RECORDER_STARTING, /* no file yet */
    RECORDER_ON,
    RECORDER_FAILING, /* events are being lost, or will be soon; a reason says why */
};

extern const struct name_table names_recorder_health;

#endif
