/*
 * operator.c - connect to the servers with the configured operator logins.
 *
 * Rules: secrets are wiped as soon as the connections have them.
 * See:   login.c
 */
#include "farshore/connect/operator.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/config/config.h"
#include "farshore/connect/login.h"
#include "farshore/net/nats_lib.h"

struct operator_login {
    struct login login;
    struct login_renewal renewal;
    enum api_use use;
    const char *config_path;
    pthread_t thread;
    bool has_thread;
};

struct operator_link {
    struct api *api;
    int cancel_fd; /* ends the secret commands of a renewal */
    size_t count;
    struct operator_login logins[];
};

static size_t most_logins(const struct config *config)
{
    const struct config_region *regions = config->regions.rows;
    size_t count = 0;
    for (size_t i = 0; i < config->regions.count; i++) {
        count += regions[i].nats.operator_login.app.count + regions[i].nats.observe.count +
                 2; /* plus sys and view */
    }
    return count;
}

/* which: NULL for the region's view. */
static void add_login(struct operator_link *link, const struct operator_options *options,
                      const struct config_region *region, const struct config_login *which,
                      enum api_use use)
{
    link->logins[link->count++] = (struct operator_login){
        .login = {.region = region, .which = which, .cancel_fd = options->cancel_fd},
        .use = use,
        .config_path = options->config->path};
}

static void add_region(struct operator_link *link, const struct operator_options *options,
                       const struct config_region *region)
{
    const struct config_operator *logins = &region->nats.operator_login;
    const struct config_list *list =
        options->is_observer && logins->app.count == 0 ? &region->nats.observe : &logins->app;
    const struct config_login *apps = list->rows;
    for (size_t i = 0; i < list->count; i++) {
        add_login(link, options, region, &apps[i], API_USE_APP);
    }
    if (options->has_system && logins->sys.place.line != 0) {
        add_login(link, options, region, &logins->sys, API_USE_SYSTEM);
    }
    if (list->count > 0 && !options->config->has_no_system_account) {
        add_login(link, options, region, NULL,
                  options->is_observer ? API_USE_SYSTEM : API_USE_LOOKUP);
    }
}

static void *fetch_entry(void *context)
{
    struct operator_login *one = context;
    login_resolve(&one->login, one->config_path);
    return NULL;
}

static void fetch_all(struct operator_link *link)
{
    for (size_t i = 0; i < link->count; i++) {
        struct operator_login *one = &link->logins[i];
        one->has_thread = thread_start(&one->thread, fetch_entry, one, NULL) == ST_OK;
        if (!one->has_thread) {
            (void)fetch_entry(one);
        }
    }
    for (size_t i = 0; i < link->count; i++) {
        if (link->logins[i].has_thread) {
            pthread_join(link->logins[i].thread, NULL);
        }
    }
}

/* A login that failed keeps its position, so that the second is not mistaken for the first. */
static enum fs_status connect_all(struct operator_link *link,
                                  const struct operator_options *options, struct api_login *logins,
                                  struct err *err)
{
    const struct api_options wanted = {options->name, options->run, logins, link->count,
                                       config_strategy(options->config)};
    const struct login *failed = NULL;
    bool is_any_usable = false;
    for (size_t i = 0; i < link->count; i++) {
        const struct login *login = &link->logins[i].login;
        bool is_operator = link->logins[i].use != API_USE_LOOKUP;
        logins[i] = (struct api_login){.region = login->region->name,
                                       .use = link->logins[i].use,
                                       .urls = login->urls,
                                       .url_count = login->url_count,
                                       .login = login->login,
                                       .inbox_prefix = login->inbox_prefix,
                                       .failure = login->status != ST_OK ? login->err.text : NULL};
        struct login_renewal *renewal = &link->logins[i].renewal;
        logins[i].source =
            login_renewal_begin(renewal, login->region, options->config->path, link->cancel_fd);
        renewal->which = login->which;
        logins[i].is_hub =
            wanted.strategy->scope(login->region->name) != NULL && login->region->domain == NULL;
        is_any_usable = is_any_usable || (is_operator && login->status == ST_OK);
        failed = failed == NULL && is_operator && login->status != ST_OK ? login : failed;
    }
    if (!is_any_usable) {
        return failed != NULL
                   ? err_set(err, failed->status, "%s: %s", failed->region->name, failed->err.text)
                   : err_set(err, ST_NOT_FOUND, "the configuration has no nats.operator login");
    }
    TRY(nats_lib_open(err));
    return api_open(&link->api, &wanted, err);
}

enum fs_status operator_open(struct operator_link **out, const struct operator_options *options,
                             struct err *err)
{
    const struct config_region *regions = options->config->regions.rows;
    size_t most = most_logins(options->config);
    struct operator_link *link = calloc(1, sizeof(*link) + most * sizeof(link->logins[0]));
    AUTO_FREE struct api_login *logins = calloc(most + 1, sizeof(*logins));
    *out = NULL;
    if (link == NULL || logins == NULL) {
        free(link);
        return err_no_memory(err);
    }
    for (size_t i = 0; i < options->config->regions.count; i++) {
        if (config_region_has_urls(&regions[i]) && !text_equal(regions[i].name, options->without)) {
            add_region(link, options, &regions[i]);
        }
    }
    link->cancel_fd = system_event_open();
    fetch_all(link);
    enum fs_status status = connect_all(link, options, logins, err);
    for (size_t i = 0; i < link->count; i++) {
        login_forget(&link->logins[i].login);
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
    system_event_raise(link->cancel_fd);
    api_close(link->api);
    file_close(link->cancel_fd);
    free(link);
}
