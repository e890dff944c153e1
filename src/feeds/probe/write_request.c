/*
 * write_request.c - send write probes, and time them out.
 *
 * Why:   a stream that accepts no writes is usually silent, so each probe has a window.
 * How:   each subject is probed through each connection, once an interval unless it is calm. All go out
 *        together, because a burst of requests and replies takes far fewer system calls and wake-ups than single ones.
 * Rules: a subject has at most one open probe on a connection. A timeout does not count if this
 *        process stalled, or if the probe was never sent.
 * See:   include/farshore/feeds/write_probe.h
 */
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/write_probe_header.h"
#include "farshore/core/views/view.h"
#include "write_impl.h"

#define WINDOW_LEAST_NS (750 * NS_PER_MS)
#define WINDOW_MOST_NS (2 * NS_PER_S)
#define STALL_NS NS_PER_S /* a timer this late means that this process stalled */

uint64_t write_hash(const char *account_key, const char *subject)
{
    return hash_finish(hash_text(hash_text(hash_text(HASH_SEED, account_key), " "), subject)) | 1;
}

bool write_is_stopped(const struct write_probe *probe, uint64_t hash)
{
    for (unsigned i = 0; i < probe->stopped_count; i++) {
        if (probe->stopped[i] == hash) {
            return true;
        }
    }
    return probe->stopped_count == WRITE_STOPPED;
}

/* Twice the worst of the last round trips, within bounds; the upper one while none is known. */
static int64_t window_of(const struct write_conn *conn)
{
    int64_t worst_ns = 0;
    for (unsigned i = 0; i < WRITE_RTTS && i < conn->rtt_count; i++) {
        worst_ns = conn->rtts[i] > worst_ns ? conn->rtts[i] : worst_ns;
    }
    if (worst_ns == 0 || worst_ns > WINDOW_MOST_NS / 2) {
        return WINDOW_MOST_NS;
    }
    return 2 * worst_ns < WINDOW_LEAST_NS ? WINDOW_LEAST_NS : 2 * worst_ns;
}

/* An unsent probe gives no sample. Reported once while the connection seems to be up. */
static void note_unsent(struct write_conn *conn)
{
    if (conn->is_up && !conn->has_unsent) {
        conn->has_unsent = true;
        write_note(conn, SEV_WARN,
                   "a probe was queued but not sent, so there is no sample of which stream accepts "
                   "writes");
    }
}

/* A server passes no trace on to an older one, so only the connection's own server could deliver it. */
static bool can_trace(const struct write_conn *conn, int slot, int64_t now_ns)
{
    const struct write_probe *probe = conn->probe;
    const struct write_slot *row = &probe->slots[slot];
    if (probe->mode == WRITE_NEVER || now_ns < conn->trace_denied_until_ns) {
        return false;
    }
    const struct write_target target =
        probe->describe(probe->context, conn->name, row->account, row->stream);
    bool is_supported = conn->account_state == WRITE_ACCOUNT_KNOWN
                            ? conn->server_traces && target.servers_trace != TRI_NO
                            : target.servers_trace == TRI_YES;
    return is_supported && !target.is_silent &&
           (!target.may_reach_mqtt || probe->mode == WRITE_ALWAYS);
}

static void send_probe(struct write_conn *conn, int slot, bool is_quiet)
{
    static const struct nats_header headers[] = WRITE_PROBE_TRACE_HEADERS;
    struct write_probe *probe = conn->probe;
    char info[WRITE_INFO_SUBJECT_BYTES];
    const struct write_request tag = {.kind = is_quiet ? WRITE_REQUEST_INFO : WRITE_REQUEST_PROBE,
                                      .subject = probe->slots[slot].hash,
                                      .slot = slot};
    const struct nats_outgoing message = {.subject = is_quiet ? info : probe->slots[slot].subject,
                                          .headers = headers,
                                          .header_count = is_quiet ? 0 : ARRAY_COUNT(headers)};
    const struct nats_request_options options = {
        .timeout_ns = window_of(conn), .tag = &tag, .tag_bytes = sizeof(tag)};
    uint64_t id = 0;
    if (is_quiet) {
        write_info_subject(&probe->slots[slot], info);
    }
    if (nats_request_send(&conn->link, &message, &options, &id) == ST_OK) {
        conn->states[slot].open_id = probe->last_id = id;
        conn->states[slot].is_traced = !is_quiet;
    } else {
        note_unsent(conn);
    }
}

static void send_slot(struct write_probe *probe, int slot, int64_t now_ns, bool is_due)
{
    for (int c = 0; c < probe->conn_count; c++) {
        struct write_conn *conn = &probe->conns[c];
        const struct write_state *state = &conn->states[slot];
        if ((state->has_result && !is_due) || !conn->is_up || conn->is_deaf ||
            state->open_id != 0 || !write_may_probe(conn, slot)) {
            continue;
        }
        bool is_quiet = !can_trace(conn, slot, now_ns);
        if (now_ns >= (is_quiet ? state->info_denied_until_ns : state->denied_until_ns)) {
            send_probe(conn, slot, is_quiet);
        }
    }
}

void write_send_due(struct write_probe *probe)
{
    int64_t now_ns = clock_mono_ns();
    bool is_due = !probe->is_calm || now_ns - probe->failed_ns < WRITE_CALM_NS ||
                  now_ns - probe->round_ns > WRITE_CALM_NS - probe->interval_ns / 2;
    probe->round_ns = is_due ? now_ns : probe->round_ns;
    for (int s = 0; s < WRITE_PROBE_SUBJECTS; s++) {
        if (probe->slots[s].hash != 0 && !write_is_stopped(probe, probe->slots[s].hash)) {
            send_slot(probe, s, now_ns, is_due);
        }
    }
}

static bool can_get_result(const struct write_conn *conn, int slot)
{
    uint64_t hash = conn->probe->slots[slot].hash;
    return hash != 0 && !conn->is_deaf && write_may_probe(conn, slot) &&
           !write_is_stopped(conn->probe, hash);
}

static bool awaits_result(const struct write_conn *conn)
{
    for (int s = 0; s < WRITE_PROBE_SUBJECTS; s++) {
        if (!conn->states[s].has_result && can_get_result(conn, s)) {
            return true;
        }
    }
    return false;
}

static bool is_done(const struct write_conn *conn)
{
    return conn->is_up && conn->account_state != WRITE_ACCOUNT_PENDING && !awaits_result(conn);
}

bool write_probe_awaits_results(const struct write_probe *probe)
{
    for (int c = 0; c < probe->conn_count; c++) {
        const struct write_conn *conn = &probe->conns[c];
        if (!conn->is_view && conn->is_up && !conn->is_deaf && !is_done(conn)) {
            return true;
        }
    }
    return false;
}

size_t write_probe_count_done(const struct write_probe *probe, const char *region)
{
    size_t count = 0;
    for (int c = 0; c < probe->conn_count; c++) {
        const struct write_conn *conn = &probe->conns[c];
        count += !conn->is_view && text_equal(conn->name, region) && is_done(conn) ? 1 : 0;
    }
    return count;
}

void write_close_window(void *, const struct nats_request *request)
{
    struct write_conn *conn = request->link->context;
    struct write_request tag;
    memcpy(&tag, request->tag, sizeof(tag));
    if (conn->states[tag.slot].open_id != request->id) {
        return; /* it was denied, or its subject is not probed any more */
    }
    conn->states[tag.slot].open_id = 0;
    if (clock_mono_ns() - (request->sent_ns + request->timeout_ns) > STALL_NS) {
        return;
    }
    if (request->state != NATS_REQUEST_SENT) {
        note_unsent(conn);
        return;
    }
    const char *detail = conn->is_up ? "no response: the outcome is unknown"
                                     : "the connection broke before a response";
    conn->has_unsent = false;
    conn->states[tag.slot].has_result = true;
    if (tag.kind == WRITE_REQUEST_INFO) {
        write_request_owner(conn, tag.slot);
    }
    struct evt_write found = {.result = WRITE_TIMEOUT, .rtt_ns = -1, .detail = detail};
    if (tag.kind == WRITE_REQUEST_PROBE && conn->is_up && conn->states[tag.slot].has_no_owner) {
        found.result = WRITE_NO_RESPONDERS;
        found.detail = "no stream has the subject";
    }
    if (write_is_proven(conn, tag.slot, "no response")) {
        write_emit(conn, tag.slot, found);
    }
}
