/*
 * check_plan.c - the checks `plan`, `standby` and `reclaim`, and how other checks take the guards' findings.
 *
 * How:   `plan` has an item for each finding. A finding whose guard names another check also gives
 *        that check its result, and people see it only there.
 * See:   include/farshore/core/guards/forecast.h; tests/unit/core/guards/test_forecast.c
 */
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/views/view_account_api.h"
#include "guard_impl.h"

#define ITEMS_SHOWN 8
#define ACCEPT_REMEDY                                                                              \
    "to accept a risk, add its line to failover.accept in the configuration, with your reason"

/* ---- for other checks ---- */

bool ready_keeps_name(const struct ready_ctx *ctx, const struct ready_stream *origin,
                      const struct ready_stream *mirror)
{
    return mirror != NULL && (text_equal(mirror->name, origin->name) ||
                              (ctx->facts->keeps_names && origin->planned.name_obstacle == NULL));
}

const struct ready_finding *ready_find_finding(const struct ready_ctx *ctx,
                                               const struct ready_stream *stream, const char *guard,
                                               const char *kind)
{
    const struct ready_plan *plan = &ctx->facts->plan;
    for (uint32_t at = stream != NULL ? stream->planned.first_finding : 0;
         at != 0 && at <= plan->count; at = plan->findings[at - 1].next) {
        const struct ready_finding *finding = &plan->findings[at - 1];
        if (text_equal(finding->guard, guard) &&
            (kind == NULL || text_equal(finding->kind, kind))) {
            return finding;
        }
    }
    return NULL;
}

bool ready_is_cleared(const struct ready_ctx *ctx, const struct ready_stream *stream,
                      const char *guard, const char *kind)
{
    const struct ready_finding *finding = ready_find_finding(ctx, stream, guard, kind);
    return stream != NULL && stream->planned.is_judged &&
           (finding == NULL || finding->result == READY_GO);
}

void ready_need_plan(struct ready_ctx *ctx)
{
    enum ready_plan_state state = ctx->facts->plan.state;
    if (state != READY_PLAN_MADE && ctx->check->result == READY_GO) {
        ready_raise_for(ctx, state == READY_PLAN_UNKNOWN ? READY_UNKNOWN : READY_GO,
                        (struct ready_cause){.follows = "plan"});
        ctx->check->is_unchecked = state != READY_PLAN_UNKNOWN;
        EVIDENCE(ctx, ctx->check->evidence.length > 0 ? "; " : "", "there is no plan to check");
    }
}

/* ---- findings as items ---- */

static const char *name_of_finding(const struct ready_ctx *ctx, char room[READY_NAME_BYTES],
                                   const struct ready_finding *finding)
{
    if (finding->account_key != NULL && finding->subject != NULL) {
        return ready_stream_name(room, ready_account_name(ctx, finding->account_key),
                                 finding->subject);
    }
    return finding->subject != NULL ? finding->subject : finding->guard;
}

/* A finding is explained by its guard, or else as the check that it belongs to would. */
static void explain_finding(const struct ready_ctx *ctx, struct ready_item *item,
                            const struct ready_finding *finding)
{
    const struct guard *guard = guard_find(finding->guard, strlen(finding->guard));
    if (item->cause.consequence != NULL || finding->result < item->result) {
        return;
    }
    if (guard != NULL && guard->consequence != NULL && finding->result != READY_UNKNOWN) {
        item->cause.consequence = guard->consequence;
        item->cause.fix = finding->remedy;
        return;
    }
    for (size_t i = 0; ready_check_def_at(i) != NULL; i++) {
        const struct ready_check_def *def = ready_check_def_at(i);
        if (text_equal(def->id, finding->check) && !text_equal(def->id, ctx->check->id)) {
            item->cause.consequence = ready_consequence_of(def, finding->result);
        }
    }
}

static void label_item(struct ready_ctx *ctx, struct ready_item *item,
                       const struct ready_finding *finding)
{
    const struct fs_alloc *alloc = ctx->report->alloc;
    explain_finding(ctx, item, finding);
    item->result = finding->result > item->result ? finding->result : item->result;
    item->guard = alloc_text(alloc, finding->guard);
    item->guard_title = finding->title;
    item->kind = finding->kind;
    item->remedy = finding->remedy;
    item->accept = finding->accept != NULL ? alloc_text(alloc, finding->accept) : NULL;
    item->is_accepted = finding->is_accepted;
    item->is_note = finding->is_note && item->result == READY_GO;
    ctx->report->has_failed = ctx->report->has_failed || item->guard == NULL ||
                              (item->accept == NULL && finding->accept != NULL);
}

/* NULL without memory. */
static struct ready_item *add_item(struct ready_ctx *ctx, const struct ready_finding *finding)
{
    char name[READY_NAME_BYTES];
    uint32_t before = ctx->check->item_count;
    bool is_unavoidable = finding->result == READY_GO && !finding->is_accepted && !finding->is_note;
    if (finding->is_note && finding->result != READY_GO) {
        ready_add_effect(ctx, finding->kind, -1);
    }
    ctx->item_account = finding->account_key;
    ctx->cause.fix = finding->remedy;
    ITEM(ctx, finding->result, name_of_finding(ctx, name, finding), finding->text,
         is_unavoidable ? " (needs a waiver, which no preparation avoids)" : "");
    if (ctx->check->item_count == before) {
        return NULL;
    }
    label_item(ctx, &ctx->check->items[before], finding);
    return &ctx->check->items[before];
}

/* The item among the check's first `count` that is about the finding's problem; NULL none. */
static struct ready_item *find_twin(const struct ready_ctx *ctx, uint32_t count,
                                    const struct ready_finding *finding)
{
    char room[READY_NAME_BYTES];
    const char *name = name_of_finding(ctx, room, finding);
    for (uint32_t i = 0; i < count; i++) {
        struct ready_item *item = &ctx->check->items[i];
        bool is_in_account = item->account_key == NULL || finding->account_key == NULL ||
                             text_equal(item->account_key, finding->account_key);
        bool has_name = text_equal(item->name, name);
        if (item->guard == NULL && is_in_account &&
            (finding->is_note ? has_name && strstr(finding->text, item->text) != NULL
                              : item->result != READY_GO &&
                                    (has_name || strstr(item->text, finding->text) != NULL))) {
            return item;
        }
    }
    return NULL;
}

static bool is_taken_by(const struct ready_check *check, const struct ready_finding *finding)
{
    return (finding->result != READY_GO || finding->is_note) &&
           text_equal(finding->check, check->id);
}

void ready_take_findings(struct ready_ctx *ctx)
{
    const struct ready_plan *plan = &ctx->facts->plan;
    struct ready_check *check = ctx->check;
    uint32_t own = check->item_count;
    bool has_remedy = check->remedy.length > 0, has_entry = false;
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct ready_finding *finding = &plan->findings[i];
        if (!is_taken_by(check, finding)) {
            continue;
        }
        if (finding->result > check->result) {
            EVIDENCE(ctx, check->evidence.length > 0 ? "; " : "", finding->guard, " ",
                     finding->title, " is ", name_of(&names_ready_result, finding->result));
            check->result = finding->result;
        }
        struct ready_item *twin = find_twin(ctx, own, finding);
        if (twin != NULL) {
            label_item(ctx, twin, finding);
        } else {
            (void)add_item(ctx, finding);
        }
        ready_add_remedy_once(ctx, twin == NULL || !has_remedy || finding->is_note ? finding->remedy
                                                                                   : NULL);
        has_entry = has_entry || finding->accept != NULL;
        check->is_waivable =
            check->is_waivable || (finding->result == READY_STOP && finding->is_waivable);
    }
    ready_add_remedy_once(ctx, has_entry ? ACCEPT_REMEDY : NULL);
}

/* ---- for people ---- */

const char *ready_item_word(const struct ready_item *item)
{
    return item->is_note ? "NOTE" : name_of(&names_ready_result, item->result);
}

bool ready_is_notable(const struct ready_item *item)
{
    return !item->is_elsewhere &&
           (item->result != READY_GO || item->guard != NULL || item->is_note);
}

bool ready_is_shown(const struct ready_check *check, uint32_t index)
{
    const struct ready_item *item = &check->items[index];
    uint32_t before = ready_is_notable(item) ? 0 : ITEMS_SHOWN;
    for (uint32_t i = 0; i < index && before < ITEMS_SHOWN; i++) {
        const struct ready_item *other = &check->items[i];
        bool is_alike = other->guard_title == item->guard_title &&
                        other->is_accepted == item->is_accepted &&
                        other->is_note == item->is_note &&
                        (!item->is_note || text_equal(other->kind, item->kind));
        before += is_alike && ready_is_notable(other) ? 1 : 0;
    }
    return before < ITEMS_SHOWN;
}

void ready_put_item_line(const struct ready_item *item, struct strbuf *out)
{
    if (item->guard == NULL) {
        STRBUF_PUT(out, item->name, ": ", item->text);
        return;
    }
    bool has_name = !text_equal(item->name, item->guard);
    STRBUF_PUT(out, item->guard, " ", item->guard_title, has_name ? ", " : "",
               has_name ? item->name : "", ": ", item->text);
}

/* ---- plan ---- */

static bool is_taken(const struct ready_ctx *ctx, const struct ready_finding *finding)
{
    for (size_t i = 0; i < ctx->report->count; i++) {
        if (is_taken_by(&ctx->report->checks[i], finding)) {
            return true;
        }
    }
    return false;
}

static void list_findings(struct ready_ctx *ctx)
{
    const struct ready_plan *plan = &ctx->facts->plan;
    bool has_entry = false;
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct ready_finding *finding = &plan->findings[i];
        struct ready_item *item = finding->is_listed ? add_item(ctx, finding) : NULL;
        if (item != NULL) {
            item->is_elsewhere = is_taken(ctx, finding);
            ready_add_remedy_once(ctx, item->is_elsewhere ? NULL : finding->remedy);
            has_entry = has_entry || (!item->is_elsewhere && finding->accept != NULL);
        }
    }
    ready_add_remedy_once(ctx, has_entry ? ACCEPT_REMEDY : NULL);
}

/* Add "see `coverage`, `tails`" to the remedy. */
static void point_to_checks(struct ready_ctx *ctx)
{
    const struct ready_plan *plan = &ctx->facts->plan;
    const char *before = ctx->check->remedy.length > 0 ? "; see also `" : "see `";
    for (size_t k = 0; k < ctx->report->count; k++) {
        uint32_t at = 0;
        while (at < plan->count && (plan->findings[at].result == READY_GO ||
                                    !is_taken_by(&ctx->report->checks[k], &plan->findings[at]))) {
            at++;
        }
        if (at < plan->count) {
            REMEDY(ctx, before, ctx->report->checks[k].id, "`");
            before = ", `";
        }
    }
}

static void report_phrase(struct ready_ctx *ctx)
{
    const struct ready_plan *plan = &ctx->facts->plan;
    if (plan->confirm != NULL) {
        ctx->report->confirm = alloc_text(ctx->report->alloc, plan->confirm);
        ctx->report->has_failed = ctx->report->has_failed || ctx->report->confirm == NULL;
        ctx->check->is_waivable = ctx->check->result == READY_STOP;
        EVIDENCE(ctx, "if ", ctx->primary, " died now, the phrase would be \"", plan->confirm,
                 "\"");
        ready_report_unknown(ctx, "; findings: ");
        return;
    }
    const char *last = NULL;
    EVIDENCE(ctx, "if ", ctx->primary, " died now, the failover would be refused by ");
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct ready_finding *finding = &plan->findings[i];
        if ((finding->result == READY_STOP || finding->result == READY_WARN) &&
            !finding->is_waivable && !finding->is_note && finding->title != last) {
            EVIDENCE(ctx, last != NULL ? ", " : "", finding->guard, " ", finding->title);
            last = finding->title;
        }
    }
}

static void check_plan(struct ready_ctx *ctx)
{
    const struct ready_plan *plan = &ctx->facts->plan;
    switch (plan->state) {
    case READY_PLAN_UNKNOWN:
        ready_raise(ctx, READY_UNKNOWN);
        EVIDENCE(ctx, plan->why != NULL ? plan->why : "the primary has not responded");
        return;
    case READY_PLAN_NEEDLESS:
        ctx->check->is_unchecked = true;
        EVIDENCE(ctx, plan->why);
        return;
    case READY_PLAN_IMPOSSIBLE:
        ready_raise_for(
            ctx, READY_STOP,
            (struct ready_cause){.consequence = "If {primary} fails, no stream can be failed over.",
                                 .fix = "`farshore plan failover` shows what each stream lacks",
                                 .follows = "coverage"});
        EVIDENCE(ctx, "no failover can be planned: ", plan->why);
        REMEDY(ctx, "see the checks above that are STOP");
        return;
    case READY_PLAN_MADE:
        break;
    }
    ready_note_age(ctx, ctx->facts_age_ns);
    list_findings(ctx);
    point_to_checks(ctx);
    report_phrase(ctx);
    if (!plan->has_logins) {
        ctx->check->is_unchecked = true;
        EVIDENCE(ctx, "; the lock and the permissions need the operator's logins");
    }
}

const struct ready_check_def ready_check_plan = {
    .id = "plan",
    .title = "the failover's plan needs no waiver",
    .consequence = "If {primary} fails, the failover will need a waiver, or be refused.",
    .unknown = COULD_NOT_CHECK("whether a failover would be refused"),
    .is_of_any_topology = true,
    .run = check_plan,
};

/* ---- standby: the plan for the standby's own origins ---- */

extern const struct ready_check_def ready_check_standby_plan;

static bool has_standby_origins(const struct ready_ctx *ctx)
{
    return ctx->facts->reverse.state != READY_PLAN_UNKNOWN;
}

/* `coverage` reports the standby's streams itself, and what concerns no stream is often in both plans. */
static bool is_reported(const struct ready_plan *plan, const struct ready_finding *finding)
{
    bool is_in_both = false;
    for (uint32_t i = 0; i < plan->count && finding->account_key == NULL && !is_in_both; i++) {
        const struct ready_finding *other = &plan->findings[i];
        is_in_both =
            text_equal(other->guard, finding->guard) && text_equal(other->text, finding->text);
    }
    return is_in_both || text_equal(finding->check, "coverage");
}

static void check_standby_plan(struct ready_ctx *ctx)
{
    const struct ready_plan *plan = &ctx->facts->reverse;
    ready_note_age(ctx, ctx->facts_age_ns);
    if (plan->state != READY_PLAN_MADE) {
        ready_raise(ctx, READY_WARN);
        EVIDENCE(ctx, "no failover of ", ctx->standby, " can be planned: ", plan->why);
        return;
    }
    for (uint32_t i = 0; i < plan->count; i++) {
        /* The guard's own consequence is about the primary. So is a STOP of `check`. */
        struct ready_finding finding = plan->findings[i];
        if (finding.result != READY_GO && !finding.is_note &&
            !is_reported(&ctx->facts->plan, &finding)) {
            finding.result = finding.result == READY_STOP ? READY_WARN : finding.result;
            ctx->cause.consequence =
                ready_consequence_of(&ready_check_standby_plan, finding.result);
            (void)add_item(ctx, &finding);
            ready_add_remedy_once(ctx, finding.remedy);
        }
    }
    ctx->check->is_unchecked = true;
    EVIDENCE(ctx, ctx->standby,
             " has origins too; the lock and the permissions of its failover were not checked");
}

const struct ready_check_def ready_check_standby_plan = {
    .id = "standby",
    .title = "the standby's own origins would fail over without a waiver",
    .consequence =
        "If {standby} fails, the failover of its own streams will need a waiver, or be refused.",
    .unknown = COULD_NOT_CHECK("whether the streams of {standby} would fail over"),
    .applies = has_standby_origins,
    .run = check_standby_plan,
};

/* ---- reclaim: G34 ---- */

static void check_reclaim(struct ready_ctx *ctx)
{
    const struct ready_plan *plan = &ctx->facts->plan;
    if (!strategy_erases_origins(ctx->strategy) && ready_knows_streams(ctx)) {
        ready_note_age(ctx, ctx->facts_age_ns);
        EVIDENCE(ctx, "not needed: keep_names is off");
        return;
    }
    if (!ready_need_region(ctx, ctx->standby) || !ready_need_region(ctx, ctx->primary)) {
        return;
    }
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct ready_finding *finding = &plan->findings[i];
        if (text_equal(finding->check, ctx->check->id)) {
            ctx->check->is_unchecked =
                !view_has_system_account(ctx->model) ||
                (finding->result == READY_GO && text_equal(finding->kind, "limits-unknown"));
            ready_raise(ctx, finding->result);
            EVIDENCE(ctx, ctx->check->evidence.length > 0 ? "; " : "", finding->text);
            return;
        }
    }
    EVIDENCE(ctx, plan->state == READY_PLAN_MADE ? "no stream needs a second copy" : "");
    ready_need_plan(ctx);
}

const struct ready_check_def ready_check_reclaim = {
    .id = "reclaim",
    .title = "the standby has space to restore the original stream names",
    .consequence =
        "If {primary} fails, {standby} may lack the space to give the streams their names back.",
    .unknown = COULD_NOT_CHECK("whether {standby} has space for a second copy of each stream"),
    .except = &strategy_domains,
    .run = check_reclaim,
};
