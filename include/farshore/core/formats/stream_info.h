/*
 * stream_info.h - a typed, read-only view of a stream's config and of its STREAM.INFO.
 *
 *   const struct stream_info info = stream_info_of(json_span_buf(&reply.body));
 *   if (info.config.is_open && info.state.last_seq > seq) ...
 *
 * A view is filled in one pass, which costs as much as about five lookups by path. So read it once, and
 * pass it on. It is no way to change a config: edit `raw` with edit_object(), which keeps unknown members.
 *
 * Any bytes are accepted. A member that is missing or of another type is zero, and so is a limit of -1. A
 * nested object that is malformed is missing as a whole. Strings stay spans with their quotes: compare one
 * with json_is_text(span, "", text), or copy it with json_get_text(span, "", ...).
 *
 * Memory  none. The spans point into the text, so a view ends when its reply is reused.
 * Source  nats-server, StreamConfig and StreamInfo in server/stream.go
 */
#ifndef FARSHORE_CORE_STREAM_INFO_H
#define FARSHORE_CORE_STREAM_INFO_H

#include <stdint.h>

#include "farshore/core/util/json_decode.h"

/* ---- the config ---- */

enum stream_retention {
    RETENTION_UNSTATED, /* servers always state it; in a request this means limits */
    RETENTION_LIMITS,
    RETENTION_INTEREST,
    RETENTION_WORKQUEUE,
    RETENTION_OTHER,
};

struct stream_config {
    struct json_span raw;
    struct json_span name, description, metadata;
    struct json_span subjects, sources; /* arrays */
    struct json_span subject_transform, republish, consumer_limits;
    struct stream_mirror {
        struct json_span raw, name, external, subject_transforms;
        uint64_t opt_start_seq;
        bool is_external; /* the origin is in another account or JetStream domain */
        bool is_quiet;    /* see quiet_mirror.h; `external` is then missing, except in `raw` */
    } mirror;
    struct stream_placement {
        struct json_span raw, cluster, tags;
    } placement;

    enum stream_retention retention;
    uint64_t num_replicas, first_seq;
    uint64_t max_msgs, max_bytes, max_msgs_per_subject, max_msg_size, max_consumers; /* 0: none */
    uint64_t max_age_ns, duplicate_window_ns, subject_delete_marker_ttl_ns;
    bool is_in_memory, discards_new;
    bool allow_direct, mirror_direct, allow_rollup_hdrs;
    bool allow_msg_ttl, allow_msg_counter, allow_msg_schedules;
    bool deny_delete, deny_purge, discard_new_per_subject, no_ack, sealed;

    /* What follows from the members above. */
    bool is_mirror, has_subjects, has_sources;
    bool is_queue_copy;     /* it counts as a mirror without subjects; see queue_copy.h */
    bool is_queue;          /* work queue retention */
    bool removes_acked;     /* work queue or interest retention */
    bool replaces_messages; /* a new message may remove others: a limit per subject, or roll-ups */
    bool rejects_when_full; /* `discard: new`, and a limit to which that applies */
    bool is_fenced;         /* config_is_fenced() */
    bool is_half_restored;  /* move_is_half_restored() */
    bool is_open; /* it has an application's subjects: no mirror, fenced or half restored */
};

struct stream_config stream_config_of(struct json_span config);
struct stream_config stream_config_of_text(const char *config); /* NULL is a missing config */

bool stream_config_mirrors(const struct stream_config *config, const char *origin);
bool stream_config_is_placed_in(const struct stream_config *config, const char *cluster);

/* Would a new store with this config refuse some of so many messages and bytes? */
bool stream_config_refuses(const struct stream_config *config, uint64_t messages, uint64_t bytes);

/* The API level of the server that reported the config; 0 before nats-server 2.11. */
uint64_t stream_config_api_level(const struct stream_config *config);

/* ---- the state ---- */

struct stream_state {
    uint64_t messages, bytes, first_seq, last_seq;
};

/* The sequences between its first and its last that have no message. */
static inline uint64_t stream_state_holes(const struct stream_state *state)
{
    uint64_t span =
        state->last_seq >= state->first_seq ? state->last_seq - state->first_seq + 1 : 0;
    return state->messages > 0 && span > state->messages ? span - state->messages : 0;
}

/* Read the member "state" of a snapshot's reply. False unless it has all four numbers. */
bool stream_state_read(struct json_span state, struct stream_state *out);

/* ---- the info ---- */

struct stream_info {
    struct json_span raw;
    struct stream_config config;
    struct json_span domain;
    int64_t created_ns, ts_ns; /* UTC; ts is the time of the reply, from nats-server 2.10 on */
    bool has_config, has_created, has_ts;

    struct stream_state state;
    struct json_span raw_state; /* for its lists: "deleted", "subjects" and "lost" */
    uint64_t consumer_count, num_subjects, num_deleted;
    int64_t first_ns, last_ns; /* the times of the first and the last message, UTC; 0: none */
    bool has_state;            /* all four numbers of `state` */
    bool has_messages, has_last_seq, has_first_ts, has_last_ts; /* the member was reported */

    struct stream_cluster {
        struct json_span raw, name, leader, raft_group;
        struct json_span replicas; /* all but the leader; see stream_peers_of() */
        bool has_leader;
        bool is_moving; /* it has a "desired" group that the servers have not reached yet */
    } cluster;
    bool is_clustered;
    bool is_led; /* the reply is from a single server, or it names the stream's leader */

    /* The link from a mirror to its origin. */
    struct stream_link {
        struct json_span raw, error;
        uint64_t lag;
        int64_t active_ns; /* since the last contact; -1 if there was none, or it is not reported */
        bool has_active;
    } mirror;
    struct json_span sources; /* the links to its sources: an array */
};

/* Also reads the replies to STREAM.CREATE and STREAM.UPDATE, and an element of STREAM.LIST. */
struct stream_info stream_info_of(struct json_span reply);

bool stream_info_is_in(const struct stream_info *info, const char *cluster);

/*
 * The followers in the "replicas" of a Raft group: a stream's, a consumer's or the meta group.
 *
 *   for (struct stream_peers peer = stream_peers_of(info.cluster.replicas); stream_peers_next(&peer);) {
 *       current += peer.is_current;
 *   }
 */
struct stream_peers {
    struct json_list list;
    struct json_span name;
    uint64_t lag;
    uint64_t active_ns; /* since its last response; 0 if it has never responded */
    bool is_current, is_offline;
};

struct stream_peers stream_peers_of(struct json_span replicas);
bool stream_peers_next(struct stream_peers *peer);

#endif
