/*
 * domain_access.h - the NATS permissions that a deployment of two JetStream domains needs.
 *
 * Source  docs/variants/domains.md "The link"
 */
#ifndef FARSHORE_CORE_DOMAIN_ACCESS_H
#define FARSHORE_CORE_DOMAIN_ACCESS_H

#include "farshore/base/strbuf.h"

/*
 * Append, as one line without a line feed, the permission that keeps an application from promoting a
 * mirror or undoing a fence: an nsc command, or a member of a user in the server configuration.
 *
 * account, user  the names for the nsc command; NULL prints a placeholder.
 */
void domain_put_update_denial(bool is_nsc, const char *account, const char *user,
                              struct strbuf *out);

/* Append the subjects that mirrors in both directions send over the link, each with a line feed. */
void domain_put_link_subjects(const char *domain, const char *other, struct strbuf *out);

#endif
