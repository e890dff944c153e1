/*
 * observe_logins.c - see observe_logins.h.
 */
#include "farshore/session/observe_logins.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/config/config.h"
#include "farshore/connect/logins.h"
#include "farshore/core/views/view.h"

/* A fetched login, stored for each time that listening begins. */
struct stored_login {
    const struct config_region *region;
    size_t index; /* among the region's observe logins */
    char **urls;
    size_t url_count;
    char *inbox_prefix;
    struct nats_login login;
    struct nats_login_source source;
};

struct observe_logins {
    const struct feed_env *env;
    const char *source;
    struct logins *logins; /* NULL until they are first needed */
    size_t count;
    struct stored_login stored[];
};

static void forget_login(struct stored_login *stored)
{
    for (size_t i = 0; i < stored->url_count; i++) {
        explicit_bzero(stored->urls[i], strlen(stored->urls[i]));
        free(stored->urls[i]);
    }
    free((void *)stored->urls);
    free(stored->inbox_prefix);
    nats_login_clear(&stored->login);
    *stored = (struct stored_login){0};
}

/* The write probes report a login that cannot be fetched. */
static void login_done(void *context, const struct login *login,
                       const struct nats_login_source *source)
{
    struct observe_logins *self = context;
    struct stored_login *stored = &self->stored[self->count];
    if (login->status != ST_OK) {
        return;
    }
    *stored = (struct stored_login){
        .region = login->region,
        .index =
            (size_t)(login->which - (const struct config_login *)login->region->nats.observe.rows),
        .urls = (char **)calloc(login->url_count + 1, sizeof(char *)),
        .inbox_prefix = login->inbox_prefix != NULL ? strdup(login->inbox_prefix) : NULL,
        .source = *source};
    while (stored->urls != NULL && stored->url_count < login->url_count &&
           (stored->urls[stored->url_count] = strdup(login->urls[stored->url_count])) != NULL) {
        stored->url_count++;
    }
    if (stored->url_count == login->url_count && nats_login_copy(&stored->login, &login->login)) {
        self->count++;
    } else {
        forget_login(stored);
    }
}

enum fs_status observe_logins_open(struct observe_logins **out, const struct feed_env *env,
                                   const char *source, struct err *err)
{
    const struct config_region *regions = env->config->regions.rows;
    size_t count = 0;
    for (size_t i = 0; i < env->config->regions.count; i++) {
        count += logins_count(&regions[i], LOGINS_EVERY_OBSERVE);
    }
    *out = calloc(1, sizeof(**out) + count * sizeof((*out)->stored[0]));
    if (*out == NULL) {
        return err_no_memory(err);
    }
    (*out)->env = env;
    (*out)->source = source;
    return ST_OK;
}

enum fs_status observe_logins_fetch(struct observe_logins *self, struct err *err)
{
    const struct logins_options options = {.loop = self->env->loop,
                                           .loop_queue = self->env->loop_queue,
                                           .config = self->env->config,
                                           .which = LOGINS_EVERY_OBSERVE,
                                           .done = login_done,
                                           .context = self};
    return self->logins == NULL ? logins_start(&self->logins, &options, err) : ST_OK;
}

void observe_logins_connect(const struct observe_logins *self, const struct config_region *region,
                            size_t index, struct nats_client *client, struct nats_link *link,
                            void *context)
{
    for (size_t i = 0; i < self->count && link->context == NULL; i++) {
        const struct stored_login *stored = &self->stored[i];
        if (stored->region != region || stored->index != index) {
            continue;
        }
        const struct nats_endpoint endpoint = {.name = stored->region->name,
                                               .urls = (const char *const *)stored->urls,
                                               .url_count = stored->url_count,
                                               .login = stored->login,
                                               .source = stored->source,
                                               .inbox_prefix = stored->inbox_prefix};
        struct err err = {0};
        if (nats_client_connect(client, link, &endpoint, context, &err) != ST_OK) {
            session_note(self->env->session, SEV_WARN, self->source, err.text);
        }
        link->context = context;
    }
}

static bool is_alive(enum verdict verdict)
{
    return verdict == VERDICT_OK || verdict == VERDICT_DEGRADED;
}

const struct config_region *observe_logins_region(const struct feed_env *env,
                                                  const struct config_region *current)
{
    const struct config_region *regions = env->config->regions.rows, *chosen = NULL;
    /* The model's first regions are the configured ones, in their order. */
    for (size_t i = 0; i < env->config->regions.count; i++) {
        struct region_view region;
        view_region(env->model, i, &region);
        if (!is_alive(region.verdict) || logins_count(&regions[i], LOGINS_EVERY_OBSERVE) == 0) {
            continue;
        }
        if (&regions[i] == current) {
            return current;
        }
        chosen = chosen == NULL || region.role == ROLE_STANDBY ? &regions[i] : chosen;
    }
    return chosen != NULL ? chosen : current;
}

void observe_logins_stop(struct observe_logins *self)
{
    logins_stop(self != NULL ? self->logins : NULL);
}

void observe_logins_close(struct observe_logins *self)
{
    for (size_t i = 0; self != NULL && i < self->count; i++) {
        forget_login(&self->stored[i]);
    }
    logins_close(self != NULL ? self->logins : NULL);
    free(self);
}
