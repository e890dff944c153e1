/*
 * copy_compare.h - how a copy differs from its stream: a mirror from its origin, or one replica from another.
 *
 * Servers replicate no changed limit, purge or delete to a mirror. `check`, `setup` and `repair` all
 * decide here what counts as a difference. Configs and infos are the servers' own JSON.
 *
 * Source  docs/tasks/repair.md "Repairing copies"
 */
#ifndef FARSHORE_CORE_COPY_COMPARE_H
#define FARSHORE_CORE_COPY_COMPARE_H

#include <stdint.h>

#include "farshore/core/util/json_decode.h"

/* In a mirror's metadata: the creation time of a recreated origin that has the same messages. */
#define COPY_COMPARED_KEY "farshore.compared"
#define COPY_RECREATED                                                                             \
    "its origin was recreated, so the mirror may be the only copy of the old stream"

/* What one server holds of a stream. Times are UTC, and 0 if unknown. */
struct copy_state {
    uint64_t msgs, first_seq, last_seq;
    int64_t first_ns, last_ns, created_ns;
    int64_t at_ns; /* when the server reported it, by its own clock */
};

/* From a STREAM.INFO reply, or a stream of a JSZ reply. False unless it has a consistent state. */
bool copy_state_read(struct json_span info, struct copy_state *out);

/* False for the copy of a queue, which keeps consumed messages, and for a filtered mirror. */
bool copy_is_comparable(struct json_span origin_config, struct json_span mirror_config);

/* Does a stream with this config remove messages by itself: anywhere, or also from its middle? */
bool copy_drops_messages(struct json_span config);
bool copy_drops_inside(struct json_span config);

/*
 * Compare the settings that a mirror shares with its origin. Both outputs may be NULL, and get
 * nothing if there is no difference.
 *
 * members  gets a JSON object with the values that the mirror needs.
 * text     gets "max_age unlimited instead of 3d".
 * Returns  true if the mirror keeps more than its origin, so that those values can delete messages.
 */
bool copy_compare_settings(struct json_span origin_config, struct json_span mirror_config,
                           struct strbuf *members, struct strbuf *text);

/* Append the mirror's config with those members set, and COPY_COMPARED_KEY if they have it. False if either is malformed. */
bool copy_apply_settings(struct json_span mirror_config, struct json_span members,
                         struct strbuf *out);

/*
 * The lowest number of messages that the copy has and the stream has removed. Lag and the stream's
 * own limits never raise it.
 *
 * is_later  the copy was sampled after the stream, with time to apply the same limits.
 */
uint64_t copy_count_excess(struct json_span config, const struct copy_state *stream,
                           const struct copy_state *copy, bool is_later);

/* Was the origin created after the mirror began to copy messages? It may be another stream, then. */
bool copy_is_of_predecessor(const struct copy_state *origin, const struct copy_state *mirror);

/* The time under COPY_COMPARED_KEY; 0 if there is none. */
int64_t copy_read_compared(struct json_span mirror_config);

/* Does that time vouch for an origin with this creation time? */
bool copy_is_compared(int64_t compared_ns, int64_t origin_created_ns);

/*
 * Is the mirror's last message the origin's last one too, and older than the origin? A mirror keeps its
 * origin's timestamps, so the origin was then restored with all that the mirror has.
 */
bool copy_has_restored_end(const struct copy_state *origin, const struct copy_state *mirror);

/*
 * Why what the origin lacks proves nothing, or the mirror must stay as it is, as a clause; NULL if
 * neither. Both are STREAM.INFO replies, and the origin's must be the later one. They may be
 * from two JetStream domains. The messages of a recreated origin have to be compared, too.
 */
const char *copy_find_obstacle(struct json_span origin_info, struct json_span mirror_info);

/* The same, except that the origin may be a work queue or an interest stream. */
const char *copy_find_doubt(struct json_span origin_info, struct json_span mirror_info);

#endif
