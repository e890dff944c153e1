/*
 * rehearsal_impl.h - what the files that plan and judge a rehearsal share.
 */
#ifndef FARSHORE_CORE_REHEARSAL_IMPL_H
#define FARSHORE_CORE_REHEARSAL_IMPL_H

#include "farshore/core/plan/rehearsal_plan.h"

#define REMARK(stream, ...) rehearsal_remark((stream), TEXT_PARTS(__VA_ARGS__))

/* True if the stand-in catches up with one replica, before it gets the others. */
bool rehearsal_starts_single(const struct rehearsal_stream *stream);

#endif
