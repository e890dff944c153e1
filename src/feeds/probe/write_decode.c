/*
 * write_decode.c - decode the reply to a write probe.
 *
 * "Wrong last sequence" is the expected reply, and names the stream that accepts writes. A subject
 * without a stream yields a status message. An ack without an error means that the probe was
 * stored. A trace gets the same replies, so the servers' trace events are not read.
 *
 * See:   nats-server server/errors.json; tests/fuzz/corpus/feeds_write
 */
#include "write_decode.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/formats/write_probe_header.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/net/nats_conn.h"

struct decoded_answer {
    struct write_answer answer;
    bool has_error;
};

/* Anything but null is an error. */
static void read_error(struct json_reader *in, void *target)
{
    static const struct json_field fields[] = {
        {"err_code", JSON_AS_I64(struct write_answer, code)},
        {"description", JSON_AS_TEXT(struct write_answer, text)},
        {0},
    };
    struct decoded_answer *decoded = target;
    enum json_token token = json_next(in);
    decoded->has_error = decoded->has_error || token != JSON_NULL;
    if (token == JSON_OBJECT) {
        (void)json_read_members(in, fields, &decoded->answer);
    } else {
        json_skip_rest(in, token);
    }
}

static void read_answer(struct json_span body, struct write_answer *out)
{
    static const struct json_field fields[] = {
        {"error", JSON_AS_CALL(read_error)},
        {"stream", JSON_AS_NAME(struct decoded_answer, answer.stream)},
        {0},
    };
    struct decoded_answer decoded = {.answer = *out};
    bool is_valid = json_decode(body, fields, &decoded);
    bool has_error = decoded.has_error;
    *out = decoded.answer;
    if (has_error && write_probe_is_rejection(out->code)) {
        out->result = WRITE_TAKEN;
        out->text[0] = '\0';
    } else if (!has_error && is_valid && out->stream[0] != '\0') {
        out->result = WRITE_STORED;
    } else if (out->text[0] == '\0') {
        text_copy(out->text, sizeof(out->text), "the response is not from a stream");
    }
}

void write_decode(const char *data, size_t length, int status, struct write_answer *out)
{
    memset(out, 0, sizeof(*out));
    out->result = WRITE_ERROR;
    if (status == NATS_STATUS_NO_RESPONDERS) {
        out->result = WRITE_NO_RESPONDERS;
    } else if (status != 0) {
        (void)snprintf(out->text, sizeof(out->text), "the server returned status %d", status);
    } else {
        read_answer(json_span(data, length), out);
    }
}

void write_decode_info(const char *data, size_t length, int status, struct write_answer *out)
{
    struct json_span info = json_span(data, length), config = json_get(info, "config");
    struct json_list subjects = json_list(config, "subjects");
    bool has_leader = !json_has(info, "cluster") || json_has(info, "cluster.leader");
    memset(out, 0, sizeof(*out));
    out->result = WRITE_NO_RESPONDERS;
    if (status == 0 && has_leader && json_list_string(&subjects) &&
        !config_is_fenced(config.text, config.length) &&
        json_get_text(info, "config.name", out->stream, sizeof(out->stream))) {
        out->result = WRITE_TAKEN;
    }
    (void)json_get_text(info, "error.description", out->text, sizeof(out->text));
    if (out->text[0] == '\0') {
        text_copy(out->text, sizeof(out->text), "by STREAM.INFO, without a probe");
    }
}

void write_decode_listing(const char *data, size_t length, struct write_listing *out)
{
    struct json_span reply = json_span(data, length);
    struct json_list rows = json_list(reply, "streams");
    *out =
        (struct write_listing){.is_valid = json_has(reply, "total") && !json_has(reply, "error")};
    out->is_empty = !json_list_next(&rows);
    (void)json_get_text(rows.item, "", out->first, sizeof(out->first));
}

void write_decode_usage(const char *data, size_t length, struct write_usage *out)
{
    for (int i = 0; i < ACCOUNT_TIERS; i++) {
        const struct account_tier tier = account_tier_of(json_span(data, length), i + 1);
        for (int is_in_memory = 0; is_in_memory < 2; is_in_memory++) {
            out->is_full[i][is_in_memory] =
                tier.is_missing ||
                !account_tier_has_space(&tier, SMALL_MESSAGE_BYTES, is_in_memory);
        }
    }
}
