/*
 * moved.h - model internals for failed-over streams: their last sequence and their configs.
 *
 * See:   moved.c; include/farshore/core/health/view_moved.h
 */
#ifndef FARSHORE_CORE_MOVED_H
#define FARSHORE_CORE_MOVED_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names.h"

struct evt_stream;
struct evt_stream_config;
struct evt_streams;
struct mirror_row;
struct model;
struct stream_row;

/* The living stream that took this one's place; ROW_NONE: none did, or it is a mirror again. */
uint32_t moved_successor_of(const struct model *model, const struct stream_row *origin);

/* The stream of this name; of two in two domains, the one that was failed over. */
uint32_t moved_find_origin(const struct model *model, const char *account, const char *stream);

/* Adopt the last sequence that a fence watchdog reported for this outage, even if it came first. */
void moved_settle_end(struct stream_row *row);

/* Any replica's numbers, before the row takes them in. */
void moved_note_sample(const struct model *model, struct stream_row *row,
                       const struct evt_stream *event);

/* Record one server's config of a non-mirror stream, and the end of that server's list. */
void moved_note_config(struct model *model, struct stream_row *row,
                       const struct evt_stream_config *event);
void moved_note_list(struct model *model, uint32_t server, const struct evt_streams *event);

/* The leader reports a mirror: if the stream was promoted before, it has been failed back. */
void moved_note_mirror(struct model *model, const struct mirror_row *mirror);

/* Call before a stream is recorded as the origin's successor. */
void moved_note_successor(const struct model *model, struct stream_row *origin,
                          const char *successor);

/* The region that a failover deleted this stream's predecessor from; ROW_NONE: none. */
uint32_t moved_former_region(const struct model *model, const struct stream_row *row);

/* The row of the stream's home marker (home_marker.h), or ROW_NONE. */
uint32_t moved_marker_of(const struct model *model, const struct stream_row *row);

/* Is it a bucket or a stream that cannot move, which a failover that does not keep names leaves alone? */
bool moved_stays(const struct stream_row *row);

/* The same, in a region whose other streams were failed over. That is counted once an interval. */
bool moved_is_left_behind(const struct model *model, const struct stream_row *row);

/* Have the streams that are failed over got their names back? TRI_UNKNOWN if none is failed over. */
enum tri moved_left_with_names(const struct model *model);

/* As view_has_gates(). */
bool moved_has_gates(const struct model *model, size_t region);

/* Did a failover delete all its old streams, and does each of its servers start through a gate? */
bool moved_is_gated(const struct model *model, uint32_t region);

/* Did an evacuation drain every stream that has left this region? It then has no return ahead. */
bool moved_was_drained(const struct model *model, uint32_t region);

/* Is a failover or a reclaim to this region (ROW_NONE: any) running, or did one end a moment ago? */
bool moved_is_reclaiming(const struct model *model, uint32_t region);

/* Does a run fence and promote living streams of this region, or did one a moment ago? */
bool moved_is_run_moving(const struct model *model, uint32_t region);

/* moved_count() counts promoted and writable streams once per interval; moved_evaluate() logs changes
 * on each tick. */
void moved_count(struct model *model);
void moved_evaluate(struct model *model);

#endif
