/*
 * alias.h - Route 53 alias values: "alias:ZONE/NAME".
 *
 * An alias record resolves to the addresses of a load balancer, and clients never see its name.
 * ZONE is the id of the balancer's hosted zone, which AWS lists next to the name.
 */
#ifndef FARSHORE_CORE_ALIAS_H
#define FARSHORE_CORE_ALIAS_H

#include <stddef.h>

#include "farshore/base/strbuf.h"

#define ALIAS_WORD "alias:"

/* The NAME part, which runs to the end of the value; NULL if the value is not an alias. */
const char *alias_name(const char *value, size_t length);

/* True if the string is an alias; false for NULL. */
bool alias_is(const char *value);

/* Append the canonical form: a lower-case name with its final dot. False if it is not an alias. */
bool alias_put(struct strbuf *out, const char *value, size_t length);

#endif
