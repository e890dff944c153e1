/*
 * discovery.h - a deployment as its servers describe it: regions, roles and accounts.
 *
 * `config init` writes what was discovered to a file. The console, `status` and `check` parse the
 * same text in memory when there is no file.
 *
 * See  docs/guide/configure.md "Write a configuration"
 */
#ifndef FARSHORE_DISCOVERY_DISCOVERY_H
#define FARSHORE_DISCOVERY_DISCOVERY_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/config/options.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/discovery/discovery_types.h"

/* NULL is fine. */
void discovery_free(struct discovery *found);

/* Add a URL. False when it is not valid in a configuration; a full list ignores it. */
bool discovery_add_url(struct discovery_urls *urls, const char *url);

/*
 * Give `urls` the scheme tls:// if one of `given` has it: credentials that the user sends over TLS
 * are not sent in plain text to a server that merely allows that.
 */
void discovery_keep_tls(struct discovery_urls *urls, const struct discovery_urls *given);

/* NULL when no server of that id has answered. */
const struct discovery_server *discovery_find_server(const struct discovery *found, const char *id);

/* NULL when that JetStream (see discovery_login) reports no account with that key. */
const struct discovery_account *discovery_find_account(const struct discovery *found,
                                                       size_t jetstream, const char *key);

/* The `jetstream` of the region's logins and accounts. */
size_t discovery_jetstream_of(const struct discovery *found, const struct discovery_region *region);

/* Are these one account, or its two ends in two domains? */
bool discovery_is_twin(const struct account_id *a, const struct account_id *b);

/* After the roles: are a primary and a standby joined by leaf nodes (discovery_domains.c)? */
bool discovery_is_across_domains(const struct discovery *found);

/* After discovery_assign_logins(): the system login of that JetStream; NULL none. */
const struct discovery_login *discovery_system_login(const struct discovery *found,
                                                     size_t jetstream);

/* The regions by role and then by name: the first one after NULL, and NULL after the last one. */
const struct discovery_region *discovery_next_region(const struct discovery *found,
                                                     const struct discovery_region *previous);

/* After discovery_assign_logins(). */
bool discovery_has_app_login(const struct discovery *found);

/* Servers of the meta group that have not answered. */
size_t discovery_missing_servers(const struct discovery *found);

/*
 * Take the logins from the options and the nats CLI's variables (discovery_options.c).
 *
 * uses_env  $NATS_CONTEXT and $NATS_URL count.
 * Returns   ST_OK; ST_INVALID for a usage error; ST_REFUSED when a context cannot be used.
 * Thread    before any other thread exists: it may set variables.
 */
enum fs_status discovery_read_options(struct discovery *found, const struct options *options,
                                      bool uses_env, struct err *err);

/*
 * Connect with every login, query the servers, and decide on roles and accounts. Changes nothing on
 * any server. Blocks for a fraction of a second, and some seconds for each step that times out.
 * Opens the NATS library and leaves it open.
 *
 * Returns  ST_OK; ST_INVALID when a login cannot be read, or the logins are of different deployments;
 *          ST_TIMEOUT when no server answers; ST_NOT_FOUND without access to the system account.
 */
enum fs_status discovery_run(struct discovery *found, struct err *err);

/* Count the streams and assign the regions' roles (discovery_roles.c). Call it once. */
void discovery_assign_roles(struct discovery *found);

/* Then let wanted_primary change places with the primary. ST_INVALID: there is no such region. */
enum fs_status discovery_choose_primary(struct discovery *found, struct err *err);

/* Decide the use and the order of the logins; after the roles. */
void discovery_assign_logins(struct discovery *found);

/* Take the login's reply to $JS.API.INFO. An account without one counts as having space. */
void discovery_take_limits(struct discovery_login *login, struct json_span info);

/* Append the configuration (discovery_yaml.c). Without any region it is a template. */
void discovery_put_yaml(const struct discovery *found, struct strbuf *out);

/* Append the key `name`: what the contexts' names have in common, or else the regions' names. */
void discovery_put_name(const struct discovery *found, struct strbuf *out);

/* Append any text as a double-quoted YAML scalar. */
void discovery_put_quoted(struct strbuf *out, const char *text);

/* Parse the text of discovery_put_yaml(); problems go to standard error. Destroy `out` in any case. */
enum fs_status discovery_parse(const struct strbuf *yaml, struct config *out);

/* Append what was found, and what the user should check, as lines (discovery_report.c). */
void discovery_put_summary(const struct discovery *found, struct strbuf *out);
void discovery_put_region_warnings(const struct discovery *found, struct strbuf *out);
void discovery_put_account_warnings(const struct discovery *found, struct strbuf *out);

#endif
