/*
 * guard_docs.c - print the manual's page of guards from their descriptors.
 *
 * See: tests/unit/core/guard/test_guard.c keeps the page up to date
 */
#include "guard_docs.h"

#include "core/guards/guard_impl.h"

#include "farshore/base/array.h"

static const char intro[] =
    "# Guards\n\n"
    "A guard is a precondition of a plan. `farshore plan`, the console's forms and `farshore run`\n"
    "evaluate the same guards, and a run evaluates a guard again right before each step that it\n"
    "protects. The result is GO, WARN or STOP, with its evidence and the age of that evidence. A "
    "WARN\n"
    "or STOP comes with a remedy. A guard has one finding for each of its reasons, and for each "
    "stream\n"
    "or DNS record that the reason concerns.\n\n"
    "A guard that could not check says NOT CHECKED, and why. That stops no run, needs no waiver "
    "and\n"
    "changes no exit code. What no plan can check is listed only by `plan --verbose` and in the "
    "JSON.\n"
    "Only the JSON lists guards that do not apply to a plan.\n\n"
    "A NOTE says what applications will notice. It needs no waiver, and is a GO in the JSON.\n\n"
    "A run is refused while any STOP or WARN is not waived.\n"
    "Waive a WARN by its id, as in `--waive G4`. The id becomes part of the confirmation phrase.\n"
    "No option waives all guards at once. A guard that is evaluated for each stream is waived for\n"
    "each stream: `--waive G23:JOBS`.\n\n"
    "`farshore check` evaluates a failover's guards [by day](SETUP.md#the-plan-by-day).\n"
    "A risk that [`failover.accept`](CONFIG.md#accepted-risks) covers is ACCEPTED, and needs no "
    "waiver.\n\n"
    "A waiver covers the reasons that the form showed, or that `farshore run` printed, at the\n"
    "confirmation. Another kind of reason, or a further stream, stops the run before its next "
    "affected\n"
    "step, also after a resume; a number or an age that changes does not. To accept the new "
    "reason,\n"
    "resume with `--waive` again. Runs that were started by 0.1.0 keep their waivers by id.\n\n"
    "This page is generated from the descriptors in `src/core/guards`; a test keeps it up to "
    "date.\n\n"
    "| id | guard | verbs | evaluated again before | can be waived |\n|---|---|---|---|---|\n";

/* A guard for all verbs lists its exceptions instead. */
static void put_verbs(struct strbuf *out, const struct guard *guard)
{
    bool is_for_all = guard->verbs == 0;
    const char *separator = is_for_all ? " but " : "";
    strbuf_put(out, is_for_all ? "all" : "");
    for (enum plan_verb verb = 0; verb < VERBS; verb++) {
        if (guard_applies_to(guard, verb) != is_for_all) {
            STRBUF_PUT(out, separator, name_of(&names_plan_verb, verb));
            separator = ", ";
        }
    }
}

static void put_kinds(struct strbuf *out, const struct guard *guard)
{
    const char *separator = "";
    if (guard->before == 0 || guard->before == STEP_SENDS) {
        strbuf_put(out, guard->before == 0 ? "-" : "each step that changes something");
        return;
    }
    for (enum plan_kind kind = 0; kind < PLAN_KINDS; kind++) {
        if (step_kind_has(kind, guard->before)) {
            STRBUF_PUT(out, separator, name_of(&names_plan_kind, kind));
            separator = ", ";
        }
    }
}

static void put_row(struct strbuf *out, const struct guard *guard)
{
    static const char *const waivers[] = {
        [WAIVE_NEVER] = "never", [WAIVE_WARN] = "a WARN", [WAIVE_STOP] = "by stream, even a STOP"};
    STRBUF_PUT(out, "| ", guard->id, " | `", guard->title, "` | ");
    put_verbs(out, guard);
    strbuf_put(out, " | ");
    put_kinds(out, guard);
    STRBUF_PUT(out, " | ", guard->has_plain_findings ? "even a STOP" : waivers[guard->waiver],
               " |\n");
}

static void put_results(struct strbuf *out, const struct guard *guard)
{
    static const char *const names[] = {"GO", "NOTE", "WARN", "STOP", "NOT CHECKED", "Remedy"};
    const char *const texts[] = {guard->go,   guard->note,        guard->warn,
                                 guard->stop, guard->not_checked, guard->remedy};
    STRBUF_PUT(out, "\n**", guard->id, "** `", guard->title, "`\n\n");
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        if (texts[i] != NULL) {
            STRBUF_PUT(out, "- ", names[i], ": ", texts[i], "\n");
        }
    }
    if (guard->accepts != NULL) {
        STRBUF_PUT(out, "- A waiver accepts ", guard->accepts, ".\n");
    }
}

void guard_print_docs(struct strbuf *out)
{
    strbuf_put(out, intro);
    for (size_t i = 0; i < guard_count; i++) {
        put_row(out, guard_table[i]);
    }
    strbuf_put(out, "\nG19 (a second person agrees) is not implemented. G18 and G29 to G32 report "
                    "nothing when the plan\nchanges no DNS record, and G39 to G45 report nothing "
                    "without `kubernetes.clusters`.\n\n## Results and remedies\n");
    for (size_t i = 0; i < guard_count; i++) {
        put_results(out, guard_table[i]);
    }
}
