/*
 * json_out.h - a small writer of JSON that puts the commas; shared by what `status --json` prints.
 *
 * Times are integers of milliseconds, cut and not rounded; unknown is null and never 0.
 */
#ifndef FARSHORE_CORE_JSON_OUT_H
#define FARSHORE_CORE_JSON_OUT_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/view.h"

struct json_out {
    struct strbuf *buf;
    bool needs_comma;
};

/* key NULL: an element of an array. */
void json_open(struct json_out *out, const char *key, char bracket);
void json_close(struct json_out *out, char bracket);

/* text NULL is null. */
void json_text(struct json_out *out, const char *key, const char *text);
/* A value that is JSON already. */
void json_raw(struct json_out *out, const char *key, const char *json);
void json_int(struct json_out *out, const char *key, int64_t value);
void json_int_or_null(struct json_out *out, const char *key, bool is_known, int64_t value);
void json_bool(struct json_out *out, const char *key, bool value);
void json_tri(struct json_out *out, const char *key, enum tri value);

/* An age or a length of time in milliseconds; below 0 it is null. */
void json_age(struct json_out *out, const char *key, int64_t age_ns);

void json_value(struct json_out *out, const char *key, struct value value);
void json_value_ms(struct json_out *out, const char *key, struct value value);

/* A point in time in ISO 8601; null at 0 and before. */
void json_time(struct json_out *out, const char *key, int64_t at_ns);

#endif
