/*
 * canary.h - the streams of `farshore drill canary`: their names, what may be sent about them, and the
 * stored result of the last passed rehearsal.
 *
 * Source  docs/tasks/drills.md "canary"
 */
#ifndef FARSHORE_CORE_CANARY_H
#define FARSHORE_CORE_CANARY_H

#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_decode.h"

#define CANARY_PREFIX "FARSHORE_CANARY"
#define CANARY_STREAM CANARY_PREFIX
#define CANARY_MIRROR CANARY_PREFIX "_MIRROR"
#define CANARY_CONSUMER "canary"
#define CANARY_SUBJECT "farshore.canary.load"
/* Both streams have this description. It survives every move, also on servers without metadata. */
#define CANARY_DESCRIPTION "Temporary stream of farshore drill canary"
#define CANARY_RESULT_SUBJECT "$KV.FARSHORE_STATE.canary"
#define CANARY_RESULT_GET JS_DIRECT_GET "KV_FARSHORE_STATE." CANARY_RESULT_SUBJECT

/* True for the canary stream and its mirror, which only the drill sees. name may be NULL. */
bool canary_is_stream(const char *name);

/* Does the name begin with the reserved prefix? */
bool canary_is_reserved(const char *name);

/* Every subject that the two streams have at some time during a move. NULL ends the list. */
extern const char *const canary_subjects[];

/*
 * Does this request change nothing but the two streams, their consumers or the stored result? A stream's
 * config must also have no other subjects, and copy from or to nothing else. body may be NULL.
 */
bool canary_may_send(const char *subject, const char *body);

/* The value of the state bucket's key `canary` (docs/develop/stored-formats.md "State bucket"). */
struct canary_result {
    int64_t at_ns; /* UTC */
    int64_t gap_ms;
    char account[128], operator_[64], run[64];
};

void canary_result_print(const struct canary_result *result, struct strbuf *out);

/* Parse untrusted bytes and sanitise the strings. False if the value is not a valid result. */
bool canary_result_read(struct json_span value, struct canary_result *out);

#endif
