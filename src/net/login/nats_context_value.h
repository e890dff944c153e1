/*
 * nats_context_value.h - what the fields of a nats CLI context refer to. Private to net.
 *
 * Every function appends to a buffer of alloc_wiped(). No message holds a field's value, except
 * the name of a file or variable that passes nats_secret_name().
 */
#ifndef FARSHORE_SRC_NET_NATS_CONTEXT_VALUE_H
#define FARSHORE_SRC_NET_NATS_CONTEXT_VALUE_H

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

enum context_kind {
    CONTEXT_TEXT,   /* taken as it is */
    CONTEXT_URLS,   /* variables are expanded; in a login only ${NAME} is */
    CONTEXT_PATH,   /* a path or file://, with ~ and variables */
    CONTEXT_SECRET, /* the secret itself, or data:, env:// or file:// */
};

/* Does the value start with "data:" or with a scheme other than file://? */
bool context_value_is_reference(const char *value);

/*
 * Returns  ST_OK; ST_AGAIN when a variable is not set; ST_IO when a file cannot be read;
 *          ST_UNSUPPORTED for other resolvers; ST_INVALID.
 */
enum fs_status context_value_put(struct strbuf *out, const char *value, enum context_kind kind,
                                 struct err *err);

#endif
