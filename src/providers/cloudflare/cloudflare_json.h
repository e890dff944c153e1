/*
 * cloudflare_json.h - what Cloudflare's answers say: its envelope, its errors, its records. Pure.
 *
 * A record stays the text that came; what is put back later is copied from there. Source: docs/CONFIG.md "DNS"
 */
#ifndef FARSHORE_PROVIDERS_CLOUDFLARE_JSON_H
#define FARSHORE_PROVIDERS_CLOUDFLARE_JSON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/json_out.h"
#include "farshore/providers/record_set.h"

#define CLOUDFLARE_ID_BYTES 48

/* Error codes. */
#define CLOUDFLARE_FORBIDDEN 10000
#define CLOUDFLARE_NO_RECORD 81044

/* What stands around every result. */
struct cloudflare_envelope {
    const char *result; /* as it stands in the text; NULL none */
    size_t result_bytes;
    uint64_t pages; /* of a list; 0 it has none */
    uint64_t code;  /* of the error; 0 none */
    char why[256];  /* it is no success; else "" */
};

/*
 * What an answer means.
 *
 * status   HTTP's.
 * Returns  ST_OK; ST_REFUSED for a no, ST_NOT_FOUND where there is no such thing, ST_AGAIN for one request too many:
 *          nothing was changed. ST_TIMEOUT for a fault over there, or what is no answer of the API: perhaps it was.
 */
enum fs_status cloudflare_judge(int status, const char *text, size_t bytes,
                                struct cloudflare_envelope *out);

/* Append the objects of an array, with commas between them and those before. False: it is none, or broken. */
bool cloudflare_join(struct strbuf *out, const char *array, size_t bytes);

struct cloudflare_record {
    struct json_span raw; /* the object as it stands in the text */
    char id[CLOUDFLARE_ID_BYTES], name[260], type[16];
    char content[260]; /* as it came, clean */
    char modified[48];
    int64_t ttl_s; /* 1: Cloudflare chooses */
    bool is_proxied;
};

/* Those of an array that are of a set's name and type. Returns how many; SIZE_MAX when one is none, or there is no room. */
size_t cloudflare_records(struct json_span array, const struct record_set *set,
                          struct cloudflare_record *out, size_t room);

/* Is any record of the name proxied? Cloudflare then proxies all of its A and AAAA records. */
bool cloudflare_is_name_proxied(struct json_span array, const char *name);

/* Text that may stand in a URL and in JSON as it is? */
bool cloudflare_is_id(const char *text);

/* Copy the named members of an object, all but ASCII escaped. */
void cloudflare_put_members(struct json_out *out, struct json_span object,
                            const char *const *names);

#endif
