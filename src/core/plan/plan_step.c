/*
 * plan_step.c - read a planned step's account key and named values. step_builder.c writes them.
 */
#include "farshore/core/plan/plan_step.h"

#include "farshore/base/text.h"

const char *plan_step_key(const struct plan_step *step)
{
    return step->account_key != NULL ? step->account_key : step->account;
}

const char *plan_step_value(const struct plan_step *step, const char *name)
{
    for (size_t i = 0; i < step->value_count; i++) {
        if (text_equal(step->values[i].name, name)) {
            return step->values[i].json;
        }
    }
    return NULL;
}
