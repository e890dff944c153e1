/*
 * source_observer.c - the observer's heartbeat, as it was read from the state bucket.
 *
 * See: core/views/view_observer.c
 */
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/model/log_parts.h"
#include "farshore/core/util/wide.h"
#include "source.h"

static bool has_same_headline(const char *a, const char *b)
{
    size_t length = strcspn(a, ":");
    return b != NULL && strcspn(b, ":") == length && memcmp(a, b, length) == 0;
}

/* A line of the log is short, so the headline, the cause and the remedy each get their own. */
static void take_warning(struct model *model, enum observer_warning kind, const char *text)
{
    char **slot = &model->observer.warnings[kind];
    const char *source = kind < AUTO_MIRROR_WARNINGS ? "auto_mirror" : "mirrors";
    bool is_new = text != NULL && !has_same_headline(text, *slot);
    model_set_text(model, slot, text);
    for (const char *at = is_new ? *slot : NULL; at != NULL && *at != '\0';) {
        char part[CHANGE_TEXT_BYTES];
        size_t length = strcspn(at, at == *slot ? ":" : ";");
        length += at[length] != '\0' ? 1 : 0;
        text_copy(part, length < sizeof(part) ? length + 1 : sizeof(part), at);
        CHANGE(model, SEV_WARN, source, at == *slot ? ": " : LOG_CONTINUED, part);
        at += length;
        at += strspn(at, " ");
    }
}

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
    for (enum observer_warning kind = 0; kind < OBSERVER_WARNINGS; kind++) {
        take_warning(model, kind, event->warnings[kind]);
    }
    row->has_seen_watcher = event->has_seen_watcher;
    model_set_text(model, &row->serving_standby, event->serving_standby);
    row->has_dns_detour = event->has_dns_detour;
    row->checked_at_ns = event->check.at_ns;
    row->check_paused_at_ns = event->check.paused_at_ns;
    model_set_text(model, &row->check_problem, event->check.problem);
    row->is_check_stop = event->check.is_stop;
    model_set_text(model, &row->failing_webhook, event->failing_webhook);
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
    TEXT("no_room", observer.warnings[WARNING_NO_ROOM]),
    TEXT("work_queue", observer.warnings[WARNING_WORK_QUEUE]),
    TEXT("over_budget", observer.warnings[WARNING_OVER_BUDGET]),
    BOOL("has_seen_watcher", observer.has_seen_watcher),
    TEXT("serving_standby", observer.serving_standby),
    BOOL("has_dns_detour", observer.has_dns_detour),
    I64("checked_at_ns", observer.check.at_ns, UNIT_UTC_NS),
    I64("check_paused_at_ns", observer.check.paused_at_ns, UNIT_UTC_NS),
    TEXT("check_problem", observer.check.problem),
    BOOL("is_check_stop", observer.check.is_stop),
    TEXT("failing_webhook", observer.failing_webhook),
    TEXT("erased_early", observer.warnings[WARNING_ERASED_EARLY]),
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
