/*
 * write_owner.c - find the stream that has a probed subject now, by STREAM.NAMES.
 *
 * Why:   the probe by STREAM.INFO needs that stream's name. And a subscriber counts as a responder, so a
 *        trace to a subject without a stream may get silence instead of "no responders".
 * Rules: an overdue trace causes at most one query in 10 s, because in an outage all are overdue.
 * See:   tests/unit/feeds/probe/test_write_trace.c
 */
#include <stdio.h>

#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/small_json.h"
#include "write_impl.h"

#define AGAIN_NS (10 * NS_PER_S)

void write_request_owner(struct write_conn *conn, int slot)
{
    const struct write_slot *row = &conn->probe->slots[slot];
    const struct write_request tag = {
        .kind = WRITE_REQUEST_OWNER, .subject = row->hash, .slot = slot};
    const struct nats_request_options options = {.tag = &tag, .tag_bytes = sizeof(tag)};
    TEXT_BUF(body);
    JSON_PUT(&body, JSON_TEXT("subject", row->subject));
    if (!body.has_failed) {
        const struct nats_outgoing message = {.subject = JS_STREAM_NAMES, .body = body.text};
        (void)nats_request_send(&conn->link, &message, &options, NULL);
    }
}

void write_check_overdue(struct write_probe *probe, int64_t now_ns)
{
    for (int c = 0; c < probe->conn_count; c++) {
        for (int s = 0; s < WRITE_PROBE_SUBJECTS; s++) {
            struct write_state *state = &probe->conns[c].states[s];
            if (state->open_id != 0 && state->is_traced && now_ns >= state->owner_due_ns) {
                state->owner_due_ns = now_ns + AGAIN_NS;
                write_request_owner(&probe->conns[c], s);
            }
        }
    }
}

void write_take_owner(struct write_conn *conn, int slot, const struct write_listing *listing)
{
    conn->states[slot].has_no_owner = listing->is_valid && listing->is_empty;
    if (!listing->is_empty) {
        text_copy(conn->probe->slots[slot].owner, WRITE_NAME_BYTES, listing->first);
    }
}

void write_info_subject(const struct write_slot *row, char out[WRITE_INFO_SUBJECT_BYTES])
{
    (void)snprintf(out, WRITE_INFO_SUBJECT_BYTES, JS_STREAM_INFO "%s",
                   row->owner[0] != '\0' ? row->owner : row->stream);
}
