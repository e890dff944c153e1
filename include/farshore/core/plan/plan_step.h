/*
 * plan_step.h - one step of a plan as data: its exact request, its inputs and how to undo it.
 *
 * Every step first reads the current state, and succeeds without a request if its goal is already
 * met. After a request it polls until the goal is met. The goals are:
 *
 *   RESCUE     there is a meta leader in contact with a quorum
 *   ANNOUNCE   the announcement was sent. It is skipped while view_fence() is OPEN or ALWAYS; a
 *              fence that is still refused with 10118 repeats this step once
 *   FENCE      STREAM.NAMES: `expect` owns the parking subject in `body`, and not its old subjects
 *   UNFENCE    STREAM.NAMES: `expect` owns the subjects in `body`
 *   PROMOTE    STREAM.INFO: `stream` is not a mirror, has the subjects in `body`, and has a leader.
 *              OPEN_RESTORED and OPEN have the same goal
 *   RESTORE    like PROMOTE, and `stream` has the snapshot's state
 *   SOURCE     STREAM.INFO: `stream` has as many messages as the mirror
 *   CONSUMER   CONSUMER.INFO: the consumer has the config in `body` and the planned ack floor
 *   VERIFY     the write probe's error 10071 names `expect`
 *   DRAIN      each replica of `stream` shows the fence in its own config; then two reads, 500 ms
 *              apart, give the same last_seq and count for `stream` and `expect`
 *   SHED_LEADERS  a server that is slow to report leads neither `stream` nor a consumer. It never fails
 *   QUIESCE    each replica of `stream` that reports shows the fence, and the silent ones are no
 *              quorum or are dead. With PLAN_CATCH_UP, `expect` also has all its messages
 *   AWAIT_SOURCING  `expect` sources `stream`, and has left its region or has a promoted mirror
 *   END_PULLS  the pull consumers of `stream` deliver nothing; with PLAN_AWAITS_PULLS, no request is waiting
 *   COPY       `expect` has every message of `stream` (docs/guide/reconcile.md "Reconcile")
 *   REMOVE     STREAM.INFO: `stream` is gone or is now a mirror. Sent only while `stream` holds
 *              exactly what DRAIN or COPY found, and `expect` has all its durable consumers.
 *              Consumers that read a mirror are exempt: their positions are journaled, and CONSUMER
 *              steps recreate them after MIRROR
 *   MIRROR     STREAM.INFO: `stream` mirrors `expect`, and has caught up with a recent read of it
 *   FOLLOW     STREAM.INFO: `stream` is in region `expect`, with a leader and all replicas. Also
 *              met if it does not exist, is placed by tags, or is in neither region of the run
 *   HOME       STREAM.INFO: the PLAN_HOME metadata of `stream` is as in `body` (null: absent)
 *   DELETE_MIRROR  STREAM.INFO: `stream`, a mirror or tail mirror, is gone
 *   MOVE       STREAM.INFO: `stream` is in region `expect`, with a leader and no replica elsewhere
 *   RENEW_TAIL STREAM.INFO: the tail mirror `stream` follows its origin, in the region in `body`
 *   SETUP      the lock bucket exists, and the run holds the lock
 *   HOLD       STREAM.NAMES: the tail mirror `stream` owns the subject in `body`
 *   TRIAL      the servers accepted, on a trial stream, each config that the new `stream` will have
 *   ERASE      STREAM.NAMES: `stream` is gone. Sent only while `stream` is fenced, and either its
 *              region is dead or `expect`, if any, has all its messages
 *   CLONE      STREAM.INFO: `stream` mirrors `expect` on all replicas, caught up if PLAN_CATCH_UP
 *   PRUNE      the chunks of replaced and deleted objects were purged from `stream`
 *   ALIGN      `expect` has the last sequence of `stream`, although that message has expired
 *   UNRESERVE  `expect` has every message of `stream`, which has no reserving subject any more
 *   FILL       `stream` has every sequence that another copy of `expect` has, or may have
 *   RELINK     STREAM.INFO: `expect` no longer has the source `from` of `body`
 *   ATTACH     STREAM.INFO: `stream` has sources
 *   ADOPT      the consumer exists, is open to its clients, and has reached its ack floor. If
 *              `consumer` is NULL, this applies to every consumer of the interim stream
 *   CONFIGURE  STREAM.INFO: `stream` has the config in `body`, or a newer one from its owner
 *   CREATE_EMPTY  STREAM.INFO: `stream` exists, and is not fenced. OPEN_EMPTY has the goal of PROMOTE
 *   SESSIONS   each consumer exists that a recently stored MQTT session names
 *   DISCARD    STREAM.NAMES: `stream` is gone. Sent only while no running server has the stream
 *   REMOVE_PEER_TO_RETIRE  the meta leader does not list the peer id `expect`. Sent only while it is silent
 *   REMOVE_PEER_FOR_QUORUM  most members of the meta group are up. Removes `expect` only while exactly half are
 *   REJOIN     the record of a removed server is gone. With `expect`, only once it is a member again
 *   REPAIR     `stream` and its tail mirror lack what `expect` has removed, and `stream` has the
 *              settings in `body`
 *   UNMIRROR   STREAM.INFO: `stream` is not a mirror, and has a leader
 *   PURGE      `stream` has no message before the `seq` of `body` that matches its `filter`
 *   HANDOVER   `stream` has the consumers in `body`, each at the floor of the paused one of `expect`
 *   DISCONNECT no client of the accounts in `body` has come back to its domain, or PLAN_WAIT_S is over
 *   LISTEN     the observer knows the clients of PLAN_PULLED, or waiting is useless. It never fails
 *   WAKE_CLIENTS  the known clients of `stream` that lost a pull request got a timeout. It never fails
 *   BRIDGE     `expect` serves the consumers of `stream` that it can serve. It never fails
 *   UNBRIDGE   no consumer of `stream` is paused for a bridge, and each is at its interim one's floor
 *   BRIDGE_GETS, UNBRIDGE_GETS  the run repeats direct gets to `expect`, or no longer. They never fail
 *   HOLD_WATCHES, RELEASE_WATCHES  a bucket's watchers get heartbeats from `expect`, or values from `stream`. They never fail
 *   CLEAR      the watcher of the server `expect` lists no folder of `body` that may be deleted
 *   FLIP       the provider `expect` and all its name servers return the records' `after` values
 *
 * Named values: outside JSON strings, {name} in a body is a placeholder for one JSON value, as in
 * {"state":{state}}. The value is read when the step runs, or taken from `values`, and is
 * journaled. The hash and the confirmation cover the template, so they do not change with ages and
 * sequences. Stream configs are templates too: a promoted mirror or a live origin keeps the limits
 * that it has when the step runs (plan_renew()), unless the step has PLAN_CORRECTS and they are lower.
 */
#ifndef FARSHORE_CORE_PLAN_STEP_H
#define FARSHORE_CORE_PLAN_STEP_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/formats/plan_names.h"
#include "farshore/core/util/json_decode.h"

/* A named value of a request's template. */
struct plan_value {
    const char *name; /* e.g. "start_seq" */
    const char *json; /* one JSON value: "12762" */
};

#define PLAN_VALUES_MOST 12
#define PLAN_READER "reader" /* marks a CONSUMER step that recreates a consumer lost in REMOVE */
#define PLAN_READERS_OF "readers"     /* REMOVE: the names of those consumers */
#define PLAN_SUCCESSOR_SEQ "heir_seq" /* COPY, REMOVE: the successor's last sequence */
#define PLAN_AWAY "away_at"  /* FENCE in a live region: a UTC time in ns during its outage, or 0 */
#define PLAN_BEFORE "before" /* DRAIN: "true" if it runs before the fence */
#define PLAN_RESTORED "_RESTORED." /* subject prefix of a restored stream; its name follows */

#define PLAN_CORRECTS                                                                              \
    "corrects"               /* a promotion: loosen the mirror's settings to those of the body */
#define PLAN_NO_ACK "no_ack" /* VERIFY: read the config, because the stream sends no acks */
/* UTC time of a failover's config change */
#define PLAN_CONFIGURED_NS "configured_ns"
/* A move waits until that change is this old: a stream compacts its Raft log at least every 180 s. */
#define PLAN_COMPACTED_NS (185 * INT64_C(1000000000))
/* DELETE_MIRROR waits this long after deleting a mirror, whose consumer the origin keeps for 10 s. */
#define PLAN_LINGER_S 12
#define PLAN_NEEDS_ROOM "needs_room" /* the copy may exceed the max_bytes of its origin */
#define PLAN_ALWAYS "always"         /* NUDGE: run even if the mirror appears connected */
#define PLAN_RELIEVED "relieved"     /* RELIEVE, LEADER: the server that must not lead */
#define PLAN_SOURCE "source"         /* MOVE: the region that the stream leaves */
#define PLAN_PULLED "pulled"         /* LISTEN: the streams that have pull consumers */

#define PLAN_REMOVED "removed" /* REMOVE_PEER_FOR_QUORUM: its record (meta_members.h) */
/* REMOVE_PEER_FOR_QUORUM: an origin that the run deletes has something with its only replica on that server. */
#define PLAN_NEEDS_DELETES "needs_deletes"
/* REJOIN waits so long. The meta leader admits a removed server again after 5 minutes. */
#define PLAN_REJOIN_S 420

/* Metadata key on a mirror: its origin's placement before a move, as JSON in a string. */
#define PLAN_HOME "farshore.home"
#define PLAN_HOME_BYTES 2048

/* May a raw config have that key? It parses nothing, because every sampled config is tested. */
static inline bool plan_has_home(const char *config)
{
    return config != NULL && strstr(config, "\"" PLAN_HOME "\"") != NULL;
}
/* Members that `retire` adds to it. The first names the region that remains: any other one may
 * become the stream's home. The second is the name of the mirror that a promoted stream is about to get. */
#define PLAN_HOME_SURVIVOR "survivor"
#define PLAN_HOME_ORIGIN "origin"

/* Named values of the steps that restore a stream's name. */
#define PLAN_INTERIM "interim"             /* steps after ERASE: the promoted mirror's name */
#define PLAN_SAVES_REFUSED "saves_refused" /* COPY: save rejected messages to a file */
#define PLAN_TAIL "tail" /* ERASE, and a COPY from the tail mirror: that mirror's name */
#define PLAN_TAIL_RECORD                                                                           \
    "tail_record"                  /* CLONE, COPY: core/formats/tail_record.h, as a JSON object */
#define PLAN_CATCH_UP "catch_up"   /* CLONE: "true" to wait for all messages */
#define PLAN_FIRST_SEQ "first_seq" /* CLONE: messages before this one were consumed */
/* CLONE: journal the promoted mirror's first sequence, for the record of the tail */
#define PLAN_NOTES_START "notes_start"
/* CLONE: skip what this consumer acked */
#define PLAN_SOLE_CONSUMER "sole_consumer"
#define PLAN_COMPARES "compares"     /* REMOVE without a DRAIN: compare the streams itself */
#define PLAN_CAN_RESET "can_reset"   /* ADOPT: the servers support CONSUMER.RESET */
#define PLAN_SAMPLED_NS "sampled_ns" /* SESSIONS: read the sessions stored since this UTC time */
#define PLAN_PRESETS "presets" /* CLONE: the recorded consumers that are created with the stream */
#define PLAN_SERVES "serves"   /* CLONE: "true" if their clients may read the copy while it grows */
/* A metadata key of a reclaimed stream until its CONFIGURE, and a value of that step. An update by
 * the stream's owner removes the key, which shows that the step has nothing left to do. */
#define PLAN_PROVISIONAL "farshore.provisional"
#define PLAN_START "start" /* ADOPT: the clues to where a consumer with an ack floor of 0 started */

/* An evacuation. */
#define PLAN_ORIGIN "sick_origin"      /* its region, servers and replicas, and how it is deleted */
#define PLAN_DEAD_ORIGIN "dead_origin" /* of a failover's ERASE, which need not await its leader */
#define PLAN_AWAITS_PULLS "awaits_pulls" /* END_PULLS: wait, and then read the ack floors */
#define PLAN_RECORDED "recorded"         /* END_PULLS: the consumers of the move record, by name */

/* The bridge (core/plan/pull_bridge.h). */
#define PLAN_BRIDGED "consumers"   /* the rows of the move record's consumers that are bridged */
#define PLAN_HAS_TTLS "has_ttls"   /* UNBRIDGE: the stream allows message TTLs */
#define PLAN_CONTINUES "continues" /* an earlier run may have begun the bridge */
#define PLAN_IS_QUEUE "is_queue"   /* UNBRIDGE: the stream is a work queue */
#define PLAN_UNBRIDGE "unbridge"   /* the prefix of that step's id */
#define PLAN_BRIDGE_NEEDS_NEWER "the servers are older than 2.14" /* a reason to wait */

/* Across domains. */
#define PLAN_PROMOTED_FROM "promoted_from"     /* a promotion: the region and the name of the */
#define PLAN_PROMOTED_ORIGIN "promoted_origin" /* origin, for its record (promoted.h) */
#define PLAN_WRITER "writer" /* FENCE: the other region's stream, which has the writes */

/* Across domains: the JetStream domain that a STREAM.INFO of `stream`, or of `expect`, must name. */
#define PLAN_DOMAIN "domain"
#define PLAN_EXPECT_DOMAIN "expect_domain"
#define PLAN_WAIT_S "wait_s" /* DISCONNECT: for how long clients may still use the old address */
/* HANDOVER pauses the old consumers until this time, by which a later plan tells that pause from an owner's. */
#define PLAN_HANDED_OVER "2200-01-01T00:00:00Z"
/* Metadata keys on a fenced queue: how far its messages were copied to the stream that replaced it. */
#define PLAN_COPIED_SEQ "farshore.copied_seq"
#define PLAN_COPIED_NS "farshore.copied_ns"

/* Streams with sources, and the other copies of an origin. */
#define PLAN_COPIES "copies" /* FILL, and a move record: those copies */
#define PLAN_GAP_SEQ                                                                               \
    "gap_seq"               /* in PLAN_COPIES: the last sequence of the gap for readers; 0 none */
#define PLAN_GAP "gap"      /* FILL: the size of that gap */
#define PLAN_GAP_ROUND 5000 /* sequences that FILL uses up in one round trip */
#define PLAN_REPLICATED "replicated"   /* ATTACH: the sources that the run fails over */
#define PLAN_FILLED ".fill."           /* follows PLAN_RESTORED and the name, during a FILL */
#define PLAN_PAUSED "FARSHORE_PAUSED_" /* prefix of a paused source's name */

/* What a step copies and waits for, as of planning time. Only estimates use it. */
struct copy_size {
    int64_t replicas;        /* that are written; 0 if it waits for no copy */
    int64_t bytes, messages; /* of one replica; -1 if unknown */
};

struct plan_step {
    enum plan_kind kind;
    bool is_read;            /* read-only, so it needs neither a permit nor a quorum */
    const char *id;          /* e.g. "fence.ORDERS"; unique in a plan, and stable across plans */
    const char *title;       /* one line for display */
    const char *account;     /* the account that sends it; NULL for the system account */
    const char *account_key; /* also NULL in older journals; use plan_step_key() */
    const char *stream;      /* the stream that the step acts on, or NULL */
    const char *consumer;
    const char *region;  /* the region whose connection carries the requests */
    const char *subject; /* request subject; NULL if the step has no fixed request */
    const char *body;    /* template of the request body; NULL if empty */
    const char *request; /* for display, if the request does not go to NATS; else NULL */
    const char *expect;  /* what the step verifies, usually a stream name; see above */
    const char
        *expect_region; /* across domains: the region of the stream `expect`; NULL: `region` */
    const char *undo;   /* describes how to undo the step; NULL if irreversible */
    /* NULL if no single request undoes the step */
    const char *undo_subject, *undo_body;
    /* values known at planning time */
    struct plan_value values[PLAN_VALUES_MOST];
    size_t value_count;
    struct copy_size copy;
    /* What it sends between the regions, as of planning time. Neither is part of the plan's hash. */
    const char *link_to; /* the region that receives it; NULL if the step sends nothing */
    int64_t link_bytes;  /* of all replicas together; -1 if unknown */
};

/* If the step has this value, change it in its place, or with NULL remove it. */
void step_replace_value(struct plan_step *step, const char *name, const char *json);

/* The key of the step's account, or else its name. NULL for the system account. */
const char *plan_step_key(const struct plan_step *step);

/* The JSON of the step's named value, or NULL. */
const char *plan_step_value(const struct plan_step *step, const char *name);

/*
 * Append a template (a step's body or undo_body) with its named values filled in. `values` is
 * searched before `more`. err may be NULL.
 *
 * Returns ST_OK, ST_NOT_FOUND if a value is missing (err names it), ST_INVALID if a value is not
 * JSON, or ST_NO_MEMORY. On failure, out is unchanged.
 */
enum fs_status plan_fill(const char *template, const struct plan_value *values, size_t value_count,
                         const struct plan_value *more, size_t more_count, struct strbuf *out,
                         struct err *err);

/* Append a config from STREAM.INFO without the members that the server adds to that reply. The
 * result matches the model's copy, so both give the same plan hash. Returns as edit_object(). */
enum fs_status plan_read_config(const char *reported, size_t reported_bytes, struct strbuf *out,
                                struct err *err);

/*
 * Append the up-to-date config for a promotion: `reported`, the mirror's current config, with only
 * the members that a promotion changes taken from `config`, the step's body. Hours may pass between
 * plan and promotion. If the mirror's limits were raised meanwhile, the planned limits would delete
 * messages at once. Returns as edit_object().
 */
enum fs_status plan_renew(const char *reported, size_t reported_bytes, const char *config,
                          size_t config_bytes, struct strbuf *out, struct err *err);

/* Like plan_renew(), for the settings that a promotion across domains takes from the origin. It
 * raises limits and never lowers one, so it removes no message. */
enum fs_status plan_renew_settings(const char *reported, size_t reported_bytes, const char *config,
                                   size_t config_bytes, struct strbuf *out, struct err *err);

/* Like plan_renew(), to recreate an origin as a mirror. Keeps the origin's last config, except for
 * `mirror` and the members that a mirror cannot have. */
enum fs_status plan_renew_mirror(const char *reported, size_t reported_bytes, const char *config,
                                 size_t config_bytes, struct strbuf *out, struct err *err);

/* Like plan_renew(), to fence or unfence an origin. Only the subjects change. */
enum fs_status plan_renew_subjects(const char *reported, size_t reported_bytes, const char *config,
                                   size_t config_bytes, struct strbuf *out, struct err *err);

/* Like plan_renew(), to set or remove a mirror's PLAN_HOME, which plan_find_home() reads.
 * Removing it also removes the record of the tail (tail_record.h). */
enum fs_status plan_renew_home(const char *reported, size_t reported_bytes, const char *config,
                               size_t config_bytes, struct strbuf *out, struct err *err);
struct json_span plan_find_home(struct json_span config);

/* Like plan_renew(), for a relocation: they change only `retention`, or only `placement`. */
enum fs_status plan_renew_retention(const char *current, size_t current_bytes, const char *config,
                                    size_t config_bytes, struct strbuf *out, struct err *err);
enum fs_status plan_renew_place(const char *reported, size_t reported_bytes, const char *config,
                                size_t config_bytes, struct strbuf *out, struct err *err);

#endif
