/*
 * plan_summary.c - what a plan does, what it costs, and which guards need attention.
 *
 * Rules: an unknown loss is called unknown, and a loss is only called temporary if it can be recovered.
 * See:   tests/unit/report/plan/test_plan_summary.c; docs/OPERATIONS.md "Plans"
 */
#include "plan_summary.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/plan_kube_facts.h"
#include "farshore/core/plan_phase.h"
#include "farshore/core/wide.h"
#include "guard_groups.h"
#include "plan_estimate.h"
#include "plan_out.h"

#define UNPAIRED_NAMES_MOST 8

struct summary {
    const struct plan *plan;
    struct estimate estimate;
    const struct phases *phases; /* of the estimate */
    struct strbuf text;          /* of the row that is being written */
    summary_row_fn *add;
    void *context;
};

static void end_row(struct summary *summary, enum summary_kind kind, enum severity severity,
                    const char *label)
{
    const struct summary_row row = {.kind = kind,
                                    .severity = severity,
                                    .label = label,
                                    .text = summary->text.text,
                                    .estimate = &summary->estimate};
    summary->add(summary->context, &row);
    strbuf_reset(&summary->text);
}

static void put_separator(const char *separator, struct strbuf *out)
{
    strbuf_put(out, out->length > 0 ? separator : "");
}

void plan_put_range(int64_t low, int64_t high, struct strbuf *out)
{
    char number[NUMBER_TEXT_BYTES];
    (void)number_print_grouped(number, low);
    strbuf_printf(out, "%s%s", high < 0 ? "at least " : "", number);
    if (high > low) {
        (void)number_print_grouped(number, high);
        strbuf_printf(out, "-%s", number);
    }
}

void plan_put_values(const char *json, struct strbuf *out)
{
    const char *separator = "";
    for (struct json_list list = json_list(json_span_text(json), ""); json_list_string(&list);) {
        char value[512] = "";
        (void)json_get_text(list.item, "", value, sizeof(value));
        strbuf_printf(out, "%s%s", separator, value);
        separator = ", ";
    }
    if (separator[0] == '\0') {
        strbuf_put(out, json == NULL ? "unknown" : "none");
    }
}

/* ---- This will ---- */

static bool is_moved(const struct plan_stream *stream)
{
    return stream->lack == NULL && !stream->naming.is_left;
}

/* The streams of an account need not be adjacent: failover.priority moves some to the front. */
static uint32_t count_accounts(const struct plan *plan)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        bool is_first = is_moved(stream);
        for (uint32_t k = i; is_first && k-- > 0;) {
            is_first = !is_moved(&plan->streams[k]) ||
                       !text_equal(plan->streams[k].account, stream->account);
        }
        count += is_first ? 1 : 0;
    }
    return count;
}

static void put_records(const struct plan *plan, struct strbuf *out)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        count += plan->leads[i].lack == NULL && !plan->leads[i].is_there ? 1 : 0;
    }
    strbuf_put(out, "point ");
    phase_put_count(count, "DNS record", out);
    strbuf_printf(out, " to %s", plan_dns_points_to(plan));
    uint32_t restored = 0, unrestored = 0;
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        restored += lead->restore_run != NULL ? 1 : 0;
        unrestored += lead->restore_run == NULL && lead->has_restore_warning ? 1 : 0;
    }
    if (restored > 0) {
        strbuf_printf(out, " (%u with earlier settings restored)", restored);
    }
    if (unrestored > 0) {
        strbuf_printf(out, " (%u WITHOUT earlier settings)", unrestored);
    }
}

/* Does the phase only serve another one? */
static bool is_auxiliary(const struct phases *phases, enum phase phase)
{
    bool changes_writer = phases->steps[PHASE_PROMOTE] > 0 || phases->steps[PHASE_MOVE] > 0;
    return phase == PHASE_COMPARE || phase == PHASE_SNAPSHOT || phase == PHASE_VERIFY ||
           phase == PHASE_OWN_STREAMS || phase == PHASE_SETUP || phase == PHASE_REPLICAS ||
           (phase == PHASE_NAMES && changes_writer) ||
           (phase == PHASE_FENCE && (changes_writer || phases->objects[phase] == 0)) ||
           (phase == PHASE_NUDGE && changes_writer) ||
           (phase == PHASE_READY && phases->steps[PHASE_SCALE] > 0) ||
           (phase == PHASE_UNFREEZE && phases->steps[PHASE_FREEZE] > 0);
}

static uint32_t count_included(const struct plan *plan)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        count += plan->streams[i].lack == NULL ? 1 : 0;
    }
    return count;
}

static void put_effect(const struct summary *summary, enum phase phase, struct strbuf *out)
{
    const struct plan *plan = summary->plan;
    const char *target = verb_has(plan->verb, VERB_RETURNS_HOME) ? plan->from : plan->to;
    if (phase == PHASE_DNS) {
        put_records(plan, out);
        return;
    }
    if (phase == PHASE_MOVE && !verb_has(plan->verb, VERB_MOVES_LIVE)) { /* a demote */
        strbuf_put(out, "move ");
        phase_put_count(summary->phases->objects[phase], "mirror", out);
        strbuf_printf(out, " to %s", plan->from);
        return;
    }
    uint32_t streams =
        phase == PHASE_MIRRORS && plan->verb == VERB_FAILBACK ? count_included(plan) : 0;
    if (streams > 0 &&
        summary->phases->objects[phase] > streams) { /* the first mirror is promoted */
        strbuf_put(out, "mirror ");
        phase_put_count(streams, "stream", out);
        strbuf_printf(out, " to %s and afterwards back to %s", plan->from, plan->to);
        return;
    }
    phase_put_label(summary->phases, phase, out);
    if (phase == PHASE_PROMOTE || phase == PHASE_MOVE) {
        uint32_t accounts = count_accounts(plan);
        if (accounts > 1) {
            strbuf_printf(out, " of %u accounts", accounts);
        }
        strbuf_printf(out, " %s %s", phase == PHASE_MOVE ? "to" : "in", target);
    } else if (phase == PHASE_LEADER) {
        strbuf_printf(out, " to %s", plan->to);
    } else if (phase == PHASE_FENCE || phase == PHASE_UNFENCE) {
        strbuf_printf(out, " in %s", plan->from);
    } else if (phase == PHASE_MIRRORS && verb_has(plan->verb, VERB_RETIRES)) {
        strbuf_printf(out, " in %s", plan->to);
    } else if (phase == PHASE_MIRRORS) {
        bool removes_origins = summary->phases->steps[phase] > summary->phases->objects[phase];
        strbuf_put(out, removes_origins ? " in place of the old origins" : " again");
    }
}

static bool is_custom(enum phase phase)
{
    return phase >= PHASE_CUSTOM_FIRST && phase <= PHASE_CUSTOM_THIRD;
}

static void add_effects(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    const struct phases *phases = summary->phases;
    struct strbuf *out = &summary->text;
    for (uint32_t i = 0; i < phases->count; i++) {
        if (!is_auxiliary(phases, phases->order[i]) && !is_custom(phases->order[i])) {
            put_separator(", ", out);
            put_effect(summary, phases->order[i], out);
        }
    }
    if (phases->steps[PHASE_CUSTOM_FIRST] > 0) {
        put_separator(", ", out);
        strbuf_put(out, "run the custom steps below");
    }
    strbuf_put(out, out->length == 0 ? "change no stream" : "");
    if (verb_has(plan->verb, VERB_ONLY_KUBERNETES)) {
        strbuf_printf(out, " in %s", plan->to);
    }
    if (verb_has(plan->verb, VERB_CHANGES_DNS) && phases->steps[PHASE_DNS] == 0) {
        bool is_there = plan->lead_count > 0;
        for (uint32_t i = 0; i < plan->lead_count; i++) {
            is_there = is_there && plan->leads[i].is_there;
        }
        strbuf_printf(out,
                      is_there ? "; DNS already points to %s"
                               : "; DNS is not changed: point clients to %s yourself",
                      plan_dns_points_to(plan));
    }
    end_row(summary, SUMMARY_FACT, SEV_INFO, "This will");
}

/* ---- You lose ---- */

/* The origins that the plan deletes. */
struct deleted {
    uint32_t count, gated, reconciled;
    int64_t unrecoverable; /* what no gate and no tail mirror saves; -1 unknown */
};

static struct deleted count_deleted(const struct plan *plan)
{
    struct deleted all = {0};
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_naming *naming = &plan->streams[i].naming;
        if (!naming->is_reclaimed) {
            continue;
        }
        all.count++;
        all.gated += naming->tail == PLAN_TAIL_GATE ? 1 : 0;
        all.reconciled += naming->is_reconciled ? 1 : 0;
        if (all.unrecoverable < 0 || plan_naming_lost(naming) < 0 ||
            __builtin_add_overflow(all.unrecoverable, plan_naming_lost(naming),
                                   &all.unrecoverable)) {
            all.unrecoverable = -1;
        }
    }
    return all;
}

static int64_t count_dropped(const struct plan *plan)
{
    int64_t messages = 0;
    for (uint32_t i = 0; i < plan->drop_count && verb_has(plan->verb, VERB_DEMOTES); i++) {
        messages = wide_add(messages, plan->drops[i].messages);
    }
    return messages;
}

/* Follows a number of messages. */
static void put_duration(const struct plan *plan, struct strbuf *out)
{
    int64_t count = count_deleted(plan).unrecoverable;
    if (count > 0) {
        strbuf_put(out, ", up to ");
        plan_put_range(count, count, out);
        strbuf_put(out, " of them PERMANENTLY");
    } else if (count < 0) {
        strbuf_put(out, ", possibly all of them PERMANENTLY");
    } else {
        const struct deleted deleted = count_deleted(plan);
        strbuf_printf(out,
                      deleted.gated == 0 ? ", which can be recovered if %s returns%s"
                      : plan->loss.may_grow_per_s > 0
                          ? ", recoverable if %s has watchers, or restarts through its gates%s"
                          : ", recoverable if %s returns through its gates%s",
                      plan->from,
                      deleted.count > deleted.gated ? ", except perhaps the newest" : "");
    }
}

static void put_failover_loss(const struct plan *plan, struct strbuf *out)
{
    const struct total_loss_view *loss = &plan->loss;
    bool is_unknown = loss->unknown > 0 || loss->is_unbounded;
    if (is_unknown && loss->low == 0) {
        strbuf_put(out, "an UNKNOWN number of messages");
    } else {
        plan_put_range(loss->low, is_unknown ? -1 : loss->high, out);
        strbuf_put(out, loss->low == 1 && loss->high <= 1 ? " message" : " messages");
        strbuf_put(out, loss->is_own_estimate ? OWN_ESTIMATE : "");
        strbuf_put(out, loss->may_grow_per_s > 0 ? " so far" : "");
    }
    put_duration(plan, out);
    if (loss->unknown > 0 && loss->low > 0) {
        strbuf_put(out, "; the loss of ");
        phase_put_count(loss->unknown, "stream", out);
        strbuf_put(out, " is UNKNOWN");
    }
    if (loss->bare > 0) {
        strbuf_put(out, "; that includes ");
        phase_put_count(loss->bare, "stream", out);
        strbuf_put(out, " without a mirror");
    }
}

/* What a reconcile will not bring back. False, with nothing appended, if there is no such thing. */
static bool put_unrecovered(const struct plan *plan, struct strbuf *out)
{
    const struct plan_recovery lost = plan_total_recovery(plan, false);
    const struct plan_recovery waiting = plan_total_recovery(plan, true);
    if (plan_recovery_is_short(&lost)) {
        strbuf_put(out, "what no tail mirror or file has: ");
        plan_recovery_put(&lost, out);
    } else if (lost.is_uncounted) {
        strbuf_put(out, "what the tail mirrors lack, which was not counted");
    }
    bool has_loss = plan_recovery_is_short(&lost) || lost.is_uncounted;
    if (waiting.awaits_import) {
        strbuf_put(out, has_loss ? "; " : "what is not imported: ");
        plan_recovery_put(&waiting, out);
    }
    return has_loss || waiting.awaits_import;
}

static void add_loss(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    const struct total_loss_view *loss = &plan->loss;
    const struct deleted deleted = count_deleted(plan);
    struct strbuf *out = &summary->text;
    bool has_loss = verb_has(plan->verb, VERB_LOSES_MESSAGES) &&
                    (loss->low > 0 || loss->high > 0 || loss->unknown > 0 || loss->is_unbounded ||
                     loss->bare > 0);
    if (plan->retirement.loss != NULL) {
        has_loss = true;
        strbuf_put(out, plan->retirement.loss);
    } else if (plan->repair.erased > 0) {
        has_loss = true;
        strbuf_put(out, "the last copies of ");
        phase_put_count(plan->repair.erased, "removed message", out);
        strbuf_put(out, ", PERMANENTLY");
    } else if (deleted.count > 0 && deleted.reconciled == deleted.count) {
        has_loss = false;
        strbuf_put(out, "no messages: each origin is reconciled before it is deleted");
    } else if (has_loss && !verb_has(plan->verb, VERB_RECLAIMS)) {
        put_failover_loss(plan, out);
    } else if (deleted.count > 0) {
        has_loss = deleted.unrecoverable != 0;
        strbuf_put(out, "the unreplicated messages");
        put_duration(plan, out);
    } else if (put_unrecovered(plan, out)) {
        has_loss = true;
    } else if (count_dropped(plan) > 0) {
        has_loss = true;
        phase_put_count(count_dropped(plan), "message", out);
        strbuf_put(out, " of streams that their owners have deleted");
    } else {
        strbuf_put(out, "no messages");
    }
    if (summary->phases->objects[PHASE_FENCE] > 0 && !verb_has(plan->verb, VERB_LOSES_MESSAGES)) {
        strbuf_put(out, verb_has(plan->verb, VERB_MOVES_LIVE)
                            ? "; each stream rejects writes while it moves"
                            : "; fenced streams accept no writes");
    }
    if (plan->floors == FLOORS_SKIP) {
        has_loss = true;
        strbuf_put(out, "; consumers with an unknown ack floor skip all earlier messages");
    }
    end_row(summary, SUMMARY_FACT, has_loss ? SEV_WARN : SEV_INFO, "You lose");
}

/* A region that has lost only its network looks like a dead one, and cannot be reached. */
static void add_if_alive(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    struct strbuf *out = &summary->text;
    const char *label = "If alive";
    char text[DURATION_TEXT_BYTES];
    if (plan->loss.may_grow_per_s > 0) {
        strbuf_printf(out, "%s may only be cut off, so the loss rises by up to ", plan->from);
        phase_put_count(plan->loss.may_grow_per_s, "message", out);
        strbuf_put(out, " a second");
        end_row(summary, SUMMARY_IF_ALIVE, SEV_WARN, label);
        label = "";
    }
    if (plan->self_fence_ns > 0) {
        (void)duration_print_exact(text, plan->self_fence_ns);
        strbuf_printf(out,
                      "self-fencing is on: the servers of %s stop %s after they are cut off, "
                      "provided that their watchers run",
                      plan->from, text);
    } else {
        strbuf_printf(out,
                      "no self-fencing: a cut-off %s goes on, and a lock can have two holders "
                      "until the network heals",
                      plan->from);
    }
    end_row(summary, SUMMARY_IF_ALIVE, SEV_INFO, label);
    if (count_deleted(plan).gated > 0) {
        strbuf_put(out, "a server without a watcher that returns without a restart passes no gate, "
                        "and erases what no tail mirror has");
        end_row(summary, SUMMARY_IF_ALIVE, SEV_INFO, "");
    }
}

/* A server that wakes keeps its process, so only a watcher comes before it. */
static void add_frozen(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    if (plan->is_virtual || plan->from == NULL || !verb_has(plan->verb, VERB_LOSES_MESSAGES) ||
        plan_promotes_only_orphans(plan)) {
        return;
    }
    if (!verb_has(plan->verb, VERB_RECLAIMS)) {
        add_if_alive(summary);
    }
    if (plan->strategy->fence == FENCE_ON_RETURN) {
        strbuf_put(
            &summary->text,
            "nothing is fenced or deleted; the unreplicated messages stay in the old origins");
        end_row(summary, SUMMARY_FACT, SEV_INFO, "Origins");
        strbuf_printf(&summary->text,
                      "keep clients away from %s when it returns, until the watchdog has fenced it",
                      plan->from);
        end_row(summary, SUMMARY_AFTERWARDS, SEV_INFO, "You must");
    } else if (!verb_has(plan->verb, VERB_RECLAIMS)) {
        strbuf_printf(&summary->text,
                      "stop frozen or cut-off servers of %s, unless watchers run there",
                      plan->from);
        end_row(summary, SUMMARY_AFTERWARDS, SEV_INFO, "You must");
    }
}

/* ---- Names ---- */

bool plan_offers_names(enum plan_verb verb)
{
    return verb_has(verb, VERB_TAKES_KEEP_NAMES) && !verb_has(verb, VERB_AFTER_FAILOVER);
}

static void add_names(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    struct strbuf *out = &summary->text;
    uint32_t down = 0, renamed = 0;
    const char *first_down = NULL;
    bool has_second_gap = false;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->naming.stays_down != NULL && down++ == 0) {
            first_down = stream->origin;
        }
        has_second_gap =
            has_second_gap || (plan_reclaims(stream) && stream->recipe == RECIPE_RESTORE);
        renamed += stream->lack == NULL && !plan_ends_with_name(plan, stream);
    }
    bool is_off = plan->strategy == &strategy_names_not_kept || (!plan->keeps_names && renamed > 0);
    if (is_off) {
        strbuf_put(out, "off, so mirror names are used");
    } else if (renamed > 0) {
        phase_put_count(renamed, "stream", out);
        strbuf_put(out, renamed == 1 ? " cannot keep its name" : " cannot keep their names");
    } else {
        strbuf_put(out, "applications work unchanged");
    }
    bool is_ok = down == 0 && (is_off || renamed == 0);
    end_row(summary, SUMMARY_NAMES, is_ok ? SEV_INFO : SEV_WARN, "Names");
    if (count_deleted(plan).count > 0 && !plan_promotes_only_orphans(plan)) {
        strbuf_printf(out, "the origins in %s are DELETED", plan->from);
        end_row(summary, SUMMARY_IN_PHRASE, SEV_INFO, "");
    }
    if (first_down != NULL) {
        strbuf_printf(out, "those that name %s", first_down);
        if (down > 1) {
            strbuf_put(out, " or ");
            phase_put_count(down - 1, "other stream", out);
        }
        strbuf_put(out, " STAY DOWN");
        end_row(summary, SUMMARY_FACT, SEV_WARN, "Clients");
    }
    if (has_second_gap) {
        strbuf_put(
            out,
            "Before nats-server 2.12, each stream rejects writes a second time, for as long as "
            "its snapshot and restore take.");
        end_row(summary, SUMMARY_FACT, SEV_WARN, "");
    }
}

/* ---- Kubernetes ---- */

static void add_backup(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    const struct kube_plan *kube = plan->kube;
    struct strbuf *out = &summary->text;
    char age[DURATION_TEXT_BYTES];
    duration_print_lag(age, kube->backup_age_ns);
    strbuf_printf(out, "%s, %s old", kube->backup, kube->backup_age_ns >= 0 ? age : "unknown how");
    strbuf_put(out, kube->was_restored ? "; its Restore exists already and is NOT repeated"
                                       : "; objects that exist are not changed");
    if (kube_plan_count(plan, DO_KUBE_READ_ONLY) > 0) {
        strbuf_printf(out, "; its storage location stays read-only in %s", kube->target.region);
    }
    end_row(summary, SUMMARY_FACT, kube->was_restored ? SEV_WARN : SEV_INFO, "Backup");
}

static void add_kube(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    const struct kube_plan *kube = plan->kube;
    struct strbuf *out = &summary->text;
    bool moves_streams = !verb_has(plan->verb, VERB_ONLY_KUBERNETES);
    if (summary->phases->steps[PHASE_BACKUP] > 0) {
        add_backup(summary);
    }
    if (kube_put_left_paused(plan->steps, plan->step_count, out)) {
        strbuf_put(out, moves_streams ? ", because it would undo the move" : "");
        end_row(summary, SUMMARY_FACT, moves_streams ? SEV_WARN : SEV_INFO, "Paused");
    }
    if (kube->paused != NULL) {
        strbuf_printf(out, "%s: frozen earlier, and until `farshore run unfreeze --to %s`",
                      kube->paused, kube->target.region);
        end_row(summary, SUMMARY_FACT, SEV_WARN, "Paused");
    }
}

/* ---- the team's own steps ---- */

static void add_custom(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    const char *label = "Custom";
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const struct plan_step *step = &plan->steps[i];
        if (!step_kind_has(step->kind, STEP_CUSTOM)) {
            continue;
        }
        strbuf_printf(&summary->text, "%s, %s: %s", custom_step_name(step),
                      custom_step_is_in(step, CUSTOM_BEFORE_FENCE) ? "before the fence"
                      : custom_step_is_in(step, CUSTOM_AFTER_DNS)  ? "after DNS"
                                                                   : "before DNS",
                      step->title);
        if (step->kind != DO_APPROVAL) {
            strbuf_printf(&summary->text, "; %s%s", step->undo != NULL ? "undo: " : "",
                          step->undo != NULL ? step->undo : "cannot be undone");
        }
        end_row(summary, SUMMARY_FACT, SEV_INFO, label);
        label = "";
    }
}

/* ---- guards ---- */

bool plan_lists_finding(const struct guard_finding *finding)
{
    return finding->check != GUARD_NOT_APPLICABLE && !finding->is_uncheckable &&
           strcmp(finding->id, "G11") != 0;
}

enum severity plan_finding_severity(const struct guard_finding *finding)
{
    return finding->check != GUARD_CHECKED                      ? SEV_UNKNOWN
           : finding->accepted != NULL                          ? SEV_WARN
           : finding->is_note                                   ? SEV_INFO
           : finding->state == GUARD_GO                         ? SEV_OK
           : finding->state == GUARD_WARN || finding->is_waived ? SEV_WARN
                                                                : SEV_CRIT;
}

/* A large group of findings has one row, so that every kind of reason is in view. */
static void add_group(struct summary *summary, const struct guard_report *report, uint32_t first)
{
    uint32_t size = guard_group_size(report, first);
    uint32_t shown = size > GUARD_GROUP_SHOWN ? 1 : size;
    for (uint32_t i = 0, at = first; i < shown; i++, at = guard_group_next(report, at)) {
        const struct guard_finding *finding = &report->rows[at];
        bool is_accepted = finding->state == GUARD_STOP && finding->is_waived;
        const struct summary_row row = {.kind = SUMMARY_FINDING,
                                        .severity = plan_finding_severity(finding),
                                        .label =
                                            is_accepted ? "WAIVED" : guard_result_name(finding),
                                        .text = finding->text,
                                        .finding = finding,
                                        .more = size - shown};
        summary->add(summary->context, &row);
    }
}

/* Guards, not findings: those of one guard are adjacent. */
static uint32_t count_passed(const struct guard_report *report)
{
    uint32_t count = 0;
    for (uint32_t at = 0; at < report->count;) {
        const char *id = report->rows[at].id;
        size_t length = strcspn(id, ":");
        bool has_passed = false, needs_attention = false;
        for (; at < report->count && strcspn(report->rows[at].id, ":") == length &&
               strncmp(report->rows[at].id, id, length) == 0;
             at++) {
            if (plan_lists_finding(&report->rows[at]) || report->rows[at].is_uncheckable) {
                bool is_go = plan_finding_severity(&report->rows[at]) == SEV_OK;
                has_passed = has_passed || is_go;
                needs_attention = needs_attention || !is_go;
            }
        }
        count += has_passed && !needs_attention ? 1 : 0;
    }
    return count;
}

static void add_guards(struct summary *summary, const struct guard_report *report)
{
    for (int severity = SEV_CRIT; severity >= SEV_INFO; severity--) {
        for (uint32_t i = 0; i < report->count; i++) {
            if (plan_lists_finding(&report->rows[i]) &&
                (int)plan_finding_severity(&report->rows[i]) == severity) {
                add_group(summary, report, i);
            }
        }
    }
    phase_put_count(count_passed(report), "check", &summary->text);
    end_row(summary, SUMMARY_PASSED, SEV_OK, "PASSED");
}

/* ---- the whole ---- */

static void add_phases(struct summary *summary)
{
    struct strbuf *out = &summary->text;
    for (uint32_t i = 0; i < summary->phases->count; i++) {
        put_separator(" > ", out);
        phase_put_label(summary->phases, summary->phases->order[i], out);
    }
    strbuf_put(out, out->length == 0 ? "none" : "");
    end_row(summary, SUMMARY_STEPS, SEV_INFO, "Steps");
}

static void add_estimate(struct summary *summary)
{
    if (summary->phases->count > 0) {
        plan_estimate_put(&summary->estimate, &summary->text);
        end_row(summary, SUMMARY_ESTIMATE, SEV_INFO, "Estimate");
    }
}

static void add_unpaired(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    struct strbuf *out = &summary->text;
    int64_t count = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan->streams[i].is_unpaired && count++ < UNPAIRED_NAMES_MOST) {
            put_separator(", ", out);
            strbuf_put(out, plan->streams[i].name);
        }
    }
    if (count > UNPAIRED_NAMES_MOST) {
        strbuf_printf(out, " and %d more", (int)(count - UNPAIRED_NAMES_MOST));
    }
    if (count > 0) {
        strbuf_printf(out, ", which %s %s", count == 1 ? "has" : "have",
                      verb_has(plan->verb, VERB_RETURNS_HOME) ? "not been failed over"
                                                              : "no mirror yet");
        end_row(summary, SUMMARY_FACT, SEV_INFO, "Includes");
    }
}

static void add_continued(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    int64_t count = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        count += plan_continues(&plan->streams[i]) && !plan->streams[i].is_unpaired ? 1 : 0;
    }
    if (count > 0) {
        strbuf_put(&summary->text, "an earlier run left ");
        phase_put_count(count, "stream", &summary->text);
        strbuf_put(
            &summary->text,
            " unfinished; this plan has only what remains, and what that run did cannot be undone");
        end_row(summary, SUMMARY_FACT, SEV_WARN, "Earlier");
    }
}

void plan_summarize(const struct plan *plan, const struct guard_report *report, summary_row_fn *add,
                    void *context)
{
    struct summary summary = {.plan = plan, .add = add, .context = context};
    strbuf_init(&summary.text, alloc_heap());
    plan_estimate(plan, &summary.estimate);
    summary.phases = &summary.estimate.phases;
    add_effects(&summary);
    add_unpaired(&summary);
    add_continued(&summary);
    if (!verb_has(plan->verb, VERB_ONLY_KUBERNETES)) {
        add_loss(&summary);
    }
    if (!plan->is_virtual && verb_has(plan->verb, VERB_PROMOTES)) {
        add_names(&summary);
    }
    if (summary.estimate.has_noticed_copy) {
        strbuf_put(&summary.text, "keep the run's process alive, or clients pause until a resume");
        end_row(&summary, SUMMARY_FACT, SEV_INFO, "You must");
    }
    add_frozen(&summary);
    if (plan->kube != NULL) {
        add_kube(&summary);
    }
    add_custom(&summary);
    const char *own = plan->verb == VERB_FAILOVER && !plan->is_virtual
                          ? plan->strategy->words->failover_undo
                          : NULL;
    strbuf_put(&summary.text,
               own != NULL ? own : verb_of(plan->is_virtual ? VERB_FLIP : plan->verb)->undo);
    end_row(&summary, SUMMARY_FACT, SEV_INFO, "Undo");
    add_guards(&summary, report);
    add_estimate(&summary);
    add_phases(&summary);
    strbuf_destroy(&summary.text);
}
