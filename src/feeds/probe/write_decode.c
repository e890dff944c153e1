/*
 * write_decode.c - what came back for a write probe.
 *
 * Why:   the answer names the stream that takes writes, or says why none does.
 * How:   a stream acknowledges in JSON; "wrong last sequence" is what was asked for. A subject that
 *        nobody owns comes back as a status of the server itself.
 * Rules: an acknowledgement without an error means that a message was stored.
 * See:   nats-server server/errors.json 10071 and 10164; tests/fuzz/corpus/feeds_write
 */
#include "write_decode.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/net/nats_conn.h"

#define WRONG_LAST_SEQUENCE 10071
#define WRONG_LAST_SEQUENCE_BUSY 10164 /* the same while another message is on its way (2.12) */

/* Is there an error? */
static bool read_error(struct json_reader *in, struct write_answer *out)
{
    enum json_token token = json_next(in);
    if (token != JSON_OBJECT) {
        json_skip_rest(in, token);
        return token != JSON_NULL;
    }
    while (json_key(in)) {
        if (json_key_is(in, "err_code")) {
            json_read_i64(in, &out->code);
        } else if (json_key_is(in, "description")) {
            json_read_text(in, out->text, sizeof(out->text));
        } else {
            json_skip(in);
        }
    }
    return true;
}

static void read_answer(struct json_reader *in, struct write_answer *out)
{
    bool has_error = false;
    if (json_next(in) == JSON_OBJECT) {
        while (json_key(in)) {
            if (json_key_is(in, "error")) {
                has_error = read_error(in, out) || has_error;
            } else if (json_key_is(in, "stream")) {
                decode_name(in, out->stream);
            } else {
                json_skip(in);
            }
        }
    }
    if (has_error && (out->code == WRONG_LAST_SEQUENCE || out->code == WRONG_LAST_SEQUENCE_BUSY)) {
        out->result = WRITE_TAKEN;
        out->text[0] = '\0';
    } else if (!has_error && !in->has_failed && out->stream[0] != '\0') {
        out->result = WRITE_STORED;
    } else if (out->text[0] == '\0') {
        text_copy(out->text, sizeof(out->text), "an answer that is no stream's");
    }
}

void write_decode(const char *data, size_t length, int status, struct write_answer *out)
{
    struct json_reader in;
    memset(out, 0, sizeof(*out));
    out->result = WRITE_ERROR;
    if (status == NATS_STATUS_NOBODY) {
        out->result = WRITE_NO_RESPONDERS;
    } else if (status != 0) {
        (void)snprintf(out->text, sizeof(out->text), "the server answered with status %d", status);
    } else {
        json_begin(&in, data, length);
        read_answer(&in, out);
    }
}
