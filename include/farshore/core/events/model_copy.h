/*
 * model_copy.h - a read-only copy of the model, on which another thread can plan.
 *
 * A copy shares no memory with its original, and every view reads the same from both. It takes no
 * events. Copying is linear in the model's size: about 10 ms for 2,000 mirrored streams.
 */
#ifndef FARSHORE_CORE_MODEL_COPY_H
#define FARSHORE_CORE_MODEL_COPY_H

#include "farshore/core/model/model.h"

/* NULL if out of memory. Thread: the original's. The copy may then be passed to another thread, which
 * `alloc` must allow. */
const struct model *model_copy(const struct model *model, const struct fs_alloc *alloc);

/* Accepts NULL. Thread: any. */
void model_copy_free(const struct model *copy);

/* The number of rows in all tables, which is what copying or writing a snapshot takes time for. */
size_t model_rows(const struct model *model);

#endif
