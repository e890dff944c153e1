/*
 * decode_consumer.c - the durable consumers of a stream of a JSZ reply.
 *
 * Why:   they die with their region, and the promoted stream needs them again at the right place.
 * How:   each is told by its own leader, which knows its ack floor, and by the stream's, whose list
 *        says which there are. What both leave out tells nothing new.
 * Rules: a consumer without a durable name ends with its client: it is not told. The config's raw
 *        text is never changed. A follower's floor lags behind, on 2.9 it is 0.
 * See:   src/feeds/decode/decode_stream.c; nats-server server/consumer.go ConsumerInfo
 */
#include "decode.h"

#include <string.h>

struct consumer {
    char name[DECODE_NAME_BYTES];
    char durable[DECODE_NAME_BYTES];
    char leader[DECODE_NAME_BYTES];
    bool has_cluster;
    struct evt_consumer told;
    const char *config;
    size_t config_bytes;
};

/* The stream's sequence of a pair of them. */
static void read_place(struct json_reader *in, uint64_t *seq)
{
    if (!json_enter_object(in)) {
        return;
    }
    while (json_key(in)) {
        if (json_key_is(in, "stream_seq")) {
            json_read_u64(in, seq);
        } else {
            json_skip(in);
        }
    }
}

static void read_text_of(struct json_reader *in, const char *key, char out[DECODE_NAME_BYTES])
{
    if (!json_enter_object(in)) {
        return;
    }
    while (json_key(in)) {
        if (json_key_is(in, key)) {
            decode_name(in, out);
        } else {
            json_skip(in);
        }
    }
}

static void read_members(struct json_reader *in, struct consumer *consumer)
{
    while (json_key(in)) {
        if (json_key_is(in, "name")) {
            decode_name(in, consumer->name);
        } else if (json_key_is(in, "created")) {
            decode_time(in, &consumer->told.created_ns);
        } else if (json_key_is(in, "config")) {
            json_read_raw(in, &consumer->config, &consumer->config_bytes);
        } else if (json_key_is(in, "delivered")) {
            read_place(in, &consumer->told.delivered_seq);
        } else if (json_key_is(in, "ack_floor")) {
            read_place(in, &consumer->told.ack_seq);
        } else if (json_key_is(in, "num_ack_pending")) {
            json_read_i64(in, &consumer->told.unacked);
        } else if (json_key_is(in, "num_pending")) {
            json_read_i64(in, &consumer->told.pending);
        } else if (json_key_is(in, "cluster")) {
            consumer->has_cluster = true;
            read_text_of(in, "leader", consumer->leader);
        } else {
            json_skip(in);
        }
    }
}

static void put_consumer(struct decode *decode, struct consumer *consumer,
                         const struct decode_list *list)
{
    const struct decode_server *server = &decode->result->server;
    struct json_reader config;
    if (consumer->config == NULL || consumer->name[0] == '\0') {
        return;
    }
    json_begin(&config, consumer->config, consumer->config_bytes);
    read_text_of(&config, "durable_name", consumer->durable);
    bool is_leader = !consumer->has_cluster || strcmp(consumer->leader, server->name) == 0;
    if (consumer->durable[0] == '\0' ||
        (!is_leader && !list->is_leader && consumer->leader[0] != '\0')) {
        return;
    }
    struct event event = {.type = EVT_CONSUMER, .u.consumer = consumer->told};
    event.u.consumer.server = server->name;
    event.u.consumer.cluster = decode_text_or_null(server->cluster);
    event.u.consumer.account = list->account->name;
    event.u.consumer.account_key = list->account->key;
    event.u.consumer.stream = list->stream;
    event.u.consumer.consumer = consumer->name;
    event.u.consumer.is_leader = is_leader;
    event.u.consumer.raw = decode_raw(decode, consumer->config, consumer->config_bytes);
    decode_put(decode, &event);
}

void decode_consumers(struct decode *decode, const struct decode_list *list)
{
    struct json_reader in;
    enum json_token token;
    int64_t count = 0;
    int64_t lost = 0;
    json_begin(&in, list->text, list->bytes);
    if (!json_enter_array(&in)) {
        return;
    }
    while (json_element(&in, &token)) {
        struct consumer consumer;
        if (token != JSON_OBJECT || count == DECODE_CONSUMERS) {
            lost += token == JSON_OBJECT ? 1 : 0;
            json_skip_rest(&in, token);
            continue;
        }
        memset(&consumer, 0, sizeof(consumer));
        read_members(&in, &consumer);
        if (!in.has_failed) {
            put_consumer(decode, &consumer, list);
            count++;
        }
    }
    decode_put_lost(decode, "consumers of a stream", lost);
}
