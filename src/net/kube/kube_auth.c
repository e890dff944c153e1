/*
 * kube_auth.c - when credentials are refreshed.
 *
 * Why:   the identity provider may be down in the same disaster. So a refresh starts before the expiry,
 *        a failed one leaves the old credentials in use, and a plugin that is slower than a request's
 *        timeout keeps running for the next request.
 * See:   tests/unit/net/kube/test_kube_auth.c
 */
#include "kube_auth.h"

#include <stdlib.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/thread.h"
#include "farshore/base/wall_clock.h"

#define FILE_REFRESH_NS NS_PER_MINUTE
#define EARLY_REFRESH_NS NS_PER_MINUTE   /* before the expiry */
#define MIN_LIFETIME_NS (5 * NS_PER_S)   /* the clocks may differ, so the server gets to decide */
#define PLUGIN_BACKOFF_NS (5 * NS_PER_S) /* after a failure, and between refreshes for HTTP 401 */

struct kube_auth {
    const struct kubeconfig *config;
    const char *ca;
    bool has_plugin, has_files;
    atomic_bool is_stopping;

    pthread_mutex_t mutex; /* guards all that follows; times are of clock_boot_ns() */
    pthread_t thread;
    bool has_thread, is_refreshing;
    struct kube_credentials current;
    uint64_t generation; /* 0: there are none yet */
    int64_t refresh_at_ns, expires_at_ns, backoff_until_ns, next_rejection_ns;
    bool is_rejected;
    struct err last_error;
};

static void set_times(struct kube_auth *auth, int64_t now_ns)
{
    auth->expires_at_ns = INT64_MAX;
    auth->refresh_at_ns = auth->has_files ? now_ns + FILE_REFRESH_NS : INT64_MAX;
    if (auth->current.expires_at_ns != 0) {
        int64_t life_ns = auth->current.expires_at_ns - wall_clock_local_ns();
        life_ns = life_ns > MIN_LIFETIME_NS ? life_ns : MIN_LIFETIME_NS;
        auth->expires_at_ns = now_ns + life_ns;
        auth->refresh_at_ns =
            auth->expires_at_ns - (life_ns / 2 < EARLY_REFRESH_NS ? life_ns / 2 : EARLY_REFRESH_NS);
    }
}

static void *refresh(void *context)
{
    struct kube_auth *auth = context;
    AUTO(kube_credentials_destroy) struct kube_credentials fresh = {0};
    struct err err = {0};
    kube_credentials_init(&fresh);
    enum fs_status status = auth->has_plugin ? kube_credentials_exec(&fresh, auth->config, auth->ca,
                                                                     &auth->is_stopping, &err)
                                             : kube_credentials_read(&fresh, auth->config, &err);
    int64_t now_ns = clock_boot_ns();
    LOCK_SCOPE(&auth->mutex);
    if (status == ST_OK) {
        struct kube_credentials old = auth->current;
        auth->current = fresh;
        fresh = old;
        auth->generation++;
        set_times(auth, now_ns);
    } else if (auth->has_plugin) {
        auth->backoff_until_ns = now_ns + PLUGIN_BACKOFF_NS;
    }
    auth->last_error = err;
    auth->is_rejected = false;
    auth->is_refreshing = false;
    return NULL;
}

enum fs_status kube_auth_open(struct kube_auth **out, const struct kubeconfig *config,
                              const char *ca, struct err *err)
{
    struct kube_auth *auth = calloc(1, sizeof(*auth));
    if (auth == NULL) {
        return err_no_memory(err);
    }
    auth->config = config;
    auth->ca = ca;
    auth->has_plugin = config->exec.argv[0] != NULL;
    auth->has_files = !auth->has_plugin && (config->token_path != NULL ||
                                            config->cert.path != NULL || config->key.path != NULL);
    pthread_mutex_init(&auth->mutex, NULL);
    kube_credentials_init(&auth->current);
    if (!auth->has_plugin) {
        enum fs_status status = kube_credentials_read(&auth->current, config, err);
        if (status != ST_OK) {
            kube_auth_close(auth);
            return status;
        }
        auth->generation = 1;
        set_times(auth, clock_boot_ns());
    }
    *out = auth;
    return ST_OK;
}

void kube_auth_close(struct kube_auth *auth)
{
    if (auth == NULL) {
        return;
    }
    atomic_store(&auth->is_stopping, true);
    if (auth->has_thread) {
        pthread_join(auth->thread, NULL);
    }
    kube_credentials_destroy(&auth->current);
    pthread_mutex_destroy(&auth->mutex);
    free(auth);
}

/* The previous thread has released the mutex for the last time, so the join is brief. */
static void start_refresh(struct kube_auth *auth)
{
    struct err err = {0};
    if (auth->has_thread) {
        pthread_join(auth->thread, NULL);
    }
    auth->has_thread = thread_start(&auth->thread, refresh, auth, &err) == ST_OK;
    auth->is_refreshing = auth->has_thread;
    if (!auth->has_thread) {
        auth->last_error = err;
        auth->is_rejected = false;
    }
}

enum fs_status kube_auth_get(struct kube_auth *auth, int64_t now_ns, struct kube_credentials *out,
                             uint64_t *generation, struct err *err)
{
    enum fs_status status = ST_AGAIN;
    LOCK_SCOPE(&auth->mutex);
    if ((auth->is_rejected || now_ns >= auth->refresh_at_ns) && !auth->is_refreshing &&
        now_ns >= auth->backoff_until_ns) {
        start_refresh(auth);
    }
    if (auth->generation > 0 && !auth->is_rejected && now_ns < auth->expires_at_ns) {
        *generation = auth->generation;
        status = kube_credentials_copy(out, &auth->current) ? ST_OK : err_no_memory(err);
    } else if (!auth->is_refreshing) {
        status = err_set(err, ST_REFUSED, "%s", auth->last_error.text);
    }
    return status;
}

bool kube_auth_reject(struct kube_auth *auth, int64_t now_ns, uint64_t generation)
{
    LOCK_SCOPE(&auth->mutex);
    bool may_refresh = auth->has_files || (auth->has_plugin && now_ns >= auth->backoff_until_ns &&
                                           now_ns >= auth->next_rejection_ns);
    if (may_refresh && generation == auth->generation) {
        auth->is_rejected = true;
        auth->next_rejection_ns = now_ns + PLUGIN_BACKOFF_NS;
    }
    return auth->is_rejected || generation != auth->generation;
}

struct err kube_auth_last_error(struct kube_auth *auth)
{
    LOCK_SCOPE(&auth->mutex);
    return auth->last_error;
}
