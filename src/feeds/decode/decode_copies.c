/*
 * decode_copies.c - count the mirrors and sources that read a stream, by the consumers that they create.
 *
 * Facts: those are direct consumers, which exist only on the stream's leader, and which JSZ lists on request
 *        from 2.12.2 on. Newer servers copy a work queue or interest stream through a durable consumer, and
 *        name the copy in the consumer's metadata. A consumer that has lost its copy lasts for 10 s.
 * See:   nats-server server/stream.go setupMirrorConsumer; tests/unit/feeds/decode/test_decode_copies.c
 */
#include "decode.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/stream_limits.h"

#define SETTLED_NS (5 * NS_PER_S)
#define NAMES_BYTES 256

struct copies {
    const struct jsz_server *server;
    struct evt_edge_copies event;
    char mirrors[NAMES_BYTES], sources[NAMES_BYTES];
};

static void read_metadata(struct json_span config, const char *key, char out[JSZ_NAME_BYTES])
{
    struct json_reader in = json_reader(json_member(json_get(config, "metadata"), key));
    out[0] = '\0';
    (void)json_read_name(&in, out, JSZ_NAME_BYTES);
}

/* A name that does not fit is left out. */
static void add_name(const struct copies *copies, struct json_span config, const char *domain_key,
                     const char *stream_key, char list[NAMES_BYTES])
{
    char domain[JSZ_NAME_BYTES], stream[JSZ_NAME_BYTES];
    size_t used = strlen(list);
    read_metadata(config, domain_key, domain);
    read_metadata(config, stream_key, stream);
    if (domain[0] == '\0' || strcmp(domain, copies->server->domain) == 0 ||
        strchr(domain, ' ') != NULL || strchr(stream, ' ') != NULL) {
        return;
    }
    int length =
        snprintf(list + used, NAMES_BYTES - used, "%s%s/%s", used > 0 ? " " : "", domain, stream);
    if (length < 0 || (size_t)length >= NAMES_BYTES - used) {
        list[used] = '\0';
    }
}

static void count_copies(struct copies *copies, struct json_span consumers, bool are_direct)
{
    struct json_reader in = json_reader(consumers);
    struct jsz_consumer one;
    for (bool is_array = json_enter_array(&in); is_array && json_has_element(&in);) {
        if (!jsz_read_consumer(&in, &one) || (!are_direct && !consumer_is_of_mirror(one.config))) {
            continue;
        }
        /* Only a consumer's leader knows whether its copy is subscribed. */
        bool is_follower =
            !are_direct && one.has_cluster && strcmp(one.leader, copies->server->name) != 0;
        if (one.is_push_bound || is_follower) {
            copies->event.count++;
            copies->event.settled += one.created_ns > 0 && one.now_ns > one.created_ns &&
                                             one.now_ns - one.created_ns > SETTLED_NS
                                         ? 1
                                         : 0;
            add_name(copies, one.config, "_nats.mirror.domain", "_nats.mirror.stream",
                     copies->mirrors);
            add_name(copies, one.config, "_nats.src.domain", "_nats.src.stream", copies->sources);
        }
    }
}

void decode_copies(const struct decode *decode, const struct jsz_stream *stream,
                   const struct evt_edge_copies *shared)
{
    struct copies copies = {.server = &decode->result->server, .event = *shared};
    if (strverscmp(copies.server->version, "2.12.2") < 0) {
        return;
    }
    count_copies(&copies, stream->direct_consumers, true);
    count_copies(&copies, stream->consumers, false);
    copies.event.mirrors = decode_text_or_null(copies.mirrors);
    copies.event.sources = decode_text_or_null(copies.sources);
    decode_put(decode, &(struct event){.type = EVT_EDGE_COPIES, .u.edge_copies = copies.event});
}
