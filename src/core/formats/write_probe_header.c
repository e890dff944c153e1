/*
 * write_probe_header.c - which servers trace a write probe, and with which errors a stream rejects it.
 *
 * See:   nats-server server/msgtrace.go and server/errors.json
 */
#include "farshore/core/formats/write_probe_header.h"

#include "core/util/versions.h"
#include "farshore/core/formats/counters.h"
#include "farshore/core/formats/js_errors.h"

bool write_probe_version_traces(const char *version)
{
    struct version parsed;
    return version_parse(version, &parsed) &&
           version_compare(&parsed, &(struct version){2, 11, 0}) >= 0;
}

bool write_probe_is_rejection(int64_t code)
{
    return code == JS_ERR_WRONG_LAST_SEQ || code == JS_ERR_WRITE_IN_FLIGHT ||
           code == JS_ERR_MESSAGE_TOO_LARGE || code == JS_ERR_NO_INCREMENT;
}
