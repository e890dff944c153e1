/*
 * own_route.c - choose the connection through which farshore's own streams are reached.
 *
 * Why:   they are stored in one region, but every region's servers can reach them. After a
 *        switchover, the usual region may be the one that fails.
 * See:   own_route.h; tests/unit/feeds/kv/test_own_route.c
 */
#include "own_route.h"

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/wall_clock.h"

#define HEAD_START_NS NS_PER_S      /* of the lock's region, which may only be reconnecting */
#define TIME_WAIT_NS (2 * NS_PER_S) /* for the servers' time, which some logins never learn */
#define TIME_POLL_S 0.005

static bool is_usable(const struct own_route_link *link)
{
    return link != NULL && link->is_up && !link->is_denied;
}

static struct own_route_link *choose_link(struct own_route *route)
{
    if (route->links[0].is_up) {
        return &route->links[0];
    }
    if (clock_mono_ns() - route->lost_ns < HEAD_START_NS) {
        return NULL;
    }
    if (is_usable(route->used)) {
        return route->used;
    }
    for (size_t i = 1; i < route->link_count; i++) {
        if (is_usable(&route->links[i])) {
            return &route->links[i];
        }
    }
    return NULL;
}

/* Each value's age is computed once, when it is read, so the first read waits for the servers' time. */
static bool awaits_time(struct own_route *route)
{
    if (route->time_due_ns == 0) {
        route->time_due_ns = clock_mono_ns() + TIME_WAIT_NS;
    }
    return route->used == NULL && !wall_clock_is_settled() && clock_mono_ns() < route->time_due_ns;
}

static void update_route(struct own_route *route, bool has_changed)
{
    struct own_route_link *used = choose_link(route);
    if (used != NULL && awaits_time(route)) {
        ev_timer_again(route->loop, &route->time_poll);
        return;
    }
    ev_timer_stop(route->loop, &route->time_poll);
    if (has_changed || used != route->used) {
        route->used = used;
        route->on_change(route->context, used != NULL, used != NULL ? used->max_payload : 0);
    }
}

static void on_time_poll(struct ev_loop *, ev_timer *timer, int)
{
    update_route(timer->data, false);
}

static void on_state(void *, struct nats_link *nats, const struct nats_link_status *status)
{
    struct own_route_link *link = nats->context;
    struct own_route *route = link->route;
    bool was_up = link->is_up;
    link->is_up = status->state == CONN_UP;
    link->is_denied = link->is_denied && !link->is_up; /* the login may have changed */
    link->max_payload = status->max_payload;
    if (link == &route->links[0] && was_up && !link->is_up) {
        route->lost_ns = clock_mono_ns();
    }
    update_route(route, link == route->used);
}

/* If another region's login is denied, its link is skipped and the next one is tried. */
static void on_error(void *context, struct nats_link *nats, const struct nats_error *error)
{
    struct own_route_link *link = nats->context;
    if (error->kind != NATS_FAULT_PERMISSION) {
        return;
    }
    if (link == &link->route->links[0]) {
        link->route->on_denied(context, error->denied_subject);
    } else {
        link->is_denied = true;
        update_route(link->route, false);
    }
}

enum fs_status own_route_open(struct own_route *route, struct nats_client_options options,
                              struct err *err)
{
    route->loop = options.loop;
    ev_timer_init(&route->time_poll, on_time_poll, 0., TIME_POLL_S);
    route->time_poll.data = route;
    route->link_count = 1;
    route->lost_ns = clock_mono_ns();
    options.context = route->context;
    options.handler.on_state = on_state;
    options.handler.on_error = on_error;
    return nats_client_open(&route->client, &options, err);
}

enum fs_status own_route_connect(struct own_route *route, const struct nats_endpoint *region,
                                 bool is_first, struct err *err)
{
    size_t index = is_first ? 0 : route->link_count;
    if (index == NATS_FEED_REGIONS || route->links[index].link.conn != NULL) {
        return err_set(err, ST_INVALID, "region %s: already connected", region->name);
    }
    struct own_route_link *link = &route->links[index];
    link->route = route;
    route->link_count += is_first ? 0 : 1;
    return nats_client_connect(route->client, &link->link, region, link, err);
}

void own_route_stop(struct own_route *route)
{
    ev_timer_stop(route->loop, &route->time_poll);
    nats_client_stop(route->client);
}

void own_route_tick(struct own_route *route)
{
    update_route(route, false);
}

enum fs_status own_route_send(struct own_route *route, const struct nats_outgoing *message,
                              const struct nats_request_options *options)
{
    return route->used != NULL ? nats_request_send(&route->used->link, message, options, NULL)
                               : ST_REFUSED;
}
