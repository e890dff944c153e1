/*
 * state_trouble.h - whether this process can reach the state bucket.
 *
 * A reader that gets no heartbeat reports the reason as the `trouble` of an EVT_OBSERVER without a host.
 * Recordings store these texts, so they never change.
 */
#ifndef FARSHORE_CORE_STATE_TROUBLE_H
#define FARSHORE_CORE_STATE_TROUBLE_H

#include "farshore/core/model/model.h"

#define STATE_TROUBLE_NO_BUCKET                                                                    \
    "bucket FARSHORE_STATE has no responders; `farshore setup` creates it"
#define STATE_TROUBLE_SILENT "bucket FARSHORE_STATE does not respond"
#define STATE_TROUBLE_UNCONNECTED "the observe login cannot connect to read bucket FARSHORE_STATE"

/* Begins the `trouble` of a heartbeat. */
#define STATE_TROUBLE_FILE "it has a broken file: "

/* Why a bucket that the servers list cannot be read, as a static text. NULL if there is no such trouble yet. */
const char *view_state_trouble(const struct model *model);

#endif
