/*
 * session_dns_api.c - publish the records as the DNS providers' APIs report them.
 *
 * Why:   if a provider's API and its name servers disagree, the record was changed by a third party
 *        or has not propagated.
 *        The API also shows why one record of a failover pair answers, and not the other.
 * Rules: the providers' keys are fetched for each request.
 * See:   farshore/feeds/dns_api.h schedules the reads; dns_records.h has the providers
 */
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/config/config.h"
#include "farshore/connect/dns_records.h"
#include "farshore/core/views/view_dns.h"
#include "farshore/core/views/view_run.h"
#include "farshore/feeds/dns_api.h"
#include "farshore/providers/provider.h"
#include "farshore/session/feed.h"
#include "session_dns.h"

struct session_dns_api {
    struct dns_api *api;
    struct dns_records *records;
    struct dns_readings reported; /* owned by the reading thread until it ends */
    atomic_bool is_stopping;
    atomic_bool has_records;        /* a provider has returned a record */
    bool has_no_writes, was_acting; /* at the last tick */
    bool has_read;                  /* owned by the reading thread */
};

static void publish_record(const struct plan_record *record, struct event_sink out)
{
    struct dns_pair_texts texts;
    bool is_reported = record->why == NULL;
    TEXT_BUF(name);
    TEXT_BUF(values);
    session_dns_put_name(&name, record->name);
    for (size_t i = 0; is_reported && i < record->value_count; i++) {
        strbuf_put(&values, i > 0 ? " " : "");
        strbuf_put(&values, record->values[i]);
    }
    struct event event = {
        .type = EVT_DNS_ANSWER,
        .u.dns_answer = {.name = name.text,
                         .kind = record->type,
                         .role = DNS_ROLE_PROVIDER,
                         .server = record->provider,
                         .outcome = !is_reported              ? DNS_ANSWER_ERROR
                                    : record->value_count > 0 ? DNS_ANSWER_OK
                                                              : DNS_ANSWER_NODATA,
                         .values = is_reported ? values.text : NULL,
                         .ttl_s = is_reported ? record->ttl_s : -1,
                         .rtt_ns = -1,
                         .detail = record->why,
                         .is_proxied = is_reported && record->is_proxied,
                         .is_private = is_reported && record->is_private,
                         .is_weighted = is_reported && plan_record_is_weighted(record),
                         .pair = dns_read_pair(record, &texts)}};
    if (!name.has_failed && !values.has_failed) {
        out.put(out.context, &event);
    }
}

static void publish_all(struct session_dns_api *api, struct event_sink out)
{
    for (size_t i = 0; i < api->reported.count && !atomic_load(&api->is_stopping); i++) {
        publish_record(&api->reported.rows[i], out);
        if (api->reported.rows[i].why == NULL) {
            atomic_store(&api->has_records, true);
        }
    }
}

static void read_all(void *context, struct event_sink out)
{
    struct session_dns_api *api = context;
    dns_records_read(api->records, INT64_MAX, &api->reported);
    if (!api->has_read) { /* health checks take seconds, and `status` may end before them */
        api->has_read = true;
        publish_all(api, out);
    }
    dns_records_query_pairs(api->records, &api->reported);
    publish_all(api, out);
}

static bool has_own_failover(const struct config *config)
{
    const struct config_provider *providers = config->dns.providers.rows;
    for (size_t i = 0; i < config->dns.providers.count; i++) {
        if (provider_traits_at(providers[i].type)->has_own_failover) {
            return true;
        }
    }
    return false;
}

/*
 * Long-running modes poll the providers, except the wallboard, which has no keys. `status` does so
 * if a provider fails over by itself, because only its API shows whether a flip would help.
 */
static bool polls_providers(const struct feed_env *env)
{
    const char *mode = env->options->mode;
    return strcmp(mode, "live") == 0 || strcmp(mode, "lab") == 0 || env->options->is_observer ||
           (strcmp(mode, "status") == 0 && has_own_failover(env->config));
}

static enum fs_status open_dns_api(const struct feed_env *env, void **out, struct err *err)
{
    if (env->config->dns.records.count == 0 || !polls_providers(env)) {
        return ST_OK;
    }
    struct session_dns_api *api = calloc(1, sizeof(*api));
    if (api == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    struct dns_api_options options = {
        .loop = env->loop, .loop_queue = env->loop_queue, .read = read_all, .context = api};
    enum fs_status status = dns_records_open(&api->records, env->config, &api->is_stopping, err);
    if (status == ST_OK) {
        status = dns_api_open(&api->api, &options, err);
    }
    if (status != ST_OK) {
        dns_records_close(api->records);
        free(api);
        return status;
    }
    *out = api;
    return ST_OK;
}

static bool hurry_dns_api(void *context, const struct agreement *, enum agreement_use use)
{
    const struct session_dns_api *api = context;
    return use != AGREE_FOR_STATUS || dns_api_has_polled(api->api);
}

/* Route 53's rate limits allow about one health check in the time that `status` usually takes. */
static bool needs_time(const void *context)
{
    const struct session_dns_api *api = context;
    return atomic_load(&api->has_records) && !dns_api_has_polled(api->api);
}

/* The last reading is outdated when the alarm begins or ends, and when a run ends. */
static void tick_dns_api(void *context, const struct feed_env *env)
{
    struct session_dns_api *api = context;
    struct dns_alarm_view alarm;
    struct acting_view acting;
    view_dns_alarm(env->model, &alarm);
    view_acting(env->model, &acting);
    bool has_no_writes = alarm.is_raised == TRI_YES;
    bool is_outdated = has_no_writes != api->has_no_writes || api->was_acting;
    if (is_outdated && !acting.is_acting && dns_api_has_polled(api->api)) {
        dns_api_poll_soon(api->api);
    }
    api->has_no_writes = has_no_writes;
    api->was_acting = acting.is_acting;
}

static enum fs_status join_dns_api(void *context, int wait_ms)
{
    struct session_dns_api *api = context;
    atomic_store(&api->is_stopping, true);
    return dns_api_close(api->api, wait_ms);
}

static void close_dns_api(void *context)
{
    AUTO_FREE struct session_dns_api *api = context;
    dns_readings_end(&api->reported);
    dns_records_close(api->records);
}

const struct session_feed feed_dns_api = {
    .open = open_dns_api,
    .hurry = hurry_dns_api,
    .needs_time = needs_time,
    .tick = tick_dns_api,
    .join = join_dns_api,
    .close = close_dns_api,
};
