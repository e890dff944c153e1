/*
 * incident_read.h - the incident with every time that this process knows.
 */
#ifndef FARSHORE_CORE_INCIDENT_READ_H
#define FARSHORE_CORE_INCIDENT_READ_H

#include "farshore/core/advice/view_incident.h"

/* As view_incident(), but also with the times that the observer has not confirmed yet. A recording
 * may end before it does. */
bool incident_read(const struct model *model, struct incident_view *out);

#endif
