/*
 * dns_api.c - poll the DNS providers' APIs on a worker thread.
 *
 * See:   include/farshore/feeds/dns_api.h; tests/unit/feeds/dns/test_dns_api.c
 */
#include "farshore/feeds/dns_api.h"

#include <stdlib.h>

#include <ev.h>

#include "farshore/base/log.h"
#include "farshore/core/events/events_dns.h"
#include "farshore/net/worker.h"

struct dns_api {
    struct dns_api_options options;
    ev_timer timer;
    struct worker *worker; /* NULL between polls */
    bool has_polled;
    bool is_due; /* another poll follows this one at once */
};

static void read_providers(void *context)
{
    struct dns_api *api = context;
    AUTO(loop_queue_writer_end) struct loop_queue_writer writer = {0};
    loop_queue_writer_begin(&writer, api->options.loop_queue);
    api->options.read(api->options.context, loop_queue_writer_sink(&writer));
}

static void wait_for(struct dns_api *api, int64_t wait_ns)
{
    ev_now_update(api->options.loop);
    ev_timer_set(&api->timer, (double)wait_ns / (double)NS_PER_S, 0.);
    ev_timer_start(api->options.loop, &api->timer);
}

static void on_read_done(void *context)
{
    struct dns_api *api = context;
    worker_join(api->worker);
    api->worker = NULL;
    api->has_polled = true;
    wait_for(api, api->is_due ? 0 : DNS_API_NS);
    api->is_due = false;
}

void dns_api_poll_soon(struct dns_api *api)
{
    api->is_due = api->worker != NULL;
    if (api->worker == NULL) {
        ev_timer_stop(api->options.loop, &api->timer);
        wait_for(api, 0);
    }
}

bool dns_api_has_polled(const struct dns_api *api)
{
    return api->has_polled;
}

static void on_time(struct ev_loop *, ev_timer *timer, int)
{
    struct dns_api *api = timer->data;
    struct worker_job job = {read_providers, on_read_done, api};
    struct err err = {0};
    if (worker_start(&api->worker, api->options.loop_queue, &job, &err) != ST_OK) {
        log_write(LOG_LEVEL_WARN, "dns", "cannot query the DNS providers: %s", err.text);
        api->worker = NULL;
        wait_for(api, DNS_API_NS);
    }
}

enum fs_status dns_api_open(struct dns_api **out, const struct dns_api_options *options,
                            struct err *err)
{
    struct dns_api *api = calloc(1, sizeof(*api));
    if (api == NULL) {
        return err_set(err, ST_NO_MEMORY, "dns: no memory");
    }
    api->options = *options;
    ev_init(&api->timer, on_time);
    api->timer.data = api;
    wait_for(api, 0);
    *out = api;
    return ST_OK;
}

enum fs_status dns_api_close(struct dns_api *api, int wait_ms)
{
    if (api == NULL) {
        return ST_OK;
    }
    ev_timer_stop(api->options.loop, &api->timer);
    if (worker_leave(api->worker, wait_ms) != ST_OK) {
        return ST_TIMEOUT;
    }
    free(api);
    return ST_OK;
}
