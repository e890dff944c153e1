/*
 * source_observer.c - the observer's heartbeat, as it was read from the state bucket.
 *
 * See: core/views/view_observer.c
 */
#include "farshore/base/text.h"
#include "farshore/core/wide.h"
#include "source.h"

static void apply_observer(struct model *model, const struct event *any)
{
    const struct evt_observer *event = &any->u.observer;
    struct observer_row *row = &model->observer;
    bool is_other = event->host != NULL && !text_equal(row->host, event->host);
    bool is_more = event->also != NULL && !text_equal(row->also, event->also);
    if (is_other && row->host != NULL) {
        NOTE(model, SEV_INFO, "the observer is now on ", event->host, "; it was on ", row->host);
    }
    if (is_more) {
        NOTE(model, SEV_WARN, "two observers are running, on ",
             event->host != NULL ? event->host : "?", " and ", event->also,
             ": the newer one is active, the other is on standby");
    }
    model_set_text(model, &row->host, event->host);
    model_set_text(model, &row->version, event->version);
    model_set_text(model, &row->also, event->also);
    model_set_text(model, &row->trouble, event->trouble);
    row->started_ns = event->started_ns;
    row->recording = event->recording;
    row->mono_ns =
        event->age_ns < 0 ? NEVER : model->mono_ns - wide_clamp(event->age_ns, 0, MONO_MAX_NS);
    row->is_asked = true;
}

static const struct event_field observer_fields[] = {
    TEXT("host", observer.host),
    TEXT("version", observer.version),
    TEXT("also", observer.also),
    I64("started_ns", observer.started_ns, UNIT_UTC_NS),
    I64("age_ns", observer.age_ns, UNIT_NS),
    ENUM("recording", observer.recording, names_recorder_health),
    TEXT("trouble", observer.trouble),
};

static const struct event_info events[] = {
    {.type = EVT_OBSERVER,
     .name = "observer",
     BODY(observer),
     FIELDS(observer_fields),
     .apply = apply_observer},
};

static void init(struct model *model)
{
    model->observer.mono_ns = NEVER;
    model->observer.bucket = ROW_NONE;
}

const struct source source_observer = {
    EVENTS(events),
    .init = init,
};
