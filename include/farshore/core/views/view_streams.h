/*
 * view_streams.h - every stream and sampled consumer.
 *
 * Rules and lifetimes: view.h.
 */
#ifndef FARSHORE_CORE_VIEW_STREAMS_H
#define FARSHORE_CORE_VIEW_STREAMS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/health/fate.h"
#include "farshore/core/model/model.h"
#include "farshore/core/views/view_value.h"

struct stream_view {
    const char *account, *stream, *region;
    const char *leader;  /* the server that last reported as its leader; NULL none */
    const char *origin;  /* of a mirror; else NULL */
    const char *sources; /* names, joined by blanks; NULL none */
    uint32_t mirrors;    /* of it */
    bool is_reported;    /* one of its servers has listed it within three intervals */
    bool has_leader;     /* and its leader has */
    struct value msgs, bytes, consumers;
    int64_t first_seq, last_seq;
    int64_t created_ns, last_ts_ns; /* UTC; 0 unknown, or no message */
};

/* Indices are those of stream_fate(). view_stream() is false for one that no existing stream has. */
size_t view_stream_slots(const struct model *model);
bool view_stream(const struct model *model, size_t index, struct stream_view *out);

/* How many replicas its config has; 0 unknown. This may parse the config. */
int64_t view_stream_replicas(const struct model *model, size_t index);

/* Its id for view_raft_group(). */
uint32_t view_stream_group(const struct model *model, size_t index);

/* The index of the origin of the mirror with this index of view_mirror(). */
size_t view_mirror_origin(const struct model *model, size_t mirror_index);

/* What it takes to put thousands of mirrors in order, at a fraction of the cost of view_mirror(). */
struct mirror_brief {
    const char *account, *stream, *origin;
    const char *region;  /* NULL: not seen */
    size_t stream_index; /* the mirror's own, of view_stream() */
    enum mirror_state state;
    enum severity severity; /* of the state; a brief stall is only a warning */
    bool is_healthy;        /* caught up, protected, and without known holes */
};
void view_mirror_brief(const struct model *model, size_t mirror_index, struct mirror_brief *out);

/* stream_fate(), except that the loss of a stream with a mirror is left unknown. */
bool view_fate_brief(const struct model *model, size_t index, const struct fate_options *options,
                     struct stream_fate *out);

/* Advances when a reply about streams arrives. */
uint64_t view_streams_revision(const struct model *model);

/* Worst first. */
enum consumer_state {
    CONSUMER_STRANDED,     /* its clients wait on a fenced stream */
    CONSUMER_LAST_KNOWN,   /* its servers do not report it */
    CONSUMER_NO_LEADER,    /* it delivers nothing, and a follower cannot count what is pending */
    CONSUMER_AT_ACK_LIMIT, /* messages are pending, and max_ack_pending holds them back */
    CONSUMER_REDELIVERING,
    CONSUMER_PENDING,
    CONSUMER_CAUGHT_UP,
};

struct consumer_view {
    const char *account, *stream, *consumer;
    const char *region; /* NULL: not seen */
    enum consumer_state state;
    bool is_from_leader; /* else the numbers may lag */
    struct value pending, unacked, redelivered;
    struct value ack_floor, delivered; /* sequences of the stream */
    int64_t max_ack_pending;           /* 0: no limit, or unknown */
    int64_t created_ns;                /* UTC; 0 unknown */
};

/* The durable consumers of origins, in no order. */
size_t view_consumers(const struct model *model);
void view_consumer(const struct model *model, size_t index, struct consumer_view *out);

#endif
