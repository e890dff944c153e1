/*
 * json_model.h - the model's values in JSON, for core/json_out.h. Unknown is null, and never 0.
 */
#ifndef FARSHORE_REPORT_FORMAT_JSON_MODEL_H
#define FARSHORE_REPORT_FORMAT_JSON_MODEL_H

#include "farshore/core/json_out.h"

#endif
