/*
 * json_model.h - the model's values in JSON, for core/util/json_out.h. Unknown is null, and never 0.
 */
#ifndef FARSHORE_REPORT_FORMAT_JSON_MODEL_H
#define FARSHORE_REPORT_FORMAT_JSON_MODEL_H

#include "farshore/core/util/json_out.h"
#include "farshore/core/views/view.h"

void json_tri(struct json_out *out, const char *key, enum tri value);
void json_value(struct json_out *out, const char *key, struct value value);
void json_value_ms(struct json_out *out, const char *key,
                   struct value value); /* from nanoseconds */

#endif
