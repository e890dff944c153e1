/*
 * worker_link.c - one thread that owns one connection to a list of servers.
 *
 * Why:   natsConnection_Connect() blocks for seconds a server, and a connection whose credentials
 *        are refused twice is closed for good; the workload must survive both.
 * How:   the thread connects, shares the connection until it closes or the link stops, waits for
 *        the borrowers, destroys it, and starts again.
 * Rules: nats.c is never called with the mutex held, because its callbacks take the mutex. The
 *        first URL is "home": the link returns to it when it can, so that writes enter at the same
 *        server after an outage. With a resolver, DNS decides home's address. Across domains
 *        without one, the link leaves a region only when another one captures its subject instead.
 *        The default ping interval of 2 minutes would hold a connection to a frozen server for 4.
 */
#include "worker_link.h"

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/util/json_decode.h"
#include "lab/env/resolve.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/small_json.h"

#define URLS_MAX 64
#define CONNECT_TIMEOUT_MS 2000
#define RECONNECT_WAIT_MS 250
#define RECONNECT_JITTER_MS 50
#define RECONNECT_BUFFER_BYTES 1 /* 0 would be the default of 8 MB */
#define PING_INTERVAL_MS 2000
#define PINGS_OUT_MAX 2
#define WRITE_DEADLINE_MS 500
#define CONNECT_PAUSE_MS 250
#define HOME_CHECK_MS 3000
#define DOMAIN_CHECK_MS 1000
#define NAME_CHECK_MS 250 /* how often to check the connection and the TTL */
#define RESOLVE_MS 1000
#define URLS_BYTES 1024
#define URL_BYTES 256

struct worker_link {
    const char *name;
    const char *urls;
    const struct lab_login *login;
    int resolver_port;            /* 0: urls hold addresses */
    const char *followed_subject; /* NULL: every server of urls serves every stream */
    /* Only the thread uses these: urls with the resolved address, its expiry, and the next home
     * check. */
    char urls_now[URLS_BYTES];
    int64_t fresh_mono_ms;
    int64_t home_mono_ms;
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    natsConnection *nc; /* NULL while there is none to borrow */
    uint64_t generation;
    int borrowers;
    char address[WORKER_ADDRESS_BYTES]; /* the last resolved one */
    bool is_closed;                     /* nats.c has closed the current connection */
    bool should_stop;
};

/* Split urls in place into at most URLS_MAX texts. */
static int split_urls(char *urls, const char **out)
{
    int count = 0;
    char *rest = NULL;
    for (char *url = strtok_r(urls, ", ", &rest); url != NULL && count < URLS_MAX;
         url = strtok_r(NULL, ", ", &rest)) {
        out[count++] = url;
    }
    return count;
}

static natsStatus set_tls(natsOptions *options, const char *ca)
{
    RETURN_UNLESS(natsStatus, NATS_OK, natsOptions_SetSecure(options, true));
    return natsOptions_LoadCATrustedCertificates(options, ca);
}

static natsStatus set_options(natsOptions *options, const char *name, const struct lab_login *login,
                              natsConnectionHandler closed, void *closure)
{
    const natsStatus all[] = {
        natsOptions_SetName(options, name),
        login->creds[0] != '\0'
            ? natsOptions_SetUserCredentialsFromFiles(options, login->creds, NULL)
            : natsOptions_SetUserInfo(options, login->user, login->user),
        login->ca[0] != '\0' ? set_tls(options, login->ca) : NATS_OK,
        natsOptions_SetNoRandomize(options, true),
        natsOptions_SetIgnoreDiscoveredServers(options, true),
        natsOptions_SetTimeout(options, CONNECT_TIMEOUT_MS),
        natsOptions_SetMaxReconnect(options, -1),
        natsOptions_SetReconnectWait(options, RECONNECT_WAIT_MS),
        natsOptions_SetReconnectJitter(options, RECONNECT_JITTER_MS, RECONNECT_JITTER_MS),
        natsOptions_SetReconnectBufSize(options, RECONNECT_BUFFER_BYTES),
        natsOptions_SetFailRequestsOnDisconnect(options, true),
        natsOptions_SetPingInterval(options, PING_INTERVAL_MS),
        natsOptions_SetMaxPingsOut(options, PINGS_OUT_MAX),
        natsOptions_SetWriteDeadline(options, WRITE_DEADLINE_MS),
        closed == NULL ? NATS_OK : natsOptions_SetClosedCB(options, closed, closure),
    };
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        if (all[i] != NATS_OK) {
            return all[i];
        }
    }
    return NATS_OK;
}

natsStatus worker_link_connect(natsConnection **out, const char *name, const char *urls,
                               const struct lab_login *login, natsConnectionHandler closed,
                               void *closure)
{
    natsOptions *options = NULL;
    const char *list[URLS_MAX];
    AUTO_FREE char *copy = strdup(urls);
    natsStatus status = copy == NULL ? NATS_NO_MEMORY : natsOptions_Create(&options);
    if (status == NATS_OK) {
        int count = split_urls(copy, list);
        status = count == 0 ? NATS_INVALID_ARG : natsOptions_SetServers(options, list, count);
    }
    if (status == NATS_OK) {
        status = set_options(options, name, login, closed, closure);
    }
    if (status == NATS_OK) {
        status = natsConnection_Connect(out, options);
    }
    natsOptions_Destroy(options);
    return status;
}

static void on_closed(natsConnection *, void *closure)
{
    struct worker_link *link = closure;
    LOCK_SCOPE(&link->mutex);
    link->is_closed = true;
    pthread_cond_broadcast(&link->changed);
}

/* True if nc is connected to another server than the first, and the first accepts connections. */
static bool should_go_home(const struct worker_link *link, natsConnection *nc)
{
    char at[URL_BYTES] = "";
    char first[URL_BYTES] = "";
    size_t length = strcspn(link->urls_now, ", ");
    if (length >= sizeof first || natsConnection_GetConnectedUrl(nc, at, sizeof at) != NATS_OK) {
        return false;
    }
    memcpy(first, link->urls_now, length);
    if (at[0] == '\0' || strcmp(at, first) == 0) {
        return false;
    }
    natsConnection *probe = NULL;
    natsStatus status =
        worker_link_connect(&probe, "farshore-lab-home", first, link->login, NULL, NULL);
    natsConnection_Destroy(probe);
    return status == NATS_OK;
}

/* How many streams in nc's domain capture the subject; -1 if that is unknown. */
static int64_t count_streams(natsConnection *nc, const char *subject)
{
    natsMsg *msg = NULL;
    const char *request = JSON_BODY(JSON_TEXT("subject", subject));
    int64_t count = -1;
    if (natsConnection_RequestString(&msg, nc, JS_STREAM_NAMES, request, DOMAIN_CHECK_MS) ==
        NATS_OK) {
        struct json_span reply =
            json_span(natsMsg_GetData(msg), (size_t)natsMsg_GetDataLength(msg));
        if (json_has(reply, "error") || !json_get_i64(reply, "total", &count)) {
            count = -1;
        }
    }
    natsMsg_Destroy(msg);
    return count;
}

/* Does what a load balancer with a health check would. If true, urls_now starts with the new server. */
static bool should_change_domain(struct worker_link *link, natsConnection *nc)
{
    char copy[URLS_BYTES];
    const char *list[URLS_MAX];
    if (count_streams(nc, link->followed_subject) != 0) {
        return false;
    }
    text_copy(copy, sizeof copy, link->urls);
    for (int i = 0, count = split_urls(copy, list); i < count; i++) {
        natsConnection *probe = NULL;
        bool is_serving = worker_link_connect(&probe, "farshore-lab-home", list[i], link->login,
                                              NULL, NULL) == NATS_OK &&
                          count_streams(probe, link->followed_subject) > 0;
        natsConnection_Destroy(probe);
        if (is_serving) {
            (void)snprintf(link->urls_now, sizeof link->urls_now, "%s,%s", list[i], link->urls);
            return true;
        }
    }
    return false;
}

/* The host of the first of urls. */
static bool host_of(const char *urls, char *out, size_t out_bytes)
{
    const char *host = strstr(urls, "://");
    size_t length = host != NULL ? strcspn(host + 3, ":/, ") : 0;
    if (length == 0 || length >= out_bytes) {
        return false;
    }
    memcpy(out, host + 3, length);
    out[length] = '\0';
    return true;
}

/* Resolve the host name of urls; false without an answer. */
static bool resolve_name(struct worker_link *link, struct resolved *found)
{
    char host[URL_BYTES];
    if (!host_of(link->urls, host, sizeof host) ||
        !resolve_host(link->resolver_port, host, RESOLVE_MS, found)) {
        return false;
    }
    link->fresh_mono_ms = clock_mono_ms() + found->ttl_ms;
    return true;
}

/* True if the connection is lost, or the name no longer resolves to its address. */
static bool should_follow_name(struct worker_link *link, natsConnection *nc)
{
    struct resolved found;
    if (natsConnection_Status(nc) != NATS_CONN_STATUS_CONNECTED) {
        return true;
    }
    return clock_mono_ms() >= link->fresh_mono_ms && resolve_name(link, &found) &&
           !resolved_has(&found, link->address);
}

static bool should_leave(struct worker_link *link, natsConnection *nc)
{
    bool has_name = link->resolver_port > 0;
    if (link->followed_subject != NULL) {
        return should_change_domain(link, nc);
    }
    if (has_name && should_follow_name(link, nc)) {
        return true;
    }
    if (has_name && clock_mono_ms() < link->home_mono_ms) {
        return false;
    }
    link->home_mono_ms = clock_mono_ms() + HOME_CHECK_MS;
    return should_go_home(link, nc);
}

/* Wait until the connection closes, the link stops, or it should move to another server. */
static void wait_for_close(struct worker_link *link, natsConnection *nc)
{
    bool is_leaving = false;
    int64_t pause_ns = (link->resolver_port > 0          ? NAME_CHECK_MS
                        : link->followed_subject != NULL ? DOMAIN_CHECK_MS
                                                         : HOME_CHECK_MS) *
                       NS_PER_MS;
    struct timespec check = clock_after_ns(pause_ns);
    while (!link->is_closed && !link->should_stop && !is_leaving) {
        if (pthread_cond_timedwait(&link->changed, &link->mutex, &check) == 0) {
            continue; /* a borrower returned it, or a flag changed */
        }
        pthread_mutex_unlock(&link->mutex);
        is_leaving = should_leave(link, nc);
        pthread_mutex_lock(&link->mutex);
        check = clock_after_ns(pause_ns);
    }
}

/* Lend nc out until it closes; then wait for the borrowers, and destroy it. */
static void serve_connection(struct worker_link *link, natsConnection *nc)
{
    pthread_mutex_lock(&link->mutex);
    link->nc = nc;
    link->generation++;
    wait_for_close(link, nc);
    link->nc = NULL;
    pthread_mutex_unlock(&link->mutex);
    natsConnection_Close(nc); /* wakes borrowers that wait in it */
    pthread_mutex_lock(&link->mutex);
    while (link->borrowers > 0 || !link->is_closed) {
        pthread_cond_wait(&link->changed, &link->mutex);
    }
    pthread_mutex_unlock(&link->mutex);
    natsConnection_Destroy(nc);
}

/* Put the name's first address into urls_now; false if the name does not resolve. */
static bool put_address(struct worker_link *link)
{
    char *out = link->urls_now;
    char host[URL_BYTES];
    struct resolved found;
    size_t used = 0;
    if (!host_of(link->urls, host, sizeof host) || !resolve_name(link, &found)) {
        return false;
    }
    found.addresses[strcspn(found.addresses, " ")] = '\0';
    pthread_mutex_lock(&link->mutex);
    text_copy(link->address, sizeof link->address, found.addresses);
    pthread_mutex_unlock(&link->mutex);
    for (const char *at = link->urls; used < URLS_BYTES;) {
        const char *name = strstr(at, host);
        int before = name != NULL ? (int)(name - at) : (int)strlen(at);
        used += (size_t)snprintf(out + used, URLS_BYTES - used, "%.*s%s", before, at,
                                 name != NULL ? found.addresses : "");
        if (name == NULL) {
            return used < URLS_BYTES;
        }
        at = name + strlen(host);
    }
    return false;
}

static natsStatus connect_link(struct worker_link *link, natsConnection **nc)
{
    if (link->resolver_port > 0 && !put_address(link)) {
        return NATS_NO_SERVER;
    }
    link->home_mono_ms = clock_mono_ms() + HOME_CHECK_MS;
    return worker_link_connect(nc, link->name, link->urls_now, link->login, on_closed, link);
}

static void *run_link(void *argument)
{
    struct worker_link *link = argument;
    pthread_mutex_lock(&link->mutex);
    while (!link->should_stop) {
        natsConnection *nc = NULL;
        link->is_closed = false;
        pthread_mutex_unlock(&link->mutex);
        if (connect_link(link, &nc) == NATS_OK) {
            serve_connection(link, nc);
        }
        pthread_mutex_lock(&link->mutex);
        if (!link->should_stop) {
            struct timespec until = clock_after_ns(CONNECT_PAUSE_MS * NS_PER_MS);
            pthread_cond_timedwait(&link->changed, &link->mutex, &until);
        }
    }
    pthread_mutex_unlock(&link->mutex);
    nats_ReleaseThreadMemory();
    return NULL;
}

struct worker_link *worker_link_open(const char *name, const char *urls,
                                     const struct lab_login *login, int resolver_port,
                                     const char *followed_subject)
{
    struct worker_link *link = calloc(1, sizeof *link);
    if (link == NULL) {
        return NULL;
    }
    link->name = name;
    link->urls = urls;
    link->login = login;
    link->resolver_port = resolver_port;
    link->followed_subject = followed_subject;
    text_copy(link->urls_now, sizeof link->urls_now, urls);
    pthread_mutex_init(&link->mutex, NULL);
    (void)system_condition_init(&link->changed);
    if (pthread_create(&link->thread, NULL, run_link, link) != 0) {
        pthread_cond_destroy(&link->changed);
        pthread_mutex_destroy(&link->mutex);
        free(link);
        return NULL;
    }
    return link;
}

natsConnection *worker_link_borrow(struct worker_link *link, uint64_t *generation)
{
    LOCK_SCOPE(&link->mutex);
    natsConnection *nc = link->nc;
    *generation = link->generation;
    if (nc != NULL) {
        link->borrowers++;
    }
    return nc;
}

void worker_link_return(struct worker_link *link)
{
    LOCK_SCOPE(&link->mutex);
    link->borrowers--;
    pthread_cond_broadcast(&link->changed);
}

void worker_link_address(struct worker_link *link, char out[WORKER_ADDRESS_BYTES])
{
    LOCK_SCOPE(&link->mutex);
    text_copy(out, WORKER_ADDRESS_BYTES, link->address);
}

bool worker_link_is_up(struct worker_link *link)
{
    uint64_t generation = 0;
    natsConnection *nc = worker_link_borrow(link, &generation);
    if (nc == NULL) {
        return false;
    }
    bool is_up = natsConnection_Status(nc) == NATS_CONN_STATUS_CONNECTED;
    worker_link_return(link);
    return is_up;
}

void worker_link_stop(struct worker_link *link)
{
    LOCK_SCOPE(&link->mutex);
    link->should_stop = true;
    pthread_cond_broadcast(&link->changed);
}

void worker_link_abandon(struct worker_link *link)
{
    pthread_detach(link->thread);
}

bool worker_link_close(struct worker_link *link, int64_t limit_mono_ms)
{
    worker_link_stop(link);
    if (!thread_join_until(link->thread, limit_mono_ms * NS_PER_MS)) {
        worker_link_abandon(link);
        return false;
    }
    pthread_cond_destroy(&link->changed);
    pthread_mutex_destroy(&link->mutex);
    free(link);
    return true;
}
