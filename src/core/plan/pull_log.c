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
#define BATCH_MOST                                                                                 \
    INT32_MAX /* servers reject a number that overflows, which ends a client's loop */

size_t pull_shard_of(const char *stream)
{
    return (size_t)(hash_finish(hash_text(HASH_SEED, stream)) % PULL_SHARDS);
}

/* The prefix keeps a forged row from sending a status to an application's ordinary subject. */
static bool is_client_inbox(const char *inbox)
{
    size_t length = 0;
    while (inbox[length] > ' ' && inbox[length] < 0x7f && strchr("*>\\", inbox[length]) == NULL) {
        length++;
    }
    return inbox[length] == '\0' && length < PULL_INBOX_BYTES &&
           strncmp(inbox, INBOX_PREFIX, strlen(INBOX_PREFIX)) == 0 &&
           strstr(inbox, "." OPERATOR_INBOX_TOKEN ".") == NULL;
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
           json_u64(body, "expires") > (uint64_t)NS_PER_MS &&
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

enum pull_state pull_state_of(const struct pull *pull, struct json_span info)
{
    uint64_t waiting = 0, unacked = 0;
    if (!pull_can_wake(info) || !json_get_u64(info, "num_waiting", &waiting) ||
        !json_get_u64(info, "num_ack_pending", &unacked) || waiting > 0) {
        return PULL_LEAVE;
    }
    if (unacked == 0) {
        return PULL_IS_LOST;
    }
    /* A working client pulls again when half of its batch is left. */
    return pull->max_bytes == 0 && unacked < pull->batch / 2 ? PULL_MAY_BE_LOST : PULL_LEAVE;
}

void pull_put_expired(const struct pull *pull, struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    json_uint(&json, "batch", pull->batch);
    json_uint(&json, "max_bytes", pull->max_bytes);
    json_uint(&json, "expires", 1);
    json_close(&json, '}');
}
