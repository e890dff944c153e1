/*
 * export_markdown_picture.c - an incident's chart, in a code block.
 *
 * Why:   a code block looks the same wherever Markdown is read, and in a plain editor too.
 * How:   it is the replay's timeline in ASCII; this file only chooses the time range.
 * Rules: backticks in outside text are replaced, so that it cannot end the block.
 * See:   include/farshore/ui/chart_text.h; tests/unit/report/incident/test_review_chart.c
 */
#include "export_markdown.h"
#include "farshore/core/util/wide.h"
#include "farshore/ui/chart_text.h"

#define MARGIN_LEAST_NS (10 * NS_PER_S)
#define MARGIN_MOST_NS NS_PER_MINUTE

static int64_t end_of(const struct review *review, struct instant end)
{
    return is_set(end) ? end.mono_ns : review->end.mono_ns;
}

/* From shortly before the fault until shortly after the last stage or run. */
static struct chart_range range_of(const struct review *review,
                                   const struct review_incident *incident)
{
    struct review_time stages[REVIEW_TIMES];
    size_t count = review_stages(review, incident, stages);
    int64_t from_ns = wide_least(incident->fault.mono_ns, incident->begin.mono_ns);
    int64_t to_ns = end_of(review, incident->end);
    int64_t keep_ns = to_ns;

    for (size_t i = 0; i < count; i++) {
        to_ns = is_set(stages[i].when) ? wide_later(to_ns, stages[i].when.mono_ns) : to_ns;
    }
    for (size_t i = 0; i < review->action_tally.count; i++) {
        const struct review_action *action = &review->actions[i];
        if (review_is_of(action, incident) && action->state != ACT_REFUSED) {
            to_ns = wide_later(to_ns, end_of(review, action->end));
        }
    }
    if (incident->failover != NULL) { /* the wait for the region's return may be cut, too */
        keep_ns = wide_least(keep_ns, end_of(review, incident->failover->end));
    }
    int64_t margin_ns =
        wide_clamp(time_apart(to_ns, from_ns) / 20, MARGIN_LEAST_NS, MARGIN_MOST_NS);
    from_ns = wide_later(wide_add(from_ns, -margin_ns), review->begin.mono_ns);
    return (struct chart_range){
        .from_ns = from_ns,
        .to_ns = wide_least(wide_add(to_ns, margin_ns), review->end.mono_ns),
        .keep_ns = keep_ns,
        .from_at_ns =
            wide_add(incident->fault.at_ns, time_apart(from_ns, incident->fault.mono_ns))};
}

void markdown_picture(const struct review *review, const struct review_incident *incident,
                      struct strbuf *out)
{
    const struct chart_range range = range_of(review, incident);

    strbuf_put(out, "```text\n");
    size_t begin = out->length;
    if (!chart_text(review->chart, &range, out)) {
        strbuf_put(out, "The chart could not be drawn: out of memory.\n");
    }
    for (size_t i = begin; i < out->length; i++) {
        if (out->text[i] == '`') {
            out->text[i] = '\'';
        }
    }
    strbuf_put(out, "```\n\n");
}
