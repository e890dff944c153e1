/*
 * apply_note.c - events that are lines for the operator, or counts of what was lost.
 */
#include "core/model/model_impl.h"
#include "core/util/wide.h"

void apply_advisory(struct model *model, const struct event *any)
{
    const struct evt_advisory *event = &any->u.advisory;
    const char *stream = event->stream != NULL ? event->stream : "?";
    if (event->kind == ADVISORY_QUORUM_LOST) {
        NOTE(model, SEV_CRIT, "stream ", stream, " lost its quorum");
    } else {
        NOTE(model, SEV_INFO, "stream ", stream, " is led by ",
             event->leader != NULL ? event->leader : "?");
    }
}

void apply_fault(struct model *model, const struct event *any)
{
    const struct evt_fault *event = &any->u.fault;
    const char *outcome = event->outcome != NULL ? event->outcome : "";
    NOTE(model, event->is_ok ? SEV_INFO : SEV_WARN, "lab fault ",
         event->words != NULL ? event->words : "?", outcome[0] != '\0' ? ": " : "", outcome);
}

void apply_drop(struct model *model, const struct event *any)
{
    const struct evt_drop *event = &any->u.drop;
    model->overflow.queue += (uint64_t)wide_count(event->count);
}

void apply_note(struct model *model, const struct event *any)
{
    const struct evt_note *event = &any->u.note;
    bool has_source = event->source != NULL;
    NOTE(model, event->severity, has_source ? event->source : "", has_source ? ": " : "",
         event->text != NULL ? event->text : "");
}
