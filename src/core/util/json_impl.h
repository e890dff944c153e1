/*
 * json_impl.h - what json_decode.c needs of the pull reader beyond its public functions.
 */
#ifndef FARSHORE_CORE_JSON_IMPL_H
#define FARSHORE_CORE_JSON_IMPL_H

#include "farshore/core/util/json.h"

/* Inside an object: move to its next key with this name. After false, the reader is of no more use. */
bool json_find_key(struct json_reader *in, const char *name, size_t length);

#endif
