/*
 * handover_applications.h - the part HAND_OVER_APPLICATIONS of a handover.
 */
#ifndef FARSHORE_CORE_HANDOVER_APPLICATIONS_H
#define FARSHORE_CORE_HANDOVER_APPLICATIONS_H

#include "farshore/core/model/model.h"

void hand_over_applications(const struct model *model, const struct event_sink *out);

#endif
