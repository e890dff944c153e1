/*
 * permit.h - permission to change servers, obtained only by typing a plan's confirmation phrase.
 *
 * api_change() and lock_take() require a permit.
 *
 * Thread  any thread may revoke a permit; the other functions are for the thread that created it.
 * Source  docs/reference/guards.md
 */
#ifndef FARSHORE_ACTIONS_PERMIT_H
#define FARSHORE_ACTIONS_PERMIT_H

#include <stdint.h>

#include "farshore/base/err.h"

struct permit;

struct permit_grounds {
    const char *sentence; /* the expected phrase, from plan_phrase() */
    const char *typed;    /* by the operator, or --confirm */
    const char *reason;   /* the operator's reason; must not be empty */
    int64_t lasts_ns;     /* from now; 0: until it is revoked */
};

/* Returns ST_OK; ST_REFUSED if the typed phrase differs or the reason is missing. */
enum fs_status permit_make(struct permit **out, const struct permit_grounds *grounds,
                           struct err *err);

/* Limit a new permit, for good, to the lock and to what canary_may_send() allows. */
void permit_limit_to_canary(struct permit *permit);

/* Likewise for rehearsal_may_send(). `readable` must outlive the permit. */
void permit_limit_to_rehearsal(struct permit *permit, const char *const *readable);

/* ST_REFUSED if revoked, expired or NULL. This check is enough only to take the lock. */
enum fs_status permit_check_valid(const struct permit *permit, struct err *err);

/* Check that the permit is valid for every kind of change. A limited permit is not. */
enum fs_status permit_check(const struct permit *permit, struct err *err);

/* Check that the permit is valid for this NATS request. body may be NULL. */
enum fs_status permit_check_request(const struct permit *permit, const char *subject,
                                    const char *body, struct err *err);

/* Make every later check fail. NULL is fine. */
void permit_revoke(struct permit *permit);
void permit_free(struct permit *permit);
DEFINE_AUTO(permit_free, struct permit *)

#endif
