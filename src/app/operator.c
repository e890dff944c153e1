/*
 * operator.c - the operator's logins of a configuration, as a way to the servers.
 *
 * Rules: secrets are wiped as soon as the connections have them; files that the library reads again
 *        stay until they are closed.
 * See:   login.c
 */
#include "operator.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/thread.h"
#include "farshore/net/nats_lib.h"
#include "login.h"

#define LOGINS_MOST ((size_t)2 * CONFIG_MAX_REGIONS)

struct operator_link {
    struct api *api;
    const char *config_path;
    struct login logins[LOGINS_MOST];
    bool is_system[LOGINS_MOST];
    size_t count;
};

struct fetch {
    struct login *login;
    const char *config_path;
    pthread_t thread;
    bool is_started;
};

static void add_login(struct operator_link *link, const struct config_region *region,
                      const struct config_login *which, bool is_system, int cancel_fd)
{
    if (which->place.line == 0) {
        return; /* not configured */
    }
    link->logins[link->count] =
        (struct login){.region = region, .which = which, .cancel_fd = cancel_fd};
    link->is_system[link->count++] = is_system;
}

static void *fetch_entry(void *context)
{
    struct fetch *fetch = context;
    login_resolve(fetch->login, fetch->config_path);
    return NULL;
}

static void fetch_all(struct operator_link *link)
{
    struct fetch fetches[LOGINS_MOST];
    for (size_t i = 0; i < link->count; i++) {
        fetches[i] = (struct fetch){.login = &link->logins[i], .config_path = link->config_path};
        fetches[i].is_started =
            thread_start(&fetches[i].thread, fetch_entry, &fetches[i], NULL) == ST_OK;
        if (!fetches[i].is_started) {
            (void)fetch_entry(&fetches[i]);
        }
    }
    for (size_t i = 0; i < link->count; i++) {
        if (fetches[i].is_started) {
            pthread_join(fetches[i].thread, NULL);
        }
    }
}

static enum fs_status connect_all(struct operator_link *link,
                                  const struct operator_options *options, struct err *err)
{
    struct api_login logins[LOGINS_MOST];
    struct api_options wanted = {.operator_ = options->name, .run = options->run, .logins = logins};
    for (size_t i = 0; i < link->count; i++) {
        const struct login *login = &link->logins[i];
        if (login->status != ST_OK) {
            err_set(err, login->status, "%s: %s", login->region->name, login->err.text);
            continue;
        }
        logins[wanted.login_count++] = (struct api_login){.region = login->region->name,
                                                          .is_system = link->is_system[i],
                                                          .urls = login->urls,
                                                          .url_count = login->url_count,
                                                          .login = login->login,
                                                          .inbox_prefix = login->inbox_prefix};
    }
    if (wanted.login_count == 0) {
        return err_set(err, ST_NOT_FOUND, "the configuration has no nats.operator login");
    }
    struct err why = {0}; /* one that works is enough: what failed before is no failure now */
    enum fs_status status = nats_lib_open(&why);
    status = status == ST_OK ? api_open(&link->api, &wanted, &why) : status;
    return status == ST_OK ? ST_OK : err_set(err, status, "%s", why.text);
}

enum fs_status operator_open(struct operator_link **out, const struct operator_options *options,
                             struct err *err)
{
    const struct config_region *regions = options->config->regions.rows;
    struct operator_link *link = calloc(1, sizeof(*link));
    *out = NULL;
    if (link == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    link->config_path = options->config->path;
    for (size_t i = 0; i < options->config->regions.count; i++) {
        const struct config_operator *logins = &regions[i].nats.operator_login;
        add_login(link, &regions[i], config_first_login(&logins->app), false, options->cancel_fd);
        if (options->has_system) {
            add_login(link, &regions[i], &logins->sys, true, options->cancel_fd);
        }
    }
    fetch_all(link);
    enum fs_status status = connect_all(link, options, err);
    for (size_t i = 0; i < link->count; i++) {
        login_forget(&link->logins[i]);
    }
    if (status != ST_OK) {
        operator_close(link);
        return status;
    }
    *out = link;
    return ST_OK;
}

struct api *operator_api(const struct operator_link *link)
{
    return link->api;
}

void operator_close(struct operator_link *link)
{
    if (link == NULL) {
        return;
    }
    api_close(link->api);
    for (size_t i = 0; i < link->count; i++) {
        login_close(&link->logins[i]);
    }
    free(link);
}
