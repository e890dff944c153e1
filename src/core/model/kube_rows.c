/*
 * kube_rows.c - find clusters, lists and objects in the model's Kubernetes tables.
 */
#include <string.h>

#include "farshore/base/text.h"
#include "model_impl.h"

const struct kube_cluster_row *kube_cluster_of(const struct model *model, size_t region)
{
    for (uint32_t i = 0; i < model->kube.cluster_count; i++) {
        if (model->kube.clusters[i].region == region) {
            return &model->kube.clusters[i];
        }
    }
    return NULL;
}

const struct kube_list_row *kube_list_of(const struct kube_cluster_row *cluster,
                                         enum kube_kind kind)
{
    for (uint32_t i = 0; cluster != NULL && i < cluster->list_count; i++) {
        if (cluster->lists[i].kind == kind) {
            return &cluster->lists[i];
        }
    }
    return NULL;
}

const struct evt_kube_replicas *kube_find_replicas(const struct model *model, const char *namespace,
                                                   const char *name)
{
    for (uint32_t i = 0; i < model->kube.replicas_count; i++) {
        const struct evt_kube_replicas *row = &model->kube.replicas[i];
        if (text_equal(row->name, name) && text_equal(row->namespace, namespace)) {
            return row;
        }
    }
    return NULL;
}

enum kube_store kube_store_of(enum kube_kind kind)
{
    static const enum kube_store stores[KUBE_KINDS] = {
        [KUBE_NODE] = KUBE_NODES,
        [KUBE_DEPLOYMENT] = KUBE_WORKLOADS,
        [KUBE_STATEFULSET] = KUBE_WORKLOADS,
        [KUBE_BACKUP] = KUBE_BACKUPS,
        [KUBE_BACKUP_LOCATION] = KUBE_LOCATIONS,
        [KUBE_APPLICATION] = KUBE_APPS,
        [KUBE_EXTERNAL_SECRET] = KUBE_SECRETS,
        [KUBE_GATEWAY] = KUBE_GATEWAYS,
        [KUBE_NACK_STREAM] = KUBE_MANAGED,
        [KUBE_DNS_ENDPOINT] = KUBE_MANAGED,
        [KUBE_SCHEDULE] = KUBE_SCHEDULES,
        [KUBE_RESTORE] = KUBE_RESTORES,
        [KUBE_SECRET_STORE] = KUBE_SECRET_STORES,
        [KUBE_CLUSTER_SECRET_STORE] = KUBE_SECRET_STORES,
        [KUBE_ROLLOUT] = KUBE_WORKLOADS,
        [KUBE_APPLICATION_SET] = KUBE_APPS,
        [KUBE_KUSTOMIZATION] = KUBE_APPS,
        [KUBE_HELM_RELEASE] = KUBE_APPS,
        [KUBE_HPA] = KUBE_MANAGED,
        [KUBE_SCALED_OBJECT] = KUBE_MANAGED,
        [KUBE_NACK_CONSUMER] = KUBE_MANAGED,
        [KUBE_NACK_KEY_VALUE] = KUBE_MANAGED,
        [KUBE_NACK_OBJECT_STORE] = KUBE_MANAGED,
        [KUBE_NACK_DEPLOYMENT] = KUBE_MANAGED,
        [KUBE_API_GATEWAY] = KUBE_GATEWAYS,
    };
    return kind < KUBE_KINDS ? stores[kind] : KUBE_STORES;
}

static int compare_texts(const char *a, const char *b)
{
    return strcmp(a != NULL ? a : "", b != NULL ? b : "");
}

int kube_compare(const struct kube_ref *a, const struct kube_ref *b)
{
    int order = compare_texts(a->namespace, b->namespace);
    order = order != 0 ? order : compare_texts(a->name, b->name);
    return order != 0 ? order : (int)a->kind - (int)b->kind;
}

const struct kube_ref *kube_object_at(const struct kube_cluster_row *cluster, enum kube_store store,
                                      size_t at)
{
    static const size_t row_bytes[KUBE_STORES] = {
        [KUBE_NODES] = sizeof(struct evt_kube_node),
        [KUBE_WORKLOADS] = sizeof(struct evt_kube_workload),
        [KUBE_BACKUPS] = sizeof(struct evt_kube_backup),
        [KUBE_LOCATIONS] = sizeof(struct evt_kube_location),
        [KUBE_APPS] = sizeof(struct evt_kube_app),
        [KUBE_SECRETS] = sizeof(struct evt_kube_secret),
        [KUBE_GATEWAYS] = sizeof(struct evt_kube_gateway),
        [KUBE_MANAGED] = sizeof(struct evt_kube_managed),
        [KUBE_SCHEDULES] = sizeof(struct evt_kube_schedule),
        [KUBE_RESTORES] = sizeof(struct evt_kube_restore),
        [KUBE_SECRET_STORES] = sizeof(struct evt_kube_secret_store),
    };
    if (cluster == NULL || store >= KUBE_STORES || at >= cluster->stores[store].count) {
        return NULL;
    }
    return (const void *)((const char *)cluster->stores[store].rows + at * row_bytes[store]);
}

const struct kube_ref *kube_search(const struct kube_cluster_row *cluster,
                                   const struct kube_ref *ref, uint32_t *at)
{
    enum kube_store store = kube_store_of(ref->kind);
    uint32_t low = 0;
    uint32_t high = cluster != NULL && store < KUBE_STORES ? cluster->stores[store].count : 0;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        const struct kube_ref *row = kube_object_at(cluster, store, middle);
        if (row != NULL && kube_compare(row, ref) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    *at = low;
    const struct kube_ref *found = kube_object_at(cluster, store, low);
    return found != NULL && kube_compare(found, ref) == 0 ? found : NULL;
}

bool kube_is_among(const char *name, const char *list)
{
    size_t name_length = strlen(name);
    while (*list != '\0') {
        size_t length = strcspn(list, " ");
        if (length == name_length && memcmp(list, name, length) == 0) {
            return true;
        }
        list += length + (list[length] == ' ' ? 1 : 0);
    }
    return false;
}

/* The pattern ends at a blank. It backtracks only to the last star, so no input is slow. */
static bool fits_pattern(const char *name, const char *pattern)
{
    const char *star = NULL, *resume = NULL;
    while (*name != '\0') {
        if (*pattern == '*') {
            star = ++pattern;
            resume = name;
        } else if (*pattern == *name && *pattern != ' ') {
            pattern++;
            name++;
        } else if (star != NULL) {
            pattern = star;
            name = ++resume;
        } else {
            return false;
        }
    }
    while (*pattern == '*') {
        pattern++;
    }
    return *pattern == '\0' || *pattern == ' ';
}

bool kube_fits_any(const char *name, const char *patterns)
{
    while (patterns != NULL && *patterns != '\0') {
        if (fits_pattern(name, patterns)) {
            return true;
        }
        patterns += strcspn(patterns, " ");
        patterns += *patterns == ' ' ? 1 : 0;
    }
    return false;
}

bool kube_next_word(const char **list, char out[KUBE_WORD_BYTES])
{
    if (*list == NULL || **list == '\0') {
        return false;
    }
    size_t length = strcspn(*list, " ");
    text_copy(out, length < KUBE_WORD_BYTES ? length + 1 : KUBE_WORD_BYTES, *list);
    *list += length + ((*list)[length] == ' ' ? 1 : 0);
    return true;
}

bool kube_is_duration(int64_t duration_ns)
{
    return duration_ns >= INTERVAL_MIN_NS && duration_ns <= INTERVAL_MAX_NS;
}

int64_t kube_fresh_ns(const struct model *model)
{
    return 2 * model->kube.config->interval_ns + model->kube.config->timeout_ns;
}

const char *kube_api_text(enum kube_api_state state)
{
    switch (state) {
    case KUBE_API_UNKNOWN:
        break;
    case KUBE_API_OK:
        return "API server is ready";
    case KUBE_API_NOT_READY:
        return "API server is not ready";
    case KUBE_API_UNAUTHORIZED:
        return "API server rejects the credentials";
    case KUBE_API_UNREACHABLE:
        return "API server does not respond";
    case KUBE_API_ERROR:
        return "API server cannot be queried";
    }
    return "API server has not responded yet";
}
