/*
 * plan_hash.h - the hash that identifies a plan, to verify that it is the one that was shown.
 */
#ifndef FARSHORE_ACTIONS_PLAN_HASH_H
#define FARSHORE_ACTIONS_PLAN_HASH_H

#include "farshore/core/plan/plan.h"

#define PLAN_HASH_BYTES 65

/* SHA-256 of the plan's canonical text, in hex; "" when there is no memory. */
void plan_hash(const struct plan *plan, char out[PLAN_HASH_BYTES]);

/* As plan_hash(), for any text. */
void plan_hash_text(const struct strbuf *text, char out[PLAN_HASH_BYTES]);

#endif
