/*
 * login.c - fetch the credentials and settings for one region's connection.
 *
 * Why:   secrets come from files, variables and commands, some slow; the loop must not wait.
 * How:   the region's context, its `tls` section and the login are applied in that order.
 * Rules: every text is wiped by login_forget().
 * See:   docs/reference/configuration.md "Logins"
 */
#include "farshore/connect/login.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/config/secret.h"

#define PATH_BYTES 4096

static const char *own_text(struct login *login, char *text)
{
    if (login->text_count == LOGIN_TEXTS) {
        secret_forget(text);
        return NULL;
    }
    login->texts[login->text_count++] = text;
    return text;
}

static enum fs_status fetch(struct login *login, const struct config_secret *secret,
                            const char *config_path, const char **out)
{
    char *text = NULL;
    if (login->skips_commands && secret->source == SECRET_COMMAND) {
        return ST_OK;
    }
    enum fs_status status = secret_fetch(secret, config_path, login->cancel_fd, &text, &login->err);
    if (text != NULL) {
        *out = own_text(login, text);
    }
    return status;
}

static enum fs_status keep_path(struct login *login, const char *path, const char *config_path,
                                const char **out)
{
    char room[PATH_BYTES];
    if (!secret_path(path, config_path, room, sizeof(room))) {
        return err_set(&login->err, ST_INVALID, "a path is too long");
    }
    char *copy = strdup(room);
    if (copy == NULL) {
        return err_no_memory(&login->err);
    }
    *out = own_text(login, copy);
    return ST_OK;
}

/* Creds or a seed. A file is passed on by its path, so that an error can name it. */
static enum fs_status fetch_key(struct login *login, const struct config_secret *secret,
                                const char *config_path, const char **text, const char **path)
{
    TRY(fetch(login, secret, config_path, text));
    return secret->source == SECRET_FILE ? keep_path(login, secret->text, config_path, path)
                                         : ST_OK;
}

static enum fs_status fetch_login(struct login *login, const struct config_login *which,
                                  const char *config_path)
{
    struct nats_login *out = &login->login;
    TRY(fetch(login, &which->user, config_path, &out->user));
    TRY(fetch(login, &which->password, config_path, &out->password));
    TRY(fetch(login, &which->token, config_path, &out->token));
    TRY(fetch_key(login, &which->nkey, config_path, &out->nkey, &out->nkey_file));
    return fetch_key(login, &which->creds, config_path, &out->creds, &out->creds_file);
}

static enum fs_status fetch_tls(struct login *login, const struct config_tls *tls,
                                const char *config_path)
{
    login->login.use_tls = login->login.use_tls || tls->place.line != 0;
    login->login.tls_first = login->login.tls_first || tls->is_first;
    if (tls->ca != NULL) {
        TRY(keep_path(login, tls->ca, config_path, &login->login.ca_file));
    }
    if (tls->cert != NULL) {
        TRY(keep_path(login, tls->cert, config_path, &login->login.cert_file));
    }
    if (tls->key != NULL) {
        secret_forbid_core();
        TRY(keep_path(login, tls->key, config_path, &login->login.key_file));
    }
    return ST_OK;
}

enum fs_status login_read_context(struct nats_context *out, const char *name,
                                  const char *config_path, bool with_login, struct err *err)
{
    char path[PATH_BYTES];
    struct err cause = {0};
    bool is_path = strchr(name, '/') != NULL && secret_path(name, config_path, path, sizeof(path));
    const char *which = is_path ? path : name;
    secret_forbid_core();
    enum fs_status status = with_login ? nats_context_read(out, which, &cause)
                                       : nats_context_read_servers(out, which, &cause);
    if (status == ST_NOT_FOUND) { /* the name comes first, since a screen may cut the rest */
        return err_set(err, status, "there is no nats context %s (%s)", nats_secret_name(name),
                       cause.text + strlen("context "));
    }
    return status == ST_OK ? ST_OK : err_set(err, status, "%s", cause.text);
}

/* A login in the configuration replaces the context's credentials; the two never mix. */
static enum fs_status use_region_context(struct login *login, const char *config_path,
                                         bool with_login)
{
    TRY(login_read_context(&login->context, login->region->nats.context, config_path, with_login,
                           &login->err));
    login->has_context = true;
    login->urls = (const char *const *)login->context.urls;
    login->url_count = login->context.url_count;
    login->inbox_prefix = login->context.inbox_prefix;
    login->login = login->context.login;
    return ST_OK;
}

/*
 * A login's own context gives the credentials; the servers stay the region's. Its client
 * certificate comes first, as it may identify the user. Its CA yields only to `tls.ca`.
 */
static enum fs_status use_login_context(struct login *login, const char *name,
                                        const char *config_path)
{
    TRY(login_read_context(&login->named, name, config_path, true, &login->err));
    const struct nats_login region = login->login;
    struct nats_login *out = &login->login;
    *out = login->named.login;
    out->use_tls = out->use_tls || region.use_tls;
    out->tls_first = out->tls_first || region.tls_first;
    if (out->ca_file == NULL || login->region->nats.tls.ca != NULL) {
        out->ca_file = region.ca_file;
    }
    if (out->cert_file == NULL) {
        out->cert_file = region.cert_file;
        out->key_file = region.key_file;
    }
    login->inbox_prefix = login->named.inbox_prefix;
    return ST_OK;
}

void login_resolve(struct login *login, const char *config_path)
{
    const struct config_nats *nats = &login->region->nats;
    const struct config_login *which = login->which != NULL ? login->which : &nats->view;
    bool has_login = which->place.line != 0;
    login_forget(login);
    err_reset(&login->err);
    login->urls = nats->urls.rows;
    login->url_count = nats->urls.count;
    login->status =
        nats->context != NULL ? use_region_context(login, config_path, !has_login) : ST_OK;
    if (login->status == ST_OK) {
        login->status = fetch_tls(login, &nats->tls, config_path);
    }
    if (login->status == ST_OK && has_login) {
        login->status = which->context != NULL
                            ? use_login_context(login, which->context, config_path)
                            : fetch_login(login, which, config_path);
    }
}

/* Reset the members without freeing or wiping what they point to. */
static void clear_members(struct login *login)
{
    login->text_count = 0;
    login->has_context = false;
    memset(&login->named, 0, sizeof(login->named));
    memset(&login->login, 0, sizeof(login->login));
    login->urls = NULL;
    login->url_count = 0;
    login->inbox_prefix = NULL;
}

struct nats_endpoint login_region(const struct login *login, const struct nats_login_source *source)
{
    return (struct nats_endpoint){.name = login->region->name,
                                  .urls = login->urls,
                                  .url_count = login->url_count,
                                  .login = login->login,
                                  .source = *source,
                                  .inbox_prefix = login->inbox_prefix};
}

struct nats_endpoint login_shared_region(const struct login *login,
                                         const struct nats_login_source *source)
{
    struct nats_endpoint endpoint = login_region(login, source);
    endpoint.share_key = login->which != NULL ? (const void *)login->which : login->region;
    return endpoint;
}

void login_take(struct login *out, struct login *from)
{
    *out = *from;
    if (out->has_context) {
        out->urls = (const char *const *)out->context.urls; /* pointed into `from` */
    }
    clear_members(from);
}

void login_forget(struct login *login)
{
    for (size_t i = 0; i < login->text_count; i++) {
        secret_forget(login->texts[i]);
    }
    if (login->has_context) {
        nats_context_destroy(&login->context);
    }
    nats_context_destroy(&login->named);
    clear_members(login);
}

static enum fs_status fetch_again(void *context, struct nats_login *out, struct err *err)
{
    struct login_renewal *renewal = context;
    renewal->login = (struct login){
        .region = renewal->region, .which = renewal->which, .cancel_fd = renewal->cancel_fd};
    login_resolve(&renewal->login, renewal->config_path);
    *out = renewal->login.login;
    enum fs_status status = renewal->login.status;
    if (status != ST_OK) {
        (void)err_set(err, status, "%s", renewal->login.err.text);
        login_forget(&renewal->login);
    }
    return status;
}

static void forget_renewed(void *context)
{
    login_forget(&((struct login_renewal *)context)->login);
}

struct nats_login_source login_renewal_begin(struct login_renewal *renewal,
                                             const struct config_region *region,
                                             const char *config_path, int cancel_fd)
{
    *renewal = (struct login_renewal){
        .region = region, .config_path = config_path, .cancel_fd = cancel_fd};
    return (struct nats_login_source){renewal, fetch_again, forget_renewed};
}
