/*
 * summary_effects.c - the row "This will" of a plan's summary, and which streams the plan covers.
 *
 * Rules: it names the result for applications. The phases that only serve another one are details.
 * See:   tests/unit/report/plan/test_plan_summary.c
 */
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "summary_impl.h"

#define CHOSEN_NAMES_BYTES 40 /* longer lists of chosen streams are only counted */

static bool is_moved(const struct plan_stream *stream)
{
    return stream->lack == NULL && !stream->naming.is_left && !stream->is_uncounted;
}

static uint32_t count_moved(const struct plan *plan)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        count += is_moved(&plan->streams[i]) ? 1 : 0;
    }
    return count;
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

static uint32_t count_records(const struct plan *plan)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        count += plan->leads[i].lack == NULL && !plan->leads[i].is_there ? 1 : 0;
    }
    return count;
}

static void put_restored_records(const struct plan *plan, struct strbuf *out)
{
    uint32_t restored = 0, unrestored = 0;
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        restored += lead->restore_run != NULL ? 1 : 0;
        unrestored += lead->restore_run == NULL && lead->has_restore_warning ? 1 : 0;
    }
    if (restored > 0) {
        strbuf_printf(out, " (%u with earlier DNS settings restored)", restored);
    }
    if (unrestored > 0) {
        strbuf_printf(out, " (%u WITHOUT earlier DNS settings)", unrestored);
    }
}

/* The streams whose writes go to the other region. A demote moves only mirrors. */
static uint32_t count_moving(const struct summary *summary)
{
    const struct plan *plan = summary->plan;
    const uint32_t *objects = summary->phases->objects;
    uint32_t count =
        objects[PHASE_PROMOTE] + (verb_has(plan->verb, VERB_MOVES_LIVE) ? objects[PHASE_MOVE] : 0);
    uint32_t most = count_moved(plan); /* a stream may have steps of both phases */
    return most > 0 && count > most ? most : count;
}

static void put_counted(const char *before, uint32_t count, const char *noun, struct strbuf *out)
{
    strbuf_put(out, before);
    if (count > 0) {
        phase_put_count(count, noun, out);
    } else { /* an earlier run has done the steps that are counted */
        STRBUF_PUT(out, noun, "s");
    }
}

/* Append "14 of 40 streams" if the phrase counts more streams than `count`. */
static void put_share_of(const struct plan *plan, const char *before, uint32_t count,
                         const char *noun, struct strbuf *out)
{
    uint32_t all = plan_count_phrase_streams(plan);
    if (count > 0 && count < all) {
        strbuf_put(out, before);
        plan_put_range(count, count, out);
        put_counted(" of ", all, noun, out);
    } else {
        put_counted(before, count, noun, out);
    }
}

static void put_share(const struct plan *plan, const char *before, uint32_t count,
                      struct strbuf *out)
{
    put_share_of(plan, before, count, "stream", out);
}

/* Append "move 5 streams, 4 consumers and 3 DNS records to rg2". */
static void put_move(const struct summary *summary, struct strbuf *out)
{
    const struct plan *plan = summary->plan;
    uint32_t accounts = count_accounts(plan);
    uint32_t consumers = summary->phases->objects[PHASE_CONSUMERS];
    uint32_t records = summary->phases->steps[PHASE_DNS] > 0 ? count_records(plan) : 0;
    put_share(plan, "move ", count_moving(summary), out);
    if (accounts > 1) {
        strbuf_printf(out, " of %u accounts", accounts);
    }
    if (consumers > 0) {
        strbuf_put(out, records > 0 ? ", " : " and ");
        phase_put_count(consumers, "consumer", out);
    }
    if (records > 0) {
        strbuf_put(out, " and ");
        phase_put_count(records, "DNS record", out);
    }
    strbuf_printf(out, " to %s", verb_has(plan->verb, VERB_RETURNS_HOME) ? plan->from : plan->to);
    put_restored_records(plan, out);
}

/* True if put_move() covers the phase. */
static bool is_part_of_move(enum phase phase)
{
    return phase == PHASE_PROMOTE || phase == PHASE_MOVE || phase == PHASE_CONSUMERS ||
           phase == PHASE_DNS || phase == PHASE_FENCE || phase == PHASE_NAMES ||
           phase == PHASE_NUDGE || phase == PHASE_MIRRORS || phase == PHASE_WATCHDOG;
}

/* True if the phase only serves another one. */
static bool is_auxiliary(const struct phases *phases, enum phase phase)
{
    static const bool is_always[PHASES] = {
        [PHASE_COMPARE] = true,     [PHASE_SNAPSHOT] = true,     [PHASE_VERIFY] = true,
        [PHASE_OWN_STREAMS] = true, [PHASE_SETUP] = true,        [PHASE_REPLICAS] = true,
        [PHASE_LISTEN] = true,      [PHASE_WAKE_CLIENTS] = true, [PHASE_BRIDGE] = true};
    static const struct {
        enum phase phase, serves;
    } pairs[] = {
        {PHASE_IMPORT, PHASE_COPY}, {PHASE_READY, PHASE_SCALE}, {PHASE_UNFREEZE, PHASE_FREEZE}};
    for (size_t i = 0; i < ARRAY_COUNT(pairs); i++) {
        if (pairs[i].phase == phase) {
            return phases->steps[pairs[i].serves] > 0;
        }
    }
    return phase == PHASE_FENCE ? phases->objects[phase] == 0 : is_always[phase];
}

/* A stream may have a step for each source of its messages. */
static uint32_t count_reconciled(const struct summary *summary)
{
    const uint32_t *objects = summary->phases->objects;
    uint32_t count =
        objects[PHASE_COPY] > objects[PHASE_IMPORT] ? objects[PHASE_COPY] : objects[PHASE_IMPORT];
    return count > summary->plan->stream_count ? summary->plan->stream_count : count;
}

/* The one mirror that a nudge reconnects; NULL if there are several. The others have a note. */
static const struct plan_stream *find_only_nudged(const struct summary *summary)
{
    const struct plan *plan = summary->plan;
    bool is_one = plan->verb == VERB_NUDGE && summary->phases->objects[PHASE_NUDGE] == 1;
    for (uint32_t i = 0; is_one && i < plan->stream_count; i++) {
        if (plan->streams[i].note == NULL && plan->streams[i].lack == NULL) {
            return &plan->streams[i];
        }
    }
    return NULL;
}

static void put_effect(const struct summary *summary, enum phase phase, struct strbuf *out)
{
    const struct plan *plan = summary->plan;
    uint32_t count = summary->phases->objects[phase];
    if (phase == PHASE_DNS) {
        put_counted("point ", count_records(plan), "DNS record", out);
        strbuf_printf(out, " to %s", plan_dns_points_to(plan));
        put_restored_records(plan, out);
    } else if (phase == PHASE_FENCE || phase == PHASE_UNFENCE) {
        put_share(plan, phase == PHASE_FENCE ? "block writes to " : "allow writes to ", count, out);
        strbuf_printf(out, " in %s", plan->from);
    } else if (phase == PHASE_COPY || phase == PHASE_IMPORT) {
        put_share(plan, "recover any stranded messages in ", count_reconciled(summary), out);
    } else if (phase == PHASE_RELIEVE) {
        strbuf_printf(out, "move the leaders of streams, consumers and the meta group off %s",
                      plan->relief.server);
    } else if (phase == PHASE_NAMES) {
        put_share(plan, "restore the original name of ", count, out);
    } else if (phase == PHASE_REPAIR) {
        put_share_of(plan, "repair ", count, "mirror", out);
    } else if (phase == PHASE_MOVE && !verb_has(plan->verb, VERB_MOVES_LIVE)) {
        put_counted("move ", count, "mirror", out);
        strbuf_printf(out, " to %s", plan->from);
    } else {
        phase_put_label(summary->phases, phase, out);
    }
    const struct plan_stream *nudged = phase == PHASE_NUDGE ? find_only_nudged(summary) : NULL;
    if (nudged != NULL) {
        STRBUF_PUT(out, ", ", nudged->mirror);
    } else if (phase == PHASE_LEADER) {
        strbuf_printf(out, " to %s", plan->to);
    } else if (phase == PHASE_MIRRORS && verb_has(plan->verb, VERB_RETIRES)) {
        strbuf_printf(out, " in %s", plan->to);
    } else if (phase == PHASE_MIRRORS) {
        bool removes_origins = summary->phases->steps[phase] > count;
        strbuf_put(out, removes_origins ? " in place of the old streams" : " again");
    }
}

static bool is_custom(enum phase phase)
{
    return phase >= PHASE_CUSTOM_FIRST && phase <= PHASE_CUSTOM_THIRD;
}

static void put_custom_steps(const struct plan *plan, struct strbuf *out)
{
    uint32_t count = 0, irreversible = 0;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const struct plan_step *step = &plan->steps[i];
        if (step_kind_has(step->kind, STEP_CUSTOM) && step->kind != DO_APPROVAL) {
            count++;
            irreversible += step->undo == NULL ? 1 : 0;
        }
    }
    if (count > 0) {
        summary_separate(", ", out);
        put_counted("run ", count, "custom step", out);
    }
    if (irreversible > 0) {
        strbuf_printf(out, " (%u cannot be undone)", irreversible);
    }
}

static void put_unchanged_dns(const struct plan *plan, struct strbuf *out)
{
    strbuf_printf(out,
                  plan_dns_is_there(plan) ? "; DNS already points to %s"
                                          : "; DNS is not changed: point clients to %s yourself",
                  plan_dns_points_to(plan));
}

static bool has_chosen_streams(const struct plan *plan)
{
    return plan->asked != NULL && plan->stream_count > 0;
}

/* A plan of chosen streams has no steps for DNS or Kubernetes, and no custom ones. */
static void add_chosen(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    struct strbuf *out = &summary->text;
    for (uint32_t i = 0; i < plan->stream_count && out->length <= CHOSEN_NAMES_BYTES; i++) {
        summary_separate(", ", out);
        strbuf_put(out, plan->streams[i].name);
    }
    if (out->length > CHOSEN_NAMES_BYTES && plan->stream_count > 1) {
        strbuf_reset(out);
        put_counted("the ", plan->stream_count, "chosen stream", out);
    }
    strbuf_put(out, "; other streams, DNS and workloads stay");
    summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "Only");
}

/* After a reconcile, a failback only checks the tail mirrors again. */
static bool finds_nothing_stranded(const struct summary *summary, enum phase phase)
{
    const struct plan *plan = summary->plan;
    bool is_empty =
        phase == PHASE_COPY && summary->phases->steps[PHASE_IMPORT] == 0 && plan->tail_count > 0;
    for (size_t i = 0; is_empty && i < plan->tail_count; i++) {
        is_empty = plan->tails[i].why[0] == '\0' && plan->tails[i].messages == 0;
    }
    return is_empty;
}

void summary_add_effects(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    const struct phases *phases = summary->phases;
    struct strbuf *out = &summary->text;
    bool moves = count_moving(summary) > 0;
    if (moves) {
        put_move(summary, out);
    }
    for (uint32_t i = 0; i < phases->count; i++) {
        enum phase phase = phases->order[i];
        if (!is_auxiliary(phases, phase) && !is_custom(phase) &&
            !(moves && (is_part_of_move(phase) || finds_nothing_stranded(summary, phase)))) {
            summary_separate(", ", out);
            put_effect(summary, phase, out);
        }
    }
    put_custom_steps(plan, out);
    strbuf_put(out, out->length == 0 ? "change no stream" : "");
    if (verb_has(plan->verb, VERB_ONLY_KUBERNETES)) {
        strbuf_printf(out, " in %s", plan->to);
    }
    if (verb_has(plan->verb, VERB_CHANGES_DNS) && phases->steps[PHASE_DNS] == 0 &&
        !has_chosen_streams(plan)) {
        put_unchanged_dns(plan, out);
    }
    summary_end_row(summary, SUMMARY_FACT, SEV_INFO, SUMMARY_EFFECTS_LABEL);
    if (has_chosen_streams(plan)) {
        add_chosen(summary);
    } else if (plan->relief.stays != NULL) {
        strbuf_put(out, plan->relief.stays);
        summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "Except");
    } else if (plan->is_without_workloads && plan->kube != NULL) {
        strbuf_put(out, "the streams; the workloads stay until you scale them");
        summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "Only");
    }
}
