/*
 * replay_strip.c - the columns of a recording's timeline, from its index alone.
 *
 * Why:   reading a day's frames would take seconds.
 * How:   verdicts are reconstructed from incidents ("rg1 OK -> SUSPECT") and frame summaries. Each
 *        stretch between two changes is painted into the columns that it touches.
 * Rules: across regions UNKNOWN outranks OK. Across time it does not, or a console's first second
 *        would taint a whole column.
 * See:   docs/FORMATS.md "Recording"; include/farshore/ui/replay_view.h;
 *        tests/unit/replay/test_replay_strip.c
 */
#include "replay_strip.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/json_decode.h"

#define REGIONS 16
#define SEAM_NS (5 * NS_PER_S) /* between two frames of one recorder; more is a hole */

struct known {
    char region[REPLAY_REGION_BYTES];
    enum verdict verdict;
};

struct strip {
    const struct ui_replay_window *window;
    struct ui_replay_column *columns;
    int64_t first_mono_ns;
    struct known known[REGIONS];
    size_t count;
    int64_t painted_ns; /* painted up to this time; -1 nothing yet */
};

static int rank_now(enum verdict verdict)
{
    return verdict == VERDICT_UNKNOWN ? 1
           : verdict == VERDICT_BLIND ? 2
           : verdict == VERDICT_OK    ? 0
                                      : 2 + (int)verdict;
}

static int rank_over_time(enum verdict verdict)
{
    return verdict == VERDICT_UNKNOWN ? 0 : 1 + rank_now(verdict);
}

static enum verdict worst_now(const struct strip *strip)
{
    enum verdict worst = strip->count == 0 ? VERDICT_UNKNOWN : VERDICT_OK;

    for (size_t i = 0; i < strip->count; i++) {
        if (rank_now(strip->known[i].verdict) > rank_now(worst)) {
            worst = strip->known[i].verdict;
        }
    }
    return worst;
}

/* The columns [first, last) that a stretch of time touches. */
static void columns_of(const struct strip *strip, int64_t from_ns, int64_t to_ns, int64_t *first,
                       int64_t *last)
{
    int64_t from = from_ns - strip->first_mono_ns - strip->window->from_ns;
    int64_t to = to_ns - strip->first_mono_ns - strip->window->from_ns;

    *first = from < 0 ? 0 : from / strip->window->step_ns;
    *last = to < 0 ? 0 : to / strip->window->step_ns + 1;
    if (*last > (int64_t)strip->window->columns) {
        *last = (int64_t)strip->window->columns;
    }
}

/* The present verdicts held until then. */
static void paint_until(struct strip *strip, int64_t mono_ns)
{
    enum verdict verdict = worst_now(strip);
    int64_t first;
    int64_t last;

    columns_of(strip, strip->painted_ns, mono_ns, &first, &last);
    for (int64_t i = first; i < last; i++) {
        struct ui_replay_column *column = &strip->columns[i];
        if (!column->is_recorded || rank_over_time(verdict) > rank_over_time(column->verdict)) {
            column->verdict = verdict;
        }
        column->is_recorded = true;
    }
    strip->painted_ns = mono_ns;
}

static void set_verdict(struct strip *strip, const char *region, enum verdict verdict,
                        bool is_only_new)
{
    size_t i = 0;

    while (i < strip->count && strcmp(strip->known[i].region, region) != 0) {
        i++;
    }
    if (i == REGIONS || (i < strip->count && is_only_new)) {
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

/* ---- a frame's summary: {"verdicts":{"rg1":"OK"},"loss":{"known":true,"low":0,"high":12}} ---- */

struct loss {
    bool is_there, is_known;
    int64_t low, high;
};

/* True if the origin may be down. Otherwise a promotion can wait for its mirrors to catch up. */
static bool may_be_down(enum verdict verdict)
{
    return verdict >= VERDICT_SUSPECT && verdict <= VERDICT_DOWN;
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

struct summary {
    struct strip *strip;
    bool is_only_new;
    struct loss loss;
};

static void read_verdict(struct json_reader *in, void *target)
{
    const struct summary *summary = target;
    char region[REPLAY_REGION_BYTES];
    enum verdict verdict;

    if (replay_read_verdict(in, region, &verdict)) {
        set_verdict(summary->strip, region, verdict, summary->is_only_new);
    }
}

static const struct json_field summary_fields[] = {
    {"verdicts", JSON_AS_MAP(read_verdict)},
    {"loss", JSON_SEEN(struct summary, loss.is_there),
     JSON_AS_MEMBERS({"known", JSON_AS_BOOL(struct summary, loss.is_known)},
                     {"low", JSON_AS_I64(struct summary, loss.low)},
                     {"high", JSON_AS_I64(struct summary, loss.high)})},
    {0},
};

static struct loss read_summary(struct strip *strip, const char *text, bool is_only_new)
{
    struct summary summary = {strip, is_only_new, {.high = -1}};

    (void)json_decode(json_span_text(text), summary_fields, &summary);
    return summary.loss;
}

static void paint_loss(struct strip *strip, const struct recording_frame *frame,
                       const struct loss *loss)
{
    int64_t first;
    int64_t last;

    columns_of(strip, frame->first_mono_ns, frame->last_mono_ns, &first, &last);
    for (int64_t i = first; i < last && loss->is_there; i++) {
        struct ui_replay_column *column = &strip->columns[i];
        int64_t most = !loss->is_known ? -1 : may_be_down(column->verdict) ? loss->high : loss->low;
        /* What is unknown is worse than any number. */
        if (!column->has_loss || most < 0 || (column->loss >= 0 && most > column->loss)) {
            column->loss = most;
        }
        column->has_loss = true;
    }
}

/* ---- frames ---- */

/* The first word of "failover rg2 RUNNING by ana" or of "fence.ORDERS UNSURE". */
static void name_action(const char *text, struct ui_replay_column *column)
{
    text_copy(column->action, sizeof(column->action), text);
    column->action[strcspn(column->action, " .")] = '\0';
}

static void note_incident(struct strip *strip, const struct recording_incident *incident)
{
    char region[REPLAY_REGION_BYTES];
    enum verdict before;
    enum verdict after;
    int64_t first;
    int64_t last;

    if (strcmp(incident->kind, "verdict") == 0 &&
        replay_parse_verdict(incident->text, region, &before, &after)) {
        paint_until(strip, incident->mono_ns);
        set_verdict(strip, region, after, false);
        return;
    }
    columns_of(strip, incident->mono_ns, incident->mono_ns, &first, &last);
    if (incident->mono_ns < strip->first_mono_ns + strip->window->from_ns || first >= last) {
        return;
    }
    if (strcmp(incident->kind, "mark") == 0) {
        strip->columns[first].has_mark = true;
    } else if (strcmp(incident->kind, "fault") == 0) {
        strip->columns[first].has_fault = true;
    } else if (strcmp(incident->kind, "action") == 0) {
        name_action(incident->text, &strip->columns[first]);
    }
}

/* Infer unknown verdicts at the frame's start from their first change, else from the summary. */
static void look_ahead(struct strip *strip, const struct recording_frame *frame)
{
    char region[REPLAY_REGION_BYTES];
    enum verdict before;
    enum verdict after;

    for (size_t i = 0; i < frame->incident_count; i++) {
        if (strcmp(frame->incidents[i].kind, "verdict") == 0 &&
            replay_parse_verdict(frame->incidents[i].text, region, &before, &after)) {
            set_verdict(strip, region, before, true);
        }
    }
    (void)read_summary(strip, frame->summary, true);
}

static void add_frame(struct strip *strip, const struct recording_frame *frame)
{
    struct loss loss;

    if (strip->painted_ns < 0 || frame->first_mono_ns - strip->painted_ns > SEAM_NS) {
        strip->painted_ns = frame->first_mono_ns;
        strip->count = 0;
    }
    look_ahead(strip, frame);
    for (size_t i = 0; i < frame->incident_count; i++) {
        note_incident(strip, &frame->incidents[i]);
    }
    paint_until(strip, frame->last_mono_ns);
    loss = read_summary(strip, frame->summary, false);
    paint_loss(strip, frame, &loss);
}

void replay_strip_fill(const struct recording *recording, int64_t first_mono_ns,
                       const struct ui_replay_window *window, struct ui_replay_column *columns)
{
    struct strip strip = {
        .window = window, .columns = columns, .first_mono_ns = first_mono_ns, .painted_ns = -1};

    if (window->columns == 0) {
        return; /* columns may be NULL */
    }
    memset(columns, 0, window->columns * sizeof(*columns));
    for (size_t i = 0; i < recording_frame_count(recording); i++) {
        const struct recording_frame *frame = recording_frame(recording, i);
        if (!frame->is_bad && frame->events > 0) {
            add_frame(&strip, frame);
        }
    }
}
