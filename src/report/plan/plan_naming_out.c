/*
 * plan_naming_out.c - what a failover means for the applications that name a stream: text and JSON.
 *
 * See: include/farshore/core/plan_naming.h; docs/FORMATS.md "Plan"
 */
#include "farshore/base/number.h"
#include "farshore/core/plan_phase.h"
#include "plan_out.h"

static void put_count(struct strbuf *out, int64_t count)
{
    char text[NUMBER_TEXT_BYTES];
    number_print_grouped(text, count);
    strbuf_put(out, count < 0 ? "an unknown number" : count > 0 ? "up to " : "none");
    strbuf_put(out, count > 0 ? text : "");
}

void plan_naming_words(const struct plan_stream *stream, struct strbuf *out)
{
    const struct plan_naming *naming = &stream->naming;
    bool is_emptied = naming->emptied != EMPTY_NOT_CHOSEN;
    if (naming->has_name && is_emptied) {
        strbuf_put(
            out, "starts EMPTY, with its name and consumers; its messages stay in the old origin");
        return;
    }
    if (naming->is_reclaimed && naming->tail == PLAN_TAIL_GATE && !is_emptied) {
        strbuf_put(out, "keeps its name; the gates will set its unreplicated messages aside (");
        put_count(out, naming->recoverable);
        strbuf_put(out, naming->recoverable == 0 ? " known)" : ")");
        strbuf_put(out, ", including the last moment before the crash, if the disks survive");
        return;
    }
    if (naming->is_reclaimed && naming->tail == PLAN_TAIL_FOLLOWING) {
        strbuf_put(out, "keeps its name; its tail mirror has the unreplicated messages (");
        put_count(out, naming->recoverable);
        strbuf_put(out, naming->recoverable == 0 ? " known)" : ")");
        strbuf_put(out, ", except any from the last moment before the crash");
        return;
    }
    if (naming->is_reclaimed) {
        strbuf_put(out, is_emptied ? "starts EMPTY, with its name and consumers; its messages: "
                                   : "keeps its name; unreplicated messages: ");
        put_count(out, naming->recoverable);
        strbuf_put(out, " recoverable after the return, ");
        put_count(out, naming->unrecoverable);
        strbuf_put(out, " lost permanently");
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

const char *plan_naming_advice(const struct plan *plan)
{
    bool has_gap = false, is_any_down = false;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        has_gap = has_gap || (plan_reclaims(stream) && stream->recipe == RECIPE_RESTORE);
        is_any_down = is_any_down || stream->naming.stays_down != NULL;
    }
    if (has_gap) {
        return "Before nats-server 2.12, each stream rejects writes a second time, for as long as "
               "its snapshot and restore take.";
    }
    if (is_any_down && !plan->keeps_names && plan->is_across_domains) {
        return "A failover with --keep-names brings those clients back.";
    }
    return is_any_down && !plan->keeps_names ? "A failover with --keep-names, or `reclaim` after "
                                               "this one, brings those clients back."
                                             : NULL;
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
        strbuf_put(out, " at a time will be moving, and so without a second region.\n"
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

void plan_naming_text(const struct plan *plan, bool is_verbose, struct strbuf *out)
{
    uint32_t shown = 0, hidden = 0;
    print_moves(plan, out);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        struct strbuf words;
        strbuf_init(&words, out->alloc);
        plan_naming_words(&plan->streams[i], &words);
        if (words.length > 0 && (is_verbose || shown < PLAN_SHORT_LIST)) {
            strbuf_printf(out, "%s  %s: %s\n", shown++ == 0 ? "\nAPPLICATIONS\n" : "",
                          plan->streams[i].name, words.text);
        } else if (words.length > 0) {
            hidden++;
        }
        strbuf_destroy(&words);
    }
    if (hidden > 0) {
        strbuf_printf(out, "  and %u more: --verbose lists them\n", hidden);
    }
    if (!plan->keeps_names && plan_naming_advice(plan) != NULL) { /* else the summary has it */
        strbuf_printf(out, "  %s\n", plan_naming_advice(plan));
    }
}

void plan_naming_json(const struct plan_stream *stream, struct json_out *out)
{
    const struct plan_naming *naming = &stream->naming;
    json_bool(out, "keeps_name", naming->is_reclaimed || naming->has_name || stream->is_relocated);
    json_text(out, "name_obstacle", naming->obstacle);
    json_bool(out, "left_alone", naming->is_left);
    json_text(out, "stays_down", naming->stays_down);
    json_text(out, "differences", naming->differences);
    json_text(out, "tail_mirror",
              naming->is_reclaimed ? name_of(&names_plan_tail_state, naming->tail) : NULL);
    json_int_or_null(out, "recoverable", naming->is_reclaimed && naming->recoverable >= 0,
                     naming->recoverable);
    json_int_or_null(out, "unrecoverable", naming->is_reclaimed && naming->unrecoverable >= 0,
                     naming->unrecoverable);
}
