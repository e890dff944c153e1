/*
 * plan_clear.h - the steps that delete set-aside folders, and the disk space that a plan can count on.
 */
#ifndef FARSHORE_CORE_PLAN_CLEAR_H
#define FARSHORE_CORE_PLAN_CLEAR_H

#include "core/plan/plan_impl.h"
#include "farshore/core/views/view_watchers.h"

/* For a failback or demote, after its copies: delete the folders that those have read. */
void plan_add_clearing(struct plan_ctx *ctx);

/* The number of folders that the plan deletes. */
int64_t plan_count_cleared(const struct plan *plan);

/* The free bytes on a server's disk once the plan has deleted its folders; -1 if unknown. */
int64_t plan_disk_free(const struct plan *plan, const struct plan_facts *facts,
                       const struct watcher_view *watcher);

/* False only if watchers show that fewer than `replicas` servers of the region have so much free. */
bool plan_disks_may_fit(const struct model *model, const struct plan *plan,
                        const struct plan_facts *facts, const char *region, int64_t bytes,
                        int64_t replicas);

/* Give a MOVE to the region its value RELOCATE_WATCHERS. */
void plan_add_watcher_count(struct plan_ctx *ctx, struct plan_step *step, const char *region);

/* plan_recovery.c: is the folder that of the origin which this record of the stream describes? */
bool plan_folder_is_of_record(const struct plan_ctx *ctx, const struct plan_stream *stream,
                              const struct tail_record *record, const struct plan_import *folder);

#endif
