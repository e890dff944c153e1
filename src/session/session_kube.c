/*
 * session_kube.c - opens a Kubernetes feed for each configured cluster, with its read-only context.
 *
 * A kubeconfig may be on a disk that hangs, so a worker reads it. One that cannot be used is reported
 * and read again at each interval.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/config/config_kube.h"
#include "farshore/connect/kube_connect.h"
#include "farshore/core/views/view_kube.h"
#include "farshore/feeds/kube_feed.h"
#include "farshore/net/worker.h"
#include "farshore/session/feed.h"

#define COMPARE_NS (2 * NS_PER_S) /* short, because the feed starts after it */

struct session_cluster {
    const struct feed_env *env;
    struct session_kube *all;
    const char *region;
    char warning[KUBE_MESSAGE_BYTES]; /* lent to the feed */
    struct worker *worker;
    struct kube_client *client; /* the worker owns this and `err` until it ends */
    struct err err;
    struct kube_feed *feed;
    int64_t retry_mono_ns;
};

struct session_kube {
    size_t count;
    char nack_namespace[CONFIG_NAMESPACE_BYTES];
    struct session_cluster clusters[]; /* the regions', then Argo CD's own */
};

static void post(const struct feed_env *env, const struct event *event)
{
    env->sink.put(env->sink.context, event);
}

/* Returns NULL for an empty list. */
static const char *join_words(struct strbuf *out, const struct config_list *list)
{
    const char *const *words = list->rows;
    for (size_t i = 0; i < list->count; i++) {
        strbuf_put(out, i > 0 ? " " : "");
        strbuf_put(out, words[i]);
    }
    return list->count > 0 ? out->text : NULL;
}

static const char *join_destinations(struct strbuf *out, const struct config_list *list)
{
    const struct config_argocd_destination *rows = list->rows;
    for (size_t i = 0; i < list->count; i++) {
        strbuf_printf(out, "%s%s=%s", i > 0 ? " " : "", rows[i].region, rows[i].cluster);
    }
    return list->count > 0 ? out->text : NULL;
}

static void post_settings(const struct feed_env *env)
{
    const struct config_kubernetes *config = &env->config->kubernetes;
    TEXT_BUF(destinations);
    TEXT_BUF(namespaces);
    TEXT_BUF(applications);
    struct event event = {
        .type = EVT_KUBE_CONFIG,
        .u.kube_config = {.interval_ns = config->interval_ns,
                          .timeout_ns = config->timeout_ns,
                          .namespaces = join_words(&namespaces, &config->namespaces),
                          .velero_namespace = config->velero.namespace,
                          .velero_schedule = config->velero.schedule,
                          .velero_objective_ns = config->velero.objective_ns,
                          .argocd_namespace = config->argocd.namespace,
                          .argocd_applications =
                              join_words(&applications, &config->argocd.applications)}};
    event.u.kube_config.failover_restores = config_kube_has_step(env->config, "restore");
    event.u.kube_config.failover_scales = config_kube_has_step(env->config, "scale");
    event.u.kube_config.failover_freezes = config_kube_has_step(env->config, "freeze");
    event.u.kube_config.has_hub = config->argocd.hub.context != NULL;
    event.u.kube_config.argocd_destinations =
        join_destinations(&destinations, &config->argocd.destinations);
    event.u.kube_config.nack = config->nack;
    post(env, &event);
}

static void post_configuration(const struct feed_env *env)
{
    const struct config_kubernetes *config = &env->config->kubernetes;
    const struct config_kube_cluster *clusters = config->clusters.rows;
    const struct config_kube_replicas *replicas = config->replicas.rows;
    post_settings(env);
    for (size_t i = 0; i < config->clusters.count; i++) {
        post(env, &(struct event){.type = EVT_KUBE_CLUSTER,
                                  .u.kube_cluster = {.region = clusters[i].region,
                                                     .context = clusters[i].context}});
    }
    for (size_t i = 0; i < config->replicas.count; i++) {
        char namespace[64];
        text_copy(namespace, sizeof(namespace), replicas[i].workload);
        namespace[strcspn(namespace, "/")] = '\0';
        post(env, &(struct event){.type = EVT_KUBE_REPLICAS,
                                  .u.kube_replicas = {.namespace = namespace,
                                                      .name = strchr(replicas[i].workload, '/') + 1,
                                                      .count = replicas[i].count}});
    }
}

/* The model has clusters only for regions. So the first one gets the objects of Argo CD's own cluster, and
 * each one gets its lists. */
static void post_from_hub(void *context, const struct event *from)
{
    const struct session_cluster *hub = context;
    struct event event = *from;
    if (event.type == EVT_KUBE_LIST) {
        for (const struct session_cluster *each = hub->all->clusters; each < hub; each++) {
            event.u.kube_list.region = each->region;
            post(hub->env, &event);
        }
    } else if (event.type != EVT_KUBE_API) {
        event.u.kube_gone.ref.region = hub->all->clusters[0].region;
        post(hub->env, &event);
    }
}

static bool is_hub(const struct session_cluster *cluster)
{
    return (size_t)(cluster - cluster->all->clusters) ==
           cluster->env->config->kubernetes.clusters.count;
}

static struct kube_feed_options options_of(struct session_cluster *cluster)
{
    const struct config_kubernetes *config = &cluster->env->config->kubernetes;
    return (struct kube_feed_options){
        .loop = cluster->env->loop,
        .sink = is_hub(cluster) ? (struct event_sink){.put = post_from_hub, .context = cluster}
                                : cluster->env->sink,
        .client = cluster->client,
        .region = cluster->region,
        .namespaces = config->namespaces.rows,
        .namespace_count = config->namespaces.count,
        .velero_namespace = config->velero.namespace,
        .argocd_namespace = config->argocd.namespace,
        .nack_namespace = config->nack != NULL ? cluster->all->nack_namespace : NULL,
        .part = is_hub(cluster)                      ? KUBE_FEED_ARGOCD
                : config->argocd.hub.context != NULL ? KUBE_FEED_WITHOUT_ARGOCD
                                                     : KUBE_FEED_ALL,
        .interval_ns = config->interval_ns,
        .timeout_ns = config->timeout_ns};
}

static void report_failure(struct session_cluster *cluster)
{
    char detail[ERR_TEXT_BYTES];
    (void)text_clean(detail, sizeof(detail), cluster->err.text, strlen(cluster->err.text));
    kube_close(cluster->client);
    cluster->client = NULL;
    cluster->retry_mono_ns = clock_mono_ns() + cluster->env->config->kubernetes.interval_ns;
    const struct kube_feed_options options = options_of(cluster);
    kube_feed_report_error(&options, detail);
}

/*
 * On the worker's thread. Contexts with different names can name one cluster, which would then look like
 * its own perfect standby.
 */
static void read_kubeconfig(void *context)
{
    struct session_cluster *cluster = context;
    const struct config *config = cluster->env->config;
    const char *other = NULL;
    if (kube_connect(&cluster->client, config, cluster->region, KUBE_IDENTITY_VIEW,
                     &cluster->err) != ST_OK) {
        cluster->client = NULL;
        return;
    }
    enum fs_status status = is_hub(cluster)
                                ? ST_OK
                                : kube_check_distinct(config, cluster->region, cluster->client,
                                                      clock_mono_ns() + COMPARE_NS, &other, NULL);
    cluster->warning[0] = '\0';
    if (status == ST_REFUSED) {
        (void)snprintf(cluster->warning, sizeof(cluster->warning), KUBE_SAME_SERVER "%.64s: %.256s",
                       other, kube_server(cluster->client));
    } else if (status != ST_OK) {
        (void)snprintf(cluster->warning, sizeof(cluster->warning),
                       "region %.64s has the same URL, and no UID was read at the start to show "
                       "that it is another cluster",
                       other);
    }
}

static void start_feed(void *context)
{
    struct session_cluster *cluster = context;
    worker_join(cluster->worker);
    cluster->worker = NULL;
    const struct kube_feed_options options = options_of(cluster);
    if (cluster->client == NULL ||
        kube_feed_open(&cluster->feed, &options, &cluster->err) != ST_OK) {
        report_failure(cluster);
    } else if (!is_hub(cluster)) {
        post(cluster->env,
             &(struct event){.type = EVT_KUBE_CLUSTER,
                             .u.kube_cluster = {.region = cluster->region,
                                                .context = kube_context(cluster->client),
                                                .server = kube_server(cluster->client)}});
        if (cluster->warning[0] != '\0') {
            kube_feed_set_warning(cluster->feed, cluster->warning);
        }
    }
}

static void tick_kube(void *state, const struct feed_env *env)
{
    struct session_kube *kube = state;
    for (size_t i = 0; i < kube->count; i++) {
        struct session_cluster *cluster = &kube->clusters[i];
        if (cluster->feed != NULL || cluster->worker != NULL ||
            clock_mono_ns() < cluster->retry_mono_ns) {
            continue;
        }
        struct worker_job job = {.run = read_kubeconfig, .done = start_feed, .context = cluster};
        err_reset(&cluster->err);
        if (worker_start(&cluster->worker, env->loop_queue, &job, &cluster->err) != ST_OK) {
            cluster->worker = NULL;
            report_failure(cluster);
        }
    }
}

static enum fs_status open_kube(const struct feed_env *env, void **out, struct err *err)
{
    if (!config_kube_is_used(env->config)) {
        return ST_OK;
    }
    size_t most = env->config->kubernetes.clusters.count + 1;
    const struct config_kube_cluster *row = NULL;
    struct session_kube *kube = calloc(1, sizeof(*kube) + most * sizeof(kube->clusters[0]));
    if (kube == NULL) {
        return err_no_memory(err);
    }
    config_kube_nack_namespace(env->config, kube->nack_namespace);
    for (; (row = config_kube_cluster_at(env->config, kube->count)) != NULL; kube->count++) {
        kube->clusters[kube->count] =
            (struct session_cluster){.env = env, .all = kube, .region = row->region};
    }
    post_configuration(env);
    tick_kube(kube, env);
    *out = kube;
    return ST_OK;
}

static void stop_kube(void *state)
{
    struct session_kube *kube = state;
    for (size_t i = 0; i < kube->count; i++) {
        kube_feed_close(kube->clusters[i].feed);
    }
}

static enum fs_status join_kube(void *state, int wait_ms)
{
    struct session_kube *kube = state;
    enum fs_status status = ST_OK;
    for (size_t i = 0; i < kube->count; i++) {
        if (worker_leave(kube->clusters[i].worker, wait_ms) != ST_OK) {
            status = ST_TIMEOUT;
        }
    }
    return status;
}

static void close_kube(void *state)
{
    AUTO_FREE struct session_kube *kube = state;
    for (size_t i = 0; i < kube->count; i++) {
        kube_close(kube->clusters[i].client);
    }
}

const struct session_feed feed_kube = {
    .open = open_kube,
    .tick = tick_kube,
    .stop = stop_kube,
    .join = join_kube,
    .close = close_kube,
};
