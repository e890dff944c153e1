/*
 * incident_line.h - the incident as one line, for the console and the wallboard.
 */
#ifndef FARSHORE_UI_PRIVATE_INCIDENT_LINE_H
#define FARSHORE_UI_PRIVATE_INCIDENT_LINE_H

#include "farshore/core/advice/view_incident.h"
#include "ui/widgets/draw.h"

/* Draw the clock and the stages in the rest of the line. */
void incident_line_draw(struct line *line, const struct incident_view *incident);

#endif
