/*
 * server_find.h - which nats-server a lab runs.
 */
#ifndef FARSHORE_LAB_SERVER_FIND_H
#define FARSHORE_LAB_SERVER_FIND_H

#include <stddef.h>

#include "farshore/base/err.h"

/*
 * wanted        a path, or NULL: $FARSHORE_NATS_SERVER, else the newest of those in $PATH,
 *               /usr/local/bin, /usr/sbin and the cache
 *               (${XDG_CACHE_HOME:-~/.cache}/farshore/servers/nats-server-VERSION).
 * path_out      absolute.
 * version_out   as `nats-server --version` says it, "2.9.10".
 *
 * Returns ST_NOT_FOUND with how to get one; ST_UNSUPPORTED for what is no nats-server.
 */
enum fs_status server_find(const char *wanted, char *path_out, size_t path_bytes, char *version_out,
                           size_t version_bytes, struct err *err);

/* The path of NAME in the cache that the scripts fill for this user; false if there is none. */
bool server_cache_path(char *out, size_t out_bytes, const char *name);

/* Compare versions such as 2.9.10 and 2.15.2 by their numbers: < 0, 0, > 0. */
int server_compare_versions(const char *a, const char *b);

/*
 * The folder that scripts/dns-servers prints: $FARSHORE_DNS_SERVERS (empty: none are wanted), else the
 * user's cache. false, and folder_out "", where they are not there.
 */
bool server_find_dns(char *folder_out, size_t folder_bytes);

#endif
