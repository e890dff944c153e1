/*
 * guard_docs.c - print the manual's page of guards from their descriptors.
 *
 * See: tests/unit/core/guard/test_guard.c keeps the page up to date
 */
#include "guard_docs.h"

#include "core/guards/guard_impl.h"

#include "farshore/base/array.h"

static const char intro[] =
    "# Guards\n"
    "\n"
    "A guard is a precondition of a plan. `farshore plan`, `farshore run` and the console's forms\n"
    "evaluate the same guards, and `farshore check` evaluates a failover's\n"
    "[by day](../guide/check.md#the-plan-by-day). This page says when each guard gives which "
    "result. The plan\n"
    "itself prints the evidence and the remedy.\n"
    "\n"
    "| result | meaning |\n"
    "|---|---|\n"
    "| GO | The precondition holds. |\n"
    "| NOTE | Applications will notice something. It needs no waiver, and is a GO in the JSON. |\n"
    "| WARN | The run is refused until you waive the guard. |\n"
    "| STOP | The run is refused. |\n"
    "| ACCEPTED | [`failover.accept`](configuration.md#accepted-risks) covers the risk, so it "
    "needs no waiver. |\n"
    "| NOT CHECKED | The guard could not check. That stops no run, and changes no exit code. |\n"
    "\n"
    "The [confirmation phrase](../guide/plan-and-run.md#the-confirmation-phrase) waives each WARN "
    "by the\n"
    "guard's word, which is listed below. A STOP that can be waived also needs `--waive` with its\n"
    "id and stream, as in `--waive G23:JOBS`. No option waives all guards at once.\n"
    "\n"
    "A waiver covers the reasons that were shown at the confirmation. Another kind of reason, or "
    "a\n"
    "further stream, stops the run before its next affected step; a number or an age that changes\n"
    "does not. To accept the new reason, resume with `--waive` again.\n"
    "\n"
    "G18 and G29 to G32 report nothing when the plan changes no DNS record, and G39 to G45 "
    "nothing\n"
    "without `kubernetes.clusters`. To require a second person, add an\n"
    "[approval](../tasks/custom-steps.md#approvals). This page is generated from "
    "`src/core/guards`.\n";

/* A guard for all verbs lists its exceptions instead. */
static void put_verbs(struct strbuf *out, const struct guard *guard)
{
    bool is_for_all = guard->verbs == 0;
    const char *separator = is_for_all ? " but " : "";
    strbuf_put(out, is_for_all ? "Verbs: all" : "Verbs: ");
    for (enum plan_verb verb = 0; verb < VERBS; verb++) {
        if (guard_applies_to(guard, verb) != is_for_all) {
            STRBUF_PUT(out, separator, name_of(&names_plan_verb, verb));
            separator = ", ";
        }
    }
}

/* Only the exceptions to the introduction's rule that a WARN can be waived and a STOP cannot. */
static const char *waiver_text(const struct guard *guard)
{
    if (guard->waiver == WAIVE_STOP && guard->stop != NULL) {
        return " Even its STOP can be waived.";
    }
    return guard->waiver == WAIVE_NEVER && (guard->warn != NULL || guard->stop != NULL)
               ? " It cannot be waived."
               : "";
}

static void put_guard(struct strbuf *out, const struct guard *guard)
{
    static const char *const names[] = {"GO", "NOTE", "WARN", "STOP", "NOT CHECKED"};
    const char *const texts[] = {guard->go, guard->note, guard->warn, guard->stop,
                                 guard->not_checked};
    STRBUF_PUT(out, "\n## ", guard->id, ": ", guard->title, "\n\n");
    put_verbs(out, guard);
    STRBUF_PUT(out, guard->before != 0 ? ". It is evaluated again during the run." : ".",
               waiver_text(guard));
    if (guard->risk != NULL) {
        STRBUF_PUT(out, " Its word is `", guard->risk, "`.");
    }
    strbuf_put(out, "\n\n");
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        if (texts[i] != NULL) {
            STRBUF_PUT(out, "- ", names[i], ": ", texts[i], "\n");
        }
    }
}

void guard_print_docs(struct strbuf *out)
{
    strbuf_put(out, intro);
    for (size_t i = 0; i < guard_count; i++) {
        put_guard(out, guard_table[i]);
    }
}
