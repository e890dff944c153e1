/*
 * setup_budget.h - all that farshore has made, in sum, against each limit that applications share with it.
 *
 * The limits are an account's streams, file storage and memory, for each tier, and the storage and memory of
 * each region's servers. core/formats/budget.h has the rule.
 *
 * Source  docs/reference/configuration.md "The budget"
 */
#ifndef FARSHORE_SETUP_SETUP_BUDGET_H
#define FARSHORE_SETUP_SETUP_BUDGET_H

#include "farshore/config/config_login.h"
#include "setup_room.h"

struct setup_budget;

/* share is in percent. NULL without memory. It borrows the facts and the room; free() ends it. */
struct setup_budget *setup_budget_open(const struct setup_facts *facts,
                                       const struct setup_room *room, int64_t share);

/* May the observer create this stream? Else why has the numbers and the remedy. */
bool setup_budget_allows(const struct setup_budget *budget, const struct setup_claim *claim,
                         char why[ERR_TEXT_BYTES]);
void setup_budget_take(struct setup_budget *budget, const struct setup_claim *claim);

/* The bytes that streams like this one may still share, for one replica each. */
int64_t setup_budget_bytes_left(const struct setup_budget *budget, const struct setup_claim *claim);

/* Describe the first limit of which farshore has more than its share; "" if there is none. Accounts that no
 * pattern concerns are left out. */
void setup_budget_find_excess(const struct setup_budget *budget, const struct config_list *patterns,
                              char why[ERR_TEXT_BYTES]);

#endif
