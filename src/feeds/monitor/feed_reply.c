/*
 * feed_reply.c - from a NATS message to events, on nats.c's threads.
 *
 * Why:   a reply of 10,000 streams takes tens of milliseconds to decode; the loop's budget is 5 ms.
 * How:   the message is decoded straight into the loop queue, followed by a summary for the loop.
 * Rules: only feed_on_result() touches the loop's state. Time spent here is measured, so that it is
 *        not mistaken for the server's.
 * See:   src/feeds/decode/decode.h; src/net/loop/loop_queue.c; docs/develop/architecture.md "Threads"
 */
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/base/wall_clock.h"
#include "farshore/core/formats/js_api.h"
#include "feed_impl.h"
#include "feeds/decode/decode.h"

#define PUSH_MSGS 4096
#define PUSH_BYTES (8 << 20)

enum push {
    PUSH_STATS,
    PUSH_SHUTDOWN,
    PUSH_LAMEDUCK,
    PUSH_ELECTED,
    PUSH_QUORUM_LOST,
};

const struct nats_subscription feed_pushes[FEED_SUBSCRIPTIONS] = {
    [PUSH_STATS] = {SYS_SERVER_EVENT "*.STATSZ", PUSH_MSGS, PUSH_BYTES},
    [PUSH_SHUTDOWN] = {SYS_SERVER_EVENT "*.SHUTDOWN", PUSH_MSGS, PUSH_BYTES},
    [PUSH_LAMEDUCK] = {SYS_SERVER_EVENT "*.LAMEDUCK", PUSH_MSGS, PUSH_BYTES},
    [PUSH_ELECTED] = {JS_STREAM_ADVISORY "LEADER_ELECTED.>", PUSH_MSGS, PUSH_BYTES},
    [PUSH_QUORUM_LOST] = {JS_STREAM_ADVISORY "QUORUM_LOST.>", PUSH_MSGS, PUSH_BYTES},
};

/* ---- replies ---- */

/* What the loop learns about a reply, beside its events. */
struct reply_summary {
    bool is_empty;   /* no responders */
    bool has_server; /* a server wrote it */
    bool counts;     /* a server of the region that was queried */
    bool lacks_meta_leader;
    int64_t net_ns;
    struct feed_sizes sizes;
};

/* Edges may share the system account, and must not outvote the regions' servers. */
static void note_server_time(const struct nats_reply *reply, const struct decode_result *result)
{
    if (result->has_server && !result->is_foreign) {
        wall_clock_note(result->server.name, result->server.time_ns, reply->request->sent_ns,
                        reply->message->mono_ns);
    }
}

/* True if the reply belongs to a poll that has a decoder of its own. */
static bool take_other_reply(struct feed_region *connection, const struct feed_request *request,
                             const struct nats_reply *reply)
{
    if (request->is_to_watchers) {
        feed_watchers_take_reply(connection->feed, request, reply);
    } else if (request->is_accountz) {
        feed_expiry_take_reply(reply);
    } else if (request->is_connz) {
        feed_connections_take_reply(connection, request, reply->message);
    }
    return request->is_to_watchers || request->is_accountz || request->is_connz;
}

void feed_on_reply(void *context, const struct nats_reply *reply)
{
    struct nats_feed *feed = context;
    struct feed_region *connection = reply->request->link->context;
    const struct nats_message *message = reply->message;
    struct feed_request request;
    memcpy(&request, reply->request->tag, sizeof(request));
    if (take_other_reply(connection, &request, reply)) {
        return;
    }
    if (request.kind == ASK_VARS) {
        feed_clients_take_vars(feed, message);
    }
    int64_t rtt_ns = message->mono_ns - reply->request->sent_ns;
    int64_t own_ns = atomic_load(&connection->busy_ns) - request.busy_ns;
    struct decode_result result = {0};
    struct decode_context decoding = {
        .kind = request.kind,
        .cluster = request.is_to_all ? NULL : feed->regions[request.region].name,
        .via = request.is_to_all ? NULL : connection->name, /* no route was chosen for it */
        .rtt_ns = rtt_ns,
        .asked_leaders_only = request.is_leaders_only,
        .asked_consumers = request.has_consumers,
        .asked_copies = request.has_copies,
        .keeps_raw = !request.is_leaders_only,
        .is_current = request.kind == ASK_STREAMS || request.kind == ASK_CONFIGS
                          ? feed_is_latest_listing
                          : NULL,
        .wanted_context = feed,
        .is_origin = feed_is_origin,
        .origin_context = feed,
        .place = feed_place_server,
        .is_server = feed_is_server,
        .place_context = connection,
        .lists_peers = feed->is_stretched,
    };
    struct event_sink sink = loop_queue_writer_sink(reply->writer);
    if (message->length > 0) {
        decode_reply(message->data, message->length, &decoding, &sink, &result);
    }
    note_server_time(reply, &result);
    struct reply_summary summary = {
        .is_empty = message->length == 0,
        .has_server = result.has_server,
        .counts = result.has_server && !result.is_foreign && !request.is_to_all,
        .lacks_meta_leader = result.lacks_meta_leader,
        .net_ns = own_ns > rtt_ns ? 0 : rtt_ns - own_ns,
        .sizes = {.streams = result.streams,
                  .consumers = result.consumers,
                  .reply_bytes = (int64_t)message->length,
                  .max_pending_bytes = result.max_pending_bytes},
    };
    text_copy(summary.sizes.server, sizeof(summary.sizes.server), result.server.name);
    nats_reply_post(reply, &summary, sizeof(summary));
    atomic_fetch_add(&connection->busy_ns, clock_mono_ns() - message->mono_ns);
}

bool feed_on_result(void *context, const struct nats_result *result)
{
    const struct reply_summary *summary = result->data;
    struct feed_region *connection = result->request->link->context;
    struct nats_feed *feed = context;
    struct feed_request request;
    memcpy(&request, result->request->tag, sizeof(request));
    if (request.is_to_watchers) {
        feed_watchers_note_result(feed, result);
        return false;
    }
    if (request.is_accountz) {
        return false;
    }
    if (summary->is_empty) {
        feed_set_fault(connection, FAULT_ACCOUNT);
        feed_warn(
            connection,
            "no responders for system requests: check that this user is in the system account");
    } else if (summary->has_server) {
        feed_set_fault(connection, FAULT_NONE);
    }
    if (summary->counts) {
        feed_note_reply(context, result, summary->net_ns, summary->sizes.streams);
        feed_consumers_note_reply(&feed->regions[request.region], &request, &summary->sizes);
    }
    if (summary->counts && summary->lacks_meta_leader && !feed->is_across_domains) {
        feed_poll_meta_logs(&feed->regions[request.region]);
    }
    return summary->counts;
}

/* ---- pushes ---- */

/* While the server's own region is connected, that connection's copy is the one that counts. */
static bool has_own_connection_elsewhere(const struct feed_region *connection, const char *cluster)
{
    int home = feed_find_region(connection->feed, cluster);
    return home != FEED_NO_REGION && home != connection->index &&
           atomic_load(&connection->feed->regions[home].link.is_up);
}

static bool is_push_wanted(void *context, const struct jsz_server *server)
{
    const struct feed_region *connection = context;
    return !has_own_connection_elsewhere(connection, server->cluster) &&
           feed_is_new_push(connection->feed, server->id, server->seq);
}

/* Decode a push. False when its events are a duplicate, or of no server. */
static bool decode_push(struct feed_region *connection, enum push push,
                        const struct nats_message *message, const struct event_sink *sink)
{
    struct decode_result result;
    /* The filter runs first, because a long push is posted before it is fully decoded. */
    struct decode_context context = {.kind = ASK_PUSH,
                                     .via = connection->name,
                                     .rtt_ns = -1,
                                     .is_wanted = is_push_wanted,
                                     .wanted_context = connection,
                                     .place = feed_place_server,
                                     .place_context = connection};
    switch (push) {
    case PUSH_STATS:
        decode_stats_push(message->data, message->length, &context, sink, &result);
        return result.has_server;
    case PUSH_SHUTDOWN:
    case PUSH_LAMEDUCK:
        decode_bye(message->data, message->length,
                   push == PUSH_SHUTDOWN ? BYE_SHUTDOWN : BYE_LAMEDUCK, &context, sink, &result);
        return result.has_server &&
               feed_is_new_push(connection->feed, result.server.id, result.server.seq);
    case PUSH_ELECTED:
    case PUSH_QUORUM_LOST:
        decode_advisory(message->data, message->length,
                        push == PUSH_ELECTED ? ADVISORY_LEADER_ELECTED : ADVISORY_QUORUM_LOST, sink,
                        &result);
        return feed_is_new_advisory(connection->feed, result.identity);
    }
    return false;
}

void feed_on_push(void *context, struct nats_link *link, size_t subscription,
                  const struct nats_message *message, struct loop_queue_writer *writer)
{
    struct feed_region *connection = link->context;
    const struct event_sink sink = loop_queue_writer_sink(writer);
    if (subscription == FEED_SUBSCRIPTIONS) {
        feed_closed_take(context, message);
    } else if (!decode_push(connection, (enum push)subscription, message, &sink)) {
        loop_queue_writer_drop(writer);
    }
    loop_queue_writer_end(writer); /* may block, which also counts as our time */
    atomic_fetch_add(&connection->busy_ns, clock_mono_ns() - message->mono_ns);
}
