/*
 * kube_poller.c - polls one kind of object in all its namespaces, in rounds.
 *
 * A round lists each collection and ends with one EVT_KUBE_LIST. A large collection is not listed again:
 * a watch covers the time until the next round, and returns only what changed. Whenever a watch fails,
 * the round lists that collection instead, so a watch is never more than an optimisation.
 *
 * A watch is served from the API server's cache, and looks the same whether nothing changes or etcd is
 * frozen. So a round that relies on watches also lists one object, which the server cannot do without etcd.
 */
#include <stdlib.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "kube_impl.h"

#define PARALLEL_LISTS 4
#define MOST_WATCHES 32 /* each needs a connection; further collections are listed */
#define WATCH_FROM_BYTES ((size_t)32768)
#define LONGEST_WATCH_S 30 /* load balancers often close a connection after 60 idle seconds */
#define RELIST_NS (10 * NS_PER_MINUTE)
#define LONGEST_BACKOFF_NS NS_PER_MINUTE

static void begin_listing(struct kube_poller *poller);

static void post_list(struct kube_poller *poller, int64_t age_ns)
{
    struct event event = {.type = EVT_KUBE_LIST,
                          .u.kube_list = {.region = poller->feed->options.region,
                                          .kind = poller->kind,
                                          .state = poller->state,
                                          .age_ns = age_ns}};
    for (size_t i = 0; i < poller->count; i++) {
        event.u.kube_list.skipped += poller->collections[i].skipped;
    }
    if (poller->state == KUBE_LIST_FORBIDDEN || poller->state == KUBE_LIST_FAILED) {
        event.u.kube_list.detail = poller->detail;
    }
    if (kube_feed_reads(&poller->feed->options, poller->kind)) {
        kube_feed_post(poller->feed, &event);
    }
}

/* ---- between rounds: watches ---- */

static int64_t watch_seconds(const struct kube_poller *poller)
{
    int64_t seconds = poller->feed->options.interval_ns / NS_PER_S;
    return seconds < 1 ? 1 : seconds > LONGEST_WATCH_S ? LONGEST_WATCH_S : seconds;
}

static bool is_worth_watching(const struct kube_collection *collection, int64_t now_ns)
{
    return collection->version[0] != '\0' && collection->listed_bytes >= WATCH_FROM_BYTES &&
           now_ns - collection->listed_mono_ns < RELIST_NS &&
           now_ns >= collection->no_watch_until_mono_ns;
}

static void wait_for_round(struct kube_poller *poller)
{
    poller->phase = KUBE_PHASE_WAITING;
    kube_feed_set_timer(poller->feed, &poller->timer, poller->due_mono_ns - clock_mono_ns());
}

static void begin_watching(struct kube_poller *poller)
{
    int64_t now_ns = clock_mono_ns();
    poller->phase = KUBE_PHASE_WATCHING;
    for (size_t i = 0; i < poller->count && poller->running < MOST_WATCHES; i++) {
        struct kube_collection *collection = &poller->collections[i];
        if (is_worth_watching(collection, now_ns)) {
            collection->watch_s = watch_seconds(poller);
            poller->running++;
            kube_collection_start(collection, KUBE_TASK_WATCH);
        }
    }
    if (poller->running == 0) {
        wait_for_round(poller);
    }
}

static void end_watch(struct kube_collection *collection, const struct kube_result *result)
{
    struct kube_poller *poller = collection->poller;
    collection->is_watched = result->is_ok;
    if (result->status == 403) {
        collection->no_watch_until_mono_ns = clock_mono_ns() + RELIST_NS;
    }
    if (poller->running == 0) {
        wait_for_round(poller);
    }
}

/* ---- rounds ---- */

static void cancel_tasks(struct kube_poller *poller)
{
    for (size_t i = 0; i < poller->count; i++) {
        kube_collection_cancel(&poller->collections[i]);
        poller->collections[i].is_watched = false;
    }
    poller->running = 0;
}

static void end_round(struct kube_poller *poller)
{
    int64_t now_ns = clock_mono_ns();
    cancel_tasks(poller);
    for (size_t i = 0; poller->state == KUBE_LIST_NOT_INSTALLED && i < poller->count; i++) {
        kube_collection_reset(&poller->collections[i]);
    }
    post_list(poller, poller->state == KUBE_LIST_OK ? now_ns - poller->begun_mono_ns : 0);
    poller->missing = 0;
    if (poller->state == KUBE_LIST_NOT_INSTALLED || poller->count == 0) {
        poller->phase = KUBE_PHASE_IDLE;
    } else if (poller->state == KUBE_LIST_FAILED) {
        wait_for_round(poller);
    } else {
        /* The watches are timed to end when the next round is due. */
        poller->phase = KUBE_PHASE_BEFORE_WATCH;
        kube_feed_set_timer(poller->feed, &poller->timer,
                            poller->due_mono_ns - watch_seconds(poller) * NS_PER_S - now_ns);
    }
}

static void continue_listing(struct kube_poller *poller)
{
    while (poller->running < PARALLEL_LISTS && poller->next < poller->count) {
        struct kube_collection *collection = &poller->collections[poller->next++];
        if (!collection->is_watched || !poller->is_confirming) {
            poller->is_confirming = poller->is_confirming || collection->is_watched;
            poller->running++;
            kube_collection_start(collection,
                                  collection->is_watched ? KUBE_TASK_CONFIRM : KUBE_TASK_LIST);
        }
    }
    if (poller->running == 0) {
        end_round(poller);
    }
}

static void note_failure(struct kube_collection *collection, const struct kube_result *result)
{
    struct kube_poller *poller = collection->poller;
    enum kube_list_state state = result->status == 403 ? KUBE_LIST_FORBIDDEN : KUBE_LIST_FAILED;
    if (poller->state == KUBE_LIST_OK || state == KUBE_LIST_FAILED) {
        poller->state = state;
        text_copy(poller->detail, sizeof(poller->detail), result->detail);
    }
    int64_t backoff_ns =
        result->retry_after_ns < LONGEST_BACKOFF_NS ? result->retry_after_ns : LONGEST_BACKOFF_NS;
    if (poller->due_mono_ns < clock_mono_ns() + backoff_ns) {
        poller->due_mono_ns = clock_mono_ns() + backoff_ns;
    }
}

static void end_list(struct kube_collection *collection, const struct kube_result *result)
{
    struct kube_poller *poller = collection->poller;
    if (result->status == 404 && kube_resource(poller->kind)->is_custom) {
        /* The group is served, but this resource is not, at least at this version. */
        poller->missing |= 1U << poller->api_version;
        cancel_tasks(poller);
        begin_listing(poller);
        return;
    }
    if (!result->is_ok) {
        note_failure(collection, result);
    }
    /* A 403 concerns one namespace. After any other failure, more requests would only add load. */
    if (poller->state == KUBE_LIST_FAILED) {
        end_round(poller);
    } else {
        continue_listing(poller);
    }
}

static void begin_listing(struct kube_poller *poller)
{
    unsigned usable = poller->served & ~poller->missing;
    poller->phase = KUBE_PHASE_LISTING;
    poller->begun_mono_ns = clock_mono_ns();
    poller->due_mono_ns = poller->begun_mono_ns + poller->feed->options.interval_ns;
    poller->next = 0;
    poller->is_confirming = false;
    poller->state = usable != 0 ? KUBE_LIST_OK : KUBE_LIST_NOT_INSTALLED;
    if (usable == 0) {
        end_round(poller);
        return;
    }
    poller->api_version = __builtin_ctz(usable);
    continue_listing(poller);
}

void kube_poller_task_done(struct kube_collection *collection, enum kube_task task,
                           const struct kube_result *result)
{
    collection->poller->running--;
    if (task == KUBE_TASK_WATCH) {
        end_watch(collection, result);
    } else {
        end_list(collection, result);
    }
}

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
    struct kube_poller *poller = timer->data;
    if (poller->phase == KUBE_PHASE_BEFORE_WATCH) {
        begin_watching(poller);
    } else {
        begin_listing(poller);
    }
}

/* ---- discovery, which also reports the kinds that have nothing to request ---- */

void kube_poller_set_served(struct kube_poller *poller, unsigned served)
{
    if (kube_resource(poller->kind)->is_custom) {
        /* A server that is starting may not list its CRDs yet. */
        bool is_complete = poller->feed->api_state == KUBE_API_OK;
        poller->served = served | (is_complete ? 0 : poller->served);
    }
    if (poller->phase == KUBE_PHASE_IDLE) {
        begin_listing(poller);
    }
}

void kube_poller_fail_discovery(struct kube_poller *poller, int status, const char *detail)
{
    if (poller->phase == KUBE_PHASE_IDLE) {
        poller->state = status == 403 ? KUBE_LIST_FORBIDDEN : KUBE_LIST_FAILED;
        text_copy(poller->detail, sizeof(poller->detail), detail);
        post_list(poller, 0);
    }
}

bool kube_poller_open(struct kube_poller *poller, struct kube_feed *feed, enum kube_kind kind)
{
    static const char *const whole_cluster = NULL;
    const struct kube_resource *resource = kube_resource(kind);
    const char *const *namespaces = &whole_cluster;
    size_t count = 1;
    switch (resource->scope) {
    case KUBE_SCOPE_NAMED_NAMESPACES:
        namespaces = feed->options.namespaces;
        count = feed->options.namespace_count;
        break;
    case KUBE_SCOPE_VELERO:
        namespaces = &feed->options.velero_namespace;
        break;
    case KUBE_SCOPE_ARGOCD:
        namespaces = &feed->options.argocd_namespace;
        break;
    case KUBE_SCOPE_NACK:
        namespaces = &feed->options.nack_namespace;
        count = feed->options.nack_namespace != NULL ? 1 : 0;
        break;
    case KUBE_SCOPE_CLUSTER:
    case KUBE_SCOPE_ALL_NAMESPACES:
        break;
    }
    count = kube_feed_reads(&feed->options, kind) ? count : 0;
    *poller = (struct kube_poller){.feed = feed, .kind = kind, .served = !resource->is_custom};
    ev_init(&poller->timer, on_timer);
    poller->timer.data = poller;
    poller->collections = calloc(count + 1, sizeof(*poller->collections));
    if (poller->collections == NULL) {
        return false;
    }
    for (; poller->count < count; poller->count++) {
        kube_collection_init(&poller->collections[poller->count], poller,
                             namespaces[poller->count]);
    }
    if (poller->served != 0 && count > 0) {
        wait_for_round(poller);
    }
    return true;
}

void kube_poller_close(struct kube_poller *poller)
{
    if (poller->feed == NULL) {
        return;
    }
    ev_timer_stop(poller->feed->options.loop, &poller->timer);
    for (size_t i = 0; i < poller->count; i++) {
        kube_collection_reset(&poller->collections[i]);
    }
    free(poller->collections);
}
