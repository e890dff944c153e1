/*
 * write_reply.c - turn the replies to write probes into events.
 *
 * How:   replies and errors arrive on nats.c's threads, in any order and up to minutes late. A
 *        reply is decoded there, and evaluated on the loop.
 * Rules: a reply that a later probe's reply has overtaken is outdated, and ignored.
 * See:   src/feeds/probe/write_decode.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/write_probe_header.h"
#include "write_decode.h"
#include "write_impl.h"

#define SOURCE_BYTES (WRITE_NAME_BYTES + 48)
#define LINE_BYTES 512
#define TRACE_DENIED_NS (10 * NS_PER_MINUTE) /* the server logs each denial */

/* ---- events and notes ---- */

void write_emit(const struct write_conn *conn, int slot, struct evt_write found)
{
    struct write_probe *probe = conn->probe;
    if (found.result != WRITE_TAKEN && found.result != WRITE_DENIED) {
        probe->failed_ns = clock_mono_ns();
    }
    bool is_own = strcmp(conn->account_key, probe->slots[slot].account_key) == 0;
    found.via = conn->name;
    found.subject = probe->slots[slot].subject;
    found.account_key = is_own ? conn->account_key : NULL;
    probe->sink.put(probe->sink.context, &(struct event){.type = EVT_WRITE, .u.write = found});
}

void write_note(struct write_conn *conn, enum severity severity, const char *text)
{
    char source[SOURCE_BYTES];
    uint64_t hash = hash_finish(hash_text(HASH_SEED, text)) | 1;
    if (conn->note == hash || conn->is_view) { /* the feed reports the faults of the view login */
        return;
    }
    conn->note = hash;
    if (conn->login_count > 1) {
        (void)snprintf(source, sizeof(source), "write probe %s, observe login %zu", conn->name,
                       conn->login + 1);
    } else {
        (void)snprintf(source, sizeof(source), "write probe %s", conn->name);
    }
    conn->probe->sink.put(
        conn->probe->sink.context,
        &(struct event){.type = EVT_NOTE,
                        .u.note = {.severity = severity, .source = source, .text = text}});
}

/* Is one of the account's subjects proven on this connection? */
static bool is_account_proven(const struct write_conn *conn, const char *account)
{
    for (size_t s = 0; s < WRITE_PROBE_SUBJECTS; s++) {
        if (conn->states[s].is_proven && strcmp(conn->probe->slots[s].account, account) == 0) {
            return true;
        }
    }
    return false;
}

bool write_is_proven(struct write_conn *conn, int slot, const char *finding)
{
    struct write_state *state = &conn->states[slot];
    const struct write_slot *subject = &conn->probe->slots[slot];
    char line[LINE_BYTES];
    state->is_proven = state->is_proven || strcmp(conn->account_key, subject->account_key) == 0 ||
                       is_account_proven(conn, subject->account);
    if (!state->is_proven && !state->is_reported) {
        state->is_reported = true;
        (void)snprintf(line, sizeof(line),
                       "%s for %s, but no stream of account %.64s has responded to this login yet: "
                       "it may belong to another account",
                       finding, subject->subject, subject->account);
        write_note(conn, SEV_WARN, line);
    }
    return state->is_proven;
}

/* ---- the link ---- */

/* The NATS feed reports a lost connection, so only a refused login is reported here. */
void write_on_state(void *, struct nats_link *link, const struct nats_link_status *status)
{
    struct write_conn *conn = link->context;
    bool is_refused = status->is_refused;
    char line[LINE_BYTES];
    conn->is_up = status->state == CONN_UP;
    if (is_refused) {
        (void)snprintf(line, sizeof(line), "login rejected: %s", status->reason);
        write_note(conn, SEV_WARN, line);
    }
    if (conn->is_up && conn->was_refused) {
        write_note(conn, SEV_INFO, "login accepted");
    }
    if (!conn->is_up) {
        conn->is_deaf = false;
    }
    if (is_refused) { /* the next login may be of another account */
        conn->is_request_denied = false;
        conn->account_key[0] = '\0';
        for (size_t s = 0; s < WRITE_PROBE_SUBJECTS; s++) {
            conn->states[s].is_proven = false;
            conn->states[s].is_reported = false;
            conn->states[s].denied_until_ns = 0;
        }
    }
    conn->was_refused = conn->is_up ? false : conn->was_refused || is_refused;
    if (conn->is_up) {
        write_account_begin(conn);
    }
}

/* The server drops such a trace, so it is no sample. STREAM.INFO follows at the next tick. */
static void take_trace_denial(struct write_conn *conn)
{
    conn->trace_denied_until_ns = clock_mono_ns() + TRACE_DENIED_NS;
    for (int s = 0; s < WRITE_PROBE_SUBJECTS; s++) {
        conn->states[s].open_id = conn->states[s].is_traced ? 0 : conn->states[s].open_id;
    }
    write_note(conn, SEV_INFO,
               "streams are probed by STREAM.INFO, which does not test the route of a publish: "
               "allow this login to publish to " WRITE_PROBE_TRACE_SUBJECT);
}

static void take_probe_denial(struct write_conn *conn, const struct nats_error *error)
{
    const struct write_probe *probe = conn->probe;
    char info[WRITE_INFO_SUBJECT_BYTES];
    for (int s = 0; s < WRITE_PROBE_SUBJECTS; s++) {
        struct write_state *state = &conn->states[s];
        write_info_subject(&probe->slots[s], info);
        bool is_info = strcmp(info, error->denied_subject) == 0;
        if ((is_info || strcmp(probe->slots[s].subject, error->denied_subject) == 0) &&
            probe->slots[s].hash != 0 && write_may_probe(conn, s)) {
            int64_t *until_ns = is_info ? &state->info_denied_until_ns : &state->denied_until_ns;
            *until_ns = clock_mono_ns() + WRITE_DENIED_AGAIN_NS;
            state->open_id = 0;
            state->has_result = true;
            state->answered_id = probe->last_id; /* what was sent until now is settled */
            write_emit(
                conn, s,
                (struct evt_write){.result = WRITE_DENIED, .rtt_ns = -1, .detail = error->text});
            return;
        }
    }
}

static void take_denial(struct write_conn *conn, const struct nats_error *error)
{
    if (conn->is_view || strcmp(error->denied_subject, SYS_USER_INFO) == 0) {
        write_account_denied(conn);
    } else if (strcmp(error->denied_subject, JS_ACCOUNT_INFO) == 0) {
        write_usage_denied(conn);
    } else if (strcmp(error->denied_subject, WRITE_PROBE_TRACE_SUBJECT) == 0) {
        take_trace_denial(conn);
    } else {
        take_probe_denial(conn, error);
    }
}

void write_on_error(void *context, struct nats_link *link, const struct nats_error *error)
{
    const struct write_probe *probe = context;
    struct write_conn *conn = link->context;
    char where[SOURCE_BYTES];
    if (error->kind == NATS_FAULT_SLOW) {
        (void)snprintf(where, sizeof(where), "write probe %s queue", conn->name);
        probe->sink.put(
            probe->sink.context,
            &(struct event){.type = EVT_DROP, .u.drop = {.where = where, .count = error->dropped}});
    } else if (error->is_inbox_denied) {
        conn->is_deaf = true;
        for (size_t s = 0; s < WRITE_PROBE_SUBJECTS; s++) {
            conn->states[s].open_id = 0;
        }
        write_note(conn, SEV_WARN, "cannot probe: the user may not subscribe to its inbox");
    } else if (error->denied_subject[0] != '\0') {
        take_denial(conn, error);
    } else {
        write_note(conn, SEV_WARN, error->text);
    }
}

/* ---- replies ---- */

/* A probe must never be stored. If one was, the same would happen every second. */
static void stop_subject(struct write_conn *conn, int slot, const char *stream)
{
    struct write_probe *probe = conn->probe;
    char line[LINE_BYTES];
    if (!write_is_stopped(probe, probe->slots[slot].hash)) {
        probe->stopped[probe->stopped_count++] = probe->slots[slot].hash;
    }
    (void)snprintf(line, sizeof(line),
                   "a probe of %s was STORED by %.128s: the server ignores "
                   "Nats-Expected-Last-Sequence; probing stopped",
                   probe->slots[slot].subject, stream == NULL ? "?" : stream);
    write_note(conn, SEV_CRIT, line);
}

static void take_answer(struct write_conn *conn, int slot, const struct nats_result *result)
{
    const struct write_answer *answer = result->data;
    struct write_state *state = &conn->states[slot];
    uint64_t id = result->request->id;
    struct evt_write found = {.result = answer->result,
                              .stream = text_unless_empty(answer->stream),
                              .code = answer->code,
                              .rtt_ns = result->rtt_ns,
                              .detail = text_unless_empty(answer->text)};
    conn->rtts[conn->rtt_count++ % WRITE_RTTS] = found.rtt_ns;
    state->open_id = state->open_id == id ? 0 : state->open_id;
    if (found.result == WRITE_STORED) {
        stop_subject(conn, slot, found.stream);
    } else if (id < state->answered_id || id < conn->first_id) {
        return;
    }
    state->answered_id = id > state->answered_id ? id : state->answered_id;
    conn->has_unsent = false;
    state->has_result = true;
    state->is_proven = state->is_proven || found.stream != NULL;
    state->has_no_owner = state->has_no_owner && found.stream == NULL;
    if (found.result == WRITE_TAKEN) {
        write_apply_limits(conn, slot, &found);
    }
    if (found.result != WRITE_NO_RESPONDERS || write_is_proven(conn, slot, "no responders")) {
        write_emit(conn, slot, found);
    }
}

bool write_on_result(void *context, const struct nats_result *result)
{
    struct write_probe *probe = context;
    struct write_conn *conn = result->request->link->context;
    struct write_request tag;
    memcpy(&tag, result->request->tag, sizeof(tag));
    if (tag.about != NULL) {
        write_account_answered(tag.about, result->data);
    } else if (tag.kind == WRITE_REQUEST_USAGE) {
        write_take_usage(conn, result);
    } else if (probe->slots[tag.slot].hash != tag.subject) {
        return true; /* it is not probed any more */
    } else if (tag.kind == WRITE_REQUEST_OWNER) {
        write_take_owner(conn, tag.slot, result->data);
    } else {
        const struct write_answer *answer = result->data;
        if (tag.kind == WRITE_REQUEST_INFO && answer->result != WRITE_TAKEN) {
            write_request_owner(conn, tag.slot);
        }
        take_answer(conn, tag.slot, result);
    }
    return true;
}

void write_on_reply(void *, const struct nats_reply *reply)
{
    struct write_request tag;
    struct write_answer answer;
    memcpy(&tag, reply->request->tag, sizeof(tag));
    if (tag.about != NULL) {
        write_account_read(tag.about, reply);
        return;
    }
    if (tag.kind == WRITE_REQUEST_USAGE) {
        write_read_usage(reply);
        return;
    }
    const struct nats_message *message = reply->message;
    if (tag.kind == WRITE_REQUEST_OWNER) {
        struct write_listing listing;
        write_decode_listing(message->data, message->length, &listing);
        nats_reply_post(reply, &listing, sizeof(listing));
        return;
    }
    (tag.kind == WRITE_REQUEST_INFO ? write_decode_info : write_decode)(
        message->data, message->length, message->status, &answer);
    nats_reply_post(reply, &answer, sizeof(answer));
}
