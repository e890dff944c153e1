/*
 * apply_recorder.c - how the recording fares, what the operator marked and chose to see.
 *
 * Why:   a screen is drawn from its model alone: what live says of its recording must be there when
 *        the recording is played.
 * Rules: what the operator looks at changes nothing that is judged, and is no news to a screen.
 */
#include "core/model/model_impl.h"
#include "core/util/wide.h"
#include "farshore/base/number.h"

static void note_health(struct model *model, enum recorder_health before,
                        const struct evt_recorder *event)
{
    char lost[NUMBER_TEXT_BYTES];
    if (event->health == RECORDER_FAILING) {
        NOTE(model, SEV_WARN,
             "the recording fails: ", event->reason != NULL ? event->reason : "no reason given");
    } else if (event->health == RECORDER_ON && before != RECORDER_FAILING) {
        if (event->file != NULL) {
            NOTE(model, SEV_INFO, "recorded in ", event->file);
        }
    } else if (event->health == RECORDER_ON) {
        number_print_grouped(lost, model->recorder.lost);
        NOTE(model, SEV_INFO, "it is recorded again; events lost so far: ", lost);
    }
}

void apply_recorder(struct model *model, const struct event *any)
{
    const struct evt_recorder *event = &any->u.recorder;
    struct recorder_notes *notes = &model->recorder;
    enum recorder_health before = notes->health;
    if (event->health != before || notes->since.mono_ns == NEVER) {
        model_begin_since(model, &notes->since);
    }
    notes->health = event->health;
    notes->lost = wide_count(event->lost);
    model_set_text(model, &notes->file, event->file);
    model_set_text(model, &notes->reason, event->reason);
    if (event->health != before) {
        note_health(model, before, event);
    }
}

void apply_mark(struct model *model, const struct event *any)
{
    const char *text = any->u.mark.text != NULL ? any->u.mark.text : "";
    model_set_text(model, &model->recorder.mark, text);
    model_begin_since(model, &model->recorder.marked);
    NOTE(model, SEV_INFO, "mark", text[0] != '\0' ? ": " : "", text);
}

void apply_screen(struct model *model, const struct event *any)
{
    model_set_raw(model, &model->recorder.screen, any->u.screen.state);
}

void view_recorder(const struct model *model, struct recorder_view *out)
{
    const struct recorder_notes *notes = &model->recorder;
    bool is_told = notes->since.mono_ns != NEVER;
    bool is_marked = notes->marked.mono_ns != NEVER;
    *out = (struct recorder_view){
        .health = notes->health,
        .for_ns = is_told ? model->mono_ns - notes->since.mono_ns : 0,
        .since_at_ns = notes->since.at_ns,
        .file = notes->file,
        .reason = notes->reason,
        .lost = notes->lost,
        .mark = notes->mark,
        .mark_age_ns = is_marked ? model->mono_ns - notes->marked.mono_ns : -1,
        .mark_at_ns = notes->marked.at_ns,
        .screen = notes->screen,
    };
}
