/*
 * bucket_client.h - the lab's KV bucket and object store, used with the requests that nats.go
 * sends.
 *
 * A value or an object carries a version that its writer increases, so that a reader can detect an
 * old one. Every call blocks, for at most two seconds a request.
 *
 * Source nats.go 1.56, jetstream/kv.go and jetstream/object.go; NATS ADR-8 and ADR-20
 */
#ifndef FARSHORE_LAB_BUCKET_CLIENT_H
#define FARSHORE_LAB_BUCKET_CLIENT_H

#include <stdint.h>

#include <nats/nats.h>

#include "farshore/core/util/json_decode.h"

enum bucket_read {
    BUCKET_READ,        /* *version is set; 0 if there is no such key or object */
    BUCKET_NO_RESPONSE, /* or an error response */
    BUCKET_INCOMPLETE,  /* an object lacks chunks, which also happens while it is overwritten */
    BUCKET_CORRUPT,     /* the content is not what a writer stored */
};

/* Entries are numbered: entry 7 is the key or object "entry-7". */
struct bucket_client {
    const char *kind; /* in JSON output and in file names */
    const char *stream;
    unsigned entries; /* how many the workload uses; at most BUCKET_ENTRIES */
    /* True when the stream has acknowledged all of it. */
    bool (*put)(natsConnection *nc, unsigned entry, uint64_t version);
    enum bucket_read (*get)(natsConnection *nc, unsigned entry, uint64_t *version);
};

extern const struct bucket_client bucket_client_kv, bucket_client_objects;

#define OBJECT_NUID_BYTES 32
#define OBJECT_DIGEST_BYTES 64

/* The metadata message of an object. */
struct object_info {
    char nuid[OBJECT_NUID_BYTES]; /* the last token of its chunks' subject */
    char digest[OBJECT_DIGEST_BYTES];
    uint64_t chunks, version;
};

/* False when json is not the metadata of an object that the lab wrote. Exposed for tests. */
bool object_info_parse(struct json_span json, struct object_info *out);

#endif
