/*
 * plan_hash.h - the hash by which a plan that was shown is known again.
 */
#ifndef FARSHORE_ACTIONS_PLAN_HASH_H
#define FARSHORE_ACTIONS_PLAN_HASH_H

#include "farshore/core/plan.h"

#define PLAN_HASH_BYTES 65

/* SHA-256 of the plan's canonical text, in hex; "" when there is no memory. */
void plan_hash(const struct plan *plan, char out[PLAN_HASH_BYTES]);

/* The same of any text. */
void plan_hash_text(const struct strbuf *text, char out[PLAN_HASH_BYTES]);

#endif
