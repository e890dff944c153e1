/*
 * plan_text.c - a plan for people: its summary and the line that runs it; on request also every
 * stream, guard, remedy and request.
 *
 * See: docs/guide/plan-and-run.md "Plans"; tests/golden/plan
 */
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/config/options.h"
#include "farshore/core/formats/saved_holes.h"
#include "farshore/report/guard_groups.h"
#include "farshore/report/guard_words.h"
#include "farshore/report/plan_out.h"
#include "farshore/report/plan_summary.h"
#include "plan_command.h"
#include "plan_estimate.h"
#include "report/format/table.h"

static void cell_of_loss(struct table *table, const struct loss_view *loss)
{
    TEXT_BUF(text);
    plan_put_range(loss->low, loss->high, &text);
    table_cell(table, loss->is_known ? text.text : "unknown");
}

static void cell_of_values(struct table *table, const char *json)
{
    TEXT_BUF(text);
    plan_put_values(json, &text);
    table_cell(table, text.text);
}

static bool is_obstacle(const struct guard_finding *row)
{
    return row->state != GUARD_GO && !row->is_waived;
}

static void print_verdict(const struct plan *plan, const struct guard_report *report,
                          struct strbuf *out)
{
    static const char *const words[] = {"GO: this plan would run",
                                        "WARN: this plan has risks to accept",
                                        "STOP: this plan would be refused", "No plan"};
    strbuf_put(out, words[guard_exit_code(plan, report)]);
    if (plan->lack != NULL) {
        strbuf_printf(out, ": %s", plan->lack);
    } else if (plan_total_recovery(plan, true).awaits_import) {
        strbuf_put(out, "; it LEAVES OUT the files that the gates set aside, until a watcher or "
                        "--import supplies them");
    } else if (plan_total_recovery(plan, false).missing > 0) {
        strbuf_put(out, ", but some messages are LOST");
    } else if (plan_total_recovery(plan, false).unknown > 0 ||
               plan_total_recovery(plan, false).is_open) {
        strbuf_put(out, ", but some messages MAY BE LOST");
    }
    strbuf_put(out, "\n");
}

struct summary_out {
    const struct plan *plan;
    struct strbuf *out;
    struct strbuf details;
    bool is_verbose;
    bool follows_stop;
};

static void print_row(const char *label, const char *text, struct strbuf *out)
{
    strbuf_printf(out, "%-12s %s", label, text);
}

/* A STOP keeps its guards' ids, because --waive needs them. */
static void print_summary_row(void *context, const struct summary_row *row)
{
    struct summary_out *summary = context;
    struct strbuf *out = row->kind == SUMMARY_DETAIL ? &summary->details : summary->out;
    bool is_of_stop = row->kind == SUMMARY_STOP || row->kind == SUMMARY_OFFER;
    strbuf_put(out, summary->follows_stop && !is_of_stop ? "\n" : "");
    summary->follows_stop = is_of_stop;
    print_row(row->label, row->text, out);
    if (row->kind == SUMMARY_STOP) {
        strbuf_printf(out, " (%s)\n", row->ids);
        print_row("What to do", row->finding->remedy, out);
    } else if (row->kind == SUMMARY_NAMES && plan_has_names_choice(summary->plan)) {
        strbuf_put(out, summary->plan->keeps_names ? " (--no-keep-names turns this off)"
                                                   : " (--keep-names keeps them)");
    } else if (row->kind == SUMMARY_CHECKS && !summary->is_verbose) {
        strbuf_put(out, " (--verbose lists them, and all streams and steps)");
    }
    strbuf_put(out, "\n");
}

static void print_summary(const struct plan *plan, const struct guard_report *report,
                          bool is_verbose, struct strbuf *out)
{
    struct summary_out summary = {.plan = plan, .out = out, .is_verbose = is_verbose};
    const struct plan_recovery waiting = plan_total_recovery(plan, true);
    strbuf_init(&summary.details, alloc_heap());
    plan_summarize(plan, report, print_summary_row, &summary);
    if (waiting.awaits_import) {
        print_row("Import", "", out);
        plan_recovery_put(&waiting, out);
        strbuf_put(out, "\n");
    }
    if (is_verbose && summary.details.length > 0) {
        STRBUF_PUT(out, "\n", summary.details.text);
    }
    out->has_failed = out->has_failed || summary.details.has_failed;
    strbuf_destroy(&summary.details);
}

/* Nothing is promoted, so the table is that of the dead region's streams. */
static void print_unreplicated(const struct plan *plan, struct strbuf *out)
{
    static const char *const heads[] = {"STREAM", "ACCOUNT", "SOURCED BY", ">NOT REPLICATED", NULL};
    struct table table;
    table_begin(&table, heads);
    for (uint32_t i = 0; i < plan->fate_count; i++) {
        const struct stream_fate *fate = &plan->fates[i];
        table_cell(&table, fate->stream);
        table_cell(&table, fate->account);
        table_cell(&table, fate_has(fate, FATE_DERIVED)   ? "(a read stream)"
                           : fate->action == FATE_SOURCED ? fate->sourcer
                                                          : NULL);
        cell_of_loss(&table, &fate->loss);
    }
    strbuf_printf(out, "\nVirtual streams: no stream is changed. %s\n\n",
                  plan->lead_count > 0 ? "The failover only changes DNS."
                                       : "Neither is DNS: move the clients yourself.");
    table_end(&table, out);
}

static const char *source_of(const struct plan_recovery *recovery)
{
    if (recovery->reads_tail_mirror) {
        return recovery->reads_folders ? "import, tail mirror" : "tail mirror";
    }
    return recovery->reads_folders ? "import" : recovery->awaits_import ? "needs --import" : "none";
}

static const char *method_of(const struct plan *plan, const struct plan_stream *stream)
{
    if (verb_has(plan->verb, VERB_RETIRES)) {
        return "failed over";
    }
    return stream->naming.is_left                       ? "not promoted"
           : stream->naming.emptied != EMPTY_NOT_CHOSEN ? "EMPTY"
           : stream->is_promoted                        ? "promoted"
           : !stream->is_relocated        ? name_of(&names_plan_recipe, stream->recipe)
           : plan->verb == VERB_RECONCILE ? source_of(&stream->recovery)
                                          : "move";
}

static void print_streams(const struct plan *plan, struct strbuf *out)
{
    /* A move between live regions waits for the mirror, so its lag is not lost. */
    bool is_live = verb_has(plan->verb, VERB_MOVES_LIVE);
    const char *const heads[] = {
        "STREAM", "CONTINUES AS", "METHOD", is_live ? ">LAG" : ">LOSS", "PROBLEM", NULL};
    struct table table;
    table_begin(&table, heads);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        bool has_loss =
            verb_has(plan->verb, VERB_RETIRES) || (!stream->is_promoted && !stream->naming.is_left);
        const struct plan_recovery *left = plan_recovery_of(plan, stream);
        bool is_short = !is_live && (plan_recovery_is_short(left) || left->is_uncounted);
        table_cell(&table, stream->name);
        const char *name = stream->naming.has_name ? stream->origin : stream->successor;
        table_cell(&table, stream->naming.is_left ? NULL : name);
        table_cell(&table, method_of(plan, stream));
        if (is_short) {
            cell_of_loss(&table, &(struct loss_view){.is_known = left->missing > 0,
                                                     .low = (int64_t)left->missing,
                                                     .high = -1});
        } else if (has_loss) {
            cell_of_loss(&table, &stream->loss);
        } else {
            table_cell(&table, NULL);
        }
        table_cell(&table, plan_lacks_current_config(stream) ? "its saved config is outdated"
                                                             : stream->lack);
    }
    strbuf_put(out, "\n");
    table_end(&table, out);
}

static void print_mirrors(const struct plan *plan, struct strbuf *out)
{
    static const char *const heads[] = {"MIRROR", "ORIGIN", "STATE", NULL};
    struct table table;
    table_begin(&table, heads);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        const char *note = stream->note != NULL ? stream->note : stream->lack;
        table_cell(&table, stream->name);
        table_cell(&table, stream->origin);
        table_cell(&table, note != NULL                         ? note
                           : verb_has(plan->verb, VERB_REPAIRS) ? "nothing to repair"
                                                                : PLAN_NUDGED_TEXT);
    }
    strbuf_put(out, "\n");
    table_end(&table, out);
}

static void print_guards(const struct guard_report *report, struct strbuf *out)
{
    static const char *const heads[] = {"RESULT", "CHECK", "GUARD", ">DATA AGE", "FINDING", NULL};
    struct table table;
    table_begin(&table, heads);
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        char age[DURATION_TEXT_BYTES] = "-";
        if (row->check == GUARD_NOT_APPLICABLE) {
            continue;
        }
        if (row->age_ns >= 0) {
            duration_print_age(age, row->age_ns);
        }
        table_cell(&table, row->is_waived ? "WAIVED" : guard_result_name(row));
        table_cell(&table, row->title);
        table_cell(&table, row->id);
        table_cell(&table, age);
        table_cell(&table, row->text);
    }
    strbuf_put(out, "\n");
    table_end(&table, out);
}

/* A remedy is printed once for the adjacent findings of a guard that share it. */
static void print_remedies(const struct guard_report *report, struct strbuf *out)
{
    const struct guard_finding *last = NULL;
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        if (!guard_is_listed(row) || !(is_obstacle(row) || row->is_note)) {
            continue;
        }
        if (last == NULL || !guard_has_number(last, row->id) ||
            strcmp(last->remedy, row->remedy) != 0) {
            strbuf_printf(out, "%s%-4s  %s: %s (%s)\n", last == NULL ? "\nWHAT TO DO\n" : "",
                          guard_result_name(row), row->title, row->remedy, row->id);
        }
        last = row;
    }
}

static void print_dns_records(const struct plan *plan, struct strbuf *out)
{
    static const char *const heads[] = {"RECORD", "TYPE", ">TTL", "NOW", "AFTER", "PROBLEM", NULL};
    struct table table;
    table_begin(&table, heads);
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        char ttl[DURATION_TEXT_BYTES] = "-";
        if (lead->before != NULL && !lead->is_alias && lead->ttl_s >= 0) {
            duration_print_age(ttl, lead->ttl_s * NS_PER_S);
        }
        table_cell(&table, lead->name);
        table_cell(&table, lead->type);
        table_cell(&table, ttl);
        cell_of_values(&table, lead->before);
        if (lead->is_there) {
            table_cell(&table, "unchanged");
        } else {
            cell_of_values(&table, lead->after);
        }
        table_cell(&table, lead->lack);
    }
    strbuf_put(out, "\n");
    table_end(&table, out);
    for (uint32_t i = 0, count = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        const char *const notes[] = {lead->health,
                                     lead->pins
                                         ? "the flip gives both failover records the new values, "
                                           "so that no health check can send clients back"
                                         : NULL,
                                     lead->restore_text};
        for (size_t k = 0; k < ARRAY_COUNT(notes); k++) {
            if (notes[k] != NULL) {
                strbuf_printf(out, "%s%s %s: %s\n", count++ == 0 ? "\n" : "", lead->name,
                              lead->type, notes[k]);
            }
        }
    }
}

/* Print each line of the request, indented like a subject. */
static void print_request(const char *text, struct strbuf *out)
{
    while (text[0] != '\0') {
        size_t length = strcspn(text, "\n");
        strbuf_printf(out, "     %.*s\n", (int)length, text);
        text += length + (text[length] != '\0' ? 1 : 0);
    }
}

/* A consumer whose ack floor is unknown has values that only its step reads. */
static bool is_worth_showing(const struct plan_step *step, size_t value)
{
    if (plan_step_value(step, PLAN_INTERIM) !=
        NULL) { /* only its floor means something to a reader */
        return strcmp(step->values[value].name, "ack_seq") == 0;
    }
    if (strcmp(step->values[value].name, HOLES_SAMPLE) == 0) { /* it may fill pages */
        return false;
    }
    bool has_floor = strcmp(step->values[step->value_count - 1].name, PLAN_FLOOR) != 0;
    return has_floor || (strcmp(step->values[value].name, "start_seq") == 0 && step->body != NULL &&
                         strstr(step->body, "{start_seq}") != NULL);
}

static void print_steps(const struct plan *plan, struct strbuf *out)
{
    strbuf_put(out, "\nSTEPS\n");
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const struct plan_step *step = &plan->steps[i];
        strbuf_printf(out, "%3u  %s: %s%s\n", i + 1, step->id, step->title,
                      step_kind_has(step->kind, STEP_IRREVERSIBLE) && step->undo == NULL
                          ? "  (irreversible)"
                          : "");
        if (step->request != NULL) {
            print_request(step->request, out);
        } else if (step->subject != NULL) {
            strbuf_printf(out, "     %s%s%s\n", step->subject, step->body != NULL ? " " : "",
                          step->body != NULL ? step->body : "");
        }
        bool has_own = step->request == NULL && !step_kind_has(step->kind, STEP_IN_KUBERNETES) &&
                       !step_kind_has(step->kind, STEP_FENCES); /* those are for the watchdog */
        for (size_t v = 0; has_own && v < step->value_count; v++) {
            if (strlen(step->values[v].json) < 40 && is_worth_showing(step, v)) {
                strbuf_printf(out, "     {%s} is %s\n", step->values[v].name, step->values[v].json);
            }
        }
    }
}

/* True if the plan would run with every possible waiver. */
static bool can_run(const struct guard_report *report)
{
    for (uint32_t i = 0; i < report->count; i++) {
        if (report->rows[i].state == GUARD_STOP && !report->rows[i].is_waivable) {
            return false;
        }
    }
    return !report->has_failed && report->count > 0;
}

static void print_accepted(void *context, const char *text)
{
    strbuf_printf(context, ACCEPT_LABEL " %s.\n", text);
}

static void print_phrase_meaning(const struct plan *plan, const struct guard_report *report,
                                 struct strbuf *out)
{
    TEXT_BUF(phrase);
    plan_command_phrase(plan, report, &phrase);
    TEXT_BUF(accepted);
    phrase_explain(phrase.text, print_accepted, &accepted);
    strbuf_printf(out, "%s%s", accepted.length > 0 ? "\n" : "", accepted.text);
}

static void print_run_command(const struct plan *plan, const struct guard_report *report,
                              struct strbuf *out)
{
    char until[DURATION_TEXT_BYTES];
    if (plan_command_waivers(report, NULL, 0) > OPTIONS_LIST) {
        strbuf_printf(out, "\nA run takes at most %d waivers: split the plan with --streams.\n",
                      OPTIONS_LIST);
        return;
    }
    time_print_iso(until, plan->made_ns + PLAN_EXPIRES_NS);
    strbuf_printf(out, "\nTO RUN IT%s, until %s\n     ",
                  report->worst == GUARD_STOP   ? " ANYWAY, accepting each STOP and WARN above"
                  : report->worst == GUARD_WARN ? ", accepting each WARN above"
                                                : "",
                  until);
    plan_put_command(plan, report, out);
    strbuf_put_char(out, '\n');
}

static void print_details(const struct plan *plan, const struct guard_report *report,
                          struct strbuf *out)
{
    if (verb_has(plan->verb, VERB_LISTS_MIRRORS)) {
        print_mirrors(plan, out);
    } else if (plan->is_virtual) {
        print_unreplicated(plan, out);
    } else if (plan->stream_count > 0 && !plan_is_only_dns(plan)) {
        print_streams(plan, out);
    }
    plan_kube_text(plan, true, out);
    if (plan->lead_count > 0) {
        print_dns_records(plan, out);
    }
    plan_naming_text(plan, out);
    plan_tails_text(plan, out);
    print_guards(report, out);
    print_steps(plan, out);
    print_remedies(report, out);
    if (can_run(report)) {
        print_phrase_meaning(plan, report, out);
    }
}

void plan_direction(const struct plan *plan, struct strbuf *out)
{
    bool is_demotion = verb_has(plan->verb, VERB_DEMOTES | VERB_RETIRES);
    if (verb_has(plan->verb, VERB_NAMES_SERVER)) {
        strbuf_put(out, plan->relief.server != NULL ? plan->relief.server : "?");
        return;
    }
    if (verb_has(plan->verb, VERB_ONLY_KUBERNETES)) {
        strbuf_printf(out, "in %s", plan->to != NULL ? plan->to : "?");
        return;
    }
    strbuf_printf(out, is_demotion ? "of %s, whose streams are in %s" : "%s -> %s",
                  plan->from != NULL ? plan->from : "?", plan->to != NULL ? plan->to : "?");
}

void plan_text(const struct plan *plan, const struct guard_report *report, bool is_verbose,
               struct strbuf *out)
{
    char when[DURATION_TEXT_BYTES];
    time_print_iso(when, plan->made_ns);
    strbuf_printf(out, "%s  %s ", plan->made_ns > 0 ? when : "-",
                  name_of(&names_plan_verb, plan->verb));
    plan_direction(plan, out);
    if (plan->deployment != NULL) {
        STRBUF_PUT(out, "  deployment ", plan->deployment);
    }
    strbuf_put(out, "\n");
    print_verdict(plan, report, out);
    if (plan->lack != NULL || plan->has_failed) {
        plan_tails_text(plan, out); /* a file of --import may be the cause */
        return;
    }
    if (plan->unmatched != NULL) {
        strbuf_printf(out, "Warning: no stream matches these entries of failover.priority: %s\n",
                      plan->unmatched);
    }
    strbuf_put(out, "\n");
    print_summary(plan, report, is_verbose, out);
    if (is_verbose) {
        print_details(plan, report, out);
    } else if (plan_is_only_dns(plan) &&
               plan->lead_count > 0) { /* the records are all that moves */
        print_dns_records(plan, out);
    } else if (verb_has(plan->verb, VERB_ONLY_KUBERNETES)) {
        plan_kube_text(plan, false, out);
    }
    if (report->offer.except != NULL) {
        strbuf_put(out, plan->verb == VERB_FAILOVER
                            ? "\nTO PLAN THE FAILOVER OF THE OTHER STREAMS\n     "
                            : "\nTO PLAN THE OTHER STREAMS\n     ");
        plan_put_except_command(plan, report->offer.except, out);
        strbuf_put_char(out, '\n');
    }
    if (can_run(report)) {
        print_run_command(plan, report, out);
    }
}
