/*
 * session_ports.c - probe a region's NATS ports while its connection is down, if it is the only
 * region or a JetStream domain of its own.
 *
 * Why:   no other region can confirm that it is down, and nats.c does not say why a connect failed. A
 *        host that refuses the connection shows that our own link works and that no server listens.
 * Rules: no port is probed while the connection is up, because a server with TLS logs each probe.
 * See:   core/health/regions/witness_own.c; docs/variants/domains.md
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_topology.h"
#include "farshore/feeds/probe_feed.h"
#include "farshore/session/feed.h"

#define PORTS_MOST 16
#define NAME_BYTES 320

struct region_ports {
    const char *region;
    struct probe_feed *feed; /* NULL while the connection is up */
    bool is_down, is_stopped;
    size_t count;
    char names[PORTS_MOST][NAME_BYTES]; /* PORT_PROBE_PREFIX, then host:port */
};

struct session_ports {
    size_t count;
    struct region_ports regions[];
};

static void add_port(struct region_ports *ports, const char *url)
{
    char host[NAME_BYTES - 32];
    char name[NAME_BYTES];
    const char *login_end = strrchr(url, '@'); /* a password may contain any character */
    const char *scheme = strstr(url, "://");
    url = login_end != NULL ? login_end + 1 : scheme != NULL ? scheme + 3 : url;
    (void)text_clean(host, sizeof(host), url, strcspn(url, "/?"));
    const char *bracket = strrchr(host, ']');
    bool has_port = strchr(bracket != NULL ? bracket : host, ':') != NULL;
    (void)snprintf(name, sizeof(name), PORT_PROBE_PREFIX "%s%s", host, has_port ? "" : ":4222");
    for (size_t i = 0; i < ports->count; i++) {
        if (strcmp(ports->names[i], name) == 0) {
            return;
        }
    }
    if (ports->count < PORTS_MOST) {
        text_copy(ports->names[ports->count++], NAME_BYTES, name);
    }
}

/* The URLs of a nats CLI context are known only once they were connected to. */
static void on_event(void *context, const struct event *event)
{
    struct session_ports *all = context;
    const struct evt_conn *conn = &event->u.conn;
    for (size_t i = 0; i < all->count && event->type == EVT_CONN; i++) {
        struct region_ports *ports = &all->regions[i];
        if (!text_equal(ports->region, conn->region)) {
            continue;
        }
        ports->is_down =
            conn->state == CONN_LOST || (conn->state == CONN_CONNECTING && conn->reason != NULL);
        if (conn->url != NULL && conn->url[0] != '\0') {
            add_port(ports, conn->url);
        }
    }
}

static void start_probes(struct region_ports *ports, const struct feed_env *env)
{
    struct probe_feed_target targets[PORTS_MOST];
    struct err err = {0};
    for (size_t i = 0; i < ports->count; i++) {
        targets[i] =
            (struct probe_feed_target){.name = ports->names[i],
                                       .region = ports->region,
                                       .kind = PROBE_TCP,
                                       .address = ports->names[i] + strlen(PORT_PROBE_PREFIX),
                                       .interval_ns = NS_PER_S,
                                       .timeout_ns = 2 * NS_PER_S,
                                       .slow_ns = 2 * NS_PER_S};
    }
    const struct probe_feed_options options = {
        .loop = env->loop, .sink = env->sink, .targets = targets, .target_count = ports->count};
    if (probe_feed_open(&ports->feed, &options, &err) != ST_OK) {
        ports->is_stopped = true;
        session_note(env->session, SEV_WARN, "port probes", err.text);
    }
}

static void tick_ports(void *state, const struct feed_env *env)
{
    struct session_ports *all = state;
    bool is_useful = view_regions(env->model) == 1 || model_is_across_domains(env->model);
    for (size_t i = 0; i < all->count; i++) {
        struct region_ports *ports = &all->regions[i];
        bool is_wanted = is_useful && ports->is_down && !ports->is_stopped;
        if (is_wanted && ports->feed == NULL && ports->count > 0) {
            start_probes(ports, env);
        } else if (!is_wanted) {
            probe_feed_close(ports->feed);
            ports->feed = NULL;
        }
    }
}

static enum fs_status open_ports(const struct feed_env *env, void **out, struct err *err)
{
    const struct config_region *regions = env->config->regions.rows;
    size_t count = env->config->regions.count;
    if (count != 1 && !config_is_across_domains(env->config)) {
        return ST_OK;
    }
    struct session_ports *all = calloc(1, sizeof(*all) + count * sizeof(all->regions[0]));
    if (all == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    *out = all;
    for (; all->count < count; all->count++) {
        const struct config_region *region = &regions[all->count];
        const char *const *urls = region->nats.urls.rows;
        all->regions[all->count].region = region->name;
        for (size_t i = 0; i < region->nats.urls.count; i++) {
            add_port(&all->regions[all->count], urls[i]);
        }
    }
    return bus_add_sink(env->bus, (struct event_sink){all, on_event}, err);
}

static void stop_ports(void *state)
{
    struct session_ports *all = state;
    for (size_t i = 0; i < all->count; i++) {
        all->regions[i].is_stopped = true;
        probe_feed_close(all->regions[i].feed);
        all->regions[i].feed = NULL;
    }
}

const struct session_feed feed_ports = {
    .open = open_ports,
    .tick = tick_ports,
    .stop = stop_ports,
    .close = free,
};
