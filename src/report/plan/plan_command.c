/*
 * plan_command.c - the `farshore run` command that runs a plan, ready to paste into a POSIX shell.
 *
 * Rules: every word that holds a name is quoted: servers accept $ ; & ` and quotes in names.
 * See:   plan_text.c; tests/unit/report/plan/test_plan_command.c
 */
#include "plan_command.h"

#include <string.h>

#include "farshore/config/options.h"
#include "farshore/core/guards/short_phrase.h"
#include "farshore/core/plan/plan_kube_facts.h"
#include "farshore/report/plan_out.h"

static void put_option(const char *name, const char *value, struct strbuf *out)
{
    if (value != NULL) {
        strbuf_printf(out, " %s ", name);
        strbuf_put_shell(out, value);
    }
}

/* The records of a flip, if they fit on a command line. Records of one name are mostly adjacent. */
static void put_records(const struct plan *plan, struct strbuf *out)
{
    for (uint32_t i = 0; i < plan->lead_count && plan->lead_count < OPTIONS_OPERANDS; i++) {
        if (i == 0 || strcmp(plan->leads[i].name, plan->leads[i - 1].name) != 0) {
            strbuf_put_char(out, ' ');
            strbuf_put_shell(out, plan->leads[i].name);
        }
    }
}

void plan_command_phrase(const struct plan *plan, const struct guard_report *report,
                         struct strbuf *out)
{
    short_phrase(plan, report, GUARD_STOP, out);
}

size_t plan_command_waivers(const struct guard_report *report, struct plan_waiver *out, size_t most)
{
    size_t count = 0;
    const char *last = "";
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        if (row->is_waivable && row->state == GUARD_STOP && strcmp(row->id, last) != 0) {
            last = row->id; /* the findings of one id are adjacent */
            if (count < most) {
                out[count].id = row->id;
            }
            count++;
        }
    }
    return count;
}

/* `farshore plan` or `farshore run`, with the options that make this plan. */
static void put_request(const char *command, const struct plan *plan, struct strbuf *out)
{
    strbuf_printf(out, "farshore %s %s", command, name_of(&names_plan_verb, plan->verb));
    if (verb_has(plan->verb, VERB_ONLY_DNS)) {
        put_records(plan, out);
    }
    strbuf_put(out, plan->kube != NULL ? plan->kube->operands : "");
    if (plan->relief.server != NULL) {
        strbuf_put_char(out, ' ');
        strbuf_put_shell(out, plan->relief.server);
    } else {
        put_option("--from", plan->from, out);
        put_option("--to", plan->to, out);
    }
    strbuf_put(out, plan->is_without_dns ? " --without-dns" : "");
    strbuf_put(out, plan->is_without_kubernetes ? " --without-kubernetes" : "");
    strbuf_put(out, plan->is_without_workloads ? " --without-workloads" : "");
    strbuf_put(out, plan->custom.is_without ? " --without-steps" : "");
    put_option("--backup", plan->kube != NULL ? plan->kube->backup : NULL, out);
    strbuf_put(out, plan->keeps_names && verb_has(plan->verb, VERB_TAKES_KEEP_NAMES)
                        ? " --keep-names"
                        : "");
    /* The run must not decide otherwise, although it may know more. */
    strbuf_put(out, plan->were_names_open && plan->strategy == &strategy_names_not_kept
                        ? " --no-keep-names"
                        : "");
    put_option("--streams", plan->asked, out);
    if (verb_has(plan->verb, VERB_REPAIRS)) {
        strbuf_printf(out, " --max-erase %lld", (long long)plan->repair.limit);
    }
    if (plan->recipe != RECIPE_BY_VERSION) {
        put_option("--recipe", name_of(&names_plan_recipe, plan->recipe), out);
    }
    strbuf_put(out, plan->options != NULL ? plan->options : "");
}

void plan_put_except_command(const struct plan *plan, const char *except, struct strbuf *out)
{
    put_request("plan", plan, out);
    put_option("--except", except, out);
}

void plan_put_command(const struct plan *plan, const struct guard_report *report,
                      struct strbuf *out)
{
    put_request("run", plan, out);
    struct plan_waiver waivers[OPTIONS_LIST];
    size_t count = plan_command_waivers(report, waivers, OPTIONS_LIST);
    count = count < OPTIONS_LIST ? count : OPTIONS_LIST;
    for (size_t i = 0; i < count; i++) {
        put_option("--waive", waivers[i].id, out);
    }
    TEXT_BUF_IN(phrase, out->alloc);
    plan_command_phrase(plan, report, &phrase);
    put_option("--planned-on", plan->planned_on, out);
    put_option("--reason", "TEXT", out);
    put_option("--confirm", phrase.text, out);
    out->has_failed = out->has_failed || phrase.has_failed;
}
