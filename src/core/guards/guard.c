/*
 * guard.c - evaluate a plan's guards: all of the verb's, or those of one step.
 *
 * Why:   a condition that held when the operator reviewed the plan may not hold when a request is
 *        sent.
 * How:   each guard is a function of the model, the facts and the plan, and reports findings.
 * Rules: a waived finding stays in the report. Only the guard's descriptor decides what can be
 *        waived.
 * See:   guard_impl.h; docs/reference/guards.md; tests/unit/core/guard/test_guard.c
 */
#include "farshore/core/guards/guard.h"

#include <string.h>

#include "core/health/regions/hold_served.h"
#include "core/plan/plan_select.h"
#include "core/plan/plan_waivers.h"
#include "core/plan/promotion/plan_evacuate.h"
#include "core/util/store.h"
#include "farshore/base/array.h"
#include "farshore/core/guards/short_phrase.h"
#include "guard_impl.h"

#define GUARD(name) &guard_##name,
const struct guard *const guard_table[] = {GUARD_LIST};
const size_t guard_count = ARRAY_COUNT(guard_table);

/* ---- findings ---- */

static bool is_waivable(const struct guard *guard, enum guard_state state)
{
    return (state == GUARD_WARN && guard->waiver != WAIVE_NEVER) ||
           (state == GUARD_STOP && guard->waiver == WAIVE_STOP);
}

/* True if the step has one of the traits. A guard about origins ignores steps after the origin's
 * deletion. */
static bool step_has(const struct guard_ctx *ctx, size_t index, unsigned traits)
{
    const struct plan_step *step = &ctx->plan->steps[index];
    return step_kind_has(step->kind, traits) &&
           !(ctx->guard->is_about_origins && plan_step_value(step, PLAN_INTERIM) != NULL);
}

/* The id of the next step before which the current guard is evaluated, or NULL. */
static const char *next_step(const struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    size_t first = ctx->step == GUARD_ALL ? 0 : ctx->step;
    for (size_t i = first; i < plan->step_count; i++) {
        if (step_has(ctx, i, ctx->guard->before)) {
            return plan->steps[i].id;
        }
    }
    return NULL;
}

static void fail(struct guard_report *report)
{
    report->has_failed = true;
    report->worst = GUARD_STOP;
}

static const char *store_text(struct guard_report *report, const char *text)
{
    if (text == NULL) {
        return NULL;
    }
    const char *copy = texts_keep(report->alloc, &report->texts, text, strlen(text));
    if (copy == NULL) {
        fail(report);
    }
    return copy != NULL ? copy : "";
}

const char *guard_store_parts(struct guard_report *report, const char *const *parts)
{
    TEXT_BUF_IN(text, report->alloc);
    strbuf_put_parts(&text, parts);
    if (text.has_failed) {
        fail(report);
    }
    return store_text(report, text.text);
}

/* A non-NULL stream is appended to the finding's id, so that it is waived separately. */
static void add_finding(struct guard_ctx *ctx, const char *stream, struct guard_reason reason,
                        enum guard_state state, int64_t age_ns, const char *const *parts)
{
    struct guard_report *report = ctx->report;
    struct guard_finding *row = table_add(report->alloc, (void **)&report->rows, &report->count,
                                          &report->capacity, sizeof(*row));
    if (row == NULL) {
        fail(report);
        return;
    }
    line_set(row->id, sizeof(row->id), ctx->guard->id);
    if (stream != NULL) {
        line_add(row->id, sizeof(row->id), ":");
        line_add(row->id, sizeof(row->id), stream);
    }
    row->title = ctx->guard->title;
    row->retry = ctx->guard->retry;
    row->day = ctx->guard->day;
    row->is_root_cause = ctx->guard->is_root_cause;
    row->advises_other_names = ctx->guard->advises_other_names;
    row->awaits_hold = state == GUARD_STOP && row->retry == GUARD_RETRY_WHILE_REGION_SILENT &&
                       ctx->model->regions[ctx->from].verdict == VERDICT_SUSPECT &&
                       ctx->verdict.hold_left_ns >= 0 && !ctx->model->regions[ctx->from].was_apart;
    row->state = state;
    row->reason = (struct guard_reason){reason.kind, store_text(report, reason.account),
                                        store_text(report, reason.subject)};
    if (reason.account != NULL) {
        row->scope =
            (struct guard_scope){.account = row->reason.account, .stream = row->reason.subject};
    }
    row->is_waivable = is_waivable(ctx->guard, state);
    row->step = ctx->next_step;
    row->age_ns = age_ns;
    row->console_remedy = ctx->guard->console_remedy;
    row->text = guard_store_parts(report, parts);
    line_set(row->remedy, sizeof(row->remedy), state != GUARD_GO ? ctx->guard->remedy : "");
}

void guard_find_worst(struct guard_report *report)
{
    report->worst = report->has_failed ? GUARD_STOP : GUARD_GO;
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        report->worst = !row->is_waived && row->state > report->worst ? row->state : report->worst;
    }
}

void guard_set_risk(struct guard_ctx *ctx, enum accept_risk risk, int64_t amount)
{
    struct guard_report *report = ctx->report;
    if (report->has_failed || !report->rows[report->count - 1].is_waivable) {
        return;
    }
    struct guard_finding *row = &report->rows[report->count - 1];
    const struct accept_entry *entry =
        accept_find(ctx->model, &ctx->plan->accept, risk, row->reason.account, row->reason.subject);
    struct ready_number limit;
    row->has_risk = true;
    row->risk = risk;
    row->amount = amount;
    if (accept_covers(entry, amount)) {
        row->accepted = entry;
        row->state = GUARD_GO;
        row->is_waivable = false;
        row->remedy[0] = '\0';
        row->text =
            guard_store_parts(report, TEXT_PARTS(row->text, " (accepted: ", entry->reason, ")"));
    } else if (entry != NULL) {
        row->text =
            guard_store_parts(report, TEXT_PARTS(row->text, " (failover.accept covers at most ",
                                                 ready_print(&limit, entry->limit), ")"));
    }
}

void guard_set_ordinary_risk(struct guard_ctx *ctx, enum accept_risk risk, int64_t amount,
                             const char *advice)
{
    struct guard_report *report = ctx->report;
    guard_set_risk(ctx, risk, amount);
    struct guard_finding *row = report->has_failed ? NULL : &report->rows[report->count - 1];
    if (row != NULL && accept_find(ctx->model, &ctx->plan->accept, risk, row->reason.account,
                                   row->reason.subject) == NULL) {
        row->state = GUARD_GO;
        row->is_note = true;
        row->is_waivable = false;
        line_set(row->remedy, sizeof(row->remedy), advice);
        row->console_remedy = NULL;
    }
}

void guard_add_finding(struct guard_ctx *ctx, enum guard_state state, int64_t age_ns,
                       const char *const *parts)
{
    add_finding(ctx, NULL, (struct guard_reason){0}, state, age_ns, parts);
}

void guard_add_reason(struct guard_ctx *ctx, struct guard_reason reason, enum guard_state state,
                      int64_t age_ns, const char *const *parts)
{
    add_finding(ctx, NULL, reason, state, age_ns, parts);
}

void guard_set_check(struct guard_ctx *ctx, enum guard_check check)
{
    struct guard_report *report = ctx->report;
    if (!report->has_failed && report->rows[report->count - 1].state == GUARD_GO) {
        report->rows[report->count - 1].check = check;
    }
}

void guard_set_uncheckable(struct guard_ctx *ctx)
{
    struct guard_report *report = ctx->report;
    guard_set_check(ctx, GUARD_NOT_CHECKED);
    if (!report->has_failed) {
        struct guard_finding *last = &report->rows[report->count - 1];
        last->is_uncheckable = last->check == GUARD_NOT_CHECKED;
    }
}

void guard_set_scope(struct guard_ctx *ctx, struct guard_scope scope)
{
    struct guard_report *report = ctx->report;
    scope.account = store_text(report, scope.account);
    scope.stream = store_text(report, scope.stream);
    if (!report->has_failed) {
        report->rows[report->count - 1].scope = scope;
    }
}

void guard_set_note(struct guard_ctx *ctx)
{
    struct guard_report *report = ctx->report;
    if (!report->has_failed) {
        struct guard_finding *last = &report->rows[report->count - 1];
        last->is_note = true;
        line_set(last->remedy, sizeof(last->remedy), ctx->guard->remedy);
    }
}

void guard_add_stream_finding(struct guard_ctx *ctx, const char *kind,
                              const struct plan_stream *stream, enum guard_state state,
                              const char *const *parts)
{
    const struct guard_reason reason = {kind, stream->account, stream->origin};
    add_finding(ctx, stream->name, reason, state, 0, parts);
}

struct guard_day *guard_day(struct guard_ctx *ctx)
{
    struct guard_report *report = ctx->report;
    return report->has_failed ? &ctx->nowhere : &report->rows[report->count - 1].day;
}

bool guard_has_found(const struct guard_ctx *ctx)
{
    return ctx->report->count > ctx->first_finding;
}

void guard_set_remedy(struct guard_ctx *ctx, const char *console_remedy, const char *const *parts)
{
    struct guard_report *report = ctx->report;
    struct guard_finding *last = report->has_failed ? NULL : &report->rows[report->count - 1];
    if (last == NULL || (last->state == GUARD_GO && !last->is_note)) {
        return;
    }
    last->remedy[0] = '\0';
    line_add_parts(last->remedy, sizeof(last->remedy), parts);
    last->console_remedy = console_remedy;
}

void guard_set_console_remedy(struct guard_ctx *ctx, const char *text)
{
    if (!ctx->report->has_failed) {
        ctx->report->rows[ctx->report->count - 1].console_remedy = text;
    }
}

/* ---- queries about the steps being checked ---- */

bool guard_has_step(const struct guard_ctx *ctx, unsigned traits)
{
    return ctx->step != GUARD_ALL ? step_has(ctx, ctx->step, traits) : guard_will(ctx, traits);
}

bool guard_will(const struct guard_ctx *ctx, unsigned traits)
{
    const struct plan *plan = ctx->plan;
    size_t first = ctx->step == GUARD_ALL ? 0 : ctx->step;
    for (size_t i = first; i < plan->step_count; i++) {
        if (step_has(ctx, i, traits)) {
            return true;
        }
    }
    return false;
}

bool guard_is_returned(const struct guard_ctx *ctx)
{
    return !ctx->needs_death && plan_is_returned(ctx->plan, ctx->model, ctx->from);
}

bool guard_is_about(const struct guard_ctx *ctx, const struct plan_stream *stream)
{
    if (ctx->step == GUARD_ALL) {
        return true;
    }
    const struct plan_step *step = &ctx->plan->steps[ctx->step];
    return step->stream == NULL || plan_is_about(step, stream);
}

/* ---- evaluation ---- */

static void read_region_health(struct guard_ctx *ctx)
{
    view_verdict(ctx->model, ctx->from, &ctx->verdict);
    ctx->life_age_ns = hold_life_age_ns(ctx->model, ctx->from);
}

bool guard_applies_to(const struct guard *guard, enum plan_verb verb)
{
    return (guard->verbs == 0 || verb_has(verb, guard->verbs)) && !verb_has(verb, guard->except);
}

/* A failover of virtual streams gets the guards of a flip, plus those for region death, loss and
 * Kubernetes. */
static bool applies_to_plan(const struct guard *guard, const struct plan *plan)
{
    if (!plan->is_virtual) {
        return guard_applies_to(guard, plan->verb);
    }
    return guard_applies_to(guard, VERB_FLIP) ||
           (guard->verbs & (VERB_NEEDS_DEATH | VERB_MOVES_WORKLOADS)) != 0 || guard == &guard_loss;
}

bool guard_needs_owners(const struct plan *plan, size_t step)
{
    enum plan_kind kind = plan->steps[step].kind;
    return step_kind_has(kind, guard_writers.before) &&
           ((kind != DO_PROMOTE && kind != DO_FILL) || strategy_is_across_domains(plan->strategy));
}

bool guard_plan_needs_owners(const struct plan *plan)
{
    return applies_to_plan(&guard_fence, plan) || applies_to_plan(&guard_writers, plan);
}

static bool is_due(const struct guard_ctx *ctx)
{
    if (!applies_to_plan(ctx->guard, ctx->plan) ||
        (ctx->plan->assumes_death && ctx->guard->day.outlook == OUTLOOK_MOMENTARY)) {
        return false;
    }
    if (ctx->step == GUARD_ALL && ctx->guard->is_about_origins &&
        verb_has(ctx->plan->verb, VERB_NEEDS_DEATH) &&
        !verb_has(ctx->plan->verb, VERB_ONLY_RESCUES) && plan_is_past_origins(ctx->plan)) {
        return false;
    }
    /* G75 and the step QUIESCE take the place of the guards that need a silent region. */
    if ((ctx->guard->verbs == VERB_NEEDS_DEATH || ctx->guard == &guard_return) &&
        plan_leaves_living(ctx->plan, ctx->model, ctx->from)) {
        return false;
    }
    if (ctx->facts->is_after_rescue) {
        return ctx->guard->needs_usage;
    }
    return ctx->needs_death
               ? (ctx->guard->before & (STEP_ASSUMES_DEATH | STEP_DELETES_ORIGIN)) != 0
               : ctx->step == GUARD_ALL || step_has(ctx, ctx->step, ctx->guard->before);
}

/* Most steps have no finding that can be waived, and then the waivers are not resolved. */
static void apply_waivers(const struct plan *plan, const struct plan_facts *facts,
                          struct guard_report *report)
{
    AUTO(waiver_ids_end) struct waiver_ids waived = {0};
    for (uint32_t i = 0; i < report->count; i++) {
        struct guard_finding *row = &report->rows[i];
        if (row->is_waivable && waived.alloc == NULL) {
            waiver_ids_begin(&waived, plan, facts->waivers, facts->waiver_count, report->alloc);
        }
        row->is_waived = row->is_waivable && waiver_ids_has(&waived, row->id);
    }
    if (waived.has_failed) {
        fail(report);
    }
}

static void evaluate(const struct model *model, const struct plan_facts *facts,
                     const struct plan *plan, size_t step, bool needs_death,
                     const struct fs_alloc *alloc, struct guard_report *out)
{
    struct guard_ctx ctx = {.model = model,
                            .facts = facts,
                            .plan = plan,
                            .step = step,
                            .needs_death = needs_death,
                            .from = model_find_region(model, plan->from),
                            .to = model_find_region(model, plan->to),
                            .life_age_ns = -1,
                            .report = out};
    memset(out, 0, sizeof(*out));
    out->alloc = alloc;
    if (ctx.from == ROW_NONE || ctx.to == ROW_NONE || plan->lack != NULL || plan->has_failed) {
        out->worst = GUARD_STOP; /* there is no valid plan */
        return;
    }
    read_region_health(&ctx);
    for (size_t i = 0; i < guard_count; i++) {
        ctx.guard = guard_table[i];
        bool is_variant = ctx.guard->variant.strategy == plan->strategy;
        void (*judge)(struct guard_ctx *) =
            is_variant ? ctx.guard->variant.judge : ctx.guard->judge;
        if ((judge == NULL && !is_variant) || !is_due(&ctx)) {
            continue;
        }
        ctx.first_finding = out->count;
        ctx.next_step = next_step(&ctx);
        if (judge != NULL) {
            judge(&ctx);
        } else {
            NOT_APPLICABLE(&ctx, ctx.guard->variant.not_applicable);
        }
        if (ctx.guard->replaces_others && guard_has_found(&ctx)) {
            out->rows[0] = out->rows[ctx.first_finding];
            out->count = 1;
        }
    }
    apply_waivers(plan, facts, out);
    guard_find_worst(out);
    if (step == GUARD_ALL) {
        short_phrase_confirm(plan, out, facts->typed, facts->earlier_risks);
    }
}

void guard_evaluate(const struct model *model, const struct plan_facts *facts,
                    const struct plan *plan, size_t step, const struct fs_alloc *alloc,
                    struct guard_report *out)
{
    evaluate(model, facts, plan, step, false, alloc, out);
}

void guard_evaluate_death(const struct model *model, const struct plan_facts *facts,
                          const struct plan *plan, size_t step, const struct fs_alloc *alloc,
                          struct guard_report *out)
{
    evaluate(model, facts, plan, step, true, alloc, out);
}

void guard_report_end(struct guard_report *report)
{
    if (report->alloc != NULL) {
        alloc_release(report->alloc, report->rows, report->capacity * sizeof(*report->rows));
        texts_drop(report->alloc, &report->texts);
    }
    memset(report, 0, sizeof(*report));
}

/* ---- reading a report ---- */

const struct guard *guard_find(const char *number, size_t length)
{
    for (size_t i = 0; i < guard_count; i++) {
        const char *id = guard_table[i]->id;
        if (strlen(id) == length && memcmp(id, number, length) == 0) {
            return guard_table[i];
        }
    }
    return NULL;
}

const char *guard_waiver_accepts(const char *number, size_t length)
{
    const struct guard *guard = guard_find(number, length);
    return guard != NULL ? guard->accepts : NULL;
}

const char *guard_result_name(const struct guard_finding *finding)
{
    switch (finding->check) {
    case GUARD_CHECKED:
        break;
    case GUARD_NOT_CHECKED:
        return "NOT CHECKED";
    case GUARD_NOT_APPLICABLE:
        return NULL;
    }
    return finding->accepted != NULL ? "ACCEPTED"
           : finding->is_note        ? "NOTE"
                                     : name_of(&names_guard_state, finding->state);
}

const struct guard_finding *guard_first_obstacle(const struct guard_report *report)
{
    const struct guard_finding *worst = NULL;
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        bool is_blocking = row->state != GUARD_GO && !row->is_waived;
        if (is_blocking &&
            (worst == NULL || row->state > worst->state ||
             (row->state == worst->state && row->is_root_cause && !worst->is_root_cause))) {
            worst = row;
        }
    }
    return worst;
}

size_t guard_waivable(const struct guard_report *report, struct plan_waiver *out, size_t most)
{
    size_t count = 0;
    const char *last = "";
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        if (!row->is_waivable || (!row->is_waived && row->state > GUARD_WARN) ||
            strcmp(row->id, last) == 0) {
            continue;
        }
        last = row->id; /* the findings of one id are adjacent */
        if (count < most) {
            out[count].id = row->id;
        }
        count++;
    }
    return count;
}

int guard_exit_code(const struct plan *plan, const struct guard_report *report)
{
    if (plan == NULL || plan->lack != NULL || plan->has_failed || report->has_failed) {
        return 3;
    }
    switch (report->worst) {
    case GUARD_GO:
        return 0;
    case GUARD_WARN:
        return 1;
    case GUARD_STOP:
        break;
    }
    return 2;
}
