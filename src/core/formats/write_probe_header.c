/*
 * write_probe_header.c - which servers trace a write probe, and with which errors a stream rejects it.
 *
 * See:   nats-server server/msgtrace.go and server/errors.json
 */
#include "farshore/core/formats/write_probe_header.h"

#include "core/util/versions.h"
#include "farshore/core/formats/counters.h"

#define WRONG_LAST_SEQUENCE 10071
#define WRONG_LAST_SEQUENCE_BUSY 10164 /* the same, with another message in flight (2.12) */
#define MESSAGE_TOO_LARGE 10054        /* the headers alone exceed a small max_msg_size */

bool write_probe_version_traces(const char *version)
{
    struct version parsed;
    return version_parse(version, &parsed) &&
           version_compare(&parsed, &(struct version){2, 11, 0}) >= 0;
}

bool write_probe_is_rejection(int64_t code)
{
    return code == WRONG_LAST_SEQUENCE || code == WRONG_LAST_SEQUENCE_BUSY ||
           code == MESSAGE_TOO_LARGE || code == COUNTERS_NO_INCREMENT;
}
