/*
 * unrecovered.h - which streams still lack messages of their deleted origins, as the servers record it.
 */
#ifndef FARSHORE_CORE_UNRECOVERED_H
#define FARSHORE_CORE_UNRECOVERED_H

#include "core/model/model_impl.h"
#include "farshore/core/formats/tail_record.h"

/* The row of the stream's mirror or home marker whose record is not whole; ROW_NONE. */
uint32_t unrecovered_holder(const struct model *model, const struct stream_row *stream);

/* Read the record of the stream's mirror or home marker. False if neither has one. */
bool unrecovered_read_record(const struct model *model, const struct stream_row *stream,
                             struct tail_record *out);

/* True if an evacuation drained the stream's deleted origin. A quorum of that one had applied its fence. */
bool unrecovered_was_drained(const struct model *model, const struct stream_row *stream);

/* The row of the stream that keeps what this one has refused; ROW_NONE. */
uint32_t unrecovered_refused(const struct model *model, const char *account, const char *stream);

/* The number of streams whose refused or conflicting messages still wait. *first is set to the name of one. */
uint32_t unrecovered_count_refusing(const struct model *model, const char **first);

/* True if a stream's folders were not all read, and `retire` has not given them up. */
bool unrecovered_has_unread(const struct model *model);

/* True if a failover or reconcile since this UTC time has left messages unrecovered, or may have. */
bool unrecovered_since(const struct model *model, int64_t at_ns);

/* True if messages are known to be missing since then, and a reconcile has read every source of them. */
bool unrecovered_is_lost_since(const struct model *model, int64_t at_ns);

/*
 * Append "the folders of a, b were not read", with the region's servers, to a line. Exports name no
 * server, so after one the text only counts the replicas.
 */
void unrecovered_add_unread(const struct model *model, uint32_t region,
                            const struct tail_record *record, char *line, size_t line_bytes);

#endif
