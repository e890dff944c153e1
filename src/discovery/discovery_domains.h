/*
 * discovery_domains.h - the regions of a deployment whose JetStream domains are joined by leaf nodes.
 */
#ifndef FARSHORE_DISCOVERY_DISCOVERY_DOMAINS_H
#define FARSHORE_DISCOVERY_DISCOVERY_DOMAINS_H

#include "farshore/core/formats/jsz.h"
#include "farshore/discovery/discovery.h"

/* Take the VARZ reply of the server that a login is connected to. Do so before any other reply. */
void discovery_take_own_varz(struct discovery *found, const struct jsz_reply *reply);

/* After those replies: set is_by_domain. */
void discovery_choose_topology(struct discovery *found);

/* NULL when no region has that domain. */
struct discovery_region *discovery_find_domain(struct discovery *found, const char *domain);

/* Where a mirror with this external.api has its origin: a region, DISCOVERY_MISSING or _ELSEWHERE. */
size_t discovery_take_external(struct discovery *found, const char *api);

/*
 * After all replies: give each login its region, and add the region whose servers do not answer.
 *
 * Returns  ST_OK; ST_NOT_FOUND when a domain has an application login but no system login.
 */
enum fs_status discovery_place_logins(struct discovery *found, struct err *err);

/* Append what the user should check about the regions, and about the accounts. */
void discovery_put_domain_warnings(const struct discovery *found, struct strbuf *out);
void discovery_put_twin_warnings(const struct discovery *found, struct strbuf *out);

#endif
