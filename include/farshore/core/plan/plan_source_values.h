/*
 * plan_source_values.h - values of the steps that keep sourcing streams whole in a move.
 *
 * See: src/core/plan/sourcing/plan_sources.c
 */
#ifndef FARSHORE_CORE_PLAN_SOURCE_VALUES_H
#define FARSHORE_CORE_PLAN_SOURCE_VALUES_H

/* NUDGE: the stream's leader steps down only if it reports this creation time. */
#define PLAN_RESTORED_NS "restored_ns"
/* RELINK: "true" if the source may have delivered until its pause. */
#define PLAN_IS_LIVE "is_live"
/* ATTACH of a stream that was created empty, and its move record: [{"name","seq"}], the last sequence that
 * the origin is known to have copied from each source in its account. */
#define PLAN_POSITIONS "source_positions"
/* AWAIT_SOURCING: the mirror of the sourcing stream. */
#define PLAN_SOURCING_MIRROR "mirror"
/* ADVANCE: "true" if a failover may have recreated the sources. */
#define PLAN_AFTER_FAILOVER "after_failover"
/* REVERT: a failure is only reported, because the run has a more important job. */
#define PLAN_MAY_FAIL "may_fail"

#endif
