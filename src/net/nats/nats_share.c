/*
 * nats_share.c - one connection that carries the links of several clients.
 *
 * Why:   three feeds use the same login in each region, and each connection costs a thread, buffers and pings.
 * How:   the connection's callbacks go to the members under a read lock; joining and leaving take the write lock.
 * Rules: locks: registry_mutex before a share's lock.
 * See:   nats_share.h; tests/unit/net/nats/test_nats_share.c
 */
#include "nats_share.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "farshore/base/text.h"
#include "farshore/base/thread.h"

#define MEMBERS 8        /* that may ever join one connection; the next one opens another */
#define GATHERING_MOST 8 /* connections; with more, each has too few probes to be worth a thread */
#define FIRST_LETTER 'a'
#define CONNECTION_NAME "farshore feeds"
#define INBOX_MSGS 8192
#define INBOX_BYTES (64 << 20) /* the state of ten thousand origins */

struct nats_share {
    LIST_ENTRY(nats_share) list;
    const void *key;
    char region[NATS_TEXT_BYTES];
    char inbox[NATS_INBOX_BYTES];
    struct nats_conn *conn;
    size_t joined, running, present; /* members: ever, not stopped, not left */

    pthread_rwlock_t lock;                     /* guards the rest */
    struct nats_conn_handler members[MEMBERS]; /* context NULL: none */
    /* The latest report. The read lock is enough to set it: the connection makes one at a time. */
    bool has_report;
    struct nats_conn_report report;
    char url[NATS_TEXT_BYTES], server_id[NATS_TEXT_BYTES], reason[NATS_TEXT_BYTES];
};

static pthread_mutex_t registry_mutex = PTHREAD_MUTEX_INITIALIZER;
static LIST_HEAD(share_list, nats_share) registry = LIST_HEAD_INITIALIZER(registry);

/* ---- the connection's callbacks ---- */

static const char *store_text(char out[NATS_TEXT_BYTES], const char *text)
{
    text_copy(out, NATS_TEXT_BYTES, text);
    return text != NULL ? out : NULL;
}

static void on_state(void *context, const struct nats_conn_report *report)
{
    struct nats_share *share = context;
    pthread_rwlock_rdlock(&share->lock);
    share->has_report = true;
    share->report = *report;
    share->report.url = store_text(share->url, report->url);
    share->report.server_id = store_text(share->server_id, report->server_id);
    share->report.reason = store_text(share->reason, report->reason);
    for (size_t i = 0; i < MEMBERS; i++) {
        if (share->members[i].context != NULL) {
            share->members[i].on_state(share->members[i].context, report);
        }
    }
    pthread_rwlock_unlock(&share->lock);
}

static void on_trouble(void *context, enum nats_fault kind, const char *text, int64_t count)
{
    struct nats_share *share = context;
    pthread_rwlock_rdlock(&share->lock);
    for (size_t i = 0; i < MEMBERS; i++) {
        if (share->members[i].context != NULL) {
            share->members[i].on_trouble(share->members[i].context, kind, text, count);
        }
    }
    pthread_rwlock_unlock(&share->lock);
}

/* Under the lock: the member that a reply subject belongs to; NULL none. */
static const struct nats_conn_handler *member_of(const struct nats_share *share, const char *reply)
{
    const char *dot = strrchr(reply, '.');
    int index = dot != NULL ? dot[1] - FIRST_LETTER : -1;
    return index >= 0 && index < MEMBERS && share->members[index].context != NULL
               ? &share->members[index]
               : NULL;
}

static void on_message(void *context, size_t subscription, const struct nats_message *message)
{
    struct nats_share *share = context;
    pthread_rwlock_rdlock(&share->lock);
    const struct nats_conn_handler *member = member_of(share, message->subject);
    if (member != NULL) {
        member->on_message(member->context, subscription, message);
    }
    pthread_rwlock_unlock(&share->lock);
}

static void report_send(struct nats_share *share, const char *reply, bool is_sent)
{
    pthread_rwlock_rdlock(&share->lock);
    const struct nats_conn_handler *member = member_of(share, reply);
    if (member != NULL) {
        (is_sent ? member->on_sent : member->on_unsent)(member->context, reply);
    }
    pthread_rwlock_unlock(&share->lock);
}

static void on_sent(void *context, const char *reply)
{
    report_send(context, reply, true);
}

static void on_unsent(void *context, const char *reply)
{
    report_send(context, reply, false);
}

/* ---- members ---- */

static struct nats_share *find_share(const struct nats_endpoint *endpoint)
{
    const char *region = endpoint->name != NULL ? endpoint->name : "";
    struct nats_share *share = LIST_FIRST(&registry);
    while (share != NULL && (share->key != endpoint->share_key || share->running == 0 ||
                             share->joined == MEMBERS || strcmp(share->region, region) != 0)) {
        share = LIST_NEXT(share, list);
    }
    return share;
}

static size_t count_shares(void)
{
    size_t count = 0;
    for (const struct nats_share *share = LIST_FIRST(&registry); share != NULL;
         share = LIST_NEXT(share, list)) {
        count++;
    }
    return count;
}

static void free_share(struct nats_share *share)
{
    pthread_rwlock_destroy(&share->lock);
    free(share);
}

static enum fs_status open_share(struct nats_share **out, const struct nats_link *link,
                                 const struct nats_endpoint *endpoint,
                                 struct nats_conn_options options, struct err *err)
{
    struct nats_share *share = calloc(1, sizeof(*share));
    if (share == NULL || pthread_rwlock_init(&share->lock, NULL) != 0) {
        free(share);
        (void)err_set(err, ST_NO_MEMORY, "NATS connection: no memory");
        return ST_NO_MEMORY;
    }
    const struct nats_subscription replies = {options.subscriptions[0].subject, INBOX_MSGS,
                                              INBOX_BYTES};
    share->key = endpoint->share_key;
    text_copy(share->region, sizeof(share->region), endpoint->name);
    text_copy(share->inbox, sizeof(share->inbox), link->inbox);
    options.name = CONNECTION_NAME;
    options.subscriptions = &replies;
    options.gathers_writes = count_shares() < GATHERING_MOST; /* the write probes come in bursts */
    options.handler = (struct nats_conn_handler){.context = share,
                                                 .on_state = on_state,
                                                 .on_message = on_message,
                                                 .on_trouble = on_trouble,
                                                 .on_sent = on_sent,
                                                 .on_unsent = on_unsent};
    enum fs_status status = nats_conn_open(&share->conn, &options, err);
    if (status != ST_OK) {
        free_share(share);
        return status;
    }
    LIST_INSERT_HEAD(&registry, share, list);
    *out = share;
    return ST_OK;
}

static void add_member(struct nats_share *share, struct nats_link *link,
                       const struct nats_conn_handler *handler)
{
    link->share = share;
    link->conn = share->conn;
    link->letter[0] = (char)(FIRST_LETTER + share->joined);
    text_copy(link->inbox, sizeof(link->inbox), share->inbox);
    pthread_rwlock_wrlock(&share->lock);
    share->members[share->joined++] = *handler;
    if (share->has_report) {
        handler->on_state(handler->context, &share->report);
    }
    pthread_rwlock_unlock(&share->lock);
    share->running++;
    share->present++;
}

enum fs_status nats_share_join(struct nats_link *link, const struct nats_endpoint *endpoint,
                               const struct nats_conn_options *options, struct err *err)
{
    LOCK_SCOPE(&registry_mutex);
    struct nats_share *share = find_share(endpoint);
    if (share == NULL) {
        TRY(open_share(&share, link, endpoint, *options, err));
    }
    add_member(share, link, &options->handler);
    return ST_OK;
}

void nats_share_stop(struct nats_link *link)
{
    if (--link->share->running == 0) {
        nats_conn_stop(link->share->conn);
    }
}

enum fs_status nats_share_leave(struct nats_link *link, int wait_ms)
{
    struct nats_share *share = link->share;
    pthread_rwlock_wrlock(&share->lock);
    share->members[link->letter[0] - FIRST_LETTER].context = NULL;
    pthread_rwlock_unlock(&share->lock);
    if (--share->present > 0) {
        return ST_OK;
    }
    pthread_mutex_lock(&registry_mutex);
    LIST_REMOVE(share, list);
    pthread_mutex_unlock(&registry_mutex);
    enum fs_status status = nats_conn_close(share->conn, wait_ms);
    free_share(share);
    return status;
}
