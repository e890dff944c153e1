/*
 * exec_protocol.h - the requests that an exec provider's program gets, and its responses. Pure.
 *
 * Source: docs/reference/formats.md "Exec provider"
 */
#ifndef FARSHORE_PROVIDERS_EXEC_EXEC_PROTOCOL_H
#define FARSHORE_PROVIDERS_EXEC_EXEC_PROTOCOL_H

#include "farshore/core/util/json_out.h"
#include "farshore/providers/provider.h"

enum exec_result {
    EXEC_OK,
    EXEC_STALE,
    EXEC_DENIED,
    EXEC_NOT_FOUND,
    EXEC_THROTTLED,
    EXEC_REFUSED,
    EXEC_UNSUPPORTED,
    EXEC_UNKNOWN,
};

struct exec_response {
    enum exec_result result;
    int64_t retry_ns;  /* above 0 exactly with EXEC_THROTTLED */
    char message[256]; /* clean; without one from the program, what the result means */
    char request_id[128];
    struct json_span records, text; /* point into the program's output */
};

/* Open a request with the members that all have. End it with json_close(out, '}'). */
struct json_out exec_request_begin(struct strbuf *buf, const struct provider_options *options,
                                   const char *operation, int64_t timeout_ns);
void exec_request_put_records(struct json_out *out, const struct record_set *wanted, size_t count);
void exec_request_put_changes(struct json_out *out, const struct record_change *changes,
                              size_t count);

/* Parse a program's output. ST_INVALID: err says what is wrong, without quoting the output. */
enum fs_status exec_response_parse(struct json_span output, struct exec_response *out,
                                   struct err *err);

/* The sets of a read. ST_INVALID unless each of wanted is listed once and is valid; ST_NO_MEMORY. */
enum fs_status exec_response_sets(const struct exec_response *response,
                                  const struct record_set *wanted, size_t count,
                                  struct provider_sets *out, struct err *err);

/* Append the text of a snapshot, cleaned line by line. ST_INVALID without one; ST_NO_MEMORY. */
enum fs_status exec_response_text(const struct exec_response *response, struct strbuf *out,
                                  struct err *err);

#endif
