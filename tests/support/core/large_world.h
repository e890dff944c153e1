/*
 * large_world.h - a deployment of real size, simulated as the events that its servers would cause.
 *
 * 200 streams in three accounts, each with a mirror in the standby. Their names have about 40 characters,
 * and differ only in the middle or at the end. There are 72 consumers, three DNS records and an observer,
 * but no gates and no tail mirrors. One mirror is stalled, and every ninth consumer falls behind.
 * Time moves only in large_pass(), and everything is deterministic.
 */
#ifndef FARSHORE_TESTS_CORE_LARGE_WORLD_H
#define FARSHORE_TESTS_CORE_LARGE_WORLD_H

#include <stdint.h>

#include "farshore/core/model/model.h"
#include "farshore/core/plan/plan.h"

#define LARGE_STREAMS 200
#define LARGE_CONSUMERS 72
#define LARGE_RECORDS 3
#define LARGE_BROKEN 157 /* the stream whose mirror is stalled */
#define LARGE_PRIMARY "aws-eu-central-1"
#define LARGE_STANDBY "aws-eu-west-1"
#define LARGE_ARBITER "aws-eu-north-1"
#define LARGE_OWN_STREAMS "KV_FARSHORE_LOCK", "KV_FARSHORE_STATE", "FARSHORE_JOURNAL"
#define LARGE_NAME_BYTES 64
#define LARGE_MESSAGE_BYTES 420
#define LARGE_STORE_BYTES (INT64_C(500) << 30) /* of each server */

/* How far a failover that keeps names has moved a stream. */
enum large_stage {
    LARGE_MIRRORED,
    LARGE_PROMOTED,  /* NAME_MIRROR has the subjects */
    LARGE_COPYING,   /* the origin is deleted, and the new NAME mirrors NAME_MIRROR */
    LARGE_DRAINING,  /* NAME_MIRROR is fenced */
    LARGE_RECLAIMED, /* NAME has the subjects */
    LARGE_MOVED,     /* NAME_MIRROR is a mirror of NAME again */
};

struct large_stream {
    const char *account;
    char name[LARGE_NAME_BYTES], mirror[LARGE_NAME_BYTES + 8];
    int64_t rate;       /* messages a second */
    bool is_stalled;    /* its mirror copies nothing */
    uint64_t seq;       /* of the stream that accepts the writes */
    uint64_t mirrored;  /* of its copy */
    int64_t written_ns; /* UTC of the last message */
    int64_t contact_ns; /* since the mirror's last contact */
    enum large_stage stage;
    uint64_t promoted_seq, lost;         /* what the mirror had and lacked at its promotion */
    int64_t reclaimed_ns, remirrored_ns; /* UTC of the creation of the new NAME and NAME_MIRROR */
};

struct large_consumer {
    const struct large_stream *stream;
    char name[LARGE_NAME_BYTES], config[3 * LARGE_NAME_BYTES];
    bool is_slow; /* it takes only half of the new messages */
    uint64_t ack_seq;
};

struct large_world {
    struct model *model;
    uint64_t seq;
    int64_t mono_ns;
    int64_t died_mono_ns; /* of the primary; 0 while it lives */
    bool is_flipped;      /* DNS points to the standby */
    struct large_stream streams[LARGE_STREAMS];
    struct large_consumer consumers[LARGE_CONSUMERS];
    /* Of large_facts(). */
    struct plan_facts facts;
    struct plan_record records[LARGE_RECORDS];
    struct plan_consumer listed[2 * LARGE_STREAMS + LARGE_CONSUMERS];
    /* The run that large_run_until() plays. */
    const struct plan *run;
    uint32_t steps_done;
};

/* Healthy for 70 s. The mirror of LARGE_BROKEN has been stalled for the last 40 s. */
struct large_world *large_begin(void);
void large_end(struct large_world *world);

void large_post(struct large_world *world, struct event event);
void large_pass(struct large_world *world, unsigned seconds);

/* The primary dies, and 20 s pass, so that it is DOWN. */
void large_kill(struct large_world *world);

/* The primary's servers start, without the streams that a run has deleted, and 30 s pass. */
void large_return(struct large_world *world);

/* Update world->facts to what an armed console would query now. */
const struct plan_facts *large_facts(struct large_world *world);

/* Names are kept if the verb can keep them, and a flip is to the standby. */
struct plan_request large_request(enum plan_verb verb);

/* The plan of those two. */
struct plan *large_plan(struct large_world *world, enum plan_verb verb);

/*
 * This console runs the plan of a failover, until `steps` of its steps are done. The streams and DNS
 * change as the steps say, and time passes. With all steps, the run is DONE. Call it again to go on.
 */
void large_run_until(struct large_world *world, const struct plan *plan, uint32_t steps);

/* The run that this phrase confirmed stops before its current step. */
void large_stop_run(struct large_world *world, const char *phrase);

#endif
