/*
 * session_dns_api.c - publish the records as the DNS providers' APIs report them.
 *
 * Why:   if a provider's API and its name servers disagree, the record was changed by a third party
 *        or has not propagated.
 * Rules: the providers' keys are fetched for each request.
 * See:   farshore/feeds/dns_api.h schedules the reads; dns_records.h has the providers
 */
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "connect/dns_records.h"
#include "farshore/feeds/dns_api.h"
#include "feed.h"
#include "session_dns.h"

struct session_dns_api {
    struct dns_api *api;
    struct dns_records *records;
    struct dns_readings reported; /* owned by the reading thread until it ends */
    atomic_bool is_stopping;
};

static void publish_record(const struct plan_record *record, struct event_sink out)
{
    struct strbuf name;
    struct strbuf values;
    bool is_reported = record->why == NULL;
    strbuf_init(&name, alloc_heap());
    strbuf_init(&values, alloc_heap());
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
                         .is_weighted = is_reported && plan_record_is_weighted(record)}};
    if (!name.has_failed && !values.has_failed) {
        out.put(out.context, &event);
    }
    strbuf_destroy(&name);
    strbuf_destroy(&values);
}

static void read_all(void *context, struct event_sink out)
{
    struct session_dns_api *api = context;
    dns_records_read(api->records, INT64_MAX, &api->reported);
    for (size_t i = 0; i < api->reported.count && !atomic_load(&api->is_stopping); i++) {
        publish_record(&api->reported.rows[i], out);
    }
}

/* Only long-running modes poll the providers, except the wallboard, which has no keys. */
static bool polls_providers(const struct session_options *options)
{
    const char *mode = options->mode;
    return strcmp(mode, "live") == 0 || strcmp(mode, "lab") == 0 || options->is_observer;
}

static enum fs_status open_dns_api(const struct feed_env *env, void **out, struct err *err)
{
    if (env->config->dns.records.count == 0 || !polls_providers(env->options)) {
        return ST_OK;
    }
    struct session_dns_api *api = calloc(1, sizeof(*api));
    if (api == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    struct dns_api_options options = {
        .loop = env->loop, .bridge = env->bridge, .read = read_all, .context = api};
    enum fs_status status = dns_records_open(&api->records, env->config, &api->is_stopping, err);
    status = status == ST_OK ? dns_api_open(&api->api, &options, err) : status;
    if (status != ST_OK) {
        dns_records_close(api->records);
        free(api);
        return status;
    }
    *out = api;
    return ST_OK;
}

static enum fs_status join_dns_api(void *context, int wait_ms)
{
    struct session_dns_api *api = context;
    atomic_store(&api->is_stopping, true);
    return dns_api_close(api->api, wait_ms);
}

static void close_dns_api(void *context)
{
    struct session_dns_api *api = context;
    dns_readings_end(&api->reported);
    dns_records_close(api->records);
    free(api);
}

const struct session_feed feed_dns_api = {
    .open = open_dns_api,
    .join = join_dns_api,
    .close = close_dns_api,
};
