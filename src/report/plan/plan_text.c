/*
 * plan_text.c - a plan for people: what it does, what stands in its way, every request, and the line
 * that runs it.
 *
 * See: docs/OPERATIONS.md "Plans"; tests/golden/plan
 */
#include <string.h>

#include "config/options.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "guard_groups.h"
#include "plan_command.h"
#include "plan_out.h"
#include "report/format/table.h"

static void put_loss(struct strbuf *out, bool is_known, int64_t low, int64_t high)
{
    char text[2][NUMBER_TEXT_BYTES];
    if (!is_known) {
        strbuf_put(out, "unknown");
        return;
    }
    number_print_grouped(text[0], low);
    number_print_grouped(text[1], high);
    strbuf_put(out, text[0]);
    strbuf_put(out, low != high ? ".." : "");
    strbuf_put(out, low != high ? text[1] : "");
}

static bool is_obstacle(const struct guard_finding *row)
{
    return row->state != GUARD_GO && !row->is_waived;
}

static void print_verdict(const struct plan *plan, const struct guard_report *report,
                          struct strbuf *out)
{
    static const char *const words[] = {"GO: it would run", "WARN: it needs waivers",
                                        "STOP: it would be refused", "there is no plan"};
    const struct guard_finding *row = guard_first_obstacle(report);
    int code = guard_exit_code(plan, report);
    strbuf_put(out, words[code]);
    if (plan->lack != NULL) {
        strbuf_printf(out, ": %s", plan->lack);
    } else if (row != NULL) {
        uint32_t count = 0;
        for (uint32_t i = 0; i < report->count; i++) {
            count += is_obstacle(&report->rows[i]) ? 1 : 0;
        }
        strbuf_printf(out, ": %s %s", row->id, row->text);
        if (count > 1) {
            strbuf_printf(out, " (and %u more, see WHAT TO DO)", count - 1);
        }
    }
    strbuf_put(out, "\n");
}

/* Nothing is promoted, so the table is that of the dead region's streams. */
static void print_unreplicated(const struct plan *plan, struct strbuf *out)
{
    static const char *const heads[] = {"STREAM", "ACCOUNT", "SOURCED BY", ">NOT REPLICATED", NULL};
    struct table table;
    table_begin(&table, heads);
    for (uint32_t i = 0; i < plan->fate_count; i++) {
        const struct stream_fate *fate = &plan->fates[i];
        struct strbuf loss;
        strbuf_init(&loss, alloc_heap());
        put_loss(&loss, fate->loss.is_known, fate->loss.low, fate->loss.high);
        table_cell(&table, fate->stream);
        table_cell(&table, fate->account);
        table_cell(&table, fate_has(fate, FATE_DERIVED)   ? "(a read stream)"
                           : fate->action == FATE_SOURCED ? fate->sourcer
                                                          : NULL);
        table_cell(&table, loss.text);
        strbuf_destroy(&loss);
    }
    strbuf_printf(out, "\nVirtual streams: no stream is changed. %s\n\n",
                  plan->lead_count > 0 ? "The failover is a DNS flip alone."
                                       : "Neither is DNS: move the clients yourself.");
    table_end(&table, out);
}

static void print_streams(const struct plan *plan, struct strbuf *out)
{
    static const char *const heads[] = {"STREAM", "SUCCESSOR", "HOW", ">LOSS", "LACK", NULL};
    struct table table;
    table_begin(&table, heads);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        struct strbuf loss;
        strbuf_init(&loss, alloc_heap());
        put_loss(&loss, stream->loss.is_known, stream->loss.low, stream->loss.high);
        table_cell(&table, stream->name);
        table_cell(&table, stream->naming.is_left        ? NULL
                           : stream->naming.is_reclaimed ? stream->origin
                                                         : stream->heir);
        table_cell(&table, stream->naming.is_left ? "not promoted"
                           : stream->is_promoted  ? "promoted"
                           : stream->is_relocated
                               ? (plan->verb == VERB_RECONCILE ? "tail mirror" : "move")
                               : name_of(&names_plan_recipe, stream->recipe));
        table_cell(&table, stream->is_promoted || stream->naming.is_left ? NULL : loss.text);
        table_cell(&table, stream->lack);
        strbuf_destroy(&loss);
    }
    strbuf_put(out, "\n");
    table_end(&table, out);
}

static void print_mirrors(const struct plan *plan, struct strbuf *out)
{
    static const char *const heads[] = {"MIRROR", "ORIGIN", "HOW", NULL};
    struct table table;
    table_begin(&table, heads);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        table_cell(&table, stream->name);
        table_cell(&table, stream->origin);
        table_cell(&table, stream->note != NULL ? stream->note : "it copies nothing: woken");
    }
    strbuf_put(out, "\n");
    table_end(&table, out);
}

static void print_guards(const struct guard_report *report, struct strbuf *out)
{
    static const char *const heads[] = {"RESULT", "GUARD", ">AGE", "EVIDENCE", NULL};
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
        table_cell(&table, row->id);
        table_cell(&table, age);
        table_cell(&table, row->text);
    }
    strbuf_put(out, "\n");
    table_end(&table, out);
}

/* A remedy is printed once for findings that share it. The table above has all of a large group. */
static void print_group(const struct guard_report *report, uint32_t first, struct strbuf *out)
{
    uint32_t size = guard_group_size(report, first);
    uint32_t shown = size < GUARD_GROUP_SHOWN ? size : GUARD_GROUP_SHOWN;
    for (uint32_t i = 0, at = first; i < shown; i++) {
        const struct guard_finding *row = &report->rows[at];
        strbuf_printf(out, "%s %s: %s\n", guard_result_name(row), row->id, row->text);
        at = guard_group_next(report, at);
        if (i + 1 == shown && size > shown) {
            strbuf_printf(out, "     and %u more like these, listed above\n", size - shown);
        }
        if (i + 1 == shown || strcmp(report->rows[at].remedy, row->remedy) != 0) {
            strbuf_printf(out, "     %s\n", row->remedy);
        }
    }
}

/* The STOPs first. */
static void print_remedies(const struct guard_report *report, struct strbuf *out)
{
    strbuf_put(out, guard_first_obstacle(report) != NULL ? "\nWHAT TO DO\n" : "");
    for (int state = GUARD_STOP; state > GUARD_GO; state--) {
        for (uint32_t i = 0; i < report->count; i++) {
            if ((int)report->rows[i].state == state && is_obstacle(&report->rows[i])) {
                print_group(report, i, out);
            }
        }
    }
}

static void print_leads(const struct plan *plan, struct strbuf *out)
{
    static const char *const heads[] = {"RECORD", "TYPE", ">TTL", "NOW", "THEN", "LACK", NULL};
    struct table table;
    table_begin(&table, heads);
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        char ttl[DURATION_TEXT_BYTES] = "-";
        if (lead->before != NULL && !lead->is_alias) {
            duration_print_age(ttl, lead->ttl_s * NS_PER_S);
        }
        table_cell(&table, lead->name);
        table_cell(&table, lead->type);
        table_cell(&table, ttl);
        table_cell(&table, lead->before);
        table_cell(&table, lead->is_there ? "the same" : lead->after);
        table_cell(&table, lead->lack);
    }
    strbuf_put(out, "\n");
    table_end(&table, out);
}

/* Each of its lines as far in as a subject. */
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
                      step_kind_has(step->kind, STEP_IRREVERSIBLE) ? "  (irreversible)" : "");
        if (step->request != NULL) {
            print_request(step->request, out);
        } else if (step->subject != NULL) {
            strbuf_printf(out, "     %s%s%s\n", step->subject, step->body != NULL ? " " : "",
                          step->body != NULL ? step->body : "");
        }
        bool has_own = step->request == NULL &&
                       !step_kind_has(step->kind, STEP_FENCES); /* else for its keeper */
        for (size_t v = 0; has_own && v < step->value_count; v++) {
            if (strlen(step->values[v].json) < 40 && is_worth_showing(step, v)) {
                strbuf_printf(out, "     {%s} is %s\n", step->values[v].name, step->values[v].json);
            }
        }
    }
}

/* Would it run with every waiver that it can be given? */
static bool can_run(const struct guard_report *report)
{
    for (uint32_t i = 0; i < report->count; i++) {
        if (report->rows[i].state == GUARD_STOP && !report->rows[i].is_waivable) {
            return false;
        }
    }
    return !report->has_failed && report->count > 0;
}

static void print_line(const struct plan *plan, const struct guard_report *report,
                       struct strbuf *out)
{
    char until[DURATION_TEXT_BYTES];
    if (guard_waivable_up_to(report, GUARD_STOP, NULL, 0) > OPTIONS_LIST) {
        strbuf_printf(out, "\nA run takes at most %d waivers: split the plan with --streams.\n",
                      OPTIONS_LIST);
        return;
    }
    time_print_iso(until, plan->made_ns + PLAN_EXPIRES_NS);
    strbuf_printf(out, "\nTO RUN IT%s, until %s\n     ",
                  report->worst == GUARD_STOP ? " ANYWAY, accepting each STOP above" : "", until);
    plan_put_command(plan, report, out);
    strbuf_put_char(out, '\n');
}

void plan_way(const struct plan *plan, struct strbuf *out)
{
    bool is_homing = verb_has(plan->verb, VERB_DEMOTES);
    strbuf_printf(out, is_homing ? "of %s, whose streams are in %s" : "%s -> %s",
                  plan->from != NULL ? plan->from : "?", plan->to != NULL ? plan->to : "?");
}

void plan_text(const struct plan *plan, const struct guard_report *report, struct strbuf *out)
{
    char when[DURATION_TEXT_BYTES];
    time_print_iso(when, plan->made_ns);
    strbuf_printf(out, "%s  %s ", plan->made_ns > 0 ? when : "-",
                  name_of(&names_plan_verb, plan->verb));
    plan_way(plan, out);
    strbuf_put(out, "\n");
    print_verdict(plan, report, out);
    if (plan->lack != NULL || plan->has_failed) {
        return;
    }
    if (verb_has(plan->verb, VERB_LISTS_MIRRORS)) {
        print_mirrors(plan, out);
    } else if (plan->is_virtual) {
        print_unreplicated(plan, out);
    } else if (plan->stream_count > 0 && !plan_is_only_dns(plan)) {
        print_streams(plan, out);
    }
    if (plan->lead_count > 0) {
        print_leads(plan, out);
    }
    plan_naming_text(plan, out);
    plan_tails_text(plan, out);
    print_guards(report, out);
    print_steps(plan, out);
    print_remedies(report, out);
    if (can_run(report)) {
        print_line(plan, report, out);
    }
}
