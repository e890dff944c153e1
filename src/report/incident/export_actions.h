/*
 * export_actions.h - runs that changed servers, in the exports that people and programs read.
 */
#ifndef FARSHORE_REPORT_EXPORT_ACTIONS_H
#define FARSHORE_REPORT_EXPORT_ACTIONS_H

#include "farshore/core/json_out.h"
#include "review.h"

/* Of one incident, or with NULL those of none: members `actions`, and `waivers` of an incident. */
void export_actions_json(const struct review *review, const struct review_incident *incident,
                         struct json_out *out);

/* A section; incident NULL: of the whole span. */
void export_actions_markdown(const struct review *review, const struct review_incident *incident,
                             struct strbuf *out);

#endif
