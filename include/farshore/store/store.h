/*
 * store.h - read what a stopped nats-server (2.10 to 2.15) has stored about its streams.
 *
 * Nothing in this module changes a file. `key` is the JetStream encryption key, or NULL.
 * Thread: any.
 */
#ifndef FARSHORE_STORE_STORE_H
#define FARSHORE_STORE_STORE_H

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_decode.h"

/*
 * Append a stream folder's meta.inf to out, as JSON text: the stream's config, and "Created".
 *
 * Returns  ST_NOT_FOUND: there is none; ST_REFUSED: it is encrypted, and the key is NULL or wrong;
 *          ST_CORRUPT; ST_IO; ST_NO_MEMORY.
 */
enum fs_status store_read_config(const char *folder, const char *account, const char *stream,
                                 const char *key, struct strbuf *out, struct err *err);

/*
 * Call take for each Raft group of a stream or consumer that the meta group's snapshots and log in
 * meta_folder (…/_js_/_meta_) have ever assigned. A group may be repeated.
 *
 * Returns  ST_OK, also without a log or a snapshot; ST_REFUSED as above; ST_CORRUPT, after taking
 *          all that could be read; ST_IO; ST_NO_MEMORY.
 */
enum fs_status store_read_groups(const char *meta_folder, const char *key,
                                 void (*take)(void *context, const char *account,
                                              const char *stream, const char *group),
                                 void *context, struct err *err);

/* The same for each assignment or update of a stream, oldest first. An assignment has "created",
 * "group" and the config "stream", and is valid until take returns. It is empty for a deletion. */
enum fs_status store_read_streams(const char *meta_folder, const char *key,
                                  void (*take)(void *context, const char *account,
                                               const char *stream, struct json_span assignment),
                                  void *context, struct err *err);

/* True if the bytes of a Raft group's peers.idx list the server of this name. */
bool store_has_peer(const struct strbuf *peers, const char *name);

/* The number of servers that those bytes list. */
int64_t store_count_peers(const struct strbuf *peers);

#endif
