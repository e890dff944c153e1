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

static void send_probe(struct write_conn *conn, int slot, bool is_quiet)
{
    static const struct nats_header header = {WRITE_PROBE_HEADER, WRITE_PROBE_SEQUENCE};
    struct write_probe *probe = conn->probe;
    char info[WRITE_INFO_SUBJECT_BYTES];
    const struct write_request tag = {.kind = is_quiet ? WRITE_REQUEST_INFO : WRITE_REQUEST_PROBE,
                                      .subject = probe->slots[slot].hash,
                                      .slot = slot};
    const struct nats_outgoing message = {.subject = is_quiet ? info : probe->slots[slot].subject,
                                          .headers = &header,
                                          .header_count = is_quiet ? 0 : 1};
    const struct nats_request_options options = {
        .timeout_ns = window_of(conn), .tag = &tag, .tag_bytes = sizeof(tag)};
    uint64_t id = 0;
    if (is_quiet) {
        write_info_subject(&probe->slots[slot], info);
    }
    if (nats_request_send(&conn->link, &message, &options, &id) == ST_OK) {
        conn->states[slot].open_id = probe->last_id = id;
    } else {
        note_unsent(conn);
    }
}

static void send_slot(struct write_probe *probe, int slot, int64_t now_ns, bool is_due)
{
    const struct write_slot *row = &probe->slots[slot];
    enum write_subscribers subscribers = row->subscribers;
    bool is_checked = probe->mode == WRITE_UNLESS_SUBSCRIBED;
    bool is_quiet = is_checked ? subscribers != WRITE_SUBSCRIBERS_NONE || row->may_have_mqtt ||
                                     !row->has_routes || row->shared_ns != 0
                               : probe->mode == WRITE_NEVER;
    if (is_checked && subscribers == WRITE_SUBSCRIBERS_UNASKED) {
        return;
    }
    for (int c = 0; c < probe->conn_count; c++) {
        struct write_conn *conn = &probe->conns[c];
        const struct write_state *state = &conn->states[slot];
        if ((is_due || !state->has_result) && conn->is_up && !conn->is_deaf &&
            state->open_id == 0 &&
            now_ns >= (is_quiet ? state->info_denied_until_ns : state->denied_until_ns) &&
            write_may_probe(conn, slot)) {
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
        if (probe->slots[s].hash == 0 || write_is_stopped(probe, probe->slots[s].hash)) {
            continue;
        }
        if (probe->mode == WRITE_UNLESS_SUBSCRIBED) {
            write_check_routes(probe, s, now_ns);
            write_check_subscribers(probe, s, now_ns);
        }
        send_slot(probe, s, now_ns, is_due);
    }
}

/* Without STREAM.INFO, a subject is probed only once CONNZ has shown that it has no subscriber. */
static bool can_get_result(const struct write_conn *conn, int slot)
{
    const struct write_slot *row = &conn->probe->slots[slot];
    if (row->hash == 0 || conn->is_deaf || !write_may_probe(conn, slot) ||
        write_is_stopped(conn->probe, row->hash)) {
        return false;
    }
    if (conn->states[slot].info_denied_until_ns == 0) {
        return true;
    }
    return conn->probe->mode == WRITE_UNLESS_SUBSCRIBED && !row->may_have_mqtt &&
           row->subscribers != WRITE_SUBSCRIBERS_SOME &&
           write_may_stay_in_account(conn->probe, slot) &&
           (!conn->is_connz_denied || write_find_view(conn) != NULL);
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

void write_close_window(void *context, const struct nats_request *request)
{
    struct write_conn *conn = request->link->context;
    struct write_request tag;
    (void)context;
    memcpy(&tag, request->tag, sizeof(tag));
    if (tag.kind == WRITE_REQUEST_ROUTES || tag.kind == WRITE_REQUEST_USAGE) {
        return;
    }
    if (tag.kind == WRITE_REQUEST_CONNZ) {
        if (conn->probe->slots[tag.slot].hash == tag.subject &&
            write_close_subscribers(conn, tag.slot)) {
            send_slot(conn->probe, tag.slot, clock_mono_ns(), true);
        }
        return;
    }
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
    if (write_is_proven(conn, tag.slot, "no response")) {
        write_emit(conn, tag.slot,
                   (struct evt_write){.result = WRITE_TIMEOUT, .rtt_ns = -1, .detail = detail});
    }
}
