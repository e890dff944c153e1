/*
 * stored_message.c - ask a stream's leader for its next message.
 *
 * Facts: a consumer may be at any replica; STREAM.MSG.GET is answered by the leader alone.
 * See:   stored_message.h
 */
#include "stored_message.h"

#include <inttypes.h>
#include <stdio.h>

#include "farshore/base/duration.h"
#include "farshore/core/json_decode.h"

#define NO_MESSAGE 10037
#define ANSWER_NS (2 * NS_PER_S)

static bool read_message(const struct strbuf *body, struct stored_message *out)
{
    struct json_span message = json_get(json_span_buf(body), "message");
    struct json_span headers = json_get(message, "hdrs"); /* base64 in quotes */
    out->seq = json_u64(message, "seq");
    if (headers.length > 2) {
        out->headers = headers.text + 1;
        out->header_bytes = headers.length - 2;
    }
    return json_get_time(message, "time", &out->at_ns) && out->seq > 0;
}

enum fs_status stored_message_ask(struct api *api, const char *region, const char *stream,
                                  uint64_t from, struct api_reply *reply,
                                  struct stored_message *out, struct err *err)
{
    char subject[NATS_SUBJECT_BYTES];
    char body[96];
    *out = (struct stored_message){0};
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.MSG.GET.%s", stream);
    (void)snprintf(body, sizeof(body), "{\"seq\":%" PRIu64 ",\"next_by_subj\":\">\"}", from);
    const struct api_request request = {
        .region = region, .subject = subject, .body = body, .wait_ns = ANSWER_NS};
    enum fs_status status = api_read(api, &request, reply, err);
    if (status != ST_OK) {
        return status;
    }
    if (reply->outcome == OUTCOME_REFUSED && reply->code == NO_MESSAGE) {
        return ST_END;
    }
    return reply->outcome == OUTCOME_OK && read_message(&reply->body, out)
               ? ST_OK
               : err_set(err, ST_TIMEOUT, "message %" PRIu64 " of %s was not told: %.200s", from,
                         stream, reply->text);
}
