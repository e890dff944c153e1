/*
 * consumer_text.h - descriptions of the issues in consumer_fit.h, shared by G25 and `check`.
 */
#ifndef FARSHORE_CORE_CONSUMER_TEXT_H
#define FARSHORE_CORE_CONSUMER_TEXT_H

#include "consumer_set.h"

/* The issue's permanent name, which journals store: "over-limit". */
const char *consumer_issue_id(enum consumer_issue issue);

/* How to fix the issue while the origin is up. NULL if the consumer is simply adapted. */
const char *consumer_issue_remedy(enum consumer_issue issue);

/*
 * Append which consumers have the issue, and what follows from it:
 * "consumers a, b: left out, because ORDERS_MIRROR has max_consumers 10".
 *
 * Returns  how many have it. Nothing is appended for none.
 */
uint32_t consumer_issue_put(const struct consumer_set *set, enum consumer_issue issue,
                            struct strbuf *out);

#endif
