/*
 * rehearsal.h - the temporary streams of `farshore drill streams`: their names, what may be sent about
 * them, and the stored result of the last rehearsal.
 *
 * Source  docs/tasks/drills.md "streams"
 */
#ifndef FARSHORE_CORE_REHEARSAL_H
#define FARSHORE_CORE_REHEARSAL_H

#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_decode.h"

/* A name is the prefix, the run's 8 hex digits, "_" and a number. A mirror's stand-in adds the suffix. */
#define REHEARSAL_PREFIX "FARSHORE_REHEARSAL_"
#define REHEARSAL_SUFFIX "_MIRROR"
#define REHEARSAL_NAME_BYTES 64
#define REHEARSAL_SUBJECTS "_REHEARSAL." /* a stream's name and ".>" follow */
#define REHEARSAL_DELIVERY "_REHEARSAL_PUSH"
#define REHEARSAL_LOCK_SUBJECT "$KV.FARSHORE_LOCK.rehearsal"
#define REHEARSAL_LOCK_GET JS_DIRECT_GET "KV_FARSHORE_LOCK." REHEARSAL_LOCK_SUBJECT
#define REHEARSAL_RESULT_SUBJECT "$KV.FARSHORE_STATE.rehearsal"
#define REHEARSAL_RESULT_GET JS_DIRECT_GET "KV_FARSHORE_STATE." REHEARSAL_RESULT_SUBJECT

/* Named values of a rehearsal's steps. */
#define REHEARSAL_OF "rehearsal_of"     /* PRUNE: the real stream, whose name is in the subjects */
#define REHEARSAL_UNCOUNTED "uncounted" /* CLONE: counting would put a consumer on a real mirror */

/* True for a stream of any rehearsal, including its trial streams. name may be NULL. */
bool rehearsal_is_stream(const char *name);

/* True for the streams of both drills that run on the real deployment. Nothing lists them. */
bool rehearsal_hides(const char *name);

/*
 * Does this request change nothing but a rehearsal's streams, their consumers or the stored result, and
 * expose nothing to an application?
 *
 * readable  the real streams that may be mirrored; NULL ends the list.
 * body      may be NULL.
 */
bool rehearsal_may_send(const char *const *readable, const char *subject, const char *body);

#define REHEARSAL_PROBLEMS 4

/* The value of the state bucket's key `rehearsal` (docs/develop/stored-formats.md "State bucket"). */
struct rehearsal_result {
    int64_t at_ns;       /* UTC */
    int64_t estimate_ms; /* for the streams that passed */
    int64_t passed, failed, skipped;
    char operator_[64], run[64];
    struct rehearsal_problem {
        char stream[128], text[256];
        bool has_failed;            /* else it was skipped */
    } problems[REHEARSAL_PROBLEMS]; /* the first few; failed streams come first */
    size_t problem_count;
};

void rehearsal_result_print(const struct rehearsal_result *result, struct strbuf *out);

/* Parse untrusted bytes and sanitise the strings. False if the value is not a valid result. */
bool rehearsal_result_read(struct json_span value, struct rehearsal_result *out);

#endif
