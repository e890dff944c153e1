/*
 * wall_config.c - a configuration for the wallboard: nothing in it but what looks.
 *
 * Why:   a wallboard hangs where anybody may touch it. It opens `view` alone, and must not be given
 *        a stronger login under that name.
 * How:   logins are compared by where they come from; files also by what they are, so that a link
 *        deceives nobody. Then all others are wiped out of the configuration.
 * Rules: no secret is fetched here. That a server allows `view` more than it should is not seen.
 * See:   docs/CONFIG.md "Logins"; tests/unit/app/test_wall_config.c
 */
#include "wall_config.h"

#include <string.h>
#include <sys/stat.h>

#include "config_schema.h"
#include "farshore/base/text.h"
#include "farshore/net/nats_context.h"
#include "secret.h"

#define PATH_BYTES 4096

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

/* The user's name makes a login; its password may be written elsewhere and be the same. */
static bool is_same_login(const char *config_path, const struct config_login *a,
                          const struct config_login *b)
{
    return is_same_secret(config_path, &a->user, &b->user) ||
           is_same_secret(config_path, &a->token, &b->token) ||
           is_same_secret(config_path, &a->nkey, &b->nkey) ||
           is_same_secret(config_path, &a->creds, &b->creds);
}

/* The login that a context gives, as far as it can be compared: its user, token and files. */
static struct config_login login_of_context(const struct nats_context *context,
                                            const struct config_nats *nats)
{
    const struct nats_login *from = &context->login;
    struct config_login login = {.place = nats->context_place};

    login.user.source = from->user != NULL ? SECRET_INLINE : SECRET_NONE;
    login.user.text = from->user;
    login.token.source = from->token != NULL ? SECRET_INLINE : SECRET_NONE;
    login.token.text = from->token;
    login.nkey.source = from->nkey_file != NULL ? SECRET_FILE : SECRET_NONE;
    login.nkey.text = from->nkey_file;
    login.creds.source = from->creds_file != NULL ? SECRET_FILE : SECRET_NONE;
    login.creds.text = from->creds_file;
    return login;
}

/* Every stronger login of every region: the regions are one super-cluster with the same accounts.
 */
static void compare(const struct config *config, const struct config_region *region,
                    const struct config_login *view, const char *what,
                    struct config_problems *problems)
{
    const struct config_region *regions = config->regions.rows;

    for (size_t i = 0; i < config->regions.count; i++) {
        const struct config_nats *nats = &regions[i].nats;
        const struct {
            const char *name;
            const struct config_login *login;
        } others[] = {{"observe", config_first_login(&nats->observe)},
                      {"operator.sys", &nats->operator_login.sys},
                      {"operator.app", config_first_login(&nats->operator_login.app)}};
        for (size_t k = 0; k < sizeof(others) / sizeof(others[0]); k++) {
            if (is_same_login(config->path, view, others[k].login)) {
                config_problem_add(problems, CONFIG_ERROR, view->place,
                                   "region %.60s: %s is the same login as %s of %.60s; the "
                                   "wallboard takes nothing but a view of its own",
                                   region->name, what, others[k].name, regions[i].name);
                return;
            }
        }
    }
}

/* One that cannot be read gives no login, and the session tells why. */
static void check_context(const struct config *config, const struct config_region *region,
                          struct config_problems *problems)
{
    struct nats_context context = {0};

    secret_forbid_core();
    if (nats_context_read(&context, region->nats.context, NULL) == ST_OK) {
        struct config_login login = login_of_context(&context, &region->nats);
        compare(config, region, &login, "context", problems);
        if (nats_context_has_url_login(&context)) {
            config_problem_add(
                problems, CONFIG_ERROR, region->nats.context_place,
                "region %.60s: a URL of its context has a login, which may be any; the "
                "wallboard takes nothing but a view of its own: configure `view`",
                region->name);
        }
        nats_context_destroy(&context);
    }
}

bool wall_config_check(const struct config *config, struct config_problems *problems)
{
    const struct config_region *regions = config->regions.rows;

    memset(problems, 0, sizeof(*problems));
    problems->file = config->path != NULL ? config->path : "configuration";
    for (size_t i = 0; i < config->regions.count; i++) {
        const struct config_nats *nats = &regions[i].nats;
        if (nats->view.place.line != 0) {
            compare(config, &regions[i], &nats->view, "view", problems);
        } else if (nats->context != NULL) {
            check_context(config, &regions[i], problems);
        }
    }
    return problems->errors == 0;
}

/* The text lies in the configuration's own memory, which is writable and ours. */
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

void wall_config_strip(struct config *config)
{
    struct config_region *regions = config->regions.rows;
    struct config_provider *providers = config->dns.providers.rows;

    for (size_t i = 0; i < config->regions.count; i++) {
        drop_logins(&regions[i].nats.observe);
        drop_login(&regions[i].nats.operator_login.sys);
        drop_logins(&regions[i].nats.operator_login.app);
        memset(&regions[i].nats.operator_login, 0, sizeof(regions[i].nats.operator_login));
    }
    for (size_t i = 0; i < config->dns.providers.count; i++) {
        wipe(&providers[i].key);
        wipe(&providers[i].secret);
    }
}
