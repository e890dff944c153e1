/*
 * plan_copy.c - steps that bring home what only a fenced origin has.
 *
 * Rules: only a stream that another one took over has a tail of its own. Where its successor left off is
 *        a named value: it says where to begin to compare, and changes nothing that is sent.
 * See:   plan.c; docs/RECONCILE.md
 */
#include "farshore/base/number.h"
#include "plan_impl.h"

struct plan_value plan_heir_seq(const struct planning *planning, const struct plan_stream *stream)
{
    uint32_t origin = model_find_stream(planning->model, stream->account, stream->origin);
    char seq[NUMBER_TEXT_BYTES];
    number_print_u64(seq, origin != ROW_NONE ? planning->model->streams[origin].heir_seq : 0);
    return (struct plan_value){PLAN_HEIR_SEQ, plan_keep(planning->plan, seq)};
}

static void add_copy(struct planning *planning, const struct plan_stream *stream)
{
    struct plan *plan = planning->plan;
    struct plan_step *step = plan_add_step_of(
        planning, stream, DO_COPY, "copy",
        JOIN(plan, "copy to ", stream->mirror, " what only ", stream->origin, " has"));
    step->stream = stream->origin;
    step->expect = stream->mirror;
    step->values[0] = plan_heir_seq(planning, stream);
    step->values[1] = (struct plan_value){"home", plan_quote(plan, plan->from)};
    step->value_count = 2;
}

void plan_add_copies(struct planning *planning)
{
    const struct plan *plan = planning->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan->streams[i].lack == NULL) {
            add_copy(planning, &plan->streams[i]);
        }
    }
}
