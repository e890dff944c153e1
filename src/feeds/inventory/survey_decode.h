/*
 * survey_decode.h - decode the replies to a survey into facts. Private to feeds.
 *
 * Pure functions over bytes, as in decode.h; the caller has exclusive access to the facts.
 */
#ifndef FARSHORE_SRC_FEEDS_SURVEY_DECODE_H
#define FARSHORE_SRC_FEEDS_SURVEY_DECODE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/feeds/survey.h"

#define SURVEY_TEXT_BYTES 256

/* The envelope of a system reply. */
struct survey_server {
    char name[SURVEY_TEXT_BYTES], cluster[SURVEY_TEXT_BYTES], domain[SURVEY_TEXT_BYTES];
    bool has_jetstream, has_gate;
    int64_t time_ns; /* UTC by its own clock; 0 if not reported */
    int64_t assets;  /* replicated streams and consumers on it, of a ping */
};

/* False if the text is not a reply to PING. */
bool survey_decode_ping(const char *text, size_t length, struct survey_server *out);

/* As survey_decode_jsz(), for a reply that account_scan() has built of this region's streams. */
bool survey_decode_jsz_of(const char *text, size_t length, const char *region,
                          struct ready_facts *facts);

/* Find or add a server's row; `region` lives as long as the facts. NULL without memory. */
struct ready_server *survey_server_of(struct ready_facts *facts, const char *name,
                                      const char *region);

/* A copy that lives as long as the facts; NULL for an empty span. */
const char *survey_copy_json(struct ready_facts *facts, struct json_span json);

/* A reply to USER.INFO or the JetStream API; missing strings are empty. */
struct survey_answer {
    bool is_answer; /* JSON without an error member */
    int64_t code;   /* err_code of an error; 0 none */
    char error[SURVEY_TEXT_BYTES];
    char user[SURVEY_TEXT_BYTES];
    int64_t storage, storage_limit; /* -1 not reported */
};

/* $SYS.REQ.USER.INFO */
void survey_decode_user(const char *text, size_t length, struct survey_answer *out);

/* $JS.API.INFO; of any other reply of the API, whether it is an error. */
void survey_decode_api(const char *text, size_t length, struct survey_answer *out);

#endif
