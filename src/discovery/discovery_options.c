/*
 * discovery_options.c - the logins for discovery, from the options and the nats CLI's variables.
 *
 * Rules: an option outranks its variable, and --context ignores all of the variables. URLs that are
 *        given replace those of the contexts, as in the nats CLI. A login only says where its secret
 *        is; no secret is taken from the command line, and no message repeats a URL's login.
 * See:   docs/reference/users.md "Options and variables"; natscli/cli/util.go, loadContext()
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/text.h"
#include "farshore/config/config_schema.h"
#include "farshore/config/secret.h"
#include "farshore/discovery/discovery.h"
#include "farshore/net/nats_context.h"

/* The login inside $NATS_URL is moved here, where a configuration can refer to it. */
#define URL_USER "FARSHORE_URL_USER"
#define URL_PASSWORD "FARSHORE_URL_PASSWORD"

static const struct config_place given = {1, 1};

static const char *variable(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

/* A relative path in a configuration would start at that file's folder. */
static enum fs_status make_absolute(const char *path, char out[DISCOVERY_PATH_BYTES],
                                    struct err *err)
{
    char folder[DISCOVERY_PATH_BYTES] = "";
    bool is_relative = path[0] != '/' && strncmp(path, "~/", 2) != 0;
    if ((is_relative && getcwd(folder, sizeof(folder)) == NULL) ||
        snprintf(out, DISCOVERY_PATH_BYTES, "%s%s%s", folder, is_relative ? "/" : "", path) >=
            DISCOVERY_PATH_BYTES ||
        !text_is_clean(out, strlen(out))) {
        return err_set(err, ST_INVALID, "a path is too long, or has control characters");
    }
    return ST_OK;
}

/* As in the nats CLI, the scheme may be left out. Returns what is wrong with the URL, or NULL. */
static const char *add_url(struct discovery_urls *urls, const char *text, size_t length)
{
    char url[DISCOVERY_URL_BYTES];
    bool has_scheme = memmem(text, length, "://", 3) != NULL;
    int written =
        snprintf(url, sizeof(url), "%s%.*s", has_scheme ? "" : "nats://", (int)length, text);
    const char *problem = written >= DISCOVERY_URL_BYTES
                              ? "it is too long"
                              : config_value_problem(KIND_NATS_URL, url, strlen(url));
    if (problem == NULL) {
        (void)discovery_add_url(urls, url);
    }
    return problem;
}

static void set_decoded(const char *name, char *text)
{
    char *out = text;
    for (const char *in = text; *in != '\0'; in++) {
        if (in[0] == '%' && strspn(in + 1, "0123456789abcdefABCDEF") >= 2) {
            const char digits[] = {in[1], in[2], '\0'};
            *out++ = (char)strtol(digits, NULL, 16);
            in += 2;
        } else {
            *out++ = *in;
        }
    }
    *out = '\0';
    (void)setenv(name, text, 1);
}

/* Cut "user:password@" or "token@" out of a URL, and make it the login. */
static void move_url_login(char *url, struct config_login *login)
{
    char *scheme_end = strstr(url, "://");
    char *user = scheme_end != NULL ? scheme_end + 3 : url;
    char *at = strrchr(user, '@');
    if (at == NULL) {
        return;
    }
    secret_forbid_core();
    *at = '\0';
    char *colon = strchr(user, ':');
    if (colon != NULL) {
        *colon = '\0';
        set_decoded(URL_PASSWORD, colon + 1);
        login->password = (struct config_secret){SECRET_ENV, URL_PASSWORD, given, NULL};
    }
    set_decoded(URL_USER, user);
    *(colon != NULL ? &login->user : &login->token) =
        (struct config_secret){SECRET_ENV, URL_USER, given, NULL};
    login->place = given;
    memmove(user, at + 1, strlen(at + 1) + 1);
}

/* login: where a login inside a URL goes; NULL refuses one. */
static enum fs_status take_urls(const char *list, const char *what, struct discovery_urls *urls,
                                struct config_login *login, struct err *err)
{
    if (login == NULL && strchr(list, '@') != NULL) {
        return err_set(err, ST_INVALID,
                       "%s must not contain a login, because other users can read a command "
                       "line. Use --user with --password-env, or --context",
                       what);
    }
    AUTO_FREE char *copy = strdup(list);
    char *rest = NULL;
    const char *problem = copy == NULL ? "out of memory" : NULL;
    for (char *url = copy != NULL ? strtok_r(copy, ", ", &rest) : NULL;
         url != NULL && problem == NULL; url = strtok_r(NULL, ", ", &rest)) {
        if (login != NULL) {
            move_url_login(url, login);
        }
        problem = add_url(urls, url, strlen(url));
    }
    if (copy != NULL) {
        explicit_bzero(copy, strlen(list));
    }
    problem = problem == NULL && urls->count == 0 ? "it is empty" : problem;
    return problem == NULL
               ? ST_OK
               : err_set(err, ST_INVALID, "%s must be nats://host:port or tls://host:port: %s",
                         what, problem);
}

static enum fs_status take_file(struct discovery_login *login, struct config_secret *secret,
                                const char *path, struct err *err)
{
    *secret = (struct config_secret){SECRET_FILE, login->path, given, NULL};
    return make_absolute(path, login->path, err);
}

static enum fs_status take_user(struct config_login *source, const struct options *options,
                                bool uses_env, struct err *err)
{
    const char *password = options->password_env;
    if (password == NULL && uses_env && variable("NATS_PASSWORD") != NULL) {
        password = "NATS_PASSWORD";
    }
    if (options->user == NULL && (!uses_env || variable("NATS_USER") == NULL)) {
        return err_set(err, ST_INVALID, "--password-env needs --user");
    }
    if (options->user != NULL && password == NULL) {
        return err_set(err, ST_INVALID, "--user needs --password-env VAR, or $NATS_PASSWORD");
    }
    if (password == NULL) { /* the nats CLI takes a user without a password as a token */
        source->token = (struct config_secret){SECRET_ENV, "NATS_USER", given, NULL};
        return ST_OK;
    }
    source->user = options->user != NULL
                       ? (struct config_secret){SECRET_INLINE, options->user, given, NULL}
                       : (struct config_secret){SECRET_ENV, "NATS_USER", given, NULL};
    source->password = (struct config_secret){SECRET_ENV, password, given, NULL};
    return ST_OK;
}

/* Leaves the place of the login's source at line 0 when no credentials are given. */
static enum fs_status take_credentials(struct discovery_login *login, const struct options *options,
                                       bool uses_env, struct err *err)
{
    struct config_login *source = &login->source;
    bool has_user = options->user != NULL || options->password_env != NULL;
    bool is_env = uses_env && !has_user && options->creds == NULL && options->nkey == NULL;
    const char *creds = is_env ? variable("NATS_CREDS") : options->creds;
    const char *nkey = is_env ? variable("NATS_NKEY") : options->nkey;
    source->place = given;
    if (creds != NULL) { /* an auth callout needs a user or token beside its sentinel's creds */
        enum fs_status status = take_file(login, &source->creds, creds, err);
        if (has_user ||
            (is_env && variable("NATS_USER") != NULL && variable("NATS_PASSWORD") != NULL)) {
            TRY(status);
            return take_user(source, options, uses_env, err);
        }
        if (is_env && variable("NATS_TOKEN") != NULL) {
            source->token = (struct config_secret){SECRET_ENV, "NATS_TOKEN", given, NULL};
        }
        return status;
    }
    if (nkey != NULL) {
        return take_file(login, &source->nkey, nkey, err);
    }
    if (has_user || (is_env && variable("NATS_USER") != NULL)) {
        return take_user(source, options, uses_env, err);
    }
    if (is_env && variable("NATS_TOKEN") != NULL) {
        source->token = (struct config_secret){SECRET_ENV, "NATS_TOKEN", given, NULL};
        return ST_OK;
    }
    source->place.line = 0;
    return ST_OK;
}

static enum fs_status take_tls(struct discovery *found, const struct options *options,
                               bool uses_env, struct err *err)
{
    static const char *const names[] = {"NATS_CA", "NATS_CERT", "NATS_KEY"};
    const char *const paths[] = {options->tls_ca, options->tls_cert, options->tls_key};
    const char **const members[] = {&found->tls.ca, &found->tls.cert, &found->tls.key};
    found->tls.is_first = options->tls_first;
    found->tls.place.line = options->tls_first ? 1 : 0;
    for (size_t i = 0; i < 3; i++) {
        const char *path = paths[i] == NULL && uses_env ? variable(names[i]) : paths[i];
        if (path != NULL && make_absolute(path, found->tls_paths[i], err) != ST_OK) {
            return ST_INVALID;
        }
        if (path != NULL) {
            *members[i] = found->tls_paths[i];
            found->tls.place = given;
        }
    }
    return (found->tls.cert == NULL) == (found->tls.key == NULL)
               ? ST_OK
               : err_set(err, ST_INVALID, "a client certificate needs both --tlscert and --tlskey");
}

static enum fs_status take_context(struct discovery_login *login, const char *name, struct err *err)
{
    struct nats_context context;
    struct err cause = {0};
    const char *ending = strrchr(name, '.');
    bool is_path = strchr(name, '/') != NULL || text_equal(ending, ".json");
    if (!text_is_clean(name, strlen(name))) {
        return err_set(err, ST_INVALID, "the name of a context must not have control characters");
    }
    if (is_path && make_absolute(name, login->path, err) != ST_OK) {
        return ST_INVALID;
    }
    login->source = (struct config_login){.place = given, .context = is_path ? login->path : name};
    snprintf(login->label, sizeof(login->label), "context %s", name);
    secret_forbid_core();
    enum fs_status status = nats_context_read(&context, login->source.context, &cause);
    if (status != ST_OK) {
        return err_set(err, ST_REFUSED, "%s%s", cause.text,
                       status == ST_NOT_FOUND ? ". \"nats context ls\" lists the contexts" : "");
    }
    const char *problem = NULL;
    nats_context_drop_url_logins(&context);
    for (size_t i = 0; i < context.url_count; i++) {
        const char *wrong = add_url(&login->urls, context.urls[i], strlen(context.urls[i]));
        problem = wrong != NULL ? wrong : problem;
    }
    nats_context_destroy(&context);
    if (login->urls.count == 0) {
        return err_set(err, ST_REFUSED,
                       "%s has no URL of the form nats://host:port or tls://host:port: %s",
                       login->label, problem);
    }
    return ST_OK;
}

/* By name, so that the order of the arguments changes nothing. */
static enum fs_status take_contexts(struct discovery *found, struct option_list names,
                                    const struct discovery_urls *instead, struct err *err)
{
    enum fs_status status = ST_OK;
    qsort((void *)names.rows, names.count, sizeof(names.rows[0]), text_compare_items);
    for (size_t i = 0; i < names.count && status == ST_OK; i++) {
        if (i > 0 && strcmp(names.rows[i - 1], names.rows[i]) == 0) {
            continue;
        }
        struct discovery_login *login = &found->logins[found->login_count++];
        status = take_context(login, names.rows[i], err);
        if (instead->count > 0) {
            login->urls = *instead;
        }
    }
    return status;
}

enum fs_status discovery_read_options(struct discovery *found, const struct options *options,
                                      bool uses_env, struct err *err)
{
    struct option_list contexts = options->contexts;
    struct discovery_login *login = &found->logins[0];
    struct config_login in_url = {0};
    struct discovery_urls urls = {0};
    bool has_no_context = contexts.count == 0;
    if (contexts.count > DISCOVERY_CONTEXTS) {
        return err_set(err, ST_INVALID, "--context is given too often");
    }
    TRY(take_tls(found, options, has_no_context, err));
    TRY(take_credentials(login, options, has_no_context, err));
    if (options->url != NULL) {
        TRY(take_urls(options->url, "--url", &urls, NULL, err));
    } else if (uses_env && has_no_context && variable("NATS_URL") != NULL) {
        TRY(take_urls(variable("NATS_URL"), "$NATS_URL", &urls, &in_url, err));
    }
    if (login->source.place.line == 0) {
        login->source = in_url;
    }
    bool has_login = login->source.place.line != 0;
    if (uses_env && has_no_context && !(has_login && urls.count > 0) &&
        variable("NATS_CONTEXT") != NULL) {
        contexts.rows[contexts.count++] = variable("NATS_CONTEXT");
    }
    if (has_login || contexts.count == 0) {
        login->source.is_anonymous = !has_login;
        login->source.place = given;
        login->urls = urls;
        text_copy(login->label, sizeof(login->label),
                  has_login ? "the given login" : "the anonymous login");
        found->login_count = 1;
    }
    return take_contexts(found, contexts, &urls, err);
}
