/*
 * api_second.c - further connections with the login of a run's connection.
 *
 * Why:   applications' traffic on a run's own connection could delay its lock and its steps.
 * See:   stream_bridge.c
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"

bool api_keep_login(struct api_link *link, const struct api_login *login)
{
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
    pthread_mutex_lock(&api->pool->mutex);
    const struct api_link *link = await_link(api, region, err);
    if (link != NULL) {
        (void)snprintf(out, NATS_INBOX_BYTES, "%.170s-%zu", link->nats.inbox,
                       ++api->pool->inbox_count);
    }
    pthread_mutex_unlock(&api->pool->mutex);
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
