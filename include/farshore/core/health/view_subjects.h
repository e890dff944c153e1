/*
 * view_subjects.h - the subject on which each stream is probed for writes.
 *
 * Every current or former origin has one, and so does every former mirror. It is the stream's first
 * subject that is not a parking subject, with each wildcard replaced by a token: "a.*.b" becomes
 * "a.farshore-probe.b", and "a.>" becomes "a.farshore-probe". Clients publish there, so it stays
 * the same when the stream is fenced (its subjects are then "_FENCED.<stream>.>") and when a
 * promoted stream owns it.
 *
 * See:   docs/develop/architecture.md "Write probes"
 */
#ifndef FARSHORE_CORE_VIEW_SUBJECTS_H
#define FARSHORE_CORE_VIEW_SUBJECTS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/model/model.h"

#define SUBJECT_TOKEN "farshore-probe"
#define SUBJECT_BYTES 160 /* longest subject that is probed, with its NUL */

/* Why a stream has no subject to probe. */
enum subject_lack {
    SUBJECT_KNOWN,
    SUBJECT_UNSEEN, /* its config was never seen, or has no subjects */
    SUBJECT_PARKED, /* it was already fenced when first seen */
    SUBJECT_UNFIT,  /* too long, or not plain text */
};

struct subject_view {
    const char *account, *stream;
    const char *region;  /* of the stream; NULL: not seen */
    const char *subject; /* NULL: none, see lack */
    enum subject_lack lack;
};

struct subject_filter {
    bool (*is_wanted)(const void *context, const struct subject_view *row);
    const void *context;
};

/*
 * Fill out with at most `most` of them in a fixed order, each subject of an account once: the first
 * stream that has it names it, one that is a mirror now last. When there are more, the accounts get
 * equal shares of `most`, and what one account does not need goes to the others.
 *
 * filter   NULL: all.
 * Returns  how many there are. Beyond `most` a subject that two streams have may count twice.
 */
size_t view_subjects(const struct model *model, const struct subject_filter *filter,
                     struct subject_view *out, size_t most);

/* Grows whenever view_subjects() may give something else. */
uint64_t view_subjects_revision(const struct model *model);

/* A fence gives stream X the subject SUBJECT_PARKING "X.>". */
#define SUBJECT_PARKING "_FENCED."
#define SUBJECT_LENT "_SOURCING." /* of a failed-over stream that has only sources */
#define SUBJECT_PARKING_BYTES 280
const char *subject_parking_of(const char *stream, char out[SUBJECT_PARKING_BYTES]);

/* config_is_fenced() for a config's subjects, joined by blanks. NULL is none. */
bool subjects_are_fenced(const char *subjects);

/* Is this a subject that a fence gives a stream? It does not reveal the original subjects. */
bool subject_is_parking(const char *subject, size_t length);

/* The token of a reserving subject (core/formats/move.h), which also counts as parking. */
#define SUBJECT_RESERVING "_FENCED_"
bool subject_is_reserving(const char *subject, size_t length);
/* The subject with that token in place of each wildcard. False if it has none, or is unfit. */
bool subject_reserve(const char *subject, char out[SUBJECT_BYTES]);

/*
 * The subject to probe for a config's subjects, joined by blanks as in EVT_STREAM_CONFIG.
 *
 * subjects  NULL: none.
 * out       filled on SUBJECT_KNOWN only.
 */
enum subject_lack subject_of_probe(const char *subjects, char out[SUBJECT_BYTES]);

#endif
