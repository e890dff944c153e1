/*
 * approval.h - the second person's side of an approval step: read what a run waits for, and decide.
 *
 * The key is in the lock's bucket, which only the operator's login can write. No lock is taken: the
 * waiting run holds it, and journals the decision.
 *
 * Thread  any but the loop's: calls wait, except approval_sign(). err must not be NULL.
 * Source  docs/tasks/custom-steps.md
 */
#ifndef FARSHORE_ACTIONS_APPROVAL_H
#define FARSHORE_ACTIONS_APPROVAL_H

#include "farshore/actions/api.h"
#include "farshore/core/formats/approval_value.h"

/*
 * Read the request that a run is waiting on now.
 *
 * region   the lock region; NULL for any.
 * Returns  ST_OK; ST_NOT_FOUND when no run waits, and err says what became of the last request;
 *          ST_TIMEOUT when the bucket does not respond; ST_REFUSED when the login may not read it;
 *          ST_CORRUPT; ST_NO_MEMORY.
 */
enum fs_status approval_find(struct api *api, const char *region, struct approval_value *out,
                             struct err *err);

/*
 * Fill in who decides, where and when. The name is $FARSHORE_OPERATOR, else $SUDO_USER, else `user`.
 *
 * user  the system's user name; NULL or "?" unknown.
 */
void approval_sign(struct approval_decision *out, enum approval_state state, const char *user);

/* Is the name among them? Case and the Unicode normalisation form are ignored. Thread: any. */
bool approval_operators_have(const struct approval_operators *operators, const char *name);

/*
 * May this decision be made on the request? It needs a name and a reason, and an approval needs a name
 * that is not among the run's operators.
 *
 * Returns  ST_OK; ST_REFUSED, and err says why.
 */
enum fs_status approval_check_decision(const struct approval_value *request,
                                       const struct approval_decision *decision, struct err *err);

/*
 * Store a decision on a request that approval_find() returned, and wait until the run acknowledges it.
 *
 * typed    must be approval_phrase() of the request and the decision.
 * Returns  ST_OK: the run acts on it. ST_REFUSED: nothing was stored, because of the phrase, the person, the
 *          login, or because that request no longer waits. ST_TIMEOUT: the outcome is unknown. ST_NO_MEMORY.
 */
enum fs_status approval_decide(struct api *api, const char *region,
                               const struct approval_value *request,
                               const struct approval_decision *decision, const char *typed,
                               struct err *err);

#endif
