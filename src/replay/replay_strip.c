/*
 * replay_strip.c - the verdicts and marks of a recording, from its index alone.
 *
 * Why:   reading a day's frames takes seconds, and a damaged frame cannot be read at all.
 * How:   verdicts are reconstructed from incidents ("rg1 OK -> SUSPECT") and frame summaries.
 * See:   docs/develop/stored-formats.md "Recording"; include/farshore/core/advice/chart.h;
 *        tests/unit/replay/test_replay_strip.c
 */
#include "farshore/replay/replay_strip.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/advice/chart.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"

#define SEAM_NS (5 * NS_PER_S) /* between two frames of one recorder; more is a hole */

struct known {
    char region[REPLAY_REGION_BYTES];
    enum verdict verdict;
};

struct strip {
    struct chart *chart;
    struct known known[CHART_LANES];
    size_t count;
    int64_t painted_ns; /* the outline reaches this time; -1 nothing yet */
};

/* The present verdicts held until then. */
static void paint_until(struct strip *strip, int64_t mono_ns)
{
    for (size_t i = 0; i < strip->count; i++) {
        chart_outline_verdict(strip->chart, strip->known[i].region, strip->known[i].verdict,
                              strip->painted_ns, mono_ns);
    }
    strip->painted_ns = wide_later(strip->painted_ns, mono_ns);
}

static void set_verdict(struct strip *strip, const char *region, enum verdict verdict)
{
    size_t i = 0;

    while (i < strip->count && strcmp(strip->known[i].region, region) != 0) {
        i++;
    }
    if (i == CHART_LANES) {
        return;
    }
    if (i == strip->count) {
        text_copy(strip->known[i].region, REPLAY_REGION_BYTES, region);
        strip->count++;
    }
    strip->known[i].verdict = verdict;
}

bool replay_parse_verdict(const char *text, char region[REPLAY_REGION_BYTES], enum verdict *before,
                          enum verdict *after)
{
    char copy[256];
    char *arrow;
    char *word;
    unsigned from;
    unsigned to;

    text_copy(copy, sizeof(copy), text);
    arrow = strstr(copy, " -> ");
    if (arrow == NULL || !name_value(&names_verdict, arrow + 4, &to)) {
        return false;
    }
    *arrow = '\0';
    word = strrchr(copy, ' ');
    if (word == NULL || !name_value(&names_verdict, word + 1, &from)) {
        return false;
    }
    *word = '\0';
    text_copy(region, REPLAY_REGION_BYTES, copy);
    *before = (enum verdict)from;
    *after = (enum verdict)to;
    return true;
}

bool replay_read_verdict(struct json_reader *in, char region[REPLAY_REGION_BYTES],
                         enum verdict *verdict)
{
    char word[32];
    unsigned value = 0;

    (void)json_token_text(in, region, REPLAY_REGION_BYTES);
    bool is_read =
        json_read_text(in, word, sizeof(word)) && name_value(&names_verdict, word, &value);
    *verdict = (enum verdict)value;
    return is_read;
}

static void read_verdict(struct json_reader *in, void *target)
{
    char region[REPLAY_REGION_BYTES];
    enum verdict verdict;

    if (replay_read_verdict(in, region, &verdict)) {
        set_verdict(target, region, verdict);
    }
}

/* {"verdicts":{"rg1":"OK"}} has the verdicts at the frame's end. */
static const struct json_field summary_fields[] = {{"verdicts", JSON_AS_MAP(read_verdict)}, {0}};

static void add_frame(struct strip *strip, const struct recording_frame *frame)
{
    char region[REPLAY_REGION_BYTES];
    enum verdict before;
    enum verdict after;

    if (strip->painted_ns < 0 || wide_minus(frame->first_mono_ns, strip->painted_ns) > SEAM_NS) {
        strip->painted_ns = frame->first_mono_ns;
        strip->count = 0;
    }
    /* Undoing the frame's changes gives the verdicts at its start. */
    (void)json_decode(json_span_text(frame->summary), summary_fields, strip);
    for (size_t i = 0; frame->incidents_more > 0 && i < strip->count; i++) {
        strip->known[i].verdict = VERDICT_UNKNOWN; /* the index lacks some changes */
    }
    for (size_t i = frame->incident_count; i-- > 0;) {
        if (strcmp(frame->incidents[i].kind, "verdict") == 0 &&
            replay_parse_verdict(frame->incidents[i].text, region, &before, &after)) {
            set_verdict(strip, region, before);
        }
    }
    for (size_t i = 0; i < frame->incident_count; i++) {
        const struct recording_incident *incident = &frame->incidents[i];
        if (strcmp(incident->kind, "mark") == 0) {
            chart_outline_mark(strip->chart, incident->mono_ns);
        } else if (strcmp(incident->kind, "verdict") == 0 &&
                   replay_parse_verdict(incident->text, region, &before, &after)) {
            paint_until(strip, incident->mono_ns);
            set_verdict(strip, region, after);
        }
    }
    if (frame->incidents_more > 0) {
        strip->painted_ns = frame->last_mono_ns;
    }
    paint_until(strip, frame->last_mono_ns);
}

void replay_strip_outline(const struct recording *recording, struct chart *chart)
{
    struct strip strip = {.chart = chart, .painted_ns = -1};

    chart_outline_clear(chart);
    for (size_t i = 0; i < recording_frame_count(recording); i++) {
        const struct recording_frame *frame = recording_frame(recording, i);
        if (frame->events > 0) {
            add_frame(&strip, frame);
        }
    }
}
