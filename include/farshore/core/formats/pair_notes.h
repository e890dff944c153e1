/*
 * pair_notes.h - farshore's own stream beside the streams that it moves between JetStream domains.
 *
 * A stream's config belongs to its owner: a plain create fails if farshore adds anything, and an update
 * removes it. So each account has the stream PAIR_NOTES in each domain. It stores no message.
 *
 *   metadata  notes about the domain's streams, by the keys "KIND.STREAM"; JSZ shows them to `view`
 *   subjects  reservations. Servers refuse subjects that overlap another stream's, so one reserved
 *             subject keeps applications from promoting a mirror, undoing a fence or creating the stream.
 *
 * `notes` is that stream's config, and may be empty. `subjects` is a JSON array.
 *
 * Source  docs/develop/stored-formats.md "Notes and reservations"
 */
#ifndef FARSHORE_CORE_PAIR_NOTES_H
#define FARSHORE_CORE_PAIR_NOTES_H

#include "farshore/core/util/json_decode.h"

#define PAIR_NOTES "FARSHORE_PAIRS"
#define PAIR_NOTES_SUBJECT "_FARSHORE.pairs.unused" /* it has this one without any reservation */

/* The kinds of notes. */
#define NOTE_PROMOTED "promoted." /* promoted.h */
#define NOTE_READERS "readers."   /* the time up to which its consumers are a mirror's readers */
#define NOTE_COPIED "copied."     /* how far the queue that it replaced was copied into it */

/* The note as a JSON string; empty if there is none. */
struct json_span pair_note_find(struct json_span notes, const char *kind, const char *stream);

/* Call take() for each note of a kind. */
void pair_notes_each(struct json_span notes, const char *kind,
                     void (*take)(void *context, const char *stream, struct json_span note),
                     void *context);

/* Does one of the subjects match this literal one? */
bool pair_subjects_match(struct json_span subjects, const char *literal);

/* Append the literal subject that reserves these subjects. False, with nothing appended, if they are only
 * placeholders, or overlap PAIR_NOTES_SUBJECT. */
bool pair_put_reservation(struct json_span subjects, struct strbuf *out);

/* Is one of the subjects reserved? */
bool pair_is_reserved(struct json_span notes, struct json_span subjects);

#endif
