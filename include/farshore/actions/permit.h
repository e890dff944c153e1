/*
 * permit.h - the right to send what changes servers: only who typed a plan's sentence has one.
 *
 * api_change() and lock_take() want it; there is no other way to make one.
 *
 * Thread  any may revoke it; the others are the maker's.
 * Source  GUARDS.md
 */
#ifndef FARSHORE_ACTIONS_PERMIT_H
#define FARSHORE_ACTIONS_PERMIT_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/base/err.h"

struct permit;

struct permit_grounds {
    const char *sentence; /* that confirms the plan: plan_phrase() */
    const char *typed;    /* by the operator, or --confirm */
    const char *reason;   /* why it is done; not empty */
    int64_t lasts_ns;     /* from now; 0: until it is revoked */
};

/* Returns ST_OK; ST_REFUSED when the typed sentence is another one, or no reason is given. */
enum fs_status permit_make(struct permit **out, const struct permit_grounds *grounds,
                           struct err *err);

/* Limit a new permit, for good, to the lock and to what canary_may_send() allows. */
void permit_limit_to_canary(struct permit *permit);

/* Still valid? ST_REFUSED when it was revoked, has expired, or is NULL. Enough only to take the lock. */
enum fs_status permit_check_valid(const struct permit *permit, struct err *err);

/* Valid, and for any change? A canary's permit is not. */
enum fs_status permit_check(const struct permit *permit, struct err *err);

/* Valid, and for this NATS request? body may be NULL. */
enum fs_status permit_check_request(const struct permit *permit, const char *subject,
                                    const char *body, struct err *err);

/* From now on nothing is sent with it. NULL is fine. */
void permit_revoke(struct permit *permit);
void permit_free(struct permit *permit);

#endif
