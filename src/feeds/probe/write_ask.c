/*
 * write_ask.c - sends write probes and ends the wait for their answers.
 *
 * Why:   a stream that takes no writes is mostly silent; so each probe has a window that closes.
 * How:   a tick an interval asks each subject through each connection; many subjects are spread
 *        over the interval, as a connection's queue is short. The inbox token is the probe's
 *        number.
 * Rules: nothing is sent while a probe of the same subject and connection is open. A window that
 *        ends late by our own fault says nothing, nor one of a probe that never left.
 * See:   include/farshore/feeds/write_probe.h
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "write_impl.h"

#define WINDOW_LEAST_NS (750 * NS_PER_MS)
#define WINDOW_MOST_NS (2 * NS_PER_S)
#define STOOD_STILL_NS NS_PER_S /* a timer so late: this process did not run */

/*
 * No stream ever has it as its last sequence: at one message a nanosecond it takes 31 years. A
 * smaller number is one that a stream may pass, and then the probe is stored.
 */
#define LAST_SEQUENCE "999999999999999999"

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

static void arm(struct write_probe *probe, int64_t now_ns)
{
    int64_t next_ns = INT64_MAX;
    for (int c = 0; c < probe->conn_count; c++) {
        for (size_t s = 0; s < WRITE_PROBE_SUBJECTS; s++) {
            const struct write_state *state = &probe->conns[c].states[s];
            if (state->open_id != 0 && state->deadline_ns < next_ns) {
                next_ns = state->deadline_ns;
            }
        }
    }
    ev_timer_stop(probe->loop, &probe->window);
    if (next_ns != INT64_MAX) {
        double after_s = next_ns > now_ns ? (double)(next_ns - now_ns) / (double)NS_PER_S : 0.0;
        ev_timer_set(&probe->window, after_s + 0.001, 0.0);
        ev_timer_start(probe->loop, &probe->window);
    }
}

void write_note_unsent(struct write_conn *conn)
{
    conn->probe->figures.unsent++;
    if (conn->is_up && !conn->has_unsent) {
        conn->has_unsent = true;
        write_note(conn, SEV_WARN,
                   "not sent: its connection took a probe and did not send it, so there is no "
                   "sample of who takes writes");
    }
}

static void send_one(struct write_conn *conn, int slot, int64_t now_ns)
{
    static const struct nats_header header = {"Nats-Expected-Last-Sequence", LAST_SEQUENCE};
    struct write_probe *probe = conn->probe;
    struct write_state *state = &conn->states[slot];
    char reply[WRITE_INBOX_BYTES + 32];
    uint64_t id = probe->next_id;
    (void)snprintf(reply, sizeof(reply), "%s.%llu", conn->inbox, (unsigned long long)id);
    enum fs_status status =
        nats_conn_publish(conn->conn, &(struct nats_outgoing){.subject = probe->slots[slot].subject,
                                                              .reply = reply,
                                                              .headers = &header,
                                                              .header_count = 1});
    if (status != ST_OK) {
        write_note_unsent(conn); /* silence would say nothing */
        return;
    }
    probe->next_id++;
    probe->sent[id % WRITE_SENT] = (struct write_sent){.id = id,
                                                       .subject = probe->slots[slot].hash,
                                                       .sent_ns = now_ns,
                                                       .conn = conn->index,
                                                       .slot = slot};
    state->open_id = id;
    state->deadline_ns = now_ns + window_of(conn);
    probe->open_count++;
    probe->figures.sent++;
}

void write_ask_due(struct write_probe *probe)
{
    int64_t now_ns = clock_mono_ns();
    unsigned step = probe->step++ % probe->steps;
    for (int s = (int)step; s < WRITE_PROBE_SUBJECTS; s += (int)probe->steps) {
        if (probe->slots[s].hash == 0 || write_is_stopped(probe, probe->slots[s].hash)) {
            continue;
        }
        for (int c = 0; c < probe->conn_count; c++) {
            struct write_conn *conn = &probe->conns[c];
            const struct write_state *state = &conn->states[s];
            if (conn->is_up && !conn->is_deaf && state->open_id == 0 &&
                now_ns >= state->denied_until_ns && write_may_probe(conn, s)) {
                send_one(conn, s, now_ns);
            }
        }
    }
    arm(probe, now_ns);
}

void write_close_one(struct write_probe *probe, struct write_state *state)
{
    probe->open_count -= state->open_id != 0 ? 1 : 0;
    state->open_id = 0;
    if (probe->open_count == 0) {
        ev_timer_stop(probe->loop, &probe->window);
    }
}

static bool has_left(const struct write_probe *probe, uint64_t id)
{
    return atomic_load(&probe->left[id % WRITE_SENT]) == id;
}

/* No answer within its window. */
static void time_out(struct write_conn *conn, int slot)
{
    const char *detail = conn->is_up ? "no answer: what became of it is unknown"
                                     : "the connection broke before an answer";
    if (!write_is_proven(conn, slot, "no answer")) {
        return;
    }
    write_tell(conn, slot,
               (struct evt_write){.result = WRITE_TIMEOUT, .rtt_ns = -1, .detail = detail});
}

void write_close_windows(struct write_probe *probe)
{
    int64_t now_ns = clock_mono_ns();
    for (int c = 0; c < probe->conn_count; c++) {
        struct write_conn *conn = &probe->conns[c];
        for (int s = 0; s < WRITE_PROBE_SUBJECTS; s++) {
            struct write_state *state = &conn->states[s];
            if (state->open_id == 0 || state->deadline_ns > now_ns) {
                continue;
            }
            bool stood_still = now_ns - state->deadline_ns > STOOD_STILL_NS;
            uint64_t id = state->open_id;
            write_close_one(probe, state);
            if (stood_still) {
                probe->figures.forgotten++;
            } else if (!has_left(probe, id)) {
                probe->figures.sent--;
                write_note_unsent(conn);
            } else {
                conn->has_unsent = false;
                time_out(conn, s);
            }
        }
    }
    arm(probe, now_ns);
}
