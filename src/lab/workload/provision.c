/*
 * provision.c - the streams, mirrors, consumers and buckets of a new lab.
 *
 * How:   mirrors and consumers need their origin, so there are rounds: (1) origins, buckets and
 *        journal, (2) mirrors and consumers, (3) extra origins, then their mirrors. The work queue
 *        and the applications' buckets have rounds of their own.
 * Rules: nothing is ever changed or deleted.
 * See:   provision_api.c sends the requests; docs/tasks/lab.md; accounts.c for the names
 */
#include "provision.h"

#include "farshore/base/array.h"
#include "farshore/base/clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <nats/nats.h>

#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/tail_mirror.h"
#include "provision_api.h"
#include "worker_link.h"

#define CONNECT_LIMIT_MS 60000
#define CONNECT_PAUSE_MS 250
#define OWN_STREAMS 3
#define APP_STREAMS 3
#define EXTRA_MAX 10000
/*
 * Each replicated stream is a raft group on three servers, which costs heartbeats all the time:
 * thousands of them would measure the machine and not the console, which sees R1 streams alike.
 */
#define EXTRA_REPLICAS 1

static enum fs_status connect_bounded(const struct lab_provision *provision, natsConnection **out,
                                      struct err *err)
{
    int64_t limit_ms = clock_mono_ms() + CONNECT_LIMIT_MS;
    for (;;) {
        natsStatus status = worker_link_connect(out, "farshore-lab-provision", provision->urls,
                                                provision->login, NULL, NULL);
        if (status == NATS_OK) {
            return ST_OK;
        }
        if (status == NATS_CONNECTION_AUTH_FAILED || status == NATS_INVALID_ARG) {
            return err_set(err, ST_REFUSED, "lab provision: %s: %s", provision->urls,
                           natsStatus_GetText(status));
        }
        if (clock_mono_ms() >= limit_ms) {
            return err_set(err, ST_TIMEOUT, "lab provision: no server at %s within 60 s: %s",
                           provision->urls, natsStatus_GetText(status));
        }
        nats_Sleep(CONNECT_PAUSE_MS);
    }
}

static enum fs_status create_items(natsConnection *nc, const struct lab_provision *provision,
                                   const struct provision_item *items, size_t count,
                                   struct err *err)
{
    size_t chosen_count = 0;
    AUTO_FREE struct provision_item *chosen = calloc(count + 1, sizeof *chosen);
    if (chosen == NULL) {
        return err_set(err, ST_NO_MEMORY, "lab provision: out of memory");
    }
    for (size_t i = 0; i < count; i++) {
        if (provision->only_cluster == NULL ||
            strcmp(items[i].cluster, provision->only_cluster) == 0) {
            chosen[chosen_count++] = items[i];
        }
    }
    return provision_create(nc, chosen, chosen_count, err);
}

static struct provision_item stream_item(const struct lab_provision *provision, const char *name,
                                         const char *subject)
{
    struct provision_item item = {.cluster = provision->origin_cluster,
                                  .replicas = provision->replicas,
                                  .kind = PROVISION_LOG};
    snprintf(item.stream, sizeof item.stream, "%s", name);
    snprintf(item.subject, sizeof item.subject, "%s", subject);
    return item;
}

static struct provision_item mirror_item(const struct lab_provision *provision, const char *origin)
{
    struct provision_item item = stream_item(provision, "", "");
    item.cluster = provision->mirror_cluster;
    item.mirror_domain = provision->origin_domain;
    item.is_quiet =
        provision->has_quiet_mirrors && strcmp(origin, lab_work_queue.durables[0].stream) != 0;
    snprintf(item.stream, sizeof item.stream, "%s%s", origin,
             item.mirror_domain != NULL ? "" : "_MIRROR");
    snprintf(item.mirror, sizeof item.mirror, "%s", origin);
    return item;
}

static struct provision_item tail_item(const struct lab_provision *provision, const char *origin)
{
    struct provision_item item = stream_item(provision, "", "");
    item.kind = PROVISION_TAIL;
    snprintf(item.stream, sizeof item.stream, TAIL_MIRROR_PREFIX "%.48s", origin);
    snprintf(item.mirror, sizeof item.mirror, "%s", origin);
    return item;
}

static struct provision_item state_item(const struct lab_provision *provision, const char *name,
                                        const char *subject, enum provision_kind kind)
{
    struct provision_item item = stream_item(provision, name, subject);
    item.cluster =
        provision->only_cluster != NULL ? provision->only_cluster : provision->mirror_cluster;
    item.kind = kind;
    return item;
}

static enum fs_status create_origins(natsConnection *nc, const struct lab_provision *provision,
                                     struct err *err)
{
    const struct lab_account *account = provision->account;
    struct provision_item items[LAB_ORIGINS_MAX + OWN_STREAMS];
    size_t count = 0;
    for (size_t i = 0; i < account->origin_count; i++) {
        items[count++] =
            stream_item(provision, account->origins[i].stream, account->origins[i].subject);
    }
    if (provision->has_own_streams) {
        items[count++] =
            state_item(provision, "KV_FARSHORE_STATE", "$KV.FARSHORE_STATE.>", PROVISION_BUCKET);
        items[count++] =
            state_item(provision, "KV_FARSHORE_LOCK", "$KV.FARSHORE_LOCK.>", PROVISION_BUCKET);
        items[count++] =
            state_item(provision, "FARSHORE_JOURNAL", "farshore.journal.>", PROVISION_JOURNAL);
    }
    return create_items(nc, provision, items, count, err);
}

static enum fs_status create_followers(natsConnection *nc, const struct lab_provision *provision,
                                       struct err *err)
{
    const struct lab_account *account = provision->account;
    struct provision_item items[2 * LAB_ORIGINS_MAX + LAB_DURABLES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < account->origin_count; i++) {
        items[count++] = mirror_item(provision, account->origins[i].stream);
        if (provision->has_tail_mirrors) {
            items[count++] = tail_item(provision, account->origins[i].stream);
        }
    }
    for (size_t i = 0; i < account->durable_count; i++) {
        const struct lab_durable *durable = &account->durables[i];
        items[count] =
            stream_item(provision, durable->stream, durable->filter == NULL ? "" : durable->filter);
        items[count++].durable = durable->name;
    }
    return create_items(nc, provision, items, count, err);
}

static struct provision_item copy_item(const struct lab_provision *provision, const char *queue,
                                       enum provision_kind kind)
{
    struct provision_item item = mirror_item(provision, queue);
    item.kind = kind;
    snprintf(item.stream, sizeof item.stream, "%s%.32s" COPY_SUFFIX,
             kind == PROVISION_PAGES ? PAGES_PREFIX : "", queue);
    return item;
}

/* On nats-server 2.10, a mirror that comes first takes a work queue's only unfiltered consumer slot. */
static enum fs_status create_apps(natsConnection *nc, const struct lab_provision *provision,
                                  struct err *err)
{
    const struct lab_durable *worker = &lab_work_queue.durables[0];
    struct provision_item origins[APP_STREAMS] = {
        stream_item(provision, worker->stream, worker->subject),
        stream_item(provision, LAB_KV_STREAM, LAB_KV_PREFIX ">"),
        stream_item(provision, LAB_OBJECT_STREAM, ""),
    };
    struct provision_item consumer = stream_item(provision, worker->stream, "");
    struct provision_item copies[2 * APP_STREAMS];
    size_t count = 0;
    origins[0].kind = PROVISION_QUEUE;
    origins[1].kind = PROVISION_BUCKET;
    origins[2].kind = PROVISION_OBJECTS;
    consumer.durable = worker->name;
    for (size_t i = 0; i < APP_STREAMS; i++) {
        if (origins[i].kind == PROVISION_QUEUE && provision->copies_queue) {
            copies[count++] = copy_item(provision, origins[i].stream, PROVISION_PAGES);
            copies[count++] = copy_item(provision, origins[i].stream, PROVISION_COPY);
            continue;
        }
        /* A mirror that is promoted in place cannot change its retention. */
        bool is_log = origins[i].kind == PROVISION_QUEUE && provision->origin_domain == NULL;
        copies[count] = mirror_item(provision, origins[i].stream);
        copies[count++].kind = is_log ? PROVISION_LOG : origins[i].kind;
        if (provision->has_tail_mirrors) {
            copies[count++] = tail_item(provision, origins[i].stream);
        }
    }
    TRY(create_items(nc, provision, origins, APP_STREAMS, err));
    TRY(create_items(nc, provision, &consumer, 1, err));
    return create_items(nc, provision, copies, count, err);
}

static enum fs_status create_single(natsConnection *nc, const struct lab_provision *provision,
                                    struct err *err)
{
    struct lab_provision single = *provision;
    single.replicas = 1;
    struct provision_item origins[] = {
        stream_item(&single, LAB_ORDERS_STREAM, LAB_ORDERS_PREFIX ">"),
        stream_item(&single, LAB_LOCKS_STREAM, LAB_LOCKS_PREFIX ">"),
    };
    struct provision_item followers[] = {
        mirror_item(&single, LAB_ORDERS_STREAM),
        mirror_item(&single, LAB_LOCKS_STREAM),
        stream_item(&single, LAB_ORDERS_STREAM, ""),
        stream_item(&single, LAB_ORDERS_STREAM, ""),
    };
    origins[1].kind = followers[1].kind = PROVISION_BUCKET;
    followers[2].durable = LAB_ORDERS_STEADY;
    followers[3].durable = LAB_ORDERS_ROAMING;
    TRY(create_items(nc, provision, origins, ARRAY_COUNT(origins), err));
    return create_items(nc, provision, followers, ARRAY_COUNT(followers), err);
}

static enum fs_status create_extra(natsConnection *nc, const struct lab_provision *provision,
                                   struct err *err)
{
    size_t count = (size_t)provision->extra_streams;
    if (count == 0) {
        return ST_OK;
    }
    AUTO_FREE struct provision_item *items = calloc(2 * count, sizeof *items);
    if (items == NULL) {
        return err_set(err, ST_NO_MEMORY, "lab provision: out of memory");
    }
    for (size_t i = 0; i < count; i++) {
        char name[32];
        char subject[32];
        snprintf(name, sizeof name, "X%04zu", i + 1);
        snprintf(subject, sizeof subject, "x%04zu.>", i + 1);
        items[i] = stream_item(provision, name, subject);
        items[i].replicas = EXTRA_REPLICAS;
    }
    TRY(create_items(nc, provision, items, count, err));
    for (size_t i = 0; i < count; i++) {
        char origin[sizeof items[i].stream];
        memcpy(origin, items[i].stream, sizeof origin);
        items[count + i] = tail_item(provision, origin);
        items[i] = mirror_item(provision, origin);
        items[i].replicas = EXTRA_REPLICAS;
    }
    return create_items(nc, provision, items, provision->has_tail_mirrors ? 2 * count : count, err);
}

enum fs_status lab_provision_run(const struct lab_provision *provision, struct err *err)
{
    natsConnection *nc = NULL;
    if (provision->replicas < 1 || provision->replicas > 5 || provision->extra_streams < 0 ||
        provision->extra_streams > EXTRA_MAX) {
        return err_set(err, ST_INVALID, "lab provision: %d replicas, %d extra streams",
                       provision->replicas, provision->extra_streams);
    }
    enum fs_status status = connect_bounded(provision, &nc, err);
    if (status == ST_OK) {
        status = create_origins(nc, provision, err);
    }
    if (status == ST_OK) {
        status = create_followers(nc, provision, err);
    }
    if (status == ST_OK && provision->has_apps) {
        status = create_apps(nc, provision, err);
    }
    if (status == ST_OK && provision->has_single_replica) {
        status = create_single(nc, provision, err);
    }
    if (status == ST_OK) {
        status = create_extra(nc, provision, err);
    }
    natsConnection_Destroy(nc);
    return status;
}

static enum fs_status provision_through(const struct lab_layout *layout, int region,
                                        struct err *err)
{
    char urls[LOGIN_URLS_BYTES];
    bool is_shared = layout_jetstreams(layout) == 1;
    login_urls(layout, region, 1, LAB_PORT_CLIENT, urls);
    for (int i = 0; i < layout_account_count(layout); i++) {
        struct lab_login login;
        struct err cause = {.status = ST_OK};
        const struct lab_provision provision = {
            .urls = urls,
            .login = &login,
            .account = &lab_accounts[i],
            .has_own_streams = i == 0,
            .has_tail_mirrors = layout_has_apps(layout, 0) && is_shared && !layout->has_no_tails,
            .has_quiet_mirrors = layout->has_quiet_mirrors,
            .copies_queue = layout->copies_queue,
            .has_apps = layout_has_apps(layout, i),
            .has_single_replica = layout->has_single_replica && i == 0,
            .origin_cluster = layout->regions[0].name,
            .mirror_cluster = layout->regions[1].name,
            .origin_domain = layout_domain(layout, 0),
            .only_cluster = is_shared ? NULL : layout->regions[region].name,
            .replicas = 3,
            .extra_streams = i == 0 ? layout->extra_streams : 0};
        login_of_user(layout, lab_accounts[i].app_user, &login);
        enum fs_status status = lab_provision_run(&provision, &cause);
        if (status != ST_OK) {
            return err_set(err, status, "account %s: %s", accounts_name(i), cause.text);
        }
    }
    return ST_OK;
}

enum fs_status lab_provision_accounts(const struct lab_layout *layout, struct err *err)
{
    enum fs_status status = ST_OK;
    for (int i = 0; i < layout_jetstreams(layout) && status == ST_OK; i++) {
        status = provision_through(layout, i, err);
    }
    return status;
}
