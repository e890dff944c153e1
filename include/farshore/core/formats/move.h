/*
 * move.h - the record of a stream's move, and the evidence of how far it has come.
 *
 * A run stores a record on the servers for each stream that it is about to move. The record has all that
 * the run will destroy: configs, consumers and their positions. From the record and the present state of
 * the two streams, any machine can plan the rest.
 *
 * Source  docs/develop/stored-formats.md "Unfinished moves"
 */
#ifndef FARSHORE_CORE_MOVE_H
#define FARSHORE_CORE_MOVE_H

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/plan_names.h"
#include "farshore/core/model/lifecycle.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/stream_ref.h"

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

/* The role of one side. mirror_of is the stream that it should mirror, or NULL for any. */
enum stream_role move_role(const struct strategy *strategy, const struct move_side *side,
                           const char *mirror_of);

/* The state of a pair in which `origin` takes over from `mirror`. goal is the region where it does. */
enum life_state move_state(const struct strategy *strategy, const struct move_side *origin,
                           const struct move_side *mirror, const char *mirror_name,
                           const char *goal);

/* Append the shell command with which a system user cancels the servers' move of a stream. */
void move_put_cancel(const char *account_key, const char *stream, struct strbuf *out);

#endif
