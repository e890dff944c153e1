/*
 * own_route.c - which region's connection leads to farshore's own streams now.
 *
 * Why:   they live in one region, and every region's servers lead there. After a switchover the region that is
 *        asked by habit may be the one that dies.
 * See:   own_route.h; tests/unit/feeds/kv/test_own_route.c
 */
#include "own_route.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/net/inbox.h"

#define HEAD_START_NS                                                                              \
    NS_PER_S /* of the lock's region: it is asked first, and may only dial again */

/* Under the mutex. */
static const struct own_way *choose(const struct own_ways *ways)
{
    const struct own_way *found = NULL;
    if (ways->all[0].is_up) {
        return &ways->all[0];
    }
    if (clock_mono_ns() - ways->lost_ns < HEAD_START_NS) {
        return NULL;
    }
    for (size_t i = NATS_FEED_REGIONS - 1; i > 0; i--) {
        const struct own_way *way = &ways->all[i];
        found = way->is_up && !way->is_denied ? way : found;
    }
    return ways->used != NULL && ways->used->is_up && !ways->used->is_denied ? ways->used : found;
}

/* Under the mutex, so that the last word is the newest. */
static void tell(struct own_ways *ways, const struct nats_conn_report *report, bool is_news)
{
    const struct own_way *used = choose(ways);
    const struct nats_conn_report lost = {.state = CONN_LOST};
    const struct nats_conn_report up = {.state = CONN_UP,
                                        .max_payload = used != NULL ? used->max_payload : 0};
    is_news = is_news || used != ways->used;
    ways->used = used;
    if (is_news) {
        ways->handler.on_state(ways->handler.context, used != NULL     ? &up
                                                      : report != NULL ? report
                                                                       : &lost);
    }
}

/* ---- callbacks, on foreign threads ---- */

static void on_state(void *context, const struct nats_conn_report *report)
{
    struct own_way *way = context;
    struct own_ways *ways = way->ways;
    pthread_mutex_lock(&ways->mutex);
    bool was_up = way->is_up;
    way->is_up = report->state == CONN_UP;
    way->is_denied = way->is_denied && !way->is_up; /* its login may be another one */
    way->max_payload = report->max_payload;
    if (way == &ways->all[0] && was_up && !way->is_up) {
        ways->lost_ns = clock_mono_ns();
    }
    tell(ways, way->is_up ? NULL : report, way == ways->used);
    pthread_mutex_unlock(&ways->mutex);
}

static void on_message(void *context, size_t subscription, const struct nats_message *message)
{
    const struct nats_conn_handler *handler = &((struct own_way *)context)->ways->handler;
    handler->on_message(handler->context, subscription, message);
}

/* What another region's login may not ask, the next one's may; else it is as if there were none. */
static void on_trouble(void *context, enum nats_trouble kind, const char *text, int64_t count)
{
    struct own_way *way = context;
    struct own_ways *ways = way->ways;
    if (way == &ways->all[0]) {
        ways->handler.on_trouble(ways->handler.context, kind, text, count);
    } else if (kind == NATS_TROUBLE_PERMISSION) {
        pthread_mutex_lock(&ways->mutex);
        way->is_denied = true;
        tell(ways, NULL, false);
        pthread_mutex_unlock(&ways->mutex);
    }
}

/* ---- the loop's ---- */

void own_way_begin(struct own_ways *ways, const char *name, int max_msgs, int max_bytes,
                   const struct nats_conn_handler *handler)
{
    *ways = (struct own_ways){.name = name,
                              .max_msgs = max_msgs,
                              .max_bytes = max_bytes,
                              .handler = *handler,
                              .count = 1,
                              .lost_ns = clock_mono_ns()};
    pthread_mutex_init(&ways->mutex, NULL);
}

enum fs_status own_way_open(struct own_ways *ways, const struct nats_feed_region *region,
                            bool is_first, struct err *err)
{
    char subject[OWN_INBOX_BYTES + 4];
    size_t place = is_first ? 0 : ways->count;
    if (place == NATS_FEED_REGIONS || ways->all[place].conn != NULL) {
        return err_set(err, ST_INVALID, "region %s: has a connection", region->name);
    }
    struct own_way *way = &ways->all[place];
    enum fs_status status =
        inbox_make(way->inbox, sizeof(way->inbox), region->inbox_prefix, region->name, err);
    if (status != ST_OK) {
        return status;
    }
    way->ways = ways;
    ways->count += is_first ? 0 : 1;
    (void)snprintf(subject, sizeof(subject), "%s.*", way->inbox);
    const struct nats_subscription subscription = {subject, ways->max_msgs, ways->max_bytes};
    const struct nats_conn_options options = {.name = ways->name,
                                              .urls = region->urls,
                                              .url_count = region->url_count,
                                              .login = region->login,
                                              .source = region->source,
                                              .subscriptions = &subscription,
                                              .subscription_count = 1,
                                              .handler = {.context = way,
                                                          .on_state = on_state,
                                                          .on_message = on_message,
                                                          .on_trouble = on_trouble}};
    return nats_conn_open(&way->conn, &options, err);
}

void own_way_tick(struct own_ways *ways)
{
    pthread_mutex_lock(&ways->mutex);
    tell(ways, NULL, false);
    pthread_mutex_unlock(&ways->mutex);
}

enum fs_status own_way_publish(struct own_ways *ways, struct nats_outgoing message, uint64_t token)
{
    char reply[OWN_INBOX_BYTES + 32];
    pthread_mutex_lock(&ways->mutex);
    const struct own_way *way = ways->used;
    pthread_mutex_unlock(&ways->mutex);
    if (way == NULL) {
        return ST_REFUSED;
    }
    (void)snprintf(reply, sizeof(reply), "%s.%" PRIu64, way->inbox, token);
    message.reply = reply;
    return nats_conn_publish(way->conn, &message);
}

void own_way_stop(struct own_ways *ways)
{
    for (size_t i = 0; i < ways->count; i++) {
        if (ways->all[i].conn != NULL) {
            nats_conn_stop(ways->all[i].conn);
        }
    }
}

enum fs_status own_way_close(struct own_ways *ways, int wait_ms)
{
    enum fs_status status = ST_OK;
    int64_t until_ns = clock_mono_ns() + wait_ms * NS_PER_MS;
    own_way_stop(ways);
    for (size_t i = 0; i < ways->count; i++) {
        int64_t left_ns = until_ns - clock_mono_ns();
        enum fs_status one =
            nats_conn_close(ways->all[i].conn, left_ns > 0 ? (int)(left_ns / NS_PER_MS) : 0);
        status = one == ST_OK ? status : one;
    }
    pthread_mutex_destroy(&ways->mutex);
    return status;
}
