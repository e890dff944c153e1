/*
 * pull_log.c - read clients' pull requests, keep their inboxes, and decide who has lost a request.
 *
 * How:   a request names no client, so clients are recognized by their reply subjects:
 *          INBOX            the same for each request: nats.go Consume, nats.py, nats.net
 *          INBOX.NUMBER     nats.java counts its requests, and nats.js keeps its number
 *          INBOX.NUID, NUID nats.go's legacy and new Fetch take a new NUID for each call
 * Rules: a client that is wrongly told that its request expired asks for a second batch, which may
 *        overflow its buffer. So a client with heartbeats is woken only on proof. One without them
 *        may wait for ever (nats-jetstream for Python), so it is woken without proof too.
 * See:   include/farshore/core/plan/pull_log.h; tests/unit/core/plan/consumers/test_pull_log.c
 */
#include "farshore/core/plan/pull_log.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/permission.h"
#include "farshore/core/plan/pull_bridge.h"
#include "farshore/core/util/small_json.h"

#define INBOX_PREFIX "_INBOX"
#define EXPIRED_NS 1
#define NUID_BYTES 22
#define NUID_PREFIX_BYTES 12 /* random, and the same throughout a process */
#define HEARTBEAT_MOST_NS (30 * NS_PER_S)
#define REFILLS_MOST 100          /* nats.java asks for at least 1% of its batch at a time */
#define ACK_NS NS_PER_S           /* a client that works acknowledges a message in this time */
#define PULL_NS (250 * NS_PER_MS) /* and pulls again in this time after its last ack */
#define BATCH_MOST                                                                                 \
    INT32_MAX /* servers reject a number that overflows, which ends a client's loop */

size_t pull_shard_of(const char *stream)
{
    return (size_t)(hash_finish(hash_text(HASH_SEED, stream)) % PULL_SHARDS);
}

bool pull_is_own_inbox(const char *inbox)
{
    return strstr(inbox, "." OPERATOR_INBOX_TOKEN ".") != NULL;
}

/* The prefix keeps a forged row from sending a status to an application's ordinary subject. */
static bool is_client_inbox(const char *inbox)
{
    size_t length = 0;
    while (inbox[length] > ' ' && inbox[length] < 0x7f && strchr("*>\\", inbox[length]) == NULL) {
        length++;
    }
    return length < PULL_INBOX_BYTES && inbox[length] == '\0' &&
           strncmp(inbox, INBOX_PREFIX, strlen(INBOX_PREFIX)) == 0 && !pull_is_own_inbox(inbox);
}

static bool read_sizes(struct json_span from, struct pull *out)
{
    out->batch = json_u64(from, "batch");
    out->max_bytes = json_u64(from, "max_bytes");
    return out->batch > 0 && out->batch <= BATCH_MOST && out->max_bytes <= BATCH_MOST;
}

static bool copy_name(char out[PULL_NAME_BYTES], const char *name, size_t length)
{
    if (length == 0 || length >= PULL_NAME_BYTES || !text_is_clean(name, length)) {
        return false;
    }
    memcpy(out, name, length);
    out[length] = '\0';
    return true;
}

/* Libraries say "no group" by leaving it out, with "" or with null. */
static bool read_group(struct json_span from, struct pull *out)
{
    out->group[0] = '\0';
    return json_type(from, "group") != JSON_STRING || json_is_text(from, "group", "") ||
           (out->lacks_heartbeat && json_get_text(from, "group", out->group, sizeof(out->group)));
}

bool pull_parse(const char *subject, const char *reply, struct json_span body, struct pull *out)
{
    const char *stream = js_subject_after(subject, JS_CONSUMER_NEXT);
    if (stream == NULL || reply == NULL || !is_client_inbox(reply)) {
        return false;
    }
    const char *dot = strchr(stream, '.');
    *out = (struct pull){0};
    text_copy(out->inbox, sizeof(out->inbox), reply);
    uint64_t heartbeat_ns = json_u64(body, "idle_heartbeat");
    out->lacks_heartbeat = heartbeat_ns == 0;
    out->is_fetch =
        heartbeat_ns < json_u64(body, "expires") / 2 && heartbeat_ns < (uint64_t)HEARTBEAT_MOST_NS;
    return dot != NULL && copy_name(out->stream, stream, (size_t)(dot - stream)) &&
           copy_name(out->consumer, dot + 1, strlen(dot + 1)) && read_sizes(body, out) &&
           json_u64(body, "expires") > (uint64_t)NS_PER_MS && !json_has(body, PULL_REPEATED_KEY) &&
           read_group(body, out);
}

static const char *last_token(const char *inbox)
{
    const char *dot = strrchr(inbox, '.');
    return dot != NULL ? dot + 1 : inbox;
}

static bool is_number(const char *token)
{
    return token[0] != '\0' && token[strspn(token, "0123456789")] == '\0';
}

/* Do the inboxes differ only in a number that follows a random part? */
static bool are_numbered(const char *one, const char *other)
{
    size_t length = (size_t)(last_token(one) - one);
    return length > NUID_BYTES && strncmp(one, other, length) == 0 && is_number(one + length) &&
           is_number(other + length);
}

/* Consume loops of one process share the NUID's prefix too, but each is a client of its own. */
static bool are_fetches_of_one_process(const struct pull *one, const struct pull *other)
{
    const char *nuid = last_token(one->inbox);
    return one->is_fetch && other->is_fetch && strlen(nuid) == NUID_BYTES &&
           strlen(one->inbox) == strlen(other->inbox) &&
           strncmp(one->inbox, other->inbox, (size_t)(nuid - one->inbox) + NUID_PREFIX_BYTES) == 0;
}

static bool has_higher_number(const char *one, const char *other)
{
    return strlen(one) != strlen(other) ? strlen(one) > strlen(other) : strcmp(one, other) > 0;
}

/* Update the row if the request is its client's. */
static bool refresh(struct pull_shard *shard, struct pull *row, const struct pull *pull)
{
    bool is_new = strcmp(row->inbox, pull->inbox) != 0;
    bool is_numbered = is_new && are_numbered(row->inbox, pull->inbox);
    if (is_new && !is_numbered && !are_fetches_of_one_process(row, pull)) {
        return false;
    }
    shard->version +=
        is_new || pull->batch > row->batch || pull->max_bytes > row->max_bytes ? 1 : 0;
    if (!is_numbered || has_higher_number(pull->inbox, row->inbox)) {
        memcpy(row->inbox, pull->inbox, sizeof(row->inbox));
    }
    row->counts = row->counts || is_numbered;
    row->lacks_heartbeat = row->lacks_heartbeat && !is_new; /* a fetch has a timeout of its own */
    row->batch = pull->batch > row->batch ? pull->batch : row->batch;
    row->max_bytes = pull->max_bytes > row->max_bytes ? pull->max_bytes : row->max_bytes;
    row->order = shard->requests;
    return true;
}

static struct pull *older_of(struct pull *oldest, struct pull *row)
{
    return oldest == NULL || row->order < oldest->order ? row : oldest;
}

bool pull_shard_add(struct pull_shard *shard, const struct pull *pull)
{
    struct pull *oldest = NULL, *oldest_of_consumer = NULL;
    size_t of_consumer = 0;
    shard->requests++;
    for (size_t i = 0; i < shard->count; i++) {
        struct pull *row = &shard->rows[i];
        oldest = older_of(oldest, row);
        if (row->login != pull->login || strcmp(row->consumer, pull->consumer) != 0 ||
            strcmp(row->stream, pull->stream) != 0) {
            continue;
        }
        if (refresh(shard, row, pull)) {
            return true;
        }
        oldest_of_consumer = older_of(oldest_of_consumer, row);
        of_consumer++;
    }
    bool is_full = of_consumer < PULL_CONSUMER_ROWS && shard->count == PULL_SHARD_ROWS;
    struct pull *row = is_full                             ? oldest
                       : of_consumer == PULL_CONSUMER_ROWS ? oldest_of_consumer
                                                           : &shard->rows[shard->count++];
    *row = *pull;
    row->order = shard->requests;
    shard->version++;
    return !is_full;
}

void pull_shard_put(const struct pull_shard *shard, const char *const *accounts, int64_t since_ms,
                    struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    json_int(&json, "since_ms", since_ms);
    json_open(&json, "pulls", '[');
    for (size_t i = 0; i < shard->count; i++) {
        const struct pull *row = &shard->rows[i];
        JSON_ADD(&json,
                 JSON_NESTED(NULL, JSON_TEXT("stream", row->stream),
                             JSON_TEXT("account", accounts[row->login]),
                             JSON_TEXT("consumer", row->consumer), JSON_TEXT("inbox", row->inbox),
                             JSON_UINT("batch", row->batch), JSON_UINT("max_bytes", row->max_bytes),
                             JSON_IF(row->counts, JSON_BOOL("counts", true)),
                             JSON_IF(row->lacks_heartbeat, JSON_BOOL("no_heartbeat", true)),
                             JSON_IF(row->group[0] != '\0', JSON_TEXT("group", row->group))));
    }
    json_close(&json, ']');
    json_close(&json, '}');
}

void pull_shard_read(struct json_span value, const char *account, const char *stream,
                     struct pull_shard *out)
{
    struct pull pull = {0};
    text_copy(pull.stream, sizeof(pull.stream), stream);
    for (struct json_list rows = json_list(value, "pulls"); json_list_object(&rows);) {
        struct json_span row = rows.item;
        pull.lacks_heartbeat = json_is_true(row, "no_heartbeat");
        if (json_is_text(row, "stream", stream) &&
            (json_is_text(row, "account", account) || json_is_text(row, "account", "")) &&
            json_get_text(row, "consumer", pull.consumer, sizeof(pull.consumer)) &&
            json_get_text(row, "inbox", pull.inbox, sizeof(pull.inbox)) &&
            is_client_inbox(pull.inbox) && read_sizes(row, &pull) && read_group(row, &pull)) {
            pull.counts = json_is_true(row, "counts");
            (void)pull_shard_add(out, &pull);
        }
    }
}

/* Without acks, a client's full buffer cannot be seen. A request without its group is a Bad Request,
 * which ends the client's loop. */
bool pull_can_wake(struct json_span info)
{
    return (json_is_text(info, "config.ack_policy", "explicit") ||
            json_is_text(info, "config.ack_policy", "all")) &&
           !json_has(info, "config.priority_groups") && !json_has(info, "config.deliver_subject");
}

/* The time since the last delivery or ack, by the server's clock; -1 if it reports neither. */
static int64_t quiet_ns(struct json_span info)
{
    int64_t now_ns = 0, delivered_ns = 0, acked_ns = 0;
    (void)json_get_time(info, "delivered.last_active", &delivered_ns);
    (void)json_get_time(info, "ack_floor.last_active", &acked_ns);
    int64_t last_ns = delivered_ns > acked_ns ? delivered_ns : acked_ns;
    if (last_ns <= 0 || !json_get_time(info, "ts", &now_ns)) {
        return -1;
    }
    return now_ns > last_ns ? now_ns - last_ns : 0;
}

static bool can_wake_client(const struct pull *pull, struct json_span info)
{
    if (!pull->lacks_heartbeat) {
        return pull_can_wake(info) && !json_is_true(info, "paused");
    }
    bool has_its_group = pull->group[0] != '\0'
                             ? json_lists_text(info, "config.priority_groups", pull->group)
                             : !json_has(info, "config.priority_groups");
    return has_its_group && !json_has(info, "config.deliver_subject") && !bridge_has_paused(info);
}

int64_t pull_doubt_ns(const struct pull *pull, struct json_span info)
{
    uint64_t waiting = 0, unacked = 0;
    if (!can_wake_client(pull, info) || !json_get_u64(info, "num_waiting", &waiting) ||
        !json_get_u64(info, "num_ack_pending", &unacked)) {
        return PULL_LEAVE;
    }
    /* The consumer's requests and messages may be those of another client. Without acks, though, a
     * fetch that is ended early loses the messages that are on their way. */
    if (pull->lacks_heartbeat && !json_is_text(info, "config.ack_policy", "none")) {
        return 0;
    }
    if (waiting > 0) {
        return PULL_LEAVE;
    }
    /* A working client pulls again when half of its batch is left. */
    if (unacked > 0 && (pull->max_bytes > 0 || unacked >= pull->batch / 2)) {
        return PULL_LEAVE;
    }
    int64_t needed_ns = unacked > 0 ? ACK_NS : PULL_NS, passed_ns = quiet_ns(info);
    if (passed_ns < 0) {
        return unacked > 0 ? needed_ns : 0;
    }
    return passed_ns < needed_ns ? needed_ns - passed_ns : 0;
}

/* A busy nats.java client only refills a part of its batch, and would count the rest as requested for
 * ever. It never counts below zero, so too high a figure is harmless. nats.js would request that much.
 * nats-jetstream counts each request that was lost or refused, so it gets the highest figure. */
static uint64_t unused_of(const struct pull *pull, uint64_t seen, uint64_t limit)
{
    uint64_t most = limit > 0 && limit < BATCH_MOST ? limit : BATCH_MOST;
    if (pull->lacks_heartbeat && seen > 0) {
        return most;
    }
    if (!pull->counts) {
        return seen;
    }
    return seen * REFILLS_MOST < most ? seen * REFILLS_MOST : most;
}

void pull_put_expired(const struct pull *pull, struct json_span info, struct strbuf *out)
{
    uint64_t batch = unused_of(pull, pull->batch, json_u64(info, "config.max_batch"));
    uint64_t bytes = unused_of(pull, pull->max_bytes, json_u64(info, "config.max_bytes"));
    JSON_PUT(out, JSON_UINT("batch", batch), JSON_UINT("max_bytes", bytes),
             JSON_UINT("expires", EXPIRED_NS),
             JSON_IF(pull->group[0] != '\0', JSON_TEXT("group", pull->group)));
}
