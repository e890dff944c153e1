/*
 * write_probe.c - open and close write probes, their connections and subjects.
 *
 * Each subject has a slot, and each region and login a connection. write_request.c sends the
 * probes, and write_reply.c evaluates the replies. Reusing a slot resets its state on every
 * connection.
 *
 * See:   include/farshore/feeds/write_probe.h
 */
#include "farshore/feeds/write_probe.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "write_impl.h"

#define LEAST_INTERVAL_NS (100 * NS_PER_MS)
#define OVERDUE_S 0.3 /* leaves most of the shortest window for the query */
#define INBOX_MSGS 1024
#define INBOX_BYTES (1 << 20)
#define HISTORY 4096 /* requests remembered: replies may be minutes late */

/* ---- subjects ---- */

static bool is_wanted(const struct write_probe_subject *subjects, size_t count,
                      const struct write_slot *slot)
{
    for (size_t i = 0; i < count; i++) {
        if (write_hash(subjects[i].account_key, subjects[i].subject) == slot->hash) {
            return true;
        }
    }
    return false;
}

static void clear_slot(struct write_probe *probe, int slot)
{
    for (int c = 0; c < probe->conn_count; c++) {
        probe->conns[c].states[slot] = (struct write_state){0};
    }
    memset(&probe->slots[slot], 0, sizeof(probe->slots[slot]));
}

/* The slot of a subject, else a free one; there are as many as subjects. */
static int slot_for(const struct write_probe *probe, uint64_t hash)
{
    int free_slot = -1;
    for (int s = 0; s < WRITE_PROBE_SUBJECTS; s++) {
        if (probe->slots[s].hash == hash) {
            return s;
        }
        if (probe->slots[s].hash == 0 && free_slot < 0) {
            free_slot = s;
        }
    }
    return free_slot;
}

static void begin_ticks(struct write_probe *probe)
{
    if (!probe->is_stopped && !ev_is_active(&probe->ticker)) {
        ev_timer_set(&probe->ticker, 0.0, (double)probe->interval_ns / (double)NS_PER_S);
        ev_timer_start(probe->loop, &probe->ticker);
    }
}

void write_probe_set(struct write_probe *probe, const struct write_probe_subject *subjects,
                     size_t count)
{
    size_t kept = count < WRITE_PROBE_SUBJECTS ? count : WRITE_PROBE_SUBJECTS;
    for (int s = 0; s < WRITE_PROBE_SUBJECTS; s++) {
        if (probe->slots[s].hash != 0 && !is_wanted(subjects, kept, &probe->slots[s])) {
            clear_slot(probe, s);
        }
    }
    for (size_t i = 0; i < kept; i++) {
        uint64_t hash = write_hash(subjects[i].account_key, subjects[i].subject);
        int s = slot_for(probe, hash);
        if (s < 0 || strlen(subjects[i].subject) >= SUBJECT_BYTES) {
            continue;
        }
        struct write_slot *slot = &probe->slots[s];
        slot->hash = hash;
        text_copy(slot->account_key, sizeof(slot->account_key), subjects[i].account_key);
        text_copy(slot->account, sizeof(slot->account), subjects[i].account);
        text_copy(slot->stream, sizeof(slot->stream), subjects[i].stream);
        text_copy(slot->subject, sizeof(slot->subject), subjects[i].subject);
    }
    if (kept > 0) {
        begin_ticks(probe);
    } else {
        ev_timer_stop(probe->loop, &probe->ticker);
    }
}

void write_probe_set_calm(struct write_probe *probe, bool is_calm)
{
    probe->is_calm = is_calm;
}

/* ---- open and close ---- */

static void on_tick(struct ev_loop *loop, ev_timer *timer, int)
{
    struct write_probe *probe = timer->data;
    uint64_t last_id = probe->last_id;
    write_send_due(probe);
    if (probe->last_id != last_id && !ev_is_active(&probe->overdue_timer)) {
        ev_timer_set(&probe->overdue_timer, OVERDUE_S, 0.0);
        ev_timer_start(loop, &probe->overdue_timer);
    }
}

static void on_overdue_timer(struct ev_loop *, ev_timer *timer, int)
{
    write_check_overdue(timer->data, clock_mono_ns());
}

static void on_account_timer(struct ev_loop *, ev_timer *timer, int)
{
    write_account_tick(timer->data, clock_mono_ns());
}

static void on_usage_timer(struct ev_loop *, ev_timer *timer, int)
{
    write_poll_usage(timer->data, clock_mono_ns());
}

enum fs_status write_probe_open(struct write_probe **out, const struct write_probe_options *options,
                                struct err *err)
{
    AUTO_FREE struct write_probe *probe =
        calloc(1, sizeof(*probe) + options->connections * sizeof(probe->conns[0]));
    if (probe == NULL) {
        return err_set(err, ST_NO_MEMORY, "write probe: no memory");
    }
    probe->loop = options->loop;
    probe->sink = options->sink;
    probe->mode = options->mode;
    probe->conn_capacity = options->connections;
    probe->want_view = options->want_view;
    probe->describe = options->describe;
    probe->reports_usage = options->reports_usage;
    probe->is_across_domains = options->is_across_domains;
    probe->context = options->context;
    probe->interval_ns = options->interval_ns == 0 ? NS_PER_S : options->interval_ns;
    if (probe->interval_ns < LEAST_INTERVAL_NS) {
        probe->interval_ns = LEAST_INTERVAL_NS;
    }
    ev_timer_init(&probe->ticker, on_tick, 0.0, 0.0);
    ev_timer_init(&probe->account_timer, on_account_timer, 1.0, 1.0);
    probe->account_timer.data = probe;
    probe->ticker.data = probe;
    ev_timer_init(&probe->overdue_timer, on_overdue_timer, 0.0, 0.0);
    probe->overdue_timer.data = probe;
    ev_timer_init(&probe->usage_timer, on_usage_timer, 1.0, 1.0);
    probe->usage_timer.data = probe;
    const struct nats_client_options client = {
        .name = "farshore write probe",
        .max_msgs = INBOX_MSGS,
        .max_bytes = INBOX_BYTES,
        .loop = options->loop,
        .sink = options->sink,
        .gather_ns = options->gather_ns,
        .handler = {.on_reply = write_on_reply,
                    .on_result = write_on_result,
                    .on_timeout = write_close_window,
                    .on_state = write_on_state,
                    .on_error = write_on_error},
        .context = probe,
        .history = HISTORY,
    };
    TRY(nats_client_open(&probe->client, &client, err));
    ev_timer_start(probe->loop, &probe->usage_timer);
    *out = TAKE(probe);
    return ST_OK;
}

/* login_count 0: a view. */
static enum fs_status open_conn(struct write_probe *probe, const struct nats_endpoint *region,
                                size_t login, size_t login_count, struct err *err)
{
    if ((size_t)probe->conn_count == probe->conn_capacity || probe->is_stopped) {
        return err_set(err, ST_FULL, "more than %zu write probes", probe->conn_capacity);
    }
    struct write_conn *conn = &probe->conns[probe->conn_count];
    conn->is_view = login_count == 0;
    conn->login = login;
    conn->login_count = login_count;
    conn->probe = probe;
    text_copy(conn->name, sizeof(conn->name), region->name);
    TRY(nats_client_connect(probe->client, &conn->link, region, conn, err));
    probe->conn_count++;
    return ST_OK;
}

enum fs_status write_probe_connect(struct write_probe *probe, const struct nats_endpoint *region,
                                   size_t login, size_t login_count, struct err *err)
{
    FS_ASSERT(login < login_count);
    return open_conn(probe, region, login, login_count, err);
}

enum fs_status write_probe_connect_view(struct write_probe *probe,
                                        const struct nats_endpoint *region, struct err *err)
{
    return open_conn(probe, region, 0, 0, err);
}

void write_probe_stop(struct write_probe *probe)
{
    if (probe == NULL || probe->is_stopped) {
        return;
    }
    probe->is_stopped = true;
    ev_timer_stop(probe->loop, &probe->ticker);
    ev_timer_stop(probe->loop, &probe->overdue_timer);
    ev_timer_stop(probe->loop, &probe->account_timer);
    ev_timer_stop(probe->loop, &probe->usage_timer);
    nats_client_stop(probe->client);
}

enum fs_status write_probe_close(struct write_probe *probe, int wait_ms)
{
    if (probe == NULL) {
        return ST_OK;
    }
    write_probe_stop(probe);
    enum fs_status status = nats_client_close(probe->client, wait_ms);
    for (int c = 0; c < probe->conn_count; c++) {
        free(probe->conns[c].usage);
    }
    free(probe);
    return status;
}
