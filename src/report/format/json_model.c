/*
 * json_model.c - the model's values in JSON.
 */
#include "json_model.h"

#include "farshore/base/duration.h"

void json_value(struct json_out *out, const char *key, struct value value)
{
    json_int_or_null(out, key, value.trust != TRUST_UNKNOWN, value.number);
}

void json_value_ms(struct json_out *out, const char *key, struct value value)
{
    json_int_or_null(out, key, value.trust != TRUST_UNKNOWN, value.number / NS_PER_MS);
}

void json_tri(struct json_out *out, const char *key, enum tri value)
{
    json_raw(out, key, value == TRI_YES ? "true" : value == TRI_NO ? "false" : "null");
}
