/*
 * kube_feed.c - checks one API server's health and API groups at each interval, and owns its pollers.
 *
 * See: kube_impl.h for the parts; tests/integration/kubernetes/feed.py
 */
#include "farshore/feeds/kube_feed.h"

#include <stdlib.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "kube_impl.h"

#define ARGO_GROUP "argoproj.io"
#define SMALL_REPLY_BYTES ((size_t)1 << 20)

bool kube_feed_reads(const struct kube_feed_options *options, enum kube_kind kind)
{
    return options->part == KUBE_FEED_ALL ||
           (kube_resource(kind)->scope == KUBE_SCOPE_ARGOCD) == (options->part == KUBE_FEED_ARGOCD);
}

void kube_feed_post(const struct kube_feed *feed, const struct event *event)
{
    feed->options.sink.put(feed->options.sink.context, event);
}

void kube_feed_set_timer(const struct kube_feed *feed, ev_timer *timer, int64_t wait_ns)
{
    ev_now_update(feed->options.loop);
    ev_timer_stop(feed->options.loop, timer);
    ev_timer_set(timer, (double)(wait_ns > 0 ? wait_ns : 0) / (double)NS_PER_S, 0.);
    ev_timer_start(feed->options.loop, timer);
}

/* Does nothing while the last request is under way. A failure to send is reported like any other. */
static void get(struct kube_feed *feed, const char *path, kube_async_done *done,
                struct kube_async_call **call)
{
    struct kube_request request = {.method = KUBE_GET,
                                   .path = path,
                                   .timeout_ns = feed->options.timeout_ns,
                                   .max_bytes = SMALL_REPLY_BYTES};
    if (*call == NULL && kube_async_get(feed->async, &request, done, feed, call, NULL) != ST_OK) {
        struct kube_response response = {
            .outcome = KUBE_NOT_SENT, .failure = KUBE_FAILURE_OTHER, .message = "out of memory"};
        strbuf_init(&response.body, alloc_heap());
        done(feed, &response);
    }
}

static void post_health(struct kube_feed *feed, const char *detail)
{
    struct event event = {
        .type = EVT_KUBE_API,
        .u.kube_api = {.region = feed->options.region,
                       .state = feed->api_state,
                       .version = feed->server_version[0] != '\0' ? feed->server_version : NULL,
                       .rtt_ns = feed->rtt_ns,
                       .detail = detail}};
    kube_feed_post(feed, &event);
}

static void on_health(void *context, const struct kube_response *response)
{
    struct kube_feed *feed = context;
    char detail[KUBE_MESSAGE_BYTES];
    feed->health_call = NULL;
    feed->api_state = kube_decode_health(response, detail);
    feed->rtt_ns = response->status != 0 ? response->elapsed_ns : -1;
    if (feed->api_state == KUBE_API_OK) {
        post_health(feed, feed->warning);
    } else {
        feed->server_version[0] = '\0'; /* it may return upgraded */
        post_health(feed, detail);
    }
}

static void on_version(void *context, const struct kube_response *response)
{
    struct kube_feed *feed = context;
    feed->version_call = NULL;
    if (response->outcome != KUBE_OK) {
        return;
    }
    (void)json_get_text(json_span_buf(&response->body), "gitVersion", feed->server_version,
                        sizeof(feed->server_version));
    /* If this round's health check is still under way, its event will carry the version. */
    if (feed->health_call == NULL && feed->api_state == KUBE_API_OK) {
        post_health(feed, feed->warning);
    }
}

static void end_discovery(struct kube_feed *feed)
{
    for (size_t kind = 0; kind < KUBE_KINDS; kind++) {
        kube_poller_set_served(&feed->pollers[kind], feed->served[kind]);
    }
}

/* Argo CD and Argo Rollouts share a group. Listing the one that is not installed may be forbidden, and
 * the 403 would hide the 404. */
static void on_argo_discovery(void *context, const struct kube_response *response)
{
    struct kube_feed *feed = context;
    feed->discovery_call = NULL;
    if (response->outcome == KUBE_OK) {
        kube_decode_resources(json_span_buf(&response->body), ARGO_GROUP, feed->served);
    }
    end_discovery(feed);
}

static void on_discovery(void *context, const struct kube_response *response)
{
    struct kube_feed *feed = context;
    feed->discovery_call = NULL;
    bool is_ok = response->outcome == KUBE_OK;
    if (!is_ok || !kube_decode_groups(json_span_buf(&response->body), feed->served)) {
        for (size_t kind = 0; kind < KUBE_KINDS; kind++) {
            kube_poller_fail_discovery(&feed->pollers[kind], response->status,
                                       is_ok ? "/apis did not return a list of API groups"
                                             : response->message);
        }
    } else if (feed->served[KUBE_APPLICATION] != 0) {
        get(feed, "/apis/" ARGO_GROUP "/v1alpha1", on_argo_discovery, &feed->discovery_call);
    } else {
        end_discovery(feed);
    }
}

static void on_interval(struct ev_loop *, ev_timer *timer, int)
{
    struct kube_feed *feed = timer->data;
    kube_feed_set_timer(feed, timer, feed->options.interval_ns);
    get(feed, "/readyz", on_health, &feed->health_call);
    get(feed, "/apis", on_discovery, &feed->discovery_call);
    if (feed->server_version[0] == '\0') {
        get(feed, "/version", on_version, &feed->version_call);
    }
}

DEFINE_AUTO(kube_feed_close, struct kube_feed *)

enum fs_status kube_feed_open(struct kube_feed **out, const struct kube_feed_options *options,
                              struct err *err)
{
    AUTO(kube_feed_close_at) struct kube_feed *feed = calloc(1, sizeof(*feed));
    if (feed == NULL) {
        return err_no_memory(err);
    }
    feed->options = *options;
    feed->warning = kube_warning(options->client);
    ev_init(&feed->timer, on_interval);
    ev_init(&feed->decode_timer, kube_collection_decode);
    feed->timer.data = feed->decode_timer.data = feed;
    TRY(kube_async_open(&feed->async, options->loop, options->client, err));
    for (enum kube_kind kind = 0; kind < KUBE_KINDS; kind++) {
        if (!kube_poller_open(&feed->pollers[kind], feed, kind)) {
            return err_no_memory(err);
        }
    }
    kube_feed_set_timer(feed, &feed->timer, 0);
    *out = TAKE(feed);
    return ST_OK;
}

void kube_feed_set_warning(struct kube_feed *feed, const char *warning)
{
    feed->warning = warning;
    if (feed->api_state == KUBE_API_OK) {
        post_health(feed, warning);
    }
}

void kube_feed_close(struct kube_feed *feed)
{
    if (feed == NULL) {
        return;
    }
    for (size_t kind = 0; kind < KUBE_KINDS; kind++) {
        kube_poller_close(&feed->pollers[kind]);
    }
    ev_timer_stop(feed->options.loop, &feed->timer);
    ev_timer_stop(feed->options.loop, &feed->decode_timer);
    kube_async_close(feed->async);
    free(feed);
}

void kube_feed_report_error(const struct kube_feed_options *options, const char *detail)
{
    const struct event_sink sink = options->sink;
    const char *region = options->region;
    struct event event = {
        .type = EVT_KUBE_API,
        .u.kube_api = {.region = region, .state = KUBE_API_ERROR, .rtt_ns = -1, .detail = detail}};
    sink.put(sink.context, &event);
    for (enum kube_kind kind = 0; kind < KUBE_KINDS; kind++) {
        event = (struct event){
            .type = EVT_KUBE_LIST,
            .u.kube_list = {
                .region = region, .kind = kind, .state = KUBE_LIST_FAILED, .detail = detail}};
        if (kube_feed_reads(options, kind)) {
            sink.put(sink.context, &event);
        }
    }
}
