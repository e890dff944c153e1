/*
 * guard_custom.c - G46 and G47, the guards of user-configured (custom) steps.
 *
 * Rules: without configured steps, neither guard reports anything.
 * See:   include/farshore/core/plan/plan_custom.h; tests/unit/core/plan/custom/test_custom_plan.c
 */
#include "core/guards/guard_impl.h"
#include "farshore/base/text.h"

static void check_programs(struct guard_ctx *ctx)
{
    const struct custom_plan *custom = &ctx->plan->custom;
    const char *verb = name_of(&names_plan_verb, ctx->plan->verb);
    if (custom->configured == 0) {
        return;
    }
    if (custom->left_out != NULL) {
        NOT_CHECKED(ctx, verb, ".steps is left out, because ", custom->left_out);
    } else if (custom->problem != NULL) {
        FIND_REASON(ctx, "cannot-start", NULL, NULL, GUARD_STOP, 0, custom->problem);
    } else if (!custom->is_checked) {
        NOT_CHECKED(ctx, "the programs of ", verb, ".steps were not looked for");
    } else {
        FIND(ctx, GUARD_GO, 0, "this machine has the programs, files and variables of ", verb,
             ".steps");
    }
}

const struct guard guard_custom_programs = {
    .id = "G46",
    .risk = "step-start",
    .title = "Custom steps",
    .judge = check_programs,
    .day = {.check = "custom_steps",
            .remedy = "install the program, provide the file or set the variable on every machine "
                      "from which a run may be started"},
    .verbs = VERB_MOVES_WORKLOADS,
    .waiver = WAIVE_STOP,
    .accepts = "that a custom step cannot start",
    .has_plain_findings = true,
    .remedy = "Install the program, provide the file or set the variable on this machine. "
              "--without-steps leaves all custom steps out; "
              "with --waive G46 the run stops when it reaches that step.",
    .console_remedy = "Provide the program, file or variable on this machine. Or press ESC and "
                      "type :{verb} without-steps.",
    .go = "This machine has each program, CA file, secret file and variable of the verb's `steps`.",
    .stop = "One of them is missing, or a program is not executable.",
    .not_checked = "The steps are left out, by --without-steps or --streams.",
};

static void check_repeats(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct plan_last_run *last = &ctx->facts->last_run;
    bool has_calls = false;
    for (uint32_t i = 0; plan->custom.configured > 0 && i < plan->step_count; i++) {
        has_calls =
            has_calls || plan->steps[i].kind == DO_COMMAND || plan->steps[i].kind == DO_HTTP;
    }
    if (!has_calls) {
        return;
    }
    if (last->custom_step != NULL && text_equal(last->to, plan_dns_points_to(plan))) {
        FIND_REASON(ctx, "repeated", NULL, NULL, GUARD_WARN, last->age_ns, "an earlier run to ",
                    last->to, " has started ", last->custom_step,
                    ", and this plan has the custom steps again");
    } else if (plan->custom.has_moved) {
        FIND_REASON(ctx, "repeated", NULL, NULL, GUARD_WARN, -1,
                    "streams were already failed over, so an earlier run may have run the custom "
                    "steps, and this plan has them again");
    } else {
        FIND(ctx, GUARD_GO, -1, "no earlier run is known to have run the custom steps");
    }
}

const struct guard guard_custom_repeats = {
    .id = "G47",
    .risk = "step-twice",
    .title = "Repeated custom steps",
    .consequence = "A failover may run its custom steps a second time.",
    .judge = check_repeats,
    .day = {.remedy = "finish the earlier run, which has started the custom steps"},
    .verbs = VERB_MOVES_WORKLOADS,
    .waiver = WAIVE_WARN,
    .accepts = "that custom steps may run a second time",
    .remedy = "Resume the earlier run, or leave the steps out with --without-steps. With --waive "
              "G47 each step runs, unless its verify command reports that it is done.",
    .console_remedy = "Continue the earlier run with :run, or leave the steps out with :{verb} "
                      "without-steps.",
    .go = "No earlier run is known to have run the commands and HTTP calls of the verb's `steps`.",
    .warn = "This machine's latest runs went to the same region and started one of them, or a "
            "failover finds streams that were already failed over.",
};
