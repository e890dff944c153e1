/*
 * lifecycle.c - the rules that give a stream's state, and the table of its transitions.
 *
 * See:   include/farshore/core/model/lifecycle.h; tests/unit/core/model/test_lifecycle.c
 */
#include "farshore/core/model/lifecycle.h"

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/model/strategy.h"

/* clang-format off */
static const struct life_state_info states[LIFE_STATES] = {
    [LIFE_UNKNOWN] = {"unknown", "The origin or its mirror did not respond.", 0},
    [LIFE_PROTECTED] = {"protected", "The origin accepts writes, and has a mirror in the other region.", LIFE_WRITABLE},
    [LIFE_UNMIRRORED] = {"unmirrored", "The origin accepts writes, and has no mirror.", LIFE_WRITABLE | LIFE_UNEXPECTED},
    [LIFE_DOWN] = {"down", "The origin's region is dead, or it was moving and has no quorum without a dead region. The mirror is alive.", 0},
    [LIFE_LOST] = {"lost", "The origin's region is dead, and no other region has a copy.", 0},
    [LIFE_FENCED] = {"fenced", "The origin has given up its subjects, and nothing has taken them.", 0},
    [LIFE_IN_SNAPSHOT] = {"in a snapshot", "The origin is fenced, and its mirror was deleted for a promotion by restore. A resume on that run's machine restores it.", LIFE_NEEDS_SUPER_CLUSTER},
    [LIFE_UNOPENED] = {"unopened", "The mirror has stopped mirroring, and lacks the origin's subjects.", 0},
    [LIFE_PROMOTED] = {"promoted", "The former mirror accepts the writes, and the origin is fenced or dead.", LIFE_WRITABLE},
    [LIFE_ERASED] = {"erased", "The old origin is deleted, and the former mirror has the messages.", LIFE_HALFWAY},
    [LIFE_COPYING] = {"copying", "A new stream with the origin's name copies the former mirror, which is fenced for the last messages.", LIFE_HALFWAY},
    [LIFE_SWAPPED] = {"swapped", "The new stream has taken over, and the one that it copied is fenced.", LIFE_HALFWAY},
    [LIFE_REMIRRORING] = {"remirroring", "The new stream accepts writes, and is getting its mirror back.", LIFE_HALFWAY | LIFE_WRITABLE},
    [LIFE_UNPROTECTED] = {"serving unprotected", "The origin accepts writes, and all its copies are in one region.", LIFE_WRITABLE | LIFE_NEEDS_SUPER_CLUSTER},
    [LIFE_MOVING] = {"moving", "The servers are moving the origin between the regions, and then its mirror, unless that was deleted for the move.", LIFE_HALFWAY | LIFE_WRITABLE | LIFE_NEEDS_SUPER_CLUSTER},
    [LIFE_MISPLACED] = {"misplaced", "The servers are moving the origin to a dead region, and cancelling that returns it to its replicas.", LIFE_NEEDS_SUPER_CLUSTER},
    [LIFE_TWO_WRITERS] = {"split brain", "The origin and the former mirror both accept writes.", LIFE_UNEXPECTED},
    [LIFE_NAME_TAKEN] = {"name taken", "Another client has created a stream with the origin's name, and the former mirror accepts the writes.", LIFE_UNEXPECTED | LIFE_WRITABLE},
    [LIFE_CLOSED] = {"closed", "The former mirror is fenced, and the stream with the origin's name is dead or another client's.", LIFE_UNEXPECTED},
    [LIFE_ORPHANED] = {"orphaned", "Another client has deleted the origin, and its mirror is alive. A plan takes it only if `--streams` names it.", LIFE_UNEXPECTED},
    [LIFE_DELETED] = {"deleted", "Another client has deleted the stream that had the writes, and no mirror of it is alive.", LIFE_UNEXPECTED},
};

#define IS(role) (1u << STREAM_IS_##role)
#define ANY (~0u)
#define RESPONDS (IS(RESTORING) | IS(UNOPENED) | IS(MIRROR) | IS(STRANGER) | IS(WRITER))
#define MISSING (IS(ABSENT) | IS(RESTORING))
#define SOURCE (IS(WRITER) | IS(FENCED)) /* a former mirror with all messages; a swap fences it */

/* The first rule that matches gives the state. A rule needs all its facts. */
static const struct {
    unsigned facts, origin, mirror;
    enum life_state state;
} rules[] = {
    {0,                           IS(UNKNOWN),   ANY,                       LIFE_UNKNOWN},
    {FACT_EMPTIED,                IS(FENCED),    ANY,                       LIFE_FENCED},
    {FACT_EMPTIED,                IS(DEAD),      ANY,                       LIFE_DOWN},
    {FACT_EMPTIED,                IS(ABSENT),    ANY,                       LIFE_ERASED},
    {FACT_EMPTIED | FACT_AT_GOAL, IS(RESTORING), ANY,                       LIFE_COPYING},
    {FACT_EMPTIED | FACT_AT_GOAL, ANY,           RESPONDS,                  LIFE_REMIRRORING},
    {FACT_EMPTIED | FACT_AT_GOAL, ANY,           ANY,                       LIFE_SWAPPED},
    {FACT_EMPTIED,                ANY,           ANY,                       LIFE_UNMIRRORED},
    {0,                           ANY,           IS(UNKNOWN),               LIFE_UNKNOWN},
    {FACT_REPLACED,               ANY,           IS(ABSENT),                LIFE_DELETED},
    {FACT_MOVING,                 RESPONDS,      ANY,                       LIFE_MOVING},
    {FACT_MOVING,                 IS(DEAD),      ANY,                       LIFE_MISPLACED},
    {FACT_MOVING,                 IS(FENCED),    ANY,                       LIFE_FENCED},
    {FACT_MOVING,                 ANY,           IS(MIRROR),                LIFE_ORPHANED},
    {FACT_MOVING,                 ANY,           ANY,                       LIFE_DELETED},
    {0,                           IS(DEAD),      IS(MIRROR),                LIFE_DOWN},
    {0,                           IS(DEAD),      IS(WRITER),                LIFE_PROMOTED},
    {0,                           IS(DEAD),      MISSING | IS(DEAD),        LIFE_LOST},
    {0,                           IS(FENCED),    IS(MIRROR) | IS(DEAD),     LIFE_FENCED},
    {0,                           IS(FENCED),    SOURCE,                    LIFE_PROMOTED},
    {0,                           IS(FENCED),    MISSING,                   LIFE_IN_SNAPSHOT},
    {0,                           IS(DEAD) | IS(FENCED), IS(UNOPENED),      LIFE_UNOPENED},
    {0,                           MISSING,       SOURCE,                    LIFE_ERASED},
    {0,                           IS(MIRROR),    SOURCE,                    LIFE_COPYING},
    {FACT_AT_GOAL,                IS(WRITER) | IS(UNOPENED), IS(FENCED),    LIFE_SWAPPED},
    {0,                           IS(WRITER),    IS(WRITER),                LIFE_TWO_WRITERS},
    {FACT_AT_GOAL,                IS(WRITER),    ANY,                       LIFE_REMIRRORING},
    {FACT_ONE_REGION,             IS(WRITER),    IS(MIRROR),                LIFE_UNPROTECTED},
    {0,                           IS(WRITER),    IS(MIRROR),                LIFE_PROTECTED},
    {0,                           IS(WRITER),    ANY,                       LIFE_UNMIRRORED},
    {0,                           ANY,           IS(WRITER),                LIFE_NAME_TAKEN},
    {0,                           ANY,           IS(FENCED),                LIFE_CLOSED},
    {0,                           ANY,           IS(MIRROR),                LIFE_ORPHANED},
};

#define BY(verb) (1u << VERB_##verb)
#define LEAVES (BY(FAILOVER) | BY(EVACUATE))
#define FAILS_OVER (LEAVES | BY(RECLAIM))
#define FENCES (BY(FENCE) | BY(REOPEN))
#define DEMOTES (BY(DEMOTE) | BY(FAILBACK))
#define SWAPS (BY(SWITCHOVER) | BY(FAILBACK))
#define SUPER_CLUSTER (ROWS_NAMES_KEPT | ROWS_NAMES_NOT_KEPT)
#define ALL (SUPER_CLUSTER | ROWS_DOMAINS)

/* A verb has at most one row for a state. A switchover's states are read from its destination: the
 * stream that gets the writes counts as the origin. */
static const struct life_transition transitions[] = {
    /* state           goal              steps            verbs                       strategies */
    {LIFE_DOWN,        LIFE_FENCED,      STEPS_FENCE,     FAILS_OVER | FENCES,        SUPER_CLUSTER},
    {LIFE_FENCED,      LIFE_PROMOTED,    STEPS_PROMOTE,   FAILS_OVER | BY(PROMOTE),   SUPER_CLUSTER},
    {LIFE_UNOPENED,    LIFE_PROMOTED,    STEPS_PROMOTE,   LEAVES,                     SUPER_CLUSTER},
    {LIFE_DOWN,        LIFE_UNOPENED,    STEPS_PROMOTE,   BY(FAILOVER) | BY(PROMOTE), ROWS_DOMAINS},
    {LIFE_UNOPENED,    LIFE_PROMOTED,    STEPS_OPEN,      BY(FAILOVER) | BY(PROMOTE), ROWS_DOMAINS},
    {LIFE_PROMOTED,    LIFE_PROMOTED,    STEPS_OPEN,      BY(FAILOVER),               ROWS_DOMAINS},
    {LIFE_ORPHANED,    LIFE_ERASED,      STEPS_PROMOTE,   BY(PROMOTE),                SUPER_CLUSTER},
    {LIFE_ORPHANED,    LIFE_PROMOTED,    STEPS_PROMOTE,   BY(RECLAIM),                ROWS_NAMES_KEPT},
    {LIFE_FENCED,      LIFE_PROTECTED,   STEPS_UNFENCE,   BY(UNFENCE),                ALL},
    {LIFE_IN_SNAPSHOT, LIFE_UNMIRRORED,  STEPS_UNFENCE,   BY(UNFENCE),                SUPER_CLUSTER},
    {LIFE_CLOSED,      LIFE_NAME_TAKEN,  STEPS_UNFENCE,   BY(UNFENCE),                ALL},
    {LIFE_TWO_WRITERS, LIFE_PROMOTED,    STEPS_FENCE,     BY(FENCE),                  ALL},
    {LIFE_TWO_WRITERS, LIFE_PROMOTED,    STEPS_FENCE,     BY(FAILBACK),               ROWS_DOMAINS},

    /* The name returns to the standby. Once the origin is deleted, any failover finishes that. */
    {LIFE_PROMOTED,    LIFE_ERASED,      STEPS_ERASE,     FAILS_OVER,                 ROWS_NAMES_KEPT},
    {LIFE_ERASED,      LIFE_COPYING,     STEPS_COPY,      FAILS_OVER,                 SUPER_CLUSTER},
    {LIFE_COPYING,     LIFE_SWAPPED,     STEPS_SWAP,      FAILS_OVER,                 SUPER_CLUSTER},
    {LIFE_SWAPPED,     LIFE_REMIRRORING, STEPS_REMOVE,    FAILS_OVER,                 SUPER_CLUSTER},
    {LIFE_REMIRRORING, LIFE_UNPROTECTED, STEPS_MIRROR,    FAILS_OVER,                 SUPER_CLUSTER},

    /* The servers move a stream that has its name. */
    {LIFE_UNPROTECTED, LIFE_UNPROTECTED, STEPS_RECONCILE, BY(RECONCILE),              SUPER_CLUSTER},
    {LIFE_UNPROTECTED, LIFE_MOVING,      STEPS_MOVE,      DEMOTES,                    SUPER_CLUSTER},
    {LIFE_PROTECTED,   LIFE_MOVING,      STEPS_MOVE,      SWAPS,                      ROWS_NAMES_KEPT},
    {LIFE_MOVING,      LIFE_PROTECTED,   STEPS_MOVE,      DEMOTES | BY(SWITCHOVER),   SUPER_CLUSTER},
    {LIFE_MISPLACED,   LIFE_UNPROTECTED, STEPS_CANCEL,    BY(FAILOVER),               SUPER_CLUSTER},

    /* A deletion during the outage has not reached the old origin. */
    {LIFE_DELETED,     LIFE_DELETED,     STEPS_FENCE,     BY(FENCE),                  ROWS_DOMAINS},
    {LIFE_DELETED,     LIFE_DELETED,     STEPS_ERASE,     DEMOTES,                    ROWS_DOMAINS},

    /* An origin gets its first mirror on the way. */
    {LIFE_UNMIRRORED,  LIFE_PROTECTED,   STEPS_PROTECT,   BY(SWITCHOVER) | DEMOTES,   ROWS_NAMES_KEPT | ROWS_DOMAINS},

    /* The two streams swap roles. */
    {LIFE_PROTECTED,   LIFE_SWAPPED,     STEPS_SWAP,      BY(SWITCHOVER),             ROWS_NAMES_NOT_KEPT},
    {LIFE_PROTECTED,   LIFE_SWAPPED,     STEPS_SWAP,      SWAPS,                      ROWS_DOMAINS},
    {LIFE_PROMOTED,    LIFE_PROMOTED,    STEPS_RECONCILE, BY(RECONCILE),              ALL},
    {LIFE_PROMOTED,    LIFE_ERASED,      STEPS_ERASE,     DEMOTES,                    ALL},
    {LIFE_ERASED,      LIFE_COPYING,     STEPS_COPY,      DEMOTES | BY(SWITCHOVER),   ALL},
    {LIFE_COPYING,     LIFE_PROTECTED,   STEPS_COPY,      BY(DEMOTE),                 ALL},
    {LIFE_COPYING,     LIFE_SWAPPED,     STEPS_SWAP,      SWAPS,                      ALL},
    {LIFE_SWAPPED,     LIFE_REMIRRORING, STEPS_REMOVE,    SWAPS,                      ALL},
    {LIFE_REMIRRORING, LIFE_PROTECTED,   STEPS_MIRROR,    SWAPS,                      ALL},
};
/* clang-format on */

static_assert(VERBS <= 32, "a bit for each verb");

enum stream_role stream_role_of(const struct strategy *strategy, struct json_span config)
{
    if (stream_config_of(config).is_mirror) {
        return STREAM_IS_MIRROR;
    }
    if (config_is_fenced(config.text, config.length)) {
        return STREAM_IS_FENCED;
    }
    if (move_is_being_filled(config)) {
        return STREAM_IS_UNOPENED;
    }
    return move_is_half_restored(config) ? strategy->restored : STREAM_IS_WRITER;
}

enum stream_role move_role(const struct strategy *strategy, const struct move_side *side,
                           const char *mirror_of)
{
    static const enum stream_role roles[] = {[MOVE_SILENT] = STREAM_IS_UNKNOWN,
                                             [MOVE_ABSENT] = STREAM_IS_ABSENT,
                                             [MOVE_FENCED] = STREAM_IS_FENCED};
    struct json_span config = json_span_text(side->config);
    if (side->presence != MOVE_PRESENT) {
        return roles[side->presence];
    }
    const struct stream_config own = stream_config_of(config);
    bool is_stranger =
        mirror_of != NULL && own.is_mirror && !stream_config_mirrors(&own, mirror_of);
    return is_stranger ? STREAM_IS_STRANGER : stream_role_of(strategy, config);
}

enum life_state move_state(const struct strategy *strategy, const struct move_side *origin,
                           const struct move_side *mirror, const char *mirror_name,
                           const char *goal)
{
    const char *cluster = strategy->cluster(goal);
    bool is_at_goal = cluster == NULL || text_equal(origin->region, cluster);
    return life_state_of(&(struct life_evidence){move_role(strategy, origin, mirror_name),
                                                 move_role(strategy, mirror, NULL),
                                                 is_at_goal ? FACT_AT_GOAL : 0});
}

enum life_state life_state_of(const struct life_evidence *evidence)
{
    for (size_t i = 0; i < ARRAY_COUNT(rules); i++) {
        if ((rules[i].facts & ~evidence->facts) == 0 &&
            (rules[i].origin >> evidence->origin & 1) != 0 &&
            (rules[i].mirror >> evidence->mirror & 1) != 0) {
            return rules[i].state;
        }
    }
    return LIFE_DELETED;
}

const struct life_state_info *life_info(enum life_state state)
{
    return &states[state];
}

bool life_is(enum life_state state, unsigned traits)
{
    return (states[state].traits & traits) != 0;
}

const struct life_transition *life_next(const struct strategy *strategy, enum plan_verb verb,
                                        enum life_state state)
{
    for (size_t i = 0; i < ARRAY_COUNT(transitions); i++) {
        const struct life_transition *row = &transitions[i];
        if (row->state == state && (row->verbs >> verb & 1) != 0 &&
            (row->rows & strategy->rows) != 0) {
            return row;
        }
    }
    return NULL;
}

/* A verb ends where it has no row, at a row that keeps the state, or once the stream is protected
 * again. */
struct life_path life_path(const struct strategy *strategy, enum plan_verb verb,
                           enum life_state state)
{
    struct life_path path = {.end = state};
    const struct life_transition *row = life_next(strategy, verb, state);
    while (row != NULL) {
        path = (struct life_path){row->goal, path.steps | row->steps};
        bool is_last =
            row->goal == row->state || (row->goal == LIFE_PROTECTED && row->steps != STEPS_PROTECT);
        row = is_last ? NULL : life_next(strategy, verb, row->goal);
    }
    return path;
}
