/*
 * step_stream.h - the stream that a step id names: "PREFIX.[ACCOUNT/]STREAM[.SUFFIX]".
 */
#ifndef FARSHORE_CORE_STEP_STREAM_H
#define FARSHORE_CORE_STEP_STREAM_H

#include <stddef.h>

/* Each text points into the id and runs to its end. The examples are for "consumer.APP/ORDERS.worker". */
struct step_stream {
    const char *label;  /* "APP/ORDERS.worker" */
    const char *name;   /* "ORDERS.worker" */
    size_t label_bytes; /* of "APP/ORDERS" */
    size_t name_bytes;  /* of "ORDERS" */
};

/*
 * Split an id; all zero if it has no dot. An account's name may contain dots and slashes; the name of a stream or
 * consumer contains neither. The prefix is not checked: run_stream_of() excludes the steps that have no stream.
 */
struct step_stream step_stream_of(const char *id);

#endif
