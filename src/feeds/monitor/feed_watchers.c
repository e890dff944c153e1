/*
 * feed_watchers.c - poll the watchers beside each region's servers.
 *
 * How:   one request for each region, over the route of its other requests. The first rounds follow each
 *        other, so that a short session finds a dead watcher too.
 * Rules: a reply is no sign of life of a server. In a super-cluster all watchers reply to every request,
 *        and each counts only in its own region's round.
 * See:   src/core/events/source_watchers.c; tests/integration/keep_names/disks.py
 */
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/watcher_report.h"
#include "farshore/core/util/wide.h"
#include "feed_impl.h"

#define WINDOW_NS (1500 * NS_PER_MS)
#define PAUSE_NS (10 * NS_PER_S)
#define FIRST_ROUNDS 3
#define DENIED_NS (10 * NS_PER_MINUTE) /* the server logs each denial */

void feed_watchers_end_round(struct feed_region *region, uint64_t round, bool was_sent)
{
    struct feed_watchers *poll = &region->watchers;
    struct nats_feed *feed = region->feed;
    if (!poll->is_open || poll->round != round) {
        return;
    }
    poll->is_open = false;
    bool is_denied = clock_mono_ns() < feed->regions[poll->via].watchers.denied_until_ns;
    if (was_sent) {
        feed->sink.put(
            feed->sink.context,
            &(struct event){.type = EVT_WATCHER_POLL, .u.watcher_poll = {region->name, is_denied}});
    }
}

static void begin_round(struct feed_region *region, int64_t now_ns)
{
    struct feed_watchers *poll = &region->watchers;
    if (!region->feed->polls_watchers || poll->is_open || region->via == FEED_NO_REGION) {
        return;
    }
    struct feed_region *route = &region->feed->regions[region->via];
    const struct feed_request request = {
        .region = region->index, .is_to_watchers = true, .clients_page = ++poll->round};
    const struct nats_request_options options = {
        .replies = NATS_REPLIES_MANY,
        .timeout_ns = WINDOW_NS + wide_least(feed_rtt_worst(region), WINDOW_NS),
        .tag = &request,
        .tag_bytes = sizeof(request)};
    poll->via = region->via;
    poll->is_open = true;
    poll->next_ns = now_ns + (poll->round < FIRST_ROUNDS ? 0 : PAUSE_NS);
    if (now_ns < route->watchers.denied_until_ns) {
        feed_watchers_end_round(region, poll->round, true);
    } else if (nats_request_send(&route->link,
                                 &(struct nats_outgoing){.subject = WATCHER_STATUS_SUBJECT},
                                 &options, NULL) != ST_OK) {
        feed_watchers_end_round(region, poll->round, false);
    }
}

void feed_watchers_poll(struct feed_region *region, int64_t now_ns)
{
    if (now_ns >= region->watchers.next_ns) {
        begin_round(region, now_ns);
    }
}

void nats_feed_poll_watchers(struct nats_feed *feed)
{
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        begin_round(&feed->regions[i], clock_mono_ns());
    }
}

static const char *first_problem(const struct watcher_report *report)
{
    return watcher_is_gate_fault(report->login_problem) ? report->login_problem
           : report->store_problem[0] != '\0'           ? report->store_problem
           : report->server_problem[0] != '\0'          ? report->server_problem
           : report->login_problem[0] != '\0'           ? report->login_problem
                                                        : NULL;
}

void feed_watchers_take_reply(struct nats_feed *feed, const struct feed_request *request,
                              const struct nats_reply *reply)
{
    const struct nats_message *message = reply->message;
    const struct event_sink sink = loop_queue_writer_sink(reply->writer);
    const bool has_no_responders = message->status == NATS_STATUS_NO_RESPONDERS;
    struct watcher_report report;
    if (watcher_report_parse(json_span(message->data, message->length), &report)) {
        const struct watcher_disk *disk = &report.disk;
        const struct event event = {
            .type = EVT_WATCHER,
            .u.watcher = {.server = report.server,
                          .region = report.region,
                          .problem = first_problem(&report),
                          .is_stalled = report.is_stalled,
                          .free_bytes = disk->is_known ? wide_signed(disk->free_bytes) : -1,
                          .folders = wide_signed(disk->folders),
                          .folder_bytes = wide_signed(disk->folder_bytes),
                          .folder_streams = disk->streams[0] != '\0' ? disk->streams : NULL}};
        int home = feed_find_region(feed, report.region);
        if (home == request->region || home == FEED_NO_REGION) {
            sink.put(sink.context, &event);
        }
    }
    nats_reply_post(reply, &has_no_responders, sizeof(has_no_responders));
}

void feed_watchers_note_result(struct nats_feed *feed, const struct nats_result *result)
{
    struct feed_request request;
    memcpy(&request, result->request->tag, sizeof(request));
    if (*(const bool *)result->data) {
        feed_watchers_end_round(&feed->regions[request.region], request.clients_page, true);
    }
}

bool feed_watchers_note_denial(struct feed_region *connection, const char *subject)
{
    struct nats_feed *feed = connection->feed;
    if (strcmp(subject, WATCHER_STATUS_SUBJECT) != 0) {
        return false;
    }
    connection->watchers.denied_until_ns = clock_mono_ns() + DENIED_NS;
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        struct feed_region *region = &feed->regions[i];
        if (region->watchers.via == connection->index) {
            feed_watchers_end_round(region, region->watchers.round, true);
        }
    }
    return true;
}
