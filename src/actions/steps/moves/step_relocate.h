/*
 * step_relocate.h - what the files of the MOVE step share.
 */
#ifndef FARSHORE_ACTIONS_STEP_RELOCATE_H
#define FARSHORE_ACTIONS_STEP_RELOCATE_H

#include "actions/steps/step.h"

struct account_tier;

#define NAME_BYTES 256
#define QUERY_LEAST_NS (500 * NS_PER_MS) /* a query that meets a leader change gets no reply */
#define REPORT_NS (2 * NS_PER_S)
#define RELEASE_NS (3 * NS_PER_S) /* for the old replicas to leave after the leader change */

struct position {
    char region[NAME_BYTES], leader[NAME_BYTES]; /* region is that of the responding server */
    char status[NAME_BYTES];                     /* what the move waits for; from 2.15 on */
    char placed[NAME_BYTES];                     /* the cluster that the config names, or "" */
    bool is_placed;                              /* that cluster is the step's region */
    bool is_moving, has_quorum, is_in_memory, is_over_limit, removes_acked;
    bool has_desired;  /* from 2.15 on, where the servers also move new consumers */
    bool is_blocked;   /* from 2.15 on: the leader waits for a consumer to move first */
    uint64_t replicas; /* as configured */
    bool keeps_newest; /* only a client can remove its newest message in the next hour */
    bool is_bounded;   /* new messages can displace older ones */
    uint64_t first_seq, last_seq, max_bytes;
    uint64_t consumers, max_consumers;
    uint64_t messages, bytes, missing; /* missing: the mean lag, so that any replica lowers it */
};

/* What check_kept() compares. */
struct move_ends {
    struct position kept; /* at the start; for an interest stream, once it has limits retention */
    struct position arrived; /* the leader's report that ended the wait */
};

/* Why the move of a stream with one replica was ended by an update to two. */
enum halt {
    HALT_NONE,
    HALT_UPDATED,  /* another client has updated the stream */
    HALT_CIRCLING, /* the old leader kept handing over to a replica that had no copy */
    HALT_FOUND,    /* an earlier update has taken effect late */
    HALTS,
};

struct watch {
    int64_t begun_ns, led_ns, progress_ns, reported_ns; /* led_ns: a leader's last response */
    int64_t regions_ns;  /* when both regions last responded while the stream had no leader */
    int64_t query_ns;    /* the timeout of the next query */
    int64_t waiting_ns;  /* since when an old replica has led with nothing left to copy */
    int64_t held_ns;     /* since when a new replica has led, and the old ones have stayed */
    int64_t resting_ns;  /* since when the stream has not been moving, outside the region */
    int64_t unplaced_ns; /* when the removal of a stray placement was last sent */
    int64_t probed_ns;   /* when the servers were last asked for a silent stream's config */
    int64_t blocked_ns;  /* since when the leader has waited for a consumer, or was last woken */
    struct move_ends *ends;
    uint64_t first_copied, copied; /* messages */
    uint64_t backlog;              /* the stream's messages when the copy began */
    uint64_t least_missing;        /* since then */
    unsigned losses;               /* times that the stream lost its leader */
    unsigned returns;              /* times that an old replica led again after that */
    unsigned wakes;                /* updates that were sent to wake the leader */
    enum halt halt;
    bool is_begun, has_leader;
    bool has_seen_move;      /* a leader has reported the stream as moving */
    bool is_inbound;         /* the move is known to go to the step's region */
    bool is_led_from_source; /* the last leader was an old replica */
    bool is_link_slow;       /* the move has waited behind the run's own backlog */
    bool is_held;            /* for longer than RELEASE_NS */
    char holder[NAME_BYTES]; /* a consumer in the old region that must not be deleted; "" if none */
};

/* ---- step_relocate.c ---- */

/* info: a reply to STREAM.INFO. */
void relocate_read_position(const struct step_ctx *ctx, struct json_span info,
                            struct position *out);
/* STEP_CHECK_YES: the stream's leader has reported its position. Else out is a follower's, or zeroed. */
enum step_check relocate_query_position(struct step_ctx *ctx, struct position *out);
/* The step's declared placement (relocate.h); empty if it has none. */
struct json_span relocate_declared_of(const struct step_ctx *ctx);
/* True for a stream with one replica before 2.15, which an update can harm while it moves. */
bool relocate_is_fragile(const struct step_ctx *ctx);
/* True for a stream whose repair is only half done. */
bool relocate_is_doubled(const struct step_ctx *ctx, const struct position *at);

/* ---- relocate_old_servers.c ---- */

/*
 * Before 2.15, an application's update can restore the retention by interest during a move. The
 * consumers move long before the messages, and an old replica that has lost its last consumer then
 * purges itself, before the new ones have copied it. A consumer that is created during a move stays
 * where it lands, so some of those keep the messages until a new replica leads.
 */
bool relocate_needs_anchors(const struct step_ctx *ctx);
/* Report limits that will refuse some of them. They may have changed since the plan, which has G37 for this. */
void relocate_warn_of_limit(const struct step_ctx *ctx, const struct position *at,
                            const struct account_tier *tier);
/* The consumers begin to leave within a second, so no reply is awaited. For a fragile stream, wait
 * until its moving group has a leader: creating a consumer delays that leader's first snapshot. */
void relocate_create_anchors(struct step_ctx *ctx);
void relocate_delete_consumer(struct step_ctx *ctx, const char *name);
/* Call it only while a replica that has all messages leads in the step's region, or nothing moves. */
void relocate_delete_anchors(struct step_ctx *ctx);
enum fs_status relocate_refuse_fragile(const struct step_ctx *ctx, const struct position *at,
                                       struct err *err);
/* Wait until no client updates the stream any more. Each update replaces the whole config, so a
 * metadata key that is still there after some seconds shows that there was none. */
enum fs_status relocate_await_quiet(struct step_ctx *ctx, const struct position *at,
                                    struct api_reply *reply, struct err *err);
/* True if the servers' JSZ shows that an update has removed the placement of a moving fragile stream. */
bool relocate_is_detached(struct step_ctx *ctx);
/* End the move of such a stream. False if it is not one, or if the update was not sent. */
bool relocate_halt_detached(struct step_ctx *ctx);
/* End a fragile stream's move that cannot succeed. at is NULL if no leader has responded. */
enum halt relocate_halt_if_needed(struct step_ctx *ctx, struct watch *watch,
                                  const struct position *at);
/* Give a halted stream its one replica back, once its consumers can follow without being reset. */
enum fs_status relocate_finish_halt(struct step_ctx *ctx, struct api_reply *reply, struct err *err);

#endif
