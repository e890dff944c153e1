/*
 * account_feed.c - open and close the account feed, and bring its replies to the loop.
 *
 * Replies describe one stream or one page each, so they are copied and decoded on the loop.
 *
 * See: include/farshore/feeds/account_feed.h
 */
#include "farshore/feeds/account_feed.h"

#include <stdlib.h>
#include <string.h>

#include "account_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/thread.h"

#define INBOX_MSGS 8192
#define INBOX_BYTES (32 << 20)
#define HISTORY 4096 /* requests whose replies are still taken: over 5 s at the highest rate */
#define PACE_S 0.025 /* between two batches of a poll's requests */

static void on_reply(void *context, const struct nats_reply *reply)
{
    struct account_feed *feed = context;
    const struct nats_message *message = reply->message;
    struct account_reply *copy = malloc(sizeof(*copy) + message->length);
    if (copy == NULL) {
        return; /* the request counts as unanswered */
    }
    *copy = (struct account_reply){.link = reply->request->link->context,
                                   .sent_ns = reply->request->sent_ns,
                                   .rtt_ns = message->mono_ns - reply->request->sent_ns,
                                   .length = message->length};
    memcpy(&copy->tag, reply->request->tag, sizeof(copy->tag));
    if (message->length > 0) {
        memcpy(copy->bytes, message->data, message->length);
    }
    pthread_mutex_lock(&feed->mutex);
    *(feed->first_reply != NULL ? &feed->last_reply->next : &feed->first_reply) = copy;
    feed->last_reply = copy;
    pthread_mutex_unlock(&feed->mutex);
    nats_reply_post(reply, "", 0);
}

static struct account_reply *take_mailbox(struct account_feed *feed)
{
    LOCK_SCOPE(&feed->mutex);
    struct account_reply *replies = feed->first_reply;
    feed->first_reply = NULL;
    return replies;
}

static void take_reply(struct account_feed *feed, const struct account_reply *reply)
{
    switch (reply->tag.kind) {
    case REQUEST_USER:
        if (account_take_user(feed, reply) && !feed->accounts[reply->link->account].is_listed) {
            account_list(feed, reply->link->account);
        }
        return;
    case REQUEST_NAMES:
        account_take_names(feed, reply);
        return;
    case REQUEST_INFO:
        account_take_info(feed, reply);
        return;
    case REQUEST_REACH:
        account_take_reach(feed, reply);
        return;
    case REQUEST_CONSUMERS:
        account_take_consumers(feed, reply);
        return;
    }
}

static bool on_result(void *context, const struct nats_result *)
{
    struct account_feed *feed = context;
    for (struct account_reply *reply = take_mailbox(feed), *next; reply != NULL; reply = next) {
        next = reply->next;
        take_reply(feed, reply);
        free(reply);
    }
    if (!ev_is_active(&feed->pacer)) {
        ev_timer_again(feed->loop, &feed->pacer);
    }
    return true;
}

static void on_pace(struct ev_loop *loop, ev_timer *timer, int)
{
    struct account_feed *feed = timer->data;
    account_continue_poll(feed);
    if (feed->poll.cursor >= feed->stream_count) {
        ev_timer_stop(loop, timer);
    }
}

static void on_tick(struct ev_loop *loop, ev_timer *timer, int)
{
    struct account_feed *feed = timer->data;
    account_ping_links(feed);
    account_check_reach(feed);
    for (int i = 0; i < feed->account_count; i++) {
        account_list(feed, i);
    }
    account_begin_poll(feed);
    account_continue_poll(feed);
    account_report_api(feed, false, false);
    ev_timer_again(loop, &feed->pacer);
}

static bool add_links(struct account_feed *feed, const struct account_feed_options *options)
{
    size_t count = 0;
    for (size_t i = 0; i < options->region_count; i++) {
        count += options->regions[i].logins;
    }
    feed->links = calloc(count + 1, sizeof(*feed->links));
    feed->accounts = calloc(count + 1, sizeof(*feed->accounts));
    if (feed->links == NULL || feed->accounts == NULL) {
        return false;
    }
    for (size_t i = 0; i < options->region_count && i < ACCOUNT_REGIONS; i++) {
        int region = account_take_region(feed, options->regions[i].name);
        feed->regions[region].role = options->regions[i].role;
        for (size_t k = 0; k < options->regions[i].logins; k++) {
            struct account_link *link = &feed->links[feed->link_count++];
            link->region = region;
            link->position = k;
            link->account = NO_INDEX;
        }
    }
    return true;
}

enum fs_status account_feed_open(struct account_feed **out,
                                 const struct account_feed_options *options, struct err *err)
{
    struct account_feed *feed = calloc(1, sizeof(*feed));
    if (feed == NULL || pthread_mutex_init(&feed->mutex, NULL) != 0) {
        free(feed);
        return err_set(err, ST_NO_MEMORY, "account feed: no memory");
    }
    *out = feed;
    feed->loop = options->loop;
    feed->sink = options->sink;
    feed->interval_ns = options->interval_ns;
    feed->wants_consumers = options->wants_consumers;
    feed->opened_ns = clock_mono_ns();
    double interval_s = (double)feed->interval_ns / (double)NS_PER_S;
    ev_timer_init(&feed->ticker, on_tick, interval_s, interval_s);
    ev_timer_init(&feed->pacer, on_pace, 0, PACE_S);
    feed->ticker.data = feed->pacer.data = feed;
    if (!add_links(feed, options)) {
        return err_set(err, ST_NO_MEMORY, "account feed: no memory");
    }
    account_report_api(feed, false, false);
    account_begin_poll(feed);
    ev_timer_start(feed->loop, &feed->ticker);
    const struct nats_client_options client = {
        .name = "farshore view",
        .max_msgs = INBOX_MSGS,
        .max_bytes = INBOX_BYTES,
        .loop = feed->loop,
        .sink = feed->sink,
        .handler = {.on_reply = on_reply,
                    .on_result = on_result,
                    .on_state = account_on_state,
                    .on_error = account_on_error},
        .context = feed,
        .history = HISTORY,
    };
    return nats_client_open(&feed->client, &client, err);
}

enum fs_status account_feed_connect(struct account_feed *feed, const struct nats_endpoint *endpoint,
                                    size_t position, struct err *err)
{
    for (size_t i = 0; i < feed->link_count; i++) {
        struct account_link *link = &feed->links[i];
        if (link->position == position && link->nats.conn == NULL &&
            strcmp(feed->regions[link->region].name, endpoint->name) == 0) {
            return nats_client_connect(feed->client, &link->nats, endpoint, link, err);
        }
    }
    return err_set(err, ST_INVALID, "region %s: unknown, or already connected", endpoint->name);
}

enum fs_status account_feed_close(struct account_feed *feed, int wait_ms)
{
    if (feed == NULL) {
        return ST_OK;
    }
    ev_timer_stop(feed->loop, &feed->ticker);
    ev_timer_stop(feed->loop, &feed->pacer);
    enum fs_status status = nats_client_close(feed->client, wait_ms);
    for (struct account_reply *reply = take_mailbox(feed), *next; reply != NULL; reply = next) {
        next = reply->next;
        free(reply);
    }
    pthread_mutex_destroy(&feed->mutex);
    account_free_streams(feed);
    free(feed->accounts);
    free(feed->links);
    free(feed);
    return status;
}
