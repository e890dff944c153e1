/*
 * purged_subjects.h - which subjects an origin has purged, for a stream whose gaps are too many to list.
 *
 * Thread  any but the event loop's.
 */
#ifndef FARSHORE_ACTIONS_PURGED_SUBJECTS_H
#define FARSHORE_ACTIONS_PURGED_SUBJECTS_H

#include "actions/streams/subject_list.h"
#include "farshore/actions/copy_scan.h"
#include "farshore/core/formats/saved_holes.h"
#include "farshore/core/util/json_out.h"

/* Both lists are empty if either is too large. Zero it first. */
struct subject_lists {
    struct subject_list origin, mirror;
    uint64_t origin_seq; /* the origin's last sequence before its list was made; 0 without lists */
    uint64_t reply_bytes;
};

/* List the subjects of the streams that were compared. Returns ST_OK; ST_REFUSED if the origin may have lost
 * messages since; ST_TIMEOUT; ST_NO_MEMORY. */
enum fs_status subject_lists_query(const struct copy_scan *scan, struct subject_lists *out,
                                   struct err *err);
void subject_lists_end(struct subject_lists *lists);

/* Write a sample's HOLES_SUBJECTS: those that only the mirror has, and those of the earlier sample, which may
 * be zeroed, whose old messages it may still have. */
void purged_subjects_put(const struct copy_scan *scan, const struct subject_lists *lists,
                         const struct holes_sample *earlier, struct json_out *out);

#endif
