/*
 * applications.h - follow which consumers, clients and edges are in use, and compare them across a move.
 *
 * Until an EVT_APPLICATIONS has started the tracking, these functions do nothing.
 */
#ifndef FARSHORE_CORE_APPLICATIONS_H
#define FARSHORE_CORE_APPLICATIONS_H

#include "core/model/model_impl.h"

/* Call before the consumer's row takes the report. */
void applications_note_consumer(struct model *model, const struct consumer_row *consumer,
                                const struct evt_consumer *event);
/* A durable consumer of a mirror is in use. It has no consumer row, because no failover recreates it. */
void applications_note_mirror_reader(struct model *model, const struct stream_row *mirror,
                                     const char *consumer);
void applications_note_client(struct model *model, const struct evt_client *event);
void applications_note_readers(struct model *model, const struct evt_readers *event);

/* This server has listed its consumers, so its other ordered consumers are gone. */
void applications_note_server(struct model *model, const char *server);

/* A server has listed its consumers, or all servers their clients or edges. */
void applications_note_list(struct model *model, uint32_t region, enum application_kind kind,
                            bool is_partial);

/* The applications' connections in the region's last list, which may be the observer's. */
int64_t applications_count_clients(const struct model *model, const struct region_row *home);

/* The row is in use now; `settled` of its count may raise the usual one. */
void applications_note_use(struct model *model, struct application_row *row, int64_t count,
                           int64_t settled);

/* The mirror that the row's consumers read in its region; NULL for any other row. */
const struct stream_row *applications_mirror_of(const struct model *model,
                                                const struct application_row *row);

/* The id of a run's move; never 0. */
uint64_t applications_move_id(const char *run);

/* Start to compare across this run, if it is later than the present one. True if it is now the present one. */
bool applications_begin_move(struct model *model, const char *run, const char *from, const char *to,
                             int64_t begun_at_ns);

/* Is there enough of a baseline to say that the applications work? */
bool applications_are_known(const struct application_move_row *move);

/* The sums of before, back, missing and unknown over all kinds, and the latest last_at_ns. */
struct application_counts applications_total(const struct application_move_row *move);

/* Follow the runs, and count the applications that are back. */
void applications_evaluate(struct model *model);

/* Fill in the state, kind, reason, now and pending of one row. */
void applications_judge(const struct model *model, const struct application_row *row,
                        struct application_view *out);

#endif
