/*
 * view_subjects.h - which subject tells who takes a stream's writes.
 *
 * Every stream that is or was the origin of a mirror, and every stream that was a mirror and is
 * none any more, has one: its first subject that parks nothing, each wildcard replaced by a token
 * of ours ("a.*.b" is "a.farshore-probe.b", "a.>" is "a.farshore-probe"). It is what clients
 * publish to, so it stays the same when the stream is fenced (its subjects are "_FENCED.<stream>.>"
 * then) and when another stream owns it after a promotion.
 *
 * Source  ARCHITECTURE.md "Write probes"
 */
#ifndef FARSHORE_CORE_VIEW_SUBJECTS_H
#define FARSHORE_CORE_VIEW_SUBJECTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/core/model.h"

#define SUBJECT_TOKEN "farshore-probe"
#define SUBJECT_BYTES 160 /* longest subject that is probed, with its NUL */

/* Why a stream has no subject to probe. */
enum subject_lack {
    SUBJECT_KNOWN,
    SUBJECT_UNSEEN, /* its config was never seen, or has no subjects */
    SUBJECT_PARKED, /* only parking subjects were ever seen: it was fenced before we looked */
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

/* Is it one that a fence leaves a stream with? Its own ones are not known from it. */
bool subject_is_parking(const char *subject, size_t length);

/*
 * The subject to probe for a config's subjects, joined by blanks as in EVT_STREAM_CONFIG.
 *
 * subjects  NULL: none.
 * out       filled on SUBJECT_KNOWN only.
 */
enum subject_lack subject_of_probe(const char *subjects, char out[SUBJECT_BYTES]);

#endif
