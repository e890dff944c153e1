/*
 * meta_members.h - what is stored about the members of the meta group, so that a failover can remove one.
 *
 * Source  docs/develop/stored-formats.md "The record of a removed server"
 */
#ifndef FARSHORE_CORE_META_MEMBERS_H
#define FARSHORE_CORE_META_MEMBERS_H

#include <stdint.h>

#include "farshore/core/util/json_decode.h"

#define PEER_ID_LENGTH 8

/* A server's Raft peer id, from the SHA-256 of its name: getHash() in nats-server's events.go. */
void peer_id_of_digest(const unsigned char *digest, char out[PEER_ID_LENGTH + 1]);

/* ---- the record of a removed server, a metadata value of REPLACED_STREAM ---- */

#define REMOVED_KEY "farshore.removed"
#define REMOVED_RECORD_BYTES 1024

struct removed_server {
    char server[256], region[256];
    int64_t members; /* that the region had before */
    int64_t at_ns;   /* just before the removal; 0 unknown */
};

/* The record's JSON in a stream's config. False if there is none. */
bool removed_server_find(struct json_span config, char out[REMOVED_RECORD_BYTES]);

/* False if the record is NULL or malformed. */
bool removed_server_read(const char *record, struct removed_server *out);

/*
 * ---- the mirrors, and the streams with a consumer, whose only replica is on one server ----
 *
 * The list is a server's, and is saved every few seconds, so it holds hashes. It is never empty.
 */

#define SOLE_DURABLES_BYTES 4096
#define SOLE_DURABLES_NONE "-"

/* The list starts as SOLE_DURABLES_NONE. Once it is full, it has every stream. */
void sole_durables_add(char list[SOLE_DURABLES_BYTES], const char *account_key, const char *stream);
bool sole_durables_have(const char *list, const char *account_key, const char *stream);
size_t sole_durables_count(const char *list); /* SIZE_MAX if it is full */

#endif
