/*
 * worker_publish.c - the publishing half of the workload.
 *
 * Why:   an acknowledged message must survive a failover, so acks are counted exactly, by stream.
 * How:   each unacknowledged message has a slot, which is SENT until its ack times out, and WAITING
 *        until it is resent. Acks arrive on <inbox>.<slot>.<number> on a thread of nats.c. The
 *        number must match the slot's, so a late ack completes the message and a repeated one
 *        counts once. A resend has the same Nats-Msg-Id, which streams deduplicate for 2 minutes.
 * Rules: nothing is sent while disconnected. At most two seconds' worth of messages are in flight.
 *        nats.c is never called under the mutex. An ack with sequence 0 counts, as it does for
 *        applications, so that the audit shows what they would lose.
 * See:   worker.h for the counters; tests/unit/lab/workload/test_worker.c
 */
#include "worker_publish.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/small_json.h"

#define SLOTS_MIN 64
#define SLOTS_MAX 8192
#define ACK_LIMIT_MS 2000
#define RETRY_FIRST_MS 250
#define RETRY_MAX_MS 1000
#define SWEEP_MS 50 /* how often slots are checked for a resend */
#define PAYLOAD_BYTES 256
/* Subjects repeat after so many messages, so that no server's subject table grows for ever. */
#define SUBJECT_NUMBERS 512

enum slot_state {
    SLOT_FREE,
    SLOT_SENT,
    SLOT_WAITING
};

struct slot {
    enum slot_state state;
    bool is_unknown; /* one send had no answer */
    int pause_ms;    /* before the next send; doubles */
    uint64_t number; /* of the message, from 1 */
    int64_t due_mono_ms;
};

struct worker_publisher {
    struct worker_link *link;
    const struct lab_origin *origins;
    size_t origin_count; /* a slot belongs to origin slot % origin_count */
    int rate_per_s;
    char run[WORKER_RUN_BYTES]; /* prefix of every Nats-Msg-Id */
    int64_t began_ms;
    int ledger_fd; /* -1: none */
    char inbox[64];
    natsSubscription *replies;
    uint64_t generation; /* of the connection that replies belongs to */
    int64_t paced_mono_ms;
    int64_t swept_mono_ms;
    int64_t credit; /* thousandths of a message that may begin */
    uint64_t next_number;
    size_t next_origin;
    pthread_mutex_t mutex;       /* over everything below, and inbox */
    pthread_cond_t unsubscribed; /* signalled when no callback of replies can run */
    bool is_listening;
    size_t slot_count;
    size_t next_free[LAB_ORIGINS_MAX]; /* where to look for a free slot first */
    struct slot *slots;
    struct worker_published counts;
};

bool worker_ack_parse(const char *json, size_t count, struct worker_ack *out)
{
    static const struct json_field fields[] = {
        {"stream", JSON_AS_TEXT(struct worker_ack, stream)},
        {"seq", JSON_AS_U64(struct worker_ack, seq)},
        {"duplicate", JSON_AS_BOOL(struct worker_ack, is_duplicate)},
        {0},
    };
    struct json_span reply = json_span(json, count);
    struct worker_ack ack = {.seq = 0};
    bool is_ack =
        json_decode(reply, fields, &ack) && ack.stream[0] != '\0' && !json_has(reply, "error");
    *out = is_ack ? ack : (struct worker_ack){.seq = 0};
    return is_ack;
}

/* Count a stream's ack. The table's last row, "other", collects the streams that do not fit. */
static void count_ack(struct worker_published *counts, const struct worker_ack *ack)
{
    size_t i = 0;
    while (i < counts->streams && strcmp(counts->acks[i].stream, ack->stream) != 0) {
        i++;
    }
    if (i == counts->streams && i < WORKER_STREAMS_MAX) {
        const char *name = i + 1 < WORKER_STREAMS_MAX ? ack->stream : "other";
        text_copy(counts->acks[i].stream, sizeof counts->acks[i].stream, name);
        counts->streams++;
    }
    struct worker_stream_acks *row =
        &counts->acks[i < WORKER_STREAMS_MAX ? i : WORKER_STREAMS_MAX - 1];
    row->acks++;
    row->last_seq = ack->seq > row->last_seq ? ack->seq : row->last_seq;
}

/* Send the slot's message again after its pause. Under the mutex. */
static void slot_wait(struct slot *slot, int64_t now_mono_ms)
{
    slot->state = SLOT_WAITING;
    slot->due_mono_ms = now_mono_ms + slot->pause_ms;
    slot->pause_ms = slot->pause_ms * 2 > RETRY_MAX_MS ? RETRY_MAX_MS : slot->pause_ms * 2;
}

/* The slot that the subject <inbox>.<slot>.<number> names; NULL if that message is complete. */
static struct slot *find_slot(struct worker_publisher *publisher, const char *subject)
{
    uint64_t index = 0;
    uint64_t number = 0;
    const char *number_at = strrchr(subject, '.');
    size_t skip = strlen(publisher->inbox) + 1;
    if (number_at == NULL || (size_t)(number_at - subject) <= skip ||
        !number_parse_u64(number_at + 1, strlen(number_at + 1), &number) ||
        !number_parse_u64(subject + skip, (size_t)(number_at - subject) - skip, &index) ||
        index >= publisher->slot_count) {
        return NULL;
    }
    struct slot *slot = &publisher->slots[index];
    return slot->state != SLOT_FREE && slot->number == number ? slot : NULL;
}

/* Under the mutex. */
static void record_ack(struct worker_publisher *publisher, const struct slot *slot,
                       const struct worker_ack *ack)
{
    int64_t now_ms = clock_wall_ns() / NS_PER_MS;
    size_t origin = (size_t)(slot - publisher->slots) % publisher->origin_count;
    worker_taker_put(&publisher->counts.takers[origin], ack->stream, now_ms);
    worker_pauses_add(&publisher->counts.pauses[origin], now_ms,
                      1000 * (int64_t)publisher->origin_count / publisher->rate_per_s);
    int64_t after_ms = now_ms - publisher->began_ms;
    worker_ledger_put(
        publisher->ledger_fd, slot->number,
        (struct worker_ledger_entry){.seq = ack->seq,
                                     .after_ms = after_ms > 0 ? (uint32_t)after_ms : 0,
                                     .origin = (uint16_t)origin,
                                     .was_unanswered = slot->is_unknown});
}

static void on_reply(natsConnection *, natsSubscription *, natsMsg *msg, void *closure)
{
    struct worker_publisher *publisher = closure;
    struct worker_ack ack;
    bool is_ack = !natsMsg_IsNoResponders(msg) &&
                  worker_ack_parse(natsMsg_GetData(msg), (size_t)natsMsg_GetDataLength(msg), &ack);
    pthread_mutex_lock(&publisher->mutex);
    struct slot *slot = find_slot(publisher, natsMsg_GetSubject(msg));
    if (slot != NULL && is_ack) {
        publisher->counts.acked++;
        publisher->counts.in_flight--;
        publisher->counts.unknown -= slot->is_unknown ? 1 : 0;
        publisher->counts.lost_acks += ack.is_duplicate ? 1 : 0;
        count_ack(&publisher->counts, &ack);
        record_ack(publisher, slot, &ack);
        slot->state = SLOT_FREE;
    } else if (slot != NULL) {
        publisher->counts.errors++;
        if (slot->state == SLOT_SENT) {
            slot_wait(slot, clock_mono_ms());
        }
    }
    pthread_mutex_unlock(&publisher->mutex);
    natsMsg_Destroy(msg);
}

static size_t slots_for_rate(int rate_per_s)
{
    int64_t slots = (int64_t)rate_per_s * 2;
    return (size_t)(slots < SLOTS_MIN ? SLOTS_MIN : slots > SLOTS_MAX ? SLOTS_MAX : slots);
}

struct worker_publisher *worker_publisher_open(struct worker_link *link,
                                               const struct lab_account *account, int rate_per_s,
                                               const char *ledger_dir)
{
    struct worker_publisher *publisher = calloc(1, sizeof *publisher);
    if (publisher == NULL) {
        return NULL;
    }
    publisher->slot_count = slots_for_rate(rate_per_s);
    publisher->slots = calloc(SLOTS_MAX, sizeof *publisher->slots);
    if (publisher->slots == NULL) {
        free(publisher);
        return NULL;
    }
    publisher->began_ms = clock_wall_ns() / NS_PER_MS;
    worker_ledger_run(publisher->run, publisher->began_ms);
    publisher->ledger_fd = worker_ledger_open(ledger_dir, publisher->run);
    publisher->link = link;
    publisher->origins = account->origins;
    publisher->origin_count = account->origin_count;
    publisher->rate_per_s = rate_per_s;
    publisher->next_number = 1;
    publisher->paced_mono_ms = clock_mono_ms();
    pthread_mutex_init(&publisher->mutex, NULL);
    pthread_cond_init(&publisher->unsubscribed, NULL);
    return publisher;
}

/* nats.c calls this once the last callback of a subscription has returned. */
static void on_unsubscribed(void *closure)
{
    struct worker_publisher *publisher = closure;
    LOCK_SCOPE(&publisher->mutex);
    publisher->is_listening = false;
    pthread_cond_broadcast(&publisher->unsubscribed);
}

/* End the subscription and wait until none of its callbacks runs. */
static void unsubscribe(struct worker_publisher *publisher)
{
    if (publisher->replies == NULL) {
        return;
    }
    natsSubscription_Unsubscribe(publisher->replies);
    natsSubscription_Destroy(publisher->replies);
    publisher->replies = NULL;
    LOCK_SCOPE(&publisher->mutex);
    while (publisher->is_listening) {
        pthread_cond_wait(&publisher->unsubscribed, &publisher->mutex);
    }
}

/* Listen for acks on this connection, once for each connection object. */
static bool subscribe(struct worker_publisher *publisher, natsConnection *nc, uint64_t generation)
{
    natsInbox *inbox = NULL;
    char wildcard[80];
    if (publisher->replies != NULL && publisher->generation == generation) {
        return true;
    }
    unsubscribe(publisher);
    if (natsInbox_Create(&inbox) != NATS_OK) {
        return false;
    }
    pthread_mutex_lock(&publisher->mutex);
    text_copy(publisher->inbox, sizeof publisher->inbox, inbox);
    pthread_mutex_unlock(&publisher->mutex);
    natsInbox_Destroy(inbox);
    snprintf(wildcard, sizeof wildcard, "%s.>", publisher->inbox);
    publisher->generation = generation;
    if (natsConnection_Subscribe(&publisher->replies, nc, wildcard, on_reply, publisher) !=
        NATS_OK) {
        return false;
    }
    publisher->is_listening =
        natsSubscription_SetOnCompleteCB(publisher->replies, on_unsubscribed, publisher) == NATS_OK;
    return true;
}

static natsMsg *make_message(struct worker_publisher *publisher, size_t index, uint64_t number)
{
    char subject[64];
    char reply[128];
    char id[72];
    char payload[PAYLOAD_BYTES + 1];
    natsMsg *msg = NULL;
    snprintf(subject, sizeof subject, "%s.%" PRIu64,
             publisher->origins[index % publisher->origin_count].published,
             number / publisher->origin_count % SUBJECT_NUMBERS);
    snprintf(reply, sizeof reply, "%s.%zu.%" PRIu64, publisher->inbox, index, number);
    snprintf(id, sizeof id, "%s-%" PRIu64, publisher->run, number);
    size_t used =
        strlen(JSON_PRINT(payload, JSON_TEXT("id", id), JSON_TEXT("fill", ""))) - strlen("\"}");
    memset(payload + used, '.', sizeof payload - used);
    memcpy(payload + PAYLOAD_BYTES - 2, "\"}", 2);
    if (natsMsg_Create(&msg, subject, reply, payload, PAYLOAD_BYTES) != NATS_OK) {
        return NULL;
    }
    if (natsMsgHeader_Set(msg, "Nats-Msg-Id", id) != NATS_OK) {
        natsMsg_Destroy(msg);
        return NULL;
    }
    return msg;
}

/* The slot is SENT already, because its ack may come before the call returns. */
static void send_slot(struct worker_publisher *publisher, natsConnection *nc, size_t index,
                      uint64_t number)
{
    natsMsg *msg = make_message(publisher, index, number);
    natsStatus status = msg == NULL ? NATS_NO_MEMORY : natsConnection_PublishMsg(nc, msg);
    natsMsg_Destroy(msg);
    if (status == NATS_OK) {
        return;
    }
    LOCK_SCOPE(&publisher->mutex);
    struct slot *slot = &publisher->slots[index];
    if (slot->state == SLOT_SENT && slot->number == number) {
        slot_wait(slot, clock_mono_ms());
    }
}

/* Under the mutex: is this slot to be sent again now? Marks what went unanswered. */
static bool slot_is_due(struct worker_publisher *publisher, struct slot *slot, int64_t now_mono_ms)
{
    if (slot->state == SLOT_FREE || now_mono_ms < slot->due_mono_ms) {
        return false;
    }
    if (slot->state == SLOT_SENT) {
        publisher->counts.timeouts++;
        publisher->counts.unknown += slot->is_unknown ? 0 : 1;
        slot->is_unknown = true;
        slot_wait(slot, now_mono_ms);
        return false;
    }
    slot->state = SLOT_SENT;
    slot->due_mono_ms = now_mono_ms + ACK_LIMIT_MS;
    return true;
}

static void send_again(struct worker_publisher *publisher, natsConnection *nc, int64_t now_mono_ms)
{
    if (now_mono_ms - publisher->swept_mono_ms < SWEEP_MS) {
        return;
    }
    publisher->swept_mono_ms = now_mono_ms;
    for (size_t i = 0; i < publisher->slot_count; i++) {
        pthread_mutex_lock(&publisher->mutex);
        struct slot *slot = &publisher->slots[i];
        uint64_t number = slot->number;
        bool is_due = slot_is_due(publisher, slot, now_mono_ms);
        pthread_mutex_unlock(&publisher->mutex);
        if (is_due) {
            send_slot(publisher, nc, i, number);
        }
    }
}

/* Take a free slot of this origin for a new message; false if all its slots are in use. */
static bool begin_message(struct worker_publisher *publisher, size_t origin, int64_t now_mono_ms,
                          size_t *index)
{
    size_t slots_per_origin = publisher->slot_count / publisher->origin_count;
    bool has_slot = false;
    LOCK_SCOPE(&publisher->mutex);
    for (size_t i = 0; i < slots_per_origin && !has_slot; i++) {
        *index = (publisher->next_free[origin] + i) % slots_per_origin * publisher->origin_count +
                 origin;
        has_slot = publisher->slots[*index].state == SLOT_FREE;
    }
    if (has_slot) {
        publisher->next_free[origin] = (*index / publisher->origin_count + 1) % slots_per_origin;
        publisher->slots[*index] = (struct slot){.state = SLOT_SENT,
                                                 .pause_ms = RETRY_FIRST_MS,
                                                 .number = publisher->next_number,
                                                 .due_mono_ms = now_mono_ms + ACK_LIMIT_MS};
        publisher->counts.published++;
        publisher->counts.in_flight++;
    }
    return has_slot;
}

/* The origins take turns; a stuck one misses its turns, and does not delay the other. */
static void send_new(struct worker_publisher *publisher, natsConnection *nc, int64_t now_mono_ms)
{
    for (; publisher->credit >= 1000; publisher->credit -= 1000) {
        size_t index = 0;
        size_t origin = publisher->next_origin;
        publisher->next_origin = (origin + 1) % publisher->origin_count;
        if (begin_message(publisher, origin, now_mono_ms, &index)) {
            send_slot(publisher, nc, index, publisher->next_number++);
        }
    }
}

/* The table never shrinks, because any of its slots may be waiting for an ack. */
void worker_publisher_set_rate(struct worker_publisher *publisher, int rate_per_s)
{
    size_t slots = slots_for_rate(rate_per_s);
    LOCK_SCOPE(&publisher->mutex);
    publisher->rate_per_s = rate_per_s;
    publisher->slot_count = slots > publisher->slot_count ? slots : publisher->slot_count;
}

void worker_publisher_tick(struct worker_publisher *publisher, int64_t now_mono_ms)
{
    uint64_t generation = 0;
    int64_t most = (int64_t)publisher->rate_per_s * 100 + 1000; /* caps the burst after a pause */
    publisher->credit += (now_mono_ms - publisher->paced_mono_ms) * publisher->rate_per_s;
    publisher->credit = publisher->credit > most ? most : publisher->credit;
    publisher->paced_mono_ms = now_mono_ms;
    if (publisher->rate_per_s == 0) {
        return;
    }
    natsConnection *nc = worker_link_borrow(publisher->link, &generation);
    if (nc == NULL) {
        return;
    }
    if (natsConnection_Status(nc) == NATS_CONN_STATUS_CONNECTED &&
        subscribe(publisher, nc, generation)) {
        send_again(publisher, nc, now_mono_ms);
        send_new(publisher, nc, now_mono_ms);
    }
    worker_link_return(publisher->link);
}

void worker_publisher_read(struct worker_publisher *publisher, struct worker_published *out)
{
    LOCK_SCOPE(&publisher->mutex);
    *out = publisher->counts;
}

void worker_publisher_close(struct worker_publisher *publisher)
{
    if (publisher == NULL) {
        return;
    }
    unsubscribe(publisher);
    if (publisher->ledger_fd >= 0) {
        close(publisher->ledger_fd);
    }
    pthread_cond_destroy(&publisher->unsubscribed);
    pthread_mutex_destroy(&publisher->mutex);
    free(publisher->slots);
    free(publisher);
}
