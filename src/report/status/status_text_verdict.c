/*
 * status_text_verdict.c - the next step, loss, witnesses, controls and writes as text.
 *
 * Rules: as in status_text.c.
 */
#include <stdio.h>
#include <string.h>

#include "report/format/table.h"
#include "status_verdict.h"

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/advice.h"
#include "farshore/core/view_account.h"
#include "farshore/core/view_kept.h"
#include "farshore/core/witness.h"

#define CELL_BYTES 64

static void cell_age(struct table *table, int64_t age_ns)
{
    char text[CELL_BYTES] = "never";
    if (age_ns >= 0) {
        duration_print_age(text, age_ns);
    }
    table_cell(table, text);
}

static void print_loss(const struct model *model, struct strbuf *out)
{
    struct total_loss_view loss;
    char low[NUMBER_TEXT_BYTES];
    char high[NUMBER_TEXT_BYTES] = "unknown";
    char age[DURATION_TEXT_BYTES];
    view_total_loss(model, SIZE_MAX, &loss);
    if (loss.mirrors == 0) {
        return;
    }
    strbuf_put(out, "if promoted now: ");
    if (loss.unknown < loss.mirrors) {
        number_print_grouped(low, loss.low);
        if (loss.high >= 0) {
            number_print_grouped(high, loss.high);
        }
        strbuf_printf(out, "lose %s..%s messages", low, high);
        if (loss.growing_per_s > 0) {
            strbuf_printf(out, " +%lld/s", (long long)loss.growing_per_s);
        }
    }
    if (loss.unknown > 0) {
        strbuf_printf(out, "%sUNKNOWN of %u of %u mirrors", loss.unknown < loss.mirrors ? ", " : "",
                      loss.unknown, loss.mirrors);
    }
    if (loss.bare > 0) {
        strbuf_printf(out, ", %u stream%s whole", loss.bare, loss.bare == 1 ? "" : "s");
    }
    if (loss.sample_age_ns >= 0) {
        duration_print_age(age, loss.sample_age_ns);
        strbuf_printf(out, " (oldest sample %s)", age);
    }
    strbuf_put(out, "\n");
}

void status_text_next(const struct model *model, struct strbuf *out)
{
    struct step_view step;
    struct quorum_advice advice;
    status_text_acting(model, out);
    view_step(model, &step);
    strbuf_printf(out, "next: %s", step.text[0] != '\0' ? step.text : "unknown");
    strbuf_printf(out, "%s%s\n", step.cost[0] != '\0' ? "; " : "", step.cost);
    print_loss(model, out);
    view_quorum_advice(model, &advice);
    if (advice.text[0] != '\0') {
        strbuf_printf(out, "quorum advice: %s\n", advice.text);
    }
    struct observer_view observer;
    view_observer(model, &observer);
    strbuf_printf(out, "observer: %s\n", observer.text);
}

static void print_witness_rows(struct table *table, const char *region,
                               const struct witness_view *rows, size_t count)
{
    char says[CELL_BYTES];
    for (size_t i = 0; i < count; i++) {
        table_cell(table, region);
        table_cell(table, rows[i].id);
        table_cell(table, name_of(&names_witness_class, rows[i].class));
        table_cell(table, rows[i].name);
        (void)snprintf(says, sizeof(says), "%s%s", name_of(&names_witness_says, rows[i].says),
                       rows[i].is_dissent ? " (!)" : "");
        table_cell(table, says);
        cell_age(table, rows[i].age_ns);
        cell_age(table, rows[i].life_age_ns);
        table_cell(table, rows[i].detail);
    }
}

static void print_witnesses(const struct model *model, struct strbuf *out)
{
    static const char *const heads[] = {"REGION", "ID",    "CLASS",  "WITNESS", "SAYS",
                                        ">AGE",   ">LIFE", "DETAIL", NULL};
    struct witness_view rows[WITNESSES_MOST];
    struct table table;
    table_begin(&table, heads);
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        print_witness_rows(&table, region.name, rows, view_witnesses(model, i, rows));
    }
    print_witness_rows(&table, "own link", rows, view_controls(model, rows));
    table_end(&table, out);
}

static void print_verdicts(const struct model *model, struct strbuf *out)
{
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        struct verdict_view row;
        view_region(model, i, &region);
        view_verdict(model, i, &row);
        if (row.of == 0 && row.change[0] == '\0') {
            continue;
        }
        strbuf_printf(out, "%s: confidence %s", region.name,
                      name_of(&names_confidence, row.confidence));
        if (row.of > 0) {
            strbuf_printf(out, ", %u of %u witnesses agree%s%s", row.agree, row.of,
                          row.dissent[0] != '\0' ? ", against it: " : "", row.dissent);
        }
        if (row.change[0] != '\0') {
            strbuf_printf(out, "; changes with: %s", row.change);
        }
        strbuf_put(out, "\n");
    }
}

static void print_writes(const struct model *model, struct strbuf *out)
{
    static const char *const heads[] = {"WRITES TO", "THROUGH", "RESULT", "BY",
                                        ">RTT",      ">AGE",    "DETAIL", NULL};
    struct table table;
    char rtt[DURATION_TEXT_BYTES];
    char name[VIEW_QUALIFIED_BYTES];
    bool has_accounts = view_has_several_accounts(model);
    table_begin(&table, heads);
    for (size_t i = 0; i < view_writes(model); i++) {
        struct write_view row;
        view_write(model, i, &row);
        (void)snprintf(rtt, sizeof(rtt), "-");
        if (row.rtt_ns >= 0) {
            duration_print_rtt(rtt, row.rtt_ns);
        }
        table_cell(&table, view_qualified(has_accounts || row.is_repeated ? row.account : NULL,
                                          row.subject, name));
        table_cell(&table, row.via);
        table_cell(&table,
                   row.trust == TRUST_UNKNOWN ? "-" : name_of(&names_write_result, row.result));
        table_cell(&table, row.stream != NULL ? row.stream : "-");
        table_cell(&table, rtt);
        cell_age(&table, row.age_ns);
        table_cell(&table, row.detail != NULL ? row.detail : "");
    }
    table_end(&table, out);
}

/* Does any region have a witness, or our own link a control? */
static bool has_evidence(const struct model *model)
{
    struct witness_view rows[WITNESSES_MOST];
    bool has_any = view_controls(model, rows) > 0;
    for (size_t i = 0; i < view_regions(model) && !has_any; i++) {
        has_any = view_witnesses(model, i, rows) > 0;
    }
    return has_any;
}

void status_text_evidence(const struct model *model, struct strbuf *out)
{
    if (has_evidence(model)) {
        strbuf_put(out, "\n");
        print_verdicts(model, out);
        strbuf_put(out, "\n");
        print_witnesses(model, out);
    }
    if (view_writes(model) > 0) {
        strbuf_put(out, "\n");
        print_writes(model, out);
    }
}
