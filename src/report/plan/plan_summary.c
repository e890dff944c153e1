/*
 * plan_summary.c - the order of a plan's summary, and its rows about names, Kubernetes and time.
 *
 * Why:   the reader may just have been paged, and has about 20 seconds for what moves, what is lost,
 *        what cannot be undone, and how long it takes.
 * See:   tests/unit/report/plan/test_plan_summary.c; docs/guide/plan-and-run.md "Plans"
 */
#include "farshore/report/plan_summary.h"
#include "farshore/report/plan_out.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/plan/plan_kube_facts.h"
#include "farshore/core/util/wide.h"
#include "plan_estimate.h"
#include "summary_impl.h"

#define LISTED_NAMES_MOST 3

void summary_end_row(struct summary *summary, enum summary_kind kind, enum severity severity,
                     const char *label)
{
    const struct summary_row row = {
        .kind = kind, .severity = severity, .label = label, .text = summary->text.text};
    summary->add(summary->context, &row);
    strbuf_reset(&summary->text);
}

void summary_separate(const char *separator, struct strbuf *out)
{
    strbuf_put(out, out->length > 0 ? separator : "");
}

void summary_put_stream(const struct plan *plan, const char *account, const char *name,
                        struct strbuf *out)
{
    bool is_ambiguous = false;
    for (uint32_t i = 0; i < plan->stream_count && !is_ambiguous; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        is_ambiguous = text_equal(stream->origin, name) && !text_equal(stream->account, account);
    }
    for (uint32_t i = 0; i < plan->fate_count && !is_ambiguous; i++) {
        const struct stream_fate *fate = &plan->fates[i];
        is_ambiguous = text_equal(fate->stream, name) && !text_equal(fate->account, account);
    }
    if (is_ambiguous && account != NULL) {
        STRBUF_PUT(out, account, "/");
    }
    strbuf_put(out, name);
}

uint32_t plan_count_phrase_streams(const struct plan *plan)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        count += plan->streams[i].is_uncounted ? 0 : 1;
    }
    return count;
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

/* ---- Names ---- */

bool plan_offers_names(enum plan_verb verb)
{
    return verb_has(verb, VERB_TAKES_KEEP_NAMES) && !verb_has(verb, VERB_AFTER_FAILOVER);
}

bool plan_has_names_choice(const struct plan *plan)
{
    return plan_offers_names(plan->verb) && !plan->is_virtual && plan_has_other_names(plan);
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
        strbuf_put(out, "not kept: streams get their mirrors' names");
    } else if (renamed > 0) {
        phase_put_count(renamed, "stream", out);
        strbuf_put(out, renamed == 1 ? " cannot keep its name" : " cannot keep their names");
    } else {
        strbuf_put(out, "kept");
    }
    bool is_ok = down == 0 && (is_off || renamed == 0);
    summary_end_row(summary, SUMMARY_NAMES, is_ok ? SEV_INFO : SEV_WARN, "Names");
    if (first_down != NULL) {
        strbuf_printf(out, "those that name %s", first_down);
        if (down > 1) {
            strbuf_put(out, " or ");
            phase_put_count(down - 1, "other stream", out);
        }
        strbuf_put(out, " STAY DOWN");
        summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "Clients");
    }
    if (has_second_gap) {
        strbuf_put(out, "counters, and all streams before nats-server 2.12, reject writes twice");
        summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "Writes");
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
    summary_end_row(summary, SUMMARY_FACT, kube->was_restored ? SEV_WARN : SEV_INFO, "Backup");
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
    bool leaves_paused = kube_put_left_paused(plan->steps, plan->step_count, out);
    if (leaves_paused) {
        strbuf_put(out, moves_streams ? ", because it would undo the move" : "");
        summary_end_row(summary, SUMMARY_DETAIL, SEV_INFO, "Paused");
    }
    if (kube->paused != NULL) {
        strbuf_printf(out, "%s: frozen earlier in %s", kube->paused, kube->target.region);
        summary_end_row(summary, SUMMARY_DETAIL, SEV_INFO, "Paused");
    }
    if (leaves_paused || kube->paused != NULL) {
        strbuf_put(out, "automation in Kubernetes, until you unfreeze it");
        summary_end_row(summary, SUMMARY_FACT,
                        moves_streams || kube->paused != NULL ? SEV_WARN : SEV_INFO, "Paused");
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
        summary_end_row(summary, SUMMARY_DETAIL, SEV_INFO, label);
        label = "";
    }
}

/* ---- the whole ---- */

static void add_time(struct summary *summary)
{
    const struct estimate *estimate = &summary->estimate;
    struct strbuf *out = &summary->text;
    if (summary->phases->count == 0) {
        return;
    }
    plan_estimate_put_brief(estimate, out);
    summary_end_row(summary, SUMMARY_FACT, SEV_INFO, SUMMARY_TIME_LABEL);
    if (estimate->link_bytes[0] > 0 || estimate->link_bytes[1] > 0) {
        plan_estimate_put_link(summary->plan, estimate, out);
        summary_end_row(summary, estimate_needs_link(estimate) ? SUMMARY_FACT : SUMMARY_DETAIL,
                        SEV_INFO, "Sends");
    }
    plan_estimate_put(estimate, out);
    strbuf_printf(out, "; %s", plan_estimate_basis(estimate));
    summary_end_row(summary, SUMMARY_DETAIL, SEV_INFO, "Estimate");
    plan_estimate_put_phases(estimate, out);
    summary_end_row(summary, SUMMARY_DETAIL, SEV_INFO, "Steps");
}

static void add_copy_total(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    struct strbuf *out = &summary->text;
    const struct plan_tail *unknown = NULL;
    int64_t missing = 0;
    bool is_unfetched = false;
    for (size_t i = 0; i < plan->tail_count; i++) {
        const struct plan_tail *tail = &plan->tails[i];
        bool is_known = tail->why[0] == '\0';
        missing = wide_add(missing, is_known ? (int64_t)tail->missing : 0);
        is_unfetched = is_unfetched || tail->is_unfetched;
        unknown = is_known || unknown != NULL ? unknown : tail;
    }
    strbuf_put(out, unknown != NULL ? "at least " : is_unfetched ? "up to " : "");
    phase_put_count(missing, "message", out);
    if (unknown != NULL) {
        STRBUF_PUT(out, "; unknown for ", unknown->name, ": ", unknown->why);
    }
    summary_end_row(summary, SUMMARY_FACT, unknown != NULL ? SEV_UNKNOWN : SEV_INFO, "To copy");
    plan_put_conflicts(plan, out);
    if (out->length > 0) {
        summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "Conflicts");
    }
    plan_put_lost_conditions(plan, out);
    if (out->length > 0) {
        summary_end_row(summary, SUMMARY_FACT, SEV_INFO, "Unchecked");
    }
}

typedef bool stream_test_fn(const struct plan_stream *stream);

/* Append "A, B, C and 2 more" to an empty text. Returns the number of streams. */
static uint32_t put_names(const struct plan *plan, stream_test_fn *is_listed, struct strbuf *out)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (is_listed(&plan->streams[i]) && count++ < LISTED_NAMES_MOST) {
            summary_separate(", ", out);
            strbuf_put(out, plan->streams[i].name);
        }
    }
    if (count > LISTED_NAMES_MOST) {
        strbuf_printf(out, " and %u more", count - LISTED_NAMES_MOST);
    }
    return count;
}

static bool is_included(const struct plan_stream *stream)
{
    return stream->is_unpaired && !stream->is_uncounted;
}

static bool is_additional(const struct plan_stream *stream)
{
    return stream->is_unpaired && stream->is_uncounted;
}

static bool is_left_bucket(const struct plan_stream *stream)
{
    return stream->naming.is_left;
}

static void add_unpaired(struct summary *summary, stream_test_fn *is_listed, const char *label)
{
    const struct plan *plan = summary->plan;
    uint32_t count = put_names(plan, is_listed, &summary->text);
    if (count > 0) {
        strbuf_printf(&summary->text, ", which %s %s", count == 1 ? "has" : "have",
                      verb_has(plan->verb, VERB_RETURNS_HOME) ? "not been failed over"
                                                              : "no mirror yet");
        summary_end_row(summary, SUMMARY_FACT, SEV_INFO, label);
    }
}

/* The streams that are treated differently from those that the phrase counts. */
static void add_exceptions(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    add_unpaired(summary, is_included, "Includes");
    add_unpaired(summary, is_additional,
                 verb_has(plan->verb, VERB_MOVES_LIVE) ? "Also moves" : "Also");
    if (put_names(plan, is_left_bucket, &summary->text) > 0) {
        strbuf_put(&summary->text, ": a bucket moves only with its name");
        summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "Left out");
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
        strbuf_put(&summary->text, "a run left ");
        phase_put_count(count, "stream", &summary->text);
        strbuf_put(&summary->text, " unfinished; this plan does what remains");
        summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "Earlier");
    }
    if (plan->half_moved != NULL) {
        STRBUF_PUT(&summary->text, plan->half_moved,
                   ": left unfinished, so clients may fail until a later plan");
        summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "Half moved");
    }
}

void plan_summarize(const struct plan *plan, const struct guard_report *report, summary_row_fn *add,
                    void *context)
{
    struct summary summary = {.plan = plan, .report = report, .add = add, .context = context};
    strbuf_init(&summary.text, alloc_heap());
    plan_estimate(plan, &summary.estimate);
    summary.phases = &summary.estimate.phases;
    summary_add_stops(&summary);
    summary_add_effects(&summary);
    add_exceptions(&summary);
    if (plan->tail_count > 0) {
        add_copy_total(&summary);
    }
    add_continued(&summary);
    if (!verb_has(plan->verb, VERB_ONLY_KUBERNETES)) {
        summary_add_loss(&summary);
    }
    summary_add_repeats(&summary);
    summary_add_undo(&summary);
    add_time(&summary);
    if (!plan->is_virtual && verb_has(plan->verb, VERB_PROMOTES) &&
        (plan->stream_count > 0 || !plan->has_exceptions)) {
        add_names(&summary);
    }
    summary_add_old_region(&summary);
    if (summary.estimate.has_noticed_copy) {
        strbuf_put(&summary.text, "keep farshore running, or clients pause");
        summary_end_row(&summary, SUMMARY_FACT, SEV_INFO, "You must");
    }
    if (plan->kube != NULL) {
        add_kube(&summary);
    }
    add_custom(&summary);
    summary_add_warnings(&summary);
    summary_add_checks(&summary);
    strbuf_destroy(&summary.text);
}
