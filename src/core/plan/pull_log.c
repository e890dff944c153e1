/*
 * pull_log.c - read clients' pull requests, keep their inboxes, and decide who has lost a request.
 *
 * Rules: a client that is wrongly told that its request expired asks for a second batch, which may
 *        overflow its buffer. So every doubt leaves the client alone.
 * See:   include/farshore/core/pull_log.h; tests/unit/core/consumer/test_pull_log.c
 */
#include "farshore/core/pull_log.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/json_out.h"
#include "farshore/core/permission.h"

#define INBOX_PREFIX "_INBOX"
#define REPEATED_KEY "farshore" /* servers ignore the unknown members of a pull request */
#define EXPIRED_NS 1
#define ACK_NS NS_PER_S           /* a client that works acknowledges a message in this time */
#define PULL_NS (250 * NS_PER_MS) /* and pulls again in this time after its last ack */
#define BATCH_MOST                                                                                 \
    INT32_MAX /* servers reject a number that overflows, which ends a client's loop */

size_t pull_shard_of(const char *stream)
{
    return (size_t)(hash_finish(hash_text(HASH_SEED, stream)) % PULL_SHARDS);
}

static bool is_own_inbox(const char *inbox)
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
    return inbox[length] == '\0' && length < PULL_INBOX_BYTES &&
           strncmp(inbox, INBOX_PREFIX, strlen(INBOX_PREFIX)) == 0 && !is_own_inbox(inbox);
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

bool pull_parse(const char *subject, const char *reply, struct json_span body, struct pull *out)
{
    size_t prefix = strlen(PULL_SUBJECT_PREFIX);
    if (reply == NULL || !is_client_inbox(reply) ||
        strncmp(subject, PULL_SUBJECT_PREFIX, prefix) != 0) {
        return false;
    }
    const char *stream = subject + prefix;
    const char *dot = strchr(stream, '.');
    *out = (struct pull){0};
    text_copy(out->inbox, sizeof(out->inbox), reply);
    return dot != NULL && copy_name(out->stream, stream, (size_t)(dot - stream)) &&
           copy_name(out->consumer, dot + 1, strlen(dot + 1)) && read_sizes(body, out) &&
           json_u64(body, "expires") > (uint64_t)NS_PER_MS && !json_has(body, REPEATED_KEY) &&
           (!json_has(body, "group") || json_is_text(body, "group", ""));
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
        if (strcmp(row->inbox, pull->inbox) == 0) {
            shard->version += pull->batch > row->batch || pull->max_bytes > row->max_bytes ? 1 : 0;
            row->batch = pull->batch > row->batch ? pull->batch : row->batch;
            row->max_bytes = pull->max_bytes > row->max_bytes ? pull->max_bytes : row->max_bytes;
            row->order = shard->requests;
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
        json_open(&json, NULL, '{');
        json_text(&json, "stream", row->stream);
        json_text(&json, "account", accounts[row->login]);
        json_text(&json, "consumer", row->consumer);
        json_text(&json, "inbox", row->inbox);
        json_uint(&json, "batch", row->batch);
        json_uint(&json, "max_bytes", row->max_bytes);
        json_close(&json, '}');
    }
    json_close(&json, ']');
    json_close(&json, '}');
}

bool pull_next(struct json_list *rows, const char *account, const char *stream, struct pull *out)
{
    while (json_list_object(rows)) {
        struct json_span row = rows->item;
        if (json_is_text(row, "stream", stream) &&
            (json_is_text(row, "account", account) || json_is_text(row, "account", "")) &&
            json_get_text(row, "consumer", out->consumer, sizeof(out->consumer)) &&
            json_get_text(row, "inbox", out->inbox, sizeof(out->inbox)) &&
            is_client_inbox(out->inbox) && read_sizes(row, out)) {
            text_copy(out->stream, sizeof(out->stream), stream);
            return true;
        }
    }
    return false;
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

int64_t pull_doubt_ns(const struct pull *pull, struct json_span info)
{
    uint64_t waiting = 0, unacked = 0;
    if (!pull_can_wake(info) || json_is_true(info, "paused") ||
        !json_get_u64(info, "num_waiting", &waiting) ||
        !json_get_u64(info, "num_ack_pending", &unacked) || waiting > 0) {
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

void pull_put_expired(const struct pull *pull, struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    json_uint(&json, "batch", pull->batch);
    json_uint(&json, "max_bytes", pull->max_bytes);
    json_uint(&json, "expires", EXPIRED_NS);
    json_close(&json, '}');
}

bool pull_put_repeated(const char *reply, struct json_span body, struct strbuf *out)
{
    uint64_t expires_ns = json_u64(body, "expires");
    if (reply == NULL || is_own_inbox(reply) || expires_ns == EXPIRED_NS ||
        json_has(body, REPEATED_KEY)) {
        return false;
    }
    /* Only a request that expires is logged, and such a request is an object with a member. */
    const char *brace = expires_ns > 0 ? memchr(body.text, '{', body.length) : NULL;
    size_t skipped = brace != NULL ? (size_t)(brace + 1 - body.text) : 0;
    strbuf_put(out, brace != NULL ? "{\"" REPEATED_KEY "\":true," : "");
    if (body.length > skipped) {
        strbuf_put_bytes(out, body.text + skipped, body.length - skipped);
    }
    return true;
}
