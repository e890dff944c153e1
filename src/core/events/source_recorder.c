/*
 * source_recorder.c - the recorder's health, and the operator's marks and screen state.
 *
 * Why:   screens are drawn from the model alone, so a replay needs these to show the same.
 * Rules: the screen's state affects no health rule, and triggers no redraw.
 */
#include "farshore/base/number.h"
#include "farshore/core/model/log_parts.h"
#include "farshore/core/util/wide.h"
#include "source.h"

static void note_health(struct model *model, enum recorder_health before,
                        const struct evt_recorder *event)
{
    char lost[NUMBER_TEXT_BYTES];
    if (event->health == RECORDER_FAILING) {
        NOTE(model, SEV_WARN,
             "recording is failing: ", event->reason != NULL ? event->reason : "no reason given");
    } else if (event->health == RECORDER_ON && before != RECORDER_FAILING) {
        if (event->file != NULL) {
            NOTE(model, SEV_INFO, "recording to ", event->file);
        }
    } else if (event->health == RECORDER_ON) {
        number_print_grouped(lost, model->recorder.lost);
        NOTE(model, SEV_INFO, "recording has resumed; events lost so far: ", lost);
    }
}

static void apply_recorder(struct model *model, const struct event *any)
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

static void apply_mark(struct model *model, const struct event *any)
{
    const char *text = any->u.mark.text != NULL ? any->u.mark.text : "";
    model_set_text(model, &model->recorder.mark, text);
    model_begin_since(model, &model->recorder.marked);
    NOTE(model, SEV_INFO, LOG_MARK, text[0] != '\0' ? ": " : "", text);
}

static void apply_screen(struct model *model, const struct event *any)
{
    model_set_raw(model, &model->recorder.screen, any->u.screen.state);
}

static const struct event_field recorder_fields[] = {
    ENUM("health", recorder.health, names_recorder_health),
    TEXT("file", recorder.file),
    TEXT("reason", recorder.reason),
    I64("lost", recorder.lost, UNIT_COUNT),
};

static const struct event_field mark_fields[] = {
    TEXT("text", mark.text),
};

static const struct event_field screen_fields[] = {
    TEXT("state", screen.state),
};

static const struct event_field shown_fields[] = {
    U64("hash", shown.hash),
};

static const struct event_info events[] = {
    {.type = EVT_RECORDER,
     .name = "recorder",
     BODY(recorder),
     FIELDS(recorder_fields),
     .apply = apply_recorder},
    {.type = EVT_MARK, .name = "mark", BODY(mark), FIELDS(mark_fields), .apply = apply_mark},
    {.type = EVT_SCREEN,
     .name = "screen",
     BODY(screen),
     FIELDS(screen_fields),
     .apply = apply_screen,
     .is_of_screen = true},
    {.type = EVT_SHOWN, .name = "shown", BODY(shown), FIELDS(shown_fields), .is_of_screen = true},
};

static void init(struct model *model)
{
    model->recorder.since.mono_ns = NEVER;
    model->recorder.marked.mono_ns = NEVER;
}

const struct source source_recorder = {
    EVENTS(events),
    .init = init,
};
