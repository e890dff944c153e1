/*
 * chart_chapters.c - chooses a chart's chapters: the stages of each outage, and what happened apart
 * from them.
 *
 * See:   tests/unit/core/advice/test_chart.c
 */
#include <string.h>

#include "chart_impl.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"

#define SAME_NS (2 * NS_PER_S)      /* between a run's end and its stage; a fault and its outage */
#define SETTLING_NS (15 * NS_PER_S) /* after an outage, until the verdicts are OK */

/* The chapters so far, in order of time. */
struct choice {
    int64_t from_ns, to_ns;
    struct chart_note notes[CHART_CHAPTERS + 1];
    size_t count;
};

const struct chart_outage *chart_outage(const struct chart *chart, size_t index)
{
    return index < chart->outage_count ? &chart->outages[index] : NULL;
}

/* Of too many, the oldest of the least important kind goes. */
static void offer(struct choice *choice, const struct chart_note *note)
{
    if (note->chapter.mono_ns < choice->from_ns || note->chapter.mono_ns > choice->to_ns) {
        return;
    }
    size_t at = choice->count++;
    for (; at > 0 && choice->notes[at - 1].chapter.mono_ns > note->chapter.mono_ns; at--) {
        choice->notes[at] = choice->notes[at - 1];
    }
    choice->notes[at] = *note;
    if (choice->count > CHART_CHAPTERS) {
        size_t least = 0;
        for (size_t i = 1; i < choice->count; i++) {
            least = choice->notes[i].kind > choice->notes[least].kind ? i : least;
        }
        memmove(&choice->notes[least], &choice->notes[least + 1],
                (--choice->count - least) * sizeof(choice->notes[0]));
    }
}

static void offer_outage(struct choice *choice, const struct chart_outage *outage)
{
    struct chart_note note = {CHAPTER_OUTAGE,
                              {outage->began_ns, outage->began_ns, false, CHART_OUTAGE_NAME, ""}};

    if (outage->began_at_ns == 0) {
        return;
    }
    (void)time_print_clock(note.chapter.time, outage->began_at_ns);
    offer(choice, &note);
    for (enum stage stage = 0; stage < STAGES; stage++) {
        int64_t after_ns = outage->view.stages[stage].after_ns;
        if (after_ns >= 0) {
            note =
                (struct chart_note){stage == STAGE_FAILED_OVER ? CHAPTER_FAILOVER : CHAPTER_STAGE,
                                    {.mono_ns = wide_add(outage->began_ns, after_ns),
                                     .shown_ns = outage->shown_ns[stage],
                                     .is_stage = true}};
            text_copy(note.chapter.name, sizeof(note.chapter.name),
                      incident_stage_name(&outage->view, stage));
            incident_stage_time(note.chapter.time, &outage->view, stage);
            offer(choice, &note);
        }
    }
}

/* Do the outage's stages already say it? */
static bool is_covered(const struct chart_note *note, const struct chart_outage *outage)
{
    const struct incident_view *view = &outage->view;
    int64_t after_ns = note->chapter.mono_ns - outage->began_ns;

    if (note->kind >= CHAPTER_TROUBLE) {
        int64_t length_ns = view->is_over && view->elapsed_ns >= 0
                                ? view->elapsed_ns
                                : outage->last_ns - outage->began_ns;
        return outage->began_at_ns > 0 && after_ns > -SAME_NS &&
               after_ns - SETTLING_NS <= length_ns;
    }
    bool is_done_run = note->kind == CHAPTER_RUN || note->kind == CHAPTER_FAILOVER;
    for (enum stage stage = 0; is_done_run && stage < STAGES; stage++) {
        int64_t stage_ns = view->stages[stage].after_ns;
        if (stage_ns >= 0 && stage_ns > after_ns - SAME_NS && stage_ns < after_ns + SAME_NS) {
            return true;
        }
    }
    return false;
}

size_t chart_chapters(const struct chart *chart, int64_t from_ns, int64_t to_ns,
                      struct chart_chapter out[CHART_CHAPTERS])
{
    struct choice choice = {.from_ns = from_ns, .to_ns = to_ns};

    for (size_t i = 0; i < chart->outage_count; i++) {
        offer_outage(&choice, &chart->outages[i]);
    }
    for (size_t i = 0; i < chart->note_count; i++) {
        size_t k = 0;
        while (k < chart->outage_count && !is_covered(&chart->notes[i], &chart->outages[k])) {
            k++;
        }
        if (k == chart->outage_count) {
            offer(&choice, &chart->notes[i]);
        }
    }
    for (size_t i = 0; i < choice.count; i++) {
        out[i] = choice.notes[i].chapter;
    }
    return choice.count;
}

size_t chart_chapters_begun(const struct chart_chapter *chapters, size_t count, int64_t mono_ns)
{
    size_t number = 0;

    for (size_t i = 0; i < count; i++) {
        /* A jump ends at the last event before its time, and the outage's time is not an event's. */
        int64_t early_ns =
            chapters[i].shown_ns == chapters[i].mono_ns && !chapters[i].is_stage ? NS_PER_S : 0;
        number = chapters[i].shown_ns - early_ns <= mono_ns ? i + 1 : number;
    }
    return number;
}
