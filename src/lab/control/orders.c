/*
 * orders.c - count the harm that a returning region does to applications.
 *
 * Why:   a server starts its old R1 streams and consumers at once, beside their successors. They
 *        acknowledge writes that are then erased, deliver old messages, and grant held locks.
 * How:   two clients publish, pull, and try to create locks that exist. One stays with the standby.
 *        The other connects anew several times a second, and prefers the primary.
 * Rules: every order has its own subject, so one STREAM.INFO shows which orders are stored.
 * See:   docs/tasks/drills.md "The return"
 */
#include "orders.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include <nats/nats.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/json_out.h"
#include "farshore/lab/lab.h"
#include "lab/workload/worker_link.h"
#include "lab/workload/worker_publish.h"
#include "monitor.h"

#define OLD "old"   /* the kind of the orders of `fill` */
#define TAIL "tail" /* and of `crash` */
#define BACKLOG 20  /* orders of each of these two kinds */
#define LOCKS 20
#define ORDERS_MAX 32768 /* of one client */
#define SUBJECT_BYTES 128
#define REQUEST_MS 700
#define PATIENT_MS 5000
#define ROUND_NS (25 * NS_PER_MS)
#define ROUNDS 10 /* between two pull requests, and on one connection of the roaming client */
#define RETRY_NS (250 * NS_PER_MS)
#define SETTLE_MS 60000
#define RETURN_MS 180000
#define REJOIN_MS 300000 /* the servers ignore a removed name for so long */
#define AFTER_NS (3 * NS_PER_S)
#define PULL "{\"batch\":100,\"expires\":2000000000}"

struct client {
    const struct lab_layout *layout;
    const char *name; /* of its consumer, and the kind of its orders */
    bool is_roaming;
    pthread_t thread;
    atomic_bool should_stop;
    unsigned published;
    bool is_acked[ORDERS_MAX];
    uint64_t old_deliveries, locks_refused, locks_won;
    bool has_ended; /* nats.go's Consume() would have ended */
};

/* ---- requests ---- */

static struct json_span body_of(const natsMsg *msg)
{
    return json_span(natsMsg_GetData(msg), (size_t)natsMsg_GetDataLength(msg));
}

/* Connect to the first server that runs, from this region up to the standby. */
static natsStatus connect_to(const struct lab_layout *layout, int region, natsConnection **out)
{
    char urls[LOGIN_URLS_BYTES];
    struct lab_login login;
    login_urls(layout, region, 2 - region, LAB_PORT_CLIENT, urls);
    login_of_user(layout, lab_accounts[0].app_user, &login);
    return worker_link_connect(out, "farshore-lab-orders", urls, &login, NULL, NULL);
}

enum outcome {
    OUTCOME_STORED,
    OUTCOME_EXISTS,
    OUTCOME_UNKNOWN,
};

/* Publish at most once: a lock with the request of a KV create, an order with a message id. */
static enum outcome create(natsConnection *nc, const char *subject, int timeout_ms)
{
    natsMsg *msg = NULL, *reply = NULL;
    struct worker_ack ack;
    enum outcome outcome = OUTCOME_UNKNOWN;
    bool is_lock = strncmp(subject, LAB_LOCKS_PREFIX, strlen(LAB_LOCKS_PREFIX)) == 0;
    if (natsMsg_Create(&msg, subject, NULL, "1", 1) == NATS_OK &&
        (is_lock ? natsMsgHeader_Set(msg, "Nats-Expected-Last-Subject-Sequence", "0")
                 : natsMsgHeader_Set(msg, "Nats-Msg-Id", subject)) == NATS_OK &&
        natsConnection_RequestMsg(&reply, nc, msg, timeout_ms) == NATS_OK) {
        struct json_span body = body_of(reply);
        outcome = json_u64(body, "error.err_code") == JS_ERR_WRONG_LAST_SEQ ? OUTCOME_EXISTS
                  : worker_ack_parse(body.text, body.length, &ack)          ? OUTCOME_STORED
                                                                            : OUTCOME_UNKNOWN;
    }
    natsMsg_Destroy(reply);
    natsMsg_Destroy(msg);
    return outcome;
}

/* Create PREFIX0, PREFIX1 and so on, and retry each until it exists. */
static enum fs_status create_all(natsConnection *nc, const char *prefix, int count, struct err *err)
{
    int64_t until_ms = clock_mono_ms() + SETTLE_MS;
    for (int i = 0; i < count; i++) {
        char subject[SUBJECT_BYTES];
        (void)snprintf(subject, sizeof subject, "%s%d", prefix, i);
        while (create(nc, subject, PATIENT_MS) == OUTCOME_UNKNOWN) {
            if (clock_mono_ms() > until_ms) {
                return err_set(err, ST_TIMEOUT, "no stream acknowledges %s", subject);
            }
            clock_sleep_ns(RETRY_NS);
        }
    }
    return ST_OK;
}

/* Repeat an API request until it succeeds. The caller destroys *reply. */
static enum fs_status query(natsConnection *nc, const char *subject, const char *body,
                            natsMsg **reply, struct err *err)
{
    for (int64_t until_ms = clock_mono_ms() + SETTLE_MS; clock_mono_ms() < until_ms;) {
        if (natsConnection_RequestString(reply, nc, subject, body, PATIENT_MS) == NATS_OK &&
            json_has(body_of(*reply), "config")) {
            return ST_OK;
        }
        natsMsg_Destroy(*reply);
        *reply = NULL;
        clock_sleep_ns(RETRY_NS);
    }
    return err_set(err, ST_TIMEOUT, "%s does not succeed", subject);
}

static enum fs_status list_orders(natsConnection *nc, natsMsg **reply, struct json_span *subjects,
                                  struct err *err)
{
    enum fs_status status =
        query(nc, JS_STREAM_INFO LAB_ORDERS_STREAM, "{\"subjects_filter\":\">\"}", reply, err);
    *subjects =
        json_get(status == ST_OK ? body_of(*reply) : json_span_text(NULL), "state.subjects");
    return status;
}

static void order_subject(char out[SUBJECT_BYTES], const char *kind, unsigned number)
{
    (void)snprintf(out, SUBJECT_BYTES, LAB_ORDERS_PREFIX "%s.%u", kind, number);
}

static uint64_t count_copies(struct json_span subjects, const char *kind, unsigned number)
{
    char subject[SUBJECT_BYTES];
    order_subject(subject, kind, number);
    return json_u64(json_member(subjects, subject), "");
}

static enum fs_status inject(const struct lab_layout *layout, const char *verb, const char *target,
                             struct err *err)
{
    char reply[256];
    const char *const words[] = {verb, target};
    return lab_fault(layout->dir, 2, words, reply, sizeof reply, err);
}

/* ---- a client during the return ---- */

static bool is_old(const natsMsg *msg)
{
    static const char old[] = LAB_ORDERS_PREFIX OLD ".", tail[] = LAB_ORDERS_PREFIX TAIL ".";
    const char *subject = natsMsg_GetSubject(msg);
    return strncmp(subject, old, strlen(old)) == 0 || strncmp(subject, tail, strlen(tail)) == 0;
}

static void take_deliveries(struct client *client, natsConnection *nc, natsSubscription *inbox)
{
    natsMsg *msg = NULL;
    natsStatus status;
    while ((status = natsSubscription_NextMsg(&msg, inbox, 1)) == NATS_OK ||
           status == NATS_NO_RESPONDERS) {
        const char *description = NULL;
        if (status == NATS_NO_RESPONDERS) {
            continue;
        }
        if (natsMsg_GetReply(msg) != NULL) {
            client->old_deliveries += is_old(msg) ? 1 : 0;
            (void)natsConnection_PublishString(nc, natsMsg_GetReply(msg), "+ACK");
        } else if (natsMsgHeader_Get(msg, "Description", &description) == NATS_OK) {
            client->has_ended = client->has_ended || strcmp(description, "Consumer Deleted") == 0;
        }
        natsMsg_Destroy(msg);
    }
}

static void write_once(struct client *client, natsConnection *nc)
{
    char subject[SUBJECT_BYTES];
    (void)snprintf(subject, sizeof subject, LAB_LOCKS_PREFIX "%u", client->published % LOCKS);
    enum outcome outcome = create(nc, subject, REQUEST_MS);
    client->locks_won += outcome == OUTCOME_STORED ? 1 : 0;
    client->locks_refused += outcome == OUTCOME_EXISTS ? 1 : 0;
    if (client->published < ORDERS_MAX) {
        order_subject(subject, client->name, client->published);
        client->is_acked[client->published++] = create(nc, subject, REQUEST_MS) == OUTCOME_STORED;
    }
}

static void use_connection(struct client *client, natsConnection *nc)
{
    const char *next = JS_SUBJECT(JS_CONSUMER_NEXT, LAB_ORDERS_STREAM, client->name);
    natsInbox *name = NULL;
    natsSubscription *inbox = NULL;
    bool is_open = natsInbox_Create(&name) == NATS_OK &&
                   natsConnection_SubscribeSync(&inbox, nc, name) == NATS_OK;
    for (int round = 0; is_open && !client->should_stop && (round < ROUNDS || !client->is_roaming);
         round++) {
        if (round % ROUNDS == 0) {
            (void)natsConnection_PublishRequestString(nc, next, name, PULL);
        }
        write_once(client, nc);
        clock_sleep_ns(ROUND_NS);
        take_deliveries(client, nc, inbox);
    }
    natsConnection_Close(nc); /* nats.c may abort if a subscription ends while messages arrive */
    natsSubscription_Destroy(inbox);
    natsInbox_Destroy(name);
}

static void *run_client(void *context)
{
    struct client *client = context;
    while (!client->should_stop) {
        natsConnection *nc = NULL;
        if (connect_to(client->layout, client->is_roaming ? 0 : 1, &nc) == NATS_OK) {
            use_connection(client, nc);
        } else {
            clock_sleep_ns(ROUND_NS);
        }
        natsConnection_Destroy(nc);
    }
    nats_ReleaseThreadMemory();
    return NULL;
}

/* ---- the return ---- */

/* Consume the backlog, so that any later delivery of an old order comes from an old consumer. */
static enum fs_status drain(natsConnection *nc, const char *consumer, struct err *err)
{
    const char *info = JS_SUBJECT(JS_CONSUMER_INFO, LAB_ORDERS_STREAM, consumer);
    const char *next = JS_SUBJECT(JS_CONSUMER_NEXT, LAB_ORDERS_STREAM, consumer);
    for (int64_t until_ms = clock_mono_ms() + SETTLE_MS; clock_mono_ms() < until_ms;) {
        natsMsg *msg = NULL;
        natsInbox *name = NULL;
        natsSubscription *inbox = NULL;
        enum fs_status status = query(nc, info, "", &msg, err);
        uint64_t left = status != ST_OK ? 0
                                        : json_u64(body_of(msg), "num_pending") +
                                              json_u64(body_of(msg), "num_ack_pending");
        natsMsg_Destroy(msg);
        if (left == 0) {
            return status;
        }
        if (natsInbox_Create(&name) == NATS_OK &&
            natsConnection_SubscribeSync(&inbox, nc, name) == NATS_OK &&
            natsConnection_PublishRequestString(nc, next, name, PULL) == NATS_OK) {
            while (natsSubscription_NextMsg(&msg, inbox, REQUEST_MS) == NATS_OK) {
                if (natsMsg_GetReply(msg) != NULL) {
                    (void)natsConnection_PublishString(nc, natsMsg_GetReply(msg), "+ACK");
                }
                natsMsg_Destroy(msg);
            }
        }
        natsSubscription_Destroy(inbox);
        natsInbox_Destroy(name);
    }
    return err_set(err, ST_TIMEOUT, "the consumer %s does not deliver its backlog", consumer);
}

/* True if the server answers, and has neither of the two old streams. */
static bool has_no_old_stream(const struct lab_layout *layout, int node)
{
    TEXT_BUF(jsz);
    bool is_clean = monitor_get(layout_node_port(layout, node, LAB_PORT_MONITOR),
                                "/jsz?accounts=true&streams=true", PATIENT_MS, &jsz);
    for (struct json_list accounts = json_list(json_span_buf(&jsz), "account_details");
         json_list_object(&accounts);) {
        for (struct json_list all = json_list(accounts.item, "stream_detail");
             json_list_object(&all);) {
            is_clean = is_clean && !json_is_text(all.item, "name", LAB_ORDERS_STREAM) &&
                       !json_is_text(all.item, "name", LAB_LOCKS_STREAM);
        }
    }
    return is_clean;
}

static enum fs_status start_region(const struct lab_layout *layout, struct err *err)
{
    char missing[256] = "";
    /* Without an arbiter, the failover has removed one of its servers from the meta group. */
    int64_t until_ms =
        clock_mono_ms() + RETURN_MS + (layout->topology == LAB_TOPOLOGY_3_3 ? REJOIN_MS : 0);
    enum fs_status status = inject(layout, "start", layout->regions[0].name, err);
    for (int node = 0; status == ST_OK && node < layout->regions[0].node_count;) {
        if (has_no_old_stream(layout, node) && monitor_has_meta(layout, missing, sizeof missing)) {
            node++;
        } else if (clock_mono_ms() > until_ms) {
            status = err_set(err, ST_TIMEOUT,
                             "%s has not joined the meta group, or still has an old stream",
                             layout->nodes[node].name);
        } else {
            clock_sleep_ns(RETRY_NS);
        }
    }
    clock_sleep_ns(status == ST_OK ? AFTER_NS : 0);
    return status;
}

static enum fs_status put_harm(natsConnection *nc, const struct client *clients, size_t count,
                               struct json_out *out, struct err *err)
{
    natsMsg *reply = NULL;
    struct json_span subjects;
    uint64_t acked = 0, erased = 0, old = 0, ended = 0, refused = 0, won = 0;
    enum fs_status status = list_orders(nc, &reply, &subjects, err);
    for (const struct client *client = clients; client < clients + count; client++) {
        for (unsigned i = 0; i < client->published; i++) {
            acked += client->is_acked[i] ? 1 : 0;
            erased += client->is_acked[i] && count_copies(subjects, client->name, i) == 0 ? 1 : 0;
        }
        old += client->old_deliveries;
        ended += client->has_ended ? 1 : 0;
        refused += client->locks_refused;
        won += client->locks_won;
    }
    natsMsg_Destroy(reply);
    json_uint(out, "acked", acked);
    json_uint(out, "erased", erased);
    json_uint(out, "old_deliveries", old);
    json_uint(out, "consumers_ended", ended);
    json_uint(out, "locks_refused", refused);
    json_uint(out, "locks_won", won);
    return status;
}

/* ---- the jobs ---- */

static enum fs_status run_return(const struct lab_layout *layout, natsConnection *nc,
                                 struct json_out *out, struct err *err)
{
    struct client clients[] = {
        {.layout = layout, .name = LAB_ORDERS_STEADY},
        {.layout = layout, .name = LAB_ORDERS_ROAMING, .is_roaming = true},
    };
    size_t started = 0;
    enum fs_status status = create_all(nc, LAB_LOCKS_PREFIX, LOCKS, err);
    for (size_t i = 0; status == ST_OK && i < ARRAY_COUNT(clients); i++) {
        status = drain(nc, clients[i].name, err);
    }
    while (status == ST_OK && started < ARRAY_COUNT(clients)) {
        status = thread_start(&clients[started].thread, run_client, &clients[started], err);
        started += status == ST_OK ? 1 : 0;
    }
    if (status == ST_OK) {
        status = start_region(layout, err);
    }
    for (size_t i = 0; i < started; i++) {
        clients[i].should_stop = true;
        (void)pthread_join(clients[i].thread, NULL);
    }
    TRY(status);
    return put_harm(nc, clients, started, out, err);
}

static enum fs_status run_crash(const struct lab_layout *layout, natsConnection *nc,
                                struct err *err)
{
    TRY(inject(layout, "cut", "rg1-rg2", err));
    TRY(create_all(nc, LAB_ORDERS_PREFIX TAIL ".", BACKLOG, err));
    TRY(inject(layout, "kill", "rg1", err));
    return inject(layout, "heal", "rg1-rg2", err);
}

static enum fs_status run_count(natsConnection *nc, struct json_out *out, struct err *err)
{
    natsMsg *reply = NULL;
    struct json_span subjects;
    uint64_t missing = 0, twice = 0;
    enum fs_status status = list_orders(nc, &reply, &subjects, err);
    for (unsigned i = 0; i < 2 * BACKLOG; i++) {
        uint64_t copies = count_copies(subjects, i < BACKLOG ? OLD : TAIL, i % BACKLOG);
        missing += copies == 0 ? 1 : 0;
        twice += copies > 1 ? 1 : 0;
    }
    natsMsg_Destroy(reply);
    json_uint(out, "missing", missing);
    json_uint(out, "twice", twice);
    return status;
}

enum fs_status orders_run(const struct lab_layout *layout, const char *job, struct err *err)
{
    bool is_fill = strcmp(job, "fill") == 0, is_crash = strcmp(job, "crash") == 0;
    bool is_return = strcmp(job, "return") == 0;
    natsConnection *nc = NULL;
    if (!is_fill && !is_crash && !is_return && strcmp(job, "count") != 0) {
        return err_set(err, ST_INVALID, "orders: expected fill, crash, return or count");
    }
    if (!layout->has_single_replica) {
        return err_set(err, ST_REFUSED, "this lab was started without --single-replica");
    }
    natsStatus connected = connect_to(layout, is_fill || is_crash ? 0 : 1, &nc);
    if (connected != NATS_OK) {
        return err_set(err, ST_IO, "orders: cannot connect: %s", natsStatus_GetText(connected));
    }
    TEXT_BUF(text);
    struct json_out out = json_out_object(&text);
    enum fs_status status = is_fill     ? create_all(nc, LAB_ORDERS_PREFIX OLD ".", BACKLOG, err)
                            : is_crash  ? run_crash(layout, nc, err)
                            : is_return ? run_return(layout, nc, &out, err)
                                        : run_count(nc, &out, err);
    json_close(&out, '}');
    if (status == ST_OK) {
        (void)puts(text.text);
    }
    natsConnection_Destroy(nc);
    return status;
}
