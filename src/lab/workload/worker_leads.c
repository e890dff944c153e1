/*
 * worker_leads.c - a thread that records when each DNS server's answer changes.
 *
 * Why:   a drill reports separately when a flip reached the provider, the zone's servers, the
 *        resolver and the clients.
 * Rules: a server that does not respond retains its last address.
 */
#include "worker_leads.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "lab/env/resolve.h"

#define QUERY_EVERY_MS 200
#define ANSWER_MS 100

struct dns_answer {
    char address[RESOLVE_BYTES]; /* "" before the first response */
    int64_t since_ms;            /* wall time */
};

struct worker_leads {
    int ports[LAB_DNS_MAX];
    pthread_t thread;
    pthread_mutex_t mutex; /* over everything below */
    pthread_cond_t stopping;
    bool should_stop;
    struct dns_answer leads[LAB_DNS_MAX];
};

/* Call with the mutex held; it is released during the query. */
static void query_server(struct worker_leads *leads, int which)
{
    struct resolved found;
    struct dns_answer *dns_answer = &leads->leads[which];
    pthread_mutex_unlock(&leads->mutex);
    bool is_answer = resolve_host(leads->ports[which], LAB_NATS_HOST, ANSWER_MS, &found);
    pthread_mutex_lock(&leads->mutex);
    if (is_answer && strcmp(dns_answer->address, found.addresses) != 0) {
        text_copy(dns_answer->address, sizeof dns_answer->address, found.addresses);
        dns_answer->since_ms = clock_wall_ns() / NS_PER_MS;
    }
}

static void *run_leads(void *argument)
{
    struct worker_leads *leads = argument;
    LOCK_SCOPE(&leads->mutex);
    while (!leads->should_stop) {
        for (int i = 0; i < LAB_DNS_MAX && !leads->should_stop; i++) {
            query_server(leads, i);
        }
        struct timespec until = clock_after_ns(QUERY_EVERY_MS * NS_PER_MS);
        while (!leads->should_stop &&
               pthread_cond_timedwait(&leads->stopping, &leads->mutex, &until) == 0) {
        }
    }
    return NULL;
}

static void free_leads(struct worker_leads *leads)
{
    pthread_cond_destroy(&leads->stopping);
    pthread_mutex_destroy(&leads->mutex);
    free(leads);
}

struct worker_leads *worker_leads_open(const int ports[LAB_DNS_MAX])
{
    struct worker_leads *leads = calloc(1, sizeof *leads);
    if (leads == NULL) {
        return NULL;
    }
    memcpy(leads->ports, ports, sizeof leads->ports);
    pthread_mutex_init(&leads->mutex, NULL);
    (void)system_condition_init(&leads->stopping);
    if (pthread_create(&leads->thread, NULL, run_leads, leads) != 0) {
        free_leads(leads);
        return NULL;
    }
    return leads;
}

void worker_leads_put(struct worker_leads *leads, struct json_out *out)
{
    json_open(out, "leads", '[');
    for (int i = 0; leads != NULL && i < LAB_DNS_MAX; i++) {
        pthread_mutex_lock(&leads->mutex);
        struct dns_answer dns_answer = leads->leads[i];
        pthread_mutex_unlock(&leads->mutex);
        json_open(out, NULL, '{');
        json_text(out, "server", layout_dns_name((enum lab_dns)i));
        json_text(out, "address", dns_answer.address);
        json_int(out, "since_ms", dns_answer.since_ms);
        json_close(out, '}');
    }
    json_close(out, ']');
}

bool worker_leads_close(struct worker_leads *leads, int64_t limit_mono_ms)
{
    if (leads == NULL) {
        return true;
    }
    pthread_mutex_lock(&leads->mutex);
    leads->should_stop = true;
    pthread_cond_broadcast(&leads->stopping);
    pthread_mutex_unlock(&leads->mutex);
    if (!thread_join_until(leads->thread, limit_mono_ms * NS_PER_MS)) {
        pthread_detach(leads->thread);
        return false;
    }
    free_leads(leads);
    return true;
}
