/*
 * decode_peers.c - LEAFZ and ROUTEZ: which servers a server is connected to, where no gateway joins them.
 *
 * How:   one event for each known server at the other end, with the sums of all connections to it: there
 *        is a leaf node connection for each account, and a pool of routes. A hub may have thousands of
 *        other leaves, which are only counted.
 * See:   nats-server server/monitor.go Leafz, Routez; tests/unit/feeds/decode/test_decode_peers.c
 */
#include "decode.h"

#include <string.h>

#include "farshore/base/text.h"

#define PEERS_MOST 64
#define COUNT_MOST (INT64_MAX / 2)

struct connection {
    char name[DECODE_NAME_BYTES], id[DECODE_NAME_BYTES];
    bool is_spoke;
    int64_t rtt_ns, in_msgs, out_msgs, pending_bytes;
};

struct peers {
    struct decode *decode;
    bool is_route;
    int64_t unknown;
    size_t count;
    struct connection sums[PEERS_MOST];
};

static const struct json_field common_fields[] = {
    {"rtt", JSON_AS_DURATION(struct connection, rtt_ns)},
    {"in_msgs", JSON_AS_I64(struct connection, in_msgs)},
    {"out_msgs", JSON_AS_I64(struct connection, out_msgs)},
    {0},
};

static const struct json_field leaf_fields[] = {
    {"name", JSON_AS_NAME(struct connection, name)},
    {"is_spoke", JSON_AS_BOOL(struct connection, is_spoke)},
    {JSON_ALSO(common_fields)},
};

static const struct json_field route_fields[] = {
    {"remote_name", JSON_AS_NAME(struct connection, name)},
    {"remote_id", JSON_AS_NAME(struct connection, id)},
    {"pending_size", JSON_AS_I64(struct connection, pending_bytes)},
    {JSON_ALSO(common_fields)},
};

static int64_t add_count(int64_t sum, int64_t count)
{
    return count <= 0 ? sum : count > COUNT_MOST - sum ? COUNT_MOST : sum + count;
}

static bool is_known(const struct decode_context *context, const char *name)
{
    return name[0] != '\0' &&
           (context->is_server == NULL || context->is_server(context->place_context, name));
}

/* The sums for a connection's peer; NULL when that is unknown, or there are too many. */
static struct connection *sum_of(struct peers *peers, const struct connection *one)
{
    const struct decode_context *context = peers->decode->context;
    for (size_t i = 0; i < peers->count; i++) {
        struct connection *sum = &peers->sums[i];
        if (strcmp(sum->name, one->name) == 0 && strcmp(sum->id, one->id) == 0) {
            return sum;
        }
    }
    if (peers->count == PEERS_MOST ||
        (!is_known(context, one->name) && !is_known(context, one->id))) {
        return NULL;
    }
    struct connection *sum = &peers->sums[peers->count++];
    *sum = (struct connection){.rtt_ns = -1};
    text_copy(sum->name, sizeof(sum->name), one->name);
    text_copy(sum->id, sizeof(sum->id), one->id);
    return sum;
}

static void read_connection(struct json_reader *in, void *target)
{
    struct peers *peers = target;
    struct connection one = {.rtt_ns = -1};
    if (!json_read_object(in, peers->is_route ? route_fields : leaf_fields, &one)) {
        return;
    }
    struct connection *sum = sum_of(peers, &one);
    if (sum == NULL) {
        peers->unknown++;
        return;
    }
    sum->is_spoke = sum->is_spoke || one.is_spoke;
    sum->rtt_ns = one.rtt_ns > sum->rtt_ns ? one.rtt_ns : sum->rtt_ns;
    sum->in_msgs = add_count(sum->in_msgs, one.in_msgs);
    sum->out_msgs = add_count(sum->out_msgs, one.out_msgs);
    sum->pending_bytes = add_count(sum->pending_bytes, one.pending_bytes);
}

void decode_peer_links(struct decode *decode, struct json_reader *in)
{
    static const struct json_field leafz[] = {{"leafs", JSON_AS_EACH(read_connection)}, {0}};
    static const struct json_field routez[] = {{"routes", JSON_AS_EACH(read_connection)}, {0}};
    const struct jsz_server *server = &decode->result->server;
    const char *cluster = decode_text_or_null(server->cluster);
    struct peers peers = {.decode = decode, .is_route = decode->context->kind == ASK_ROUTES};
    if (!json_read_object(in, peers.is_route ? routez : leafz, &peers)) {
        return; /* a partial list must not delete links */
    }
    for (size_t i = 0; i < peers.count; i++) {
        const struct connection *sum = &peers.sums[i];
        const struct evt_peer_link link = {.server = server->name,
                                           .cluster = cluster,
                                           .peer = decode_text_or_null(sum->name),
                                           .peer_id = decode_text_or_null(sum->id),
                                           .is_route = peers.is_route,
                                           .is_spoke = sum->is_spoke,
                                           .rtt_ns = sum->rtt_ns,
                                           .in_msgs = sum->in_msgs,
                                           .out_msgs = sum->out_msgs,
                                           .pending_bytes = sum->pending_bytes};
        decode_put(decode, &(struct event){.type = EVT_PEER_LINK, .u.peer_link = link});
    }
    const struct evt_peer_links links = {.server = server->name,
                                         .cluster = cluster,
                                         .links = (int64_t)peers.count,
                                         .unknown = peers.unknown};
    decode_put(decode, &(struct event){.type = EVT_PEER_LINKS, .u.peer_links = links});
}
