/*
 * permit.c - permission to change servers, obtained by typing the confirmation phrase.
 *
 * See:   include/farshore/actions/permit.h
 */
#include "farshore/actions/permit.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/core/formats/canary.h"
#include "farshore/core/formats/rehearsal.h"

struct permit {
    atomic_bool is_revoked;
    int64_t until_ns; /* boot clock, which counts suspend; 0 if it never expires */
    bool is_limited;
    const char *const *readable; /* of `drill streams`; NULL for the canary */
};

enum fs_status permit_make(struct permit **out, const struct permit_grounds *grounds,
                           struct err *err)
{
    if (grounds->sentence == NULL || grounds->sentence[0] == '\0' || grounds->typed == NULL ||
        strcmp(grounds->sentence, grounds->typed) != 0) {
        return err_set(err, ST_REFUSED, "not confirmed: the confirmation phrase is \"%s\"",
                       grounds->sentence == NULL ? "" : grounds->sentence);
    }
    if (grounds->reason == NULL || strspn(grounds->reason, " \t") == strlen(grounds->reason)) {
        return err_set(err, ST_REFUSED, "no reason was given");
    }
    struct permit *permit = calloc(1, sizeof(*permit));
    if (permit == NULL) {
        return err_set(err, ST_NO_MEMORY, "permit: out of memory");
    }
    permit->until_ns = grounds->lasts_ns > 0 ? clock_boot_ns() + grounds->lasts_ns : 0;
    *out = permit;
    return ST_OK;
}

void permit_limit_to_canary(struct permit *permit)
{
    permit->is_limited = true;
}

void permit_limit_to_rehearsal(struct permit *permit, const char *const *readable)
{
    permit->is_limited = true;
    permit->readable = readable;
}

static bool is_within_limit(const struct permit *permit, const char *subject, const char *body)
{
    return permit->readable != NULL ? rehearsal_may_send(permit->readable, subject, body)
                                    : canary_may_send(subject, body);
}

enum fs_status permit_check_valid(const struct permit *permit, struct err *err)
{
    if (permit == NULL) {
        return err_set(err, ST_REFUSED, "read-only: nothing was confirmed");
    }
    if (atomic_load(&permit->is_revoked)) {
        return err_set(err, ST_REFUSED, "the permission to make changes was revoked");
    }
    if (permit->until_ns != 0 && clock_boot_ns() > permit->until_ns) {
        return err_set(err, ST_REFUSED, "the permission to make changes has expired");
    }
    return ST_OK;
}

enum fs_status permit_check(const struct permit *permit, struct err *err)
{
    TRY(permit_check_valid(permit, err));
    return permit->is_limited
               ? err_set(err, ST_REFUSED, "a rehearsal may change only its own streams")
               : ST_OK;
}

enum fs_status permit_check_request(const struct permit *permit, const char *subject,
                                    const char *body, struct err *err)
{
    TRY(permit_check_valid(permit, err));
    return permit->is_limited && !is_within_limit(permit, subject, body)
               ? err_set(err, ST_REFUSED,
                         "a rehearsal may change only its own streams: %.200s was not sent",
                         subject)
               : ST_OK;
}

void permit_revoke(struct permit *permit)
{
    if (permit != NULL) {
        atomic_store(&permit->is_revoked, true);
    }
}

void permit_free(struct permit *permit)
{
    free(permit);
}
