/*
 * step_kind.c - look up the descriptor of a step kind.
 *
 * See: tests/unit/core/plan/test_step_kind.c
 */
#include "farshore/core/plan/step_kind.h"

#include "farshore/base/assert.h"

#define STEP_KIND(constant, id, name) &checked_step_kind_##id,
static const struct step_kind_def *const kinds[PLAN_KINDS] = {STEP_KIND_LIST};

const struct step_kind_def *step_kind_of(enum plan_kind kind)
{
    FS_ASSERT(kind < PLAN_KINDS);
    return kinds[kind];
}

bool step_kind_has(enum plan_kind kind, unsigned traits)
{
    const struct step_kind_def *def = step_kind_of(kind);
    return ((def->required | def->traits) & traits) != 0;
}
