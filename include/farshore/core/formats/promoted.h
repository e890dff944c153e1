/*
 * promoted.h - the record of a promotion across JetStream domains.
 *
 * It shows any process which stream a promoted one took over from. It is a note (pair_notes.h), which an
 * account at its limits cannot store, so nothing that protects data may depend on this record alone.
 *
 * Source  docs/develop/stored-formats.md "Notes and reservations"
 */
#ifndef FARSHORE_CORE_PROMOTED_H
#define FARSHORE_CORE_PROMOTED_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/formats/pair_notes.h"
#include "farshore/core/util/stream_ref.h"

/* Earlier releases stored the record under this key, in the promoted stream's own metadata. */
#define PROMOTED_KEY "farshore.promoted"

/* More named values of a step that has PLAN_PROMOTED_FROM. */
#define PROMOTED_SUBJECTS "subjects"     /* UNMIRROR: those that the stream gets later */
#define PROMOTED_AT_LEAST "at_least_seq" /* the mirror had got this far at planning time */
#define PROMOTED_FALLBACK "fallback"     /* the body, if servers refuse the owner's whole config */
#define PROMOTED_READERS "readers_until" /* the note NOTE_READERS */
#define PROMOTED_AT "promoted_ns"        /* DISCARD_ORIGIN: when its successor was promoted, UTC */

struct promoted {
    char from[STREAM_NAME_BYTES];   /* the origin's region */
    char origin[STREAM_NAME_BYTES]; /* its name there */
    uint64_t seq;                   /* the mirror's last sequence: the boundary */
    int64_t at_ns;                  /* UTC; 0 unknown */
    bool is_at_least; /* an application promoted the stream, so the boundary may be higher */
};

/* Read the note of a stream that was created at that time. False, with out zeroed, if it is missing,
 * malformed, or about an earlier stream of that name. */
bool promoted_read_note(struct json_span note, int64_t created_ns, struct promoted *out);

/* The same for the record of an earlier release, in a stream's config. */
bool promoted_read(struct json_span config, struct promoted *out);

/* Find either for the stream of this STREAM.INFO. */
bool promoted_find(struct json_span notes, struct json_span info, struct promoted *out);

/* Append the record as a note: a JSON string. */
void promoted_put_value(const struct promoted *record, struct strbuf *out);

/* Append a config without the notes that earlier releases kept in a stream. As edit_metadata(). */
enum fs_status promoted_strip(struct json_span config, struct strbuf *out, struct err *err);

/* Has this config the subjects of an application, and so is no mirror, fenced or half promoted? */
bool promoted_is_open(struct json_span config);

/*
 * Append the config for the promotion of the stream of this STREAM.INFO: its owner's, except for each limit
 * that would remove a message of the stream. Returns as edit_object().
 */
enum fs_status promoted_fit(struct json_span owners, struct json_span info, struct strbuf *out,
                            struct err *err);

/* The name of a setting in which the config differs from its owner's; NULL if there is none. */
const char *promoted_find_difference(struct json_span owners, struct json_span config);

#endif
