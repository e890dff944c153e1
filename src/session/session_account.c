/*
 * session_account.c - the feed that polls the application accounts, where there is no system account.
 *
 * It uses every `observe` login. Where there is none, as on a wallboard, it uses `view`.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/config/config.h"
#include "farshore/connect/logins.h"
#include "farshore/core/formats/login_refusal.h"
#include "farshore/feeds/account_feed.h"
#include "farshore/session/feed.h"
#include "session_nats.h"

struct session_account {
    const struct feed_env *env;
    struct account_feed *feed;
    struct logins *logins;
};

static void login_done(void *context, const struct login *login,
                       const struct nats_login_source *source)
{
    struct session_account *account = context;
    const struct config_login *observers = login->region->nats.observe.rows;
    size_t position = login->which != NULL ? (size_t)(login->which - observers) : 0;
    struct err err = login->err;
    enum fs_status status = login->status;
    if (status == ST_OK && account->feed != NULL) {
        const struct nats_endpoint endpoint = login_region(login, source);
        status = account_feed_connect(account->feed, &endpoint, position, &err);
    }
    if (status != ST_OK && position == 0) {
        session_report_lost(account->env, login->region->name, LOGIN_UNREADABLE_TEXT, err.text);
    } else if (status != ST_OK) {
        session_note(account->env->session, SEV_CRIT, login->region->name, err.text);
    }
}

static enum fs_status open_account(const struct feed_env *env, void **out, struct err *err)
{
    const struct config *config = env->config;
    const struct config_region *rows = config->regions.rows;
    struct account_feed_region regions[CONFIG_MAX_REGIONS];
    if (!config->has_no_system_account) {
        return ST_OK;
    }
    struct session_account *account = calloc(1, sizeof(*account));
    if (account == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    *out = account;
    account->env = env;
    for (size_t i = 0; i < config->regions.count; i++) {
        regions[i] =
            (struct account_feed_region){.name = rows[i].name,
                                         .role = (enum region_role)rows[i].role,
                                         .logins = logins_count(&rows[i], LOGINS_ACCOUNTS)};
    }
    const struct account_feed_options options = {.loop = env->loop,
                                                 .sink = env->sink,
                                                 .interval_ns = env->interval_ns,
                                                 .wants_consumers =
                                                     session_consumers(env) != FEED_CONSUMERS_NONE,
                                                 .regions = regions,
                                                 .region_count = config->regions.count};
    const struct logins_options logins = {.loop = env->loop,
                                          .loop_queue = env->loop_queue,
                                          .config = config,
                                          .which = LOGINS_ACCOUNTS,
                                          .done = login_done,
                                          .context = account};
    TRY(account_feed_open(&account->feed, &options, err));
    return logins_start(&account->logins, &logins, err);
}

static void stop_account(void *context)
{
    struct session_account *account = context;
    logins_stop(account->logins);
}

static enum fs_status disconnect_account(void *context, int wait_ms)
{
    struct session_account *account = context;
    enum fs_status status = account_feed_close(account->feed, wait_ms);
    account->feed = NULL;
    return status;
}

static void close_account(void *context)
{
    AUTO_FREE struct session_account *account = context;
    logins_close(account->logins);
}

const struct session_feed feed_account = {
    .open = open_account,
    .stop = stop_account,
    .disconnect = disconnect_account,
    .close = close_account,
};
