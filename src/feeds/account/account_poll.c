/*
 * account_poll.c - poll every stream with STREAM.INFO, and the consumers of origins.
 *
 * A poll ends when everything has responded, or else when the next one begins. Then each region's
 * endpoint reports its list (EVT_STREAMS). The model deletes what complete lists leave out, so a list
 * is not complete while a stream that may be in the region is silent.
 */
#include <stdlib.h>
#include <string.h>

#include "account_impl.h"
#include "farshore/base/clock.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/util/small_json.h"

#define CONFIGS_NS (10 * NS_PER_S)
#define POLL_TIMEOUT_NS (5 * NS_PER_S) /* after a long poll's last request */
#define BATCH 16                       /* requests at once; a connection's send queue holds 32 */

/* ---- the end of a poll ---- */

struct tally {
    int64_t streams, leaders, offline, silent;
    bool lacks_consumers;
};

static void count_stream(struct tally *tally, const struct account_stream *stream)
{
    tally->streams++;
    tally->leaders += stream->response == RESPONSE_LEADER ? 1 : 0;
    tally->offline += stream->response == RESPONSE_OFFLINE ? 1 : 0;
    tally->silent += stream->response < RESPONSE_LEADERLESS ? 1 : 0;
    tally->lacks_consumers = tally->lacks_consumers || stream->needs_consumers ||
                             stream->lacks_consumers || stream->response != RESPONSE_LEADER;
}

/*
 * unplaced  streams that have never responded, and may be in the region.
 * has_unseen  there are such streams somewhere.
 */
static void report_list(struct account_feed *feed, int index, const struct tally *tally,
                        int64_t unplaced, bool has_unseen)
{
    struct account_region *region = &feed->regions[index];
    bool is_whole = tally->silent == 0 && unplaced == 0;
    if (!account_is_listed(feed) ||
        (tally->streams == tally->silent && account_own_link(feed, NO_INDEX, index) == NULL)) {
        return;
    }
    const struct evt_streams list = {
        .server = region->endpoint,
        .cluster = region->name,
        .streams = tally->streams - tally->silent,
        .is_leaders_only = !is_whole || has_unseen,
        .has_config = feed->poll.has_configs,
        /* One list alone deletes nothing, and shows that the region's streams were read. */
        .is_complete = is_whole || !region->has_listed,
        .has_consumers =
            feed->poll.has_configs && feed->wants_consumers && !tally->lacks_consumers};
    region->has_listed = true;
    account_put(feed, &(struct event){.type = EVT_STREAMS, .u.streams = list});
}

static void end_poll(struct account_feed *feed)
{
    struct tally tallies[ACCOUNT_REGIONS] = {{0}}, unseen = {0};
    int presumed = account_presumed_region(feed);
    feed->poll.is_open = false;
    for (size_t i = 0; i < feed->stream_count; i++) {
        struct account_stream *stream = &feed->streams[i];
        count_stream(stream->region != NO_INDEX ? &tallies[stream->region] : &unseen, stream);
        stream->is_missed =
            stream->response < RESPONSE_LEADERLESS &&
            (stream->is_missed ||
             (!stream->is_due && stream->sent_ns <= clock_mono_ns() - feed->interval_ns / 2));
    }
    for (int i = 0; i < feed->region_count; i++) {
        const struct tally *tally = i == presumed ? &unseen : &tallies[i];
        report_list(feed, i, tally, presumed == NO_INDEX ? unseen.streams : 0, unseen.streams > 0);
        account_put(feed, &(struct event){.type = EVT_REACH,
                                          .u.reach = {.region = feed->regions[i].name,
                                                      .requests = tally->streams,
                                                      .responses = tally->leaders,
                                                      .offline = tally->offline}});
    }
}

static bool is_answered(const struct account_feed *feed)
{
    for (size_t i = 0; i < feed->stream_count; i++) {
        if (feed->streams[i].response < RESPONSE_LEADERLESS || feed->streams[i].needs_consumers) {
            return false;
        }
    }
    return account_is_listed(feed);
}

/* ---- requests ---- */

/* A whole number of intervals. */
static int64_t pace_of(const struct account_feed *feed)
{
    int64_t needed_ns = (int64_t)feed->stream_count * NS_PER_S / ACCOUNT_FEED_RATE;
    int64_t intervals = (needed_ns + feed->interval_ns - 1) / feed->interval_ns;
    return (intervals > 1 ? intervals : 1) * feed->interval_ns;
}

static void report_pace(struct account_feed *feed, int64_t pace_ns)
{
    for (int i = 0; i < feed->region_count; i++) {
        if (feed->regions[i].pace_ns != pace_ns) {
            feed->regions[i].pace_ns = pace_ns;
            account_put(feed,
                        &(struct event){.type = EVT_PACE,
                                        .u.pace = {.region = feed->regions[i].name,
                                                   .kind = ASK_STREAMS,
                                                   .interval_ns = pace_ns,
                                                   .streams = (int64_t)feed->stream_count,
                                                   .is_slowed = pace_ns > feed->interval_ns}});
        }
    }
}

void account_begin_poll(struct account_feed *feed)
{
    struct account_poll *poll = &feed->poll;
    int64_t now_ns = clock_mono_ns(), pace_ns = pace_of(feed);
    report_pace(feed, pace_ns);
    bool is_due = poll->begun_ns == 0 || now_ns - poll->begun_ns >= pace_ns - feed->interval_ns / 2;
    if (poll->is_open &&
        (is_due || (poll->sent_ns != 0 && now_ns - poll->sent_ns >= POLL_TIMEOUT_NS))) {
        end_poll(feed);
    }
    if (!is_due) {
        return;
    }
    poll->sent_ns = 0;
    poll->has_configs =
        poll->begun_ns == 0 || poll->needs_configs || now_ns - poll->configs_ns >= CONFIGS_NS;
    poll->configs_ns = poll->has_configs ? now_ns : poll->configs_ns;
    poll->needs_configs = false;
    poll->begun_ns = now_ns;
    poll->is_open = true;
    poll->cursor = 0;
    for (size_t i = 0; i < feed->stream_count; i++) {
        struct account_stream *stream = &feed->streams[i];
        stream->response = RESPONSE_NONE;
        stream->is_due = true;
        stream->needs_consumers = stream->is_consumers_due = stream->lacks_consumers = false;
    }
}

/* The stream's own region; else the connection that worked last; else each in turn. */
static struct account_link *route_of(const struct account_feed *feed,
                                     const struct account_stream *stream)
{
    struct account_link *link = account_own_link(feed, stream->account, stream->region);
    if (link == NULL && stream->via != NULL && !stream->is_missed &&
        stream->via->account == stream->account && account_link_works(feed, stream->via)) {
        link = stream->via;
    }
    return link != NULL ? link : account_next_link(feed, stream->account, stream->via);
}

/* False when the connection's send queue is full. Without a connection the request is left out. */
static bool send_due(struct account_feed *feed, struct account_stream *stream)
{
    struct account_link *link = route_of(feed, stream);
    if (link == NULL) {
        return true;
    }
    stream->via = link;
    feed->poll.sent_ns = clock_mono_ns();
    if (stream->is_due) {
        stream->sent_ns = feed->poll.sent_ns;
        stream->is_due = !account_send_about(feed, stream, link, JS_STREAM_INFO, NULL,
                                             (struct account_tag){.kind = REQUEST_INFO});
        return !stream->is_due;
    }
    const char *body = JSON_BODY(JSON_INT("offset", stream->consumer_offset));
    stream->is_consumers_due = !account_send_about(feed, stream, link, JS_CONSUMER_LIST, body,
                                                   (struct account_tag){.kind = REQUEST_CONSUMERS});
    return !stream->is_consumers_due;
}

void account_continue_poll(struct account_feed *feed)
{
    struct account_poll *poll = &feed->poll;
    for (int sent = 0; poll->cursor < feed->stream_count && sent < BATCH; poll->cursor++) {
        struct account_stream *stream = &feed->streams[poll->cursor];
        if (!stream->is_due && !stream->is_consumers_due) {
            continue;
        }
        if (!send_due(feed, stream)) {
            return;
        }
        sent++;
    }
    if (poll->is_open && poll->cursor == feed->stream_count && is_answered(feed)) {
        end_poll(feed);
    }
}

/* ---- responses ---- */

static struct account_reporter reporter_of(const struct account_feed *feed,
                                           const struct account_stream *stream)
{
    return (struct account_reporter){.endpoint = feed->regions[stream->region].endpoint,
                                     .region = feed->regions[stream->region].name,
                                     .account = &feed->accounts[stream->account].id,
                                     .out = &feed->sink};
}

static void request_consumers(struct account_feed *feed, struct account_stream *stream,
                              int64_t offset)
{
    size_t at = (size_t)(stream - feed->streams);
    stream->needs_consumers = stream->is_consumers_due = true;
    stream->consumer_offset = offset;
    feed->poll.cursor = at < feed->poll.cursor ? at : feed->poll.cursor;
}

/* Returns whether the config differs from the last one. */
static bool store_config(struct account_stream *stream, struct json_span config)
{
    if (stream->config != NULL && strlen(stream->config) == config.length &&
        memcmp(stream->config, config.text, config.length) == 0) {
        return false;
    }
    free(stream->config);
    stream->config = strndup(config.text, config.length);
    return true;
}

static void take_error(struct account_feed *feed, struct account_stream *stream,
                       struct json_span reply)
{
    struct api_envelope envelope;
    (void)decode_api_envelope(reply, &envelope);
    if (envelope.code == JS_ERR_NO_STREAM) {
        account_remove_stream(feed, stream);
    } else if (envelope.code == JS_ERR_STREAM_OFFLINE && stream->response == RESPONSE_NONE) {
        stream->response = RESPONSE_OFFLINE;
    }
}

void account_take_info(struct account_feed *feed, const struct account_reply *reply)
{
    struct json_span text = json_span(reply->bytes, reply->length);
    struct account_stream *stream = account_find_stream(feed, reply->tag);
    struct polled_stream info;
    if (stream == NULL || reply->rtt_ns > LATE_REPLY_NS) {
        return;
    }
    if (!decode_stream_info(text, &info)) {
        take_error(feed, stream, text);
        return;
    }
    int region = account_region_of(feed, &info, reply->link);
    if (region == NO_INDEX || strcmp(info.stream.name, stream->name) != 0) {
        return;
    }
    bool is_news = store_config(stream, info.stream.config) || stream->is_missed;
    bool has_leader = !info.stream.has_cluster || info.stream.leader[0] != '\0';
    bool is_first = stream->response < RESPONSE_LEADERLESS;
    /* The model keeps an origin's config only once it knows a mirror, and counts fences by lists. */
    feed->poll.needs_configs = feed->poll.needs_configs || is_news;
    stream->region = region;
    stream->response = has_leader ? RESPONSE_LEADER : RESPONSE_LEADERLESS;
    stream->is_missed = false;
    const struct account_reporter reporter = reporter_of(feed, stream);
    account_report_endpoint(feed, region, reply->link, reply->rtt_ns);
    decode_report_stream(&reporter, &info, is_news || (is_first && feed->poll.has_configs));
    if (is_first && has_leader && feed->poll.has_configs && !info.stream.has_mirror &&
        info.stream.state.consumers > 0 &&
        (feed->wants_consumers ||
         config_is_fenced(info.stream.config.text, info.stream.config.length))) {
        request_consumers(feed, stream, 0);
    }
}

void account_take_consumers(struct account_feed *feed, const struct account_reply *reply)
{
    struct account_stream *stream = account_find_stream(feed, reply->tag);
    struct api_envelope page;
    if (stream == NULL || stream->region == NO_INDEX ||
        !decode_api_envelope(json_span(reply->bytes, reply->length), &page) || page.has_error) {
        return;
    }
    const struct account_reporter reporter = reporter_of(feed, stream);
    decode_report_consumers(&reporter, stream->name, json_span_text(stream->config), &page);
    stream->lacks_consumers = stream->lacks_consumers || page.missing > 0;
    stream->needs_consumers = false;
    if (decode_next_page(&page) > 0) {
        request_consumers(feed, stream, decode_next_page(&page));
    }
}
