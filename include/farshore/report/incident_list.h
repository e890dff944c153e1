/*
 * incident_list.h - the incidents of several recordings, each once, as their post-mortems have them.
 *
 * Several processes record one incident. The list names the recording that knows most about it.
 */
#ifndef FARSHORE_REPORT_INCIDENT_LIST_H
#define FARSHORE_REPORT_INCIDENT_LIST_H

#include "farshore/base/err.h"
#include "farshore/base/file.h"
#include "farshore/base/strbuf.h"
#include "farshore/report/review.h"

#define LISTED_NAME_BYTES 128

/* Times are UTC. A text is "" if it does not apply. */
struct listed_incident {
    int64_t start_ns, end_ns; /* while it is open, the end is that of the recording */
    int64_t recording_start_ns, recording_end_ns;
    const char *move; /* review_move_name(); NULL if no stream was failed over */
    bool is_open;
    bool is_warning; /* it is named after a warning, which may outlast other incidents */
    int mode_rank;   /* of the recording's process; the lowest knows most */
    char title[REVIEW_TITLE_BYTES];
    char problem[LISTED_NAME_BYTES], subject[LISTED_NAME_BYTES], region[LISTED_NAME_BYTES];
    char deployment[LISTED_NAME_BYTES];
    char path[FILE_PATH_BYTES];
};

/* Starts zeroed. The owner frees `rows`. */
struct incident_list {
    struct listed_incident *rows;
    struct tally tally; /* `more` counts those beyond the limits */
};

/* Add the incidents of a recording, unless it ends before since_ns. Returns as player_open(). */
enum fs_status incident_list_read(struct incident_list *list, const char *path, int64_t since_ns,
                                  struct err *err);

/* Drop the repeats, and sort the rest by their start. */
void incident_list_finish(struct incident_list *list);

/* The incident that began in this second, or else the newest that lasted then, a warning last. NULL if there is none. */
const struct listed_incident *incident_list_find(const struct incident_list *list, int64_t at_ns);

void incident_list_text(const struct incident_list *list, struct strbuf *out);
void incident_list_json(const struct incident_list *list, struct strbuf *out);

#endif
