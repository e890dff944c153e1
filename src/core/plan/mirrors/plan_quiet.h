/*
 * plan_quiet.h - give the mirrors that a plan creates the kind of those that they replace.
 *
 * See: core/formats/quiet_mirror.h
 */
#ifndef FARSHORE_CORE_PLAN_QUIET_H
#define FARSHORE_CORE_PLAN_QUIET_H

#include "core/plan/plan_impl.h"

/* A new mirror's config, made quiet if `former` is that of a quiet mirror, promoted or not. */
const char *plan_keep_quiet(struct plan *plan, const char *config, const char *former);

/* Does the account have a quiet mirror, and so the import that a stream's first one needs? */
bool plan_has_quiet_mirror(const struct model *model, const char *account);

#endif
