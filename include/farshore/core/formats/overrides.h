/*
 * overrides.h - values that a run has put into an owner's stream config, and that are needed only for a time.
 *
 * They are a source's `opt_start_seq`, and raised limits. The update that sets one also
 * records it, with the owner's value, in the stream's metadata. A value counts as farshore's only while it
 * equals the recorded one, so whatever the owner has set before or since is never removed.
 *
 * Thread  any. Memory: that of the strbufs, whose has_failed also reports a config that cannot be edited.
 * Source  docs/develop/stored-formats.md "The record of overrides"
 */
#ifndef FARSHORE_CORE_OVERRIDES_H
#define FARSHORE_CORE_OVERRIDES_H

#include "farshore/core/formats/stream_info.h"

#define OVERRIDES_KEY "farshore.overrides"

/* True if the config has a record, and is that of a stream which a run may revert. */
bool overrides_are_recorded(struct json_span config);

/* Record in `config` each start that differs from that in `before`: the same sources, in the same order. */
void overrides_record_starts(struct json_span before, struct strbuf *config);

/* Record in `config` each limit that differs from that in the config `before`. */
void overrides_record_limits(struct json_span before, struct strbuf *config);

/* By how much a step raises a stream's limits, so that its own messages displace no others. */
struct overrides_room {
    uint64_t msgs, per_subject, bytes;
};

/* Raise those of the limits that `config` has, and record that. */
void overrides_add_room(struct overrides_room room, struct strbuf *config);
/* Undo that, whichever process did it. False, with `config` unchanged, if it has no such record. */
bool overrides_remove_room(struct strbuf *config);

/* The lists are for people, as in "max_msgs 12, opt_start_seq 51 of the source ORDERS", and may be empty. */
struct overrides_review {
    struct strbuf obsolete; /* overrides that have done their job */
    struct strbuf needed;   /* the other overrides */
    struct strbuf
        unrecorded;       /* passed starts that are the owner's, or from farshore 0.5.0 or older */
    struct strbuf config; /* the stream's config, with the obsolete overrides reverted */
};

/* info is the leader's report. False if memory is lacking or it is malformed. Always end the review. */
bool overrides_review(const struct stream_info *info, const struct fs_alloc *alloc,
                      struct overrides_review *out);
void overrides_review_end(struct overrides_review *review);

/* The element of info->sources that reports on this entry of the config's `sources`; missing if none does. */
struct json_span overrides_find_link(const struct stream_info *info, struct json_span source);

#endif
