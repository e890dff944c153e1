/*
 * live_run_custom.c - give a run the team's own commands and HTTP calls, and the operator's decisions about them.
 *
 * See: include/farshore/actions/run_custom.h; tests/integration/custom_steps/steps.py
 */
#include <string.h>

#include "farshore/connect/custom_steps.h"
#include "farshore/core/views/view_run.h"
#include "live_run_impl.h"

static bool is_call(const struct plan_step *step)
{
    return step->kind == DO_COMMAND || step->kind == DO_HTTP;
}

/* True for a command or HTTP step whose configured name or step id is `name`. */
static bool is_named(const struct plan_step *step, const char *name)
{
    return is_call(step) &&
           (strcmp(name, custom_step_name(step)) == 0 || strcmp(name, step->id) == 0);
}

static bool is_listed(const struct plan_step *step, const struct option_list *names)
{
    for (size_t i = 0; i < names->count; i++) {
        if (is_named(step, names->rows[i])) {
            return true;
        }
    }
    return false;
}

static enum fs_status check_names(const struct journal_state *logged, const char *option,
                                  const struct option_list *names,
                                  const struct option_list *opposite, struct err *err)
{
    for (size_t i = 0; i < names->count; i++) {
        const char *name = names->rows[i];
        size_t at = 0;
        while (at < logged->step_count && !is_named(&logged->steps[at].plan, name)) {
            at++;
        }
        if (at == logged->step_count) {
            return err_set(err, ST_NOT_FOUND,
                           "%s %s: that run has no command or HTTP step of this name", option,
                           name);
        }
        if (logged->steps[at].state == STEP_DONE) {
            return err_set(err, ST_INVALID, "%s %s: this step is already done", option, name);
        }
        if (is_listed(&logged->steps[at].plan, opposite)) {
            return err_set(err, ST_INVALID, "%s: give --run-again or --take-as-done, not both",
                           name);
        }
    }
    return ST_OK;
}

enum fs_status live_run_check_decisions(const struct journal_state *logged,
                                        const struct options *options, struct err *err)
{
    const struct option_list *again = &options->run_again, *done = &options->take_as_done;
    TRY(check_names(logged, "--run-again", again, done, err));
    return check_names(logged, "--take-as-done", done, again, err);
}

static enum custom_decision decision_of(void *context, const struct plan_step *step)
{
    const struct options *options = ((const struct live_run *)context)->order.options;
    return is_listed(step, &options->take_as_done) ? CUSTOM_TAKE_AS_DONE
           : is_listed(step, &options->run_again)  ? CUSTOM_RUN_AGAIN
                                                   : CUSTOM_UNDECIDED;
}

static enum fs_status open_call(void *context, const struct plan_step *step,
                                struct custom_call **out, struct err *err)
{
    const struct live_run *live = context;
    struct custom_run run = {
        .run = live->run, .verb = live->plan->verb, .from = live->plan->from, .to = live->plan->to};
    run_switch_route(name_of(&names_plan_verb, run.verb), &run.from, &run.to);
    return custom_call_open(live->order.config, &run, step, out, err);
}

struct run_custom live_run_custom(struct live_run *live)
{
    return (struct run_custom){
        .context = live, .open = open_call, .close = custom_call_close, .decision = decision_of};
}
