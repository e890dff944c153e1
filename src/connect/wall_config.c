/*
 * wall_config.c - reduce a configuration to what the read-only wallboard needs.
 *
 * Why:   any passer-by can touch a wallboard. It opens only the `view` login, which must not be a
 *        privileged login under another name.
 * How:   logins are compared by their source, and files also by inode, which catches links. Then
 *        all other logins are wiped from the configuration.
 * Rules: only contexts are read here, and a key file that an embedded key must be compared with;
 *        both are wiped at once. Excess permissions of `view` on the server are not detected.
 * See:   docs/reference/configuration.md "Logins"; tests/unit/connect/test_wall_config.c
 */
#include "farshore/connect/wall_config.h"

#include <string.h>
#include <sys/stat.h>

#include "farshore/base/text.h"
#include "farshore/config/config_kube.h"
#include "farshore/config/config_schema.h"
#include "farshore/config/secret.h"
#include "farshore/connect/login.h"

#define PATH_BYTES 4096
#define REMEDY "The wallboard needs a view-only user as `view`; \"farshore setup users\" prints one"

static bool is_same_file(const char *config_path, const char *a, const char *b)
{
    char paths[2][PATH_BYTES];
    struct stat info[2];

    if (!secret_path(a, config_path, paths[0], sizeof(paths[0])) ||
        !secret_path(b, config_path, paths[1], sizeof(paths[1]))) {
        return false;
    }
    return strcmp(paths[0], paths[1]) == 0 ||
           (stat(paths[0], &info[0]) == 0 && stat(paths[1], &info[1]) == 0 &&
            info[0].st_dev == info[1].st_dev && info[0].st_ino == info[1].st_ino);
}

static bool is_same_secret(const char *config_path, const struct config_secret *a,
                           const struct config_secret *b)
{
    if (a->source == SECRET_NONE || a->source != b->source || a->text == NULL || b->text == NULL) {
        return false;
    }
    return strcmp(a->text, b->text) == 0 ||
           (a->source == SECRET_FILE && is_same_file(config_path, a->text, b->text));
}

/* A login's identity, as far as it is known without a server. */
struct identity {
    struct config_login login;   /* for a context: its user, token and key files */
    struct nats_context context; /* zero without one */
    bool is_unknown;             /* its context cannot be read */
};

static struct config_secret secret_of(enum secret_source source, const char *text)
{
    return (struct config_secret){.source = text != NULL ? source : SECRET_NONE, .text = text};
}

/* The caller frees out->context with nats_context_destroy(). */
static void identify(struct identity *out, const char *config_path,
                     const struct config_login *login)
{
    const struct nats_login *from = &out->context.login;
    *out = (struct identity){.login = *login};
    if (login->context != NULL) {
        out->is_unknown =
            login_read_context(&out->context, login->context, config_path, true, NULL) != ST_OK;
        out->login.user = secret_of(SECRET_INLINE, from->user);
        out->login.token = secret_of(SECRET_INLINE, from->token);
        out->login.nkey = secret_of(SECRET_FILE, from->nkey_file);
        out->login.creds = secret_of(SECRET_FILE, from->creds_file);
    }
}

static bool has_embedded_key(const struct identity *who)
{
    return who->context.login.creds != NULL || who->context.login.nkey != NULL;
}

static bool is_anonymous(const struct identity *who)
{
    const struct config_login *login = &who->login;
    return !who->is_unknown && !has_embedded_key(who) && login->user.source == SECRET_NONE &&
           login->token.source == SECRET_NONE && login->nkey.source == SECRET_NONE &&
           login->creds.source == SECRET_NONE;
}

/* The user's public key, from its context or its key file; "" when it has none. */
static void get_user_key(char *out, const char *config_path, const struct identity *who)
{
    char path[PATH_BYTES];
    struct nats_login keys = who->context.login;
    const struct config_secret *file =
        who->login.creds.source == SECRET_FILE ? &who->login.creds : &who->login.nkey;
    if (who->login.context == NULL && file->source == SECRET_FILE &&
        secret_path(file->text, config_path, path, sizeof(path))) {
        keys.nkey_file = path; /* the seed is found in creds too */
    }
    (void)nats_login_check_keys(&keys, 0, out, NULL);
}

static bool is_same_key(const char *config_path, const struct identity *a, const struct identity *b)
{
    char keys[2][NATS_USER_KEY_BYTES];
    if (!has_embedded_key(a) && !has_embedded_key(b)) {
        return false;
    }
    get_user_key(keys[0], config_path, a);
    get_user_key(keys[1], config_path, b);
    return keys[0][0] != '\0' && strcmp(keys[0], keys[1]) == 0;
}

/* Creds beside a user or token are the sentinel of an auth callout, which all its users share. */
static bool is_for_callout(const struct identity *who)
{
    return (who->login.creds.source != SECRET_NONE || who->context.login.creds != NULL) &&
           (who->login.user.source != SECRET_NONE || who->login.token.source != SECRET_NONE);
}

/* Passwords are not compared: the same user may get its password from two different sources. */
static bool is_same_identity(const char *config_path, const struct identity *a,
                             const struct identity *b)
{
    if (is_anonymous(a) && is_anonymous(b)) { /* only a client certificate can differ */
        const char *first = a->context.login.cert_file;
        const char *second = b->context.login.cert_file;
        return first == NULL || second == NULL ? first == second
                                               : is_same_file(NULL, first, second);
    }
    if ((a->login.context != NULL && text_equal(a->login.context, b->login.context)) ||
        is_same_secret(config_path, &a->login.user, &b->login.user) ||
        is_same_secret(config_path, &a->login.token, &b->login.token)) {
        return true;
    }
    return !(is_for_callout(a) && is_for_callout(b)) &&
           (is_same_secret(config_path, &a->login.nkey, &b->login.nkey) ||
            is_same_secret(config_path, &a->login.creds, &b->login.creds) ||
            is_same_key(config_path, a, b));
}

static bool is_among(const char *config_path, const struct identity *view,
                     const struct config_login *logins, size_t count)
{
    bool is_found = false;
    for (size_t i = 0; i < count && !is_found; i++) {
        if (logins[i].place.line != 0) {
            struct identity other;
            identify(&other, config_path, &logins[i]);
            is_found = is_same_identity(config_path, view, &other);
            nats_context_destroy(&other.context);
        }
    }
    return is_found;
}

/* The key of the stronger login that is the same as view; NULL when there is none. */
static const char *stronger_use(const char *config_path, const struct identity *view,
                                const struct config_nats *nats)
{
    const struct config_list *app = &nats->operator_login.app;
    if (is_among(config_path, view, nats->observe.rows, nats->observe.count)) {
        return "observe";
    }
    if (is_among(config_path, view, &nats->operator_login.sys, 1)) {
        return "operator.sys";
    }
    return is_among(config_path, view, app->rows, app->count) ? "operator.app" : NULL;
}

/* A shared `view` is reported for the first region only. */
static bool is_reported(const struct config_problems *problems, struct config_place place)
{
    for (size_t i = 0; i < problems->count; i++) {
        if (memcmp(&problems->rows[i].place, &place, sizeof(place)) == 0) {
            return true;
        }
    }
    return false;
}

/* Compares with the logins of every region, since all regions have the same accounts. */
static void check_region(const struct config *config, const struct config_region *region,
                         struct config_problems *problems)
{
    const struct config_region *regions = config->regions.rows;
    const struct config_nats *nats = &region->nats;
    const struct config_login implied = {.place = nats->context != NULL ? nats->context_place
                                                                        : nats->place,
                                         .context = nats->context};
    bool has_view = nats->view.place.line != 0;
    struct identity view;

    identify(&view, config->path, has_view ? &nats->view : &implied);
    for (size_t i = 0; i < config->regions.count && !is_reported(problems, view.login.place); i++) {
        const char *use = stronger_use(config->path, &view, &regions[i].nats);
        if (use != NULL) {
            config_problem_add(
                problems, CONFIG_ERROR, view.login.place,
                "region %.40s: %s is the same login as %s of %.40s. " REMEDY, region->name,
                !has_view && nats->context != NULL ? "context" : "view", use, regions[i].name);
        }
    }
    if (!has_view && nats_context_has_url_login(&view.context)) {
        config_problem_add(problems, CONFIG_ERROR, view.login.place,
                           "region %.40s: the URLs of its context have different logins. " REMEDY,
                           region->name);
    }
    nats_context_destroy(&view.context);
}

bool wall_config_check(const struct config *config, struct config_problems *problems)
{
    const struct config_region *regions = config->regions.rows;
    const struct config_kube_cluster *cluster = NULL;

    memset(problems, 0, sizeof(*problems));
    problems->file = config->path != NULL ? config->path : "configuration";
    for (size_t i = 0; i < config->regions.count; i++) {
        if (config_region_has_urls(&regions[i])) {
            check_region(config, &regions[i], problems);
        }
    }
    for (size_t i = 0; (cluster = config_kube_cluster_at(config, i)) != NULL; i++) {
        if (text_equal(cluster->context, cluster->operate_context)) {
            config_problem_add(
                problems, CONFIG_ERROR, cluster->place,
                "region %.40s: its Kubernetes context is also its operate_context. The "
                "wallboard needs a read-only one; \"farshore config rbac\" prints its "
                "permissions",
                config_shown(config, cluster->region));
        }
    }
    return problems->errors == 0;
}

/* The text is in the configuration's own writable memory, so casting away const is safe. */
static void wipe(struct config_secret *secret)
{
    char *text = NULL;

    memcpy(&text, &secret->text, sizeof(text));
    if (text != NULL) {
        explicit_bzero(text, strlen(text));
    }
    memset(secret, 0, sizeof(*secret));
}

static void drop_login(struct config_login *login)
{
    wipe(&login->user);
    wipe(&login->password);
    wipe(&login->token);
    wipe(&login->nkey);
    wipe(&login->creds);
    wipe(&(struct config_secret){.text = login->context});
    memset(login, 0, sizeof(*login));
}

static void drop_logins(struct config_list *list)
{
    struct config_login *logins = list->rows;
    for (size_t i = 0; i < list->count; i++) {
        drop_login(&logins[i]);
    }
    memset(list, 0, sizeof(*list));
}

static void drop_stronger_logins(struct config_nats *nats)
{
    drop_logins(&nats->observe);
    drop_login(&nats->operator_login.sys);
    drop_logins(&nats->operator_login.app);
    memset(&nats->operator_login, 0, sizeof(nats->operator_login));
}

static void drop_webhooks(struct config_list *list)
{
    struct config_webhook *webhooks = list->rows;
    for (size_t i = 0; i < list->count; i++) {
        struct config_webhook_header *headers = webhooks[i].headers.rows;
        wipe(&webhooks[i].url);
        wipe(&webhooks[i].routing_key);
        for (size_t k = 0; k < webhooks[i].headers.count; k++) {
            wipe(&headers[k].value);
        }
    }
    memset(list, 0, sizeof(*list));
}

void wall_config_strip(struct config *config)
{
    struct config_region *regions = config->regions.rows;
    struct config_provider *providers = config->dns.providers.rows;
    struct config_kube_cluster *clusters = config->kubernetes.clusters.rows;

    for (size_t i = 0; i < config->regions.count; i++) {
        drop_stronger_logins(&regions[i].nats);
    }
    drop_stronger_logins(&config->nats);
    for (size_t i = 0; i < config->kubernetes.clusters.count; i++) {
        clusters[i].operate_context = NULL;
    }
    config->kubernetes.argocd.hub.operate_context = NULL;
    for (size_t i = 0; i < config->dns.providers.count; i++) {
        providers[i].command = (struct config_list){0}; /* a program that can write */
        wipe(&providers[i].key);
        wipe(&providers[i].secret);
        providers[i].is_stripped = true;
    }
    drop_webhooks(&config->notifications.webhooks);
}
