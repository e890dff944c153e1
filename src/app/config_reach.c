/*
 * config_reach.c - are the contexts, files and variables there that a configuration names?
 *
 * Why:   a login that cannot be fetched is found in an outage else, by a region that never shows itself.
 * How:   each is read as it will be later, and forgotten at once. No command is run: it may ask a person.
 * Rules: only `config check` does this. What every look needs is an error, what only those need who act or
 *        change records a warning: one file serves machines that have no such keys. So is a variable that
 *        is not set: a service may have it.
 * See:   config.h; docs/CONFIG.md; tests/unit/app/test_config_reach.c
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "config.h"
#include "config_schema.h"
#include "farshore/net/nats_context.h"
#include "secret.h"

#define PATH_BYTES 4096

struct reaching {
    const struct config *config;
    struct config_problems *problems;
};

static void reach_secret(const struct reaching *reaching, const struct config_secret *secret,
                         enum config_severity severity)
{
    struct err err = {0};
    char *text = NULL;
    bool is_read = secret->source == SECRET_FILE || secret->source == SECRET_ENV;
    if (is_read && secret_fetch(secret, reaching->config->path, -1, &text, &err) != ST_OK) {
        bool is_env = secret->source == SECRET_ENV;
        config_problem_add(reaching->problems, is_env ? CONFIG_WARNING : severity, secret->place,
                           "%.180s%s", err.text, is_env ? " here" : "");
    }
    secret_forget(text);
}

static void reach_login(const struct reaching *reaching, const struct config_login *login,
                        enum config_severity severity)
{
    reach_secret(reaching, &login->user, severity);
    reach_secret(reaching, &login->password, severity);
    reach_secret(reaching, &login->token, severity);
    reach_secret(reaching, &login->nkey, severity);
    reach_secret(reaching, &login->creds, severity);
}

static void reach_file(const struct reaching *reaching, const char *path, struct config_place place)
{
    char full[PATH_BYTES];
    if (path != NULL && secret_path(path, reaching->config->path, full, sizeof(full)) &&
        access(full, R_OK) != 0) {
        config_problem_add(reaching->problems, CONFIG_ERROR, place, "tls: %.150s: %s", full,
                           strerror(errno));
    }
}

static void reach_context(const struct reaching *reaching, const struct config_nats *nats)
{
    struct nats_context context = {0};
    struct err err = {0};
    if (nats->context == NULL) {
        return;
    }
    if (nats_context_read(&context, nats->context, &err) != ST_OK) {
        config_problem_add(reaching->problems, CONFIG_ERROR, nats->context_place, "%.230s",
                           err.text);
        return;
    }
    secret_forbid_core();
    nats_context_destroy(&context);
}

void config_reach(const struct config *config, struct config_problems *problems)
{
    const struct reaching reaching = {config, problems};
    const struct config_region *regions = config->regions.rows;
    const struct config_provider *providers = config->dns.providers.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        const struct config_nats *nats = &regions[i].nats;
        const struct config_secret key = {nats->tls.key != NULL ? SECRET_FILE : SECRET_NONE,
                                          nats->tls.key, nats->tls.place};
        reach_context(&reaching, nats);
        reach_login(&reaching, &nats->view, CONFIG_ERROR);
        reach_login(&reaching, config_first_login(&nats->observe), CONFIG_ERROR);
        reach_login(&reaching, &nats->operator_login.sys, CONFIG_WARNING);
        reach_login(&reaching, config_first_login(&nats->operator_login.app), CONFIG_WARNING);
        reach_file(&reaching, nats->tls.ca, nats->tls.place);
        reach_file(&reaching, nats->tls.cert, nats->tls.place);
        reach_secret(&reaching, &key, CONFIG_ERROR);
    }
    for (size_t i = 0; i < config->dns.providers.count; i++) {
        reach_secret(&reaching, &providers[i].key, CONFIG_WARNING);
        reach_secret(&reaching, &providers[i].secret, CONFIG_WARNING);
    }
}
