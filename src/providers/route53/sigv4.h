/*
 * sigv4.h - sign a request as AWS wants it (Signature Version 4).
 *
 * Pure: no clock, no network. Everything that is signed must be sent exactly so.
 *
 * Source  https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_sigv-create-signed-request.html
 */
#ifndef FARSHORE_PROVIDERS_SIGV4_H
#define FARSHORE_PROVIDERS_SIGV4_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

#define SIGV4_TIME_BYTES 17 /* "20150830T123600Z" */
#define SIGV4_QUERY_MAX 8

struct sigv4_pair {
    const char *name, *value;
};

struct sigv4_request {
    const char *method;
    const char *path;               /* as it is sent, without the query; no "..", no "//" */
    const struct sigv4_pair *query; /* plain texts, at most SIGV4_QUERY_MAX */
    size_t query_count;
    /* Those to be signed, host and x-amz-date among them: lower-case names, ascending, each once; values without
     * white space around them. */
    const struct sigv4_pair *headers;
    size_t header_count;
    const char *body; /* NULL none */
    size_t body_bytes;
};

struct sigv4_signer {
    const char *region, *service; /* "us-east-1", "route53" */
    const char *key_id, *secret;
    const char *time; /* sigv4_print_time(); the value of x-amz-date */
};

/* Nanoseconds UTC as X-Amz-Date has them. */
void sigv4_print_time(char out[SIGV4_TIME_BYTES], int64_t at_ns);

/* The Date header of an answer, "Sun, 30 Aug 2015 12:36:00 GMT", as nanoseconds UTC. */
bool sigv4_read_date(const char *text, size_t length, int64_t *out_ns);

/* Append the query in the one form that is signed; a URL takes it as it is. */
void sigv4_put_query(struct strbuf *out, const struct sigv4_pair *query, size_t count);

/*
 * Append the value of the Authorization header. All that is derived from the secret is wiped.
 * Returns ST_OK; ST_INVALID for an overlong secret; ST_UNSUPPORTED without SHA-256; ST_NO_MEMORY.
 */
enum fs_status sigv4_sign(const struct sigv4_signer *signer, const struct sigv4_request *request,
                          struct strbuf *out, struct err *err);

#endif
