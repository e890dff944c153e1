/*
 * kube_impl.h - the parts of the Kubernetes feed.
 *
 *   feed        one cluster: health, version and API discovery        kube_feed.c
 *   poller      one kind: its rounds, and their EVT_KUBE_LIST         kube_poller.c
 *   collection  one kind in one namespace: requests, object events    kube_collection.c
 */
#ifndef FARSHORE_FEEDS_KUBE_IMPL_H
#define FARSHORE_FEEDS_KUBE_IMPL_H

#include <ev.h>

#include "farshore/feeds/kube_feed.h"
#include "farshore/net/kube_async.h"
#include "kube_known.h"
#include "kube_reply.h"

enum kube_task {
    KUBE_TASK_NONE,
    KUBE_TASK_LIST,
    KUBE_TASK_WATCH,
    KUBE_TASK_CONFIRM, /* a list of one object, which proves that etcd responds */
};

/* How a task ended. */
struct kube_result {
    bool is_ok;
    int status;             /* HTTP; 0 without a response */
    int64_t retry_after_ns; /* 0 none */
    const char *detail;     /* NULL if it is OK */
};

/* A reply that is waiting to be decoded, or is partly decoded. */
struct kube_pending;

struct kube_collection {
    struct kube_poller *poller;
    const char *namespace; /* NULL: the whole cluster */
    struct kube_known known;
    int64_t skipped; /* objects that were not reported */

    enum kube_task task;
    struct kube_async_call *call;
    struct kube_pending *pending;
    ev_timer send_timer;
    struct strbuf next_page; /* the `continue` token of the list under way */
    int page_size, pages, retries;
    size_t listed_bytes;
    int64_t watch_s;

    /* `known` is complete up to this resourceVersion; "" if the collection must be listed. */
    char version[KUBE_VERSION_BYTES];
    int64_t listed_mono_ns;
    int64_t no_watch_until_mono_ns;
    bool is_watched; /* in this round, and so far without a failure */
};

enum kube_phase {
    KUBE_PHASE_IDLE, /* nothing to request: the kind is not installed, or no namespace is named */
    KUBE_PHASE_BEFORE_WATCH,
    KUBE_PHASE_WATCHING,
    KUBE_PHASE_WAITING, /* for the next round */
    KUBE_PHASE_LISTING,
};

struct kube_poller {
    struct kube_feed *feed;
    enum kube_kind kind;
    struct kube_collection *collections;
    size_t count;
    ev_timer timer;
    enum kube_phase phase;
    unsigned served;  /* bit N: discovery lists the group at the resource's versions[N] */
    unsigned missing; /* bit N: that version returned 404 in this round */
    int api_version;  /* the index of the version in use */
    size_t next;      /* the collection to list next */
    size_t running;
    bool is_confirming;
    int64_t due_mono_ns; /* of the next round */
    int64_t begun_mono_ns;
    enum kube_list_state state; /* of this round, so far */
    char detail[KUBE_MESSAGE_BYTES];
};

struct kube_feed {
    struct kube_feed_options options;
    struct kube_async *async;
    ev_timer timer;
    struct kube_async_call *health_call, *version_call, *discovery_call;
    unsigned served[KUBE_KINDS]; /* of the discovery under way */
    enum kube_api_state api_state;
    const char *warning; /* the detail of a successful health check; NULL none */
    char server_version[KUBE_VERSION_BYTES]; /* "" until it is read, and after a failure */
    int64_t rtt_ns;                          /* of the last health check */
    struct kube_poller pollers[KUBE_KINDS];
    ev_timer decode_timer;
    struct kube_pending *decode_queue;
};

bool kube_feed_reads(const struct kube_feed_options *options, enum kube_kind kind);
void kube_feed_post(const struct kube_feed *feed, const struct event *event);

/* (Re)start a timer that fires once; a wait below zero is zero. */
void kube_feed_set_timer(const struct kube_feed *feed, ev_timer *timer, int64_t wait_ns);

/* Returns false without memory. A built-in kind starts at once, and a custom kind after discovery. */
bool kube_poller_open(struct kube_poller *poller, struct kube_feed *feed, enum kube_kind kind);
void kube_poller_close(struct kube_poller *poller);

/* Pass the outcome of each discovery. */
void kube_poller_set_served(struct kube_poller *poller, unsigned served);
void kube_poller_fail_discovery(struct kube_poller *poller, int status, const char *detail);

/* A collection's task has ended. Never called from within kube_collection_start(). */
void kube_poller_task_done(struct kube_collection *collection, enum kube_task task,
                           const struct kube_result *result);

void kube_collection_init(struct kube_collection *collection, struct kube_poller *poller,
                          const char *namespace);
void kube_collection_start(struct kube_collection *collection, enum kube_task task);

/* End its task, if it has one, without kube_poller_task_done(). */
void kube_collection_cancel(struct kube_collection *collection);

/* Cancel, forget all objects without an event, and free the memory. It may be used again. */
void kube_collection_reset(struct kube_collection *collection);

/* The callback of the feed's decode_timer. */
void kube_collection_decode(struct ev_loop *loop, ev_timer *timer, int events);

#endif
