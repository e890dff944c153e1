/*
 * move.h - the record of a stream's move, and how far that move has come.
 *
 * A run stores a record on the servers for each stream that it is about to move. The record has all that
 * the run will destroy: configs, consumers and their positions. From the record and the present state of
 * the two streams, any machine can plan the rest.
 *
 * Source  docs/FORMATS.md "Unfinished moves"
 */
#ifndef FARSHORE_CORE_MOVE_H
#define FARSHORE_CORE_MOVE_H

#include <stdbool.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/json_decode.h"
#include "farshore/core/plan_names.h"
#include "farshore/core/stream_ref.h"

/* The short-lived streams on which a config is tried. No view shows them. */
#define MOVE_TRIAL_PREFIX "FARSHORE_TRIAL_"
void move_trial_name(const char *stream, char out[STREAM_NAME_BYTES]);
bool move_is_trial(const char *stream); /* NULL is none */

enum move_kind {
    MOVE_RECLAIM,  /* a failover that keeps the name */
    MOVE_RELOCATE, /* the servers move the stream and its mirror */
    MOVE_SWAP,     /* the stream and its mirror change roles, under their own names */
    MOVE_EMPTY,    /* a failover creates the stream empty; its `mirror` is the home marker */
    MOVE_TAKEOVER, /* a failover across JetStream domains; its `successor` is in `to` */
};
extern const struct name_table names_move_kind;

/* The members that every record has. */
struct move_head {
    enum move_kind kind;
    enum plan_verb verb;
    char from[STREAM_NAME_BYTES], to[STREAM_NAME_BYTES]; /* as in the plan */
    char account[STREAM_NAME_BYTES], account_key[STREAM_NAME_BYTES];
    char stream[STREAM_NAME_BYTES], mirror[STREAM_NAME_BYTES];
};

/* False: a member is missing, or has a value that this version does not know. */
bool move_read_head(struct json_span record, struct move_head *out);

enum move_presence {
    MOVE_SILENT, /* no server responded */
    MOVE_ABSENT,
    MOVE_FENCED, /* the meta leader lists it with the parking subject; it may be dead */
    MOVE_PRESENT,
};

/* One stream as the servers report it now. */
struct move_side {
    enum move_presence presence;
    const char *config, *region; /* of one that is PRESENT, or FENCED and responds; else NULL */
};

/*
 * How far a stream, the target, has taken over from a source that has its messages. In a reclaim the
 * target is the origin's name, and the source the promoted mirror. Later stages compare as greater.
 */
enum move_stage {
    MOVE_NEW,         /* there is no record */
    MOVE_UNKNOWN,     /* a stream did not respond */
    MOVE_FOREIGN,     /* no run leaves the two streams like this */
    MOVE_NOT_BEGUN,   /* the source is still the mirror of the old target */
    MOVE_IN_SNAPSHOT, /* before 2.12: the source was deleted for its promotion, and not restored */
    MOVE_PROMOTED,    /* the source accepts writes, and the old target is fenced */
    MOVE_ERASED,      /* there is no target, or only what an interrupted restore left */
    MOVE_COPYING,     /* the target mirrors the source */
    MOVE_SWAPPED,     /* the target accepts writes, and the source is fenced */
    MOVE_REMOVED,     /* the source is deleted, and may be the target's mirror by now */
};

/* True if the config has the temporary subject of a restore, which may have been interrupted. */
bool move_is_half_restored(struct json_span config);
/* True if that subject is the one of a FILL step: the stream is whole, and still has to be promoted. */
bool move_is_being_filled(struct json_span config);

/*
 * A fenced interim stream also has a reserving subject until its successor has all its messages. No
 * client uses it, but it overlaps one of the wildcards that the stream has given up, so the servers
 * refuse every update that would give those to another stream. A stream without wildcards gets a
 * reserving subject that overlaps nothing, and only shows that its drain has not ended.
 *
 * subjects  the JSON array of the subjects that the stream gives up.
 */
void move_put_reserving(struct json_span subjects, const char *stream, struct strbuf *out);
bool move_is_reserving(struct json_span config);

/* region: where the new target belongs. */
enum move_stage move_stage_of(const struct move_side *target, const struct move_side *source,
                              const char *source_name, const char *region);

/* The stage of a swap across JetStream domains, where each stream is in its own. MOVE_SWAPPED includes
 * a target that has stopped mirroring and has no subjects yet. */
enum move_stage move_stage_across(const struct move_side *target, const struct move_side *source,
                                  const char *source_name);

/* Append the shell command with which a system user cancels the servers' move of a stream. */
void move_put_cancel(const char *account_key, const char *stream, struct strbuf *out);

#endif
