/*
 * config_reach.c - can every login and TLS setting of a configuration be used?
 *
 * Why:   otherwise a broken login is found during an outage.
 * How:   contexts, files and variables are read and validated as a connection would, then wiped.
 *        No command is run, because it may prompt a person.
 * Rules: only `config check` does this. Invalid content is an error. A missing file is only a
 *        warning for operator logins and DNS keys, since one configuration also serves machines
 *        without them. An unset variable is a warning, since a service may have it.
 * See:   config.h; docs/reference/configuration.md; tests/unit/connect/test_config_reach.c
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/config/config_kube.h"
#include "farshore/config/config_schema.h"
#include "farshore/config/secret.h"
#include "farshore/connect/kube_connect.h"
#include "farshore/connect/login.h"
#include "farshore/net/nats_secret.h"
#include "farshore/providers/provider.h"

#define PATH_BYTES 4096

struct reach {
    const struct config *config;
    struct config_problems *problems;
    enum config_severity if_missing; /* for the login being checked */
    int64_t now_s;
};

enum secret_kind {
    PLAIN_TEXT, /* sent exactly as it is */
    TSIG_TEXT,
    NKEY_TEXT,
    CREDS_TEXT
};

/* Regions and logins share settings, files and contexts; each fault is reported once. */
static void report(const struct reach *reach, enum config_severity severity,
                   struct config_place place, const char *text)
{
    const struct config_problems *problems = reach->problems;
    for (size_t i = 0; i < problems->count; i++) {
        const struct config_problem *row = &problems->rows[i];
        if (row->severity <= severity && strncmp(row->text, text, sizeof(row->text) - 1) == 0) {
            return;
        }
    }
    config_problem_add(reach->problems, severity, place, "%s", text);
}

/* context: the name to put before the text; NULL for none. */
static void report_failure(const struct reach *reach, struct config_place place,
                           const char *context, const struct err *err)
{
    char text[2 * ERR_TEXT_BYTES];
    bool is_missing = err->status == ST_NOT_FOUND || err->status == ST_IO;
    bool is_unset = err->status == ST_AGAIN;
    if (context != NULL) {
        (void)snprintf(text, sizeof(text), "context %.100s: %s", context, err->text);
    } else {
        (void)snprintf(text, sizeof(text), "%s%s", err->text, is_unset ? " here" : "");
    }
    report(reach,
           is_unset     ? CONFIG_WARNING
           : is_missing ? reach->if_missing
                        : CONFIG_ERROR,
           place, text);
}

static void check_mode(const struct reach *reach, struct config_place place, const char *path)
{
    char text[ERR_TEXT_BYTES];
    struct stat info;
    if (path != NULL && stat(path, &info) == 0 && S_ISREG(info.st_mode) &&
        (info.st_mode & S_IROTH) != 0) {
        (void)snprintf(text, sizeof(text),
                       "%.150s holds a secret that every user can read (mode %03o); run chmod o-r",
                       nats_secret_name(path), (unsigned)(info.st_mode & 0777));
        report(reach, CONFIG_WARNING, place, text);
    }
}

/* White space may be part of a password, so it is kept; but it is more often a slip. */
static void check_spaces(const struct reach *reach, const struct config_secret *secret,
                         const char *value)
{
    char text[ERR_TEXT_BYTES];
    if (isspace((unsigned char)value[0]) || isspace((unsigned char)value[strlen(value) - 1]) ||
        strchr(value, '\n') != NULL) {
        (void)snprintf(text, sizeof(text),
                       "%.120s: the value starts or ends with white space, or has several lines; "
                       "all of it is sent to the server",
                       nats_secret_name(secret->text));
        report(reach, CONFIG_WARNING, secret->place, text);
    }
}

static void check_encoding(const struct reach *reach, const struct config_secret *secret,
                           const char *value)
{
    char text[ERR_TEXT_BYTES];
    const char *end = value + strlen(value);
    uint32_t point = 0;
    for (size_t length = 1; length > 0; value += length) {
        length = text_decode(value, (size_t)(end - value), &point);
    }
    if (value < end) {
        (void)snprintf(
            text, sizeof(text),
            "%.120s: the value is not UTF-8, so the server will reject it; save it as UTF-8",
            nats_secret_name(secret->text));
        report(reach, CONFIG_WARNING, secret->place, text);
    }
}

static void check_secret(const struct reach *reach, const struct config_secret *secret,
                         enum secret_kind kind)
{
    char path[PATH_BYTES];
    struct err err = {0};
    char *text = NULL;
    bool is_file = secret->source == SECRET_FILE &&
                   secret_path(secret->text, reach->config->path, path, sizeof(path));
    if (secret->source != SECRET_FILE && secret->source != SECRET_ENV) {
        return;
    }
    if (secret_fetch(secret, reach->config->path, -1, &text, &err) == ST_OK) {
        const struct nats_login keys = {
            .nkey = kind == NKEY_TEXT ? text : NULL,
            .nkey_file = kind == NKEY_TEXT && is_file ? path : NULL,
            .creds = kind == CREDS_TEXT ? text : NULL,
            .creds_file = kind == CREDS_TEXT && is_file ? path : NULL,
        };
        check_mode(reach, secret->place, is_file ? path : NULL);
        if (kind == PLAIN_TEXT) {
            check_spaces(reach, secret, text);
            check_encoding(reach, secret, text);
        }
        (void)nats_login_check_keys(&keys, reach->now_s, NULL, &err);
    } else if (secret->source == SECRET_ENV && err.status == ST_NOT_FOUND) {
        err.status = ST_AGAIN;
    }
    if (err.status != ST_OK) {
        report_failure(reach, secret->place, NULL, &err);
    }
    secret_forget(text);
}

static void check_context_keys(const struct reach *reach, struct config_place place,
                               const struct nats_context *context)
{
    const struct nats_login *login = &context->login;
    struct err err = {0};
    if (nats_login_check_keys(login, reach->now_s, NULL, &err) != ST_OK) {
        report_failure(reach, place, context->name, &err);
    }
    check_mode(reach, place, login->creds_file);
    check_mode(reach, place, login->nkey_file);
}

/* The contexts and TLS settings that a connection with this login would use. */
static void check_connection(const struct reach *reach, const struct config_region *region,
                             const struct config_login *which)
{
    const struct config_nats *nats = &region->nats;
    const struct config_login without_secrets = {.place = which->place, .context = which->context};
    struct login login = {.region = region, .which = &without_secrets, .cancel_fd = -1};
    struct err err = {0};
    struct config_place place = which->context != NULL  ? which->place
                                : nats->context != NULL ? nats->context_place
                                                        : nats->tls.place;
    login_resolve(&login, reach->config->path);
    if (login.status != ST_OK) {
        report_failure(reach, place, NULL, &login.err);
    } else {
        check_context_keys(reach, place, which->context != NULL ? &login.named : &login.context);
        place = nats->tls.place.line != 0 ? nats->tls.place : place;
        check_mode(reach, place, login.login.cert_file != NULL ? login.login.key_file : NULL);
        if (nats_login_check_tls(&login.login, reach->now_s, &err) != ST_OK) {
            report_failure(reach, place, NULL, &err);
        }
    }
    login_forget(&login);
}

static void check_login(const struct reach *reach, const struct config_region *region,
                        const struct config_login *login)
{
    check_secret(reach, &login->user, PLAIN_TEXT);
    check_secret(reach, &login->password, PLAIN_TEXT);
    check_secret(reach, &login->token, PLAIN_TEXT);
    check_secret(reach, &login->nkey, NKEY_TEXT);
    check_secret(reach, &login->creds, CREDS_TEXT);
    check_connection(reach, region, login);
}

static void check_logins(const struct reach *reach, const struct config_region *region,
                         const struct config_list *list)
{
    const struct config_login *logins = list->rows;
    for (size_t i = 0; i < list->count; i++) {
        check_login(reach, region, &logins[i]);
    }
}

static void check_ca_file(const struct reach *reach, const char *ca_file, struct config_place place)
{
    char path[PATH_BYTES];
    struct err err = {0};
    const struct nats_login trust = {.ca_file = path};
    if (ca_file != NULL && secret_path(ca_file, reach->config->path, path, sizeof(path)) &&
        nats_login_check_tls(&trust, reach->now_s, &err) != ST_OK) {
        report_failure(reach, place, NULL, &err);
    }
}

static void check_cluster_url(const struct reach *reach, const struct config_kube_cluster *cluster,
                              enum kube_identity identity, struct kube_client *client)
{
    struct err err = {0};
    char text[ERR_TEXT_BYTES];
    if (identity == KUBE_IDENTITY_VIEW) {
        if (kube_check_distinct(reach->config, cluster->region, client, 0, NULL, &err) != ST_OK) {
            report(reach, err.status == ST_AGAIN ? CONFIG_WARNING : CONFIG_ERROR, cluster->place,
                   err.text);
        }
        return;
    }
    AUTO(kube_close_at) struct kube_client *view = NULL;
    if (kube_connect(&view, reach->config, cluster->region, KUBE_IDENTITY_VIEW, &err) == ST_OK &&
        kube_overlap(view, client) == KUBE_SHARES_NOTHING) {
        (void)snprintf(text, sizeof(text),
                       "the context and the operate_context of %.40s do not have the same URL; "
                       "only a plan can check that they are one cluster",
                       cluster->region);
        report(reach, CONFIG_WARNING, cluster->place, text);
    }
}

/* Opening a client reads its files, and runs no exec plugin. */
static void check_clusters(const struct reach *reach, enum kube_identity identity)
{
    const struct config_kube_cluster *cluster = NULL;
    for (size_t i = 0; (cluster = config_kube_cluster_at(reach->config, i)) != NULL; i++) {
        AUTO(kube_close_at) struct kube_client *client = NULL;
        struct err err = {0};
        char text[ERR_TEXT_BYTES];
        if (identity == KUBE_IDENTITY_OPERATOR && cluster->operate_context == NULL) {
            continue;
        }
        if (kube_connect(&client, reach->config, cluster->region, identity, &err) != ST_OK) {
            report_failure(reach, cluster->place, NULL, &err);
        } else {
            check_cluster_url(reach, cluster, identity, client);
        }
        if (client != NULL && kube_warning(client) != NULL) {
            (void)snprintf(text, sizeof(text), "kubeconfig context %.100s: %s",
                           kube_context(client), kube_warning(client));
            report(reach, CONFIG_WARNING, cluster->place, text);
        }
    }
}

static void check_webhooks(const struct reach *reach)
{
    const struct config_webhook *rows = reach->config->notifications.webhooks.rows;
    for (size_t i = 0; i < reach->config->notifications.webhooks.count; i++) {
        const struct config_webhook_header *headers = rows[i].headers.rows;
        check_secret(reach, &rows[i].url, PLAIN_TEXT);
        check_secret(reach, &rows[i].routing_key, PLAIN_TEXT);
        for (size_t k = 0; k < rows[i].headers.count; k++) {
            check_secret(reach, &headers[k].value, PLAIN_TEXT);
        }
        check_ca_file(reach, rows[i].ca_file, rows[i].place);
    }
}

void config_reach(const struct config *config, struct config_problems *problems)
{
    struct reach reach = {config, problems, CONFIG_ERROR, clock_wall_ns() / NS_PER_S};
    const struct config_region *regions = config->regions.rows;
    const struct config_provider *providers = config->dns.providers.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        if (config_region_has_urls(&regions[i])) {
            check_login(&reach, &regions[i], &regions[i].nats.view);
            check_logins(&reach, &regions[i], &regions[i].nats.observe);
        }
    }
    check_clusters(&reach, KUBE_IDENTITY_VIEW);
    reach.if_missing = CONFIG_WARNING;
    check_clusters(&reach, KUBE_IDENTITY_OPERATOR);
    for (size_t i = 0; i < config->regions.count; i++) {
        const struct config_operator *logins = &regions[i].nats.operator_login;
        if (config_region_has_urls(&regions[i])) {
            if (logins->sys.place.line != 0) {
                check_login(&reach, &regions[i], &logins->sys);
            }
            check_logins(&reach, &regions[i], &logins->app);
        }
    }
    for (size_t i = 0; i < config->dns.providers.count; i++) {
        bool is_tsig = provider_traits_at(providers[i].type)->has_tsig_key;
        check_secret(&reach, &providers[i].key, is_tsig ? TSIG_TEXT : PLAIN_TEXT);
        check_secret(&reach, &providers[i].secret, PLAIN_TEXT);
        check_ca_file(&reach, providers[i].ca_file, providers[i].place);
    }
    check_webhooks(&reach);
}
