/*
 * api_second.c - further connections with the login of a run's connection.
 *
 * Why:   applications' traffic on a run's own connection could delay its steps, and the steps'
 *        traffic could delay the lock's heartbeats.
 * See:   stream_bridge.c; lock.c
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"

bool api_keep_login(struct api_link *link, const struct api_login *login)
{
    text_copy(link->inbox_prefix, sizeof(link->inbox_prefix), login->inbox_prefix);
    link->urls = calloc(login->url_count + 1, sizeof(*link->urls));
    bool is_whole = link->urls != NULL && nats_login_copy(&link->login, &login->login);
    for (; is_whole && link->url_count < login->url_count; link->url_count++) {
        link->urls[link->url_count] = strdup(login->urls[link->url_count]);
        is_whole = link->urls[link->url_count] != NULL;
    }
    return is_whole;
}

void api_forget_login(struct api_link *link)
{
    for (size_t i = 0; i < link->url_count && link->urls[i] != NULL; i++) {
        explicit_bzero(link->urls[i], strlen(link->urls[i])); /* it may hold a password */
        free(link->urls[i]);
    }
    free((void *)link->urls);
    nats_login_clear(&link->login);
}

/* Under the mutex. Open a second connection to each region that is up, in the account of the locks. */
static void open_heartbeats(struct api_pool *pool)
{
    struct api_login logins[OWN_REGIONS_MOST];
    struct api_options options = {.logins = logins, .strategy = pool->strategy};
    for (size_t i = 0; i < pool->link_count && options.login_count < OWN_REGIONS_MOST; i++) {
        const struct api_link *link = &pool->links[i];
        if (link->use == API_USE_APP && link->position == 0 && link->is_up && !link->is_hub) {
            logins[options.login_count++] = (struct api_login){
                .region = link->region,
                .urls = (const char *const *)link->urls,
                .url_count = link->url_count,
                .login = link->login,
                .inbox_prefix = link->inbox_prefix[0] != '\0' ? link->inbox_prefix : NULL};
        }
    }
    (void)api_open_named(&pool->heartbeats, pool->name, &options, NULL);
}

/* The two connections may lead to different servers, so they take turns while no reply comes. */
struct api *api_for_heartbeat(struct api *api, const char *region)
{
    pthread_mutex_lock(&api->pool->mutex);
    if (api->pool->heartbeats == NULL) {
        open_heartbeats(api->pool);
    }
    struct api *own = api->pool->heartbeats;
    pthread_mutex_unlock(&api->pool->mutex);
    if (own == NULL) {
        return api;
    }
    pthread_mutex_lock(&own->pool->mutex);
    struct api_link *link = api_find_link(own, region, false);
    bool is_usable = link != NULL && link->is_up && !link->is_unanswered &&
                     (region == NULL || text_equal(link->region, region));
    if (link != NULL) {
        link->is_unanswered = is_usable;
    }
    pthread_mutex_unlock(&own->pool->mutex);
    return is_usable ? own : api;
}

/* Under the mutex. NULL, with the reason in err, unless the link is confirmed to be in the account. */
static const struct api_link *await_link(const struct api *api, const char *region, struct err *err)
{
    char why[ERR_TEXT_BYTES];
    const struct api_link *link = api_await_link(api, region, false, clock_mono_ns() + API_WAIT_NS);
    if (link != NULL && api_is_ready(api, link)) {
        return link;
    }
    api_why_unready(api, link, false, why, sizeof(why));
    (void)err_set(err, ST_TIMEOUT, "%s", why);
    return NULL;
}

enum fs_status api_name_inbox(struct api *api, const char *region, char out[NATS_INBOX_BYTES],
                              struct err *err)
{
    LOCK_SCOPE(&api->pool->mutex);
    const struct api_link *link = await_link(api, region, err);
    if (link != NULL) {
        (void)snprintf(out, NATS_INBOX_BYTES, "%.170s-%zu", link->nats.inbox,
                       ++api->pool->inbox_count);
    }
    return link != NULL ? ST_OK : ST_TIMEOUT;
}

enum fs_status api_connect_again(struct api *api, const char *region,
                                 struct nats_conn_options options, struct nats_conn **out,
                                 struct err *err)
{
    pthread_mutex_lock(&api->pool->mutex);
    const struct api_link *link = await_link(api, region, err);
    pthread_mutex_unlock(&api->pool->mutex);
    if (link == NULL) {
        return ST_TIMEOUT;
    }
    options.name = api->pool->name;
    options.urls = (const char *const *)link->urls;
    options.url_count = link->url_count;
    options.login = link->login;
    return nats_conn_open(out, &options, err);
}
