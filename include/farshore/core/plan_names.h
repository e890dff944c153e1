/*
 * plan_names.h - the words of plans: verbs, kinds of steps, recipes.
 *
 * The words are what commands, JSON, journal and screen show. See plan.h.
 */
#ifndef FARSHORE_CORE_PLAN_NAMES_H
#define FARSHORE_CORE_PLAN_NAMES_H

#include "farshore/core/names.h"

enum plan_verb {
    VERB_FENCE,      /* the streams of a region give up their subjects */
    VERB_UNFENCE,    /* and take them again */
    VERB_REOPEN,     /* the fence where servers refuse it by now: their window is opened for it */
    VERB_RESCUE,     /* the meta group's quorum */
    VERB_PROMOTE,    /* mirrors become streams with the subjects of their fenced origins */
    VERB_CONSUMERS,  /* of the origins, made again on the promoted streams */
    VERB_FAILOVER,   /* all of it */
    VERB_SWITCHOVER, /* both regions live: the writes change places, and nothing is lost */
    VERB_RECONCILE,  /* what only a fenced origin has goes to the stream that took its place */
    VERB_DEMOTE,     /* a fenced origin becomes the mirror of that stream */
    VERB_FAILBACK,   /* reconcile, demote, and a switchover home */
    VERB_NUDGE,      /* a mirror that sleeps tries its origin again at once */
    VERB_LEADER,     /* the meta leader goes to a region */
    VERB_FLIP,       /* DNS leads the users to a region */
    VERBS,
};

/* One file of actions a kind. What each reads back stands in plan_step.h. */
enum plan_kind {
    DO_RESCUE,   /* system account: META.RESCUE, until a leader is there */
    DO_ANNOUNCE, /* system account: one dead server's last push again, so that the fence is taken */
    DO_FENCE,    /* STREAM.UPDATE of the origin: parking subject */
    DO_WITHDRAW, /* system account: takes DO_ANNOUNCE back */
    DO_KEEP,     /* leave `farshore keep` behind; no request of its own */
    DO_SNAPSHOT, /* of a mirror onto this disk; changes nothing */
    DO_PROVE,    /* an update that changes nothing, acknowledged: there is a quorum this moment */
    DO_PROMOTE,  /* STREAM.UPDATE of the mirror: none any more, with subjects */
    DO_DELETE,   /* STREAM.DELETE of the mirror, whose snapshot is complete */
    DO_RESTORE,  /* STREAM.RESTORE of that snapshot, with a subject that nobody writes to */
    DO_GIVE,     /* STREAM.UPDATE of that one: the origin's subjects */
    DO_SOURCE,   /* STREAM.CREATE of a stream that sources the mirror; it has no subjects yet */
    DO_OPEN,     /* STREAM.UPDATE of that one: subjects, once it has all messages */
    DO_CONSUMER, /* CONSUMER.CREATE behind the last message that the lost one acknowledged */
    DO_VERIFY,   /* a write probe: the named stream takes the writes; stores nothing */
    DO_UNFENCE,  /* STREAM.UPDATE of the origin: its own subjects */
    DO_DRAIN,    /* reads until the mirror has all that its fenced origin has */
    DO_COPY,     /* messages that only a fenced origin has, published to its successor */
    DO_REMOVE,   /* STREAM.DELETE of an origin whose messages all stand elsewhere */
    DO_MIRROR,   /* STREAM.CREATE of a mirror in its place, until it has caught up */
    DO_WAKE,     /* STREAM.LEADER.STEPDOWN of a mirror that sleeps */
    DO_LEAD,     /* META.LEADER.STEPDOWN, until the leader is in the region */
    DO_FOLLOW,   /* STREAM.UPDATE of one of farshore's own streams: the region that stands by now */
    DO_FLIP,     /* by a DNS provider: records get a region's targets, if they are what was read */
    DO_SETUP, /* STREAM.CREATE of farshore's own streams: the one step before the lock is taken */
    PLAN_KINDS,
};

/* How a mirror becomes a stream. */
enum plan_recipe {
    RECIPE_BY_VERSION, /* in place from 2.12 on, else restore */
    RECIPE_IN_PLACE,
    RECIPE_RESTORE,
    RECIPE_SOURCES, /* only when asked for: sequences are numbered anew */
};

extern const struct name_table names_plan_verb;   /* "fence" */
extern const struct name_table names_plan_kind;   /* "FENCE" */
extern const struct name_table names_plan_recipe; /* "in-place" */

#endif
