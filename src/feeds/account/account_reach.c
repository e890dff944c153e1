/*
 * account_reach.c - check that each region's streams respond through each other region.
 *
 * This distinguishes a dead region from one that only this machine cannot reach, and from one that
 * is cut off from the others. One stream is enough; after a miss the next one is tried.
 */
#include "account_impl.h"
#include "farshore/core/formats/js_api.h"

static void report_reach(const struct account_feed *feed, int region, int via, bool has_response)
{
    account_put(feed, &(struct event){.type = EVT_REACH,
                                      .u.reach = {.region = feed->regions[region].name,
                                                  .via = feed->regions[via].name,
                                                  .requests = 1,
                                                  .responses = has_response ? 1 : 0}});
}

/* A stream of the region that can be requested through `via`: if possible, one that is alive. */
static const struct account_stream *choose_stream(const struct account_feed *feed, int region,
                                                  int via, bool is_presumed)
{
    const struct account_stream *silent = NULL;
    size_t first = feed->regions[region].checks[via].next;
    for (size_t i = 0; i < feed->stream_count; i++) {
        const struct account_stream *stream = &feed->streams[(first + i) % feed->stream_count];
        bool is_there = stream->region == region ||
                        (is_presumed && stream->region == NO_INDEX && stream->is_missed);
        if (!is_there || (stream->is_missed && silent != NULL) ||
            account_own_link(feed, stream->account, via) == NULL) {
            continue;
        }
        if (!stream->is_missed) {
            return stream;
        }
        silent = stream;
    }
    return silent;
}

static void check_route(struct account_feed *feed, int region, int via, bool is_presumed)
{
    struct reach_check *check = &feed->regions[region].checks[via];
    bool is_usable = account_own_link(feed, NO_INDEX, via) != NULL;
    if (check->is_open && is_usable) {
        report_reach(feed, region, via, false);
        check->next++;
    }
    const struct account_stream *stream =
        is_usable ? choose_stream(feed, region, via, is_presumed) : NULL;
    struct account_link *link =
        stream != NULL ? account_own_link(feed, stream->account, via) : NULL;
    check->is_open = link != NULL && account_send_about(feed, stream, link, JS_STREAM_INFO, NULL,
                                                        (struct account_tag){.kind = REQUEST_REACH,
                                                                             .region = region});
    check->next = stream != NULL ? (size_t)(stream - feed->streams) : 0;
}

void account_check_reach(struct account_feed *feed)
{
    int presumed = account_presumed_region(feed);
    for (int region = 0; region < feed->region_count; region++) {
        for (int via = 0; via < feed->region_count; via++) {
            if (via != region) {
                check_route(feed, region, via, region == presumed);
            }
        }
    }
}

void account_take_reach(struct account_feed *feed, const struct account_reply *reply)
{
    struct polled_stream info;
    int region = reply->tag.region, via = reply->link->region;
    if (reply->rtt_ns > LATE_REPLY_NS ||
        !decode_stream_info(json_span(reply->bytes, reply->length), &info)) {
        return;
    }
    feed->regions[region].checks[via].is_open = false;
    if (account_region_of(feed, &info, reply->link) != region) {
        return; /* the stream has moved to another region */
    }
    report_reach(feed, region, via, true);
    if (account_own_link(feed, NO_INDEX, region) == NULL) {
        account_report_endpoint(feed, region, reply->link, reply->rtt_ns);
    }
}
