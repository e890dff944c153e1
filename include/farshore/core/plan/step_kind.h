/*
 * step_kind.h - what a kind of step is. Guards, the executor and reports select steps by these traits.
 *
 * A kind is one line of STEP_KIND_LIST (plan_names.h), one DEFINE_STEP_KIND() beside the code that plans
 * it, and one struct step_ops in src/actions/steps.
 */
#ifndef FARSHORE_CORE_STEP_KIND_H
#define FARSHORE_CORE_STEP_KIND_H

#include "farshore/core/formats/plan_names.h"

enum step_trait {
    /* Every kind states one of each of these three pairs. */
    STEP_SENDS = 1 << 0, /* the executor sends a request that changes something */
    STEP_SENDS_NOTHING = 1 << 1,
    STEP_CHANGES_META = 1 << 2, /* the request changes the meta group, or needs its quorum */
    STEP_KEEPS_META = 1 << 3,
    STEP_IRREVERSIBLE = 1 << 4, /* nothing undoes it: its steps have no `undo` */
    STEP_REVERSIBLE = 1 << 5,

    STEP_ASSUMES_DEATH = 1 << 6,      /* wrong if the old region is alive */
    STEP_NEEDS_OLD_REGION = 1 << 7,   /* reads or deletes a fenced origin */
    STEP_FENCES = 1 << 8,             /* removes an origin's subjects */
    STEP_UNFENCES = 1 << 9,           /* restores them */
    STEP_COMMITS_PROMOTION = 1 << 10, /* a promotion's point of no return */
    STEP_SETS_SUCCESSOR = 1 << 11,    /* sends the config of the stream that replaces an origin */
    STEP_OPENS_WRITES = 1 << 12,      /* that stream accepts the origin's subjects afterwards */
    STEP_CREATES_CONSUMER = 1 << 13,
    STEP_USES_DISK = 1 << 14, /* stores a stream on this machine */
    STEP_CHANGES_DNS = 1 << 15,
    STEP_MOVES_STREAM = 1 << 24, /* the servers move its `stream` to the region `expect` */
    STEP_ANNOUNCES =
        1 << 16, /* publishes in a dead server's name: no reply, nothing to read back */
    STEP_KEEPS_NAMES = 1 << 17,  /* only plans that keep names have it: a resumed run is one, too */
    STEP_UPDATES_DEAD = 1 << 18, /* servers refuse it once they have flagged the region offline */
    STEP_DELETES_ORIGIN = 1 << 19, /* the region may be dead; the step checks that itself */
    STEP_COPIES_DATA = 1 << 20,    /* a stream's messages are in flight while it runs */
    STEP_BEFORE_STREAMS = 1 << 21, /* the later steps of all streams wait for it */
    STEP_AFTER_STREAMS = 1 << 22,  /* it waits for all streams, and is left out if one failed */
    STEP_NEEDS_RECORD =
        1 << 23, /* afterwards only the move's record (move.h) has what it destroys */
    STEP_IN_KUBERNETES = 1 << 25,  /* it is about an object of a cluster: plan_kube.h */
    STEP_BESIDE_STREAMS = 1 << 26, /* it does not wait for the streams, and DNS waits for it */
    STEP_CUSTOM =
        1 << 27, /* the configuration defines it, and may give it an `undo`: plan_custom.h */
    STEP_AFTER_NAMES = 1 << 28, /* it waits until its `sources` have their names, or have failed */
    STEP_ERASES_COPY =
        1 << 29, /* it removes messages from a mirror because its origin lacks them */
    STEP_MOVES_REPLICAS = 1 << 30, /* the servers move any stream, also one of farshore's own */
};

struct step_kind_def {
    unsigned required;       /* the three mandatory traits */
    unsigned traits;         /* the other ones */
    enum plan_recipe recipe; /* with STEP_SETS_SUCCESSOR: the recipe that it belongs to */
    /* The start of its ids, if a server or DNS provider follows the dot instead of a stream. */
    const char *non_stream_prefix;
};

/*
 * Define the descriptor of a kind. Designated initializers of the other members follow `undo`.
 *
 *   DEFINE_STEP_KIND(fence, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = STEP_FENCES);
 *
 * The guards for the lock, the journal and the quorum depend on the mandatory traits, so a kind that omits
 * one does not compile.
 */
#define DEFINE_STEP_KIND(id, sends, meta, undo, ...)                                               \
    static_assert((sends) == STEP_SENDS || (sends) == STEP_SENDS_NOTHING,                          \
                  "state whether the step kind sends");                                            \
    static_assert((meta) == STEP_CHANGES_META || (meta) == STEP_KEEPS_META,                        \
                  "state whether the step kind changes the meta group");                           \
    static_assert((undo) == STEP_IRREVERSIBLE || (undo) == STEP_REVERSIBLE,                        \
                  "state whether the step kind is reversible");                                    \
    static_assert((sends) == STEP_SENDS || (meta) == STEP_KEEPS_META,                              \
                  "a step kind that changes the meta group sends");                                \
    const struct step_kind_def checked_step_kind_##id = {.required = (sends) | (meta) | (undo),    \
                                                         __VA_ARGS__}

#define STEP_KIND(constant, id, name) extern const struct step_kind_def checked_step_kind_##id;
STEP_KIND_LIST
#undef STEP_KIND

const struct step_kind_def *step_kind_of(enum plan_kind kind);

/* Does the kind have any of these traits? */
bool step_kind_has(enum plan_kind kind, unsigned traits);

#endif
