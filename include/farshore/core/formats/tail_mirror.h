/*
 * tail_mirror.h - the small copy of an origin's newest messages that stays in the origin's own region.
 *
 * A failover that keeps names deletes the dead origin, and with it the messages that were not
 * replicated yet. Its tail mirror survives that, and `reconcile` reads them from it after the return.
 *
 * It is a stream that *sources* the origin. A real mirror inherits `mirror_direct`, which cannot be
 * turned off, and would answer direct gets for keys that it does not hold.
 *
 *   following   `sources` names the origin; it has no subjects of its own
 *   held        the origin was deleted: no `sources`, no limit, and one subject that no client uses,
 *               _HELD.NAME.SEQUENCE. The origin's messages after SEQUENCE are to be reconciled
 *
 * Source  docs/guide/mirrors.md "Tail mirrors"
 */
#ifndef FARSHORE_CORE_TAIL_MIRROR_H
#define FARSHORE_CORE_TAIL_MIRROR_H

#include <stdint.h>

#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/stream_ref.h"

#define TAIL_MIRROR_HELD "_HELD."            /* begins the subject of one that is held */
#define TAIL_MIRROR_REPLICAS "tail_replicas" /* the value of a step REPAIR that adds replicas */
#define TAIL_MIRROR_PREFIX "FARSHORE_TAIL_"
#define TAIL_MIRROR_BYTES (INT64_C(64) << 20) /* its max_bytes, unless the user chose another */

/* The name of an origin's tail mirror. False when it would be longer than servers accept. */
bool tail_mirror_name(const char *origin, char out[STREAM_NAME_BYTES]);

/* The origin that a tail mirror of this name belongs to; NULL for any other stream. */
const char *tail_mirror_origin(const char *stream);

/* True if this server version is too old to keep stream names; false if it cannot be parsed. */
bool tail_mirror_is_too_old(const char *server_version);

/*
 * Why an origin must not have a tail mirror, as a clause; NULL when it can.
 *
 * consumers  the origin's, as an array of CONSUMER.INFO; they matter only for a work queue.
 */
const char *tail_mirror_obstacle(struct json_span config, struct json_span consumers,
                                 const char *server_version);

/*
 * The replicas that the tail mirror of an origin with this config should have. That of a stream in memory
 * has the only copy of its last messages, so with one replica a failover could not remove its server.
 */
int64_t tail_mirror_replicas(struct json_span origin_config);

struct tail_mirror_spec {
    const char *name, *origin;
    struct json_span placement; /* the JSON object that puts it beside the origin */
    uint64_t start_seq;         /* the first message that it copies; 0 or 1: all */
    int64_t max_bytes;
    int64_t replicas; /* 0 means one */
};

/* Append the config of a new tail mirror. */
void tail_mirror_put_config(const struct tail_mirror_spec *spec, struct strbuf *out);

/* Append the JSON array with the subject of a held tail mirror. */
void tail_mirror_put_held_subjects(const char *name, uint64_t after_seq, struct strbuf *out);

/* Is this the config of a tail mirror that follows the origin? */
bool tail_mirror_has_source(struct json_span config, const char *origin);

/* Is this the config of a held tail mirror? after_seq may be NULL. */
bool tail_mirror_is_held(struct json_span config, uint64_t *after_seq);

/* A tail mirror that is further behind its origin is not replicating, for `check` as for G33. */
#define TAIL_LAG_NS (5 * INT64_C(1000000000))

#endif
