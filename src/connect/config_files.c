/*
 * config_files.c - hash and validate the files that a long-running process depends on.
 *
 * How:   parsing certificates is slow, so it is done only when the hash has changed.
 * See:   config_files.h; tests/integration/keep_names/rotation.py
 */
#include "farshore/connect/config_files.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "farshore/base/array.h"
#include "farshore/base/hash.h"
#include "farshore/config/config.h"
#include "farshore/config/secret.h"
#include "farshore/connect/login.h"

struct scan {
    const struct config *config;
    bool validates;
    uint64_t hash;
    struct err problem; /* the first */
};

static void hash_login(struct scan *scan, const struct login *resolved)
{
    const struct nats_login *login = &resolved->login;
    const char *const texts[] = {login->user, login->password, login->token, login->nkey,
                                 login->creds};
    const char *const paths[] = {login->nkey_file, login->creds_file, login->ca_file,
                                 login->cert_file, login->key_file};
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        scan->hash = hash_text(scan->hash, texts[i] != NULL ? texts[i] : "");
    }
    for (size_t i = 0; i < resolved->url_count; i++) {
        scan->hash = hash_text(scan->hash, resolved->urls[i]);
    }
    for (size_t i = 0; i < ARRAY_COUNT(paths); i++) {
        struct stat info;
        if (paths[i] != NULL && stat(paths[i], &info) == 0) {
            scan->hash = hash_u64(scan->hash, info.st_ino);
            scan->hash = hash_bytes(scan->hash, &info.st_ctim, sizeof(info.st_ctim));
        }
    }
}

static void scan_logins(struct scan *scan, const struct config_region *region,
                        const struct config_login *logins, size_t count)
{
    for (size_t i = 0; i < count && config_region_has_urls(region) && scan->problem.status == ST_OK;
         i++) {
        struct login login = {
            .region = region, .which = &logins[i], .cancel_fd = -1, .skips_commands = true};
        login_resolve(&login, scan->config->path);
        if (login.status == ST_OK && scan->validates &&
            nats_login_check_keys(&login.login, 0, NULL, &login.err) == ST_OK) {
            (void)nats_login_check_tls(&login.login, 0, &login.err);
        }
        hash_login(scan, &login);
        scan->problem = login.err;
        login_forget(&login);
    }
}

static void scan_secret(struct scan *scan, const struct config_secret *secret)
{
    char *text = NULL;
    if (secret->source == SECRET_FILE && scan->problem.status == ST_OK) {
        (void)secret_fetch(secret, scan->config->path, -1, &text, &scan->problem);
    }
    secret_forget(text);
}

static void scan_files(struct scan *scan, enum config_reader reader)
{
    const struct config *config = scan->config;
    const struct config_region *regions = config->regions.rows;
    const struct config_webhook *webhooks = config->notifications.webhooks.rows;
    bool is_observer = reader == READER_OBSERVER;
    bool has_jobs = config->copies.auto_mirror.count > 0 || config->copies.repair_interval_ns > 0;
    for (size_t i = 0; i < config->regions.count; i++) {
        const struct config_nats *nats = &regions[i].nats;
        if (reader != READER_DOMAIN_WATCHER) {
            scan_logins(scan, &regions[i], &nats->view, 1);
        }
        if (is_observer) {
            scan_logins(scan, &regions[i], nats->observe.rows, nats->observe.count);
        }
        if (reader == READER_DOMAIN_WATCHER || (is_observer && has_jobs)) {
            scan_logins(scan, &regions[i], nats->operator_login.app.rows,
                        nats->operator_login.app.count);
        }
    }
    for (size_t i = 0; is_observer && i < config->notifications.webhooks.count; i++) {
        scan_secret(scan, &webhooks[i].url);
        scan_secret(scan, &webhooks[i].routing_key);
    }
}

bool config_files_inspect(struct config_files *files, const struct config *config)
{
    TEXT_BUF(text);
    config_show(config, &text);
    uint64_t settings = hash_bytes(HASH_SEED, text.text, text.length);
    struct scan scan = {.config = config, .hash = settings};
    scan_files(&scan, files->reader);
    bool has_changed = scan.hash != files->all;
    if (has_changed) {
        scan = (struct scan){.config = config, .hash = settings, .validates = true};
        scan_files(&scan, files->reader);
    }
    bool is_usable = scan.problem.status == ST_OK;
    files->problem = scan.problem;
    files->all = is_usable ? scan.hash : 0;
    files->settings = is_usable ? settings : files->settings;
    return has_changed && is_usable;
}

static const char *first_error(const struct config_problems *problems)
{
    for (size_t i = 0; problems != NULL && i < problems->count; i++) {
        if (problems->rows[i].severity == CONFIG_ERROR) {
            return problems->rows[i].text;
        }
    }
    return "cannot be loaded";
}

struct config *config_files_reload(struct config_files *files, const char *path)
{
    struct config *config = calloc(1, sizeof(*config));
    AUTO_FREE struct config_problems *problems = calloc(1, sizeof(*problems));
    bool is_loaded =
        config != NULL && problems != NULL && config_load(path, config, problems) == ST_OK;
    if (!is_loaded) {
        files->all = 0;
        err_reset(&files->problem);
        (void)err_set(&files->problem, ST_INVALID, "%.200s: %s", path, first_error(problems));
    }
    if (is_loaded && config_files_inspect(files, config)) {
        return config;
    }
    config_files_free(config);
    return NULL;
}

void config_files_free(struct config *config)
{
    if (config != NULL) {
        config_destroy(config);
        free(config);
    }
}
