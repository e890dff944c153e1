/*
 * feed_reply.c - from a NATS message to events, on nats.c's threads.
 *
 * Why:   a reply of 10,000 streams takes tens of milliseconds to decode; the loop has 5.
 * How:   the inbox token names the question; decode straight from the message's bytes into the
 *        bridge; then one message tells the loop thread about the reply itself.
 * Rules: touches nothing of the loop thread's; shared things under feed->mutex. The time spent here
 *        is counted, so that it is not taken for the server's.
 * See:   src/feeds/decode/decode.h; src/net/loop/bridge.c; docs/ARCHITECTURE.md "Threads"
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "feed_impl.h"
#include "feeds/decode/decode.h"

#define PUSH_MSGS 4096
#define PUSH_BYTES (8 << 20)
#define SOURCE_BYTES (FEED_NAME_BYTES + 16)
#define NOTE_BYTES 320

enum push {
    PUSH_STATS,
    PUSH_SHUTDOWN,
    PUSH_LAMEDUCK,
    PUSH_ELECTED,
    PUSH_QUORUM_LOST,
};

const struct nats_subscription feed_pushes[FEED_SUBSCRIPTIONS - 1] = {
    [PUSH_STATS] = {"$SYS.SERVER.*.STATSZ", PUSH_MSGS, PUSH_BYTES},
    [PUSH_SHUTDOWN] = {"$SYS.SERVER.*.SHUTDOWN", PUSH_MSGS, PUSH_BYTES},
    [PUSH_LAMEDUCK] = {"$SYS.SERVER.*.LAMEDUCK", PUSH_MSGS, PUSH_BYTES},
    [PUSH_ELECTED] = {"$JS.EVENT.ADVISORY.STREAM.LEADER_ELECTED.>", PUSH_MSGS, PUSH_BYTES},
    [PUSH_QUORUM_LOST] = {"$JS.EVENT.ADVISORY.STREAM.QUORUM_LOST.>", PUSH_MSGS, PUSH_BYTES},
};

/* ---- things to say ---- */

static void post(struct nats_feed *feed, const struct event *event)
{
    struct bridge_writer writer;
    bridge_writer_begin(&writer, feed->bridge);
    bridge_put(&writer, event);
    bridge_writer_end(&writer);
}

static void post_note(struct feed_region *region, enum severity severity, const char *text)
{
    char source[SOURCE_BYTES];
    (void)snprintf(source, sizeof(source), "nats %s", region->name);
    post(region->feed,
         &(struct event){.type = EVT_NOTE,
                         .u.note = {.severity = severity, .source = source, .text = text}});
}

static void on_state(void *context, const struct nats_conn_report *report)
{
    struct feed_region *region = context;
    atomic_store(&region->is_up, report->state == CONN_UP);
    atomic_store(&region->login.is_answered, false);
    atomic_store(&region->login.is_faulty, false);
    post(region->feed, &(struct event){.type = EVT_CONN,
                                       .u.conn = {
                                           .region = region->name,
                                           .state = report->state,
                                           .url = report->url,
                                           .server = report->server_id,
                                           .reason = report->reason,
                                       }});
}

static void tell_fault(struct feed_region *region, enum feed_fault fault)
{
    struct bridge_writer writer;
    bridge_writer_begin(&writer, region->feed->bridge);
    bridge_call(&writer, &(struct bridge_message){
                             .call = feed_note_fault, .context = region, .words = {fault}});
    bridge_writer_end(&writer);
}

/* A login that one server answered is not faulty as a whole: then a note says what it lacks. */
static void set_fault(struct feed_region *region, enum feed_fault fault)
{
    if (!atomic_load(&region->login.is_answered) &&
        !atomic_exchange(&region->login.is_faulty, true)) {
        tell_fault(region, fault);
    }
}

static void note_answer(struct feed_region *region)
{
    atomic_store(&region->login.is_answered, true);
    if (atomic_exchange(&region->login.is_faulty, false)) {
        tell_fault(region, FAULT_NONE);
    }
}

static void on_trouble(void *context, enum nats_trouble kind, const char *text, int64_t count)
{
    struct feed_region *region = context;
    char where[SOURCE_BYTES];
    switch (kind) {
    case NATS_TROUBLE_SLOW:
        (void)snprintf(where, sizeof(where), "nats %s queue", region->name);
        post(region->feed,
             &(struct event){.type = EVT_DROP, .u.drop = {.where = where, .count = count}});
        break;
    case NATS_TROUBLE_PERMISSION:
        if (strstr(text, "Publish") != NULL && strstr(text, "$SYS.REQ.SERVER.PING") != NULL) {
            set_fault(region, FAULT_PERMISSION);
        }
        post_note(region, SEV_WARN, text);
        break;
    case NATS_TROUBLE_OTHER:
        post_note(region, SEV_WARN, text);
        break;
    }
}

/* ---- replies ---- */

/* The number of the question that a reply's subject names; 0 none. */
static uint64_t ask_id(const char *subject)
{
    const char *dot = strrchr(subject, '.');
    uint64_t id = 0;
    return dot != NULL && number_parse_u64(dot + 1, strlen(dot + 1), &id) ? id : 0;
}

/* The question itself. */
static bool find_ask(struct nats_feed *feed, const char *subject, struct feed_ask *out)
{
    uint64_t id = ask_id(subject);
    if (id == 0) {
        return false;
    }
    pthread_mutex_lock(&feed->mutex);
    *out = feed->asks[id % FEED_ASKS];
    pthread_mutex_unlock(&feed->mutex);
    return out->id == id;
}

/* Its window may close over silence from now on. */
static void on_sent(void *context, const char *reply)
{
    struct feed_region *connection = context;
    struct nats_feed *feed = connection->feed;
    uint64_t id = ask_id(reply);
    pthread_mutex_lock(&feed->mutex);
    struct feed_ask *ask = &feed->asks[id % FEED_ASKS];
    ask->has_left = ask->has_left || (id != 0 && ask->id == id);
    pthread_mutex_unlock(&feed->mutex);
}

/* It was asked and then never left: no window closes over it. */
static void on_unsent(void *context, const char *reply)
{
    struct feed_region *connection = context;
    struct bridge_writer writer;
    bridge_writer_begin(&writer, connection->feed->bridge);
    bridge_call(&writer, &(struct bridge_message){.call = feed_note_unsent,
                                                  .context = connection->feed,
                                                  .words = {(int64_t)ask_id(reply)}});
    bridge_writer_end(&writer);
}

static void on_reply(struct feed_region *connection, const struct nats_message *message)
{
    struct nats_feed *feed = connection->feed;
    struct feed_ask ask;
    if (!find_ask(feed, message->subject, &ask)) {
        return; /* older than all that is remembered */
    }
    if (message->length == 0) {
        set_fault(connection, FAULT_ACCOUNT);
        post_note(connection, SEV_WARN,
                  "nobody answers system requests here: is this user in the system account?");
        return;
    }
    int64_t rtt_ns = message->mono_ns - ask.sent_ns;
    int64_t own_ns = atomic_load(&connection->busy_ns) - ask.busy_ns;
    int64_t net_ns = own_ns > rtt_ns ? 0 : rtt_ns - own_ns;
    struct decode_result result;
    struct bridge_writer writer;
    struct decode_context context = {
        .kind = ask.kind,
        .cluster = ask.is_to_all ? NULL : feed->regions[ask.region].name,
        .via = connection->name,
        .rtt_ns = rtt_ns,
        .asked_leaders_only = ask.is_leaders_only,
        .asked_consumers = ask.has_consumers,
        .keeps_raw = !ask.is_leaders_only,
        .is_origin = feed_is_origin,
        .origin_context = feed,
    };
    bridge_writer_begin(&writer, feed->bridge);
    struct event_sink sink = bridge_writer_sink(&writer);
    decode_reply(message->data, message->length, &context, &sink, &result);
    if (result.has_server) {
        note_answer(connection);
    }
    if (result.has_server && !result.is_foreign && !ask.is_to_all) {
        bridge_call(&writer, &(struct bridge_message){
                                 .call = feed_note_reply,
                                 .context = feed,
                                 .words = {(int64_t)ask.id, rtt_ns, net_ns, result.streams}});
    }
    bridge_writer_end(&writer);
}

/* ---- pushes ---- */

/* While the server's own region is connected, that connection's copy is the one that counts. */
static bool is_others_affair(const struct feed_region *connection, const char *cluster)
{
    int home = feed_find_region(connection->feed, cluster);
    return home != FEED_NO_REGION && home != connection->index &&
           atomic_load(&connection->feed->regions[home].is_up);
}

static bool is_push_wanted(void *context, const struct decode_server *server)
{
    const struct feed_region *connection = context;
    return !is_others_affair(connection, server->cluster) &&
           feed_is_new_push(connection->feed, server->id, server->seq);
}

/* Whether it is wanted is asked first: one with a long text is posted before its end is read. */
static void on_stats(struct feed_region *connection, const struct nats_message *message)
{
    struct decode_context context = {.kind = ASK_PUSH,
                                     .via = connection->name,
                                     .rtt_ns = -1,
                                     .is_wanted = is_push_wanted,
                                     .wanted_context = connection};
    struct decode_result result;
    struct bridge_writer writer;
    bridge_writer_begin(&writer, connection->feed->bridge);
    struct event_sink sink = bridge_writer_sink(&writer);
    decode_stats_push(message->data, message->length, &context, &sink, &result);
    if (!result.has_server) {
        bridge_writer_drop(&writer);
    }
    bridge_writer_end(&writer);
}

static void on_bye(struct feed_region *connection, const struct nats_message *message,
                   enum bye_kind kind)
{
    struct decode_result result;
    struct bridge_writer writer;
    bridge_writer_begin(&writer, connection->feed->bridge);
    struct event_sink sink = bridge_writer_sink(&writer);
    decode_bye(message->data, message->length, kind, &sink, &result);
    if (!result.has_server ||
        !feed_is_new_push(connection->feed, result.server.id, result.server.seq)) {
        bridge_writer_drop(&writer);
    }
    bridge_writer_end(&writer);
}

static void on_advisory(struct feed_region *connection, const struct nats_message *message,
                        enum advisory_kind kind)
{
    struct decode_result result;
    struct bridge_writer writer;
    bridge_writer_begin(&writer, connection->feed->bridge);
    struct event_sink sink = bridge_writer_sink(&writer);
    decode_advisory(message->data, message->length, kind, &sink, &result);
    if (!feed_is_new_advisory(connection->feed, result.identity)) {
        bridge_writer_drop(&writer);
    }
    bridge_writer_end(&writer);
}

static void on_message(void *context, size_t subscription, const struct nats_message *message)
{
    struct feed_region *connection = context;
    if (subscription == 0) {
        on_reply(connection, message);
    } else {
        switch ((enum push)(subscription - 1)) {
        case PUSH_STATS:
            on_stats(connection, message);
            break;
        case PUSH_SHUTDOWN:
            on_bye(connection, message, BYE_SHUTDOWN);
            break;
        case PUSH_LAMEDUCK:
            on_bye(connection, message, BYE_LAMEDUCK);
            break;
        case PUSH_ELECTED:
            on_advisory(connection, message, ADVISORY_LEADER_ELECTED);
            break;
        case PUSH_QUORUM_LOST:
            on_advisory(connection, message, ADVISORY_QUORUM_LOST);
            break;
        }
    }
    atomic_fetch_add(&connection->busy_ns, clock_mono_ns() - message->mono_ns);
}

struct nats_conn_handler feed_handler(struct feed_region *region)
{
    return (struct nats_conn_handler){.context = region,
                                      .on_state = on_state,
                                      .on_message = on_message,
                                      .on_trouble = on_trouble,
                                      .on_sent = on_sent,
                                      .on_unsent = on_unsent};
}
