/*
 * server_space.h - the storage of one JetStream server, and how much of it is free.
 */
#ifndef FARSHORE_CORE_SERVER_SPACE_H
#define FARSHORE_CORE_SERVER_SPACE_H

#include "farshore/core/util/json_decode.h"

/* Of its disk or of its memory. A limit of 0 was not reported. */
struct server_space {
    int64_t used_bytes, reserved_bytes, limit_bytes;
    bool is_synced; /* a disk with `sync_interval: always` */
};

/* data: of a JSZ reply. */
struct server_space server_space_read(struct json_span data, bool is_in_memory);

/* As the servers count it: a stream's max_bytes is reserved, however little it stores. */
int64_t server_space_taken(const struct server_space *space);
int64_t server_space_free(const struct server_space *space);

struct server_store {
    const char *cluster, *tags; /* that a placement selects it by; tags is JSON; each may be NULL */
    struct server_space space[2]; /* indexed by is_in_memory */
};

struct server_stores {
    const struct server_store *rows; /* NULL: unknown */
    size_t count;
};

#endif
