/*
 * origin_break.h - changes to an origin that its mirrors do not replicate.
 */
#ifndef FARSHORE_CORE_ORIGIN_BREAK_H
#define FARSHORE_CORE_ORIGIN_BREAK_H

#include "core/model/rows_stream.h"

struct evt_past_stream;
struct evt_stream;
struct evt_stream_config;

/* Call with each further sample of an origin, before the row is updated. */
void origin_note_sample(struct model *model, struct stream_row *row, const struct evt_stream *event,
                        bool is_recreated);

/* True while a new leader's lower sequence may only mean that it has not applied its log yet. */
bool origin_is_applying(const struct model *model, struct stream_row *row,
                        const struct evt_stream *event);

/* Record a follower's sequence, which may refute a loss that was just logged. */
void origin_note_replica(struct model *model, struct stream_row *row,
                         const struct evt_stream *event);

/* Record whether the origin's config lets it drop messages. */
void origin_note_config(struct stream_row *row, const struct evt_stream_config *event);

/* The break that still affects this mirror. */
enum origin_break origin_break_of(const struct model *model, const struct mirror_row *row);

/* The mirror's last sequence when its origin rolled back; 0 if that never happened. */
uint64_t origin_held_seq(const struct stream_row *origin, const struct mirror_row *row);

/* For ORIGIN_THROWN_BACK: how many sequences the origin reused that the mirror already has. */
int64_t origin_rewritten(const struct stream_row *origin, const struct mirror_row *row);

/* Messages that the mirror has and a later sample of the origin's leader lacks: the origin rolled
 * back before we watched. 0 if none are known. */
int64_t origin_ahead(const struct model *model, const struct mirror_row *row);

/* The origin was deleted and created again, with other messages than its mirrors hold. */
void origin_note_recreated(struct model *model, struct stream_row *row);

/* The mirror reports another creation time. If that is after a rollback, the mirror was replaced. */
void origin_note_new_mirror(const struct model *model, struct mirror_row *row, int64_t created_ns);

/* Call before the origin's row takes another creation time, by which a replaced mirror would look old. */
void origin_end_recreation(const struct model *model, struct stream_row *row);

/* Does the mirror have older messages than an origin that drops none by itself? */
bool origin_looks_purged(const struct stream_row *origin, const struct stream_row *mirror);

/* Export a break for handover to another process, and import one. */
void origin_report_break(const struct model *model, const struct stream_row *row,
                         struct evt_past_stream *out);
void origin_take_break(struct stream_row *row, const struct evt_past_stream *event);

#endif
