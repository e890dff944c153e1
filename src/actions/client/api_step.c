/*
 * api_step.c - handles for an account and a kind of step, and the subjects that they may send.
 *
 * Why:   permissions are printed and tested by what each kind of step declares. A request outside that
 *        would work with wide permissions, and fail in the middle of a run with least privilege.
 * See:   include/farshore/core/formats/step_subjects.h; tests/unit/actions/client/test_api_permissions.c
 */
#include <stdlib.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/base/text.h"

/* The pool's handle that equals `wanted`; it is created on first use. */
static struct api *find_handle(const struct api *wanted)
{
    struct api_pool *pool = wanted->pool;
    pthread_mutex_lock(&pool->mutex);
    struct api *handle = &pool->first;
    while (handle != NULL &&
           (strcmp(handle->key, wanted->key) != 0 || handle->is_of_step != wanted->is_of_step ||
            handle->kind != wanted->kind)) {
        handle = handle->next;
    }
    if (handle == NULL) {
        handle = malloc(sizeof(*handle));
        if (handle != NULL) {
            *handle = *wanted;
            handle->next = pool->first.next;
            pool->first.next = handle;
        }
    }
    pthread_mutex_unlock(&pool->mutex);
    return handle != NULL ? handle : &pool->nowhere;
}

static struct api *in_account(const struct api *api, const char *key)
{
    struct api wanted = {.pool = api->pool, .is_of_step = api->is_of_step, .kind = api->kind};
    text_copy(wanted.key, sizeof(wanted.key), key);
    return find_handle(&wanted);
}

struct api *api_in_account(struct api *api, const char *key)
{
    if (api == NULL || key == NULL) {
        return api;
    }
    return key[0] != '\0' && strlen(key) < ACCOUNT_BYTES ? in_account(api, key)
                                                         : &api->pool->nowhere;
}

struct api *api_home(struct api *api)
{
    return api != NULL ? in_account(api, "") : NULL;
}

struct api *api_for_step(struct api *api, enum plan_kind kind)
{
    if (api == NULL) {
        return NULL;
    }
    struct api wanted = {.pool = api->pool, .is_of_step = true, .kind = kind};
    text_copy(wanted.key, sizeof(wanted.key), api->key);
    return find_handle(&wanted);
}

enum fs_status api_check_subject(struct api *api, const char *subject, struct err *err)
{
    if (!api->is_of_step || step_subjects_include(api->kind, subject)) {
        return ST_OK;
    }
    return err_set(err, ST_REFUSED, "a bug in farshore: the step kind %s does not declare %.180s",
                   name_of(&names_plan_kind, api->kind), subject);
}

/* Whether this thread's last request for a step was denied. */
static thread_local struct {
    const struct api_pool *pool;
    enum plan_kind kind;
    char why[ERR_TEXT_BYTES]; /* "": it was not denied */
} denial;

void api_note_denial(struct api *api, const char *why)
{
    if (api->is_of_step) {
        denial.pool = api->pool;
        denial.kind = api->kind;
        text_copy(denial.why, sizeof(denial.why), why != NULL ? why : "");
    }
}

bool api_was_denied(struct api *api, char why[ERR_TEXT_BYTES])
{
    bool was_denied = api != NULL && api->is_of_step && denial.why[0] != '\0' &&
                      denial.pool == api->pool && denial.kind == api->kind;
    if (was_denied) {
        text_copy(why, ERR_TEXT_BYTES, denial.why);
    }
    return was_denied;
}
