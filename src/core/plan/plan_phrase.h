/*
 * plan_phrase.h - the start of a confirmation phrase, which its long and its short form share.
 */
#ifndef FARSHORE_CORE_PLAN_PHRASE_H
#define FARSHORE_CORE_PLAN_PHRASE_H

#include "farshore/core/plan/plan.h"

/* Tokens to leave out, because a later word of the phrase names the same risk. */
struct plan_phrase_omits {
    bool unknown;  /* accept-unknown */
    bool deletion; /* delete-origins */
};

/* Append the verb, the region, the count, and the tokens for what the plan itself risks. */
void plan_phrase_start(const struct plan *plan, struct plan_phrase_omits omits, struct strbuf *out);

/* True if the plan can lose messages, and some stream's loss is unknown. */
bool plan_may_lose_unknown(const struct plan *plan);

#endif
