/*
 * lifecycle.h - the state of a stream, and the table of its transitions.
 *
 * A stream is a pair: the origin, which has the name that applications use, and its mirror. Whoever
 * needs a state collects the evidence, from the model, from live replies or from a move record, and
 * calls life_state_of(). A plan takes the steps of the table's rows from that state on.
 *
 * Source   docs/reference/states.md is generated from these tables.
 */
#ifndef FARSHORE_CORE_LIFECYCLE_H
#define FARSHORE_CORE_LIFECYCLE_H

#include <stddef.h>

#include "farshore/core/formats/plan_names.h"
#include "farshore/core/util/json_decode.h"

struct strategy;

/* What one stream of a pair is. */
enum stream_role {
    STREAM_IS_UNKNOWN, /* it did not respond, and is not known to be dead */
    STREAM_IS_DEAD,    /* it is not fenced, and its region or its leader is lost */
    STREAM_IS_ABSENT,
    STREAM_IS_FENCED,    /* all its subjects are parking subjects; it may be dead */
    STREAM_IS_RESTORING, /* it has the subject of a restore, and may be empty */
    STREAM_IS_UNOPENED,  /* it has all messages, and not its subjects yet */
    STREAM_IS_MIRROR,
    STREAM_IS_STRANGER, /* it has the origin's name, and mirrors a third stream */
    STREAM_IS_WRITER,
    STREAM_ROLES,
};

/* The role of a stream that responds, by its config. Never STREAM_IS_STRANGER. */
enum stream_role stream_role_of(const struct strategy *strategy, struct json_span config);

enum life_fact {
    FACT_AT_GOAL = 1 << 0,    /* a run's record exists, and the origin is where that run takes it */
    FACT_MOVING = 1 << 1,     /* the servers were asked to move the origin */
    FACT_EMPTIED = 1 << 2,    /* a run creates it empty; a home marker stands in for the mirror */
    FACT_ONE_REGION = 1 << 3, /* the origin and all its mirrors are in one region */
    FACT_REPLACED =
        1 << 4, /* the mirror was promoted, and the origin has not had the writes since */
};

struct life_evidence {
    enum stream_role origin, mirror;
    unsigned facts;
};

enum life_state {
    LIFE_UNKNOWN,
    LIFE_PROTECTED,
    LIFE_UNMIRRORED,
    LIFE_DOWN,
    LIFE_LOST,
    LIFE_FENCED,
    LIFE_IN_SNAPSHOT,
    LIFE_UNOPENED,
    LIFE_PROMOTED,
    LIFE_ERASED,
    LIFE_COPYING,
    LIFE_SWAPPED,
    LIFE_REMIRRORING,
    LIFE_UNPROTECTED,
    LIFE_MOVING,
    LIFE_MISPLACED,
    LIFE_TWO_WRITERS,
    LIFE_NAME_TAKEN,
    LIFE_CLOSED,
    LIFE_ORPHANED,
    LIFE_DELETED,
    LIFE_STATES,
};

enum life_state life_state_of(const struct life_evidence *evidence);

enum life_trait {
    LIFE_WRITABLE = 1 << 0, /* exactly one stream accepts the writes */
    LIFE_HALFWAY = 1 << 1, /* only a run's record says how to go on; no step needs the old origin */
    LIFE_UNEXPECTED = 1 << 2, /* no run leaves a stream like this */
    LIFE_NEEDS_SUPER_CLUSTER = 1 << 3,
};

struct life_state_info {
    const char *name, *meaning;
    unsigned traits;
};

const struct life_state_info *life_info(enum life_state state);

/* Does the state have any of these traits? */
bool life_is(enum life_state state, unsigned traits);

/* The groups of steps that lead from one state to another. */
enum life_steps {
    STEPS_FENCE = 1 << 0,
    STEPS_UNFENCE = 1 << 1,
    STEPS_PROMOTE = 1 << 2,
    STEPS_OPEN = 1 << 3,
    STEPS_RECONCILE = 1 << 4,
    STEPS_ERASE = 1 << 5,
    STEPS_COPY = 1 << 6,
    STEPS_SWAP = 1 << 7,
    STEPS_REMOVE = 1 << 8,
    STEPS_MIRROR = 1 << 9,
    STEPS_MOVE = 1 << 10,
    STEPS_CANCEL = 1 << 11,
    STEPS_PROTECT = 1 << 12,
};

/* The sets of rows that a strategy can have. */
enum life_rows {
    ROWS_NAMES_KEPT = 1 << 0,
    ROWS_NAMES_NOT_KEPT = 1 << 1,
    ROWS_DOMAINS = 1 << 2,
};

struct life_transition {
    enum life_state state, goal;
    unsigned steps;
    unsigned verbs; /* a bit for each enum plan_verb */
    unsigned rows;
};

/* The row that the verb takes from this state; NULL if there is none. */
const struct life_transition *life_next(const struct strategy *strategy, enum plan_verb verb,
                                        enum life_state state);

/* Where the verb leaves a stream, and all the steps on the way. */
struct life_path {
    enum life_state end;
    unsigned steps;
};

struct life_path life_path(const struct strategy *strategy, enum plan_verb verb,
                           enum life_state state);

#endif
