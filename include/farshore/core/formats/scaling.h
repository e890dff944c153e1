/*
 * scaling.h - when the servers cannot add replicas to a stream, or move them.
 *
 * From 2.15 on, the meta leader only records the replicas that a stream should have, and the stream's own
 * leader adds them. An older server ignores that record: its config shows three replicas, and it keeps
 * one. Any server may become the meta leader, so a new mirror there must have all replicas from the start.
 */
#ifndef FARSHORE_CORE_SCALING_H
#define FARSHORE_CORE_SCALING_H

/* A value of a step that creates a mirror: it must not begin with one replica. */
#define PLAN_STARTS_WHOLE "starts_whole"

/* Likewise: its servers have `sync_interval: always`. One replica then makes an fsync for each message,
 * whereas several sync their Raft log in batches. */
#define PLAN_SYNCED "synced"

/* The versions of the oldest server of the stream's region, and of the newest server of all regions. False
 * if either is NULL or no version. */
bool scaling_is_ignored(const char *oldest_in_region, const char *newest);

/* True if these versions have different minor versions, between which no stream may move (G70). */
bool scaling_is_mixed(const char *oldest, const char *newest);

#endif
