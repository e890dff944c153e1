/*
 * status_observer.c - the observer in `status`.
 */

#include "farshore/core/views/view_kept.h"
#include "farshore/core/views/view_last_check.h"
#include "section.h"

static void json_last_check(const struct model *model, struct json_out *out)
{
    struct last_check_view check;
    view_last_check(model, &check);
    json_open(out, "check", '{');
    json_text(out, "result", check.result);
    json_text(out, "problem", check.problem);
    json_age(out, "age_ms", check.age_ns);
    json_age(out, "paused_ms", check.paused_ns);
    json_close(out, '}');
}

static void json_observer(const struct status_input *in, struct json_out *out)
{
    struct observer_view row;
    view_observer(in->model, &row);
    json_open(out, "observer", '{');
    json_text(out, "state", name_of(&names_observer_state, row.state));
    json_age(out, "age_ms", row.age_ns);
    json_text(out, "host", row.host);
    json_text(out, "version", row.version);
    json_time(out, "since", row.started_ns);
    json_text(out, "recording",
              row.host != NULL ? name_of(&names_recorder_health, row.recording) : NULL);
    json_text(out, "trouble", row.trouble);
    json_text(out, "standby", row.also);
    json_open(out, "warnings", '[');
    for (enum observer_warning kind = 0; kind < OBSERVER_WARNINGS; kind++) {
        if (row.warnings[kind] != NULL) {
            json_open(out, NULL, '{');
            json_text(out, "id", name_of(&names_observer_warning, kind));
            json_text(out, "text", row.warnings[kind]);
            json_close(out, '}');
        }
    }
    json_close(out, ']');
    json_text(out, "failing_webhook", row.failing_webhook);
    json_last_check(in->model, out);
    json_close(out, '}');
}

static void text_observer(const struct status_input *in, struct strbuf *out)
{
    struct observer_view observer;
    view_observer(in->model, &observer);
    struct last_check_view check;
    view_last_check(in->model, &check);
    strbuf_printf(out, "observer: %s\n", observer.text);
    if (check.text[0] != '\0') {
        strbuf_printf(out, "  %s\n", check.text);
    }
    if (observer.failing_webhook != NULL) {
        strbuf_printf(out, "  cannot post to %s\n", observer.failing_webhook);
    }
    for (enum observer_warning kind = 0; kind < OBSERVER_WARNINGS; kind++) {
        if (observer.warnings[kind] != NULL) {
            strbuf_printf(out, "  %s\n", observer.warnings[kind]);
        }
    }
}

static void metrics_observer(const struct status_input *in, struct strbuf *out)
{
    struct observer_view observer;
    view_observer(in->model, &observer);
    prom_head(out, "farshore_observer_state",
              "State of the observer, which saves what a failover needs", &names_observer_state);
    prom_sample(out, "farshore_observer_state", NULL,
                (struct prom_sample){true, false, (int64_t)observer.state});
    prom_single(out, "farshore_observer_age_seconds",
                "Time since the observer last saved its state", prom_age(observer.age_ns));
    prom_head(out, "farshore_observer_recording", "State of the observer's recording",
              &names_recorder_health);
    prom_sample(out, "farshore_observer_recording", NULL,
                (struct prom_sample){observer.host != NULL, false, (int64_t)observer.recording});
}

/* Runs and consoles write to the bucket too, so only a heartbeat proves that there was an observer. */
const struct status_section section_observer = {
    .json = json_observer,
    .text = text_observer,
    .metrics = metrics_observer,
};
