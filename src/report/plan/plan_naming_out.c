/*
 * plan_naming_out.c - what a failover means for the applications that name a stream: text and JSON.
 *
 * See: include/farshore/core/plan/plan_naming.h; docs/reference/formats.md "Plan"
 */
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/formats/saved_holes.h"
#include "farshore/core/plan/estimate.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"
#include "farshore/report/plan_out.h"

static void put_count(struct strbuf *out, int64_t count)
{
    char text[NUMBER_TEXT_BYTES];
    number_print_grouped(text, count);
    strbuf_put(out, count < 0 ? "an unknown number" : count > 0 ? "up to " : "none");
    strbuf_put(out, count > 0 ? text : "");
}

/* The messages that a server has acknowledged, and that its files may lack. */
static const char *describe_unsynced(const struct plan_stream *stream)
{
    return json_is_text(json_span_text(stream->record), "config.persist_mode", "async")
               ? ", except any that were not yet written at a crash (persist_mode async)"
               : ", except any that were not yet synced at a power cut";
}

/* What remains of the messages of an origin that is deleted. */
static void put_recovery(const struct plan_stream *stream, struct strbuf *out)
{
    const struct plan_naming *naming = &stream->naming;
    bool is_emptied = naming->emptied != EMPTY_NOT_CHOSEN,
         has_gates = naming->tail == PLAN_TAIL_GATE;
    if (naming->is_reconciled) {
        strbuf_put(out,
                   "keeps its name; its unreplicated messages are copied from the origin first");
        return;
    }
    if (naming->unrecoverable == 0 &&
        ((has_gates && !is_emptied) || naming->tail == PLAN_TAIL_FOLLOWING)) {
        strbuf_put(out, has_gates
                            ? "keeps its name; the gates will set its unreplicated messages aside ("
                            : "keeps its name; its tail mirror has the unreplicated messages (");
        put_count(out, naming->recoverable);
        strbuf_put(out, naming->recoverable == 0 ? " known)" : ")");
        strbuf_put(out, has_gates ? describe_unsynced(stream)
                                  : ", except any from the last moment before the crash");
        return;
    }
    strbuf_put(out, is_emptied ? "starts EMPTY, with its name and consumers; its messages: "
                               : "keeps its name; unreplicated messages: ");
    put_count(out, naming->recoverable);
    strbuf_put(out, " recoverable after the return, ");
    if (naming->unrecoverable == 0 && naming->recoverable != 0) {
        strbuf_put(out, "if they are on disk");
        return;
    }
    put_count(out, naming->unrecoverable);
    strbuf_put(out, " lost permanently");
}

void plan_naming_words(const struct plan_stream *stream, struct strbuf *out)
{
    const struct plan_naming *naming = &stream->naming;

    if (naming->is_reclaimed) {
        put_recovery(stream, out);
        return;
    }
    if (naming->has_name && naming->emptied != EMPTY_NOT_CHOSEN) {
        strbuf_put(
            out, "starts EMPTY, with its name and consumers; its messages stay in the old origin");
        return;
    }
    if (naming->stays_down != NULL) {
        strbuf_printf(out, "STAYS DOWN: %s", naming->stays_down);
    }
    if (naming->differences != NULL) {
        strbuf_printf(out, "%s%s has %s", naming->stays_down != NULL ? "; " : "", stream->successor,
                      naming->differences);
    }
}

static bool is_any_down(const struct plan *plan)
{
    uint32_t at = 0;
    while (at < plan->stream_count && plan->streams[at].naming.stays_down == NULL) {
        at++;
    }
    return at < plan->stream_count;
}

static uint32_t count_at_once(const struct plan *plan)
{
    uint32_t count = plan_count_relocated(plan);
    return count < plan->parallel_moves ? count : plan->parallel_moves;
}

static void print_moves(const struct plan *plan, struct strbuf *out)
{
    if (plan_count_relocated(plan) > 1) {
        strbuf_put(out, "\nMOVES\n  At most ");
        phase_put_count(count_at_once(plan), "stream", out);
        strbuf_put(out, " at a time will be moving, and so need both regions.\n"
                        "  For fewer, add --parallel-moves N.\n");
    }
}

void plan_moves_json(const struct plan *plan, struct json_out *out)
{
    if (plan_count_relocated(plan) > 0) {
        json_open(out, "moves", '{');
        json_int(out, "streams", plan_count_relocated(plan));
        json_int(out, "limit", plan->parallel_moves);
        json_int(out, "at_once", count_at_once(plan));
        json_close(out, '}');
    }
}

static void print_gaps(const struct plan *plan, struct strbuf *out)
{
    const struct plan_stream *largest = NULL;
    char size[NUMBER_TEXT_BYTES], time[DURATION_TEXT_BYTES];
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->lack == NULL && stream->naming.gap.sequences > 0) {
            count++;
            bool is_larger =
                largest == NULL || stream->naming.gap.sequences > largest->naming.gap.sequences;
            largest = is_larger ? stream : largest;
        }
    }
    if (largest == NULL) {
        return;
    }
    number_print_grouped(size, largest->naming.gap.sequences);
    (void)duration_print_lag(time, estimate_gap_ns(plan, largest));
    strbuf_put(out, "\nGAPS\n  So that none names two messages, sequences stay unused in ");
    phase_put_count(count, "stream", out);
    strbuf_printf(out, ".\n  %s: %s%s sequences, which delay its writes by about %s.\n",
                  largest->name, count > 1 ? "the most, " : "", size, time);
}

void plan_naming_text(const struct plan *plan, struct strbuf *out)
{
    uint32_t shown = 0;
    print_moves(plan, out);
    print_gaps(plan, out);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        TEXT_BUF_IN(words, out->alloc);
        plan_naming_words(&plan->streams[i], &words);
        if (words.length > 0) {
            strbuf_printf(out, "%s  %s: %s\n", shown++ == 0 ? "\nAPPLICATIONS\n" : "",
                          plan->streams[i].name, words.text);
        }
    }
    if (!plan->keeps_names && is_any_down(plan)) {
        strbuf_printf(out, "  %s\n", plan->strategy->words->to_keep_names);
    }
}

void plan_naming_json(const struct plan_stream *stream, struct json_out *out)
{
    const struct plan_naming *naming = &stream->naming;
    json_bool(out, "keeps_name", naming->has_name || stream->is_relocated);
    json_text(out, "name_obstacle", naming->obstacle);
    json_bool(out, "left_alone", naming->is_left);
    json_text(out, "stays_down", naming->stays_down);
    json_text(out, "differences", naming->differences);
    if (naming->gap.sequences > 0) {
        json_int(out, "sequence_gap", naming->gap.sequences);
    }
    uint64_t returning = json_u64(json_span_text(stream->record), HOLES_RETURNING);
    JSON_ADD(out, JSON_IF(returning > 0, JSON_UINT("removed_may_return", returning)));
    bool is_deleted = naming->is_reclaimed;
    json_text(out, "tail_mirror",
              is_deleted ? name_of(&names_plan_tail_state, naming->tail) : NULL);
    int64_t recoverable = naming->recoverable, lost = plan_naming_lost(naming);
    if (naming->is_reconciled) {
        recoverable = recoverable < 0 || naming->unrecoverable < 0
                          ? -1
                          : wide_add(recoverable, naming->unrecoverable);
    }
    json_int_or_null(out, "recoverable", is_deleted && recoverable >= 0, recoverable);
    json_int_or_null(out, "unrecoverable", is_deleted && lost >= 0, lost);
}
