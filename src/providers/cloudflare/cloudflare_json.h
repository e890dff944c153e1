/*
 * cloudflare_json.h - parse Cloudflare's envelopes, errors and records. Pure.
 *
 * A record keeps its raw text, from which it is restored later. See: docs/reference/dns-providers.md
 */
#ifndef FARSHORE_PROVIDERS_CLOUDFLARE_JSON_H
#define FARSHORE_PROVIDERS_CLOUDFLARE_JSON_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_out.h"
#include "farshore/providers/record_set.h"

#define CLOUDFLARE_ID_BYTES 48

/* Error codes. */
#define CLOUDFLARE_FORBIDDEN 10000
#define CLOUDFLARE_NO_RECORD 81044

/* The wrapper around every result. */
struct cloudflare_envelope {
    const char *result; /* points into the text; NULL if none */
    size_t result_bytes;
    uint64_t pages; /* of a list; 0 it has none */
    uint64_t code;  /* of the error; 0 none */
    char why[256];  /* the error; "" on success */
};

/*
 * Classify a response by its HTTP status and body. Nothing was changed after ST_REFUSED,
 * ST_NOT_FOUND or ST_AGAIN (throttled). After ST_TIMEOUT (a server error, or not an API response),
 * a change may have been applied.
 */
enum fs_status cloudflare_parse_envelope(int status, const char *text, size_t bytes,
                                         struct cloudflare_envelope *out);

/* Append an array's objects to a comma-separated list. False if it is not a valid array. */
bool cloudflare_join(struct strbuf *out, const char *array, size_t bytes);

struct cloudflare_record {
    struct json_span raw; /* points into the text */
    char id[CLOUDFLARE_ID_BYTES], name[260], type[16];
    char content[260]; /* as it came, clean */
    char modified[48];
    int64_t ttl_s; /* 1: Cloudflare chooses */
    bool is_proxied;
};

/* Select the records with a set's name and type. Returns their count; SIZE_MAX if one is malformed,
 * or there are more than `room`. */
size_t cloudflare_records(struct json_span array, const struct record_set *set,
                          struct cloudflare_record *out, size_t room);

/* Is any record of the name proxied? Cloudflare then proxies all of its A and AAAA records. */
bool cloudflare_is_name_proxied(struct json_span array, const char *name);

/* Is the text safe in a URL and in JSON without escaping? */
bool cloudflare_is_id(const char *text);

/* Copy the named members of an object, all but ASCII escaped. */
void cloudflare_put_members(struct json_out *out, struct json_span object,
                            const char *const *names);

#endif
