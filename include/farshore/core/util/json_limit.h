/*
 * json_limit.h - name the nesting limit when it is the reason why JSON was refused.
 */
#ifndef FARSHORE_CORE_JSON_LIMIT_H
#define FARSHORE_CORE_JSON_LIMIT_H

#include "farshore/core/util/json_decode.h"

#define JSON_TOO_DEEP "nested deeper than the limit of 64 levels"

/* Whether the text opens more than JSON_DEPTH levels before its first syntax error. Thread: any. */
bool json_is_too_deep(struct json_span value);

#endif
