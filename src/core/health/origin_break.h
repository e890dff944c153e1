/*
 * origin_break.h - what an origin goes through that its mirrors do not follow.
 */
#ifndef FARSHORE_CORE_ORIGIN_BREAK_H
#define FARSHORE_CORE_ORIGIN_BREAK_H

#include "core/model/rows_stream.h"

struct evt_past_stream;
struct evt_stream;
struct evt_stream_config;

/* A further sample of an origin, before its row takes it. */
void origin_note_sample(struct model *model, struct stream_row *row, const struct evt_stream *event,
                        bool is_recreated);

/* Does a leader that has just begun tell less than its fellows hold at the same time? */
bool origin_is_applying(const struct model *model, struct stream_row *row,
                        const struct evt_stream *event);

/* What a replica beside the leader holds: a loss that was said a moment ago may be none. */
void origin_note_replica(struct model *model, struct stream_row *row,
                         const struct evt_stream *event);

/* How an origin may lose messages by itself. */
void origin_note_config(struct stream_row *row, const struct evt_stream_config *event);

/* What of the origin's story still shows in its mirror. */
enum origin_break origin_break_of(const struct model *model, const struct mirror_row *row);

/* Of ORIGIN_THROWN_BACK: messages that it wrote under sequences that the mirror has already. */
int64_t origin_rewritten(const struct stream_row *origin, const struct mirror_row *row);

/*
 * Messages that a mirror had, and its origin's leader, asked after that, has not: it fell back
 * before anybody looked. 0: none is known.
 */
int64_t origin_ahead(const struct model *model, const struct mirror_row *row);

/* The origin was deleted and created again, with other messages than its mirrors hold. */
void origin_note_recreated(struct model *model, struct stream_row *row);

/* Does the mirror have older messages than an origin that drops none by itself? */
bool origin_looks_purged(const struct stream_row *origin, const struct stream_row *mirror);

/* Hand a break on to another process, and take one over. */
void origin_report_break(const struct model *model, const struct stream_row *row,
                         struct evt_past_stream *out);
void origin_take_break(struct stream_row *row, const struct evt_past_stream *event);

#endif
