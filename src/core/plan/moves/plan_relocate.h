/*
 * plan_relocate.h - streams that keep their names, and that the servers move between regions.
 */
#ifndef FARSHORE_CORE_PLAN_RELOCATE_H
#define FARSHORE_CORE_PLAN_RELOCATE_H

#include "core/plan/plan_impl.h"

/* The row of the origin's mirror if this verb has work to do on the pair, left by a failover that
 * kept names or by an interrupted move. Otherwise ROW_NONE. */
uint32_t plan_find_displaced(const struct plan_ctx *ctx, uint32_t origin, uint32_t from,
                             uint32_t to);

/* True if plan_find_displaced() finds any pair. */
bool plan_has_displaced(const struct plan_ctx *ctx, uint32_t from, uint32_t to);

/* True if the stream replaced a fenced origin that still exists. plan_move.c fails such a pair back. */
bool plan_is_successor(const struct model *model, const struct stream_row *row);

/* The value of PLAN_HOME: the origin's placement in the region `from` and its declared one
 * (relocate.h), even if an unfinished move has since changed its config. */
const char *plan_home_placement(struct plan_ctx *ctx, const struct plan_raws *raws);

/* The declared placement (relocate.h) of the stream in a move record; NULL if it names a cluster. */
const char *plan_declared_in_record(struct plan *plan, const char *text);

/* If the stream is to be relocated, fill in its plan entry. Otherwise change nothing and return
 * false. */
bool plan_take_relocation(struct plan_ctx *ctx, struct plan_stream *stream);

/* The last part of that: set the entry's `lack`, or else its record. */
void plan_prepare_relocation(struct plan_ctx *ctx, struct plan_stream *stream);

/* Like plan_take_relocation(), for a stream that is planned from an earlier run's record. */
void plan_continue_relocation(struct plan_ctx *ctx, struct plan_stream *stream);

/* Add the relocation steps, one origin and its mirror at a time. */
void plan_add_relocations(struct plan_ctx *ctx);
/* The last step of a plan that has those. */
void plan_await_mirrors(struct plan_ctx *ctx);

#endif
