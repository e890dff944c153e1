/*
 * logins.c - fetch each region's login on its own worker, with retries.
 *
 * Why:   a password may come from a slow command, or from a file that appears a minute later.
 *        Neither may delay another region or require a restart.
 * How:   the loop passes each job's result to `done`, then wipes it. A timer starts the retry.
 * Rules: a job owns its login until resolved() runs. The result is moved out first, because after
 *        `done` the connection's thread may reuse that storage.
 * See:   docs/reference/configuration.md "Logins"
 */
#include "farshore/connect/logins.h"

#include <stdlib.h>
#include <unistd.h>

#include <ev.h>

#include "farshore/base/system.h"
#include "farshore/config/config.h"
#include "farshore/core/formats/login_refusal.h"
#include "farshore/net/worker.h"

#define RETRY_FIRST_S 10.0
#define RETRY_MOST_S 60.0

struct one_login {
    struct logins *logins;
    struct login login;
    struct worker *worker; /* the last job's worker; joined before the next starts */
    ev_timer retry;
    double wait_s;
};

struct logins {
    struct logins_options options;
    int cancel_fd; /* cancels running secret commands */
    size_t count;
    struct one_login all[];
};

static void resolve(void *context)
{
    struct one_login *one = context;
    login_resolve(&one->login, one->logins->options.config->path);
}

/* Runs on the connection's thread. No lock is needed, because no job uses this login any more. */
static enum fs_status fetch_again(void *context, struct nats_login *out, struct err *err)
{
    struct one_login *one = context;
    login_forget(&one->login);
    login_resolve(&one->login, one->logins->options.config->path);
    if (one->login.status != ST_OK) {
        return err_set(err, one->login.status, LOGIN_UNREADABLE_TEXT ": %s", one->login.err.text);
    }
    *out = one->login.login;
    return ST_OK;
}

static void forget_again(void *context)
{
    struct one_login *one = context;
    login_forget(&one->login);
}

static void resolved(void *context)
{
    struct one_login *one = context;
    struct logins *logins = one->logins;
    const struct nats_login_source source = {one, fetch_again, forget_again};
    struct login had;
    login_take(&had, &one->login); /* done may start a thread, which fetches again at once */
    logins->options.done(logins->options.context, &had, &source);
    login_forget(&had);
    if (had.status != ST_OK) {
        login_forget(&one->login);
        ev_timer_set(&one->retry, one->wait_s, 0.0);
        ev_timer_start(logins->options.loop, &one->retry);
        one->wait_s = one->wait_s * 2 < RETRY_MOST_S ? one->wait_s * 2 : RETRY_MOST_S;
    }
}

static enum fs_status begin(struct one_login *one, struct err *err)
{
    struct worker_job job = {resolve, resolved, one};
    worker_join(one->worker);
    one->worker = NULL;
    return worker_start(&one->worker, one->logins->options.loop_queue, &job, err);
}

static void on_retry(struct ev_loop *, ev_timer *timer, int)
{
    struct one_login *one = timer->data;
    struct err err = {0};
    enum fs_status status = begin(one, &err); /* the job now owns the login */
    if (status != ST_OK) {
        one->login.status = status;
        one->login.err = err;
        resolved(one); /* no thread could be started; schedule a retry */
    }
}

size_t logins_count(const struct config_region *region, enum logins_kind which)
{
    if (!config_region_has_urls(region)) {
        return 0;
    }
    switch (which) {
    case LOGINS_FIRST_OBSERVE:
        return region->nats.observe.count > 0 ? 1 : 0;
    case LOGINS_EVERY_OBSERVE:
        return region->nats.observe.count;
    case LOGINS_ACCOUNTS:
        return region->nats.observe.count > 0 ? region->nats.observe.count : 1;
    case LOGINS_VIEW:
        break;
    }
    return 1;
}

static enum fs_status add(struct logins *logins, const struct config_region *region, size_t index,
                          struct err *err)
{
    const struct config_login *observers = region->nats.observe.rows;
    struct one_login *one = &logins->all[logins->count++];
    one->logins = logins;
    one->login.region = region;
    bool is_view = logins->options.which == LOGINS_VIEW || region->nats.observe.count == 0;
    one->login.which = is_view ? NULL : &observers[index];
    one->login.cancel_fd = logins->cancel_fd;
    one->wait_s = RETRY_FIRST_S;
    ev_timer_init(&one->retry, on_retry, 0.0, 0.0);
    one->retry.data = one;
    return begin(one, err);
}

enum fs_status logins_start(struct logins **out, const struct logins_options *options,
                            struct err *err)
{
    const struct config_region *regions = options->config->regions.rows;
    size_t count = 0;
    for (size_t i = 0; i < options->config->regions.count; i++) {
        count += logins_count(&regions[i], options->which);
    }
    struct logins *logins = calloc(1, sizeof(*logins) + count * sizeof(logins->all[0]));
    if (logins == NULL) {
        return err_no_memory(err);
    }
    *out = logins;
    logins->options = *options;
    logins->cancel_fd = system_event_open();
    enum fs_status status = ST_OK;
    for (size_t i = 0; i < options->config->regions.count; i++) {
        for (size_t k = 0; status == ST_OK && k < logins_count(&regions[i], options->which); k++) {
            status = add(logins, &regions[i], k, err);
        }
    }
    return status;
}

void logins_stop(struct logins *logins)
{
    if (logins == NULL) {
        return;
    }
    if (logins->cancel_fd >= 0) {
        system_event_raise(logins->cancel_fd);
    }
    for (size_t i = 0; i < logins->count; i++) {
        ev_timer_stop(logins->options.loop, &logins->all[i].retry);
        worker_join(logins->all[i].worker);
        logins->all[i].worker = NULL;
    }
}

void logins_close(struct logins *logins)
{
    if (logins == NULL) {
        return;
    }
    for (size_t i = 0; i < logins->count; i++) {
        login_forget(&logins->all[i].login);
    }
    if (logins->cancel_fd >= 0) {
        close(logins->cancel_fd);
    }
    free(logins);
}
