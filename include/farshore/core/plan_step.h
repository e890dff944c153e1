/*
 * plan_step.h - one step of a plan as data: the exact request, what it needs, what takes it back.
 *
 * Every step reads first and is OK without a request when all is so already; after a request it
 * reads until it is so. What "so" means:
 *
 *   RESCUE    a meta leader that hears the quorum
 *   ANNOUNCE  sent; not needed (OK, nothing sent) while view_fence() is OPEN or ALWAYS. A fence that
 *             is refused with 10118 all the same comes back to this step once, then goes on
 *   FENCE     STREAM.NAMES: expect owns `body`'s parking subject, and no longer its old ones
 *   UNFENCE   STREAM.NAMES: expect owns the subjects of `body`
 *   PROMOTE, GIVE, OPEN   STREAM.INFO of `stream`: no mirror, subjects of `body`, a leader
 *   RESTORE   STREAM.INFO: the same, and the snapshot's state
 *   SOURCE    STREAM.INFO: as many messages as the mirror
 *   CONSUMER  CONSUMER.INFO: config of `body`, floor
 *   VERIFY    the answer 10071 names `expect`
 *   DRAIN     each replica of `stream` shows the fence in its own config; then two equal reads of
 *             last_seq and count, 500 ms apart, of it and of `expect`
 *   COPY      `stream` has no message that `expect` lacks (docs/OPERATIONS.md "Reconcile")
 *   REMOVE    STREAM.INFO: `stream` is gone, or a mirror by now. Only sent while it holds exactly what
 *             DRAIN or COPY found, and `expect` has each of its durable consumers but those that read
 *             a mirror: where they are is journaled, and each has a CONSUMER behind MIRROR
 *   MIRROR    STREAM.INFO: `stream` mirrors `expect`, and has what that had a moment before
 *   FOLLOW    STREAM.INFO: `stream` lives in the region `expect`, with a leader and all of its replicas;
 *             or there is none, its place is told by tags, or it is in no region that the run is about
 *   HOME      STREAM.INFO: the metadata PLAN_HOME of `stream` is as in `body`, where null means none
 *   DETACH    STREAM.INFO: `stream`, a mirror or tail mirror, is gone
 *   MOVE      STREAM.INFO: `stream` is placed in the region `expect`, and has a leader and no other replicas
 *   RENEW_TAIL  STREAM.INFO: the tail mirror `stream` follows its origin, in the region that `body` names
 *   SETUP     the lock bucket exists, and the run holds the lock
 *   HOLD      STREAM.NAMES: the tail mirror `stream` owns the subject of `body`
 *   TRIAL     the servers accepted each config that the new `stream` will have, on a stream of another name
 *   ERASE     STREAM.NAMES: there is no `stream`. Only sent while it has its fence, and either its region
 *             is dead or `expect` has all of its messages
 *   CLONE     STREAM.INFO: `stream` mirrors `expect`, on all replicas; with PLAN_CATCH_UP it has caught up
 *   PRUNE     the chunks of replaced and deleted objects were purged from `stream`
 *   ALIGN     `expect` has the last sequence of `stream`, although the message there has expired
 *   ADOPT     CONSUMER.INFO: it exists with the config of `body`. Without a `consumer`: each of the
 *             interim stream's does
 *   CONFIGURE STREAM.INFO: `stream` has the limits, retention, seal and first_seq of `body`
 *   FLIP      the provider `expect` has the records' `after`, and so have all of its servers
 *
 * Named values. In a body {name} stands, outside of JSON texts, for one JSON value that is read at
 * its step (or before: `values`) and journaled: {"state":{state}}. Hash and confirmation cover the
 * template, so that a plan stays the same plan while ages and sequences move. So they do the config of
 * a promoted stream: its limits are the mirror's own at that moment (plan_renew()). Those of an origin
 * that lives are its own, too.
 */
#ifndef FARSHORE_CORE_PLAN_STEP_H
#define FARSHORE_CORE_PLAN_STEP_H

#include <stdbool.h>
#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/json_decode.h"
#include "farshore/core/plan_names.h"

/* A named value of a request's template. */
struct plan_value {
    const char *name; /* "start_seq" */
    const char *json; /* one JSON value: "12762" */
};

#define PLAN_VALUES_MOST 6
#define PLAN_READER "reader"      /* the value of a CONSUMER that REMOVE took from its stream */
#define PLAN_READERS_OF "readers" /* and of that REMOVE: the names of all of them */
#define PLAN_SUCCESSOR_SEQ                                                                         \
    "heir_seq" /* of COPY and REMOVE: the last message that the successor had */
#define PLAN_AWAY                                                                                  \
    "away_at" /* of a FENCE in a region that lives: UTC in ns, while it was away; 0 unknown */
#define PLAN_BEFORE "before"       /* of a DRAIN that stands before the fence: "true" */
#define PLAN_RESTORED "_RESTORED." /* and the stream's name: what a restored one has for subjects */

#define PLAN_NO_ACK "no_ack" /* of a VERIFY that reads the config, as its stream never replies */
#define PLAN_CONFIGURED_NS "configured_ns" /* UTC: a failover changed the config of the stream */
#define PLAN_NEEDS_ROOM "needs_room"       /* the copy may exceed the max_bytes of its origin */
#define PLAN_ALWAYS "always" /* of a WAKE: also if the mirror still seems to be connected */
#define PLAN_SOURCE "source" /* of a MOVE: the region that the stream leaves */

/* The system account's request that cancels a move; the account's key and the stream follow. */
#define PLAN_CANCEL_MOVE "$JS.API.ACCOUNT.STREAM.CANCEL_MOVE."

/* Metadata of a mirror: the placement that its origin had before it left its region, as JSON in a string. */
#define PLAN_HOME "farshore.home"
#define PLAN_HOME_BYTES 2048

/* Values of the steps that give a stream its name back. */
#define PLAN_INTERIM "interim" /* of each step after ERASE: the promoted mirror's name */
#define PLAN_SAVES_REFUSED "saves_refused" /* of a COPY: what the stream refuses goes to a file */
#define PLAN_TAIL "tail"         /* of ERASE, and of a COPY that reads it: the tail mirror's name */
#define PLAN_CATCH_UP "catch_up" /* of a CLONE that waits for all messages: "true" */
#define PLAN_FIRST_SEQ "first_seq"         /* of a CLONE: earlier messages were consumed */
#define PLAN_SOLE_CONSUMER "sole_consumer" /* and so were those that this one acknowledged */
#define PLAN_COMPARES "compares"   /* of a REMOVE whose plan has no drain: it compares by itself */
#define PLAN_CAN_RESET "can_reset" /* of ADOPT: the servers have CONSUMER.RESET */

struct plan_step {
    enum plan_kind kind;
    bool is_read;        /* changes nothing on any server: needs no permit, no quorum */
    const char *id;      /* "fence.AGENTESE": once in a plan, the same in every plan that has it */
    const char *title;   /* "move AGENTESE's subjects aside", one line for people */
    const char *account; /* whose login sends it; NULL: the system account's */
    const char *account_key; /* NULL also in a journal that predates it: see plan_step_key() */
    const char *stream;      /* that it is about; NULL none */
    const char *consumer;
    const char *region;  /* whose servers are to be asked: the way of its requests */
    const char *subject; /* of the request; NULL: it sends none of its own */
    const char *body;    /* its template; NULL empty */
    const char
        *request; /* of a flip, as its provider gets it, for people; NULL: see subject and body */
    const char *expect; /* what is read back: a stream's name, mostly; NULL: see kind */
    const char *undo;   /* what takes it back, in words; NULL irreversible */
    const char *undo_subject, *undo_body; /* the request that does; NULL none, or another verb's */
    struct plan_value values[PLAN_VALUES_MOST]; /* known by now, from samples of what is dead */
    size_t value_count;
};

/* What identifies the step's account: its key, else its name. NULL: the system account. */
const char *plan_step_key(const struct plan_step *step);

/* The JSON of a value that the plan gave the step; NULL none. */
const char *plan_step_value(const struct plan_step *step, const char *name);

/*
 * Append a template with its values filled in.
 *
 * template  a step's body or undo_body.
 * values    looked through first, then those of more; each json is one value.
 * err       may be NULL.
 *
 * Returns  ST_OK; ST_NOT_FOUND when a value is missing (err names it); ST_INVALID when a value is no
 *          JSON; ST_NO_MEMORY. out is left as it was unless ST_OK.
 */
enum fs_status plan_fill(const char *template, const struct plan_value *values, size_t value_count,
                         const struct plan_value *more, size_t more_count, struct strbuf *out,
                         struct err *err);

/*
 * Append a stream's config as the model keeps it: told, the one of a STREAM.INFO, without what that
 * adds of its own. Plans made of either have the same hash. Returns as edit_object().
 */
enum fs_status plan_read_config(const char *reported, size_t reported_bytes, struct strbuf *out,
                                struct err *err);

/*
 * Append the config of a promoted stream as it is to be by now. Between plan and promotion hours may
 * pass, and somebody may have raised the mirror's limits: old ones would delete messages at once.
 *
 * told    the mirror's, of a STREAM.INFO a moment ago: each byte of it stays but for those members
 *         that a promotion changes.
 * config  of a step's body; these members are taken from it.
 *
 * Returns  as edit_object().
 */
enum fs_status plan_renew(const char *reported, size_t reported_bytes, const char *config,
                          size_t config_bytes, struct strbuf *out, struct err *err);

/* The same for an origin that is made again as a mirror: what it was right before its end, but for `mirror` and
 * what no mirror has. */
enum fs_status plan_renew_mirror(const char *reported, size_t reported_bytes, const char *config,
                                 size_t config_bytes, struct strbuf *out, struct err *err);

/* The same for an origin that is fenced, or gets its subjects back: they are all that changes. */
enum fs_status plan_renew_subjects(const char *reported, size_t reported_bytes, const char *config,
                                   size_t config_bytes, struct strbuf *out, struct err *err);

/* The same for a mirror that gets or loses PLAN_HOME; and that member of a config's metadata. */
enum fs_status plan_renew_home(const char *reported, size_t reported_bytes, const char *config,
                               size_t config_bytes, struct strbuf *out, struct err *err);
struct json_span plan_find_home(struct json_span config);

/* The same for a stream that moves to another region: only `retention`, or only `placement`, changes. */
enum fs_status plan_renew_retention(const char *current, size_t current_bytes, const char *config,
                                    size_t config_bytes, struct strbuf *out, struct err *err);
enum fs_status plan_renew_place(const char *reported, size_t reported_bytes, const char *config,
                                size_t config_bytes, struct strbuf *out, struct err *err);

#endif
